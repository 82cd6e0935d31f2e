"""Parse a line of any log into time, host, program and message."""

from __future__ import annotations

import json
import re
from collections.abc import Mapping
from typing import Any, Final, NamedTuple

from sengu.experiments.commands.explain.timestamps import Stamp, stamp_in

_SYSLOG: Final = re.compile(
    r" (?!(?:TRACE|DEBUG|INFO|WARN|WARNING|ERROR|FATAL|LOG)\b)"
    r"(?P<host>[\w.:-]*\w) (?P<tag>[\w./@-]+?)(?:\[(?P<pid>\d+)\])?: (?P<text>.*)",
    re.DOTALL,
)
_HOSTLESS: Final = re.compile(r" (?P<tag>[\w./@-]+)\[\d+\]: (?P<text>.*)", re.DOTALL)
"""Syslog as `journalctl --no-hostname` writes it."""
_RFC5424: Final = re.compile(
    r" (?P<host>[\w.:-]+) (?P<tag>[\w./@-]+) (?P<pid>\S+) \S+ (?:-|\[.*?\]) ?(?P<text>.*)",
    re.DOTALL,
)
_COLOR: Final = r"(?:\x1b\[[\d;]*m)*"
COMPOSED: Final = re.compile(rf"{_COLOR}([\w.-]+) +\|(?: {_COLOR}|{_COLOR} |$)")
"""The prefix of `docker compose logs`."""
_POD: Final = re.compile(r"\[?pod/([\w.-]+/[\w.-]+)\]? ")
"""The prefix of `kubectl logs --prefix`: pod and container."""
_COLLECTOR: Final = re.compile(r"(?: std(?:out|err) [FP]| \{\w+=\"[^{}]*\}|\t)?\s?")
"""The prefix after a log collector's timestamp: CRI's stream, or Loki's labels."""
_NANOSECONDS: Final = re.compile(r".{19}\.\d{9}")
"""Only log collectors write nanoseconds."""
_TIMES: Final = (
    "time",
    "timestamp",
    "@timestamp",
    "ts",
    "t",
    "date",
    "asctime",
    "__REALTIME_TIMESTAMP",
)
_TEXTS: Final = ("message", "msg", "MESSAGE", "log", "event", "line")
_LEVELS: Final = ("error_severity", "levelname")
"""Level fields of PostgreSQL and Patroni, whose plain text has the level before the message."""
_ERRORS: Final = ("exc_info", "exception", "error", "err", "stack_trace", "stacktrace", "detail")
_NO_FIELDS: Final = {"level", "ts", "caller", "logger", "msg"}
_ETCD_CALLER: Final = re.compile(r"etcd|raft|^(?:wal|embed|mvcc|v3rpc|osutil|traceutil)/")
"""The ``caller`` field of etcd's lines; other Go programs write the same keys."""


class Line(NamedTuple):
    """A parsed log line.

    ``stamp`` has its time; ``host`` and ``tag`` are empty where the line does not name them;
    ``service`` is the container that wrote it.
    """

    stamp: Stamp
    host: str
    tag: str
    text: str
    service: str = ""


def split_service(raw: str) -> tuple[str, str]:
    """Split a line into the name of its container and the rest."""
    for prefix in (COMPOSED, _POD):
        if match := prefix.match(raw):
            return match[1], raw[match.end() :]
    return "", raw


def parse_line(raw: str, until_s: float) -> Line | None:
    """Parse a line; return None for one without a timestamp, such as a continuation."""
    service, raw = split_service(raw)
    if raw.startswith("{"):
        parsed = _from_json(raw, until_s)
        return parsed and parsed._replace(service=service)
    stamp = stamp_in(raw, until_s)
    if stamp is None:
        return None
    rest = raw[stamp.end :]
    syslog = (_RFC5424 if raw.startswith("<") and ">1 " in raw[:7] else _SYSLOG).match(rest)
    # A level and a logger name look like a host and a tag, but rarely come with a time zone.
    if syslog is not None and stamp.start < 8 and (stamp.yearless or stamp.zone_s is not None):
        text = syslog["text"].replace("#011", "\t")
        message = message_in(text)
        return Line(stamp, syslog["host"], syslog["tag"], message, service)
    if stamp.yearless and (hostless := _HOSTLESS.match(rest)):
        text = message_in(hostless["text"])
        return Line(stamp, "", hostless["tag"], text)
    text = _without_collector(raw, stamp)
    if text.startswith("{") and (nested := _from_json(text, until_s)):
        return nested._replace(stamp=stamp, service=service)
    return Line(stamp, "", "", message_in(text), service)


def _without_collector(raw: str, stamp: Stamp) -> str:
    """Remove the timestamp that a log collector has put before the program's own line."""
    if stamp.start == 0 and stamp.zone_s is not None:
        between = _COLLECTOR.match(raw, stamp.end)
        is_collected = between is not None and (between[0].strip() or "\t" in between[0])
        if between is not None and (is_collected or _NANOSECONDS.match(raw)):
            return raw[between.end() :]
    return raw


def message_in(text: str) -> str:
    """Return the message of a line that is JSON, as etcd and Patroni can write; else the text."""
    if text.startswith("{"):
        try:
            return _as_text(json.loads(text), text)
        except ValueError:  # truncated
            return text
    return text


def _as_text(entry: Mapping[str, Any], default: str) -> str:
    """Return a JSON entry as the program would write it in plain text."""
    if isinstance(entry.get("record"), dict):  # CloudNativePG wraps PostgreSQL's lines
        entry = entry["record"]
    name = next((key for key in _TEXTS if key in entry), "")
    text = str(entry[name]).rstrip("\n") if name else default
    if name == "log":  # Docker keeps each line as it was written
        return message_in(text)
    level = next((str(entry[key]) for key in _LEVELS if key in entry), "")
    if level:
        return f"{level}:{'  ' if 'error_severity' in entry else ' '}{text}"
    if name == "msg" and "caller" in entry:  # zap, as etcd has it
        return text + "".join(f" {k}={v}" for k, v in entry.items() if k not in _NO_FIELDS)
    return " ".join([text, *(str(entry[key]) for key in _ERRORS if entry.get(key))])


def _from_json(raw: str, until_s: float) -> Line | None:
    try:
        entry: dict[str, Any] = json.loads(raw)
    except ValueError:  # truncated
        return None
    timestamp = next((str(entry[name]) for name in _TIMES if name in entry), "")
    if timestamp.isdecimal() and len(timestamp) == 16:  # microseconds, as the journal has them
        timestamp = f"{timestamp[:10]}.{timestamp[10:]}"
    stamp = stamp_in(timestamp, until_s)
    if stamp is None:
        return None
    if (inner := str(entry.get("log"))).startswith("{") and (nested := _from_json(inner, until_s)):
        return nested._replace(stamp=stamp)
    text = _as_text(entry, raw)
    is_etcd = _ETCD_CALLER.search(str(entry.get("caller", "")))
    tag = str(entry.get("SYSLOG_IDENTIFIER", "etcd" if is_etcd else ""))
    return Line(stamp, str(entry.get("_HOSTNAME", "")), tag, text)
