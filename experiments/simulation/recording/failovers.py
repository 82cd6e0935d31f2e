"""Classify and count failovers, using the ground truth that only a simulator has.

- *True*: the master could not serve when it was replaced.
- *False*: the master could still serve.
- *Missed*: no server accepted writes for longer than a failover should take.
- *Needless*: the master would soon have recovered without a failover.
"""

from collections.abc import Callable
from typing import Final

from sengu.experiments.simulation.world.world import World
from sengu.models.base.network.server import Server
from sengu.models.base.stores.failover import Manager
from sengu.models.base.stores.runbook import Runbook
from sengu.models.base.stores.store import Store
from sengu.sim.alarm import Alarm
from sengu.sim.clock import from_seconds
from sengu.sim.engine import Kernel
from sengu.sim.faults import FaultOccurrence
from sengu.sim.watch import Watch

# A failover counts as missed if no server accepts writes for this long beyond the detection time.
# After detection, a failover takes Sentinel about 2 s, and a repeated election at most 11 s;
# mysqlfailover takes less than a second without lag, plus the run time of its scripts.
_GRACE_NS = from_seconds(60)


TRANSIENT_KINDS: Final = (
    "hang",
    "slow",
    "disk-stall",
    "isolate",
    "cut",
    "loss",
    "delay",
    "starve",
    "detour",
    "partition",
    "flap",
)
"""The transient kinds of fault: no process dies, and the system resumes afterwards."""

SHORT_NS: Final = from_seconds(120)
"""A failover counts as needless if it follows a transient fault of at most this duration.

The value is a design choice.
"""

type FailoverCallback = Callable[[Store, Server | None], object]
"""Called on each failover with the store and the old master (None if it could no longer serve)."""


class FailoverCounter:
    """A counter of the true, false, missed and needless failovers of all stores."""

    def __init__(self, world: World, on_failover: FailoverCallback) -> None:
        self._needless = NeedlessFailovers(world)

        def notify(store: Store, old_master: Server | None) -> None:
            self._needless.failover()
            on_failover(store, old_master)

        self._counters = [
            _StoreFailovers(world.kernel, manager, world.runbooks[name], notify)
            for name, manager in sorted(world.managers.items())
        ]

    @property
    def needless_count(self) -> int:
        """The number of failovers whose master would have recovered within `SHORT_NS`."""
        return self._needless.needless

    @property
    def true_count(self) -> int:
        """The number of failovers of a master that could not serve."""
        return sum(counter.true for counter in self._counters)

    @property
    def false_count(self) -> int:
        """The number of failovers of a master that could still serve."""
        return sum(counter.false for counter in self._counters)

    @property
    def missed_count(self) -> int:
        """The number of failures that did not lead to a failover in time."""
        return sum(counter.missed for counter in self._counters)


class NeedlessFailovers:
    """Counter of needless failovers; each failover is attributed to the latest fault.

    A fault's duration is known only when it ends, so its failovers are classified then.
    """

    def __init__(self, world: World) -> None:
        self.needless = 0
        self._latest = 0
        self._was_short = False
        self._pending: dict[int, int] = {}
        """The number of failovers attributed to each active fault, keyed by fault number."""
        self._kernel = world.kernel
        world.board.listen(self._on_fault)

    def _on_fault(self, fault: FaultOccurrence, began: bool) -> None:
        if began:
            self._latest = fault.number
            self._was_short = False
            self._pending[fault.number] = 0
            return

        lasted_ns = self._kernel.now - fault.start_ns
        is_short = fault.kind in TRANSIENT_KINDS and lasted_ns <= SHORT_NS
        failovers = self._pending.pop(fault.number, 0)
        if is_short:
            self.needless += failovers
        if fault.number == self._latest:
            self._was_short = is_short

    def failover(self) -> None:
        """Record a failover."""
        if self._latest in self._pending:
            self._pending[self._latest] += 1
        elif self._was_short:
            self.needless += 1


class _StoreFailovers:
    """The failover counts of one store, excluding planned switchovers."""

    def __init__(
        self, kernel: Kernel, manager: Manager, runbook: Runbook, on_failover: FailoverCallback
    ) -> None:
        store = manager.store
        self.store = store
        self.on_failover = on_failover
        self.runbook = runbook
        self.true = 0
        self.false = 0
        self.missed = 0
        self.kernel = kernel
        self._limit_ns = _GRACE_NS + manager.detection_ns

        path = f"meter/{store.name}"
        self._deadline = Alarm(kernel, f"{path}/missed")
        store.on_role_change(self._on_role_change)
        self._masters = store.masters
        Watch(kernel, f"{path}/nobody", self._is_unserved, self._on_unserved, initial=False)
        Watch(
            kernel, f"{path}/too-long", lambda: self._deadline.due, self._on_deadline, initial=False
        )

    def _is_unserved(self) -> bool:
        return not self.store.writable_masters and not self.runbook.planned

    def _on_role_change(self) -> None:
        previous_masters = self._masters
        self._masters = self.store.masters
        if self.runbook.planned:
            return

        for address in self._masters - previous_masters:
            if not self.store.was_promoted(address):
                continue

            others = (self.store.servers[name] for name in previous_masters if name != address)
            serving_master = next((other for other in others if other.accepts_writes), None)
            if serving_master is not None:
                self.false += 1
            else:
                self.true += 1
            self.on_failover(self.store, serving_master)

    def _on_unserved(self, is_unserved: bool) -> None:
        if is_unserved:
            self._deadline.arm(self.kernel.now + self._limit_ns)
        else:
            self._deadline.disarm()

    def _on_deadline(self, too_long: bool) -> None:
        if too_long:
            self.missed += 1
