"""Designs with several data stores: each fault is simulated only in the states that it touches."""

import numpy as np
import pytest

import sengu
from sengu.experiments.estimate import size_limit
from sengu.experiments.estimate.annual import batches
from sengu.experiments.estimate.annual.batches import forget_outcomes
from sengu.experiments.estimate.annual.incidents import Incident
from sengu.experiments.spec.parts import DesignParts
from tests.experiments.estimate.annual.small_cases import estimate, fault, profile


def stores(count, **sentinel):
    """Return Redis pairs whose masters move to the west once, and stay there."""
    names = [f"s{number}" for number in range(count)]
    sites = {f"{name}{side}": site for name in names for side, site in ("ae", "bw")}
    options = {"down-after-milliseconds": "5s", **sentinel}
    return {
        "hosts": sites | {"web": "n"},
        "redis": {name: [f"{name}a", f"{name}b"] for name in names},
        "sentinel": {
            name: {"processes": [f"{name}a", f"{name}b", f"{name}b"], **options} for name in names
        },
        "applications": {"site": {"instances": ["web"], "stores": names}},
    }


def share_before(rate_per_year):
    """Return the share of a service life before the first event of a Poisson process."""
    return (1 - np.exp(-10 * rate_per_year)) / (10 * rate_per_year)


def crashes(count, sides="ab"):
    return fault("down", [f"s{n}{side}" for n in range(count) for side in sides], "2y", "2h")


@pytest.mark.parametrize("count", [2, 8])
def test_independent_stores_add_up(count) -> None:
    """Six stores would have too many joint states, and get a few noisy years."""
    year = estimate(stores(count), profile(crash=crashes(count)), rough=True)
    assert not year.fallback
    each_s = 0.5 * (7200 + 120) * (1 - share_before(0.5))
    assert year.mean_of("total_downtime_s") == pytest.approx(count * each_s, rel=0.02)
    assert year.sample_size < 25 * count + 32
    assert np.mean(year.distribution.totals()) == pytest.approx(count * each_s, rel=0.02)


@pytest.mark.parametrize("count", [2, pytest.param(6, marks=pytest.mark.slow)])
def test_a_site_fault_costs_the_union_over_the_stores(count) -> None:
    """Users wait once if any master is at the lost site, and not once for each store."""
    moves = fault("down", [f"s{n}a" for n in range(count)], "20y", "5min")
    year = estimate(stores(count), profile(move=moves, loss=fault("down", ["w"], "1y", "2h")))
    exact_s = 7320 * (1 - share_before(count / 20))
    interval = year.intervals_by_cause("total_downtime_s")["loss"]
    assert interval.estimate == pytest.approx(exact_s, rel=0.05)
    assert interval.low < exact_s < interval.high


def test_one_partition_moves_all_masters_together() -> None:
    """Independent stores would be in the west far more often than stores that move together."""
    faults = profile(
        move=fault("isolate", ["e"], "20y", "5min"), loss=fault("down", ["w"], "1y", "2h")
    )
    year = estimate(stores(3), faults)
    assert year.downtime_by_cause["loss"] == pytest.approx(7320 * (1 - share_before(0.05)), 0.08)
    assert len(year.placements) == 2
    missed = year.distribution.exceedance(3600).estimate
    assert missed == pytest.approx((1 - share_before(0.05)) * (1 - np.exp(-1)), rel=0.12)


def test_a_change_simulates_only_the_store_that_it_touches(monkeypatch) -> None:
    """Each candidate fix would cost as much as the estimate of the whole design."""
    rates = profile(crash=fault("kill", "stores", "2y"))
    changed = stores(3)
    changed["sentinel"]["s1"]["down-after-milliseconds"] = "20s"
    alone = estimate(changed, rates, rough=True)
    forget_outcomes()
    estimate(stores(3), rates, rough=True)
    simulated: list[Incident] = []
    simulate = batches.simulate
    monkeypatch.setattr(batches, "simulate", lambda item: simulated.append(item) or simulate(item))
    assert estimate(changed, rates, rough=True).interval_of(
        "total_downtime_s"
    ) == alone.interval_of("total_downtime_s")
    designs = {incident.setup.design.stores for incident in simulated}
    assert ("s1",) in designs
    assert not designs & {("s0",), ("s2",)}


def test_the_order_of_results_does_not_matter() -> None:
    """The figures would depend on which worker finishes first."""
    faults = profile(crash=crashes(2), loss=fault("isolate", "sites", "1y", "2h"))

    def backwards(work, tasks):
        return reversed([*map(work, reversed(tasks))])

    intervals = []
    for map_over in (map, backwards):
        forget_outcomes()
        year = estimate(stores(2), faults, rough=True, map_over=map_over)
        intervals.append(year.interval_of("total_downtime_s"))
    assert intervals[0] == intervals[1]


def test_a_profile_may_name_a_host_that_a_smaller_design_lacks() -> None:
    """Such a profile would be refused for a target that the design does have."""
    design = sengu.Design.of(stores(2)).spec
    assert "s1a" not in DesignParts(design).design_of("s0").hosts
    year = estimate(stores(2), profile(crash=crashes(2, "a")), rough=True)
    assert year.mean_of("failovers_true") == pytest.approx(2 * 0.5 * share_before(0.5), rel=0.01)


@pytest.mark.usefixtures("few_trials")
def test_a_stored_study_has_the_same_figures(tmp_path) -> None:
    """The parts and joint states of a table would be lost when it is read again."""
    faults = profile(crash=crashes(2), loss=fault("isolate", "sites", "1y", "2h"))
    saved = sengu.run(stores(2), faults, out=tmp_path / "study", workers=1)
    assert sengu.open_study(tmp_path / "study").frame.equals(saved.frame)


def test_many_small_stores_are_estimated() -> None:
    """A design that takes seconds would be refused for the mere number of its stores."""
    names = [f"s{number}" for number in range(51)]
    design = {
        "hosts": dict.fromkeys([*names, "web"], "east"),
        "redis": {f"{name}-store": [name] for name in names},
        "applications": {"site": ["web"]},
    }
    year = estimate(design, profile(crash=fault("down", names, "10y", "1h")), rough=True)
    assert not year.fallback
    assert year.mean_of("total_downtime_s") == pytest.approx(5.1 * (3600 + 120), rel=0.03)


def test_a_design_past_the_limit_is_refused_before_any_work(tmp_path, monkeypatch) -> None:
    """It would simulate a hundred years first, and leave a study that cannot be resumed."""
    monkeypatch.setattr(size_limit, "MAX_CONNECTIONS", 1)
    with pytest.raises(sengu.SenguError, match="has 2 client connections"):
        sengu.run(stores(2), profile(crash=crashes(2)), out=tmp_path / "study", workers=1)
    assert not (tmp_path / "study").exists()
