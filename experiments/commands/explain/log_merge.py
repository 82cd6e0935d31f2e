"""Merge the logs of many hosts into one sequence of events on one clock."""

from __future__ import annotations

import os
from collections import defaultdict
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from functools import cached_property
from pathlib import Path
from typing import Final

from sengu.experiments.commands.explain.client_errors import ErrorRun
from sengu.experiments.commands.explain.clock_skew import Clocks, SharedEvents, compare_clocks
from sengu.experiments.commands.explain.host_names import infer_hosts_from_paths
from sengu.experiments.commands.explain.log_activity import ActivityIndex
from sengu.experiments.commands.explain.log_events import Event, LogSource
from sengu.experiments.commands.explain.log_files import UnreadableLog
from sengu.experiments.commands.explain.log_scanner import ScanResult, scan_file
from sengu.experiments.commands.explain.time_zones import infer_zones

_HALF_A_YEAR_S: Final = 183 * 86_400.0


@dataclass
class Logs:
    """The merged logs; times are corrected for zone and skew, in seconds since 1970.

    Attributes:
        events: the recognised lines of servers, in order.
        errors: the errors of applications.
        activity: when each program logged anything.
        clocks: which clocks agree, were corrected, or are uncertain.
        zones: the files whose time zone was inferred, with its offset from UTC in seconds.
        left_out: the files that were skipped, by reason.
        zoneless: whether no timestamp has a zone, so that times are used as written.
        size_bytes: the uncompressed size of the logs.
    """

    events: list[Event] = field(default_factory=list)
    errors: list[ErrorRun] = field(default_factory=list)
    activity: ActivityIndex = field(default_factory=ActivityIndex)
    clocks: Clocks = field(default_factory=Clocks)
    zones: dict[str, float] = field(default_factory=dict)
    left_out: dict[str, list[Path]] = field(default_factory=lambda: defaultdict(list))
    zoneless: bool = False
    size_bytes: int = 0

    @cached_property
    def by_host(self) -> Mapping[str, Sequence[Event]]:
        """The events of each host, in order, for every host that has a log."""
        events: dict[str, list[Event]] = {source.host: [] for source in self.activity}
        for event in self.events:
            events[event.host].append(event)
        return events

    def find_hosts_running(self, *programs: str) -> set[str]:
        """Return the hosts that have a log of one of these programs."""
        return {source.host for source in self.activity if source.program in programs}


def read_logs(paths: Sequence[Path], on_read: Callable[[Path], object] = lambda _: None) -> Logs:
    """Read log files in any order, skipping unreadable ones; ``on_read`` is called for each file.

    Raises OSError for a file that cannot be opened.
    """
    logs, files = Logs(), list[ScanResult]()
    hosts = infer_hosts_from_paths(paths)
    root = os.path.commonpath([path.absolute().parent for path in paths]) if paths else ""
    for path in paths:
        on_read(path)
        label = path.absolute().relative_to(root).as_posix()
        try:
            file = scan_file(path, label, hosts[path], path.stat().st_mtime)
        except UnreadableLog as error:
            logs.left_out[str(error)].append(path)
            continue
        logs.size_bytes += file.size_bytes
        if file.activity:
            files.append(file)
        else:
            logs.left_out["no line has a timestamp"].append(path)
    logs.zoneless = not any(file.known_zone for file in files)
    _merge(logs, _correct_years(files))
    return logs


def _correct_years(files: Sequence[ScanResult]) -> list[ScanResult]:
    """Rescan files whose timestamps lack a year if other logs contradict the assumed year."""
    newest_s = max((file.last_s for file in files if not file.yearless), default=None)
    return [
        scan_file(file.path, file.label, file.host, newest_s)
        if newest_s and file.yearless and abs(file.last_s - newest_s) > _HALF_A_YEAR_S
        else file
        for file in files
    ]


def _map_logged_host_names(files: Sequence[ScanResult]) -> dict[str, str]:
    """Map each host name that was inferred from a path to the name in that host's log lines."""
    named: dict[str, set[str]] = defaultdict(set)
    for file in files:
        named[file.host] |= file.named_hosts
    return {directory: min(names) for directory, names in named.items() if len(names) == 1}


def _merge(logs: Logs, files: Sequence[ScanResult]) -> None:
    names, zones = _map_logged_host_names(files), infer_zones(files)
    logs.zones = {file.label: zone_s for file, zone_s in zones.items() if zone_s}

    def correct(file: ScanResult, host: str, known_zone: bool) -> tuple[str, float]:
        """Return the host's final name, and the seconds to subtract from its times."""
        name = names.get(host, host) if host == file.host else host
        return name, logs.clocks.ahead_s.get(name, 0.0) + (0.0 if known_zone else zones[file])

    def lines() -> Iterator[tuple[LogSource, float]]:
        yield from ((LogSource(event.host, event.program), event.at_s) for event in logs.events)
        for file in files:
            for (source, known_zone), times in file.activity.items():
                host, ahead_s = correct(file, source.host, known_zone)
                yield from ((LogSource(host, source.program), at_s - ahead_s) for at_s in times)

    shared: dict[str, SharedEvents] = defaultdict(SharedEvents)
    for file in files:
        for clock, events in file.shared.items():
            host, ahead_s = correct(file, *clock)
            for name, times in events.times.items():
                for at_s in times:
                    shared[host].add(name, at_s - ahead_s)
    logs.clocks = compare_clocks(shared)
    for file in files:
        for event in file.events:
            host, ahead_s = correct(file, event.host, event.known_zone)
            logs.events.append(event._replace(host=host, at_s=event.at_s - ahead_s))
        for kind, runs in file.errors.items():
            host, ahead_s = correct(file, kind.host, file.known_zone)
            named = kind._replace(host=host)
            logs.errors += [
                run._replace(start_s=run.start_s - ahead_s, end_s=run.end_s - ahead_s, kind=named)
                for run in runs
            ]
    logs.events.sort(key=lambda event: (event.at_s, event.position))
    logs.activity = ActivityIndex(lines())
