"""One rule decides whether a difference matters, and every command words its answer."""

import pytest

import sengu
from sengu.experiments.assessment.differences.annual_effect import AnnualEffect
from sengu.experiments.commands.board.year import describe_yearly_change
from sengu.experiments.estimate.annual_study import estimate_year
from sengu.experiments.estimate.decisions.materiality import judge_harm, may_gain
from sengu.experiments.estimate.decisions.priorities import NO_PRIORITIES
from sengu.experiments.results.margins import Margin, judge_trials
from sengu.experiments.results.metrics import DOWNTIME, SPLIT_BRAIN, WORST_YEAR, WRITES_LOST
from tests.support.single_faults import year_with


@pytest.mark.parametrize(
    ("before_s", "after_s", "judgement"),
    [(600, 500, "better"), (500, 600, "worse"), (60, 55, "small"), (600, 599, "unknown")],
)
def test_small_and_not_significant_are_distinct(before_s, after_s, judgement):
    """A real but small gain would be denied, or noise would be called a small gain."""
    assert (
        judge_harm(
            DOWNTIME, year_with(total_downtime_s=before_s), year_with(total_downtime_s=after_s)
        )
        == judgement
    )


def test_the_board_and_fixes_count_the_bad_year():
    """The board would say "Better" of a change that `compare` calls a trade-off."""
    faults = {
        "rare": {"fault": "down", "on": ["x"], "mtbf": "200y", "lasts": "2d"},
        "often": {"fault": "down", "on": ["y"], "mtbf": "2y", "lasts": "10min"},
    }
    profile = sengu.profile({"title": "Rare or often", "faults": faults}).spec
    design = (
        "{hosts: [x, y], redis: {db: {master: %s, appendonly: yes}}, applications: {web: [%s]}}"
    )
    x, y = (estimate_year(sengu.parse_design(design % (on, on)).spec, profile) for on in "xy")
    verdict = describe_yearly_change(y, x)
    assert verdict.startswith("Trade-off") and "more downtime in a bad year" in verdict
    assert WORST_YEAR in AnnualEffect(x, y).worse
    assert "downtime in a bad year rises from 0 s to " in AnnualEffect(x, y).cost


@pytest.mark.parametrize(
    ("boot", "title"),
    [
        ("10min", "with 10 min, downtime rises from 750 to 847 min"),
        ("3min", ": no value is clearly better"),
    ],
)
def test_a_sweep_does_not_deny_a_significant_effect(boot, title):
    """A plot would be titled "No significant effect" where `compare` finds one."""
    design = {"hosts": ["a"], "redis": {"db": ["a"]}, "applications": {"web": ["a"]}}
    power = {"fault": "down", "on": "hosts", "every": "30d", "lasts": "60min"}
    profile = {"title": "Power cuts", "faults": {"power": power}}
    sweep = sengu.sweep(design, profile, {"hosts.a.boot": ["2min", boot]}, years=40, workers=1)
    axes = sweep.figure(metric="downtime").figure.axes[0]
    assert title in " ".join(axes.get_title(loc="left").split())
    assert "no significant" not in str(sweep)


@pytest.mark.parametrize(
    ("before", "after", "judgement"),
    [
        (1, 3, "small"),
        (1, 4, "worse"),
        (4, 1, "better"),
        (30, 40, "small"),
        (40, 30, "small"),
        (29, 40, "worse"),
    ],
)
def test_a_difference_must_exceed_both_parts_of_a_margin(before, after, judgement):
    """A second of a brief outage, or a small share of a long one, would count as a change."""
    assert judge_trials(before, after, Margin(share=0.25, amount=2)) == judgement


@pytest.mark.parametrize(
    ("harm", "before", "after", "is_gain"),
    [
        (DOWNTIME, 1000, 949, True),
        (DOWNTIME, 1000, 951, False),
        (DOWNTIME, 500, 1000, False),
        (DOWNTIME, 10, 3, True),
        (DOWNTIME, 10, 5, False),
        (WRITES_LOST, 10, 8, True),
        (WRITES_LOST, 1, 0.5, False),
    ],
)
def test_each_annual_harm_has_its_own_margin(harm, before, after, is_gain):
    """The share would be that of the smaller value, or the amount would have another unit."""
    old = year_with(**{harm.harm: before})
    new = year_with(**{harm.harm: after})
    assert may_gain(harm, old, new) == is_gain
    assert (judge_harm(harm, old, new) == "better") == is_gain


@pytest.mark.parametrize(
    ("metric", "amount", "weighted_s"),
    [(DOWNTIME, 2, 120), (SPLIT_BRAIN, 2, 2), (WRITES_LOST, 1000, 60), (WORST_YEAR, 2, 0)],
)
def test_harms_are_weighed_as_seconds_of_downtime(metric, amount, weighted_s):
    """Minutes would be added to seconds, or downtime would be counted twice."""
    assert NO_PRIORITIES.weigh(metric, amount) == weighted_s
