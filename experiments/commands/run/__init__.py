"""`sengu run`: simulate many years of designs, and report the results.

question.py         `sengu.run`, `sengu.compare` and their commands
answer.py           `Results`: estimates, tables and figures
summary.py          `Summary` and `Overview`: tables of all metrics
headline.py         the table of the main metrics
promises.py         SLO compliance
data_frames.py      tables with plain NumPy types
figures.py          the kinds of figure, by name
figure_options.py   which options each kind takes
breakdown_table.py  each harm by cause or stage, as a data frame
metric_names.py     the metrics of sweeps and curves, by name
"""
