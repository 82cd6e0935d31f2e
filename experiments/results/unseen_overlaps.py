"""Upper bounds that allow for overlapping faults which whole years were too few to meet.

A replica that is broken for three days a year meets one failover in 120. A hundred years often have
no such pair, though it causes nearly all lost writes. They do show how often each of its two faults
occurs, and so how much harm such pairs could do.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from math import hypot, inf
from typing import Final, NamedTuple

import numpy as np
from numpy.typing import NDArray

from sengu.experiments.results.statistics.interval import (
    UNDERSAMPLED_CAUSES,
    UNSEEN_OVERLAPS,
    Interval,
)
from sengu.sim.clock import YEAR_S

Floats = NDArray[np.float64]

_ENOUGH_PAIRS: Final = 10.0
"""Heuristic: a sample that should have this many effective pairs shows their harm itself."""

_MISSED: Final = 3.69
"""The upper 97.5 % bound of a Poisson mean after no event."""

_MARGIN: Final = 2.0
"""Heuristic: the possible harm is itself an estimate, and may be low by this factor."""

_MATERIAL: Final = 0.25
"""Heuristic: an interval is widened if the pairs could add this share of its upper bound."""


class LongFault(NamedTuple):
    """The columns of ``incidents`` that describe a fault of at least `LONG_FAULT_S`."""

    target: str
    longest_fault_s: float
    stale_s: float
    writes_missed: float


class _Pairs(NamedTuple):
    """For each long fault, the expected number of second faults, and the mean harm of one."""

    counts: Floats
    harms: Floats


class UnseenOverlaps:
    """The pairs that the long faults of a sample could form with failovers, and with each other.

    ``failovers`` is the number of incidents with a failover in those ``years``, and
    ``failover_fault_s`` the total duration of their faults.
    """

    def __init__(
        self, faults: Sequence[LongFault], years: float, failovers: int, failover_fault_s: float
    ) -> None:
        self._faults = faults
        self._years = years
        self._failovers_per_s = failovers / (years * YEAR_S)
        self._master_fault_s = failover_fault_s / max(1, failovers)

        self._lasts_s = np.array([fault.longest_fault_s for fault in faults])
        self._stale_s = np.array([fault.stale_s for fault in faults])
        self._backlogs = np.array([fault.writes_missed for fault in faults])

    def widen_downtime(self, minutes: Interval) -> Interval:
        """Allow for outages while a long fault and a master's, or two long ones, are active."""
        both_s = np.minimum(self._lasts_s, self._master_fault_s)
        with_masters = _Pairs(counts=self._failovers_per_s * self._lasts_s, harms=both_s / 60)

        long_overlaps = self._rate_other_long_faults() * self._lasts_s
        with_long = _Pairs(counts=long_overlaps, harms=self._lasts_s / 2 / 60)
        return self._widen(minutes, with_masters, with_long, largest=YEAR_S / 60)

    def widen_split_brain(self, seconds: Interval) -> Interval:
        """Allow for a split brain from a stale replica's promotion until the end of its fault."""
        promotions = _Pairs(counts=self._failovers_per_s * self._stale_s, harms=self._stale_s / 2)
        return self._widen(seconds, promotions, largest=YEAR_S)

    def widen_lost_writes(self, writes: Interval) -> Interval:
        """Allow for promoting a stale replica, or one that returns while the master is down."""
        stale = _Pairs(counts=self._failovers_per_s * self._stale_s, harms=self._backlogs / 2)

        both_s = np.minimum(self._lasts_s, self._master_fault_s)
        returning = _Pairs(counts=self._failovers_per_s * both_s, harms=self._backlogs)
        return self._widen(writes, stale, returning)

    def _rate_other_long_faults(self) -> Floats:
        """Return, for each long fault, how many begin on other targets in a second."""
        targets = [fault.target for fault in self._faults]
        _, places, counts = np.unique(targets, return_inverse=True, return_counts=True)
        rates: Floats = (len(targets) - counts[places]) / (self._years * YEAR_S)
        return rates

    def _widen(self, mean: Interval, *kinds: _Pairs, largest: float = inf) -> Interval:
        unseen = max(map(_bound_unseen_harm, kinds)) / self._years
        if mean.high is None or unseen <= _MATERIAL * mean.high:
            return mean

        high = min(largest, mean.estimate + hypot(mean.high - mean.estimate, unseen))
        method = f"{mean.method}; {UNDERSAMPLED_CAUSES}, and {UNSEEN_OVERLAPS}"
        return replace(mean, high=high, thin=True, method=method)


def _bound_unseen_harm(pairs: _Pairs) -> float:
    """Return the harm that the whole sample may lack."""
    possible = float(pairs.counts @ pairs.harms)
    if not possible:
        return 0.0

    typical = float(pairs.counts @ pairs.harms**2) / possible
    if possible > _ENOUGH_PAIRS * typical:
        return 0.0
    return min(_MARGIN * possible, _MISSED * typical)
