"""Tickers, watches, alarms, timers and meters."""

from collections.abc import Iterator

import pytest

from sengu.sim.alarm import Alarm
from sengu.sim.engine import Engine, Kernel, compute_rank
from sengu.sim.grid import Regular
from sengu.sim.metering import Integral, StateMeter
from sengu.sim.state import Entity, state
from sengu.sim.ticker import Ticker
from sengu.sim.timer import Timer
from sengu.sim.watch import Watch

ENGINES: tuple[Engine, ...] = ("naive", "fast", "audit")


class Knob(Entity):
    value: int = state(0)


def _set(kernel: Kernel, knob: Knob, value: int, at: int) -> None:
    rank = kernel.claim_rank(f"set/{at}/{value}")
    kernel.call_at(at, rank, lambda: setattr(knob, "value", value))


class Ticking:
    """A knob that a ticker resets to 0, with phase 3 and period 10."""

    def __init__(self, engine: Engine, path: str = "tick") -> None:
        self.kernel = Kernel(engine=engine)
        self.knob = Knob(self.kernel, "knob")
        self.ticks: list[int] = []
        self.ticker = Ticker(self.kernel, path, Regular(3, 10), lambda: self.knob.value, self._act)

    def _act(self) -> None:
        self.ticks.append(self.kernel.now)
        self.knob.value = 0


@pytest.mark.parametrize("engine", ENGINES)
def test_a_ticker_wakes_at_its_next_tick_in_phase(engine: Engine) -> None:
    """If this fails, a sleeping loop would wake out of phase with the real one."""
    ticking = Ticking(engine)
    for at in (1, 14, 24, 90):
        _set(ticking.kernel, ticking.knob, 1, at)
    ticking.kernel.run_until(100)
    assert ticking.ticks == [3, 23, 33, 93]


def test_a_sleeping_ticker_costs_no_events() -> None:
    """If this fails, the fast engine would spend events on idle loops."""
    ticking = Ticking("fast")
    ticking.kernel.run_until(10**15)
    assert ticking.kernel.events == 0


@pytest.mark.parametrize("engine", ENGINES)
@pytest.mark.parametrize("path", ["tick", "tock", "tuck", "teck"])
def test_a_change_at_a_tick_is_ordered_by_rank(engine: Engine, path: str) -> None:
    """If this fails, a tie between a fault and a tick would depend on the engine."""
    ticking = Ticking(engine, path)
    _set(ticking.kernel, ticking.knob, 1, 23)
    ticking.kernel.run_until(100)
    assert ticking.ticks == ([23] if compute_rank(path) > compute_rank("set/23/1") else [33])


@pytest.mark.parametrize("engine", ENGINES)
def test_regrid_and_retire(engine: Engine) -> None:
    """If this fails, a restarted program would keep its old phase, or a stopped one would keep
    ticking.
    """
    ticking = Ticking(engine)
    ticking.kernel.run_until(5)
    ticking.ticker.reschedule_ticks(Regular(8, 10))
    ticking.knob.value = 1
    ticking.kernel.run_until(20)
    assert ticking.ticks == [8]
    ticking.knob.value = 1
    ticking.ticker.retire()
    ticking.kernel.run_until(100)
    assert ticking.ticks == [8]
    assert ticking.ticker not in ticking.kernel.sleepers


@pytest.mark.parametrize(("acts_always", "ticks"), [(False, []), (True, [3, 13])])
def test_acts_always_exposes_a_narrow_guard(acts_always: bool, ticks: list[int]) -> None:
    """If this fails, no engine would find a case that a Sentinel's guard forgets."""
    kernel, acted = Kernel(engine="naive"), list[int]()
    Ticker(
        kernel,
        "tick",
        Regular(3, 10),
        guard=lambda: False,
        act=lambda: acted.append(kernel.now),
        acts_always=acts_always,
    )
    kernel.run_until(20)
    assert acted == ticks


def test_two_sources_cannot_share_a_rank() -> None:
    """If this fails, ties between two sources would depend on the build order."""
    kernel = Kernel()
    kernel.claim_rank("a")
    kernel._claimed[compute_rank("b")] = "c"
    with pytest.raises(ValueError, match="b and c have the same rank"):
        kernel.claim_rank("b")


def test_a_watch_reacts_once_per_event_and_only_to_changes() -> None:
    """If this fails, a meter or an interrupt would fire on transient states within an event."""
    kernel = Kernel()
    knob = Knob(kernel, "knob")
    seen: list[tuple[int, int]] = []
    watch = Watch(kernel, "watch", lambda: knob.value, lambda v: seen.append((kernel.now, v)), 0)

    def change_and_revert() -> None:
        knob.value = 5
        knob.value = 0

    kernel.call_at(2, kernel.claim_rank("flicker"), change_and_revert)
    _set(kernel, knob, 1, 4)
    _set(kernel, knob, 2, 6)
    kernel.run_until(5)
    watch.retire()
    kernel.run_until(10)
    assert seen == [(4, 1)]


def test_reactions_run_after_all_reads_of_a_round() -> None:
    """If this fails, the state that a watch sees would depend on the evaluation order."""
    kernel = Kernel()
    knob, other = Knob(kernel, "knob"), Knob(kernel, "other")
    seen: list[tuple[str, int]] = []

    def react(name: str) -> None:
        seen.append((name, other.value))
        other.value = 1

    for name in ("a", "b"):
        Watch(kernel, name, lambda: (knob.value, other.value), lambda _, n=name: react(n), (0, 0))
    knob.value = 1
    kernel.settle()
    first, second = sorted(("a", "b"), key=compute_rank)
    assert seen == [(first, 0), (second, 1), (first, 1), (second, 1)]


def test_an_alarm_is_due_from_its_deadline() -> None:
    """If this fails, a timeout would fire early, late or after being cancelled."""
    kernel = Kernel()
    alarm = Alarm(kernel, "alarm")
    turned: list[tuple[int, bool]] = []
    Watch(kernel, "w", lambda: alarm.due, lambda due: turned.append((kernel.now, due)), False)
    alarm.arm(10)
    kernel.run_until(5)
    alarm.arm(20)
    kernel.run_until(30)
    alarm.arm(40)
    kernel.run_until(35)
    alarm.disarm()
    kernel.run_until(60)
    alarm.arm(60)
    assert alarm.due
    kernel.run_until(61)
    assert turned == [(20, True), (30, False), (60, True)]


@pytest.mark.parametrize("engine", ENGINES)
def test_a_timer_fires_once_at_its_latest_deadline(engine: Engine) -> None:
    """If this fails, restarting a timer would not cancel its earlier call."""
    kernel = Kernel(engine=engine)
    timer = Timer(kernel, "timer")
    called: list[tuple[int, str, bool]] = []

    def call(name: str) -> None:
        called.append((kernel.now, name, timer.is_pending))

    timer.clear()
    timer.set(10, lambda: call("replaced"))
    timer.set(20, lambda: call("kept"))
    assert timer.is_pending
    kernel.run_until(30)
    timer.set(40, lambda: call("dropped"))
    timer.clear()
    assert not timer.is_pending
    kernel.run_until(50)
    assert called == [(20, "kept", False)]


def test_a_state_meter_adds_up_to_the_nanosecond() -> None:
    """If this fails, the seconds in each state would not add up to the length of the run."""
    kernel = Kernel()
    knob = Knob(kernel, "knob")
    meter = StateMeter(kernel, "meter", lambda: knob.value, 0)
    intervals: list[tuple[int, int, int]] = []
    meter.listen(lambda value, start, end: intervals.append((value, start, end)))
    turns = {7: 1, 13: 2, 1_000_000_007: 1, 10**15 + 1: 0}
    for at, value in turns.items():
        _set(kernel, knob, value, at)
    kernel.run_until(10**15 + 10)
    meter.close()
    meter.close()
    assert meter.totals_ns == {0: 7 + 9, 1: 6 + 10**15 + 1 - 1_000_000_007, 2: 1_000_000_007 - 13}
    assert sum(meter.totals_ns.values()) == kernel.now
    assert list(_gaps(intervals)) == []


def _gaps(intervals: list[tuple[int, int, int]]) -> Iterator[tuple[int, int]]:
    end_of_last = 0
    for _, start, end in intervals:
        if start != end_of_last:
            yield end_of_last, start
        end_of_last = end


def test_an_integral_is_value_times_time() -> None:
    """If this fails, acknowledged writes and availability would be wrong."""
    kernel = Kernel()
    knob = Knob(kernel, "knob")
    integral = Integral(kernel, "integral", lambda: knob.value)
    _set(kernel, knob, 3, 2_000_000_000)
    _set(kernel, knob, 0, 4_500_000_000)
    kernel.run_until(3_000_000_000)
    assert integral.total() == pytest.approx(3.0)
    kernel.run_until(9_000_000_000)
    assert integral.total() == pytest.approx(7.5)


def test_the_next_due_time_ignores_cancelled_calls() -> None:
    """If this fails, a world would seem busy until a cancelled sixty-day alarm was due."""
    kernel = Kernel()
    rank = kernel.claim_rank("a")
    kernel.call_at(50, rank, lambda: None)
    dropped = [kernel.call_at(at_ns, rank, lambda: None) for at_ns in (10, 20, 90)]
    for scheduled in dropped:
        scheduled.cancel()
    assert kernel.next_due_ns() == 50
    kernel.run_until(60)
    assert (kernel.next_due_ns(), kernel.now) == (None, 60)


def test_nothing_is_scheduled_into_the_past() -> None:
    """If this fails, a model that miscalculates a time would silently turn the clock back."""
    kernel = Kernel()
    kernel.run_until(20)
    with pytest.raises(ValueError, match="19 ns is in the past"):
        kernel.call_at(19, 1, lambda: None)
