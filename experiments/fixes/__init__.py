"""The search for changes that improve a design.

candidates.py        the changes that may fix a finding; options.py: those of single options
tiebreakers.py       a third site for all majorities and single failover managers
screening.py         finds the changes that help against a finding's fault
remedies.py          selects the fix of a finding; attribution.py: the settings that cause it
phases.py            runs the analysis and the search for fixes, with progress
proposals.py         the table of changes: each fix once, with its costs and warnings
"""
