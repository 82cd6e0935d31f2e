"""The Kubernetes control plane: API servers, each with an etcd member.

Keys never expire here. Each reader decides by its own clock whether a key is still valid.
"""

from collections.abc import Mapping
from typing import Final

from sengu.models.base.hosts.infrastructure import Infrastructure
from sengu.models.base.stores.leased_keys import LeaseTimes
from sengu.models.base.stores.store import Store
from sengu.models.etcd.cluster import EtcdCluster, start_etcd_cluster
from sengu.models.etcd.spec import EtcdSpec
from sengu.sim.clock import YEAR_NS

_NEVER: Final = LeaseTimes(min_ttl_ns=250 * YEAR_NS, after_election_ns=0, check_interval_ns=0)


def build_kubernetes(
    infra: Infrastructure,
    stores: Mapping[str, Store],
    applications: Mapping[str, object],
) -> EtcdCluster:
    """Start the API servers in the steady state, each with its etcd member."""
    spec = infra.design.kubernetes
    assert spec is not None
    members = EtcdSpec(members=tuple(sorted(spec.control_plane)), pre_vote=True)
    return start_etcd_cluster(infra, members, "kube-apiserver", spec.restart, "kubernetes", _NEVER)


def is_api_reachable(api: EtcdCluster, host: str) -> bool:
    """Return whether a working API server is reachable from ``host``.

    If ``host`` is empty, any working API server counts.
    """
    leader = api.leader
    return leader is not None and any(
        member is leader or leader.reaches(member)
        for member in api.members.values()
        if member.process.running and (not host or api.network.route(host, member.host).tcp)
    )
