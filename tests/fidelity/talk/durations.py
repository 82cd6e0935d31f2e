"""The time that a reading spent at each value during a trial."""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Callable
from typing import Generic, TypeVar

from sengu.experiments.simulation.trials.trial import Trial
from sengu.sim.clock import NS_PER_S, from_seconds
from sengu.sim.metering import StateMeter

T = TypeVar("T")


class Durations(Generic[T]):
    """A histogram of a reading, from ``after_s`` after the first fault.

    ``seconds`` has the time at each value, and ``starts`` how often each began. Create it before
    the trial starts, and close it afterwards.
    """

    def __init__(
        self, trial: Trial, name: str, read: Callable[[], T], initial: T, after_s: float = 0.0
    ) -> None:
        self.seconds: defaultdict[T, float] = defaultdict(float)
        self.starts: Counter[T] = Counter()
        self._from_ns = trial.fault_ns + from_seconds(after_s)
        self._meter = StateMeter(trial.world.kernel, f"deck/{name}", read, initial=initial)
        self._meter.listen(self._on_interval)

    def _on_interval(self, value: T, start_ns: int, end_ns: int) -> None:
        held_ns = end_ns - max(start_ns, self._from_ns)
        if held_ns > 0:
            self.seconds[value] += held_ns / NS_PER_S
            self.starts[value] += start_ns >= self._from_ns

    def close(self) -> None:
        """Finish the open interval."""
        self._meter.close()

    def add(self, other: Durations[T]) -> None:
        """Add the durations of another trial."""
        for value, held_s in other.seconds.items():
            self.seconds[value] += held_s
        self.starts += other.starts

    def shares(self) -> dict[T, float]:
        """Return the share of the time at each value."""
        total = sum(self.seconds.values())
        return {value: held_s / total for value, held_s in self.seconds.items()}
