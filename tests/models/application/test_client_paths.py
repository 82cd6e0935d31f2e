"""Clients take the path that the user wrote, in designs and in configuration files."""

import pytest

import sengu
from sengu.experiments.api.configs import check_configs, check_design
from sengu.experiments.config_files.assembly.deployment import Deployment
from sengu.experiments.config_files.assembly.reading import assign_clients, parse_configs
from sengu.experiments.config_files.inputs.drafts.build import draft_yaml
from sengu.experiments.spec.errors import SpecError
from tests.support.short_trials import downtime_s, parse_design, run_faults

RULE = "bypasses-failover"
FRONT = "hosts: [l1, l2, m1, m2, x, y, w]\nhaproxy: {lb: [l1, l2]}\n"
CALLER = "applications: {web: {instances: [w], calls: {api: %s}}, api: [x, y]}\n"
WRITER = "galera: {api: [x, y, m1]}\napplications: {web: {instances: [w], stores: {api: %s}}}\n"
KEEPALIVED = "keepalived: {front: [l1, l2]}\n"


def path_of(text: str, application: str = "web") -> tuple[str, str | None, str | None]:
    """Return the resolver, HAProxy section and name of an application's only dependency."""
    spec = parse_design(text).applications[application]
    (use,) = (*spec.stores.values(), *spec.calls.values())
    return use.resolver, use.haproxy, use.lookup


@pytest.mark.parametrize("client", [CALLER, WRITER], ids=["call", "store"])
@pytest.mark.parametrize(
    ("blocks", "written", "expected"),
    [
        (FRONT, "{}", ("fixed", "api", None)),
        (FRONT + KEEPALIVED, "{}", ("keepalived", "api", None)),
        (FRONT + KEEPALIVED, "{resolver: keepalived}", ("keepalived", "api", None)),
        (FRONT + KEEPALIVED, "{haproxy: api}", ("keepalived", "api", None)),
        (FRONT + KEEPALIVED, "{resolver: fixed, haproxy: api}", ("fixed", "api", None)),
        (FRONT + "address: {front: [l1, l2]}\n", "{}", ("address", "api", None)),
        (FRONT + "keepalived: {a: [m1, m2], b: [l1, l2]}\n", "{}", ("keepalived", "api", "b")),
        (FRONT + "keepalived: {own: [x, y]}\n", "{lookup: own}", ("keepalived", None, "own")),
        (FRONT + "keepalived: {own: [x, y]}\n", "keepalived", ("keepalived", None, None)),
        ("hosts: [m1, x, y, w]\nkeepalived: {own: [x, y]}\n", "{}", ("keepalived", None, None)),
    ],
)
def test_calls_and_stores_take_the_same_path(
    client: str, blocks: str, written: str, expected: tuple[str, ...]
) -> None:
    """If this fails, a client ignores a virtual IP, or reaches an address with nothing behind."""
    assert path_of(blocks + client % written) == expected


def test_a_call_follows_the_virtual_ip() -> None:
    """If this fails, callers are down until the first HAProxy's host returns."""
    trial = run_faults(FRONT + KEEPALIVED + CALLER % "{}", "down l1 at 60s", until_s=180)
    assert 2.6 < downtime_s(trial) < 3.7


def test_a_virtual_ip_on_shared_hosts_is_not_taken_for_the_store() -> None:
    """If this fails, the address of a web server becomes that of the database beside it."""
    text = "hosts: [a, b]\nkeepalived: {web: [a, b]}\nmysql: {db: [a, b]}\n"
    assert path_of(text + "applications: {web: [a, b]}") == ("hosts", None, None)


def test_a_consul_name_in_a_design_bypasses_the_proxy() -> None:
    """If this fails, a name is looked up as if it were the proxy, or the design is refused."""
    text = FRONT + "consul: {servers: [m1], services: {api: {}}}\n"
    name = "api.service.consul"
    assert path_of(text + CALLER % f"{{lookup: {name}}}") == ("consul", None, name)
    with pytest.raises(SpecError, match="needs a consul block"):
        parse_design(FRONT + CALLER % f"{{lookup: {name}}}")


@pytest.mark.parametrize("client", [CALLER, WRITER], ids=["call", "store"])
def test_inject_refuses_a_design_that_is_down_from_the_start(client: str) -> None:
    """If this fails, an outage that begins before the fault is blamed on that fault."""
    text = FRONT + KEEPALIVED + client % "{resolver: keepalived, haproxy: null}"
    with pytest.raises(SpecError, match="is down without any fault") as caught:
        sengu.inject(sengu.parse_design(text), "down l1 at 60s")
    assert caught.value.line == text.count("\n")


@pytest.mark.parametrize(
    ("text", "problem"),
    [
        (FRONT + WRITER % "fixed", "web connects only to x, one server of api"),
        (FRONT + KEEPALIVED + CALLER % "fixed", "web connects only to the proxy on l1"),
        (FRONT + KEEPALIVED + WRITER % "{}", None),
        (FRONT + WRITER % "{}", None),
        (FRONT + WRITER.replace("galera", "mysql") % "fixed", None),
    ],
)
def test_check_warns_of_a_design_that_bypasses_its_failover(text: str, problem: str | None) -> None:
    """If this fails, `check` accepts a client that cannot follow a failover, or a false alarm."""
    findings = [each for each in check_design(sengu.parse_design(text)) if each.rule.name == RULE]
    assert [each.breach.values for each in findings] == [problem] * bool(problem)


def haproxy(check: str, port: int, bind: int) -> str:
    """Return an HAProxy file for the servers db1 and db2."""
    servers = "".join(f"    server db{n} 192.0.2.{n}:{port} check port 8008\n" for n in (1, 2))
    return f"defaults\n    mode tcp\nlisten front\n    bind :{bind}\n    {check}\n{servers}"


def keepalived(priority: int) -> str:
    """Return the file of one of two hosts that share an address."""
    return (
        f"vrrp_instance VI {{\n virtual_router_id 51\n priority {priority}\n"
        " virtual_ipaddress {\n 192.0.2.100\n }\n}\n"
    )


PATRONI = {
    f"db{n}.yml": f"scope: shop\nname: db{n}\npostgresql:\n  connect_address: 192.0.2.{n}:5432\n"
    for n in (1, 2)
} | {"lb1/etc/haproxy.cfg": haproxy("option httpchk GET /primary", 5432, 5000)}
PAIR = PATRONI | {
    "lb2/etc/haproxy.cfg": PATRONI["lb1/etc/haproxy.cfg"],
    "lb1/etc/keepalived.conf": keepalived(101),
    "lb2/etc/keepalived.conf": keepalived(100),
}
SENTINEL = {
    "sentinel.conf": "port 5001\nsentinel monitor shop 192.0.2.1 6379 2\n"
    "sentinel known-replica shop 192.0.2.2 6379\n",
    "haproxy.cfg": haproxy("option tcp-check\n    tcp-check expect string role:master", 6379, 6380),
}
GALERA = {
    "my.cnf": "[mysqld]\nwsrep_on = ON\nwsrep_provider = /usr/lib/libgalera_smm.so\n"
    "wsrep_cluster_address = gcomm://db1,db2,db3\n",
    "proxysql.cnf": 'mysql_variables = { interfaces = "0.0.0.0:6033" }\n'
    'mysql_servers = ( { address = "db1", port = 3306, hostgroup = 1 } )\n'
    "mysql_galera_hostgroups = ( { writer_hostgroup = 1 } )\n",
}
POOLER = "[databases]\nshop = host=192.0.2.1 port=5432\n[pgbouncer]\nlisten_port = 6432\n"
POOLED = PATRONI | {"lb1/etc/haproxy.cfg": haproxy("option httpchk GET /primary", 6432, 5000)}


def read(files: dict[str, str], application: str) -> list:
    """Return the configurations of some files, and of an application's file."""
    texts = files | {"app.env": application}
    return [*parse_configs(text, name) for name, text in texts.items()]


@pytest.mark.parametrize(
    ("files", "application", "resolver", "is_proxied", "warns"),
    [
        (PATRONI, "URL=postgresql://shop@db1:5432/shop", "fixed", False, True),
        (PATRONI, "URL=postgresql://192.0.2.2/shop", "fixed", False, True),
        (PATRONI, "URL=postgresql://db1.node.consul/shop", "fixed", False, True),
        (PATRONI, "URL=postgresql://db1/a?target_session_attrs=read-write", "fixed", False, True),
        (PATRONI, "A=postgresql://db1,db2/a?target_session_attrs=primary", "hosts", False, False),
        (PATRONI, "URL=postgresql://primary.shop.service.consul/shop", "hosts", False, False),
        (PATRONI, "URL=postgresql://haproxy.service.consul/shop", "fixed", True, False),
        (PATRONI, "URL=postgresql://db1:5000/shop", "fixed", True, False),
        (PATRONI, "URL=postgresql://lb1:5000/shop", "fixed", True, False),
        (PATRONI, "READ_URL=postgresql://db2/a\nURL=postgresql://lb1:5000/a", "fixed", True, False),
        (PATRONI, "PGHOST=db1", "fixed", False, True),
        (PATRONI, "export SHOP_DATABASE_HOST=db2", "fixed", False, True),
        (PATRONI, "DB_HOST=db1\nDB_PORT=5000", "fixed", True, False),
        (PATRONI, "PGHOST=db1,db2\nPGTARGETSESSIONATTRS=read-write", "hosts", False, False),
        (PATRONI, POOLER, "fixed", False, True),
        (POOLED, POOLER, "fixed", True, False),
        (PAIR, "URL=postgresql://192.0.2.100:5000/shop", "keepalived", True, False),
        (PAIR, "URL=postgresql://lb2:5000/shop", "fixed", True, True),
        (PAIR, "URL=postgresql://db1/shop", "fixed", False, True),
        (SENTINEL, "URL=redis://192.0.2.1:6379/0", "fixed", False, True),
        (SENTINEL, "REDIS_HOST=192.0.2.1", "fixed", False, True),
        (SENTINEL, "URL=redis-sentinel://192.0.2.1:5001/0", "sentinel", False, False),
        (SENTINEL, "URL=redis://cache:6380/0", "fixed", True, False),
        (GALERA, "URL=mysql://db2/shop", "fixed", False, True),
        (GALERA, "URL=mysql://db2:6033/shop", "proxysql", False, False),
    ],
)
def test_a_connection_decides_its_path(
    files: dict[str, str], application: str, resolver: str, is_proxied: bool, warns: bool
) -> None:
    """If this fails, a client is simulated behind a proxy that it does not use, or the reverse."""
    configs = read(files, application)
    actual, section, _ = path_of(draft_yaml(Deployment(configs)), "app")
    assert (actual, section is not None) == (resolver, is_proxied)
    assert (RULE in {finding.rule.name for finding in check_configs(configs)}) == warns


@pytest.mark.parametrize(
    ("files", "url", "host"), [(PATRONI, "db2:5432", "db2"), (PAIR, "lb2:5000", "lb2")]
)
def test_a_pinned_client_is_down_with_its_host(files: dict[str, str], url: str, host: str) -> None:
    """If this fails, a client is pinned to another host than the one that its URL names."""
    text = draft_yaml(Deployment(read(files, f"URL=postgresql://{url}/shop")))
    assert downtime_s(run_faults(text, f"down {host} at 60s", until_s=360)) == pytest.approx(300)


def test_the_guess_about_a_consul_name_is_printed_beside_a_proxy() -> None:
    """If this fails, a draft does not say that it takes a name to follow the primary."""
    text = draft_yaml(Deployment(read(PATRONI, "PGHOST=primary.shop.service.consul")))
    assert "follows the primary immediately" in " ".join(text.replace("#", "").split())


@pytest.mark.parametrize(("service", "warns"), [("shop", True), ("backup", False)])
def test_only_the_variables_of_applications_count(service: str, warns: bool) -> None:
    """If this fails, a backup job is taken for the application, or the application is ignored."""
    compose = f"services:\n  {service}:\n    image: example/{service}\n    environment:\n"
    variables = "      PGHOST: db1\n      CACHE: redis://cache/0\n"
    configs = read(PATRONI, "") + parse_configs(compose + variables, "compose.yaml")
    findings = check_configs(assign_clients(configs, ["psycopg"]))
    assert (RULE in {finding.rule.name for finding in findings}) == warns
