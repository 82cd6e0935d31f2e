"""Analyses of a finished study: comparisons, sweeps, sensitivity and SLOs.

annual_estimates.py    the interface to means, risks, percentiles, differences and SLOs
model_estimates.py     its implementation by the annual model; whole_years.py: by whole years
year_totals.py         the annual harm of each fault in whole years
paired_comparison.py   designs ranked by their paired differences
fault_costs.py         the annual cost of each fault
breakdown.py           each harm by cause, and downtime by stage
pareto.py              the designs that no other design dominates
sweep/                 one design with several values of its settings
stages.py              detection time, and clients stuck on the old master
loads.py               each instance's share of the requests, and its load after another fails
ranges.py              ranges of numbers or durations
one_at_a_time.py       one-at-a-time sensitivity, as shown in a tornado chart
global_sensitivity.py  sensitivity with all values varied at once: Morris and Sobol
first_year.py          a first year that differs from the later years of a service life
model_limits.py        notes on three faults at once, and on a wide bound of the risk
periods.py             months, weeks and days, and how likely a bad one is
promise.py             the verdict on an SLO: how often a month misses it
whole_years_slo.py     that verdict from whole years
annual_slo.py          the same from the annual model's drawn months
verdict.py             two designs compared by one metric, in the sentences that all commands use
"""
