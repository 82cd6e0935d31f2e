"""The quick annual estimate of a changed design."""

from types import SimpleNamespace

import pytest

from sengu.experiments.assessment.differences import year_cache
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.estimate.annual.harm import LONG
from tests.support.made_up_trials import TWO
from tests.support.single_faults import year_with

GUARD = ("redis.shop.min-replicas-to-write=1",)


@pytest.mark.parametrize(
    ("estimate", "high", "samples_on"),
    [(0.0, 0.39, True), (0.0, 0.02, False), (0.16, 0.39, False)],
    ids=["a wide bound", "a narrow bound", "a risk that was seen"],
)
def test_the_final_estimate_samples_on_while_its_bound_says_little(
    estimate, high, samples_on, monkeypatch
):
    """A plan that ends all split brains would read "none seen (at most 39 %)"."""

    def estimate_year(*_, min_levels, **__):
        risk = SimpleNamespace(estimate=estimate, high=high, needed=None)
        return SimpleNamespace(risk=lambda: risk, has_own_precision=len(min_levels) <= LONG)

    monkeypatch.setattr(year_cache, "estimate_year", estimate_year)
    years = FixEvaluator(TWO, map).years
    years.reuse_baseline(year_with(total_downtime_s=600))

    assert years.confirm_final(GUARD).after.has_own_precision == samples_on
    assert not years.confirm(GUARD).after.has_own_precision
