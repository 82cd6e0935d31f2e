"""sengu's kernel again, with single incidents in place of whole years.

Nearly all faults are repaired before another node fails, and tell nothing of the system. So here a
second node always fails during the repair of the first, and the incident counts with the
probability of that. Long repairs, during which it is more likely, are drawn more often.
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
from tests.benchmarks.peers.question import MTBF_H, MTTR_H, NEEDED, NODES, YEAR_H, Found
from tests.validation.exact.parts import HOUR_S, board_of, exponential_h, hours


class Incident(NamedTuple):
    """From the first fault until all nodes are up: hours down and hours in all, as they count."""

    down_h: float
    lasted_h: float


def ask(incidents: int, seed: int) -> Found:
    """Simulate so many incidents.

    On average one begins every ``cycle_h``: all nodes are up for a while, then comes the incident.
    """
    nodes = _Nodes(seed)
    down_h, lasted_h = np.array([nodes.incident() for _ in range(incidents)]).T
    cycle_h = MTBF_H / NODES + lasted_h.mean()
    share = down_h.mean() / cycle_h
    error_h = np.std(down_h - share * lasted_h, ddof=1) / math.sqrt(incidents)
    return Found(float(share), float(error_h / cycle_h))


class _Nodes:
    """Nodes that fail when they are told to."""

    def __init__(self, seed: int) -> None:
        self.kernel = Kernel(seed=seed)
        self.random = self.kernel.stream("incidents")
        self.board = board_of(self.kernel)
        self.sources = [self._source(f"node/{node}") for node in range(NODES)]
        self.meter = StateMeter(self.kernel, "system", self._up, initial=True)
        self.meter.listen(self._held)
        self.year_ends_ns = self.down_ns = 0

    def _source(self, node: str) -> FaultSource:
        members, path = [(node, Effect(lambda: None, lambda: None))], source_path("wear", node)
        life, repair = exponential_h(MTBF_H), exponential_h(MTTR_H)
        return FaultSource(
            self.kernel, self.board, path, "wear", "down", members, life, repair, driven=True
        )

    def _up(self) -> bool:
        return self.board.active <= NODES - NEEDED

    def _held(self, up: bool, start_ns: int, end_ns: int) -> None:
        if not up:
            self.down_ns += max(0, min(end_ns, self.year_ends_ns) - start_ns)

    def _after_h(self, mean_h: float) -> float:
        return -mean_h * math.log(self.random.uniform())

    def incident(self) -> Incident:
        """Simulate one that begins at any moment of a year; its end may fall into the next one."""
        start_ns, self.down_ns = self.kernel.now, 0
        self.year_ends_ns = start_ns + hours(self.random.uniform() * YEAR_H)
        first, second, *_ = self.random.shuffled(self.sources)
        # The sum of two is as a repair is that somebody comes upon: drawn in proportion to its
        # length.
        repair_h = self._after_h(MTTR_H) + self._after_h(MTTR_H)
        weight = MTTR_H / repair_h
        others_h = MTBF_H / (NODES - 1)
        p_second = -math.expm1(-repair_h / others_h)
        second_after_h = -others_h * math.log1p(-self.random.uniform() * p_second)
        self._strike(first, repair_h)
        self.kernel.run_until(start_ns + hours(second_after_h))
        self._strike(second)
        self._run_until_all_are_up()
        lasted_h = to_seconds(self.kernel.now - start_ns) / HOUR_S
        return Incident(
            weight * p_second * to_seconds(self.down_ns) / HOUR_S,
            weight * (p_second * lasted_h + (1 - p_second) * repair_h),
        )

    def _strike(self, source: FaultSource, repair_h: float | None = None) -> None:
        if repair_h is not None and source.length is not None:
            _, repairs = source.length
            repairs.put(-math.expm1(-repair_h / MTTR_H))
        source.trigger()
        self.kernel.settle()

    def _run_until_all_are_up(self) -> None:
        """Have further faults strike at their own rate meanwhile."""
        kernel = self.kernel
        next_ns = kernel.now + hours(self._after_h(MTBF_H / NODES))
        while (due_ns := kernel.next_due_ns()) is not None:
            if due_ns < next_ns:
                kernel.step()
            else:
                kernel.run_until(next_ns)
                self._strike(self.random.choice(self.sources))
                next_ns += hours(self._after_h(MTBF_H / NODES))
