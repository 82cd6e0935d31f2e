"""Add the Kubernetes control plane to the draft design, and assign pods to zones."""

import re
from collections.abc import Iterable, Iterator
from itertools import cycle
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.formats.mappings import read_yaml
from sengu.experiments.config_files.base.programs import ConfiguredProgram
from sengu.experiments.config_files.programs.kubernetes.pods import ZONE, PodSet
from sengu.experiments.spec.errors import Mark
from sengu.models.base.spec.assumed import BOOT
from sengu.models.base.spec.sourced import ASSUMED, RESTART, Sourced, as_name

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.deployment import Deployment
    from sengu.experiments.config_files.assembly.draft import Draft

_ASSUMED_ZONES: Final = ("zone-1", "zone-2", "zone-3")
TABLES: Final = f"kubectl get pods -A -o wide and kubectl get nodes -L {ZONE}"


class ListedPod(NamedTuple):
    """A row of ``kubectl get pods -o wide``. ``is_primary`` comes from the pod's role label."""

    name: str
    address: str
    node: str
    is_primary: bool
    mark: Mark


class _ListedNode(NamedTuple):
    """A row of ``kubectl get nodes`` that has a zone."""

    name: str
    zone: str
    version: str
    line: Directive


def _list_nodes(deployment: Deployment) -> list[_ListedNode]:
    """Return the nodes in all kubectl tables."""
    nodes = []
    for config in deployment.of(KUBECTL):
        for line in config.root.each("node"):
            _, name, zone, version = line.words
            nodes.append(_ListedNode(name, zone, version, line))
    return nodes


def listed_pods(root: Directive) -> Iterator[ListedPod]:
    """Yield the pods in a kubectl table."""
    for line in root.each("pod"):
        _, name, address, node, role = line.words
        is_primary = role in ("primary", "master")
        yield ListedPod(name, address, node, is_primary, line.mark)


def running_pods(deployment: Deployment) -> list[ListedPod]:
    """Return the pods in all kubectl tables."""
    return [*listed_pods(config.root) for config in deployment.of(KUBECTL)]


def pod_sets(deployment: Deployment) -> list[PodSet]:
    """Return all pod sets that the files create."""
    sets = [config.pod_set for config in deployment.configs if config.pod_set is not None]
    return list(dict.fromkeys(sets))


def manifests_of_kind(deployment: Deployment, kind: str) -> list[Directive]:
    """Return the manifests of one kind."""
    manifests = [config.root for config in deployment.of(MANIFESTS)]
    return [manifest for manifest in manifests if manifest.values("kind") == (kind,)]


def add_control_plane(draft: Draft, origin: str) -> None:
    """Add three assumed API servers; ``origin`` is the setting that requires them."""
    hosts = draft.further("control-plane-", (), 3, first=1)
    draft.blocks["kubernetes"] = {
        "control-plane": Sourced(hosts, f"{origin}; the hosts are {ASSUMED}"),
        "restart": Sourced(RESTART, ASSUMED),
        **_grace_period(draft),
    }


def _grace_period(draft: Draft) -> dict[str, Sourced]:
    """Return the shorter default grace period if all listed nodes are older than 1.32."""
    nodes = _list_nodes(draft.deployment)
    if nodes and all(_is_before_1_32(node.version) for node in nodes):
        return {"node-monitor-grace-period": Sourced("40s", draft.origin(nodes[0].line))}
    return {}


def _is_before_1_32(version: str) -> bool:
    minor = re.match(r"v1\.(\d{1,3})\b", version)
    return minor is not None and int(minor[1]) < 32


def add_service(draft: Draft, store: str, origin: str) -> None:
    """Route applications through the Service of the primary."""
    endpoints = draft.blocks.setdefault("endpoint", {})
    endpoints[store] = {"provider": Sourced("kubernetes", origin)}
    draft.stores[store] = {"resolver": "endpoint"}


def _place_pods(draft: Draft) -> None:
    """Assign pods to the zones that the files specify.

    Each pod is a host in the design. Pods on the same node share a site that is named after the
    node, so that they can fail together.
    """
    sets = pod_sets(draft.deployment)
    _report_assumptions(draft, sets)

    pods = [pod for pod in draft.pods if pod in draft.hosts]
    if not pods:
        return
    draft.guesses.append(f"that a pod starts in {BOOT}")

    zone_of = {node.name: node.zone for node in _list_nodes(draft.deployment)}
    node_of = {pod.name: pod.node for pod in running_pods(draft.deployment)}
    nodes = [node_of.get(pod, "") for pod in pods]
    zones = [zone_of.get(node, "") for node in nodes]
    servers = [host for host in draft.hosts if host.startswith("control-plane-")]

    has_several_zones = len(set(zone_of.values())) > 1
    pods_share_a_node = len(set(nodes)) < len(nodes)
    if all(zones) and has_several_zones:
        for pod, zone in zip(pods, zones, strict=True):
            draft.zones[pod] = as_name(zone)
        all_zones = dict.fromkeys(as_name(zone) for zone in (*zones, *zone_of.values()))
        draft.zones |= _assign_round_robin(servers, all_zones)
    elif all(nodes) and pods_share_a_node:
        for pod, node in zip(pods, nodes, strict=True):
            draft.zones[pod] = as_name(node)
        draft.zones |= dict.fromkeys(servers, "control-plane")
    elif not all(zones) and not draft.deployment.sites:
        _assume_zones(draft, sets, pods, servers)


def _report_assumptions(draft: Draft, sets: list[PodSet]) -> None:
    """Report what was guessed about the pods, and what is not simulated."""
    for pod_set in sets:
        draft.left_out.setdefault(pod_set.mark.source, []).extend(pod_set.unsimulated)
        draft.guesses += pod_set.guesses
        draft.uncertain += pod_set.uncertain
        if "templates/" in pod_set.mark.source:
            draft.guesses.append("that the templates use only the chart's own values files")

    poolers = manifests_of_kind(draft.deployment, "Pooler")
    if poolers:
        pooler = poolers[0]
        draft.left_out.setdefault(pooler.mark.source, []).append("the connection pooler")
        count = pooler.text("spec", "instances") or 1
        place = draft.place(pooler)
        draft.guesses.append(f"that PgBouncer never fails (pods: {count}, {place}; not simulated)")


def _assign_round_robin(hosts: Iterable[str], zones: Iterable[str]) -> dict[str, str]:
    return dict(zip(hosts, cycle(zones), strict=False))


def _assume_zones(draft: Draft, sets: list[PodSet], pods: list[str], servers: list[str]) -> None:
    """Spread the pods that have a zone constraint, and put all others in one zone."""
    pinned = [as_name(zone.value) for pod_set in sets for zone in pod_set.zones]
    missing = _ASSUMED_ZONES[len(set(pinned)) :]
    zones = list(dict.fromkeys((*pinned, *missing)))

    spread = [
        pod_set.pods for pod_set in sets if pod_set.spreads_over_zones or len(pod_set.zones) == 1
    ]
    if spread:
        draft.zones |= dict.fromkeys(pods, zones[0])
        draft.zones |= _assign_round_robin(servers, zones)
    for pod_set in sets:
        if pod_set.pods in spread:
            allowed = [as_name(zone.value) for zone in pod_set.zones]
            draft.zones |= _assign_round_robin(pod_set.pods, allowed or zones)

    unspread_pods = [pod for pod in pods if not any(pod in members for members in spread)]
    reason = f"For the actual placement, pass the output of {TABLES}"
    if len(unspread_pods) > 1:
        draft.omitted.append(
            f"the zones of {unspread_pods[0]} and the other pods: the files do not spread these "
            f"pods, so all are simulated in one zone. {reason}"
        )
    elif spread and not pinned:
        draft.omitted.append(
            f"zone capacity: all three zones are assumed to have room for the pods. {reason}"
        )


def _read_kubectl(text: str, name: str) -> Directive:
    """Parse kubectl tables into pods with their nodes, and nodes with their zones."""
    rows: list[Directive] = []
    columns: list[str] = []
    for number, line in enumerate(text.splitlines(), 1):
        words = re.split(r"\s{2,}|\t", line.strip())
        is_header = "NAME" in words[:2]
        if is_header:
            columns = words
            continue

        row = dict(zip(columns, words, strict=False))
        mark = Mark(name, number, 1)
        _kind, _, short_name = row.get("NAME", "").rpartition("/")

        is_scheduled_pod = row.get("NODE", "<none>") != "<none>"
        if is_scheduled_pod and row.get("STATUS") != "Completed":
            role = next((word for column, word in row.items() if column.endswith("ROLE")), "")
            rows.append(Directive(("pod", short_name, row.get("IP", ""), row["NODE"], role), mark))
        elif row.get("ZONE"):
            rows.append(Directive(("node", short_name, row["ZONE"], row.get("VERSION", "")), mark))

    return Directive((), Mark(name, 1, 1), tuple(rows))


KUBECTL: Final = ConfiguredProgram(
    "kubectl",
    _read_kubectl,
    re.compile(r"^(?:NAMESPACE {2,})?(NAME {2,}.*\b(?:NODE|ZONE)\b)", re.MULTILINE),
)
"""Output of ``kubectl get pods -o wide`` or ``kubectl get nodes -L topology.kubernetes.io/zone``.
"""

MANIFESTS: Final = ConfiguredProgram(
    "Kubernetes", read_yaml, re.compile("(?!)"), block="kubernetes", add=_place_pods
)
"""Manifests that affect pods defined elsewhere: StatefulSets, budgets and operator settings."""
