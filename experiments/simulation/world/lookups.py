"""Service discovery: how applications find the masters of their stores and their backends.

The design chooses the resolver: Consul DNS, the system resolver, Sentinel, a proxy or an address.
"""

from collections.abc import Callable, Mapping
from functools import partial
from itertools import takewhile
from typing import Final, Literal, get_args

from sengu.models.application.application import Application
from sengu.models.application.dialing import BackendShare
from sengu.models.application.spec import CallSpec, Runtime, StoreUseSpec, VipProvider
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.base.hosts.host import Host
from sengu.models.base.hosts.infrastructure import Infrastructure
from sengu.models.base.hosts.process import Process
from sengu.models.base.network.connection import Address, End
from sengu.models.base.network.resolution import Resolution
from sengu.models.base.network.server import Relay, Server
from sengu.models.base.stores.fronts import Addresses, BuildContext, StaticAddress, VirtualAddress
from sengu.models.base.stores.routing_proxies import RoutingProxies, RoutingProxy
from sengu.models.base.stores.store import Store
from sengu.models.consul.cluster import ConsulCluster
from sengu.models.endpoint.endpoints import Endpoints
from sengu.models.haproxy.proxies import Proxies, backend_resolver, store_resolver
from sengu.models.names.agent_resolver import AgentResolver
from sengu.models.names.corrections import LocalName
from sengu.models.names.names import Names
from sengu.models.resolver.system_resolver import NameAnswer
from sengu.sim.engine import Kernel
from sengu.sim.state import Entity, computed

NameState = Literal["right", "empty", "wrong", "double"]
"""The state of a master's published name, as applications see it."""


class Directory:
    """A factory of lookup functions, for every kind of resolver that a design can specify."""

    def __init__(
        self,
        infra: Infrastructure,
        context: BuildContext,
        names: Names | None,
        static_addresses: Mapping[str, StaticAddress],
    ) -> None:
        self.design = infra.design
        self.network = infra.network
        self.consul: ConsulCluster | None = context.clusters.get("consul")
        self.names = names
        self.agent_names = Names()
        self.managers = context.managers
        self.applications = context.applications
        self.fronts = context.fronts
        self.static_addresses = static_addresses

    @property
    def proxies(self) -> Proxies:
        """The HAProxy instances. The design must have some."""
        proxies = self.fronts["haproxy"]
        assert isinstance(proxies, Proxies)
        return proxies

    @property
    def endpoints(self) -> Endpoints:
        """The managed endpoints. The design must have some."""
        endpoints = self.fronts["endpoint"]
        assert isinstance(endpoints, Endpoints)
        return endpoints

    def _routing_proxy(
        self, store: Store, use: StoreUseSpec, process: Process
    ) -> RoutingProxy | None:
        """Return the MySQL Router or ProxySQL through which an instance connects, if any."""
        block = {"router": "mysql_router", "proxysql": "proxysql"}.get(use.resolver)
        if block is None:
            return None

        proxies = self.fronts[block]
        assert isinstance(proxies, RoutingProxies)
        proxy: RoutingProxy = proxies.nearest_proxy(store.name, process.host.name)
        return proxy

    def master_name(self, store: str, use: StoreUseSpec) -> str:
        """Return the name that an instance looks up to find the master of a store."""
        if use.resolver == "endpoint":
            return store
        return self.design.lookup_name(store, use.resolver, use.lookup)

    def make_lookup(
        self, resolver: str, name: str, process: Process, runtime: Runtime = "libc"
    ) -> Callable[[], NameAnswer]:
        """Return a function that resolves ``name`` for a process, using its runtime's cache."""
        name_service: Names | Endpoints | None = self.names
        if resolver == "endpoint":
            name_service = self.endpoints
        elif resolver == "consul":
            name_service = self._agent_names(process.host)
        assert name_service is not None

        cached = name_service.cached_name(process, name, runtime)
        return lambda: cached.answer

    def find_local_name(self, store: str, use: StoreUseSpec, host: Host) -> LocalName | None:
        """Return the name by which clients on a host find a master, if Consul publishes it."""
        names = {"consul": self.agent_names, "system": self.names}.get(use.resolver)
        if names is None or use.haproxy is not None:
            return None

        name = self.master_name(store, use)
        if use.resolver == "system" and self.design.has_hosts_entry(name):
            return None
        return LocalName(names.resolver(host.name), name)

    def _agent_names(self, host: Host) -> Names:
        """Return the name service of the programs that query the Consul agent on their host."""
        assert self.consul is not None
        resolvers = self.agent_names.resolvers
        hosts = self.design.hosts
        if host.name not in resolvers:
            resolvers[host.name] = AgentResolver(
                host, self.consul.dns, lambda name: hosts[name].address
            )
        return self.agent_names

    # Stores ----------------------------------------------------------------------------------

    def resolver(
        self, store: Store, use: StoreUseSpec, process: Process
    ) -> Callable[[], Resolution]:
        """Return a function with which an instance finds the master of a store."""
        if use.resolver in get_args(VipProvider):
            return self._virtual_ip_resolver(store, use, process, use.haproxy)
        if use.haproxy is not None:
            section = self.proxies.nearest_section(use.haproxy, process.host.name)
            return store_resolver(section, store, End(process, self.network), use)
        if proxy := self._routing_proxy(store, use, process):
            return proxy.make_resolver(End(process, self.network), use)

        if use.resolver == "fixed":
            static_address = self.static_addresses[store.name]
            return lambda: Resolution((static_address.read(process.host.name),))
        if use.keeps_slots:
            return partial(self._resolve_static_slots, store, process)
        if use.subscribes_to != "none":
            return self.managers[store.name].subscribe(process, to_all=use.subscribes_to == "all")
        if use.resolver in ("sentinel", "cluster"):
            return partial(self.managers[store.name].ask, process.host.name)

        if use.resolver == "hosts":
            return partial(self._resolve_host_list, store, use, End(process, self.network))
        if use.resolver == "first-host":
            first = partial(self.static_addresses[store.name].read, process.host.name)
            return partial(_resolve_first_host, store, use, End(process, self.network), first)
        return self._name_resolver(store, use, process)

    def _name_resolver(
        self, store: Store, use: StoreUseSpec, process: Process
    ) -> Callable[[], Resolution]:
        """Return a function that finds the master of a store by looking up its name."""
        name = self.master_name(store.name, use)
        lookup = self.make_lookup(use.resolver, name, process, use.runtime)
        virtual_ip = self._floating_endpoint(store, use)

        def resolve_name() -> Resolution:
            answer = lookup()
            servers: list[Server] = []
            shares = []
            for address, share in zip(answer.addresses, answer.shares, strict=True):
                server = store.server_on(address)
                if server is not None:
                    servers.append(server)
                    shares.append(share)

            return Resolution(
                tuple(servers), shares=tuple(shares), wait_ns=answer.wait_ns, address=virtual_ip
            )

        return resolve_name

    def _resolve_static_slots(self, store: Store, process: Process) -> Resolution:
        """Resolve to the initial master until it is demoted and starts to reply with MOVED."""
        host = process.host.name
        initial = self.static_addresses[store.name].read(host)
        moved = not initial.is_master and End(process, self.network).receives_from(initial.process)
        if moved:
            return self.managers[store.name].ask(host)
        return Resolution((initial,))

    def _floating_endpoint(self, store: Store, use: StoreUseSpec) -> Address | None:
        """Return the endpoint of a store if clients connect through its floating address."""
        if use.resolver != "endpoint":
            return None
        endpoint = self.endpoints[store.name]
        return endpoint if endpoint.spec.leads_by == "address" else None

    def _resolve_host_list(self, store: Store, use: StoreUseSpec, client: End) -> Resolution:
        """Resolve a multi-host connection string to the masters.

        Known client libraries try the hosts in order, starting with the initial master. A master
        that is blocking commits while it waits for a replica still reports itself as the master.
        """
        masters = _reachable_masters(store, client) or _writable_servers(store)
        if use.client is None:
            return Resolution(masters, checks_role=True, wait_ns=0, silent_first=0)

        servers = list(store.servers.values())
        servers.sort(key=lambda server: server is not store.first_master)
        if len(masters) > 1:
            accepting = (server for server in servers if client.attempt(server, True, 1).succeeds)
            accepting_masters = [server for server in accepting if server in masters]
            if accepting_masters:
                masters = (accepting_masters[0],)

        # With a timeout of 1 ns, the durations of the attempts count the timeouts.
        skipped = takewhile(lambda server: server not in masters, servers)
        timeouts = sum(client.attempt(server, True, 1).takes_ns for server in skipped)
        if timeouts and not use.passes_silent_hosts:
            masters = ()
            timeouts = 1

        wait_ns = timeouts * use.connect_timeout
        return Resolution(masters, checks_role=True, wait_ns=wait_ns, silent_first=timeouts)

    def replica_resolver(
        self, store: Store, use: StoreUseSpec, process: Process
    ) -> Callable[[], Resolution]:
        """Return a function that finds the servers that an instance can read from."""
        listen = use.reads.haproxy if use.reads is not None else None
        if listen is not None:
            uses_virtual_ip = use.resolver in get_args(VipProvider)
            if uses_virtual_ip and self._listens_on_all_holders(self.address(use), listen):
                return self._virtual_ip_resolver(store, use, process, listen)
            section = self.proxies.nearest_section(listen, process.host.name)
            return store_resolver(section, store, End(process, self.network), use)

        def find() -> Resolution:
            listening = tuple(server for server in store.servers.values() if server.listening)
            replicas = tuple(server for server in listening if not server.is_master)
            return Resolution(replicas or listening)

        return find

    def _listens_on_all_holders(self, address: VirtualAddress, listen: str) -> bool:
        hosts = {section.process.host for section in self.proxies.sections[listen]}
        return hosts >= {holder.process.host for holder in address.holders}

    def _virtual_ip_resolver(
        self, store: Store, use: StoreUseSpec, process: Process, listen: str | None
    ) -> Callable[[], Resolution]:
        """Return a function that resolves a virtual IP to the server behind it.

        ``listen`` is the HAProxy section that accepts the connection on the host that holds the IP,
        if any.
        """
        entry = self.address(use).get_arp_entry(process.host.name)
        client = End(process, self.network)
        resolvers = {}
        if listen:
            for section in self.proxies.sections[listen]:
                resolvers[section.process.host] = store_resolver(section, store, client, use)

        def resolve_address() -> Resolution:
            host = entry.host
            if host is None:
                return Resolution(wait_ns=use.connect_timeout, address=entry)
            if resolvers:
                resolution = resolvers[host]()
                return resolution._replace(address=entry)

            server = store.server_on(host.name)
            return Resolution(() if server is None else (server,), address=entry)

        return resolve_address

    def address(self, use: StoreUseSpec | CallSpec) -> VirtualAddress:
        """Return the virtual IP through which a store or an application is reached."""
        addresses = self.fronts[use.resolver.replace("-", "_")]
        assert isinstance(addresses, Addresses)
        return addresses[use.lookup or next(iter(addresses))]

    def initial_connections(
        self, store: Store, use: StoreUseSpec, process: Process
    ) -> list[tuple[Server, Relay | None, Address | None]]:
        """Return the initial connections of an instance, as (server, proxy, virtual IP).

        The instance connects to the initial master or, if several servers accept writes, to all
        healthy servers behind its proxy.
        """
        if proxy := self._routing_proxy(store, use, process):
            names = proxy.target_addresses or (store.first_master.address,)
            return [(store.servers[name], proxy.lines[name], None) for name in names]

        relay, address = self._initial_route(store, use, process)
        if use.haproxy is None or len(store.co_writers(store.first_master)) == 1:
            return [(store.first_master, relay, address)]

        lines = self.proxies.nearest_section(use.haproxy, process.host.name).active_servers
        return [(store.servers[line.address], line, address) for line in lines]

    def _initial_route(
        self, store: Store, use: StoreUseSpec, process: Process
    ) -> tuple[Relay | None, Address | None]:
        """Return the proxy and the virtual IP of the connection to the initial master."""
        host = process.host.name
        address = self._floating_endpoint(store, use)
        if use.resolver in get_args(VipProvider):
            virtual_ip = self.address(use)
            address = virtual_ip.get_arp_entry(host)
            host = virtual_ip.first.host

        if use.haproxy is None:
            return None, address
        lines = self.proxies.nearest_section(use.haproxy, host).lines
        master = store.first_master.address
        return next(line for line in lines if line.address == master), address

    # Backends --------------------------------------------------------------------------------

    def backends(
        self, callee: str, call: CallSpec, process: Process
    ) -> Callable[[], tuple[BackendShare, ...]]:
        """Return a function that finds the instances of a called application."""
        if call.resolver in get_args(VipProvider):
            return self._virtual_ip_backends(callee, call, process)
        if call.haproxy is not None:
            section = self.proxies.nearest_section(call.haproxy, process.host.name)
            return backend_resolver(section, self.applications[callee])

        name = self.design.lookup_name(callee, call.resolver, call.lookup)
        answer = self.make_lookup(call.resolver, name, process, call.runtime)
        by_host = {instance.process.host.name: instance for instance in self.applications[callee]}

        def resolve() -> tuple[BackendShare, ...]:
            _, hosts, shares, _, is_ordered = answer()
            pairs = zip(hosts, shares, strict=True)
            return tuple(
                BackendShare(by_host[host], share, None, is_ordered)
                for host, share in pairs
                if host in by_host
            )

        return resolve

    def _virtual_ip_backends(
        self, callee: str, call: CallSpec, process: Process
    ) -> Callable[[], tuple[BackendShare, ...]]:
        """Return a function that finds backends through a virtual IP, with or without HAProxy."""
        entry = self.address(call).get_arp_entry(process.host.name)
        instances = self.applications[callee]
        resolvers = {}
        if call.haproxy:
            for section in self.proxies.sections[call.haproxy]:
                resolvers[section.process.host] = backend_resolver(section, instances)

        def resolve() -> tuple[BackendShare, ...]:
            host = entry.host
            if host is None:
                return ()
            if resolvers:
                return resolvers[host]()
            return tuple(
                BackendShare(backend, 1.0) for backend in instances if backend.process.host is host
            )

        return resolve


def _resolve_first_host(
    store: Store, use: StoreUseSpec, client: End, first: Callable[[], Server]
) -> Resolution:
    """Resolve to the first server that accepts the client, starting with the configured master."""
    servers = sorted(store.servers.values(), key=lambda server: server is not first())

    timeouts = 0
    for server in servers:
        attempt = client.attempt(server, False, 1)
        if attempt.succeeds:
            wait_ns = timeouts * use.connect_timeout
            return Resolution((server,), wait_ns=wait_ns, silent_first=timeouts)
        timeouts += attempt.takes_ns
    return Resolution(wait_ns=timeouts * use.connect_timeout)


def _reachable_masters(store: Store, client: End) -> tuple[Server, ...]:
    """Return the masters; a multi-primary group is represented by its first reachable writer."""
    masters: list[Server] = []
    for master in store.writable_masters:
        peers = store.co_writers(master)
        reachable = (peer for peer in peers if client.receives_from(peer.process))
        masters.append(next(reachable, master))
    return tuple(masters)


def _writable_servers(store: Store) -> tuple[Server, ...]:
    """Return the servers that would accept a write, even if they could not acknowledge it."""
    return tuple(
        server
        for server in store.servers.values()
        if server.is_master and server.listening and server.process.running and not server.read_only
    )


class PublishedName(Entity):
    """The DNS name of a store's master, as seen by the store's first running client."""

    name: Final[str]
    store: Final[Store]
    client_lookups: Final[tuple[tuple[Application, Callable[[], NameAnswer]], ...]]

    def __init__(
        self,
        kernel: Kernel,
        name: str,
        store: Store,
        client_lookups: tuple[tuple[Application, Callable[[], NameAnswer]], ...],
    ) -> None:
        super().__init__(kernel, f"name/{name}")
        self.name = name
        self.store = store
        self.client_lookups = client_lookups

    @computed
    def state(self) -> NameState:
        """The result of resolving the name: "empty", "double", "right" or "wrong"."""
        lookups = (lookup for client, lookup in self.client_lookups if client.process.running)
        _, first_lookup = self.client_lookups[0]
        lookup = next(lookups, first_lookup)

        hosts = lookup().addresses
        if not hosts:
            return "empty"
        if len(hosts) > 1:
            return "double"

        server = self.store.server_on(hosts[0])
        return "right" if server in self.store.writable_masters else "wrong"


def published_names(
    kernel: Kernel,
    design: DesignSpec,
    stores: Mapping[str, Store],
    applications: Mapping[str, tuple[Application, ...]],
    directory: Directory,
) -> tuple[PublishedName, ...]:
    """Return the names under which applications look up their masters, sorted."""
    clients: dict[str, list[tuple[Application, Callable[[], NameAnswer]]]] = {}
    store_of: dict[str, Store] = {}
    for name in sorted(applications):
        for instance in applications[name]:
            for store, use in sorted(instance.spec.stores.items()):
                if use.resolver not in ("consul", "system", "endpoint"):
                    continue

                dns_name = directory.master_name(store, use)
                if use.resolver == "system" and design.has_hosts_entry(dns_name):
                    continue  # nothing publishes a hand-written entry

                lookup = directory.make_lookup(use.resolver, dns_name, instance.process)
                clients.setdefault(dns_name, []).append((instance, lookup))
                store_of[dns_name] = stores[store]

    return tuple(
        PublishedName(kernel, name, store_of[name], tuple(clients[name]))
        for name in sorted(clients)
    )
