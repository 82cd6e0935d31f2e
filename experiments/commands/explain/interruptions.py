"""Periods in which server logs show that no write could commit, each bounded by two log lines."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from math import inf
from typing import Final, NamedTuple

from sengu.experiments.commands.explain.causes import format_host
from sengu.experiments.commands.explain.log_events import STORES, Event, LogSource
from sengu.experiments.commands.explain.log_merge import Logs
from sengu.experiments.commands.explain.peers import Peers, Report
from sengu.experiments.commands.explain.primaries import PrimaryTenure, find_primary_at
from sengu.experiments.config_files.programs.haproxy.rules import READER_BACKEND

_GALERA_RESOLUTION_S: Final = 1.0
"""The resolution of MariaDB's timestamps; two lines may be this much closer than they appear."""

_GROUP_AGREEMENT_S: Final = 3.0
"""Heuristic: members of a group suspect a lost member within this time of each other."""

_STARTING_S: Final = 5.0
"""Heuristic: a restarting host logs a start-up message within this time of its first line."""

_LOSS_SYMPTOMS: Final = ("noticed", "agreed", "elected")


class Interruption(NamedTuple):
    """A period without commits.

    ``began`` and ``ended`` are the log lines that bound it; ``ended`` is None if the logs end
    first.
    """

    start_s: float
    end_s: float
    reason: str
    began: Event
    ended: Event | None


def find_interruptions(
    logs: Logs, peers: Peers, tenures: Sequence[PrimaryTenure], reports: Sequence[Report]
) -> list[Interruption]:
    """Return the interruptions in order; they may overlap."""
    stalls = [
        [*_find_galera_stalls(logs, host)] for host in sorted(logs.find_hosts_running("galera"))
    ]
    periods = [
        *_find_periods_without_primary(logs, peers, tenures, reports),
        *_find_synchronous_replica_stalls(logs, peers, tenures, reports),
        *_find_group_replication_stalls(logs, tenures, reports),
        *_find_empty_backend_periods(logs, peers),
        # Every node logs every stall. Use a single node, so that all times come from one clock.
        *max(
            stalls,
            key=lambda node_stalls: sum(stall.end_s - stall.start_s for stall in node_stalls),
            default=(),
        ),
    ]
    shortened = (
        period._replace(start_s=period.start_s + _GALERA_RESOLUTION_S)
        if period.began.program == "galera"
        else period
        for period in periods
    )
    return sorted((period for period in shortened if period.end_s > period.start_s), key=_get_span)


def _get_span(period: Interruption) -> tuple[float, float]:
    return period.start_s, period.end_s


def _find_proof_of_loss(
    logs: Logs, tenure: PrimaryTenure, reports: Sequence[Report]
) -> Event | None:
    """Return the first event that proves that a primary no longer accepted writes.

    A report that the primary is unreachable is not enough, because clients on its side of a
    partition may keep writing. Such a report counts only if the primary's host logged nothing from
    then until it restarted.
    """
    if tenure.gave_up:
        return tenure.ended
    if logs.find_hosts_running("galera"):
        # A running node would have logged the change of membership, too.
        last_s = (
            tenure.end_s
            if tenure.ended
            else logs.activity.find_adjacent_times(LogSource(tenure.host), inf)[0]
        )
        losses = (event for event in logs.events if event.line.event == "no-majority")
        losses = (
            event
            for event in losses
            if logs.clocks.are_comparable(tenure.host, event.host) or tenure.ended
        )
        first = next((event for event in losses if event.at_s > last_s + _GROUP_AGREEMENT_S), None)
        return min(filter(None, (first, tenure.ended)), key=lambda line: line.at_s, default=None)
    if tenure.ended is None:
        return None
    unreachable = (
        report.event
        for report in reports
        if report.subject == tenure.host and tenure.end_s < report.at_s < tenure.ended.at_s
        if report.program in (*STORES, "etcd")  # a failover manager can hang on its own
        if _is_silent_until_restart(logs, report)
    )
    return next(unreachable, tenure.ended)


def _is_silent_until_restart(logs: Logs, report: Report) -> bool:
    """Return whether an unreachable host logged nothing until it restarted."""
    next_s = logs.activity.find_adjacent_times(LogSource(report.subject), report.at_s)[1]
    host_events = logs.by_host.get(report.subject, ())
    first = {event.line.means for event in host_events if 0 <= event.at_s - next_s < _STARTING_S}
    is_running = first & {"hung", "ordered"}
    return bool(first & {"starts", "boots"}) and not is_running and report.until_s >= next_s


def _find_periods_without_primary(
    logs: Logs, peers: Peers, tenures: Sequence[PrimaryTenure], reports: Sequence[Report]
) -> Iterator[Interruption]:
    """Yield the periods between the loss of a primary and the first evidence of the next."""
    is_galera = bool(logs.find_hosts_running("galera"))
    if is_galera and (logs.clocks.uncertain or not _has_all_galera_nodes(logs)):
        return
    reported_hosts = {report.subject for report in reports}
    has_all_logs = is_galera or (
        len(logs.find_hosts_running(*STORES)) > 1 and reported_hosts <= {*logs.by_host}
    )
    ends = [_find_proof_of_loss(logs, tenure, reports) for tenure in tenures]
    ends_s = [end.at_s if end else tenure.end_s for tenure, end in zip(tenures, ends, strict=True)]
    for index, (tenure, began) in enumerate(zip(tenures, ends, strict=True)):
        if began is None or began.line.means == "follows":  # Another primary already exists.
            continue
        if any(
            other.start_s <= began.at_s and (end_s, other_index) > (began.at_s, index)
            for other_index, (other, end_s) in enumerate(zip(tenures, ends_s, strict=True))
        ):
            continue
        successors = (
            later.began for later in tenures if later.began and later.start_s > began.at_s
        )
        hints = (
            event
            for event in logs.events
            if event.at_s > began.at_s and _indicates_new_primary(event, tenure.host, peers)
        )
        ended, hint = next(successors, None), next(hints, None)
        if hint and (ended is None or hint.at_s < ended.at_s - 1.0):
            ended = hint
        if not has_all_logs and not _is_conclusive(logs, began, ended):
            continue
        if (
            ended is not None
            and ended.host != began.host
            and {tenure.host, ended.host} & logs.clocks.uncertain
        ):
            continue
        if ended is not None and not logs.clocks.are_comparable(began.host, ended.host):
            began = _find_symptom_on_same_host(logs, began, ended) or ended  # noqa: PLW2901
        servers = logs.find_hosts_running(*STORES) - {began.host} or {began.host}
        last_s = min(logs.activity.find_adjacent_times(LogSource(host), inf)[0] for host in servers)
        reason = "no node was in a primary component" if is_galera else "no server was primary"
        yield Interruption(began.at_s, ended.at_s if ended else last_s, reason, began, ended)


def _is_conclusive(logs: Logs, began: Event, ended: Event | None) -> bool:
    """Return whether the logs rule out that a host without a log was primary between two events."""
    if ended is None or ended.host != began.host:
        return ended is not None
    # These programs restart as primaries even if they have been replaced.
    restart_as_primary = ("mysql", "redis")
    between = (line for line in logs.by_host[began.host] if began.at_s <= line.at_s <= ended.at_s)
    return not any(
        line.line.means == "follows" or line.program in restart_as_primary for line in between
    )


def _has_all_galera_nodes(logs: Logs) -> bool:
    """Return whether there is a log for every Galera node."""
    sizes = (event.fields["members"] for event in logs.events if event.line.event == "view")
    largest = max((int(size) for size in sizes if size.isdecimal()), default=3)
    return len(logs.find_hosts_running("galera")) >= max(largest, 2)


def _indicates_new_primary(event: Event, old: str, peers: Peers) -> bool:
    """Return whether a line shows that there is a new primary, even if its own log is missing."""
    if event.line.means == "follows" and event.host != old:
        return peers.find_named_primary(event) not in ("", old) or event.line.event in (
            "replica",
            "standby",
        )
    return event.line.event in ("+switch-master", "primary-elected")


def _find_symptom_on_same_host(logs: Logs, began: Event, ended: Event) -> Event | None:
    """Return the first symptom on the host of ``ended``, so that both times come from one clock."""
    symptoms = (
        event
        for event in logs.by_host.get(ended.host, ())
        if event.line.means in _LOSS_SYMPTOMS or event.line.event == "lost-master"
    )
    return next((event for event in symptoms if began.at_s <= event.at_s <= ended.at_s), None)


def _find_synchronous_replica_stalls(
    logs: Logs, peers: Peers, tenures: Sequence[PrimaryTenure], reports: Sequence[Report]
) -> Iterator[Interruption]:
    """Yield the periods in which PostgreSQL commits silently waited for a synchronous replica."""
    for host in logs.find_hosts_running("postgresql"):
        host_events = logs.by_host.get(host, ())
        changes = [
            event for event in host_events if event.line.event in ("synchronous", "sync-changed")
        ]
        for event in host_events:
            if event.line.event == "no-standby":
                later = (change for change in changes if change.at_s > event.at_s and change.fields)
                if ended := next(later, None):
                    reason = "commits waited, as there was no synchronous replica"
                    yield Interruption(event.at_s, ended.at_s, reason, event, ended)
        for report in reports:
            if report.event.host != host or find_primary_at(tenures, report.at_s) != host:
                continue
            ended = next(
                (change for change in changes if report.at_s < change.at_s < report.until_s), None
            )
            if ended is None or find_primary_at(tenures, ended.at_s) != host:
                continue
            if find_synchronous_replica(logs, peers, host, report.at_s) in ("", report.subject):
                reason = f"commits waited for the synchronous replica {format_host(report.subject)}"
                yield Interruption(report.at_s, ended.at_s, reason, report.event, ended)


def find_synchronous_replica(logs: Logs, peers: Peers, primary: str, at_s: float) -> str:
    """Return the synchronous replica of a PostgreSQL primary at ``at_s``; empty if not logged."""
    lines = (event for event in logs.by_host.get(primary, ()) if event.at_s < at_s)
    names = [event.fields["standby"] for event in lines if "standby" in event.fields]
    return peers.resolve(names[-1]) if names else ""


def _find_group_replication_stalls(
    logs: Logs, tenures: Sequence[PrimaryTenure], reports: Sequence[Report]
) -> Iterator[Interruption]:
    """Yield the periods in which no other member of a MySQL group could reach its primary.

    A commit needs a majority, so no write could commit even if the primary was running.
    """
    members = logs.find_hosts_running("mysql")
    unreachable = [report for report in reports if report.event.line.event == "unreachable"]
    for report in unreachable:
        if report.subject != find_primary_at(tenures, report.at_s):
            continue
        concurrent = [other for other in unreachable if other.subject == report.subject]
        concurrent = [
            other for other in concurrent if 0 <= report.at_s - other.at_s < _GROUP_AGREEMENT_S
        ]
        reporters = {other.event.host for other in concurrent}
        ends = (
            event
            for event in logs.by_host[report.event.host]
            if event.at_s > report.at_s and event.line.event in ("reachable", "primary-elected")
        )
        if (
            len(reporters) > 1
            and reporters >= members - {report.subject}
            and (end := next(ends, None))
        ):
            reason = f"the group could not reach its primary {report.subject}"
            end_s = min(end.at_s, *(other.until_s for other in concurrent))
            yield Interruption(report.at_s, end_s, reason, report.event, end)


def _find_empty_backend_periods(logs: Logs, peers: Peers) -> Iterator[Interruption]:
    """Yield the periods from HAProxy's "no server available" to the next UP in that backend.

    Read-only backends are ignored, as are backends whose server is known to run no data store.
    """
    stores = logs.find_hosts_running(*STORES, "patroni")
    for host in sorted(logs.find_hosts_running("haproxy")):
        began: dict[str, Event] = {}
        for event in (line for line in logs.by_host.get(host, ()) if line.program == "haproxy"):
            backend = event.fields.get("backend", "").strip("'")
            if event.line.event == "no-server" and not READER_BACKEND.search(backend):
                began.setdefault(backend, event)
            elif event.line.means in ("starts", "reloads"):
                began.clear()  # a new process assumes that all servers are up, and logs no UP
            elif event.line.event == "UP" and (first := began.pop(backend, None)):
                server = peers.resolve(event.fields["server"])
                if server in stores or server not in logs.by_host:
                    reason = f"HAProxy on {format_host(host)} had no server for {backend}"
                    yield Interruption(first.at_s, event.at_s, reason, first, event)


def _find_galera_stalls(logs: Logs, host: str) -> Iterator[Interruption]:
    """Yield the periods in which commits on a Galera node waited for an unreachable node."""
    lines = (event for event in logs.events if event.line.event == "suspects")
    suspicions = [event.at_s for event in lines if logs.clocks.are_comparable(host, event.host)]
    began: Event | None = None
    for event in logs.by_host.get(host, ()):
        if event.line.event == "nonlive":
            began = event
        elif event.line.event == "view" and began is not None:
            # If no node was suspected, only one link failed, and other nodes relayed the messages.
            if any(began.at_s <= at_s <= event.at_s for at_s in suspicions):
                reason = "commits waited until the cluster had removed an unreachable node"
                yield Interruption(began.at_s, event.at_s, reason, began, event)
            began = None
        elif event.line.event in ("no-majority", "stood-still", "starts"):
            began = None
