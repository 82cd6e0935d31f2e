"""One MySQL Router: whom it takes for the primary, and the connections that it carries.

Sources, of MySQL 8.0: ``MetadataCache::refresh_thread`` in ``metadata_cache.cc``;
``GRClusterMetadata::update_cluster_status`` in ``cluster_metadata_gr.cc``, which believes the first
member that sees a majority, and ``sort_cluster_nodes`` there; ``kPrimaryFailoverTimeout`` and
``on_instances_change`` in ``dest_metadata_cache.cc``.
"""

from __future__ import annotations

from typing import ClassVar, Final, NamedTuple

from sengu.models.base.hosts.ground import Infrastructure
from sengu.models.base.hosts.process import Process
from sengu.models.base.stores.fronts import BuildContext
from sengu.models.base.stores.leading_proxies import RoutingProxies, RoutingProxy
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

_WAITS_FOR_PRIMARY_NS: Final = 10 * NS_PER_S
"""How long a new client waits for a new primary after a refusal; after a time-out it does not
(``refresh_destinations``)."""


class Found(NamedTuple):
    """The result of a metadata refresh; ``primary`` is empty if there is none."""

    primary: str
    has_quorum: bool
    takes_ns: int


class Router(RoutingProxy):
    """One MySQL Router.

    ``routed_to``: the primary that it knows, if any. ``last_primary``: the last one that it knew.
    ``asking``: a refresh waits for a silent member.
    """

    monitor_name: ClassVar[str] = "metadata-cache"
    spec: Final[MySqlRouterSpec]
    store: Final[GroupStore]
    routed_to: str = state("")
    last_primary: str = state("")
    asking: bool = state(False)
    answer: Final[Timer]

    def __init__(
        self, process: Process, spec: MySqlRouterSpec, store: GroupStore, network: Network
    ) -> None:
        asks = f"mysql -h {process.host.name} -P 6446 -e 'SELECT @@hostname'"
        waits_ns = {"refusal_ns": _WAITS_FOR_PRIMARY_NS, "unreachable_ns": spec.connect_timeout}
        super().__init__(process, store, network, asks, **waits_ns)
        kernel, self.spec, self.store = process.kernel, spec, store
        self.answer = Timer(kernel, f"{self.path}/answer")
        phase_ns = kernel.stream(self.path, "phase").between(0, spec.ttl)
        Ticker(
            kernel, f"{self.path}/refresh", Regular(phase_ns, spec.ttl), self._matters, self._ask
        )
        if spec.use_gr_notifications:
            Watch(kernel, f"{self.path}/notified", self._differs, self._notified, initial=False)

    @property
    def asking_order(self) -> list[GroupMember]:
        """The members in the order in which it asks them: the last known primary first."""
        members = (self.store.servers[f"mysql@{host}"] for host in self.store.spec.members)
        return sorted(members, key=lambda member: member.address != self.last_primary)

    @computed
    def found(self) -> Found:
        """The result that a refresh would have now: that of the first member with a majority.

        It looks for one that has the metadata, and then asks them for the state of the group: so a
        silent one costs two time-outs. One that is leaving the group stalls the refresh, which
        opens a new connection each time (``connect_and_setup_session``), until it closes its port.
        """
        takes_ns = 0
        for member in self.asking_order:
            ends = self.end.call(member.process, listening=member.answers_reads)
            if ends == "refused" and member.is_leaving:
                return Found(self.routed_to, True, takes_ns)
            if ends in ("silent", "hung"):
                takes_ns += 2 * self.spec.connect_timeout
            elif ends == "answered" and member.sees_majority:
                return Found(_primary_of(member), True, takes_ns)
        return Found("", False, takes_ns)

    def _differs(self) -> bool:
        return self.process.running and not self.asking and self.found.primary != self.routed_to

    def _matters(self) -> bool:
        """Whether a refresh brings news, or is slow enough to read the group's later state."""
        is_slow = self.process.running and not self.asking and self.found.takes_ns > 0
        return self._differs() or (is_slow and self.found.has_quorum)

    def _notified(self, differs: bool) -> None:
        if differs and self.found.has_quorum:
            self._ask()

    def _ask(self) -> None:
        takes_ns = self.found.takes_ns
        if takes_ns:
            self.asking = True
            self.answer.set(self.kernel.now + takes_ns, self._learn)
        else:
            self._learn()

    def _learn(self) -> None:
        """Lead new connections there, and close those that lead elsewhere.

        If no member has a majority, open connections stay (``disconnect_on_metadata_unavailable``).
        """
        self.asking = False
        found = self.found
        if not self.process.running or found.primary == self.routed_to:
            return
        if self.last_primary not in ("", found.primary) and found.has_quorum:
            self.lines[self.last_primary].closed += 1
        self.routed_to = found.primary
        self.last_primary = found.primary or self.last_primary
        self.record_route()

    @property
    def leads_to(self) -> tuple[str, ...]:
        """The primary as it knows it."""
        return (self.routed_to,) if self.routed_to else ()

    @property
    def display_state(self) -> str:
        """Whether it leads to the primary."""
        if not self.routed_to:
            return "no primary"
        leads = self.routed_to == self.store.group.agreed.primary
        return "knows the primary" if leads else "left behind"

    # Life --------------------------------------------------------------------------------------

    def settle(self) -> None:
        """Know the first primary."""
        self.routed_to = self.last_primary = self.store.first_master.address

    def started(self) -> None:
        """Know nobody before the first answer."""
        self.routed_to = ""

    def stopped(self) -> None:
        """Lose all connections."""
        self.asking = False
        self.answer.clear()


def _primary_of(member: GroupMember) -> str:
    """Return the primary as a member names it, unless that is unreachable for it."""
    assert member.view is not None
    primary = member.view.primary
    return "" if primary in member.suspects else primary


def start_routers(ground: Infrastructure, behind: BuildContext) -> RoutingProxies[Router]:
    """Start those of a design."""
    blocks = ground.design.mysql_router
    return RoutingProxies(ground, behind, blocks, Router, "mysqlrouter", "mysql-router")
