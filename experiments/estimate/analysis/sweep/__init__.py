"""The analysis of a sweep, from its points to their differences.

grid.py         one design, simulated with every combination of the varied values
labels.py       readable labels for swept lists and distributions
metrics.py      the metrics of a sweep, with detection time and load
changes.py      the measured change of each metric between two points
no_effect.py    varied values that change nothing, and the reason
"""
