"""The annual effect of the steps before the first purchase."""

from itertools import takewhile
from typing import Final, NamedTuple

from sengu.experiments.advice.search.confirmation import estimate_effect
from sengu.experiments.advice.steps.step import PlanSteps, get_settings, needs_later_step
from sengu.experiments.assessment.differences.annual_effect import AnnualEffect
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.estimate.annual.amounts import format_mean, write_downtime
from sengu.experiments.estimate.annual.estimate import YearlyTotal
from sengu.experiments.estimate.decisions.materiality import judge_harm
from sengu.experiments.phrases import capitalise_first, join_words, name_steps
from sengu.experiments.results.estimate_text import is_unseen, write_probability
from sengu.experiments.results.formatting import format_percent
from sengu.experiments.results.metrics import (
    DOWNTIME,
    LONG_SPLIT_BRAIN_S,
    SPLIT_BRAIN_RISK,
    WRITES_LOST,
    Metric,
)

SHOWN_HARMS: Final = (DOWNTIME, SPLIT_BRAIN_RISK, WRITES_LOST)
"""The annual rows of the outcome table, which have the present figures."""


class BeforePurchase(NamedTuple):
    """The harms that the steps before the first purchase clearly change.

    Attributes:
        step_count: the number of those steps.
        falls, rises: each harm with its new figure, such as "the downtime to about 63 s".
    """

    step_count: int
    falls: tuple[str, ...]
    rises: tuple[str, ...] = ()

    @property
    def text(self) -> str:
        """The steps and their effect, as a sentence."""
        steps = capitalise_first(name_steps(range(1, self.step_count + 1)))
        ending = "s" if self.step_count == 1 else ""

        text = f"{steps} need{ending} no purchase, and cut{ending} {join_words(self.falls)}"
        if self.rises:
            text += f", but raise{ending} {join_words(self.rises)}"
        return f"{text}."


def estimate_before_purchase(evaluator: FixEvaluator, steps: PlanSteps) -> BeforePurchase | None:
    """Estimate a year with the steps that need no purchase; None if no harm clearly falls."""
    count = count_free_steps(steps)
    if count in (0, len(steps)):
        return None

    # A rough estimate saves little time, and with several stores it hides even a large gain.
    effect = estimate_effect(evaluator, get_settings(steps[:count]))
    return describe_effect(effect, count)


def count_free_steps(steps: PlanSteps) -> int:
    """Count the first steps that buy nothing, up to where none of them waits for a later one."""
    count = len(list(takewhile(lambda step: step.purchases <= 0, steps)))
    while needs_later_step(steps, count):
        count -= 1
    return count


def describe_effect(effect: AnnualEffect, step_count: int) -> BeforePurchase | None:
    """Return the clear changes that ``step_count`` steps make; None if no harm falls."""
    falls = []
    rises = []
    for harm in SHOWN_HARMS:
        judgement = judge_change(harm, effect)
        figure = f"the {harm.name} to {_format_roughly(effect.after, harm)}"
        if judgement == "better":
            falls.append(figure)
        elif judgement == "worse":
            rises.append(figure)

    if not falls:
        return None
    return BeforePurchase(step_count=step_count, falls=tuple(falls), rises=tuple(rises))


def _format_roughly(year: YearlyTotal, harm: Metric) -> str:
    """Format a figure that is printed without its interval. An unseen harm has only a bound."""
    if harm == SPLIT_BRAIN_RISK and not is_unseen(year.risk()):
        return f"about {format_percent(year.risk().estimate)}"
    if harm != SPLIT_BRAIN_RISK and year.mean_of(harm):
        return f"about {format_harm(year, harm)}"
    return format_harm(year, harm)


def judge_change(harm: Metric, effect: AnnualEffect) -> str:
    """Return "better" or "worse" if a harm clearly changes; otherwise another word."""
    if harm != SPLIT_BRAIN_RISK:
        return judge_harm(harm, effect.before, effect.after)
    if harm in effect.better:
        return "better"
    return "worse" if harm in effect.worse else "unknown"


def format_harm(year: YearlyTotal, harm: Metric, long_s: float = LONG_SPLIT_BRAIN_S) -> str:
    """Format an annual figure without its interval; a risk that was never seen as its bound."""
    if harm == DOWNTIME:
        return write_downtime(year).estimate
    if harm == SPLIT_BRAIN_RISK:
        risk = year.risk(long_s)
        text = write_probability(risk)
        return text.remark if is_unseen(risk) and text.remark else text.estimate
    if not year.mean_of(harm):
        return "none in the sample"
    return format_mean(year, harm)
