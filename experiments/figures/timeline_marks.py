"""The marks of a timeline: log events, drawn as labelled ticks above the bar of their lane."""

import math
from collections.abc import Sequence
from typing import Final, NamedTuple

lazy import pandas as pd
lazy from matplotlib.axes import Axes

from sengu.experiments.figures import palette
from sengu.experiments.figures.text_size import space_px, text_width_px
from sengu.experiments.simulation.timeline.lanes import CLASS_LANE
from sengu.experiments.simulation.timeline.marks import ATTEMPT

LABEL_BACKGROUND: Final = {"facecolor": palette.WHITE, "edgecolor": "none", "pad": 0}
"""The box behind a label, which keeps it legible on a hatched band."""

_MAX_REPEATS: Final = 4
"""A mark that occurs more often than this in one lane is drawn once, with its count."""


class EventMark(NamedTuple):
    """A log event on a lane. ``is_loss`` is true if it reports lost writes."""

    time: float
    text: str
    is_loss: bool = False


class Label(NamedTuple):
    """A mark with the position of its text.

    Attributes:
        level: its line above the bar; 0 is the lowest.
        is_flipped: whether the text is on the left of its tick.
    """

    time: float
    text: str
    level: int
    is_flipped: bool
    is_loss: bool


def classify_marks(marks: pd.DataFrame) -> pd.DataFrame:
    """Return a copy with the column is_loss, which is true for a mark such as "5 writes lost".

    The public table of marks has only the label to go by, so call this before `merge_repeats`.
    """
    labels = marks["label"].astype(str)
    return marks.assign(is_loss=[label.endswith(" lost") and "write" in label for label in labels])


def merge_repeats(marks: pd.DataFrame) -> pd.DataFrame:
    """Collapse a mark that recurs often in one lane into its first occurrence and a count.

    The operator's marks, in the users' lane, are never repeated. Of several attempts, the last is
    drawn, since it may have ended the outage.
    """
    if marks.empty:
        return marks

    ordered = marks.sort_values("time_s", kind="stable")
    repeats = ordered.groupby(["lane", "label"], sort=False)
    count = repeats["time_s"].transform("size")
    is_frequent = count > _MAX_REPEATS
    is_drawn_once = is_frequent | (ordered["lane"] == CLASS_LANE)

    label = ordered["label"].astype(str)
    label_with_count = label + ", " + count.astype(str) + " times"
    relabelled = ordered.assign(label=label.mask(is_frequent, label_with_count))

    drawn_index = (count - 1).where(label == ATTEMPT, 0)
    return relabelled[(repeats.cumcount() == drawn_index) | ~is_drawn_once]


def place_labels(marks: Sequence[EventMark], ax: Axes, levels: int) -> list[Label]:
    """Assign each mark to the lowest free line, using at most ``levels`` lines.

    Marks that do not fit are omitted. The last mark is placed first, so a stack reads downwards in
    chronological order, and the outcome of a burst of events is never omitted. A label is drawn to
    the right of its tick, or to the left at the right edge. No tick crosses a label.
    """
    labels = []
    line_starts_px = [math.inf] * levels  # The left edge of the last label on each line.
    covered_px: list[tuple[float, float]] = []

    for mark in reversed(sorted(marks, key=lambda mark: mark.time)):
        tick_px = float(ax.transData.transform((mark.time, 0))[0])
        width_px = text_width_px(mark.text, ax) + 2 * space_px(ax)
        is_flipped = tick_px + width_px > ax.bbox.x1
        left_px = tick_px - width_px if is_flipped else tick_px
        right_px = tick_px if is_flipped else tick_px + width_px

        blocked = [line for line, start_px in enumerate(line_starts_px) if start_px < right_px]
        level = max(blocked) + 1 if blocked else 0
        crosses_label = any(start_px < tick_px < end_px for start_px, end_px in covered_px)
        if level >= levels or crosses_label:
            continue

        line_starts_px[level] = left_px
        covered_px.append((left_px, right_px))
        label = Label(
            time=mark.time, text=mark.text, level=level, is_flipped=is_flipped, is_loss=mark.is_loss
        )
        labels.append(label)
    return labels


def draw_marks(ax: Axes, labels: Sequence[Label], bar_top: float) -> None:
    """Draw each label with a tick down to the bar. The y-axis counts lines from the top."""
    for label in labels:
        colour = palette.LOST_WRITES if label.is_loss else palette.INK
        y = bar_top - label.level

        ax.plot([label.time, label.time], [bar_top, y - 0.7], color=colour, linewidth=1.0)
        ax.annotate(
            label.text,
            (label.time, y),
            xytext=(-3 if label.is_flipped else 3, 1),
            textcoords="offset points",
            ha="right" if label.is_flipped else "left",
            va="bottom",
            fontsize="small",
            color=colour,
            in_layout=False,
            bbox=LABEL_BACKGROUND,
        )
