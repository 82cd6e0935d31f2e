"""The table of incidents, from which all annual estimates follow at any fault rates."""

from dataclasses import dataclass
from functools import cached_property
from itertools import pairwise
from math import sqrt
from typing import NamedTuple

import numpy as np
from numpy.typing import ArrayLike

from sengu.experiments.estimate.annual.harm import Floats, Ints


@dataclass(frozen=True, eq=False)
class CellSample:
    """The incidents of one fault in one state, ordered by the fault's duration.

    Attributes:
        state: the index of the state before each incident.
        source: the index of the fault's source.
        key: the name of its random numbers. Samples with the same key met the same faults.
        indices: the place of each incident in the quasi-random sequence.
        ratios: the likelihood ratio of each duration.
        harms: the harm vector of each incident.
        targets: the index of the state that each incident leaves.
        hidden_harms: the harm vectors of outcomes that the sample may have missed. The last one
            is a move to another state.
        hidden_counts: how often each of them would occur in a sample of any size.
        probe_harm: the harm vector of one severe incident, which is not part of the sample; None
            in a stored table that lacks it.
    """

    state: int
    source: int
    key: tuple[str, ...]
    indices: Ints
    ratios: Floats
    harms: Floats
    targets: Ints
    hidden_harms: Floats
    hidden_counts: Floats
    probe_harm: Floats | None = None

    @property
    def size(self) -> int:
        """The number of incidents; 0 if only a harmless probe was simulated."""
        return self.indices.size

    @cached_property
    def weights(self) -> Floats:
        """The probability that each incident represents."""
        return weigh(self.ratios)

    @property
    def hidden_weights(self) -> Floats:
        """The probability of each hidden outcome."""
        return self.hidden_counts / (self.size + 1)

    @property
    def can_fail_over(self) -> bool:
        """Whether an incident or the probe had a failover."""
        return bool(self.hidden_counts[-1])

    def tail_error(self, column: int, limit: float) -> float:
        """Return the error of the probability that a harm exceeds a limit, if only the probe did.

        The sample then has no variance, but an unknown part of its last stratum, that of the
        longest faults, exceeds the limit. A Bernoulli trial has a standard error of at most 1/2.
        """
        if self.probe_harm is None or self.probe_harm[column] <= limit:
            return 0.0
        if not self.size or self.harms[:, column].max() > limit:
            return 0.0
        return float(self.weights[-1]) / 2

    def error_terms(self, values: Floats) -> Floats:
        """Return terms whose squares add up to the variance of ``weights @ values``.

        With one point in each stratum, the variance is estimated from successive differences (K.
        Wolter, "Introduction to Variance Estimation", 2007, chapter 8). That is conservative.
        """
        contributions = self.weights[:, None] * (values - values[:1])
        terms: Floats = np.diff(contributions, axis=0) * error_factor(self.size)
        return terms

    def perturb_weights(self, signs: Floats) -> Floats:
        """Return weight changes whose product with any values is ``signs @ error_terms``."""
        changes: Floats = -np.diff(signs, prepend=0.0, append=0.0) * self.weights
        changes[:, 0] = -changes[:, 1:].sum(axis=1)
        return changes * error_factor(self.size)


def error_factor(size: int) -> float:
    """Return the factor that turns the successive differences of a sample into error terms."""
    return sqrt(size / (2 * max(1, size - 1)))


def weigh(ratios: Floats) -> Floats:
    """Return the probabilities of a sample with these likelihood ratios.

    The shortest fault takes the remaining probability, which makes a constant harm exact.
    """
    weights: Floats = ratios / max(1, ratios.size)
    weights[:1] = max(0.0, 1.0 - weights[1:].sum())
    return weights


class OverlapSample(NamedTuple):
    """Pairs of overlapping faults.

    Attributes:
        sources: the indices of the first and the second source; shape (pairs, 2).
        weights: the times a year that a pair represents if both sources have a rate of 1 a year.
            With `PairDetails`, this holds while the design is in the pair's state.
        harms: the joint harm minus the harm of each fault alone; it may be negative.
    """

    sources: Ints
    weights: Floats
    harms: Floats

    @classmethod
    def of(
        cls, sources: ArrayLike, weights: ArrayLike, harms: ArrayLike, width: int
    ) -> OverlapSample:
        """Build a sample from lists, which may be empty; ``width`` is that of a harm vector."""
        return cls(
            sources=np.array(sources, np.int64).reshape(-1, 2),
            weights=np.array(weights, np.float64).ravel(),
            harms=np.array(harms, np.float64).reshape(-1, width),
        )


@dataclass(frozen=True, eq=False)
class PairDetails:
    """The strata and the timing of an `OverlapSample`.

    Attributes:
        sizes: the number of pairs in each stratum, by the name of its random numbers; in order.
        states: the index of the state before each pair.
        times_s: the duration of the first fault, the delay of the second, and the second's
            duration; shape (pairs, 3). A constant second duration includes the recovery.
        rivals: if the pair promotes a stale replica, the expected number of failovers that would
            have done so earlier, at a rate of 1 a year of the second source. Only the first counts.
        hidden: the two outcomes that each stratum may have missed, in any state.
    """

    sizes: dict[str, int]
    states: Ints
    times_s: Floats
    rivals: Floats
    hidden: OverlapSample


@dataclass(frozen=True, eq=False)
class TripleSample:
    """Three faults at once, at the rates for which they were sampled.

    Attributes:
        sources: the indices of the sources, in the order of their faults; shape (triples, 3).
        frequencies: the times a year that each triple represents.
        harms: the downtime that the faults add to that of their pairs; it may be negative.
        unseen_s: the annual downtime that one outcome missed by the sample would add.
    """

    sources: Ints
    frequencies: Floats
    harms: Floats
    unseen_s: float


@dataclass(frozen=True, eq=False)
class IncidentTable:
    """The simulated incidents of one design.

    States are numbered part by part, and joint states follow. A fault that touches one part has a
    cell in each state of that part. A fault that touches several has harmless cells in their
    states, which only give its transitions, and a cell with its harm in each joint state.

    Attributes:
        stores: the names of the data stores, in the order of harm vectors.
        masters: the addresses of the masters in each state of each part.
        representatives: for each source, the source that is simulated in its place.
        cells: the incidents of the representative sources.
        overlaps: the pairs of faults.
        size: the number of simulated incidents, including probes.
        starts: the first state of each part; it is that of the design file.
        joint: the state of each part in each joint state. An empty tuple stands for all joint
            states that are not listed. A design of one part has none.
        pair_details: more about ``overlaps``; None in a stored table that lacks it.
        triples: three faults at once; None if they were not sampled.
    """

    stores: tuple[str, ...]
    masters: tuple[tuple[str, ...], ...]
    representatives: tuple[int, ...]
    cells: tuple[CellSample, ...]
    overlaps: OverlapSample
    size: int
    starts: tuple[int, ...] = (0,)
    joint: tuple[tuple[int, ...], ...] = ()
    pair_details: PairDetails | None = None
    triples: TripleSample | None = None

    @property
    def parts(self) -> list[slice]:
        """The states of each part."""
        return [slice(start, end) for start, end in pairwise((*self.starts, len(self.masters)))]

    @property
    def state_count(self) -> int:
        """The number of states, including the joint ones."""
        return len(self.masters) + len(self.joint)

    def locate(self, states: Ints) -> Ints:
        """Return the joint state of each row of the parts' states; the nearest if there is none."""
        # The Hamming distance. The pool of unlisted states is nearer than any inexact match.
        distances = [
            (states != joint).sum(axis=1) if joint else np.full(len(states), 0.5)
            for joint in self.joint
        ]
        located: Ints = len(self.masters) + np.argmin(distances, axis=0)
        return located
