"""The fault board, dormant faults, and the replay of recorded faults."""

from collections.abc import Callable

import pytest

from sengu.sim.clock import NS_PER_S
from sengu.sim.distributions import Exponential, Fixed
from sengu.sim.engine import Kernel
from sengu.sim.fault_sources import FaultSource, TriggeredSource, source_path
from sengu.sim.faults import Effect, FaultBoard, ScriptedFault
from sengu.sim.recorded_faults import RecordedFault, RecordedSource
from sengu.sim.trace import Trace

PATH = source_path("wear", "a")


class Bench:
    """A kernel with a board, and an effect that logs when it begins and ends."""

    def __init__(self) -> None:
        self.kernel = Kernel(seed=1)
        self.board = FaultBoard(self.kernel, Trace(enabled=False))
        self.log: list[tuple[str, int]] = []
        self.effect = Effect(lambda: self._log("begin"), lambda: self._log("end"))

    def _log(self, event: str) -> None:
        self.log.append((event, self.kernel.now))

    def random_source(self, every: Exponential | Fixed) -> FaultSource:
        members = [("a", self.effect)]
        return FaultSource(
            self.kernel, self.board, PATH, "wear", "down", members, every, Fixed(8.0)
        )

    def recorded_source(
        self, *spans: tuple[int, int | None], threshold_ns: int = 0
    ) -> RecordedSource:
        faults = [RecordedFault(n, "wear", "down", "a", *span) for n, span in enumerate(spans)]
        members = [("a", self.effect)]
        return RecordedSource(
            self.kernel, self.board, PATH, members, faults, threshold_ns=threshold_ns
        )


@pytest.fixture
def bench() -> Bench:
    return Bench()


def test_a_fault_neither_begins_nor_ends_twice(bench: Bench) -> None:
    """If this fails, a host would recover while another fault is still active on it."""
    fault = bench.board.begin("wear", "down", "a", bench.effect)
    with pytest.raises(ValueError, match="already applied"):
        bench.board.begin("wear", "down", "a", bench.effect)
    bench.board.end(fault)
    with pytest.raises(ValueError, match="not in progress"):
        bench.board.end(fault)
    assert (bench.log, bench.board.active) == ([("begin", 0), ("end", 0)], 0)


def test_a_scripted_fault_in_the_past_is_refused(bench: Bench) -> None:
    """If this fails, the clock would run backwards."""
    bench.kernel.run_until(10)
    with pytest.raises(ValueError, match="in the past"):
        bench.board.schedule_scripted(ScriptedFault("down", "a", 5, None), bench.effect)


@pytest.mark.parametrize(("noticed_in_time", "expected"), [(True, [True, False]), (False, [])])
def test_a_dormant_fault_counts_only_once_noticed(
    bench: Bench, noticed_in_time: bool, expected: list[bool]
) -> None:
    """If this fails, an unnoticed fault would open an incident, or leave one open forever."""
    callbacks: list[Callable[[], object]] = []
    notifications: list[bool] = []
    bench.board.listen(lambda _, began: notifications.append(began))
    effect = Effect(bench.effect.begin, bench.effect.end, await_notice=callbacks.append)
    fault = bench.board.begin("wear", "drift", "a", effect)
    (notice,) = callbacks
    assert bench.board.active == 0
    if noticed_in_time:
        notice()
        assert bench.board.active == 1
    bench.board.end(fault)
    notice()
    assert (notifications, bench.board.active) == (expected, 0)


def test_recorded_faults_repeat_a_random_run(bench: Bench) -> None:
    """If this fails, `sengu shrink` would search among other faults than the incident had."""
    bench.random_source(Exponential(100.0))
    bench.kernel.run_until(2000 * NS_PER_S)
    times = [at_ns for _, at_ns in bench.log]
    assert len(times) > 10
    replay = Bench()
    replay.recorded_source(*zip(times[::2], [*times[1::2], None], strict=False)).schedule_all()
    replay.kernel.run_until(2000 * NS_PER_S)
    assert replay.log == bench.log


def test_recorded_faults_may_be_instant_or_endless(bench: Bench) -> None:
    """If this fails, a recorded kill would never end, or a fault that outlasted the
    record would.
    """
    bench.recorded_source((5, 5), (9, None)).schedule_all()
    bench.kernel.run_until(100)
    assert bench.log == [("begin", 5), ("end", 5), ("begin", 9)]


def test_a_recorded_fault_below_the_threshold_has_no_effect(bench: Bench) -> None:
    """If this fails, a replay would have an outage that the study did not have."""
    bench.recorded_source((5, 7), (10, 20), threshold_ns=5).schedule_all()
    bench.kernel.run_until(100)
    assert bench.log == [("begin", 10), ("end", 20)]


def test_a_recorded_boot_fault_occurs_only_with_its_boot(bench: Bench) -> None:
    """If this fails, shrinking would drop the crash that led to the boot, and keep
    its consequence.
    """
    source = bench.recorded_source((5, 6), (10, 12))
    bench.kernel.run_until(10)
    source.on_trigger()
    source.on_trigger()
    bench.kernel.run_until(100)
    assert bench.log == [("begin", 10), ("end", 12)]


@pytest.mark.parametrize(
    ("p_trigger", "lasts", "error"), [(1.5, Fixed(1.0), "between 0 and 1"), (0.5, None, "either")]
)
def test_an_impossible_fault_on_boot_is_refused(
    bench: Bench, p_trigger: float, lasts: Fixed | None, error: str
) -> None:
    """If this fails, an invalid fault would silently occur at every boot, or never end."""
    member = ("a", bench.effect)
    with pytest.raises(ValueError, match=error):
        TriggeredSource(bench.kernel, bench.board, PATH, "wear", "drift", member, p_trigger, lasts)
