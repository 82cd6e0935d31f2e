"""Parse a line of any log into time, host, program and message."""

from __future__ import annotations

import json
import re
from collections.abc import Mapping
from typing import Any, Final, NamedTuple

from sengu.experiments.commands.explain.timestamps import Stamp, find_timestamp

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
_COMPOSE_PREFIX: Final = re.compile(rf"{_COLOR}([\w.-]+) +\|(?: {_COLOR}|{_COLOR} |$)")
"""The prefix of `docker compose logs`."""
_POD: Final = re.compile(r"\[?pod/([\w.-]+/[\w.-]+)\]? ")
"""The prefix of `kubectl logs --prefix`: pod and container."""
_COLLECTOR: Final = re.compile(r"(?: std(?:out|err) [FP]| \{\w+=\"[^{}]*\}|\t)?\s?")
"""The prefix after a log collector's timestamp: CRI's stream, or Loki's labels."""
_NANOSECONDS: Final = re.compile(r".{19}\.\d{9}")
"""A timestamp with nanoseconds, which only log collectors write."""
_TIME_KEYS: Final = (
    "time",
    "timestamp",
    "@timestamp",
    "ts",
    "t",
    "date",
    "asctime",
    "__REALTIME_TIMESTAMP",
)
_MESSAGE_KEYS: Final = ("message", "msg", "MESSAGE", "log", "event", "line")
_LEVEL_KEYS: Final = ("error_severity", "levelname")
"""The level fields of PostgreSQL and Patroni, whose plain-text logs put the level first."""
_ERROR_KEYS: Final = (
    "exc_info",
    "exception",
    "error",
    "err",
    "stack_trace",
    "stacktrace",
    "detail",
)
_ZAP_STANDARD_KEYS: Final = {"level", "ts", "caller", "logger", "msg"}
_ETCD_CALLER: Final = re.compile(r"etcd|raft|^(?:wal|embed|mvcc|v3rpc|osutil|traceutil)/")
"""The ``caller`` field of etcd's lines; other Go programs write the same keys."""


class Line(NamedTuple):
    """A parsed log line.

    ``stamp`` is its timestamp; ``host`` and ``tag`` are empty where the line does not name them;
    ``service`` is the container that wrote it.
    """

    stamp: Stamp
    host: str
    tag: str
    text: str
    service: str = ""


def split_service(raw: str) -> tuple[str, str]:
    """Split a line into the name of its container and the rest."""
    for prefix in (_COMPOSE_PREFIX, _POD):
        if match := prefix.match(raw):
            return match[1], raw[match.end() :]
    return "", raw


def parse_line(raw: str, until_s: float) -> Line | None:
    """Parse a line; return None for one without a timestamp, such as a continuation."""
    service, raw = split_service(raw)
    if raw.startswith("{"):
        parsed = _parse_json_line(raw, until_s)
        return parsed and parsed._replace(service=service)
    stamp = find_timestamp(raw, until_s)
    if stamp is None:
        return None
    rest = raw[stamp.end :]
    syslog = (_RFC5424 if raw.startswith("<") and ">1 " in raw[:7] else _SYSLOG).match(rest)
    # A level and a logger name look like a host and a tag, but rarely come with a time zone.
    if syslog is not None and stamp.start < 8 and (stamp.yearless or stamp.zone_s is not None):
        text = syslog["text"].replace("#011", "\t")
        message = extract_message(text)
        return Line(stamp, syslog["host"], syslog["tag"], message, service)
    if stamp.yearless and (hostless := _HOSTLESS.match(rest)):
        text = extract_message(hostless["text"])
        return Line(stamp, "", hostless["tag"], text)
    text = _strip_collector_prefix(raw, stamp)
    if text.startswith("{") and (nested := _parse_json_line(text, until_s)):
        return nested._replace(stamp=stamp, service=service)
    return Line(stamp, "", "", extract_message(text), service)


def _strip_collector_prefix(raw: str, stamp: Stamp) -> str:
    """Remove the timestamp that a log collector has put before the program's own line."""
    if stamp.start == 0 and stamp.zone_s is not None:
        between = _COLLECTOR.match(raw, stamp.end)
        is_collected = between is not None and (between[0].strip() or "\t" in between[0])
        if between is not None and (is_collected or _NANOSECONDS.match(raw)):
            return raw[between.end() :]
    return raw


def extract_message(text: str) -> str:
    """Return the message of a JSON line, as etcd and Patroni write it; other text is unchanged."""
    if text.startswith("{"):
        try:
            return _format_as_text(json.loads(text), text)
        except ValueError:  # truncated
            return text
    return text


def _format_as_text(entry: Mapping[str, Any], default: str) -> str:
    """Return a JSON entry as the program would write it in plain text."""
    if isinstance(entry.get("record"), dict):  # CloudNativePG wraps PostgreSQL's lines
        entry = entry["record"]
    name = next((key for key in _MESSAGE_KEYS if key in entry), "")
    text = str(entry[name]).rstrip("\n") if name else default
    if name == "log":  # Docker keeps each line as it was written
        return extract_message(text)
    level = next((str(entry[key]) for key in _LEVEL_KEYS if key in entry), "")
    if level:
        return f"{level}:{'  ' if 'error_severity' in entry else ' '}{text}"
    if name == "msg" and "caller" in entry:  # etcd's zap format
        return text + "".join(f" {k}={v}" for k, v in entry.items() if k not in _ZAP_STANDARD_KEYS)
    return " ".join([text, *(str(entry[key]) for key in _ERROR_KEYS if entry.get(key))])


def _parse_json_line(raw: str, until_s: float) -> Line | None:
    try:
        entry: dict[str, Any] = json.loads(raw)
    except ValueError:  # truncated
        return None
    timestamp = next((str(entry[name]) for name in _TIME_KEYS if name in entry), "")
    if timestamp.isdecimal() and len(timestamp) == 16:  # microseconds, as in the systemd journal
        timestamp = f"{timestamp[:10]}.{timestamp[10:]}"
    stamp = find_timestamp(timestamp, until_s)
    if stamp is None:
        return None
    if (inner := str(entry.get("log"))).startswith("{") and (
        nested := _parse_json_line(inner, until_s)
    ):
        return nested._replace(stamp=stamp)
    text = _format_as_text(entry, raw)
    is_etcd = _ETCD_CALLER.search(str(entry.get("caller", "")))
    tag = str(entry.get("SYSLOG_IDENTIFIER", "etcd" if is_etcd else ""))
    return Line(stamp, str(entry.get("_HOSTNAME", "")), tag, text)
