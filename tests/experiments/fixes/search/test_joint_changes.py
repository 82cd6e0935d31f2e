"""A fatal loss gets steps even if no single change helps, or if the cure needs a safeguard."""

import pytest

import sengu
from sengu.experiments.commands.faults.answer import analyse_design
from sengu.experiments.fixes.advice import plan_changes

UNANIMOUS = """
hosts: {a: east, b: west, c: north}
redis: {shop: [a, b, c]}
sentinel: {shop: {processes: [a, b, c], quorum: 3}}
applications: {web: {instances: [a, b], stores: [shop]}}
"""
PROXY_WITH_MAJORITY = """
hosts: {pg1: main, pg2: annex, w: main, lb: main, app1: main, app2: annex}
postgresql: {db: [pg1, pg2]}
patroni: {db: {postgresql: {use-pg-rewind: yes}}}
etcd: [pg1, pg2, w]
haproxy: {front: {hosts: [lb], listen: {db: {of: db, on-marked-down: shutdown-sessions}}}}
applications: {web: {instances: [app1, app2], stores: [db]}}
"""


@pytest.mark.slow
@pytest.mark.usefixtures("few_trials")
@pytest.mark.parametrize(
    ("design", "target", "changes"),
    [
        (UNANIMOUS, "a", ["Sentinels of shop to 2", "Set min-replicas-to-write"]),
        (PROXY_WITH_MAJORITY, "main", ["Put w at a third site", "Run HAProxy on each host"]),
    ],
    ids=["a safeguard", "two causes"],
)
def test_a_fatal_loss_gets_its_whole_cure(design: str, target: str, changes: list[str]) -> None:
    """If this fails, users get no step for a common mistake, or only half of its cure."""
    loss = {"fault": "down", "on": [target], "mtbf": "2y", "mttr": "30min"}
    profile = sengu.profile({"faults": {"loss": loss}}).spec
    faults = analyse_design(sengu.design(design), workers=1, profile=profile)
    plan = plan_changes(
        faults._evaluator, faults._analysis.findings, faults._year, with_details=False
    )

    text = " ".join(step.remedy.change.text for step in plan.steps)
    assert all(change in text for change in changes), text
