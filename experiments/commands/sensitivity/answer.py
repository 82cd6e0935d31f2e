"""The result of a sensitivity analysis, as text and JSON."""

import json
from collections.abc import Iterable, Sequence
from dataclasses import replace
from pathlib import Path
from typing import Final, cast

import numpy as np
lazy import pandas as pd
lazy from matplotlib.axes import Axes
lazy from rich.table import Table

from sengu.experiments.api.answer import Answer
from sengu.experiments.api.argument_types import Varied
from sengu.experiments.api.arguments import (
    ArgumentError,
    attribute_errors_to,
    read_choice,
    read_integer,
)
from sengu.experiments.api.design_types import DesignLike, ProfileLike
from sengu.experiments.commands.base.planning import (
    StudyRequest,
    build_varied_study,
)
from sengu.experiments.commands.base.studies import simulate_study
from sengu.experiments.commands.base.variations import read_variations
from sengu.experiments.commands.run.answer import Results
from sengu.experiments.commands.run.running import guess_profile
from sengu.experiments.display.number_table import (
    ROUGH_NOTE,
    difference_cell,
    number_cell,
    number_table,
)
from sengu.experiments.display.progress import Notes
from sengu.experiments.display.rendering import format_notes
from sengu.experiments.estimate.analysis.global_sensitivity import (
    MIN_BLOCKS,
    Method,
    NotInstalled,
    analyse,
    sample,
)
from sengu.experiments.estimate.analysis.one_at_a_time import (
    MEASURES,
    Effect,
    build_tornado_points,
    effects,
    effects_to_frame,
    save_effects,
)
from sengu.experiments.estimate.analysis.ranges import Range, range_of
from sengu.experiments.estimate.annual.harm import Floats
from sengu.experiments.figures.picture import Picture
from sengu.experiments.results.amounts import AmountFormat
from sengu.experiments.results.formatting import short_number
from sengu.experiments.results.metrics import DOWNTIME, Metric, to_word
from sengu.experiments.results.summary import DesignSummary
from sengu.experiments.study.execution import Execution
from sengu.experiments.text.estimates.assumed_rates import describe_mistakes

ONE_AT_A_TIME: Final = "one-at-a-time"
METHODS: Final = (ONE_AT_A_TIME, "morris", "sobol")
MAX_SAMPLES: Final = 4096


class Sensitivity(Answer):
    """The effects of the varied settings, largest first.

    Attributes:
        frame: a row per setting. With one-at-a-time: low and high (the ends of its range); at_low,
            base and at_high (the annual means); low_less_base and high_less_base. Each estimate has
            its 95 % CI in two more columns (at_low_low, at_low_high, ...). With morris: mu_star,
            mu_star_conf and sigma. With sobol: S1, ST and their half-widths.
        results: the underlying study, with one design per point.
        title: the metric and the method.
    """

    def __init__(
        self, frame: pd.DataFrame, table: Table, results: Results, metric: Metric | None = None
    ) -> None:
        self.frame = frame
        self.results = results
        self.title = str(table.title)
        self.ending = results.ending
        self._table = table
        self._metric = metric

    def parts(self) -> Iterable[Table | str]:
        result = self.results._stored
        notes = map(self._describe_rare_causes, result.estimates.summaries)
        warnings = dict.fromkeys(f"{note}.\n" for note in notes if note)
        return [
            *self.results._profile_notes,
            *warnings,
            self._table,
            *describe_mistakes(point.profile for point in result.points),
            *result.describe_methods(),
            *format_notes(self.results.notes),
        ]

    def _describe_rare_causes(self, summary: DesignSummary) -> str:
        if self._metric == DOWNTIME:
            return summary.too_few
        if self._metric and summary.is_undersampled(self._metric):
            return summary.too_few_for_stores
        return ""

    def json(self) -> object:
        """Return the title, and one row per setting."""
        rows = json.loads(self.frame.to_json(orient="records"))
        return {"title": self.title, "rows": rows}

    def figure(
        self,
        *,
        ax: Axes | None = None,
        size: str | tuple[float, float] = "slide",
        title: str = "",
        subtitle: str | None = None,
        footnote: str | None = None,
    ) -> Picture:
        """Return a tornado chart; available only with the one-at-a-time method."""
        return self.results.figure(
            "tornado", ax=ax, size=size, title=title, subtitle=subtitle, footnote=footnote
        )

    def __repr__(self) -> str:
        return f"<sensitivity to {', '.join(self.frame['parameter'])}>"


def analyse_sensitivity(
    base: DesignLike,
    profile: ProfileLike | None,
    vary: Varied,
    request: StudyRequest,
    execution: Execution,
    out: Path | str | None,
    metric: str,
    method: str,
    samples: int,
    *,
    force: bool,
) -> Sensitivity:
    """Simulate the ends of each range, or a joint sample; see also `build_varied_study`."""
    metric = read_choice("metric", to_word(metric), tuple(MEASURES))
    read_choice("method", method, METHODS)
    try:
        ranges = [range_of(variation) for variation in read_variations(vary)]
    except ArgumentError:
        raise
    except ValueError as error:
        raise ArgumentError("vary", str(error)) from None

    profile_notes: list[str] = []
    if profile is None:
        profile, profile_notes = guess_profile(base, request.settings)

    cube = None
    notes = Notes()
    seed = request.seed
    if method != ONE_AT_A_TIME:
        cube = _sample_cube(cast("Method", method), ranges, samples, seed)
    points = _list_points(ranges, method, cube)
    with attribute_errors_to("--vary", [span.path for span in ranges]):
        study = build_varied_study(base, profile, points, request, notes.add)
    result = simulate_study(study, execution, out, force=force)
    if cube is None:
        estimates = effects(result, ranges, metric)
        frame = effects_to_frame(estimates)
        results = Results(replace(result, effects=frame), notes, profile_notes=profile_notes)
        if result.directory is not None:
            save_effects(frame, result.directory)
        table = build_effects_table(estimates, metric)
        return Sensitivity(frame, table, results, MEASURES[metric])
    measure = MEASURES[metric]
    values, errors = np.array(
        [result.estimates.mean_with_error(s.point, measure) for s in result.estimates.summaries]
    ).T
    try:
        indices = analyse(cast("Method", method), ranges, cube, values, errors, seed)
    except ValueError as error:
        raise ArgumentError("method", f"{method}: {error}") from None
    if result.directory is not None:
        save_effects(indices.table, result.directory, f"{method}.csv")
    excluded = f", {indices.left_out} excluded for failed runs" if indices.left_out else ""
    unit = f",{measure.unit}" if measure.unit else ""
    title = (
        f"{metric}{unit} a year, by {method}: {indices.blocks} samples{excluded}; sampling"
        f" noise is at most {100 * min(indices.noise_share, 1.0):.0f} % of the variance"
    )
    results = Results(result, notes, profile_notes=profile_notes)
    return Sensitivity(indices.table, build_indices_table(indices.table, title), results, measure)


def _sample_cube(method: Method, ranges: Sequence[Range], samples: int, seed: int) -> Floats:
    """Sample the unit cube, with one row per point and one column per range."""
    for span in ranges:
        if not span.kind:
            message = f"'{span.path}': Morris and Sobol need two numbers or two durations"
            raise ArgumentError("vary", message)
    read_integer("samples", samples, MIN_BLOCKS, MAX_SAMPLES)
    if method == "sobol" and samples & (samples - 1):
        raise ArgumentError("samples", f"Sobol's sequence needs a power of two, not {samples}")
    try:
        return sample(method, ranges, samples, seed)
    except NotInstalled as error:
        raise ArgumentError("method", f"{method}: {error}") from None


def _list_points(
    ranges: Sequence[Range], method: str, cube: Floats | None
) -> list[tuple[str, list[str]]]:
    """Return the name and the overrides of each point of the study."""
    if cube is None:
        return build_tornado_points(ranges)
    return [
        (
            f"{method}-{number}",
            [
                f"{span.path}={span.value_at(fraction)}"
                for span, fraction in zip(ranges, row, strict=True)
            ],
        )
        for number, row in enumerate(cube)
    ]


ORDER_BY: Final = ("ST", "mu_star")
"""The indices by which `build_indices_table` sorts its rows."""


def build_effects_table(estimates: Sequence[Effect], metric: str) -> Table:
    """Return a table of one-at-a-time effects that fits in 100 columns."""
    ends = [end for effect in estimates for end in (effect.low, effect.high)]
    amounts = AmountFormat.fit(MEASURES[metric], (end.mean.estimate for end in ends))

    def formatter(value: float) -> str:
        """Write a value as the tornado does: in the unit of the whole table."""
        return f"-{amounts.round(-value)}" if value < 0 else str(amounts.round(value))

    table = number_table(
        f"{metric} a year, one value at a time",
        ("a year", "change from baseline"),
        "In brackets: 95 % CI. Change from baseline: the paired difference; (!)\n"
        f"marks a significant one. {ROUGH_NOTE}",
    )
    for effect in estimates[:1]:
        table.add_row("baseline", number_cell(effect.base, number=formatter), "")
    for effect in estimates:
        table.add_row(effect.parameter, style="bold")
        for end in (effect.low, effect.high):
            cells = number_cell(end.mean, number=formatter), difference_cell(end.more, formatter)
            table.add_row(f"  {end.value}", *cells)
    return table


def build_indices_table(table: pd.DataFrame, title: str) -> Table:
    """Return a table of Morris or Sobol indices that fits in 100 columns."""
    by = next(name for name in ORDER_BY if name in table)
    columns = [name for name in table.columns if name not in ("parameter", "low", "high")]
    rendered = number_table(title, columns)
    for row in table.sort_values(by, ascending=False, kind="stable").to_dict("records"):
        name = f"{row['parameter']}\n  {row['low']} to {row['high']}"
        rendered.add_row(name, *(short_number(float(row[column])) for column in columns))
    return rendered
