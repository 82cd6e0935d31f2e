"""The rule that all commands use to recommend a design."""

from __future__ import annotations

from collections.abc import Mapping
from itertools import permutations, product
from types import SimpleNamespace
from typing import Any

import pytest

from sengu.experiments.results.metrics import (
    BOTH_WRITTEN,
    DOWNTIME,
    SPLIT_BRAIN,
    WORST_YEAR,
    WRITES_LOST,
    Metric,
)
from sengu.experiments.results.statistics.interval import Interval
from sengu.experiments.results.summary import Point
from sengu.experiments.study.analysis.recommendation import (
    Recommendation,
    recommend,
)

METRICS = (DOWNTIME, SPLIT_BRAIN, WRITES_LOST)
MARGIN = 5.0
"""Half the width of each interval: a greater difference is significant."""


def apply_rule(
    means: Mapping[str, tuple[float, ...]], decided: Metric | None = None, needed: int | None = None
) -> Recommendation:
    """Apply the rule to designs with these means of `METRICS`, a bad year and `BOTH_WRITTEN`."""

    def estimate(point: Point, metric: Metric) -> float:
        return dict(zip((*METRICS, WORST_YEAR, BOTH_WRITTEN), means[point[0]], strict=False)).get(
            metric, 0.0
        )

    def difference(metric: Metric, first: Point, second: Point, _: float) -> Interval | None:
        more = estimate(first, metric) - estimate(second, metric)
        short = needed if metric == DOWNTIME else None
        interval = Interval(more, more - MARGIN, more + MARGIN, "", 40, 40, needed=short)
        return interval if more else None

    figures: Any = SimpleNamespace(estimate=estimate, difference=difference)
    return recommend(figures, [(design, "p") for design in means], decided)


@pytest.mark.parametrize(
    ("means", "text"),
    [
        (
            {"a": (11, 90, 90), "b": (10, 9, 9)},
            "b is best: it has clearly less split brain and fewer lost writes than a. Not "
            "significant, but it may have up to 4 min more downtime a year.",
        ),
        (
            {"a": (10, 0, 90), "b": (14, 0, 9)},
            "A trade-off: b has clearly fewer lost writes than a; a may have less downtime "
            "than b (not significant).",
        ),
        (
            {"a": (60, 0, 0, 215), "b": (50, 0, 0, 450)},
            "A trade-off: a has clearly less downtime in a bad year than b; b has "
            "clearly less downtime than a.",
        ),
        (
            {"a": (10, 9000, 0), "b": (50, 9, 0)},
            "A trade-off: a has clearly less downtime than b; b has clearly less split "
            "brain than a.",
        ),
        (
            {"a": (10, 0, 0), "b": (11, 0, 0), "c": (50, 0, 0)},
            "A tie: no headline metric differs clearly between a and b. "
            "Ruled out: c, since a has clearly less downtime than c.",
        ),
    ],
)
def test_the_text_claims_only_significant_differences(
    means: Mapping[str, tuple[float, ...]], text: str
) -> None:
    """If this fails, readers choose a design because of noise."""
    assert apply_rule(means).text == text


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
    advice = apply_rule({"stuck": (145, 0, 5300), "third-site": (0.15, 132, 0.3)})
    assert advice.text == (
        "third-site is best: it has clearly less downtime and fewer lost writes than stuck. "
        "Cost: third-site has 2.2 min more split brain a year than stuck; clients write to both "
        "masters for 0 s a year, against 0 s with stuck."
    )
    assert advice.better["stuck", "third-site"] == (SPLIT_BRAIN,)
    assert advice.decisive["stuck", "third-site"] == ()


def test_much_more_split_brain_is_a_cost() -> None:
    """If this fails, 56 % more split brain is called too small to matter."""
    advice = apply_rule({"two": (100, 3060, 0, 0, 660), "three": (50, 4800, 0, 0, 114)})
    assert advice.text == (
        "three is best: it has clearly less downtime than two. Cost: three has 29 min more "
        "split brain a year than two; clients write to both masters for 1.9 min a year, against "
        "11 min with two."
    )
    slight = apply_rule({"two": (100, 3060, 0), "three": (50, 3090, 0)})
    assert "Too small to matter: three has 30 s more" in slight.text and not slight.cost


def test_a_short_split_brain_that_loses_writes_is_a_trade_off() -> None:
    """If this fails, diverging data is dismissed because it takes only seconds."""
    advice = apply_rule({"safe": (145, 0, 0), "fast": (0.15, 12, 900)})
    assert advice.outcome == "trade-off"
    assert advice.decisive["safe", "fast"] == (SPLIT_BRAIN, WRITES_LOST)


def test_a_tiny_relative_difference_decides_nothing() -> None:
    """If this fails, pairing makes 1 % significant, and a design is recommended for it."""
    advice = apply_rule({"a": (1000, 0, 0), "b": (1010, 0, 0)})
    assert not advice.design
    assert "b has 10 min more downtime a year than a" in advice.text


def test_decide_follows_its_metric_and_names_the_cost() -> None:
    """With --decide split-brain, the recommendation follows split brain, not downtime."""
    means = {"a": (10, 90, 0), "b": (50, 9, 0)}
    assert apply_rule(means, DOWNTIME).design == "a"
    advice = apply_rule(means, SPLIT_BRAIN)
    assert advice.design == "b"
    assert advice.text.endswith("But a has clearly less downtime than b.")
    assert not apply_rule(means, WRITES_LOST).design


def test_too_few_years_recommend_nothing() -> None:
    """If this fails, a design is recommended although its downtime is unknown."""
    advice = apply_rule({"a": (10, 90, 0), "b": (11, 9, 0)}, needed=80)
    assert (advice.design, advice.outcome) == ("", "too few years")
    assert "about 80 needed" in advice.text


def test_only_a_dominated_design_is_ruled_out() -> None:
    """If this fails, a page rules out the design with the least downtime, for want of precision."""
    advice = apply_rule({"fast": (10, 0, 90), "safe": (14, 0, 9), "poor": (30, 0, 90)})
    assert advice.outcome == "trade-off"
    dominating = [advice.list_dominating(design) for design in ("fast", "safe", "poor")]
    assert dominating == [[], [], ["fast", "safe"]]


def test_an_insignificant_difference_is_printed_only_if_it_blocks() -> None:
    """If this fails, doubts that decide nothing bury the answer, or a deciding one is hidden."""
    clear = apply_rule({"a": (11, 90, 90), "b": (10, 9, 9)})
    assert clear.brief == clear.text.partition(" Not significant")[0] != clear.text
    blocked = apply_rule({"a": (10, 0, 90), "b": (14, 0, 9)})
    assert "a may have less downtime" in blocked.brief
