"""A takeover leaves the source one replica, so it cannot get two acknowledgements."""

import pytest

import sengu
from sengu.experiments.api.configs import check_design

DESIGN = """hosts: [db1, db2, db3, db4, ops]
mysql:
  db:
    source: db1
    replicas: [db2, db3, db4]
    rpl-semi-sync-replica-enabled: yes
    rpl-semi-sync-source-enabled: %s
    rpl-semi-sync-source-wait-for-replica-count: %d
    rpl-semi-sync-source-wait-no-replica: %s
orchestrator: {db: {hosts: [ops]}}
applications: {web: {instances: [ops]}}
"""


@pytest.mark.parametrize(
    ("enabled", "count", "keeps_waiting", "blocks"),
    [
        ("source", 2, "yes", True),
        ("yes", 3, "yes", True),
        ("yes", 1, "yes", False),
        ("yes", 2, "no", False),
        ("no", 2, "yes", False),
    ],
)
def test_the_warning(enabled: str, count: int, keeps_waiting: str, blocks: bool) -> None:
    """If this fails, a takeover that stops all writes is shown as 3 s, without a warning."""
    findings = check_design(sengu.parse_design(DESIGN % (enabled, count, keeps_waiting)))
    assert ("takeover-blocks-writes" in {finding.rule.name for finding in findings}) == blocks
