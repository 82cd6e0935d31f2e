"""Yearly downtime by stage or cause: a waterfall for one design, stacked bars for several."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final, Literal

from sengu.experiments.figures.bars import (
    Bar,
    Rows,
    choose_hatch,
    draw_bars,
    label_bar,
    set_up_bar_axes,
)
from sengu.experiments.figures.labels import (
    add_legend_below,
    apply_layout,
    ensure_height,
    fit_xlim_to_labels,
    point_names,
    set_footnote,
    set_heading,
    space_px,
    text_width_px,
)
from sengu.experiments.figures.palette import DESIGNS, DOWN, INK, MUTED, text_colour
from sengu.experiments.figures.picture import NotDrawable
from sengu.experiments.figures.size import em
from sengu.experiments.figures.style import figure_style
from sengu.experiments.results import wording
from sengu.experiments.results.formatting import format_minutes, format_percent
from sengu.experiments.spec.phrases import pluralise

if TYPE_CHECKING:
    import pandas as pd
    from matplotlib.axes import Axes

By = Literal["stage", "cause"]

_Styles = dict[str, tuple[str, str | None]]
"""The colour and hatch of each part."""

TOTAL: Final = "total"
_X_LABEL: Final = "mean downtime, min a year"
_MINUTES: Final = "downtime_min_per_year"
_MAX_PARTS: Final = 6
"""The number of parts that are shown separately; the remaining ones are merged."""

_PART_COLOURS: Final = [colour for colour in DESIGNS if colour not in (INK, MUTED)] + [INK]
_MIN_STACKED_SHARE: Final = 0.01
"""The smallest share that is visible in a stacked bar."""

_ROW_EMS: Final = 3.0
"""The height of a design's stacked bar and its gap."""


def plot_waterfall(
    parts: pd.DataFrame, ax: Axes, *, by: By = "stage", sample: str = "", grow: bool = False
) -> Axes:
    """Plot each design's annual downtime, broken down by stage or cause.

    Stages appear in the order in which they occur during an outage. Causes are sorted by size.

    Args:
        parts: the result of `downtime_by_stage` or `downtime_by_cause`. The former documents the
            columns.
        ax: the axes to draw on, which are also returned.
        by: the column that names the parts.
        sample: the subtitle, which describes the sample.
        grow: enlarge the figure if the bars need it.

    Raises:
        NotDrawable: if there are no rows.
    """
    if parts.empty:
        raise NotDrawable(f"no downtime by {by} to draw")
    parts = parts.assign(design_label=point_names(parts), part=parts[by].map(_part_name))
    rows_by_design = {str(name): rows for name, rows in parts.groupby("design_label", sort=False)}
    selected = _select_parts(parts, by)
    others = pluralise(parts["part"].nunique() - len(selected), f"other {by}")
    names = [*selected, *[others] * (len(selected) < parts["part"].nunique())]
    steps = {
        design: _waterfall_bars(rows, names, others) for design, rows in rows_by_design.items()
    }
    with figure_style(em(ax)):
        if len(rows_by_design) == 1:
            (bars,) = steps.values()
            rows = {name: [bar] for name, bar in zip([*names, TOTAL], bars, strict=True)}
            set_up_bar_axes(ax, rows, (), _X_LABEL)
            set_heading(ax, _title(rows_by_design), sample)
            set_footnote(ax)
            draw_bars(ax, rows, grow=grow)
        else:
            colours = dict(zip(selected, _PART_COLOURS, strict=False)) | {others: MUTED}
            styles = {name: (colours[name], choose_hatch(ax, n)) for n, name in enumerate(names)}
            set_up_bar_axes(ax, steps, (), _X_LABEL)
            _add_legend(ax, styles)
            set_heading(ax, _title(rows_by_design), sample)
            set_footnote(ax)
            _draw_stacks(ax, steps, styles, grow=grow)
    return ax


def _add_legend(ax: Axes, styles: _Styles) -> None:
    from matplotlib.patches import Patch

    handles = [
        Patch(facecolor=colour, hatch=hatch, edgecolor="white", label=name)
        for name, (colour, hatch) in styles.items()
    ]
    add_legend_below(ax, handles, columns=4)


def _draw_stacks(ax: Axes, steps: Rows, styles: _Styles, *, grow: bool) -> None:
    """Draw one stacked bar for each design, with labels for its total and its larger parts."""
    if grow:
        ensure_height(ax, _ROW_EMS * len(steps))
    apply_layout(ax)
    totals = [bars[-1] for bars in steps.values()]
    labels = [total.label.replace(" (", "\n(") for total in totals]
    ends, widest = [total.length for total in totals], [max(t.split("\n"), key=len) for t in labels]
    ax.set_xlim(0, fit_xlim_to_labels(ends, widest, max(ends), ax))
    px_per_minute = ax.bbox.width / ax.get_xlim()[1]
    for row, (design, bars) in enumerate(steps.items()):
        for (name, (colour, hatch)), bar in zip(styles.items(), bars[:-1], strict=True):
            ax.barh(row, bar.length, 0.6, left=bar.start, color=colour, hatch=hatch, linewidth=0,
                    edgecolor="white", gid=f"{name}/{design}")  # fmt: skip
            text = format_minutes(bar.length)
            if (
                not hatch
                and text_width_px(text, ax) + 2 * space_px(ax) < bar.length * px_per_minute
            ):
                ax.text(bar.start + bar.length / 2, row, text, ha="center", va="center",
                        fontsize="small", color=text_colour(colour))  # fmt: skip
        label_bar(ax, labels[row], ends[row], row)


def _part_name(part: str) -> str:
    return wording.STAGES.get(part) or wording.cause_label(part)


def _select_parts(parts: pd.DataFrame, by: By) -> list[str]:
    """Return the parts with the largest share of any design's downtime, in drawing order."""
    shares = parts[_MINUTES] / parts.groupby("design_label")[_MINUTES].transform("sum")
    largest = shares.groupby(parts["part"]).max().sort_values(ascending=False, kind="stable")
    if parts["design_label"].nunique() > 1:
        largest = largest[largest >= _MIN_STACKED_SHARE]
    # A single remaining part needs no "other" row.
    selected = [*map(str, largest.index[: _MAX_PARTS + (len(largest) == _MAX_PARTS + 1)])]
    if by == "cause":
        return selected
    order = [*wording.STAGES.values(), *selected]
    return sorted(selected, key=order.index)


def _waterfall_bars(rows: pd.DataFrame, names: list[str], others: str) -> list[Bar]:
    """Return one design's bars: each starts where the previous one ends, and the total is last."""
    bars, start = [], 0.0
    for name in names:
        part_rows = (
            rows[~rows["part"].isin(names)] if name == others else rows[rows["part"] == name]
        )
        minutes = float(part_rows[_MINUTES].sum())
        label = format_minutes(minutes) + " (rough)" * bool(part_rows["is_rough"].all())
        if name != others and not part_rows.empty:
            label = str(part_rows["mean_text"].iloc[0]) or label
        colour = DOWN if minutes == rows[_MINUTES].max() else MUTED
        bars.append(Bar(start, minutes, label, colour))
        start += minutes
    return [*bars, Bar(0.0, start, str(rows["total_text"].iloc[0]), INK)]


def _title(rows_by_design: dict[str, pd.DataFrame]) -> str:
    """Name the largest part of each design's downtime.

    If there are more than two designs, only the one with the most downtime is described.
    """
    totals = {name: rows[_MINUTES].sum() for name, rows in rows_by_design.items()}
    names = [*rows_by_design] if len(rows_by_design) <= 2 else [max(totals, key=totals.__getitem__)]
    shares_by_part: dict[str, list[str]] = {}
    for name in names:
        largest = rows_by_design[name].sort_values(_MINUTES).iloc[-1]
        ratio = largest[_MINUTES] / totals[name]
        share = "over 99 %" if 0.99 < ratio < 1 else format_percent(ratio)
        share += f" with {name}" * (len(rows_by_design) > 1)
        shares_by_part.setdefault(largest["part"], []).append(share)
    is_significant = all(rows_by_design[name]["is_largest"].any() for name in names)
    parts = (f"{part} ({', '.join(shares)})" for part, shares in shares_by_part.items())
    scope = "" if is_significant else " in this sample"
    return f"Largest part of the downtime{scope}: {'; '.join(parts)}"
