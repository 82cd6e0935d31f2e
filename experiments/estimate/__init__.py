"""The estimate: one year of a design, by the annual model or from whole years.

annual_tables.py     `estimate_study`, the source of all annual estimates; start there
annual_study.py      `estimate_year`: the same for one design
annual_goal.py       enlarges the sample until it reaches a precision or a decision
lasting_outages.py   the outages after overlapping faults, for which whole years allow
result.py            `StudyResult`; context.py: what an answer needs beyond the tables
fault_trials.py      the saved single faults; failover_outages.py: of a master's loss
swept_parts.py       the stores that a sweep touches
profile_targets.py   fits one profile to designs with different sites and hosts
frequent_faults.py   detects faults that are too frequent to simulate
size_limit.py        refuses a design that is too large
annual/              the annual model
decisions/           whether a difference matters, and which design is better
analysis/            comparisons, sweeps, sensitivity and SLOs
conclusion/          the decision of a comparison or a sweep
"""
