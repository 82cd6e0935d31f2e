"""Tune the timeouts of a design.

question.py    `sengu.tune` and its command
answer.py      the recommended values, as text and as JSON
timeouts.py    the tunable timeouts of a design, and their candidate values
measuring.py   evaluates each candidate on the same incidents
search.py      searches from the current values to the best ones
choices.py     alternatives to report, and the fault rate at which an alternative wins
patch.py       the values as a patch for the configuration files
wording.py     the sentences and the table
figure.py      the plot of the trade-off
"""
