"""Read tables of outages: CSV from programs, spreadsheets or people, a JSON list or a DataFrame.

Title rows may precede the header, and any common separator is accepted.
"""

import csv
import io
import re
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import datetime, timedelta
from itertools import pairwise
from typing import Any, Final, NamedTuple

lazy import pandas as pd

from sengu.experiments.commands.learn.columns import (
    AmbiguousColumnError,
    Role,
    detect_roles,
    detect_unit,
)
from sengu.experiments.commands.learn.dates import (
    DateOrder,
    SourceCell,
    detect_date_order,
    is_time,
    may_group_with_points,
    read_date,
    read_length,
)
from sengu.experiments.commands.learn.outage import Outage, Records
from sengu.experiments.results.formatting import format_seconds
from sengu.experiments.spec.errors import SpecError
from sengu.models.base.local_shell import quote
from sengu.models.base.spec.quantities import format_value

_SEPARATORS: Final = (",", ";", "\t", "|")
_MAX_TITLE_ROWS: Final = 30
"""The maximum number of rows above the header."""

_SUMS: Final = re.compile(
    r"(total|sum|average|mean|count|subtotal|summe|gesamt|durchschnitt|mittelwert|anzahl)\b",
    re.IGNORECASE,
)
_DOWN: Final = frozenset({"down", "alerting", "firing", "critical"})
_UP: Final = frozenset({"up", "normal", "ok"})
"""The states that monitors such as UptimeRobot, Pingdom and Grafana log for each change."""

_MAX_STATES: Final = 8
"""The maximum number of distinct values in a state column."""

_MINOR: Final = re.compile(r"urgency|impact|priority|severity", re.IGNORECASE)
_LOW: Final = frozenset({"low", "none", "p5", "maintenance", "info"})
"""The severities of incidents that users may not have noticed."""

LOW_SEVERITY_MARK: Final = re.compile(rf"\[((?:{'|'.join(sorted(_LOW))}) (?:{_MINOR.pattern}))\]")
"""The suffix that marks the description of such an incident."""

_DAY: Final = timedelta(days=1)
_MIN_REGULAR_GAPS: Final = 5
"""This many equal gaps between rows suggest periodic samples rather than outages."""

_EMPTY_VALUES: Final = frozenset(
    {"", "-", "n/a", "na", "none", "null", "nan", "nat", "?", "unknown", "ongoing", "open"}
)


@dataclass(frozen=True)
class ParseOptions:
    """The user's choices for files that are ambiguous."""

    dates: DateOrder | None = None
    unit: str = ""
    columns: Mapping[Role, str] = field(default_factory=dict)


class _Row(NamedTuple):
    line: int
    cells: list[str]


class _Table(NamedTuple):
    headers: list[str]
    roles: dict[Role, int]
    rows: list[_Row]


def read_csv(text: str, file: str, options: ParseOptions) -> Records:
    """Read the outages of a CSV table; raise SpecError if it is ambiguous."""
    rows = {separator: _split_rows(text, separator, file) for separator in _SEPARATORS}
    separator = max(rows, key=lambda candidate: _score_separator(rows[candidate]))
    return _read_table(rows[separator], file, options, separator)


def read_frame(frame: pd.DataFrame, options: ParseOptions) -> Records:
    """Read the outages of a DataFrame. Errors count its rows from 1."""
    if frame.index.name is None and frame.index.dtype.kind == "M":
        frame = frame.rename_axis("timestamp")
    levels = [name for name in frame.index.names if name is not None and name not in frame]
    if levels:
        frame = frame.reset_index(level=levels)

    cells = frame.astype(object).where(frame.notna(), "")
    rows = [_Row(0, [str(name) for name in frame.columns])]
    for number, values in enumerate(cells.itertuples(index=False), start=1):
        texts = [str(value) for value in values]
        if any(texts):
            rows.append(_Row(number, texts))
    return _read_table(rows, "DataFrame", options)


def read_rows(items: Sequence[Mapping[str, Any]], file: str, options: ParseOptions) -> Records:
    """Read the outages of a list of objects, from the API of a pager or a status page."""
    headers = list(dict.fromkeys(key for item in items for key in item))
    rows = [_Row(0, headers)]
    for item in items:
        values = (item.get(header) for header in headers)
        rows.append(
            _Row(
                0, [str(value) if isinstance(value, (str, float, int)) else "" for value in values]
            )
        )
    return _read_table(rows, file, options)


def _score_separator(rows: Sequence[_Row]) -> tuple[int, int]:
    """Score a separator by the number of rows with the most common width, and that width."""
    widths = Counter(len(row.cells) for row in rows if len(row.cells) > 1)
    return max(((rows, width) for width, rows in widths.items()), default=(0, 0))


def _split_rows(text: str, separator: str, file: str) -> list[_Row]:
    reader = csv.reader(io.StringIO(text, newline=""), delimiter=separator, skipinitialspace=True)
    rows = []
    try:
        for cells in reader:
            # Skip empty rows, and the separator line of a Markdown table.
            if any(cell.strip(" -:") for cell in cells) and not cells[0].startswith("sep="):
                rows.append(_Row(reader.line_num, cells))
    except csv.Error as error:
        raise SpecError(file, reader.line_num, 1, f"not valid CSV: {error}") from None
    return rows


def _find_header(rows: Sequence[_Row], file: str, options: ParseOptions) -> _Table:
    """Find the row with the most known headers; raise SpecError if no row has a start column."""
    best: _Table | None = None
    ambiguity: tuple[int, SpecError] | None = None
    for index, row in enumerate(rows[:_MAX_TITLE_ROWS]):
        try:
            roles = detect_roles(row.cells, options.columns)
        except AmbiguousColumnError as error:
            # Report the error of the widest row, which is the header rather than a title.
            names = sum(bool(cell.strip()) for cell in row.cells)
            if ambiguity is None or names > ambiguity[0]:
                ambiguity = names, SpecError(file, row.line, 1 if row.line else 0, str(error))
            continue
        has_start = "start" in roles or "date" in roles
        if has_start and len(roles) > (len(best.roles) if best else 0):
            best = _Table(row.cells, roles, list(rows[index + 1 :]))
    if best is None:
        raise ambiguity[1] if ambiguity else _explain_missing_header(rows, file)
    return best


def _explain_missing_header(rows: Sequence[_Row], file: str) -> SpecError:
    if not rows:
        return SpecError(file, 0, 0, "the file is empty")
    widest = max(rows[:_MAX_TITLE_ROWS], key=lambda row: len(row.cells))
    names = ", ".join(format_value(cell.strip(), 30) for cell in widest.cells[:12] if cell.strip())
    if not names:
        return SpecError(file, 0, 0, "the file contains no list of outages")
    message = f"no start column; the columns are {names}. Add --column start=NAME"
    return SpecError(file, widest.line, 1 if widest.line else 0, message)


def _read_table(
    rows: Sequence[_Row], file: str, options: ParseOptions, separator: str = ""
) -> Records:
    table = _find_header(rows, file, options)
    rows = [row for row in table.rows if not _SUMS.match(next(filter(None, row.cells), "").strip())]
    rows, recoveries = _split_by_state(rows, table.headers)
    rows, without_impact = _filter_by_customer_impact(rows, table)
    date_columns = [table.roles[role] for role in ("start", "date", "end") if role in table.roles]
    cells = [
        SourceCell(row.cells[index], file, row.line)
        for row in (*rows, *recoveries)
        for index in date_columns
        if index < len(row.cells)
    ]
    order = detect_date_order(cells, options.dates)
    reader = _RowReader(table, file, options, order)
    lengths = [reader.read_cell(row, "length") for row in rows]
    reader = reader._replace(points_may_group=may_group_with_points(lengths, separator))

    outages = tuple(map(reader.outage, rows))
    _reject_time_series(outages, file)
    if recoveries and not any(outage.lasted_s for outage in outages):
        outages = _pair_recoveries(outages, [reader.outage(row) for row in recoveries])
    notes = [*_note_possible_end_column(table, order), *_note_low_severity(outages)]
    if without_impact:
        notes.append(f"{without_impact} incidents without customer impact are excluded")
    return Records(outages, notes=tuple(notes))


def _filter_by_customer_impact(rows: list[_Row], table: _Table) -> tuple[list[_Row], int]:
    """Return the rows with customer impact, and the number of rows without it.

    If the table does not record customer impact, all rows are returned.
    """
    index = table.roles.get("start")
    if index is None or "impact" not in table.headers[index].lower():
        return rows, 0
    with_impact = [row for row in rows if index < len(row.cells) and row.cells[index].strip()]
    return with_impact, len(rows) - len(with_impact)


def _note_low_severity(outages: Sequence[Outage]) -> Iterator[str]:
    """Yield a note on low-severity outages, and how to exclude them."""
    marks = Counter(
        mark for outage in outages for mark in re.findall(r"\[(\w+ \w+)\]$", outage.what)
    )
    for mark, number in marks.items():
        yield (
            f"{number} of the outages have {mark}; if users did not notice them, add"
            f" --cause {quote(f'{mark}=none')}"
        )


def _reject_time_series(outages: Sequence[Outage], file: str) -> None:
    """Raise SpecError if the rows are a time series of samples rather than outages."""
    starts = sorted({outage.start for outage in outages})
    gaps = Counter(later - earlier for earlier, later in pairwise(starts))
    interval, count = gaps.most_common(1)[0] if gaps else (_DAY, 0)
    if count >= _MIN_REGULAR_GAPS and 2 * count > gaps.total() and interval < _DAY:
        message = (
            f"the file has a row every {format_seconds(interval.total_seconds())}, so these are "
            "samples, not outages. For Prometheus, use the response of /api/v1/query_range?query=up"
        )
        raise SpecError(file, 0, 0, message)


def _note_possible_end_column(table: _Table, order: DateOrder) -> Iterator[str]:
    """Yield a note if an unrecognised column may contain the end times of outages."""
    if {"end", "length"} & table.roles.keys() or not table.rows:
        return
    for index, cell in enumerate(table.rows[0].cells[: len(table.headers)]):
        name = table.headers[index].strip()
        if index not in table.roles.values() and name and _is_date(cell, order):
            column = format_value(name, 30)
            value = quote(f"end={name}")
            yield f"no end column; if {column} holds the end times, add --column {value}"
            return


def _is_date(text: str, order: DateOrder) -> bool:
    try:
        return is_time(text) or bool(read_date(text, order))
    except ValueError:
        return False


def _split_by_state(rows: list[_Row], headers: Sequence[str]) -> tuple[list[_Row], list[_Row]]:
    """Split a monitor's rows into those for "down" and those for "up again"."""
    columns = range(max((len(row.cells) for row in rows), default=0))
    # Try "previous state" columns last: they repeat the row before.
    for index in sorted(
        columns, key=lambda column: "prev" in "".join(headers[column : column + 1]).lower()
    ):
        states = [
            row.cells[index].strip().lower() if index < len(row.cells) else "" for row in rows
        ]
        if _DOWN & {*states} and _UP & {*states} and len({*states}) <= _MAX_STATES:
            down, up = (
                [row for row, state in zip(rows, states, strict=True) if state in wanted]
                for wanted in (_DOWN, _UP)
            )
            return down, up
    return rows, []


def _pair_recoveries(outages: Sequence[Outage], recoveries: Sequence[Outage]) -> tuple[Outage, ...]:
    """Set the end of each outage to the next recovery of the same monitor."""
    return tuple(
        replace(
            outage,
            end=min(
                (
                    up.start
                    for up in recoveries
                    if up.where == outage.where and up.start >= outage.start
                ),
                default=None,
            ),
        )
        for outage in outages
    )


class _RowReader(NamedTuple):
    """A reader for the rows of a table whose columns are known."""

    table: _Table
    file: str
    options: ParseOptions
    order: DateOrder
    points_may_group: bool = False

    def outage(self, row: _Row) -> Outage:
        """Read the outage of a row; raise SpecError, with the line number, for an invalid value."""
        start = self._read_start(row)
        end = self._read_end(row, start)
        if end is not None and end < start:
            message = (
                f"the outage ends ({end:%Y-%m-%d %H:%M}) before it begins ({start:%Y-%m-%d %H:%M})"
            )
            raise self._make_error(row, message)
        place = f"{self.file}:{row.line}" if row.line else self.file
        description = f"{self.read_cell(row, 'what')}{self._mark_minor(row)}"
        return Outage(start, end, description, self.read_cell(row, "where"), place)

    def _mark_minor(self, row: _Row) -> str:
        """Return a mark for a low-severity record, so that `--cause` can exclude it."""
        for header, cell in zip(self.table.headers, row.cells, strict=False):
            if (name := _MINOR.search(header)) and cell.strip().lower() in _LOW:
                return f" [{cell.strip().lower()} {name[0].lower()}]"
        return ""

    def read_cell(self, row: _Row, role: Role) -> str:
        """Return the text of a role's cell; empty if it is missing."""
        index = self.table.roles.get(role, len(row.cells))
        text = " ".join(row.cells[index].split()) if index < len(row.cells) else ""
        return "" if text.lower() in _EMPTY_VALUES else text

    def _read_start(self, row: _Row) -> datetime:
        day, text = self.read_cell(row, "date"), self.read_cell(row, "start")
        if not (text or day):
            raise self._make_error(
                row, "this outage has no start time; fill it in, or delete the row"
            )
        return self._read_date(row, f"{day} {text}" if is_time(text) else text or day)

    def _read_end(self, row: _Row, start: datetime) -> datetime | None:
        if text := self.read_cell(row, "end"):
            if not is_time(text):
                return self._read_date(row, text)
            end = self._read_date(row, f"{start:%Y-%m-%d} {text}")
            return start + (end - start) % _DAY
        if text := self.read_cell(row, "length"):
            unit = self.options.unit or detect_unit(self.table.headers[self.table.roles["length"]])
            try:
                length_s = read_length(text, unit, points_may_group=self.points_may_group)
                return start + timedelta(seconds=length_s)
            except (ValueError, OverflowError) as error:
                raise self._make_error(row, str(error)) from None
        return None

    def _read_date(self, row: _Row, text: str) -> datetime:
        try:
            return read_date(text, self.order)
        except ValueError as error:
            raise self._make_error(row, str(error)) from None

    def _make_error(self, row: _Row, message: str) -> SpecError:
        return SpecError(self.file, row.line, 1 if row.line else 0, message)
