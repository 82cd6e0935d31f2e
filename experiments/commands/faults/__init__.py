"""`sengu faults`: the effect of each single fault, and the search for chains of faults.

question.py  `sengu.faults` and its command
answer.py    the FMEA table of a design, and its changes (``--against``)
gate.py      the rows that fail a CI job (``--max-down``)
figure.py    the FMEA table as a figure
search/      finds the shortest chain of faults that causes a given harm (``--find``)
"""
