"""Detect the format of a file of records, and read its outages."""

import json
import re
from collections.abc import Mapping
from pathlib import Path
from typing import Any, Final

from sengu.experiments.commands.learn.host_records import (
    is_boot_list,
    is_boot_list_json,
    is_last_output,
    read_boots,
    read_boots_json,
    read_last,
    read_prometheus,
)
from sengu.experiments.commands.learn.outage import Records
from sengu.experiments.commands.learn.outage_tables import ParseOptions, read_csv, read_rows
from sengu.experiments.spec.contents import read_bytes
from sengu.experiments.spec.errors import SpecError
from sengu.sim.encoding import DecodeError, decode_text

_MAX_BYTES: Final = 100_000_000
"""The maximum file size: enough for a year of `up` samples of 40 hosts, every 5 min."""

_FENCE: Final = re.compile(r"^```.*\n?", re.MULTILINE)
"""A Markdown code fence, which often surrounds text that was copied from a chat."""

_TOOLS: Final = re.compile(r"[-_. ]*\b(last|(list-)?boots|reboots|journal(ctl)?|wtmp)\b[-_. ]*")


def read_records(path: Path, options: ParseOptions) -> Records:
    """Read the outages of a file; raise SpecError, with the line and value, if it is ambiguous."""
    file = str(path)
    data = read_bytes(path, _MAX_BYTES)
    if data.startswith(b"PK"):
        raise SpecError(file, 0, 0, "this is a spreadsheet; save the sheet with the outages as CSV")
    try:
        text = decode_text(data)
    except DecodeError as error:
        message = f'{error} (in Excel: "CSV UTF-8")'
        raise SpecError(file, error.line, error.column, message) from None

    text = text.replace("\r\n", "\n").replace("\r", "\n")
    text = _FENCE.sub("", text)
    if not text.strip():
        raise SpecError(file, 0, 0, "the file is empty")
    hostname = _TOOLS.sub("", path.stem) or path.stem
    if text.lstrip()[0] in "{[":
        return _read_json(text, file, hostname, options)
    if is_last_output(text):
        return read_last(text, file, hostname)
    if is_boot_list(text):
        return read_boots(text, file, hostname)
    return read_csv(text, file, options)


def _read_json(text: str, file: str, hostname: str, options: ParseOptions) -> Records:
    try:
        document = json.loads(text)
    except ValueError as error:
        message = f"not valid JSON: {error}"
        if '"__REALTIME_TIMESTAMP"' in text:
            message = "this is a journal; use the output of journalctl --list-boots -o json"
        raise SpecError(file, 0, 0, message) from None
    if (
        isinstance(document, dict)
        and "status" in document
        and ("data" in document or "error" in document)
    ):
        return read_prometheus(document, file)
    items = _find_items(document)
    if items and is_boot_list_json(items):
        return read_boots_json(items, file, hostname)
    if items and "friendly_name" in items[0]:
        items = _read_uptimerobot(items, file)
    return read_rows(items, file, options)


def _find_items(value: Any, depth: int = 3) -> list[Mapping[str, Any]]:
    """Find the list of objects in an API response, for example under the key ``incidents``."""
    if isinstance(value, list) and value and all(isinstance(item, dict) for item in value):
        return [_flatten(item) for item in value]
    children = value.values() if isinstance(value, dict) and depth else ()
    return next((items for child in children if (items := _find_items(child, depth - 1))), [])


def _flatten(item: Mapping[str, Any]) -> Mapping[str, Any]:
    """Flatten the ``attributes`` that Datadog, Better Stack and Rootly nest in an object.

    Opsgenie's ``report`` has the time to close, in ms after the creation.
    """
    report = item.get("report")
    closed = report.get("closeTime") if isinstance(report, dict) else None
    attributes = item.get("attributes")
    return {
        **item,
        **(attributes if isinstance(attributes, dict) else {}),
        **({"close time (ms)": closed} if closed is not None else {}),
    }


def _read_uptimerobot(monitors: list[Mapping[str, Any]], file: str) -> list[Mapping[str, Any]]:
    """Read the outages (``logs`` of type 1) from a response of UptimeRobot's ``getMonitors``."""
    if not any("logs" in monitor for monitor in monitors):
        message = "the response lists monitors but no outages; call getMonitors with logs=1"
        raise SpecError(file, 0, 0, message)
    return [
        {
            "start": log.get("datetime"),
            "duration (s)": log.get("duration"),
            "cause": (log.get("reason") or {}).get("detail", ""),
            "monitor": monitor.get("friendly_name", ""),
        }
        for monitor in monitors
        for log in monitor.get("logs", ())
        if log.get("type") == 1
    ]
