"""A first answer stays fast: its simulations and worlds may not grow by a tenth.

After a change that saves work, lower the counts; `python -m tests.benchmarks.work` prints them.
"""

import json
import subprocess
import sys

import pytest

from tests.support.paths import ROOT

README = "tests/experiments/advice/designs/my-design.yaml"
BASELINE = "notebooks/baseline.yaml"
MAX_GROWTH = 1.1


@pytest.mark.parametrize(
    ("design", "released"),
    [
        pytest.param(README, {"simulations": 2970, "worlds": 470}, id="readme"),
        pytest.param(
            BASELINE, {"simulations": 8542, "worlds": 2403}, id="baseline", marks=pytest.mark.slow
        ),
    ],
)
def test_the_first_screen_keeps_its_budget(design, released):
    """One release after another would be slower, and nobody would notice before a user does."""
    command = [sys.executable, "-m", "tests.benchmarks.work", design, "--profile", "two-regions"]
    run = subprocess.run(command, cwd=ROOT, capture_output=True, check=True)
    counts = json.loads(run.stdout)

    assert counts.keys() == released.keys()
    for name, count in counts.items():
        assert count < MAX_GROWTH * released[name], f"{name}: {count}"
