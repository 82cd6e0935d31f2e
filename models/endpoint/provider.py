"""Failover of a managed database by its provider.

The design states how long a failover takes. The rest follows the providers' documentation: the old
master is fenced, and returns as a replica.
"""

from collections.abc import Iterator, Mapping
from typing import ClassVar, Final

from sengu.models.base.hosts.infrastructure import Infrastructure
from sengu.models.base.network.server import Server
from sengu.models.base.people.operator import Operator
from sengu.models.base.stores.failover import ManagerOf
from sengu.models.base.stores.runbook import Runbook
from sengu.models.base.stores.stages import Stage
from sengu.models.base.stores.store import Clusters, Store
from sengu.sim.distributions import Distribution
from sengu.sim.network import Network
from sengu.sim.state import Entity, computed, hidden, state
from sengu.sim.watch import Watch


class Provider(ManagerOf[Store]):
    """The cloud provider, as the manager of a data store."""

    title: ClassVar[str] = "the provider"
    infra: Final[Infrastructure]

    def __init__(self, infra: Infrastructure, store: Store) -> None:
        super().__init__(infra, store)
        self.infra = infra

    def would_promote(self, replica: Server, lost_host: str) -> bool:
        """Return True: a provider always promotes a replica."""
        return True

    @property
    def stage(self) -> Stage:
        """Always ``promote``: only the total failover time is known."""
        return "promote"

    @property
    def is_run_by_provider(self) -> bool:
        """True: users have no access to its servers' hosts."""
        return True

    def set_runbook(self, runbook: Runbook) -> None:
        """Start monitoring the master."""
        endpoint = self.infra.design.endpoint[self.store.name]
        assert endpoint.failover is not None
        readable = endpoint.readable_stand_bys
        ManagedFailover(self.infra, runbook, endpoint.failover, readable=readable)


class ManagedFailover(Entity):
    """The failover manager of a cloud provider.

    ``fenced`` holds the old masters that the provider has stopped, and ``refusing_logins`` the
    servers that refuse all clients.
    """

    runbook: Final[Runbook]
    failover_time: Final[Distribution]
    network: Final[Network]
    hosts: Final[tuple[str, ...]]
    operator: Final[Operator]
    fenced: tuple[Server, ...] = state(())
    refusing_logins: tuple[str, ...] = hidden(())

    def __init__(
        self,
        infra: Infrastructure,
        runbook: Runbook,
        failover_time: Distribution,
        *,
        readable: bool,
    ) -> None:
        """Create the failover manager.

        ``failover_time`` is the time from the loss of the master until writes resume. ``readable``
        is true if clients can connect to a replica.
        """
        kernel, name = infra.kernel, runbook.store.name
        super().__init__(kernel, f"provider/{name}")
        self.runbook = runbook
        self.failover_time = failover_time
        self.network = infra.network
        self.hosts = tuple(infra.design.hosts)
        self.operator = Operator(kernel, f"provider/{name}", infra.trace)
        empty: tuple[str, ...] = ()
        Watch(
            kernel,
            f"{self.path}/lost",
            lambda: self.is_master_lost,
            self._on_master_lost,
            initial=False,
        )
        Watch(
            kernel,
            f"{self.path}/back",
            lambda: self.returning_masters,
            self._restart_as_replicas,
            empty,
        )
        Watch(kernel, f"{self.path}/astray", runbook.misconfigured_servers, self._repair, empty)
        if not readable:
            Watch(
                kernel,
                f"{self.path}/stand-bys",
                lambda: self.replica_addresses,
                self._refuse_logins,
                empty,
            )

    @computed
    def is_master_lost(self) -> bool:
        """Whether a replica is reachable but no master is, not even a read-only one."""
        successor = self.runbook.candidate()
        if self.runbook.planned or successor is None or not self._is_reachable(successor):
            return False
        return not any(self._is_reachable(server) for server in self._masters())

    def _masters(self) -> list[Server]:
        servers = self.runbook.store.servers.values()
        return [
            server
            for server in servers
            if server.is_master and server.listening and server.process.running
        ]

    def _is_reachable(self, server: Server) -> bool:
        """Return whether any peer reaches the server; partitions affect no other hosts' paths."""
        own_host = server.process.host.name
        peers = (host for host in self.network.find_peers(own_host) if host in self.hosts)
        return any(self.network.route(host, own_host).open for host in peers if host != own_host)

    def _on_master_lost(self, lost: bool) -> None:
        if lost:
            self.operator.do_after(self.failover_time, self._fail_over)
        else:
            self.operator.cancel()

    def _fail_over(self) -> bool:
        successor, store = self.runbook.candidate(), self.runbook.store
        if successor is None:
            return False
        old_masters = tuple(
            server
            for server in store.servers.values()
            if server.is_master and server is not successor
        )
        for server in old_masters:
            server.process.stop()
        self.fenced = (*self.fenced, *old_masters)
        self.operator.record("fails-over", server=successor.address)
        self.runbook.promote(successor)
        return True

    @computed
    def returning_masters(self) -> tuple[str, ...]:
        """The old masters that can be started as replicas."""
        masters = [master.process.host.name for master in self._masters()]
        return tuple(
            server.address
            for server in self.fenced
            if server.process.host.running and not server.process.held_down
            if any(self.network.route(host, server.process.host.name).open for host in masters)
        )

    def _restart_as_replicas(self, addresses: tuple[str, ...]) -> None:
        returned = [server for server in self.fenced if server.address in addresses]
        self.fenced = tuple(server for server in self.fenced if server not in returned)
        for server in returned:
            server.process.enabled = True
            self.runbook.start_as_replica(server)

    @computed
    def replica_addresses(self) -> tuple[str, ...]:
        """The addresses of the replicas."""
        servers = self.runbook.store.servers.values()
        return tuple(server.address for server in servers if not server.is_master)

    def _refuse_logins(self, replica_addresses: tuple[str, ...]) -> None:
        """Refuse logins on these servers, and allow them on all others."""
        for address in {*self.refusing_logins} ^ {*replica_addresses}:
            process = self.runbook.store.servers[address].process
            process.logins_refused += 1 if address in replica_addresses else -1
        self.refusing_logins = replica_addresses

    def _repair(self, misconfigured: tuple[str, ...]) -> None:
        if misconfigured and not self.runbook.planned:
            self.runbook.reconfigure()


def start_providers(
    infra: Infrastructure, stores: Mapping[str, Store], clusters: Clusters
) -> Iterator[Provider]:
    """Start a provider for each managed store."""
    for name, endpoint in sorted(infra.design.endpoint.items()):
        if endpoint.failover is not None:
            yield Provider(infra, stores[name])
