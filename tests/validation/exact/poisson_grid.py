"""A Poisson process as a ticker's grid, with random access to the next tick after any time.

Timers in Markov models have exponential periods. Time is divided into blocks, and the number and
positions of a block's ticks are drawn by block index, so a sleeping ticker can skip any block.
"""

from bisect import bisect_right
from typing import Final

from scipy.stats import poisson

from sengu.sim.streams import Stream

_TICKS_PER_BLOCK: Final = 4
_DRAWS_PER_BLOCK: Final = 64
"""The draws reserved per block; with a mean of 4, 64 or more ticks have probability 1e-53."""

_COUNT_CDF: Final = tuple(
    float(poisson.cdf(count, _TICKS_PER_BLOCK)) for count in range(_DRAWS_PER_BLOCK - 1)
)


class PoissonGrid:
    """The ticks of a Poisson process with a mean interval of ``mean_ns``."""

    __slots__ = ("_ticks", "block_ns", "stream")

    def __init__(self, mean_ns: int, stream: Stream) -> None:
        self.block_ns = _TICKS_PER_BLOCK * mean_ns
        self.stream = stream
        self._ticks: tuple[int, list[int]] = (-1, [])

    def _get_block_ticks(self, block: int) -> list[int]:
        if self._ticks[0] != block:
            first = block * _DRAWS_PER_BLOCK
            count = bisect_right(_COUNT_CDF, self.stream.uniform_at(first))
            offsets = [self.stream.uniform_at(first + draw) for draw in range(1, count + 1)]
            start_ns = block * self.block_ns
            self._ticks = (block, sorted(start_ns + int(p * self.block_ns) for p in offsets))
        return self._ticks[1]

    def first_tick_after(self, at_ns: int) -> int:
        """Return the first tick strictly after ``at_ns``, in ns."""
        block = max(at_ns // self.block_ns, 0)
        while True:
            ticks = self._get_block_ticks(block)
            index = bisect_right(ticks, at_ns)
            if index < len(ticks):
                return ticks[index]
            block += 1

    def last_tick_at_or_before(self, at_ns: int) -> int | None:
        """Return the last tick at or before ``at_ns``, in ns; None before the first."""
        for block in range(at_ns // self.block_ns, -1, -1):
            ticks = self._get_block_ticks(block)
            index = bisect_right(ticks, at_ns)
            if index:
                return ticks[index - 1]
        return None
