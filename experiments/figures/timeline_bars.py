"""The bars of one lane of a timeline, labelled with their state."""

from collections.abc import Iterator, Sequence
from itertools import chain
from typing import Final, NamedTuple

lazy from matplotlib.axes import Axes

from sengu.experiments.figures.size import is_print
from sengu.experiments.figures.style import NOMINAL, state_style
from sengu.experiments.figures.text_size import space_px, text_width_px
from sengu.experiments.figures.timeline_layout import Lane, Span, StateBar
from sengu.experiments.figures.timeline_marks import LABEL_BACKGROUND
from sengu.experiments.results.formatting import format_elapsed
from sengu.experiments.simulation.trials.unserved import name_outage

_STATE_LABELS: Final = {
    "good": "served",
    "unprotected": "served, unprotected",
    "split-brain": "split brain",
    "none": "",
    "cut": "partitioned",
    "slave": "replica",
    "standby": "replica",
}
"""The states that a bar does not call by their own names."""


class _Note(NamedTuple):
    """A text below a lane, and the time at which it should start. Its detail may be omitted."""

    time: float
    text: str
    detail: str
    colour: str


def draw_lane_bars(
    ax: Axes, lane: Lane, bands: Sequence[Span], *, middle: float, thickness: float, unit_s: float
) -> None:
    """Draw a lane's bars, labelled with their state and, for a harmful one, its duration.

    Harmful bars that are too narrow for a label are summed up below the lane, so that the labels
    add up to the total. One that has not ended gets no duration.

    Args:
        ax: the axes, in their final layout.
        lane: the lane to draw.
        bands: the breaks in the time axis, which labels avoid.
        middle, thickness: the position and the height of the bars on the y-axis.
        unit_s: the unit of the time axis, in seconds.
    """
    labelled_names = set()
    unlabelled_by_name: dict[str, list[StateBar]] = {}
    last_notes = []
    for bar, length_s in zip(lane.bars, _round_lengths_s(lane.bars, unit_s), strict=True):
        left_px, right_px = _widest_part_px(ax, bar, bands)
        width_px = right_px - left_px
        _draw_bar(ax, lane, bar, middle, thickness, is_narrow=width_px < space_px(ax))

        text = name = _name_state(bar)
        weight = "normal"
        if lane.is_harmful(bar):
            text += ", ongoing" if lane.is_ongoing(bar) else f" {format_elapsed(length_s)}"
            weight = "bold"

        if text_width_px(text, ax, weight=weight) + 2 * space_px(ax) <= width_px:
            centre = ax.transData.inverted().transform((left_px + width_px / 2, 0))[0]
            _label_bar(ax, lane, bar, (centre, middle), text, weight)
            labelled_names.add(name)
        elif lane.is_ongoing(bar):
            last_notes.append(_Note(bar.start, text, "", state_style(lane.kind, bar.state).face))
        elif lane.is_harmful(bar):
            unlabelled_by_name.setdefault(name, []).append(bar)

    notes = []
    for name, bars in unlabelled_by_name.items():
        total_s = sum(bar.end - bar.start for bar in bars) * unit_s
        total = f"{name} {format_elapsed(total_s)}"
        text = f"also {total}" if name in labelled_names else total
        detail = f" in {len(bars)} intervals" if len(bars) > 1 else ""
        notes.append(_Note(bars[0].start, text, detail, state_style(lane.kind, bars[0].state).face))
    _draw_notes(ax, notes + last_notes, middle + thickness / 2 + 0.15)


def _round_lengths_s(bars: Sequence[StateBar], unit_s: float) -> Iterator[float]:
    """Yield each bar's length, rounded so that the labels of a state add up to its total."""
    totals_s: dict[str, float] = {}
    for bar in bars:
        length_s = (bar.end - bar.start) * unit_s
        before_s = totals_s.get(bar.state, 0.0)
        totals_s[bar.state] = before_s + length_s
        has_tenths = length_s < 10
        yield length_s if has_tenths else round(before_s + length_s) - round(before_s)


def _name_state(bar: StateBar) -> str:
    return name_outage(bar.share) if bar.share < 1 else _STATE_LABELS.get(bar.state, bar.state)


def _widest_part_px(ax: Axes, bar: StateBar, bands: Sequence[Span]) -> Span:
    """Return the pixel range of the longest part of a bar that is visible between the bands."""
    axis_start, axis_end = ax.get_xlim()
    start = max(bar.start, axis_start)
    end = min(bar.end, axis_end)

    # The edges alternate between the start and the end of a visible part.
    band_edges = [edge for edge in chain(*bands) if start < edge < end]
    edges = [start, *band_edges, end]
    parts = zip(edges[::2], edges[1::2], strict=True)
    part_start, part_end = max(parts, key=lambda part: part[1] - part[0])

    left_px, right_px = ax.transData.transform([(part_start, 0), (part_end, 0)])[:, 0]
    return left_px, right_px


def _draw_bar(
    ax: Axes, lane: Lane, bar: StateBar, middle: float, thickness: float, *, is_narrow: bool
) -> None:
    style = state_style(lane.kind, bar.state)
    hatch = style.hatch if is_print(ax) else ""

    # Narrow and harmful bars are drawn over their neighbours.
    zorder = 1
    if is_narrow:
        zorder += 1
    if lane.is_harmful(bar):
        zorder += 1

    # An outage of some users fills their share of the bar, from its lower edge.
    if bar.share < 1:
        ax.barh(middle, bar.end - bar.start, thickness, left=bar.start, color=NOMINAL.face)

    ax.barh(
        middle + (1 - bar.share) * thickness / 2,
        bar.end - bar.start,
        bar.share * thickness,
        left=bar.start,
        color=style.face,
        hatch=hatch or None,
        # An outline in its own colour keeps a bar of a fraction of a pixel visible.
        edgecolor=style.face if is_narrow else style.hatch_colour,
        linewidth=1.2 if is_narrow else 0.0,
        zorder=zorder,
        gid=f"{lane.name}/{bar.state}",
    )


def _label_bar(
    ax: Axes, lane: Lane, bar: StateBar, centre: tuple[float, float], text: str, weight: str
) -> None:
    style = state_style(lane.kind, bar.state)
    background = None
    if bar.share < 1:
        style = NOMINAL
    if bar.share < 1 or (style.hatch and is_print(ax)):
        background = {"facecolor": style.face, "edgecolor": "none", "pad": 0.5}

    ax.text(
        *centre,
        text,
        ha="center",
        va="center_baseline",
        zorder=4,
        fontsize="small",
        weight=weight,
        color=style.text,
        bbox=background,
    )


def _draw_notes(ax: Axes, notes: Sequence[_Note], y: float) -> None:
    """Draw the notes on one line, each as near to its time as it can be without overlap."""
    gap_px = 2 * space_px(ax)
    line_end_px = ax.bbox.x1 + gap_px

    for texts in ([note.text + note.detail for note in notes], [note.text for note in notes]):
        widths_px = [text_width_px(text, ax, weight="bold") + gap_px for text in texts]
        if ax.bbox.x0 + sum(widths_px) <= line_end_px:
            break

    earliest_px = ax.bbox.x0
    for index, note in enumerate(notes):
        preferred_px = ax.transData.transform((note.time, y))[0]
        latest_px = line_end_px - sum(widths_px[index:])  # The remaining notes must fit too.
        x_px = max(earliest_px, min(preferred_px, latest_px))

        x = ax.transData.inverted().transform((x_px, 0))[0]
        ax.text(
            x,
            y,
            texts[index],
            va="top",
            fontsize="small",
            weight="bold",
            color=note.colour,
            bbox=LABEL_BACKGROUND,
        )
        earliest_px = x_px + widths_px[index]
