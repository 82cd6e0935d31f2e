"""The single faults of several designs, side by side, and the trials that such a table needs.

rows.py        one fault in every design, and the order of the rows
trials.py      the further trials that some rows need
cases.py       the faults that a scorecard shows, and their trials
compared.py    all that a comparison or a sweep saves of its single faults
"""
