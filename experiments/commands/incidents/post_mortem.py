"""The post-mortem of an incident, in Markdown: impact, causes, what happened, who believed what."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from itertools import dropwhile
from shlex import quote
from typing import TYPE_CHECKING, Any, Final

from sengu.experiments.api.markdown import as_code, escape_markdown, table
from sengu.experiments.results.formatting import format_clock, format_elapsed, short_number
from sengu.experiments.simulation.timeline.lanes import CLASS_LANE
from sengu.experiments.spec.phrases import pluralise
from sengu.models.assembly.systems import SYSTEMS
from sengu.models.base.stores.stages import STAGES
from sengu.sim.clock import to_seconds

if TYPE_CHECKING:
    from sengu.experiments.simulation.timeline.timeline import Timeline
    from sengu.sim.recorded_faults import RecordedFault

BELIEVERS: Final = {"name": "published name"} | {
    kind: called for one in SYSTEMS for kind, called in one.beliefs.items()
}
"""Kinds of lanes that say what an observer believes, as opposed to what is true."""

MOST_STATES: Final = 12
"""Of an observer that changes its mind more often, only the first beliefs are listed."""


def post_mortem(
    incident: Mapping[str, Any],
    start_ns: int,
    faults: Sequence[RecordedFault],
    stages: Mapping[str, float],
    timeline: Timeline,
    *,
    difference: str = "",
    code: str = "",
) -> str:
    """Write the post-mortem; times are h:mm:ss since the first fault.

    Args:
        incident: its row of the table ``incidents``.
        start_ns: when it began, on the kernel's clock (ns).
        faults: those that stood at some moment of it.
        stages: the seconds down by stage of the outage.
        timeline: its lanes and marks.
        difference: in what it came out otherwise than it is stored; empty: in nothing.
        code: the option by which a command gets the scripts of the design.
    """
    parts = [
        _head(incident),
        f"**Simulated anew:** {escape_markdown(difference)}." if difference else "",
        _impact(incident),
        _causes(faults, start_ns, stages, incident["unserved_s"] - incident["downtime_s"]),
        _happened(timeline),
        _believed(timeline),
        _again(str(incident["id"]), code),
    ]
    return "\n\n".join(part for part in parts if part) + "\n"


def _head(row: Mapping[str, Any]) -> str:
    began = escape_markdown(began_with(row))
    told, others = how_it_began(row, began)
    return (
        f"# Post-mortem: {began}\n\n"
        f"Incident {as_code(row['id'])}: design {escape_markdown(row['design'])} under "
        f"{escape_markdown(row['profile'])}. {told} and was over after "
        f"{format_elapsed(row['duration_s'])}.{others} "
        "Times below are hours:minutes:seconds since then."
    )


def how_it_began(row: Mapping[str, Any], began_with: str) -> tuple[str, str]:
    """When and with what, and a sentence on what else went wrong meanwhile, if anything did."""
    day, more = int(row["start_s"] // 86_400) + 1, int(row["faults"]) - 1
    others = "" if more < 1 else f" {pluralise(more, 'more fault')} began meanwhile."
    year = int(row["replication"])
    return f"It began on day {day} of simulated year {year} with {began_with}", others


def began_with(row: Mapping[str, Any]) -> str:
    """The first fault of an incident; an aftermath begins without an active fault."""
    if row["cause"] == "aftermath":
        return "the aftermath of something that was over"
    return f"{row['cause']} on {row['target']}"


def _impact(row: Mapping[str, Any]) -> str:
    rows = [
        ("down", format_elapsed(row["unserved_s"])),
        ("split brain: two masters accepted writes", format_elapsed(row["split_brain_s"])),
        ("degraded", format_elapsed(row["degraded_s"])),
        ("served without a replica", format_elapsed(row["unprotected_s"])),
        ("acknowledged writes lost", short_number(row["writes_lost"])),
        ("failovers", f"{row['failovers_true']} true, {row['failovers_false']} false"),
    ]
    return f"## Impact\n\n{table(('what', 'how much'), rows)}"


def _causes(
    faults: Sequence[RecordedFault], start_ns: int, stages: Mapping[str, float], split_s: float
) -> str:
    rows = [
        (
            format_clock(to_seconds(one.start_ns - start_ns)),
            escape_markdown(f"{one.kind} on {one.target}"),
            escape_markdown(one.cause),
            _until(one.lasts_ns),
        )
        for one in faults
    ]
    struck = table(("began", "fault", "cause", "lasted"), rows)
    spent = [
        (stage, format_elapsed(seconds), STAGES[stage])  # type: ignore[index]
        for stage, seconds in stages.items()
    ]
    if split_s:
        spent.append(
            ("split-brain", format_elapsed(split_s), "two masters accept writes, and users fail")
        )
    if not spent:
        return f"## Causes\n\n{struck}"
    waited = table(("stage", "down for", "a second in which"), spent)
    return f"## Causes\n\n{struck}\n\nWhat the time down was spent on:\n\n{waited}"


def _until(lasts_ns: int | None) -> str:
    if lasts_ns is None:
        return "beyond the end of the incident"
    return format_elapsed(to_seconds(lasts_ns)) if lasts_ns else "at once over"


def _happened(timeline: Timeline) -> str:
    """The marks of the timeline, and what users got, in order of time."""
    origin_s, marks = timeline.origin_s, timeline.marks
    told = [
        # On the lane of the verdict are the marks of people.
        (float(time_s) - origin_s, "people" if lane == CLASS_LANE else lane, label)
        for lane, time_s, label in marks[["lane", "time_s", "label"]].itertuples(index=False)
    ]
    told = [
        (at_s, escape_markdown(str(who)), escape_markdown(str(what))) for at_s, who, what in told
    ]
    told += [(at_s, "users", f"**{state}**") for at_s, state in _changes(timeline, "class")]
    split = dropwhile(lambda change: change[1] == "none", _changes(timeline, "split-brain"))
    told += [(at_s, "split brain", "ends" if s == "none" else "**begins**") for at_s, s in split]
    rows = [
        (format_clock(at_s), who, what) for at_s, who, what in sorted(told, key=lambda one: one[0])
    ]
    return f"## What happened\n\n{table(('when', 'who', 'what'), rows)}"


def _changes(timeline: Timeline, kind: str) -> Iterator[tuple[float, str]]:
    bars = timeline.intervals
    of_kind = bars[bars["kind"] == kind]
    for state, start_s in of_kind[["state", "start_s"]].itertuples(index=False):
        yield float(start_s) - timeline.origin_s, str(state)


def _believed(timeline: Timeline) -> str:
    """Of every observer that changed its mind: what it believed, and since when."""
    bars = timeline.intervals
    rows = []
    for lane, of_lane in bars.groupby("lane", sort=False):
        kind = str(of_lane["kind"].iloc[0])
        if kind not in BELIEVERS or of_lane["state"].nunique() < 2:
            continue
        states = [
            f"{escape_markdown(state)} ({format_clock(float(start_s) - timeline.origin_s)})"
            for state, start_s in of_lane[["state", "start_s"]].itertuples(index=False)
        ]
        left = len(states) - MOST_STATES
        more = f", and {left} more" if left > 0 else ""
        rows.append(
            (BELIEVERS[kind], escape_markdown(str(lane)), ", ".join(states[:MOST_STATES]) + more)
        )
    if not rows:
        return ""
    heads = ("kind", "observer", "what it held for true (from when on)")
    return f"## Who believed what\n\n{table(heads, rows)}"


def _again(name: str, code: str) -> str:
    name = quote(name)
    return (
        "## To see it again\n\n```sh\n"
        f"sengu replay DIR {name}{code} --timeline incident.png   # the picture\n"
        f"sengu shrink DIR {name}{code}   # the fewest faults that still cause it\n```"
    )
