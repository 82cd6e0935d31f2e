"""Operators work around a lasting fault, and take care that its end loses no more than it must."""

from pathlib import Path

import pytest

from sengu.experiments.simulation.recording.rest_state import read_rest_state
from sengu.models.base.people.escalation import ESCALATION_TIMEOUT_S
from tests.support.people_worlds import (
    ACKNOWLEDGE_S,
    ESCALATION_S,
    FAILOVER_S,
    RESTART_S,
    OperatorWorld,
)

DESIGNS = Path(__file__).parent / "lasting_outages"
HOUR_S = 3600.0
ALERT_S = 120.0
WAITS = "operator.disaster-recovery=no"

REMEDY_S = ALERT_S + ACKNOWLEDGE_S + RESTART_S + FAILOVER_S
"""The quick remedy, and then one that takes as long as a manual failover."""
RECONNECT_S = ALERT_S + ACKNOWLEDGE_S + RESTART_S
ESCALATED_S = 2 * ALERT_S + ESCALATION_TIMEOUT_S + ESCALATION_S

CASES = {
    "mysql-no-monitor": ("down east", REMEDY_S - RESTART_S),
    "mysql-monitor": ("down east", REMEDY_S),
    "write-quorum": ("down west", REMEDY_S),
    "semi-sync": ("down db2", REMEDY_S),
    "half": ("cut east-west", REMEDY_S),
    "patroni-majority": ("down east", ESCALATED_S),
    "far-master": ("cut east-west", ESCALATED_S),
}
"""Each design's fault, and the time until the operator has acted."""

SENTINELS_IN_EAST = """
hosts: {a: east, s: east, b: west, web: west}
redis: {shop: {master: a, replicas: [b], appendonly: yes}}
sentinel: {shop: {processes: {s1: a, s2: s, s3: s}}}
haproxy: {lb: {hosts: [web], listen: {shop: {on-marked-down: shutdown-sessions}}}}
applications: {web: {instances: [web], stores: {shop: {%s}}}}
"""
CLUSTER = """
hosts: {a: east, b: east, c: west, d: west}
redis-cluster: {shop: {shards: [[a, c], [b, d], [c, a]]}}
applications: {web: {instances: [d], stores: [shop]}}
"""
FAR_STORES = {
    "redis": "redis: {db: {master: a, replicas: [b], appendonly: yes}}\n",
    "sentinel": "redis: {db: {master: a, replicas: [b], appendonly: yes}}\n"
    "sentinel: {db: {processes: {s1: a, s2: c, s3: c}}}\n",
    "orchestrator": "mysql: {db: [a, b]}\norchestrator: {db: {hosts: [c]}}\n",
    "postgresql": "postgresql: {db: [a, b]}\n",
    "patroni": "postgresql: {db: [a, b]}\netcd: [a, b, c]\npatroni: [db]\n",
    "galera": "galera: {db: [a, b, c]}\n",
    "group": "group-replication: {db: [a, b, c]}\n",
}


def run(design, *faults, sets=(), hours=16.0, engine="fast"):
    """Simulate a design of `DESIGNS` or a file. A fault without times lasts 12 h."""
    path = design if isinstance(design, Path) else DESIGNS / f"{design}.yaml"
    timed = tuple(fault if " at " in fault else f"{fault} at 60s for 12h" for fault in faults)
    world = OperatorWorld(str(path), *sets, faults=timed, engine=engine)
    world.run_until(hours * HOUR_S)
    return world


def write(directory, text):
    path = directory / "design.yaml"
    path.write_text(text)
    return path


def measure(world):
    """Return the users' downtime and the lost writes."""
    recorder = world.close()
    return recorder.class_seconds("down") + recorder.split_brain_downtime_s, recorder.writes_lost


def list_masters(world):
    stores = world.world.stores.values()
    return [server.process.host.name for store in stores for server in store.writable_masters]


@pytest.mark.parametrize("name", CASES)
def test_an_outage_ends_within_the_operators_times(name):
    """If this fails, a purchase is advised only because the operator is idle."""
    fault, acted_s = CASES[name]
    world = run(name, fault)
    assert world.world.service.availability_class == "good" or name == "write-quorum"
    assert len(list_masters(world)) == 1

    downtime_s, lost_writes = measure(world)
    assert acted_s - 5.0 <= downtime_s <= acted_s + RECONNECT_S + 60.0
    assert lost_writes < 500


@pytest.mark.parametrize("name", sorted(CASES.keys() - {"mysql-no-monitor"}))
def test_a_team_without_disaster_recovery_waits(name):
    """If this fails, the incidents of earlier studies no longer replay."""
    fault, _ = CASES[name]
    downtime_s, _ = measure(run(name, fault, sets=(WAITS,)))
    assert downtime_s > 12 * HOUR_S - 60.0


def test_a_team_without_disaster_recovery_keeps_its_other_duties():
    """If this fails, the option also turns the assumed manual failover off."""
    downtime_s, _ = measure(run("mysql-no-monitor", "down east", sets=(WAITS,)))
    assert downtime_s == measure(run("mysql-no-monitor", "down east"))[0]


@pytest.mark.parametrize("name", CASES)
def test_no_workaround_outlasts_its_fault(name):
    """If this fails, a lifted quorum or a drained instance weakens the design for good."""
    fault, _ = CASES[name]
    world = run(name, fault).world
    assert not [line for line in read_rest_state(world).details if line.startswith("lifted")]
    assert not any(instance.is_drained for instance in world.instances)
    assert not any(pool.bypass for instance in world.instances for pool in instance.pools)
    assert not any(each.stale or each.manager.abandoned for each in world.runbooks.values())


@pytest.mark.parametrize("name", CASES)
def test_the_engines_agree_on_a_recovery(name):
    """If this fails, a remedy's guard reads state that does not wake it."""
    fault = f"{CASES[name][0]} at 60s for 100min"
    fast, audited = (run(name, fault, hours=2, engine=engine) for engine in ("fast", "audit"))
    assert fast.story() == audited.story()


# A dead or hung master -----------------------------------------------------------------------


def test_a_hung_master_is_replaced_if_its_monitor_is_dead():
    """If this fails, a hang costs more than a crash."""
    world = run("mysql-monitor", "down ops at 10s for 13h", "hang mysql@db1")
    assert list_masters(world) == ["db2"]
    downtime_s, lost_writes = measure(world)
    assert downtime_s < 2 * (REMEDY_S + RECONNECT_S)
    assert lost_writes < 100 * (ALERT_S + ACKNOWLEDGE_S + FAILOVER_S) + 500


@pytest.mark.parametrize("fault", ["down db1", "hang db1"])
def test_a_working_failover_is_not_disturbed(fault):
    """If this fails, an operator promotes a second server, or delays the first."""
    careful, waiting = (run("mysql-monitor", fault, sets=sets, hours=1) for sets in ((), (WAITS,)))
    assert not careful.log("promotes")
    assert measure(careful) == measure(waiting)


@pytest.mark.parametrize("use", ["resolver: fixed, haproxy: shop", "resolver: sentinel"])
def test_returning_sentinels_keep_the_promoted_master(tmp_path, use):
    """If this fails, one fault loses every write since the promotion, or clients stay down."""
    world = run(write(tmp_path, SENTINELS_IN_EAST % use), "down east")
    assert list_masters(world) == ["b"]
    downtime_s, lost_writes = measure(world)
    assert downtime_s < REMEDY_S + FAILOVER_S + 60.0
    assert lost_writes < 500


def test_every_shard_of_a_cluster_is_taken_over(tmp_path):
    """If this fails, the second shard waits for an election that cannot happen."""
    world = run(write(tmp_path, CLUSTER), "down east")
    assert len(world.log("promotes")) == 2
    assert measure(world)[0] < ALERT_S + ACKNOWLEDGE_S + 2 * (RESTART_S + FAILOVER_S) + 60.0


def test_a_replica_that_missed_a_promotion_is_not_promoted(tmp_path):
    """If this fails, the new master's crash loses every write since the promotion."""
    design = write(
        tmp_path,
        "hosts: {a: east, c: east, b: west, web: west}\nmysql: {db: [a, b, c]}\n"
        "applications: {web: {instances: [web], stores: [db]}}",
    )
    faults = "down a at 60s for 20h", "down c at 60s for 10h", "down b at 9h for 3h"
    world = run(design, *faults)
    assert [fields["server"] for _, fields in world.log("promotes")] == ["mysql@b"]
    assert measure(world)[1] < 500


# A write quorum ------------------------------------------------------------------------------


@pytest.mark.parametrize(
    "second",
    ["cut east-west at 11h for 3h", "down a at 11h for 4h", "cut east-west at 43560s for 2h"],
    ids=["cut-at-the-return", "master-down-at-the-return", "cut-after-the-return"],
)
def test_a_lifted_quorum_does_not_lose_the_writes_since(second):
    """If this fails, Sentinel promotes a replica that has been down for hours."""
    world = run("write-quorum", "down west", second)
    assert world.log("lifts-write-quorum") and world.log("restores-write-quorum")
    assert measure(world)[1] < 1000
    assert world.recorder.class_seconds("split-brain") < 10.0


@pytest.mark.parametrize(
    ("name", "fault"), [("write-quorum", "isolate a"), ("semi-sync", "cut east-west")]
)
def test_a_cut_off_master_stays_fenced(name, fault):
    """If this fails, the operator causes the split brain that the quorum prevents."""
    world = run(name, fault, hours=11)
    assert not world.log("lifts-write-quorum")
    (store,) = world.world.stores.values()
    assert not store.first_master.accepts_writes


def test_a_quorum_is_lowered_only_as_far_as_needed():
    """If this fails, the remaining replica no longer fences the master."""
    sets = ("redis.shop.min-replicas-to-write=2",)
    world = run("write-quorum", "down c", "isolate a at 2h for 1h", sets=sets, hours=2.5)
    assert world.log("lifts-write-quorum")[0][1] == {"server": "redis@a", "replicas": 1}
    assert "a" not in list_masters(world)


def test_the_quorum_is_restored_without_a_page():
    """If this fails, the master runs unfenced for an operator's response time."""
    world = run("write-quorum", "down west")
    ((restored_s, _),) = world.log("restores-write-quorum")
    assert 0.0 <= restored_s - world.log("link-up")[-2][0] < 2.0
    assert len(world.log("page")) == 1


@pytest.mark.filterwarnings("ignore:Patroni 5.0.0 is newer")
@pytest.mark.parametrize("version", ["4.1.5", "5.0.0"])
def test_strict_synchronous_mode_is_lifted(version):
    """If this fails, a primary waits for its only standby's repair."""
    options = "synchronous-mode=yes", "synchronous-mode-strict=yes", f"version={version}"
    world = run("patroni-majority", "down pg2", sets=[f"patroni.orders.{each}" for each in options])
    assert world.log("restores-write-quorum")
    downtime_s, lost_writes = measure(world)
    assert downtime_s < REMEDY_S + 60.0
    assert lost_writes == 0


# Instances without a route -------------------------------------------------------------------


def test_a_recovered_instance_is_put_back_at_once():
    """If this fails, the next failure of the other instance takes all users down."""
    world = run("half", "cut east-west at 60s for 2h", "hang web1@db1 at 7300s for 1h", hours=4)
    assert world.log("puts-back")[0][0] < 7300.0
    assert measure(world)[0] < REMEDY_S + 10.0


def test_a_drained_instance_is_put_back_if_no_other_runs():
    """If this fails, the load balancer has no instance at all."""
    world = run("half", "cut east-west", "hang web1@db1 at 2h for 1h", hours=2.5)
    assert [at_s for at_s, _ in world.log("puts-back")] == [2 * HOUR_S]


def test_the_other_instances_take_the_writes():
    """If this fails, draining halves the writes that a later fault can lose."""
    instances = run("half", "cut east-west", hours=2).world.instances
    assert sorted(instance.load_factor for instance in instances) == [0.0, 2.0]


def test_a_quick_remedy_does_not_wait_for_a_slow_one():
    """If this fails, a reconnect of 3 min queues behind a drain of half an hour."""
    careful, waiting = (
        OperatorWorld("deck-redis", *sets, faults=("hang a01 at 60s for 3h",))
        for sets in ((), (WAITS,))
    )
    for world in (careful, waiting):
        world.run_until(4 * HOUR_S)
    assert measure(careful)[0] <= measure(waiting)[0]


def test_clients_bypass_a_dead_proxy(tmp_path):
    """If this fails, a second proxy is advised for an outage that a setting ends."""
    design = write(tmp_path, SENTINELS_IN_EAST % "resolver: fixed, haproxy: shop")
    world = run(design, "hang haproxy@web")
    assert len(world.log("bypasses")) == len(world.log("ends-bypass")) == 1
    assert measure(world)[0] == pytest.approx(REMEDY_S, abs=10.0)


# After an escalation -------------------------------------------------------------------------


@pytest.mark.parametrize("dcs", ["etcd: [pg1, ops, pg2]", "consul: {servers: [pg1, ops, pg2]}"])
def test_a_lost_majority_is_rebuilt_and_its_members_rejoin(tmp_path, dcs):
    """If this fails, Patroni has no leader until the repair, or two afterwards."""
    text = (DESIGNS / "patroni-majority.yaml").read_text()
    design = write(tmp_path, text.replace("etcd: {members: [pg1, ops, pg2]}", dcs))
    world = run(design, "down east", "down pg2 at 15h")
    assert [fields for _, fields in world.log("rebuilds-cluster")] == [{"members": "pg2"}]
    assert list_masters(world) == ["pg1"]  # The members that returned have a quorum again.
    assert measure(world)[1] < 500
    assert world.recorder.class_seconds("split-brain") == 0.0


def test_patroni_is_overruled_if_no_member_of_its_dcs_is_left():
    """If this fails, the loss of a single etcd lasts until its repair."""
    world = run("patroni-majority", "down ops", sets=("etcd.members=[ops]",))
    assert not any(patroni.paused for patroni in world.world.managers["orders"].programs)
    assert world.world.service.availability_class in ("good", "unprotected")
    assert measure(world)[0] < ESCALATED_S + RECONNECT_S + 60.0


@pytest.mark.parametrize("store", FAR_STORES)
def test_an_unreachable_master_is_replaced_and_demoted_on_its_return(tmp_path, store):
    """If this fails, users wait for a link, or the old master discards their writes."""
    hosts = "hosts: {a: east, c: east, b: west, web: west}\n"
    application = "applications: {web: {instances: [web], stores: [db]}}"
    world = run(write(tmp_path, hosts + FAR_STORES[store] + application), "cut east-west")
    assert len(list_masters(world)) == 1
    assert world.world.service.availability_class in ("good", "unprotected")

    downtime_s, lost_writes = measure(world)
    assert ESCALATED_S <= downtime_s < ESCALATED_S + RECONNECT_S + FAILOVER_S + 60.0
    assert lost_writes < 500
    assert world.recorder.class_seconds("split-brain") < 12 * HOUR_S - ESCALATED_S + 60.0


def test_no_failover_trades_one_application_for_another():
    """If this fails, the operator moves the master back and forth across a partition."""
    second = "applications.jobs={instances: [db1], stores: [orders]}"
    world = run("far-master", "cut east-west", sets=(second,), hours=11)
    assert not world.log("promotes") and not world.log("escalated")


def test_the_wait_for_an_escalation_is_reported():
    """If this fails, downtime that rests on an assumed time looks simulated."""
    recorder = run("far-master", "cut east-west").close()
    assert recorder.escalated_s == pytest.approx(ESCALATION_S, abs=5.0)


def test_nothing_is_promoted_while_another_store_keeps_users_down():
    """If this fails, a promotion that serves nobody loses writes, and leaves a second master."""
    sets = "redis.cache={master: ops}", "applications.web.stores=[orders, cache]"
    assert not run("mysql-monitor", "down east", sets=sets).log("promotes")
