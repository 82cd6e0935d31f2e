"""The title and the charts of the review page show what the annual estimates say."""

from itertools import combinations
from types import SimpleNamespace
from typing import Any

import numpy as np
import pytest

from sengu.experiments.commands.review import charts, design_table
from sengu.experiments.commands.review.annual_figures import HeadlineNumber
from sengu.experiments.commands.run.promises import Promises
from sengu.experiments.estimate.analysis.promise import Broken, Promise
from sengu.experiments.results.metrics import DOWNTIME, WRITES_LOST
from sengu.experiments.results.statistics.interval import Interval
from sengu.experiments.scorecard.annual_rows import build_slo_row


def make_year(total_downtime_s: float, risk: float = 0.0, lost: float = 0.0) -> Any:
    """Return an estimate whose annual downtime is exponential with this mean."""

    def estimate(value: float) -> Interval:
        return Interval(value, 0.9 * value, 1.1 * value, "given", 1, 1)

    totals = -total_downtime_s * np.log(np.linspace(0.00005, 1, 10_000))
    return SimpleNamespace(
        interval_of=lambda harm: estimate({DOWNTIME: total_downtime_s, WRITES_LOST: lost}[harm]),
        risk=lambda long_s: estimate(risk),
        distribution=SimpleNamespace(
            totals=lambda: totals, quantile=lambda p: estimate(float(np.quantile(totals, p)))
        ),
    )


def test_the_curve_is_where_its_axes_say() -> None:
    """If this fails, a reader would take a wrong probability from the chart."""
    chart = charts.plot_exceedance({"a": make_year(600)})
    assert chart is not None and chart.title == "A median year has 6.9 min; 1 in 20 has over 30 min"
    xs, ys = zip(*chart.series[0].lines[0], strict=True)
    assert np.interp(chart.x.locate(600), xs, ys) == pytest.approx(chart.y.locate(1 / np.e), abs=1)


@pytest.mark.parametrize(("usual_s", "rare_s", "is_hidden"), [
    (60, 0, False), (120, 0, False), (55, 30_000, True), (120, 10_000, False),
])  # fmt: skip
def test_curves_are_not_drawn_if_rarer_years_decide(usual_s, rare_s, is_hidden: bool) -> None:
    """If this fails, a design that cannot survive the loss of a site would look equal or better."""
    fragile = make_year(usual_s)
    fragile.distribution.totals()[:10] += rare_s
    assert charts.hides_difference([make_year(60), fragile]) == is_hidden


@pytest.mark.parametrize(("values", "best"), [
    ((61, 62, 3200), [True, True, False]), ((61, 70, 3200), [True, False, False]),
    ((61, 62), [False, False]), ((0, 0, 1), [True, True, False]), ((np.inf, 1), [False, False]),
])  # fmt: skip
def test_values_that_hardly_differ_are_equally_good(values: tuple[float], best: list[bool]) -> None:
    """If this fails, the table would declare a winner in the third digit."""
    cells = [design_table.DesignCell(n, HeadlineNumber("", str(n))) for n in values]
    rows = [design_table.DesignRow("", "any", [cell]) for cell in cells]
    assert [design_table.is_best(rows, row, 0) for row in rows] == best


def test_the_sources_show_the_causes_of_the_risk() -> None:
    """If this fails, the page blames the fault with the most minutes of split brain."""

    def estimate_all(**amounts: float) -> dict[str, Interval]:
        return {cause: Interval(value, None, None, "", 1, 1) for cause, value in amounts.items()}

    year: Any = SimpleNamespace(
        estimate=lambda harm: None,
        by_origin=lambda harm: estimate_all(cut=20.0) if harm == DOWNTIME else {},
        risk_by_cause=lambda long_s: estimate_all(crash=0.24, cut=0.12, hang=0.04),
    )
    bars = charts.list_source_bars([year])
    assert {label: [cell[0].text for cell in row.values()] for label, row in bars.items()} == {
        "cut": ["100 %", "30 %"],
        "crash": ["-", "60 %"],
        "all other faults": ["-", "10 %"],
    }
    assert list(bars["cut"]) == ["downtime", "split-brain risk"]


def test_designs_without_harm_have_no_charts() -> None:
    """If this fails, a profile without faults would end in a division by zero."""
    years = {"a": make_year(0), "b": make_year(0)}
    assert charts.plot_exceedance(years) is charts.plot_trade_off(years, 60) is None


@pytest.mark.parametrize(("risk", "axis"), [(0.2, "split-brain risk"), (0, "lost writes a year")])
def test_the_trade_off_shows_the_harm_that_occurs(risk: float, axis: str) -> None:
    """If this fails, designs without split brain would all lie on one axis, with one label."""
    years = {name: make_year(120, risk, lost=5) for name in ("same", "alike", "equal")}
    chart = charts.plot_trade_off(years, 60)
    assert chart is not None and chart.y.title == axis
    for (_, one, side), (_, other, other_side) in combinations(
        charts.place_labels(chart.series), 2
    ):
        assert side != other_side or abs(one[1] - other[1]) >= 14


def test_a_clipped_interval_ends_in_an_arrow() -> None:
    """If this fails, a very uncertain estimate would look as precise as the axis is long."""
    vague = make_year(120)
    vague.risk = lambda long_s: Interval(0.1, 0.05, 0.5, "given", 1, 1)
    chart = charts.plot_trade_off({"vague": vague, "precise": make_year(60, 0.1)}, 60)
    assert [len(series.lines) for series in chart.series] == [3, 2]


@pytest.mark.parametrize("months", [0, 12])
def test_a_small_sample_without_a_miss_is_not_within_the_tolerance(months: int) -> None:
    """If this fails, a wide upper bound would be called acceptable, or the page would crash."""
    slo = Promise("a", "any", 0.999, Broken(0, months, 0.0, 0.3), None, {}, "")
    option = SimpleNamespace(name="a", summary=SimpleNamespace(point=("a", "any")))
    (cell,) = build_slo_row([option], [slo]).cells
    assert (cell.text, cell.remarks) == ("undecided", [f"missed in none of {months} months"])


@pytest.mark.parametrize(("other_rates", "bounds"), [
    (None, "95 % CI: 1 month in 50 to 1 month in 33"),
    (Interval(0.025, 0.008, 0.1, "given", 1, 1), "other rates: 1 month in 120 to 1 month in 10"),
])  # fmt: skip
def test_two_verdicts_on_equal_misses_have_their_intervals(other_rates, bounds) -> None:
    """If this fails, a change from "missed" to "undecided" reads as progress."""
    missed = Promise("a", "any", 0.999, Broken(25, 1000, 0.02, 0.03), None, {}, "", answer="no")
    undecided = missed._replace(design="b", answer="not sure yet", with_other_rates=other_rates)
    met = missed._replace(design="c", answer="yes", months=Broken(1, 1000, 0.0, 0.005))
    options = [SimpleNamespace(name=n, summary=SimpleNamespace(point=(n, "any"))) for n in "abc"]

    cells = build_slo_row(options, [missed, undecided, met]).cells
    assert [cell.remarks for cell in cells] == [
        ["in 1 month in 40", "95 % CI: 1 month in 50 to 1 month in 33"],
        ["missed in 1 month in 40", bounds],
        ["missed in 1 month in 1,000"],
    ]


def test_the_frame_of_an_slo_names_the_rate_that_prevents_a_verdict() -> None:
    """If this fails, "not sure yet" would stand beside an interval that is far above the limit."""
    slo = Promise("a", "any", 0.999, Broken(50, 1000, 0.04, 0.06), None, {}, "")
    assert Promises([slo._replace(to_count="cut")], {}).frame["uncertain_rate"].tolist() == ["cut"]
