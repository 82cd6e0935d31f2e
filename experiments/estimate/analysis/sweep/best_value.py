"""Choose among the points of a sweep, by the rule of ``sengu compare``.

*Weighted harm* is the sum of downtime, split brain and lost writes, each in seconds of downtime.
"""

from collections.abc import Sequence
from typing import Final

from sengu.experiments.estimate.decisions.materiality import weigh
from sengu.experiments.estimate.decisions.recommendation import Recommendation, recommend
from sengu.experiments.results.metrics import HARM
lazy from sengu.experiments.estimate.analysis.sweep.changes import SweptPoints
lazy from sengu.experiments.results.summary import DesignSummary

MAX_CANDIDATES: Final = 10
"""Heuristic: the rule compares each two points, so it gets only the least harmful of many."""


def weigh_point(point: DesignSummary) -> float:
    """Return the weighted harm of a point, in seconds a year."""
    return sum(weigh(metric, float(point.estimate(metric) or 0.0)) for metric in HARM)


def recommend_point(sweep: SweptPoints, points: Sequence[DesignSummary]) -> Recommendation | None:
    """Compare points with the same rates; None without a choice, or if the sample is too small."""
    reference = sweep.find_reference(points)
    others = [point for point in points if point.runs and point is not reference]
    if not sweep.settings or not others or not reference.runs:
        return None

    others.sort(key=lambda point: (weigh_point(point), point.design))
    candidates = [reference, *others][:MAX_CANDIDATES]
    unsafe = sweep.list_unsafe([point.design for point in candidates])
    advice = recommend(sweep.estimates, [point.point for point in candidates], unsafe=unsafe)
    if advice.outcome == "too few years" or (advice.is_tie and sweep.estimates.has_few_years):
        return None
    return advice
