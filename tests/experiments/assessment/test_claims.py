"""Every cause, fix and cost that sengu prints for a random design is true."""

from pathlib import Path

import pytest

from tests.support.claim_audit import Audit
from tests.support.parameters import seeds_by_tier

DESIGNS = 100


@pytest.mark.parametrize("seed", seeds_by_tier([0, 2, 1, *range(3, DESIGNS)], merge=2, nightly=4))
@pytest.mark.usefixtures("few_trials")
def test_no_claim_is_false(seed: int, tmp_path: Path) -> None:
    """A finding would not replay, or would blame a setting that does not matter."""
    claims = Audit(seed, tmp_path).run(Audit.check_findings)
    assert [claim for claim in claims if not claim.is_true] == []


@pytest.mark.parametrize("seed", seeds_by_tier(range(0, DESIGNS, 5), merge=0, nightly=2))
def test_no_claim_about_a_chain_is_false(seed: int, tmp_path: Path) -> None:
    """`faults --find` would print a chain that does not replay, or blame a harmless setting."""
    claims = Audit(seed, tmp_path).run(Audit.check_chains)
    assert [claim for claim in claims if not claim.is_true] == []


@pytest.mark.parametrize("seed", seeds_by_tier(range(1, DESIGNS, 13), merge=0, nightly=1))
@pytest.mark.usefixtures("few_trials")
def test_no_claim_about_the_steps_is_false(seed: int, tmp_path: Path) -> None:
    """Users would apply steps that have a cost which nobody told them."""
    claims = Audit(seed, tmp_path).run(Audit.check_steps)
    assert [claim for claim in claims if not claim.is_true] == []
