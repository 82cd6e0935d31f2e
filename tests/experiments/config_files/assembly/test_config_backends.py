"""Match HAProxy sections to data stores, and find the servers that pass their checks."""

import pytest

from sengu.experiments.config_files.assembly.deployment import Deployment
from sengu.experiments.config_files.assembly.reading import parse_configs
from sengu.experiments.config_files.programs.haproxy.backends import Backend
from sengu.experiments.config_files.programs.haproxy.reader import backends

PATRONI = """\
scope: shop
restapi: {listen: '0.0.0.0:8008'}
postgresql: {connect_address: 'db1.example:5433'}
"""
SENTINEL = "sentinel monitor shop 192.0.2.31 6379 2\nsentinel known-replica shop 192.0.2.32 6380"
MYSQL = "[mysqld]\nport = 3307\nreport-host = sql1"
GALERA = "[mysqld]\nwsrep_on = ON\nwsrep_cluster_address = gcomm://192.0.2.11"


def sections(haproxy: str, **files: str) -> list[Backend]:
    """Parse the sections of a file, given the files of other programs."""
    texts = {"haproxy": haproxy, **files}
    configs = [*parse_configs(text, name) for name, text in texts.items()]
    return [*backends(Deployment(configs))]


def section(lines: str, **files: str) -> Backend:
    (parsed,) = sections(f"listen shop\n{lines}", **files)
    return parsed


@pytest.mark.parametrize(
    ("lines", "store", "passes"),
    [
        (
            "option httpchk OPTIONS /primary\nserver a db1:6000 check port 8008",
            "postgresql",
            "leader",
        ),
        ("option httpchk\nserver a db1:6432 check port 8008", "postgresql", "leader"),
        (
            "option httpchk\nhttp-check connect port 8008\nserver a db1:6432 check",
            "postgresql",
            "leader",
        ),
        (
            "option httpchk\nhttp-check send meth GET uri /replica?lag=1MB\nserver a db1:1 check",
            "postgresql",
            "readers",
        ),
        (
            "option httpchk\nhttp-check expect status 503\nserver a db1:5433 check port 8008",
            "postgresql",
            "readers",
        ),
        (
            "option tcp-check\ntcp-check connect port 8008\n"
            "tcp-check send GET\\ /primary\\ HTTP/1.0\\r\\n\\r\\n\nserver a db1:6432 check",
            "postgresql",
            "leader",
        ),
        ("option httpchk OPTIONS/replica\nserver a db1:1 check port 8008", "postgresql", "readers"),
        ("option httpchk GET\nserver a db1:1 check port 8008", "postgresql", "unknown"),
        (
            "option httpchk GET /patroni\nhttp-check expect string role:primary\n"
            "server a db1:1 check port 8008",
            "postgresql",
            "leader",
        ),
        ("option httpchk GET /primary\nserver a db1:8008 check", None, "leader"),
        ("option httpchk GET /health\nserver a db1:5433 check port 8008", "postgresql", "anyone"),
        ("option pgsql-check user shop\nserver a x:1 check", "postgresql", "anyone"),
        ("option external-check\nserver a 192.0.2.11:5433 check", "postgresql", "unknown"),
        ("server a 192.0.2.11:5433 check", "postgresql", "anyone"),
        ("server a db1:5433 check", "postgresql", "anyone"),
        ("server a db7:5433 check", None, "anyone"),
        ("server a db1:5432 check", None, "anyone"),
        (
            "option tcp-check\ntcp-check expect string role:master\nserver a x:1 check",
            "redis",
            "leader",
        ),
        (
            "option tcp-check\ntcp-check expect string role:slave\nserver a x:1 check",
            "redis",
            "readers",
        ),
        (
            "option tcp-check\ntcp-check expect ! string role:slave\nserver a x:1 check",
            "redis",
            "leader",
        ),
        (
            "option tcp-check\ntcp-check expect string role:active-replica\n"
            "server a 192.0.2.31:6379 check",
            None,
            "readers",
        ),
        ("option redis-check\nserver a x:1 check", "redis", "anyone"),
        ("server a 192.0.2.32:6380 check", "redis", "anyone"),
        ("server a 192.0.2.32:6379 check", None, "anyone"),
        ("option mysql-check\nserver a x:1 check", "mysql", "anyone"),
        ("option httpchk\nserver a sql1:3307 check port 9200", "mysql", "unknown"),
        ("option httpchk\nserver a 192.0.2.11:3306 check port 9200", "mysql", "unknown"),
        ("mode http\noption httpchk GET /primary\nserver a db1:8008 check", None, "leader"),
        ("mode http\noption httpchk\nserver a db1:5433 check port 8008", "postgresql", "leader"),
    ],
)
def test_a_section_belongs_to_the_store_it_checks(lines: str, store: str, passes: str) -> None:
    """Writes do not use the readers' section, and Galera is not advised to check Patroni."""
    actual = section(lines, patroni=PATRONI, sentinel=SENTINEL, mysql=MYSQL, galera=GALERA)
    assert (actual.store, actual.check.passes) == (store, passes)


def test_default_server_lines_accumulate() -> None:
    """If this fails, ``default-server`` options would apply to the wrong servers, or be lost."""
    first, last, template = section(
        "default-server check inter 3s\nserver check a:1\ndefault-server inter 5s rise 4\n"
        "server b b:1 no-check rise 5\nserver-template c 2-4 c.example:1"
    ).servers
    values = [
        [parsed.value if (parsed := entry.option(name)) else "" for name in ("inter", "rise")]
        for entry in (first, last, template)
    ]
    assert values == [["3s", ""], ["5s", "5"], ["5s", "4"]]
    assert [entry.has_health_check for entry in (first, last, template)] == [True, False, True]
    assert (template.server_count, template.address) == (3, ("c.example", "1"))


def test_an_unreachable_backend_is_ignored() -> None:
    """An unreachable backend is neither checked nor simulated as the path of writes."""
    text = "frontend f\n{way}\nbackend old\nserver a a:1\nbackend new\nserver a a:1"
    for way, names in {
        "default_backend new": ["backend new"],
        "use_backend %[req.hdr(host)]": ["backend old", "backend new"],
        "bind :1": ["backend old", "backend new"],
    }.items():
        assert [entry.name for entry in sections(text.format(way=way))] == names
