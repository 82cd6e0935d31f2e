"""Control variates: how far the random draws of a run lie from their means.

A bad year may come from the design or from bad luck. The draws of a run are known, and so are their
means. Their difference is 0 on average, whatever the models do, so it measures the luck, which can
then be taken out of the result (``statistics/control_variates.py``).

There is one number for each kind of draw, summed over the run:

* for a duration (of a fault, of a reaction to a page): the draw less the mean, in seconds. It
counts
  when it is drawn, also if the run ends earlier.
* for arrivals with an exponential law: the number of faults, less the time spent waiting for them
  over their mean.

How many draws there are depends on the run itself. The mean is exactly 0 all the same, because each
sum is a martingale (optional stopping).
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Final

from sengu.sim.distributions import Distribution, Exponential, Fixed, Replay


class Arrivals:
    """Faults of one source, against the time for which it waited to strike; times in ns."""

    __slots__ = ("_mean_ns", "_since_ns", "_struck", "_waited_ns", "name")

    name: Final[str]
    _mean_ns: Final[float]

    def __init__(self, name: str, every: Exponential) -> None:
        self.name = name
        self._mean_ns = every.mean_s * 1e9
        self._struck = 0
        self._waited_ns = 0
        self._since_ns: int | None = None

    def wait(self, now_ns: int) -> None:
        """It waits from now on."""
        self._since_ns = now_ns

    def strike(self, now_ns: int) -> None:
        """It strikes now."""
        self._waited_ns = self._waited(now_ns)
        self._since_ns = None
        self._struck += 1

    def surprise(self, now_ns: int) -> float:
        """How many more have struck than was to be expected up to now."""
        return self._struck - self._waited(now_ns) / self._mean_ns

    def _waited(self, now_ns: int) -> int:
        return self._waited_ns + (now_ns - self._since_ns if self._since_ns is not None else 0)


class Controls:
    """The control variates of one run, by the name of what was drawn."""

    __slots__ = ("_arrivals", "_heard", "_sums_s")

    def __init__(self) -> None:
        self._sums_s: dict[str, float] = {}
        self._arrivals: list[Arrivals] = []
        self._heard: list[Callable[[str, Distribution, int], object]] = []

    def listen(self, heard: Callable[[str, Distribution, int], object]) -> None:
        """Have ``heard(name, law, drawn_ns)`` called for each random duration when it is drawn.

        Not for those that are ``foretold``, on which the run depends already.
        """
        self._heard.append(heard)

    def drawn(self, name: str, law: Distribution, drawn_ns: int, *, foretold: bool = False) -> None:
        """Count a duration that was drawn from ``law``; one that is not random is left out.

        ``foretold``: something in the model depends on it from its beginning on.
        """
        if not isinstance(law, Fixed | Replay):
            self._sums_s[name] = self._sums_s.get(name, 0.0) + drawn_ns * 1e-9 - law.mean_s
            for heard in () if foretold else self._heard:
                heard(name, law, drawn_ns)

    def arrivals(self, name: str, every: Distribution) -> Arrivals | None:
        """The count of a new source of faults; None if its distribution has a memory."""
        if not isinstance(every, Exponential):
            return None
        counted = Arrivals(name, every)
        self._arrivals.append(counted)
        return counted

    def of_durations(self) -> dict[str, float]:
        """The control variates of durations alone, by name, s."""
        return dict(self._sums_s)

    def values(self, now_ns: int) -> dict[str, float]:
        """All control variates up to now, by name; sources of one name are added up."""
        found = self.of_durations()
        for counted in self._arrivals:
            found[counted.name] = found.get(counted.name, 0.0) + counted.surprise(now_ns)
        return {name: found[name] for name in sorted(found)}
