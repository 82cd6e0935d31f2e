"""Estimate a profile from a team's records.

Host records give fault rates directly, as counts per host-year. Service records list only the
outages that users noticed, so the underlying fault rates depend on the design.
"""

import warnings
from collections import Counter, defaultdict
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import datetime
from math import sqrt
from statistics import median, mode
from typing import Final

from sengu.experiments.commands.learn.cause_keywords import NO_FAULT
from sengu.experiments.commands.learn.causes import CauseClassifier, quote_examples, states_cause
from sengu.experiments.commands.learn.fault_effects import InjectionResult, split_rate
from sengu.experiments.commands.learn.gamma_poisson import Prior, apportion_unclassified
from sengu.experiments.commands.learn.observation_period import (
    YEAR,
    ObservationPeriod,
    infer_period,
    merge_spans,
)
from sengu.experiments.commands.learn.outage import ObservedSpan, Outage, Records
from sengu.experiments.commands.learn.outage_tables import LOW_SEVERITY_MARK
from sengu.experiments.commands.learn.outage_thresholds import OutageThresholds, choose_thresholds
from sengu.experiments.commands.learn.rates import (
    Exposure,
    build_prior,
    compute_rate_per_year,
    estimate_duration,
    estimate_observed,
    estimate_unobserved,
)
from sengu.experiments.commands.learn.significance import describe_last_year, describe_trend
from sengu.experiments.commands.learn.yearly_counts import CauseCount
from sengu.experiments.phrases import capitalise_first
from sengu.experiments.results.formatting import format_seconds, short_number
from sengu.experiments.spec.errors import SpecError
from sengu.experiments.spec.profile import FaultSpec, ProfileSpec
from sengu.models.base.local_shell import quote
from sengu.models.base.spec.remarks import user_stacklevel
from sengu.sim.distributions import Distribution

_FAILED_FAILOVER_FACTOR: Final = 2.0
"""An outage longer than this multiple of the failover time, plus 60 s, is a failed failover."""

_MIN_UNNOTICED: Final = 2
"""Heuristic: one harmless fault in the records may have met another fault; this many have not."""

_MAX_NAMED_CAUSES: Final = 10
"""Heuristic: an error that names more causes is too long to read."""

Effects = Callable[[Mapping[str, FaultSpec]], Mapping[str, InjectionResult]]
YearlyCounter = Callable[[ProfileSpec, OutageThresholds], Mapping[str, CauseCount]]


@dataclass(frozen=True)
class LearningContext:
    """The inputs of the estimation, other than the records.

    Attributes:
        base: the name of the profile that supplies the values for which there are no records.
        profile: the base profile itself.
        fallback_faults: faults for the common causes that the base profile lacks.
        span: the ends of the observation period that the user gave.
        now: the latest possible time of a record.
        user_causes: the user's mapping from keywords to causes.
        counts: the number of hosts, sites and so on, by target group.
        design: the name of the design, if there is one.
        effects: measures the effect of faults on the design in its initial state.
        count_in_years: simulates whole years under a profile. For each cause, it counts the faults,
            and the outages.
    """

    base: str
    profile: ProfileSpec
    fallback_faults: Mapping[str, FaultSpec]
    span: ObservedSpan
    now: datetime
    user_causes: Mapping[str, str] = field(default_factory=dict)
    counts: Mapping[str, int] = field(default_factory=dict)
    design: str = ""
    effects: Effects | None = None
    count_in_years: YearlyCounter = lambda profile, thresholds: {}


@dataclass
class _ClassifiedOutages:
    """Outages grouped by cause."""

    known: dict[str, list[Outage]] = field(default_factory=lambda: defaultdict(list))
    unclassified: list[Outage] = field(default_factory=list)
    excluded: list[Outage] = field(default_factory=list)

    @property
    def fault_outages(self) -> list[Outage]:
        """The outages that were caused by a fault, in time order."""
        known = (outage for outages in self.known.values() for outage in outages)
        return sorted([*known, *self.unclassified], key=lambda outage: outage.start)

    @property
    def unrecognised(self) -> list[Outage]:
        """The unclassified outages that state a cause."""
        return [outage for outage in self.unclassified if states_cause(outage.what)]

    def filter_by_period(self, period: ObservationPeriod) -> _ClassifiedOutages:
        """Return only the outages in an observation period."""

        def select(outages: Iterable[Outage]) -> list[Outage]:
            return [outage for outage in outages if period.since <= outage.start < period.until]

        known = {
            cause: selected
            for cause, outages in self.known.items()
            if (selected := select(outages))
        }
        return _ClassifiedOutages(
            defaultdict(list, known), select(self.unclassified), select(self.excluded)
        )


def estimate_profile(records: Sequence[Records], context: LearningContext) -> ProfileSpec:
    """Estimate the profile from records; raise SpecError if they are ambiguous."""
    causes = CauseClassifier(context.profile.faults, context.user_causes, context.fallback_faults)
    service_records = [file for file in records if not file.machines]
    summary = list[str]()
    estimates = dict[str, FaultSpec]()
    if service_records:
        lines, estimates = _estimate_from_outages(service_records, causes, context)
        summary += lines
    if len(service_records) < len(records):
        lines, host_estimates = _estimate_from_hosts(
            [file for file in records if file.machines], causes, context
        )
        summary += lines
        estimates |= host_estimates
    summary += [f"{capitalise_first(note)}." for file in records for note in file.notes]
    faults = {
        cause: estimates.get(cause)
        or fault.model_copy(
            update={"source": f"not in your records; {context.base}: {fault.source}"}
        )
        for cause, fault in causes.faults.items()
    }
    people = context.profile.people
    if people is not None:
        people = people.model_copy(update={"source": f"{context.base}: {people.source}"})
    return ProfileSpec.model_construct(
        title="Estimated from our own outage records",
        description="\n".join(summary),
        faults=faults,
        people=people,
    )


def merge_overlapping(outages: Iterable[Outage]) -> list[Outage]:
    """Sort outages by time, and merge those that overlap, as pager alerts often do."""
    merged = list[Outage]()
    for outage in sorted(outages, key=lambda outage: outage.start):
        last = merged[-1] if merged else None
        if last is None or outage.start > (last.end or last.start):
            merged.append(outage)
        else:
            description = (
                last.what if outage.what in last.what else f"{last.what}; {outage.what}".strip("; ")
            )
            merged[-1] = replace(
                last, end=max(filter(None, (last.end, outage.end)), default=None), what=description
            )
    return merged


def _merge_by_host(outages: Iterable[Outage]) -> list[Outage]:
    """Merge the overlapping records of each host. Of those without a host, drop only copies."""
    by_host = defaultdict[object, list[Outage]](list)
    for outage in outages:
        host = outage.where.strip().casefold()
        by_host[host or (outage.start, outage.end, outage.what)].append(outage)

    merged = [*merge_overlapping(group) for group in by_host.values()]
    return sorted(merged, key=lambda outage: outage.start)


def _merge_records(records: Sequence[Records], context: LearningContext) -> list[Outage]:
    """Return the service's outages if there is a design, and else the faults of all hosts."""
    outages = [*file.outages for file in records]
    if context.effects is None:
        return _merge_by_host(outages)
    return merge_overlapping(outages)


def _describe_merging(records: Sequence[Records], context: LearningContext) -> Iterator[str]:
    """Yield notes on the records that were merged, and on overlapping ones that were not."""
    outages = _merge_records(records, context)
    if merged := sum(len(file.outages) for file in records) - len(outages):
        earlier = "an earlier one" if context.effects else "an earlier one at the same location"
        yield f"Merged {_format_count(merged, 'record')} that overlapped {earlier}."

    unplaced = [outage for outage in outages if not outage.where]
    if overlapping := len(unplaced) - len(merge_overlapping(unplaced)):
        yield (
            f"Counted {_format_count(overlapping, 'record')} separately that overlapped an earlier "
            "one; add a column named host to merge those of one host."
        )


def _classify(outages: Iterable[Outage], causes: CauseClassifier) -> _ClassifiedOutages:
    classified = _ClassifiedOutages()
    for outage in outages:
        try:
            cause = causes.classify(outage.what) or causes.classify(f"{outage.what} {outage.where}")
        except ValueError as error:
            raise SpecError(outage.place, 0, 0, str(error)) from None
        if cause == NO_FAULT:
            classified.excluded.append(outage)
        elif cause is None:
            classified.unclassified.append(outage)
        else:
            classified.known[cause].append(outage)
    return classified


def list_unclassified(records: Sequence[Records], context: LearningContext) -> list[Outage]:
    """Return the outages of the service that `estimate_profile` counts without a known cause."""
    service_records = [file for file in records if not file.machines]
    if not service_records:
        return []

    causes = CauseClassifier(context.profile.faults, context.user_causes, context.fallback_faults)
    recorded, _ = _select_outages(service_records, causes, context)
    return recorded.unclassified


def _select_outages(
    records: Sequence[Records], causes: CauseClassifier, context: LearningContext
) -> tuple[_ClassifiedOutages, ObservationPeriod]:
    """Return the outages in the observation period, and that period."""
    recorded = _classify(_merge_records(records, context), causes)

    starts = [outage.start for outage in recorded.fault_outages]
    try:
        period = infer_period(starts, context.span, context.now)
    except ValueError as error:
        raise SpecError("records", 0, 0, str(error)) from None
    return recorded.filter_by_period(period), period


def _estimate_from_outages(
    records: Sequence[Records], causes: CauseClassifier, context: LearningContext
) -> tuple[list[str], dict[str, FaultSpec]]:
    """Return a summary of the outages that users noticed, and the faults behind them."""
    recorded, period = _select_outages(records, causes, context)
    outages = recorded.fault_outages
    assumed = " (assumed; override with --since and --until)" if period.assumed else ""
    summary = [
        f"{_format_count(len(outages), 'outage')} in {period.years:.3g} years, "
        f"from {period}{assumed}."
    ]
    summary += _describe_merging(records, context)
    summary += filter(None, [describe_last_year(outages, period)])
    summary += filter(
        None, (describe_trend(cause, group, period) for cause, group in recorded.known.items())
    )
    summary += _describe_causes(recorded)
    summary += _describe_unclassified(recorded, has_design=context.effects is not None)
    if context.effects is None:
        return summary, dict(_estimate_without_design(recorded, causes, context, period))
    lines, estimates = _calibrate_to_design(recorded, causes, context, period)
    return [*summary, *lines], estimates


def _describe_causes(recorded: _ClassifiedOutages) -> Iterator[str]:
    """Yield each cause with its count and its commonest texts, so that the user can check them."""
    for cause, outages in sorted(recorded.known.items(), key=lambda item: -len(item[1])):
        number = _format_count(len(outages), "outage")
        yield f"Read as {cause}: {number} ({_quote_descriptions(outages)})."
    if recorded.known:
        yield "To correct a cause, add --cause 'WORDS=CAUSE'."


def _describe_unclassified(recorded: _ClassifiedOutages, *, has_design: bool) -> Iterator[str]:
    """Yield notes on outages that no fault caused, and on those with an unknown cause."""
    if recorded.excluded:
        examples = quote_examples([outage.what for outage in recorded.excluded])
        number = _format_count(len(recorded.excluded), "outage")
        yield f"{number} excluded as not caused by a host or network fault: {examples}."
    for mark, count in Counter(
        mark for outage in recorded.fault_outages for mark in LOW_SEVERITY_MARK.findall(outage.what)
    ).items():
        yield (
            f"{_format_count(count, 'outage')} marked {mark!r}: if users did not notice them, add"
            f" --cause {quote(f'{mark}={NO_FAULT}')}."
        )

    if has_design:
        yield from _describe_treatment(
            recorded.unclassified,
            "without a recognised cause",
            "distributed across all faults that cause outages",
        )
        return

    blank = [outage for outage in recorded.unclassified if not states_cause(outage.what)]
    yield from _describe_treatment(
        blank, "without a stated cause", "distributed across the recorded causes"
    )
    yield from _describe_treatment(
        recorded.unrecognised, "without a recognised cause", "left out, so the rates may be too low"
    )


def _describe_treatment(outages: Sequence[Outage], kind: str, treatment: str) -> Iterator[str]:
    """Yield a note on what was done with unclassified outages, if there are any."""
    if not outages:
        return

    subject = f"{_format_count(len(outages), 'outage')} {kind} ({_quote_descriptions(outages)})"
    verb = "was" if len(outages) == 1 else "were"
    advice = " Use --cause to assign a cause." if any(outage.what for outage in outages) else ""
    yield f"{subject} {verb} {treatment}.{advice}"


def _quote_descriptions(outages: Sequence[Outage]) -> str:
    return quote_examples([outage.what for outage in outages if outage.what]) or "no description"


def _describe_unexplained(
    recorded: _ClassifiedOutages, expected: Mapping[str, float], design: str
) -> Iterator[str]:
    """Yield a warning if recorded outages have causes that the design survives."""
    unexplained = (group for cause, group in recorded.known.items() if cause not in expected)
    if descriptions := [outage.what for group in unexplained for outage in group]:
        yield (
            f"In {design}, {quote_examples(descriptions)} alone would cause no outage: "
            "does the design match your system?"
        )


def _calibrate_to_design(
    recorded: _ClassifiedOutages,
    causes: CauseClassifier,
    context: LearningContext,
    period: ObservationPeriod,
) -> tuple[list[str], dict[str, FaultSpec]]:
    """Choose fault rates with which the design has as many outages as were recorded."""
    assert context.effects is not None
    effects = context.effects(causes.faults)
    thresholds = choose_thresholds(recorded.fault_outages, recorded.known, effects)
    expected = {
        cause: rate * period.years
        for cause, effect in effects.items()
        if (rate := _compute_outage_rate(causes.faults[cause], effect, thresholds.get_s(cause))) > 0
    }
    base_rate = sum(expected.values()) / period.years
    summary = [
        *thresholds.describe(context.design),
        f"Outages of {context.design} with the rates of {context.base}: "
        f"{short_number(base_rate)} a year.",
    ]
    summary += _describe_unexplained(recorded, expected, context.design)
    summary.append(
        "Assumed: users noticed every recorded outage. If the records list every fault, "
        "use --count instead of --design."
    )

    unnoticed = _list_unnoticed(recorded, effects)
    if len(unnoticed) >= _MIN_UNNOTICED:
        summary.append(
            f"That seems wrong: {len(unnoticed)} records are of {quote_examples(unnoticed)}, "
            f"where such a fault causes no outage in {context.design}."
        )
        warnings.warn(
            "the records include faults that users would not notice, so the rates are too high; "
            "give the count of hosts instead of the design",
            stacklevel=user_stacklevel(),
        )
    else:
        summary += _describe_missed_failovers(recorded, effects, context.design)

    lasts = {
        cause: estimate_duration(causes.faults[cause], outages, effects.get(cause))
        for cause, outages in recorded.known.items()
    }
    initial = {
        cause: effects[cause].expected_outages(
            lasts.get(cause) or causes.faults[cause].lasts, thresholds.get_s(cause)
        )
        for cause in {**recorded.known, **expected}
        if cause in effects
    }

    def estimate_rates(outages_per_round: Mapping[str, float]) -> dict[str, FaultSpec]:
        """Return each fault with its rate, given its outages if it hits each target once."""
        exposures = {
            cause: _compute_exposure(
                effects.get(cause), outages_per_round.get(cause, 0.0), period, context.design
            )
            for cause in {**recorded.known, **expected}
        }
        priors = {cause: build_prior(causes.faults[cause], exposures[cause]) for cause in expected}
        return _estimate_faults(recorded, causes.faults, exposures, priors, lasts, context.base)

    profile = context.profile.model_copy(update={"faults": causes.faults | estimate_rates(initial)})
    corrected = {
        cause: count.share * effects[cause].rate_factor
        for cause, count in context.count_in_years(profile, thresholds).items()
        if initial.get(cause) and count.differs_from(initial[cause] / effects[cause].rate_factor)
    }
    return summary, estimate_rates(initial | corrected)


def _estimate_faults(
    recorded: _ClassifiedOutages,
    faults: Mapping[str, FaultSpec],
    exposures: Mapping[str, Exposure],
    priors: Mapping[str, Prior],
    lasts: Mapping[str, Distribution | None],
    base: str,
) -> dict[str, FaultSpec]:
    """Estimate each cause that has an exposure: from its records, or else from its prior."""
    observed = {cause: len(group) for cause, group in recorded.known.items()}
    unclassified = len(recorded.unclassified)
    parts = apportion_unclassified(observed, priors, unclassified)

    estimates = {}
    for cause, exposure in exposures.items():
        fault = faults[cause]
        part = parts.get(cause, 0.0)
        if cause in observed:
            estimate = estimate_observed(fault, observed[cause], exposure, lasts[cause], part)
        else:
            estimate = estimate_unobserved(fault, exposure, base, part, unclassified)
        estimates[cause] = estimate
    return estimates


def _list_unnoticed(
    recorded: _ClassifiedOutages, effects: Mapping[str, InjectionResult]
) -> list[str]:
    """Return the place of each recorded fault that would not affect the design's users."""
    places = []
    for cause, outages in recorded.known.items():
        for outage in outages:
            place = outage.where or outage.what
            if cause in effects and effects[cause].is_harmless_at(place):
                places.append(place)
    return places


def _describe_missed_failovers(
    recorded: _ClassifiedOutages, effects: Mapping[str, InjectionResult], design: str
) -> Iterator[str]:
    """Yield a note on outages that lasted far longer than a simulated failover."""
    for cause, outages in recorded.known.items():
        effect = effects.get(cause)
        longer, expected_s = [], 0.0
        for outage in outages:
            failover_s = (
                effect.find_failover_time_s(outage.where or outage.what) if effect else None
            )
            if (
                failover_s
                and outage.lasted_s
                and outage.lasted_s > _FAILED_FAILOVER_FACTOR * failover_s + 60
            ):
                longer.append(outage.lasted_s)
                expected_s = max(expected_s, failover_s)
        if longer:
            yield (
                f"{_format_count(len(longer), 'outage')} from {cause} lasted "
                f"{format_seconds(median(longer))} (median), but {design} should recover in "
                f"{format_seconds(expected_s)}: the failover did not work. Investigate that first."
            )


def _compute_exposure(
    effect: InjectionResult | None, outages_per_round: float, period: ObservationPeriod, design: str
) -> Exposure:
    """Return the exposure of a fault, from its effect on the design's users."""
    if effect is None or not outages_per_round:
        description = f"in {design}, such a fault alone causes no outage"
        return Exposure(period.years, effect.rate_factor if effect else 1.0, description)
    one_in = effect.rate_factor / outages_per_round
    subject = f"one in {short_number(one_in)} such faults" if one_in > 1.05 else "each such fault"
    return Exposure(period.years, outages_per_round, f"{subject} causes an outage in {design}")


def _compute_outage_rate(fault: FaultSpec, effect: InjectionResult, min_outage_s: float) -> float:
    """Return the number of outages per year that the fault causes at the base profile's rate."""
    return compute_rate_per_year(fault) * effect.expected_outages(fault.lasts, min_outage_s)


def _estimate_without_design(
    recorded: _ClassifiedOutages,
    causes: CauseClassifier,
    context: LearningContext,
    period: ObservationPeriod,
) -> Iterator[tuple[str, FaultSpec]]:
    """Estimate fault rates without a design: each fault is assumed to cause an outage.

    Outages that state no cause are distributed over the recorded causes, in proportion. Those
    with an unrecognised cause are left out: they are probably of another kind.
    """
    _require_known_causes(recorded)
    known = sum(map(len, recorded.known.values()))
    blank = len(recorded.unclassified) - len(recorded.unrecognised)

    for cause, outages in recorded.known.items():
        fault = causes.faults[cause]
        targets = _count_targets(fault, outages, context)
        description = f"of {targets} {fault.on if isinstance(fault.on, str) else 'targets'}"
        exposure = Exposure(period.years, targets, description)
        if fault.together:
            exposure = exposure._replace(description="of all targets together")
        elif fault.on == "site-paths":
            exposure = _count_link_faults(fault, exposure)
        lasts = estimate_duration(fault, outages, None)
        attributed = blank * len(outages) / known
        yield cause, estimate_observed(fault, len(outages), exposure, lasts, attributed)


def _require_known_causes(recorded: _ClassifiedOutages) -> None:
    """Raise SpecError if too few causes are recognised to count the faults."""
    unrecognised = recorded.unrecognised
    recognised = len(recorded.excluded) + sum(map(len, recorded.known.values()))
    if len(unrecognised) > recognised:
        texts = [outage.what for outage in unrecognised]
        commonest = quote(f"{mode(texts)}=CAUSE")
        raise SpecError(
            unrecognised[0].place,
            0,
            0,
            f"{len(texts)} of {len(texts) + recognised} stated causes are not recognised "
            f"({quote_examples(texts, _MAX_NAMED_CAUSES)}); map each with --cause {commonest}, "
            f"where CAUSE is a fault such as zone-cut or host-crash, or {NO_FAULT} to exclude it. "
            "Or add --design my-design.yaml if users noticed every recorded outage",
        )

    if recorded.unclassified and not recorded.known:
        raise SpecError(
            recorded.unclassified[0].place,
            0,
            0,
            f"no outage has a known cause ({_quote_descriptions(recorded.unclassified)}); "
            "write one such as 'host crash' in a column named cause, "
            "or add --design my-design.yaml if users noticed every recorded outage",
        )


def _count_link_faults(fault: FaultSpec, links: Exposure) -> Exposure:
    """Correct the exposure of the links between sites: a site that is cut off is one record."""
    pairs = links.outages_per_round
    sites = [f"site {number}" for number in range(round(0.5 + sqrt(0.25 + 2 * pairs)))]
    parts = list(split_rate(fault, sites))
    if all(part.on != "sites" for part, _ in parts):
        return links

    faults = sum(share * (len(sites) if part.on == "sites" else pairs) for part, share in parts)
    description = f"{links.description}, where a site that is cut off counts once"
    return Exposure(links.years, faults, description)


def _count_targets(fault: FaultSpec, outages: Sequence[Outage], context: LearningContext) -> int:
    if fault.together:
        return 1
    if not isinstance(fault.on, str):
        return len(fault.on)
    sites = context.counts.get("sites", 0)
    count = context.counts.get(fault.on) or (
        sites * (sites - 1) // 2 if fault.on == "site-paths" else 0
    )
    if not count:
        group = "sites" if fault.on == "site-paths" else fault.on
        raise SpecError(
            outages[0].place,
            0,
            0,
            f"the rate of {quote_examples([outages[0].what])} depends on how many {group} you "
            "have; add --design my-design.yaml if users noticed every recorded outage, "
            f"or --count {group}=3 if the records list every fault",
        )
    return count


def _estimate_from_hosts(
    records: Sequence[Records], causes: CauseClassifier, context: LearningContext
) -> tuple[list[str], dict[str, FaultSpec]]:
    """Return a summary of the hosts' own records, and their crash rates."""
    hostnames = sorted({*file.machines for file in records})
    since, until = context.span.since or datetime.min, context.span.until or datetime.max
    down = (
        outage
        for name in hostnames
        for outage in merge_overlapping(_list_host_outages(name, records))
    )
    classified = _classify((outage for outage in down if since <= outage.start < until), causes)
    spans = [
        (max(span.since or context.now, since), min(span.until or context.now, until))
        for name in hostnames
        for span in merge_spans([file.machines[name] for file in records if name in file.machines])
    ]
    years = sum(max(0.0, (end - start) / YEAR) for start, end in spans)
    if not years:
        raise SpecError("records", 0, 0, "the host records cover no time")
    crash = causes.classify("host crash") or ""
    hosts = _format_count(len(hostnames), "host")
    crashes = _format_count(len(classified.known.get(crash, ())), "crash", "es")
    summary = [f"{crashes} in {years:.3g} years of {hosts}."]
    exposure = Exposure(years, 1.0, f"of {hosts}{' together' * (len(hostnames) > 1)}")
    faults = {
        cause: estimate_observed(
            causes.faults[cause],
            len(outages),
            exposure,
            estimate_duration(causes.faults[cause], outages, None),
        )
        for cause, outages in classified.known.items()
    }
    if crash not in faults and causes.faults[crash].every is not None:
        faults[crash] = estimate_unobserved(causes.faults[crash], exposure, context.base)
    return summary, faults


def _list_host_outages(hostname: str, records: Sequence[Records]) -> Iterator[Outage]:
    return (outage for file in records for outage in file.outages if outage.where == hostname)


def _format_count(number: int, noun: str, suffix: str = "s") -> str:
    return f"{number} {noun}{'' if number == 1 else suffix}"
