"""Plot the load distribution over the instances of an application."""

from collections.abc import Iterator, Sequence
from typing import Final

import numpy as np
lazy import pandas as pd
lazy from matplotlib.axes import Axes

from sengu.experiments.figures.bars import choose_hatch, fit_rows
from sengu.experiments.figures.labels import choose_title, set_footnote, set_heading
from sengu.experiments.figures.picture import NotDrawable
from sengu.experiments.figures.sample_text import describe_sample
from sengu.experiments.figures.size import em
from sengu.experiments.figures.style import figure_style, series_style
from sengu.experiments.phrases import abbreviate
from sengu.experiments.results.formatting import format_seconds, short_number

BAR_HEIGHT: Final = 0.6
_ROW_EMS: Final = 1.4

_GROUP_KEYS: Final = ("design", "profile", "application")
"""The columns that identify a group of bars: the instances of one application."""

_UNEVEN_FROM_RATIO: Final = 1.1
"""The load is uneven if an instance receives this multiple of an even share."""

_LABEL_LEFT_FROM_PERCENT: Final = 72
"""A whisker that ends beyond this has its label on the left."""


def plot_loads(
    loads: pd.DataFrame,
    ax: Axes,
    *,
    seed: int | None = None,
    period: str = "year",
    grow: bool = False,
) -> Axes:
    """Draw the share of an application's requests that each instance received.

    A bar is the share over all finished runs, and its whisker spans the minimum and maximum of any
    run. The dotted line marks an even share.

    Args:
        loads: rows of `results.LOADS`.
        ax: the axes to draw on, which are also returned.
        seed: the seed of the study, for the footnote.
        period: the word for one run, "year" or "run".
        grow: enlarge the figure if the bars need it.

    Raises:
        NotDrawable: if there are no rows, because no application is called by another.
    """
    if loads.empty:
        raise NotDrawable("no application is called by another, so there is no load to plot")
    table = aggregate_loads(loads)
    has_profiles = table["profile"].nunique() > 1
    positions = _row_positions(table)
    position_of = dict(zip(table.index, positions, strict=True))

    with figure_style(em(ax)):
        ax.set_ylim(max(positions) + 0.7, -1.0)
        ax.set_xlim(0, 101)
        ax.set_yticks(positions, map(abbreviate, table["backend"]), fontsize=em(ax))

        groups = table.groupby(list(_GROUP_KEYS), sort=False)
        for number, ((design, profile, application), group) in enumerate(groups):
            name = f"{design}, {profile}" if has_profiles else design
            ys = [position_of[index] for index in group.index]
            _draw_group(ax, f"{abbreviate(str(name), 50)}: {application}", group, ys, number)

        ax.tick_params(axis="y", length=0)
        ax.spines["left"].set_visible(False)
        ax.set_ylabel("Share of the requests, %")
        ax.xaxis.set_major_formatter(lambda value, _: f"{value:g} %")
        ax.grid(True, axis="x")

        counts = loads.groupby(["design", "profile"])["replication"].nunique()
        source = describe_sample(list(counts), period, list(loads["profile"]), seed)
        set_heading(ax, load_title(table))
        set_footnote(ax, *_list_notes(table), source=source)
        if grow:
            fit_rows(ax, _ROW_EMS)
    return ax


def aggregate_loads(loads: pd.DataFrame) -> pd.DataFrame:
    """Aggregate the loads into one row for each backend.

    Columns: design, profile, application, backend, requests, share (of all requests), least and
    most (the extreme shares in runs with requests), fair (an even share), overloaded_s (mean per
    run).
    """
    keys = list(_GROUP_KEYS)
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
    positions = []
    y = 0.0
    previous_group = None
    for group in zip(table["design"], table["profile"], table["application"], strict=True):
        if previous_group is not None and group != previous_group:
            y += 1.0
        positions.append(y)
        y += 1.0
        previous_group = group
    return positions


def _draw_group(
    ax: Axes, title: str, group: pd.DataFrame, ys: Sequence[float], number: int
) -> None:
    """Draw the heading of one application, the line of an even share, and a bar per instance."""
    ax.text(0, ys[0] - 0.42, title, va="bottom", in_layout=False)

    even_percent = 100 * float(group["fair"].iloc[0])
    ax.plot(
        [even_percent, even_percent],
        [ys[0] - 0.4, ys[-1] + 0.4],
        color="black",
        linestyle=":",
        linewidth=1.6,
        zorder=4,
        gid="fair",
    )

    for y, (_, instance) in zip(ys, group.iterrows(), strict=True):
        _draw_instance(ax, instance, y, number)


def _draw_instance(ax: Axes, instance: pd.Series, y: float, group_number: int) -> None:
    """Draw the bar, the whisker and the label of one row of `aggregate_loads`."""
    colour, _ = series_style(group_number)
    percent = 100 * float(instance["share"])
    least = 100 * float(instance["least"])
    most = 100 * float(instance["most"])

    ax.barh(
        y,
        percent,
        BAR_HEIGHT,
        color=colour,
        alpha=0.55,
        edgecolor=colour,
        linewidth=1.2,
        hatch=choose_hatch(ax, group_number),
        gid=str(instance["backend"]),
    )
    ax.plot(
        [least, most],
        [y, y],
        color="black",
        linewidth=1.6,
        marker="|",
        markersize=9,
        zorder=5,
        gid=f"{instance['backend']}/runs",
    )

    label = _format_share(percent)
    overloaded_s = float(instance["overloaded_s"])
    if overloaded_s > 0:
        label += f", overloaded {format_seconds(overloaded_s)} a run"

    is_left = most > _LABEL_LEFT_FROM_PERCENT
    ax.annotate(
        label,
        (least if is_left else most, y),
        xytext=(-9 if is_left else 9, 0),
        textcoords="offset points",
        va="center",
        ha="right" if is_left else "left",
        fontsize="small",
        zorder=6,
        bbox={"facecolor": "white", "edgecolor": "none", "alpha": 0.8, "pad": 1.5},
    )


def _format_share(percent: float) -> str:
    return "under 0.1 %" if 0 < percent < 0.1 else f"{short_number(percent)} %"


def load_title(table: pd.DataFrame) -> str:
    """Return a title that names the instance with the most disproportionate load."""
    with_ratios = table.assign(ratio=table["share"] / table["fair"])
    busiest = with_ratios.sort_values("ratio").iloc[-1]
    if float(busiest["ratio"]) < _UNEVEN_FROM_RATIO:
        return "The load is shared evenly"

    share = short_number(100 * float(busiest["share"]))
    fair = short_number(100 * float(busiest["fair"]))
    claim = f"{busiest['backend']} gets {share} % of the requests, instead of {fair} %"
    if table["design"].nunique() > 1:
        claim = f"With {busiest['design']}, {claim}"
    return choose_title(
        claim, f"The busiest instance gets {share} % of the requests, instead of {fair} %"
    )


def _list_notes(table: pd.DataFrame) -> Iterator[str]:
    yield "Bars: mean share. Lines: the range over all runs. Dotted: an even share."
    if not np.any(table["overloaded_s"] > 0):
        yield "No instance was ever overloaded."
