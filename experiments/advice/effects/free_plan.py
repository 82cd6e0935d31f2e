"""The plan without purchases, and its annual effect."""

from typing import Final, NamedTuple

from sengu.experiments.advice.search.confirmation import estimate_effect
from sengu.experiments.advice.steps.step import PlanSteps, get_settings
from sengu.experiments.assessment.differences.annual_effect import AnnualEffect
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.variants import BASELINE, Scenario, Settings
from sengu.experiments.estimate.annual.estimate import YearlyTotal
from sengu.experiments.estimate.decisions.materiality import judge_harm
from sengu.experiments.outcomes.fault_result import FATAL
from sengu.experiments.outcomes.trial_summary import TrialSummary
from sengu.experiments.results.metrics import (
    DOWNTIME,
    LONG_SPLIT_BRAIN_S,
    SPLIT_BRAIN_RISK,
    WRITES_LOST,
    Metric,
)
from sengu.experiments.results.statistics.interval import Interval

SHOWN_HARMS: Final = (DOWNTIME, SPLIT_BRAIN_RISK, WRITES_LOST)
"""The annual rows of the outcome table, which have the present figures."""

_LOSS_TRIALS: Final = 3
"""Heuristic: a loss that is fatal in this many trials in a row is so not by chance."""


class HarmLevel(NamedTuple):
    """A harm in an average year: seconds, writes or a probability."""

    harm: Metric
    value: Interval

    @classmethod
    def of(cls, year: YearlyTotal, harm: Metric, long_s: float = LONG_SPLIT_BRAIN_S) -> HarmLevel:
        """Read it from an estimate. ``long_s`` is the split brain that counts for the risk."""
        return cls(harm, year.risk(long_s) if harm == SPLIT_BRAIN_RISK else year.interval_of(harm))


class FreePlan(NamedTuple):
    """Steps that buy nothing, and the harms that they clearly change.

    Attributes:
        steps: in their order, without costs and without lines for the real programs.
        omitted: the numbers of the whole plan's steps that it lacks, if it has all the others as
            they are, and no further one; otherwise empty.
        falls: the new figure of each harm that falls.
        rises: the old and the new figure of each harm that rises.
        new_losses: the hosts and sites whose loss it makes fatal.
    """

    steps: PlanSteps
    omitted: tuple[int, ...]
    falls: tuple[HarmLevel, ...]
    rises: tuple[tuple[HarmLevel, HarmLevel], ...] = ()
    new_losses: tuple[str, ...] = ()

    @property
    def settings(self) -> Settings:
        """The overrides of all its steps."""
        return get_settings(self.steps)

    @property
    def needs_power_control(self) -> bool:
        """Whether a step needs a way to power hosts off, which counts as free."""
        return any(step.remedy.change.needs_power_control for step in self.steps)


def describe_free_plan(
    evaluator: FixEvaluator, free: PlanSteps, whole: PlanSteps
) -> FreePlan | None:
    """Return the clear changes that some steps without purchases make; None if no harm falls."""
    if not free:
        return None

    effect = estimate_effect(evaluator, get_settings(free))
    falls = tuple(HarmLevel.of(effect.after, harm) for harm in _select_harms(effect, "better"))
    if not falls:
        return None

    rises = [
        (HarmLevel.of(effect.before, harm), HarmLevel.of(effect.after, harm))
        for harm in _select_harms(effect, "worse")
    ]
    steps = tuple(step._replace(remedy=step.remedy._replace(steps=())) for step in free)
    return FreePlan(
        steps=steps,
        omitted=list_omitted_steps(free, whole),
        falls=falls,
        rises=tuple(rises),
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


def _select_harms(effect: AnnualEffect, judgement: str) -> list[Metric]:
    """Return the harms for which `judge_change` has some answer."""
    return [harm for harm in SHOWN_HARMS if judge_change(harm, effect) == judgement]


def judge_change(harm: Metric, effect: AnnualEffect) -> str:
    """Return "better" or "worse" if a harm clearly changes; otherwise another word."""
    if harm != SPLIT_BRAIN_RISK:
        return judge_harm(harm, effect.before, effect.after)
    if harm in effect.better:
        return "better"
    return "worse" if harm in effect.worse else "unknown"
