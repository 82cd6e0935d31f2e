"""The conclusion of a sweep: one sentence on the significant effects of a parameter.

The conclusion is descriptive and makes no recommendation. It compares two points on a *line*, a
series of points that differ in only one parameter. These are the ends of the line, or a metric's
minimum and maximum if that pair shows more effects. The extremes are selected from the data, so
their confidence level has a Bonferroni correction for all pairs that could have been selected.

An effect is judged by its paired difference. Annual estimates of the model also bound a
change in downtime that is too small to name. With whole years, the interval of the mean difference
allows for a long outage that was not observed, and can contain zero although every single year
moves in the same direction. So there an effect also counts if the sign test is significant; the
sentence then states in how many years the effect occurred.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from math import ceil, comb
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.results.formatting import format_percent
from sengu.experiments.results.metrics import (
    DETECTION_TIME,
    DOWNTIME,
    FAILOVERS_FALSE,
    FAILOVERS_TRUE,
    SPLIT_BRAIN,
    SPLIT_BRAIN_RISK,
    WRITES_LOST,
    Metric,
)
from sengu.experiments.results.statistics.differences import subtract_paired
from sengu.experiments.results.statistics.interval import Interval
from sengu.experiments.spec.phrases import capitalise_first, join_words
from sengu.experiments.study.analysis.materiality import is_material
from sengu.experiments.study.analysis.sweep import group_into_lines, swept_values
from sengu.experiments.study.analysis.sweep_metrics import (
    BUSIEST_SHARE,
    FALSE_REMOVALS,
    OVERLOAD,
    PEAK_LOAD,
    display_value,
)
from sengu.experiments.study.analysis.verdict import SignTestCounts

if TYPE_CHECKING:
    from sengu.experiments.results.summary import DesignSummary
    from sengu.experiments.study.analysis.annual_figures import AnnualFigures

CONCLUSION_METRICS: Final = (
    *(DOWNTIME, DETECTION_TIME, FAILOVERS_FALSE, SPLIT_BRAIN, WRITES_LOST, FAILOVERS_TRUE),
    *(FALSE_REMOVALS, BUSIEST_SHARE, PEAK_LOAD, OVERLOAD),
)
"""The metrics of a conclusion, in the order in which they are mentioned."""

_FIRST_IN_ESTIMATES: Final = (DOWNTIME, SPLIT_BRAIN)
"""The metrics that lead the conclusion of annual estimates, which resolve their changes."""

_ERROR_RATE: Final = 0.05
_MAX_EACH_WAY: Final = 2
"""Heuristic: the maximum number of metrics that a sentence names in each direction."""

_MAX_FACTOR: Final = 100
"""Heuristic: the largest ratio to print; above it, the two values are printed instead."""


class Effect(NamedTuple):
    """A significant change of one metric from one point to another.

    ``years`` holds the counts of the sign test if the effect rests on that test alone.
    """

    metric: Metric
    before: Interval
    after: Interval
    years: SignTestCounts | None = None

    @property
    def is_increase(self) -> bool:
        """Whether the metric is higher at the second point."""
        return self.after.estimate > self.before.estimate

    @property
    def has_reliable_means(self) -> bool:
        """Whether the sample is large enough to quote both means."""
        return not (self.before.needed or self.after.needed)


class Step(NamedTuple):
    """Two points that differ only in the parameter ``name``, and the resulting effects."""

    name: str
    start: DesignSummary
    end: DesignSummary
    effects: list[Effect]


def conclude(
    figures: AnnualFigures,
    summaries: Sequence[DesignSummary],
    metrics: Sequence[Metric] = CONCLUSION_METRICS,
    names: Sequence[str] = (),
) -> str:
    """Return the conclusion for the first parameter that has a significant effect, or "".

    ``names`` are the parameters to try; by default all.
    """
    if figures.totals:
        metrics = sorted(metrics, key=lambda metric: metric not in _FIRST_IN_ESTIMATES)
    step = _main_step(figures, summaries, metrics, names)
    if step is None:
        varied = join_words([*(names or swept_values(summaries[0].design))])
        bound = _bound_change(figures, summaries, DOWNTIME, names)
        return bound and f"Over all values of {varied}, downtime changes by {bound}."
    first, last, others = _step_values(step)
    changes = _join_effects(step, _describe_change)
    sentence = capitalise_first(f"from {step.name}={first} to {last}{others}, {changes}.")
    is_named = any(effect.metric == DOWNTIME for effect in step.effects)
    bound = "" if is_named else _bound_change(figures, [step.start, step.end], DOWNTIME)
    return f"{sentence} Between these, downtime changes by {bound}." if bound else sentence


def _bound_change(
    figures: AnnualFigures,
    points: Sequence[DesignSummary],
    metric: Metric,
    names: Sequence[str] = (),
) -> str:
    """Bound the relative change of an annual estimate from the first point: ``under 2 %``.

    If only one parameter is named, the others are held constant.
    """
    reach = 0.0
    for first, *others in group_into_lines(points, names[0]) if len(names) == 1 else [points]:
        level = first.estimate(metric.number)
        if not figures.totals or level is None or not level.estimate:
            return ""
        for point in others:
            if (change := figures.difference(metric, point.point, first.point)) is None:
                return ""
            reach = max(reach, max(-(change.low or 0.0), change.high or 0.0) / level.estimate)
    return f"under {max(1, ceil(100 * reach))} %"


def format_conclusion_title(
    figures: AnnualFigures,
    summaries: Sequence[DesignSummary],
    metrics: Sequence[Metric],
    names: Sequence[str] = (),
) -> str:
    """Format the conclusion as a figure title that starts with the effect; see `conclude`."""
    step = _main_step(figures, summaries, metrics, names)
    if step is None:
        is_small = figures.has_few_years
        verdict = "Too few years to show an effect" if is_small else "No significant effect"
        varied = join_words([*(names or swept_values(summaries[0].design))], "or")
        if bound := _bound_change(figures, summaries, metrics[0], names):
            return capitalise_first(f"{metrics[0].name} changes by {bound} with {varied}")
        if _main_step(figures, summaries, metrics, names, with_small=True):
            verdict = "Only a small effect"
        return f"{verdict} of {varied} on {join_words([metric.name for metric in metrics], 'or')}"
    first, last, others = _step_values(step)
    changes = _join_effects(step, _describe_ratio)
    return capitalise_first(f"{changes} as {step.name} goes from {first} to {last}{others}")


def _main_step(
    figures: AnnualFigures,
    summaries: Sequence[DesignSummary],
    metrics: Sequence[Metric],
    names: Sequence[str],
    *,
    with_small: bool = False,
) -> Step | None:
    finished = [summary for summary in summaries if summary.runs]
    for name in names or swept_values(summaries[0].design):
        steps = _candidate_steps(
            figures, name, group_into_lines(finished, name), metrics, with_small
        )
        step = max(steps, key=lambda step: len(step.effects), default=None)
        if step is not None and step.effects:
            return step
    return None


def _candidate_steps(
    figures: AnnualFigures,
    name: str,
    lines: Sequence[Sequence[DesignSummary]],
    metrics: Sequence[Metric],
    with_small: bool,
) -> Iterator[Step]:
    for line in (line for line in lines if len(line) > 1):
        ends = 0, len(line) - 1
        for pair in dict.fromkeys([ends, *_find_extremes(line, metrics)]):
            tests = len(lines) * (1 if pair == ends else comb(len(line), 2))
            points = line[pair[0]], line[pair[1]]
            effects = (
                _significant_effect(figures, points, metric, _ERROR_RATE / tests, with_small)
                for metric in metrics
            )
            yield Step(name, *points, [effect for effect in effects if effect is not None])


def _find_extremes(
    line: Sequence[DesignSummary], metrics: Sequence[Metric]
) -> Iterator[tuple[int, int]]:
    """Yield the indices of each metric's lowest and highest point, in ascending order."""
    for metric in metrics:
        values = {
            index: value.estimate
            for index, point in enumerate(line)
            if (value := display_value(point, metric)) is not None
        }
        if len({*values.values()}) > 1:
            extremes = min(values, key=values.__getitem__), max(values, key=values.__getitem__)
            yield min(extremes), max(extremes)


def _significant_effect(
    figures: AnnualFigures,
    points: tuple[DesignSummary, DesignSummary],
    metric: Metric,
    error_rate: float,
    with_small: bool,
) -> Effect | None:
    """Return the change of a metric if it is significant, and large enough or ``with_small``."""
    start, end = points
    before, after = display_value(start, metric), display_value(end, metric)
    if before is None or after is None:
        return None
    old, new = (point.numbers[metric.number].estimate for point in points)
    effect = Effect(metric, before, after)
    if not (with_small or is_material(metric, new - old, max(old, new))):
        return None
    change = figures.difference(metric, end.point, start.point, 1 - error_rate)
    if change is None and not metric.column:
        is_disjoint = _is_entirely_below(before, after) or _is_entirely_below(after, before)
        return effect if is_disjoint and effect.has_reliable_means else None
    if change is not None and change.is_significant and effect.has_reliable_means:
        return effect
    if (values := figures.paired_years((start.point, end.point), metric)) is None:
        return None
    changes = subtract_paired(values[end.design], values[start.design])
    years = SignTestCounts(int((changes < 0).sum()), int((changes > 0).sum()), changes.size)
    is_consistent = (
        years.is_significant(error_rate) and (years.more > years.less) == effect.is_increase
    )
    return effect._replace(years=years) if is_consistent else None


def _is_entirely_below(lower: Interval, upper: Interval) -> bool:
    high = 0.0 if lower.high is None and lower.p_any_high else lower.high
    return high is not None and upper.low is not None and high < upper.low


def _step_values(step: Step) -> tuple[str, str, str]:
    """Return the parameter's two values, and the other parameters' values in parentheses."""
    start, end = swept_values(step.start.design), swept_values(step.end.design)
    others = ", ".join(f"{key}={value}" for key, value in start.items() if key != step.name)
    return start[step.name], end[step.name], f" (with {others})" if others else ""


def _join_effects(step: Step, describe: Callable[[Effect], str]) -> str:
    """Describe the falling and the rising metrics, joined by "but"."""
    by_direction = (
        [describe(effect) for effect in step.effects if effect.is_increase == rises][:_MAX_EACH_WAY]
        for rises in (False, True)
    )
    return ", but ".join(join_words(phrases) for phrases in by_direction if phrases)


def _describe_direction(effect: Effect) -> str:
    metric = effect.metric
    is_plural = bool(metric.column) and not metric.unit
    return f"{metric.name} {'rise' if effect.is_increase else 'fall'}{'' if is_plural else 's'}"


def _format_year_count(effect: Effect) -> str:
    assert effect.years is not None
    less, more, total = effect.years
    period = "run" if effect.after.period == "run" else "year"
    return f"in {max(less, more)} of {total} paired {period}s"


def _describe_change(effect: Effect) -> str:
    """Describe an absolute change: ``split brain falls from 15 min to 11 s a year``."""
    if not effect.has_reliable_means:
        return f"{_describe_direction(effect)} {_format_year_count(effect)}"
    years = f" ({_format_year_count(effect)})" if effect.years else ""
    return f"{_describe_direction(effect)} {_describe_levels(effect)}{years}"


def _describe_levels(effect: Effect) -> str:
    metric = effect.metric
    before, after = (
        "roughly " * value.is_rough
        + metric.format(value.estimate)
        + " %" * (metric == SPLIT_BRAIN_RISK)
        if value.estimate
        else "none seen"
        for value in (effect.before, effect.after)
    )
    per_year = " a year" * metric.number.endswith("_per_year")
    if before == after:
        change = metric.format(abs(effect.after.estimate - effect.before.estimate))
        return f"by {change}{' points' * (metric == SPLIT_BRAIN_RISK)}{per_year}"
    if not effect.after.estimate:
        return f"from {before}{per_year} to {after}"
    return f"from {before} to {after}{per_year}"


def _describe_ratio(effect: Effect) -> str:
    """Describe a relative change: ``downtime rises 6-fold``, ``split brain falls by 40 %``."""
    if not effect.has_reliable_means:
        return _describe_change(effect)
    before, after = effect.before.estimate, effect.after.estimate
    low, high = sorted((before, after))
    # A percentage of a percentage would be ambiguous.
    if high > _MAX_FACTOR * low or effect.metric == SPLIT_BRAIN_RISK:
        return f"{_describe_direction(effect)} {_describe_levels(effect)}"
    roughly = "roughly " * (effect.before.is_rough or effect.after.is_rough)
    if high >= 2 * low:
        return f"{_describe_direction(effect)} {roughly}{round(high / low)}-fold"
    return f"{_describe_direction(effect)} by {roughly}{format_percent((high - low) / before)}"
