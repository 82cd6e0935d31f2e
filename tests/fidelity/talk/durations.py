"""Measure how long an observed variable has each of its values during a trial."""

from collections import Counter, defaultdict
from collections.abc import Callable

from sengu.experiments.simulation.trials.trial import Trial
from sengu.sim.clock import NS_PER_S, from_seconds
from sengu.sim.metering import StateMeter


class Durations[T]:
    """A time-weighted histogram of ``read()``, starting ``after_s`` after the first fault.

    ``seconds`` maps each value to its total duration, and ``starts`` to the number of times it was
    entered. Create the histogram before the trial starts, and close it afterwards.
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
        duration_ns = end_ns - max(start_ns, self._from_ns)
        if duration_ns > 0:
            self.seconds[value] += duration_ns / NS_PER_S
            self.starts[value] += start_ns >= self._from_ns

    def close(self) -> None:
        """Finish the open interval."""
        self._meter.close()

    def add(self, other: Durations[T]) -> None:
        """Add the durations of another trial."""
        for value, duration_s in other.seconds.items():
            self.seconds[value] += duration_s
        self.starts += other.starts

    def shares(self) -> dict[T, float]:
        """Return the fraction of the time spent at each value."""
        total = sum(self.seconds.values())
        return {value: duration_s / total for value, duration_s in self.seconds.items()}
