"""Tornado chart: the effect of varying one parameter at a time between a low and a high value."""

from __future__ import annotations

from collections.abc import Hashable, Mapping
from typing import TYPE_CHECKING, Final

import numpy as np

from sengu.experiments.figures.labels import (
    NO_SAMPLE,
    SampleText,
    apply_layout,
    choose_title,
    ensure_height,
    set_footnote,
    set_heading,
    space_px,
    wrap_name,
)
from sengu.experiments.figures.palette import BASELINE, INK
from sengu.experiments.figures.panel_unit import PanelUnit
from sengu.experiments.figures.parameter_names import name_distinctly
from sengu.experiments.figures.picture import NotDrawable
from sengu.experiments.figures.size import em
from sengu.experiments.figures.style import figure_style, harm_colour
from sengu.experiments.results.metrics import ESTIMATED
from sengu.experiments.spec.phrases import capitalise_first
from sengu.experiments.study.analysis.sweep_metrics import name_briefly

if TYPE_CHECKING:
    import pandas as pd
    from matplotlib.axes import Axes

MAX_BARS: Final = 12
BAR_HEIGHT: Final = 0.29
ROW_EMS: Final = 3.6
"""The height of a row, including its wrapped name, in ems."""
COLUMNS: Final = ("parameter", "low", "high", "at_low", "at_high", "base", "metric")
"""The required columns: the parameter, its two values, and the metric at each and at baseline."""


def plot_tornado(
    sensitivity: pd.DataFrame, ax: Axes, *, sample: SampleText = NO_SAMPLE, grow: bool = False
) -> Axes:
    """Draw two bars for each parameter, from the baseline to its low and its high value.

    The widest bar is on top. Parameters beyond `MAX_BARS` are omitted, and a footnote gives their
    number. If the table has at_low_low, at_low_high, at_high_low and at_high_high, these 95 %
    intervals are drawn as whiskers. If it also has the differences (`effects_to_frame`), the title
    names the most important parameter.

    Args:
        sensitivity: a table with the columns `COLUMNS` and a single metric.
        ax: the axes to draw on, which are also returned.
        sample: the texts that describe the sample.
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
    metric = next(each for each in ESTIMATED if each.number == table["metric"].iloc[0])
    base = float(table["base"].iloc[0])
    unit = PanelUnit.fit(metric, [base, *table["at_low"], *table["at_high"]])
    with figure_style(em(ax)):
        _set_limits(ax, top_rows, base)
        for row, effect in enumerate(top_rows.to_dict("records")):
            for end in ("low", "high"):
                _draw_bar(ax, row, base, effect, end, unit)
        ax.axvline(base, color="black", linewidth=1.6, gid="base")
        ax.annotate(f"baseline: {unit.text(base)}", (base, 1), xytext=(0, 4),
                    xycoords=("data", "axes fraction"), textcoords="offset points", ha="center",
                    va="bottom", fontsize="small")  # fmt: skip
        ax.set_yticks(
            range(len(top_rows)),
            [wrap_name(name, ax, 34) for name in name_distinctly(top_rows["parameter"])],
        )
        ax.set_ylim(len(top_rows) - 0.4, -0.6)
        ax.tick_params(axis="y", length=0, labelsize=em(ax))
        ax.spines["left"].set_visible(False)
        ax.set(ylabel=unit.heading, xticks=[])
        ax.spines["bottom"].set_visible(False)
        set_heading(ax, tornado_title(table, unit), sample.condition)
        set_footnote(ax, f"{_footnote(table)} {sample.size}".strip())
        if grow:
            ensure_height(ax, ROW_EMS * len(top_rows))
        _make_room_for_labels(ax)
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
    margin = 0.02 * (high - low or abs(base) or 1.0)
    ax.set_xlim(low - margin, high + margin)


def _make_room_for_labels(ax: Axes) -> None:
    """Widen the x-axis by the width of the longest label on each side."""
    apply_layout(ax)
    shares = {"left": 0.0, "right": 0.0}
    for label in ax.texts:
        if (side := label.get_horizontalalignment()) in shares and label.get_gid() == "value":
            width_px = label.get_window_extent().width + 2 * space_px(ax)
            shares[side] = min(0.4, max(shares[side], width_px / ax.bbox.width))
    low, high = ax.get_xlim()
    span = (high - low) / (1 - sum(shares.values()))
    ax.set_xlim(low - shares["right"] * span, high + shares["left"] * span)


def _draw_bar(
    ax: Axes, row: int, base: float, effect: Mapping[Hashable, object], end: str, unit: PanelUnit
) -> None:
    """Draw the bar for one end of a parameter's range, labelled with that value."""
    value = float(str(effect[f"at_{end}"]))
    middle = row + (-0.22 if end == "low" else 0.18)
    colour = harm_colour(str(effect["metric"])) if value > base else BASELINE
    ax.barh(
        middle,
        value - base,
        BAR_HEIGHT,
        left=base,
        color=colour,
        gid=f"{effect['parameter']}/{end}",
    )
    is_left = value < base or (value == base and end == "low")
    bounds = [effect.get(f"at_{end}_{bound}") for bound in ("low", "high")]
    if all(isinstance(bound, float) and bound == bound for bound in bounds):  # noqa: PLR0124
        ends = [float(str(bound)) for bound in bounds]
        y = middle + BAR_HEIGHT / 2 + 0.045
        ax.plot(ends, [y, y], color=INK, linewidth=0.1 * em(ax),
                gid=f"{effect['parameter']}/{end}/interval")  # fmt: skip
    gap = (-0.5 if is_left else 0.5) * em(ax)
    ax.annotate(f"{unit.text(value)} at {effect[end]}", (value, middle), xytext=(gap, 0),
                textcoords="offset points", ha="right" if is_left else "left", va="center",
                in_layout=False, gid="value")  # fmt: skip


def tornado_title(table: pd.DataFrame, unit: PanelUnit) -> str:
    """Return a title that names the most important significant parameter and its effect."""
    effects = {
        str(record["parameter"]): _effect_bounds(record)
        for record in table.to_dict("records")
        if "low_less_base" in table.columns
    }
    name = name_briefly(unit.metric)
    description = f"{capitalise_first(name)} at the low and high value of each parameter"
    if not effects:
        return description
    # The widest bar may be noise, so name the widest significant one.
    first = next((parameter for parameter, (least, _) in effects.items() if least), "")
    others = [parameter for parameter in effects if parameter != first]
    if not first:
        return f"No parameter has a clear effect on {name} in this sample"
    row = table[table["parameter"] == first].iloc[0]
    means = [float(row[column]) for column in ("at_low", "at_high", "base")]
    span = f"{unit.range(min(means), max(means))} a year"
    parameter = name_distinctly([first, *others])[0]
    if others and all(effects[other][1] < effects[first][0] for other in others):
        claim = f"{parameter} matters most"
        return choose_title(f"{claim}: {name} goes from {span}", f"{claim} for {name}", description)
    return choose_title(f"{parameter} moves {name} from {span}", description)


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
    note = "Each bar changes one parameter; grey marks an improvement."
    return f"{note}{interval_note}{omitted_note}"
