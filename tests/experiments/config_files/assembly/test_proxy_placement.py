"""Proxies, virtual IPs and Patroni's store: how many there are, and on which hosts."""

from pathlib import Path

import pytest

import sengu
from sengu.experiments.api.configs import read_deployment
from sengu.experiments.config_files.inputs.drafts.build import summarise
from sengu.models.assembly.design.design import DesignSpec
from tests.support import deployments

HAPROXY = """\
defaults
  timeout connect 4s
listen primary
  bind *:5000
  option httpchk GET /primary
  default-server check port 8008 on-marked-down shutdown-sessions
  server pg1 pg1:5432
  server pg2 pg2:5432
"""
ETCD3 = "etcd3: {hosts: 'e1:2379,e2:2379,e3:2379'}"
MEMBERS = "e1=http://e1:2380,e2=http://e2:2380,e3=http://e3:2380"
PROXY = "{image: haproxy, volumes: ['./haproxy.cfg:/usr/local/etc/haproxy/haproxy.cfg']}"
PATRONI = {"Patroni": "pg1 pg2"}
WITH_ETCD = PATRONI | {"etcd": "e1 e2 e3"}


def patroni(name: str, store: str = ETCD3) -> str:
    return f"scope: shop\nname: {name}\n{store}\npostgresql: {{connect_address: '{name}:5432'}}\n"


def servers(store: str = ETCD3) -> dict[str, str]:
    return {f"{name}/patroni.yml": patroni(name, store) for name in ("pg1", "pg2")}


def keepalived(priority: int, tracked: str = "haproxy") -> str:
    return (
        f'vrrp_script alive {{\n script "killall -0 {tracked}"\n}}\nvrrp_instance VI {{\n'
        f" priority {priority}\n virtual_router_id 51\n virtual_ipaddress {{\n 192.0.2.9\n }}\n"
        " track_script {\n alive\n }\n}\n"
    )


def compose(image: str, variables: str, **services: str) -> dict[str, str]:
    settings = {
        name: f"{{image: {image}, environment: {{{variables}}}}}" for name in ("pg1", "pg2")
    }
    lines = (f"  {name}: {entry}\n" for name, entry in (settings | services).items())
    return {"compose.yaml": "services:\n" + "".join(lines)}


class Reading:
    """The summary, the design and the findings of some files."""

    def __init__(self, folder: Path, files: dict[str, str]) -> None:
        for name, text in files.items():
            (folder / name).parent.mkdir(parents=True, exist_ok=True)
            (folder / name).write_text(text)
        self.summary = summarise(read_deployment([folder]))
        self.hosts = {
            name: " ".join(group.known_hosts)
            for name, group in self.summary.programs
            if group.known_hosts
        }
        self.design: DesignSpec = sengu.parse_design(sengu.draft(folder)).spec
        self.rules = {finding.rule.name for finding in sengu.check(folder)}


SCOPE = "PATRONI_SCOPE: shop"
OF_ETCD = f"{SCOPE}, PATRONI_ETCD3_HOSTS: 'e1:2379,e2:2379,e3:2379'"
OF_CONSUL = f"{SCOPE}, PATRONI_CONSUL_HOST: 'c1:8500'"
SERVER = "{image: hashicorp/consul, command: 'agent -server -bootstrap-expect=3 -retry-join c1'}"
UNIT = f"[Unit]\n[Service]\nExecStart=/usr/bin/etcd --name e1 \\\n --initial-cluster {MEMBERS}\n"
WRAPPED = "name: e1\ninitial-cluster: >-\n  " + MEMBERS.replace(",", ",\n  ") + "\n"
OSIXIA = "{image: osixia/keepalived, environment: {KEEPALIVED_PRIORITY: 100}}"
LOCAL = "etcd3: {host: '127.0.0.1:2379'}"
SHARE = f"""\
services:
  etcd: {{image: bitnami/etcd, environment: {{ETCD_INITIAL_CLUSTER: '{MEMBERS}'}}}}
  db: {{image: patroni, environment: {{{SCOPE}, PATRONI_NAME: '${{NODE}}'}}}}
  lb: {PROXY}
"""

CASES = {
    "a proxy in each server's folder": (
        servers() | {"pg1/haproxy.cfg": HAPROXY, "pg2/haproxy.cfg": HAPROXY},
        WITH_ETCD | {"HAProxy": "pg1 pg2"},
    ),
    "two files of keepalived are two hosts": (
        servers() | {"haproxy.cfg": HAPROXY, "a.conf": keepalived(101), "b.conf": keepalived(100)},
        WITH_ETCD | {"HAProxy": "proxy1 proxy2", "keepalived": "proxy1 proxy2"},
    ),
    "one file of keepalived for all declared proxies": (
        compose("patroni", OF_ETCD, la=PROXY, lb=PROXY, lc=PROXY)
        | {"haproxy.cfg": HAPROXY, "keepalived.conf": keepalived(100)},
        WITH_ETCD | {"HAProxy": "la lb lc", "keepalived": "la lb lc"},
    ),
    "keepalived adds no second proxy to a declared one": (
        compose("patroni", OF_ETCD, la=PROXY)
        | {"haproxy.cfg": HAPROXY, "keepalived.conf": keepalived(100)},
        WITH_ETCD | {"HAProxy": "la", "keepalived": "la"},
    ),
    "keepalived of nginx is not on the database servers": (
        servers() | {"wa/k.conf": keepalived(101, "nginx"), "wb/k.conf": keepalived(100, "nginx")},
        WITH_ETCD | {"keepalived": "wa wb"},
    ),
    "HAProxy in Patroni's image": (
        compose(
            "patroni", OF_ETCD, lb=f"{{image: patroni, command: haproxy, environment: {{{SCOPE}}}}}"
        ),
        WITH_ETCD | {"HAProxy": "lb"},
    ),
    "keepalived in the folders of some servers": (
        servers()
        | {"pg3/patroni.yml": patroni("pg3")}
        | {f"pg{n}/keepalived.conf": keepalived(100 + n, "patroni") for n in (2, 3)},
        WITH_ETCD | {"Patroni": "pg1 pg2 pg3", "keepalived": "pg2 pg3"},
    ),
    "keepalived from variables": (
        compose("patroni", OF_ETCD, la=PROXY, lb=PROXY, ka=OSIXIA, kb=OSIXIA)
        | {"haproxy.cfg": HAPROXY},
        WITH_ETCD | {"HAProxy": "la lb", "keepalived": "la lb"},
    ),
    "HAProxy labels a pooler with the name of its server": (
        compose("patroni", OF_ETCD, la=PROXY, pool="{image: edoburu/pgbouncer}")
        | {"haproxy.cfg": HAPROXY.replace("pg1:5432", "pool:6432 addr pg1")},
        WITH_ETCD | {"HAProxy": "la", "PgBouncer": "pool"},
    ),
    "flags of etcd in a script": (
        servers(LOCAL) | {"start.sh": f"#!/bin/sh\netcd --initial-cluster {MEMBERS}\n"},
        WITH_ETCD,
    ),
    "Spilo": (
        compose("zalando/spilo-16", "SCOPE: shop, ETCD3_HOST: 'e1:2379'"),
        PATRONI | {"etcd": "e1"},
    ),
    "Consul servers": (
        compose("patroni", OF_CONSUL, c1=SERVER, c2=SERVER, c3=SERVER),
        PATRONI | {"Consul": "c1 c2 c3"},
    ),
    "Consul's default command": (
        compose("patroni", OF_CONSUL, c1="{image: consul}"),
        PATRONI | {"Consul": "c1"},
    ),
    "flags of etcd in a unit": (servers(LOCAL) | {"etcd.service": UNIT}, WITH_ETCD),
    "members of etcd on several lines": (servers(LOCAL) | {"etcd.yml": WRAPPED}, WITH_ETCD),
    "placeholders for the addresses of etcd": (
        servers(LOCAL) | {"etcd.yml": WRAPPED.replace("//e", "//YOUR_NODE")},
        WITH_ETCD,
    ),
    "a Compose file for each host": (
        {
            f"{host}/{name}": text
            for host in ("e1", "e2", "e3")
            for name, text in {
                "compose.yaml": SHARE.replace("${NODE}", host),
                "haproxy.cfg": HAPROXY.replace("pg", "e") + "  server e3 e3:5432\n",
            }.items()
        },
        dict.fromkeys(("Patroni", "etcd", "HAProxy"), "e1 e2 e3"),
    ),
    "containers whose files have the same name": (
        compose("patroni, volumes: ['./patroni.yml:/etc/patroni.yml']", "")
        | {"patroni.yml": patroni("node")},
        WITH_ETCD,
    ),
    "one Compose file on each host": (
        {
            "compose.yaml": SHARE,
            "haproxy.cfg": HAPROXY.replace("pg", "e") + "  server e3 e3:5432\n",
        },
        dict.fromkeys(("Patroni", "etcd", "HAProxy"), "e1 e2 e3"),
    ),
}


@pytest.mark.parametrize("case", CASES)
def test_instances_are_on_their_hosts(tmp_path: Path, case: str) -> None:
    """If this fails, a dropped, invented or misplaced instance hides a single point of failure."""
    files, hosts = CASES[case]
    reading = Reading(tmp_path, files)
    assert (reading.hosts, reading.summary.uncertain) == (hosts, ())


@pytest.mark.parametrize(
    ("store", "name", "members"),
    [
        ("zookeeper: {hosts: ['z1:2181', 'z2:2181', 'z3:2181']}", "ZooKeeper", "z1 z2 z3"),
        ("raft: {partner_addrs: ['pg1:22', 'pg2:22', 'w:22']}", "Patroni's Raft", "pg1 pg2 w"),
    ],
)
def test_other_stores_are_a_stated_approximation(
    tmp_path: Path, store: str, name: str, members: str
) -> None:
    """The result says that ZooKeeper is only approximated, and has the right voters."""
    reading = Reading(tmp_path, servers(store))
    assert reading.hosts == PATRONI | {name: members}
    assert reading.design.etcd and " ".join(reading.design.etcd.members) == members
    assert name in reading.summary.uncertain[0]


def test_poolers_behind_haproxy_are_not_servers(tmp_path: Path) -> None:
    """PgBouncers do not count as replicas, and a correct check is not reported as wrong."""
    pool = "listen db\n server a pgbouncer1:6432 check\n server b pgbouncer2:6432 check\n"
    reading = Reading(tmp_path, servers() | {"haproxy.cfg": pool})
    assert reading.hosts == WITH_ETCD
    assert "not simulated in front of PgBouncer" in str(reading.summary)
    assert "writes-go-to-replicas" not in reading.rules


def test_a_variable_replaces_the_members_in_a_file(tmp_path: Path) -> None:
    """If this fails, each member would seem to be named twice."""
    files = compose("patroni, volumes: ['./patroni.yml:/etc/patroni.yml']", OF_ETCD)
    reading = Reading(tmp_path, files | {"patroni.yml": f"scope: shop\n{ETCD3}\n"})
    assert (reading.hosts, reading.rules) == (WITH_ETCD, set())


def test_spilo_has_its_own_defaults(tmp_path: Path) -> None:
    """If this fails, replicas that lag by some megabytes would not be promoted."""
    design = Reading(tmp_path, compose("spilo", "SCOPE: shop, ETCD_HOSTS: 'e1:2379'")).design
    assert design.patroni["shop"].maximum_lag_on_failover == 32 * 2**20


REPLICATION = {
    "compose.yaml": "services:\n"
    "  db1: {image: mysql, command: --log-bin}\n"
    "  db2: {image: mysql, command: --log-bin --read-only}\n"
    f"  front: {PROXY}\n"
}


def section(name: str, *hosts: str) -> str:
    lines = (f" server {host} {host}:3306 check\n" for host in hosts)
    return f"listen {name}\n bind :3306\n option mysql-check\n{''.join(lines)}"


def test_writes_go_only_to_the_servers_that_a_section_lists(tmp_path: Path) -> None:
    """Writes neither go to read-only replicas nor use the section for reads."""
    proxy = {"haproxy.cfg": section("read", "db2") + section("write", "db1")}
    design = deployments.design_of(deployments.write(tmp_path, REPLICATION | proxy))
    assert design.applications["app"].stores["mysql"].haproxy == "write"
    assert design.haproxy["proxy"].listen["write"].backup == ("db2",)
    assert "write fails over to db2" in str(summarise(read_deployment([tmp_path])))


def test_proxies_with_different_checks_are_reported(tmp_path: Path) -> None:
    """If this fails, one file would silently replace the other."""
    files = servers() | {"a.cfg": HAPROXY, "b.cfg": HAPROXY.replace("/primary", "/health")}
    folder = deployments.write(tmp_path, files)
    assert "has the checks of a.cfg:3 (b.cfg:3 differs)" in str(
        summarise(read_deployment([folder]))
    )
    assert deployments.design_of(folder).haproxy["proxy"].listen["primary"].uri == "/primary"


@pytest.mark.parametrize(
    "front",
    [
        {"haproxy.cfg": section("write", "db1", "db2")},
        {f"db{n}/keepalived.conf": keepalived(84 + n, "mysqld") for n in (1, 2)},
    ],
    ids=["HAProxy", "keepalived"],
)
def test_master_master_clients_bypass_the_proxy(front: dict[str, str], tmp_path: Path) -> None:
    """Writes do not go to the simulated replica, so there is no downtime without a fault."""
    script = "".join(
        f"mysql -h {host} -e \"CHANGE MASTER TO MASTER_HOST='{source}'\"\n"
        for host, source in (("db1", "db2"), ("db2", "db1"))
    )
    folder = deployments.write(tmp_path, front | {"setup.sh": script})
    summary = summarise(read_deployment([folder]))
    assert "several MySQL sources" in summary.inconclusive_reason and "that clients bypass" in str(
        summary
    )
    assert deployments.design_of(folder).applications["app"].stores["mysql"].resolver == "hosts"


@pytest.mark.parametrize(("tracked", "subject"), [("haproxy", "proxy"), ("postgres", "shop")])
def test_keepalived_checks_what_its_script_names(
    tracked: str, subject: str, tmp_path: Path
) -> None:
    """The address stays with a dead HAProxy if the script checks only PostgreSQL."""
    files = servers()
    for priority, host in enumerate(("pg1", "pg2"), 100):
        files[f"{host}/haproxy.cfg"] = HAPROXY
        files[f"{host}/keepalived.conf"] = keepalived(priority, tracked)
    design = deployments.design_of(deployments.write(tmp_path, files))
    assert design.keepalived["address"].track_script["alive"].of == subject
