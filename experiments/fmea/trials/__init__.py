"""The single faults of one design: their trials, consequences and rates."""
