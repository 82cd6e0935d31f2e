"""Log message patterns of Orchestrator, with ``-verbose`` or ``"Debug": true``.

Source: ``topology_recovery.go`` and ``topology_recovery_dao.go``. The patterns match the logs of
the measured trials (``tests/fidelity/data/orchestrator``).
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING, Final

from sengu.models.base.log_lines import LogLine, Meaning, Notice, ProgramLog

if TYPE_CHECKING:
    from sengu.models.orchestrator.node import Orchestrator

PROBE_TIMEOUT_S: Final = 13.0
"""Half a poll interval plus ``MySQLDiscoveryReadTimeoutSeconds``. Measured: 12 to 16 s."""


def _iter_notices(node: Orchestrator) -> Iterator[Notice]:
    for server, probe in node.probes.items() if node.process.running else ():
        if not probe.is_responsive:
            refused = probe.outcome == "refused"
            event = f"{'refused' if refused else 'no-answer'} server={server.address}"
            yield Notice(event, 3.0 if refused else PROBE_TIMEOUT_S)


def _analysis_line(analysis: str, means: Meaning) -> LogLine:
    pattern = f"executeCheckAndRecoverFunction: proceeding with {analysis} detection on {{source}}"
    is_actionable = str(means == "agreed").lower()
    suffix = f"; isActionable?: {is_actionable}; skipProcesses: false"
    return LogLine(analysis, pattern, means, at=analysis, suffix=suffix)


def _audit_line(event: str, pattern: str, means: Meaning) -> LogLine:
    return LogLine(event, f"topology_recovery: {pattern}", means, at=event)


ORCHESTRATOR_LOG: Final = ProgramLog(
    "orchestrator",
    tags=("orchestrator",),
    form=r"\d{4}-\d\d-\d\d \d\d:\d\d:\d\d (?:DEBUG|INFO|NOTICE|WARNING|ERROR|CRITICAL|FATAL) ",
    known_by=("topology_recovery", "executeCheckAndRecoverFunction", "DiscoverInstance"),
    begins="{at:%Y-%m-%d %H:%M:%S} {level} ",
    file="orchestrator.log",
    values=lambda event_fields, context: {
        **dict.fromkeys(("source", "leader"), f"{event_fields.get('server', context.leader)}:3306"),
        "took": "0.071s, error=dial tcp: connect",
    },
    notices=_iter_notices,
    lines=(
        LogLine(
            "refused",
            "DiscoverInstance({source}) instance is nil in {took...}: connection refused",
            "cut off", at="refused", level="WARNING",
        ),
        LogLine(
            "no-answer", "DiscoverInstance({source}) instance is nil in ", "cut off",
            at="no-answer", level="WARNING", suffix="10.005s, error=invalid connection",
        ),
        _analysis_line("UnreachableMaster", "noticed"),
        _analysis_line("UnreachableMasterWithLaggingReplicas", "noticed"),
        _analysis_line("DeadMaster", "agreed"),
        _analysis_line("DeadMasterAndSomeReplicas", "agreed"),
        _analysis_line("DeadMasterAndReplicas", "held back"),
        _audit_line("recover-dead-master", "RecoverDeadMaster: will recover {source}", "elected"),
        _audit_line("promoted", "RecoverDeadMaster: successfully promoted {leader}", "promoted"),
        _audit_line("no-replica-promoted", "Failure: no replica promoted", "held back"),
        # Every failover that takes more than a second also logs this line for the cluster.
        LogLine(
            "recovery-blocked",
            "AttemptRecoveryRegistration: instance {source} has recently been promoted",
            "held back", setting="recovery-period-block-seconds", at="recovery-blocked",
            level="ERROR",
        ),
        LogLine("recoveries-disabled", "NOT Recovering host (disabled globally)", "held back"),
        LogLine(
            "graceful-master-takeover", "GracefulMasterTakeover: Will demote {source} and promote ",
            "ordered", at="graceful-master-takeover", suffix="{leader} instead",
        ),
        LogLine("starts", "continuous discovery: starting", "starts", at="started"),
    ),
)  # fmt: skip
