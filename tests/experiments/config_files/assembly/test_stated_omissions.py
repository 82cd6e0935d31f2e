"""A guessed client path, an omitted operator and a missing volume are stated."""

from pathlib import Path

import pytest

import sengu
from tests.support.deployments import design_of, write

OPSTREE = "apiVersion: redis.redis.opstreelabs.in/v1beta2\nkind: %s\nspec: {%s}\n"
SPOTAHOME = "apiVersion: databases.spotahome.com/v1\nkind: RedisFailover\nspec: {redis: {%s}}\n"
STORAGE = "clusterSize: 3, storage: {volumeClaimTemplate: {spec: {accessModes: [ReadWriteOnce]}}}"
DISABLED = "persistence: {enabled: false}"
WORKLOAD = """apiVersion: apps/v1
kind: StatefulSet
metadata: {name: redis}
spec:
  replicas: 3
  template:
    spec:
      containers: [{name: redis, image: redis, args: [--replicaof, redis-0, '6379']}]
      volumes: [{name: scratch, emptyDir: {}}]
"""
MYSQL = {
    **{f"db{n}/my.cnf": f"[mysqld]\nreport_host=db{n}\ngtid_mode=ON\n" for n in (1, 2)},
    "orchestrator.conf.json": '{"RecoverMasterClusterFilters": ["*"]}',
}


@pytest.mark.parametrize(
    ("text", "has_operator", "is_volatile"),
    [
        (OPSTREE % ("RedisReplication", "clusterSize: 3"), True, True),
        (OPSTREE % ("RedisReplication", STORAGE), True, False),
        (OPSTREE % ("RedisCluster", STORAGE), True, True),
        (OPSTREE % ("RedisCluster", f"{STORAGE}, persistenceEnabled: true"), True, False),
        (SPOTAHOME % "replicas: 3", True, True),
        (SPOTAHOME % "storage: {persistentVolumeClaim: {metadata: {name: a}}}", True, False),
        (f"cluster: {{nodes: 6}}\n{DISABLED}", False, True),
        (f"cluster: {{nodes: 6}}\nredis: {{{DISABLED}}}", False, False),
        (f"architecture: replication\nreplica: {{{DISABLED}}}", False, True),
        (WORKLOAD, False, True),
        (f"{WORKLOAD}  volumeClaimTemplates: [{{metadata: {{name: data}}}}]", False, False),
    ],
)
def test_what_pods_omit_is_stated(
    tmp_path: Path, text: str, has_operator: bool, is_volatile: bool
) -> None:
    """If this fails, the simulation keeps data that real pods lose, and nothing says so."""
    write(tmp_path, {"values.yaml": text})
    for notes in (sengu.check(tmp_path).remarks(), design_of(tmp_path).provenance.not_simulated):
        stated = " ".join(notes)
        assert ("the operator" in stated) == has_operator
        assert ("without its data" in stated) == is_volatile


@pytest.mark.parametrize(
    ("client", "is_guess"),
    [
        ({}, True),
        ({"app.env": "REDIS_URL=redis://cache:6379/0"}, True),
        ({"app.env": "READ_REPLICA_URL=mysql://db2/shop"}, True),
        ({"app.env": "DATABASE_URL=mysql://db1/shop"}, False),
    ],
)
def test_a_guessed_path_is_stated(tmp_path: Path, client: dict[str, str], is_guess: bool) -> None:
    """If this fails, simulated clients follow a failover by a path that nobody configured."""
    checked = sengu.check(write(tmp_path, MYSQL | client)).json()["read_as"]["guessed"]
    for guesses in (checked, design_of(tmp_path).provenance.guessed):
        assert ("clients try each server of mysql" in " ".join(guesses)) == is_guess
