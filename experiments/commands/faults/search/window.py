"""The time window in which the last fault of a chain does harm."""

from __future__ import annotations

from collections.abc import Callable
from typing import Final, NamedTuple

from sengu.experiments.commands.faults.search.chain import TICK_NS, Chain
from sengu.experiments.commands.faults.search.experiment import Experiment
from sengu.sim.clock import NS_PER_S, to_seconds

LATEST_NS: Final = 3600 * NS_PER_S
"""Heuristic: a window that is still open after this time is reported as unlimited."""


class Window(NamedTuple):
    """The window in which the last fault does harm, in seconds after the previous fault.

    ``latest_s`` is None if no upper limit was found.
    """

    earliest_s: float
    latest_s: float | None

    @property
    def text(self) -> str:
        """The window in words, such as ``12 to 58 s``."""
        if self.latest_s is None:
            return f"{self.earliest_s:g} s or more"
        if self.latest_s == self.earliest_s:
            return f"{self.earliest_s:g} s"
        return f"{self.earliest_s:g} to {self.latest_s:g} s"


def find_window(experiment: Experiment, chain: Chain) -> Window | None:
    """Find the window around the chain's timing by bisection; return None for a single fault."""
    last = len(chain.steps) - 1
    if not last:
        return None
    gap_ns = chain.steps[last].at_ns - chain.steps[last - 1].at_ns
    tick_ns = TICK_NS if gap_ns % NS_PER_S else NS_PER_S

    def is_harmful_shift(ticks: int) -> bool:
        return experiment.causes_harm(chain.shifted(ticks * tick_ns, last))

    earlier = _find_extent(lambda ticks: is_harmful_shift(-ticks), gap_ns // tick_ns)
    later = _find_extent(is_harmful_shift, LATEST_NS // tick_ns)
    latest_s = None if later == LATEST_NS // tick_ns else to_seconds(gap_ns + later * tick_ns)
    return Window(to_seconds(gap_ns - earlier * tick_ns), latest_s)


def _find_extent(predicate: Callable[[int], bool], limit: int) -> int:
    """Return how far from 0 ``predicate`` stays true, up to ``limit``, by exponential search."""
    good, bad = 0, limit + 1
    while bad - good > 1:
        probe = min(3 * good + 1, limit) if bad > limit else (good + bad) // 2
        good, bad = (probe, bad) if predicate(probe) else (good, probe)
    return good
