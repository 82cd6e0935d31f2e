"""The availability class of a second, with several stores, names and calling applications."""

import pytest

from sengu.experiments.simulation.recording.rows import RunKey, run_row
from tests.support.people_worlds import OperatorWorld

NO_PEOPLE = "operator.restore-redundancy=null"


def second(design: str, *faults: str, at_s: float = 100.0, sets: tuple[str, ...] = ()) -> str:
    world = OperatorWorld(design, *sets, faults=faults)
    world.run_until(at_s)
    return world.world.service.availability_class


@pytest.mark.parametrize(
    ("design", "fault", "expected"),
    [
        ("deck-mysql", "down monitor@admin01 at 10s", "unprotected"),
        ("deck-mysql", "hang monitor@admin01 at 10s", "unprotected"),
        ("deck-mysql", "down mysql@db02 at 10s", "unprotected"),
        ("deck-mysql", "cut db01-db02 at 10s", "unprotected"),
        ("deck-mysql", "down mysql@db01 at 97s", "down"),
        ("deck-mysql", "hang mysql@db01 at 97s", "down"),
        ("deck-full", "down monitor@admin01 at 10s", "unprotected"),
        ("deck-full", "down b-s3@b02 at 10s", "unprotected"),
        ("deck-full", "down redis@b02 at 10s", "unprotected"),
        ("deck-full", "hang redis@b01 at 97s", "down"),
        ("deck-full", "down b2@b02 at 10s", "unprotected"),
        ("deck-full-manual", "down mysql@db02 at 10s", "unprotected"),
        ("deck-full-manual", "down mysql@db01 at 10s", "down"),
        ("deck-names", "down foo2@foo-app02 at 10s", "good"),
        ("deck-names", "down consul@consul01 at 10s", "good"),
    ],
)
def test_the_loss_of_one_component_is_classified(design: str, fault: str, expected: str) -> None:
    """If this fails, a lost component is not noticed, or counts as an outage."""
    assert second(design, at_s=9.0) == "good"
    assert second(design, fault) == expected


def test_operators_protect_a_store_without_automation() -> None:
    """If this fails, a manual design is always unprotected, or an unattended one never is."""
    assert second("deck-full-manual") == "good"
    unattended = "operator.promote-by-hand=[foo, bar]"
    assert second("deck-full-manual", sets=(unattended,)) == "unprotected"


def test_two_mysql_masters_are_a_split_brain_and_harmful_only_if_written() -> None:
    """If this fails, a split brain with writes is not distinguished from one without."""
    world = OperatorWorld(
        "deck-mysql", NO_PEOPLE, "mysql.foo-db.crash-recovery=1s",
        faults=("down mysql@db01 at 100s for 10min",),
    )  # fmt: skip
    world.run_until(800.0)
    assert world.world.service.availability_class == "split-brain"
    assert not world.world.service.has_split_writes
    recorder = world.close()
    assert recorder.class_seconds("split-brain") == pytest.approx(99.0, abs=5.0)
    assert recorder.written.totals_ns.get(True, 0) == 0


def test_unserved_time_during_a_split_brain_is_counted_separately() -> None:
    """If this fails, a split brain hides an outage, because only the worse class is recorded.

    There are two masters from the old one's return at 700 s, and no instance answers for 20 s.
    """
    world = OperatorWorld(
        *("deck-mysql", NO_PEOPLE, "mysql.foo-db.crash-recovery=1s"),
        faults=(
            "down mysql@db01 at 100s for 10min",
            "hang web1@web01 at 750s for 20s",
            "hang web2@web02 at 750s for 20s",
        ),
    )
    world.run_until(749.0)
    before_s = world.recorder.unserved.totals_ns.get(True, 0)
    world.run_until(800.0)
    row = run_row(RunKey("d", "p", 0), world.close())
    assert before_s == 0
    assert row["split_brain_downtime_s"] == pytest.approx(20.0, abs=2.0)
    assert row["split_brain_s"] > 90.0


def test_both_masters_get_writes_after_a_false_mysql_failover() -> None:
    """If this fails, pools that stay on an unfenced old master lose nothing."""
    world = OperatorWorld("deck-mysql", NO_PEOPLE, faults=("cut admin01-db01 at 100s refuse",))
    world.run_until(400.0)
    assert world.world.service.availability_class == "split-brain"
    # Nothing has closed their connections: all write to the old master, and lose those writes.
    assert not world.world.service.has_split_writes
    assert world.world.stores["foo-db"].lost_writes > 1000.0


def test_writes_to_several_galera_nodes_are_no_split_brain() -> None:
    """If this fails, a healthy cluster would be reported as split for the whole year."""
    world = OperatorWorld("galera-haproxy", "haproxy.proxy.listen.db.backup=[]")
    world.run_until(60.0)
    pools = world.world.service.pools["db"]
    assert len({server for pool in pools for server, _ in pool.write_shares}) > 1
    assert world.close().split_written_s == 0


def test_any_of_several_names_can_set_the_state() -> None:
    """If this fails, only the name of one store is considered."""
    world = OperatorWorld("deck-full", faults=("hang mysql@db01 at 10s",))
    world.run_until(20.0)
    assert world.world.service.names == {"right", "wrong"}
    assert len(world.world.service.published) == 3


def test_half_of_the_instances_without_their_store_is_down_below_95_percent() -> None:
    """If this fails, down-below is ignored, or the shares of two applications are mixed up."""
    faults = ("cut a02-db01 at 50s",)
    for below, expected in (("0.95", "down"), ("0.4", "degraded")):
        sets = tuple(f"applications.{name}.down-below={below}" for name in ("foo-app", "bar-app"))
        world = OperatorWorld("deck-full", *sets, faults=faults)
        world.run_until(100.0)
        shares = [instance.success_share for instance in world.world.applications["foo-app"]]
        assert sorted(shares) == [0.0, 1.0], shares
        assert world.world.service.availability_class == expected
        assert world.world.service.success_share == pytest.approx(0.75)
