"""Test cases for each rule of `sengu check`: files that trigger it, and files that do not."""

import json
from collections.abc import Mapping
from typing import NamedTuple


class Case(NamedTuple):
    """The files for one rule, by name.

    Attributes:
        bad: files that trigger the rule.
        values: the values that the finding must quote.
        good: similar files that do not trigger it.
    """

    bad: Mapping[str, str]
    values: str
    good: Mapping[str, str]


DISRUPTION_BUDGET = (
    '{{"apiVersion": "policy/v1", "kind": "PodDisruptionBudget", '
    '"spec": {{{}, selector: {{matchLabels: {{app: db}}}}}}}}'
)
STATEFUL_SET = (
    '{"apiVersion": "apps/v1", "kind": "StatefulSet", '
    '"spec": {replicas: 3, template: {metadata: {labels: {app: db, tier: data}}}}}'
)
PODS = "NAME  READY  STATUS  NODE\ndb-1  1/1  Running  n1\ndb-2  1/1  Running  {}"
CLUSTER = (
    '{{"apiVersion": "postgresql.cnpg.io/v1", "kind": "Cluster", "metadata": {{"name": "db"}}, '
    '"spec": {{{}}}}}'
)
"""A CloudNativePG cluster as ``kubectl get -o json`` prints it, on one line."""

FENCED = CLUSTER.replace("{}}}}}", "}}}}").replace(
    '"db"', '"db", "annotations": {{"cnpg.io/fencedInstances": "[{}]"}}'
)

UNRECONCILED = 'reconciliationLoop": "disabled'
BALANCED = "url=jdbc:mysql:loadbalance://db1,db2/shop"
FAILS_OVER = "url=jdbc:mysql://db1,db2/shop?failOverReadOnly=false"
PARALLEL = (
    "{sentinel: {enabled: true, persistence: {enabled: ON}}, "
    "replica: {podManagementPolicy: Parallel}}"
)

REDIS_UNIT = "[Service]\nExecStart=/usr/bin/redis-server /etc/redis/redis.conf\nRestart=always\n"

WATCH = "sentinel monitor shop 192.0.2.11 6379 2\n"
BOOTSTRAP = '{"node_name": "%s", "server": true, "bootstrap_expect": %d}'
BY_SERVICE = "listen shop\n  bind :6379\n  server master shop.service.consul:6379 check"
ACKNOWLEDGEMENTS = (
    "[mysqld]\nrpl_semi_sync_source_enabled = 1\nrpl_semi_sync_source_wait_for_replica_count"
)

BY_READ_ONLY = "mysql_replication_hostgroups=({writer_hostgroup=1, reader_hostgroup=2})"


def files(**texts: str) -> Mapping[str, str]:
    return texts


def vip_manager(*hosts: str) -> str:
    urls = ", ".join(f"'http://{host}:2379'" for host in hosts)
    return f"trigger-key: /service/shop/leader\ndcs-endpoints: [{urls}]\n"


def sentinel(quorum: int, *others: str) -> str:
    lines = [f"sentinel monitor shop 192.0.2.11 6379 {quorum}", "sentinel myid 0a"]
    known = (f"sentinel known-sentinel shop {host} 26379 {n}b" for n, host in enumerate(others))
    return "\n".join((*lines, *known))


def orchestrator(matches: str = "*", nodes: tuple[str, ...] = ()) -> str:
    raft = {"RaftEnabled": True, "RaftNodes": nodes} if nodes else {}
    return json.dumps({"RecoverMasterClusterFilters": [matches], **raft})


DELAYED = orchestrator().replace("{", '{"DelayMasterPromotionIfSQLThreadNotUpToDate": true, ')
UNAPPLIED = orchestrator().replace("{", '{"ApplyMySQLPromotionAfterMasterFailover": false, ')


def patroni(extra: str = "", **dynamic: object) -> str:
    timers = "\n".join(f"    {name}: {value}" for name, value in dynamic.items())
    start = "    primary_start_timeout: 60" if "primary_start_timeout" not in dynamic else ""
    return f"scope: shop\nbootstrap:\n  dcs:\n{start}\n{timers}\n{extra}"


def haproxy(check: str = "option httpchk OPTIONS /primary", server: str = "port 8008") -> str:
    return f"""
defaults
    mode tcp
    timeout connect 4s
    timeout check 5s
listen shop
    {check}
    default-server inter 3s fall 3 on-marked-down shutdown-sessions
    server db1 192.0.2.11:5432 check {server}
    server db2 192.0.2.12:5432 check {server}
"""


def redis_proxy() -> str:
    """Return an HAProxy file for two Redis servers."""
    ask = "option tcp-check\n    tcp-check expect string role:master"
    return haproxy(ask, "").replace("5432", "6379")


def galera_proxy(check: str, server: str) -> str:
    """Return an HAProxy file for two Galera nodes."""
    return haproxy(check, server).replace("5432", "3306")


def keepalived(lines: str, weight: int = 0) -> str:
    """Return the keepalived file of a host that tracks its HAProxy."""
    script = f'vrrp_script alive {{\n  script "killall -0 haproxy"\n  weight {weight}\n}}\n'
    head = "vrrp_instance VI_1 {\n  virtual_ipaddress { 192.0.2.100 }\n  track_script { alive }\n"
    router = "" if "virtual_router_id" in lines else "  virtual_router_id 51\n"
    return f"{script}{head}{router}{lines}\n}}"


def unit(program: str, extra: str = "Restart=on-failure") -> str:
    return f"[Service]\nExecStart=/usr/bin/{program}\n{extra}"


def member(name: str, host: str) -> str:
    return f"scope: shop\nname: {name}\npostgresql: {{connect_address: '{host}:5432'}}"


def etcd(*hosts: str) -> str:
    """Return the Patroni file of the first database host, with these etcd members."""
    return patroni(
        f"postgresql: {{connect_address: '{A}:5432'}}\netcd3: {{hosts: '{','.join(hosts)}'}}"
    )


SITES = {"east*": "east", "west*": "west", "north*": "north"}
NAMED_REPLICA = "replicaof 192.0.2.11 6379\nreplica-announce-ip db2"
EXPECT = "http-check expect status 200"
INHERITS_REQUEST = haproxy(EXPECT).replace(
    "mode tcp", "mode tcp\n    option httpchk\n    http-check send meth GET uri /primary"
)
MONITOR = "mysqlfailover --master=root@db1 --slaves=root@db2"
GTIDS = """gtid-mode = ON
enforce-gtid-consistency
log-bin = binlog
log_slave_updates = 1
master_info_repository = table"""
GROUP = """[mysqld]
super_read_only = ON
group_replication_group_seeds = "db1:33061,db2:33061,db3:33061"
"""
GALERA = (
    "[galera]\nwsrep_on = ON\nwsrep_cluster_address = gcomm://192.0.2.11,192.0.2.12,192.0.2.13\n"
)
A, B, C = "192.0.2.11", "192.0.2.12", "192.0.2.13"
REPLICAS = f"\nsentinel known-replica shop {B} 6379\nsentinel known-replica shop {C} 6379"
REST = "restapi:\n  listen: 0.0.0.0:8008\n"
MIN_REPLICAS = "min-replicas-to-write 1"
NO_PERSISTENCE = 'port 6379\nsave ""\nappendonly no'


def nodes(*shards: tuple[str, ...]) -> str:
    """Return the output of CLUSTER NODES; each shard's master is on its first host."""
    lines = []
    for shard, (master, *replicas) in enumerate(shards):
        node_id = f"{shard:040x}"
        slots = f"{100 * shard}-{100 * shard + 99}"
        lines.append(f"{node_id} {master}:6379@16379 master - 0 0 {shard} connected {slots}")
        for number, host in enumerate(replicas, 1):
            replica = f"{100 * shard + number:040x}"
            lines.append(f"{replica} {host}:6380@16380 slave {node_id} 0 0 {shard} connected")
    return "\n".join(lines)


SENTINEL_MONITOR = f"sentinel monitor shop {A} 6379 2"
SERVICE = 'service {{ name = "web" check {{ http = "http://localhost" interval = "{}" }} }}'

ROLE_CHECK = (
    'service {{ name = "shop" check {{ script = "redis-cli role | grep -q master{}" {} }} }}'
)
PING_CHECK = 'service { name = "shop" check { script = "redis-cli ping" } }'
CONSUL_CLIENT = '{"data_dir": "/c", "retry_join": ["192.0.2.11", "192.0.2.12", "192.0.2.13"]}'
DEREGISTERS = 'deregister_critical_service_after = "{}"'

CASES = {
    "servers-differ": Case(
        files(a="repl-timeout 30", b="replicaof 192.0.2.1 6379"),
        "repl-timeout: 30s on 192.0.2.1 (a:1), 60s on redis2 (b, default)",
        files(a="repl-timeout 30", b="replicaof 192.0.2.1 6379\nrepl-timeout 30"),
    ),
    "dead-server-passes-the-check": Case(
        files(consul=ROLE_CHECK.replace("master", "slave").format(" && exit 2; exit 0", "")),
        "shop: the script exits with 0 while Redis is down",
        files(consul=ROLE_CHECK.format(" || exit 2", "")),
    ),
    "role-check-only-warns": Case(
        files(consul=ROLE_CHECK.format("", "")),
        "shop: the script fails with exit code 1",
        files(consul=ROLE_CHECK.format("", "") + "\ndns_config { only_passing = true }"),
    ),
    "replica-deregistered": Case(
        files(consul=ROLE_CHECK.format(" || exit 2", DEREGISTERS.format("90m"))),
        "shop: deregister_critical_service_after 90m",
        files(consul=ROLE_CHECK.format(" || exit 2", DEREGISTERS.format("0s"))),
    ),
    "down-after-too-short": Case(
        files(sentinel=f"{SENTINEL_MONITOR}\nsentinel down-after-milliseconds shop 999"),
        "shop: down-after-milliseconds 999",
        files(sentinel=f"{SENTINEL_MONITOR}\nsentinel down-after-milliseconds shop 1000"),
    ),
    "duration-without-unit": Case(
        files(consul=SERVICE.format("7")), "interval 7", files(consul=SERVICE.format("7s"))
    ),
    "protected-mode-refuses-peers": Case(
        files(sentinel=f"{SENTINEL_MONITOR}\nprotected-mode yes"),
        "protected-mode yes, and no password",
        files(sentinel=f"{SENTINEL_MONITOR}\nprotected-mode no"),
    ),
    "same-sentinel-id": Case(
        files(**{host: f"bind {host}\n{SENTINEL_MONITOR}\nsentinel myid 0a" for host in (A, B)}),
        f"the same sentinel myid on {A}, {B}",
        files(
            **{host: f"bind {host}\n{SENTINEL_MONITOR}\nsentinel myid {host}" for host in (A, B)}
        ),
    ),
    "hostname-may-vanish": Case(
        {"values.yaml": "sentinel: {enabled: true}"},
        "redis-node-0, with resolve-hostnames yes",
        files(sentinel=f"sentinel resolve-hostnames yes\n{SENTINEL_MONITOR}\nsentinel myid a"),
    ),
    "hostname-blocks-failover": Case(
        {"values.yaml": "sentinel: {enabled: true, image: {tag: 6.2.6}}"},
        "redis-node-0, with announce-hostnames yes in 6.2.6",
        {"values.yaml": "sentinel: {enabled: true, image: {tag: 6.2.7}}"},
    ),
    "sentinel-monitors-replica": Case(
        files(sentinel=SENTINEL_MONITOR, redis=f"bind {A}\nreplicaof {B} 6379"),
        f"shop: {A} has replicaof {B} 6379 (redis:2)",
        files(sentinel=SENTINEL_MONITOR, redis=f"bind {B}\nreplicaof {A} 6379"),
    ),
    "wrong-announced-address": Case(
        files(sentinel=SENTINEL_MONITOR, redis=f"replicaof {A} 6379\nreplica-announce-ip {A}"),
        f"Redis with redis announces {A} with port 6379, the address of its master",
        files(sentinel=SENTINEL_MONITOR, redis=f"replicaof {A} 6379\nreplica-announce-ip {B}"),
    ),
    "announced-name-not-resolved": Case(
        files(sentinel=f"{SENTINEL_MONITOR}\nsentinel resolve-hostnames no", redis=NAMED_REPLICA),
        "Redis with redis announces db2, and no resolve-hostnames yes",
        files(sentinel=f"{SENTINEL_MONITOR}\nsentinel resolve-hostnames yes", redis=NAMED_REPLICA),
    ),
    "hostname-not-resolved": Case(
        files(sentinel="sentinel monitor shop db1 6379 2\nsentinel resolve-hostnames no"),
        "monitor db1, and no resolve-hostnames yes",
        files(sentinel="sentinel monitor shop db1 6379 2\nsentinel resolve-hostnames yes"),
    ),
    "command-renamed": Case(
        files(sentinel=SENTINEL_MONITOR, redis='rename-command CONFIG ""'),
        "rename-command CONFIG",
        files(sentinel=SENTINEL_MONITOR, redis='rename-command FLUSHALL ""'),
    ),
    "most-masters-on-one-host": Case(
        files(nodes=nodes((B, C), (B, "192.0.2.19"), (C, B))),
        f"3 masters - 2 on {B} = 1 < 2",
        files(nodes=nodes((B, C), (C, "192.0.2.19"), ("192.0.2.19", B))),
    ),
    "cluster-ignores-priority": Case(
        files(
            one="cluster-enabled yes\nreplica-priority 0", two="cluster-enabled yes\nappendonly yes"
        ),
        "replica-priority 0, 100",
        files(
            one="cluster-enabled yes\nreplica-priority 100",
            two="cluster-enabled yes\nappendonly yes",
        ),
    ),
    "no-replica-elsewhere": Case(
        files(nodes=nodes((B, B), (C, B), ("192.0.2.19", B))),
        f"shard 1: 2 on {B}",
        files(nodes=nodes((B, C), (C, B), ("192.0.2.19", B))),
    ),
    "too-few-sentinels-left": Case(
        files(sentinel=sentinel(2, B, B)),
        f"shop: 3 known - 2 on {B} = 1 < majority 2",
        files(sentinel=sentinel(2, B, C)),
    ),
    "dead-sentinels-counted": Case(
        files(sentinel=f"{sentinel(2, B, C)}\nsentinel known-sentinel shop {B} 0 old"),
        f"shop: 3 Sentinels, and stale entries (1 on sentinel1); no majority without {B}; "
        "an error unless a Sentinel whose file was not read has fewer",
        files(sentinel=sentinel(2, B, C)),
    ),
    "cut-off-master-takes-writes": Case(
        files(sentinel=sentinel(2, B, C), redis="appendonly yes\nmin-replicas-to-write 0"),
        "min-replicas-to-write 0",
        files(sentinel=sentinel(2, B, C), redis="appendonly yes\nmin-replicas-to-write 1"),
    ),
    "restart-forgets-failover": Case(
        files(sentinel=sentinel(2, B, C), unit=f"{REDIS_UNIT}ProtectSystem=full"),
        f"{A}, redis2: /etc/redis/redis.conf is read-only",
        files(sentinel=sentinel(2, B, C), unit=f"{REDIS_UNIT}ProtectSystem=true"),
    ),
    "restart-loses-everything": Case(
        files(
            sentinel=sentinel(2, B, C),
            redis=NO_PERSISTENCE,
            unit="[Service]\nExecStart=/usr/bin/redis-server\nRestart=always",
        ),
        'save "", appendonly no, Restart=always',
        files(
            sentinel=sentinel(2, B, C),
            redis=NO_PERSISTENCE,
            unit="[Service]\nExecStart=/usr/bin/redis-server\nRestart=no",
        ),
    ),
    "sentinel-forgets-to-ping": Case(
        files(sentinel=sentinel(2, B, C) + f"\nsentinel known-slave shop {B} 6379"),
        "known-slave: written before Redis 5, maybe before 4.0.10",
        files(sentinel=sentinel(2, B, C) + f"\nsentinel known-replica shop {B} 6379"),
    ),
    "lease-shorter-than-loop": Case(
        files(patroni=patroni(ttl=29)),
        "ttl 29 s < loop_wait 10 s (default) + 2 × retry_timeout 10 s (default) = 30 s",
        files(patroni=patroni(ttl=30)),
    ),
    "time-below-least": Case(
        files(patroni=patroni(ttl=19, loop_wait=5, retry_timeout=5)),
        "ttl 19 s < 20 s",
        files(patroni=patroni(ttl=20, loop_wait=5, retry_timeout=5)),
    ),
    "session-too-short-for-consul": Case(
        files(patroni=patroni("consul: {host: 'localhost:8500'}", ttl=19)),
        "ttl 19 s / 2 = 9.5 s < session_ttl_min 10 s (default)",
        files(patroni=patroni("consul: {host: 'localhost:8500'}", ttl=20)),
    ),
    "no-watchdog": Case(
        files(patroni=patroni("watchdog: {mode: automatic}")),
        "watchdog mode automatic, synchronous_mode off: a host that cannot open the device "
        "still leads",
        files(patroni=patroni("watchdog: {mode: required}")),
    ),
    "no-rewind": Case(
        files(patroni=patroni("postgresql:\n  use_pg_rewind: false")),
        "use_pg_rewind off",
        files(patroni=patroni("postgresql:\n  use_pg_rewind: true")),
    ),
    "crashed-primary-keeps-role": Case(
        files(patroni=patroni(primary_start_timeout=301)),
        "primary_start_timeout 301 s + 2 × loop_wait 10 s (default) = 321 s > 320 s",
        files(patroni=patroni(primary_start_timeout=300)),
    ),
    "even-number-of-members": Case(
        files(patroni=patroni("etcd3:\n  hosts: e1:2379,e2:2379,e3:2379,e4:2379")),
        "etcd3: 4 members - 3 needed = 1 may fail",
        files(patroni=patroni("etcd3:\n  hosts:\n  - e1:2379\n  - e2:2379\n  - e3:2379")),
    ),
    "proxy-slower-than-lease": Case(
        files(patroni=patroni(ttl=30), haproxy=haproxy().replace("inter 3s", "inter 6100")),
        "inter 6.1 s + fall 3 × 4 s + 2 × 6.1 s = 30.3 s > ttl 30 s",
        files(patroni=patroni(ttl=30), haproxy=haproxy().replace("inter 3s", "inter 6000")),
    ),
    "sessions-stay": Case(
        files(haproxy=haproxy().replace("on-marked-down shutdown-sessions", "")),
        "listen shop has no on-marked-down",
        files(haproxy=haproxy()),
    ),
    "writes-go-to-replicas": Case(
        files(patroni=patroni(REST), haproxy=haproxy("option httpchk GET /health")),
        "listen shop requests /health",
        files(patroni=patroni(REST), haproxy=haproxy("option httpchk")),
    ),
    "check-misses-patroni": Case(
        files(patroni=patroni(REST), haproxy=haproxy(server="")),
        "check port 5432, restapi.listen port 8008",
        files(patroni=patroni(REST), haproxy=haproxy()),
    ),
    "check-sends-no-request": Case(
        files(patroni=patroni(REST), haproxy=INHERITS_REQUEST),
        "listen shop has http-check expect, but no request of its own",
        files(patroni=patroni(REST), haproxy=INHERITS_REQUEST.replace(EXPECT, "")),
    ),
    "candidates-stop-monitor": Case(
        files(monitor=f"{MONITOR} --candidates=root@db2"),
        "--candidates=db2",
        files(monitor=MONITOR),
    ),
    "monitor-restarts-disarmed": Case(
        files(monitor=MONITOR), "no --force", files(monitor=f"{MONITOR} --force")
    ),
    "monitor-needs-gtids": Case(
        files(server="[mysqld]\nserver-id = 1", monitor=MONITOR),
        "gtid_mode OFF (default)",
        files(server=f"[mysqld]\n{GTIDS}", monitor=MONITOR),
    ),
    "fail-check-with-retry": Case(
        files(monitor=f"{MONITOR.strip()} --exec-fail-check=check --master-fail-retry=9"),
        "--exec-fail-check and --master-fail-retry=9",
        files(monitor=f"{MONITOR.strip()} --exec-fail-check=check"),
    ),
    "monitor-on-watched-server": Case(
        files(monitor=MONITOR.replace("db1", "localhost")),
        "mysqlfailover and MySQL on localhost",
        files(monitor=MONITOR),
    ),
    "promoted-slave-stays-read-only": Case(
        files(server="[mysqld]\nread_only", monitor=MONITOR),
        "read_only = ON",
        files(server="[mysqld]\nread_only = OFF", monitor=MONITOR),
    ),
    "old-master-not-fenced": Case(
        files(server="[mysqld]\nread_only = OFF", monitor=MONITOR),
        "no read_only = ON, and no --exec-before script that powers the old master off",
        files(server="[mysqld]\nread_only = ON", monitor=MONITOR),
    ),
    "log-not-synced": Case(
        files(server="[mysqld]\nsync_binlog = 0"),
        "sync_binlog = 0",
        files(server="[mysqld]\nsync_binlog = 1"),
    ),
    "majority-at-one-site": Case(
        files(consul='{"bootstrap_expect": 3, "retry_join": ["east1", "east2", "west1"]}'),
        "Consul: 3 - 2 at east = 1 < 2",
        files(consul='bootstrap_expect = 3\nretry_join = ["east1", "north1", "west1"]'),
    ),
    "nopreempt-without-effect": Case(
        files(one=keepalived("state MASTER\nnopreempt")),
        "VI_1: nopreempt, state MASTER",
        files(one=keepalived("state BACKUP\nnopreempt")),
    ),
    "equal-priority": Case(
        files(one=keepalived("priority 100"), two=keepalived("priority 100")),
        "VI_1: priority 100 on both hosts",
        files(one=keepalived("priority 100"), two=keepalived("priority 99")),
    ),
    "weight-moves-nothing": Case(
        files(one=keepalived("priority 150", 50), two=keepalived("priority 100", 50)),
        "VI_1: alive has weight 50: priority drops to 150, and the other hosts have 150",
        files(one=keepalived("priority 150", 51), two=keepalived("priority 100", 51)),
    ),
    "nothing-tracked": Case(
        files(one=keepalived("priority 100").replace("track_script { alive }", "")),
        "no instance tracks the script alive",
        files(one=keepalived("priority 100")),
    ),
    "both-have-the-address": Case(
        files(one=keepalived(""), two=keepalived("virtual_router_id 52\npriority 99")),
        "VI_1: virtual_router_id 52 and 51",
        files(one=keepalived(""), two=keepalived("virtual_router_id 51\npriority 99")),
    ),
    "nobody-restarts-it": Case(
        files(unit=unit("patroni /etc/patroni.yml", "Restart=on-success")),
        "patroni: Restart=on-success",
        files(unit=unit("patroni /etc/patroni.yml")),
    ),
    "replica-accepts-writes": Case(
        files(redis=f"replicaof {A} 6379\nreplica-read-only no"),
        "replica-read-only no",
        files(redis=f"replicaof {A} 6379\nreplica-read-only yes"),
    ),
    "unit-line-ignored": Case(
        files(unit=unit("patroni /etc/patroni.yml", 'Restart=always\nRestartSec="5"')),
        'patroni: RestartSec="5"',
        files(unit=unit("patroni /etc/patroni.yml", "Restart=always\nRestartSec=5")),
    ),
    "stops-with-dependency": Case(
        files(unit="[Unit]\nRequires=etcd.service\n" + unit("patroni /etc/patroni.yml")),
        "patroni: Requires=etcd.service",
        files(unit="[Unit]\nWants=etcd.service\n" + unit("patroni /etc/patroni.yml")),
    ),
    "single-member": Case(
        files(patroni=etcd("etcd1:2379")),
        "etcd3: etcd1 alone",
        files(patroni=etcd(f"{A}:2379")),
    ),
    "single-etcd-endpoint": Case(
        files(patroni=etcd("e1:2379", "e2:2379", "e3:2379"), vip=vip_manager("e1")),
        "dcs-endpoints: http://e1:2379",
        files(patroni=etcd("e1:2379", "e2:2379", "e3:2379"), vip=vip_manager("127.0.0.1")),
    ),
    "member-named-twice": Case(
        files(patroni=etcd("etcd1:2379", "http://etcd1:2379", "etcd2:2379")),
        "etcd3: etcd1:2379 twice, 2 members",
        files(patroni=etcd("x.x.x.x:2379", "x.x.x.x:2379", "etcd3:2379")),
    ),
    "failover-paused": Case(
        files(config='{"ttl": 30, "loop_wait": 10, "pause": true}'),
        "pause: true",
        files(config='{"ttl": 30, "loop_wait": 10, "pause": false}'),
    ),
    "nobody-may-take-over": Case(
        files(one=patroni(), two=patroni("tags: {failover_priority: 0}")),
        "shop: 2 servers, 1 with nofailover",
        files(one=patroni(), two=patroni("tags: {failover_priority: 0, nofailover: false}")),
    ),
    "servers-not-checked": Case(
        files(patroni=patroni(REST), haproxy=haproxy().replace("5432 check", "5432")),
        "listen shop: no check of db1, db2",
        files(
            patroni=patroni(REST),
            haproxy=haproxy().replace("5432 check", "5432").replace("inter 3s", "check inter 3s"),
        ),
    ),
    "database-behind-http": Case(
        files(patroni=patroni(REST), haproxy=haproxy().replace("mode tcp", "mode http")),
        "listen shop: mode http",
        files(patroni=patroni(REST), haproxy=haproxy().replace("mode tcp", "")),
    ),
    "leader-out-of-reach": Case(
        files(
            sentinel=f"sentinel monitor shop {A} 6379 1\nsentinel known-replica shop {C} 6379",
            haproxy=redis_proxy(),
        ),
        f"listen shop has no server {C}:6379",
        files(
            sentinel=f"sentinel monitor shop {A} 6379 1\nsentinel known-replica shop {B} 6379",
            haproxy=redis_proxy(),
        ),
    ),
    "master-at-localhost": Case(
        files(sentinel="sentinel monitor shop 127.0.0.1 6379 2"),
        "shop at 127.0.0.1",
        files(sentinel=f"sentinel monitor shop {A} 6379 2"),
    ),
    "needs-every-replica": Case(
        files(sentinel=sentinel(2, B, C) + REPLICAS, redis="min-replicas-to-write 2"),
        "min-replicas-to-write 2, 2 replicas",
        files(sentinel=sentinel(2, B, C) + REPLICAS, redis="min-replicas-to-write 1"),
    ),
    "no-replica-to-promote": Case(
        files(
            sentinel=sentinel(2, B, C),
            redis=f"replicaof {A} 6379\nreplica-priority 0\n{MIN_REPLICAS}",
        ),
        "replica-priority 0 on each replica",
        files(
            sentinel=sentinel(2, B, C) + REPLICAS,
            redis=f"replicaof {A} 6379\nreplica-priority 0\n{MIN_REPLICAS}",
        ),
    ),
    "master-cannot-log-in": Case(
        files(
            sentinel=SENTINEL_MONITOR, redis=f"replicaof {A} 6379\nrequirepass one\nmasterauth two"
        ),
        "requirepass and masterauth differ",
        files(
            sentinel=SENTINEL_MONITOR,
            redis=f"replicaof {A} 6379\nrequirepass one\nmasterauth ${{PASSWORD}}",
        ),
    ),
    "sentinel-cannot-log-in": Case(
        files(sentinel=sentinel(2, B, C), redis="requirepass one\nmasterauth one"),
        "shop: requirepass, and no auth-pass",
        files(
            sentinel=sentinel(2, B, C) + "\nsentinel auth-pass shop one",
            redis="requirepass one\nmasterauth one",
        ),
    ),
    "sentinel-passwords-differ": Case(
        files(one=f"{WATCH}requirepass one", two=f"{WATCH}requirepass two"),
        "requirepass, which two does not send",
        files(one=f"{WATCH}requirepass one", two=f"{WATCH}requirepass one"),
    ),
    "several-servers-bootstrap": Case(
        files(one=BOOTSTRAP % ("c1", 1), two=BOOTSTRAP % ("c2", 1)),
        "bootstrap_expect 1 on c1, c2",
        files(one=BOOTSTRAP % ("c1", 3), two=BOOTSTRAP % ("c2", 3)),
    ),
    "name-resolved-once": Case(
        files(haproxy=BY_SERVICE),
        "listen shop: shop.service.consul, and no resolvers",
        files(haproxy=f"{BY_SERVICE} resolvers consul"),
    ),
    "takeover-blocks-writes": Case(
        files(server=f"{ACKNOWLEDGEMENTS} = 2", watcher=DELAYED),
        "rpl_semi_sync_source_wait_for_replica_count = 2",
        files(server=f"{ACKNOWLEDGEMENTS} = 1", watcher=DELAYED),
    ),
    "listens-at-localhost": Case(
        files(redis=f"replicaof {A} 6379\nbind 127.0.0.1 -::1"),
        "bind 127.0.0.1 -::1",
        files(redis=f"replicaof {A} 6379\nbind 127.0.0.1 {B}"),
    ),
    "sentinels-disagree": Case(
        files(one=f"sentinel monitor shop {A} 6379 2", two=f"sentinel monitor shop {B} 6379 2"),
        f"shop: {B}:6379 here, {A}:6379 in one; a failover needs 2 Sentinels that agree, "
        "and these files show 1",
        files(one=f"sentinel monitor shop {A} 6379 2", two=f"sentinel monitor cart {B} 6379 2"),
    ),
    "masters-share-sentinels": Case(
        files(one=f"sentinel monitor shop {A} 6379 2\nsentinel monitor cart {B} 6379 2"),
        "cart, shop have the same Sentinels",
        files(one=f"sentinel monitor shop {A} 6379 2", two=f"sentinel monitor cart {B} 6379 2"),
    ),
    "same-name": Case(
        files(one=member("db1", A), two=member("db1", B)),
        f"db1 at {A}:5432 and at {B}:5432",
        files(one=member("db1", A), two=member("db2", B)),
    ),
    "server-at-localhost": Case(
        files(patroni=member("db1", "127.0.0.1"), haproxy=haproxy()),
        "connect_address 127.0.0.1:5432, but HAProxy lists servers on other hosts",
        files(patroni=member("db1", A), haproxy=haproxy()),
    ),
    "strict-with-one-replica": Case(
        files(patroni=patroni(synchronous_mode_strict="true"), haproxy=haproxy()),
        "shop: synchronous_mode_strict, 2 servers",
        files(
            patroni=patroni(synchronous_mode_strict="true"),
            haproxy=f"{haproxy()}    server db3 {C}:5432 check port 8008",
        ),
    ),
    "nobody-acknowledges": Case(
        files(one="[mysqld]\nrpl_semi_sync_master_enabled = 1", two="[mysqld]\nport = 3306"),
        "rpl_semi_sync_master_enabled = ON, rpl_semi_sync_slave_enabled is not set anywhere",
        files(
            one="[mysqld]\nrpl_semi_sync_master_enabled = 1",
            two="[mysqld]\nloose_rpl_semi_sync_slave_enabled",
        ),
    ),
    "errors-skipped": Case(
        files(server="[mysqld]\nslave-skip-errors = all"),
        "slave_skip_errors = all",
        files(server="[mysqld]\nslave-skip-errors = off"),
    ),
    "same-server-id": Case(
        files(one="[mysqld]\nserver-id = 1", two="[mysqld]\nserver_id=1\nread_only=ON"),
        "server_id = 1, as in one",
        files(one="[mysqld]\nserver-id = 1", two="[mysqld]\nserver_id=2"),
    ),
    "begins-a-second-group": Case(
        files(server=f"{GROUP}loose-group_replication_bootstrap_group = ON"),
        "group_replication_bootstrap_group = ON",
        files(server=f"{GROUP}group_replication_bootstrap_group = OFF"),
    ),
    "router-knows-no-primary": Case(
        files(server=GROUP, router="[routing]\ndestinations=a,b\nrouting_strategy=first-available"),
        "destinations = a,b",
        files(server=GROUP, router="[routing:a]\ndestinations=a,b\nrouting_strategy=round-robin"),
    ),
    "replica-is-a-writer": Case(
        files(a="[mysqld]\nserver_id=1", b="[mysqld]\nserver_id=2", proxy=BY_READ_ONLY),
        "no read_only, as in a",
        files(a="[mysqld]\nserver_id=1", b="[mysqld]\nserver_id=2\nread_only", proxy=BY_READ_ONLY),
    ),
    "never-comes-back": Case(
        files(server=f"{GROUP}group_replication_autorejoin_tries = 0"),
        "group_replication_autorejoin_tries = 0",
        files(server=f"{GROUP}group_replication_autorejoin_tries = 1"),
    ),
    "even-number-in-group": Case(
        files(server=GROUP.replace(",db3:33061", "")),
        "2 members - 2 needed = 0 may fail",
        files(server=GROUP),
    ),
    "expels-too-late": Case(
        files(server=f"{GROUP}group_replication_member_expel_timeout = 31"),
        "group_replication_member_expel_timeout = 31",
        files(server=f"{GROUP}group_replication_member_expel_timeout = 30"),
    ),
    "writes-without-a-group": Case(
        files(server=GROUP.replace("ON", "OFF")),
        "super_read_only = OFF",
        files(server=GROUP),
    ),
    "begins-a-new-cluster": Case(
        files(server="[galera]\nwsrep_on = ON\nwsrep_cluster_address = gcomm://"),
        "wsrep_cluster_address = gcomm://",
        files(server=GALERA),
    ),
    "single-instance": Case(
        {"db.yaml": CLUSTER.format("instances: 1")},
        "db-1 is the only one",
        {"db.yaml": CLUSTER.format("instances: 2")},
    ),
    "pods-apart-if-possible": Case(
        {"db.yaml": CLUSTER.format("instances: 3")},
        "preferred, for db-1 and the others",
        {"db.yaml": CLUSTER.format('instances: 3, affinity: {podAntiAffinityType: "required"}')},
    ),
    "no-replica-to-spare": Case(
        {"db.yaml": CLUSTER.format("instances: 2, postgresql: {synchronous: {number: 1}}")},
        "number: 1, instances: 2",
        {"db.yaml": CLUSTER.format("instances: 3, postgresql: {synchronous: {number: 1}}")},
    ),
    "instance-fenced": Case(
        {"db.yaml": FENCED.format("db-2")},
        "cnpg.io/fencedInstances: [db-2]",
        {"db.yaml": FENCED.format("")},
    ),
    "failover-delayed": Case(
        {"db.yaml": CLUSTER.format("failoverDelay: 300")},
        "failoverDelay: 300",
        {"db.yaml": CLUSTER.format("failoverDelay: 20")},
    ),
    "pods-in-one-zone": Case(
        {
            "db.yaml": CLUSTER.format(
                'instances: 3, nodeSelector: {"topology.kubernetes.io/zone": "a"}'
            )
        },
        "only a",
        {"db.yaml": CLUSTER.format('instances: 3, nodeSelector: {"disk": "a"}')},
    ),
    "single-pooler": Case(
        {"db.yaml": CLUSTER.replace("Cluster", "Pooler").format("")},
        "1 PgBouncer pod",
        {"db.yaml": CLUSTER.replace("Cluster", "Pooler").format("instances: 2")},
    ),
    "pods-without-sentinel": Case(
        {"values.yaml": "replica: {replicaCount: 2}"},
        "redis-master-0 stays the master",
        {"values.yaml": "{replica: {replicaCount: 3}, sentinel: {enabled: true}}"},
    ),
    "pods-on-one-node": Case(
        {"pods.txt": PODS.format("n1")},
        "db-1 and db-2 on n1",
        {"pods.txt": PODS.format("n2")},
    ),
    "no-eviction-allowed": Case(
        {"budget.yaml": DISRUPTION_BUDGET.format("minAvailable: 3"), "pods.yaml": STATEFUL_SET},
        "minAvailable: 3, replicas: 3",
        {"budget.yaml": DISRUPTION_BUDGET.format("minAvailable: 2"), "pods.yaml": STATEFUL_SET},
    ),
    "pods-may-share-a-node": Case(
        {"db.yaml": CLUSTER.format("instances: 3, affinity: {enablePodAntiAffinity: false}")},
        "nothing keeps db-1 and the others apart",
        {"db.yaml": CLUSTER.format("instances: 3, affinity: {enablePodAntiAffinity: true}")},
    ),
    "no-cluster-is-recovered": Case(
        files(watcher=orchestrator("_master_pattern_")),
        "RecoverMasterClusterFilters: [_master_pattern_]",
        files(watcher=orchestrator()),
    ),
    "promotion-not-applied": Case(
        files(watcher=UNAPPLIED),
        "ApplyMySQLPromotionAfterMasterFailover: false",
        files(watcher=UNAPPLIED.replace("{", '{"PostFailoverProcesses": ["/bin/promote"], ')),
    ),
    "stays-out-after-restart": Case(
        files(server="[mysqld]\ngroup_replication_start_on_boot = off"),
        "group_replication_start_on_boot = OFF",
        files(server="[mysqld]\ngroup_replication_start_on_boot = ON"),
    ),
    "failover-needs-gtids": Case(
        files(server="[mysqld]\ngtid_mode = OFF", watcher=orchestrator()),
        "gtid_mode OFF",
        files(server="[mysqld]\ngtid_mode = ON", watcher=orchestrator()),
    ),
    "old-source-starts-writable": Case(
        files(server="[mysqld]\nread_only = OFF", watcher=orchestrator()),
        "no read_only = ON",
        files(server="[mysqld]\nsuper_read_only = ON", watcher=orchestrator()),
    ),
    "replicas-notice-late": Case(
        files(server="[mysqld]\nreplica_net_timeout = 60", watcher=orchestrator()),
        "replica_net_timeout 60",
        files(server="[mysqld]\nslave_net_timeout = 4", watcher=orchestrator()),
    ),
    "relay-log-discarded": Case(
        files(server="[mysqld]\nrpl_semi_sync_source_enabled = 1", watcher=orchestrator()),
        "semi-sync is on, and neither DelayMasterPromotionIfSQLThreadNotUpToDate nor "
        "FailMasterPromotionIfSQLThreadNotUpToDate is true",
        files(server="[mysqld]\nrpl_semi_sync_source_enabled = 1", watcher=DELAYED),
    ),
    "even-number-of-orchestrators": Case(
        files(watcher=orchestrator(nodes=(A, B))),
        "2 nodes - 2 needed = 0 may fail",
        files(watcher=orchestrator(nodes=(A, B, C))),
    ),
    "plugin-has-other-words": Case(
        files(
            server="[mysqld]\nplugin_load = semisync_slave.so\nrpl_semi_sync_replica_enabled = 1"
        ),
        "rpl_semi_sync_replica_enabled with semisync_slave.so",
        files(server="[mysqld]\nplugin_load = semisync_slave.so\nrpl_semi_sync_slave_enabled = 1"),
    ),
    "even-number-of-nodes": Case(
        files(server=GALERA.replace(f",{C}", "")),
        "2 nodes - 2 needed = 0 may fail",
        files(server=GALERA.replace(f",{C}", ""), arbiter=f"GALERA_NODES='{A}:4567 {B}:4567'"),
    ),
    "copy-stops-the-donor": Case(
        files(server=f"{GALERA}wsrep_sst_method = rsync"),
        "wsrep_sst_method = rsync",
        files(server=f"{GALERA}wsrep_sst_method = mariabackup"),
    ),
    "both-parts-go-on": Case(
        files(server=f"{GALERA}wsrep_provider_options = pc.ignore_sb=true"),
        "pc.ignore_sb=true",
        files(server=f"{GALERA}wsrep_provider_options = pc.ignore_sb=false"),
    ),
    "login-tells-nothing": Case(
        files(server=GALERA, proxy=galera_proxy("option mysql-check user haproxy", "backup")),
        "listen shop: option mysql-check",
        files(server=GALERA, proxy=galera_proxy("option httpchk", "port 9200")),
    ),
    "sessions-stay-on-node": Case(
        files(
            server=GALERA,
            proxy=galera_proxy("option httpchk", "port 9200").replace(
                " on-marked-down shutdown-sessions", ""
            ),
        ),
        "listen shop has no on-marked-down",
        files(server=GALERA, proxy=galera_proxy("option httpchk", "port 9200")),
    ),
    "several-nodes-written": Case(
        files(server=GALERA, proxy=galera_proxy("option httpchk", "port 9200")),
        "listen shop: 2 servers without backup",
        files(server=GALERA, proxy=galera_proxy("option httpchk", "port 9200 backup")),
    ),
    "refused-line": Case(
        files(redis="appendonly yes # keep it"),
        "appendonly: # after the value",
        files(redis="appendonly yes\n# keep it\nrequirepass #1\nuser app on #ab12 +@all"),
    ),
    "number-cut-off": Case(
        files(sentinel=f"sentinel monitor m {A} 6379 2\nsentinel down-after-milliseconds m 5_000"),
        "down-after-milliseconds 5_000: Sentinel reads 5",
        files(sentinel=f"sentinel monitor m {A} 6379 2\nsentinel down-after-milliseconds m ${{D}}"),
    ),
    "timeout-in-milliseconds": Case(
        files(application="jdbc:postgresql://db1/shop?socketTimeout=30000"),
        "socketTimeout=30000 is 8.3 hours",
        files(application="jdbc:postgresql://db1/shop?socketTimeout=3600"),
    ),
    "no-socket-timeout": Case(
        files(application="url=jdbc:postgresql://db1/shop?user=shop"),
        "pgjdbc, socketTimeout not set: up to 15 min",
        files(application="url=jdbc:postgresql://db1/shop?user=shop&socketTimeout=30"),
    ),
    "no-answer-timeout": Case(
        files(application="DATABASE_URL=postgresql://shop:secret@db1,db2/shop"),
        "postgresql:// of an unknown client, tcp_user_timeout not set: up to 15 min",
        files(
            application="DATABASE_URL=postgresql://shop@db1/shop?tcp_user_timeout=30000\n"
            "TEST_URL=postgresql://localhost/shop\nCACHE='redis://db1/0?socket_timeout=5'"
        ),
    ),
    "bypasses-failover": Case(
        files(db=patroni(), proxy=haproxy(), application="URL=postgresql://192.0.2.11/shop"),
        "the application connects only to db1, one server of shop",
        files(db=patroni(), proxy=haproxy(), application="URL=postgresql://proxy/shop"),
    ),
    "no-client-uses-it": Case(
        files(db=patroni(), proxy=haproxy(), application="URL=postgresql://192.0.2.11/shop"),
        "the clients of shop bypass HAProxy",
        files(db=patroni(), proxy=haproxy(), application="URL=postgresql://proxy/shop"),
    ),
    "forwarder-misses-consul": Case(
        files(consul='{"data_dir": "/c"}', dnsmasq="server=/consul/127.0.0.1"),
        "server=/consul/127.0.0.1, but Consul serves DNS on port 8600",
        files(consul='{"data_dir": "/c"}', dnsmasq="server=/consul/127.0.0.1#8600"),
    ),
    "single-name-server": Case(
        files(consul=CONSUL_CLIENT, dnsmasq="server=/consul/192.0.2.11#8600"),
        "dnsmasq leads only to 192.0.2.11",
        files(consul=CONSUL_CLIENT, dnsmasq="server=/consul/127.0.0.1#8600"),
    ),
    "consul-among-other-resolvers": Case(
        files(consul=CONSUL_CLIENT, dnsmasq="server=127.0.0.1#8600\nserver=192.0.2.53"),
        "dnsmasq asks 127.0.0.1#8600 or 192.0.2.53 for the same names",
        files(consul=CONSUL_CLIENT, dnsmasq="server=/consul/127.0.0.1#8600\nserver=192.0.2.53"),
    ),
    "local-overrides-forwarder": Case(
        files(dnsmasq="server=/consul/127.0.0.1#8600\nlocal=/consul/"),
        "local=/consul/ beside server=/consul/127.0.0.1#8600",
        files(dnsmasq="server=/consul/127.0.0.1#8600\nlocal=/lan/"),
    ),
    "template-lists-critical": Case(
        files(template='{{range service "shop" "any"}}{{.Address}} shop\n{{end}}'),
        'service shop: the filter "any" admits critical instances',
        files(template='{{range service "shop" "passing"}}{{.Address}} shop\n{{end}}'),
    ),
    "replicas-pass-the-check": Case(
        files(
            sentinel=SENTINEL_MONITOR,
            consul=PING_CHECK,
            application="URL=redis://shop.service.consul",
        ),
        "shop: no check tests the role, and a client writes to it",
        files(
            sentinel=SENTINEL_MONITOR,
            consul=ROLE_CHECK.format("", ""),
            application="URL=redis://shop.service.consul",
        ),
    ),
    "name-not-published": Case(
        files(consul=ROLE_CHECK.format("", ""), application="URL=redis://cart.service.consul"),
        "cart.service.consul: no file registers the service cart",
        files(consul=ROLE_CHECK.format("", ""), application="URL=redis://shop.service.consul"),
    ),
    "takes-any-host": Case(
        files(application="url=jdbc:postgresql://db1,db2/shop?socketTimeout=30"),
        "2 hosts, targetServerType any (default)",
        files(application="url=jdbc:postgresql://db1,db2/shop?targetServerType=primary"),
    ),
    "timeout-in-seconds": Case(
        files(application="url=jdbc:mysql://db1/shop?socketTimeout=30"),
        "socketTimeout=30 is 0.03 s",
        files(application="url=jdbc:postgresql://db1/shop?socketTimeout=30"),
    ),
    "no-connect-timeout": Case(
        files(application="A=postgresql://db1,db2/shop"),
        "2 hosts, connect_timeout not set: 2 min for each",
        files(application="A=postgresql://db1/shop\nB=postgresql://db1,db2/shop?connect_timeout=5"),
    ),
    "timeout-as-text": Case(
        files(application="A=postgresql+asyncpg://db1/shop?timeout=5"),
        "timeout=5 in the URL",
        files(application="A=postgresql+asyncpg://db1/shop?command_timeout=30"),
    ),
    "keeps-connections": Case(
        files(application='create_engine("postgresql://db1/shop")'),
        "sqlalchemy with libpq: no maximum lifetime",
        files(application='create_engine("postgresql://db1/shop", pool_recycle=3600)'),
    ),
    "balances-over-replicas": Case(
        files(application=BALANCED, server=GROUP),
        "loadbalance over 2 hosts, of which one accepts writes",
        files(application=BALANCED, server="[mysqld]\nwsrep_cluster_address = gcomm://db1,db2"),
    ),
    "retries-first-host": Case(
        files(application=f"{FAILS_OVER}&queriesBeforeRetrySource=0"),
        "queriesBeforeRetrySource and secondsBeforeRetrySource are not both 0",
        files(application=f"{FAILS_OVER}&queriesBeforeRetrySource=0&secondsBeforeRetrySource=0"),
    ),
    "replica-cannot-be-a-source": Case(
        files(server="[mysqld]\nlog_replica_updates = OFF", watcher=orchestrator()),
        "log_slave_updates OFF",
        files(server="[mysqld]\nserver_id = 1", watcher=orchestrator()),
    ),
    "monitor-disabled": Case(
        files(proxy=f"mysql_variables={{monitor_enabled=false}}\n{BY_READ_ONLY}"),
        "monitor_enabled=false",
        files(proxy=f"mysql_variables={{monitor_enabled=true}}\n{BY_READ_ONLY}"),
    ),
    "api-server-stops-writes": Case(
        files(patroni="scope: db\nkubernetes: {}\nloop_wait: 10"),
        "failsafe_mode off",
        files(patroni="scope: db\nkubernetes: {}\nbootstrap: {dcs: {failsafe_mode: true}}"),
    ),
    "update-without-switchover": Case(
        {"db.yaml": CLUSTER.format("instances: 3")},
        "primaryUpdateMethod: restart (default)",
        {"db.yaml": CLUSTER.format("instances: 3, primaryUpdateMethod: switchover")},
    ),
    "reconciliation-disabled": Case(
        {"db.yaml": FENCED.format("").replace('fencedInstances": "[]', UNRECONCILED)},
        "cnpg.io/reconciliationLoop: disabled",
        {"db.yaml": FENCED.format("")},
    ),
    "chart-drops-value": Case(
        {"values.yaml": "cluster: {instances: 3, failoverDelay: 20}"},
        "cluster.failoverDelay",
        {"values.yaml": "cluster: {instances: 3, stopDelay: 60, initdb: {database: shop}}"},
    ),
    "pods-start-as-masters": Case(
        {"values.yaml": PARALLEL.replace("ON", "false")},
        "podManagementPolicy: Parallel, and sentinel.persistence is off",
        {"values.yaml": PARALLEL.replace("ON", "true")},
    ),
}
