"""The schema of a whole design, and the consistency checks between its blocks."""
