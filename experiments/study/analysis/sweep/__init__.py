"""The analysis of a sweep, from its points to its conclusion.

grid.py         one design, simulated with every combination of the varied values
labels.py       readable labels for swept lists and distributions
metrics.py      the metrics of a sweep, with detection time and load
changes.py      the measured change of each metric between two points
record.py       the record that a sweep's table, conclusion and title render
judging.py      the decisions that fill that record
best_value.py   the choice among a sweep's points; caveats.py: reasons to doubt it
conclusion.py   the record in words
no_effect.py    varied values that change nothing, and the reason
"""
