"""System descriptor for Redis Cluster: display labels."""

from typing import Final

from sengu.models.base.evidence import Evidence, Level
from sengu.models.base.fault_coverage import FaultCoverage
from sengu.models.base.system import System, label_by_name

REDIS_CLUSTER: Final = System(
    singular="Redis Cluster",
    plural="Redis Clusters",
    role="Redis servers that shard the keys and elect new masters",
    name="redis_cluster",
    evidence=Evidence(
        "Redis Cluster",
        Level.FITTED,
        "Timers follow the source code. Failovers were compared with 7.0.15.",
    ),
    health_command=(
        "redis-cli --cluster call <host>:6379 INFO replication | grep -E 'role|link_status'"
        "   # a master for each shard, and up for all replicas"
    ),
    faults=FaultCoverage(
        simulated="delay slow fsync stall latent logins replication", unmodelled="loss"
    ),
    omits="Slot migration is left out.",
    lanes={
        "cluster-bus": {
            "ok": "nominal",
            "a node may fail": "suspicious",
            "a node fails": "alarmed",
            "election": "acting",
            "cluster down": "impaired",
            "down": "failed",
        }
    },
    observer_lanes={"cluster-bus": "Cluster node"},
    marks={
        "failing": label_by_name,
        "unable-to-failover": label_by_name,
        "election-started": label_by_name,
        "election-won": label_by_name,
    },
)
