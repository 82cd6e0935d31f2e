"""Write the logs of a trial as the log files that would be found on its hosts."""

from __future__ import annotations

import os
from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Final
from zlib import crc32

from sengu.experiments.simulation.logs.background import (
    APPLICATION,
    SERVERS,
    Span,
    host_lines,
    periodic_times,
)
from sengu.experiments.simulation.logs.clients import FailedWrite, MessageStyle, find_failed_writes
from sengu.experiments.simulation.logs.entries import (
    LogEntry,
    Stories,
    build_log_entries,
    find_silent_periods,
)
from sengu.experiments.simulation.logs.formats import (
    Form,
    LogRecord,
    Zone,
    format_cri,
    format_docker,
    format_journal,
    format_kubectl,
    format_line,
    format_syslog,
)
from sengu.experiments.simulation.logs.listener import Listener
from sengu.experiments.simulation.trials.trial import Trial, TrialConfig, run_trial
from sengu.models.base.log_lines import LogLine, ProgramLog

NIGHT_S: Final = 5 * 3600
"""A drill starts at most this long before midnight."""

_REPEAT_S: Final = 10.0
"""The interval of Patroni's status line: the default ``loop_wait``."""


@dataclass(frozen=True)
class LogLayout:
    """The format and location of the log files.

    Attributes:
        began: the start of the script, in UTC.
        form: the log collector.
        before_s, after_s: the duration of routine logging before and after the script.
        ahead_s: the clock skew of each host that has one.
        zones: the time zone of each host; UTC by default.
        traditional: whether syslog timestamps lack the year.
        style: the log format of applications.
        left_out: the hosts whose logs are missing.
        stories: the reason why a process is down or stalled, by process name.
    """

    began: datetime
    form: Form = "syslog"
    before_s: float = 3600.0
    after_s: float = 600.0
    ahead_s: Mapping[str, float] = field(default_factory=dict)
    zones: Mapping[str, Zone] = field(default_factory=dict)
    traditional: bool = False
    style: MessageStyle = "line"
    left_out: Sequence[str] = ()
    stories: Stories = field(default_factory=dict)


def write_logs(trial: Trial, listener: Listener, directory: Path, layout: LogLayout) -> list[Path]:
    """Write the logs of a trial below a directory, and return their paths."""
    lines = sorted(_LogGenerator(trial, listener, layout).lines(), key=lambda record: record.at)
    lines = [record for record in lines if record.host not in layout.left_out]
    if layout.form != "syslog":  # collectors split output into lines
        lines = [record._replace(text=text) for record in lines for text in record.text.split("\n")]
    files = _format_files(lines, layout)

    last_s = layout.began.timestamp() + (trial.end_ns - trial.start_ns) / 1e9 + layout.after_s
    paths = []
    for name, texts in sorted(files.items()):
        path = directory / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text("\n".join(texts) + "\n")
        os.utime(path, (last_s, last_s))
        paths.append(path)
    return paths


def _format_files(lines: Sequence[LogRecord], layout: LogLayout) -> dict[str, list[str]]:
    """Return the text of each line as the collector writes it, by the path of its file."""
    files: dict[str, list[str]] = defaultdict(list)
    width = max((len(record.service + record.host) for record in lines), default=0) + 3

    for record in lines:
        zone = layout.zones.get(record.host, Zone())
        if layout.form not in ("syslog", "journal") and not record.service:
            continue  # container logs lack the host's own lines

        if layout.form == "docker":
            files["compose.log"].append(format_docker(record, width))
        elif layout.form == "kubectl":
            files[f"{record.host}.log"].append(format_kubectl(record))
        elif layout.form == "cri":
            name, text = format_cri(record)
            files[name].append(text)
        elif layout.form == "journal" and not record.file.endswith(record.host):
            files[f"{record.host}.export"].append(format_journal(record))
        elif record.file and record.has_timestamp:
            files[f"{record.host}/{record.file}"].append(record.text)
        else:
            text = format_syslog(record, zone, traditional=layout.traditional)
            files[f"{record.host}/{record.file or 'syslog'}"].append(text)
    return files


def write_drill_logs(config: TrialConfig, directory: Path, log_format: Form) -> list[Path]:
    """Run a trial, and write its logs as if it had happened last night."""
    listener = Listener()
    trial = run_trial(config, listener.attach)

    midnight = datetime.now(UTC).replace(hour=0, minute=0, second=0, microsecond=0)
    before_midnight_s = crc32(f"{config.seed} {config.faults}".encode()) % (NIGHT_S * 1000) / 1000
    began = midnight - timedelta(seconds=before_midnight_s)
    layout = LogLayout(began=began, form=log_format, before_s=3 * 3600.0)
    return write_logs(trial, listener, directory, layout)


class _LogGenerator:
    """A generator of all log lines of a trial, including routine lines before and after it."""

    def __init__(self, trial: Trial, listener: Listener, layout: LogLayout) -> None:
        self._trial = trial
        self._listener = listener
        self._layout = layout

        self._end_s = (trial.end_ns - trial.start_ns) / 1e9 + layout.after_s
        self._entries = build_log_entries(trial, listener, layout.stories)
        self._failures = [*find_failed_writes(trial, listener)]
        self._downtimes = find_silent_periods(trial, self._entries, self._end_s)

    @property
    def _time_span(self) -> Span:
        return -self._layout.before_s, self._end_s

    def lines(self) -> Iterator[LogRecord]:
        """Yield all lines, unsorted."""
        for entry in (*self._entries, *self._repeated_entries()):
            yield self._format(entry)
        for host in self._trial.world.hosts:
            for line in host_lines(host, self._time_span, self._downtimes[host]):
                yield LogRecord(self._time(line.at_s, host), host, line.tag, line.pid, line.text)
        yield from self._server_lines()
        yield from self._application_lines()

    def _time(self, at_s: float, host: str) -> datetime:
        return self._layout.began + timedelta(seconds=at_s + self._layout.ahead_s.get(host, 0.0))

    def _format(self, entry: LogEntry) -> LogRecord:
        zone = self._layout.zones.get(entry.host, Zone())
        return format_line(entry, self._time(entry.at_s, entry.host), zone)

    def _repeated_entries(self) -> Iterator[LogEntry]:
        """Yield the periodic status lines that a process repeats between its other log lines."""
        by_process: dict[str, list[LogEntry]] = defaultdict(list)
        for entry in self._entries:
            if entry.program.name != "host":
                by_process[entry.process].append(entry)

        for process, entries in by_process.items():
            downtimes = self._list_downtimes(process)
            next_times_s = [entry.at_s for entry in entries[1:]] + [self._end_s]
            for entry, next_s in zip(entries, next_times_s, strict=True):
                if not entry.line.repeats:
                    continue

                start_s = -self._layout.before_s if entry is entries[0] else entry.at_s
                span = start_s + _REPEAT_S / 2, self._find_repetition_end_s(entry, next_s)
                for at_s in periodic_times(_REPEAT_S, "", span, downtimes):
                    yield entry._replace(at_s=at_s)

    def _find_repetition_end_s(self, entry: LogEntry, next_s: float) -> float:
        """Return when a process stops repeating a line; it logs its next one at ``next_s``."""
        downtimes = self._list_downtimes(entry.process)
        halt_s = min((start_s for start_s, _ in downtimes if start_s > entry.at_s), default=next_s)

        # A restart ends the repetition; a hang only pauses it.
        is_hang = halt_s in self._find_hang_starts_s(entry.process)
        return next_s if is_hang else min(next_s, halt_s)

    def _list_downtimes(self, process: str) -> list[Span]:
        """Return the silent periods of a process, and those of its host."""
        host = process.rpartition("@")[2]
        return [*self._downtimes[process], *self._downtimes[host]]

    def _find_hang_starts_s(self, process: str) -> Iterator[float]:
        for record in self._trial.world.trace.records:
            if record.entity == process and record.event == "hung":
                yield (record.time_ns - self._trial.start_ns) / 1e9

    def _server_lines(self) -> Iterator[LogRecord]:
        for store in self._trial.world.stores.values():
            for address, server in store.servers.items():
                for entry in self._routine_entries(address, server.process.host.name):
                    yield self._format(entry)

    def _routine_entries(self, address: str, host: str) -> Iterator[LogEntry]:
        """Yield the routine lines of one data server."""
        name = address.partition("@")[0]
        downtimes = self._list_downtimes(address)
        tenures = self._trial.servers[address].accepting_intervals

        for every_s, text in SERVERS.get(name, ()):
            log = _logs_by_process(self._trial)[name]
            for at_s in periodic_times(every_s, address, self._time_span, downtimes):
                at_ns = self._trial.start_ns + max(at_s, 0.0) * 1e9
                is_master = any(start <= at_ns < end for start, end in tenures)
                yield LogEntry(
                    at_s=at_s,
                    host=host,
                    process=address,
                    program=log,
                    line=LogLine("", text),
                    values={},
                    is_master=is_master,
                )

    def _application_lines(self) -> Iterator[LogRecord]:
        for name, instances in self._trial.world.applications.items():
            for application in instances:
                host = application.process.host.name
                process = application.process.path
                downtimes = self._list_downtimes(process)
                own_failures = [failure for failure in self._failures if failure.process == process]
                failure_spans = [*self._failure_spans(process)]

                for every_s, level, text in APPLICATION:
                    quiet = downtimes + failure_spans if level == "INFO" else downtimes
                    for at_s in periodic_times(every_s, process, self._time_span, quiet):
                        yield self._application_line(name, host, at_s, level, text, "MainThread")
                for failure in own_failures:
                    yield self._failure_line(name, failure)

    def _failure_spans(self, process: str) -> Iterator[Span]:
        start_ns = self._trial.start_ns
        for symptom in self._listener.failing:
            if symptom.process == process:
                yield (symptom.start_ns - start_ns) / 1e9, (symptom.end_ns - start_ns) / 1e9

    def _failure_line(self, name: str, failure: FailedWrite) -> LogRecord:
        thread = f"worker-{failure.worker + 1}"
        message = f"order not saved: {failure.message}"
        if self._layout.style == "traceback":
            message = (
                "Exception on /orders [POST]\nTraceback (most recent call last):\n"
                f'  File "/srv/{name}/orders.py", line 48, in save\n'
                f"sqlalchemy.exc.OperationalError: {failure.message}"
            )
        return self._application_line(name, failure.host, failure.at_s, "ERROR", message, thread)

    def _application_line(
        self, name: str, host: str, at_s: float, level: str, message: str, thread: str
    ) -> LogRecord:
        at = self._time(at_s, host)
        if self._layout.style == "json":
            quoted = message.replace("\\", "\\\\").replace('"', '\\"')
            text = (
                f'{{"time":"{at:%Y-%m-%dT%H:%M:%S.%f}Z","level":"{level.lower()}",'
                f'"thread":"{thread}","message":"{quoted}"}}'
            )
        else:
            zone = self._layout.zones.get(host, Zone())
            local = at + timedelta(hours=zone.utc_offset_h)
            stamp = f"{local:%Y-%m-%d %H:%M:%S},{at.microsecond // 1000:03d}"
            text = f"{stamp} {level} [{thread}] {message}"

        return LogRecord(
            at=at,
            host=host,
            tag=name,
            pid=777,
            text=text,
            file=f"{name}.log",
            has_timestamp=True,
            service=name,
        )


def _logs_by_process(trial: Trial) -> dict[str, ProgramLog]:
    """Return the message table of each program in a design, by process name."""
    programs = trial.world.service.design.programs()
    return {
        program.process: program.system.log
        for program in programs
        if program.system.log is not None
    }
