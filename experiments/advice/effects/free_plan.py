"""The plan without purchases, and its annual effect."""

from typing import Final, NamedTuple

from sengu.experiments.advice.search.confirmation import estimate_effect
from sengu.experiments.advice.steps.step import PlanSteps, get_settings
from sengu.experiments.assessment.differences.annual_effect import AnnualEffect
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.variants import BASELINE, Scenario, Settings
from sengu.experiments.estimate.annual.amounts import format_mean, write_downtime
from sengu.experiments.estimate.annual.estimate import YearlyTotal
from sengu.experiments.estimate.decisions.materiality import judge_harm
from sengu.experiments.outcomes.fault_result import FATAL
from sengu.experiments.outcomes.trial_summary import TrialSummary
from sengu.experiments.phrases import join_words, name_steps, pluralise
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

_LOSS_TRIALS: Final = 3
"""Heuristic: a loss that is fatal in this many trials in a row is so not by chance."""


class FreePlan(NamedTuple):
    """Steps that buy nothing, and the harms that they clearly change.

    Attributes:
        steps: in their order, without costs and without lines for the real programs.
        omitted: the numbers of the whole plan's steps that it lacks, if it has all the others as
            they are, and no further one; otherwise empty.
        falls, rises: each harm with its new figure, such as "the downtime to about 63 s".
        new_losses: the hosts and sites whose loss it makes fatal.
    """

    steps: PlanSteps
    omitted: tuple[int, ...]
    falls: tuple[str, ...]
    rises: tuple[str, ...] = ()
    new_losses: tuple[str, ...] = ()

    @property
    def settings(self) -> Settings:
        """The overrides of all its steps."""
        return get_settings(self.steps)

    @property
    def needs_power_control(self) -> bool:
        """Whether a step needs a way to power hosts off, which counts as free."""
        return any(step.remedy.change.needs_power_control for step in self.steps)

    @property
    def text(self) -> str:
        """The steps and their effect, as a sentence."""
        subject = f"Another plan of {pluralise(len(self.steps), 'step')}"
        if self.omitted:
            subject = f"Without {name_steps(self.omitted)}, the plan"

        need = " but power control" if self.needs_power_control else ""
        falls = self.falls[:2] if self.warning else self.falls  # The screen has no room for more.
        text = f"{subject} needs no purchase{need}, and cuts {join_words(falls)}"
        if self.rises:
            text += f", but raises {join_words(self.rises)}"
        return f"{text}. {self.warning}".rstrip()

    @property
    def warning(self) -> str:
        """The losses that it makes fatal, as a sentence; empty if there are none."""
        if not self.new_losses:
            return ""
        return f"The loss of {join_words(self.new_losses, 'or')} is then fatal."


def describe_free_plan(
    evaluator: FixEvaluator, free: PlanSteps, whole: PlanSteps
) -> FreePlan | None:
    """Return the clear changes that some steps without purchases make; None if no harm falls."""
    if not free:
        return None

    falls, rises = describe_effect(estimate_effect(evaluator, get_settings(free)))
    if not falls:
        return None

    steps = tuple(step._replace(remedy=step.remedy._replace(steps=())) for step in free)
    return FreePlan(
        steps=steps,
        omitted=list_omitted_steps(free, whole),
        falls=falls,
        rises=rises,
        new_losses=list_new_losses(evaluator, get_settings(free)),
    )


def list_new_losses(evaluator: FixEvaluator, settings: Settings) -> tuple[str, ...]:
    """Return the hosts and sites whose loss is fatal only with some overrides."""
    losses = [mode for fault, mode in evaluator.variants.faults(BASELINE).items() if fault.is_loss]

    # Only a loss that was fatal in every trial so far gets another.
    for count in range(1, _LOSS_TRIALS + 1):
        outcomes = evaluator.trials.replay(Scenario(settings), losses, evaluator.seeds[:count])
        results = {mode: TrialSummary(outcome) for mode, outcome in outcomes.items()}
        losses = [mode for mode in results if any(map(results[mode].is_nearly_certain, FATAL))]

    today = evaluator.trials.replay(BASELINE, losses)
    new = [mode for mode in losses if not TrialSummary(today[mode]).is_usually_fatal]
    return tuple(mode.fault.target for mode in new)


def list_omitted_steps(free: PlanSteps, whole: PlanSteps) -> tuple[int, ...]:
    """Return the numbers of the steps without which a plan becomes another; empty if none do."""
    kept = {frozenset(step.remedy.change.settings) for step in free}
    numbers = {
        frozenset(step.remedy.change.settings): number for number, step in enumerate(whole, 1)
    }
    if not kept <= numbers.keys():
        return ()
    return tuple(number for settings, number in numbers.items() if settings not in kept)


def describe_effect(effect: AnnualEffect) -> tuple[tuple[str, ...], tuple[str, ...]]:
    """Return the harms that clearly fall, and those that clearly rise, each with its new figure."""
    falls = []
    rises = []
    for harm in SHOWN_HARMS:
        judgement = judge_change(harm, effect)
        after = _format_roughly(effect.after, harm)
        if judgement == "better":
            falls.append(f"the {harm.name} to {after}")
        elif judgement == "worse":
            rises.append(f"the {harm.name} from {_format_roughly(effect.before, harm)} to {after}")
    return tuple(falls), tuple(rises)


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
