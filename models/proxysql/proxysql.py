"""One ProxySQL: which nodes it finds fit, and to which it sends writes.

Source: ``monitor_galera_process_ready_tasks`` in ``MySQL_Monitor.cpp``. A node that refuses, or is
not synced, goes offline at once, and one that is silent after several checks.
``converge_galera_config`` in ``MySQL_HostGroups_Manager.cpp``: the heaviest of the others are the
writers. ``monitor_read_only_thread`` and ``read_only_action_v2``: of a source with replicas, each
server is a writer that is not read-only, and a refusal counts as silence.
"""

from __future__ import annotations

from typing import ClassVar, Final, Literal, NamedTuple

from sengu.models.base.hosts.ground import Infrastructure
from sengu.models.base.hosts.process import Process
from sengu.models.base.network.server import Server
from sengu.models.base.stores.fronts import BuildContext
from sengu.models.base.stores.leading_proxies import RoutingProxies, RoutingProxy
from sengu.models.base.stores.store import Store
from sengu.models.galera.node import GaleraNode
from sengu.models.group_replication.member import GroupMember
from sengu.models.proxysql.spec import ProxySqlSpec
from sengu.sim.grid import Regular
from sengu.sim.network import Network
from sengu.sim.state import state
from sengu.sim.ticker import Ticker
from sengu.sim.timer import Timer

Finding = Literal["fit", "unfit", "silent"]


class Monitor(NamedTuple):
    """The options of the monitor for one kind of store. ``most`` servers are written to."""

    interval_ns: int
    timeout_ns: int
    max_timeout_count: int
    most: int | None

    @classmethod
    def of(cls, spec: ProxySqlSpec, server: Server) -> Monitor:
        """Return that which asks such a server."""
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
    """Whether a server that answers reports itself as writable."""
    if isinstance(server, GaleraNode):
        return server.synced and not server.desynced
    if isinstance(server, GroupMember):
        return server.leads and server.sees_majority
    return not server.read_only


class ProxySql(RoutingProxy):
    """One ProxySQL process and its monitor.

    ``writers``: the nodes that it sends clients to. ``offline``: those that it holds for unfit.

    ``unanswered`` counts the checks in a row that a node has not answered.
    """

    monitor_name: ClassVar[str] = "monitor"
    spec: Final[ProxySqlSpec]
    store: Final[Store]
    monitor: Final[Monitor]
    patience: Final[Timer]
    writers: tuple[str, ...] = state(())
    offline: frozenset[str] = state(frozenset())
    unanswered: tuple[tuple[str, int], ...] = state(())

    def __init__(
        self, process: Process, spec: ProxySqlSpec, store: Store, network: Network
    ) -> None:
        asks = "SELECT hostgroup, srv_host, status FROM stats_mysql_connection_pool"
        # ProxySQL accepts the user admin from localhost only (``MySQL_Session.cpp``).
        client = f"mysql -h 127.0.0.1 -P 6032 -u admin -p -e '{asks}'"
        command = f'ssh -t {process.host.name} "{client}"'
        waits_ns = spec.connect_timeout_server_max
        super().__init__(
            process, store, network, command, refusal_ns=waits_ns, unreachable_ns=waits_ns
        )
        kernel, self.spec, self.store = process.kernel, spec, store
        self.patience = Timer(kernel, f"{self.path}/patience")
        self.monitor = Monitor.of(spec, store.first_master)
        every_ns = self.monitor.interval_ns
        grid = Regular(kernel.stream(self.path, "phase").between(0, every_ns), every_ns)
        Ticker(kernel, f"{self.path}/check", grid, self._learns, self._check)

    # Its checks --------------------------------------------------------------------------------

    def _find(self, node: Server) -> Finding:
        """The result of a check of a node now."""
        ends = self.end.call(node.process, listening=node.listening and not node.refuses_logins)
        if ends == "answered":
            return "fit" if _is_writer(node) else "unfit"
        return "unfit" if ends == "refused" and self.monitor.most else "silent"

    def _learns(self) -> bool:
        """Whether a check would change anything."""
        if not self.process.running:
            return False
        known, waits = self.offline, dict(self.unanswered)
        for address, node in self.store.servers.items():
            found = self._find(node)
            is_news = address in known if found == "fit" else address not in known
            if is_news or (found != "silent" and address in waits):
                return True
        return False

    def _check(self) -> None:
        waits, known, offline = dict(self.unanswered), self.offline, set(self.offline)
        most = self.monitor.max_timeout_count
        for address, node in self.store.servers.items():
            found = self._find(node)
            silent = waits.pop(address, 0) + 1
            if found == "fit":
                offline.discard(address)
            elif found == "unfit" or silent >= most:
                offline.add(address)
            elif address not in offline:
                waits[address] = silent
        self.offline, self.unanswered = frozenset(offline), tuple(sorted(waits.items()))
        left = [self.store.servers[one] for one in self.offline - known]
        if any(self._find(one) == "silent" for one in left):
            self.patience.set(self.kernel.now + self.monitor.timeout_ns, self._lead)
        else:
            self._lead()

    def _chosen(self) -> tuple[str, ...]:
        """The heaviest of the fit nodes; of equal ones the last by name."""
        servers = self.store.on_hosts
        addresses = (servers[host].address for host in self.spec.writer_order(servers))
        fit = [address for address in addresses if address not in self.offline]
        return tuple(fit[: self.monitor.most])

    def _lead(self) -> None:
        chosen = self._chosen()
        for address in self.writers:
            if address not in chosen:
                self.lines[address].closed += 1
        if chosen != self.writers:
            self.writers = chosen
            self.record_route()

    @property
    def leads_to(self) -> tuple[str, ...]:
        """The writers."""
        return self.writers

    @property
    def display_state(self) -> str:
        """Whether it leads to a node that takes writes."""
        nodes = (self.store.servers[one] for one in self.writers)
        return "knows a writer" if any(one.is_master for one in nodes) else "no writer"

    # Life --------------------------------------------------------------------------------------

    def started(self) -> None:
        """Take all nodes of Galera for fit before the first check, and others as they are."""
        others = (one for one in self.store.servers.values() if not isinstance(one, GaleraNode))
        self.offline = frozenset(one.address for one in others if self._find(one) != "fit")
        self.unanswered = ()
        self.writers = self._chosen()

    def stopped(self) -> None:
        """Lose all connections."""
        self.patience.clear()


def start_proxysql(ground: Infrastructure, behind: BuildContext) -> RoutingProxies[ProxySql]:
    """Start those of a design."""
    return RoutingProxies(ground, behind, ground.design.proxysql, ProxySql, "proxysql", "proxysql")
