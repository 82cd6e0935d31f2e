"""Build the configuration files for the pods of each selected cluster and of its proxies.

The start scripts of Redis and Patroni query the running cluster for their pod's role. Such a query
cannot be evaluated, so the first pod is assumed to be the initial primary.
"""

from __future__ import annotations

import contextlib
import re
from collections.abc import Iterator, Sequence
from dataclasses import replace
from itertools import chain
from pathlib import PurePath
from typing import Final

from sengu.models.assembly.configs.config import Config, attach_notes
from sengu.models.assembly.configs.kubernetes import pod_files
from sengu.models.assembly.configs.kubernetes.config_maps import include_config_maps
from sengu.models.assembly.configs.kubernetes.helm_chart import PROGRAM_NAMES
from sengu.models.assembly.configs.kubernetes.manifests import Manifest
from sengu.models.assembly.configs.kubernetes.operators import pooler_file
from sengu.models.assembly.configs.kubernetes.pod_containers import Workload
from sengu.models.assembly.configs.kubernetes.pod_files import PodFile, directive, pod_config
from sengu.models.assembly.configs.kubernetes.pod_groups import (
    ROLE,
    choose_clusters,
    group_into_clusters,
    is_sentinel_only,
    is_unassigned,
    runs_redis_cluster,
    select_auxiliary_workloads,
    workload_store,
)
from sengu.models.assembly.configs.kubernetes.pod_names import (
    map_names_to_pods,
    substitute_pod_names,
)
from sengu.models.assembly.configs.paths import shared_path_depth, sort_production_first
from sengu.models.assembly.configs.processes import configs_from_commands, overlay_settings
from sengu.models.base.files.directives import Directive
from sengu.models.base.files.errors import SpecError
from sengu.models.base.files.gaps import Gap, report_gap
from sengu.models.base.files.placeholders import is_placeholder
from sengu.models.kubernetes.config.pods import NO_VOLUME, NODE, PodSet
from sengu.models.kubernetes.config.reader import MANIFESTS
from sengu.models.patroni.config.reader import PATRONI_FILES
from sengu.models.redis.config.reader import REDIS_FILES
from sengu.models.redis.config.start_command import master_line
from sengu.models.redis_cluster.config.reader import CLUSTER_NODES
from sengu.models.sentinel.config.reader import SENTINEL_FILES

_UNREAD: Final = re.compile("maxscale|pgpool|proxysql|haproxy|orchestrator|twemproxy|predixy")
_HOOKS: Final = {"safely": re.compile(r"prestop-(?:redis|valkey)"), "plain": re.compile("failover")}
"""Patterns of ``preStop`` hooks that fail over; Bitnami's script pauses writes first."""


def expand_pods(configs: Sequence[Config], files: Sequence[str] = ()) -> list[Config]:
    """Replace manifests with the configurations of their pods; ``files`` are all input files."""
    manifests = [config for config in configs if isinstance(config, Manifest)]
    others = [config for config in configs if not isinstance(config, Manifest)]
    others = include_config_maps(others, manifests)
    if not (workloads := [*_find_workloads(manifests, files)]):
        return others
    # The values of a custom chart may look like those of a well-known one.
    paths = (
        workload.source.rpartition("templates/")
        for workload in workloads
        if workload_store(workload)
    )
    values = tuple(f"{chart}values" for chart, is_template, _ in paths if is_template)
    others = [config for config in others if not config.name.startswith(values)]
    clusters = [*choose_clusters(group_into_clusters(workloads), others)]
    servers = [workload for cluster, _ in clusters for workload in cluster]
    auxiliary = select_auxiliary_workloads(
        [workload for workload in workloads if not workload_store(workload)], servers
    )
    containers = [
        started.container
        for workload in (*servers, *auxiliary)
        for started in workload.first_pod_containers
    ]
    pod_configs = [
        config for workload in auxiliary for config in _auxiliary_configs(workload, others)
    ]
    others += configs_from_commands(
        [command for container in containers for command in container.commands]
    )
    for cluster, guesses in clusters:
        pod_configs[:0] = _cluster_files(cluster, others, guesses)
    unread = tuple(
        workload.name
        for workload in auxiliary
        if not workload.programs and _UNREAD.search(workload.image)
    )
    if pod_configs and pod_configs[0].instance:
        pod_configs[0] = replace(
            pod_configs[0], instance=replace(pod_configs[0].instance, unread=unread)
        )
    # Drop the unassigned files of programs that pods run, except for their notes.
    placed = {config.program for config in pod_configs}
    sources = {manifest.name for manifest in manifests}
    has_store = any(config.pod_set for config in (*pod_configs, *others))
    running = {
        config.program for workload in workloads for config in workload.programs if has_store
    }
    superseded = {
        id(config): config.unread
        for config in filter(is_unassigned, others)
        if config.program in (running if config.name in sources else placed) - {MANIFESTS}
    }
    pod_configs += (config for config in others if id(config) not in superseded)
    names = map_names_to_pods([*servers, *auxiliary], manifests)
    resolved = [
        replace(config, root=substitute_pod_names(config.root, names)) for config in pod_configs
    ]
    return attach_notes(resolved, chain(*superseded.values()))


def _auxiliary_configs(workload: Workload, others: Sequence[Config]) -> list[Config]:
    if "pgbouncer" in workload.image:
        return [pod_config(pooler_file(workload.root.section("spec"), "replicas", 1))]
    return [*_attach_nearest_files(workload, others)]


def _find_workloads(manifests: Sequence[Manifest], files: Sequence[str]) -> Iterator[Workload]:
    """Yield the workloads that mention a known program, production files first."""
    names = sort_production_first({manifest.name for manifest in manifests})
    order = {name: index for index, name in enumerate(names)}
    by_key: dict[tuple[str, str], list[Manifest]] = {}
    for manifest in manifests:
        by_key.setdefault(manifest.key, []).append(manifest)
    for manifest in sorted(manifests, key=lambda manifest: order[manifest.name]):
        words = [word for line in manifest.root.everywhere() for word in line.words]
        if "containers" in words and PROGRAM_NAMES.search(" ".join(words)):
            with contextlib.suppress(SpecError):  # scaled to zero
                yield Workload(manifest, by_key, files)


def _attach_nearest_files(workload: Workload, others: Sequence[Config]) -> Iterator[Config]:
    """Yield a workload's configurations; any without a file gets the nearest unassigned files."""

    def rank(file: Config) -> tuple[int, int]:
        roles = {*ROLE.findall(workload.name)} & {*ROLE.findall(file.name)}
        return len(roles), shared_path_depth(str(PurePath(file.name).parent), workload.source)

    for config in workload.configs() if workload.kind != "Job" else ():
        assert config.instance is not None
        unassigned = [
            file
            for file in others
            if file.program is config.program
            and is_unassigned(file)
            and not _is_container_setting(file, workload)
        ]
        best = None if config.instance.files else max(map(rank, unassigned), default=None)
        # Listing a manifest among the instance's files would hide the manifest's other resources.
        adopted = replace(config, instance=replace(config.instance, files=()))
        for file in (file for file in reversed(unassigned) if rank(file) == best):
            note = f"{file.name}: assumed to configure {workload.name}, whose file was not found"
            guess = f"that {file.name} configures {workload.name}"
            report_gap(Gap(guess, "the workload's own file was not found", is_minor=True))
            root = overlay_settings(file.root, adopted.root)
            adopted = replace(adopted, root=root, unread=(*adopted.unread, note))
        yield adopted


def _is_container_setting(file: Config, workload: Workload) -> bool:
    """Return whether a configuration comes from a container's command or environment."""
    return file.root.mark in workload.container_marks


def _merge_pod_sets(workloads: Sequence[Workload], guesses: tuple[str, ...]) -> PodSet:
    """Merge the pods of several workloads. Pods pinned to different nodes count as anti-affine."""
    sets = [workload.pod_set for workload in workloads]
    hooks = (line for line in workloads[0].spec.everywhere() if line.words == ("preStop",))
    hook_commands = " ".join(line.value for hook in hooks for line in hook.everywhere()).lower()
    specs = (workload.spec for workload in workloads)
    selectors = ((*spec.inside_of("nodeSelector"), *spec.each("nodeName")) for spec in specs)
    nodes = {tuple(line.words for line in lines) for lines in selectors} - {()}
    pods = tuple(pod for pod_set in sets for pod in pod_set.pods)
    pinned = ((NODE, "required"),) if len(nodes) == len(pods) > 1 else ()
    zones = tuple(zone for pod_set in sets for zone in pod_set.zones)
    return replace(
        sets[0],
        store=workload_store(workloads[0]),
        pods=pods,
        name_pattern="|".join(pod_set.name_pattern for pod_set in sets),
        spread=(*(pair for pod_set in sets for pair in pod_set.spread), *pinned),
        zones=zones if all(pod_set.zones for pod_set in sets) else (),
        hands_over=next(
            (handover for handover, signature in _HOOKS.items() if signature.search(hook_commands)),
            "",
        ),
        is_guess=any(pod_set.is_guess for pod_set in sets),
        guesses=guesses,
    )


def _cluster_files(
    cluster: Sequence[Workload], others: Sequence[Config], guesses: tuple[str, ...]
) -> Iterator[Config]:
    """Yield the configurations of a cluster's pods, with their initial roles."""
    configs = [config for workload in cluster for config in _attach_nearest_files(workload, others)]
    sentinels = [config for config in configs if config.program is SENTINEL_FILES]
    if sentinels and not sentinels[0].root.last("sentinel", "monitor"):
        guesses += ("that the Sentinel quorum is a majority (no sentinel monitor found)",)
    servers = [member for member in cluster if not is_sentinel_only(member)]
    pods = _merge_pod_sets(servers, guesses)
    if not all(server.has_lasting_volume for server in servers):
        pods = replace(pods, unsimulated=(NO_VOLUME,))
    sentinel_pods = pods
    if sentinel_workloads := [*filter(is_sentinel_only, cluster)]:
        sentinel_pods = replace(
            _merge_pod_sets(sentinel_workloads, ()), group=pods.group, scale_up_setting=""
        )
    files: list[PodFile] = []
    if sentinels:
        hosts = tuple(config.hosts[0] for config in sentinels)
        files += _sentinel_files(sentinels, replace(sentinel_pods, pods=hosts), pods.pods[0])
    has_source = sentinels or any(master_line(config.root) for config in configs)
    is_created = not has_source and any(config.program is CLUSTER_NODES for config in others)
    is_sharded = is_created or runs_redis_cluster(cluster[0])
    if pods.store == "redis" and pods.pods[1:] and not (has_source or is_sharded):
        pods = replace(
            pods, uncertain=(f"that {pods.pods[0]} has replicas (no file configures replication)",)
        )
    for config in configs:
        pod, root = config.hosts[0], config.root
        if config.program is PATRONI_FILES:
            scope = root.text("scope")
            common = [line for line in root.inside if line.words[0] not in ("name", "restapi")]
            group = scope if scope and not is_placeholder(scope) else pods.group
            files = [*pod_files.patroni_files(replace(pods, group=group, pods=(pod,)), common)]
        elif config.program is REDIS_FILES and is_sharded:
            root = replace(
                root, inside=(directive(pods.mark, "cluster-enabled", "yes"), *root.inside)
            )
        elif config.program is REDIS_FILES:
            files += pod_files.redis_files(replace(pods, pods=(pods.pods[0], pod)), root.inside)
        roots = (
            file.root
            for file in reversed(files)
            if (file.program, file.pod) == (config.program, pod)
        )
        pod_set = (pods if pod in pods.pods else sentinel_pods) if config.program.store else None
        yield replace(config, root=next(roots, root), pod_set=pod_set)


def _sentinel_files(configs: Sequence[Config], pods: PodSet, master: str) -> Iterator[PodFile]:
    """Build the files of the Sentinels; without ``sentinel monitor``, the quorum is a majority."""
    directives = configs[0].root.each("sentinel")
    lines = [
        line
        for line in directives
        if not re.search("known-|myid|announce-[ip]", "".join(line.words[1:2]))
    ]
    options: dict[str, Directive | int] = {"quorum": len(pods.pods) // 2 + 1}
    for line in (line for line in lines if line.value.isdecimal() and len(line.words) > 3):
        options["quorum" if line.words[1] == "monitor" else line.words[1]] = line
    # Start scripts choose the master at run time, but the quorum is still known.
    quorums = {line.value for line in lines if line.words[1:2] == ("monitor",)}
    monitor = options["quorum"]
    if isinstance(monitor, Directive) and (gap := monitor.mark.gap):
        is_certain = len(quorums) == 1 and gap.value not in quorums and not gap.hides_lines
        options["quorum"] = replace(
            monitor, mark=replace(monitor.mark, gap=None if is_certain else gap)
        )
    names = (line.words[2] for line in lines if len(line.words) > 3)
    name = next((word for word in names if not is_placeholder(word)), "mymaster")
    others = [line for line in lines if "".join(line.words[1:2]) not in ("monitor", *options)]
    return pod_files.sentinel_files(pods, master, name, options, others)
