"""Measure the outage after a master's host fails."""

from collections.abc import Sequence
from dataclasses import replace
from functools import partial
from statistics import fmean
from typing import Final, NamedTuple

from sengu.experiments.cache.keys import hash_design
from sengu.experiments.cache.memoize import cached
from sengu.experiments.simulation.recording.driven_world import (
    DrivenWorld,
    RunConfig,
    build_run,
)
from sengu.experiments.simulation.recording.resettable import Resettable
from sengu.experiments.simulation.trials.fault_script import parse_fault
from sengu.experiments.simulation.trials.trial import REST_NS, no_faults
from sengu.experiments.simulation.world.world import World
from sengu.experiments.spec.profile import ProfileSpec
from sengu.models.assembly.design.design import DesignSpec
from sengu.sim.clock import from_seconds, to_seconds
from sengu.sim.metering import StateMeter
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


class HostLoss(NamedTuple):
    """The outage of users after a host failed, and the write outage of one store."""

    outage_s: float
    write_outage_s: float


def _make_loss_key(design: DesignSpec, seed: int, trial: int, host: str, store: str) -> object:
    return hash_design(design), seed, trial, host, store


@cached(_make_loss_key)
def measure_host_loss(design: DesignSpec, seed: int, trial: int, host: str, store: str) -> HostLoss:
    """Run a trial of `measure_waits_s` without other faults, and also watch one data store."""
    run = _build_run(design, no_faults(), seed, trial)
    is_writable = partial(_is_writable, run.world, store)
    meter = StateMeter(run.world.kernel, f"sweep/{store}/writable", is_writable, initial=True)

    outage_s = _measure_outage_s(run, host, seed, trial)
    meter.close()
    return HostLoss(outage_s=outage_s, write_outage_s=to_seconds(meter.totals_ns.get(False, 0)))


def _is_writable(world: World, store: str) -> bool:
    """Return whether any client can write to a store; if none runs, whether it accepts writes."""
    pools = [pool for pool in world.service.pools[store] if pool.process.running]
    if not pools:
        return bool(world.stores[store].writable_masters)
    return not all(pool.is_failing for pool in pools)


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
