"""`estimate_study`, the source of all annual estimates, and the files in ``annual/``.

Points that differ only in their failure rates share a table of single incidents, and have their own
pairs of faults. Each table is one file, and depends neither on the executor nor on interruptions.
"""

import gzip
import json
import zlib
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import AbstractContextManager, nullcontext
from dataclasses import asdict, replace
from functools import partial
from pathlib import Path
from typing import Any, Final, NamedTuple

import numpy as np

from sengu.experiments.cache.memoize import is_cached
from sengu.experiments.estimate.analysis.model_estimates import ModelEstimates
from sengu.experiments.estimate.annual.estimate import YearlyTotal
from sengu.experiments.estimate.annual.estimator import (
    OnProgress,
    build_tables,
    count_faults,
    require_integrable,
    summarise_table,
)
from sengu.experiments.estimate.annual.harm import Floats, assume_single_episodes, harm_names
from sengu.experiments.estimate.annual.incidents import NotIntegrable
from sengu.experiments.estimate.annual.sources import IncidentSource, list_sources
from sengu.experiments.estimate.annual.table import (
    CellSample,
    IncidentTable,
    OverlapSample,
    PairDetails,
    TripleSample,
)
from sengu.experiments.estimate.annual_goal import reach_goal
from sengu.experiments.estimate.context import StudyContext
from sengu.experiments.estimate.result import PlannedYears, StudyResult
from sengu.experiments.estimate.size_limit import refuse_large_design
from sengu.experiments.migration.annual_tables import (
    Groups,
    lacks_episodes,
    migrate_annual_table,
    restore_groups,
)
from sengu.experiments.migration.known_errors import describe_wrongly_shared
from sengu.experiments.results.atomic_write import atomic_replace
from sengu.experiments.results.checksums import digest
from sengu.experiments.results.summary import Point
from sengu.experiments.simulation.maps import MapInOrder
from sengu.experiments.study.plan import Study, StudyPoint
from sengu.experiments.study.spec_json import SPEC
from sengu.experiments.study.stopping import Stopping
from sengu.experiments.study.storage import (
    ANNUAL,
    is_model_study,
    read_json_object,
    read_stopping_outcome,
    skip_if_read_only,
)
from sengu.experiments.study.stored_years import StoredYears
from sengu.experiments.version import program_version
from sengu.experiments.workers.pace import TaskProgress
from sengu.models.assembly.design.design import DesignSpec

_SOURCE_FIELDS: Final = (
    "cause",
    "target",
    "per_year",
    "is_transient",
    "exposed_hosts",
    "p_affected",
)
"""The fields of a source that are stored; its uptimes or its schedule are in the profile."""


class TableMaps(NamedTuple):
    """The maps that simulate several tables at once, or spread the incidents of each table.

    ``on_estimate`` is called with each point's estimate as soon as that is final. ``revise`` may
    change a task just before it starts; with the built-in `map`, earlier estimates are known then.
    """

    progress: TaskProgress
    map_tables: MapInOrder = map
    map_incidents: MapInOrder = map
    on_estimate: Callable[[StudyPoint, YearlyTotal], object] = lambda point, year: None
    revise: Callable[[TableTask], TableTask] = lambda task: task


StartWorkers = Callable[[int], AbstractContextManager[TableMaps]]
"""Called with the number of tables that are neither saved nor cached."""


class TableTask(NamedTuple):
    """A table to simulate: its first point, and the sources of each point that shares it."""

    point: StudyPoint
    sources: Sequence[list[IncidentSource]]
    seed: int
    rough: bool
    min_levels: tuple[float, ...] = ()
    effort_factor: float = 1.0


class Tabulation(NamedTuple):
    """The table and the sources of each point of a group, or why there are none.

    ``version`` is that of the sengu that stored it.
    """

    tables: Sequence[IncidentTable] = ()
    sources: Sequence[Sequence[IncidentSource]] = ()
    fallback: str = ""
    version: str = ""


Tasks = Mapping[tuple[int, ...], Tabulation | TableTask]
"""The stored table of each group of points, or the task that simulates it."""


def group_points(
    points: Sequence[StudyPoint], *, design_key: Callable[[DesignSpec], object] = lambda same: same
) -> Groups:
    """Return the indices of the points that share each table; designs are compared by their key."""
    groups: list[tuple[object, list[int]]] = []
    for number, point in enumerate(points):
        faults = {
            cause: (fault.model_copy(update={"every": None, "source": ""}), fault.every is None)
            for cause, fault in point.profile.faults.items()
        }
        rest = point.profile.model_copy(update={"faults": {}, "scale": 1.0})
        key = point.profile_name, faults, rest, design_key(point.design)
        group = next((members for other, members in groups if other == key), None)
        if group is None:
            groups.append((key, [number]))
        else:
            group.append(number)
    return [members for _, members in groups]


def estimate_study(
    years: StoredYears | PlannedYears,
    context: StudyContext,
    start_workers: StartWorkers = lambda tables: nullcontext(TableMaps(TaskProgress())),
    *,
    rough: bool = False,
    min_levels: tuple[float, ...] = (),
    sources: Sequence[list[IncidentSource]] = (),
    max_time_s: float | None = None,
) -> StudyResult:
    """Return a study's result, with the model's estimates if it asks for them.

    Where the model does not apply or cannot reach the study's goal, whole years take its place;
    this is the only fallback. Any other error of the model is raised, and StudyError if a file
    cannot be written. Tables are read and saved in the study's directory. ``sources`` are those of
    each point, if they are known. ``max_time_s`` limits the pursuit of a goal.
    """
    study = years.study
    if study is None or study.estimator == "years":
        return StudyResult.from_years(years, context)

    def save(first: int, tabulation: Tabulation) -> None:
        _save(years.saved_in, first, tabulation)  # Another study may have the directory by now.

    directory = years.saved_in
    try:
        tasks = _plan_tables(study, directory, sources, min_levels, rough=rough)
        if study.precision is None or (directory is not None and is_model_study(directory)):
            totals = _estimate_points(study, tasks, start_workers, save, rough=rough)
            stopping = None if directory is None else read_stopping_outcome(directory)
        else:
            totals, stopping = _pursue_goal(study, tasks, start_workers, save, max_time_s)
    except NotIntegrable as error:
        reason = str(error)
    else:
        versions = [task.version for task in tasks.values() if isinstance(task, Tabulation)]
        values = {point.design_name: point.values for point in study.points}
        estimates = ModelEstimates(totals, context.long_split_brain_s, versions, values)
        known_errors = tuple(describe_wrongly_shared(_get_designs(study, group) for group in tasks))
        return StudyResult(years, estimates, context, stopping=stopping, known_errors=known_errors)
    return StudyResult.from_years(years, context, fallback=reason)


def _pursue_goal(
    study: Study,
    tasks: Tasks,
    start_workers: StartWorkers,
    save: Callable[[int, Tabulation], object],
    max_time_s: float | None,
) -> tuple[Mapping[Point, YearlyTotal], Stopping]:
    """Enlarge the samples until the study's goal is reached, and save the last ones."""
    assert study.precision is not None
    latest: dict[int, Tabulation] = {}

    def estimate(effort_factor: float) -> Mapping[Point, YearlyTotal]:
        scaled = {
            group: task._replace(effort_factor=effort_factor)
            if isinstance(task, TableTask)
            else task
            for group, task in tasks.items()
        }
        return _estimate_points(study, scaled, start_workers, latest.__setitem__, rough=False)

    try:
        outcome = reach_goal(study.precision, estimate, max_time_s)
    except NotIntegrable as error:
        save(0, Tabulation(fallback=str(error)))
        raise

    for first, tabulation in latest.items():
        save(first, tabulation)
    return outcome


def _get_designs(study: Study, group: Sequence[int]) -> dict[str, DesignSpec]:
    points = (study.points[index] for index in group)
    return {point.design_name: point.design for point in points}


def _list_groups(study: Study, directory: Path | None) -> Groups:
    """Return the groups of points. Those that share a stored table stay together."""

    def is_stored(group: list[int]) -> bool:
        points = [study.points[index] for index in group]
        return _load(directory, group[0], points) is not None

    return restore_groups(partial(group_points, study.points), is_stored)


def _plan_tables(
    study: Study,
    directory: Path | None,
    known: Sequence[list[IncidentSource]],
    min_levels: tuple[float, ...],
    *,
    rough: bool,
) -> dict[tuple[int, ...], Tabulation | TableTask]:
    """Return the stored table of each group of points, or else the task that simulates it."""
    tasks: dict[tuple[int, ...], Tabulation | TableTask] = {}
    # An interrupted study with a goal may have saved the tables of only some points.
    are_final = study.precision is None or (directory is not None and is_model_study(directory))
    refusals: list[tuple[str, StudyPoint]] = []
    for group in map(tuple, _list_groups(study, directory)):
        points = [study.points[index] for index in group]
        stored = _load(directory, group[0], points)
        if stored and stored.fallback:
            raise NotIntegrable(stored.fallback)
        if stored and are_final:
            tasks[group] = stored
            continue
        refuse_large_design(points[0].design_name, points[0].design)
        sources = [
            known[index] if known else list_sources(point.design, point.profile)
            for index, point in zip(group, points, strict=True)
        ]
        try:
            require_integrable(points[0].design, [*listed for listed in sources])
        except NotIntegrable as error:
            refusals.append((str(error), points[0]))
        else:
            tasks[group] = TableTask(points[0], sources, study.seed, rough, min_levels)
    if refusals:
        reason, point = refusals[0]
        raise NotIntegrable(_name_point(reason, point, study) if tasks else reason)
    return tasks


def _name_point(reason: str, point: StudyPoint, study: Study) -> str:
    """Add which of several points forces all of them into whole years."""
    if any(other.design_name != point.design_name for other in study.points):
        reason += f" with {point.design_name}"
    if any(other.profile_name != point.profile_name for other in study.points):
        reason += f" under {point.profile_name}"
    return reason


def _estimate_points(
    study: Study,
    tasks: Tasks,
    start_workers: StartWorkers,
    on_table: Callable[[int, Tabulation], object],
    *,
    rough: bool,
) -> Mapping[Point, YearlyTotal]:
    """Return each point's estimate; ``on_table`` gets each new table, after its first point."""
    missing = {
        group: task
        for group, task in tasks.items()
        if isinstance(task, TableTask) and not _is_cached(task)
    }
    with start_workers(len(missing)) as workers:
        totals = _run_tasks(study, tasks, missing, workers, on_table, rough=rough)

    names = [(point.design_name, point.profile_name) for point in study.points]
    return dict(zip(names, totals, strict=True))


def _run_tasks(
    study: Study,
    tasks: Tasks,
    missing: Mapping[tuple[int, ...], TableTask],
    workers: TableMaps,
    on_table: Callable[[int, Tabulation], object],
    *,
    rough: bool,
) -> list[YearlyTotal]:
    """Return the estimates in order. Only the ``missing`` tables are sent to the workers."""
    work = partial(tabulate, on_progress=workers.progress, map_over=workers.map_incidents)
    new = iter(workers.map_tables(work, map(workers.revise, missing.values())))

    estimates: dict[int, YearlyTotal] = {}
    for group, task in workers.progress.track(tasks.items()):
        if isinstance(task, TableTask):
            tabulation = next(new) if group in missing else work(workers.revise(task))
            if tabulation.fallback:
                # A shared table is simulated at its highest rates.
                busiest = group[np.argmax([count_faults(sources) for sources in task.sources])]
                reason = _name_point(tabulation.fallback, study.points[busiest], study)
                tabulation = Tabulation(fallback=reason)
            on_table(group[0], tabulation)
        else:
            tabulation = task
        if tabulation.fallback:
            raise NotIntegrable(tabulation.fallback)
        for index, table, sources in zip(group, tabulation.tables, tabulation.sources, strict=True):
            estimates[index] = summarise_table(table, sources, study.seed, rough=rough)
            workers.on_estimate(study.points[index], estimates[index])
    return [estimates[index] for index in range(len(study.points))]


def _is_cached(task: TableTask) -> bool:
    return is_cached(
        build_tables,
        task.point.design,
        task.point.profile,
        task.seed,
        task.sources,
        rough=task.rough,
        min_levels=task.min_levels,
        effort_factor=task.effort_factor,
    )


def tabulate(task: TableTask, on_progress: OnProgress, map_over: MapInOrder) -> Tabulation:
    """Simulate the incidents that serve some points."""
    try:
        tables = build_tables(
            task.point.design,
            task.point.profile,
            task.seed,
            task.sources,
            rough=task.rough,
            min_levels=task.min_levels,
            effort_factor=task.effort_factor,
            map_over=map_over,
            on_progress=on_progress,
        )
    except NotIntegrable as error:
        return Tabulation(fallback=str(error))
    return Tabulation(tables, task.sources)


def _save(directory: Path | None, first: int, tabulation: Tabulation) -> None:
    if directory is None:
        return
    document: dict[str, Any] = {
        "study": _identify(directory, first),
        "version": program_version(),
        "fallback": tabulation.fallback,
    }
    if tabulation.tables:
        table, *others = tabulation.tables
        document |= asdict(table) | {"harms": harm_names(table.stores)}
        document["further_pairs"] = [_write_pairs(other) for other in others]
        document["sources"] = [
            [{name: getattr(source, name) for name in _SOURCE_FIELDS} for source in sources]
            for sources in tabulation.sources
        ]
    text = json.dumps(document, default=np.ndarray.tolist)
    content = gzip.compress(text.encode(), compresslevel=3, mtime=0)
    with skip_if_read_only(directory):
        (directory / ANNUAL).mkdir(exist_ok=True)
        with atomic_replace(_path_of(directory, first), synced=True) as path:
            path.write_bytes(content)


def _write_pairs(table: IncidentTable) -> dict[str, Any]:
    details = asdict(table.pair_details) if table.pair_details else None
    triples = asdict(table.triples) if table.triples else None
    return {"overlaps": table.overlaps, "pair_details": details, "triples": triples}


def _identify(directory: Path, first: int) -> str:
    """Return the label that ties a table to its study, and to its points there."""
    return f"{digest((directory / SPEC).read_bytes())}/{first}"


def _path_of(directory: Path, first: int) -> Path:
    return directory / ANNUAL / f"{first}.json.gz"


def _load(directory: Path | None, first: int, points: Sequence[StudyPoint]) -> Tabulation | None:
    """Read a table; None if it is missing, damaged or foreign, since it can be simulated again."""
    if directory is None:
        return None
    try:
        stored = json.loads(gzip.decompress(_path_of(directory, first).read_bytes()))
        spec = read_json_object(directory / SPEC)
        label = _identify(directory, first)
        document = migrate_annual_table(stored, spec, label, points[0].design.stores)
        if document["study"] != label:
            return None
        if document["fallback"]:
            return Tabulation(fallback=document["fallback"])
        sources = [
            list(_read_sources(*pair)) for pair in zip(document["sources"], points, strict=True)
        ]
        return Tabulation(_read_tables(document), sources, version=document["version"])
    except OSError, EOFError, zlib.error, ValueError, LookupError, TypeError:
        return None


def _read_sources(stored: list[dict[str, Any]], point: StudyPoint) -> Iterator[IncidentSource]:
    for fields in stored:
        values: dict[str, Any] = fields | {"exposed_hosts": tuple(fields["exposed_hosts"])}
        source = IncidentSource(**values)
        if planned := point.profile.planned.get(source.cause):
            yield source._replace(planned=planned)
            continue

        entry = point.profile.scaled_faults[source.cause]
        fault = entry.select_part(source.target, point.design.sites)
        if fault.every is not None:
            yield source._replace(every=fault.every)
        else:
            people = point.profile.people
            repair = fault.fix or (people.fix if people else None)
            yield source._replace(duration=fault.lasts or repair)


def _read_tables(document: dict[str, Any]) -> list[IncidentTable]:
    """Build the table of each point. All have the same cells, and their own pairs."""
    first = _read_table(document)
    others = (_read_table(document | {"cells": []} | pairs) for pairs in document["further_pairs"])
    return [first, *(replace(other, cells=first.cells) for other in others)]


def _read_table(document: dict[str, Any]) -> IncidentTable:
    """Build a stored table. A harm that it lacks is 0."""
    stores = tuple(document["stores"])
    to_current = np.equal.outer(document["harms"], harm_names(stores))

    def read_harms(rows: list[list[float]]) -> Floats:
        harms: Floats = np.array(rows).reshape(-1, len(to_current)) @ to_current
        if lacks_episodes(document):
            assume_single_episodes(harms)
        return harms

    def read_pairs(stored: list[Any]) -> OverlapSample:
        sources, weights, harms = stored
        return OverlapSample.of(sources, weights, read_harms(harms), len(harm_names(stores)))

    cells = tuple(
        CellSample(
            state=cell["state"],
            source=cell["source"],
            key=tuple(cell["key"]),
            indices=np.array(cell["indices"], np.int64),
            ratios=np.array(cell["ratios"]),
            harms=read_harms(cell["harms"]),
            targets=np.array(cell["targets"], np.int64),
            hidden_harms=read_harms(cell["hidden_harms"]),
            hidden_counts=np.array(cell["hidden_counts"]),
            probe_harm=read_harms([cell["probe_harm"]])[0] if cell["probe_harm"] else None,
        )
        for cell in document["cells"]
    )
    details = None
    if stored := document["pair_details"]:
        details = PairDetails(
            sizes=stored["sizes"],
            states=np.array(stored["states"], np.int64),
            times_s=np.reshape(stored["times_s"], (-1, 3)),
            rivals=np.array(stored["rivals"]),
            hidden=read_pairs(stored["hidden"]),
        )
    triples = None
    if stored := document["triples"]:
        triples = TripleSample(
            sources=np.array(stored["sources"], np.int64),
            frequencies=np.array(stored["frequencies"]),
            harms=read_harms(stored["harms"]),
            unseen_s=stored["unseen_s"],
        )
    return IncidentTable(
        stores=stores,
        masters=tuple(map(tuple, document["masters"])),
        representatives=tuple(document["representatives"]),
        cells=cells,
        overlaps=read_pairs(document["overlaps"]),
        pair_details=details,
        triples=triples,
        size=document["size"],
        starts=tuple(document["starts"]),
        joint=tuple(map(tuple, document["joint"])),
    )
