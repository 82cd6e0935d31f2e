"""A Sentinel's single thread, which blocks while it writes its configuration to disk.

Source: Redis 7.0.15, ``sentinelFlushConfig`` in ``src/sentinel.c``. Each write costs three fsyncs;
in Redis 2.8.19 and 3.0.0 it costs one.
"""

from collections.abc import Callable
from typing import Final

from sengu.models.base.hosts.process import Process
from sengu.sim.network import Network
from sengu.sim.state import Entity, hidden, state


class EventLoop(Entity):
    """The thread that sends and receives messages. Messages are delayed while it is busy.

    ``on_blocked(until_ns)`` is called at each configuration write. ``waits_for_disk`` is true
    while such a write waits for a stalled disk, so that clients get no answer. ``unread`` then
    identifies the hellos that have arrived; further copies of them are not simulated.
    """

    process: Final[Process]
    network: Final[Network]
    fsyncs: Final[int]
    on_blocked: Final[Callable[[int], object]]
    busy_until_ns: int = hidden(0)
    waits_for_disk: bool = state(False)
    unread: frozenset[tuple[str, int, int]] = state(frozenset())
    rank: int = hidden(0)

    def __init__(
        self, process: Process, network: Network, fsyncs: int, on_blocked: Callable[[int], object]
    ) -> None:
        super().__init__(process.kernel, f"{process.path}/desk")
        self.process = process
        self.network = network
        self.fsyncs = fsyncs
        self.on_blocked = on_blocked
        self.rank = self.kernel.claim_rank(self.path)

    def flush_config(self) -> None:
        """Write the configuration; the thread is busy until the last fsync has returned."""
        host = self.process.host
        start_ns = max(self.kernel.now + host.stall_left_ns, self.busy_until_ns)
        fsync_ns = host.base_fsync_ns + host.added_fsync_ns
        self.busy_until_ns = start_ns + self.fsyncs * fsync_ns
        self.on_blocked(self.busy_until_ns)

        if host.disk_stalls and not self.waits_for_disk:
            self.waits_for_disk = True
            self._call_when_idle(self._end_disk_wait)

    def _end_disk_wait(self) -> None:
        self.waits_for_disk = False
        self.unread = frozenset()

    def send(self, target_host: str, rank: int, deliver: Callable[[], object]) -> None:
        """Send a message as soon as the thread is free."""
        source_host = self.process.host.name
        self._call_when_idle(lambda: self.network.send(source_host, target_host, rank, deliver))

    def receive(self, handle: Callable[[], object]) -> None:
        """Handle an incoming message as soon as the process runs and the thread is free."""
        self._call_when_idle(lambda: self.process.deliver(handle))

    def make_visible(self, change: Callable[[], object]) -> None:
        """Make a change visible once the thread is free, unless the process dies first."""
        if self.kernel.now >= self.busy_until_ns:
            change()
        else:
            self.receive(change)

    def _call_when_idle(self, action: Callable[[], object]) -> None:
        if self.kernel.now >= self.busy_until_ns:
            action()
        else:
            self.kernel.call_at(self.busy_until_ns, self.rank, action)
