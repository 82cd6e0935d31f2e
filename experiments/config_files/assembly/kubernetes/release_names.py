"""Match a chart's pods by ordinal with their names in other files, which include the release.

Values do not state the name of their release. The chart's ``redis-node-0`` is therefore
``shop-redis-node-0`` in HAProxy's file, or in a connection string.
"""

import re
from collections.abc import Iterable, Sequence
from typing import Final

from sengu.experiments.config_files.assembly.config import Config
from sengu.experiments.config_files.programs.kubernetes.pods import PodSet

_NUMBERED_LABEL: Final = re.compile(r"(?<![\w.-])[a-z][a-z0-9-]{0,60}-\d+(?![\w-])")
"""The first label of a DNS name, if it ends in an ordinal."""

_ROLE_AND_ORDINAL: Final = re.compile(r"[^-]+-\d+$")


def list_numbered_labels(configs: Iterable[Config]) -> list[str]:
    """Return the words in these files that may be names of pods, or of their Services."""
    lines = (line for config in configs for line in config.root.everywhere())
    words = (word for line in lines for word in line.words)
    return [*dict.fromkeys(label for word in words for label in _NUMBERED_LABEL.findall(word))]


def match_by_ordinal(pod_set: PodSet, labels: Sequence[str]) -> list[tuple[str, ...]]:
    """Return the names of the set's pods in each release that the labels mention.

    The release with the most pods among the labels comes first. The result is empty if the labels
    have the set's own names.
    """
    names = [_name_pod(pod_set, label) for label in labels]
    mentioned = [name for name in names if re.fullmatch(pod_set.name_pattern, name)]
    if not set(mentioned).isdisjoint(pod_set.pods):
        return []

    prefixes = dict.fromkeys(_ROLE_AND_ORDINAL.sub("", name) for name in mentioned)
    suffixes = [*_ROLE_AND_ORDINAL.findall(pod) for pod in pod_set.pods]
    releases = [tuple(prefix + suffix for suffix in suffixes) for prefix in prefixes]

    counts = {pods: len(set(pods).intersection(mentioned)) for pods in releases}
    matching = [pods for pods in releases if counts[pods] and len(set(pods)) == len(pod_set.pods)]
    return sorted(matching, key=lambda pods: -counts[pods])


def map_services_to_pods(pod_set: PodSet, labels: Sequence[str]) -> dict[str, list[str]]:
    """Map each label that names the Service of a single pod to that pod."""
    pods = {label: _name_pod(pod_set, label) for label in labels}
    return {label: [pod] for label, pod in pods.items() if pod != label and pod in pod_set.pods}


def _name_pod(pod_set: PodSet, label: str) -> str:
    """Return the name of the pod behind a Service; any other label is unchanged."""
    if pod_set.service_roles is None:
        return label

    service_role, pod_role = pod_set.service_roles
    return re.sub(rf"-{service_role}(?=-\d+$)", f"-{pod_role}", label)
