"""System descriptor for MySQL Router: labels and timeline lanes."""

from typing import Final

from sengu.models.base.changes import propose_local_proxies, propose_supervisor
from sengu.models.base.evidence import Evidence, Level
from sengu.models.base.fault_coverage import FaultCoverage
from sengu.models.base.system import HALTED, System, label_route

MYSQL_ROUTER: Final = System(
    singular="MySQL Router",
    plural="MySQL Routers",
    letter="Ro",
    shares_hosts=True,
    role="MySQL Router, through which applications connect",
    name="mysql_router",
    routes_clients=True,
    dedicated_to="mysql",
    evidence=Evidence(
        "MySQL Router",
        Level.SOURCE_ONLY,
        "Router was never run; the Group Replication trials used a client that imitates it.",
    ),
    faults=FaultCoverage(unmodelled="loss delay slow fsync stall latent"),
    omits="Read-only ports and ClusterSet are left out.",
    process="mysqlrouter",
    selector="mysql-router",
    host_selector="mysql-router-hosts",
    package="mysql-router*",
    lanes={
        "mysql-router": {
            "knows the primary": "nominal",
            "no primary": "failed",
            "left behind": "wrong",
            **HALTED,
        }
    },
    observer_lanes={"mysql-router": "MySQL Router"},
    marks={"leads-to": label_route},
    changes=(propose_local_proxies, propose_supervisor),
)
