"""Infer faults from log lines, with hypotheses and the evidence for and against each.

Each fault is diagnosed on its own, so overlapping faults need no special case. The rules, in order:

1. A line states the fault: a shutdown, a kill, a full disk (`stated_faults.py`).
2. Two hosts report each other as unreachable: a network partition.
3. A program starts without having stopped: it was killed, or its host went down (`restarts.py`).
4. Any other report of an unreachable host is judged by what that host logged meanwhile.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from itertools import pairwise
from math import inf
from statistics import median
from typing import Final

from sengu.experiments.commands.explain.causes import (
    LIKELY,
    LOGGED,
    POSSIBLE,
    UNLIKELY,
    format_host,
)
from sengu.experiments.commands.explain.faults import (
    LAG_S,
    PAUSE,
    SAME_FAULT_S,
    SIMULTANEOUS_S,
    CandidateCause,
    Clue,
    InferredFault,
    find_refusal,
    make_fault,
    make_report_clues,
    merge_hosts,
)
from sengu.experiments.commands.explain.log_events import Event, LogSource, identify_program
from sengu.experiments.commands.explain.log_merge import Logs
from sengu.experiments.commands.explain.peers import Report
from sengu.experiments.commands.explain.primaries import is_crash_recovery
from sengu.experiments.commands.explain.restarts import (
    diagnose_restart,
    find_unclean_restarts,
    is_start,
)
from sengu.experiments.commands.explain.stated_faults import find_explicit_faults
from sengu.experiments.phrases import join_words

_MISSED_LOOPS: Final = 3
"""Heuristic: Patroni logs in every loop, so a silence of this many loops indicates a fault."""


def diagnose(logs: Logs, reports: Sequence[Report]) -> list[InferredFault]:
    """Return the faults that the logs show, in order."""
    faults = merge_hosts(find_explicit_faults(logs))
    reports = [
        report
        for report in reports
        if not _is_joining(logs, report) and not _is_reporter_resuming(logs, report)
    ]
    faults += _find_partitions(
        logs, [report for report in reports if _indicates_link_failure(report, faults)]
    )
    reports = sorted([*reports, *_find_patroni_pauses(logs)], key=lambda report: report.at_s)
    partitions = [fault for fault in faults if fault.cause.kind == "network cut"]
    reports = [
        report
        for report in reports
        if not any(partition.explains(report) for partition in partitions)
    ]
    faults += merge_hosts(find_unclean_restarts(logs, reports, faults))
    for report in reports:
        # If a clock is uncertain, the report may be about a known fault that has a different time.
        is_skewed = not logs.clocks.uncertain.isdisjoint((report.subject, report.event.host))
        is_known = is_skewed and any(report.subject in fault.cause.where for fault in faults)
        is_new = not is_known and not any(fault.explains(report) for fault in faults)
        if is_new and report.subject in logs.by_host:
            faults.append(_diagnose_report(logs, report, reports))
    for report in reports:  # Done last: a name without a log may be an alias of a known host.
        ongoing = any(fault.at_s - LAG_S < report.at_s < fault.until_s + LAG_S for fault in faults)
        if report.subject not in logs.by_host and not ongoing:
            faults.append(_diagnose_without_log(report))
    faults += _find_dcs_outages(logs, faults[:])
    return sorted((_allow_for_skew(logs, fault) for fault in faults), key=lambda fault: fault.at_s)


def _allow_for_skew(logs: Logs, fault: InferredFault) -> InferredFault:
    """Lower the score of a fault whose evidence involves a host with an uncertain clock."""
    witnesses = {clue.event.host for clue in fault.hypotheses[0].support if clue.event}
    hosts = logs.clocks.uncertain & {*fault.cause.where, *witnesses}
    if not hosts or fault.cause.sure == LOGGED:
        return fault
    return fault.with_counterevidence(f"the clock of {join_words(sorted(hosts))} is uncertain")


def _is_joining(logs: Logs, report: Report) -> bool:
    """Return whether a host was reported as unreachable before it had joined the cluster.

    A Galera node that restarts quickly is also rejected repeatedly, until it is synced.
    """
    for host in (report.event.host, report.subject) if report.program == "galera" else ():
        earlier = (
            line.line.event for line in logs.by_host.get(host, ()) if line.at_s < report.at_s - 1.0
        )
        if [name for name in earlier if name in ("starts", "synced")][-1:] == ["starts"]:
            return True
    first_s = logs.activity.find_adjacent_times(LogSource(report.subject), -inf)[1]
    early = [line for line in logs.by_host.get(report.subject, ()) if line.at_s < first_s + LAG_S]
    is_first_start = any(event.line.means == "starts" for event in early) and not any(
        event.line.means == "boots" or (event.program != "postgresql" and is_crash_recovery(event))
        for event in early
    )
    return is_first_start and report.at_s < first_s + SIMULTANEOUS_S


def _indicates_link_failure(report: Report, explicit_faults: Sequence[InferredFault]) -> bool:
    """Return whether a report is evidence of a broken link.

    Two kinds of report do not count: a program that is stopping reports its peers as unreachable,
    and Patroni polls its peers only rarely.
    """
    stops = (fault for fault in explicit_faults if fault.cause.kind == "planned work")
    reporter_stops = (stop for stop in stops if report.event.host in stop.cause.where)
    is_stopping = any(0 <= report.at_s - stop.at_s < SIMULTANEOUS_S for stop in reporter_stops)
    return not is_stopping and report.event.program != "patroni"


def _find_pause(logs: Logs, host: str, from_s: float, until_s: float) -> Event | None:
    """Return a line in which a program on the host reports that it was paused."""
    lines = (event for event in logs.by_host[host] if event.line.means == "hung")
    return next((event for event in lines if from_s <= event.at_s <= until_s), None)


def _is_reporter_resuming(logs: Logs, report: Report) -> bool:
    """Return whether the reporter has just resumed after a hang, with all its timeouts expired."""
    return bool(
        _find_pause(logs, report.event.host, report.at_s - SIMULTANEOUS_S, report.at_s + 1.0)
    )


def _find_partitions(logs: Logs, reports: Sequence[Report]) -> Iterator[InferredFault]:
    """Yield a partition wherever two hosts report each other as unreachable simultaneously."""
    groups: list[list[tuple[Report, Report]]] = []
    for report in reports:
        reporter, window = (
            report.event.host,
            (report.at_s - SIMULTANEOUS_S, report.at_s + SIMULTANEOUS_S),
        )
        mutual_reports = (
            other
            for other in reports
            if window[0] <= other.at_s <= window[1]
            and other.event.host == report.subject != reporter
            if other.subject == reporter or other.subject not in logs.by_host
        )
        if (mutual := next(mutual_reports, None)) is None:
            continue
        if not groups or report.at_s - groups[-1][0][0].at_s > 2 * SIMULTANEOUS_S:
            groups.append([])
        groups[-1].append((report, mutual))
    for group in groups:
        links = [{report.event.host, report.subject} for report, _ in group]
        hosts = set.intersection(*links) or set.union(*links)
        lines = [report for pair in group for report in pair]
        until_s = max((line.until_s for line in lines if line.until_s < inf), default=inf)
        first, mutual = group[0]
        clues = [
            *make_report_clues([first]),
            Clue(
                f"{first.subject} was running, and reported an unreachable peer at the same time",
                mutual.event,
            ),
        ]
        yield make_fault(
            hosts, first.at_s, until_s, clues, CandidateCause("network cut", "network", LIKELY)
        )


def _find_patroni_pauses(logs: Logs) -> Iterator[Report]:
    """Yield an "unreachable" report for each gap in Patroni's periodic log lines."""
    for host in logs.find_hosts_running("patroni"):
        times = logs.activity.times(LogSource(host, "patroni"))
        loops = [later - earlier for earlier, later in pairwise(times) if later - earlier > 1.0]
        if len(loops) < _MISSED_LOOPS or (loop_s := median(loops)) > 1.5 * LAG_S:
            continue  # At this log level, Patroni does not log every loop.
        errors = [event.at_s for event in logs.by_host[host] if event.line.event == "no-DCS"]
        for last_s, next_s in pairwise(times):
            waited = any(0 <= at_s - next_s < 1.0 for at_s in errors)
            if _MISSED_LOOPS * loop_s < next_s - last_s and not waited:
                event = Event(last_s + loop_s, True, host, "patroni", PAUSE, {})
                yield Report(event, host, "patroni", next_s)


def _diagnose_report(logs: Logs, report: Report, reports: Sequence[Report]) -> InferredFault:
    """Diagnose a report of an unreachable host that no known fault explains."""
    host, at_s = report.subject, report.at_s
    last_s = min(report.until_s, at_s + 2 * LAG_S)
    related = [other for other in reports if other.subject == host and at_s <= other.at_s < last_s]
    clues = make_report_clues(related)
    if all(other.event.fields.get("layer") == "Layer4" for other in related):
        candidate = CandidateCause("network cut", "network", POSSIBLE)
        return make_fault({host, report.event.host}, at_s, report.until_s, clues, candidate)
    resumed_s = logs.activity.find_adjacent_times(LogSource(host), at_s + 1.0)[1]
    next_events = (event for event in logs.by_host[host] if 0 <= event.at_s - resumed_s < LAG_S)
    steps = [event for event in next_events if is_start(event) or event.line.event == "stops"]
    if steps and is_start(steps[0]):  # The host's earlier lines were lost to log rotation.
        return diagnose_restart(logs, [*filter(is_start, steps)], related)
    until_s = max([resumed_s, *(other.until_s for other in related if other.until_s < inf)])
    clue, candidates = (
        _diagnose_permanent_loss(logs, related)
        if resumed_s == inf
        else _diagnose_temporary_loss(logs, related, until_s)
    )
    return make_fault([host], at_s, until_s, [*clues, clue], *candidates)


def _diagnose_permanent_loss(
    logs: Logs, reports: Sequence[Report]
) -> tuple[Clue, list[CandidateCause]]:
    host, programs = reports[0].subject, {report.program for report in reports} - {""}
    killed = CandidateCause("program killed", min(programs, default=""), POSSIBLE)
    host_down, hung = (
        CandidateCause("host lost", "host", POSSIBLE),
        CandidateCause("program hung", "", POSSIBLE),
    )
    if refusal := find_refusal(logs, host, reports[0].at_s):
        return refusal, [killed._replace(score=LIKELY)]
    clue = Clue("no program on that host logged anything afterwards")
    if len(programs) > 1 or host in logs.find_hosts_running("patroni"):
        hung = hung._replace(score=UNLIKELY, against="the host never resumed")
        return clue, [host_down._replace(score=LIKELY), hung]
    return clue, [host_down, killed, hung]


def _diagnose_temporary_loss(
    logs: Logs, reports: Sequence[Report], until_s: float
) -> tuple[Clue, list[CandidateCause]]:
    host, at_s = reports[0].subject, reports[0].at_s
    reporters = {report.event.host for report in reports}
    programs = {report.program for report in reports} - {""}
    # Patroni also stalls while its PostgreSQL does.
    program = "host" if len(programs) > 1 else min(programs - {"patroni"}, default="")
    hung = CandidateCause("program hung", program, LIKELY)
    if pause := _find_pause(logs, host, at_s - SIMULTANEOUS_S, until_s + SIMULTANEOUS_S):
        return Clue("a program on that host later logged a pause", pause), [hung]
    nearby_events = (event for event in logs.by_host[host] if abs(event.at_s - until_s) < LAG_S)
    if start := next((event for event in nearby_events if event.line.means == "starts"), None):
        killed = CandidateCause("program killed", identify_program(start), POSSIBLE)
        return Clue("a program on that host started afterwards", start), [
            killed,
            hung._replace(score=POSSIBLE),
        ]
    resumed = all(
        logs.activity.find_adjacent_times(LogSource(host, name), at_s)[1] < inf for name in programs
    )
    if not resumed and all(report.until_s == inf for report in reports):
        candidates = [
            hung._replace(score=POSSIBLE),
            CandidateCause("program killed", program, POSSIBLE),
        ]
        return Clue("other programs on that host continued to log"), candidates
    clue = Clue("the host resumed logging later, without a restart")
    if host in reporters:
        return clue, [hung]
    partition = CandidateCause(
        "network cut", "network", UNLIKELY, "the host itself did not report an unreachable peer"
    )
    if len(reporters) > 1 and all(logs.clocks.are_comparable(host, other) for other in reporters):
        return clue, [hung, partition]
    return clue, [hung._replace(score=POSSIBLE), partition._replace(score=POSSIBLE)]


def _diagnose_without_log(report: Report) -> InferredFault:
    """Diagnose a host that has no log; its peers cannot distinguish crash, hang and partition."""
    clues = [*make_report_clues([report]), Clue(f"no log could be matched to {report.subject}")]
    candidates = [
        CandidateCause("host lost", "host", POSSIBLE),
        CandidateCause("program killed", report.program, POSSIBLE),
        CandidateCause("program hung", "", POSSIBLE),
        CandidateCause("network cut", "network", POSSIBLE),
    ]
    until_s = min(report.until_s, report.at_s + 10 * SAME_FAULT_S)
    return make_fault([report.subject], report.at_s, until_s, clues, *candidates)


def _find_dcs_outages(logs: Logs, known_faults: Sequence[InferredFault]) -> Iterator[InferredFault]:
    """Yield the otherwise unexplained periods in which Patroni could not reach its DCS."""
    series: list[list[Event]] = []
    for event in logs.events:
        if event.line.event in ("no-DCS", "no-API") and not any(
            fault.at_s - SAME_FAULT_S < event.at_s < fault.until_s + SAME_FAULT_S
            for fault in known_faults
        ):
            if not series or event.at_s - series[-1][-1].at_s > 2 * SAME_FAULT_S:
                series.append([])
            series[-1].append(event)
    for lines in series:
        hosts = sorted({format_host(event.host) for event in lines})
        clues = [Clue(f"Patroni on {join_words(hosts)} could not reach the DCS", lines[0])]
        at_s, until_s, candidate = (
            lines[0].at_s,
            lines[-1].at_s,
            CandidateCause("unknown", "dcs", LIKELY),
        )
        late = (
            _find_pause(logs, host, at_s, until_s + LAG_S)
            for host in sorted(logs.find_hosts_running("etcd"))
        )
        if heartbeat := next(filter(None, late), None):
            clues.append(
                Clue("etcd reported late heartbeats, probably due to a slow disk", heartbeat)
            )
            candidate = CandidateCause(
                "slow storage", "etcd", LIKELY, "an overloaded CPU has the same effect"
            )
        yield make_fault((), at_s, until_s, clues, candidate)
