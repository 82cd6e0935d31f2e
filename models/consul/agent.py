"""The Consul agent of a host: server selection, checks, restarts and leaving.

Source for server selection: ``RPC`` in ``consul/client.go``; since 0.7 also ``nodeFail`` in
``agent/consul/client_serf.go`` and ``agent/router/manager.go``. Source for restart and reload:
``command/agent/agent.go`` and ``handleReload`` in ``command/agent/command.go``. On a server's host,
agent and server are one process.

A client replaces a killed server at once. It replaces a silent server

* before 0.7, 30 s after the last successful call. That is drawn as U(0, 30 s), because an idle
  agent makes few calls;
* since 0.7, when gossip declares the server failed, or else when the keepalive closes the
  connection (``rpc_connection.py``). Calls in flight always wait for the keepalive.

Since Consul 0.7, a client also moves to the next server after any failed call
(``NotifyFailedServer``). It thus leaves a server that has lost the leader once a consistent lookup,
a write or a coordinate update has failed. While there is no leader at all, it may pick a restarted
server that cannot answer.
"""

from collections.abc import Callable, Mapping
from typing import Final, Literal

from sengu.models.base.hosts.process import Process
from sengu.models.consul.anti_entropy import RPC_HOLD_NS, AntiEntropy, ReportedLeader
from sengu.models.consul.checks import Check
from sengu.models.consul.gossip import GOSSIP_INTERVAL_S, Gossip
from sengu.models.consul.raft import Server
from sengu.models.consul.rpc_connection import KEEPALIVE_NS, Link, RpcConnection, get_link_state
from sengu.models.consul.spec import Era
from sengu.sim.clock import NS_PER_S, from_seconds
from sengu.sim.grid import Paired
from sengu.sim.network import Network
from sengu.sim.state import Entity, computed, hidden, state
from sengu.sim.ticker import Ticker
from sengu.sim.timer import Timer
from sengu.sim.watch import Watch

Reachability = Literal["none"] | Link
ServerState = Literal["idle", "available", "suspect", "held"] | Reachability

# A client updates its network coordinate every 15 s + U(0, 15 s) (``sync_coordinate_interval_min``
# in ``agent/config/default.go``). Without a leader, each update fails after the RPC hold.
_COORDINATE_NS: Final = 15 * NS_PER_S
# ``Serf.Leave`` broadcasts twice, for two gossip rounds each, and the leader acts on the first
# round of the second broadcast. The agent then waits for ``LeavePropagateDelay``, which is 3 s in
# Consul.
_LEAVE_NOTICED_NS: Final = from_seconds(2.5 * GOSSIP_INTERVAL_S)
_LEAVE_DONE_NS: Final = from_seconds(3.5 * GOSSIP_INTERVAL_S + 3.0)


class Agent(Entity):
    """A Consul agent.

    Attributes:
        server: The server that receives its calls. A server calls itself. A client keeps using a
            randomly chosen server; None if it could not reach any.
        forwarding: Each server's connection to the leader, by host; empty before 0.7.
        lists_lost_servers: Whether it is isolated, but has not declared all servers failed yet.
        leaving: Whether it has begun to leave the cluster.
    """

    process: Final[Process]
    network: Final[Network]
    gossip: Final[Gossip]
    era: Final[Era]
    servers: Final[tuple[Server, ...]]
    own_server: Final[Server | None]
    forwarding: Final[Mapping[str, RpcConnection]]
    anti_entropy: Final[AntiEntropy]
    connection: Final[RpcConnection]
    switch_timer: Final[Timer]
    decay_timer: Final[Timer]
    leave_timer: Final[Timer]
    server: Server | None = state(None)
    lists_lost_servers: bool = state(False)
    leaving: bool = state(False)
    checks: tuple[Check, ...] = hidden(())

    def __init__(
        self,
        process: Process,
        gossip: Gossip,
        servers: tuple[Server, ...],
        forwarding: Mapping[str, RpcConnection],
        *,
        reported_leader: Callable[[], ReportedLeader | None],
    ) -> None:
        kernel = process.kernel
        super().__init__(kernel, f"consul/{process.host.name}")
        self.process = process
        self.network = gossip.network
        self.gossip = gossip
        self.era = gossip.spec.simulated_era
        self.servers = servers
        self.forwarding = forwarding

        self.own_server = next((server for server in servers if server.process is process), None)
        self.server = self.own_server or self._pick_random_server(servers)

        self.switch_timer = Timer(kernel, f"{self.path}/give-up")
        self.decay_timer = Timer(kernel, f"{self.path}/list-decay")
        self.leave_timer = Timer(kernel, f"{self.path}/leave")

        def remote_server() -> Server | None:
            return self.server if self.own_server is None else None

        self.connection = RpcConnection(
            f"{self.path}/hang", process, self.network, self.era, remote_server, self._on_closed
        )

        def get_reported_leader() -> ReportedLeader | None:
            reported = reported_leader()
            if reported is None or not self.reaches(reported.leader):
                return None
            return reported

        self.anti_entropy = AntiEntropy(
            process,
            self.era,
            servers[0].catalogue,
            members=len(gossip.members),
            reachable_leader=lambda: None if self.leaving else self.reachable_leader,
            reported_leader=get_reported_leader,
            hanging_connection=self._find_hanging_connection,
        )

        process.program = self
        if self.own_server is None:
            self._watch_server()

    def _watch_server(self) -> None:
        kernel = self.kernel
        path = self.path
        steady: tuple[ServerState, Server | None] = "answered", None
        Watch(kernel, f"{path}/server", self._server_state, self._on_server_state, initial=steady)

        if self.era == "new":
            low_ns = _COORDINATE_NS + RPC_HOLD_NS
            high_ns = low_ns + _COORDINATE_NS
            stream = kernel.stream(path, "coordinate")
            phase_ns = stream.between(0, low_ns + high_ns)
            grid = Paired(phase_ns, low_ns, high_ns, stream)
            Ticker(kernel, f"{path}/coordinate", grid, self._should_rotate, self._rotate)

    # Current state ---------------------------------------------------------------------------

    def reaches(self, server: Server) -> bool:
        """Return whether ``server`` answers a call from this agent."""
        if server is self.own_server:
            return self.process.running
        return (
            self.process.running
            and server.process.running
            and self.network.route(self.process.host.name, server.host).is_responsive
        )

    def is_refused_by(self, server: Server) -> bool:
        """Return whether a call fails at once: the server is dead, or the link rejects packets."""
        return get_link_state(server, self.network, self.process.host.name) == "refused"

    @computed
    def reachability(self) -> Reachability:
        """The outcome of an RPC to the agent's server; "none" if it has no server."""
        server = self.server
        if server is None:
            return "none"
        if self.reaches(server):
            return "answered"
        return "refused" if self.is_refused_by(server) else "silent"

    @computed
    def reachable_leader(self) -> Server | None:
        """The leader that the agent can reach through its server, or None."""
        server = self.server
        if server is None or self.reachability != "answered":
            return None
        return server.reachable_leader

    @property
    def are_reads_delayed(self) -> bool:
        """Whether the agent's server delays stale reads that another server could answer.

        A restarted server answers none until it has heard from a leader (since 0.7).
        """
        server = self.server
        if self.era == "2015" or self.own_server is not None or server is None:
            return False
        if server.has_seen_leader or self.reachability != "answered":
            return False

        return any(other.has_seen_leader for other in self.reachable_servers())

    def _find_hanging_connection(self) -> RpcConnection | None:
        """Return the connection on which a write would hang, if any.

        That is either the agent's own connection or its server's connection to the leader.
        """
        if self.connection.new_calls_hang:
            return self.connection

        if self.server is None or self.reachability != "answered":
            return None
        forwarding = self.forwarding.get(self.server.host)
        if forwarding is not None and forwarding.new_calls_hang:
            return forwarding
        return None

    # Server selection ------------------------------------------------------------------------

    def _pick_random_server(self, servers: tuple[Server, ...]) -> Server | None:
        if not servers:
            return None
        return self.kernel.stream(self.path, "server").choice(servers)

    def reachable_servers(self) -> tuple[Server, ...]:
        """Return the servers that answer a call from this agent."""
        return tuple(server for server in self.servers if self.reaches(server))

    def _known_servers(self) -> tuple[Server, ...]:
        """Return the reachable servers that are in the agent's server list.

        Since Consul 0.7, failed servers are missing from that list until the member lists have
        merged.
        """
        if self.era == "2015" or self.lists_lost_servers:
            return self.reachable_servers()

        views = self.gossip.views
        host = self.process.host.name
        reachable = self.reachable_servers()
        return tuple(server for server in reachable if views[server.host, host].status == "alive")

    def _server_state(self) -> tuple[ServerState, Server | None]:
        """Return the state of the agent's server, plus that server if a timer depends on it."""
        server = self.server
        if not self.process.running:
            return "idle", None
        if server is None:
            if self._known_servers():
                return "available", None
            return "none", None

        if self.reachability == "silent" and self.era == "new":
            if self.gossip.can_probe(self.process.host.name, server):
                return "silent", server
            return "suspect", server

        fails_lookups = not self.gossip.spec.allows_stale and self._is_on_leaderless_server
        if self.are_reads_delayed or fails_lookups:
            return "held", server
        return self.reachability, None

    @property
    def _is_on_leaderless_server(self) -> bool:
        """Whether its server answers but has no leader, while another server has one."""
        if self.era == "2015":
            return False
        if self.reachable_leader is not None or self.reachability != "answered":
            return False
        return any(other.reachable_leader is not None for other in self._known_servers())

    def _on_server_state(self, change: tuple[ServerState, Server | None]) -> None:
        server_state, server = change
        now = self.kernel.now
        self.switch_timer.clear()

        if server_state in ("refused", "available"):
            self._select_server()
        elif server_state == "silent" and self.era == "2015":
            wait_ns = self.kernel.stream(self.path, "keepalive").between(0, KEEPALIVE_NS)
            self.switch_timer.set(now + wait_ns, self._select_server)
        elif server_state == "suspect" and server is not None:
            wait_ns = self.gossip.detection_ns(self.process.host.name, server.process, server)
            self.switch_timer.set(now + wait_ns, self._select_server)
        elif server_state == "held":
            self.switch_timer.set(now + RPC_HOLD_NS, self._rotate)

    def _on_closed(self) -> None:
        if self.reachability == "silent":
            self._select_server()

    def _select_server(self) -> None:
        self.switch_timer.clear()
        self.server = self._pick_random_server(self._known_servers())
        self._drop_lost_servers()
        if self.server is not None:
            return

        # An isolated client declares the servers failed one by one.
        decay_ns = self.gossip.list_decay_ns(self.process.host.name)
        if decay_ns:
            self.lists_lost_servers = True
            self.decay_timer.set(self.kernel.now + decay_ns, self._drop_lost_servers)

    def _drop_lost_servers(self) -> None:
        self.lists_lost_servers = False
        self.decay_timer.clear()

    def _should_rotate(self) -> bool:
        """Return whether a failed coordinate update could select a better or worse server."""
        server = self.server
        if self._is_on_leaderless_server:
            return True
        if self.reachable_leader is not None or server is None or self.reachability != "answered":
            return False

        # No server has a leader. The next one is worse if it has restarted and cannot answer.
        others = self._known_servers()
        return server.has_seen_leader and not all(other.has_seen_leader for other in others)

    def on_failed_call(self) -> None:
        """Move on after a call has failed, if another server could have completed it."""
        if self.own_server is None and self._is_on_leaderless_server:
            self._rotate()

    def _rotate(self) -> None:
        """Move to the next server in the list (``cycleServer``)."""
        servers = self._known_servers()
        if self.server in servers:
            next_index = (servers.index(self.server) + 1) % len(servers)
            self.server = servers[next_index]
        else:
            self._select_server()

    # Process lifecycle -----------------------------------------------------------------------

    def on_start(self) -> None:
        """Register the checks with their initial status, and sync at once (``AddCheck``).

        A healthy instance therefore leaves DNS until its check has run, unless its definition has
        ``status: passing``.
        """
        if self.own_server is not None:
            self.own_server.on_start()
        else:
            self.server = self._pick_random_server(self.reachable_servers())

        for check in self.checks:
            check.register()
        self.anti_entropy.on_start()

    def on_stop(self) -> None:
        """Stop without leaving the cluster."""
        if self.own_server is not None:
            self.own_server.on_stop()
        for check in self.checks:
            check.stop()
        self.anti_entropy.on_stop()

        self.switch_timer.clear()
        self._drop_lost_servers()
        self.leave_timer.clear()
        self.leaving = False

    def on_resume(self, paused_ns: int) -> None:
        """Continue after the process was paused."""
        if self.own_server is not None:
            self.own_server.on_resume(paused_ns)
        for check in self.checks:
            check.on_resume(paused_ns)

    def reload(self) -> None:
        """Handle SIGHUP: restart the checks, and register any deregistered service again."""
        if self.process.running:
            self.process.record("reload")
            for check in self.checks:
                check.reload()

    def terminate(self) -> None:
        """Handle SIGTERM. Since 0.7 a client leaves; a server does not (``leave_on_terminate``)."""
        if self.era == "new" and self.own_server is None:
            self.leave()
        else:
            self.process.stop()

    def leave(self) -> None:
        """Leave the cluster, which deregisters the node, and stop.

        Since 0.7, a client keeps answering for a few seconds, so local programs see its node
        disappear.
        """
        if not self.process.running:
            self.process.stop()
        elif self.era == "2015" or self.own_server is not None:
            self.process.record("leave")
            if self.own_server is not None:
                self.own_server.leave()
            self._announce_leave()
            self.process.stop()
        elif not self.leaving:
            self.process.record("leave")
            self.leaving = True
            self.process.enabled = False
            self.leave_timer.set(self.kernel.now + _LEAVE_NOTICED_NS, self._on_leave_noticed)

    def _announce_leave(self) -> None:
        for view in self.gossip.get_views(self.process.host.name):
            view.leave()

    def _on_leave_noticed(self) -> None:
        self._announce_leave()
        remaining_ns = _LEAVE_DONE_NS - _LEAVE_NOTICED_NS
        self.leave_timer.set(self.kernel.now + remaining_ns, self._finish_leave)

    def _finish_leave(self) -> None:
        self.process.finished()
        if self.process.alive:
            for view in self.gossip.get_views(self.process.host.name):
                view.join()

    def add_check(self, check: Check) -> None:
        """Add a check. Call this before the run starts."""
        self.checks = (*self.checks, check)
        self.anti_entropy.checks = self.checks
