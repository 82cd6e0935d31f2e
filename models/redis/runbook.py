"""The runbook of a Redis group, which uses its manager if possible and ``redis-cli`` otherwise."""

from functools import partial
from typing import Final

from sengu.models.base.network.server import Server
from sengu.models.base.stores.failover import Manager
from sengu.models.base.stores.runbook import RunbookOf
from sengu.models.base.stores.store import Clusters
from sengu.models.consul.cluster import ConsulCluster
from sengu.models.redis.server import RedisServer
from sengu.models.redis.store import RedisStore
from sengu.models.redis.versions import HANDS_OVER, command_for_version
from sengu.sim.state import state
from sengu.sim.watch import Watch

_ADDRESS: Final = "$(getent ahostsv4 {} | awk '{{print $1; exit}}')"
"""Shell code that resolves a host name; a master knows its replicas by IP (``findReplica``)."""


class RedisRunbook(RunbookOf[RedisStore]):
    """An operator's actions on a Redis master and its replicas.

    ``chosen`` is the master that an operator promoted last. It is needed if no manager demotes
    the other masters.
    """

    consul: Final[ConsulCluster | None]
    chosen: RedisServer | None = state(None)

    def __init__(self, store: RedisStore, manager: Manager, clusters: Clusters) -> None:
        """Create the runbook of a group."""
        super().__init__(store, manager, clusters)
        self.consul = clusters.get("consul")

        no_servers: tuple[str, ...] = ()
        Watch(
            store.kernel,
            f"{self.path}/demoted",
            self._fenced_replicas,
            self._unfence_all,
            initial=no_servers,
        )

    def _fenced_replicas(self) -> tuple[str, ...]:
        servers = self.store.servers.values()
        return tuple(
            server.address for server in servers if server.fenced and server.role == "slave"
        )

    def _unfence_all(self, demoted: tuple[str, ...]) -> None:
        """Unfence demoted servers and save their role, so that they do not restart as masters."""
        for address in demoted:
            self._unfence(self.store.servers[address])

    def _unfence(self, server: RedisServer) -> None:
        commands = []
        has_handed_over = self._uses_failover_command and server.role == "slave"
        if not has_handed_over:
            commands.append(self._unfence_command(server))
        commands.append(f"{_cli(server)} CONFIG REWRITE")

        self.execute(partial(server.fence, False), *commands)

    def _unfence_command(self, server: RedisServer) -> str:
        if self._uses_failover_command:
            return f"{_cli(server)} FAILOVER ABORT"
        configured = server.spec.min_replicas_to_write
        return f"{_cli(server)} CONFIG SET min-replicas-to-write {configured}"

    @property
    def _uses_failover_command(self) -> bool:
        """Whether to switch over with FAILOVER, which is safe only without a manager."""
        if self.manager.programs:
            return False
        return HANDS_OVER.applies_to(self.store.first_master.spec.version)

    def translate_command(self, command: str) -> str:
        """Translate a command into the syntax of the servers' version."""
        return command_for_version(command, self.store.first_master.spec.version)

    def promotable_replicas(self) -> list[RedisServer]:
        """Return the running replicas, excluding those known to be broken."""
        return [
            server
            for server in self.store.servers.values()
            if server.role == "slave"
            and server.process.running
            and not server.process.latent_noticed
        ]

    def in_sync_replicas(self) -> list[RedisServer]:
        """Return the promotable replicas that are receiving their master's stream."""
        return [
            server
            for server in self.promotable_replicas()
            if self.store.links[server.address].is_receiving
        ]

    @property
    def is_resynchronising(self) -> bool:
        """Whether a healthy, unfenced master is resynchronising a replica, or is about to."""
        for link in self.store.links.values():
            if not link.is_master_reachable or link.is_up:
                continue
            master = link.server.master
            if master and master.is_healthy_master and not master.fenced:
                return True
        return False

    def has_caught_up(self, server: Server) -> bool:
        """Return whether a replica is still receiving the master's stream."""
        return self.store.links[server.address].is_receiving

    def stop_writes(self) -> None:
        """Make the master reject writes until it is demoted, using min-replicas-to-write.

        That option can be set at run time, and the server still answers PINGs; CLIENT PAUSE would
        block its monitors too. FAILOVER stops writes by itself.
        """
        successor = self.candidate() if self._uses_failover_command else None
        if successor is None:
            command = "CONFIG SET min-replicas-to-write 100"
        else:
            address = _ADDRESS.format(successor.process.host.name)
            command = f"FAILOVER TO {address} 6379"

        for server in self.store.servers.values():
            if server.accepts_writes:
                undo = self._unfence_command(server)
                self.execute(partial(server.fence, True), f"{_cli(server)} {command}", undo=undo)

    def resume_writes(self) -> None:
        """Make every fenced server accept writes again."""
        for server in self.store.servers.values():
            if server.fenced:
                self._unfence(server)

    def promote(self, server: Server) -> None:
        """Promote a server through the manager, or manually with SLAVEOF.

        Consul's check detects the new role by itself.
        """
        if not self.request_switchover(server):
            self._promote_manually(server)

    def fail_over(self, server: Server) -> Server:
        """Force a failover. If the manager cannot, promote manually and point it to the master."""
        if promoted := self.manager.force_failover(server):
            return promoted

        self.force_promotion(server)
        return server

    def force_promotion(self, server: Server) -> None:
        """Send REPLICAOF NO ONE, and point the other servers and the manager to this one."""
        self._promote_manually(server)
        self.manager.restart(server)
        self.restore_service()

    def take_back(self, server: Server, master: Server) -> None:
        """Send REPLICAOF and CLIENT KILL."""
        self._repoint(self.store.servers[server.address], self.store.servers[master.address])

    def _promote_manually(self, server: Server) -> None:
        master = self.store.servers[server.address]
        servers = self.store.servers.values()
        cli = _cli(master)

        is_handing_over = self._uses_failover_command and any(other.fenced for other in servers)
        if is_handing_over:
            command = f"{cli} ROLE | head -1   # until it prints master"
        else:
            command = f"{cli} REPLICAOF NO ONE"
        self.execute(partial(self.make_master, master), command, f"{cli} CONFIG REWRITE")

        for other in self.manager.select_present(servers):
            if other is not master and other.process.running:
                self._repoint(other, master)

    def demote_now(self, old: Server, new: Server) -> None:
        """Send SLAVEOF and CLIENT KILL now; Sentinel would wait for 10 s after its failover."""
        old_master = self.store.servers[old.address]
        master = self.store.servers[new.address]
        if old_master.process.running and old_master.role == "master":
            self._repoint(old_master, master)

    def drop_clients(self, old: Server) -> None:
        """Repeat CLIENT KILL, for clients that reconnected before the proxies had switched."""
        server = self.store.servers[old.address]
        self.execute(server.kill_clients, f"{_cli(server)} CLIENT KILL TYPE normal")

    def _repoint(self, server: RedisServer, master: RedisServer) -> None:
        """Send REPLICAOF. Ask the manager for the address, as it may have chosen another master."""
        cli = _cli(server)
        commands = []

        query = self.manager.master_query_command
        if query:
            condition = f"until it prints an address other than that of {server.process.host.name}"
            commands.append(f"{query}   # {condition}")
            address = f"$({query})"
        else:
            address = f"{master.process.host.name} 6379"

        demotes_itself = server.fenced and self._uses_failover_command
        if not demotes_itself:
            commands.append(f"{cli} REPLICAOF {address}")
        commands.append(f"{cli} CLIENT KILL TYPE normal")

        # A fenced server's configuration is saved when it is unfenced.
        if not server.fenced:
            commands.append(f"{cli} CONFIG REWRITE")

        self.execute(partial(server.replicaof, master), *commands)

    def make_master(self, server: RedisServer) -> None:
        """Send SLAVEOF NO ONE to this server only."""
        self.chosen = server
        if server.fenced:
            server.fence(False)
        server.replicaof_no_one()

    def authoritative_server(self) -> Server | None:
        """Return the master of the manager or, without a manager, the one last promoted."""
        chosen = self.chosen
        if chosen is not None and chosen.is_master and not self.manager.demotes_second_master:
            return chosen
        return super().authoritative_server()

    def start_server(self, server: Server) -> None:
        """Start a server. A master without persistence would empty its replicas, so replace it."""
        is_empty_master = self.store.is_volatile and server is self.authoritative_server()
        if is_empty_master and self.promotable_replicas():
            self.restore_from_authoritative()
        super().start_server(server)

    def restore_from_authoritative(self) -> None:
        """Repoint all servers and monitors. If no master is left, promote the newest replica."""
        running = [server for server in self.store.servers.values() if server.process.running]
        known = self.authoritative_server()

        # A replica that is cut off is still better than a master that restarts empty.
        candidates = self.manager.access.select(running) or running
        master = max(
            candidates,
            key=lambda server: (
                server is known,
                server.is_master,
                server.current_head().whole_writes,
            ),
            default=None,
        )
        if master is None:
            return

        self.make_master(master)
        for server in running:
            if server is not master and server.master is not master:
                self._repoint(server, master)

        self.manager.restart(master)
        self.restore_service()

    def is_name_stale(self) -> bool:
        """Return whether there is exactly one master, and the published name points elsewhere.

        Each Sentinel runs its script once, and the script fails if Consul has no leader.
        """
        name = self.store.spec.published
        masters = self.manager.select_present(self.store.writable_masters)
        if name is None or self.consul is None or len(masters) != 1:
            return False

        published_host = dict(self.consul.catalogue.external).get(name)
        return published_host != masters[0].process.host.name

    def restore_service(self) -> None:
        """Correct the master's name."""
        if self.is_name_stale() and self.store.spec.published and self.consul is not None:
            (master,) = self.manager.select_present(self.store.writable_masters)
            host = master.process.host.name
            api = self.consul.http(host)
            api.register_node(self.store.spec.published, host, lambda status: None)

    def misconfigured_servers(self) -> tuple[str, ...]:
        """Return the other running masters, unless a manager demotes them.

        Nothing is returned while the chosen master is not running, because another master may then
        be the only one.
        """
        if self.manager.demotes_second_master:
            return ()
        if self.chosen is None or not self.chosen.process.running:
            return ()

        return tuple(
            server.address
            for server in self.manager.select_present(self.store.servers.values())
            if server.process.running and server.role == "master" and server is not self.chosen
        )

    def reconfigure(self) -> None:
        """Make the other masters replicas of the chosen one."""
        for address in self.misconfigured_servers():
            if self.chosen is not None:
                self._repoint(self.store.servers[address], self.chosen)


def _cli(server: RedisServer) -> str:
    return f"redis-cli -h {server.process.host.name}"
