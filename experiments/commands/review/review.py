"""Run the simulations behind a review page: single faults, years, fixes and scenes."""

from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Final

from sengu.experiments.advice.advise import (
    estimate_full_year,
)
from sengu.experiments.advice.plan import AdvicePlan
from sengu.experiments.api.designs import Design, get_display_title, list_titles
from sengu.experiments.api.scenes import record_scenes
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.findings.finding import SHOWN, Finding
from sengu.experiments.assessment.table.rows import list_example_cases
from sengu.experiments.assessment.table.trials import DesignTrials
from sengu.experiments.commands.assess.assessment import Assessment
from sengu.experiments.commands.assess.computation import (
    advise_in_full,
    explain_year,
    judge_faults,
    search_chains,
)
from sengu.experiments.commands.assess.request import AssessmentRequest
from sengu.experiments.commands.assess.steps_scorecard import compare_steps, score_steps
from sengu.experiments.commands.base.before_after import BeforeAfter
from sengu.experiments.commands.base.fault_trials import compare_faults
from sengu.experiments.commands.base.studies import simulate_study
from sengu.experiments.commands.faults.answer import TRIALS, single_faults
from sengu.experiments.commands.review.gains import select_milestones
from sengu.experiments.commands.review.plan import PagePlan
from sengu.experiments.commands.review.shared_trials import tabulate_with_incidents
from sengu.experiments.commands.run.answer import Results
from sengu.experiments.display.progress import print_status, show_phase, show_status
from sengu.experiments.display.stages import ProgressDisplay
from sengu.experiments.estimate.analysis.model_estimates import ModelEstimates
from sengu.experiments.estimate.analysis.sweep.changes import SweptPoints
from sengu.experiments.estimate.annual.estimate import YearlyTotal
from sengu.experiments.estimate.annual_study import estimate_year
from sengu.experiments.estimate.conclusion.record import Conclusion
from sengu.experiments.estimate.context import StudyContext
from sengu.experiments.estimate.decisions.recommendation import Recommendation
from sengu.experiments.estimate.fault_trials import ComparedFault
from sengu.experiments.estimate.result import StudyResult
from sengu.experiments.figures.drawings.scene import Scene, pick_key_scenes
from sengu.experiments.outcomes.survey import load_operators
from sengu.experiments.results.metrics import WEIGHTED_HARM, WORST_YEAR
from sengu.experiments.results.summary import DesignSummary
from sengu.experiments.scorecard.building import ScorecardBuilder
from sengu.experiments.scorecard.scorecard import Scorecard
from sengu.experiments.simulation.maps import MapInOrder, map_nested
from sengu.experiments.simulation.trials.trial import TrialConfig
from sengu.experiments.simulation.world.service_state import AvailabilityClass
from sengu.experiments.spec.profile import ProfileSpec
from sengu.experiments.study.claiming import claim_directory
from sengu.experiments.study.execution import Execution
from sengu.experiments.study.plan import DEFAULT_YEARS
from sengu.experiments.text.advice.before_after import Outlook
from sengu.experiments.text.outcomes.outcome_table import OutcomeTable
from sengu.experiments.workers.worker_map import worker_map
from sengu.models.assembly.design.design import DesignSpec
from sengu.sim.clock import parse_duration, to_seconds

_SHEET_METRICS: Final = (WORST_YEAR,)
"""The rows that the scorecard of a single design has beyond the usual ones."""


@dataclass(frozen=True)
class Review:
    """Everything that the page shows.

    Attributes:
        plan: the request.
        stored, results: the main study; it simulates whole years only if something needs them.
        years: the number of runs of each design and profile in that study.
        designs: the assessment of each design, under the first profile.
        annual: the annual estimate, by (design, profile); the source of all headline means.
        compared, scorecard: the designs, or the only design without and with its steps.
        conclusion: the choice between the designs; None for a single design.
        subject: the design whose findings are shown: see `_choose_subject`.
        scenes: the scene that shows the harm of each of the `findings`; None if none can.
        milestones: the subject's year under the first profile after some steps, by their count.
        variations: the studies of ``--sensitivity``, by ``path=value``.
        table: the outcome table of all designs; of a single one, also with its changes.
    """

    plan: PagePlan
    stored: StudyResult
    results: Results
    years: int
    designs: Mapping[str, Assessment]
    annual: Mapping[tuple[str, str], YearlyTotal]
    compared: StudyResult
    scorecard: Scorecard
    conclusion: Conclusion | None
    subject: str
    variations: Mapping[str, StudyResult]
    scenes: Sequence[Scene | None]
    table: OutcomeTable
    milestones: Mapping[int, YearlyTotal] = field(default_factory=dict)

    @property
    def findings(self) -> Sequence[Finding]:
        """The subject's top findings."""
        return self.designs[self.subject].findings[:SHOWN]

    @property
    def changes(self) -> AdvicePlan:
        """The subject's recommended changes, from `add_changes`."""
        return self.designs[self.subject].plan

    @property
    def outlook(self) -> Outlook | None:
        """The single faults that get worse or stay fatal; None before the search."""
        return self.designs[self.subject].outlook

    @property
    def profiles(self) -> dict[str, ProfileSpec]:
        """The profiles by name."""
        return _collect_profiles(self.plan)

    @property
    def recommendations(self) -> dict[str, Recommendation]:
        """The pairwise evidence under each profile; empty for a single design."""
        choices = self.conclusion.choices if self.conclusion else ()
        return {choice.profile: choice.advice for choice in choices if choice.advice}

    @property
    def first_profile(self) -> str:
        """The name of the profile under which findings are ranked and changes are chosen."""
        return next(iter(self.profiles))

    @property
    def specs(self) -> dict[str, DesignSpec]:
        """The designs by name."""
        return {name: design.spec for name, design in self.plan.designs.items()}

    @property
    def summaries(self) -> list[DesignSummary]:
        """The summary of each design under each profile, for the appendix."""
        return self.stored.estimates.summaries

    def get_title(self, name: str) -> str:
        """Return a design's title, or "" if it only repeats the name."""
        design = self.plan.designs[name]
        title = get_display_title(design)
        return "" if title in (name, design.name) else title


def run_review(
    plan: PagePlan,
    execution: Execution,
    directory: Path | str | None = None,
    *,
    force: bool = False,
) -> Review:
    """Simulate all of a page but its changes; the main study is saved in ``directory``."""
    if directory is not None:
        claim_directory(Path(directory), force=force, study=plan.study)

    # Single faults run first, so that the user has output to read while the years are simulated.
    surveys = {name: _survey_faults(plan, name, execution) for name in plan.designs}

    context = StudyContext(plan.long_split_brain_s)
    stored = simulate_study(plan.study, execution, directory, context, force=force)
    years = DEFAULT_YEARS if stored.stopping else plan.study.replications
    if stored.stopping and stored.has_years:
        years = stored.stopping.looks[-1].years

    with worker_map(execution.workers, execution.dask) as map_over:
        annual = stored.estimates.totals or _estimate_years(plan, map_over)
    results = Results(stored, slo=plan.slo)
    compared = _use_page_estimates(stored, annual)
    conclusion = None
    if len(surveys) > 1:
        compared = _add_single_faults(compared, plan, surveys, execution)
        conclusion = _score_designs(compared, results).conclusion

    subject = _choose_subject(annual, conclusion)
    first_profile = plan.study.points[0].profile_name
    designs = {}
    for name, survey in surveys.items():
        with survey.evaluator.workers.start(execution.workers):
            designs[name] = _explain(name, survey, annual[name, first_profile], subject)

    table, incidents = _tabulate(designs, subject, compared.context.compared, execution)
    compared = replace(compared, context=replace(compared.context, compared=incidents))

    findings = designs[subject].findings[:SHOWN]
    return Review(
        plan=plan,
        stored=stored,
        results=results,
        years=years,
        designs=designs,
        annual=annual,
        compared=compared,
        scorecard=_score_designs(compared, results).scorecard,
        conclusion=conclusion,
        subject=subject,
        table=table,
        scenes=[_record_scene(finding, plan.designs[subject]) for finding in findings],
        variations={
            setting: simulate_study(replace(study, replications=years), execution)
            for setting, study in plan.variations.items()
        },
    )


def add_changes(review: Review, execution: Execution) -> Review:
    """Return a review with the recommended changes, their annual effect, and what they leave."""
    subject = review.designs[review.subject]
    evaluator = subject.evaluator
    with evaluator.workers.start(execution.workers, execution.dask):
        subject = advise_in_full(subject, with_alternative=True)
        review = replace(
            review,
            designs={**review.designs, review.subject: subject},
            milestones=_estimate_milestones(evaluator, subject.plan),
        )

    has_columns = len(review.designs) == 1 and subject.plan.steps
    return _score_changes(review, execution) if has_columns else review


def _score_changes(review: Review, execution: Execution) -> Review:
    """Add the columns of the steps to the scorecard and the outcome table of a single design."""
    subject = review.designs[review.subject]
    seed = review.plan.study.seed
    evaluators = {review.first_profile: subject.evaluator}
    for name, profile in list(review.profiles.items())[1:]:
        evaluators[name] = FixEvaluator(subject.design, map, seed=seed, profile=profile)
        evaluators[name].years.reuse_baseline(review.annual[review.subject, name])

    long_s = review.plan.long_split_brain_s
    compared = compare_steps(review.subject, subject.plan, evaluators, execution, long_s)

    names = [review.subject, compared.points[-1].design_name]
    examples = list_example_cases(subject.findings)
    with subject.evaluator.workers.start(execution.workers, execution.dask), show_phase("table"):
        before_after = BeforeAfter(subject.evaluator, subject.verdict, subject.findings)
        columns = before_after.list_columns(subject.plan)
        table, incidents = tabulate_with_incidents(
            columns, names, compared.context.compared, examples
        )

    # The sheet says what remains fatal, and how often, so the scorecard does not.
    context = replace(compared.context, compared=incidents, fatal=())
    compared = replace(compared, context=context)

    # Today's verdict is that of the exit code, which may rest on whole years.
    verdicts = Results(compared, slo=review.plan.slo).slo_results
    changed = [verdict for verdict in verdicts if verdict.design != review.subject]
    slo = [*review.results.slo_results, *changed]
    scorecard = score_steps(subject.plan, compared, slo, _SHEET_METRICS).scorecard
    return replace(review, compared=compared, scorecard=scorecard, table=table)


def _score_designs(compared: StudyResult, results: Results) -> ScorecardBuilder:
    """Return the builder of the scorecard of the unchanged designs."""
    is_single = len({point.design_name for point in compared.points}) == 1
    asked = _SHEET_METRICS if is_single else ()
    return ScorecardBuilder.of(compared, SweptPoints.of(compared), asked, results.slo_results)


def _tabulate(
    designs: Mapping[str, Assessment],
    subject: str,
    incidents: Sequence[ComparedFault],
    execution: Execution,
) -> tuple[OutcomeTable, list[ComparedFault]]:
    """Return the outcome table of the unchanged designs, and the incidents with its trials."""
    examples = list_example_cases(designs[subject].findings)
    with _open_columns(designs, execution) as columns:
        return tabulate_with_incidents(columns, list(columns), incidents, examples)


@contextmanager
def _open_columns(
    designs: Mapping[str, Assessment], execution: Execution
) -> Iterator[dict[str, DesignTrials]]:
    """Provide the trials of each design, with workers for further ones."""
    with ExitStack() as stack, show_phase("table"):
        map_over = stack.enter_context(worker_map(execution.workers, execution.dask))
        columns = {}
        for name, design in designs.items():
            evaluator = design.evaluator.fork()
            stack.enter_context(evaluator.workers.borrow(map_over))
            columns[name] = DesignTrials(evaluator, design.verdict.survival)
        yield columns


def _collect_profiles(plan: PagePlan) -> dict[str, ProfileSpec]:
    return {point.profile_name: point.profile for point in plan.study.points}


def _survey_faults(plan: PagePlan, name: str, execution: Execution) -> Assessment:
    """Simulate a design's single faults, and print its verdict at once if it has a flaw."""
    design = plan.designs[name]
    request = AssessmentRequest(
        design=design, profile=plan.profiles[0], arguments=plan.design_arguments[name]
    )

    profile = next(point.profile for point in plan.study.points if point.design_name == name)
    outcomes = single_faults(design.spec, TRIALS, plan.study.seed, execution, profile)
    evaluator = FixEvaluator(design, map, outcomes, profile=profile, reporter=ProgressDisplay())
    with evaluator.workers.start(execution.workers):
        assessment = judge_faults(request, evaluator)

    if not assessment.verdict.is_sound:  # The annual estimate may still find a flaw.
        print_status(f"{name}: {assessment.verdict.summary}")
    return assessment


def _explain(name: str, survey: Assessment, year: YearlyTotal, subject: str) -> Assessment:
    """Rank and explain a design's findings, and print its verdict if it is sound."""
    assessment = explain_year(survey, year, verified=SHOWN if name == subject else 0)
    if assessment.verdict.is_sound:
        print_status(f"{name}: {assessment.verdict.summary}")
    return search_chains(assessment)


def _estimate_years(plan: PagePlan, map_over: MapInOrder) -> dict[tuple[str, str], YearlyTotal]:
    """Return the annual estimate of each design under each profile."""
    points = plan.study.points
    jobs = [(point.design, point.profile, plan.study.seed) for point in points]
    years = {}
    with show_phase("annual estimate") as set_share:
        for point, year in zip(points, map_nested(map_over, _run_estimate, jobs), strict=True):
            years[point.design_name, point.profile_name] = year
            set_share(len(years) / len(points))
    return years


def _run_estimate(
    job: tuple[DesignSpec, ProfileSpec, int], map_over: MapInOrder = map
) -> YearlyTotal:
    return estimate_year(*job, map_over=map_over)


def _estimate_milestones(evaluator: FixEvaluator, changes: AdvicePlan) -> dict[int, YearlyTotal]:
    """Return the annual estimate after a few of the steps, by their count."""
    counts = select_milestones(changes)

    years = {}
    for number, count in enumerate(counts, 1):
        status = f"estimating a year after the steps: {number} of {len(counts)}"
        with show_status(status, in_pipe=False):
            years[count] = estimate_full_year(evaluator, changes.steps[count - 1].settings)
    return years


def _use_page_estimates(
    stored: StudyResult, annual: Mapping[tuple[str, str], YearlyTotal]
) -> StudyResult:
    """Return a study with the model's figures, unless ``--decide`` or a fallback needs years."""
    is_decided = stored.stopping and stored.stopping.decision_metric
    if is_decided or any(year.fallback for year in annual.values()):
        return stored
    return replace(stored, estimates=ModelEstimates(annual, stored.long_split_brain_s))


def _add_single_faults(
    result: StudyResult, plan: PagePlan, designs: Mapping[str, Assessment], execution: Execution
) -> StudyResult:
    """Add the single faults and the titles of several designs, as `sengu compare` does."""
    with _open_columns(designs, execution) as columns:
        context = result.context.with_trials(compare_faults(columns))
    return replace(result, context=replace(context, titles=list_titles(plan.designs)))


def _choose_subject(
    annual: Mapping[tuple[str, str], YearlyTotal], conclusion: Conclusion | None
) -> str:
    """Return the design that leads, or else the one with the least weighted harm."""
    if conclusion and conclusion.leader:
        return conclusion.leader.name

    harm_s = defaultdict[str, float](float)
    for (name, _), year in annual.items():
        harm_s[name] += year.mean_of(WEIGHTED_HARM)
    return min(harm_s, key=lambda name: harm_s[name])


def _record_scene(finding: Finding, subject: Design) -> Scene | None:
    """Run the worst trial of a finding again, and return the scene that shows its harm.

    A drawing cannot show lost writes, or a harm that the trial does not have.
    """
    if not finding.reason or finding.harm not in ("outage", "split brain"):
        return None

    outcome = finding.outcome
    design = subject.apply_change(finding.settings).spec
    until_ns = parse_duration(outcome.until)
    people = load_operators(outcome.mode.operators)
    config = TrialConfig(design, outcome.mode.script, until_ns, finding.seed, people=people)
    _, scenes = record_scenes(config)

    end_s = to_seconds(config.until_ns - config.first_fault_ns)
    harm: AvailabilityClass = "down" if finding.harm == "outage" else "split-brain"
    _, during, after = pick_key_scenes(scenes, end_s, harm)
    return after if after.service == harm != during.service else during
