"""The time window in which the last fault of a chain does harm."""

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
    """Return how early and how late the last fault can begin, and still do harm.

    The result is None for a single fault.
    """
    last = len(chain.steps) - 1
    if last == 0:
        return None

    gap_ns = chain.steps[last].at_ns - chain.steps[last - 1].at_ns
    is_whole_seconds = gap_ns % NS_PER_S == 0
    tick_ns = NS_PER_S if is_whole_seconds else TICK_NS

    def is_harmful_shift(ticks: int) -> bool:
        return experiment.causes_harm(chain.shifted(ticks * tick_ns, first=last))

    ticks_earlier = _find_extent(lambda ticks: is_harmful_shift(-ticks), gap_ns // tick_ns)
    earliest_s = to_seconds(gap_ns - ticks_earlier * tick_ns)

    max_ticks_later = LATEST_NS // tick_ns
    ticks_later = _find_extent(is_harmful_shift, max_ticks_later)
    if ticks_later == max_ticks_later:
        return Window(earliest_s, latest_s=None)
    return Window(earliest_s, latest_s=to_seconds(gap_ns + ticks_later * tick_ns))


def _find_extent(predicate: Callable[[int], bool], limit: int) -> int:
    """Return how far from 0 ``predicate`` stays true, up to ``limit``.

    The probes grow exponentially until one is false; bisection then finds the boundary.
    """
    last_true = 0
    first_false = limit + 1
    while first_false - last_true > 1:
        if first_false > limit:
            probe = min(3 * last_true + 1, limit)
        else:
            probe = (last_true + first_false) // 2

        if predicate(probe):
            last_true = probe
        else:
            first_false = probe
    return last_true
