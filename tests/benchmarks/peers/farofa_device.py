"""The benchmark of ``question.py`` in farofa, as three separate devices (it has no k-out-of-n)."""

import numpy as np
lazy import farofa

from tests.benchmarks.peers.question import MTBF_H, MTTR_H, NODES, YEAR_H, Estimate, estimate_from


def ask(replications: int, seed: int) -> Estimate:
    """Simulate ``replications`` years of three devices; return one device's unavailability."""
    shares = []
    for number in range(NODES):
        device = farofa.SimpleDevice()
        device.set_failure_dist("exponential", 1 / MTBF_H)
        device.set_repair_dist("exponential", 1 / MTTR_H)
        device.set_mission_time(YEAR_H)
        result = device.simulate(reps=replications, seed=seed + number)
        shares.append(1 - np.asarray(result.availability_per_rep, dtype=np.float64))
    return estimate_from(np.concatenate(shares))
