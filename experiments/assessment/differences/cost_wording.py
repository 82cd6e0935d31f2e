"""The costs of a change, as clauses."""

from collections.abc import Iterable

from sengu.experiments.assessment.differences.regressions import Regression
from sengu.experiments.outcomes.clauses import describe_effect, describe_targets
from sengu.experiments.outcomes.result_words import write_downtime
from sengu.experiments.outcomes.trial_summary import summarise
from sengu.experiments.results.formatting import short_number
from sengu.models.base.system import ProposedChange
from sengu.sim.clock import NS_PER_S


def describe_cost(cost: Regression, *, condition: str = "", has_rate: bool = True) -> str:
    """Describe a fault, any ``condition`` on the masters, and its effect, as one clause."""
    when = describe_targets(cost.roles) + condition
    if not has_rate:
        when += " (no rate)"
    elif cost.is_rare:
        when += " (a rare fault)"

    text = f"when {when}, {describe_effect(cost.outcome, cost.harm)}"
    if cost.is_slower_failover:
        text += f" (now {write_downtime(summarise(cost.before))})"
    return text


def list_costs(change: ProposedChange, regressions: Iterable[Regression]) -> tuple[str, ...]:
    """Return all costs of a change as clauses: its regressions, its latency and its price."""
    costs = [describe_cost(regression) for regression in regressions]
    if change.slower_ns:
        slower_ms = change.slower_ns / NS_PER_S * 1000
        costs.append(f"each write takes {short_number(slower_ms)} ms longer")
    if change.price:
        costs.append(change.price)
    return tuple(costs)
