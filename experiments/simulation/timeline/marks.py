"""Trace events that a timeline marks, with their lanes and labels."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable
from dataclasses import dataclass
from typing import Final, NamedTuple

from sengu.experiments.simulation.timeline.lanes import (
    CLASS_LANE,
    NAMES_PREFIX,
    host_lane,
    load_lane,
    name_lane,
    names_host,
)
from sengu.experiments.simulation.world.world import World
from sengu.models.assembly.faults.targets import TargetNames
from sengu.models.assembly.systems import SYSTEMS
from sengu.models.base.system import Fields
from sengu.sim.trace import Record

_SWAP_EVENTS: Final = frozenset(
    {"swap-begins", "swap-done", "swap-goes-wrong", "swap-given-up", "swap-skipped", "swap-back"}
)
_LABELS: Final = {event: label for system in SYSTEMS for event, label in system.marks.items()}
"""An event that several systems log has the same label in all of them."""
_MEMBER_EVENTS: Final = {"EventMemberFailed": "failed", "EventMemberJoin": "joined"}


@dataclass(frozen=True)
class Places:
    """Maps trace entities to lanes.

    Attributes:
        of_checks: by (host, check), the lane of the published name or the checked backend.
        of_nodes: by external node, the lane of its name.
        of_files: by consul-template process, the lane of the file that it renders.
        of_stores: by store, the lane of its first server.
    """

    targets: TargetNames
    of_checks: dict[tuple[str, str], str]
    of_nodes: dict[str, str]
    of_files: dict[str, str]
    of_stores: dict[str, str]
    consul: str = "consul"

    @classmethod
    def in_world(cls, world: World) -> Places:
        """Build the mapping for a world."""
        host = names_host(world)
        return cls(
            targets=world.targets.names,
            of_checks=_check_lanes(world),
            of_nodes={
                name.name.partition(".node.")[0]: name_lane(name)
                for name in world.service.published
            },
            of_files={f"consul-template@{host}": NAMES_PREFIX + host} if host else {},
            of_stores={name: min(store.servers) for name, store in world.stores.items()},
        )

    def has_lane(self, target: str) -> bool:
        """Return whether a fault's target has its own lane; a link borrows that of a host."""
        return target in self.targets.processes or target in self.targets.site_of

    def of_target(self, target: str) -> str:
        """Return the lane that shows a fault's target; a site or link uses its first host."""
        if target in self.targets.processes:
            return target
        if target in self.targets.site_of:
            return host_lane(target)
        try:
            ends = self.targets.resolve(target, ("site", "pair", "group")).names
        except ValueError:
            return ""
        return host_lane(min(self.targets.hosts_of(ends[0]), default=""))


def _check_lanes(world: World) -> dict[tuple[str, str], str]:
    consul = world.service.design.consul
    places: dict[tuple[str, str], str] = {}
    for service in consul.services.values() if consul is not None else ():
        if service.check is not None:
            for name in world.service.published:
                if name.store.name == service.of:
                    for address in name.store.servers:
                        host = address.partition("@")[2]
                        places[host, service.check.check_id] = name_lane(name)
        elif service.http_check is not None:
            for instance in world.applications[service.of]:
                places[instance.process.host.name, service.http_check.check_id] = load_lane(
                    instance
                )
    return places


class MarkedEvent(NamedTuple):
    """A marked event: its lane, its time and its label."""

    lane: str
    time_ns: int
    label: str


def marks_of(
    records: Iterable[Record], lanes: Collection[str], places: Places
) -> list[MarkedEvent]:
    """Return the marks of a trace that fall on one of the ``lanes``."""
    marks = []
    for record in records:
        fields = dict(record.fields)
        if label := _LABELS.get(record.event):
            place: Place = record.entity, label(record.event, fields)
        else:
            read = _READERS.get(record.event)
            place = read(record, fields, places) if read is not None else None
        if place is not None and place[0] in lanes and place[1]:
            marks.append(MarkedEvent(place[0], record.time_ns, place[1]))
    return marks


def is_marked(record: Record) -> bool:
    """Return whether timelines mark this kind of event."""
    if label := _LABELS.get(record.event):
        return bool(label(record.event, dict(record.fields)))
    return record.event in _READERS


# Each reader returns a record's lane and label, or None if the record gets no mark.
Place = tuple[str, str] | None


def _fault(record: Record, words: Fields, places: Places) -> Place:
    kind, target = str(words["kind"]), str(words["target"])
    begins = record.event == "fault-begin"
    if kind in ("kill", "kill-backend"):
        label = kind if begins else ""
    else:
        # The lane belongs to one end of the link, so the label must name the link.
        subject = kind if places.has_lane(target) else f"{kind} {target}"
        label = f"{subject} begins" if begins else f"{subject} ends"
    return places.of_target(target), label


def _synced(record: Record, words: Fields, places: Places) -> Place:
    if "status" not in words:
        return None
    host = record.entity.partition("@")[2]
    lane = places.of_checks.get((host, str(words["check"])), "")
    # A load lane is already named after its backend.
    status = str(words["status"])
    return lane, status if lane.startswith("load on ") else f"{host} {status}"


def _node(record: Record, words: Fields, places: Places) -> Place:
    verb = record.event.partition("-")[0]
    return places.of_nodes.get(str(words["node"]), ""), f"{verb}ed"


def _rendered(record: Record, words: Fields, places: Places) -> Place:
    return places.of_files.get(record.entity, ""), "rewritten"


def _leader(record: Record, words: Fields, places: Places) -> Place:
    return places.consul, record.event


def _member(record: Record, words: Fields, places: Places) -> Place:
    return places.consul, f"{words['node']} {_MEMBER_EVENTS[record.event]}"


def _swap(record: Record, words: Fields, places: Places) -> Place:
    return places.of_stores.get(record.entity.rpartition("/")[2], ""), record.event


def _manual_action(record: Record, words: Fields, places: Places) -> Place:
    return str(words["server"]), record.event


def _restored(record: Record, words: Fields, places: Places) -> Place:
    return str(words["what"]).partition(" ")[0], record.event


def _job(record: Record, words: Fields, places: Places) -> Place:
    """Operator actions go on the users' lane: they end most long outages."""
    return CLASS_LANE, "operator paged" if record.event == "page" else "operator's fix done"


def _no_fix(record: Record, words: Fields, places: Places) -> Place:
    return CLASS_LANE, "operator finds no fix"


def _reconnected(record: Record, words: Fields, places: Places) -> Place:
    return str(words["application"]), record.event


def _moved(record: Record, words: Fields, places: Places) -> Place:
    return str(words["stopped"]), "moved"


_READERS: Final[dict[str, Callable[[Record, Fields, Places], Place]]] = {
    **dict.fromkeys(_SWAP_EVENTS, _swap),
    **dict.fromkeys(_MEMBER_EVENTS, _member),
    "fault-begin": _fault,
    "fault-end": _fault,
    "synced": _synced,
    "register-node": _node,
    "deregister-node": _node,
    "rendered": _rendered,
    "leader-lost": _leader,
    "promotes": _manual_action,
    "rejoins": _manual_action,
    "restores": _restored,
    "page": _job,
    "fixed": _job,
    "nothing-helps": _no_fix,
    "reconnects": _reconnected,
    "sentinel-moved": _moved,
}
