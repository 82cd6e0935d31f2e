"""Measure one incident in a world that has had others before."""

from collections import Counter

import numpy as np

from sengu.experiments.estimate.annual.harm import (
    Floats,
    mark_data_loss,
    mark_dumps,
    mark_episodes,
    read_harm,
)
from sengu.experiments.simulation.recording.driven_world import DrivenWorld
from sengu.experiments.simulation.recording.redundancy import (
    Redundancy,
    read_redundancy,
    read_write_rates,
)
from sengu.sim.clock import to_seconds
from sengu.sim.faults import FaultOccurrence


class IncidentMeter:
    """The harm in a world from now on.

    Attributes:
        redundancy: the condition of the data stores just before a fault first ended. An at-boot
            fault takes precedence over the fault that booted its host.
        boot_faults_end_ns: when the last at-boot fault ended; 0 if none has.
    """

    def __init__(self, run: DrivenWorld) -> None:
        self._world = run.world
        self._recorder = run.recorder
        self._harm_before = self._read_totals()
        self._losses_before = self._count_total_losses()
        self._dumps_before = self._count_dumps()
        self._masters_before = [store.masters for store in run.world.stores.values()]
        self._incidents_before = len(run.recorder.incidents)
        self.redundancy: tuple[Redundancy, ...] = ()
        self._boot_causes = {source.lifecycle.cause for source in run.world.boot_sources}
        self.boot_faults_end_ns = 0
        run.world.board.listen(self._on_fault)

    def read_harm(self) -> Floats:
        """Return the harm vector."""
        # Differences of running totals leave rounding errors.
        harm = (self._read_totals() - self._harm_before).round(6)
        mark_episodes(harm, [self._find_episode_s(store) for store in self._world.stores])
        if erased := self._count_total_losses() - self._losses_before:
            mark_data_loss(harm, read_write_rates(self._world), erased)
        dumps, master_dumps = self._count_dumps() - self._dumps_before
        mark_dumps(harm, dumps, master_dumps, self._find_new_masters())
        return harm

    def _on_fault(self, fault: FaultOccurrence, began: bool) -> None:
        if began:
            return
        is_at_boot = fault.cause in self._boot_causes
        if not self.redundancy or (is_at_boot and not self.boot_faults_end_ns):
            self.redundancy = read_redundancy(self._world)
        if is_at_boot:
            self.boot_faults_end_ns = self._world.kernel.now

    def _read_totals(self) -> Floats:
        self._recorder.close()
        return read_harm(self._recorder)

    def _count_total_losses(self) -> Counter[str]:
        return Counter({name: store.total_losses for name, store in self._world.stores.items()})

    def _count_dumps(self) -> Floats:
        """Return two rows with an entry for each store: the dumps per replica, and of masters."""
        stores = self._world.stores.values()
        on_replicas = [store.dumps_per_replica for store in stores]
        on_masters = [store.master_dumps for store in stores]
        return np.array([on_replicas, on_masters], dtype=np.float64)

    def _find_new_masters(self) -> list[bool]:
        """Return for each store whether it is volatile, and has another master than before."""
        stores = zip(self._world.stores.values(), self._masters_before, strict=True)
        return [store.is_volatile and store.masters != before for store, before in stores]

    def _find_episode_s(self, store: str) -> float:
        incidents = self._recorder.incidents[self._incidents_before :]
        longest_ns = max((incident.episode_ns.get(store, 0) for incident in incidents), default=0)
        return to_seconds(longest_ns)
