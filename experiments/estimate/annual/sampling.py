"""Quasi-random points, and the fault durations and affected hosts that they select.

The points depend only on the seed, the fault's name and the current masters. Different designs
therefore meet the same incidents (common random numbers), while the errors of one design's master
placements are independent and average out.
"""

from functools import lru_cache
from math import sqrt
from typing import Final, Literal, NamedTuple

import numpy as np

from sengu.experiments.estimate.annual.harm import Floats
from sengu.experiments.estimate.annual.sources import IncidentSource
from sengu.sim.clock import YEAR_S
from sengu.sim.streams import Stream, Streams

_QUANTILES: Final[Floats] = 1.0 - 2.0 ** (-np.arange(121) / 4)
"""The grid on which the proposal density is constant. It omits the last 1e-9 of the probability."""

_PROBE_QUANTILE: Final = 0.999
_PROBE_S: Final = 3600.0
"""Heuristic: longer than any failover takes; mysqlfailover needs up to 22 minutes."""

_FINEST_STRATUM: Final = 2.0**-8
"""Heuristic: few samples are large enough to stratify an outcome that is less likely than this."""

_IRRATIONALS: Final = ((sqrt(5) - 1) / 2, sqrt(2) - 1, sqrt(3) - 1, sqrt(7) - 2, sqrt(11) - 3)

_RECOVERY_S: Final = 60.0
"""Heuristic: an incident outlasts even the shortest fault by about this long."""

Proposal = Literal["defensive", "length", "age"]
"""The importance sampling of durations.

defensive: half follow their distribution, and half are drawn in proportion to their length, as the
    harm of many faults is.
length: all are drawn in proportion to their length, as is the chance of meeting another fault.
age: half are drawn like that, and half by their square, as is the loss from a stale replica.
"""


class Injection(NamedTuple):
    """One occurrence of a fault.

    Attributes:
        source: the name of its source.
        quantile: of its duration; None if that is constant.
        spared: the exposed hosts that it does not affect.
        nonce: selects all other random numbers of the incident.
        has_boot_faults: whether at-boot faults may occur on the hosts that it boots.
    """

    source: str
    quantile: float | None
    spared: tuple[str, ...]
    nonce: int
    has_boot_faults: bool = True

    def without_boot_faults(self) -> Injection:
        """Return the same fault with clean boots; of an at-boot fault, only the one before it."""
        return self._replace(has_boot_faults=False)


class PointSequence:
    """A randomised low-discrepancy sequence in the unit cube."""

    def __init__(self, seed: int, *name: str) -> None:
        streams = Streams(seed, 0)
        self._digits = streams.stream("annual", "digits", *name)
        self._shifts = streams.stream("annual", "shifts", *name)

    def position(self, index: int) -> float:
        """Return the main coordinate: the first 2**k points fall into one of 2**k strata each.

        This is the van der Corput sequence with nested scrambling (A. B. Owen, "Randomly permuted
        (t,m,s)-nets and (t,s)-sequences", 1995).
        """
        return _scrambled_point(self._digits, index)

    def coordinate(self, index: int, dimension: int) -> float:
        """Return another coordinate, from a shifted Kronecker sequence."""
        return (self._shifts.uniform_at(dimension) + index * _IRRATIONALS[dimension]) % 1.0

    def nonce(self, index: int) -> int:
        """Return a random integer that belongs to a point."""
        return int(self._shifts.uniform_at(len(_IRRATIONALS) + 1 + index) * 2**52)

    def select(self, source: IncidentSource, index: int) -> tuple[Injection, float]:
        """Return the injection at a point, and the likelihood ratio of its duration."""
        return select_injection(
            source,
            position=self.position(index),
            hosts_position=self.coordinate(index, 0),
            nonce=self.nonce(index),
        )


def _scrambled_point(stream: Stream, index: int) -> float:
    """Return a uniform point in the stratum next to that of an earlier point."""
    if not index:
        return stream.uniform_at(0)
    strata = 1 << index.bit_length()
    sibling = int(_scrambled_point(stream, index - strata // 2) * strata)
    return ((sibling ^ 1) + stream.uniform_at(index)) / strata


def select_injection(
    source: IncidentSource,
    position: float,
    hosts_position: float,
    nonce: int,
    proposal: Proposal = "defensive",
) -> tuple[Injection, float]:
    """Return the injection at two coordinates, and the likelihood ratio of its duration."""
    spared = select_spared_hosts(source, hosts_position)
    if source.duration is None:
        return Injection(source.name, None, spared, nonce), 1.0
    cumulative = _proposal_cdf(source, proposal)
    step = min(int(np.searchsorted(cumulative, position, side="right")), len(cumulative) - 1)
    ratio = (_QUANTILES[step] - _QUANTILES[step - 1]) / (cumulative[step] - cumulative[step - 1])
    quantile = float(_QUANTILES[step - 1] + (position - cumulative[step - 1]) * ratio)
    return Injection(source.name, quantile, spared, nonce), float(ratio)


def select_probe(source: IncidentSource, nonce: int) -> Injection:
    """Return a severe injection that affects all exposed hosts."""
    if source.duration is None:
        return Injection(source.name, None, (), nonce)
    shorter = np.searchsorted(_durations(source), _PROBE_S)
    quantile = float(np.clip(_QUANTILES[shorter], 0.9, _PROBE_QUANTILE))
    return Injection(source.name, quantile, (), nonce)


def find_mean_age_s(source: IncidentSource) -> float:
    """Return a fault's mean age at a random moment of it; 0 if its duration is constant."""
    if source.duration is None:
        return 0.0
    durations_s = np.minimum(_durations(source), YEAR_S)
    times_s = np.diff(_QUANTILES) * durations_s
    return float(times_s @ durations_s / 2 / (times_s.sum() or 1.0))


@lru_cache(maxsize=1024)
def _durations(source: IncidentSource) -> Floats:
    """Return the duration in the middle of each step of the grid, in seconds."""
    assert source.duration is not None
    middles = (_QUANTILES[:-1] + _QUANTILES[1:]) / 2
    return np.array([source.duration.value_at(quantile) for quantile in middles.tolist()])


@lru_cache(maxsize=1024)
def _proposal_cdf(source: IncidentSource, proposal: Proposal) -> Floats:
    """Return the cumulative probability of the proposal at each quantile of the grid."""
    natural = np.diff(_QUANTILES)
    if proposal == "defensive":
        biased = natural * _durations(source)
        density = natural + (biased / biased.sum() if biased.any() else natural)
    else:
        lengths_s = np.minimum(_durations(source), YEAR_S) + _RECOVERY_S
        density = natural * lengths_s / (natural @ lengths_s)
        if proposal == "age":
            density += density * lengths_s / (density @ lengths_s)
    cumulative = np.cumsum(density)
    return np.concatenate([[0.0], cumulative / cumulative[-1]])


def select_spared_hosts(source: IncidentSource, position: float) -> tuple[str, ...]:
    """Return the spared hosts at a coordinate, given that at least one host is affected.

    The coordinate stratifies the first few hosts. Each further host has its own random number.
    """
    hosts = source.exposed_hosts
    p_host = source.p_affected
    spared: list[str] = []
    uniform = position
    p_outcome = 1.0
    for place, host in enumerate(hosts):
        if p_outcome < _FINEST_STRATUM:
            uniform = Streams(int(position * 2**52), 0).stream("annual", host).uniform_at(0)
        p_hit = p_host
        if len(spared) == place:
            # No host is affected yet, so condition on one of the remaining hosts being affected.
            p_hit /= 1 - (1 - p_host) ** (len(hosts) - place)
        # Rescale the number to [0, 1) for the next host, as in arithmetic decoding.
        if uniform < p_hit:
            uniform = uniform / p_hit
            p_outcome = p_outcome * p_hit
        else:
            uniform = (uniform - p_hit) / (1 - p_hit)
            p_outcome = p_outcome * (1 - p_hit)
            spared.append(host)
    return tuple(spared)
