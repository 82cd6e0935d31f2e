"""Measure the outage after a master's host fails."""

from collections.abc import Sequence
from dataclasses import replace
from functools import partial
from statistics import fmean
from typing import Final

from sengu.experiments.cache.keys import hash_design
from sengu.experiments.cache.memoize import cached
from sengu.experiments.simulation.recording.driven_world import (
    DrivenWorld,
    RunConfig,
    build_run,
)
from sengu.experiments.simulation.recording.resettable import Resettable
from sengu.experiments.simulation.trials.fault_script import parse_fault
from sengu.experiments.simulation.trials.trial import REST_NS
from sengu.experiments.spec.profile import ProfileSpec
from sengu.models.assembly.design.design import DesignSpec
from sengu.sim.clock import from_seconds
from sengu.sim.streams import Streams

FAILURE_DURATION_S: Final = 1800.0
"""The duration of the failure; mysqlfailover detects an unresponsive host after 15 to 22 min."""


def find_master_hosts(design: DesignSpec) -> list[str]:
    """Return the hosts of the masters that have a replica, or all hosts if there are none."""
    replicated = {program.copies for program in design.programs() if program.copies}
    return sorted(replicated or design.hosts)


def measure_wait_s(design: DesignSpec, profile: ProfileSpec, seed: int, trial: int) -> float:
    """Return the outage after a master's host fails, averaged over all masters."""
    return fmean(measure_waits_s(design, profile, seed, trial, find_master_hosts(design)))


def _make_key(
    design: DesignSpec, profile: ProfileSpec, seed: int, trial: int, hosts: Sequence[str]
) -> object:
    return hash_design(design), profile, seed, trial, hosts


@cached(_make_key)
def measure_waits_s(
    design: DesignSpec, profile: ProfileSpec, seed: int, trial: int, hosts: Sequence[str]
) -> list[float]:
    """Return the outage after each of the hosts fails alone."""
    build = partial(_build_run, design, profile, seed, trial)
    start = Resettable(build, once=len(hosts) == 1, world_of=lambda run: run)
    return [_measure_outage_s(start.reset(), host, seed, trial) for host in hosts]


def _build_run(design: DesignSpec, profile: ProfileSpec, seed: int, trial: int) -> DrivenWorld:
    config = RunConfig(
        design_name="",
        design=design,
        profile_name="",
        profile=profile,
        seed=seed,
        replication=trial,
    )
    return build_run(config, driven=True)


def _measure_outage_s(run: DrivenWorld, host: str, seed: int, trial: int) -> float:
    world, recorder = run
    at_ns = Streams(seed, trial).stream("tuning", "death", host).between(0, REST_NS)
    world.kernel.run_until(at_ns)

    failure = parse_fault(f"down {host} at 0s", world.targets.names)
    replace(failure, at_ns=at_ns).schedule(world.board, world.targets)

    world.kernel.run_until(at_ns + from_seconds(FAILURE_DURATION_S))
    recorder.close()
    return recorder.class_seconds("down")
