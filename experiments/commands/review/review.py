"""Run the simulations behind a review page: single faults, years, remedies and scenes."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from functools import cached_property
from pathlib import Path
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.api.designs import Design
from sengu.experiments.api.progress import print_status
from sengu.experiments.api.studies import simulate_study
from sengu.experiments.commands.faults.answer import TRIALS, single_faults
from sengu.experiments.commands.faults.search.preview import Preview, preview
from sengu.experiments.commands.run.answer import Results
from sengu.experiments.figures.drawings.scene import Scene, key_scenes, record_scenes
from sengu.experiments.fmea.contrast import QUOTED
from sengu.experiments.fmea.evaluator import FixEvaluator
from sengu.experiments.fmea.findings import SHOWN, Finding, rank_findings
from sengu.experiments.fmea.remedies import survey_placements, with_remedies
from sengu.experiments.simulation.trials.trial import TrialConfig, parse_script
from sengu.experiments.study.analysis.paired_comparison import NEEDED
from sengu.experiments.study.analysis.recommendation import Recommendation, recommend_by_years
from sengu.experiments.study.claiming import claim_directory
from sengu.experiments.study.worker_map import worker_map
from sengu.sim.clock import parse_duration, to_seconds

if TYPE_CHECKING:
    from sengu.experiments.commands.review.plan import PagePlan
    from sengu.experiments.fmea.survey import FaultOutcome
    from sengu.experiments.results.summary import DesignSummary
    from sengu.experiments.spec.profile import ProfileSpec
    from sengu.experiments.study.execution import Execution
    from sengu.experiments.study.result import StudyResult
    from sengu.models.assembly.design.design import DesignSpec
    from sengu.models.base.system import ProposedChange

MAX_REMEDY_YEARS: Final = 200
"""Chosen: enough to show what a change does, however long the main study ran."""


class DesignReview(NamedTuple):
    """The faults of one design. ``findings`` are ranked under the first profile."""

    spec: DesignSpec
    outcomes: Sequence[FaultOutcome]
    findings: Sequence[Finding]
    chains: Preview


class ChangedDesign(NamedTuple):
    """A design with a proposed change, and the years that were simulated with it."""

    change: ProposedChange
    spec: DesignSpec
    stored: StudyResult


@dataclass(frozen=True)
class Review:
    """Everything that the page shows.

    Attributes:
        plan: what was asked for.
        stored, results: the main study, on disk and as an answer.
        years: the runs of each design and profile.
        designs: by name.
        recommendations: by profile; empty for a single design.
        subject: the design whose findings are on the page: the recommended one, or the first.
        findings: its first findings, with their remedies.
        scenes: before, during and after each of these.
        changed: the subject with the first remedy, if there is one.
        variations: the studies of ``--sensitivity``, by ``path=value``.
    """

    plan: PagePlan
    stored: StudyResult
    results: Results
    years: int
    designs: Mapping[str, DesignReview]
    recommendations: Mapping[str, Recommendation]
    subject: str
    findings: Sequence[Finding]
    scenes: Sequence[tuple[Scene, Scene, Scene]]
    changed: ChangedDesign | None
    variations: Mapping[str, StudyResult]

    @property
    def profiles(self) -> dict[str, ProfileSpec]:
        """The profiles by name."""
        return {point.profile_name: point.profile for point in self.plan.study.points}

    @property
    def side_studies(self) -> list[StudyResult]:
        """All studies but the main one."""
        return [*self.variations.values(), *([self.changed.stored] if self.changed else [])]

    @cached_property
    def all_summaries(self) -> list[DesignSummary]:
        """The summary of each design under each profile."""
        return self.stored.summaries()

    def summaries(self, design: str) -> list[DesignSummary]:
        """Return a design's summary under each profile in which a run has finished."""
        return [
            summary for summary in self.all_summaries if summary.design == design and summary.runs
        ]


def run_review(
    plan: PagePlan,
    execution: Execution,
    directory: Path | str | None = None,
    *,
    force: bool = False,
) -> Review:
    """Simulate all that a page needs; ``directory`` is where the main study is saved."""
    if directory is not None:
        claim_directory(Path(directory), force=force, study=plan.study)
    # Single faults come first, because they give something to read while the years run.
    designs = {name: _review_design(plan, name, execution) for name in plan.designs}
    stored = simulate_study(plan.study, execution, directory, force=force)
    stored.long_split_brain_s = plan.long_split_brain_s
    years = stored.stopping.looks[-1].years if stored.stopping else plan.study.replications
    recommendations = _recommend(stored)
    taken = {recommendation.design for recommendation in recommendations.values()}
    subject = min(designs, key=lambda name: taken != {QUOTED.format(name)})
    _, outcomes, ranked, _ = designs[subject]
    with worker_map(execution.workers, execution.dask) as map_over:
        findings = with_remedies(ranked[:SHOWN], plan.designs[subject], outcomes, map_over)
    changes = [finding.remedy.change for finding in findings if finding.remedy]
    return Review(
        plan=plan,
        stored=stored,
        results=Results(stored, asked=plan.slo),
        years=years,
        designs=designs,
        recommendations=recommendations,
        subject=subject,
        findings=findings,
        scenes=[_replay(finding, plan.designs[subject]) for finding in findings],
        changed=_simulate_change(plan, subject, changes[0], years, execution) if changes else None,
        variations={
            setting: simulate_study(replace(study, replications=years), execution)
            for setting, study in plan.variations.items()
        },
    )


def _review_design(plan: PagePlan, name: str, execution: Execution) -> DesignReview:
    spec, study = plan.designs[name].spec, plan.study
    outcomes = single_faults(spec, TRIALS, study.seed, execution)
    moved = survey_placements(
        FixEvaluator(plan.designs[name], map, outcomes), study.points[0].profile
    )
    findings = rank_findings(spec, study.points[0].profile, outcomes, moved)
    if findings:
        print_status(f"{name}: {findings[0].title}")
    chains = preview(spec, plan.design_words[name], study.seed)
    return DesignReview(spec, outcomes, findings, chains)


def _recommend(stored: StudyResult) -> dict[str, Recommendation]:
    """Return the recommendation under each profile in which several designs have finished runs."""
    by_profile: dict[str, list[DesignSummary]] = {}
    for summary in stored.summaries():
        if summary.runs:
            by_profile.setdefault(summary.profile, []).append(summary)
    decided = stored.stopping.decided if stored.stopping else None
    return {
        profile: recommend_by_years(stored.only("runs", NEEDED).runs, summaries, decided, QUOTED)
        for profile, summaries in by_profile.items()
        if len(summaries) > 1
    }


def _simulate_change(
    plan: PagePlan, name: str, change: ProposedChange, years: int, execution: Execution
) -> ChangedDesign:
    design = Design.of(plan.designs[name], change.settings)
    study = plan.plan_study(
        [design],
        settings=plan.profile_settings,
        years=min(years, MAX_REMEDY_YEARS),
        note=lambda text: None,
    )
    return ChangedDesign(change, design.spec, simulate_study(study, execution))


def _replay(finding: Finding, subject: Design) -> tuple[Scene, Scene, Scene]:
    """Run the worst trial of a finding again, and pick its scenes."""
    outcome, design = finding.outcome, Design.of(subject, finding.settings).spec
    faults = parse_script(design, outcome.orders)
    order = TrialConfig(design, faults, parse_duration(outcome.until), finding.seed)
    _, scenes = record_scenes(order)
    end_s = to_seconds(order.until_ns - order.first_fault_ns)
    return key_scenes(scenes, end_s, "down" if finding.harm == "outage" else "split-brain")
