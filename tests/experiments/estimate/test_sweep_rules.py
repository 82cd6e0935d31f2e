"""The rules that rank, tie and bound the points of a sweep, on made-up estimates."""

from dataclasses import replace

import numpy as np
import pytest

from sengu.experiments.estimate.analysis.sweep.metrics import FAILOVER_OUTAGE
from sengu.experiments.estimate.conclusion.judging import conclude
from sengu.experiments.estimate.decisions.lead import list_leaders
from sengu.experiments.estimate.decisions.recommendation import recommend
from sengu.experiments.figures.alternatives import choose_default_panels
from sengu.experiments.results.metrics import (
    DOWNTIME,
    FAILOVERS_TRUE,
    SPLIT_BRAIN,
    SPLIT_BRAIN_RISK,
    WORST_YEAR,
    WRITES_LOST,
)
from tests.support.given_sweeps import compare_points, given_sweep


def sweep_of(means, **options):
    """Return a sweep over x = 1, 2, ..., in which 1 is current and any other harm is 0."""
    count = len(means[DOWNTIME])
    names = [f"x={index + 1}" for index in range(count)]
    zeros = {
        metric: [0.0] * count for metric in (DOWNTIME, SPLIT_BRAIN, SPLIT_BRAIN_RISK, WRITES_LOST)
    }
    return given_sweep(names, zeros | means, current={"x": "1"}, settings=["x"], **options)


def set_bounds(sweep, bounded_metric, low, high):
    """Give a later point minus an earlier one these bounds; the reverse has their negatives."""
    subtract = sweep.estimates.difference

    def difference(metric, first, second, *arguments):
        interval = subtract(metric, first, second, *arguments)
        if metric != bounded_metric:
            return interval
        if first > second:
            return replace(interval, low=low, high=high)
        return replace(interval, low=high and -high, high=low and -low)

    sweep.estimates.difference = difference


def rank(sweep):
    """Return the recommendation at the rates of the reference; None if there is none."""
    return conclude(sweep).main.advice


def list_lowest(advice):
    return list_leaders(advice.evidence, advice.contenders)


def read_direction(step, metric):
    rises = [change.is_rise for change in step.changes if change.metric == metric]
    return next(("higher" if is_rise else "lower" for is_rise in rises), "unclear")


def names_of(points):
    return [point.name for point in points]


@pytest.mark.parametrize(
    ("downtime_min", "writes_lost", "error", "lowest"),
    [
        ([20, 5], [0, 0], 0.1, ["x=2"]),
        ([5, 20], [0, 0], 0.1, ["x=1"]),
        ([10, 9], [0, 0], 0.3, ["x=2", "x=1"]),
        ([10, 9.8], [0, 0], 0.001, ["x=2", "x=1"]),
        ([20, 5.1, 5], [0, 0, 0], 0.1, ["x=3", "x=2"]),
        # A trade-off has a winner only if the net gain is both significant and material.
        ([20, 5], [5000, 18000], 0.01, ["x=2"]),
        ([20, 5], [5000, 18000], 0.3, ["x=2", "x=1"]),
        ([20, 5], [5000, 19500], 0.001, ["x=2", "x=1"]),
        # A gain that is too small to matter cannot outweigh a clear cost.
        ([100, 96], [0, 100], 0.001, ["x=1"]),
    ],
)
def test_the_lowest_points_include_ties(downtime_min, writes_lost, error, lowest):
    """A sweep would name a winner from noise, or deny a clear one."""
    sweep = sweep_of({DOWNTIME: downtime_min, WRITES_LOST: writes_lost}, error=error)
    assert list_lowest(rank(sweep)) == lowest

    advice = recommend(sweep.estimates, [point.point for point in sweep.summaries])
    assert list_lowest(advice) == lowest


@pytest.mark.parametrize(("split_brain_s", "tied"), [(30, False), (60, True), (90, True)])
def test_a_harm_without_a_lower_bound_may_vanish(split_brain_s, tied):
    """A harm that may cancel the leader's gain of at least a minute would count in its favour."""
    means = {DOWNTIME: [20, 5], WRITES_LOST: [0, 1000], SPLIT_BRAIN: [split_brain_s] * 2}
    sweep = sweep_of(means)
    set_bounds(sweep, WRITES_LOST, 1000, 1000)
    set_bounds(sweep, DOWNTIME, -28, -2)
    set_bounds(sweep, SPLIT_BRAIN, None, None)
    assert (len(list_lowest(rank(sweep))) == 2) == tied


@pytest.mark.parametrize(
    ("downtime_min", "direction"), [([20, 5], "lower"), ([5, 20], "higher"), ([5, 5.1], "unclear")]
)
def test_only_a_clear_shift_has_a_mark(downtime_min, direction):
    """A figure would mark noise."""
    assert (
        read_direction(conclude(sweep_of({DOWNTIME: downtime_min})).main.step, DOWNTIME)
        == direction
    )


@pytest.mark.parametrize(
    ("metric", "direction", "is_gain", "is_cost"),
    [
        (DOWNTIME, "lower", True, False),
        (DOWNTIME, "higher", False, True),
        (DOWNTIME, "unclear", False, False),
        (FAILOVERS_TRUE, "lower", False, False),
        (FAILOVERS_TRUE, "higher", False, False),
    ],
)
def test_gains_and_costs_are_shifts_of_something_bad(metric, direction, is_gain, is_cost):
    """A design that no longer fails over would be credited for it."""
    after = {"lower": 5, "higher": 40, "unclear": 20}[direction]
    step = conclude(sweep_of({DOWNTIME: [20, 20], metric: [20, after]}), [metric]).main.step
    assert (bool(step.gains), bool(step.costs)) == (is_gain, is_cost)


@pytest.mark.parametrize(
    ("staying_down", "direction", "blamed"),
    [
        ([], "unclear", []),
        (["x=1"], "lower", ["x=1"]),
        (["x=2"], "higher", ["x=2"]),
        (["x=1", "x=2"], "unclear", []),
    ],
)
def test_a_value_is_blamed_only_if_another_recovers(staying_down, direction, blamed):
    """An outage that never ends would be ignored, or blamed on an unrelated option."""
    choice = conclude(sweep_of({DOWNTIME: [5, 5]}, staying_down=staying_down)).main
    assert read_direction(choice.steps["x=2"], FAILOVER_OUTAGE) == direction
    assert names_of(option for option in choice.options if option.leaves_users_down) == blamed


@pytest.mark.parametrize(
    ("downtime_min", "bad_year_min", "is_shown"),
    [
        ([10, 9.9], [60, 20], True),
        ([10, 5], [60, 20], False),
        ([10, 9.9], [60, 60], False),
        ([9.9, 10], [20, 60], True),
    ],
)
def test_the_bad_year_is_shown_if_it_alone_decides(downtime_min, bad_year_min, is_shown):
    """A value would beat the current one for a reason that no row shows."""
    sweep = sweep_of({DOWNTIME: downtime_min, WORST_YEAR: bad_year_min})
    assert (WORST_YEAR in compare_points(sweep).metrics) == is_shown


@pytest.mark.parametrize(
    ("risk", "writes_lost", "staying_down", "further"),
    [
        ([0, 0], [0, 0], [], []),
        ([0, 0], [50, 50], [], [WRITES_LOST]),
        ([0.2, 0.2], [0, 0], [], [SPLIT_BRAIN_RISK]),
        ([0.2, 0.6], [0, 50], [], [SPLIT_BRAIN_RISK, WRITES_LOST]),
        ([0.2, 0.2], [50, 50], ["x=2"], [SPLIT_BRAIN_RISK, WRITES_LOST, FAILOVER_OUTAGE]),
    ],
)
def test_only_an_empty_panel_is_omitted(risk, writes_lost, staying_down, further):
    """A figure would omit the gain or the cost that its conclusion names."""
    means = {DOWNTIME: [20, 10], SPLIT_BRAIN_RISK: risk, WRITES_LOST: writes_lost}
    sweep = sweep_of(means, staying_down=staying_down)
    assert choose_default_panels(compare_points(sweep)) == [DOWNTIME, *further]
    designs = replace(sweep, summaries=[replace(s, swept_values={}) for s in sweep.summaries])
    assert choose_default_panels(compare_points(designs)) == [DOWNTIME, *further]


def test_points_are_compared_under_the_same_rates():
    """A sweep would recommend a failure rate, or mark a row because its rate is another."""
    names = [f"x={x}, mtbf={mtbf}" for mtbf in ("1y", "9y") for x in (1, 2, 3)]
    means = {metric: [30, 10, 20, 3, 1, 3] for metric in (DOWNTIME, WRITES_LOST)}
    sweep = given_sweep(names, means, settings=["x"])
    conclusion = conclude(sweep)
    assert names_of(conclusion.main.options) == names[:3]
    assert conclusion.best == "x=2, mtbf=1y"

    steps = [*choice.steps.values() for choice in conclusion.choices]
    marked = [step.end for step in steps if read_direction(step, DOWNTIME) != "unclear"]
    assert names_of(marked) == ["x=2, mtbf=1y", "x=3, mtbf=1y", "x=2, mtbf=9y"]


def test_the_current_value_is_ranked_among_many():
    """A long sweep would compare every two rows, or forget the row that users have today."""
    sweep = sweep_of({DOWNTIME: [90 - 2 * number for number in range(30)]}, error=0.001)
    advice = rank(sweep)
    compared = {design for design, _ in advice.better}
    assert len(compared) == 10
    assert "x=1" in compared
    assert list_lowest(advice) == ["x=30"]


@pytest.mark.parametrize(("downtime_min", "is_ranked"), [([20, 5, 20], True), ([5, 5, 20], False)])
def test_few_years_must_separate_the_best_alternative(downtime_min, is_ranked):
    """One very bad value would make a small sample seem enough to rank the good ones."""
    sweep = sweep_of({DOWNTIME: downtime_min})
    sweep.estimates.has_few_years = True
    assert (conclude(sweep).outcome != "too few years") == is_ranked


@pytest.mark.parametrize("current", ["1", "3"])
def test_a_sign_test_breaks_no_tie(current):
    """A value would seem to have the least mean harm because most of its years are better."""
    names = ["x=1", "x=2", "x=3"]
    means = [106, 32, 39]
    sweep = given_sweep(names, {DOWNTIME: means}, error=0.5, settings=["x"], current={"x": current})
    years = {name: np.full(50, float(mean)) for name, mean in zip(names, means, strict=True)}
    sweep.estimates.paired_years = lambda points, metric: years
    assert list_lowest(rank(sweep)) == ["x=2", "x=3"]
