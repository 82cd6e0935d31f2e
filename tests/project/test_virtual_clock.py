"""The benchmark's virtual clock fits the dispatcher, which it patches."""

import sys

import pytest

from tests.benchmarks.parallel import COMMANDS, run_virtually


@pytest.mark.slow
@pytest.mark.skipif(sys.platform != "linux", reason="reads /proc")
def test_virtual_workers_give_the_same_answer_and_overlap():
    """The benchmark would hang, or would add up the times of workers that run side by side."""
    one, expected = run_virtually(COMMANDS["run"], 1)
    eight, output = run_virtually(COMMANDS["run"], 8)

    assert output == expected
    assert one.wall_s == pytest.approx(one.parent_s, abs=0.01)
    assert eight.parent_s <= eight.wall_s < eight.cpu_s
