"""The operator's check before a promotion: whether clients could use the server."""

from collections.abc import Iterable
from typing import Final, Protocol

from sengu.models.base.hosts.process import Process
from sengu.models.base.network.resolution import Resolution
from sengu.models.base.network.server import Server
from sengu.sim.network import Network
from sengu.sim.state import Entity, state


class Client(Protocol):
    """An application's connection pool."""

    @property
    def process(self) -> Process:
        """The application's process."""

    @property
    def resolution(self) -> Resolution:
        """The address that it would connect to now."""


class ClientAccess(Entity):
    """The network access of a store's clients, the ``pools``, to its servers.

    Promoting a server that is cut off ends no outage, and loses the writes that it has missed.
    """

    network: Final[Network]
    pools: tuple[Client, ...] = state(())

    def __init__(self, network: Network, store: str) -> None:
        super().__init__(network.kernel, f"access/{store}")
        self.network = network

    def select[S: Server](self, servers: Iterable[S]) -> list[S]:
        """Return the servers that are not cut off, in the same order."""
        return [server for server in servers if not self.is_cut_off(server)]

    def is_cut_off(self, server: Server) -> bool:
        """Return whether a server is cut off from all other hosts, or from all running clients."""
        host = server.process.host.name
        others = [other for other in self.network.find_peers(host) if other != host]
        if others and not any(self.network.links(host, other) for other in others):
            return True
        clients = [pool for pool in self.pools if pool.process.running]
        return bool(clients) and not any(self._reaches(pool, host) for pool in clients)

    def _reaches(self, pool: Client, host: str) -> bool:
        """Return whether a client reaches a host, directly or through its proxy."""
        client = pool.process.host.name
        if self.network.links(client, host):
            return True
        proxy = pool.resolution.proxy
        if proxy is None:
            return False
        via = proxy.host.name
        return self.network.links(client, via) and self.network.links(via, host)
