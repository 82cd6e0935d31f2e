"""The lint rule for Redis pods without Sentinel."""

from collections.abc import Iterator
from typing import TYPE_CHECKING

from sengu.experiments.config_files.base.findings import Breach, rule
from sengu.experiments.config_files.programs.sentinel.instructions import AUTH_WARNING

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.deployment import Deployment


@rule(
    "warning",
    "No Sentinel promotes a replica",
    happens="The replicas only serve reads. When the master's node is lost, writes fail until the "
    "node is back.",
    source="https://github.com/redis/redis-doc/blob/master/docs/management/sentinel.md",
)
def pods_without_sentinel(deployment: Deployment) -> Iterator[Breach]:
    """Find replicated Redis pods with neither Sentinel nor cluster mode."""
    if any(config.program.block == "sentinel" for config in deployment.configs):
        return

    pod_sets = []
    for config in deployment.configs:
        if config.pod_set and config.hosts and not config.root.last("cluster-enabled"):
            pod_sets.append(config.pod_set)

    for pod_set in dict.fromkeys(pod_sets):
        if pod_set.store == "redis" and len(pod_set.pods) > 1:
            values = f"{pod_set.pods[0]} stays the master"
            instead = "sentinel.enabled: true in Bitnami's chart, or three Sentinel pods"
            yield Breach(pod_set.mark, values, instead, warnings=(AUTH_WARNING,))
