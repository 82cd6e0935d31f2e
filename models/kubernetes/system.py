"""System descriptor for a Kubernetes control plane: labels and timeline lanes."""

from typing import Final

from sengu.models.base.changes import propose_more_voters, propose_supervisor, propose_voter_move
from sengu.models.base.evidence import Evidence, Level
from sengu.models.base.fault_coverage import FaultCoverage
from sengu.models.base.system import System

KUBERNETES: Final = System(
    singular="Kubernetes API server",
    plural="Kubernetes API servers",
    letter="K",
    role="Kubernetes API server with its etcd, which stores the leader key",
    name="kubernetes",
    evidence=Evidence(
        "Kubernetes",
        Level.FITTED,
        "Compared with Patroni on a real API server, and with node failures under 1.34.3. Only "
        "kube-proxy's delay after an unreachable API server was predicted before measurement.",
    ),
    faults=FaultCoverage(unmodelled="loss delay slow fsync stall latent"),
    omits="The scheduler and volumes are left out: a stateful pod restarts on the same node.",
    process="kube-apiserver",
    selector="kube-apiserver",
    health_command="kubectl get --raw '/readyz?verbose'   # readyz check passed",
    away="the Kubernetes API server",
    observer_lanes={"kubernetes": "Kubernetes"},
    upgrade="restart",
    lanes={
        "kubernetes": {"leader": "nominal", "members missing": "recovering", "no leader": "failed"}
    },
    changes=(propose_voter_move, propose_more_voters, propose_supervisor),
)
