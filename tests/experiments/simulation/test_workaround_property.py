"""With operators on call, no single fault keeps users down while they could be served."""

import pytest

from tests.support.generated_designs import generate_design
from tests.support.lasting_faults import list_lasting_faults, try_fault
from tests.support.shipped_specs import design_of

QUICK_SEEDS = (2, 3, 16, 18, 26, 32, 39, 43, 47)
SLOW_SEEDS = [pytest.param(seed, marks=pytest.mark.slow) for seed in range(200, 240)]

pytestmark = pytest.mark.filterwarnings("ignore::UserWarning")  # Some designs are ill-advised.


def try_each_fault(directory, seed, *sets):
    path = directory / "design.yaml"
    path.write_text(generate_design(seed))
    design = design_of(str(path), sets)
    return [try_fault(design, mode) for mode in list_lasting_faults(design)]


@pytest.mark.parametrize("seed", [*QUICK_SEEDS, *SLOW_SEEDS])
def test_an_avoidable_outage_ends_before_the_repair(tmp_path, seed):
    """If this fails, an operator waits a day for a repair, or a workaround outlasts it."""
    outcomes = try_each_fault(tmp_path, seed)
    assert [each.fault for each in outcomes if each.is_avoidable and each.waits] == []
    assert [each for each in outcomes if each.lasting_harm] == []


def test_a_waiting_team_breaks_the_rule(tmp_path):
    """If this fails, the test above cannot detect an idle operator."""
    outcomes = try_each_fault(tmp_path, 26, "operator.disaster-recovery=no")
    assert any(each.is_avoidable and each.waits for each in outcomes)
