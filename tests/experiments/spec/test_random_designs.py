"""Random designs: no traceback, no outage without a fault, and deterministic results."""

import pytest

from sengu.experiments.api.designs import parse_design
from sengu.experiments.spec.errors import SpecError
from tests.support.parameters import seeds_by_tier
from tests.support.random_designs import as_text, drawn
from tests.validation.consistency.random_designs import trial

DESIGNS, BATCH_SIZE = 60, 2


@pytest.mark.parametrize("first", seeds_by_tier(range(0, DESIGNS, BATCH_SIZE), merge=1, nightly=5))
def test_random_designs_keep_the_invariants(first: int) -> None:
    """If this fails, a valid design would crash or misbehave; `make validate` tries
    more.
    """
    outcomes = [trial(seed, days=0.2) for seed in range(first, first + BATCH_SIZE)]
    assert [outcome.details for outcome in outcomes if outcome.fault] == []


@pytest.mark.filterwarnings("ignore::UserWarning")
def test_most_designs_are_accepted() -> None:
    """Most random designs are valid, so that the invariants are checked on enough of them."""
    refused, total = 0, 50
    for seed in range(total):
        try:
            parse_design(as_text(drawn(seed)[0]))
        except SpecError:
            refused += 1
    assert refused < total / 2
