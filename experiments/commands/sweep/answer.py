"""The result of a sweep: a table, a conclusion, and notes on parameters that had no effect."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING

from sengu.experiments.api.argument_types import DesignLike, ProfileLike, Varied
from sengu.experiments.api.arguments import ArgumentError, attribute_errors_to
from sengu.experiments.api.designs import Design
from sengu.experiments.api.display import format_notes
from sengu.experiments.api.missing_operators import describe_missing_operators
from sengu.experiments.api.planning import StudyRequest, build_varied_study, read_variations
from sengu.experiments.api.progress import Notes
from sengu.experiments.api.studies import simulate_study
from sengu.experiments.commands.run.answer import Results
from sengu.experiments.results.summary_table import to_json
from sengu.experiments.spec.phrases import pluralise
from sengu.experiments.study.analysis.loads import (
    has_uneven_loads,
    is_load_notable,
    read_balances,
    render_balances,
)
from sengu.experiments.study.analysis.no_effect import describe_ineffective
from sengu.experiments.study.analysis.stages import describe_stuck_clients
from sengu.experiments.study.analysis.sweep import combinations, label, render_sweep
from sengu.experiments.study.analysis.sweep_metrics import add_sweep_metrics
from sengu.experiments.study.execution import Execution
from sengu.sim.clock import YEAR_NS

if TYPE_CHECKING:
    from rich.table import Table


def run_sweep(
    base: DesignLike,
    profile: ProfileLike,
    vary: Varied,
    request: StudyRequest,
    execution: Execution,
    out: Path | str | None,
    *,
    force: bool,
) -> Sweep:
    """Run every combination of the varied values."""
    design, variations, notes = Design.of(base), read_variations(vary), Notes()
    paths = [variation.path for variation in variations]
    for path in (setting.partition("=")[0].strip() for setting in request.settings):
        if path in paths:
            raise ArgumentError(
                "settings", f"{path[:200]} is also given with --vary; remove one of the two"
            )
    try:
        points = [(label(point), point) for point in combinations(variations)]
    except ValueError as error:
        raise ArgumentError("vary", str(error)) from None
    with attribute_errors_to("--vary", paths):
        study = build_varied_study(design, profile, points, request, notes.add)
    result = simulate_study(study, execution, out, request.long_split_brain_s, force=force)
    if not result.has_years and has_uneven_loads(study.points, study.seed):
        month = replace(study, horizon_ns=YEAR_NS // 12, life_runs=1, estimator="years")
        result.short_runs = simulate_study(month, execution)
    for warning in describe_missing_operators(study, result):
        notes.add(warning)
    sweep = Sweep(result, notes)
    sweep.base, sweep.paths = design.name, paths
    if not request.settings and not any(path.startswith("profile.") for path in paths):
        unchanged = (point.design_name for point in study.points if point.design == design.spec)
        sweep._current = next(unchanged, "")
    return sweep


class Sweep(Results):
    """The results of a sweep: a table and a conclusion.

    Attributes:
        base: the name of the design.
        paths: the varied keys.
    """

    base: str
    paths: Sequence[str]

    def parts(self) -> Iterable[Table | str]:
        """Yield the table, the conclusion, and explanatory notes."""
        yield from self._build_parts(complete=False)
        yield from format_notes(self.notes)

    def printed(self) -> Iterable[Table | str]:
        return self._build_parts(complete=False)

    def details(self) -> Iterable[Table | str]:
        """Yield the output of ``--all``: every column, with its intervals."""
        return self._build_parts(complete=True)

    def _build_parts(self, *, complete: bool) -> Iterable[Table | str]:
        stored, summaries, points = self._stored, self._points, self._stored.points
        figures, runs = stored.figures, max(summary.runs + summary.failed for summary in summaries)
        sample = "up to " * bool(figures.totals) + pluralise(runs, summaries[0].observation)
        title = f"{self.base} under {summaries[0].profile}, {sample} for each row"
        yield render_sweep(summaries, title, complete=complete)
        loads = stored.load_runs
        balances = (
            [] if loads is None else read_balances(loads.directory, loads.whole_years.summaries)
        )
        ineffective = (
            describe_ineffective(figures, summaries, self.paths, points[0]) if points else []
        )
        if is_load_notable(balances):
            yield from render_balances(balances, points)
        if len(ineffective) < len(self.paths):
            yield f"Conclusion: {self.conclusion or self._describe_no_effect()}"
        yield from ineffective
        yield from describe_stuck_clients(stored)
        yield from stored.describe_methods()

    def _describe_no_effect(self) -> str:
        if (figures := self._stored.figures).has_few_years:
            return "none, as the sample is too small; increase --years."
        advice = "" if figures.totals else "; increase --years to detect smaller ones"
        return f"no significant difference{advice}."

    def json(self) -> object:
        """Return each point's metrics from whole years; its annual estimate is under ``annual``."""
        years = self._stored.whole_years
        points = to_json(add_sweep_metrics(years, years.summaries))
        for point, estimated in zip(points, self._stored.figures.to_json(), strict=False):
            point["annual"] = estimated
        return points
