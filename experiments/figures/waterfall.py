"""Waterfall chart: yearly downtime by stage of the outage, or by cause."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final, Literal

from sengu.experiments.figures.bars import Bar, draw_bars, frame_bars
from sengu.experiments.figures.labels import point_names, set_footnote, set_heading
from sengu.experiments.figures.palette import DOWN, INK, MUTED
from sengu.experiments.figures.picture import NotDrawable
from sengu.experiments.figures.size import em
from sengu.experiments.figures.style import house_style
from sengu.experiments.results import wording
from sengu.experiments.results.formatting import format_minutes, format_percent
from sengu.experiments.results.metrics import DOWNTIME
from sengu.experiments.spec.phrases import join_words, pluralise

if TYPE_CHECKING:
    import pandas as pd
    from matplotlib.axes import Axes

By = Literal["stage", "cause"]

TOTAL: Final = "total"
_MINUTES: Final = "downtime_min_per_year"
_MOST_PARTS: Final = 6
_MOST_PARTS_OF_MANY: Final = 3
"""The parts that have a row of their own, with up to two designs and with more."""


def plot_waterfall(
    parts: pd.DataFrame, ax: Axes, *, by: By = "stage", sample: str = "", grow: bool = False
) -> Axes:
    """Draw yearly downtime as steps that add up to the total, a bar for each design in each row.

    Stages are in the order of an outage, causes by size. The smallest parts share one row.

    Args:
        parts: from `downtime_by_stage` or `downtime_by_cause`.
        ax: where to draw; returned.
        by: the column that names the parts.
        sample: the subtitle: what was simulated.
        grow: enlarge the figure if the bars need it.

    Raises:
        NotDrawable: without rows.
    """
    if parts.empty:
        raise NotDrawable(f"no downtime by {by} to draw")
    parts = parts.assign(point=point_names(parts), part=parts[by].map(_part_name))
    points = {str(name): rows for name, rows in parts.groupby("point", sort=False)}
    shown = _shown_parts(parts, by)
    others = pluralise(parts["part"].nunique() - len(shown), f"other {by}")
    names = [*shown, *[others] * (len(shown) < parts["part"].nunique()), TOTAL]
    steps = [_steps(rows, names, is_alone=len(points) == 1) for rows in points.values()]
    rows = dict(zip(names, zip(*steps, strict=True), strict=True))
    with house_style(em(ax)):
        frame_bars(ax, rows, [*points], DOWNTIME.title)
        set_heading(ax, _title(points), sample)
        set_footnote(ax, "Yearly means; the bars of a design add up to its total.")
        draw_bars(ax, rows, grow=grow)
    return ax


def _part_name(part: str) -> str:
    return wording.STAGES.get(part) or wording.cause_words(part)


def _shown_parts(parts: pd.DataFrame, by: By) -> list[str]:
    """The parts with the largest share of any design's downtime, in drawing order."""
    shares = parts[_MINUTES] / parts.groupby("point")[_MINUTES].transform("sum")
    largest = shares.groupby(parts["part"]).max().sort_values(ascending=False, kind="stable")
    most = _MOST_PARTS if parts["point"].nunique() <= 2 else _MOST_PARTS_OF_MANY
    # A single remaining part needs no "other" row.
    shown = [*map(str, largest.index[: most + (len(largest) == most + 1)])]
    if by == "cause":
        return shown
    order = [*wording.STAGES.values(), *shown]
    return sorted(shown, key=order.index)


def _steps(rows: pd.DataFrame, names: list[str], *, is_alone: bool) -> list[Bar]:
    """The bars of one design: each starts where the previous one ends, and the total is last."""
    bars, start = [], 0.0
    for name in names[:-1]:
        is_rest = name not in {*rows["part"]} and name == names[-2]
        own = rows[~rows["part"].isin(names)] if is_rest else rows[rows["part"] == name]
        minutes = float(own[_MINUTES].sum())
        label = format_minutes(minutes) + " (rough)" * bool(own["thin"].all())
        if is_alone and not is_rest:
            label = str(own["said"].iloc[0]) or label
        colour = DOWN if minutes == rows[_MINUTES].max() else MUTED
        bars.append(Bar(start, minutes, label if minutes else "none seen", colour))
        start += minutes
    return [*bars, Bar(0.0, start, str(rows["whole"].iloc[0]), INK)]


def _title(points: dict[str, pd.DataFrame]) -> str:
    """The largest part of each design's downtime; "so far" unless its lead is significant."""
    designs_by_part: dict[str, list[str]] = {}
    for name, rows in points.items():
        largest = rows.sort_values(_MINUTES).iloc[-1]
        share = format_percent(largest[_MINUTES] / rows[_MINUTES].sum())
        designs_by_part.setdefault(largest["part"], []).append(f"{share} with {name}")
    is_significant = all(rows["leads"].any() for rows in points.values())
    lead = f"Largest part of the downtime{'' if is_significant else ' so far'}"
    if len(points) > 2:
        return f"{lead}: {join_words([*designs_by_part], 'or')}"
    parts = (f"{part} ({', '.join(shares)})" for part, shares in designs_by_part.items())
    return f"{lead}: {'; '.join(parts)}"
