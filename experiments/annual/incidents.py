"""Simulate single incidents, each from a checkpoint of a world at rest."""

from __future__ import annotations

from functools import partial
from hashlib import sha256
from typing import Final, NamedTuple

import numpy as np

from sengu.experiments.annual.harm import (
    LONG,
    LOST,
    Floats,
    count_long_split_brains,
    mark_data_loss,
    read_harm,
)
from sengu.experiments.annual.injector import count_boot_faults, inject
from sengu.experiments.annual.routes import Goal, Subjects, pursue
from sengu.experiments.annual.sampling import Injection
from sengu.experiments.annual.sources import IncidentSource, read_sources
from sengu.experiments.simulation.recording.driven_world import (
    DrivenWorld,
    Resettable,
    RunConfig,
    build_run,
)
from sengu.experiments.simulation.recording.garbage import collect_after_run, collect_after_trial
from sengu.experiments.simulation.recording.rest_state import RestState, read_rest_state
from sengu.experiments.simulation.recording.side_effects import read_baseline
from sengu.experiments.simulation.world.world import World
from sengu.experiments.spec.parts import SideEffects
from sengu.experiments.spec.profile import DAY_NS, ProfileSpec
from sengu.models.assembly.design.design import DesignSpec
from sengu.sim.clock import FOREVER_NS, YEAR_NS, to_seconds
from sengu.sim.process_lock import exclusive

_SETTLING_NS: Final = 7 * DAY_NS
_SETTLING_EVENTS: Final = 1000
"""Heuristic: a world never comes to rest if it has this many events so long after its last fault.

Time alone would not do, since an operator's delay has a heavy tail.
"""

_NEVER_NS: Final = FOREVER_NS // 2
"""A timer that is further away stands for no timeout at all, and does not keep a world busy."""

_MAX_FAULT_NS: Final = 100 * YEAR_NS
"""Heuristic: a fault that lasts ten service lives is a state of the design, and no incident."""

_GAP_NS: Final = (DAY_NS, 13 * DAY_NS)
"""Heuristic: the range of the time between two incidents. It randomises the timers' phases."""

_GRID_NS: Final = 30 * DAY_NS
"""A gap starts at the next multiple of this, so that similar designs meet the same timer phases."""

_MAX_HOSTS: Final = 2500
"""The hosts of all checkpoints that a process keeps; a world counts as ten more than it has."""

_RESET_COST: Final = 20
"""Measured: restoring a checkpoint and reading the result take as long as this many events."""


class NotIntegrable(Exception):
    """The annual figures cannot be derived from single incidents; the message says why."""


class Setup:
    """A design under a profile, with a seed. Equal setups share their worlds and outcomes."""

    def __init__(self, design: DesignSpec, profile: ProfileSpec, seed: int) -> None:
        self.design, self.profile, self.seed = design, profile, seed
        text = f"{design.model_dump_json()} {profile.model_dump_json()} {seed}"
        self._digest = sha256(text.encode()).digest()

    def __eq__(self, other: object) -> bool:
        return isinstance(other, Setup) and other._digest == self._digest

    def __hash__(self) -> int:
        return hash(self._digest)


class History(NamedTuple):
    """A way to reach a state.

    Attributes:
        replication: the replication number of a new world.
        injections: the faults since its start.
        goals: the state in which each part must then be; their moves are further faults.
    """

    replication: int
    injections: tuple[Injection, ...] = ()
    goals: tuple[Goal, ...] = ()


class Incident(NamedTuple):
    """An incident to simulate; ``second`` is an overlapping fault, after a delay in ns."""

    setup: Setup
    subjects: Subjects
    history: History
    first: Injection
    second: tuple[int, Injection] | None = None


class Outcome(NamedTuple):
    """The result of an incident.

    Attributes:
        harm: a harm vector.
        state: the state that it leaves.
        duration_s: from the first fault until the world is at rest.
        active_s: from the first fault until the last one has ended.
        cost: the work of simulating it, in kernel events.
        side_effects: the hosts, processes and data stores that it changed.
        boot_faults: the number of at-boot faults on the hosts that its fault booted.
        missed: the result of `pursue`. If the world missed its goals, nothing was simulated.
    """

    harm: Floats
    state: RestState
    duration_s: float
    active_s: float
    cost: int
    side_effects: SideEffects = SideEffects()
    boot_faults: int = 0
    missed: frozenset[Subjects] = frozenset()


class Outline(NamedTuple):
    """The initial state of a setup, its sources' names, and the writes a second to each store."""

    state: RestState
    sources: frozenset[str]
    write_rates: dict[str, float]


class _Stage(NamedTuple):
    """A world at rest, the sources of its faults by name, and the result of `pursue`."""

    run: Resettable[DrivenWorld]
    sources: dict[str, IncidentSource]
    missed: frozenset[Subjects]


_stages: dict[tuple[Setup, History], _Stage] = {}
"""The worlds of this process, the most recently used last."""


@exclusive
def read_outline(setup: Setup, subjects: Subjects) -> Outline:
    """Describe the world that the design file states. Raises ValueError for an unknown target."""
    stage = _find_stage(setup, History(0))
    world = stage.run.reset().world
    return Outline(read_rest_state(world, subjects), frozenset(stage.sources), _write_rates(world))


def _write_rates(world: World) -> dict[str, float]:
    pools = world.service.pools
    return {name: sum((pool.spec.write_rate for pool in pools[name]), 0.0) for name in world.stores}


@exclusive
def simulate(incident: Incident) -> Outcome:
    """Simulate an incident; the outcome depends on nothing else.

    Raises NotIntegrable if the design does not recover from a single fault. The harm of a pair
    counts for at most `_SETTLING_NS` after its faults: whole years would be too few to meet it.
    """
    stage, second = _find_stage(incident.setup, incident.history), incident.second
    if stage.missed:
        return Outcome(np.zeros(0), RestState((), ()), 0.0, 0.0, 0, missed=stage.missed)
    run = stage.run.reset()
    collect_after_trial()
    rested_ns, baseline = run.kernel.now, read_baseline(run.world)
    _wait(run, incident.first)
    start_ns, events, before = run.kernel.now, run.kernel.events, _harm_so_far(run)
    armed = inject(run, stage.sources[incident.first.source], incident.first)
    if second:
        run.kernel.run_until(start_ns + second[0])
        inject(run, stage.sources[second[1].source], second[1])
    while run.world.board.active and (due_ns := run.kernel.next_due_ns()) is not None:
        if due_ns > start_ns + _MAX_FAULT_NS:
            raise NotIntegrable("some faults last for more than a century")
        run.kernel.step()
    active_s = to_seconds(run.kernel.now - start_ns)
    if second:
        run.kernel.run_until(run.kernel.now + _SETTLING_NS)
    else:
        _run_to_rest(run)
    # Differences of running totals leave rounding errors.
    harm = (_harm_so_far(run) - before).round(6)
    harm[LONG] = count_long_split_brains(harm)
    if harm[LOST]:
        mark_data_loss(harm, _write_rates(run.world), to_seconds(start_ns - rested_ns))
    state = read_rest_state(run.world, incident.subjects)
    cost = _RESET_COST + run.kernel.events - events
    duration_s, effects = (
        to_seconds(run.kernel.now - start_ns),
        baseline.find_side_effects(run.world),
    )
    return Outcome(harm, state, duration_s, active_s, cost, effects, count_boot_faults(armed))


@exclusive
def release_worlds() -> None:
    """Free the worlds of this process."""
    _stages.clear()
    collect_after_run()


def _find_stage(setup: Setup, history: History) -> _Stage:
    stage = _stages.pop((setup, history), None) or _build_stage(setup, history)
    _stages[setup, history] = stage
    return stage


def _build_stage(setup: Setup, history: History) -> _Stage:
    while sum(len(kept.design.hosts) + 10 for kept, _ in _stages) > _MAX_HOSTS:
        del _stages[next(iter(_stages))]
    sources: dict[str, IncidentSource] = {}
    missed: set[Subjects] = set()

    def run_incident(run: DrivenWorld, injection: Injection) -> None:
        _wait(run, injection)
        inject(run, sources[injection.source], injection)
        _run_to_rest(run)

    def replay() -> DrivenWorld:
        config = RunConfig("", setup.design, "", setup.profile, setup.seed, history.replication)
        run = build_run(config, driven=True)
        sources.update((source.name, source) for source in read_sources(run.world, setup.profile))
        for store in run.world.stores.values():
            store.use_mean_lag()  # Rare long lags cause most of the loss, and a sample misses them.
        _run_to_rest(run)
        for injection in history.injections:
            run_incident(run, injection)
        missed.update(pursue(history.goals, run.world, partial(run_incident, run)))
        return run

    return _Stage(Resettable(replay), sources, frozenset(missed))


def _wait(run: DrivenWorld, injection: Injection) -> None:
    """Switch to the random numbers of an incident, and let the time before it pass.

    Tiebreakers are redrawn too. Otherwise the few worlds of a state would decide every election.
    """
    run.kernel.streams.redraw(injection.nonce)
    for store in run.world.stores.values():
        store.redraw_tiebreakers()
    start_ns = (run.kernel.now // _GRID_NS + 1) * _GRID_NS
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
