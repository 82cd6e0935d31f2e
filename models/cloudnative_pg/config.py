"""CloudNativePG, from its `Cluster` resource, or from the values of its chart `cluster`.

Source: ``api/v1/cluster_types.go`` of CloudNativePG 1.30.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from functools import partial
from typing import TYPE_CHECKING, Any, Final

from sengu.models.base.files.directives import Directive
from sengu.models.base.files.formats.mappings import read_yaml
from sengu.models.base.files.groups import Group
from sengu.models.base.files.known_options import KnownOptions
from sengu.models.base.files.options import Options
from sengu.models.base.files.programs import ConfiguredProgram
from sengu.models.base.files.sourced import ASSUMED, RESTART, Sourced
from sengu.models.base.files.values import number
from sengu.models.kubernetes.config import MANIFESTS, add_control_plane, add_service, running_pods
from sengu.models.postgresql.config import SERVER

if TYPE_CHECKING:
    from sengu.models.assembly.configs.draft import Draft
    from sengu.models.assembly.configs.inventory import Inventory

OPTIONS: Final = Options("cloudnative_pg.CloudNativePgSpec")
SYNCHRONOUS: Final = Options("cloudnative_pg.SynchronousSpec")

UNSIMULATED: Final = (
    "spec.replica.enabled",
    "spec.postgresql.synchronous.method",
    "spec.postgresql.synchronous.standbyNamesPre",
    "spec.postgresql.synchronous.standbyNamesPost",
    "spec.postgresql.synchronous.maxStandbyNamesFromCluster",
    "spec.postgresql.syncReplicaElectionConstraint.enabled",
    "spec.probes.readiness",
    "spec.probes.liveness.failureThreshold",
    "spec.probes.liveness.periodSeconds",
    "spec.nodeMaintenanceWindow.inProgress",
)
"""What could change an answer."""

_ELSEWHERE: Final = {
    "isolation-check": ("probes", "liveness", "isolationCheck", "enabled"),
    "lease-duration": ("primaryLease", "leaseDurationSeconds"),
    "lease-retry-period": ("primaryLease", "retryPeriodSeconds"),
}
"""Options that the resource calls otherwise."""

_SETS: Final = "CloudNativePG sets it"
"""``CnpgConfigurationSettings`` in ``pkg/postgres/configuration.go``."""

_DEPLOYED: Final = re.compile(r"cnpg-controller-manager|(?:.+-)?cloudnative-pg")
"""The operator, as its manifest and its chart call it."""


def dashed(found: Directive | None) -> Iterator[Directive]:
    """What stands inside, by names as designs have them: ``failoverDelay`` as failover-delay."""
    for line in found.inside if found is not None else ():
        name = re.sub(r"(?<!^)([A-Z])", r"-\1", line.words[0]).lower()
        yield Directive((name, *line.words[1:]), line.mark, line.inside)


def _locate(inventory: Inventory) -> None:
    """Add the pods of each cluster."""
    for config in inventory.deployment.of(CLOUDNATIVE_PG_FILES):
        assert config.pod_set is not None
        spec, pods = config.root.last("spec") or config.root, config.pod_set
        members = inventory.members(pods.pods, inventory.origin(spec.last("instances") or spec))
        inventory.add(Group("postgresql", members, pods.group, title="CloudNativePG"))


def _add(draft: Draft) -> None:
    """Add the cluster, its control plane, and the Service of its primary."""
    for config in draft.deployment.of(CLOUDNATIVE_PG_FILES):
        assert config.pod_set is not None
        spec, name = config.root.last("spec") or config.root, config.pod_set.group
        pods, told = draft.servers_of(name), draft.groups["postgresql", name].listed.origin
        server = draft.roles(pods, "primary", "replicas")
        server |= {f"wal-{side}-timeout": Sourced("5s", _SETS) for side in ("sender", "receiver")}
        parameters = spec.at("postgresql", "parameters")
        server |= draft.options(SERVER, parameters.inside if parameters else ())
        draft.blocks["postgresql"] = {name: server}
        found = ((key, spec.at(*path)) for key, path in _ELSEWHERE.items())
        others = [Directive((key, one.value), one.mark) for key, one in found if one]
        cluster: dict[str, Any] = {
            **draft.version("cloudnative-pg"),
            **draft.options(OPTIONS, [*dashed(spec), *others]),
            **_synchronous(draft, config.root, spec),
            **_operator(draft, name, pods),
            "restart": Sourced(RESTART, ASSUMED),
        }
        draft.blocks["cloudnative-pg"] = {name: cluster}
        if _lacks_readiness_guard(draft):
            draft.omitted.append(
                "that this version of CloudNativePG fails over when a status call to a ready "
                "primary fails (fixed in 1.28.3 and 1.29.1)"
            )
        add_control_plane(draft, told)
        add_service(draft, name, told)


def _lacks_readiness_guard(draft: Draft) -> bool:
    """Whether the stated version is from before ``IsPodReadyAndNotReporting``."""
    older = partial(draft.deployment.older, "cloudnative-pg")
    return bool(older("1.28.3") or (older("1.29.1") and not older("1.29")))


def _synchronous(draft: Draft, root: Directive, spec: Directive) -> dict[str, Any]:
    """Synchronous replication, from ``postgresql.synchronous`` or the older ``maxSyncReplicas``.

    Source: ``getSyncReplicasData`` in ``pkg/postgres/replication/legacy.go``.
    """
    wanted, most = spec.at("postgresql", "synchronous"), spec.last("maxSyncReplicas")
    if wanted is not None and wanted.inside:
        # So 1.27 had it.
        early = root.at("metadata", "annotations", "alpha.cnpg.io/failoverQuorum")
        quorum = [Directive(("failover-quorum", early.value), early.mark)] if early else []
        return {"synchronous": draft.options(SYNCHRONOUS, [*quorum, *dashed(wanted)])}
    if most is None or number(most, 0) < 1:
        return {}
    least = number(spec.last("minSyncReplicas"), 0)
    said = {"number": number(most, 0), "data-durability": "preferred", "min-sync-replicas": least}
    return {"synchronous": Sourced(said, draft.origin(most))}


def _operator(draft: Draft, name: str, pods: list[str]) -> dict[str, Sourced]:
    """The operator's pods that kubectl lists; one beside a database shares that host."""
    listed = running_pods(draft.deployment)
    beside = {pod.node: pod.name for pod in reversed(listed) if pod.name in pods}
    own = [server for server in listed if _DEPLOYED.fullmatch(server.name.rsplit("-", 2)[0])]
    if own and beside:
        told = draft.origin(*(Directive((), pod.mark) for pod in own))
        hosts = [*dict.fromkeys(draft.host(beside.get(pod.node, pod.name), told) for pod in own)]
        draft.pods |= {host: "" for host in hosts if host not in pods}
        return {"operator": Sourced(hosts, told)}
    roots = (config.root for config in draft.deployment.of(MANIFESTS))
    sets = [root for root in roots if _DEPLOYED.fullmatch(root.text("metadata", "name"))]
    if len(pods) > 1 and not any(number(pod_set.at("spec", "replicas"), 1) > 1 for pod_set in sets):
        draft.omitted.append(
            "where the operator's pod is: here it is never lost. If it is lost with the primary, "
            "nobody takes over for 6 min with the default tolerations. "
            f"Try it: --set cloudnative-pg.{name}.operator=[{pods[0]}]"
        )
    return {}


CLOUDNATIVE_PG_FILES: Final = ConfiguredProgram(
    "CloudNativePG",
    read_yaml,
    # Its resource is told by its kind, among others in a file.
    re.compile("(?!)"),
    versions=("cloudnative-pg",),
    block="cloudnative-pg",
    locate=_locate,
    add=_add,
    known_options=KnownOptions("cloudnative_pg"),
)
