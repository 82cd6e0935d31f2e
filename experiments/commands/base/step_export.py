"""The recommended changes as JSON data, by fault, each with its own annual estimate."""

from collections import defaultdict
from collections.abc import Sequence

from sengu.experiments.advice.plan import AdvicePlan
from sengu.experiments.advice.search.confirmation import estimate_effect
from sengu.experiments.assessment.differences.cost_wording import describe_cost
from sengu.experiments.assessment.differences.evaluator import FixEvaluator

ByFault = defaultdict[str, list[object]]


def export_steps(evaluator: FixEvaluator, plan: AdvicePlan, faults: Sequence[str]) -> ByFault:
    """Return each step under the fault of its example, or else under the first of ``faults``."""
    steps = ByFault(list)
    for number, step in enumerate(plan.steps, 1):
        remedy = step.remedy
        example = step.example
        effect = plan.effect
        if effect and number < len(plan.steps):
            effect = estimate_effect(evaluator, step.settings)

        entry: dict[str, object] = {
            "step": number,
            "change": remedy.change.text,
            "is_main": number in plan.main_steps,
            "example": example.text if example else "",
            "needs": {
                "hosts": remedy.added_hosts,
                "sites": remedy.added_sites,
                "power_control": remedy.change.needs_power_control,
                "step": step.completed_by,
            },
            "costs": [*remedy.costs],
            "warning": remedy.warning,
            "set": [*step.settings],
            "apply": [line.to_json() for line in evaluator.variants.list_steps(plan.merge(number))],
            "annual": effect.to_json() if effect else None,
        }
        if plan.residual and number == len(plan.steps):
            entry["remaining"] = plan.residual.to_json()

        fault = example.before.outcome.fault if example else ""
        if fault not in faults:
            fault = faults[0]
        steps[fault].append(entry)
    return steps


def export_alternative(
    evaluator: FixEvaluator, plan: AdvicePlan, faults: Sequence[str]
) -> dict[str, object]:
    """Return the alternative under the loss of each site that it survives, or the first fault."""
    alternative = plan.alternative
    if alternative is None:
        return {}

    entry = {
        "survives": [*alternative.sites],
        "changes": [change.text for change in alternative.steps],
        "needs": {"hosts": alternative.added_hosts, "sites": alternative.added_sites},
        "costs": [describe_cost(cost) for cost in alternative.costs],
        "set": [*alternative.settings],
        "annual": estimate_effect(evaluator, alternative.settings).to_json(),
    }
    losses = [fault for fault in faults if fault.removeprefix("down ") in alternative.sites]
    return dict.fromkeys(losses or faults[:1], entry)
