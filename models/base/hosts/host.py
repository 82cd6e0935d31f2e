"""A physical or virtual machine, which can go down, pause or slow down.

CPU load and memory are not modelled: a slow host multiplies the durations of its processes' work.
Model card: ``docs/models/host-and-process.md``.
"""

from collections.abc import Callable
from typing import Final

from sengu.sim.clock import NS_PER_S
from sengu.sim.engine import Kernel, ScheduledCall
from sengu.sim.state import Entity, hidden, state
from sengu.sim.trace import Trace

UNKNOWN_STALL_NS: Final = 30 * NS_PER_S
"""The fsync delay of an open-ended disk stall: Linux times out an NVMe or SCSI command after 30 s
(``nvme_io_timeout``, ``SD_TIMEOUT``).
"""

JOURNAL_COMMIT_NS: Final = 5 * NS_PER_S
"""The longest time for which buffered writes continue on a stalled disk.

A fit to ext4 on Linux (``tests/fidelity/data/disk-stalls``), whose journal commits every 5 s.
"""


class Host(Entity):
    """A machine. Faults are tracked with counters, because they can overlap.

    Attributes:
        down: powered off. Memory is lost and nothing answers.
        paused: frozen, as in a live migration. Nothing answers, but connections survive.
        halting: pending shutdown requests, which wait for the host's programs to exit.
        resets: how often a program has powered it off, as fencing and watchdogs do.
        running: whether it executes code and answers packets.
        slow_factor: the multiplier of all work durations.
        added_fsync_ns: the delay that a slow disk adds to each fsync.
        disk_stalls: the number of active faults under which no fsync returns.
        stall_ends_ns: the time at which the last of them ends, if that is known.
        blocks_writes: whether the stall has come to block even writes that are not synced.
        resolv_conf_lost: resolv.conf was overwritten. The resolver then bypasses 127.0.0.1, so DNS
            cannot resolve the design's names.
    """

    name: Final[str]
    trace: Final[Trace]
    down: int = state(0)
    paused: int = state(0)
    halting: int = state(0)
    resets: int = hidden(0)
    running: bool = state(True)
    slow_factor: float = state(1.0)
    resolv_conf_lost: int = state(0)
    disk_stalls: int = state(0)
    stall_ends_ns: int = hidden(0)
    blocks_writes: bool = state(False)
    journal_commit: ScheduledCall | None = hidden(None)
    base_fsync_ns: int = hidden(0)
    added_fsync_ns: int = hidden(0)
    power_listeners: tuple[Callable[[bool], object], ...] = hidden(())
    pause_listeners: tuple[Callable[[], object], ...] = hidden(())

    def __init__(self, kernel: Kernel, name: str, trace: Trace, fsync_ns: int) -> None:
        super().__init__(kernel, f"host/{name}")
        self.name = name
        self.trace = trace
        self.base_fsync_ns = fsync_ns

    @property
    def fsync_ns(self) -> int:
        """The duration of an fsync that begins now, in ns."""
        return self.stall_left_ns + self.base_fsync_ns + self.added_fsync_ns

    @property
    def stall_left_ns(self) -> int:
        """The time until a stalled disk works again, in ns; 0 if it works. Not for guards."""
        if not self.disk_stalls:
            return 0
        left_ns = self.stall_ends_ns - self.kernel.now
        return left_ns if left_ns >= 0 else UNKNOWN_STALL_NS

    def power_off(self, *, is_fault: bool = False) -> None:
        """Power the host off, killing all its processes; ``is_fault`` unless a program does it."""
        if not is_fault:
            self.resets += 1
        self.down += 1
        self.running = False
        if self.down == 1:
            self._record("down")
            for listener in self.power_listeners:
                listener(False)

    def power_on(self) -> None:
        """Undo one ``power_off``. The host boots when the last one is undone."""
        self.down -= 1
        self.running = not (self.down or self.paused)
        if self.down == 0:
            self._record("up")
            for listener in self.power_listeners:
                listener(True)

    def at_boot(self, call: Callable[[], object]) -> None:
        """Register ``call`` to be called each time the host is powered on."""
        self.power_listeners = (*self.power_listeners, lambda on: call() if on else None)

    def pause(self) -> None:
        """Freeze the host, preserving its memory."""
        self.paused += 1
        self.running = False
        if self.paused == 1:
            self._record("paused")
            for listener in self.pause_listeners:
                listener()

    def resume(self) -> None:
        """Undo one ``pause``."""
        self.paused -= 1
        self.running = not (self.down or self.paused)
        if self.paused == 0:
            self._record("resumed")
            for listener in self.pause_listeners:
                listener()

    def stall_disk(self) -> None:
        """Block each fsync from now on, and each write from the next journal commit on."""
        self.disk_stalls += 1
        if self.disk_stalls == 1:
            kernel = self.kernel
            share = kernel.stream(self.path, "journal").uniform_at(kernel.now)
            at_ns, rank = (
                kernel.now + round(share * JOURNAL_COMMIT_NS),
                kernel.claim_rank(self.path),
            )
            self.journal_commit = kernel.call_at(at_ns, rank, self._block_writes)

    def _block_writes(self) -> None:
        self.blocks_writes, self.journal_commit = True, None

    def end_disk_stall(self) -> None:
        """Undo one ``stall_disk``."""
        self.disk_stalls -= 1
        if self.disk_stalls == 0:
            if self.journal_commit is not None:
                self.journal_commit.cancel()
            self.blocks_writes, self.journal_commit = False, None

    def _record(self, event: str) -> None:
        self.trace.add(self.kernel.now, self.path, event)
