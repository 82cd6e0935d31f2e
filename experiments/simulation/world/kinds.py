"""The builder of each kind of system, keyed by its block in a design.

Systems are built in the order of these tables, whatever their order in the design file.
"""

from collections.abc import Callable, Iterable, Mapping
from typing import Any, Final, NamedTuple

from sengu.models.application.application import Application
from sengu.models.base.hosts.infrastructure import Infrastructure
from sengu.models.base.spec.commands import Command
from sengu.models.base.stores.failover import Manager
from sengu.models.base.stores.fronts import BuildContext, Front
from sengu.models.base.stores.runbook import Runbook
from sengu.models.base.stores.store import Clusters, Store
from sengu.models.cloudnative_pg.clusters import start_cloudnative_pg
from sengu.models.consul.services import build_consul
from sengu.models.endpoint.endpoints import Endpoints
from sengu.models.endpoint.provider import start_providers
from sengu.models.etcd.cluster import build_etcd
from sengu.models.galera.commands import GALERA_COMMANDS
from sengu.models.galera.nodes import GaleraManager
from sengu.models.galera.runbook import GaleraRunbook
from sengu.models.galera.store import GaleraStore
from sengu.models.group_replication.commands import GROUP_COMMANDS
from sengu.models.group_replication.groups import GroupManager
from sengu.models.group_replication.runbook import GroupRunbook
from sengu.models.group_replication.store import GroupStore
from sengu.models.haproxy.proxies import Proxies
from sengu.models.keepalived.addresses import start_keepalived
from sengu.models.kubernetes.control_plane import build_kubernetes
from sengu.models.mysql.commands import MYSQL_COMMANDS
from sengu.models.mysql.runbook import MySqlRunbook
from sengu.models.mysql.store import MySqlStore
from sengu.models.mysql_router.router import start_routers
from sengu.models.mysqlfailover.monitors import start_mysqlfailover
from sengu.models.orchestrator.nodes import start_orchestrator
from sengu.models.patroni.store_failover import start_patroni
from sengu.models.postgresql.commands import POSTGRESQL_COMMANDS
from sengu.models.postgresql.runbook import PostgresqlRunbook
from sengu.models.postgresql.store import PostgresqlStore
from sengu.models.proxysql.proxysql import start_proxysql
from sengu.models.redis.commands import REDIS_COMMANDS
from sengu.models.redis.runbook import RedisRunbook
from sengu.models.redis.store import RedisStore
from sengu.models.redis_cluster.runbook import ShardRunbook
from sengu.models.redis_cluster.server import Shard
from sengu.models.redis_cluster.shards import start_clusters
from sengu.models.script.address import start_addresses
from sengu.models.sentinel.store_failover import start_sentinels
from sengu.models.vip_manager.addresses import start_vip_manager


class StoreKind(NamedTuple):
    """A kind of data store: its builder, its runbook and its commands for scripts."""

    block: str
    build: Callable[[Infrastructure, str], Store]
    runbook: Callable[[Any, Manager, Clusters], Runbook]
    commands: tuple[Command, ...]


class ManagerKind(NamedTuple):
    """A kind of failover manager. Operators fail over any store that has none.

    ``start`` yields one manager per store; several may share one program. ``of`` names the block of
    the stores that it can manage, or is empty for all. If ``starts_servers`` is true, only this
    manager starts the store's servers; neither a supervisor nor a boot does.
    """

    block: str
    start: Callable[[Infrastructure, Mapping[str, Any], Clusters], Iterable[Manager]]
    of: str = ""
    starts_servers: bool = False


STORES: Final = (
    StoreKind("redis", RedisStore, RedisRunbook, REDIS_COMMANDS),
    StoreKind("redis_cluster", Shard, ShardRunbook, REDIS_COMMANDS),
    StoreKind("mysql", MySqlStore, MySqlRunbook, MYSQL_COMMANDS),
    StoreKind("group_replication", GroupStore, GroupRunbook, GROUP_COMMANDS),
    StoreKind("galera", GaleraStore, GaleraRunbook, GALERA_COMMANDS),
    StoreKind("postgresql", PostgresqlStore, PostgresqlRunbook, POSTGRESQL_COMMANDS),
)

BuildCluster = Callable[
    [Infrastructure, Mapping[str, Store], Mapping[str, tuple[Application, ...]]], Any
]

CLUSTERS: Final[Mapping[str, BuildCluster]] = {
    "consul": build_consul,
    "etcd": build_etcd,
    "kubernetes": build_kubernetes,
}
"""The consensus clusters. They are built after the stores and applications have started."""

MANAGERS: Final = (
    ManagerKind("sentinel", start_sentinels, of="redis"),
    ManagerKind("redis_cluster", start_clusters, of="redis_cluster"),
    ManagerKind("mysqlfailover", start_mysqlfailover, of="mysql"),
    ManagerKind("orchestrator", start_orchestrator, of="mysql"),
    ManagerKind("group_replication", GroupManager.create_for_each_store, of="group_replication"),
    ManagerKind("galera", GaleraManager.create_for_each_store, of="galera"),
    ManagerKind("patroni", start_patroni, of="postgresql", starts_servers=True),
    ManagerKind("cloudnative_pg", start_cloudnative_pg, of="postgresql", starts_servers=True),
    ManagerKind("endpoint", start_providers),
)

FRONTS: Final[Mapping[str, Callable[[Infrastructure, BuildContext], Front]]] = {
    "haproxy": Proxies,
    "mysql_router": start_routers,
    "proxysql": start_proxysql,
    # keepalived's scripts can check the HAProxy on their host, so it comes after haproxy.
    "keepalived": start_keepalived,
    "endpoint": Endpoints,
    "vip_manager": start_vip_manager,
    "address": start_addresses,
}
"""The proxies and virtual IPs between applications and stores. Each may use those above it."""
