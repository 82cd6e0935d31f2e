"""Planned swaps: their cost, the faults that they reveal, and how they go wrong."""

import pytest

from sengu.experiments.spec.errors import SpecError
from sengu.sim.engine import Engine
from tests.support.people_worlds import ACKNOWLEDGE_S, FAILOVER_S, RESTART_S, OperatorWorld
from tests.support.shipped_specs import design_of

TAKES_S, EVERY_S = 60.0, 3600.0
STORES = [
    pytest.param("deck-redis", "foo", "redis@a01", "redis@a02", id="sentinels"),
    pytest.param("deck-full-manual", "foo", "redis@a01", "redis@a02", id="redis-by-hand"),
    pytest.param("deck-mysql", "foo-db", "mysql@db01", "mysql@db02", id="mysql"),
    pytest.param("patroni-3-hosts", "pg", "postgresql@a", "postgresql@b", id="patroni"),
]
BY_HAND = STORES[1:]
PAIR = {"patroni-3-hosts": ("postgresql.pg.replicas=[b]",)}
"""Overrides that leave a design with a single replica."""
PUBLISHED_S = 33.0
"""The check interval of 30 s, a failover of about a second, and the retry interval."""


def swaps(store: str, *, p_wrong: float = 0.0, every_s: float = EVERY_S) -> str:
    return (
        f"operator.swaps={{every: {every_s:g}s, stores: [{store}], "
        f"takes: {TAKES_S:g}s, p-goes-wrong: {p_wrong:g}}}"
    )


def make_world(design: str, store: str, *faults: str, p_wrong: float = 0.0) -> OperatorWorld:
    return OperatorWorld(
        design, swaps(store, p_wrong=p_wrong), *PAIR.get(design, ()), faults=faults
    )


def masters(world: OperatorWorld, store: str) -> list[str]:
    return [server.address for server in world.world.stores[store].writable_masters]


@pytest.mark.parametrize(("design", "store", "old", "new"), STORES)
def test_a_clean_swap_costs_only_its_pause_and_loses_nothing(
    design: str, store: str, old: str, new: str
) -> None:
    """If this fails, a swap costs more than its pause, loses writes, or causes a split brain."""
    world = make_world(design, store)
    world.run_until(EVERY_S - 1.0)
    assert masters(world, store) == [old]
    world.run_until(EVERY_S + TAKES_S / 2)
    assert masters(world, store) == []
    world.run_until(EVERY_S + 300.0)
    assert masters(world, store) == [new]
    recorder = world.close()
    down_s = recorder.class_seconds("down")
    assert TAKES_S < down_s < TAKES_S + PUBLISHED_S
    assert recorder.writes_lost == 0.0
    assert recorder.class_seconds("split-brain") == 0.0
    assert world.world.service.success_share == 1.0
    # The new master's host has two Sentinels until one is moved; the others are unchanged.
    assert world.world.managers[store].is_protected is (design != "deck-redis")
    acts = sum(operator.acts for operator in world.world.operators)
    assert acts == 1 and not world.log("page")


@pytest.mark.parametrize(("design", "store", "old", "new"), STORES)
def test_the_next_swap_swaps_back(design: str, store: str, old: str, new: str) -> None:
    """If this fails, the second swap finds no candidate, or always the same server."""
    world = make_world(design, store)
    for turn in range(1, 6):
        world.run_until(turn * EVERY_S + 1800.0)
        assert masters(world, store) == [new if turn % 2 else old]
    assert len(world.log("swap-done")) == 5
    assert world.close().writes_lost == 0.0


def test_a_database_without_patroni_is_swapped_by_hand() -> None:
    """If this fails, two primaries write after a swap, or the old one never follows."""
    alone = (
        "patroni={}",
        "etcd=null",
        "postgresql.pg.restart=null",
        "operator.promote-by-hand=[pg]",
    )
    world = OperatorWorld("patroni-3-hosts", swaps("pg"), *alone)
    world.run_until(EVERY_S + 300.0)
    assert masters(world, "pg") == ["postgresql@b"]
    in_step = world.world.stores["pg"].servers["postgresql@b"].streaming_standbys
    assert {server.address for server in in_step} == {"postgresql@a", "postgresql@c"}
    recorder = world.close()
    assert TAKES_S < recorder.class_seconds("down") < TAKES_S + 2.0
    assert recorder.class_seconds("split-brain") == recorder.writes_lost == 0.0


def test_a_lagging_replica_is_not_promoted() -> None:
    """If this fails, a swap promotes a lagging replica and loses writes."""
    lag = "mysql.foo-db.io-thread-lag={law: uniform, low: 0s, high: 75s}"
    now = "mysql.foo-db.sql-thread-lag=0s"
    turns = 200
    world = OperatorWorld("deck-mysql", swaps("foo-db", every_s=600.0), lag, now)
    world.run_until(600.0 * turns + 300.0)
    done, given_up = len(world.log("swap-done")), len(world.log("swap-given-up"))
    assert done + given_up == turns
    # 15 of 75 s have passed, so it needs more than the minute that it is given.
    assert given_up / turns == pytest.approx(0.2, abs=3 * (0.2 * 0.8 / turns) ** 0.5)
    assert world.close().writes_lost == 0.0


@pytest.mark.parametrize(("design", "store", "old", "new"), STORES)
def test_a_swap_is_skipped_if_the_replica_is_not_in_sync(
    design: str, store: str, old: str, new: str
) -> None:
    """If this fails, operators stop writes for a swap that cannot succeed."""
    world = make_world(design, store, f"down {new} at {EVERY_S - 10:g}s for 5min")
    world.run_until(EVERY_S + 1800.0)
    assert len(world.log("swap-skipped")) == 1
    assert not world.log("swap-begins")
    assert world.close().class_seconds("down") == 0.0
    world.run_until(2 * EVERY_S + 1800.0)
    assert masters(world, store) == [new]


@pytest.mark.parametrize(("design", "store", "old", "new"), STORES)
def test_a_swap_is_abandoned_if_the_replica_is_lost(
    design: str, store: str, old: str, new: str
) -> None:
    """If this fails, a replica that was lost during the swap is promoted, or writes stay off."""
    world = make_world(design, store, f"down {new} at {EVERY_S + 30:g}s for 5min")
    world.run_until(EVERY_S + 1800.0)
    assert len(world.log("swap-given-up")) == 1
    assert masters(world, store) == [old]
    recorder = world.close()
    assert recorder.class_seconds("down") == pytest.approx(TAKES_S, abs=2.0)
    assert recorder.writes_lost == 0.0


def test_a_failover_during_a_swap_is_not_undone() -> None:
    """If this fails, operators swap again after Sentinel has failed over during the swap."""
    world = make_world("deck-redis", "foo", f"down redis@a01 at {EVERY_S + 20:g}s for 20s")
    world.run_until(EVERY_S + 1800.0)
    assert len(world.log("swap-given-up")) == 1
    assert not world.log("swap-done")
    assert masters(world, "foo") == ["redis@a02"]
    assert world.close().writes_lost == 0.0


@pytest.mark.parametrize(("design", "store", "old", "new"), STORES)
def test_the_on_call_operator_repairs_a_failed_swap(
    design: str, store: str, old: str, new: str
) -> None:
    """If this fails, a missed step costs nothing, or is never repaired."""
    world = make_world(design, store, p_wrong=1.0)
    repaired_s = EVERY_S + TAKES_S + ACKNOWLEDGE_S + RESTART_S
    world.run_until(repaired_s - 1.0)
    assert masters(world, store) == []
    world.run_until(repaired_s + 120.0)
    assert masters(world, store) == [new]
    recorder = world.close()
    down_s = TAKES_S + ACKNOWLEDGE_S + RESTART_S
    assert down_s < recorder.class_seconds("down") < down_s + PUBLISHED_S
    assert recorder.writes_lost == 0.0
    assert world.log("page")[0][1]["job"] == f"swaps/{store}/1"


def test_swaps_go_wrong_at_the_configured_rate() -> None:
    """If this fails, the rate of human error is not the configured one."""
    world = OperatorWorld("deck-mysql", swaps("foo-db", p_wrong=0.25, every_s=1200.0))
    world.run_until(1200.0 * 200)
    wrong, done = len(world.log("swap-goes-wrong")), len(world.log("swap-begins"))
    assert done >= 199
    assert wrong / done == pytest.approx(0.25, abs=3 * (0.25 * 0.75 / done) ** 0.5)


@pytest.mark.parametrize(("design", "store", "old", "new"), STORES)
def test_a_swap_reveals_a_broken_replica_and_rolls_back(
    design: str, store: str, old: str, new: str
) -> None:
    """If this fails, a swap reveals no latent fault, or lasts as long as its repair."""
    world = make_world(design, store, f"latent {new} at 10s for 4h")
    world.run_until(EVERY_S + 1800.0)
    assert len(world.log("swap-back")) == 1
    assert masters(world, store) == [old]
    assert world.world.processes[new].latent_noticed
    assert world.world.service.success_share == 1.0
    recorder = world.close()
    assert 2 * TAKES_S <= recorder.class_seconds("down") < 2 * (TAKES_S + PUBLISHED_S)
    assert recorder.writes_lost == 0.0
    # It is known to be broken, so no swap uses it until it has been repaired.
    world.run_until(2 * EVERY_S + 1800.0)
    assert len(world.log("swap-skipped")) == 1
    assert masters(world, store) == [old]
    world.run_until(4 * EVERY_S + 2400.0 + 1800.0)
    assert masters(world, store) == [new]


PROMOTING = (
    "deck-redis",
    "deck-full-manual",
    "deck-mysql",
    "mysql-orchestrator",
    "patroni-3-hosts",
    "cloudnative-pg",
    "innodb-cluster",
    "redis-cluster-3-hosts",
    "aurora",
)


def find_servers(design: str) -> tuple[str, str, list[str]]:
    """Return the first store of a design, its master and its replicas."""
    name, store = next(iter(OperatorWorld(design).world.stores.items()))
    master = store.first_master.address
    return name, master, [address for address in store.servers if address != master]


@pytest.mark.parametrize("verb", ["swap", "switchover"])
@pytest.mark.parametrize("design", PROMOTING)
def test_a_rollback_does_not_break_the_old_master(design: str, verb: str) -> None:
    """If this fails, a master that has just served fails because it is promoted again."""
    store, old, replicas = find_servers(design)
    faults = (*(f"latent {replica} at 10s" for replica in replicas), f"{verb} {store} at 60s")
    downtimes_s = []
    for own_fault in ((), (f"latent {old} at 10s",)):
        world = OperatorWorld(design, swaps(store), faults=(*faults, *own_fault))
        world.run_until(1800.0)
        assert world.log("swap-back")
        assert masters(world, store) == [old]
        downtimes_s.append(world.close().class_seconds("down"))
    assert downtimes_s[0] == downtimes_s[1] < 300.0


@pytest.mark.parametrize(("design", "store", "old", "new"), STORES)
def test_the_next_swap_reveals_the_fault_of_the_old_master(
    design: str, store: str, old: str, new: str
) -> None:
    """If this fails, a server that was once the master can never be a broken replica."""
    world = make_world(design, store, f"latent {old} at 10s")
    world.run_until(2 * EVERY_S + 1800.0)
    assert world.world.processes[old].latent_noticed
    assert masters(world, store) == [new]


@pytest.mark.parametrize("design", PROMOTING)
def test_operators_replace_a_broken_master(design: str) -> None:
    """If this fails, a working replica stays unused until the broken master is repaired."""
    store, old, replicas = find_servers(design)
    faults = (*(f"latent {replica} at 10s" for replica in replicas), f"down {old} at 60s for 8min")
    world = OperatorWorld(design, "operator.restore-redundancy={after: 1h}", faults=faults)
    world.run_until(7200.0)
    assert masters(world, store) == [old]
    assert world.world.service.success_share == 1.0


def test_operators_promote_a_repaired_replica() -> None:
    """If this fails, an outage lasts until the second of two broken servers is repaired."""
    faults = (
        "latent mysql@db02 at 10s for 1d",
        "swap foo-db at 60s",
        "hang mysql@db01 at 140s for 460s",
    )
    world = make_world("deck-mysql", "foo-db", *faults)
    world.run_until(1800.0)
    ((promoted_s, _),) = world.log("promotes")
    assert promoted_s == pytest.approx(600.0 + 120.0 + ACKNOWLEDGE_S + FAILOVER_S)
    assert world.world.service.success_share == 1.0
    assert world.close().writes_lost == 0.0


@pytest.mark.parametrize("block", [(), (swaps("foo-db"),)])
def test_never_is_the_same_as_no_swaps(block: tuple[str, ...]) -> None:
    """If this fails, a sweep of the period cannot include the design without swaps."""
    never = design_of("deck-mysql", (*block, "operator.swaps.every=never"))
    assert never == design_of("deck-mysql")


@pytest.mark.parametrize("block", ["every: never, take: 1s", "every: 30, stores: [x], takes: 1s"])
def test_swaps_are_validated_strictly(block: str) -> None:
    """If this fails, `never` hides a misspelt key, or a period needs no unit."""
    with pytest.raises(SpecError, match=r"'take'|add a unit"):
        design_of("deck-mysql", (f"operator.swaps={{{block}}}",))


def test_writes_resume_if_sentinels_refuse_the_failover() -> None:
    """If this fails, a SENTINEL FAILOVER that was never received stops writes forever."""
    hangs = (
        f"hang {name} at {EVERY_S + 30:g}s for 5min" for name in ("s1@a01", "s2@a02", "s3@a02")
    )
    world = make_world("deck-redis", "foo", *hangs)
    world.run_until(EVERY_S + 1800.0)
    assert masters(world, "foo") == ["redis@a01"]
    recorder = world.close()
    assert recorder.class_seconds("down") == pytest.approx(2 * TAKES_S, abs=2.0)
    assert recorder.writes_lost == 0.0


def test_writes_resume_on_a_master_that_starts_read_only() -> None:
    """If this fails, abandoning a swap leaves read_only as it is in my.cnf."""
    world = make_world("deck-mysql", "foo-db", f"down mysql@db02 at {EVERY_S + 30:g}s")
    master = world.world.stores["foo-db"].servers["mysql@db01"]
    world.run_until(EVERY_S + 200.0)
    assert not master.read_only


@pytest.mark.parametrize("p_wrong", [0.0, 1.0])
@pytest.mark.parametrize("design", ["deck-full", "deck-full-manual"])
def test_a_planned_swap_causes_no_page(design: str, p_wrong: float) -> None:
    """If this fails, a swap longer than alert-after pages the operators."""
    options = f"stores: [foo, foo-db], takes: 10min, p-goes-wrong: {p_wrong}"
    world = OperatorWorld(design, f"operator.swaps={{every: 2h, {options}}}")
    world.run_until(4 * EVERY_S - 10.0)
    jobs = [page["job"] for _, page in world.log("page")]
    assert sorted(map(str, jobs)) == (["swaps/foo-db/1", "swaps/foo/1"] if p_wrong else [])


def test_operators_are_still_paged_after_a_swap() -> None:
    """If this fails, operators are never paged again after the first swap."""
    later_s = 1.5 * EVERY_S + 600
    faults = (f"down redis@a02 at {later_s:g}s", f"down mysql@db02 at {later_s:g}s")
    text = swaps("foo").replace("[foo]", "[foo, foo-db]")
    world = OperatorWorld("deck-full-manual", text, faults=faults)
    world.run_until(later_s + 1200.0)
    assert sorted(str(fields["server"]) for _, fields in world.log("promotes")) == [
        "mysql@db01",
        "redis@a01",
    ]


def test_automation_still_works_after_a_swap() -> None:
    """If this fails, a swap leaves the replica read-only, and the next failover cannot serve."""
    world = make_world("deck-mysql", "foo-db", f"down mysql@db02 at {EVERY_S + 1800:g}s")
    world.run_until(EVERY_S + 1900.0)
    assert world.log("failover-complete")
    assert masters(world, "foo-db") == ["mysql@db01"]
    assert world.world.service.success_share == 1.0
    assert world.world.stores["foo-db"].group.acked_writes.lost_count < 50.0


def test_sentinels_are_rebalanced_after_a_swap() -> None:
    """If this fails, a swap leaves two Sentinels on the master's host (slide 39)."""
    world = OperatorWorld(
        "deck-redis", swaps("foo"), "operator.move-sentinels={after: 5min, reset: yes}"
    )
    for turn, host in ((1, "a02"), (2, "a01"), (3, "a02")):
        world.run_until(turn * EVERY_S + 1800.0)
        group = world.world.managers["foo"].group
        assert group is not None
        living = [
            sentinel.process.host.name for sentinel in group.members if sentinel.process.running
        ]
        assert len(living) == 3
        assert living.count(host) == 1
        assert {len(sentinel.peers) for sentinel in group.members if sentinel.process.running} == {
            2
        }
    assert len(world.log("sentinel-moved")) == 3


def test_all_stores_of_the_whole_system_can_be_swapped() -> None:
    """If this fails, simultaneous swaps of several stores interfere with each other."""
    every = "operator.swaps={every: 1h, stores: [foo, bar, foo-db], takes: 30s}"
    for design in ("deck-full", "deck-full-manual"):
        world = OperatorWorld(design, every)
        world.run_until(3 * EVERY_S + 3000.0)
        recorder = world.close()
        assert len(world.log("swap-done")) == 9
        assert [masters(world, name) for name in ("foo", "bar", "foo-db")] == [
            ["redis@a02"],
            ["redis@b02"],
            ["mysql@db02"],
        ]
        assert recorder.writes_lost == 0.0
        assert recorder.class_seconds("split-brain") == 0.0
        assert world.world.service.success_share == 1.0


@pytest.mark.parametrize("engine", ["naive", "audit"])
def test_engines_agree_about_swaps(engine: Engine) -> None:
    """If this fails, the outcome of a swap depends on the engine."""

    def story(engine_name: Engine) -> list[str]:
        text = "operator.swaps={every: 5min, stores: [foo-db], takes: 20s, p-goes-wrong: 0.3}"
        faults = ("latent mysql@db02 at 10s for 20min", "kill mysql@db01 at 1000s")
        world = OperatorWorld("deck-mysql", text, faults=faults, engine=engine_name)
        world.run_until(2400.0)
        return world.story()

    assert story(engine) == story("fast")
