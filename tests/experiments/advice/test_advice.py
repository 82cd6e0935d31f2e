"""Advice: the standard fix is found, its setting is named, and no fix does annual harm."""

import pytest

import sengu
from sengu.experiments.api.designs import Design, Profile, parse_design
from sengu.experiments.assessment.candidates.changes import (
    candidate_fixes,
    guessed_fixes,
    select_involved,
)
from sengu.experiments.assessment.causes.suspects import list_candidates
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.variants import Scenario
from sengu.experiments.assessment.findings.finding_builder import build_finding
from sengu.experiments.commands.faults.answer import Faults, TableOptions
from sengu.experiments.config_files.assembly.instructions import list_steps
from sengu.models.base.changes import combine
from sengu.models.mysqlfailover import system as mysqlfailover
from tests.support.single_faults import (
    HOST_CRASHES,
    analyse_under,
    rank_weaknesses,
    survey,
)
from tests.support.standard_fixes import advise, examine, find_fix, find_missing

pytestmark = pytest.mark.usefixtures("few_trials")

SENTINEL = parse_design("""
hosts: {a: dc, b: dc, c: dc, web: dc}
redis: {shop: {master: a, replicas: [b, c], appendonly: yes, min-replicas-to-write: 1}}
sentinel: {shop: {processes: [a, b, c], down-after-milliseconds: 5s}}
applications: {web: {instances: [web], stores: [shop]}}
""")
RESOLVED_ONCE = Design.of(
    SENTINEL,
    [
        "consul={servers: [web], external-nodes: {master: a}}",
        "names={}",
        "redis.shop.published=master",
        "applications.web.stores.shop={resolver: system, lookup: master, runtime: nginx}",
    ],
)
MYSQL = parse_design("""
hosts: [db1, db2, mon]
mysql: {orders: [db1, db2]}
mysqlfailover: {monitor: mon}
consul: [mon]
applications: {web: {instances: [mon], stores: [orders]}}
""")
API = parse_design("""
hosts: {web: east, api1: east, api2: west, api3: north}
consul: {servers: [api1, api2, api3], services: {api: {http-check: {interval: 60s}}}}
applications:
  web: {instances: [web], calls: {api: consul}}
  api: {instances: [api1, api2, api3], restart: 90s}
""")
TWO_CONSUL_SERVERS = parse_design("""
hosts: [api1, api2, web]
consul: {servers: [api1, api2], services: {api: {}}}
names: {}
applications: {web: {instances: [web], calls: [api]}, api: [api1, api2]}
""")
SHARED_HOST = Design.of(
    SENTINEL, ["sentinel.shop.processes={s1: a, s2: a, s3: b}", "hosts.web=dmz"]
)
SLOW_SENTINEL = Design.of(SENTINEL, ["sentinel.shop.down-after-milliseconds=90s"])
UNPROMOTABLE = Design.of(SENTINEL, ["redis.shop.replica-priorities={b: 0, c: 0}"])
STATIC_MYSQL = Design.of(
    MYSQL,
    [
        "consul=null",
        "hosts-file.entries={orders: [db1]}",
        "applications.web.stores.orders={resolver: system, lookup: orders}",
    ],
)
STATIC_API = parse_design("""
hosts: [api1, api2, web]
applications: {web: {instances: [web], calls: [api]}, api: [api1, api2]}
""")
MANUAL_MYSQL = parse_design("{hosts: [a, b], mysql: [a, b], applications: {web: b}}")


@pytest.mark.parametrize(
    ("design", "fault", "cause", "setting"),
    [
        (SLOW_SENTINEL, "down a", "(down-after-milliseconds: 90s)", "down-after-milliseconds=5s"),
        (RESOLVED_ONCE, "down a", "only at start-up", "runtime=libc"),
        (SHARED_HOST, "down a", "1 of 3 Sentinels is left", "processes.s2=web"),
        (API, "kill api1@api1", "(interval: 60s)", "interval=5s"),
        (TWO_CONSUL_SERVERS, "down api1", "1 of 2 servers", "servers=[api1, api2, web]"),
        pytest.param(
            MYSQL,
            "down db1",
            "until TCP times out (tcp-",
            "tcp-syn-retries=2",
            marks=pytest.mark.slow,
        ),
        pytest.param(
            Design.of(MYSQL, ["mysql.orders.read-only=replicas"]),
            "kill mysql@db1",
            "promotes db2, but leaves it read-only (read_only)",
            "make-new-master-writable",
            marks=pytest.mark.slow,
        ),
    ],
)
def test_an_outage_gets_its_setting_and_the_standard_fix(design, fault, cause, setting):
    """If this fails, a common mistake gets a vague cause, and no fix or an unusual one."""
    finding, evaluator = examine(design, fault)
    assert cause in finding.cause
    assert find_fix(finding, evaluator, setting)


@pytest.mark.parametrize(
    ("design", "fault", "harm", "cause", "setting"),
    [
        (UNPROMOTABLE, "down a", "outage", "(replica-priorities.b: 0)", "priorities.b=100"),
        (Design.of(SENTINEL, ["sentinel={}"]), "down a", "outage", "no automatic", "quorum: 2"),
        (MANUAL_MYSQL, "down a", "outage", "no automatic", "orchestrator"),
        (STATIC_API, "hang api1@api1", "outage", "hosts file", "consul-template"),
        (STATIC_MYSQL, "down db1", "outage", "hosts file still lists", "move-address"),
        (STATIC_MYSQL, "down db1", "split brain", "nothing fences", "move-address"),
        pytest.param(
            Design.of(STATIC_MYSQL, ["hosts={db1: east, db2: west, mon: north}"]),
            "down db1",
            "split brain",
            "nothing fences",
            "register-master-db.sh",
            marks=pytest.mark.slow,
        ),
    ],
)
def test_a_missing_part_is_named_and_added(design, fault, harm, cause, setting):
    """A design that cannot fail over would get no fix, or fencing that strands its clients."""
    finding, evaluator = examine(design, fault, harm)
    assert cause in finding.cause
    assert find_fix(finding, evaluator, setting)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("design", "fault", "setting"),
    [
        (SLOW_SENTINEL, "down a", "down-after-milliseconds=5s"),
        (RESOLVED_ONCE, "down a", "runtime=libc"),
        (SHARED_HOST, "down a", "sentinel.shop.processes"),
        (API, "hang api1@api1", "interval=5s"),
        (UNPROMOTABLE, "down a", "priorities.b=100"),
        (Design.of(SENTINEL, ["sentinel={}"]), "down a", "quorum: 2"),
        (MANUAL_MYSQL, "down a", "orchestrator"),
        (STATIC_API, "hang api1@api1", "consul-template"),
    ],
)
def test_the_standard_fix_is_advised(design, fault, setting):
    """If this fails, the usual fix is a candidate, but the search does not choose it."""
    plan = advise(design, fault)
    assert not find_missing(plan, setting), plan.settings


@pytest.mark.parametrize(
    ("design", "settings", "text"),
    [
        (STATIC_MYSQL, ["hosts={db1: east, db2: west, mon: west}"], "a Consul name"),
        (API, ["applications.api.capacity=60/s"], "Add an instance of api"),
        (API, ["applications.api.instances=[api1]"], "Add an instance of api"),
        (API, [], "at once after a crash"),
    ],
)
def test_a_proposal_is_a_valid_design(design, settings, text):
    """An invalid proposal would be skipped silently, and its finding would have no fix."""
    design = Design.of(design, settings)
    (change,) = (change for change in candidate_fixes(design.spec, ()) if text in change.text)
    assert FixEvaluator(design, map).variants.build(Scenario(change.settings))


@pytest.mark.parametrize("use", ["client: redis-py", "reads: {rate: 80/s}"])
def test_a_new_instance_shares_the_load(use):
    """Twice the writes would be lost, so the only application host would get no fix."""
    design = Design.of(SENTINEL, [f"applications.web.stores.shop={{write-rate: 50/s, {use}}}"])
    (change,) = (each for each in candidate_fixes(design.spec, ()) if "an instance" in each.text)
    changed = Design.of(design, change.settings).spec
    store = changed.applications["web"].stores["shop"]
    assert store.write_rate == 25
    assert store.reads is None or store.reads.rate == 40
    unscaled = Design.of(design, [each for each in change.settings if "rate=" not in each]).spec
    assert list_steps(design.spec, changed) == list_steps(design.spec, unscaled)


def test_semi_sync_gets_a_timeout_and_stays_on():
    """A blocked master would be fixed by giving up durability, with no mention of the cost."""
    options = ("master-enabled=master", "slave-enabled=yes", "master-timeout=infinite")
    design = Design.of(MYSQL, [f"mysql.orders.rpl-semi-sync-{option}" for option in options])
    changes = candidate_fixes(design.spec, ())
    (change,) = (each for each in changes if "semi-sync" in " ".join(each.settings))
    assert change.settings == ("mysql.orders.rpl-semi-sync-master-timeout=10s",) and change.price


def test_a_single_instance_is_one_root_cause():
    """Three faults of one host would fill the list, and hide every other weakness."""
    outcomes = survey(STATIC_API, "down web", "hang web", "isolate web", "hang api1@api1", trials=1)
    findings = rank_weaknesses(STATIC_API.spec, Profile.of("evidence-2026").spec, outcomes)
    assert "hosts file" in " ".join(finding.cause for finding in findings[:3])


def test_estimates_may_finish_in_any_order(monkeypatch):
    """With several workers, a fix would be judged by the annual figures of another."""
    monkeypatch.setattr(
        "sengu.experiments.assessment.differences.year_cache.estimate_year",
        lambda design, *_, **__: design,
    )
    evaluator = FixEvaluator(SENTINEL, lambda work, jobs: [*map(work, reversed(jobs))][::-1])
    assert evaluator.years.estimate((), ("sentinel.shop.quorum=3",))[0] is SENTINEL.spec


def test_a_client_partition_does_not_hide_a_mistake():
    """The first finding would be one that every design at several sites has."""
    settings = ["hosts={a: east, b: west, c: north}", "applications.web.instances=[a, b]"]
    design = Design.of(SENTINEL, [*settings, "redis.shop={master: a, replicas: [b, c], save: ''}"])
    outcomes = survey(design, "cut east-west", "kill redis@a", trials=1)
    first, second = rank_weaknesses(design.spec, Profile.of("two-regions").spec, outcomes)
    assert first.effect == "all data is lost"
    assert second.is_client_partition


def test_a_master_that_returns_is_fenced():
    """If this fails, the fix of a split brain leaves the old master writable."""
    finding, evaluator = examine(MYSQL, "kill mysql@db1", "split brain")
    fixed = Design.of(MYSQL, find_fix(finding, evaluator, "mysql.orders.read-only=yes").settings)
    (after,) = survey(fixed, "kill mysql@db1", trials=len(finding.outcome.trials))
    assert finding.outcome.split_brain_s > 60 and after.split_brain_s == 0
    assert any(trial.new_masters for trial in after.trials), "the failover still happens"


def test_facts_and_hypothetical_options_are_never_advised():
    """Users would be told to set an option that the program lacks, or to own less data."""
    facts = ("mysqlfailover.monitor.pings=10", "redis.cache.dataset.load-time=5min")
    design = Design.of("notebooks/baseline.yaml", facts).spec
    changes = (*candidate_fixes(design, ()), *guessed_fixes(design))
    settings = " ".join(setting for change in changes for setting in change.settings)
    assert "check.interval=5s" in settings
    assert not any(key in settings for key in ("pings", "load-time", "rpl-user", "notices-closed"))


def test_only_the_programs_of_the_failed_store_are_tried():
    """The options of unrelated stores would use up the candidates of a finding."""
    design = Design.of("notebooks/baseline.yaml")
    (outcome,) = survey(design, "down db01")
    changes = list_candidates(
        build_finding(outcome, design.spec, "outage"), FixEvaluator(design, map)
    )
    blocks = {change.settings[-1].partition(".")[0] for change in changes}
    assert "mysqlfailover" in blocks and not blocks & {"redis", "sentinel"}
    everything = candidate_fixes(design.spec, ())
    assert select_involved(design.spec, everything, ()) == everything


def test_a_slow_recovery_has_its_real_duration():
    """A host that boots slowly would seem to need an operator."""
    design = Design.of(SENTINEL, ["sentinel.shop.quorum=3", "hosts.a.boot=12min"])
    (outcome,) = survey(design, "down a")
    assert outcome.service == "after repair"
    assert outcome.down_worst_s == pytest.approx(42 * 60, abs=30)
    assert outcome.until == "51min"
    assert build_finding(outcome, design.spec).effect.endswith(
        "is repaired or worked around, and in one trial 12 min longer"
    )


def test_a_rare_partition_does_not_lead():
    """A partition that occurs once in 270 years would hide the fault that costs most."""
    first, *others = analyse_under(API, Profile.of("evidence-2026").spec)[0].findings
    assert "instance of web" in first.cause
    assert all(first.annual.weighted_s > each.annual.weighted_s for each in others if each.annual)
    assert any(each.is_rare and each.outcome.fault == "partition east" for each in others)


def test_json_has_the_steps():
    """A program could read the faults, but not what to do about them."""
    outcomes = survey(SLOW_SENTINEL, "down a", "down b")
    options = TableOptions(profile=HOST_CRASHES)
    rows = Faults(SLOW_SENTINEL, outcomes, ["design.yaml"], 2, options=options).json()

    *_, last = sorted(
        (step for row in rows for step in row["steps"]), key=lambda step: step["step"]
    )
    assert last["annual"]["before"].keys() == last["annual"]["after"].keys()
    assert sengu.Design.of(SLOW_SENTINEL, last["set"]).spec.sentinel == SENTINEL.spec.sentinel


def test_a_moved_monitor_gets_its_sysctls_on_the_new_host() -> None:
    """If this fails, a combined fix would tell operators to tune the host that the tool leaves."""
    design = sengu.Design.of(
        {
            "hosts": ["db1", "db2", "app"],
            "mysql": {"shop": ["db1", "db2"]},
            "mysqlfailover": {"monitor": {"host": "db1"}},
            "applications": {"web": {"instances": ["app"], "stores": ["shop"]}},
        }
    )
    (move,) = mysqlfailover.propose_own_host(design.spec, mysqlfailover.MYSQLFAILOVER)
    (sysctls,) = mysqlfailover.propose_tcp_timeouts(design.spec, mysqlfailover.MYSQLFAILOVER)
    both = combine(move, sysctls)
    assert "db1" not in both.text.partition("net.ipv4")[2] + both.note
    steps = list_steps(design.spec, sengu.Design.of(design, both.settings).spec)
    assert any("90-mysqlfailover.conf on app" in step.text for step in steps)
