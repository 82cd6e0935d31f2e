"""A world that serves only a few trials is not saved, which changes no result."""

import pytest

import sengu
from sengu.experiments.outcomes.failure_modes import REPAIRED_NS, possible_faults
from sengu.experiments.outcomes.survey import TrialBatch, run_batch
from sengu.experiments.simulation.recording import resettable
from sengu.sim.checkpoint import Checkpoint
from tests.support.single_faults import survey

DESIGN = sengu.parse_design("""
hosts: [k1, k2, k3, w1, w2]
redis: {kv: {master: k1, replicas: [k2]}}
sentinel: {kv: {processes: [k1, k2, k3], down-after-milliseconds: 4321ms}}
applications: {web: [w1, w2]}
""")


@pytest.fixture
def checkpoints(monkeypatch):
    """Return the list of the checkpoints that are taken from now on."""
    taken = []

    def take(value):
        taken.append(Checkpoint(value))
        return taken[-1]

    monkeypatch.setattr(resettable, "Checkpoint", take)
    return taken


@pytest.mark.parametrize(("hosts", "expected"), [("k1 k2 w1", 0), ("k1 k2 k3 w1", 2)])
def test_worlds_are_saved_from_four_trials_on(hosts, expected, checkpoints):
    """Each further seed of one fault would pay for a checkpoint, or a table would have none."""
    survey(DESIGN, *(f"down {host}" for host in hosts.split()), trials=2)
    assert len(checkpoints) == expected


def test_rebuilt_worlds_give_the_results_of_restored_ones(checkpoints):
    """A fault's outcome would depend on the number of faults that are simulated with it."""
    faults = possible_faults(DESIGN.spec, REPAIRED_NS)
    batches = [TrialBatch(DESIGN.spec, range(41, 42), fault) for fault in faults]

    rebuilt = [run_batch(batch._replace(once=True)) for batch in batches]
    assert not checkpoints

    assert [run_batch(batch) for batch in batches] == rebuilt
    assert checkpoints
