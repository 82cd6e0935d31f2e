"""Skip the retries of a pool whose only server blocks writes, and resume them in phase.

Such a pool repeats one cycle: it waits for its timeout, disconnects, and connects again. The cycle
has a fixed length, so its phase can be computed when something changes. The trace lacks the
skipped cycles, and the server sees a client that never leaves; only single incidents use this.
"""

from typing import TYPE_CHECKING, Final

from sengu.models.application.silence import Silence
from sengu.sim.grid import Regular
from sengu.sim.watch import Watch

if TYPE_CHECKING:
    from sengu.models.application.pool import Pool

_EVENTS_PER_CYCLE: Final = 2
"""The timeout and the new connection."""


class RetrySleep:
    """The retry cycles of a pool from now on; it would stop retrying after ``max_cycles``."""

    def __init__(self, pool: Pool, silence: Silence, max_cycles: int) -> None:
        self._pool = pool
        self._silence = silence
        self._max_cycles = max_cycles
        self._since_ns = pool.kernel.now
        self._connection = pool.connection
        self._timeout_ns = pool.reply_timeout_ns

        path = f"{pool.path}/sleep"
        self._watch = Watch(
            pool.kernel, path, self._must_wake, lambda _: self.wake(), initial=False
        )

    def _is_waiting(self) -> bool:
        pool = self._pool
        return pool.connection is self._connection and pool.reply_timeout_ns == self._timeout_ns

    def _must_wake(self) -> bool:
        """Return whether the cycle ends. A pool whose connection breaks calls `wake` itself."""
        if self._pool.is_broken:
            return False
        cycle_continues = self._is_waiting() and self._pool.repeats_retries
        return not cycle_continues

    def wake(self) -> None:
        """Put the pool into the state that its retries would have left by now."""
        pool = self._pool
        self._watch.retire()
        pool.sleep = None

        slept_ns = pool.kernel.now - self._since_ns
        cycle_ns = self._silence.ends_ns + pool.spec.first_retry_ns("timeout")
        cycles, phase_ns = divmod(slept_ns, cycle_ns)
        self._count(min(cycles, self._max_cycles))
        if pool.connection is not self._connection:
            return

        connected_ns = pool.kernel.now - phase_ns
        is_between_connections = phase_ns >= self._silence.ends_ns
        if is_between_connections:
            pool.disconnect("timeout")
            pool.retry.reschedule_ticks(Regular(connected_ns + cycle_ns, pool.spec.retry_interval))
            return

        if cycles:
            pool.start_lifetime(connected_ns)
        if self._is_waiting():
            pool.start_timeout(self._silence, connected_ns)

    def _count(self, cycles: int) -> None:
        pool = self._pool
        pool.attempts += cycles
        pool.kernel.saved_events += _EVENTS_PER_CYCLE * cycles
        if pool.blocked_timeouts:
            pool.blocked_timeouts += cycles
