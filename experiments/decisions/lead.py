"""The leader of a comparison, its runner-up, and their differences, the largest first."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.decisions.materiality import is_material, weigh
from sengu.experiments.results.metrics import (
    DOWNTIME,
    HARM,
    LONG_SPLIT_BRAIN_S,
    SPLIT_BRAIN,
    SPLIT_BRAIN_RISK,
    WORST_YEAR,
    Metric,
)

if TYPE_CHECKING:
    from sengu.experiments.decisions.dominance import Advantages, Evidence
    from sengu.experiments.results.statistics.interval import Interval

_MAIN_METRIC: Final = {SPLIT_BRAIN: SPLIT_BRAIN_RISK, WORST_YEAR: DOWNTIME}
"""The metrics that usually repeat what another one says."""


class Gap(NamedTuple):
    """A metric of a rival (``before``) and of the leader (``after``)."""

    metric: Metric
    rival: str
    before: Interval
    after: Interval

    @property
    def change(self) -> float:
        """The leader's value minus the rival's, in the unit of the metric."""
        return self.after.estimate - self.before.estimate

    @property
    def share(self) -> float:
        """The difference, relative to the larger value."""
        return abs(self.change) / (max(self.before.estimate, self.after.estimate) or 1.0)


class Lead(NamedTuple):
    """The leader's differences from the runner-up. A disadvantage may be against a third design.

    Attributes:
        better: the clear advantages.
        worse: the decisive disadvantages.
        costs: clearly more split brain that is not decisive.
        unclear: the disadvantages that are large, but not significant.
        minor: the differences that are significant, but small.
        is_trade_off: whether each of the two has a decisive advantage.
    """

    leader: str
    runner_up: str
    better: list[Gap]
    worse: list[Gap]
    costs: list[Gap]
    unclear: list[Gap]
    minor: list[Gap]
    is_trade_off: bool


def find_lead(evidence: Evidence, contenders: Sequence[str]) -> Lead:
    """Compare the best of the contenders with its main rival; ties go by weighted harm."""
    beats = evidence.has_decisive_advantage

    def rank_by_harm(design: str) -> tuple[int, float, str]:
        return len(evidence.list_dominating(design)), _weigh_design(evidence, design), design

    ranked = sorted(evidence.designs, key=rank_by_harm)
    finalists = [design for design in ranked if design in contenders]
    leading = evidence.list_leading(finalists) or finalists
    leader = min(leading, key=lambda design: any(beats(other, design) for other in finalists))

    # A contender that differs from the leader shows the choice better than its twin does.
    rivals = sorted(
        (design for design in ranked if design != leader),
        key=lambda rival: (rival in contenders, beats(leader, rival), beats(rival, leader)),
        reverse=True,
    )
    runner_up = rivals[0]

    def list_losses(advantages: Advantages) -> dict[Metric, str]:
        """Return the first rival that has an advantage in each metric."""
        return {metric: rival for rival in reversed(rivals) for metric in advantages[rival, leader]}

    worse = list_losses(evidence.decisive)
    clear_losses = list_losses(evidence.clear)
    costs = {metric: rival for metric, rival in clear_losses.items() if metric not in worse}
    better = dict.fromkeys(evidence.clear[leader, runner_up], runner_up)
    significant = evidence.better[leader, runner_up] + evidence.better[runner_up, leader]
    minor = {metric: runner_up for metric in significant if metric not in better | clear_losses}

    return Lead(
        leader=leader,
        runner_up=runner_up,
        better=list_gaps(evidence, leader, better),
        worse=list_gaps(evidence, leader, worse),
        costs=list_gaps(evidence, leader, costs),
        unclear=list_gaps(evidence, leader, list_losses(evidence.possible)),
        minor=list_gaps(evidence, leader, minor),
        is_trade_off=beats(leader, runner_up) and beats(runner_up, leader),
    )


def list_leaders(evidence: Evidence, contenders: Sequence[str], lead: Lead) -> list[str]:
    """Return the contenders that are not clearly behind; in a trade-off, by weighted harm."""
    ranked = sorted(contenders, key=lambda design: _weigh_design(evidence, design))
    if lead.is_trade_off:
        first, *others = ranked
        return [first, *(other for other in others if not _does_more_harm(evidence, other, first))]

    ranked.sort(key=lambda design: design != lead.leader)
    return [design for design in ranked if not evidence.has_decisive_advantage(lead.leader, design)]


def _weigh_design(evidence: Evidence, design: str) -> float:
    """Return a design's weighted harm, in seconds a year."""
    return sum(weigh(metric, evidence.mean_of(metric, design)) for metric in HARM)


def _does_more_harm(evidence: Evidence, design: str, leader: str) -> bool:
    """Return whether a design has significantly more weighted harm, by enough to matter.

    The sum of the harms' lower bounds is a lower bound, however the harms are correlated.
    """
    excess_low_s = 0.0
    for metric, excess in evidence.gains[leader, design].items():
        low = excess.low
        if low is None:
            low = -evidence.mean_of(metric, leader)  # A harm cannot fall below 0.
        excess_low_s += weigh(metric, low)

    level_min = _weigh_design(evidence, design) / 60
    excess_min = level_min - _weigh_design(evidence, leader) / 60
    return excess_low_s > 0 and is_material(DOWNTIME, excess_min, level_min)


def weigh_risk(change: float, risk: float, split_brain_s: float) -> float:
    """Return a change of the split-brain risk as its share of the split brain, to rank it."""
    return abs(change) * max(split_brain_s / (risk or 1.0), LONG_SPLIT_BRAIN_S)


def list_gaps(evidence: Evidence, leader: str, rivals: dict[Metric, str]) -> list[Gap]:
    """Return the gap to each metric's rival, the most harmful first, without repetitions."""
    gaps = {}
    for metric, rival in rivals.items():
        before = evidence.estimates.estimate(evidence.points[rival], metric)
        after = evidence.estimates.estimate(evidence.points[leader], metric)
        if before is not None and after is not None:
            gaps[metric] = Gap(metric, rival, before, after)

    for metric, main in _MAIN_METRIC.items():
        is_paired = metric in gaps and main in gaps and rivals[metric] == rivals[main]
        # A risk near 100 % hardly moves, even if most of the split brain is gone.
        if is_paired and metric != evidence.decided and gaps[metric].share < 2 * gaps[main].share:
            del gaps[metric]

    def rank(gap: Gap) -> tuple[bool, bool, float]:
        harm_s = weigh(gap.metric, abs(gap.change))
        if gap.metric == SPLIT_BRAIN_RISK:
            split_s = max(evidence.mean_of(SPLIT_BRAIN, name) for name in (leader, gap.rival))
            harm_s = weigh_risk(gap.change, max(gap.before.estimate, gap.after.estimate), split_s)
        is_decisive = gap.metric in evidence.decisive[leader, gap.rival]
        return gap.metric == evidence.decided, is_decisive, harm_s

    return sorted(gaps.values(), key=rank, reverse=True)
