"""Run the simulations behind a review page: single faults, years, fixes and scenes."""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass, field, replace
from itertools import product
from pathlib import Path
from typing import NamedTuple

from sengu.experiments.advice.advise import (
    add_details,
    estimate_full_year,
    estimate_in_full,
    plan_changes,
)
from sengu.experiments.advice.plan import Plan
from sengu.experiments.api.designs import Design, get_display_title, list_titles
from sengu.experiments.assessment.assess import assess_design, assess_faults
from sengu.experiments.assessment.differences.added_targets import extend_profile
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.findings.finding import SHOWN, Finding
from sengu.experiments.assessment.verdict.survival import Survival
from sengu.experiments.assessment.verdict.verdict import DesignVerdict
from sengu.experiments.commands.base.studies import simulate_study
from sengu.experiments.commands.faults.answer import TRIALS, single_faults
from sengu.experiments.commands.faults.search.preview import Preview, preview
from sengu.experiments.commands.review.gains import select_milestones
from sengu.experiments.commands.review.plan import PagePlan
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
from sengu.experiments.estimate.profile_targets import fit_profile
from sengu.experiments.estimate.result import StudyResult
from sengu.experiments.figures.drawings.scene import Scene, pick_key_scenes, record_scenes
from sengu.experiments.outcomes.survey import FaultOutcome, load_operators
from sengu.experiments.results.metrics import WEIGHTED_HARM
from sengu.experiments.results.summary import DesignSummary
from sengu.experiments.scorecard.building import ScorecardBuilder
from sengu.experiments.scorecard.scorecard import Scorecard
from sengu.experiments.scorecard.trials import compare_faults
from sengu.experiments.simulation.maps import MapInOrder, map_nested
from sengu.experiments.simulation.trials.trial import TrialConfig
from sengu.experiments.simulation.world.service_state import AvailabilityClass
from sengu.experiments.spec.profile import ProfileSpec
from sengu.experiments.study.claiming import claim_directory
from sengu.experiments.study.execution import Execution
from sengu.experiments.study.plan import DEFAULT_YEARS
from sengu.experiments.text.advice.before_after import BeforeAfter, Outlook
from sengu.experiments.text.outcomes.outcome_rows import DesignTrials, list_example_cases
from sengu.experiments.text.outcomes.outcome_table import OutcomeTable, tabulate_outcomes
from sengu.experiments.workers.worker_map import worker_map
from sengu.models.assembly.design.design import DesignSpec
from sengu.sim.clock import parse_duration, to_seconds


class DesignReview(NamedTuple):
    """The single-fault results of one design, with findings ranked under the first profile."""

    spec: DesignSpec
    outcomes: Sequence[FaultOutcome]
    findings: Sequence[Finding]
    verdict: DesignVerdict
    chains: Preview


class ChangedDesign(NamedTuple):
    """A design with all steps, and its annual estimate by profile."""

    spec: DesignSpec
    annual: Mapping[str, YearlyTotal]


@dataclass(frozen=True)
class Review:
    """Everything that the page shows.

    Attributes:
        plan: the request.
        stored, results: the main study; it simulates whole years only if something needs them.
        years: the number of runs of each design and profile in that study.
        designs: the single-fault results, by design.
        annual: the annual estimate, by (design, profile); the source of all headline means.
        conclusion, scorecard: the choice between the designs; None for a single design.
        subject: the design whose findings are shown: see `_choose_subject`.
        findings: the subject's top findings.
        scenes: the scene that shows the harm of each of these findings; None if none can.
        changes: the recommended changes, from `add_changes`.
        changed: the subject with all steps; None if there are none.
        milestones: its annual estimate under the first profile after some steps, by their count.
        outlook: the single faults that get worse or stay fatal; None before the search.
        variations: the studies of ``--sensitivity``, by ``path=value``.
        evaluator: the cache of the subject's trials.
        table: the outcome table of all designs; of a single one, also with its changes.
        has_changes: the search for fixes has ended.
    """

    plan: PagePlan
    stored: StudyResult
    results: Results
    years: int
    designs: Mapping[str, DesignReview]
    annual: Mapping[tuple[str, str], YearlyTotal]
    conclusion: Conclusion | None
    scorecard: Scorecard | None
    subject: str
    variations: Mapping[str, StudyResult]
    evaluator: FixEvaluator
    findings: Sequence[Finding]
    scenes: Sequence[Scene | None]
    table: OutcomeTable
    has_changes: bool = False
    changes: Plan = field(default_factory=Plan)
    changed: ChangedDesign | None = None
    milestones: Mapping[int, YearlyTotal] = field(default_factory=dict)
    outlook: Outlook | None = None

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
        return {name: design.spec for name, design in self.designs.items()}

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

    specs = {name: design.spec for name, design in plan.designs.items()}
    profiles = _collect_profiles(plan)
    with worker_map(execution.workers, execution.dask) as map_over:
        annual = stored.estimates.totals or _estimate_years(specs, profiles, plan, map_over)
    builder = _compare(plan, stored, annual, surveys, execution) if len(specs) > 1 else None
    conclusion = builder.conclusion if builder else None
    subject = _choose_subject(annual, conclusion)

    first_profile = plan.study.points[0].profile_name
    designs = {}
    for name, survey in surveys.items():
        with survey.evaluator.workers.start(execution.workers):
            designs[name] = _review_design(plan, name, survey, annual[name, first_profile], subject)
    findings = designs[subject].findings[:SHOWN]

    return Review(
        plan=plan,
        stored=stored,
        results=Results(stored, slo=plan.slo),
        years=years,
        designs=designs,
        annual=annual,
        conclusion=conclusion,
        scorecard=builder.scorecard if builder else None,
        subject=subject,
        evaluator=surveys[subject].evaluator,
        findings=findings,
        table=_tabulate(surveys, designs, subject, execution),
        scenes=[_record_scene(finding, plan.designs[subject]) for finding in findings],
        variations={
            setting: simulate_study(replace(study, replications=years), execution)
            for setting, study in plan.variations.items()
        },
    )


def add_changes(review: Review, execution: Execution) -> Review:
    """Return a review with the recommended changes, their annual effect, and what they leave."""
    evaluator = review.evaluator
    year = review.annual[review.subject, review.first_profile]
    subject = review.designs[review.subject]

    with evaluator.workers.start(execution.workers, execution.dask):
        changes = plan_changes(evaluator, subject.findings, year, with_details=False)
        changes = add_details(evaluator, subject.findings, year, changes, with_examples=False)
        changes = estimate_in_full(evaluator, changes)
        milestones = _estimate_milestones(evaluator, changes)
        changed = _estimate_changed(review.plan, evaluator, changes)

        tables = BeforeAfter(evaluator, subject.verdict, subject.findings)
        outlook = tables.summarise(changes)
        table = tables.tabulate(changes) if len(review.designs) == 1 else review.table

    return replace(
        review,
        has_changes=True,
        changes=changes,
        changed=changed,
        milestones=milestones,
        outlook=outlook,
        table=table,
    )


def _tabulate(
    surveys: Mapping[str, _FaultSurvey],
    designs: Mapping[str, DesignReview],
    subject: str,
    execution: Execution,
) -> OutcomeTable:
    """Return the outcome table of the unchanged designs, with the examples of the findings."""
    survivals = {name: design.verdict.survival for name, design in designs.items()}
    with _open_columns(surveys, survivals, execution) as columns:
        if len(columns) > 1:
            compare_faults(columns)  # The table then has the trials of the scorecard.
        return tabulate_outcomes(columns, list_example_cases(designs[subject].findings))


@contextmanager
def _open_columns(
    surveys: Mapping[str, _FaultSurvey], survivals: Mapping[str, Survival], execution: Execution
) -> Iterator[dict[str, DesignTrials]]:
    """Provide the trials of each design, with workers for further ones."""
    with ExitStack() as stack, show_phase("table"):
        map_over = stack.enter_context(worker_map(execution.workers, execution.dask))
        columns = {}
        for name, survey in surveys.items():
            evaluator = survey.evaluator.fork()
            stack.enter_context(evaluator.workers.borrow(map_over))
            columns[name] = DesignTrials(evaluator, survivals[name])
        yield columns


def _collect_profiles(plan: PagePlan) -> dict[str, ProfileSpec]:
    return {point.profile_name: point.profile for point in plan.study.points}


class _FaultSurvey(NamedTuple):
    """The outcomes of a design's single faults, before the annual estimate has ranked them."""

    evaluator: FixEvaluator
    survival: Survival


def _survey_faults(plan: PagePlan, name: str, execution: Execution) -> _FaultSurvey:
    """Simulate a design's single faults, and print its verdict at once if it has a flaw."""
    design = plan.designs[name]
    profile = next(point.profile for point in plan.study.points if point.design_name == name)
    outcomes = single_faults(design.spec, TRIALS, plan.study.seed, execution, profile)

    evaluator = FixEvaluator(design, map, outcomes, profile=profile, reporter=ProgressDisplay())
    with evaluator.workers.start(execution.workers):
        verdict = assess_faults(evaluator).verdict

    if not verdict.is_sound:  # The annual estimate may still find a flaw.
        print_status(f"{name}: {verdict.summary}")
    return _FaultSurvey(evaluator, verdict.survival)


def _review_design(
    plan: PagePlan, name: str, survey: _FaultSurvey, year: YearlyTotal, subject: str
) -> DesignReview:
    """Rank and explain a design's findings, and print its verdict if it is sound."""
    evaluator = survey.evaluator
    verified = SHOWN if name == subject else 0
    verdict, findings, _ = assess_design(evaluator, lambda _: year, verified=verified)
    if verdict.is_sound:
        print_status(f"{name}: {verdict.summary}")

    spec = plan.designs[name].spec
    return DesignReview(
        spec=spec,
        outcomes=evaluator.table,
        findings=findings,
        verdict=verdict,
        chains=preview(spec, plan.design_arguments[name], plan.study.seed),
    )


def _estimate_years[Key](
    specs: Mapping[Key, DesignSpec],
    profiles: Iterable[str],
    plan: PagePlan,
    map_over: MapInOrder,
    changed_from: DesignSpec | None = None,
) -> dict[tuple[Key, str], YearlyTotal]:
    """Return the annual estimate of each design under each profile.

    ``changed_from`` is the design from which the advice made these, if it did.
    """
    profile_specs = _collect_profiles(plan)
    originals = [design.spec for design in plan.designs.values()]

    def fit(profile: ProfileSpec, design: DesignSpec) -> ProfileSpec:
        if changed_from is None:
            return fit_profile(profile, design, originals)
        return extend_profile(fit_profile(profile, changed_from, originals), changed_from, design)

    keys = list(product(specs, profiles))
    jobs = [
        (specs[key], fit(profile_specs[profile], specs[key]), plan.study.seed)
        for key, profile in keys
    ]

    years = {}
    with show_phase("annual estimate") as set_share:
        for key, year in zip(keys, map_nested(map_over, _run_estimate, jobs), strict=True):
            years[key] = year
            set_share(len(years) / len(keys))
    return years


def _run_estimate(
    job: tuple[DesignSpec, ProfileSpec, int], map_over: MapInOrder = map
) -> YearlyTotal:
    return estimate_year(*job, map_over=map_over)


def _estimate_milestones(evaluator: FixEvaluator, changes: Plan) -> dict[int, YearlyTotal]:
    """Return the annual estimate after a few of the steps, by their count."""
    counts = select_milestones(changes)

    years = {}
    for number, count in enumerate(counts, 1):
        status = f"estimating a year after the steps: {number} of {len(counts)}"
        with show_status(status, in_pipe=False):
            years[count] = estimate_full_year(evaluator, changes.steps[count - 1].settings)
    return years


def _estimate_changed(
    plan: PagePlan, evaluator: FixEvaluator, changes: Plan
) -> ChangedDesign | None:
    """Return the design with all steps, and its year under each profile."""
    if changes.effect is None:
        return None

    # The plan has its estimate under the first profile.
    first_profile, *other_profiles = _collect_profiles(plan)
    spec = evaluator.design.apply_change(changes.settings).spec
    others = _estimate_years(
        {"changed": spec}, other_profiles, plan, evaluator.workers.map_over, evaluator.design.spec
    )

    annual = {first_profile: changes.effect.after}
    annual |= {profile: year for (_, profile), year in others.items()}
    return ChangedDesign(spec, annual)


def _compare(
    plan: PagePlan,
    stored: StudyResult,
    annual: Mapping[tuple[str, str], YearlyTotal],
    surveys: Mapping[str, _FaultSurvey],
    execution: Execution,
) -> ScorecardBuilder:
    """Compare the designs as `sengu compare` does, by the figures that the page shows.

    With ``--decide``, the whole years of the sequential test replace those.
    """
    survivals = {name: survey.survival for name, survey in surveys.items()}
    with _open_columns(surveys, survivals, execution) as columns:
        context = stored.context.with_trials(compare_faults(columns))

    result = replace(stored, context=replace(context, titles=list_titles(plan.designs)))
    if not (stored.stopping and stored.stopping.decision_metric):
        result = replace(result, estimates=ModelEstimates(annual, stored.long_split_brain_s))

    slo = Results(stored, slo=plan.slo).slo_results
    return ScorecardBuilder.of(result, SweptPoints.of(result), slo=slo)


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
