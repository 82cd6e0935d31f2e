"""The registry of all simulated systems. A new system also needs a block in `DesignSpec`."""

from typing import Final

from sengu.models.application.system import APPLICATION
from sengu.models.base.system import System
from sengu.models.cloudnative_pg.system import CLOUDNATIVE_PG
from sengu.models.consul.system import CONSUL
from sengu.models.consul_template.system import CONSUL_TEMPLATE
from sengu.models.dnsmasq.system import DNSMASQ
from sengu.models.endpoint.system import ENDPOINT
from sengu.models.etcd.system import ETCD
from sengu.models.galera.system import GALERA, GARBD
from sengu.models.group_replication.system import GROUP_REPLICATION
from sengu.models.haproxy.system import HAPROXY
from sengu.models.keepalived.system import KEEPALIVED
from sengu.models.kubernetes.system import KUBERNETES
from sengu.models.mysql.system import MYSQL
from sengu.models.mysql_router.system import MYSQL_ROUTER
from sengu.models.mysqlfailover.system import MYSQLFAILOVER
from sengu.models.orchestrator.system import ORCHESTRATOR
from sengu.models.patroni.system import PATRONI
from sengu.models.postgresql.system import POSTGRESQL
from sengu.models.proxysql.system import PROXYSQL
from sengu.models.redis.system import REDIS
from sengu.models.redis_cluster.system import REDIS_CLUSTER
from sengu.models.script.system import SCRIPT
from sengu.models.sentinel.system import SENTINEL
from sengu.models.vip_manager.system import VIP_MANAGER

SYSTEMS: Final[tuple[System, ...]] = (
    REDIS,
    SENTINEL,
    REDIS_CLUSTER,
    MYSQL,
    MYSQLFAILOVER,
    ORCHESTRATOR,
    GROUP_REPLICATION,
    GALERA,
    GARBD,
    POSTGRESQL,
    PATRONI,
    CLOUDNATIVE_PG,
    ETCD,
    KUBERNETES,
    CONSUL,
    CONSUL_TEMPLATE,
    DNSMASQ,
    HAPROXY,
    MYSQL_ROUTER,
    PROXYSQL,
    KEEPALIVED,
    ENDPOINT,
    VIP_MANAGER,
    APPLICATION,
    SCRIPT,
)
