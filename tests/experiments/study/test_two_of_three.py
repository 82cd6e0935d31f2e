"""Incident mode on the two-of-three benchmark, validated against its exact unavailability."""

from __future__ import annotations

import math
from statistics import fmean, stdev

import pytest

from tests.benchmarks.peers.question import DOWN_SHARE, EXACT, MTTR_H, YEAR_H
from tests.benchmarks.peers.sengu_incidents import ask


def test_weighted_incidents_match_the_exact_share() -> None:
    """If this fails, the benchmark would estimate a different quantity, or report a wrong error.

    A year starts with all units up, so it lacks the warm-up of 1.5 repair times.
    """
    exact = EXACT * (1 - 1.5 * MTTR_H * (1 - DOWN_SHARE) / YEAR_H)
    estimates = [ask(1000, seed) for seed in range(1, 21)]
    error = math.hypot(*(estimate.error_share for estimate in estimates)) / len(estimates)
    assert fmean(estimate.share for estimate in estimates) == pytest.approx(exact, abs=4 * error)
    assert error < 0.01 * exact
    assert stdev(estimate.share for estimate in estimates) < 1.7 * error * math.sqrt(len(estimates))
