"""An override inside written blocks skips the design's assumptions, with the same result."""

from unittest.mock import patch

import pytest

from sengu.experiments.assessment.candidates.changes import proposed_changes
from sengu.experiments.spec import load
from sengu.experiments.spec.errors import SpecError
from sengu.models.assembly.design.design import DesignSpec
from tests.support.generated_designs import generate_design
from tests.support.parameters import seeds_by_tier

pytestmark = pytest.mark.filterwarnings("ignore::UserWarning")

SHORT_DESIGN = """\
hosts: {east: [a], west: [b, c]}
redis: {shop: [a, b]}
sentinel: {shop: [a, b, c]}
applications: {web: [a, b]}
"""


def read(text, settings):
    """Return the changed design, or the reason for its refusal."""
    try:
        return load.parse_spec(text, "design.yaml", DesignSpec, settings)
    except SpecError as error:
        return str(error)


def assert_agreement(text, changes):
    quick = [read(text, settings) for settings in changes]
    with patch.object(load, "_has_parents", return_value=False):
        slow = [read(text, settings) for settings in changes]
    assert quick == slow
    assert any(isinstance(result, DesignSpec) for result in quick)


@pytest.mark.parametrize("seed", seeds_by_tier(range(40), merge=2, nightly=4))
def test_proposed_changes_agree_with_the_slow_path(seed):
    """A recommended change would be evaluated on another design than the one it describes."""
    text = generate_design(seed)
    changes = proposed_changes(read(text, ()))
    assert_agreement(text, [change.settings for change in changes])


@pytest.mark.parametrize("setting", ["sentinel.shop.quorum=1", "network.between-sites=80ms"])
def test_written_and_assumed_blocks_agree_with_the_slow_path(setting):
    """Changing one key of an assumed block would drop its other keys."""
    assert_agreement(SHORT_DESIGN, [(setting,)])
