"""Simulate incidents in batches, so that workers can share them, and remember their outcomes.

An outcome depends only on its `Incident`. Neither the workers nor the memory of earlier estimates
can therefore change a result: they only save time. A changed design reuses the outcomes of every
part that the change leaves as it was.
"""

from __future__ import annotations

from collections.abc import Callable, Generator, Iterable
from itertools import islice
from math import isqrt
from typing import Final

from sengu.experiments.annual.incidents import (
    History,
    Incident,
    NotIntegrable,
    Outcome,
    Outline,
    read_outline,
    simulate,
)
from sengu.experiments.annual.routes import Subjects
from sengu.experiments.annual.setup import Setup

Steps = Generator[list[Incident], list[Outcome], None]
"""Work that yields a batch of incidents whenever it needs their outcomes to continue."""

Task = tuple[int, list[Incident]]
Result = tuple[int, list[Outcome] | NotIntegrable]
"""Some incidents of a batch, and their outcomes; both with the number of the task."""

MapTasks = Callable[[Callable[[Task], Result], list[Task]], Iterable[Result]]
"""A map function; its results may come in any order."""

_TASKS_SQUARED: Final = 4
"""Heuristic: n incidents form about sqrt(this * n) tasks, which keeps them short and few."""

_MAX_OUTCOMES: Final = 40_000
"""The outcomes that a process remembers; each takes about 1 kB."""

_outcomes: dict[Incident, Outcome] = {}
_outlines: dict[tuple[Setup, Subjects], Outline] = {}


def in_parallel(all_steps: Iterable[Steps]) -> Steps:
    """Advance independent pieces of work together, so that their incidents form common batches."""
    batches = {steps: next(steps) for steps in all_steps}
    while batches:
        outcomes = iter((yield [incident for batch in batches.values() for incident in batch]))
        waiting, batches = batches, {}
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
        unweighted: the names of the sources whose incidents are simulated with all hosts.
    """

    def __init__(self, map_over: MapTasks = map) -> None:
        self._map_over, self.cost = map_over, 0
        self._worlds: dict[tuple[Setup, History], int] = {}
        self.on_progress: Callable[[], object] = lambda: None
        self.unweighted: frozenset[str] = frozenset()

    def run(self, all_steps: Iterable[Steps]) -> None:
        """Run some pieces of work to their end."""
        steps = in_parallel(all_steps)
        batch = next(steps, None)
        while batch is not None:
            batch = _resume(steps, self._simulate([*map(self._choose_hosts, batch)]))

    def _choose_hosts(self, incident: Incident) -> Incident:
        if any(injection.source in self.unweighted for injection in incident.injections):
            return incident._replace(needs_all_hosts=True)
        return incident

    def _simulate(self, batch: list[Incident]) -> list[Outcome]:
        # With the worlds in a fixed order, each worker tends to get those that it has built.
        ranks = {
            incident: self._worlds.setdefault((incident.setup, incident.history), len(self._worlds))
            for incident in batch
        }
        known = {incident: _outcomes.pop(incident) for incident in ranks if incident in _outcomes}
        self.cost += sum(outcome.cost for outcome in known.values())
        missing = sorted((item for item in ranks if item not in known), key=ranks.__getitem__)
        size = isqrt(len(missing) // _TASKS_SQUARED) + 1
        tasks = [missing[first : first + size] for first in range(0, len(missing), size)]
        errors: dict[int, NotIntegrable] = {}
        for number, outcomes in self._map_over(simulate_task, [*enumerate(tasks)]):
            if isinstance(outcomes, NotIntegrable):
                errors[number] = outcomes
                continue
            known.update(zip(tasks[number], outcomes, strict=True))
            self.cost += sum(outcome.cost for outcome in outcomes)
            self.on_progress()
        _outcomes.update(known)
        for incident in [*islice(_outcomes, max(0, len(_outcomes) - _MAX_OUTCOMES))]:
            del _outcomes[incident]
        if errors:
            raise errors[min(errors)]
        return [known[incident] for incident in batch]


def simulate_task(task: Task) -> Result:
    """Simulate some incidents; this is what a worker does."""
    number, incidents = task
    try:
        return number, [*map(simulate, incidents)]
    except NotIntegrable as error:
        return number, error.with_traceback(None)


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
