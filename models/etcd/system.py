"""System descriptor for etcd: labels and timeline lanes."""

from typing import Final

from sengu.models.base.changes import propose_more_voters, propose_supervisor, propose_voter_move
from sengu.models.base.evidence import Evidence, Level
from sengu.models.base.fault_coverage import FaultCoverage
from sengu.models.base.system import System

ETCD: Final = System(
    singular="etcd member",
    plural="etcd members",
    letter="E",
    role="etcd, which stores the leader key",
    name="etcd",
    evidence=Evidence(
        "etcd",
        Level.FITTED,
        "Elections follow the source code. Elections and client timeouts were compared with "
        "measurements.",
    ),
    faults=FaultCoverage(simulated="loss", unmodelled="delay slow fsync stall latent"),
    omits="Learners, snapshots, compaction, quotas and a slow or stalled disk are left out.",
    process="etcd",
    selector="etcd",
    package="etcd-server",
    health_command="ssh <host> etcdctl endpoint health --cluster   # healthy, for each member",
    observer_lanes={"etcd": "etcd"},
    upgrade="package",
    # Sources: etcd's upgrade guides for 3.4 and 3.5; "etcd" and "etcd3" in Patroni's configuration.
    upgrade_note=(
        "To be able to roll back, first run `etcdctl snapshot save FILE`. "
        "Upgrade one minor release at a time: from 3.3 to 3.4 on all members, and then to 3.5. "
        "Since 3.4, etcd serves its v2 API only with enable-v2: true. A Patroni configured with "
        "`etcd:` instead of `etcd3:` needs that API, or else all writes stop."
    ),
    lanes={"etcd": {"leader": "nominal", "members missing": "recovering", "no leader": "failed"}},
    changes=(propose_voter_move, propose_more_voters, propose_supervisor),
)
