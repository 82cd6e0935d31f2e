"""Log message patterns of CloudNativePG 1.30, matched against the ``msg`` of its JSON lines.

Sources: ``internal/controller/replicas.go`` and ``cluster_controller.go`` for the operator;
``instance_controller.go``, ``instance_startup.go``, ``lifecycle.go``, ``lease/runnable.go`` and
``probes/liveness.go`` for the instance manager, which also forwards PostgreSQL's log.
"""

from __future__ import annotations

from typing import Final

from sengu.models.base.log_lines import LogLine, ProgramLog
from sengu.models.postgresql.log_lines import POSTGRESQL_LOG

CLOUDNATIVE_PG_LOG: Final = ProgramLog(
    "cloudnative_pg",
    tags=("cloudnative-pg", "cnpg-controller-manager"),
    # Messages have no prefix; the other JSON fields identify the program.
    form="^",
    known_by=('"logging_pod"', '"controllerGroup":"postgresql.cnpg.io"'),
    child=POSTGRESQL_LOG,
    lines=(
        # The operator.
        LogLine(
            "unhealthy", "Current primary isn't healthy, initiating a failover", "noticed",
            at="unhealthy",
        ),
        LogLine("chooses", "Failing over", "agreed", at="chooses"),
        LogLine("other-target", "Target primary isn't healthy, switching target", "agreed"),
        LogLine(
            "switchover", "Current primary is running on unschedulable node, triggering a "
            "switchover", "ordered",
        ),
        LogLine(
            "switchover", "The primary needs to be restarted, we'll trigger a switchover", "ordered"
        ),
        LogLine(
            "delayed", "Waiting for the failover delay to expire", "held back",
            setting="failoverDelay",
        ),
        LogLine(
            "no-quorum", "Strong consistency check failed. Preventing failover.", "held back",
            setting="failoverQuorum",
        ),
        LogLine(
            "fenced", "The current primary instance is fenced or is still recovering from it",
            "held back", setting="cnpg.io/fencedInstances",
        ),
        LogLine("no-space-left", "Insufficient disk space detected", "full disk"),
        LogLine("receivers", "Waiting for all WAL receivers to be down to elect a new primary"),
        # The instance manager.
        LogLine("starts", "Starting CloudNativePG Instance Manager", "starts", at="started"),
        LogLine("terminates", "Received termination signal", "ordered", at="terminates"),
        LogLine("fences", "Fencing request received", "ordered", at="fences"),
        LogLine(
            "former-primary", "This is the former primary instance. Shutting it down", "steps down",
            at="former-primary",
        ),
        LogLine("former-primary", "This is an old primary node. Requesting a", "steps down"),
        LogLine("old-primary", "This is an old primary instance, waiting for the switchover"),
        LogLine(
            "alone", "Instance connectivity error - liveness probe failing", "cut off", at="alone"
        ),
        LogLine("server-crashed", "PostgreSQL process exited with errors", "crashed"),
        LogLine("no-space-left", "Detected low-disk space condition", "full disk"),
        LogLine("claims", "Acquiring primary lease", at="claims"),
        LogLine("chosen", "Setting myself as primary", "elected", at="chosen"),
        LogLine("leads", "Finished setting myself as primary", "published", at="leads"),
        LogLine("rewinds", "Starting up pg_rewind", at="rewinds"),
    ),
)  # fmt: skip
