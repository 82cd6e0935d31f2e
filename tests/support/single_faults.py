"""Simulate chosen single faults of a design, for tests of findings and fixes."""

import sengu
from sengu.experiments.annual.estimate import YearlyFault, YearlyTotal
from sengu.experiments.annual.harm import coefficients_of
from sengu.experiments.annual.model import random_signs
from sengu.experiments.annual.sources import IncidentSource
from sengu.experiments.fmea.failure_modes import REPAIRED_NS, possible_faults
from sengu.experiments.fmea.survey import survey_faults

_CRASH = {"fault": "down", "on": "hosts", "every": "5y", "lasts": "5min", "source": "assumed"}
HOST_CRASHES = sengu.profile({"title": "Host crashes", "faults": {"crash": _CRASH}}).spec
"""A profile whose annual estimate is quick."""


def survey(design, *faults, trials=1):
    """Return the outcome of each named fault."""
    modes = [mode for mode in possible_faults(design.spec, REPAIRED_NS) if mode.name in faults]
    assert len(modes) == len(faults)
    return survey_faults(design.spec, modes, trials=trials, seed=0, workers=1)


def year_with(**means: float) -> YearlyTotal:
    """Return an annual estimate with these means, each known to 1 %."""
    mean = sum(value * coefficients_of(harm, ()) for harm, value in means.items())
    errors = 0.01 * random_signs(1, str(means)) * mean
    return YearlyTotal(
        (YearlyFault(IncidentSource("crash", "a", 1.0), (), mean, errors, 0 * mean),)
    )
