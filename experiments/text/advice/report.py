"""Render the recommended changes in full, for ``faults`` and ``--all``."""

from collections.abc import Iterable, Iterator

lazy from rich.table import Table

from sengu.experiments.advice.plan import AdvicePlan
from sengu.experiments.advice.steps.alternative import Alternative
from sengu.experiments.assessment.differences.annual_effect import AnnualEffect
from sengu.experiments.assessment.differences.cost_wording import describe_cost
from sengu.experiments.config_files.base.instructions import Step, format_steps
from sengu.experiments.display.number_table import compact_table
from sengu.experiments.display.rendering import Verbatim
from sengu.experiments.phrases import join_words
from sengu.experiments.text.advice.before_after import QUICK
from sengu.experiments.text.advice.free_plan_words import summarise_free_plan
from sengu.experiments.text.advice.proposals import (
    Proposal,
    count_purchases,
    describe_downtime_costs,
    describe_steps,
    describe_unchanged_errors,
    describe_unfixed,
    describe_vetoes,
    list_free_steps,
)
from sengu.experiments.text.advice.remaining import describe_missing_failover, describe_residual
from sengu.experiments.text.outcomes.annual_rows import ANNUAL_HEADING, list_annual_rows
from sengu.experiments.text.outcomes.findings_text import count_columns, wrap_item
from sengu.experiments.text.outcomes.outcome_table import NOW


def format_changes(
    plan: AdvicePlan,
    command: str = "",
    *,
    everything: bool = False,
    with_year: bool = True,
    with_lines: bool = True,
) -> Iterator[Table | str]:
    """Yield the steps, the year with all of them, their ``command``, and what they leave.

    ``everything`` adds the notes, the lines for the real programs, and the vetoed changes.
    ``with_year`` is False if an outcome table with the annual rows follows, and ``with_lines`` if
    `format_lines` has been printed.
    """
    if plan.steps:
        yield ""
        yield "Changes, in this order; each builds on the earlier ones"
        steps = describe_steps(plan)
        yield from _format_proposals(steps, everything=everything, with_lines=with_lines)

        if plan.free:
            yield wrap_item(summarise_free_plan(plan.free))
            if not plan.free.omitted:
                yield from (
                    wrap_item(f"   {number}  {text}") for number, text in list_free_steps(plan.free)
                )

        if plan.effect is None:
            yield "No annual estimate has confirmed these changes."
        elif with_year:
            yield _format_effect(plan.effect)
        if plan.effect and plan.effect.cost:
            yield wrap_item(f"Cost: per year, {plan.effect.cost}.")
        yield from map(wrap_item, describe_downtime_costs(plan))

        if plan.residual:
            for sentence in describe_residual(plan.residual, everything=everything):
                yield wrap_item(sentence)
        if command:
            yield Verbatim(f"To try them: {command}")

    if everything and plan.alternative:
        yield from _format_alternative(plan.alternative)

    for sentence in describe_missing_failover(plan.missing_failover):
        yield wrap_item(sentence)
    for sentence in describe_unfixed(plan):
        yield wrap_item(sentence)
    for sentence in describe_unchanged_errors(plan):
        yield wrap_item(sentence)

    if everything and plan.vetoes:
        yield ""
        yield "Ranked first, but rejected"
        for title, reason in describe_vetoes(plan):
            yield wrap_item(f"-  {title}.")
            yield wrap_item(f"   Why: {reason}.")


def format_lines(plan: AdvicePlan) -> Iterator[str]:
    """Yield each step with its lines for the real programs, which need no further simulation."""
    if plan.steps:
        yield ""
        yield "Configuration lines, in this order"

    for step in describe_steps(plan):
        needs = f" Apply it with step {step.completed_by}." if step.completed_by else ""
        yield wrap_item(f"{step.label}  {step.remedy.change.text}.{needs}")
        yield from indent_steps(step.remedy.steps)


def _format_alternative(alternative: Alternative) -> Iterator[Table | str]:
    """Yield the changes that survive the loss of a site, with their price and their year."""
    yield ""
    yield f"Instead, to survive the loss of {join_words(alternative.sites, 'or')}"
    for number, change in enumerate(alternative.steps, 1):
        yield wrap_item(f"{number}  {change.text}.")

    purchases = count_purchases(hosts=alternative.added_hosts, sites=alternative.added_sites)
    if purchases:
        yield f"Needs: {purchases}."
    for cost in alternative.costs:
        yield wrap_item(f"Cost: {describe_cost(cost)}.")

    rows = list_annual_rows([alternative.year])
    yield compact_table([ANNUAL_HEADING, "quick estimate"], *rows, text_columns=None)


def _format_proposals(
    proposals: Iterable[Proposal], *, everything: bool, with_lines: bool
) -> Iterator[str]:
    for proposal in proposals:
        yield wrap_item(f"{proposal.label}  {proposal.title}")
        for remark in proposal.list_remarks(everything=everything):
            yield wrap_item(f"   {remark}")
        if everything and with_lines:
            yield from indent_steps(proposal.remedy.steps)


def _format_effect(effect: AnnualEffect) -> Table:
    """Return the annual rows of the outcome table, without and with the steps."""
    rows = list_annual_rows([effect.before, effect.after])
    return compact_table([ANNUAL_HEADING, NOW, QUICK], *rows, text_columns=None)


def indent_steps(steps: Iterable[Step], indent: int = 5) -> list[str]:
    """Format the steps of a fix for a terminal; only their comments are wrapped."""
    lines = format_steps(steps, count_columns() - indent)
    if not lines:
        return []

    margin = " " * indent
    return [Verbatim("\n".join(margin + line for line in lines))]
