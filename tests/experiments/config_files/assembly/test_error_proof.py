"""An error needs proof: that the server is in the group, and that the whole value is known."""

from pathlib import Path

import pytest

import sengu
from tests.support.config_rule_cases import CASES
from tests.support.deployments import design_of, write

Files = dict[str, str]

LOGIN = "master-cannot-log-in"
AUTH_PASS = "sentinel-cannot-log-in"
RESOLVED = "name-resolved-once"

MONITOR = {"s/sentinel.conf": "sentinel monitor shop 192.0.2.1 6379 2\n"}
PROTECTED = "appendonly yes\nprotected-mode yes\n"
LISTEN = "listen redis\n bind :6379\n server m master.shop.service.consul:6379 check\n"
DEFAULTS = "defaults base\n mode tcp\n default-server resolvers consul\n"
ORCHESTRATOR = {
    "orchestrator.conf.json": '{"MySQLTopologyUser": "o", "RecoverMasterClusterFilters": ["*"]}'
}


def compose(flags: str, environment: str = "{}") -> Files:
    server = f"    image: redis:7.2\n    environment: {environment}\n    command: sh -c"
    services = f"""services:
  m:
{server} 'redis-server {flags}'
  r:
{server} 'redis-server {flags} --replicaof m 6379'
"""
    sentinel = "sentinel monitor shop m 6379 2\nsentinel auth-pass shop s3cret\n"
    return {"compose.yaml": services, "sentinel.conf": sentinel}


def pair(number: int, required: str, sent: str) -> Files:
    replica = f"replicaof 192.0.2.{number}1 6379\nmasterauth {sent}\nrequirepass own\n"
    return {
        f"m{number}/redis.conf": f"bind 192.0.2.{number}1\nrequirepass {required}\n",
        f"r{number}/redis.conf": f"bind 192.0.2.{number}2\n{replica}",
    }


def cluster(nodes: int, lines: str = "", *, is_created: bool = False) -> Files:
    addresses = [f"192.0.2.{number}" for number in range(1, nodes + 1)]
    common = f"cluster-enabled yes\nrequirepass s3cret\n{lines}"
    files = {f"{address}/redis.conf": f"bind {address}\n{common}" for address in addresses}
    if is_created:
        listed = " ".join(f"{address}:6379" for address in addresses)
        files["up.sh"] = f"#!/bin/sh\nredis-cli --cluster create {listed} --cluster-replicas 1\n"
    return files


def mysql(*servers: str) -> Files:
    return {f"db{number}/my.cnf": f"[mysqld]\n{lines}\n" for number, lines in enumerate(servers)}


def proxy_container(defaults: str) -> Files:
    service = "{image: haproxy, command: haproxy -f /parts, volumes: ['./parts:/parts']}"
    files = {"parts/a.cfg": defaults, "parts/b.cfg": LISTEN}
    return files | {"compose.yaml": f"services:\n  lb: {service}\n"}


def redis_backend(options: str) -> Files:
    servers = "".join(f" server r{n} 192.0.2.{n}:6379 {options}\n" for n in (1, 2))
    return {"haproxy.cfg": f"listen redis\n bind :6379\n option redis-check\n{servers}"}


def extend_case(rule: str, file: str, line: str) -> Files:
    files = dict(CASES[rule].bad)
    return files | {file: f"{line}\n{files[file]}"}


REPLICA = "server_id=2\nread_only=ON"


@pytest.mark.parametrize(
    ("rule", "files", "level"),
    [
        (AUTH_PASS, compose("--requirepass dev1"), "error"),
        (AUTH_PASS, compose("--requirepass dev1 --port ${PORT:-6379}"), "error"),
        (AUTH_PASS, compose("--requirepass ${PW:-dev1}"), None),
        (AUTH_PASS, compose("--requirepass s3${PW-dev1}"), None),
        (AUTH_PASS, compose("--requirepass $$PW", "{PW: '${PW:-dev1}'}"), None),
        (AUTH_PASS, compose("--requirepass ${PW:-dev1}") | {".env": "PW=dev2"}, "error"),
        (LOGIN, compose("--requirepass ${PW:-dev1}"), "error"),
        (LOGIN, compose("/etc/in-the-image.conf --requirepass s3cret"), None),
        (LOGIN, compose("--requirepass s3cret ${MORE:-}"), None),
        (LOGIN, pair(1, "one", "one") | pair(2, "two", "two"), None),
        (LOGIN, pair(1, "one", "one") | pair(2, "two", "one"), "error"),
        (LOGIN, {"redis.conf": pair(1, "one", "one")["r1/redis.conf"]}, "warning"),
        (LOGIN, cluster(6, is_created=True), "error"),
        (LOGIN, cluster(6), "warning"),
        (LOGIN, cluster(6, "masterauth s3cret"), None),
        (LOGIN, cluster(3), None),
        ("protected-mode-refuses-peers", MONITOR | {"redis.conf": PROTECTED}, "error"),
        (
            "protected-mode-refuses-peers",
            MONITOR | {"redis.conf": f"{PROTECTED}include /missing.conf"},
            "warning",
        ),
        (
            "protected-mode-refuses-peers",
            MONITOR | {"a/redis.conf": PROTECTED, "b/redis.conf": "appendonly yes"},
            "warning",
        ),
        ("listens-at-localhost", compose("--bind 127.0.0.1"), "error"),
        ("listens-at-localhost", compose("--bind ${BIND:-127.0.0.1}"), "warning"),
        (RESOLVED, {"haproxy.cfg": f"{DEFAULTS}defaults from base\n{LISTEN}"}, None),
        (RESOLVED, {"haproxy.cfg": f"{DEFAULTS}defaults db\n{LISTEN}"}, "error"),
        (RESOLVED, {"haproxy.cfg": f"defaults db from unread\n{LISTEN}"}, "warning"),
        (RESOLVED, {"conf.d/1.cfg": DEFAULTS, "conf.d/2.cfg": LISTEN}, None),
        (RESOLVED, {"conf.d/1.cfg": "defaults\n mode tcp", "conf.d/2.cfg": LISTEN}, "error"),
        (RESOLVED, {"conf.d/2.cfg": LISTEN}, "warning"),
        (RESOLVED, proxy_container(DEFAULTS), None),
        (RESOLVED, proxy_container("defaults\n mode tcp"), "error"),
        ("servers-not-checked", redis_backend(""), "error"),
        ("servers-not-checked", redis_backend("track checks/r1"), None),
        ("same-server-id", mysql("server_id=1", REPLICA, REPLICA), "error"),
        ("same-server-id", mysql("server_id=1", REPLICA, "server_id=1"), "warning"),
        ("same-server-id", mysql("server_id=1", REPLICA, "server_id=1", REPLICA), "warning"),
        ("failover-needs-gtids", ORCHESTRATOR | mysql("server_id=1"), "error"),
        ("failover-needs-gtids", ORCHESTRATOR | mysql("server_id=1\n!include /x.cnf"), "warning"),
        ("failover-needs-gtids", ORCHESTRATOR | mysql("server_id=1", "gtid_mode=ON"), "warning"),
        ("same-name", extend_case("same-name", "two", "namespace: /service/"), "error"),
        ("same-name", extend_case("same-name", "two", "namespace: /staging/"), None),
    ],
)
def test_the_level(tmp_path: Path, rule: str, files: Files, level: str | None) -> None:
    """If this fails, a guess leads the screen as an error, or a proven error does not."""
    rows = [row for row in sengu.check(write(tmp_path, files)).rows() if row["rule"] == rule]
    assert {row["level"] for row in rows} == ({level} if level else set())
    assert all(("an error unless" in row["values"]) == (level == "warning") for row in rows)


def test_a_suspected_error_is_a_decisive_guess(tmp_path: Path) -> None:
    """If this fails, the verdict ignores a likely error, or calls it certain."""
    provenance = design_of(write(tmp_path, cluster(6))).provenance
    assert not provenance.assumed_fixes
    assert any(LOGIN in guess and "[decisive]" in guess for guess in provenance.uncertain)


def test_a_second_pair_is_not_drafted_as_replicas(tmp_path: Path) -> None:
    """If this fails, a draft has redundancy that does not exist."""
    write(tmp_path, pair(1, "one", "one") | pair(2, "two", "two"))
    assert list(design_of(tmp_path).redis["redis"].replicas) == ["192.0.2.12"]
