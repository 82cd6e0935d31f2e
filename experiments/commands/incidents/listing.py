"""Find the worst incidents of a study, or look one up by its id.

The table is read in batches, so that a million years need little memory.
"""

import difflib
import heapq
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Final

lazy import pandas as pd
lazy import pyarrow as pa
lazy import pyarrow.compute as pc

from sengu.experiments.phrases import join_first
from sengu.experiments.results.metrics import HARM_COLUMNS
from sengu.experiments.results.paths import path_exists
from sengu.experiments.results.schema import INCIDENTS
from sengu.models.base.errors import SenguError
from sengu.sim.suggestions import did_you_mean
lazy from sengu.experiments.results.parquet import iter_batches
lazy from sengu.experiments.results.schema import ResultsError
lazy from sengu.experiments.results.tables import table_from_rows

SORTS: Final[Mapping[str, str]] = {
    **HARM_COLUMNS,
    "duration": "duration_s",
    "start": "start_s",
}
"""The column for each sort key. ``start`` sorts in ascending order, the others descending."""

COLUMNS: Final = tuple(column.name for column in INCIDENTS)

_MAX_SUGGESTIONS: Final = 5


class IncidentError(SenguError):
    """Raised for an invalid request for an incident, such as an unknown id or a missing table."""


@dataclass(frozen=True)
class Filters:
    """Filters of an incident list; an empty field or None matches everything.

    Attributes:
        designs, profiles, causes: the allowed names.
        replication: the index of the run.
        min_downtime_s: the minimum downtime.
    """

    designs: tuple[str, ...] = ()
    profiles: tuple[str, ...] = ()
    causes: tuple[str, ...] = ()
    replication: int | None = None
    min_downtime_s: float = 0.0

    @property
    def names(self) -> dict[str, tuple[str, ...]]:
        """The allowed names, by column."""
        return {"design": self.designs, "profile": self.profiles, "cause": self.causes}

    def build_mask(self, rows: Any) -> Any:
        """Return a Boolean mask of the rows of an Arrow table that pass the filters."""
        passed = pc.greater_equal(_read_column(rows, "total_downtime_s"), self.min_downtime_s)
        for column, names in self.names.items():
            if names:
                is_allowed = pc.is_in(rows[column], value_set=pa.array(names, rows[column].type))
                passed = pc.and_(passed, is_allowed)
        if self.replication is not None:
            passed = pc.and_(passed, pc.equal(rows["replication"], self.replication))
        return passed


def find_worst_incidents(
    directory: Path | str,
    by: str = "total_downtime_s",
    limit: int = 10,
    *,
    design: str | Sequence[str] = (),
    profile: str | Sequence[str] = (),
    cause: str | Sequence[str] = (),
    replication: int | None = None,
    min_downtime_s: float = 0.0,
) -> pd.DataFrame:
    """Return the ``limit`` incidents with the highest ``by``, with all their columns.

    Args:
        directory: the results directory of a finished study.
        by: a key of `SORTS`, or one of its columns.
        limit: the maximum number of incidents.
        design, profile, cause: one or more names to filter by.
        replication: the index of the run.
        min_downtime_s: the minimum downtime.

    Raises:
        IncidentError: if there is no finished study, or a name does not occur in it.
    """
    filters = Filters(
        _as_tuple(design), _as_tuple(profile), _as_tuple(cause), replication, min_downtime_s
    )
    column = resolve_sort_column(by)
    return table_from_rows("incidents", _select_worst_rows(Path(directory), column, limit, filters))


def resolve_sort_column(by: str) -> str:
    """Return the column for a sort key or a column name; raise IncidentError if unknown."""
    if by in (*SORTS.values(), "class_down_s"):
        return by
    if by not in SORTS:
        raise IncidentError(f"cannot sort by '{by[:60]}'{_suggest_name(by, list(SORTS))}")
    return SORTS[by]


def find_incident(directory: Path | str, incident_id: str) -> dict[str, Any]:
    """Return the row of an incident, given its id or a unique prefix of the id.

    Raises IncidentError, with suggestions, if there is no match or more than one.
    """
    prefix_matches: list[str] = []
    scored: list[tuple[float, str]] = []
    for batch in _read_batches(Path(directory)):
        ids = batch["id"].to_pylist()
        if incident_id in ids:
            return _row_as_dict(batch, ids.index(incident_id))
        prefix_matches += [
            candidate for candidate in ids if incident_id and candidate.startswith(incident_id)
        ]
        # Keep only the closest ids of each batch, since there may be a million.
        similar = difflib.get_close_matches(incident_id[:200], ids, n=_MAX_SUGGESTIONS, cutoff=0.8)
        scored += [
            (difflib.SequenceMatcher(None, incident_id, candidate).ratio(), candidate)
            for candidate in similar
        ]
    if len(prefix_matches) == 1:
        return find_incident(directory, prefix_matches[0])
    if prefix_matches:
        examples = join_first(prefix_matches, _MAX_SUGGESTIONS)
        raise IncidentError(f"{directory}: '{incident_id[:200]}' matches several ids: {examples}")
    nearest = [candidate for _, candidate in sorted(scored, key=lambda pair: -pair[0])[:3]]
    hint = f"; did you mean {' or '.join(nearest)}?" if nearest else "; see `sengu incidents`"
    raise IncidentError(f"{directory}: no incident '{incident_id[:200]}'{hint}")


def _read_column(rows: Any, column: str) -> Any:
    """Return a column; a missing downtime is replaced by its lower bound, ``class_down_s``."""
    return (
        pc.coalesce(rows[column], rows["class_down_s"])
        if column == "total_downtime_s"
        else rows[column]
    )


def _as_tuple(names: str | Sequence[str]) -> tuple[str, ...]:
    return (names,) if isinstance(names, str) else tuple(names)


def _select_worst_rows(
    directory: Path, column: str, limit: int, filters: Filters
) -> list[dict[str, Any]]:
    sign = 1.0 if column == "start_s" else -1.0
    worst: list[tuple[float, int, dict[str, Any]]] = []
    seen: dict[str, set[str]] = {name: set() for name in filters.names}
    first = 0
    for batch in _read_batches(directory):
        for name, values_seen in seen.items():
            values_seen.update(pc.unique(batch[name]).to_pylist())
        passed = batch.filter(filters.build_mask(batch))
        values = _read_column(passed, column).to_pylist()
        top = heapq.nsmallest(limit, range(len(values)), key=lambda n: (sign * values[n], n))
        worst += [(sign * values[n], first + n, _row_as_dict(passed, n)) for n in top]
        worst = heapq.nsmallest(limit, worst, key=lambda entry: entry[:2])
        first += batch.num_rows
    for name, names in filters.names.items():
        _require_known(directory, name, names, sorted(seen[name]))
    return [row for _, _, row in worst]


def _require_known(
    directory: Path, column: str, names: Sequence[str], known: Sequence[str]
) -> None:
    for name in names:
        if name not in known:
            hint = _suggest_name(name, known) if known else ": the study has no incidents"
            raise IncidentError(f"{directory}: no incident with {column} '{name[:60]}'{hint}")


def _suggest_name(name: str, known: Sequence[str]) -> str:
    return did_you_mean(name, known) or f"; choose from {', '.join(known)}"


def _read_batches(directory: Path) -> Iterator[Any]:
    if not path_exists(directory / "incidents.parquet"):
        unfinished = (directory / "spec.json").is_file()
        reason = "the study is not finished" if unfinished else "this is not a results directory"
        raise IncidentError(f"{directory}: no incidents.parquet: {reason}")
    try:
        yield from iter_batches(directory, "incidents", COLUMNS)
    except ResultsError as error:
        raise IncidentError(str(error)) from None


def _row_as_dict(batch: Any, index: int) -> dict[str, Any]:
    (row,) = batch.slice(index, 1).to_pylist()
    return dict(row)
