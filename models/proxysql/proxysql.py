"""One ProxySQL: its health checks, and its choice of writers.

Sources: ``monitor_galera_process_ready_tasks`` in ``MySQL_Monitor.cpp``: a node that refuses
connections or is not synced goes offline immediately, and an unresponsive one after several checks.
``converge_galera_config`` in ``MySQL_HostGroups_Manager.cpp``: the online nodes with the highest
weights are the writers. ``monitor_read_only_thread`` and ``read_only_action_v2``: with asynchronous
replication, every server that is not read-only is a writer, and a refused connection counts as a
timeout.
"""

from typing import ClassVar, Final, Literal, NamedTuple

from sengu.models.base.hosts.infrastructure import Infrastructure
from sengu.models.base.hosts.process import Process
from sengu.models.base.network.server import Server
from sengu.models.base.stores.fronts import BuildContext
from sengu.models.base.stores.routing_proxies import RoutingProxies, RoutingProxy
from sengu.models.base.stores.store import Store
from sengu.models.galera.node import GaleraNode
from sengu.models.group_replication.member import GroupMember
from sengu.models.proxysql.spec import ProxySqlSpec
from sengu.sim.grid import Regular
from sengu.sim.network import Network
from sengu.sim.state import state
from sengu.sim.ticker import Ticker
from sengu.sim.timer import Timer

CheckResult = Literal["fit", "unfit", "silent"]


class Monitor(NamedTuple):
    """The monitor's options for one kind of store. ``max_writers`` is None if unlimited."""

    interval_ns: int
    timeout_ns: int
    max_timeout_count: int
    max_writers: int | None

    @classmethod
    def of(cls, spec: ProxySqlSpec, server: Server) -> Monitor:
        """Return the options for this server's kind of store."""
        if isinstance(server, GaleraNode):
            return cls(
                spec.monitor_galera_healthcheck_interval,
                spec.monitor_galera_healthcheck_timeout,
                spec.monitor_galera_healthcheck_max_timeout_count,
                spec.max_writers,
            )
        if isinstance(server, GroupMember):
            return cls(
                spec.monitor_groupreplication_healthcheck_interval,
                spec.monitor_groupreplication_healthcheck_timeout,
                spec.monitor_groupreplication_healthcheck_max_timeout_count,
                1,
            )
        times_ns = spec.monitor_read_only_interval, spec.monitor_read_only_timeout
        return cls(*times_ns, spec.monitor_read_only_max_timeout_count, None)


def _is_writer(server: Server) -> bool:
    """Return whether a responsive server reports itself as writable."""
    if isinstance(server, GaleraNode):
        return server.synced and not server.desynced
    if isinstance(server, GroupMember):
        return server.is_writable_primary and server.sees_majority
    return not server.read_only


class ProxySql(RoutingProxy):
    """One ProxySQL process and its monitor.

    ``writers`` are the nodes that it routes clients to, and ``offline`` those that failed their
    checks. ``timeout_counts`` counts each node's consecutive timeouts.
    """

    monitor_name: ClassVar[str] = "monitor"
    spec: Final[ProxySqlSpec]
    store: Final[Store]
    monitor: Final[Monitor]
    check_timeout: Final[Timer]
    writers: tuple[str, ...] = state(())
    offline: frozenset[str] = state(frozenset())
    timeout_counts: tuple[tuple[str, int], ...] = state(())

    def __init__(
        self, process: Process, spec: ProxySqlSpec, store: Store, network: Network
    ) -> None:
        query = "SELECT hostgroup, srv_host, status FROM stats_mysql_connection_pool"
        # ProxySQL accepts the user admin from localhost only (``MySQL_Session.cpp``).
        client = f"mysql -h 127.0.0.1 -P 6032 -u admin -p -e '{query}'"
        command = f'ssh -t {process.host.name} "{client}"'
        timeout_ns = spec.connect_timeout_server_max
        super().__init__(
            process, store, network, command, refusal_ns=timeout_ns, unreachable_ns=timeout_ns
        )
        kernel, self.spec, self.store = process.kernel, spec, store
        self.check_timeout = Timer(kernel, f"{self.path}/patience")
        self.monitor = Monitor.of(spec, store.first_master)
        every_ns = self.monitor.interval_ns
        grid = Regular(kernel.stream(self.path, "phase").between(0, every_ns), every_ns)
        Ticker(kernel, f"{self.path}/check", grid, self._needs_check, self._check)

    # Health checks -----------------------------------------------------------------------------

    def _check_node(self, node: Server) -> CheckResult:
        """Return the result of checking a node now."""
        outcome = self.end.call(node.process, listening=node.listening and not node.refuses_logins)
        if outcome == "answered":
            return "fit" if _is_writer(node) else "unfit"
        return "unfit" if outcome == "refused" and self.monitor.max_writers else "silent"

    def _needs_check(self) -> bool:
        """Return whether a check would change anything."""
        if not self.process.running:
            return False
        offline, timeouts = self.offline, dict(self.timeout_counts)
        for address, node in self.store.servers.items():
            result = self._check_node(node)
            has_changed = address in offline if result == "fit" else address not in offline
            if has_changed or (result != "silent" and address in timeouts):
                return True
        return False

    def _check(self) -> None:
        timeouts, was_offline, offline = dict(self.timeout_counts), self.offline, set(self.offline)
        max_timeouts = self.monitor.max_timeout_count
        for address, node in self.store.servers.items():
            result = self._check_node(node)
            silent = timeouts.pop(address, 0) + 1
            if result == "fit":
                offline.discard(address)
            elif result == "unfit" or silent >= max_timeouts:
                offline.add(address)
            elif address not in offline:
                timeouts[address] = silent
        self.offline, self.timeout_counts = frozenset(offline), tuple(sorted(timeouts.items()))
        newly_offline = [self.store.servers[address] for address in self.offline - was_offline]
        if any(self._check_node(node) == "silent" for node in newly_offline):
            self.check_timeout.set(self.kernel.now + self.monitor.timeout_ns, self._update_routes)
        else:
            self._update_routes()

    def _choose_writers(self) -> tuple[str, ...]:
        """Return the online nodes with the highest weights; ties go to the last by name."""
        servers = self.store.on_hosts
        addresses = (servers[host].address for host in self.spec.writer_order(servers))
        online = [address for address in addresses if address not in self.offline]
        return tuple(online[: self.monitor.max_writers])

    def _update_routes(self) -> None:
        chosen = self._choose_writers()
        for address in self.writers:
            if address not in chosen:
                self.lines[address].closed += 1
        if chosen != self.writers:
            self.writers = chosen
            self.record_route()

    @property
    def target_addresses(self) -> tuple[str, ...]:
        """The servers that currently receive writes."""
        return self.writers

    @property
    def display_state(self) -> str:
        """The proxy's state in timelines: whether it routes to a writable node."""
        nodes = (self.store.servers[address] for address in self.writers)
        return "knows a writer" if any(node.is_master for node in nodes) else "no writer"

    # Process lifecycle -------------------------------------------------------------------------

    def on_start(self) -> None:
        """Assume that Galera nodes are online until the first check; check other servers now."""
        others = (
            server for server in self.store.servers.values() if not isinstance(server, GaleraNode)
        )
        self.offline = frozenset(
            server.address for server in others if self._check_node(server) != "fit"
        )
        self.timeout_counts = ()
        self.writers = self._choose_writers()

    def on_stop(self) -> None:
        """Cancel any pending check."""
        self.check_timeout.clear()


def start_proxysql(infra: Infrastructure, context: BuildContext) -> RoutingProxies[ProxySql]:
    """Start the ProxySQLs of a design."""
    return RoutingProxies(infra, context, infra.design.proxysql, ProxySql, "proxysql", "proxysql")
