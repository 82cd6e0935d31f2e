"""Scan one log file in a single pass, keeping only the events that matter to outages.

The file is searched, a megabyte at a time, for the literal text of the known message patterns. Only
lines that contain such text are parsed, so scanning a large SQL log is almost as fast as reading
the file.
"""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Iterable, Iterator
from functools import cache
from itertools import chain
from pathlib import Path
from typing import Final

from sengu.experiments.commands.explain.client_errors import (
    CONTINUOUS_S,
    ErrorKind,
    ErrorRun,
    classify_error,
    parse_wait_s,
)
from sengu.experiments.commands.explain.clock_skew import SharedEvents
from sengu.experiments.commands.explain.host_names import (
    infer_container_host,
    infer_container_name,
    strip_domain,
)
from sengu.experiments.commands.explain.line_parser import Line, parse_line, split_service
from sengu.experiments.commands.explain.log_events import PROGRAMS, Event, LogSource, Position
from sengu.experiments.commands.explain.log_files import open_log, read_chunks
from sengu.models.application.log_lines import APPLICATION_LOG
from sengu.models.base.hosts.log_lines import HOST_LOG
from sengu.models.base.log_lines import LogLine, ProgramLog

_BY_TAG: Final = {tag: program for program in PROGRAMS for tag in program.tags}
_SYSLOG_ONLY: Final = {log.name: log for log in PROGRAMS if not log.begins and log is not HOST_LOG}
"""Programs whose lines have no recognisable prefix."""

_SHARED_TAGS: Final = {"redis": ("redis", "sentinel")}
"""Syslog tags that several programs use: Sentinel has the same ``syslog-ident`` as Redis."""

_NOT_CLIENTS: Final = re.compile(
    r"(?i)sshd|sudo|su|cron|rsyslogd|systemd.*|dbus.*|ntpd|chronyd|dhclient|networkmanager|snapd"
    r"|kubelet|dockerd|containerd|telegraf|.*_exporter|prometheus|filebeat|vector|postfix.*"
    r"|consul-template|unattended-upgr.*|multipathd|polkitd|auditd|audit|named|dnsmasq"
)
"""System programs, whose connection errors say nothing about a data store."""

_QUOTED: Final = re.compile(r"\b(?:ERROR|WARN|WARNING|INFO)[ \]].*:  $")
"""An application's log level followed by PostgreSQL's: the application quotes a server error."""

_REPEAT_S: Final = 60.0
"""An event that repeats within this time is stored only at its first and last occurrence."""

_FIRST_LINES: Final = 60
"""The number of lines that are read to recognise the program of a file or container."""

_LOOK_BACK_BYTES: Final = 60_000
"""The maximum distance from a continuation line to the line that has its timestamp."""

_MAX_ERROR_KINDS: Final = 10_000

_PROBLEM_MEANINGS: Final = frozenset({
    "noticed", "agreed", "elected", "promoted", "steps down", "withdrawn", "cut off", "killed",
    "crashed", "refused", "slow disk", "full disk", "overloaded", "shuts down", "hung",
})  # fmt: skip

_CLIENT_ERRORS: Final = {
    "not-served": ("<NOSRV>", False),
    "refuses-write": ("in a read-only transaction", True),
}
"""Proxy and server events that show a failed request: the error text, and whether it is generic."""

_REDIS_ROLES: Final = {
    "M": LogLine("leads", "logs as a master (role M)", "leads"),
    "S": LogLine("follows", "logs as a replica (role S)", "follows"),
}


class ScanResult:
    """The events, errors and activity in one file, with times as they are written.

    Attributes:
        label: the file's name in reports.
        host: the default host, for lines without a host name.
        named_hosts: the host names that appear in the file's lines.
        activity: sampled line times, by source and by whether they have a zone.
        shared: events that other hosts log too, by host and by whether they have a zone.
        syslog_zones: each host's offset from UTC in seconds, if syslog has it.
        zone_s: the offset in this file's timestamps, or 0.
        known_zone: whether all of the file's timestamps have a zone.
        yearless: whether any timestamp lacks a year.
    """

    def __init__(self, path: Path, label: str, host: str) -> None:
        self.path, self.label, self.host = path, label, host
        self.named_hosts: set[str] = set()
        self.events: list[Event] = []
        self.errors: dict[ErrorKind, list[ErrorRun]] = defaultdict(list)
        self.activity: dict[tuple[LogSource, bool], list[float]] = defaultdict(list)
        self.shared: dict[tuple[str, bool], SharedEvents] = defaultdict(SharedEvents)
        self.syslog_zones: dict[str, float] = {}
        self.known_zone, self.yearless = True, False
        self.zone_s, self.size_bytes = 0.0, 0
        self._last_two: dict[tuple[str, str], list[int]] = defaultdict(list)

    @property
    def last_s(self) -> float:
        """The time of the file's last line."""
        return max(map(max, self.activity.values()))

    @property
    def problem_times(self) -> list[float]:
        """The times of the lines that indicate a problem."""
        failures = (run.start_s for runs in self.errors.values() for run in runs if run.errors > 1)
        return [
            *failures,
            *(event.at_s for event in self.events if event.line.means in _PROBLEM_MEANINGS),
        ]

    def add_event(self, event: Event) -> None:
        """Store an event, keeping only the first and last of a series of identical events."""
        indexes = self._last_two[event.host, event.program]
        previous = [self.events[index] for index in indexes]
        repeats = sum((old.line, old.fields) == (event.line, event.fields) for old in previous)
        if repeats == 2 and event.at_s - previous[-1].at_s < _REPEAT_S:
            self.events[indexes[-1]] = event
        else:
            indexes[:] = *indexes[-1:], len(self.events)
            self.events.append(event)

    def add_error(self, kind: ErrorKind, at_s: float, position: Position, waited_s: float) -> None:
        """Store a client error; consecutive ones are merged to bound memory use."""
        if kind not in self.errors and len(self.errors) >= _MAX_ERROR_KINDS:
            kind = kind._replace(template="")
        runs, run = self.errors[kind], ErrorRun(at_s - waited_s, at_s, kind, 1, position, position)
        if runs and runs[-1].start_s <= at_s and run.start_s - runs[-1].end_s <= CONTINUOUS_S:
            old = runs.pop()
            start_s, end_s = min(old.start_s, run.start_s), max(old.end_s, at_s)
            runs.append(
                ErrorRun(start_s, end_s, kind, old.errors + 1, old.first, position, old.waited_s)
            )
        else:
            runs.append(run._replace(waited_s=waited_s))


def scan_file(path: Path, label: str, host: str, until_s: float) -> ScanResult:
    """Scan a file; raise OSError if it cannot be opened, and UnreadableLog if it is not text.

    ``host`` is used for lines without a host name. ``until_s`` is the latest possible timestamp.
    """
    result = ScanResult(path, label, host)
    scanner = _Scanner(result, until_s)
    with open_log(path) as file:
        for chunk in read_chunks(file):
            result.size_bytes += len(chunk) + 1
            scanner.read(chunk)
    return result


class _Scanner:
    """Incremental scanner of one file.

    ``writers``: the program that wrote each container's lines, or None if it is unknown. A file
    without containers has one entry, with an empty key.
    ``has_containers``: whether each line starts with the name of a container.
    """

    def __init__(self, result: ScanResult, until_s: float) -> None:
        self.result, self.until_s = result, until_s
        self.writers: dict[str, ProgramLog | None] = {}
        self.container_hosts: dict[str, str] = {}
        self.has_containers = False
        self._next_number = 1
        self._redis_roles: dict[str, str] = {}

    def read(self, chunk: bytes) -> None:
        """Scan the next chunk of whole lines."""
        if not self.writers:
            self.has_containers = split_service(chunk[:200].decode(errors="replace"))[0] != ""
        self._identify_writers(chunk)
        self._sample_times(chunk)
        number, counted = self._next_number, 0
        for start, end in _find_candidate_lines(chunk, self._list_expected_programs(chunk)):
            number, counted = number + chunk.count(b"\n", counted, start), start
            raw = chunk[start:end].decode(errors="replace")
            line = parse_line(raw, self.until_s) or self._parse_continuation(chunk, start, raw)
            if line is not None:
                self._match(line, Position(self.result.label, number))
        self._next_number = number + chunk.count(b"\n", counted) + 1

    def _identify_writers(self, chunk: bytes) -> None:
        if not self.has_containers:
            if not self.writers:
                by_name = _SYSLOG_ONLY.get(infer_container_name(self.result.path))
                self.writers[""] = _recognise_program(chunk[:20_000].splitlines(), chunk) or by_name
            return
        by_prefix: dict[bytes, list[bytes]] = defaultdict(list)
        for raw in chunk.splitlines():
            if len(lines := by_prefix[_split_container(raw)[0]]) < _FIRST_LINES:
                lines.append(raw)
        containers = {
            split_service(lines[0].decode(errors="replace"))[0]: lines
            for lines in by_prefix.values()
        }
        for name, lines in containers.items():
            self.container_hosts.setdefault(
                name, infer_container_host(name, {*self.container_hosts, *containers})
            )
            if self.writers.get(name) is None:
                self.writers[name] = _recognise_program(
                    lines, b"\n".join(lines)
                ) or _infer_container_program(name)

    def _list_expected_programs(self, chunk: bytes) -> tuple[ProgramLog, ...]:
        """Return the message tables of the programs that may occur in a chunk."""
        writers = [log for log in self.writers.values() if log]
        shares_syslog = not self.has_containers and any(log.name in _SYSLOG_ONLY for log in writers)
        if len(writers) < len(self.writers) or shares_syslog:
            tagged = (
                log for tag in _BY_TAG if tag.encode() in chunk for log in _get_tag_tables(tag)
            )
            writers += [*tagged, APPLICATION_LOG]
        return tuple(dict.fromkeys(chain.from_iterable(map(_get_program_tables, writers))))

    def _sample_times(self, chunk: bytes) -> None:
        """Record the first and last line of each source in every ten-second period.

        To avoid parsing, a period is identified by its timestamp text without the last digit.
        """
        periods: dict[bytes, bytes] = {}
        pending: dict[bytes, tuple[bytes, int]] = {}
        for number, raw in enumerate(chunk.split(b"\n"), self._next_number):
            if raw[:1].isspace():  # a continuation, such as pg_controldata's, may quote other times
                continue
            source, period = b"", raw[:28]
            if raw[4:5] == b"-":
                period = raw[:18]
                if raw[10:11] == b"T":
                    source = _parse_syslog_source(raw[19:110].partition(b" ")[2])
            elif raw[3:4] == b" ":
                source, period = _parse_syslog_source(raw[16:110]), raw[:14]
            elif self.has_containers:
                source, rest = _split_container(raw)
                period = rest[:19]
            if periods.get(source) == period:
                pending[source] = raw, number
                continue
            if source in pending:
                self._record_time(*pending.pop(source))
            self._record_time(raw, number)
            periods[source] = period
        for raw, number in pending.values():
            self._record_time(raw, number)

    def _record_time(self, raw: bytes, number: int) -> None:
        prefix = raw if b"{" in raw[:80] else raw[:200]  # half a JSON object cannot be parsed
        line = parse_line(prefix.decode(errors="replace"), self.until_s)
        if line is None:
            return
        result, stamp, programs = self.result, line.stamp, self._get_line_tables(line)
        source = LogSource(self._resolve_host(line), programs[0].name if programs else line.tag)
        times = result.activity[source, stamp.zone_s is not None]
        if not times or times[-1] != stamp.at_s:
            times.append(stamp.at_s)
        result.known_zone &= stamp.zone_s is not None
        result.zone_s = stamp.zone_s or result.zone_s
        result.yearless |= stamp.yearless
        if source.program == "redis":
            self._record_redis_role(line, Position(result.label, number), always=False)

    def _record_redis_role(self, line: Line, position: Position, *, always: bool) -> None:
        """Record the role of Redis, which is in the prefix of every line."""
        head, host = _BY_TAG["redis"].head(line.text), self._resolve_host(line)
        role = head["role"] if head else ""
        if role in _REDIS_ROLES and (always or host not in self._redis_roles):
            self._redis_roles[host] = role
            at_s, known_zone = line.stamp.at_s, line.stamp.zone_s is not None
            event = Event(at_s, known_zone, host, "redis", _REDIS_ROLES[role], {}, position)
            self.result.events.append(event)

    def _parse_continuation(self, chunk: bytes, start: int, raw: str) -> Line | None:
        """Parse a continuation line, as in a traceback, using the previous line's timestamp."""
        (container, text), end = split_service(raw), start - 1
        while end > max(0, start - _LOOK_BACK_BYTES):
            begin = chunk.rfind(b"\n", 0, end) + 1
            before = chunk[begin:end].decode(errors="replace")
            if split_service(before)[0] == container and (line := parse_line(before, self.until_s)):
                return line._replace(text=text)
            end = begin - 1
        return None

    def _resolve_host(self, line: Line) -> str:
        if line.host:
            self.result.named_hosts.add(strip_domain(line.host))
        return strip_domain(line.host) or self.container_hosts.get(line.service) or self.result.host

    def _get_line_tables(self, line: Line) -> tuple[ProgramLog, ...]:
        """Return the message tables that may match a line; empty for an application's line."""
        writer = self.writers.get(line.service)
        if writer is not None and not line.tag:
            return _get_program_tables(writer)
        return _get_tag_tables(
            line.tag.rpartition("/")[2]
        )  # Docker may put an image before the name

    def _match(self, line: Line, position: Position) -> None:
        """Store a line if it matches a message table."""
        programs = self._get_line_tables(line)
        if line.tag and line.stamp.zone_s:  # some programs log in UTC in any time zone
            self.result.syslog_zones[self._resolve_host(line)] = line.stamp.zone_s
        if not programs and not _NOT_CLIENTS.fullmatch(line.tag):
            self._match_application(line, position)
        for program in programs:
            head = program.head(line.text)
            if head is None and len(programs) > 1 and any(log.head(line.text) for log in programs):
                continue
            text = line.text[head.end() :] if head else line.text
            for entry, literal, pattern in program.patterns:
                if literal in text and (matched := pattern.match(text)):
                    self._store(line, program, entry, matched.groupdict(), position)
                    return

    def _match_application(self, line: Line, position: Position) -> None:
        for entry, literal, pattern in APPLICATION_LOG.patterns:
            if literal not in line.text:
                continue
            if entry.shared_id:
                if matched := pattern.search(line.text):
                    self._store(line, APPLICATION_LOG, entry, matched.groupdict(), position)
            elif kind := classify_error(self._resolve_host(line), line.tag, line.text, literal):
                self.result.add_error(kind, line.stamp.at_s, position, parse_wait_s(line.text))
            return

    def _store(
        self,
        line: Line,
        program: ProgramLog,
        entry: LogLine,
        fields: dict[str, str],
        position: Position,
    ) -> None:
        host, at_s, known_zone = (
            self._resolve_host(line),
            line.stamp.at_s,
            line.stamp.zone_s is not None,
        )
        if entry.shared_id:
            self.result.shared[host, known_zone].add(entry.shared_id.format_map(fields), at_s)
        if entry.event in _CLIENT_ERRORS:
            kind = ErrorKind(host, program.name, entry.template, *_CLIENT_ERRORS[entry.event])
            self.result.add_error(kind, at_s, position, 0.0)
        elif entry.event != "duplicate":
            event = Event(at_s, known_zone, host, program.name, entry, fields, position)
            self.result.add_event(event)
        if program.name == "redis" and entry.means == "starts":
            self._record_redis_role(line, position, always=True)


def _get_tag_tables(tag: str) -> tuple[ProgramLog, ...]:
    """Return the tables for the lines with a syslog tag."""
    if tag in _SHARED_TAGS:
        return tuple(log for log in PROGRAMS if log.name in _SHARED_TAGS[tag])
    return _get_program_tables(_BY_TAG[tag]) if tag in _BY_TAG else ()


@cache
def _get_program_tables(program: ProgramLog) -> tuple[ProgramLog, ...]:
    """Return a program's message tables, including the table of its child process.

    MySQL has a second table for Group Replication.
    """
    tables = (
        program,
        *(log for log in PROGRAMS if log.name == program.name and log is not program),
    )
    return (*tables, program.child) if program.child else tables


def _split_container(raw: bytes) -> tuple[bytes, bytes]:
    name, _, rest = raw.partition(b" " if raw.startswith((b"[pod/", b"pod/")) else b"|")
    return name, rest.lstrip()


def _parse_syslog_source(after_time: bytes) -> bytes:
    """Return the host and program of a syslog line, without the process ID."""
    host, _, rest = after_time.partition(b" ")
    return host + b" " + rest.partition(b" ")[0].partition(b"[")[0]


def _infer_container_program(container: str) -> ProgramLog | None:
    """Return the program that a container is named after: ``etcd1``, but not ``etcd-backup``."""
    name = container.rpartition("/")[2].lower()
    if re.search("exporter|client|app|backup|metrics|operator", name):
        return None
    tags = (tag for tag, log in _BY_TAG.items() if tag.lower() in name and log is not HOST_LOG)
    return _BY_TAG.get(max(tags, key=len, default=""))


def _recognise_program(lines: Iterable[bytes], chunk: bytes) -> ProgramLog | None:
    """Recognise a program's own log by the format of its first lines."""
    writer: ProgramLog | None = None
    for raw in [*lines][:_FIRST_LINES]:
        text = raw.decode(errors="replace")
        line = parse_line(text, 0.0)
        if line is not None and line.tag:
            if not line.host and line.tag == "etcd":
                return _BY_TAG[line.tag]
            continue
        message = line.text if line is not None else split_service(text)[1]
        for program in sorted(PROGRAMS, key=lambda log: not log.known_by):
            if not (head := program.head(message)):
                continue
            if program.name == "postgresql" and (line is None or _QUOTED.search(head[0])):
                continue
            if program.known_by and not any(word.encode() in chunk for word in program.known_by):
                continue
            if writer is None or program.child is writer:
                writer = program
            break
    return writer


@cache
def _collect_literals(programs: tuple[ProgramLog, ...]) -> tuple[bytes, ...]:
    return tuple(dict.fromkeys(line.literal.encode() for log in programs for line in log.lines))


def _find_candidate_lines(
    chunk: bytes, programs: tuple[ProgramLog, ...]
) -> Iterator[tuple[int, int]]:
    """Yield the start and end of each line that contains the literal text of a pattern."""
    ends: dict[int, int] = {}
    for literal in _collect_literals(programs):
        offset = chunk.find(literal)
        while offset >= 0:
            end = chunk.find(b"\n", offset)
            end = len(chunk) if end < 0 else end
            ends[chunk.rfind(b"\n", 0, offset) + 1] = end
            offset = chunk.find(literal, end)
    yield from sorted(ends.items())
