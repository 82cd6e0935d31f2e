"""Format log lines for a program's own file, syslog, the journal, Docker or Kubernetes."""

from __future__ import annotations

import re
from datetime import datetime, timedelta
from typing import Final, Literal, NamedTuple
from uuid import NAMESPACE_DNS, uuid5

from sengu.experiments.simulation.logs.entries import LogEntry
from sengu.models.base.hosts.log_lines import HOST_LOG, KERNEL

Form = Literal["syslog", "journal", "docker", "kubectl", "cri"]

FORMS: Final[tuple[Form, ...]] = ("syslog", "journal", "docker", "kubectl", "cri")

_FIELD: Final = re.compile(r" ([\w-]+)=(\S+)")


class Zone(NamedTuple):
    """The time zone of a host: hours ahead of UTC, and PostgreSQL's abbreviation."""

    utc_offset_h: float = 0.0
    name: str = " UTC"


class LogRecord(NamedTuple):
    """A log line: its time, host, writer (``pid`` 0 is the kernel) and text.

    ``file`` is the program's own log file, if it has one. ``has_timestamp`` is true if the text
    starts with its own timestamp. ``service`` is the container, and is empty for the host itself.
    """

    at: datetime
    host: str
    tag: str
    pid: int
    text: str
    file: str = ""
    has_timestamp: bool = False
    service: str = ""


def format_line(entry: LogEntry, at: datetime, zone: Zone) -> LogRecord:
    """Format a log entry as its program would write it; ``at`` is UTC."""
    log = entry.program
    line = entry.line
    local = at + timedelta(hours=zone.utc_offset_h)
    milliseconds = f"{at.microsecond // 1000:03d}"
    pid = 300 + sum(map(ord, entry.process)) % 900

    earlier = f"{local - timedelta(seconds=40):%Y-%m-%d %H:%M:%S}{zone.name}"
    text = line.text({**entry.values, "then": earlier})
    if log.ends:  # JSON: split the fields off the message
        text = _FIELD.sub(r'","\1":"\2', text)

    head = log.begins.format(
        at=at if "Z" in log.begins else local,
        ms=milliseconds,
        pid=pid,
        zone=zone.name,
        role="M" if entry.is_master else "S",
        level=line.level or log.level,
    )

    tag = log.tags[0] if log.tags else log.name
    service = log.name.replace("_", "-")
    if log is HOST_LOG:
        service = ""
        is_kernel = line.level == KERNEL
        tag = KERNEL if is_kernel else "systemd"
        pid = 0 if is_kernel else 1

    return LogRecord(
        at=at,
        host=entry.host,
        tag=tag,
        pid=pid,
        text=head + text + log.ends,
        file=log.file,
        has_timestamp=bool(head),
        service=service,
    )


def format_syslog(record: LogRecord, zone: Zone, *, traditional: bool = False) -> str:
    """Format a line as rsyslog does. With ``traditional``, use local time and omit the year."""
    local = record.at + timedelta(hours=zone.utc_offset_h)
    if traditional:
        stamp = f"{local:%b} {local.day:2d} {local:%H:%M:%S}"
    else:
        offset_minutes = round(zone.utc_offset_h * 60)
        sign = "-" if offset_minutes < 0 else "+"
        hours, minutes = divmod(abs(offset_minutes), 60)
        stamp = f"{local:%Y-%m-%dT%H:%M:%S.%f}{sign}{hours:02d}:{minutes:02d}"

    pid = f"[{record.pid}]" if record.pid else ""
    return f"{stamp} {record.host} {record.tag}{pid}: {record.text}"


def format_journal(record: LogRecord) -> str:
    """Format an entry as ``journalctl -o export`` does."""
    fields = {
        "__REALTIME_TIMESTAMP": str(round(record.at.timestamp() * 1e6)),
        "_HOSTNAME": record.host,
        "SYSLOG_IDENTIFIER": record.tag,
        "_PID": str(record.pid),
        "MESSAGE": record.text,
    }
    return "".join(f"{name}={value}\n" for name, value in fields.items())


def format_docker(record: LogRecord, width: int) -> str:
    """Format a line as ``docker compose logs --timestamps`` does."""
    container = f"{record.service}-{record.host}-1"
    return f"{container:{width}} | {_collector_timestamp(record)} {record.text}"


def format_kubectl(record: LogRecord) -> str:
    """Format a line as ``kubectl logs --prefix --timestamps`` does; each host is a pod."""
    return f"[pod/{record.host}/{record.service}] {_collector_timestamp(record)} {record.text}"


def format_cri(record: LogRecord) -> tuple[str, str]:
    """Return the path below ``/var/log`` and the line, as a container runtime writes them."""
    pod = f"default_{record.host}_{uuid5(NAMESPACE_DNS, record.host)}"
    path = f"pods/{pod}/{record.service}/0.log"
    line = f"{_collector_timestamp(record)} stdout F {record.text}"
    return path, line


def _collector_timestamp(record: LogRecord) -> str:
    return f"{record.at:%Y-%m-%dT%H:%M:%S.%f}000Z"
