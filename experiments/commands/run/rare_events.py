"""Rare-event estimators: `sengu run --estimator incident` and `splitting`."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import TYPE_CHECKING, Any, ClassVar, Generic, TypeVar

from sengu.experiments.api.answer import Rows
from sengu.experiments.api.argument_types import DesignLike, ProfileLike
from sengu.experiments.api.arguments import (
    ArgumentError,
    expose_to_python,
    read_integer,
    read_workers,
)
from sengu.experiments.api.display import format_notes
from sengu.experiments.api.planning import build_study
from sengu.experiments.api.progress import Notes, show_progress
from sengu.experiments.results.metrics import Metric, metric_of
from sengu.experiments.study.estimators.importance_sampling.cycles import NotExact
from sengu.experiments.study.estimators.importance_sampling.study import (
    IncidentOrder,
    IncidentStudy,
    run_incident_study,
)
from sengu.experiments.study.estimators.splitting.study import (
    HARMS,
    SPLITS,
    SplittingOrder,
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
from sengu.experiments.study.worker_map import worker_map

if TYPE_CHECKING:
    import pandas as pd
    from rich.table import Table

S = TypeVar("S", IncidentStudy, SplittingStudy)

_MOST_INCIDENTS = 10_000_000


class _RareMeans(Rows, Generic[S]):
    """Means of one metric, a row a design.

    Attributes:
        studies: one for each design, in order; the interval is in the unit of the metric's column.
        notes: what of the designs and the profile may not be meant.
    """

    _in_words: ClassVar[str]
    way: ClassVar[str]

    def __init__(self, studies: Sequence[S], notes: Sequence[str] = ()) -> None:
        self.studies: tuple[S, ...] = tuple(studies)
        self.notes = tuple(dict.fromkeys(notes))

    @property
    def frame(self) -> pd.DataFrame:
        return super().frame.astype(dict.fromkeys(("low", "high"), "float64"))

    def json(self) -> object:
        """The seed, how the means were found, and the rows."""
        seed = self.studies[0].order.seed
        return {"seed": seed, "estimator": self.way, "rows": self.rows}

    def __repr__(self) -> str:
        designs = ", ".join(study.order.design_name for study in self.studies)
        return f"<{self.studies[0].order.metric.word} of {designs}, {self._in_words}>"


class IncidentMeans(_RareMeans[IncidentStudy]):
    """Means a year of one metric, found one incident at a time.

    The columns of ``frame``: design, profile, metric (with its unit), estimate, low, high,
    standard_error (all in that unit), method, incidents, seen, effective, gathered_share, states,
    thin.
    """

    way = "incident"
    _in_words = "one incident at a time"

    @property
    def rows(self) -> list[dict[str, Any]]:
        return [incident_row(study) for study in self.studies]

    def parts(self) -> Iterable[Table | str]:
        """The table, and what its columns mean."""
        return [incident_table(self.studies), INCIDENT_CAPTION, *format_notes(self.notes)]


class SplitMeans(_RareMeans[SplittingStudy]):
    """Means a run of seconds of harm, by years that are split where they come near it.

    The columns of ``frame``: design, profile, metric (with its unit), estimate, low, high,
    standard_error (all in that unit), method, splits, roots, branches, reached (how often each
    level was come to), effective, runs_alone (the mean of the roots, in that unit), z, thin.
    """

    way = "splitting"
    _in_words = "years that are split"

    @property
    def rows(self) -> list[dict[str, Any]]:
        return [splitting_row(study) for study in self.studies]

    def parts(self) -> Iterable[Table | str]:
        """The table, and what its columns mean."""
        return [splitting_table(self.studies), SPLITTING_CAPTION, *format_notes(self.notes)]


@expose_to_python
def incident_mode(
    designs: DesignLike | Sequence[DesignLike],
    profile: ProfileLike,
    metric: str = "downtime",
    *,
    incidents: int = IncidentOrder.incidents,
    seed: int = 0,
    workers: int = 0,
    dask: str | None = None,
    settings: Sequence[str] = (),
) -> IncidentMeans:
    """Simulate one incident at a time, those that decide a metric often, and weight them.

    Args:
        designs: one or several, by name, by path, or as objects.
        profile: what goes wrong.
        metric: downtime, split-brain, writes-lost, failovers-true, failovers-false,
            failovers-missed, failovers-needless or pages.
        incidents: at least so many of each design.
        seed, workers, dask, settings: as for :func:`run`.

    Raises:
        SpecError: a design or profile that does not exist or is not sound.
        ValueError: an argument that cannot be used, or a design that cannot be simulated one
            incident at a time; says why.
    """
    notes = Notes()
    study = build_study(designs, profile, years=1, seed=seed, settings=settings, note=notes.add)
    size = read_integer("incidents", incidents, 1, _MOST_INCIDENTS)
    asked, processes = _metric(metric), read_workers(workers)
    orders = [
        IncidentOrder(
            one.design_name,
            one.design,
            one.profile_name,
            one.profile,
            size,
            asked,
            study.seed,
            study.life_runs,
        )
        for one in study.points
    ]
    studies = []
    with show_progress(0) as progress, worker_map(processes, dask) as map_over:
        progress.expected(sum(order.simulated for order in orders))
        for order in orders:
            try:
                studies.append(run_incident_study(order, map_over, progress.finished))
            except NotExact as error:
                why = f"{order.design_name} under {order.profile_name}: {error}"
                raise ArgumentError("", why) from None
    return IncidentMeans(studies, notes)


@expose_to_python
def splitting(
    designs: DesignLike | Sequence[DesignLike],
    profile: ProfileLike,
    metric: str = "downtime",
    *,
    years: int = SplittingOrder.roots,
    splits: Sequence[int] = SPLITS,
    horizon: str = "1y",
    seed: int = 0,
    workers: int = 0,
    dask: str | None = None,
    settings: Sequence[str] = (),
) -> SplitMeans:
    """Simulate years that are split where several faults stand at once, and weight the branches.

    Args:
        designs: one or several, by name, by path, or as objects.
        profile: what goes wrong.
        metric: downtime or split-brain.
        years: how many roots of each design; without their branches they are the years of
            :func:`run`.
        splits: into how many a year is split when one, two, ... things are wrong at once; whole
            numbers from 1 up.
        horizon, seed, workers, dask, settings: as for :func:`run`.

    Raises:
        SpecError: a design or profile that does not exist or is not sound.
        ValueError: an argument that cannot be used; says why.
    """
    notes = Notes()
    of: Any = {"years": years, "seed": seed, "horizon": horizon, "settings": settings}
    study = build_study(designs, profile, note=notes.add, **of)
    asked, processes, by_level = _metric(metric), read_workers(workers), _splits(splits)
    if asked.column not in HARMS:
        why = f"splitting estimates downtime or split-brain; got '{metric}' (incident mode has it)"
        raise ArgumentError("metric", why)
    orders = [
        SplittingOrder(
            *(one.design_name, one.design, one.profile_name, one.profile),
            roots=study.replications,
            horizon_ns=study.horizon_ns,
            splits=by_level,
            metric=asked,
            seed=study.seed,
        )
        for one in study.points
    ]
    with show_progress(study.runs) as progress, worker_map(processes, dask) as map_over:
        found = [run_splitting_study(order, map_over, progress.finished) for order in orders]
    return SplitMeans(found, notes)


def _splits(splits: Sequence[int]) -> tuple[int, ...]:
    if isinstance(splits, str | int):
        raise ArgumentError("splits", f"expected numbers, for example [1, 8, 8], not {splits!r}")
    by_level = tuple(read_integer("splits", number, 1) for number in splits)
    try:
        check_splits(by_level)
    except ValueError as error:
        raise ArgumentError("splits", str(error).removeprefix("splits: ")) from None
    return by_level


def _metric(word: str) -> Metric:
    try:
        return metric_of(word)
    except ValueError as error:
        raise ArgumentError("metric", str(error)) from None
