"""Simulate single incidents, each from a checkpoint of a world at rest."""

from __future__ import annotations

from functools import partial
from typing import Final, NamedTuple

from sengu.experiments.annual.harm import LONG, Floats, count_long_split_brains, read_harm
from sengu.experiments.annual.sampling import Injection
from sengu.experiments.annual.sources import IncidentSource
from sengu.experiments.simulation.recording.driven_world import (
    DrivenWorld,
    Resettable,
    RunConfig,
    build_run,
)
from sengu.experiments.simulation.recording.garbage import collect_after_trial
from sengu.experiments.simulation.recording.rest_state import RestState, read_rest_state
from sengu.experiments.simulation.world.faults import resolve_targets
from sengu.experiments.simulation.world.patch_days import begin_round
from sengu.experiments.spec.profile import DAY_NS, ProfileSpec
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.assembly.faults.effects import site_fault_stream
from sengu.sim.clock import FOREVER_NS, to_seconds

_SETTLING_NS: Final = 7 * DAY_NS
_SETTLING_EVENTS: Final = 1000
"""Heuristic: a world never comes to rest if it has this many events so long after its last fault.

Time alone would not do, since an operator's delay has a heavy tail.
"""

_NEVER_NS: Final = FOREVER_NS // 2
"""A timer that is further away stands for no timeout at all, and does not keep a world busy."""

_GAP_NS: Final = (DAY_NS, 13 * DAY_NS)
"""Heuristic: the range of the time between two incidents. It randomises the timers' phases."""

_GRID_NS: Final = 30 * DAY_NS
"""A gap starts at a multiple of this, so that similar designs meet the same timer phases."""

_MAX_CHECKPOINTS: Final = 64
"""A checkpoint of the largest shipped design takes about 4 MB."""

_RESET_COST: Final = 20
"""Measured: restoring a checkpoint and reading the result take as long as this many events."""


class NotIntegrable(Exception):
    """The annual figures cannot be derived from single incidents; the message says why."""


class History(NamedTuple):
    """A way to reach a state: the replication number of a world, and the faults since its start."""

    replication: int
    injections: tuple[Injection, ...] = ()


class Outcome(NamedTuple):
    """The result of an incident.

    Attributes:
        harm: a harm vector.
        state: the state that it leaves.
        duration_s: from the first fault until the world is at rest.
        active_s: from the first fault until the last one has ended.
        cost: the work of simulating it, in kernel events.
    """

    harm: Floats
    state: RestState
    duration_s: float
    active_s: float
    cost: int


class IncidentRunner:
    """Simulates the incidents of one design; ``cost`` is the work so far, in kernel events."""

    def __init__(
        self, design: DesignSpec, profile: ProfileSpec, sources: list[IncidentSource], seed: int
    ) -> None:
        self._order = partial(RunConfig, "", design, "", profile, seed)
        self._design, self._sources = design, sources
        self._worlds: dict[History, Resettable[DrivenWorld]] = {}
        self.cost = 0

    def initial_state(self) -> RestState:
        """Return the state that the design file describes."""
        return read_rest_state(self._restore(History(0)).world)

    def write_rates(self) -> dict[str, float]:
        """Return the writes a second to each data store."""
        world = self._restore(History(0)).world
        rates = dict.fromkeys(world.stores, 0.0)
        for instance in world.instances:
            for pool in instance.pools:
                rates[pool.store] += pool.spec.write_rate
        return rates

    def run(
        self, history: History, first: Injection, second: tuple[int, Injection] | None = None
    ) -> Outcome:
        """Simulate an incident; ``second`` is an overlapping fault, after a delay in ns.

        Raises NotIntegrable if the design does not recover from a single fault. The harm of a pair
        counts for at most `_SETTLING_NS` after its faults: whole years would be too few to meet it.
        """
        run = self._restore(history)
        collect_after_trial()
        _wait(run, first)
        start_ns, events, before = run.kernel.now, run.kernel.events, _harm_so_far(run)
        self._inject(run, first)
        if second:
            run.kernel.run_until(start_ns + second[0])
            self._inject(run, second[1])
        while run.world.board.active and run.kernel.next_due_ns() is not None:
            run.kernel.step()
        active_s = to_seconds(run.kernel.now - start_ns)
        if second:
            run.kernel.run_until(run.kernel.now + _SETTLING_NS)
        else:
            _run_to_rest(run)
        cost = _RESET_COST + run.kernel.events - events
        self.cost += cost
        # Differences of running totals leave rounding errors.
        harm = (_harm_so_far(run) - before).round(6)
        harm[LONG] = count_long_split_brains(harm)
        return Outcome(
            harm, read_rest_state(run.world), to_seconds(run.kernel.now - start_ns), active_s, cost
        )

    def _restore(self, history: History) -> DrivenWorld:
        world = self._worlds.pop(history, None) or Resettable(partial(self._replay, history))
        self._worlds[history] = world
        if len(self._worlds) > _MAX_CHECKPOINTS:
            del self._worlds[next(iter(self._worlds))]
        return world.reset()

    def _replay(self, history: History) -> DrivenWorld:
        run = build_run(self._order(history.replication), driven=True)
        for store in run.world.stores.values():
            store.use_mean_lag()  # Rare long lags cause most of the loss, and a sample misses them.
        _run_to_rest(run)
        for injection in history.injections:
            _wait(run, injection)
            self._inject(run, injection)
            _run_to_rest(run)
        return run

    def _inject(self, run: DrivenWorld, injection: Injection) -> None:
        source = self._sources[injection.source]
        if work := source.planned:
            begin_round(run.world, source.cause, work, resolve_targets(work, self._design))
            run.kernel.run_until(run.kernel.now + 1)
            return
        for host, is_affected in zip(source.exposed_hosts, injection.hosts, strict=True):
            site_fault_stream(run.kernel, source.cause, source.target, host).put(
                float(not is_affected)
            )
        run.trigger(source.number, injection.quantile)


def _wait(run: DrivenWorld, injection: Injection) -> None:
    """Switch to the random numbers of an incident, and let the time before it pass.

    Tiebreakers are redrawn too. Otherwise the few worlds of a state would decide every election.
    """
    run.kernel.branch(injection.nonce)
    for store in run.world.stores.values():
        store.redraw_tiebreakers()
    start_ns = run.kernel.now + -run.kernel.now % _GRID_NS
    run.kernel.run_until(start_ns + run.kernel.stream("annual", "gap").between(*_GAP_NS))


def _harm_so_far(run: DrivenWorld) -> Floats:
    run.recorder.close()
    return read_harm(run.recorder)


def _run_to_rest(run: DrivenWorld) -> None:
    """Run until no event is scheduled; raise NotIntegrable unless the service has recovered."""
    kernel, board = run.kernel, run.world.board
    last_fault_ns, late_events = kernel.now, 0
    while (due_ns := kernel.next_due_ns()) is not None:
        if board.active:
            last_fault_ns = due_ns
        elif due_ns > kernel.now + _NEVER_NS:
            break
        elif due_ns > last_fault_ns + _SETTLING_NS:
            late_events += 1
            if late_events > _SETTLING_EVENTS:
                raise NotIntegrable("the design does not come to rest after some faults")
        kernel.step()
    if run.world.service.availability_class in ("down", "split-brain"):
        raise NotIntegrable("the design does not recover from some faults")
