"""Pods that are alone or share a node, and pods that no node can be emptied of."""

from __future__ import annotations

import math
import re
from collections.abc import Iterator
from typing import TYPE_CHECKING, Final

from sengu.models.base.files.findings import Breach, rule
from sengu.models.base.files.values import number
from sengu.models.kubernetes.config import MANIFESTS, ListedPod, of_kind, pod_sets, running_pods
from sengu.models.kubernetes.pods import ZONE, PodSet, labels_at

if TYPE_CHECKING:
    from sengu.models.assembly.configs.deployment import Deployment
    from sengu.models.base.files.directives import Directive

_DOCS: Final = "https://kubernetes.io/docs"
_PLACES: Final = f"{_DOCS}/concepts/scheduling-eviction/assign-pod-node/"


@rule(
    "warning",
    "A database with one pod is down until its node is back",
    happens="Nothing can take over. The pod is not replaced while its node is silent. A drain of "
    "its node hangs on the disruption budget, or without one is an outage, too.",
    source=f"{_DOCS}/tasks/run-application/force-delete-stateful-set-pod/",
)
def single_instance(deployment: Deployment) -> Iterator[Breach]:
    """A resource or a chart makes one pod with data."""
    for pod_set in pod_sets(deployment):
        if len(pod_set.pods) == 1 and pod_set.more:
            yield Breach(pod_set.mark, f"{pod_set.pods[0]} is the only one", pod_set.more)


@rule(
    "warning",
    "No Sentinel promotes a replica",
    happens="The replicas only serve reads. When the node of the master is lost, nobody can write "
    "until it is back.",
    source="https://github.com/redis/redis-doc/blob/master/docs/management/sentinel.md",
)
def pods_without_sentinel(deployment: Deployment) -> Iterator[Breach]:
    """Several pods of Redis are no cluster, and no file is of a Sentinel."""
    if not any(config.program.block == "sentinel" for config in deployment.configs):
        own = (config for config in deployment.configs if not config.root.last("cluster-enabled"))
        servers = (config.pod_set for config in own if config.hosts)
        for pods in {
            pods: None for pods in servers if pods and pods.store == "redis" and pods.pods[1:]
        }:
            instead = "sentinel.enabled: true in Bitnami's chart, or three pods of Sentinel"
            yield Breach(pods.mark, f"{pods.pods[0]} stays the master", instead)


@rule(
    "warning",
    "The Helm chart ignores this value",
    happens="Its template does not pass the key on, so the cluster keeps the operator's default. "
    "The simulation does the same.",
    source="https://github.com/cloudnative-pg/charts/blob/main/charts/cluster/templates/cluster.yaml",
)
def chart_drops_value(deployment: Deployment) -> Iterator[Breach]:
    """A key under ``cluster`` that CloudNativePG's chart 0.8.1 does not know."""
    for pods in pod_sets(deployment):
        for line in pods.dropped:
            key = line.words[0]
            instead = _CHART_ALTERNATIVES.get(key, f"a post-renderer that sets spec.{key}")
            yield Breach(line.mark, f"cluster.{key}", instead)


_CHART_ALTERNATIVES: Final = {
    "smartShutdownTimeout": "cluster.stopDelay: 180, which leaves no time for a smart shutdown",
    **dict.fromkeys(
        ("minSyncReplicas", "maxSyncReplicas"),
        "cluster.postgresql.synchronous: {method: any, number: 1}",
    ),
    "topologySpreadConstraints": "cluster.affinity.topologyKey",
}


@rule(
    "error",
    "Pods that start at the same time each become a master",
    happens="A pod that finds no Sentinel and no saved sentinel.conf makes itself the master. "
    "After a restart of all pods several accept writes, and stay so. This is not simulated.",
    source="https://github.com/bitnami/charts/blob/main/bitnami/redis/templates/scripts-configmap.yaml",
)
def pods_start_as_masters(deployment: Deployment) -> Iterator[Breach]:
    """Bitnami's chart with ``podManagementPolicy: Parallel``, and Sentinels without a volume."""
    for pods in _several(deployment):
        if pods.parallel_start is not None:
            values = "podManagementPolicy: Parallel, and sentinel.persistence is off"
            instead = "sentinel.persistence.enabled: true, and podManagementPolicy: OrderedReady"
            yield Breach(pods.parallel_start.mark, values, instead)


def _several(deployment: Deployment) -> Iterator[PodSet]:
    return (pod_set for pod_set in pod_sets(deployment) if len(pod_set.pods) > 1)


@rule(
    "warning",
    "All pods of this cluster may stand on one node",
    happens="Its loss takes the primary and those that could replace it.",
    source=_PLACES,
)
def pods_may_share_a_node(deployment: Deployment) -> Iterator[Breach]:
    """Neither their file nor their operator asks for anti-affinity or a spread."""
    for pods in _several(deployment):
        if not pods.apart:
            yield Breach(
                pods.mark, f"nothing keeps {pods.pods[0]} and the others apart", pods.remedy
            )


@rule(
    "notice",
    "The pods are kept apart only while there is room",
    happens="When nodes are full or drained, two pods come to one node, and stay there. Where it "
    "is required, the second one waits until there is a node for it.",
    source=_PLACES,
)
def pods_apart_if_possible(deployment: Deployment) -> Iterator[Breach]:
    """All anti-affinity is ``preferred``, and every spread ``ScheduleAnyway``."""
    for pods in _several(deployment):
        if {firmness for _, firmness in pods.apart} == {"preferred"}:
            yield Breach(pods.mark, f"preferred, for {pods.pods[0]} and the others", pods.remedy)


@rule(
    "warning",
    "All pods of this cluster must stand in one zone",
    happens="Its loss takes them all. Their disks belong to it, so none can start elsewhere.",
    source=_PLACES,
)
def pods_in_one_zone(deployment: Deployment) -> Iterator[Breach]:
    """A ``nodeSelector`` or a required ``nodeAffinity`` allows a single zone."""
    for pod_set in _several(deployment):
        if len(pod_set.zones) == 1:
            instead = f"three zones, and topologySpreadConstraints with topologyKey: {ZONE}"
            yield Breach(pod_set.zones[0].mark, f"only {pod_set.zones[0].value}", instead)


@rule(
    "warning",
    "All connections go through one pod of the pooler",
    happens="When its node is lost, its clients are down for 6 min, until Kubernetes has replaced "
    "it. The database may be well all that time.",
    source=f"{_DOCS}/concepts/scheduling-eviction/taint-and-toleration/",
)
def single_pooler(deployment: Deployment) -> Iterator[Breach]:
    """A ``Pooler``, or the PgBouncer of an operator, has one pod."""
    for pooler in of_kind(deployment, "Pooler"):
        count = pooler.at("spec", "instances")
        if count is None or count.value == "1":
            yield Breach(
                (count or pooler).mark, "1 pod of PgBouncer", "2 of them, on different nodes"
            )


@rule(
    "warning",
    "Two pods of one cluster are on the same node",
    happens="Its loss takes both, so there is one copy less than it seems.",
    source=_PLACES,
)
def pods_on_one_node(deployment: Deployment) -> Iterator[Breach]:
    """``kubectl get pods -o wide`` has the same node beside two pods of one set."""
    sets = {pod: pod_set for pod_set in pod_sets(deployment) for pod in pod_set.pods}
    met: dict[tuple[object, str], ListedPod] = {}
    for pod in running_pods(deployment):
        own, numbered = sets.get(pod.name), re.fullmatch(r"(.+)-\d{1,3}", pod.name)
        among = own or (numbered[1] if numbered and not sets else pod.name)
        first = met.setdefault((among, pod.node), pod)
        if first.name != pod.name:
            values = f"{first.name} and {pod.name} on {pod.node}"
            yield Breach(pod.mark, values, own.remedy if own else PodSet.remedy)


@rule(
    "error",
    "No node with these pods can be drained",
    happens="The budget allows no eviction, so kubectl drain tries for ever, and an upgrade of the "
    "nodes stands still.",
    source=f"{_DOCS}/tasks/run-application/configure-pdb/",
)
def no_eviction_allowed(deployment: Deployment) -> Iterator[Breach]:
    """``minAvailable`` is as much as there are pods, or ``maxUnavailable`` is 0."""
    for budget, count in _budgets(deployment):
        least, most = budget.last("minAvailable"), budget.last("maxUnavailable")
        if most is not None and most.value in ("0", "0%"):
            yield Breach(most.mark, f"maxUnavailable: {most.value}", "maxUnavailable: 1")
        elif least is not None and 0 < count <= _pods(least.value, count):
            instead = f"minAvailable: {count - 1}"
            yield Breach(least.mark, f"minAvailable: {least.value}, replicas: {count}", instead)


def _budgets(deployment: Deployment) -> Iterator[tuple[Directive, int]]:
    """Each budget, with the number of pods for which it is; 0 if the files do not have them."""
    sets = pod_sets(deployment)
    yield from ((entry.budget, len(entry.pods)) for entry in sets if entry.budget is not None)
    roots = [config.root for config in deployment.of(MANIFESTS)]
    counts = [(pod_set.labels, len(pod_set.pods)) for pod_set in sets if pod_set.labels]
    for entry in roots:
        labels = labels_at(entry, "spec", "template", "metadata", "labels")
        counts.append((labels, number(entry.at("spec", "replicas"), 1)))
    for entry in of_kind(deployment, "PodDisruptionBudget"):
        wanted = labels_at(entry, "spec", "selector", "matchLabels").items()
        found = (count for labels, count in counts if wanted and wanted <= labels.items())
        yield entry.last("spec") or entry, sum(found)


def _pods(value: str, count: int) -> int:
    """How many a number or a percentage is; Kubernetes rounds up."""
    found = re.fullmatch(r"(\d{1,9})(%?)", value)
    if found is None:
        return 0
    return math.ceil(int(found[1]) * count / 100) if found[2] else int(found[1])
