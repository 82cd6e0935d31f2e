"""Quasi-random points, and the fault durations and affected hosts that they select.

The points depend only on the seed, the fault's name and the current masters. Different designs
therefore meet the same incidents (common random numbers), while the errors of one design's master
placements are independent and average out.
"""

from __future__ import annotations

from functools import lru_cache
from math import sqrt
from typing import Final, NamedTuple

import numpy as np

from sengu.experiments.annual.harm import Floats
from sengu.experiments.annual.sources import IncidentSource
from sengu.sim.streams import Stream, Streams

_QUANTILES: Final[Floats] = 1.0 - 2.0 ** (-np.arange(121) / 4)
"""The grid on which the proposal density is constant. It omits the last 1e-9 of the probability."""

_PROBE_QUANTILE: Final = 0.999
_PROBE_S: Final = 3600.0
"""Heuristic: longer than any failover takes; mysqlfailover needs up to 22 minutes."""

_IRRATIONALS: Final = ((sqrt(5) - 1) / 2, sqrt(2) - 1, sqrt(3) - 1, sqrt(7) - 2, sqrt(11) - 3)


class Injection(NamedTuple):
    """One occurrence of a fault.

    Attributes:
        source: the index of its source.
        quantile: of its duration; None if that is constant.
        hosts: for each exposed host, whether it is affected.
        nonce: selects all other random numbers of the incident.
    """

    source: int
    quantile: float | None
    hosts: tuple[bool, ...]
    nonce: int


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


def _scrambled_point(stream: Stream, index: int) -> float:
    """Return a uniform point in the stratum next to that of an earlier point."""
    if not index:
        return stream.uniform_at(0)
    strata = 1 << index.bit_length()
    sibling = int(_scrambled_point(stream, index - strata // 2) * strata)
    return ((sibling ^ 1) + stream.uniform_at(index)) / strata


def select_injection(
    number: int, source: IncidentSource, position: float, hosts_position: float, nonce: int
) -> tuple[Injection, float]:
    """Return the injection at two coordinates, and the likelihood ratio of its duration.

    Half of the durations follow their distribution, and half are drawn in proportion to their
    length, as the harm of many faults is.
    """
    hosts = _affected_hosts(source, hosts_position)
    if source.duration is None:
        return Injection(number, None, hosts, nonce), 1.0
    cumulative = _proposal_cdf(source)
    step = min(int(np.searchsorted(cumulative, position, side="right")), len(cumulative) - 1)
    ratio = (_QUANTILES[step] - _QUANTILES[step - 1]) / (cumulative[step] - cumulative[step - 1])
    quantile = float(_QUANTILES[step - 1] + (position - cumulative[step - 1]) * ratio)
    return Injection(number, quantile, hosts, nonce), float(ratio)


def select_probe(number: int, source: IncidentSource, nonce: int) -> tuple[Injection, float]:
    """Return a severe injection that affects all exposed hosts, and its position."""
    hosts = (True,) * len(source.exposed_hosts)
    if source.duration is None:
        return Injection(number, None, hosts, nonce), 1.0
    shorter = np.searchsorted(_durations(source), _PROBE_S)
    quantile = float(np.clip(_QUANTILES[shorter], 0.9, _PROBE_QUANTILE))
    position = float(np.interp(quantile, _QUANTILES, _proposal_cdf(source)))
    return Injection(number, quantile, hosts, nonce), position


@lru_cache(maxsize=1024)
def _durations(source: IncidentSource) -> Floats:
    """Return the duration in the middle of each step of the grid, in seconds."""
    assert source.duration is not None
    middles = (_QUANTILES[:-1] + _QUANTILES[1:]) / 2
    return np.array([source.duration.value_at(quantile) for quantile in middles.tolist()])


@lru_cache(maxsize=1024)
def _proposal_cdf(source: IncidentSource) -> Floats:
    """Return the cumulative probability of the proposal at each quantile of the grid."""
    natural = np.diff(_QUANTILES)
    biased = natural * _durations(source)
    cumulative = np.cumsum(natural + (biased / biased.sum() if biased.any() else natural))
    return np.concatenate([[0.0], cumulative / cumulative[-1]])


def _affected_hosts(source: IncidentSource, position: float) -> tuple[bool, ...]:
    """Decode a coordinate into the affected hosts, given that there is at least one."""
    remainder, p_host = position * source.p_effective, source.p_affected
    hosts = []
    for _ in source.exposed_hosts:
        hosts.append(remainder < p_host)
        remainder = remainder / p_host if hosts[-1] else (remainder - p_host) / (1 - p_host)
    return tuple(hosts)
