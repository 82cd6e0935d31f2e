"""Candidate changes: what the searches may try in a design, before any simulation."""
