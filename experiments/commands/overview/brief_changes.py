"""The advice of ``sengu FILE``: the steps, their price, and the design that they lead to."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING

from sengu.experiments.api.annual_table import formatter_for
from sengu.experiments.api.fields import Field, format_fields, format_heading
from sengu.experiments.commands.overview.brief_verdict import align_with_verdict
from sengu.experiments.commands.overview.brief_year import compare_years
from sengu.experiments.config_files.base.instructions import summarise_risks
from sengu.experiments.fixes.error_line import list_error_needs
from sengu.experiments.fixes.proposals import (
    Proposal,
    describe_separate_fixes,
    describe_steps,
    find_open_findings,
    list_needs,
)
from sengu.experiments.fmea.regressions import list_costs
from sengu.experiments.fmea.verdict_fields import list_survival_fields
from sengu.experiments.phrases import lowercase_first, pluralise
from sengu.experiments.spec.blocking_errors import format_condition
from sengu.experiments.spec.fault_names import name_profile_fault

if TYPE_CHECKING:
    from rich.table import Table

    from sengu.experiments.fixes.plan import Plan
    from sengu.experiments.fixes.rises import AnnualRise
    from sengu.experiments.fmea.verdict import DesignVerdict


def format_advice(
    plan: Plan, verdict: DesignVerdict, *, full_warnings: bool = False
) -> Iterator[Table | str]:
    """Yield the changes, and then the year and the verdict, which must not scroll away."""
    if plan.steps:
        yield ""
        yield format_heading(
            "Changes (apply all, in this order)" if len(plan.steps) > 1 else "Change"
        )
        for step in describe_steps(plan):
            cost = Field("Cost", list_costs(step.remedy.change, ()))
            yield from _format_proposal(step, [cost], full_warnings)
        if price := list(format_fields(_list_price_fields(plan))):
            yield from ("", *price)

    if separate_fixes := describe_separate_fixes(plan):
        yield ""
        yield format_heading("Separate fixes (each simulated alone)")
        for fix in separate_fixes:
            yield from _format_proposal(fix, _list_fix_fields(fix, plan), full_warnings)

    if plan.steps:
        yield from _format_result(plan, verdict)
    elif plan.findings or plan.errors:
        yield from _format_unchanged(plan, verdict)


def _format_proposal(
    proposal: Proposal, fields: Sequence[Field], full_warnings: bool
) -> Iterator[str]:
    remedy = proposal.remedy
    care = []
    if proposal.completed_by:
        care.append(f"harmful alone; apply it with step {proposal.completed_by}")

    notes = []
    if full_warnings:
        care += [step.statement for step in remedy.steps if step.summary]
        notes = [action.note for action in remedy.change.actions if action.note]
    else:
        care += summarise_risks(remedy.steps)

    first, *others = (action.text for action in remedy.change.actions)
    actions = [first, *(f"and {lowercase_first(text)}" for text in others)]
    if purpose := _describe_purpose(proposal):
        actions[-1] += f" ({purpose})"
    yield from format_fields([Field(proposal.label, actions)])
    yield from format_fields([*fields, Field("Care", care), Field("Note", notes)], indent=3)


def _describe_purpose(proposal: Proposal) -> str:
    purposes = []
    if proposal.findings:
        purposes.append(_name_findings(proposal.findings))
    purposes += proposal.aims
    if proposal.harm and not purposes:
        purposes.append(f"reduces {proposal.harm}")
    return "; ".join(purposes)


def _name_findings(numbers: Sequence[int]) -> str:
    noun = "finding" if len(numbers) == 1 else "findings"
    return f"{noun}\N{NO-BREAK SPACE}{', '.join(map(str, numbers))}"


def _list_fix_fields(fix: Proposal, plan: Plan) -> list[Field]:
    """Return the result of a separate fix in each finding's trial, and its price."""
    results = []
    for number in fix.findings:
        own = plan.findings[number - 1].remedy
        assert own is not None
        results.append(f"in the trial of finding {number}, {own.result}")
        if own.remains:
            results.append(f"no help when {own.remains}")

    remedy = fix.remedy
    costs = list(list_costs(remedy.change, remedy.main_costs))
    if remedy.annual and remedy.annual.worse:
        costs.append(f"per year, {remedy.annual.cost}")
    return [Field("Gain", results), Field("Needs", list_needs([remedy])), Field("Cost", costs)]


def _list_price_fields(plan: Plan) -> Iterator[Field]:
    """Yield what all steps need, and what they make worse."""
    yield Field("Needs", list_needs([step.remedy for step in plan.steps]))
    yield Field("Cost", list(_list_costs(plan)))


def _list_costs(plan: Plan) -> Iterator[str]:
    if plan.effect and plan.effect.cost:
        yield f"per year, {plan.effect.cost}"
    if annual_cost := plan.steps[-1].annual_cost:
        yield f"step {len(plan.steps)}: per year, {annual_cost}"

    # After an interruption, it is not known which costs the later steps remove.
    if plan.residual is None:
        for number, step in enumerate(plan.steps, 1):
            yield from (f"step {number}: {cost.text}" for cost in step.remedy.main_costs)
        return

    main = plan.residual.select_costs()
    yield from map(_describe_rise, main.rises)
    yield from (f"step {cost.step}: {cost.text}" for cost in main.costs)
    if main.hidden:
        yield f"more harm from {pluralise(main.hidden, 'other fault')} (see --all)"


def _describe_rise(rise: AnnualRise) -> str:
    amount = formatter_for(rise.harm)(rise.after - rise.before)
    faults = name_profile_fault(rise.cause)
    return f"{amount} more {rise.harm.name} a year from {faults} (included below)"


def _format_result(plan: Plan, verdict: DesignVerdict) -> Iterator[Table | str]:
    """Yield the year before and after the steps, and the closing verdict."""
    yield ""
    if plan.effect is None:
        yield "No annual estimate has confirmed these changes."
        return

    yield from _format_condition(verdict)
    yield compare_years(plan.effect.before, plan.effect.after)
    residual = plan.residual
    if residual is None:
        return
    if residual.unlisted.targets:
        yield residual.unlisted.text

    fields = [
        *list_survival_fields(residual.survival, verdict),
        *_list_open_findings(plan),
        Field("Errors left", list_error_needs(residual.errors, with_titles=False)),
    ]
    yield ""
    yield format_heading("With the changes")
    yield from align_with_verdict(fields)


def _format_unchanged(plan: Plan, verdict: DesignVerdict) -> Iterator[str]:
    """Yield what stays broken in a design that gets no step."""
    fields: list[Field] = []
    if verdict.survival.fatal_faults:
        fields += list_survival_fields(verdict.survival, verdict)
    fields += _list_open_findings(plan)
    fields.append(Field("Errors left", list_error_needs(plan.errors, with_titles=False)))

    lines = list(align_with_verdict(fields))
    has_fixes = any(finding.remedy for finding in plan.findings)
    if has_fixes and not lines and not verdict.errors:
        return

    yield ""
    yield from _format_condition(verdict)
    if not has_fixes:
        change = "further change" if verdict.errors else "change"
        yield format_heading(f"No {change} is recommended")
    elif lines:
        yield format_heading("Without the separate fixes")
    else:
        yield "The separate fixes above apply."
    yield from lines


def _format_condition(verdict: DesignVerdict) -> Iterator[str]:
    """Repeat the errors that outrank the simulation, since no step fixes them."""
    if verdict.errors:
        titles = list(dict.fromkeys(error.title for error in verdict.errors))
        yield from format_fields([Field("Fix first", titles)])
        yield format_heading(f"{format_condition(verdict.errors)}:")


def _list_open_findings(plan: Plan) -> Iterator[Field]:
    """Yield the findings that no single change is credited with."""
    left = find_open_findings(plan)
    if left.reduced_jointly:
        yield Field("Also reduced", [_name_findings(left.reduced_jointly)])
    if left.reduced_partly:
        names = _name_findings(left.reduced_partly)
        yield Field("Partly reduced", [f"{names} (--all searches for separate fixes)"])
    if not left.unfixed:
        return

    names = _name_findings(left.unfixed)
    if not left.is_searched:
        label = "Not reduced" if left.persists else "No clear gain"
        yield Field(label, [f"{names} (--all searches for separate fixes)"])
    else:
        yield Field("No fix found", [f"{names} (sengu improve tries more)"])
