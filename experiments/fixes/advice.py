"""The advice: the steps, the findings that they reduce, and what remains."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import replace

from sengu.experiments.annual.estimate import YearlyTotal
from sengu.experiments.fixes.cached_plan import recall_details, recall_plan
from sengu.experiments.fixes.plan import Plan
from sengu.experiments.fmea.differences.evaluator import FixEvaluator
from sengu.experiments.fmea.findings.finding import SHOWN, Finding


def plan_changes(
    evaluator: FixEvaluator,
    findings: Sequence[Finding],
    year: YearlyTotal | None,
    on_plan: Callable[[Plan], object] = lambda plan: None,
    *,
    with_details: bool = True,
) -> Plan:
    """Return the recommended changes. ``on_plan`` gets each draft, so that Ctrl-C loses none.

    ``with_details`` adds each step's costs and example, and the alternative.
    """
    plan = recall_plan(evaluator, findings, year, on_plan)
    if with_details and year:
        plan = recall_details(evaluator, findings, year, plan)
    return replace(plan, findings=findings[:SHOWN])
