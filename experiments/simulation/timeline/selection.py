"""Select and merge lanes when a timeline has too many."""

from collections.abc import Collection, Iterable, Mapping, Sequence
from typing import Final, NamedTuple

from sengu.experiments.simulation.timeline.collector import Collector
from sengu.experiments.simulation.timeline.lanes import SPLIT_BRAIN_LANE
from sengu.experiments.simulation.timeline.states import STATES
from sengu.models.application.application import Application
from sengu.models.base.spec.host_ranges import format_host_range
from sengu.models.base.system import HEALTHY_STYLES
from sengu.sim.clock import NS_PER_S
lazy from sengu.experiments.simulation.timeline.marks import MarkedEvent

MAX_LANES: Final = 12
"""With more lanes than this, uneventful ones are omitted."""

MAX_LANES_WITH_PARTITIONS: Final = 14
"""With more lanes than this, a partition is shown only on the host lane that has its mark."""


class LaneInterval(NamedTuple):
    """One interval of a lane in one state."""

    lane: str
    kind: str
    state: str
    start_ns: int
    end_ns: int


def clip_rows(collector: Collector, start_ns: int, end_ns: int) -> dict[str, list[LaneInterval]]:
    """Return the bars of each lane, clipped to a time range, with the lanes in drawing order."""
    rows = {}
    for lane in collector.lanes:
        kind = collector.kinds[lane]
        rows[lane] = [
            LaneInterval(lane, kind, state, max(start, start_ns), min(end, end_ns))
            for state, start, end in collector.bars(lane)
            if end > start_ns and start < end_ns
        ]
    return rows


def select_rows(
    rows: Mapping[str, list[LaneInterval]], groups: Mapping[str, str], marked: Collection[str]
) -> list[LaneInterval]:
    """Return the bars of the lanes to show, in drawing order. The ``marked`` lanes always stay.

    If there are too many lanes, uneventful ones are dropped, and then hosts that duplicate an
    earlier host. The lanes of one group are shown together or not at all.
    """
    lanes = [lane for lane in rows if lane != SPLIT_BRAIN_LANE or is_eventful(rows[lane])]

    if len(lanes) > MAX_LANES:
        eventful = {
            groups.get(lane, lane) for lane in lanes if lane in marked or is_eventful(rows[lane])
        }
        lanes = [lane for lane in lanes if groups.get(lane, lane) in eventful]
    if len(lanes) > MAX_LANES:
        lanes = _drop_duplicate_hosts(lanes, rows, marked)
    if len(lanes) > MAX_LANES_WITH_PARTITIONS:
        lanes = [lane for lane in lanes if lane in marked or not _is_only_partitioned(rows[lane])]

    return [*rows[lane] for lane in lanes]


def is_eventful(rows: Sequence[LaneInterval]) -> bool:
    """Return whether a lane changes its state, is unhealthy, or is that of the users."""
    is_users = any(row.kind == "class" for row in rows)
    changes_state = len({row.state for row in rows}) > 1
    is_healthy = all(STATES[row.kind].get(row.state) in HEALTHY_STYLES for row in rows)
    return is_users or changes_state or not is_healthy


def _drop_duplicate_hosts(
    lanes: Sequence[str], rows: Mapping[str, list[LaneInterval]], marked: Collection[str]
) -> list[str]:
    """Drop the lanes of unmarked hosts whose history equals that of an earlier host."""
    seen: set[tuple[object, ...]] = set()
    distinct = []
    for lane in lanes:
        shape = tuple((row.state, row.start_ns, row.end_ns) for row in rows[lane])
        if rows[lane] and rows[lane][0].kind == "host":
            if shape in seen and lane not in marked:
                continue
            seen.add(shape)
        distinct.append(lane)
    return distinct


def _is_only_partitioned(rows: Sequence[LaneInterval]) -> bool:
    """Return whether a lane is a host that is healthy apart from a partial partition."""
    return all(row.kind == "host" and row.state in ("up", "cut") for row in rows)


MIN_MERGED: Final = 3
"""The minimum number of instances that are merged into one lane."""

TOLERANCE_NS: Final = NS_PER_S
"""State changes within this tolerance count as simultaneous; clients retry at different times."""


def merge_identical_lanes(
    rows: Mapping[str, list[LaneInterval]],
    marks: Iterable[MarkedEvent],
    applications: Mapping[str, Sequence[Application]],
) -> tuple[dict[str, list[LaneInterval]], list[MarkedEvent], dict[str, str]]:
    """Merge the lanes of an application's instances that have the same history.

    Of simultaneous identical marks on merged lanes, only the first is kept. Returns the rows, the
    marks, and the new name of each merged lane.
    """
    marks = [*marks]
    labels = {lane: {mark.label for mark in marks if mark.lane == lane} for lane in rows}

    merged_names: dict[str, str] = {}
    for name, instances in applications.items():
        lanes = [instance.process.path for instance in instances]
        for group in _group_equal(lanes, rows, labels):
            if len(group) >= MIN_MERGED:
                hosts = format_host_range(lane.partition("@")[2] for lane in group)
                merged_names |= dict.fromkeys(group, f"{name} on {hosts}")

    merged: dict[str, list[LaneInterval]] = {}
    for lane, lane_rows in rows.items():
        merged_lane = merged_names.get(lane, lane)
        merged.setdefault(merged_lane, [row._replace(lane=merged_lane) for row in lane_rows])

    return merged, _merge_marks(marks, merged_names), merged_names


def _merge_marks(
    marks: Iterable[MarkedEvent], merged_names: Mapping[str, str]
) -> list[MarkedEvent]:
    """Move marks to their merged lanes, and drop the simultaneous duplicates there."""
    kept = []
    seen = set()
    for mark in marks:
        if mark.lane not in merged_names:
            kept.append(mark)
            continue

        lane = merged_names[mark.lane]
        key = lane, mark.label, mark.time_ns // TOLERANCE_NS
        if key not in seen:
            seen.add(key)
            kept.append(mark._replace(lane=lane))
    return kept


def _group_equal(
    lanes: Iterable[str], rows: Mapping[str, list[LaneInterval]], labels: Mapping[str, set[str]]
) -> list[list[str]]:
    """Group the lanes that have the same history and the same marks."""
    groups: list[list[str]] = []
    for lane in lanes:
        for group in groups:
            first = group[0]
            if labels[first] == labels[lane] and _is_same_history(rows[first], rows[lane]):
                group.append(lane)
                break
        else:
            groups.append([lane])
    return groups


def _is_same_history(first: Sequence[LaneInterval], other: Sequence[LaneInterval]) -> bool:
    if [row.state for row in first] != [row.state for row in other]:
        return False
    return all(
        abs(row.start_ns - other_row.start_ns) <= TOLERANCE_NS
        for row, other_row in zip(first, other, strict=True)
    )
