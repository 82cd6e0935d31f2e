"""Multilevel splitting (RESTART): years that approach an outage are split into weighted branches.

The method suits events that need several simultaneous faults. A year that reaches a higher level
(more active faults) is continued several times with different random numbers, and each continuation
gets a correspondingly lower weight. It is exact for every design, including non-exponential
distributions and scheduled switchovers. If two faults suffice, the annual model is faster.

The method is RESTART: M. Villén-Altamirano and J. Villén-Altamirano, "The rare event simulation
method RESTART: efficiency analysis and guidelines for its application", LNCS 5233 (2011) 509-547.

    restart.py  levels, and the simulation of a run with its branches
    study.py    the mean over many independent runs
"""
