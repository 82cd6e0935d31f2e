"""The search for steps: a floating forward selection, confirmed by annual estimates.

Method: Pudil, Ferri, Novovičová and Kittler, "Floating search methods for feature selection with
nonmonotonic criterion functions", 1994. One *pass* adds and drops steps on one sample of incidents.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import reduce
from typing import Final

from sengu.experiments.api.progress import show_phase
from sengu.experiments.fixes.alternative import Alternative
from sengu.experiments.fixes.changed_design import ChangedEvaluator
from sengu.experiments.fixes.confirmation import confirm_first, estimate_effect
from sengu.experiments.fixes.credit import Credit
from sengu.experiments.fixes.errors import RemainingError
from sengu.experiments.fixes.incident_sample import IncidentSample
from sengu.experiments.fixes.joined_fixes import list_joined_fixes
from sengu.experiments.fixes.pruning import drop_step, reassign_host
from sengu.experiments.fixes.ranking import MIN_GAIN_S
from sengu.experiments.fixes.required_steps import add_required_steps
from sengu.experiments.fixes.residual import Residual
from sengu.experiments.fixes.search import SearchHistory, StepSearch
from sengu.experiments.fixes.steps import PlanSteps, get_settings, list_new_steps
from sengu.experiments.fixes.vetoes import Veto, select_vetoes
from sengu.experiments.fmea.analysis import explain_year
from sengu.experiments.fmea.annual_effect import AnnualEffect, weigh_year
from sengu.experiments.fmea.evaluator import FixEvaluator, Settings
from sengu.experiments.fmea.findings import Finding
from sengu.models.base.changes import combine
from sengu.models.base.system import ProposedChange

_MAX_SURPRISE: Final = 1.25
"""Fitted on nine designs: a year with up to this multiple of the sample's harm agrees with it."""


@dataclass(frozen=True)
class Plan:
    """The recommended changes.

    Attributes:
        steps: each is made on top of those before it.
        effect: the annual estimates without and with all steps; None until they are confirmed.
        findings: the first findings. One that no step reduces may have a fix of its own.
        credits: what the steps do to each finding, by its number from 1.
        residual: what can still go wrong after all steps; None until they are confirmed.
        further_flaws: flaws that are not among ``findings``, each with its separate fix.
        errors: the errors of `sengu check` if there is no step; otherwise ``residual`` has them.
        vetoes: the changes that were ranked first, but failed the check against single faults.
        alternative: other changes that survive the loss of a site, if the steps do not.
    """

    steps: PlanSteps = ()
    effect: AnnualEffect | None = None
    findings: Sequence[Finding] = ()
    credits: Mapping[int, Credit] = field(default_factory=dict)
    residual: Residual | None = None
    further_flaws: tuple[Finding, ...] = ()
    errors: tuple[RemainingError, ...] = ()
    vetoes: tuple[Veto, ...] = ()
    alternative: Alternative | None = None

    @property
    def reduced_by(self) -> dict[int, int]:
        """For each finding that the steps reduce, the step that gains most, or else the last."""
        last_step = len(self.steps)
        step_of_finding = {}
        for number, credit in self.credits.items():
            if credit.is_reduced:
                step_of_finding[number] = credit.steps[0] if credit.steps else last_step
        return step_of_finding

    @property
    def settings(self) -> Settings:
        """The overrides of all steps."""
        return get_settings(self.steps)

    @property
    def purchases(self) -> tuple[int, int]:
        """The sites and the hosts that the steps add."""
        sites = sum(step.remedy.added_sites for step in self.steps)
        hosts = sum(step.remedy.added_hosts for step in self.steps)
        return sites, hosts

    def merge(self, count: int) -> ProposedChange:
        """Return the first steps as one change."""
        return reduce(combine, (step.remedy.change for step in self.steps[:count]))


def search_plan(
    evaluator: FixEvaluator,
    findings: Sequence[Finding],
    sample: IncidentSample,
    on_plan: Callable[[Plan], object],
) -> Plan:
    """Return confirmed steps to which none can be added, and from which none can be dropped.

    ``findings`` and ``sample`` are those of the unchanged design. ``on_plan`` gets each confirmed
    plan, and before the first of them, each step.
    """
    plan = Plan()
    history = SearchHistory(original_s=weigh_year(sample.year))
    search = StepSearch(evaluator, sample, findings, history, lambda steps: on_plan(Plan(steps)))

    while steps := confirm_first(search, plan.steps, _list_attempts(search, plan.steps)):
        effect = estimate_effect(evaluator, get_settings(steps))
        plan = Plan(steps, effect)
        on_plan(plan)

        if is_as_predicted(effect, search.measure_left_s(steps)):
            break
        search = _start_pass(evaluator, plan.settings, history)

    return replace(plan, vetoes=select_vetoes(history.vetoes, plan.steps))


def is_as_predicted(effect: AnnualEffect, predicted_s: float) -> bool:
    """Return whether a changed design's year has no notable harm that the sample has missed."""
    return weigh_year(effect.after) <= max(_MAX_SURPRISE * predicted_s, MIN_GAIN_S)


def _start_pass(evaluator: FixEvaluator, settings: Settings, history: SearchHistory) -> StepSearch:
    """Take the findings and a sample from the year of the design with some overrides."""
    year = estimate_effect(evaluator, settings).after
    with show_phase("sample of incidents"):
        findings = explain_year(ChangedEvaluator(evaluator, settings), year)
        sample = IncidentSample(evaluator, year, settings)
    return StepSearch(evaluator, sample, findings, history)


def _improve(search: StepSearch, steps: PlanSteps, *, with_sites: bool) -> PlanSteps:
    """Add steps while one qualifies, and revise those that they overtake, until neither happens."""
    while True:
        steps = search.add_steps(steps, with_sites=with_sites)

        with show_phase("check of the steps") as set_share:
            steps = add_required_steps(search, steps)
            set_share(1 / 2)
            revised = drop_step(search, steps)
            if revised is None:
                revised = reassign_host(search, steps)

        if revised is None:
            return steps
        steps = revised


def _list_attempts(search: StepSearch, start: PlanSteps) -> Iterator[PlanSteps]:
    """Yield the result of a pass, and then more modest ones, in case the estimate rejects it."""
    if search.sample.cases:
        steps = _improve(search, start, with_sites=True)

        # The sample lacks the faults of a new site, so that is the most doubtful step.
        if any(step.remedy.added_sites for step in list_new_steps(steps, start)):
            yield steps
            steps = _improve(search, start, with_sites=False)
        yield from _shorten(search, steps, start)

    if not search.sample.cases or not start:
        for steps in list_joined_fixes(search.evaluator, start, search.findings):
            yield from _shorten(search, steps, start)

    yield add_required_steps(search, start)


def _shorten(search: StepSearch, steps: PlanSteps, start: PlanSteps) -> Iterator[PlanSteps]:
    """Yield some steps, and then ever fewer, as long as they differ from ``start`` by choice."""
    if any(not step.is_required for step in list_new_steps(start, steps)):
        yield steps

    while any(not step.is_required for step in list_new_steps(steps, start)):
        yield add_required_steps(search, steps)
        yield steps
        steps = steps[:-1]
