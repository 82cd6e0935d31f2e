"""The rule that recommends a design, for `compare`, `review` and the board.

A design that dominates all others in the headline metrics is recommended (see ``dominance.py``).
With ``--decide``, only the chosen metric counts, and the recommendation states the design's
disadvantages in the other metrics. If no design qualifies, the result is a trade-off or no
significant difference. Nothing is recommended if the sample is too small to compare a metric.

A large difference in split brain that is not decisive is printed as a cost, beside the time in
which clients write to both masters.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import TYPE_CHECKING, Final

from sengu.experiments.decisions import recommendation_reasons as reasons
from sengu.experiments.decisions.dominance import Advantages, Evidence, list_dominating
from sengu.experiments.decisions.lead import Lead, find_lead, list_leaders, sort_by_harm
from sengu.experiments.phrases import join_words
from sengu.experiments.results.metrics import (
    CLASS_DOWN,
    DOWNTIME,
    SPLIT_BRAIN,
    SPLIT_BRAIN_RISK,
    WORST_YEAR,
    WRITES_LOST,
    Metric,
)

if TYPE_CHECKING:
    from sengu.experiments.decisions.estimates import Estimates
    from sengu.experiments.results.summary import Point

HEADLINE: Final = (DOWNTIME, WORST_YEAR, SPLIT_BRAIN, SPLIT_BRAIN_RISK, WRITES_LOST)
"""The metrics of the default table."""


@dataclass(frozen=True)
class Recommendation:
    """The recommended design, or the reason why there is none.

    Attributes:
        design: the recommended design; empty if there is none.
        outcome: "take", "trade-off", "no significant difference" or "too few years".
        better: for each (design, other), the metrics in which the design is significantly better.
        undecided: the metrics in which designs differ, but not significantly.
        decisive: the part of ``better`` that is large enough to matter.
        possible: the advantages that are large enough to matter, but not significant.
        contenders: the recommended design, or those between which the rule cannot decide.
        clear: the part of ``better`` that is large, even if it is split brain that decides nothing.
        lead: the leading design, and how one design differs from the first.
        headline: the outcome in words.
        fields: ``lead`` in words, by label.
        remarks: sentences that follow the fields.
        details: sentences on the differences that decide nothing.
        unsafe: the designs that lose a failover which the first design has.
        ruled_out: the designs that are neither contenders nor among the choices of ``lead``.
        leaders: the contenders that are not clearly behind; in a trade-off, by weighted harm.
    """

    design: str
    outcome: str
    better: Advantages
    undecided: tuple[Metric, ...]
    decisive: Advantages
    possible: Advantages
    contenders: tuple[str, ...]
    clear: Advantages
    lead: Lead
    headline: str
    fields: Mapping[str, Sequence[str]]
    remarks: tuple[str, ...]
    details: tuple[str, ...]
    leaders: tuple[str, ...] = ()
    unsafe: tuple[str, ...] = ()
    ruled_out: tuple[str, ...] = ()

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

    @property
    def cost(self) -> str:
        """The words on much more split brain that does not decide; may be empty."""
        return "; ".join(self.fields.get("Cost", ()))

    @property
    def brief_reason(self) -> str:
        """The fields and the remarks, on one line."""
        pair = f"with {self.lead.alternative} instead of {self.lead.reference}"
        sentences: list[str] = []
        for label, facts in self.fields.items():
            opening = label if sentences else f"{label} {pair}"
            sentences.append(f"{opening}: {'; '.join(facts)}.")
        return " ".join([*sentences, *self.remarks])

    @property
    def reason(self) -> str:
        """``brief_reason`` with the details."""
        return " ".join([self.brief_reason, *self.details]).strip()

    @property
    def text(self) -> str:
        """The recommendation with its reason."""
        return f"{self.headline}. {self.reason}".strip()

    @property
    def brief(self) -> str:
        """The recommendation with its brief reason."""
        return f"{self.headline}. {self.brief_reason}".strip()

    def add_sentence(self, sentence: str) -> Recommendation:
        """Return the recommendation with one more remark."""
        return replace(self, remarks=(*self.remarks, sentence))

    def add_fact(self, label: str, fact: str) -> Recommendation:
        """Return the recommendation with one more fact in a field."""
        return replace(self, fields={**self.fields, label: [*self.fields.get(label, ()), fact]})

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
    estimates: Estimates,
    points: Sequence[Point],
    decided: Metric | None = None,
    *,
    name: str = "{}",
    unsafe: Collection[str] = (),
) -> Recommendation:
    """Recommend one of two or more points of one profile, or explain the trade-off.

    ``decided`` is the metric of ``--decide``, in which every significant difference counts.
    ``name`` is the format of a design's name. Every change counts from the first point, and
    ``unsafe`` are the designs that lose one of its failovers.
    """
    points_by_name = {name.format(design): (design, profile) for design, profile in points}
    evidence = Evidence(estimates, points_by_name, _choose_metrics(decided), decided)
    designs = evidence.designs

    undominated = [design for design in designs if not evidence.list_dominating(design)]
    candidates = undominated or designs
    outcome, contenders = _choose_outcome(evidence, candidates)
    winner = candidates[0] if outcome == "take" else ""
    undecided = evidence.list_undecided_metrics(candidates if len(candidates) > 1 else designs)
    unsafe = sort_by_harm(
        evidence, [name.format(design) for design, _ in points if design in unsafe]
    )
    lead = find_lead(evidence, contenders, unsafe)
    leaders = list_leaders(evidence, contenders)

    listed = [evidence.reference, *sort_by_harm(evidence, designs[1:])]
    contenders = [design for design in listed if design in contenders]

    details = list(reasons.list_details(evidence, lead, undecided if winner else ()))
    is_tie = outcome == "no significant difference"
    remarks = details if is_tie else []
    if outcome == "trade-off" and lead.is_trade_off:
        weighing = reasons.state_weighing(leaders, len(contenders))
        remarks += [f"{weighing}.", reasons.WEIGHTS]
    if warned := [design for design in unsafe if design in contenders]:
        remarks.append(reasons.state_unsafe(warned, lead.choices))
    ruled_out = [design for design in listed if design not in (*contenders, *lead.choices)]
    if ruled_out and len(designs) > 2:
        remarks.append(f"Ruled out: {join_words(ruled_out)}.")

    return Recommendation(
        design=winner,
        outcome=outcome,
        better=evidence.better,
        undecided=undecided,
        decisive=evidence.decisive,
        possible=evidence.possible,
        contenders=tuple(contenders),
        clear=evidence.clear,
        lead=lead,
        headline=reasons.state_outcome(evidence, outcome, contenders, leaders, lead),
        fields=reasons.describe_lead(evidence, lead),
        remarks=tuple(remarks),
        details=() if is_tie else tuple(details),
        leaders=tuple(leaders),
        unsafe=tuple(unsafe),
        ruled_out=tuple(ruled_out),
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
