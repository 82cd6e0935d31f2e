"""Group workloads into clusters, and choose one cluster of each data store."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from pathlib import PurePath
from typing import Final

from sengu.models.assembly.configs.config import Config
from sengu.models.assembly.configs.kubernetes.pod_containers import Workload
from sengu.models.assembly.configs.paths import shared_path_depth
from sengu.models.base.files.formats.mappings import is_yaml
from sengu.models.base.files.values import is_enabled
from sengu.models.redis.config.reader import REDIS_FILES
from sengu.models.redis.config.start_command import master_line
from sengu.models.redis_cluster.config.reader import CLUSTER_NODES
from sengu.models.sentinel.config.reader import SENTINEL_FILES

_PRIMARY_NAME: Final = re.compile("master|primary|source|leader|seed|bootstrap")
ROLE: Final = re.compile(
    rf"(?:{_PRIMARY_NAME.pattern}|slave|replica|secondary|tertiary|follower|node|standby|read|write)s?|\d+|-[a-e]$"
)
"""The parts of a name that distinguish the members of one cluster."""


def workload_store(workload: Workload) -> str:
    """Return the data store that a workload serves, or an empty string."""
    stores = (config.program.store for config in workload.programs if workload.kind != "Job")
    return next(filter(None, stores), "")


def is_unassigned(config: Config) -> bool:
    """Return whether a file belongs to no host, pod or container."""
    return not (config.hosts or config.pod_set or config.instance)


def _runs_program(workload: Workload, program: object) -> bool:
    return any(config.program is program for config in workload.programs)


def runs_redis_cluster(workload: Workload) -> bool:
    """Return whether a workload has ``cluster-enabled`` set."""
    return any(is_enabled(config.root.last("cluster-enabled")) for config in workload.programs)


def group_into_clusters(workloads: Sequence[Workload]) -> list[list[Workload]]:
    """Group servers that differ only in their role; Sentinels join the nearest cluster."""
    clusters: list[list[Workload]] = []
    servers = (workload for workload in workloads if workload_store(workload))
    ordered = sorted(
        servers, key=lambda new: (is_sentinel_only(new), not _PRIMARY_NAME.search(new.name))
    )
    for new in ordered:
        if matching_clusters := [cluster for cluster in clusters if _belongs_to(new, cluster)]:
            _nearest_cluster(matching_clusters, new).append(new)
        elif not is_sentinel_only(new):
            clusters.append([new])
    return clusters


def _nearest_cluster(clusters: Sequence[list[Workload]], new: Workload) -> list[Workload]:
    return max(
        clusters,
        key=lambda other: (shared_path_depth(other[0].source, new.source), _pod_count(other)),
    )


def is_sentinel_only(workload: Workload) -> bool:
    """Return whether a workload runs Sentinel without Redis."""
    return _runs_program(workload, SENTINEL_FILES) and not _runs_program(workload, REDIS_FILES)


def _belongs_to(new: Workload, cluster: Sequence[Workload]) -> bool:
    def have_same_stem(*words: object) -> bool:
        return len({re.sub(r"[\W_]|sentinel", "", ROLE.sub("", str(word))) for word in words}) == 1

    first = cluster[0]
    is_near = have_same_stem(PurePath(new.source).parent, PurePath(first.source).parent)
    if (
        new.name in (member.name for member in cluster)
        or len({new.namespace, first.namespace} - {""}) > 1
    ):
        return False
    if (workload_store(new), runs_redis_cluster(new)) != (
        workload_store(first),
        runs_redis_cluster(first),
    ):
        return False
    if is_sentinel_only(new):
        return is_near or not any(_runs_program(member, SENTINEL_FILES) for member in cluster)
    is_replica = any(master_line(config.root) for config in new.programs)
    if _runs_program(new, REDIS_FILES) and _PRIMARY_NAME.search(first.name):
        is_near &= is_replica or ROLE.search(new.name) is not None  # otherwise a separate Redis
    have_roles = all(ROLE.search(member.name) for member in (new, first))
    return is_near and (have_same_stem(new.name, first.name) or have_roles)


def _pod_count(cluster: Sequence[Workload]) -> int:
    return sum(len(workload.pods) + workload.pod_set.is_guess for workload in cluster)


def _can_fail_over(cluster: Sequence[Workload]) -> bool:
    return any(
        runs_redis_cluster(member) or _runs_program(member, SENTINEL_FILES) for member in cluster
    )


def choose_clusters(
    clusters: Sequence[list[Workload]], others: Sequence[Config]
) -> Iterator[tuple[list[Workload], tuple[str, ...]]]:
    """Yield one cluster of each data store, with a note if there were alternatives.

    Clusters that can fail over come first. A single server is left out, unless it is a StatefulSet
    and there is no other store. Output captured from a running Redis takes precedence over Redis
    manifests.
    """
    pod_sets = (config.pod_set for config in others if config.pod_set)
    covered_stores = {pod_set.store for pod_set in pod_sets if len(pod_set.pods) > 1}
    for file in (file for file in others if is_unassigned(file) and not is_yaml(file.name)):
        if file.program is CLUSTER_NODES or file.root.last("sentinel", "known-sentinel"):
            covered_stores.add("redis")
    large = [cluster for cluster in clusters if _pod_count(cluster) > 1]
    small = [cluster for cluster in clusters if _pod_count(cluster) == 1 and large]
    single = [
        cluster for cluster in clusters if cluster[0].kind == "StatefulSet" and not covered_stores
    ]
    ranked = sorted(large or single, key=_can_fail_over, reverse=True)
    for store in dict.fromkeys(workload_store(cluster[0]) for cluster in ranked):
        if store in covered_stores:
            continue
        first, *alternatives = (
            other for other in (*ranked, *small) if workload_store(other[0]) == store
        )
        names = [
            f"{cluster[0].name} ({cluster[0].source})" for cluster in (first, *alternatives[:3])
        ]
        guess = f"that {names[0]} is the cluster to simulate, not {', '.join(names[1:])}"
        yield first, (guess,) if alternatives else ()


def select_auxiliary_workloads(
    workloads: Sequence[Workload], servers: Sequence[Workload]
) -> list[Workload]:
    """Select the proxies, etcd members and Jobs.

    If several workloads are duplicates, keep the one whose file is nearest to the servers' files.
    """

    def proximity(workload: Workload) -> int:
        directories = (str(PurePath(server.source).parent) for server in servers)
        return max(
            (shared_path_depth(workload.source, directory) for directory in directories), default=0
        )

    by_name: dict[str, Workload] = {}
    best: dict[str, int] = {}
    for workload in sorted(workloads, key=proximity, reverse=True):
        if best.setdefault(workload.image, proximity(workload)) == proximity(workload):
            by_name.setdefault(workload.name, workload)
    return [*by_name.values()]
