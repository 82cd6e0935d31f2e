"""Log message patterns of a Redis Sentinel: the events of ``sentinel.c``, ``sentinelEvent()``."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Final

from sengu.models.base.log_lines import LogContext, LogLine, ProgramLog


def _run_id(member: str, context: LogContext) -> str:
    padding = "a" * 24
    return f"{context.member_id(member)}{padding}"


def _extract_fields(event_fields: Mapping[str, str], context: LogContext) -> Mapping[str, str]:
    """Return the fields of a line. ``name`` is its subject; ``old`` and ``new`` are masters."""
    subject = event_fields.get("name", context.leader)
    if "new" in event_fields:
        leader = context.address_of(event_fields["new"])
    else:
        leader = _run_id(event_fields.get("leader", subject), context)

    return {
        "master": context.group,
        "address": context.address_of(subject),
        "port": "6379",
        "id": _run_id(subject, context),
        "own": _run_id(context.host, context),
        "replica": f"{context.address_of(subject)}:6379",
        "now": context.address_of(context.leader),
        "old": context.address_of(event_fields.get("old", subject)),
        "leader": leader,
    }


_SENTINEL_SUFFIX: Final = " @ {master} {now} {port}"
_REPLICA_SUFFIX: Final = "{address} {port} @ {master} {now} {port}"

SENTINEL_LOG: Final = ProgramLog(
    "sentinel",
    tags=("redis-sentinel", "sentinel", "valkey-sentinel"),
    form=r"(?:\d+:X \d\d \w{3}(?: \d{4})?|\[\d+\] \d\d \w{3}) \d\d:\d\d:\d\d\.\d{3} [-.*#] ",
    # Before 3.0 the lines of Redis have the same form.
    known_by=(":X ", "sentinel"),
    begins="{pid}:X {at:%d %b %Y %H:%M:%S}.{ms} # ",
    file="redis/redis-sentinel.log",
    values=_extract_fields,
    lines=(
        # +sdown is the view of one Sentinel; +odown means that a quorum agrees.
        LogLine(
            "+sdown", "+sdown master {master} {address} {port}", "noticed", at="+sdown role=master"
        ),
        # If the peers are down too, this Sentinel is partitioned from them.
        LogLine(
            "misses", "+sdown sentinel {id} {address} ", "cut off", at="+sdown role=sentinel",
            suffix="26379" + _SENTINEL_SUFFIX,
        ),
        LogLine(
            "misses-replica", "+sdown slave {replica} ", at="+sdown role=slave",
            suffix=_REPLICA_SUFFIX,
        ),
        LogLine("finds-replica", "-sdown slave {replica} "),
        LogLine("-sdown", "-sdown master {master} {address} {port}", at="-sdown role=master"),
        LogLine(
            "+odown", "+odown master {master} {address} {port}", "agreed", at="+odown role=master",
            suffix=" #quorum 2/2",
        ),
        LogLine("-odown", "-odown master {master} {address} {port}", at="-odown role=master"),
        LogLine(
            "+vote-for-leader", "+vote-for-leader {leader} {epoch}", shared_id="vote {epoch}",
            at="+vote-for-leader",
        ),
        LogLine(
            "+try-failover", "+try-failover master {master} {address} {port}", at="+try-failover"
        ),
        LogLine(
            "+elected-leader", "+elected-leader master {master} {address} {port}", "elected",
            at="+elected-leader",
        ),
        LogLine(
            "+promoted-slave", "+promoted-slave slave {replica} ", at="+promoted-slave",
            suffix=_REPLICA_SUFFIX,
        ),
        LogLine(
            "+switch-master", "+switch-master {master} {old} {port} {leader} ", "published",
            at="+switch-master", suffix="{port}",
        ),
        LogLine(
            "+convert-to-slave", "+convert-to-slave slave {replica} ", at="+convert-to-slave",
            suffix=_REPLICA_SUFFIX,
        ),
        LogLine(
            "finds", "-sdown sentinel {id} {address} ", at="-sdown role=sentinel",
            suffix="26379" + _SENTINEL_SUFFIX,
        ),
        LogLine(
            "+reboot", "+reboot master {master} {address} {port}", "restarts",
            at="+reboot role=master",
        ),
        LogLine("+tilt", "+tilt", "hung", at="+tilt", suffix=" #tilt mode entered"),
        LogLine("+monitor", "+monitor master {master} {address} {port} quorum {quorum}"),
        LogLine("+failover-order", "Executing user requested FAILOVER of '{master}'", "ordered"),
        LogLine(
            "-failover-abort-not-elected",
            "-failover-abort-not-elected master {master}",
            "held back", at="-failover-abort-not-elected", suffix=" {address} {port}",
        ),
        # All replicas were down, or had no connection to the master for too long, or have a
        # replica-priority of 0.
        LogLine(
            "-failover-abort-no-good-slave",
            "-failover-abort-no-good-slave master {master}",
            "held back", at="-failover-abort-no-good-slave", suffix=" {address} {port}",
        ),
        LogLine(
            "-failover-abort-slave-timeout",
            "-failover-abort-slave-timeout master {master}",
            "held back",
            setting="failover-timeout",
        ),
        # Logged by each Sentinel that has just voted for another.
        LogLine("waits", "Next failover delay: I will not start a failover before"),
        LogLine("starts", "Sentinel ID is {own}", "starts", at="started"),
        LogLine("stops", "User requested shutdown", "ordered", at="stopped", suffix="..."),
        LogLine("refuses-file", "*** FATAL CONFIG FILE ERROR", "refused", at="refuses-file"),
    ),
)  # fmt: skip
