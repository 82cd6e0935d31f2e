"""Downtime intervals that include the uncertainty of the failure rates."""

import io
import json
from dataclasses import replace

import pytest
from rich.console import Console

import sengu
from sengu.experiments.cli import main
from sengu.experiments.results.statistics.interval import Interval
from sengu.experiments.results.statistics.unknown_rates import (
    RateUncertainty,
    UndersampledCause,
    add_rate_uncertainty,
    add_rate_uncertainty_to_difference,
    rate_bounds,
)
from sengu.experiments.results.summary import DesignSummary
from sengu.experiments.study.rare_causes import add_uncertainty_ranges
from sengu.experiments.text.estimates.summary_table import render_summary
from sengu.sim.distributions import Counted, Ranged

YEAR_S = 365.25 * 86_400
FEW = Counted.from_event_count(2, 8)
MANY = Counted.from_event_count(20_000, 80_000)


def minutes(estimate: float, apart: float = 0.05) -> Interval:
    """Return a precise mean."""
    return Interval(estimate, estimate * (1 - apart), estimate * (1 + apart), "toy", 100, 400)


def test_rate_bounds_follow_from_their_counts() -> None:
    """If this fails, a counted rate would get too narrow or too wide an interval."""
    # Jeffreys' interval of 2 events: half the chi-squared quantiles with 5 degrees of freedom.
    assert rate_bounds(FEW) == pytest.approx((0.8312 / 2 / 8, 12.8325 / 2 / 8), rel=1e-3)
    guess = Ranged(2 * YEAR_S, YEAR_S, 9 * YEAR_S)
    assert rate_bounds(guess) == pytest.approx((1 / 9, 1.0), rel=1e-3)


def test_with_exact_rates_only_the_sampling_error_remains() -> None:
    """If this fails, well-measured rates would still widen the interval."""
    mean = minutes(4)
    interval = add_rate_uncertainty(mean, {"cut": mean}, RateUncertainty({"cut": MANY}))
    assert (interval.low, interval.high) == pytest.approx((mean.low, mean.high), rel=0.02)


def test_the_interval_allows_for_undersampled_causes() -> None:
    """If this fails, a zone that fails once in forty years would cost nothing after ten
    good ones.
    """
    mean = minutes(4)
    unmet = UndersampledCause("zone", 20.0, 1)
    high = add_rate_uncertainty(mean, {"cut": mean}, RateUncertainty({"cut": MANY}, (unmet,))).high
    assert high is not None and 15 < high < 25


def test_designs_are_compared_under_the_same_rates() -> None:
    """If this fails, shared rate uncertainty would hide that one design is always better."""
    worse, better = minutes(8), minutes(4)
    unknown = RateUncertainty({"cut": FEW})
    apart = add_rate_uncertainty_to_difference(
        minutes(4), ({"cut": worse}, {"cut": better}), (unknown, unknown)
    )
    range_of_worse = add_rate_uncertainty(worse, {"cut": worse}, unknown)
    assert apart.is_significant
    assert range_of_worse.low is not None and range_of_worse.low < better.estimate


def make_summary(numbers: dict[str, Interval], parts: dict[str, Interval]) -> DesignSummary:
    """Return 100 years of a design whose users are served during every split brain."""
    numbers = {**numbers, "class_down_min_per_year": numbers["downtime_min_per_year"]}
    summary = DesignSummary("a", "p", 100, 0, 100.0, "year", 400, numbers, parts)
    return replace(summary, downtime_by_cause=parts)


@pytest.mark.parametrize(
    ("apart", "narrowed"),
    [
        (0.05, "comes from the rate of cut."),
        (0.95, "is sampling error."),
    ],
)
def test_the_text_names_the_main_uncertainty(apart: float, narrowed: str) -> None:
    """If this fails, users would simulate for hours when only measuring a rate would help."""
    parts = {"cut": minutes(4, apart), "crash": minutes(0.1)}
    numbers = {"downtime_min_per_year": minutes(4.1, apart)}
    summary = make_summary(numbers, parts)
    known = Counted.from_event_count(8, 8) if apart > 0.5 else FEW
    text = add_uncertainty_ranges(summary, RateUncertainty({"cut": known, "crash": FEW})).range_told
    assert text.startswith("With uncertain rates, the downtime of a is 4.1 min a year (")
    assert text.endswith(narrowed)


@pytest.mark.parametrize("harm", ["split_brain_s_per_year", "writes_lost_per_year"])
def test_other_metrics_include_rate_uncertainty(harm: str) -> None:
    """If this fails, lost writes and split brain would look precise although their rate
    is unknown.
    """
    split = minutes(20)
    numbers = {"downtime_min_per_year": minutes(4), harm: split}
    summary = replace(
        make_summary(numbers, {"cut": minutes(4)}), harm_by_cause={harm: {"cut": split}}
    )
    # An undersampled cause is assumed to cost downtime, but not to lose writes.
    ranged = add_uncertainty_ranges(
        summary, RateUncertainty({"cut": FEW}, (UndersampledCause("zone", 500.0, 1),))
    )
    downtime, interval = (ranged.rate_range(name) for name in numbers)
    assert interval is not None and interval.low is not None and interval.high is not None
    assert interval.low < 10 and 40 < interval.high < 80
    assert downtime is not None and downtime.high is not None and downtime.high > 100


def test_the_table_is_consistent_about_the_downtime() -> None:
    """If this fails, the table would say "too few years" next to a mean of the same downtime."""
    few = replace(minutes(4), needed=300)
    numbers = {
        "availability_nines": few,
        "downtime_min_per_year": few,
        "pages_per_year": minutes(2),
    }
    plain = make_summary(numbers, {"cut": minutes(4)})
    assert [plain.in_table(name) for name in numbers] == [*numbers.values()]
    ranged = add_uncertainty_ranges(
        plain, RateUncertainty({"cut": FEW}, (UndersampledCause("zone", 500.0, 1),))
    )
    for summary, has_range in ((plain, False), (ranged, True)):
        out = io.StringIO()
        Console(file=out, width=100).print(render_summary([summary]))
        assert ("too few years (" in out.getvalue()) != has_range
        assert ("downtime, uncertain rates" in out.getvalue()) == has_range
        assert "pages/year" in out.getvalue()


def test_only_a_profile_with_counts_adds_json_keys(
    capsys: pytest.CaptureFixture[str],
) -> None:
    """If this fails, the JSON of existing profiles would gain new keys."""
    few = ["run", "sentinel-2-hosts", "--years", "2", "--workers", "1", "--json", "--profile"]
    assert main([*few, "evidence-2026"]) == 0
    (ranged,) = json.loads(capsys.readouterr().out)["points"]
    assert main([*few, "clean-lab"]) == 0
    (plain,) = json.loads(capsys.readouterr().out)["points"]
    more = {*ranged["metrics"]["downtime_min_per_year"]} - {
        *plain["metrics"]["downtime_min_per_year"]
    }
    assert more >= {"rates_low", "rates_high"}
    assert ranged["metrics"].keys() == plain["metrics"].keys()


@pytest.mark.slow
def test_the_python_api_reports_the_same_range() -> None:
    """If this fails, a notebook would show less than the terminal."""
    results = sengu.run(["sentinel-2-hosts", "sentinel-3-hosts"], "evidence-2026", years=3)
    summary = results.summary().of("sentinel-2-hosts")
    bounds = "7.3 to 368 min"
    assert bounds in results.summary().of("sentinel-3-hosts").range_told
    assert f"with uncertain rates 1.9 to 184 min {bounds}" in " ".join(str(results).split())
    interval = summary.estimate("class_down_min_per_year")
    assert interval is not None and interval.needed is None
    (ranking, *_) = results.compare()._rankings
    assert ranking.standings[0].value.needed is None
