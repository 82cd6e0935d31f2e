"""Plot the convergence of an estimate as years are added, and where the study stopped."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from types import MappingProxyType
from typing import TYPE_CHECKING, Any, Final, NamedTuple

import numpy as np

from sengu.experiments.figures.labels import (
    LINE_EMS,
    PADDING_EMS,
    apply_layout,
    choose_title,
    describe_sample,
    ensure_height,
    format_tick,
    point_names,
    set_footnote,
    set_heading,
    set_log_ticks,
    wrap_name,
)
from sengu.experiments.figures.panel_unit import PanelUnit
from sengu.experiments.figures.picture import NotDrawable
from sengu.experiments.figures.size import SMALL, em, figure_dpi
from sengu.experiments.figures.style import figure_style, series_style
from sengu.experiments.results.formatting import Formatter, short_number
from sengu.experiments.results.metrics import HARM, RECOVERY_DEBT
from sengu.experiments.results.statistics.interval import Interval
from sengu.experiments.results.wording import choose_formatter, metric_title
from sengu.experiments.spec.phrases import capitalise_first, join_words

if TYPE_CHECKING:
    import pandas as pd
    from matplotlib.axes import Axes

    from sengu.experiments.annual.harm import Floats

_NUMBERS: Final = {
    **{metric.word: metric.number for metric in HARM},
    "availability": "availability",
    RECOVERY_DEBT.word: RECOVERY_DEBT.number,
}
LABELS: Final = {name: metric_title(number) for name, number in _NUMBERS.items()} | {
    "availability": "share of requests that failed"
}
"""Axis labels of the metrics that a stopping rule can use (`sengu.experiments.study.precision`)."""

STEPS: Final = 28
"""The maximum number of sample sizes at which the estimate is evaluated."""

MAX_BANDS: Final = 3
"""The maximum number of designs that get a confidence band.

More bands would hide each other, so only the final intervals are then printed.
"""


class LineEnd(NamedTuple):
    """The end of a line: its label, the final mean, and its colour."""

    label: str
    estimate: float
    colour: str


def choose_sample_sizes(runs: int) -> list[int]:
    """Return the sample sizes to evaluate, spaced geometrically from 2 to ``runs``."""
    sizes = np.unique(np.rint(np.geomspace(min(2, runs), runs, STEPS)).astype(int))
    return [int(size) for size in sizes]


def convergence_table(
    runs: pd.DataFrame, incidents: pd.DataFrame, metric: str = "downtime"
) -> pd.DataFrame:
    """Return the estimate after the first n runs of each point, for increasing n.

    Columns: design, profile, years (n), estimate, low, high (NaN without a bound), metric, thin
    (whether the estimate is based on few events), seen (whether the metric was ever non-zero).

    Args:
        runs: rows of `results.RUNS` with design, profile and the columns that `read_sample` needs.
        incidents: rows of `results.INCIDENTS`, with the same requirements as for ``runs``.
        metric: a key of `LABELS`.
    """
    import pandas as pd
    import pyarrow as pa

    from sengu.experiments.results.sample import NEEDED, read_sample
    from sengu.experiments.study.precision import PRECISION_ESTIMATORS

    rows = []
    for (design, profile), point_runs in runs[runs["status"] == "ok"].groupby(
        ["design", "profile"], sort=False
    ):
        point_incidents = incidents[
            (incidents["design"] == design) & (incidents["profile"] == profile)
        ]
        point_incidents = point_incidents[list(NEEDED["incidents"])]
        for size in choose_sample_sizes(len(point_runs)):
            first_runs = point_runs.iloc[:size][list(NEEDED["runs"])]
            first_incidents = point_incidents[
                point_incidents["replication"].isin(first_runs["replication"])
            ]
            sample = read_sample(
                [pa.Table.from_pandas(first_runs)], [pa.Table.from_pandas(first_incidents)]
            )
            value = PRECISION_ESTIMATORS[metric](sample)
            rows.append(
                (design, profile, size, value.estimate, value.low, value.high, value.thin, metric,
                 value.p_any_high is None)
            )  # fmt: skip
    columns = ("design", "profile", "years", "estimate", "low", "high", "thin", "metric", "seen")
    table = pd.DataFrame(rows, columns=list(columns))
    return table.astype(dict.fromkeys(("estimate", "low", "high"), "float64"))


def plot_convergence(
    steps: pd.DataFrame,
    ax: Axes,
    *,
    needed: Mapping[tuple[str, str], int] = MappingProxyType({}),
    stopped_at: int | None = None,
    error_share: float | None = None,
    period: str = "year",
    seed: int | None = None,
    grow: bool = False,
) -> Axes:
    """Draw each design's running estimate over the years, with its 95 % interval as a band.

    Args:
        steps: the result of `convergence_table`.
        ax: the axes to draw on, which are also returned.
        needed: the years required by each (design, profile) whose sample is too small for a mean.
        stopped_at: the number of years at which the stopping rule ended the study, if it did.
        error_share: the requested relative error, such as 0.05.
        period: the word for one run, "year" or "run".
        seed: the seed of the study, for the footnote.
        grow: enlarge the figure if the line labels need it.

    Raises:
        NotDrawable: if there are no rows.
    """
    if steps.empty:
        raise NotDrawable("no finished run to draw")
    points = zip(steps["design"], steps["profile"], strict=True)
    table = steps.assign(name=point_names(steps), needed=[needed.get(point, 0) for point in points])
    metric = str(steps["metric"].iloc[0])
    unit = _fit_unit(table, metric)
    formatter = unit.text if unit else choose_formatter(_NUMBERS[metric])
    with figure_style(em(ax)):
        ax.set_xscale("log")
        groups = table.groupby("name", sort=False)
        band = groups.ngroups <= MAX_BANDS
        ends = [
            _draw_line(ax, str(name), rows, number, formatter, band=band)
            for number, (name, rows) in enumerate(groups)
        ]
        _set_limits(ax, table)
        if stopped_at is not None:
            label = f"stopped at {stopped_at:,} {period}s"
            label += f"\nwithin {100 * error_share:g} %" if error_share is not None else ""
            ax.axvline(stopped_at, color="black", linewidth=1.6, linestyle="--", gid="stop")
            ax.annotate(label, (stopped_at, 0.98), xycoords=("data", "axes fraction"),
                        xytext=(-8, 0), textcoords="offset points", ha="right", va="top",
                        fontsize="small")  # fmt: skip
        ax.set_xlabel(f"Simulated {period}s so far")
        set_log_ticks(ax.xaxis)
        if unit:
            ax.set_ylabel(unit.heading)
            unit.set_ticks(ax.yaxis)
        else:
            ax.set_ylabel(capitalise_first(LABELS[metric]))
            ax.yaxis.set_major_formatter(format_tick)
        ax.grid(True)
        counts = [int(count) for count in groups["years"].max()]
        sample = describe_sample(counts, period, list(steps["profile"]), seed)
        set_heading(ax, convergence_title(table, period), sample.condition)
        set_footnote(ax, f"{_footnote(table, stopped_at, period)} {sample.size}")
        _label_ends(ax, ends, grow=grow)
    return ax


def _draw_line(
    ax: Axes, name: str, rows: pd.DataFrame, number: int, formatter: Formatter, *, band: bool
) -> LineEnd:
    colour, line = series_style(number)
    years, low, high, estimate = (
        rows[column].to_numpy(dtype=np.float64) for column in ("years", "low", "high", "estimate")
    )
    if band:
        ax.fill_between(years, low, high, color=colour, alpha=0.16, linewidth=0,
                        gid=f"{name}/interval")  # fmt: skip
        for edge in (low, high):
            ax.plot(years, edge, color=colour, linewidth=0.9, linestyle=line, alpha=0.8)
    ax.plot(years, estimate, color=colour, linewidth=0.19 * em(ax), linestyle=line, gid=name)
    last = rows.iloc[-1]
    bounds = (float(bound) if np.isfinite(bound) else None for bound in (low[-1], high[-1]))
    mean = Interval(float(estimate[-1]), next(bounds), next(bounds), "", int(years[-1]), None,
                    bool(last["thin"]), needed=int(last["needed"]) or None)  # fmt: skip
    text = "\n".join(mean.text_parts(formatter, brief=True)).rstrip()
    return LineEnd(f"{wrap_name(name, ax, 24)}\n{text}", mean.estimate, colour)


def _fit_unit(table: pd.DataFrame, metric: str) -> PanelUnit | None:
    """Return the unit that suits the final estimates; None for the availability."""
    final = table.groupby("name", sort=False).tail(1)["estimate"]
    for each in (*HARM, RECOVERY_DEBT):
        if each.word == metric:
            return PanelUnit.fit(each, final)
    return None


def _set_limits(ax: Axes, table: pd.DataFrame) -> None:
    """Fit the axes to all estimates and the last intervals; early intervals may be clipped."""
    last = table.groupby("name", sort=False).tail(8)
    top = max(float(table["estimate"].max()), float(last["high"].max(skipna=True) or 0.0))
    largest = float(table["estimate"].max())
    ax.set_ylim(0, (min(top, 4 * largest) if largest > 0 else top or 1.0) * 1.06)
    ax.set_xlim(float(table["years"].min()), float(table["years"].max()))


def _label_ends(ax: Axes, ends: Sequence[LineEnd], *, grow: bool) -> None:
    """Label the right end of each line with its name and final interval, avoiding overlaps.

    A displaced label gets a leader line.
    """
    texts = [end.label for end in ends]
    em_px = em(ax) * figure_dpi(ax) / 72
    heights = [em_px * (LINE_EMS * SMALL * (text.count("\n") + 1) + PADDING_EMS) for text in texts]
    if grow:
        ensure_height(ax, sum(heights) / em_px)
    apply_layout(ax)
    top = ax.get_ylim()[1]
    line_ys = [end.estimate / top * ax.bbox.height for end in ends]
    label_ys = spread_labels(line_ys, heights, float(ax.bbox.height))
    for end, text, line_y, label_y in zip(ends, texts, line_ys, label_ys, strict=True):
        placement: dict[str, Any] = {"xycoords": "axes fraction", "textcoords": "offset points"}
        placement["xytext"] = (1.6 * em(ax), (label_y - line_y) * 72 / figure_dpi(ax))
        anchor = (1.0, line_y / ax.bbox.height)
        ax.annotate(text, anchor, va="center", color=end.colour, weight="bold", fontsize="small",
                    linespacing=1.15, annotation_clip=False, **placement)  # fmt: skip
        line = {"arrowstyle": "-", "color": end.colour, "linewidth": 0.8, "shrinkA": 0}
        ax.annotate("", anchor, arrowprops=line, annotation_clip=False, **placement)


def spread_labels(preferred: Sequence[float], heights: Sequence[float], available: float) -> Floats:
    """Return non-overlapping label centres that are as close as possible to ``preferred``.

    The order is preserved, and all labels lie between 0 and ``available`` if they fit.
    """
    from scipy.optimize import isotonic_regression

    middles, sizes = np.asarray(preferred, dtype=float), np.asarray(heights, dtype=float)
    order = np.argsort(middles, kind="stable")
    below = np.cumsum(sizes[order]) - sizes[order]
    # After subtracting the heights of the labels below, the lower edges must be non-decreasing.
    edges = isotonic_regression(middles[order] - sizes[order] / 2 - below).x
    edges = np.clip(edges, 0.0, max(0.0, available - float(sizes.sum())))
    centres = np.empty_like(middles)
    centres[order] = edges + below + sizes[order] / 2
    return centres


def convergence_title(table: pd.DataFrame, period: str = "year") -> str:
    """Return a title that states by how much the true mean may exceed the final estimate."""
    last = table.groupby("name", sort=False).tail(1)
    label = LABELS.get(str(table["metric"].iloc[0]), "").split(",")[0]
    is_reliable = ~last["thin"].astype(bool) & (last["needed"] == 0)
    reliable = last[(last["estimate"] > 0) & last["high"].notna() & is_reliable]
    if len(reliable) < len(last):
        return (
            f"After {last['years'].max():,} {period}s, the mean {label} is still a rough estimate"
        )
    margins = ((reliable["high"] - reliable["estimate"]) / reliable["estimate"]).to_numpy(
        dtype=np.float64
    )
    margin, widest = float(margins.max()), str(reliable["name"].iloc[int(margins.argmax())])
    count = int(last["years"].max())
    percent = f"{short_number(100 * margin)} %"
    subject = f"After {count:,} {period}s, the true mean {label}"
    owner = f" of {widest}" if len(last) > 1 else ""
    return choose_title(
        f"{subject}{owner} may be up to {percent} higher",
        f"{subject} may be up to {percent} higher",
        f"After {count:,} {period}s, a true mean may be up to {percent} higher",
    )


def _footnote(table: pd.DataFrame, stopped_at: int | None, period: str) -> str:
    notes = [f"Lines: mean of the {period}s so far."]
    if table["name"].nunique() <= MAX_BANDS:
        notes.append("Bands: 95 % CI, clipped at the top.")
    else:
        notes.append("Below each mean: its 95 % CI.")
    if stopped_at is None:
        notes.append(f"The number of {period}s was fixed in advance.")
    final_rows = table.groupby("name", sort=False).tail(1)
    unobserved = [str(name) for name in final_rows.loc[~final_rows["seen"].astype(bool), "name"]]
    if unobserved:
        notes.append(
            f"Never observed for {join_words(unobserved)}, so only an upper bound is known."
        )
    return " ".join(notes)
