"""The differences that a change makes to the single faults and to the annual figures."""
