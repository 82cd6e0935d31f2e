"""Control variates: how far the random draws of a run deviate from their means.

A bad year may be caused by the design or by bad luck. The deviation of the draws from their known
means measures that luck, which can then be regressed out of the result
(``statistics/control_variates.py``).

Each kind of draw has one variate, summed over the run:

- For a duration, such as a fault or the response to a page: the draw minus the mean, in seconds. A
  duration counts as soon as it is drawn, even if the run ends before it has elapsed.
- For exponential arrivals: the number of faults minus the exposure divided by the MTBF.

The number of draws depends on the run, but each sum is a martingale, so its mean is exactly 0 by
the optional stopping theorem.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Final

from sengu.sim.distributions import Distribution, Exponential, Fixed, Replay


class Arrivals:
    """The number of faults of one source and its exposure time, in ns."""

    __slots__ = ("_count", "_mean_ns", "_past_exposure_ns", "_since_ns", "name")

    name: Final[str]
    _mean_ns: Final[float]

    def __init__(self, name: str, every: Exponential) -> None:
        self.name = name
        self._mean_ns = every.mean_s * 1e9
        self._count = 0
        self._past_exposure_ns = 0
        self._since_ns: int | None = None

    def start_exposure(self, now_ns: int) -> None:
        """Start accumulating exposure."""
        self._since_ns = now_ns

    def record_arrival(self, now_ns: int) -> None:
        """Count a fault and stop accumulating exposure."""
        self._past_exposure_ns = self._exposure_ns(now_ns)
        self._since_ns = None
        self._count += 1

    def excess_count(self, now_ns: int) -> float:
        """Return the number of faults so far minus the expected number."""
        return self._count - self._exposure_ns(now_ns) / self._mean_ns

    def _exposure_ns(self, now_ns: int) -> int:
        return self._past_exposure_ns + (
            now_ns - self._since_ns if self._since_ns is not None else 0
        )


class Controls:
    """The control variates of one run, keyed by the name of the draw."""

    __slots__ = ("_arrivals", "_listeners", "_sums_s")

    def __init__(self) -> None:
        self._sums_s: dict[str, float] = {}
        self._arrivals: list[Arrivals] = []
        self._listeners: list[Callable[[str, Distribution, int], object]] = []

    def listen(self, listener: Callable[[str, Distribution, int], object]) -> None:
        """Call ``listener(name, distribution, drawn_ns)`` whenever a random duration is drawn.

        Durations that are ``known_in_advance`` are skipped, because the run already depends on
        them.
        """
        self._listeners.append(listener)

    def add_duration(
        self,
        name: str,
        distribution: Distribution,
        drawn_ns: int,
        *,
        known_in_advance: bool = False,
    ) -> None:
        """Record a drawn duration. Deterministic distributions are ignored.

        ``known_in_advance`` means that the model uses the duration as soon as it is drawn.
        """
        if not isinstance(distribution, Fixed | Replay):
            self._sums_s[name] = self._sums_s.get(name, 0.0) + drawn_ns * 1e-9 - distribution.mean_s
            for listener in () if known_in_advance else self._listeners:
                listener(name, distribution, drawn_ns)

    def arrivals(self, name: str, every: Distribution) -> Arrivals | None:
        """Register a fault source and return its counter, or None if it is not exponential."""
        if not isinstance(every, Exponential):
            return None
        counter = Arrivals(name, every)
        self._arrivals.append(counter)
        return counter

    def duration_values(self) -> dict[str, float]:
        """Return the control variates of the durations, in seconds, by name."""
        return dict(self._sums_s)

    def values(self, now_ns: int) -> dict[str, float]:
        """Return all control variates by name. Sources with the same name are summed."""
        totals = self.duration_values()
        for counter in self._arrivals:
            totals[counter.name] = totals.get(counter.name, 0.0) + counter.excess_count(now_ns)
        return {name: totals[name] for name in sorted(totals)}
