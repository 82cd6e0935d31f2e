"""Explore the states of a design, and simulate incidents where they reduce the error most.

Each round solves the Markov chain with the sample so far. It then either adds a state that the
design is likely to reach, or doubles the samples with the best ratio of variance to cost (Neyman
allocation). Work is counted in kernel events, so the result does not depend on the machine.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Iterator
from functools import partial
from typing import Final, NamedTuple

import numpy as np

from sengu.experiments.annual.cells import Cell
from sengu.experiments.annual.estimate import REPLICATES, YearlyFault, random_signs
from sengu.experiments.annual.harm import NEGLIGIBLE, Floats
from sengu.experiments.annual.incidents import History, IncidentRunner, NotIntegrable, Outcome
from sengu.experiments.annual.overlaps import Overlaps
from sengu.experiments.annual.sampling import Injection
from sengu.experiments.annual.sources import IncidentSource
from sengu.experiments.results.statistics.markov_chain import occupancy, occupancy_gradient
from sengu.experiments.simulation.recording.driven_world import SERVICE_LIFE_YEARS
from sengu.experiments.simulation.recording.rest_state import RestState
from sengu.experiments.spec.profile import ProfileSpec
from sengu.experiments.spec.symmetry import HostSymmetry
from sengu.models.assembly.design.design import DesignSpec
from sengu.sim.clock import YEAR_S

_MAX_STATES: Final = 24

_MAX_UNEXPLORED: Final = 0.5
"""Heuristic: the share of the service life that may follow a visit to an unexplored state."""

_MAX_LOAD: Final = 0.1
"""Heuristic: the mean number of active incidents, above which three at once begin to matter."""

_FRESH_WORLDS: Final = 4
_MAX_HISTORIES: Final = 8

_PRIORITIES: Final = np.array([1.0, 0.1, 0.1])
"""Heuristic: the weights of the relative variances of downtime, split brain and lost writes."""

_SHARED_EFFORT: Final = 0.3
"""Heuristic: after this share of the greatest effort, only the error of the downtime counts."""

_UNSEEN_S: Final = 30.0
_UNSEEN_FACTOR: Final = 3.0
"""Heuristic: a small sample is assumed to hide a standard deviation of this many times the mean
downtime of its incidents, and at most `_UNSEEN_S`.

That makes room for rare outcomes, such as a client that hangs in one failover of twenty.
"""

_HIDDEN_STATE_ERROR: Final = 0.02
"""Fitted: the relative standard error from using only a few worlds for each state.

They differ in what `RestState` omits. The leader of etcd alone moved the downtime of a Patroni
cluster by this much between seeds.
"""

_NEGLIGIBLE_OVERLAP: Final = 0.001
"""Heuristic: overlaps are not simulated if their exposure is below this share of the downtime."""


class Effort(NamedTuple):
    """When to stop sampling.

    Attributes:
        error_share: the relative standard error that is good enough.
        max_events: the most work, in kernel events, once the error is below twice that.
        min_occupancy: a rarer state is not explored, and counts as the most similar one that is.
        overtime: the multiple of ``max_events`` that a larger error justifies.
    """

    error_share: float
    max_events: int
    min_occupancy: float
    overtime: int = 1


class _Candidate(NamedTuple):
    """A sample: its relative variance, the cost of doubling it, and the function that does so."""

    variance: float
    cost: int
    refine: Callable[[], None]


class _Solution(NamedTuple):
    """The chain, solved for the sample so far; arrays are indexed by state first.

    Attributes:
        number_of: returns the index of a state, or of the most similar explored one.
        rates: the transitions a year.
        occupancy: the share of the service life in each state.
        gradient: see `occupancy_gradient`.
        rewards: the annual harm vector of each source, while the design is in a state.
    """

    number_of: Callable[[RestState], int]
    rates: Floats
    occupancy: Floats
    gradient: Floats
    rewards: Floats


class Integration:
    """The annual harm of one design under one profile, from single incidents."""

    def __init__(
        self, design: DesignSpec, profile: ProfileSpec, sources: list[IncidentSource], seed: int
    ) -> None:
        self._sources, self._seed, self._stores = sources, seed, tuple(design.stores)
        self._runner = IncidentRunner(design, profile, sources, seed)
        symmetry, firsts = HostSymmetry(design), dict[tuple[str, str], int]()
        self._representatives = [
            firsts.setdefault((source.cause, symmetry.representative(source.target)), number)
            for number, source in enumerate(sources)
        ]
        rates = [source.per_year * source.p_effective for source in sources]
        self._rates: Floats = np.bincount(self._representatives, rates, len(sources)).astype(float)
        self._shares = np.array(rates) / self._rates[self._representatives]
        self._cells: dict[RestState, list[Cell]] = {}
        self._sampled: list[Cell] = []
        self._histories = defaultdict[RestState, list[History]](list)
        self._origins: set[tuple[RestState, RestState, int]] = set()
        self._overlaps: Overlaps | None = None
        self.incidents = 0

    def run(self, effort: Effort, on_progress: Callable[[float], object]) -> None:
        """Sample until the effort is spent; a later call with more effort extends the sample.

        Raises NotIntegrable if the model does not apply.
        """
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
            solution = self._solve()
            if self._overlaps is None:
                self._overlaps = self._sample_overlaps(solution)
            on_progress(min(1.0, self._runner.cost / effort.max_events))
            if not self._refine(solution, effort):
                return

    def _sample_overlaps(self, solution: _Solution) -> Overlaps | None:
        """Return a first sample of overlapping faults; None if they are too rare to matter."""
        overlaps = Overlaps(self._cells, solution.occupancy, self._sources, self._seed)
        down_s = solution.occupancy @ solution.rewards[:, :, 0].sum(axis=1)
        if overlaps.exposure_s <= _NEGLIGIBLE_OVERLAP * down_s:
            return None
        overlaps.refine(self._histories, self._runner)
        return overlaps

    # States ---------------------------------------------------------------------------------------

    def _explore(self, state: RestState) -> None:
        """Probe each source in a state, and sample those that have an effect."""
        cells = {
            number: Cell(state, number, self._sources[number], self._seed)
            for number in dict.fromkeys(self._representatives)
        }
        simulate = partial(self._simulate, state)
        for cell in cells.values():
            cell.run_probe(self._histories[state], simulate)
            if not cell.is_harmless:
                cell.refine(self._histories[state], simulate)
                self._sampled.append(cell)
        self._cells[state] = [cells[number] for number in self._representatives]
        busy_s = sum(self._rates[number] * cell.mean_duration_s for number, cell in cells.items())
        if busy_s > _MAX_LOAD * YEAR_S:
            raise NotIntegrable("faults overlap often")

    def _simulate(self, state: RestState, history: History, injection: Injection) -> Outcome:
        """Simulate an incident, and remember it as a way to reach the state that it leaves."""
        outcome = self._runner.run(history, injection)
        self.incidents += 1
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
            if len(self._cells) == _MAX_STATES:
                if sum(frontier.values()) > _MAX_UNEXPLORED:
                    raise NotIntegrable("incidents leave the design in too many different states")
                return
            self._explore(likeliest)

    def _frontier(self) -> dict[RestState, float]:
        """Return the unexplored states, each with its occupancy if it were never left."""
        targets = (point.outcome.state for cell in self._sampled for point in cell.points)
        states = {
            state: number for number, state in enumerate({**self._cells, **dict.fromkeys(targets)})
        }
        shares = occupancy(self._transitions(states.__getitem__, len(states)), SERVICE_LIFE_YEARS)
        return {
            state: shares[number] for state, number in states.items() if state not in self._cells
        }

    def _transitions(self, index: Callable[[RestState], int], size: int) -> Floats:
        rates = np.zeros((size, size))
        for cell in self._sampled:
            targets = [index(point.outcome.state) for point in cell.points]
            rates[index(cell.state)] += self._rates[cell.number] * np.bincount(
                targets, cell.weights, size
            )
        np.fill_diagonal(rates, 0.0)
        return rates

    def _solve(self) -> _Solution:
        explored = [*self._cells]
        numbers = {state: number for number, state in enumerate(explored)}

        def index(state: RestState) -> int:
            if state not in numbers:
                numbers[state] = numbers[min(explored, key=state.distance_to)]
            return numbers[state]

        rates = self._transitions(index, len(explored))
        width = self._cells[explored[0]][0].probe.outcome.harm.size
        rewards = np.zeros((len(explored), len(self._sources), width))
        for cell in self._sampled:
            rewards[index(cell.state), cell.number] = (
                self._rates[cell.number] * cell.weights @ cell.harms
            )
        return _Solution(
            index,
            rates,
            occupancy(rates, SERVICE_LIFE_YEARS),
            occupancy_gradient(rates, SERVICE_LIFE_YEARS),
            rewards,
        )

    # Allocation -----------------------------------------------------------------------------------

    def _refine(self, solution: _Solution, effort: Effort) -> bool:
        """Double the samples that matter most; return False if the effort is spent."""
        is_early = self._runner.cost < _SHARED_EFFORT * effort.max_events
        candidates = [*self._candidates(solution, _PRIORITIES if is_early else np.eye(1, 3)[0])]
        candidates.sort(key=lambda candidate: -candidate.variance / candidate.cost)
        remaining = sum(candidate.variance for candidate in candidates)
        goal = max(effort.error_share**2, 0.6 * remaining)
        is_imprecise = remaining > (2 * effort.error_share) ** 2
        start, budget = self._runner.cost, effort.max_events * effort.overtime**is_imprecise
        for variance, cost, refine in candidates:
            if remaining <= goal or self._runner.cost >= min(budget, 1.5 * start):
                break
            if self._runner.cost + cost <= 1.2 * budget:
                refine()
                remaining -= variance / 2
        return self._runner.cost > start

    def _candidates(self, solution: _Solution, priorities: Floats) -> Iterator[_Candidate]:
        """Yield each sample that can be doubled."""
        overlaps, width = self._overlaps, len(_PRIORITIES)
        state_rewards = solution.rewards.sum(axis=1)[:, :width]
        totals = solution.occupancy @ state_rewards + np.array([*NEGLIGIBLE.values()])
        if overlaps is not None:
            totals += np.abs(overlaps.contributions[:, :width].sum(axis=0))
        scale, shifts = priorities / totals**2, solution.gradient @ state_rewards
        for cell in self._sampled:
            refine = partial(
                cell.refine, self._histories[cell.state], partial(self._simulate, cell.state)
            )
            variance = float(self._variance(cell, solution, shifts) @ scale)
            yield _Candidate(variance, cell.refinement_cost, refine)
        if overlaps is not None:
            variances = (overlaps.error_terms[:, :width] ** 2).sum(axis=0)
            variances[0] += (overlaps.exposure_s / len(overlaps.contributions)) ** 2
            refine = partial(overlaps.refine, self._histories, self._runner)
            yield _Candidate(float(variances @ scale), overlaps.refinement_cost, refine)

    def _variance(self, cell: Cell, solution: _Solution, shifts: Floats) -> Floats:
        """Return the variance that a cell adds to each harm, with room for what it has not seen.

        An incident counts with its own harm, and with the ``shifts`` of the total harm that follow
        from the state that it leaves.
        """
        state = solution.number_of(cell.state)
        share, probe = solution.occupancy[state], cell.probe
        targets = [solution.number_of(point.outcome.state) for point in cell.points]
        values = share * cell.harms[:, : len(_PRIORITIES)] + shifts[state, targets]
        variance: Floats = (cell.error_terms(values) ** 2).sum(axis=0)
        if not cell.harms.any() or cell.points[-1].position < probe.position:
            probed = share * probe.outcome.harm[: len(_PRIORITIES)]
            probed += shifts[state, solution.number_of(probe.outcome.state)]
            variance += (cell.weights[-1] * (probed - values[-1]) / 2) ** 2
        variance[0] += _unseen_variance(cell, solution, shifts[state, :, 0])
        return variance * float(self._rates[cell.number]) ** 2

    # Results --------------------------------------------------------------------------------------

    def placement_shares(self) -> dict[tuple[str, ...], float]:
        """Return the share of the service life for each set of masters; the initial one first."""
        shares = defaultdict[tuple[str, ...], float](float)
        for state, share in zip(self._cells, self._solve().occupancy.tolist(), strict=True):
            shares[state.masters] += share
        return dict(shares)

    def faults(self, years: float = SERVICE_LIFE_YEARS) -> Iterator[YearlyFault]:
        """Yield the mean annual harm of each source in the first ``years`` of service."""
        solution = self._solve()
        shares = occupancy(solution.rates, years)
        gradient = occupancy_gradient(solution.rates, years)
        means = np.tensordot(shares, solution.rewards, axes=1)
        errors = np.zeros((REPLICATES, *means.shape))
        share_errors, unseen_s2 = np.zeros((REPLICATES, len(shares))), np.zeros(len(means))
        shifts_s = solution.gradient @ solution.rewards[:, :, 0].sum(axis=1)
        for cell in self._sampled:
            state, rate = solution.number_of(cell.state), self._rates[cell.number]
            signs = rate * random_signs(len(cell.points) - 1, *cell.key)
            targets = [solution.number_of(point.outcome.state) for point in cell.points]
            errors[:, cell.number] += shares[state] * signs @ cell.error_terms(cell.harms)
            share_errors += signs @ cell.error_terms(gradient[state, targets])
            unseen_s2[cell.number] += rate**2 * _unseen_variance(cell, solution, shifts_s[state])
        errors += np.tensordot(share_errors, solution.rewards, axes=1)
        # Interchangeable hosts share the harm of their representative.
        means = means[self._representatives] * self._shares[:, None]
        errors = errors[:, self._representatives] * self._shares[:, None]
        unseen_s2 = unseen_s2[self._representatives] * self._shares
        if (overlaps := self._overlaps) is not None:
            signs = random_signs(len(overlaps.first_sources), "overlaps")
            terms = overlaps.error_terms
            for place, number in enumerate(overlaps.first_sources):
                means[number] += overlaps.contributions[place]
                errors[:, number] += np.outer(signs[:, place], terms[place])
        errors += _HIDDEN_STATE_ERROR * random_signs(1, "hidden state")[:, :, None] * means
        for number, source in enumerate(self._sources):
            mean = np.maximum(means[number], 0.0)
            yield YearlyFault(
                source, self._stores, mean, errors[:, number], 0 * mean, float(unseen_s2[number])
            )


def _unseen_variance(cell: Cell, solution: _Solution, shifts_s: Floats) -> float:
    """Return the variance of the downtime that a small sample may hide, for one fault a year.

    It may have missed a rare long wait, that a failover can promote another replica, or that the
    fault can be an outage until its repair, as its probe was.
    ``shifts_s`` is the change of the annual downtime if the fault leads to each state.
    """
    state, size = solution.number_of(cell.state), len(cell.points)
    share, mean_s = solution.occupancy[state], cell.weights @ cell.harms[:, 0]
    moves = [solution.number_of(point.outcome.state) != state for point in cell.points]
    spread_s = np.ptp(np.delete(shifts_s, state)) if any(moves) else 0.0
    squares = (share * min(_UNSEEN_S, _UNSEEN_FACTOR * mean_s)) ** 2
    squares += (cell.weights @ moves * spread_s / 2) ** 2
    # A fault of some of a site's hosts may also be milder than all that were sampled.
    missed_s = max(0.0, cell.lasting_outage_s - mean_s * (not cell.source.exposed_hosts))
    # The mean square of a probability with a uniform prior, after no success in the sample.
    p_squared = 2 / ((size + 2) * (size + 3))
    return float(squares / size**2 * min(size, 16) + p_squared * (share * missed_s) ** 2)
