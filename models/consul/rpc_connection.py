"""RPCs that are in flight when a server stops responding.

All calls from an agent to its server share one yamux connection over TCP, with a keepalive ping
every 30 s (``keepalive`` and ``Ping`` in yamux's ``session.go``). Since Consul 0.7, the ping times
out after 10 s, which closes the connection and fails all its calls. Before Consul 0.7, the ping has
no timeout, so the calls hang until TCP gives up after a quarter of an hour, although new calls go
to another server by then. Since Consul 0.7, a follower's connection to the leader hangs in the same
way.

If the server returns in time, TCP delivers what was sent and the calls continue. If it has
restarted, they fail at once.

Simplification: a second server that falls silent meanwhile starts no separate hang. Left out:
forwarded calls before 0.7, and TCP's wait for its next retransmission.
"""

from collections.abc import Callable
from typing import TYPE_CHECKING, Final, Literal

from sengu.models.base.hosts.process import Process
from sengu.models.base.network.connection import call_outcome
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
# The time from an unanswered ping until the connection closes.
PING_TIMEOUT_NS: Final[dict[Era, int]] = {"2015": TCP_TIMEOUT_NS, "new": 10 * NS_PER_S}


def get_link_state(server: Server, network: Network, source: str) -> Link:
    """Return the outcome of a call from the host ``source`` to ``server``."""
    arrives = network.route(source, server.host).is_responsive
    outcome = call_outcome(network, source, server.process, arrives=arrives)
    return "silent" if outcome == "hung" else outcome


class RpcConnection(Entity):
    """The connection of a process to its server. A *hang* begins when the server stops replying.

    Attributes:
        current_server: Returns the server that new calls go to.
        on_timeout: Called when the connection closes for lack of an answer.
        silent_server: The server that the calls wait for; None if there is no hang.
        hangs_begun: The number of hangs so far.
        last_failed_hang: The number of the last hang whose calls failed.
    """

    process: Final[Process]
    network: Final[Network]
    ping_timeout_ns: Final[int]
    current_server: Final[Callable[[], Server | None]]
    on_timeout: Final[Callable[[], object]]
    timeout: Final[Timer]
    silent_server: Server | None = state(None)
    hangs_begun: int = state(0)
    last_failed_hang: int = state(0)

    def __init__(
        self,
        path: str,
        process: Process,
        network: Network,
        era: Era,
        current_server: Callable[[], Server | None],
        on_timeout: Callable[[], object],
    ) -> None:
        super().__init__(process.kernel, path)
        self.process = process
        self.network = network
        self.ping_timeout_ns = PING_TIMEOUT_NS[era]
        self.current_server = current_server
        self.on_timeout = on_timeout
        self.timeout = Timer(process.kernel, path)

        no_server: LinkState = (None, "answered")
        Watch(
            process.kernel,
            f"{path}/link",
            self._link_state,
            self._on_link_change,
            initial=no_server,
        )

    @property
    def new_calls_hang(self) -> bool:
        """Whether new calls go to an unresponsive server."""
        server = self.current_server()
        if server is None:
            return False
        return get_link_state(server, self.network, self.process.host.name) == "silent"

    @property
    def new_call_hang_id(self) -> int:
        """The ID of the hang that would block a new call to an unresponsive server."""
        if self.silent_server is None:
            return self.hangs_begun + 1
        return self.hangs_begun

    def get_call_state(self, hangs_begun: int) -> Literal["", "silent", "error"]:
        """Return the state of a call, or "" if no hang affects it.

        ``hangs_begun`` is the number of hangs that had begun when the call was made.
        """
        if self.last_failed_hang > hangs_begun:
            return "error"
        if self.hangs_begun > hangs_begun and self.silent_server is not None:
            return "silent"
        return ""

    def _link_state(self) -> LinkState:
        if not self.process.running:
            return None, "idle"

        server = self.silent_server or self.current_server()
        if server is None:
            return None, "answered"
        return server, get_link_state(server, self.network, self.process.host.name)

    def _on_link_change(self, state: LinkState) -> None:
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

        next_ping_ns = self.kernel.now + self.kernel.stream(self.path).between(0, KEEPALIVE_NS)
        self.timeout.set(next_ping_ns + self.ping_timeout_ns, self._give_up)

    def _give_up(self) -> None:
        self.last_failed_hang = self.hangs_begun
        self._end_hang()
        self.on_timeout()

    def _end_hang(self) -> None:
        self.silent_server = None
        self.timeout.clear()


def forwarding_connection(server: Server) -> RpcConnection:
    """Return the connection on which ``server`` forwards calls to the leader."""

    def remote_leader() -> Server | None:
        return None if server.known_leader is server else server.known_leader

    path = f"{server.path}/forwarding"
    return RpcConnection(
        path,
        server.process,
        server.network,
        server.era,
        current_server=remote_leader,
        on_timeout=do_nothing,
    )
