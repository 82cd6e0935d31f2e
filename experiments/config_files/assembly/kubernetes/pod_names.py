"""Resolve the DNS names of Services and pods in configuration files."""

import re
from collections.abc import Collection, Mapping, Sequence
from dataclasses import replace
from typing import Final

from sengu.experiments.config_files.assembly.kubernetes.manifests import Manifest
from sengu.experiments.config_files.assembly.kubernetes.pod_containers import Workload
from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.spec.errors import Mark

_ADDRESS: Final = re.compile(
    r"address|host|seeds|announce-ip|node-name|(?:slave|replica)of|monitor"
)
"""Settings whose value is a host."""

_LIST: Final = re.compile(r"cluster-address|seeds|^hosts?$")
"""Settings whose value is a list of members."""

_HOST: Final = re.compile(r"(?<![\w.-])([a-z][\w-]*)(\.[\w.${}<>-]+)?(?=(:\d)?)")
"""A DNS name; its groups are the first label, the domain, and the start of a port."""


def map_names_to_pods(
    workloads: Sequence[Workload], manifests: Sequence[Manifest]
) -> dict[str, list[str]]:
    """Map each pod name and Service name to the pods that it resolves to."""
    known = [workload for workload in workloads if workload.programs]
    names = {pod: [pod] for workload in known for pod in workload.pods}

    for manifest in manifests:
        kind, name = manifest.key
        if kind != "Service":
            continue
        pods = [*workload.select_pods(manifest.root) for workload in known]
        if pods:
            names[name] = pods
    return names


def list_changing_names(workloads: Sequence[Workload], manifests: Sequence[Manifest]) -> set[str]:
    """Return the names that resolve to a pod's own address: pods and headless Services."""
    names = {*workload.pods for workload in workloads}
    for manifest in manifests:
        kind, name = manifest.key
        if kind == "Service" and manifest.root.text("spec", "clusterIP") == "None":
            names.add(name)
        elif kind == "Service":
            names.discard(name)
    return names


def substitute_pod_names(
    line: Directive, names: Mapping[str, list[str]], changing: Collection[str] = ()
) -> Directive:
    """Replace DNS names with pod names. In a member list, a Service expands to all its pods.

    The position of a ``server`` line keeps the name as written, if it is ``changing``.
    """
    key_length = 2 if line.words[:1] == ("sentinel",) else 1
    key = " ".join(line.words[:key_length])

    def resolve(match: re.Match[str]) -> str:
        label, _, port = match.groups()
        pods = names.get(label, [])
        is_host = port or _ADDRESS.search(key) or ".svc" in match[0] or key == "server"
        if is_host and pods and (len(pods) == 1 or _LIST.search(key)):
            return ",".join(pods)
        return match[0]

    # The word after "server" or "sentinel monitor" is a label, not a host.
    start = {"server": 2, "sentinel monitor": 3}.get(key, 1)
    values = tuple(_HOST.sub(resolve, word) for word in line.words[start:])
    children = tuple(substitute_pod_names(child, names, changing) for child in line.inside)
    mark = _note_pod_name(line, changing)
    return Directive(line.words[:start] + values, mark, children)


def _note_pod_name(line: Directive, changing: Collection[str]) -> Mark:
    """Return the position of a line, with the name of HAProxy's server if that is ``changing``."""
    match line.words:
        case ("server", _, address, *_) | ("server-template", _, _, address, *_):
            name = _HOST.search(address.rpartition("@")[2])
            if name and name[1] in changing:
                return replace(line.mark, pod_name=name[0])
    return line.mark
