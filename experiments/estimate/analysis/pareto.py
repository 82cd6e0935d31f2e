"""Find the Pareto front of the designs."""

from collections.abc import Mapping, Sequence

from sengu.experiments.estimate.analysis.paired_comparison import Ranking
from sengu.experiments.results.metrics import HARM


def pareto_front(rankings: Sequence[Ranking], profile: str, hosts: Mapping[str, int]) -> list[str]:
    """Return the designs that no other design dominates under a profile.

    Dominance considers the means over the paired years and the number of ``hosts``. The designs are
    in the order of the first ranking.
    """
    means: dict[str, list[float]] = {}
    for ranking in rankings:
        if ranking.profile == profile and ranking.metric in HARM:
            for standing in ranking.standings:
                means.setdefault(standing.design, []).append(standing.value.estimate)

    objectives = {design: (*harms, hosts[design]) for design, harms in means.items()}
    return [
        design
        for design, values in objectives.items()
        if not any(_dominates(other, values) for other in objectives.values())
    ]


def _dominates(point: Sequence[float], other: Sequence[float]) -> bool:
    """Return whether ``point`` is no worse than ``other`` in any metric, and better in one."""
    pairs = list(zip(point, other, strict=True))
    return all(a <= b for a, b in pairs) and any(a < b for a, b in pairs)
