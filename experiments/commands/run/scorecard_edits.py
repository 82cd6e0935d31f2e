"""Draw a scorecard with the user's rows and labels. A fault that is new to it is tried here."""

from dataclasses import replace

lazy from matplotlib.axes import Axes

from sengu.experiments.api.arguments import ArgumentError
from sengu.experiments.commands.base.fault_trials import try_named_fault
from sengu.experiments.commands.run.metric_names import find_swept_metric
from sengu.experiments.estimate.analysis.sweep.changes import SweptPoints
from sengu.experiments.estimate.analysis.sweep.metrics import SWEPT, TRIAL_METRICS, name_briefly
from sengu.experiments.estimate.fault_trials import ComparedFault
from sengu.experiments.estimate.result import StudyResult
from sengu.experiments.figures.picture import PlotTarget
from sengu.experiments.figures.plot_options import ScorecardEdits
from sengu.experiments.figures.scorecard import plot_scorecard
from sengu.experiments.outcomes.placements import INITIAL
from sengu.experiments.results.metrics import Metric
from sengu.experiments.scorecard.building import TEXT_ROWS, ScorecardBuilder
from sengu.experiments.scorecard.grid import Grid
from sengu.sim.suggestions import did_you_mean


def draw_scorecard(
    builder: ScorecardBuilder, result: StudyResult, edits: ScorecardEdits, target: PlotTarget
) -> Axes:
    """Draw the edited scorecard of some points of a study; raises ArgumentError."""
    if edits.rows:
        names = [name for name in edits.rows if name not in TEXT_ROWS]
        rows = [_read_row(name, builder.points, result) for name in names]
        if not rows:
            raise ArgumentError("rows", "name at least one metric or fault")
        builder = replace(builder, rows=rows, text_rows=set(edits.rows) - set(names))

    scorecard = builder.scorecard
    scorecard = replace(scorecard, grid=_relabel(scorecard.grid, edits))
    return plot_scorecard(
        scorecard, target.axes(), grow=target.is_resizable, intervals=edits.intervals
    )


def _read_row(name: str, points: SweptPoints, result: StudyResult) -> Metric | ComparedFault:
    """Return the metric with a name or a label, or else the trials of a fault."""
    metric = _find_metric(name, points)
    if metric is None:
        return _find_fault(name, points, result)

    is_measured = any(summary.estimate(metric) for summary in points.summaries)
    if not (is_measured or (metric in TRIAL_METRICS and points.outages)):
        raise ArgumentError("rows", f"this study has no estimate of {metric.word}")
    return metric


def _find_metric(name: str, points: SweptPoints) -> Metric | None:
    """Return None for several words that are no metric's label, and so are meant as a fault."""
    by_label = {name_briefly(metric): metric for metric in SWEPT}
    if name.lower() in by_label or " " in name:
        return by_label.get(name.lower())

    try:
        return find_swept_metric(name, {*summary.numbers for summary in points.summaries})
    except ArgumentError as error:
        raise ArgumentError("rows", f"{error.why}. A fault is written like 'down a'") from None


def _find_fault(name: str, points: SweptPoints, result: StudyResult) -> ComparedFault:
    for row in points.compared:
        if row.fault.name == name and row.placement == INITIAL and not row.renamed:
            return row._replace(shown_for=())

    if result.study is None or any(point.design.scripts for point in result.points):
        raise ArgumentError("rows", f"'{name}' cannot be tried in the designs of this study")
    try:
        return try_named_fault(result.study, name)
    except ValueError as error:
        raise ArgumentError("rows", str(error)) from None


def _relabel(grid: Grid, edits: ScorecardEdits) -> Grid:
    # A row may be named as in `rows`, and a metric by any of its names.
    numbers = {metric.word: metric.number for metric in SWEPT}
    columns = {*(column.label, column.design) for column in grid.columns}
    labels = {
        key if key in columns else numbers.get(key, key): text for key, text in edits.labels.items()
    }

    try:
        return grid.relabel(labels)
    except KeyError as error:
        known = [*(column.label for column in grid.columns), *(row.label for row in grid.rows)]
        hint = did_you_mean(error.args[0], known) or f"; choose from {', '.join(known)}"
        raise ArgumentError("labels", f"no column or row '{error.args[0]}'{hint}") from None
