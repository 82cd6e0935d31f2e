"""Build the tables behind an incident's timeline: state intervals and marks.

Their columns are those of :func:`sengu.experiments.figures.timeline.plot_timeline`.
"""

from collections.abc import Sequence
from dataclasses import replace

lazy import pandas as pd

from sengu.experiments.simulation.timeline.collector import Collector
from sengu.experiments.simulation.timeline.lanes import CLASS_LANE, SPLIT_BRAIN_LANE
from sengu.experiments.simulation.timeline.marks import LaneMap, MarkedEvent, collect_marks
from sengu.experiments.simulation.timeline.named_lanes import find_named_lanes
from sengu.experiments.simulation.timeline.record import Timeline
from sengu.experiments.simulation.timeline.selection import (
    LaneInterval,
    clip_rows,
    is_eventful,
    merge_identical_lanes,
    select_rows,
)
from sengu.experiments.simulation.trials.still_failing import describe_failures
from sengu.experiments.simulation.trials.trial import Trial, TrialConfig, run_trial
from sengu.experiments.simulation.trials.unserved import UnservedMeter, sum_by_share
from sengu.sim.clock import NS_PER_S, to_seconds


def record_timeline(config: TrialConfig) -> tuple[Trial, Timeline]:
    """Run a trial and return it with its timeline, which spans the first fault to the last event.

    If users are still affected at the end, or there is a split brain, the timeline extends to the
    end of the trial, so that its bars add up to the reported totals. In that case, marks show what
    is still failing.
    """
    collectors: list[Collector] = []
    trial = run_trial(
        config, lambda trial: collectors.append(Collector(trial.world, trial.recorder.outage))
    )
    (collector,) = collectors
    collector.close()

    start_ns, end_ns = _find_eventful_span(trial, collector)

    last_marks = _build_final_marks(collector, start_ns)
    is_cut_short = bool(last_marks) or trial.world.service.availability_class == "split-brain"
    if is_cut_short:
        end_ns = trial.end_ns

    timeline = build_timeline(collector, start_ns, end_ns, trial.start_ns, last_marks)
    return trial, replace(timeline, is_cut_short=is_cut_short)


def _find_eventful_span(trial: Trial, collector: Collector) -> tuple[int, int]:
    """Return the time from the first fault to the last event, with a margin on each side."""
    changes_ns = (end for lane in collector.lanes for _, _, end in collector.bars(lane)[:-1])
    last_ns = max(changes_ns, default=trial.end_ns)
    for record in trial.world.trace.records:
        last_ns = max(last_ns, record.time_ns)

    after_ns = max(last_ns - trial.fault_ns, 10 * NS_PER_S)
    start_ns = max(trial.start_ns, trial.fault_ns - after_ns // 20)
    end_ns = min(trial.end_ns, trial.fault_ns + round(1.06 * after_ns))
    return start_ns, end_ns


def _build_final_marks(collector: Collector, start_ns: int) -> list[MarkedEvent]:
    """Return marks for everything that is still failing at the end of a trial.

    Each mark is placed where the last state of its lane begins.
    """
    reasons = describe_failures(collector.world)
    if not reasons:
        return []

    state = collector.world.service.availability_class
    state_lane = SPLIT_BRAIN_LANE if state == "split-brain" else CLASS_LANE
    # The servers' own bars already show that both are masters.
    clients = {
        lane: reason for lane, reason in reasons.items() if collector.kinds[lane] == "application"
    }

    note = f"{state.replace('-', ' ')} until the end \N{RIGHTWARDS ARROW}"
    labels = {**clients, state_lane: note}

    marks = []
    for lane, label in labels.items():
        _, last_change_ns, _ = collector.bars(lane)[-1]
        marks.append(MarkedEvent(lane, max(start_ns, last_change_ns), label))
    return marks


def build_timeline(
    collector: Collector,
    start_ns: int,
    end_ns: int,
    origin_ns: int,
    more_marks: Sequence[MarkedEvent] = (),
) -> Timeline:
    """Build the timeline between two simulated times from a closed collector."""
    world = collector.world
    records = [record for record in world.trace.records if start_ns <= record.time_ns <= end_ns]
    all_rows = clip_rows(collector, start_ns, end_ns)
    blocked_ns = collector.blockers.measure(start_ns, end_ns) if collector.blockers else {}
    places = LaneMap.from_world(world, [suspect.host for suspect in blocked_ns])
    own_marks = [*collect_marks(records, collector.lanes, places), *more_marks]

    eventful = {lane: is_eventful(bars) for lane, bars in all_rows.items() if bars}
    named = find_named_lanes(world, blocked_ns, eventful, own_marks)
    all_rows, marks, new_names = merge_identical_lanes(all_rows, own_marks, world.applications)
    named = [new_names.get(lane, lane) for lane in named]

    required = {mark.lane for mark in marks}.union(named)
    rows = select_rows(all_rows, collector.groups, required)
    lanes = {row.lane for row in rows}

    intervals = pd.DataFrame(
        [
            (row.lane, row.kind, row.state, to_seconds(start), to_seconds(end), share)
            for row in rows
            for share, start, end in _divide_by_share(row, collector.unserved)
        ],
        columns=["lane", "kind", "state", "start_s", "end_s", "share"],
    )
    table = pd.DataFrame(
        [(mark.lane, to_seconds(mark.time_ns), mark.label) for mark in marks if mark.lane in lanes],
        columns=["lane", "time_s", "label"],
    )
    by_share_s = sum_by_share(collector.unserved.list_parts(start_ns, end_ns))
    return Timeline(intervals, table, to_seconds(origin_ns), tuple(named), by_share_s)


def _divide_by_share(row: LaneInterval, meter: UnservedMeter) -> Sequence[tuple[float, int, int]]:
    """Return the parts of a bar. In an outage, each has the share of the users who are down."""
    if row.lane == CLASS_LANE and row.state == "down":
        return meter.list_parts(row.start_ns, row.end_ns)
    return [(1.0, row.start_ns, row.end_ns)]
