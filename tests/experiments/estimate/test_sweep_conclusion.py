"""The conclusion of a sweep, its explanation of parameters without effect, and its curve."""

import re
from collections.abc import Sequence
from dataclasses import replace
from typing import Any

import numpy as np
import pandas as pd
import pytest

import sengu
from sengu.experiments.display.rendering import render_text
from sengu.experiments.estimate.analysis.paired_comparison import PAIRED_BY
from sengu.experiments.estimate.analysis.sweep.changes import SweptPoints
from sengu.experiments.figures.picture import new_figure
from sengu.experiments.migration.document import parse_point_name
from sengu.experiments.results.metrics import DOWNTIME, SPLIT_BRAIN, SPLIT_BRAIN_RISK
from sengu.experiments.results.statistics.interval import LACKS_RARE_CAUSE, Interval
from sengu.experiments.results.statistics.means import mean
from sengu.experiments.results.summary import DesignSummary
from sengu.sim.clock import YEAR_S
from tests.support.figure_texts import read_footnote, read_headings
from tests.support.given_sweeps import compare_points, title_of_sweep
from tests.support.given_years import given_years

PINGS = "mysqlfailover.monitor.pings"
ORDER = "names.consul-template.order"
NO_EFFECT = "No x clearly changes a year"
SHORT: dict[str, Any] = {"horizon": "10d", "workers": 1}


def summarise_point(name: str, years: int, numbers: dict[str, Interval]) -> DesignSummary:
    values = parse_point_name(name)
    return DesignSummary(name, "p", years, 0, years, "year", years, numbers, swept_values=values)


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
        summaries.append(summarise_point(name, 40, numbers))
        rows += [
            (name, "p", year, "ok", YEAR_S, 60 * minutes * factor, seconds * factor)
            for year, factor in enumerate(scatter)
        ]
    runs = pd.DataFrame(rows, columns=[*PAIRED_BY, DOWNTIME.column, SPLIT_BRAIN.column])
    return SweptPoints(given_years(runs.assign(writes_lost=0.0), summaries), summaries)


@pytest.mark.parametrize(
    ("downtimes", "headline"),
    [
        ([15, 20, 60], "With x 3, downtime rises from 20 to 60 min a year"),
        ([20, 20, 40, 60], "With x 4, downtime rises from 20 to 60 min a year"),
        ([5, 20, 25], "With x 1, downtime falls from 20 to 5 min a year"),
    ],
)
def test_a_rate_has_only_effects(downtimes, headline) -> None:
    """If this fails, the largest effect is not named, or a rate is "best"."""
    sweep = replace(build_sweep(downtimes, [5] * len(downtimes)), current={"x": "2"})
    assert title_of_sweep(sweep) == title_of_sweep(sweep, [DOWNTIME]) == headline


@pytest.mark.parametrize(
    ("downtimes", "split_brains", "headline"),
    [
        ([1, 3, 15], [400, 10, 5], "Change the x to 2: downtime falls from 15 to 3 min a year"),
        ([9, 2, 15], [5, 5, 5], "Change the x to 2: downtime falls from 15 to 2 min a year"),
        ([9, 20, 2], [5, 5, 5], "Keep the x at 3: with 1, downtime rises from 2 to 9 min a year"),
        ([2, 2.01, 15], [5, 5, 5], "Change the x to 1: downtime falls from 15 to 2 min a year"),
    ],
)
def test_a_setting_has_a_best_value(downtimes, split_brains, headline) -> None:
    """If this fails, the most extreme value is named for the best."""
    sweep = replace(build_sweep(downtimes, split_brains), current={"x": "3"}, settings=["x"])
    assert title_of_sweep(sweep) == title_of_sweep(sweep, [DOWNTIME, SPLIT_BRAIN]) == headline


def test_gains_and_costs_are_both_named() -> None:
    """If this fails, a reader picks the value that lowers one harm and never sees the other."""
    scorecard = compare_points(build_sweep([10, 20, 30], [900, 500, 100]), [SPLIT_BRAIN]).scorecard
    marks = {row.label: row.cells[2].mark for row in scorecard.grid.rows}
    assert (marks["Downtime"], marks["Split brain"]) == ("worse", "better")


def test_close_levels_have_enough_digits() -> None:
    """If this fails, a conclusion says that downtime rises from 16 min to 16 min."""
    assert "from 15.5 to 16.4 min" in title_of_sweep(build_sweep([15.5, 16.4], [5, 5]))


def test_a_minimum_in_the_middle_is_found() -> None:
    """If this fails, equal ends would hide the best value."""
    assert title_of_sweep(build_sweep([30, 10, 30], [5, 5, 5])).startswith(
        "With x 2, downtime falls"
    )


def test_a_mean_that_may_lack_a_rare_cause_has_no_interval() -> None:
    """If this fails, a century without a rare fault shows a narrow interval far below the truth."""
    sweep = build_sweep([10, 20], [25, 50])
    name = "split_brain_s_per_year"
    summaries = [
        replace(each, numbers={**each.numbers, name: each.numbers[name].mark(LACKS_RARE_CAUSE)})
        for each in sweep.summaries
    ]
    sweep = replace(sweep, summaries=summaries)
    cells = compare_points(sweep, [SPLIT_BRAIN]).scorecard.frame.query("row == 'Split brain'")
    assert list(cells["remarks"]) == ["too few years"] * 2
    assert cells[["value", "low", "high"]].isna().all(axis=None)


def test_noise_gives_no_conclusion() -> None:
    """If this fails, the lowest of several equal points would be quoted as a finding."""
    assert title_of_sweep(build_sweep([30, 30.3, 29.8], [5, 5.05, 5])) == NO_EFFECT


def test_a_trivial_change_gives_no_conclusion() -> None:
    """If this fails, paired years make 5 %, or half a second a year, significant; nobody would act
    on it.
    """
    sweep = build_sweep([30, 30, 30, 30, 30, 31.5], [0.1, 0.1, 0.1, 0.1, 0.1, 0.6])
    assert title_of_sweep(sweep) == NO_EFFECT


def test_a_paired_effect_is_reported_without_unreliable_means() -> None:
    """If this fails, an effect in every year is denied, or "too few years" is quoted as a mean."""
    assert (
        title_of_sweep(build_sweep([10, 20, 30], [5, 5, 5], needed=200))
        == "With x 3, downtime rises"
    )


def test_an_effect_in_every_year_outweighs_the_allowance_for_unseen_outages() -> None:
    """If this fails, a sweep of 20 years denies that a longer timeout causes more downtime."""
    short = np.full(20, 1.5)
    long = short + np.array([*[3.0] * 19, 12.0])
    points = {"x=1s": short, "x=30s": long}
    summaries = [
        summarise_point(name, 20, {DOWNTIME.number: wide_interval(minutes.mean())})
        for name, minutes in points.items()
    ]
    rows = [
        (name, "p", year, "ok", YEAR_S, 60 * value)
        for name, minutes in points.items()
        for year, value in enumerate(minutes)
    ]
    runs = pd.DataFrame(rows, columns=[*PAIRED_BY, DOWNTIME.column])
    sweep = SweptPoints(given_years(runs, summaries), summaries)
    assert title_of_sweep(sweep) == "With x 30 s, downtime rises from 1.5 to 5 min a year"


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
    frame = pings.summary().frame
    times = frame[frame["metric"] == "detection_time_s"]
    assert len(times) == 6
    for row in times.to_dict("records"):
        # At least one round of retries; at most the sleep, two rounds, and twice 3 s.
        round_s = row["pings"] * row["ping-wait"]
        assert round_s < row["estimate"] < 15 + 2 * round_s + 6
    assert "detection time" not in words(pings).lower()
    assert words(pings).count(pings.scorecard.headline) == 1


def test_a_curve_has_one_line_per_value_of_the_second_parameter(pings: sengu.Results) -> None:
    """If this fails, the curve would mix the points of two lines, or draw other numbers than the
    table has.
    """
    frame = pings.summary().frame
    slow = frame[(frame["metric"] == "detection_time_s") & (frame["ping-wait"] == 3)]
    (ax,) = pings.figure("curve", metric="detection-time").figure.axes
    assert ax.get_ylabel() == "Detection time, seconds"
    lines = [line for line in ax.lines if line.get_gid() == "curve"]
    assert [line.get_label() for line in lines] == [
        f"mysqlfailover ping wait: {value}" for value in ("1s*", "3s (current)")
    ]
    assert lines[1].get_xydata().tolist() == slow[["pings", "estimate"]].to_numpy().tolist()
    bars = [[*line.get_ydata()] for line in ax.lines if line.get_gid() == "interval"]
    assert bars[3:] == slow[["low", "high"]].to_numpy().tolist()
    turned = pings.figure("curve", metric="pages_per_year,downtime", by="ping-wait").figure
    left, right = turned.axes
    assert left.get_xlabel() == right.get_xlabel() == "mysqlfailover ping wait"
    assert read_footnote(turned).startswith("* Hypothetical.")
    assert left.get_position().x1 < right.get_position().x0


def test_own_axes_get_the_same_panels(pings: sengu.Results) -> None:
    """If this fails, passing axes silently changes what a figure shows."""
    headings = read_headings(pings.figure("curve").figure)
    assert all(headings)
    assert read_headings(pings.figure("curve", ax=new_figure()[1]).figure) == headings


def test_headings_of_a_translation_keep_the_usual_panels(pings: sengu.Results) -> None:
    """If this fails, a translated heading stands above another metric, or is refused."""
    usual = read_headings(pings.figure("nines").figure)
    headings = [f"panel {number}" for number in range(len(usual))]
    assert read_headings(pings.figure(ylabel=headings).figure) == headings
    assert len(pings.figure("curve").figure.axes) <= 2 < len(usual)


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
    assert not re.search("Change|Choose", printed)


def test_run_and_sweep_report_the_load() -> None:
    """The load per backend is reported, so that the effect of the hosts-file order is visible."""
    crashes = profile(fault="down", on=["foo-app01"], mtbf="2d", mttr="1min")
    results = sengu.run("deck-names", crashes, years=2, **SHORT)
    assert "foo1 100 %, foo2 0 %" in words(results)
    assert "80 % of capacity" in words(results)
    with pytest.raises(ValueError, match="needs a sweep"):
        results.figure("curve")
    with pytest.raises(ValueError, match="two parameters"):
        results.figure("heat")
    vary = {ORDER: ["by-name", "shuffled"]}
    swept = sengu.sweep("deck-names", "no-faults", vary, years=20, horizon="1min", workers=1)
    assert "Load on the instances of foo-app" in render_text(swept.details())
    assert "Busiest instance's share 100 % better" in words(swept)


@pytest.mark.parametrize("leaves", ["no", "yes"])
def test_stuck_clients_are_named_with_their_assumption(leaves: str) -> None:
    """If this fails, an assumed client silently decides the result, or is wrongly blamed."""
    key = "applications.app.stores.foo.leaves-on-read-only"
    flaps = ["profile.faults.vpn-flap.mtbf=2d", f"{key}={leaves}"]
    printed = words(sengu.run("deck-redis", "cloud-2015", years=1, settings=flaps, **SHORT))
    assert ("clients stuck on the old master. Assumed" in printed) == (leaves == "no")
    assert (f'design.set("{key}", "yes")' in printed) == (leaves == "no")
