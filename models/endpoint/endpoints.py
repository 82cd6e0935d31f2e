"""The endpoints of a world: their current targets, and the targets cached on each host.

Model card: ``docs/models/endpoint.md``. Endpoints do not depend on what promotes the master.
"""

from collections.abc import Callable
from functools import partial
from typing import Final, cast

from sengu.models.base.hosts.host import Host
from sengu.models.base.hosts.hosts_file import HostsFile
from sengu.models.base.hosts.infrastructure import Infrastructure
from sengu.models.base.hosts.process import Process
from sengu.models.base.network.server import Server
from sengu.models.base.stores.failover import Manager
from sengu.models.base.stores.fronts import BuildContext
from sengu.models.base.system import Lane
from sengu.models.dnsmasq.server import Reply
from sengu.models.endpoint.spec import EndpointSpec
from sengu.models.kubernetes.service import KubeProxy
from sengu.models.names.names import Names
from sengu.models.resolver.runtimes import CachedName, Runtime
from sengu.models.resolver.spec import ResolverSpec
from sengu.models.resolver.system_resolver import SystemResolver
from sengu.sim.engine import Kernel
from sengu.sim.grid import Regular
from sengu.sim.state import Entity, state
from sengu.sim.ticker import Ticker
from sengu.sim.watch import Watch


class Endpoint(Entity):
    """A name or address that follows the master of a data store.

    ``target`` is the current master, or the last one while there is none. ``published`` is the
    server that name servers return.
    """

    spec: Final[EndpointSpec]
    target: Server = state(cast("Server", None))
    published: Server = state(cast("Server", None))

    def __init__(
        self,
        kernel: Kernel,
        name: str,
        spec: EndpointSpec,
        master: Callable[[], Server | None],
        first: Server,
    ) -> None:
        super().__init__(kernel, f"endpoint/{name}")
        self.spec = spec
        self.target = self.published = first
        initial: Server | None = first
        Watch(kernel, f"{self.path}/master", master, self._follow, initial=initial)
        if self._is_cached:
            phase_ns = kernel.stream(self.path, "ttl").between(0, spec.ttl)
            grid = Regular(phase_ns, spec.ttl)
            Ticker(kernel, f"{self.path}/ttl", grid, lambda: self._is_stale, self._renew)

    @property
    def host(self) -> Host:
        """The host that currently receives the endpoint's traffic."""
        return self.target.process.host

    @property
    def _is_cached(self) -> bool:
        return self.spec.leads_by == "name" and self.spec.ttl > 0

    @property
    def _is_stale(self) -> bool:
        return self.published is not self.target

    def _follow(self, master: Server | None) -> None:
        if master is not None:
            self.target = master
            if not self._is_cached:
                self.published = master

    def _renew(self) -> None:
        """Refresh the cached record after its TTL has expired."""
        self.published = self.target


class Endpoints(dict[str, Endpoint]):
    """The endpoints by store. Timelines show their names like any other published name."""

    lanes: Final[tuple[Lane, ...]] = ()

    def __init__(self, infra: Infrastructure, context: BuildContext) -> None:
        """Point each endpoint at the design's initial master."""
        kernel, design = infra.kernel, infra.design
        managers = {name: context.managers[name] for name in sorted(design.endpoint)}
        super().__init__(
            (
                name,
                Endpoint(
                    kernel,
                    name,
                    design.endpoint[name],
                    partial(
                        _current_master,
                        manager,
                        _create_kube_proxy(design.endpoint[name], manager, context),
                    ),
                    manager.store.first_master,
                ),
            )
            for name, manager in managers.items()
        )
        self.names = Names()
        for name in design.hosts:
            # The hosts file has no endpoints, so lookups go to the network's name server.
            self.names.resolvers[name] = SystemResolver(
                kernel,
                infra.hosts[name],
                ResolverSpec(),
                HostsFile(kernel, name),
                self._answer,
                lambda _: None,
            )

    def _answer(self, name: str) -> Reply:
        """Return the reply of the network's name server."""
        return Reply("noerror", (self[name].published.process.host.name,))

    def cached_name(self, process: Process, name: str, runtime: Runtime) -> CachedName:
        """Return a process's cached view of a store's endpoint; call this while building the world.

        The address of a Service never changes, so the runtime's DNS cache matters only for a name.
        """
        is_name = self[name].spec.leads_by == "name"
        return self.names.cached_name(process, name, runtime if is_name else "libc")

    @property
    def retained_state(self) -> dict[str, str]:
        """The target of each endpoint."""
        return {name: endpoint.host.name for name, endpoint in self.items()}


def _create_kube_proxy(
    spec: EndpointSpec, manager: Manager, context: BuildContext
) -> KubeProxy | None:
    """Return the kube-proxy of an endpoint that is a Kubernetes Service, or None."""
    if (
        spec.leads_by != "service"
        or manager.labelled_host is None
        or "kubernetes" not in context.clusters
    ):
        return None
    api, store = context.clusters["kubernetes"], manager.store
    return KubeProxy(api, store.name, tuple(store.on_hosts), lambda: manager.labelled_host)


def _current_master(manager: Manager, proxy: KubeProxy | None) -> Server | None:
    """Return the current master, if it accepts writes.

    A Service routes to the pod in its rules, whatever the state of that pod.
    """
    if proxy is not None:
        servers = manager.store.servers.values()
        return next(
            (server for server in servers if server.process.host.name == proxy.routed_host), None
        )
    return next(
        (server for server in manager.store.writable_masters if not manager.is_superseded(server)),
        None,
    )
