"""Control variates: each is a run's random draws minus their expected value."""

from __future__ import annotations

import math

import numpy as np
import pytest

from sengu.experiments.simulation.recording.driven_world import RunConfig
from sengu.experiments.simulation.recording.simulation import simulate
from sengu.experiments.spec.catalogue import load_design, load_profile
from sengu.sim.clock import NS_PER_S
from sengu.sim.control_variates import Controls
from sengu.sim.distributions import Exponential, Fixed, Lognormal, Replay, Weibull

HOUR_NS = 3600 * NS_PER_S


def test_a_duration_is_centred_on_its_mean() -> None:
    """If this fails, a variate whose mean is not 0 would bias the adjusted means."""
    controls = Controls()
    distribution = Lognormal(60.0, 1.0)
    controls.add_duration("lasts/cut", distribution, 100 * NS_PER_S)
    controls.add_duration("lasts/cut", distribution, 20 * NS_PER_S)
    assert controls.values(0) == {"lasts/cut": pytest.approx(120.0 - 2 * distribution.mean_s)}


@pytest.mark.parametrize("distribution", [Fixed(60.0), Replay((10.0, 90.0))])
def test_deterministic_durations_are_ignored(distribution: Fixed | Replay) -> None:
    """If this fails, a fixed or replayed duration would be treated as a random draw."""
    controls = Controls()
    controls.add_duration("lasts/cut", distribution, 10 * NS_PER_S)
    assert controls.values(0) == {}


def test_arrivals_are_centred_on_the_waiting_time() -> None:
    """If this fails, time in which a source's fault is already active would count as waiting."""
    controls = Controls()
    counted = controls.arrivals("every/cut", Exponential(3600.0))
    assert counted is not None
    counted.start_exposure(0)
    assert controls.values(HOUR_NS) == {"every/cut": -1.0}
    counted.record_arrival(2 * HOUR_NS)
    assert controls.values(5 * HOUR_NS) == {"every/cut": -1.0}
    counted.start_exposure(6 * HOUR_NS)
    assert controls.values(7 * HOUR_NS) == {"every/cut": -2.0}


def test_non_exponential_arrivals_are_ignored() -> None:
    """The expected count is proportional to the waiting time only for memoryless arrivals."""
    assert Controls().arrivals("every/cut", Weibull(0.7, 3600.0)) is None


def test_sources_of_one_name_are_added_up() -> None:
    """If this fails, a cause that affects ten hosts would record only one of them."""
    controls = Controls()
    for _ in range(2):
        counted = controls.arrivals("every/cut", Exponential(3600.0))
        assert counted is not None
        counted.start_exposure(0)
    assert controls.values(HOUR_NS) == {"every/cut": -2.0}


@pytest.mark.slow
def test_all_variates_have_mean_zero_in_a_full_design() -> None:
    """If this fails, a variate with a non-zero mean would bias the adjusted means.

    Over 80 fortnights with thirty times the faults, each must be within 4 standard errors of 0;
    this fails by chance in one of 700 suites.
    """
    _, design = load_design("deck-redis")
    _, profile = load_profile("cloud-2015")
    faults = {
        cause: spec.model_copy(update={"every": Exponential(spec.every.mean_s / 30)})
        for cause, spec in profile.faults.items()
        if spec.every is not None
    }
    profile = profile.model_copy(update={"faults": faults})
    rows = [
        {
            str(row["control"]): float(row["value"])
            for row in simulate(
                RunConfig("d", design, "p", profile, 11, number, 14 * 24 * HOUR_NS)
            ).rows["controls"]
        }
        for number in range(80)
    ]
    names = sorted({name for row in rows for name in row})
    assert {"every/vpn-flap", "lasts/vpn-flap", "on-call/stuck/fix"} <= set(names)
    for name in names:
        values = np.array([row.get(name, 0.0) for row in rows])
        assert abs(values.mean()) < 4 * values.std(ddof=1) / math.sqrt(len(rows)), name
