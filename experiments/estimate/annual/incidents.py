"""Simulate single incidents, each from a checkpoint of a world at rest."""

from collections.abc import Callable, Mapping, Sequence
from functools import partial
from operator import itemgetter
from typing import Final, NamedTuple

import numpy as np

from sengu.experiments.cache.memoize import cached
from sengu.experiments.estimate.annual.cache_keys import make_incident_key
from sengu.experiments.estimate.annual.harm import (
    Floats,
    extend_outage,
    index_of,
)
from sengu.experiments.estimate.annual.injector import Armed, count_boot_faults, inject
from sengu.experiments.estimate.annual.lasting import LIFE_S, Sequel, find_mean_within_life_s
from sengu.experiments.estimate.annual.meter import IncidentMeter
from sengu.experiments.estimate.annual.routes import RouteGoal, Subjects, pursue
from sengu.experiments.estimate.annual.sampling import Injection
from sengu.experiments.estimate.annual.setup import Setup
from sengu.experiments.estimate.annual.sources import IncidentSource, read_sources
from sengu.experiments.estimate.annual.weighting import WeightedFaults, find_weighting
from sengu.experiments.simulation.recording.driven_world import (
    DrivenWorld,
    RunConfig,
    build_run,
)
from sengu.experiments.simulation.recording.garbage import collect_after_run, collect_after_trial
from sengu.experiments.simulation.recording.incident_shortcuts import enable_shortcuts
from sengu.experiments.simulation.recording.redundancy import (
    Redundancy,
    read_redundancy,
    read_write_rates,
)
from sengu.experiments.simulation.recording.resettable import Resettable
from sengu.experiments.simulation.recording.rest_state import RestState, read_rest_state
from sengu.experiments.simulation.recording.side_effects import read_baseline
from sengu.experiments.simulation.recording.weights import Undecided, Weights
from sengu.experiments.spec.parts import SideEffects
from sengu.experiments.spec.profile import DAY_NS
from sengu.sim.clock import FOREVER_NS, YEAR_NS, YEAR_S, to_seconds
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

_SEQUEL_NS: Final = DAY_NS // 24
"""Heuristic: the time for which a lasting outage is watched, at first and after each sequel."""

GRID_NS: Final = 30 * DAY_NS
"""A gap starts at the next multiple of this, so that similar designs meet the same timer phases."""

_MAX_OBJECTS: Final = 2_000_000
"""The objects in all worlds that a process keeps. Measured: each takes about 250 bytes."""

_RESET_COST: Final = 20
"""Measured: restoring a checkpoint and reading the result take as long as this many events."""

_BUILD_COST: Final = 100
"""Measured: building a world takes as long as this many events."""


class NotIntegrable(Exception):
    """The annual estimates cannot be derived from single incidents; the message says why."""


class History(NamedTuple):
    """A way to reach a state.

    Attributes:
        replication: the replication number of a new world.
        injections: the faults since its start.
        goals: the state in which each part must then be; their moves are further faults.
        is_shared: its world is saved for many incidents.
    """

    replication: int
    injections: tuple[Injection, ...] = ()
    goals: tuple[RouteGoal, ...] = ()
    is_shared: bool = True


class Incident(NamedTuple):
    """An incident to simulate.

    Attributes:
        second: an overlapping fault, after a delay in ns.
        needs_all_hosts: weighted hosts have failed their check for one of its faults.
        omits_first: only the later faults occur, at the same times as with the first.
        third: one more fault, after a delay in ns that is no shorter than that of the second.
        sequels: the later faults that may end a lasting outage; None unless it is followed.
    """

    setup: Setup
    subjects: Subjects
    history: History
    first: Injection
    second: tuple[int, Injection] | None = None
    needs_all_hosts: bool = False
    omits_first: bool = False
    third: tuple[int, Injection] | None = None
    sequels: tuple[Sequel, ...] | None = None

    @property
    def later_faults(self) -> list[tuple[int, Injection]]:
        """The faults after the first one, each with its delay in ns."""
        return [fault for fault in (self.second, self.third) if fault]

    @property
    def injections(self) -> tuple[Injection, ...]:
        """Its one to three faults."""
        return self.first, *(injection for _, injection in self.later_faults)

    @property
    def affinity(self) -> object:
        """A key that is equal for incidents that start from the same saved world."""
        return self.setup, self.history._replace(is_shared=True)


class Outcome(NamedTuple):
    """The result of an incident.

    Attributes:
        harm: a harm vector.
        state: the state that it leaves.
        duration_s: from the first fault until the world is at rest.
        active_s: from the first fault until the last one has ended.
        cost: the work of simulating it, in kernel events, including those that shortcuts saved.
        side_effects: the hosts, processes and data stores that it changed.
        boot_faults: the number of at-boot faults on the hosts that its fault booted.
        missed: the result of `pursue`. If the world missed its goals, nothing was simulated.
        undecided: the downtime and the lost writes of which weighted hosts cannot be sure.
        redundancy: the condition of the data stores just before a fault first ended.
        is_lasting: overlapping faults have left an outage. Its harm needs `Incident.sequels`.
    """

    harm: Floats
    state: RestState
    duration_s: float
    active_s: float
    cost: int
    side_effects: SideEffects = SideEffects()
    boot_faults: int = 0
    missed: frozenset[Subjects] = frozenset()
    undecided: Undecided = Undecided()
    redundancy: tuple[Redundancy, ...] = ()
    is_lasting: bool = False


_NOT_SIMULATED: Final = Outcome(
    harm=np.zeros(0), state=RestState((), ()), duration_s=0.0, active_s=0.0, cost=0
)


class Outline(NamedTuple):
    """The initial state of a setup, its sources' names, and the writes a second to each store."""

    state: RestState
    sources: frozenset[str]
    write_rates: dict[str, float]


class _Stage(NamedTuple):
    """A world at rest, the sources of its faults by name, and the result of `pursue`."""

    run: Resettable[tuple[DrivenWorld, Weights | None]]
    sources: dict[str, IncidentSource]
    missed: frozenset[Subjects]


_stages: dict[tuple[Setup, History, bool], _Stage] = {}
"""The worlds of this process, the most recently used last."""


@exclusive
def read_outline(setup: Setup, subjects: Subjects) -> Outline:
    """Describe the world that the design file states. Raises ValueError for an unknown target."""
    weighting = find_weighting(setup)
    stage = _find_stage(setup, History(0), is_weighted=weighting is not None)
    run, _ = stage.run.reset()
    return Outline(
        state=read_rest_state(run.world, subjects),
        sources=frozenset(weighting.sources if weighting else stage.sources),
        write_rates=read_write_rates(run.world),
    )


@exclusive
@cached(make_incident_key)
def simulate(incident: Incident) -> Outcome:
    """Simulate an incident; the outcome depends on nothing else.

    Raises NotIntegrable if the design does not recover from a single fault.
    """
    return _run_incident(incident)


@exclusive
def observe(incident: Incident, on_start: Callable[[DrivenWorld], object]) -> Outcome:
    """Simulate an incident again, in a world of its own; ``on_start`` may add meters to that."""
    history = incident.history._replace(is_shared=False)
    return _run_incident(incident._replace(history=history), on_start)


def _run_incident(
    incident: Incident, on_start: Callable[[DrivenWorld], object] = lambda run: None
) -> Outcome:
    placement = _place(incident)
    collect_after_trial()
    stage = _find_stage(incident.setup, incident.history, is_weighted=placement is not None)
    run, weights = stage.run.reset()
    world_cost = 0 if incident.history.is_shared else _BUILD_COST + _count_events(run)
    if stage.missed:
        return _NOT_SIMULATED._replace(cost=world_cost, missed=stage.missed)
    injections = incident.injections
    if weights and placement:
        weights.assign(placement.blocks)
        injections = placement.injections

    baseline = read_baseline(run.world)
    _wait(run, incident.first)
    start_ns = run.kernel.now
    events_before = _count_events(run)
    meter = IncidentMeter(run)
    at_rest = read_redundancy(run.world)
    on_start(run)

    armed: Armed = {}
    if not incident.omits_first:
        armed = inject(run, stage.sources[injections[0].source], injections[0])
    for (delay_ns, _), injection in zip(incident.later_faults, injections[1:], strict=True):
        run.kernel.run_until(start_ns + delay_ns)
        inject(run, stage.sources[injection.source], injection)
    _run_until_faults_end(run, start_ns)
    end_ns = run.kernel.now
    if incident.second:
        _settle_pair(run, start_ns)
    else:
        _run_to_rest(run)

    harm = meter.read_harm()
    if not incident.second:
        _require_recent_losses(at_rest, harm)
    is_lasting = _is_in_outage(run)
    if is_lasting and incident.sequels is not None:
        _follow_outage(run, meter, harm, stage.sources, incident.sequels)

    return Outcome(
        harm=harm,
        state=read_rest_state(run.world, incident.subjects),
        duration_s=to_seconds(run.kernel.now - start_ns),
        active_s=to_seconds(max(end_ns, meter.boot_faults_end_ns) - start_ns),
        cost=world_cost + _RESET_COST + _count_events(run) - events_before,
        side_effects=baseline.find_side_effects(run.world),
        boot_faults=count_boot_faults(armed),
        undecided=_read_undecided(weights),
        redundancy=meter.redundancy or read_redundancy(run.world),
        is_lasting=is_lasting,
    )


def _follow_outage(
    run: DrivenWorld,
    meter: IncidentMeter,
    harm: Floats,
    sources: Mapping[str, IncidentSource],
    sequels: Sequence[Sequel],
) -> None:
    """Add a lasting outage to ``harm``. The years between its sequels are not simulated."""
    before = meter.read_harm()
    run.kernel.run_until(run.kernel.now + _SEQUEL_NS)
    per_second = (meter.read_harm() - before) / to_seconds(_SEQUEL_NS)

    lasts_s = LIFE_S
    for delay_s, injection in sequels:
        start_ns = run.kernel.now
        inject(run, sources[injection.source], injection)
        _run_until_faults_end(run, start_ns)
        run.kernel.run_until(run.kernel.now + _SEQUEL_NS)
        if not _is_in_outage(run):
            lasts_s = delay_s
            break
    extend_outage(harm, per_second, find_mean_within_life_s(lasts_s))


def _require_recent_losses(at_rest: Sequence[Redundancy], harm: Floats) -> None:
    """Raise NotIntegrable if an incident has lost writes that a replica had missed before it.

    That loss grows with the time spent in the state, which a single incident does not have.
    """
    names = tuple(store.name for store in at_rest)
    shortest_gap_s = to_seconds(_GAP_NS[0])
    for store in at_rest:
        if not store.has_stale_replica or harm[index_of(f"data_lost:{store.name}", names)]:
            continue
        lost = harm[index_of(f"writes_lost:{store.name}", names)]
        split_s = harm[index_of(f"split_brain_s:{store.name}", names)]
        if lost > store.writes_per_s * (shortest_gap_s + split_s):
            raise NotIntegrable(f"a replica of {store.name} can stay behind, and be promoted")


@exclusive
def release_worlds() -> None:
    """Free the worlds of this process."""
    _stages.clear()
    collect_after_run()


@exclusive
def trim_worlds(count: int) -> None:
    """Drop all but the ``count`` most recently used worlds of this process."""
    while len(_stages) > count:
        del _stages[next(iter(_stages))]


def _count_events(run: DrivenWorld) -> int:
    """Count the events that shortcuts have saved too, or the budget would spend them again."""
    return run.kernel.events + run.kernel.saved_events


def _read_undecided(weights: Weights | None) -> Undecided:
    if weights is None:
        return Undecided()
    return weights.read_undecided() if weights.have_recovered else Undecided(YEAR_S)


def _place(incident: Incident) -> WeightedFaults | None:
    """Return the faults of an incident on weighted hosts; None if they need the full design."""
    weighting = None if incident.needs_all_hosts else find_weighting(incident.setup)
    return weighting.place(incident.injections) if weighting else None


def _find_stage(setup: Setup, history: History, *, is_weighted: bool) -> _Stage:
    key = setup, history, is_weighted
    stage = _stages.pop(key, None) or _build_stage(setup, history, is_weighted=is_weighted)
    if history.is_shared:
        _stages[key] = stage
    return stage


def _evict_stages() -> None:
    """Drop the least recently used worlds until the rest fit into `_MAX_OBJECTS`."""
    while sum(stage.run.size for stage in _stages.values()) > _MAX_OBJECTS:
        oldest = next(iter(_stages))
        del _stages[oldest]


def _build_stage(setup: Setup, history: History, *, is_weighted: bool) -> _Stage:
    _evict_stages()
    sources: dict[str, IncidentSource] = {}
    missed: set[Subjects] = set()
    weighting = find_weighting(setup) if is_weighted else None
    design = weighting.fleet.design if weighting else setup.design

    def run_incident(run: DrivenWorld, injection: Injection) -> None:
        # Only the state that it leaves matters, and `pursue` verifies that.
        if weighting and (placement := weighting.place((injection,))):
            (injection,) = placement.injections
        if injection.source in sources:
            _wait(run, injection)
            inject(run, sources[injection.source], injection)
            _run_to_rest(run)

    def replay() -> tuple[DrivenWorld, Weights | None]:
        config = RunConfig(
            design_name="",
            design=design,
            profile_name="",
            profile=setup.profile,
            seed=setup.seed,
            replication=history.replication,
        )
        run = build_run(config, driven=True)
        enable_shortcuts(run)
        weights = Weights(run.world, weighting.fleet.blocks) if weighting else None
        sources.update((source.name, source) for source in read_sources(run.world, setup.profile))
        for store in run.world.stores.values():
            store.use_mean_lag()  # Rare long lags cause most of the loss, and a sample misses them.
        _run_to_rest(run)
        for injection in history.injections:
            run_incident(run, injection)
        missed.update(pursue(history.goals, run.world, partial(run_incident, run)))
        return run, weights

    # This fills sources and missed.
    resettable = Resettable(replay, once=not history.is_shared, world_of=itemgetter(0))
    return _Stage(resettable, sources, frozenset(missed))


def _wait(run: DrivenWorld, injection: Injection) -> None:
    """Switch to the random numbers of an incident, and let the time before it pass.

    Tiebreakers and shuffled hosts lines are redrawn too. Otherwise the few worlds of a state would
    decide every election, and which instance gets the calls.
    """
    run.kernel.streams.redraw(injection.nonce)
    for store in run.world.stores.values():
        store.redraw_tiebreakers()
    if run.world.names:
        run.world.names.reshuffle()
    start_ns = (run.kernel.now // GRID_NS + 1) * GRID_NS
    gap_ns = run.kernel.stream("annual", "gap").between(*_GAP_NS)
    run.kernel.run_until(start_ns + gap_ns)


def _run_until_faults_end(run: DrivenWorld, start_ns: int) -> None:
    while run.world.board.active and (due_ns := run.kernel.next_due_ns()) is not None:
        if due_ns > start_ns + _MAX_FAULT_NS:
            raise NotIntegrable("some faults last for more than a century")
        run.kernel.step()


def _settle_pair(run: DrivenWorld, start_ns: int) -> None:
    """Run for `_SETTLING_NS`; again after an at-boot fault that outlasts this time."""
    run.kernel.run_until(run.kernel.now + _SETTLING_NS)
    if run.world.board.active:
        _run_until_faults_end(run, start_ns)
        run.kernel.run_until(run.kernel.now + _SETTLING_NS)
    if _is_in_outage(run):
        _run_while_busy(run, patience_ns=0)  # An operator may be even later.


def _run_to_rest(run: DrivenWorld) -> None:
    """Run until no event is scheduled; raise NotIntegrable unless the service has recovered."""
    if not _run_while_busy(run, patience_ns=_SETTLING_NS):
        raise NotIntegrable("the design does not stabilise after some faults")
    if _is_in_outage(run):
        raise NotIntegrable("the design does not recover from some faults")


def _run_while_busy(run: DrivenWorld, patience_ns: int) -> bool:
    """Return whether the world comes to rest, within `_SETTLING_EVENTS` after ``patience_ns``."""
    kernel = run.kernel
    board = run.world.board
    last_fault_ns = kernel.now
    late_events = 0
    while (due_ns := kernel.next_due_ns()) is not None:
        if board.active:
            last_fault_ns = due_ns
        elif due_ns > kernel.now + _NEVER_NS:
            break
        elif due_ns > last_fault_ns + patience_ns:
            late_events += 1
            if late_events > _SETTLING_EVENTS:
                return False
        kernel.step()
    return True


def _is_in_outage(run: DrivenWorld) -> bool:
    return run.world.service.availability_class in ("down", "split-brain")
