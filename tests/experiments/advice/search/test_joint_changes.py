"""A fatal loss gets steps even if no single change helps, or if the cure needs a safeguard."""

import pytest

import sengu
from sengu.experiments.advice.advise import plan_changes
from sengu.experiments.commands.faults.answer import analyse_design
from sengu.experiments.estimate.decisions.priorities import NO_PRIORITIES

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
NO_RECOVERY = """
hosts: {a: east, b: west, c: north, w1: west, w2: north}
mysql:
  db:
    {version: "8.0", source: a, replicas: [b, c], gtid-mode: yes, read-only: yes,
     replica-net-timeout: 4s, rpl-semi-sync-master-enabled: source,
     rpl-semi-sync-slave-enabled: yes, rpl-semi-sync-master-timeout: infinite}
orchestrator:
  db: {hosts: [a, b, c], recover-non-writeable-master: yes, recover-master-cluster-filters: no}
proxysql: {db: [w1, w2]}
applications:
  web:
    instances: [w1, w2]
    stores: {db: {resolver: proxysql, connect-timeout: 3s, read-timeout: 10s}}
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


@pytest.mark.slow
def test_automatic_failover_is_advised_with_its_companions() -> None:
    """If this fails, the standard fix is rejected because it is harmful without fencing."""
    profile = sengu.profile("evidence-2026").spec
    faults = analyse_design(sengu.design(NO_RECOVERY), workers=1, profile=profile)
    plan = plan_changes(
        faults._evaluator, faults._analysis.findings, faults._year, with_details=False
    )

    main = " ".join(plan.steps[number - 1].remedy.change.text for number in plan.main_steps)
    assert "Enable automatic failover of db in Orchestrator" in main
    assert "Fence the old master" in main
    assert not plan.residual.errors
    assert (
        NO_PRIORITIES.weigh_year(plan.effect.after)
        < NO_PRIORITIES.weigh_year(plan.effect.before) / 2
    )
