"""Findings: each has its cause from the models, a rank by harm a year, and a simulated remedy."""

import pytest

import sengu
from sengu.experiments.api.designs import Design, Profile, parse_design
from sengu.experiments.fmea.failure_modes import REPAIRED_NS, possible_faults
from sengu.experiments.fmea.findings import describe_failover, finding_of, rank_findings
from sengu.experiments.fmea.remedies import with_remedies
from sengu.experiments.fmea.survey import survey_faults
from tests.support.site_designs import TWO_ROOMS

REDIS = parse_design("""
hosts: {a: east, b: west, c: west}
redis: {shop: {master: a, replicas: [b]}}
sentinel: {shop: {processes: [a, b, c]}}
applications: {web: {instances: [a, b], stores: [shop]}}
""")

MASTER_WITH_MAJORITY = Design.of(REDIS, ["redis.shop={master: b, replicas: [a]}"])
NEEDS_A_REPLICA = Design.of(REDIS, ["redis.shop.min-replicas-to-write=1"])
NO_FAILOVER_TAG = parse_design("""
hosts: {pg1: dc, pg2: dc, w: dc}
postgresql: {db: [pg1, pg2]}
patroni: {db: {tags: {pg2: {nofailover: yes}}}}
etcd: [pg1, pg2, w]
applications: {web: {instances: [w], stores: [db]}}
""")


def survey(design, *faults):
    tried = [mode for mode in possible_faults(design.spec, REPAIRED_NS) if mode.name in faults]
    assert len(tried) == len(faults)
    return survey_faults(design.spec, tried, trials=1, seed=0, workers=1)


def ranked(design, outcomes, profile="two-regions"):
    return rank_findings(design.spec, Profile.of(profile).spec, outcomes)


@pytest.mark.parametrize(
    ("design", "fault", "cause"),
    [
        (REDIS, "cut east-west", "Sentinel promotes b while a is partitioned, and nothing stops"),
        (REDIS, "kill redis@a", "the master restarts with older data"),
        (REDIS, "hang b", "web on b hangs"),
        (MASTER_WITH_MAJORITY, "down west", "1 of 3 Sentinels is left; a failover needs 2"),
        ("patroni-2-sites", "down east", "1 of 3 etcd members is left; a majority is 2"),
        (
            "patroni-2-sites",
            "down db1",
            "failure detection by Patroni takes most of that time",
        ),
        (NO_FAILOVER_TAG, "down pg1", "bar each remaining replica from promotion"),
        (NEEDS_A_REPLICA, "isolate a", "waits for a (min-replicas-to-write)"),
        (TWO_ROOMS, "hang patroni@pg1", "(there is no watchdog)"),
        ("galera-haproxy", "stop-all db", "an operator must bootstrap it"),
    ],
)
def test_the_cause_comes_from_the_model(design, fault, cause):
    """A reader would learn what breaks, and not why."""
    design = Design.of(design)
    (outcome,) = survey(design, fault)
    assert cause in finding_of(outcome, design.spec).cause


def test_findings_are_ranked_by_harm_a_year():
    """The first finding would be the same whether the link fails often or never."""
    outcomes = survey(REDIS, "cut east-west", "isolate a", "kill redis@a", "hang web2@b")
    first, *others = ranked(REDIS, outcomes)
    assert first.when == "When east and west are partitioned"
    assert [outcome.fault for outcome in first.others] == ["isolate a"]
    *_, without_rate, blip = others
    assert (without_rate.outcome.fault, without_rate.frequency) == ("hang web2@b", "")
    assert blip.effect == "users wait 1 s"
    crash = {"fault": "kill", "on": "stores", "every": "30d", "source": "assumed"}
    crashes = {"title": "Only crashes", "faults": {"crash": crash}}
    assert ranked(REDIS, outcomes, sengu.profile(crashes))[0].harm == "lost writes"


def test_the_rate_counts_only_faults_that_last_long_enough():
    """A hang of 50 ms, twelve times a year, would be reported as a failover of 35 s."""
    design = Design.of("patroni-2-sites")
    finding = ranked(design, survey(design, "hang db1"))[0]
    assert 0.05 < finding.per_year < 0.5


def test_the_failover_time_is_that_of_the_masters_host():
    """The first sentence of every answer would be about another fault."""
    outcomes = survey(TWO_ROOMS, "down pg1", "down room-b")
    assert describe_failover(outcomes, TWO_ROOMS.spec).startswith(
        "When the primary's host (pg1) dies, users wait 3"
    )


def test_a_remedy_is_simulated_and_says_what_remains():
    """Somebody would move a host, and believe that split brain is gone."""
    outcomes = survey(TWO_ROOMS, "down room-b", "down room-a")
    (lost_site,) = with_remedies(ranked(TWO_ROOMS, outcomes)[:1], TWO_ROOMS, outcomes, map)
    assert lost_site.title == "When the site room-b is lost, nobody can write until it is repaired."
    assert lost_site.advice.startswith("Put witness at a third site. Then half of the users wait")

    outcomes = survey(REDIS, "cut east-west", "isolate a", "down b", "hang web2@b")
    tried = with_remedies(ranked(REDIS, outcomes), REDIS, outcomes, map)
    split, hang = tried[0], next(one for one in tried if one.outcome.fault == "hang web2@b")
    assert split.remedy.side_effect
    assert hang.remedy is None


def test_a_single_proxy_ranks_above_the_only_site():
    """That nothing works without the only site would hide the real weakness."""
    design = parse_design("""
hosts: {pg1: dc, pg2: dc, pg3: dc, lb1: dc, app1: dc}
postgresql: {db: [pg1, pg2, pg3]}
patroni: [db]
haproxy: {lb: [lb1]}
applications: {web: {instances: [app1], stores: [db]}}
""")
    outcomes = survey(design, "down dc", "down lb1")
    (proxy,) = with_remedies(ranked(design, outcomes)[:1], design, outcomes, map)
    assert proxy.cause == "haproxy on lb1 is down, and there is no second one."
    assert proxy.advice.startswith("Run HAProxy on each host of the application.")


def test_a_cause_does_not_deny_a_second_backend():
    """A redundant application would be reported as having a single instance."""
    design = parse_design(
        "hosts: [a, b, c]\napplications: {web: {instances: [c], calls: [api]}, api: [a, b]}"
    )
    (finding,) = ranked(design, survey(design, "down a"))
    assert "api1 on a is down, and still gets requests" in finding.cause
