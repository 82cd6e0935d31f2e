"""Escalation, and the routine work that keeps dead or stale servers from causing long outages."""

from pathlib import Path

import pytest

from sengu.experiments.simulation.recording.rows import RunKey, incident_rows, run_row
from sengu.models.base.people.escalation import ESCALATION_TIMEOUT_S
from tests.support.people_worlds import ACKNOWLEDGE_S, ESCALATION_S, RESTART_S, OperatorWorld

DESIGNS = Path(__file__).parent / "small_designs"
ORDERS, TOKENS, VIP, HOSTS_FILE, POSTGRESQL = (
    str(DESIGNS / f"{name}.yaml")
    for name in ("orders", "tokens", "redis-vip", "hosts-file", "postgresql-pair")
)
ALERT_S, HOUR_S, DAY_S = 120.0, 3600.0, 86_400.0
LOST_ADDRESS = ("down a at 60s for 5min",)


def run(design: str, *sets: str, faults: tuple[str, ...], until_s: float) -> OperatorWorld:
    world = OperatorWorld(design, *sets, faults=faults)
    world.run_until(until_s)
    return world


def test_a_lost_address_is_restored_after_escalation() -> None:
    """If this fails, a virtual IP that nothing moves causes months of downtime."""
    world = run(VIP, faults=LOST_ADDRESS, until_s=DAY_S)
    ((escalated_s, _),) = world.log("escalated")
    assert escalated_s == 360.0 + ALERT_S + ESCALATION_TIMEOUT_S
    ((restored_s, fields),) = world.log("restores-service")
    assert (restored_s, fields["server"]) == (escalated_s + ESCALATION_S, "redis@b")
    assert world.world.service.availability_class == "good"


def test_the_tables_report_the_downtime_that_rests_on_escalation() -> None:
    """If this fails, an assumed repair time is reported like a simulated failover."""
    recorder = run(VIP, faults=LOST_ADDRESS, until_s=DAY_S).close()
    point = RunKey("vip", "no-faults", 0)
    (incident,) = incident_rows(point, recorder)
    assert incident["escalated_s"] == pytest.approx(ESCALATION_S, abs=5.0)
    assert incident["total_downtime_s"] > incident["escalated_s"] + ESCALATION_TIMEOUT_S
    assert run_row(point, recorder)["escalated_s"] == incident["escalated_s"]


def test_a_slow_recovery_does_not_rest_on_escalation() -> None:
    """If this fails, downtime is blamed on an escalation that did nothing to end it."""
    slow = "postgresql.pg={primary: a, replicas: [], crash-recovery: 50min}", "operator=null"
    world = run(POSTGRESQL, *slow, faults=("down a at 60s for 1min",), until_s=DAY_S)
    assert world.log("escalated") and not world.log("restores-service")
    assert world.close().escalated_s == 0.0


def test_escalation_waits_for_the_repair_of_a_new_fault() -> None:
    """If this fails, operators restore a service across a partition."""
    world = run(VIP, faults=(*LOST_ADDRESS, "isolate w1 at 1h for 5h"), until_s=DAY_S)
    ((restored_s, _),) = world.log("restores-service")
    assert 6 * HOUR_S < restored_s < 7 * HOUR_S
    assert world.close().escalated_s < ESCALATION_S


def test_an_unattended_system_never_escalates() -> None:
    """If this fails, `on-call: no` has lost its meaning."""
    world = run(VIP, "operator.on-call=no", faults=LOST_ADDRESS, until_s=30 * DAY_S)
    assert not world.log("escalated")
    assert world.world.service.availability_class in ("down", "split-brain")


def test_both_engines_escalate_alike() -> None:
    """If this fails, escalation reads state that the fast engine does not observe."""
    sets = "address={vip: {hosts: [a, b]}}", "applications.web.stores={pg: {resolver: address}}"
    stories = []
    for engine in ("fast", "naive"):
        world = OperatorWorld(POSTGRESQL, *sets, faults=LOST_ADDRESS, engine=engine)
        world.run_until(2 * HOUR_S)
        stories.append(world.story())
    assert stories[0] == stories[1] and world.log("restores-service")


def test_a_client_with_a_cached_address_is_restarted_after_the_page() -> None:
    """If this fails, nginx keeps the old master's address for months."""
    world = run(TOKENS, faults=("down r1 at 60s for 5min",), until_s=HOUR_S)
    restarts = {fields["program"]: at_s for at_s, fields in world.log("restarts")}
    paged_s = pytest.approx(60.0 + ALERT_S + ACKNOWLEDGE_S + RESTART_S)
    assert [*restarts.values()] == [paged_s, paged_s]
    assert world.world.service.availability_class == "good" and not world.log("escalated")


@pytest.mark.parametrize(
    ("sets", "noticed_s"), [((), HOUR_S), (("operator.restore-redundancy=null",), DAY_S)]
)
def test_a_dead_replica_is_noticed(sets: tuple[str, ...], noticed_s: float) -> None:
    """If this fails, a replica without a supervisor stays dead until the next outage."""
    faults = ("kill mysql@db2 at 60s",)
    world = run(ORDERS, "mysql.orders.restart=null", *sets, faults=faults, until_s=3 * DAY_S)
    assert world.log("starts") == [(60.0 + noticed_s, {"program": "mysql@db2"})]
    assert not world.log("page")
    assert world.world.service.availability_class == "good"


@pytest.mark.parametrize(
    ("design", "sets", "old", "new"),
    [
        (ORDERS, ["mysql.orders.restart=null"], "mysql@db1", "mysql@db2"),
        (
            TOKENS,
            ["redis.tokens.restart=null", "redis.tokens.min-replicas-to-write=0"],
            "redis@r1",
            "redis@r2",
        ),
    ],
    ids=("mysql", "redis"),
)
def test_a_replaced_master_never_returns_as_a_writer(
    design: str, sets: list[str], old: str, new: str
) -> None:
    """If this fails, starting a long-dead master causes a split brain or loses all newer writes."""
    faults = f"kill {old} at 60s", f"kill {new} at 30min", f"kill {new} at 1d"
    world = run(design, *sets, faults=faults, until_s=2 * DAY_S)
    recorder = world.close()
    assert recorder.split_brains == 0
    assert recorder.writes_lost < recorder.acked.total() / DAY_S
    assert world.world.service.availability_class == "good"


@pytest.mark.parametrize(
    ("design", "store", "faults"),
    [
        (HOSTS_FILE, "redis.cache", ("kill redis@a at 1h",)),
        (
            TOKENS,
            "redis.tokens",
            ("down s2@r2 at 50min for 1h", "down s3@r3 at 50min for 1h", "kill redis@r1 at 1h"),
        ),
    ],
    ids=("manual", "sentinel"),
)
def test_an_empty_redis_master_is_replaced_before_it_is_started(
    design: str, store: str, faults: tuple[str, ...]
) -> None:
    """If this fails, operators wipe the replicas of a master that has no persistence."""
    sets = (f"{store}.{option}" for option in ("restart=null", "save=''", "appendonly=no"))
    world = run(design, *sets, faults=faults, until_s=DAY_S)
    recorder = world.close()
    assert recorder.writes_lost < recorder.acked.total() / DAY_S
    assert world.world.service.availability_class == "good" and not recorder.split_brains


def test_the_last_resort_overrides_sentinels_that_follow_a_replica() -> None:
    """If this fails, Redis servers that replicate each other are left without a master."""
    world = run("sentinel-3-hosts", faults=(), until_s=60.0)
    servers = world.world.stores["foo"].servers
    for sentinel in world.world.managers["foo"].programs[1:]:
        sentinel.process.stop()
    servers["redis@a"].replicaof(servers["redis@b"])
    world.run_until(DAY_S)
    ((_, fields),) = world.log("restores-service")
    assert world.world.managers["foo"].programs[0].master == fields["server"]
    assert world.world.service.availability_class == "unprotected"


def test_a_design_that_fails_without_faults_does_not_escalate() -> None:
    """If this fails, operators keep restarting a design that can never work."""
    world = run("deck-names", "applications.foo-app.capacity=1/s", faults=(), until_s=HOUR_S)
    assert world.world.service.availability_class == "down" and not world.log("escalated")


def test_harm_that_returns_after_each_remedy_escalates() -> None:
    """If this fails, operators demote the same second master every few minutes, all year."""
    first_host = "applications.web.stores.orders.resolver=first-host"
    faults = "down mysql@db1 at 60s for 5min", "cut app2-db2 at 5h for 1min"
    world = run(ORDERS, first_host, faults=faults, until_s=4 * HOUR_S)
    store = world.world.stores["orders"]
    world.world.directory.static_addresses["orders"].write_all(store.first_master)
    world.run_until(DAY_S)
    assert len(world.log("puts-right")) > 3
    assert len(world.log("escalated")) == 1
    assert store.writable_masters == (store.servers["mysql@db2"],)


@pytest.mark.filterwarnings("ignore:nothing moves the address")
def test_clients_are_routed_to_a_master_that_awaits_its_first_write() -> None:
    """If this fails, the address waits for a writable master, and semi-sync waits for a client."""
    semi_sync = "mysql.shop.rpl-semi-sync-master-enabled=yes"
    faults = ("down lab at 60s for 3min",)
    world = run(str(DESIGNS / "vip.yaml"), semi_sync, faults=faults, until_s=DAY_S)
    assert world.world.service.availability_class == "good"
