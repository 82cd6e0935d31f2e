"""A draft depends only on the backends that its requests and its data stores use."""

from pathlib import Path

import pytest

import sengu
from tests.support.deployments import design_of, write
from tests.support.short_trials import downtime_s, run_faults

BACKENDS = """
backend acme
  server certbot 192.0.2.30:8888
backend shop
  server w1 192.0.2.21:8080 check
  server w2 192.0.2.22:8080 check
"""
FRONTEND = "defaults\n mode http\nfrontend site\n bind :80\n"


@pytest.mark.parametrize(
    "routes",
    [
        "use_backend acme if { path_beg /.well-known/ }\ndefault_backend shop",
        "use_backend acme unless ordinary\ndefault_backend shop",
        "use_backend shop unless challenge\ndefault_backend acme",
        "use_backend acme if challenge\nuse_backend shop",
        "use_backend shop\ndefault_backend acme",
        "use_backend acme if challenge\nuse_backend shop if site",
        "use_backend %[path,map_beg(routes)]\ndefault_backend shop",
        "use_backend acme if challenge\nfrontend tls\nbind :443\ndefault_backend shop",
    ],
)
def test_a_conditional_backend_is_left_out(tmp_path: Path, routes: str) -> None:
    """If this fails, a host for certificate challenges is a single point of failure."""
    design = design_of(write(tmp_path, {"haproxy.cfg": FRONTEND + routes + BACKENDS}))
    assert [*design.applications["app"].calls] == ["shop"]
    assert "backend acme" in " ".join(design.provenance.not_simulated)


def test_the_site_survives_a_conditional_host(tmp_path: Path) -> None:
    """If this fails, the loss of that host is an outage, or cannot be injected."""
    text = f"{FRONTEND}use_backend acme if challenge\ndefault_backend shop{BACKENDS}"
    design = sengu.draft(write(tmp_path, {"haproxy.cfg": text}))
    assert downtime_s(run_faults(design, "down certbot at 60s", until_s=120)) == 0


def test_a_single_default_server_stays_essential(tmp_path: Path) -> None:
    """If this fails, a real single point of failure is hidden."""
    text = f"{FRONTEND}use_backend shop if images\ndefault_backend acme{BACKENDS}"
    assert [*design_of(write(tmp_path, {"haproxy.cfg": text})).applications["app"].calls] == [
        "acme"
    ]


@pytest.mark.parametrize(
    ("server", "hosts"),
    [
        ("server local 127.0.0.1:8080", ["app1", "app2"]),
        (
            '{{range service "web"}}\nserver {{.Node}} {{.Address}}:{{.Port}} check\n{{end}}',
            ["web1", "web2"],
        ),
        (
            '{{range service "web"}}\nserver web-{{.ID}} {{.Address}}:80 check{{end}}',
            ["web1", "web2"],
        ),
    ],
)
def test_no_single_host_is_invented(tmp_path: Path, server: str, hosts: list[str]) -> None:
    """If this fails, a loop or a local server puts the whole site on one assumed host."""
    text = f"{FRONTEND}default_backend web\nbackend web\n{server}\n"
    design = design_of(write(tmp_path, {"haproxy.cfg": text}))
    assert [*design.applications["web"].instances.values()] == hosts


def listen(name: str, check: str, options: str, *hosts: int) -> str:
    servers = "".join(f" server db{n} 192.0.2.{n}:{options}\n" for n in hosts)
    return f"listen {name}\n option {check}\n{servers}"


def patroni(scope: str, port: int, api: int) -> str:
    return (
        f"scope: {scope}\nname: db1\nrestapi: {{connect_address: '192.0.2.1:{api}'}}\n"
        f"postgresql: {{connect_address: '192.0.2.1:{port}'}}\n"
    )


@pytest.mark.parametrize("hosts", [(1, 3), (1, 2)])
@pytest.mark.parametrize("others", [{}, {"second/patroni.yml": patroni("billing", 5433, 8009)}])
def test_ports_distinguish_patroni_clusters(
    tmp_path: Path, hosts: tuple[int, ...], others: dict[str, str]
) -> None:
    """If this fails, two clusters that share a host are merged, or a pooler is a second cluster."""
    text = listen("billing", "httpchk GET /primary", "5433 check port 8009", *hosts)
    text += listen("reports", "httpchk GET /replica", "5433 check port 8009", 4)
    text += listen("shop", "httpchk GET /primary", "5432 check port 8008", 1, 2)
    text += listen("pool", "httpchk GET /primary", "6543 check port 8008", 1, 2)
    files = {"haproxy.cfg": text, "first/patroni.yml": patroni("shop", 5432, 8008)}
    design = design_of(write(tmp_path, files | others))
    assert [*design.postgresql["shop"].replicas] == ["db2"]
    assert [*design.haproxy["proxy"].listen] == ["shop", "pool"]


@pytest.mark.parametrize("replica", [2, 3])
@pytest.mark.parametrize("names", [("cache",), ("cache", "queue")])
def test_ports_distinguish_redis_groups(
    tmp_path: Path, replica: int, names: tuple[str, ...]
) -> None:
    """If this fails, the clients of one master are routed through the section of another."""
    check = "tcp-check\n tcp-check expect string role:master"
    text = listen("queue", check, "6380 check", 1, replica) + listen(
        "cache", check, "6379 check", 1, 2
    )
    monitors = (
        f"sentinel monitor {name} 192.0.2.1 {port} 2\n" for port, name in enumerate(names, 6379)
    )
    design = design_of(write(tmp_path, {"haproxy.cfg": text, "sentinel.conf": "".join(monitors)}))
    assert [*design.redis["cache"].replicas] == ["db2"]
    assert design.applications["app"].stores["cache"].haproxy == "cache"
