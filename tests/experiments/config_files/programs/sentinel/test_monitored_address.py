"""Sentinels that monitor a replica, or a name that vanishes with its container."""

import json
from pathlib import Path

import pytest

import sengu
from tests.support.deployments import design_of, write

RESOLVES = "sentinel resolve-hostnames yes\n"
ANNOUNCES = f"{RESOLVES}sentinel announce-hostnames yes\n"
CHART = "architecture: replication\nsentinel: {enabled: true, image: {tag: %s}}\n"
OPSTREE = """apiVersion: redis.redis.opstreelabs.in/v1beta2
kind: RedisReplication
metadata: {name: cache}
spec: {clusterSize: 3, sentinel: {size: 3, image: 'opstree/redis-sentinel:v6.2.6', %s}}
"""


def compose(sentinel: dict[str, object]) -> dict[str, str]:
    replica = {"image": "redis:6.2.6", "command": "redis-server --replicaof cache1 6379"}
    services = {"cache1": {"image": "redis:6.2.6"}, "cache2": replica, "cache3": replica}
    sentinels = {f"watch{number}": sentinel for number in (1, 2, 3)}
    return {"compose.yaml": json.dumps({"services": services | sentinels}, indent=1)}


def official(tag: str, options: str, master: str = "cache1", **keys: object) -> dict[str, str]:
    sentinel = {
        "image": f"redis:{tag}",
        "command": "redis-sentinel /etc/sentinel.conf",
        "volumes": ["./sentinel.conf:/etc/sentinel.conf"],
    }
    file = {"sentinel.conf": f"{options}sentinel monitor cache {master} 6379 2\n"}
    return compose(sentinel | keys) | file


def bitnami(*variables: str) -> dict[str, str]:
    environment = ["REDIS_MASTER_HOST=cache1", *variables]
    return compose({"image": "bitnami/redis-sentinel:6.2.6-debian-10", "environment": environment})


def levels(directory: Path, prefix: str) -> list[str]:
    return [each.rule.level for each in sengu.check(directory) if each.rule.name.startswith(prefix)]


@pytest.mark.parametrize(
    ("files", "expected"),
    [
        (official("6.2.6", ANNOUNCES), ["error"]),
        (official("6.2.0-alpine", ANNOUNCES), ["error"]),
        *((official(tag, ANNOUNCES), ["notice"]) for tag in ("6.2.7", "6.2.14", "6.2", "latest")),
        (official("6.2.6", RESOLVES), ["notice"]),
        (official("6.2.6", ANNOUNCES, "192.0.2.11"), []),
        (official("6.2.6", ANNOUNCES, extra_hosts=["cache1:192.0.2.11"]), []),
        (official("6.2.6", ANNOUNCES, extra_hosts={"cache1": "192.0.2.11"}), []),
        (bitnami(), ["notice"]),
        (bitnami("REDIS_SENTINEL_ANNOUNCE_HOSTNAMES=yes"), ["error"]),
        ({"values.yaml": CHART % "6.2.6-debian-10-r1"}, ["error"]),
        ({"values.yaml": CHART % "7.2.4"}, ["notice"]),
        ({"values.yaml": CHART % "6.2.6" + "useHostnames: false"}, []),
        ({"redis.yaml": OPSTREE % "resolveHostnames: 'yes', announceHostnames: 'yes'"}, ["error"]),
        ({"redis.yaml": OPSTREE % ""}, []),
        ({"sentinel.conf": f"{ANNOUNCES}sentinel monitor c db1.example 6379 2"}, []),
        ({"sentinel.conf": f"{ANNOUNCES}sentinel monitor c r-0.r.shop.svc 6379 2"}, ["notice"]),
    ],
)
def test_a_name_may_vanish(tmp_path: Path, files: dict[str, str], expected: list[str]) -> None:
    """If this fails, Sentinels that never fail over pass the check, or sound ones fail it."""
    assert levels(write(tmp_path, files), "hostname-") == expected
    uncertain = " ".join(design_of(tmp_path).provenance.uncertain)
    assert ("[hostname-blocks-failover] [decisive]" in uncertain) == (expected == ["error"])


@pytest.mark.parametrize(
    ("tag", "is_affected"),
    [
        *((tag, True) for tag in ("6.2.6", "6.2.7", "7.0.0", "7.0.5-alpine")),
        *((tag, False) for tag in ("6.2.8", "7.0.6", "7.0.15", "7.0", "latest")),
    ],
)
def test_a_quick_name_server_is_not_enough_in_some_releases(
    tmp_path: Path, tag: str, is_affected: bool
) -> None:
    """If this fails, the advice leaves a Sentinel that can abort a failover for a missing name."""
    findings = sengu.check(write(tmp_path, official(tag, RESOLVES)))
    (finding,) = (each for each in findings if each.rule.name == "hostname-may-vanish")
    assert ("6.2.8, 7.0.6 or later" in finding.breach.instead) == is_affected


def test_the_advice_to_resolve_names_has_a_warning(tmp_path: Path) -> None:
    """If this fails, following one fix would silently create the next weakness."""
    findings = sengu.check(write(tmp_path, official("7.2.4", "")))
    (finding,) = (each for each in findings if each.rule.name == "hostname-not-resolved")
    assert "loses its name" in finding.breach.advice


MONITOR = "sentinel monitor cache 192.0.2.12 6379 2\n"
FOLLOWS = "replicaof 192.0.2.11 6379\n"
OWN_FILE = f"bind 192.0.2.12 127.0.0.1\n{FOLLOWS}"
SAVED = "sentinel known-replica cache 192.0.2.11 6379\n"


@pytest.mark.parametrize(
    ("files", "expected"),
    [
        ({"redis.conf": OWN_FILE}, ["error"]),
        ({"redis.conf": OWN_FILE.replace("replicaof", "SLAVEOF")}, ["error"]),
        ({"redis.conf": OWN_FILE, "sentinel.conf": MONITOR + SAVED}, ["warning"]),
        ({"n2/etc/redis.conf": FOLLOWS, "hosts": "192.0.2.11 n1\n192.0.2.12 n2\n"}, ["error"]),
        (official("7.2.4", RESOLVES, "cache2"), ["error"]),
        ({"redis.conf": FOLLOWS}, []),
        ({"redis.conf": f"{OWN_FILE}port 6380\n"}, []),
        ({"redis.conf": f"{OWN_FILE}replicaof no one\n"}, []),
        ({"redis.conf": OWN_FILE.replace(".11", ".12")}, []),
        ({"redis.conf": OWN_FILE.replace("192.0.2.11", "${MASTER}")}, []),
        ({"redis.conf": OWN_FILE.replace(".12", ".13")}, []),
    ],
)
def test_the_master_may_be_a_replica(
    tmp_path: Path, files: dict[str, str], expected: list[str]
) -> None:
    """If this fails, the Sentinels silently override replicaof, or a shared file is blamed."""
    write(tmp_path, {"sentinel.conf": MONITOR} | files)
    assert levels(tmp_path, "sentinel-monitors-replica") == expected
    uncertain = " ".join(design_of(tmp_path).provenance.uncertain)
    assert ("is the master, despite" in uncertain) == (expected == ["warning"])
    assert ("[sentinel-monitors-replica] [decisive]" in uncertain) == (expected == ["error"])
