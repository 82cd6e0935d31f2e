"""Test cases for the advice of `sengu check`: files before and after the fix, and a fault."""

from collections.abc import Mapping
from typing import NamedTuple

import sengu
from sengu.experiments.config_files.assembly.config import Config
from sengu.experiments.config_files.assembly.deployment import Deployment
from sengu.experiments.config_files.assembly.reading import parse_configs
from sengu.experiments.config_files.inputs.drafts.build import draft_yaml
from tests.support.config_rule_cases import UNAPPLIED, nodes, orchestrator, vip_manager

A, B, C = "192.0.2.11", "192.0.2.12", "192.0.2.13"
NEAR, FAR = "192.0.2.14", "192.0.2.15"
SITES = {**dict.fromkeys((A, NEAR, "app1", "app2"), "east"), B: "west", C: "west", FAR: "north"}


class Advice(NamedTuple):
    """Configuration files that break a rule, and the fix that `sengu check` recommends.

    Attributes:
        said: a fragment of the recommendation.
        files: the faulty files, by name.
        write: the files that change when the advice is followed.
        fault: a fault that is harmful only before the fix. Separate several faults with ``;``.
        least_s: the minimum improvement, in seconds.
        given: additional overrides of the design.
    """

    said: str
    files: Mapping[str, str]
    write: Mapping[str, str]
    fault: str
    least_s: float = 60
    given: tuple[str, ...] = ()


def sentinel(*others: str) -> str:
    """Return the file of a Sentinel on a replica's host, with known Sentinels on ``others``."""
    return "\n".join(
        (
            f"sentinel monitor shop {A} 6379 2",
            "sentinel down-after-milliseconds shop 5000",
            f"sentinel announce-ip {B}",
            f"sentinel known-replica shop {B} 6379",
            f"sentinel known-replica shop {C} 6379",
            *(
                f"sentinel known-sentinel shop {host} 26379 {place}"
                for place, host in enumerate(others)
            ),
        )
    )


WATCH = sentinel(A, C)


def group(hosts: tuple[str, ...] = (A, B, C), super_read_only: str = "ON", extra: str = "") -> str:
    """Return the file of a Group Replication member."""
    seeds = ",".join(f"{host}:33061" for host in hosts)
    return (
        f"[mysqld]\nreport_host = {A}\nsuper_read_only = {super_read_only}\n"
        f"group_replication_group_seeds = {seeds}\n{extra}"
    )


def orchestrated_pair(watcher: str = orchestrator(), without: str = "-") -> dict[str, str]:
    """Return the files of a source and its replica, managed by Orchestrator."""
    lines = ("gtid_mode = ON", "read_only = ON", "slave_net_timeout = 4")
    rest = "\n".join(entry for entry in lines if not entry.startswith(without))
    servers = {f"{host}.cnf": f"[mysqld]\nreport_host = {host}\n{rest}" for host in (A, B)}
    return {**servers, "orchestrator.conf.json": watcher}


def galera(hosts: tuple[str, ...] = (A, B, C), node: str = A, options: str = "") -> str:
    """Return the file of a Galera node."""
    return (
        f"[galera]\nwsrep_on = ON\nwsrep_node_address = {node}\n"
        f"wsrep_cluster_address = gcomm://{','.join(hosts)}\nwsrep_provider_options = {options}\n"
    )


def galera_proxy(check: str, port: str = "") -> str:
    """Return an HAProxy file that routes clients to all three nodes."""
    servers = (f"    server {host} {host}:3306 check {port}" for host in (A, B, C))
    lines = ("listen shop", f"    {check}", "    default-server on-marked-down shutdown-sessions")
    return "\n".join(("defaults\n    timeout connect 4s\n    timeout server 30m", *lines, *servers))


SAFE_REDIS = "appendonly yes\nmin-replicas-to-write 1\nmin-replicas-max-lag 10"
NO_PERSISTENCE = SAFE_REDIS.replace("yes", "no") + '\nsave ""'


def unit(program: str, restart: str) -> str:
    return f"[Service]\nExecStart=/usr/bin/{program} /etc/{program}.conf\nRestart={restart}"


def patroni(
    dcs: str = "ttl: 30", watchdog: str = "required", etcd: tuple[str, ...] = (A, B, C)
) -> str:
    """Return the Patroni file of the initial primary."""
    members = ",".join(f"{host}:2379" for host in etcd)
    return (
        f"scope: shop\nname: db1\nwatchdog: {{mode: {watchdog}}}\netcd3: {{hosts: '{members}'}}\n"
        f"postgresql: {{connect_address: '{A}:5432', use_pg_rewind: true}}\n"
        f"bootstrap: {{dcs: {{{dcs}}}}}\n"
    )


def replica(nofailover: str, dcs: str = "ttl: 30") -> str:
    return patroni(dcs).replace("db1", "db2").replace(f"'{A}:5432'", f"'{B}:5432'") + (
        f"tags: {{nofailover: {nofailover}}}"
    )


def proxy(inter: str = "3s", marked: str = "on-marked-down shutdown-sessions") -> str:
    """Return an HAProxy file for the three servers, with a long server timeout."""
    servers = (f"    server {host} {host}:5432 check port 8008" for host in (A, B, C))
    return "\n".join(
        (
            "defaults\n    timeout connect 4s\n    timeout check 5s\n    timeout server 30m",
            "listen shop\n    option httpchk OPTIONS /primary",
            f"    default-server inter {inter} fall 3 {marked}",
            *servers,
        )
    )


def keepalived(priority: int, weight: str, extra: str = "") -> str:
    """Return the keepalived file of a host that may hold the proxies' virtual IP."""
    return (
        f'vrrp_script alive {{\n  script "killall -0 haproxy"\n  {weight}\n}}\n'
        f"vrrp_instance VI_1 {{\n  state BACKUP\n  virtual_router_id 51\n  priority {priority}\n"
        f"  {extra}\n  virtual_ipaddress {{ 192.0.2.100 }}\n  track_script {{ alive }}\n}}"
    )


def url(options: str) -> str:
    return f"url=jdbc:postgresql://{A},{B},{C}/shop?{options}"


def sqlalchemy(options: str) -> str:
    return f"URL=postgresql+psycopg://{A},{B},{C}/shop?target_session_attrs=read-write&{options}"


PRIMARY, SOCKET_TIMEOUT = "targetServerType=primary", "socketTimeout=30"
STRICT = "synchronous_mode: true, synchronous_mode_strict: true"
PAIR = {"db": patroni(STRICT), "other": replica("false", STRICT)}
PROXIED_PATRONI = {"db": patroni(), "proxy": proxy()}
REDIS_PROXY = (
    "defaults\n    timeout connect 4s\n    timeout server 1m\nlisten shop\n    {check}\n"
    "    default-server inter 1s on-marked-down shutdown-sessions\n"
    f"    server a {A}:6379 check\n    server b {B}:6379 check\n    server c {C}:6379 check"
)
ROLE_CHECK = "option tcp-check\n    tcp-check expect string role:master"
DEAD_HOST, DEAD_PROXY = f"down {A} at 60s for 10min", "down haproxy@proxy1 at 60s for 10min"

ADVICE = {
    "begins-a-new-cluster": Advice(
        f"wsrep_cluster_address = gcomm://{A},{B},{C}",
        {"one.cnf": galera(()), "two.cnf": galera(node=B)},
        {"one.cnf": galera()},
        f"kill mysql@{A} at 60s; down {B} at 8min for 6min",
    ),
    "no-cluster-is-recovered": Advice(
        '"RecoverMasterClusterFilters": ["*"]',
        orchestrated_pair(orchestrator("_master_pattern_")),
        orchestrated_pair(),
        f"down {A} at 60s for 10min",
    ),
    "promotion-not-applied": Advice(
        '"ApplyMySQLPromotionAfterMasterFailover": true',
        orchestrated_pair(UNAPPLIED),
        orchestrated_pair(),
        f"down {A} at 60s for 10min",
    ),
    "stays-out-after-restart": Advice(
        "group_replication_start_on_boot = ON",
        {"my.cnf": group(extra="group_replication_start_on_boot = OFF")},
        {"my.cnf": group()},
        f"kill mysql@{B} at 60s; kill mysql@{C} at 3min; down {A} at 6min for 10min",
    ),
    "old-source-starts-writable": Advice(
        "read_only = ON",
        orchestrated_pair(without="read_only"),
        orchestrated_pair(),
        f"down {A} at 60s for 5min",
    ),
    "replicas-notice-late": Advice(
        "slave_net_timeout = 4",
        orchestrated_pair(without="slave_net_timeout"),
        orchestrated_pair(),
        f"down {A} at 60s for 20min",
        45,
    ),
    "even-number-of-orchestrators": Advice(
        "3 nodes",
        orchestrated_pair(orchestrator(nodes=(A, B))),
        orchestrated_pair(orchestrator(nodes=(A, B, FAR))),
        f"down {A} at 60s for 10min",
    ),
    "even-number-of-nodes": Advice(
        "one more node",
        {"my.cnf": galera((A, B))},
        {"my.cnf": galera()},
        f"down {B} at 60s for 10min",
    ),
    "both-parts-go-on": Advice(
        "pc.ignore_sb=false, and garbd as a third",
        {"my.cnf": galera((A, B), options="pc.ignore_sb=true")},
        {"my.cnf": galera((A, B)), "garb": f"GALERA_NODES='{A}:4567 {B}:4567'"},
        "cut east-west at 60s for 5min",
    ),
    "login-tells-nothing": Advice(
        "option httpchk",
        {"my.cnf": galera(), "haproxy.cfg": galera_proxy("option mysql-check user x")},
        {"haproxy.cfg": galera_proxy("option httpchk", "port 9200")},
        f"cut {C}-{A} at 60s for 10min; cut {C}-{B} at 60s for 10min",
    ),
    "sessions-stay-on-node": Advice(
        "on-marked-down shutdown-sessions",
        {
            "my.cnf": galera(),
            "haproxy.cfg": galera_proxy("option httpchk", "port 9200").replace(
                "    default-server on-marked-down shutdown-sessions\n", ""
            ),
        },
        {"haproxy.cfg": galera_proxy("option httpchk", "port 9200")},
        f"cut {C}-{A} at 60s for 10min; cut {C}-{B} at 60s for 10min",
    ),
    "even-number-in-group": Advice(
        "3 members", {"my.cnf": group((A, B))}, {"my.cnf": group()}, f"down {B} at 60s for 10min"
    ),
    "router-knows-no-primary": Advice(
        "mysqlrouter --bootstrap",
        {"my.cnf": group(), "router": f"[routing:a]\ndestinations={A},{B},{C}\nmode=read-write"},
        {
            "router": "[metadata_cache:c]\n[routing:a]\ndestinations=metadata-cache://c/?role=PRIMARY"
        },
        f"kill mysql@{A} at 60s",
    ),
    "never-comes-back": Advice(
        "group_replication_autorejoin_tries = 3",
        {"my.cnf": group(extra="group_replication_autorejoin_tries = 0")},
        {"my.cnf": group()},
        f"isolate {B} at 60s for 60s; down {C} at 8min for 6min",
    ),
    "expels-too-late": Advice(
        "group_replication_member_expel_timeout = 30 or less",
        {"my.cnf": group(extra="group_replication_member_expel_timeout = 120")},
        {"my.cnf": group(extra="group_replication_member_expel_timeout = 30")},
        f"kill mysql@{A} at 60s",
    ),
    "most-masters-on-one-host": Advice(
        "at least 3 masters, each on its own host",
        {"nodes": nodes((A, B), (A, C), (B, C))},
        {"nodes": nodes((A, B), (B, C), (C, A))},
        DEAD_HOST,
    ),
    "no-replica-elsewhere": Advice(
        "a replica on another host",
        {"nodes": nodes((A, A), (B, C), (C, B))},
        {"nodes": nodes((A, B), (B, C), (C, A))},
        DEAD_HOST,
    ),
    "too-few-sentinels-left": Advice(
        "a Sentinel on each of 3 hosts",
        {"watch": sentinel(A, A), "server": SAFE_REDIS},
        {"watch": WATCH},
        DEAD_HOST,
    ),
    "dead-sentinels-counted": Advice(
        "sentinel reset shop",
        {"watch": f"{WATCH}\nsentinel known-sentinel shop {A} 0 old", "server": SAFE_REDIS},
        {"watch": WATCH},
        DEAD_HOST,
    ),
    "cut-off-master-takes-writes": Advice(
        "min-replicas-to-write 1 and min-replicas-max-lag 10",
        {"watch": WATCH, "server": "appendonly yes"},
        {"server": SAFE_REDIS},
        "cut east-west at 60s for 5min",
    ),
    "restart-forgets-failover": Advice(
        "a persistent directory that Redis can write",
        {
            "watch": WATCH,
            "server": SAFE_REDIS,
            "unit": unit("redis-server", "always") + "\nProtectSystem=full",
        },
        {"unit": unit("redis-server", "always")},
        f"down redis@{A} at 60s for 60s; restart redis@{B} at 160s after 1s; "
        f"restart redis@{C} at 160s after 1s",
        least_s=15,
    ),
    "no-replica-to-promote": Advice(
        "replica-priority 100",
        {
            "watch": WATCH,
            **{
                host: f"bind {host}\nreplicaof {A} 6379\nreplica-priority 0\n{SAFE_REDIS}"
                for host in (B, C)
            },
        },
        {
            host: f"bind {host}\nreplicaof {A} 6379\nreplica-priority 100\n{SAFE_REDIS}"
            for host in (B, C)
        },
        DEAD_HOST,
    ),
    "needs-every-replica": Advice(
        "min-replicas-to-write 1",
        {"watch": WATCH, "server": SAFE_REDIS.replace("write 1", "write 2")},
        {"server": SAFE_REDIS},
        f"down {B} at 60s for 10min",
    ),
    "restart-loses-everything": Advice(
        "appendonly yes",
        {"watch": WATCH, "server": NO_PERSISTENCE},
        {"server": SAFE_REDIS},
        f"kill redis@{A} at 60s",
    ),
    "restart-loses-everything, by its unit": Advice(
        "Restart=no in its systemd unit",
        {"watch": WATCH, "server": NO_PERSISTENCE, "unit": unit("redis-server", "always")},
        {"unit": unit("redis-server", "no")},
        f"kill redis@{A} at 60s",
    ),
    "no-watchdog": Advice(
        "watchdog: {mode: required, device: /dev/watchdog}",
        {"db": patroni(watchdog="automatic")},
        {"db": patroni(watchdog="required, device: /dev/watchdog")},
        # A killed Patroni is often back before its lease ends.
        f"hang patroni@{A} at 60s for 5min",
    ),
    "no-rewind": Advice(
        "use_pg_rewind: true",
        {
            "db": patroni().replace(", use_pg_rewind: true", ""),
            "db2": replica("false").replace(", use_pg_rewind: true", ""),
        },
        {"db": patroni(), "db2": replica("false")},
        # Only the old primary is left to take over from the new one.
        f"isolate {A} at 60s for 2min; hang patroni@{B} at 6min",
    ),
    "nobody-restarts-it": Advice(
        "Restart=on-failure",
        {"db": patroni(watchdog="automatic"), "unit": unit("patroni", "no\nKillMode=process")},
        {"unit": unit("patroni", "on-failure\nKillMode=process")},
        f"kill patroni@{A} at 60s",
    ),
    "failover-paused": Advice(
        "patronictl resume",
        {"db": patroni("ttl: 30, pause: true")},
        {"db": patroni()},
        DEAD_HOST,
    ),
    "nobody-may-take-over": Advice(
        "nofailover: false",
        {"db": patroni(), "other": replica("true")},
        {"other": replica("false")},
        DEAD_HOST,
    ),
    "strict-with-one-replica": Advice(
        "synchronous_mode_strict: false",
        PAIR,
        {name: text.replace("strict: true", "strict: false") for name, text in PAIR.items()},
        f"down {B} at 60s for 10min",
    ),
    "single-member": Advice(
        "3 members",
        {**PROXIED_PATRONI, "db": patroni(etcd=("etcd1",))},
        {"db": patroni(etcd=("etcd1", "etcd2", "etcd3"))},
        "down etcd1 at 60s for 10min",
    ),
    "even-number-of-members": Advice(
        "3 members",
        {**PROXIED_PATRONI, "db": patroni(etcd=("etcd1", "etcd2"))},
        {"db": patroni(etcd=("etcd1", "etcd2", "etcd3"))},
        "down etcd1 at 60s for 10min",
    ),
    "single-etcd-endpoint": Advice(
        "all members",
        {
            "db": (first := patroni(etcd=("etcd1", "etcd2", "etcd3"))),
            "second": first.replace("db1", "db2").replace(A, B),
            "vip": vip_manager("etcd1"),
        },
        {"vip": vip_manager("etcd1", "etcd2", "etcd3")},
        f"down etcd1 at 60s for 10min; down {A} at 90s for 10min",
    ),
    "member-named-twice": Advice(
        "the address of each member once",
        {**PROXIED_PATRONI, "db": patroni(etcd=("etcd1", "etcd1", "etcd2"))},
        {"db": patroni(etcd=("etcd1", "etcd2", "etcd3"))},
        "down etcd1 at 60s for 10min",
    ),
    "proxy-slower-than-lease": Advice(
        "inter 3s fall 3",
        {**PROXIED_PATRONI, "proxy": proxy(inter="60s")},
        PROXIED_PATRONI,
        DEAD_HOST,
    ),
    "sessions-stay": Advice(
        "on-marked-down shutdown-sessions",
        {
            **PROXIED_PATRONI,
            "proxy": proxy(marked=""),
            "application": "url=jdbc:postgresql://127.0.0.1/shop?socketTimeout=900",
        },
        PROXIED_PATRONI,
        DEAD_HOST,
    ),
    "weight-moves-nothing": Advice(
        "no weight",
        {**PROXIED_PATRONI, "one": keepalived(150, "weight 2"), "two": keepalived(100, "weight 2")},
        {"one": keepalived(150, ""), "two": keepalived(100, "")},
        DEAD_PROXY,
    ),
    "weight-moves-nothing, with nopreempt": Advice(
        "no weight",
        {
            **PROXIED_PATRONI,
            "one": keepalived(101, "weight -20", "nopreempt"),
            "two": keepalived(100, "weight -20", "nopreempt"),
        },
        {"one": keepalived(101, "", "nopreempt"), "two": keepalived(100, "", "nopreempt")},
        DEAD_PROXY,
    ),
    "nothing-tracked": Advice(
        "track_script { alive }",
        {
            **PROXIED_PATRONI,
            "one": keepalived(150, "").replace("track_script", "#"),
            "two": keepalived(100, ""),
        },
        {"one": keepalived(150, "")},
        DEAD_PROXY,
    ),
    "nopreempt-without-effect": Advice(
        "state BACKUP",
        {
            **PROXIED_PATRONI,
            "one": keepalived(150, "", "nopreempt").replace("state BACKUP", "state MASTER"),
            "two": keepalived(100, "", "nopreempt"),
        },
        {"one": keepalived(150, "", "nopreempt")},
        "down proxy1 at 60s for 5min",
        least_s=0,
    ),
    "equal-priority": Advice(
        "a different priority on each host, and state BACKUP and nopreempt on all",
        {**PROXIED_PATRONI, "one": keepalived(100, ""), "two": keepalived(100, "")},
        {"one": keepalived(101, "", "nopreempt"), "two": keepalived(100, "", "nopreempt")},
        "down proxy2 at 60s for 5min",
        least_s=0,
    ),
    "writes-go-to-replicas": Advice(
        "role:master",
        {
            "watch": WATCH,
            "server": SAFE_REDIS,
            "proxy": REDIS_PROXY.format(check="option redis-check"),
        },
        {"proxy": REDIS_PROXY.format(check=ROLE_CHECK)},
        DEAD_HOST,
    ),
    "writes-go-to-replicas, of Patroni": Advice(
        "option httpchk OPTIONS /primary",
        {
            **PROXIED_PATRONI,
            "other": replica("true"),
            "proxy": proxy().replace("/primary", "/health"),
        },
        {"proxy": proxy()},
        DEAD_HOST,
    ),
    "majority-at-one-site": Advice(
        "a member at a third site",
        {**PROXIED_PATRONI, "db": patroni(etcd=(A, NEAR, C))},
        {"db": patroni(etcd=(A, NEAR, B, C, FAR))},
        f"{DEAD_HOST}; down {NEAR} at 60s for 10min",
    ),
    "crashed-primary-keeps-role": Advice(
        "primary_start_timeout: 60",
        {**PROXIED_PATRONI, "db": patroni("primary_start_timeout: 900")},
        {"db": patroni("primary_start_timeout: 60")},
        f"kill postgresql@{A} at 60s",
        given=("postgresql.shop.crash-recovery=20min",),
    ),
    "no-socket-timeout": Advice(
        "socketTimeout=30 in the URL; this also aborts slow queries",
        {"db": patroni(), "application": url(PRIMARY)},
        {"application": url(f"{PRIMARY}&{SOCKET_TIMEOUT}")},
        DEAD_HOST,
    ),
    "no-answer-timeout": Advice(
        "tcp_user_timeout=30000 in the URL",
        {"db": patroni(), "application": sqlalchemy("connect_timeout=5")},
        {"application": sqlalchemy("connect_timeout=5&tcp_user_timeout=30000")},
        DEAD_HOST,
        given=("applications.app.stores.shop.workers=1",),
    ),
    "no-connect-timeout": Advice(
        "connect_timeout=5 in the URL",
        {"db": patroni(), "application": sqlalchemy("tcp_user_timeout=30000")},
        {"application": sqlalchemy("connect_timeout=5&tcp_user_timeout=30000")},
        DEAD_HOST,
    ),
    "timeout-in-milliseconds": Advice(
        SOCKET_TIMEOUT,
        {"db": patroni(), "application": url(f"{PRIMARY}&socketTimeout=30000")},
        {"application": url(f"{PRIMARY}&{SOCKET_TIMEOUT}")},
        DEAD_HOST,
    ),
    "bypasses-failover": Advice(
        "a list of all hosts",
        {**PROXIED_PATRONI, "application": f"url=jdbc:postgresql://{A}/shop?{SOCKET_TIMEOUT}"},
        {"application": url(f"{PRIMARY}&{SOCKET_TIMEOUT}")},
        DEAD_HOST,
    ),
    "takes-any-host": Advice(
        PRIMARY,
        {"db": patroni(), "application": url(SOCKET_TIMEOUT)},
        {"application": url(f"{PRIMARY}&{SOCKET_TIMEOUT}")},
        DEAD_HOST,
    ),
}


def read(files: Mapping[str, str]) -> list[Config]:
    return [*parse_configs(text, name) for name, text in files.items()]


def design(files: Mapping[str, str], versions: Mapping[str, str] | None = None) -> sengu.Design:
    """Return the design that is drafted from these files."""
    return sengu.parse_design(draft_yaml(Deployment(read(files), SITES, versions or {})))
