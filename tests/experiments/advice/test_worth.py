"""A fix must earn its place, a sound design is called sound, and a sentence names its own fault."""

import pytest

from sengu.experiments.advice.plan import AdvicePlan
from sengu.experiments.api.designs import Design, Profile, parse_design
from sengu.experiments.assessment.differences.cost_wording import describe_cost
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.screening import screen_change
from sengu.experiments.assessment.differences.variants import BASELINE, Scenario
from sengu.experiments.assessment.verdict.verdict import design_verdict
from sengu.experiments.text.advice.report import format_changes
from sengu.experiments.text.outcomes.findings_text import format_findings
from sengu.models.base.stores.cause import Cause
from sengu.models.base.system import ProposedChange
from tests.support.single_faults import modes_of, rank_weaknesses, survey

pytestmark = pytest.mark.usefixtures("few_trials")

PATRONI = parse_design("""
hosts: {pg1: a, pg2: b, pg3: c, app: a}
postgresql: {db: [pg1, pg2, pg3]}
patroni: {db: {synchronous-mode: yes, version: "3.0", postgresql: {use-pg-rewind: yes}}}
etcd: [pg1, pg2, pg3]
applications: {web: {instances: [app], stores: [db]}}
""")
SENTINEL = parse_design("""
hosts: {a: east, b: west, c: north}
redis: {shop: {master: a, replicas: [b, c], appendonly: yes, min-replicas-to-write: 1}}
sentinel: {shop: {processes: [a, b, c], down-after-milliseconds: 5s}}
applications: {web: {instances: [a, b, c], stores: [shop]}}
""")
MYSQL = parse_design("""
hosts: [db1, db2, mon]
mysql: {db: {master: db1, slaves: [db2], read-only: replicas}}
address: {vip: {hosts: [db1, db2]}}
mysqlfailover:
  monitor: {host: mon, interval: 5s, exec-after: [make-new-master-writable, move-address]}
applications: {web: {instances: [mon], stores: {db: {resolver: address, lookup: vip}}}}
""")
EVIDENCE = Profile.of("evidence-2026").spec


def test_a_cost_that_depends_on_timing_is_found():
    """Starting read-only would seem free, although a master that restarts quickly stays so."""
    change = ProposedChange("Start read-only", ("mysql.db.read-only=yes",))
    evaluator = FixEvaluator(MYSQL, map, survey(MYSQL, "down db2", trials=8))
    costs = {cost.fault: cost for cost in screen_change(evaluator.trials, change)}
    assert costs["quick-restart mysql@db1"].is_serious
    assert describe_cost(costs["quick-restart mysql@db1"]).endswith(" of 8 trials")


def test_the_read_only_start_makes_a_clean_restart_fatal():
    """The costs would suggest that only some restarts need an operator, but all clean ones do."""
    change = ProposedChange("Start read-only", ("mysql.db.read-only=yes",))
    evaluator = FixEvaluator(MYSQL, map, survey(MYSQL, "down db2", trials=8))
    cost, *_ = (cost for cost in screen_change(evaluator.trials, change) if "restart" in cost.fault)

    assert cost.is_serious
    assert cost.mode.orders == ("down mysql@db1 at 60s for 5s",)
    assert (
        describe_cost(cost)
        == "when mysql on db1 is restarted cleanly, nobody can write until an operator acts"
    )


def test_a_sound_design_is_called_sound():
    """A good design would get a list of findings that nothing can fix."""
    outcomes = survey(SENTINEL, "down a", "down b", "cut east-west", "cut east-north")
    (finding,) = rank_weaknesses(SENTINEL.spec, EVIDENCE, outcomes)
    verdict = design_verdict(SENTINEL.spec, outcomes, [finding])
    assert verdict.text.startswith("The design is sound: it survives the loss of any host or site")
    assert "only one side of a partition" in " ".join(" ".join(format_findings([finding])).split())
    assert [*format_changes(AdvicePlan(findings=[finding]))] == []


@pytest.mark.parametrize(
    ("setting", "fault", "profile"),
    [
        ("redis.shop.min-replicas-to-write=0", "isolate a", "evidence-2026"),
        ("sentinel.shop.down-after-milliseconds=90s", "down a", "evidence-2026"),
        ("sentinel.shop.quorum=3", "down a", "evidence-2026"),
        ("sentinel.shop.quorum=2", "cut east-west", "two-regions"),
    ],
)
def test_a_flaw_is_not_called_inherent(setting, fault, profile):
    """A split brain, a slow or missing failover, or a frequent partition would pass as sound."""
    design = Design.of(SENTINEL, [setting])
    outcomes = survey(design, fault)
    findings = rank_weaknesses(design.spec, Profile.of(profile).spec, outcomes)
    assert "sound" not in design_verdict(design.spec, outcomes, findings).text


def test_a_change_to_one_store_replays_only_its_faults():
    """The cost of a fix would grow with the number of data stores."""
    design = parse_design("""
hosts: [a, b, c, d, app]
redis: {one: [a, b], two: [c, d]}
sentinel: {one: [a, b, app], two: {processes: {t1: c, t2: d, t3: app}}}
applications: {web: {instances: [app], stores: [one, two]}}
""")
    evaluator, (one, two) = FixEvaluator(design, map), modes_of(design, "down a", "down c")
    before = evaluator.trials.replay(BASELINE, [one, two])
    after = evaluator.trials.replay(
        Scenario(("sentinel.one.down-after-milliseconds=5s",)), [one, two]
    )
    assert after[two].trials[0] is before[two].trials[0]
    assert after[one].down_worst_s < before[one].down_worst_s / 2


def test_a_cause_is_compared_and_renamed_as_data():
    """A host called like a word of the sentence would change the cause, or its group."""
    gap = Cause("nothing stops the old master", key="no-fencing").suspecting("min_replicas")
    cause = Cause(
        "Sentinel promotes {} while {} hang, and {}", ("old", ("a", "b"), gap), key="hung-master"
    )
    renamed = cause.rename({"old": "new", "b": "c"})
    assert renamed.mechanism == cause.mechanism
    assert renamed.describe({"quorum: 1": ()}) == (
        "Sentinel promotes new while a and c hang, and nothing stops the old master "
        "(min_replicas, quorum: 1)"
    )
    assert cause.root.option == "min-replicas"
    assert "(" not in cause.keep_options().text
