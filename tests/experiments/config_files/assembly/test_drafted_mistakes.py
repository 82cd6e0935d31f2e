"""A draft keeps the mistakes of its files, and does not invent the parts that would mend them."""

import json
from pathlib import Path

import pytest

import sengu
from sengu.experiments.api.configs import check_design
from sengu.experiments.api.designs import Design
from sengu.models.sentinel.system import SENTINEL, propose_majority_quorum
from tests.support.deployments import rules, write
from tests.support.short_trials import downtime_s, run_faults

RULE = "replicas-pass-the-check"
REDIS = {
    "redis1.conf": "bind 192.0.2.1\nappendonly yes\n",
    "redis2.conf": "bind 192.0.2.2\nappendonly yes\nreplicaof 192.0.2.1 6379\n",
}
MYSQL = {f"db{n}/etc/my.cnf": f"[mysqld]\nserver_id = {n}\nlog_bin = on\n" for n in (1, 2)}
GALERA = {
    "my.cnf": "[mysqld]\nwsrep_on = ON\nwsrep_provider = /usr/lib/libgalera_smm.so\n"
    "wsrep_cluster_address = gcomm://db1,db2,db3\n"
}
GROUP = {
    "my.cnf": "[mysqld]\ngroup_replication_group_name = 6d0f0b5c-0000-0000-0000-000000000000\n"
    "group_replication_group_seeds = db1:33061,db2:33061,db3:33061\n"
}
PATRONI = {
    f"pg{n}/patroni.yml": f"scope: shop\nname: pg{n}\n"
    f"postgresql: {{connect_address: 'pg{n}:5432'}}\n"
    for n in (1, 2)
}
PING = {"args": ["redis-cli", "ping"]}


def sentinels(quorum: int) -> dict[str, str]:
    lines = f"sentinel monitor cache 192.0.2.1 6379 {quorum}\n"
    lines += "sentinel down-after-milliseconds cache 5000\n"
    return {f"sentinel{n}.conf": f"bind 192.0.2.{n}\n{lines}" for n in (1, 2, 3)}


def service(check: dict[str, object], url: str, **keys: object) -> dict[str, str]:
    definition = {"name": "db", "check": {**check, "interval": "5s"}, **keys}
    return {"service.json": json.dumps({"service": definition}), "app.env": f"URL={url}\n"}


def draft(folder: Path, files: dict[str, str], **options: object) -> Design:
    return sengu.parse_design(sengu.draft(write(folder, files), **options))


def test_three_sentinels_below_their_quorum_stay_three(tmp_path: Path) -> None:
    """If this fails, a system that can never fail over is called sound, or gets new Sentinels."""
    design = draft(tmp_path, REDIS | sentinels(4))
    group = design.spec.sentinel["cache"]
    assert (group.quorum, len(group.processes)) == (4, 3)
    fault = f"down {design.spec.redis['cache'].master} at 60s"
    assert downtime_s(run_faults(design.text, fault, until_s=360)) == pytest.approx(300)
    (change,) = propose_majority_quorum(design.spec, SENTINEL)
    assert change.settings == ("sentinel.cache.quorum=2",)
    assert downtime_s(run_faults(design.text, fault, until_s=360, sets=change.settings)) < 15


@pytest.mark.parametrize("check", [PING, {"tcp": "localhost:6379"}])
def test_a_redis_name_that_lists_replicas_is_simulated(
    tmp_path: Path, check: dict[str, object]
) -> None:
    """If this fails, clients are simulated as if they asked the Sentinels."""
    design = draft(tmp_path, REDIS | sentinels(2) | service(check, "redis://db.service.consul"))
    assert RULE in rules(tmp_path)
    assert design.spec.applications["app"].stores["cache"].resolver == "consul"
    for script, state in (("ping", "double"), ("role-only", "right")):
        setting = f"consul.services.db.check.script={script}"
        world = run_faults(design.text, until_s=30, sets=(setting,)).world
        assert [name.state for name in world.service.published] == [state]
        findings = check_design(Design.of(design, [setting]))
        assert (RULE in {finding.rule.name for finding in findings}) == (script == "ping")


@pytest.mark.parametrize(
    ("files", "is_error"),
    [
        (MYSQL | service({"args": ["mysqladmin", "ping"]}, "mysql://db.service.consul/a"), True),
        (PATRONI | service({"args": ["pg_isready"]}, "postgresql://db.service.consul/a"), True),
        (
            PATRONI
            | service(
                {"args": ["pg_isready"]},
                "postgresql://db.service.consul/a?target_session_attrs=read-write",
            ),
            False,
        ),
        (GALERA | service({"tcp": "localhost:3306"}, "mysql://db.service.consul/a"), False),
        (REDIS | service(PING, "redis://master.db.service.consul", tags=["master"]), False),
        (REDIS | service(PING, "redis://192.0.2.1"), False),
        (REDIS | service({"args": ["/opt/check.sh"]}, "redis://db.service.consul"), False),
    ],
    ids=["mysql", "postgresql", "role-in-url", "galera", "masters-file", "direct", "unknown"],
)
def test_a_check_that_replicas_pass_is_an_error_only_for_writers(
    tmp_path: Path, files: dict[str, str], is_error: bool
) -> None:
    """If this fails, writes to replicas go unreported, or a correct set-up fails the check."""
    uncertain = " ".join(draft(tmp_path, files).spec.provenance.uncertain)
    assert (RULE in rules(tmp_path), f"[{RULE}] [decisive]" in uncertain) == (is_error, is_error)


TCP = {"tcp": "localhost:6379"}
ROLE = {"script": "redis-cli role | grep -q master || exit 2"}
URL = "redis://db.service.consul"
SEPARATE = {"service": {"name": "db"}, "check": {**TCP, "service_id": "db", "interval": "5s"}}


@pytest.mark.parametrize(
    "files",
    [
        service(TCP, "redis://master.db.service.consul", tags=["master"]),
        service(TCP, "redis://redis-master.service.consul", name="redis-master"),
        service(TCP, URL) | {"service.json": json.dumps(SEPARATE)},
        service(TCP, URL) | {"other.json": service(ROLE, URL)["service.json"]},
    ],
    ids=["tag", "name", "separate-check", "one-of-two"],
)
def test_replicas_pass_a_tcp_check(tmp_path: Path, files: dict[str, str]) -> None:
    """If this fails, the word "master" or another server's script counts as a check of the role."""
    (drafted,) = draft(tmp_path, REDIS | sentinels(2) | files).spec.consul.services.values()
    assert drafted.check.script == "ping"
    assert RULE in rules(tmp_path)


def test_a_service_without_its_servers_is_inconclusive(tmp_path: Path) -> None:
    """If this fails, the verdict on an invented application passes for one on Redis."""
    files = {"service.json": service(PING, "")["service.json"]}
    assert "a service web instead of db" in " ".join(
        draft(tmp_path, files).spec.provenance.uncertain
    )


HAPROXY = (
    "listen stats\n bind *:7000\nfrontend in\n bind {}:5000\n default_backend primary\n"
    "backend primary\n option httpchk GET /primary\n default-server check port 8008\n"
    " server pg1 pg1:5432\n server pg2 pg2:5432\n"
)
PROXYSQL = (
    'mysql_variables = {{ interfaces = "{}:5000;/run/proxysql.sock" }}\n'
    'mysql_servers = ( {{ address = "db1", port = 3306, hostgroup = 1 }} )\n'
    "mysql_galera_hostgroups = ( {{ writer_hostgroup = 1 }} )\n"
)
ROUTER = (
    "[metadata_cache:a]\nttl = 0.5\n[routing:rw]\nbind_address = {}\nbind_port = 5000\n"
    "destinations = metadata-cache://a/?role=PRIMARY\n"
)


@pytest.mark.parametrize(
    ("servers", "name", "text", "scheme", "block"),
    [
        (PATRONI, "haproxy.cfg", HAPROXY, "postgresql", "haproxy"),
        (GALERA, "proxysql.cnf", PROXYSQL, "mysql", "proxysql"),
        (GROUP, "mysqlrouter.conf", ROUTER, "mysql", "mysql_router"),
    ],
    ids=["haproxy", "proxysql", "router"],
)
def test_a_proxy_on_loopback_runs_beside_its_client(
    tmp_path: Path, servers: dict[str, str], name: str, text: str, scheme: str, block: str
) -> None:
    """If this fails, findings blame a proxy host that does not exist."""

    def locate(folder: str, address: str, **places: list[str]) -> tuple[list[str], list[str]]:
        own = {name: text.format(address), "app.env": f"URL={scheme}://127.0.0.1:5000/shop\n"}
        files = {f"{host}/{file}": own[file] for host in ("east1", "west1") for file in own}
        spec = draft(tmp_path / folder, servers | files, places=places).spec
        (proxy,) = getattr(spec, block).values()
        return [*proxy.hosts], [*spec.applications["app"].instances.values()]

    assert locate("own", "127.0.0.1") == (["east1", "west1"],) * 2
    assert locate("placed", "127.0.0.1", app=["x", "y", "z"]) == (["x", "y", "z"],) * 2
    assert locate("any", "0.0.0.0")[0] == ["proxy1", "proxy2"]


@pytest.mark.parametrize(
    ("options", "port"),
    [
        ("tls-replication yes", 26380),
        ("tls-replication no", 26379),
        ("tls-replication yes\nsentinel announce-port 5000", 5000),
    ],
)
def test_a_tls_sentinel_is_counted_once(tmp_path: Path, options: str, port: int) -> None:
    """If this fails, a Sentinel with two ports is counted again where its peers list it."""
    ports = f"port 26379\ntls-port 26380\n{options}\n"
    files = {name: ports + text for name, text in sentinels(2).items()}
    for number in (2, 3):
        files["sentinel1.conf"] += (
            f"sentinel known-sentinel cache 192.0.2.{number} {port} {number}\n"
        )
    assert len(draft(tmp_path, REDIS | files).spec.sentinel["cache"].processes) == 3
