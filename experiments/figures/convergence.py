"""Plot the convergence of an estimate as years are added, and where the study stopped."""

from collections.abc import Callable, Iterator, Mapping
from dataclasses import replace
from typing import Any, Final

import numpy as np
lazy import pandas as pd
lazy import pyarrow as pa
lazy from matplotlib.axes import Axes

from sengu.experiments.figures.labels import (
    choose_title,
    point_names,
    set_footnote,
    set_heading,
)
from sengu.experiments.figures.line_labels import LineLabel, label_lines
from sengu.experiments.figures.panel_unit import PanelUnit
from sengu.experiments.figures.picture import NotDrawable
from sengu.experiments.figures.sample_text import describe_sample
from sengu.experiments.figures.size import em
from sengu.experiments.figures.style import figure_style, series_style
from sengu.experiments.figures.text_size import wrap_name
from sengu.experiments.figures.ticks import format_tick, set_log_ticks
from sengu.experiments.phrases import capitalise_first
from sengu.experiments.results.estimates import complement
from sengu.experiments.results.formatting import Formatter, short_number
from sengu.experiments.results.metrics import FAILED_REQUESTS, HARM, RECOVERY_DEBT, REQUEST_SUCCESS
from sengu.experiments.results.statistics.interval import Interval
from sengu.experiments.results.summary import DesignSummary
from sengu.experiments.results.wording import choose_formatter, metric_title
lazy from sengu.experiments.results.sample import NEEDED, read_sample
lazy from sengu.experiments.results.summary import summarise_sample

_SUMMARY_KEYS: Final = {
    **{metric.word: metric.number for metric in HARM},
    FAILED_REQUESTS: REQUEST_SUCCESS,
    RECOVERY_DEBT.word: RECOVERY_DEBT.number,
}
"""The key in `DesignSummary.numbers` of each metric, by its name on the command line."""

LABELS: Final = {
    **{word: metric_title(key) for word, key in _SUMMARY_KEYS.items()},
    FAILED_REQUESTS: "share of requests that failed",
}
"""Axis labels of the metrics that a stopping rule can use (`sengu.experiments.study.precision`)."""

STEPS: Final = 28
"""The maximum number of sample sizes at which the estimate is evaluated."""

MAX_BANDS: Final = 3
"""The maximum number of designs that get a confidence band.

More bands would hide each other, so only the final intervals are then printed.
"""


def choose_sample_sizes(runs: int) -> list[int]:
    """Return the sample sizes to evaluate, spaced geometrically from 2 to ``runs``."""
    sizes = np.unique(np.rint(np.geomspace(min(2, runs), runs, STEPS)).astype(int))
    return [int(size) for size in sizes]


def convergence_table(
    runs: pd.DataFrame,
    incidents: pd.DataFrame,
    metric: str = "downtime",
    allow_for_rare_causes: Callable[[DesignSummary], DesignSummary] = lambda summary: summary,
) -> pd.DataFrame:
    """Return the estimate after the first n runs of each point, for increasing n.

    Each row has the interval that a study of n runs prints, or none if that prints none.

    Columns: design, profile, years (n), estimate, low, high (NaN without a bound), metric, thin
    (whether the estimate is based on few events), seen (whether the metric was ever non-zero).

    Args:
        runs: rows of `results.RUNS` with design, profile and the columns that `read_sample` needs.
        incidents: rows of `results.INCIDENTS`, with the same requirements as for ``runs``.
        metric: a key of `LABELS`.
        allow_for_rare_causes: widens or marks the intervals of a summary, as the profile requires.
    """
    finished = runs[runs["status"] == "ok"]
    rows = []
    for (design, profile), point_runs in finished.groupby(["design", "profile"], sort=False):
        is_of_point = (incidents["design"] == design) & (incidents["profile"] == profile)
        point_incidents = incidents[is_of_point][list(NEEDED["incidents"])]

        for size in choose_sample_sizes(len(point_runs)):
            first_runs = point_runs.iloc[:size][list(NEEDED["runs"])]
            is_in_first_runs = point_incidents["replication"].isin(first_runs["replication"])
            first_incidents = point_incidents[is_in_first_runs]
            sample = read_sample(
                [pa.Table.from_pandas(first_runs)], [pa.Table.from_pandas(first_incidents)]
            )

            summary = summarise_sample(str(design), str(profile), sample)
            value = _read_printed_mean(allow_for_rare_causes(summary), metric)
            rows.append(
                {
                    "design": design,
                    "profile": profile,
                    "years": size,
                    "estimate": value.estimate,
                    "low": value.low,
                    "high": value.high,
                    "thin": value.thin,
                    "metric": metric,
                    "seen": value.estimate > 0,
                }
            )

    columns = ["design", "profile", "years", "estimate", "low", "high", "thin", "metric", "seen"]
    table = pd.DataFrame(rows, columns=columns)
    return table.astype({"estimate": "float64", "low": "float64", "high": "float64"})


def _read_printed_mean(summary: DesignSummary, metric: str) -> Interval:
    """Return the mean that a figure shows, without bounds if the years are too few for them."""
    key = _SUMMARY_KEYS[metric]
    mean = summary.numbers[key]
    if mean.needed is not None or mean.lacks_rare_cause:
        mean = replace(mean, low=None, high=None)
    if metric != FAILED_REQUESTS:
        return mean
    return complement(mean, 1.0)


def plot_convergence(
    steps: pd.DataFrame,
    ax: Axes,
    *,
    needed: Mapping[tuple[str, str], int] = frozendict(),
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
    years_needed = [needed.get(point, 0) for point in points]
    table = steps.assign(name=point_names(steps), needed=years_needed)
    by_name = table.groupby("name", sort=False)
    has_bands = by_name.ngroups <= MAX_BANDS

    metric = str(steps["metric"].iloc[0])
    unit = _fit_unit(table, metric)
    formatter = unit.text if unit else choose_formatter(_SUMMARY_KEYS[metric])

    with figure_style(em(ax)):
        ax.set_xscale("log")
        _set_limits(ax, table)
        ends = [
            _draw_line(ax, str(name), rows, number, formatter, has_band=has_bands)
            for number, (name, rows) in enumerate(by_name)
        ]
        if stopped_at is not None:
            _mark_stop(ax, stopped_at, error_share, period)

        ax.set_xlabel(f"Simulated {period}s so far")
        set_log_ticks(ax.xaxis)
        if unit:
            ax.set_ylabel(unit.heading)
            unit.set_ticks(ax.yaxis)
        else:
            ax.set_ylabel(capitalise_first(LABELS[metric]))
            ax.yaxis.set_major_formatter(format_tick)
        ax.grid(True)

        counts = [int(count) for count in by_name["years"].max()]
        source = describe_sample(counts, period, list(steps["profile"]), seed)
        set_heading(ax, convergence_title(table, period))
        set_footnote(ax, *_list_notes(table, stopped_at, period), source=source)
        label_lines(ax, ends, grow=grow)
    return ax


def _draw_line(
    ax: Axes, name: str, rows: pd.DataFrame, number: int, formatter: Formatter, *, has_band: bool
) -> LineLabel:
    """Draw the running estimate of one design, and return what to write at its end."""
    colour, line_style = series_style(number)
    years = rows["years"].to_numpy(dtype=np.float64)
    estimate = rows["estimate"].to_numpy(dtype=np.float64)
    low = rows["low"].to_numpy(dtype=np.float64)
    high = rows["high"].to_numpy(dtype=np.float64)

    if has_band:
        # The first intervals would fill the plot, so a band begins where it fits.
        _, top = ax.get_ylim()
        fitting = np.flatnonzero(high <= top)
        shown = slice(fitting[0] if fitting.size else len(years), None)
        style: dict[str, Any] = {"color": colour, "alpha": 0.16, "linewidth": 0}
        ax.fill_between(years[shown], low[shown], high[shown], gid=f"{name}/interval", **style)
    ax.plot(years, estimate, color=colour, linewidth=0.19 * em(ax), linestyle=line_style, gid=name)

    last_row = rows.iloc[-1]
    mean = Interval(
        estimate=float(estimate[-1]),
        low=float(low[-1]) if np.isfinite(low[-1]) else None,
        high=float(high[-1]) if np.isfinite(high[-1]) else None,
        method="",
        n=int(years[-1]),
        events=None,
        thin=bool(last_row["thin"]),
        needed=int(last_row["needed"]) or None,
    )
    mean_text = "\n".join(mean.text_parts(formatter, brief=True)).rstrip()
    label = f"{wrap_name(name, ax, 24)}\n{mean_text}"
    return LineLabel(label, point=(float(years[-1]), mean.estimate), colour=colour)


def _mark_stop(ax: Axes, stopped_at: int, error_share: float | None, period: str) -> None:
    """Draw a vertical line where the stopping rule ended the study."""
    label = f"stopped at {stopped_at:,} {period}s"
    if error_share is not None:
        label += f"\nwithin {100 * error_share:g} %"

    ax.axvline(stopped_at, color="black", linewidth=1.6, linestyle="--", gid="stop")
    ax.annotate(
        label,
        (stopped_at, 0.98),
        xycoords=("data", "axes fraction"),
        xytext=(-8, 0),
        textcoords="offset points",
        ha="right",
        va="top",
        fontsize="small",
    )


def _final_rows(table: pd.DataFrame) -> pd.DataFrame:
    """Return the last row of each line, which is based on all its years."""
    return table.groupby("name", sort=False).tail(1)


def _fit_unit(table: pd.DataFrame, metric_word: str) -> PanelUnit | None:
    """Return the unit that suits the final estimates; None for the failed requests."""
    for metric in (*HARM, RECOVERY_DEBT):
        if metric.word == metric_word:
            return PanelUnit.fit(metric, _final_rows(table)["estimate"])
    return None


def _set_limits(ax: Axes, table: pd.DataFrame) -> None:
    """Fit the axes to all estimates and the last intervals; early intervals may not fit."""
    late_rows = table.groupby("name", sort=False).tail(8)
    highest_bound = float(late_rows["high"].fillna(0.0).max())
    largest_estimate = float(table["estimate"].max())

    top = max(largest_estimate, highest_bound)
    if largest_estimate > 0:
        top = min(top, 4 * largest_estimate)
    elif top == 0:
        top = 1.0

    ax.set_ylim(0, top * 1.06)
    ax.set_xlim(float(table["years"].min()), float(table["years"].max()))


def convergence_title(table: pd.DataFrame, period: str = "year") -> str:
    """Return a title that states by how much the true mean may exceed the final estimate."""
    final = _final_rows(table)
    axis_label = LABELS.get(str(table["metric"].iloc[0]), "")
    metric_name, _, _ = axis_label.partition(",")
    after = f"After {int(final['years'].max()):,} {period}s"

    has_enough_data = ~final["thin"].astype(bool) & (final["needed"] == 0)
    has_margin = (final["estimate"] > 0) & final["high"].notna()
    if not (has_enough_data & has_margin).all():
        return choose_title(
            f"{after}, the mean {metric_name} is still a rough estimate",
            f"{after}, the mean is still a rough estimate",
        )

    excess = final["high"] - final["estimate"]
    margins = (excess / final["estimate"]).to_numpy(dtype=np.float64)
    percent = f"{short_number(100 * float(margins.max()))} %"
    least_certain = final["name"].iloc[int(margins.argmax())]

    subject = f"{after}, the true mean {metric_name}"
    owner = f" of {least_certain}" if len(final) > 1 else ""
    return choose_title(
        f"{subject}{owner} may be up to {percent} higher",
        f"The true mean{owner} may be up to {percent} higher",
        f"{after}, the least certain mean may be up to {percent} higher",
    )


def _list_notes(table: pd.DataFrame, stopped_at: int | None, period: str) -> Iterator[str]:
    has_bands = table["name"].nunique() <= MAX_BANDS
    yield f"Lines: mean of the {period}s so far."
    yield "Bands: 95 % CI." if has_bands else "Below each mean: its 95 % CI."
    if not _final_rows(table)["seen"].all():
        yield "A mean of 0 has only an upper bound."
    if stopped_at is None:
        yield f"The number of {period}s was fixed in advance."
