"""The faults of a target do not depend on the rest of the world."""

from itertools import pairwise

from hypothesis import given, settings
from hypothesis import strategies as st

from sengu.models.assembly.faults.kinds import build_effect
from sengu.models.assembly.faults.options import FaultOptions
from sengu.models.assembly.faults.targets import Targets
from sengu.models.base.hosts.host import Host
from sengu.sim.clock import NS_PER_S
from sengu.sim.distributions import Exponential, Fixed, Weibull
from sengu.sim.engine import Kernel
from sengu.sim.fault_sources import FaultSource, source_path
from sengu.sim.faults import Effect, FaultBoard
from sengu.sim.network import Network
from sengu.sim.repair import Crew
from sengu.sim.trace import Trace

HORIZON_NS = 20_000 * NS_PER_S
TARGETS = ("a01", "a02", "db-1", "redis@a01")
History = dict[str, list[tuple[int, str]]]


def _independent_histories(targets: list[str]) -> History:
    """Simulate independent faults of these targets, and return each target's history."""
    kernel, trace = Kernel(seed=5, replication=2), Trace()
    board = FaultBoard(kernel, trace)
    for target in targets:
        FaultSource(
            kernel,
            board,
            source_path("crash", target),
            "crash",
            "down",
            [(target, Effect(lambda: None, lambda: None))],
            Weibull.from_mean_shape(500.0, 0.7),
            Exponential(60.0),
        )
    kernel.run_until(HORIZON_NS)
    return _histories(trace)


def _group_histories(targets: list[str]) -> History:
    """Simulate a common cause for these targets, and return each target's history."""
    kernel, trace = Kernel(seed=5, replication=2), Trace()
    members = [(target, Effect(lambda: None, lambda: None)) for target in targets]
    board, every = FaultBoard(kernel, trace), Exponential(500.0)
    path = source_path("power", "rack")
    FaultSource(kernel, board, path, "power", "down", members, every, Exponential(60.0))
    kernel.run_until(HORIZON_NS)
    return _histories(trace)


def _histories(trace: Trace) -> History:
    histories: History = {}
    for record in trace.records:
        target = str(dict(record.fields)["target"])
        histories.setdefault(target, []).append((record.time_ns, record.event))
    return histories


@settings(max_examples=20, deadline=None)
@given(st.permutations(TARGETS), st.integers(min_value=1, max_value=4))
def test_faults_do_not_depend_on_other_targets(order: list[str], count: int) -> None:
    """If this fails, two designs that share a host would see different faults on it."""
    all_targets = _independent_histories(list(TARGETS))
    subset = _independent_histories(order[:count])
    assert subset == {target: all_targets[target] for target in order[:count]}
    assert all(len(history) > 10 for history in subset.values())


@settings(max_examples=20, deadline=None)
@given(st.permutations(TARGETS))
def test_the_order_of_a_group_does_not_matter(order: list[str]) -> None:
    """If this fails, sorting a list in the profile would change the results."""
    assert _group_histories(order) == _group_histories(list(TARGETS))


def test_group_durations_are_keyed_by_member_name() -> None:
    """If this fails, adding a host to a rack would change the recovery times of the others."""
    single, both = _group_histories(["a01"])["a01"], _group_histories(["a01", "a02"])["a01"]
    # The first fault has the same start and duration on a01 with or without a02. Later faults wait
    # for the last member to recover.
    assert single[:2] == both[:2]
    lengths = [[end[0] - begin[0] for begin, end in pairwise(run)][::2] for run in (single, both)]
    shorter = min(map(len, lengths))
    assert shorter > 10
    assert lengths[0][:shorter] == lengths[1][:shorter]


@settings(max_examples=10, deadline=None)
@given(st.permutations(("a", "b", "c")))
def test_a_jobs_times_do_not_depend_on_the_queue(order: list[str]) -> None:
    """If this fails, a page for another host would change the duration of this repair."""
    kernel, trace = Kernel(seed=9), Trace()
    crew = Crew(kernel, "crew/all", 1, Fixed(0.0), Exponential(100.0), trace)
    for name in order:
        crew.call(name, lambda: None)
    kernel.run_until(HORIZON_NS)
    done_ns = [record.time_ns for record in trace.records if record.event == "fixed"]
    lengths = dict(zip(order, [done_ns[0], *(b - a for a, b in pairwise(done_ns))], strict=True))
    alone: dict[str, int] = {}
    for name in order:
        kernel = Kernel(seed=9)
        crew = Crew(kernel, "crew/all", 1, Fixed(0.0), Exponential(100.0), Trace())
        crew.call(name, lambda name=name, kernel=kernel: alone.setdefault(name, kernel.now))  # type: ignore[misc]
        kernel.run_until(HORIZON_NS)
    assert lengths == alone


def _stalls(hosts: tuple[str, ...]) -> list[int]:
    """Simulate a lossy link, and return when stalls between a01 and b01 began and ended."""
    kernel, trace = Kernel(seed=4), Trace()
    site_of = {host: "east" if host.startswith("a") else "west" for host in hosts}
    network = Network(kernel, site_of, lambda _one, _other: 1_000_000, lambda _a, _b: Fixed(0.1))
    machines = {name: Host(kernel, name, trace, 250_000) for name in hosts}
    options = FaultOptions(p_loss=0.3)
    effect = build_effect("wan", "loss", "east-west", Targets(machines, {}, network), options)
    FaultBoard(kernel, trace).begin("wan", "loss", "east-west", effect)
    changes: list[int] = []
    connection = network.route("a01", "b01").connection
    was_stalled = False
    while kernel.peek() < 600 * NS_PER_S:
        kernel.step()
        if connection.stalled != was_stalled:
            was_stalled = connection.stalled
            changes.append(kernel.now)
    return changes


def test_stalls_do_not_depend_on_other_hosts() -> None:
    """If this fails, adding a replica would shift the packet loss between the existing hosts."""
    alone = _stalls(("a01", "b01"))
    assert len(alone) > 20
    assert _stalls(("b02", "b01", "a01", "a00")) == alone
