"""Designs drafted from configuration files, and the templates."""

import re
from pathlib import Path

import pytest
import yaml

import sengu
from sengu.experiments.api.designs import Design
from sengu.experiments.cli import main
from sengu.experiments.config_files.assembly.deployment import Deployment
from sengu.experiments.config_files.assembly.reading import parse_configs
from sengu.experiments.config_files.inputs.drafts.build import draft_yaml, template, templates
from sengu.experiments.spec.errors import SpecError
from tests.support.config_rule_cases import GTIDS

SENTINEL = """\
port 26379
sentinel monitor shop 192.0.2.11 6379 2
sentinel auth-pass shop hunter2
sentinel down-after-milliseconds shop 5000
sentinel known-replica shop 192.0.2.12 6379
sentinel known-sentinel shop 192.0.2.12 26379 0b
sentinel known-sentinel shop 192.0.2.13 26379 0c
"""
REDIS = "requirepass hunter2\nsave 900 1\nsave 60 1000\nrepl-backlog-size 64mb\nslave-priority 10\n"
REDIS += "aof-load-truncated no\nstop-writes-on-bgsave-error yes\ntcp-backlog 511\n"

DESIGN = """\
# From your files; each comment gives the source.
redis:
  shop:
    master: 192.0.2.11           # sentinel.conf:2
    replicas: [192.0.2.12]       # sentinel.conf:5
    repl-backlog-size: 67108864  # redis.conf:4
    replica-priority: 10         # redis.conf:5
    save: 900 1 60 1000          # redis.conf:2,3
    restart: *restart            # assumed
sentinel:
  shop:
    quorum: 2                    # sentinel.conf:2
    down-after-milliseconds: 5s  # sentinel.conf:4
    processes: {s1: 192.0.2.11, s2: 192.0.2.12, s3: 192.0.2.13}  # sentinel.conf:6,7
    restart: *restart            # assumed
"""


def draft(**files: str) -> str:
    return draft_yaml(deployment({f"{name}.conf": text for name, text in files.items()}))


def deployment(files: dict[str, str], sites: dict[str, str] | None = None) -> Deployment:
    read = [*parse_configs(text, name) for name, text in files.items()]
    return Deployment(read, sites or {})


def test_each_value_cites_its_source_line() -> None:
    """If this fails, users could not distinguish values that were read from assumed or omitted
    ones.
    """
    text = draft(sentinel=SENTINEL, redis=REDIS)
    assert text.endswith(DESIGN)
    left_out = 'not-simulated:\n  - "redis.conf: aof-load-truncated"\n'
    assert text.index(left_out) < text.index("hosts:")
    assert "hunter2" not in text


@pytest.mark.parametrize(
    "files",
    [
        {"sentinel": SENTINEL, "redis": REDIS},
        {"sentinel": "sentinel monitor mymaster 127.0.0.1 6379 2"},
        {"sentinel": SENTINEL + SENTINEL.replace(" shop ", " cart ")},
        {"sentinel": SENTINEL.replace(" shop ", " shop:1 ")},
        {"redis": "appendonly yes\nreplicaof redis1 6379"},
        {"redis": "appendonly yes\nmin-replicas-to-write 2"},
    ],
    ids=[
        "all",
        "before its first start",
        "two masters",
        "an odd name",
        "a replica",
        "needs two replicas",
    ],
)
def test_one_hosts_files_are_enough(files: dict[str, str]) -> None:
    """The files of a single host give a design that runs."""
    assert sengu.parse_design(draft(**files)).spec.redis


def test_the_assumed_application_survives_its_host() -> None:
    """If this fails, a single application host would dominate the downtime: an hour a year, against
    a minute.
    """
    sites = {"192.0.2.11": "east", "192.0.2.12": "west", "192.0.2.13": "west"}
    text = draft_yaml(deployment({"sentinel.conf": SENTINEL}, sites))
    spec = sengu.parse_design(text).spec
    assert spec.applications["app"].instances == {"app1": "app1", "app2": "app2"}
    assert spec.sites == ("east", "west")
    assert (spec.hosts["app1"].site, spec.hosts["app2"].site) == ("east", "west")


def test_without_sentinels_an_operator_promotes() -> None:
    """If this fails, Redis would be down until its host is repaired, although an operator is on
    call.
    """
    operator = sengu.parse_design(draft(redis=REDIS)).spec.operator
    assert operator is not None and operator.promote_by_hand == ("redis",)


def test_redis_cluster_is_not_mistaken_for_replication() -> None:
    """Redis Cluster files are not drafted as a master with replicas."""
    with pytest.raises(SpecError, match=r"redis\.conf:2:1: .* CLUSTER NODES"):
        draft(redis="appendonly yes\ncluster-enabled yes")


ONE, TWO, REPLICA, EMPTY = (f"{number:040x}" for number in range(4))
NODES = f"""\
{REPLICA} 192.0.2.12:6380@16380,two slave {ONE} 0 1426238317239 1 connected
{TWO} 192.0.2.12:6379@16379 master - 0 1426238317239 2 connected 8192-16383
{ONE} 192.0.2.11:6379@16379 myself,master - 0 0 1 connected 0-8191
{EMPTY} 192.0.2.13:6379@16379 master - 0 1426238317239 3 connected
vars currentEpoch 3 lastVoteEpoch 0
"""


def test_a_redis_cluster_is_read_from_cluster_nodes() -> None:
    """If this fails, shards would get the wrong masters, or a node without slots would count as a
    master.
    """
    conf = "cluster-enabled yes\ncluster-node-timeout 5000\ncluster-slave-validity-factor 0\n"
    text = draft(redis=conf, nodes=NODES)
    cluster = sengu.parse_design(text).spec.redis_cluster["cache"]
    assert cluster.shards == (("192.0.2.11", "192.0.2.12"), ("192.0.2.12",))
    assert cluster.cluster_node_timeout == 5_000_000_000
    assert cluster.cluster_replica_validity_factor == 0


MONITOR = """\
[Service]
ExecStart=/usr/bin/mysqlfailover --master=root:hunter2@db1:3306 --rpl-user=rpl:hunter2 \\
    --slaves=root:hunter2@db2:3306 --discover-slaves-login root:hunter2 --interval=10
"""
OPTIONS = f"[mysqld]\nserver-id = 1\n{GTIDS}\nrpl_semi_sync_master_timeout = 500\n"


def test_mysql_is_read_from_its_options_and_its_monitors() -> None:
    """If this fails, MySQL 8 option names would be ignored, or passwords on a command line would be
    shown.
    """
    newer = sengu.parse_design(draft(server=OPTIONS.replace("sync_master", "sync_source"))).spec
    assert newer.mysql["mysql"].rpl_semi_sync_master_timeout == 500_000_000
    text = draft(server=OPTIONS, monitor=MONITOR)
    spec = sengu.parse_design(text).spec
    group, monitor = spec.mysql["mysql"], spec.mysqlfailover["monitor"]
    assert (group.master, group.slaves, group.gtid_mode) == ("db1", ("db2",), True)
    assert group.rpl_semi_sync_master_timeout == 500_000_000
    assert monitor.interval == 10_000_000_000
    assert "not simulated" not in text
    assert "hunter2" not in text
    assert spec.operator is not None
    assert spec.operator.promote_by_hand == ()


def test_mysqlfailover_is_read_from_its_unit() -> None:
    """If this fails, the design would have no monitor, and no rule would check it."""
    unit = f"[Unit]\nAfter=network.target\n{MONITOR}[Install]\nWantedBy=multi-user.target\n"
    text = draft(server=f"{OPTIONS}read_only = 1\n", monitor=unit)
    assert sengu.parse_design(text).spec.mysqlfailover
    assert "server.conf: read-only (in reality, writes fail after a failover until" in text


def test_without_a_monitor_an_operator_promotes() -> None:
    """A MySQL pair without a monitor is failed over by the on-call operator."""
    server = "[mysqld]\nreport_host = {}\n{}"
    stand_by, master = server.format("db-b", "read_only\n"), server.format("db-a", "")
    spec = sengu.parse_design(draft(stand_by=stand_by, master=master)).spec
    group = spec.mysql["mysql"]
    assert (group.master, group.slaves) == ("db-a", ("db-b",))
    assert spec.operator is not None
    assert spec.operator.promote_by_hand == ("mysql",)
    assert spec.applications["app"].stores["mysql"].resolver == "hosts"


PATRONI = """\
scope: shop
name: db1
postgresql: {connect_address: "192.0.2.11:5432", parameters: {wal_sender_timeout: 5000}}
etcd3: {hosts: "192.0.2.11:2379,192.0.2.12:2379,192.0.2.13:2379"}
bootstrap: {dcs: {ttl: 40, synchronous_mode: on}}
watchdog: {mode: required}
"""
SHOWN = "loop_wait: 5\nttl: 20\nretry_timeout: 5\n"
"""What `patronictl show-config` prints."""


def test_dynamic_settings_override_bootstrap() -> None:
    """If this fails, the design would have the cluster's initial timers instead of its current
    ones.
    """
    spec = sengu.parse_design(draft(shown=SHOWN, patroni=PATRONI)).spec
    assert spec.postgresql["shop"].primary == "db1"
    assert spec.postgresql["shop"].wal_sender_timeout == 5_000_000_000
    assert spec.patroni["shop"].ttl == 20_000_000_000
    assert not spec.patroni["shop"].synchronous_mode
    assert spec.patroni["shop"].watchdog.is_usable
    assert spec.etcd is not None
    assert spec.etcd.members == ("db1", "192.0.2.12", "192.0.2.13")


def test_etcd_member_list_takes_precedence() -> None:
    """The member list of etcd is used, even if Patroni names only one of three members."""
    text = draft(
        patroni=PATRONI.replace("192.0.2.11:2379,192.0.2.12:2379,", ""),
        etcd="ETCD_INITIAL_CLUSTER='a=http://192.0.2.13:2380,b=http://e2:2380,c=http://e3:2380'\n"
        "ETCD_ELECTION_TIMEOUT=3000",
    )
    spec = sengu.parse_design(text).spec
    assert spec.etcd is not None
    assert spec.etcd.members == ("192.0.2.13", "e2", "e3")
    assert spec.etcd.election_timeout == 3_000_000_000


PROXY = """\
defaults
    timeout connect 4s
    timeout server 30m
listen writes
    option httpchk OPTIONS /primary
    default-server inter 3s fall 3 on-marked-down shutdown-sessions init-state down
    server db1 192.0.2.11:5432 check port 8008
    server db2 192.0.2.12:5432 check port 8008
"""


def test_an_application_reaches_postgresql_through_haproxy() -> None:
    """If this fails, the proxy's health checks would be read but have no effect."""
    spec = sengu.parse_design(draft(patroni=PATRONI, proxy=PROXY)).spec
    section = spec.haproxy["proxy"].listen["writes"]
    assert (section.check, section.uri, section.fall) == ("httpchk", "/primary", 3)
    assert (section.on_marked_down, section.init_state) == ("shutdown-sessions", "down")
    assert spec.haproxy["proxy"].timeout_server == 30 * 60 * 1_000_000_000
    assert spec.applications["app"].stores["shop"].haproxy == "writes"


ADDRESS = """\
vrrp_script chk_haproxy {
    script "killall -0 haproxy"
    interval 2
    weight -20
}
vrrp_instance VI_1
{
    state MASTER
    virtual_router_id 51
    priority 150
    advert_int 1
    track_script {
        chk_haproxy
    }
}
"""


def test_load_balancers_are_spread_over_sites() -> None:
    """Two load balancers are placed at different sites, so that one survives a site failure."""
    files = {"patroni": PATRONI, "proxy": PROXY, "address": ADDRESS}
    sites = {"192.0.2.11": "a", "192.0.2.12": "b"}
    hosts = sengu.parse_design(draft_yaml(deployment(files, sites))).spec.hosts
    assert {name: hosts[name].site for name in ("app1", "app2", "proxy1", "proxy2")} == {
        "app1": "a",
        "app2": "b",
        "proxy1": "a",
        "proxy2": "b",
    }


def test_a_virtual_ip_routes_to_two_proxies() -> None:
    """If this fails, a pair of proxies would be simulated as a single point of failure."""
    files = {"patroni": PATRONI, "proxy": PROXY, "address": ADDRESS}
    spec = sengu.parse_design(draft(**files)).spec
    assert spec.haproxy["proxy"].hosts == ("proxy1", "proxy2")
    assert spec.keepalived["address"].priority == {"proxy1": 150, "proxy2": 149}
    assert spec.keepalived["address"].track_script["chk_haproxy"].weight == -20
    assert spec.applications["app"].stores["shop"].resolver == "keepalived"


@pytest.mark.parametrize(("state", "keeps"), [("MASTER", False), ("BACKUP", True)])
def test_state_master_preempts(state: str, keeps: bool) -> None:
    """The address moves back, because keepalived ignores nopreempt with state MASTER."""
    address = ADDRESS.replace("state MASTER", f"state {state}\n    nopreempt")
    spec = sengu.parse_design(draft(patroni=PATRONI, proxy=PROXY, address=address)).spec
    assert spec.keepalived["address"].nopreempt is keeps


VIP_MANAGER = """\
ip: 192.0.2.99
netmask: 24
interface: eth0
interval: 2000
trigger-key: "/service/{scope}/leader"
trigger-value: "pg1"
dcs-type: etcd3
"""


@pytest.mark.parametrize("scope", ["pg", "shop"])
def test_vip_manager_follows_patroni(scope: str) -> None:
    """If this fails, clients would be simulated without their virtual IP.

    A vip-manager that watches another cluster's key never gets the address; the draft reports that.
    """
    files = {
        "patroni.yml": "scope: pg\netcd3: {hosts: 'e1:2379,e2:2379,e3:2379'}\n",
        "vip.yml": VIP_MANAGER.format(scope=scope),
    }
    text = draft_yaml(deployment(files))
    design = sengu.parse_design(text)
    address = yaml.safe_load(text)["vip-manager"]["address"]
    assert address["interval"] == "2s" and address["dcs-type"] == "etcd"
    assert len(address["hosts"]) == 3
    assert "resolver: vip-manager" in text and design is not None
    assert ("vip.yml:5 watches" in text) == (scope != "pg")


def test_vip_manager_interval_for_patroni_is_in_milliseconds() -> None:
    """If this fails, vip-manager polls every 2000 s, and a failover takes half an hour."""
    files = {
        "patroni.yml": "scope: pg\netcd3: {hosts: 'e1:2379,e2:2379,e3:2379'}\n",
        "vip.yml": "interval: 2000\ndcs-type: patroni\ntrigger-key: /leader\ntrigger-value: 200\n",
    }
    address = yaml.safe_load(draft_yaml(deployment(files)))["vip-manager"]["address"]
    assert (address["interval"], address["trigger-key"]) == ("2s", "/leader")


def test_proxies_work_with_consul() -> None:
    """If this fails, Patroni with Consul, HAProxy and keepalived would end in a traceback."""
    keys = PATRONI.replace("etcd3:", "x:") + "consul: {host: '127.0.0.1:8500'}\n"
    spec = sengu.parse_design(draft(patroni=keys, proxy=PROXY, address=ADDRESS)).spec
    assert spec.keepalived["address"].track_script["chk_haproxy"].of == "proxy"


AGENT = """\
datacenter = "paris"
retry_join = ["192.0.2.11", "192.0.2.12"]
bootstrap_expect = 3
service {
  name = "shop"
  check { http = "http://localhost/alive" interval = "5s" }
}
"""


@pytest.mark.parametrize(
    "text",
    [
        "[Service]\nExecStart=/usr/bin/redis-server --requirepass \\\n    hunter2 --port 1",
        "[mysqld]\npassword hunter2\nport = 1",
        "mysqlfailover --master=root:hunter2,x@db1 --slaves=root:a,hunter2@db2",
        "user default on >hunter2\nrequirepass hunter2\nmasterauth hunter2\nport 1",
        "url=jdbc:postgresql://shop:hunter2@db1/shop?password=hunter2&user=hunter2",
        "postgresql: {authentication: {superuser: {password: hunter2}}}\nscope: a",
        'datacenter = "a"\nencrypt = "hunter2"\nacl { tokens { agent = "hunter2" } }',
        "userlist a\n  user b password hunter2\nlisten c\n  option httpchk GET /?key=hunter2",
        "vrrp_instance a {\n  authentication {\n    auth_pass hunter2\n  }\n}",
    ],
)
def test_a_draft_contains_no_passwords(text: str) -> None:
    """A draft omits passwords, because designs are shared more widely than server files."""
    assert "hunter2" not in draft(file=text, redis=REDIS.replace("hunter2", ""))


def test_services_of_consul_become_applications() -> None:
    """If this fails, a deployment with only Consul would have nothing to simulate."""
    spec = sengu.parse_design(draft(agent=AGENT)).spec
    assert spec.consul is not None
    assert spec.consul.servers == ("192.0.2.11", "192.0.2.12", "consul1")
    assert spec.consul.datacenter == "paris"
    check = spec.consul.services["shop"].http_check
    assert check is not None
    assert check.interval == 5_000_000_000
    assert "shop" in spec.applications["app"].calls


@pytest.mark.parametrize(
    ("text", "lines"),
    [
        ("scope: a\nbootstrap: {dcs: {synchronous_mode: quorum}}\n", ["synchronous-mode: quorum"]),
        (
            "[mysqld]\nloose_rpl_semi_sync_master_enabled = 1\nsync_binlog = 0\t# faster\n"
            "innodb_flush_log_at_trx_commit=2# faster\n",
            ["rpl-semi-sync-master-enabled: yes", "sync-binlog: 0", "trx-commit: 2"],
        ),
        ("[mariadb]\nsync_binlog = 0\n", ["sync-binlog: 0"]),
        ("ttl: 20\nloop_wait: 5\npause: true\n", ["ttl: 20s", "pause: yes"]),
    ],
    ids=["quorum", "semi-sync", "MariaDB", "show-config"],
)
def test_values_are_read_as_the_programs_read_them(text: str, lines: list[str]) -> None:
    """If this fails, a setting would be ignored, and the program's default would decide the
    outcome.
    """
    actual = draft(file=text)
    assert [line for line in lines if line not in actual] == []


@pytest.mark.parametrize("name", templates())
def test_templates_are_valid(name: str, capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, a template would fail validation."""
    assert main(["design", "--template", name]) == 0
    assert capsys.readouterr().out == template(name)
    assert sengu.parse_design(template(name)).title
    assert main(["design", "--help"]) == 0
    assert name in capsys.readouterr().out


@pytest.mark.parametrize(
    ("program", "text", "version", "blocks"),
    [
        ("patroni", "scope: pg\netcd3: {hosts: 'e1:2379'}\n", "3.2.2", ["patroni"]),
        (
            "redis",
            "bind 0.0.0.0\nsentinel monitor m 10.0.0.1 6379 2\n",
            "4.0.9",
            ["redis", "sentinel"],
        ),
    ],
)
def test_the_deployed_version_is_simulated(
    program: str, text: str, version: str, blocks: list[str], tmp_path: Path
) -> None:
    """If this fails, the design would have the behaviour of another release."""
    file = tmp_path / "its.conf"
    file.write_text(text, encoding="utf-8")
    design = yaml.safe_load(sengu.draft(file, versions={program: version}))
    for block in blocks:
        (spec,) = design[block].values()
        assert spec["version"] == version


def test_a_proxy_keeps_its_retries_and_check_parameters() -> None:
    """If this fails, the simulated proxy would give up sooner, or send readers to a lagging
    replica.
    """
    haproxy = """
defaults
  retries 7
listen readers
  option httpchk GET /replica?lag=1MB
  server db1 192.0.2.11:5432 check port 8008
  server db2 192.0.2.12:5432 check port 8008
"""
    patroni = "scope: pg\netcd3: {hosts: 'e1:2379'}\n"
    text = draft_yaml(deployment({"haproxy.cfg": haproxy, "patroni.yml": patroni}))
    block = yaml.safe_load(text)["haproxy"]["proxy"]
    assert block["retries"] == 7
    assert block["listen"]["readers"]["uri"] == "/replica?lag=1MB"


def test_a_server_with_several_sections_is_counted_once() -> None:
    """If this fails, three servers with Debian's option files would become two, with invented
    names.
    """
    files = {
        f"db{number}": f"[mysqld]\nserver-id={number}\nreport-host=192.0.2.1{number}\n[mariadb]\n"
        for number in (1, 2, 3)
    }
    (group,) = sengu.parse_design(draft(**files)).spec.mysql.values()
    assert (group.master, *group.slaves) == ("192.0.2.11", "192.0.2.12", "192.0.2.13")


def test_each_mysqld_multi_server_is_included() -> None:
    """If this fails, a replica on its master's host would be missing from the design."""
    text = "[mysqld]\ngtid_mode=ON\n[mysqld1]\nserver-id=1\nport=3306\n[mysqld2]\nserver-id=2\n"
    text += "port=3307\n[mysqld3]\nserver-id=3\nport=3308\n"
    (group,) = sengu.parse_design(draft(file=text)).spec.mysql.values()
    assert len(group.slaves) == 2


def vrrp(priority: int, extra: str = "state BACKUP") -> str:
    """Return the keepalived file of one host."""
    address = "virtual_ipaddress {\n 192.0.2.9/24\n }\n"
    return f"vrrp_instance a {{\n virtual_router_id 5\n priority {priority}\n {extra}\n {address}}}"


@pytest.mark.parametrize(
    ("first", "second", "priorities", "stays"),
    [
        ((255,), (254,), (254, 253), False),
        ((150,), (100,), (150, 100), False),
        ((150, "nopreempt"), (100, "nopreempt"), (150, 100), True),
        ((255, "nopreempt"), (100, "nopreempt"), (254, 100), False),
        ((150, "nopreempt\n state MASTER"), (100, "nopreempt"), (150, 100), False),
        ((150, "nopreempt\n state master"), (100,), (150, 100), True),
    ],
)
def test_the_virtual_ip_follows_the_keepalived_configuration(
    first: tuple, second: tuple, priorities: tuple[int, int], *, stays: bool
) -> None:
    """If this fails, the virtual IP would start on the replica, or fail to move when the real one
    does.
    """
    text = draft(sentinel=SENTINEL, one=vrrp(*first), two=vrrp(*second))
    (address,) = sengu.parse_design(text).spec.keepalived.values()
    assert (tuple(address.priority.values()), address.nopreempt) == (priorities, stays)
    assert text.count("nopreempt") == int("nopreempt" in str((first, second)))


def test_the_version_supports_the_options_in_the_file() -> None:
    """A server with MySQL 8 options is not drafted as version 5.7."""
    text = draft(server="[mysqld]\nserver-id=1\nrpl_semi_sync_source_enabled=1\n")
    (line,) = (line for line in text.split("\n") if "version:" in line)
    assert "8.0.26 or later (server.conf:3)" in line
    assert "8.0.26" not in draft(server="[mysqld]\nserver-id=1\nreplicate-do-db=shop\n")


@pytest.mark.parametrize(
    "files",
    [
        {"a": "scope: a\nname: db2\netcd3: {hosts: 'e:1'}\npostgresql: {connect_address: 'db2:1'}"},
        {"a": "appendonly yes\nbind redis2"},
        {"a": "[mysqld]\nserver-id=1\nreport-host=db2"},
        {"a": 'server = true\nbootstrap_expect = 3\nnode_name = "consul1"\ndatacenter = "x"'},
        {"a": "sentinel monitor m redis1 6379 2\nsentinel announce-ip sentinel1"},
        {"a": "[mysqld]\nserver-id=1", "b": "[mysqld]\nserver-id=2\nreport-host=db1"},
    ],
)
def test_an_assumed_host_gets_a_unique_name(files: dict[str, str]) -> None:
    """If this fails, the file of a host called db2 would give a design with db2 twice, which cannot
    run.
    """
    text = draft(**files)
    assert sengu.parse_design(text)
    for line in text.split("\n"):
        if "processes" in line:
            hosts = re.findall(r"s\d: ([\w.]+)", line)
            assert len({*hosts}) == len(hosts)


ROOM = """\
scope: erp
name: pg{0}
postgresql: {{connect_address: "10.40.{0}.11:5432"}}
etcd3: {{hosts: "10.40.1.21:2379,10.40.1.22:2379,10.40.{0}.21:2379"}}
"""
BALANCER = "vrrp_instance VI {{\n  priority {}\n  virtual_ipaddress {{ 10.40.0.100 }}\n}}\n"
ROOM_PROXY = "listen erp\n  option httpchk /primary\n  server pg1 10.40.1.11:5432 check port 8008\n"


def test_sites_come_from_directories() -> None:
    """If this fails, two rooms would be merged, so the loss of one could not be simulated."""
    files = {
        f"{room}/{name}": text
        for number, room in ((1, "room-a"), (2, "room-b"))
        for name, text in (
            ("patroni.yml", ROOM.format(number)),
            ("haproxy.cfg", ROOM_PROXY),
            ("keepalived.conf", BALANCER.format(102 - number)),
        )
    }
    hosts = sengu.parse_design(draft_yaml(deployment(files))).spec.hosts
    site_hosts = {"pg1", "10.40.1.21", "10.40.1.22", "proxy1"}
    assert {name for name, entry in hosts.items() if entry.site == "room-a"} == site_hosts | {
        "app1"
    }
    assert {name for name, entry in hosts.items() if entry.site == "room-b"} >= {"pg2", "proxy2"}


NAMES = {
    "sentinel.conf": f"{SENTINEL}sentinel client-reconfig-script shop /bin/to-consul.sh\n",
    "to-consul.sh": "#!/bin/sh\ncurl -X PUT -d $6 http://127.0.0.1:8500/v1/kv/redis/master\n",
    "consul.json": '{"server": true, "bootstrap_expect": 3, "retry_join": ["a", "b", "c"]}',
    "ct.hcl": 'template {\n source = "h"\n command = "systemctl reload dnsmasq"\n'
    ' wait { min = "2s" max = "10s" }\n}\n',
    "hosts.ctmpl": '127.0.0.1 localhost\n{{ key "redis/master" }} redis-master\n',
    "dnsmasq.conf": "no-hosts\naddn-hosts=/etc/hosts.consul\n",
}


def test_names_from_scripts_are_in_the_design() -> None:
    """DNS names that scripts publish are drafted, so a name that stays wrong is reproduced."""
    text = draft_yaml(deployment(NAMES))
    spec = sengu.parse_design(text).spec
    use, (group,) = spec.applications["app"].stores["shop"], spec.redis.values()
    assert (use.resolver, use.lookup, group.published) == ("system", *["redis-master"] * 2)
    assert spec.consul is not None and spec.names is not None
    assert spec.consul.external_nodes == {"redis-master": group.master}
    assert "not simulated" not in text


def test_a_name_follows_the_master_only_with_a_consul_leader() -> None:
    """If this fails, a failover would look complete while no client finds the new master."""
    design = sengu.parse_design(draft_yaml(deployment(NAMES)))
    down = "down redis@192.0.2.11 at 60s"
    alone = [f"down consul@{host} at 50s for 5min" for host in ("a", "b")]
    actual = [
        sengu.inject(design, faults, until="4min").rows[0]["class_down_s"]
        for faults in ([down], [down, *alone])
    ]
    assert actual[0] < 60
    assert actual[1] > 150


def test_a_directory_of_files_is_a_design(tmp_path: Path) -> None:
    """If this fails, comparing two directories would be refused, or two rooms would be merged."""
    for number in (1, 2):
        (tmp_path / f"pg{number}.yml").write_text(ROOM.format(number))
    (tmp_path / "my-design.yaml").write_text("# Made from others\ntitle: old\n")
    design = Design.of(tmp_path)
    assert (design.name, design.word) == (tmp_path.name, str(tmp_path))
    assert design.spec.sites == ("10.40.1.x", "10.40.2.x")


def test_a_syntax_error_is_named(tmp_path: Path) -> None:
    """If this fails, a file with broken indentation is said to be of an unsupported program."""
    file = tmp_path / "patroni.yml"
    file.write_text("scope: shop\nname: pg1\nrestapi: listen: 0.0.0.0:8008\netcd3:\nhosts: e1\n")
    with pytest.raises(sengu.SpecError, match=r"patroni\.yml:3:\d+: not valid YAML"):
        sengu.draft(file)
