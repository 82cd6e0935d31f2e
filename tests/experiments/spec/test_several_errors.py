"""A design with several errors lists up to ten of them."""

import pytest

from sengu.experiments.spec.errors import SpecError
from tests.support.short_trials import parse_design


@pytest.mark.parametrize(("count", "omitted"), [(1, 0), (4, 0), (10, 0), (13, 3)])
def test_each_error_has_its_own_line(count: int, omitted: int) -> None:
    """The user would have to correct them one run at a time."""
    hosts = "".join(f"  h{number}: {{boot: 5}}\n" for number in range(count))
    with pytest.raises(SpecError) as caught:
        parse_design(f"hosts:\n{hosts}redis: [h0]\napplications: {{web: [h0]}}\n")

    lines = str(caught.value).split("\n")
    assert [int(line.split(":")[1]) for line in lines] == [*range(2, 2 + count - omitted)]
    assert lines[-1].endswith(f"(and {omitted} more)") == bool(omitted)
