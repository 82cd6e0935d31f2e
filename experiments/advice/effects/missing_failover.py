"""The reason why a plan leaves the death of a master to an operator."""

from functools import reduce
from typing import NamedTuple

from sengu.experiments.advice.search.final_check import is_weakness
from sengu.experiments.advice.steps.final_table import list_worse_cases
from sengu.experiments.assessment.candidates.changed_design import ChangedEvaluator
from sengu.experiments.assessment.candidates.errors import name_broken_constraint
from sengu.experiments.assessment.candidates.first_failover import (
    find_first_failovers,
    list_fatal_deaths,
)
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.regressions import Regression
from sengu.experiments.assessment.differences.variants import Settings
from sengu.models.base.changes import combine
from sengu.models.base.system import ProposedChange


class MissingFailover(NamedTuple):
    """A change that would fail over, and what rules it out.

    Attributes:
        sites: the number of sites in the design with all steps.
        constraint: the constraint that forbids it; or else
        split: the lasting split brain that it would add.
    """

    change: ProposedChange
    sites: int
    constraint: str = ""
    split: Regression | None = None


def explain_missing_failover(evaluator: FixEvaluator, settings: Settings) -> MissingFailover | None:
    """Return why a design with some overrides has no failover; None if it has, or may have, one."""
    deaths = list_fatal_deaths(evaluator, settings)
    if not deaths:
        return None

    current = ChangedEvaluator(evaluator, settings)
    sites = len(current.design.spec.sites)
    if changes := find_first_failovers(current, deaths):
        change = reduce(combine, changes)
        costs = filter(is_weakness, list_worse_cases(evaluator, current.add(change.settings)))
        split = next((cost for cost in costs if cost.harm == "split brain"), None)
        return MissingFailover(change, sites, split=split) if split else None

    unconstrained = ChangedEvaluator(evaluator.constrain(None), settings)
    if changes := find_first_failovers(unconstrained, deaths):
        change = reduce(combine, changes)
        constraint = name_broken_constraint(evaluator, settings, change)
        return MissingFailover(change, sites, constraint=constraint) if constraint else None
    return None
