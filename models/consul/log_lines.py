"""Log message patterns of a Consul agent: ``leader.go``, ``serf.go`` and ``local/state.go``."""

from __future__ import annotations

from typing import Final

from sengu.models.base.log_lines import LogLine, ProgramLog

CONSUL_LOG: Final = ProgramLog(
    "consul",
    tags=("consul",),
    # "2021-05-06T17:29:58.823+0800 [INFO]  agent.server: ", before 1.7 with a space in the time
    form=(
        r"\s*\d{4}[-/]\d\d[-/]\d\d[T ]\d\d:\d\d:\d\d\S* "
        r"\[(?:TRACE|DEBUG|INFO|WARN|ERR|ERROR)\]\s+[\w.]+: "
    ),
    # Many Go applications use the same format.
    known_by=("] agent", "]  agent", "] consul: ", "serf: ", "raft: "),
    begins="{at:%Y-%m-%dT%H:%M:%S}.{ms}Z [{level}]  agent.server: ",
    values=lambda event_fields, context: {
        "leader": event_fields.get("member", context.host),
        "member": f"{event_fields.get('node', context.host)} "
        f"{context.address_of(event_fields.get('node', ''))}",
    },
    lines=(
        LogLine(
            "new-leader", "New leader elected: payload={leader}",
            shared_id="Consul leader {leader}",
            at="leader-elected",
        ),
        LogLine("new-leader", "New leader elected: {leader}", shared_id="Consul leader {leader}"),
        LogLine("leadership-acquired", "cluster leadership acquired", at="leader-established"),
        LogLine("stands", "heartbeat timeout reached, starting election"),
        LogLine("removes-peer", "removed peer, stopping replication"),
        LogLine("leadership-lost", "cluster leadership lost", at="leader-lost"),
        LogLine(
            "member-failed", "EventMemberFailed: {member} ", "cut off", at="EventMemberFailed",
            suffix="left",
        ),
        LogLine("member-failed", "serf: EventMemberFailed: {member} ", "cut off"),
        # Logged at every failed run of a check, so it does not mark the first failure.
        LogLine("check-critical", "Check is now critical: check={check}"),
        LogLine("synced-service", "Synced service: service={service}", "published"),
    ),
)  # fmt: skip
