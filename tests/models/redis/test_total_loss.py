"""Redis reports when it has lost all its data."""

import pytest

import sengu
from sengu.experiments.simulation.trials.trial import TrialConfig, parse_script, run_trial
from sengu.sim.clock import NS_PER_S

VOLATILE = {"save": ""}
SLOW_REPAIRS = ("down b at 60s for 7d", "down a at 4d for 7d")


@pytest.mark.parametrize(
    ("options", "faults", "is_total"),
    [
        (VOLATILE, ("down redis@a at 1h for 1s",), True),
        (VOLATILE, ("down a at 1h for 1h", "down b at 1h for 1h"), True),
        (VOLATILE, ("down b at 1h for 1h", "down a at 1d for 2h", "down b at 1d for 1h"), True),
        (VOLATILE, SLOW_REPAIRS, True),
        (VOLATILE, ("cut a-b at 1h for 2h", "down a at 2h for 2h"), False),
        ({"appendonly": True}, SLOW_REPAIRS, False),
        ({}, ("down a at 30s for 1h", "down b at 30s for 1h"), False),
    ],
)
def test_a_total_loss_does_not_depend_on_its_size(options, faults, is_total):
    """If this fails, days of lost writes would count as years, or an emptied store as minutes."""
    document = {
        "hosts": {"dc": ["a", "b", "web"]},
        "redis": {"shop": {"master": "a", "replicas": ["b"], **options}},
        "sentinel": {"shop": {"processes": ["web"] * 3, "down-after-milliseconds": "10min"}},
        "applications": {"site": {"instances": ["web"], "stores": {"shop": "sentinel"}}},
    }
    design = sengu.Design.of(document).spec
    trial = run_trial(TrialConfig(design, parse_script(design, faults), 12 * 86400 * NS_PER_S))
    store = trial.world.stores["shop"]
    assert store.lost_writes > 1
    assert bool(store.total_losses) == is_total
