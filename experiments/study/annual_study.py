"""The annual estimate of each point of a study, and its files in ``annual/``.

Points that differ only in their failure rates share a table of incidents. Each table is one task
for a worker and one file, so the results do not depend on the executor or on interruptions.
"""

from __future__ import annotations

import gzip
import json
import zlib
from collections.abc import Iterator, Sequence
from dataclasses import asdict
from functools import partial
from pathlib import Path
from typing import Any, Final, NamedTuple

import numpy as np

from sengu.experiments.annual.estimate import YearlyTotal
from sengu.experiments.annual.estimator import (
    AnnualEstimator,
    OnProgress,
    require_integrable,
    summarise_table,
)
from sengu.experiments.annual.harm import harm_names
from sengu.experiments.annual.incidents import NotIntegrable
from sengu.experiments.annual.sources import IncidentSource, list_sources
from sengu.experiments.annual.table import CellSample, IncidentTable, OverlapSample
from sengu.experiments.results.atomic_write import atomic_write
from sengu.experiments.study.pace import TaskProgress
from sengu.experiments.study.plan import Study, StudyPoint
from sengu.experiments.study.storage import ANNUAL, translate_disk_errors
from sengu.experiments.study.workers import MapInOrder

_SOURCE_FIELDS: Final = (
    "cause",
    "target",
    "per_year",
    "is_transient",
    "exposed_hosts",
    "p_affected",
)
"""The fields of a source that are stored; its uptimes or its schedule are in the profile."""


class Tabulation(NamedTuple):
    """A table of incidents with the sources of each point that shares it, or why there is none."""

    table: IncidentTable | None
    sources: Sequence[Sequence[IncidentSource]] = ()
    fallback: str = ""


def group_points(study: Study) -> list[list[int]]:
    """Return the indices of the points that share each table."""
    groups: list[tuple[object, list[int]]] = []
    for number, point in enumerate(study.points):
        faults = {
            cause: (fault.model_copy(update={"every": None}), fault.every is None)
            for cause, fault in point.profile.faults.items()
        }
        rest = point.profile.model_copy(update={"faults": {}})
        key = point.profile_name, faults, rest, point.design
        if (group := next((members for other, members in groups if other == key), None)) is None:
            groups.append((key, group := []))
        group.append(number)
    return [members for _, members in groups]


def estimate_study(
    study: Study,
    directory: Path | None = None,
    map_over: MapInOrder = map,
    progress: TaskProgress | None = None,
) -> list[YearlyTotal]:
    """Return the estimate of each point; tables are read from and saved in ``directory``.

    Raises NotIntegrable if the model does not apply to some point, and StudyError if a file cannot
    be written.
    """
    groups = {group[0]: [study.points[index] for index in group] for group in group_points(study)}
    done = {first: _load(directory, first, points) for first, points in groups.items()}
    missing = [first for first, tabulation in done.items() if tabulation is None]
    for point in (point for first in missing for point in groups[first]):
        require_integrable(point.design, list_sources(point.design, point.profile))
    progress = progress or TaskProgress()
    work = partial(tabulate, study.seed, on_progress=progress)
    new = iter(map_over(work, [groups[first] for first in missing]))
    estimates: dict[int, YearlyTotal] = {}
    for group in progress.track(group_points(study)):
        if (tabulation := done[group[0]]) is None:
            _save(directory, group[0], tabulation := next(new))
        if tabulation.table is None:
            raise NotIntegrable(tabulation.fallback)
        for index, sources in zip(group, tabulation.sources, strict=True):
            estimates[index] = summarise_table(tabulation.table, sources, study.seed)
    return [estimates[index] for index in range(len(study.points))]


def tabulate(seed: int, points: Sequence[StudyPoint], on_progress: OnProgress) -> Tabulation:
    """Simulate the incidents that serve some points; this is the task of a worker."""
    sources = [list_sources(point.design, point.profile) for point in points]
    by_rate = sorted(sources, key=lambda listed: sum(source.per_year for source in listed))
    extremes = {tuple(source.per_year for source in listed): listed for listed in by_rate[::-1]}
    first, *others = extremes.values()
    estimator = AnnualEstimator(points[0].design, points[0].profile, seed, first)
    try:
        return Tabulation(estimator.tabulate(on_progress, other_rates=others[-1:]), sources)
    except NotIntegrable as error:
        return Tabulation(None, fallback=str(error))
    except Exception as error:
        # Whole years record such a failure with its traceback, and survive it.
        return Tabulation(None, fallback=f"an incident failed with {type(error).__name__}")


def _save(directory: Path | None, first: int, tabulation: Tabulation) -> None:
    if directory is None:
        return
    document: dict[str, Any] = {"fallback": tabulation.fallback}
    if (table := tabulation.table) is not None:
        document |= asdict(table) | {"harms": harm_names(table.stores)}
        document["sources"] = [
            [{name: getattr(source, name) for name in _SOURCE_FIELDS} for source in sources]
            for sources in tabulation.sources
        ]
    content = gzip.compress(json.dumps(document, default=np.ndarray.tolist).encode(), mtime=0)
    with translate_disk_errors(directory):
        (directory / ANNUAL).mkdir(exist_ok=True)
        with atomic_write(_path_of(directory, first), synced=True) as path:
            path.write_bytes(content)


def _path_of(directory: Path, first: int) -> Path:
    return directory / ANNUAL / f"{first}.json.gz"


def _load(directory: Path | None, first: int, points: Sequence[StudyPoint]) -> Tabulation | None:
    """Read a table; None if it is missing or damaged, since it can be simulated again."""
    if directory is None:
        return None
    try:
        document = json.loads(gzip.decompress(_path_of(directory, first).read_bytes()))
        if document["fallback"]:
            return Tabulation(None, fallback=document["fallback"])
        sources = [
            [*_read_sources(*pair)] for pair in zip(document["sources"], points, strict=True)
        ]
        return Tabulation(_read_table(document), sources)
    except (OSError, EOFError, zlib.error, ValueError, LookupError, TypeError):
        return None


def _read_sources(stored: list[dict[str, Any]], point: StudyPoint) -> Iterator[IncidentSource]:
    for fields in stored:
        source = IncidentSource(**fields | {"exposed_hosts": tuple(fields["exposed_hosts"])})
        if planned := point.profile.planned.get(source.cause):
            yield source._replace(planned=planned)
        else:
            yield source._replace(every=point.profile.faults[source.cause].every)


def _read_table(document: dict[str, Any]) -> IncidentTable:
    """Build a stored table. A harm that its version did not measure is 0."""
    stores = tuple(document["stores"])
    to_current = np.equal.outer(document["harms"], harm_names(stores))

    def read_harms(rows: list[list[float]]) -> Any:
        return np.array(rows).reshape(-1, len(to_current)) @ to_current

    cells = tuple(
        CellSample(
            *(cell["state"], cell["source"], tuple(cell["key"])),
            *(np.array(cell["indices"], np.int64), np.array(cell["ratios"])),
            *(read_harms(cell["harms"]), np.array(cell["targets"], np.int64)),
            *(read_harms(cell["hidden_harms"]), np.array(cell["hidden_counts"])),
        )
        for cell in document["cells"]
    )
    pairs, weights, harms = document["overlaps"]
    return IncidentTable(
        stores,
        tuple(map(tuple, document["masters"])),
        tuple(document["representatives"]),
        cells,
        OverlapSample(
            np.array(pairs, np.int64).reshape(-1, 2), np.array(weights), read_harms(harms)
        ),
        document["size"],
    )
