"""Timeline of one incident, with a lane for the users and for each relevant host or program.

A lane is a bar of states, with marks (log events) above it. Labels are placed in pixels, so the
figure must have its final width.
"""

from collections.abc import Mapping, Sequence
from itertools import chain
from typing import Final, NamedTuple

lazy import pandas as pd
lazy from matplotlib.axes import Axes
lazy from matplotlib.patches import Patch

from sengu.experiments.figures import palette
from sengu.experiments.figures.labels import (
    add_legend_below,
    apply_layout,
    ensure_height,
    set_footnote,
    set_heading,
)
from sengu.experiments.figures.picture import NotDrawable, PlotTarget
from sengu.experiments.figures.size import SMALL, em, figure_dpi, is_print
from sengu.experiments.figures.style import figure_style, state_style
from sengu.experiments.figures.timeline_bars import draw_lane_bars
from sengu.experiments.figures.timeline_breaks import BREAK_NOTE, break_axis, find_breaks
from sengu.experiments.figures.timeline_layout import USERS_KIND, Lane, Span, StateBar, select_lanes
from sengu.experiments.figures.timeline_marks import (
    EventMark,
    Label,
    classify_marks,
    draw_marks,
    merge_repeats,
    place_labels,
)
from sengu.experiments.phrases import abbreviate, join_words, pluralise
from sengu.experiments.results.formatting import format_elapsed
from sengu.experiments.results.metrics import LONG_SPLIT_BRAIN_S
from sengu.experiments.simulation.timeline.record import Timeline
from sengu.experiments.simulation.trials.unserved import name_share, name_users

MAX_ROWS: Final = 8

NO_IMPACT: Final = "no impact on users"

_LINE_EMS: Final = 1.3 * SMALL
"""The height of a line of labels, which is the unit of the y-axis."""

_MIN_LANE_LINES: Final = 1.5
_MAX_LANE_LINES: Final = 3.2
"""The minimum and maximum height of a bar and its gap, in lines of labels."""

_MAX_LEVELS: Final = 9
"""The maximum number of label lines above a bar; a Sentinel failover logs nine events."""


class _TimeUnit(NamedTuple):
    """A unit of the time axis, and the shortest timeline that uses it."""

    name: str
    seconds: int
    min_span_s: int


_UNITS: Final = (
    _TimeUnit("days", seconds=86_400, min_span_s=2 * 86_400),
    _TimeUnit("h", seconds=3600, min_span_s=3 * 3600),
    _TimeUnit("min", seconds=60, min_span_s=600),
    _TimeUnit("s", seconds=1, min_span_s=0),
)


def plot_timeline(
    intervals: pd.DataFrame,
    marks: pd.DataFrame,
    ax: Axes,
    *,
    origin_s: float | None = None,
    title: str = "",
    rows: int = MAX_ROWS,
    grow: bool = False,
    shorten: bool = False,
    named: Sequence[str] = (),
    is_cut_short: bool = False,
    source: str = "",
) -> Axes:
    """Draw the lanes, with the users on top and the length of each outage on its bar.

    Args:
        intervals: the columns lane, kind (a key of `style.STATE_STYLES`), state, start_s and end_s.
            An optional column, share, has the share of the users that an outage affects.
        marks: the columns lane, time_s and label (such as `+switch-master`); may be empty.
        ax: the axes to draw on, which are also returned.
        origin_s: the time of the fault, shown as 0; by default the first start_s.
        title: the title, which should state the result.
        rows: the maximum number of lanes. A footnote counts the omitted ones.
        grow: enlarge the figure if the lanes need it.
        shorten: omit long intervals without events if they would dwarf the outages.
        named: the lanes to prefer, such as those of the programs that caused the harm.
        is_cut_short: a harm that reaches the end continues, so it is not given a length.
        source: the design and the incident, for the footnote.

    Raises NotDrawable if there are no intervals, or if a mark is on a lane that has no intervals.
    """
    if intervals.empty:
        raise NotDrawable("no intervals to draw")
    unknown_lanes = sorted(set(marks["lane"]) - set(intervals["lane"]))
    if unknown_lanes:
        raise NotDrawable(f"marks on lanes without intervals: {', '.join(unknown_lanes)}")

    start_s = float(intervals["start_s"].min())
    end_s = float(intervals["end_s"].max())
    if origin_s is None:
        origin_s = start_s
    unit = next(unit for unit in _UNITS if end_s - start_s >= unit.min_span_s)

    marks = merge_repeats(classify_marks(marks))
    lanes = [
        _build_lane(name, intervals, marks, origin_s, unit.seconds)._replace(
            is_cut_short=is_cut_short
        )
        for name in select_lanes(intervals, marks, rows, named)
    ]
    names = ["users" if lane.kind == USERS_KIND else abbreviate(lane.name) for lane in lanes]
    hidden_lanes = intervals["lane"].nunique() - len(lanes)

    with figure_style(em(ax)):
        ax.set_xlabel(f"time since the fault, {unit.name}")
        ax.set_xlim((start_s - origin_s) / unit.seconds, (end_s - origin_s) / unit.seconds)
        ax.spines["left"].set_visible(False)
        ax.tick_params(axis="y", length=0, pad=8, labelsize=em(ax))
        ax.grid(True, axis="x")
        ax.set_yticks(range(len(lanes)), names)  # The layout needs the width of the names.
        bands = _shorten_axis(ax, lanes, unit.seconds) if shorten else []

        set_heading(ax, title)
        _add_legend(ax, lanes)
        _add_footnote(ax, hidden_lanes, source, has_breaks=bool(bands), has_marks=not marks.empty)
        if grow:
            ensure_height(ax, _min_height_ems(lanes))
        apply_layout(ax)

        middles = _draw_lanes(ax, lanes, bands, unit.seconds)
        ax.set_yticks(middles, names)
    return ax


def _add_footnote(
    ax: Axes, hidden_lanes: int, source: str, *, has_breaks: bool, has_marks: bool
) -> None:
    notes = []
    if has_breaks:
        notes.append(BREAK_NOTE)
    if hidden_lanes:
        notes.append(f"{pluralise(hidden_lanes, 'more row')} not shown.")
    if has_marks:
        notes.append("Log events are labelled where there is room.")
    set_footnote(ax, *notes, source=source)


def _build_lane(
    name: str, intervals: pd.DataFrame, marks: pd.DataFrame, origin_s: float, unit_s: float
) -> Lane:
    """Collect the bars and marks of one lane, with their times in the unit of the axis."""

    def to_axis(time_s: float) -> float:
        return (time_s - origin_s) / unit_s

    interval_rows = intervals[intervals["lane"] == name].to_dict("records")
    bars = [
        StateBar(
            state=row["state"],
            start=to_axis(row["start_s"]),
            end=to_axis(row["end_s"]),
            share=row.get("share", 1.0),
        )
        for row in interval_rows
    ]

    mark_rows = marks[marks["lane"] == name].to_dict("records")
    lane_marks = [
        EventMark(time=to_axis(row["time_s"]), text=row["label"], is_loss=row["is_loss"])
        for row in mark_rows
    ]
    return Lane(name=name, kind=str(interval_rows[0]["kind"]), bars=bars, marks=lane_marks)


def _shorten_axis(ax: Axes, lanes: Sequence[Lane], unit_s: float) -> list[Span]:
    """Omit long intervals without events from the x-axis, and return the bands that mark them."""
    event_times = {0.0}
    harms = []
    for lane in lanes:
        event_times.update(mark.time for mark in lane.marks)
        for bar in lane.bars:
            event_times.update((bar.start, bar.end))
            if lane.is_harmful(bar):
                harms.append((bar.start, bar.end))

    times = sorted(event_times)
    breaks = find_breaks(times, harms)

    # Ticks mark the fault, the first event after each break, and the ends of each harm.
    ticks = [0.0]
    for _, break_end in breaks:
        ticks.append(min(time for time in times if time >= break_end))
    ticks.extend(chain(*harms))
    ticks = [tick for tick in ticks if tick < times[-1]]

    bands = break_axis(ax, breaks, ticks, unit_s)
    if bands:
        ax.set_xlabel("time since the fault")  # Each tick now has its own unit.
    return bands


def _draw_lanes(
    ax: Axes, lanes: Sequence[Lane], bands: Sequence[Span], unit_s: float
) -> list[float]:
    """Draw the lanes with as many lines of labels as fit; return the y position of each bar.

    The y-axis counts lines of labels from the top.
    """
    height_points = ax.bbox.height * 72 / figure_dpi(ax)
    total_lines = height_points / (_LINE_EMS * em(ax))
    ax.set_ylim(total_lines, 0)

    # Allow fewer and fewer lines of labels, until enough height is left for the bars.
    note_lines = sum(_count_lines_below(lane) for lane in lanes)
    for levels in range(_MAX_LEVELS, -1, -1):
        labels_by_lane = [place_labels(lane.marks, ax, levels) for lane in lanes]
        label_lines = sum(_count_lines_above(labels) for labels in labels_by_lane)
        lane_lines = (total_lines - label_lines - note_lines) / len(lanes)
        if lane_lines >= _MIN_LANE_LINES - 1e-6:
            break
    thickness = 0.8 * min(lane_lines, _MAX_LANE_LINES)

    middles = []
    top = 0.0
    for lane, labels in zip(lanes, labels_by_lane, strict=True):
        lines_above = _count_lines_above(labels)
        middle = top + lines_above + lane_lines / 2
        draw_lane_bars(ax, lane, bands, middle=middle, thickness=thickness, unit_s=unit_s)
        draw_marks(ax, labels, bar_top=middle - thickness / 2)

        middles.append(middle)
        top += lines_above + lane_lines + _count_lines_below(lane)
    return middles


def _count_lines_above(labels: Sequence[Label]) -> int:
    return max((label.level + 1 for label in labels), default=0)


def _count_lines_below(lane: Lane) -> int:
    """Return the lines that are reserved below a lane, for the labels of short outages."""
    return 1 if lane.shows_impact else 0


def _min_height_ems(lanes: Sequence[Lane]) -> float:
    """Return the height of the thinnest bars, with one line of labels above those with marks."""
    lines = 0.0
    for lane in lanes:
        lines_above = 1 if lane.marks else 0
        lines += lines_above + _MIN_LANE_LINES + _count_lines_below(lane)
    return _LINE_EMS * lines


def _add_legend(ax: Axes, lanes: Sequence[Lane]) -> None:
    """Add a legend of the state colours that appear in the figure."""
    styles = [state_style(lane.kind, bar.state) for lane in lanes for bar in lane.bars]
    styles_by_fill = {style.face: style for style in styles}

    handles = []
    for meaning, fill in palette.STATE_COLOURS.items():
        if fill not in styles_by_fill:
            continue
        style = styles_by_fill[fill]
        handle = Patch(
            facecolor=fill,
            edgecolor=style.hatch_colour,
            linewidth=0,
            hatch=style.hatch if is_print(ax) else None,
            label=meaning.replace("-", " "),
        )
        handles.append(handle)
    add_legend_below(ax, handles, columns=len(handles))


def draw_timeline(
    timeline: Timeline,
    target: PlotTarget,
    *,
    title: str = "",
    rows: int = MAX_ROWS,
    shorten: bool = False,
    source: str = "",
) -> Axes:
    """Draw a `Timeline` on the axes of ``target``; see `plot_timeline` for the options."""
    return plot_timeline(
        timeline.intervals,
        timeline.marks,
        target.axes(),
        origin_s=timeline.origin_s,
        title=title,
        rows=rows,
        grow=target.is_resizable,
        shorten=shorten,
        named=timeline.named,
        is_cut_short=timeline.is_cut_short,
        source=source,
    )


def harm_title(
    downtime_s: float,
    split_brain_s: float,
    writes_lost: float,
    by_share_s: Mapping[float, float],
    *,
    brief: bool = False,
) -> str:
    """Describe the impact: ``users down for 34 s, split brain for 5 min and 1,000 writes lost``.

    ``by_share_s`` is the downtime of each share of the users, the longest first.
    A short split brain that loses no writes is omitted; it still appears in its lane.
    """
    loses_writes = writes_lost >= 1
    negligible_split_s = 0 if loses_writes else LONG_SPLIT_BRAIN_S

    share = next(iter(by_share_s), 1.0)
    down = f"{name_users(share)} down for"
    if brief:
        down = f"{name_share(share, is_short=True)} of users down" if share < 1 else "down"
    split = "split brain" if brief else "split brain for"

    harms = []
    if downtime_s > 0:
        outage = f"{down} {format_elapsed(downtime_s)}"
        if share < 1 and 1.0 in by_share_s:
            outage += f" (all for {format_elapsed(by_share_s[1.0])})"
        harms.append(outage)
    if split_brain_s > negligible_split_s:
        harms.append(f"{split} {format_elapsed(split_brain_s)}")
    if loses_writes:
        # The count is exact, like the labels in the masters' lanes.
        harms.append(f"{pluralise(round(writes_lost), 'write')} lost")
    return join_words(harms) or NO_IMPACT
