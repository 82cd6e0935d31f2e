"""Simulate chosen single faults of a design, for tests of findings and fixes."""

import sengu
from sengu.experiments.fmea.failure_modes import REPAIRED_NS, possible_faults
from sengu.experiments.fmea.survey import survey_faults

_CRASH = {"fault": "down", "on": "hosts", "every": "10y", "lasts": "5min", "source": "assumed"}
HOST_CRASHES = sengu.profile({"title": "Host crashes", "faults": {"crash": _CRASH}}).spec
"""A profile whose annual estimate is quick."""


def survey(design, *faults, trials=1):
    """Return the outcome of each named fault."""
    modes = [mode for mode in possible_faults(design.spec, REPAIRED_NS) if mode.name in faults]
    assert len(modes) == len(faults)
    return survey_faults(design.spec, modes, trials=trials, seed=0, workers=1)
