"""Routine log lines that running hosts and programs write, regardless of any outage."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import Final, NamedTuple
from zlib import crc32

Span = tuple[float, float]


class BackgroundLine(NamedTuple):
    """A routine log line: its time since the start of the script, its writer and its text."""

    at_s: float
    tag: str
    pid: int
    text: str


_CRON: Final = "(root) CMD (command -v debian-sa1 > /dev/null && debian-sa1 1 1)"
_ABORTED: Final = (
    "Aborted connection 812 to db: 'shop' user: 'shop' host: '10.0.0.31' (Got an error reading "
    "communication packets)"
)
_HOURLY: Final = "(root) CMD (   cd / && run-parts --report /etc/cron.hourly)"

HOST: Final[tuple[tuple[float, str, int, str], ...]] = (
    (600.0, "CRON", 0, _CRON),
    (3600.0, "CRON", 0, _HOURLY),
    (
        1700.0, "sshd", 0,
        "error: kex_exchange_identification: read: Connection reset by peer",
    ),
    (2900.0, "sshd", 0, "Accepted publickey for ops from 198.51.100.7 port 51022 ssh2"),
    # A login starts a per-user systemd manager.
    (2900.0, "systemd", 4711, "Startup finished in 62ms."),
)  # fmt: skip
"""The routine lines of a host: interval in seconds, tag, PID (0 if it varies) and text."""

SERVERS: Final[Mapping[str, tuple[tuple[float, str], ...]]] = {
    "postgresql": (
        (300.0, "checkpoint starting: time"),
        (1100.0, "could not receive data from client: Connection reset by peer"),
    ),
    "mysql": ((700.0, _ABORTED),),
    "galera": ((700.0, _ABORTED), (900.0, "WSREP: Deleted page ./gcache.page.000012")),
    "redis": (
        (300.0, "100 changes in 300 seconds. Saving..."),
        (300.0, "Background saving terminated with success"),
    ),
}
"""The routine lines of each kind of server: interval in seconds, and text."""

APPLICATION: Final[tuple[tuple[float, str, str], ...]] = (
    (5.0, "INFO", "100 orders saved, slowest 23 ms"),
    (130.0, "WARNING", "card declined for order 9530938"),
    (900.0, "ERROR", "no mail sent: Connection refused"),
)
"""The routine lines of an application: interval in seconds, level and text."""


def periodic_times(
    every_s: float, name: str, span: Span, downtimes: Sequence[Span]
) -> Iterator[float]:
    """Yield periodic times within ``span``, skipping ``downtimes``; ``name`` sets the phase."""
    first_s, last_s = span
    at_s = first_s + every_s * (crc32(name.encode()) % 1000) / 1000
    while at_s < last_s:
        if not any(start_s <= at_s < end_s for start_s, end_s in downtimes):
            yield at_s
        at_s += every_s


def host_lines(host: str, span: Span, downtimes: Sequence[Span]) -> Iterator[BackgroundLine]:
    """Yield the background lines of a host itself."""
    for every_s, tag, pid, text in HOST:
        for at_s in periodic_times(every_s, f"{host}{tag}{every_s}", span, downtimes):
            yield BackgroundLine(at_s, tag, pid or 1000 + int(abs(at_s)) % 9000, text)
