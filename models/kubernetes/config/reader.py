"""Add the Kubernetes control plane to the draft design, and assign pods to zones."""

from __future__ import annotations

import re
from collections.abc import Iterator
from itertools import cycle
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.models.base.files.directives import Directive
from sengu.models.base.files.errors import Mark
from sengu.models.base.files.formats.mappings import read_yaml
from sengu.models.base.files.programs import ConfiguredProgram
from sengu.models.base.files.sourced import ASSUMED, RESTART, Sourced, as_name
from sengu.models.base.spec.assumed import BOOT
from sengu.models.kubernetes.config.pods import ZONE, PodSet

if TYPE_CHECKING:
    from sengu.models.assembly.configs.deployment import Deployment
    from sengu.models.assembly.configs.draft import Draft

_ASSUMED_ZONES: Final = ("zone-1", "zone-2", "zone-3")
TABLES: Final = f"kubectl get pods -A -o wide and kubectl get nodes -L {ZONE}"


class ListedPod(NamedTuple):
    """A row of ``kubectl get pods -o wide``. ``is_primary`` comes from the pod's role label."""

    name: str
    address: str
    node: str
    is_primary: bool
    mark: Mark


def listed_pods(root: Directive) -> Iterator[ListedPod]:
    """Yield the pods in a kubectl table."""
    for line in root.each("pod"):
        _, name, address, node, role = line.words
        yield ListedPod(name, address, node, role in ("primary", "master"), line.mark)


def running_pods(deployment: Deployment) -> list[ListedPod]:
    """Return the pods in all kubectl tables."""
    return [pod for config in deployment.of(KUBECTL) for pod in listed_pods(config.root)]


def pod_sets(deployment: Deployment) -> list[PodSet]:
    """Return all pod sets that the files create."""
    return [
        *dict.fromkeys(
            config.pod_set for config in deployment.configs if config.pod_set is not None
        )
    ]


def manifests_of_kind(deployment: Deployment, kind: str) -> list[Directive]:
    """Return the manifests of one kind."""
    return [
        config.root for config in deployment.of(MANIFESTS) if config.root.values("kind") == (kind,)
    ]


def add_control_plane(draft: Draft, origin: str) -> None:
    """Add three assumed API servers; ``origin`` is the setting that requires them."""
    servers = Sourced(
        draft.further("control-plane-", (), 3, first=1), f"{origin}; the hosts are {ASSUMED}"
    )
    restart = {"restart": Sourced(RESTART, ASSUMED)}
    draft.blocks["kubernetes"] = {"control-plane": servers, **restart, **_grace_period(draft)}


def _grace_period(draft: Draft) -> dict[str, Sourced]:
    """Return the shorter default grace period if all listed nodes are older than 1.32."""
    nodes = [node for config in draft.deployment.of(KUBECTL) for node in config.root.each("node")]
    versions = [re.match(r"v1\.(\d{1,3})\b", node.words[3]) for node in nodes]
    if nodes and all(version and int(version[1]) < 32 for version in versions):
        return {"node-monitor-grace-period": Sourced("40s", draft.origin(nodes[0]))}
    return {}


def add_service(draft: Draft, store: str, origin: str) -> None:
    """Route applications through the Service of the primary."""
    draft.blocks.setdefault("endpoint", {})[store] = {"provider": Sourced("kubernetes", origin)}
    draft.stores[store] = {"resolver": "endpoint"}


def _place_pods(draft: Draft) -> None:
    """Assign pods to the zones that the files specify.

    Each pod is a host in the design. Pods on the same node share a site that is named after the
    node, so that they can fail together.
    """
    sets = pod_sets(draft.deployment)
    for pod_set in sets:
        draft.left_out.setdefault(pod_set.mark.source, []).extend(pod_set.unsimulated)
        draft.guesses += pod_set.guesses
        draft.uncertain += pod_set.uncertain
        if "templates/" in pod_set.mark.source:
            draft.guesses.append("that the templates use only the chart's own values files")
    for pooler in manifests_of_kind(draft.deployment, "Pooler")[:1]:
        draft.left_out.setdefault(pooler.mark.source, []).append("the connection pooler")
        count, place = pooler.text("spec", "instances") or 1, draft.place(pooler)
        draft.guesses.append(f"that PgBouncer never fails (pods: {count}, {place}; not simulated)")
    pods = [pod for pod in draft.pods if pod in draft.hosts]
    if not pods:
        return
    draft.guesses.append(f"that a pod starts in {BOOT}")
    tables = [line for config in draft.deployment.of(KUBECTL) for line in config.root.each("node")]
    zone_of = {row.words[1]: row.words[2] for row in tables}
    node_of = {pod.name: pod.node for pod in running_pods(draft.deployment)}
    nodes = [node_of.get(pod, "") for pod in pods]
    zones = [zone_of.get(node, "") for node in nodes]
    servers = [host for host in draft.hosts if host.startswith("control-plane-")]
    if all(zones) and len({*zone_of.values()}) > 1:
        draft.zones |= dict(zip(pods, map(as_name, zones), strict=True))
        all_zones = dict.fromkeys(map(as_name, (*zones, *zone_of.values())))
        draft.zones |= dict(zip(servers, cycle(all_zones), strict=False))
    elif all(nodes) and len({*nodes}) < len(nodes):
        draft.zones |= dict(zip(pods, map(as_name, nodes), strict=True))
        draft.zones |= dict.fromkeys(servers, "control-plane")
    elif not all(zones) and not draft.deployment.sites:
        _assume_zones(draft, sets, pods, servers)


def _assume_zones(draft: Draft, sets: list[PodSet], pods: list[str], servers: list[str]) -> None:
    """Spread the pods that have a zone constraint, and put all others in one zone."""
    pinned = [as_name(zone.value) for pod_set in sets for zone in pod_set.zones]
    zones = [*dict.fromkeys((*pinned, *_ASSUMED_ZONES[len({*pinned}) :]))]
    spread = [
        pod_set.pods for pod_set in sets if pod_set.spreads_over_zones or len(pod_set.zones) == 1
    ]
    if spread:
        draft.zones |= dict.fromkeys(pods, zones[0]) | dict(
            zip(servers, cycle(zones), strict=False)
        )
    for members in (pod_set for pod_set in sets if pod_set.pods in spread):
        allowed = [as_name(zone.value) for zone in members.zones] or zones
        draft.zones |= dict(zip(members.pods, cycle(allowed), strict=False))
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
        if "NAME" in words[:2]:
            columns = words
            continue
        row = dict(zip(columns, words, strict=False))
        mark, short_name = Mark(name, number, 1), row.get("NAME", "").rpartition("/")[2]
        if row.get("NODE", "<none>") != "<none>" and row.get("STATUS") != "Completed":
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
