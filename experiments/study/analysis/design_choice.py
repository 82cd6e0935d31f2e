"""The choice between the designs of a study, which a comparison's text and title both render."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from itertools import combinations
from typing import TYPE_CHECKING, NamedTuple

from sengu.experiments.decisions.lead import list_doubts
from sengu.experiments.decisions.recommendation import Recommendation, recommend
from sengu.experiments.results.amounts import AmountFormat
from sengu.experiments.study.analysis.sweep.conclusion import describe_gap_levels, describe_levels
from sengu.experiments.study.analysis.sweep.judging import judge_metric
from sengu.experiments.study.analysis.sweep.metrics import FAILOVER_OUTAGE, name_briefly

if TYPE_CHECKING:
    from sengu.experiments.decisions.lead import Gap
    from sengu.experiments.results.metrics import Metric
    from sengu.experiments.results.summary import DesignSummary
    from sengu.experiments.study.analysis.sweep.changes import SweptPoints


class Change(NamedTuple):
    """A difference in one metric; ``levels`` is a phrase such as ``from 12 to 21 min``."""

    metric: Metric
    is_rise: bool
    levels: str


class DesignChoice(NamedTuple):
    """The recommendation under one profile, and how its alternative differs from the first.

    Attributes:
        changes: the clear ones, the largest first; those that decide nothing come last.
        doubts: the costs that are large, but not significant.
        fatal: the designs that stay down after the death of a host that another design survives.
    """

    advice: Recommendation
    changes: Sequence[Change]
    doubts: Sequence[Change] = ()
    fatal: Collection[str] = ()


def choose_designs(
    points: SweptPoints, decided: Metric | None = None, asked: Sequence[Metric] = ()
) -> dict[str, DesignChoice]:
    """Return the choice under each profile with several designs.

    ``decided`` is the metric of ``--decide``. The changes include the ``asked`` metrics.
    """
    by_profile: dict[str, dict[str, DesignSummary]] = {}
    for summary in points.summaries:
        by_profile.setdefault(summary.profile, {})[summary.design] = summary

    return {
        profile: _choose(points, designs, decided, asked)
        for profile, designs in by_profile.items()
        if len(designs) > 1
    }


def _choose(
    points: SweptPoints,
    designs: dict[str, DesignSummary],
    decided: Metric | None,
    asked: Sequence[Metric],
) -> DesignChoice:
    unsafe = points.list_unsafe(list(designs))
    compared = [summary.point for summary in designs.values()]
    advice = recommend(points.estimates, compared, decided, unsafe=unsafe)
    lead = advice.lead

    changes = {gap.metric: read_gap(gap) for gap in (*lead.better, *lead.worse, *lead.costs)}
    for metric in (*asked, FAILOVER_OUTAGE):
        if change := _compare(points, metric, designs[lead.reference], designs[lead.alternative]):
            changes.setdefault(metric, change)

    if outage := changes.get(FAILOVER_OUTAGE):
        fact = f"{name_briefly(FAILOVER_OUTAGE)} {outage.levels}"
        drawbacks = "Worse" if lead.worse else "Cost"
        advice = advice.add_fact(drawbacks if outage.is_rise else "Better", fact)

    rises = [metric for metric, change in changes.items() if change.is_rise]
    return DesignChoice(
        advice=advice,
        changes=list(changes.values()),
        doubts=[read_gap(gap) for gap in list_doubts(lead.unclear, rises)],
        fatal=[design for design in designs if points.leaves_users_down(design)],
    )


def read_gap(gap: Gap) -> Change:
    """Return the direction and the levels of a gap."""
    return Change(gap.metric, is_rise=gap.change > 0, levels=describe_gap_levels(gap))


def _compare(
    points: SweptPoints, metric: Metric, start: DesignSummary, end: DesignSummary
) -> Change | None:
    """Return the change of a metric, if it is clear."""
    shift = judge_metric(points, metric, start, end)
    if shift is None or not shift.is_clear:
        return None

    before = start.estimate(metric)
    after = end.estimate(metric)
    means = float(before or 0.0), float(after or 0.0)
    amounts = AmountFormat.fit(metric, means).distinguish([means])
    return Change(metric, shift.direction == "higher", describe_levels(amounts, before, after))


def has_different_outages(points: SweptPoints) -> bool:
    """Return whether any two designs differ clearly in the outage per failover."""
    pairs = combinations(points.summaries, 2)
    return any(_compare(points, FAILOVER_OUTAGE, *pair) for pair in pairs)
