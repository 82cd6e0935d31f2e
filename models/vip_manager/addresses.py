"""Build the virtual IP addresses that vip-manager assigns to Patroni's leader."""

from typing import TYPE_CHECKING

from sengu.models.base.hosts.infrastructure import Infrastructure
from sengu.models.base.hosts.process import Process
from sengu.models.base.stores.dcs import Items
from sengu.models.base.stores.fronts import Addresses, Announce, BuildContext, VirtualAddress
from sengu.models.base.system import Lane
from sengu.models.consul.cluster import ConsulCluster
from sengu.models.etcd.cluster import EtcdCluster
from sengu.models.patroni.store_failover import PatroniCluster
from sengu.models.vip_manager.checkers import (
    Checker,
    ConsulChecker,
    EtcdChecker,
    PatroniChecker,
)
from sengu.models.vip_manager.daemon import VipManager
from sengu.models.vip_manager.spec import VipManagerSpec

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec


def start_vip_manager(infra: Infrastructure, context: BuildContext) -> Addresses:
    """Start all vip-managers in the steady state, with the address on the leader's host."""

    def start(name: str, spec: VipManagerSpec) -> VirtualAddress:
        return VirtualAddress(
            infra, name, lambda announce: _start_daemons(infra, context, name, spec, announce)
        )

    # Let the etcd members learn their leader before they are queried.
    infra.kernel.settle()
    return Addresses(
        (start(*entry) for entry in sorted(infra.design.vip_manager.items())), _build_lane
    )


def _start_daemons(
    infra: Infrastructure,
    context: BuildContext,
    name: str,
    spec: VipManagerSpec,
    announce: Announce,
) -> tuple[VipManager, ...]:
    daemons: list[VipManager] = []
    for host in sorted(spec.hosts):
        process = infra.table.make("vip-manager", host, spec.restart, spec.start_at_boot)
        default = "200" if spec.dcs_type == "patroni" else host
        checker = _build_checker(infra.design, context, process, spec)
        value = spec.trigger_value or default
        daemons.append(VipManager(name, process, value, checker, announce, daemons))
        process.start()
    return tuple(daemons)


def _build_checker(
    design: DesignSpec, context: BuildContext, process: Process, spec: VipManagerSpec
) -> Checker:
    """Return the leader checker for one vip-manager process."""
    host = process.host.name
    cluster = context.managers[next(iter(design.patroni))]
    assert isinstance(cluster, PatroniCluster)
    if spec.dcs_type == "patroni":
        return PatroniChecker(spec, cluster.patronis[host].api)
    if spec.dcs_type == "etcd":
        etcd: EtcdCluster = context.clusters["etcd"]
        endpoints = spec.dcs_endpoints or [host]
        members = tuple(
            connection
            for connection in etcd.connections(process)
            if connection.process.host.name in endpoints
        )
        return EtcdChecker(spec, members, etcd.spec.election_timeout, process)
    consul: ConsulCluster = context.clusters["consul"]
    agent, keys = consul.http(host), cluster.dcs_cluster.keys

    def read() -> Items | None:
        return keys.items if agent.can_commit else None

    return ConsulChecker(spec, read)


def _build_lane(daemon: VipManager, group: str) -> Lane:
    """Return the timeline lane of one host, which shows whether it alone has the address."""

    def state() -> str:
        if daemon.has_address:
            if not daemon.process.alive:
                return "left behind"
            is_only_holder = sum(peer.has_address for peer in daemon.peers) == 1
            return "has the address" if is_only_holder else "two have it"
        return daemon.process.halt_label or "waits"

    return Lane(daemon.process.path, "vip-manager", state, group)
