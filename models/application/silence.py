"""Pool exhaustion: when a server goes silent, each new request blocks one more connection.

A request on an open connection waits for a reply. Once all open connections are blocked, later
requests open new ones, which go to wherever the address points by then. When the pool is full, no
request is served until one times out. A connection attempt often times out long before a request on
an open connection does.
"""

from collections.abc import Callable
from math import ceil, sqrt
from typing import Final, NamedTuple

from sengu.models.application.spec import StoreUseSpec
from sengu.sim.alarm import Alarm
from sengu.sim.clock import NS_PER_S, from_seconds, to_seconds
from sengu.sim.engine import Kernel
from sengu.sim.grid import Grid, Regular, Stepped
from sengu.sim.ticker import Ticker

# HikariPool.java, aliveBypassWindowMs: a connection used more recently is not validated.
VALIDATION_BYPASS_NS: Final = from_seconds(0.5)


class Silence(NamedTuple):
    """When a pool times out and reconnects, in ns after its server stops replying.

    ``ends_ns`` is when the pool gives up on its open connections, and ``opens_ns`` is when it first
    opens a new one. ``free_slots`` is the number of requests that can connect at once while the
    others are blocked. These requests start ``every_ns`` apart, and each occupies its slot for
    ``connect_ns``.
    """

    ends_ns: int
    opens_ns: int
    free_slots: int
    every_ns: int
    connect_ns: int

    @classmethod
    def of(cls, spec: StoreUseSpec, reply_timeout_ns: int, proxy_ns: int = 0) -> Silence:
        """Compute the times for a pool whose requests wait ``reply_timeout_ns`` for a reply.

        ``proxy_ns`` is the time after which a proxy, if any, closes each new connection.
        """
        connect_ns = min(spec.connect_timeout, proxy_ns or spec.connect_timeout)
        request_ns = spec.request_interval_ns
        waiting = min(spec.pool_size, spec.workers or spec.pool_size)
        in_use = _count_recently_used(spec)
        open_count = min(max(spec.min_idle, in_use), spec.pool_size)

        # Only an idle connection is validated before use.
        idle_ns = min(reply_timeout_ns, spec.validation_timeout or reply_timeout_ns)
        tried_at_once = min(waiting, open_count)
        first_round_ns = idle_ns if in_use < tried_at_once else reply_timeout_ns

        rounds = ceil(open_count / tried_at_once)
        if spec.newest_first:
            # While the first connection is being replaced, the next request picks another.
            rounds = min(rounds, 2)

        # On average, the first request arrives half an interval after the start.
        first_request_ns = request_ns // 2 if spec.client is not None else 0
        blocked_requests = open_count * spec.pipeline
        return cls(
            ends_ns=first_request_ns + first_round_ns + (rounds - 1) * idle_ns,
            opens_ns=int((blocked_requests + 0.5) * request_ns),
            free_slots=waiting - open_count,
            every_ns=connect_ns if spec.connects_in_turn else request_ns,
            connect_ns=connect_ns,
        )

    def connection_times(self, now_ns: int) -> Grid:
        """Return the times at which new connections open, if the server stops replying now."""
        if self.free_slots <= 0:
            return Regular(now_ns + self.ends_ns + NS_PER_S, NS_PER_S)

        first_ns = now_ns + self.opens_ns
        time_to_fill_ns = self.free_slots * self.every_ns
        if time_to_fill_ns >= self.connect_ns:
            # The first slot is free again before the slots run out.
            return Regular(first_ns, self.every_ns)

        offsets_ns = range(0, time_to_fill_ns, self.every_ns)
        return Stepped(first_ns, tuple(offsets_ns), self.connect_ns)


def _count_recently_used(spec: StoreUseSpec) -> int:
    """Return the number of connections that are used too often to be validated."""
    idle_ns = spec.request_interval_ns - spec.request_time
    if idle_ns >= VALIDATION_BYPASS_NS:
        return 0

    busy = spec.write_rate * to_seconds(spec.request_time)
    # Within half a second, concurrency peaks at about three standard deviations above its mean.
    peak = ceil((busy + 3.0 * sqrt(busy)) / spec.pipeline)
    return min(peak, spec.workers or spec.pool_size)


class WaitingRequests:
    """The requests that wait for a silent server, and those that arrive after them.

    ``timed_out`` is due once the first waiting request has timed out.
    """

    def __init__(
        self,
        kernel: Kernel,
        owner: str,
        has_other_outcome: Callable[[], bool],
        try_new_connection: Callable[[], object],
    ) -> None:
        self.timed_out = Alarm(kernel, f"{owner}/gone")
        never = Regular(0, NS_PER_S)
        self.opening = Ticker(
            kernel, f"{owner}/another", never, has_other_outcome, try_new_connection
        )

    def start(self, silence: Silence, since_ns: int) -> None:
        """Start the timeout of the blocked requests, and schedule the new connections."""
        self.timed_out.arm(since_ns + silence.ends_ns)
        self.opening.reschedule_ticks(silence.connection_times(since_ns))
