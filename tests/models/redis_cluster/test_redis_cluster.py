"""Redis Cluster: which replicas are promoted, and how the other shards are affected."""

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


def run_faults(
    fault: str,
    shards: list[list[str]] = THREE,
    lasts_s: float = 60,
    *,
    number: int = 0,
    delay: str = "1ms",
    **more: Any,
) -> Trial:
    """Inject faults into a cluster whose application runs on its own host."""
    use = {"resolver": "cluster", "write-rate": "30/s", "client": more.pop("client", "redis-py")}
    use |= {key: more.pop(key) for key in ("keeps-slots", "workers") if key in more}
    operator = more.pop("operator", None)
    people = AT_ONCE if operator else None
    design = sengu.design(
        {
            "title": "cluster",
            "hosts": {host: {"site": "lan", "boot": "1s"} for host in "abcdefx"},
            "network": {"within-site": delay},
            "redis-cluster": {
                "cache": {"shards": shards, "cluster-node-timeout": "5s", "restart": None, **more}
            },
            "applications": {
                "app": {"instances": {"app": "x"}, "restart": None, "stores": {"cache": use}}
            },
            **({"operator": operator} if operator else {}),
        }
    ).spec
    script = parse_script(design, tuple(fault.split("; ")))
    config = TrialConfig(design, script, from_seconds(lasts_s), replication=number, people=people)
    return run_trial(config)


def masters(trial: Trial) -> list[str]:
    """Return the servers that accept writes at the end."""
    return [server.address for server in trial.world.service.accepting_masters]


def test_a_lost_host_costs_seconds() -> None:
    """If this fails, the smallest sound cluster would not survive the loss of a host."""
    trial = run_faults("down a at 5s")
    assert masters(trial) == ["cache-1@b", "cache-2@b", "cache-3@c"]
    assert 5 < trial.class_seconds()["down"] < 20
    assert not trial.world.managers["cache-1"].is_protected


@pytest.mark.parametrize(
    "shards",
    [
        [["a", "b"], ["a", "c"], ["b", "c"]],  # two masters of three on the host
        [["a", "a"], ["b", "c"], ["c", "b"]],  # a replica beside its master
        [["a", "b"], ["b", "a"]],  # two masters
    ],
)
def test_badly_placed_cluster_does_not_survive_a_host_loss(shards: list[list[str]]) -> None:
    """If this fails, a layout whose replicas are never promoted would count as redundant."""
    trial = run_faults("down a at 5s", shards)
    assert masters(trial) == []
    assert trial.classes[-1][0] == "down"


def test_other_shards_keep_serving_without_full_coverage() -> None:
    """With `cluster-require-full-coverage no`, a lost shard does not stop the others."""
    alone = [["a"], ["b"], ["c"]]
    assert masters(run_faults("down a at 5s", alone)) == []
    trial = run_faults("down a at 5s", alone, **{"cluster-require-full-coverage": "no"})
    assert masters(trial) == ["cache-2@b", "cache-3@c"]
    assert trial.world.service.success_share == pytest.approx(2 / 3)


def test_a_replica_that_lost_its_master_long_ago_is_not_promoted() -> None:
    """If this fails, a failover would silently lose minutes of acknowledged writes."""
    apart = "cut a-d at 5s for 5min; kill cache-1@a at 4min"
    spread = [["a", "d"], ["b", "e"], ["c", "f"]]
    assert "cache-1@d" not in masters(run_faults(apart, spread, 285))
    always = {"cluster-replica-validity-factor": 0}
    assert "cache-1@d" in masters(run_faults(apart, spread, 285, **always))


def test_replica_priority_has_no_effect() -> None:
    """If this fails, a replica with priority 0 would count as unable to take over."""
    ordinary = run_faults("down a at 5s")
    zero = run_faults("down a at 5s", **{"replica-priority": 0})
    assert masters(zero) == masters(ordinary)
    assert zero.class_seconds() == ordinary.class_seconds()


def test_short_hang_causes_no_failover() -> None:
    """If this fails, a pause that is shorter than the timeout would cost a failover."""
    trial = run_faults("hang cache-1@a at 5s for 3s")
    assert masters(trial) == ["cache-1@a", "cache-2@b", "cache-3@c"]


def test_operator_swaps_master_and_replica() -> None:
    """If this fails, planned work on a cluster host could not be simulated."""
    trial = run_faults("swap cache-1 at 5s", operator={"swaps": SWAPS})
    assert masters(trial) == ["cache-1@b", "cache-2@b", "cache-3@c"]
    assert trial.world.stores["cache-1"].lost_writes == 0


@pytest.mark.parametrize("shards", [THREE, [["a", "b"]], [["a", "b"], ["b", "a"]]])
def test_bus_is_idle_while_nothing_can_change(shards: list[list[str]]) -> None:
    """If this fails, a host that is down for hours would cost minutes of CPU time."""
    trial = run_faults("isolate b at 5s for 10min", shards, 120)
    manager = trial.world.managers["cache-1"]
    assert isinstance(manager, ShardManager)
    assert not manager.bus.is_active


def test_operator_separates_masters_that_share_a_host() -> None:
    """With an operator, a cluster does not stay one host failure away from an outage."""
    operator = {"restore-redundancy": {"after": "5min"}}
    trial = run_faults("down a at 5s for 1min", lasts_s=600, operator=operator)
    assert masters(trial) == ["cache-1@a", "cache-2@b", "cache-3@c"]
    assert trial.world.managers["cache-1"].is_protected


def test_operator_takes_over_when_most_masters_are_lost() -> None:
    """An operator can force a takeover, without waiting for the hosts to be repaired."""
    together = [["a", "b"], ["a", "c"], ["b", "c"]]
    assert masters(run_faults("down a at 5s", together, 600)) == []
    operator = {"alert-after": "1min", "promote-by-hand": ["cache-1", "cache-2", "cache-3"]}
    trial = run_faults("down a at 5s", together, 600, operator=operator)
    assert masters(trial) == ["cache-1@b", "cache-2@c", "cache-3@b"]


def test_a_spare_replica_moves_to_a_master_that_has_none() -> None:
    """If this fails, a seventh server would protect only one shard instead of all."""
    spare = [["a", "d", "e"], ["b", "f"], ["c", "a"]]
    trial = run_faults("down f at 5s; kill cache-2@b at 2min", spare, 180)
    moved = [record for record in trial.world.trace.records if record.event == "migrating"]
    assert len(moved) == 1 and dict(moved[0].fields) == {"master": "cache-2@b"}
    assert moved[0].entity in masters(trial)
    server = trial.world.stores["cache-2"].servers[moved[0].entity]
    assert isinstance(server, RedisServer)
    assert server.write_rate_per_s == 10
    assert trial.world.stores["cache-2"].lost_writes < 2
    stays = run_faults(
        "down f at 5s; kill cache-2@b at 2min", spare, 180, **{"cluster-migration-barrier": 2}
    )
    assert masters(stays) == []


def test_client_without_topology_refresh_stays_on_the_old_master() -> None:
    """If this fails, a cluster would look safe for an application that stays on a dead master."""
    fault = "down a at 5s for 5min"
    trial = run_faults(fault, lasts_s=400, **{"keeps-slots": "yes"})
    assert 300 < trial.class_seconds()["down"] < 320
    assert run_faults(fault, lasts_s=400).class_seconds()["down"] < 20


FIVE = [["a", "d"], ["b", "e"], ["c"], ["f"], ["x"]]


def times(trial: Trial, event: str) -> dict[str, list[float]]:
    """Return the times of an event, in seconds since the fault, by node."""
    by_node: dict[str, list[float]] = {}
    for record in EventLog(trial.world.trace.records, trial.fault_ns).find_all(event):
        by_node.setdefault(record.entity, []).append(record.at_s)
    return by_node


def test_simultaneous_elections_interfere() -> None:
    """If this fails, all shards of a lost host would recover together, although one may be late."""
    far = [
        run_faults("kill cache-1@a at 5s; kill cache-2@b at 5s", FIVE, delay="150ms", number=number)
        for number in range(5)
    ]
    late = [
        max(at_s for won_s in times(trial, "election-won").values() for at_s in won_s) > 20
        for trial in far
    ]
    assert any(late) and not all(late)
    near = run_faults("kill cache-1@a at 5s; kill cache-2@b at 5s", FIVE)
    assert len(masters(near)) == 5 and near.class_seconds()["down"] < 12


def test_before_6_0_6_a_replica_that_detects_the_failure_first_gets_no_vote() -> None:
    """A cluster before 6.0.6 often fails to recover within seconds."""

    def longest(version: str) -> float:
        trials = (
            run_faults("down a at 5s", number=number, version=version) for number in range(12)
        )
        return max(trial.class_seconds()["down"] for trial in trials)

    assert longest("7.0") < 12
    assert longest("6.0.5") > 20


@pytest.mark.parametrize(("version", "most_s"), [("7.0", 20), ("valkey-8.0.1", 10)])
def test_a_second_failover_of_a_shard(version: str, most_s: float) -> None:
    """If this fails, Redis and Valkey would wait equally long when the new master dies too."""
    shards = [["a", "d", "e"], ["b"], ["c"]]
    first = run_faults("kill cache-1@a at 5s", shards, version=version)
    new = next(address for address in masters(first) if address.startswith("cache-1"))
    second = run_faults(f"kill cache-1@a at 5s; kill {new} at 18s", shards, 90, version=version)
    won = times(second, "election-won")
    assert len(won) == 2
    waited_s = max(at_s for won_s in won.values() for at_s in won_s) - 13
    assert most_s / 2 < waited_s < most_s


def test_before_3_0_6_a_promoted_master_gets_no_spare() -> None:
    """If this fails, an old cluster with a spare replica would look as safe as a new one."""
    spare = [["a", "d", "e"], ["b", "f"], ["c", "a"]]
    for version, moves in {"3.0.5": 0, "3.0.6": 1}.items():
        trial = run_faults("kill cache-2@b at 5s", spare, version=version)
        assert len(times(trial, "migrating")) == moves


def test_a_shard_may_be_handed_back_at_once() -> None:
    """If this fails, an upgrade that hands a shard over and back would cost a failover."""
    trial = run_faults("swap cache-1 at 5s; swap cache-1 at 9s", operator={"swaps": SWAPS})
    assert masters(trial) == ["cache-1@a", "cache-2@b", "cache-3@c"]


def test_some_releases_leave_writers_waiting_after_a_swap() -> None:
    """After a switchover, some clients wait 10 s on 6.2.7, but under 1 s on 6.2.8."""

    def down_s(version: str) -> float:
        more = {"version": version, "delay": "20ms", "client": "ioredis"}
        trials = (
            run_faults("switchover cache-1 at 5s", number=number, **more) for number in range(6)
        )
        return max(trial.class_seconds()["down"] for trial in trials)

    assert down_s("6.2.8") < 1
    assert 9 < down_s("6.2.7") < 11


def test_slot_map_refresh_blocks_few_workers() -> None:
    """If this fails, redis-py would look too bad with many threads, or too good with few."""

    def longest(**more: Any) -> float:
        trials = (
            run_faults("isolate a at 5s for 4min", THREE, 200, number=number, **more)
            for number in range(6)
        )
        return max(trial.class_seconds()["down"] for trial in trials)

    assert longest() < 11
    assert 11 < longest(workers=1) < 30
    assert longest(workers=1, client="redis-py-7") > 100
