"""The names and the order of hosts change annual figures only by sampling error."""

from dataclasses import replace

import pytest

from sengu.experiments.estimate.annual.estimator import summarise_table
from tests.experiments.estimate.annual.small_cases import estimate, fault, profile
from tests.support.generated_designs import scramble_hosts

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


def list_figures(design):
    rates = profile(
        crash=fault("down", "hosts", "2y", {"law": "exponential", "mean": "1h"}),
        link=fault("cut", "site-paths", "2y", "10min"),
    )
    year = estimate(design, rates, rough=True)
    means = map(year.interval_of, ("total_downtime_s", "split_brain_s", "writes_lost"))
    return [*means, year.risk(), year.distribution.quantile(0.95)]


@pytest.mark.parametrize("seed", range(3))
def test_other_names_in_another_order_give_the_same_figures(seed) -> None:
    """If this fails, a mean, the risk or the bad year depends on what the hosts are called."""
    webs = ["w1", "w2", "w3"]
    design = {
        "hosts": {"a": "east", "b": "west"} | dict.fromkeys(webs, "east"),
        "redis": {"db": {"master": "a", "replicas": ["b"]}},
        "sentinel": {"db": {"processes": ["a", "b", "b"]}},
        "applications": {"shop": {"instances": webs, "stores": ["db"]}},
    }
    renamed = scramble_hosts(design, seed)
    assert renamed["hosts"].keys() != design["hosts"].keys()
    for expected, actual in zip(list_figures(design), list_figures(renamed), strict=True):
        assert actual.low <= expected.high and expected.low <= actual.high
        assert actual.estimate == pytest.approx(expected.estimate, rel=0.35)


def test_the_cells_of_a_stored_table_may_be_in_any_order() -> None:
    """If this fails, a study that was stored with unsorted cells opens with a wrong bad year."""
    drawn = estimate(shop("web", "api"), CRASHES).distribution
    table = drawn.model.table
    unsorted = replace(table, cells=table.cells[::-1])
    reopened = summarise_table(unsorted, drawn.model.sources, seed=0).distribution
    assert reopened.totals() == pytest.approx(drawn.totals())
