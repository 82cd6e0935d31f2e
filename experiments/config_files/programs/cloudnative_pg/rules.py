"""Lint rules for CloudNativePG: synchronous replicas, failover and rolling updates."""

from collections.abc import Iterator
from typing import TYPE_CHECKING, Final

from sengu.experiments.config_files.base.findings import Breach, rule
from sengu.experiments.config_files.base.values import read_int
from sengu.experiments.config_files.programs.cloudnative_pg.reader import CLOUDNATIVE_PG_FILES

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.deployment import Deployment

_DOCS: Final = "https://cloudnative-pg.io/docs/1.30"
_LONG_DELAY_S: Final = 120


@rule(
    "warning",
    "Each commit waits for every replica",
    happens="When one pod is lost or drained, commits block until it is back. The same applies "
    "after a failover.",
    source=f"{_DOCS}/replication",
)
def no_replica_to_spare(deployment: Deployment) -> Iterator[Breach]:
    """Find ``required`` durability where ``synchronous.number`` equals the replica count."""
    for config in deployment.of(CLOUDNATIVE_PG_FILES):
        synchronous = config.root.at("spec", "postgresql", "synchronous")
        if synchronous is None or not synchronous.inside or config.pod_set is None:
            continue

        count = len(config.pod_set.pods)
        replicas = count - 1
        needed = read_int(synchronous.last("number"), 1)
        is_required = synchronous.values("dataDurability") != ("preferred",)
        if is_required and needed >= replicas:
            instead = (
                f"instances: {needed + 2}; or dataDurability: preferred, which may lose writes"
            )
            yield Breach(synchronous.mark, f"number: {needed}, instances: {count}", instead)


@rule(
    "warning",
    "Each failover is delayed by minutes",
    happens="failoverDelay is added to the minute needed to detect a lost node.",
    source=f"{_DOCS}/failover",
)
def failover_delayed(deployment: Deployment) -> Iterator[Breach]:
    """Find a ``failoverDelay`` of two minutes or more."""
    for config in deployment.of(CLOUDNATIVE_PG_FILES):
        line = config.root.at("spec", "failoverDelay")
        if line is not None and read_int(line, 0) >= _LONG_DELAY_S:
            yield Breach(line.mark, f"failoverDelay: {line.value}", "failoverDelay: 0")


@rule(
    "warning",
    "An instance is fenced",
    happens="Fencing stops PostgreSQL on this instance; the simulation ignores that. If the "
    "instance is the primary, writes fail and there is no failover.",
    source=f"{_DOCS}/fencing",
)
def instance_fenced(deployment: Deployment) -> Iterator[Breach]:
    """Find an instance in the annotation ``cnpg.io/fencedInstances``."""
    for config in deployment.of(CLOUDNATIVE_PG_FILES):
        line = config.root.at("metadata", "annotations", "cnpg.io/fencedInstances")
        if line is None or config.pod_set is None:
            continue

        fenced_instances = line.value.strip("[] ")
        if fenced_instances:
            instead = f'kubectl cnpg fencing off {config.pod_set.group} "*"'
            yield Breach(line.mark, f"cnpg.io/fencedInstances: {line.value}", instead)


@rule(
    "error",
    "The operator ignores this cluster: there is no failover",
    happens="If the primary fails, no replica is promoted. The simulation assumes that the "
    "annotation is removed.",
    source=f"{_DOCS}/labels_annotations",
    effect="blocks failover",
)
def reconciliation_disabled(deployment: Deployment) -> Iterator[Breach]:
    """Find the annotation ``cnpg.io/reconciliationLoop: disabled``."""
    name = "cnpg.io/reconciliationLoop"
    for config in deployment.of(CLOUDNATIVE_PG_FILES):
        line = config.root.at("metadata", "annotations", name)
        if line is not None and line.value == "disabled":
            yield Breach(line.mark, f"{name}: disabled", "no such annotation")


@rule(
    "notice",
    "An image update blocks writes until the primary's pod is replaced",
    happens="A rolling update deletes the primary's pod and promotes no replica. New connections "
    "are refused during the smart shutdown. After that, all requests fail until the new pod is "
    "ready.",
    source=f"{_DOCS}/rolling_update",
)
def update_without_switchover(deployment: Deployment) -> Iterator[Breach]:
    """Find unsupervised updates of several instances with ``primaryUpdateMethod: restart``."""
    for config in deployment.of(CLOUDNATIVE_PG_FILES):
        pod_set = config.pod_set
        if pod_set is None or len(pod_set.pods) < 2:
            continue
        spec = config.root.section("spec")
        if spec.text("primaryUpdateStrategy") == "supervised":
            continue

        method = spec.last("primaryUpdateMethod")
        if method is None:
            mark = pod_set.mark
            values = "primaryUpdateMethod: restart (default)"
        elif method.value == "restart":
            mark = method.mark
            values = "primaryUpdateMethod: restart"
        else:
            continue

        instead = "primaryUpdateMethod: switchover; then change image and parameters separately"
        yield Breach(mark, values, instead)
