"""System descriptor for mysqlfailover: labels and timeline lanes."""

from __future__ import annotations

from typing import Final

from sengu.models.base.changes import propose_host_move, propose_supervisor
from sengu.models.base.evidence import Evidence, Level
from sengu.models.base.system import Fields, System, label_by_name
from sengu.models.mysqlfailover.log_lines import MYSQLFAILOVER_LOG


def _label_exit(event: str, fields: Fields) -> str:
    return f"exit: {fields['reason']}"


MYSQLFAILOVER: Final = System(
    singular="mysqlfailover",
    plural="mysqlfailover",
    letter="F",
    role="mysqlfailover, which monitors MySQL and promotes a replica",
    name="mysqlfailover",
    evidence=Evidence(
        "mysqlfailover",
        Level.FITTED,
        "Timers follow the source code. Detection times were compared with real 1.6.5 failovers.",
    ),
    unit="mysqlfailover",
    package="mysql-utilities",
    omits="Missing privileges and a mix of host names and IP addresses are left out.",
    selector="mysqlfailover",
    lanes={
        "monitor": {
            "calm": "nominal",
            "suspects": "suspicious",
            "failing-over": "acting",
            "starting": "starting",
            "mode fail": "wrong",
            "frozen": "frozen",
            "gone": "failed",
        }
    },
    observer_lanes={"monitor": "mysqlfailover"},
    marks={
        "master-may-be-down": label_by_name,
        "master-is-confirmed-down": label_by_name,
        "no-candidate-found": label_by_name,
        "candidate-unreachable": label_by_name,
        "script-failed": label_by_name,
        "exec-before": label_by_name,
        "exec-after": label_by_name,
        "failover-complete": label_by_name,
        "exit": _label_exit,
    },
    milestones={
        "db_suspected": "master-may-be-down",
        "db_confirmed": "master-is-confirmed-down",
        "db_exec_before": "exec-before",
        "db_exec_after": "exec-after",
        "db_failover_complete": "failover-complete",
        "db_monitor_exit": "exit",
    },
    changes=(propose_host_move, propose_supervisor),
    log=MYSQLFAILOVER_LOG,
)
