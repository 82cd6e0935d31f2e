"""A toy model for incident mode, with three faults, two resting states and a known mean.

Faults 0 and 1 have exponential repair times, and fault 2 takes an hour to repair. Fault 2 leaves
the model *worn*, and fault 1 makes it *whole* again. Another fault during a repair causes harm that
grows with the remaining repair time.
"""

from __future__ import annotations

import math
from typing import Final

import numpy as np

from sengu.experiments.study.estimators.importance_sampling.cycles import (
    STREAM_SIZE,
    Cycle,
    stratified_points,
)
from sengu.experiments.study.estimators.importance_sampling.failure_biasing import (
    BaseProposals,
)
from sengu.experiments.study.estimators.importance_sampling.proposal import (
    NO_FAULT,
    FaultDistributions,
    Mixture,
    Start,
)
from sengu.experiments.study.estimators.importance_sampling.study import Parts
from sengu.experiments.study.estimators.importance_sampling.yearly_mean import Estimate, yearly_mean
from sengu.sim.clock import YEAR_NS, to_seconds
from sengu.sim.distributions import Exponential
from sengu.sim.engine import Kernel

YEAR_S: Final = to_seconds(YEAR_NS)
RATES_PER_S: Final = np.array([30.0, 8.0, 0.5]) / YEAR_S
RATE_PER_S: Final = float(RATES_PER_S.sum())
REPAIR_S: Final = 3600.0
FIX_S: Final = 600.0
_PARTNERS = np.array([[0.0, 1.0, 0.0], [1.0, 0.0, 0.0], [0.5, 0.5, 0.0]])
_REPAIR = Exponential(REPAIR_S)
TOY: Final = BaseProposals.of(
    FaultDistributions(RATES_PER_S, (_REPAIR, _REPAIR, None)),
    np.array([0, 0, 1]),
    _PARTNERS,
)
HARM_PER_S: Final = 0.1


def compute_harm(state: str, start: Start, left_s: float) -> float:
    """Return an incident's harm; ``left_s`` is the repair time left at the second fault."""
    if start.second_fault == NO_FAULT:
        return 1.0 if state == "whole" else 4.0 * start.first_fault
    if start.first_fault == start.second_fault:
        return 0.0
    return (3000.0 if state == "worn" and start.second_fault == 1 else 100.0) + HARM_PER_S * left_s


def get_next_state(state: str, first: int) -> str:
    """Return the state after an incident, given its first fault."""
    return {0: state, 1: "whole", 2: "worn"}[first]


def toy_stream(
    number: int, mixture: Mixture, size: int = STREAM_SIZE, *, per_s: float = 0.0
) -> list[Cycle]:
    """Return a sequence of incidents, sampled as in a real stream.

    ``per_s`` is the harm per second of a repair that blocks all users. That repair takes ``FIX_S``
    on average.
    """
    cycles, before = [], "whole"
    fixes = Kernel(seed=20261130, replication=number).stream("fix")
    for point in stratified_points(20261130, number)[:size]:
        start = mixture.in_state(before).sample(point)
        lasted_s = start.duration_s or REPAIR_S
        left_s = lasted_s - start.second_after_s
        if left_s < 0:
            start = start._replace(second_fault=NO_FAULT, second_after_s=lasted_s)
        fix_s = -FIX_S * math.log(fixes.uniform())
        value = compute_harm(before, start, left_s) + per_s * fix_s
        after, awaited = get_next_state(before, start.first_fault), per_s * (fix_s - FIX_S)
        cycles.append(Cycle(before, after, start, lasted_s, value, awaited, 20))
        before = after
    return cycles


def toy_study(number: int, per_s: float = 0.0) -> Estimate:
    """Return the estimate from 32 streams, sampled in adaptive batches."""

    def simulate_streams(numbers: range, mixture: Mixture) -> list[list[Cycle]]:
        return [toy_stream(32 * number + index, mixture, per_s=per_s) for index in numbers]

    parts = Parts(TOY)
    parts.begin(32, simulate_streams)
    return yearly_mean(parts.sample())


def compute_toy_mean() -> float:
    """Return the exact annual mean, by stepping the Markov chain in small increments."""
    steps = 4000
    share = {"whole": 1.0, "worn": 0.0}
    total, per_step = 0.0, compute_incident_rate() / steps
    for _ in range(steps):
        moved = {"whole": 0.0, "worn": 0.0}
        for state, p_state in share.items():
            for first, probability in enumerate(p_state * RATES_PER_S / RATE_PER_S):
                total += per_step * probability * _compute_mean_harm(state, first)
                moved[get_next_state(state, first)] += probability
        share = {
            state: p_state * (1 - per_step) + moved[state] * per_step
            for state, p_state in share.items()
        }
    return total


def compute_incident_rate() -> float:
    """Return the expected number of incidents per year."""
    return YEAR_S / (1 / RATE_PER_S + REPAIR_S)


def _compute_mean_harm(state: str, first: int) -> float:
    """Return the mean harm of an incident that starts with this fault."""
    if first == 2:
        p_overlap = -math.expm1(-RATE_PER_S * REPAIR_S)
        left_s = (REPAIR_S - p_overlap / RATE_PER_S) / p_overlap
    else:
        p_overlap = RATE_PER_S / (RATE_PER_S + 1 / REPAIR_S)
        # The exponential distribution is memoryless, so the remaining time has the same mean.
        left_s = REPAIR_S
    single_harm = compute_harm(state, Start(first, 1.0, 0.0, NO_FAULT, 0.0), 0.0)
    overlap_harms = [
        compute_harm(state, Start(first, 1.0, 0.0, second, 0.0), left_s) for second in range(3)
    ]
    return (1 - p_overlap) * single_harm + p_overlap * float(
        RATES_PER_S / RATE_PER_S @ np.array(overlap_harms)
    )
