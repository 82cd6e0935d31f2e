"""The interval of a cause, once its late effects are attributed to it."""

from sengu.experiments.results.statistics.interval import Interval
from sengu.experiments.results.summary import _keep_upper_bound


def make_interval(estimate, low, high):
    return Interval(estimate=estimate, low=low, high=high, method="test", n=8, events=3)


def test_a_cause_with_only_late_effects_has_been_seen():
    """A table would say "none seen" for a cause that did harm."""
    attributed = make_interval(0.8, 0.4, 1.2)
    assert _keep_upper_bound(attributed, own=make_interval(0.0, 0.0, 2700.0)) == attributed


def test_a_seen_cause_keeps_its_upper_bound():
    """A second more of downtime would halve the bound of a rare cause."""
    kept = _keep_upper_bound(make_interval(26.8, 0.0, 198.0), own=make_interval(26.7, 0.7, 383.0))
    assert (kept.estimate, kept.high) == (26.8, 383.0)
