"""The rule that recommends a design, for `compare`, `review`, `improve` and the board.

A difference is *decisive* if it is significant and large enough to matter (``materiality.py``),
and *possible* if it is as large but not significant. A design *dominates* another if it has a
decisive advantage in one headline metric, and the other has neither kind in any. A design that
dominates all others is recommended. With ``--decide``, only the chosen metric counts, and the
recommendation states the design's disadvantages in the other metrics. If no design qualifies, the
result is a trade-off or no significant difference. Nothing is recommended if the sample is too
small to compare a metric.

Time with two masters is only potential harm: an old master that reboots is writable for some
seconds even in a good design, and no client may be connected to it. So a difference in split brain
is decisive only if the same design also loses more writes or has more long split brains, or if the
difference exceeds both a minute a year and the downtime that this design saves. Otherwise a large
difference is printed as a cost, beside the time in which clients write to both masters.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import cache
from itertools import permutations, product
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.results.formatting import format_seconds, short_number
from sengu.experiments.results.metrics import (
    BOTH_WRITTEN,
    CLASS_DOWN,
    DOWNTIME,
    LONG_SPLIT_BRAIN_S,
    SPLIT_BRAIN,
    SPLIT_BRAIN_RISK,
    WORST_YEAR,
    WRITES_LOST,
    Metric,
)
from sengu.experiments.results.statistics.decision import CONFIDENCE
from sengu.experiments.spec.phrases import join_words
from sengu.experiments.study.analysis.materiality import is_material
from sengu.experiments.study.analysis.model_estimates import ModelEstimates

if TYPE_CHECKING:
    from sengu.experiments.annual.estimate import YearlyTotal
    from sengu.experiments.results.statistics.interval import Interval
    from sengu.experiments.results.summary import Point
    from sengu.experiments.study.analysis.annual_estimates import AnnualEstimates

HEADLINE: Final = (DOWNTIME, WORST_YEAR, SPLIT_BRAIN, SPLIT_BRAIN_RISK, WRITES_LOST)
"""The metrics of the default table."""

MeanOf = Callable[[Metric, str], float]
"""``mean_of(metric, design)``: the design's yearly mean, in the unit of the metric."""

_HEADS: Final = {
    "trade-off": "A trade-off",
    "no significant difference": "A tie",
    "too few years": "No recommendation",
}

_Pair = tuple[str, str]
_Advantages = Mapping[_Pair, tuple[Metric, ...]]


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
        return _list_dominating(design, self.decisive, self.possible, (*HEADLINE, CLASS_DOWN))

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

        def pairs_to_json(pairs: _Advantages) -> list[dict[str, object]]:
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


def _list_dominating(
    design: str, decisive: _Advantages, possible: _Advantages, counted: Sequence[Metric]
) -> list[str]:
    """Return the designs with a decisive advantage, against which this one has neither kind."""
    return [
        other
        for (other, loser), wins in decisive.items()
        if loser == design and {*wins} & {*counted}
        if {*decisive[design, other], *possible.get((design, other), ())}.isdisjoint(counted)
    ]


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
    by_name = {name.format(point[0]): point for point in points}
    designs = [*by_name]
    metrics = [decided if decided and decided.word == m.word else m for m in HEADLINE]

    def gain(metric: Metric, design: str, other: str) -> Interval | None:
        confidence = CONFIDENCE if metric == decided else 0.95
        gap = estimates.difference(metric, by_name[other], by_name[design], confidence)
        return gap if gap and (gap.p_any_high is None or gap.needed) else None

    @cache
    def mean_of(metric: Metric, design: str) -> float:
        return float(estimates.estimate(by_name[design], metric) or 0.0)

    differences = {
        (design, other): {m: gap for m in metrics if (gap := gain(m, design, other))}
        for design, other in permutations(designs, 2)
    }
    evidence = _Evidence(differences, metrics, mean_of, decided)
    contenders = [design for design in designs if not evidence.list_winners(design)] or designs
    outcome, reason, finalists, brief_reason = _choose_outcome(evidence, designs, contenders)

    drawbacks = ""
    if outcome == "take" and decided:
        costs = [*evidence.describe_advantages(designs, contenders, metrics)]
        drawbacks += f" But {'; '.join(costs)}." if costs else ""
    rivals = designs if outcome == "take" else contenders
    excesses = [*evidence.list_undecisive_excesses(contenders, rivals)]
    large = (excess for excess in excesses if excess.is_large)
    if cost := "; ".join(_describe_split_cost(excess, estimates, by_name) for excess in large):
        drawbacks += f" Cost: {cost}."
    if minor := [excess.text for excess in excesses if not excess.is_large]:
        drawbacks += f" Too small to matter: {'; '.join(minor)}."
    brief_reason = (brief_reason or reason) + drawbacks
    reason += drawbacks

    design = contenders[0] if outcome == "take" else ""
    undecided = evidence.undecided_metrics(contenders if len(contenders) > 1 else designs)
    if design and undecided:
        reason += evidence.describe_doubt(design, undecided)

    return Recommendation(
        design=design,
        outcome=outcome,
        reason=reason,
        better=evidence.better,
        undecided=undecided,
        decisive=evidence.decisive,
        possible=evidence.possible,
        cost=cost,
        contenders=tuple(finalists),
        brief_reason=brief_reason,
        clear=evidence.clear,
    )


class _Excess(NamedTuple):
    """How much more of a metric a design has than another, and whether that is material."""

    design: str
    other: str
    metric: Metric
    amount: float
    is_large: bool

    @property
    def text(self) -> str:
        return (
            f"{self.design} has {describe_difference(self.metric, self.amount)} than {self.other}"
        )


def _describe_split_cost(
    excess: _Excess, estimates: AnnualEstimates, points: Mapping[str, Point]
) -> str:
    """Describe more split brain and, if it is known, how long clients write to both masters."""
    own = estimates.estimate(points[excess.design], BOTH_WRITTEN)
    others = estimates.estimate(points[excess.other], BOTH_WRITTEN)
    if own is None or others is None:
        return excess.text
    return (
        f"{excess.text}; clients write to both masters for {format_seconds(float(own))} a year, "
        f"against {format_seconds(float(others))} with {excess.other}"
    )


class _Outcome(NamedTuple):
    """The fields of a `Recommendation` that follow from the dominance between designs."""

    outcome: str
    reason: str
    contenders: Sequence[str]
    brief_reason: str = ""


def _choose_outcome(
    evidence: _Evidence, designs: Sequence[str], contenders: Sequence[str]
) -> _Outcome:
    """Return the outcome and its reason; ``contenders`` are the designs that no other one beats."""
    decided, counted = evidence.decided, evidence.counted
    conflicts = [*evidence.describe_advantages(contenders, contenders, counted)]
    if len(conflicts) < 2 and (shortfall := evidence.describe_shortfall()):
        lead = "; ".join(evidence.describe_advantages(contenders, designs, counted))
        so_far = f" So far, {lead}." if lead else ""
        return _Outcome("too few years", f"{shortfall}.{so_far}", designs)
    first, *tied = contenders
    others = (design for design in designs if design != first)
    unbeaten = [design for design in others if first not in evidence.list_winners(design)]
    if not unbeaten:
        leads = evidence.describe_advantages([first], designs, counted, subject="it")
        return _Outcome("take", f"{next(leads, 'it')}.", [first])
    if not tied:
        # Significance is not transitive: `first` may not beat a design that a third one beats.
        return _choose_outcome(evidence, designs, [first, *unbeaten])
    beaten = [design for design in designs if design not in contenders]
    defeats = "; ".join(map(evidence.describe_defeat, beaten))
    losers = f" Ruled out: {join_words(beaten)}, since {defeats}." if beaten else ""
    if conflicts:
        essential = conflicts.copy()
        for design in contenders:
            for doubt in evidence.describe_advantages([design], contenders, counted, possible=True):
                conflicts.append(doubt)
                if evidence.is_blocking(design, designs):
                    essential.append(doubt)
        return _Outcome(
            outcome="trade-off",
            reason=f"{'; '.join(conflicts)}.{losers}",
            contenders=contenders,
            brief_reason=f"{'; '.join(essential)}.{losers}",
        )
    subject = f"{decided.name} does not differ" if decided else "no headline metric differs"
    has_minor = not decided and any(evidence.list_undecisive_excesses(contenders, contenders))
    degree = "by enough to decide" if has_minor else "clearly"
    reason = f"{subject} {degree} between {join_words(contenders)}.{losers}"
    return _Outcome("no significant difference", reason, contenders)


class _Evidence:
    """The pairwise differences between designs in each metric, and which of them matter."""

    def __init__(
        self,
        differences: Mapping[_Pair, Mapping[Metric, Interval]],
        metrics: Sequence[Metric],
        mean_of: MeanOf,
        decided: Metric | None,
    ) -> None:
        self.differences, self.metrics = differences, metrics
        self._mean_of, self.decided = mean_of, decided
        self.counted = [decided] if decided else metrics
        self.better = {
            pair: tuple(metric for metric, gain in gains.items() if gain.is_significantly_positive)
            for pair, gains in differences.items()
        }
        self.decisive = {
            pair: tuple(m for m in wins if m == decided or self._matters(pair, m, wins))
            for pair, wins in self.better.items()
        }
        self.clear = {
            pair: tuple(m for m in wins if m == decided or self._is_large(pair, m))
            for pair, wins in self.better.items()
        }
        self.possible = {
            pair: tuple(
                m for m in gains if m not in self.better[pair] and self._matters(pair, m, gains)
            )
            for pair, gains in differences.items()
        }

    def _is_large(self, pair: _Pair, metric: Metric) -> bool:
        gain = max(0.0, self.differences[pair][metric].estimate)
        return is_material(metric, gain, self._mean_of(metric, pair[1]))

    def _matters(self, pair: _Pair, metric: Metric, evidence: Collection[Metric]) -> bool:
        """Return whether the first design's estimated advantage in a metric is large enough.

        Of the harms that a split brain causes, only those in ``evidence`` count.
        """
        if not self._is_large(pair, metric):
            return False
        if metric != SPLIT_BRAIN:
            return True

        gains = self.differences[pair]
        gain = gains[metric].estimate
        harms = {WRITES_LOST, SPLIT_BRAIN_RISK}.intersection(evidence)
        extra_downtime_s = -60 * gains[DOWNTIME].estimate if DOWNTIME in gains else 0.0
        is_long = gain > max(LONG_SPLIT_BRAIN_S, extra_downtime_s)
        return is_long or any(self._matters(pair, harm, evidence) for harm in harms)

    def list_undecisive_excesses(
        self, designs: Sequence[str], others: Sequence[str]
    ) -> Iterator[_Excess]:
        """Yield each disadvantage that is significant, but not decisive."""
        for design, metric in product(designs, self.metrics):
            excesses = {
                other: self.differences[other, design][metric].estimate
                for other in others
                if metric in self.better.get((other, design), ())
                and metric not in self.decisive[other, design]
            }
            if excesses:
                other = max(excesses, key=excesses.__getitem__)
                is_large = is_material(metric, excesses[other], self._mean_of(metric, design))
                yield _Excess(design, other, metric, excesses[other], is_large)

    def describe_doubt(self, design: str, metrics: Sequence[Metric]) -> str:
        """Return a further sentence on the undecided metrics of a recommended design."""
        bounds = [self._describe_bound(design, metric) for metric in metrics]
        return f" Not significant, but it may have {join_words(bounds, 'or')}."

    def _describe_bound(self, design: str, metric: Metric) -> str:
        """State how much more of a metric a design may have than any other."""
        highs = [
            gains[metric].high
            for (_, loser), gains in self.differences.items()
            if loser == design and metric in gains
        ]
        if None in highs:
            return f"more {metric.name}"
        return f"up to {describe_difference(metric, max(high or 0.0 for high in highs))}"

    def list_winners(self, design: str) -> list[str]:
        """Return the designs that dominate this one in the counted metrics."""
        return _list_dominating(design, self.decisive, self.possible, self.counted)

    def is_blocking(self, design: str, designs: Sequence[str]) -> bool:
        """Return whether a design's possible advantages stand against an otherwise clear winner."""
        return any(
            self.possible[design, winner]
            for winner in _list_dominating(design, self.decisive, {}, self.counted)
            if not any(
                m in self.counted
                for other in designs
                for m in self.decisive.get((other, winner), ())
            )
        )

    def describe_advantages(
        self,
        designs: Sequence[str],
        others: Sequence[str],
        counted_metrics: Sequence[Metric],
        *,
        possible: bool = False,
        subject: str = "",
    ) -> Iterator[str]:
        """Describe each design's decisive, or else possible, advantages over some others.

        A ``subject``, such as "it", takes the place of the design's name.
        """
        advantages = self.possible if possible else self.decisive
        wording = "{} may have {} (not significant)" if possible else "{} has clearly {}"
        for design in designs:
            beaten: dict[str, list[str]] = {}
            for other in others:
                metrics = advantages.get((design, other), ())
                wins = [metric.less for metric in metrics if metric in counted_metrics]
                if wins:
                    beaten.setdefault(join_words(wins), []).append(other)
            if beaten:
                clauses = (f"{wins} than {join_words(names)}" for wins, names in beaten.items())
                yield wording.format(subject or design, ", and ".join(clauses))

    def describe_defeat(self, design: str) -> str:
        """Describe the advantages of the first design that dominates this one."""
        return next(self.describe_advantages(self.list_winners(design), [design], self.counted))

    def undecided_metrics(self, designs: Sequence[str]) -> tuple[Metric, ...]:
        """Return the metrics whose differences are not significant, but may be large."""
        pairs = [*permutations(designs, 2)]

        def is_open(metric: Metric, pair: _Pair) -> bool:
            if (gain := self.differences[pair].get(metric)) is None:
                return False
            level = self._mean_of(metric, pair[1])
            return gain.high is None or is_material(metric, gain.high, level)

        return tuple(
            metric
            for metric in self.metrics
            if any(is_open(metric, pair) for pair in pairs)
            and not any(metric in self.better[pair] for pair in pairs)
        )

    def describe_shortfall(self) -> str:
        """Describe the metric that needs the most additional years; empty if none does."""
        needs = {
            (advantage.needed, metric.name, advantage.period)
            for by_metric in self.differences.values()
            for metric, advantage in by_metric.items()
            if advantage.needed and metric in self.counted
        }
        if not needs:
            return ""
        needed, name, period = max(needs)
        return f"too few {period}s to compare the {name} (about {needed:,} needed)"


def describe_difference(metric: Metric, amount: float, *, is_less: bool = False) -> str:
    """Describe how much more, or less, of a metric a design has: ``3 min more downtime a year``."""
    comparison = metric.less if is_less else f"more {metric.name}"
    if metric == SPLIT_BRAIN_RISK:
        return f"{short_number(100 * amount)} percentage points {comparison}"
    return f"{metric.format(amount)} {comparison}{' a year' if metric.column else ''}"


def recommend_by_year(years: Mapping[str, YearlyTotal]) -> Recommendation:
    """Call `recommend` for annual estimates by name."""
    totals = {(name, ""): year for name, year in years.items()}
    return recommend(ModelEstimates(totals, LONG_SPLIT_BRAIN_S), [*totals])
