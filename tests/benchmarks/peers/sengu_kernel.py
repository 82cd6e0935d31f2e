"""The benchmark of ``question.py`` on sengu's kernel, simulating whole years."""

from __future__ import annotations

import numpy as np

from sengu.sim.engine import Kernel
from tests.benchmarks.peers.question import (
    MTBF_H,
    MTTR_H,
    NEEDED,
    NODES,
    YEAR_H,
    Estimate,
    estimate_from,
)
from tests.validation.exact.parts import Outages, Unit, board_of, exponential_h, hours, wear


def ask(replications: int, seed: int) -> Estimate:
    """Simulate ``replications`` years."""
    shares = [_simulate_downtime_h(seed, number) / YEAR_H for number in range(replications)]
    return estimate_from(np.array(shares))


def _simulate_downtime_h(seed: int, replication: int) -> float:
    kernel = Kernel(seed=seed, replication=replication)
    board = board_of(kernel)
    for node in range(NODES):
        unit = Unit(kernel, f"node/{node}")
        life, repair = exponential_h(MTBF_H), exponential_h(MTTR_H)
        wear(kernel, board, unit.path, unit.effect(), life, lasts=repair)
    outages = Outages(kernel, "system", lambda: board.active <= NODES - NEEDED)
    kernel.run_until(hours(YEAR_H))
    return outages.down_h()
