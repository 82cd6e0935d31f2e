"""A drafted design contains each machine named in the files exactly once."""

import re
from typing import Any

import pytest

import sengu
from sengu.experiments.config_files.assembly.deployment import Deployment
from sengu.experiments.config_files.assembly.reading import parse_configs
from sengu.experiments.config_files.inputs.drafts.build import draft_yaml
from sengu.experiments.spec.errors import SpecError

PATRONI = """\
scope: shop
name: db{n}
restapi: {{listen: "0.0.0.0:8008", connect_address: "192.0.2.1{n}:8008"}}
postgresql: {{listen: "0.0.0.0:5432", connect_address: "192.0.2.1{n}:5432"}}
"""
FIRST = PATRONI.format(n=1)
SECOND = PATRONI.format(n=2)
PROXY = """\
listen primary
    option httpchk OPTIONS /primary
    server db1 192.0.2.11:5432 check port 8008
    server db2 192.0.2.12:5432 check port 8008
"""
SENTINEL = """\
sentinel myid {0}
sentinel monitor shop 192.0.2.11 6379 2
sentinel known-replica shop 192.0.2.12 6379
sentinel known-sentinel shop 192.0.2.2{1} 26379 {1}
sentinel known-sentinel shop 192.0.2.2{2} 26379 {2}
"""
SERVERS = "[mysqld]\nserver-id = {}\nlog-bin = b\n"
ADDRESS = """\
vrrp_instance VI_1 {{
  priority {}
  virtual_ipaddress {{ 192.0.2.100 }}
}}
"""


COMPOSE = """\
services:
  a: {image: redis, command: redis-server --appendonly yes}
  b:
    image: redis
    command: sh -c "redis-server --replicaof a 6379 && exit"
    networks: {own: {ipv4_address: 192.0.2.12}}
  s1: &s {image: redis, command: redis-sentinel /etc/sentinel.conf}
  s2: *s
  s3: *s
"""


def draft(*texts: str) -> str:
    """Draft a design from these texts, each saved under its index."""
    named = [(text, f"f{place}") for place, text in enumerate(texts, 1)]
    endings = {"{": ".json", "scope": ".yml", "ttl": ".yml", "services": ".yml"}
    configs = []
    for text, name in named:
        ending = next((end for begin, end in endings.items() if text.startswith(begin)), ".conf")
        configs += parse_configs(text, name + ending)
    return draft_yaml(Deployment(configs))


def machines(spec: Any) -> dict[str, list[str]]:
    """Return the hosts of each kind of server, starting with the initial primary."""
    hosts_of = {
        "postgresql": [(entry.primary, *entry.replicas) for entry in spec.postgresql.values()],
        "redis": [(entry.master, *entry.replicas) for entry in spec.redis.values()],
        "mysql": [(entry.master, *entry.slaves) for entry in spec.mysql.values()],
        "group": [entry.members for entry in spec.group_replication.values()],
        "galera": [entry.members for entry in spec.galera.values()],
        "sentinel": [entry.processes.values() for entry in spec.sentinel.values()],
        "etcd": [spec.etcd.members] if spec.etcd else [],
        "consul": [spec.consul.servers] if spec.consul else [],
    }
    hosts = {name: [*entry for entry in groups] for name, groups in hosts_of.items()}
    return {name: [host.removeprefix("192.0.2.") for host in hosts[name]] for name in hosts}


@pytest.mark.parametrize(
    ("texts", "wanted"),
    [
        ([FIRST, SECOND], {"postgresql": "db1 db2", "etcd": "db1 db2 etcd1"}),
        ([FIRST, PROXY], {"postgresql": "db1 db2"}),
        ([FIRST.replace("192.0.2.11", "db1.example"), PROXY], {"postgresql": "db1.example db2"}),
        ([FIRST.replace("192.0.2.11", "${IP}"), PROXY], {"postgresql": "db1 db2"}),
        (
            [FIRST, "listen a\noption httpchk /primary\nserver-template db 3 db:5432 check"],
            {"postgresql": "db1 db2 db3"},
        ),
        ([f"{FIRST}etcd: {{host: '192.0.2.21:2379'}}\n"], {"etcd": "21"}),
        ([f"{FIRST}etcd: {{host: '192.0.2.21:2379'}}\nkubernetes: {{}}\n"], {"etcd": "21"}),
        ([FIRST, "url=jdbc:postgresql://proxy:5000/shop"], {"postgresql": "db1 db2 db3"}),
        ([FIRST, "url=jdbc:postgresql://192.0.2.11,a:1/shop"], {"postgresql": "db1 a"}),
        ([f"{FIRST}etcd: {{host: '192.0.2.11:2379'}}\n"], {"etcd": "db1 db2 db3"}),
        ([f"{FIRST}etcd: {{hosts: '192.0.2.21:1,192.0.2.21:1'}}\n"], {"etcd": "21"}),
        ([f"{FIRST}etcd3: {{endpoints: ['http://a:2379', 'http://b:2379']}}\n"], {"etcd": "a b"}),
        ([f"{FIRST}consul: {{host: 'localhost:8500'}}\n"], {"consul": "db1 db2 db3"}),
        ([f"{FIRST}consul: {{host: '192.0.2.21:8500'}}\n"], {"consul": "21"}),
        (
            [FIRST.replace("0.0.0.0", "0.0.0"), SECOND.replace("0.0.0.0", "0.0.0")],
            {"postgresql": "db1 db2"},
        ),
        (
            ["services: {p: {image: patroni, environment: {PATRONI_SCOPE: shop}}}", PROXY],
            {"postgresql": "db1 db2"},
        ),
        (
            [
                "scope: batman\nname: x\netcd: {host: '${ETCD}'}\n",
                "services: {a: &a {image: patroni, environment: {PATRONI_SCOPE: shop, "
                "PATRONI_ETCD_HOSTS: 'e:2379'}}, b: *a}",
            ],
            {"postgresql": "a b", "etcd": "e"},
        ),
        (["ttl: 30\npause: true\n"], {"postgresql": "db1 db2 db3", "etcd": "db1 db2 db3"}),
        ([SERVERS.format(1), SERVERS.format(2), SERVERS.format(3)], {"mysql": "db1 db2 db3"}),
        (["[mysqld]\nplugin_load_add = group_replication.so\n"], {"group": "db1 db2 db3"}),
        (
            ["[mysqld]\nreport-host = a\ngroup_replication_group_seeds = 'a:33061,b:33061'\n"],
            {"group": "a b"},
        ),
        (["[mysqld]\nbinlog_format = ROW\n[galera]\nwsrep_on = ON\n"], {"galera": "db1 db2 db3"}),
        (["[mysqld]\nuser = x\n[crm]\nwsrep_cluster_name = crm\n"], {"galera": "db1 db2 db3"}),
        (["[mysqld]\nlog-bin = x\n[galera]\nwsrep_on = OFF\n"], {"mysql": "db1 db2"}),
        (
            [
                "[galera]\nwsrep_on = ON\nwsrep_node_address = 10.0.0.1\nwsrep_node_name = n1\n"
                "wsrep_cluster_address = gcomm://10.0.0.1:4567,10.0.0.2,10.0.0.3?pc.wait_prim=no\n",
                'GALERA_NODES="10.0.0.1:4567 10.0.0.2:4567"\nGALERA_GROUP=shop\n',
            ],
            {"galera": "n1 10.0.0.2"},
        ),
        (
            ["[mysqld]\nserver_id = 1\n", "[metadata_cache:a]\ncluster_type = gr\n"],
            {"group": "db1 db2 db3", "mysql": ""},
        ),
        (["port 6379\n", "port 6379\nreplicaof 192.0.2.11 6379"], {"redis": "11 redis2"}),
        (
            [SENTINEL.format(1, 2, 3), SENTINEL.format(2, 1, 3), SENTINEL.format(3, 1, 2)],
            {"redis": "11 12", "sentinel": "21 22 23"},
        ),
        (['{"server": true, "bootstrap": true, "data_dir": "/a"}'], {"consul": "consul1"}),
        (['{"server": true, "ui": true}'], {"consul": "consul1 consul2 consul3"}),
        (
            ['{"server": true, "node_name": "a", "retry_join": ["21:8301", "22:8301", "23:8301"]}'],
            {"consul": "21 22 23"},
        ),
        (["sentinel resolve-hostnames yes\n"], {"redis": "redis1 redis2"}),
        (
            [COMPOSE, "sentinel monitor shop a 6379 2\n"],
            {"redis": "a b", "sentinel": "s1 s2 s3"},
        ),
        (
            [COMPOSE, "appendonly yes\n", "port 6380\nreplicaof a 6379\n"],
            {"redis": "a b"},
        ),
        (
            [COMPOSE, "sentinel monitor shop 192.0.2.12 6379 2\n"],
            {"redis": "b a"},
        ),
    ],
)
def test_the_machines_match_the_files(texts: list[str], wanted: dict[str, str]) -> None:
    """If this fails, a real outage would be missed, or an impossible one reported."""
    expected = machines(sengu.parse_design(draft(*texts)).spec)
    assert {name: " ".join(expected[name]) for name in wanted} == wanted


def test_the_file_of_another_cluster_is_left_out() -> None:
    """If this fails, two clusters are merged, with one's host as the other's replica."""
    text = draft(FIRST, SECOND.replace("shop", "orders"))
    assert "f2.yml belongs to another cluster, orders" in text
    assert "192.0.2.12" not in text


def test_tags_stay_with_their_host() -> None:
    """If this fails, the only replica would be promoted although its configuration forbids that."""
    spec = sengu.parse_design(draft(FIRST, f"{SECOND}tags: {{nofailover: true}}\n")).spec
    assert spec.patroni["shop"].tags["db2"].nofailover


LOOP = """\
listen {0}
    option httpchk {1}
{{% for host in groups['db'] %}}{{% if host.stores %}}
    server {{{{ host }}}} {{{{ host.ip }}}}:{{{{ pooler }}}} check port 8008
{{% endif %}}{{% endfor %}}
"""


def test_writes_go_through_the_first_section_for_the_leader() -> None:
    """The right proxy section is used even if a template loop generates its servers."""
    pages = {"writes": "OPTIONS/master", "direct": "/primary", "reports": "/replica"}
    text = draft(FIRST, "".join(LOOP.format(*item) for item in pages.items()))
    spec = sengu.parse_design(text).spec
    assert spec.applications["app"].stores["shop"].haproxy == "writes"
    assert [entry.uri for entry in spec.haproxy["proxy"].listen.values()] == [
        "/master",
        "/primary",
        "/replica",
    ]
    assert machines(spec)["postgresql"] == ["db1", "db2", "db3"]


def test_a_proxy_for_other_servers_is_reported() -> None:
    """An unrelated proxy's file is reported, and its virtual IP is not given to the servers."""
    text = draft(FIRST, "listen web\n  server a 192.0.2.31:80 check\n", ADDRESS.format(100))
    assert "that clients bypass HAProxy (f2.conf routes to none of these servers)" in text
    app = sengu.parse_design(text).spec.applications["app"]
    assert app.stores["shop"].haproxy is None
    assert (app.calls["web"].resolver, app.calls["web"].haproxy) == ("keepalived", "web")


def test_a_url_may_point_to_a_proxy() -> None:
    """If this fails, an application behind a proxy would never leave the initial primary."""
    text = draft(FIRST, "url=jdbc:postgresql://proxy:5000/shop")
    assert "f2.conf:1: proxy is not a server in your files" in text
    assert sengu.parse_design(text).spec.applications["app"].stores["shop"].resolver == "hosts"


def test_a_virtual_ip_moves_between_two_mysql_servers() -> None:
    """If this fails, a virtual IP in front of MySQL would be omitted, and an operator would move
    the clients.
    """
    servers = [SERVERS.format(1), SERVERS.format(2)]
    spec = sengu.parse_design(draft(*servers, ADDRESS.format(150), ADDRESS.format(100))).spec
    assert spec.keepalived["address"].priority == {"db1": 150, "db2": 100}
    assert spec.applications["app"].stores["mysql"].resolver == "keepalived"


@pytest.mark.parametrize(
    ("text", "name"),
    [
        ("scope: a\nname: b\ncitus: {group: 0}\n", "Citus"),
        ("scope: a\nname: b\nbootstrap: {dcs: {standby_cluster: {host: c}}}\n", "standby cluster"),
    ],
)
def test_an_unsupported_system_is_refused_by_name(text: str, name: str) -> None:
    """An unsupported system is rejected by name instead of being drafted as another one."""
    with pytest.raises(SpecError, match=f"{name}.* is not simulated"):
        draft(text)


@pytest.mark.parametrize(
    ("text", "line"),
    [
        ("sentinel monitor shop 192.0.2.11 6379 ${QUORUM}", "quorum: 2 *# assumed"),
        ("sentinel monitor {{ name }} {{ master }} 6379 2", "master: redis1 *# assumed"),
    ],
)
def test_a_placeholder_is_not_a_value(text: str, line: str) -> None:
    """If this fails, an assumed value would cite a line as if the file set it."""
    expected = draft(text)
    assert sengu.parse_design(expected).spec.redis
    assert re.search(line, expected)


def test_a_host_named_in_two_domains_is_counted_once() -> None:
    """If this fails, members on PostgreSQL's hosts would get separate hosts, which fail
    independently.
    """
    patroni = "scope: a\nname: pg1\netcd3: {hosts: 'pg1.int:2379,pg2.int:2379,pg3.int:2379'}\n"
    patroni += "postgresql: {connect_address: 'pg1.int:5432'}\n"
    haproxy = "listen a\noption httpchk GET /primary\n" + "".join(
        f"server pg{number} pg{number}.example.com:5432 check port 8008\n" for number in (1, 2, 3)
    )
    spec = sengu.parse_design(draft(patroni, haproxy)).spec
    assert spec.etcd is not None
    assert {*spec.etcd.members} == {*spec.postgresql["a"].hosts}
