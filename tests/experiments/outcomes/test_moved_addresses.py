"""A placement moves every written address of the master, and is checked before it gives a row."""

import pytest

import sengu
from sengu.experiments.api.designs import Design, parse_design
from sengu.experiments.assessment.differences.variants import Scenario, Variants
from sengu.experiments.assessment.differences.workers import Workers
from sengu.experiments.errors import StudyError
from sengu.experiments.outcomes import placements
from sengu.experiments.outcomes.placements import Placement
from sengu.experiments.simulation.trials.trial import TrialConfig, run_trial
from sengu.sim.clock import NS_PER_S
from tests.support.generated_designs import generate_document, to_yaml
from tests.support.parameters import seeds_by_tier
from tests.support.single_faults import survey

ON_B = Placement("shop", "b")

MYSQL = parse_design("""
hosts: [a, b, ops, web]
mysql: {shop: [a, b]}
mysqlfailover: {monitor: ops}
consul: {servers: [a, b, ops]}
applications:
  web:
    instances: [web]
    stores: {shop: {resolver: consul, write-rate: 5/s, read-timeout: 5s, connect-timeout: 1s}}
""")
WRITTEN_NAMES = Design.of(MYSQL, ["consul.external-nodes={shop-master: a, shop-slave: b}"])

REDIS = """
hosts: [a, b, c, web]
redis: {{shop: {{master: a, replicas: [b, c], {store}}}}}
sentinel: {{shop: [a, b, c]}}
applications: {{web: {{instances: [web], stores: {{shop: {{{client}}}}}}}}}
{blocks}
"""


def redis_design(client, blocks, store=""):
    return parse_design(REDIS.format(client=client, blocks=blocks, store=store))


def move(design, placement=ON_B):
    return Variants(design, Workers(map)).build(Scenario(placement=placement))


@pytest.mark.parametrize("design", [MYSQL, WRITTEN_NAMES])
def test_the_name_of_a_dead_master_does_not_lead_to_its_replica(design):
    """Clients would write to the replica and count as served: 7 s instead of a quarter hour."""
    moved = Design.of(design, ON_B.settings(design.spec))
    assert moved.spec.consul.external_nodes == {"shop-master": "b", "shop-slave": "a"}

    (outcome,) = survey(moved, "down b")
    (original,) = survey(design, "down a")
    assert outcome.down_median_s == pytest.approx(original.down_median_s, rel=0.2)


@pytest.mark.parametrize(
    ("client", "blocks", "store"),
    [
        (
            "resolver: consul, lookup: rw.node.consul",
            "consul: {servers: [a, b, c], external-nodes: {rw: a}}",
            "published: rw",
        ),
        (
            "resolver: consul, lookup: shop.rw.node.consul",
            "consul: {servers: [a, b, c], external-nodes: {shop.rw: a}}",
            "",
        ),
        ("resolver: consul, lookup: a.node.consul", "consul: {servers: [a, b, c]}", ""),
        ("resolver: keepalived", "keepalived: {vip: {priority: {a: 101, b: 100}}}", ""),
        (
            "resolver: keepalived",
            "keepalived: {vip: {priority: {a: 150, b: 100, c: 120}, nopreempt: yes}}",
            "",
        ),
        (
            "haproxy: rw",
            "haproxy: {lb: {hosts: [web], listen: {rw: {of: shop, backup: [b, c]}}}}",
            "",
        ),
        ("resolver: system", "hosts-file: {entries: {shop: [a]}, multi: yes}", ""),
        ("resolver: system", "hosts-file: {entries: {shop: [a, b]}}", ""),
        ("resolver: address", "address: {vip: {hosts: [a, b]}}", ""),
    ],
)
def test_each_kind_of_address_follows_the_master(client, blocks, store):
    """A client that reconnects after a failover would go back to the old master."""
    moved = move(redis_design(client, blocks, store))
    world = run_trial(TrialConfig(moved, (), 120 * NS_PER_S)).world

    (pool,) = world.service.pools["shop"]
    assert pool.resolution.servers[0].address == "redis@b"
    assert pool.write_target.address == "redis@b"


def test_priorities_stay_if_a_role_check_moves_the_virtual_ip():
    """The rows after a failover would be those of another keepalived.conf."""
    script = "track-script: {role: {of: shop, asks: 'role:master', weight: 20}}"
    design = redis_design(
        "resolver: keepalived", f"keepalived: {{vip: {{priority: {{a: 101, b: 100}}, {script}}}}}"
    )
    assert move(design).keepalived == design.spec.keepalived


def test_a_master_that_cannot_hold_the_virtual_ip_is_no_placement():
    """Faults would be tried in a state in which the service is down already."""
    design = redis_design("resolver: keepalived", "keepalived: {vip: [a, c]}")
    assert move(design) is None


def test_a_client_that_is_left_behind_is_an_error(monkeypatch):
    """An address that no override moves would give a row with a wrong result."""
    monkeypatch.setattr(placements, "move_addresses", lambda move: ())
    with pytest.raises(StudyError, match=r"with b as master: .*web.* the master of shop"):
        move(WRITTEN_NAMES)


def test_an_assumed_name_may_contain_dots():
    """The override of the name would be refused, and no fault be tried after a failover."""
    design = parse_design(MYSQL.text.replace("shop", "shop.eu"))
    moved = move(design, Placement("shop.eu", "b"))
    assert moved.consul.external_nodes == {"shop.eu-master": "b", "shop.eu-slave": "a"}


def test_the_current_master_of_a_runbook_has_the_name():
    """After `plan --master`, clients would reconnect to the replica in every rollout."""
    plan = sengu.plan(WRITTEN_NAMES, hosts="web", masters="b", trials=1)
    assert plan.design.spec.consul.external_nodes["shop-master"] == "b"


def generate_short_design(seed, **options):
    """Return a generated design that leaves the names of MySQL to be assumed."""
    document = generate_document(seed, **options)
    published = {
        store: block.pop("published")
        for store, block in document.get("mysql", {}).items()
        if "published" in block
    }
    for store, names in published.items():
        for name in names.values():
            del document["consul"]["external-nodes"][name]
        for application in document["applications"].values():
            application.get("stores", {}).get(store, {}).pop("lookup", None)
    return parse_design(to_yaml(document))


@pytest.mark.parametrize("seed", seeds_by_tier(range(300), merge=12, nightly=60))
@pytest.mark.parametrize("options", [{}, {"systems": ["mysqlfailover"]}], ids=["any", "mysql"])
def test_a_design_and_its_resolved_form_have_the_same_placements(seed, options):
    """The output of `sengu show` would have other rows after a failover than its design."""
    design = generate_short_design(seed, **options)
    resolved = parse_design(design.yaml)

    replicas = [each for each in design.spec.programs() if each.system.stores_data and each.copies]
    for replica in replicas:
        placement = Placement(replica.group, replica.host)
        assert move(resolved, placement) == move(design, placement)


@pytest.mark.usefixtures("few_trials")
@pytest.mark.parametrize("seed", seeds_by_tier(range(20), merge=1, nightly=5))
def test_a_design_and_its_resolved_form_have_the_same_table(seed):
    """Writing down what was assumed would change a result."""
    design = generate_short_design(seed, stores=1, systems=["mysqlfailover"])
    tables = [
        sengu.faults(form, no_fixes=True, workers=1).frame.drop(columns="command")
        for form in (design, parse_design(design.yaml))
    ]
    assert tables[0].equals(tables[1])
