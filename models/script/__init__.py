"""User scripts: SimPy programs, supplied as source code, that run on simulated hosts."""
