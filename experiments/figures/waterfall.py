"""A harm by cause, fault or stage: a waterfall for one design, stacked bars for several.

A *part* is the harm of one of those, and its *key* is that in `Breakdown.parts`. The
small parts are drawn together, as the *rest*.
"""

from collections.abc import Mapping, Sequence
from typing import Any, Final, Literal, NamedTuple

lazy from matplotlib.axes import Axes
lazy from matplotlib.patches import Patch

from sengu.experiments.figures.bars import Bar, choose_hatch, draw_bars, fit_rows, set_up_bar_axes
from sengu.experiments.figures.cause_names import PartNames, label_part
from sengu.experiments.figures.labels import (
    SECONDARY_TEXT,
    add_legend_below,
    apply_layout,
    set_footnote,
    set_heading,
)
from sengu.experiments.figures.palette import BASELINE, INK, SPLIT_BRAIN, WHITE, text_colour, tint
from sengu.experiments.figures.panel_unit import ROUGH_NOTE, PanelUnit
from sengu.experiments.figures.picture import NotDrawable
from sengu.experiments.figures.point_names import NamedPoint, add_parameter, explain_signs
from sengu.experiments.figures.size import SMALL, em, em_px
from sengu.experiments.figures.style import figure_style, harm_colour
from sengu.experiments.figures.text_size import fit_xlim_to_labels, space_px, text_width_px
from sengu.experiments.figures.waterfall_title import compose_waterfall_title, sum_parts
from sengu.experiments.results import wording
from sengu.experiments.results.metrics import DOWNTIME, Metric
lazy from sengu.experiments.estimate.analysis.breakdown import Breakdown

By = Literal["stage", "cause", "fault"]

TOTAL: Final = "total"

_MAX_STEPS: Final = 5
_MIN_STEP_SHARE: Final = 0.03
"""Heuristic: the number of parts in a waterfall, and their least share; the others are merged."""

_TINTS: Final = (1.0, 0.25, 0.55)
"""The strength of the harm's colour in each part of a stacked bar; neighbours differ most.

The first is for the part that the title names.
"""

_UNNAMED_TINT: Final = 0.45
"""The strength of that colour in the steps of a waterfall that the title does not name."""

_MIN_STACKED_SHARE: Final = 0.05
"""Heuristic: a part of a stacked bar has at least this share of the longest bar."""

_MAX_NAMED_BARS: Final = 4
"""Heuristic: more bars leave the names of their parts to the legend."""

_ROW_EMS: Final = 3.9
_MAX_BAR_EMS: Final = 5.0
_GAP_EMS: Final = 1.5
"""The least height of a row, the greatest of its stacked bar, and the room for values below it."""


class _Segment(NamedTuple):
    """A part of a design's bar, or the sum of its small parts; ``label`` is its rounded value."""

    name: str
    start: float
    length: float
    label: str


class _Total(NamedTuple):
    """The end of a stacked bar, and the texts of its estimate and its confidence interval."""

    end: float
    label: str
    bounds: str


class _Fill(NamedTuple):
    colour: str
    hatch: str | None


def plot_waterfall(
    points: Sequence[tuple[NamedPoint, Breakdown]],
    ax: Axes,
    *,
    metric: Metric = DOWNTIME,
    by: By = "stage",
    names: PartNames = frozendict(),
    source: str = "",
    grow: bool = False,
) -> Axes:
    """Draw the few large parts of each design's harm, and the rest in grey.

    Stages appear in the order in which they occur during an outage. Causes are sorted by size.

    Args:
        points: each design, with its result of `split_metric`.
        ax: the axes to draw on, which are also returned.
        metric, by: the harm, and the kind of its parts.
        names: the causes in words, by their keys.
        source: what was simulated, for the footnote.
        grow: enlarge the figure if the bars need it.

    Raises:
        NotDrawable: if no design has any of the harm.
    """
    breakdowns = {point.signed_name: breakdown for point, breakdown in points}
    if not any(breakdown.parts for breakdown in breakdowns.values()):
        raise NotDrawable(f"no {metric.name} by {by} to draw")

    unit = PanelUnit.fit(metric, (breakdown.total.estimate for breakdown in breakdowns.values()))
    keys = _select_parts(breakdowns)
    fatal = [point.signed_name for point, _ in points if point.stays_down]
    title = compose_waterfall_title(breakdowns, keys, metric, by, names, fatal)

    title_keys_first = sorted(keys, key=lambda key: key not in title.keys)
    if by == "stage":
        keys = sorted(keys, key=[*wording.STAGES, *keys].index)
    else:
        keys = title_keys_first  # Bars are easiest to compare where they start together.
    rest = f"other {by}s"
    drawn = {key: label_part(key, names) for key in keys}
    stacks = {name: _stack(breakdown, drawn, rest, unit) for name, breakdown in breakdowns.items()}

    named = [point for point, _ in points]
    notes = [explain_signs(named), "Ranges: 95 % CI."]
    if any(_has_rough_value(breakdown, keys) for breakdown in breakdowns.values()):
        notes.append(ROUGH_NOTE)

    with figure_style(em(ax)):
        if len(breakdowns) == 1:
            (name,) = breakdowns
            stressed = [label_part(key, names) for key in title.keys or keys]
            rows = _list_steps(stacks[name], breakdowns[name], rest, unit, stressed)

            set_up_bar_axes(ax, rows, f"{unit.heading}: {name}")
            set_heading(ax, title.text)
            set_footnote(ax, *notes, source=source)
            draw_bars(ax, rows, grow=grow)
        else:
            labels = [point.label() for point in named]
            set_up_bar_axes(ax, labels, add_parameter(unit.heading, named))
            set_heading(ax, title.text)

            fills = _choose_fills(ax, {key: drawn[key] for key in title_keys_first}, rest, metric)
            _add_legend(ax, fills, stacks)
            set_footnote(ax, *notes, source=source)
            _draw_stacks(ax, stacks, breakdowns, fills, unit, grow=grow)
    return ax


def _select_parts(breakdowns: Mapping[str, Breakdown]) -> list[str]:
    """Return the keys of the largest parts of any design, the largest first."""
    largest_total = max(map(sum_parts, breakdowns.values()))
    shares: dict[str, float] = {}
    for breakdown in breakdowns.values():
        for key, part in breakdown.parts.items():
            shares[key] = max(shares.get(key, 0.0), part.mean / largest_total)
    ranked = sorted(shares, key=lambda key: -shares[key])

    is_single = len(breakdowns) == 1
    limit = _MAX_STEPS if is_single else len(_TINTS)
    min_share = _MIN_STEP_SHARE if is_single else _MIN_STACKED_SHARE

    selected = [key for key in ranked[:limit] if shares[key] >= min_share]
    if not selected:
        selected = ranked[:limit]
    if len(ranked) == len(selected) + 1 and len(ranked) <= limit:
        selected = ranked  # A single remaining part is better named than called "other".
    return selected


def _stack(
    breakdown: Breakdown, labels: Mapping[str, str], rest: str, unit: PanelUnit
) -> list[_Segment]:
    """Return a design's segments: one for each key of ``labels`` that it has, and the rest."""
    parts = breakdown.parts
    groups = {label: [parts[key]] for key, label in labels.items() if key in parts}
    small = [part for key, part in parts.items() if key not in labels]
    if small:
        groups[rest] = small

    segments = []
    start = 0.0
    for name, group in groups.items():
        length = sum(part.mean for part in group)
        is_rough = all(part.is_rough for part in group)
        label = unit.approximate(length, is_rough=is_rough)
        segments.append(_Segment(name=name, start=start, length=length, label=label))
        start += length
    return segments


def _has_rough_value(breakdown: Breakdown, keys: Sequence[str]) -> bool:
    """Return whether the total or a drawn part is based on few events."""
    drawn = [breakdown.parts[key] for key in keys if key in breakdown.parts]
    return bool(breakdown.total.thin) or any(part.is_rough for part in drawn)


# One design ---------------------------------------------------------------------------------------


def _list_steps(
    segments: Sequence[_Segment],
    breakdown: Breakdown,
    rest: str,
    unit: PanelUnit,
    stressed: Sequence[str],
) -> dict[str, list[Bar]]:
    """Return a row for each segment, and one for the total. The ``stressed`` names stand out."""
    rows = {}
    for segment in segments:
        colour = harm_colour(unit.metric.number)
        if segment.name == rest:
            colour = BASELINE
        elif segment.name not in stressed:
            colour = tint(colour, _UNNAMED_TINT)
        rows[segment.name] = [Bar(segment.start, segment.length, segment.label, colour)]

    total = breakdown.total
    ends = None
    if total.needed is None and total.low is not None and total.high is not None:
        ends = (total.low, total.high)
    label = unit.estimate(total)
    rows[TOTAL] = [Bar(0.0, total.estimate, label, INK, interval=ends, remark=unit.bounds(total))]
    return rows


# Several designs ----------------------------------------------------------------------------------


def _choose_fills(
    ax: Axes, labels: Mapping[str, str], rest: str, metric: Metric
) -> dict[str, _Fill]:
    """Return a tint of the harm's colour for each part, by its name."""
    fills = {}
    for number, (key, label) in enumerate(labels.items()):
        colour = tint(harm_colour(metric.number), _TINTS[number])
        if key == "split-brain":
            colour = SPLIT_BRAIN
        fills[label] = _Fill(colour, choose_hatch(ax, number))
    return fills | {rest: _Fill(BASELINE, None)}


def _draw_stacks(
    ax: Axes,
    stacks: Mapping[str, Sequence[_Segment]],
    breakdowns: Mapping[str, Breakdown],
    fills: Mapping[str, _Fill],
    unit: PanelUnit,
    *,
    grow: bool,
) -> None:
    """Draw a stacked bar for each design, with the value of each segment and the total."""
    totals = {}
    for design, breakdown in breakdowns.items():
        total = breakdown.total
        totals[design] = _Total(total.estimate, unit.estimate(total), unit.bounds(total))

    ends = [total.end for total in totals.values()]
    widths_px = [
        max(text_width_px(total.label, ax, 1.2, "bold"), text_width_px(total.bounds, ax))
        for total in totals.values()
    ]
    if grow:
        fit_rows(ax, _ROW_EMS)
    apply_layout(ax)
    ax.set_xlim(0, fit_xlim_to_labels(ends, widths_px, ax))

    row_ems = ax.bbox.height / em_px(ax) / len(stacks)
    height = min(_MAX_BAR_EMS, max(row_ems - _GAP_EMS, row_ems / 2)) / row_ems
    for row, (design, stack) in enumerate(stacks.items()):
        for segment in stack:
            fill = fills[segment.name]
            ax.barh(
                row,
                segment.length,
                height,
                left=segment.start,
                color=fill.colour,
                hatch=fill.hatch,
                edgecolor=WHITE,
                linewidth=1,
                gid=f"{segment.name}/{design}",
            )
            if _fits(ax, segment.label, segment):
                _label_segment(ax, segment, row, fill, is_named=len(stacks) <= _MAX_NAMED_BARS)

        narrow = [segment for segment in stack if not _fits(ax, segment.label, segment)]
        _label_below(ax, narrow, fills, y=row + height / 2)
        _label_total(ax, totals[design], row)


def _add_legend(
    ax: Axes, fills: Mapping[str, _Fill], stacks: Mapping[str, Sequence[_Segment]]
) -> None:
    drawn = {segment.name for stack in stacks.values() for segment in stack}
    handles = [
        Patch(facecolor=fill.colour, hatch=fill.hatch, edgecolor=WHITE, label=name)
        for name, fill in fills.items()
        if name in drawn
    ]
    add_legend_below(ax, handles)


def _fits(ax: Axes, text: str, segment: _Segment, size: float = SMALL) -> bool:
    width_px = segment.length * ax.bbox.width / ax.get_xlim()[1]
    return bool(text_width_px(text, ax, size) + 1.5 * space_px(ax) < width_px)


def _label_segment(ax: Axes, segment: _Segment, row: int, fill: _Fill, *, is_named: bool) -> None:
    """Write a segment's value into it, below its name if that fits on one line."""
    lines = [segment.label]
    if is_named and _fits(ax, segment.name, segment):
        lines.insert(0, segment.name)

    is_large = all(_fits(ax, line, segment, size=1.0) for line in lines)
    background = {"facecolor": fill.colour, "linewidth": 0, "pad": 1} if fill.hatch else None
    ax.text(
        segment.start + segment.length / 2,
        row,
        "\n".join(lines),
        ha="center",
        va="center",
        fontsize="medium" if is_large else "small",
        color=text_colour(fill.colour),
        bbox=background,
        in_layout=False,
    )


def _label_below(
    ax: Axes, segments: Sequence[_Segment], fills: Mapping[str, _Fill], y: float
) -> None:
    """Write the values of narrow segments in a line below their bar, each after its colour."""
    if not segments:
        return

    swatch_px = 1.1 * SMALL * em_px(ax)
    widths_px = [swatch_px + text_width_px(each.label, ax) + 2 * space_px(ax) for each in segments]
    per_px = ax.get_xlim()[1] / ax.bbox.width
    x = min(segments[0].start, max(0.0, ax.get_xlim()[1] - sum(widths_px) * per_px))

    style: dict[str, Any] = {"va": "top", "fontsize": "small", "in_layout": False}
    for segment, width_px in zip(segments, widths_px, strict=True):
        ax.text(x, y, "\N{BLACK SQUARE}", color=fills[segment.name].colour, **style)
        ax.text(x + swatch_px * per_px, y, segment.label, color=INK, **style)
        x += width_px * per_px


def _label_total(ax: Axes, total: _Total, row: int) -> None:
    """Write the total at the end of its bar, with its confidence interval below it."""
    gap = 0.5 * em(ax)
    ax.annotate(
        total.label,
        (total.end, row),
        (gap, 0),
        textcoords="offset points",
        va="bottom",
        color=INK,
        weight="bold",
        fontsize="large",
        in_layout=False,
    )
    ax.annotate(
        total.bounds,
        (total.end, row),
        (gap, -0.2 * em(ax)),
        textcoords="offset points",
        va="top",
        color=SECONDARY_TEXT,
        fontsize="small",
        in_layout=False,
    )
