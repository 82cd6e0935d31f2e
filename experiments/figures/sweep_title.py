"""The title of a sweep's figure: its conclusion, restricted to the metrics that are drawn."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.figures.parameter_names import as_noun, name_with_value
from sengu.experiments.results.formatting import format_percent
from sengu.experiments.results.metrics import SPLIT_BRAIN_RISK, Metric
from sengu.experiments.spec.phrases import capitalise_first, join_words
from sengu.experiments.study.analysis.sweep_conclusion import (
    bound_change,
    describe_change,
    describe_rank,
    has_small_effect,
    join_changes,
    list_best_values,
    list_conditions,
)
from sengu.experiments.study.analysis.sweep_effects import (
    Effect,
    Step,
    list_effects,
    list_steps,
    orient,
)
from sengu.experiments.study.analysis.sweep_metrics import CONCLUSION_METRICS

if TYPE_CHECKING:
    from sengu.experiments.study.analysis.sweep_changes import Change, SweptPoints

_MAX_FACTOR: Final = 100
"""Heuristic: the largest ratio to print; above it, the two values are printed instead."""

_MAX_LENGTH: Final = 225
"""Heuristic: the number of characters that fit into a title's lines."""


class SweepTitle(NamedTuple):
    """A title, and the names of the points that it compares."""

    text: str
    points: frozenset[str] = frozenset()


def compose_title(
    sweep: SweptPoints, metrics: Sequence[Metric], words: Mapping[str, str], axis: str = ""
) -> SweepTitle:
    """Return the title for some metrics; ``words`` names each parameter.

    If nothing has an effect, the title is about the parameter on the ``axis``, or else about all.
    """
    effects = _restrict(list_effects(sweep, [*metrics, *CONCLUSION_METRICS]), metrics)
    effects = effects or _restrict(list_effects(sweep, metrics), metrics)
    if not effects:
        return SweepTitle(
            _describe_no_effect(sweep, metrics, words, [axis] if axis else sweep.names)
        )
    sentences: list[str] = []
    points: set[str] = set()
    for effect in effects:
        room = _MAX_LENGTH - len(". ".join(sentences))
        wordings = _list_wordings(sweep, effect, words)
        fitting = [text for text in wordings if len(text) <= room]
        if fitting or not sentences:
            sentences.append(fitting[0] if fitting else wordings[-1])
            points |= {point.design for step in effect.steps for point in (step.start, step.end)}
    return SweepTitle(". ".join(sentences), frozenset(points))


def _restrict(effects: Sequence[Effect], metrics: Sequence[Metric]) -> list[Effect]:
    """Return the effects and steps that show in these metrics."""
    restricted = []
    for effect in effects:
        steps = (step.restrict_to(metrics) for step in effect.steps)
        if visible := [step for step in steps if step.effects]:
            restricted.append(effect._replace(steps=visible))
    return restricted


def _list_wordings(sweep: SweptPoints, effect: Effect, words: Mapping[str, str]) -> list[str]:
    """Return ever shorter sentences on an effect. Without a best value, they read left to right."""
    name = words[effect.name]
    others = list_conditions(sweep, effect.steps[0].start, effect.name).items()
    condition = ", ".join(f"{words[key]}: {value}" for key, value in others)
    condition = condition and f" ({condition})"
    if effect.best and not effect.best.are_all:
        subject = name_with_value(name, list_best_values(sweep, effect.name, effect.best))
        verdict = f"{subject} {describe_rank(effect.best)}{condition}"
        any_recovers = not all(map(sweep.stays_down, sweep.summaries))
        if any_recovers and all(map(sweep.stays_down, effect.best.points)):
            verdict += ", but does not fail over in time"
        clauses = [_describe_step(sweep, step) for step in effect.steps]
        return [f"{verdict}: {'; '.join(clauses)}", f"{verdict}: {clauses[0]}", verdict]
    main, *rest = (orient(sweep, step) for step in effect.steps)
    first, last = main.values
    changes = capitalise_first(join_changes(sweep, main.effects, _describe_ratio))
    lead = f"{changes} as {as_noun(name)} goes from {first} to {last}{condition}"
    return ["; ".join([lead, *(_describe_step(sweep, step) for step in rest)]), lead]


def _describe_step(sweep: SweptPoints, step: Step) -> str:
    first, last = step.values
    return f"from {first} to {last}, {join_changes(sweep, step.effects, _describe_ratio)}"


def _describe_no_effect(
    sweep: SweptPoints, metrics: Sequence[Metric], words: Mapping[str, str], names: Sequence[str]
) -> str:
    varied = join_words([as_noun(words[name]) for name in names], "or")
    if bound := bound_change(sweep, list(list_steps(sweep, metrics, names)), metrics[0]):
        return capitalise_first(f"{metrics[0].name} changes by {bound} with {varied}")
    verdict = "No significant effect"
    if has_small_effect(sweep, metrics, names):
        verdict = "Only a small effect"
    elif sweep.estimates.has_few_years:
        verdict = "Too few years to show an effect"
    return f"{verdict} of {varied} on {join_words([metric.name for metric in metrics], 'or')}"


def _describe_ratio(sweep: SweptPoints, effect: Change) -> str:
    """Describe a relative change: ``6-fold``, ``by 40 %``."""
    before = effect.before.estimate
    after = effect.after.estimate
    low, high = sorted((before, after))
    # A percentage of a percentage would be ambiguous.
    is_share = effect.metric.total == SPLIT_BRAIN_RISK or "%" in effect.metric.unit
    if is_share or high > _MAX_FACTOR * low or not effect.has_reliable_means:
        return describe_change(sweep, effect)
    roughly = "roughly " if effect.before.is_rough or effect.after.is_rough else ""
    if after >= 2 * before:
        return f"{roughly}{round(high / low)}-fold"
    return f"by {roughly}{format_percent((high - low) / before)}"
