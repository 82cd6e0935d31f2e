"""Simulate incidents in batches, so that workers can share them, and remember their outcomes.

An outcome depends only on its `Incident`. Neither the workers nor the memory of earlier estimates
can therefore change a result: they only save time. A changed design reuses the outcomes of every
part that the change leaves as it was.
"""

from collections.abc import Callable, Generator, Iterable, Sequence
from itertools import count, groupby, islice
from math import isqrt
from typing import Final, NamedTuple

from sengu.experiments.estimate.annual.incidents import (
    History,
    Incident,
    NotIntegrable,
    Outcome,
    Outline,
    read_outline,
    release_worlds,
    simulate,
)
from sengu.experiments.estimate.annual.lasting import draw_sequels
from sengu.experiments.estimate.annual.routes import Subjects
from sengu.experiments.estimate.annual.setup import Setup
from sengu.experiments.estimate.annual.sources import IncidentSource
from sengu.experiments.simulation.maps import MapInOrder, count_local_workers

Steps = Generator[list[Incident], list[Outcome]]
"""Work that yields a batch of incidents whenever it needs their outcomes to continue."""


_TASKS_SQUARED: Final = 4
"""Heuristic: n incidents form about sqrt(this * n) tasks, which keeps them short and few."""

_MAX_OUTCOMES: Final = 40_000
"""The outcomes that a process remembers; each takes about 1 kB."""

_outcomes: dict[Incident, Outcome] = {}
_outlines: dict[tuple[Setup, Subjects], Outline] = {}


class Task(NamedTuple):
    """Some incidents for one worker, and the number of the estimate that needs them."""

    estimate: int
    incidents: list[Incident]

    @property
    def affinity(self) -> object:
        """The world of the first incident."""
        return self.estimate, _identify_world(self.incidents[0])


class _Estimates:
    """The numbers of estimates, and that of the one whose worlds this process keeps."""

    numbers = count(1)
    current = 0


def _identify_world(incident: Incident) -> tuple[Setup, History]:
    return incident.setup, incident.history


def in_parallel(all_steps: Iterable[Steps]) -> Steps:
    """Advance independent pieces of work together, so that their incidents form common batches."""
    batches = {steps: next(steps) for steps in all_steps}
    while batches:
        outcomes = iter((yield [*batch for batch in batches.values()]))
        waiting = batches
        batches = {}
        for steps, batch in waiting.items():
            if following := _resume(steps, [*islice(outcomes, len(batch))]):
                batches[steps] = following


def _resume(steps: Steps, outcomes: list[Outcome]) -> list[Incident] | None:
    """Return the next batch of some work, or None if it has ended."""
    try:
        return steps.send(outcomes)
    except StopIteration:
        return None


class BatchRunner:
    """Runs `Steps`.

    Attributes:
        cost: the work so far, in kernel events. A remembered outcome counts as if it were new.
        on_progress: called whenever the cost has grown.
        sources: the faults that may end a lasting outage, at their present rates.
        unweighted: the names of the sources whose incidents are simulated with all hosts.
    """

    def __init__(self, map_over: MapInOrder = map) -> None:
        self._map_over = map_over
        self._estimate = next(_Estimates.numbers)
        _Estimates.current = self._estimate
        self.cost = 0
        self._worlds: dict[tuple[Setup, History], int] = {}
        self._turns = count(1)
        self.on_progress: Callable[[], object] = lambda: None
        self.sources: Sequence[IncidentSource] = ()
        self.unweighted: frozenset[str] = frozenset()

    def run(self, all_steps: Iterable[Steps]) -> None:
        """Run some pieces of work to their end."""
        steps = in_parallel(all_steps)
        batch = next(steps, None)
        while batch is not None:
            batch = _resume(steps, self._simulate_to_end([*map(self._choose_hosts, batch)]))

    def _simulate_to_end(self, batch: list[Incident]) -> list[Outcome]:
        """Simulate a batch, and then its lasting outages again with the faults that follow them."""
        outcomes = self._simulate(batch)
        places = [place for place, outcome in enumerate(outcomes) if outcome.is_lasting]
        if not places:
            return outcomes

        followed = [self._add_sequels(batch[place]) for place in places]
        for place, outcome in zip(places, self._simulate(followed), strict=True):
            outcomes[place] = outcome._replace(cost=outcome.cost + outcomes[place].cost)
        return outcomes

    def _add_sequels(self, incident: Incident) -> Incident:
        sequels = draw_sequels(self.sources, incident.first.nonce)
        return incident._replace(sequels=sequels, needs_all_hosts=True)

    def _choose_hosts(self, incident: Incident) -> Incident:
        if any(injection.source in self.unweighted for injection in incident.injections):
            return incident._replace(needs_all_hosts=True)
        return incident

    def _simulate(self, batch: list[Incident]) -> list[Outcome]:
        known: dict[Incident, Outcome] = {}
        missing = []
        self._order_worlds(batch)
        for incident in dict.fromkeys(batch):
            if incident in _outcomes:
                known[incident] = _outcomes.pop(incident)
                self.cost += known[incident].cost
            else:
                missing.append(incident)
        tasks = self._divide(missing)
        errors = []
        for task, outcomes in zip(tasks, self._map_over(simulate_task, tasks), strict=True):
            if isinstance(outcomes, NotIntegrable):
                errors.append(outcomes)
                continue
            known.update(zip(task.incidents, outcomes, strict=True))
            self.cost += sum(outcome.cost for outcome in outcomes)
            self.on_progress()
        _remember(known)
        if errors:
            raise errors[0]
        return [known[incident] for incident in batch]

    def _order_worlds(self, batch: list[Incident]) -> None:
        """Number the worlds of a batch, the most recently used first.

        If not all fit into memory, a fixed order would evict each of them before its next turn.
        """
        worlds = dict.fromkeys(map(_identify_world, batch))
        for world in sorted(worlds, key=lambda world: -self._worlds.get(world, 0)):
            self._worlds[world] = next(self._turns)

    def _divide(self, incidents: list[Incident]) -> list[Task]:
        """Divide incidents into tasks, world by world. For local workers, a task has one world."""
        ordered = sorted(incidents, key=lambda incident: self._worlds[_identify_world(incident)])
        size = isqrt(len(ordered) // _TASKS_SQUARED) + 1
        groups = [ordered]
        if count_local_workers(self._map_over) > 1:
            groups = [list(group) for _, group in groupby(ordered, _identify_world)]
        return [
            Task(self._estimate, group[first : first + size])
            for group in groups
            for first in range(0, len(group), size)
        ]


def simulate_task(task: Task) -> list[Outcome] | NotIntegrable:
    """Simulate some incidents; this is what a worker does. It keeps the worlds of one estimate."""
    if task.estimate != _Estimates.current:
        release_worlds()
        _Estimates.current = task.estimate
    try:
        return [simulate(incident) for incident in task.incidents]
    except NotIntegrable as error:
        return error.with_traceback(None)


def _remember(outcomes: dict[Incident, Outcome]) -> None:
    """Add outcomes to the cache, and evict the least recently used."""
    _outcomes.update(outcomes)
    excess = max(0, len(_outcomes) - _MAX_OUTCOMES)
    for incident in list(islice(_outcomes, excess)):
        del _outcomes[incident]


def find_outline(setup: Setup, subjects: Subjects) -> Outline:
    """Return `read_outline`, without building a world again if it is remembered."""
    if (setup, subjects) not in _outlines:
        if len(_outlines) > _MAX_OUTCOMES // 100:
            _outlines.clear()
        _outlines[setup, subjects] = read_outline(setup, subjects)
    return _outlines[setup, subjects]


def forget_outcomes() -> None:
    """Make later estimates simulate everything again, as tests and benchmarks may need."""
    _outcomes.clear()
    _outlines.clear()
