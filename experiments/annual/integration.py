"""Explore the states of a design, and simulate incidents where they reduce the error most.

Each round solves the model with the sample so far. It then either adds a state that the design is
likely to reach, or doubles the samples with the best ratio of variance to cost (Neyman allocation).
Work is counted in kernel events, so the result does not depend on the machine.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator
from functools import cache, partial
from itertools import pairwise
from typing import Final, NamedTuple

import numpy as np

from sengu.experiments.annual.cells import Cell
from sengu.experiments.annual.harm import (
    DOWN,
    LONG,
    LOST,
    MEASURED,
    NEGLIGIBLE,
    SPLIT,
    Floats,
    harm_names,
)
from sengu.experiments.annual.incidents import History, IncidentRunner, NotIntegrable, Outcome
from sengu.experiments.annual.model import AnnualModel, pool_rates
from sengu.experiments.annual.overlaps import Overlaps
from sengu.experiments.annual.sampling import Injection
from sengu.experiments.annual.sources import IncidentSource
from sengu.experiments.annual.table import CellSample, IncidentTable, OverlapSample
from sengu.experiments.results.statistics.markov_chain import occupancy
from sengu.experiments.simulation.recording.driven_world import SERVICE_LIFE_YEARS
from sengu.experiments.simulation.recording.rest_state import RestState
from sengu.experiments.spec.profile import ProfileSpec
from sengu.experiments.spec.symmetry import HostSymmetry
from sengu.models.assembly.design.design import DesignSpec
from sengu.sim.clock import YEAR_S, to_seconds

_MAX_STATES: Final = 24
_MAX_MOVING: Final = 5
"""With more masters that move independently, the states would far exceed `_MAX_STATES`."""

_MAX_UNEXPLORED: Final = 0.5
"""Heuristic: the share of the service life that may follow a visit to an unexplored state."""

_MAX_LOAD: Final = 0.1
"""Heuristic: the mean number of active incidents, above which three at once begin to matter."""

_FRESH_WORLDS: Final = 8
_MAX_HISTORIES: Final = 16
"""Heuristic: the most worlds that represent a state; the initial state starts with fresh ones."""

_TARGETED: Final = [DOWN, SPLIT, LOST, LONG, MEASURED.index("false_removals")]
_TOLERANCES: Final = np.array([1.0, 2.0, 3.0, 1.5, 3.0])
"""Heuristic: the acceptable error of each targeted harm, in multiples of `Effort.error_share`."""

_NEGLIGIBLE_OVERLAP: Final = 0.001
"""Heuristic: overlaps are not simulated if their exposure is below this share of the downtime."""


class Effort(NamedTuple):
    """When to stop sampling.

    Attributes:
        error_share: the relative standard error of the downtime that is good enough.
        max_events: the most work, in kernel events, once that error is nearly reached.
        min_occupancy: a rarer state is not explored, and counts as the most similar one that is.
        overtime: the multiple of ``max_events`` that a larger error justifies.
        years: the number of whole years where the model does not apply.
    """

    error_share: float
    max_events: int
    min_occupancy: float
    overtime: int = 1
    years: int = 2 * SERVICE_LIFE_YEARS


class _Candidate(NamedTuple):
    """A sample: the variance of its targeted harms, and the cost and function that double it."""

    variances: Floats
    cost: int
    refine: Callable[[], None]


class Integration:
    """The growing table of incidents of one design under one profile.

    ``sources`` may be replaced by the same sources at other rates between two runs.
    ``planned_cost`` is the expected total of `cost`.
    """

    def __init__(
        self, design: DesignSpec, profile: ProfileSpec, sources: list[IncidentSource], seed: int
    ) -> None:
        self.sources, self._seed = sources, seed
        self._runner = IncidentRunner(design, profile, sources, seed)
        self._write_rates = self._runner.write_rates()
        symmetry, firsts = HostSymmetry(design), dict[tuple[str, str], int]()
        self._representatives = tuple(
            firsts.setdefault((source.cause, symmetry.representative(source.target)), number)
            for number, source in enumerate(sources)
        )
        self._cells: dict[RestState, dict[int, Cell]] = {}
        self._samples: dict[Cell, CellSample] = {}
        self._histories = defaultdict[RestState, list[History]](list)
        self._origins: set[tuple[RestState, RestState, int]] = set()
        self._overlaps: Overlaps | None = None
        self._incidents = self._refinement_cost = self.planned_cost = 0

    @property
    def cost(self) -> int:
        """The work so far, in kernel events."""
        return self._runner.cost

    @property
    def size(self) -> int:
        """The incidents in the table, including pairs of faults."""
        return self._incidents + (self._overlaps.size if self._overlaps else 0)

    def run(self, effort: Effort, on_progress: Callable[[float], object]) -> None:
        """Sample until the effort is spent; a later call with more effort extends the sample.

        Raises NotIntegrable if the model does not apply.
        """
        self._on_progress = on_progress
        self.planned_cost = max(self.planned_cost, effort.max_events)
        if not self._cells:
            initial = self._runner.initial_state()
            self._histories[initial] = [History(number) for number in range(_FRESH_WORLDS)]
            self._explore(initial)
        known = len(self._cells)
        self._explore_likely_states(effort.min_occupancy)
        if len(self._cells) > known:
            self._overlaps = None  # Their sample lacks the new states.
        while True:
            self._explore_likely_states(effort.min_occupancy)
            self._require_sparse_faults()
            if self._overlaps is None:
                self._overlaps = self._sample_overlaps()
            if not self._refine(effort):
                return

    def table(self) -> IncidentTable:
        """Return the incidents so far."""
        explored, stores = [*self._cells], tuple(self._write_rates)

        @cache
        def number_of(state: RestState) -> int:
            return explored.index(min(explored, key=state.distance_to))

        for cell in self._all_cells():
            if cell not in self._samples or self._samples[cell].size < len(cell.points):
                self._samples[cell] = cell.to_sample(number_of, self._write_rates)
        no_pairs = np.zeros((0, 2), np.int64), np.zeros(0), np.zeros((0, len(harm_names(stores))))
        return IncidentTable(
            stores,
            tuple(state.masters for state in explored),
            self._representatives,
            tuple(self._samples[cell] for cell in self._all_cells()),
            self._overlaps.to_sample() if self._overlaps else OverlapSample(*no_pairs),
            self._incidents,
        )

    def _all_cells(self) -> Iterator[Cell]:
        return (cell for cells in self._cells.values() for cell in cells.values())

    def _sample_overlaps(self) -> Overlaps | None:
        """Return a first sample of overlapping faults; None if they are too rare to matter."""
        model = AnnualModel(self.table(), self.sources)
        cells = {
            state: [cells[number] for number in self._representatives]
            for state, cells in self._cells.items()
        }
        overlaps = Overlaps(cells, model.occupancy, self.sources, self._seed)
        if overlaps.exposure_s <= _NEGLIGIBLE_OVERLAP * (model.frequencies @ model.harms[:, DOWN]):
            return None
        overlaps.refine(self._histories, self._runner)
        return overlaps

    # States ---------------------------------------------------------------------------------------

    def _explore(self, state: RestState) -> None:
        """Probe each source in a state, and sample those that have an effect."""
        self._cells[state] = {
            number: Cell(state, number, self.sources[number], self._seed)
            for number in dict.fromkeys(self._representatives)
        }
        self._samples.clear()  # Their targets may now have a more similar state.
        simulate = partial(self._simulate, state)
        for cell in self._cells[state].values():
            cell.run_probe(self._histories[state], simulate)
            if not cell.is_harmless:
                cell.refine(self._histories[state], simulate)
        self._require_sparse_faults()

    def _require_sparse_faults(self) -> None:
        rates = pool_rates(self._representatives, self.sources)
        for cells in self._cells.values():
            busy_s = sum(rates[number] * cell.mean_duration_s for number, cell in cells.items())
            if busy_s > _MAX_LOAD * YEAR_S:
                raise NotIntegrable("faults overlap often")
            windows_s = sorted(
                (to_seconds(start_ns), cell.probe.outcome.active_s)
                for cell in cells.values()
                for start_ns in cell.source.windows_ns
            )
            if any(sum(window) > next_s for window, (next_s, _) in pairwise(windows_s)):
                raise NotIntegrable("maintenance windows overlap")

    def _simulate(self, state: RestState, history: History, injection: Injection) -> Outcome:
        """Simulate an incident, and remember it as a way to reach the state that it leaves."""
        outcome = self._runner.run(history, injection)
        self._incidents += 1
        self._on_progress(min(1.0, self.cost / self.planned_cost))
        origin, known = (outcome.state, state, history.replication), self._histories[outcome.state]
        if outcome.state != state and origin not in self._origins and len(known) < _MAX_HISTORIES:
            self._origins.add(origin)
            known.append(History(history.replication, (*history.injections, injection)))
        return outcome

    def _explore_likely_states(self, min_occupancy: float) -> None:
        while frontier := self._frontier():
            likeliest = max(frontier, key=frontier.__getitem__)
            if frontier[likeliest] < min_occupancy:
                return
            is_full = len(self._cells) == _MAX_STATES
            is_unexplored = sum(frontier.values()) > _MAX_UNEXPLORED
            if is_unexplored and (is_full or self._count_moving_masters(frontier) > _MAX_MOVING):
                raise NotIntegrable("incidents leave the design in too many different states")
            if is_full:
                return
            likely = sum(share >= min_occupancy for share in frontier.values())
            states = min(len(self._cells) + likely, _MAX_STATES)
            self.planned_cost = max(self.planned_cost, self.cost * states // len(self._cells))
            self._explore(likeliest)

    def _count_moving_masters(self, states: Iterable[RestState]) -> int:
        """Count the initial masters that are the only one to have moved in one of the states."""
        initial = {*next(iter(self._cells)).masters}
        moved = (initial - {*state.masters} for state in states)
        return len({masters.pop() for masters in moved if len(masters) == 1})

    def _frontier(self) -> dict[RestState, float]:
        """Return the unexplored states, each with its occupancy if it were never left."""
        moves = defaultdict[tuple[RestState, RestState], float](float)
        rates = pool_rates(self._representatives, self.sources)
        for cell in self._all_cells():
            for point, weight in zip(cell.points, cell.weights.tolist(), strict=True):
                if point.outcome.state != cell.state:
                    moves[cell.state, point.outcome.state] += rates[cell.number] * weight
        states = [*dict.fromkeys([*self._cells, *(target for _, target in moves)])]
        transitions = np.zeros((len(states), len(states)))
        for (origin, target), rate in moves.items():
            transitions[states.index(origin), states.index(target)] = rate
        shares = zip(states, occupancy(transitions, SERVICE_LIFE_YEARS).tolist(), strict=True)
        return {state: share for state, share in shares if state not in self._cells}

    # Allocation -----------------------------------------------------------------------------------

    def _refine(self, effort: Effort) -> bool:
        """Double the samples that matter most; return False if the effort is spent."""
        model, start = AnnualModel(self.table(), self.sources), self.cost
        candidates = [*self._candidates(model)]
        variances = sum((candidate.variances for candidate in candidates), np.zeros(len(_TARGETED)))
        goals = (effort.error_share * _TOLERANCES * _levels(model)) ** 2
        budget = effort.max_events
        if start >= budget and variances[DOWN] > 2 * goals[DOWN]:
            # A few costly probes must not leave every sample at its first size.
            budget = max(budget, start - self._refinement_cost) + budget * (effort.overtime - 1)
            goals[DOWN + 1 :] = np.inf
        self.planned_cost = max(self.planned_cost, budget)
        # Every harm that is not precise enough has the same priority.
        priorities = (variances > goals) / np.maximum(variances, goals)
        candidates.sort(key=lambda candidate: -(candidate.variances @ priorities) / candidate.cost)
        enough = np.maximum(goals, 0.6 * variances)
        for own, cost, refine in candidates:
            if (variances <= enough).all() or self.cost >= min(budget, 1.4 * start):
                break
            if self.cost + cost <= 1.2 * budget and own @ priorities > 1e-4:
                refine()
                variances -= own / 2
        self._refinement_cost += self.cost - start
        return self.cost > start

    def _candidates(self, model: AnnualModel) -> Iterator[_Candidate]:
        """Yield each sample that can be doubled."""
        shifts = model.gradient @ model.state_rewards()[:, _TARGETED]
        for cell, sample in zip(self._all_cells(), model.table.cells, strict=True):
            simulate = partial(self._simulate, cell.state)
            refine = partial(cell.refine, self._histories[cell.state], simulate)
            variances = _cell_variances(model, sample, shifts[sample.state])
            yield _Candidate(variances, cell.refinement_cost, refine)
        if (overlaps := self._overlaps) is not None:
            pairs = slice(-overlaps.size, None)
            terms = model.frequencies[pairs, None] * model.harms[pairs][:, _TARGETED]
            variances = overlaps.size * terms.var(axis=0)
            variances[DOWN] += (overlaps.exposure_s / overlaps.size) ** 2
            refine = partial(overlaps.refine, self._histories, self._runner)
            yield _Candidate(variances, overlaps.refinement_cost, refine)


def _levels(model: AnnualModel) -> Floats:
    """Return the levels to which the errors of the targeted harms are relative.

    Heuristic: a split brain that is short beside the downtime needs less precision, and so does a
    risk below 5 %, or less than one false removal a year.
    """
    means = np.abs(model.frequencies @ model.harms[:, _TARGETED])
    levels: Floats = np.maximum(means, [0.0, means[DOWN] / 2, 0.0, 0.05, 1.0])
    levels[:LONG] += [*NEGLIGIBLE.values()]
    return levels


def _cell_variances(model: AnnualModel, cell: CellSample, shifts: Floats) -> Floats:
    """Return the variance that a cell adds to each targeted harm, including its hidden outcomes.

    An incident counts with its own harm, and with the ``shifts`` of the annual harm that follow
    from the state that it leaves.
    """
    share = model.occupancy[cell.state]
    # No sample can rule out lost writes, so they are only looked for after failovers.
    hidden = slice(None if cell.can_fail_over else 1)
    terms = (
        cell.error_terms(share * cell.harms[:, _TARGETED] + shifts[cell.targets]),
        share * cell.hidden_weights[hidden, None] * cell.hidden_harms[hidden][:, _TARGETED],
        model.hidden_moves(cell)[:, None] * shifts * bool(cell.size),
    )
    variances: Floats = (np.concatenate(terms) ** 2).sum(axis=0) * model.rates[cell.source] ** 2
    return variances
