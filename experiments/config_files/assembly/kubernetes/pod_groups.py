"""Group workloads into clusters, and choose one cluster of each data store."""

import re
from collections.abc import Iterator, Sequence
from pathlib import PurePath
from typing import Final

from sengu.experiments.config_files.assembly.config import Config
from sengu.experiments.config_files.assembly.kubernetes.pod_containers import Workload
from sengu.experiments.config_files.assembly.paths import shared_path_depth
from sengu.experiments.config_files.base.formats.mappings import is_yaml
from sengu.experiments.config_files.base.values import is_enabled
from sengu.experiments.config_files.programs.redis.reader import REDIS_FILES
from sengu.experiments.config_files.programs.redis.start_command import master_line
from sengu.experiments.config_files.programs.redis_cluster.reader import CLUSTER_NODES
from sengu.experiments.config_files.programs.sentinel.reader import SENTINEL_FILES

_PRIMARY_NAME: Final = re.compile("master|primary|source|leader|seed|bootstrap")
ROLE: Final = re.compile(
    rf"(?:{_PRIMARY_NAME.pattern}|slave|replica|secondary|tertiary|follower|node|standby|read|write)s?|\d+|-[a-e]$"
)
"""The parts of a name that distinguish the members of one cluster."""


def workload_store(workload: Workload) -> str:
    """Return the data store that a workload serves, or an empty string."""
    for config in workload.programs:
        if config.program.store and workload.kind != "Job":
            return config.program.store
    return ""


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

    def primaries_first(workload: Workload) -> tuple[bool, bool]:
        return is_sentinel_only(workload), not _PRIMARY_NAME.search(workload.name)

    servers = [workload for workload in workloads if workload_store(workload)]
    clusters: list[list[Workload]] = []
    for new in sorted(servers, key=primaries_first):
        matching_clusters = [cluster for cluster in clusters if _belongs_to(new, cluster)]
        if matching_clusters:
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


def _stem(name: str | PurePath) -> str:
    """Return a name or path without roles, numbers and punctuation."""
    without_role = ROLE.sub("", str(name))
    return re.sub(r"[\W_]|sentinel", "", without_role)


def _belongs_to(new: Workload, cluster: Sequence[Workload]) -> bool:
    first = cluster[0]
    is_duplicate = any(member.name == new.name for member in cluster)
    is_in_other_namespace = new.namespace and first.namespace and new.namespace != first.namespace
    if is_duplicate or is_in_other_namespace:
        return False

    is_same_store = workload_store(new) == workload_store(first)
    is_same_mode = runs_redis_cluster(new) == runs_redis_cluster(first)
    if not is_same_store or not is_same_mode:
        return False

    is_near = _stem(PurePath(new.source).parent) == _stem(PurePath(first.source).parent)
    if is_sentinel_only(new):
        return is_near or not any(_runs_program(member, SENTINEL_FILES) for member in cluster)

    if _runs_program(new, REDIS_FILES) and _PRIMARY_NAME.search(first.name):
        is_replica = any(master_line(config.root) for config in new.programs)
        if not is_replica and not ROLE.search(new.name):
            return False  # a separate Redis

    have_roles = all(ROLE.search(member.name) for member in (new, first))
    return is_near and (_stem(new.name) == _stem(first.name) or have_roles)


def _pod_count(cluster: Sequence[Workload]) -> int:
    """Count a cluster's pods, plus one for each workload whose size is a guess."""
    pods = sum(len(workload.pods) for workload in cluster)
    guessed = sum(1 for workload in cluster if workload.pod_set.is_guess)
    return pods + guessed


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
    covered_stores = _find_covered_stores(others)
    candidates = [cluster for cluster in clusters if _pod_count(cluster) > 1]
    small = []
    if candidates:
        small = [cluster for cluster in clusters if _pod_count(cluster) == 1]
    elif not covered_stores:
        candidates = [cluster for cluster in clusters if cluster[0].kind == "StatefulSet"]

    ranked = sorted(candidates, key=_can_fail_over, reverse=True)
    for store in dict.fromkeys(workload_store(cluster[0]) for cluster in ranked):
        if store in covered_stores:
            continue

        of_store = [cluster for cluster in ranked + small if workload_store(cluster[0]) == store]
        chosen, *alternatives = (f"{cluster[0].name} ({cluster[0].source})" for cluster in of_store)
        guesses: tuple[str, ...] = ()
        if alternatives:
            listed = ", ".join(alternatives[:3])
            guesses = (f"that {chosen} is the cluster to simulate, not {listed}",)
        yield of_store[0], guesses


def _find_covered_stores(configs: Sequence[Config]) -> set[str]:
    """Return the stores whose cluster is known from an operator, a chart or captured output."""
    stores = set()
    for config in configs:
        if config.pod_set and len(config.pod_set.pods) > 1:
            stores.add(config.pod_set.store)
        elif is_unassigned(config) and not is_yaml(config.name):
            lists_sentinels = config.root.last("sentinel", "known-sentinel")
            if config.program is CLUSTER_NODES or lists_sentinels:
                stores.add("redis")
    return stores


def select_auxiliary_workloads(
    workloads: Sequence[Workload], servers: Sequence[Workload]
) -> list[Workload]:
    """Select the proxies, etcd members and Jobs.

    If several workloads are duplicates, keep the one whose file is nearest to the servers' files.
    """

    def proximity(workload: Workload) -> int:
        directories = (str(PurePath(server.source).parent) for server in servers)
        depths = (shared_path_depth(workload.source, directory) for directory in directories)
        return max(depths, default=0)

    by_name: dict[str, Workload] = {}
    best_by_image: dict[str, int] = {}
    for workload in sorted(workloads, key=proximity, reverse=True):
        depth = proximity(workload)
        best_depth = best_by_image.setdefault(workload.image, depth)
        if depth == best_depth:
            by_name.setdefault(workload.name, workload)
    return [*by_name.values()]
