"""The state of the published master names over time."""

from collections import Counter
from types import SimpleNamespace
from typing import cast

import pytest

from sengu.experiments.simulation.world.lookups import PublishedName
from sengu.models.application.application import Application
from sengu.models.base.stores.store import Store
from sengu.models.resolver.system_resolver import NameAnswer
from sengu.sim.clock import to_seconds
from sengu.sim.engine import Kernel
from sengu.sim.metering import StateMeter
from sengu.sim.state import Entity, state
from tests.support.people_worlds import OperatorWorld

# ------------------------------------------------------------------ the four states


class HostView(Entity):
    """A host's answer for the name, whether the host runs, and which servers accept writes."""

    hosts: tuple[str, ...] = state(("a01",))
    running: bool = state(True)
    accepting: tuple[str, ...] = state(("a01",))


def make_name(*views: HostView) -> PublishedName:
    """Return a name for a store with the servers a01 and a02, with one user for each view."""

    class FakeStore:
        name = "foo"

        @property
        def writable_masters(self) -> tuple[str, ...]:
            return views[0].accepting

        def server_on(self, host: str) -> str | None:
            return host if host in ("a01", "a02") else None

    users = tuple(
        (
            cast("Application", SimpleNamespace(process=view)),
            lambda view=view: NameAnswer("found", view.hosts),
        )
        for view in views
    )
    return PublishedName(views[0].kernel, "foo", cast("Store", FakeStore()), users)


@pytest.mark.parametrize(
    ("hosts", "accepting", "expected"),
    [
        (("a01",), ("a01",), "right"),
        ((), ("a01",), "empty"),
        (("a02",), ("a01",), "wrong"),
        (("a01",), (), "wrong"),
        (("zz",), ("a01",), "wrong"),
        (("a01", "a02"), ("a01",), "double"),
        (("a01", "a02"), ("a01", "a02"), "double"),
        (("a02",), ("a01", "a02"), "right"),
    ],
)
def test_name_states_are_classified(
    hosts: tuple[str, ...], accepting: tuple[str, ...], expected: str
) -> None:
    """If this fails, a name that points to a dead or demoted master counts as right."""
    views = HostView(Kernel(), "told")
    views.hosts, views.accepting = hosts, accepting
    assert make_name(views).state == expected


def test_only_running_users_see_a_name() -> None:
    """If this fails, a host that is down determines the state of the name."""
    kernel = Kernel()
    first, second = HostView(kernel, "one"), HostView(kernel, "two")
    name = make_name(first, second)
    second.hosts = ()
    assert name.state == "right"
    first.running = False
    kernel.settle()
    assert name.state == "empty"


# ------------------------------------------------------------------ over a DB failover

TEMPLATE_S = 0.1
"""The estimated time from the commit to the new hosts file on the slowest host."""


@pytest.fixture(scope="module")
def failover() -> tuple[OperatorWorld, dict[str, list[tuple[tuple[str, ...], float, float]]]]:
    """The whole system after one failover, and each host's answers for the master's name."""
    world = OperatorWorld("deck-full", faults=("down mysql@db01 at 100s for 20min",))
    names = world.world.names
    assert names is not None
    views: dict[str, list[tuple[tuple[str, ...], float, float]]] = {}

    def follow(host: str) -> None:
        assert names is not None
        resolver = names.resolver(host)
        meter = StateMeter(
            world.world.kernel,
            f"test/{host}",
            lambda: resolver.answer("foo-db-master").addresses,
            initial=("db01",),
        )
        views[host] = []
        meter.listen(
            lambda answer, start_ns, end_ns: views[host].append(
                (answer, to_seconds(start_ns), to_seconds(end_ns))
            )
        )

    for host in world.world.hosts:
        follow(host)
    world.run_until(600.0)
    return world, views


def test_the_db_name_is_absent_from_before_exec_to_after_exec_on_every_host(
    failover: tuple[OperatorWorld, dict[str, list[tuple[tuple[str, ...], float, float]]]],
) -> None:
    """If this fails, the database's name is missing for longer or shorter than its failover."""
    world, views = failover
    ((before_s, _),) = world.log("exec-before")
    ((after_s, _),) = world.log("exec-after")
    (gone_s, *_) = [
        at_s for at_s, fields in world.log("deregister-node") if fields["node"] == "foo-db-master"
    ]
    ((back_s, back),) = [
        (at_s, fields)
        for at_s, fields in world.log("register-node")
        if fields["node"] == "foo-db-master"
    ]
    assert back["address"] == "db02"
    assert before_s < gone_s < before_s + 0.2
    assert after_s < back_s < after_s + 0.3
    assert len(views) == len(world.world.hosts) == 9
    for host, answers in views.items():
        assert answers[0][0] == ("db01",), host
        until_s = answers[0][2]
        assert gone_s <= until_s <= gone_s + TEMPLATE_S, host
        assert answers[1][0] == ()
        assert back_s <= answers[1][2] <= back_s + TEMPLATE_S, host
        assert len(answers) == 2 or [answer[0] for answer in answers[2:]] == [("db02",)]
    resolvers = world.world.names.resolvers  # type: ignore[union-attr]
    assert {resolver.answer("foo-db-master").addresses for resolver in resolvers.values()} == {
        ("db02",)
    }


def test_every_db_failover_restarts_each_dnsmasq_twice_or_more(
    failover: tuple[OperatorWorld, dict[str, list[tuple[tuple[str, ...], float, float]]]],
) -> None:
    """If this fails, a failover does not rewrite the hosts file on every host."""
    world, views = failover
    started = Counter(
        record.entity.partition("@")[2]
        for record in world.world.trace.records
        if record.event == "started" and record.entity.startswith("dnsmasq@")
    )
    assert set(started) == set(views)
    assert min(started.values()) >= 2 and max(started.values()) <= 4


def test_the_name_is_wrong_then_empty_then_right(
    failover: tuple[OperatorWorld, dict[str, list[tuple[tuple[str, ...], float, float]]]],
) -> None:
    """If this fails, the columns name_wrong_s and name_empty_s are confused."""
    world, _ = failover
    recorder = world.close()
    ((before_s, _),) = world.log("exec-before")
    wrong_s, empty_s = recorder.name_state_seconds("wrong"), recorder.name_state_seconds("empty")
    assert wrong_s == pytest.approx(before_s - 100.0, abs=0.3)
    assert 0.1 < empty_s < 0.5
    assert recorder.name_state_seconds("double") == 0.0
    assert recorder.name_state_seconds("right") == pytest.approx(600.0, abs=1e-6)
    by_name = {name.name: name.state for name in world.world.service.published}
    assert by_name == {
        "master.foo-redis.service.dc1.consul": "right",
        "master.bar-redis.service.dc1.consul": "right",
        "foo-db-master": "right",
    }


def test_a_typo_in_the_script_leaves_the_name_empty_until_an_operator_acts() -> None:
    """If this fails, the node "foo-db-master}" of slide 70 is treated as the master."""
    typo = (
        "mysql.foo-db.published={master-name: foo-db-master, slave-name: foo-db-slave, typo: yes}"
    )
    world = OperatorWorld("deck-full", typo, faults=("down mysql@db01 at 100s",))
    world.run_until(240.0)
    ((after_s, _),) = world.log("exec-after")
    names = {name.name: name.state for name in world.world.service.published}
    assert names["foo-db-master"] == "empty"
    world.run_until(after_s + 120.0 + 60.0 + 120.0 + 10.0)
    names = {name.name: name.state for name in world.world.service.published}
    assert names["foo-db-master"] == "right"


def test_two_redis_masters_make_the_name_double() -> None:
    """If this fails, an answer with two masters counts as a wrong one."""
    world = OperatorWorld("deck-redis", faults=("cut a01-a02 at 100s for 30min",))
    world.run_until(1600.0)
    recorder = world.close()
    assert recorder.name_state_seconds("double") > 300.0
    assert recorder.name_state_seconds("empty") < 60.0
    assert recorder.class_seconds("split-brain") > 1000.0
