"""The kinds of figure that `sengu plot` draws from a study's directory.

Each function reads the data that its figure needs, and delegates the drawing to `figures`.
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from typing import TYPE_CHECKING, Final, cast

lazy from matplotlib.figure import Figure

from sengu.experiments.api.arguments import ArgumentError, read_choice
from sengu.experiments.commands.incidents.figure import plot_incident_timeline, plot_names_timeline
from sengu.experiments.commands.run.figure_options import FigureKind, FigureOption
from sengu.experiments.commands.run.metric_names import (
    find_swept_metric,
    require_stores,
    split_metrics,
)
from sengu.experiments.estimate.analysis.loads import measure_balances
from sengu.experiments.estimate.analysis.paired_comparison import Ranking
from sengu.experiments.estimate.analysis.sweep.changes import SweptPoints
from sengu.experiments.estimate.analysis.sweep.grid import parse_numeric_values
from sengu.experiments.estimate.analysis.sweep.labels import collect_values
from sengu.experiments.estimate.analysis.sweep.metrics import (
    FAILOVER_OUTAGE,
    LOAD_METRICS,
    WRITE_OUTAGE,
    define_metrics,
)
from sengu.experiments.figures.alternatives import Alternatives, select_points
from sengu.experiments.figures.captions import Captions
from sengu.experiments.figures.cause_names import PartNames, name_causes, name_faults
from sengu.experiments.figures.errors import NoRoom
from sengu.experiments.figures.picture import NotDrawable, PlotTarget
from sengu.experiments.figures.plot_options import PlotOptions
from sengu.experiments.figures.plotted_sweep import PlottedSweep
from sengu.experiments.figures.point_names import NamedPoint, explain_signs
from sengu.experiments.figures.stored_study import StoredStudy
from sengu.experiments.phrases import join_words
from sengu.experiments.results.estimates import NUMBERS
from sengu.experiments.results.metrics import (
    DOWNTIME,
    FAILED_REQUESTS,
    HARM,
    REQUEST_SUCCESS,
    SPLIT_BRAIN,
    SPLIT_BRAIN_RISK,
    WORST_YEAR,
    Metric,
    to_word,
)
from sengu.experiments.results.schema import ResultsError
from sengu.experiments.results.statistics.interval import NONE_SEEN
from sengu.experiments.results.summary import DesignSummary
from sengu.experiments.scorecard.building import ScorecardBuilder
from sengu.experiments.scorecard.grid import MAX_COLUMNS
from sengu.experiments.study.decision import Decision
from sengu.experiments.study.precision import PRECISION_ESTIMATORS, Precision
from sengu.experiments.study.rare_causes import account_for_rare_causes
from sengu.experiments.text.estimates.comparison_table import confidence_levels
from sengu.experiments.text.parameter_names import name_swept, spell_value
lazy from sengu.experiments.commands.base.fault_trials import try_faults
lazy from sengu.experiments.commands.run.scorecard_edits import draw_scorecard
lazy from sengu.experiments.estimate.analysis.breakdown import split_metric
lazy from sengu.experiments.estimate.analysis.one_at_a_time import effects_to_frame, load_effects
lazy from sengu.experiments.estimate.analysis.verdict import verdicts
lazy from sengu.experiments.estimate.result import StudyResult
lazy from sengu.experiments.figures.ccdf import collect_downtime, plot_exceedance
lazy from sengu.experiments.figures.convergence import convergence_table, plot_convergence
lazy from sengu.experiments.figures.curve import CurveText, name_as_rows, plot_curve
lazy from sengu.experiments.figures.differences import plot_differences
lazy from sengu.experiments.figures.distributions import (
    MAX_SHAPES,
    DistributionRow,
    plot_distributions,
)
lazy from sengu.experiments.figures.dns_names import plot_name_states
lazy from sengu.experiments.figures.heat import plot_heat
lazy from sengu.experiments.figures.load import plot_loads
lazy from sengu.experiments.figures.nines import plot_nines, require_panels
lazy from sengu.experiments.figures.paired import plot_paired
lazy from sengu.experiments.figures.pareto import plot_pareto
lazy from sengu.experiments.figures.stored_study import count_hosts
lazy from sengu.experiments.figures.tornado import plot_tornado
lazy from sengu.experiments.figures.waterfall import By, plot_waterfall
lazy from sengu.experiments.results.sample import NEEDED

if TYPE_CHECKING:
    from matplotlib.axes import Axes

OF_CHOICES: Final = ("scorecard", "nines", "differences", "pareto", "ccdf")
"""The figures whose titles favour one of several designs, and so need `add_outages`."""

OF_WHOLE_YEARS: Final = ("timeline", "paired", "convergence", "names", "load")
"""The figures that the annual model cannot supply."""

_PANEL_TEXTS: Final = {"xlabel", "ylabel", "note", "legend", "xticklabels"}
"""The options that label panels, which a scorecard does not have."""


def draw_figure(kind: str, result: StudyResult, options: PlotOptions, target: PlotTarget) -> Figure:
    """Draw a figure of a study.

    Args:
        kind: a key of `KINDS`.
        result: a complete study.
        options: the selection to draw, which `check_options` has accepted.
        target: where to draw.

    Raises:
        KeyError: for an unknown kind.
        NotDrawable: if the study lacks data that the figure needs; the message gives details.
    """
    captions = Captions(
        title=options.title,
        subtitle=" ".join(filter(None, (options.subtitle, options.note))),
        footnote=options.footnote,
        x_label=options.x_label,
        headings=options.y_labels,
    )

    if options.edits.labels and kind != "scorecard":
        options = replace(options, renamed=_read_value_labels(result, options.edits.labels))

    study = StoredStudy(result, options)
    if kind in OF_WHOLE_YEARS:
        study = StoredStudy(replace(result, estimates=result.simulate_years()), options)
    ax = KINDS[kind].draw(study, replace(target, captions=captions))
    return cast("Figure", ax.get_figure(root=True))


def _read_value_labels(result: StudyResult, labels: Mapping[str, str]) -> dict[str, str]:
    """Return the new text of some swept values, by their labels; raises ArgumentError."""
    known: dict[str, str] = {}
    for design, values in SweptPoints.of(result).labels.items():
        for label in values.values():
            known[label] = label
            known[spell_value(label)] = label
            if len(values) == 1:
                known[design] = label

    for key in labels.keys() - known.keys():
        choices = ", ".join(dict.fromkeys(known.values()))
        hint = f"choose from {choices}" if known else "only a scorecard renames designs"
        raise ArgumentError("labels", f"no swept value '{key}'; {hint}")
    return {known[key]: text for key, text in labels.items()}


def _resolve_metric(study: StoredStudy) -> Metric:
    """Return the chosen metric of a figure that draws one; by default downtime."""
    return find_swept_metric(study.choice.metric or DOWNTIME.word)


def _select_finished(study: StoredStudy) -> SweptPoints:
    """Return the selected points that have finished, with the metrics of stores and failovers."""
    return select_points(study, study.finished_summaries)


def choose_default_figure(result: StudyResult, options: PlotOptions) -> tuple[str, PlotOptions]:
    """Return the default kind of figure of a study, and its options.

    That is the scorecard, unless it has too many columns, or an option asks for panels.
    """
    # Only a scorecard has rows and intervals, or can rename designs.
    if (
        options.edits.rows
        or options.edits.intervals
        or (options.edits.labels and not result.swept_values)
    ):
        return "scorecard", options
    if len(result.document["points"]) == 1 and not result.swept_values:
        return "ccdf", options

    points = SweptPoints.of(result)
    has_metrics = options.metric or result.context.metrics or options.by
    if has_metrics:
        return "curve" if points.names else "nines", options

    has_panel_texts = options.list_given().keys() & _PANEL_TEXTS
    has_one_subject = len(points.names) == 1 or not points.settings
    if points.varies_distribution and has_one_subject and not has_panel_texts:
        return "distributions", options

    columns = len(options.designs) or len(points.groups[0])
    if 1 < columns <= MAX_COLUMNS and not has_panel_texts:
        return "scorecard", options
    if len(points.settings) == len(points.names) == 2 and not has_panel_texts:
        return "heat", options

    values = collect_values(result.swept_values.values())
    for parameter in points.settings or points.names:
        if parse_numeric_values(values[parameter]):
            return "curve", replace(options, by=parameter)
    return "nines", options


def _draw_scorecard(study: StoredStudy, target: PlotTarget) -> Axes:
    if study.choice.rows is not None:
        raise ArgumentError(
            "rows", "a scorecard takes the names of metrics and faults, not a number"
        )

    study = _measure_missing(study, set(study.choice.edits.rows))
    points = _select_finished(study)
    asked = [find_swept_metric(name) for name in study.result.context.metrics]
    builder = ScorecardBuilder.of(study.result, points, asked, study.choice.slo)
    return draw_scorecard(builder, study.result, study.choice.edits, target)


def _draw_nines(study: StoredStudy, target: PlotTarget) -> Axes:
    study, metrics = _choose_panels(study, default=[])
    shown = Alternatives(study, _select_finished(study), metrics)
    return _draw_bars(shown, shown.named, target)


def _draw_bars(shown: Alternatives, rows: Sequence[NamedPoint], target: PlotTarget) -> Axes:
    return plot_nines(
        rows,
        target.axes(),
        shown.metrics,
        title=shown.title,
        notes=define_metrics(shown.points, shown.metrics, brief=True),
        source=shown.footnote,
        grow=target.is_resizable,
    )


def _choose_panels(study: StoredStudy, default: list[Metric]) -> tuple[StoredStudy, list[Metric]]:
    """Return the study with the chosen metrics, and those."""
    return _measure_panels(study, study.choice.metric) if study.choice.metric else (study, default)


def _measure_panels(study: StoredStudy, names: str) -> tuple[StoredStudy, list[Metric]]:
    """Return the study with the named metrics of ``nines``, and those metrics.

    Raises ArgumentError or NotDrawable if they cannot be drawn.
    """
    metrics = list(dict.fromkeys(find_swept_metric(name) for name in names.split(",")))
    study = _measure_missing(study, {metric.word for metric in metrics})

    summaries = _select_finished(study).summaries
    stores = [*summary.stores for summary in summaries]
    require_stores(metrics, stores, has_model=bool(study.result.estimates.totals))
    metrics = _replace_endless_outage(study, metrics)
    require_panels(summaries, metrics)
    return study, metrics


def _draw_differences(study: StoredStudy, target: PlotTarget) -> Axes:
    metric = _resolve_metric(study)
    points = _select_finished(study)
    designs = dict.fromkeys(summary.design for summary in points.summaries)
    if len(designs) < 2:
        raise NotDrawable("differences need two designs")

    by_harm = {harm: _rank_by_profile(study, harm) for harm in HARM}
    shown = Alternatives(study, points)
    return plot_differences(
        by_harm[metric],
        shown.named,
        target.axes(),
        caveats=list(_describe_other_winners(by_harm[metric], by_harm.values())),
        source=shown.footnote,
        grow=target.is_resizable,
    )


def _rank_by_profile(study: StoredStudy, metric: Metric) -> list[Ranking]:
    """Rank the selected designs under each profile; raises NotDrawable if they cannot be."""
    confidence = confidence_levels(study.stopping).get(metric, 0.95)
    summaries = study.finished_summaries

    rankings = []
    for profile in dict.fromkeys(summary.profile for summary in summaries):
        points = [summary.point for summary in summaries if summary.profile == profile]
        ranking = study.result.estimates.rank(points, metric, confidence)
        if ranking is None or len(points) < 2:
            raise NotDrawable(f"under {profile}, the designs have no completed year in common")
        rankings.append(ranking)
    return rankings


def _describe_other_winners(
    drawn: Sequence[Ranking], by_harm: Iterable[Sequence[Ranking]]
) -> Iterator[str]:
    """Yield a sentence for each harm in which another design is significantly the best."""
    for rankings in by_harm:
        for shown, ranking in zip(drawn, rankings, strict=True):
            winner, runner_up, *_ = ranking.standings
            if runner_up.sure and winner.design != shown.standings[0].design:
                condition = f" under {ranking.profile}" if len(drawn) > 1 else ""
                yield f"{winner.design} has the {ranking.metric.least}{condition}."


def _draw_ccdf(study: StoredStudy, target: PlotTarget) -> Axes:
    shown = Alternatives(study, _select_finished(study))
    return plot_exceedance(
        collect_downtime(study.result.estimates, shown.named),
        target.axes(),
        note=explain_signs(shown.named),
        source=shown.footnote,
        grow=target.is_resizable,
    )


def _draw_distributions(study: StoredStudy, target: PlotTarget) -> Axes:
    points = _select_finished(study)
    by_path = list((points.reshaped or points.distributions).items())[:MAX_SHAPES]
    if not by_path or not points.names:
        raise NotDrawable("distributions needs a sweep of a distribution, or of its shape")

    shown = Alternatives(study, points, [WORST_YEAR, DOWNTIME])
    rows = []
    for point in shown.named:
        summary = point.summary
        own = {path: each[summary.design] for path, each in by_path if summary.design in each}
        minutes = study.result.estimates.sample_downtime(summary.point)
        rows.append(DistributionRow(point, own, minutes))

    is_about_means = shown.title == shown.builder.write_title([DOWNTIME])
    return plot_distributions(
        rows,
        target.axes(),
        title=shown.title,
        emphasised=DOWNTIME if is_about_means else WORST_YEAR,
        source=shown.footnote,
        grow=target.is_resizable,
    )


def _draw_waterfall(study: StoredStudy, target: PlotTarget) -> Axes:
    by = cast("By", study.choice.by or "cause")
    metric = _resolve_metric(study)
    if by == "stage" and metric != DOWNTIME:
        raise ArgumentError("metric", "only downtime has stages; other metrics are drawn by cause")
    if by == "fault" and metric == SPLIT_BRAIN_RISK:
        raise ArgumentError("metric", "the risk is split by cause, not by fault")

    try:
        by_point = split_metric(study.result.estimates, metric, by)
    except ResultsError as error:
        raise NotDrawable(str(error)) from None

    selected = [by_point.get(summary.point) for summary in study.finished_summaries]
    if metric == SPLIT_BRAIN_RISK and not (
        all(selected) and any(part.parts for part in selected if part)
    ):
        raise ArgumentError(
            "metric", "the study has no long split brain, or did not record its causes"
        )

    shown = Alternatives(study, _select_finished(study))
    rows = [(point, by_point[point.summary.point]) for point in shown.named]
    return plot_waterfall(
        rows,
        target.axes(),
        metric=metric,
        by=by,
        names=_name_parts(study, by),
        source=shown.footnote,
        grow=target.is_resizable,
    )


def _name_parts(study: StoredStudy, by: By) -> PartNames:
    profiles = [point.profile for point in study.result.points]
    if by == "fault":
        costs = study.result.estimates.list_fault_costs().values()
        sites = {*point.design.sites for point in study.result.points}
        return name_faults(profiles, [*each for each in costs], sites)
    return name_causes(profiles) if by == "cause" else {}


def _draw_curve(study: StoredStudy, target: PlotTarget) -> Axes:
    choice = study.choice
    metric_names = _name_curve_metrics(study)
    study = _measure_missing(study, set(metric_names))
    parameters = _list_swept_parameters(study)
    x_parameter = read_choice("by", choice.by or parameters[0], parameters)

    # Points without a finished run keep their place on the axis.
    sweep = select_points(study, study.selected_summaries)
    metrics = _find_curve_metrics(study, sweep, metric_names)
    if not metrics and not choice.y_labels:  # The user's headings are those of the usual panels.
        metrics = _choose_varying(Alternatives(study, sweep), limit=2)
    shown = Alternatives(study, sweep, metrics)
    plotted = PlottedSweep(sweep)

    names = name_swept(study.document, parameters)
    text = CurveText(
        title=shown.title,
        names=names | {x_parameter: choice.x_label or names[x_parameter]},
        signs=explain_signs(shown.named),
        definitions=define_metrics(sweep, shown.metrics, brief=True),
        source=shown.footnote,
        legend=choice.legend,
        x_ticks=choice.x_ticks,
        zero="0" if choice.y_labels else NONE_SEEN,  # The labels may not be English.
    )
    try:
        return plot_curve(plotted, target.axes(), shown.metrics, x_parameter, text)
    except NoRoom:
        rows = name_as_rows(plotted, shown.named, x_parameter, text)
        captions = target.captions._replace(x_label="")
        return _draw_bars(shown, rows, replace(target, captions=captions))


def _choose_varying(shown: Alternatives, limit: int) -> list[Metric]:
    """Return the default panels of a sweep that differ most."""
    return PlottedSweep(shown.points).select_varying(shown.metrics, limit)


def _name_curve_metrics(study: StoredStudy) -> list[str]:
    """Return the names of the metrics to draw; none for the default panels."""
    if study.choice.metric:
        return split_metrics(study.choice.metric)
    return list(study.result.context.metrics)


def _find_curve_metrics(
    study: StoredStudy, sweep: SweptPoints, metric_names: Sequence[str]
) -> list[Metric]:
    numbers = {*summary.numbers for summary in sweep.summaries}
    metrics = [find_swept_metric(metric_name, numbers) for metric_name in metric_names]

    stores = [*summary.stores for summary in sweep.summaries]
    stores += [*point.design.stores for point in study.result.points]
    require_stores(metrics, stores, has_model=bool(study.result.estimates.totals))
    return _replace_endless_outage(study, metrics)


def _replace_endless_outage(study: StoredStudy, metrics: list[Metric]) -> list[Metric]:
    """Draw the swept store's outage for that of the users, if they stay down at every point."""
    outages = study.result.context.outages
    if outages is None or outages.seconds or not outages.write_seconds:
        return metrics
    return [WRITE_OUTAGE if metric == FAILOVER_OUTAGE else metric for metric in metrics]


def _measure_missing(study: StoredStudy, metric_names: set[str]) -> StoredStudy:
    """Return the study with the runs and trials that the metrics of a curve need."""
    result = study.result
    if only_in_years := metric_names & (NUMBERS.keys() - study.summaries[0].numbers.keys()):
        measured = {
            summary.point: {
                name: summary.numbers[name] for name in only_in_years & summary.numbers.keys()
            }
            for summary in result.simulate_years().summaries
        }
        result = replace(result, measured=measured)

    needs_loads = any({metric.word, metric.number} & metric_names for metric in LOAD_METRICS)
    if needs_loads and result.own_years is None and not result.context.loads:
        loads = tuple(measure_balances(result.simulate_years()))
        result = replace(result, context=replace(result.context, loads=loads))

    needs_outages = {FAILOVER_OUTAGE.word, FAILOVER_OUTAGE.number} & metric_names
    if needs_outages and result.context.outages is None and result.study:
        trials = try_faults(result.study, result.context.current, workers=1, with_rows=False)
        result = replace(result, context=result.context.with_trials(trials))
    return StoredStudy(result, study.choice)


def _list_swept_parameters(study: StoredStudy) -> tuple[str, ...]:
    """Return the parameters of the selected points; raises NotDrawable if they are no sweep."""
    parameters = _find_shared_parameters(study.selected_summaries)
    if not parameters:
        raise NotDrawable("a curve needs a sweep: sengu sweep DESIGN --vary PATH=V1,V2 --out DIR")
    return parameters


def _find_shared_parameters(summaries: Sequence[DesignSummary]) -> tuple[str, ...]:
    """Return the points' swept parameters; none unless all points have the same."""
    parameter_lists = {tuple(summary.swept_values) for summary in summaries}
    return parameter_lists.pop() if len(parameter_lists) == 1 else ()


def _draw_heat(study: StoredStudy, target: PlotTarget) -> Axes:
    study, asked = _choose_panels(study, default=[])
    if len(asked) > 1:
        raise ArgumentError("metric", "a heat map draws one metric")

    summaries = study.finished_summaries
    if len({summary.profile for summary in summaries}) > 1:
        raise NotDrawable("a heat map needs a single profile; select one with --profile")

    parameters = _find_shared_parameters(summaries)
    if len(parameters) != 2:
        present = join_words(parameters) if parameters else "none"
        raise NotDrawable(f"a heat map needs a sweep over two parameters (swept here: {present})")

    points = _select_finished(study)
    (metric,) = asked or _choose_varying(Alternatives(study, points), limit=1)
    shown = Alternatives(study, points, [metric])
    return plot_heat(
        PlottedSweep(points),
        target.axes(),
        metric,
        title=shown.title,
        names=name_swept(study.document, parameters),
        signs=explain_signs(shown.named),
        notes=define_metrics(points, [metric], brief=True),
        source=shown.footnote,
        grow=target.is_resizable,
    )


def _choose_pareto_metric(study: StoredStudy) -> tuple[StoredStudy, Metric]:
    """Return the study with the metric to draw against downtime, and that metric."""
    study, metrics = _choose_panels(study, default=[SPLIT_BRAIN])
    first, *others = [metric for metric in metrics if metric != DOWNTIME] or [DOWNTIME]
    is_known = all(point.estimate(first) for point in _select_finished(study).summaries)
    if first != DOWNTIME and is_known and not others:
        return study, first

    raise ArgumentError(
        "metric", "pareto draws downtime against one other metric that every design has"
    )


def _draw_pareto(study: StoredStudy, target: PlotTarget) -> Axes:
    study, metric = _choose_pareto_metric(study)
    hosts = count_hosts(study.document)
    shown = Alternatives(study, _select_finished(study), [DOWNTIME, metric])

    # A design is dominated only by a better one that needs no more hosts.
    dominated = set()
    for summary in study.finished_summaries:
        advice = shown.find_advice(summary)
        better_designs = advice.list_dominating(summary.design) if advice else []
        if any(hosts[better] <= hosts[summary.design] for better in better_designs):
            dominated.add(summary.point)

    return plot_pareto(
        shown.named,
        hosts,
        target.axes(),
        dominated,
        title=shown.title,
        metric=metric,
        notes=define_metrics(shown.points, [metric], brief=True),
        source=shown.footnote,
        grow=target.is_resizable,
    )


def _draw_paired(study: StoredStudy, target: PlotTarget) -> Axes:
    metric = _resolve_metric(study)
    study.require_single_profile()
    runs = study.runs(metric.column)
    names = list(dict.fromkeys(runs["design"]))
    if len(names) != 2:
        raise NotDrawable(f"paired needs two designs, got {', '.join(names)}; use --design")

    confidence = confidence_levels(study.stopping).get(metric, 0.95)
    points = [summary.point for summary in study.finished_summaries]
    ranking = study.result.estimates.rank(points, metric, confidence)
    if ranking is None:
        raise NotDrawable(f"{' and '.join(names)} have no completed year in common")

    (verdict,) = verdicts(ranking)
    named = Alternatives(study, _select_finished(study)).named
    return plot_paired(runs, target.axes(), verdict, named, first=names[0], seed=study.seed)


def _draw_convergence(study: StoredStudy, target: PlotTarget) -> Axes:
    stopping = study.stopping
    goal = None if stopping is None else stopping.precision
    metric = to_word(study.choice.metric or DOWNTIME.word).replace("_", "-")
    if study.choice.metric is None and isinstance(goal, Decision):
        metric = goal.metric

    runs = study.table("runs", NEEDED["runs"])
    incidents = study.table("incidents", NEEDED["incidents"])

    def allow_for_rare_causes(summary: DesignSummary) -> DesignSummary:
        [marked] = account_for_rare_causes([summary], study.document)
        return marked

    steps = convergence_table(runs, incidents, metric, allow_for_rare_causes)
    return plot_convergence(
        steps,
        target.axes(),
        needed=_estimate_years_needed(study, metric),
        stopped_at=stopping.looks[-1].years if stopping and stopping.is_goal_reached else None,
        error_share=goal.error_share if isinstance(goal, Precision) else None,
        period=_get_period(study),
        seed=study.seed,
        grow=target.is_resizable,
    )


def _get_period(study: StoredStudy) -> str:
    """Return the word for one run: "year" or "run"."""
    return "run" if any(point.period == "run" for point in study.finished_summaries) else "year"


def _estimate_years_needed(study: StoredStudy, metric_name: str) -> dict[tuple[str, str], int]:
    """Return the years required by each design and profile whose sample is too small."""
    numbers = {FAILED_REQUESTS: REQUEST_SUCCESS} | {metric.word: metric.number for metric in HARM}
    number = numbers.get(metric_name, "")

    years_needed = {}
    for summary in study.finished_summaries:
        mean = summary.estimate(number)
        if mean and mean.needed:
            years_needed[summary.point] = mean.needed
    return years_needed


def _draw_names(study: StoredStudy, target: PlotTarget) -> Axes:
    if study.choice.incident is not None:
        return plot_names_timeline(study, target)
    if study.choice.rows is not None:
        raise ArgumentError("rows", "applies to the names figure only if an incident is given")
    return plot_name_states(
        study.finished_summaries, target.axes(), seed=study.seed, grow=target.is_resizable
    )


def _draw_load(study: StoredStudy, target: PlotTarget) -> Axes:
    columns = ["replication", "application", "backend", "requests", "share", "overloaded_s"]
    loads = study.table("loads", columns)
    return plot_loads(
        loads, target.axes(), seed=study.seed, period=_get_period(study), grow=target.is_resizable
    )


def _draw_tornado(study: StoredStudy, target: PlotTarget) -> Axes:
    table = study.result.effects
    try:
        if table is None:
            table = effects_to_frame(load_effects(study.result))
    except ResultsError as error:
        raise NotDrawable(str(error)) from None
    return plot_tornado(table, target.axes(), source=study.sample, grow=target.is_resizable)


def _offer(*metrics: Metric, meaning: str = "the metric") -> FigureOption:
    return FigureOption(meaning, [metric.word for metric in metrics])


_LABELS: Final = {"labels": FigureOption("a new text for any swept value; only in Python")}

_INCIDENT: Final = {
    "incident": FigureOption("the incident to draw"),
    "rows": FigureOption("the maximum number of rows; by default eight"),
}

KINDS: Final[Mapping[str, FigureKind]] = {
    "scorecard": FigureKind(
        "what each design or value changes in one incident and in an average year",
        _draw_scorecard,
        {
            "rows": FigureOption("the metrics and faults to show, in order; only in Python"),
            "labels": FigureOption("a new text for any column or row; only in Python"),
            "intervals": FigureOption("draw the confidence intervals; only in Python"),
        },
        lacks={"xlabel": "has no axis to label", "ylabel": "has no axis to label"},
    ),
    "nines": FigureKind(
        "downtime, split-brain risk and lost writes of each design or point",
        _draw_nines,
        {"metric": FigureOption("up to four of a curve's metrics, a panel for each"), **_LABELS},
        lacks={"xlabel": "has no x-axis to label"},
    ),
    "differences": FigureKind(
        "each design's paired difference from the lowest, in one metric",
        _draw_differences,
        {"metric": _offer(*HARM)},
    ),
    "ccdf": FigureKind("the distribution of yearly downtime", _draw_ccdf),
    "distributions": FigureKind(
        "each swept distribution, beside the range of its years", _draw_distributions, _LABELS
    ),
    "waterfall": FigureKind(
        "downtime, split brain or lost writes, divided into its largest parts",
        _draw_waterfall,
        {
            "by": FigureOption("the parts; only downtime has stages", ("cause", "fault", "stage")),
            "metric": _offer(*HARM, SPLIT_BRAIN_RISK, meaning="the metric"),
        },
    ),
    "timeline": FigureKind(
        "one incident, second by second; by default the worst", plot_incident_timeline, _INCIDENT
    ),
    "tornado": FigureKind(
        "the effect of each parameter; needs a sensitivity study",
        _draw_tornado,
        lacks={"designs": "draws every parameter"},
    ),
    "curve": FigureKind(
        "a metric against a parameter of a sweep, with intervals",
        _draw_curve,
        {
            "by": FigureOption("the parameter on the x-axis"),
            "metric": FigureOption("one metric, or two as A,B; by default those that differ most"),
            "note": FigureOption("a remark below the title"),
            "legend": FigureOption("a label for each line; False removes the legend"),
            "xticklabels": FigureOption("a label for each swept value, in the order of the sweep"),
            **_LABELS,
        },
    ),
    "heat": FigureKind(
        "a metric over two parameters of a sweep",
        _draw_heat,
        {
            "metric": FigureOption(
                "one of a curve's metrics; by default the one that differs most"
            ),
            **_LABELS,
        },
    ),
    "pareto": FigureKind(
        "downtime against split brain, its risk or another metric",
        _draw_pareto,
        {"metric": FigureOption("one of a curve's metrics, for the y-axis")},
    ),
    "paired": FigureKind(
        "one design against another, year by year", _draw_paired, {"metric": _offer(*HARM)}
    ),
    "convergence": FigureKind(
        "the running mean as years are added",
        _draw_convergence,
        {"metric": FigureOption("the metric", list(PRECISION_ESTIMATORS))},
    ),
    "names": FigureKind(
        "how long each name resolved to no address, a wrong one, or two", _draw_names, _INCIDENT
    ),
    "load": FigureKind("the share of requests that each instance receives", _draw_load),
}
"""The figures by name."""
