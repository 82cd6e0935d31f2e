"""Sensitivity analysis: rank settings by their effect across a plausible range."""
