"""The conclusion of a sweep: the effects of a parameter, without a recommendation.

It compares the current value with the value that changes the most metrics, all else being equal.
A second value is named if it improves what the first does not, or has the opposite effect.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from math import ceil
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.results.formatting import format_percent
from sengu.experiments.results.metrics import DOWNTIME, SPLIT_BRAIN_RISK, Metric
from sengu.experiments.spec.phrases import capitalise_first, join_words
from sengu.experiments.study.analysis.sweep import parse_numeric_values, swept_values
from sengu.experiments.study.analysis.sweep_metrics import CONCLUSION_METRICS, to_display

if TYPE_CHECKING:
    from sengu.experiments.results.summary import DesignSummary
    from sengu.experiments.study.analysis.sweep_changes import Change, SweptPoints

_MAX_EACH_WAY: Final = 2
"""Heuristic: the maximum number of metrics that a sentence names in each direction."""

_MAX_FACTOR: Final = 100
"""Heuristic: the largest ratio to print; above it, the two values are printed instead."""


class Step(NamedTuple):
    """Two points that differ only in the parameter ``name``, and the changes between them."""

    name: str
    start: DesignSummary
    end: DesignSummary
    changes: list[Change]

    @property
    def effects(self) -> list[Change]:
        """The changes that matter."""
        return [change for change in self.changes if change.matters]

    @property
    def falling(self) -> set[Metric]:
        """The metrics that improve enough to matter."""
        return {
            effect.metric
            for effect in self.effects
            if effect.after.estimate < effect.before.estimate
        }

    @property
    def rising(self) -> set[Metric]:
        """The metrics that worsen enough to matter."""
        return {effect.metric for effect in self.effects} - self.falling


def conclude(sweep: SweptPoints, metrics: Sequence[Metric] = CONCLUSION_METRICS) -> str:
    """Return the conclusion for the first parameter that has an effect, or ""."""
    names = list(swept_values(sweep.summaries[0].design))
    steps = list(_list_steps(sweep, metrics, names))
    chosen = _choose_steps(steps)
    if not chosen:
        bound = _bound_change(sweep, steps, DOWNTIME)
        return bound and f"Over all values of {join_words(names)}, downtime changes by {bound}."
    sentences = []
    for step in chosen:
        first, last, others = _step_values(step)
        changes = _join_effects(sweep, step, _describe_change)
        sentences.append(f"From {step.name}={first} to {last}{others}, {changes}.")
    is_named = any(effect.metric == DOWNTIME for step in chosen for effect in step.effects)
    bound = "" if is_named else _bound_change(sweep, chosen, DOWNTIME)
    if bound:
        scope = "Between these" if len(chosen) == 1 else "In each case"
        sentences.append(f"{scope}, downtime changes by {bound}.")
    return " ".join(sentences)


def format_conclusion_title(
    sweep: SweptPoints, metrics: Sequence[Metric], names: Sequence[str] = ()
) -> str:
    """Format the conclusion as a title that starts with the effect of ``names``, or of any."""
    names = names or list(swept_values(sweep.summaries[0].design))
    steps = list(_list_steps(sweep, metrics, names))
    varied = join_words(names, "or")
    if chosen := _choose_steps(steps):
        return _format_steps_title(sweep, _merge_trend(sweep, chosen, metrics))
    if bound := _bound_change(sweep, steps, metrics[0]):
        return capitalise_first(f"{metrics[0].name} changes by {bound} with {varied}")
    verdict = "No significant effect"
    if has_small_effect(sweep, metrics, names):
        verdict = "Only a small effect"
    elif sweep.estimates.has_few_years:
        verdict = "Too few years to show an effect"
    return f"{verdict} of {varied} on {join_words([metric.name for metric in metrics], 'or')}"


def _format_steps_title(sweep: SweptPoints, steps: Sequence[Step]) -> str:
    """Describe each step from left to right; only the first names the parameters."""
    main, *rest = (_orient(sweep, step) for step in steps)
    first, last, others = _step_values(main)
    changes = _join_effects(sweep, main, _describe_ratio)
    title = f"{changes} as {main.name} goes from {first} to {last}{others}"
    for step in rest:
        first, last, _ = _step_values(step)
        title += f"; from {first} to {last}, {_join_effects(sweep, step, _describe_ratio)}"
    return capitalise_first(title)


def has_small_effect(
    sweep: SweptPoints, metrics: Sequence[Metric] = CONCLUSION_METRICS, names: Sequence[str] = ()
) -> bool:
    """Return whether any change is significant, however small it is."""
    steps = _list_steps(sweep, metrics, names or list(swept_values(sweep.summaries[0].design)))
    return any(change.is_significant for step in steps for change in step.changes)


def _list_steps(
    sweep: SweptPoints, metrics: Sequence[Metric], names: Sequence[str]
) -> Iterator[Step]:
    for name in names:
        for start, others in sweep.list_lines(name):
            for end in others:
                yield _measure_step(sweep, metrics, name, start, end)


def _measure_step(
    sweep: SweptPoints,
    metrics: Sequence[Metric],
    name: str,
    start: DesignSummary,
    end: DesignSummary,
) -> Step:
    changes = (sweep.compare(metric, start, end) for metric in metrics)
    return Step(name, start, end, list(filter(None, changes)))


def _choose_steps(steps: Sequence[Step]) -> list[Step]:
    """Return up to two steps of the first line that has effects: the main one, and a contrast."""
    effective = [step for step in steps if step.effects]
    if not effective:
        return []
    first = effective[0]
    line = [step for step in effective if step.name == first.name and step.start is first.start]
    main = max(line, key=_weigh)
    improving = [step for step in line if step.falling - main.falling]
    opposite = [step for step in line if step.rising & main.falling]
    if contrasts := improving or opposite:
        return [main, max(contrasts, key=_weigh)]
    return [main]


def _weigh(step: Step) -> tuple[int, float]:
    """Return the number of a step's effects, and the sum of their relative sizes."""
    levels = [sorted((effect.before.estimate, effect.after.estimate)) for effect in step.effects]
    return len(levels), sum(1 - low / high for low, high in levels)


def _merge_trend(
    sweep: SweptPoints, steps: Sequence[Step], metrics: Sequence[Metric]
) -> Sequence[Step]:
    """Join the steps on either side of the current value, unless a metric turns there."""
    left = [step for step in steps if not _is_rightward(sweep, step)]
    right = [step for step in steps if _is_rightward(sweep, step)]
    if not (left and right):
        return steps
    (down,) = left
    (up,) = right
    whole = _measure_step(sweep, metrics, up.name, down.end, up.end)
    keeps_rises = whole.rising >= down.falling | up.rising
    keeps_falls = whole.falling >= down.rising | up.falling
    return [whole] if keeps_rises and keeps_falls else [down, up]


def _is_rightward(sweep: SweptPoints, step: Step) -> bool:
    """Return whether a step has the direction of a plot's x-axis."""
    first, last, _ = _step_values(step)
    if values := parse_numeric_values([first, last]):
        return values[0] < values[1]
    return sweep.summaries.index(step.start) < sweep.summaries.index(step.end)


def _orient(sweep: SweptPoints, step: Step) -> Step:
    """Return the step in the direction of a plot's x-axis."""
    if _is_rightward(sweep, step):
        return step
    changes = [change._replace(before=change.after, after=change.before) for change in step.effects]
    return Step(step.name, step.end, step.start, changes)


def _bound_change(sweep: SweptPoints, steps: Sequence[Step], metric: Metric) -> str:
    """Bound the relative change of an annual estimate in these steps: ``under 2 %``."""
    changes = [change for step in steps for change in step.changes if change.metric == metric]
    if not (sweep.estimates.totals and changes and all(c.before.estimate for c in changes)):
        return ""
    reach = max(
        max(-(c.difference.low or 0.0), c.difference.high or 0.0) / c.before.estimate
        for c in changes
    )
    return f"under {max(1, ceil(100 * reach))} %"


def _step_values(step: Step) -> tuple[str, str, str]:
    """Return the parameter's two values, and the other parameters' values in parentheses."""
    start = swept_values(step.start.design)
    end = swept_values(step.end.design)
    others = ", ".join(f"{key}={value}" for key, value in start.items() if key != step.name)
    return start[step.name], end[step.name], f" (with {others})" if others else ""


def _join_effects(
    sweep: SweptPoints, step: Step, describe: Callable[[SweptPoints, Change], str]
) -> str:
    """Describe the falling and the rising metrics, joined by "but"."""
    phrases: dict[str, list[str]] = {"fall": [], "rise": []}
    for effect in step.effects:
        metric = effect.metric
        verb = "rise" if effect.after.estimate > effect.before.estimate else "fall"
        ending = "" if metric.column and not metric.unit else "s"
        phrases[verb].append(f"{metric.name} {verb}{ending} {describe(sweep, effect)}")
    return ", but ".join(join_words(some[:_MAX_EACH_WAY]) for some in phrases.values() if some)


def _describe_change(sweep: SweptPoints, effect: Change) -> str:
    """Describe an absolute change: ``from 15.0 min to 0.18 min a year``."""
    metric = effect.metric
    years = ""
    if effect.years:
        less, more, total = effect.years
        period = "run" if effect.after.period == "run" else "year"
        years = f"in {max(less, more)} of {total} paired {period}s"
    if not effect.has_reliable_means:
        return years
    before, after = (
        ("roughly " if value.is_rough else "")
        + sweep.fit_scale(metric).text(to_display(value, metric).estimate)
        if value.estimate
        else "none seen"
        for value in (effect.before, effect.after)
    )
    per_year = " a year" if metric.total.number.endswith("_per_year") else ""
    ends = (
        f"{before} to {after}{per_year}"
        if effect.after.estimate
        else f"{before}{per_year} to {after}"
    )
    return f"from {ends} ({years})" if years else f"from {ends}"


def _describe_ratio(sweep: SweptPoints, effect: Change) -> str:
    """Describe a relative change: ``6-fold``, ``by 40 %``."""
    before = effect.before.estimate
    after = effect.after.estimate
    low, high = sorted((before, after))
    # A percentage of a percentage would be ambiguous.
    is_share = effect.metric.total == SPLIT_BRAIN_RISK or "%" in effect.metric.unit
    if is_share or high > _MAX_FACTOR * low or not effect.has_reliable_means:
        return _describe_change(sweep, effect)
    roughly = "roughly " if effect.before.is_rough or effect.after.is_rough else ""
    if after >= 2 * before:
        return f"{roughly}{round(high / low)}-fold"
    return f"by {roughly}{format_percent((high - low) / before)}"
