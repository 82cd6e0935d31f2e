"""The post-mortem of an incident in Markdown: impact, causes, events, and observers' views."""

from collections.abc import Iterator, Mapping, Sequence
from itertools import dropwhile
from typing import Any, Final

from sengu.experiments.display.markdown import escape_markdown, format_code, table
from sengu.experiments.phrases import pluralise
from sengu.experiments.results.formatting import format_clock, format_elapsed, short_number
from sengu.experiments.simulation.timeline.lanes import CLASS_LANE
from sengu.models.assembly.systems import SYSTEMS
from sengu.models.base.local_shell import quote
from sengu.models.base.stores.stages import STAGES, Stage
from sengu.sim.clock import to_seconds
lazy from sengu.experiments.simulation.timeline.record import Timeline
lazy from sengu.sim.recorded_faults import RecordedFault

OBSERVERS: Final = {"name": "published name"} | {
    kind: label for system in SYSTEMS for kind, label in system.observer_lanes.items()
}
"""The kinds of lanes that show an observer's belief rather than the true state."""

MAX_STATES: Final = 12
"""The maximum number of states listed for one observer."""


def post_mortem(
    incident: Mapping[str, Any],
    start_ns: int,
    faults: Sequence[RecordedFault],
    stages: Mapping[Stage, float],
    timeline: Timeline,
    *,
    difference: str = "",
    code: str = "",
) -> str:
    """Return the post-mortem; times are h:mm:ss since the first fault.

    Args:
        incident: the incident's row in the ``incidents`` table.
        start_ns: the start of the incident, on the kernel's clock.
        faults: the faults that were active at any time during the incident.
        stages: the downtime in seconds, by stage.
        timeline: the lanes and marks of the incident.
        difference: how the replay differs from the stored incident; empty if it does not.
        code: the command-line options that pass the design's scripts to the suggested commands.
    """
    parts = [
        _format_heading(incident),
        f"**Replay differs:** {escape_markdown(difference)}." if difference else "",
        _format_impact(incident),
        _format_causes(
            faults, start_ns, stages, incident["total_downtime_s"] - incident["class_down_s"]
        ),
        _format_events(timeline),
        _format_beliefs(timeline),
        _format_commands(str(incident["id"]), code),
    ]
    return "\n\n".join(part for part in parts if part) + "\n"


def _format_heading(row: Mapping[str, Any]) -> str:
    trigger = escape_markdown(describe_trigger(row))
    opening, others = describe_start(row, trigger)
    return (
        f"# Post-mortem: {trigger}\n\n"
        f"Incident {format_code(row['id'])}: design {escape_markdown(row['design'])} under "
        f"{escape_markdown(row['profile'])}. {opening} and was over after "
        f"{format_elapsed(row['duration_s'])}.{others} "
        "Times below are hours:minutes:seconds since the incident began."
    )


def describe_start(row: Mapping[str, Any], trigger: str) -> tuple[str, str]:
    """Return a sentence on the start of the incident, and one on any further faults."""
    day, extra = int(row["start_s"] // 86_400) + 1, int(row["faults"]) - 1
    others = "" if extra < 1 else f" {pluralise(extra, 'more fault')} began meanwhile."
    year = int(row["replication"])
    return f"It began on day {day} of simulated year {year} with {trigger}", others


def describe_trigger(row: Mapping[str, Any]) -> str:
    """Describe the first fault of an incident, or the aftermath of an earlier one."""
    if row["cause"] == "aftermath":
        return "the aftermath of an earlier fault"
    return f"{row['cause']} on {row['target']}"


def _format_impact(row: Mapping[str, Any]) -> str:
    rows = [
        ("down", format_elapsed(row["total_downtime_s"])),
        ("split brain: two masters accepted writes", format_elapsed(row["split_brain_s"])),
        ("degraded", format_elapsed(row["degraded_s"])),
        ("served without a replica", format_elapsed(row["unprotected_s"])),
        ("acknowledged writes lost", short_number(row["writes_lost"])),
        ("failovers", f"{row['failovers_true']} true, {row['failovers_false']} false"),
    ]
    return f"## Impact\n\n{table(('measure', 'value'), rows)}"


def _format_causes(
    faults: Sequence[RecordedFault], start_ns: int, stages: Mapping[Stage, float], split_s: float
) -> str:
    rows = [
        (
            format_clock(to_seconds(fault.start_ns - start_ns)),
            escape_markdown(f"{fault.kind} on {fault.target}"),
            escape_markdown(fault.cause),
            _format_length(fault.lasts_ns),
        )
        for fault in faults
    ]
    fault_table = table(("began", "fault", "cause", "lasted"), rows)
    stage_rows: list[tuple[str, str, str]] = [
        (stage, format_elapsed(seconds), STAGES[stage]) for stage, seconds in stages.items()
    ]
    if split_s:
        stage_rows.append(
            ("split-brain", format_elapsed(split_s), "requests fail while there are two masters")
        )
    if not stage_rows:
        return f"## Causes\n\n{fault_table}"
    stage_table = table(("stage", "down for", "meaning"), stage_rows)
    return f"## Causes\n\n{fault_table}\n\nDowntime by stage:\n\n{stage_table}"


def _format_length(lasts_ns: int | None) -> str:
    if lasts_ns is None:
        return "beyond the end of the incident"
    return format_elapsed(to_seconds(lasts_ns)) if lasts_ns else "instantaneous"


def _format_events(timeline: Timeline) -> str:
    """Format the marks of the timeline and the changes of service state, in order of time."""
    origin_s, marks = timeline.origin_s, timeline.marks
    events = [
        # The operators' marks are on the lane of the service state.
        (float(time_s) - origin_s, "operators" if lane == CLASS_LANE else lane, label)
        for lane, time_s, label in marks[["lane", "time_s", "label"]].itertuples(index=False)
    ]
    events = [
        (at_s, escape_markdown(str(source)), escape_markdown(str(event)))
        for at_s, source, event in events
    ]
    events += [
        (at_s, "users", f"**{state}**") for at_s, state in _list_state_changes(timeline, "class")
    ]
    split = dropwhile(
        lambda change: change[1] == "none", _list_state_changes(timeline, "split-brain")
    )
    events += [(at_s, "split brain", "ends" if s == "none" else "**begins**") for at_s, s in split]
    rows = [
        (format_clock(at_s), source, event)
        for at_s, source, event in sorted(events, key=lambda entry: entry[0])
    ]
    return f"## What happened\n\n{table(('time', 'source', 'event'), rows)}"


def _list_state_changes(timeline: Timeline, kind: str) -> Iterator[tuple[float, str]]:
    bars = timeline.intervals
    kind_bars = bars[bars["kind"] == kind]
    for state, start_s in kind_bars[["state", "start_s"]].itertuples(index=False):
        yield float(start_s) - timeline.origin_s, str(state)


def _format_beliefs(timeline: Timeline) -> str:
    """Format the states, with their start times, of each observer whose belief changed."""
    bars = timeline.intervals
    rows = []
    for lane, lane_bars in bars.groupby("lane", sort=False):
        kind = str(lane_bars["kind"].iloc[0])
        if kind not in OBSERVERS or lane_bars["state"].nunique() < 2:
            continue
        states = [
            f"{escape_markdown(state)} ({format_clock(float(start_s) - timeline.origin_s)})"
            for state, start_s in lane_bars[["state", "start_s"]].itertuples(index=False)
        ]
        omitted = len(states) - MAX_STATES
        extra = f", and {omitted} more" if omitted > 0 else ""
        rows.append(
            (OBSERVERS[kind], escape_markdown(str(lane)), ", ".join(states[:MAX_STATES]) + extra)
        )
    if not rows:
        return ""
    headings = ("kind", "observer", "belief (since)")
    return f"## Who believed what\n\n{table(headings, rows)}"


def _format_commands(name: str, script_options: str) -> str:
    name = quote(name)
    return (
        "## Reproduce it\n\n```sh\n"
        f"sengu replay DIR {name}{script_options} --timeline incident.png   # draw the timeline\n"
        f"sengu shrink DIR {name}{script_options}   # the fewest faults that still cause it\n```"
    )
