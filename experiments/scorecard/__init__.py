"""The scorecard: what each design, or each value of a sweep, changes in an incident and in a year.

trials.py          try the single faults of each design, and return what a study saves of them
incident_rows.py   choose the faults that tell the designs apart
incident_cells.py  the label and the cells of such a fault
grid.py            its columns, rows and cells
scorecard.py       `Scorecard`, which every output renders
building.py        make it from the estimates, the decision and the saved incidents
annual_rows.py     its rows on an average year
headline.py        the decision and its main reason, in one line
cautions.py        the reasons not to rely on it; names.py: the names of designs and values
table.py           the grid in a terminal; html.py: in Jupyter and on the review page
colours.py         the colours of its marks; plain_values.py: the decision as JSON
"""
