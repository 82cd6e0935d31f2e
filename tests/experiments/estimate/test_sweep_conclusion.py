"""The conclusion of a sweep, its explanation of parameters without effect, and its curve."""

import re
from collections.abc import Sequence
from dataclasses import replace
from types import SimpleNamespace
from typing import Any

import numpy as np
import pandas as pd
import pytest

import sengu
from sengu.experiments.commands.sweep.main_table import format_main_table
from sengu.experiments.display.rendering import render_text
from sengu.experiments.estimate.analysis.paired_comparison import PAIRED_BY
from sengu.experiments.estimate.analysis.sweep.changes import SweptPoints
from sengu.experiments.estimate.analysis.sweep.judging import judge_sweep
from sengu.experiments.figures.picture import new_figure
from sengu.experiments.results.metrics import DOWNTIME, SPLIT_BRAIN, SPLIT_BRAIN_RISK
from sengu.experiments.results.statistics.interval import Interval
from sengu.experiments.results.statistics.means import mean
from sengu.experiments.results.summary import DesignSummary
from sengu.experiments.study.spec_json import parse_point_name
from sengu.experiments.text.conclusion.text import WEIGHTS
from sengu.sim.clock import YEAR_S
from tests.support.figure_texts import read_headings
from tests.support.given_sweeps import given_sweep, list_sentences, title_of_sweep
from tests.support.given_years import given_years

PINGS = "mysqlfailover.monitor.pings"
ORDER = "names.consul-template.order"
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


def title_of(sweep: SweptPoints, metrics: Sequence[Any]) -> str:
    return title_of_sweep(sweep, metrics).text


def conclusion(
    downtimes: Sequence[float], split_brains: Sequence[float], needed: int | None = None
) -> list[str]:
    return list_sentences(build_sweep(downtimes, split_brains, needed))


@pytest.mark.parametrize(
    ("downtimes", "sentences", "title"),
    [
        (
            [15, 20, 60],
            [
                "x=3 raises downtime from 20 to 60 min a year.",
                "With 3 instead of 2 (current):",
                "Worse: downtime from 20 to 60 min.",
            ],
            "Increasing the x to 3 raises downtime from 20 to 60 min a year",
        ),
        (
            [20, 20, 40, 60],
            [
                "x=4 raises downtime from 20 to 60 min a year.",
                "With 4 instead of 2 (current):",
                "Worse: downtime from 20 to 60 min.",
            ],
            "Increasing the x to 4 raises downtime from 20 to 60 min a year",
        ),
        (
            [5, 20, 25],
            [
                "x=1 cuts downtime from 20 to 5 min a year.",
                "With 1 instead of 2 (current):",
                "Better: downtime from 20 to 5 min.",
            ],
            "Reducing the x to 1 cuts downtime from 20 to 5 min a year",
        ),
    ],
)
def test_a_rate_has_only_effects(downtimes, sentences, title) -> None:
    """If this fails, the largest effect is not named, or a rate is "best"."""
    sweep = replace(build_sweep(downtimes, [5] * len(downtimes)), current={"x": "2"})
    assert list_sentences(sweep) == sentences
    assert title_of(sweep, [DOWNTIME]) == title


@pytest.mark.parametrize(
    ("downtimes", "split_brains", "sentences"),
    [
        (
            [1, 3, 15],
            [400, 10, 5],
            [
                "Prefer x=2, in a trade-off: 1 has less downtime, but more split brain.",
                "With 2 instead of 3 (current):",
                "Better: downtime from 15 to 3 min.",
                "Worse: split brain from 5 to 10 s.",
                "Weighted harm is lower with 2 than with 1.",
                "Ruled out: 3.",
                WEIGHTS,
            ],
        ),
        (
            [9, 2, 15],
            [5, 5, 5],
            [
                "Choose x=2: it cuts downtime from 15 to 2 min a year.",
                "With 2 instead of 3 (current):",
                "Better: downtime from 15 to 2 min.",
                "Ruled out: 3 and 1.",
            ],
        ),
        (
            [9, 20, 2],
            [5, 5, 5],
            [
                "Keep x=3, since 1 raises downtime from 2 to 9 min a year.",
                "With 1 instead of 3 (current):",
                "Worse: downtime from 2 to 9 min.",
                "Ruled out: 1 and 2.",
            ],
        ),
        (
            [2, 2.01, 15],
            [5, 5, 5],
            [
                "Prefer x=1, in a tie with 2: it cuts downtime from 15 to 2 min a year.",
                "With 1 instead of 3 (current):",
                "Better: downtime from 15 to 2 min.",
                "Overall, 1 is tied with 2.",
                "Ruled out: 3.",
            ],
        ),
    ],
)
def test_a_setting_has_a_best_value(downtimes, split_brains, sentences) -> None:
    """If this fails, the most extreme value is named for the best, or a trade-off has no cost."""
    sweep = replace(build_sweep(downtimes, split_brains), current={"x": "3"}, settings=["x"])
    assert list_sentences(sweep) == sentences
    assert title_of(sweep, [DOWNTIME, SPLIT_BRAIN]) == sentences[0].replace("=", " ")[:-1]


@pytest.mark.parametrize(
    ("staying_down", "opening", "warning"),
    [
        (["x=2"], "Prefer x=3", "Not chosen: 2, which can leave users down."),
        (["x=3"], "Prefer x=2", "Not chosen: 3, which can leave users down."),
        (["x=2", "x=3"], "Prefer x=1", "Not chosen: 3, which can leave users down."),
    ],
)
def test_a_tie_names_every_row_that_leaves_users_down(staying_down, opening, warning) -> None:
    """If this fails, a tied row seems safe because only the other one has the warning."""
    names = ["x=1", "x=2", "x=3"]
    sweep = given_sweep(names, {DOWNTIME: [9, 2, 2.01]}, settings=["x"], staying_down=staying_down)
    sentences = list_sentences(sweep)
    assert sentences[0].startswith(opening) and warning in sentences
    assert sentences[-1].startswith(f"With {' or '.join(staying_down)}, users are still down")


def test_a_value_without_a_failover_is_never_simply_best() -> None:
    """If this fails, a slide recommends a quorum that leaves a dead host to an operator."""
    sweep = given_sweep(["x=1", "x=2"], {DOWNTIME: [9, 2]}, settings=["x"], staying_down=["x=2"])
    assert list_sentences(sweep) == [
        "Choose x=2 (which can leave users down): it cuts downtime from 9 to 2 min a year.",
        "With 2 instead of 1 (first):",
        "Better: downtime from 9 to 2 min.",
        "Worse: outage per failover from 7 s to over 30 min.",
        "Cost: users still down after 30 min if host a is lost.",
    ]
    assert title_of(sweep, [DOWNTIME]).startswith("Choose x 2 (which can leave users down): ")


def test_a_tie_describes_the_row_of_the_title_and_a_common_fatal_host_last() -> None:
    """If this fails, noise picks the row, and a host that no value affects opens the text."""
    names = ["x=1", "x=2", "x=3"]
    means = {DOWNTIME: [10, 8, 9], SPLIT_BRAIN: [9000, 9100, 8900]}
    fatal = {name: ["d"] for name in names}
    sweep = given_sweep(names, means, error=0.2, settings=["x"], other_fatal_hosts=fatal)

    opening, heading, *_, last = list_sentences(sweep)
    assert opening == "Prefer x=2, in a tie with 3: it cuts downtime from 10 to 8 min a year."
    assert heading == "With 2 instead of 1 (first):"
    assert last == "With any of these values, users are still down after 30 min when host d dies."
    assert title_of(sweep, [DOWNTIME]) == opening.replace("=", " ")[:-1]


GRID = ["x=1, y=1", "x=2, y=1", "x=1, y=2", "x=2, y=2"]


def test_two_settings_are_ranked_as_combinations() -> None:
    """If this fails, a gain that needs both settings is denied by the bound of one line."""
    sweep = given_sweep(GRID, {DOWNTIME: [60, 60, 60, 5]}, settings=["x", "y"])
    assert list_sentences(sweep)[:3] == [
        "Choose [x=2, y=2]: it cuts downtime from 60 to 5 min a year.",
        "With [x=2, y=2] instead of [x=1, y=1] (first):",
        "Better: downtime from 60 to 5 min.",
    ]


def test_a_setting_is_ranked_at_the_current_rate() -> None:
    """If this fails, the advice is to have fewer faults."""
    sweep = given_sweep(GRID, {DOWNTIME: [60, 30, 5, 9]}, settings=["x"])
    assert list_sentences(sweep)[1] == "With 2 instead of 1 (first), with y=1:"


@pytest.mark.parametrize(
    ("downtimes", "ending", "title"),
    [
        (
            [60, 45, 5, 3],
            ["Better: downtime from 60 to 45 min."],
            "Choose x 2 at every swept y: it cuts downtime",
        ),
        (
            [60, 45, 5, 5],
            ["With y=1, 2 leads.", "With y=2, 1 and 2 are tied."],
            "Choose x 2 at every swept y",
        ),
        (
            [60, 45, 5, 9],
            ["With y=1, 2 leads.", "With y=2, 1 leads."],
            "The choice depends on the y",
        ),
    ],
)
def test_a_swept_rate_says_whether_the_choice_holds(downtimes, ending, title) -> None:
    """If this fails, the advice for one failure rate is given for all of them."""
    sweep = given_sweep(GRID, {DOWNTIME: downtimes}, settings=["x"])
    assert list_sentences(sweep)[-len(ending) :] == ending
    assert title_of(sweep, []) == title


def test_a_title_names_both_values_of_a_combination() -> None:
    """If this fails, a title says that one setting cuts the downtime, which needs both."""
    sweep = given_sweep(GRID, {DOWNTIME: [60, 60, 60, 5]}, settings=["x", "y"])
    assert title_of(sweep, []) == "Choose x 2 and y 2: it cuts downtime from 60 to 5 min a year"


def test_a_title_speaks_only_of_what_is_drawn() -> None:
    """If this fails, a slide of the downtime ties 45 with 57 min, because of other harms."""
    means = {DOWNTIME: [45, 51, 57], SPLIT_BRAIN: [800, 900, 80]}
    title = title_of_sweep(given_sweep(["x=1", "x=3", "x=10"], means, settings=["x"]), [DOWNTIME])
    assert title.text == "Choose x 1, since 10 raises downtime from 45 to 57 min a year"
    assert title.subtitle == (
        "Gain of 10 instead of 1 (first): split brain from 13 to 1.3 min a year."
    )


def test_gains_and_costs_are_both_named() -> None:
    """If this fails, a reader picks the value that lowers one harm and never sees the other."""
    assert conclusion([10, 20, 30], [900, 500, 100])[1:] == [
        "With 3 instead of 1 (first):",
        "Better: split brain from 15 to 1.7 min.",
        "Worse: downtime from 10 to 30 min.",
    ]


def test_close_levels_have_enough_digits() -> None:
    """If this fails, a conclusion says that downtime rises from 16 min to 16 min."""
    assert "downtime from 15.5 to 16.4 min" in conclusion([15.5, 16.4], [5, 5])[0]


def test_a_minimum_in_the_middle_is_found() -> None:
    """If this fails, equal ends would hide the best value."""
    assert conclusion([30, 10, 30], [5, 5, 5])[0].startswith("x=2 cuts downtime")


def test_a_mean_that_may_lack_a_rare_cause_has_no_interval() -> None:
    """If this fails, a century without a rare fault shows a narrow interval far below the truth."""
    sweep = build_sweep([10, 20], [25, 50])
    summaries = [replace(each, too_few_for_stores="rare causes") for each in sweep.summaries]
    sweep = replace(sweep, summaries=summaries)
    table = render_text(format_main_table(judge_sweep(sweep), sweep))
    assert "25 s, rough" in table and table.count("(too few years)") == 2


def test_noise_gives_no_conclusion() -> None:
    """If this fails, the lowest of several equal points would be quoted as a finding."""
    assert conclusion([30, 30.3, 29.8], [5, 5.05, 5]) == []


def test_a_bound_names_every_parameter_that_it_covers() -> None:
    """If this fails, a title blames one parameter for the effect of another."""
    minutes = {"x=1, y=1": 100.0, "x=2, y=1": 101.5, "x=1, y=2": 104.0, "x=2, y=2": 104.0}
    summaries = [
        summarise_point(name, 40, {DOWNTIME.number: mean([level] * 40)})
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
    assert title_of(sweep, [DOWNTIME]) == "Downtime changes by under 4 % with the x or the y"


def test_a_trivial_change_gives_no_conclusion() -> None:
    """If this fails, paired years make 5 %, or half a second a year, significant; nobody would act
    on it.
    """
    assert conclusion([30, 30, 30, 30, 30, 31.5], [0.1, 0.1, 0.1, 0.1, 0.1, 0.6]) == []


def test_a_paired_effect_is_reported_without_unreliable_means() -> None:
    """If this fails, an effect in every year is denied, or "too few years" is quoted as a mean."""
    assert conclusion([10, 20, 30], [5, 5, 5], needed=200) == [
        "x=3 raises downtime.",
        "With 3 instead of 1 (first):",
        "Worse: downtime higher in 40 of 40 paired years.",
    ]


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
    assert (
        list_sentences(sweep)[2] == "Worse: downtime from 1.5 to 5 min (in 20 of 20 paired years)."
    )
    assert (
        title_of(sweep, [DOWNTIME])
        == "Increasing the x to 30s raises downtime from 1.5 to 5 min a year"
    )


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
    assert re.search(r"outage per failover from [\d.]+ min to over 30 min", pings.conclusion)
    assert "detection time" not in words(pings).lower()
    assert words(pings).count("Conclusion:") == 1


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
        f"mysqlfailover ping wait: {value}" for value in ("1s (hypothetical)", "3s (current)")
    ]
    assert lines[1].get_xydata().tolist() == slow[["pings", "estimate"]].to_numpy().tolist()
    bars = [[*line.get_ydata()] for line in ax.lines if line.get_gid() == "interval"]
    assert bars[3:] == slow[["low", "high"]].to_numpy().tolist()
    turned = pings.figure("curve", metric="pages_per_year,downtime", by="ping-wait").figure
    left, right = turned.axes
    assert left.get_xlabel() == right.get_xlabel() == "mysqlfailover ping wait\n* hypothetical"
    assert left.get_position().x1 < right.get_position().x0


def test_own_axes_get_the_same_panels(pings: sengu.Results) -> None:
    """If this fails, passing axes silently changes what a figure shows."""
    headings = read_headings(pings.figure().figure)
    assert len(headings) > 2
    assert read_headings(pings.figure(ax=new_figure()[1]).figure) == headings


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
    with pytest.raises(ValueError, match="two parameters"):
        results.figure("heat")
    vary = {ORDER: ["by-name", "shuffled"]}
    swept = sengu.sweep("deck-names", "no-faults", vary, years=20, horizon="1min", workers=1)
    assert "Load on the instances of foo-app" in render_text(swept.details())
    assert "busiest instance's share from 100 to" in words(swept)


@pytest.mark.parametrize("leaves", ["no", "yes"])
def test_stuck_clients_are_named_with_their_assumption(leaves: str) -> None:
    """If this fails, an assumed client silently decides the result, or is wrongly blamed."""
    key = "applications.app.stores.foo.leaves-on-read-only"
    flaps = ["profile.faults.vpn-flap.mtbf=2d", f"{key}={leaves}"]
    printed = words(sengu.run("deck-redis", "cloud-2015", years=1, settings=flaps, **SHORT))
    assert ("clients stuck on the old master. Assumed" in printed) == (leaves == "no")
    assert (f'design.set("{key}", "yes")' in printed) == (leaves == "no")
