"""Findings: each has a true cause, the rate of its own fault, a rank, and a simulated fix."""

import re
from dataclasses import replace

import pytest

import sengu
from sengu.experiments.api.designs import Design, Profile, parse_design
from sengu.experiments.assessment.candidates.changes import candidate_fixes, guessed_fixes
from sengu.experiments.assessment.candidates.redundancy import preserve_redundancy
from sengu.experiments.assessment.causes.verification import (
    verify_cause,
    verify_causes,
)
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.screening import screen_change
from sengu.experiments.assessment.findings.attended_findings import attend_findings
from sengu.experiments.assessment.findings.finding import SHOWN
from sengu.experiments.assessment.findings.finding_builder import build_finding
from sengu.experiments.assessment.findings.weaknesses import survey_placements
from sengu.experiments.assessment.verdict.verdict import design_verdict
from sengu.experiments.outcomes.failure_modes import REPAIRED_NS, possible_faults
from sengu.experiments.outcomes.survey import survey_faults
from sengu.models.base.system import ProposedChange
from tests.support.single_faults import (
    HOST_CRASHES,
    analyse_under,
    outcome_rows,
    rank_weaknesses,
    survey,
)
from tests.support.site_designs import TWO_ROOMS
from tests.support.standard_fixes import find_fix

pytestmark = pytest.mark.usefixtures("few_trials")

REDIS = parse_design("""
hosts: {a: east, b: west, c: west}
redis: {shop: {master: a, replicas: [b]}}
sentinel: {shop: {processes: [a, b, c]}}
applications: {web: {instances: [a, b], stores: [shop]}}
""")

MASTER_WITH_MAJORITY = Design.of(REDIS, ["redis.shop={master: b, replicas: [a]}"])
NEEDS_A_REPLICA = Design.of(REDIS, ["redis.shop.min-replicas-to-write=1"])
FENCED = parse_design("""
hosts: {a: [web1, db1], b: [web2, db2], c: [admin]}
mysql: {db: [db1, db2]}
mysqlfailover: {monitor: {host: admin, exec-before: power-off-old-master}}
consul: {servers: [db1, db2, admin]}
applications: {web: {instances: [web1, web2], stores: {db: consul-template}}}
""")
NO_FAILOVER_TAG = parse_design("""
hosts: {pg1: dc, pg2: dc, w: dc}
postgresql: {db: [pg1, pg2]}
patroni: {db: {tags: {pg2: {nofailover: yes}}, postgresql: {use-pg-rewind: yes}}}
etcd: [pg1, pg2, w]
applications: {web: {instances: [w], stores: [db]}}
""")
TWO_SENTINELS = Design.of(REDIS, ["sentinel.shop={processes: [a, b]}"])
ONE_ETCD = parse_design("""
hosts: [pg1, pg2, w, app]
postgresql: {db: [pg1, pg2]}
patroni: {db: {postgresql: {use-pg-rewind: yes}}}
etcd: [w]
applications: {web: {instances: [app], stores: [db]}}
""")
PROXY_IN_MINORITY = parse_design("""
hosts: {db1: east, db2: east, db3: west, lb: west, app1: east, app2: west}
galera: {orders: [db1, db2, db3]}
haproxy:
  front:
    hosts: [lb]
    listen: {orders: {of: orders, check: httpchk, on-marked-down: shutdown-sessions}}
applications: {shop: {instances: [app1, app2], stores: [orders]}}
""")
VOLATILE = Design.of(REDIS, ["redis.shop.save=''"])
PROXY_PAIR = parse_design("""
hosts: [db1, db2, db3, lb1, lb2, app]
galera: {orders: [db1, db2, db3]}
haproxy:
  front:
    hosts: [lb1, lb2]
    listen: {orders: {of: orders, check: httpchk, on-marked-down: shutdown-sessions}}
keepalived: {vip: {priority: [lb1, lb2], track-script: {haproxy: {of: front}}}}
applications: {shop: {instances: [app], stores: [orders]}}
""")
ORCHESTRATED = parse_design("""
hosts: {a: dc, b: dc, o: dc}
mysql: {db: {master: a, slaves: [b], version: "8.0", gtid-mode: yes, read-only: yes}}
orchestrator: {db: {hosts: [o]}}
applications: {web: {instances: [o], stores: [db]}}
""")
UNANIMOUS = parse_design("""
hosts: {a: east, b: west, c: north}
redis: {shop: [a, b, c]}
sentinel: {shop: {processes: [a, b, c], quorum: 3}}
applications: {web: {instances: [a, b], stores: [shop]}}
""")
TIED_GROUP = parse_design("""
hosts: {a: north, b: north, c: south, d: south, app1: north, app2: south}
group-replication: {db: {members: [a, b, c, d], super-read-only: yes}}
mysql-router: {db: [app1, app2]}
applications: {web: {instances: [app1, app2], stores: [db]}}
""")
SHARD_AT_ONE_SITE = parse_design("""
hosts: {a: east, b: west, c: north, d: west, e: east, f: north, app: east}
redis-cluster: {db: {shards: [[a, d], [b, e], [c, f]]}}
applications: {web: {instances: [app], stores: [db]}}
""")
STALE_SLOTS = parse_design("""
hosts: {east: [a, b], west: [c, d], north: [e, f], apps: [app]}
redis-cluster: {db: {shards: [[a, b], [c, f], [e, d]]}}
applications: {web: {instances: [app], stores: {db: {keeps-slots: yes}}}}
""")
HOSTS_FILE = parse_design("""
hosts: [web, api1, api2]
hosts-file: {entries: {api: [api1, api2]}}
applications: {web: {instances: [web], calls: {api: system}}, api: [api1, api2]}
""")
MONITOR_ON_MASTER = Design.of("deck-mysql", ["mysqlfailover.monitor.host=db01"])
SHORT_SESSIONS = Design.of("innodb-cluster", ["applications.web.stores.db.max-lifetime=3min"])
NO_SESSION_SHUTDOWN = parse_design("""
hosts: [a, b, c, web1, web2]
postgresql: {db: [a, b, c]}
patroni: {db: {postgresql: {use-pg-rewind: yes}}}
etcd: [a, b, c]
haproxy: {front: {hosts: [web1, web2], restart: 100ms, listen: {db: {on-marked-down: null}}}}
applications: {web: {instances: [web1, web2], stores: {db: {client: activerecord, workers: 5}}}}
""")
CONSUL_ON_MASTER = {
    "hosts": ["a", "b", "c"],
    "mysql": {
        "db": {
            "master": "a",
            "slaves": ["b"],
            "published": {"master-name": "rw", "slave-name": "ro"},
        }
    },
    "mysqlfailover": {"monitor": {"host": "c", "exec-after": "register-master-db.sh"}},
    "consul": {"servers": ["a", "b"], "external-nodes": {"rw": "a", "ro": "b"}},
    "applications": {
        "web": {
            "instances": ["c"],
            "stores": {"db": {"resolver": "consul", "lookup": "rw.node.dc1.consul"}},
        }
    },
}
ONE_CONSUL_SERVER = parse_design("""
hosts: [web, api1, api2]
consul: {servers: [api1], services: {api: {}}}
names: {hosts: [web], consul-template: {order: by-name}}
applications: {web: {instances: [web], calls: {api: system}}, api: [api1, api2]}
""")


def verify(findings, design, outcomes):
    """Return the only one of some findings with its verified cause, and its evaluator."""
    evaluator = FixEvaluator(design, map, outcomes, profile=HOST_CRASHES)
    (finding,) = verify_causes(findings, evaluator)
    return finding, evaluator


def ranked(design, outcomes, profile="two-regions"):
    return rank_weaknesses(design.spec, Profile.of(profile).spec, outcomes)


@pytest.mark.parametrize(
    ("design", "fault", "cause"),
    [
        (REDIS, "cut east-west", "Sentinel promotes b while a is unreachable, and nothing stops"),
        (REDIS, "hang redis@a", "Sentinel promotes b while a hangs, a resumes as a master"),
        (REDIS, "kill redis@a", "the master restarts with stale or no data"),
        (MASTER_WITH_MAJORITY, "down west", "1 of 3 Sentinels is left; a failover needs 2"),
        ("patroni-2-sites", "down east", "1 of 3 etcd members is left; a majority is 2"),
        ("patroni-2-sites", "down db1", "clients wait for Patroni to detect the failure"),
        (NO_FAILOVER_TAG, "down pg1", "exclude all remaining replicas from promotion"),
        (NEEDS_A_REPLICA, "isolate a", "waits for a (min-replicas-to-write)"),
        (TWO_ROOMS, "hang patroni@pg1", "(there is no watchdog)"),
        ("galera-haproxy", "stop-all db", "an operator must bootstrap the cluster"),
        (TWO_SENTINELS, "hang a", "no failover takes place while Sentinel hangs on a"),
        (ONE_ETCD, "isolate w", "Patroni on pg1 cannot reach a majority of the etcd members"),
        (PROXY_IN_MINORITY, "isolate lb", "cannot reach haproxy on lb"),
        ("sentinel-2-hosts", "kill redis@a", "clients use a fixed address"),
        (VOLATILE, "kill redis@a", "its replicas copy the empty data set"),
        (PROXY_PAIR, "hang haproxy@lb1", "(keepalived only asks whether the process exists)"),
        (PROXY_IN_MINORITY, "cut east-west", "haproxy on lb cannot reach the node on db1"),
        (SHARD_AT_ONE_SITE, "down north", "all hosts of db-3 are down"),
        (ORCHESTRATED, "hang a", "to detect the failure (slave-net-timeout"),
        ("patroni-haproxy", "logins postgresql@a", "refuses logins, and Patroni does not replace"),
        (MONITOR_ON_MASTER, "down db01", "mysqlfailover on db01 died with its host"),
        (SHORT_SESSIONS, "logins mysql@a", "the master on a refuses logins"),
        (CONSUL_ON_MASTER, "down a", "the scripts that register it cannot reach a Consul leader"),
        (ONE_CONSUL_SERVER, "hang api1", "its callers cannot reach a Consul leader"),
        (ONE_CONSUL_SERVER, "isolate api1", "its callers cannot reach a Consul leader"),
    ],
)
def test_the_cause_comes_from_the_trial(design, fault, cause):
    """A reader would learn what breaks, but not why, or be sent to the wrong setting."""
    design = Design.of(design)
    (outcome,) = survey(design, fault)
    is_outage = "detect" in cause or "scripts" in cause
    harm = "split brain" if "resumes" in cause else "outage" if is_outage else None
    finding = build_finding(outcome, design.spec, harm)
    assert "(" not in finding.cause
    assert cause in verify_cause(finding, FixEvaluator(design, map, [outcome])).cause


def test_a_replica_is_not_called_the_old_master():
    """If this fails, a cause would mention a failover that never took place."""
    design = NO_SESSION_SHUTDOWN.spec
    modes = [mode for mode in possible_faults(design, REPAIRED_NS) if "kill haproxy" in mode.name]
    outcome, _ = survey_faults(design, modes, trials=10, seed=0, workers=1)
    assert "clients connect to a read-only replica" in build_finding(outcome, design).cause


def test_findings_are_ranked_by_annual_harm():
    """The first finding would be the same whether the link fails often or never."""
    first, _ = ranked(REDIS, survey(REDIS, "cut east-west", "isolate a", "kill redis@a"))
    assert first.when == "When east and west are partitioned"
    assert [outcome.fault for outcome in first.others] == ["isolate a"]
    crash = {"fault": "kill", "on": "stores", "every": "30d", "source": "assumed"}
    crashes = sengu.profile({"title": "Only crashes", "faults": {"crash": crash}})
    lost_writes, *others = analyse_under(REDIS, crashes.spec)[0].findings
    assert lost_writes.harm == "lost writes"
    assert {finding.per_year for finding in others if finding.harm == "split brain"} == {None}


def test_normal_failovers_and_hung_instances_are_not_findings():
    """They would push a lasting split brain without a rate out of the first findings."""
    design = Design.of("patroni-3-sites")
    faults = ("down db1", "hang db1", "kill postgresql@db1", "hang shop1@web1", "hang patroni@db1")
    modes = {mode.name for mode in possible_faults(design.spec, REPAIRED_NS)}
    outcomes = survey(design, *(modes & {*faults}), "hang web1")
    findings = ranked(design, outcomes)
    assert [finding.outcome.fault for finding in findings[:SHOWN]] == ["hang patroni@db1"]
    verdict = design_verdict(design.spec, outcomes, findings)
    assert (
        verdict.text == "The design survives the loss of any host or site. "
        "It does not survive a hang of patroni on db1."
    )
    rows = outcome_rows(design, verdict)
    assert rows["db1 dies"].startswith("3")
    assert rows["patroni on db1 hangs"].startswith("two masters")


def test_the_only_application_instance_is_a_weakness():
    """A real single point of failure would be dismissed as a simplification of the model."""
    (finding,) = ranked(NO_FAILOVER_TAG, survey(NO_FAILOVER_TAG, "hang w"))
    assert finding.cause == "web on w hangs, and no other instance is running."


def test_a_split_brain_without_writers_is_not_called_a_loss():
    """An idle old master would be described as diverging data."""
    design = Design.of(REDIS, ["applications.web.instances=[b]"])
    (outcome,) = survey(design, "isolate a")
    effect = build_finding(outcome, design.spec, "split brain").effect
    assert effect == "two masters are writable until it is repaired, but only one is used"


def test_findings_cover_the_master_after_a_failover():
    """The loss of the site with two Sentinels would seem harmless."""
    profile, outcomes = Profile.of("two-regions").spec, survey(REDIS, "down a", "down west")
    moved = survey_placements(FixEvaluator(REDIS, map, outcomes, profile=profile))
    findings = rank_weaknesses(REDIS.spec, profile, outcomes, moved)
    finding = next(finding for finding in findings if finding.outcome.fault == "down west")
    assert finding.when == "After a failover to b, when the site west is lost"
    assert Design.of(REDIS, finding.settings).spec.redis == MASTER_WITH_MAJORITY.spec.redis
    verdict = design_verdict(REDIS.spec, outcomes, findings)
    assert verdict.text == (
        "The design survives the loss of any host, but not of site west while b is master. "
        "Nor does it survive a partition."
    )
    assert outcome_rows(REDIS, verdict)["site west is lost, with b as master"].startswith("down, ")


@pytest.mark.parametrize("name", ["own-rooms", "evidence-2026"])
def test_a_milder_finding_does_not_hide_the_same_cause_after_a_failover(name):
    """The partition that loses nearly all of a design's lost writes would be in no finding."""
    design = Design.of(MASTER_WITH_MAJORITY, ["applications.web.instances=[a, c]"])
    findings = analyse_under(design, Profile.of(name).spec)[0].findings
    splits = (each for each in findings if each.harm == "split brain" and each.annual)
    (lossy,) = (each for each in splits if each.outcome.writes_lost > 1000)
    # Only a is at east, so these faults are the same partition.
    assert lossy.outcome.fault in ("cut east-west", "isolate east", "isolate a")
    assert lossy.placement.host == "a"


def test_a_repeated_root_cause_ranks_after_distinct_ones():
    """If this fails, two of the three printed findings could have the same cause and fix."""
    design = Design.of(UNANIMOUS, ["sentinel.shop.quorum=2", "redis.shop.save=''"])
    faults = ("isolate a", "down a", "hang a", "kill redis@a", "logins redis@a", "cut east-west")
    findings = ranked(design, survey(design, *faults))
    unfenced = ["nothing stops the old master" in finding.cause for finding in findings]
    assert sum(unfenced[:SHOWN]) == 1 < sum(unfenced)


def test_the_verdict_names_a_split_brain_of_an_assumed_host(monkeypatch):
    """If this fails, findings of known hosts would push the only split brain off the screen."""
    design = Design.of(UNANIMOUS, ["sentinel.shop.quorum=2", "redis.shop.save=''"])
    outcomes = survey(design, "isolate a", "kill redis@a", "cut east-west", "logins redis@a")
    monkeypatch.setattr(
        "sengu.experiments.assessment.findings.finding_builder.affects_only",
        lambda outcome, hosts, design: outcome.fault == "isolate a",
    )
    findings = ranked(design, outcomes)
    assert [finding.assumed for finding in findings if finding.harm == "split brain"] == [True]
    rows = outcome_rows(design, design_verdict(design.spec, outcomes, findings))
    assert rows["a is isolated"].startswith("two masters")


def test_the_costliest_outage_is_printed():
    """If this fails, a second split brain would hide the main cause of downtime."""
    design = parse_design("""
hosts: [db1, db2, mon, app]
mysql: {orders: [db1, db2]}
mysqlfailover: {monitor: mon}
applications: {web: [app]}
""")
    analysis, _ = analyse_under(design, Profile.of("evidence-2026").spec)
    shares = [each.annual.share_of("outage") if each.annual else 0 for each in analysis.findings]
    assert len(shares) > SHOWN
    assert max(shares[:SHOWN]) == max(shares)


def test_the_verdict_says_if_a_loss_ends_in_a_split_brain():
    """If this fails, a design whose failover works would seem to have none."""
    design = Design.of(ORCHESTRATED, ["mysql.db.read-only=replicas"])
    outcomes = survey(design, "down a", "down b")
    verdict = design_verdict(design.spec, outcomes, ranked(design, outcomes))
    assert verdict.fatal.hosts == ["a"]
    assert outcome_rows(design, verdict)["a dies"].endswith(" s, then two masters")


def test_the_worst_case_is_the_largest_loss_whatever_its_rate():
    """If this fails, the verdict would name a frequent fault although a rare one is far worse."""
    with_jobs = Design.of(REDIS, ["applications.web.traffic=internal"])
    outcomes = survey(with_jobs, "cut east-west", "isolate a")
    (finding,) = ranked(with_jobs, outcomes)
    (trial,) = finding.outcome.trials
    mild = replace(finding.outcome, trials=(replace(trial, writes_lost=5000.0),))
    verdict = design_verdict(with_jobs.spec, outcomes, [finding._replace(outcome=mild)])
    assert verdict.worst_flaw.fault.name == "isolate a"


def test_a_partial_fix_is_completed_by_a_second_change():
    """If this fails, a fix would leave an outage that one more change would end."""
    outcomes = survey(STALE_SLOTS, "down west", "down east")
    findings = [build_finding(outcome, STALE_SLOTS.spec, "outage") for outcome in outcomes]
    findings.sort(key=lambda finding: "slot map" not in finding.cause)
    for finding in findings:
        assert find_fix(*verify([finding], STALE_SLOTS, outcomes))


def test_callers_of_a_hosts_file_are_advised_to_try_the_next_address():
    """If this fails, the failure from the talk's hosts file would have no cause and no fix."""
    outcomes = survey(HOSTS_FILE, "down api1", "isolate api1")
    finding, evaluator = verify(ranked(HOSTS_FILE, outcomes), HOSTS_FILE, outcomes)
    assert finding.cause.endswith("an unavailable instance, and callers try no other.")
    assert find_fix(finding, evaluator, "hosts-file.multi=yes")


def test_a_new_member_is_a_backup_if_haproxy_has_one_writer():
    """If this fails, a fix would silently turn a cluster with one writer into one with two."""
    design = Design.of(
        PROXY_IN_MINORITY,
        ["galera.orders.members=[db1, db3]", "haproxy.front.listen.orders.backup=[db3]"],
    )
    (change,) = (fix for fix in candidate_fixes(design.spec, ()) if "a member" in fix.text)
    changed = Design.of(design, change.settings).spec
    assert changed.haproxy["front"].listen["orders"].backup == changed.galera["orders"].members[1:]


def test_a_weight_that_moves_no_address_is_fixed_with_the_script():
    """If this fails, a hung HAProxy behind the common ``weight 2`` would have no fix."""
    vip = "{priority: {lb1: 150, lb2: 100}, track-script: {proxy: {of: front, weight: 2}}}"
    design = Design.of(PROXY_PAIR, [f"keepalived.vip={vip}"])
    outcomes = survey(design, "hang haproxy@lb1")
    finding, evaluator = verify(ranked(design, outcomes), design, outcomes)
    assert find_fix(finding, evaluator, "keepalived.vip.track-script.proxy.weight=0")


def test_a_fix_is_simulated():
    """Users would be told to move a host without knowing the result."""
    outcomes = survey(TWO_ROOMS, "down room-b", "down room-a")
    lost_site, evaluator = verify(ranked(TWO_ROOMS, outcomes)[:1], TWO_ROOMS, outcomes)
    (attended,) = attend_findings([lost_site], evaluator)  # The profile has no operators.
    assert attended.title == "When the site room-b is lost, nobody can write until it is repaired."
    assert find_fix(lost_site, evaluator, "Put witness at a third site")


def test_a_change_that_gives_up_redundancy_is_not_offered_alone():
    """min-replicas-to-write with one replica stops all writes when either host dies."""
    evaluator = FixEvaluator(REDIS, map)
    change = ProposedChange("Require a replica", ("redis.shop.min-replicas-to-write=1",))
    serious = {cost.fault for cost in screen_change(evaluator.trials, change) if cost.is_serious}
    assert {"down a", "down b"} <= serious
    assert ", and add a replica of shop " in preserve_redundancy(evaluator, change).text
    assert preserve_redundancy(evaluator, change, helps=lambda change: False) is None


@pytest.mark.filterwarnings("ignore:.*older than any version")
@pytest.mark.parametrize(("version", "has_option"), [("2.1.4", False), ("3.0", True)])
def test_no_option_is_offered_to_a_version_without_it(version, has_option):
    """Patroni 2 would be told to turn on failsafe_mode, which came with 3.0.0."""
    design = Design.of("patroni-3-hosts", [f"patroni.pg.version='{version}'"]).spec
    changes = (*candidate_fixes(design, ()), *guessed_fixes(design))
    assert any("failsafe-mode" in change.settings[0] for change in changes) == has_option


def test_a_single_proxy_is_a_finding_and_the_only_site_is_not():
    """That nothing works without the only site would hide the real weakness."""
    design = parse_design("""
hosts: {pg1: dc, pg2: dc, pg3: dc, lb1: dc, app1: dc}
postgresql: {db: [pg1, pg2, pg3]}
patroni: {db: {postgresql: {use-pg-rewind: yes}}}
haproxy: {lb: {hosts: [lb1], listen: {db: {of: db, on-marked-down: shutdown-sessions}}}}
applications: {web: {instances: [app1], stores: [db]}}
""")
    outcomes = survey(design, "down dc", "down lb1")
    proxy, evaluator = verify(ranked(design, outcomes), design, outcomes)
    assert proxy.cause == "haproxy on lb1 is down, and has no redundant instance."
    assert find_fix(proxy, evaluator, "Run HAProxy on each host of the application")
    verdict = design_verdict(design.spec, outcomes, [proxy])
    assert verdict.text.endswith("not survive the loss of lb1. All hosts are at one site.")
    assert outcome_rows(design, verdict)["lb1 dies"] == "down"


@pytest.mark.parametrize(
    ("design", "fault", "fix"),
    [
        (PROXY_PAIR, "hang haproxy@lb1", "track_script check that front answers"),
        (Design.of(TWO_SENTINELS, ["sentinel.shop.quorum=1"]), "down a", "on c, set quorum to 2"),
        (PROXY_PAIR, "down app", "Add an instance of shop on a new host at the same site"),
        (SHARD_AT_ONE_SITE, "down north", "Put f at east"),
    ],
)
def test_the_usual_fix_is_offered(design, fault, fix):
    """If this fails, users get no fix for a common mistake, or only half of one."""
    outcomes = survey(design, fault)
    outages = [finding for finding in ranked(design, outcomes) if finding.harm == "outage"]
    finding, evaluator = verify(outages, design, outcomes)
    assert find_fix(finding, evaluator, *fix.split(", and "))


def test_two_equal_sites_get_a_tiebreaker():
    """Moving a member from one site to the other would only move the weakness."""
    outcomes = survey(TIED_GROUP, "down north", "down south")
    finding, evaluator = verify(ranked(TIED_GROUP, outcomes), TIED_GROUP, outcomes)
    assert find_fix(finding, evaluator, "Add a member of db on a new host at a third site")


def test_the_loss_of_all_data_is_the_worst_case():
    """If this fails, an erased data set is reported as the few writes of one trial."""
    outcomes = survey(VOLATILE, "kill redis@a", "cut east-west")
    verdict = design_verdict(VOLATILE.spec, outcomes, ranked(VOLATILE, outcomes))
    assert verdict.text.endswith("It can lose all data when redis on a crashes.")
    rows = outcome_rows(VOLATILE, verdict)
    assert rows.pop("east-west is cut").startswith("two masters, ")
    assert rows == {"redis on a crashes": "all data lost"}


def test_the_worst_case_is_among_the_printed_findings():
    """The verdict would name a harm that no printed finding explains."""
    design = Design.of(VOLATILE, ["sentinel.shop.quorum=3", "redis.shop.min-replicas-to-write=1"])
    faults = [mode.name for mode in possible_faults(design.spec, REPAIRED_NS)]
    rare_crashes = Profile.of("two-regions", ["faults.data-store-crash.every=100000d"]).spec
    findings = rank_weaknesses(design.spec, rare_crashes, survey(design, *faults))
    assert len(findings) > SHOWN
    assert findings[0].loses_all_data


def test_a_planned_stop_is_not_the_worst_case():
    """That every Galera cluster needs a bootstrap would hide this design's own weakness."""
    outcomes = survey(PROXY_PAIR, "stop-all orders", "hang haproxy@lb1")
    findings = ranked(PROXY_PAIR, outcomes)
    assert [finding.outcome.fault for finding in findings] == [
        "hang haproxy@lb1",
        "stop-all orders",
    ]
    verdict = design_verdict(PROXY_PAIR.spec, outcomes, findings)
    assert verdict.worst_flaw.fault.name == "hang haproxy@lb1"


def test_one_obstacle_is_one_finding():
    """The same quorum would be reported once for each way of losing the master."""
    design = Design.of(UNANIMOUS, ["hosts.app=west", "applications.web.instances=[app]"])
    findings = ranked(design, survey(design, "down a", "isolate a"))
    assert [len(finding.others) for finding in findings if finding.harm == "outage"] == [1]


def test_a_cause_does_not_deny_a_second_backend():
    """A redundant application would be reported as having a single instance."""
    design = parse_design(
        "hosts: [a, b, c]\napplications: {web: {instances: [c], calls: [api]}, api: [a, b]}"
    )
    (outcome,) = survey(design, "down a")
    assert "callers try no other" in build_finding(outcome, design.spec).cause


def test_failed_fencing_is_one_cause_wherever_the_master_is():
    """Two of three findings would be mirror images of each other."""
    causes = set()
    for master, replica, site in (("db1", "db2", "a"), ("db2", "db1", "b")):
        design = Design.of(FENCED, [f"mysql.db.master={master}", f"mysql.db.slaves=[{replica}]"])
        (outcome,) = survey(design, f"down {site}")
        finding = build_finding(outcome, design.spec, "split brain")
        assert "the power controller of the old master is unreachable" in finding.cause
        causes.add(finding.root_cause)
    assert len(causes) == 1


def test_each_store_has_its_own_split_brain():
    """A Redis that has two masters for seconds would be said to need an operator, like MySQL."""
    cache = ["redis={cache: [web1, web2]}", "sentinel={cache: [web1, web2, admin]}"]
    design = Design.of(FENCED, [*cache, "applications.web.stores.cache={resolver: sentinel}"])
    (outcome,) = survey(design, "down a")
    effect = build_finding(outcome, design.spec, "split brain").effect
    assert re.match(r"two masters of db .* an operator acts \(of cache for up to \d+ s\)", effect)
