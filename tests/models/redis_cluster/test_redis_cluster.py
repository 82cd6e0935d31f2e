"""Redis Cluster: who is promoted, who is not, and what the other shards do meanwhile."""

from __future__ import annotations

from typing import Any

import pytest

import sengu
from sengu.experiments.simulation.trials.event_log import EventLog
from sengu.experiments.simulation.trials.trial import Trial, TrialConfig, parse_script, run_trial
from sengu.experiments.spec.profile import PeopleSpec
from sengu.models.redis.server import RedisServer
from sengu.models.redis_cluster.shards import ShardManager
from sengu.sim.clock import from_seconds
from sengu.sim.distributions import Fixed

THREE = [["a", "b"], ["b", "c"], ["c", "a"]]
SWAPS = {"every": "300d", "stores": ["cache-1"], "takes": "2s"}


AT_ONCE = PeopleSpec(
    crew=1,
    acknowledge=Fixed(10.0),
    fix=Fixed(3600.0),
    restart=Fixed(60.0),
    manual_failover=Fixed(60.0),
    source="-",
)


def tried(
    fault: str,
    shards: list[list[str]] = THREE,
    lasts_s: float = 60,
    *,
    number: int = 0,
    delay: str = "1ms",
    **more: Any,
) -> Trial:
    """Strike a cluster with an application on a host of its own."""
    use = {"resolver": "cluster", "write-rate": "30/s", "client": more.pop("client", "redis-py")}
    use |= {key: more.pop(key) for key in ("keeps-slots", "workers") if key in more}
    operator = more.pop("operator", None)
    people = AT_ONCE if operator else None
    design = sengu.design(
        {
            "title": "cluster",
            "hosts": {one: {"site": "lan", "boot": "1s"} for one in "abcdefx"},
            "network": {"within-site": delay},
            "redis-cluster": {"cache": {"shards": shards, "cluster-node-timeout": "5s", **more}},
            "applications": {"app": {"instances": {"app": "x"}, "stores": {"cache": use}}},
            **({"operator": operator} if operator else {}),
        }
    ).spec
    script = parse_script(design, tuple(fault.split("; ")))
    order = TrialConfig(design, script, from_seconds(lasts_s), replication=number, people=people)
    return run_trial(order)


def masters(trial: Trial) -> list[str]:
    """The servers that take writes in the end."""
    return [one.address for one in trial.world.service.accepting]


def test_a_lost_host_costs_seconds() -> None:
    """If this fails, the smallest good cluster does not survive what it is built for."""
    trial = tried("down a at 5s")
    assert masters(trial) == ["cache-1@b", "cache-2@b", "cache-3@c"]
    assert 5 < trial.class_seconds()["down"] < 20
    assert not trial.world.managers["cache-1"].protected


@pytest.mark.parametrize(
    "shards",
    [
        [["a", "b"], ["a", "c"], ["b", "c"]],  # two masters of three on the host
        [["a", "a"], ["b", "c"], ["c", "b"]],  # a replica beside its master
        [["a", "b"], ["b", "a"]],  # two masters
    ],
)
def test_a_host_with_too_much_ends_the_cluster(shards: list[list[str]]) -> None:
    """If this fails, a layout counts as redundant whose replicas are never promoted."""
    trial = tried("down a at 5s", shards)
    assert masters(trial) == []
    assert trial.classes[-1][0] == "down"


def test_other_shards_go_on_if_they_may() -> None:
    """If this fails, `cluster-require-full-coverage no` changes nothing for the other shards."""
    alone = [["a"], ["b"], ["c"]]
    assert masters(tried("down a at 5s", alone)) == []
    trial = tried("down a at 5s", alone, **{"cluster-require-full-coverage": "no"})
    assert masters(trial) == ["cache-2@b", "cache-3@c"]
    assert trial.world.service.success_share == pytest.approx(2 / 3)


def test_a_replica_that_lost_its_master_long_ago_is_not_promoted() -> None:
    """If this fails, a failover silently goes back by minutes of acknowledged writes."""
    apart = "cut a-d at 5s for 5min; kill cache-1@a at 4min"
    spread = [["a", "d"], ["b", "e"], ["c", "f"]]
    assert "cache-1@d" not in masters(tried(apart, spread, 285))
    always = {"cluster-replica-validity-factor": 0}
    assert "cache-1@d" in masters(tried(apart, spread, 285, **always))


def test_a_hung_master_of_an_idle_moment_is_kept() -> None:
    """If this fails, a pause that is shorter than the time-out costs a failover."""
    trial = tried("hang cache-1@a at 5s for 3s")
    assert masters(trial) == ["cache-1@a", "cache-2@b", "cache-3@c"]


def test_people_swap_master_and_replica_by_cluster_failover() -> None:
    """If this fails, planned work on a host of a cluster cannot be simulated."""
    trial = tried("swap cache-1 at 5s", operator={"swaps": SWAPS})
    assert masters(trial) == ["cache-1@b", "cache-2@b", "cache-3@c"]
    assert trial.world.stores["cache-1"].lost == 0


@pytest.mark.parametrize("shards", [THREE, [["a", "b"]], [["a", "b"], ["b", "a"]]])
def test_a_bus_rests_while_nothing_can_change(shards: list[list[str]]) -> None:
    """If this fails, a host that is down for hours costs minutes of a processor."""
    trial = tried("isolate b at 5s for 10min", shards, 120)
    manager = trial.world.managers["cache-1"]
    assert isinstance(manager, ShardManager)
    assert not manager.bus.astir


def test_people_take_the_masters_apart_again() -> None:
    """If this fails, a cluster stays one host away from its end, whoever looks after it."""
    operator = {"restore-redundancy": {"after": "5min"}}
    trial = tried("down a at 5s for 1min", lasts_s=600, operator=operator)
    assert masters(trial) == ["cache-1@a", "cache-2@b", "cache-3@c"]
    assert trial.world.managers["cache-1"].protected


def test_people_take_over_when_most_masters_are_lost() -> None:
    """If this fails, nothing helps but the repair of the hosts, which people can do better."""
    together = [["a", "b"], ["a", "c"], ["b", "c"]]
    assert masters(tried("down a at 5s", together, 600)) == []
    operator = {"alert-after": "1min", "promote-by-hand": ["cache-1", "cache-2", "cache-3"]}
    trial = tried("down a at 5s", together, 600, operator=operator)
    assert masters(trial) == ["cache-1@b", "cache-2@c", "cache-3@b"]


def test_a_spare_replica_moves_to_a_master_that_has_none() -> None:
    """If this fails, a seventh server protects one shard only, and not all."""
    spare = [["a", "d", "e"], ["b", "f"], ["c", "a"]]
    trial = tried("down f at 5s; kill cache-2@b at 2min", spare, 180)
    moved = [one for one in trial.world.trace.records if one.event == "migrating"]
    assert len(moved) == 1 and dict(moved[0].fields) == {"master": "cache-2@b"}
    assert moved[0].entity in masters(trial)
    server = trial.world.stores["cache-2"].servers[moved[0].entity]
    assert isinstance(server, RedisServer)
    assert server.write_rate_per_s == 10
    assert trial.world.stores["cache-2"].lost < 2
    stays = tried(
        "down f at 5s; kill cache-2@b at 2min", spare, 180, **{"cluster-migration-barrier": 2}
    )
    assert masters(stays) == []


def test_a_client_may_never_hear_of_the_new_master() -> None:
    """If this fails, the best cluster looks safe for applications that stay with a dead master."""
    fault = "down a at 5s for 5min"
    trial = tried(fault, lasts_s=400, **{"keeps-slots": "yes"})
    assert 300 < trial.class_seconds()["down"] < 320
    assert tried(fault, lasts_s=400).class_seconds()["down"] < 20


FIVE = [["a", "d"], ["b", "e"], ["c"], ["f"], ["x"]]


def times(trial: Trial, event: str) -> dict[str, list[float]]:
    """When it happened, s since the fault, by node."""
    found: dict[str, list[float]] = {}
    for one in EventLog(trial.world.trace.records, trial.fault_ns).all(event):
        found.setdefault(one.entity, []).append(one.at_s)
    return found


def test_elections_that_begin_together_disturb_each_other() -> None:
    """If this fails, all shards of a lost host seem to be back at once; one may be late."""
    far = [
        tried("kill cache-1@a at 5s; kill cache-2@b at 5s", FIVE, delay="150ms", number=one)
        for one in range(5)
    ]
    late = [max(at for of in times(one, "election-won").values() for at in of) > 20 for one in far]
    assert any(late) and not all(late)
    near = tried("kill cache-1@a at 5s; kill cache-2@b at 5s", FIVE)
    assert len(masters(near)) == 5 and near.class_seconds()["down"] < 12


def test_an_old_replica_that_finds_out_first_gets_no_vote() -> None:
    """If this fails, a cluster before 6.0.6 seems to be back in seconds, and often is not."""

    def longest(version: str) -> float:
        trials = (tried("down a at 5s", number=one, version=version) for one in range(12))
        return max(trial.class_seconds()["down"] for trial in trials)

    assert longest("7.0") < 12
    assert longest("6.0.5") > 20


@pytest.mark.parametrize(("version", "most_s"), [("7.0", 20), ("valkey-8.0.1", 10)])
def test_a_second_failover_of_a_shard(version: str, most_s: float) -> None:
    """If this fails, Redis and Valkey wait equally long when the new master dies, too."""
    shards = [["a", "d", "e"], ["b"], ["c"]]
    first = tried("kill cache-1@a at 5s", shards, version=version)
    new = next(one for one in masters(first) if one.startswith("cache-1"))
    again = tried(f"kill cache-1@a at 5s; kill {new} at 18s", shards, 90, version=version)
    won = times(again, "election-won")
    assert len(won) == 2
    waited_s = max(at for of in won.values() for at in of) - 13
    assert most_s / 2 < waited_s < most_s


def test_before_3_0_6_a_promoted_master_gets_no_spare() -> None:
    """If this fails, an old cluster with a spare replica looks as safe as a new one."""
    spare = [["a", "d", "e"], ["b", "f"], ["c", "a"]]
    for version, moves in {"3.0.5": 0, "3.0.6": 1}.items():
        trial = tried("kill cache-2@b at 5s", spare, version=version)
        assert len(times(trial, "migrating")) == moves


def test_a_shard_may_be_handed_back_at_once() -> None:
    """If this fails, an upgrade that hands a shard over and back costs a failover."""
    trial = tried("swap cache-1 at 5s; swap cache-1 at 9s", operator={"swaps": SWAPS})
    assert masters(trial) == ["cache-1@a", "cache-2@b", "cache-3@c"]


def test_some_releases_leave_writers_waiting_after_a_swap() -> None:
    """If this fails, an upgrade from 6.2.6 seems to cost a second, and costs some clients ten."""

    def down_s(version: str) -> float:
        more = {"version": version, "delay": "20ms", "client": "ioredis"}
        trials = (tried("switchover cache-1 at 5s", number=one, **more) for one in range(6))
        return max(trial.class_seconds()["down"] for trial in trials)

    assert down_s("6.2.8") < 1
    assert 9 < down_s("6.2.7") < 11


def test_who_waits_for_the_map_of_the_slots() -> None:
    """If this fails, redis-py looks worse with many threads than it is, or better with few."""

    def longest(**more: Any) -> float:
        trials = (
            tried("isolate a at 5s for 4min", THREE, 200, number=one, **more) for one in range(6)
        )
        return max(trial.class_seconds()["down"] for trial in trials)

    assert longest() < 11
    assert 11 < longest(workers=1) < 30
    assert longest(workers=1, client="redis-py-7") > 100
