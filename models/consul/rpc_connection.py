"""Calls that an agent has under way when its server falls silent.

All calls of an agent to its server share one connection, yamux over TCP. Every 30 s a keepalive
pings (``keepalive`` and ``Ping`` in yamux's ``session.go``). ``new`` waits 10 s for the answer.
Without one the connection ends, and all its calls fail. In 2015 the ping waits for ever: the calls
hang until TCP gives up after a quarter of an hour, though new calls go to another server by then.

If the server is back before, the calls go on: TCP has kept what was sent. If it has restarted, they
fail at once. Simplified: a second server that falls silent meanwhile begins no hang of its own.
In ``new``, a follower's connection to the leader hangs in the same way. Left out: that case in
2015, and TCP's wait for its next retransmission.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING, Final, Literal

from sengu.models.base.hosts.process import Process
from sengu.models.base.network.connection import call_now
from sengu.models.consul.spec import Era
from sengu.sim.clock import NS_PER_S
from sengu.sim.engine import do_nothing
from sengu.sim.network import Network
from sengu.sim.state import Entity, state
from sengu.sim.tcp import TCP_TIMEOUT_NS
from sengu.sim.timer import Timer
from sengu.sim.watch import Watch

if TYPE_CHECKING:
    from sengu.models.consul.raft import Server


Link = Literal["answered", "refused", "silent"]
LinkState = tuple["Server | None", Link | Literal["idle"]]

KEEPALIVE_NS: Final = 30 * NS_PER_S
# How long a connection lasts after a ping that is not answered.
PING_TIMEOUT_NS: Final[dict[Era, int]] = {"2015": TCP_TIMEOUT_NS, "new": 10 * NS_PER_S}


def link_to(server: Server, network: Network, here: str) -> Link:
    """Return how a call from the host ``here`` to that server ends now."""
    arrives = network.route(here, server.host).answers
    found = call_now(network, here, server.process, arrives=arrives)
    return "silent" if found == "hung" else found


class RpcConnection(Entity):
    """The connection of one process to its server. A *hang* begins when the server falls silent.

    ``silent_server`` is the server that the calls wait for, None if it answers. ``hangs_begun``
    counts the hangs; ``last_failed_hang`` is the number of the last one whose calls failed.
    ``server_called`` returns the server that new calls go to; ``when_given_up`` is called when the
    connection has ended without an answer.
    """

    process: Final[Process]
    network: Final[Network]
    ping_timeout_ns: Final[int]
    server_called: Final[Callable[[], Server | None]]
    when_given_up: Final[Callable[[], object]]
    ending: Final[Timer]
    silent_server: Server | None = state(None)
    hangs_begun: int = state(0)
    last_failed_hang: int = state(0)

    def __init__(
        self,
        path: str,
        process: Process,
        network: Network,
        era: Era,
        server_called: Callable[[], Server | None],
        when_given_up: Callable[[], object],
    ) -> None:
        super().__init__(process.kernel, path)
        self.process = process
        self.network = network
        self.ping_timeout_ns = PING_TIMEOUT_NS[era]
        self.server_called = server_called
        self.when_given_up = when_given_up
        self.ending = Timer(process.kernel, path)
        nobody: LinkState = (None, "answered")
        Watch(process.kernel, f"{path}/link", self._link_now, self._link_changed, initial=nobody)

    @property
    def new_calls_hang(self) -> bool:
        """Whether the server that is called now is silent."""
        server, here = self.server_called(), self.process.host.name
        return server is not None and link_to(server, self.network, here) == "silent"

    @property
    def hang_of_a_new_call(self) -> int:
        """The number of the hang that a call to a silent server joins now."""
        return self.hangs_begun + (self.silent_server is None)

    def fate_of_call(self, hangs_begun: int) -> Literal["", "silent", "error"]:
        """Return what became of a call made after ``hangs_begun`` hangs; "": it goes on."""
        if self.last_failed_hang > hangs_begun:
            return "error"
        return "silent" if self.hangs_begun > hangs_begun and self.silent_server is not None else ""

    def _link_now(self) -> LinkState:
        if not self.process.running:
            return None, "idle"
        server = self.silent_server or self.server_called()
        if server is None:
            return None, "answered"
        return server, link_to(server, self.network, self.process.host.name)

    def _link_changed(self, state: LinkState) -> None:
        server, link = state
        if link == "idle":
            if not self.process.alive:
                self._end_hang()
        elif self.silent_server is not None and link != "silent":
            if link == "refused":
                self.last_failed_hang = self.hangs_begun
            self._end_hang()
        elif self.silent_server is None and link == "silent":
            self._begin_hang(server)

    def _begin_hang(self, server: Server | None) -> None:
        self.silent_server = server
        self.hangs_begun += 1
        wait_ns = self.kernel.stream(self.path).between(0, KEEPALIVE_NS) + self.ping_timeout_ns
        self.ending.set(self.kernel.now + wait_ns, self._give_up)

    def _give_up(self) -> None:
        self.last_failed_hang = self.hangs_begun
        self._end_hang()
        self.when_given_up()

    def _end_hang(self) -> None:
        self.silent_server = None
        self.ending.clear()


def forwarding_connection(server: Server) -> RpcConnection:
    """Return the connection on which ``server`` forwards calls to the leader."""

    def remote_leader() -> Server | None:
        return None if server.known_leader is server else server.known_leader

    path = f"{server.path}/forwarding"
    return RpcConnection(
        path, server.process, server.network, server.era, remote_leader, do_nothing
    )
