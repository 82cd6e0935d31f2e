"""Trace events that a timeline marks, with their lanes and labels."""

from collections.abc import Callable, Collection, Iterable, Sequence
from dataclasses import dataclass
from typing import Final, NamedTuple

from sengu.experiments.simulation.timeline.lanes import (
    CLASS_LANE,
    NAMES_PREFIX,
    find_templated_host,
    host_lane,
    load_lane,
    name_lane,
)
from sengu.experiments.simulation.world.world import World
from sengu.models.assembly.faults.targets import TargetNames
from sengu.models.assembly.systems import SYSTEMS
from sengu.models.base.system import Fields
from sengu.sim.trace import Record

ATTEMPT: Final = "operator tries a fix"
"""The label of a finished job. The trace calls it "fixed", whether or not it has helped."""

_SWAP_EVENTS: Final = frozenset(
    {"swap-begins", "swap-done", "swap-goes-wrong", "swap-given-up", "swap-skipped", "swap-back"}
)
_LABELS: Final = {event: label for system in SYSTEMS for event, label in system.marks.items()}
"""An event that several systems log has the same label in all of them."""
_MEMBER_EVENTS: Final = {"EventMemberFailed": "failed", "EventMemberJoin": "joined"}


@dataclass(frozen=True)
class LaneMap:
    """A mapping from trace entities to timeline lanes."""

    targets: TargetNames
    by_check: dict[tuple[str, str], str]
    by_node: dict[str, str]
    by_file: dict[str, str]
    by_store: dict[str, str]
    consul: str = "consul"
    involved_hosts: Sequence[str] = ()

    @classmethod
    def from_world(cls, world: World, involved_hosts: Sequence[str] = ()) -> LaneMap:
        """Build the mapping. A fault of a site or link prefers one of the ``involved_hosts``."""
        host = find_templated_host(world)
        return cls(
            targets=world.targets.names,
            by_check=_check_lanes(world),
            by_node={
                name.name.partition(".node.")[0]: name_lane(name)
                for name in world.service.published
            },
            by_file={f"consul-template@{host}": NAMES_PREFIX + host} if host else {},
            by_store={name: min(store.servers) for name, store in world.stores.items()},
            involved_hosts=involved_hosts,
        )

    def has_lane(self, target: str) -> bool:
        """Return whether a fault's target has its own lane. A link does not."""
        return target in self.targets.processes or target in self.targets.site_of

    def find_lane(self, target: str) -> str:
        """Return the lane that shows a fault's target; a site or link uses one of its hosts."""
        if target in self.targets.processes:
            return target
        if target in self.targets.site_of:
            return host_lane(target)

        try:
            ends = self.targets.resolve(target, ("site", "pair", "group")).names
        except ValueError:
            return ""

        hosts = self.targets.hosts_of(ends[0])
        involved = (host for host in self.involved_hosts if host in hosts)
        return host_lane(next(involved, min(hosts, default="")))


def _check_lanes(world: World) -> dict[tuple[str, str], str]:
    """Return the lane of each Consul check, by its host and ID."""
    consul = world.service.design.consul
    if consul is None:
        return {}

    places: dict[tuple[str, str], str] = {}
    for service in consul.services.values():
        if service.check is not None:
            names = (name for name in world.service.published if name.store.name == service.of)
            for name in names:
                for address in name.store.servers:
                    host = address.partition("@")[2]
                    places[host, service.check.check_id] = name_lane(name)
        elif service.http_check is not None:
            for instance in world.applications[service.of]:
                host = instance.process.host.name
                places[host, service.http_check.check_id] = load_lane(instance)
    return places


class MarkedEvent(NamedTuple):
    """A marked event: its lane, its time and its label."""

    lane: str
    time_ns: int
    label: str


def collect_marks(
    records: Iterable[Record], lanes: Collection[str], places: LaneMap
) -> list[MarkedEvent]:
    """Return the marks for the trace records that belong to one of the ``lanes``."""
    marks = []
    for record in records:
        place = _place_record(record, places)
        if place is None:
            continue

        lane, label = place
        if lane in lanes and label:
            marks.append(MarkedEvent(lane, record.time_ns, label))
    return marks


def _place_record(record: Record, places: LaneMap) -> Place:
    fields = dict(record.fields)
    if label := _LABELS.get(record.event):
        return record.entity, label(record.event, fields)
    if read := _READERS.get(record.event):
        return read(record, fields, places)
    return None


def is_marked(record: Record) -> bool:
    """Return whether timelines mark this kind of event."""
    if label := _LABELS.get(record.event):
        return bool(label(record.event, dict(record.fields)))
    return record.event in _READERS


# Each reader returns a record's lane and label, or None if the record gets no mark.
Place = tuple[str, str] | None


def _mark_fault(record: Record, fields: Fields, places: LaneMap) -> Place:
    kind = str(fields["kind"])
    target = str(fields["target"])
    begins = record.event == "fault-begin"

    if kind in ("kill", "kill-backend"):
        label = kind if begins else ""
    else:
        # The lane belongs to one end of the link, so the label must name the link.
        subject = kind if places.has_lane(target) else f"{kind} {target}"
        label = f"{subject} begins" if begins else f"{subject} ends"
    return places.find_lane(target), label


def _mark_check_status(record: Record, fields: Fields, places: LaneMap) -> Place:
    if "status" not in fields:
        return None
    host = record.entity.partition("@")[2]
    lane = places.by_check.get((host, str(fields["check"])), "")
    # A load lane is already named after its backend.
    status = str(fields["status"])
    return lane, status if lane.startswith("load on ") else f"{host} {status}"


def _mark_node(record: Record, fields: Fields, places: LaneMap) -> Place:
    verb = record.event.partition("-")[0]
    return places.by_node.get(str(fields["node"]), ""), f"{verb}ed"


def _mark_rendered_file(record: Record, fields: Fields, places: LaneMap) -> Place:
    return places.by_file.get(record.entity, ""), "rewritten"


def _mark_leader_loss(record: Record, fields: Fields, places: LaneMap) -> Place:
    return places.consul, record.event


def _mark_member_event(record: Record, fields: Fields, places: LaneMap) -> Place:
    return places.consul, f"{fields['node']} {_MEMBER_EVENTS[record.event]}"


def _mark_swap(record: Record, fields: Fields, places: LaneMap) -> Place:
    return places.by_store.get(record.entity.rpartition("/")[2], ""), record.event


def _mark_manual_action(record: Record, fields: Fields, places: LaneMap) -> Place:
    return str(fields["server"]), record.event


def _mark_restore(record: Record, fields: Fields, places: LaneMap) -> Place:
    return str(fields["what"]).partition(" ")[0], record.event


def _mark_job(record: Record, fields: Fields, places: LaneMap) -> Place:
    """Mark an operator's job on the users' lane, since operators end most long outages."""
    return CLASS_LANE, "operator paged" if record.event == "page" else ATTEMPT


def _mark_failed_fix(record: Record, fields: Fields, places: LaneMap) -> Place:
    return CLASS_LANE, "operator finds no fix"


def _mark_escalation(record: Record, fields: Fields, places: LaneMap) -> Place:
    return CLASS_LANE, "incident escalated" if record.event == "escalated" else "service restored"


def _mark_reconnect(record: Record, fields: Fields, places: LaneMap) -> Place:
    return str(fields["application"]), record.event


def _mark_sentinel_move(record: Record, fields: Fields, places: LaneMap) -> Place:
    return str(fields["stopped"]), "moved"


_READERS: Final[dict[str, Callable[[Record, Fields, LaneMap], Place]]] = {
    **dict.fromkeys(_SWAP_EVENTS, _mark_swap),
    **dict.fromkeys(_MEMBER_EVENTS, _mark_member_event),
    "fault-begin": _mark_fault,
    "fault-end": _mark_fault,
    "synced": _mark_check_status,
    "register-node": _mark_node,
    "deregister-node": _mark_node,
    "rendered": _mark_rendered_file,
    "leader-lost": _mark_leader_loss,
    "promotes": _mark_manual_action,
    "rejoins": _mark_manual_action,
    "fences-stalled-server": _mark_manual_action,
    "lifts-write-quorum": _mark_manual_action,
    "restores-write-quorum": _mark_manual_action,
    "holds-back": _mark_manual_action,
    "drains": _mark_reconnect,
    "puts-back": _mark_reconnect,
    "bypasses": _mark_reconnect,
    "restores": _mark_restore,
    "page": _mark_job,
    "fixed": _mark_job,
    "nothing-helps": _mark_failed_fix,
    "escalated": _mark_escalation,
    "restores-service": _mark_escalation,
    "reconnects": _mark_reconnect,
    "sentinel-moved": _mark_sentinel_move,
}
