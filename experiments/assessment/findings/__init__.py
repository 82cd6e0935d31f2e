"""Findings: one harm each, with its cause, its share of the annual figures, and its rank."""
