"""Build the configuration files for the pods of each selected cluster and of its proxies.

The start scripts of Redis and Patroni query the running cluster for their pod's role. Such a query
cannot be evaluated, so the first pod is assumed to be the initial primary.
"""

import contextlib
import re
from collections.abc import Iterator, Sequence
from dataclasses import replace
from pathlib import PurePath
from typing import Final

from sengu.experiments.config_files.assembly.config import Config, attach_notes
from sengu.experiments.config_files.assembly.kubernetes import pod_files
from sengu.experiments.config_files.assembly.kubernetes.config_maps import include_config_maps
from sengu.experiments.config_files.assembly.kubernetes.helm_chart import PROGRAM_NAMES
from sengu.experiments.config_files.assembly.kubernetes.manifests import Manifest
from sengu.experiments.config_files.assembly.kubernetes.operators import pooler_file
from sengu.experiments.config_files.assembly.kubernetes.pod_containers import Workload
from sengu.experiments.config_files.assembly.kubernetes.pod_files import (
    PodFile,
    directive,
    pod_config,
)
from sengu.experiments.config_files.assembly.kubernetes.pod_groups import (
    ROLE,
    choose_clusters,
    group_into_clusters,
    is_sentinel_only,
    is_unassigned,
    runs_redis_cluster,
    select_auxiliary_workloads,
    workload_store,
)
from sengu.experiments.config_files.assembly.kubernetes.pod_names import (
    list_changing_names,
    map_names_to_pods,
    substitute_pod_names,
)
from sengu.experiments.config_files.assembly.paths import shared_path_depth, sort_production_first
from sengu.experiments.config_files.assembly.processes import configs_from_commands
from sengu.experiments.config_files.base.directives import Directive, overlay_settings
from sengu.experiments.config_files.base.gaps import report_gap
from sengu.experiments.config_files.base.placeholders import is_placeholder
from sengu.experiments.config_files.programs.kubernetes.pods import NO_VOLUME, NODE, PodSet
from sengu.experiments.config_files.programs.kubernetes.reader import MANIFESTS
from sengu.experiments.config_files.programs.patroni.reader import PATRONI_FILES
from sengu.experiments.config_files.programs.redis.reader import REDIS_FILES
from sengu.experiments.config_files.programs.redis.start_command import master_line
from sengu.experiments.config_files.programs.redis_cluster.reader import CLUSTER_NODES
from sengu.experiments.config_files.programs.sentinel.reader import SENTINEL_FILES
from sengu.experiments.spec.errors import SpecError
from sengu.experiments.spec.gap import Gap

_UNREAD: Final = re.compile("maxscale|pgpool|proxysql|haproxy|orchestrator|twemproxy|predixy")
_HOOKS: Final = {"safely": re.compile(r"prestop-(?:redis|valkey)"), "plain": re.compile("failover")}
"""Patterns of ``preStop`` hooks that fail over; Bitnami's script pauses writes first."""


def expand_pods(configs: Sequence[Config], files: Sequence[str] = ()) -> list[Config]:
    """Replace manifests with the configurations of their pods; ``files`` are all input files."""
    manifests = [config for config in configs if isinstance(config, Manifest)]
    others = [config for config in configs if not isinstance(config, Manifest)]
    others = include_config_maps(others, manifests)
    workloads = list(_find_workloads(manifests, files))
    if not workloads:
        return others

    others = _drop_custom_chart_values(others, workloads)
    clusters = list(choose_clusters(group_into_clusters(workloads), others))
    servers = [*cluster for cluster, _ in clusters]
    non_servers = [workload for workload in workloads if not workload_store(workload)]
    auxiliary = select_auxiliary_workloads(non_servers, servers)

    pod_configs = []
    for workload in auxiliary:
        pod_configs += _auxiliary_configs(workload, others)
    others += _read_commands(servers + auxiliary)
    for cluster, guesses in clusters:
        pod_configs = [*_cluster_files(cluster, others, guesses), *pod_configs]
    if pod_configs:
        pod_configs[0] = _note_unread_workloads(pod_configs[0], auxiliary)

    others, notes = _drop_superseded(others, pod_configs, workloads, manifests)
    names = map_names_to_pods(servers + auxiliary, manifests)
    changing = list_changing_names(servers + auxiliary, manifests)
    resolved = [
        replace(config, root=substitute_pod_names(config.root, names, changing))
        for config in pod_configs + others
    ]
    return attach_notes(resolved, notes)


def _drop_custom_chart_values(configs: list[Config], workloads: Sequence[Workload]) -> list[Config]:
    """Drop the values of a custom chart, which may look like those of a well-known one."""
    prefixes = []
    for workload in workloads:
        chart, is_template, _ = workload.source.rpartition("templates/")
        if workload_store(workload) and is_template:
            prefixes.append(f"{chart}values")
    return [config for config in configs if not config.name.startswith(tuple(prefixes))]


def _read_commands(workloads: Sequence[Workload]) -> Iterator[Config]:
    """Yield the settings that the commands in each workload's first pod make."""
    containers = [
        started.container for workload in workloads for started in workload.first_pod_containers
    ]
    commands = [*container.commands for container in containers]
    return configs_from_commands(commands)


def _note_unread_workloads(config: Config, workloads: Sequence[Workload]) -> Config:
    """Record the proxies and failover managers whose settings were not found."""
    if not config.instance:
        return config

    unread = tuple(
        workload.name
        for workload in workloads
        if not workload.programs and _UNREAD.search(workload.image)
    )
    return replace(config, instance=replace(config.instance, unread=unread))


def _drop_superseded(
    others: list[Config],
    pod_configs: list[Config],
    workloads: Sequence[Workload],
    manifests: Sequence[Manifest],
) -> tuple[list[Config], list[str]]:
    """Drop the unassigned files of programs that pods run.

    Return the remaining files, and the notes of the dropped ones.
    """
    manifest_files = {manifest.name for manifest in manifests}
    placed = {config.program for config in pod_configs}
    running = set()
    if any(config.pod_set for config in pod_configs + others):
        running = {config.program for workload in workloads for config in workload.programs}

    remaining = []
    notes: list[str] = []
    for config in others:
        in_pods = running if config.name in manifest_files else placed
        if is_unassigned(config) and config.program in in_pods - {MANIFESTS}:
            notes += config.unread
        else:
            remaining.append(config)
    return remaining, notes


def _auxiliary_configs(workload: Workload, others: Sequence[Config]) -> list[Config]:
    if "pgbouncer" in workload.image:
        pooler = pooler_file(workload.root.section("spec"), "replicas", 1)
        return [pod_config(pooler)]
    return [*_attach_nearest_files(workload, others)]


def _find_workloads(manifests: Sequence[Manifest], files: Sequence[str]) -> Iterator[Workload]:
    """Yield the workloads that mention a known program, production files first."""
    names = sort_production_first({manifest.name for manifest in manifests})
    order = {name: index for index, name in enumerate(names)}
    by_key: dict[tuple[str, str], list[Manifest]] = {}
    for manifest in manifests:
        by_key.setdefault(manifest.key, []).append(manifest)

    for manifest in sorted(manifests, key=lambda manifest: order[manifest.name]):
        words = [*line.words for line in manifest.root.everywhere()]
        if "containers" in words and PROGRAM_NAMES.search(" ".join(words)):
            with contextlib.suppress(SpecError):  # scaled to zero
                yield Workload(manifest, by_key, files)


def _attach_nearest_files(workload: Workload, others: Sequence[Config]) -> Iterator[Config]:
    """Yield a workload's configurations; any without a file gets the nearest unassigned files."""

    def rank(file: Config) -> tuple[int, int]:
        roles = {*ROLE.findall(workload.name)} & {*ROLE.findall(file.name)}
        return len(roles), shared_path_depth(str(PurePath(file.name).parent), workload.source)

    if workload.kind == "Job":
        return

    for config in workload.configs():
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
        nearest = [file for file in unassigned if rank(file) == best]
        for file in reversed(nearest):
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
    pods = tuple(pod for pod_set in sets for pod in pod_set.pods)

    selectors = set()
    for workload in workloads:
        lines = (*workload.spec.inside_of("nodeSelector"), *workload.spec.each("nodeName"))
        if lines:
            selectors.add(tuple(line.words for line in lines))

    spread = [*pod_set.spread for pod_set in sets]
    if len(pods) > 1 and len(selectors) == len(pods):
        spread.append((NODE, "required"))

    zones = tuple(zone for pod_set in sets for zone in pod_set.zones)
    return replace(
        sets[0],
        store=workload_store(workloads[0]),
        pods=pods,
        name_pattern="|".join(pod_set.name_pattern for pod_set in sets),
        spread=tuple(spread),
        zones=zones if all(pod_set.zones for pod_set in sets) else (),
        hands_over=_detect_handover(workloads[0]),
        is_guess=any(pod_set.is_guess for pod_set in sets),
        guesses=guesses,
    )


def _detect_handover(workload: Workload) -> str:
    """Return the kind of switchover in a workload's ``preStop`` hooks; empty if there is none."""
    hooks = (line for line in workload.spec.everywhere() if line.words == ("preStop",))
    commands = " ".join(line.value for hook in hooks for line in hook.everywhere()).lower()
    for handover, signature in _HOOKS.items():
        if signature.search(commands):
            return handover
    return ""


def _cluster_files(
    cluster: Sequence[Workload], others: Sequence[Config], guesses: tuple[str, ...]
) -> Iterator[Config]:
    """Yield the configurations of a cluster's pods, with their initial roles."""
    configs = [*_attach_nearest_files(workload, others) for workload in cluster]
    sentinels = [config for config in configs if config.program is SENTINEL_FILES]
    if sentinels and not sentinels[0].root.last("sentinel", "monitor"):
        guesses += ("that the Sentinel quorum is a majority (no sentinel monitor found)",)

    servers = [member for member in cluster if not is_sentinel_only(member)]
    pods = _merge_pod_sets(servers, guesses)
    if not all(server.has_lasting_volume for server in servers):
        pods = replace(pods, unsimulated=(NO_VOLUME,))

    sentinel_pods = pods
    sentinel_workloads = [member for member in cluster if is_sentinel_only(member)]
    if sentinel_workloads:
        sentinel_pods = _merge_pod_sets(sentinel_workloads, guesses=())
        sentinel_pods = replace(sentinel_pods, group=pods.group, scale_up_setting="")

    files: list[PodFile] = []
    if sentinels:
        hosts = tuple(config.hosts[0] for config in sentinels)
        files += _sentinel_files(sentinels, replace(sentinel_pods, pods=hosts), pods.pods[0])

    has_source = sentinels or any(master_line(config.root) for config in configs)
    is_created = not has_source and any(config.program is CLUSTER_NODES for config in others)
    is_sharded = is_created or runs_redis_cluster(cluster[0])
    if pods.store == "redis" and len(pods.pods) > 1 and not (has_source or is_sharded):
        guess = f"that {pods.pods[0]} has replicas (no file configures replication)"
        pods = replace(pods, uncertain=(guess,))

    for config in configs:
        pod = config.hosts[0]
        root = config.root
        if config.program is PATRONI_FILES:
            scope = root.text("scope")
            common = [line for line in root.inside if line.words[0] not in ("name", "restapi")]
            group = scope if scope and not is_placeholder(scope) else pods.group
            files = [*pod_files.patroni_files(replace(pods, group=group, pods=(pod,)), common)]
        elif config.program is REDIS_FILES and is_sharded:
            enabled = directive(pods.mark, "cluster-enabled", "yes")
            root = replace(root, inside=(enabled, *root.inside))
        elif config.program is REDIS_FILES:
            files += pod_files.redis_files(replace(pods, pods=(pods.pods[0], pod)), root.inside)

        for file in reversed(files):
            if file.program == config.program and file.pod == pod:
                root = file.root
                break

        pod_set = None
        if config.program.store:
            pod_set = pods if pod in pods.pods else sentinel_pods
        yield replace(config, root=root, pod_set=pod_set)


def _sentinel_option(line: Directive) -> str:
    """Return the word after ``sentinel``."""
    return line.words[1] if len(line.words) > 1 else ""


def _sentinel_files(configs: Sequence[Config], pods: PodSet, master: str) -> Iterator[PodFile]:
    """Build the files of the Sentinels; without ``sentinel monitor``, the quorum is a majority."""
    directives = configs[0].root.each("sentinel")
    per_pod = re.compile("known-|myid|announce-[ip]")
    lines = [line for line in directives if not per_pod.search(_sentinel_option(line))]

    options: dict[str, Directive | int] = {"quorum": len(pods.pods) // 2 + 1}
    for line in lines:
        if line.value.isdecimal() and len(line.words) > 3:
            option = _sentinel_option(line)
            key = "quorum" if option == "monitor" else option
            options[key] = line

    # Start scripts choose the master at run time, but the quorum is still known.
    quorums = {line.value for line in lines if _sentinel_option(line) == "monitor"}
    monitor = options["quorum"]
    if isinstance(monitor, Directive) and (gap := monitor.mark.gap):
        is_certain = len(quorums) == 1 and gap.value not in quorums and not gap.hides_lines
        if is_certain:
            options["quorum"] = replace(monitor, mark=replace(monitor.mark, gap=None))

    names = (line.words[2] for line in lines if len(line.words) > 3)
    name = next((word for word in names if not is_placeholder(word)), "mymaster")
    others = [line for line in lines if _sentinel_option(line) not in ("monitor", *options)]
    return pod_files.sentinel_files(pods, master, name, options, others)
