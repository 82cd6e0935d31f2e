"""Requests to one etcd member: their latency and their outcome.

Source: ``processInternalRaftRequestOnce``, ``LeaseRenew`` and ``waitLeader`` in
``etcdserver/v3_server.go`` of etcd 3.4.23. A member serves a serializable read from its own state.
Every other request needs the leader:

- A member without a leader queues the request until one is elected.
- **A request that was forwarded to an unresponsive leader is lost**, even if a new one is elected
  soon after. The client waits for its own timeout, or gets an error after 5 s plus two election
  timeouts.
- A lease renewal checks for a leader only once per election timeout.
"""

from collections.abc import Callable
from typing import Final

from sengu.models.base.hosts.process import Process
from sengu.models.base.hosts.thread import Wait, Work
from sengu.models.base.network.connection import call_outcome
from sengu.models.base.stores.dcs import Items, Kind, Limits, Outcome
from sengu.models.etcd.member import Member
from sengu.sim.clock import from_seconds
from sengu.sim.network import Network

# ``ReqTimeout`` in etcdserver/config.go, without the two election timeouts.
_REQUEST_TIMEOUT_NS: Final = from_seconds(5)


class Connection:
    """A client's connection to one member; implements ``EtcdConnection`` in ``stores/dcs.py``.

    ``member_incarnation`` identifies the connected member process, and is None while the connection
    is closed.
    """

    def __init__(self, client: Process, network: Network, member: Member) -> None:
        self.client = client
        self.network = network
        self.member = member
        self.process = member.process
        self.member_incarnation: int | None = None

    @property
    def items(self) -> Items:
        """The keys as this member sees them."""
        return self.member.items

    @property
    def knows_leader(self) -> bool:
        """Whether the member knows of a leader."""
        return self.member.known_leader is not None

    def can_serve(self, kind: Kind) -> bool:
        """Return whether the member can serve this kind of request now."""
        return self.member.can_serve(kind)

    @property
    def is_open(self) -> bool:
        """Whether the client considers the connection open."""
        return self.member_incarnation is not None

    def open(self) -> None:
        """Mark the connection as open, as in the steady state."""
        self.member_incarnation = self.process.incarnation

    def close(self) -> None:
        """Close the connection."""
        self.member_incarnation = None

    @property
    def is_reachable(self) -> bool:
        """Whether the member's host is reachable in both directions."""
        return self.network.route(self.client.host.name, self.member.host).is_responsive

    @property
    def is_refused(self) -> bool:
        """Whether the member's host refuses connections."""
        client_host = self.client.host.name
        return (
            call_outcome(self.network, client_host, self.process, arrives=self.is_reachable)
            == "refused"
        )

    def _round_trip_ns(self, first: str, second: str) -> int:
        return self.network.path(first, second).delay_ns + self.network.path(second, first).delay_ns

    def ask(self, kind: Kind, limits: Limits, apply: Callable[[], object]) -> Work[Outcome]:
        """Send a request; ``apply`` is called when the cluster has committed it."""
        kernel, member, process = self.client.kernel, self.member, self.process
        until_ns = kernel.now + limits.total_ns
        held_ns = limits.held_ns
        if self.member_incarnation != process.incarnation:
            yield Wait(
                kernel.now + min(limits.connect_ns, limits.total_ns),
                lambda: self.is_refused or (self.is_reachable and process.listening),
            )
            if self.is_refused:
                return "refused"
            if not (self.is_reachable and process.listening):
                return "silent"
            self.open()
            held_ns = 0
        member_incarnation = process.incarnation

        def is_broken() -> bool:
            return self.is_refused or process.incarnation != member_incarnation

        yield Wait(until_ns, lambda: is_broken() or (self.is_reachable and process.running))
        arrived_ns = kernel.now
        if is_broken():
            return "refused"
        if arrived_ns >= until_ns:
            return "silent"
        election_ns = member.spec.election_timeout
        error_ns = arrived_ns + _REQUEST_TIMEOUT_NS + 2 * election_ns
        limit_ns = min(until_ns, error_ns)
        if kind != "read":
            has_leader = yield from self._find_leader(kind, limit_ns, is_broken)
            if is_broken():
                return "refused"
            if not has_leader:
                return "silent" if until_ns <= error_ns else "unavailable"
        done_ns = kernel.now + held_ns + self._latency_ns(kind)
        yield Wait(min(done_ns, limit_ns))
        if is_broken():
            return "refused"
        if done_ns > limit_ns:
            return "silent"
        apply()
        return "answered"

    def _find_leader(self, kind: Kind, limit_ns: int, is_broken: Callable[[], bool]) -> Work[bool]:
        """Wait until the request reaches a leader that can serve it; return False if none does."""
        member = self.member
        kernel, election_ns = self.client.kernel, member.spec.election_timeout
        while not is_broken() and kernel.now < limit_ns:
            leader = member.known_leader
            if leader is None:
                if kind == "renew":
                    yield Wait(min(limit_ns, kernel.now + election_ns), is_broken)
                else:
                    yield Wait(limit_ns, lambda: is_broken() or member.known_leader is not None)
            elif member.can_serve(kind):
                return True
            elif kind == "renew" and _is_refused_by_leader(member):
                # The member retries immediately while the leader's host refuses connections.
                yield Wait(limit_ns, lambda: is_broken() or not _is_refused_by_leader(member))
            else:
                yield Wait(limit_ns, is_broken)
        return False

    def _latency_ns(self, kind: Kind) -> int:
        """Return the latency of a request in a healthy cluster."""
        member = self.member
        latency_ns = self._round_trip_ns(self.client.host.name, member.host)
        leader = member.known_leader
        if kind == "read" or leader is None:
            return latency_ns
        latency_ns += self._round_trip_ns(member.host, leader.host)
        if kind == "write":
            peers = (peer for peer in leader.others if not peer.is_removed)
            followers = sorted(self._round_trip_ns(leader.host, peer.host) for peer in peers)
            host = leader.process.host
            latency_ns += host.fsync_ns
            if followers:
                # The others replace a stalled leader (measured). Only that delay is simulated.
                latency_ns -= max(0, host.stall_left_ns - 2 * member.spec.election_timeout)
            latency_ns += followers[leader.majority - 2] if followers else 0
        return latency_ns


def _is_refused_by_leader(member: Member) -> bool:
    leader = member.known_leader
    return leader is not None and leader is not member and leader.process.refuses_connections
