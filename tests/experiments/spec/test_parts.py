"""Which data stores a fault touches, and the smaller design of each store."""

import pytest

import sengu
from sengu.experiments.spec.parts import SHARED, DesignParts, SideEffects

SHOP = {
    "hosts": {"r1": "a", "r2": "b", "m1": "a", "m2": "b", "ops": "c", "web": "c", "edge": "d"},
    "redis": {"cache": ["r1", "r2"]},
    "sentinel": {"cache": {"processes": {"s1": "r1", "s2": "r2", "s3": "ops"}}},
    "mysql": {"orders": ["m1", "m2"]},
    "mysqlfailover": {"monitor": {"of": "orders", "host": "ops"}},
    "applications": {"site": {"instances": ["web", "edge"], "stores": ["cache", "orders"]}},
}


@pytest.mark.parametrize(
    ("target", "parts"),
    [
        ("r1", {"cache"}),
        ("ops", {"cache", "orders"}),
        ("s3@ops", {"cache"}),
        ("monitor@ops", {"orders"}),
        ("web", {SHARED}),
        ("a", {"cache", "orders"}),
        ("a-d", {"cache", "orders", SHARED}),
        ("r1, m2", {"cache", "orders"}),
        ("consul-leader", {"cache", "orders", SHARED}),
    ],
)
def test_a_fault_touches_the_stores_on_its_target(target, parts) -> None:
    """A fault would be simulated in too few states, or in needlessly many."""
    assert DesignParts(sengu.Design.of(SHOP).spec).touched_by(target) == parts


def test_a_change_to_one_store_leaves_the_design_of_another_equal() -> None:
    """Every change would simulate the faults of all stores again."""
    design = sengu.Design.of(SHOP)
    before, after = (DesignParts(d.spec) for d in (design, design.set("sentinel.cache.quorum", 3)))
    assert before.design_of("orders") == after.design_of("orders")
    assert before.design_of("cache") != after.design_of("cache")
    assert before.design_of("orders").stores == ("orders",)
    assert "r1" not in before.design_of("orders").hosts


def test_an_application_beside_a_store_keeps_the_other_stores() -> None:
    """Isolating that host would seem harmless, although the instance needs the other store."""
    applications = {"site": {"instances": ["web", "r1"], "stores": ["cache", "orders"]}}
    design = sengu.Design.of(SHOP | {"applications": applications}).spec
    assert DesignParts(design).design_of("cache") is design


def test_a_design_with_one_store_is_one_part() -> None:
    """Its states would be split although there is nothing to gain."""
    parts = DesignParts(sengu.design("patroni-haproxy").spec)
    assert parts.names == (SHARED,)
    assert parts.subjects_of(SHARED) is None


def test_a_fenced_host_reaches_every_store_on_it() -> None:
    """A change to Redis would not be tried against a MySQL fault that powers its host off."""
    design = {
        "hosts": dict.fromkeys(("d1", "d2", "web"), "dc"),
        "redis": {"cache": ["d1"]},
        "mysql": {"db": ["d1", "d2"]},
        "applications": {"site": ["web"]},
    }
    parts = DesignParts(sengu.Design.of(design).spec)
    assert parts.reached_by(SideEffects(processes=frozenset({"mysql@d1"}))) == {"db"}
    assert parts.reached_by(SideEffects(hosts=frozenset({"d1"}))) == {"cache", "db"}
