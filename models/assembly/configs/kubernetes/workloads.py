"""Complete the files of pods: from workloads, operator settings and tables of kubectl.

The configuration of an operator holds for all its clusters. Tables of kubectl say what the pods are
really called.
"""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from dataclasses import replace

from sengu.models.assembly.configs.config import Config
from sengu.models.assembly.configs.kubernetes.operators import ZALANDO_APART
from sengu.models.assembly.configs.kubernetes.pod_clusters import with_pods
from sengu.models.assembly.configs.kubernetes.pod_files import directive
from sengu.models.assembly.configs.paths import production_first
from sengu.models.base.files.directives import Directive
from sengu.models.base.files.values import on
from sengu.models.kubernetes.config import KUBECTL, MANIFESTS, listed_pods
from sengu.models.kubernetes.pods import NODE, PodSet, Spread


def resolve_pods(configs: Sequence[Config]) -> list[Config]:
    """Return the configurations with a file for each pod; idempotent."""
    return _as_listed(_as_zalando_is_set(with_pods(configs)))


def first_clusters(configs: Sequence[Config]) -> tuple[list[Config], list[PodSet]]:
    """Split off further clusters: the first of each kind, and the pod sets left out.

    One that can fail over comes first, then that of production; ``db.yaml`` before ``db-old.yaml``.
    """
    sets = [*dict.fromkeys(config.pod_set for config in configs if config.pod_set)]
    files = production_first({own.mark.source.rpartition(".")[0] for own in sets})
    order = {file: place for place, file in enumerate(files)}
    sets.sort(key=lambda own: (len(own.pods) < 2, order[own.mark.source.rpartition(".")[0]]))
    first: dict[str, PodSet] = {}
    chosen: dict[tuple[str, str], PodSet] = {}
    left = {
        own: None
        for own in sets
        if first.setdefault(own.store, own).group != own.group
        or chosen.setdefault((own.store, own.called), own) is not own
    }
    return [config for config in configs if config.pod_set not in left], [*left]


def _as_zalando_is_set(configs: list[Config]) -> list[Config]:
    """Anti-affinity and ``failsafe_mode`` are set for all its clusters, in a file of their own."""
    roots = (config.root for config in configs if config.program is MANIFESTS)
    keys = {line.words[0]: line for root in roots for line in root.everywhere() if line.value}
    key = keys.get("pod_antiaffinity_topology_key")
    is_soft = on(keys.get("pod_antiaffinity_preferred_during_scheduling"))
    apart: Spread = ((key.value if key else NODE, "preferred" if is_soft else "required"),)
    firm = "pod_antiaffinity_preferred_during_scheduling: false"
    sets = {own for config in configs if (own := config.pod_set) and own.remedy == ZALANDO_APART}
    changed = {
        pod_set: replace(pod_set, apart=(*pod_set.apart, *apart), remedy=firm)
        for pod_set in sets
        if on(keys.get("enable_pod_antiaffinity"))
    }
    failsafe = keys.get("enable_patroni_failsafe_mode")
    found = []
    for file in configs:
        root, own = file.root, file.pod_set
        dcs = root.at("bootstrap", "dcs")
        if own in sets and dcs and failsafe and on(failsafe) and not dcs.last("failsafe_mode"):
            dcs = replace(
                dcs, inside=(*dcs.inside, directive(failsafe.mark, "failsafe_mode", "true"))
            )
            root = replace(
                root, inside=(*root.inside, directive(dcs.mark, "bootstrap", inside=[dcs]))
            )
        found.append(replace(file, root=root, pod_set=changed.get(own, own) if own else None))
    return found


def _as_listed(configs: list[Config]) -> list[Config]:
    """Call the pods as kubectl does, if it lists as many; the primary comes first."""
    listed = [
        pod for entry in configs if entry.program is KUBECTL for pod in listed_pods(entry.root)
    ]
    names: dict[str, str] = {}
    changed: dict[PodSet | None, PodSet] = {}
    for own in dict.fromkeys(config.pod_set for config in configs if config.pod_set and listed):
        found = {server.name: server for server in listed if re.fullmatch(own.called, server.name)}
        places = {pod: place for place, pod in enumerate(own.pods)}
        pods = sorted(
            found, key=lambda entry: (not found[entry].leads, places.get(entry, len(places)))
        )
        if len(pods) == len(own.pods):
            names |= zip(own.pods, pods, strict=True)
            changed[own] = replace(own, pods=tuple(pods))
    return [
        replace(
            config,
            root=_renamed(config.root, names),
            hosts=tuple(names.get(host, host) for host in config.hosts),
            pod_set=changed.get(config.pod_set, config.pod_set),
        )
        if config.pod_set and names
        else config
        for config in configs
    ]


def _renamed(line: Directive, names: Mapping[str, str]) -> Directive:
    parts = (word.partition(":") for word in line.words)
    words = tuple(names.get(host, host) + colon + port for host, colon, port in parts)
    return Directive(words, line.mark, tuple(_renamed(inner, names) for inner in line.inside))
