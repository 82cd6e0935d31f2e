"""Group workloads into clusters, choose one of each data store, and give its pods their files.

Start scripts of Redis and Patroni ask the running cluster for their role. That cannot be evaluated,
so the first pod is taken for the first primary.
"""

from __future__ import annotations

import contextlib
import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from itertools import chain
from pathlib import PurePath
from typing import Final

from sengu.models.assembly.configs import pod_files
from sengu.models.assembly.configs.config import Config, with_notes
from sengu.models.assembly.configs.manifests import Manifest
from sengu.models.assembly.configs.operators import pooler
from sengu.models.assembly.configs.pod_containers import Workload, closeness
from sengu.models.assembly.configs.pod_files import PodFile, directive, pod_config
from sengu.models.assembly.configs.processes import overlaid, scripted
from sengu.models.assembly.configs.programs import production_first
from sengu.models.base.files.directives import Directive
from sengu.models.base.files.errors import SpecError
from sengu.models.base.files.formats.mappings import is_yaml
from sengu.models.base.files.placeholders import is_placeholder
from sengu.models.base.files.values import on
from sengu.models.kubernetes.config import MANIFESTS
from sengu.models.kubernetes.pods import NODE, PodSet
from sengu.models.patroni.config import PATRONI_FILES
from sengu.models.redis.config import REDIS_FILES, master_line
from sengu.models.redis_cluster.config import CLUSTER_NODES
from sengu.models.sentinel.config import SENTINEL_FILES

_RELEVANT: Final = re.compile(
    "redis|valkey|sentinel|mysql|maria|galera|percona|patroni|spilo|etcd|proxy|orchestrator"
    "|maxscale|pgbouncer|pgpool|StatefulSet",
    re.IGNORECASE,
)
_UNREAD: Final = re.compile("maxscale|pgpool|proxysql|haproxy|orchestrator|twemproxy|predixy")
_LEADS: Final = re.compile("master|primary|source|leader|seed|bootstrap")
_ROLE: Final = re.compile(
    rf"(?:{_LEADS.pattern}|slave|replica|secondary|tertiary|follower|node|standby|read|write)s?|\d+|-[a-e]$"
)
_HOOKS: Final = {"safely": re.compile(r"prestop-(?:redis|valkey)"), "plain": re.compile("failover")}
"""Patterns of ``preStop`` hooks that fail over; Bitnami's script pauses writes first."""

_ADDRESS: Final = re.compile(
    r"address|host|seeds|announce-ip|node-name|(?:slave|replica)of|monitor"
)
_LIST: Final = re.compile(r"cluster-address|seeds|^hosts?$")
_HOST: Final = re.compile(r"(?<![\w.-])([a-z][\w-]*)(\.[\w.${}<>-]+)?(?=(:\d)?)")


def with_pods(configs: Sequence[Config], files: Sequence[str] = ()) -> list[Config]:
    """Replace manifests by the configurations of their pods; ``files``: those of the repository."""
    manifests = [config for config in configs if isinstance(config, Manifest)]
    others = [config for config in configs if not isinstance(config, Manifest)]
    if not (workloads := [*_workloads(manifests, files)]):
        return others
    # The values of a home-made chart may look like those of a well-known one.
    paths = (own.source.rpartition("templates/") for own in workloads if _store(own))
    values = tuple(f"{chart}values" for chart, is_template, _ in paths if is_template)
    others = [config for config in others if not config.name.startswith(values)]
    clusters = [*_choose(_clusters(workloads), others)]
    servers = [workload for cluster, _ in clusters for workload in cluster]
    beside = _beside([workload for workload in workloads if not _store(workload)], servers)
    containers = [own.container for workload in (*servers, *beside) for own in workload.first]
    found = [config for workload in beside for config in _files_beside(workload, others)]
    others += scripted([command for container in containers for command in container.commands])
    for cluster, guesses in clusters:
        found[:0] = _cluster_files(cluster, others, guesses)
    unread = tuple(own.name for own in beside if not own.programs and _UNREAD.search(own.image))
    found[:1] = (
        replace(c, instance=c.instance and replace(c.instance, unread=unread)) for c in found[:1]
    )
    placed, sources = {config.program for config in found}, {own.name for own in manifests}
    has_store = any(config.pod_set for config in (*found, *others))
    seen = {config.program for own in workloads for config in own.programs if has_store}
    spare = {
        id(config): config.unread
        for config in filter(_is_loose, others)
        if config.program in (seen if config.name in sources else placed) - {MANIFESTS}
    }
    found += (config for config in others if id(config) not in spare)
    names = _names([*servers, *beside], manifests)
    resolved = [replace(config, root=_resolved(config.root, names)) for config in found]
    return with_notes(resolved, chain(*spare.values()))


def _files_beside(workload: Workload, others: Sequence[Config]) -> list[Config]:
    if "pgbouncer" in workload.image:
        return [pod_config(pooler(workload.root.section("spec"), "replicas", 1))]
    return [*_adopted(workload, others)]


def _workloads(manifests: Sequence[Manifest], files: Sequence[str]) -> Iterator[Workload]:
    """Yield the workloads that mention a known program; production first."""
    order = {file: n for n, file in enumerate(production_first({own.name for own in manifests}))}
    for manifest in sorted(manifests, key=lambda manifest: order[manifest.name]):
        words = [word for line in manifest.root.everywhere() for word in line.words]
        if "containers" in words and _RELEVANT.search(" ".join(words)):
            with contextlib.suppress(SpecError):  # scaled to zero
                yield Workload(manifest, manifests, files)


def _store(workload: Workload) -> str:
    stores = (config.program.store for config in workload.programs if workload.kind != "Job")
    return next(filter(None, stores), "")


def _is_loose(config: Config) -> bool:
    return not (config.hosts or config.pod_set or config.instance)


def _runs(workload: Workload, program: object) -> bool:
    return any(config.program is program for config in workload.programs)


def _is_sharded(workload: Workload) -> bool:
    return any(on(config.root.last("cluster-enabled")) for config in workload.programs)


def _clusters(workloads: Sequence[Workload]) -> list[list[Workload]]:
    """Servers belong together if only a role distinguishes them; Sentinels join the nearest."""
    clusters: list[list[Workload]] = []
    servers = (workload for workload in workloads if _store(workload))
    for new in sorted(servers, key=lambda own: (_only_watches(own), not _LEADS.search(own.name))):
        fitting = (cluster for cluster in clusters if _belongs(new, cluster))
        if own := max(
            fitting, key=lambda c: (closeness(c[0].source, new.source), _size(c)), default=None
        ):
            own.append(new)
        elif not _only_watches(new):
            clusters.append([new])
    return clusters


def _only_watches(workload: Workload) -> bool:
    return _runs(workload, SENTINEL_FILES) and not _runs(workload, REDIS_FILES)


def _belongs(new: Workload, cluster: Sequence[Workload]) -> bool:
    def alike(*words: object) -> bool:
        return len({re.sub(r"[\W_]|sentinel", "", _ROLE.sub("", str(word))) for word in words}) == 1

    first = cluster[0]
    is_near = alike(PurePath(new.source).parent, PurePath(first.source).parent)
    if (
        new.name in (own.name for own in cluster)
        or len({new.namespace, first.namespace} - {""}) > 1
    ):
        return False
    if (_store(new), _is_sharded(new)) != (_store(first), _is_sharded(first)):
        return False
    if _only_watches(new):
        return is_near or not any(_runs(own, SENTINEL_FILES) for own in cluster)
    have_roles = all(_ROLE.search(own.name) for own in (new, first))
    return is_near and (alike(new.name, first.name) or have_roles)


def _size(cluster: Sequence[Workload]) -> int:
    return sum(len(workload.pods) + workload.pod_set.is_guess for workload in cluster)


def _choose(
    clusters: Sequence[list[Workload]], others: Sequence[Config]
) -> Iterator[tuple[list[Workload], tuple[str, ...]]]:
    """Yield the first cluster of each store that can fail over, with the guess that this is.

    A single server is left out, unless it is the only store and a StatefulSet. The output of a
    running Redis counts before its manifests.
    """
    sets = (config.pod_set for config in others if config.pod_set)
    taken = {own.store for own in sets if own.pods[1:]}
    for file in (file for file in others if _is_loose(file) and not is_yaml(file.name)):
        if file.program is CLUSTER_NODES or file.root.last("sentinel", "known-sentinel"):
            taken.add("redis")
    large = [cluster for cluster in clusters if _size(cluster) > 1]
    small = [cluster for cluster in clusters if _size(cluster) == 1 and large]
    single = [own for own in clusters if own[0].kind == "StatefulSet" and not (large or taken)]
    ranked = sorted(
        large or single,
        key=lambda own: not any(_is_sharded(w) or _runs(w, SENTINEL_FILES) for w in own),
    )
    for store in dict.fromkeys(_store(own[0]) for own in ranked if _store(own[0]) not in taken):
        first, *further = (own for own in (*ranked, *small) if _store(own[0]) == store)
        names = [f"{own[0].name} ({own[0].source})" for own in (first, *further[:3])]
        yield first, (f"that {names[0]} is meant, not {', '.join(names[1:])}",) * bool(further)


def _beside(workloads: Sequence[Workload], servers: Sequence[Workload]) -> list[Workload]:
    """Proxies, etcd and Jobs; of those with the same name or image, the nearest to the servers."""

    def nearness(workload: Workload) -> int:
        folders = (str(PurePath(server.source).parent) for server in servers)
        return max((closeness(workload.source, folder) for folder in folders), default=0)

    found: dict[str, Workload] = {}
    best: dict[str, int] = {}
    for workload in sorted(workloads, key=nearness, reverse=True):
        if best.setdefault(workload.image, nearness(workload)) == nearness(workload):
            found.setdefault(workload.name, workload)
    return [*found.values()]


def _adopted(workload: Workload, others: Sequence[Config]) -> Iterator[Config]:
    """A program whose file is out of reach gets the nearest loose ones, by its role if possible."""

    def rank(file: Config) -> tuple[int, int]:
        roles = {*_ROLE.findall(workload.name)} & {*_ROLE.findall(file.name)}
        return len(roles), closeness(str(PurePath(file.name).parent), workload.source)

    for config in workload.configs() if workload.kind != "Job" else ():
        assert config.instance is not None
        loose = [file for file in others if file.program is config.program and _is_loose(file)]
        best = None if config.instance.files else max(map(rank, loose), default=None)
        # A manifest among its files would hide the other resources in it.
        own = replace(config, instance=replace(config.instance, files=()))
        for file in (file for file in reversed(loose) if rank(file) == best):
            note = f"{file.name}: assumed to configure {workload.name}, whose file was not found"
            own = replace(own, root=overlaid(file.root, own.root), unread=(*own.unread, note))
        yield own


def _pod_set(workloads: Sequence[Workload], guesses: tuple[str, ...]) -> PodSet:
    """The pods of several workloads as one set; those pinned to different nodes are apart."""
    sets = [workload.pod_set for workload in workloads]
    hooks = (line for line in workloads[0].spec.everywhere() if line.words == ("preStop",))
    runs = " ".join(line.value for hook in hooks for line in hook.everywhere()).lower()
    selectors = ((*w.spec.inside_of("nodeSelector"), *w.spec.each("nodeName")) for w in workloads)
    nodes = {tuple(line.words for line in lines) for lines in selectors} - {()}
    pods = tuple(pod for own in sets for pod in own.pods)
    pinned = ((NODE, "required"),) if len(nodes) == len(pods) > 1 else ()
    return replace(
        sets[0],
        store=_store(workloads[0]),
        pods=pods,
        called="|".join(own.called for own in sets),
        apart=(*(pair for own in sets for pair in own.apart), *pinned),
        zones=tuple(zone for own in sets for zone in own.zones) * all(own.zones for own in sets),
        hands_over=next((way for way, signature in _HOOKS.items() if signature.search(runs)), ""),
        is_guess=any(own.is_guess for own in sets),
        guesses=guesses,
    )


def _cluster_files(
    cluster: Sequence[Workload], others: Sequence[Config], guesses: tuple[str, ...]
) -> Iterator[Config]:
    """Yield the files of a cluster's pods, with their roles at the first start."""
    configs = [config for workload in cluster for config in _adopted(workload, others)]
    watchers = [config for config in configs if config.program is SENTINEL_FILES]
    if watchers and not watchers[0].root.last("sentinel", "monitor"):
        guesses += ("that the quorum of the Sentinels is a majority (no file sets it)",)
    pods = apart = _pod_set([own for own in cluster if not _only_watches(own)], guesses)
    if watching := [*filter(_only_watches, cluster)]:
        apart = replace(_pod_set(watching, ()), group=pods.group, more="")
    files: list[PodFile] = []
    if watchers:
        hosts = tuple(config.hosts[0] for config in watchers)
        files += _watching(watchers, replace(apart, pods=hosts), pods.pods[0])
    has_source = watchers or any(master_line(config.root) for config in configs)
    is_created = not has_source and any(config.program is CLUSTER_NODES for config in others)
    is_sharded = is_created or _is_sharded(cluster[0])
    if pods.store == "redis" and pods.pods[1:] and not (has_source or is_sharded):
        pods = replace(pods, uncertain=(f"that {pods.pods[0]} has replicas (no file says so)",))
    for config in configs:
        pod, root = config.hosts[0], config.root
        if config.program is PATRONI_FILES:
            scope = root.text("scope")
            common = [line for line in root.inside if line.words[0] not in ("name", "restapi")]
            group = scope if scope and not is_placeholder(scope) else pods.group
            files = [*pod_files.patroni(replace(pods, group=group, pods=(pod,)), common)]
        elif config.program is REDIS_FILES and is_sharded:
            root = replace(
                root, inside=(directive(pods.mark, "cluster-enabled", "yes"), *root.inside)
            )
        elif config.program is REDIS_FILES:
            files += pod_files.redis(replace(pods, pods=(pods.pods[0], pod)), root.inside)
        own = (
            file.root
            for file in reversed(files)
            if (file.program, file.pod) == (config.program, pod)
        )
        pod_set = (pods if pod in pods.pods else apart) if config.program.store else None
        yield replace(config, root=next(own, root), pod_set=pod_set)


def _watching(configs: Sequence[Config], pods: PodSet, master: str) -> Iterator[PodFile]:
    """Without a ``sentinel monitor`` line, the quorum is assumed to be a majority."""
    every = configs[0].root.each("sentinel")
    lines = [
        line
        for line in every
        if not re.search("known-|myid|announce-[ip]", "".join(line.words[1:2]))
    ]
    options: dict[str, Directive | int] = {"quorum": len(pods.pods) // 2 + 1}
    for line in (line for line in lines if line.value.isdecimal() and len(line.words) > 3):
        options["quorum" if line.words[1] == "monitor" else line.words[1]] = line
    names = (line.words[2] for line in lines if len(line.words) > 3)
    name = next((word for word in names if not is_placeholder(word)), "mymaster")
    more = [line for line in lines if "".join(line.words[1:2]) not in ("monitor", *options)]
    return pod_files.sentinels(pods, master, name, options, more)


def _names(workloads: Sequence[Workload], manifests: Sequence[Manifest]) -> dict[str, list[str]]:
    """The pods behind the name of each pod and Service."""
    names = {pod: [pod] for workload in workloads if workload.programs for pod in workload.pods}
    for service in (manifest for manifest in manifests if manifest.key[0] == "Service"):
        pods = [pod for own in workloads if own.programs for pod in own.selected_by(service.root)]
        names |= {service.key[1]: pods} if pods else {}
    return names


def _resolved(line: Directive, names: Mapping[str, list[str]]) -> Directive:
    """Replace DNS names by those of pods; in a list of members, a Service by all its pods."""
    key = " ".join(line.words[: 1 + (line.words[:1] == ("sentinel",))])

    def pod(found: re.Match[str]) -> str:
        pods = names.get(found[1], [])
        is_host = found[3] or _ADDRESS.search(key) or ".svc" in found[0] or key == "server"
        return (
            ",".join(pods) if is_host and pods and (not pods[1:] or _LIST.search(key)) else found[0]
        )

    start = {"server": 2, "sentinel monitor": 3}.get(key, 1)
    words = (*line.words[:start], *(_HOST.sub(pod, word) for word in line.words[start:]))
    return Directive(words, line.mark, tuple(_resolved(inner, names) for inner in line.inside))
