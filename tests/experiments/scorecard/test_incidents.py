"""The cell of a fault never gives a median between two kinds of outcome."""

from types import SimpleNamespace

import pytest

from sengu.experiments.outcomes.trial_summary import TrialSummary
from sengu.experiments.scorecard.incident_cells import read_incident
from sengu.experiments.scorecard.incident_rows import ComparedCase
from sengu.experiments.simulation.trials.unserved import EVERYBODY


def summarise(waits_s):
    trials = [
        SimpleNamespace(
            erased=(),
            one_master="never gone",
            serving="by itself",
            late_outage_s=0.0,
            before_repair_s=wait_s,
            writes_lost=0.0,
            unserved=EVERYBODY,
        )
        for wait_s in waits_s
    ]
    return TrialSummary(SimpleNamespace(mode=SimpleNamespace(is_loss=True), trials=trials))


@pytest.mark.parametrize(
    ("waits_s", "wait_s", "remarks"),
    [
        ([20, 22, 40], 22, []),
        ([35, 36, 36, 37, 290, 310], 36, ["5 min in 1 of 3"]),
        ([35, 37, 290, 310], 300, ["36 s in 1 of 2"]),
    ],
)
def test_a_second_kind_of_wait_is_named_with_its_share(waits_s, wait_s, remarks):
    """A median of 36 s would hide failovers that take minutes, or one of 160 s match no trial."""
    incident = read_incident(summarise(waits_s))
    assert (incident.wait_s, incident.remarks) == (wait_s, remarks)


def test_a_fault_without_an_outage_needs_no_further_trials():
    """The same new outage would be marked in one row, and not in the next."""
    reference = summarise([0] * 8)
    changed = summarise([0, 0, 0, *[11] * 27])
    row = SimpleNamespace(
        cells=[SimpleNamespace(trials={None: each}) for each in (reference, changed)]
    )
    assert ComparedCase(row, None).marks == ["", "worse"]
