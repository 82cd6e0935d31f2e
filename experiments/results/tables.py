"""The tables of a study as data frames, checked against the schema; rows keep their order."""

from collections.abc import Iterable, Mapping
from typing import Any, NamedTuple

lazy import pandas as pd

from sengu.experiments.migration.tables import may_be_missing
from sengu.experiments.results.schema import (
    CLASS_COLUMNS,
    ROWS,
    TABLES,
    Column,
    ResultsError,
)

PARTITION_TOLERANCE = 1e-6
"""The relative rounding error allowed between the sum of the five classes and the horizon."""


class Tables(NamedTuple):
    """The tables of a study as data frames. Columns whose names end in _s are in seconds."""

    runs: pd.DataFrame
    incidents: pd.DataFrame
    causes: pd.DataFrame
    loads: pd.DataFrame
    stages: pd.DataFrame
    controls: pd.DataFrame
    stores: pd.DataFrame

    def __repr__(self) -> str:
        rows = (f"{name:10} {len(getattr(self, name)):>9,} rows, {ROWS[name]}" for name in TABLES)
        return "\n".join([*rows, "help(results.tables) explains every column."])


def _describe_columns() -> str:
    """Return the help text that lists every column with its unit."""
    lines = [
        Tables.__doc__ or "",
        "",
        "In a sweep, each table also has a column per varied parameter (durations in s). In",
        "incidents, month is the month of the run in which the incident began, starting at 1.",
    ]

    for name, columns in TABLES.items():
        lines += ["", f"{name}: {ROWS[name]}"]
        for column in columns:
            unit = f" ({column.unit})" if column.unit else ""
            lines.append(f"    {column.name}: {column.description}{unit}")
    return "\n".join(lines)


Tables.__doc__ = _describe_columns()


def table_from_rows(name: str, rows: Iterable[Mapping[str, object]]) -> pd.DataFrame:
    """Build the table ``name`` (a key of `schema.TABLES`) from zero or more row mappings.

    A failed run may leave its measurements out; they become missing values (`pd.NA`).

    Raises:
        ResultsError: in the same cases as `conform`.
    """
    columns = TABLES[name]
    records = [dict(row) for row in rows]
    known = {column.name for column in columns}
    unknown = sorted({*row for row in records} - known)
    if unknown:
        raise ResultsError(f"table {name}: unknown columns {', '.join(unknown)}")

    data = {
        column.name: pd.array([row.get(column.name) for row in records], dtype=object)
        for column in columns
    }
    return conform(name, pd.DataFrame(data))


def conform(name: str, table: pd.DataFrame) -> pd.DataFrame:
    """Return a copy of `table` with the column order and types of the schema.

    Raises:
        ResultsError: for a missing or unknown column, a value of the wrong type, or a missing value
        (except the measurements of a failed run). In ``runs``, also for a status other than ok or
        failed, or for class durations that do not add up to the horizon.
    """
    columns = TABLES[name]
    names = [column.name for column in columns]
    missing = [column for column in names if column not in table.columns]
    unknown = [str(column) for column in table.columns if column not in names]
    if missing or unknown:
        raise ResultsError(
            f"table {name}: missing columns: {', '.join(missing) or 'none'}; "
            f"unknown columns: {', '.join(unknown) or 'none'}"
        )

    converted = pd.DataFrame(
        {column.name: _convert_column(name, column, table[column.name]) for column in columns}
    )
    _check_present(name, converted)
    if name == "runs":
        _check_partition(converted)
    return converted.reset_index(drop=True)


def _convert_column(name: str, column: Column, values: pd.Series[Any]) -> pd.Series[Any]:
    try:
        if column.kind == "text":
            return values.fillna("").astype("str")
        if column.kind == "integer" and pd.api.types.infer_dtype(values) == "integer":
            # Avoid floats, which are exact only up to 2**53: 104 days in ns.
            return values.astype("Int64")

        # Frames built from dicts use NaN for a missing measurement; nullable types use NA.
        numbers = values.astype("Float64")
        if column.kind == "number":
            return numbers
        if bool((numbers.dropna() % 1 != 0).any()):
            raise ValueError("counts must be whole numbers")
        return numbers.astype("Int64")
    except (TypeError, ValueError) as error:
        raise ResultsError(
            f"table {name}: column {column.name} is not {column.kind}: {error}"
        ) from error


def _check_present(name: str, table: pd.DataFrame) -> None:
    finished = table
    if name == "runs":
        invalid = sorted(set(table["status"]) - {"ok", "failed"})
        if invalid:
            raise ResultsError(f"table runs: status must be ok or failed, not {invalid[0]!r}")
        finished = table[table["status"] == "ok"]

    for column in table.columns:
        if not may_be_missing(name, column) and finished[column].isna().any():
            row = finished[finished[column].isna()].iloc[0]
            raise ResultsError(f"table {name}: {column} is missing in {_run_id(row)}")


def _check_partition(runs: pd.DataFrame) -> None:
    finished = runs[runs["status"] == "ok"]
    classes = list(CLASS_COLUMNS.values())
    gap = (finished[classes].sum(axis=1) - finished["horizon_s"]).abs()
    wrong = finished[gap > PARTITION_TOLERANCE * finished["horizon_s"]]

    if len(wrong):
        row = wrong.iloc[0]
        raise ResultsError(
            f"table runs: the availability classes of {_run_id(row)} add up to "
            f"{row[classes].sum():.6f} s, not to the run's horizon of {row['horizon_s']:.6f} s"
        )


def _run_id(row: pd.Series[Any]) -> str:
    return f"{row['design']}/{row['profile']}/{row['replication']}"
