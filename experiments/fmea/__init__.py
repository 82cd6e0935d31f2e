"""Failure mode and effects analysis (FMEA): inject each fault, to find single points of failure.

fault.py             a fault as a value; rates.py: the rate that a profile gives it
loss_frequency.py    how often the loss of a host, or of part of a site, has an outcome
failure_modes.py     the faults that a design can have
symmetry.py          symmetry reduction: skips the faults of interchangeable hosts
survey.py            injects each fault with several seeds
consequences.py      the effects of a fault in one trial
table.py             the FMEA table; wording.py: its cells
source_table.py      the share of each fault of the profile in the annual figures
analysis.py          explains the annual figures by findings
explanation.py       some annual incidents and their trial; merging.py: one finding for each cause
findings.py          one finding; finding_wording.py: its words; annual_share.py: its part of a year
finding_builder.py   makes a finding from a fault's trials; harm_rules.py: the harms that they show
ranking.py           orders the findings; worst_loss.py: the fatal loss that is always among them
harm_coverage.py     the share of each annual harm that the findings explain
harm_groups.py       the annual incidents by source and harm; examples.py: a trial for each group
extents.py           splits the fault of part of a site by the instances that it spares
pair_examples.py     a trial for each group of overlapping faults
incident_causes.py   the cause of a group that no trial reproduces, from the estimate's own incident
weaknesses.py        the findings of the table, whatever their rates
survival.py          the single faults that a design does not survive; survival_wording.py: words
evidence.py          gives a loss more trials where a few could miss an outcome
trial_summary.py     the harms of a fault's trials, and whether other trials are clearly worse
failovers.py         the outage of a failover, and its slow case
verdict.py           what the design survives, and its worst fault; violations.py: its rules
outcome_table.py     single faults, with a column for each design; annual_rows.py: its year
outcome_rows.py      ranks its rows; outcome_cell.py: one fault in one design
outcome_wording.py   words its cells; outcome_summary.py: its few rows on the first screen
safeguards.py        what the verdict owes to assumed safeguards
clauses.py           describes a fault and its effect
placements.py        where the master runs after a failover
evaluator.py         simulates a change against all single faults, for every command
regressions.py       the faults that a change makes worse, and its other costs
annual_effect.py     what a change gains and costs in a year, and whether it is worth making
remedy.py            the fix of a finding, as a value
changes.py           the differences between the tables of two designs
counterparts.py      matches faults across designs
contrast.py          describes the faults that distinguish designs
"""
