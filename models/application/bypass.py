"""Operators' remedy for a broken way to a working server: configure its address in the client.

The way may be a proxy, a virtual IP, a name service or the Sentinels that the client asks. A
configured address follows no failover, so operators remove it as soon as the usual way works.
"""

from collections.abc import Iterator, Mapping
from typing import Final

from sengu.models.application.application import Application
from sengu.models.application.call import Call
from sengu.models.application.pool import Pool
from sengu.models.base.network.server import Server
from sengu.models.base.people.disaster_recovery import Remedy
from sengu.models.base.people.operator import Operator
from sengu.models.base.stores.runbook import Runbook
from sengu.sim.state import state
from sengu.sim.trace import Trace
from sengu.sim.watch import Watch

type Client = Pool | Call


class Bypass(Operator):
    """The operator who points failing clients straight at their servers.

    ``redirected`` are the pools and calls that have such an address now.
    """

    applications: Final[Mapping[str, tuple[Application, ...]]]
    runbooks: Final[Mapping[str, Runbook]]
    redirected: tuple[Client, ...] = state(())

    def __init__(
        self,
        applications: Mapping[str, tuple[Application, ...]],
        runbooks: Mapping[str, Runbook],
        trace: Trace,
    ) -> None:
        first, *_ = next(iter(applications.values()))
        super().__init__(first.kernel, "bypass", trace)
        self.applications = applications
        self.runbooks = runbooks

        nothing: list[Client] = []
        Watch(self.kernel, f"{self.path}/obsolete", self._find_obsolete, self.remove, nothing)

    @property
    def remedy(self) -> Remedy:
        """The change of the clients' settings, as a job of disaster recovery."""
        return Remedy("bypass", self._find_misrouted, self._redirect)

    def _find_misrouted(self) -> list[Client]:
        pools = (pool for pool in self._iter_pools() if self._find_server(pool))
        calls = (call for call in self._iter_calls() if self._find_backends(call))
        return [*pools, *calls]

    def _iter_failing(self) -> Iterator[Application]:
        for group in self.applications.values():
            yield from (each for each in group if each.is_reachable and each.success_share < 1.0)

    def _iter_pools(self) -> Iterator[Pool]:
        for instance in self._iter_failing():
            for pool in instance.pools:
                yield pool
                if pool.reads is not None:
                    yield pool.reads

    def _iter_calls(self) -> Iterator[Call]:
        for instance in self._iter_failing():
            yield from instance.calls

    def _find_server(self, pool: Pool) -> Server | None:
        """Return the master that a pool could use, if its lookup leads to no working server."""
        if pool.is_serving or pool.has_working_lookup:
            return None

        runbook = self.runbooks[pool.store.removesuffix("/reads")]
        masters = (each for each in runbook.list_working_masters() if each.accepts_writes)
        reachable = (master for master in masters if master.is_linked_to(pool.process))
        server = next((master for master in reachable if not master.refuses_logins), None)
        return None if runbook.planned or server is pool.bypass else server

    def _find_backends(self, call: Call) -> tuple[Application, ...]:
        """Return the working backends that could take all requests of a failing call."""
        caller = call.caller
        if call.success_share_for((caller.path,)) >= 1.0 or call.has_working_lookup:
            return ()

        group = self.applications[call.callee]
        backends = tuple(filter(call.could_use, group))
        return backends if backends != call.bypass and can_take_load(backends) else ()

    def _redirect(self, operator: Operator) -> None:
        servers = {pool: self._find_server(pool) for pool in self._iter_pools()}
        backends = {call: self._find_backends(call) for call in self._iter_calls()}

        for pool, server in servers.items():
            if server is not None:
                pool.bypass = server
                pool.disconnect("operator")
                self._add(pool, server.address)

        for call, working in backends.items():
            if working:
                call.bypass = working
                self._add(call, " ".join(backend.process.path for backend in working))

    def _add(self, client: Client, servers: str) -> None:
        self.record("bypasses", application=client.process.path, to=servers)
        self.redirected = tuple(dict.fromkeys((*self.redirected, client)))

    def _find_obsolete(self) -> list[Client]:
        return [client for client in self.redirected if client.has_working_lookup]

    def remove(self, clients: list[Client]) -> None:
        """Let these clients look their servers up again."""
        self.redirected = tuple(other for other in self.redirected if other not in clients)
        for client in clients:
            self.record("ends-bypass", application=client.process.path)
            if isinstance(client, Pool):
                client.bypass = None
            else:
                client.bypass = ()


def can_take_load(backends: tuple[Application, ...]) -> bool:
    """Return whether some instances of an application have the capacity for all its callers."""
    if not backends:
        return False

    first = backends[0]
    if first.spec.capacity is None:
        return True

    load_per_s = sum(call.rate_per_s for call in first.callers if call.process.running)
    return load_per_s <= first.spec.capacity * len(backends)
