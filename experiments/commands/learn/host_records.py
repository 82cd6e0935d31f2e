"""Read host crashes and reboots from ``last -x``, ``journalctl --list-boots`` and Prometheus.

Sources: ``process_wtmp_file`` in util-linux ``login-utils/last.c`` (a boot without a preceding
shutdown follows a crash); ``show_log_ids`` in systemd ``src/journal/journalctl-misc.c``; and "Range
queries" in the documentation of Prometheus' HTTP API.
"""

import re
from collections.abc import Collection, Iterator, Mapping, Sequence
from datetime import UTC, datetime, timedelta
from itertools import pairwise
from typing import Any, Final, NamedTuple

import numpy as np
from numpy.typing import NDArray

from sengu.experiments.commands.learn.dates import read_date
from sengu.experiments.commands.learn.outage import ObservedSpan, Outage, Records
from sengu.experiments.spec.errors import SpecError

Floats = NDArray[np.float64]

REBOOT: Final = "reboot"
"""The description of a host's downtime that may or may not have been planned."""

CRASH: Final = "host crash"

_WTMP_START: Final = re.compile(r"^\S+ begins (.+)$", re.MULTILINE)
_BOOT: Final = re.compile(r"^(reboot|shutdown|runlevel)\s+(?:system |\(to lvl)", re.MULTILINE)
_STAMP: Final = re.compile(
    r"\d{4}-\d\d-\d\dT[\d:+-]+|(?:Mon|Tue|Wed|Thu|Fri|Sat|Sun) [A-Z][a-z]{2} [ \d]\d [\d:]{5}"
    r"(?::\d\d \d{4})?"
)
_BOOT_LIST_ROW: Final = re.compile(r"^\s*-?\d+\s+[0-9a-f]{32}\s+(.+)$", re.MULTILINE)
_ENTRY: Final = re.compile(r"\d{4}-\d\d-\d\d \d\d:\d\d:\d\d(?: [A-Z]{3,4})?")

_MIN_HOSTS_FOR_BLIND_SPOT: Final = 3
"""If at least this many hosts are down at once and none is up, Prometheus itself is assumed to be
isolated.
"""


def is_last_output(text: str) -> bool:
    """Return whether the text is the output of ``last``."""
    return _WTMP_START.search(text) is not None and _BOOT.search(text) is not None


def is_boot_list(text: str) -> bool:
    """Return whether the text is the output of ``journalctl --list-boots``."""
    return _BOOT_LIST_ROW.search(text) is not None


def read_last(text: str, file: str, hostname: str) -> Records:
    """Read the crashes of a host from ``last -x``, in any of its time formats."""
    begins = _WTMP_START.search(text)
    since = previous = read_date(begins[1]) if begins else datetime.min
    lines = [
        (number, line) for number, line in enumerate(text.splitlines(), 1) if _BOOT.match(line)
    ]
    events = []
    for number, line in reversed(lines):
        stamp = _STAMP.search(line)
        if stamp is None:
            raise SpecError(file, number, 1, "cannot read the date; run LC_ALL=C last -x -F")
        previous = _parse_stamp(stamp[0], previous)
        events.append((line.split()[0], previous, number))
    # Only -x lists shutdowns; without them, every boot would look like a crash.
    extended = any(kind != "reboot" for kind, _, _ in events)
    description = CRASH if extended else REBOOT
    crashes, stopped = [], True
    for kind, time, number in events:
        if kind == "reboot":
            if not stopped:
                crashes.append(Outage(time, None, description, hostname, f"{file}:{number}"))
            stopped = False
        elif kind == "shutdown":
            stopped = True
    running = any("still running" in line for _, line in lines)
    return Records(tuple(crashes), {hostname: ObservedSpan(since, None if running else previous)})


def _parse_stamp(stamp: str, previous: datetime) -> datetime:
    """Parse the time of a line; the short format's year is inferred from the line before."""
    if stamp[:4].isdigit() or stamp[-4:].isdigit():
        return read_date(stamp)
    for year in range(previous.year, previous.year + 8):
        parsed = read_date(f"{stamp[4:]} {year}") if _matches_weekday(stamp, year) else datetime.min
        if parsed >= previous.replace(second=0):
            return parsed
    return previous


def _matches_weekday(stamp: str, year: int) -> bool:
    """Return whether the timestamp's date falls on its weekday in this year."""
    try:
        return read_date(f"{stamp[4:]} {year}").strftime("%a") == stamp[:3]
    except ValueError:
        return False  # 29 February of another year.


def read_boots(text: str, file: str, hostname: str) -> Records:
    """Read a host's downtimes from the table of ``journalctl --list-boots``."""
    spans = []
    for line in _BOOT_LIST_ROW.findall(text):
        entries = [read_date(entry) for entry in _ENTRY.findall(line)]
        if len(entries) == 2:
            spans.append((entries[0], entries[1]))
    return _find_gaps(spans, file, hostname)


def is_boot_list_json(items: Sequence[Mapping[str, Any]]) -> bool:
    """Return whether the objects are the output of ``journalctl --list-boots -o json``."""
    return all({"boot_id", "first_entry", "last_entry"} <= item.keys() for item in items)


def read_boots_json(items: Sequence[Mapping[str, Any]], file: str, hostname: str) -> Records:
    """Read a host's downtimes from ``journalctl --list-boots -o json``.

    The timestamps are Unix times in microseconds.
    """
    ends = ("first_entry", "last_entry")
    spans = [tuple(_from_unix_time(float(item[end]) / 1e6) for end in ends) for item in items]
    return _find_gaps([(first, last) for first, last in spans], file, hostname)


def _find_gaps(spans: Sequence[tuple[datetime, datetime]], file: str, hostname: str) -> Records:
    """Return the gaps between the last entry of each boot and the first entry of the next boot."""
    spans = sorted(spans)
    gaps = tuple(
        Outage(last, max(first, last), REBOOT, hostname, file)
        for (_, last), (first, _) in pairwise(spans)
    )
    return Records(gaps, {hostname: ObservedSpan(spans[0][0], spans[-1][1])} if spans else {})


def read_prometheus(response: Mapping[str, Any], file: str) -> Records:
    """Read hosts' downtimes from a range query of ``up``: /api/v1/query_range?query=up."""
    data = response.get("data")
    if not isinstance(data, Mapping) or data.get("resultType") != "matrix":
        message = (
            f"Prometheus returned {response.get('error') or 'no range'}; use /api/v1/query_range"
        )
        raise SpecError(file, 0, 0, message)
    if any("alertname" in series.get("metric", {}) for series in data["result"]):
        raise SpecError(file, 0, 0, "the response contains alerts; query Prometheus for up instead")
    hosts = _group_samples(data["result"])
    if not hosts:
        raise SpecError(file, 0, 0, "the response contains no hosts; query Prometheus for up")
    blind_spots_s = _find_total_scrape_failures(hosts.values())
    outages = [*_find_downtimes(host, hosts[host], blind_spots_s, file) for host in sorted(hosts)]
    spans = {
        host: ObservedSpan(
            _from_unix_time(samples.times_s[0]), _from_unix_time(samples.times_s[-1])
        )
        for host, samples in hosts.items()
    }
    notes: tuple[str, ...] = ()
    if blind_spots_s.size:
        first = _from_unix_time(blind_spots_s[0])
        notes = (f"at {first:%Y-%m-%d %H:%M} Prometheus reached no host; not counted as crashes",)
    return Records(tuple(outages), spans, notes)


class _Samples(NamedTuple):
    """The scrapes of a host: Unix times in seconds, and whether any exporter was up."""

    times_s: Floats
    up: NDArray[np.bool_]


def _group_samples(result: Sequence[Mapping[str, Any]]) -> dict[str, _Samples]:
    """Group the samples by host; exporters on the same host are combined."""
    parts: dict[str, list[Floats]] = {}
    for series in result:
        labels = series.get("metric", {})
        host = re.sub(r":\d+$", "", str(labels.get("instance") or labels.get("job") or "host"))
        if values := series.get("values"):
            parts.setdefault(host, []).append(np.array(values, dtype=np.float64))
    samples = {}
    for host, arrays in parts.items():
        times_s, values = np.concatenate(arrays).T
        unique_s, indices = np.unique(times_s, return_inverse=True)
        up = np.bincount(indices, weights=values >= 0.5) > 0
        samples[host] = _Samples(unique_s, up)
    return samples


def _find_total_scrape_failures(hosts: Collection[_Samples]) -> Floats:
    """Return the times at which several hosts were scraped and none answered."""
    down = np.concatenate([samples.times_s[~samples.up] for samples in hosts])
    times_s, down_counts = np.unique(down, return_counts=True)
    scraped = np.zeros(times_s.size, dtype=np.int64)
    for samples in hosts:
        scraped += np.isin(times_s, samples.times_s)
    blind_spots_s: Floats = times_s[
        (down_counts == scraped) & (scraped >= _MIN_HOSTS_FOR_BLIND_SPOT)
    ]
    return blind_spots_s


def _find_downtimes(
    host: str, samples: _Samples, blind_spots_s: Floats, file: str
) -> Iterator[Outage]:
    is_valid = ~np.isin(samples.times_s, blind_spots_s)
    times_s, up = samples.times_s[is_valid], samples.up[is_valid]
    up_indices = np.flatnonzero(up)
    for index in np.flatnonzero(~up & np.concatenate(([True], up[:-1]))):
        recovery = up_indices[np.searchsorted(up_indices, index) :][:1]
        end = _from_unix_time(times_s[recovery[0]]) if recovery.size else None
        yield Outage(_from_unix_time(times_s[index]), end, CRASH, host, file)


def _from_unix_time(seconds: float) -> datetime:
    return datetime(1970, 1, 1, tzinfo=UTC).replace(tzinfo=None) + timedelta(seconds=float(seconds))
