"""The result of a sweep: tables, a conclusion, and notes on parameters that had no effect."""

from collections.abc import Iterable, Sequence
from pathlib import Path

from rich.table import Table

from sengu.experiments.api.argument_types import Varied
from sengu.experiments.api.arguments import ArgumentError, attribute_errors_to
from sengu.experiments.api.design_types import DesignLike, ProfileLike
from sengu.experiments.api.designs import Design, Profile, caption_design
from sengu.experiments.commands.base.current_values import find_current
from sengu.experiments.commands.base.fault_trials import FatalHosts, find_fatal_hosts
from sengu.experiments.commands.base.missing_operators import describe_missing_operators
from sengu.experiments.commands.base.planning import (
    StudyRequest,
    build_swept_study,
)
from sengu.experiments.commands.base.studies import simulate_study
from sengu.experiments.commands.base.variations import read_variations, refuse_conflicts
from sengu.experiments.commands.run.answer import Results
from sengu.experiments.commands.run.metric_names import (
    find_swept_metric,
    require_stores,
    split_metrics,
)
from sengu.experiments.commands.run.promises import SloRequest
from sengu.experiments.commands.run.running import guess_profile
from sengu.experiments.commands.run.site_losses import describe_site_losses
from sengu.experiments.commands.sweep.tables import (
    choose_columns,
    render_differences,
    render_levels,
)
from sengu.experiments.display.progress import Notes
from sengu.experiments.display.rendering import format_notes
from sengu.experiments.estimate.analysis.loads import (
    has_uneven_loads,
    is_load_notable,
    read_balances,
)
from sengu.experiments.estimate.analysis.stages import describe_stuck_clients
from sengu.experiments.estimate.analysis.sweep.grid import (
    list_points,
    name_parameters,
)
from sengu.experiments.estimate.analysis.sweep.metrics import (
    FAILOVER_OUTAGE,
    LOAD_METRICS,
)
from sengu.experiments.estimate.analysis.sweep.no_effect import describe_ineffective
from sengu.experiments.estimate.context import StudyContext
from sengu.experiments.figures.picture import Picture
from sengu.experiments.figures.plot_options import join_metrics
from sengu.experiments.phrases import pluralise
from sengu.experiments.results.metrics import SPLIT_BRAIN_RISK, Metric
from sengu.experiments.scorecard.table import format_grid
from sengu.experiments.spec.catalogue import split_overrides
from sengu.experiments.spec.errors import SpecError
from sengu.experiments.study.execution import Execution
from sengu.experiments.study.plan import Study
from sengu.experiments.text.estimates.assumed_rates import describe_mistakes
from sengu.experiments.text.estimates.latent_faults import describe_study_latent_faults
from sengu.experiments.text.estimates.load_table import render_balances


def run_sweep(
    base: DesignLike,
    profile: ProfileLike | None,
    vary: Varied,
    request: StudyRequest,
    execution: Execution,
    out: Path | str | None,
    *,
    force: bool,
    metric: str | None = None,
    slo: SloRequest | None = None,
) -> Sweep:
    """Run every combination of the varied values."""
    design = Design.of(base)
    variations = read_variations(vary)
    notes = Notes()
    metrics = _read_metrics(metric)
    paths = [variation.path for variation in variations]
    refuse_conflicts(request.settings, paths)
    _refuse_profiles(profile, paths)

    profile_notes: list[str] = []
    if profile is None:
        profile, profile_notes = guess_profile(design, request.settings)

    try:
        grid = list_points(variations)
    except ValueError as error:
        raise ArgumentError("vary", str(error)) from None
    with attribute_errors_to("--vary", paths):
        study = build_swept_study(design, profile, grid, request, notes.add)
    stores = (store for point in study.points for store in point.design.stores)
    require_stores(metrics, stores, has_model=study.estimator == "annual")

    # The names of the points abbreviate the paths, and the tables use those short names.
    current_by_path = find_current(design, Profile.of(profile), variations, request.settings)
    current_by_name = {}
    for name, path in zip(name_parameters(paths), paths, strict=True):
        if path in current_by_path:
            current_by_name[name] = current_by_path[path]

    first_point = study.points[0]
    designs_differ = any(point.design != first_point.design for point in study.points)
    omitted, _ = split_overrides([f"{path}=" for path in paths if path not in current_by_path])
    omits_today = designs_differ and bool(omitted)
    fatal_today = _try_today(design, request, execution) if omits_today else None
    context = StudyContext(
        long_split_brain_s=request.long_split_brain_s,
        current=current_by_name,
        metrics=tuple(requested.word for requested in metrics),
        needs_outages=designs_differ or FAILOVER_OUTAGE in metrics,
        needs_loads=study.estimator == "annual" and _needs_loads(study, metrics),
        fatal_today=fatal_today.initial if fatal_today else None,
        later_fatal_today=fatal_today.later if fatal_today else None,
        base=design.name,
        paths=tuple(paths),
        caption=caption_design(design, request.settings),
    )
    result = simulate_study(study, execution, out, context, force=force)

    for warning in describe_missing_operators(study, result):
        notes.add(warning)
    site_losses = [*describe_site_losses(slo, study, execution)]
    return Sweep(result, notes, slo, site_losses, profile_notes=profile_notes)


def _try_today(design: Design, request: StudyRequest, execution: Execution) -> FatalHosts | None:
    """Return the hosts whose death is fatal without the swept values; None if that is unknown."""
    settings, _ = split_overrides(request.settings)
    try:
        today = Design.of(design, settings)
    except SpecError:
        return None  # The settings are valid only together with a swept value.
    return find_fatal_hosts(today.spec, request.seed, execution.workers)


def _read_metrics(argument: str | None) -> list[Metric]:
    """Return the metrics that the ``metric`` argument names; none if it is not given."""
    names = join_metrics(argument)
    if names is None:
        return []
    return [find_swept_metric(name) for name in split_metrics(names)]


def _refuse_profiles(profile: object, paths: Sequence[str]) -> None:
    """Raise ArgumentError if the user passes or varies several profiles."""
    if isinstance(profile, list | tuple) or "profile" in paths:
        raise ArgumentError(
            "vary" if "profile" in paths else "profile",
            "a sweep has one profile, and compare takes several. "
            "To change all failure rates, vary profile.scale",
        )


def _needs_loads(study: Study, metrics: Sequence[Metric]) -> bool:
    is_requested = any(metric in LOAD_METRICS for metric in metrics)
    return is_requested or has_uneven_loads(study.points, study.seed)


class Sweep(Results):
    """The results of a sweep, with a conclusion."""

    @property
    def _base(self) -> str:
        """The name of the design, which only the study's optional context records."""
        return self._stored.context.base or "sweep"

    def parts(self) -> Iterable[Table | str]:
        """Yield the scorecard, and explanatory notes."""
        yield from self._build_parts(complete=False)
        yield from format_notes(self.notes)

    def printed(self) -> Iterable[Table | str]:
        yield from self._build_parts(complete=False)
        yield "Paired differences and all metrics: --all"

    def details(self) -> Iterable[Table | str]:
        """Yield every metric, and the paired differences."""
        return self._build_parts(complete=True)

    def _build_parts(self, *, complete: bool) -> Iterable[Table | str]:
        stored = self._stored
        estimates = stored.estimates
        paths = self._list_paths()
        ineffective = {}
        if stored.points:
            ineffective = describe_ineffective(
                estimates, self._sweep.summaries, paths, stored.points
            )
        has_effect = len(ineffective) < len(paths)

        yield from self._profile_notes
        yield from self._describe_verdicts()
        if complete:
            yield from self._render_all_tables(has_effect=has_effect)
        else:
            yield format_grid(self.scorecard.grid)
        yield ""

        if not stored.known_errors:  # Otherwise their warning replaces the conclusion.
            yield from self.scorecard.conclude()
            yield from ineffective.values()

        for metric in self._metrics:
            is_risk_of_store = metric.store and metric.total == SPLIT_BRAIN_RISK
            if is_risk_of_store and not estimates.totals:
                yield f"The {metric.name} is omitted, because whole years do not record it."
        yield from describe_stuck_clients(stored)
        if complete:
            yield from describe_mistakes(point.profile for point in stored.points)
        yield from stored.describe_methods()
        yield from describe_study_latent_faults(stored.points)

    def _render_all_tables(self, *, has_effect: bool) -> Iterable[Table | str]:
        summaries = self._sweep.summaries
        title = f"{self._base} under {summaries[0].profile}, {self._describe_sample()}"
        columns = choose_columns(self._sweep, self._metrics)
        yield render_levels(self._sweep, columns, title)
        if has_effect and len(summaries) > 1:
            yield ""
            yield render_differences(self._sweep, columns)
        balances = read_balances(self._stored)
        if is_load_notable(balances):
            yield from render_balances(balances, self._stored.points)

    def _describe_sample(self) -> str:
        summaries = self._sweep.summaries
        runs = max(summary.runs + summary.failed for summary in summaries)
        sample = f"{pluralise(runs, summaries[0].observation)} for each value"
        return f"up to {sample}" if self._stored.estimates.totals else sample

    def _draw(self) -> Picture:
        """Draw the figure of ``--figure``."""
        return self.figure()

    def _list_compared(self) -> Sequence[Metric]:
        return choose_columns(self._sweep, self._metrics)

    def _conclusion_to_json(self) -> dict[str, object]:
        return self._decision_to_json()

    def _scorecard_to_json(self) -> dict[str, object]:
        return {"scorecard": self.scorecard.json()}
