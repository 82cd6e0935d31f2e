"""Attribute the late effects of a fault to that fault, when a study is read.

An incident ends when its faults are repaired and users are served. Harm can still follow: an old
master boots and accepts writes, or a cached name expires. The tables record it as a new incident
with the cause `AFTERMATH`. They stay as they are, since a study is resumed only if its stored rows
can be reproduced. Harm that follows no fault keeps that cause.
"""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any, Final, NamedTuple, cast

import numpy as np
lazy import pandas as pd
lazy import pyarrow as pa
lazy from pyarrow import compute

from sengu.experiments.results.parquet import arrow_schema, iter_points
from sengu.experiments.results.schema import AFTERMATH

MAX_QUIET_S: Final = 24 * 3600.0
"""Heuristic: the healthy time after which harm is no longer attributed to the last fault.

A late effect waits for a boot, a TTL, a cron job or an operator. Those take minutes or hours.
"""

IS_LATE: Final = "is_late"
"""An extra column of ``incidents``: the row continues the one before it, whose cause it has."""

_AMOUNTS: Final = ("class_down_s", "total_downtime_s", "split_brain_s", "writes_lost")
"""The columns of ``causes`` and ``stores`` that are divided among the causes."""

_TRACED: Final = {
    "runs": ("replication", "service_year", "horizon_s"),
    "incidents": ("replication", "incident", "start_s", "end_s", "cause", "target", *_AMOUNTS),
}
"""The columns that are needed to find the origin of a late effect."""

_KEYS: Final = {
    "incidents": ("replication", "incident", "cause", "target"),
    "causes": ("replication", "cause"),
    "stores": ("replication", "cause"),
}
"""The tables that have a cause, and the columns that are needed to correct it."""


class Origin(NamedTuple):
    """The first fault of the incident that a late effect follows."""

    cause: str
    target: str


def iter_attributed_points(
    directory: Path, columns: Mapping[str, Sequence[str]]
) -> Iterator[tuple[tuple[str, str], dict[str, Iterator[Any]]]]:
    """Like `iter_points`, but a late effect has the cause and the target of its origin.

    In ``causes`` and ``stores``, a run may then have several rows for one cause. The batches may
    have more columns than were requested, and those of ``incidents`` have `IS_LATE`.
    """
    with_keys = {
        table: [*dict.fromkeys((*names, *_KEYS.get(table, ())))] for table, names in columns.items()
    }
    traced_points = iter_points(directory, _TRACED)

    for (point, batches), (_, traced) in zip(
        iter_points(directory, with_keys), traced_points, strict=True
    ):
        effects = _LateEffects(_iter_sequels(traced["runs"], traced["incidents"]))
        for table in batches.keys() & _KEYS.keys():
            correct = effects.relabel if table == "incidents" else effects.divide
            batches[table] = map(correct, batches[table])
        yield point, batches


def read_attributed_incidents(directory: Path, columns: Sequence[str]) -> pd.DataFrame:
    """Read columns of ``incidents`` for all points; see `iter_attributed_points`."""
    pieces = [arrow_schema("incidents").empty_table().select(list(columns))]
    for _, batches in iter_attributed_points(directory, {"runs": (), "incidents": columns}):
        pieces += (batch.select(list(columns)) for batch in batches["incidents"])
    return cast("pd.DataFrame", pa.concat_tables(pieces).to_pandas())


class _LateEffects:
    """The late effects of one point, from its incidents in order of time."""

    def __init__(self, incidents: Iterable[dict[str, Any]]) -> None:
        self._origins: dict[tuple[int, int], Origin] = {}
        # The harm of each run's aftermath in each column, by its true cause.
        self._harms = defaultdict[tuple[int, str], defaultdict[str, float]](
            lambda: defaultdict(float)
        )

        for row, origin in _trace_origins(incidents):
            if origin is not None:
                self._origins[row["replication"], row["incident"]] = origin
            cause = AFTERMATH if origin is None else origin.cause
            for column in _AMOUNTS:
                # An old study lacks ``total_downtime_s``.
                amount = row["class_down_s"] if row[column] is None else row[column]
                if amount > 0:
                    self._harms[row["replication"], column][cause] += amount

    def relabel(self, incidents: Any) -> Any:
        """Give each late effect in a batch of ``incidents`` the cause and target of its origin."""
        is_late = _find_aftermath(incidents)
        keys = incidents.select(["replication", "incident"]).filter(is_late).to_pylist()
        origins = [self._origins.get((key["replication"], key["incident"])) for key in keys]
        is_late[is_late.copy()] = [origin is not None for origin in origins]

        for column in Origin._fields:
            stored = incidents[column].combine_chunks()
            values = [getattr(origin, column) for origin in origins if origin is not None]
            replaced = compute.replace_with_mask(stored, is_late, pa.array(values, stored.type))
            position = incidents.column_names.index(column)
            incidents = incidents.set_column(position, incidents.field(column), replaced)
        return incidents.append_column(IS_LATE, pa.array(is_late))

    def divide(self, sums: Any) -> Any:
        """Divide the aftermath in a batch of ``causes`` or ``stores`` among its origins."""
        is_aftermath = _find_aftermath(sums)
        rows = sums.filter(is_aftermath).to_pylist()
        parts = [*self._divide_row(row) for row in rows]
        divided = pa.Table.from_pylist(parts, sums.schema)
        return pa.concat_tables([sums.filter(~is_aftermath), divided])

    def _divide_row(self, row: dict[str, Any]) -> Iterable[dict[str, Any]]:
        """Return a row for each origin, in proportion to the harm of the run's incidents."""
        amounts = {column: row[column] for column in _AMOUNTS if row.get(column)}
        harmless = row | dict.fromkeys(amounts, 0.0)
        parts = {AFTERMATH: harmless.copy()}

        for column, amount in amounts.items():
            harms = self._harms.get((row["replication"], column)) or {AFTERMATH: 1.0}
            total = sum(harms.values())
            for cause, harm in harms.items():
                part = parts.setdefault(cause, harmless | {"cause": cause})
                part[column] = amount * (harm / total)
        return parts.values()


def _trace_origins(
    incidents: Iterable[dict[str, Any]],
) -> Iterator[tuple[dict[str, Any], Origin | None]]:
    """Yield each aftermath with the last fault before it; None if that is too long ago."""
    origin = None
    previous = None
    quiet_s = 0.0

    for row in incidents:
        if row["cause"] != AFTERMATH:
            origin = Origin(cause=row["cause"], target=row["target"])
            quiet_s = 0.0
        else:
            quiet_s += _measure_gap_s(previous, row)
            yield row, origin if quiet_s <= MAX_QUIET_S else None
        previous = row


def _measure_gap_s(earlier: dict[str, Any] | None, later: dict[str, Any]) -> float:
    """Return the time between two incidents; infinite unless they are in one service life."""
    if earlier is None:
        return np.inf

    runs_apart = later["replication"] - earlier["replication"]
    if runs_apart >= later["service_year"]:
        return np.inf
    return float(runs_apart * later["horizon_s"] + later["start_s"] - earlier["end_s"])


def _iter_sequels(runs: Iterable[Any], incidents: Iterable[Any]) -> Iterator[dict[str, Any]]:
    """Yield each aftermath and the incident before it, with the columns of their runs."""
    all_runs = pa.concat_tables(runs)
    for batch in incidents:
        is_aftermath = _find_aftermath(batch)
        # The last row may precede an aftermath in the next batch.
        is_followed = np.append(is_aftermath[1:], True)
        rows = batch.filter(is_aftermath | is_followed)

        positions = compute.index_in(rows["replication"], all_runs["replication"])
        for column in ("service_year", "horizon_s"):
            rows = rows.append_column(column, all_runs[column].take(positions))
        yield from rows.to_pylist()


def _find_aftermath(rows: Any) -> Any:
    """Return a NumPy mask of the rows whose cause is `AFTERMATH`."""
    return np.array(compute.equal(rows["cause"], AFTERMATH), dtype=bool)
