"""The rules of dominance between designs, on made-up estimates."""

from dataclasses import replace
from types import SimpleNamespace

import pytest

from sengu.experiments.estimate.decisions.dominance import Evidence, Shortfall
from sengu.experiments.results.metrics import DOWNTIME, SPLIT_BRAIN, SPLIT_BRAIN_RISK, WRITES_LOST
from sengu.experiments.results.statistics.decision import CONFIDENCE
from sengu.experiments.results.statistics.interval import Interval

NOISY_WRITES = {WRITES_LOST: {"low": -500, "high": 500}}


def evidence_of(means, overrides=None, decided=None):
    """Compare the designs a, b, ...; a difference is exact, unless its fields are overridden."""
    overrides = overrides or {}

    def estimate(point, metric):
        mean = means[metric][point]
        return Interval(mean, mean, mean, "", 100, 100)

    def difference(metric, first, second, confidence):
        gap = means[metric][first] - means[metric][second]
        exact = Interval(gap, gap, gap, "", 100, 100, confidence=confidence)
        return replace(exact, **overrides.get(metric, {}))

    estimates = SimpleNamespace(estimate=estimate, difference=difference)
    count = max(map(len, means.values()))
    points = {name: index for index, name in enumerate("abc"[:count])}
    return Evidence(estimates, points, list(means), decided)


@pytest.mark.parametrize(
    ("writes_lost", "overrides", "dominating", "leading"),
    [
        ([100, 100], {}, ["a"], ["a"]),
        ([100, 99], {}, ["a"], ["a"]),
        ([100, 50], {}, [], ["a", "b"]),
        ([100, 50], NOISY_WRITES, [], ["a"]),
        ([100, 99], NOISY_WRITES, ["a"], ["a"]),
        ([50, 100], NOISY_WRITES, ["a"], ["a"]),
    ],
)
def test_a_large_advantage_prevents_dominance(writes_lost, overrides, dominating, leading):
    """A design with less downtime would win although it may lose many more writes."""
    evidence = evidence_of({DOWNTIME: [5, 20], WRITES_LOST: writes_lost}, overrides)
    assert evidence.list_dominating("a") == []
    assert evidence.list_dominating("b") == dominating
    assert evidence.list_leading(["a", "b"]) == leading


@pytest.mark.parametrize(("lower", "is_clear"), [(95.1, False), (95, False), (94.9, True)])
def test_a_large_gain_exceeds_a_twentieth_of_the_higher_mean(lower, is_clear):
    """A gain of 4.9 % would decide, because it is over 5 % of the lower mean."""
    evidence = evidence_of({DOWNTIME: [lower, 100]})
    assert evidence.better["a", "b"] == (DOWNTIME,)
    assert bool(evidence.clear["a", "b"]) == bool(evidence.list_dominating("b")) == is_clear


@pytest.mark.parametrize(
    ("split_brain_s", "other_means", "overrides", "is_decisive"),
    [
        (60, {}, {}, False),
        (61, {}, {}, True),
        (120, {DOWNTIME: [7, 5]}, {}, False),
        (121, {DOWNTIME: [7, 5]}, {}, True),
        (61, {DOWNTIME: [5, 7]}, {}, True),
        (10, {WRITES_LOST: [50, 100]}, {}, True),
        (10, {WRITES_LOST: [50, 100]}, NOISY_WRITES, False),
        (10, {WRITES_LOST: [99, 100]}, {}, False),
        (10, {WRITES_LOST: [99, 100], SPLIT_BRAIN_RISK: [0, 0.1]}, {}, True),
    ],
)
def test_split_brain_decides_if_long_or_harmful(split_brain_s, other_means, overrides, is_decisive):
    """Some harmless seconds with two masters would outweigh minutes of downtime."""
    evidence = evidence_of({SPLIT_BRAIN: [0, split_brain_s], **other_means}, overrides)
    assert SPLIT_BRAIN in evidence.clear["a", "b"]
    assert (SPLIT_BRAIN in evidence.decisive["a", "b"]) == is_decisive


def test_the_decided_metric_alone_counts():
    """`--decide` would ignore a small difference, or be overruled by another metric."""
    evidence = evidence_of({DOWNTIME: [99, 100], WRITES_LOST: [100, 0]}, decided=DOWNTIME)
    assert evidence.list_dominating("b") == ["a"]
    assert evidence.list_leading(["a", "b"]) == ["a"]
    assert evidence.clear["a", "b"] == (DOWNTIME,)
    assert evidence.gains["a", "b"][DOWNTIME].confidence == CONFIDENCE


@pytest.mark.parametrize(
    ("difference", "is_undecided"),
    [
        ({}, False),
        ({"low": -2, "high": 2}, False),
        ({"low": -4.9, "high": 4.9}, True),
        ({"low": None, "high": None}, True),
        ({"low": None, "high": None, "p_any_high": 0.03}, False),
        ({"low": None, "high": None, "p_any_high": 0.03, "needed": 500}, True),
    ],
)
def test_a_metric_is_undecided_if_it_may_differ_much(difference, is_undecided):
    """Designs would be called equal although the interval allows a large difference."""
    evidence = evidence_of({DOWNTIME: [90, 100]}, {DOWNTIME: difference})
    assert bool(evidence.list_undecided_metrics(["a", "b"])) == is_undecided


@pytest.mark.parametrize(
    ("decided", "shortfall"),
    [
        (None, Shortfall(900, WRITES_LOST.name, "year")),
        (DOWNTIME, Shortfall(300, DOWNTIME.name, "year")),
        (SPLIT_BRAIN, None),
    ],
)
def test_the_shortfall_is_the_largest_that_counts(decided, shortfall):
    """The suggested number of years would still be too small."""
    means = {metric: [1, 2] for metric in (DOWNTIME, SPLIT_BRAIN, WRITES_LOST)}
    overrides = {DOWNTIME: {"needed": 300}, WRITES_LOST: {"needed": 900}}
    assert evidence_of(means, overrides, decided).find_shortfall() == shortfall
