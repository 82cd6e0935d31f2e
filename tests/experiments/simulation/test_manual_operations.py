"""Manual operations: promoting, restoring, rejoining, moving Sentinels and correcting names."""

import pytest

from sengu.experiments.simulation.recording.recorder import RecoveryDebt
from sengu.experiments.simulation.world.service_state import AvailabilityClass
from sengu.models.mysql.runbook import MySqlRunbook
from sengu.sim.engine import Kernel
from tests.support.mysql_worlds import stop_sql_thread
from tests.support.people_worlds import ACKNOWLEDGE_S, FAILOVER_S, OperatorWorld

ALERT_S = 120.0
CALLED_S = ALERT_S + ACKNOWLEDGE_S + FAILOVER_S
RESTORE = "operator.restore-redundancy.after=1h"
RESTORE_S = 3600.0
NO_RECOVERY = "mysql.foo-db.crash-recovery=1s"


def masters(world: OperatorWorld, store: str) -> list[str]:
    return [server.address for server in world.world.stores[store].writable_masters]


def run_manual_design(*faults: str, until_s: float, sets: tuple[str, ...] = ()) -> OperatorWorld:
    world = OperatorWorld("deck-full-manual", RESTORE, *sets, faults=faults)
    world.run_until(until_s)
    return world


# ------------------------------------------------------------------ promotion


@pytest.mark.parametrize(
    ("store", "old", "new"),
    [("foo", "redis@a01", "redis@a02"), ("foo-db", "mysql@db01", "mysql@db02")],
)
def test_operators_promote_after_alert_and_page(store: str, old: str, new: str) -> None:
    """If this fails, a manual failover does not take alert + acknowledge + failover time."""
    world = run_manual_design(f"down {old} at 100s", until_s=700.0)
    ((at_s, fields),) = world.log("promotes")
    assert at_s == pytest.approx(100.0 + CALLED_S)
    assert fields["server"] == new
    assert masters(world, store) == [new]
    assert world.world.service.availability_class in ("good", "unprotected")


def test_a_recovered_master_is_not_replaced() -> None:
    """If this fails, operators fail over from a master that has recovered."""
    world = run_manual_design("down redis@a01 at 100s for 200s", until_s=900.0)
    assert [fields["job"] for _, fields in world.log("page")] == ["promote/foo"]
    assert not world.log("promotes")
    assert masters(world, "foo") == ["redis@a01"]


def test_a_short_outage_pages_nobody() -> None:
    """If this fails, a restart within alert-after pages the operator."""
    world = run_manual_design("down redis@a01 at 100s for 100s", until_s=900.0)
    assert not world.log("page") and not world.log("promotes")


def test_a_dead_replica_is_promoted_when_it_returns() -> None:
    """If this fails, operators promote a dead replica, or never retry."""
    world = run_manual_design(
        "down redis@a01 at 100s", "down redis@a02 at 250s for 1000s", until_s=3000.0
    )
    ((at_s, fields),) = world.log("promotes")
    assert fields["server"] == "redis@a02"
    # It returns at 1250 s; then the alert fires and the operator is paged again.
    assert at_s == pytest.approx(1250.0 + CALLED_S)


def test_a_broken_replica_is_not_promoted_twice() -> None:
    """If this fails, operators stop, or keep promoting, after a promotion that did not help."""
    world = run_manual_design(
        "latent mysql@db02 at 10s for 9990s",
        "down mysql@db01 at 100s for 2000s",
        until_s=3000.0,
    )
    assert [fields["server"] for _, fields in world.log("promotes")] == ["mysql@db02"]
    # The old master has returned as a master, and serves.
    assert masters(world, "foo-db") == ["mysql@db01"]


def test_with_automation_nobody_promotes_by_hand() -> None:
    """If this fails, operators and Sentinels both replace a master."""
    world = OperatorWorld("deck-full", faults=("down redis@a01 at 100s",))
    world.run_until(900.0)
    assert not world.log("promotes")
    assert masters(world, "foo") == ["redis@a02"]


# ------------------------------------------------------------------ restoring


def test_operators_keep_the_serving_master() -> None:
    """If this fails, operators wipe the working master and make it follow a broken server."""
    world = OperatorWorld(
        "deck-mysql",
        RESTORE,
        NO_RECOVERY,
        faults=("latent mysql@db02 at 10s for 19990s", "down mysql@db01 at 100s for 200s"),
    )
    world.run_until(600.0)
    assert (
        world.world.stores["foo-db"].authoritative
        is world.world.stores["foo-db"].servers["mysql@db02"]
    )
    world.run_until(5000.0)
    assert masters(world, "foo-db") == ["mysql@db01"]
    assert world.world.service.availability_class in ("good", "unprotected")


def test_the_old_mysql_master_is_restored_as_a_replica() -> None:
    """If this fails, a design permanently loses its redundancy at its first database failover."""
    world = OperatorWorld(
        "deck-mysql",
        RESTORE,
        NO_RECOVERY,
        faults=("down mysql@db01 at 100s for 500s",),
        on_call=False,
    )
    world.run_until(600.0)
    consul = world.world.consul
    assert consul is not None
    assert dict(consul.catalogue.external) == {"foo-db-master": "db02"}
    (tool,) = world.world.managers["foo-db"].programs
    assert tool.slaves == ()
    world.run_until(600.0 + RESTORE_S - 10.0)
    assert len(masters(world, "foo-db")) == 2
    world.run_until(600.0 + RESTORE_S + 60.0)
    assert masters(world, "foo-db") == ["mysql@db02"]
    assert world.world.stores["foo-db"].servers["mysql@db01"].master is not None
    assert dict(consul.catalogue.external) == {"foo-db-master": "db02", "foo-db-slave": "db01"}
    assert tool.master.address == "mysql@db02"
    assert [slave.address for slave in tool.slaves] == ["mysql@db01"]
    assert tool.command_line.force
    assert world.world.service.availability_class == "good"


def test_after_restoring_the_next_failure_is_survived() -> None:
    """If this fails, a restored design fails with "No candidate found" at its second failure."""
    world = OperatorWorld(
        "deck-mysql",
        RESTORE,
        NO_RECOVERY,
        faults=("down mysql@db01 at 100s for 500s", "down mysql@db02 at 6000s for 500s"),
        on_call=False,
    )
    world.run_until(6300.0)
    assert masters(world, "foo-db") == ["mysql@db01"]
    world.run_until(6500.0 + RESTORE_S + 60.0)
    assert masters(world, "foo-db") == ["mysql@db01"]
    assert len(world.log("restores")) == 2
    assert world.world.service.availability_class == "good"


def test_without_restoring_the_second_failure_is_not_survived() -> None:
    """If this fails, redundancy is restored in a design that does not provide for it."""
    world = OperatorWorld(
        "deck-mysql",
        "operator.restore-redundancy=null",
        NO_RECOVERY,
        faults=("down mysql@db01 at 100s", "down mysql@db02 at 6000s"),
    )
    world.run_until(7000.0)
    assert world.log("no-candidate-found")
    assert masters(world, "foo-db") == []


def test_a_dead_monitor_is_restarted() -> None:
    """If this fails, the loss of a monitor without a supervisor is never noticed."""
    world = OperatorWorld("deck-mysql", RESTORE, faults=("kill monitor@admin01 at 100s",))
    world.run_until(99.0 + RESTORE_S)
    assert not world.world.processes["monitor@admin01"].alive
    world.run_until(110.0 + RESTORE_S)
    (tool,) = world.world.managers["foo-db"].programs
    assert tool.process.alive and tool.phase == "calm" and tool.mode == "auto"


def test_a_second_problem_does_not_restart_the_wait() -> None:
    """If this fails, a second problem postpones the repair of the first."""
    world = OperatorWorld(
        "deck-mysql",
        RESTORE,
        NO_RECOVERY,
        faults=("down mysql@db01 at 100s for 500s", "kill monitor@admin01 at 2000s"),
        on_call=False,
    )
    world.run_until(610.0 + RESTORE_S)
    (restored,) = world.log("restores")
    assert restored[0] == pytest.approx(600.0 + RESTORE_S, abs=5.0)
    assert restored[1]["what"] == "mysql@db01 monitor@admin01"


def test_a_partitioned_server_is_restored_after_the_partition() -> None:
    """If this fails, a server is cloned across a partition."""
    world = OperatorWorld(
        "deck-mysql",
        RESTORE,
        NO_RECOVERY,
        faults=("down mysql@db01 at 100s for 500s", "cut db01-db02 at 1000s for 2h"),
        on_call=False,
    )
    world.run_until(8000.0)
    assert len(masters(world, "foo-db")) == 2
    world.run_until(8200.0 + 2 * RESTORE_S)
    assert masters(world, "foo-db") == ["mysql@db02"]


def test_a_returned_redis_master_without_sentinels_is_made_a_replica() -> None:
    """If this fails, a manually managed Redis pair keeps two masters forever."""
    world = run_manual_design("down redis@a01 at 100s for 900s", until_s=1000.0 + CALLED_S - 10.0)
    assert masters(world, "foo") == ["redis@a01", "redis@a02"]
    # It returns at 1000 s; the alert, the page and the manual failover follow.
    world.run_until(1000.0 + CALLED_S + 10.0)
    assert masters(world, "foo") == ["redis@a02"]
    assert world.world.managers["foo"].is_protected


def test_operators_keep_the_mysql_master_that_has_the_clients() -> None:
    """If this fails, operators wipe the server that clients write to, or are never paged."""
    world = OperatorWorld(
        "deck-mysql", RESTORE, NO_RECOVERY, faults=("cut admin01-db01 at 100s for 45s refuse",)
    )
    world.run_until(300.0)
    assert masters(world, "foo-db") == ["mysql@db01", "mysql@db02"]
    world.run_until(800.0)
    assert masters(world, "foo-db") == ["mysql@db01"]
    group = world.world.stores["foo-db"]
    assert group.authoritative is group.servers["mysql@db01"]
    assert group.group.acked_writes.lost_count < 50.0
    consul = world.world.consul
    assert consul is not None
    assert dict(consul.catalogue.external) == {"foo-db-master": "db01", "foo-db-slave": "db02"}
    (tool,) = world.world.managers["foo-db"].programs
    assert tool.master.address == "mysql@db01"
    assert world.world.service.availability_class == "good"


def test_the_last_master_is_never_made_to_follow_a_dead_server() -> None:
    """If this fails, operators who restore redundancy take the last master out of service."""
    world = run_manual_design(
        "down redis@a01 at 100s for 900s",
        f"down redis@a02 at {1000 + RESTORE_S / 2:g}s for 4h",
        until_s=1500.0 + RESTORE_S,
    )
    assert masters(world, "foo") == ["redis@a01"]
    assert not world.log("restores")


def test_a_replica_with_stopped_threads_is_restored() -> None:
    """If this fails, a replica with a broken thread leaves the design unprotected forever."""
    world = OperatorWorld("deck-mysql", RESTORE)
    world.run_until(100.0)
    slave = world.world.stores["foo-db"].servers["mysql@db02"]
    stop_sql_thread(slave)
    world.world.kernel.settle()
    world.run_until(110.0 + RESTORE_S)
    assert slave.sql_running and slave.io_thread.is_receiving
    assert [fields["what"] for _, fields in world.log("restores")] == ["mysql@db02"]


# ------------------------------------------------------------------ names


def test_operators_correct_a_name_that_consul_missed() -> None:
    """If this fails, a hook that runs without a Consul leader loses the name forever."""
    servers = ("admin01", "consul01", "consul02")
    lost = tuple(f"down consul@{host} at 90s for 600s" for host in servers)
    world = OperatorWorld(
        "deck-mysql", RESTORE, NO_RECOVERY, faults=("down mysql@db01 at 100s", *lost)
    )
    world.run_until(680.0)
    consul = world.world.consul
    assert consul is not None
    assert masters(world, "foo-db") == ["mysql@db02"]
    assert dict(consul.catalogue.external)["foo-db-master"] == "db01"
    world.run_until(690.0 + 2 * CALLED_S + ALERT_S)
    assert dict(consul.catalogue.external)["foo-db-master"] == "db02"
    assert world.world.service.names == {"right"}
    assert world.world.service.success_share == 1.0


def test_runbook_queries_draw_no_random_numbers() -> None:
    """If this fails, a watch draws random numbers each time it is read, and the engines differ."""
    world = OperatorWorld("deck-mysql")
    manager = world.world.managers["foo-db"]
    runbook = MySqlRunbook(manager.store, manager, world.world.clusters)
    world.run_until(100.0)
    looks = {
        (runbook.candidate(), runbook.is_ready_to_swap(), runbook.misconfigured_servers())
        for _ in range(5)
    }
    assert len(looks) == 1


# ------------------------------------------------------------------ Sentinels


def test_sentinels_are_moved_per_group() -> None:
    """If this fails, the Sentinels of one group are moved for the failover of another."""
    world = OperatorWorld(
        "deck-full",
        "operator.move-sentinels.after=10min",
        faults=("down redis@a01 at 100s for 60s", "down redis@b01 at 200s for 60s"),
    )
    world.run_until(100.0 + 660.0)
    assert [fields["stopped"] for _, fields in world.log("sentinel-moved")] == ["a-s2@a02"]
    world.run_until(1200.0)
    moved = world.log("sentinel-moved")
    assert [fields["started"] for _, fields in moved] == ["foo-moved1@a01", "bar-moved1@b01"]
    for name, master_host in (("foo", "a02"), ("bar", "b02")):
        group = world.world.managers[name].group
        assert group is not None
        hosts = [
            sentinel.process.host.name for sentinel in group.members if sentinel.process.running
        ]
        assert len(hosts) == 3
        assert hosts.count(master_host) == 1
        assert {len(sentinel.peers) for sentinel in group.members if sentinel.process.running} == {
            2
        }


def test_sentinels_that_are_down_count_for_their_host() -> None:
    """If this fails, every Sentinel is moved to a host whose Sentinels are only restarting."""
    world = OperatorWorld(
        "deck-redis",
        "operator.move-sentinels.after=10min",
        faults=("down s2@a02 at 100s for 1h", "down s3@a02 at 100s for 1h"),
    )
    world.run_until(3 * 3600.0)
    assert world.log("sentinel-moved") == []


# ------------------------------------------------------------------ recovery debt


def test_debt_runs_from_the_end_of_an_outage_to_full_redundancy() -> None:
    """If this fails, recovery debt accrues without an outage, or during one."""
    debt = RecoveryDebt(Kernel())
    steps: list[tuple[AvailabilityClass, bool]] = [
        ("unprotected", False),
        ("good", False),
        ("down", False),
        ("degraded", True),
        ("split-brain", False),
        ("unprotected", True),
        ("down", False),
        ("unprotected", True),
        ("good", False),
        ("unprotected", False),
    ]
    for second, owed in steps:
        debt.update(second)
        assert debt.owed is owed


def test_recovery_debt_lasts_until_the_replica_is_back() -> None:
    """If this fails, the reported recovery debt is not the time until operators restore it."""
    world = OperatorWorld(
        "deck-mysql",
        RESTORE,
        NO_RECOVERY,
        faults=("down mysql@db01 at 100s for 500s",),
        on_call=False,
    )
    world.run_until(8000.0)
    recorder = world.close()
    held_s = recorder.debt.totals_ns[True] / 1e9
    split_s = recorder.class_seconds("split-brain")
    unprotected_s = recorder.class_seconds("unprotected")
    assert split_s == pytest.approx(RESTORE_S, abs=30.0)
    assert held_s == pytest.approx(unprotected_s, abs=1.0)
    assert 400.0 < held_s < 500.0


@pytest.mark.parametrize(
    ("faults", "true", "false"),
    [
        (("down mysql@db01 at 100s",), 1, 0),
        # The monitor is partitioned from the master, which keeps serving.
        (("cut admin01-db01 at 100s for 120s refuse",), 0, 1),
    ],
)
def test_a_mysql_failover_is_false_if_the_old_master_could_serve(
    faults: tuple[str, ...], true: int, false: int
) -> None:
    """If this fails, false failovers of MySQL are counted as true, or the reverse."""
    world = OperatorWorld("deck-mysql", faults=faults)
    world.run_until(1000.0)
    counted = world.close().failovers
    assert (counted.true_count, counted.false_count) == (true, false)


def test_operators_stop_once_the_split_brain_is_over() -> None:
    """If this fails, an operator stays busy with a split brain that has already resolved itself.

    The sites are partitioned. Sentinels demote the old master about 10 s after the partition heals,
    long before a manual failover would finish.
    """
    world = OperatorWorld("deck-redis", faults=("cut east-west at 100s for 250s",))
    world.run_until(600.0)
    ((left_s, _),) = [entry for entry in world.log("found-well") if entry[1]["job"] == "rejoin/foo"]
    (demoted_s, _), *_ = [entry for entry in world.log("role") if entry[1]["role"] == "slave"]
    assert left_s == demoted_s
    assert not [entry for entry in world.log("fixed") if entry[1]["job"] == "rejoin/foo"]


# ------------------------------------------------------------------ default operators

UNATTENDED = ("redis.foo.restart=null", "sentinel.foo.restart=null")


def test_operators_are_on_call_by_default() -> None:
    """If this fails, a dead program stays dead for months while users are down."""
    dead = ("kill s2@b at 60s", "kill s3@c at 61s", "kill redis@a at 100s")
    world = OperatorWorld("sentinel-3-hosts", *UNATTENDED, faults=dead)
    world.run_until(2000.0)
    started = {fields["program"] for _, fields in world.log("starts")}
    assert started == {"s2@b", "s3@c", "redis@a"}
    assert world.world.service.availability_class in ("good", "unprotected")


def test_an_unneeded_program_stays_dead_until_users_are_down() -> None:
    """If this fails, operators are paged for a replica whose loss affects no user."""
    world = OperatorWorld("sentinel-3-hosts", *UNATTENDED, faults=("kill s2@b at 60s",))
    world.run_until(20_000.0)
    assert not world.log("page")


def test_on_call_can_be_disabled() -> None:
    """If this fails, an unattended system cannot be simulated."""
    world = OperatorWorld(
        "sentinel-3-hosts",
        *UNATTENDED,
        "operator.on-call=no",
        faults=("down redis@a at 60s for 300s",),
    )
    world.run_until(20_000.0)
    assert not world.log("page")
    # The writer never looks for another master.
    assert world.world.service.availability_class == "down"


def test_operators_configure_the_new_master() -> None:
    """If this fails, an application with a fixed address is down for the rest of the year."""
    world = OperatorWorld("sentinel-3-hosts", faults=("down redis@a at 60s for 300s",))
    world.run_until(2000.0)
    ((_, fields),) = world.log("corrects-settings")
    assert fields["server"] == masters(world, "foo")[0] != "redis@a"
    assert world.world.service.availability_class in ("good", "unprotected")


def test_operators_resolve_a_split_brain_without_patroni() -> None:
    """If this fails, a Patroni without a supervisor leaves a split brain for months."""
    world = OperatorWorld(
        "patroni-3-hosts", "patroni.pg.restart=null", faults=("kill patroni@a at 60s",)
    )
    world.run_until(3000.0)
    assert [fields["program"] for _, fields in world.log("starts")] == ["patroni@a"]
    assert len(masters(world, "pg")) == 1


def test_operators_fail_over_a_paused_cluster() -> None:
    """If this fails, a primary that dies in maintenance mode is not replaced for months."""
    world = OperatorWorld("patroni-3-hosts", "patroni.pg.pause=yes", faults=("down a at 60s",))
    world.run_until(3000.0)
    assert len(masters(world, "pg")) == 1
    # No cycle of a paused cluster changes anything, so none is simulated.
    before = world.world.kernel.events
    world.run_until(100_000.0)
    assert world.world.kernel.events - before < 100


def test_operators_start_the_only_server_of_a_paused_cluster() -> None:
    """If this fails, a short power cut takes a database in maintenance mode down for months."""
    alone = ("patroni.pg.pause=yes", "postgresql.pg.replicas=[]")
    world = OperatorWorld("patroni-3-hosts", *alone, faults=("down a at 60s for 1min",))
    world.run_until(1000.0)
    assert masters(world, "pg") == ["postgresql@a"]


def test_operators_start_a_program_that_hit_its_start_limit() -> None:
    """If this fails, a crash loop causes a year of restarts, or the program stays dead."""
    kills = tuple(f"kill haproxy@web1 at {60 + number}s" for number in range(6))
    world = OperatorWorld("patroni-haproxy", "haproxy.local.restart=100ms", faults=kills)
    world.run_until(70.0)
    ((given_up_s, _),) = world.log("start-limit-hit", "haproxy@web1")
    assert given_up_s == pytest.approx(65.1)
    world.run_until(1000.0)
    assert [fields["program"] for _, fields in world.log("starts")] == ["haproxy@web1"]
    assert world.world.processes["haproxy@web1"].running


def test_operators_rebuild_a_required_synchronous_replica() -> None:
    """If this fails, strict synchronous mode is down for months after one failover."""
    strict = "patroni.pg={synchronous-mode: yes, synchronous-mode-strict: yes, restart: null}"
    two = "postgresql.pg.replicas=[b]"
    world = OperatorWorld("patroni-3-hosts", strict, two, faults=("isolate a at 60s for 3min",))
    world.run_until(300.0)
    assert masters(world, "pg") == []
    world.run_until(1500.0)
    assert masters(world, "pg") == ["postgresql@b"]


def test_operators_are_paged_once_per_problem() -> None:
    """If this fails, one night without etcd causes 40 pages and 40 repairs."""
    faults = "down etcd@b at 60s for 6h", "down etcd@c at 60s for 6h"
    world = OperatorWorld("patroni-3-hosts", faults=faults)
    world.run_until(8 * 3600.0)
    assert [fields["job"] for _, fields in world.log("page", "on-call")] == ["stuck/pg"]
    assert world.world.crews[1].pages == 1
    ((_, fields),) = world.log("nothing-helps")
    assert fields["until"] == "etcd@b etcd@c"
    assert world.world.service.availability_class == "good"


def test_operators_restart_a_stale_vip_manager() -> None:
    """If this fails, users are down for months while operators repair something else."""
    world = OperatorWorld(
        "patroni-vip-manager",
        "vip-manager.pg-address.dcs-endpoints=[c]",
        "etcd.members=[c]",
        "patroni.pg.failsafe-mode=yes",
        faults=("down etcd@c at 10s for 30s", "restart vip-manager@a at 20s after 1s"),
    )
    world.run_until(2 * 3600.0)
    assert "vip-manager@a" in [fields["program"] for _, fields in world.log("restarts")]
    assert world.world.service.availability_class == "good"


def test_operators_end_writes_to_a_replica() -> None:
    """If this fails, a name that points to a writable replica would split a store for good."""
    world = OperatorWorld("deck-mysql")
    ((name, store),) = world.world.stores.items()
    consul, published = world.world.runbooks[name].consul, store.spec.published
    world.run_until(60)
    consul.http("db02").register_node(published.master_name, "db02", lambda status: None)
    world.run_until(120)
    world.world.instances[0].pools[0].disconnect("operator")
    world.run_until(180)
    assert len(store.writable_masters) == 2
    world.run_until(7200)
    assert store.writable_masters == (store.first_master,)
