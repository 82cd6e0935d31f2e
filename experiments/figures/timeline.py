"""Timeline of one incident, with a lane for the users and for each relevant host or program.

A lane is a bar of states, with marks (log events) above it. Labels are placed in pixels, so the
figure must have its final width.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from itertools import chain
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.figures import palette
from sengu.experiments.figures.labels import (
    add_legend_below,
    apply_layout,
    ensure_height,
    set_footnote,
    set_heading,
    space_px,
    text_width_px,
)
from sengu.experiments.figures.picture import NotDrawable, Picture, PlotTarget, to_picture
from sengu.experiments.figures.size import SMALL, em, figure_dpi, is_print
from sengu.experiments.figures.style import figure_style, state_style
from sengu.experiments.figures.timeline_breaks import BREAK_NOTE, break_axis
from sengu.experiments.figures.timeline_layout import (
    HARM_KINDS,
    USERS_KIND,
    Label,
    Mark,
    Span,
    classify_marks,
    find_breaks,
    merge_repeats,
    place_labels,
    select_lanes,
)
from sengu.experiments.results.formatting import format_elapsed, short_number
from sengu.experiments.results.metrics import LONG_SPLIT_BRAIN_S
from sengu.experiments.simulation.timeline.timeline import Timeline, record_timeline
from sengu.experiments.simulation.trials.harm import harm_of
from sengu.experiments.simulation.trials.trial import TrialConfig
from sengu.experiments.spec.phrases import capitalise_first, join_words, pluralise
from sengu.sim.clock import format_duration, to_seconds

if TYPE_CHECKING:
    import pandas as pd
    from matplotlib.axes import Axes

MAX_ROWS: Final = 8

_UNITS: Final = ((2 * 86_400, 86_400, "days"), (3 * 3600, 3600, "h"), (600, 60, "min"), (0, 1, "s"))
"""The axis units, as (minimum span of the timeline in seconds, seconds per unit, name)."""

_LINE_EMS: Final = 1.3 * SMALL
_LANE_LINES: Final = 1.5
_MAX_LANE_LINES: Final = 3.2
"""The minimum and maximum height of a bar and its gap, in lines of labels."""
_MAX_LEVELS: Final = 9
"""The maximum number of label lines above a bar; a Sentinel failover logs nine events."""

_BACKGROUND: Final = {"facecolor": palette.WHITE, "edgecolor": "none", "pad": 0}
"""The box behind a label, which keeps it legible on a hatched band."""

_HARMFUL_STATES: Final = ("down", "split-brain", "degraded")
_STATE_LABELS: Final = {
    "good": "served",
    "unprotected": "served, unprotected",
    "split-brain": "split brain",
    "none": "",
    "cut": "partitioned",
    "slave": "replica",
    "standby": "replica",
}


_Bar = tuple[str, float, float]


class _Lane(NamedTuple):
    """A lane with its bars as (state, start, end) and its marks, in the unit of the axis."""

    name: str
    kind: str
    bars: list[_Bar]
    marks: list[Mark]


def plot_timeline(
    intervals: pd.DataFrame,
    marks: pd.DataFrame,
    ax: Axes,
    *,
    origin_s: float | None = None,
    title: str = "",
    subtitle: str = "",
    rows: int = MAX_ROWS,
    grow: bool = False,
    shorten: bool = False,
    named: Sequence[str] = (),
) -> Axes:
    """Draw the lanes, with the users on top and the length of each outage on its bar.

    Args:
        intervals: the columns lane, kind (a key of `style.STATE_STYLES`), state, start_s and end_s.
        marks: the columns lane, time_s and label (such as `+switch-master`); may be empty.
        ax: the axes to draw on, which are also returned.
        origin_s: the time of the fault, shown as 0; by default the first start_s.
        title: the title, which should state the result.
        subtitle: a description of the incident.
        rows: the maximum number of lanes. A footnote counts the omitted ones.
        grow: enlarge the figure if the lanes need it.
        shorten: omit long intervals without events if they would dwarf the outages.
        named: the lanes to prefer, such as those of the programs that caused the harm.

    Raises NotDrawable if there are no intervals, or if a mark is on a lane that has no intervals.
    """
    if intervals.empty:
        raise NotDrawable("no intervals to draw")
    if unknown := sorted(set(marks["lane"]) - set(intervals["lane"])):
        raise NotDrawable(f"marks on lanes without intervals: {', '.join(unknown)}")
    start_s, end_s = float(intervals["start_s"].min()), float(intervals["end_s"].max())
    origin_s = start_s if origin_s is None else origin_s
    unit_s, unit = next((size, name) for min_s, size, name in _UNITS if end_s - start_s >= min_s)
    marks = merge_repeats(classify_marks(marks))
    lanes = [
        _build_lane(name, intervals, marks, origin_s, unit_s)
        for name in select_lanes(intervals, marks, rows, named)
    ]
    names = ["users" if lane.kind == USERS_KIND else lane.name for lane in lanes]
    with figure_style(em(ax)):
        ax.set_xlabel(f"time since the fault, {unit}")
        ax.set_xlim((start_s - origin_s) / unit_s, (end_s - origin_s) / unit_s)
        ax.spines["left"].set_visible(False)
        ax.tick_params(axis="y", length=0, pad=8, labelsize=em(ax))
        ax.grid(True, axis="x")
        ax.set_yticks(range(len(lanes)), names)
        bands = _shorten_axis(ax, lanes, unit_s) if shorten else []
        set_heading(ax, title, subtitle)
        _add_legend(ax, lanes)
        hidden_lanes = intervals["lane"].nunique() - len(lanes)
        _add_footnote(ax, hidden_lanes, has_breaks=bool(bands), has_marks=not marks.empty)
        if grow:
            ensure_height(ax, _min_height_ems(lanes))
        apply_layout(ax)
        ax.set_yticks(_draw_lanes(ax, lanes, bands, unit_s), names)
    return ax


def _add_footnote(ax: Axes, hidden_lanes: int, *, has_breaks: bool, has_marks: bool) -> None:
    notes = []
    if has_breaks:
        notes.append(BREAK_NOTE)
    if hidden_lanes:
        notes.append(f"{pluralise(hidden_lanes, 'more row')} not shown.")
    if has_marks:
        notes.append("Log events are labelled where there is room.")
    set_footnote(ax, " ".join(notes))


def _build_lane(
    name: str, intervals: pd.DataFrame, marks: pd.DataFrame, origin_s: float, unit_s: float
) -> _Lane:
    rows, lane_marks = intervals[intervals["lane"] == name], marks[marks["lane"] == name]
    starts, ends = ((rows[column] - origin_s) / unit_s for column in ("start_s", "end_s"))
    times = (lane_marks["time_s"] - origin_s) / unit_s
    bars = [*zip(rows["state"], starts, ends, strict=True)]
    events = zip(times, lane_marks["label"], lane_marks["is_loss"], strict=True)
    return _Lane(name, str(rows["kind"].iloc[0]), bars, [Mark(*event) for event in events])


def _harm_bars(lane: _Lane) -> list[_Bar]:
    return [bar for bar in lane.bars if lane.kind in HARM_KINDS and bar[0] in _HARMFUL_STATES]


def _shorten_axis(ax: Axes, lanes: Sequence[_Lane], unit_s: float) -> list[Span]:
    """Omit long intervals without events from the x-axis, and return the bands that mark them."""
    harms = [(start, end) for lane in lanes for _, start, end in _harm_bars(lane)]
    times = [time for lane in lanes for _, *edges in lane.bars for time in edges]
    times = sorted({0.0, *times, *(mark.time for lane in lanes for mark in lane.marks)})
    breaks = find_breaks(times, harms)
    after_breaks = [next(time for time in times if time >= end) for _, end in breaks]
    ticks = [time for time in (0.0, *after_breaks, *chain(*harms)) if time < times[-1]]
    if bands := break_axis(ax, breaks, ticks, unit_s):
        ax.set_xlabel("time since the fault")
    return bands


def _draw_lanes(
    ax: Axes, lanes: Sequence[_Lane], bands: Sequence[Span], unit_s: float
) -> list[float]:
    """Draw the lanes with as many lines of labels as fit; return the y position of each bar.

    The y-axis counts lines of labels from the top.
    """
    height = ax.bbox.height * 72 / figure_dpi(ax) / (_LINE_EMS * em(ax))
    ax.set_ylim(height, 0)
    for levels in range(_MAX_LEVELS, -1, -1):
        labels = [place_labels(lane.marks, ax, levels) for lane in lanes]
        lines = [
            max((label.level + 1 for label in lane_labels), default=0) for lane_labels in labels
        ]
        # One line below the users' and the split-brain lane is reserved for labels of short
        # outages.
        lane_lines = (height - sum(lines) - _count_harm_lanes(lanes)) / len(lanes)
        if lane_lines >= _LANE_LINES - 1e-6:
            break
    thickness = 0.8 * min(lane_lines, _MAX_LANE_LINES)
    middles, y = [], 0.0
    for lane, lane_labels, lines_above in zip(lanes, labels, lines, strict=True):
        middles.append(y + lines_above + lane_lines / 2)
        _draw_bars(ax, lane, bands, middles[-1], thickness, unit_s)
        _draw_marks(ax, lane_labels, middles[-1] - thickness / 2)
        y += lines_above + lane_lines + (lane.kind in HARM_KINDS)
    return middles


def _min_height_ems(lanes: Sequence[_Lane]) -> float:
    lines = sum(_LANE_LINES + bool(lane.marks) for lane in lanes)
    return _LINE_EMS * (_count_harm_lanes(lanes) + lines)


def _count_harm_lanes(lanes: Sequence[_Lane]) -> int:
    return sum(lane.kind in HARM_KINDS for lane in lanes)


def _draw_bars(
    ax: Axes, lane: _Lane, bands: Sequence[Span], middle: float, thickness: float, unit_s: float
) -> None:
    """Draw a lane's bars, labelled with their state and, for an outage, its duration."""
    outages = _harm_bars(lane)
    labelled, unlabelled = set[str](), dict[str, list[Span]]()
    for bar in lane.bars:
        state, start, end = bar
        left_px, right_px = _widest_part_px(ax, (start, end), bands)
        style, width_px = state_style(lane.kind, state), right_px - left_px
        hatch = style.hatch if is_print(ax) else ""
        # An outline in its own colour keeps a bar of a fraction of a pixel visible.
        is_narrow = width_px < space_px(ax)
        ax.barh(middle, end - start, thickness, left=start, color=style.face, hatch=hatch or None,
                edgecolor=style.face if is_narrow else style.hatch_colour,
                linewidth=1.2 * is_narrow, zorder=1 + is_narrow + (bar in outages),
                gid=f"{lane.name}/{state}")  # fmt: skip
        text, weight = _STATE_LABELS.get(state, state), "bold" if bar in outages else "normal"
        if bar in outages:
            text += f" {format_elapsed((end - start) * unit_s)}"
        if text_width_px(text, ax, weight=weight) + 2 * space_px(ax) <= width_px:
            background = (
                {"facecolor": style.face, "edgecolor": "none", "pad": 0.5} if hatch else None
            )
            centre = ax.transData.inverted().transform((left_px + width_px / 2, 0))[0]
            ax.text(centre, middle, text, ha="center", va="center_baseline", zorder=4,
                    fontsize="small", weight=weight, color=style.text, bbox=background)  # fmt: skip
            labelled.add(state)
        elif bar in outages:
            unlabelled.setdefault(state, []).append((start, end))
    totals = [
        (
            spans[0][0],
            "also " * (state in labelled) + _describe_total(state, spans, unit_s),
            state_style(lane.kind, state).face,
        )
        for state, spans in unlabelled.items()
    ]
    _label_below(ax, totals, middle + thickness / 2 + 0.15)


def _widest_part_px(ax: Axes, bar: Span, bands: Sequence[Span]) -> Span:
    """Return the pixel range of the longest part of a bar that is visible between the bands."""
    left, right = ax.get_xlim()
    start, end = max(bar[0], left), min(bar[1], right)
    edges = [start, *(edge for edge in chain(*bands) if start < edge < end), end]
    start, end = max(zip(edges[::2], edges[1::2], strict=True), key=lambda part: part[1] - part[0])
    left_px, right_px = ax.transData.transform([(start, 0), (end, 0)])[:, 0]
    return left_px, right_px


def _describe_total(state: str, spans: Sequence[Span], unit_s: float) -> str:
    """Describe the outages that are too narrow for their own labels."""
    total = format_elapsed(sum(end - start for start, end in spans) * unit_s)
    count = f" in {len(spans)} intervals" * (len(spans) > 1)
    return f"{_STATE_LABELS.get(state, state)} {total}{count}"


def _label_below(ax: Axes, labels: Sequence[tuple[float, str, str]], y: float) -> None:
    """Draw the (time, text, colour) labels on one line, shifting them so that none overlap."""
    right_px = ax.bbox.x1 + 2 * space_px(ax)
    widths_px = [text_width_px(text, ax, weight="bold") + 2 * space_px(ax) for _, text, _ in labels]
    x_px = ax.bbox.x0
    for number, (time, text, colour) in enumerate(labels):
        preferred_px = ax.transData.transform((time, y))[0]
        x_px = max(x_px, min(preferred_px, right_px - sum(widths_px[number:])))
        x = ax.transData.inverted().transform((x_px, 0))[0]
        ax.text(x, y, text, va="top", fontsize="small", weight="bold", color=colour,
                bbox=_BACKGROUND)  # fmt: skip
        x_px += widths_px[number]


def _draw_marks(ax: Axes, labels: Sequence[Label], bar_top: float) -> None:
    for label in labels:
        colour, y = palette.LOST_WRITES if label.is_loss else palette.INK, bar_top - label.level
        ax.plot([label.time] * 2, [bar_top, y - 0.7], color=colour, linewidth=1.0)
        ax.annotate(label.text, (label.time, y), xytext=(-3 if label.is_flipped else 3, 1),
                    textcoords="offset points", ha="right" if label.is_flipped else "left",
                    va="bottom", fontsize="small", color=colour, in_layout=False,
                    bbox=_BACKGROUND)  # fmt: skip


def _add_legend(ax: Axes, lanes: Sequence[_Lane]) -> None:
    """Add a legend of the state colours that appear in the figure."""
    from matplotlib.patches import Patch

    styles = [state_style(lane.kind, state) for lane in lanes for state, _, _ in lane.bars]
    by_fill = {style.face: style for style in styles}
    handles = [
        Patch(facecolor=fill, edgecolor=style.hatch_colour, linewidth=0,
              hatch=style.hatch if is_print(ax) else None, label=meaning.replace("-", " "))
        for meaning, fill in palette.STATE_COLOURS.items()
        if (style := by_fill.get(fill))
    ]  # fmt: skip
    add_legend_below(ax, handles, columns=len(handles))


def draw_timeline(
    timeline: Timeline,
    target: PlotTarget,
    *,
    title: str = "",
    subtitle: str = "",
    rows: int = MAX_ROWS,
    shorten: bool = False,
) -> Axes:
    """Draw a `Timeline` on the axes of ``target``; see `plot_timeline` for the options."""
    return plot_timeline(timeline.intervals, timeline.marks, target.axes(), title=title,
                         origin_s=timeline.origin_s, subtitle=subtitle, rows=rows,
                         grow=target.is_resizable, shorten=shorten,
                         named=timeline.named)  # fmt: skip


def harm_title(down_s: float, split_brain_s: float, writes_lost: float) -> str:
    """Describe the impact: ``users down for 34 s, split brain for 5 min and 1,000 writes lost``.

    A short split brain that loses no writes is omitted; it still appears in its lane.
    """
    is_harmful = split_brain_s > (0 if writes_lost >= 1 else LONG_SPLIT_BRAIN_S)
    lost = short_number(writes_lost, 2 if writes_lost >= 10 else 1)
    harms = {
        f"users down for {format_elapsed(down_s)}": down_s > 0,
        f"split brain for {format_elapsed(split_brain_s)}": is_harmful,
        f"{lost} write{'s' * (writes_lost >= 1.5)} lost": writes_lost >= 1,
    }
    return join_words([harm for harm, occurs in harms.items() if occurs]) or "no impact on users"


def draw_trial(
    config: TrialConfig, design_title: str, target: PlotTarget, rows: int = MAX_ROWS
) -> Picture:
    """Run a trial and draw its timeline, titled with its impact and its faults."""
    trial, timeline = record_timeline(config)
    seconds, lost = trial.class_seconds(), sum(harm.lost for harm in harm_of(trial))
    title = capitalise_first(harm_title(trial.unserved_s, seconds.get("split-brain", 0.0), lost))
    if trial.world.service.availability_class in ("down", "split-brain"):
        title += "; not recovered when the trial ends"
    from_fault = replace(timeline, origin_s=to_seconds(trial.fault_ns))
    subtitle = f"{design_title}: {_describe_faults(config)}"
    ax = draw_timeline(from_fault, target, title=title, subtitle=subtitle, rows=rows, shorten=True)
    return to_picture(ax, subtitle)


def _describe_faults(config: TrialConfig) -> str:
    """Describe the faults of a trial, in the syntax of ``--fault``."""
    return "; ".join(
        f"{fault.kind} {fault.target} at {format_duration(fault.at_ns)}"
        + (f" for {format_duration(fault.lasts_ns)}" if fault.lasts_ns else "")
        for fault in config.faults
    )
