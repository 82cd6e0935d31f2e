"""Log message patterns of Redis: ``replication.c``, ``server.c``, ``rdb.c`` and ``aof.c``.

Before Redis 5, the log calls a replica a slave. Valkey calls the master the primary.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Final

from sengu.models.base.log_lines import LogContext, LogLine, ProgramLog


def _extract_fields(event_fields: Mapping[str, str], context: LogContext) -> Mapping[str, str]:
    master = event_fields.get("master", context.leader)
    padding = "0" * 24
    return {
        "master": f"{context.address_of(master)}:6379",
        "id": f"{context.member_id(context.leader)}{padding}:5312",
    }


REDIS_LOG: Final = ProgramLog(
    "redis",
    tags=("redis-server", "redis", "valkey-server", "valkey"),
    # Before 3.0, the prefix does not include the role.
    form=(
        r"(?:\d+:(?P<role>[MSC]) \d\d \w{3}(?: \d{4})?|\[\d+\] \d\d \w{3}) "
        r"\d\d:\d\d:\d\d\.\d{3} [-.*#] "
    ),
    level="*",
    begins="{pid}:{role} {at:%d %b %Y %H:%M:%S}.{ms} {level} ",
    file="redis/redis-server.log",
    values=_extract_fields,
    lines=(
        LogLine(
            "master", "MASTER MODE enabled", "promoted", at="promoted",
            suffix=" (user request from 'id=7 addr={address}:41212 name=sentinel-91bd2a38-cmd')",
        ),
        LogLine("master", "PRIMARY MODE enabled", "promoted"),
        LogLine(
            "replica", "REPLICAOF {master} enabled", "follows", at="role role=slave",
            suffix=" (user request from 'id=7 addr={address}:41212 name=sentinel-91bd2a38-cmd')",
        ),
        LogLine("replica", "SLAVE OF {master} enabled", "follows"),
        LogLine("ready", "Ready to accept connections", "starts", at="started"),
        LogLine("ready", "The server is now ready to accept connections", "starts"),
        LogLine("loaded", "Done loading RDB, keys loaded: {keys}"),
        LogLine("loaded", "DB loaded from {file...}: "),
        LogLine(
            "lost-master", "Connection with master lost", at="link-down", suffix=".", level="#"
        ),
        LogLine("lost-master", "Connection with primary lost"),
        LogLine("master-silent", "MASTER timeout: no data nor PING received", "cut off"),
        LogLine("master-silent", "PRIMARY timeout: no data nor PING received", "cut off"),
        # Master and replica log each of these two pairs within a round trip.
        LogLine("sends-snapshot", "Starting BGSAVE for SYNC", shared_id="full resync"),
        LogLine(
            "full-resync", "Full resync from master: {id}", shared_id="full resync",
            at="full-resync-started",
        ),
        LogLine("full-resync", "Full resync from primary: {id}", shared_id="full resync"),
        LogLine(
            "partial-resync", "Trying a partial resynchronization (request {id}:{offset}).",
            shared_id="resync at {offset}",
        ),
        LogLine(
            "partial-resync",
            "Partial resynchronization request from {replica} accepted. Sending {size} bytes of "
            "backlog starting from offset {offset}.", shared_id="resync at {offset}",
        ),
        LogLine(
            "stops", "User requested shutdown", "ordered", at="stopped", suffix="...", level="#"
        ),
        LogLine("stops", "Received SIGTERM scheduling shutdown", "ordered"),
        LogLine("slow-disk", "Asynchronous AOF fsync is taking too long", "slow disk"),
        LogLine(
            "disk-full", "Write error saving DB on disk{where...} No space left", "full disk",
            setting="stop-writes-on-bgsave-error",
        ),
        LogLine("disk-full", "{what...}: No space left on device", "full disk"),
        LogLine(
            "refuses-file", "*** FATAL CONFIG FILE ERROR", "refused", at="refuses-file",
            suffix=" (Redis 7.0.15) ***",
        ),
        LogLine("crashed", "{program} {version} crashed by signal: {signal}", "killed"),
    ),
)  # fmt: skip
