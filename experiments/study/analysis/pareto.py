"""Find the Pareto front of the designs, and the designs that are significantly dominated."""

from __future__ import annotations

from collections.abc import Hashable, Mapping, Sequence
from typing import TYPE_CHECKING, Final, TypeVar

from sengu.experiments.results.metrics import DOWNTIME, HARM, SPLIT_BRAIN, Metric
from sengu.experiments.study.analysis.paired_comparison import (
    Ranking,
    difference_between,
)

if TYPE_CHECKING:
    import pandas as pd

    from sengu.experiments.results.summary import DesignSummary


def pareto_front(rankings: Sequence[Ranking], profile: str, hosts: Mapping[str, int]) -> list[str]:
    """Return the designs that no other design dominates under a profile.

    Dominance considers the means over the paired years and the number of ``hosts``. The designs are
    in the order of the first ranking.
    """
    losses: dict[str, list[float]] = {}
    for ranking in rankings:
        if ranking.profile == profile and ranking.metric in HARM:
            for standing in ranking.standings:
                losses.setdefault(standing.design, []).append(standing.value.estimate)
    points = {design: (*means, hosts[design]) for design, means in losses.items()}
    return find_undominated(points)


PARETO_METRICS: Final = (DOWNTIME, SPLIT_BRAIN)
"""The metrics of the Pareto plot, in the order of its axes."""


def dominated_designs(
    runs: pd.DataFrame | None, summaries: Sequence[DesignSummary], hosts: Mapping[str, int]
) -> frozenset[tuple[str, str]]:
    """Return the (design, profile) pairs that another design significantly dominates.

    The other design has no more hosts, is worse in no metric of `PARETO_METRICS`, and is better in
    at least one respect. ``runs`` needs the columns design, profile, replication, status and
    horizon_s, and the columns of those metrics.
    """
    dominated = set()
    for profile in dict.fromkeys(summary.profile for summary in summaries if summary.runs):
        finished = [summary for summary in summaries if summary.profile == profile and summary.runs]
        own_runs = None if runs is None else runs[runs["profile"] == profile]
        comparison = _ProfileComparison(own_runs, finished, hosts)
        dominated |= {
            (design, profile) for design in filter(comparison.is_dominated, comparison.means)
        }
    return frozenset(dominated)


class _ProfileComparison:
    """The designs under one profile. ``means`` are by design, in the order of `PARETO_METRICS`."""

    def __init__(
        self,
        runs: pd.DataFrame | None,
        summaries: Sequence[DesignSummary],
        hosts: Mapping[str, int],
    ) -> None:
        self.runs, self.summaries, self.hosts = runs, summaries, hosts
        self.means = {
            summary.design: [summary.numbers[metric.number].estimate for metric in PARETO_METRICS]
            for summary in summaries
        }
        points = {design: (hosts[design], *means) for design, means in self.means.items()}
        self.front = find_undominated(points)

    def compare_metric(self, metric: Metric, design: str, other: str) -> int:
        """Return 1 if the design is significantly worse, 0 if both are equal, -1 if undecided."""
        difference = difference_between(self.runs, self.summaries, metric, design, other)
        if difference is None:
            return -1
        if difference.p_any_high is not None:
            return 0
        return 1 if difference.is_significantly_positive else -1

    def is_dominated(self, design: str) -> bool:
        """Return whether a design on the front significantly dominates this one."""
        for other in self.front:
            if other != design and self.hosts[other] <= self.hosts[design]:
                comparisons = [
                    self.compare_metric(metric, design, other) for metric in PARETO_METRICS
                ]
                fewer_hosts = self.hosts[other] < self.hosts[design]
                if min(comparisons) >= 0 and (max(comparisons) > 0 or fewer_hosts):
                    return True
        return False


Name = TypeVar("Name", bound=Hashable)


def find_undominated(points: Mapping[Name, Sequence[float]]) -> list[Name]:
    """Return the names of the non-dominated points, in their original order."""
    return [
        name
        for name, point in points.items()
        if not any(_dominates(other, point) for other in points.values())
    ]


def _dominates(point: Sequence[float], other: Sequence[float]) -> bool:
    """Return whether ``point`` is no worse than ``other`` in any metric, and better in one."""
    pairs = list(zip(point, other, strict=True))
    return all(a <= b for a, b in pairs) and any(a < b for a, b in pairs)
