"""The search for changes that improve a design.

1. Draw a small sample of the incidents of the design's annual estimate.
2. Rank the candidate changes on it, and take the cheapest of the best.
3. Check that *step* against all single faults, for its costs. Repeat from 2 on the changed design.
   After a step that removes nearly all harm, start again from 1, at most once.
4. Add a step for each error of `sengu check` that a free and harmless change removes.
5. Confirm all steps with one annual estimate. Only its figures are printed. If a harm rises, try
   one more step, on a sample of that year.
6. Search separately for the fix of each finding that no step reduces.
7. Examine the final design for what can still go wrong.

plan.py              runs all of this; search.py: 2 to 4
incident_sample.py   the sample, and its replay in a changed design
ranking.py           successive halving
steps.py             one step, with its costs and its example; vetoes.py: a winner that is rejected
changed_design.py    simulates a change on top of earlier ones
costs.py             replays the costs of a step after later steps
errors.py            the errors of `sengu check`, and their fixes; error_line.py: in words
credit.py            the steps that reduce a finding; rises.py: the annual harms that they raise
residual.py          what remains after all steps; unlisted.py: new hosts that never fail
final_survival.py    the closing verdict: the faults that are still fatal

candidates.py        the changes to try; options.py: those of single options
tiebreakers.py       a third site for all majorities and single failover managers
redundancy.py        extends a change that would add a single point of failure

remedies.py          the fix of one finding; screening.py: the changes that help against its fault
retrial.py           confirms it on new trials, if the harm is intermittent
result_clause.py     what its fault does after that fix, in words
causes.py            the findings with the settings that cause them; attribution.py verifies those

proposals.py         the changes in words; report.py: for a terminal; export.py: as JSON
"""
