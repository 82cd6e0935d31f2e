"""Complete the pod configurations from workloads, operator settings and ``kubectl get`` output.

An operator's configuration applies to all its clusters. The output of ``kubectl get`` provides the
pods' real names.
"""

import re
from collections.abc import Mapping, Sequence
from dataclasses import replace

from sengu.experiments.config_files.assembly.config import Config
from sengu.experiments.config_files.assembly.kubernetes.operators import ZALANDO_ANTI_AFFINITY
from sengu.experiments.config_files.assembly.kubernetes.pod_clusters import expand_pods
from sengu.experiments.config_files.assembly.kubernetes.pod_files import directive
from sengu.experiments.config_files.assembly.kubernetes.pod_names import substitute_pod_names
from sengu.experiments.config_files.assembly.kubernetes.release_names import (
    list_numbered_labels,
    map_services_to_pods,
    match_by_ordinal,
)
from sengu.experiments.config_files.assembly.pod_sets import list_pod_sets
from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.values import is_enabled
from sengu.experiments.config_files.programs.kubernetes.pods import NODE, PodSet, Spread
from sengu.experiments.config_files.programs.kubernetes.reader import (
    KUBECTL,
    MANIFESTS,
    listed_pods,
)


def resolve_pods(configs: Sequence[Config]) -> list[Config]:
    """Expand the configurations so that each pod has its own. This is idempotent."""
    expanded = expand_pods(configs)
    expanded = _apply_zalando_settings(expanded)
    expanded = _apply_pod_names(expanded)
    return _apply_release_names(expanded)


def _apply_zalando_settings(configs: list[Config]) -> list[Config]:
    """Apply the anti-affinity and ``failsafe_mode`` of Zalando's operator to all its clusters."""
    roots = (config.root for config in configs if config.program is MANIFESTS)
    keys = {line.words[0]: line for root in roots for line in root.everywhere() if line.value}
    sets = {pods for pods in list_pod_sets(configs) if pods.remedy == ZALANDO_ANTI_AFFINITY}

    changed: dict[PodSet | None, PodSet] = {}
    if is_enabled(keys.get("enable_pod_antiaffinity")):
        changed = {pods: _add_anti_affinity(pods, keys) for pods in sets}

    failsafe = keys.get("enable_patroni_failsafe_mode")
    updated = []
    for config in configs:
        root = config.root
        if config.pod_set in sets and failsafe and is_enabled(failsafe):
            root = _enable_failsafe(root, failsafe)
        pod_set = changed.get(config.pod_set, config.pod_set)
        updated.append(replace(config, root=root, pod_set=pod_set))
    return updated


def _add_anti_affinity(pods: PodSet, settings: Mapping[str, Directive]) -> PodSet:
    key_line = settings.get("pod_antiaffinity_topology_key")
    topology_key = key_line.value if key_line else NODE
    is_soft = is_enabled(settings.get("pod_antiaffinity_preferred_during_scheduling"))
    anti_affinity: Spread = ((topology_key, "preferred" if is_soft else "required"),)

    remedy = "pod_antiaffinity_preferred_during_scheduling: false"
    return replace(pods, spread=(*pods.spread, *anti_affinity), remedy=remedy)


def _enable_failsafe(root: Directive, switch: Directive) -> Directive:
    """Enable ``failsafe_mode`` in a Patroni file, unless the cluster sets it itself."""
    dcs = root.at("bootstrap", "dcs")
    if dcs is None or dcs.last("failsafe_mode"):
        return root

    setting = directive(switch.mark, "failsafe_mode", "true")
    dcs = replace(dcs, inside=(*dcs.inside, setting))
    bootstrap = directive(dcs.mark, "bootstrap", inside=[dcs])
    return replace(root, inside=(*root.inside, bootstrap))


def _apply_pod_names(configs: list[Config]) -> list[Config]:
    """Use the pod names from ``kubectl get``, primary first, if the number of pods matches."""
    outputs = [config.root for config in configs if config.program is KUBECTL]
    is_primary = {pod.name: pod.is_primary for output in outputs for pod in listed_pods(output)}
    if not is_primary:
        return configs

    changed: dict[PodSet, PodSet] = {}
    for pod_set in list_pod_sets(configs):
        pods = _match_listed_pods(pod_set, is_primary)
        if len(pods) == len(pod_set.pods):
            changed[pod_set] = replace(pod_set, pods=tuple(pods))
    return _rename_pods(configs, changed)


def _apply_release_names(configs: list[Config]) -> list[Config]:
    """Give a chart's pods their names in the other files, and resolve the pods' own Services."""
    if not list_pod_sets(configs):
        return configs

    labels = list_numbered_labels(config for config in configs if not config.pod_set)
    changed: dict[PodSet, PodSet] = {}
    services: dict[str, list[str]] = {}
    for pod_set in list_pod_sets(configs):
        if releases := match_by_ordinal(pod_set, labels):
            pods, *others = releases
            guesses = [f"that {pod_set.pods[0]} is {pods[0]}, not {other[0]}" for other in others]
            changed[pod_set] = replace(pod_set, pods=pods, guesses=(*pod_set.guesses, *guesses[:3]))
        services |= map_services_to_pods(changed.get(pod_set, pod_set), labels)

    if services:
        configs = [
            replace(each, root=substitute_pod_names(each.root, services)) for each in configs
        ]
    return _rename_pods(configs, changed)


def _rename_pods(configs: list[Config], changed: Mapping[PodSet, PodSet]) -> list[Config]:
    """Replace pod sets, and the names of their pods in the pods' own files."""
    names: dict[str, str] = {}
    for old, new in changed.items():
        names.update(zip(old.pods, new.pods, strict=True))

    renamed = list(configs)
    for index, config in enumerate(configs):
        if config.pod_set and names:
            renamed[index] = replace(
                config,
                root=_rename_hosts(config.root, names),
                hosts=tuple(names.get(host, host) for host in config.hosts),
                pod_set=changed.get(config.pod_set, config.pod_set),
            )
    return renamed


def _match_listed_pods(pod_set: PodSet, is_primary: Mapping[str, bool]) -> list[str]:
    """Return the listed pods that belong to a set: the primary, then in the set's own order."""
    positions = {pod: index for index, pod in enumerate(pod_set.pods)}
    pods = [pod for pod in is_primary if re.fullmatch(pod_set.name_pattern, pod)]
    return sorted(pods, key=lambda pod: (not is_primary[pod], positions.get(pod, len(positions))))


def _rename_hosts(line: Directive, names: Mapping[str, str]) -> Directive:
    parts = (word.partition(":") for word in line.words)
    words = tuple(names.get(host, host) + colon + port for host, colon, port in parts)
    return Directive(words, line.mark, tuple(_rename_hosts(inner, names) for inner in line.inside))
