"""Read CloudNativePG from its ``Cluster`` resource, or from the values of its ``cluster`` chart.

Source: ``api/v1/cluster_types.go`` of CloudNativePG 1.30.
"""

import re
from collections.abc import Iterator
from functools import partial
from typing import TYPE_CHECKING, Any, Final

from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.formats.mappings import read_yaml
from sengu.experiments.config_files.base.groups import Group
from sengu.experiments.config_files.base.known_options import KnownOptions
from sengu.experiments.config_files.base.options import Options
from sengu.experiments.config_files.base.programs import ConfiguredProgram
from sengu.experiments.config_files.base.values import read_int
from sengu.experiments.config_files.programs.kubernetes.reader import (
    MANIFESTS,
    add_control_plane,
    add_service,
    running_pods,
)
from sengu.experiments.config_files.programs.postgresql.reader import SERVER
from sengu.models.base.spec.sourced import ASSUMED, RESTART, Sourced

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.draft import Draft
    from sengu.experiments.config_files.assembly.inventory import Inventory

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
"""Fields that can affect the result but are not simulated."""

NESTED_OPTIONS: Final = {
    "isolation-check": ("probes", "liveness", "isolationCheck", "enabled"),
    "lease-duration": ("primaryLease", "leaseDurationSeconds"),
    "lease-retry-period": ("primaryLease", "retryPeriodSeconds"),
}
"""Design options that have a different name and path in the resource."""

_SET_BY_OPERATOR: Final = "CloudNativePG sets it"
"""The origin of values from ``CnpgConfigurationSettings`` in ``pkg/postgres/configuration.go``."""

_OPERATOR_NAME: Final = re.compile(r"cnpg-controller-manager|(?:.+-)?cloudnative-pg")
"""The name of the operator's Deployment, in its manifest and in its chart."""


def iter_dashed_children(section: Directive | None) -> Iterator[Directive]:
    """Yield a section's children with kebab-case names, such as ``failover-delay``."""
    if section is None:
        return

    for line in section.inside:
        name = re.sub(r"(?<!^)([A-Z])", r"-\1", line.words[0]).lower()
        yield Directive((name, *line.words[1:]), line.mark, line.inside)


def _locate(inventory: Inventory) -> None:
    """Add the pods of each cluster."""
    for config in inventory.deployment.of(CLOUDNATIVE_PG_FILES):
        assert config.pod_set is not None
        spec = config.root.last("spec") or config.root
        origin = inventory.origin(spec.last("instances") or spec)
        members = inventory.members(config.pod_set.pods, origin)
        inventory.add(
            Group("postgresql", members, name=config.pod_set.group, title="CloudNativePG")
        )


def _add(draft: Draft) -> None:
    """Add the cluster, its control plane, and the Service of its primary."""
    for config in draft.deployment.of(CLOUDNATIVE_PG_FILES):
        assert config.pod_set is not None
        spec = config.root.last("spec") or config.root
        name = config.pod_set.group
        pods = draft.servers_of(name)
        origin = draft.groups["postgresql", name].listed.origin

        server = draft.role_options(pods, "primary", "replicas")
        server["wal-sender-timeout"] = Sourced("5s", _SET_BY_OPERATOR)
        server["wal-receiver-timeout"] = Sourced("5s", _SET_BY_OPERATOR)
        parameters = spec.section("postgresql", "parameters")
        server |= draft.options(SERVER, parameters.inside)
        draft.blocks["postgresql"] = {name: server}

        cluster: dict[str, Any] = {
            **draft.version_option("cloudnative-pg"),
            **draft.options(OPTIONS, _list_cluster_options(spec)),
            **_build_synchronous_block(draft, config.root, spec),
            **_find_operator_hosts(draft, name, pods),
            "restart": Sourced(RESTART, ASSUMED),
        }
        draft.blocks["cloudnative-pg"] = {name: cluster}

        if _lacks_readiness_guard(draft):
            draft.omitted.append(
                "that this version of CloudNativePG fails over when a status call to a ready "
                "primary fails (fixed in 1.28.3 and 1.29.1)"
            )

        add_control_plane(draft, origin)
        add_service(draft, name, origin)


def _list_cluster_options(spec: Directive) -> list[Directive]:
    """Return the fields of a ``Cluster``, under their names in a design."""
    options = list(iter_dashed_children(spec))
    for key, path in NESTED_OPTIONS.items():
        if line := spec.at(*path):
            options.append(Directive((key, line.value), line.mark))
    return options


def _lacks_readiness_guard(draft: Draft) -> bool:
    """Return whether the stated version predates ``IsPodReadyAndNotReporting``."""
    older = partial(draft.deployment.older, "cloudnative-pg")
    if older("1.28.3"):
        return True

    # The 1.29 series got the fix in 1.29.1.
    return bool(older("1.29.1")) and not older("1.29")


def _build_synchronous_block(draft: Draft, root: Directive, spec: Directive) -> dict[str, Any]:
    """Return the ``synchronous`` block, from that section or the older ``maxSyncReplicas``.

    Source: ``getSyncReplicasData`` in ``pkg/postgres/replication/legacy.go``.
    """
    section = spec.at("postgresql", "synchronous")
    if section is not None and section.inside:
        lines = list(iter_dashed_children(section))

        # In 1.27, this option was an annotation.
        annotation = root.at("metadata", "annotations", "alpha.cnpg.io/failoverQuorum")
        if annotation:
            lines.insert(0, Directive(("failover-quorum", annotation.value), annotation.mark))
        return {"synchronous": draft.options(SYNCHRONOUS, lines)}

    maximum = spec.last("maxSyncReplicas")
    if maximum is None or read_int(maximum, 0) < 1:
        return {}

    minimum = read_int(spec.last("minSyncReplicas"), 0)
    options = {
        "number": read_int(maximum, 0),
        "data-durability": "preferred",
        "min-sync-replicas": minimum,
    }
    return {"synchronous": Sourced(options, draft.origin(maximum))}


def _find_operator_hosts(draft: Draft, name: str, pods: list[str]) -> dict[str, Sourced]:
    """Return the operator's hosts, as found in kubectl output.

    An operator pod on the same node as a database pod is placed on that database's host.
    """
    listed = running_pods(draft.deployment)
    database_on_node = {pod.node: pod.name for pod in reversed(listed) if pod.name in pods}
    operator_pods = [pod for pod in listed if _is_operator_pod(pod.name)]
    if not operator_pods or not database_on_node:
        _report_unsimulated_operator(draft, name, pods)
        return {}

    rows = [Directive((), pod.mark) for pod in operator_pods]
    origin = draft.origin(*rows)

    hosts = []
    for pod in operator_pods:
        host = draft.host(database_on_node.get(pod.node, pod.name), origin)
        if host not in hosts:
            hosts.append(host)

    draft.pods |= {host: "" for host in hosts if host not in pods}
    return {"operator": Sourced(hosts, origin)}


def _is_operator_pod(name: str) -> bool:
    deployment_name, *_suffixes = name.rsplit("-", 2)
    return bool(_OPERATOR_NAME.fullmatch(deployment_name))


def _has_replicated_operator(draft: Draft) -> bool:
    for config in draft.deployment.of(MANIFESTS):
        is_operator = _OPERATOR_NAME.fullmatch(config.root.text("metadata", "name"))
        if is_operator and read_int(config.root.at("spec", "replicas"), 1) > 1:
            return True
    return False


def _report_unsimulated_operator(draft: Draft, name: str, pods: list[str]) -> None:
    """Report that a failover depends on a single operator pod, whose node is unknown."""
    if len(pods) > 1 and not _has_replicated_operator(draft):
        draft.omitted.append(
            "the operator's pod, which never fails in the simulation. If that pod fails together "
            "with the primary, there is no failover for 6 min with the default tolerations. To "
            f"simulate this: --set cloudnative-pg.{name}.operator=[{pods[0]}]"
        )


CLOUDNATIVE_PG_FILES: Final = ConfiguredProgram(
    "CloudNativePG",
    read_yaml,
    # The resource is detected by its kind, since a file may hold several.
    re.compile("(?!)"),
    versions=("cloudnative-pg",),
    block="cloudnative-pg",
    locate=_locate,
    add=_add,
    known_options=KnownOptions("programs/cloudnative_pg"),
)
