"""The intervals of percentiles, against compound Poisson distributions that are known exactly."""

import numpy as np
import pytest
from scipy.optimize import brentq
from scipy.stats import gamma, poisson

from sengu.experiments.estimate.annual.distribution import DrawnYears
from sengu.experiments.estimate.annual.harm import DOWN, harm_names
from sengu.experiments.estimate.annual.model import AnnualModel
from sengu.experiments.estimate.annual.sources import IncidentSource
from sengu.experiments.estimate.annual.table import CellSample, IncidentTable, OverlapSample

WIDTH = len(harm_names(()))


def to_harms(outages_s):
    harms = np.zeros((len(outages_s), WIDTH))
    harms[:, DOWN] = outages_s
    return harms


def draw_years(*faults, seed=0):
    """Each fault is its rate a year, its sample of outages, and an outage that may be missing."""
    sources = []
    cells = []
    for number, (per_year, outages_s, missed_s) in enumerate(faults):
        size = len(outages_s)
        sources.append(IncidentSource(f"fault{number}", "a", per_year, False))
        cell = CellSample(
            state=0,
            source=number,
            key=(f"{seed}/{number}",),
            indices=np.arange(size),
            ratios=np.ones(size),
            harms=to_harms(outages_s),
            targets=np.zeros(size, np.int64),
            hidden_harms=to_harms([missed_s, 0]),
            hidden_counts=np.array([1.0, 0.0]),
        )
        cells.append(cell)

    table = IncidentTable(
        stores=(),
        masters=((),),
        representatives=tuple(range(len(faults))),
        cells=tuple(cells),
        overlaps=OverlapSample.of([], [], [], WIDTH),
        size=sum(cell.size for cell in cells),
    )
    return DrawnYears(AnnualModel(table, sources), seed, rough=True)


def solve_quantile(p, per_year, mean_s):
    """A sum of n exponential outages has a gamma distribution."""
    counts = np.arange(1, 100)

    def excess(amount_s):
        return poisson.pmf(counts, per_year) @ gamma.sf(amount_s, counts, scale=mean_s) - (1 - p)

    return brentq(excess, 0, 100 * mean_s)


@pytest.mark.parametrize(("p", "per_year"), [(0.5, 3), (0.95, 0.3), (0.95, 3), (0.99, 1)])
def test_the_interval_covers_the_exact_percentile(p, per_year) -> None:
    """The interval of a typical or a bad year would be too narrow, or uselessly wide."""
    exact_s = solve_quantile(p, per_year, mean_s=60)
    intervals = []
    for seed in range(100):
        outages_s = np.random.default_rng(seed).exponential(60, size=100)
        years = draw_years((per_year, outages_s, outages_s.max()), seed=seed)
        intervals.append(years.quantile(p))

    # With a coverage of 95 %, fewer than 90 of 100 have a probability of 1 %.
    assert sum(interval.low <= exact_s <= interval.high for interval in intervals) >= 90
    assert np.median([interval.high / interval.low for interval in intervals]) < 2


@pytest.mark.slow
@pytest.mark.parametrize("per_year", [1, 5])
def test_the_99th_percentile_has_its_nominal_coverage(per_year) -> None:
    """A sample that happens to lack long outages would put the upper bound too low."""
    exact_s = solve_quantile(0.99, per_year, mean_s=60)
    misses = 0
    for seed in range(200):
        outages_s = np.random.default_rng(seed).exponential(60, size=100)
        years = draw_years((per_year, outages_s, outages_s.max()), seed=seed)
        interval = years.quantile(0.99)
        misses += not interval.low <= exact_s <= interval.high
    assert misses <= 0.05 * 200


def test_a_rare_disaster_is_not_the_bound_of_a_bad_year() -> None:
    """Doubt about outages of a minute would raise the bound to the worst of all drawn years."""
    years = draw_years((1, np.linspace(5, 15, 20), 60), (0.001, [400_000] * 4, 0))
    bad_year = years.quantile(0.95)
    assert bad_year.low < bad_year.estimate < bad_year.high < 120
    assert years.exceedance(bad_year.high).high <= 0.05
    assert years.exceedance(0.98 * bad_year.high).high > 0.05
    assert years.exceedance(0.98 * bad_year.low).low > 0.05


@pytest.mark.parametrize(("per_year", "high_s"), [(1, 60), (0.01, 0)])
def test_a_missed_outage_is_the_bound_if_it_may_be_frequent(per_year, high_s) -> None:
    """A small sample without an outage would prove that a bad year has none."""
    bad_year = draw_years((per_year, [0] * 10, 60)).quantile(0.95)
    assert (bad_year.low, bad_year.estimate, bad_year.high) == (0, 0, high_s)
