"""Simulate one run and record its availability, incidents, failovers and lost writes."""
