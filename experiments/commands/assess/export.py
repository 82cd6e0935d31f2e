"""The errors, findings and steps of an assessment as plain values."""

from collections.abc import Sequence
from typing import Any

from sengu.experiments.results.metrics import DOWNTIME, WRITES_LOST
from sengu.experiments.text.estimates.estimate_json import interval_to_json
from sengu.experiments.text.outcomes.replay_commands import finding_command
lazy from sengu.experiments.advice.effects.free_plan import FreePlan
lazy from sengu.experiments.advice.plan import AdvicePlan
lazy from sengu.experiments.assessment.findings.finding import Finding
lazy from sengu.experiments.config_files.base.findings import Violation
lazy from sengu.experiments.estimate.annual.estimate import YearlyTotal
lazy from sengu.experiments.text.advice.proposals import Proposal


def export_error(error: Violation) -> dict[str, Any]:
    """Return an error of `sengu check`."""
    return {
        "rule": error.rule.name,
        "title": error.rule.title,
        "evidence": error.breach.values,
        "fix": error.breach.advice,
    }


def export_finding(finding: Finding, number: int, arguments: Sequence[str]) -> dict[str, Any]:
    """Return a finding. Its ``command`` replays the example; it is empty if there is none."""
    return {
        "finding": number,
        "harm": finding.harm,
        "heading": finding.heading,
        "cause": finding.cause,
        "fault": finding.outcome.fault,
        "placement": finding.placement.name,
        "per_year": finding.per_year,
        "is_flaw": finding.is_flaw,
        "command": finding_command(finding, arguments) if finding.reason else "",
    }


def export_step(step: Proposal) -> dict[str, Any]:
    """Return a step. ``needs`` has the number of a later step without which it does harm, or 0."""
    remedy = step.remedy
    return {
        "step": int(step.label),
        "change": remedy.change.text,
        "findings": list(step.findings),
        "is_main": step.is_main,
        "needs": {
            "hosts": remedy.added_hosts,
            "sites": remedy.added_sites,
            "power_control": remedy.change.needs_power_control,
            "step": step.completed_by,
        },
        "costs": list(remedy.costs),
        "warning": remedy.warning,
        "set": list(step.settings),
        "apply": [line.to_json() for line in remedy.steps],
    }


def export_outlook(plan: AdvicePlan) -> dict[str, Any] | None:
    """Return the annual figures with all steps, and what can still go wrong; None without steps."""
    if plan.effect is None or plan.residual is None:
        return None

    return {"metrics": _export_year(plan.effect.after), "remaining": plan.residual.to_json()}


def export_free_plan(plan: FreePlan, year: YearlyTotal) -> dict[str, Any]:
    """Return the plan without purchases, and its annual figures."""
    return {
        "changes": [step.remedy.change.text for step in plan.steps],
        "omitted_steps": list(plan.omitted),
        "needs": {"hosts": 0, "sites": 0, "power_control": plan.needs_power_control},
        "set": list(plan.settings),
        "new_fatal_losses": list(plan.new_losses),
        "metrics": _export_year(year),
    }


def _export_year(year: YearlyTotal) -> dict[str, Any]:
    metrics = {
        "downtime_min_per_year": year.interval_of(DOWNTIME).scaled(1 / 60),
        "split_brain_risk": year.risk(),
        "writes_lost_per_year": year.interval_of(WRITES_LOST),
    }
    return {name: interval_to_json(interval) for name, interval in metrics.items()}
