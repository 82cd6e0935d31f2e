"""From today's values to the best ones, one time-out after the other.

Values of a time-out are tried while the others stay, and the best is kept if it is better by more
than chance. The first round has values far apart, the others those around the best, until nothing
changes. Where a program does not take a value beside the others, these change too, as little as it
takes.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from itertools import product
from math import sqrt
from statistics import fmean, stdev
from typing import Final

from sengu.experiments.commands.tune.measuring import Bench, Measured
from sengu.experiments.commands.tune.time_outs import TimeOut, Values, distance

LEAST_S: Final = 2.0
"""Chosen: who waits two seconds less, or has two less of trouble a year, has gained nothing."""

MOST_ROUNDS: Final = 4

_FEW: Final = 4
"""So many values are all tried at once."""

_AS_MANY: Final = 1.1
"""Chosen: so many times as many lost writes are as many."""

_LITTLE: Final = 0.2
"""Chosen: a change that brings less than this share of the whole gain is left out."""


_CHANCE: Final = 2.5
"""Chosen: a difference of this many standard errors is significant."""


@dataclass(frozen=True)
class Goal:
    """The objective: least yearly harm, or the shortest outage within some bounds.

    Whatever it gains, a choice that loses more acknowledged writes than today's is none.

    ``at_most``: by the name of a harm, the greatest mean a year.
    """

    today: Measured
    at_most: Mapping[str, float] = field(default_factory=dict)

    def excess(self, one: Measured) -> float:
        """By how much the bounds are exceeded; 0 if they are kept."""
        excess = sum(max(0.0, one.mean_of(what) - most) for what, most in self.at_most.items())
        if "writes_lost" in self.at_most:
            return excess
        surely_more = -(one.reduction("writes_lost", self.today).high or 0.0)
        tolerated = (_AS_MANY - 1) * self.today.mean_of("writes_lost") + 1
        return excess + max(0.0, surely_more - tolerated)

    def order(self, one: Measured) -> tuple[float, float]:
        """Return a sort key that is smaller for the better candidate."""
        return self.excess(one), fmean(one.waits_s) if self.at_most else one.trouble_s()

    def is_better(self, one: Measured, other: Measured) -> bool:
        """Return whether a candidate is significantly better than another, by enough to matter."""
        if self.excess(one) != self.excess(other):
            return self.excess(one) < self.excess(other)
        if not self.at_most:
            gain = one.reduction("trouble_s", other)
            return gain.surely_more and gain.estimate > LEAST_S
        less = [b - a for a, b in zip(one.waits_s, other.waits_s, strict=True)]
        return fmean(less) > max(LEAST_S, _CHANCE * stdev(less) / sqrt(len(less)))


def searched(
    bench: Bench, time_outs: Sequence[TimeOut], goal: Goal
) -> tuple[Measured, list[Measured]]:
    """The best values, and a rough measure of all that were tried, today's first."""
    bench.expect(sum(len(one.tried) + 1 for one in time_outs))
    ends = bench.measured([bench.today, *ends_of(bench, time_outs)], roughly=True)
    found = {one.values: one for one in ends}
    best = goal.today
    if not bench.takes(bench.today) and (nearest := _taken(bench, time_outs, bench.today, None)):
        (best,) = bench.measured([nearest])
        found |= {one.values: one for one in bench.measured([nearest], roughly=True)}
    start = best
    for number in range(MOST_ROUNDS):
        before = best
        for place, one in enumerate(time_outs):
            wanted = _near(one, best.values[place]) if number else _apart(one)
            moves = [*_moves(bench, time_outs, best.values, place, wanted)]
            tried = bench.measured(moves, roughly=True)
            found |= {one.values: one for one in tried}
            leader = min([found[best.values], *tried], key=goal.order)
            if leader.values != best.values:
                (leader,) = bench.measured([leader.values])
                best = leader if goal.is_better(leader, best) else best
        if number and best is before:
            break
    return _simplest(bench, goal, start, best), [*found.values()]


def _simplest(bench: Bench, goal: Goal, start: Measured, best: Measured) -> Measured:
    """The best values without the changes that bring little of the gain."""
    gain_s = goal.order(start)[1] - goal.order(best)[1]
    enough_s = max(LEAST_S, _LITTLE * gain_s)
    for place, value in enumerate(start.values):
        plain = (*best.values[:place], value, *best.values[place + 1 :])
        if plain != best.values and bench.takes(plain):
            (found,) = bench.measured([plain])
            worse = [a - b for a, b in zip(goal.order(found), goal.order(best), strict=True)]
            best = found if worse[0] <= 0 and worse[1] < enough_s else best
    return best


def _apart(time_out: TimeOut) -> Sequence[str]:
    """Every second value, and both ends."""
    tried = time_out.tried
    return tried if len(tried) <= _FEW else (*tried[:-1:2], tried[-1])


def _near(time_out: TimeOut, value: str) -> Sequence[str]:
    """The two values that are next to one."""
    others = (one for one in time_out.tried if one != value)
    return sorted(others, key=lambda one: distance(one, value))[:2]


def _moves(
    bench: Bench, time_outs: Sequence[TimeOut], values: Values, place: int, wanted: Sequence[str]
) -> Iterator[Values]:
    """The same values with another one for one time-out."""
    for value in wanted:
        if value != values[place]:
            moved = _taken(bench, time_outs, (*values[:place], value, *values[place + 1 :]), place)
            if moved is not None:
                yield moved


def _taken(
    bench: Bench, time_outs: Sequence[TimeOut], values: Values, kept: int | None
) -> Values | None:
    """The nearest values that the programs take as they are, with that of ``kept``."""
    system = None if kept is None else time_outs[kept].system
    beside = [
        {value, *one.tried} if system in (None, one.system) and at != kept else {value}
        for at, (one, value) in enumerate(zip(time_outs, values, strict=True))
    ]
    near = sorted(product(*beside), key=lambda one: (_distance(one, values), one))
    return next((one for one in near if bench.takes(one)), None)


def _distance(one: Values, other: Values) -> float:
    return sum(distance(a, b) for a, b in zip(one, other, strict=True))


def ends_of(bench: Bench, time_outs: Sequence[TimeOut]) -> list[Values]:
    """The shortest and the longest of all values that are tried."""
    return [_end(bench, time_outs, last) for last in (0, -1)]


def _end(bench: Bench, time_outs: Sequence[TimeOut], last: int) -> Values:
    values = tuple(one.tried[last] for one in time_outs)
    for place in (*range(len(time_outs)), None):
        taken = _taken(bench, time_outs, values, place)
        if taken is not None:
            return taken
    return bench.today
