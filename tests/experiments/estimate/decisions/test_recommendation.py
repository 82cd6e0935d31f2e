"""The rule that all commands use to recommend a design."""

from collections.abc import Mapping
from itertools import permutations, product
from types import SimpleNamespace
from typing import Any

import pytest

from sengu.experiments.estimate.analysis.sweep.changes import SweptPoints
from sengu.experiments.estimate.conclusion.judging import conclude
from sengu.experiments.estimate.conclusion.record import Conclusion
from sengu.experiments.estimate.decisions.recommendation import (
    Recommendation,
)
from sengu.experiments.results.metrics import (
    BOTH_WRITTEN,
    DOWNTIME,
    SPLIT_BRAIN,
    SPLIT_BRAIN_RISK,
    WORST_YEAR,
    WRITES_LOST,
    Metric,
)
from sengu.experiments.results.statistics.interval import Interval
from sengu.experiments.results.summary import DesignSummary, Point

ORDER = (DOWNTIME, SPLIT_BRAIN, WRITES_LOST, WORST_YEAR, BOTH_WRITTEN, SPLIT_BRAIN_RISK)
MARGIN = 5.0
"""Half the width of each interval: a greater difference is significant."""


def decide(
    means: Mapping[str, tuple[float, ...]], decided: Metric | None = None, needed: int | None = None
) -> Conclusion:
    """Apply the rule to designs with these means, in the `ORDER` of the metrics."""

    def estimate(point: Point, metric: Metric) -> Interval:
        mean = dict(zip(ORDER, means[point[0]], strict=False)).get(metric, 0.0)
        return Interval(mean, mean, mean, "", 40, 40)

    def difference(metric: Metric, first: Point, second: Point, *_: float) -> Interval | None:
        more = float(estimate(first, metric)) - float(estimate(second, metric))
        margin = MARGIN / 100 if metric == SPLIT_BRAIN_RISK else MARGIN
        short = needed if metric == DOWNTIME else None
        interval = Interval(more, more - margin, more + margin, "", 40, 40, needed=short)
        return interval if more else None

    figures: Any = SimpleNamespace(
        estimate=estimate,
        difference=difference,
        totals={},
        has_few_years=False,
        paired_years=lambda *_: None,
    )
    summaries = []
    for design in means:
        numbers = {metric.number: estimate((design, "p"), metric) for metric in ORDER}
        summaries.append(DesignSummary(design, "p", 40, 0, 40, "year", 40, numbers))
    return conclude(SweptPoints(figures, summaries), decided=decided)


def list_changes(*arguments: Any) -> tuple[list[Metric], list[Metric]]:
    """Return the metrics that fall, and those that rise, in the step that describes the choice."""
    step = decide(*arguments).main.step
    return [gain.metric for gain in step.gains], [cost.metric for cost in step.costs]


def apply_rule(*arguments: Any, **options: Any) -> Recommendation:
    advice = decide(*arguments, **options).main.advice
    assert advice is not None
    return advice


@pytest.mark.parametrize(
    ("means", "leader", "outcome", "gains", "costs", "doubts"),
    [
        ({"a": (11, 90, 90), "b": (10, 9, 9)}, "b", "best", [SPLIT_BRAIN, WRITES_LOST], [], []),
        ({"a": (10, 0, 90), "b": (14, 0, 9)}, "b", "ahead", [WRITES_LOST], [], [DOWNTIME]),
        (
            {"a": (60, 0, 0, 215), "b": (50, 0, 0, 450)},
            "b",
            "trade-off",
            [DOWNTIME],
            [WORST_YEAR],
            [],
        ),
        ({"a": (10, 9000, 0), "b": (50, 9, 0)}, "b", "trade-off", [SPLIT_BRAIN], [DOWNTIME], []),
        ({"a": (10, 0, 0), "b": (11, 0, 0), "c": (50, 0, 0)}, "a", "tie", [], [], [DOWNTIME]),
    ],
)
def test_a_choice_claims_only_significant_differences(means, leader, outcome, gains, costs, doubts):
    """If this fails, readers choose a design because of noise."""
    conclusion = decide(means)
    assert (conclusion.leader.name, conclusion.outcome) == (leader, outcome)
    assert list_changes(means) == (gains, costs)
    assert [doubt.metric for doubt in conclusion.main.step.doubts] == doubts


def test_a_recommended_design_is_never_significantly_worse() -> None:
    """If this fails, a page would say "Take a" above a table in which a has 13 times the split
    brain.
    """
    taken = 0
    for means in product(product((0.0, 4.0, 8.0), (0.0, 800.0), (0.0,)), repeat=3):
        designs = dict(zip("abc", means, strict=True))
        answers = {apply_rule(dict(order)).design for order in permutations(designs.items())}
        (best,) = answers
        if best:
            taken += 1
            for other in {*designs} - {best}:
                gaps = [
                    mine - theirs
                    for mine, theirs in zip(designs[best], designs[other], strict=True)
                ]
                assert max(gaps) <= MARGIN < -min(gaps), designs
    assert taken


def test_an_idle_second_master_is_not_a_trade_off() -> None:
    """If this fails, seconds of an old master without clients veto hours of saved downtime."""
    means = {"stuck": (145, 0, 5300), "third-site": (0.15, 132, 0.3)}
    advice = apply_rule(means)
    assert advice.design == "third-site"
    assert list_changes(means) == ([DOWNTIME, WRITES_LOST], [SPLIT_BRAIN])
    assert advice.better["stuck", "third-site"] == (SPLIT_BRAIN,)
    assert advice.decisive["stuck", "third-site"] == ()


def test_much_more_split_brain_is_a_cost() -> None:
    """If this fails, 56 % more split brain is called too small to matter."""
    means = {"two": (100, 3060, 0, 0, 660), "three": (50, 4800, 0, 0, 114)}
    assert apply_rule(means).design == "three"
    assert SPLIT_BRAIN in list_changes(means)[1]
    assert list_changes({"two": (100, 3060, 0), "three": (50, 3090, 0)}) == ([DOWNTIME], [])


def test_a_short_split_brain_that_loses_writes_is_a_trade_off() -> None:
    """If this fails, diverging data is dismissed because it takes only seconds."""
    advice = apply_rule({"safe": (145, 0, 0), "fast": (0.15, 12, 900)})
    assert advice.outcome == "trade-off"
    assert advice.decisive["safe", "fast"] == (SPLIT_BRAIN, WRITES_LOST)


def test_a_tiny_relative_difference_decides_nothing() -> None:
    """If this fails, pairing makes 1 % significant, and a design is recommended for it."""
    means = {"a": (1000, 0, 0), "b": (1010, 0, 0)}
    assert not apply_rule(means).design
    assert list_changes(means) == ([], [])


def test_decide_follows_its_metric_and_names_the_cost() -> None:
    """With --decide split-brain, the recommendation follows split brain, not downtime."""
    means = {"a": (10, 90, 0), "b": (50, 9, 0)}
    assert apply_rule(means, DOWNTIME).design == "a"
    advice = apply_rule(means, SPLIT_BRAIN)
    assert advice.design == "b"
    assert list_changes(means, SPLIT_BRAIN) == ([SPLIT_BRAIN], [DOWNTIME])
    assert not apply_rule(means, WRITES_LOST).design


def test_too_few_years_recommend_nothing() -> None:
    """If this fails, a design is recommended although its downtime is unknown."""
    means = {"a": (10, 90, 0), "b": (11, 9, 0)}
    advice = apply_rule(means, needed=80)
    assert (advice.design, advice.outcome) == ("", "too few years")
    assert decide(means, needed=80).outcome == "too few years"


def test_only_a_dominated_design_is_ruled_out() -> None:
    """If this fails, a page rules out the design with the least downtime, for want of precision."""
    advice = apply_rule({"fast": (10, 0, 90), "safe": (14, 0, 9), "poor": (30, 0, 90)})
    assert advice.outcome == "trade-off"
    dominating = [advice.list_dominating(design) for design in ("fast", "safe", "poor")]
    assert dominating == [[], [], ["fast", "safe"]]


@pytest.mark.parametrize(
    ("before", "after", "gains"),
    [
        (
            (26, 720, 1700, 90, 0, 0.22),
            (20, 88, 15, 70, 0, 0.013),
            [SPLIT_BRAIN_RISK, DOWNTIME, WRITES_LOST],
        ),
        ((1, 36_000, 0, 0, 0, 0.98), (1, 3600, 0, 0, 0, 0.9), [SPLIT_BRAIN, SPLIT_BRAIN_RISK]),
        ((1, 0, 1140), (1, 0, 1060), [WRITES_LOST]),
    ],
)
def test_the_largest_difference_comes_first(before, after, gains) -> None:
    """If this fails, a headline names a minor gain, or one that only repeats another."""
    assert list_changes({"old": before, "new": after}) == (gains, [])


def test_the_nearest_rival_shows_the_choice_in_any_order() -> None:
    """If this fails, a trade-off is illustrated by two equal designs, or by one that is out."""
    others = {"twin": (11, 0, 900), "safe": (30, 0, 9), "bad": (90, 0, 900)}
    for order in permutations(others.items()):
        choice = decide({"fast": (10, 0, 900), **dict(order)}).main
        assert (choice.outcome, choice.leader.name, choice.step.end.name) == (
            "trade-off",
            "fast",
            "safe",
        )
        assert [option.name for option in choice.equals] == ["twin"]


def test_a_leader_is_compared_with_the_first_design_alone() -> None:
    """If this fails, "from" is the value of a design that nobody runs."""
    step = decide({"a": (50, 0, 90), "b": (20, 0, 9), "c": (10, 0, 900)}, DOWNTIME).main.step
    levels = [(float(change.before), float(change.after)) for change in (*step.gains, *step.costs)]
    assert levels == [(50, 10), (90, 900)]
