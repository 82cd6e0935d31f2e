"""The textbook design, its pruning, upgrades, and the alternative."""

from pathlib import Path
from types import SimpleNamespace

import numpy as np
import pytest

import sengu
from sengu.experiments.advice.advise import plan_changes
from sengu.experiments.advice.search import recipe_estimates
from sengu.experiments.advice.search.forward_pass import SearchHistory, StepSearch
from sengu.experiments.advice.search.incident_sample import Case
from sengu.experiments.advice.search.recipe import NEW_SITE, build_recipe, omit_parts
from sengu.experiments.advice.search.recipe_pruning import prune_recipe
from sengu.experiments.advice.search.required_steps import add_required_steps
from sengu.experiments.advice.steps.alternative import AlternativeParts, find_alternative
from sengu.experiments.advice.steps.step import get_settings
from sengu.experiments.api.designs import Design, parse_design
from sengu.experiments.assessment.candidates.changes import candidate_fixes, proposed_changes
from sengu.experiments.assessment.candidates.first_failover import list_fatal_deaths
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.violations import count_violations
from sengu.experiments.commands.faults.answer import analyse_design
from sengu.experiments.estimate.annual.sampling import Injection
from sengu.experiments.estimate.decisions.priorities import NO_PRIORITIES
from sengu.experiments.outcomes.placements import INITIAL
from sengu.models.base.system import ProposedChange
from sengu.models.redis.spec import RedisSpec
from tests.support.paths import ROOT
from tests.support.single_faults import year_with

YARDSTICK = ROOT / "tests/benchmarks/advice/designs"
SHOP_FILE = Path(__file__).parents[1] / "designs/my-design.yaml"
SHOP = Design.of(SHOP_FILE)
ONE_SITE = Design.of(SHOP, ["hosts=[a, b, c]"])
QUEUE = Design.of(YARDSTICK / "queue.yaml")

MOVE = "hosts.c.site=third-site"
GUARD = "redis.shop.min-replicas-to-write=1"
REPLICA = "redis.shop.replicas=[b, c]"
PERSIST = "redis.shop.appendonly=yes"


def make_search(design, downtime_s=lambda settings: 100, trials=1, profile=None):
    """Return a search whose only incident has the downtime that a function of the settings has."""

    def measure(settings, base=(), numbers=None):
        return np.array([[downtime_s(settings), 0.0, 0.0]])

    cases = [Case(INITIAL, Injection("crash a", None, (), 0))]
    sample = SimpleNamespace(settings=(), cases=cases, measure=measure, has_overlaps=True)
    evaluator = FixEvaluator(design, map, profile=profile)
    evaluator.trials.seeds = range(trials)
    return StepSearch(evaluator, sample, SearchHistory(original_s=1000, samples=[sample]))


def make_changes(*settings):
    return tuple(ProposedChange(setting, (setting,)) for setting in settings)


def choose_site(search, monkeypatch, *, rough_s, with_site_s, without_site_s):
    """Return the overrides that stay, given the recipe's rough year and the two full estimates."""

    def estimate_year(search, steps):
        harm_s = with_site_s if MOVE in get_settings(steps) else without_site_s
        return year_with(total_downtime_s=harm_s)

    recipe = prune_recipe(search, build_recipe(search.evaluator))
    monkeypatch.setattr(recipe_estimates, "_project_harm_s", lambda *_: rough_s)
    monkeypatch.setattr(recipe_estimates, "_estimate_year", estimate_year)
    monkeypatch.setattr(recipe_estimates, "add_required_steps", lambda search, steps: steps)
    return get_settings(recipe_estimates.choose_site(search, recipe))


@pytest.mark.parametrize(
    "added",
    [
        {"appendfsync": "always"},
        {"appendonly": "yes", "appendfsync": "always", "repl-timeout": "30s"},
    ],
)
def test_the_recipe_has_each_safeguard_of_a_block(added, monkeypatch):
    """A new safeguard would be ignored, or would displace a shorter one."""
    monkeypatch.setattr(RedisSpec, "safeguards", (*RedisSpec.safeguards, added))
    design = Design.of(SHOP_FILE)
    settings = build_recipe(make_search(design).evaluator).settings

    assert {f"redis.shop.{key}={value}" for key, value in added.items()} <= set(settings)
    assert {GUARD, "redis.shop.min-replicas-max-lag=2s"} <= set(settings)
    assert "redis.shop.min-replicas-to-write=2" not in settings


def test_the_recipe_spreads_before_it_sets_options():
    """The only application host would move, and a safeguard would buy a host for its replica."""
    recipe = build_recipe(make_search(QUEUE).evaluator)
    assert [change.text for change in recipe.spread] == [
        "Put judge at a third site",
        "Add an instance of worker on a new host at south",
    ]
    final = Design.of(QUEUE, recipe.settings).spec
    assert final.redis["queue"].replicas == ("q2", "judge")
    assert final.applications["worker"].readiness_check


def test_a_monitor_moves_to_a_host_that_exists():
    """The price of surviving a site would include a needless host."""
    design = parse_design("""
        hosts: {x: [db1, web1], y: [db2, web2], z: [ops]}
        mysql: {db: [db1, db2]}
        mysqlfailover: {monitor: db1}
        applications: {web: [web1, web2]}
    """)
    (move,) = build_recipe(make_search(design).evaluator).spread
    assert move.settings == ("mysqlfailover.monitor.host=ops",)


def test_the_recipe_buys_no_second_site():
    """A design on one site would be pruned from a topology that nobody has asked for."""
    recipe = build_recipe(make_search(ONE_SITE).evaluator)
    assert GUARD in recipe.settings
    assert not recipe.adds_site


def test_a_recipe_without_its_site_keeps_its_options():
    """The rejection of a site would take the safeguards along."""
    evaluator = make_search(SHOP).evaluator
    smaller = omit_parts(evaluator, build_recipe(evaluator), NEW_SITE)
    assert Design.of(SHOP, smaller.settings).spec.sites == SHOP.spec.sites
    assert GUARD in smaller.settings


@pytest.mark.parametrize(("gain_s", "is_kept"), [(61, True), (59, False)])
def test_changes_that_help_only_together_stay_if_they_pay(gain_s, is_kept, monkeypatch):
    """Pruning would lose such a pair, keep a useless option, or buy a site below its price."""
    search = make_search(SHOP, lambda made: 100 - gain_s * ({MOVE, PERSIST} <= set(made)))
    harm_s = 100 - gain_s
    kept = choose_site(search, monkeypatch, rough_s=harm_s, with_site_s=harm_s, without_site_s=100)
    assert kept == ((MOVE, PERSIST) if is_kept else ())


@pytest.mark.parametrize(("harm_s", "is_kept"), [(100, True), (480, False), (900, False)])
def test_annual_estimates_decide_on_a_new_site(harm_s, is_kept, monkeypatch):
    """A site would be bought although its own faults cost more than it saves."""
    search = make_search(SHOP, lambda settings: 100 if MOVE in settings else 500)
    assert prune_recipe(search, build_recipe(search.evaluator)).adds_site
    kept = choose_site(search, monkeypatch, rough_s=harm_s, with_site_s=harm_s, without_site_s=500)
    assert (MOVE in kept) is is_kept


def test_the_full_estimate_can_still_reject_a_site(monkeypatch):
    """A site would stay for a gain that only the rough estimate shows."""
    search = make_search(SHOP, lambda settings: 100 if MOVE in settings else 500)
    kept = choose_site(search, monkeypatch, rough_s=100, with_site_s=480, without_site_s=500)
    assert MOVE not in kept


def test_the_recipe_gives_up_no_site():
    """The advice would move everything to one site, and later buy a second one."""
    design = parse_design("hosts: {a: east, b: west}\nredis: {kv: [a]}\napplications: {web: [b]}")
    recipe = build_recipe(FixEvaluator(design, map))
    assert recipe.spread
    assert {"east", "west"} <= set(Design.of(design, recipe.settings).spec.sites)


@pytest.mark.parametrize(
    ("store", "manager"),
    [
        ("redis: {kv: [a]}", "sentinel"),
        ("redis: {kv: [a, c]}", "sentinel"),
        ("mysql: {kv: [a, c]}", "orchestrator"),
    ],
)
def test_a_store_without_a_failover_gets_one(store, manager):
    """A lone Redis would get only `appendonly`, and stay a single point of failure."""
    design = parse_design(f"hosts: [a, b, c]\n{store}\napplications: {{web: [b]}}")
    evaluator = make_search(design).evaluator
    settings = build_recipe(evaluator).settings

    assert list_fatal_deaths(evaluator) and not list_fatal_deaths(evaluator, settings)
    assert getattr(Design.of(design, settings).spec, manager)


def test_a_recipe_without_a_gain_gets_no_annual_estimate(monkeypatch):
    """A sound design would take twice as long to get no step."""
    monkeypatch.setattr(
        recipe_estimates, "estimate_year", lambda *_, **__: pytest.fail("estimated")
    )
    search = make_search(ONE_SITE)
    assert not recipe_estimates.sample_recipe(search, build_recipe(search.evaluator)).options


def test_a_design_without_a_sample_gets_that_of_its_recipe():
    """A design whose estimate needs whole years would lose the recipe, with its supervisor."""
    design = Design.of(YARDSTICK / "galera-proxysql.yaml")
    profile = sengu.profile({"faults": {"crash": {"fault": "kill", "on": "stores", "mtbf": "1y"}}})
    search = make_search(design, profile=profile.spec)
    search.sample.has_overlaps = False
    search.sample.year = year_with(total_downtime_s=0.0)

    recipe = recipe_estimates.sample_recipe(search, build_recipe(search.evaluator))
    assert "galera.bookings.begins-alone=[]" in recipe.settings
    assert "galera.bookings.restart=100ms" in recipe.settings
    assert search.history.samples[-1].settings == recipe.settings


def make_old_design(sentinels):
    return parse_design(f"""
        hosts: [a, b, c, d]
        redis: {{kv: {{version: "2015", master: a, replicas: [b], appendonly: yes}}}}
        sentinel: {{kv: {{version: "2015", down-after-milliseconds: 5s, {sentinels}}}}}
        applications: {{web: [c, d]}}
    """)


def test_an_upgrade_names_the_lowest_version_that_ends_the_warning():
    """The step would cite a rule that it does not satisfy, or win a race by shifted timers."""
    design = make_old_design("processes: [a, b, c]")
    (upgrade,) = proposed_changes(design.spec, only_for_errors=True)
    assert upgrade not in candidate_fixes(design.spec, ())

    def has_defect(settings):
        return upgrade.fixes_defect in count_violations(Design.of(design, settings).spec)

    assert not has_defect(upgrade.settings)
    assert has_defect([setting.replace("4.0.10", "4.0.9") for setting in upgrade.settings])


@pytest.mark.slow
@pytest.mark.parametrize(
    ("sentinels", "is_advised"),
    [("quorum: 2, processes: [a, b, c]", True), ("quorum: 1, processes: [b, c, d]", False)],
    ids=["every survivor must notice", "one of three suffices"],
)
def test_an_upgrade_is_a_step_if_it_removes_slow_trials(sentinels, is_advised):
    """One failover in ten would still take many minutes, or every old version would get a step."""
    steps = add_required_steps(make_search(make_old_design(sentinels)), ())
    assert any("sentinel-forgets-to-ping" in step.fixed_rules for step in steps) == is_advised


@pytest.mark.slow
@pytest.mark.parametrize(("site", "survives"), [("third-site", True), ("east", False)])
def test_an_alternative_must_survive_a_site(site, survives):
    """The price of surviving a site would be that of a design that loses another one instead."""
    profile = sengu.profile({"faults": {"crash": {"fault": "kill", "on": "stores", "mtbf": "1y"}}})
    evaluator = FixEvaluator(SHOP, map, profile=profile.spec)
    parts = AlternativeParts(changes=make_changes(f"hosts.c.site={site}"))
    alternative = find_alternative(evaluator, parts, ())
    assert (alternative is not None) == survives
    if survives:
        assert alternative.sites == ("west",)
        assert (alternative.added_hosts, alternative.added_sites) == (0, 1)


@pytest.mark.slow
def test_an_alternative_reports_what_it_makes_worse():
    """It would hide a new outage that is more frequent than the loss which it survives."""
    profile = sengu.profile({"faults": {"crash": {"fault": "kill", "on": "stores", "mtbf": "1y"}}})
    evaluator = FixEvaluator(SHOP, map, profile=profile.spec)
    slow_timer = "sentinel.shop.down-after-milliseconds=90s"
    parts = AlternativeParts(changes=make_changes(MOVE, slow_timer))
    alternative = find_alternative(evaluator, parts, ())
    assert "down a" in [cost.fault for cost in alternative.costs]


@pytest.mark.slow
@pytest.mark.parametrize(("name", "seed"), [("queue", 0), ("queue", 2), ("two-sites", 0)])
def test_one_host_and_one_site_give_the_textbook_result(name, seed):
    """The advice would buy a needless host, or leave minutes where its purchases leave 30 s.

    With seed 2, neither sample of the recipe has the loss against which the site helps.
    """
    profile = sengu.profile("two-regions").spec
    design = Design.of(YARDSTICK / f"{name}.yaml")
    faults = analyse_design(design, seed=seed, workers=1, profile=profile)
    findings = faults._analysis.findings
    advice = plan_changes(faults._evaluator, findings, faults._year, with_details=False)
    assert advice.purchases == (1, 1)
    assert NO_PRIORITIES.weigh_year(advice.effect.after) < 45
    assert not advice.residual.survival.losses
    assert find_alternative(faults._evaluator, advice.spare_parts, advice.steps) is None
