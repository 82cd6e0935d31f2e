"""The rule that recommends a design, for `compare`, `review`, `improve` and the board.

A design that dominates all others in the headline metrics is recommended (see ``dominance.py``).
With ``--decide``, only the chosen metric counts, and the recommendation states the design's
disadvantages in the other metrics. If no design qualifies, the result is a trade-off or no
significant difference. Nothing is recommended if the sample is too small to compare a metric.

A large difference in split brain that is not decisive is printed as a cost, beside the time in
which clients write to both masters.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.results.metrics import (
    CLASS_DOWN,
    DOWNTIME,
    LONG_SPLIT_BRAIN_S,
    SPLIT_BRAIN,
    SPLIT_BRAIN_RISK,
    WORST_YEAR,
    WRITES_LOST,
    Metric,
)
from sengu.experiments.study.analysis import recommendation_reasons as reasons
from sengu.experiments.study.analysis.dominance import Advantages, Evidence, list_dominating
from sengu.experiments.study.analysis.model_estimates import ModelEstimates

if TYPE_CHECKING:
    from sengu.experiments.annual.estimate import YearlyTotal
    from sengu.experiments.results.summary import Point
    from sengu.experiments.study.analysis.annual_estimates import AnnualEstimates

HEADLINE: Final = (DOWNTIME, WORST_YEAR, SPLIT_BRAIN, SPLIT_BRAIN_RISK, WRITES_LOST)
"""The metrics of the default table."""

_HEADS: Final = {
    "trade-off": "A trade-off",
    "no significant difference": "A tie",
    "too few years": "No recommendation",
}


@dataclass(frozen=True)
class Recommendation:
    """The recommended design, or the reason why there is none.

    Attributes:
        design: the recommended design; empty if there is none.
        outcome: "take", "trade-off", "no significant difference" or "too few years".
        reason: the justification, in sentences without a leading capital.
        better: for each (design, other), the metrics in which the design is significantly better.
        undecided: the metrics in which designs differ, but not significantly.
        decisive: the part of ``better`` that is large enough to matter.
        possible: the advantages that are large enough to matter, but not significant.
        cost: the part of ``reason`` about much more split brain that does not decide; or empty.
        contenders: the recommended design, or those between which the rule cannot decide.
        brief_reason: ``reason`` without the insignificant differences that decide nothing; empty
            stands for the whole ``reason``.
        clear: the part of ``better`` that is large, even if it is split brain that decides nothing.
    """

    design: str
    outcome: str
    reason: str
    better: Mapping[tuple[str, str], tuple[Metric, ...]]
    undecided: tuple[Metric, ...] = ()
    decisive: Mapping[tuple[str, str], tuple[Metric, ...]] = field(default_factory=dict)
    possible: Mapping[tuple[str, str], tuple[Metric, ...]] = field(default_factory=dict)
    cost: str = ""
    contenders: tuple[str, ...] = ()
    brief_reason: str = ""
    clear: Mapping[tuple[str, str], tuple[Metric, ...]] = field(default_factory=dict)

    def list_dominating(self, design: str) -> list[str]:
        """Return the designs that dominate this one; only those rule it out."""
        if self.outcome == "too few years":
            return []

        # In a study from an early version, ``--decide downtime`` was about `CLASS_DOWN`.
        counted = (*HEADLINE, CLASS_DOWN)
        return list_dominating(design, self.decisive, self.possible, counted)

    @property
    def text(self) -> str:
        """The recommendation with its reason."""
        return f"{self._head}: {self.reason}"

    @property
    def brief(self) -> str:
        """The recommendation with its brief reason."""
        return f"{self._head}: {self.brief_reason or self.reason}"

    @property
    def _head(self) -> str:
        return f"{self.design} is best" if self.design else _HEADS[self.outcome]

    def add_sentence(self, sentence: str) -> Recommendation:
        """Return the recommendation with one more sentence in both forms of its reason."""
        return replace(
            self,
            reason=f"{self.reason} {sentence}",
            brief_reason=f"{self.brief_reason or self.reason} {sentence}",
        )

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
            "text": self.text,
            "conclusion": self.brief,
            "significantly_better": pairs_to_json(self.better),
            "decisively_better": pairs_to_json(self.decisive),
            "possibly_better": pairs_to_json(self.possible),
            "undecided": [metric.word for metric in self.undecided],
        }


def recommend(
    estimates: AnnualEstimates,
    points: Sequence[Point],
    decided: Metric | None = None,
    *,
    name: str = "{}",
) -> Recommendation:
    """Recommend one of two or more points of one profile, or explain the trade-off.

    ``decided`` is the metric of ``--decide``, in which every significant difference counts.
    ``name`` is the format of a design's name.
    """
    points_by_name = {name.format(design): (design, profile) for design, profile in points}
    evidence = Evidence(estimates, points_by_name, _choose_metrics(decided), decided)
    designs = evidence.designs

    undominated = [design for design in designs if not evidence.list_dominating(design)]
    candidates = undominated or designs
    choice = _choose_outcome(evidence, candidates)
    winner = candidates[0] if choice.outcome == "take" else ""

    drawbacks = ""
    if winner and decided:
        # One metric has decided, so the winner may be clearly worse in the others.
        drawbacks += reasons.describe_drawbacks(evidence, winner)

    rivals = designs if winner else candidates
    large_excesses = []
    small_excesses = []
    for excess in evidence.list_undecisive_excesses(candidates, rivals):
        if excess.is_large:
            # Only split brain can be significant and large, and yet not decisive.
            large_excesses.append(reasons.describe_split_cost(evidence, excess))
        else:
            small_excesses.append(reasons.describe_excess(excess))

    cost = "; ".join(large_excesses)
    if cost:
        drawbacks += f" Cost: {cost}."
    if small_excesses:
        drawbacks += f" Too small to matter: {'; '.join(small_excesses)}."

    undecided = evidence.list_undecided_metrics(candidates if len(candidates) > 1 else designs)
    doubt = ""
    if winner and undecided:
        doubt = reasons.describe_doubt(evidence, winner, undecided)

    return Recommendation(
        design=winner,
        outcome=choice.outcome,
        reason=choice.reason + drawbacks + doubt,
        better=evidence.better,
        undecided=undecided,
        decisive=evidence.decisive,
        possible=evidence.possible,
        cost=cost,
        contenders=tuple(choice.contenders),
        brief_reason=(choice.brief_reason or choice.reason) + drawbacks,
        clear=evidence.clear,
    )


def recommend_by_year(years: Mapping[str, YearlyTotal]) -> Recommendation:
    """Call `recommend` for designs whose annual estimates are given by name."""
    totals = {(name, ""): year for name, year in years.items()}
    return recommend(ModelEstimates(totals, LONG_SPLIT_BRAIN_S), list(totals))


def _choose_metrics(decided: Metric | None) -> list[Metric]:
    """Return the headline metrics; ``decided`` replaces the one with its command-line name."""
    if decided is None:
        return list(HEADLINE)
    return [decided if metric.word == decided.word else metric for metric in HEADLINE]


class _Choice(NamedTuple):
    """The fields of a `Recommendation` that follow from the dominance between designs."""

    outcome: str
    contenders: Sequence[str]
    reason: str
    brief_reason: str = ""


def _choose_outcome(evidence: Evidence, candidates: Sequence[str]) -> _Choice:
    """Return the outcome and its reason; ``candidates`` are the designs that none dominates."""
    # If two candidates are each better at something, that is a trade-off even in a small sample.
    has_conflict = len(evidence.list_leading(candidates)) >= 2
    if evidence.find_shortfall() and not has_conflict:
        return _Choice(
            outcome="too few years",
            contenders=evidence.designs,
            reason=reasons.describe_shortfall(evidence, candidates),
        )

    first = candidates[0]
    not_beaten_by_first = [
        design
        for design in evidence.designs
        if design != first and first not in evidence.list_dominating(design)
    ]
    if not not_beaten_by_first:
        return _Choice(
            outcome="take", contenders=[first], reason=reasons.describe_winner(evidence, first)
        )

    contenders = candidates
    if len(candidates) == 1:
        # Significance is not transitive: `first` may not beat a design that a third one beats.
        contenders = [first, *not_beaten_by_first]

    if evidence.list_leading(contenders):
        return _Choice(
            outcome="trade-off",
            contenders=contenders,
            reason=reasons.describe_trade_off(evidence, contenders, is_brief=False),
            brief_reason=reasons.describe_trade_off(evidence, contenders, is_brief=True),
        )
    return _Choice(
        outcome="no significant difference",
        contenders=contenders,
        reason=reasons.describe_tie(evidence, contenders),
    )
