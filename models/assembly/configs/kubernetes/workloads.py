"""Complete the pod configurations from workloads, operator settings and ``kubectl get`` output.

An operator's configuration applies to all its clusters. The output of ``kubectl get`` provides the
pods' real names.
"""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from dataclasses import replace

from sengu.models.assembly.configs.config import Config
from sengu.models.assembly.configs.kubernetes.operators import ZALANDO_ANTI_AFFINITY
from sengu.models.assembly.configs.kubernetes.pod_clusters import expand_pods
from sengu.models.assembly.configs.kubernetes.pod_files import directive
from sengu.models.assembly.configs.paths import sort_production_first
from sengu.models.base.files.directives import Directive
from sengu.models.base.files.values import is_enabled
from sengu.models.kubernetes.config.pods import NODE, PodSet, Spread
from sengu.models.kubernetes.config.reader import KUBECTL, MANIFESTS, listed_pods


def resolve_pods(configs: Sequence[Config]) -> list[Config]:
    """Expand the configurations so that each pod has its own. This is idempotent."""
    return _apply_pod_names(_apply_zalando_settings(expand_pods(configs)))


def select_first_clusters(configs: Sequence[Config]) -> tuple[list[Config], list[PodSet]]:
    """Select one cluster of each kind; return their configurations and the omitted pod sets.

    Clusters that can fail over are preferred, then production clusters. Ties are broken by file
    name, so ``db.yaml`` precedes ``db-old.yaml``.
    """
    sets = [*dict.fromkeys(config.pod_set for config in configs if config.pod_set)]
    files = sort_production_first({pods.mark.source.rpartition(".")[0] for pods in sets})
    order = {file: index for index, file in enumerate(files)}
    sets.sort(key=lambda pods: (len(pods.pods) < 2, order[pods.mark.source.rpartition(".")[0]]))
    first: dict[str, PodSet] = {}
    chosen: dict[tuple[str, str], PodSet] = {}
    omitted = {
        pods: None
        for pods in sets
        if first.setdefault(pods.store, pods).group != pods.group
        or chosen.setdefault((pods.store, pods.name_pattern), pods) is not pods
    }
    return [config for config in configs if config.pod_set not in omitted], [*omitted]


def _apply_zalando_settings(configs: list[Config]) -> list[Config]:
    """Apply the anti-affinity and ``failsafe_mode`` of Zalando's operator to all its clusters."""
    roots = (config.root for config in configs if config.program is MANIFESTS)
    keys = {line.words[0]: line for root in roots for line in root.everywhere() if line.value}
    key = keys.get("pod_antiaffinity_topology_key")
    is_soft = is_enabled(keys.get("pod_antiaffinity_preferred_during_scheduling"))
    anti_affinity: Spread = ((key.value if key else NODE, "preferred" if is_soft else "required"),)
    remedy = "pod_antiaffinity_preferred_during_scheduling: false"
    sets = {
        pods
        for config in configs
        if (pods := config.pod_set) and pods.remedy == ZALANDO_ANTI_AFFINITY
    }
    changed = {
        pod_set: replace(pod_set, spread=(*pod_set.spread, *anti_affinity), remedy=remedy)
        for pod_set in sets
        if is_enabled(keys.get("enable_pod_antiaffinity"))
    }
    failsafe = keys.get("enable_patroni_failsafe_mode")
    updated = []
    for file in configs:
        root, pods = file.root, file.pod_set
        dcs = root.at("bootstrap", "dcs")
        if (
            pods in sets
            and dcs
            and failsafe
            and is_enabled(failsafe)
            and not dcs.last("failsafe_mode")
        ):
            dcs = replace(
                dcs, inside=(*dcs.inside, directive(failsafe.mark, "failsafe_mode", "true"))
            )
            root = replace(
                root, inside=(*root.inside, directive(dcs.mark, "bootstrap", inside=[dcs]))
            )
        updated.append(replace(file, root=root, pod_set=changed.get(pods, pods) if pods else None))
    return updated


def _apply_pod_names(configs: list[Config]) -> list[Config]:
    """Use the pod names from ``kubectl get``, primary first, if the number of pods matches."""
    listed = [
        pod for entry in configs if entry.program is KUBECTL for pod in listed_pods(entry.root)
    ]
    names: dict[str, str] = {}
    changed: dict[PodSet | None, PodSet] = {}
    for pod_set in dict.fromkeys(config.pod_set for config in configs if config.pod_set and listed):
        by_name = {
            server.name: server
            for server in listed
            if re.fullmatch(pod_set.name_pattern, server.name)
        }
        positions = {pod: index for index, pod in enumerate(pod_set.pods)}
        pods = sorted(
            by_name,
            key=lambda entry: (not by_name[entry].is_primary, positions.get(entry, len(positions))),
        )
        if len(pods) == len(pod_set.pods):
            names |= zip(pod_set.pods, pods, strict=True)
            changed[pod_set] = replace(pod_set, pods=tuple(pods))
    return [
        replace(
            config,
            root=_rename_hosts(config.root, names),
            hosts=tuple(names.get(host, host) for host in config.hosts),
            pod_set=changed.get(config.pod_set, config.pod_set),
        )
        if config.pod_set and names
        else config
        for config in configs
    ]


def _rename_hosts(line: Directive, names: Mapping[str, str]) -> Directive:
    parts = (word.partition(":") for word in line.words)
    words = tuple(names.get(host, host) + colon + port for host, colon, port in parts)
    return Directive(words, line.mark, tuple(_rename_hosts(inner, names) for inner in line.inside))
