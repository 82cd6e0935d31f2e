"""The conclusion of a sweep in words: each parameter's best value, with its gain and its cost."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from math import ceil
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.results.formatting import format_seconds
from sengu.experiments.results.metrics import DOWNTIME, Metric
from sengu.experiments.simulation.trials.waits import FAILURE_DURATION_S
from sengu.experiments.spec.phrases import join_words
from sengu.experiments.study.analysis.materiality import MANY_WRITES
from sengu.experiments.study.analysis.sweep import swept_values
from sengu.experiments.study.analysis.sweep_effects import (
    Effect,
    Step,
    find_other_best,
    list_effects,
    list_steps,
    read_value,
)
from sengu.experiments.study.analysis.sweep_metrics import CONCLUSION_METRICS, to_display

if TYPE_CHECKING:
    from sengu.experiments.results.summary import DesignSummary
    from sengu.experiments.study.analysis.best_value import BestValues
    from sengu.experiments.study.analysis.sweep_changes import Change, SweptPoints

_WEIGHTS: Final = (
    f"Weights: 1 min of downtime = 1 min of split brain = {MANY_WRITES:,} lost writes."
)

_MAX_LISTED: Final = 3
"""The number of points without a failover that a sentence lists."""


class Conclusion(NamedTuple):
    """The paragraphs of a conclusion, and the metrics that they name, the main one first."""

    paragraphs: Sequence[str]
    metrics: Sequence[Metric] = ()

    @property
    def text(self) -> str:
        """The whole conclusion; empty if there is none."""
        return " ".join(self.paragraphs)


def conclude(sweep: SweptPoints, asked: Sequence[Metric] = ()) -> Conclusion:
    """Describe each parameter that has an effect. Effects on the ``asked`` metrics are named."""
    effects = list_effects(sweep, [*asked, *CONCLUSION_METRICS])
    if not effects:
        bound = bound_change(sweep, list(list_steps(sweep, [DOWNTIME], sweep.names)), DOWNTIME)
        sentence = f"Over all values of {join_words(sweep.names)}, downtime changes by {bound}."
        return Conclusion([sentence] if bound else [])
    paragraphs = []
    is_weighted = False
    for effect in effects:
        other = find_other_best(sweep, effect)
        paragraphs.append(" ".join(_describe_effect(sweep, effect, other, asked)))
        is_weighted |= any(best and best.is_trade_off for best in (effect.best, other))
    paragraphs += describe_failed_failovers(sweep)
    if is_weighted:
        paragraphs.append(_WEIGHTS)
    steps = [step for effect in effects for step in effect.steps]
    named = (change.metric for step in steps for change in step.select_main(asked))
    return Conclusion(paragraphs, list(dict.fromkeys(named)))


def _describe_effect(
    sweep: SweptPoints, effect: Effect, other: BestValues | None, asked: Sequence[Metric]
) -> Iterator[str]:
    name = effect.name
    conditions = list_conditions(sweep, effect.steps[0].start, name)
    condition = f" (with {_format_values(conditions)})" if conditions else ""
    if effect.best:
        lead = "A trade-off; " if effect.best.is_trade_off else ""
        yield f"{lead}{_state_best(sweep, name, effect.best)}{condition}."
        condition = ""
    for step in effect.steps:
        first, last = step.values
        changes = join_changes(sweep, step.select_main(asked), describe_change)
        yield f"From {name}={first} to {last}{condition}, {changes}."
    is_changed = any(step.restrict_to([DOWNTIME]).effects for step in effect.steps)
    if not is_changed and (bound := bound_change(sweep, effect.steps, DOWNTIME)):
        yield f"Annual downtime changes by {bound}."
    if other:
        yield _describe_dependence(sweep, effect, other)


def _describe_dependence(sweep: SweptPoints, effect: Effect, other: BestValues) -> str:
    name = effect.name
    here = swept_values(effect.steps[0].start.design)
    there = swept_values(other.points[0].design)
    differing = {key: there[key] for key in there if key != name and there[key] != here[key]}
    if other.are_all:
        return f"With {_format_values(differing)}, all its values are tied."
    return (
        f"The best value depends on {join_words(list(differing))}: "
        f"with {join_words(list(differing.values()))}, {_state_best(sweep, name, other)}."
    )


def _state_best(sweep: SweptPoints, name: str, best: BestValues) -> str:
    return f"{name}={list_best_values(sweep, name, best)} {describe_rank(best)}"


def list_best_values(sweep: SweptPoints, name: str, best: BestValues) -> str:
    """List the best values in the order of the sweep: ``1 and 2 (current)``."""
    values = (read_value(point, name) for point in sweep.summaries if point in best.points)
    current = sweep.current.get(name)
    return join_words([f"{value} (current)" if value == current else value for value in values])


def describe_rank(best: BestValues) -> str:
    """Return the predicate of the best values: ``is best``."""
    if best.are_all:
        return "are tied in annual harm"
    if len(best.points) > 1:
        return "are tied for the least harm"
    return "does the least harm" if best.is_trade_off else "is best"


def list_conditions(sweep: SweptPoints, point: DesignSummary, name: str) -> dict[str, str]:
    """Return the other parameters' values at a point, unless they are the current ones."""
    values = swept_values(point.design).items()
    return {key: value for key, value in values if key != name and value != sweep.current.get(key)}


def _format_values(values: dict[str, str]) -> str:
    return ", ".join(f"{key}={value}" for key, value in values.items())


def describe_failed_failovers(sweep: SweptPoints) -> list[str]:
    """Name the values with which the service usually stays down after a master's host dies."""
    outages = sweep.outages
    points = [point.design for point in sweep.summaries]
    failed = [point.design for point in sweep.summaries if sweep.stays_down(point)]
    if outages is None or not failed:
        return []
    subject = "any of these values" if failed == points else _name_points(sweep, failed)
    limit = format_seconds(FAILURE_DURATION_S)
    return [
        f"With {subject}, no failover restores service within {limit} when {outages.host} dies."
    ]


def _name_points(sweep: SweptPoints, points: Sequence[str]) -> str:
    """Name some points, if possible by the values of one parameter."""
    for name in sweep.names:
        values = list(dict.fromkeys(swept_values(point)[name] for point in points))
        if sum(read_value(point, name) in values for point in sweep.summaries) == len(points):
            return f"{name}={join_words(values, 'or')}"
    listed = [f"({point})" for point in points[:_MAX_LISTED]]
    if len(points) > _MAX_LISTED:
        listed.append(f"{len(points) - _MAX_LISTED} more")
    return join_words(listed, "or")


def has_small_effect(
    sweep: SweptPoints, metrics: Sequence[Metric] = CONCLUSION_METRICS, names: Sequence[str] = ()
) -> bool:
    """Return whether any change is significant, however small it is."""
    steps = list_steps(sweep, metrics, names or sweep.names)
    return any(change.is_significant for step in steps for change in step.changes)


def bound_change(sweep: SweptPoints, steps: Sequence[Step], metric: Metric) -> str:
    """Bound the relative change of an annual estimate in these steps: ``under 2 %``."""
    changes = [change for step in steps for change in step.changes if change.metric == metric]
    if not (sweep.estimates.totals and changes and all(c.before.estimate for c in changes)):
        return ""
    reach = max(
        max(-(c.difference.low or 0.0), c.difference.high or 0.0) / c.before.estimate
        for c in changes
    )
    return f"under {max(1, ceil(100 * reach))} %"


def join_changes(
    sweep: SweptPoints, changes: Sequence[Change], describe: Callable[[SweptPoints, Change], str]
) -> str:
    """Describe the falling and the rising metrics, joined by "but"."""
    phrases: dict[str, list[str]] = {"fall": [], "rise": []}
    for change in changes:
        metric = change.metric
        verb = "rise" if change.after.estimate > change.before.estimate else "fall"
        ending = "" if metric.column and not metric.unit else "s"
        phrases[verb].append(f"{metric.name} {verb}{ending} {describe(sweep, change)}")
    return ", but ".join(join_words(some) for some in phrases.values() if some)


def describe_change(sweep: SweptPoints, effect: Change) -> str:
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
