"""Write the logs of a trial as the files that its hosts would have."""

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
from sengu.experiments.simulation.logs.clients import Failure, Style, failures
from sengu.experiments.simulation.logs.entries import Entry, Stories, entries_of, silences
from sengu.experiments.simulation.logs.formats import (
    Form,
    LogRecord,
    Zone,
    format_line,
    in_cri,
    in_docker,
    in_journal,
    in_kubectl,
    in_syslog,
)
from sengu.experiments.simulation.logs.listener import Listener
from sengu.experiments.simulation.trials.trial import Trial, TrialConfig, run_trial
from sengu.models.base.log_lines import LogLine, ProgramLog

NIGHT_S: Final = 5 * 3600
"""When a drill begins: so long before midnight at most."""

AGAIN_S: Final = 10.0
"""How often Patroni says that nothing has changed: ``loop_wait`` by default."""


@dataclass(frozen=True)
class LogLayout:
    """The format and location of the log files.

    Attributes:
        began: when the script began, UTC.
        form: what keeps them.
        before_s, after_s: how much of an ordinary day is there, before the script and after it.
        ahead_s: hosts whose clock is wrong, and by how much.
        zones: where hosts say that they live; the others in UTC.
        old: syslog without the year.
        style: how the applications write.
        left_out: the hosts whose logs nobody has copied.
        stories: processes that are away or stand still, and why.
    """

    began: datetime
    form: Form = "syslog"
    before_s: float = 3600.0
    after_s: float = 600.0
    ahead_s: Mapping[str, float] = field(default_factory=dict)
    zones: Mapping[str, Zone] = field(default_factory=dict)
    old: bool = False
    style: Style = "line"
    left_out: Sequence[str] = ()
    stories: Stories = field(default_factory=dict)


def write_logs(trial: Trial, listener: Listener, folder: Path, shape: LogLayout) -> list[Path]:
    """Write them below a folder, and return the files."""
    lines = sorted(_Day(trial, listener, shape).lines(), key=lambda record: record.at)
    lines = [record for record in lines if record.host not in shape.left_out]
    if shape.form != "syslog":  # what takes the output of a program takes it line by line
        lines = [record._replace(text=text) for record in lines for text in record.text.split("\n")]
    files: dict[str, list[str]] = defaultdict(list)
    width = max((len(record.service + record.host) for record in lines), default=0) + 3
    for record in lines:
        zone = shape.zones.get(record.host, Zone())
        if shape.form not in ("syslog", "journal") and not record.service:
            continue  # containers do not have what the host says
        if shape.form == "docker":
            files["compose.log"].append(in_docker(record, width))
        elif shape.form == "kubectl":
            files[f"{record.host}.log"].append(in_kubectl(record))
        elif shape.form == "cri":
            name, text = in_cri(record)
            files[name].append(text)
        elif shape.form == "journal" and not record.file.endswith(record.host):
            files[f"{record.host}.export"].append(in_journal(record))
        elif record.file and record.own_head:
            files[f"{record.host}/{record.file}"].append(record.text)
        else:
            text = in_syslog(record, zone, old=shape.old)
            files[f"{record.host}/{record.file or 'syslog'}"].append(text)
    last_s = shape.began.timestamp() + (trial.end_ns - trial.start_ns) / 1e9 + shape.after_s
    written_ = []
    for name, texts in sorted(files.items()):
        path = folder / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text("\n".join(texts) + "\n")
        os.utime(path, (last_s, last_s))
        written_.append(path)
    return written_


def write_drill(order: TrialConfig, folder: Path, form: Form) -> list[Path]:
    """Run a trial, and write its logs as if it had been last night."""
    listener = Listener()
    trial = run_trial(order, listener.attach)
    midnight = datetime.now(UTC).replace(hour=0, minute=0, second=0, microsecond=0)
    after_s = crc32(f"{order.seed} {order.faults}".encode()) % (NIGHT_S * 1000) / 1000
    shape = LogLayout(midnight - timedelta(seconds=after_s), form, before_s=3 * 3600.0)
    return write_logs(trial, listener, folder, shape)


class _Day:
    """All lines of a trial, with the background lines of the day around it."""

    def __init__(self, trial: Trial, listener: Listener, shape: LogLayout) -> None:
        self._trial, self._listener, self._shape = trial, listener, shape
        self._over_s = (trial.end_ns - trial.start_ns) / 1e9 + shape.after_s
        self._entries = entries_of(trial, listener, shape.stories)
        self._failures = [*failures(trial, listener)]
        self._away = silences(trial, self._entries, self._over_s)

    @property
    def _within(self) -> Span:
        return -self._shape.before_s, self._over_s

    def lines(self) -> Iterator[LogRecord]:
        """Every line, in no order."""
        for entry in (*self._entries, *self._again()):
            yield self._written(entry)
        for host in self._trial.world.hosts:
            for said in host_lines(host, self._within, self._away[host]):
                yield LogRecord(self._time(said.at_s, host), host, said.tag, said.pid, said.text)
        yield from self._of_servers()
        yield from self._of_applications()

    def _time(self, at_s: float, host: str) -> datetime:
        return self._shape.began + timedelta(seconds=at_s + self._shape.ahead_s.get(host, 0.0))

    def _written(self, entry: Entry) -> LogRecord:
        zone = self._shape.zones.get(entry.host, Zone())
        return format_line(entry, self._time(entry.at_s, entry.host), zone)

    def _again(self) -> Iterator[Entry]:
        """What is said again and again until something else is."""
        own: dict[str, list[Entry]] = defaultdict(list)
        for entry in self._entries:
            if entry.program.name != "host":
                own[entry.process].append(entry)
        for process, entries in own.items():
            away = [*self._away[process], *self._away[process.rpartition("@")[2]]]
            for one, next_ in zip(entries, [*entries[1:], None], strict=True):
                if one.line.again:
                    begun_s = one.at_s if one is not entries[0] else -self._shape.before_s
                    until_s = next_.at_s if next_ else self._over_s
                    # Once it has ended, it begins anew.
                    ends_s = min((start for start, _ in away if start > one.at_s), default=until_s)
                    hangs = any(start == ends_s for start, _ in self._hung(process))
                    until_s = until_s if hangs else min(until_s, ends_s)
                    for at_s in periodic_times(AGAIN_S, "", (begun_s + AGAIN_S / 2, until_s), away):
                        yield one._replace(at_s=at_s)

    def _hung(self, process: str) -> Iterator[Span]:
        """When it stood still, and went on."""
        for record in self._trial.world.trace.records:
            if record.entity == process and record.event == "hung":
                yield (record.time_ns - self._trial.start_ns) / 1e9, 0.0

    def _of_servers(self) -> Iterator[LogRecord]:
        for store in self._trial.world.stores.values():
            for address, server in store.servers.items():
                host, name = server.process.host.name, address.partition("@")[0]
                away = [*self._away[address], *self._away[host]]
                reigns = self._trial.servers[address].accepting
                for every_s, text in SERVERS.get(name, ()):
                    log = _logs(self._trial)[name]
                    for at_s in periodic_times(every_s, address, self._within, away):
                        at_ns = self._trial.start_ns + max(at_s, 0.0) * 1e9
                        leads = any(start <= at_ns < end for start, end in reigns)
                        yield self._written(
                            Entry(at_s, host, address, log, LogLine("", text), {}, leads)
                        )

    def _of_applications(self) -> Iterator[LogRecord]:
        for name, instances in self._trial.world.applications.items():
            for application in instances:
                host, process = application.process.host.name, application.process.path
                away = [*self._away[process], *self._away[host]]
                broken = [fail for fail in self._failures if fail.process == process]
                down = [*self._unserved(process)]
                for every_s, level, text in APPLICATION:
                    quiet = [*away, *(down if level == "INFO" else ())]
                    for at_s in periodic_times(every_s, process, self._within, quiet):
                        yield self._of_application(name, host, at_s, level, text, "MainThread")
                for fail in broken:
                    yield self._of_failure(name, fail)

    def _unserved(self, process: str) -> Iterator[Span]:
        start_ns = self._trial.start_ns
        for symptom in self._listener.failing:
            if symptom.process == process:
                yield (symptom.start_ns - start_ns) / 1e9, (symptom.end_ns - start_ns) / 1e9

    def _of_failure(self, name: str, fail: Failure) -> LogRecord:
        thread = f"worker-{fail.worker + 1}"
        said = f"order not saved: {fail.said}"
        if self._shape.style == "traceback":
            said = (
                "Exception on /orders [POST]\nTraceback (most recent call last):\n"
                f'  File "/srv/{name}/orders.py", line 48, in save\n'
                f"sqlalchemy.exc.OperationalError: {fail.said}"
            )
        return self._of_application(name, fail.host, fail.at_s, "ERROR", said, thread)

    def _of_application(
        self, name: str, host: str, at_s: float, level: str, said: str, thread: str
    ) -> LogRecord:
        at, zone = self._time(at_s, host), self._shape.zones.get(host, Zone())
        local = at + timedelta(hours=zone.ahead_h)
        text = f"{local:%Y-%m-%d %H:%M:%S},{at.microsecond // 1000:03d} {level} [{thread}] {said}"
        if self._shape.style == "json":
            quoted = said.replace("\\", "\\\\").replace('"', '\\"')
            text = (
                f'{{"time":"{at:%Y-%m-%dT%H:%M:%S.%f}Z","level":"{level.lower()}",'
                f'"thread":"{thread}","message":"{quoted}"}}'
            )
        return LogRecord(at, host, name, 777, text, f"{name}.log", True, name)


def _logs(trial: Trial) -> dict[str, ProgramLog]:
    """The logs of the programs of a design, by the name of the process."""
    programs = trial.world.service.design.programs()
    return {
        program.process: program.system.log
        for program in programs
        if program.system.log is not None
    }
