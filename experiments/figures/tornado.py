"""Tornado chart: the effect of varying one parameter at a time between a low and a high value."""

from __future__ import annotations

from collections.abc import Hashable, Mapping
from typing import TYPE_CHECKING, Final

import numpy as np

from sengu.experiments.figures.labels import (
    ensure_height,
    format_tick,
    set_footnote,
    set_heading,
    wrap_name,
)
from sengu.experiments.figures.palette import MUTED
from sengu.experiments.figures.parameter_names import name_distinctly
from sengu.experiments.figures.picture import NotDrawable
from sengu.experiments.figures.size import em
from sengu.experiments.figures.style import figure_style, harm_colour
from sengu.experiments.results.wording import choose_formatter, metric_name, metric_title
from sengu.experiments.spec.phrases import capitalise_first

if TYPE_CHECKING:
    import pandas as pd
    from matplotlib.axes import Axes

MAX_BARS: Final = 12
BAR_HEIGHT: Final = 0.62
ROW_EMS: Final = 2.6
"""The height of a row, including its wrapped name, in ems."""
COLUMNS: Final = ("parameter", "low", "high", "at_low", "at_high", "base", "metric")
"""The required columns: the parameter, its two values, and the metric at each and at baseline."""


def plot_tornado(
    sensitivity: pd.DataFrame, ax: Axes, *, sample: str = "", grow: bool = False
) -> Axes:
    """Draw one bar for each parameter, spanning the metric at its low and high values.

    The widest bar is on top. Parameters beyond `MAX_BARS` are omitted, and a footnote gives their
    number. If the table has at_low_low, at_low_high, at_high_low and at_high_high, these 95 %
    intervals are drawn as whiskers. If it also has the differences (`effects_to_frame`), the title
    names the most important parameter.

    Args:
        sensitivity: a table with the columns `COLUMNS` and a single metric.
        ax: the axes to draw on, which are also returned.
        sample: the subtitle, which describes the sample.
        grow: enlarge the figure if the bars need it.

    Raises:
        NotDrawable: if there are no rows, or a column is missing.
    """
    missing = [column for column in COLUMNS if column not in sensitivity.columns]
    if missing:
        raise NotDrawable(f"the sensitivity table lacks the columns {', '.join(missing)}")
    if sensitivity.empty:
        raise NotDrawable("no parameter was varied")
    table = sort_by_width(sensitivity)
    top_rows = table.head(MAX_BARS)
    metric = str(table["metric"].iloc[0])
    base = float(table["base"].iloc[0])
    with figure_style(em(ax)):
        _set_limits(ax, top_rows, base)
        for row, effect in enumerate(top_rows.to_dict("records")):
            for end in ("low", "high"):
                _draw_half_bar(ax, row, base, effect, end)
        ax.axvline(base, color="black", linewidth=1.6, gid="base")
        ax.annotate(f"baseline: {choose_formatter(metric)(base)}", (base, 1), xytext=(0, 4),
                    xycoords=("data", "axes fraction"), textcoords="offset points", ha="center",
                    va="bottom", fontsize="small")  # fmt: skip
        ax.set_yticks(
            range(len(top_rows)),
            [wrap_name(name, ax, 34) for name in name_distinctly(top_rows["parameter"])],
        )
        ax.set_ylim(len(top_rows) - 0.4, -0.6)
        ax.tick_params(axis="y", length=0, labelsize=em(ax))
        ax.spines["left"].set_visible(False)
        ax.set_xlabel(metric_title(metric))
        ax.xaxis.set_major_formatter(lambda value, _: format_tick(value) if value >= 0 else "")
        ax.grid(True, axis="x")
        set_heading(ax, tornado_title(table, metric), sample)
        set_footnote(ax, _footnote(table))
        if grow:
            ensure_height(ax, ROW_EMS * len(top_rows))
    return ax


def sort_by_width(sensitivity: pd.DataFrame) -> pd.DataFrame:
    """Sort the rows by the width of their bars, including the baseline, widest first."""
    ends = sensitivity[["at_low", "at_high", "base"]].astype(float)
    width = ends.max(axis=1) - ends.min(axis=1)
    order = width.sort_values(ascending=False, kind="stable").index
    return sensitivity.loc[order].reset_index(drop=True)


def _set_limits(ax: Axes, top_rows: pd.DataFrame, base: float) -> None:
    names = [f"at_{end}{bound}" for end in ("low", "high") for bound in ("", "_low", "_high")]
    bounds = top_rows[[name for name in names if name in top_rows.columns]].to_numpy(dtype=float)
    low, high = min(base, float(np.nanmin(bounds))), max(base, float(np.nanmax(bounds)))
    margin = 0.16 * (high - low or abs(base) or 1.0)
    ax.set_xlim(low - margin, high + margin)


def _draw_half_bar(
    ax: Axes, row: int, base: float, effect: Mapping[Hashable, object], end: str
) -> None:
    """Draw the half-bar for one end of a parameter's range, labelled with that value."""
    value = float(str(effect[f"at_{end}"]))
    other = float(str(effect["at_high" if end == "low" else "at_low"]))
    # If both ends move the metric in the same direction, each gets half the height.
    same_side = (value - base) * (other - base) > 0
    height = BAR_HEIGHT / 2 if same_side else BAR_HEIGHT
    middle = row + (0.0 if not same_side else -BAR_HEIGHT / 4 if end == "low" else BAR_HEIGHT / 4)
    colour = harm_colour(str(effect["metric"])) if value > base else MUTED
    ax.barh(
        middle, value - base, height, left=base, color=colour, gid=f"{effect['parameter']}/{end}"
    )
    label_x = value
    is_left = value < base or (value == base and end == "low")
    bounds = [effect.get(f"at_{end}_{bound}") for bound in ("low", "high")]
    if all(isinstance(bound, float) and bound == bound for bound in bounds):  # noqa: PLR0124
        ends = [float(str(bound)) for bound in bounds]
        middle += 0.0 if same_side else -0.14 if end == "low" else 0.14
        ax.plot(ends, [middle, middle], color="black", linewidth=1.2, marker="|", markersize=8,
                gid=f"{effect['parameter']}/{end}/interval")  # fmt: skip
        label_x = min(ends) if is_left else max(ends)
    ax.annotate(str(effect[end]), (label_x, middle), xytext=(-7 if is_left else 7, 0),
                textcoords="offset points", ha="right" if is_left else "left", va="center",
                fontsize="small")  # fmt: skip


def tornado_title(table: pd.DataFrame, metric: str) -> str:
    """Return a title that names the most important significant parameter and its effect."""
    effects = {
        str(record["parameter"]): _effect_bounds(record)
        for record in table.to_dict("records")
        if "low_less_base" in table.columns
    }
    name = metric_name(metric)
    if not effects:
        return f"{capitalise_first(name)} at the low and high value of each parameter"
    # The widest bar may be noise, so name the widest significant one.
    first = next((parameter for parameter, (least, _) in effects.items() if least), "")
    others = [parameter for parameter in effects if parameter != first]
    if not first:
        return f"No parameter has a significant effect on {name} in this sample"
    row = table[table["parameter"] == first].iloc[0]
    least, greatest = (
        f"{choose_formatter(metric)(row[f'at_{end}'])} at {row[end]}"
        for end in sorted(("low", "high"), key=lambda end: row[f"at_{end}"])
    )
    most = " most" * all(effects[other][1] < effects[first][0] for other in others)
    parameter = name_distinctly([first, *others])[0]
    return f"{parameter} matters{most}: {name} goes from {least} to {greatest}"


def _effect_bounds(record: Mapping[Hashable, object]) -> tuple[float, float]:
    """Return the bounds of a parameter's effect; an insignificant effect has lower bound 0."""
    lower, upper = 0.0, 0.0
    for end in ("low", "high"):
        bounds = np.array(
            [record[f"{end}_less_base_{side}"] for side in ("low", "high")], dtype=float
        )
        if not np.isfinite(bounds).all():
            # A difference that is zero in every year has no bounds.
            continue
        sizes = sorted(map(abs, bounds))
        lower = max(lower, sizes[0] if bounds[0] > 0 or bounds[1] < 0 else 0.0)
        upper = max(upper, sizes[1])
    return lower, upper


def _footnote(table: pd.DataFrame) -> str:
    omitted = len(table) - MAX_BARS
    omitted_note = f" {omitted} parameters with smaller effects are omitted." if omitted > 0 else ""
    interval_note = " Thin lines: 95 % CI." if "at_low_low" in table.columns else ""
    note = "Each bar changes one parameter to the labelled value; grey marks an improvement."
    return f"{note}{interval_note}{omitted_note}"
