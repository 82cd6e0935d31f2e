"""Log events and their origin: the data types that the rest of the package works on."""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping
from functools import cache
from typing import Final, NamedTuple

from sengu.models.application.log_lines import APPLICATION_LOG
from sengu.models.assembly.systems import SYSTEMS
from sengu.models.base.hosts.log_lines import HOST_LOG
from sengu.models.base.log_lines import LogLine, ProgramLog

PROGRAMS: Final[tuple[ProgramLog, ...]] = (
    *(system.log for system in SYSTEMS if system.log and system.log is not APPLICATION_LOG),
    HOST_LOG,
)
"""The message tables of all programs except applications."""

STORES: Final = ("postgresql", "redis", "mysql", "galera")
"""The programs that accept writes."""

Span = tuple[float, float]
"""A start and an end, in seconds since 1970."""

_PROGRAM_OF_UNIT: Final = {
    **{tag.lower(): program.name for program in PROGRAMS for tag in program.tags},
    # Before version 250, systemd names a unit only by its description.
    "runners to orchestrate a high-availability postgresql": "patroni",
    "advanced key-value store": "redis",
    "lvs and vrrp high availability monitor": "keepalived",
    "haproxy load balancer": "haproxy",
}
_UNIT_INSTANCE: Final = re.compile(r"(?:@.*|-\d+(?:-main)?)$")


class Position(NamedTuple):
    """A file and a line number, counted from 1; in a journal export, an entry number."""

    file: str = ""
    number: int = 0

    def __str__(self) -> str:
        return f"{self.file}:{self.number}"


class Event(NamedTuple):
    """A log line that matches a pattern of its program's table.

    ``known_zone`` is true if its timestamp has a time zone. ``fields`` are the captured values.
    """

    at_s: float
    known_zone: bool
    host: str
    program: str
    line: LogLine
    fields: Mapping[str, str]
    position: Position = Position()


class LogSource(NamedTuple):
    """One program on one host; with an empty ``program``, all of the host's logs."""

    host: str
    program: str = ""


@cache
def identify_unit_program(unit: str) -> str:
    """Return the program of a systemd unit; empty if unknown, as for ``redis_exporter``."""
    name, _, description = unit.strip(" .").partition(" - ")
    for text in (name.removesuffix(".service"), description, name):
        if program := _PROGRAM_OF_UNIT.get(_UNIT_INSTANCE.sub("", text.lower())):
            return program
    return ""


def identify_program(event: Event) -> str:
    """Return the program that a line is about, even if systemd or the kernel wrote it."""
    unit = event.fields.get("unit") or event.fields.get("program")
    return identify_unit_program(unit) if unit and event.program == "host" else event.program


def merge_spans(spans: Iterable[Span], gap_s: float) -> list[Span]:
    """Sort time spans, and merge those that are at most ``gap_s`` apart."""
    merged: list[Span] = []
    for start_s, end_s in sorted(spans):
        if merged and start_s - merged[-1][1] <= gap_s:
            merged[-1] = merged[-1][0], max(merged[-1][1], end_s)
        else:
            merged.append((start_s, end_s))
    return merged
