"""Failure mode and effects analysis (FMEA): inject each fault, to find single points of failure.

``analysis.py`` combines the trials, the annual incidents and the verdict into ranked findings.
"""
