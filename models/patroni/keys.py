"""The DCS of a Patroni cluster: etcd, Consul or the Kubernetes API."""

from collections.abc import Callable, Mapping
from typing import NamedTuple

from sengu.models.base.hosts.infrastructure import Infrastructure
from sengu.models.base.hosts.process import Process
from sengu.models.base.stores.leased_keys import LeasedKeys
from sengu.models.base.stores.store import Clusters
from sengu.models.consul.cluster import ConsulCluster
from sengu.models.consul.sessions import SessionKeys
from sengu.models.etcd.cluster import EtcdCluster
from sengu.models.patroni.consul import ConsulDcs
from sengu.models.patroni.dcs import Dcs
from sengu.models.patroni.etcd3 import Etcd3
from sengu.models.patroni.kubernetes import Kubernetes, Renewals
from sengu.models.patroni.spec import PatroniSpec


class PatroniKeys(NamedTuple):
    """The DCS of one Patroni cluster.

    ``servers`` are the DCS server processes by host, and ``servers_label`` is what messages call
    them. ``client`` creates the DCS client for a Patroni process. ``rebuild`` restores a lost
    majority, and returns the members that are left; it is None if a provider runs the DCS.
    """

    keys: LeasedKeys
    servers: Mapping[str, Process]
    client: Callable[[Process], Dcs]
    servers_label: str
    rebuild: Callable[[], tuple[str, ...]] | None = None

    def survives_loss_of(self, host: str) -> bool:
        """Return whether the servers would keep a quorum without this host."""
        remaining = [
            server for name, server in self.servers.items() if name != host and server.running
        ]
        return len(remaining) >= len(self.servers) // 2 + 1


def build_patroni_keys(infra: Infrastructure, clusters: Clusters, spec: PatroniSpec) -> PatroniKeys:
    """Return the DCS of a Patroni cluster: etcd, Kubernetes or Consul, in order of preference."""
    if "etcd" in clusters:
        return _build_etcd_keys(clusters["etcd"], spec)
    if "kubernetes" in clusters:
        return _build_kubernetes_keys(infra, clusters["kubernetes"], spec)
    return _build_consul_keys(clusters["consul"], spec)


def _build_etcd_keys(etcd: EtcdCluster, spec: PatroniSpec) -> PatroniKeys:
    timers = spec.timers

    def client(process: Process) -> Dcs:
        return Etcd3(
            process,
            etcd.connections(process),
            etcd.keys,
            process.host.name,
            ttl_ns=timers.ttl_ns,
            loop_wait_ns=timers.loop_wait_ns,
            retry_timeout_ns=timers.retry_timeout_ns,
            version=spec.version,
        )

    servers = {host: member.process for host, member in etcd.members.items()}
    return PatroniKeys(etcd.keys, servers, client, "etcd members", etcd.force_new_cluster)


def _build_kubernetes_keys(
    infra: Infrastructure, api: EtcdCluster, spec: PatroniSpec
) -> PatroniKeys:
    timers, renewals = spec.timers, Renewals(infra.kernel, "patroni/renewals")

    def client(process: Process) -> Dcs:
        return Kubernetes(
            process,
            api.connections(process),
            api.keys,
            process.host.name,
            renewals,
            ttl_ns=timers.ttl_ns,
            loop_wait_ns=timers.loop_wait_ns,
            retry_timeout_ns=timers.retry_timeout_ns,
            version=spec.version,
        )

    servers = {host: member.process for host, member in api.members.items()}
    return PatroniKeys(api.keys, servers, client, "Kubernetes API servers")


def _build_consul_keys(consul: ConsulCluster, spec: PatroniSpec) -> PatroniKeys:
    timers, keys = spec.timers, SessionKeys(consul)

    def client(process: Process) -> Dcs:
        return ConsulDcs(
            process,
            consul.http(process.host.name),
            keys,
            process.host.name,
            ttl_ns=timers.ttl_ns,
            loop_wait_ns=timers.loop_wait_ns,
            retry_timeout_ns=timers.retry_timeout_ns,
        )

    servers = {host: server.process for host, server in consul.servers.items()}
    return PatroniKeys(keys, servers, client, "Consul servers", consul.recover_peers)
