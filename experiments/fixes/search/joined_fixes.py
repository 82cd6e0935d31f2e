"""The fixes of single findings as steps, for a harm that no sample of incidents can rank.

An estimate from whole years has no incidents. And a first automatic failover may pay only together
with its safeguards, which the search for one finding's fix adds.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from sengu.experiments.api.progress import show_phase
from sengu.experiments.fixes.candidates.changed_design import ChangedEvaluator
from sengu.experiments.fixes.separate.remedies import RemedySearch, add_fixes
from sengu.experiments.fixes.steps.step import PlanSteps, check_step, get_settings
from sengu.experiments.fmea.differences.changes import is_reduced
from sengu.experiments.fmea.differences.evaluator import FixEvaluator, Scenario
from sengu.experiments.fmea.findings.finding import SHOWN, Finding
from sengu.experiments.fmea.trials.clauses import list_stores_by_master
from sengu.experiments.fmea.trials.trial_summary import Harm, TrialSummary
from sengu.models.base.system import ProposedChange


def lacks_failover(evaluator: FixEvaluator, steps: PlanSteps) -> bool:
    """Return whether, after some steps, the loss of a master's host usually keeps users down."""
    scenario = Scenario(get_settings(steps))
    masters = list_stores_by_master(evaluator.require(scenario))
    losses = [mode for fault, mode in evaluator.faults(scenario).items() if fault.is_loss]
    deaths = [mode for mode in losses if mode.fault.host in masters]

    outcomes = evaluator.replay(scenario, deaths).values()
    return any(TrialSummary(outcome).is_usual(Harm.DOWN) for outcome in outcomes)


def list_joined_fixes(
    evaluator: FixEvaluator, start: PlanSteps, findings: Sequence[Finding]
) -> Iterator[PlanSteps]:
    """Yield ``start`` with the fixes of its design's first findings.

    Each step builds on those before it, so a first fix that does annual harm spoils the others.
    They therefore follow once more without it.
    """
    current = ChangedEvaluator(evaluator, get_settings(start)) if start else evaluator
    with show_phase("changes"):
        searched = add_fixes(findings[:SHOWN], current)
        fixed = [finding for finding in searched if finding.annual and finding.remedy]

    for chosen in (fixed, fixed[1:]):
        steps = start
        for finding in chosen:
            assert finding.remedy is not None
            steps = _add_fix(evaluator, steps, finding, finding.remedy.change)
        yield steps


def _add_fix(
    evaluator: FixEvaluator, steps: PlanSteps, finding: Finding, change: ProposedChange
) -> PlanSteps:
    """Add a fix to some steps, unless they have made or excluded it."""
    settings = get_settings(steps)
    changed = ChangedEvaluator(evaluator, settings)
    is_new = changed.add(change.settings) != settings
    if not is_new or changed.is_undone_by(change) or not changed.build(Scenario(change.settings)):
        return steps

    # The fix was found without an earlier step's site, whose hosts it can now use.
    has_new_site = len(changed.design.spec.sites) > len(evaluator.design.spec.sites)
    if has_new_site and change.adds_site and change.new_hosts:
        fixes = _search_finding(finding, changed)
        compatible = [fix for fix in fixes if not changed.is_undone_by(fix)]
        new_steps = [check_step(changed, fix, [finding]) for fix in compatible]
        return (*steps, *new_steps)
    return (*steps, check_step(changed, change, [finding]))


def _search_finding(finding: Finding, evaluator: ChangedEvaluator) -> Iterator[ProposedChange]:
    """Yield the first fix of a finding, unless the steps so far have reduced it."""
    outcome = evaluator.replay_one(Scenario((), finding.placement), finding.outcome.mode)
    if outcome is None or not outcome.reason_of(finding.harm):
        return
    if is_reduced(finding.outcome, outcome, finding.harm):
        return

    search = RemedySearch(finding._replace(outcome=outcome), evaluator)
    remedy = next(iter(search), None)
    if remedy and not remedy.objection:
        yield remedy.change
