"""A recommendation in words: a headline and labelled facts. `recommendation.py` decides."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING, Final

from sengu.experiments.decisions.lead import Gap, Lead, list_gaps
from sengu.experiments.decisions.materiality import MANY_WRITES
from sengu.experiments.phrases import join_words
from sengu.experiments.results.estimate_text import write_amount, write_probability
from sengu.experiments.results.formatting import join_range, short_number
from sengu.experiments.results.metrics import BOTH_WRITTEN, SPLIT_BRAIN_RISK, Metric

if TYPE_CHECKING:
    from sengu.experiments.decisions.dominance import Evidence

WEIGHTS: Final = f"Weights: 1 min of downtime = 1 min of split brain = {MANY_WRITES:,} lost writes."

CAN_LEAVE_DOWN: Final = "can leave users down"
"""The warning on a design that stays down after the death of a host which another survives."""


def state_outcome(
    evidence: Evidence, outcome: str, contenders: Sequence[str], leaders: Sequence[str], lead: Lead
) -> str:
    """Return the headline. It speaks of a trade-off only if each side has a clear advantage."""
    scope = f" in {evidence.decided.name}" if evidence.decided else ""
    if outcome == "take":
        return f"{lead.leader} is best{scope}"
    if outcome == "trade-off" and lead.is_trade_off:
        return f"A trade-off between {join_words(contenders)}"
    if outcome == "trade-off":
        verb = "is" if len(leaders) == 1 else "are"
        behind = join_words([design for design in contenders if design not in leaders])
        return f"{join_words(leaders)} {verb} ahead of {behind}, but not clearly best"
    if shortfall := evidence.find_shortfall():
        return (
            f"No recommendation: too few {shortfall.period}s to compare the "
            f"{shortfall.metric_name} (about {shortfall.needed:,} needed)"
        )
    return f"A tie{scope} between {join_words(contenders)}"


def state_weighing(leaders: Sequence[str], contenders: int) -> str:
    """Say which of so many contenders in a trade-off has less weighted harm."""
    if len(leaders) == contenders:
        return "They do not differ clearly in weighted harm"
    if len(leaders) > 1:
        return f"{join_words(leaders)} are tied for the least weighted harm"
    return f"{leaders[0]} has {'less' if contenders == 2 else 'the least'} weighted harm"


def state_unsafe(unsafe: Sequence[str], choices: Sequence[str]) -> str:
    """Warn of the contenders that lose a failover, and name the leaders among the others."""
    warning = f"{join_words(unsafe)} {CAN_LEAVE_DOWN}"
    if choices[0] in unsafe:  # It is recommended.
        return f"But {warning}."
    return f"But {warning}; {state_safe_leaders(choices)}."


def state_safe_leaders(choices: Sequence[str]) -> str:
    """Name the leaders among the designs that lose no failover."""
    verb = "leads" if len(choices) == 1 else "are tied"
    return f"of those that lose no failover, {join_words(choices)} {verb}"


def describe_lead(evidence: Evidence, lead: Lead) -> dict[str, list[str]]:
    """Return how the alternative differs from the reference, by label."""
    written = []
    if lead.costs:
        written = list_gaps(evidence, lead.alternative, [BOTH_WRITTEN])

    # In too small a sample, nearly everything is unclear.
    unclear = [] if evidence.find_shortfall() else lead.unclear
    fields = {
        "Better": [describe_gap(gap) for gap in lead.better],
        "Worse": [describe_gap(gap) for gap in lead.worse],
        "Cost": [describe_gap(gap) for gap in (*lead.costs, *written) if gap.change],
        "Unclear": [f"{describe_gap(gap)} (not significant)" for gap in unclear],
    }
    return {label: facts for label, facts in fields.items() if facts}


def list_details(evidence: Evidence, lead: Lead, undecided: Sequence[Metric]) -> Iterator[str]:
    """Yield the differences that decide nothing: small ones, and bounds on insignificant ones."""
    for gap in lead.minor:
        difference = describe_difference(gap.metric, abs(gap.change), is_less=gap.change < 0)
        yield f"Too small to matter: {lead.alternative} has {difference} than {lead.reference}."
    for metric in undecided:
        bound = evidence.bound_excess(lead.leader, metric)
        excess = f"up to {describe_difference(metric, bound)}" if bound else f"more {metric.name}"
        yield f"Not significant: {lead.leader} may have {excess}."


def describe_gap(gap: Gap) -> str:
    """Describe a gap with the table's numbers: ``downtime from 5.3 to 4.3 min``."""
    metric = gap.metric
    values = (gap.before, gap.after)
    if metric == SPLIT_BRAIN_RISK:
        before, after = (write_probability(value).estimate for value in values)
    else:
        before, after = (write_amount(value.estimate, metric.format) for value in values)

    if before == after or any(value.needed for value in values):
        return f"{metric.name} by about {short_number(100 * gap.share)} %"
    return f"{metric.name} from {join_range(before, after)}"


def describe_difference(metric: Metric, amount: float, *, is_less: bool = False) -> str:
    """Describe how much more, or less, of a metric a design has: ``3 min more downtime a year``."""
    comparison = metric.less if is_less else f"more {metric.name}"
    if metric == SPLIT_BRAIN_RISK:
        return f"{short_number(100 * amount)} percentage points {comparison}"

    period = " a year" if metric.column else ""
    return f"{metric.format(amount)} {comparison}{period}"
