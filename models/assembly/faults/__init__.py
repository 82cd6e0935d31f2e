"""Fault injection: the kinds of faults, their targets and their effects."""
