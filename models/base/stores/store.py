"""Base class of data stores: their interface to clients, meters and operators.

A store knows its servers and their data. Replacing a failed master is the job of its manager
(``failover.py``).
"""

from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from functools import partial
from typing import Any, ClassVar, Final, Generic, Literal, TypeVar

from sengu.models.base.network.server import Server
from sengu.models.base.stores.branches import Branches
from sengu.models.base.stores.cause import NO_CAUSE, Cause
from sengu.models.base.stores.replicated_data import ReplicatedData, WriteMeter
from sengu.models.base.stores.replication_faults import ReplicationFaults, get_replication_faults
from sengu.models.base.system import Lane
from sengu.sim.engine import Kernel
from sengu.sim.state import Entity, computed

Role = Literal["master", "slave", "down", "hung"]
"""The role of a server, as a script on its host sees it."""

type Clusters = Mapping[str, Any]
"""The consensus clusters of a world, keyed by their block in the design, such as ``consul``.

Callers know the type of the cluster that they need.
"""


S_co = TypeVar("S_co", bound=Server, covariant=True)
R_co = TypeVar("R_co", bound=ReplicatedData, covariant=True)


class StoreOf(Entity, Generic[S_co]):
    """A replicated data store, which normally has one master.

    ``name`` is its name in the design. ``servers`` is keyed and sorted by address. ``first_master``
    is the initial master.
    """

    write_meter: ClassVar[Callable[..., object]] = WriteMeter
    """The class that advances a server's position with its clients' writes."""
    lane: ClassVar[str] = "process"
    """The kind of its servers' lanes in a timeline."""
    master_is_authoritative: ClassVar[bool] = True
    """True if a write is lost as soon as the master lacks it; False if only when all servers do."""
    name: Final[str]
    # mypy rejects a type variable in Final, which could be a class attribute. Here it never is.
    servers: Final[Mapping[str, S_co]]  # type: ignore[misc]
    first_master: Final[S_co]  # type: ignore[misc]
    on_hosts: Final[Mapping[str, S_co]]  # type: ignore[misc]

    def __init__(
        self, kernel: Kernel, name: str, servers: Mapping[str, S_co], first_master: S_co
    ) -> None:
        super().__init__(kernel, f"store/{name}")
        self.name = name
        self.servers = frozendict(servers)
        self.first_master = first_master
        self.on_hosts = {server.process.host.name: server for server in servers.values()}

    # Current state -----------------------------------------------------------------------------

    @computed
    def writable_masters(self) -> tuple[S_co, ...]:
        """The masters that would acknowledge a write now. Two or more mean a split brain."""
        return tuple(server for server in self.servers.values() if server.accepts_writes)

    @computed
    def has_stalled_disk(self) -> bool:
        """Whether the disk of any of its hosts is stalled. It spares guards the details."""
        return any(server.process.host.disk_stalls for server in self.servers.values())

    @property
    def is_volatile(self) -> bool:
        """Whether its servers write no data to disk."""
        return False

    def co_writers(self, master: Server) -> tuple[Server, ...]:
        """Return ``master`` and, in a multi-primary store, the other writers."""
        return (master,)

    def redraw_tiebreakers(self) -> None:
        """Redraw any random per-installation constants that break ties in elections."""

    def use_mean_lag(self) -> None:
        """Replace a random replication lag by its mean where lost writes are proportional to it."""

    def write_block_ns(self, every_ns: int) -> int:
        """Return how long a demoted master blocks a client that writes once per ``every_ns``."""
        return 0

    @property
    def masters(self) -> frozenset[str]:
        """The addresses of the servers that consider themselves master."""
        return frozenset(server.address for server in self.servers.values() if server.is_master)

    @property
    def spares(self) -> list[S_co]:
        """The running servers that could become the master and are not known to be broken."""
        return [
            server
            for server in self.servers.values()
            if server.process.running
            and not (server.process.latent_noticed or server.has_stalled_disk)
            and server.can_become_master
        ]

    def in_sync_replicas(self, master: Server) -> Iterable[S_co]:
        """Return the replicas that are in sync with ``master``."""
        raise NotImplementedError

    @property
    def lost_writes(self) -> float:
        """The number of acknowledged writes lost so far."""
        raise NotImplementedError

    @property
    def total_losses(self) -> int:
        """The number of times it was emptied, or rolled back to a dump that nothing refreshes."""
        return 0

    @property
    def dumps_per_replica(self) -> float:
        """The full resyncs of a volatile store so far, divided by the number of its replicas."""
        return 0.0

    @property
    def master_dumps(self) -> int:
        """The full resyncs of a volatile store so far that left a dump on the master."""
        return 0

    @property
    def replication_faults(self) -> list[ReplicationFaults]:
        """The replication faults of each server; empty if the model has none."""
        return [*filter(None, map(get_replication_faults, self.servers.values()))]

    @property
    def broken_replicas(self) -> list[Server]:
        """The replicas whose replication a fault has stopped."""
        return [faults.server for faults in self.replication_faults if faults.is_active]

    @property
    def stale_promotion(self) -> Cause:
        """The reason why a promoted replica lacked more than its usual lag, if one did."""
        causes = (faults.loss_cause for faults in self.replication_faults)
        return next(filter(None, causes), NO_CAUSE)

    @property
    def diverged_replicas(self) -> list[str]:
        """The addresses of replicas that seem in sync but permanently lack acknowledged writes."""
        return []

    def count_exclusive_writes(self, server: Server, others: Collection[Server]) -> float:
        """Return the number of acknowledged writes that ``server`` has and the ``others`` lack."""
        raise NotImplementedError

    def stranded_writes(self, survivors: Collection[Server]) -> dict[str, float]:
        """Return the number of acknowledged writes that the ``survivors`` lack, by server address.

        A write that several servers have is counted once, for the server with the most such writes.
        """
        counted, stranded = [*survivors], dict[str, float]()
        others: list[Server] = [
            server for server in self.servers.values() if server not in survivors
        ]
        for server in sorted(
            others, key=lambda server: -self.count_exclusive_writes(server, survivors)
        ):
            stranded[server.address] = self.count_exclusive_writes(server, counted)
            counted.append(server)
        return stranded

    def select_newest(self, servers: Sequence[Server]) -> Server:
        """Return the first of the servers that lack the fewest acknowledged writes."""
        return min(servers, key=lambda each: round(sum(self.stranded_writes([each]).values())))

    def was_promoted(self, address: str) -> bool:
        """Return whether a master was promoted, rather than started as a master."""
        raise NotImplementedError

    def is_superseded(self, server: Server) -> bool:
        """Return whether the replication state shows that this master has been replaced."""
        return False

    # For other models --------------------------------------------------------------------------

    @property
    def consul_node(self) -> str | None:
        """The Consul node under which scripts register the master, if any."""
        return None

    def server_on(self, host: str) -> S_co | None:
        """Return the server on a host, if there is one."""
        return self.on_hosts.get(host)

    def get_role_on(self, host: str) -> Role:
        """Return the role that a Consul check script sees on a host, if the store has one."""
        raise NotImplementedError

    def meter_writes(self, offered_per_s: Callable[[Server], float]) -> None:
        """Advance each server's position with the writes of its clients."""
        for server in self.servers.values():
            self.write_meter(server, partial(offered_per_s, server))

    def on_role_change(self, listener: Callable[[], object]) -> None:
        """Call ``listener`` after each change of a server's role."""
        for server in self.servers.values():
            server.role_listeners = (*server.role_listeners, listener)

    @property
    def lanes(self) -> tuple[Lane, ...]:
        """The timeline lanes of its servers."""
        return tuple(
            Lane.of(server.process, self.lane, partial(getattr, server, "display_state"), self.name)
            for server in self.servers.values()
        )

    def close(self) -> None:
        """Update the counters at the end of a run."""


type Store = StoreOf[Server]
"""Any data store."""


class BranchingStore(StoreOf[R_co]):
    """A store that tracks its servers' data as branches of one write history."""

    branches: Final[Branches]

    def __init__(
        self,
        kernel: Kernel,
        name: str,
        servers: Mapping[str, R_co],
        first_master: R_co,
        branches: Branches,
    ) -> None:
        super().__init__(kernel, name, servers, first_master)
        self.branches = branches

    @property
    def lost_writes(self) -> float:
        """The number of acknowledged writes lost so far."""
        return self.branches.lost

    @property
    def total_losses(self) -> int:
        """The number of times it was emptied, or rolled back to a dump that nothing refreshes."""
        return self.branches.total_losses

    def count_exclusive_writes(self, server: Server, others: Collection[Server]) -> float:
        """Return the number of acknowledged writes that ``server`` has and the ``others`` lack."""
        heads = [self.servers[other.address].recoverable_head() for other in others]
        return self.branches.count_missing_writes(
            self.servers[server.address].recoverable_head(), heads
        )
