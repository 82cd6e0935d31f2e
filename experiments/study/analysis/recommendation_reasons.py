"""The reason for a recommendation, in words. `recommendation.py` chooses the outcome."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from sengu.experiments.results.formatting import format_seconds, short_number
from sengu.experiments.results.metrics import BOTH_WRITTEN, SPLIT_BRAIN_RISK, Metric
from sengu.experiments.spec.phrases import join_words

if TYPE_CHECKING:
    from sengu.experiments.study.analysis.dominance import Advantages, Evidence, Excess

# The first sentences: one function for each outcome. They have no leading capital. ----------------


def describe_winner(evidence: Evidence, winner: str) -> str:
    """Say in which metrics the recommended design is better than the others."""
    wins = _name_advantages(evidence.decisive, winner, evidence.designs, evidence.counted)
    return f"it has clearly {wins}." if wins else "it."


def describe_shortfall(evidence: Evidence, contenders: Sequence[str]) -> str:
    """Say which metric needs more years, and which advantages are already decisive."""
    shortfall = evidence.find_shortfall()
    assert shortfall is not None
    reason = (
        f"too few {shortfall.period}s to compare the {shortfall.metric_name} "
        f"(about {shortfall.needed:,} needed)."
    )

    leads = _describe_decisive(evidence, contenders, evidence.designs, evidence.counted)
    if leads:
        reason += f" So far, {'; '.join(leads)}."
    return reason


def describe_trade_off(evidence: Evidence, contenders: Sequence[str], *, is_brief: bool) -> str:
    """Say what each contender is better at, or may be better at.

    The brief form has only those possible advantages that keep another design from winning.
    """
    clauses = _describe_decisive(evidence, contenders, contenders, evidence.counted)
    for design in contenders:
        if is_brief and not evidence.blocks_a_winner(design):
            continue

        wins = _name_advantages(evidence.possible, design, contenders, evidence.counted)
        if wins:
            clauses.append(f"{design} may have {wins} (not significant)")
    return f"{'; '.join(clauses)}.{_describe_ruled_out(evidence, contenders)}"


def describe_tie(evidence: Evidence, contenders: Sequence[str]) -> str:
    """Say that no contender has a decisive advantage over another."""
    if evidence.decided:
        finding = f"{evidence.decided.name} does not differ clearly"
    elif evidence.list_undecisive_excesses(contenders, contenders):
        finding = "no headline metric differs by enough to decide"
    else:
        finding = "no headline metric differs clearly"

    ruled_out = _describe_ruled_out(evidence, contenders)
    return f"{finding} between {join_words(contenders)}.{ruled_out}"


# Further sentences: each is empty, or begins with a space. ----------------------------------------


def _describe_ruled_out(evidence: Evidence, contenders: Sequence[str]) -> str:
    """Name the designs that are not contenders, each with the first design that dominates it."""
    losers = [design for design in evidence.designs if design not in contenders]
    if not losers:
        return ""

    defeats = []
    for loser in losers:
        winner = evidence.list_dominating(loser)[0]
        defeats += _describe_decisive(evidence, [winner], [loser], evidence.counted)
    return f" Ruled out: {join_words(losers)}, since {'; '.join(defeats)}."


def describe_drawbacks(evidence: Evidence, winner: str) -> str:
    """Name the other designs' decisive advantages over the winner, in any compared metric."""
    drawbacks = _describe_decisive(evidence, evidence.designs, [winner], evidence.metrics)
    return f" But {'; '.join(drawbacks)}." if drawbacks else ""


def describe_doubt(evidence: Evidence, winner: str, undecided: Sequence[Metric]) -> str:
    """Say how much worse the winner may be in the metrics that are undecided."""
    bounds = []
    for metric in undecided:
        amount = evidence.bound_excess(winner, metric)
        if amount is None:
            bounds.append(f"more {metric.name}")
        else:
            bounds.append(f"up to {describe_difference(metric, amount)}")
    return f" Not significant, but it may have {join_words(bounds, 'or')}."


# Clauses ------------------------------------------------------------------------------------------


def describe_difference(metric: Metric, amount: float, *, is_less: bool = False) -> str:
    """Describe how much more, or less, of a metric a design has: ``3 min more downtime a year``."""
    comparison = metric.less if is_less else f"more {metric.name}"
    if metric == SPLIT_BRAIN_RISK:
        return f"{short_number(100 * amount)} percentage points {comparison}"

    period = " a year" if metric.column else ""
    return f"{metric.format(amount)} {comparison}{period}"


def describe_excess(excess: Excess) -> str:
    """Describe one disadvantage: ``a has 3 min more downtime a year than b``."""
    difference = describe_difference(excess.metric, excess.amount)
    return f"{excess.design} has {difference} than {excess.other}"


def describe_split_cost(evidence: Evidence, excess: Excess) -> str:
    """Describe more split brain and, if it is known, how long clients write to both masters."""
    written = evidence.estimates.estimate(evidence.points[excess.design], BOTH_WRITTEN)
    other_written = evidence.estimates.estimate(evidence.points[excess.other], BOTH_WRITTEN)
    if written is None or other_written is None:
        return describe_excess(excess)

    return (
        f"{describe_excess(excess)}; "
        f"clients write to both masters for {format_seconds(float(written))} a year, "
        f"against {format_seconds(float(other_written))} with {excess.other}"
    )


def _describe_decisive(
    evidence: Evidence, designs: Sequence[str], rivals: Sequence[str], metrics: Sequence[Metric]
) -> list[str]:
    """Return a clause for each design that has a decisive advantage over one of the rivals."""
    clauses = []
    for design in designs:
        wins = _name_advantages(evidence.decisive, design, rivals, metrics)
        if wins:
            clauses.append(f"{design} has clearly {wins}")
    return clauses


def _name_advantages(
    advantages: Advantages, design: str, rivals: Sequence[str], metrics: Sequence[Metric]
) -> str:
    """Name a design's advantages in these metrics: ``less downtime than b and c``; may be empty."""
    rivals_by_wins: dict[str, list[str]] = {}
    for rival in rivals:
        wins = [metric.less for metric in advantages.get((design, rival), ()) if metric in metrics]
        if wins:
            rivals_by_wins.setdefault(join_words(wins), []).append(rival)

    phrases = [f"{wins} than {join_words(names)}" for wins, names in rivals_by_wins.items()]
    return ", and ".join(phrases)
