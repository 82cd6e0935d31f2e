"""Read and write the tables of a study as Parquet files.

Row groups have a fixed size, so a file's bytes depend only on its rows, not on the chunk size or on
interruptions. Tables are streamed, with only a few row groups in memory.
"""

import os
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from functools import cache
from pathlib import Path
from types import TracebackType
from typing import Any, Final, NamedTuple, Self, cast

lazy import pandas as pd
lazy import pyarrow as pa
lazy from pyarrow import parquet
lazy from pyarrow.lib import ArrowException

from sengu.experiments.migration.tables import (
    ADDED_TABLES,
    RETIRED_TABLES,
    migrate_table,
    select_stored_columns,
)
from sengu.experiments.results.checksums import belongs_to_study, matches_checksum, read_checksums
from sengu.experiments.results.schema import RECORDED_TABLES, TABLES, ResultsError
lazy from sengu.experiments.results.tables import Tables, conform, table_from_rows

_POINT: Final = ("design", "profile")

ROWS_PER_GROUP: Final = 1 << 15
"""The number of rows in a row group; that many incidents take about 6 MB of memory."""


@cache
def arrow_schema(name: str) -> Any:
    """Return a table's Arrow schema, including the metadata that restores pandas types."""
    return pa.Table.from_pandas(table_from_rows(name, []), preserve_index=False).schema


def to_arrow(name: str, table: pd.DataFrame) -> Any:
    """Convert a conforming data frame to an Arrow table."""
    return pa.Table.from_pandas(table, schema=arrow_schema(name), preserve_index=False)


class TableWriter:
    """Context manager that writes one table from batches of any size; may raise OSError."""

    def __init__(self, path: Path, name: str) -> None:
        self.name = name
        self.rows = 0
        self._file = parquet.ParquetWriter(path, arrow_schema(name), compression="snappy")
        self._pending: list[Any] = []
        self._pending_rows = 0

    def __enter__(self) -> Self:
        return self

    def __exit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> None:
        try:
            if kind is None and self._pending_rows:
                self._write(self._merge_pending())
        finally:
            self._file.close()

    def add(self, piece: Any) -> None:
        """Append the rows of an Arrow table."""
        self.rows += piece.num_rows
        self._pending.append(piece)
        self._pending_rows += piece.num_rows
        if self._pending_rows < ROWS_PER_GROUP:
            return

        joined = self._merge_pending()
        first = 0
        while joined.num_rows - first >= ROWS_PER_GROUP:
            self._write(joined.slice(first, ROWS_PER_GROUP))
            first += ROWS_PER_GROUP

        self._pending = [joined.slice(first)]
        self._pending_rows = joined.num_rows - first

    def _merge_pending(self) -> Any:
        # The writer ends a page at each chunk boundary, so merge the chunks.
        return pa.concat_tables(self._pending).combine_chunks()

    def _write(self, group: Any) -> None:
        self._file.write_table(group, row_group_size=ROWS_PER_GROUP)


def has_table(directory: Path, name: str) -> bool:
    """Return whether a study stored a table; its file may have been lost since."""
    path = directory / f"{name}.parquet"
    if name in RETIRED_TABLES:
        checksums = read_checksums(directory)
        return path.name in checksums if checksums else path.is_file()
    return name not in ADDED_TABLES or belongs_to_study(path)


def iter_batches(
    directory: Path, name: str, columns: Sequence[str], first: int = 0, rows: int | None = None
) -> Iterator[Any]:
    """Yield columns of a stored table as Arrow tables of at most one row group each.

    Reads ``rows`` rows from index ``first``, or all remaining rows if ``rows`` is None. A table
    that the study does not have yields no rows. Raises ResultsError if the file is
    missing, damaged or has the wrong schema.
    """
    if rows == 0 or not has_table(directory, name):
        return

    full_schema = arrow_schema(name)
    schema = pa.schema([full_schema.field(column) for column in columns], full_schema.metadata)
    with _open_table(directory, name) as file:
        present = select_stored_columns(name, columns, file.schema_arrow.names)
        last = file.metadata.num_rows if rows is None else first + rows

        start = 0
        for group in range(file.num_row_groups):
            end = start + file.metadata.row_group(group).num_rows
            if start < last and end > first:
                table = file.read_row_group(group, columns=present or [_POINT[0]])
                begin = max(first - start, 0)
                wanted = table.slice(begin, min(last, end) - start - begin)
                yield migrate_table(name, wanted, schema).cast(schema)
            start = end


def count_rows(directory: Path, name: str) -> int:
    """Return the number of rows in a stored table; raises ResultsError like `iter_batches`."""
    with _open_table(directory, name) as file:
        return int(file.metadata.num_rows)


def read_column_names(path: Path) -> list[str]:
    """Return the column names of any Parquet file; raises ResultsError or OSError."""
    try:
        return [str(name) for name in parquet.read_schema(path).names]
    except (ArrowException, ValueError) as error:
        raise ResultsError(f"{path}: {error}") from None


@contextmanager
def _open_table(directory: Path, name: str) -> Iterator[Any]:
    """Open a table's file, and convert read errors in the ``with`` block to ResultsError.

    For a damaged file, the message includes Arrow's own description of the problem.
    """
    path = directory / f"{name}.parquet"
    is_intact = None
    try:
        is_intact = matches_checksum(path)
        if is_intact is False:
            raise ValueError("SHA-256 mismatch with complete.json")
        with parquet.ParquetFile(path) as file:
            yield file
    except FileNotFoundError:
        raise ResultsError(f"{path}: table not found; did the study finish?") from None
    except (ArrowException, MemoryError, OSError, ValueError) as error:
        # Arrow also raises OSError for damaged files, but without an errno.
        if isinstance(error, OSError) and error.errno:
            message = os.strerror(error.errno).lower()
            raise ResultsError(f"{path} cannot be read: {message}") from None

        reason = " ".join(str(error).split())[:200] or "there is not enough memory"
        if is_intact:
            raise ResultsError(f"{path} cannot be read: {reason}") from None
        raise ResultsError(
            f"{path} is damaged or was not written by sengu: {reason}; run the study again "
            "with --force"
        ) from None


class RowRange(NamedTuple):
    """The rows of one point in a table: the first index and the row count."""

    first: int
    number: int


def read_columns(directory: Path, name: str, columns: Sequence[str]) -> pd.DataFrame:
    """Read columns of a stored table, with the types that `conform` gives them."""
    frame = _concatenate(name, columns, iter_batches(directory, name, columns)).to_pandas()
    return cast("pd.DataFrame", frame)


def read_rows(directory: Path, name: str, columns: Sequence[str], row_range: RowRange) -> Any:
    """Read columns of a range of rows as one Arrow table."""
    return _concatenate(name, columns, iter_batches(directory, name, columns, *row_range))


def iter_points(
    directory: Path, columns: Mapping[str, Sequence[str]]
) -> Iterator[tuple[tuple[str, str], dict[str, Iterator[Any]]]]:
    """Yield each (design, profile) of ``runs``, with its batches of some columns, by table."""
    row_ranges = {name: read_row_ranges(directory, name) for name in columns}
    for point in row_ranges["runs"]:
        batches = {}
        for name, ranges in row_ranges.items():
            rows = ranges.get(point, RowRange(first=0, number=0))
            batches[name] = iter_batches(directory, name, columns[name], rows.first, rows.number)
        yield point, batches


def read_row_ranges(directory: Path, name: str) -> dict[tuple[str, str], RowRange]:
    """Return the row range of each (design, profile); a point's rows are contiguous."""
    ranges: dict[tuple[str, str], RowRange] = {}
    first = 0
    for batch in iter_batches(directory, name, _POINT):
        # A single thread preserves the order in which groups first appear.
        groups = batch.group_by(list(_POINT), use_threads=False)
        offset = first
        for row in groups.aggregate([([], "count_all")]).to_pylist():
            point = (row["design"], row["profile"])
            known_range = ranges.get(point, RowRange(offset, 0))
            ranges[point] = RowRange(known_range.first, known_range.number + row["count_all"])
            offset += row["count_all"]
        first += batch.num_rows
    return ranges


def _concatenate(name: str, columns: Sequence[str], pieces: Any) -> Any:
    empty = arrow_schema(name).empty_table().select(list(columns))
    return pa.concat_tables([empty, *pieces])


def read_tables(directory: Path | str) -> Tables:
    """Read all tables of a study, with the types of the schema.

    Raises:
        ResultsError: if a table is missing or does not match the schema.
    """
    path = Path(directory)
    needed = (f"{name}.parquet" for name in RECORDED_TABLES if name not in ADDED_TABLES)
    absent = [name for name in needed if not (path / name).is_file()]
    if absent:
        raise ResultsError(f"{path} lacks {', '.join(absent)}; is this a study directory?")

    frames = {}
    for name, columns in TABLES.items():
        frame = read_columns(path, name, [column.name for column in columns])
        frames[name] = conform(name, frame)
    return Tables(**frames)
