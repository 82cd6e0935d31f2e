"""Failover of a managed database by its provider.

How long that takes is stated by the design. The rest follows from what providers say they do: the
old server gets no chance to write, and comes back as a replica.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import ClassVar, Final

from sengu.models.base.hosts.ground import Infrastructure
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
    """Whoever runs a managed data store."""

    title: ClassVar[str] = "the provider"
    ground: Final[Infrastructure]

    def __init__(self, ground: Infrastructure, store: Store) -> None:
        super().__init__(ground, store)
        self.ground = ground

    def would_promote(self, stand_by: Server, without: str) -> bool:
        """Yes: that is what it is paid for."""
        return True

    @property
    def stage(self) -> Stage:
        """Its failover is stated as a whole, and not in stages."""
        return "promote"

    def begin(self, runbook: Runbook) -> None:
        """Watch the master from now on."""
        endpoint = self.ground.design.endpoint[self.store.name]
        assert endpoint.failover is not None
        readable = endpoint.readable_stand_bys
        ManagedFailover(self.ground, runbook, endpoint.failover, readable=readable)


class ManagedFailover(Entity):
    """The failover manager of a cloud provider.

    ``fenced``: the old masters that it has stopped. ``closed``: who turns all clients away.
    """

    runbook: Final[Runbook]
    takes: Final[Distribution]
    network: Final[Network]
    hosts: Final[tuple[str, ...]]
    hand: Final[Operator]
    fenced: tuple[Server, ...] = state(())
    closed: tuple[str, ...] = hidden(())

    def __init__(
        self, ground: Infrastructure, runbook: Runbook, takes: Distribution, *, readable: bool
    ) -> None:
        """``takes``: the time from the loss of the master until a replica takes writes.

        ``readable``: clients can connect to a replica.
        """
        kernel, name = ground.kernel, runbook.store.name
        super().__init__(kernel, f"provider/{name}")
        self.runbook = runbook
        self.takes = takes
        self.network = ground.network
        self.hosts = tuple(ground.design.hosts)
        self.hand = Operator(kernel, f"provider/{name}", ground.trace)
        nobody: tuple[str, ...] = ()
        Watch(kernel, f"{self.path}/lost", lambda: self.master_lost, self._lose, initial=False)
        Watch(kernel, f"{self.path}/back", lambda: self.returning, self._take_back, nobody)
        Watch(kernel, f"{self.path}/astray", runbook.astray, self._put_right, nobody)
        if not readable:
            Watch(kernel, f"{self.path}/stand-bys", lambda: self.stand_bys, self._close, nobody)

    @computed
    def master_lost(self) -> bool:
        """Whether a replica is reached, and no master, whether or not that takes writes."""
        heir = self.runbook.candidate()
        if self.runbook.planned or heir is None or not self._is_reached(heir):
            return False
        return not any(self._is_reached(one) for one in self._masters())

    def _masters(self) -> list[Server]:
        servers = self.runbook.store.servers.values()
        return [one for one in servers if one.is_master and one.listening and one.process.running]

    def _is_reached(self, server: Server) -> bool:
        here = server.process.host.name
        return any(self.network.route(one, here).open for one in self.hosts if one != here)

    def _lose(self, lost: bool) -> None:
        if lost:
            self.hand.do_after(self.takes, self._fail_over)
        else:
            self.hand.cancel()

    def _fail_over(self) -> bool:
        heir, store = self.runbook.candidate(), self.runbook.store
        if heir is None:
            return False
        old = tuple(one for one in store.servers.values() if one.is_master and one is not heir)
        for server in old:
            server.process.stop()
        self.fenced = (*self.fenced, *old)
        self.hand.record("fails-over", server=heir.address)
        self.runbook.promote(heir)
        return True

    @computed
    def returning(self) -> tuple[str, ...]:
        """The old masters that can be started as replicas."""
        masters = [one.process.host.name for one in self._masters()]
        return tuple(
            one.address
            for one in self.fenced
            if one.process.host.running
            if any(self.network.route(here, one.process.host.name).open for here in masters)
        )

    def _take_back(self, addresses: tuple[str, ...]) -> None:
        back = [one for one in self.fenced if one.address in addresses]
        self.fenced = tuple(one for one in self.fenced if one not in back)
        for server in back:
            server.process.enabled = True
            self.runbook.start_as_replica(server)

    @computed
    def stand_bys(self) -> tuple[str, ...]:
        """The servers to which no client may connect."""
        servers = self.runbook.store.servers.values()
        return tuple(one.address for one in servers if not one.is_master)

    def _close(self, stand_bys: tuple[str, ...]) -> None:
        """Turn the clients of these away, and let them to the others."""
        for address in {*self.closed} ^ {*stand_bys}:
            process = self.runbook.store.servers[address].process
            process.logins_refused += 1 if address in stand_bys else -1
        self.closed = stand_bys

    def _put_right(self, astray: tuple[str, ...]) -> None:
        if astray and not self.runbook.planned:
            self.runbook.put_right()


def start_providers(
    ground: Infrastructure, stores: Mapping[str, Store], clusters: Clusters
) -> Iterator[Provider]:
    """Have the managed stores looked after."""
    for name, endpoint in sorted(ground.design.endpoint.items()):
        if endpoint.failover is not None:
            yield Provider(ground, stores[name])
