"""Which instance carries the load behind a name.

The design has the hosts file of kenjiskywalker's talk (YAPC::Asia Tokyo 2015): two callers, three
backends, all requests go to the first line. The models contain the order of the template's lines,
how glibc reads them and a check every 10 s; what follows from these is tested here.
"""

from __future__ import annotations

from itertools import pairwise
from statistics import mean

import pytest

from sengu.experiments.simulation.recording.rows import Point, load_rows
from sengu.experiments.simulation.trials.trial import Trial, TrialConfig, parse_script, run_trial
from sengu.sim.clock import NS_PER_S, to_seconds
from sengu.sim.metering import StateMeter
from tests.support.shipped_specs import design_of

INTERVAL_S, BACKENDS, OFFERED_PER_S = 10.0, 3, 80.0
DNS = "names.resolver.hosts=dns"
PLAIN = "names.resolver.call=gethostbyname"
MULTI = "names.resolver.multi=yes"
CONSUL = "applications.bar-app.calls.foo-app.resolver=consul"
ORDER = "names.consul-template.order"
TOO_SMALL = "applications.foo-app.capacity=60/s"
POINT = Point("deck-names", "no-faults", 0)


def trial(*faults: str, until_s: int, sets: tuple[str, ...] = (), replication: int = 0) -> Trial:
    spec = design_of("deck-names", sets)
    script = parse_script(spec, faults)
    return run_trial(TrialConfig(spec, script, until_s * NS_PER_S, replication=replication))


def shares(done: Trial) -> dict[str, float]:
    return {row["backend"][:4]: row["share"] for row in load_rows(POINT, done.recorder)}


def loads(done: Trial) -> list[float]:
    """Requests a second that arrive at the end."""
    return [instance.load_per_s for instance in done.world.applications["foo-app"]]


# ------------------------------------------------------------------ who gets how much


def test_the_hosts_path_gives_all_to_the_lowest_node_name() -> None:
    """If this fails, slide 101 does not happen: the first line of the hosts file wins."""
    done = trial(until_s=60)
    assert shares(done) == {"foo1": 1.0, "foo2": 0.0, "foo3": 0.0}
    assert set(done.class_seconds()) == {"good"}


@pytest.mark.parametrize(
    "instances",
    ["{foo3: foo-app03, foo2: foo-app02, foo1: foo-app01}", "[foo-app03, foo-app02, foo-app01]"],
)
@pytest.mark.parametrize(("order", "first"), [("by-name", 0), ("as-listed", 2)])
def test_the_listed_order_counts_only_if_asked_for(instances: str, order: str, first: int) -> None:
    """If this fails, `order` does not decide the first line, or the next does not take over."""
    sets = (f"applications.foo-app.instances={instances}", f"{ORDER}={order}")
    assert loads(trial(until_s=60, sets=sets))[first] == OFFERED_PER_S
    done = trial(f"down foo-app0{first + 1} at 60s", until_s=200, sets=sets)
    assert [row["takeover_per_s"] for row in load_rows(POINT, done.recorder)] == [0, 80, 0]


def test_each_host_shuffles_by_itself_and_once() -> None:
    """If this fails, all callers share one order, or the hosts files never come to rest."""
    sets = (f"{ORDER}=shuffled",)
    trials = [trial(until_s=60, sets=sets, replication=number) for number in range(12)]
    assert {max(loads(done)) for done in trials} == {40.0, 80.0}
    assert all(map(any, zip(*map(loads, trials), strict=True)))
    assert not any(done.world.names and done.world.names.rewrites for done in trials)


@pytest.mark.parametrize("sets", [(CONSUL,), (DNS, PLAIN)])
def test_the_dns_path_gives_each_an_equal_share(sets: tuple[str, ...]) -> None:
    """If this fails, Consul's or dnsmasq's own answers do not balance."""
    assert shares(trial(until_s=60, sets=sets)) == pytest.approx(
        dict.fromkeys(("foo1", "foo2", "foo3"), 1 / 3)
    )


@pytest.mark.parametrize(
    ("last", "first"), [("100", "foo1"), ("20", "foo1"), ("14", "foo2"), ("2", "foo1")]
)
def test_with_all_lines_a_neighbour_goes_to_its_own_first(last: str, first: str) -> None:
    """If this fails, rule 9 does not sort within a subnet as glibc does."""
    addresses = tuple(f"hosts.bar-app0{number}.address=192.0.2.{last}/24" for number in (1, 2))
    found = shares(trial(until_s=30, sets=(MULTI, *addresses)))
    assert found[first] == 1.0


def test_each_client_has_a_first_line_of_its_own_by_rule_9() -> None:
    """If this fails, clients of one subnet and of another do not differ."""
    near, far = "hosts.bar-app01.address=192.0.2.14/24", "hosts.bar-app02.address=198.51.100.5/24"
    assert shares(trial(until_s=30, sets=(MULTI, near, far))) == pytest.approx(
        {"foo1": 0.5, "foo2": 0.5, "foo3": 0.0}
    )
    only_first = shares(trial(until_s=30, sets=(near, far)))
    assert only_first == {"foo1": 1.0, "foo2": 0.0, "foo3": 0.0}


def test_through_dns_a_neighbour_still_defeats_the_round_robin() -> None:
    """If this fails, Consul issue 1481 does not show: getaddrinfo sorts what DNS has turned round.

    .12 and .13 share 30 bits with .14, and .11 shares 29. dnsmasq turns 11 12 13 round by one from
    query to query, and the sort is stable: of three orders two begin with .12.
    """
    near = tuple(f"hosts.bar-app0{n}.address=192.0.2.14/24" for n in (1, 2))
    found = shares(trial(until_s=30, sets=(DNS, *near)))
    assert found == pytest.approx({"foo1": 0.0, "foo2": 2 / 3, "foo3": 1 / 3})


# ------------------------------------------------------------------ removal

REMOVALS = 150
PUBLISHED_S = 0.15
"""Commit, template, rename: about 0.05 to 0.1 s."""


def removal_s(fault: str, replication: int) -> float:
    """How long the first line stays after ``fault``, on the first caller."""
    spec = design_of("deck-names")
    script = parse_script(spec, (fault,))
    changed: list[tuple[str, float]] = []

    def attach(begun: Trial) -> None:
        (call,) = begun.world.applications["bar-app"][0].calls

        def first() -> str:
            return call.resolve()[0].backend.process.path if call.resolve() else ""

        def heard(who: str, start_ns: int, end_ns: int) -> None:
            changed.append((who, to_seconds(end_ns - begun.fault_ns)))

        meter = StateMeter(begun.world.kernel, "test/first", first, initial="foo1@foo-app01")
        meter.listen(heard)

    run_trial(TrialConfig(spec, script, 25 * NS_PER_S, replication=replication), attach)
    assert [who for who, _ in changed] == ["foo1@foo-app01"]
    return changed[0][1]


@pytest.mark.slow
def test_a_dead_application_stays_listed_for_half_an_interval() -> None:
    """If this fails, the check's period is not what a dead first line costs: I/2, at most I."""
    waits = [removal_s("kill foo1@foo-app01 at 1s", n) for n in range(REMOVALS)]
    three_sigma = 3 * INTERVAL_S / (12 * REMOVALS) ** 0.5
    assert mean(waits) == pytest.approx(INTERVAL_S / 2 + 0.05, abs=three_sigma)
    assert min(waits) < 0.5
    assert INTERVAL_S - 0.5 < max(waits) <= INTERVAL_S + PUBLISHED_S


@pytest.mark.slow
def test_a_dead_host_stays_listed_until_gossip_has_given_it_up() -> None:
    """If this fails, the loss of a host is noticed too early or too late: 8 members, 2015.

    T = X + 1 s + 5 s + g, X of mean 0.96 s: between the means of 6.9 s (5 members) and 7.1 s.
    """
    waits = [removal_s("down foo-app01 at 1s", n) for n in range(REMOVALS)]
    assert mean(waits) == pytest.approx(7.06 + 0.1, abs=0.3)
    assert min(waits) >= 6.0
    assert sorted(waits)[int(0.95 * REMOVALS)] < 10.0


def test_after_the_removal_the_next_name_takes_all() -> None:
    """If this fails, the load is spread when the first line goes, and does not jump."""
    done = trial("down foo1@foo-app01 at 0s", until_s=60)
    assert loads(done) == [0.0, OFFERED_PER_S, 0.0]
    done = trial("down foo1@foo-app01 at 0s", "down foo-app02 at 0s", until_s=60)
    assert loads(done) == [0.0, 0.0, OFFERED_PER_S]


def test_without_a_fallback_all_requests_fail_until_the_removal() -> None:
    """If this fails, a refused first line costs nothing, or a fallback does not help."""
    done = trial("down foo1@foo-app01 at 1s", until_s=60)
    assert 0.0 < done.class_seconds()["down"] <= INTERVAL_S + PUBLISHED_S
    again = "applications.bar-app.calls.foo-app.tries-next-address=yes"
    done = trial("down foo1@foo-app01 at 1s", until_s=60, sets=(MULTI, again))
    assert "down" not in done.class_seconds()


def test_who_comes_back_takes_all_again() -> None:
    """If this fails, a repaired backend of the first line waits behind the others."""
    done = trial("down foo1@foo-app01 at 1s for 60s", until_s=3600)
    assert shares(done)["foo1"] > 0.97
    # Listed again at its first poll that passes.
    world = done.world
    (call,) = world.applications["bar-app"][0].calls
    assert [one.backend.process.path for one in call.resolve()] == ["foo1@foo-app01"]


# ------------------------------------------------------------------ domino


@pytest.mark.parametrize("replication", range(4))
def test_overload_rotates_and_never_heals(replication: int) -> None:
    """If this fails, one backend that cannot carry all loses its place once, and that is all."""
    done = trial(until_s=3600, sets=(TOO_SMALL,), replication=replication)
    removed = [
        to_seconds(record.time_ns)
        for record in done.world.trace.records
        if record.event == "synced"
        and record.entity == "consul@foo-app01"
        and dict(record.fields)["status"] == "critical"
    ]
    periods = [later - earlier for earlier, later in pairwise(removed)]
    assert len(periods) > 3600 / (BACKENDS * INTERVAL_S) - 3
    assert all(INTERVAL_S <= period <= BACKENDS * INTERVAL_S for period in periods)
    assert removed[-1] > to_seconds(done.end_ns) - BACKENDS * INTERVAL_S
    held = done.class_seconds()
    assert held["down"] > 3500.0
    rows = {row["backend"][:4]: row for row in load_rows(POINT, done.recorder)}
    assert rows["foo1"]["share"] > rows["foo2"]["share"] > 0.2
    assert sum(row["requests"] for row in rows.values()) == pytest.approx(
        OFFERED_PER_S * to_seconds(done.end_ns), rel=1e-3
    )
    assert rows["foo1"]["overloaded_s"] > 1000.0


@pytest.mark.parametrize("sets", [(CONSUL,), (DNS, PLAIN)])
def test_a_balanced_path_of_the_same_capacity_is_calm(sets: tuple[str, ...]) -> None:
    """If this fails, the domino is the backends' doing, and not the hosts path's."""
    done = trial(until_s=3600, sets=(TOO_SMALL, *sets))
    assert set(done.class_seconds()) == {"good"}
    assert all(row["overloaded_s"] == 0.0 for row in load_rows(POINT, done.recorder))


def test_the_loss_of_one_backend_is_survived_when_balanced() -> None:
    """If this fails, two backends of 60/s do not carry 80/s; on the hosts path they never do."""
    done = trial("down foo2@foo-app02 at 1s", until_s=3600, sets=(TOO_SMALL, CONSUL))
    held = done.class_seconds()
    # A third fails until the check has noticed; the rest of the hour has one to spare no more.
    assert held["down"] <= INTERVAL_S + PUBLISHED_S
    assert held["unprotected"] > 3580.0
