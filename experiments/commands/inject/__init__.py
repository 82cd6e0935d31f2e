"""Inject faults at given times, and report the result of each trial."""
