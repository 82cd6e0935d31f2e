"""The sentences around the table of ``sengu FILE``: the answer, and what qualifies it."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING

from sengu.experiments.fixes.error_line import list_error_needs
from sengu.experiments.fixes.proposals import describe_price
from sengu.experiments.fmea.annual_rows import format_rate_range, write_downtime
from sengu.experiments.fmea.safeguards import try_without_safeguards
from sengu.experiments.fmea.verdict import is_partly_invented
from sengu.experiments.phrases import join_words
from sengu.experiments.results.estimate_text import write_probability
from sengu.experiments.results.formatting import format_rate
from sengu.experiments.results.metrics import DOWNTIME

if TYPE_CHECKING:
    from sengu.experiments.annual.estimate import YearlyTotal
    from sengu.experiments.fixes.before_after import LastingLoss
    from sengu.experiments.fixes.plan import Plan
    from sengu.experiments.fmea.evaluator import FixEvaluator
    from sengu.experiments.fmea.verdict import DesignVerdict


def summarise_year(year: YearlyTotal) -> str:
    """Return the downtime and any split-brain risk, as the object of "has"."""
    downtime = "no downtime"
    if year.mean_of(DOWNTIME):
        downtime = f"{write_downtime(year).estimate} of downtime"

    risk = year.risk()
    if not risk.estimate:
        return downtime
    return f"{downtime}, and a split-brain risk of {write_probability(risk).estimate}"


def describe_soundness(verdict: DesignVerdict) -> Iterator[str]:
    """Yield the verdict on a design without a flaw, which no row of the table shows."""
    if verdict.is_sound:
        yield f"The design is sound. {verdict.objection}".rstrip()


def describe_lasting_loss(loss: LastingLoss, plan: Plan) -> Iterator[str]:
    """Yield how often a fatal loss occurs, the step that causes it, and the alternative."""
    rate = f" ({format_rate(loss.per_year)})" if loss.per_year else ""
    target = loss.fault.target
    if loss.step:
        yield f"Step {loss.step} makes the loss of {target} fatal{rate}."
    else:
        yield f"The loss of {target} stays fatal{rate}."

    alternative = plan.alternative
    if alternative and target in alternative.sites:
        yield f"Surviving it takes {describe_price(alternative)} (--all)."


def describe_errors_left(plan: Plan, verdict: DesignVerdict) -> Iterator[str]:
    """Yield the errors that the advice leaves; those that outrank the simulation come first."""
    # Only steps put so much between the table and the first mention of such an error.
    if verdict.errors and plan.steps:
        titles = dict.fromkeys(error.title for error in verdict.errors)
        yield f"All this holds only once you fix: {'; '.join(titles)}."

    errors = plan.residual.errors if plan.residual else plan.errors
    if errors:
        yield f"Errors left: {'; '.join(list_error_needs(errors, with_titles=False))}."


def describe_decisive_assumptions(evaluator: FixEvaluator, verdict: DesignVerdict) -> Iterator[str]:
    """Yield the guesses and the assumed safeguards that decide a row of the table."""
    design = verdict.survival.design
    if design.provenance and design.provenance.decisive:
        guesses = join_words(design.provenance.decisive)
        yield f"The loss of a host is inconclusive: sengu guessed {guesses}."
    elif is_partly_invented(design):
        yield "This assumes the guesses at the top of the drafted design."

    for safeguard, effect in try_without_safeguards(evaluator):
        if effect:
            yield (
                f"This assumes {safeguard.name} (off by default). Without it, {effect}. "
                f"If you lack it, write “{safeguard.key}: {safeguard.absent}”."
            )


def describe_rate_range(year: YearlyTotal) -> Iterator[str]:
    """Yield the range of the unchanged design's downtime under uncertain rates, if it has one."""
    if rate_range := format_rate_range(year):
        yield f"With uncertain rates, today's downtime is {rate_range}."
