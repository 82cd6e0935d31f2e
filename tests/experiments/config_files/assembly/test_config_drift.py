"""A reading never reassures by another server's setting, by a guess, or by the order of files."""

import json
import random
import re
from pathlib import Path

import pytest

import sengu
from sengu.experiments.assessment.verdict.verdict import design_verdict
from sengu.experiments.config_files.base.findings import Violation
from sengu.experiments.config_files.inputs.file_set import list_input_files
from tests.support.deployments import design_of, write
from tests.support.paths import TESTS


def copies(name: str, text: str) -> dict[str, str]:
    """Return a file for each of three hosts. ``@`` is its number, and ``~`` the varied option."""
    return {f"h{n}/etc/{name}": text.replace("@", str(n)) + "\n" for n in (1, 2, 3)}


def fill(files: dict[str, str], *lines: str) -> dict[str, str]:
    by_host = {f"h{n}": line for n, line in enumerate(lines, 1)}
    return {name: text.replace("~", by_host.get(name[:2], "")) for name, text in files.items()}


def differences(folder: Path) -> list[Violation]:
    return [finding for finding in sengu.check(folder) if finding.rule.name == "servers-differ"]


def orchestrator(*filters: str) -> dict[str, str]:
    return {"orchestrator.conf.json": json.dumps({"RecoverMasterClusterFilters": filters})}


REDIS = copies("redis.conf", "bind 192.0.2.@\ndatabases 1\n~")
MONITOR = "bind 192.0.2.@\nsentinel monitor shop 192.0.2.1 6379 "
SENTINELS = copies("sentinel.conf", MONITOR + "2\n~")
WATCHED = REDIS | fill(SENTINELS)
MYSQLD = "[mysqld]\nserver_id = @\nreport_host = h@\n"
MYSQL = copies("my.cnf", MYSQLD + "gtid_mode = ON\nread_only = ON\n~")
GALERA = copies(
    "my.cnf", "[mysqld]\nwsrep_cluster_address = gcomm://h1,h2,h3\nwsrep_node_address = h@\n~"
)
GROUP = copies("my.cnf", MYSQLD + "group_replication_group_seeds = h1:33061,h2:33061,h3:33061\n~")
MEMBER = "scope: shop\nname: h@\netcd3: {hosts: 'h1:2379,h2:2379,h3:2379'}\n"
MEMBER += "postgresql:\n  connect_address: h@:5432\n"
PATRONI = copies("patroni.yml", MEMBER + "~")
ETCD = "name: h@\ninitial-cluster: h1=http://h1:2380,h2=http://h2:2380,h3=http://h3:2380\n~"
AGENT = 'node_name = "h@"\nbind_addr = "192.0.2.@"\nserver = true\nbootstrap_expect = 3\n~'
SERVICE = 'service {\nname = "api"\ncheck {\nhttp = "http://localhost/"\n~\n}\n}'
BACKEND = "listen db\n bind *:5000\n option httpchk GET /primary\n ~\n"
BACKEND += "".join(f" server h{n} h{n}:5432 check port 8008\n" for n in (1, 2, 3))
HAPROXY = fill(PATRONI) | copies("haproxy.cfg", BACKEND)
VRRP = (
    'vrrp_script up {\nscript "pidof haproxy"\n~\n}\nvrrp_instance a {\nvirtual_router_id 1\n'
    "priority 10@\nvirtual_ipaddress {\n192.0.2.9\n}\ntrack_script {\nup\n}\n}"
)
STATIC = 'mysql_variables = {\n~\n}\nmysql_servers = ({address = "h1", hostgroup = 1})\n'
PROXYSQL = STATIC + "mysql_replication_hostgroups = ({writer_hostgroup = 1})"
ROUTER = "[metadata_cache:a]\n~\n[routing:rw]\ndestinations = metadata-cache://a/?role=PRIMARY"
NODES = "".join(f"{n:040} 192.0.2.{n}:6379@16379 master - 0 0 1 connected {n}\n" for n in (1, 2, 3))
CLUSTER = copies("redis.conf", "bind 192.0.2.@\ncluster-enabled yes\n~") | {"nodes.txt": NODES}
RECOVERS = '{~ "RecoverMasterClusterFilters": ["*"]}'
UNIT = "[Service]\nExecStart=/usr/bin/redis-server\n~"
VIP = "trigger-key: /service/shop/leader\ntrigger-value: h@\n~"

WITH_MASTER = {
    "redis": (WATCHED, "min-replicas-to-write %s", "0", "1"),
    "redis, by version": (WATCHED, "save %s", "3600 1 300 100 60 10000", '""'),
    "systemd": (fill(WATCHED) | copies("redis.service", UNIT), "Restart=%s", "no", "always"),
    "mysql": (MYSQL, "sync_binlog = %s", "1", "0"),
    "patroni": (
        copies("patroni.yml", MEMBER + "bootstrap: {dcs: {~ loop_wait: 5}}"),
        "ttl: %s,",
        "30",
        "60",
    ),
    "postgresql": (PATRONI, "  parameters: {synchronous_commit: '%s'}", "on", "off"),
    "watchdog": (PATRONI, "watchdog: {mode: %s}", "automatic", "required"),
}
PEERS = {
    "sentinel": (fill(REDIS) | SENTINELS, "sentinel failover-timeout shop %s", "180000", "9000"),
    "redis cluster": (CLUSTER, "cluster-node-timeout %s", "15000", "5000"),
    "galera": (GALERA, 'wsrep_provider_options = "evs.suspect_timeout=%s"', "PT5S", "PT9S"),
    "group": (GROUP, "group_replication_exit_state_action = %s", "OFFLINE_MODE", "READ_ONLY"),
    "etcd": (fill(PATRONI) | copies("etcd.yml", ETCD), "election-timeout: %s", "1000", "5000"),
    "consul": (copies("consul.hcl", AGENT), "performance { raft_multiplier = %s }", "5", "1"),
    "consul dns": (copies("consul.hcl", AGENT), "dns_config { allow_stale = %s }", "true", "false"),
    "consul check": (
        copies("consul.hcl", AGENT.replace("~", SERVICE)),
        'interval = "%s"',
        "30s",
        "5s",
    ),
    "haproxy": (HAPROXY, "default-server inter %s", "2000", "5s"),
    "haproxy retries": (HAPROXY, "retries %s", "3", "1"),
    "keepalived": (fill(HAPROXY) | copies("keepalived.conf", VRRP), "fall %s", "1", "3"),
    "orchestrator": (
        fill(MYSQL) | copies("orchestrator.json", RECOVERS),
        '"InstancePollSeconds": %s,',
        "5",
        "1",
    ),
    "proxysql": (
        fill(MYSQL) | copies("proxysql.cnf", PROXYSQL),
        "monitor_read_only_interval = %s",
        "1000",
        "5000",
    ),
    "router": (fill(GROUP) | copies("mysqlrouter.conf", ROUTER), "ttl = %s", "0.5", "5"),
    "vip-manager": (fill(PATRONI) | copies("vip-manager.yml", VIP), "interval: %s", "1000", "500"),
}
READERS = WITH_MASTER | PEERS
"""For each reader: its files, the line of an option, its default, and another value."""


@pytest.mark.parametrize("name", READERS)
def test_equal_servers_are_conclusive_and_silent(name: str, tmp_path: Path) -> None:
    """If this fails, writing out a default counts as a difference."""
    files, line, default, _ = READERS[name]
    write(tmp_path, fill(files, "", line % default, ""))
    assert design_of(tmp_path).provenance.uncertain == ()
    assert differences(tmp_path) == []


@pytest.mark.parametrize("name", READERS)
def test_a_difference_is_reported(name: str, tmp_path: Path) -> None:
    """If this fails, a value other than the master's or the commonest applies to all, silently."""
    files, line, _, other = READERS[name]
    line %= other
    lines = ("", line, line) if name in WITH_MASTER else (line, "", "")
    expected = design_of(write(tmp_path, fill(files)))
    design = design_of(write(tmp_path, fill(files, *lines)))
    assert design.model_dump(exclude={"provenance"}) == expected.model_dump(exclude={"provenance"})
    (guess,), (finding,) = design.provenance.uncertain, differences(tmp_path)
    assert f"h{lines.index(line) + 1}/etc/" in guess
    assert finding.rule.level == "notice"
    assert all(f"h{n}/etc/" in finding.breach.values for n in (1, 2, 3))


@pytest.mark.parametrize(("quorums", "drafted"), [("122", 2), ("221", 2), ("321", 3)])
def test_sentinels_get_the_commonest_quorum(quorums: str, drafted: int, tmp_path: Path) -> None:
    """If this fails, the last file decides, or a tie is not broken by the host's name."""
    write(tmp_path, fill(REDIS) | fill(copies("sentinel.conf", MONITOR + "~"), *quorums))
    assert design_of(tmp_path).sentinel["shop"].quorum == drafted
    assert len(differences(tmp_path)) == 1


def test_the_aof_of_a_replica_does_not_protect_the_master(tmp_path: Path) -> None:
    """If this fails, a restart that empties all servers is said to lose no writes."""
    write(tmp_path, fill(WATCHED, "", "appendonly yes", "appendonly yes"))
    assert [finding.rule.level for finding in differences(tmp_path)] == ["warning"]
    assert not design_of(tmp_path).redis["shop"].appendonly


@pytest.mark.parametrize("line", ["include /missing/common.conf", "appendonly ${AOF}"])
def test_an_unknown_value_is_not_a_default(line: str, tmp_path: Path) -> None:
    """If this fails, servers are said to differ in what sengu could not read."""
    assert not differences(write(tmp_path, fill(WATCHED, line, "appendonly yes", "appendonly yes")))


@pytest.mark.parametrize(
    ("lines", "differ"),
    [
        ("save 60 10000\nsave 300 100 3600 1\nsave 60 10000", False),
        ("save 3600 100 300 1 60 10000", True),
    ],
)
def test_save_rules_are_a_set(lines: str, differ: bool, tmp_path: Path) -> None:
    """If this fails, the order or repetition of equal rules fails ``check --strict``."""
    write(tmp_path, fill(WATCHED, "save 3600 1 300 100 60 10000", lines, ""))
    assert bool(differences(tmp_path)) == differ


@pytest.mark.parametrize(
    ("files", "line", "level", "warning"),
    [
        (WATCHED, "appendonly yes", "warning", "wait until INFO persistence"),
        (CLUSTER, "appendonly yes", "notice", "wait until INFO persistence"),
        (WATCHED, "repl-timeout 5", "notice", "stalls for 5s"),
        (PATRONI, "watchdog: {mode: required}", "notice", "open the watchdog device"),
        (WITH_MASTER["patroni"][0], "ttl: 60,", "notice", "patronictl edit-config"),
        (MYSQL, "gtid_mode = OFF", "warning", "skip rows"),
        (PEERS["sentinel"][0], "sentinel failover-timeout shop 9000", "notice", "SENTINEL SET"),
        (PEERS["proxysql"][0], "monitor_read_only_interval = 5000", "notice", "admin interface"),
        (PEERS["orchestrator"][0], '"RecoverNonWriteableMaster": true,', "notice", "every cluster"),
    ],
)
def test_a_difference_has_the_warning_of_its_option(
    files: dict[str, str], line: str, level: str, warning: str, tmp_path: Path
) -> None:
    """If this fails, making the servers equal as advised can stop or empty them."""
    (finding,) = differences(write(tmp_path, fill(files, "", "", line)))
    assert finding.rule.level == level
    assert warning in finding.breach.advice


def test_one_priority_does_not_apply_to_all(tmp_path: Path) -> None:
    """If this fails, excluding one replica from failovers excludes them all."""
    spec = design_of(write(tmp_path, fill(WATCHED, "", "", "replica-priority 0"))).redis["shop"]
    assert [spec.server_on(host).replica_priority for host in spec.replicas] == [100, 0]
    assert not differences(tmp_path)


def test_merged_options_make_a_valid_design(tmp_path: Path) -> None:
    """If this fails, servers that differ are refused instead of reported."""
    pairs = ((500, 5000), (100, 1000), (200, 1000))
    timers = (f"heartbeat-interval: {beat}\nelection-timeout: {wait}" for beat, wait in pairs)
    etcd = design_of(write(tmp_path / "a", fill(PEERS["etcd"][0], *timers))).etcd
    assert etcd.election_timeout == 10 * etcd.heartbeat_interval
    compose = (
        "services:\n  a: {image: 'redis:7.2', command: redis-server --replicaof b 6379}\n"
        "  b: {image: 'redis:7.2', command: redis-server --min-replicas-to-write 2}\n"
    )
    design = design_of(write(tmp_path / "b", {"compose.yaml": compose}))
    assert "but it is 2 on b" in design.provenance.uncertain[0]


WAITS = "rpl_semi_sync_source_enabled = ON\nrpl_semi_sync_source_timeout = 1000000000\n"
ACKNOWLEDGES = "rpl_semi_sync_replica_enabled = ON\n"


@pytest.mark.parametrize(
    ("lines", "source", "levels"),
    [
        ((WAITS, ACKNOWLEDGES, ACKNOWLEDGES), "h1", []),
        ((ACKNOWLEDGES, WAITS, ACKNOWLEDGES), "h2", []),
        ((WAITS, "", ACKNOWLEDGES), "h1", ["warning"]),
    ],
)
def test_semi_sync_differs_only_by_role(
    lines: tuple[str, ...], source: str, levels: list[str], tmp_path: Path
) -> None:
    """If this fails, the usual set-up gets a finding, or a lone acknowledging replica gets none."""
    design = design_of(write(tmp_path, fill(MYSQL, *lines)))
    spec = design.mysql["mysql"]
    assert (spec.master, spec.rpl_semi_sync_master_enabled) == (source, "master")
    assert spec.rpl_semi_sync_slave_enabled
    assert [finding.rule.level for finding in differences(tmp_path)] == levels
    assert len(design.provenance.decisive) == len(design.provenance.uncertain) == len(levels)


@pytest.mark.parametrize(
    ("files", "guess"),
    [
        ({"proxysql.cnf": STATIC}, "ProxySQL follows the writer"),
        ({"a/proxysql.cnf": PROXYSQL, "b/proxysql.cnf": STATIC}, "b/proxysql.cnf has no"),
        ({"app.env": "URL=mysql://db.service.consul/a"}, "registration is not simulated"),
        ({"app.env": "URL=mysql://db.example.com/a"}, "follows the primary"),
        (orchestrator("^shop", "("), "matches no known host"),
        (orchestrator("^h[0-9]:3306$"), ""),
        ({"proxysql.cnf": PROXYSQL}, ""),
    ],
)
def test_the_verdict_names_a_decisive_guess(
    files: dict[str, str], guess: str, tmp_path: Path
) -> None:
    """If this fails, a design survives a failover only because sengu assumed that it does."""
    design = design_of(write(tmp_path, fill(MYSQL | orchestrator("*") | files)))
    survives = design_verdict(design, (), ()).text
    assert guess in survives
    assert ("survives" in survives) == design.provenance.as_json()["conclusive"] == (not guess)


@pytest.mark.parametrize("hosts", [("vm1", "vm2"), ("ash", "elm")])
def test_the_programs_of_a_machine_share_its_host(hosts: tuple[str, ...], tmp_path: Path) -> None:
    """If this fails, the only proxy keeps running when its machine is lost."""
    redis = "services:\n  redis: {image: 'redis:7.4.4', command: redis-server --bind 192.0.2.%s}\n"
    proxy = "  lb: {image: haproxy, volumes: ['./haproxy.cfg:/usr/local/etc/haproxy/haproxy.cfg']}"
    section = "listen db\n bind :6380\n option tcp-check\n tcp-check expect string role:master\n"
    section += " server a 192.0.2.1:6379 check\n server b 192.0.2.2:6379 check\n"
    files = {
        f"{hosts[0]}/compose.yaml": redis % "1" + proxy,
        f"{hosts[0]}/haproxy.cfg": section,
        f"{hosts[1]}/compose.yaml": redis % "2 --replicaof 192.0.2.1 6379",
    }
    design = design_of(write(tmp_path, files))
    assert design.haproxy["proxy"].hosts == (design.redis["redis"].master,) == hosts[:1]


DATA = TESTS / "experiments" / "config_files" / "assembly" / "data"
SAMPLES = [
    DATA / "talk",
    *sorted(DATA.glob("deployments/*")),
    *sorted(TESTS.glob("compatibility/configurations/*/")),
    *sorted(TESTS.glob("compatibility/configurations/*/*/")),
]


def draft_or_error(files: list[str]) -> str:
    try:
        return re.sub(r"(?m)^title: .*", "", sengu.draft(*files))  # it lists the arguments
    except sengu.SpecError as error:
        return type(error).__name__


@pytest.mark.filterwarnings("ignore::UserWarning")
@pytest.mark.parametrize("sample", [*READERS, *(str(path.relative_to(TESTS)) for path in SAMPLES)])
def test_the_order_of_files_does_not_change_a_design(sample: str, tmp_path: Path) -> None:
    """If this fails, two users get different answers for the same files."""
    folder = TESTS / sample
    if sample in READERS:
        texts, line, _, other = READERS[sample]
        folder = write(tmp_path, fill(texts, line % other))
    files = list_input_files(folder)
    expected = draft_or_error(files)
    for order in (files[::-1], random.Random(0).sample(files, len(files))):
        assert draft_or_error(order) == expected
