"""Build the Consul cluster of a world, with a check for each service instance, and its alert."""

from collections.abc import Mapping
from functools import partial
from typing import TYPE_CHECKING

from sengu.models.base.hosts.infrastructure import Infrastructure
from sengu.models.base.people.on_call import OnCall
from sengu.models.base.people.operator import Operator
from sengu.models.base.stores.store import Store
from sengu.models.consul.checks import Check
from sengu.models.consul.cluster import ConsulCluster
from sengu.models.consul.spec import ConsulServiceSpec

if TYPE_CHECKING:
    from sengu.models.application.application import Application


def build_consul(
    infra: Infrastructure,
    stores: Mapping[str, Store],
    applications: Mapping[str, tuple[Application, ...]],
) -> ConsulCluster:
    """Return the cluster in its steady state, with an agent on each host.

    The stores and applications must already be running.
    """
    spec = infra.design.consul
    assert spec is not None
    external_nodes = _collect_mysql_nodes(infra) | spec.external_nodes
    spec = spec.model_copy(update={"external_nodes": external_nodes})

    names = infra.design.names
    uncached = []
    if names is not None and not names.dnsmasq.caches(is_recursive=spec.recursors):
        uncached = list(infra.hosts if names.hosts is None else names.hosts)

    agents = {
        host: infra.table.make("consul", host, spec.restart, spec.start_at_boot)
        for host in infra.hosts
    }
    cluster = ConsulCluster(infra.kernel, infra.trace, infra.network, spec, agents, uncached)

    for name in sorted(spec.services):
        service = spec.services[name]
        if service.check is not None:
            _register_store_checks(cluster, name, service, stores[service.of])
        else:
            _register_application_checks(cluster, name, service, applications[service.of])

    for process in agents.values():
        process.start()
    cluster.bootstrap()
    return cluster


def _collect_mysql_nodes(infra: Infrastructure) -> dict[str, str]:
    """Return the host of each external node that a MySQL group publishes."""
    nodes = {}
    for group in infra.design.mysql.values():
        for name, host in group.published_nodes.items():
            if name not in infra.hosts:
                nodes[name] = host
    return nodes


def add_deregistration_alert(on_call: OnCall, cluster: ConsulCluster) -> None:
    """Add an alert for a healthy instance that was deregistered; the operator reloads its agent."""
    checks = [check for check in cluster.checks if check.reaper is not None]

    def find_missing() -> list[Check]:
        deregistered = (check for check in checks if check.status is None and check.process.running)
        return [check for check in deregistered if check.body.resumed_result() == "passing"]

    def reload(operator: Operator) -> bool:
        for check in find_missing():
            operator.record("reloads", program=check.process.path)
            cluster.agents[check.process.host.name].reload()
        return False

    if checks:
        on_call.add_alert("deregistered-services", find_missing, reload)


def _register_store_checks(
    cluster: ConsulCluster, name: str, service: ConsulServiceSpec, store: Store
) -> None:
    assert service.check is not None
    for server in store.servers.values():
        host = server.process.host.name
        probe = partial(store.get_role_on, host)
        cluster.register_check(host, name, service.tags, service.check, probe)


def _register_application_checks(
    cluster: ConsulCluster,
    name: str,
    service: ConsulServiceSpec,
    instances: tuple[Application, ...],
) -> None:
    assert service.http_check is not None
    for instance in instances:
        host = instance.process.host.name
        cluster.register_http_check(host, name, service.tags, service.http_check, instance.health)
