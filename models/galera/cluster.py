"""A Galera cluster: connections between members, views, and the primary component.

Source: ``pc_proto.cpp``. ``have_quorum``: a component is primary if it has more than half of the
votes of the last primary view. ``is_prim``: if no component is primary, the members of that view
form a primary component once all of them are back.

A component of only arbitrators counts as non-primary. In Galera 26.4.23 it stays primary, but
raises its protocol version to 127, so every node that returns aborts (``group_check_proto_ver`` in
``gcs_group.cpp``; measured, and mariadb-corporation/galera#671). Either way, the cluster needs a
bootstrap.
"""

from collections.abc import Iterable, Iterator, Mapping
from itertools import combinations
from typing import Final

from sengu.models.base.hosts.process import Process
from sengu.models.galera.member import Arbitrator, Member, View
from sengu.models.galera.spec import GaleraSpec
from sengu.sim.distributions import Distribution, Uniform
from sengu.sim.engine import Kernel
from sengu.sim.network import Network
from sengu.sim.state import Entity, hidden, state
from sengu.sim.tcp import compute_resume_time
from sengu.sim.timer import Timer
from sengu.sim.watch import Watch

_CONNECT_DELAY: Final[Distribution] = Uniform(0.1, 1.0)
"""Measured time from the end of a partition until a new connection is established."""


class Link(Entity):
    """The connection between two members, and its recovery after a partition.

    ``is_up`` is true while messages arrive. ``is_stalled`` is true while sent data awaits
    retransmission. ``timer`` schedules the next change of either.

    Source: ``GMCast::check_liveness`` and ``reconnect`` in ``gmcast.cpp``. A silent connection is
    closed after ``gmcast.peer_timeout``. From then on, members that reach both ends relay the
    messages.
    """

    cluster: Final[Cluster]
    ends: Final[tuple[Member, Member]]
    is_up: bool = state(True)
    is_stalled: bool = state(False)
    cut_ns: int = hidden(0)
    timer: Final[Timer]

    def __init__(self, cluster: Cluster, first: Member, second: Member) -> None:
        path = f"{cluster.path}/{first.process.host.name}={second.process.host.name}"
        super().__init__(cluster.kernel, path)
        self.cluster, self.ends = cluster, (first, second)
        self.timer = Timer(cluster.kernel, f"{path}/step")
        Watch(
            cluster.kernel,
            f"{path}/cut",
            self._is_partitioned,
            self._on_partition_change,
            initial=False,
        )

    def _is_partitioned(self) -> bool:
        first, second = (end.process for end in self.ends)
        open_ = self.cluster.network.route(first.host.name, second.host.name).open
        return not (first.running and second.running and open_)

    def _on_partition_change(self, cut: bool) -> None:
        now, timeout_ns = self.kernel.now, self.cluster.spec.gmcast_peer_timeout
        if cut:
            if self.is_up:
                self.cut_ns = now
            self.is_up, self.is_stalled = False, True
            self.timer.set(max(now, self.cut_ns + timeout_ns), self._close)
        elif now - self.cut_ns < timeout_ns:
            self.timer.set(compute_resume_time(now, self.cut_ns, None), self._resume)
        else:
            drawn_ns = _CONNECT_DELAY.sample_ns(self.kernel.stream(self.path, "connects"))
            self.timer.set(now + drawn_ns, self._connect)

    def _close(self) -> None:
        self.is_stalled = False

    def _connect(self) -> None:
        """Reconnect. Messages that the old connection lost are requested at the next keepalive."""
        first, second = self.ends
        lost = (
            first.view is not None
            and first.view == second.view
            and second.address not in first.reachable_members
        )
        self.is_up, self.is_stalled = True, lost
        if lost:
            self.timer.set(self.kernel.now + self.cluster.spec.evs_keepalive_period, self._resume)

    def _resume(self) -> None:
        self.is_up, self.is_stalled = True, False


_NO_VIEW: Final = View(0, (), primary=False)


def _has_data(members: Iterable[Member]) -> bool:
    return not all(isinstance(member.process.program, Arbitrator) for member in members)


class Cluster(Entity):
    """A Galera cluster and its membership protocol.

    ``members`` holds all voters, in the order of the design. ``view_number`` is the number of the
    latest view. ``primary_view_ns`` is the time of the latest view change in the primary component;
    it lies in the future if that change is only scheduled.
    """

    spec: Final[GaleraSpec]
    network: Final[Network]
    members: Final[Mapping[str, Member]]
    links: Final[Mapping[frozenset[str], Link]]
    view_number: int = hidden(1)
    primary_view_ns: int | None = hidden(None)

    def __init__(
        self,
        kernel: Kernel,
        name: str,
        spec: GaleraSpec,
        network: Network,
        processes: Iterable[Process],
    ) -> None:
        super().__init__(kernel, f"galera/{name}")
        self.spec = spec
        self.network = network
        members = {process.path: Member(self, process) for process in processes}
        self.members = frozendict(members)
        pairs = combinations(self.members.values(), 2)
        links = {frozenset((a.address, b.address)): Link(self, a, b) for a, b in pairs}
        self.links = frozendict(links)
        for member in self.members.values():
            member.watch()

    def settle(self) -> None:
        """Begin in the steady state: all members are in one primary view."""
        view = View(1, tuple(self.members), primary=True)
        for member in self.members.values():
            member.adopt(view)

    # Reachability ------------------------------------------------------------------------------

    def find_component(self, member: Member) -> tuple[str, ...]:
        """Return the members that ``member`` reaches, directly or by relay, including itself."""
        if member.view is None or not member.process.running:
            return ()
        component = [member]
        for relay in component:
            component += [peer for peer in self._neighbours(relay) if peer not in component]
        return tuple(address for address, peer in self.members.items() if peer in component)

    def _neighbours(self, member: Member) -> Iterator[Member]:
        """Yield the connected peers whose messages ``member`` accepts.

        A peer is ignored if only one of the two has the other in its view.
        """
        for address, peer in self.members.items():
            if peer is member or peer.view is None or member.view is None:
                continue
            listed = address in member.view.members, member.address in peer.view.members
            if listed[0] == listed[1] and self._are_connected(member, peer):
                yield peer

    def _are_connected(self, member: Member, peer: Member) -> bool:
        link = self.links[frozenset((member.address, peer.address))]
        return link.is_up and not (member.time_wait.active or peer.time_wait.active)

    def get_view(self, address: str) -> View:
        """Return a member's view, or an empty view if it is not connected."""
        return self.members[address].view or _NO_VIEW

    def is_stalled(self, view: View) -> bool:
        """Return whether data between any two members of a view awaits retransmission."""
        pairs = map(frozenset, combinations(view.members, 2))
        return any(self.links[pair].is_stalled for pair in pairs)

    # Views -------------------------------------------------------------------------------------

    def install(self, addresses: Iterable[str], *, primary: bool | None = None) -> None:
        """Install a view of these members; ``primary`` overrides the quorum rule.

        If two primary components meet, the newer one stays, and each node of the older one aborts.
        """
        members = [self.members[address] for address in addresses]
        primaries = sorted({peer.view for peer in members if peer.view and peer.view.primary})
        for member in members:
            if member.view in primaries[:-1]:
                member.process.record("conflicting-primaries")
                member.process.kill()
        if len(primaries) > 1:
            return
        if primary is None:
            primary = self._becomes_primary(members, primaries)
        primary = primary and _has_data(members)
        self.view_number += 1
        view = View(self.view_number, tuple(member.address for member in members), primary=primary)
        if primary and primaries and not {*primaries[0].members} <= {*view.members}:
            self._exclude_new_processes(members)
        self._record(members[0], view)
        for member in members:
            member.adopt(view)

    def _exclude_new_processes(self, members: list[Member]) -> None:
        """Temporarily exclude restarted nodes when a primary view removes their old processes.

        This applies only to a node that has restored its old identity from ``gvwstate.dat``. The
        exclusion itself (``gmcast.time_wait``) is in ``time_wait.py``.
        """
        self.primary_view_ns = self.kernel.now
        for peer in self.members.values():
            is_new = peer not in members and peer.view is not None and not peer.view.number
            if is_new and peer.last_primary and self._are_connected(members[0], peer):
                peer.time_wait.begin(self.kernel.now)

    def _becomes_primary(self, members: list[Member], primaries: list[View]) -> bool:
        present = {member.address for member in members}
        if primaries:
            return self.has_quorum(primaries[0], present)
        known = [member.last_primary for member in members if member.last_primary is not None]
        return bool(known) and {*max(known).members} <= present

    def has_quorum(
        self, view: View, remaining: Iterable[str], departed: Iterable[str] = ()
    ) -> bool:
        """Return whether ``remaining`` has a quorum. Members that left gracefully count half."""
        votes = {address: self._count_votes(address) for address in view.members}
        present = 2 * sum(votes.get(peer, 0) for peer in remaining) + sum(
            votes[peer] for peer in departed
        )
        total = sum(votes.values())
        is_split = present == total and self.spec.pc_ignore_sb
        return present > total or is_split or self.spec.pc_ignore_quorum

    def _count_votes(self, address: str) -> int:
        return self.spec.weights.get(self.members[address].process.host.name, 1)

    def remove_member(self, member: Member, view: View) -> None:
        """Remove a member that leaves gracefully, without any timeout."""
        peers = [peer for peer in self.members.values() if peer.view == view]
        if not peers:
            return
        self.view_number += 1
        rest = tuple(peer.address for peer in peers)
        primary = view.primary and self.has_quorum(view, rest, [member.address])
        if primary and not _has_data(peers):
            primary = False
            for peer in peers:
                peer.last_primary = None  # the last node's return does not restore the component
        listed = tuple(address for address in view.members if address != member.address)
        smaller = View(self.view_number, listed, primary=primary)
        self._record(peers[0], smaller)
        for peer in peers:
            peer.adopt(smaller)

    def _record(self, member: Member, view: View) -> None:
        status = "primary" if view.primary else "non-primary"
        member.process.record("view", status=status, members=len(view.members))
