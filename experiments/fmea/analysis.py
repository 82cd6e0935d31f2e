"""The findings of a design, chosen and ranked by what they cost in an average year.

A finding is the annual incidents of one fault that have the same severity, cause and data store,
with their share and frequency. A trial supplies its example and its cause. If none shows the harm,
a replay of the estimate's own incident gives the cause. Faults with the same cause are one finding,
which the costliest leads. Two overlapping faults with a major share are a finding too.
Weaknesses that the estimate does not contain follow, without a frequency.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.api.annual_table import formatter_for
from sengu.experiments.fmea.annual_share import AnnualShare
from sengu.experiments.fmea.clauses import describe_any
from sengu.experiments.fmea.evaluator import FixEvaluator, Scenario
from sengu.experiments.fmea.examples import SIMILAR, Example, find_example
from sengu.experiments.fmea.fault import Fault
from sengu.experiments.fmea.finding_builder import describe_harm
from sengu.experiments.fmea.findings import Finding
from sengu.experiments.fmea.harm_groups import (
    ANNUAL_HARMS,
    HarmGroup,
    group_incidents,
    is_negligible,
)
from sengu.experiments.fmea.harm_rules import is_lost_by_split_brain
from sengu.experiments.fmea.incident_causes import IncidentCauses
from sengu.experiments.fmea.pair_examples import find_pair_example
from sengu.experiments.fmea.ranking import covers, explains, is_example_for, rank_findings
from sengu.experiments.fmea.rates import RARE_PER_YEAR, FaultRates
from sengu.experiments.fmea.verdict import DesignVerdict, design_verdict
from sengu.experiments.fmea.weaknesses import explain_inherent, list_weaknesses, survey_placements
from sengu.experiments.fmea.worst_loss import FatalLoss, find_worst_loss
from sengu.experiments.results.wording import cause_label
from sengu.experiments.simulation.trials.quiet_minute import splits_without_faults
from sengu.experiments.simulation.trials.trial import list_targets
from sengu.experiments.spec.phrases import join_first
from sengu.experiments.study.analysis.materiality import ANNUAL_SHARE
from sengu.experiments.study.annual_study import estimate_year
from sengu.models.base.stores.cause import NO_CAUSE

if TYPE_CHECKING:
    from sengu.experiments.annual.estimate import YearlyTotal
    from sengu.experiments.annual.estimator import OnProgress
    from sengu.experiments.annual.sources import IncidentSource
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
    """Some annual incidents, a trial that reproduces one of them, and the finding of both.

    ``repeats`` are the incidents of other faults with the same cause.
    """

    annual: AnnualShare
    example: Example
    finding: Finding
    repeats: tuple[AnnualShare, ...] = ()

    @property
    def priority(self) -> tuple[bool, bool, bool]:
        """A sort key that is greater for the example to keep."""
        return self.example.is_required, self.example.shows_harm, self.finding.is_flaw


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
    design = evaluator.design
    groups = group_incidents(year) if year else []
    loss = find_worst_loss(design.spec, evaluator.profile, weaknesses, groups)
    rated = []
    if year:
        evaluator.reuse_baseline(year)
        explanations = [*_explain_groups(year, groups, loss, evaluator, on_progress)]
        explanations = _replay_incidents(explanations, year, evaluator)
        rated = _merge_causes(explanations, evaluator)
    verdict = design_verdict(design.spec, outcomes, weaknesses, rated, design.deployment)
    findings = rank_findings(weaknesses, rated, loss.finding if loss else None)
    rates = FaultRates(design.spec, evaluator.profile)
    return Analysis(verdict, [_add_source(finding, rates) for finding in findings])


def _add_source(finding: Finding, rates: FaultRates) -> Finding:
    """Name the profile's fault behind a weakness whose own share of the year is not known."""
    if finding.sources or len(finding.outcome.mode.faults) > 1:
        return finding
    return finding._replace(part_of=rates.name_source(finding.fault))


def _explain_groups(
    year: YearlyTotal,
    groups: Sequence[HarmGroup],
    loss: FatalLoss | None,
    evaluator: FixEvaluator,
    on_progress: OnProgress,
) -> Iterator[_Explanation]:
    """Explain the groups that make up nearly all of each harm, and that of the worst loss."""
    totals = {harm: year.mean_of(name) for harm, name in ANNUAL_HARMS.items()}
    selected = _select_groups(groups, totals, loss.group if loss else None)
    for done, group in enumerate(selected):
        on_progress(done / len(selected))
        find = find_pair_example if group.pairs else find_example
        if example := find(group, year, evaluator):
            if loss and group is loss.group:
                example = loss.choose_example(example)
            yield _explain(AnnualShare(group, totals), example, evaluator)


def _replay_incidents(
    explanations: Sequence[_Explanation], year: YearlyTotal, evaluator: FixEvaluator
) -> list[_Explanation]:
    """Take the causes that no trial shows from the estimate, if their harm is notable."""
    unexplained = [each.annual for each in explanations if not each.finding.reason]
    harms = {annual.group.harm for annual in unexplained}
    notable = {harm for harm in harms if _is_notable(unexplained, harm)}
    causes = IncidentCauses(year, evaluator)

    completed = []
    for explanation in explanations:
        group = explanation.annual.group
        if explanation.finding.reason or group.harm not in notable:
            completed.append(explanation)
        else:
            example = explanation.example._replace(incident=causes.explain(group))
            completed.append(_explain(explanation.annual, example, evaluator))
    return completed


def _merge_causes(explanations: Iterable[_Explanation], evaluator: FixEvaluator) -> list[Finding]:
    """Return a finding for each distinct cause."""
    distinct: list[_Explanation] = []
    for explanation in _merge_targets(explanations, evaluator):
        if explanation.finding.known_cause and _absorb(distinct, explanation, evaluator):
            continue
        if not explanation.finding.reason:
            distinct.append(explanation)
            continue

        # One seed has shown a new cause. The worst of all seeds may still have a known one.
        confirmed = _replay_all_seeds(explanation, evaluator)
        if not _absorb(distinct, confirmed, evaluator):
            distinct.append(confirmed)

    findings = []
    for each in distinct:
        finding = each.finding._replace(repeats=each.repeats)
        if finding.reason or _is_notable(finding.shares, each.annual.group.harm):
            findings.append(finding)
    return findings


def _is_notable(shares: Sequence[AnnualShare], harm: HarmKind) -> bool:
    """Return whether some incidents together are a notable part of a harm that matters."""
    combined = sum(share.share_of(harm) for share in shares)
    return combined >= ANNUAL_SHARE and not is_negligible(harm, shares[0].totals)


def _select_groups(
    groups: Iterable[HarmGroup], totals: Mapping[HarmKind, float], required: HarmGroup | None
) -> list[HarmGroup]:
    """Return the groups that make up nearly all of each harm, and the ``required`` one.

    The cut-off does not separate similar targets of a fault that has a notable share.
    """
    left = {harm: (1 - ANNUAL_SHARE) * total for harm, total in totals.items()}
    if is_negligible("lost writes", totals):
        left["lost writes"] = 0.0
    families = defaultdict[object, list[float]](list)
    selected = []
    for group in groups:
        amounts = families[group.family]
        similar = sum(amount for amount in amounts if amount <= SIMILAR * group.amount)
        is_similar = similar >= ANNUAL_SHARE * totals[group.harm]
        if left[group.harm] > 0 or is_similar or group is required:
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
    annual = explanation.annual
    finding = explanation.finding
    if not finding.known_cause:
        return annual.group.family, annual.group.targets
    return annual.group.family, finding.root_cause, _name_stores(finding, design)


def _name_stores(finding: Finding, design: DesignSpec) -> frozenset[str]:
    """Return the data stores of a finding; the shards of a cluster count as one."""
    stores = finding.stores
    return frozenset(name for name in design.used_stores if stores & {*design.parts_of(name)})


def _join(first: _Explanation, second: _Explanation, evaluator: FixEvaluator) -> _Explanation:
    """Add up two explanations. The first gives the example, unless the second's takes priority."""
    if second.priority > first.priority:
        first, second = second, first
    annual = first.annual._replace(others=(*first.annual.others, *second.annual.groups))
    joined = _explain(annual, first.example, evaluator)
    return joined._replace(repeats=(*first.repeats, *second.repeats))


def _absorb(distinct: list[_Explanation], new: _Explanation, evaluator: FixEvaluator) -> bool:
    """Add ``new`` to a known explanation with the same cause; return whether there is one."""
    design = evaluator.design.spec
    for index, known in enumerate(distinct):
        is_same = _identify(known, design) == _identify(new, design) or _loses(known, new)
        if is_same and covers(known.finding, new.finding):
            distinct[index] = _join(known, new, evaluator)
            return True

    index_of_cause = _find_repeated(distinct, new, design)
    if index_of_cause is None:
        return False

    known = distinct[index_of_cause]
    repeats = (*known.repeats, new.annual)
    if known.finding.incident and is_example_for(known.finding, new.finding):
        example = _replay_all_seeds(new, evaluator).example
        known = _explain(known.annual, example, evaluator)
    distinct[index_of_cause] = known._replace(repeats=repeats)
    return True


def _find_repeated(
    distinct: Sequence[_Explanation], new: _Explanation, design: DesignSpec
) -> int | None:
    """Return the index of the explanation whose cause another fault repeats, if there is one.

    Two overlapping faults are no repetition, and neither is a notable harm to another store.
    """
    if new.finding.is_pair:
        return None

    is_alike = explains if new.example.is_required else covers
    alike = [index for index, known in enumerate(distinct) if is_alike(known.finding, new.finding)]
    stores = _name_stores(new.finding, design)
    for index in alike:
        if stores <= _name_stores(distinct[index].finding, design):
            return index
    is_notable = _is_notable([new.annual], new.annual.group.harm)
    return alike[0] if alike and not is_notable else None


def _loses(split: _Explanation, loss: _Explanation) -> bool:
    """Return whether lost writes come from the fault, targets and stores of a split brain."""
    causes, harm, is_severe = split.annual.group.family
    return (
        harm == "split brain"
        and loss.annual.group.family == (causes, "lost writes", is_severe)
        and {*loss.annual.targets} <= {*split.annual.targets}
        and loss.finding.stores <= split.finding.stores
    )


def _replay_all_seeds(explanation: _Explanation, evaluator: FixEvaluator) -> _Explanation:
    example = explanation.example
    mode = example.outcome.mode
    outcome = evaluator.replay(Scenario((), example.placement), [mode])[mode]
    return _explain(explanation.annual, example._replace(outcome=outcome), evaluator)


def _explain(annual: AnnualShare, example: Example, evaluator: FixEvaluator) -> _Explanation:
    annual = _describe_events(annual, evaluator)
    return _Explanation(annual, example, _describe_group(annual, example, evaluator))


def _describe_events(annual: AnnualShare, evaluator: FixEvaluator) -> AnnualShare:
    """Describe the profile's fault on all targets of a finding, whichever its example has."""
    event = _describe_source(annual.group.source, annual.targets, evaluator)
    if not (pairs := annual.group.pairs):
        return annual._replace(event=event)
    targets = sorted({pair.second.target for group in annual.groups for pair in group.pairs})
    second_event = _describe_source(pairs[0].second, targets, evaluator)
    return annual._replace(event=event, second_event=second_event)


def _describe_source(
    source: IncidentSource, targets: Sequence[str], evaluator: FixEvaluator
) -> str:
    texts = [text for target in targets for text in target.split(", ")]
    if (spec := evaluator.profile.faults.get(source.cause)) is None:
        return f"planned work on {join_first(texts)}"
    names = list_targets(evaluator.design.spec)
    faults = [Fault.resolve(spec.fault, text, names) for text in texts]
    if len(texts) > len(targets):  # One fault affects them all.
        faults = [Fault(spec.fault, "group", tuple(texts))]
    elif spec.fault == "partition" and {*texts} <= {*evaluator.design.spec.sites}:
        faults = [fault._replace(sort="site") for fault in faults]
    return describe_any(faults, is_partial=len(source.exposed_hosts) > 1)


def _describe_group(annual: AnnualShare, example: Example, evaluator: FixEvaluator) -> Finding:
    """Return a group as a finding, with the effect and the cause of its example."""
    design = evaluator.design.spec
    outcome = example.outcome
    placement = example.placement
    group = annual.group
    harm = group.harm
    mode = outcome.mode
    if not example.shows_harm:
        mean = formatter_for(ANNUAL_HARMS[harm])(group.amount / group.per_year)
        return describe_harm(outcome, harm, design, placement)._replace(
            when=f"When {' and then '.join(map(cause_label, group.causes))} occurs",
            effect=_MEAN_EFFECTS[harm].format(mean),
            harm=example.incident.harm if example.incident else harm,
            reason=NO_CAUSE,
            incident=example.incident,
            annual=annual,
        )
    if harm == "lost writes" and is_lost_by_split_brain(outcome):
        harm = "split brain"  # It includes the writes that it loses.
    is_timed = mode.lasts_ns not in (0, evaluator.lasts_ns) and len(mode.faults) == 1
    finding = describe_harm(outcome, harm, design, placement, with_duration=is_timed)
    is_frequent = annual.per_year >= RARE_PER_YEAR
    return finding._replace(
        annual=annual,
        inherent="" if group.pairs else explain_inherent(finding, design, is_frequent=is_frequent),
        rare_faults=() if is_frequent else (outcome.fault,),
    )
