"""Simulate one rollout from steady state, and measure its impact on clients.

A rollout is a trial driven by an operator rather than by a fault script. The reported times are not
*downtime*: they are how long an average client waits, even if so few clients are affected that the
service does not count as down.
"""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from functools import partial
from itertools import count
from typing import Final, NamedTuple

from sengu.experiments.simulation.trials.trial import (
    Trial,
    TrialConfig,
    build_idle_trial,
    inject_faults,
)
from sengu.experiments.simulation.world.planned_rounds import (
    RolloutPolicy,
    Round,
    StartedStep,
    Work,
    consul_leader_host,
)
from sengu.experiments.simulation.world.world import World
from sengu.models.application.application import Application
from sengu.models.application.pool import Pool
from sengu.models.assembly.design.design import DesignSpec
from sengu.sim.clock import NS_PER_S, to_seconds
from sengu.sim.metering import StateMeter

_START_DELAY_NS: Final = 10 * NS_PER_S
_POLL_INTERVAL_NS: Final = 10 * NS_PER_S
_RECOVERY_NS: Final = 300 * NS_PER_S
"""Heuristic: how long clients have, after the last step, to find the master by themselves."""
_MAX_DURATION_NS: Final = 24 * 3600 * NS_PER_S
_REDRAW_STRIDE: Final = 10_000
"""Added to the replication number to retry if Consul's random leader is on the wrong host."""


Intervals = Sequence[tuple[float, int, int]]
"""The intervals of a meter, each as value, start and end in ns."""


class FailurePeriod(NamedTuple):
    """A period, in seconds since the start, in which a share of an application's requests failed.

    For a split brain, ``application`` is the data store with two masters.
    """

    application: str
    share: float
    start_s: float
    end_s: float

    def within(self, start_s: float, end_s: float) -> float:
        """Return the mean wait of a client between two times, in seconds."""
        return self.share * max(0.0, min(self.end_s, end_s) - max(self.start_s, start_s))


class RolloutResult(NamedTuple):
    """The outcome of one simulated rollout. Times are seconds since its start.

    Attributes:
        steps, starts_s: the steps that were executed, and the start time of each.
        took_s: the duration of the rollout.
        given_up: whether the rollout was abandoned because the system did not recover from a step.
        served: whether all clients can write at the end.
        writes, reads: the periods in which writes or reads failed.
        lost, lost_s: the lost acknowledged writes, as a count and in seconds of traffic.
        two_masters: the periods in which two masters of a store accepted writes.
    """

    steps: tuple[StartedStep, ...]
    starts_s: tuple[float, ...]
    took_s: float
    given_up: bool
    served: bool
    writes: tuple[FailurePeriod, ...]
    reads: tuple[FailurePeriod, ...]
    lost: float
    lost_s: float
    two_masters: tuple[FailurePeriod, ...]


def simulate_rollout(
    design: DesignSpec, work: Work, policy: RolloutPolicy, *, seed: int = 0, replication: int = 0
) -> RolloutResult:
    """Simulate the rollout once and return its outcome."""
    configs = (
        TrialConfig(design, (), _MAX_DURATION_NS, seed, number)
        for number in count(replication, _REDRAW_STRIDE)
    )
    trial = next(
        candidate
        for candidate in map(build_idle_trial, configs)
        if work.leader in ("", consul_leader_host(candidate.world))
    )
    world, begin_ns = trial.world, trial.start_ns + _START_DELAY_NS
    writes, reads = (
        _ServiceMeters(world, "writes", _serves_writes),
        _ServiceMeters(world, "reads", _serves_reads),
    )
    split_brain = {
        name: meter.record_intervals() for name, meter in trial.recorder.two_masters.items()
    }
    world.kernel.run_until(begin_ns)
    rollout = Round(world, work, policy)
    rollout.begin()
    while not rollout.over and world.kernel.now < begin_ns + _MAX_DURATION_NS:
        world.kernel.run_until(world.kernel.now + _POLL_INTERVAL_NS)
    until_ns = world.kernel.now + _RECOVERY_NS - trial.start_ns
    finished_trial = inject_faults(replace(trial, config=replace(trial.config, until_ns=until_ns)))
    lost = finished_trial.writes_lost

    def to_gaps(by_name: Mapping[str, Intervals]) -> tuple[FailurePeriod, ...]:
        return tuple(
            FailurePeriod(
                name, float(share), to_seconds(start - begin_ns), to_seconds(end - begin_ns)
            )
            for name, intervals in by_name.items()
            for share, start, end in intervals
            if share
        )

    return RolloutResult(
        tuple(rollout.steps),
        tuple(to_seconds(step.at_ns - begin_ns) for step in rollout.steps),
        to_seconds(rollout.ended_ns - begin_ns),
        rollout.given_up,
        all(writes.served_share(name) for name in world.applications),
        to_gaps(writes.collect_unserved_shares()),
        to_gaps(reads.collect_unserved_shares()),
        lost,
        lost / _sum_write_rates(finished_trial),
        to_gaps(split_brain),
    )


def _sum_write_rates(trial: Trial) -> float:
    """Return the total write rate of all clients, per second."""
    pools = (pool for group in trial.world.service.pools.values() for pool in group)
    return sum(pool.spec.write_rate for pool in pools) or 1.0


class _ServiceMeters:
    """Meters of the served share of each application; instances without traffic do not count."""

    def __init__(self, world: World, name: str, serves: Callable[[Pool], bool]) -> None:
        self.world, self.serves = world, serves
        self._meters = {
            application: StateMeter(
                world.kernel,
                f"planned/{name}/{application}",
                partial(self.served_share, application),
                1.0,
            )
            for application in world.applications
        }
        self._intervals = {
            application: meter.record_intervals() for application, meter in self._meters.items()
        }

    def collect_unserved_shares(self) -> dict[str, Intervals]:
        """Close the meters, and return the share of each application that was not served."""
        for meter in self._meters.values():
            meter.close()
        return {
            name: [(1.0 - share, start, end) for share, start, end in intervals]
            for name, intervals in self._intervals.items()
        }

    def served_share(self, application: str) -> float:
        """Return the served share of the instances that receive traffic."""
        active = [
            instance for instance in self.world.applications[application] if instance.is_in_rotation
        ]
        return sum(map(self._compute_served_share, active)) / len(active) if active else 0.0

    def _compute_served_share(self, instance: Application) -> float:
        """Return the share of an instance's requests that its dependencies can serve."""
        if not (instance.process.running and all(map(self.serves, instance.pools))):
            return 0.0
        served = min(
            (call.success_share_for((instance.path,)) for call in instance.calls), default=1.0
        )
        return round(served, 9)  # Three thirds can sum to slightly less than 1.


def _serves_writes(pool: Pool) -> bool:
    return pool.is_serving


def _serves_reads(pool: Pool) -> bool:
    """Return whether reads are served; most pools stay connected to a read-only server."""
    if pool.reads is not None:
        return pool.reads.is_serving
    server = pool.reached_server
    return pool.is_buffering or (server is not None and server.listening)
