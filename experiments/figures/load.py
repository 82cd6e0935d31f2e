"""Plot the load distribution over the instances of an application."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, Final

import numpy as np

from sengu.experiments.figures.bars import choose_hatch
from sengu.experiments.figures.labels import (
    choose_title,
    describe_sample,
    set_footnote,
    set_heading,
)
from sengu.experiments.figures.picture import NotDrawable
from sengu.experiments.figures.size import em
from sengu.experiments.figures.style import figure_style, series_style
from sengu.experiments.results.formatting import format_seconds, short_number

if TYPE_CHECKING:
    import pandas as pd
    from matplotlib.axes import Axes

BAR_HEIGHT: Final = 0.6


def plot_loads(
    loads: pd.DataFrame, ax: Axes, *, seed: int | None = None, period: str = "year"
) -> Axes:
    """Draw the share of an application's requests that each instance received.

    A bar is the share over all finished runs, and its whisker spans the minimum and maximum of any
    run. The dotted line marks an even share.

    Args:
        loads: rows of `results.LOADS`.
        ax: the axes to draw on, which are also returned.
        seed: the seed of the study, for the footnote.
        period: the word for one run, "year" or "run".

    Raises:
        NotDrawable: if there are no rows, because no application is called by another.
    """
    if loads.empty:
        raise NotDrawable("no application is called by another, so there is no load to plot")
    table = aggregate_loads(loads)
    with figure_style(em(ax)):
        rows, labels = _row_positions(table), list(table["backend"])
        ax.set_ylim(max(rows) + 0.7, -1.0)
        ax.set_xlim(0, 101)
        ax.set_yticks(rows, labels, fontsize=em(ax))
        groups = list(table.groupby(["design", "profile", "application"], sort=False))
        row_of = dict(zip(table.index, rows, strict=True))
        for number, ((design, profile, application), group) in enumerate(groups):
            has_profiles = table["profile"].nunique() > 1
            title = f"{design}{f', {profile}' if has_profiles else ''}: {application}"
            _draw_group(ax, title, group, [row_of[index] for index in group.index], number)
        ax.tick_params(axis="y", length=0)
        ax.spines["left"].set_visible(False)
        ax.set_ylabel("Share of the requests, %")
        ax.xaxis.set_major_formatter(lambda value, _: f"{value:g} %")
        ax.grid(True, axis="x")
        counts = loads.groupby(["design", "profile"])["replication"].nunique()
        sample = describe_sample(list(counts), period, list(loads["profile"]), seed)
        set_heading(ax, load_title(table), sample.condition)
        set_footnote(ax, f"{_footnote(table)} {sample.size}")
    return ax


def aggregate_loads(loads: pd.DataFrame) -> pd.DataFrame:
    """Aggregate the loads into one row for each backend.

    Columns: design, profile, application, backend, requests, share (of all requests), least and
    most (the extreme shares in runs with requests), fair (an even share), overloaded_s (mean per
    run).
    """
    keys = ["design", "profile", "application"]
    numeric = loads.astype({"requests": float, "share": float, "overloaded_s": float})
    run_requests = numeric.groupby([*keys, "replication"], sort=False)["requests"].transform("sum")
    numeric = numeric[run_requests > 0]
    table = (
        numeric.groupby([*keys, "backend"], sort=False)
        .agg(
            requests=("requests", "sum"),
            least=("share", "min"),
            most=("share", "max"),
            overloaded_s=("overloaded_s", "mean"),
        )
        .reset_index()
    )
    groups = table.groupby(keys, sort=False)
    return table.assign(
        share=table["requests"] / groups["requests"].transform("sum"),
        fair=1 / groups["backend"].transform("count"),
    )


def _row_positions(table: pd.DataFrame) -> list[float]:
    """Return the y position of each row, leaving space for a heading above each application."""
    rows, row, previous = [], -1.0, None
    for design, profile, application in zip(
        table["design"], table["profile"], table["application"], strict=True
    ):
        row += 1.0 if previous in (None, (design, profile, application)) else 2.0
        previous = (design, profile, application)
        rows.append(row)
    return rows


def _draw_group(
    ax: Axes, title: str, group: pd.DataFrame, rows: Sequence[float], number: int
) -> None:
    colour = series_style(number)[0]
    ax.annotate(title, (0, rows[0] - 0.42), xytext=(0, 0), textcoords="offset points",
                va="bottom")  # fmt: skip
    fair = 100 * float(group["fair"].iloc[0])
    ax.plot([fair, fair], [rows[0] - 0.4, rows[-1] + 0.4], color="black", linestyle=":",
            linewidth=1.6, zorder=4, gid="fair")  # fmt: skip
    for row, (_, backend) in zip(rows, group.iterrows(), strict=True):
        share, least, most = (100 * float(backend[name]) for name in ("share", "least", "most"))
        ax.barh(row, share, BAR_HEIGHT, color=colour, alpha=0.55, edgecolor=colour, linewidth=1.2,
                hatch=choose_hatch(ax, number), gid=str(backend["backend"]))  # fmt: skip
        ax.plot([least, most], [row, row], color="black", linewidth=1.6, marker="|",
                markersize=9, zorder=5, gid=f"{backend['backend']}/runs")  # fmt: skip
        overloaded_s = float(backend["overloaded_s"])
        overload = f", overloaded {format_seconds(overloaded_s)} a run" if overloaded_s > 0 else ""
        inside = most > 72
        ax.annotate(_format_share(share) + overload, (least if inside else most, row),
                    xytext=(-9 if inside else 9, 0), textcoords="offset points", va="center",
                    ha="right" if inside else "left", fontsize="small", zorder=6,
                    bbox={"facecolor": "white", "edgecolor": "none", "alpha": 0.8, "pad": 1.5}
                    )  # fmt: skip


def _format_share(percent: float) -> str:
    return "under 0.1 %" if 0 < percent < 0.1 else f"{short_number(percent)} %"


def load_title(table: pd.DataFrame) -> str:
    """Return a title that names the instance with the most disproportionate load."""
    busiest = table.assign(times=table["share"] / table["fair"]).sort_values("times").iloc[-1]
    if float(busiest["times"]) < 1.1:
        return "The load is shared evenly"
    share = short_number(100 * float(busiest["share"]))
    fair = short_number(100 * float(busiest["fair"]))
    claim = f"{busiest['backend']} gets {share} % of the requests, instead of {fair} %"
    if table["design"].nunique() > 1:
        claim = f"With {busiest['design']}, {claim}"
    return choose_title(
        claim, f"The busiest instance gets {share} % of the requests, instead of {fair} %"
    )


def _footnote(table: pd.DataFrame) -> str:
    is_overloaded = bool(np.any(table["overloaded_s"] > 0))
    overload_note = "" if is_overloaded else " No instance was ever overloaded."
    return (
        f"Bars: mean share. Lines: the range over all runs. Dotted: an even share.{overload_note}"
    )
