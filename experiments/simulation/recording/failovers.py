"""Counts failovers against the truth, which only a simulator knows.

*True*: the master could not serve when it was replaced. *False*: it could. *Missed*: no server
accepted writes for so long that a failover should have come, and none did. *Needless*: without any
failover the master would have been back soon, whether it could serve meanwhile or not.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Final, TypeAlias

from sengu.experiments.simulation.world.world import World
from sengu.models.base.network.server import Server
from sengu.models.base.stores.failover import Manager
from sengu.models.base.stores.runbook import Runbook
from sengu.models.base.stores.store import Store
from sengu.sim.alarm import Alarm
from sengu.sim.clock import from_seconds
from sengu.sim.engine import Kernel
from sengu.sim.faults import Fault
from sengu.sim.watch import Watch

# A failure counts as missed when nothing accepts writes for this long beyond the detector's own
# time. After that time a failover takes Sentinel about 2 s, and a repeated election at most 11 s;
# mysqlfailover takes less than a second without lag, and the time of its scripts.
_GRACE_NS = from_seconds(60)


SILENCES: Final = (
    *("hang", "slow", "disk-stall", "isolate", "cut", "loss", "delay", "starve", "detour"),
    *("partition", "flap"),
)
"""The kinds of fault after which everything goes on as before: nothing has died."""

SHORT_NS: Final = from_seconds(120)
"""Chosen: a failover was needless if it followed a silence that was over within this time."""

Heard: TypeAlias = Callable[[Store, Server | None], object]
"""``heard(store, served)``: of each failover, with the old master if it could serve."""


class FailoverCounter:
    """Counts promotions as true or false, and failures without one as missed, over all stores."""

    def __init__(self, world: World, heard: Heard) -> None:
        self.silences = Silences(world)

        def hear(store: Store, served: Server | None) -> None:
            self.silences.failover()
            heard(store, served)

        self._of = [
            _StoreFailovers(world.kernel, manager, world.runbooks[name], hear)
            for name, manager in sorted(world.managers.items())
        ]

    @property
    def needless(self) -> int:
        """Failovers of a master that would have been back by itself within `SHORT_NS`."""
        return self.silences.needless

    @property
    def true(self) -> int:
        """Failovers of a master that could not serve."""
        return sum(one.true for one in self._of)

    @property
    def false(self) -> int:
        """Failovers of a master that could serve."""
        return sum(one.false for one in self._of)

    @property
    def missed(self) -> int:
        """Failures that no failover answered."""
        return sum(one.missed for one in self._of)


class Silences:
    """Charges each failover to the latest fault, and counts those that it did not need.

    How long a fault lasts is known when it ends, and then counts for the failovers before, too.
    """

    def __init__(self, world: World) -> None:
        self.needless = 0
        self._latest, self._was_short = 0, False
        self._since = dict[int, int]()
        """Failovers by the number of the fault that they follow, while it stands."""
        self._kernel = world.kernel
        world.board.listen(self._fault)

    def _fault(self, fault: Fault, began: bool) -> None:
        if began:
            self._latest, self._was_short = fault.number, False
            self._since[fault.number] = 0
            return
        is_short = fault.kind in SILENCES and self._kernel.now - fault.start_ns <= SHORT_NS
        failovers = self._since.pop(fault.number, 0)
        self.needless += failovers * is_short
        if fault.number == self._latest:
            self._was_short = is_short

    def failover(self) -> None:
        """Hear of one."""
        if self._latest in self._since:
            self._since[self._latest] += 1
        else:
            self.needless += self._was_short


class _StoreFailovers:
    """The failovers of one store; a planned swap is none."""

    def __init__(self, kernel: Kernel, manager: Manager, runbook: Runbook, heard: Heard) -> None:
        self.store = store = manager.store
        self.heard = heard
        self.runbook = runbook
        self.true = self.false = self.missed = 0
        self.kernel = kernel
        self._limit_ns = _GRACE_NS + manager.detection_ns
        path = f"meter/{store.name}"
        self._patience = Alarm(kernel, f"{path}/missed")
        store.on_role_change(self._role_changed)
        self._masters = store.masters
        Watch(kernel, f"{path}/nobody", self._unserved, self._nobody, initial=False)
        Watch(kernel, f"{path}/too-long", lambda: self._patience.due, self._too_long, initial=False)

    def _unserved(self) -> bool:
        return not self.store.accepting and not self.runbook.planned

    def _role_changed(self) -> None:
        before, self._masters = self._masters, self.store.masters
        if self.runbook.planned:
            return
        for address in self._masters - before:
            if not self.store.promoted(address):
                continue
            others = (self.store.servers[name] for name in before if name != address)
            served = next((other for other in others if other.accepts_writes), None)
            if served is not None:
                self.false += 1
            else:
                self.true += 1
            self.heard(self.store, served)

    def _nobody(self, nobody: bool) -> None:
        if nobody:
            self._patience.arm(self.kernel.now + self._limit_ns)
        else:
            self._patience.disarm()

    def _too_long(self, too_long: bool) -> None:
        if too_long:
            self.missed += 1
