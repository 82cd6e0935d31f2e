"""`sengu run`: simulate many years of designs, and report the results.

question.py         `sengu.run`, `sengu.compare` and their commands
running.py          run the study of `sengu.run`
answer.py           `Results` and `Comparison`: the decision, the text and the JSON
annual_frames.py    their annual estimates, as data frames
year_tables.py      their whole years and incidents
drawing.py          their figures
differences.py      the paired differences from a reference
study_json.py       the JSON of results
summary.py          `Summary`: the table of all metrics
headline.py         the table of the main metrics
promises.py         SLO compliance; site_losses.py: the losses of a site that break it
data_frames.py      tables with plain NumPy types
figures.py          the kinds of figure, by name
figure_options.py   which options each kind takes
scorecard_edits.py  a scorecard with the user's rows and labels
breakdown_table.py  each harm by cause, stage or fault, as a data frame
metric_names.py     the metrics of sweeps and curves, by name
"""
