"""A stratum: a state of a design, and the worlds in which its incidents are simulated."""

from collections.abc import Callable, Generator, Sequence
from dataclasses import dataclass, field
from typing import Final, NamedTuple

from sengu.experiments.estimate.annual.incidents import History, Incident, Outcome
from sengu.experiments.estimate.annual.routes import RouteGoal, Subjects
from sengu.experiments.estimate.annual.sampling import Injection
from sengu.experiments.estimate.annual.setup import Setup
from sengu.experiments.simulation.recording.rest_state import RestState

_MIN_WORLDS: Final = 2

_AGEING_ATTEMPTS: Final = 3
"""Heuristic: a saved world is used after this many aged ones have missed their state."""

Simulated = list[tuple[Incident, Outcome]]


class Ageing(NamedTuple):
    """A recipe for ageing a world.

    Attributes:
        draw_past: returns the faults to replay, for a random integer.
        goals: the route from there to the state; empty if the saved worlds have it.
    """

    draw_past: Callable[[int], tuple[Injection, ...]]
    goals: tuple[RouteGoal, ...]


class Draw(NamedTuple):
    """A fault, its place in a sample, and the coordinate that selects its world."""

    injection: Injection
    place: int
    coordinate: float


@dataclass(eq=False)
class Stratum:
    """A state, and the worlds that represent it.

    Attributes:
        setup: the design in which its incidents are simulated.
        subjects: whose state they report.
        state: the state of those subjects before an incident.
        key: names its random numbers.
        histories: the ways to reach it.
        is_pooled: the histories are a sample of many states, and not variants of one.
        missed: the histories that led to another state, each with its `Outcome.missed`.
    """

    setup: Setup
    subjects: Subjects
    state: RestState
    key: tuple[str, ...]
    histories: list[History]
    is_pooled: bool = False
    missed: dict[History, frozenset[Subjects]] = field(default_factory=dict)

    @property
    def p_missed(self) -> float:
        """The share of the stratum's time for which a world in another state stands in."""
        misses = [history in self.missed for history in self.histories]
        return sum(misses) / len(misses) if self.is_pooled else float(all(misses))

    def simulate(
        self, draws: Sequence[Draw], ageing: Ageing | None = None
    ) -> Generator[list[Incident], list[Outcome], Simulated]:
        """Simulate each fault in a world that is verified to be in its state."""
        done: dict[Draw, tuple[Incident, Outcome]] = {}
        attempt = 0
        while pending := [draw for draw in draws if draw not in done]:
            worlds = self._list_usable_worlds()
            incidents = [self._plan(draw, worlds) for draw in pending]
            if ageing and attempt < _AGEING_ATTEMPTS:
                incidents = [_age(incident, ageing, attempt) for incident in incidents]
            attempt += 1
            outcomes = yield incidents
            for draw, incident, outcome in zip(pending, incidents, outcomes, strict=True):
                if not outcome.missed:
                    done[draw] = incident, outcome
                elif incident.history.is_shared:
                    self.missed[incident.history] = outcome.missed
        return [done[draw] for draw in draws]

    def _list_usable_worlds(self) -> list[History]:
        """Return the histories that have not missed the state; a new world stands in for none."""
        worlds = [history for history in self.histories if history not in self.missed]
        return worlds or [History(replication=0)]

    def _plan(self, draw: Draw, worlds: list[History]) -> Incident:
        """Return the incident of a draw.

        Worlds in the same state still differ, for example in the leader of etcd, and in the offset
        between two timers of equal period. Each costs a checkpoint, so larger samples use more.
        """
        if not self.is_pooled:
            worlds = worlds[: max(_MIN_WORLDS, draw.place.bit_length() + 1, draw.place // 2)]
        history = worlds[int(draw.coordinate * len(worlds))]
        return Incident(self.setup, self.subjects, history, draw.injection)


def _age(incident: Incident, ageing: Ageing, attempt: int) -> Incident:
    """Return the same fault in an aged world of its own."""
    number = incident.first.nonce + attempt
    goals = ageing.goals or incident.history.goals
    history = History(number, ageing.draw_past(number), goals, is_shared=False)
    return incident._replace(history=history)
