"""Render the recommended changes for a terminal."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import TYPE_CHECKING

from sengu.experiments.api.annual_table import HEADLINE, format_estimate, formatter_for
from sengu.experiments.api.display import Verbatim
from sengu.experiments.fixes.plan import Plan
from sengu.experiments.fixes.proposals import (
    Proposal,
    describe_separate_fixes,
    describe_steps,
    describe_unchanged_errors,
    describe_unfixed,
)
from sengu.experiments.fmea.annual_effect import AnnualEffect
from sengu.experiments.fmea.table import count_columns, wrap_item
from sengu.experiments.results.estimate_text import write_amount, write_probability
from sengu.experiments.results.number_table import compact_table
from sengu.experiments.results.wording import format_probability
from sengu.models.base.instructions import Step, format_steps

if TYPE_CHECKING:
    from rich.table import Table


def format_changes(
    plan: Plan, command: str = "", *, everything: bool = False, brief: bool = False
) -> Iterator[Table | str]:
    """Yield the steps, the year with all of them, their ``command``, and any separate fixes.

    ``everything`` adds the notes, and the lines for the real programs. ``brief`` omits what
    the errors, the findings and the remaining costs say.
    """
    if plan.steps:
        yield ""
        yield "Changes, each on top of those before it"
        yield from _format_proposals(
            describe_steps(plan), everything=everything, brief=brief and bool(plan.residual)
        )
        if plan.effect:
            yield from _format_effect(plan.effect)
        else:
            yield "No annual estimate has confirmed these changes."
        if plan.residual:
            sentences = plan.residual.describe(everything=everything, with_titles=not brief)
            yield from map(wrap_item, sentences)
        if command:
            yield Verbatim(f"To try them: {command}")
    if fixes := describe_separate_fixes(plan):
        yield ""
        yield (
            "Other changes, each simulated alone" if plan.steps else "Changes, each simulated alone"
        )
        yield from _format_proposals(fixes, everything=everything)
    yield from map(wrap_item, describe_unfixed(plan, with_reasons=everything))
    yield from map(wrap_item, describe_unchanged_errors(plan, with_titles=not brief))


def _format_proposals(
    proposals: Iterable[Proposal], *, everything: bool, brief: bool = False
) -> Iterator[str]:
    for proposal in proposals:
        title = proposal.brief_title if brief else proposal.title
        yield wrap_item(f"{proposal.label}  {title}")
        remarks = (
            proposal.list_essentials() if brief else proposal.list_remarks(everything=everything)
        )
        for text in remarks:
            yield wrap_item(f"   {text}")
        if everything:
            yield from indent_steps(proposal.remedy.steps)


def _format_effect(effect: AnnualEffect) -> Iterator[Table | str]:
    before, after = effect.before, effect.after
    rows = []
    for harm, label in HEADLINE.items():
        if not (before.mean_of(harm) or after.mean_of(harm)):
            continue
        now = write_amount(before.mean_of(harm), formatter_for(harm))
        rows.append([label, now, format_estimate(after, harm)])
        if harm == "split_brain_s" and (before.risk().estimate or after.risk().estimate):
            now = write_probability(before.risk()).estimate
            rows.append(["split-brain risk", now, format_probability(after.risk())])
    yield compact_table(
        ["In an average year", "now", "with all changes (95 % CI)"], *rows, text_columns=None
    )
    if effect.cost:
        yield wrap_item(f"Cost: per year, {effect.cost}.")


def indent_steps(steps: Iterable[Step], indent: int = 5) -> list[str]:
    """Format the steps of a fix for a terminal; only their comments are wrapped."""
    lines = format_steps(steps, count_columns() - indent)
    return [Verbatim("\n".join(" " * indent + line for line in lines))] if lines else []
