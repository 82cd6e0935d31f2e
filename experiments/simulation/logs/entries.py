"""Map the events of a trial to the log lines of each program."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping
from types import MappingProxyType
from typing import Final, Literal, NamedTuple

from sengu.experiments.simulation.logs.listener import Listener
from sengu.experiments.simulation.logs.observed_events import ENDS, collect_events, programs_of
from sengu.experiments.simulation.trials.trial import Trial
from sengu.models.base.hosts.log_lines import HOST_LOG
from sengu.models.base.log_lines import LogContext, LogLine, ProgramLog
from sengu.models.base.system import PlacedProgram
from sengu.sim.clock import to_seconds
from sengu.sim.trace import Record


class LogEntry(NamedTuple):
    """A line that a program logs.

    Attributes:
        at_s: the time since the start of the script.
        host: the host that logs it.
        process: the process, by its name in the trace; empty for the host itself.
        program: the program's message table.
        line: the pattern in that table.
        values: the values of its fields.
        is_master: whether this host's server is the master at ``at_s``.
    """

    at_s: float
    host: str
    process: str
    program: ProgramLog
    line: LogLine
    values: Mapping[str, str]
    is_master: bool


Span = tuple[float, float]

MASTER: Final = ("primary", "master")


Story = Literal["refused", "slow", "full"]
"""The reason why a process is down or stalled: invalid configuration, a slow disk, or a full disk.
"""

Stories = Mapping[str, Story]


def build_log_entries(
    trial: Trial, listener: Listener, stories: Stories = MappingProxyType({})
) -> list[LogEntry]:
    """Return the log lines in order; ``stories`` gives the reasons why some processes fail."""
    events = collect_events(trial, listener)
    return list(_EntryWriter(trial).lines(events, stories))


def find_silent_periods(
    trial: Trial, entries: Iterable[LogEntry], until_s: float
) -> dict[str, list[Span]]:
    """Return the periods in which each process or host logs nothing because it is down or hung."""
    since: dict[str, float] = {}
    periods: dict[str, list[Span]] = defaultdict(list)
    boots = [(entry.host, entry.at_s) for entry in entries if entry.line.event == "boots"]

    for record in trial.world.trace.records:
        at_s = to_seconds(record.time_ns - trial.start_ns)
        entity = record.entity.removeprefix("host/")
        if record.event in (*ENDS, "hung", "down", "paused"):
            since.setdefault(entity, at_s)
        elif record.event in ("started", "resumed", "up") and entity in since:
            later_boots_s = (boot_s for host, boot_s in boots if host == entity and boot_s >= at_s)
            end_s = min(later_boots_s, default=at_s)
            periods[entity].append((since.pop(entity), end_s))

    for entity, at_s in since.items():
        periods[entity].append((at_s, until_s))
    return periods


class _EntryWriter:
    def __init__(self, trial: Trial) -> None:
        self._programs = programs_of(trial)

        hosts = trial.world.service.design.hosts
        self._addresses: dict[str, str] = {}
        for number, (host, spec) in enumerate(sorted(hosts.items()), start=11):
            address = str(spec.address or f"10.0.0.{number}")
            self._addresses[host] = address.partition("/")[0]

        self._leaders = {
            name: store.first_master.process.host.name for name, store in trial.world.stores.items()
        }

    def _address_of(self, host: str) -> str:
        return self._addresses.get(host, "10.0.0.9")

    def lines(self, records: Iterable[Record], stories: Stories) -> Iterator[LogEntry]:
        """Yield the log lines for these events."""
        for record in records:
            program = self._programs.get(record.entity)
            host = record.entity.rpartition("@" if program else "/")[2]
            if host not in self._addresses:
                continue

            fields = {name: _extract_host(str(value)) for name, value in record.fields}
            if record.event == "role" and fields["role"] in MASTER and program:
                self._leaders[program.group] = host

            if record.event.startswith(("unit ", "host ")):
                log = HOST_LOG
            elif program is not None and program.system.log is not None:
                log = program.system.log
            else:
                continue

            story = stories.get(record.entity)
            if story == "refused" and record.event == "unit stopped":
                yield from self._start_failure_entries(record, program, host)
            if story == "full" and record.event == "hung":
                yield from self._build_entries(
                    log, "waits-for-space", record, program, host, fields
                )
            if story == "slow" and record.event == "resumed":
                yield from self._build_entries(
                    log, "slow-disk", record, program, host, {"took": "9s"}
                )

            pairs = [f"{name}={value}" for name, value in record.fields]
            event_text = " ".join([record.event, *pairs])
            yield from self._build_entries(log, event_text, record, program, host, fields)

    def _start_failure_entries(
        self, record: Record, program: PlacedProgram | None, host: str
    ) -> Iterator[LogEntry]:
        if program is not None and program.system.log is not None:
            log = program.system.log
            yield from self._build_entries(log, "refuses-file", record, program, host, {})
            yield from self._build_entries(HOST_LOG, "unit refused", record, program, host, {})

    def _build_entries(
        self,
        log: ProgramLog,
        event_text: str,
        record: Record,
        program: PlacedProgram | None,
        host: str,
        event_fields: Mapping[str, str],
    ) -> Iterator[LogEntry]:
        lines = log.lines_at(event_text)
        if not lines:
            return

        group = program.group if program else ""
        leader = self._leaders.get(group, "")
        context = LogContext(host, group, leader, self._address_of)
        fields = {"event": record.event, **event_fields}

        values = {
            "name": host,
            "address": self._address_of(host),
            "pid": "1407",
            "leader": leader,
            "left": "1",
            "unit": unit_of(program) if program else "",
            **fields,
            **log.values(fields, context),
        }

        for line in lines:
            yield LogEntry(
                at_s=to_seconds(record.time_ns),
                host=host,
                process=record.entity,
                program=log,
                line=line,
                values=values,
                is_master=leader == host,
            )


def _extract_host(value: str) -> str:
    """Return the host part of a process name, or a proxy's ``backend/server`` unchanged."""
    return value if "/" in value else value.rpartition("@")[2]


def unit_of(program: PlacedProgram) -> str:
    """Return the name of a program's systemd unit."""
    return f"{program.system.unit or program.process}.service"
