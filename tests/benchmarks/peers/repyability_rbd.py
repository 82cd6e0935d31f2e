"""The benchmark of ``question.py`` in RePyability, as a simulated repairable block diagram.

RePyability computes the mean exactly for independent components, as here. The benchmark times the
simulation that its other results rely on.
"""

import numpy as np
lazy import surpyval
lazy from repyability.rbd.repairable_rbd import RepairableRBD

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
    exponential = surpyval.Exponential.from_params
    names = [f"node-{number}" for number in range(NODES)]
    edges = [("in", name) for name in names] + [(name, "out") for name in names]
    parts = {
        name: {"reliability": exponential([1 / MTBF_H]), "repairability": exponential([1 / MTTR_H])}
        for name in names
    }
    diagram = RepairableRBD(edges, parts, k={"out": NEEDED})
    result = diagram.availability(YEAR_H, mc_samples=replications, seed=seed, n_jobs=1)
    return estimate_from(1 - np.asarray(result.uptimes, dtype=np.float64) / YEAR_H)
