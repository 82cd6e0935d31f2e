"""The Markov reward model: how often each incident of a table occurs, at given fault rates.

The states are what incidents leave behind, such as a moved master. The incidents give the
transitions, and so the share of the service life in each state. Each part of a design has its own
chain. The shares of their joint states are drawn, since one fault can move several masters at once.

The sampling error is carried as `REPLICATES` random deviations of the frequencies (a multiplier
bootstrap). Every estimate is a weighted sum of the frequencies, at least to first order, so its
error follows from them. Designs that met the same incidents share their multipliers, and the common
part of their errors cancels in a difference.
"""

from collections import defaultdict
from collections.abc import Sequence
from functools import cached_property
from hashlib import shake_128
from math import hypot
from typing import Final

import numpy as np

from sengu.experiments.estimate.annual.harm import (
    EPISODE,
    LASTING,
    Floats,
    Ints,
    count_long_split_brains,
    limit_data_loss,
    to_vector,
)
from sengu.experiments.estimate.annual.lasting import limit_lasting_outages
from sengu.experiments.estimate.annual.sources import IncidentSource, compute_three_faults_s
from sengu.experiments.estimate.annual.table import (
    CellSample,
    IncidentTable,
    OverlapSample,
    TripleSample,
    error_factor,
)
from sengu.experiments.estimate.annual.walk import draw_joint_states
from sengu.experiments.results.metrics import DOWNTIME
from sengu.experiments.results.statistics.markov_chain import occupancy, occupancy_gradient
from sengu.experiments.simulation.recording.driven_world import SERVICE_LIFE_YEARS

REPLICATES: Final = 128
"""Heuristic: they determine a standard error to within 6 %."""

HIDDEN_STATE_ERROR: Final = 0.02
"""Fitted: the relative standard error from using only a few worlds for each state.

They differ in what `RestState` omits. The leader of etcd alone moved the downtime of a Patroni
cluster by this much between seeds.
"""


_BOUND_PER_UNSEEN: Final = 2.9
"""An upper bound exceeds its estimate by at least this many unseen outcomes: 1 + 1.96."""


def random_signs(count: int, *name: str) -> Floats:
    """Return random signs for ``count`` error terms, shape (`REPLICATES`, count), keyed by name."""
    digest = shake_128(repr((count, name)).encode()).digest(REPLICATES * count // 8)
    bits = np.unpackbits(np.frombuffer(digest, np.uint8)).reshape(REPLICATES, count)
    return 2 * bits.astype(np.float64) - 1


def pool_rates(representatives: Sequence[int], sources: Sequence[IncidentSource]) -> Floats:
    """Return the faults a year of each representative source and its twins; 0 for the twins."""
    rates = [source.effective_per_year for source in sources]
    return np.bincount(representatives, rates, len(sources)).astype(np.float64)


def _perturb_strata(sizes: dict[str, int]) -> Floats:
    """Return relative deviations of the pairs' weights, as `CellSample.error_terms` implies."""
    blocks = [np.zeros((REPLICATES, 0))]
    for key, size in sizes.items():
        if size:
            signs = random_signs(size - 1, "overlaps", key)
            blocks.append(np.diff(signs, prepend=0.0, append=0.0) * error_factor(size))
    return np.concatenate(blocks, axis=1)


def _leave_out_triples(sources: Sequence[IncidentSource], width: int) -> TripleSample:
    """Return an empty sample, with which the upper bound allows for an outage in every triple."""
    return TripleSample(
        sources=np.zeros((0, 3), np.int64),
        frequencies=np.zeros(0),
        harms=np.zeros((0, width)),
        unseen_s=compute_three_faults_s(sources) / _BOUND_PER_UNSEEN,
    )


def _find_likeliest_triple(sources: Sequence[IncidentSource]) -> tuple[int, float]:
    """Return the source that is active most, and its mean overlap with the next two, in seconds."""
    numbers = sorted(range(len(sources)), key=lambda number: -sources[number].p_active)[:3]
    return numbers[0], 1 / sum(1 / sources[number].mean_active_s for number in numbers)


class AnnualModel:
    """A table of incidents at the rates of ``sources``, over the first ``years`` of service.

    Its rows are the incidents of all cells, followed by the pairs and the triples.
    ``tilt[state, source]`` says how much more often a source meets a state than it would with
    exponential arrivals.

    Attributes:
        rates: the result of `pool_rates`.
        transitions: the transitions a year between states.
        occupancy: the share of the time in each state.
        joint: the states that the parts are in together; None for a design of one part.
        singles: the number of rows with a single fault.
        harms: the harm vector of each row.
        origins: the representative source of each row.
        frequencies: the times a year that each row occurs.
        hidden_harms, hidden_origins, hidden_frequencies: the same for the hidden outcomes.
    """

    def __init__(
        self,
        table: IncidentTable,
        sources: Sequence[IncidentSource],
        years: float = SERVICE_LIFE_YEARS,
        tilt: Floats | None = None,
    ) -> None:
        self.table = table
        self.sources = tuple(sources)
        self.years = years
        self.tilt = np.ones((table.state_count, len(sources))) if tilt is None else tilt
        self.rates = pool_rates(table.representatives, sources)
        self._own_rates = np.array([source.effective_per_year for source in sources])
        self.transitions = self._sum_transitions()
        self.joint = draw_joint_states(table, sources, years) if len(table.starts) > 1 else None
        self.occupancy = self._solve_occupancy()

        cells = table.cells
        cell_harms = [cell.harms for cell in cells]
        cell_origins = [np.full(cell.size, cell.source) for cell in cells]
        cell_frequencies = [self.frequency_of(cell) * cell.weights for cell in cells]

        pairs = table.overlaps
        pair_origins = np.array(table.representatives)[pairs.sources[:, 0]]
        self._pair_frequencies = self._rate_pairs()

        self._triples = triples = table.triples or _leave_out_triples(sources, pairs.harms.shape[1])
        triple_origins = np.array(table.representatives)[triples.sources[:, 0]]

        self.singles = sum(cell.size for cell in cells)
        self.harms: Floats = np.concatenate([*cell_harms, pairs.harms, triples.harms])
        self.origins: Ints = np.concatenate([*cell_origins, pair_origins, triple_origins])
        self.frequencies: Floats = np.concatenate(
            [*cell_frequencies, self._pair_frequencies, triples.frequencies]
        )
        limit_data_loss(self.harms, self.frequencies, years)
        limit_lasting_outages(self.harms, self.frequencies)

        hidden_harms = [cell.hidden_harms for cell in cells]
        hidden_origins = [np.full(cell.hidden_counts.size, cell.source) for cell in cells]
        hidden_frequencies = [self.frequency_of(cell) * cell.hidden_weights for cell in cells]
        if table.pair_details:
            hidden = table.pair_details.hidden
            hidden_harms.append(hidden.harms)
            hidden_origins.append(np.array(table.representatives)[hidden.sources[:, 0]])
            hidden_frequencies.append(self.scale_to_rates(hidden))
        if triples.unseen_s:
            number, overlap_s = _find_likeliest_triple(sources)
            hidden_harms.append(to_vector({DOWNTIME.harm: overlap_s}, table.stores)[None])
            hidden_origins.append(np.array([table.representatives[number]]))
            hidden_frequencies.append(np.array([triples.unseen_s / overlap_s]))
        self.hidden_harms: Floats = np.concatenate(hidden_harms)
        self.hidden_origins: Ints = np.concatenate(hidden_origins)
        self.hidden_frequencies: Floats = np.concatenate(hidden_frequencies)

    @property
    def lasting_per_year(self) -> float:
        """The lasting outages that begin in a year."""
        return float(self.frequencies @ np.sign(self.harms[:, LASTING]))

    def scale_to_rates(self, pairs: OverlapSample) -> Floats:
        """Return the weights of some pairs at the rates of their sources."""
        frequencies: Floats = pairs.weights * self._own_rates[pairs.sources].prod(axis=1)
        return frequencies

    def _rate_pairs(self) -> Floats:
        """Return the times a year that each sampled pair occurs."""
        pairs = self.table.overlaps
        frequencies = self.scale_to_rates(pairs)
        if details := self.table.pair_details:
            p_no_rival = np.exp(-details.rivals * self._own_rates[pairs.sources[:, 1]])
            frequencies *= self.occupancy[details.states] * p_no_rival
        return frequencies

    def _sum_transitions(self) -> Floats:
        """Return the rate matrix of the Markov chain, with zeros on its diagonal."""
        count = self.table.state_count
        transitions = np.zeros((count, count))
        for cell in self.table.cells:
            p_target = np.bincount(cell.targets, weights=cell.weights, minlength=count)
            transitions[cell.state] += self.rates[cell.source] * p_target
        np.fill_diagonal(transitions, 0.0)
        return transitions

    def _solve_occupancy(self) -> Floats:
        """Return the transient solution of each part's chain, and the drawn joint shares."""
        shares = np.zeros(self.table.state_count)
        for part in self.table.parts:
            shares[part] = occupancy(self.transitions[part, part], self.years)
        if self.joint is not None and self.table.joint:
            states = self.table.locate(self.joint.states)
            shares += np.bincount(states, weights=self.joint.shares, minlength=shares.size)
        return shares

    def frequency_of(self, cell: CellSample) -> float:
        """Return the times a year that the fault of a cell meets its state."""
        return float(self.occupancy[cell.state] * self._rate_in(cell))

    def _rate_in(self, cell: CellSample) -> float:
        return float(self.rates[cell.source] * self.tilt[cell.state, cell.source])

    @cached_property
    def gradient(self) -> Floats:
        """The `occupancy_gradient` of all states; joint states follow the states of their parts."""
        count = self.occupancy.size
        single = len(self.table.masters)
        gradient = np.zeros((count, count, count))
        for part in self.table.parts:
            gradient[part, part, part] = occupancy_gradient(
                self.transitions[part, part], self.years
            )
        if self.joint is not None:
            together = np.zeros((count, count))
            visits = self.joint.states, self.table.locate(self.joint.states)[:, None]
            np.add.at(together, visits, self.joint.shares[:, None])
            # The chain rule, with the probability of each joint state given the state of one part.
            given = together / np.maximum(together.sum(axis=1, keepdims=True), 1e-12)
            gradient[:single, :single] += gradient[:single, :single] @ given
        return gradient

    def state_rewards(self) -> Floats:
        """Return the annual harm vector from single faults while the design is in each state."""
        rewards = np.zeros((self.occupancy.size, self.harms.shape[1]))
        for cell in self.table.cells:
            rewards[cell.state] += self._rate_in(cell) * cell.weights @ cell.harms
        return rewards

    def rate_missed_splits(self, cell: CellSample, longer_than_s: float) -> float:
        """Return the long split brains a year that one outcome missed by a sample would add."""
        p_hidden = cell.hidden_weights @ count_long_split_brains(cell.hidden_harms, longer_than_s)
        return self.frequency_of(cell) * hypot(p_hidden, cell.tail_error(EPISODE, longer_than_s))

    def hidden_moves(self, cell: CellSample) -> Floats:
        """Return the probability with which a sample may have missed a move to each state.

        A fault that can cause a failover may reach any state that other faults reach from there.
        """
        moves: Floats = cell.hidden_weights[-1] * (self.transitions[cell.state] > 0)
        return moves

    @cached_property
    def deviations(self) -> Floats:
        """The random deviations of the frequencies; shape (`REPLICATES`, rows)."""
        cells = [cell for cell in self.table.cells if cell.size]
        changes = [cell.perturb_weights(random_signs(cell.size - 1, *cell.key)) for cell in cells]

        # The delta method: other weights give other transitions, and so another occupancy.
        occupancy_errors = self._walk_errors()
        for cell, change in zip(cells, changes, strict=True):
            gradient = self.rates[cell.source] * self.gradient[cell.state]
            missed = random_signs(self.occupancy.size, "moves", *cell.key) * self.hidden_moves(cell)
            occupancy_errors += change @ gradient[cell.targets] + missed @ gradient

        # The product rule, for frequency = occupancy * rate * weight.
        blocks = []
        for cell, change in zip(cells, changes, strict=True):
            from_weights = self.frequency_of(cell) * change
            rates = self._rate_in(cell) * cell.weights
            from_occupancy = np.outer(occupancy_errors[:, cell.state], rates)
            blocks.append(from_weights + from_occupancy)
        if details := self.table.pair_details:
            shares = np.maximum(self.occupancy[details.states], 1e-12)
            from_occupancy = occupancy_errors[:, details.states] / shares
            from_weights = _perturb_strata(details.sizes)
            blocks.append((from_weights + from_occupancy) * self._pair_frequencies)
        else:
            blocks.append(self._pair_errors())
        triples = self._triples.frequencies
        blocks.append(_perturb_strata({"triples": triples.size}) * triples)

        from_worlds = HIDDEN_STATE_ERROR * random_signs(1, "hidden state") * self.frequencies
        deviations: Floats = np.concatenate(blocks, axis=1) + from_worlds
        return deviations

    def _pair_errors(self) -> Floats:
        """Return the deviations of the frequencies of overlaps, as for independent draws."""
        count = self._pair_frequencies.size
        signs = random_signs(count, "overlaps")
        centred = signs - signs.sum(axis=1, keepdims=True) / max(1, count)
        errors: Floats = centred * self._pair_frequencies
        return errors

    def _walk_errors(self) -> Floats:
        """Return the multinomial errors of the occupancy, from drawing the joint states."""
        errors = np.zeros((REPLICATES, self.occupancy.size))
        if self.joint is not None:
            shares = self.occupancy[len(self.table.masters) :]
            terms = random_signs(shares.size, "walk", repr(shares)) * np.sqrt(shares)
            centred = terms - np.outer(terms.sum(axis=1), shares)
            errors[:, -shares.size :] = centred / np.sqrt(self.joint.lives)
        return errors

    def share_overlaps(self, values: Floats) -> dict[tuple[str, ...], float]:
        """Return `RateUncertainty.overlaps` for the annual sum of a value of each row."""
        amounts = self.frequencies * values
        by_source = np.bincount(self.origins, amounts, minlength=len(self.sources))
        totals = defaultdict[str, float](float)
        for source, amount in zip(self.sources, by_source.tolist(), strict=True):
            totals[source.cause] += amount

        overlaps = [*self.table.overlaps.sources.tolist(), *self._triples.sources.tolist()]
        shares = defaultdict[tuple[str, ...], float](float)
        for numbers, amount in zip(overlaps, amounts[self.singles :].tolist(), strict=True):
            causes = tuple(self.sources[number].cause for number in numbers)
            if amount and totals[causes[0]] > 0:
                shares[causes] += amount / totals[causes[0]]
        return dict(shares)

    def placement_shares(self) -> dict[tuple[str, ...], float]:
        """Return the share of the service life for each set of masters; the initial one first."""
        if self.joint is None:
            states = np.arange(len(self.table.masters))[:, None]
            weights = self.occupancy
        else:
            states = self.joint.states
            weights = self.joint.shares
        shares = defaultdict[tuple[str, ...], float](float)
        shares[self._masters_in(self.table.starts)] = 0.0
        for row, share in zip(states.tolist(), weights.tolist(), strict=True):
            shares[self._masters_in(row)] += share
        return dict(shares)

    def _masters_in(self, states: Sequence[int]) -> tuple[str, ...]:
        return tuple(sorted(address for state in states for address in self.table.masters[state]))
