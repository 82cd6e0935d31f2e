"""The connections of the tool: connect, query and ping, and what really ends each of them.

Neither the tool nor Connector/Python sets a time-out. A connect to a silent host ends with the SYN
retries of Linux, or with ARP on the same network. A query whose server has vanished ends by
``tcp_retries2``. Nothing at all ends the wait for a server that accepts a connection and never
answers. Every error counts as a failed connect, whatever it is: refused, too many connections, a
wrong password, an unknown name.

Simplified: servers on the tool's site are on its network (ARP). Answered queries take fixed times
(``QueryTimes`` in ``spec.py``), and a trouble that begins and ends within one goes unnoticed.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Final, Literal, NamedTuple

from sengu.models.base.hosts.thread import Wait, Work
from sengu.models.base.network.arp import CONFIRMED_NS, PROBED_NS
from sengu.models.base.network.connection import call_now
from sengu.models.mysql.server import MySqlServer
from sengu.models.mysqlfailover.spec import ECHOES, MysqlFailoverSpec
from sengu.sim.clock import NS_PER_S
from sengu.sim.engine import Kernel
from sengu.sim.network import Network
from sengu.sim.state import Entity, state
from sengu.sim.tcp import retransmissions_ns, syn_timeout_ns, syn_tries_ns

# A neighbour that does not answer: three ARP requests a second apart, then EHOSTUNREACH
# (net.ipv4.neigh.*.mcast_solicit = 3, retrans_time_ms = 1000).
ARP_TRIES_NS: Final = (0, NS_PER_S, 2 * NS_PER_S)
ARP_GIVES_UP_NS: Final = 3 * NS_PER_S


Standing = Literal["open", "denied", "refused", "hung", "silent"]


class Attempt(NamedTuple):
    """The retry and failure times of a connect to a silent server, ns after its start."""

    tries_ns: tuple[int, ...]
    fails_ns: int


class Link(Entity):
    """The connection to one server. ``incarnation``: to which start of mysqld; 0 for none.

    ``doubted_ns``: from when on Linux doubts the address in its ARP table; None if it has none.
    """

    server: Final[MySqlServer]
    incarnation: int = state(0)
    doubted_ns: int | None = state(None)

    def __init__(self, kernel: Kernel, path: str, server: MySqlServer) -> None:
        super().__init__(kernel, path)
        self.server = server

    def open(self) -> None:
        """Connect to the mysqld that runs now."""
        self.incarnation = self.server.process.incarnation
        self.heard(self.kernel.now)

    def heard(self, at_ns: int) -> None:
        """Note that the host has answered, which confirms its address for a while."""
        self.doubted_ns = at_ns + self.kernel.stream(self.path, "confirmed").between(*CONFIRMED_NS)

    def close(self) -> None:
        """Disconnect."""
        self.incarnation = 0

    @property
    def current(self) -> bool:
        """Whether it is a connection to the mysqld that is alive now."""
        process = self.server.process
        return process.alive and self.incarnation == process.incarnation


class Connections:
    """All that the tool sends over the network, as work of its thread."""

    def __init__(
        self,
        kernel: Kernel,
        network: Network,
        host: str,
        spec: MysqlFailoverSpec,
        resolves: Callable[[MySqlServer], object],
    ) -> None:
        self.kernel = kernel
        self.resolves = resolves
        self.network = network
        self.host = host
        self.spec = spec
        self._tries_again_ns, self._gives_up_ns = retransmissions_ns(retries2=spec.tcp_retries2)

    # What is true now ------------------------------------------------------------------------

    def carries(self, server: MySqlServer) -> bool:
        """Whether packets reach the server's host and its answers come back."""
        there = server.process.host
        return there.running and self.network.route(self.host, there.name).open

    def standing(self, server: MySqlServer) -> Standing:
        """Return how a connect would end now. A name that is not found counts as a refusal."""
        if not self.resolves(server):
            return "refused"
        arrives, listening = self.carries(server), server.listening
        found = call_now(
            self.network, self.host, server.process, arrives=arrives, listening=listening
        )
        if found == "answered":
            return "denied" if server.refuses_logins else "open"
        return found

    def answers(self, link: Link) -> bool:
        """Whether a query on this connection is answered at once."""
        return link.current and link.server.process.running and self.carries(link.server)

    # What takes time -------------------------------------------------------------------------

    def connect(self, link: Link) -> Work[bool]:
        """Drop the connection and open another; returns whether that succeeded."""
        link.close()
        return (yield from self._handshake(link, self.kernel.now))

    def _handshake(self, link: Link, opened_ns: int) -> Work[bool]:
        server = link.server
        standing = self.standing(server)
        if standing == "open":
            link.open()
            return True
        if standing in ("refused", "denied"):
            yield from self._round_trip(link)
            return False
        if standing == "hung":
            return (yield from self._greeting(link, opened_ns))
        gives_up_ns = opened_ns + self.attempt(link, opened_ns).fails_ns
        yield Wait(gives_up_ns, lambda: self.standing(server) != "silent")
        return (yield from self.try_again(link, opened_ns))

    def try_again(self, link: Link, opened_ns: int) -> Work[bool]:
        """Go on with a connect to a silent server, begun at ``opened_ns``, at its next SYN."""
        tries_ns, fails_ns = self.attempt(link, opened_ns)
        now, gives_up_ns = self.kernel.now, opened_ns + fails_ns
        syns = [opened_ns + after_ns for after_ns in tries_ns if opened_ns + after_ns >= now]
        yield Wait(min([*syns, gives_up_ns]))
        if self.kernel.now >= gives_up_ns:
            self._sent_in_vain(link)
            return False
        return (yield from self._handshake(link, opened_ns))

    def looks_ns(self, link: Link) -> tuple[int, ...]:
        """Return when a server that stays silent is looked for, ns after a connect began.

        That is at each further SYN, when the connect fails and its ping begins, at each further
        echo, and when the ping is over.
        """
        # Linux does not know the address any more, so it does not matter when the connect begins.
        tries_ns, gives_up_ns = self.attempt(link, opened_ns=0)
        syns = [after_ns for after_ns in tries_ns if 0 < after_ns < gives_up_ns]
        return (*syns, *(gives_up_ns + echo * NS_PER_S for echo in range(ECHOES + 1)))

    def ask(self, link: Link) -> Work[bool]:
        """Send a query on the open connection; return whether an answer came.

        False at once if there is no connection or its mysqld has gone. If the server is silent, it
        waits until TCP gives up, or goes on with the first retransmission after the heal.
        """
        if not link.incarnation:
            return False
        server, asked_ns = link.server, self.kernel.now
        limit_ns, gives_up_ns = self._limit(asked_ns), asked_ns + self._gives_up_ns
        tries_ns = [asked_ns + after_ns for after_ns in self._tries_again_ns]
        gives_up_ns = gives_up_ns if limit_ns is None else min(gives_up_ns, limit_ns)
        while not self.carries(server):
            yield Wait(gives_up_ns, lambda: self.carries(server))
            again = [at_ns for at_ns in tries_ns if at_ns >= self.kernel.now]
            yield Wait(min([*again, gives_up_ns]))
            if self.kernel.now >= gives_up_ns:
                self._sent_in_vain(link)
                link.close()
                return False
        answered = link.current
        if not answered:
            yield from self._round_trip(link)
        elif not server.process.running:
            answered = yield from self._answer(server, link.incarnation, limit_ns)
        if answered:
            link.heard(self.kernel.now)
        else:
            link.close()
        return answered

    def ping(self, server: MySqlServer, sent: int = 0, *, replied: bool = False) -> Work[bool]:
        """Run ``ping -w 3``, of which ``sent`` echoes have been sent; return whether one came back.

        It always takes 3 s, but ends at once if an error says that there is no path.
        """
        there = server.process.host
        for _ in range(sent, ECHOES):
            if self.network.refuses(self.host, there.name) or not self.resolves(server):
                return replied
            replied = replied or (self.spec.ping_answered and self.carries(server))
            yield Wait(self.kernel.now + NS_PER_S)
        return replied

    def sleep(self, lasts_ns: int) -> Work[None]:
        """Sleep for so many ns."""
        yield Wait(self.kernel.now + lasts_ns)

    def _round_trip(self, link: Link) -> Work[None]:
        """Wait as long as a reset or an error takes to come back."""
        there = link.server.process.host.name
        out, back = self.network.path(self.host, there), self.network.path(there, self.host)
        if out.open and back.open:
            link.heard(self.kernel.now)
            yield Wait(self.kernel.now + out.delay_ns + back.delay_ns)

    def attempt(self, link: Link, opened_ns: int) -> Attempt:
        """Return how a connect that began at ``opened_ns`` goes if the server stays silent.

        To a neighbour Linux sends SYNs as long as it has an address for it. The first one after the
        entry is no longer confirmed makes it ask there, in vain, for 8 s. The first SYN after that
        waits for ARP, which fails (``neigh_timer_handler`` and ``__neigh_event_send`` in
        ``net/core/neighbour.c``).
        """
        retries, syns_ns = self.spec.tcp_syn_retries, self._syns_ns(link.server)
        tries_ns, fails_ns = syn_tries_ns(retries, syns_ns), syn_timeout_ns(retries, syns_ns)
        if self._is_neighbour(link.server):
            unknown_ns = tries_ns
            if link.doubted_ns is not None:
                doubted_ns = link.doubted_ns - opened_ns
                doubts_ns = next((at_ns for at_ns in tries_ns if at_ns >= doubted_ns), fails_ns)
                unknown_ns = tuple(at_ns for at_ns in tries_ns if at_ns > doubts_ns + PROBED_NS)
            if unknown_ns:
                asks_ns = unknown_ns[0]
                known_ns = (at_ns for at_ns in tries_ns if at_ns < asks_ns)
                tries_ns = (*known_ns, *(asks_ns + after_ns for after_ns in ARP_TRIES_NS))
                fails_ns = asks_ns + ARP_GIVES_UP_NS
        return Attempt(tries_ns, self._bounded(fails_ns))

    def _sent_in_vain(self, link: Link) -> None:
        """Drop the address from the ARP table, if Linux has had the time to doubt and probe it."""
        doubted_ns = link.doubted_ns
        if doubted_ns is not None and self.kernel.now >= doubted_ns + PROBED_NS:
            link.doubted_ns = None

    def _syns_ns(self, server: MySqlServer) -> tuple[int, ...]:
        return self.network.route(self.host, server.process.host.name).syns_ns

    def _is_neighbour(self, server: MySqlServer) -> bool:
        sites = self.network.site_of
        return sites[self.host] == sites[server.process.host.name]

    def _bounded(self, lasts_ns: int) -> int:
        limit_ns = self.spec.connector_timeout
        return lasts_ns if limit_ns is None else min(lasts_ns, limit_ns)

    def _limit(self, since_ns: int) -> int | None:
        limit_ns = self.spec.connector_timeout
        return None if limit_ns is None else since_ns + limit_ns

    def _greeting(self, link: Link, opened_ns: int) -> Work[bool]:
        """Wait for the handshake of a mysqld that has accepted the connection and hangs."""
        server = link.server
        incarnation = server.process.incarnation
        greeted = yield from self._answer(server, incarnation, self._limit(opened_ns))
        if not greeted or server.refuses_logins:
            return False
        link.open()
        return True

    def _answer(self, server: MySqlServer, incarnation: int, limit_ns: int | None) -> Work[bool]:
        """Wait for the answer of a hung server, whose kernel has taken the query in.

        A killed mysqld ends the wait with a reset. A host that loses its power says nothing. TCP
        has nothing left to send again, and there is no keepalive, so the tool then waits for ever.
        This follows from TCP and was not observed.
        """
        process, host = server.process, server.process.host

        def over() -> bool:
            gone = process.incarnation != incarnation or not process.alive
            return bool(host.down) or (self.carries(server) and (gone or process.running))

        yield Wait(limit_ns, over)
        if host.down:
            yield Wait(limit_ns)
        return process.running and process.incarnation == incarnation
