"""The findings of a design, chosen and ranked by what they cost in an average year.

The annual estimate supplies each finding's share and frequency, and a trial supplies its cause.
Weaknesses that the estimate does not contain follow, without a frequency.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from operator import itemgetter
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.annual.harm import NEGLIGIBLE
from sengu.experiments.api.annual_table import formatter_for
from sengu.experiments.fmea.evaluator import FixEvaluator, Scenario
from sengu.experiments.fmea.examples import find_example
from sengu.experiments.fmea.findings import SHOWN, AnnualShare, Finding, describe_harm
from sengu.experiments.fmea.harm_groups import ANNUAL_HARMS, HarmGroup, group_incidents
from sengu.experiments.fmea.rates import RARE_PER_YEAR
from sengu.experiments.fmea.verdict import DesignVerdict, design_verdict
from sengu.experiments.fmea.weaknesses import explain_inherent, list_weaknesses, survey_placements
from sengu.experiments.results.wording import cause_label
from sengu.experiments.simulation.trials.quiet_minute import splits_without_faults
from sengu.experiments.study.analysis.materiality import ANNUAL_SHARE
from sengu.experiments.study.annual_study import estimate_year
from sengu.models.base.stores.cause import NO_CAUSE

if TYPE_CHECKING:
    from sengu.experiments.annual.estimate import YearlyTotal
    from sengu.experiments.annual.estimator import OnProgress
    from sengu.experiments.fmea.survey import FaultOutcome
    from sengu.experiments.simulation.trials.causes import HarmKind

_MEAN_EFFECTS: Final[Mapping[HarmKind, str]] = {
    "outage": "users are down for {} on average",
    "split brain": "two masters are writable for {} on average",
    "lost writes": "{} acknowledged writes are lost on average",
}

_Member = tuple[HarmGroup, Finding]


class Analysis(NamedTuple):
    """The verdict on a design, and its findings in the order in which they are printed.

    ``remainder`` is the share of each annual harm that no finding has: that of overlapping faults
    and of small causes.
    """

    verdict: DesignVerdict
    findings: list[Finding]
    remainder: Mapping[HarmKind, float]


def find_weaknesses(evaluator: FixEvaluator, outcomes: Sequence[FaultOutcome]) -> list[Finding]:
    """Return the weaknesses in a table of single faults, for all master placements."""
    moved = survey_placements(evaluator)
    return list_weaknesses(evaluator.design.spec, evaluator.profile, outcomes, moved)


def estimate_baseline(
    evaluator: FixEvaluator, on_progress: OnProgress = lambda share: None
) -> YearlyTotal | None:
    """Return the annual estimate of the unchanged design; None if it can have none."""
    design, profile, seed = evaluator.design.spec, evaluator.profile, evaluator.seeds.start
    if splits_without_faults(design):
        return None
    return estimate_year(
        design, profile, seed, on_progress=on_progress, map_over=evaluator.map_over
    )


def analyse(
    evaluator: FixEvaluator,
    outcomes: Sequence[FaultOutcome],
    weaknesses: Sequence[Finding],
    year: YearlyTotal | None,
) -> Analysis:
    """Explain an annual estimate, and add the other weaknesses. Without one, only they remain."""
    rated = []
    if year:
        evaluator.reuse_baseline(year)
        rated = [*_explain_year(year, evaluator)]
    design = evaluator.design
    verdict = design_verdict(design.spec, outcomes, weaknesses, rated, design.deployment)
    remainder = {
        harm: max(0.0, 1 - sum(each.annual.share_of(harm) for each in rated if each.annual))
        for harm, name in ANNUAL_HARMS.items()
        if year and year.mean_of(name)
    }
    return Analysis(verdict, rank_findings(weaknesses, rated, year), remainder)


def rank_findings(
    weaknesses: Sequence[Finding], rated: Sequence[Finding] = (), year: YearlyTotal | None = None
) -> list[Finding]:
    """Return one finding for each root cause: the costliest first, then those without a rate.

    The first `SHOWN` include the first flaw, the largest source of downtime and that of split
    brain. Among them, flaws precede the limits that sound designs share. A limit with a small part
    of the annual harm follows all flaws.
    """
    ranked = sorted(rated, key=lambda each: -each.annual.weighted_s if each.annual else 0)
    for weakness in sorted(weaknesses, key=lambda each: (not each.is_flaw, each.is_rare)):
        index = next((n for n, known in enumerate(ranked) if _covers(known, weakness)), None)
        if index is None:
            ranked.append(weakness)
        elif (known := ranked[index]).annual:
            members = {each.mode: each for each in (*known.outcomes, *weakness.outcomes)}
            ranked[index] = known._replace(others=tuple(members.values())[1:])
    least_s = ANNUAL_SHARE * sum(each.annual.weighted_s for each in rated if each.annual)

    def is_minor(finding: Finding) -> bool:
        return not (finding.is_flaw or (finding.annual and finding.annual.weighted_s >= least_s))

    ranked.sort(key=lambda finding: (finding.assumed, is_minor(finding)))
    flaws = [finding for finding in ranked if finding.is_flaw]
    required = [*flaws[:1], *(_select_main_sources(ranked, year) if year else ())]
    numbers = [*dict.fromkeys(map(ranked.index, (*required, *ranked)))]
    shown = sorted(
        numbers[:SHOWN],
        key=lambda number: (ranked[number].assumed, not ranked[number].is_flaw, number),
    )
    return [ranked[number] for number in (*shown, *sorted(numbers[SHOWN:]))]


def _covers(known: Finding, weakness: Finding) -> bool:
    """Return whether a weakness would only repeat a finding."""
    if weakness.inherent and not known.annual:
        return weakness.inherent == known.inherent
    is_as_bad = known.is_flaw >= weakness.is_flaw
    return bool(known.reason) and known.root_cause == weakness.root_cause and is_as_bad


def _select_main_sources(findings: Sequence[Finding], year: YearlyTotal) -> Iterator[Finding]:
    """Yield the finding with most of the largest source of downtime, and that of split brain."""
    for harm in ("outage", "split brain"):
        means = {fault.name: fault.mean_of(ANNUAL_HARMS[harm]) for fault in year.faults}
        parts = [
            ((means[group.source.name], group.amount), finding)
            for finding in findings
            if finding.annual
            for group in finding.annual.groups
            if group.harm == harm
        ]
        if parts and (harm == "outage" or not _is_negligible(harm, year)):
            yield max(parts, key=itemgetter(0))[1]


def _is_negligible(harm: HarmKind, year: YearlyTotal) -> bool:
    return year.mean_of(ANNUAL_HARMS[harm]) < NEGLIGIBLE[ANNUAL_HARMS[harm]]


def _explain_year(year: YearlyTotal, evaluator: FixEvaluator) -> Iterator[Finding]:
    """Yield a finding for each root cause of the annual harm."""
    totals = {harm: year.mean_of(name) for harm, name in ANNUAL_HARMS.items()}
    by_cause = defaultdict[object, list[_Member]](list)
    for group, finding in _explain_groups(year, evaluator):
        key = finding.root_cause if finding.reason else (group.harm, group.source.cause)
        by_cause[key].append((group, finding))
    for members in by_cause.values():
        finding = _merge(members, totals, evaluator)
        is_small = sum(group.amount for group, _ in members) < ANNUAL_SHARE * totals[finding.harm]
        if finding.reason or not (is_small or _is_negligible(finding.harm, year)):
            yield finding


def _explain_groups(year: YearlyTotal, evaluator: FixEvaluator) -> Iterator[_Member]:
    """Yield the groups that make up nearly all of each harm, each with the finding of its trial."""
    left = {harm: (1 - ANNUAL_SHARE) * year.mean_of(name) for harm, name in ANNUAL_HARMS.items()}
    if _is_negligible("lost writes", year):
        left["lost writes"] = 0.0
    for group in group_incidents(year):
        if left[group.harm] <= 0 or (example := find_example(group, year, evaluator)) is None:
            continue
        left[group.harm] -= group.amount
        outcome, harm = example.outcome, group.harm
        if example.shows_harm and outcome.reason_of(harm) == outcome.reason_of("split brain"):
            harm = "split brain"  # It includes the writes that it loses.
        finding = describe_harm(outcome, harm, evaluator.design.spec, example.placement)
        yield group, finding if example.shows_harm else finding._replace(reason=NO_CAUSE)


def _merge(
    members: Sequence[_Member], totals: Mapping[HarmKind, float], evaluator: FixEvaluator
) -> Finding:
    """Return the finding of some groups, named after the costliest, and tried with all seeds."""

    def rank(member: _Member) -> tuple[bool, float]:
        group, finding = member
        # The cause is the same. A severe case shows it best, and one without an earlier failover.
        clarity = 3**group.is_severe / 10 ** len(finding.placement.moves)
        return group.harm == finding.harm, clarity * group.amount

    (group, first), *_ = members = sorted(members, key=rank, reverse=True)
    annual = AnnualShare(tuple(group for group, _ in members), totals)
    if not first.reason:
        mean = formatter_for(ANNUAL_HARMS[group.harm])(group.amount / group.per_year)
        when = f"When {cause_label(group.source.cause)} occurs"
        effect = _MEAN_EFFECTS[group.harm].format(mean)
        return first._replace(when=when, effect=effect, annual=annual)
    design, mode = evaluator.design.spec, first.outcome.mode
    outcome = evaluator.replay(Scenario((), first.placement), [mode])[mode]
    is_timed = mode.lasts_ns not in (0, evaluator.lasts_ns) and len(mode.faults) == 1
    finding = describe_harm(outcome, first.harm, design, first.placement, with_duration=is_timed)
    is_frequent = annual.per_year >= RARE_PER_YEAR
    return finding._replace(
        annual=annual,
        inherent=explain_inherent(finding, design, is_frequent=is_frequent),
        rare_faults=() if is_frequent else (outcome.fault,),
    )
