"""With ``--candidates``, mysqlfailover exits at the second failover."""

from pathlib import Path

import pytest

import sengu
from tests.support.deployments import rules, write
from tests.support.short_trials import run_faults

RULE = "candidates-stop-monitor"
DESIGN = """
hosts: [db1, db2, db3, ops, web]
mysql: {shop: [db1, db2, db3]}
mysqlfailover: {monitor: {host: ops, daemon: yes, restart: null, %s}}
applications: {web: [web]}
"""


@pytest.mark.parametrize(
    ("options", "exits"),
    [
        ("candidates: [db2, db3]", True),
        ("candidates: [db2], failover-mode: elect", True),
        ("slaves: [db2, db3]", False),
    ],
)
def test_check_warns_of_the_designs_whose_monitor_exits(
    options: str, exits: bool, tmp_path: Path
) -> None:
    """`check` would call a design sound that survives only one failover."""
    text = DESIGN % options
    trial = run_faults(text, "down db1 at 60s", "down db2 at 40min", until_s=70 * 60)
    events = {record.event for record in trial.world.trace.records}
    findings = sengu.check(write(tmp_path, {"design.yaml": text}) / "design.yaml")

    assert ("candidate-unreachable" in events) == exits
    assert (RULE in str(findings)) == exits


def test_a_monitor_that_never_fails_over_uses_no_candidate(tmp_path: Path) -> None:
    """The warning would be false."""
    command = "mysqlfailover --master=root@db1 --slaves=root@db2 --candidates=root@db2"
    assert RULE not in rules(write(tmp_path, {"monitor.sh": f"{command} --failover-mode=fail"}))
