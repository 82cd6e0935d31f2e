"""The outcomes: what each single fault does to a design, for each placement of the masters.

This is a failure mode and effects analysis (FMEA). ``failure_modes.py`` lists the faults,
``survey.py`` simulates them, and ``outcomes.py`` has the record.
"""
