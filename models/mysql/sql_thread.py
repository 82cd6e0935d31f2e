"""A replica's SQL thread: the applied transactions, and the time needed to apply the rest.

Its lag delays a promotion but loses no data, because the relay log can still be applied.
"""

from sengu.models.mysql.gtid import GtidSet


class SqlThread:
    """The thread that applies the relay log at a constant rate, finishing at a known time.

    Its state is not observable, so guards must read the server's ``sql_running`` instead.
    """

    __slots__ = ("_applied", "_backlog_ns", "_since_ns", "running", "stopped_ns")

    def __init__(self) -> None:
        self.running = True
        self.stopped_ns = 0
        self._applied: GtidSet | None = None
        self._since_ns = 0
        self._backlog_ns = 0

    def fall_behind(self, executed: GtidSet, lag_ns: int, now_ns: int) -> None:
        """Record that ``executed`` is applied now, and that the rest takes ``lag_ns``."""
        self._applied = executed
        self._since_ns = now_ns
        self._backlog_ns = max(lag_ns, 0)

    def clear_backlog(self) -> None:
        """Drop the backlog, because the relay log has been purged or applied."""
        self._applied = None
        self._backlog_ns = 0

    def executed_gtids(self, received: GtidSet, now_ns: int) -> GtidSet:
        """Return which of the ``received`` transactions have been applied by now."""
        if self._applied is None:
            return received

        elapsed_ns = now_ns - self._since_ns if self.running else 0
        if elapsed_ns >= self._backlog_ns and self.running:
            return received

        share = elapsed_ns / self._backlog_ns if self._backlog_ns else 0.0
        return self._applied.interpolate(received, share)

    def wait_ns(self, now_ns: int) -> int:
        """Return the time until all received transactions are applied, in ns."""
        if self._applied is None:
            return 0
        if not self.running:
            return self._backlog_ns

        done_ns = self._since_ns + self._backlog_ns
        return max(0, done_ns - now_ns)

    def stop(self, received: GtidSet, now_ns: int) -> None:
        """Stop at the current position."""
        if not self.running:
            return

        executed = self.executed_gtids(received, now_ns)
        backlog_ns = self.wait_ns(now_ns)

        self.running = False
        self.stopped_ns = now_ns
        if backlog_ns:
            self.fall_behind(executed, backlog_ns, now_ns)
        else:
            self.fall_behind(received, 0, now_ns)

    def start(self, now_ns: int) -> None:
        """Resume from the position at which the thread stopped."""
        if not self.running:
            self.running = True
            self._since_ns = now_ns
