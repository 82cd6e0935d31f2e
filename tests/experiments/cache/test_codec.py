"""Values come back exactly as they were, and what data cannot describe is not cached."""

import json
import math
from collections import defaultdict

import numpy as np
import pytest

import sengu
from sengu.experiments.cache.codec import Decoder, Uncacheable, encode
from sengu.experiments.cache.keys import hash_design, hash_value, name_function
from sengu.models.base.stores.cause import Cause
from sengu.models.base.system import ChangeKind, ProposedChange
from sengu.sim.distributions import Exponential
from tests.support.shipped_specs import design_of, profile_of

VALUES = [
    *(None, True, 1, 1.0, np.float64(1), "1", 0.0, -0.0, 0.1 + 0.2, math.inf, math.nan, 2**70),
    *((1,), [1], frozenset([1]), np.ones(1), np.zeros(0), {1: 2, (3,): 4}, {(3,): 4, 1: 2}),
    *(frozendict({1: 2}), {1: 2}),
    *(np.ones(1, np.int64), np.ones((1, 1)), np.zeros((0, 3)), np.arange(6.0).reshape(2, 3) / 7),
    Cause("{} and {}", (("a", "é"), Cause("nested", key="inner")), key="outer"),
]


class OwnDistribution(Exponential):
    pass


def test_values_keep_their_types_and_digits() -> None:
    """A warm cache would print 1 for 1.0, or stores in another order."""
    data = json.loads(json.dumps(encode(VALUES)))
    assert repr(Decoder(list[Cause]).decode(data)) == repr(VALUES)


def test_different_values_have_different_hashes() -> None:
    """Two incidents would share an outcome."""
    assert len({*map(hash_value, VALUES)}) == len(VALUES)


def test_only_annotated_records_are_built() -> None:
    """The content of a file would decide which classes are called."""
    with pytest.raises(LookupError):
        Decoder(Cause).decode(encode(Exponential(1.0)))


@pytest.mark.parametrize(
    "value",
    [OwnDistribution(1.0), object(), defaultdict(int), np.ones(2, object), np.ones((2, 3)).T],
)
def test_other_types_are_refused(value: object) -> None:
    """An edit to a user's own class would give stale results."""
    with pytest.raises(Uncacheable):
        encode([value])


def test_other_functions_are_refused() -> None:
    """An edit to a user's own measure of harm would give stale results."""
    with pytest.raises(Uncacheable):
        name_function(design_of)


def test_shipped_specs_can_be_cached() -> None:
    """An option of a new type would silently turn the cache off."""
    designs = [design for design in map(design_of, sengu.designs()) if not design.scripts]
    assert len({*map(hash_design, designs)}) == len(designs)
    assert len({hash_value(profile_of(name)) for name in sengu.profiles()}) == len(sengu.profiles())


def test_a_proposal_keeps_its_kind() -> None:
    """Otherwise no plan could be cached, and each command would search again."""
    change = ProposedChange("Move it", ("hosts.a.site=west",), kind=ChangeKind.MOVE)
    assert Decoder(ProposedChange).decode(encode(change)).kind is ChangeKind.MOVE
