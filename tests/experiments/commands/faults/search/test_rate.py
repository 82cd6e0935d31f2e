"""The annual rate of a chain agrees with whole simulated years."""

from itertools import product

import numpy as np
import pytest

import sengu
from sengu.experiments.commands.faults.search.chain import Candidate, Chain, ChainStep
from sengu.experiments.commands.faults.search.experiment import Experiment
from sengu.experiments.commands.faults.search.goals import GOALS
from sengu.experiments.commands.faults.search.rate import yearly_rate
from sengu.experiments.simulation.recording.driven_world import RunConfig, build_run
from sengu.sim.clock import NS_PER_S, YEAR_NS

DESIGN = """
hosts: {a: {site: lan, boot: 10s}, b: {site: lan, boot: 10s}, w: {site: lan, boot: 10s}}
redis: {shop: {master: a, replicas: [b], appendonly: yes, restart: 100ms}}
sentinel: {shop: {processes: [w], quorum: 1, down-after-milliseconds: 3s}}
applications: {web: {instances: [w], stores: {shop: {write-rate: 50/s}}}}
"""

# The master dies while the replica is cut off, and the replica returns first, with old data.
CHAIN = Chain(
    (
        ChainStep(Candidate("isolate", "b", hosts=("b",)), 60 * NS_PER_S, 60 * NS_PER_S),
        ChainStep(Candidate("down", "a", hosts=("a",)), 85 * NS_PER_S, 200 * NS_PER_S),
    ),
    0,
)
LOST = 500
PARTS = 6
"""At these rates two months have enough coincidences."""


def profile(**faults: tuple[str, str]) -> sengu.Profile:
    """Build a profile with faults of both servers: by kind, their MTBF and duration."""
    specs = {
        kind: {
            "fault": kind,
            "on": ["a", "b"],
            "every": {"law": "exponential", "mean": every},
            "lasts": {"law": "exponential", "mean": lasts},
            "source": "assumed",
        }
        for kind, (every, lasts) in faults.items()
    }
    return sengu.profile({"title": "raised rates", "faults": specs})


def test_a_fault_that_the_profile_lacks_is_named() -> None:
    """A chain would be called rare because the profile does not know its faults."""
    experiment = Experiment(sengu.design(DESIGN).spec, GOALS["lost-writes"].with_threshold(LOST))
    rate = yearly_rate(experiment, profile(down=("1d", "5min")).spec, CHAIN)
    assert rate.assumed == ("isolate b",)
    # The master must die within some 50 s of the one partition a year: 365 * 50 s / 1 y.
    assert 1 / 3 < rate.per_year / 5.8e-4 < 3


def test_the_interval_contains_the_rate_from_a_grid() -> None:
    """The weights of the samples would be biased, or their interval too narrow."""
    experiment = Experiment(sengu.design(DESIGN).spec, GOALS["lost-writes"].with_threshold(LOST))
    rate = yearly_rate(experiment, profile(down=("1d", "5min")).spec, CHAIN)

    # Try each time of the master's death in the partition, with quantiles of its duration.
    partition, death = CHAIN.steps
    harmful = []
    for gap_s, p_longer in product(range(1, 60, 2), np.arange(0.05, 1, 0.1)):
        at_ns = partition.at_ns + gap_s * NS_PER_S
        lasts_ns = round(-300 * np.log(p_longer)) * NS_PER_S
        chain = Chain((partition, death._replace(at_ns=at_ns, lasts_ns=lasts_ns)), seed=0)
        harmful.append(experiment.is_harmful(experiment.run(chain)))

    deaths_in_partition = 60 / (24 * 3600)
    assert rate.low < deaths_in_partition * np.mean(harmful) < rate.high < 5 * rate.low


@pytest.mark.slow
def test_the_rate_has_the_order_of_magnitude_of_whole_years() -> None:
    """The weights of the samples would be wrong, and every rate with them."""
    design = sengu.design(DESIGN).spec
    raised = profile(isolate=("40min", "1min"), down=("40min", "5min")).spec
    experiment = Experiment(design, GOALS["lost-writes"].with_threshold(LOST))
    # An incident is named after its first fault; any of these can begin with a partition.
    first, second = CHAIN.steps
    per_year = 0.0
    for (first_host, second_host), kind in product(("ab", "ba"), ("down", "isolate")):
        steps = (
            first._replace(fault=Candidate("isolate", first_host, hosts=(first_host,))),
            second._replace(fault=Candidate(kind, second_host, hosts=(second_host,))),
        )
        per_year += yearly_rate(experiment, raised, Chain(steps, 0)).per_year
    world, recorder = build_run(RunConfig("", design, "", raised))
    world.kernel.run_until(YEAR_NS // PARTS)
    recorder.close()
    seen = sum(
        incident.cause == "isolate" and incident.writes_lost > LOST
        for incident in recorder.incidents
    )
    assert seen >= 4
    assert 1 / 3 < per_year / (PARTS * seen) < 3
