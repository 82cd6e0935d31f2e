"""The constraints because of which a design gets no step."""

from sengu.experiments.advice.plan import search_plan, search_unconfirmed
from sengu.experiments.advice.search.fault_sample import draw_sample
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.variants import Scenario
from sengu.experiments.estimate.annual.estimate import YearlyTotal


def find_forbidding_constraints(
    evaluator: FixEvaluator, year: YearlyTotal | None
) -> tuple[str, ...]:
    """Return the constraints that the steps of a search without constraints would break."""
    design = evaluator.design.spec
    if design.constraints is None:
        return ()

    unconstrained = evaluator.constrain(None)
    if year:
        plan = search_plan(unconstrained, draw_sample(unconstrained, year), lambda _: None)
    else:
        plan = search_unconfirmed(unconstrained, lambda _: None)

    changed = unconstrained.variants.require(Scenario(plan.settings))
    return tuple(design.constraints.list_broken(design, changed))
