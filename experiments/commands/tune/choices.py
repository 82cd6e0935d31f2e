"""Alternatives to the best setting, and the failure rates for which it stays best."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Final, NamedTuple

from sengu.experiments.commands.tune.measuring import Bench, Measured
from sengu.experiments.commands.tune.search import LEAST_S, Goal
from sengu.experiments.commands.tune.time_outs import STEPS
from sengu.experiments.commands.tune.waits import masters_of
from sengu.experiments.simulation.recording.failovers import SHORT_NS
from sengu.models.assembly.design.design import DesignSpec
from sengu.sim.clock import to_seconds

TODAY, BEST, FASTEST, CALMEST = "today", "best", "fastest", "calmest"

_FEWER: Final = 0.3
"""Chosen: a calmer choice has less than this share of the needless failovers."""


_RARE: Final = 0.01
"""Chosen: what comes less than once in a hundred years is not reported."""


_FASTER: Final = 0.9
"""Chosen: a faster choice has less than this share of the wait."""


class Silences(NamedTuple):
    """The rate at which a master goes silent, which decides the answer and can be counted.

    Attributes:
        longer_s: only silences that are longer than this count; they may replace the master.
        a_year: so many of them come in a year by the profile, to each master.
        most_a_year: from so many on another choice is better; None if that never comes.
        cause: what of the profile brings most of them.
    """

    longer_s: float
    a_year: float
    most_a_year: float | None
    cause: str = ""


def with_rivals_measured(bench: Bench, best: Measured, tried: Sequence[Measured]) -> list[Measured]:
    """The same choices; those that look no worse than the best one are measured as well as it."""

    def rivals(one: Measured) -> bool:
        fewer = one.mean_of("needless_failovers") <= best.mean_of("needless_failovers")
        return fewer and one.wait_s <= best.wait_s

    return [bench.measured([one.values])[0] if rivals(one) else one for one in tried]


def worth_a_look(bench: Bench, best: Measured, tried: Sequence[Measured]) -> dict[str, Measured]:
    """Today's values, the best, those with the shortest wait, and those that replace least."""

    def order(one: Measured) -> tuple[float, ...]:
        changes = sum(a != b for a, b in zip(one.values, bench.today, strict=True))
        return round(one.wait_s), changes, one.mean_of("trouble_s")

    fastest = min(tried, key=order)
    calm = [
        one
        for one in tried
        if one.mean_of("needless_failovers") <= _FEWER * best.mean_of("needless_failovers")
    ]
    calmest = min(calm, key=order, default=best)
    chosen = {TODAY: bench.today, BEST: best.values}
    if fastest.wait_s < _FASTER * best.wait_s:
        chosen[FASTEST] = fastest.values
    chosen[CALMEST] = calmest.values
    found: dict[str, Measured] = {}
    for name, values in chosen.items():
        if all(one.values != values for one in found.values()):
            (found[name],) = bench.measured([values])
    return found


def silences_of(
    design: DesignSpec, bench: Bench, choices: Mapping[str, Measured], goal: Goal
) -> Silences | None:
    """How often masters fall silent, and up to when the best choice stays so; None for never."""
    best = choices.get(BEST, choices[TODAY])
    short_s = min(*best.waits_s, to_seconds(SHORT_NS))
    longer_s = max((step for step in STEPS if step <= short_s), default=STEPS[0])
    masters = masters_of(design)
    by_cause: dict[str, float] = {}
    for source in bench.sensitive:
        # A site or a link may have a master behind it; another host has none.
        affects_master = source.target not in design.hosts or source.target in masters
        duration = source.duration
        if affects_master and source.is_transient and duration is not None:
            longer = source.per_year * (1 - duration.cdf(longer_s))
            by_cause[source.cause] = by_cause.get(source.cause, 0.0) + longer
    a_year = sum(by_cause.values()) / len(masters)
    if a_year < _RARE:
        return None
    if goal.at_most:
        rank_by_harm = {most: best.mean_of(what) for what, most in goal.at_most.items()}
        factors = [most / one for most, one in rank_by_harm.items() if one > 0]
    else:
        factors = [_overtaken(best, other) for other in choices.values()]
    factor = min((one for one in factors if one > 1), default=None)
    most = max(by_cause, key=lambda cause: by_cause[cause])
    return Silences(longer_s, a_year, factor and factor * a_year, most)


def _overtaken(best: Measured, other: Measured) -> float:
    """How many times as many silences would make another choice better; 0 if none would."""
    without, more = (other.trouble_s(times) - best.trouble_s(times) for times in (0.0, 1.0))
    return (without + LEAST_S) / (without - more) if more < without else 0.0
