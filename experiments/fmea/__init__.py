"""Failure mode and effects analysis (FMEA): inject each fault, to find single points of failure.

fault.py             a fault as a value; rates.py: the rate that a profile gives it
failure_modes.py     the faults that a design can have
symmetry.py          symmetry reduction: skips the faults of interchangeable hosts
survey.py            injects each fault with several seeds
consequences.py      the effects of a fault in one trial
table.py             the FMEA table; wording.py: its cells
source_table.py      the share of each fault of the profile in the annual figures
analysis.py          chooses and ranks the findings; findings.py: one finding
harm_groups.py       the annual incidents by source and harm; examples.py: a trial for each group
weaknesses.py        the findings of the table, whatever their rates
verdict.py           what the design survives, and its worst fault; violations.py: its rules
verdict_table.py     the faults that support the verdict; harm_cells.py: their cells
safeguards.py        what the verdict owes to assumed safeguards
clauses.py           describes a fault and its effect
placements.py        where the master runs after a failover
candidates.py        the changes that may fix a finding; options.py: those of single options
tiebreakers.py       a third site for all majorities and single failover managers
screening.py         finds the changes that help against a finding's fault
evaluator.py         simulates a change against all single faults, for every command
annual_effect.py     what a change gains and costs in a year, and whether it is worth making
remedies.py          selects the fix of a finding; attribution.py: the settings that cause it
phases.py            runs the analysis and the search for fixes, with progress
proposals.py         the table of changes: each fix once, with its costs and warnings
changes.py           the differences between the tables of two designs
counterparts.py      matches faults across designs
contrast.py          describes the faults that distinguish designs
"""
