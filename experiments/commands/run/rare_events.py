"""Rare-event estimators: `sengu run --estimator incident` and `splitting`."""

from __future__ import annotations

import math
from collections.abc import Iterable, Sequence
from dataclasses import replace
from functools import partial
from typing import TYPE_CHECKING, Any, ClassVar, Generic, TypeVar

from sengu.experiments.annual.estimator import FULL
from sengu.experiments.annual.incidents import NotIntegrable
from sengu.experiments.annual.sources import list_sources
from sengu.experiments.api.answer import Rows
from sengu.experiments.api.argument_types import DesignLike, ProfileLike
from sengu.experiments.api.arguments import (
    ArgumentError,
    expose_to_python,
    read_integer,
    read_workers,
)
from sengu.experiments.api.display import format_notes
from sengu.experiments.api.planning import MAX_YEARS, StudyRequest, build_study
from sengu.experiments.api.progress import Notes, show_annual_progress, show_progress
from sengu.experiments.api.studies import build_execution, simulate_study
from sengu.experiments.results.metrics import Metric, parse_metric
from sengu.experiments.study.estimators.incident_mode import (
    IncidentConfig,
    IncidentStudy,
    run_incident_study,
    summarise_whole_years,
)
from sengu.experiments.study.estimators.splitting.study import (
    HARMS,
    SPLITS,
    SplittingConfig,
    SplittingStudy,
    check_splits,
    run_splitting_study,
)
from sengu.experiments.study.estimators.tables import (
    INCIDENT_CAPTION,
    SPLITTING_CAPTION,
    incident_row,
    incident_table,
    splitting_row,
    splitting_table,
)
from sengu.experiments.study.execution import Execution
from sengu.experiments.study.plan import Study, StudyPoint
from sengu.experiments.study.worker_map import worker_map

if TYPE_CHECKING:
    import pandas as pd
    from rich.table import Table

S = TypeVar("S", IncidentStudy, SplittingStudy)

_MAX_INCIDENTS = 10_000_000


class _RareMeans(Rows, Generic[S]):
    """Means of one metric, with one row per design.

    Attributes:
        studies: one per design, in order; intervals are in the unit of the metric's column.
        notes: warnings about the designs and the profile.
    """

    _method_name: ClassVar[str]
    way: ClassVar[str]
    """The name of the estimator, as ``--estimator`` takes it."""

    def __init__(self, studies: Sequence[S], notes: Sequence[str] = ()) -> None:
        self.studies: tuple[S, ...] = tuple(studies)
        self.notes = tuple(dict.fromkeys(notes))

    @property
    def frame(self) -> pd.DataFrame:
        return super().frame.astype(dict.fromkeys(("low", "high"), "float64"))

    def json(self) -> object:
        """Return the seed, the estimator and the rows."""
        seed = self.studies[0].order.seed
        return {"seed": seed, "estimator": self.way, "rows": self.rows}

    def __repr__(self) -> str:
        designs = ", ".join(study.order.design_name for study in self.studies)
        return f"<{self.studies[0].order.metric.word} of {designs}, {self._method_name}>"


class IncidentMeans(_RareMeans[IncidentStudy]):
    """Annual means of one metric, from the annual model with a given number of incidents.

    The columns of ``frame``: design, profile, metric (with its unit), estimate, low, high,
    standard_error (all in that unit), method, incidents, seen (those that contribute), effective
    (their effective sample size), gathered_share (the share of faults that are undersampled),
    states, thin. Where whole years replace the model, seen and effective count years.
    """

    way = "incident"
    _method_name = "one incident at a time"

    @property
    def rows(self) -> list[dict[str, Any]]:
        return [incident_row(study) for study in self.studies]

    def parts(self) -> Iterable[Table | str]:
        """Return the table, its caption and any notes."""
        return [incident_table(self.studies), INCIDENT_CAPTION, *format_notes(self.notes)]


class SplitMeans(_RareMeans[SplittingStudy]):
    """Mean harm in the first year of service, or in a shorter run, by multilevel splitting.

    The columns of ``frame``: design, profile, metric (with its unit), estimate, low, high,
    standard_error (all in that unit), method, splits, roots, branches, reached (how often each
    level was reached), effective, runs_alone (the mean of the roots, in that unit), z, thin.
    """

    way = "splitting"
    _method_name = "by splitting"

    @property
    def rows(self) -> list[dict[str, Any]]:
        return [splitting_row(study) for study in self.studies]

    def parts(self) -> Iterable[Table | str]:
        """Return the table, its caption and any notes."""
        return [splitting_table(self.studies), SPLITTING_CAPTION, *format_notes(self.notes)]


@expose_to_python
def incident_mode(
    designs: DesignLike | Sequence[DesignLike],
    profile: ProfileLike,
    metric: str = "downtime",
    *,
    incidents: int = IncidentConfig.incidents,
    seed: int = 0,
    workers: int = 0,
    dask: str | None = None,
    settings: Sequence[str] = (),
) -> IncidentMeans:
    """Estimate one annual mean more precisely than `run` does, from more incidents.

    Where the annual model does not apply, whole years with about as many faults are simulated.

    Args:
        designs: one or more names, paths or objects.
        profile: the failure profile.
        metric: downtime, split-brain, writes-lost, failovers-true, failovers-false,
            failovers-missed, failovers-needless or pages.
        incidents: the minimum number of incidents per design.
        seed, workers, dask, settings: as for :func:`run`.

    Raises:
        SpecError: if a design or profile is missing or invalid.
        ValueError: if an argument is invalid, or no fault affects a design.
    """
    notes = Notes()
    request = StudyRequest(years=1, seed=seed, settings=settings)
    study = build_study(designs, profile, request, notes.add)
    sample_size = read_integer("incidents", incidents, 1, _MAX_INCIDENTS)
    estimated = _read_metric(metric)
    execution = build_execution(workers, dask)

    configs = [
        IncidentConfig(
            design_name=point.design_name,
            design=point.design,
            profile_name=point.profile_name,
            profile=point.profile,
            incidents=sample_size,
            metric=estimated,
            seed=study.seed,
            life_years=study.life_runs,
        )
        for point in study.points
    ]
    fallback_years = [_count_equivalent_years(config) for config in configs]

    with (
        show_annual_progress(len(configs)) as progress,
        worker_map(min(execution.workers, len(configs)), dask, long=True) as map_over,
    ):
        work = partial(run_incident_study, on_progress=progress)
        samples = list(progress.track(map_over(work, configs)))

    studies = []
    for config, years, sample in zip(configs, fallback_years, samples, strict=True):
        if isinstance(sample, NotIntegrable):
            studies.append(_fall_back(config, years, execution, reason=sample, notes=notes))
        else:
            studies.append(sample)
    return IncidentMeans(studies, notes)


def _count_equivalent_years(config: IncidentConfig) -> int:
    """Return how many whole years have about as many faults as the requested incidents.

    Raises ArgumentError if no fault affects the design.
    """
    sources = list_sources(config.design, config.profile)
    faults_per_year = sum(source.per_year for source in sources)
    if not faults_per_year:
        point = f"{config.design_name} under {config.profile_name}"
        raise ArgumentError("", f"{point}: no fault of the profile affects anything in the design")

    years = math.ceil(config.incidents / faults_per_year)
    return min(max(FULL.years, years), MAX_YEARS)


def _fall_back(
    config: IncidentConfig, years: int, execution: Execution, reason: NotIntegrable, notes: Notes
) -> IncidentStudy:
    """Estimate the mean from whole years, and say why."""
    notes.add(f"{config.design_name} is simulated in {years:,} whole years, because {reason}")
    point = StudyPoint(config.design_name, config.design, config.profile_name, config.profile)
    study = Study((point,), years, config.seed, life_runs=config.life_years)
    result = simulate_study(study, replace(execution, on_error="raise"))
    return summarise_whole_years(config, result.simulate_years().stored)


@expose_to_python
def splitting(
    designs: DesignLike | Sequence[DesignLike],
    profile: ProfileLike,
    metric: str = "downtime",
    *,
    years: int = SplittingConfig.roots,
    splits: Sequence[int] = SPLITS,
    horizon: str = "1y",
    seed: int = 0,
    workers: int = 0,
    dask: str | None = None,
    settings: Sequence[str] = (),
) -> SplitMeans:
    """Estimate the mean of the first year by splitting the runs in which faults overlap.

    Args:
        designs: one or more names, paths or objects.
        profile: the failure profile.
        metric: downtime or split-brain.
        years: the number of root runs per design; each is a first year of service.
        splits: positive integers: the number of branches when one, two, ... faults are active.
        horizon, seed, workers, dask, settings: as for :func:`run`.

    Raises:
        SpecError: if a design or profile is missing or invalid.
        ValueError: if an argument is invalid.
    """
    notes = Notes()
    request = StudyRequest(years=years, seed=seed, horizon=horizon, settings=settings)
    study = build_study(designs, profile, request, notes.add)
    estimated = _read_metric(metric)
    processes = read_workers(workers)
    by_level = _read_splits(splits)
    if estimated.column not in HARMS:
        message = f"splitting estimates downtime or split-brain; got '{metric}' (use incident mode)"
        raise ArgumentError("metric", message)

    configs = [
        SplittingConfig(
            design_name=point.design_name,
            design=point.design,
            profile_name=point.profile_name,
            profile=point.profile,
            roots=study.replications,
            horizon_ns=study.horizon_ns,
            splits=by_level,
            metric=estimated,
            seed=study.seed,
        )
        for point in study.points
    ]
    with show_progress(study.runs) as progress, worker_map(processes, dask) as map_over:
        studies = [run_splitting_study(config, map_over, progress.finished) for config in configs]
    return SplitMeans(studies, notes)


def _read_splits(splits: Sequence[int]) -> tuple[int, ...]:
    if isinstance(splits, str | int):
        raise ArgumentError("splits", f"expected numbers, for example [1, 8, 8], not {splits!r}")
    by_level = tuple(read_integer("splits", number, 1) for number in splits)
    try:
        check_splits(by_level)
    except ValueError as error:
        raise ArgumentError("splits", str(error)) from None
    return by_level


def _read_metric(name: str) -> Metric:
    try:
        return parse_metric(name)
    except ValueError as error:
        raise ArgumentError("metric", str(error)) from None
