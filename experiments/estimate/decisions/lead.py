"""The leader of a comparison, and the step from the reference that describes it.

The *reference* is the first design. A design is *safe* if it loses no failover that the reference
has. Annual means hardly show such a loss, so a safe design leads even if another dominates it.
"""

from collections.abc import Collection, Sequence
from typing import NamedTuple

from sengu.experiments.estimate.decisions.materiality import is_material
from sengu.experiments.results.metrics import (
    DOWNTIME,
    HARM,
)
lazy from sengu.experiments.estimate.decisions.dominance import Evidence


class Lead(NamedTuple):
    """The leader, and the design whose differences from the reference describe it.

    Attributes:
        leader: the design to choose, if one must.
        alternative: the design that is described: the leader, or the reference's nearest rival.
        choices: the leader, and the safe designs that are not clearly behind it.
        is_trade_off: whether the leading contender and another each have a decisive advantage.
    """

    reference: str
    leader: str
    alternative: str
    choices: list[str]
    is_trade_off: bool


def loses_failover(
    fatal: Collection[str], reference_fatal: Collection[str], reference_hosts: Collection[str]
) -> bool:
    """Return whether a design stays down after the death of a host that the reference survives.

    ``fatal`` are such hosts. One that the reference lacks may only have another name there.
    """
    new = set(fatal) - set(reference_fatal)
    return len(fatal) > len(reference_fatal) or not new.isdisjoint(reference_hosts)


def find_lead(evidence: Evidence, contenders: Sequence[str], unsafe: Collection[str]) -> Lead:
    """Choose among the contenders, and name one design to compare with the reference."""
    reference = evidence.reference
    choices = list_leaders(evidence, _list_eligible(evidence, contenders, unsafe))

    # Only a clear gain is a reason to leave the reference.
    gaining = [design for design in choices if evidence.has_decisive_advantage(design, reference)]
    leader = (gaining or choices)[0]
    if reference == choices[0] or (reference in choices and not gaining):
        leader = reference

    alternative = leader
    if leader == reference:
        alternative = _find_nearest_rival(evidence, contenders, unsafe)

    return Lead(
        reference=reference,
        leader=leader,
        alternative=alternative,
        choices=list(dict.fromkeys((leader, *choices))),
        is_trade_off=_is_trade_off(evidence, _find_front(evidence, contenders), contenders),
    )


def _list_eligible(
    evidence: Evidence, contenders: Sequence[str], unsafe: Collection[str]
) -> Sequence[str]:
    """Return the designs that may lead: the contenders, or else the best safe ones."""
    if set(contenders).isdisjoint(unsafe):
        return contenders

    safe = [design for design in evidence.designs if design not in unsafe]
    eligible = [
        design
        for design in safe
        if design in contenders or set(evidence.list_dominating(design)).isdisjoint(safe)
    ]
    return eligible or safe


def _find_nearest_rival(
    evidence: Evidence, contenders: Sequence[str], unsafe: Collection[str]
) -> str:
    """Return the design that best shows what choosing the reference gains and costs."""
    beats = evidence.has_decisive_advantage
    reference = evidence.reference

    def rank(rival: str) -> tuple[bool, bool, bool]:
        is_twin = not (beats(reference, rival) or beats(rival, reference))
        return rival not in contenders, is_twin, rival in unsafe

    return min(sort_by_harm(evidence, evidence.designs[1:]), key=rank)


def _find_front(evidence: Evidence, designs: Sequence[str]) -> str:
    """Return the design that is most clearly ahead of the others; ties go by weighted harm."""
    beats = evidence.has_decisive_advantage
    ranked = sort_by_harm(evidence, designs)
    ranked.sort(key=lambda design: len(evidence.list_dominating(design)))
    leading = evidence.list_leading(ranked) or ranked
    return min(leading, key=lambda design: any(beats(other, design) for other in ranked))


def _is_trade_off(evidence: Evidence, design: str, rivals: Sequence[str]) -> bool:
    beats = evidence.has_decisive_advantage
    return any(beats(design, rival) and beats(rival, design) for rival in rivals)


def list_leaders(evidence: Evidence, designs: Sequence[str]) -> list[str]:
    """Return the designs that are not clearly behind; in a trade-off, by weighted harm."""
    front = _find_front(evidence, designs)
    ranked = sort_by_harm(evidence, designs)
    if _is_trade_off(evidence, front, designs):
        first, *others = ranked
        return [first, *(other for other in others if not _does_more_harm(evidence, other, first))]

    ranked.sort(key=lambda design: design != front)
    return [design for design in ranked if not evidence.has_decisive_advantage(front, design)]


def sort_by_harm(evidence: Evidence, designs: Sequence[str]) -> list[str]:
    """Sort designs by weighted harm, and equal ones by name, so that their order does not count."""
    return sorted(designs, key=lambda design: (weigh_design(evidence, design), design))


def weigh_design(evidence: Evidence, design: str) -> float:
    """Return a design's weighted harm, in seconds a year."""
    weigh = evidence.priorities.weigh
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
        excess_low_s += evidence.priorities.weigh(metric, low)

    level_min = weigh_design(evidence, design) / 60
    excess_min = level_min - weigh_design(evidence, leader) / 60
    return excess_low_s > 0 and is_material(DOWNTIME, excess_min, level_min)
