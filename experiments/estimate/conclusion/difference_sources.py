"""Explain the difference between two options by the fault that it comes from."""

from collections import defaultdict
from typing import NamedTuple

from sengu.experiments.estimate.analysis.sweep.changes import SweptPoints
from sengu.experiments.estimate.conclusion.record import Change, OptionStep
from sengu.experiments.results.metrics import HARM, SPLIT_BRAIN, SPLIT_BRAIN_RISK, Metric


class DifferenceSource(NamedTuple):
    """The fault that explains most of the difference in an annual figure.

    Attributes:
        cause: its entry in the profile.
        target: its target; empty if no one target explains half of the difference.
    """

    metric: Metric
    cause: str
    target: str


def explain_difference(
    points: SweptPoints, step: OptionStep, change: Change
) -> DifferenceSource | None:
    """Return the source of a step's change; None unless one cause explains half of it."""
    metric = SPLIT_BRAIN if change.metric == SPLIT_BRAIN_RISK else change.metric
    if metric not in HARM:
        return None

    better, worse = (step.start, step.end) if change.is_rise else (step.end, step.start)
    costs = points.fault_costs
    excess = defaultdict[str, defaultdict[str, float]](lambda: defaultdict(float))
    for sign, option in ((-1, better), (1, worse)):
        for fault in costs[option.summary.point]:
            excess[fault.cause][fault.target] += sign * fault.harms[metric].estimate

    by_cause = {cause: sum(targets.values()) for cause, targets in excess.items()}
    half = sum(by_cause.values()) / 2
    cause = max(by_cause, key=by_cause.__getitem__, default="")
    if not cause or not 0 < half <= by_cause[cause]:
        return None

    # A target that has more than its whole cause may only have another name in the other design.
    target = max(excess[cause], key=excess[cause].__getitem__)
    explains_half = half <= excess[cause][target] <= 1.5 * by_cause[cause]
    return DifferenceSource(metric, cause, target if explains_half else "")
