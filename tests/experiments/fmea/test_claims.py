"""Every cause, fix and cost in the findings of a random design is true."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.support.claim_audit import Audit

QUICK = (0, 2)
DESIGNS = 100


@pytest.mark.parametrize(
    "seed",
    [pytest.param(seed, marks=[pytest.mark.slow] * (seed not in QUICK)) for seed in range(DESIGNS)],
)
@pytest.mark.usefixtures("few_trials")
def test_no_claim_is_false(seed: int, tmp_path: Path) -> None:
    """Users would apply a fix that does not work, or that has a cost which nobody told them."""
    claims = Audit(seed, tmp_path).run()
    assert [claim for claim in claims if not claim.is_true] == []
