"""Correct files get no findings, and files with a known pitfall get the right one."""

from pathlib import Path

import pytest

import sengu
from sengu.experiments.api.configs import check_configs
from sengu.experiments.config_files.assembly.reading import parse_configs

PATRONI = """\
scope: shop
name: db1
restapi: {listen: '0.0.0.0:8008', connect_address: '192.0.2.11:8008'}
etcd3: {hosts: '192.0.2.21:2379,192.0.2.22:2379,192.0.2.23:2379'}
bootstrap: {dcs: {ttl: 30, loop_wait: 10, retry_timeout: 10}}
postgresql: {listen: '0.0.0.0:5432', connect_address: '192.0.2.11:5432'}
"""
MARKED = "on-marked-down shutdown-sessions"
DEFAULTS = """\
defaults
    mode tcp
    timeout connect 4s
    timeout check 5s
"""
HAPROXY = f"""\
{DEFAULTS}listen primary
    option httpchk OPTIONS /primary
    default-server inter 3s fall 3 rise 2 {MARKED}
    server db1 192.0.2.11:5432 check port 8008
    server db2 192.0.2.12:5432 check port 8008
"""
WATCH = """\
sentinel monitor shop 192.0.2.31 6379 2
sentinel known-replica shop 192.0.2.32 6379
sentinel known-replica shop 192.0.2.33 6379
sentinel known-sentinel shop 192.0.2.32 26379 aa
sentinel known-sentinel shop 192.0.2.33 26379 bb
"""


def section(lines: str, port: int = 5432, options: str = "check") -> str:
    """Return a section of HAProxy with two servers."""
    servers = "".join(
        f"    server s{host} 192.0.2.{host}:{port} {options}\n" for host in ("11", "12")
    )
    return f"listen further\n{lines}\n{servers}"


def address(extra: str, vip: str = "192.0.2.100", router: int = 51) -> str:
    """Return a keepalived file with extra lines in its instance."""
    return (
        'vrrp_script alive { script "killall -0 haproxy"\n weight {weight}\n }\n'
        f"vrrp_instance VI {{\n virtual_router_id {router}\n track_script {{ alive }}\n"
        f" virtual_ipaddress {{ {vip}/24 dev e0 }}\n {extra}\n}}"
    ).replace("{weight}", "0")


def find_rule_names(versions: dict[str, str] | None = None, **files: str) -> set[str]:
    """Return the names of the rules that report errors or warnings."""
    read = [parse_configs(text, name) for name, text in files.items()]
    assert all(read), "a file was not recognised"
    findings = check_configs([*finding for finding in read], versions=versions)
    return {finding.rule.name for finding in findings if finding.rule.level != "notice"}


ROLE = (
    "option tcp-check\ntcp-check send info\\ replication\\r\\n\ntcp-check expect string role:master"
)
RIGHT = {
    "Patroni's defaults": {},
    "a section of Redis, for its master": {
        "haproxy": HAPROXY + section(f"{ROLE}\ndefault-server inter 10s {MARKED}", 6379)
    },
    "Patroni asked by hand": {
        "haproxy": DEFAULTS
        + section(
            "option tcp-check\ntcp-check connect port 8008\n"
            "tcp-check send GET\\ /primary\\ HTTP/1.0\\r\\n\\r\\n\ntcp-check expect string 200\n"
            f"default-server {MARKED}"
        )
    },
    "a script that asks": {
        "haproxy": DEFAULTS
        + section(f"option external-check\nexternal-check command /x.sh\ndefault-server {MARKED}")
    },
    "Galera": {"haproxy": HAPROXY + section("option httpchk", 3306, "check port 9200")},
    "the port of the check in a line of its own": {
        "haproxy": DEFAULTS
        + section(f"option httpchk\nhttp-check connect port 8008\ndefault-server {MARKED}")
    },
    "slow checks of readers": {
        "haproxy": HAPROXY
        + section("option httpchk GET /replica\ndefault-server inter 30s port 8008")
    },
    "readers that take any server, beside a way for writes": {
        "haproxy": HAPROXY + section("option pgsql-check user shop")
    },
    "two lines of default-server": {
        "haproxy": HAPROXY.replace(MARKED, f"\n    default-server {MARKED}")
    },
    "two hosts of one priority": {"one": address("priority 100"), "two": address("priority 100")},
    "one router id in two networks": {
        "one": address("priority 100"),
        "two": address("priority 90\nadvert_int 5", "198.51.100.1"),
    },
    "time-outs in Java": {
        "application": 'c.setJdbcUrl("jdbc:postgresql://primary/shop");\n'
        'c.addDataSourceProperty("socketTimeout", "60");'
    },
    "time-outs in Tomcat": {
        "application": '<Resource url="jdbc:postgresql://primary/shop"\n'
        '  connectionProperties="socketTimeout=60;"/>'
    },
    "two proxies in a URL": {
        "application": "url=jdbc:postgresql://lb1:5000,lb2:5000/shop?socketTimeout=60"
    },
    "a pool of readers": {
        "application": "url=jdbc:postgresql://db1,db2/shop?loadBalanceHosts=true&socketTimeout=60"
    },
    "a database on the same host": {
        "application": "url=jdbc:postgresql://${HOST:localhost}:${PORT:5432}/shop"
    },
    "a time-out of another client": {
        "application": "url=jdbc:postgresql://lb/shop?socketTimeout=60\nfeign.connectTimeout=5000"
    },
    "a section of mysqldump": {
        "server": "[mysqld]\ngtid_mode = ON\nenforce_gtid_consistency = ON\nlog_bin\n"
        "log_slave_updates\nmaster_info_repository = TABLE\n[mysqldump]\nquick",
        "monitor": "mysqlfailover --master=root@db1 --slaves=root@db2 --exec-before=fence --force",
    },
    "a placeholder for all members": {"patroni": "scope: a\netcd3: {hosts: '{{ members }}'}"},
    "Galera, which agrees on each write": {
        name: "[mysqld]\nwsrep_on = ON\nserver_id = 1\ninnodb_flush_log_at_trx_commit = 0"
        for name in ("one", "two")
    },
    "one master by its name and by its address": {
        "one": "sentinel monitor shop redis1 6379 2",
        "two": "sentinel monitor shop 192.0.2.31 6379 2",
        "three": "sentinel monitor shop redis1.example 6379 2",
    },
    "a way for readers of Redis": {
        "sentinel": WATCH,
        "proxy": section("option redis-check", 6379).replace("further", "redis-read"),
    },
    "KeyDB, where all take writes": {
        "one": "replicaof 192.0.2.12 6379\nactive-replica yes",
        "proxy": section("option redis-check", 6379),
    },
    "a last resort that nobody checks": {
        "haproxy": HAPROXY + "    server old 192.0.2.99:5432 backup\n"
    },
    "one member of three that etcd itself names": {
        "patroni": PATRONI.replace(",192.0.2.22:2379,192.0.2.23:2379", ""),
        "etcd": "initial-cluster: a=http://192.0.2.21:2380,b=http://192.0.2.22:2380,"
        "c=http://192.0.2.23:2380\nlisten-peer-urls: http://192.0.2.21:2380",
    },
    "words that a script replaces": {
        "sentinel": "sentinel monitor MASTER REDIS_HOST 6379 QUORUM\n"
        "sentinel down-after-milliseconds MASTER DOWN_AFTER"
    },
    "placeholders": {
        "patroni": "scope: a\nrestapi: {listen: '${IP}:${PORT}'}\n"
        "bootstrap:\n dcs:\n  ttl: ${TTL}\n  loop_wait: 20",
        "haproxy": HAPROXY,
    },
    "a Redis that must not come back by itself": {
        "sentinel": WATCH,
        "server": 'save ""\nappendonly no\nmin-replicas-to-write 1',
        "unit": "[Service]\nExecStart=/usr/bin/redis-server /etc/redis.conf",
    },
}


@pytest.mark.filterwarnings("ignore:.*using its default")
@pytest.mark.parametrize("name", RIGHT)
def test_correct_files_get_no_finding(name: str) -> None:
    """If this fails, a false positive breaks a build, and users change correct settings."""
    assert find_rule_names(**{"patroni": PATRONI, **RIGHT[name]}) == set()


KEEPS = "nopreempt\nstate BACKUP\npriority"
TRAPS = {
    "Redis behind a mere PING": (
        "writes-go-to-replicas",
        {"sentinel": WATCH, "proxy": section("option redis-check", 6379)},
    ),
    "servers of a template": (
        "sessions-stay",
        {
            "patroni": PATRONI,
            "proxy": "listen a\noption httpchk GET /primary\n"
            "server-template db 3 db.example:5432 check port 8008",
        },
    ),
    "PostgreSQL at another port": (
        "sessions-stay",
        {"patroni": PATRONI, "proxy": section("option httpchk", 5433, "check port 8008")},
    ),
    "default-server below its servers": (
        "sessions-stay",
        {
            "patroni": PATRONI,
            "proxy": section("option httpchk", options="check port 8008")
            + f"default-server {MARKED}",
        },
    ),
    "a lag that switches the protection off": (
        "cut-off-master-takes-writes",
        {"sentinel": WATCH, "redis": "min-replicas-to-write 1\nmin-replicas-max-lag 0"},
    ),
    "MariaDB's default": ("log-not-synced", {"server": "[mariadb]\nlog-bin"}),
    "any, written out": (
        "takes-any-host",
        {"application": "jdbc:postgresql://a,b/shop?targetServerType=any&socketTimeout=60"},
    ),
    "Connector/J, which only reads at the second host": (
        "takes-any-host",
        {"application": "jdbc:mysql://a,b/shop?socketTimeout=60000"},
    ),
    "two Sentinels that have never run": (
        "too-few-sentinels-left",
        {name: "sentinel monitor shop 192.0.2.31 6379 1" for name in ("one", "two")},
    ),
    "a Sentinel that has met nobody": (
        "too-few-sentinels-left",
        {
            "sentinel": "sentinel monitor a 192.0.2.31 6379 2\n"
            "sentinel known-slave a 192.0.2.32 6379"
        },
    ),
    "nopreempt of the owner": (
        "nopreempt-without-effect",
        {"one": address(f"{KEEPS} 255"), "two": address(f"{KEEPS} 100")},
    ),
    "a weight beside the name": (
        "weight-moves-nothing",
        {
            name: address(f"priority {priority}").replace("{ alive }", "{ alive weight -10 }")
            for name, priority in {"one": 150, "two": 100}.items()
        },
    ),
    "nopreempt and a weight, in the file of one host": (
        "weight-moves-nothing",
        {"one": address(f"{KEEPS} 100").replace("weight 0", "weight -20")},
    ),
    "advertisements of another pace": (
        "both-have-the-address",
        {"one": address("priority 100"), "two": address("priority 90\nadvert_int 5")},
    ),
    "HAProxy without any script": (
        "nothing-tracked",
        {"proxy": HAPROXY, "one": "vrrp_instance VI {\n virtual_router_id 51\n priority 100\n}"},
    ),
    "a script that is not there": (
        "nothing-tracked",
        {"one": address("priority 100").replace("vrrp_script alive", "vrrp_script living")},
    ),
    "two members of etcd, by their own files": (
        "even-number-of-members",
        {"etcd": "ETCD_INITIAL_CLUSTER=a=http://192.0.2.21:2380,b=http://192.0.2.22:2380"},
    ),
    "a page that Patroni does not have": (
        "check-misses-patroni",
        {"patroni": PATRONI, "proxy": section("option httpchk GET /up", options="check port 8008")},
    ),
    "a Sentinel that nobody restarts, beside an empty Redis that somebody does": (
        "restart-loses-everything",
        {
            "sentinel": WATCH,
            "server": 'save ""\nappendonly no\nmin-replicas-to-write 1',
            "watcher": "[Service]\nExecStart=/usr/bin/redis-server /etc/s.conf \\\n  --sentinel\n"
            "Restart=no",
            "unit": "[Service]\nExecStart=/usr/bin/redis-server /etc/redis.conf\nRestart=always",
        },
    ),
    "a mysqlfailover that nobody restarts": (
        "nobody-restarts-it",
        {"unit": "[Service]\nExecStart=/usr/bin/mysqlfailover --master=db1 --slaves=db2"},
    ),
    "a replica that HAProxy has by an old address": (
        "leader-out-of-reach",
        {
            "one": PATRONI,
            "two": PATRONI.replace("db1", "db2").replace("192.0.2.11:", "192.0.2.99:"),
            "proxy": HAPROXY,
        },
    ),
}


@pytest.mark.parametrize("name", TRAPS)
def test_a_pitfall_is_found(name: str) -> None:
    """If this fails, the problem would go unnoticed until an outage."""
    rule, files = TRAPS[name]
    assert rule in find_rule_names(**files)


def test_hosts_without_a_priority_share_the_default() -> None:
    """If this fails, two of three hosts would take the address at the same moment."""
    texts = {"one": "priority 150", "two": "", "three": ""}
    configs = [*parse_configs(address(extra), name) for name, extra in texts.items()]
    (finding,) = check_configs(configs)
    assert (finding.rule.name, finding.place) == ("equal-priority", "three:4")


def test_defaults_depend_on_the_version() -> None:
    """If this fails, MySQL before 5.7.7 would seem to sync its binary log, as later ones do."""
    server = "[mysqld]\nlog-bin = b"
    assert find_rule_names(server=server) == set()
    assert find_rule_names({"mysql": "5.6.51"}, server=server) == {"log-not-synced"}


def test_advice_uses_the_option_names_of_the_version() -> None:
    """If this fails, Redis before 5 would exit with "Bad directive" after the advice is applied."""
    configs = [*parse_configs(WATCH, "watch"), *parse_configs("appendonly yes", "redis")]
    for version, word in {
        "3.0.6": "min-slaves-to-write 1",
        "7.0": "min-replicas-to-write 1",
    }.items():
        (finding,) = (
            entry
            for entry in check_configs(configs, versions={"redis": version})
            if entry.rule.name == "cut-off-master-takes-writes"
        )
        assert word in finding.breach.instead


def test_an_invalid_value_is_reported_once() -> None:
    """If this fails, several rules read the value, and each would repeat the same note."""
    with pytest.warns(UserWarning, match="'ttl' is not a time") as noted:
        find_rule_names(
            patroni="scope: a\nbootstrap:\n dcs:\n  ttl: ${TTL}\nconsul: {host: a}", haproxy=HAPROXY
        )
    assert len(noted) == 1


def test_a_name_cannot_inject_terminal_escapes(tmp_path: Path) -> None:
    """If this fails, an untrusted file could inject terminal escape sequences."""
    path = tmp_path / "sentinel.conf"
    path.write_text(WATCH.replace("shop", "\x1b[31mshop").replace(" 2\n", " 3\n", 1))
    output = str(sengu.check(path))
    assert "[31mshop: 3 known" in output and "\x1b" not in output


@pytest.mark.parametrize("net", ["192.0.2.", "fd00:1::"])
def test_a_site_with_the_majority_is_found_by_any_address(net: str) -> None:
    """If this fails, the finding would be reported only for IPv4 addresses."""
    servers = ", ".join(f'"{net}{number}"' for number in (11, 12, 21))
    agent = f"server = true\nbootstrap_expect = 3\nretry_join = [{servers}]\n"
    sites = {f"{net}1*": "east", f"{net}2*": "west"}
    names = {
        finding.rule.name for finding in check_configs(parse_configs(agent, "consul.hcl"), sites)
    }
    assert "majority-at-one-site" in names
