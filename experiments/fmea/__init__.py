"""Failure mode and effects analysis (FMEA): inject each fault, to find single points of failure.

failure_modes.py     the faults that a design can have
symmetry.py          symmetry reduction: skips the faults of interchangeable hosts
survey.py            injects each fault at several moments
consequences.py      the effects of a fault in one trial
table.py             the FMEA table; wording.py: its cells
findings.py          the ranked findings; exposure.py: how often each occurs
clauses.py           describes a fault and its effect
remedies.py          the simulated changes that remove a finding
changes.py           the differences between the tables of two designs
counterparts.py      matches faults across designs
contrast.py          describes the faults that distinguish designs
annual/              the annual downtime, split brain and lost writes under a profile
"""
