"""One MySQL Router: its metadata cache, and the connections that it routes.

Sources, in MySQL 8.0: ``MetadataCache::refresh_thread`` in ``metadata_cache.cc``;
``sort_cluster_nodes`` and ``GRClusterMetadata::update_cluster_status`` in
``cluster_metadata_gr.cc``, which trusts the first member that sees a majority;
``kPrimaryFailoverTimeout`` and ``on_instances_change`` in ``dest_metadata_cache.cc``.
"""

from typing import ClassVar, Final, NamedTuple

from sengu.models.base.hosts.infrastructure import Infrastructure
from sengu.models.base.hosts.process import Process
from sengu.models.base.stores.fronts import BuildContext
from sengu.models.base.stores.routing_proxies import RoutingProxies, RoutingProxy
from sengu.models.group_replication.member import GroupMember
from sengu.models.group_replication.store import GroupStore
from sengu.models.mysql_router.spec import MySqlRouterSpec
from sengu.sim.clock import NS_PER_S
from sengu.sim.grid import Regular
from sengu.sim.network import Network
from sengu.sim.state import computed, state
from sengu.sim.ticker import Ticker
from sengu.sim.timer import Timer
from sengu.sim.watch import Watch

_PRIMARY_FAILOVER_TIMEOUT_NS: Final = 10 * NS_PER_S
"""Time that a new client waits for a new primary after a refused connection. It does not wait after
a timeout (``refresh_destinations``).
"""


class Refresh(NamedTuple):
    """The result of a metadata refresh; ``primary`` is empty if there is none."""

    primary: str
    has_quorum: bool
    duration_ns: int


class Router(RoutingProxy):
    """One MySQL Router.

    ``routed_to`` is the primary that the router currently routes to, if any, and ``last_primary``
    is the most recent primary that it routed to. ``is_refreshing`` is set while a refresh waits for
    an unresponsive member.
    """

    monitor_name: ClassVar[str] = "metadata-cache"
    spec: Final[MySqlRouterSpec]
    store: Final[GroupStore]
    routed_to: str = state("")
    last_primary: str = state("")
    is_refreshing: bool = state(False)
    refresh_timer: Final[Timer]

    def __init__(
        self, process: Process, spec: MySqlRouterSpec, store: GroupStore, network: Network
    ) -> None:
        command = f"mysql -h {process.host.name} -P 6446 -e 'SELECT @@hostname'"
        timeouts_ns = {
            "refusal_ns": _PRIMARY_FAILOVER_TIMEOUT_NS,
            "unreachable_ns": spec.connect_timeout,
        }
        super().__init__(process, store, network, command, **timeouts_ns)
        kernel, self.spec, self.store = process.kernel, spec, store
        self.refresh_timer = Timer(kernel, f"{self.path}/answer")
        phase_ns = kernel.stream(self.path, "phase").between(0, spec.ttl)
        Ticker(
            kernel,
            f"{self.path}/refresh",
            Regular(phase_ns, spec.ttl),
            self._needs_refresh,
            self._start_refresh,
        )
        if spec.use_gr_notifications:
            Watch(
                kernel,
                f"{self.path}/notified",
                self._is_outdated,
                self._on_notification,
                initial=False,
            )

    @property
    def query_order(self) -> list[GroupMember]:
        """The order in which Router queries the members, last known primary first."""
        members = (self.store.servers[f"mysql@{host}"] for host in self.store.spec.members)
        return sorted(members, key=lambda member: member.address != self.last_primary)

    @computed
    def refresh(self) -> Refresh:
        """The result of a refresh that starts now, from the first member with a majority.

        Router first looks for a member that has the metadata, and then queries the state of the
        group, so an unresponsive member costs two timeouts. Each refresh opens a new connection
        (``connect_and_setup_session``), so a member that is leaving the group stalls the refresh
        until the member's port closes.
        """
        duration_ns = 0
        for member in self.query_order:
            outcome = self.end.call(member.process, listening=member.answers_reads)
            if outcome == "refused" and member.is_leaving:
                return Refresh(self.routed_to, True, duration_ns)
            if outcome in ("silent", "hung"):
                duration_ns += 2 * self.spec.connect_timeout
            elif outcome == "answered" and member.sees_majority:
                return Refresh(_find_primary(member), True, duration_ns)
        return Refresh("", False, duration_ns)

    def _is_outdated(self) -> bool:
        return (
            self.process.running
            and not self.is_refreshing
            and self.refresh.primary != self.routed_to
        )

    def _needs_refresh(self) -> bool:
        """Return whether a refresh would change the route, or last long enough to see a change."""
        is_slow = self.process.running and not self.is_refreshing and self.refresh.duration_ns > 0
        return self._is_outdated() or (is_slow and self.refresh.has_quorum)

    def _on_notification(self, is_outdated: bool) -> None:
        if is_outdated and self.refresh.has_quorum:
            self._start_refresh()

    def _start_refresh(self) -> None:
        duration_ns = self.refresh.duration_ns
        if duration_ns:
            self.is_refreshing = True
            self.refresh_timer.set(self.kernel.now + duration_ns, self._apply_refresh)
        else:
            self._apply_refresh()

    def _apply_refresh(self) -> None:
        """Route new connections to the primary, and close those to the previous one.

        If no member has a majority, open connections stay (``disconnect_on_metadata_unavailable``).
        """
        self.is_refreshing = False
        refresh = self.refresh
        if not self.process.running or refresh.primary == self.routed_to:
            return
        if self.last_primary not in ("", refresh.primary) and refresh.has_quorum:
            self.lines[self.last_primary].closed += 1
        self.routed_to = refresh.primary
        self.last_primary = refresh.primary or self.last_primary
        self.record_route()

    @property
    def target_addresses(self) -> tuple[str, ...]:
        """The primary that the router currently routes to, if any."""
        return (self.routed_to,) if self.routed_to else ()

    @property
    def display_state(self) -> str:
        """The router's state in timelines: whether it routes to the primary."""
        if not self.routed_to:
            return "no primary"
        is_current = self.routed_to == self.store.group.agreed.primary
        return "knows the primary" if is_current else "left behind"

    # Process lifecycle -------------------------------------------------------------------------

    def settle(self) -> None:
        """Start in the steady state, routing to the initial primary."""
        self.routed_to = self.last_primary = self.store.first_master.address

    def on_start(self) -> None:
        """Start without a route until the first refresh."""
        self.routed_to = ""

    def on_stop(self) -> None:
        """Cancel any pending refresh."""
        self.is_refreshing = False
        self.refresh_timer.clear()


def _find_primary(member: GroupMember) -> str:
    """Return the primary in a member's view; empty if the member cannot reach that primary."""
    assert member.view is not None
    primary = member.view.primary
    return "" if primary in member.suspects else primary


def start_routers(infra: Infrastructure, context: BuildContext) -> RoutingProxies[Router]:
    """Start the MySQL Routers of a design."""
    blocks = infra.design.mysql_router
    return RoutingProxies(infra, context, blocks, Router, "mysqlrouter", "mysql-router")
