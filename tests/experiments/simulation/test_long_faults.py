"""A fault of ten hours costs about as many events as one of ten minutes.

A model that polls through a long fault makes every estimate slow: some sampled faults last weeks.
"""

import pytest

import sengu
from sengu.experiments.outcomes.failure_modes import possible_faults
from sengu.experiments.outcomes.survey import load_operators
from sengu.experiments.outcomes.symmetry import equivalence_key
from sengu.experiments.simulation.recording.driven_world import RunConfig, build_run
from sengu.experiments.simulation.recording.garbage import collect_after_trial
from sengu.experiments.simulation.recording.incident_shortcuts import enable_shortcuts
from sengu.experiments.simulation.recording.resettable import Resettable
from sengu.experiments.simulation.trials.trial import no_faults, parse_script
from sengu.experiments.spec.catalogue import shipped
from sengu.experiments.spec.symmetry import HostSymmetry
from sengu.sim.clock import NS_PER_S
from tests.support.paths import ROOT

HOUR_NS = 3600 * NS_PER_S

SPARE_EVENTS = 200
"""Only a long fault meets the operators, and timeouts such as TCP's 15 minutes."""

DESIGNS = {name: name for name in shipped("design")} | {
    "baseline": ROOT / "notebooks/baseline.yaml",
    "three-mysql-replicas": {
        "hosts": {"db1": "east", "db2": "west", "db3": "east", "db4": "west", "ops": "west"},
        "mysql": {"orders": ["db1", "db2", "db3", "db4"]},
        "mysqlfailover": {"monitor": {"of": "orders", "host": "ops"}},
        "applications": {"web": {"instances": ["ops"], "stores": ["orders"]}},
    },
}

POLLING = {"innodb-cluster": {"cut east-west", "cut north-west"}}
"""The known exceptions, which `docs/performance.md` lists too."""


def build_world(design):
    """Return a world as the annual model builds it."""
    profile = no_faults().model_copy(update={"people": load_operators("evidence-2026")})
    run = build_run(RunConfig("", design, "", profile), driven=True)
    enable_shortcuts(run)
    run.kernel.run_until(30 * NS_PER_S)
    return run


def count_events(saved, design, fault, limit):
    """Return the events of the first ten hours with a fault; counting stops beyond the limit."""
    collect_after_trial()
    run = saved.reset()
    before = run.kernel.events
    for command in parse_script(design, fault.orders):
        command.schedule(run.world.board, run.world.targets)

    for hour in range(1, 11):
        run.kernel.run_until(hour * HOUR_NS)
        if run.kernel.events - before > limit:
            break
    return run.kernel.events - before


@pytest.mark.parametrize("name", DESIGNS)
def test_a_long_fault_costs_about_as_much_as_a_short_one(name):
    """A model would poll through a fault, or the list of exceptions would be stale."""
    design = sengu.design(DESIGNS[name]).spec
    symmetry = HostSymmetry(design, shards=True)
    saved = Resettable(lambda: build_world(design))

    short_faults = possible_faults(design, HOUR_NS // 6)
    long_faults = possible_faults(design, 10 * HOUR_NS)
    pairs = {}
    for short, long in zip(short_faults, long_faults, strict=True):
        if short.orders != long.orders:
            pairs.setdefault(equivalence_key(symmetry, short), (short, long))
    assert pairs

    polling = set()
    for short, long in pairs.values():
        short_events = count_events(saved, design, short, limit=10_000)
        assert short_events <= 10_000, short.name
        limit = 3 * short_events + SPARE_EVENTS
        if count_events(saved, design, long, limit) > limit:
            polling.add(short.name)
    assert polling == POLLING.get(name, set())
