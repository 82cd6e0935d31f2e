"""The rule that recommends a design, for `compare`, `review` and the board.

A design that dominates all others in the headline metrics is recommended (see ``dominance.py``).
With ``--decide``, only the chosen metric counts. If no design qualifies, the result is a trade-off
or no significant difference. Nothing is recommended if the sample is too small to compare a metric.
"""

from collections.abc import Collection, Sequence
from dataclasses import dataclass
from typing import Final

from sengu.experiments.estimate.decisions.dominance import (
    Advantages,
    Evidence,
    Shortfall,
    list_dominating,
)
from sengu.experiments.estimate.decisions.lead import Lead, find_lead, sort_by_harm
from sengu.experiments.estimate.decisions.priorities import NO_PRIORITIES, Priorities
from sengu.experiments.results.metrics import (
    CLASS_DOWN,
    DOWNTIME,
    SPLIT_BRAIN,
    SPLIT_BRAIN_RISK,
    WORST_YEAR,
    WRITES_LOST,
    Metric,
)
lazy from sengu.experiments.estimate.decisions.estimates import PointEstimates
lazy from sengu.experiments.results.summary import Point

HEADLINE: Final = (DOWNTIME, WORST_YEAR, SPLIT_BRAIN, SPLIT_BRAIN_RISK, WRITES_LOST)
"""The metrics of the default table."""


@dataclass(frozen=True)
class Recommendation:
    """The recommended design, or the reason why there is none.

    Attributes:
        design: the recommended design; empty if there is none.
        outcome: "take", "trade-off", "no significant difference" or "too few years".
        evidence: the differences between each two designs.
        undecided: the metrics in which designs differ, but not significantly.
        contenders: the recommended design, or those between which the rule cannot decide.
        lead: the leading design.
        unsafe: the designs that lose a failover which the first design has.
    """

    design: str
    outcome: str
    evidence: Evidence
    undecided: tuple[Metric, ...]
    contenders: tuple[str, ...]
    lead: Lead
    unsafe: tuple[str, ...]

    @property
    def better(self) -> Advantages:
        """For each (design, other), the metrics in which the design is significantly better."""
        return self.evidence.better

    @property
    def clear(self) -> Advantages:
        """The part of `better` that is large, even if it is split brain that decides nothing."""
        return self.evidence.clear

    @property
    def decisive(self) -> Advantages:
        """The part of `better` that is large enough to matter."""
        return self.evidence.decisive

    @property
    def possible(self) -> Advantages:
        """The advantages that are large enough to matter, but not significant."""
        return self.evidence.possible

    @property
    def shortfall(self) -> Shortfall | None:
        """The years that it takes to compare the designs; None if the sample is enough."""
        return self.evidence.find_shortfall()

    def list_dominating(self, design: str) -> list[str]:
        """Return the designs that dominate this one; only those rule it out."""
        if self.outcome == "too few years":
            return []

        # In a study from an early version, ``--decide downtime`` was about `CLASS_DOWN`.
        counted = (*HEADLINE, CLASS_DOWN)
        return list_dominating(design, self.decisive, self.possible, counted)

    @property
    def is_tie(self) -> bool:
        """Whether no contender has a decisive advantage over another."""
        return self.outcome == "no significant difference"

    def to_json(self) -> dict[str, object]:
        """Convert to JSON data, with metrics by command-line name, such as ``split-brain``."""

        def pairs_to_json(pairs: Advantages) -> list[dict[str, object]]:
            return [
                {"design": design, "than": other, "in": [metric.word for metric in metrics]}
                for (design, other), metrics in pairs.items()
                if metrics
            ]

        return {
            "design": self.design or None,
            "outcome": self.outcome,
            "significantly_better": pairs_to_json(self.better),
            "decisively_better": pairs_to_json(self.decisive),
            "possibly_better": pairs_to_json(self.possible),
            "undecided": [metric.word for metric in self.undecided],
        }


def recommend(
    estimates: PointEstimates,
    points: Sequence[Point],
    decided: Metric | None = None,
    *,
    unsafe: Collection[str] = (),
    priorities: Priorities = NO_PRIORITIES,
) -> Recommendation:
    """Recommend one of two or more points of one profile, or explain the trade-off.

    ``decided`` is the metric of ``--decide``, in which every significant difference counts.
    Every change counts from the first point, and ``unsafe`` are the designs that lose one of its
    failovers. In a trade-off, the ``priorities`` decide which design leads.
    """
    points_by_name = {design: (design, profile) for design, profile in points}
    evidence = Evidence(estimates, points_by_name, _choose_metrics(decided), decided, priorities)
    designs = evidence.designs

    undominated = [design for design in designs if not evidence.list_dominating(design)]
    candidates = undominated or designs
    outcome, contenders = _choose_outcome(evidence, candidates)
    winner = candidates[0] if outcome == "take" else ""
    undecided = evidence.list_undecided_metrics(candidates if len(candidates) > 1 else designs)
    unsafe = sort_by_harm(evidence, [design for design in designs if design in unsafe])
    lead = find_lead(evidence, contenders, unsafe)

    listed = [evidence.reference, *sort_by_harm(evidence, designs[1:])]
    contenders = [design for design in listed if design in contenders]

    return Recommendation(
        design=winner,
        outcome=outcome,
        evidence=evidence,
        undecided=undecided,
        contenders=tuple(contenders),
        lead=lead,
        unsafe=tuple(unsafe),
    )


def _choose_metrics(decided: Metric | None) -> list[Metric]:
    """Return the headline metrics; ``decided`` replaces the one with its command-line name."""
    if decided is None:
        return list(HEADLINE)
    return [decided if metric.word == decided.word else metric for metric in HEADLINE]


def _choose_outcome(evidence: Evidence, candidates: Sequence[str]) -> tuple[str, Sequence[str]]:
    """Return the outcome and the contenders; no design dominates one of the ``candidates``."""
    # If two candidates are each better at something, that is a trade-off even in a small sample.
    has_conflict = len(evidence.list_leading(candidates)) >= 2
    if evidence.find_shortfall() and not has_conflict:
        return "too few years", evidence.designs

    first = candidates[0]
    not_beaten_by_first = [
        design
        for design in evidence.designs
        if design != first and first not in evidence.list_dominating(design)
    ]
    if not not_beaten_by_first:
        return "take", [first]

    contenders = candidates
    if len(candidates) == 1:
        # Significance is not transitive: `first` may not beat a design that a third one beats.
        contenders = [first, *not_beaten_by_first]

    if evidence.list_leading(contenders):
        return "trade-off", contenders
    return "no significant difference", contenders
