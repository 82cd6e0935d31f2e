"""The scorecard: what each design, or each value of a sweep, changes in an incident and in a year.

It only words the records of a study, and simulates nothing.

grid.py            its columns, rows and cells
scorecard.py       `Scorecard`, which every output renders
building.py        make it from the estimates, the decision and the saved incidents
incident_cells.py  its rows on one incident
annual_rows.py     its totals of an average year; item_rows.py: the faults below them
headline.py        the decision and its main reason, in one line
cautions.py        the reasons not to rely on it
names.py           the names of designs and values; fault_names.py: those of faults
table.py           the grid in a terminal; html.py: in Jupyter and on the review page
colours.py         the colours of its marks; plain_values.py: the decision as JSON
"""
