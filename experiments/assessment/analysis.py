"""The findings of a design, chosen and ranked by what they cost in an average year.

A finding is the annual incidents of one fault that have the same severity, cause and data store,
with their share and frequency. A trial supplies its example and its cause. If none shows the harm,
a replay of the estimate's own incident gives the cause. Faults with the same cause are one finding,
which the costliest leads. Two overlapping faults with a major share are a finding too.
Weaknesses that the estimate does not contain follow, without a frequency.
"""

from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence
from typing import NamedTuple

from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.findings.explanation import Explanation, build_explanation
from sengu.experiments.assessment.findings.finding import Finding
from sengu.experiments.assessment.findings.initial_placement import prefer_initial
from sengu.experiments.assessment.findings.merging import is_notable, merge_causes
from sengu.experiments.assessment.findings.ranking import rank_findings
from sengu.experiments.assessment.findings.weaknesses import list_weaknesses, survey_placements
from sengu.experiments.assessment.findings.worst_loss import FatalLoss, find_worst_loss
from sengu.experiments.assessment.incidents.annual_share import AnnualShare
from sengu.experiments.assessment.incidents.examples import SIMILAR, find_example
from sengu.experiments.assessment.incidents.extents import split_by_extent
from sengu.experiments.assessment.incidents.harm_groups import (
    METRIC_OF_HARM,
    HarmGroup,
    group_incidents,
    is_negligible,
    is_notable_risk,
)
from sengu.experiments.assessment.incidents.incident_causes import IncidentCauses
from sengu.experiments.assessment.incidents.pair_examples import find_pair_example
from sengu.experiments.assessment.verdict.evidence import collect_evidence
from sengu.experiments.assessment.verdict.verdict import DesignVerdict, design_verdict
from sengu.experiments.estimate.annual.estimate import YearlyTotal
from sengu.experiments.estimate.annual.estimator import OnProgress
from sengu.experiments.estimate.annual_study import estimate_year
from sengu.experiments.estimate.decisions.materiality import ANNUAL_SHARE
from sengu.experiments.estimate.decisions.priorities import read_priorities
from sengu.experiments.outcomes.fault_outcome import FaultOutcome
from sengu.experiments.outcomes.rates import FaultRates
from sengu.experiments.results.metrics import LONG_SPLIT_BRAIN_S, SPLIT_BRAIN_RISK
from sengu.experiments.simulation.trials.causes import HarmKind
from sengu.experiments.simulation.trials.quiet_minute import splits_without_faults


class Analysis(NamedTuple):
    """The verdict on a design, and its findings in the order in which they are printed."""

    verdict: DesignVerdict
    findings: list[Finding]


def find_weaknesses(evaluator: FixEvaluator, outcomes: Sequence[FaultOutcome]) -> list[Finding]:
    """Return the weaknesses in a table of single faults, for all master placements."""
    moved = survey_placements(evaluator)
    return list_weaknesses(evaluator.design.spec, evaluator.profile, outcomes, moved)


def estimate_baseline(
    evaluator: FixEvaluator, on_progress: OnProgress = lambda share: None
) -> YearlyTotal | None:
    """Return the annual estimate of the unchanged design; None if it can have none."""
    design = evaluator.design.spec
    if splits_without_faults(design):
        return None

    seed = evaluator.seeds.start
    return estimate_year(
        design,
        evaluator.profile,
        seed,
        on_progress=on_progress,
        map_over=evaluator.workers.map_over,
    )


def analyse(
    evaluator: FixEvaluator,
    outcomes: Sequence[FaultOutcome],
    weaknesses: Sequence[Finding],
    year: YearlyTotal | None,
    on_progress: OnProgress = lambda share: None,
) -> Analysis:
    """Explain an annual estimate, and add the other weaknesses. Without one, only they remain."""
    design = evaluator.design.spec
    groups = split_by_extent(group_incidents(year), design) if year else []
    loss = find_worst_loss(design, evaluator.profile, weaknesses, groups)

    rated: list[Finding] = []
    if year:
        evaluator.years.reuse_baseline(year)
        explanations = _explain_groups(year, groups, loss, evaluator, on_progress)
        explanations = _replay_incidents(explanations, year, evaluator)
        rated = merge_causes(explanations, evaluator)

    verdict = judge_design(evaluator, outcomes, weaknesses, rated)
    ranked = rank_findings(weaknesses, rated, loss.finding if loss else None)
    findings = [
        _add_source(prefer_initial(finding, evaluator), evaluator.rates) for finding in ranked
    ]
    return Analysis(verdict=verdict, findings=findings)


def judge_design(
    evaluator: FixEvaluator,
    outcomes: Sequence[FaultOutcome],
    weaknesses: Sequence[Finding],
    rated: Sequence[Finding] = (),
) -> DesignVerdict:
    """Return `design_verdict` for the unchanged design, with the further trials that it needs."""
    return design_verdict(
        evaluator.design.spec,
        outcomes,
        weaknesses,
        rated,
        evaluator.design.deployment,
        evidence=collect_evidence(evaluator, outcomes, weaknesses),
        rates=evaluator.rates,
    )


def _explain_groups(
    year: YearlyTotal,
    groups: Sequence[HarmGroup],
    loss: FatalLoss | None,
    evaluator: FixEvaluator,
    on_progress: OnProgress,
) -> list[Explanation]:
    """Explain the groups that make up nearly all of each harm, and that of the worst loss."""
    totals = {harm: year.mean_of(metric) for harm, metric in METRIC_OF_HARM.items()}
    long_splits = year.distribution.count_episodes(LONG_SPLIT_BRAIN_S) if year.distribution else {}
    long_splits_per_year = sum(count.estimate for count in long_splits.values())

    selected = _select_groups(groups, totals, required=loss.group if loss else None)
    if is_notable_risk(long_splits_per_year):
        selected += _select_for_risk(groups, selected, long_splits_per_year)

    explanations = []
    for done, group in enumerate(selected):
        on_progress(done / len(selected))

        if group.pairs:
            example = find_pair_example(group, year, evaluator)
        else:
            example = find_example(group, year, evaluator)
        if example is None:
            continue

        if loss and group is loss.group:
            example = loss.choose_example(example)
        annual = AnnualShare(
            group=group,
            totals=totals,
            long_splits_per_year=long_splits_per_year,
            priorities=read_priorities(evaluator.design.spec),
        )
        explanations.append(build_explanation(annual, example, evaluator))
    return explanations


def _select_groups(
    groups: Iterable[HarmGroup], totals: Mapping[HarmKind, float], required: HarmGroup | None
) -> list[HarmGroup]:
    """Return the groups that make up nearly all of each harm, and the ``required`` one.

    The cut-off does not separate similar targets of a fault that has a notable share.
    """
    left_to_explain = {harm: (1 - ANNUAL_SHARE) * total for harm, total in totals.items()}
    if is_negligible("lost writes", totals):
        left_to_explain["lost writes"] = 0.0

    selected = []
    selected_amounts = defaultdict[object, list[float]](list)
    for group in groups:
        family_amounts = selected_amounts[group.family]
        similar_sum = sum(amount for amount in family_amounts if amount <= SIMILAR * group.amount)
        has_notable_peers = similar_sum >= ANNUAL_SHARE * totals[group.harm]

        if left_to_explain[group.harm] > 0 or has_notable_peers or group is required:
            left_to_explain[group.harm] -= group.amount
            family_amounts.append(group.amount)
            selected.append(group)
    return selected


def _select_for_risk(
    groups: Iterable[HarmGroup], selected: Sequence[HarmGroup], long_splits_per_year: float
) -> list[HarmGroup]:
    """Return the further groups that make up nearly all of the split-brain risk.

    Split brains of a few minutes may be most of the risk, but little of the annual duration.
    """

    def count_long_splits(group: HarmGroup) -> float:
        return group.amount_of(SPLIT_BRAIN_RISK)

    left_to_explain = (1 - ANNUAL_SHARE) * long_splits_per_year
    left_to_explain -= sum(map(count_long_splits, selected))

    further = []
    for group in sorted(groups, key=count_long_splits, reverse=True):
        is_selected = any(group is other for other in selected)
        if left_to_explain > 0 and count_long_splits(group) > 0 and not is_selected:
            left_to_explain -= count_long_splits(group)
            further.append(group)
    return further


def _replay_incidents(
    explanations: Sequence[Explanation], year: YearlyTotal, evaluator: FixEvaluator
) -> list[Explanation]:
    """Take the causes that no trial shows from the estimate, if their harm is notable."""
    unexplained = [each.annual for each in explanations if not each.finding.reason]
    unexplained_harms = {annual.group.harm for annual in unexplained}
    notable_harms = {harm for harm in unexplained_harms if is_notable(unexplained, harm)}
    causes = IncidentCauses(year, evaluator)

    completed = []
    for explanation in explanations:
        if explanation.finding.reason or explanation.harm not in notable_harms:
            completed.append(explanation)
            continue

        incident = causes.explain(explanation.annual.group)
        example = explanation.example._replace(incident=incident)
        completed.append(build_explanation(explanation.annual, example, evaluator))
    return completed


def _add_source(finding: Finding, rates: FaultRates) -> Finding:
    """Name the profile's fault behind a weakness whose own share of the year is not known."""
    is_chain = len(finding.outcome.mode.faults) > 1
    if finding.sources or is_chain:
        return finding
    return finding._replace(part_of=rates.name_source(finding.fault))
