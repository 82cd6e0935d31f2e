"""The tables of a study, and the estimates computed from them.

schema                the columns of every table
tables                the tables as data frames
parquet               the tables on disk
aftermath             gives the late effects of a fault to that fault, when reading
sample, outages       per-run data of one design, reduced to what a summary needs
metrics               every metric, with its column, names, labels and unit
margins               the differences that matter
estimates             the estimator of each metric of a summary
summary               all estimates for a design
downtime_breakdown    downtime by stage of the outage and by cause
formatting            durations, rates and rounded numbers
estimate_text         an estimate as text, with "rough" and "none seen"
amounts               the numbers of one metric in a column or a panel
wording               labels shared by tables, figures and the review page
atomic_write          atomic file replacement
open_streams          output to an open descriptor, such as /dev/stdout
paths                 whether a path exists, or why it cannot be used
"""
