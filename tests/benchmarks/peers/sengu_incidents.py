"""The benchmark of ``question.py`` on sengu's kernel, by importance sampling of incidents.

Nearly all faults are repaired before another node fails, and so carry no information. Here a second
node is forced to fail during the first repair, and the incident is weighted by the probability of
that. Long repairs, in which it is more likely, are oversampled.
"""

from __future__ import annotations

import math
from typing import NamedTuple

import numpy as np

from sengu.sim.clock import to_seconds
from sengu.sim.engine import Kernel
from sengu.sim.fault_sources import FaultSource, source_path
from sengu.sim.faults import Effect
from sengu.sim.metering import StateMeter
from tests.benchmarks.peers.question import MTBF_H, MTTR_H, NEEDED, NODES, YEAR_H, Estimate
from tests.validation.exact.parts import HOUR_S, board_of, exponential_h, hours


class Incident(NamedTuple):
    """The weighted downtime and duration, from the first fault until all nodes are up."""

    down_h: float
    lasted_h: float


def ask(incidents: int, seed: int) -> Estimate:
    """Simulate ``incidents`` incidents.

    A cycle of mean length ``cycle_h`` is a period with all nodes up, followed by one incident.
    """
    nodes = _Nodes(seed)
    down_h, lasted_h = np.array([nodes.incident() for _ in range(incidents)]).T
    cycle_h = MTBF_H / NODES + lasted_h.mean()
    share = down_h.mean() / cycle_h
    error_h = np.std(down_h - share * lasted_h, ddof=1) / math.sqrt(incidents)
    return Estimate(float(share), float(error_h / cycle_h))


class _Nodes:
    """Nodes whose faults are triggered explicitly."""

    def __init__(self, seed: int) -> None:
        self.kernel = Kernel(seed=seed)
        self.random = self.kernel.stream("incidents")
        self.board = board_of(self.kernel)
        self.sources = [self._source(f"node/{node}") for node in range(NODES)]
        self.meter = StateMeter(self.kernel, "system", self._is_up, initial=True)
        self.meter.listen(self._on_interval)
        self.year_ends_ns = self.down_ns = 0

    def _source(self, node: str) -> FaultSource:
        members, path = [(node, Effect(lambda: None, lambda: None))], source_path("wear", node)
        life, repair = exponential_h(MTBF_H), exponential_h(MTTR_H)
        return FaultSource(
            self.kernel, self.board, path, "wear", "down", members, life, repair, driven=True
        )

    def _is_up(self) -> bool:
        return self.board.active <= NODES - NEEDED

    def _on_interval(self, up: bool, start_ns: int, end_ns: int) -> None:
        if not up:
            self.down_ns += max(0, min(end_ns, self.year_ends_ns) - start_ns)

    def _exponential_h(self, mean_h: float) -> float:
        return -mean_h * math.log(self.random.uniform())

    def incident(self) -> Incident:
        """Simulate an incident at a uniform time of the year; it may end in the next year."""
        start_ns, self.down_ns = self.kernel.now, 0
        self.year_ends_ns = start_ns + hours(self.random.uniform() * YEAR_H)
        first, second, *_ = self.random.shuffled(self.sources)
        # The sum of two exponentials is the length-biased distribution of a repair.
        repair_h = self._exponential_h(MTTR_H) + self._exponential_h(MTTR_H)
        weight = MTTR_H / repair_h
        others_h = MTBF_H / (NODES - 1)
        p_second = -math.expm1(-repair_h / others_h)
        second_after_h = -others_h * math.log1p(-self.random.uniform() * p_second)
        self._fail(first, repair_h)
        self.kernel.run_until(start_ns + hours(second_after_h))
        self._fail(second)
        self._run_until_all_are_up()
        lasted_h = to_seconds(self.kernel.now - start_ns) / HOUR_S
        return Incident(
            weight * p_second * to_seconds(self.down_ns) / HOUR_S,
            weight * (p_second * lasted_h + (1 - p_second) * repair_h),
        )

    def _fail(self, source: FaultSource, repair_h: float | None = None) -> None:
        if repair_h is not None and source.duration_source is not None:
            _, repairs = source.duration_source
            repairs.put(-math.expm1(-repair_h / MTTR_H))
        source.trigger()
        self.kernel.settle()

    def _run_until_all_are_up(self) -> None:
        """Run to the end of the incident, with further faults at their natural rate."""
        kernel = self.kernel
        next_ns = kernel.now + hours(self._exponential_h(MTBF_H / NODES))
        while (due_ns := kernel.next_due_ns()) is not None:
            if due_ns < next_ns:
                kernel.step()
            else:
                kernel.run_until(next_ns)
                self._fail(self.random.choice(self.sources))
                next_ns += hours(self._exponential_h(MTBF_H / NODES))
