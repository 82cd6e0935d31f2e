"""Explore the states of one part of a design: what incidents leave behind, such as a moved master.

A part's incidents are simulated in its smaller design, with all other parts as the file states
them. The work therefore grows with the sum of the parts' states, and not with their product.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass
from functools import cache
from typing import Final

import numpy as np

from sengu.experiments.annual.batches import Steps, find_outline
from sengu.experiments.annual.cells import Cell, Numbering, Stratum
from sengu.experiments.annual.harm import Columns, Floats
from sengu.experiments.annual.incidents import History, Incident, Outcome, Rule, Setup
from sengu.experiments.annual.sampling import Injection
from sengu.experiments.annual.sources import IncidentSource
from sengu.experiments.annual.table import CellSample
from sengu.experiments.results.statistics.markov_chain import occupancy
from sengu.experiments.simulation.recording.driven_world import SERVICE_LIFE_YEARS
from sengu.experiments.simulation.recording.rest_state import RestState
from sengu.experiments.spec.parts import DesignParts

_MAX_WORLDS, _MAX_PART_WORLDS = 16, 6
"""Heuristic: the most worlds that represent a state; half of the initial state's are fresh ones.

One of several parts needs fewer, since the errors of the parts average out.
"""

_MANY_STATES: Final = 12
"""Heuristic: beyond this many states, a further one must be ever more likely to be explored."""


@dataclass(frozen=True)
class Move:
    """A fault that has led from one state to another, and whether it touches other parts too."""

    injection: Injection
    is_wide: bool


class Chain:
    """The explored states of one part, and its cells.

    ``sources`` are the representative sources that touch the part, by index, and ``wide`` those of
    them that touch other parts too.

    Attributes:
        strata: the explored states; the first is that of the design file.
    """

    def __init__(
        self,
        whole: Setup,
        parts: DesignParts,
        name: str,
        sources: Mapping[int, IncidentSource],
        wide: frozenset[int],
    ) -> None:
        self._sources, self._wide, self._subjects = sources, wide, parts.subjects_of(name)
        self._setup = self._choose_setup(whole, parts, name)
        outline = find_outline(self._setup, self._subjects)
        own_rates = {
            store: rate
            for store, rate in outline.write_rates.items()
            if self._subjects is None or store == name
        }
        stores = tuple(find_outline(whole, frozenset()).write_rates)
        self._columns = Columns(stores, tuple(outline.write_rates), own_rates)
        self._initial = outline.state
        self.strata: dict[RestState, Stratum] = {}
        self._histories = defaultdict[RestState, list[History]](list)
        self._max_worlds = _MAX_WORLDS if self._subjects is None else _MAX_PART_WORLDS
        self._histories[self._initial] = [*map(History, range(self._max_worlds // 2))]
        self._origins: set[tuple[RestState, RestState, int]] = set()
        self._moves: dict[tuple[RestState, RestState], Move] = {}
        self._numbering: tuple[tuple[int, int], Numbering] | None = None

    def _choose_setup(self, whole: Setup, parts: DesignParts, name: str) -> Setup:
        """Return the part's smaller design, unless the profile names targets that it lacks."""
        if (design := parts.design_of(name)) is not whole.design:
            setup = Setup(design, whole.profile, whole.seed)
            with suppress(ValueError):
                names = find_outline(setup, self._subjects).sources
                if all(source.name in names for source in self._sources.values()):
                    return setup
        return whole

    @property
    def cells(self) -> Iterator[Cell]:
        """The cells of all states, in the order of the table."""
        return (cell for stratum in self.strata.values() for cell in stratum.cells.values())

    def explore(self, rates: Floats, min_occupancy: float) -> list[Steps]:
        """Add the states that the part is likely to reach; return the work of sampling them."""
        frontier = self._frontier(rates) if self.strata else {self._initial: np.inf}
        steps: list[Steps] = []
        for state in sorted(frontier, key=lambda state: -frontier[state]):
            if frontier[state] < min_occupancy * max(1.0, len(self.strata) / _MANY_STATES) ** 2:
                break
            histories = self._histories[state]
            stratum = Stratum(self._setup, self._subjects, state, state.masters, histories)
            for number, source in self._sources.items():
                cell = Cell(stratum, number, source, self._record, moves_only=number in self._wide)
                stratum.cells[number] = cell
                steps.append(cell.explore())
            self.strata[state] = stratum
        return steps

    def to_samples(self, start: int) -> Iterator[CellSample]:
        """Yield the samples, with the states numbered from ``start``.

        A state that was not explored counts as the most similar one that was.
        """
        explored = [*self.strata]
        if self._numbering is None or self._numbering[0] != (start, len(explored)):

            @cache
            def number_of(state: RestState) -> int:
                return start + explored.index(min(explored, key=state.distance_to))

            self._numbering = (start, len(explored)), number_of
        return (cell.to_sample(self._numbering[1], self._columns) for cell in self.cells)

    def find_route(self, target: RestState) -> Iterator[tuple[Move, Rule]]:
        """Yield the next fault on the way from each state to a target, avoiding wide faults."""
        reached, moves = {target}, sorted(self._moves.items(), key=lambda item: item[1].is_wide)
        while steps := [(a, move) for (a, b), move in moves if b in reached and a not in reached]:
            origin, move = steps[0]
            reached.add(origin)
            yield move, Rule(self._subjects, origin, move.injection)

    def _record(self, cell: Cell, incident: Incident, outcome: Outcome) -> None:
        """Remember how an incident has led to another state."""
        before, after, history = cell.stratum.state, outcome.state, incident.history
        if after == before:
            return
        move = Move(incident.first, cell.moves_only)
        if self._moves.setdefault((before, after), move).is_wide > move.is_wide:
            self._moves[before, after] = move
        origin, known = (after, before, history.replication), self._histories[after]
        if origin not in self._origins and len(known) < self._max_worlds:
            self._origins.add(origin)
            known.append(History(history.replication, (*history.injections, incident.first)))

    def _frontier(self, rates: Floats) -> dict[RestState, float]:
        """Return the unexplored states, each with its occupancy if it were never left."""
        if all(after in self.strata for _, after in self._moves):
            return {}
        moves = defaultdict[tuple[RestState, RestState], float](float)
        for cell in self.cells:
            for point, weight in zip(cell.points, cell.weights.tolist(), strict=True):
                if point.outcome.state != cell.stratum.state:
                    moves[cell.stratum.state, point.outcome.state] += rates[cell.number] * weight
        states = [*dict.fromkeys([*self.strata, *(target for _, target in moves)])]
        transitions = np.zeros((len(states), len(states)))
        for (origin, target), rate in moves.items():
            transitions[states.index(origin), states.index(target)] = rate
        shares = zip(states, occupancy(transitions, SERVICE_LIFE_YEARS).tolist(), strict=True)
        return {state: share for state, share in shares if state not in self.strata}
