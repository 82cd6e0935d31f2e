"""Tick schedules (*grids*) of periodic loops. Any tick can be computed directly from the time.

A ticker may sleep through a million ticks, so a grid cannot be defined as ``previous + period +
noise``. It has a phase and a period, and its jitter is drawn by tick index.
"""

from bisect import bisect_right
from itertools import accumulate, pairwise
from typing import Final, Protocol

from sengu.sim.streams import Stream


class Grid(Protocol):
    """The tick schedule of a ticker, in ns."""

    def first_tick_after(self, at_ns: int) -> int:
        """Return the first tick strictly after ``at_ns``."""

    def last_tick_at_or_before(self, at_ns: int) -> int | None:
        """Return the last tick at or before ``at_ns``; None before the first."""


class Regular:
    """Ticks at ``phase_ns + k * period_ns``, k = 0, 1, 2, ..."""

    __slots__ = ("period_ns", "phase_ns")

    phase_ns: Final[int]
    period_ns: Final[int]

    def __init__(self, phase_ns: int, period_ns: int) -> None:
        if period_ns <= 0:
            raise ValueError(f"a period must be positive, got {period_ns} ns")
        self.phase_ns = phase_ns
        self.period_ns = period_ns

    @property
    def longest_ns(self) -> int:
        """The longest gap between two ticks, in ns."""
        return self.period_ns

    def first_tick_after(self, at_ns: int) -> int:
        """Return the first tick strictly after ``at_ns``, in ns."""
        # Clamp k at 0: there are no ticks before the phase.
        periods = (at_ns - self.phase_ns) // self.period_ns + 1
        return self.phase_ns + (periods if periods > 0 else 0) * self.period_ns

    def last_tick_at_or_before(self, at_ns: int) -> int | None:
        """Return the last tick at or before ``at_ns``, in ns; None before the first."""
        periods = (at_ns - self.phase_ns) // self.period_ns
        return None if periods < 0 else self.phase_ns + periods * self.period_ns


class Growing:
    """Exponential backoff: gaps grow from ``first_ns`` to ``longest_ns`` and then stay constant.

    ``growth`` must exceed 1. No gap is shorter than ``min_gap_ns``.
    """

    __slots__ = ("rest", "ticks")

    def __init__(
        self, phase_ns: int, first_ns: int, growth: float, longest_ns: int, min_gap_ns: int = 0
    ) -> None:
        if first_ns <= 0 or growth <= 1.0:
            raise ValueError(f"expected first_ns > 0 and growth > 1, got {first_ns}, {growth}")
        gaps_ns, gap_ns = [], float(first_ns)
        while gap_ns < longest_ns:
            gaps_ns.append(max(int(gap_ns), min_gap_ns))
            gap_ns *= growth
        self.ticks = list(accumulate(gaps_ns, initial=phase_ns))
        self.rest = Regular(self.ticks[-1], max(longest_ns, min_gap_ns))

    def first_tick_after(self, at_ns: int) -> int:
        """Return the first tick strictly after ``at_ns``, in ns."""
        index = bisect_right(self.ticks, at_ns)
        return self.ticks[index] if index < len(self.ticks) else self.rest.first_tick_after(at_ns)

    def last_tick_at_or_before(self, at_ns: int) -> int | None:
        """Return the last tick at or before ``at_ns``, in ns; None before the first."""
        index = bisect_right(self.ticks, at_ns)
        return (
            self.ticks[index - 1]
            if 0 < index < len(self.ticks)
            else self.rest.last_tick_at_or_before(at_ns)
        )


# The loops of one program query nearby times, in no particular order.
_CACHED_BLOCKS = 64


class Shuffled:
    """Ticks in blocks, each of which uses the given gaps in a random order.

    This models a program that draws a new period at every tick. Block b starts at ``phase_ns + b *
    sum(gaps_ns)`` and uses every gap once, so the frequencies and the mean are exact. Neighbouring
    gaps are slightly anticorrelated.
    """

    __slots__ = ("_recent", "gaps_ns", "longest_ns", "phase_ns", "span_ns", "stream")

    def __init__(self, phase_ns: int, gaps_ns: tuple[int, ...], stream: Stream) -> None:
        self.phase_ns = phase_ns
        self.gaps_ns = gaps_ns
        self.span_ns = sum(gaps_ns)
        self.longest_ns = max(gaps_ns)
        self.stream = Stream(stream.key)  # `Streams.redraw` must not move past ticks.
        self._recent: dict[int, list[int]] = {}

    def _compute_ticks(self, block: int) -> list[int]:
        ticks = self._recent.get(block)
        if ticks is None:
            gaps = self.stream.shuffled_at(block, self.gaps_ns)
            # The last gap ends at the first tick of the next block.
            gaps.pop()
            ticks = list(accumulate(gaps, initial=self.phase_ns + block * self.span_ns))
            if len(self._recent) >= _CACHED_BLOCKS:
                self._recent.clear()
            self._recent[block] = ticks
        return ticks

    def first_tick_after(self, at_ns: int) -> int:
        """Return the first tick strictly after ``at_ns``, in ns."""
        block = (at_ns - self.phase_ns) // self.span_ns
        if block < 0:
            return self.phase_ns
        ticks = self._compute_ticks(block)
        index = bisect_right(ticks, at_ns)
        return ticks[index] if index < len(ticks) else ticks[0] + self.span_ns

    def last_tick_at_or_before(self, at_ns: int) -> int | None:
        """Return the last tick at or before ``at_ns``, in ns; None before the first."""
        block = (at_ns - self.phase_ns) // self.span_ns
        if block < 0:
            return None
        ticks = self._compute_ticks(block)
        return ticks[bisect_right(ticks, at_ns) - 1]


Ticks = Regular | Shuffled
"""The ticks of a program's base timer. Its periodic tasks run on a subset of them."""


class Paired:
    """Ticks with gaps from U(low, high), drawn in antithetic pairs that sum to low + high.

    Each gap is exactly uniform. Pairs have a fixed length, so any tick can be computed directly.
    """

    __slots__ = ("high_ns", "low_ns", "phase_ns", "stream")

    def __init__(self, phase_ns: int, low_ns: int, high_ns: int, stream: Stream) -> None:
        self.phase_ns = phase_ns
        self.low_ns = low_ns
        self.high_ns = high_ns
        self.stream = Stream(stream.key)  # As in `Shuffled`.

    def _compute_ticks(self, pair: int) -> tuple[int, int, int]:
        start = self.phase_ns + pair * (self.low_ns + self.high_ns)
        gap = self.low_ns + int(self.stream.uniform_at(pair) * (self.high_ns - self.low_ns))
        return start, start + gap, start + self.low_ns + self.high_ns

    def first_tick_after(self, at_ns: int) -> int:
        """Return the first tick strictly after ``at_ns``, in ns."""
        pair = (at_ns - self.phase_ns) // (self.low_ns + self.high_ns)
        if pair < 0:
            return self.phase_ns
        ticks = self._compute_ticks(pair)
        return ticks[bisect_right(ticks, at_ns)]

    def last_tick_at_or_before(self, at_ns: int) -> int | None:
        """Return the last tick at or before ``at_ns``, in ns; None before the first."""
        pair = (at_ns - self.phase_ns) // (self.low_ns + self.high_ns)
        if pair < 0:
            return None
        ticks = self._compute_ticks(pair)
        return ticks[bisect_right(ticks, at_ns) - 1]

    def count_ticks_until(self, at_ns: int) -> int:
        """Return the number of ticks at or before ``at_ns``."""
        pair = (at_ns - self.phase_ns) // (self.low_ns + self.high_ns)
        return 0 if pair < 0 else 2 * pair + bisect_right(self._compute_ticks(pair)[:2], at_ns)


class RoundedUp:
    """The ticks of ``coarse``, each rounded up to a tick of ``fine``.

    This models a periodic task in a program that checks for due tasks on its base timer. The gaps
    of ``coarse`` must exceed those of ``fine``.
    """

    __slots__ = ("coarse", "fine")

    coarse: Final[Grid]
    fine: Final[Ticks]

    def __init__(self, coarse: Grid, fine: Ticks) -> None:
        self.coarse = coarse
        self.fine = fine

    def first_tick_after(self, at_ns: int) -> int:
        """Return the first tick strictly after ``at_ns``, in ns."""
        fine, due = self.fine, self.coarse.last_tick_at_or_before(at_ns)
        # The previous coarse tick may round up to a time that is still in the future.
        if due is not None and (at_ns - due < fine.longest_ns or at_ns < fine.phase_ns):
            tick = fine.first_tick_after(due - 1)
            if tick > at_ns:
                return tick
        return fine.first_tick_after(self.coarse.first_tick_after(at_ns) - 1)

    def last_tick_at_or_before(self, at_ns: int) -> int | None:
        """Return the last tick at or before ``at_ns``, in ns; None before the first."""
        due = self.coarse.last_tick_at_or_before(at_ns)
        if due is None:
            return None
        tick = self.fine.first_tick_after(due - 1)
        if tick <= at_ns:
            return tick
        due = self.coarse.last_tick_at_or_before(due - 1)
        return None if due is None else self.fine.first_tick_after(due - 1)


class Stepped:
    """Several ticks per period, at ``phase_ns + k * period_ns + offset`` for each offset.

    This models a loop whose steps take constant times. The offsets start at 0, increase and stay
    below the period. ``step_at`` returns the index of a tick's offset.
    """

    __slots__ = ("offsets_ns", "period_ns", "phase_ns")

    def __init__(self, phase_ns: int, offsets_ns: tuple[int, ...], period_ns: int) -> None:
        increasing = all(earlier < later for earlier, later in pairwise((*offsets_ns, period_ns)))
        if not offsets_ns or offsets_ns[0] != 0 or not increasing:
            raise ValueError(
                f"offsets must increase from 0 and stay below {period_ns} ns, got {offsets_ns}"
            )
        self.phase_ns = phase_ns
        self.offsets_ns = offsets_ns
        self.period_ns = period_ns

    def first_tick_after(self, at_ns: int) -> int:
        """Return the first tick strictly after ``at_ns``, in ns."""
        if at_ns < self.phase_ns:
            return self.phase_ns
        periods, offset_ns = divmod(at_ns - self.phase_ns, self.period_ns)
        start_ns = self.phase_ns + periods * self.period_ns
        index = bisect_right(self.offsets_ns, offset_ns)
        if index == len(self.offsets_ns):
            return start_ns + self.period_ns
        return start_ns + self.offsets_ns[index]

    def last_tick_at_or_before(self, at_ns: int) -> int | None:
        """Return the last tick at or before ``at_ns``, in ns; None before the first."""
        if at_ns < self.phase_ns:
            return None
        offset_ns = (at_ns - self.phase_ns) % self.period_ns
        return at_ns - offset_ns + self.offsets_ns[self.step_at(at_ns)]

    def step_at(self, at_ns: int) -> int:
        """Return the step index of the last tick at or before ``at_ns``.

        Before the first tick, the schedule is extended backwards periodically.
        """
        offset_ns = (at_ns - self.phase_ns) % self.period_ns
        return bisect_right(self.offsets_ns, offset_ns) - 1
