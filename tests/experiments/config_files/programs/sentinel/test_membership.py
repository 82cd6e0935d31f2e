"""Whether a Redis server is certainly, possibly or not a member of the monitored group."""

import json
from pathlib import Path

import pytest

from sengu.experiments.api.configs import read_deployment
from tests.support.deployments import write

Files = dict[str, str]

MONITOR = "sentinel monitor shop 10.0.0.5 6379 2\n"
SENTINEL = {"watch/sentinel.conf": MONITOR}
PLAIN = "appendonly yes\n"
FOLLOWS = f"{PLAIN}replicaof 10.0.0.5 6379\n"
FOLLOWS_OTHER = f"{PLAIN}replicaof 10.9.9.9 6379\n"
KNOWS_REPLICA = {"watch/sentinel.conf": f"{MONITOR}sentinel known-replica shop 10.0.0.6 6379\n"}
TWO_MASTERS = {"watch/sentinel.conf": f"{MONITOR}sentinel monitor cart 10.0.1.5 6379 2\n"}


def servers(**texts: str) -> Files:
    return {f"{name}/redis.conf": text for name, text in texts.items()}


def containers(**flags: str) -> Files:
    services: dict[str, object] = {
        name: {"image": "redis:7.2", "command": f"redis-server --appendonly yes {words}"}
        for name, words in flags.items()
    }
    services["watch"] = {
        "image": "redis:7.2",
        "command": "redis-sentinel /etc/sentinel.conf",
        "volumes": ["./sentinel.conf:/etc/sentinel.conf"],
        "deploy": {"replicas": 3},
    }
    return {"compose.yaml": json.dumps({"services": services}, indent=1), "sentinel.conf": MONITOR}


CASES: dict[str, tuple[Files, str, str]] = {
    "binds the address": (SENTINEL | servers(a=f"{PLAIN}bind 10.0.0.5", b=PLAIN), "a", "b"),
    "announces it": (SENTINEL | servers(a="replica-announce-ip 10.0.0.5", b=PLAIN), "a", "b"),
    "binds another": (SENTINEL | servers(a=f"{PLAIN}bind 10.9.9.9", b=FOLLOWS), "b", ""),
    "the only file": (SENTINEL | servers(a=PLAIN), "a", ""),
    "the only file, another port": (SENTINEL | servers(a=f"{PLAIN}port 7000"), "", "a"),
    "a lone container": (containers(cache=""), "", "cache"),
    "a lone container, named master": (containers(master=""), "master", ""),
    "a container with a replica": (
        containers(cache="", copy="--replicaof cache 6379"),
        "cache copy",
        "",
    ),
    "the only one without a master": (SENTINEL | servers(a=PLAIN, b=FOLLOWS), "b", "a"),
    "numbered like its replica": (SENTINEL | servers(r1=PLAIN, r2=FOLLOWS), "r1 r2", ""),
    "beside a Sentinel": (SENTINEL | servers(watch=PLAIN, b=FOLLOWS), "b watch", ""),
    "two copies": (SENTINEL | servers(a=f"{PLAIN}dir /a", b=f"{PLAIN}dir /b"), "a b", ""),
    "two that differ": (SENTINEL | servers(a=PLAIN, b="appendonly no"), "", "a b"),
    "a known replica": (KNOWS_REPLICA | servers(a=f"{FOLLOWS_OTHER}bind 10.0.0.6"), "a", ""),
    "follows another address": (SENTINEL | servers(a=FOLLOWS_OTHER), "", "a"),
    "follows a name": (SENTINEL | servers(a=f"{PLAIN}replicaof db1 6379"), "a", ""),
    "one file, two masters": (TWO_MASTERS | servers(a=PLAIN), "a", ""),
    "two files, two masters": (TWO_MASTERS | servers(a=PLAIN, b=PLAIN), "", "a b"),
    "the other master": (TWO_MASTERS | servers(a=f"{PLAIN}bind 10.0.1.5", b=FOLLOWS), "b", ""),
}
"""The files, and the servers that certainly and that possibly belong to ``shop``."""


@pytest.mark.parametrize("case", CASES)
def test_a_member_is_certain_only_with_evidence(case: str, tmp_path: Path) -> None:
    """An unrelated server would get an error, or a real member only a warning."""
    files, *expected = CASES[case]
    members = read_deployment([write(tmp_path, files)]).redis_membership.monitored["shop"]

    names = (
        sorted(file.hosts[0] if file.hosts else Path(file.name).parent.name for file in group)
        for group in members
    )
    assert [" ".join(group) for group in names] == expected
