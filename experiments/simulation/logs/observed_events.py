"""Extend the trace of a trial with the events that peers and systemd would log.

Times are relative to the start of the script.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any, Final, NamedTuple

from sengu.experiments.simulation.logs.listener import Listener
from sengu.experiments.simulation.trials.trial import Trial
from sengu.models.base.log_lines import Notice
from sengu.models.base.system import PlacedProgram
from sengu.sim.clock import NS_PER_S, from_seconds
from sengu.sim.trace import Record

_POLL_NS: Final = from_seconds(6)
"""Patroni polls each member for up to 2 s before it takes the leader key."""

HUNG_TASK_NS: Final = from_seconds(120)
"""The default of ``kernel.hung_task_timeout_secs``."""

_SLOW_FSYNC_NS: Final = from_seconds(1)
"""The fsync duration above which etcd logs a warning (``warnSyncDuration`` in ``wal.go``)."""

ENDS: Final = frozenset({"killed", "lost", "stopped", "exited", "crashed"})
"""The trace events that end a process."""

Programs = Mapping[str, PlacedProgram]


def programs_of(trial: Trial) -> Programs:
    """Return the programs of a trial, by process name."""
    design = trial.world.service.design
    return {f"{program.process}@{program.host}": program for program in design.programs()}


def collect_events(trial: Trial, listener: Listener) -> list[Record]:
    """Return all events that programs noticed since the start of the fault script, in order."""
    listener.close()
    programs = programs_of(trial)
    start_ns = trial.start_ns
    trace = [
        record._replace(time_ns=record.time_ns - start_ns)
        for record in trial.world.trace.records
        if record.time_ns >= start_ns
    ]

    records = [
        *_initial_roles(trial, programs),
        *trace,
        *_systemd_events(trial, trace),
        *_host_events(trial, trace),
        *_server_events(trace, programs),
        *_election_events(trace, programs),
        *_leader_race_events(trace, programs),
        *_proxy_events(trial, trace),
        *_notice_events(trial, listener),
        *_slow_disk_events(trial, programs),
    ]
    return sorted(records, key=lambda record: record.time_ns)


def _make_record(at_ns: int, entity: str, event: str, **fields: Any) -> Record:
    return Record(at_ns, entity, event, tuple(fields.items()))


def _initial_roles(trial: Trial, programs: Programs) -> Iterator[Record]:
    """Yield the routine status lines that Patroni logs before the first fault."""
    masters = {
        name: store.first_master.process.host.name for name, store in trial.world.stores.items()
    }

    for process, program in programs.items():
        if program.system.name == "patroni":
            is_leader = masters[program.group] == program.host
            role = "the leader with the lock" if is_leader else "a secondary"
            yield _make_record(0, process, f"no action. I am {role}")


def _systemd_events(trial: Trial, trace: Iterable[Record]) -> Iterator[Record]:
    """Yield systemd's messages about the programs that it manages."""
    last_end_event: dict[str, str] = {}
    for record in trace:
        process = trial.world.processes.get(record.entity)
        if process is None or process.boot is None:
            continue

        if record.event in ("killed", "stopped", "start-limit-hit"):
            yield _make_record(record.time_ns, record.entity, f"unit {record.event}")
        if record.event == "started":
            if last_end_event.get(record.entity) == "killed" and process.supervisor is not None:
                yield _make_record(record.time_ns, record.entity, "unit started-again")
            yield _make_record(record.time_ns, record.entity, "unit started")
        if record.event in ENDS:
            last_end_event[record.entity] = record.event


def _host_events(trial: Trial, trace: Sequence[Record]) -> Iterator[Record]:
    """Yield the messages of a clean shutdown and of a boot."""
    shutdown_events = {
        command.target: "reboots" if command.kind == "reboot" else "powers-off"
        for command in trial.config.faults
        if command.kind in ("reboot", "shutdown")
    }

    for index, record in enumerate(trace):
        if not record.entity.startswith("host/"):
            continue

        host = record.entity.removeprefix("host/")
        if record.event == "down" and host in shutdown_events:
            yield _make_record(record.time_ns - 1, record.entity, f"host {shutdown_events[host]}")
        if record.event == "up":
            starts = (
                later.time_ns
                for later in trace[index:]
                if later.event == "started" and later.entity.endswith(f"@{host}")
            )
            first_start_ns = next(starts, record.time_ns + NS_PER_S)
            yield _make_record(first_start_ns - 1, record.entity, "host boots")


def _server_events(trace: Sequence[Record], programs: Programs) -> Iterator[Record]:
    """Yield a server's messages about recovery, promotion and accepting connections."""
    roles: dict[str, object] = {}
    last_end_event: dict[str, str] = {}
    opened_ns: dict[str, int] = {}

    for record in trace:
        program = programs.get(record.entity)
        if program is None or not program.system.stores_data:
            continue

        if record.event in ENDS:
            last_end_event[record.entity] = record.event
        if record.event == "started":
            opened_ns[record.entity] = record.time_ns
            if last_end_event.get(record.entity) in ("killed", "lost", "crashed"):
                yield _make_record(record.time_ns, record.entity, "recovers")

        if record.event == "ready-for-connections":
            opened_ns[record.entity] = record.time_ns
            new_roles = (
                dict(later.fields)["role"]
                for later in trace
                if later.time_ns == record.time_ns
                and later.entity == record.entity
                and later.event == "role"
            )
            roles[record.entity] = next(new_roles, roles.get(record.entity, "primary"))
            is_primary = roles[record.entity] in ("primary", "master")
            event = "writable" if is_primary else "readable"
            yield _make_record(record.time_ns, record.entity, event)

        if record.event == "role":
            role = dict(record.fields)["role"]
            roles[record.entity] = role
            is_starting = opened_ns.get(record.entity) == record.time_ns
            if role in ("primary", "master") and not is_starting:
                yield _make_record(record.time_ns, record.entity, "promoted")
                yield _make_record(record.time_ns, record.entity, "writable")


def _election_events(trace: Iterable[Record], programs: Programs) -> Iterator[Record]:
    """Yield the messages that the other members of a cluster log during an election."""
    unavailable: set[str] = set()
    for record in trace:
        if record.event in ENDS or record.event == "hung":
            unavailable.add(record.entity)
        if record.event in ("started", "resumed"):
            unavailable.discard(record.entity)
        if record.event not in ("became-leader", "leader-elected") or record.entity not in programs:
            continue

        winner = programs[record.entity]
        event = "asked" if record.event == "became-leader" else record.event
        fields = dict(record.fields)
        for process, other in programs.items():
            is_peer = other.system is winner.system and process != record.entity
            if is_peer and process not in unavailable:
                yield _make_record(record.time_ns, process, event, member=winner.host, **fields)


def _leader_race_events(trace: Sequence[Record], programs: Programs) -> Iterator[Record]:
    """Yield each Patroni's polls of the other members during a leader race."""
    members = {
        name: program for name, program in programs.items() if program.system.name == "patroni"
    }

    for index, record in enumerate(trace):
        if not _frees_leader_key(record):
            continue

        # In reverse, so that the first event of each member counts as its decision.
        until_ns = record.time_ns + _POLL_NS
        candidates = {}
        for later in reversed(trace[index + 1 :]):
            is_other_member = later.entity in members and later.entity != record.entity
            if is_other_member and later.time_ns <= until_ns:
                candidates[later.entity] = later.time_ns

        for process, decision_ns in candidates.items():
            for other, member in members.items():
                if other in candidates and other != process:
                    yield _make_record(record.time_ns, process, "asks", member=member.host)
                elif other not in candidates and record.event != "released-lock":
                    poll_ns = max(record.time_ns, decision_ns - NS_PER_S // 20)
                    yield _make_record(poll_ns, process, "asks-in-vain", member=member.host)


def _frees_leader_key(record: Record) -> bool:
    if record.event == "lease-expired":
        keys = str(dict(record.fields)["keys"]).split()
        return "leader" in keys
    return record.event == "released-lock"


def _proxy_events(trial: Trial, trace: Iterable[Record]) -> Iterator[Record]:
    """Yield an event whenever a HAProxy backend loses its last server."""
    masters = {store.first_master.address for store in trial.world.stores.values()}
    # Every node of Galera accepts writes.
    for address, meter in trial.servers.items():
        for start_ns, end_ns in meter.accepting_intervals:
            if start_ns <= trial.start_ns < end_ns:
                masters.add(address)

    up: dict[tuple[str, str], set[str]] = {}
    for record in trace:
        fields = dict(record.fields)
        if record.event not in ("UP", "DOWN") or "server" not in fields:
            continue

        section, _, server = str(fields["server"]).partition("/")
        remaining = up.setdefault((record.entity, section), set(masters))
        if record.event == "UP":
            remaining.add(server)
        else:
            remaining.discard(server)

        if not remaining:
            yield _make_record(
                record.time_ns, record.entity, "no-server", server=f"{section}/{server}"
            )


class _NoticeSpan(NamedTuple):
    notice: Notice
    start_ns: int
    end_ns: int


def _notice_events(trial: Trial, listener: Listener) -> Iterator[Record]:
    """Yield the messages that programs log when a condition persists, and when it clears."""
    spans_by_notice: dict[tuple[str, str], list[_NoticeSpan]] = defaultdict(list)
    for process, notices, start_ns, end_ns in listener.notices:
        for notice in notices:
            spans = spans_by_notice[process, notice.record]
            # A peer that refused connections and now times out has not recovered in between.
            if spans and spans[-1].end_ns == start_ns:
                spans[-1] = spans[-1]._replace(end_ns=end_ns)
            else:
                spans.append(_NoticeSpan(notice, start_ns, end_ns))

    for (process, _), spans in spans_by_notice.items():
        for notice, start_ns, end_ns in spans:
            at_ns = start_ns + from_seconds(notice.after_s)
            if trial.start_ns < at_ns < end_ns:
                yield _parse_record(at_ns - trial.start_ns, process, notice.record)
                if notice.ends and end_ns < trial.end_ns:
                    yield _parse_record(end_ns - trial.start_ns, process, notice.ends)


def _parse_record(at_ns: int, entity: str, text: str) -> Record:
    event, *pairs = text.split()
    fields = dict(pair.split("=", 1) for pair in pairs)
    return _make_record(at_ns, entity, event, **fields)


def _slow_disk_events(trial: Trial, programs: Programs) -> Iterator[Record]:
    """Yield the warnings that etcd and the kernel log about a slow fsync."""
    for fault in trial.config.faults:
        remaining_ns = trial.config.until_ns - fault.at_ns
        lasts_ns = fault.lasts_ns or remaining_ns
        if fault.kind == "disk-stall":
            stall_ns = lasts_ns
        else:
            stall_ns = fault.options.added_fsync_ns or 0
        if stall_ns < _SLOW_FSYNC_NS:
            continue

        every_ns = max(stall_ns, 10 * NS_PER_S)
        ends_ns = fault.at_ns + lasts_ns
        took = f"{stall_ns / NS_PER_S:g}s"
        for process, program in programs.items():
            if program.host == fault.target and program.system.name == "etcd":
                for at_ns in range(fault.at_ns + stall_ns, ends_ns + 1, every_ns):
                    yield _make_record(at_ns, process, "slow-disk", took=took)

        if stall_ns >= HUNG_TASK_NS:
            at_ns = fault.at_ns + HUNG_TASK_NS
            yield _make_record(at_ns, f"host/{fault.target}", "host blocks", task="jbd2/sda1-8:214")
