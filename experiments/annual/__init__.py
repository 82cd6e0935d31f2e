"""The annual estimate: mean downtime, split brain and lost writes a year, over the service life.

It is a Markov reward model. The states are what incidents leave behind, such as a moved master. In
each state, the harm of each fault is integrated over the fault's duration by simulating single
incidents. The same incidents give the transitions, and so the time that the design spends in each
state. Pairs of overlapping faults add a correction. Where that model does not apply, whole years
are simulated instead. ``docs/concepts.md`` has the method, and ``docs/validation.md`` its accuracy.

estimator.py    `estimate_year`, which chooses the method
estimate.py     its result: means, sampling errors and confidence intervals
table.py        the result as a table and as JSON rows
harm.py         the harms that are measured
sources.py      the recurring faults of a design under a profile

integration.py  explores the states, and allocates incidents where they reduce the error most
cells.py        the incidents of one fault in one state
overlaps.py     the correction for two faults at once
sampling.py     quasi-random points, and the durations that they select
incidents.py    simulates one incident
whole_years.py  the fallback
"""
