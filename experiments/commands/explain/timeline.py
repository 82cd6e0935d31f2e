"""Draw a real incident in the same style as a simulated timeline."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING, Final

import pandas as pd

from sengu.experiments.commands.explain.incidents import Incident
from sengu.experiments.commands.explain.log_events import identify_program
from sengu.experiments.figures.picture import Picture, PlotTarget, to_picture
from sengu.experiments.figures.timeline import draw_timeline
from sengu.experiments.simulation.timeline.lanes import CLASS_LANE
from sengu.experiments.simulation.timeline.timeline import Timeline

if TYPE_CHECKING:
    from sengu.experiments.commands.explain.local_time import LocalTime

_MARGIN_S: Final = 10.0
_AXIS_UNITS_S: Final = {"s": 1.0, "min": 60.0, "h": 3600.0, "days": 86_400.0}
_UNMARKED: Final = ("", "leads", "follows", "cut off", "found", "starts")

_Bar = tuple[str, str, str, float, float]
"""A bar of the timeline: its lane, kind, state, start and end."""


def draw_incident(
    incident: Incident,
    title: str,
    clock: LocalTime,
    target: PlotTarget,
) -> Picture:
    """Draw the timeline of an incident, with the time of day on its axis."""
    timeline = build_timeline(incident)
    axes = draw_timeline(timeline, target, title=title)
    origin_s, unit_s = timeline.origin_s, _AXIS_UNITS_S[axes.get_xlabel().rpartition(" ")[2]]
    axes.xaxis.set_major_formatter(lambda tick, _: clock.time(origin_s + tick * unit_s))
    axes.set_xlabel(f"{clock.format_date(origin_s)}{clock.name(origin_s)}")
    return to_picture(axes, title)


def build_timeline(incident: Incident) -> Timeline:
    """Return a timeline of the observed primaries, interruptions and events; the rest is blank."""
    start_s, end_s = incident.window[0] - _MARGIN_S, incident.window[1] + _MARGIN_S
    marks = [*_list_marks(incident, start_s, end_s)]
    is_redis = any(event.program == "redis" for event in incident.events)
    kind, role = ("process", "master") if is_redis else ("postgresql", "primary")
    bars: list[_Bar] = [
        (tenure.host, kind, role, max(tenure.start_s, start_s), min(tenure.end_s, end_s))
        for tenure in incident.reigns
        if tenure.end_s > start_s and tenure.start_s < end_s
    ]
    # An empty bar gives a lane to a host that has only marks.
    others = {host for host, *_ in marks} - {host for host, *_ in bars}
    bars = sorted([*bars, *((host, "host", "up", start_s, start_s) for host in others)])
    spans = incident.interruptions or [(start_s, start_s)]
    bars += [(CLASS_LANE, "class", "down", *span) for span in spans]
    return Timeline(
        pd.DataFrame(bars, columns=["lane", "kind", "state", "start_s", "end_s"]),
        pd.DataFrame(marks, columns=["lane", "time_s", "label"]),
        incident.window[0],
    )


def _list_marks(
    incident: Incident, start_s: float, end_s: float
) -> Iterator[tuple[str, float, str]]:
    """Yield a mark for the first notable line of each kind on each host."""
    seen = set()
    for event in incident.events:
        if start_s <= event.at_s <= end_s and event.line.means not in _UNMARKED:
            program, server = identify_program(event), event.fields.get("server")
            label = f"{server} {event.line.event}" if server else f"{program} {event.line.means}"
            if program and (event.host, label) not in seen:
                seen.add((event.host, label))
                yield event.host, event.at_s, label
