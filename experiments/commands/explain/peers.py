"""Peer reports in logs: map addresses to hosts, and find when each host was unreachable."""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Iterator
from itertools import chain
from math import inf
from typing import Final, NamedTuple

from sengu.experiments.commands.explain.host_names import parse_address_host
from sengu.experiments.commands.explain.log_events import STORES, Event
from sengu.experiments.commands.explain.log_merge import Logs

PRIMARY: Final = "the primary"
"""The placeholder for a primary whose name is not logged."""

_UNREACHABLE_EVENTS: Final = {
    ("sentinel", "+sdown"): ("address", "redis"),
    ("sentinel", "misses"): ("address", "sentinel"),
    ("sentinel", "misses-replica"): ("replica", "redis"),
    ("etcd", "peer-inactive"): ("member", "etcd"),
    ("patroni", "leader-race"): ("member", "patroni"),
    ("haproxy", "DOWN"): ("server", ""),
    ("galera", "nonlive"): ("address", "galera"),
    ("galera", "silent"): ("address", "galera"),
    ("mysql", "unreachable"): ("member", "mysql"),
    ("mysql", "master-refuses"): ("source", "mysql"),
    ("mysql", "master-unreachable"): ("source", "mysql"),
    ("mysql", "master-hangs"): ("source", "mysql"),
    ("orchestrator", "refused"): ("source", "mysql"),
    ("orchestrator", "no-answer"): ("source", "mysql"),
    ("orchestrator", "DeadMaster"): ("source", "mysql"),
    ("mysqlfailover", "master-may-be-down"): ("", "mysql"),
    ("cloudnative_pg", "unhealthy"): ("", "postgresql"),
}
"""Events that report an unreachable peer: the field that names it, and the affected program."""

_REACHABLE_EVENTS: Final = {
    ("sentinel", "-sdown"): ("address", "redis"),
    ("sentinel", "finds"): ("address", "sentinel"),
    ("sentinel", "finds-replica"): ("replica", "redis"),
    ("etcd", "peer-active"): ("member", "etcd"),
    ("haproxy", "UP"): ("server", ""),
    ("galera", "all-reachable"): ("", "galera"),
    ("mysql", "reachable"): ("member", "mysql"),
    ("mysqlfailover", "master-ok"): ("", "mysql"),
}
"""Events that report a peer as reachable again, in the same form."""

_PRIMARY_FIELDS: Final = {
    ("sentinel", "+monitor"): "address",
    ("sentinel", "+sdown"): "address",
    ("sentinel", "+switch-master"): "old",
    ("patroni", "follows"): "leader",
    ("mysql", "follows"): "primary",
    ("mysql", "primary-left"): "source",
    ("mysql", "master-refuses"): "source",
    ("mysql", "master-unreachable"): "source",
    ("orchestrator", "recover-dead-master"): "source",
    ("orchestrator", "DeadMaster"): "source",
}

_OWN_ID_FIELDS: Final = {"sentinel": ("own",), "etcd": ("id", "voter"), "galera": ("self",)}
_ID: Final = re.compile(r"[0-9a-f]{8}")
_PEER_ONLY_EVENTS: Final = (
    "misses",
    "nonlive",
    "unreachable",
    "removed",
    "primary-left",
    "follows",
    "peer-inactive",
)

_BRIEF_S: Final = 2.0
"""Heuristic: a shorter loss of contact is normal, as peers reconnect whenever one of them joins."""

_PUBLISHED_S: Final = 5.0
"""Heuristic: a new primary is announced within this time of its promotion."""


class Report(NamedTuple):
    """A line in which a host reports that ``program`` on ``subject`` does not answer.

    ``until_s`` is when the program answered again; it is infinite if no line says so.
    """

    event: Event
    subject: str
    program: str
    until_s: float = inf

    @property
    def at_s(self) -> float:
        """The time of the line."""
        return self.event.at_s


class Peers:
    """A resolver from the addresses, IDs and member names in log lines to hosts."""

    def __init__(self, logs: Logs) -> None:
        self._logs = logs
        self._events = [*chain.from_iterable(map(_split_by_address, logs.events))]
        self._hosts: dict[str, str] = {}
        self._learn_own_names()
        self._learn_addresses()

    def resolve(self, name: str) -> str:
        """Return the host that a name refers to; for an unknown name, just strip the port."""
        return self._hosts.get(_make_lookup_key(name), parse_address_host(name))

    def find_subject(self, event: Event) -> str:
        """Return the other host that a line is about; empty if it names none."""
        key = event.program, event.line.event
        field = (_UNREACHABLE_EVENTS.get(key) or _REACHABLE_EVENTS.get(key) or ("",))[0]
        if event.line.event == "+switch-master":
            field = "leader"
        names = (field, "primary", "source", "address", "member")
        name = next((event.fields[name] for name in names if name in event.fields), "")
        return ", ".join(map(self.resolve, name.split()))

    def find_named_primary(self, event: Event) -> str:
        """Return the host that a line names as the current primary; empty if it names none."""
        name = event.fields.get(_PRIMARY_FIELDS.get((event.program, event.line.event), ""))
        return self.resolve(name) if name else ""

    def _learn_own_names(self) -> None:
        for event in self._events:
            fields = _OWN_ID_FIELDS.get(event.program, ())
            if event.program == "patroni" and event.line.event in (
                "leads",
                "follows",
                "lock-owner",
            ):
                fields = ("leader" if event.line.event == "leads" else "name",)
            elif event.program == "etcd" and event.line.event == "candidate":
                fields = ("member",)
            for field in event.fields.keys() & fields:
                name = event.fields[field]
                self._hosts[_make_lookup_key(name.rpartition("(")[2])] = event.host

    def _learn_addresses(self) -> None:
        """Map addresses to hosts by member ID, by role, or by elimination."""
        reporters: dict[tuple[str, str], set[str]] = defaultdict(set)
        for event in self._events:
            fields = event.fields
            member, address = fields.get("id") or fields.get("member"), fields.get("address")
            if member and address and _make_lookup_key(member) in self._hosts:
                self._hosts.setdefault(
                    _make_lookup_key(address), self._hosts[_make_lookup_key(member)]
                )
            name = address or member or fields.get("source") or fields.get("primary")
            if name and event.line.event in _PEER_ONLY_EVENTS:
                reporters[event.program, _make_lookup_key(name)].add(event.host)
        for (program, name), hosts in reporters.items():
            if len(hosts) > 1 and len(rest := self._logs.find_hosts_running(program) - hosts) == 1:
                self._hosts.setdefault(name, *rest)
        for name, host in self._find_primary_aliases():
            reports_it_down = any(
                host in hosts
                for (_, missed), hosts in reporters.items()
                if missed == _make_lookup_key(name)
            )
            if _make_lookup_key(name) not in self._logs.by_host and not reports_it_down:
                self._hosts.setdefault(_make_lookup_key(name), host)

    def _find_primary_aliases(self) -> Iterator[tuple[str, str]]:
        """Yield (alias, host) for each name that peers use for an identifiable primary."""
        events = [event for event in self._events if event.program in (*STORES, "sentinel")]
        promotions = [event for event in events if event.line.means == "promoted"]
        for event in events:
            if event.line.event in ("+switch-master", "primary-elected"):
                candidates = {
                    promotion.host
                    for promotion in promotions
                    if abs(promotion.at_s - event.at_s) < _PUBLISHED_S
                }
                if len(candidates) == 1:
                    yield event.fields.get("leader") or event.fields["member"], min(candidates)
        first_s = next(
            (promotion.at_s - _BRIEF_S for promotion in promotions if promotion.program == "redis"),
            inf,
        )
        early = [event for event in events if event.at_s < first_s]
        leaders = {event.host for event in early if event.line.means == "leads"}
        named = (event for event in events if (event.program, event.line.event) in _PRIMARY_FIELDS)
        if len(leaders) == 1 and (first := next(named, None)) and first.program == "sentinel":
            yield first.fields[_PRIMARY_FIELDS[first.program, first.line.event]], min(leaders)

    def find_reports(self) -> list[Report]:
        """Return the reports of unreachable peers in order, omitting brief losses of contact.

        The subject of a line that only says "the master" is `PRIMARY`.
        """
        reports: list[Report] = []
        pending: dict[tuple[str, str], list[int]] = defaultdict(list)
        for event in self._events:
            key, subject = (event.program, event.line.event), self.find_subject(event)
            if (
                key in _UNREACHABLE_EVENTS
                and _is_failure(event)
                and not self._is_noise(event, subject)
            ):
                pending[event.host, _UNREACHABLE_EVENTS[key][1]].append(len(reports))
                reports.append(Report(event, subject or PRIMARY, _UNREACHABLE_EVENTS[key][1]))
            elif key in _REACHABLE_EVENTS:
                indexes = pending[event.host, _REACHABLE_EVENTS[key][1]]
                for index in [
                    index for index in indexes if subject in ("", reports[index].subject)
                ]:
                    reports[index] = reports[index]._replace(until_s=event.at_s)
                    indexes.remove(index)
        # Galera logs a timeout only after 3 s of silence, however soon the peer is back.
        return [
            report
            for report in reports
            if report.until_s - report.at_s > _BRIEF_S or report.event.line.event == "silent"
        ]

    def _is_noise(self, event: Event, subject: str) -> bool:
        """Return whether a report names an unknown etcd ID, or a Galera node's own address."""
        if event.program == "galera":
            return subject == event.host or event.fields.get("member", "").startswith("00000000")
        return event.program == "etcd" and subject not in self._logs.find_hosts_running("etcd")


def _split_by_address(event: Event) -> list[Event]:
    """Split a line in which Galera lists several unreachable peers."""
    if event.line.event != "nonlive":
        return [event]
    return [
        event._replace(fields={**event.fields, "address": address})
        for address in event.fields["address"].split()
    ]


def _is_failure(event: Event) -> bool:
    """Return whether a line shows a real failure, not a routine health check or poll."""
    if event.program == "haproxy":
        return "layer" in event.fields
    return event.program != "patroni" or event.line.template.startswith("Request failed")


def _make_lookup_key(name: str) -> str:
    """Return the host of an address, or an ID shortened to 8 characters as Galera logs it."""
    return name[:8] if _ID.match(name) else parse_address_host(name)
