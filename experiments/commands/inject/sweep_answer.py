"""The result of ``inject --vary``: the trials of the same faults at each swept value."""

from collections.abc import Iterable, Iterator, Sequence
from functools import cached_property
from itertools import batched
from statistics import fmean
from typing import Any, Final

from rich.table import Table
lazy from matplotlib.axes import Axes

from sengu.experiments.api.answer import Rows
from sengu.experiments.api.arguments import read_choice
from sengu.experiments.commands.inject.answer import Trials
from sengu.experiments.commands.inject.milestones import read_impact
from sengu.experiments.commands.inject.running import FinishedTrial, run_trials
from sengu.experiments.commands.inject.sweep_planning import PlannedPoint, SweepPlan
from sengu.experiments.commands.inject.tables import UNFINISHED, build_full_table
from sengu.experiments.estimate.analysis.sweep.grid import list_swept_columns
from sengu.experiments.estimate.analysis.sweep.labels import label_points
from sengu.experiments.outcomes.fault_sweep import FaultPoint, SideEffect, Spread, list_side_effects
from sengu.experiments.phrases import pluralise
from sengu.experiments.results.metrics import DOWNTIME, SPLIT_BRAIN, WRITES_LOST, Metric
from sengu.experiments.text.outcomes.fault_sweep import (
    describe_failovers,
    describe_harm,
    describe_side_effect,
    tabulate_points,
)
from sengu.experiments.text.parameter_names import FAULT_LASTS, name_distinctly
from sengu.models.base.attribute_hints import hint_attributes
from sengu.models.base.spec.blocks import find_hypothetical
lazy from sengu.experiments.figures.failover_shares import draw_failover_shares
lazy from sengu.experiments.figures.picture import Picture, make_target, to_picture
lazy from sengu.experiments.figures.trial_dots import draw_trial_dots

_COLUMNS: Final = {
    DOWNTIME: "total_downtime_s",
    SPLIT_BRAIN: "split_brain_s",
    WRITES_LOST: "lost_in_the_end",
}
"""The column of each harm in the row of a trial."""


@hint_attributes(
    "swept trials",
    {
        "trace milestones timeline": "trials has the Trials of each value, by name",
        "plot draw chart": "figure() draws them",
        "df data to_frame dataframe to_pandas to_csv": "frame has a row for each trial",
    },
)
class FaultSweep(Rows):
    """The trials of the same faults and seeds, for each combination of some values.

    Attributes:
        trials: the `Trials` of each combination, by its name in the column ``design``.
    """

    def __init__(self, plan: SweepPlan, metric: str | None, *, workers: int, extends: bool) -> None:
        """Run the trials of all points together, so that they fill the workers."""
        self._plan = plan
        self._metric = _read_metric(metric)
        self._count = len(plan.points[0].configs)

        configs = [*point.configs for point in plan.points]
        finished = run_trials(configs, workers, extends=extends)
        self._finished = list(batched(finished, self._count, strict=True))
        self.trials = {
            point.swept.name: Trials(point.design, own)
            for point, own in zip(plan.points, self._finished, strict=True)
        }

    @property
    def rows(self) -> list[dict[str, Any]]:
        """A row for each trial: the columns of `Trials.frame`, the values, and ``failed_over``."""
        columns = list_swept_columns([point.swept.values for point in self._plan.points])
        rows = []
        for index, name in enumerate(self.trials):
            labels = {"design": name} | {key: column[index] for key, column in columns.items()}
            for number, trial in enumerate(self._finished[index]):
                impact = read_impact(trial.row) | {"failed_over": trial.has_failover}
                rows.append(labels | {"trial": number} | impact)
        return rows

    def figure(
        self,
        *,
        metric: str | None = None,
        ax: Axes | None = None,
        size: str | tuple[float, float] = "slide",
        title: str = "",
        subtitle: str | None = None,
        footnote: str | None = None,
    ) -> Picture:
        """Draw a harm in each trial against the values: downtime, split-brain or writes-lost.

        The default ``metric`` is downtime or, with ``fault.lasts``, the share of the trials with a
        failover. Beside the default downtime stand the split brain and the lost writes, if the
        values change them. The other arguments are as in :meth:`sengu.Results.figure`.
        """
        requested = _read_metric(metric) or self._metric
        target = make_target(ax, size, subtitle, footnote, title)
        if requested:
            drawn = draw_trial_dots(self._points, requested, target, self._source)
        elif FAULT_LASTS in self._plan.paths:
            drawn = draw_failover_shares(self._points, target, self._source)
        else:
            effects = self._side_effects
            drawn = draw_trial_dots(self._points, DOWNTIME, target, self._source, effects)
        return to_picture(drawn, self._describe(requested))

    def _describe(self, requested: Metric | None) -> str:
        """Return the headline, in its longest wording."""
        points = self._points
        if requested:
            return describe_harm(points, requested)[0]
        if FAULT_LASTS in self._plan.paths:
            return describe_failovers(points)[0]
        if self._side_effects:
            return describe_side_effect(points, self._side_effects[0])[0]
        return describe_harm(points, DOWNTIME)[0]

    @cached_property
    def _side_effects(self) -> list[SideEffect]:
        return list_side_effects(self._points)

    @property
    def _source(self) -> str:
        return f"{self._plan.subject}; {pluralise(self._count, 'trial')} for each value."

    @cached_property
    def _points(self) -> list[FaultPoint]:
        plan = self._plan
        names = name_distinctly(plan.paths)
        labels = label_points({point.swept.name: point.swept.values for point in plan.points})

        def summarise(point: PlannedPoint, trials: Sequence[FinishedTrial]) -> FaultPoint:
            fault, *_ = point.configs[0].faults
            return FaultPoint(
                values=dict(zip(names, labels[point.swept.name].values(), strict=True)),
                lasts_ns=fault.lasts_ns,
                is_current=point.is_current,
                is_hypothetical=bool(find_hypothetical(point.design.spec)),
                harms={harm: _read_spread(trials, column) for harm, column in _COLUMNS.items()},
                by_trial={harm: _read_amounts(trials, column) for harm, column in _COLUMNS.items()},
                p_failover=fmean(trial.has_failover for trial in trials),
            )

        return list(map(summarise, plan.points, self._finished, strict=True))

    def parts(self) -> Iterable[Table | str]:
        headline = self._describe(self._metric)
        return [self._source, "", tabulate_points(self._points), "", f"{headline}."]

    def details(self) -> Iterator[Table | str]:
        """Yield the output of ``--all``: also every column of each value."""
        yield from self.parts()
        for name, trials in self.trials.items():
            yield from ("", build_full_table(trials.rows, f"{name}; times are in seconds"))

    def remarks(self) -> Iterable[str]:
        """Return notes on unsimulated settings."""
        notes = [*point.design.spec.fixed_failover_notes for point in self._plan.points]
        return [f"note: {text}" for text in dict.fromkeys(notes)]

    def __repr__(self) -> str:
        return f"<{pluralise(self._count, 'trial')} each of {'; '.join(self.trials)}>"


def _read_metric(name: str | None) -> Metric | None:
    """Return the harm of a name, which may be that of its column in a data frame."""
    if name is None:
        return None
    by_word = {harm.word: harm for harm in _COLUMNS}
    by_column = {harm.column: harm for harm in _COLUMNS}
    return by_column.get(str(name)) or by_word[read_choice("metric", name, list(by_word))]


def _read_amounts(trials: Sequence[FinishedTrial], column: str) -> list[float]:
    return [float(trial.row.get(column, 0.0)) for trial in trials]


def _read_spread(trials: Sequence[FinishedTrial], column: str) -> Spread:
    ended = _read_amounts([each for each in trials if UNFINISHED[column] not in each.row], column)
    lasting = _read_amounts([each for each in trials if UNFINISHED[column] in each.row], column)
    return Spread.of(ended, lasting)
