"""A replication group: reachability between members, quorum, views, and primary election.

Views are agreed by Paxos, so there is one newest view. The group exists only in its members'
memory: when that view has lost its majority, an operator must intervene
(``group_replication_force_members``, ``group_replication_bootstrap_group``).
"""

from collections.abc import Callable, Iterable, Mapping
from functools import partial
from itertools import combinations
from typing import Final

from sengu.models.base.network.tcp_direction import Sender, TcpDirection
from sengu.models.group_replication.detector import DETECTOR_NS, Detector
from sengu.models.group_replication.dialling import IDLE_TIMEOUT_NS, BlockingReconnect
from sengu.models.group_replication.joining import JoinProcedure
from sengu.models.group_replication.leaving import ShutdownProcedure
from sengu.models.group_replication.member import GroupMember, View
from sengu.sim.engine import Kernel
from sengu.sim.grid import Regular
from sengu.sim.network import Network, Route
from sengu.sim.state import Entity, computed, state
from sengu.sim.watch import Watch

_NO_VIEW: Final = View(0, (), "")
_FIRST_RTO_S: Final = (0.218, 0.226, 0.234)
"""Fitted minimum, median and maximum retransmission timeout of the slowest connection to a peer.
XCom replies on another connection, so delayed ACKs inflate it; ``ss`` showed 204 to 228 ms.
"""


class Group(Entity):
    """A replication group and its agreed membership.

    ``agreed`` is the newest view. ``links`` holds the connection between each pair of members.
    ``ticks`` is the failure detector's schedule; the first member's detector informs the others.
    """

    members: Final[Mapping[str, GroupMember]]
    network: Final[Network]
    ticks: Final[Regular]
    links: Final[Mapping[frozenset[str], TcpDirection]]
    joining: Final[Mapping[str, JoinProcedure]]
    shutdowns: Final[Mapping[str, ShutdownProcedure]]
    detectors: Final[Mapping[str, Detector]]
    dialling: Final[Mapping[str, BlockingReconnect]]
    agreed: View = state(_NO_VIEW)

    def __init__(self, kernel: Kernel, name: str, members: Mapping[str, GroupMember]) -> None:
        super().__init__(kernel, f"group/{name}")
        self.members = frozendict(members)
        self.network = next(iter(members.values())).network
        phase_ns = kernel.stream(self.path, "detector").between(0, DETECTOR_NS)
        self.ticks = Regular(phase_ns, DETECTOR_NS)
        pairs = combinations(members, 2)
        self.links = frozendict({frozenset(pair): self._build_link(*pair) for pair in pairs})
        for member in members.values():
            member.group = self
        self.joining = self._build_per_member(JoinProcedure)
        self.shutdowns = self._build_per_member(ShutdownProcedure)
        self.detectors = self._build_per_member(Detector)
        self.dialling = self._build_per_member(BlockingReconnect)
        no_source: GroupMember | None = None
        for member in members.values():
            source = partial(self._find_source, member)
            Watch(kernel, f"{member.path}/receives", source, member.receive, no_source)

    def _build_per_member[T](self, part: Callable[[Group, GroupMember], T]) -> Mapping[str, T]:
        return frozendict({key: part(self, member) for key, member in self.members.items()})

    def _build_link(self, address: str, peer: str) -> TcpDirection:
        """Build the link between two members; after a partition it resumes on retransmission.

        The link always carries heartbeats, and stays open even if none arrive.
        """
        local, remote = self.members[address].process.host, self.members[peer].process.host

        def route() -> Route:
            return self.network.route(local.name, remote.name)

        def is_blocked() -> bool:
            return not (local.running and remote.running and route().open)

        def now_ns() -> int:
            return self.kernel.now

        sender = Sender(
            is_blocked, now_ns, replaced_ns=lambda cut_ns: None, first_waits_s=_FIRST_RTO_S
        )
        return TcpDirection(self.kernel, f"{self.path}/{local.name}={remote.name}", route, sender)

    def settle(self, members: Iterable[str]) -> None:
        """Begin in the steady state; the first member is primary."""
        order = tuple(members)
        self.agreed = View(1, order, order[0])
        for member in self.members.values():
            member.process.start()
            member.settle(self.agreed)

    def renew_links(self, member: GroupMember) -> None:
        """Reset the connections of a restarted member, clearing any retransmission backoff."""
        for pair, link in self.links.items():
            if member.address in pair and not link.sender.cut():
                link.reset()

    def disconnect(self, member: GroupMember) -> None:
        """Handle the exit of a member's XCom by restarting the peers' reconnect backoff.

        The backoff counts from when the connections to the member closed: now, or earlier if they
        have already timed out.
        """
        joining, now = self.joining[member.address], self.kernel.now
        if member.address in self.agreed.members:
            joining.restart_backoff(now, redialled=True)
        else:
            joining.restart_backoff(min(now, joining.closed_ns))

    # Reachability ------------------------------------------------------------------------------

    def is_connected(self, member: GroupMember, peer: GroupMember) -> bool:
        """Return whether both servers are running and can exchange messages."""
        if not (member.process.running and peer.process.running):
            return False
        return member is peer or self.links[frozenset((member.address, peer.address))].carries

    def receives_heartbeats(self, member: GroupMember, peer: GroupMember) -> bool:
        """Return whether ``member`` receives heartbeats from ``peer``.

        A peer sends heartbeats as long as it is in any view.
        """
        return peer.view is not None and self.is_connected(member, peer)

    def is_silent(self, member: GroupMember, peer: GroupMember) -> bool:
        """Return whether an attempt to connect to another member's host times out."""
        local, remote = member.process.host, peer.process.host
        if member is peer or self.network.refuses(local.name, remote.name):
            return False
        return not (remote.running and self.network.route(local.name, remote.name).open)

    def count_reachable(self, member: GroupMember) -> int:
        """Count the reachable members in a member's view, including the member itself."""
        view = member.view
        return (
            0
            if view is None
            else sum(self.receives_heartbeats(member, self.members[a]) for a in view.members)
        )

    def has_quorum(self, member: GroupMember) -> bool:
        """Return whether a member has the latest view and can reach a majority of the group."""
        agreed = self.agreed
        return member.view == agreed and 2 * self.count_reachable(member) > len(agreed.members)

    def reaches_consensus(self, primary: GroupMember) -> bool:
        """Return whether the primary's writes reach a majority, or all members with ``AFTER``."""
        if not self.has_quorum(primary) or self.dialling[primary.address].is_dialling:
            return False
        members = self.agreed.members
        reachable = [
            peer for peer in members if self.receives_heartbeats(primary, self.members[peer])
        ]
        if primary.spec.waits_for_all_members and len(reachable) < len(members):
            return False
        return 2 * sum(not self.dialling[peer].is_dialling for peer in reachable) > len(members)

    def find_quorum_peer(self, member: GroupMember) -> GroupMember | None:
        """Return a member with quorum that ``member`` can reach; ``member`` itself comes last."""
        peers = sorted(self.members.values(), key=lambda peer: peer is member)
        return next(
            filter(partial(self.is_connected, member), filter(self.has_quorum, peers)), None
        )

    def can_admit(self, member: GroupMember) -> bool:
        """Return whether a server may join now.

        It cannot join while the group still lists it, or while it cannot reach the first member,
        which sends the views (``detector_task``).
        """
        listed = (self.members[peer] for peer in self.agreed.members)
        first = next((peer for peer in listed if self.has_quorum(peer)), None)
        is_new = member.address not in self.agreed.members
        return is_new and first is not None and self.is_connected(member, first)

    @computed
    def is_alive(self) -> bool:
        """Whether any member has quorum."""
        return any(self.has_quorum(peer) for peer in self.members.values())

    @property
    def stuck_member(self) -> GroupMember | None:
        """The member that should expel a suspect, but never will; see `Detector.is_stuck`."""
        stuck = (detector.member for detector in self.detectors.values() if detector.is_stuck)
        return next(filter(self.has_quorum, stuck), None)

    # Views -------------------------------------------------------------------------------------

    def install(self, proposer: GroupMember, members: Iterable[str], primary: str = "") -> None:
        """Install a new view, which ``proposer`` sends to the other members."""
        listed, old_primary = tuple(members), self.agreed.primary
        new_primary = primary or (old_primary if old_primary in listed else self._elect(listed))
        for address in self.agreed.members:
            if address not in listed and self.members[address].view is not None:
                # Nothing is sent to the removed member, so its connections will time out.
                self.joining[address].restart_backoff(self.kernel.now + IDLE_TIMEOUT_NS)
        for detector in self.detectors.values():
            detector.pending_expels &= frozenset(listed)
        self.agreed = View(self.agreed.number + 1, listed, new_primary)
        if new_primary != old_primary and new_primary:
            proposer.record("primary-elected", member=new_primary)
        proposer.adopt(self.agreed)

    def _elect(self, members: Iterable[str]) -> str:
        """Return the next primary: the highest weight, then the lowest ``server_uuid``.

        Source: ``sort_members_for_election`` in ``primary_election_utils.cc``. In MySQL the lowest
        version ranks first, but all simulated members run the same version.
        """
        eligible = [self.members[peer] for peer in members]
        eligible = [peer for peer in eligible if peer.member_state == "ONLINE"]
        return min(eligible, key=lambda peer: (-peer.weight, peer.uuid)).address if eligible else ""

    def elect_primary_if_missing(self, member: GroupMember) -> None:
        """Elect a primary if the group has none because no member was ONLINE."""
        if not self.agreed.primary and self.has_quorum(member):
            self.install(member, self.agreed.members)

    def reset(self, member: GroupMember) -> None:
        """Reset a member whose process has ended; the others still list it."""
        for part in (self.joining, self.shutdowns, self.detectors):
            part[member.address].reset()

    # Operator actions --------------------------------------------------------------------------

    def force_members(self, member: GroupMember) -> None:
        """Force a membership of the reachable servers (``group_replication_force_members``)."""
        view = member.view
        if view is not None:
            reachable = [
                peer
                for peer in view.members
                if self.receives_heartbeats(member, self.members[peer])
            ]
            self.install(member, reachable)

    def bootstrap(self, member: GroupMember) -> None:
        """Start a new group with this server's data (``group_replication_bootstrap_group``)."""
        self.joining[member.address].reset()
        for joining in self.joining.values():
            joining.restart_backoff(self.kernel.now)
        if not member.source:
            member.snapshot_position()
            member.head = member.branches.fork(member.head)
        member.member_state, member.offline_mode = "ONLINE", False
        self.install(member, [member.address], member.address)

    # Data --------------------------------------------------------------------------------------

    def _find_source(self, member: GroupMember) -> GroupMember | None:
        """Return the primary that a member replicates from."""
        primary = self.members.get(self.agreed.primary)
        if primary is None or primary is member or member.view != self.agreed:
            return None
        return primary if self.receives_heartbeats(member, primary) else None
