"""Lint rules for pods: replica counts, anti-affinity and disruption budgets."""

import math
import re
from collections.abc import Iterator
from typing import TYPE_CHECKING, Final

from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.findings import Breach, rule
from sengu.experiments.config_files.base.values import read_int
from sengu.experiments.config_files.programs.kubernetes.pods import ZONE, PodSet, get_labels
from sengu.experiments.config_files.programs.kubernetes.reader import (
    MANIFESTS,
    ListedPod,
    manifests_of_kind,
    pod_sets,
    running_pods,
)

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.deployment import Deployment

_DOCS: Final = "https://kubernetes.io/docs"
_SCHEDULING: Final = f"{_DOCS}/concepts/scheduling-eviction/assign-pod-node/"

_SYNCHRONOUS: Final = "cluster.postgresql.synchronous: {method: any, number: 1}"
_CHART_ALTERNATIVES: Final = {
    "smartShutdownTimeout": "cluster.stopDelay: 180, which leaves no time for a smart shutdown",
    "minSyncReplicas": _SYNCHRONOUS,
    "maxSyncReplicas": _SYNCHRONOUS,
    "topologySpreadConstraints": "cluster.affinity.topologyKey",
}
"""The replacement for a value that CloudNativePG's chart ignores."""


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
            values = f"{pod_set.pods[0]} is the only one"
            yield Breach(pod_set.mark, values, instead=pod_set.scale_up_setting)


@rule(
    "warning",
    "The Helm chart ignores this value",
    happens="The chart's template does not pass the key on, so the cluster keeps the operator's "
    "default. The simulation does the same.",
    source="https://github.com/cloudnative-pg/charts/blob/main/charts/cluster/templates/cluster.yaml",
)
def chart_drops_value(deployment: Deployment) -> Iterator[Breach]:
    """Find keys under ``cluster`` that CloudNativePG's chart 0.8.1 ignores."""
    for pod_set in pod_sets(deployment):
        for line in pod_set.dropped:
            key = line.words[0]
            instead = _CHART_ALTERNATIVES.get(key, f"a post-renderer that sets spec.{key}")
            yield Breach(line.mark, f"cluster.{key}", instead)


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
    for pod_set in _replicated_sets(deployment):
        if pod_set.parallel_start is not None:
            values = "podManagementPolicy: Parallel, and sentinel.persistence is off"
            instead = "sentinel.persistence.enabled: true, and podManagementPolicy: OrderedReady"
            yield Breach(pod_set.parallel_start.mark, values, instead)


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
    for pod_set in _replicated_sets(deployment):
        if not pod_set.spread:
            values = f"nothing keeps {pod_set.pods[0]} and the others apart"
            yield Breach(pod_set.mark, values, instead=pod_set.remedy)


@rule(
    "notice",
    "Anti-affinity is only preferred",
    happens="When nodes are full or drained, two pods are scheduled on one node and stay there. "
    "With required anti-affinity, the second pod waits for a free node.",
    source=_SCHEDULING,
)
def pods_apart_if_possible(deployment: Deployment) -> Iterator[Breach]:
    """Find pods whose spread constraints are all ``preferred`` or ``ScheduleAnyway``."""
    for pod_set in _replicated_sets(deployment):
        levels = {strictness for _, strictness in pod_set.spread}
        if levels == {"preferred"}:
            values = f"preferred, for {pod_set.pods[0]} and the others"
            yield Breach(pod_set.mark, values, instead=pod_set.remedy)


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
            zone = pod_set.zones[0]
            instead = f"three zones, and topologySpreadConstraints with topologyKey: {ZONE}"
            yield Breach(zone.mark, f"only {zone.value}", instead)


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
            line = count or pooler
            yield Breach(line.mark, "1 PgBouncer pod", instead="2 pods, on different nodes")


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
        owner = sets.get(pod.name)
        cluster: PodSet | str = owner or pod.name

        # Without manifests, pods whose names differ only in a final number form a cluster.
        numbered = re.fullmatch(r"(.+)-\d{1,3}", pod.name)
        if numbered and not sets:
            cluster = numbered[1]

        first = first_pods.setdefault((cluster, pod.node), pod)
        if first.name != pod.name:
            values = f"{first.name} and {pod.name} on {pod.node}"
            instead = owner.remedy if owner else PodSet.remedy
            yield Breach(pod.mark, values, instead)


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
        min_available = budget.last("minAvailable")
        max_unavailable = budget.last("maxUnavailable")

        if max_unavailable is not None and max_unavailable.value in ("0", "0%"):
            values = f"maxUnavailable: {max_unavailable.value}"
            yield Breach(max_unavailable.mark, values, instead="maxUnavailable: 1")
        elif min_available is not None and 0 < count <= _pod_count(min_available.value, count):
            values = f"minAvailable: {min_available.value}, replicas: {count}"
            yield Breach(min_available.mark, values, instead=f"minAvailable: {count - 1}")


def _iter_budgets(deployment: Deployment) -> Iterator[tuple[Directive, int]]:
    """Yield each budget with the number of pods that it selects; 0 if the number is unknown."""
    sets = pod_sets(deployment)
    for pod_set in sets:
        if pod_set.budget is not None:
            yield pod_set.budget, len(pod_set.pods)

    # A separate budget selects pods by their labels.
    counts = [(pod_set.labels, len(pod_set.pods)) for pod_set in sets if pod_set.labels]
    for config in deployment.of(MANIFESTS):
        labels = get_labels(config.root, "spec", "template", "metadata", "labels")
        replicas = read_int(config.root.at("spec", "replicas"), 1)
        counts.append((labels, replicas))

    for manifest in manifests_of_kind(deployment, "PodDisruptionBudget"):
        selector = get_labels(manifest, "spec", "selector", "matchLabels")
        selected = 0
        for pod_labels, count in counts:
            if selector and selector.items() <= pod_labels.items():
                selected += count
        yield manifest.last("spec") or manifest, selected


def _pod_count(value: str, count: int) -> int:
    """Convert a number or a percentage to a pod count. Kubernetes rounds up."""
    match = re.fullmatch(r"(\d{1,9})(%?)", value)
    if match is None:
        return 0

    number, percent_sign = match.groups()
    if percent_sign:
        return math.ceil(int(number) * count / 100)
    return int(number)
