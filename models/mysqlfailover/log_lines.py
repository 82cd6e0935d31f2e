"""Log message patterns of mysqlfailover: its ``rpl_admin.py`` and ``topology.py``."""

from __future__ import annotations

from typing import Final

from sengu.models.base.log_lines import LogLine, ProgramLog

MYSQLFAILOVER_LOG: Final = ProgramLog(
    "mysqlfailover",
    tags=("mysqlfailover",),
    form=r"\d{4}-\d\d-\d\d \d\d:\d\d:\d\d [AP]M (?:INFO|WARNING|CRITICAL|ERROR) ",
    begins="{at:%Y-%m-%d %H:%M:%S %p} {level} ",
    file="mysqlfailover.log",
    values=lambda event_fields, context: {
        "seconds": event_fields.get("waiting_s", "3"),
        "leader": f"{event_fields.get('server', context.leader)}:3306",
        "port": "3306",
    },
    lines=(
        LogLine(
            "master-may-be-down", "Master may be down. Waiting for {seconds} seconds", "noticed",
            at="master-may-be-down", suffix=".",
        ),
        LogLine("master-ok", "Master is Ok. Resuming watch.", "found", at="master-ok"),
        LogLine(
            "master-is-confirmed-down", "Failed to reconnect to the master after 3 attemps.",
            at="failed-to-reconnect",
        ),
        LogLine(
            "master-is-confirmed-down", "Master is confirmed to be down or unreachable", "agreed",
            at="master-is-confirmed-down", level="CRITICAL", suffix=".",
        ),
        LogLine(
            "failover-starting", "Failover starting in '{mode}' mode", "elected",
            at="failover-starting", suffix="...",
        ),
        LogLine(
            "will-become-the-new-master", "Candidate slave {leader} will become the new master",
            at="will-become-the-new-master", suffix=".",
        ),
        LogLine(
            "failover-complete", "Failover complete.", "promoted", at="failover-complete"
        ),
        LogLine(
            "failover-not-enabled",
            "Master has failed and automatic failover is not enabled", "held back",
            setting="failover-mode",
        ),
    ),
)  # fmt: skip
