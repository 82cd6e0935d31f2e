"""The choice between the designs of a study, which a comparison's text and title both render."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import combinations
from typing import TYPE_CHECKING, NamedTuple

from sengu.experiments.decisions.recommendation import Recommendation, recommend
from sengu.experiments.results.amounts import AmountFormat
from sengu.experiments.study.analysis.sweep.conclusion import describe_levels
from sengu.experiments.study.analysis.sweep.judging import judge_metric
from sengu.experiments.study.analysis.sweep.metrics import FAILOVER_OUTAGE, name_briefly

if TYPE_CHECKING:
    from sengu.experiments.results.metrics import Metric
    from sengu.experiments.results.summary import DesignSummary
    from sengu.experiments.study.analysis.sweep.changes import SweptPoints


class Change(NamedTuple):
    """A clear difference in one metric; ``levels`` is a phrase such as ``from 12 to 21 min``."""

    metric: Metric
    is_rise: bool
    levels: str


class DesignChoice(NamedTuple):
    """The recommendation under one profile, and the leader's clear differences from the runner-up.

    The largest change comes first. The outage per failover, which decides nothing, comes last.
    ``is_fatal`` if the leader stays down after the death of a host that another design survives.
    """

    advice: Recommendation
    changes: Sequence[Change]
    is_fatal: bool = False


def choose_designs(points: SweptPoints, decided: Metric | None = None) -> dict[str, DesignChoice]:
    """Return the choice under each profile with several designs; ``decided`` is ``--decide``."""
    by_profile: dict[str, dict[str, DesignSummary]] = {}
    for summary in points.summaries:
        by_profile.setdefault(summary.profile, {})[summary.design] = summary

    return {
        profile: _choose(points, designs, decided)
        for profile, designs in by_profile.items()
        if len(designs) > 1
    }


def _choose(
    points: SweptPoints, designs: dict[str, DesignSummary], decided: Metric | None
) -> DesignChoice:
    advice = recommend(points.estimates, [each.point for each in designs.values()], decided)
    lead = advice.lead

    changes = []
    for gap in (*lead.better, *lead.worse, *lead.costs):
        amounts = AmountFormat.fit(gap.metric, (gap.before.estimate, gap.after.estimate))
        amounts = amounts.distinguish([(gap.before.estimate, gap.after.estimate)])
        levels = describe_levels(amounts, gap.before, gap.after)
        if gap.rival != lead.runner_up:
            levels += f", compared with “{gap.rival}”"
        changes.append(Change(gap.metric, is_rise=gap.change > 0, levels=levels))

    if outage := _compare_outages(points, designs[lead.runner_up], designs[lead.leader]):
        changes.append(outage)
        fact = f"{name_briefly(FAILOVER_OUTAGE)} {outage.levels}"
        drawbacks = "Worse" if lead.worse else "Cost"
        advice = advice.add_fact(drawbacks if outage.is_rise else "Better", fact)
    return DesignChoice(advice, changes, is_fatal=points.leaves_users_down(lead.leader))


def _compare_outages(
    points: SweptPoints, start: DesignSummary, end: DesignSummary
) -> Change | None:
    """Return the change of the outage per failover, if it is clear."""
    shift = judge_metric(points, FAILOVER_OUTAGE, start, end)
    if shift is None or not shift.is_clear:
        return None

    before = start.estimate(FAILOVER_OUTAGE)
    after = end.estimate(FAILOVER_OUTAGE)
    amounts = AmountFormat.fit(FAILOVER_OUTAGE, (float(each or 0.0) for each in (before, after)))
    return Change(FAILOVER_OUTAGE, shift.is_cost, describe_levels(amounts, before, after))


def has_different_outages(points: SweptPoints) -> bool:
    """Return whether any two designs differ clearly in the outage per failover."""
    return any(_compare_outages(points, *pair) for pair in combinations(points.summaries, 2))
