"""The settings that a Redis operator, chart or image implies are part of the draft."""

from pathlib import Path

import pytest

import sengu
from tests.support.deployments import design_of, rules, write

STORAGE = "storage: {volumeClaimTemplate: {spec: {accessModes: [ReadWriteOnce]}}}"
EXTRA = "redisConfig: {additionalRedisConfig: extra}"
CONFIG_MAP = """apiVersion: v1
kind: ConfigMap
metadata: {name: extra}
data:
  redis-additional.conf: |
    appendonly no
"""


def opstree(kind: str, *lines: str) -> dict[str, str]:
    head = f"apiVersion: redis.redis.opstreelabs.in/v1beta2\nkind: {kind}\n"
    head += "metadata: {name: cache}\nspec:"
    return {"redis.yaml": "\n  ".join((head, "clusterSize: 3", *lines))}


@pytest.mark.parametrize(
    ("files", "appendonly"),
    [
        (opstree("RedisReplication"), False),
        (opstree("RedisReplication", STORAGE), True),
        (opstree("RedisReplication", "storage: {keepAfterDelete: true}"), False),
        (
            opstree("RedisReplication", STORAGE, "redisConfig: {dynamicConfig: [appendonly no]}"),
            False,
        ),
        (
            opstree(
                "RedisReplication", STORAGE, "env: [{name: PERSISTENCE_ENABLED, value: 'false'}]"
            ),
            False,
        ),
        (opstree("RedisReplication", STORAGE, EXTRA) | {"extra.yaml": CONFIG_MAP}, False),
        (opstree("RedisCluster", STORAGE), False),
        (opstree("RedisCluster", STORAGE, "persistenceEnabled: true"), True),
        ({"values.yaml": "cluster:\n  nodes: 6\n"}, True),
        ({"values.yaml": "cluster:\n  nodes: 6\nredis: {useAOFPersistence: 'no'}\n"}, False),
    ],
)
def test_persistence_follows_the_image(
    tmp_path: Path, files: dict[str, str], appendonly: bool
) -> None:
    """If this fails, a restart loses writes that are on disk, or keeps those that are not."""
    design = design_of(write(tmp_path, files))
    (store,) = (*design.redis.values(), *design.redis_cluster.values())
    assert store.appendonly == appendonly
    assert "servers-differ" not in rules(tmp_path)


def test_an_opstree_cluster_has_the_timers_of_its_image(tmp_path: Path) -> None:
    """If this fails, a failover takes three times too long, and stops every shard."""
    text = sengu.draft(write(tmp_path, opstree("RedisCluster")))
    assert "cluster-node-timeout: 5s" in text
    assert "cluster-require-full-coverage: no" in text


def test_a_missing_config_map_is_reported(tmp_path: Path) -> None:
    """If this fails, the image's settings silently replace the user's."""
    design = design_of(write(tmp_path, opstree("RedisReplication", STORAGE, EXTRA)))
    assert "additionalRedisConfig" in " ".join(design.provenance.not_simulated)
