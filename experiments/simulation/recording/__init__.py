"""Simulate one run and record its results: time by class, incidents, failovers and lost writes."""
