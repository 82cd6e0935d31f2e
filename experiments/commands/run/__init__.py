"""`sengu run`: simulate many years of designs, and report the results.

question.py         `sengu.run`, `sengu.compare` and their commands
answer.py           `Results`: estimates, tables and figures; `Comparison` adds a recommendation
differences.py      the paired differences from a reference
study_json.py       the JSON of results
summary.py          `Summary`: the table of all metrics
headline.py         the table of the main metrics
promises.py         SLO compliance; site_losses.py: the losses of a site that break it
data_frames.py      tables with plain NumPy types
figures.py          the kinds of figure, by name
figure_options.py   which options each kind takes
breakdown_table.py  each harm by cause, stage or fault, as a data frame
metric_names.py     the metrics of sweeps and curves, by name
"""
