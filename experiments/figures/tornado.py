"""Tornado chart: the effect of varying one parameter at a time between a low and a high value."""

import math
from collections.abc import Hashable, Iterator, Mapping
from typing import Final, NamedTuple

import numpy as np
lazy import pandas as pd
lazy from matplotlib.axes import Axes

from sengu.experiments.estimate.analysis.sweep.metrics import name_briefly
from sengu.experiments.figures.bars import fit_rows
from sengu.experiments.figures.labels import (
    apply_layout,
    choose_title,
    set_footnote,
    set_heading,
)
from sengu.experiments.figures.palette import BASELINE, INK
from sengu.experiments.figures.panel_unit import PanelUnit
from sengu.experiments.figures.picture import NotDrawable
from sengu.experiments.figures.size import em
from sengu.experiments.figures.style import figure_style, harm_colour
from sengu.experiments.figures.text_size import space_px, wrap_name
from sengu.experiments.phrases import abbreviate, capitalise_first
from sengu.experiments.results.metrics import ESTIMATED, SPLIT_BRAIN_RISK
from sengu.experiments.text.parameter_names import name_distinctly

MAX_BARS: Final = 12
BAR_HEIGHT: Final = 0.29
ROW_EMS: Final = 3.6
"""The height of a row, including its wrapped name, in ems."""
COLUMNS: Final = ("parameter", "low", "high", "at_low", "at_high", "base", "metric")
"""The required columns: the parameter, its two values, and the metric at each and at baseline."""

_ENDS: Final = ("low", "high")
"""The two values of a parameter. A column such as at_low_high is the upper bound of at_low."""


class _EffectSize(NamedTuple):
    """The bounds of the absolute change that a parameter causes, at 95 % confidence.

    ``at_least`` is 0 if the change is not significant.
    """

    at_least: float
    at_most: float


def plot_tornado(
    sensitivity: pd.DataFrame, ax: Axes, *, source: str = "", grow: bool = False
) -> Axes:
    """Draw two bars for each parameter, from the baseline to its low and its high value.

    The widest bar is on top. Parameters beyond `MAX_BARS` are omitted, and a footnote gives their
    number. If the table has at_low_low, at_low_high, at_high_low and at_high_high, these 95 %
    intervals are drawn as whiskers. If it also has the differences (`effects_to_frame`), the title
    names the most important parameter.

    Args:
        sensitivity: a table with the columns `COLUMNS` and a single metric.
        ax: the axes to draw on, which are also returned.
        source: what was simulated, for the footnote.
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
    metric = next(
        metric
        for metric in (*ESTIMATED, SPLIT_BRAIN_RISK)
        if metric.number == table["metric"].iloc[0]
    )
    base = float(table["base"].iloc[0])
    unit = PanelUnit.fit(metric, [base, *table["at_low"], *table["at_high"]])

    with figure_style(em(ax)):
        _set_limits(ax, top_rows, base)
        for row, effect in enumerate(top_rows.to_dict("records")):
            for end in _ENDS:
                _draw_bar(ax, row, base, effect, end, unit)
        _draw_baseline(ax, base, unit)

        names = [wrap_name(name, ax, 34) for name in name_distinctly(top_rows["parameter"])]
        ax.set_yticks(range(len(top_rows)), names)
        ax.set_ylim(len(top_rows) - 0.4, -0.6)
        ax.tick_params(axis="y", length=0, labelsize=em(ax))
        ax.spines["left"].set_visible(False)
        ax.set_ylabel(unit.heading)
        for row in range(0, len(top_rows), 2):  # Bands lead from each name to its bars.
            ax.axhspan(row - 0.5, row + 0.5, color=BASELINE, alpha=0.12, linewidth=0, zorder=0)

        set_heading(ax, tornado_title(table, unit))
        set_footnote(ax, *_list_notes(table), source=source)
        if grow:
            fit_rows(ax, ROW_EMS)
        _make_room_for_labels(ax)
        unit.set_ticks(ax.xaxis)
        unit.label_ticks(ax.xaxis, [x * unit.amounts.factor for x in ax.get_xticks() if x >= 0])
    return ax


def sort_by_width(sensitivity: pd.DataFrame) -> pd.DataFrame:
    """Sort the rows by the width of their bars, including the baseline, widest first."""
    ends = sensitivity[["at_low", "at_high", "base"]].astype(float)
    width = ends.max(axis=1) - ends.min(axis=1)
    order = width.sort_values(ascending=False, kind="stable").index
    return sensitivity.loc[order].reset_index(drop=True)


def _set_limits(ax: Axes, top_rows: pd.DataFrame, base: float) -> None:
    """Fit the x-axis to the baseline, the bars and their confidence intervals."""
    wanted = ("at_low", "at_low_low", "at_low_high", "at_high", "at_high_low", "at_high_high")
    columns = [column for column in wanted if column in top_rows.columns]
    values = top_rows[columns].to_numpy(dtype=float)
    low = min(base, float(np.nanmin(values)))
    high = max(base, float(np.nanmax(values)))

    span = high - low
    if span == 0:
        span = abs(base) or 1.0
    margin = 0.02 * span
    ax.set_xlim(low - margin, high + margin)


def _make_room_for_labels(ax: Axes) -> None:
    """Widen the x-axis by the width of the longest label on each side."""
    apply_layout(ax)

    # A label on the left of its bar is aligned to the right, and vice versa.
    left_share = _measure_labels(ax, alignment="right")
    right_share = _measure_labels(ax, alignment="left")

    low, high = ax.get_xlim()
    new_span = (high - low) / (1 - (left_share + right_share))
    ax.set_xlim(low - left_share * new_span, high + right_share * new_span)


def _measure_labels(ax: Axes, alignment: str) -> float:
    """Return the width of the longest value with this alignment, as a limited share of the axes."""
    widths_px = [
        label.get_window_extent().width + 2 * space_px(ax)
        for label in ax.texts
        if label.get_gid() == "value" and label.get_horizontalalignment() == alignment
    ]
    share: float = max(widths_px, default=0.0) / ax.bbox.width
    return min(0.4, share)


def _draw_baseline(ax: Axes, base: float, unit: PanelUnit) -> None:
    ax.axvline(base, color="black", linewidth=1.6, gid="base")
    ax.annotate(
        f"baseline: {unit.text(base)}",
        (base, 1),
        xytext=(0, 4),
        xycoords=("data", "axes fraction"),
        textcoords="offset points",
        ha="center",
        va="bottom",
        fontsize="small",
    )


def _draw_bar(
    ax: Axes, row: int, base: float, effect: Mapping[Hashable, object], end: str, unit: PanelUnit
) -> None:
    """Draw the bar for one end of a parameter's range, labelled with that value."""
    value = float(str(effect[f"at_{end}"]))
    middle = row + (-0.22 if end == "low" else 0.18)
    colour = harm_colour(str(effect["metric"])) if value > base else BASELINE
    gid = f"{effect['parameter']}/{end}"
    ax.barh(middle, value - base, BAR_HEIGHT, left=base, color=colour, gid=gid)

    bounds = [effect.get(f"at_{end}_low"), effect.get(f"at_{end}_high")]
    known = [bound for bound in bounds if isinstance(bound, float) and not math.isnan(bound)]
    if len(known) == 2:
        y = middle + BAR_HEIGHT / 2 + 0.045
        ax.plot(known, [y, y], color=INK, linewidth=0.1 * em(ax), gid=f"{gid}/interval")

    is_left = value < base or (value == base and end == "low")
    gap = (-0.5 if is_left else 0.5) * em(ax)
    ax.annotate(
        f"{unit.text(value)} at {abbreviate(str(effect[end]), 24)}",
        (value, middle),
        xytext=(gap, 0),
        textcoords="offset points",
        ha="right" if is_left else "left",
        va="center",
        in_layout=False,
        gid="value",
    )


def tornado_title(table: pd.DataFrame, unit: PanelUnit) -> str:
    """Return a title that names the most important significant parameter and its effect.

    The ``table`` must be sorted by `sort_by_width`.
    """
    metric = name_briefly(unit.metric)
    description = f"{capitalise_first(metric)} at the low and high value of each parameter"
    if table.empty or "low_less_base" not in table.columns:
        return description

    # The widest bar may be noise, so name the widest significant one.
    sizes = {str(row["parameter"]): _bound_effect(row) for row in table.to_dict("records")}
    significant = [parameter for parameter, size in sizes.items() if size.at_least > 0]
    if not significant:
        return f"No parameter has a clear effect on {metric} in this sample"
    widest = significant[0]
    others = [parameter for parameter in sizes if parameter != widest]

    row = table[table["parameter"] == widest].iloc[0]
    means = [float(row[column]) for column in ("at_low", "at_high", "base")]
    span = unit.range(min(means), max(means))
    if unit.metric.is_per_year:
        span += " a year"
    name = name_distinctly([widest, *others])[0]

    exceeds_others = all(sizes[other].at_most < sizes[widest].at_least for other in others)
    if others and exceeds_others:
        claim = f"{name} matters most"
        return choose_title(
            f"{claim}: {metric} goes from {span}", f"{claim} for {metric}", description
        )
    return choose_title(f"{name} moves {metric} from {span}", description)


def _bound_effect(effect: Mapping[Hashable, object]) -> _EffectSize:
    """Return the bounds of the larger of a parameter's two differences from the baseline."""
    at_least = 0.0
    at_most = 0.0
    for end in _ENDS:
        cells = [effect[f"{end}_less_base_low"], effect[f"{end}_less_base_high"]]
        bounds = np.array(cells, dtype=float)
        if not np.isfinite(bounds).all():
            # A difference that is zero in every year has no bounds.
            continue

        low, high = bounds
        is_significant = low > 0 or high < 0
        if is_significant:
            at_least = max(at_least, min(abs(low), abs(high)))
        at_most = max(at_most, abs(low), abs(high))
    return _EffectSize(at_least=at_least, at_most=at_most)


def _list_notes(table: pd.DataFrame) -> Iterator[str]:
    if len(table) > MAX_BARS:
        yield f"Omitted: {len(table) - MAX_BARS} smaller effects."
    yield "Each bar changes one parameter; grey is better."
    if "at_low_low" in table.columns:
        yield "Thin lines: 95 % CI."
