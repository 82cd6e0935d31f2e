"""Compose's restart policies: without one, Docker leaves a crashed container stopped."""

from pathlib import Path

import pytest

import sengu
from sengu.experiments.api.configs import read_deployment
from sengu.experiments.config_files.assembly.instructions import list_steps
from tests.support.deployments import design_of, rules, write

SENTINEL = "sentinel monitor kv 192.0.2.11 6379 2\nsentinel down-after-milliseconds kv 5000\n"


def project(folder: Path, policy: str = "", flags: str = "") -> Path:
    """Write three Redis servers with this policy, and three Sentinels that always restart."""
    compose = f"""\
x-redis: &redis
  image: redis:7.0.15
  {policy}
x-replica: &replica
  <<: *redis
  command: redis-server --replicaof 192.0.2.11 6379 {flags}
x-sentinel: &sentinel
  image: redis:7.0.15
  restart: always
  command: sh -c "cp /seed.conf /data/s.conf && redis-sentinel /data/s.conf"
  volumes: ["./sentinel.conf:/seed.conf:ro"]
services:
  a:
    <<: *redis
    command: redis-server {flags}
    networks: {{back: {{ipv4_address: 192.0.2.11}}}}
  b: *replica
  c: *replica
  s1: *sentinel
  s2: *sentinel
  s3: *sentinel
"""
    return write(folder, {"compose.yaml": compose, "sentinel.conf": SENTINEL})


@pytest.mark.parametrize(
    ("policy", "delay_s"),
    [
        ("", None),
        ('restart: "no"', None),
        ("restart: no", None),
        ("restart: always", 0.1),
        ("restart: unless-stopped", 0.1),
        ("restart: on-failure:5", 0.1),
        ("restart: ${POLICY:-no}", None),
        ("deploy: {resources: {limits: {memory: 1g}}}", None),
        ("deploy: {restart_policy: {condition: none}}", None),
        ("restart: always\n  deploy: {restart_policy: {condition: none}}", None),
        ("deploy: {restart_policy: {condition: on-failure, delay: 5s}}", 5),
        ("deploy: {restart_policy: {max_attempts: 3}}", 0.1),
        ("deploy: {placement: {max_replicas_per_node: 1}}", 0.1),
    ],
)
def test_each_program_has_the_policy_of_its_services(policy, delay_s, tmp_path: Path) -> None:
    """If this fails, a master that stays stopped would return after 100 ms with old data."""
    design = design_of(project(tmp_path, policy))
    restart = design.redis["kv"].restart

    assert (restart and restart.mean_s) == delay_s
    assert design.sentinel["kv"].restart.mean_s == 0.1


def test_a_supervisor_in_the_container_restarts_the_server(tmp_path: Path) -> None:
    """If this fails, mysqld_safe would seem to leave a crashed server down."""
    services = "".join(
        f"  db{number}: {{image: 'mysql:8.0', command: mysqld_safe --server-id={number} "
        "--log-bin --gtid-mode=ON}\n"
        for number in (1, 2)
    )
    (group,) = design_of(write(tmp_path, {"compose.yaml": f"services:\n{services}"})).mysql.values()
    assert group.restart is not None


def test_a_crash_without_a_policy_is_a_failover(tmp_path: Path) -> None:
    """If this fails, a crash would lose the writes since the master's last snapshot."""
    design = sengu.parse_design(sengu.draft(project(tmp_path)))
    trial = sengu.inject(design, "kill redis@a at 10min").frame.iloc[0]

    assert 5 < trial["total_downtime_s"] < 10
    assert trial["writes_lost"] < 2


@pytest.mark.parametrize(("policy", "is_error"), [("", False), ("restart: always", True)])
def test_only_a_restarted_master_empties_its_replicas(policy, is_error, tmp_path: Path) -> None:
    """If this fails, `check` would report a loss that the draft does not have, or miss one."""
    folder = project(tmp_path, policy, flags='--save ""')
    assert ("restart-loses-everything" in rules(folder)) == is_error


def test_the_step_for_a_supervisor_is_a_restart_policy(tmp_path: Path) -> None:
    """If this fails, users of Compose would be told to edit a systemd unit."""
    before = sengu.parse_design(sengu.draft(project(tmp_path)))
    after = before.set("redis.kv.restart", "100ms")
    steps = list_steps(before.spec, after.spec, read_deployment([tmp_path]))

    assert [step.lines for step in steps if step.lines] == [("restart: unless-stopped",)]
