"""Infer the time zone of log files whose timestamps have none."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Final

from sengu.experiments.commands.explain.log_events import merge_spans
from sengu.experiments.commands.explain.log_scanner import ScanResult

_STEP_S: Final = 1800.0
_MAX_OFFSET_S: Final = 14 * 3600.0
"""Time zones are multiples of half an hour, and at most 14 hours from UTC."""

_SAME_INCIDENT_S: Final = 600.0
_SAME_MINUTE_S: Final = 60.0
_MAX_INCIDENTS: Final = 5
"""Heuristic: a file with more incidents than this would match other files by chance."""


def infer_zones(files: Sequence[ScanResult]) -> dict[ScanResult, float]:
    """Return each file's UTC offset in seconds, for the timestamps that have no zone.

    The sources of evidence, best first, are:

    1. The host's syslog.
    2. Other lines of the same file.
    3. Problems that files with a zone show at the same minute of another hour.
    4. The other files of the same host, or else of all hosts.
    """
    zone_by_host = {host: zone_s for file in files for host, zone_s in file.syslog_zones.items()}
    anchors = [file for file in files if file.known_zone and file.problem_times]
    anchors = anchors or [file for file in files if file.errors]
    problem_times = _find_burst_starts(
        [at_s for file in anchors for at_s in file.problem_times], _SAME_MINUTE_S
    )
    offsets = {
        file: zone_by_host.get(file.host)
        or file.zone_s
        or _infer_zone_from_problems(file, problem_times)
        for file in files
        if not file.known_zone
    }
    zones = dict.fromkeys(files, 0.0)
    for file, zone_s in offsets.items():
        resolved = {other: other_s for other, other_s in offsets.items() if other_s is not None}
        likely = {resolved[other] for other in resolved if other.host == file.host} or {
            *resolved.values()
        }
        if zone_s is None:
            zone_s = likely.pop() if len(likely) == 1 else _infer_zone_from_last_line(file, files)  # noqa: PLW2901
        zones[file] = zone_s
    return zones


def _find_burst_starts(times: Sequence[float], gap_s: float) -> list[float]:
    return [start_s for start_s, _ in merge_spans(((at_s, at_s) for at_s in times), gap_s)]


def _infer_zone_from_problems(file: ScanResult, problem_times: Sequence[float]) -> float | None:
    starts = _find_burst_starts(file.problem_times, _SAME_INCIDENT_S)
    offsets = sorted(
        (start_s - anchor_s for start_s in starts for anchor_s in problem_times), key=abs
    )
    for offset_s in offsets if len(starts) <= _MAX_INCIDENTS else ():
        zone_s = round(offset_s / _STEP_S) * _STEP_S
        allowed_s = _SAME_MINUTE_S if zone_s else _SAME_INCIDENT_S
        if abs(offset_s - zone_s) < allowed_s and abs(zone_s) <= _MAX_OFFSET_S:
            return zone_s
    return None


def _infer_zone_from_last_line(file: ScanResult, files: Sequence[ScanResult]) -> float:
    """Choose UTC or the other files' zone, assuming that all logs end at about the same time."""
    explicit_zones = {other.zone_s for other in files if other.zone_s and other.known_zone}
    if len(explicit_zones) != 1:
        return 0.0
    later_s = file.last_s - max(other.last_s for other in files if other.known_zone)
    return min(0.0, *explicit_zones, key=lambda zone_s: abs(later_s - zone_s))
