"""Master and replica fail together, and only the replica recovers."""

import pytest

import sengu
from sengu.experiments.simulation.trials.trial import TrialConfig, parse_script, run_trial
from sengu.sim.clock import from_seconds

FAULTS = "kill redis@b at 60s", "kill redis@a at 61s", "restart redis@b at 62s after 1s"


@pytest.mark.parametrize(
    ("version", "promoted"), [("3.0.7", False), ("6.2.1", False), ("6.2.2", True), ("7.0.15", True)]
)
def test_redis_since_6_2_2_promotes_a_replica_that_never_saw_its_master(version, promoted) -> None:
    """If this fails, a Redis of 2015 would recover by itself from a power failure of both hosts.

    On real servers, 7.0.15 was promoted at the first attempt, and 3.0.7 in none of five.
    """
    design = sengu.design(
        {
            "hosts": {"a": "lan", "b": "lan", "c": "lan"},
            "redis": {
                "shop": {"master": "a", "replicas": ["b"], "version": version, "restart": None}
            },
            "sentinel": {"shop": {"processes": ["a", "b", "c"], "version": version}},
            "applications": {"web": {"instances": ["c"], "stores": ["shop"]}},
        }
    ).spec
    config = TrialConfig(design, parse_script(design, FAULTS), from_seconds(600))
    down_s = run_trial(config).recorder.class_seconds("down")
    assert (down_s < 60) == promoted
