"""The range of the downtime: what people read, with how often things may fail."""

from __future__ import annotations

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
    difference_with_unknown_rates,
    rate_bounds,
    with_unknown_rates,
)
from sengu.experiments.results.summary import DesignSummary
from sengu.experiments.results.summary_table import render_summary
from sengu.experiments.study.rare_causes import with_ranges
from sengu.sim.distributions import Counted, Ranged

YEAR_S = 365.25 * 86_400
FEW = Counted.in_years(2, 8)
MANY = Counted.in_years(20_000, 80_000)


def minutes(estimate: float, apart: float = 0.05) -> Interval:
    """A mean that the years know well."""
    return Interval(estimate, estimate * (1 - apart), estimate * (1 + apart), "toy", 100, 400)


def test_rates_have_the_bounds_that_their_counts_allow() -> None:
    """A count would be taken for surer, or less sure, than it is."""
    # Jeffreys' interval of 2 events: half the chi-squared quantiles with 5 degrees of freedom.
    assert rate_bounds(FEW) == pytest.approx((0.8312 / 2 / 8, 12.8325 / 2 / 8), rel=1e-3)
    guess = Ranged(2 * YEAR_S, YEAR_S, 9 * YEAR_S)
    assert rate_bounds(guess) == pytest.approx((1 / 9, 1.0), rel=1e-3)


def test_with_sure_rates_the_range_is_that_of_the_years() -> None:
    """Whoever has counted well would be told of doubts that nobody has."""
    mean = minutes(4)
    found = with_unknown_rates(mean, {"cut": mean}, RateUncertainty({"cut": MANY}))
    assert (found.low, found.high) == pytest.approx((mean.low, mean.high), rel=0.02)


def test_what_the_years_have_hardly_met_is_in_the_range() -> None:
    """A zone that fails once in forty years would cost nothing after ten good ones."""
    mean = minutes(4)
    unmet = UndersampledCause("zone", 20.0, 1)
    high = with_unknown_rates(mean, {"cut": mean}, RateUncertainty({"cut": MANY}, (unmet,))).high
    assert high is not None and 15 < high < 25


def test_designs_are_compared_under_the_same_rates() -> None:
    """Each could be down eight times as long, and still one is always the better."""
    worse, better = minutes(8), minutes(4)
    unknown = RateUncertainty({"cut": FEW})
    apart = difference_with_unknown_rates(
        minutes(4), ({"cut": worse}, {"cut": better}), (unknown, unknown)
    )
    range_of_worse = with_unknown_rates(worse, {"cut": worse}, unknown)
    assert apart.is_significant
    assert range_of_worse.low is not None and range_of_worse.low < better.estimate


def summary_of(numbers: dict[str, Interval], parts: dict[str, Interval]) -> DesignSummary:
    """100 years of a design whose users are served during every split brain."""
    numbers = {**numbers, "downtime_minutes_per_year": numbers["unserved_minutes_per_year"]}
    summary = DesignSummary("a", "p", 100, 0, 100.0, "year", 400, numbers, parts)
    return replace(summary, unserved_minutes_by_cause=parts)


@pytest.mark.parametrize(
    ("apart", "narrowed"),
    [
        (0.05, "comes from the rate of cut."),
        (0.95, "is sampling error."),
    ],
)
def test_readers_are_told_what_would_narrow_it(apart: float, narrowed: str) -> None:
    """They would simulate for hours to know what only a count can tell."""
    parts = {"cut": minutes(4, apart), "crash": minutes(0.1)}
    numbers = {"unserved_minutes_per_year": minutes(4.1, apart)}
    summary = summary_of(numbers, parts)
    known = Counted.in_years(8, 8) if apart > 0.5 else FEW
    told = with_ranges(summary, RateUncertainty({"cut": known, "crash": FEW})).range_told
    assert told.startswith("With uncertain rates, the downtime of a is 4.1 min a year (")
    assert told.endswith(narrowed)


@pytest.mark.parametrize("harm", ["split_brain_s_per_year", "writes_lost_per_year"])
def test_what_is_lost_is_as_unsure_as_the_downtime(harm: str) -> None:
    """A design would seem to lose at most 21 writes a year, where nobody knows how often."""
    split = minutes(20)
    numbers = {"unserved_minutes_per_year": minutes(4), harm: split}
    summary = replace(
        summary_of(numbers, {"cut": minutes(4)}), harm_by_cause={harm: {"cut": split}}
    )
    # What the years have hardly met costs downtime: nobody knows that it loses writes.
    told = with_ranges(
        summary, RateUncertainty({"cut": FEW}, (UndersampledCause("zone", 500.0, 1),))
    )
    downtime, found = (told.rate_range(name) for name in numbers)
    assert found is not None and found.low is not None and found.high is not None
    assert found.low < 10 and 40 < found.high < 80
    assert downtime is not None and downtime.high is not None and downtime.high > 100


def test_a_table_says_one_thing_of_the_downtime() -> None:
    """ "Too few years to say" would stand above a mean of the same minutes."""
    few = replace(minutes(4), needed=300)
    numbers = {"nines": few, "unserved_minutes_per_year": few, "pages_per_year": minutes(2)}
    plain = summary_of(numbers, {"cut": minutes(4)})
    assert [plain.in_table(name) for name in numbers] == [*numbers.values()]
    told = with_ranges(plain, RateUncertainty({"cut": FEW}, (UndersampledCause("zone", 500.0, 1),)))
    for one, unsure in ((plain, False), (told, True)):
        out = io.StringIO()
        Console(file=out, width=100).print(render_summary([one]))
        assert ("too few years (" in out.getvalue()) != unsure
        assert ("downtime, uncertain rates" in out.getvalue()) == unsure
        assert "pages/year" in out.getvalue()


def test_only_a_profile_with_counts_changes_what_is_printed(
    capsys: pytest.CaptureFixture[str],
) -> None:
    """Readers of JSON would find other keys for the profiles that they have always had."""
    few = ["run", "sentinel-2-hosts", "--years", "2", "--workers", "1", "--json", "--profile"]
    assert main([*few, "evidence-2026"]) == 0
    (ranged,) = json.loads(capsys.readouterr().out)["summaries"]
    assert main([*few, "clean-lab"]) == 0
    (plain,) = json.loads(capsys.readouterr().out)["summaries"]
    assert {*ranged} - {*plain} == {*("unknown", "least_known", "range_told", "harm_by_cause")}
    more = {*ranged["numbers"]} - {*plain["numbers"]}
    assert "downtime_minutes_per_year_with_unknown_rates" in more
    assert all(name.endswith("_with_unknown_rates") for name in more)


@pytest.mark.slow
def test_the_same_range_is_in_python() -> None:
    """A notebook would show less than the terminal."""
    results = sengu.run(["sentinel-2-hosts", "sentinel-3-hosts"], "evidence-2026", years=3)
    summary = results.summary().of("sentinel-2-hosts")
    assert summary.range_told in " ".join(str(results).split())
    found = summary.estimate("downtime_minutes_per_year")
    assert found is not None and found.needed is None
    (ranking, *_) = results.compare().rankings
    assert ranking.standings[0].value.needed is None
