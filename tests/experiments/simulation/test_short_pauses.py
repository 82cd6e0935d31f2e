"""A machine that pauses for a few milliseconds, as in a live migration."""

import pytest

import sengu
from sengu.experiments.simulation.recording.driven_world import RunConfig
from sengu.experiments.simulation.recording.simulation import simulate
from sengu.sim.clock import YEAR_NS

PROFILE = """
title: each host stands still for 100 ms, ten times a year
faults:
  live-migration:
    {{fault: hang, on: hosts, every: 36.5d, lasts: 100ms, felt-from: {felt_from}, source: made up}}
"""


@pytest.mark.parametrize(
    ("down_after", "felt_from", "is_felt"),
    [
        ("5s", "200ms", False),
        ("5s", "100ms", True),
        ("50ms", "200ms", True),
    ],
)
def test_a_short_pause_is_simulated_only_if_it_can_matter(
    down_after: str, felt_from: str, is_felt: bool
) -> None:
    """If this fails, harmless pauses are simulated, or those that trip a short timeout are not."""
    path = "sentinel.foo.down-after-milliseconds"
    design = sengu.design("sentinel-3-hosts").set(path, down_after)
    profile = sengu.parse_profile(PROFILE.format(felt_from=felt_from)).spec
    config = RunConfig("design", design.spec, "profile", profile, horizon_ns=YEAR_NS // 8)
    run = simulate(config, traced=True)
    paused = [record for record in run.trace if record.event == "paused"]
    faults = [record for record in run.trace if record.event == "fault-begin"]
    assert bool(paused) is is_felt
    assert len(faults) >= 3
    assert (run.run["class_down_s"] > 0) is is_felt
