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
from sengu.experiments.text.conclusion.names import Names
from sengu.experiments.text.conclusion.text import (
    WEIGHTS,
    Statement,
    list_details,
    word_conclusion,
)

METRICS = (DOWNTIME, SPLIT_BRAIN, WRITES_LOST)
MARGIN = 5.0
"""Half the width of each interval: a greater difference is significant."""


def decide(
    means: Mapping[str, tuple[float, ...]], decided: Metric | None = None, needed: int | None = None
) -> Conclusion:
    """Apply the rule to designs with these means of `METRICS`, then the bad year and two more."""

    def estimate(point: Point, metric: Metric) -> Interval:
        order = (*METRICS, WORST_YEAR, BOTH_WRITTEN, SPLIT_BRAIN_RISK)
        mean = dict(zip(order, means[point[0]], strict=False)).get(metric, 0.0)
        return Interval(mean, mean, mean, "", 40, 40)

    def difference(metric: Metric, first: Point, second: Point, _: float) -> Interval | None:
        more = float(estimate(first, metric)) - float(estimate(second, metric))
        margin = MARGIN / 100 if metric == SPLIT_BRAIN_RISK else MARGIN
        short = needed if metric == DOWNTIME else None
        interval = Interval(more, more - margin, more + margin, "", 40, 40, needed=short)
        return interval if more else None

    figures: Any = SimpleNamespace(estimate=estimate, difference=difference)
    summaries = [DesignSummary(design, "p", 40, 0, 40, "year", 40) for design in means]
    return conclude(SweptPoints(figures, summaries), decided=decided)


def apply_rule(*arguments: Any, **options: Any) -> Recommendation:
    advice = decide(*arguments, **options).main.advice
    assert advice is not None
    return advice


def word(*arguments: Any, **options: Any) -> Statement:
    return word_conclusion(decide(*arguments, **options))


def write_in_full(*arguments: Any, **options: Any) -> str:
    """Return the conclusion with the details of ``--all``."""
    conclusion = decide(*arguments, **options)
    details = list_details(conclusion.main, Names(conclusion))
    return " ".join([word_conclusion(conclusion).join(), *details])


@pytest.mark.parametrize(
    ("means", "text"),
    [
        (
            {"a": (11, 90, 90), "b": (10, 9, 9)},
            "Choose “b”: it cuts split brain from 1.5 min to 9 s a year. Better with “b” instead "
            "of “a”: split brain from 1.5 min to 9 s; lost writes from 90 to 9. Not significant: "
            "“b” may have up to 4 min more downtime a year.",
        ),
        (
            {"a": (10, 0, 90), "b": (14, 0, 9)},
            "Prefer “b”: it cuts lost writes from 90 to 9 a year. Better with “b” instead of “a”: "
            "lost writes from 90 to 9. Unclear: downtime from 10 to 14 min (not significant). "
            "No design is clearly best.",
        ),
        (
            {"a": (60, 0, 0, 215), "b": (50, 0, 0, 450)},
            "Prefer “b”, in a trade-off: it cuts downtime, but raises downtime in a bad year. "
            "Better with “b” instead of “a”: downtime from 1 h to 50 min. Worse: downtime in a bad "
            "year from 3 h 35 min to 7 h 30 min. Weighted harm is lower with “b” than with “a”. "
            + WEIGHTS,
        ),
        (
            {"a": (10, 9000, 0), "b": (50, 9, 0)},
            "Prefer “b”, in a trade-off: it cuts split brain, but raises downtime. Better with “b” "
            "instead of “a”: split brain from 2 h 30 min to 9 s. Worse: downtime from 10 to 50 "
            f"min. Weighted harm is lower with “b” than with “a”. {WEIGHTS}",
        ),
        (
            {"a": (10, 0, 0), "b": (11, 0, 0), "c": (50, 0, 0)},
            "Prefer “a”; no design is clearly better. Unclear with “b” instead of “a”: downtime "
            "from 10 to 11 min (not significant). Overall, “a” is tied with “b”. Ruled out: “c”.",
        ),
    ],
)
def test_the_text_claims_only_significant_differences(
    means: Mapping[str, tuple[float, ...]], text: str
) -> None:
    """If this fails, readers choose a design because of noise."""
    assert write_in_full(means) == text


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
    assert word(means).fields == {
        "Better": ["downtime from 2 h 25 min to 9 s", "lost writes from 5,300 to 0.3"],
        "Cost": ["split brain from none seen to 2.2 min"],
    }
    assert advice.better["stuck", "third-site"] == (SPLIT_BRAIN,)
    assert advice.decisive["stuck", "third-site"] == ()


def test_much_more_split_brain_is_a_cost() -> None:
    """If this fails, 56 % more split brain is called too small to matter."""
    means = {"two": (100, 3060, 0, 0, 660), "three": (50, 4800, 0, 0, 114)}
    assert apply_rule(means).design == "three"
    assert word(means).fields["Cost"] == [
        "split brain from 51 min to 1 h 20 min",
        "time with writes to both masters from 11 to 1.9 min",
    ]
    slight = write_in_full({"two": (100, 3060, 0), "three": (50, 3090, 0)})
    assert "Too small to matter: “three” has 30 s more" in slight and "Cost" not in slight


def test_a_short_split_brain_that_loses_writes_is_a_trade_off() -> None:
    """If this fails, diverging data is dismissed because it takes only seconds."""
    advice = apply_rule({"safe": (145, 0, 0), "fast": (0.15, 12, 900)})
    assert advice.outcome == "trade-off"
    assert advice.decisive["safe", "fast"] == (SPLIT_BRAIN, WRITES_LOST)


def test_a_tiny_relative_difference_decides_nothing() -> None:
    """If this fails, pairing makes 1 % significant, and a design is recommended for it."""
    means = {"a": (1000, 0, 0), "b": (1010, 0, 0)}
    assert not apply_rule(means).design
    assert "“b” has 10 min more downtime a year than “a”" in write_in_full(means)


def test_decide_follows_its_metric_and_names_the_cost() -> None:
    """With --decide split-brain, the recommendation follows split brain, not downtime."""
    means = {"a": (10, 90, 0), "b": (50, 9, 0)}
    assert apply_rule(means, DOWNTIME).design == "a"
    advice = apply_rule(means, SPLIT_BRAIN)
    assert advice.design == "b"
    assert word(means, SPLIT_BRAIN).fields["Worse"] == ["downtime from 10 to 50 min"]
    assert not apply_rule(means, WRITES_LOST).design


def test_too_few_years_recommend_nothing() -> None:
    """If this fails, a design is recommended although its downtime is unknown."""
    means = {"a": (10, 90, 0), "b": (11, 9, 0)}
    advice = apply_rule(means, needed=80)
    assert (advice.design, advice.outcome) == ("", "too few years")
    assert "about 80 needed" in word(means, needed=80).headline


def test_only_a_dominated_design_is_ruled_out() -> None:
    """If this fails, a page rules out the design with the least downtime, for want of precision."""
    advice = apply_rule({"fast": (10, 0, 90), "safe": (14, 0, 9), "poor": (30, 0, 90)})
    assert advice.outcome == "trade-off"
    dominating = [advice.list_dominating(design) for design in ("fast", "safe", "poor")]
    assert dominating == [[], [], ["fast", "safe"]]


def test_an_insignificant_difference_is_printed_only_if_it_blocks() -> None:
    """If this fails, doubts that decide nothing bury the answer, or a deciding one is hidden."""
    clear = {"a": (11, 90, 90), "b": (10, 9, 9)}
    assert write_in_full(clear).startswith(f"{word(clear).join()} Not significant")
    assert "Unclear" in word({"a": (10, 0, 90), "b": (14, 0, 9)}).fields


@pytest.mark.parametrize(
    ("before", "after", "better"),
    [
        (
            (26, 720, 1700, 90, 0, 0.22),
            (20, 88, 15, 70, 0, 0.013),
            [
                "split-brain risk from 22 to 1.3 %",
                "downtime from 26 to 20 min",
                "lost writes from 1,700 to 15",
            ],
        ),
        (
            (1, 36_000, 0, 0, 0, 0.98),
            (1, 3600, 0, 0, 0, 0.9),
            ["split brain from 10 to 1 h", "split-brain risk from 98 to 90 %"],
        ),
        ((1, 0, 1140), (1, 0, 1060), ["lost writes from 1,140 to 1,060"]),
    ],
)
def test_the_largest_difference_comes_first(before, after, better) -> None:
    """If this fails, a headline names a minor gain, or one from a number to the same number."""
    assert word({"old": before, "new": after}).fields == {"Better": better}


def test_the_nearest_rival_shows_the_choice_in_any_order() -> None:
    """If this fails, a trade-off is illustrated by two equal designs, or by one that is out."""
    others = {"twin": (11, 0, 900), "safe": (30, 0, 9), "bad": (90, 0, 900)}
    for order in permutations(others.items()):
        statement = word({"fast": (10, 0, 900), **dict(order)})
        assert statement.headline == (
            "Prefer “fast”, in a trade-off: “safe” cuts lost writes, but raises downtime."
        )
        assert statement.remarks == [
            "Weighted harm is lower with “fast” than with “safe”.",
            "Overall, “fast” is tied with “twin”.",
            "Ruled out: “bad”.",
            WEIGHTS,
        ]


def test_a_leader_is_compared_with_the_first_design_alone() -> None:
    """If this fails, "from" is the value of a design that nobody runs."""
    statement = word({"a": (50, 0, 90), "b": (20, 0, 9), "c": (10, 0, 900)}, DOWNTIME)
    assert statement.fields == {
        "Better": ["downtime from 50 to 10 min"],
        "Worse": ["lost writes from 90 to 900"],
    }
