"""`estimate_year`: the annual estimates of one design, for commands that run no study."""

from contextlib import nullcontext
from functools import partial
from typing import Final

from sengu.experiments.estimate.analysis.year_totals import read_total
from sengu.experiments.estimate.annual.estimate import YearlyTotal
from sengu.experiments.estimate.annual.estimator import (
    OnProgress,
    count_fallback_years,
)
from sengu.experiments.estimate.annual.harm import DOWN, LONG, MEASURED, WEIGHTS_S
from sengu.experiments.estimate.annual.sources import IncidentSource, list_sources
from sengu.experiments.estimate.annual_tables import TableMaps, estimate_study
from sengu.experiments.estimate.context import StudyContext
from sengu.experiments.estimate.frequent_faults import refuse_frequent_faults
from sengu.experiments.estimate.lasting_outages import find_lasting_outages
from sengu.experiments.estimate.result import PlannedYears, StudyResult
from sengu.experiments.simulation.maps import MapInOrder
from sengu.experiments.simulation.recording.driven_world import SERVICE_LIFE_YEARS
from sengu.experiments.spec.profile import ProfileSpec
from sengu.experiments.study.plan import Study, StudyPoint
from sengu.experiments.study.stored_years import StoredYears
from sengu.experiments.workers.pace import TaskProgress
from sengu.models.assembly.design.design import DesignSpec
lazy from sengu.experiments.study.execution import Execution, run_study

_ENOUGH_LEVEL_S: Final = 500.0
"""Heuristic: the standard error is then 20 s a year, a third of what a new host must save."""


def estimate_year(
    design: DesignSpec,
    profile: ProfileSpec,
    seed: int = 0,
    *,
    rough: bool = False,
    min_levels: tuple[float, ...] = (),
    sources: list[IncidentSource] | None = None,
    on_progress: OnProgress = lambda share: None,
    map_over: MapInOrder = map,
) -> YearlyTotal:
    """Estimate the annual harm of a design over its service life, as a study of one point.

    The result depends only on the arguments. With ``sources``, other faults may be left out.
    ``map_over`` spreads the incidents over workers. ``min_levels``, from `read_levels`, save work
    on a design that is much better than another one.
    """
    sources = list_sources(design, profile) if sources is None else sources
    point = StudyPoint("the design", design, "the profile", profile)
    years = count_fallback_years(sources, rough=rough)
    study = Study((point,), years, seed, life_runs=SERVICE_LIFE_YEARS, estimator="annual")
    planned = PlannedYears(study, partial(_simulate_years, on_progress=on_progress))
    workers = TableMaps(TaskProgress(1, on_progress), map_incidents=map_over)
    result = estimate_study(
        planned,
        StudyContext(),
        lambda tables: nullcontext(workers),
        rough=rough,
        min_levels=min_levels,
        sources=[sources],
    )
    return read_only_total(result, sources)


def read_only_total(
    result: StudyResult, sources: list[IncidentSource] | None = None
) -> YearlyTotal:
    """Return the estimate of a study of one point, from the model or from its whole years."""
    if result.estimates.totals:
        (total,) = result.estimates.totals.values()
        return total

    if sources is None:
        (point,) = result.points
        sources = list_sources(point.design, point.profile)
    return read_total(result.simulate_years(), sources)


def read_levels(year: YearlyTotal) -> tuple[float, ...]:
    """Return the ``min_levels`` that give another estimate the absolute precision of this one.

    Changes are judged by their weighted harm, so a year whose downtime is a small part of that does
    not pass on all its precision.
    """
    levels = [year.mean_of(harm) for harm in MEASURED[: LONG + 1]]
    weighted_s = sum(weight_s * year.mean_of(harm) for harm, weight_s in WEIGHTS_S.items())
    levels[DOWN] = max(levels[DOWN], min(weighted_s, _ENOUGH_LEVEL_S))
    return tuple(levels)


def _simulate_years(study: Study, on_progress: OnProgress) -> StoredYears:
    chunks: list[int] = []

    def count(runs: int) -> None:
        chunks.append(runs)
        on_progress(sum(chunks) / study.runs)

    refuse_frequent_faults(study)
    execution = Execution(on_error="raise", finished=count, find_lasting=find_lasting_outages)
    return run_study(study, execution)
