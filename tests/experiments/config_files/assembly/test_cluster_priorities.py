"""Redis Cluster ignores ``replica-priority``: `check` says so, and a draft does not copy it."""

from pathlib import Path

import pytest

import sengu
from tests.support.config_rule_cases import nodes
from tests.support.deployments import rules, write

HOSTS = ("192.0.2.1", "192.0.2.2", "192.0.2.3")


@pytest.mark.parametrize(
    ("master", "replica", "is_noticed"),
    [
        ("replica-priority 100", "replica-priority 0", True),
        ("slave-priority 0", "slave-priority 0", True),
        ("", "replica-priority 80", True),
        ("replica-priority 80", "replica-priority 80", False),
        ("", "replica-priority 100", False),
        ("", "replica-priority 0\ncluster-replica-no-failover yes", False),
    ],
)
def test_priorities(master: str, replica: str, is_noticed: bool, tmp_path: Path) -> None:
    """If this fails, a team would rely on priorities to keep its masters at one site."""
    files = {"nodes.txt": nodes(*((host, f"{host}0") for host in HOSTS))}
    for host in HOSTS:
        files[f"{host}/redis.conf"] = f"cluster-enabled yes\nappendonly yes\n{master}\n"
        files[f"{host}0/redis.conf"] = f"cluster-enabled yes\nappendonly yes\n{replica}\n"
    write(tmp_path, files)

    assert ("cluster-ignores-priority" in rules(tmp_path)) == is_noticed
    assert "replica-priority:" not in sengu.draft(tmp_path)
