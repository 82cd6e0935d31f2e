"""The recommended changes: steps that work together, confirmed by an annual estimate."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import reduce

from sengu.experiments.annual.estimate import YearlyTotal
from sengu.experiments.api.progress import show_phase
from sengu.experiments.fixes.candidates import undoes
from sengu.experiments.fixes.causes import survey_findings
from sengu.experiments.fixes.changed_design import ChangedEvaluator
from sengu.experiments.fixes.costs import mark_dependencies
from sengu.experiments.fixes.credit import Credit, credit_steps
from sengu.experiments.fixes.errors import RemainingError, count_errors, list_remaining_errors
from sengu.experiments.fixes.incident_sample import IncidentSample
from sengu.experiments.fixes.ranking import NEARLY
from sengu.experiments.fixes.remedies import add_fixes, evaluate, list_new_losses
from sengu.experiments.fixes.residual import Residual, find_residual
from sengu.experiments.fixes.screening import reduces, replay_worst
from sengu.experiments.fixes.search import (
    MAX_STEPS,
    PlanSteps,
    SiteFork,
    StepSearch,
    search_finding,
)
from sengu.experiments.fixes.steps import PlanStep, check_step
from sengu.experiments.fixes.tiebreakers import find_witness_move
from sengu.experiments.fixes.vetoes import Veto, select_vetoes
from sengu.experiments.fmea.analysis import estimate_baseline
from sengu.experiments.fmea.annual_effect import AnnualEffect, is_negligible, weigh_year
from sengu.experiments.fmea.evaluator import FixEvaluator, Scenario, Settings
from sengu.experiments.fmea.findings import SHOWN, Finding
from sengu.experiments.fmea.remedy import Remedy
from sengu.experiments.fmea.weaknesses import measure_severity
from sengu.experiments.study.analysis.materiality import ANNUAL_SHARE
from sengu.models.base.changes import combine
from sengu.models.base.system import ProposedChange


@dataclass(frozen=True)
class Plan:
    """The recommended changes.

    Attributes:
        steps: each is made on top of those before it.
        effect: the annual estimates without and with all steps; None until they are confirmed.
        findings: the first findings. One that no step reduces may have a fix of its own.
        credits: what the steps do to each finding, by its number from 1.
        residual: what can still go wrong after all steps; None until they are confirmed.
        further_flaw: a flaw that is not among ``findings``, with its fix; see `fix_worst_flaw`.
        errors: the errors of `sengu check` if there is no step; otherwise ``residual`` has them.
        vetoes: the changes that were ranked first, but failed the check against single faults.
    """

    steps: PlanSteps = ()
    effect: AnnualEffect | None = None
    findings: Sequence[Finding] = ()
    credits: Mapping[int, Credit] = field(default_factory=dict)
    residual: Residual | None = None
    further_flaw: Finding | None = None
    errors: tuple[RemainingError, ...] = ()
    vetoes: tuple[Veto, ...] = ()

    @property
    def reduced_by(self) -> dict[int, int]:
        """For each finding that the steps reduce, the step that gains most, or else the last."""
        last_step = len(self.steps)
        step_of_finding = {}
        for number, credit in self.credits.items():
            if credit.is_reduced:
                step_of_finding[number] = credit.steps[0] if credit.steps else last_step
        return step_of_finding

    @property
    def settings(self) -> Settings:
        """The overrides of all steps."""
        return self.steps[-1].settings if self.steps else ()

    @property
    def purchases(self) -> tuple[int, int]:
        """The sites and the hosts that the steps add."""
        sites = sum(step.remedy.added_sites for step in self.steps)
        hosts = sum(step.remedy.added_hosts for step in self.steps)
        return sites, hosts

    def merge(self, count: int) -> ProposedChange:
        """Return the first steps as one change."""
        return reduce(combine, (step.remedy.change for step in self.steps[:count]))


def plan_changes(
    evaluator: FixEvaluator,
    findings: Sequence[Finding],
    year: YearlyTotal | None,
    on_plan: Callable[[Plan], object] = lambda plan: None,
    *,
    with_others: bool = True,
) -> Plan:
    """Return the recommended changes. ``on_plan`` gets each draft, so that Ctrl-C loses none.

    If no step is found on the year's incidents, the fixes of single findings become the steps.
    Otherwise, they are searched for only ``with_others``.
    """
    has_flaw = any(finding.is_flaw for finding in findings)
    sample = None
    if year and (has_flaw or count_errors(evaluator.design.spec)):
        with show_phase("sample of incidents"):
            sample = IncidentSample(evaluator, year)

    plan = Plan()
    if year and sample and has_flaw:
        plan = _rank_steps(evaluator, findings, year, sample, on_plan, may_restart=True)
        on_plan(plan)
        plan = _repair(evaluator, plan, findings)
        on_plan(plan)

    plan = _match_findings(evaluator, plan, findings[:SHOWN], sample)
    if with_others or not plan.steps:
        plan = _fix_others(evaluator, plan)

    findings_with_fixes = plan.findings
    if year and not plan.steps:
        on_plan(plan)
        search = StepSearch(evaluator, sample, findings) if sample else None
        joined = _confirm_joined(evaluator, findings_with_fixes, search)
        plan = replace(joined, vetoes=plan.vetoes)

    # A finding's own fix may be among the steps.
    plan = _match_findings(evaluator, plan, findings_with_fixes, sample)
    confirmed_findings = []
    for finding in plan.findings:
        consistent = _drop_contradiction(finding, plan)
        confirmed_findings.append(_confirm_fix(evaluator, consistent))
    plan = replace(plan, findings=confirmed_findings, vetoes=select_vetoes(plan.vetoes, plan.steps))

    if year and not plan.steps:
        return replace(plan, errors=list_remaining_errors(evaluator, ()))
    return _add_residual(evaluator, plan, findings)


def fix_worst_flaw(evaluator: FixEvaluator, plan: Plan, findings: Sequence[Finding]) -> Plan:
    """Search once more, for the most severe flaw that a plan has neither examined nor reduced."""
    examined_causes = {finding.root_cause for finding in plan.findings}
    recommended = [plan.settings]
    for finding in plan.findings:
        if finding.remedy:
            recommended.append(finding.remedy.change.settings)

    flaws = [finding for finding in findings if finding.is_flaw and finding.reason]
    for flaw in sorted(flaws, key=measure_severity, reverse=True):
        if flaw.root_cause in examined_causes:
            continue
        if any(reduces(flaw, evaluator, settings) for settings in recommended):
            continue

        with show_phase("fix of the worst flaw"):
            fixed = _add_own_fix(evaluator, plan, flaw)
        return replace(plan, further_flaw=fixed)
    return plan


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


def estimate_effect(evaluator: FixEvaluator, settings: Settings) -> AnnualEffect:
    """Return the annual estimates without and with some overrides, and show the progress."""
    with show_phase("annual estimate of the changes") as set_share:
        return evaluator.confirm(settings, set_share)


def _rank_steps(
    evaluator: FixEvaluator,
    findings: Sequence[Finding],
    year: YearlyTotal,
    sample: IncidentSample,
    on_plan: Callable[[Plan], object],
    *,
    may_restart: bool,
) -> Plan:
    """Search for steps on the sample of incidents, and return them as a confirmed plan.

    The search may fork into a branch with a new site and one without. The branch that it took
    first is returned, unless the other is much better. With ``may_restart``, a step that
    removes nearly all harm is followed by a second search.
    """

    def on_step(steps: PlanSteps) -> None:
        set_share(len(steps) / (MAX_STEPS + 1))
        on_plan(Plan(steps))

    def finish(steps: PlanSteps, least: int) -> Plan:
        restarted = None
        if search.is_exhausted(steps):
            search.may_restart = False
            restarted = _search_again(evaluator, steps, year, on_plan)
        return restarted or _confirm(evaluator, steps, search, least)

    with show_phase("changes") as set_share:
        search = StepSearch(evaluator, sample, findings, on_step, may_restart=may_restart)
        steps = search.extend()
    plan = finish(steps, least=1)

    fork = search.fork
    if fork:
        for is_last_resort in (False, True):
            limit_s = _find_limit_s(plan, year, search, fork)
            if limit_s <= 0:
                break

            with show_phase("alternative changes") as set_share:
                if is_last_resort:
                    steps = search.follow_winner(fork, plan.steps)
                else:
                    steps = search.follow(fork)
            other = finish(steps, least=len(fork.steps) + 1)
            plan = _choose_branch(plan, other, limit_s)

    if search.is_blocked(plan.steps):
        plan = _try_own_fixes(evaluator, plan, findings, search)
    return replace(plan, vetoes=(*search.vetoes, *plan.vetoes))


def _try_own_fixes(
    evaluator: FixEvaluator, plan: Plan, findings: Sequence[Finding], search: StepSearch
) -> Plan:
    """Return the fixes of the first findings as steps, if they are much better than a plan.

    Their search extends an unsafe change by its safeguard, whereas a race only vetoes it.
    """
    with_fixes = _fix_others(evaluator, Plan(findings=findings[:SHOWN])).findings
    other = _confirm_joined(evaluator, with_fixes, search)
    if plan.effect is None:
        return other

    new_losses = [loss for step in other.steps for loss in list_new_losses(step.remedy)]
    if not all(loss.is_rare for loss in new_losses):
        return plan
    return _choose_branch(plan, other, NEARLY * weigh_year(plan.effect.after))


def _search_again(
    evaluator: FixEvaluator, steps: PlanSteps, year: YearlyTotal, on_plan: Callable[[Plan], object]
) -> Plan | None:
    """Add the steps that a second run would find in the changed design, with its own findings.

    Returns None if the first steps are not worth making, or leave next to no harm.
    """
    changed = ChangedEvaluator(evaluator, steps[-1].settings)
    with show_phase("annual estimate of the changes") as set_share:
        new_year = estimate_baseline(changed, set_share)
    if new_year is None:
        return None

    evaluator.reuse_estimate(changed.settings, new_year)
    is_harmless = is_negligible("down_s", weigh_year(new_year))
    if is_harmless or not _is_worth_making(steps, AnnualEffect(year, new_year)):
        return None

    def on_draft(draft: Plan) -> None:
        on_plan(Plan(_append_steps(steps, draft.steps, changed)))

    findings = survey_findings(changed, new_year)
    with show_phase("sample of incidents"):
        sample = IncidentSample(changed, new_year)

    second = _rank_steps(changed, findings, new_year, sample, on_draft, may_restart=False)
    vetoes = tuple(veto._replace(base=changed.add(veto.base)) for veto in second.vetoes)
    if not second.steps:
        second = _try_own_fixes(changed, second, findings, StepSearch(changed, sample, findings))

    all_steps = _append_steps(steps, second.steps, changed)
    final_year = second.effect.after if second.effect else new_year
    evaluator.reuse_estimate(all_steps[-1].settings, final_year)
    return Plan(all_steps, AnnualEffect(year, final_year), vetoes=vetoes)


def _append_steps(first: PlanSteps, second: PlanSteps, changed: ChangedEvaluator) -> PlanSteps:
    """Add the steps of the ``changed`` design to those that have led to it."""
    rebased = [step._replace(settings=changed.add(step.settings)) for step in second]
    return (*first, *rebased)


def _find_limit_s(plan: Plan, year: YearlyTotal, search: StepSearch, fork: SiteFork) -> float:
    """Return the weighted harm a year below which another branch of a fork replaces a plan."""
    # The ranked steps decide between the branches: either one can add the fixes of its errors.
    harm_s = weigh_year(plan.effect.after if plan.effect else year)
    harm_s += search.measure_error_gain_s(plan.steps)

    # The first choice stands if its gain since the fork is nearly that of the other branch.
    gain_s = fork.left_s - harm_s
    gain_to_beat_s = gain_s / NEARLY
    materially_less_s = (1 - ANNUAL_SHARE) * harm_s
    return min(materially_less_s, fork.left_s - gain_to_beat_s)


def _choose_branch(first: Plan, other: Plan, limit_s: float) -> Plan:
    """Prefer the other plan if its harm is below a limit, or if it is both cheaper and better."""
    if first.effect and other.purchases < first.purchases:
        limit_s = weigh_year(first.effect.after)

    if other.effect and weigh_year(other.effect.after) < limit_s:
        return other
    return first


def _repair(evaluator: FixEvaluator, plan: Plan, findings: Sequence[Finding]) -> Plan:
    """Return the plan with one more step, if that reduces an annual harm that its steps raise."""
    effect = plan.effect
    if effect is None or not effect.losses:
        return plan

    # Only the changed design's year has the incidents that do this harm, so draw a new sample.
    with show_phase("one more change"):
        sample = IncidentSample(evaluator, effect.after, plan.settings)
        search = StepSearch(evaluator, sample, findings)
        step = search.find_repair(plan.steps)
    plan = replace(plan, vetoes=(*plan.vetoes, *search.vetoes))
    if step is None:
        return plan

    total_effect = estimate_effect(evaluator, step.settings)
    step_effect = AnnualEffect(before=effect.after, after=total_effect.after)
    repaired_harms = set(step_effect.gains) & set(effect.losses)
    if not repaired_harms or not _is_worth_making([step], step_effect):
        return plan

    step = step._replace(annual_cost=step_effect.cost)
    return replace(plan, steps=(*plan.steps, step), effect=total_effect)


def _is_worth_making(steps: Sequence[PlanStep], effect: AnnualEffect) -> bool:
    """Return whether the annual effect of some steps justifies them and their new hosts."""
    ranked_steps = [step for step in steps if not step.fixed_rules]
    if not ranked_steps:
        # The fixes of errors need no gain, as long as no harm rises.
        return not effect.losses

    added_hosts = sum(step.remedy.added_hosts for step in ranked_steps)
    return effect.net_gain_s > 0 and not effect.find_objection(added_hosts)


def _confirm(
    evaluator: FixEvaluator, steps: PlanSteps, search: StepSearch | None = None, least: int = 1
) -> Plan:
    """Estimate a year with some steps, and drop the last until they are worth making together."""
    for attempt in _list_attempts(steps, search, least):
        effect = estimate_effect(evaluator, attempt[-1].settings)
        if _is_worth_making(attempt, effect):
            return Plan(attempt, effect)
    return Plan()


def _list_attempts(steps: PlanSteps, search: StepSearch | None, least: int) -> Iterator[PlanSteps]:
    """Yield the prefixes of ``steps``, from the longest down to ``least`` steps.

    Each comes first with the fixes of the errors that it leaves, if any, and then without them.
    """
    for count in range(len(steps), least - 1, -1):
        first_steps = steps[:count]
        if search:
            with show_phase("fixes of errors"):
                completed = search.fix_errors(first_steps)
            if len(completed) > count:
                yield completed
        if first_steps:
            yield first_steps


def _add_residual(evaluator: FixEvaluator, plan: Plan, findings: Sequence[Finding]) -> Plan:
    if not plan.steps:
        return plan
    with show_phase("remaining faults"):
        steps = tuple(mark_dependencies(evaluator, plan.steps))
        residual = find_residual(evaluator, steps, plan.effect, findings)
    return replace(plan, steps=steps, residual=residual)


def _match_findings(
    evaluator: FixEvaluator,
    plan: Plan,
    findings: Sequence[Finding],
    sample: IncidentSample | None = None,
) -> Plan:
    """Add some findings to a plan. Those that its steps reduce need no fix of their own."""
    stages = [step.settings for step in plan.steps]
    matched = list(findings)
    credits = {}
    for index, finding in enumerate(findings):
        has_evidence = finding.reason or (finding.annual and plan.effect)
        if not stages or not has_evidence:
            continue

        credit = credit_steps(finding, evaluator, stages, plan.effect, sample)
        credits[index + 1] = credit
        if credit.is_reduced:
            matched[index] = finding._replace(remedy=None, rejected=None)
    return replace(plan, findings=matched, credits=credits)


def _fix_others(evaluator: FixEvaluator, plan: Plan) -> Plan:
    """Search for a fix of each finding that no step reduces, in the unchanged design."""
    findings: list[Finding] = []
    with show_phase("fixes of other findings" if plan.steps else "changes") as set_share:
        for finding in add_fixes(plan.findings, evaluator, skipped=plan.reduced_by):
            findings.append(finding)
            set_share(len(findings) / len(plan.findings))
    return replace(plan, findings=findings)


def _confirm_joined(
    evaluator: FixEvaluator, findings: Sequence[Finding], search: StepSearch | None
) -> Plan:
    """Return the fixes of some findings as a confirmed plan.

    Each step builds on those before it, so a first fix that does annual harm spoils the others.
    They are then tried without it.
    """
    fixed = [finding for finding in findings if finding.annual and finding.remedy]
    plan = _confirm_variants(evaluator, fixed, search)
    if plan.steps or len(fixed) < 2:
        return plan
    return _confirm_variants(evaluator, fixed[1:], search)


def _confirm_variants(
    evaluator: FixEvaluator, findings: Sequence[Finding], search: StepSearch | None
) -> Plan:
    """Confirm the fixes of some findings, in their order.

    If a variant that moves a witness is rejected, the fixes are tried as they were found.
    """
    preferred = _join_fixes(evaluator, findings)
    plan = _confirm(evaluator, preferred, search, least=0)
    needs_site = any(step.remedy.added_sites for step in preferred)
    if not needs_site or plan.steps[: len(preferred)] == preferred:
        return plan

    plain = _join_fixes(evaluator, findings, moves_witness=False)
    other = _confirm(evaluator, plain, search, least=0)
    if plan.effect is None:
        return other
    return _choose_branch(plan, other, (1 - ANNUAL_SHARE) * weigh_year(plan.effect.after))


def _join_fixes(
    evaluator: FixEvaluator, findings: Sequence[Finding], *, moves_witness: bool = True
) -> PlanSteps:
    """Return the fixes of findings with an annual cost as steps, as far as they are compatible."""
    steps: PlanSteps = ()
    for finding in findings:
        if finding.annual and finding.remedy:
            steps = _add_fix(evaluator, steps, finding, finding.remedy.change, moves_witness)
    return steps


def _add_fix(
    evaluator: FixEvaluator,
    steps: PlanSteps,
    finding: Finding,
    change: ProposedChange,
    moves_witness: bool,
) -> PlanSteps:
    """Add a fix to some steps. Before it buys a host at a third site, a witness may move."""
    settings = steps[-1].settings if steps else ()
    changed = ChangedEvaluator(evaluator, settings)
    is_new = changed.add(change.settings) != settings
    if not is_new or changed.is_undone_by(change) or not changed.build(Scenario(change.settings)):
        return steps

    witness_move = find_witness_move(changed, change) if moves_witness else None
    if witness_move:
        steps = (*steps, check_step(changed, witness_move, [finding]))
        changed = ChangedEvaluator(evaluator, steps[-1].settings)

    # The fix was found without that site, whose hosts it can now use.
    has_new_site = len(changed.design.spec.sites) > len(evaluator.design.spec.sites)
    if has_new_site and change.adds_site and change.new_hosts:
        fixes = search_finding(finding, changed)
        compatible = [fix for fix in fixes if not changed.is_undone_by(fix)]
        new_steps = [check_step(changed, fix, [finding]) for fix in compatible]
        return (*steps, *new_steps)
    return (*steps, check_step(changed, change, [finding]))


def _confirm_fix(evaluator: FixEvaluator, finding: Finding) -> Finding:
    """Estimate a year with a separate fix that has a cost, which a rough estimate can miss."""
    remedy = finding.remedy
    if remedy is None or remedy.annual is None or not remedy.annual.is_rough:
        return finding
    if not (remedy.annual.losses or remedy.worst_cost):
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
