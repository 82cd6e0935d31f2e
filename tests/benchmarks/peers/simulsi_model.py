"""The benchmark of ``question.py`` in SimulSI, with one process per node."""

from collections.abc import Iterator
from typing import Any

import numpy as np
lazy from simulsi import Simulation
lazy from simulsi.randomness import Exponential

from tests.benchmarks.peers.question import (
    MTBF_H,
    MTTR_H,
    NEEDED,
    NODES,
    YEAR_H,
    Estimate,
    estimate_from,
)


def ask(replications: int, seed: int) -> Estimate:
    """Simulate ``replications`` years."""
    shares = [_simulate_downtime_h(seed + number) / YEAR_H for number in range(replications)]
    return estimate_from(np.array(shares))


def _simulate_downtime_h(seed: int) -> float:
    sim = Simulation(seed=seed)
    life, fix = Exponential(mean=MTBF_H), Exponential(mean=MTTR_H)
    system = {"up": float(NODES), "since_h": 0.0, "down_h": 0.0}

    def node(_: Any, name: str) -> Iterator[float]:
        stream = sim.stream(name)
        while True:
            yield life.sample(stream)
            system["up"] -= 1
            if system["up"] == NEEDED - 1:
                system["since_h"] = sim.now
            yield fix.sample(stream)
            system["up"] += 1
            if system["up"] == NEEDED:
                system["down_h"] += sim.now - system["since_h"]

    for number in range(NODES):
        sim.process(node(sim, f"node-{number}"))
    sim.run(until=YEAR_H)
    if system["up"] < NEEDED:
        system["down_h"] += YEAR_H - system["since_h"]
    return system["down_h"]
