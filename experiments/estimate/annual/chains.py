"""Explore the states of one part of a design: what incidents leave behind, such as a moved master.

A part's incidents are simulated in its smaller design, with all other parts as the file states
them. The work therefore grows with the sum of the parts' states, and not with their product.
"""

from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from functools import cache
from typing import Final, NamedTuple

import numpy as np

from sengu.experiments.estimate.annual.batches import Steps, find_outline
from sengu.experiments.estimate.annual.cells import Cell, Numbering
from sengu.experiments.estimate.annual.harm import Columns, Floats
from sengu.experiments.estimate.annual.incidents import History, Incident, NotIntegrable, Outcome
from sengu.experiments.estimate.annual.routes import Move, RouteGoal
from sengu.experiments.estimate.annual.setup import Setup
from sengu.experiments.estimate.annual.sources import IncidentSource
from sengu.experiments.estimate.annual.strata import Stratum
from sengu.experiments.estimate.annual.table import CellSample
from sengu.experiments.results.statistics.markov_chain import occupancy
from sengu.experiments.simulation.recording.driven_world import SERVICE_LIFE_YEARS
from sengu.experiments.simulation.recording.rest_state import RestState
from sengu.experiments.spec.parts import Coupling, DesignParts

_MAX_WORLDS: Final = 16
_MAX_PART_WORLDS: Final = 6
"""Heuristic: the most worlds that represent a state; half of the initial state's are fresh ones.

One of several parts needs fewer, since the errors of the parts average out.
"""

_MANY_STATES: Final = 12
"""Heuristic: beyond this many states, a further one must be ever more likely to be explored."""

_MAX_STATES: Final = 100
"""Heuristic: exploring more states takes longer than the whole years that can replace them."""


class _Unexplored(NamedTuple):
    """A state, with its occupancy if it is never left, and if it is left like its stand-in."""

    bound: float
    share: float
    state: RestState


class StateChain:
    """The explored states of one part, and its cells.

    ``sources`` are the representative sources that touch the part, by index, and ``scopes`` the
    parts that each source is assumed to touch.

    Attributes:
        name: the name of the part.
        subjects: whose state it has.
        strata: the explored states; the first is that of the design file.
        cells: the cells of all states, in the order of the table.
        couplings: the effects on other parts that its incidents were observed to have.
    """

    def __init__(
        self,
        whole: Setup,
        parts: DesignParts,
        name: str,
        sources: Mapping[int, IncidentSource],
        scopes: Sequence[frozenset[str]],
    ) -> None:
        self.name = name
        self.subjects = parts.subjects_of(name)
        self._parts = parts
        self._sources = sources
        self._scopes = scopes
        self._setup = self._choose_setup(whole, parts, name)
        outline = find_outline(self._setup, self.subjects)
        own_rates = {
            store: rate
            for store, rate in outline.write_rates.items()
            if self.subjects is None or store in parts.stores_of(name)
        }
        stores = tuple(find_outline(whole, frozenset()).write_rates)
        self._columns = Columns(stores, tuple(outline.write_rates), own_rates)
        self._initial = outline.state
        self.strata: dict[RestState, Stratum] = {}
        self.cells: list[Cell] = []
        self.couplings: set[Coupling] = set()
        self._histories = defaultdict[RestState, list[History]](list)
        self._max_worlds = _MAX_WORLDS if self.subjects is None else _MAX_PART_WORLDS
        goals = (RouteGoal(self.subjects, self._initial),)
        self._histories[self._initial] = [
            History(replication=n, goals=goals) for n in range(self._max_worlds // 2)
        ]
        self._origins: set[tuple[RestState, RestState, int]] = set()
        self._moves = defaultdict[tuple[RestState, RestState], dict[int, Move]](dict)
        self._numbering: Numbering | None = None
        self._numbered = range(0)

    def _choose_setup(self, whole: Setup, parts: DesignParts, name: str) -> Setup:
        """Return the part's smaller design, unless the profile names targets that it lacks."""
        design = parts.design_of(name)
        if design is whole.design:
            return whole
        setup = Setup(design, whole.profile, whole.seed)
        try:
            names = find_outline(setup, self.subjects).sources
        except ValueError:
            return whole
        has_all_targets = all(source.name in names for source in self._sources.values())
        return setup if has_all_targets else whole

    def explore(self, rates: Floats, min_occupancy: float, max_stand_in: float) -> list[Steps]:
        """Add the states that the part is likely to reach; return the work of sampling them.

        The other states may together have the share ``max_stand_in`` of the service life. Raises
        NotIntegrable if that takes too many states.
        """
        frontier = self._frontier(rates)
        stand_in = sum(unexplored.share for unexplored in frontier)
        steps: list[Steps] = []
        for bound, share, state in sorted(frontier, key=lambda unexplored: -unexplored.bound):
            is_rare = bound < min_occupancy * max(1.0, len(self.strata) / _MANY_STATES) ** 2
            if is_rare and stand_in <= max_stand_in:
                break
            if len(self.strata) == _MAX_STATES:
                raise NotIntegrable("the design has too many states")
            stand_in -= share
            histories = self._histories[state]
            stratum = Stratum(self._setup, self.subjects, state, state.masters, histories)
            for number, source in self._sources.items():
                is_wide = len(self._scopes[number]) > 1
                cell = Cell(stratum, number, source, self._record, moves_only=is_wide)
                self.cells.append(cell)
                steps.append(cell.explore())
            self.strata[state] = stratum
        return steps

    def to_samples(self, start: int) -> Iterator[CellSample]:
        """Yield the samples, with the states numbered from ``start``.

        A state that was not explored counts as the most similar one that was.
        """
        explored = list(self.strata)
        numbers = range(start, start + len(explored))
        # Cells cache their samples for as long as they get the same function.
        if self._numbering is None or self._numbered != numbers:

            @cache
            def number_of(state: RestState) -> int:
                nearest = min(explored, key=state.distance_to)
                return start + explored.index(nearest)

            self._numbering = number_of
            self._numbered = numbers
        for cell in self.cells:
            yield cell.to_sample(self._numbering, self._columns)

    def find_route(self, target: RestState) -> RouteGoal:
        """Return the moves that lead from each state towards a target.

        The route avoids wide faults, and prefers short ones, which disturb other parts least.
        """
        edges = [(move, after) for (_, after), own in self._moves.items() for move in own.values()]
        edges.sort(key=lambda edge: edge[0].disturbance)
        ranks = _rank_states(edges, target)
        moves = [
            move for move, after in edges if after in ranks and ranks[after] < ranks[move.origin]
        ]
        return RouteGoal(self.subjects, target, tuple(moves))

    def _record(self, cell: Cell, incident: Incident, outcome: Outcome) -> None:
        """Check what an incident has touched, and remember how it has led to another state."""
        scope = self._scopes[cell.number]
        self.couplings.update(self._parts.find_couplings(self.name, scope, outcome.side_effects))
        before = cell.stratum.state
        after = outcome.state
        if after == before:
            return

        shortest = self._moves[before, after]
        if cell.number not in shortest or outcome.active_s < shortest[cell.number].lasts_s:
            shortest[cell.number] = Move(
                is_wide=cell.moves_only,
                lasts_s=outcome.active_s,
                origin=before,
                injection=incident.first,
            )

        history = incident.history
        origin = (after, before, history.replication)
        worlds = self._histories[after]
        if history.is_shared and origin not in self._origins and len(worlds) < self._max_worlds:
            self._origins.add(origin)
            injections = (*history.injections, incident.first)
            goal = RouteGoal(self.subjects, after)
            worlds.append(History(history.replication, injections, goals=(goal,)))

    def _frontier(self, rates: Floats) -> list[_Unexplored]:
        """Return the states that incidents have led to, but that have no cells."""
        if not self.strata:
            return [_Unexplored(bound=np.inf, share=1.0, state=self._initial)]
        if all(after in self.strata for _, after in self._moves):
            return []
        moves = self._sum_moves(rates)
        targets = [target for _, target in moves]
        states = list(dict.fromkeys([*self.strata, *targets]))
        numbers = {state: number for number, state in enumerate(states)}
        transitions = np.zeros((len(states), len(states)))
        for (origin, target), rate in moves.items():
            transitions[numbers[origin], numbers[target]] = rate

        bounds = occupancy(transitions, SERVICE_LIFE_YEARS).tolist()
        stand_ins = [numbers[min(self.strata, key=state.distance_to)] for state in states]
        shares = occupancy(transitions[stand_ins], SERVICE_LIFE_YEARS).tolist()
        unexplored = range(len(self.strata), len(states))
        return [_Unexplored(bounds[index], shares[index], states[index]) for index in unexplored]

    def _sum_moves(self, rates: Floats) -> dict[tuple[RestState, RestState], float]:
        """Return the transitions a year from each explored state to each other state."""
        moves = defaultdict[tuple[RestState, RestState], float](float)
        for cell in self.cells:
            for point, weight in zip(cell.points, cell.weights.tolist(), strict=True):
                if point.outcome.state != cell.stratum.state:
                    moves[cell.stratum.state, point.outcome.state] += rates[cell.number] * weight
        return moves


def _rank_states(edges: list[tuple[Move, RestState]], target: RestState) -> dict[RestState, int]:
    """Number the states that can reach a target, growing a tree from it as in Prim's algorithm.

    ``edges`` are the moves with the state after each, the best first.
    """
    ranks = {target: 0}
    while True:
        for move, after in edges:
            if after in ranks and move.origin not in ranks:
                ranks[move.origin] = len(ranks)
                break
        else:
            return ranks
