"""Lint rules for pods: replica counts, anti-affinity and disruption budgets."""

from __future__ import annotations

import math
import re
from collections.abc import Iterator
from typing import TYPE_CHECKING, Final

from sengu.models.base.files.findings import Breach, rule
from sengu.models.base.files.values import read_int
from sengu.models.kubernetes.config.pods import ZONE, PodSet, get_labels
from sengu.models.kubernetes.config.reader import (
    MANIFESTS,
    ListedPod,
    manifests_of_kind,
    pod_sets,
    running_pods,
)

if TYPE_CHECKING:
    from sengu.models.assembly.configs.deployment import Deployment
    from sengu.models.base.files.directives import Directive

_DOCS: Final = "https://kubernetes.io/docs"
_SCHEDULING: Final = f"{_DOCS}/concepts/scheduling-eviction/assign-pod-node/"


@rule(
    "warning",
    "A database with one pod is down until its node is back",
    happens="No other pod can take over, and the pod is not replaced while its node is "
    "unreachable. Draining the node blocks on the disruption budget, or causes an outage if there "
    "is no budget.",
    source=f"{_DOCS}/tasks/run-application/force-delete-stateful-set-pod/",
)
def single_instance(deployment: Deployment) -> Iterator[Breach]:
    """Find resources and charts that create a single data pod."""
    for pod_set in pod_sets(deployment):
        if len(pod_set.pods) == 1 and pod_set.scale_up_setting:
            yield Breach(
                pod_set.mark, f"{pod_set.pods[0]} is the only one", pod_set.scale_up_setting
            )


@rule(
    "warning",
    "The Helm chart ignores this value",
    happens="The chart's template does not pass the key on, so the cluster keeps the operator's "
    "default. The simulation does the same.",
    source="https://github.com/cloudnative-pg/charts/blob/main/charts/cluster/templates/cluster.yaml",
)
def chart_drops_value(deployment: Deployment) -> Iterator[Breach]:
    """Find keys under ``cluster`` that CloudNativePG's chart 0.8.1 ignores."""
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
    "After all pods restart, several remain masters and accept writes. This is not simulated.",
    source="https://github.com/bitnami/charts/blob/main/bitnami/redis/templates/scripts-configmap.yaml",
    effect="allows failover",
)
def pods_start_as_masters(deployment: Deployment) -> Iterator[Breach]:
    """Find Bitnami's chart with parallel pod starts and Sentinels without a volume."""
    for pods in _replicated_sets(deployment):
        if pods.parallel_start is not None:
            values = "podManagementPolicy: Parallel, and sentinel.persistence is off"
            instead = "sentinel.persistence.enabled: true, and podManagementPolicy: OrderedReady"
            yield Breach(pods.parallel_start.mark, values, instead)


def _replicated_sets(deployment: Deployment) -> Iterator[PodSet]:
    return (pod_set for pod_set in pod_sets(deployment) if len(pod_set.pods) > 1)


@rule(
    "warning",
    "All pods of this cluster can be scheduled on the same node",
    happens="The loss of that node takes down the primary and all replicas.",
    source=_SCHEDULING,
)
def pods_may_share_a_node(deployment: Deployment) -> Iterator[Breach]:
    """Find pods with neither anti-affinity nor a topology spread constraint."""
    for pods in _replicated_sets(deployment):
        if not pods.spread:
            yield Breach(
                pods.mark, f"nothing keeps {pods.pods[0]} and the others apart", pods.remedy
            )


@rule(
    "notice",
    "Anti-affinity is only preferred",
    happens="When nodes are full or drained, two pods are scheduled on one node and stay there. "
    "With required anti-affinity, the second pod waits for a free node.",
    source=_SCHEDULING,
)
def pods_apart_if_possible(deployment: Deployment) -> Iterator[Breach]:
    """Find pods whose spread constraints are all ``preferred`` or ``ScheduleAnyway``."""
    for pods in _replicated_sets(deployment):
        if {strictness for _, strictness in pods.spread} == {"preferred"}:
            yield Breach(pods.mark, f"preferred, for {pods.pods[0]} and the others", pods.remedy)


@rule(
    "warning",
    "All pods of this cluster are restricted to one zone",
    happens="The loss of that zone takes down all the pods. Their volumes are in that zone, so "
    "none can start elsewhere.",
    source=_SCHEDULING,
)
def pods_in_one_zone(deployment: Deployment) -> Iterator[Breach]:
    """Find a ``nodeSelector`` or a required ``nodeAffinity`` that allows a single zone."""
    for pod_set in _replicated_sets(deployment):
        if len(pod_set.zones) == 1:
            instead = f"three zones, and topologySpreadConstraints with topologyKey: {ZONE}"
            yield Breach(pod_set.zones[0].mark, f"only {pod_set.zones[0].value}", instead)


@rule(
    "warning",
    "All connections go through a single pooler pod",
    happens="When that pod's node is lost, clients are down for 6 min, until Kubernetes replaces "
    "the pod, even if the database is healthy.",
    source=f"{_DOCS}/concepts/scheduling-eviction/taint-and-toleration/",
)
def single_pooler(deployment: Deployment) -> Iterator[Breach]:
    """Find a ``Pooler``, or an operator's PgBouncer, with one pod."""
    for pooler in manifests_of_kind(deployment, "Pooler"):
        count = pooler.at("spec", "instances")
        if count is None or count.value == "1":
            yield Breach((count or pooler).mark, "1 PgBouncer pod", "2 pods, on different nodes")


@rule(
    "warning",
    "Two pods of one cluster are on the same node",
    happens="The loss of that node takes down both, so the cluster has less redundancy than "
    "it seems to have.",
    source=_SCHEDULING,
)
def pods_on_one_node(deployment: Deployment) -> Iterator[Breach]:
    """Find two pods of one set on the same node in ``kubectl get pods -o wide``."""
    sets = {pod: pod_set for pod_set in pod_sets(deployment) for pod in pod_set.pods}
    first_pods: dict[tuple[object, str], ListedPod] = {}
    for pod in running_pods(deployment):
        owner, numbered = sets.get(pod.name), re.fullmatch(r"(.+)-\d{1,3}", pod.name)
        cluster = owner or (numbered[1] if numbered and not sets else pod.name)
        first = first_pods.setdefault((cluster, pod.node), pod)
        if first.name != pod.name:
            values = f"{first.name} and {pod.name} on {pod.node}"
            yield Breach(pod.mark, values, owner.remedy if owner else PodSet.remedy)


@rule(
    "error",
    "Nodes that run these pods cannot be drained",
    happens="The budget allows no eviction, so kubectl drain retries forever and node upgrades "
    "stall.",
    source=f"{_DOCS}/tasks/run-application/configure-pdb/",
    effect="allows failover",
)
def no_eviction_allowed(deployment: Deployment) -> Iterator[Breach]:
    """Find a ``minAvailable`` that equals the number of pods, or a ``maxUnavailable`` of 0."""
    for budget, count in _iter_budgets(deployment):
        min_available, max_unavailable = budget.last("minAvailable"), budget.last("maxUnavailable")
        if max_unavailable is not None and max_unavailable.value in ("0", "0%"):
            yield Breach(
                max_unavailable.mark,
                f"maxUnavailable: {max_unavailable.value}",
                "maxUnavailable: 1",
            )
        elif min_available is not None and 0 < count <= _pod_count(min_available.value, count):
            instead = f"minAvailable: {count - 1}"
            yield Breach(
                min_available.mark,
                f"minAvailable: {min_available.value}, replicas: {count}",
                instead,
            )


def _iter_budgets(deployment: Deployment) -> Iterator[tuple[Directive, int]]:
    """Yield each budget with the number of pods that it selects; 0 if the number is unknown."""
    sets = pod_sets(deployment)
    yield from ((entry.budget, len(entry.pods)) for entry in sets if entry.budget is not None)
    roots = [config.root for config in deployment.of(MANIFESTS)]
    counts = [(pod_set.labels, len(pod_set.pods)) for pod_set in sets if pod_set.labels]
    for entry in roots:
        labels = get_labels(entry, "spec", "template", "metadata", "labels")
        counts.append((labels, read_int(entry.at("spec", "replicas"), 1)))
    for entry in manifests_of_kind(deployment, "PodDisruptionBudget"):
        selector = get_labels(entry, "spec", "selector", "matchLabels").items()
        selected = (count for labels, count in counts if selector and selector <= labels.items())
        yield entry.last("spec") or entry, sum(selected)


def _pod_count(value: str, count: int) -> int:
    """Convert a number or a percentage to a pod count. Kubernetes rounds up."""
    match = re.fullmatch(r"(\d{1,9})(%?)", value)
    if match is None:
        return 0
    return math.ceil(int(match[1]) * count / 100) if match[2] else int(match[1])
