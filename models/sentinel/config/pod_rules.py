"""The lint rule for Redis pods without Sentinel."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING

from sengu.models.base.files.findings import Breach, rule
from sengu.models.sentinel.config.instructions import AUTH_WARNING

if TYPE_CHECKING:
    from sengu.models.assembly.configs.deployment import Deployment


@rule(
    "warning",
    "No Sentinel promotes a replica",
    happens="The replicas only serve reads. When the master's node is lost, writes fail until the "
    "node is back.",
    source="https://github.com/redis/redis-doc/blob/master/docs/management/sentinel.md",
)
def pods_without_sentinel(deployment: Deployment) -> Iterator[Breach]:
    """Find replicated Redis pods with neither Sentinel nor cluster mode."""
    if not any(config.program.block == "sentinel" for config in deployment.configs):
        standalone = (
            config for config in deployment.configs if not config.root.last("cluster-enabled")
        )
        servers = (config.pod_set for config in standalone if config.hosts)
        for pods in {
            pods: None for pods in servers if pods and pods.store == "redis" and pods.pods[1:]
        }:
            instead = "sentinel.enabled: true in Bitnami's chart, or three Sentinel pods"
            values = f"{pods.pods[0]} stays the master"
            yield Breach(pods.mark, values, instead, warnings=(AUTH_WARNING,))
