"""A client's connection to a server, either direct or through a proxy.

A proxied connection consists of two TCP connections. The client sees only the first, so a failure
of the second appears to it as silence or as a closed connection.
"""

from typing import Literal, NamedTuple, Protocol

from sengu.models.base.hosts.host import Host
from sengu.models.base.hosts.process import Process
from sengu.models.base.network.server import Relay, Server
from sengu.sim.network import Network, Route


class Port(Protocol):
    """The target of a health check: the server itself, or an agent on its host."""

    @property
    def process(self) -> Process:
        """The process that answers."""

    @property
    def listening(self) -> bool:
        """Whether its port is open."""

    def answer(self, question: str) -> bool | None:
        """Return whether ``question`` gets the expected reply, or None on a timeout.

        Any reply satisfies an empty question.
        """


class Address(Protocol):
    """A floating address, as seen from one client host."""

    @property
    def host(self) -> Host | None:
        """The host that currently receives its packets, or None if they are lost."""


CallOutcome = Literal["answered", "refused", "hung", "silent"]
"""The outcome of a call. ``hung`` means that the host received it, but the process is frozen."""


def call_outcome(
    network: Network, source_host: str, other: Process, *, arrives: bool, listening: bool = True
) -> CallOutcome:
    """Return the outcome that a call from host ``source_host`` to process ``other`` would have now.

    ``arrives`` is whether packets get through: ``Route.open`` for a model that retries explicitly,
    ``Route.answers`` if a delayed reply counts as a failure, and otherwise ``Route.tcp``.
    ``listening`` is whether the program has opened its port.
    """
    if not (arrives and other.host.running):
        return "refused" if network.refuses(source_host, other.host.name) else "silent"
    if not (other.alive and listening):
        return "refused"
    return "answered" if other.running else "hung"


class Attempt(NamedTuple):
    """The outcome that a connection attempt would have now, and how long it takes to fail."""

    succeeds: bool
    takes_ns: int

    def include_login(self, server: Server, timeout_ns: int) -> Attempt:
        """Return the outcome including the login, which times out if the server is hung."""
        hangs = self.succeeds and not server.process.running
        return Attempt(False, timeout_ns) if hangs else self


class End(NamedTuple):
    """The client side of a connection: a process and its routes to other processes."""

    process: Process
    network: Network

    def route(self, other: Process) -> Route:
        """Return the route to the host of another process."""
        return self.network.route(self.process.host.name, other.host.name)

    def receives_from(self, other: Process) -> bool:
        """Return whether the other process is running and its data arrives."""
        return other.running and self.route(other).tcp

    def reaches(self, host: Host) -> bool:
        """Return whether a host is reachable. A reachable host resets unknown connections."""
        return self.network.route(self.process.host.name, host.name).tcp and host.running

    def can_reach_host_of(self, other: Process) -> bool:
        """Return whether the host of another process is reachable."""
        return self.reaches(other.host)

    def call(self, other: Process, *, listening: bool = True) -> CallOutcome:
        """Return the outcome of a call to another process now."""
        host, arrives = self.process.host.name, self.route(other).tcp
        return call_outcome(self.network, host, other, arrives=arrives, listening=listening)

    def attempt(self, server: Server, checks_role: bool, timeout_ns: int) -> Attempt:
        """Return the outcome of connecting to ``server`` now."""
        accepts_logins = server.listening and not server.refuses_logins
        outcome = self.call(server.process, listening=accepts_logins)
        if outcome == "silent" or (outcome == "hung" and checks_role):
            return Attempt(False, timeout_ns)
        if outcome == "refused":
            return Attempt(False, 0)
        return Attempt(not checks_role or server.is_master, 0)


class Connection(NamedTuple):
    """An established connection, with a snapshot of its peers' counters from when it was opened.

    ``relay`` is the proxy that carries it, if any. ``address`` is the floating address through
    which the client reached the server or proxy, if any.
    """

    server: Server
    incarnation: int
    disconnections: int
    relay: Relay | None = None
    relay_incarnation: int = 0
    close_count: int = 0
    address: Address | None = None

    @classmethod
    def open(
        cls, server: Server, relay: Relay | None = None, address: Address | None = None
    ) -> Connection:
        """Open a connection now."""
        server_fields = server, server.process.incarnation, server.disconnections
        if relay is None:
            return cls(*server_fields, address=address)
        return cls(*server_fields, relay, relay.process.incarnation, relay.close_count, address)

    @property
    def _has_address_moved(self) -> bool:
        """Whether the floating address no longer routes to the original peer."""
        peer = self.server.process if self.relay is None else self.relay.process
        return self.address is not None and self.address.host is not peer.host

    @property
    def _is_open_at_server(self) -> bool:
        server = self.server
        return (
            server.process.incarnation == self.incarnation
            and server.disconnections == self.disconnections
        )

    def _connecting_end(self, client: End) -> End:
        """Return the end that connects to the server: the proxy, if any, or else the client."""
        return client if self.relay is None else End(self.relay.process, client.network)

    def _is_relay_working(self, client: End) -> bool:
        """Return whether the proxy, if any, is reachable and still carries this connection."""
        relay = self.relay
        return relay is None or (
            client.receives_from(relay.process) and self._is_open_at_relay(relay)
        )

    def _is_open_at_relay(self, relay: Relay) -> bool:
        return (
            relay.process.incarnation == self.relay_incarnation
            and relay.close_count == self.close_count
        )

    def is_responsive(self, client: End) -> bool:
        """Return whether a request sent now gets a reply."""
        end, server = self._connecting_end(client), self.server.process
        if self._has_address_moved:
            return False
        return (
            self._is_relay_working(client) and end.receives_from(server) and self._is_open_at_server
        )

    def is_silent(self, client: End) -> bool:
        """Return whether a request gets neither a reply nor an error."""
        relay = self.relay
        if self._has_address_moved or (
            relay is not None and not client.receives_from(relay.process)
        ):
            return True
        return not self._connecting_end(client).receives_from(self.server.process)

    def is_closed(self, client: End) -> bool:
        """Return whether the client can see that the connection is closed."""
        if self._has_address_moved:
            # The new host does not know the connection, and resets it.
            new_host = self.address.host if self.address is not None else None
            return new_host is not None and client.reaches(new_host)
        relay, server = self.relay, self.server.process
        if relay is not None and not self._is_relay_working(client):
            is_open = relay.process.alive and self._is_open_at_relay(relay)
            return client.can_reach_host_of(relay.process) and not is_open
        is_open = server.alive and self._is_open_at_server
        return self._connecting_end(client).can_reach_host_of(server) and not is_open

    def reply_timeout_ns(self, client: End, answer_ns: int, tcp_ns: int) -> int:
        """Return the time, in ns, until a connection that becomes unresponsive now times out.

        The client times out after ``answer_ns``, unless the proxy does first. TCP times out after
        ``tcp_ns``, but only if packets are lost: the host of a hung process still acknowledges
        them.
        """
        relay, end, peer = self.relay, client, self.server.process
        if relay is not None and client.receives_from(relay.process):
            answer_ns, end = min(answer_ns, relay.silence_ns), self._connecting_end(client)
        elif relay is not None:
            peer = relay.process
        arrives = not self._has_address_moved and end.can_reach_host_of(peer)
        return answer_ns if arrives else min(answer_ns, tcp_ns)
