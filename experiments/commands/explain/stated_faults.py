"""Faults that a log line states outright, such as a shutdown, a kill or a full disk."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Sequence
from math import inf
from typing import Final

from sengu.experiments.commands.explain.causes import (
    LIKELY,
    LOGGED,
    POSSIBLE,
    Kind,
)
from sengu.experiments.commands.explain.faults import (
    LAG_S,
    SAME_FAULT_S,
    CandidateCause,
    Clue,
    InferredFault,
    make_fault,
)
from sengu.experiments.commands.explain.log_events import Event, identify_program
from sengu.experiments.commands.explain.log_merge import Logs
from sengu.models.base.log_lines import Meaning

_KIND_BY_MEANING: Final[dict[Meaning, Kind]] = {
    "shuts down": "planned work",
    "ordered": "planned work",
    "killed": "program killed",
    "refused": "bad change",
    "slow disk": "slow storage",
    "full disk": "disk full",
    "overloaded": "no connections",
}
_SWITCHOVERS: Final = ("switchover", "+failover-order", "graceful-master-takeover")


def _find_next_start_s(logs: Logs, event: Event, program: str) -> float:
    starts = (
        later.at_s
        for later in logs.by_host[event.host]
        if later.at_s > event.at_s and later.line.means in ("starts", "promoted")
        if program in ("host", identify_program(later)) and identify_program(later)
    )
    return next(starts, inf)


def find_explicit_faults(logs: Logs) -> Iterator[InferredFault]:
    """Yield the faults that are logged explicitly, one for each series of such lines on a host."""
    for events in logs.by_host.values():
        series: dict[tuple[Kind, bool], list[list[Event]]] = defaultdict(list)
        for event in events:
            if kind := _classify_explicit_fault(event, events):
                events_of_kind = series[kind, event.line.event in _SWITCHOVERS]
                if not events_of_kind or event.at_s - events_of_kind[-1][-1].at_s > SAME_FAULT_S:
                    events_of_kind.append([])
                events_of_kind[-1].append(event)
        refusals = [lines[0].at_s for lines in series["bad change", False]]
        for (kind, is_switchover), events_of_kind in series.items():
            for lines in events_of_kind:
                # A restart with a wrong configuration begins with an orderly stop.
                is_refused = any(0 <= at_s - lines[0].at_s < LAG_S for at_s in refusals)
                if kind != "planned work" or not is_refused:
                    yield _build_explicit_fault(logs, kind, lines, is_switchover=is_switchover)


def _build_explicit_fault(
    logs: Logs, kind: Kind, lines: Sequence[Event], *, is_switchover: bool
) -> InferredFault:
    first, program, until_s = lines[0], identify_program(lines[0]), lines[-1].at_s
    if is_switchover:
        program = "store"
    elif kind in ("planned work", "program killed") or first.line.means == "refused":
        if kind == "planned work" and len({identify_program(event) for event in lines}) > 1:
            program = "host"
        until_s = _find_next_start_s(logs, lines[-1], program)
    candidate = CandidateCause(kind, program, LOGGED)
    if kind == "slow storage":
        candidate = CandidateCause(kind, program, LIKELY, "a paused process logs the same message")
    elif all(event.line.means == "steps down" for event in lines):
        candidate = CandidateCause(
            kind, program, POSSIBLE, "a failover manager may have sent the stop"
        )
    clues = [Clue("the fault is logged explicitly", first)]
    return make_fault([first.host], first.at_s, until_s, clues, candidate)


def _classify_explicit_fault(event: Event, host_events: Sequence[Event]) -> Kind | None:
    """Return the kind of fault that a line states; ``host_events`` are all lines of its host."""
    if (event.program, event.line.event) == ("postgresql", "stops"):
        # A failover manager also stops PostgreSQL, to demote it or to point it at a new primary.
        nearby = [other for other in host_events if abs(other.at_s - event.at_s) < LAG_S]
        is_managed = any(other.program in ("patroni", "cloudnative_pg") for other in host_events)
        with_host = any(
            other.line.event == "stops" and other.line.means == "ordered" for other in nearby
        )
        return "planned work" if with_host or not is_managed else None
    if event.line.event == "no-server":
        reloads = (other for other in host_events if other.line.means == "reloads")
        return next(
            ("bad change" for reload in reloads if 0 <= event.at_s - reload.at_s < LAG_S), None
        )
    return _KIND_BY_MEANING.get(event.line.means) if identify_program(event) else None
