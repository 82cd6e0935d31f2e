"""Sweep parameters: simulate every combination of values with common random numbers."""
