"""The advice is judged by the design that it ends with."""

from pathlib import Path

import pytest

import sengu
from sengu.experiments.advice.advise import plan_changes
from sengu.experiments.advice.search.recipe import build_recipe, name_change, omit_parts
from sengu.experiments.api.designs import Design, parse_design
from sengu.experiments.assessment.candidates.tiebreakers import list_monitor_moves
from sengu.experiments.assessment.differences.annual_effect import AnnualEffect
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.variants import Scenario
from sengu.experiments.assessment.differences.violations import count_violations
from sengu.experiments.commands.faults.answer import analyse_design
from sengu.experiments.estimate.annual_study import estimate_year
from sengu.experiments.estimate.decisions.priorities import NO_PRIORITIES
from tests.support.paths import ROOT

DESIGNS = Path(__file__).parent / "designs"
FENCING = (
    "mysqlfailover.monitor.exec-before=[power-off-old-master, deregister-master-db.sh]",
    "mysqlfailover.monitor.fencing.power-control=out-of-band",
)
SYSCTLS = "mysqlfailover.monitor.tcp-retries2=5", "mysqlfailover.monitor.tcp-syn-retries=2"
READINESS = "applications.web.readiness-check={fail-open: yes}"
THIRD_SITE = "hosts.admin.site=third-site"
KNOWN_GOOD = {
    "mysql": (
        *FENCING,
        *SYSCTLS,
        READINESS,
        THIRD_SITE,
        "mysqlfailover.monitor.register-retry=5s",
        "mysql.db.read-only=yes",
        "mysql.db.restart=60s",
        "mysqlfailover.monitor.exec-after=[make-new-master-writable, register-master-db.sh]",
    ),
    "baseline": (
        *FENCING,
        READINESS,
        "redis.cache.min-replicas-to-write=1",
        "redis.cache.min-replicas-max-lag=2s",
        "redis.cache.replicas=[web02, consul02]",
        "consul.services.cache.check.interval=5s",
    ),
    "parcels": (
        *FENCING,
        *SYSCTLS,
        "mysql.parcels.read-only=yes",
        "mysqlfailover.monitor.exec-after=[make-new-master-writable, register-master-db.sh]",
        "mysqlfailover.monitor.host=ops",
        "sentinel.scans.quorum=2",
        "redis.scans.min-replicas-to-write=1",
        "redis.scans.replicas=[kv2, ops]",
        "applications.tracker.readiness-check={fail-open: yes}",
    ),
}
"""The advice of 0.11.0. That for mysql has a third site too, which pays with `register-retry`."""


def advise(path, profile, seed=0):
    faults = analyse_design(Design.of(path), seed=seed, workers=1, profile=profile)
    findings = faults._analysis.findings
    return plan_changes(faults._evaluator, findings, faults._year, with_details=False)


@pytest.mark.parametrize(
    "programs",
    [
        "redis: {db: [a, b]}\nsentinel: {db: [a, b, c]}",
        "postgresql: {db: [a, b]}\n"
        "patroni: {db: {postgresql: {use-pg-rewind: yes}}}\netcd: [a, b, c]",
        "postgresql: {db: [a, b]}\n"
        "patroni: {db: {postgresql: {use-pg-rewind: yes}}}\nconsul: [a, b, c]",
        "redis: {db: [a, b]}\nsentinel: {db: [a, b, c]}\nconsul: [a, b, c]",
    ],
    ids=["sentinel", "etcd", "consul", "two majorities"],
)
def test_a_new_site_gets_a_vote_on_an_existing_host(programs):
    """A user would buy a host and a site, and still fail `check`."""
    design = parse_design(
        "hosts: {a: east, b: west, c: west}\napplications: {web: [a, b]}\n" + programs
    )
    evaluator = FixEvaluator(design, map)
    (change,) = build_recipe(evaluator).spread
    assert change.settings == ("hosts.c.site=third-site",)
    assert "majority-at-one-site" not in count_violations(
        evaluator.variants.build(Scenario(change.settings))
    )


@pytest.mark.parametrize("more", ["", "consul: [a, b, c]"], ids=["one majority", "two majorities"])
def test_votes_can_move_without_the_monitor(more):
    """A third site would be offered only together with a move that may do harm."""
    design = parse_design(
        "hosts: {a: east, b: west, c: west}\napplications: {web: [a, b]}\n"
        "redis: {kv: [a, b]}\nsentinel: {kv: [a, b, c]}\n"
        "mysql: {db: [a, b]}\nmysqlfailover: {monitor: {of: db, host: b}}\n" + more
    )
    evaluator = FixEvaluator(design, map)
    recipe = build_recipe(evaluator)
    votes, monitor = recipe.spread
    assert votes.settings == ("hosts.c.site=third-site",)
    assert monitor.settings == ("mysqlfailover.monitor.host=c",)
    assert omit_parts(evaluator, recipe, name_change(monitor)).spread == (votes,)


@pytest.mark.slow
def test_the_move_of_a_monitor_saves_downtime_and_adds_no_split_brain():
    """The advice would give MySQL 2 minutes of split brain a year, and save no downtime."""
    path = ROOT / "tests/compatibility/files/0.1.0b/stock.yaml"
    profile = sengu.profile("two-regions").spec
    plan = advise(path, profile)
    final = Design.of(path, plan.settings).spec
    assert "majority-at-one-site" not in count_violations(final)
    assert final.hosts[final.mysqlfailover["guard"].host].site == "third-site"
    assert plan.effect.after.mean_of("split_brain_s") < 5
    assert plan.effect.after.risk().estimate < 0.05

    unmoved = Design.of(path, (*plan.settings, "mysqlfailover.guard.host=job2")).spec
    move = AnnualEffect(before=estimate_year(unmoved, profile), after=plan.effect.after)
    assert move.better and not move.worse
    assert move.net_gain_s > 120


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(3))
def test_the_design_of_the_readme_ends_sound(seed):
    """The textbook design would be both cheaper and better than the advice."""
    path = DESIGNS / "my-design.yaml"
    profile = sengu.profile("two-regions").spec
    plan = advise(path, profile, seed)
    final = analyse_design(Design.of(path, plan.settings), workers=1, profile=profile)
    assert final._analysis.verdict.is_sound
    assert final.design.spec.hosts.keys() == {"a", "b", "c"}
    assert not plan.residual.errors and not plan.residual.survival.losses


@pytest.mark.slow
def test_a_third_site_comes_with_its_fencing():
    """The advice would end with a greater split-brain risk than it began with."""
    path = DESIGNS / "clinic.yaml"
    profile = sengu.profile(DESIGNS / "clinic-rates.yaml").spec
    plan = advise(path, profile)
    assert estimate_year(Design.of(path, plan.settings).spec, profile).risk().estimate < 0.05


@pytest.mark.slow
@pytest.mark.parametrize(
    ("path", "rates"),
    [
        (DESIGNS / "mysql.yaml", "two-regions"),
        (ROOT / "notebooks/baseline.yaml", "two-regions"),
        (DESIGNS / "parcels.yaml", DESIGNS / "parcels-rates.yaml"),
    ],
    ids=KNOWN_GOOD,
)
def test_the_advice_is_no_worse_than_a_known_design(path, rates):
    """A change of the search would help a small design, and harm a larger one."""
    profile = sengu.profile(rates).spec
    choices = advise(path, profile).settings, KNOWN_GOOD[path.stem]
    advised, known = (Design.of(path, settings).spec for settings in choices)
    assert advised.sites == known.sites
    assert advised == known or NO_PRIORITIES.weigh_year(
        estimate_year(advised, profile)
    ) < 1.15 * NO_PRIORITIES.weigh_year(estimate_year(known, profile))


@pytest.mark.slow
def test_a_single_instance_ends_sound():
    """The move of the witness to an existing site would displace the cure of the split brain."""
    plan = advise(DESIGNS / "one-instance.yaml", sengu.profile("two-regions").spec)
    assert plan.effect.after.mean_of("split_brain_s") < 5
    assert plan.purchases == (1, 1)
    assert not plan.residual.survival.losses


@pytest.mark.slow
def test_one_run_advises_both_stores():
    """A Redis that can lose all data would crowd out the problems of MySQL."""
    path = DESIGNS / "no-persistence.yaml"
    plan = advise(path, None)
    assert plan.effect.after.mean_of("split_brain_s") < 5
    actions = [action.text for step in plan.steps for action in step.remedy.change.actions]
    assert len(actions) == len(set(actions))

    # One crash in 130 ends mysqlfailover (docs/models/mysqlfailover.md). No setting prevents that,
    # so the verdict must show it, and no trial may be fatal for another reason.
    survival = plan.residual.survival
    fatal_seeds = {}
    for loss in survival.losses:
        trials = zip(loss.outcome.seeds, loss.outcome.trials, strict=True)
        seeds = [seed for seed, trial in trials if trial.serving != "by itself"]
        fatal_seeds[loss.outcome.fault + loss.placement.condition] = seeds

        placed = Design.of(path, (*plan.settings, *loss.placement.settings(survival.design)))
        for seed in seeds:
            events = sengu.inject(placed, loss.outcome.orders, seed=seed, workers=1).trace()
            assert events["words"].str.contains("query-on-master-failed").any()
    assert fatal_seeds == {"down db1": [14, 85], "down db2 while db2 is master": [14]}


@pytest.mark.slow
def test_stale_arp_gets_its_setting():
    """Outages of the only site would hide the gain of a one-line fix."""
    plan = advise(DESIGNS / "virtual-ip.yaml", None)
    assert "keepalived.vip.higher-prio-send-advert=yes" in plan.settings


@pytest.mark.slow
def test_a_site_gets_no_credit_for_the_settings_after_it():
    """A site would be bought although the other steps alone leave nearly as little harm."""
    path = DESIGNS / "mysql.yaml"
    profile = sengu.profile("two-regions").spec
    plan = advise(path, profile, seed=2)
    assert set(plan.settings) == {*KNOWN_GOOD["mysql"], "mysqlfailover.monitor.force=yes"}

    others = [setting for setting in plan.settings if setting != THIRD_SITE]
    without_site = estimate_year(Design.of(path, others).spec, profile)
    assert AnnualEffect(before=without_site, after=plan.effect.after).net_gain_s > 120


@pytest.mark.slow
def test_a_slow_check_is_shortened_where_few_kinds_of_incident_remain():
    """A single hang just before a check would stand for all, and hide the gain of that step."""
    directory = ROOT / "tests/benchmarks/advice/designs"
    profile = sengu.profile(directory / "order-rates.yaml").spec
    plan = advise(directory / "order.yaml", profile, seed=1)
    assert "consul.services.api.http-check.interval=5s" in plan.settings


@pytest.mark.slow
def test_a_monitor_stays_if_its_move_only_harms():
    """The textbook would put mysqlfailover behind a link that fails, where no site is ever lost."""
    design = sengu.parse_design("""
        hosts: {east: [db1, ops, web1], west: [db2, web2], north: [spare]}
        mysql: {db: [db1, db2]}
        mysqlfailover: {monitor: {host: ops, tcp-retries2: 5, tcp-syn-retries: 2}}
        consul: [db1, db2, ops]
        applications: {web: {instances: [web1, web2], stores: {db: consul}}}
    """)
    rates = {
        "crash": {"fault": "down", "on": ["db1", "db2"], "mtbf": "3y", "mttr": "20min"},
        "cut": {"fault": "cut", "on": ["east-north"], "mtbf": "1y", "mttr": "20min"},
    }
    profile = sengu.profile({"faults": rates}).spec
    (move,) = list_monitor_moves(design.spec)
    assert move.settings == ("hosts.ops.site=north",)

    plan = advise(design, profile)
    final = Design.of(design, plan.settings).spec
    assert final.hosts[final.mysqlfailover["monitor"].host].site != "north"

    moved = Design.of(design, (*plan.settings, *move.settings)).spec
    effect = AnnualEffect(before=plan.effect.after, after=estimate_year(moved, profile))
    assert effect.worse and not effect.better
    assert effect.net_gain_s < -60
    assert plan.effect.after.mean_of("split_brain_s") < 5
