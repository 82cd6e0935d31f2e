"""The conclusion of a sweep, its explanation of parameters without effect, and its curve."""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import replace
from types import SimpleNamespace
from typing import Any

import numpy as np
import pandas as pd
import pytest

import sengu
from sengu.experiments.api.display import render_text
from sengu.experiments.figures.sweep_title import compose_title
from sengu.experiments.results.metrics import DOWNTIME, SPLIT_BRAIN, SPLIT_BRAIN_RISK
from sengu.experiments.results.statistics.interval import Interval
from sengu.experiments.results.statistics.means import mean
from sengu.experiments.results.summary import DesignSummary
from sengu.experiments.study.analysis.paired_comparison import PAIRED_BY
from sengu.experiments.study.analysis.sweep_changes import SweptPoints
from sengu.experiments.study.analysis.sweep_conclusion import (
    conclude,
)
from sengu.experiments.study.failover_outages import FailoverOutages
from sengu.sim.clock import YEAR_S
from tests.support.given_years import given_years

PINGS = "mysqlfailover.monitor.pings"
ORDER = "names.consul-template.order"
SHORT: dict[str, Any] = {"horizon": "10d", "workers": 1}


def profile(**fault: object) -> dict[str, Any]:
    return {"title": "one fault", "faults": {"fault": {"source": "test", **fault}}}


def words(answer: object) -> str:
    return " ".join(str(answer).split())


def build_sweep(
    downtimes: Sequence[float],
    split_brains: Sequence[float],
    needed: int | None = None,
    names: Sequence[str] = (),
) -> SweptPoints:
    """Return the points x=1, 2, ... whose 40 years scatter around these means."""
    rows, summaries = [], []
    for x, (minutes, seconds) in enumerate(zip(downtimes, split_brains, strict=True), 1):
        name = names[x - 1] if names else f"x={x}"
        scatter = [1 + ((year + x) % 5 - 2) / 10 for year in range(40)]
        numbers = {
            metric.number: replace(mean([level * factor for factor in scatter]), needed=needed)
            for metric, level in ((DOWNTIME, minutes), (SPLIT_BRAIN, seconds))
        }
        numbers[SPLIT_BRAIN_RISK.number] = Interval(0.0, 0.0, 0.09, "", 40, 0)
        summaries.append(DesignSummary(name, "p", 40, 0, 40.0, "year", 40, numbers))
        rows += [
            (name, "p", year, "ok", YEAR_S, 60 * minutes * factor, seconds * factor)
            for year, factor in enumerate(scatter)
        ]
    runs = pd.DataFrame(rows, columns=[*PAIRED_BY, DOWNTIME.column, SPLIT_BRAIN.column])
    return SweptPoints(given_years(runs.assign(writes_lost=0.0), summaries), summaries)


def title_of(sweep: SweptPoints, metrics: Sequence[Any], axis: str = "") -> str:
    return compose_title(sweep, metrics, {"x": "x", "y": "y"}, axis).text


def conclusion(
    downtimes: Sequence[float], split_brains: Sequence[float], needed: int | None = None
) -> str:
    return conclude(build_sweep(downtimes, split_brains, needed)).text


@pytest.mark.parametrize(
    ("downtimes", "sentences", "title"),
    [
        (
            [15, 20, 60],
            ["1 to 3, downtime rises"],
            "Downtime rises 4-fold as the x goes from 1 to 3",
        ),
        (
            [5, 20, 25],
            ["1 to 3, downtime rises"],
            "Downtime rises 5-fold as the x goes from 1 to 3",
        ),
        (
            [20, 20, 15, 60],
            ["2 to 4, downtime rises", "2 to 3, downtime falls"],
            "Downtime rises 3-fold as the x goes from 2 to 4; from 2 to 3, downtime falls by 25 %",
        ),
        (
            [20, 20, 60],
            ["2 to 3, downtime rises"],
            "Downtime rises 3-fold as the x goes from 2 to 3",
        ),
    ],
)
def test_an_improvement_is_named_beside_a_cost(
    downtimes: list[int], sentences: list[str], title: str
) -> None:
    """If this fails, the value with the largest effect hides the one that helps."""
    sweep = replace(build_sweep(downtimes, [5] * len(downtimes)), current={"x": "2"})
    assert re.findall(r"From x=(.*?) from", conclude(sweep).text) == sentences
    assert title_of(sweep, [DOWNTIME]) == title


@pytest.mark.parametrize(
    ("downtimes", "split_brains", "verdict", "step"),
    [
        ([1, 3, 15], [400, 10, 5], "A trade-off; x=2 does the least harm", "3 to 2"),
        ([9, 2, 15], [5, 5, 5], "x=2 is best", "3 to 2"),
        ([9, 20, 2], [5, 5, 5], "x=3 (current) is best", "3 to 2"),
        ([2, 2.01, 15], [5, 5, 5], "x=1 and 2 are tied for the least harm", "3 to 1"),
    ],
)
def test_a_setting_has_a_best_value(downtimes, split_brains, verdict, step) -> None:
    """If this fails, the conclusion or the title names the most extreme value, not the best."""
    rate = replace(build_sweep(downtimes, split_brains), current={"x": "3"})
    setting = replace(rate, settings=["x"])
    text = conclude(setting).text
    assert text.startswith(f"{verdict}. From x={step}, downtime")
    assert ("Weights:" in text) == ("trade-off" in verdict)
    title = title_of(setting, [DOWNTIME, SPLIT_BRAIN])
    assert title.startswith(f"x {verdict.partition('=')[2]}: from {step}, downtime")
    assert conclude(rate).text.startswith("From x=")


def test_a_value_without_a_failover_is_never_simply_best() -> None:
    """If this fails, a slide recommends a quorum that leaves a dead host to an operator."""
    outages = FailoverOutages("a", {"x=1": np.full(30, 7.0)})
    sweep = replace(build_sweep([9, 2], [5, 5]), settings=["x"], outages=outages)
    assert conclude(sweep).text.startswith("A trade-off; x=2 does the least harm.")
    assert "but does not fail over" in title_of(sweep, [DOWNTIME])


@pytest.mark.parametrize("depends", [False, True])
def test_the_larger_of_two_effects_comes_first(depends: bool) -> None:
    """If this fails, the order of --vary hides the main result, or a best value's condition."""
    names = ["x=1, y=1", "x=2, y=1", "x=1, y=2", "x=2, y=2"]
    sweep = build_sweep([60, 45, 5, 9 if depends else 3], [5] * 4, names=names)
    sweep = replace(sweep, current={"x": "1"}, settings=["x", "y"])
    larger, smaller = conclude(sweep).paragraphs
    assert larger.startswith("y=2 is best.")
    assert smaller.startswith("x=2 is best (with y=1).")
    assert smaller.endswith("depends on y: with 2, x=1 (current) is best.") == depends
    title = compose_title(sweep, [DOWNTIME], {"x": "Quorum", "y": "Crew"})
    assert re.match(r"Crew 2 is best: .*\. Quorum 2 is best \(Crew: 1\)", title.text)
    assert title.points == set(names[:3])


def test_a_title_does_not_span_a_minimum() -> None:
    """If this fails, a title compares the two ends, and hides that both are worse."""
    sweep = replace(build_sweep([40, 20, 60], [100, 400, 800]), current={"x": "2"})
    title = title_of(sweep, [DOWNTIME, SPLIT_BRAIN])
    assert re.match("Downtime falls .* from 1 to 2; from 2 to 3, downtime rises 3-fold", title)


def test_a_trade_off_names_both_sides() -> None:
    """If this fails, a reader picks the value that lowers one harm and never sees the other."""
    assert conclusion([10, 20, 30], [900, 500, 100]) == (
        "From x=1 to 3, split brain falls from 15.0 min to 1.7 min a year, but downtime rises "
        "from 10.0 min to 30.0 min a year."
    )


def test_close_levels_have_enough_digits() -> None:
    """If this fails, a conclusion says that downtime rises from 16 min to 16 min."""
    assert "rises from 15.5 min to 16.4 min" in conclusion([15.5, 16.4], [5, 5])


def test_a_minimum_in_the_middle_is_found() -> None:
    """If this fails, equal ends would hide the best value."""
    assert conclusion([30, 10, 30], [5, 5, 5]).startswith("From x=1 to 2, downtime falls")


def test_noise_gives_no_conclusion() -> None:
    """If this fails, the lowest of several equal points would be quoted as a finding."""
    assert conclusion([30, 30.3, 29.8], [5, 5.05, 5]) == ""


def test_a_bound_for_one_parameter_holds_the_others_constant() -> None:
    """If this fails, a title blames one parameter for the effect of another."""
    minutes = {"x=1, y=1": 100.0, "x=2, y=1": 101.5, "x=1, y=2": 104.0, "x=2, y=2": 104.0}
    summaries = [
        DesignSummary(name, "p", 40, 0, 40.0, "year", 40, {DOWNTIME.number: mean([level] * 40)})
        for name, level in minutes.items()
    ]
    figures: Any = SimpleNamespace(
        totals=True,
        has_few_years=False,
        paired_years=lambda *_: None,
        difference=lambda _, one, other: Interval(
            *[minutes[one[0]] - minutes[other[0]]] * 3, "", 1, 1
        ),
    )
    sweep = SweptPoints(figures, summaries)
    titles = [title_of(sweep, [DOWNTIME], name) for name in "xy"]
    assert titles == [
        "Downtime changes by under 2 % with the x",
        "Downtime changes by under 4 % with the y",
    ]


def test_a_trivial_change_gives_no_conclusion() -> None:
    """If this fails, paired years make 5 %, or half a second a year, significant; nobody would act
    on it.
    """
    assert conclusion([30, 30, 30, 30, 30, 31.5], [0.1, 0.1, 0.1, 0.1, 0.1, 0.6]) == ""


def test_a_paired_effect_is_reported_without_unreliable_means() -> None:
    """If this fails, an effect in every year is denied, or "too few years" is quoted as a mean."""
    assert conclusion([10, 20, 30], [5, 5, 5], needed=200) == (
        "From x=1 to 3, downtime rises in 40 of 40 paired years."
    )


def test_an_effect_in_every_year_outweighs_the_allowance_for_unseen_outages() -> None:
    """If this fails, a sweep of 20 years denies that a longer timeout causes more downtime."""
    short = np.full(20, 1.5)
    long = short + np.array([*[3.0] * 19, 12.0])
    points = {"x=1s": short, "x=30s": long}
    summaries = [
        DesignSummary(
            name, "p", 20, 0, 20.0, "year", 20, {DOWNTIME.number: wide_interval(minutes.mean())}
        )
        for name, minutes in points.items()
    ]
    rows = [
        (name, "p", year, "ok", YEAR_S, 60 * value)
        for name, minutes in points.items()
        for year, value in enumerate(minutes)
    ]
    runs = pd.DataFrame(rows, columns=[*PAIRED_BY, DOWNTIME.column])
    sweep = SweptPoints(given_years(runs, summaries), summaries)
    assert conclude(sweep).text.endswith("a year (in 20 of 20 paired years).")
    title = title_of(sweep, [DOWNTIME])
    assert title == "Downtime rises 3-fold as the x goes from 1s to 30s"


def wide_interval(estimate: float) -> Interval:
    """Return a mean whose upper bound allows for a long outage."""
    return Interval(estimate, estimate / 2, estimate + 30, "", 20, 200)


@pytest.fixture(scope="module")
def pings() -> sengu.Results:
    """A mysqld that crashes daily and stays down a long time; the replica is restored soon."""
    settings = ["mysql.foo-db.restart=5min", "operator.restore-redundancy.after=10min"]
    vary = {PINGS: [1, 3, 10], "mysqlfailover.monitor.ping-wait": ["1s", "3s"]}
    crashes = profile(fault="kill", on="mysql", mtbf="1d")
    return sengu.sweep("deck-mysql", crashes, vary, years=2, settings=settings, **SHORT)


def test_detection_time_follows_the_retries(pings: sengu.Results) -> None:
    """If this fails, the detection time does not follow mysqlfailover's retry loop."""
    frame = pings.overview().frame
    times = frame[frame["metric"] == "detection_time_s"]
    assert len(times) == 6
    for row in times.to_dict("records"):
        # At least one round of retries; at most the sleep, two rounds, and twice 3 s.
        round_s = row["pings"] * row["ping-wait"]
        assert round_s < row["estimate"] < 15 + 2 * round_s + 6
    assert "From pings=3 to 1, " in pings.conclusion
    assert "detection time falls" in words(pings)
    assert words(pings).count("Conclusion:") == 1


def test_a_curve_has_one_line_per_value_of_the_second_parameter(pings: sengu.Results) -> None:
    """If this fails, the curve would mix the points of two lines, or draw other numbers than the
    table has.
    """
    frame = pings.overview().frame
    slow = frame[(frame["metric"] == "detection_time_s") & (frame["ping-wait"] == 3)]
    (ax,) = pings.figure("curve", metric="detection-time").figure.axes
    assert ax.get_ylabel() == "detection time,\nseconds"
    lines = [line for line in ax.lines if line.get_gid() == "curve"]
    assert [line.get_label() for line in lines] == [
        f"mysqlfailover ping wait: {value}" for value in ("1s", "3s (current)")
    ]
    assert lines[1].get_xydata().tolist() == slow[["pings", "estimate"]].to_numpy().tolist()
    bars = [[*line.get_ydata()] for line in ax.lines if line.get_gid() == "interval"]
    assert bars[3:] == slow[["low", "high"]].to_numpy().tolist()
    turned = pings.figure("curve", metric="pages_per_year,downtime", by="ping-wait").figure
    upper, lower = turned.axes
    assert lower.get_xlabel() == "mysqlfailover ping wait"
    assert upper.get_position().y0 > lower.get_position().y1


def test_title_and_axis_labels_can_be_replaced(pings: sengu.Results) -> None:
    """If this fails, a figure must be edited by hand before it goes into a review."""
    labels: dict[str, Any] = {"title": "Pings", "xlabel": "pings", "ylabel": ["up", "down"]}
    upper, lower = pings.figure("curve", metric="downtime,pages", **labels).figure.axes
    assert (upper.get_title("left"), lower.get_xlabel()) == ("Pings", "pings")
    assert (upper.get_ylabel(), lower.get_ylabel()) == ("up", "down")


@pytest.mark.parametrize(
    ("choice", "message"),
    [
        ({"metric": "detection"}, "did you mean 'detection-time'"),
        ({"metric": "busiest-share"}, "no point of the sweep has a value for busiest-share"),
        ({"metric": "downtime,pages,split-brain"}, "one metric, or two"),
        ({"by": "quorum"}, "pings"),
    ],
)
def test_an_undrawable_curve_reports_the_reason(
    pings: sengu.Results, choice: dict[str, Any], message: str
) -> None:
    """If this fails, a typo ends in a traceback or an empty figure."""
    with pytest.raises(ValueError, match=message):
        pings.figure("curve", **choice)


@pytest.mark.parametrize(
    ("design", "vary", "reason"),
    [
        ("deck-mysql", "mysqlfailover.monitor.ping=1s,9s", "see `pings` and `ping-wait`"),
        ("deck-names", "names.resolver.multi=no,yes", "The first line still gets all requests"),
        ("deck-names", "profile.faults.fault.mtbf=1d,2d", "affects redis, and the design has none"),
    ],
)
def test_a_parameter_without_effect_is_explained(design: str, vary: str, reason: str) -> None:
    """If this fails, equal rows would read as "simulate more years"."""
    crashes = profile(fault="kill", on="redis", mtbf="1d")
    printed = words(sengu.sweep(design, crashes, [vary], years=1, **SHORT))
    assert "has no effect here" in printed
    assert reason in printed
    assert ("no failover" in printed) == (design == "deck-mysql")
    assert "Conclusion" not in printed


def test_run_and_sweep_report_the_load() -> None:
    """The load per backend is reported, so that the effect of the hosts-file order is visible."""
    crashes = profile(fault="down", on=["foo-app01"], mtbf="2d", mttr="1min")
    results = sengu.run("deck-names", crashes, years=2, **SHORT)
    assert "foo1 100 %, foo2 0 %" in words(results)
    assert "80 % of capacity" in words(results)
    with pytest.raises(ValueError, match="needs a sweep"):
        results.figure("curve")
    vary = {ORDER: ["by-name", "shuffled"]}
    swept = sengu.sweep("deck-names", "no-faults", vary, years=20, horizon="1min", workers=1)
    assert "Load on the instances of foo-app" in render_text(swept.details())
    assert "the busiest instance's share falls from 100 % to" in words(swept)


@pytest.mark.parametrize("leaves", ["no", "yes"])
def test_stuck_clients_are_named_with_their_assumption(leaves: str) -> None:
    """If this fails, an assumed client silently decides the result, or is wrongly blamed."""
    key = "applications.app.stores.foo.leaves-on-read-only"
    flaps = ["profile.faults.vpn-flap.mtbf=2d", f"{key}={leaves}"]
    printed = words(sengu.run("deck-redis", "cloud-2015", years=1, settings=flaps, **SHORT))
    assert ("clients stuck on the old master. Assumed" in printed) == (leaves == "no")
    assert (f'design.set("{key}", "yes")' in printed) == (leaves == "no")
