"""Every option that a design supports survives the import from a real program's file."""

from typing import Any

import pytest

import sengu
from sengu.experiments.config_files.assembly.deployment import Deployment
from sengu.experiments.config_files.assembly.reading import parse_configs
from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.options import Options, file_options
from sengu.experiments.config_files.inputs.drafts.build import draft_yaml
from sengu.experiments.config_files.programs.consul import reader as consul
from sengu.experiments.config_files.programs.consul import services as config_services
from sengu.experiments.config_files.programs.etcd import reader as keys
from sengu.experiments.config_files.programs.galera import reader as galera
from sengu.experiments.config_files.programs.group_replication import reader as group_replication
from sengu.experiments.config_files.programs.haproxy import reader as haproxy
from sengu.experiments.config_files.programs.keepalived import reader as keepalived
from sengu.experiments.config_files.programs.mysql.reader import SERVER as MYSQL_SERVER
from sengu.experiments.config_files.programs.mysql_router import reader as mysql_router
from sengu.experiments.config_files.programs.mysqlfailover import reader as mysql
from sengu.experiments.config_files.programs.orchestrator import reader as orchestrator
from sengu.experiments.config_files.programs.patroni import reader as patroni
from sengu.experiments.config_files.programs.proxysql import reader as proxysql
from sengu.experiments.config_files.programs.redis import reader as redis
from sengu.experiments.config_files.programs.redis_cluster import reader as redis_cluster
from sengu.experiments.config_files.programs.sentinel import reader as sentinel
from sengu.experiments.config_files.programs.vip_manager import reader as vip_manager
from sengu.experiments.spec.errors import Mark
from sengu.models.assembly.design.design import DesignSpec
from tests.support.config_rule_cases import GTIDS, nodes

REDIS = """\
appendonly yes
appendfsync always
save 900 1
repl-timeout 90
repl-diskless-sync no
repl-diskless-sync-delay 7
repl-backlog-size 64mb
min-slaves-to-write 1
min-slaves-max-lag 12
slave-priority 90
"""
CLUSTER = """\
cluster-enabled yes
cluster-node-timeout 5000
cluster-slave-validity-factor 0
cluster-require-full-coverage no
cluster-allow-reads-when-down yes
cluster-replica-no-failover yes
cluster-migration-barrier 2
cluster-allow-replica-migration no
"""
SENTINEL = """\
sentinel monitor shop 192.0.2.11 6379 2
sentinel known-replica shop 192.0.2.12 6379
sentinel known-sentinel shop 192.0.2.12 26379 0b
sentinel down-after-milliseconds shop 5000
sentinel failover-timeout shop 60000
sentinel master-reboot-down-after-period shop 9000
sentinel parallel-syncs shop 2
"""
MYSQL = """\
[mysqld]
server-id = 1
gtid_mode = ON
read_only = ON
super_read_only = ON
skip_replica_start
replica_net_timeout = 20
master-connect-retry = 30
master-retry-count = 90
rpl_semi_sync_source_enabled = 1
rpl_semi_sync_replica_enabled = 1
rpl_semi_sync_source_timeout = 500
rpl_semi_sync_source_wait_point = after_sync
rpl_semi_sync_source_wait_for_replica_count = 2
rpl_semi_sync_source_wait_no_replica = OFF
sync_binlog = 0
innodb_flush_log_at_trx_commit = 2
max_connections = 500
"""
GROUP = """\
[mysqld]
plugin_load_add = group_replication.so
loose-group_replication_group_seeds = "db1:33061,db2:33061,db3:33061"
loose-group_replication_member_expel_timeout = 10
loose-group_replication_unreachable_majority_timeout = 60
group_replication_autorejoin_tries = 5
group_replication_exit_state_action = OFFLINE_MODE
group_replication_consistency = BEFORE
group_replication_start_on_boot = OFF
super_read_only = ON
"""
GALERA = """\
[galera]
wsrep_on = ON
wsrep_cluster_address = "gcomm://db1,db2,db3"
wsrep_provider_options = "evs.suspect_timeout=PT6S; evs.inactive_timeout=PT1M; \
evs.inactive_check_period=PT0.7S; evs.keepalive_period=PT2S; evs.join_retrans_period=PT1.5S; \
gmcast.peer_timeout=PT4S; pc.ignore_sb=true; pc.ignore_quorum=yes; pc.recovery=false; pc.weight=2"
"""
PROXYSQL = """\
mysql_variables = { monitor_galera_healthcheck_interval=2000; connect_timeout_server_max=9000
  monitor_galera_healthcheck_timeout=700, monitor_galera_healthcheck_max_timeout_count=2
  monitor_groupreplication_healthcheck_interval=3000, monitor_read_only_interval=1500
  monitor_groupreplication_healthcheck_timeout=600, monitor_read_only_timeout=500
  monitor_groupreplication_healthcheck_max_timeout_count=4, monitor_read_only_max_timeout_count=5 }
mysql_servers = ( { address="db1" , port=3306 , hostgroup=10, weight=5 }, { address="db2" } )
mysql_galera_hostgroups = ( { writer_hostgroup=10; max_writers=2; comment="a (b); c" } )
"""
ORCHESTRATOR = """{
  "InstancePollSeconds": 3, "RecoveryPeriodBlockSeconds": 600, "RecoverMasterClusterFilters": ["*"],
  "ReplicationLagQuery": "SELECT lag FROM meta.heartbeat", "ReasonableReplicationLagSeconds": 7,
  "PreventCrossDataCenterMasterFailover": true, "DataCenterPattern": "[.]([^.]+)[.]",
  "InstanceBulkOperationsWaitTimeoutSeconds": 20, "RecoverNonWriteableMaster": true,
  "DelayMasterPromotionIfSQLThreadNotUpToDate": true,
  "FailMasterPromotionIfSQLThreadNotUpToDate": false,
  "ApplyMySQLPromotionAfterMasterFailover": false
}"""
ROUTER = """\
[DEFAULT]
connect_timeout = 3
[metadata_cache:bootstrap]
cluster_type = gr
ttl = 2
use_gr_notifications = 1
[routing:bootstrap_rw]
bind_port = 6446
destinations = metadata-cache://shop/?role=PRIMARY
"""
MONITOR = """\
mysqlfailover --master=root@db1 --slaves=root@db2,root@db3 --discover-slaves-login=root \\
  --candidates=root@db3 --failover-mode=elect --interval=20 --ping=5 --timeout=60 \\
  --master-fail-retry=4 --script-threshold=2 --force --pedantic
"""
PATRONI = """\
scope: shop
name: db1
etcd3: {hosts: '192.0.2.21:2379,192.0.2.22:2379,192.0.2.23:2379'}
bootstrap:
  dcs:
    ttl: 40
    loop_wait: 9
    retry_timeout: 8
    maximum_lag_on_failover: 2097152
    master_start_timeout: 60
    synchronous_mode: on
    synchronous_node_count: 2
    synchronous_mode_strict: true
    failsafe_mode: true
    pause: true
postgresql:
  connect_address: 192.0.2.11:5432
  use_pg_rewind: true
  remove_data_directory_on_diverged_timelines: true
  parameters:
    synchronous_commit: remote_apply
    wal_sender_timeout: 1min
    wal_receiver_timeout: 30s
    wal_receiver_status_interval: 5
    wal_retrieve_retry_interval: 2000
watchdog: {mode: required, device: /dev/watchdog, safety_margin: 4}
tags: {nofailover: true, failover_priority: 2, nosync: true, noloadbalance: true}
"""
ETCD = """\
ETCD_INITIAL_CLUSTER=a=http://192.0.2.21:2380,b=http://192.0.2.22:2380,c=http://192.0.2.23:2380
ETCD_HEARTBEAT_INTERVAL=200
ETCD_ELECTION_TIMEOUT=2000
ETCD_PRE_VOTE=true
"""
HAPROXY = """\
defaults
  timeout connect 4s
  timeout server 30m
  timeout check 3s
  retries 2
listen shop
  option httpchk GET /primary
  default-server inter 3s fastinter 1s downinter 5s fall 2 rise 4 slowstart 10s init-state down
  default-server on-marked-down shutdown-sessions
  server db1 192.0.2.11:5432 check port 8008
  server db2 192.0.2.12:5432 check port 8008 backup
"""
VIP = """\
trigger-key: /service/shop/leader
dcs-type: etcd3
dcs-endpoints: [http://192.0.2.21:2379, http://192.0.2.22:2379]
interval: 1500
manager-type: basic
retry-num: 2
retry-after: 300
"""
KEEPALIVED = """\
vrrp_script alive {
  script "killall -0 haproxy"
  interval 2
  timeout 3
  fall 2
  rise 3
  weight -20
}
vrrp_instance one {
  virtual_router_id 51
  priority 150
  advert_int 2
  higher_prio_send_advert
  nopreempt
  virtual_ipaddress { 192.0.2.9 }
  track_script { alive }
}
"""
CONSUL = """\
server = true
bootstrap_expect = 3
datacenter = "paris"
performance { raft_multiplier = 2 }
raft_prevote_disabled = true
gossip_lan { probe_interval = "2s", suspicion_mult = 3 }
dns_config { allow_stale = false, max_stale = "10s", only_passing = true, node_ttl = "5s" }
service {
  name = "web"
  check { http = "http://localhost/", interval = "4s", timeout = "2s", status = "passing"
    failures_before_warning = 2, failures_before_critical = 3, success_before_passing = 2
    deregister_critical_service_after = "5m" }
}
"""

Tables = dict[tuple[str, ...], Options]
FILES: dict[str, tuple[dict[str, str], Tables]] = {
    "Redis": (
        {"redis.conf": REDIS, "sentinel.conf": SENTINEL},
        {("redis", "shop"): redis.SERVER, ("sentinel", "shop"): sentinel.MASTER},
    ),
    "Redis Cluster": (
        {"redis.conf": REDIS + CLUSTER, "nodes.txt": nodes(("a", "b"), ("b", "c"), ("c", "a"))},
        {("redis_cluster", "cache"): redis_cluster.SERVER},
    ),
    "MySQL": (
        {"my.cnf": MYSQL, "orchestrator.conf.json": ORCHESTRATOR},
        {("mysql", "mysql"): MYSQL_SERVER},
    ),
    "mysqlfailover": (
        {"my.cnf": f"[mysqld]\n{GTIDS}", "monitor.sh": MONITOR},
        {("mysqlfailover", "monitor"): mysql.MONITOR},
    ),
    "Orchestrator": (
        {"my.cnf": MYSQL, "orchestrator.conf.json": ORCHESTRATOR},
        {("orchestrator", "mysql"): orchestrator.OPTIONS},
    ),
    "Group Replication": (
        {"my.cnf": GROUP, "mysqlrouter.conf": ROUTER},
        {
            ("group_replication", "mysql"): group_replication.SERVER,
            ("mysql_router", "mysql"): mysql_router.ROUTER,
        },
    ),
    "Galera": ({"my.cnf": GALERA}, {("galera", "mysql"): galera.PROVIDER}),
    "ProxySQL": (
        {"my.cnf": GALERA, "proxysql.cnf": PROXYSQL},
        {("proxysql", "mysql"): proxysql.PROXY},
    ),
    "Patroni": (
        {"patroni.yml": PATRONI, "etcd.conf": ETCD, "haproxy.cfg": HAPROXY, "vip.yml": VIP},
        {
            ("patroni", "shop"): patroni.DYNAMIC,
            ("patroni", "shop", "postgresql"): patroni.REWIND,
            ("patroni", "shop", "watchdog"): patroni.WATCHDOG,
            ("patroni", "shop", "tags", "db1"): patroni.TAGS,
            ("postgresql", "shop"): patroni.SERVER,
            ("etcd",): keys.ETCD_MEMBER,
            ("haproxy", "proxy"): haproxy.PROXY,
            ("haproxy", "proxy", "listen", "shop"): haproxy.SERVER,
            ("vip_manager", "address"): vip_manager.OPTIONS,
        },
    ),
    "keepalived": (
        {"patroni.yml": PATRONI, "haproxy.cfg": HAPROXY, "keepalived.conf": KEEPALIVED},
        {
            ("keepalived", "address"): keepalived.INSTANCE,
            ("keepalived", "address", "track_script", "alive"): keepalived.SCRIPT,
        },
    ),
    "Consul": (
        {"consul.hcl": CONSUL},
        {
            ("consul",): consul.AGENT,
            ("consul", "gossip"): consul.GOSSIP,
            ("consul", "dns_config"): consul.DNS,
            ("consul", "services", "web", "http_check"): config_services.CHECK,
        },
    ),
}
"""Files that set each option of these tables, and where a design has them."""

ELSEWHERE = {"read-only", "super-read-only", "daemon"}
"""A design has them in another way, or not together with the others."""


def block(spec: DesignSpec, path: tuple[str, ...]) -> Any:
    section: Any = spec
    for key in path:
        section = section[key] if isinstance(section, dict) else getattr(section, key)
    return section


@pytest.mark.parametrize("name", FILES)
def test_each_option_round_trips(name: str) -> None:
    """If this fails, a setting is ignored silently, and a default decides the outcome."""
    files, tables = FILES[name]
    configs = [*parse_configs(text, file) for file, text in files.items()]
    text = draft_yaml(Deployment(configs))
    spec = sengu.parse_design(text).spec
    text = text.replace('"', "")
    assert "value not understood" not in text
    for path, table in tables.items():
        actual = {key: words for key, words in file_options(table, block(spec, path))}
        lost = {option.key for option in table.values()} - ELSEWHERE - {*actual}
        assert not lost, f"{path}: {lost}"
        for key, words in actual.items():
            read = table[words[0]].read(Directive(words, Mark("", 1, 1)))
            assert f"{key}: {read}" in text, path


def test_a_backup_server_stays_a_backup() -> None:
    """If this fails, applications would use it from the start, and its failure would count."""
    files = {"patroni.yml": PATRONI, "haproxy.cfg": HAPROXY}
    text = draft_yaml(Deployment([parse_configs(text, file)[0] for file, text in files.items()]))
    section = sengu.parse_design(text).spec.haproxy["proxy"].listen["shop"]
    assert section.backup == ("db2",)


def test_unsupported_options_are_reported() -> None:
    """If this fails, users would trust a design that lacks some of their settings."""
    server = f"[mysqld]\n{GTIDS}\nread_only = ON"
    files = {"my.cnf": server, "monitor.sh": f"{MONITOR.rstrip()} --daemon=start --exec-after=/x"}
    text = draft_yaml(Deployment([parse_configs(text, file)[0] for file, text in files.items()]))
    unsimulated = text.partition("not-simulated:")[2]
    for name in ("read-only", "master-fail-retry", "exec-after"):
        assert name in unsimulated


_BACKEND = "listen db\n  bind :3306\n  option mysql-check\n  server a 10.0.0.1:3306 check\n"
_SERVER = "[mysqld]\nserver_id = 1\nlog_bin = binlog\n"
_HOSTGROUPS = "mysql_galera_hostgroups = ({ writer_hostgroup = 1, %s })\n"


@pytest.mark.parametrize(
    ("file", "text", "reported"),
    [
        ("haproxy.cfg", f"{_BACKEND}  option redispatch\n  option tcplog\n", ["option redispatch"]),
        ("haproxy.cfg", f"{_BACKEND}  timeout tunnel 1h\n", ["timeout tunnel"]),
        ("haproxy.cfg", f"{_BACKEND}  balance first\n", ["balance"]),
        ("haproxy.cfg", f"{_BACKEND}  balance leastconn\n", []),
        ("my.cnf", f"{_SERVER}innodb_doublewrite = 0\n", ["innodb-doublewrite"]),
        ("my.cnf", f"{_SERVER}innodb_doublewrite = ON\nlog_slave_updates\n", []),
        (
            "my.cnf",
            f"{_SERVER}max_connect_errors = 5\nmax_connections = 9\n",
            ["max-connect-errors"],
        ),
        ("proxysql.cnf", _HOSTGROUPS % "max_transactions_behind = 9", ["max_transactions_behind"]),
        ("my.cnf", f"{_SERVER}innodb_read_only\ninnodb_file_per_table\n", ["innodb-read-only"]),
        ("consul.hcl", 'data_dir = "/c"\nserver = true\nretry_max = 3\n', ["retry_max"]),
        ("etcd", "ETCD_INITIAL_CLUSTER=a\nETCD_FORCE_NEW_CLUSTER=true\n", ["force-new-cluster"]),
        ("k.conf", "vrrp_instance a {\nstate BACKUP\nuse_vmac\n}\n", ["use_vmac"]),
        ("r.conf", "[metadata_cache:a]\nuser = r\nread_timeout = 9\n", ["read-timeout"]),
        ("dnsmasq.conf", "domain-needed\nno-negcache\n", ["no-negcache"]),
        ("a.service", "[Service]\nUser=r\nRuntimeMaxSec=9\n", ["runtimemaxsec"]),
        ("vip.yml", "ip: 10.0.0.1\ntrigger-value: a\nretry-nun: 3\n", ["retry-nun"]),
        ("m.sh", "mysqlfailover --log=a --pedantic\n", ["pedantic"]),
        ("auto.conf", "primary_conninfo = 'host=a'\nwork_mem = 4MB\nfsync = off\n", ["fsync"]),
        ("proxysql.cnf", _HOSTGROUPS % "active = 0", ["active"]),
        ("proxysql.cnf", _HOSTGROUPS % "active = 1", []),
    ],
)
def test_options_that_change_a_failover_are_reported(
    file: str, text: str, reported: list[str]
) -> None:
    """If this fails, an option would be treated as harmless because it resembles harmless ones."""
    (config,) = parse_configs(text, file)
    assert config.program.known_options
    unaccounted = config.program.known_options.unaccounted(config.root, ())
    assert [name for _, name in unaccounted] == reported


_FILE_TEMPLATES = {
    "my.cnf": _SERVER + "%s\n",
    "dnsmasq.conf": "domain-needed\n%s\n",
    "consul.hcl": 'data_dir = "/c"\nserver = true\n%s\n',
}


@pytest.mark.parametrize(
    ("file", "template", "significant", "harmless"),
    [
        ("my.cnf", "bind-address=%s", "::1", "0.0.0.0"),
        ("my.cnf", "default-password-lifetime=%s", "90", "0"),
        ("my.cnf", "init-connect='SET %s'", "autocommit=0", "NAMES utf8mb4"),
        ("my.cnf", "max-user-connections=%s", "5", "0"),
        ("my.cnf", "thread-handling=%s", "no-threads", "pool-of-threads"),
        ("my.cnf", "wait-timeout=%s", "10", "600"),
        ("my.cnf", "%s", "read-only", "read-only=0"),
        ("my.cnf", "super-read-only=%s", "ON", "OFF"),
        ("my.cnf", "innodb-flush-method=%s", "O_DIRECT_NO_FSYNC", "O_DIRECT"),
        ("my.cnf", "innodb-force-load-corrupted=%s", "1", "0"),
        ("my.cnf", "innodb-log-checksums=%s", "OFF", "ON"),
        ("my.cnf", "aria-group-commit=%s", "soft", "hard"),
        ("my.cnf", "%s", "core-file", "memlock"),
        ("my.cnf", "innodb-fatal-semaphore-wait-threshold=%s", "60", "600"),
        ("my.cnf", "innodb-log-file-size=%s", "8G", "48M"),
        ("my.cnf", "innodb-log-files-in-group=%s", "8", "2"),
        ("my.cnf", "innodb-redo-log-capacity=%s", "8G", "100M"),
        ("my.cnf", "innodb-dedicated-server=%s", "ON", "OFF"),
        ("my.cnf", "binlog-format=%s", "STATEMENT", "ROW"),
        ("my.cnf", "binlog-expire-logs-seconds=%s", "3600", "604800"),
        ("my.cnf", "expire-logs-days=%s", "0.1", "10"),
        ("my.cnf", "gtid-strict-mode=%s", "1", "0"),
        ("my.cnf", "innodb-replication-delay=%s", "100", "0"),
        ("my.cnf", "replica-preserve-commit-order=%s", "OFF", "ON"),
        ("my.cnf", "slave-preserve-commit-order=%s", "0", "1"),
        ("my.cnf", "loose-group-replication=%s", "OFF", "FORCE_PLUS_PERMANENT"),
        ("my.cnf", "group-replication-communication-max-message-size=%s", "0", "10M"),
        ("my.cnf", "group-replication-transaction-size-limit=%s", "0", "150000000"),
        ("my.cnf", "performance-schema=%s", "OFF", "ON"),
        ("my.cnf", "transaction-write-set-extraction=%s", "OFF", "XXHASH64"),
        ("my.cnf", "wsrep-provider=%s", "none", "/usr/lib/libgalera_smm.so"),
        ("my.cnf", "wsrep-sst-method=%s", "skip", "mariabackup"),
        ("my.cnf", "%s-limit=1000", "binlog-space", "open-files"),
        ("my.cnf", "max-binlog-%s=1G", "total-size", "size"),
        ("my.cnf", "innodb-%s=0", "support-xa", "file-per-table"),
        ("my.cnf", "innodb-%s=1", "locks-unsafe-for-binlog", "file-per-table"),
        ("dnsmasq.conf", "%s-record=db,192.0.2.1", "host", "txt"),
        ("dnsmasq.conf", "%s=db,db1", "cname", "mx-host"),
        ("dnsmasq.conf", "%s-host=db,db1", "srv", "mx"),
        ("dnsmasq.conf", "interface%s=eth0", "-name", ""),
        ("dnsmasq.conf", "auth-%s=consul", "zone", "peer"),
        ("dnsmasq.conf", "auth-%s=ns1", "server", "sec-servers"),
        ("dnsmasq.conf", "filter%s", "win2k", "-AAAA"),
        ("dnsmasq.conf", "local%s", "ise-queries", "-service"),
        ("dnsmasq.conf", "bind-%s", "interfaces", "dynamic"),
        ("dnsmasq.conf", "enable-%s", "dbus", "tftp"),
        ("dnsmasq.conf", "dns-forward-max=%s", "10", "150"),
        ("dnsmasq.conf", "listen-address=%s", "192.0.2.1", "192.0.2.1,127.0.0.1"),
        ("dnsmasq.conf", "except-interface=%s", "lo", "eth1"),
        ("dnsmasq.conf", "local=/%s/", "consul", "lan"),
        ("dnsmasq.conf", "server=/consul/%s", "", "127.0.0.1#8600"),
        ("consul.hcl", 'dns_config { node_ttl = "%s" }', "30s", "0s"),
        ("consul.hcl", "http_config { use_cache = %s }", "true", "false"),
        ("consul.hcl", 'http_config { %s = ["/v1/kv"] }', "block_endpoints", "response_headers"),
        ("consul.hcl", 'http_config { %s = ["a"] }', "allow_write_http_from", "response_headers"),
        ("consul.hcl", 'service { check { status = "%s" } }', "passing", "critical"),
        ("consul.hcl", 'service { check { %s = "a:1" } }', "udp", "notes"),
        ("consul.hcl", 'service { check { %s = "a:1" } }', "h2ping", "notes"),
        ("consul.hcl", 'service { check { %s = "a" } }', "os_service", "notes"),
        ("consul.hcl", "service { check { %s = 3 } }", "failures_before_warning", "notes"),
        ("consul.hcl", "service { check { disable_redirects = %s } }", "true", "false"),
        ("consul.hcl", "service { %s { warning = 0 } }", "weights", "meta"),
        ("consul.hcl", "service { enable_tag_override = %s }", "true", "false"),
        ("consul.hcl", "%s { enabled = true }", "config_entries", "connect"),
        ("consul.hcl", "%s { enabled = true }", "auto_config", "ui_config"),
        ("consul.hcl", "auto_encrypt { %s = true }", "tls", "allow_tls"),
        ("consul.hcl", 'acl { %s_policy = "allow" }', "down", "default"),
        ("consul.hcl", 'acl_%s_policy = "allow"', "down", "default"),
        ("consul.hcl", 'serf_lan%s = "192.0.2.0/24"', "_allowed_cidrs", ""),
        ("consul.hcl", 'bind_addr = "%s"', "127.0.0.1", "192.0.2.1"),
        ("consul.hcl", 'advertise_addr = "%s"', "127.0.0.1", "192.0.2.1"),
        ("consul.hcl", "disable_host_node_id = %s", "false", "true"),
        ("consul.hcl", "disable_keyring_file = %s", "true", "false"),
    ],
)
def test_only_significant_values_are_reported(
    file: str, template: str, significant: str, harmless: str
) -> None:
    """No wildcard hides an option that changes a failover, a lookup or the lost writes."""
    for value, count in ((significant, 1), (harmless, 0)):
        (config,) = parse_configs(_FILE_TEMPLATES[file] % (template % value), file)
        assert config.program.known_options
        assert len([*config.program.known_options.unaccounted(config.root, ())]) == count


@pytest.mark.parametrize(
    ("values", "reported"),
    [
        ("sentinel: {enabled: true, configuration: 'maxclients 9'}", "sentinel.configuration"),
        ("sentinel: {enabled: true, parallelSyncs: 2}", "sentinel.parallelSyncs"),
        ("hardAntiAffinity: true\nredis: {customConfig: 'port 1'}", "redis.customConfig"),
        ("hardAntiAffinity: true\npersistentVolume: {enabled: false}", "disabled persistence"),
    ],
)
def test_chart_values_that_are_not_read_are_reported(values: str, reported: str) -> None:
    """If this fails, a chart's defaults would silently replace the user's own configuration."""
    assert reported in draft_yaml(Deployment(parse_configs(f"{values}\n", "values.yaml")))
