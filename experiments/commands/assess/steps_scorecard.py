"""The scorecard of a plan: today's design, the plan without purchases, and all steps."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from itertools import product
from typing import NamedTuple

from sengu.experiments.advice.advise import estimate_full_year
from sengu.experiments.advice.plan import AdvicePlan
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.variants import Scenario, Settings
from sengu.experiments.commands.base.fault_trials import try_faults
from sengu.experiments.commands.base.studies import plan_years, simulate_study
from sengu.experiments.estimate.analysis.model_estimates import ModelEstimates
from sengu.experiments.estimate.analysis.promise import Promise
from sengu.experiments.estimate.analysis.sweep.changes import SweptPoints
from sengu.experiments.estimate.annual.estimate import YearlyTotal
from sengu.experiments.estimate.context import StudyContext
from sengu.experiments.estimate.result import StudyResult
from sengu.experiments.phrases import join_first, name_steps, pluralise
from sengu.experiments.results.metrics import LONG_SPLIT_BRAIN_S, Metric
from sengu.experiments.results.summary import Point
from sengu.experiments.scorecard.building import ScorecardBuilder
from sengu.experiments.simulation.recording.driven_world import SERVICE_LIFE_YEARS
from sengu.experiments.study.execution import Execution
from sengu.experiments.study.plan import DEFAULT_YEARS, Study, StudyPoint
from sengu.models.assembly.design.constraints import ConstraintsSpec


class _Column(NamedTuple):
    """A state of the design: its name in the study, its heading, and its overrides."""

    name: str
    title: str
    settings: Settings


def _list_changed_columns(name: str, plan: AdvicePlan) -> list[_Column]:
    count = len(plan.steps)
    title = {1: "With the step", 2: "Both steps"}.get(count, f"All {count} steps")
    final = _Column(f"{name}-improved", title, plan.settings)

    if plan.free is None:
        return [final]
    return [_Column(f"{name}-free-steps", "No purchase", plan.free.settings), final]


def compare_steps(
    name: str,
    plan: AdvicePlan,
    evaluators: Mapping[str, FixEvaluator],
    execution: Execution,
    long_split_brain_s: float = LONG_SPLIT_BRAIN_S,
) -> StudyResult:
    """Simulate the design called ``name`` without and with some steps, like `sengu.compare`.

    There is an evaluator for each profile, by its name. Its estimates are not repeated.
    """
    changed = _list_changed_columns(name, plan)
    columns = [_Column(name, "", ()), *changed]

    points = []
    totals: dict[Point, YearlyTotal] = {}
    whole_years = 0
    for (profile, evaluator), column in product(evaluators.items(), columns):
        design = evaluator.variants.require(Scenario(column.settings))
        rates = evaluator.variants.profile_for(design)
        points.append(StudyPoint(column.name, design, profile, rates))
        if whole_years:
            continue

        with evaluator.workers.start(execution.workers, execution.dask):
            year = estimate_full_year(evaluator, column.settings)
        totals[column.name, profile] = year
        whole_years = year.sample_size if year.fallback else 0

    seed = evaluator.seeds.start
    study = Study(tuple(points), DEFAULT_YEARS, seed, life_runs=SERVICE_LIFE_YEARS)
    context = StudyContext(long_split_brain_s, titles={each.name: each.title for each in changed})
    # The review shows this scorecard beside an outcome table.
    context = context.with_trials(try_faults(study, {}, execution.workers, like_table=True))

    # Whole years can only be paired with whole years.
    if whole_years:
        return simulate_study(replace(study, replications=whole_years), execution, context=context)

    planned = plan_years(replace(study, estimator="annual"), execution)
    return StudyResult(planned, ModelEstimates(totals, long_split_brain_s), context)


def score_steps(
    plan: AdvicePlan, result: StudyResult, slo: Sequence[Promise], asked: Sequence[Metric] = ()
) -> ScorecardBuilder:
    """Return the builder of the scorecard of `compare_steps`, or of a study without steps."""
    builder = ScorecardBuilder.of(result, SweptPoints.of(result), asked, slo)
    if plan.steps:
        builder = replace(builder, proposal=f"Make {pluralise(len(plan.steps), 'change')}")
    return builder


def name_plan(builder: ScorecardBuilder, name: str, plan: AdvicePlan) -> ScorecardBuilder:
    """Add the steps and the constraints of the design called ``name``, for a slide on its own."""
    if not plan.steps:
        return builder

    edits = [" + ".join(dict.fromkeys(step.remedy.change.edits)) for step in plan.steps]
    numbered = [f"({number}) {edit}" for number, edit in enumerate(edits, 1)]
    remarks = [f"Steps: {', '.join(numbered)}" if edits[1:] else f"Step: {edits[0]}"]

    constraints = builder.points.inputs[name].design.constraints
    if limits := list(_list_limits(constraints)) if constraints else []:
        remarks.append(f"Constraints: {'; '.join(limits)}")

    *free, final = _list_changed_columns(name, plan)
    notes: dict[str, list[str]] = {final.name: []}
    if plan.free and plan.free.omitted:
        notes[free[0].name] = [f"without {name_steps(plan.free.omitted)}"]
    return replace(builder, remarks=remarks, column_notes=notes)


def _list_limits(constraints: ConstraintsSpec) -> Iterator[str]:
    for noun, limit in (("new host", constraints.new_hosts), ("new site", constraints.new_sites)):
        if limit is not None:
            yield f"at most {pluralise(limit, noun)}" if limit else f"no {noun}"
    if not constraints.power_control:
        yield "no power control"
    if constraints.keep:
        yield f"keep {join_first(constraints.keep)}"
