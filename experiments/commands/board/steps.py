"""The recommended steps as JSON for the page."""

from typing import Any

from sengu.experiments.config_files.base.instructions import format_steps
from sengu.experiments.text.advice.before_after import Outlook
from sengu.experiments.text.advice.brief_changes import describe_open_findings, give_reason
from sengu.experiments.text.advice.brief_outlook import list_outlook
from sengu.experiments.text.advice.free_plan_words import summarise_free_plan
from sengu.experiments.text.advice.proposals import (
    Proposal,
    describe_empty_plan,
    describe_steps,
    list_free_steps,
)
from sengu.experiments.text.outcomes.annual_rows import list_annual_rows
lazy from sengu.experiments.advice.plan import AdvicePlan


def serialise_plan(plan: AdvicePlan, outlook: Outlook | None = None) -> dict[str, Any]:
    """Return the steps, the year without and with them, and what remains.

    The ``settings`` of a step include those of the earlier steps. A draft has no ``outlook``.
    """
    steps = [
        {
            "text": _describe_step(step, plan),
            "is_main": step.is_main,
            "remarks": list(step.list_remarks(brief=True)),
            "settings": step.settings,
            "lines": format_steps(step.remedy.steps),
        }
        for step in describe_steps(plan)
    ]

    remarks = []
    if outlook and not steps:
        remarks.append(describe_empty_plan(plan))
    if plan.free:
        remarks.append(summarise_free_plan(plan.free))
        if not plan.free.omitted:
            remarks += [f"Its step {number}: {text}" for number, text in list_free_steps(plan.free)]
    if plan.residual:
        remarks += describe_open_findings(plan)
    if outlook:
        for label, texts in list_outlook(outlook, plan, coverage=()):
            remarks += [f"{label}: {text}" for text in texts]

    year = list_annual_rows([plan.effect.before, plan.effect.after]) if plan.effect else []
    return {"steps": steps, "year": year, "remarks": remarks, "is_final": outlook is not None}


def _describe_step(step: Proposal, plan: AdvicePlan) -> str:
    """Return the instruction with the first screen's reason, which names findings by letter."""
    text = step.remedy.change.text
    reason = give_reason(step, plan)
    return f"{text} ({reason})." if reason else f"{text}."
