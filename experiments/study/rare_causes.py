"""Too few years: a cause so rare that they may not have met it, and that could change the answer.

No sample tells of what it has not met, but the profile does. Zones that lose their power once in 20
years cost minutes a year, and of 30 simulated studies of ten years only 22 had an interval that
holds the true downtime.
"""

from __future__ import annotations

import math
from collections.abc import Iterable, Iterator
from dataclasses import replace
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.results.estimates import MINUTES_PER_YEAR, HarmByCause, uptime_numbers
from sengu.experiments.results.formatting import format_minutes, format_seconds
from sengu.experiments.results.metrics import CLASS_DOWN, DOWNTIME
from sengu.experiments.results.statistics.interval import INCIDENT, UNMET_CAUSES, Interval
from sengu.experiments.results.statistics.unknown_rates import (
    Unknown,
    Unmet,
    least_known,
    says_how_sure,
    with_unknown_rates,
)
from sengu.experiments.results.summary import DesignSummary
from sengu.experiments.simulation.world.faults import targets_of
from sengu.experiments.spec.profile import FaultSpec, ProfileSpec
from sengu.experiments.study.serialization import from_json
from sengu.models.assembly.design.design import DesignSpec
from sengu.sim.clock import YEAR_S

if TYPE_CHECKING:
    from sengu.experiments.study.spec_json import Document

Numbers = dict[str, Interval]


def with_ranges(summary: DesignSummary, unknown: Unknown) -> DesignSummary:
    """The summary with its ranges, and what is said of that of its downtime."""
    mean, parts = summary.numbers[DOWNTIME.number], summary.unserved_minutes_by_cause
    found = _downtime_range(summary, DOWNTIME.number, unknown)
    by_years = with_unknown_rates(mean, parts, replace(unknown, rates={}))
    cause = least_known(parts, unknown) if _width(by_years) < _width(found) / 2 else ""
    numbers = summary.numbers | {
        f"{name}_with_unknown_rates": _downtime_range(summary, name, unknown)
        for name in (CLASS_DOWN.number, DOWNTIME.number)
    }
    if unknown.unmet:
        numbers |= _allow_for_unmet(summary, unknown)
    # What the years have hardly met is known to cost downtime, and seldom anything else.
    met = replace(unknown, unmet=())
    return replace(
        summary,
        numbers=_with_harm(numbers, summary.harm_by_cause, met),
        unknown=unknown,
        least_known=cause,
        range_told=f"{_in_words(summary.design, found)} {_narrowed(cause)}",
        stores={
            name: replace(one, numbers=_with_harm(one.numbers, one.harm_by_cause, met))
            for name, one in summary.stores.items()
        },
    )


def _allow_for_unmet(summary: DesignSummary, unknown: Unknown) -> Numbers:
    """Return the downtimes with upper bounds that allow for causes that were hardly sampled."""
    numbers = {}
    for name in (CLASS_DOWN.number, DOWNTIME.number):
        mean, high = (
            summary.numbers[name],
            _downtime_range(summary, name, replace(unknown, rates={})).high,
        )
        method = f"{mean.method}; {UNMET_CAUSES}"
        numbers[name] = replace(mean, high=high, thin=True, method=method)
    return numbers | uptime_numbers(numbers[DOWNTIME.number])


def _downtime_range(summary: DesignSummary, name: str, unknown: Unknown) -> Interval:
    found = with_unknown_rates(summary.numbers[name], summary.by_cause(name), unknown)
    return replace(found, high=min(found.high or 0.0, MINUTES_PER_YEAR))


def _with_harm(numbers: Numbers, by_cause: HarmByCause, met: Unknown) -> Numbers:
    """The numbers, and the ranges of split brain and of lost writes among them."""
    return numbers | {
        f"{name}_with_unknown_rates": with_unknown_rates(numbers[name], parts, met)
        for name, parts in by_cause.items()
        if numbers[name].estimate and numbers[name].high is not None
    }


def _width(found: Interval) -> float:
    return (found.high or 0.0) - (found.low or 0.0)


def _in_words(design: str, interval: Interval) -> str:
    """Describe the downtime with the range that allows for uncertain rates."""
    downtime = interval.text(format_minutes, " a year")
    return f"With uncertain rates, the downtime of {design} is {downtime}."


def _narrowed(cause: str) -> str:
    """Name the rate that widens the range most, unless sampling error dominates it."""
    if not cause:
        return "Most of that range is sampling error."
    return f"Most of that range comes from the rate of {cause}."


TIMES: Final = 4.0
"""So often each target must be struck on average. Measured by `test_rare_causes.py`: from then on
an interval of 95 % holds the downtime in 95 % of studies, with half as many years in 86 %."""

NOTABLE: Final = 0.1
"""Chosen: a cause matters if it could add this share of the downtime."""

OF_DOWNTIME: Final = (
    *("availability", "nines", "uptime", "uptime_nines"),
    *(DOWNTIME.number, CLASS_DOWN.number),
)
"""The numbers of a summary that such a cause may change."""


class RareCause(NamedTuple):
    """A cause, what it strikes first of all, how often, and the years that would show it.

    ``minutes``: what it would add to the downtime of a year if users were never served until it is
    over; ``strikes``: how many a year has.
    """

    cause: str
    target: str
    every_s: float
    minutes: float
    strikes: float

    @property
    def years(self) -> float:
        """How many years it takes until each target was struck often enough."""
        return TIMES * self.every_s / YEAR_S


def with_rare_causes(summaries: Iterable[DesignSummary], document: Document) -> list[DesignSummary]:
    """The summaries of a stored study; they say where its years are too few, or rates uncertain."""
    points = {(one["design"], one["profile"]): one for one in document["points"]}
    profiles = {
        name: from_json(written, ProfileSpec) for name, written in document["profiles"].items()
    }
    found = []
    for one in summaries:
        point = points[one.design, one.profile]
        profile = profiles[point["profile-spec"]]
        rare = []
        if one.numbers and any(_rare(profile, one.years)):
            design = from_json(document["designs"][point["design-spec"]], DesignSpec)
            minutes = one.numbers[DOWNTIME.number].estimate
            rare = rare_causes(design, profile, one.years, minutes)
        told = _ranged(one, profile, rare)
        found.append(_marked(told, rare) if rare else told)
    return found


def _ranged(
    summary: DesignSummary, profile: ProfileSpec, rare: Iterable[RareCause]
) -> DesignSummary:
    """The summary with its ranges, if the profile says how surely it knows its rates."""
    rates = {
        cause: fault.every
        for cause, fault in profile.faults.items()
        if fault.every is not None and says_how_sure(fault.every)
    }
    if not (summary.numbers and rates):
        return summary
    if summary.numbers[DOWNTIME.number].period == INCIDENT:
        rare = ()  # which single incidents have met
    unmet = (Unmet(one.cause, one.minutes, round(one.strikes * summary.years)) for one in rare)
    return with_ranges(summary, Unknown(rates, tuple(unmet)))


def rare_causes(
    design: DesignSpec, profile: ProfileSpec, years: float, minutes: float
) -> list[RareCause]:
    """The causes that so many years may not have met, and that matter beside ``minutes`` of
    downtime a year; the rarest first.
    """
    rare = []
    for cause, every_s in _rare(profile, years):
        fault = profile.faults[cause]
        if struck := targets_of(fault, design):
            strikes = (1 if fault.together else len(struck)) * YEAR_S / every_s
            most = min(strikes * _lasts_s(fault, profile) / 60, MINUTES_PER_YEAR)
            rare.append(RareCause(cause, struck[0], every_s, most, strikes))
    return sorted(
        (one for one in rare if one.minutes > NOTABLE * minutes), key=lambda one: -one.every_s
    )


def _rare(profile: ProfileSpec, years: float) -> Iterator[tuple[str, float]]:
    """The causes for which so many years are too few, and how often they come."""
    for cause, fault in profile.faults.items():
        if fault.every is not None and TIMES * fault.every.mean_s > years * YEAR_S:
            yield cause, fault.every.mean_s


def _lasts_s(fault: FaultSpec, profile: ProfileSpec) -> float:
    """How long it lasts on average; what does not end by itself ends when people have come."""
    if fault.lasts is not None:
        return fault.lasts.mean_s
    people = profile.people
    if people is None:
        return math.inf
    mends = (fault.fix or people.fix) if fault.repaired_by == "crew" else people.restart
    return people.acknowledge.mean_s + mends.mean_s


def _marked(summary: DesignSummary, rare: list[RareCause]) -> DesignSummary:
    """The summary without the means for which its years are too few."""
    needed = math.ceil(rare[0].years * summary.runs / summary.years)

    def lacking(value: Interval) -> Interval:
        # Single incidents meet what is rare as often as anything else.
        is_bounded = value.period == INCIDENT or UNMET_CAUSES in value.method
        return value if is_bounded else replace(value, needed=needed)

    few = f"{summary.runs:,} {summary.period}{' is' if summary.runs == 1 else 's are'} too few"
    told = {name: lacking(summary.numbers[name]) for name in OF_DOWNTIME}

    def by_cause(causes: Numbers) -> Numbers:
        return causes | {
            one.cause: lacking(causes[one.cause]) for one in rare if one.cause in causes
        }

    return replace(
        summary,
        numbers={**summary.numbers, **told},
        downtime_minutes_by_cause=by_cause(summary.downtime_minutes_by_cause),
        unserved_minutes_by_cause=by_cause(summary.unserved_minutes_by_cause),
        seconds_by_class={name: lacking(one) for name, one in summary.seconds_by_class.items()},
        too_few=f"{few} to know the downtime: {rare[0].cause} affects {rare[0].target} once in "
        f"{format_seconds(rare[0].every_s)}, {needed:,} needed"
        if told[DOWNTIME.number].period != INCIDENT
        else "",
    )
