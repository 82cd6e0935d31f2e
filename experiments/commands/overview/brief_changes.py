"""The advice of ``sengu FILE``: each step with its purchase and its precautions."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING

from sengu.experiments.api.display import Verbatim, width
from sengu.experiments.api.fields import Field, format_fields, format_heading
from sengu.experiments.commands.overview.brief_findings import name_findings
from sengu.experiments.config_files.base.instructions import list_precautions
from sengu.experiments.fixes.proposals import (
    Proposal,
    describe_separate_fixes,
    describe_steps,
    find_open_findings,
    list_purchases,
)
from sengu.experiments.fmea.regressions import list_costs
from sengu.experiments.phrases import capitalise_first, join_words, lowercase_first

if TYPE_CHECKING:
    from sengu.experiments.fixes.plan import Plan
    from sengu.experiments.fmea.verdict import DesignVerdict


def format_advice(plan: Plan, verdict: DesignVerdict) -> Iterator[str]:
    """Yield the steps or the separate fixes, and the findings that they leave."""
    separate_fixes = describe_separate_fixes(plan)
    if plan.steps:
        yield ""
        yield format_heading("Changes, in this order" if len(plan.steps) > 1 else "Change")
        for step in describe_steps(plan):
            yield from _format_proposal(step.label, step, plan.settings)
        yield from _describe_annual_cost(plan)
    elif (plan.findings or plan.errors) and not separate_fixes:
        yield ""
        yield f"No {'further change' if verdict.errors else 'change'} is recommended."

    if separate_fixes:
        yield ""
        yield format_heading("Separate fixes, each simulated alone")
        for fix in separate_fixes:
            yield from _format_proposal("-", fix)
            yield from format_fields(_list_fix_fields(fix, plan), indent=3)

    if plan.residual or separate_fixes:
        yield from _describe_open_findings(plan)


def list_steps_so_far(plan: Plan) -> Iterator[str]:
    """Yield one line for each step of a draft, so that a terminal has room for the table."""
    for step in describe_steps(plan):
        line = f"{step.label}  {step.remedy.change.text}"
        yield Verbatim(line if len(line) < width() else f"{line[: width() - 2]}…")


def _format_proposal(label: str, proposal: Proposal, made: Sequence[str] = ()) -> Iterator[str]:
    """Yield the change with its purchases and its findings, and then its precautions.

    ``made`` are the overrides of all steps.
    """
    remedy = proposal.remedy
    first, *others = (action.brief or action.text for action in remedy.change.actions)
    text = "; ".join([first, *map(lowercase_first, others)])

    remarks = list_purchases(remedy)
    if proposal.completed_by:
        remarks.append(f"needs step {proposal.completed_by}")
    if remarks:
        text += f" ({'; '.join(remarks)})"
    if proposal.findings:
        text += f" [{', '.join(name_findings(proposal.findings))}]"
    yield from format_fields([Field(label, [text])])

    precautions = [*list_precautions(remedy.steps)]
    for action in remedy.change.actions:
        if action.precaution and action.automated_by not in made:
            precautions.append(action.precaution)
    sentences = [f"{capitalise_first(precaution)}." for precaution in precautions]
    sentences += [f"Cost: {cost}." for cost in list_costs(remedy.change, ())]
    if sentences:
        yield from format_fields([Field(" " * len(label), [" ".join(sentences)])])


def _list_fix_fields(fix: Proposal, plan: Plan) -> list[Field]:
    """Return the result of a separate fix in each finding's example, and what it makes worse."""
    results = []
    for number, letter in zip(fix.findings, name_findings(fix.findings), strict=True):
        own = plan.findings[number - 1].remedy
        assert own is not None
        results.append(f"in the example of {letter}, {own.result}")
        if own.remains:
            results.append(f"no help when {own.remains}")

    remedy = fix.remedy
    costs = [cost.text for cost in remedy.main_costs]
    if remedy.annual and remedy.annual.worse:
        costs.append(f"per year, {remedy.annual.cost}")
    return [Field("Gain", results), Field("Cost", costs)]


def _describe_annual_cost(plan: Plan) -> Iterator[str]:
    """Yield the annual harm that the last step raises; the table has the effect of all steps."""
    if annual_cost := plan.steps[-1].annual_cost:
        yield f"Cost of step {len(plan.steps)}: per year, {annual_cost}."


def _describe_open_findings(plan: Plan) -> Iterator[str]:
    """Yield the flaws that no change clearly reduces."""
    left = find_open_findings(plan)
    if left.reduced_partly:
        yield f"The steps reduce {join_words(name_findings(left.reduced_partly))} only in part."
    if not left.unfixed:
        return

    letters = join_words(name_findings(left.unfixed), "or")
    if left.is_searched:
        yield f"No fix was found for {letters}."
    else:
        yield f"No step {'reduces' if left.persists else 'clearly reduces'} {letters}."
