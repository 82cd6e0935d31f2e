"""System descriptor for ProxySQL: labels and timeline lanes."""

from typing import Final

from sengu.models.base.changes import propose_local_proxies, propose_supervisor
from sengu.models.base.evidence import Evidence, Level
from sengu.models.base.fault_coverage import FaultCoverage
from sengu.models.base.system import HALTED, System, label_route

INTERVALS: Final = {
    "galera": "monitor-galera-healthcheck-interval",
    "group_replication": "monitor-groupreplication-healthcheck-interval",
    "mysql": "monitor-read-only-interval",
}
"""The option that sets the monitoring interval, by kind of store."""

PROXYSQL: Final = System(
    singular="ProxySQL",
    plural="ProxySQLs",
    letter="Q",
    shares_hosts=True,
    role="ProxySQL, through which applications connect",
    name="proxysql",
    routes_clients=True,
    dedicated_to="mysql",
    evidence=Evidence("ProxySQL", Level.SOURCE_ONLY, "ProxySQL was never run."),
    faults=FaultCoverage(unmodelled="loss delay slow fsync stall latent"),
    omits="Query rules, reader hostgroups and multiplexing are left out.",
    process="proxysql",
    selector="proxysql",
    host_selector="proxysql-hosts",
    lanes={
        "proxysql": {
            "knows a writer": "nominal",
            "no writer": "failed",
            **HALTED,
        }
    },
    observer_lanes={"proxysql": "ProxySQL"},
    marks={"leads-to": label_route},
    changes=(propose_local_proxies, propose_supervisor),
)
