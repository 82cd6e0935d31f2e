"""The effect of each swept parameter, which the conclusion and the figure's title put in words.

A parameter is varied along a *line*, on which the others are constant. For a setting of the design,
the effect is the step from the current to the best value. Otherwise it is the largest step, and a
second one if that improves what the first does not, or has the opposite effect.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING, NamedTuple

from sengu.experiments.results.metrics import DOWNTIME, HARM, WORST_YEAR, Metric
from sengu.experiments.study.analysis.best_value import BestValues, find_best, weigh
from sengu.experiments.study.analysis.sweep import parse_numeric_values, swept_values
from sengu.experiments.study.analysis.sweep_metrics import FAILOVER_OUTAGE

if TYPE_CHECKING:
    from sengu.experiments.results.summary import DesignSummary
    from sengu.experiments.study.analysis.sweep_changes import Change, SweptPoints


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

    @property
    def values(self) -> tuple[str, str]:
        """The parameter's value at the start and at the end."""
        return read_value(self.start, self.name), read_value(self.end, self.name)

    def restrict_to(self, metrics: Sequence[Metric]) -> Step:
        """Return the step with only these metrics."""
        return self._replace(changes=[each for each in self.changes if each.metric in metrics])

    def select_main(self, asked: Sequence[Metric]) -> list[Change]:
        """Return the largest gain and the largest cost, and any requested effects."""
        if not self.restrict_to([DOWNTIME]).effects:
            # Failovers can be too rare for the annual downtime to show what a timer does.
            asked = [*asked, FAILOVER_OUTAGE]
        main: list[Change] = []
        for metrics in (self.falling, self.rising):
            effects = [effect for effect in self.effects if effect.metric in metrics]
            requested = [effect for effect in effects if effect.metric in asked]
            largest = max(effects, key=_weigh_change, default=None)
            if largest and largest not in requested and (largest.metric in HARM or not requested):
                main.append(largest)
            main += requested
        return main


class Effect(NamedTuple):
    """The effect of the parameter ``name``: one or two steps, and its best values if it has any."""

    name: str
    steps: Sequence[Step]
    best: BestValues | None


def read_value(point: DesignSummary, name: str) -> str:
    """Return a parameter's value at a point."""
    return swept_values(point.design)[name]


def list_effects(sweep: SweptPoints, metrics: Sequence[Metric]) -> list[Effect]:
    """Return the effect of each parameter that has one, the largest first."""
    effects = filter(None, (_find_effect(sweep, metrics, name) for name in sweep.names))
    return sorted(effects, key=lambda effect: max(map(_weigh_step, effect.steps)), reverse=True)


def find_other_best(sweep: SweptPoints, effect: Effect) -> BestValues | None:
    """Return the best values of a line that has other ones, or else of one where all are tied."""
    if effect.best is None or effect.best.are_all:
        return None
    tied = None
    values = {read_value(point, effect.name) for point in effect.best.points}
    for start, others in sweep.list_lines(effect.name):
        line = [start, *others]
        best = None if effect.best.points[0] in line else find_best(sweep, line)
        if best and values.isdisjoint(read_value(point, effect.name) for point in best.points):
            return best
        if best and best.are_all:
            tied = tied or best
    return tied


def list_steps(
    sweep: SweptPoints, metrics: Sequence[Metric], names: Sequence[str]
) -> Iterator[Step]:
    """Yield the step from the reference of each line to each of its other points."""
    for name in names:
        for start, others in sweep.list_lines(name):
            for end in others:
                yield _measure_step(sweep, metrics, name, start, end)


def _find_effect(sweep: SweptPoints, metrics: Sequence[Metric], name: str) -> Effect | None:
    """Return a parameter's effect on the first line on which it has one."""
    for start, others in sweep.list_lines(name):
        steps = (_measure_step(sweep, metrics, name, start, end) for end in others)
        effective = [step for step in steps if step.effects]
        if not effective:
            continue
        best = find_best(sweep, [start, *others]) if name in sweep.settings else None
        if best is None:
            return Effect(name, _merge_trend(sweep, _choose_steps(effective), metrics), None)
        if start in best.points:
            # In a tied trade-off, the reader has to choose between the tied values.
            tied = [step for step in effective if step.end in best.points]
            worse = [step for step in effective if step.end not in best.points]
            evidence = tied if tied and best.is_trade_off else worse
        else:
            # A bad year alone can decide the recommendation.
            to_best = _measure_step(sweep, [*metrics, WORST_YEAR], name, start, best.points[0])
            evidence = [to_best] if to_best.effects else []
        return Effect(name, _choose_steps(evidence or effective), best)
    return None


def _measure_step(
    sweep: SweptPoints,
    metrics: Sequence[Metric],
    name: str,
    start: DesignSummary,
    end: DesignSummary,
) -> Step:
    changes = (sweep.compare(metric, start, end) for metric in dict.fromkeys(metrics))
    return Step(name, start, end, list(filter(None, changes)))


def _choose_steps(steps: Sequence[Step]) -> list[Step]:
    """Return the largest step of a line, and a contrasting one if there is any."""
    main = max(steps, key=_weigh_step)
    improving = [step for step in steps if step.falling - main.falling]
    opposite = [step for step in steps if step.rising & main.falling]
    if contrasts := improving or opposite:
        return [main, max(contrasts, key=_weigh_step)]
    return [main]


def _weigh_step(step: Step) -> tuple[float, float]:
    """Return the size of a step's effects: as weighted harm, and as the sum of relative changes."""
    levels = [sorted((effect.before.estimate, effect.after.estimate)) for effect in step.effects]
    return sum(map(_weigh_change, step.effects)), sum(1 - low / high for low, high in levels)


def _weigh_change(change: Change) -> float:
    return weigh(change.metric, abs(change.after.estimate - change.before.estimate))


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
    if values := parse_numeric_values(step.values):
        return values[0] < values[1]
    return sweep.summaries.index(step.start) < sweep.summaries.index(step.end)


def orient(sweep: SweptPoints, step: Step) -> Step:
    """Return the step in the direction of a plot's x-axis."""
    if _is_rightward(sweep, step):
        return step
    changes = [change._replace(before=change.after, after=change.before) for change in step.effects]
    return Step(step.name, step.end, step.start, changes)
