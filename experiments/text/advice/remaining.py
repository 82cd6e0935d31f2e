"""Residual risks after all steps, as the sentences of the full reports."""

from collections.abc import Iterator

from sengu.experiments.advice.effects.missing_failover import MissingFailover
from sengu.experiments.advice.effects.residual import Residual, ShownCosts
from sengu.experiments.assessment.verdict.survival_wording import (
    describe_fatal_faults,
    describe_survival,
)
from sengu.experiments.outcomes.clauses import describe_targets
from sengu.experiments.phrases import pluralise
from sengu.experiments.text.advice.error_line import describe_errors, describe_forbidden


def describe_residual(
    residual: Residual,
    *,
    everything: bool = False,
    details: str = "--all",
    with_verdict: bool = True,
) -> Iterator[str]:
    """Yield the sentences that follow the annual figures.

    By default they have only the main costs, and refer to ``details`` for the others.
    """
    if residual.trade_off:
        yield residual.trade_off
    if with_verdict:
        yield f"Then it {describe_survival(residual.survival)}"
        yield from describe_fatal_faults(residual.survival, everything=everything)
    if residual.errors:
        yield describe_errors(residual.errors)

    shown = ShownCosts(residual.rises, residual.costs) if everything else residual.select_costs()
    for rise in shown.rises:
        yield rise.text
    for cost in shown.costs:
        yield f"Remaining cost of step {cost.step}: {cost.text}."
    if shown.hidden:
        yield f"The steps make {pluralise(shown.hidden, 'more fault')} worse; see {details}."


def describe_missing_failover(missing: MissingFailover | None) -> Iterator[str]:
    """Yield why the failover stays manual, if it does."""
    if missing is None:
        return

    if missing.split is None:
        need = describe_forbidden(missing.change, missing.constraint, missing.sites)
        yield f"An automatic failover needs {need}."
    else:
        when = describe_targets(missing.split.roles) + missing.split.placement.condition
        yield f"The failover stays manual: an automatic one would give two masters when {when}."
