"""The runbooks of a Redis group: its manager is asked first, and else ``redis-cli`` does it."""

from __future__ import annotations

from functools import partial
from typing import Final

from sengu.models.base.network.server import Server
from sengu.models.base.stores.failover import Manager
from sengu.models.base.stores.runbook import RunbookOf
from sengu.models.base.stores.store import Clusters
from sengu.models.consul.cluster import ConsulCluster
from sengu.models.redis.server import RedisServer
from sengu.models.redis.store import RedisStore
from sengu.models.redis.versions import HANDS_OVER, in_words_of
from sengu.sim.state import state
from sengu.sim.watch import Watch

_ADDRESS: Final = "$(getent ahostsv4 {} | awk '{{print $1; exit}}')"
"""A master knows its replicas by address, and not by name (``findReplica``)."""


class RedisRunbook(RunbookOf[RedisStore]):
    """An operator's actions on a Redis master and its replicas.

    ``chosen`` is the master that an operator made last, where no manager demotes another.
    """

    consul: Final[ConsulCluster | None]
    chosen: RedisServer | None = state(None)

    def __init__(self, store: RedisStore, manager: Manager, clusters: Clusters) -> None:
        """Take the runbooks of a group; a check of Consul finds the master by itself."""
        super().__init__(store, manager, clusters)
        self.consul = clusters.get("consul")
        nobody: tuple[str, ...] = ()
        Watch(store.kernel, f"{self.path}/demoted", self._demoted, self._release, nobody)

    def _demoted(self) -> tuple[str, ...]:
        servers = self.store.servers.values()
        return tuple(one.address for one in servers if one.fenced and one.role == "slave")

    def _release(self, demoted: tuple[str, ...]) -> None:
        """Take the fence away, and save that it is a replica: else it would boot as a master."""
        for address in demoted:
            self._unfence(self.store.servers[address])

    def _unfence(self, server: RedisServer) -> None:
        ended = self._by_failover and server.role == "slave"
        back = [] if ended else [self._lets_write(server)]
        self.execute(partial(server.fence, False), *back, f"{_cli(server)} CONFIG REWRITE")

    def _lets_write(self, server: RedisServer) -> str:
        if self._by_failover:
            return f"{_cli(server)} FAILOVER ABORT"
        fewest = server.spec.min_replicas_to_write
        return f"{_cli(server)} CONFIG SET min-replicas-to-write {fewest}"

    @property
    def _by_failover(self) -> bool:
        """Whether the master hands over by itself; a manager would not know of that."""
        return not self.manager.programs and HANDS_OVER.holds(self.store.first_master.spec.version)

    def for_version(self, command: str) -> str:
        """Return a command as the version of the servers understands it."""
        return in_words_of(command, self.store.first_master.spec.version)

    def promotable_replicas(self) -> list[RedisServer]:
        """Return the replicas that run, without those that are known not to work."""
        return [
            one
            for one in self.store.servers.values()
            if one.role == "slave" and one.process.running and not one.process.latent_noticed
        ]

    def in_sync(self) -> list[RedisServer]:
        """Return those of them whose link carries what their master sends."""
        return [one for one in self.promotable_replicas() if self.store.links[one.address].flows]

    def caught_up(self, server: Server) -> bool:
        """Whether its link still carries what the master sends."""
        return self.store.links[server.address].flows

    def stop_writes(self) -> None:
        """Have the master refuse writes until it has been demoted, by min-replicas-to-write.

        That can be set on a running server, which still answers PINGs. CLIENT PAUSE would hold back
        those who watch it too. FAILOVER stops writes itself.
        """
        heir = self.candidate() if self._by_failover else None
        for server in self.store.servers.values():
            if server.accepts_writes:
                order = "CONFIG SET min-replicas-to-write 100"
                if heir is not None:
                    order = f"FAILOVER TO {_ADDRESS.format(heir.process.host.name)} 6379"
                fences = f"{_cli(server)} {order}"
                self.execute(partial(server.fence, True), fences, undo=self._lets_write(server))

    def resume_writes(self) -> None:
        """Have every fenced server accept writes again."""
        for server in self.store.servers.values():
            if server.fenced:
                self._unfence(server)

    def promote(self, server: Server) -> None:
        """Have the manager do it, or SLAVEOF NO ONE at it and SLAVEOF it at the others.

        A check of Consul finds the new role by itself.
        """
        if self.hand_over(server):
            return
        master = self.store.servers[server.address]
        promotes = f"{_cli(master)} REPLICAOF NO ONE"
        if self._by_failover and any(one.fenced for one in self.store.servers.values()):
            promotes = f"{_cli(master)} ROLE | head -1   # until it prints master"
        self.execute(partial(self.make_master, master), promotes, f"{_cli(master)} CONFIG REWRITE")
        for other in self.store.servers.values():
            if other is not master and other.process.running:
                self._point(other, master)

    def demote_now(self, old: Server, new: Server) -> None:
        """SLAVEOF and CLIENT KILL: a Sentinel does that only 10 s after its failover."""
        left, master = self.store.servers[old.address], self.store.servers[new.address]
        if left.process.running and left.role == "master":
            self._point(left, master)

    def drop_clients(self, old: Server) -> None:
        """CLIENT KILL once more: who came back before the proxies knew found the old master."""
        server = self.store.servers[old.address]
        self.execute(server.kill_clients, f"{_cli(server)} CLIENT KILL TYPE normal")

    def _point(self, server: RedisServer, master: RedisServer) -> None:
        """REPLICAOF; its manager may have chosen another master than here."""
        cli, asks = _cli(server), self.manager.master_query_command
        to = f"$({asks})" if asks else f"{master.process.host.name} 6379"
        moved = f"until it prints another address than that of {server.process.host.name}"
        waits = [f"{asks}   # {moved}"] if asks else []
        follows = [] if server.fenced and self._by_failover else [f"{cli} REPLICAOF {to}"]
        commands = [*waits, *follows, f"{cli} CLIENT KILL TYPE normal"]
        # A fenced one is saved when its fence is gone.
        saves = [] if server.fenced else [f"{cli} CONFIG REWRITE"]
        self.execute(partial(server.replicaof, master), *commands, *saves)

    def make_master(self, server: RedisServer) -> None:
        """SLAVEOF NO ONE at that server; the others stay as they are."""
        self.chosen = server
        if server.fenced:
            server.fence(False)
        server.replicaof_no_one()

    def is_name_stale(self) -> bool:
        """Whether the name that the Sentinels give is not the only master's.

        A Sentinel runs its script once. Without a Consul leader that is in vain.
        """
        name, masters = self.store.spec.published, self.store.accepting
        if name is None or self.consul is None or len(masters) != 1:
            return False
        return dict(self.consul.catalogue.external).get(name) != masters[0].process.host.name

    def restore_service(self) -> None:
        """Correct the master's name."""
        if self.is_name_stale() and self.store.spec.published and self.consul is not None:
            host = self.store.accepting[0].process.host.name
            api = self.consul.http(host)
            api.register_node(self.store.spec.published, host, lambda status: None)

    def misconfigured(self) -> tuple[str, ...]:
        """Return the other masters that run, when no manager demotes them.

        While the chosen one does not run, another master is all there is, and is left alone.
        """
        if self.manager.demotes or self.chosen is None or not self.chosen.process.running:
            return ()
        return tuple(
            one.address
            for one in self.store.servers.values()
            if one.process.running and one.role == "master" and one is not self.chosen
        )

    def reconfigure(self) -> None:
        """Make them replicas of the chosen master."""
        for address in self.misconfigured():
            if self.chosen is not None:
                self._point(self.store.servers[address], self.chosen)


def _cli(server: RedisServer) -> str:
    return f"redis-cli -h {server.process.host.name}"
