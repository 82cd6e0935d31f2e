"""The whole advice: the steps, the findings that they reduce, separate fixes, and what remains."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from itertools import islice

from sengu.experiments.annual.estimate import YearlyTotal
from sengu.experiments.api.progress import show_phase
from sengu.experiments.fixes.cached_plan import recall_details, recall_plan
from sengu.experiments.fixes.candidates.changed_design import ChangedEvaluator
from sengu.experiments.fixes.candidates.changes import undoes
from sengu.experiments.fixes.effects.credit import credit_steps
from sengu.experiments.fixes.plan import Plan
from sengu.experiments.fixes.search.confirmation import estimate_effect
from sengu.experiments.fixes.separate.remedies import add_fixes, evaluate
from sengu.experiments.fixes.separate.screening import reduces, replay_worst
from sengu.experiments.fixes.steps.step import check_step
from sengu.experiments.fmea.differences.evaluator import FixEvaluator
from sengu.experiments.fmea.differences.remedy import Remedy
from sengu.experiments.fmea.findings.finding import SHOWN, Finding
from sengu.experiments.fmea.findings.weaknesses import measure_severity
from sengu.models.base.system import ProposedChange


def plan_changes(
    evaluator: FixEvaluator,
    findings: Sequence[Finding],
    year: YearlyTotal | None,
    on_plan: Callable[[Plan], object] = lambda plan: None,
    *,
    with_details: bool = True,
) -> Plan:
    """Return the recommended changes. ``on_plan`` gets each draft, so that Ctrl-C loses none.

    ``with_details`` adds each step's costs and example, the alternative, and separate fixes. A
    design that gets no step gets separate fixes anyway.
    """
    plan = recall_plan(evaluator, findings, year, on_plan)
    if with_details and year:
        plan = recall_details(evaluator, findings, year, plan)

    plan = replace(plan, findings=findings[:SHOWN])
    if with_details or not plan.steps:
        plan = _credit_included_fixes(evaluator, _fix_others(evaluator, plan))

    confirmed_findings = []
    for finding in plan.findings:
        consistent = _drop_contradiction(finding, plan)
        confirmed_findings.append(_confirm_fix(evaluator, consistent))
    return replace(plan, findings=confirmed_findings)


def fix_worst_flaw(evaluator: FixEvaluator, plan: Plan, findings: Sequence[Finding]) -> Plan:
    """Search once more, for the most severe flaw that a plan has neither examined nor reduced."""
    with show_phase("fix of the worst flaw"):
        fixed = islice(_fix_further_flaws(evaluator, plan, findings), 1)
        return replace(plan, further_flaws=tuple(fixed))


def fix_fatal_faults(evaluator: FixEvaluator, plan: Plan, findings: Sequence[Finding]) -> Plan:
    """Search for a separate fix of each fault that stays fatal, whatever its finding's rank."""
    fatal = [finding for finding in findings if finding.is_lasting or finding.loses_all_data]
    with show_phase("fixes of fatal faults"):
        return replace(plan, further_flaws=tuple(_fix_further_flaws(evaluator, plan, fatal)))


def _fix_further_flaws(
    evaluator: FixEvaluator, plan: Plan, findings: Sequence[Finding]
) -> Iterator[Finding]:
    """Yield the flaws that no recommended change reduces, with their fixes; the worst first."""
    # A step may reduce a finding, and yet leave another fault with the same cause fatal.
    examined_causes = {finding.root_cause for finding in plan.findings if finding.is_searched}
    recommended = [plan.settings]
    for finding in plan.findings:
        if finding.remedy:
            recommended.append(finding.remedy.change.settings)

    listed = {(finding.outcome.mode, finding.harm) for finding in plan.findings}
    flaws = [finding for finding in findings if finding.is_flaw and finding.reason]
    for flaw in sorted(flaws, key=measure_severity, reverse=True):
        if flaw.root_cause in examined_causes or (flaw.outcome.mode, flaw.harm) in listed:
            continue
        if any(reduces(flaw, evaluator, settings) for settings in recommended):
            continue

        fixed = _add_own_fix(evaluator, plan, flaw)
        examined_causes.add(flaw.root_cause)
        if fixed.remedy:
            recommended.append(fixed.remedy.change.settings)
        yield fixed


def attach_fixes(evaluator: FixEvaluator, plan: Plan) -> Iterator[Finding]:
    """Yield the findings of a plan; the fix of one that a step reduces includes earlier steps."""
    for number, finding in enumerate(plan.findings, 1):
        step_number = plan.reduced_by.get(number)
        if not step_number:
            yield finding
            continue

        # The steps may reduce a finding's annual harm, and yet not that of its example.
        change = plan.merge(step_number)
        has_example = finding.reason and replay_worst(finding, evaluator, change.settings)
        if has_example and not reduces(finding, evaluator, change.settings):
            yield _add_own_fix(evaluator, plan, finding)
            continue

        remedy = _evaluate_steps(finding, change, evaluator)
        annual = estimate_effect(evaluator, remedy.change.settings)
        is_rated = any(evaluator.rates.covers(outcome.mode.fault) for outcome in finding.outcomes)
        remedy = remedy._replace(annual=annual, is_unrated=not (finding.annual or is_rated))
        yield finding._replace(remedy=remedy, is_searched=True)


def _add_own_fix(evaluator: FixEvaluator, plan: Plan, finding: Finding) -> Finding:
    """Search for a separate fix of a finding, which must not contradict the plan."""
    (fixed,) = add_fixes([finding], evaluator)
    return _confirm_fix(evaluator, _drop_contradiction(fixed, plan))


def _evaluate_steps(finding: Finding, change: ProposedChange, evaluator: FixEvaluator) -> Remedy:
    """Return some steps as the fix of a finding, even if it has no example that they can show."""
    if finding.reason and replay_worst(finding, evaluator, change.settings):
        return evaluate(finding, change, evaluator)
    step = check_step(ChangedEvaluator(evaluator, ()), change, [])
    return step.remedy._replace(result="an average year has less of this harm")


def _credit_included_fixes(evaluator: FixEvaluator, plan: Plan) -> Plan:
    """Credit the steps with each finding without a rate whose own fix is among them."""
    stages = [step.settings for step in plan.steps]
    findings = list(plan.findings)
    credits = dict(plan.credits)
    for number, finding in enumerate(plan.findings, 1):
        if stages and finding.remedy and not finding.annual:
            credits[number] = credit_steps(finding, evaluator, stages, effect=None, sample=None)
            if credits[number].is_reduced:
                findings[number - 1] = finding._replace(remedy=None, rejected=None)
    return replace(plan, findings=findings, credits=credits)


def _fix_others(evaluator: FixEvaluator, plan: Plan) -> Plan:
    """Search for a fix of each finding that no step reduces, in the unchanged design."""
    findings: list[Finding] = []
    with show_phase("fixes of other findings" if plan.steps else "changes") as set_share:
        for finding in add_fixes(plan.findings, evaluator, skipped=plan.reduced_by):
            findings.append(finding)
            set_share(len(findings) / len(plan.findings))
    return replace(plan, findings=findings)


def _confirm_fix(evaluator: FixEvaluator, finding: Finding) -> Finding:
    """Estimate a year with a separate fix that has a cost, which a rough estimate can miss."""
    remedy = finding.remedy
    if remedy is None or remedy.annual is None or not remedy.annual.is_rough:
        return finding
    if not (remedy.annual.worse or remedy.worst_cost):
        return finding

    effect = estimate_effect(evaluator, remedy.change.settings)
    remedy = remedy._replace(annual=effect._replace(expected=remedy.annual.expected))
    if effect.is_harmful and not remedy.is_unrated:
        return finding._replace(remedy=None, rejected=remedy._replace(objection="harmful"))
    return finding._replace(remedy=remedy)


def _drop_contradiction(finding: Finding, plan: Plan) -> Finding:
    """Reject a fix that would undo a step, or whose gain a later step has undone."""
    remedy = finding.remedy
    if remedy is None:
        return finding

    is_in_plan = set(remedy.change.settings) <= set(plan.settings)
    if undoes(remedy.change, plan.settings) or is_in_plan:
        return finding._replace(remedy=None, rejected=remedy._replace(objection="contradictory"))
    return finding
