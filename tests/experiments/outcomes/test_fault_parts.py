"""A fault is simulated only in the part of a design that it can affect."""

import pytest

from sengu.experiments.outcomes.failure_modes import (
    REPAIRED_NS,
    possible_faults,
    possible_pairs,
)
from sengu.experiments.outcomes.survey import TrialBatch, run_batch
from sengu.experiments.outcomes.symmetry import FaultScopes
from sengu.experiments.spec.load import parse_spec
from sengu.models.assembly.design.design import DesignSpec
from tests.support.shipped_specs import design_of

CLIENT = "write-rate: 50/s, connect-timeout: 1s, read-timeout: 1s, retry-interval: 1s"
TEXT = f"""\
title: A shop and its depot
hosts: {{{", ".join(f"h{number}: {{site: lan, boot: 1min}}" for number in range(1, 8))}}}
network: {{within-site: 1ms}}
redis:
  cart: {{master: h1, replicas: [h2], restart: 1s}}
  stock: {{master: h4, replicas: [h5], restart: 1s}}
sentinel:
  cart: {{quorum: 2, processes: {{s1: h1, s2: h2, s3: h3}}, restart: 1s}}
  stock: {{quorum: 2, processes: {{s4: h4, s5: h5, s6: h6}}, restart: 1s}}
applications:
  web:
    instances: {{w1: h3, w2: h2}}
    stores: {{cart: {{resolver: sentinel, {CLIENT}}}}}
    restart: 1s
  depot:
    instances: {{d1: h6, d2: h7}}
    stores: {{stock: {{resolver: sentinel, {CLIENT}}}}}
    restart: 1s
"""


@pytest.fixture(scope="module")
def design() -> DesignSpec:
    return parse_spec(TEXT, "shop.yaml", DesignSpec)


@pytest.mark.slow
def test_a_part_has_the_consequences_of_the_whole(design: DesignSpec) -> None:
    """A large design would get other results than its systems do separately."""
    parts, sizes = FaultScopes(design), set()
    faults = possible_faults(design, REPAIRED_NS)
    for fault in (*faults, *possible_pairs(design, REPAIRED_NS)[::200]):
        part = parts.design_for(fault)
        sizes.add(len(part.hosts))
        if part is not design:
            whole = TrialBatch(design, range(7, 8), fault)
            assert run_batch(whole._replace(design=part)) == run_batch(whole)
    assert sizes >= {3, 4, 7}


@pytest.mark.parametrize("name", ["deck-redis", "patroni-3-hosts"])
def test_shared_clusters_keep_a_design_whole(name: str) -> None:
    """Consul and etcd would be missing from trials that depend on them."""
    whole = design_of(name)
    parts = FaultScopes(whole)
    for fault in possible_faults(whole, REPAIRED_NS):
        assert parts.design_for(fault).consul == whole.consul
        assert parts.design_for(fault).etcd == whole.etcd


def test_a_design_that_starts_unprotected_is_not_split(design: DesignSpec) -> None:
    """A store without a replica would be protected again after any fault."""
    stock = design.redis["stock"].model_copy(update={"replicas": ()})
    unprotected = design.model_copy(update={"redis": {**design.redis, "stock": stock}})
    parts = FaultScopes(unprotected)
    assert {
        parts.design_for(fault) is unprotected
        for fault in possible_faults(unprotected, REPAIRED_NS)
    } == {True}
