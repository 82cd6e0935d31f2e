"""The incidents behind the annual figures: their groups, and a trial that reproduces each."""
