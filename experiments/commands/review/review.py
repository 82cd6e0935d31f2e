"""Run the simulations behind a review page: single faults, years, fixes and scenes."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from itertools import filterfalse, product
from pathlib import Path
from typing import TYPE_CHECKING, Final, NamedTuple, TypeVar

from sengu.experiments.api.designs import Design, get_display_title
from sengu.experiments.api.progress import print_status
from sengu.experiments.api.studies import simulate_study
from sengu.experiments.commands.faults.answer import TRIALS, single_faults
from sengu.experiments.commands.faults.search.preview import Preview, preview
from sengu.experiments.commands.review.best_fix import find_best_with_fix, find_compared_fix
from sengu.experiments.commands.review.differences import is_same_change
from sengu.experiments.commands.run.answer import Results
from sengu.experiments.figures.drawings.scene import Scene, pick_key_scenes, record_scenes
from sengu.experiments.fmea.contrast import QUOTED
from sengu.experiments.fmea.evaluator import FixEvaluator, Scenario
from sengu.experiments.fmea.findings import SHOWN, Finding
from sengu.experiments.fmea.remedies import complete_findings, find_weaknesses
from sengu.experiments.fmea.safeguards import describe_safeguards
from sengu.experiments.fmea.verdict import DesignVerdict, design_verdict, find_fatal_losses
from sengu.experiments.simulation.trials.trial import TrialConfig, parse_script
from sengu.experiments.study.analysis.model_figures import ModelFigures
from sengu.experiments.study.analysis.recommendation import (
    Recommendation,
    recommend,
)
from sengu.experiments.study.annual_study import estimate_year
from sengu.experiments.study.claiming import claim_directory
from sengu.experiments.study.worker_map import worker_map
from sengu.sim.clock import parse_duration, to_seconds

if TYPE_CHECKING:
    from sengu.experiments.annual.estimate import YearlyTotal
    from sengu.experiments.commands.review.plan import PagePlan
    from sengu.experiments.fmea.survey import FaultOutcome
    from sengu.experiments.results.summary import DesignSummary
    from sengu.experiments.spec.profile import ProfileSpec
    from sengu.experiments.study.execution import Execution
    from sengu.experiments.study.result import StudyResult
    from sengu.experiments.study.workers import MapInOrder
    from sengu.models.assembly.design.design import DesignSpec

Key = TypeVar("Key")

_NOTABLE_GAIN: Final = 0.1
"""Heuristic: the share of the annual harm that the fix of a rare partition must remove."""


class DesignReview(NamedTuple):
    """The single-fault results of one design, with findings ranked under the first profile."""

    spec: DesignSpec
    outcomes: Sequence[FaultOutcome]
    findings: Sequence[Finding]
    verdict: DesignVerdict
    chains: Preview
    safeguards: Sequence[str] = ()

    @property
    def survived_losses(self) -> list[str]:
        """The kinds of loss that the design always survives: none, hosts, or hosts and sites."""
        hosts, sites, _ = find_fatal_losses(self.spec, self.outcomes, self.findings)
        if hosts:
            return []
        return ["host"] if sites or len(self.spec.sites) < 2 else ["host", "site"]


class ChangedDesign(NamedTuple):
    """A design with a fix applied, and its annual estimate by profile."""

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
        recommendations: the recommendation under each profile; empty for a single design.
        subject: the design whose findings are shown: see `find_best_with_fix`, `_choose_subject`.
        findings: the subject's top findings, with their fixes. A rare partition between clients
            and the master comes last, because it affects every design with one master. Minor
            outages are left to the appendix.
        scenes: the scenes before, during and after each of these findings.
        changed: the subject with each fix applied, by the fix's settings.
        also_fixed: the other designs to which the best fix applies unchanged, with that fix.
        variations: the studies of ``--sensitivity``, by ``path=value``.
    """

    plan: PagePlan
    stored: StudyResult
    results: Results
    years: int
    designs: Mapping[str, DesignReview]
    annual: Mapping[tuple[str, str], YearlyTotal]
    recommendations: Mapping[str, Recommendation]
    subject: str
    variations: Mapping[str, StudyResult]
    findings: Sequence[Finding] = ()
    scenes: Sequence[tuple[Scene, Scene, Scene]] = ()
    changed: Mapping[tuple[str, ...], ChangedDesign] = field(default_factory=dict)
    also_fixed: Mapping[str, ChangedDesign] = field(default_factory=dict)

    @property
    def profiles(self) -> dict[str, ProfileSpec]:
        """The profiles by name."""
        return _collect_profiles(self.plan)

    @property
    def specs(self) -> dict[str, DesignSpec]:
        """The designs by name."""
        return {name: design.spec for name, design in self.designs.items()}

    @property
    def summaries(self) -> list[DesignSummary]:
        """The summary of each design under each profile, for the appendix."""
        return self.stored.figures.summaries

    def get_title(self, name: str) -> str:
        """Return a design's title, or "" if it only repeats the name."""
        design = self.plan.designs[name]
        return "" if (title := get_display_title(design)) in (name, design.name) else title


def run_review(
    plan: PagePlan,
    execution: Execution,
    directory: Path | str | None = None,
    *,
    force: bool = False,
) -> Review:
    """Run all simulations for a page; the main study is saved in ``directory``."""
    if directory is not None:
        claim_directory(Path(directory), force=force, study=plan.study)
    # Single faults run first, so that the user has output to read while the years are simulated.
    designs, evaluators = dict[str, DesignReview](), dict[str, FixEvaluator]()
    for name in plan.designs:
        designs[name], evaluators[name] = _review_design(plan, name, execution)
    stored = simulate_study(plan.study, execution, directory, plan.long_split_brain_s, force=force)
    years = stored.stopping.looks[-1].years if stored.stopping else plan.study.replications
    with worker_map(execution.workers, execution.dask) as map_over:
        specs = {name: reviewed.spec for name, reviewed in designs.items()}
        annual = stored.figures.totals or _estimate_years(
            specs, _collect_profiles(plan), plan, map_over
        )
    recommendations = _recommend(stored, annual)
    review = Review(
        plan=plan,
        stored=stored,
        results=Results(stored, asked=plan.slo),
        years=years,
        designs=designs,
        annual=annual,
        recommendations=recommendations,
        subject=_choose_subject(annual, recommendations),
        variations={
            setting: simulate_study(replace(study, replications=years), execution)
            for setting, study in plan.variations.items()
        },
    )
    review = _add_findings(review, evaluators[review.subject], execution)
    if (best := find_best_with_fix(review)) and best != review.subject:
        review = _add_findings(replace(review, subject=best), evaluators[best], execution)
    return review


def _add_findings(review: Review, evaluator: FixEvaluator, execution: Execution) -> Review:
    """Return a review with the top findings of its subject, and the effect of their fixes."""
    plan, subject = review.plan, review.subject
    with worker_map(execution.workers, execution.dask) as evaluator.map_over:
        evaluator.reuse_baseline(review.annual[subject, plan.study.points[0].profile_name])
        findings = [*complete_findings(review.designs[subject].findings[:SHOWN], evaluator)]
        findings.sort(key=lambda f: (f.is_rare and f.is_client_partition, _is_unfixed_wait(f)))
        findings[1:] = filterfalse(_is_minor, findings[1:])
        changed = _estimate_fixes(plan, evaluator, findings)
        scenes = [_record_key_scenes(finding, plan.designs[subject]) for finding in findings]
        review = replace(review, findings=findings, scenes=scenes, changed=changed)
        return replace(review, also_fixed=_fix_other_designs(review, evaluator.map_over))


def _is_minor(finding: Finding) -> bool:
    """Return whether a finding is a rare or brief outage without a fix that matters."""
    if finding.harm != "outage":
        return False
    if not finding.remedy:
        return finding.is_rare or not finding.is_lasting
    effect = finding.remedy.annual
    is_small = not effect or effect.net_gain_s < _NOTABLE_GAIN * effect.before.mean_of("trouble_s")
    return is_small and finding.is_rare and finding.is_client_partition


def _is_unfixed_wait(finding: Finding) -> bool:
    return finding.harm == "outage" and not (finding.remedy or finding.is_lasting)


def _collect_profiles(plan: PagePlan) -> dict[str, ProfileSpec]:
    return {point.profile_name: point.profile for point in plan.study.points}


def _review_design(
    plan: PagePlan, name: str, execution: Execution
) -> tuple[DesignReview, FixEvaluator]:
    design, study = plan.designs[name], plan.study
    spec, profile = design.spec, study.points[0].profile
    outcomes = single_faults(spec, TRIALS, study.seed, execution)
    evaluator = FixEvaluator(design, map, outcomes, profile=profile)
    findings = find_weaknesses(evaluator, outcomes)
    verdict = design_verdict(spec, outcomes, findings)
    print_status(f"{name}: {verdict.text}")
    chains = preview(spec, plan.design_arguments[name], study.seed)
    safeguards = [*describe_safeguards(evaluator, with_minor=False)]
    return DesignReview(spec, outcomes, findings, verdict, chains, safeguards), evaluator


def _estimate_years(
    specs: Mapping[Key, DesignSpec], profiles: Iterable[str], plan: PagePlan, map_over: MapInOrder
) -> dict[tuple[Key, str], YearlyTotal]:
    """Return the annual estimate of each design under each profile."""
    keys, by_name = [*product(specs, profiles)], _collect_profiles(plan)
    jobs = [(specs[key], by_name[profile], plan.study.seed) for key, profile in keys]
    return dict(zip(keys, map_over(_run_estimate, jobs), strict=True))


def _run_estimate(job: tuple[DesignSpec, ProfileSpec, int]) -> YearlyTotal:
    return estimate_year(*job)


def _estimate_fixes(
    plan: PagePlan, evaluator: FixEvaluator, findings: Sequence[Finding]
) -> dict[tuple[str, ...], ChangedDesign]:
    fixes = [finding.remedy.change.settings for finding in findings if finding.remedy]
    specs = {settings: Design.of(evaluator.design, settings).spec for settings in fixes}
    first, *others = _collect_profiles(plan)
    annual = _estimate_years(specs, others, plan, evaluator.map_over)
    annual.update(zip(product(specs, [first]), evaluator.estimate_years(*specs), strict=True))
    return {
        settings: ChangedDesign(
            spec, {name: annual[settings, name] for name in _collect_profiles(plan)}
        )
        for settings, spec in specs.items()
    }


def _fix_other_designs(review: Review, map_over: MapInOrder) -> dict[str, ChangedDesign]:
    """Try the best fix on each compared design in which it changes the same values."""
    if (fix := find_compared_fix(review)) is None:
        return {}
    plan, settings, specs = review.plan, fix.remedy.change.settings, {}
    change = review.designs[review.subject].spec, review.changed[settings].spec
    for name in (name for name in plan.designs if name != review.subject):
        after = FixEvaluator(plan.designs[name], map).build(Scenario(settings))
        if after and is_same_change(change, (plan.designs[name].spec, after)):
            specs[name] = after
    annual = _estimate_years(specs, review.profiles, plan, map_over)
    return {name: ChangedDesign(specs[name], {under: y}) for (name, under), y in annual.items()}


def _recommend(
    stored: StudyResult, annual: Mapping[tuple[str, str], YearlyTotal]
) -> dict[str, Recommendation]:
    """Return the recommendation under each profile, based on the figures that the page shows.

    With ``--decide``, it is based on the whole years of the sequential test instead.
    """
    decided = stored.stopping.decision_metric if stored.stopping else None
    figures = stored.figures if decided else ModelFigures(annual, stored.long_split_brain_s)
    points = [summary.point for summary in stored.figures.summaries if summary.runs or not decided]
    groups = {profile: [point for point in points if point[1] == profile] for _, profile in points}
    return {
        profile: recommend(figures, group, decided, name=QUOTED)
        for profile, group in groups.items()
        if len(group) > 1
    }


def _choose_subject(
    annual: Mapping[tuple[str, str], YearlyTotal], recommendations: Mapping[str, Recommendation]
) -> str:
    """Return the recommended design, or else the one with the least downtime plus split brain."""
    recommended = {advice.design for advice in recommendations.values()}
    trouble_s = defaultdict[str, float](float)
    for (name, _), year in annual.items():
        trouble_s[name] += year.mean_of("trouble_s")
    return min(trouble_s, key=lambda name: (recommended != {QUOTED.format(name)}, trouble_s[name]))


def _record_key_scenes(finding: Finding, subject: Design) -> tuple[Scene, Scene, Scene]:
    """Run the worst trial of a finding again, and pick its scenes."""
    outcome, design = finding.outcome, Design.of(subject, finding.settings).spec
    faults = parse_script(design, outcome.orders)
    config = TrialConfig(design, faults, parse_duration(outcome.until), finding.seed)
    _, scenes = record_scenes(config)
    end_s = to_seconds(config.until_ns - config.first_fault_ns)
    return pick_key_scenes(scenes, end_s, "down" if finding.harm == "outage" else "split-brain")
