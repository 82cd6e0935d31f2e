"""Detect killed programs and crashed hosts from starts that have no preceding stop."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from math import inf
from typing import Final

from sengu.experiments.commands.explain.causes import (
    LIKELY,
    POSSIBLE,
    UNLIKELY,
    format_program,
)
from sengu.experiments.commands.explain.faults import (
    LAG_S,
    SAME_FAULT_S,
    SIMULTANEOUS_S,
    CandidateCause,
    Clue,
    InferredFault,
    find_refusal,
    make_fault,
    make_report_clues,
)
from sengu.experiments.commands.explain.log_events import STORES, Event, LogSource, identify_program
from sengu.experiments.commands.explain.log_merge import Logs
from sengu.experiments.commands.explain.peers import Report
from sengu.experiments.commands.explain.primaries import is_crash_recovery

_PROGRAMS_LOGGING_STARTS: Final = (*STORES, "sentinel", "etcd")
_TWO_STEP_STARTERS: Final = ("mysql", "galera")
"""Programs that log "starting" and later "ready". Galera also has an extra start to recover its
position.
"""


def is_start(event: Event) -> bool:
    """Return whether a line is a boot, or the start of a program that logs every start."""
    means = event.line.means
    return means == "boots" or (means == "starts" and event.program in _PROGRAMS_LOGGING_STARTS)


def _find_starts_without_stop(logs: Logs, host: str) -> Iterator[tuple[Event, float]]:
    """Yield each boot or start without a preceding stop, and the time of the line before it."""
    running, started_s = dict[str, bool](), dict[str, float]()
    for event in logs.by_host[host]:
        program, means = identify_program(event), event.line.means
        if means == "shuts down":
            running |= dict.fromkeys((*_PROGRAMS_LOGGING_STARTS, "host"), False)
        elif means == "killed" or event.line.event in ("stops", "stopped"):
            running[program] = False
        elif program in _TWO_STEP_STARTERS and event.line.event == "ready":
            running[program] = True
        elif is_start(event):
            last_s = _find_last_line_before(logs, event)
            recovers = program in _TWO_STEP_STARTERS and any(
                is_crash_recovery(later) and 0 <= later.at_s - event.at_s < SAME_FAULT_S
                for later in logs.by_host[host]
            )
            # etcd logs for as long as it waits for a quorum, and only then that it is ready.
            had_run = running.get(program, recovers or (last_s > -inf and program != "etcd"))
            if had_run and event.at_s - started_s.get(program, -inf) > SIMULTANEOUS_S:
                yield event, last_s
            running[program], started_s[program] = program not in _TWO_STEP_STARTERS, event.at_s


def _find_last_line_before(logs: Logs, start: Event) -> float:
    """Return the time of the last line before a start. For a boot, data store logs are ignored."""
    programs = [start.program]
    if start.program == "host":
        host_programs = (source.program for source in logs.activity if source.host == start.host)
        programs = [program for program in host_programs if program not in ("", *STORES)]
    sources = (LogSource(start.host, program) for program in programs)
    return max(
        logs.activity.find_last_line_before_restart(source, start.at_s) for source in sources
    )


def find_unclean_restarts(
    logs: Logs, reports: Sequence[Report], explicit_faults: Sequence[InferredFault]
) -> Iterator[InferredFault]:
    """Yield a fault for each restart that none of the ``explicit_faults`` explains."""
    for host in sorted(logs.by_host):
        stops = [
            (fault.at_s, fault.until_s + LAG_S)
            for fault in explicit_faults
            if fault.cause.kind in ("program killed", "planned work") and host in fault.cause.where
        ]
        restarts = [*_find_starts_without_stop(logs, host)]
        while restarts:
            start, last_s = restarts[0]
            concurrent = [event for event, _ in restarts if event.at_s - start.at_s < SAME_FAULT_S]
            restarts = restarts[len(concurrent) :]
            # Galera withdraws its report when it removes the node.
            peer_reports = [
                report
                for report in reports
                if report.subject == host and last_s < report.at_s < start.at_s + SIMULTANEOUS_S
                if report.until_s > start.at_s - LAG_S or report.program == "galera"
            ]
            if not any(from_s <= start.at_s <= until_s for from_s, until_s in stops):
                yield diagnose_restart(logs, concurrent, peer_reports)


def diagnose_restart(
    logs: Logs, starts: Sequence[Event], peer_reports: Sequence[Report]
) -> InferredFault:
    """Decide whether a program or its whole host went down."""
    start = next((event for event in starts if event.program == "host"), starts[0])
    host, at_s = start.host, min([start.at_s, *(report.at_s for report in peer_reports)])
    programs = {event.program for event in starts} | {report.program for report in peer_reports} - {
        ""
    }
    action = (
        "the host booted" if start.program == "host" else f"{format_program(start.program)} started"
    )
    clues = [Clue(f"{action} without a logged shutdown", start), *make_report_clues(peer_reports)]
    killed = CandidateCause("program killed", start.program, LIKELY)
    host_down = CandidateCause("host lost", "host", LIKELY)
    candidates = [killed]
    if "host" in programs or len(programs) > 1:
        clues += [Clue("several programs on the host were affected")] * ("host" not in programs)
        candidates = [
            host_down,
            CandidateCause(
                "program hung",
                "host",
                UNLIKELY,
                "a hung host boots only if someone resets it",
            ),
        ]
    elif peer_reports and (refusal := find_refusal(logs, host, at_s)):
        clues.append(refusal)
    elif len({source.program for source in logs.activity if source.host == host} - {""}) > 1:
        clues.append(Clue("no other program on the host restarted"))
    else:
        candidates = [killed._replace(score=POSSIBLE), host_down._replace(score=POSSIBLE)]
    return make_fault([host], at_s, start.at_s, clues, *candidates)
