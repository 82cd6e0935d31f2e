"""A design's constraints: their paths, and that everything which recommends obeys them."""

import json
from pathlib import Path
from random import Random

import pytest

import sengu
from sengu.experiments.advice.effects.missing_failover import explain_missing_failover
from sengu.experiments.advice.plan import AdvicePlan
from sengu.experiments.advice.steps.step import make_steps
from sengu.experiments.assessment.candidates.errors import list_remaining_errors
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.cache.keys import hash_design
from sengu.experiments.cli import main
from sengu.experiments.commands.base.saving import list_saved_settings
from sengu.experiments.text.advice.error_line import count_error_needs
from sengu.experiments.text.advice.remaining import describe_missing_failover
from sengu.models.base.system import ProposedChange
from tests.support.claim_audit import small_design
from tests.support.parameters import seeds_by_tier

SHOP = (Path(__file__).with_name("designs") / "my-design.yaml").read_text()
PAIR = """
hosts: {db1: room-a, db2: room-b, web1: room-a, web2.lan: room-b}
mysql: {orders: [db1, db2]}
applications: {web: {instances: [web1, web2.lan], stores: [orders]}}
"""
MONITORED = PAIR.replace("[db1, db2]", "{master: db1, slaves: [db2], gtid-mode: yes}") + (
    "mysqlfailover: {monitor: {host: web1}}"
)
PATRONI = """
hosts: {p1: east, p2: east, w: east}
postgresql: {pg: [p1, p2]}
patroni: {pg: {}}
etcd: {members: [p1, p2, w]}
applications: {web: [w]}
"""
INSTANCES = "applications.web.instances"
PRIORITIES = "redis.shop.replica-priorities"
FENCING = "mysqlfailover.monitor.exec-before=power-off-old-master"
FAULTS = {
    "crash": {"fault": "down", "on": "hosts", "mtbf": "1y", "lasts": "30min"},
    "link": {"fault": "cut", "on": "site-paths", "whole-site": 0.8, "mtbf": "1y", "lasts": "20min"},
}


def constrain(text, constraints):
    return sengu.design(f"{text}\nconstraints: {{{constraints}}}\n")


def make_evaluator(design):
    evaluator = FixEvaluator(design, map)
    evaluator.trials.seeds = range(1)
    return evaluator.constrain(design.spec.constraints)


@pytest.mark.parametrize(
    ("text", "constraints", "setting", "broken"),
    [
        (SHOP, "new-sites: 0", "hosts.c.site=north", ["new-sites: 0"]),
        (SHOP, "new-sites: 0", "hosts.c.site=east", []),
        (SHOP, "new-sites: 1, new-hosts: 0", "hosts.d={site: north}", ["new-hosts: 0"]),
        (SHOP, "new-hosts: 1", "hosts.d={site: north}", []),
        (SHOP, "keep: [redis.shop.appendonly]", "redis.shop.appendonly=yes", ["keep"]),
        (SHOP, "keep: [redis.shop.appendonly]", "redis.shop.appendonly=no", []),
        (SHOP, "keep: [redis.shop.appendonly]", "redis.shop.replicas=[b, c]", []),
        (SHOP, "keep: [redis.shop.start_at_boot]", "redis.shop.start-at-boot=never", ["keep"]),
        (SHOP, "keep: [applications.web]", "applications.web.readiness-check={}", ["keep"]),
        (SHOP, "keep: [sentinel]", "sentinel.shop.quorum=3", ["keep"]),
        (SHOP, "keep: [consul.servers]", "consul={servers: [a, b, c]}", ["keep"]),
        (PAIR, "keep: [orchestrator]", "orchestrator.orders={hosts: [web1]}", ["keep"]),
        (PAIR, "keep: [orchestrator.orders]", "orchestrator.orders={hosts: [web1]}", ["keep"]),
        (PAIR, "keep: [hosts.web2.lan.site]", "hosts.web2.lan.site=room-a", ["keep"]),
        (SHOP, "keep: [redis.b.appendonly]", "redis.shop.appendonly=yes", ["keep"]),
        (SHOP, "keep: [redis.b.appendonly]", "redis.shop.replicas=[b, c]", []),
        (SHOP, "keep: [sentinel.c.quorum]", "sentinel.shop.quorum=3", ["keep"]),
        (SHOP, "keep: [sentinel.shop.processes.c]", "sentinel.shop.processes=[a, b]", ["keep"]),
        (SHOP, "keep: [sentinel.shop.processes.c]", "sentinel.shop.processes=[c, b]", []),
        (SHOP, "keep: [sentinel.shop.processes.c]", "hosts.c.site=north", ["keep"]),
        (SHOP, "keep: [sentinel.shop.processes.c]", "hosts.b.site=north", []),
        (SHOP, "keep: [sentinel.shop.processes.c]", "sentinel.shop.quorum=3", []),
        (SHOP, "keep: [applications.web.instances.a]", f"{INSTANCES}=[b, c]", ["keep"]),
        (SHOP, "keep: [applications.web.instances.a]", f"{INSTANCES}=[a, c]", []),
        (SHOP, "keep: [redis.shop.replicas.b]", "redis.shop.replicas=[c]", ["keep"]),
        (SHOP, "keep: [redis.shop.replicas.b]", "redis.shop.replicas=[c, b]", []),
        (SHOP, f"keep: [{PRIORITIES}.b]", f"{PRIORITIES}.b=0", ["keep"]),
        (SHOP, f"keep: [{PRIORITIES}.b]", f"{PRIORITIES}.a=0", []),
        (SHOP, "keep: [redis.b]", "redis.shop.appendonly=yes", ["keep"]),
        (SHOP, "keep: [redis.b]", "redis.shop.replicas=[b, c]", []),
        (SHOP, "keep: [redis.b]", f"{PRIORITIES}.a=0", []),
        (SHOP, "keep: [redis.c]", "redis.shop.replicas=[b, c]", ["keep"]),
        (SHOP, "keep: [redis.c]", "redis.shop.appendonly=yes", []),
        (PATRONI, "keep: [patroni.p1]", "patroni.pg.ttl=60s", ["keep"]),
        (PATRONI, "keep: [patroni.p1]", "hosts.p1.site=north", ["keep"]),
        (PATRONI, "keep: [patroni.p1]", "hosts.p2.site=north", []),
        (PAIR, "keep: [orchestrator.web2.lan]", "orchestrator.orders=[web2.lan]", ["keep"]),
        (PAIR, "keep: [orchestrator.web2.lan]", "orchestrator.orders=[web1]", []),
        (MONITORED, "power-control: no", FENCING, ["power-control: no"]),
        (MONITORED, "power-control: no", "mysqlfailover.monitor.force=yes", []),
    ],
)  # fmt: skip
def test_a_change_breaks_only_its_constraints(text, constraints, setting, broken):
    """A plan would change a frozen setting, or lose a change that is allowed."""
    design = constrain(text, constraints)
    changed = design.require_constraints().apply_change([setting]).spec

    found = design.spec.constraints.list_broken(design.spec, changed)
    assert [each.partition(":")[0] if each.startswith("keep") else each for each in found] == broken


@pytest.mark.parametrize(
    ("path", "message"),
    [
        ("redis.shop.apendonly", "under 'redis.shop'; did you mean 'appendonly'?"),
        ("redis.shopp.appendonly", "under 'redis'; did you mean 'redis.shop.appendonly'?"),
        ("redis.appendonly", "under 'redis'; did you mean 'redis.shop.appendonly'?"),
        ("redis.shopp", "under 'redis'; did you mean 'shop'?"),
        ("orchestator", "in a design; did you mean 'orchestrator'?"),
        ("consul.server", "under 'consul'; did you mean 'servers'?"),
        ("redis.shop.appendonly.yes", "which is a single value"),
    ],
)
def test_a_misspelt_path_is_an_error(path, message):
    """A setting that its team believes frozen would be changed."""
    with pytest.raises(sengu.SpecError) as caught:
        constrain(SHOP, f"keep: [hosts, {path}]")
    assert message in str(caught.value)


@pytest.mark.parametrize(
    ("text", "path", "suggestion"),
    [
        (SHOP, "redis.c.appendonly", "did you mean 'redis.shop.appendonly'?"),
        (SHOP, "hosts.shop", "the keys are a, b, c"),
        (SHOP, "applications.shop.readiness-check", "'applications.web.readiness-check'?"),
        (SHOP, "applications.web.stores.a", "the keys are shop"),
        (SHOP, "patroni.a", "remove this path, or write 'patroni' alone"),
        (SHOP, "orchestrator.shop", "remove this path"),
        (MONITORED, "mysqlfailover.orders.force", "'mysqlfailover.monitor.force'?"),
    ],
)
def test_a_path_that_protects_nothing_gets_a_suggestion(text, path, suggestion):
    """A stored design would no longer open, or its team would trust a path without effect."""
    design = constrain(text, f"keep: [hosts, {path}]")
    with pytest.raises(sengu.SpecError, match=f"keep: {path} protects nothing") as caught:
        design.require_constraints()

    assert suggestion in str(caught.value)
    assert design.text.splitlines()[caught.value.line - 1][caught.value.column - 1 :] == path + "]}"


@pytest.mark.parametrize(
    ("command", "stops"),
    [
        ([], True),
        (["tune"], True),
        (["check"], False),
        (["show"], False),
        pytest.param(["faults"], True, marks=pytest.mark.slow),
    ],
)
def test_only_commands_that_recommend_stop_at_such_a_path(command, stops, tmp_path, capsys):
    """The advice would change what its reader believes kept."""
    file = tmp_path / "shop.yaml"
    file.write_text(f"{SHOP}\nconstraints: {{keep: [redis.c.appendonly]}}\n")

    options = ["--workers", "1"] if stops else []
    code = main([*command, str(file), *options])
    assert ("protects nothing" in capsys.readouterr().err, code == 2) == (stops, stops)


@pytest.mark.slow
def test_an_empty_plan_names_the_constraint_that_forbids_a_step():
    """A team would not learn that lifting one constraint ends its split brain."""
    text = MONITORED.replace("{host: web1}", "{host: web1, force: yes}")
    frozen = "hosts, mysql, applications, orchestrator, consul, address"
    options = ("host", "interval", "tcp-retries2", "tcp-syn-retries", "exec-after", "restart")
    kept = ", ".join([frozen, *(f"mysqlfailover.monitor.{option}" for option in options)])
    design = constrain(text, f"new-sites: 5, power-control: no, keep: [{kept}]")

    assessment = sengu.assess(design, {"faults": {"crash": FAULTS["crash"]}}, workers=1)
    assert not assessment.plan.steps
    assert "power-control: no" in assessment.plan.forbidden_by
    assert "new-sites: 5" not in assessment.plan.forbidden_by
    assert "is recommended: “power-control: no”" in " ".join(str(assessment).split())


def test_constraints_change_no_cached_incident_but_the_plan():
    """Adding a constraint would repeat the estimate, or return the plan without it."""
    free, constrained = sengu.design(SHOP), constrain(SHOP, "new-sites: 0")
    assert hash_design(free.spec) == hash_design(constrained.spec)
    assert free.cache_key[0] != constrained.cache_key[0]


def test_a_remaining_error_names_its_constraint():
    """A reader would not know that lifting one constraint removes the error."""
    errors = list_remaining_errors(make_evaluator(constrain(SHOP, "new-sites: 0")), ())
    assert list(count_error_needs(errors)) == [
        "The error majority-at-one-site needs a third site, which “new-sites: 0” forbids."
    ]


@pytest.mark.parametrize(
    ("constraints", "reason"),
    [
        ("keep: [orchestrator]", "which “keep: orchestrator” forbids"),
        ("new-sites: 0, power-control: no", "would give two masters when"),
    ],
)
def test_a_manual_failover_has_a_reason(constraints, reason):
    """The plan would leave the master's death fatal without a word."""
    missing = explain_missing_failover(make_evaluator(constrain(PAIR, constraints)), ())
    (sentence,) = describe_missing_failover(missing)
    assert reason in sentence


@pytest.mark.parametrize("path", ["shop", "c", "c.down-after-milliseconds"])
def test_tune_leaves_a_kept_timeout(path):
    """The patch of `tune` would change a frozen setting."""
    design = constrain(SHOP, f"keep: [sentinel.{path}]")
    with pytest.raises(ValueError, match="constraints keep down-after-milliseconds"):
        sengu.tune(design, vary="down-after-milliseconds", workers=1)


def test_the_saved_design_has_what_is_left_to_buy():
    """A second round of advice would buy as much again."""
    design = constrain(SHOP, "new-sites: 1, new-hosts: 2")
    change = ProposedChange("Buy", ("hosts.d={site: north}", "sentinel.shop.processes=[a, b, d]"))
    plan = AdvicePlan(make_steps(make_evaluator(design), [change]))

    left = design.apply_change(list_saved_settings(plan, design)).spec.constraints
    assert (left.new_sites, left.new_hosts) == (0, 1)


def test_constraints_on_the_command_line_are_obeyed_and_saved(tmp_path):
    """`--save` would overwrite a frozen setting, or forget that it is frozen."""
    design, profile, saved = (tmp_path / f"{name}.yaml" for name in ("shop", "rates", "saved"))
    design.write_text(SHOP)
    profile.write_text(json.dumps({"faults": {"link": FAULTS["link"]}}))

    frozen = ("sentinel.shop.down-after-milliseconds", "redis.shop.appendonly")
    constraints = f"constraints={{new-hosts: 0, new-sites: 0, keep: [{', '.join(frozen)}]}}"
    options = ["--set", constraints, "--workers", "1"]
    assert main([str(design), str(profile), "--save", str(saved), *options]) == 0

    before, after = sengu.design(design).spec, sengu.design(saved).spec
    assert after.constraints.keep == frozen
    assert after.applications != before.applications
    assert (
        after.sentinel["shop"].down_after_milliseconds
        == before.sentinel["shop"].down_after_milliseconds
    )
    assert after.redis["shop"].appendonly == before.redis["shop"].appendonly


@pytest.mark.filterwarnings("ignore:Patroni requires")  # Some designs have arbitrary options.
@pytest.mark.parametrize("seed", seeds_by_tier(range(1, 25), merge=2, nightly=6))
def test_no_plan_breaks_a_constraint(seed):
    """A source of candidates would bypass the constraints."""
    random = Random(seed)
    before = sengu.design(small_design(seed)).spec
    blocks = [".".join(place) for place, name, _ in before.blocks() if name and place[0] != "hosts"]
    constraints = {
        "new-hosts": random.choice([0, 1]),
        "new-sites": random.choice([0, 1]),
        "power-control": False,
        "keep": [random.choice(blocks)],
    }

    design = sengu.design(small_design(seed) | {"constraints": constraints})
    after = sengu.design(
        sengu.assess(design, {"faults": FAULTS}, workers=1).improved.short_yaml
    ).spec

    assert len(after.hosts) - len(before.hosts) <= constraints["new-hosts"]
    assert len({*after.sites} - {*before.sites}) <= constraints["new-sites"]
    assert after.model_dump_json().count("power-off") == before.model_dump_json().count("power-off")
    section, name = constraints["keep"][0].split(".", 1)
    assert getattr(after, section)[name] == getattr(before, section)[name]
