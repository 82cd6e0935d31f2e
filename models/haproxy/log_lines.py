"""Log message patterns of HAProxy: ``server.c``, ``backend.c`` and ``haproxy.c``, 2.6 and later.

HAProxy writes some lines twice: once to syslog, and once, with a level prefix, to the output that
systemd captures.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Final

from sengu.models.base.log_lines import LogContext, LogLine, ProgramLog


def _extract_fields(event_fields: Mapping[str, str], context: LogContext) -> Mapping[str, str]:
    backend, _, server = event_fields.get("server", "").partition("/")
    return {"backend": backend, "server": server.rpartition("@")[2], "kind": "proxy"}


_LEFT: Final = ". {left} active and 0 backup servers left. 0 sessions active, 0 requeued, 0"

HAPROXY_LOG: Final = ProgramLog(
    "haproxy",
    tags=("haproxy",),
    form=r"\[(?:NOTICE|WARNING|ALERT)\]\s+(?:\d+/\d+ )?\(\d+\) : ",
    file="haproxy.log",
    values=_extract_fields,
    lines=(
        LogLine(
            "UP", "Server {backend}/{server} is UP", "published", at="UP",
            suffix=", reason: Layer7 {reason}, check duration: 2ms"
            + _LEFT + " remaining in queue.",
        ),
        LogLine("UP", "Backup Server {backend}/{server} is UP", "published"),
        # The check got no answer, either from the host or from the program on it.
        LogLine("DOWN", "Server {backend}/{server} is DOWN, reason: {layer} timeout", "withdrawn"),
        LogLine(
            "DOWN", "Server {backend}/{server} is DOWN", "withdrawn", at="DOWN",
            suffix=", reason: {reason}, check duration: 3001ms" + _LEFT + " remaining in queue.",
        ),
        LogLine("DOWN", "Backup Server {backend}/{server} is DOWN", "withdrawn"),
        LogLine("DOWN", "Server {backend}/{server} is going DOWN for maintenance", "withdrawn"),
        LogLine("no-server", "{kind} {backend} has no server available!", at="no-server"),
        # A traffic log line for a client that no server was available for.
        LogLine("not-served", "{client...}/<NOSRV> "),
        LogLine("refuses-file", "Fatal errors found in configuration", "refused"),
        LogLine(
            "refuses-file", "config : Fatal errors found in configuration", "refused",
            at="refuses-file", suffix=".",
        ),
        LogLine("reloads", "Reloading HAProxy", "reloads"),
        LogLine("reloads", "Reexecuting Master process", "reloads"),
        LogLine("stops", "Exiting Master process", "ordered", at="stopped", suffix="..."),
        LogLine("starts", "Loading success.", "starts"),
        LogLine("starts", "New worker ({pid}) forked", "starts", at="started"),
        LogLine("starts", "New worker #{number} ({pid}) forked", "starts"),
    ),
)  # fmt: skip
