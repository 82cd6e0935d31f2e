"""Extend the trace of a trial with what peers notice and what systemd does.

Times count from the start of the script.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any, Final

from sengu.experiments.simulation.logs.listener import Listener
from sengu.experiments.simulation.trials.trial import Trial
from sengu.models.base.log_lines import Notice
from sengu.models.base.system import PlacedProgram
from sengu.sim.clock import NS_PER_S, from_seconds
from sengu.sim.trace import Record

ASKED_NS: Final = from_seconds(6)
"""Patroni asks the others before it takes the leader's key, each for up to 2 s."""

HUNG_TASK_NS: Final = from_seconds(120)
"""``kernel.hung_task_timeout_secs`` by default."""

LATE_NS: Final = from_seconds(1)
"""From here on etcd calls an fsync slow (``warnSyncDuration`` of ``wal.go``)."""

ENDS: Final = frozenset({"killed", "lost", "stopped", "exited", "crashed"})
"""What the trace says of a process that is no more."""

Programs = Mapping[str, PlacedProgram]


def programs_of(trial: Trial) -> Programs:
    """The programs of a trial by the names of their processes."""
    design = trial.world.service.design
    return {f"{program.process}@{program.host}": program for program in design.programs()}


def collect_events(trial: Trial, listener: Listener) -> list[Record]:
    """Return all events that programs noticed since the start of the fault script, in order."""
    listener.close()
    programs, start_ns = programs_of(trial), trial.start_ns
    trace = [
        record._replace(time_ns=record.time_ns - start_ns)
        for record in trial.world.trace.records
        if record.time_ns >= start_ns
    ]
    found = [
        *_at_first(trial, programs),
        *trace,
        *_units(trial, trace),
        *_hosts(trial, trace),
        *_servers(trace, programs),
        *_voters(trace, programs),
        *_candidates(trace, programs),
        *_proxies(trial, trace),
        *_notices(trial, listener),
        *_slow_disks(trial, programs),
    ]
    return sorted(found, key=lambda record: record.time_ns)


def _told(at_ns: int, who: str, event: str, **words: Any) -> Record:
    return Record(at_ns, who, event, tuple(words.items()))


def _at_first(trial: Trial, programs: Programs) -> Iterator[Record]:
    """What Patroni says while all is well."""
    masters = {name: of.first_master.process.host.name for name, of in trial.world.stores.items()}
    for process, program in programs.items():
        if program.system.name == "patroni":
            role = (
                "the leader with the lock"
                if masters[program.group] == program.host
                else "a secondary"
            )
            yield _told(0, process, f"no action. I am {role}")


def _units(trial: Trial, trace: Iterable[Record]) -> Iterator[Record]:
    """What systemd says of the programs that it starts itself."""
    ended: dict[str, str] = {}
    for record in trace:
        process = trial.world.processes.get(record.entity)
        if process is None or process.boot is None:
            continue
        if record.event in ("killed", "stopped", "start-limit-hit"):
            yield _told(record.time_ns, record.entity, f"unit {record.event}")
        if record.event == "started":
            if ended.get(record.entity) == "killed" and process.supervisor is not None:
                yield _told(record.time_ns, record.entity, "unit started-again")
            yield _told(record.time_ns, record.entity, "unit started")
        if record.event in ENDS:
            ended[record.entity] = record.event


def _hosts(trial: Trial, trace: Sequence[Record]) -> Iterator[Record]:
    """What a host says when it goes down in order, and when it boots."""
    ordered = {
        command.target: "reboots" if command.kind == "reboot" else "powers-off"
        for command in trial.config.faults
        if command.kind in ("reboot", "shutdown")
    }
    for at, record in enumerate(trace):
        host = record.entity.removeprefix("host/")
        if record.event == "down" and host in ordered and record.entity != host:
            yield _told(record.time_ns - 1, record.entity, f"host {ordered[host]}")
        if record.event == "up" and record.entity != host:
            starts = (
                next_.time_ns
                for next_ in trace[at:]
                if next_.event == "started" and next_.entity.endswith(f"@{host}")
            )
            yield _told(next(starts, record.time_ns + NS_PER_S) - 1, record.entity, "host boots")


def _servers(trace: Sequence[Record], programs: Programs) -> Iterator[Record]:
    """What a server says that opens for clients, is promoted, or has to recover."""
    roles: dict[str, object] = {}
    ended: dict[str, str] = {}
    opened: dict[str, int] = {}
    for record in trace:
        program = programs.get(record.entity)
        if program is None or not program.system.stores_data:
            continue
        if record.event in ENDS:
            ended[record.entity] = record.event
        if record.event == "started":
            opened[record.entity] = record.time_ns
            if ended.get(record.entity) in ("killed", "lost", "crashed"):
                yield _told(record.time_ns, record.entity, "recovers")
        if record.event == "ready-for-connections":
            opened[record.entity] = record.time_ns
            now = (
                dict(next_.fields)["role"]
                for next_ in trace
                if next_.time_ns == record.time_ns
                and next_.entity == record.entity
                and next_.event == "role"
            )
            roles[record.entity] = next(now, roles.get(record.entity, "primary"))
            is_primary = roles[record.entity] in ("primary", "master")
            yield _told(record.time_ns, record.entity, "writable" if is_primary else "readable")
        if record.event == "role":
            roles[record.entity] = role = dict(record.fields)["role"]
            if role in ("primary", "master") and opened.get(record.entity) != record.time_ns:
                yield _told(record.time_ns, record.entity, "promoted")
                yield _told(record.time_ns, record.entity, "writable")


def _voters(trace: Iterable[Record], programs: Programs) -> Iterator[Record]:
    """What the other members say when one is elected."""
    away: set[str] = set()
    for record in trace:
        if record.event in ENDS or record.event == "hung":
            away.add(record.entity)
        if record.event in ("started", "resumed"):
            away.discard(record.entity)
        if record.event in ("became-leader", "leader-elected") and record.entity in programs:
            mine = programs[record.entity]
            for process, other in programs.items():
                if other.system is mine.system and process != record.entity and process not in away:
                    event = "asked" if record.event == "became-leader" else record.event
                    yield _told(
                        record.time_ns, process, event, member=mine.host, **dict(record.fields)
                    )


def _candidates(trace: Sequence[Record], programs: Programs) -> Iterator[Record]:
    """Whom each Patroni asks before it takes the leader's key, or leaves it to another."""
    members = {
        name: program for name, program in programs.items() if program.system.name == "patroni"
    }
    for at, record in enumerate(trace):
        expired = (
            record.event == "lease-expired" and "leader" in str(dict(record.fields)["keys"]).split()
        )
        if not expired and record.event != "released-lock":
            continue
        until_ns = record.time_ns + ASKED_NS
        asking = {
            next_.entity: next_.time_ns
            for next_ in reversed(trace[at + 1 :])
            if next_.time_ns <= until_ns
            and next_.entity in members
            and next_.entity != record.entity
        }
        for process, decides_ns in asking.items():
            for other, place in members.items():
                if other in asking and other != process:
                    yield _told(record.time_ns, process, "asks", member=place.host)
                elif other not in asking and record.event != "released-lock":
                    asked_ns = max(record.time_ns, decides_ns - NS_PER_S // 20)
                    yield _told(asked_ns, process, "asks-in-vain", member=place.host)


def _proxies(trial: Trial, trace: Iterable[Record]) -> Iterator[Record]:
    """When a HAProxy has no server left in a section."""
    masters = {of.first_master.address for of in trial.world.stores.values()}
    up: dict[tuple[str, str], set[str]] = {}
    for record in trace:
        if record.event not in ("UP", "DOWN") or "server" not in dict(record.fields):
            continue
        section, _, server = str(dict(record.fields)["server"]).partition("/")
        left = up.setdefault((record.entity, section), {*masters})
        (left.add if record.event == "UP" else left.discard)(server)
        if not left:
            yield _told(record.time_ns, record.entity, "no-server", server=f"{section}/{server}")


def _notices(trial: Trial, listener: Listener) -> Iterator[Record]:
    """What programs say that have been aware of something for a while, and when it is over."""
    lasted: dict[tuple[str, str], list[tuple[Notice, int, int]]] = defaultdict(list)
    for process, notices, start_ns, end_ns in listener.aware:
        for notice in notices:
            spans = lasted[process, notice.told]
            # A peer that refused, and is silent now, has not been back.
            goes_on = spans and spans[-1][2] == start_ns
            spans.append((*spans.pop()[:2], end_ns) if goes_on else (notice, start_ns, end_ns))
    for (process, _), spans in lasted.items():
        for notice, start_ns, end_ns in spans:
            at_ns = start_ns + from_seconds(notice.after_s)
            if trial.start_ns < at_ns < end_ns:
                yield _worded(at_ns - trial.start_ns, process, notice.told)
                if notice.ends and end_ns < trial.end_ns:
                    yield _worded(end_ns - trial.start_ns, process, notice.ends)


def _worded(at_ns: int, who: str, told: str) -> Record:
    event, *words = told.split()
    return _told(at_ns, who, event, **dict(one.split("=", 1) for one in words))


def _slow_disks(trial: Trial, programs: Programs) -> Iterator[Record]:
    """What etcd and the kernel say of an fsync that takes long."""
    for fault in trial.config.faults:
        lasts_ns = fault.lasts_ns or trial.end_ns - trial.start_ns - fault.at_ns
        stall_ns = lasts_ns if fault.kind == "disk-stall" else fault.options.added_fsync_ns or 0
        if stall_ns < LATE_NS:
            continue
        every_ns, ends_ns = max(stall_ns, 10 * NS_PER_S), fault.at_ns + lasts_ns
        for process, program in programs.items():
            if program.host == fault.target and program.system.name == "etcd":
                for at_ns in range(fault.at_ns + stall_ns, ends_ns + 1, every_ns):
                    yield _told(at_ns, process, "slow-disk", took=f"{stall_ns / NS_PER_S:g}s")
        if stall_ns >= HUNG_TASK_NS:
            at_ns = fault.at_ns + HUNG_TASK_NS
            yield _told(at_ns, f"host/{fault.target}", "host blocks", task="jbd2/sda1-8:214")
