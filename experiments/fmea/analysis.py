"""The findings of a design, chosen and ranked by what they cost in an average year.

A finding is the annual incidents of one fault that have the same severity, cause and data store,
with their share and frequency. A trial supplies its example and its cause. Of several faults with
the same cause, only the costliest is a finding.
Weaknesses that the estimate does not contain follow, without a frequency.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from operator import itemgetter
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.annual.harm import NEGLIGIBLE
from sengu.experiments.api.annual_table import formatter_for
from sengu.experiments.fmea.clauses import describe_any
from sengu.experiments.fmea.evaluator import FixEvaluator, Scenario
from sengu.experiments.fmea.examples import SIMILAR, Example, find_example
from sengu.experiments.fmea.fault import Fault
from sengu.experiments.fmea.findings import (
    SHOWN,
    AnnualShare,
    Finding,
    describe_harm,
    is_lost_by_split_brain,
)
from sengu.experiments.fmea.harm_groups import ANNUAL_HARMS, HarmGroup, group_incidents
from sengu.experiments.fmea.rates import RARE_PER_YEAR
from sengu.experiments.fmea.verdict import DesignVerdict, design_verdict
from sengu.experiments.fmea.weaknesses import explain_inherent, list_weaknesses, survey_placements
from sengu.experiments.results.wording import cause_label
from sengu.experiments.simulation.trials.quiet_minute import splits_without_faults
from sengu.experiments.simulation.trials.trial import list_targets
from sengu.experiments.spec.phrases import join_first
from sengu.experiments.study.analysis.materiality import ANNUAL_SHARE, MANY_WRITES
from sengu.experiments.study.annual_study import estimate_year
from sengu.models.base.stores.cause import NO_CAUSE

if TYPE_CHECKING:
    from sengu.experiments.annual.estimate import YearlyTotal
    from sengu.experiments.annual.estimator import OnProgress
    from sengu.experiments.fmea.survey import FaultOutcome
    from sengu.experiments.simulation.trials.causes import HarmKind
    from sengu.models.assembly.design.design import DesignSpec

_MEAN_EFFECTS: Final[Mapping[HarmKind, str]] = {
    "outage": "users are down for {} on average",
    "split brain": "two masters are writable for {} on average",
    "lost writes": "{} acknowledged writes are lost on average",
}


class Analysis(NamedTuple):
    """The verdict on a design, and its findings in the order in which they are printed."""

    verdict: DesignVerdict
    findings: list[Finding]


class _Explanation(NamedTuple):
    """Some annual incidents, a trial that reproduces one of them, and the finding of both."""

    annual: AnnualShare
    example: Example
    finding: Finding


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
    on_progress: OnProgress = lambda share: None,
) -> Analysis:
    """Explain an annual estimate, and add the other weaknesses. Without one, only they remain."""
    rated = []
    if year:
        evaluator.reuse_baseline(year)
        rated = _explain_year(year, evaluator, on_progress)
    design = evaluator.design
    verdict = design_verdict(design.spec, outcomes, weaknesses, rated, design.deployment)
    return Analysis(verdict, rank_findings(weaknesses, rated))


def rank_findings(weaknesses: Sequence[Finding], rated: Sequence[Finding] = ()) -> list[Finding]:
    """Return one finding for each root cause: the costliest first, then those without a rate.

    The first `SHOWN` include a flaw, and the largest source of each harm that matters. A limit
    with a small part of the annual harm gives its place among them to any flaw.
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
    main = dict(_select_main_sources(ranked))
    if "lost writes" in main and is_minor(main["lost writes"]):
        del main["lost writes"]
    required = [*main.values(), *flaws[:1]]
    if not any(finding.is_flaw for finding in main.values()):
        required[:0] = flaws[:1]
    numbers = [*dict.fromkeys(map(ranked.index, (*required, *ranked)))]
    shown = sorted(
        numbers[:SHOWN],
        key=lambda number: (ranked[number].assumed, not ranked[number].annual, number),
    )
    return [ranked[number] for number in (*shown, *sorted(numbers[SHOWN:]))]


def _covers(known: Finding, weakness: Finding) -> bool:
    """Return whether a weakness would only repeat a finding."""
    if weakness.inherent and not known.annual:
        return weakness.inherent == known.inherent
    is_lossier = known.outcome.writes_lost < MANY_WRITES <= weakness.outcome.writes_lost
    if is_lossier and weakness.annual and weakness.annual.group.harm == "lost writes":
        return False
    is_as_bad = known.is_flaw >= weakness.is_flaw
    return bool(known.reason) and known.root_cause == weakness.root_cause and is_as_bad


def _select_main_sources(findings: Sequence[Finding]) -> Iterator[tuple[HarmKind, Finding]]:
    """Yield downtime and each other harm that is not negligible, with its largest finding."""
    for harm in ANNUAL_HARMS:
        amounts = [
            (annual.amounts[harm], finding)
            for finding in findings
            if (annual := finding.annual) and harm in annual.amounts
            if harm == "outage" or not _is_negligible(harm, annual.totals)
        ]
        if amounts:
            yield harm, max(amounts, key=itemgetter(0))[1]


def _is_negligible(harm: HarmKind, totals: Mapping[HarmKind, float]) -> bool:
    return totals[harm] < NEGLIGIBLE[ANNUAL_HARMS[harm]]


def _explain_year(
    year: YearlyTotal, evaluator: FixEvaluator, on_progress: OnProgress
) -> list[Finding]:
    """Return a finding for each cause of the groups that make up nearly all of each harm."""
    totals = {harm: year.mean_of(name) for harm, name in ANNUAL_HARMS.items()}
    groups = _select_groups(year, totals)
    explanations = []
    for done, group in enumerate(groups):
        on_progress(done / len(groups))
        if example := find_example(group, year, evaluator):
            explanations.append(_explain(AnnualShare(group, totals), example, evaluator))
    distinct: list[_Explanation] = []
    for explanation in _merge_targets(explanations, evaluator):
        if not explanation.finding.reason:
            if _is_notable(explanation.annual):
                distinct.append(explanation)
        elif not _absorb(distinct, explanation, evaluator):
            # One seed has shown a new cause. The worst of all seeds may still have a known one.
            confirmed = _replay_all_seeds(explanation, evaluator)
            if not _absorb(distinct, confirmed, evaluator):
                distinct.append(confirmed)
    return [explanation.finding for explanation in distinct]


def _is_notable(annual: AnnualShare) -> bool:
    harm = annual.group.harm
    return annual.share_of(harm) >= ANNUAL_SHARE and not _is_negligible(harm, annual.totals)


def _select_groups(year: YearlyTotal, totals: Mapping[HarmKind, float]) -> list[HarmGroup]:
    """Return the groups that make up nearly all of each harm.

    The cut-off does not separate similar targets of a fault that has a notable share.
    """
    left = {harm: (1 - ANNUAL_SHARE) * total for harm, total in totals.items()}
    if _is_negligible("lost writes", totals):
        left["lost writes"] = 0.0
    families = defaultdict[object, list[float]](list)
    selected = []
    for group in group_incidents(year):
        amounts = families[group.family]
        similar = sum(amount for amount in amounts if amount <= SIMILAR * group.amount)
        if left[group.harm] > 0 or similar >= ANNUAL_SHARE * totals[group.harm]:
            left[group.harm] -= group.amount
            amounts.append(group.amount)
            selected.append(group)
    return selected


def _merge_targets(
    explanations: Iterable[_Explanation], evaluator: FixEvaluator
) -> list[_Explanation]:
    """Join those that differ only in their targets; within each harm, the costliest comes first."""
    merged: dict[object, _Explanation] = {}
    for each in explanations:
        key = _identify(each, evaluator.design.spec)
        merged[key] = _join(merged[key], each, evaluator) if key in merged else each
    harms = [*ANNUAL_HARMS]
    return sorted(
        merged.values(),
        key=lambda each: (harms.index(each.annual.group.harm), -each.annual.weighted_s),
    )


def _identify(explanation: _Explanation, design: DesignSpec) -> tuple[object, ...]:
    """Return a key that is equal for the same fault, severity, cause and data stores."""
    annual, _, finding = explanation
    if not finding.reason:
        return annual.group.family, annual.group.targets
    return annual.group.family, finding.root_cause, _name_stores(finding, design)


def _name_stores(finding: Finding, design: DesignSpec) -> frozenset[str]:
    """Return the data stores of a finding; the shards of a cluster count as one."""
    stores = finding.stores
    return frozenset(name for name in design.used_stores if stores & {*design.parts_of(name)})


def _join(first: _Explanation, second: _Explanation, evaluator: FixEvaluator) -> _Explanation:
    """Add up two explanations. The first gives the example, unless only the second is a flaw."""
    if second.finding.is_flaw and not first.finding.is_flaw:
        first, second = second, first
    annual = first.annual._replace(others=(*first.annual.others, *second.annual.groups))
    return _explain(annual, first.example, evaluator)


def _absorb(distinct: list[_Explanation], new: _Explanation, evaluator: FixEvaluator) -> bool:
    """Return whether ``new`` only repeats a known cause, and add it to one of the same fault.

    The largest source of a harm is no repetition, and neither is a notable harm to another store.
    """
    design = evaluator.design.spec
    alike = [known for known in distinct if _covers(known.finding, new.finding)]
    for index, known in enumerate(distinct):
        is_same = _identify(known, design) == _identify(new, design) or _loses(known, new)
        if is_same and _covers(known.finding, new.finding):
            distinct[index] = _join(known, new, evaluator)
            return True
    if not (alike and any(new.annual.group.harm in known.annual.amounts for known in distinct)):
        return False
    stores = {store for known in alike for store in _name_stores(known.finding, design)}
    return _name_stores(new.finding, design) <= stores or not _is_notable(new.annual)


def _loses(split: _Explanation, loss: _Explanation) -> bool:
    """Return whether lost writes come from the fault, targets and stores of a split brain."""
    cause, harm, is_severe = split.annual.group.family
    return (
        harm == "split brain"
        and loss.annual.group.family == (cause, "lost writes", is_severe)
        and {*loss.annual.targets} <= {*split.annual.targets}
        and loss.finding.stores <= split.finding.stores
    )


def _replay_all_seeds(explanation: _Explanation, evaluator: FixEvaluator) -> _Explanation:
    annual, example, _ = explanation
    mode = example.outcome.mode
    outcome = evaluator.replay(Scenario((), example.placement), [mode])[mode]
    return _explain(annual, example._replace(outcome=outcome), evaluator)


def _explain(annual: AnnualShare, example: Example, evaluator: FixEvaluator) -> _Explanation:
    annual = annual._replace(event=_describe_event(annual, evaluator))
    return _Explanation(annual, example, _describe_group(annual, example, evaluator))


def _describe_event(annual: AnnualShare, evaluator: FixEvaluator) -> str:
    """Describe the profile's fault on all targets of a finding, whichever its example has."""
    source = annual.group.source
    texts = [text for target in annual.targets for text in target.split(", ")]
    if (spec := evaluator.profile.faults.get(source.cause)) is None:
        return f"planned work on {join_first(texts)}"
    names = list_targets(evaluator.design.spec)
    faults = [Fault.resolve(spec.fault, text, names) for text in texts]
    if len(texts) > len(annual.targets):  # One fault affects them all.
        faults = [Fault(spec.fault, "group", tuple(texts))]
    return describe_any(faults, is_partial=len(source.exposed_hosts) > 1)


def _describe_group(annual: AnnualShare, example: Example, evaluator: FixEvaluator) -> Finding:
    """Return a group as a finding, with the effect and the cause of its example."""
    design, group, (outcome, placement, shows_harm) = evaluator.design.spec, annual.group, example
    harm, mode = group.harm, outcome.mode
    if not shows_harm:
        mean = formatter_for(ANNUAL_HARMS[harm])(group.amount / group.per_year)
        return describe_harm(outcome, harm, design, placement)._replace(
            when=f"When {cause_label(group.source.cause)} occurs",
            effect=_MEAN_EFFECTS[harm].format(mean),
            reason=NO_CAUSE,
            annual=annual,
        )
    if harm == "lost writes" and is_lost_by_split_brain(outcome):
        harm = "split brain"  # It includes the writes that it loses.
    is_timed = mode.lasts_ns not in (0, evaluator.lasts_ns) and len(mode.faults) == 1
    finding = describe_harm(outcome, harm, design, placement, with_duration=is_timed)
    is_frequent = annual.per_year >= RARE_PER_YEAR
    return finding._replace(
        annual=annual,
        inherent=explain_inherent(finding, design, is_frequent=is_frequent),
        rare_faults=() if is_frequent else (outcome.fault,),
    )
