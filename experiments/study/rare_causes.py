"""Detect samples that are too small to include a rare cause that could change the result.

A sample cannot show which causes it has missed, but the profile can. For example, zones that lose
power once in 20 years add minutes of downtime a year, yet only 22 of 30 ten-year studies had an
interval that covered the true downtime.
"""

import math
from collections.abc import Iterable, Mapping
from dataclasses import replace
from typing import Final, NamedTuple

from sengu.experiments.results.estimates import MINUTES_PER_YEAR, HarmByCause, availability_numbers
from sengu.experiments.results.formatting import format_minutes, format_seconds
from sengu.experiments.results.metrics import (
    AVAILABILITY,
    CLASS_DOWN,
    DOWNTIME,
    REQUEST_SUCCESS,
    SPLIT_BRAIN,
    SPLIT_BRAIN_DOWNTIME,
    WRITES_LOST,
)
from sengu.experiments.results.statistics.interval import (
    INCIDENT,
    LACKS_RARE_CAUSE,
    UNDERSAMPLED_CAUSES,
    Interval,
)
from sengu.experiments.results.statistics.unknown_rates import (
    NO_OVERLAPS,
    OverlapHarm,
    RateUncertainty,
    UndersampledCause,
    add_rate_uncertainty,
    has_uncertain_rate,
    most_uncertain_cause,
)
from sengu.experiments.results.summary import DesignSummary
from sengu.experiments.simulation.world.faults import resolve_targets
from sengu.experiments.spec.profile import FaultSpec, ProfileSpec
from sengu.experiments.study.lasting_choices import account_for_lasting_choices
from sengu.experiments.study.serialization import from_json
from sengu.models.assembly.design.design import DesignSpec
from sengu.sim.clock import YEAR_S
lazy from sengu.experiments.study.spec_json import Document

Numbers = dict[str, Interval]


def add_uncertainty_ranges(summary: DesignSummary, unknown: RateUncertainty) -> DesignSummary:
    """Return a summary with intervals that include the uncertainty of the failure rates."""
    mean, parts = summary.numbers[DOWNTIME.number], summary.by_origin(DOWNTIME)
    interval = _downtime_range(summary, DOWNTIME.number, unknown)
    by_years = add_rate_uncertainty(mean, parts, replace(unknown, rates={}))
    cause = most_uncertain_cause(parts, unknown) if _width(by_years) < _width(interval) / 2 else ""
    numbers = dict(summary.numbers) | {
        f"{name}_with_unknown_rates": _downtime_range(summary, name, unknown)
        for name in (CLASS_DOWN.number, DOWNTIME.number)
    }
    if unknown.unmet:
        numbers |= _widen_for_undersampled(summary, unknown)
    # Only the downtime of an undersampled cause has a bound; the other harms are marked instead.
    rates_only = replace(unknown, unmet=())
    by_origin = {name: summary.by_origin(name) for name in summary.harm_by_cause}
    return replace(
        summary,
        numbers=_add_harm_ranges(numbers, by_origin, rates_only, summary.overlap_harms),
        unknown=unknown,
        least_known=cause,
        range_told=f"{_describe_range(summary.design, interval)} {_describe_driver(cause)}",
        stores={
            name: replace(
                harm,
                numbers=_add_harm_ranges(
                    harm.numbers, harm.harm_by_cause, rates_only, summary.overlap_harms
                ),
            )
            for name, harm in summary.stores.items()
        },
    )


def _widen_for_undersampled(summary: DesignSummary, unknown: RateUncertainty) -> Numbers:
    """Return the downtime estimates, with upper bounds that allow for undersampled causes."""
    numbers = {}
    for name in (CLASS_DOWN.number, DOWNTIME.number):
        mean = summary.numbers[name]
        high = _downtime_range(summary, name, replace(unknown, rates={})).high
        widened = replace(mean, high=high, thin=True).mark(UNDERSAMPLED_CAUSES)
        numbers[name] = widened.mark_if_dwarfed((high or 0.0) - (mean.high or 0.0))
    return numbers | availability_numbers(numbers[DOWNTIME.number])


def _downtime_range(summary: DesignSummary, name: str, unknown: RateUncertainty) -> Interval:
    overlaps = summary.overlap_harms.get(name, NO_OVERLAPS)
    interval = add_rate_uncertainty(
        summary.numbers[name], summary.by_origin(name), unknown, overlaps
    )
    return replace(interval, high=min(interval.high or 0.0, MINUTES_PER_YEAR))


def _add_harm_ranges(
    numbers: Numbers,
    by_cause: HarmByCause,
    unknown: RateUncertainty,
    overlaps: Mapping[str, OverlapHarm],
) -> Numbers:
    """Add the intervals for split brain and lost writes under uncertain rates."""
    return numbers | {
        f"{name}_with_unknown_rates": add_rate_uncertainty(
            numbers[name], parts, unknown, overlaps.get(name, NO_OVERLAPS)
        )
        for name, parts in by_cause.items()
        if numbers[name].estimate and numbers[name].high is not None
    }


def _width(interval: Interval) -> float:
    return (interval.high or 0.0) - (interval.low or 0.0)


def _describe_range(design: str, interval: Interval) -> str:
    """Describe the downtime with the range that allows for uncertain rates."""
    downtime = interval.text(format_minutes, " a year")
    return f"With uncertain rates, the downtime of {design} is {downtime}."


def _describe_driver(cause: str) -> str:
    """Name the main source of uncertainty: a failure rate, or sampling error."""
    if not cause:
        return "Most of that range is sampling error."
    return f"Most of that range comes from the rate of {cause}."


MIN_FAULTS_PER_TARGET: Final = 4.0
"""The mean number of faults per target that a sample needs.

As measured in `test_rare_causes.py`, the 95 % interval then has a coverage of 95 %. With half as
many years, the coverage is 86 %.
"""

_MIN_DOWNTIME_SHARE: Final = 0.1
"""Heuristic: a cause matters if it could add at least this share of the downtime."""

DOWNTIME_METRICS: Final = (
    *(REQUEST_SUCCESS, AVAILABILITY, "availability_nines"),
    *(DOWNTIME.number, CLASS_DOWN.number),
)
"""The summary metrics that a rare cause may affect."""

_STORE_MEANS: Final = (SPLIT_BRAIN.number, SPLIT_BRAIN_DOWNTIME.number, WRITES_LOST.number)
"""The means that a rare cause may dominate. It changes a probability by at most its own rate."""


class RareCause(NamedTuple):
    """A rare cause with its first target and its MTBF (``every_s``).

    ``minutes`` is its annual downtime if every fault were an outage for its whole duration.
    ``faults_per_year`` is its number of faults a year.
    """

    cause: str
    target: str
    every_s: float
    minutes: float
    faults_per_year: float

    @property
    def years(self) -> float:
        """The number of years needed to observe `MIN_FAULTS_PER_TARGET` faults per target."""
        return MIN_FAULTS_PER_TARGET * self.every_s / YEAR_S


def account_for_rare_causes(
    summaries: Iterable[DesignSummary], document: Document
) -> list[DesignSummary]:
    """Mark the summaries that have too few years, and add the intervals for uncertain rates."""
    points = {(entry["design"], entry["profile"]): entry for entry in document["points"]}
    profiles = {
        name: from_json(serialised, ProfileSpec)
        for name, serialised in document["profiles"].items()
    }

    annotated = []
    for summary in summaries:
        point = points[summary.design, summary.profile]
        profile = profiles[point["profile-spec"]]
        try:
            design = from_json(document["designs"][point["design-spec"]], DesignSpec)
        except ValueError:  # A study opens even if this version cannot read its designs.
            annotated.append(_add_rate_ranges(summary, profile, ()))
        else:
            widened = account_for_lasting_choices(summary, design)
            annotated.append(_annotate(widened, design, profile))
    return annotated


def _annotate(summary: DesignSummary, design: DesignSpec, profile: ProfileSpec) -> DesignSummary:
    if not summary.numbers:
        return summary

    minutes = summary.numbers[DOWNTIME.number].estimate
    rare = rare_causes(design, profile, summary.years, minutes)
    marked = _add_rate_ranges(summary, profile, rare)
    if rare:
        marked = _mark_undersampled(marked, rare, has_stores=bool(design.stores))
    if design.stores:
        # A cause that adds little to a long downtime may still dominate a short split brain.
        split_minutes = summary.numbers[SPLIT_BRAIN.number].estimate / 60
        rare = rare or rare_causes(design, profile, summary.years, split_minutes)
        marked = _mark_stores(marked, rare)
    return marked


def _add_rate_ranges(
    summary: DesignSummary, profile: ProfileSpec, rare: Iterable[RareCause]
) -> DesignSummary:
    """Add the intervals for uncertain rates, if the profile specifies that uncertainty."""
    rates = {
        cause: fault.every
        for cause, fault in profile.scaled_faults.items()
        if fault.every is not None and has_uncertain_rate(fault.every)
    }
    if not (summary.numbers and rates):
        return summary
    if summary.numbers[DOWNTIME.number].period == INCIDENT:
        rare = ()  # Incident mode has sampled them.
    undersampled = (
        UndersampledCause(cause.cause, cause.minutes, round(cause.faults_per_year * summary.years))
        for cause in rare
    )
    return add_uncertainty_ranges(summary, RateUncertainty(rates, tuple(undersampled)))


def rare_causes(
    design: DesignSpec, profile: ProfileSpec, years: float, minutes: float
) -> list[RareCause]:
    """Return the causes that a sample of ``years`` years may have missed, rarest first.

    Only causes that could add noticeably to ``minutes`` of annual downtime are included.
    """
    rare = []
    for cause, fault in profile.list_faults(design.sites):
        if fault.every is None:
            continue
        every_s = fault.every.mean_s
        if MIN_FAULTS_PER_TARGET * every_s <= years * YEAR_S:
            continue

        if targets := resolve_targets(fault, design):
            faults_per_year = (1 if fault.together else len(targets)) * YEAR_S / every_s
            max_minutes = min(
                faults_per_year * _mean_duration_s(fault, profile) / 60, MINUTES_PER_YEAR
            )
            rare.append(RareCause(cause, targets[0], every_s, max_minutes, faults_per_year))
    return sorted(
        (cause for cause in rare if cause.minutes > _MIN_DOWNTIME_SHARE * minutes),
        key=lambda cause: -cause.every_s,
    )


def _mean_duration_s(fault: FaultSpec, profile: ProfileSpec) -> float:
    """Return a fault's mean duration, including the response time if an operator must act."""
    if fault.lasts is not None:
        return fault.lasts.mean_s
    operators = profile.people
    if operators is None:
        return math.inf
    repair = (fault.fix or operators.fix) if fault.repaired_by == "crew" else operators.restart
    return operators.acknowledge.mean_s + repair.mean_s


def _mark_stores(summary: DesignSummary, rare: list[RareCause]) -> DesignSummary:
    """Explain why split brain and lost writes need more years. Their figures do not change."""
    if not rare:
        return summary

    numbers = _mark_store_means(summary.numbers)
    if not any(numbers[metric.number].lacks_rare_cause for metric in (SPLIT_BRAIN, WRITES_LOST)):
        return summary

    stores = {
        name: replace(harm, numbers=_mark_store_means(harm.numbers))
        for name, harm in summary.stores.items()
    }
    classes = dict(summary.seconds_by_class)
    if numbers[SPLIT_BRAIN.number].lacks_rare_cause:
        classes["split-brain"] = classes["split-brain"].mark(LACKS_RARE_CAUSE)
    return replace(
        summary,
        numbers=numbers,
        stores=stores,
        seconds_by_class=classes,
        too_few_for_stores=_explain_too_few(summary, rare[0], "split brain and lost writes"),
    )


def _mark_store_means(numbers: Mapping[str, Interval]) -> Numbers:
    marked = dict(numbers)
    for name, mean in numbers.items():
        # Incident mode samples every cause.
        if name.removesuffix("_with_unknown_rates") in _STORE_MEANS and mean.period != INCIDENT:
            marked[name] = mean.mark(LACKS_RARE_CAUSE)
    return marked


def _count_needed_runs(summary: DesignSummary, cause: RareCause) -> int:
    return math.ceil(cause.years * summary.runs / summary.years)


def _explain_too_few(summary: DesignSummary, cause: RareCause, harms: str) -> str:
    verb = " is" if summary.runs == 1 else "s are"
    return (
        f"{summary.runs:,} {summary.period}{verb} too few to estimate {harms}: "
        f"{cause.cause} affects {cause.target} only once in {format_seconds(cause.every_s)}, "
        f"so {_count_needed_runs(summary, cause):,} {summary.period}s are needed"
    )


def _mark_undersampled(
    summary: DesignSummary, rare: list[RareCause], *, has_stores: bool
) -> DesignSummary:
    """Flag a summary's means of downtime if they need more years, and explain why."""
    needed = _count_needed_runs(summary, rare[0])

    def mark(value: Interval) -> Interval:
        # Incident mode samples rare causes as often as any other.
        is_bounded = value.period == INCIDENT or value.allows_for_rare_causes
        return value if is_bounded else replace(value, needed=needed)

    marked = {name: mark(summary.numbers[name]) for name in DOWNTIME_METRICS}
    too_few = ""
    if marked[DOWNTIME.number].period != INCIDENT:
        harms = "the downtime, split brain and lost writes" if has_stores else "the downtime"
        too_few = _explain_too_few(summary, rare[0], harms)

    def mark_causes(causes: Numbers) -> Numbers:
        return causes | {
            cause.cause: mark(causes[cause.cause]) for cause in rare if cause.cause in causes
        }

    by_origin = dict(summary.harm_by_origin)
    if by_origin:
        by_origin[DOWNTIME.number] = mark_causes(by_origin[DOWNTIME.number])

    return replace(
        summary,
        numbers={**summary.numbers, **marked},
        harm_by_origin=by_origin,
        class_down_by_cause=mark_causes(summary.class_down_by_cause),
        downtime_by_cause=mark_causes(summary.downtime_by_cause),
        seconds_by_class={name: mark(value) for name, value in summary.seconds_by_class.items()},
        too_few=too_few,
    )
