"""The replication position of a server in an asynchronously replicated store.

Writes are modelled as a flow. A master's position is the integral of its accepted write rate, and a
replica trails it by the writes in flight.
"""

from collections.abc import Callable

from sengu.models.base.network.server import Server
from sengu.models.base.stores.branches import EMPTY, Head
from sengu.sim.clock import to_seconds
from sengu.sim.engine import do_nothing
from sengu.sim.state import hidden
from sengu.sim.watch import Watch


class ReplicatedData(Server):
    """A server whose data is replicated from a primary.

    ``head`` is its position at ``head_since_ns``. While ``follows`` is true, the position advances
    with that of its replication source. ``offered_per_s`` returns the rate of incoming writes,
    whether or not they are acknowledged.
    """

    write_rate_per_s: float = hidden(0.0)
    rate_before_per_s: float = hidden(0.0)
    rate_since_ns: int = hidden(0)
    head: Head = hidden(EMPTY)
    head_since_ns: int = hidden(0)
    follows: bool = hidden(False)
    offered_per_s: Callable[[], float] = hidden(lambda: 0.0)
    on_rate_change: Callable[[], object] = hidden(do_nothing)

    def replication_source(self) -> ReplicatedData | None:
        """Return this server's replication source, or None if none is configured."""
        raise NotImplementedError

    def recoverable_head(self) -> Head:
        """Return the position up to which its data could still be recovered."""
        return self.current_head()

    def current_head(self) -> Head:
        """Return the server's current replication position."""
        source, behind = self, 0.0
        visited: list[ReplicatedData] = []
        while source.follows and (master := source.replication_source()) is not None:
            if source in visited:
                # Servers can be configured to replicate in a ring. They then all stay at the
                # position of the server that closed the ring.
                source = max(visited, key=lambda server: server.head_since_ns)
                break
            visited.append(source)
            behind += source.in_flight_writes()
            source = master
        elapsed_s = to_seconds(self.kernel.now - source.head_since_ns)
        offset = source.head.offset + source.write_rate_per_s * elapsed_s
        return source.head._replace(offset=offset - behind)

    def lag_ns(self, master: ReplicatedData) -> int:
        """Return the replication lag in ns, which is the one-way network delay."""
        return self.network.path(master.process.host.name, self.process.host.name).delay_ns

    def in_flight_writes(self) -> float:
        """Return the number of acknowledged writes that have not arrived yet."""
        master = self.replication_source()
        assert master is not None
        return master.count_recent_writes(self.lag_ns(master))

    def count_recent_writes(self, period_ns: int) -> float:
        """Return the number of writes that this server accepted in the last ``period_ns``."""
        now_ns = min(period_ns, self.kernel.now - self.rate_since_ns)
        before_ns = period_ns - now_ns
        accepted_now = self.write_rate_per_s * to_seconds(now_ns)
        return accepted_now + self.rate_before_per_s * to_seconds(before_ns)

    def accept_rate(self, rate_per_s: float) -> None:
        """Accept writes at this rate from now on."""
        self.snapshot_position()
        self.rate_before_per_s, self.rate_since_ns = self.write_rate_per_s, self.kernel.now
        self.write_rate_per_s = rate_per_s
        self.on_rate_change()

    def peak_accepted_per_s(self, at_ns: int) -> float:
        """Return the highest write rate that the server has accepted since ``at_ns``."""
        before_per_s = self.rate_before_per_s if self.rate_since_ns >= at_ns else 0.0
        return max(self.write_rate_per_s, before_per_s)

    def snapshot_position(self) -> None:
        """Store the current position in ``head``, as the base for later positions."""
        self.head, self.head_since_ns = self.current_head(), self.kernel.now


class WriteMeter:
    """A meter that advances a server's position at the rate at which it accepts writes."""

    def __init__(self, server: ReplicatedData, offered_per_s: Callable[[], float]) -> None:
        self.server = server
        self.offered_per_s = server.offered_per_s = offered_per_s
        kernel = server.kernel
        Watch(
            kernel, f"{server.path}/writes", self._accepted_per_s, server.accept_rate, initial=0.0
        )

    def _accepted_per_s(self) -> float:
        return self.offered_per_s() if self.server.accepts_writes else 0.0
