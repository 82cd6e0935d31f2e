"""Parse dates and durations as people, programs and spreadsheets write them.

Nothing is guessed: the other dates in the file, or the user, must determine what 01/02/2026 means.
"""

import re
from collections.abc import Iterable, Sequence
from datetime import UTC, datetime, timedelta, timezone, tzinfo
from typing import Final, Literal, NamedTuple

from dateutil import parser

from sengu.experiments.spec.errors import SpecError
from sengu.models.base.spec.quantities import format_value
from sengu.sim.clock import parse_duration, to_seconds

DateOrder = Literal["day-first", "month-first"]
DATE_ORDERS: Final[tuple[DateOrder, ...]] = ("day-first", "month-first")

UNITS: Final = ("s", "min", "h", "d", "ms")
"""The units that the user can give for bare numbers."""

_NUMERIC: Final = re.compile(r"(\d{1,2})([/.-])(\d{1,2})\2(\d{4}|\d\d)(?![\d/.-])(.*)", re.DOTALL)
_YEAR_FIRST: Final = re.compile(r"(\d{4})[/.](\d{1,2})[/.](\d{1,2})(.*)", re.DOTALL)
_NUMBER: Final = re.compile(r"\d+(?:[.,]\d+)?")
_TIME: Final = re.compile(
    r"\d{1,2}:\d\d(?::\d\d(?:[.,]\d+)?)?(?:\s*[ap]\.?m\.?)?"
    r"(?:\s*(?:[a-z]{1,4}|[+-]\d\d:?\d\d))?",
    re.IGNORECASE,
)
_MINUTES_FIRST: Final = re.compile(r"(\d+):([0-5]\d)")

_DAYS_AND_CLOCK: Final = re.compile(r"(\d+) days?,? (\d+:\d\d:\d\d(?:\.\d+)?)")
"""A duration as pandas and `datetime.timedelta` write it."""

_SCIENTIFIC: Final = re.compile(r"\d+(?:[.,]\d+)?[eE][-+]?\d{1,2}")
_LONG_DECIMAL: Final = re.compile(r"\d+[.,]\d{4,}")
_GROUPED: Final = re.compile("\\d+(?:[ _'\u2019.,]\\d+)*")
_POINT_THOUSANDS: Final = re.compile(r"(?<![\d.,:])([1-9]\d{0,2})\.(\d{3})(?![\d.,eE])")
_DECIMAL_COMMA: Final = re.compile(r"\d+,(?:\d{1,2}|\d{4,})(?!\d)|\b0,\d")

_SERIAL_ZERO: Final = datetime(1899, 12, 30)
_SERIALS: Final = range(29_000, 73_000)
"""Spreadsheet serial days (since `_SERIAL_ZERO`) for 1979 to 2099."""

_EPOCHS: Final = ((1e8, 1e10, 1.0), (1e11, 1e13, 1e3), (1e14, 1e16, 1e6))
"""The ranges of Unix times after 1973 in seconds, milliseconds and microseconds."""

_ZONES: Final = {
    **{"HST": -10, "AKST": -9, "AKDT": -8, "PST": -8, "PDT": -7, "MST": -7, "MDT": -6},
    **{"CDT": -5, "EST": -5, "EDT": -4},
    **{"UTC": 0, "GMT": 0, "Z": 0, "WET": 0, "BST": 1, "WEST": 1, "CET": 1, "MET": 1, "CEST": 2},
    **{"EET": 2, "EEST": 3, "MSK": 3, "WAT": 1, "SAST": 2, "EAT": 3},
    **{"PKT": 5, "WIB": 7, "WITA": 8, "WIT": 9, "HKT": 8, "SGT": 8, "JST": 9, "KST": 9},
    **{"AWST": 8, "ACST": 9.5, "AEST": 10, "AEDT": 11, "NZST": 12, "NZDT": 13},
}
"""Offsets from UTC in hours. CST and IST are omitted, because each has several common meanings.

PST and CDT are taken to be North American, although Manila and Havana use them too.
"""

_DEFAULTS: Final = (datetime(2001, 1, 1), datetime(2004, 2, 2))


class SourceCell(NamedTuple):
    """The text of a cell, with its file and line."""

    text: str
    file: str
    line: int

    def error(self, message: str) -> SpecError:
        """Return an error located at this cell."""
        return SpecError(self.file, self.line, 1, message)


def detect_date_order(cells: Iterable[SourceCell], user_order: DateOrder | None) -> DateOrder:
    """Detect whether a file's dates have the day or the month first; raise SpecError if unclear."""
    ambiguous: tuple[SourceCell, int, int] | None = None
    evidence: dict[DateOrder, SourceCell] = {}
    for cell in cells:
        match = _NUMERIC.match(cell.text.strip())
        if match is None or match[2] == ".":
            continue  # With dots, the day always comes first.
        first, second = int(match[1]), int(match[3])
        if first > 12:
            evidence.setdefault("day-first", cell)
        elif second > 12:
            evidence.setdefault("month-first", cell)
        elif first != second:
            ambiguous = ambiguous or (cell, first, second)
    if user_order is not None:
        return user_order
    if len(evidence) == 2:
        day, month = (evidence[order] for order in DATE_ORDERS)
        raise month.error(
            f"{format_value(month.text)} has the month first, "
            f"but {format_value(day.text)} on line {day.line} "
            "has the day first; use one format for all dates"
        )
    if evidence:
        return next(iter(evidence))
    if ambiguous is not None:
        cell, first, second = ambiguous
        raise cell.error(
            f"{format_value(cell.text)}: is the day {first} or {second}? Add --dates day-first or "
            "--dates month-first"
        )
    return "day-first"


def is_time(text: str) -> bool:
    """Return whether the text is a time of day, optionally with a zone, but without a date."""
    return _TIME.fullmatch(text.strip()) is not None


def read_date(text: str, order: DateOrder = "day-first") -> datetime:
    """Parse a date and time, converted to UTC if it has a zone; raise ValueError if invalid."""
    text = " ".join(text.split())
    if _NUMBER.fullmatch(text):
        return _parse_number(text)
    if match := _NUMERIC.match(text):
        first, separator, second, year, rest = match.groups()
        if len(year) == 2 and separator == "-":
            raise ValueError(f"{format_value(text)}: write the year with four digits")
        day, month = (
            (first, second) if separator == "." or order == "day-first" else (second, first)
        )
        text = f"{int(year) % 100 + 2000 if len(year) == 2 else year}-{month:0>2}-{day:0>2}{rest}"
    elif match := _YEAR_FIRST.match(text):
        text = "{}-{:0>2}-{:0>2}{}".format(*match.groups())
    # JavaScript writes GMT+0100, whose sign dateutil would invert, as in POSIX.
    text = re.sub(r"\b(?:GMT|UTC)(?=[+-]\d)", "", text)
    try:
        moment = datetime.fromisoformat(text)
    except ValueError:
        moment = _parse_free_form(text)
    return moment if moment.tzinfo is None else moment.astimezone(UTC).replace(tzinfo=None)


def _parse_free_form(text: str) -> datetime:
    """Parse a date such as `Jan 14, 2026 - 11:20 UTC`; raise ValueError if it is incomplete."""
    try:
        # Parse with two different defaults, to detect a missing part such as the year.
        moment, other = (
            parser.parse(text, default=day, tzinfos=_resolve_zone) for day in _DEFAULTS
        )
    except ValueError, OverflowError:
        moment, other = _DEFAULTS
    if moment != other:
        raise ValueError(f"{format_value(text)} is not a date; use the format 2026-01-31 14:30")
    parsed: datetime = moment
    return parsed


def _parse_number(text: str) -> datetime:
    """Parse a spreadsheet's serial day, or a Unix time."""
    number = float(text.replace(",", "."))
    if int(number) in _SERIALS:
        return _SERIAL_ZERO + timedelta(seconds=round(number * 86_400))
    for low, high, per_s in _EPOCHS:
        if low <= number < high:
            return datetime.fromtimestamp(number / per_s, UTC).replace(tzinfo=None)
    raise ValueError(f"{format_value(text)} is not a date; use the format 2026-01-31 14:30")


def _resolve_zone(name: str | None, offset_s: int | None) -> tzinfo | None:
    if offset_s is not None:
        return timezone(timedelta(seconds=offset_s))
    hours = _ZONES.get(name or "")
    return None if hours is None else timezone(timedelta(hours=hours))


def may_group_with_points(lengths: Sequence[str], separator: str) -> bool:
    """Return whether ``1.235`` may mean 1235 in a column of durations.

    Spreadsheets separate cells by semicolons in the locales that have a decimal comma.
    """
    if any(_DECIMAL_COMMA.search(text) for text in lengths):
        return True
    has_decimal_point = any(
        re.search(r"\d\.\d", _POINT_THOUSANDS.sub("", text)) for text in lengths
    )
    return separator == ";" and not has_decimal_point


def read_length(text: str, unit: str, *, points_may_group: bool = False) -> float:
    """Parse a duration such as ``8,5`` or ``1h 5m`` into seconds; ``unit`` is for a bare number.

    Raises ValueError if the text is ambiguous; the message names the option that resolves this.
    ``points_may_group`` is the result of `may_group_with_points`.
    """
    text = " ".join(text.split())
    if points_may_group and _POINT_THOUSANDS.search(text):
        whole = format_value(_POINT_THOUSANDS.sub(r"\1\2", text))
        fraction = format_value(_POINT_THOUSANDS.sub(r"\1,\g<2>0", text))
        raise ValueError(
            f"{format_value(text)} is ambiguous, since the point may separate thousands in this "
            f"table; write {whole} or {fraction}"
        )

    if days := _DAYS_AND_CLOCK.fullmatch(text):
        return to_seconds(parse_duration(f"{days[1]}d") + parse_duration(days[2]))
    if clock := _MINUTES_FIRST.fullmatch(text):
        if unit not in ("min", "h"):
            first, second = clock.groups()
            readings = f"{int(first)} h {int(second)} min or {int(first)} min {int(second)} s"
            raise ValueError(
                f"{format_value(text)} could mean {readings}; add --unit h or --unit min"
            )
        text = f"{text}:00" if unit == "h" else f"0:{text}"
        return sum(
            int(part) * size for part, size in zip(text.split(":"), (3600, 60, 1), strict=True)
        )

    # A computed number need not be a whole number of nanoseconds.
    is_computed = _SCIENTIFIC.fullmatch(text) or _LONG_DECIMAL.fullmatch(text)
    if is_computed or _GROUPED.fullmatch(text):
        if not unit:
            raise ValueError(f"{format_value(text)} has no unit; add --unit s, min, h or d")
        if is_computed:
            return float(text.replace(",", ".")) * to_seconds(parse_duration(f"1{unit}"))
        text += unit

    # For an outage, "m" can only mean minutes.
    text = re.sub(r"(?<=[\d ])m(?![a-z])", "min", text)
    text = re.sub(r",(?= )| and ", " ", text)
    return to_seconds(parse_duration(text))
