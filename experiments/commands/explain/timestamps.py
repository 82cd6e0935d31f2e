"""Parse the timestamps of log lines, in all common formats, to seconds since 1970.

A timestamp may lack a time zone, and in the old syslog format it also lacks a year. Both are
inferred later from other logs; until then the time is treated as UTC.
"""

from __future__ import annotations

import re
from datetime import UTC, datetime
from functools import lru_cache
from typing import Final, NamedTuple

_CLOCK: Final = r"(?<!\d)\d\d:\d\d:\d\d"
_MONTH: Final = r"[^\W\d_]{3,5}\.?"
_PATTERN: Final = re.compile(
    r"(?:"
    rf"(?P<iso>\d{{4}}[-/]\d\d[-/]\d\d(?:[T _]{_CLOCK}|  \d:\d\d:\d\d))"
    rf"|(?P<redis>\d\d [A-Z][a-z]{{2}} \d{{4}} {_CLOCK})"
    rf"|(?P<syslog>{_MONTH} [ \d]\d {_CLOCK}(?: \d{{4}}\b)?)"
    rf"|(?P<web>\d\d/[A-Z][a-z]{{2}}/\d{{4}}:{_CLOCK})"
    rf"|(?P<old>\d\d [A-Z][a-z]{{2}} {_CLOCK})"
    r"|(?<=\] )(?P<haproxy>\d{3}/\d{6})(?= \(\d+\) : )"
    r")(?P<part>[.,]\d{1,9})?"
    r"(?P<zone> ?(?:Z\b|[+-]\d\d(?::?\d\d)?\b)| [A-Z]{3,5}\b)?"
)
_EPOCH: Final = re.compile(r"(?<![\d.])(\d{10})(\d{3})?(\.\d{1,9})?(?![\d.])")

ZONES: Final = {
    **dict.fromkeys((" UTC", " GMT", " WET", "Z", " Z"), 0.0),
    **dict.fromkeys((" CET", " MET", " WEST", " BST"), 1.0),
    **dict.fromkeys((" CEST", " EET", " SAST"), 2.0),
    **dict.fromkeys((" EEST", " MSK"), 3.0),
    " EDT": -4.0, " EST": -5.0, " CDT": -5.0, " MDT": -6.0, " MST": -7.0, " PDT": -7.0,
    " PST": -8.0, " AKDT": -8.0, " AKST": -9.0, " HST": -10.0, " HKT": 8.0, " SGT": 8.0,
    " AWST": 8.0, " WIB": 7.0, " WITA": 8.0, " WIT": 9.0, " PKT": 5.0, " EAT": 3.0, " WAT": 1.0,
     " JST": 9.0, " KST": 9.0, " ACST": 9.5, " AEST": 10.0, " AEDT": 11.0,
    " NZST": 12.0, " NZDT": 13.0,
}  # fmt: skip
"""The UTC offset, in hours, of each zone abbreviation that PostgreSQL writes.

IST and CST have several common meanings, so their offset is estimated from the host's other logs.
PST and CDT are assumed to be North American. Manila and Havana use them too, and their logs will
appear to have clock skew.
"""

DAY_S: Final = 86_400.0
"""An upper bound on the difference between two time zones."""

_MONTHS: Final = {
    name: number
    for number, names in enumerate(
        (
            "jan janv ene gen", "feb févr fev", "mar mär mrz mars", "apr avr avril abr",
            "may mai mag mei", "jun juin giu", "jul juil lug", "aug août ago", "sep sept set",
            "oct okt ott out", "nov", "dec dez déc dic",
        ),
        1,
    )
    for name in names.split()
}  # fmt: skip
"""Month names; `journalctl` writes them in its user's language."""


def _parse_month(name: str) -> int:
    return _MONTHS[name.rstrip(".").lower()]


class Stamp(NamedTuple):
    """A parsed timestamp.

    Attributes:
        at_s: seconds since 1970; a timestamp without a zone is read as UTC.
        zone_s: the offset of its zone from UTC; None if it has no zone.
        start, end: its position in the line.
        yearless: whether it lacks a year.
    """

    at_s: float
    zone_s: float | None
    start: int
    end: int
    yearless: bool = False


def find_timestamp(line: str, until_s: float, within: int = 200) -> Stamp | None:
    """Return the first timestamp in the first ``within`` characters of a line, or None.

    ``until_s`` is the latest possible time. A timestamp without a year is assigned the most recent
    year that does not put it after ``until_s``, with a tolerance of one day.
    """
    match = _PATTERN.search(line, 0, within)
    if match is None:
        epoch = _EPOCH.search(line, 0, within)
        if epoch is None:
            return None
        part = float(f"0.{epoch[2]}") if epoch[2] else float(epoch[3] or 0)
        return Stamp(int(epoch[1]) + part, 0.0, epoch.start(), epoch.end())
    form = next(name for name in ("iso", "redis", "syslog", "web", "old", "haproxy") if match[name])
    try:
        year = datetime.fromtimestamp(until_s, UTC).year
        at_s, yearless = _parse_seconds(form, match[form], year)
        if yearless and at_s > until_s + DAY_S:
            at_s, _ = _parse_seconds(form, match[form], year - 1)
    except (ValueError, KeyError):  # such as the 31st of February
        return None
    zone, end = match["zone"], match.end()
    zone_s = None if zone is None else _parse_zone_offset_s(zone)
    if zone is not None and zone_s is None:  # a word that follows, such as a level
        end = match.start("zone")
    if match["part"]:
        at_s += float("0." + match["part"][1:])
    return Stamp(at_s - (zone_s or 0.0), zone_s, match.start(), end, yearless)


@lru_cache(maxsize=4096)
def _parse_seconds(form: str, text: str, year: int) -> tuple[float, bool]:
    """Return the whole seconds of a timestamp, and whether it lacks the year."""
    if form == "haproxy":  # days since New Year and the time, as log.c writes them before 2.4
        hours, minutes, seconds = (int(text[index : index + 2]) for index in (4, 6, 8))
        began = datetime(year, 1, 1, hours, minutes, seconds, tzinfo=UTC)
        return began.timestamp() + int(text[:3]) * DAY_S, True
    clock = [int(part) for part in re.findall(_CLOCK, text.replace("  ", " 0"))[0].split(":")]
    rest = re.split(r"[ /:T_-]+", text)
    yearless = False
    if form == "iso":
        day = (int(rest[0]), int(rest[1]), int(rest[2]))
    elif form in ("redis", "web"):
        day = (int(rest[2]), _parse_month(rest[1]), int(rest[0]))
    elif form == "syslog":
        yearless = len(rest) < 6
        day = (year if yearless else int(rest[5]), _parse_month(rest[0]), int(rest[1]))
    else:
        yearless = True
        day = (year, _parse_month(rest[1]), int(rest[0]))
    clock[2] = min(clock[2], 59)  # a leap second
    return datetime(*day, clock[0], clock[1], clock[2], tzinfo=UTC).timestamp(), yearless


@lru_cache(maxsize=64)
def _parse_zone_offset_s(zone: str) -> float | None:
    if zone in ZONES:
        return ZONES[zone] * 3600
    digits = zone.strip().replace(":", "")
    if digits[0] not in "+-":
        return None
    hours, minutes = int(digits[1:3]), int(digits[3:5] or 0)
    return (hours * 3600 + minutes * 60) * (-1 if digits[0] == "-" else 1)
