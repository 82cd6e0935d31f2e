"""The order of host names changes no annual figure."""

from dataclasses import replace

import pytest

from sengu.experiments.annual.estimator import summarise_table
from tests.experiments.annual.small_cases import estimate, fault, profile

CRASHES = profile(crash=fault("down", "hosts", "900d", "1h"))


def shop(*instances):
    return {
        "hosts": {"api": "dc1", "db": "dc1", "web": "dc1"},
        "redis": {"cache": ["db"]},
        "applications": {"shop": {"instances": list(instances), "stores": ["cache"]}},
    }


@pytest.mark.parametrize("instances", [("web", "api"), ("api", "web")])
def test_interchangeable_hosts_may_be_listed_in_any_order(instances) -> None:
    """If this fails, `[web, api]` beside `db` crashes the estimate, or falsifies the bad year."""
    year = estimate(shop(*instances), CRASHES)
    # The 95th percentile of a Poisson count with a mean of 0.41 is 2.
    assert year.distribution.quantile(0.95).estimate == pytest.approx(2 * 3600, rel=0.05)


def test_the_cells_of_a_stored_table_may_be_in_any_order() -> None:
    """If this fails, a study that was stored with unsorted cells opens with a wrong bad year."""
    drawn = estimate(shop("web", "api"), CRASHES).distribution
    table = drawn.model.table
    unsorted = replace(table, cells=table.cells[::-1])
    reopened = summarise_table(unsorted, drawn.model.sources, seed=0).distribution
    assert reopened.totals() == pytest.approx(drawn.totals())
