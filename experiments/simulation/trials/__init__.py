"""Trials: simulate scripted faults in a design at rest, and measure the consequences."""
