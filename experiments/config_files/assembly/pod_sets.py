"""The sets of pods in some configurations, and the choice of one cluster of each kind."""

from collections.abc import Sequence

from sengu.experiments.config_files.assembly.config import Config
from sengu.experiments.config_files.assembly.paths import sort_production_first
from sengu.experiments.config_files.programs.kubernetes.pods import PodSet


def select_first_clusters(configs: Sequence[Config]) -> tuple[list[Config], list[PodSet]]:
    """Select one cluster of each kind; return their configurations and the omitted pod sets.

    Clusters that can fail over are preferred, then production clusters. Ties are broken by file
    name, so ``db.yaml`` precedes ``db-old.yaml``.
    """
    sets = list_pod_sets(configs)
    stems = {pods: pods.mark.source.rpartition(".")[0] for pods in sets}
    order = {stem: index for index, stem in enumerate(sort_production_first(stems.values()))}
    sets.sort(key=lambda pods: (len(pods.pods) < 2, order[stems[pods]]))

    first_groups: dict[str, str] = {}
    chosen: set[tuple[str, str]] = set()
    omitted = []
    for pods in sets:
        first_group = first_groups.setdefault(pods.store, pods.group)
        key = (pods.store, pods.name_pattern)
        if pods.group == first_group and key not in chosen:
            chosen.add(key)
        else:
            omitted.append(pods)

    excluded = set(omitted)
    return [config for config in configs if config.pod_set not in excluded], omitted


def list_pod_sets(configs: Sequence[Config]) -> list[PodSet]:
    """Return each set of pods once, in the order of the configurations."""
    return list(dict.fromkeys(config.pod_set for config in configs if config.pod_set))
