"""Images, scripts and units that set a role at each start in less obvious ways."""

import json
from pathlib import Path

import pytest

from tests.support.deployments import design_of, rules, write

RULE = "restart-forgets-failover"
COMPOSE = r"""services:
  r1: {image: "redis:7.2", command: redis-server /data/redis.conf}
  r2: %s
  s1:
    image: redis:7.2
    deploy: {replicas: 3}
    command: >
      sh -c "Q=3 && echo 'sentinel resolve-hostnames yes' > /data/s.conf
      && echo 'sentinel monitor shop r1 6379 '\$$Q >> /data/s.conf && redis-sentinel /data/s.conf"
"""
QUERY = "redis-cli -h r1 info | grep -q role:master"
START = "redis-server --replicaof r1 6379"


def script(text: str) -> dict[str, object]:
    return {"image": "redis:7.2", "command": ["sh", "-c", text]}


@pytest.mark.parametrize(
    ("replica", "forgets"),
    [
        ({"image": "redis/redis-stack", "environment": ["REDIS_ARGS=--replicaof r1 6379"]}, True),
        (
            {
                "image": "bitnami/valkey:8.0",
                "environment": ["VALKEY_REPLICATION_MODE=replica", "VALKEY_PRIMARY_HOST=r1"],
            },
            True,
        ),
        (script(f"until {QUERY}; do sleep 1; done; exec {START}"), True),
        (script(f"if {QUERY}; then {START}; else redis-server; fi"), False),
        (script(f"M=r3; if {QUERY}; then M=r1; fi; redis-server --replicaof $$M 6379"), False),
        (script(f"{START} & {QUERY} || redis-cli replicaof no one"), False),
    ],
)
def test_a_fixed_role(tmp_path: Path, replica: dict[str, object], forgets: bool) -> None:
    """If this fails, a replica that undoes its promotion is missed, or one that asks is blamed."""
    write(tmp_path, {"compose.yaml": COMPOSE % json.dumps(replica)})
    assert (RULE in rules(tmp_path)) == forgets


def test_compose_removes_the_backslash_before_a_dollar(tmp_path: Path) -> None:
    """If this fails, a quorum that the command sets is replaced by a guess."""
    write(tmp_path, {"compose.yaml": COMPOSE % json.dumps(script(START))})
    assert design_of(tmp_path).sentinel["shop"].quorum == 3


@pytest.mark.parametrize("value", ["yes", "no"])
def test_a_dynamic_user_cannot_write_to_etc(tmp_path: Path, value: str) -> None:
    """If this fails, the ``ProtectSystem=strict`` that ``DynamicUser=`` implies is missed."""
    start = "ExecStart=/usr/bin/redis-server /etc/redis/redis.conf"
    files = {
        "redis-server.service": f"[Service]\n{start}\nDynamicUser={value}\n",
        "redis.conf": "replicaof 192.0.2.11 6379\n",
        "sentinel.conf": "sentinel monitor shop 192.0.2.11 6379 2\n",
    }
    assert (RULE in rules(write(tmp_path, files))) == (value == "yes")
