"""The annual model: simulate single incidents once, and draw years from them.

1. Find the *states* of the design: what incidents leave behind, such as a moved master.
2. In each state, simulate each fault over the range of its durations. One fault in one state is a
   *cell*. Each incident yields its *harm*, such as downtime, and the state that it leaves.
3. The fault rates make this table a Markov chain. Solve it for the *occupancy*: the share of the
   service life in each state.
4. An annual mean is the sum of occupancy * rate * mean harm over all cells (a Markov reward
   model), plus a correction for faults that overlap.
5. Double the cells that add the most variance for their cost, and repeat until that is precise.
6. For risks and percentiles, draw years from the table. This needs no further simulation.

For example, Redis runs on hosts a and b, and b has two of the three Sentinels. Each host is down
for two hours, 0.5 times a year. The cells are, in round numbers:

    state         fault    downtime   next state
    master on a   a down       10 s   master on b
    master on a   b down        0 s   master on a
    master on b   a down        0 s   master on b
    master on b   b down    7,300 s   master on b   (no majority, so no failover)

The first state is left 0.5 times a year, so its share of ten years is (1 - exp(-5)) / 5 = 0.2. The
annual downtime is 0.2 * 0.5 * 10 s + 0.8 * 0.5 * 7,300 s, or 49 minutes.

``estimate/annual_tables.py`` runs the model, and ``docs/validation.md`` has its accuracy.

estimator.py     simulates a table of incidents, and summarises it
estimate.py      its result; bounds.py: the confidence intervals
summary.py       the result in the form that tables and figures of studies take
amounts.py       its means, each in its unit
time_shares.py   its share of the time with the masters in some placement
harm.py          the harms that are measured
sources.py       the recurring faults of a design under a profile

integration.py   builds the table, and allocates incidents where they reduce the error most
chains.py        explores the states of one part of a design; joint.py: those of several parts
strata.py        a state, and the worlds that are verified to be in it; routes.py leads them there
ageing.py        gives each incident its own, aged world where the saved worlds disagree
cells.py         the incidents of one fault in one state
overlaps.py      the correction for two faults at once; pairs.py simulates one pair
second_faults.py the harm that pairs could do, which guides their sample
triples.py       the downtime from three faults at once
lasting.py       the outages that overlapping faults leave behind
sampling.py      quasi-random points, and the durations that they select
batches.py       spreads incidents over workers, and remembers their outcomes
incidents.py     simulates one incident; injector.py starts its fault; setup.py: its inputs
cache_keys.py    what its outcome depends on, for the cache on disk
meter.py         measures its harm
weighting.py     moves an incident to a few weighted application hosts

table.py         the simulated incidents as arrays; incident_rows.py: one by one
model.py         how often each of them occurs, with the sampling error
walk.py          draws faults and follows the states; lives.py: their harm
distribution.py  risks and percentiles, of drawn or of whole years
"""
