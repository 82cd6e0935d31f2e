"""The search for changes that improve a design.

advice.py            the whole advice: the steps, separate fixes, and what remains
plan.py              the search for steps, stage by stage; start here
cached_plan.py       its result with its credits and residual risk, kept in the cache
details.py           each step's own costs and example, for the full reports
recipe.py            the textbook design; recipe_pruning.py: keeps what pays and is safe
search.py            adds the winners of races; pruning.py: drops steps
doubtful_steps.py    drops the steps that fail annual estimates of their own
ordering.py          sorts the steps by kind; subjects.py: gives each one subject
dependencies.py      marks a step that needs a later one; before_purchase.py: the free steps' year
required_steps.py    adds the steps against errors, slow failovers, defects and fatal losses
confirmation.py      the annual estimate that judges a pass; only its figures are printed
joined_fixes.py      the steps of a design whose harm no sample can rank
incident_sample.py   a sample of a year's incidents, and its replay in a changed design
ranking.py           successive halving
steps.py             one step, with its costs and its example; vetoes.py: a winner that is rejected
changed_design.py    simulates a change on top of earlier ones
costs.py             the final design's costs, and the step that causes each
errors.py            the errors of `sengu check`, and their fixes; error_line.py: in words
credit.py            the steps that reduce a finding; rises.py: the annual harms that they raise
residual.py          what remains after all steps; unlisted.py: new hosts that never fail
alternative.py       the price of surviving the loss of a site; fatal_losses.py: a quick verdict
final_survival.py    the closing verdict: the faults that are still fatal
before_after.py      the outcome table without and with the steps, and what gets worse or remains

candidates.py        the changes to try; options.py: those of single options
tiebreakers.py       a third site for all majorities and single failover managers
redundancy.py        extends a change that would add a single point of failure

remedies.py          the fix of one finding; screening.py: the changes that help against its fault
retrial.py           confirms it on new trials, if the harm is intermittent
result_clause.py     what its fault does after that fix, in words
causes.py            the findings with the settings that cause them; attribution.py verifies those

proposals.py         the changes in words; report.py: for a terminal; export.py: as JSON
"""
