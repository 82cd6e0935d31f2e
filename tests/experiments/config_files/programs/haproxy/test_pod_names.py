"""Pods in HAProxy's file: their addresses change, and their names include a chart's release."""

from collections.abc import Iterable
from pathlib import Path

import pytest

from tests.support.deployments import design_of, rules, write

BITNAMI = "architecture: replication\nreplica: {replicaCount: 3}\nsentinel: {enabled: true}\n"
REDIS_HA = (
    "replicas: 3\nhardAntiAffinity: true\nredis: {masterGroupName: kv}\nsentinel: {quorum: 2}\n"
)
STATEFUL_SET = """\
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: redis}
spec:
  replicas: 3
  template:
    metadata: {labels: {app: redis}}
    spec:
      containers: [{name: redis, image: "redis:7.0"}]
"""
SERVICE = """\
---
apiVersion: v1
kind: Service
metadata: {{name: {name}-{number}}}
spec:
  clusterIP: {address}
  selector: {{statefulset.kubernetes.io/pod-name: redis-{number}}}
"""


def proxy(name: str, options: str = "", ordinals: Iterable[int] = range(3)) -> str:
    """Return a file with a server for each ordinal, which replaces the N in ``name``."""
    lines = ["listen writes", "bind :6379", "mode tcp", "option tcp-check"]
    lines += [r"tcp-check send info\ replication\r\n", "tcp-check expect string role:master"]
    for number in ordinals:
        lines.append(f"server r{number} {name.replace('N', str(number))}:6379 check {options}")
    return "\n  ".join(lines) + "\n"


def services(name: str, address: str) -> str:
    texts = (SERVICE.format(name=name, number=number, address=address) for number in range(3))
    return STATEFUL_SET + "".join(texts)


@pytest.mark.parametrize(
    ("other", "name", "changes"),
    [
        ("", "redis-N.redis.shop.svc.cluster.local", True),
        ("", "redis-N.redis.shop.svc", True),
        ("", "redis-N.shop.svc.cluster.local", False),
        ("", "redis-N.redis.example", False),
        (BITNAMI, "redis-node-N.redis-headless.shop.svc.cluster.local", True),
        (BITNAMI, "shop-redis-node-N.shop-redis-headless", True),
        (BITNAMI, "redis-node-N.example.com", False),
        (REDIS_HA, "shop-redis-ha-server-N.shop-redis-ha.shop.svc", True),
        (REDIS_HA, "shop-redis-ha-announce-N.shop.svc.cluster.local", False),
        (STATEFUL_SET, "redis-N.redis", True),
        (services("direct", "192.0.2.1"), "direct-N.shop.svc", False),
        (services("redis", "192.0.2.1"), "redis-N.shop.svc", False),
        (services("direct", "None"), "direct-N", True),
    ],
    ids=lambda value: value if isinstance(value, str) and "\n" not in value else "",
)
def test_only_a_pods_own_address_needs_resolvers(other, name, changes, tmp_path: Path) -> None:
    """If this fails, a rolling update would leave HAProxy without servers, and `check` silent."""
    file = "redis.yaml" if other.startswith("apiVersion") else "values.yaml"
    write(tmp_path, {"haproxy.cfg": proxy(name)} | ({file: other} if other else {}))
    assert ("name-resolved-once" in rules(tmp_path)) == changes

    write(tmp_path, {"haproxy.cfg": proxy(name, "resolvers cluster")})
    assert "name-resolved-once" not in rules(tmp_path)


@pytest.mark.parametrize(
    ("values", "name", "ordinals", "pod"),
    [
        (BITNAMI, "redis-node-N.redis-headless", (0, 1, 2), "redis-node"),
        (BITNAMI, "shop-redis-node-N.shop-redis-headless.shop.svc", (0, 1, 2), "shop-redis-node"),
        (BITNAMI, "shop-redis-node-N.shop-redis-headless", (2, 1, 0), "shop-redis-node"),
        (BITNAMI, "shop-redis-node-N.shop-redis-headless", (0, 2), "shop-redis-node"),
        (BITNAMI, "redis-prod-node-N.redis-prod-headless", (0, 1, 2), "redis-prod-node"),
        (REDIS_HA, "shop-redis-ha-announce-N", (1, 2, 0), "shop-redis-ha-server"),
        (REDIS_HA, "redis-ha-announce-N.shop.svc", (0, 1, 2), "redis-ha-server"),
    ],
    ids=lambda value: value if isinstance(value, str) and "\n" not in value else "",
)
def test_a_charts_pods_are_matched_by_ordinal(values, name, ordinals, pod, tmp_path: Path) -> None:
    """If this fails, a pod would be drafted twice, and HAProxy would seem to lack the master."""
    files = {"values.yaml": values, "haproxy.cfg": proxy(name, "resolvers cluster", ordinals)}
    design = design_of(write(tmp_path, files))
    (group,) = design.redis.values()

    assert group.master == f"{pod}-0"
    assert sorted(group.replicas) == [f"{pod}-1", f"{pod}-2"]
    assert not [guess for guess in design.provenance.guessed if f" is {pod}" in guess]
