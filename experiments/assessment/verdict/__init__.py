"""The verdict: the single faults that a design survives, and the evidence for that."""
