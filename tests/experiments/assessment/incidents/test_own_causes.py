"""A share or an excuse belongs only to the incidents that have its cause."""

import pytest

import sengu
from sengu.experiments.advice.effects.credit import _measure_remainder
from sengu.experiments.api.designs import Design, parse_design
from sengu.experiments.assessment.analysis import analyse, estimate_baseline
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.findings.finding_builder import describe_harm
from sengu.experiments.assessment.findings.weaknesses import explain_inherent
from sengu.models.base.stores.cause import Cause
from tests.support.single_faults import make_outcome, make_trial, survey

LONE = parse_design("""
hosts: [db, web1, web2]
redis: {kv: {master: db}}
applications: {web: {instances: [web1, web2], stores: [kv]}}
""")
VIRTUAL_IP = parse_design("""
hosts: [app1, app2, redis1, redis2, redis3]
redis: {sessions: {master: redis1, replicas: [redis2, redis3]}}
sentinel: {sessions: {down-after-milliseconds: 5s, processes: [redis1, redis2, redis3]}}
haproxy:
  lb:
    hosts: [app1, app2]
    listen: {sessions: {of: sessions, on-marked-down: shutdown-sessions}}
keepalived: {vip: {priority: [app1, app2], track-script: {haproxy: {of: lb}}}}
applications:
  portal: {instances: [app1, app2], stores: {sessions: {connect-timeout: 2s, read-timeout: 2s}}}
""")
EXCUSE = "Even sound designs have this limit"


def judge_outage(outcome, design):
    finding = describe_harm(outcome, "outage", design.spec)
    return finding._replace(inherent=explain_inherent(finding, design.spec, is_frequent=True))


def test_a_partial_site_fault_is_split_by_the_instances_that_it_spares():
    """The cause of one example would get the harm of all incidents."""
    fault = {"fault": "isolate", "on": "sites", "mtbf": "1y", "mttr": "10min", "share": 0.5}
    evaluator = FixEvaluator(LONE, map, profile=sengu.profile({"faults": {"zone": fault}}).spec)
    year = estimate_baseline(evaluator)
    store, instances = analyse(evaluator, [], [], year).findings

    # Of eight equally likely cases, two hit both instances, and three more hit the store.
    assert instances.cause == "users cannot reach any instance of web."
    assert instances.annual.share_of("outage") == pytest.approx(2 / 5, abs=0.05)
    assert store.annual.share_of("outage") == pytest.approx(3 / 5, abs=0.05)

    # A step is credited against the same part of the fault, not against all of it.
    assert _measure_remainder(store.groups, year) == pytest.approx(store.amounts["outage"])


@pytest.mark.parametrize("traffic", ["public", "internal"])
def test_the_loss_of_every_instance_is_not_blamed_on_the_store(traffic):
    """An outage that a second instance prevents would get the cause of the whole site's loss."""
    settings = ["applications.web.instances=[web1]", f"applications.web.traffic={traffic}"]
    design = Design.of(LONE, settings)
    fault = {"fault": "down", "on": "sites", "mtbf": "1y", "mttr": "10min", "share": 0.8}
    evaluator = FixEvaluator(design, map, profile=sengu.profile({"faults": {"zone": fault}}).spec)
    main, *_ = analyse(evaluator, [], [], estimate_baseline(evaluator)).findings
    assert main.cause == "no instance of web is running."


def test_a_stale_arp_entry_is_a_flaw():
    """An outage that one line of keepalived.conf removes would be called a usual limit."""
    finding = judge_outage(*survey(VIRTUAL_IP, "hang app1"), VIRTUAL_IP)
    assert finding.is_flaw
    assert finding.explanations == [("Cause", "clients keep a stale ARP entry for the virtual IP.")]

    fixed = Design.of(VIRTUAL_IP, ["keepalived.vip.higher-prio-send-advert=yes"])
    assert not judge_outage(*survey(fixed, "hang app1"), fixed).is_flaw


@pytest.mark.parametrize(("kind", "is_excused"), [("failover", True), ("", False)])
def test_only_a_traced_detection_is_excused(kind, is_excused):
    """Every outage of under a minute would be said to be unavoidable."""
    reasons = {"outage": Cause("clients wait", key="wait", kind=kind)}
    trial = make_trial(total_downtime_s=30, serving="by itself", reasons=reasons)
    finding = judge_outage(make_outcome("down db", trial), LONE)

    assert not finding.is_flaw
    assert (EXCUSE in str(finding.details)) is is_excused
