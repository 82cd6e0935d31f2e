"""Reconstruct the history of primaries from the servers' own logs."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from math import inf
from typing import Final, NamedTuple

from sengu.experiments.commands.explain.log_events import STORES, Event, LogSource, identify_program
from sengu.experiments.commands.explain.log_merge import Logs
from sengu.experiments.commands.explain.peers import PRIMARY, Peers

_SAME_START_S: Final = 2.0
"""Heuristic: lines within this time belong to one start or promotion."""

_ELECTION_S: Final = 60.0
"""Heuristic: a member of a group becomes writable within this time of reporting itself primary."""

_RESTARTS: Final = ("starts", "boots", "crashed")
_ENDS: Final = ("follows", "steps down", "ordered", "killed")
_EVENTS_NAMING_OLD_PRIMARY: Final = ("+switch-master", "primary-left")
_PATRONI_ROLES: Final = ("leads", "elected", "follows", "steps down")
_ROLES: Final = ("leads", "promoted", "elected", *_ENDS, *_RESTARTS)


class PrimaryTenure(NamedTuple):
    """A period in which a server was primary or, in Galera, belonged to the primary component.

    Attributes:
        start_s: the time of its promotion; minus infinity if that precedes the logs.
        end_s: the time of its demotion if ``gave_up``; otherwise of its last log line, or infinity.
        gave_up: whether the end of the tenure is logged, as a demotion, a stop or a kill.
        began: the line of the promotion.
        ended: the line of the demotion, or of the next start.
    """

    host: str
    start_s: float
    end_s: float
    gave_up: bool = False
    began: Event | None = None
    ended: Event | None = None


def find_tenures(logs: Logs, peers: Peers) -> list[PrimaryTenure]:
    """Return the tenures of all primaries, in order."""
    events = [*_select_role_events(logs, peers)]
    current = {
        host: PrimaryTenure(host, -inf, inf)
        for host in _find_initial_primaries(logs, peers, events)
    }
    tenures: list[PrimaryTenure] = []
    for event in events:
        host, means = event.host, event.line.means
        # A MySQL group's primary keeps its role if it regains its majority before it is replaced.
        blocked = tenures[-1].ended if tenures and not current else None
        resumes = blocked and (blocked.host, blocked.line.event) == (host, "no-majority")
        if means in ("leads", "promoted", "elected") or (resumes and means in ("found", "")):
            # A group has one primary: the old one is expelled, however late it notices.
            for old in current.keys() - {host} if event.program == "mysql" else ():
                tenures.append(current.pop(old)._replace(end_s=event.at_s))
            current.setdefault(host, PrimaryTenure(host, event.at_s, inf, began=event))
        elif host in current and means in _ENDS:
            tenures.append(current.pop(host)._replace(end_s=event.at_s, gave_up=True, ended=event))
        elif host in current and means in _RESTARTS:
            tenure = current[host]
            # MySQL is ready for connections only after its role is assigned.
            is_ready = event.line.event == "ready" and event.program != "redis"
            if event.at_s - tenure.start_s > _SAME_START_S and not is_ready:
                last_seen_s = max(tenure.start_s, _find_last_seen_s(logs, host, event.at_s))
                tenures.append(current.pop(host)._replace(end_s=last_seen_s, ended=event))
    promotions = (event.at_s for event in events if event.line.means in ("promoted", "elected"))
    latest_s = max(promotions, default=-inf)
    for host, tenure in current.items():
        if latest_s > tenure.start_s + _SAME_START_S and not logs.find_hosts_running("galera"):
            tenures.append(
                tenure._replace(end_s=_find_last_seen_s(logs, host, inf))
            )  # it was replaced
        else:
            tenures.append(tenure)
    return sorted(tenures, key=lambda tenure: (tenure.start_s, tenure.host))


def find_primary_at(tenures: Sequence[PrimaryTenure], at_s: float) -> str:
    """Return the host that was most recently promoted before ``at_s``, or `PRIMARY`."""
    return next((tenure.host for tenure in reversed(tenures) if tenure.start_s < at_s), PRIMARY)


def _select_role_events(logs: Logs, peers: Peers) -> Iterator[Event]:
    """Yield the events that show a server's role, using its manager's log as a fallback."""
    has_log = {event.host for event in logs.events if event.program in STORES}
    for event in logs.events:
        name, means = event.line.event, event.line.means
        if event.program in ("orchestrator", "mysqlfailover") and "leader" in event.fields:
            if means != "ordered":  # an asynchronous MySQL replica does not log its promotion
                line = event.line._replace(means="promoted")
                yield event._replace(host=peers.resolve(event.fields["leader"]), line=line)
        elif event.program == "host":
            is_killed = means == "killed" and identify_program(event) in STORES
            if is_killed or (means == "boots" and event.host not in has_log):
                yield event
        elif event.program in STORES:
            # These three say nothing about the role: a group's election, a switchover's
            # announcement, and Galera dropping another node.
            is_role = means in _ROLES and name not in ("primary-elected", "switchover", "removed")
            if (
                is_role or name in ("majority-restored", "view")
            ) and not is_unlock_without_promotion(logs, event):
                yield event
        elif event.program == "patroni" and event.host not in has_log and means in _PATRONI_ROLES:
            yield event


def is_unlock_without_promotion(logs: Logs, event: Event) -> bool:
    """Return whether MySQL cleared ``super_read_only`` without being promoted in a group."""
    leads = (other for other in logs.by_host.get(event.host, ()) if other.line.means == "leads")
    is_unlock = event.line.event == "takes-writes"
    return is_unlock and all(abs(other.at_s - event.at_s) > _ELECTION_S for other in leads)


def _find_initial_primaries(logs: Logs, peers: Peers, events: Sequence[Event]) -> set[str]:
    """Return the hosts that were already primary when the logs began."""
    if nodes := logs.find_hosts_running("galera"):
        first = {event.host: event.line.means for event in reversed(events)}
        crashed = {event.host for event in events if is_crash_recovery(event)}
        return {host for host in nodes if first.get(host) not in _RESTARTS or host in crashed}
    promotions = (event for event in events if event.line.means in ("promoted", "elected"))
    promotion = next(promotions, None)
    promoted, promoted_s = (promotion.host, promotion.at_s) if promotion else (None, inf)
    for event in logs.events:
        is_earlier = event.at_s < promoted_s - _SAME_START_S
        if event.line.means == "leads" and is_earlier:
            starts = (line.at_s for line in logs.by_host[event.host] if line.line.means == "starts")
            is_first_start = any(abs(at_s - event.at_s) < _SAME_START_S for at_s in starts)
            return set() if is_first_start else {event.host}
        names_old_primary = (
            event.at_s <= promoted_s or event.line.event in _EVENTS_NAMING_OLD_PRIMARY
        )
        is_reliable = event.host not in logs.clocks.uncertain
        if names_old_primary and is_reliable and (host := peers.find_named_primary(event)):
            return {host} if is_earlier or host != promoted else set()
    # Only a primary recovers from a crash and then accepts writes without a promotion.
    host_events = logs.by_host.get(promoted, ()) if promoted is not None else ()
    before = {
        line.line.event
        for line in host_events
        if line.program == "postgresql" and line.at_s < promoted_s
    }
    return (
        {host_events[0].host}
        if before & {"killed", "crashed"} and "promoting" not in before
        else set()
    )


def is_crash_recovery(event: Event) -> bool:
    """Return whether a line reports an unclean shutdown, excluding a new Galera node."""
    return event.line.means == "crashed" and not event.fields.get("state", "").startswith("0" * 8)


def _find_last_seen_s(logs: Logs, host: str, restart_s: float) -> float:
    """Return when a server or its Patroni last logged a line before a restart."""
    sources = [LogSource(host, program) for program in (*STORES, "patroni")]
    if restart_s == inf:
        return max(logs.activity.find_adjacent_times(source, inf)[0] for source in sources)
    return max(logs.activity.find_last_line_before_restart(source, restart_s) for source in sources)
