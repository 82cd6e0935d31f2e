"""Test Sentinel failovers against measurements of 16 configurations, 8 of them in ``data/own``."""

from functools import cache

import pytest

from tests.support.parameters import slow_unless
from tests.validation.real_programs.redis_configurations import (
    CONFIGURATIONS_OF_2015,
    MEASURED,
    simulate_trials,
)
from tests.validation.real_programs.redis_measurements import read_measured
from tests.validation.real_programs.redis_sentinel import compare
from tests.validation.report import Report

TRIALS = 240
"""The standard error of the simulated median of U(0, 1 s) is 0.03 s."""
MORE_TRIALS = 1000
"""Enough for the same standard error if a Sentinel is first in only a third of the trials."""

# In the 47 failovers of C6, the second of three +sdown events was late: its median is 5.66 s, while
# three independent cycles give 5.54 +- 0.05 s. Each Sentinel alone is as expected, and a repetition
# (data/own) does not show it, so it is sampling noise. All later milestones inherit it. So C6
# is judged by the intervals between milestones, and its repetitions by all milestones.
LATE_STARTS = {"C6, 6 s"}


# Which Sentinel first asks its peers and attempts a failover depends on the gaps between the
# Sentinels' starts: 60 and 60 ms in the model, 62 and 25 ms measured.
STARTED_TOGETHER = "C6, 6 s, started together"

STOPPED_AGAIN = (STARTED_TOGETHER, "C6, 6 s, started apart")

# In a newly started cluster, a Sentinel still pings both replicas together, because it learned of
# them from one INFO. The first +sdown of the two then comes no earlier than a single one would.
DISCOVERED_TOGETHER = ("M2", "S1_sdown_replica")

RARELY_FIRST = (*STOPPED_AGAIN, "M7", *CONFIGURATIONS_OF_2015)

CASES_BY_NAME = {case.name: case for case in MEASURED}
QUICK_CASES = ("C1",)
NAMES = slow_unless(QUICK_CASES.__contains__, CASES_BY_NAME)


@cache
def make_report(name: str) -> Report:
    case = CASES_BY_NAME[name]
    measured = read_measured(MEASURED[case], case.table)
    trials = MORE_TRIALS if name in RARELY_FIRST else TRIALS
    return compare(case, measured, simulate_trials(case, measured, range(trials)))


@pytest.mark.parametrize("name", NAMES)
def test_milestones_match_the_measurement(name: str) -> None:
    """If this fails, detection, election or failover is faster or slower than in real Redis."""
    missed = [
        comparison.describe_intervals()
        for comparison in make_report(name).comparisons
        if comparison.verdict == "MISS"
        and not comparison.column.endswith("_convert")
        and (name not in LATE_STARTS or "sdown" in comparison.column or " - " in comparison.column)
        and (name, comparison.column) != DISCOVERED_TOGETHER
        and (name != STARTED_TOGETHER or not comparison.column.endswith(("_odown", "_try")))
    ]
    assert not missed, "\n".join(missed)


@pytest.mark.parametrize("name", NAMES)
def test_outcomes_match_the_measurement(name: str) -> None:
    """If this fails, sengu has failovers that did not occur, or keeps writes that were lost."""
    failures = [fact.text for fact in make_report(name).facts if not fact.holds]
    assert not failures, "\n".join(failures)


@pytest.mark.parametrize(
    ("name", "large"),
    [
        ("C1", 100),
        ("C3", 100),
        pytest.param("C1, down-after 1 s", 100, marks=pytest.mark.slow),
        *(pytest.param(name, 200, marks=pytest.mark.slow) for name in STOPPED_AGAIN),
    ],
)
def test_large_samples_are_within_the_tolerance(name: str, large: int) -> None:
    """If this fails, a well-measured median is off by 60 ms, or a p90 by 120 ms."""
    off = [
        comparison.describe_intervals()
        for comparison in make_report(name).comparisons
        if len(comparison.real) >= large
        and not comparison.passes
        # These are mixtures with a 1 s gap at a quantile, so the measurement's sampling error
        # exceeds the tolerance. The link of the returned master is judged from its restart.
        and not comparison.column.endswith(("_odown", "_convert", "old_link_up"))
    ]
    assert not off, "\n".join(off)


@pytest.mark.parametrize(
    ("name", "column"),
    [
        ("C1", "ret_lost"),
        ("C4", "w_acked_after_fault"),
        pytest.param("C6, 3 s", "w_acked_after_fault", marks=pytest.mark.slow),
        pytest.param("C6, 6 s", "lost_after_fault", marks=pytest.mark.slow),
        pytest.param("C7", "lost_after_fault", marks=pytest.mark.slow),
    ],
)
def test_lost_writes_match_the_measurement(name: str, column: str) -> None:
    """If this fails, the loss from a split brain or a restarted master is off by over 3 %."""
    (comparison,) = (row for row in make_report(name).comparisons if row.column == column)
    assert comparison.passes, comparison.describe_intervals()
