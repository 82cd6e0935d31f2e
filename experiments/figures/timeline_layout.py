"""Layout of a timeline: which lanes are shown, and where the labels of their marks go."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Sequence
from itertools import pairwise
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.figures.labels import space_px, text_width_px
from sengu.experiments.simulation.timeline.states import STATES
from sengu.models.base.system import HEALTHY_STYLES

if TYPE_CHECKING:
    import pandas as pd
    from matplotlib.axes import Axes

USERS_KIND: Final = "class"
HARM_KINDS: Final = (USERS_KIND, "split-brain")
"""The lane kinds that are always shown, on top and in this order."""

Span = tuple[float, float]
"""The start and end of an interval, in the unit of the axis."""

_SHORT_SHARE: Final = 0.1
"""The time axis gets breaks only if outages and split brains cover less than this share of it."""
_MAX_BREAKS: Final = 5

_SERVER_KINDS: Final = ("process", "postgresql", "galera", "group-replication")
_DECISIVE_KINDS: Final = ("monitor", "consul", "etcd", "kubernetes")
"""The kinds whose one lane is a whole service, without which there is no failover."""
_ELECTION_S: Final = 60.0
"""Heuristic: such a service may be unavailable for this long in an election or a restart."""
_MAX_SERVERS: Final = 6
"""The number of data servers that get priority, because their lanes show which one was master."""
_MAX_REPEATS: Final = 4
"""A mark that occurs more often than this in one lane is drawn once, with its count."""


class Mark(NamedTuple):
    """A log event on a lane. ``is_loss`` is true if it reports lost writes."""

    time: float
    text: str
    is_loss: bool = False


class Label(NamedTuple):
    """The position of a mark's label: its time, its line above the bar, and its alignment."""

    time: float
    text: str
    level: int
    is_flipped: bool
    is_loss: bool


def select_lanes(
    intervals: pd.DataFrame, marks: pd.DataFrame, limit: int, named: Sequence[str] = ()
) -> list[str]:
    """Select the ``limit`` most informative lanes: users first, the others in their given order.

    The ``named`` lanes have priority, and old and new masters. Then come the first faulty host,
    the lane with the most marks, a failed lane of `_DECISIVE_KINDS`, and the other data servers.
    The other lane kinds are served round-robin, starting with those unhealthy the longest.
    """
    mark_counts = Counter(marks["lane"])
    dead_hosts = intervals["lane"][(intervals["kind"] == "host") & (intervals["state"] == "down")]
    on_dead_host = tuple(f"@{lane.removeprefix('host ')}" for lane in dead_hosts)
    lanes = []
    masters = set()
    decisive = set()
    for name, rows in intervals.groupby("lane", sort=False):
        kind = str(rows["kind"].iloc[0])
        styles = rows["state"].map(dict(STATES.get(kind, {})))
        lengths_s = rows["end_s"] - rows["start_s"]
        unhealthy_s = float(lengths_s[~styles.isin(HEALTHY_STYLES)].sum())
        failed_s = float(lengths_s[styles.isin(("failed", "frozen"))].sum())
        is_quiet = rows["state"].nunique() == 1 and not unhealthy_s and not mark_counts[name]
        # A monitor or client that dies with its host adds no information.
        is_quiet |= kind not in _SERVER_KINDS and str(name).endswith(on_dead_host)
        if kind in _SERVER_KINDS and not is_quiet and styles.isin(("leading", "doubled")).any():
            masters.add(name)
        if kind in _DECISIVE_KINDS and failed_s > _ELECTION_S:
            decisive.add(name)
        lanes.append((is_quiet, -unhealthy_s, -mark_counts[name], kind, str(name)))
    # Consul logs each member that fails, which says little about the failover.
    monitors = (name for *_, kind, name in lanes if kind not in (*HARM_KINDS, "consul"))
    busiest = max(filter(mark_counts.get, monitors), key=mark_counts.__getitem__, default="")
    decisive.add(busiest)
    kind_counts: Counter[str] = Counter()
    rank = {}
    for is_quiet, *_, kind, name in sorted(lanes, key=lambda lane: lane[:3]):
        kind_counts[kind] += 1
        if kind in HARM_KINDS:
            rank[name] = HARM_KINDS.index(kind) - 3
        elif name in masters:
            rank[name] = -1
        elif kind in _SERVER_KINDS and kind_counts[kind] <= _MAX_SERVERS:
            rank[name] = 1
        elif name in decisive or (kind == "host" and kind_counts[kind] == 1 and not is_quiet):
            rank[name] = 0
        else:
            rank[name] = 1 + kind_counts[kind] + len(lanes) * is_quiet
    ordered = sorted(rank, key=lambda name: (min(rank[name], -1), name not in named, rank[name]))
    selected = ordered[:limit]
    return sorted(
        (name for *_, name in lanes if name in selected), key=lambda name: min(rank[name], -1)
    )


def find_breaks(times: Iterable[float], harms: Sequence[Span]) -> list[Span]:
    """Return the intervals to omit from the time axis, so that short outages remain legible.

    Only long gaps between two of the ``times`` are omitted, and never a part of the ``harms``
    (outages and split brains). A margin remains at each end of a gap, except at the axis limits.
    """
    edges = sorted({*times})
    harm = sum(end - start for start, end in harms)
    if not 0 < harm < _SHORT_SHARE * (edges[-1] - edges[0]):
        return []
    gaps = [gap for gap in pairwise(edges) if not any(a < gap[1] and gap[0] < b for a, b in harms)]
    lengths = sorted((end - start for start, end in gaps), reverse=True)
    longest_shown = max([2 * harm, *lengths[_MAX_BREAKS:]])
    margin = longest_shown / 4
    return [
        (start + margin * (start > edges[0]), end - margin * (end < edges[-1]))
        for start, end in gaps
        if end - start > 1.01 * longest_shown
    ]


def classify_marks(marks: pd.DataFrame) -> pd.DataFrame:
    """Return a copy with the column is_loss, which is true for a mark such as "5 writes lost".

    The public table of marks has only the label to go by, so call this before `merge_repeats`.
    """
    labels = marks["label"].astype(str)
    return marks.assign(is_loss=[label.endswith(" lost") and "write" in label for label in labels])


def merge_repeats(marks: pd.DataFrame) -> pd.DataFrame:
    """Collapse a mark that recurs often in one lane into its first occurrence and a count."""
    if marks.empty:
        return marks
    ordered = marks.sort_values("time_s", kind="stable")
    groups = ordered.groupby(["lane", "label"], sort=False)
    count = groups["time_s"].transform("size")
    is_frequent = count > _MAX_REPEATS
    label = ordered["label"].astype(str)
    label_with_count = label + ", " + count.astype(str) + " times"
    return ordered.assign(label=label.where(~is_frequent, label_with_count))[
        ~is_frequent | (groups.cumcount() == 0)
    ]


def place_labels(marks: Sequence[Mark], ax: Axes, levels: int) -> list[Label]:
    """Assign each mark to the lowest free line, using at most ``levels`` lines.

    Marks that do not fit are omitted. The last mark is placed first, so a stack reads downwards in
    chronological order, and the outcome of a burst of events is never omitted. A label is drawn to
    the right of its tick, or to the left at the right edge. No tick crosses a label.
    """
    placed = []
    starts_px = [float("inf")] * levels
    covered: list[tuple[float, float]] = []
    for time, text, is_loss in sorted(marks, key=lambda mark: mark.time)[::-1]:
        x = float(ax.transData.transform((time, 0))[0])
        width = text_width_px(text, ax) + 2 * space_px(ax)
        is_flipped = x + width > ax.bbox.x1
        left, right = (x - width, x) if is_flipped else (x, x + width)
        level = max((line + 1 for line, start in enumerate(starts_px) if start < right), default=0)
        if level < levels and not any(low < x < high for low, high in covered):
            starts_px[level] = left
            covered.append((left, right))
            placed.append(Label(time, text, level, is_flipped, is_loss))
    return placed
