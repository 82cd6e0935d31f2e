"""Compare the simulated duration of Patroni's etcd calls after a fault with the real client.

``data/own/README.md`` describes the data.
"""

from collections import Counter
from functools import cache
from math import sqrt
from statistics import mean, variance
from typing import NamedTuple

import pytest

from sengu.sim.streams import Streams
from tests.support.etcd_worlds import EtcdWorld
from tests.validation.real_programs.redis_measurements import OWN, read_measured


class Fault(NamedTuple):
    """The hosts of etcd's leader, of the fault and of the client."""

    leader: str
    affected: str
    client: str


FAULTS = {
    "own-host-cut-follower": Fault("b", "a", "a"),
    "own-host-cut-leader": Fault("a", "a", "a"),
    "leader-silent": Fault("b", "b", "d"),
    "follower-silent": Fault("b", "c", "d"),
    "leader-killed": Fault("b", "b", "d"),
}
TRIALS = 60

Call = tuple[float, str]
"""The duration of a call in seconds, and its result."""


def simulate(name: str, seed: int) -> tuple[bool, list[Call]]:
    """Return whether the fault hits the client's current member, and the first two calls."""
    fault, version = FAULTS[name], ("3.0", "4.1")[seed % 2]
    world = EtcdWorld(seed=seed, leader=fault.leader, version="3.0" if version == "3.0" else "4.1")
    client, host = world[fault.client], fault.client
    for call in (client.attempt_to_acquire_leader, client.get_cluster, client.update_leader):
        assert world.call(host, call)[1]
    world.call(host, client.get_cluster)
    world.run(1.0)
    affected = client.client.endpoint.process.host.name == fault.affected
    if name == "leader-killed":
        world.etcd[fault.affected].kill()
    else:
        world.isolate(fault.affected)
    world.run(4.0 * Streams(seed, 0).stream("begins").uniform())
    world.call(host, client.get_cluster)
    update_s, updated = world.call(host, client.update_leader)
    touch_s, touched = world.call(host, lambda: client.touch_member(seed))
    words = {True: "yes", False: "no", "DcsError": "error"}
    return affected, [(update_s, words[updated]), (touch_s, words[touched])]


@cache
def simulate_trials(name: str) -> dict[bool, list[list[Call]]]:
    """Return the trials, by whether the fault hits the client's current member."""
    trials: dict[bool, list[list[Call]]] = {True: [], False: []}
    for seed in range(TRIALS):
        affected, calls = simulate(name, seed)
        trials[affected].append(calls)
    return trials


def read_measured_calls(name: str, affected: bool, number: str) -> list[Call]:
    """Return the measured calls at one position in the sequence."""
    return [
        (float(row["took_s"]), row["answer"])
        for row in read_measured(OWN, "etcd_client")
        if (row["fault"], row["asked_struck"], row["number"]) == (name, str(int(affected)), number)
    ]


def _compute_shares(calls: list[Call]) -> dict[tuple[int, str], float]:
    """Return the share of the calls for each rounded duration and result."""
    counted = Counter((round(took_s - 0.05), answer) for took_s, answer in calls)
    return {key: count / len(calls) for key, count in counted.items()}


@pytest.mark.parametrize("place", [0, 1])
@pytest.mark.parametrize("affected", [True, False])
@pytest.mark.parametrize("name", sorted(FAULTS))
def test_a_call_takes_as_long_as_measured(name: str, affected: bool, place: int) -> None:
    """If this fails, Patroni gives up its leadership too early or too late."""
    real = read_measured_calls(name, affected, ("1", "2")[place])
    model = [calls[place] for calls in simulate_trials(name)[affected]]
    assert len(real) > 15 and len(model) > 10
    measured_shares, simulated_shares = _compute_shares(real), _compute_shares(model)
    total_variation = (
        sum(
            abs(measured_shares.get(key, 0.0) - simulated_shares.get(key, 0.0))
            for key in {*measured_shares, *simulated_shares}
        )
        / 2
    )
    assert total_variation < 0.4
    real_s, model_s = ([took_s for took_s, _ in calls] for calls in (real, model))
    error_s = sqrt(variance(real_s) / len(real) + variance(model_s) / len(model))
    assert mean(model_s) == pytest.approx(mean(real_s), abs=0.1 + 3 * error_s)
