"""Small deployments whose files take the text of a fix, and designs for the other kinds of fix."""

from collections.abc import Mapping
from typing import Any, Final, NamedTuple

from tests.validation.advice.haproxy_trials import proxy_file
from tests.validation.advice.keepalived_trials import address_file
from tests.validation.advice.mysql_trials import GALERA, GROUP, MONITOR
from tests.validation.advice.patroni_trials import patroni_file
from tests.validation.advice.redis_trials import NODES, SENTINEL_CONF
from tests.validation.advice.trial import A, B, C


class Files(NamedTuple):
    """The files of a deployment by name, and the versions of its programs.

    A file in a directory belongs to the host of that name. ``has_old_names`` is whether the real
    MySQL predates 8.0.26, which its operator knows even if sengu does not.
    """

    texts: Mapping[str, str]
    versions: Mapping[str, str] = {}
    has_old_names: bool = False


def _unit(command: str) -> str:
    install = "[Install]\nWantedBy=multi-user.target\n"
    return f"{install}[Service]\nExecStart=/usr/bin/{command}\nRestart=no\n"


def mysql_pair(more: str = "") -> dict[str, str]:
    """Return the files of two MySQL servers, each with ``more`` lines."""
    return {
        f"db{number}/my.cnf": f"[mysqld]\nserver_id = {number}\nreport_host = db{number}\n"
        f"log_bin = binlog\nrelay_log = relay\n{more}"
        for number in (1, 2)
    }


GTIDS: Final = "gtid_mode = ON\nenforce_gtid_consistency = ON\nlog_slave_updates = ON\n"
_SEMI_SYNC: Final = (
    "plugin_load_add = semisync_source.so\nplugin_load_add = semisync_replica.so\n"
    "rpl_semi_sync_source_enabled = ON\nrpl_semi_sync_replica_enabled = ON\n"
)
_REDIS: Final = {
    "r1/redis.conf": f"bind {A}\nport 6379\nprotected-mode no\nappendonly no\n",
    "r2/redis.conf": f"bind {B}\nport 6379\nprotected-mode no\nreplicaof {A} 6379\n",
}
_PATRONI: Final = {
    "db1/patroni.yml": patroni_file("", "ttl: 30"),
    "db2/patroni.yml": patroni_file("", "ttl: 30", name="db2", host=B),
}
_HAPROXY: Final = {"haproxy.cfg": proxy_file("option httpchk GET /primary")}
_MYSQL_PROXY: Final = proxy_file("option mysql-check", "check", 3306)
_SCRIPT: Final = 'vrrp_script haproxy {\n  script "/usr/bin/pgrep -x haproxy"\n}\n'
_CONSUL: Final = f"""{{
  "server": true, "bootstrap_expect": 3, "retry_join": ["{A}", "{B}", "{C}"],
  "bind_addr": "{A}", "data_dir": "data", "disable_update_check": true
}}
"""
_NO_STALE: Final = '{"dns_config": {"allow_stale": false},'
_SERVICE: Final = """{
  "service": {"name": "web", "port": 80, "check": {"http": "http://127.0.0.1/", "interval": "3s"}}
}
"""
_PROXYSQL: Final = f"""mysql_variables=
{{
    threads=4
}}
mysql_servers=({{address="{A}", port=3306, hostgroup=1}}, {{address="{B}", port=3306, hostgroup=1}},
  {{address="{C}", port=3306, hostgroup=1}})
mysql_galera_hostgroups=({{writer_hostgroup=1, backup_writer_hostgroup=2, reader_hostgroup=3}})
"""
ORCHESTRATOR: Final = '{"RecoverMasterClusterFilters": ["*"], "DataCenterPattern": "(dc.)"}'
_CLUSTER: Final = """apiVersion: postgresql.cnpg.io/v1
kind: Cluster
metadata: {name: orders}
spec: {instances: 3}
"""


def _keepalived(script: str = "", tracks: str = "") -> dict[str, str]:
    return {
        f"lb{number}/keepalived.conf": address_file(102 - number, script=script, tracks=tracks)
        for number in (1, 2)
    }


DEPLOYMENTS: Final[Mapping[str, Files]] = {
    "redis": Files({**_REDIS, "redis-server.service": _unit("redis-server")}),
    "redis-4": Files(
        {name: text.replace("replicaof", "slaveof") for name, text in _REDIS.items()},
        {"redis": "4.0.14"},
    ),
    "sentinel": Files({"sentinel.conf": SENTINEL_CONF}),
    "sentinel-quorum": Files({"sentinel.conf": SENTINEL_CONF.replace("6379 2", "6379 3")}),
    "redis-cluster": Files({"redis.conf": "port 6379\ncluster-enabled yes\n", "nodes.txt": NODES}),
    "consul": Files({"consul.json": _CONSUL, "service.json": _SERVICE}, {"consul": "1.7.3"}),
    "consul-consistent": Files(
        {"consul.json": _CONSUL.replace("{", _NO_STALE, 1), "service.json": _SERVICE},
        {"consul": "1.7.3"},
    ),
    "mysql-semi-sync": Files(mysql_pair(_SEMI_SYNC), {"mysql": "8.0.33"}),
    "mysql": Files(mysql_pair(), {"mysql": "8.0.33"}),
    "orchestrator": Files(
        {**mysql_pair(GTIDS), "orchestrator.conf.json": ORCHESTRATOR},
        {"mysql": "8.0.33"},
    ),
    "mysqlfailover": Files(
        {**mysql_pair(f"{GTIDS}master_info_repository = TABLE\n"), "monitor.sh": MONITOR},
        {"mysql": "5.7.20"},
    ),
    "group-replication": Files(
        {
            "my.cnf": GROUP.replace("super_read_only = ON\n", ""),
            "mysqlrouter.conf": "[metadata_cache:db]\ncluster_type = gr\nttl = 0.5\n",
        },
        {"mysql": "8.0.33"},
    ),
    "galera": Files({"my.cnf": GALERA, "proxysql.cnf": _PROXYSQL}),
    "galera-haproxy": Files({"my.cnf": GALERA, "haproxy.cfg": _MYSQL_PROXY}),
    "patroni": Files(
        {**_PATRONI, "etcd.yml": f"name: a\ninitial-cluster: a=http://{A}:2380,b=http://{B}:2380\n"}
    ),
    "postgresql": Files({"postgresql.conf": f"hot_standby = on\nprimary_conninfo = 'host={A}'\n"}),
    "cloudnative-pg": Files({"cluster.yaml": _CLUSTER}),
    "haproxy": Files({**_PATRONI, **_HAPROXY}),
    "redis-haproxy": Files(
        {**_REDIS, "haproxy.cfg": proxy_file("option redis-check", "check", 6379)}
    ),
    "keepalived": Files({**_PATRONI, **_HAPROXY, **_keepalived()}),
    "keepalived-script": Files(
        {**_PATRONI, **_HAPROXY, **_keepalived(_SCRIPT, "track_script { haproxy }")}
    ),
    "vip-manager": Files(
        {
            **_PATRONI,
            "vip-manager.yml": "trigger-key: /service/shop/leader\nip: 192.0.2.100\n"
            f"dcs-type: etcd\ndcs-endpoints: [http://{A}:2379]\n",
        }
    ),
}
"""The deployments, by name."""


def _calling(client: str) -> dict[str, Any]:
    call = {"resolver": "system", "client": client, "request-rate": "10/s"}
    return {
        "hosts": dict.fromkeys(("a", "b", "w"), "east"),
        "hosts-file": {"entries": {"api": ["a", "b"]}},
        "applications": {"api": ["a", "b"], "web": {"instances": ["w"], "calls": {"api": call}}},
    }


_MONITORED: Final = {
    "hosts": {"a": "east", "b": "east", "c": "east"},
    "mysql": {"db": ["a", "b"]},
    "mysqlfailover": {"monitor": {"host": "c", "version": "1.6.5"}},
    "applications": {"app": {"instances": ["c"], "stores": {"db": "fixed"}}},
}
_SENTINELS: Final = {
    "hosts": {"a": "east", "b": "east", "c": "west"},
    "redis": {"db": {"master": "a", "replicas": ["b"], "replica-priorities": {"b": 0}}},
    "sentinel": {"db": {"processes": {"s1": "a", "s2": "a"}, "quorum": 1}},
    "applications": {"app": {"instances": ["c"], "stores": {"db": "fixed"}}},
}
_SENTINELS_ON_TWO_HOSTS: Final = {
    "hosts": {"a": "east", "b": "west"},
    "redis": {"db": ["a", "b"]},
    "sentinel": {"db": {"processes": {"s1": "a", "s2": "b", "s3": "b"}}},
    "applications": {"app": ["a", "b"]},
}
_SPARE_SITE: Final = ("hosts.c={site: north}", "applications.app.instances=[a, b, c]")
_REDIS_ALONE: Final = {
    "hosts": {"a": "east"},
    "redis": {"db": {"master": "a", "appendonly": "yes"}},
    "applications": {"app": ["a"]},
}
_ONE_ENDPOINT: Final = {
    "hosts": ["a", "b", "c"],
    "postgresql": {"db": ["a", "b"]},
    "patroni": ["db"],
    "etcd": ["a", "b", "c"],
    "vip-manager": {"vip": {"hosts": ["a", "b"], "dcs-endpoints": ["c"]}},
    "applications": {"app": ["c"]},
}
_TWO_NODES: Final = {
    "hosts": ["a", "b", "c"],
    "galera": {"db": ["a", "b"]},
    "applications": {"app": ["c"]},
}
_FENCED: Final = "orchestrator.db.pre-failover-processes=power-off-old-master"
_VIRTUAL_IP: Final = (
    "address.vip={hosts: [a, b]}",
    "applications.app.stores.db.resolver=address",
)

_CONNECT_CHECK: Final = {
    "hosts": ["lb1", "web1", "web2"],
    "haproxy": {"lb": ["lb1"]},
    "applications": {"front": {"instances": ["lb1"], "calls": ["web"]}, "web": ["web1", "web2"]},
}

DESIGNS: Final[Mapping[str, tuple[object, tuple[str, ...]]]] = {
    **{
        name: (name, ())
        for name in (
            *("aurora", "deck-full", "keepalived-pair"),
            *("patroni-2-sites", "patroni-kubernetes", "patroni-3-sites"),
        )
    },
    **{
        client: (_calling(client), ())
        for client in ("nginx", "urllib", "java", "curl", "node", "go", "net-http")
    },
    "fenced": ("mysql-orchestrator", (_FENCED,)),
    "read-only": ("mysql-orchestrator", ("orchestrator.db.recover-non-writeable-master=no",)),
    "long-lease": ("patroni-kubernetes", ("patroni.pg.ttl=60s",)),
    "fixed-address": ("patroni-kubernetes", ("applications.app.stores.pg.resolver=fixed",)),
    "shard-at-one-site": ("redis-cluster-3-hosts", ("hosts.b.site=east",)),
    "one-operator": ("cloudnative-pg", ("cloudnative-pg.orders.synchronous={number: 2}",)),
    "no-rejoin": ("innodb-cluster", ("group-replication.db.group-replication-autorejoin-tries=0",)),
    "weighted": ("galera-haproxy", ("galera.db.weights={a: 3}",)),
    "bootstrapping": ("galera-haproxy", ("galera.db.begins-alone=[a]",)),
    "two-nodes": (_TWO_NODES, ()),
    "connect-check": (_CONNECT_CHECK, ()),
    "one-proxy": ("galera-haproxy", ("haproxy.proxy.hosts=[a]",)),
    "new-consul": ("deck-redis", ("consul.version=1.19.2",)),
    "ready": ("aurora", ("applications.shop.readiness-check={}",)),
    "old-patroni": ("patroni-3-sites", ("patroni.pg.version=3.0.2",)),
    "synchronous": ("patroni-3-sites", ("patroni.pg.synchronous-mode=yes",)),
    "one-endpoint": (_ONE_ENDPOINT, ()),
    "nscd": ("deck-names", ("names.resolver.nscd=yes",)),
    "two-sentinels": (_SENTINELS, ()),
    "no-spare-host": (_SENTINELS_ON_TWO_HOSTS, ()),
    "spare-site": (_SENTINELS_ON_TWO_HOSTS, _SPARE_SITE),
    "stale-entries": (_SENTINELS_ON_TWO_HOSTS, ("sentinel.db.stale-entries={b: 1}",)),
    "one-redis": (_REDIS_ALONE, ()),
    "monitored": (_MONITORED, ("mysqlfailover.monitor.master-fail-retry=30s",)),
    "monitored-across-sites": (_MONITORED, ("hosts.b.site=west", "mysql.db.read-only=yes")),
    "monitored-with-consul": (
        _MONITORED,
        (
            "consul={servers: [a, b, c]}",
            "applications.app.stores.db=consul",
            "mysqlfailover.monitor.exec-before=power-off-old-master",
            "mysqlfailover.monitor.exec-after=register-master-db.sh",
        ),
    ),
    "monitored-by-a-daemon": (_MONITORED, ("mysqlfailover.monitor.daemon=yes",)),
    "monitored-on-a-server": (_MONITORED, ("mysqlfailover.monitor.host=b", *_VIRTUAL_IP)),
}
"""Designs without files, each with its overrides."""
