"""Test how requests are distributed over the instances behind one name.

The design has the hosts file of kenjiskywalker's talk (YAPC::Asia Tokyo 2015): two callers and
three backends, with all requests going to the first line. The models contain only the order of the
template's lines, glibc's reading of them, and a check every 10 s. These tests cover the
consequences.
"""

from itertools import pairwise
from statistics import mean

import pytest

from sengu.experiments.simulation.recording.rows import RunKey, load_rows
from sengu.experiments.simulation.trials.trial import Trial, TrialConfig, parse_script, run_trial
from sengu.sim.clock import NS_PER_S, to_seconds
from sengu.sim.metering import StateMeter
from tests.support.shipped_specs import design_of

INTERVAL_S, BACKENDS, OFFERED_PER_S = 10.0, 3, 80.0
DNS = "names.resolver.hosts=dns"
GETHOSTBYNAME = "names.resolver.call=gethostbyname"
MULTI = "names.resolver.multi=yes"
CONSUL = "applications.bar-app.calls.foo-app.resolver=consul"
ORDER = "names.consul-template.order"
TOO_SMALL = "applications.foo-app.capacity=60/s"
POINT = RunKey("deck-names", "no-faults", 0)


def run_faults(
    *faults: str, until_s: int, sets: tuple[str, ...] = (), replication: int = 0
) -> Trial:
    spec = design_of("deck-names", sets)
    script = parse_script(spec, faults)
    return run_trial(TrialConfig(spec, script, until_s * NS_PER_S, replication=replication))


def get_load_shares(finished: Trial) -> dict[str, float]:
    return {row["backend"][:4]: row["share"] for row in load_rows(POINT, finished.recorder)}


def get_final_loads(finished: Trial) -> list[float]:
    """Return each instance's requests per second at the end."""
    return [instance.load_per_s for instance in finished.world.applications["foo-app"]]


# ------------------------------------------------------------------ load shares


def test_the_hosts_file_sends_all_load_to_the_lowest_node_name() -> None:
    """If this fails, slide 101 is not reproduced: the first line of the hosts file wins."""
    finished = run_faults(until_s=60)
    assert get_load_shares(finished) == {"foo1": 1.0, "foo2": 0.0, "foo3": 0.0}
    assert set(finished.class_seconds()) == {"good"}


@pytest.mark.parametrize(
    "instances",
    ["{foo3: foo-app03, foo2: foo-app02, foo1: foo-app01}", "[foo-app03, foo-app02, foo-app01]"],
)
@pytest.mark.parametrize(("order", "first"), [("by-name", 0), ("as-listed", 2)])
def test_the_listed_order_applies_only_if_configured(
    instances: str, order: str, first: int
) -> None:
    """If this fails, `order` does not decide the first line, or the next line never takes over."""
    sets = (f"applications.foo-app.instances={instances}", f"{ORDER}={order}")
    assert get_final_loads(run_faults(until_s=60, sets=sets))[first] == OFFERED_PER_S
    finished = run_faults(f"down foo-app0{first + 1} at 60s", until_s=200, sets=sets)
    assert [row["takeover_per_s"] for row in load_rows(POINT, finished.recorder)] == [0, 80, 0]


def test_each_host_shuffles_independently_and_once() -> None:
    """If this fails, all callers share one order, or the hosts files never settle."""
    sets = (f"{ORDER}=shuffled",)
    trials = [run_faults(until_s=60, sets=sets, replication=number) for number in range(12)]
    assert {max(get_final_loads(finished)) for finished in trials} == {40.0, 80.0}
    assert all(map(any, zip(*map(get_final_loads, trials), strict=True)))
    assert not any(
        finished.world.names and finished.world.names.hosts_file_writes for finished in trials
    )


@pytest.mark.parametrize("sets", [(CONSUL,), (DNS, GETHOSTBYNAME)])
def test_dns_gives_each_backend_an_equal_share(sets: tuple[str, ...]) -> None:
    """If this fails, the answers of Consul or dnsmasq do not balance the load."""
    assert get_load_shares(run_faults(until_s=60, sets=sets)) == pytest.approx(
        dict.fromkeys(("foo1", "foo2", "foo3"), 1 / 3)
    )


@pytest.mark.parametrize(
    ("last", "first"), [("100", "foo1"), ("20", "foo1"), ("14", "foo2"), ("2", "foo1")]
)
def test_with_multi_a_client_prefers_the_nearest_address(last: str, first: str) -> None:
    """If this fails, rule 9 does not sort within a subnet as glibc does."""
    addresses = tuple(f"hosts.bar-app0{number}.address=192.0.2.{last}/24" for number in (1, 2))
    load_shares = get_load_shares(run_faults(until_s=30, sets=(MULTI, *addresses)))
    assert load_shares[first] == 1.0


def test_address_sorting_gives_each_client_its_own_first_backend() -> None:
    """If this fails, clients in different subnets prefer the same backend."""
    near, far = "hosts.bar-app01.address=192.0.2.14/24", "hosts.bar-app02.address=198.51.100.5/24"
    assert get_load_shares(run_faults(until_s=30, sets=(MULTI, near, far))) == pytest.approx(
        {"foo1": 0.5, "foo2": 0.5, "foo3": 0.0}
    )
    only_first = get_load_shares(run_faults(until_s=30, sets=(near, far)))
    assert only_first == {"foo1": 1.0, "foo2": 0.0, "foo3": 0.0}


def test_a_nearby_address_also_defeats_dns_round_robin() -> None:
    """If this fails, Consul issue 1481 is not reproduced: getaddrinfo undoes DNS rotation.

    .12 and .13 share 30 bits with .14, and .11 shares 29. dnsmasq rotates 11 12 13 by one for each
    query, and the sort is stable, so two of the three orders start with .12.
    """
    near = tuple(f"hosts.bar-app0{n}.address=192.0.2.14/24" for n in (1, 2))
    load_shares = get_load_shares(run_faults(until_s=30, sets=(DNS, *near)))
    assert load_shares == pytest.approx({"foo1": 0.0, "foo2": 2 / 3, "foo3": 1 / 3})


# ------------------------------------------------------------------ removal

REMOVALS = 150
PUBLICATION_DELAY_S = 0.15
"""The time for the commit, the template and the rename: about 0.05 to 0.1 s."""


def measure_removal_s(fault: str, replication: int) -> float:
    """Return how long the first caller still resolves to the first backend after ``fault``."""
    spec = design_of("deck-names")
    script = parse_script(spec, (fault,))
    changed: list[tuple[str, float]] = []

    def attach(new_trial: Trial) -> None:
        (call,) = new_trial.world.applications["bar-app"][0].calls

        def first() -> str:
            return call.resolve()[0].backend.process.path if call.resolve() else ""

        def on_interval(backend: str, start_ns: int, end_ns: int) -> None:
            changed.append((backend, to_seconds(end_ns - new_trial.fault_ns)))

        meter = StateMeter(new_trial.world.kernel, "test/first", first, initial="foo1@foo-app01")
        meter.listen(on_interval)

    run_trial(TrialConfig(spec, script, 25 * NS_PER_S, replication=replication), attach)
    assert [backend for backend, _ in changed] == ["foo1@foo-app01"]
    return changed[0][1]


@pytest.mark.slow
def test_a_dead_application_stays_listed_for_half_an_interval() -> None:
    """If this fails, a dead backend is not listed for half a check interval on average."""
    waits = [measure_removal_s("kill foo1@foo-app01 at 1s", n) for n in range(REMOVALS)]
    three_sigma = 3 * INTERVAL_S / (12 * REMOVALS) ** 0.5
    assert mean(waits) == pytest.approx(INTERVAL_S / 2 + 0.05, abs=three_sigma)
    assert min(waits) < 0.5
    assert INTERVAL_S - 0.5 < max(waits) <= INTERVAL_S + PUBLICATION_DELAY_S


@pytest.mark.slow
def test_a_dead_host_stays_listed_until_gossip_detects_it() -> None:
    """If this fails, 8 agents of Consul 0.5 detect a lost host too early or too late.

    The detection time is the wait for the first probe (0.96 s on average), plus 1 s for that probe,
    5 s of suspicion, and the gossip delay. Its mean lies between 6.9 s (5 members) and 7.1 s.
    """
    waits = [measure_removal_s("down foo-app01 at 1s", n) for n in range(REMOVALS)]
    assert mean(waits) == pytest.approx(7.06 + 0.1, abs=0.3)
    assert min(waits) >= 6.0
    assert sorted(waits)[int(0.95 * REMOVALS)] < 10.0


def test_after_a_removal_the_next_backend_takes_all_the_load() -> None:
    """If this fails, the load spreads after the first line is removed, instead of moving."""
    finished = run_faults("down foo1@foo-app01 at 0s", until_s=60)
    assert get_final_loads(finished) == [0.0, OFFERED_PER_S, 0.0]
    finished = run_faults("down foo1@foo-app01 at 0s", "down foo-app02 at 0s", until_s=60)
    assert get_final_loads(finished) == [0.0, 0.0, OFFERED_PER_S]


def test_without_a_fallback_all_requests_fail_until_the_removal() -> None:
    """If this fails, a dead backend on the first line is harmless, or a fallback does not help."""
    finished = run_faults("down foo1@foo-app01 at 1s", until_s=60)
    assert 0.0 < finished.class_seconds()["down"] <= INTERVAL_S + PUBLICATION_DELAY_S
    fallback = "applications.bar-app.calls.foo-app.tries-next-address=yes"
    finished = run_faults("down foo1@foo-app01 at 1s", until_s=60, sets=(MULTI, fallback))
    assert "down" not in finished.class_seconds()


def test_a_returning_backend_takes_all_the_load_again() -> None:
    """If this fails, a repaired backend does not return to the first line."""
    finished = run_faults("down foo1@foo-app01 at 1s for 60s", until_s=3600)
    assert get_load_shares(finished)["foo1"] > 0.97
    # It is listed again at its first passing check.
    world = finished.world
    (call,) = world.applications["bar-app"][0].calls
    assert [target.backend.process.path for target in call.resolve()] == ["foo1@foo-app01"]


# ------------------------------------------------------------------ cascading overload


@pytest.mark.parametrize("replication", range(4))
def test_overload_rotates_and_never_heals(replication: int) -> None:
    """If this fails, an overloaded backend is removed only once, and the overload ends."""
    finished = run_faults(until_s=3600, sets=(TOO_SMALL,), replication=replication)
    removed = [
        to_seconds(record.time_ns)
        for record in finished.world.trace.records
        if record.event == "synced"
        and record.entity == "consul@foo-app01"
        and dict(record.fields)["status"] == "critical"
    ]
    periods = [later - earlier for earlier, later in pairwise(removed)]
    assert len(periods) > 3600 / (BACKENDS * INTERVAL_S) - 3
    assert all(INTERVAL_S <= period <= BACKENDS * INTERVAL_S for period in periods)
    assert removed[-1] > to_seconds(finished.end_ns) - BACKENDS * INTERVAL_S
    seconds = finished.class_seconds()
    assert seconds["down"] > 3500.0
    rows = {row["backend"][:4]: row for row in load_rows(POINT, finished.recorder)}
    assert rows["foo1"]["share"] > rows["foo2"]["share"] > 0.2
    assert sum(row["requests"] for row in rows.values()) == pytest.approx(
        OFFERED_PER_S * to_seconds(finished.end_ns), rel=1e-3
    )
    assert rows["foo1"]["overloaded_s"] > 1000.0


@pytest.mark.parametrize("sets", [(CONSUL,), (DNS, GETHOSTBYNAME)])
def test_balanced_backends_of_the_same_capacity_are_stable(sets: tuple[str, ...]) -> None:
    """If this fails, the cascade is caused by the backends rather than by the hosts file."""
    finished = run_faults(until_s=3600, sets=(TOO_SMALL, *sets))
    assert set(finished.class_seconds()) == {"good"}
    assert all(row["overloaded_s"] == 0.0 for row in load_rows(POINT, finished.recorder))


def test_the_loss_of_one_backend_is_survived_when_balanced() -> None:
    """If this fails, two backends of 60/s each cannot serve 80/s even when it is balanced."""
    finished = run_faults("down foo2@foo-app02 at 1s", until_s=3600, sets=(TOO_SMALL, CONSUL))
    seconds = finished.class_seconds()
    # A third of the requests fail until the check notices; then there is no spare for the rest of
    # the hour.
    assert seconds["down"] <= INTERVAL_S + PUBLICATION_DELAY_S
    assert seconds["unprotected"] > 3580.0
