"""Upper bounds that allow for overlapping faults which whole years were too few to meet.

A replica that is broken for three days a year meets one failover in 120. A hundred years often have
no such pair, though it causes nearly all lost writes. They do show how often each of its two faults
occurs, and so how much harm such pairs could do.

Each pair of targets is judged alone: a hundred harmless overlaps of web hosts say nothing about an
overlap of the two database hosts.
"""

from collections import Counter
from collections.abc import Mapping
from dataclasses import replace
from functools import cached_property
from math import hypot, inf
from typing import Any, Final, NamedTuple

import numpy as np
from numpy.typing import NDArray
lazy import pyarrow as pa
lazy from pyarrow import compute

from sengu.experiments.results.statistics.coincidence import p_three_or_more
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

_STEPS_PER_DOUBLING: Final = 4
"""The resolution of a `FaultClass`; rounding changes a value by at most 9 %."""


class FaultClass(NamedTuple):
    """Similar faults of one target. The fields are columns of ``incidents``, rounded."""

    target: str
    longest_fault_s: float
    stale_s: float
    writes_missed: float


def count_fault_classes(incidents: Any) -> Counter[FaultClass]:
    """Count the faults of an Arrow table of incidents; millions of them fit into few classes."""
    lasting = incidents.filter(compute.greater(incidents["longest_fault_s"], 0))
    target, *amounts = FaultClass._fields
    columns = {target: lasting[target]}
    for name in amounts:
        columns[name] = _round_to_steps(lasting[name].fill_null(0).to_numpy())

    groups = pa.table(columns).group_by(list(columns), use_threads=False)
    counts = Counter[FaultClass]()
    for row in groups.aggregate([(target, "count")]).to_pylist():
        count = row.pop(f"{target}_count")
        counts[FaultClass(**row)] = count
    return counts


def _round_to_steps(amounts: Floats) -> Floats:
    """Round positive amounts on a logarithmic scale; 0 stays 0."""
    steps = np.round(_STEPS_PER_DOUBLING * np.log2(np.where(amounts > 0, amounts, 1.0)))
    return np.where(amounts > 0, np.exp2(steps / _STEPS_PER_DOUBLING), 0.0)


class _Overlaps(NamedTuple):
    """The expected harm of some overlaps in the whole sample, and the sum of its squares.

    Each element is a group, such as a pair of targets, whose overlaps probably end alike.
    """

    harm: Floats
    squares: Floats

    def select_rare(self) -> _Overlaps:
        """Return the groups of which the sample should have too few to show their harm."""
        is_rare = self.harm**2 < _ENOUGH_PAIRS * self.squares
        return _Overlaps(harm=self.harm[is_rare], squares=self.squares[is_rare])

    @property
    def typical(self) -> float:
        """The mean harm of one overlap, weighted by that harm."""
        return float(self.squares.sum() / (self.harm.sum() or 1.0))


class UnseenOverlaps:
    """The overlaps that the faults of a sample could form with failovers, and with each other.

    ``faults`` counts the faults of those ``years``. ``failovers`` is the number of incidents with a
    failover, and ``failover_fault_s`` the total duration of their faults.
    """

    def __init__(
        self,
        faults: Mapping[FaultClass, int],
        years: float,
        failovers: int,
        failover_fault_s: float,
    ) -> None:
        self._years = years
        self._total_s = years * YEAR_S
        self._failovers_per_s = failovers / self._total_s

        classes = sorted(faults)
        self._counts = np.array([faults[fault] for fault in classes], np.float64)
        _, self._targets = np.unique([fault.target for fault in classes], return_inverse=True)
        self._lasts_s = np.array([fault.longest_fault_s for fault in classes])
        self._stale_s = np.array([fault.stale_s for fault in classes])
        self._backlogs = np.array([fault.writes_missed for fault in classes])

        master_fault_s = failover_fault_s / max(1, failovers)
        self._with_master_s = np.minimum(self._lasts_s, master_fault_s)

    @cached_property
    def downtime_minutes(self) -> float:
        """The possible annual outage while a fault and a master's, or any two or three, last."""
        with_masters = self._meet_failovers(self._lasts_s, harms=self._with_master_s)
        pairs = self._pair_targets()
        unseen_s = max(_bound_rare(with_masters), _bound_rare(pairs), self._bound_triples(pairs))
        return unseen_s / 60 / self._years

    @cached_property
    def split_brain_s(self) -> float:
        """The possible annual split brain from a stale replica's promotion to its fault's end."""
        promotions = self._meet_failovers(self._stale_s, harms=self._stale_s / 2)
        return _bound_rare(promotions) / self._years

    @cached_property
    def writes_lost(self) -> float:
        """The possible annual loss from promoting a stale replica, or one that just returned."""
        stale = self._meet_failovers(self._stale_s, harms=self._backlogs / 2)
        returning = self._meet_failovers(self._with_master_s, harms=self._backlogs)
        return max(_bound_rare(stale), _bound_rare(returning)) / self._years

    def widen_downtime(self, minutes: Interval) -> Interval:
        """Allow for `downtime_minutes` in an annual mean."""
        return _widen(minutes, self.downtime_minutes, largest=YEAR_S / 60)

    def widen_split_brain(self, seconds: Interval) -> Interval:
        """Allow for `split_brain_s` in an annual mean."""
        return _widen(seconds, self.split_brain_s, largest=YEAR_S)

    def widen_lost_writes(self, writes: Interval) -> Interval:
        """Allow for `writes_lost` in an annual mean."""
        return _widen(writes, self.writes_lost)

    def _sum_by_target(self, values: Floats) -> Floats:
        """Add up a value of each class over the faults of each target."""
        return np.bincount(self._targets, weights=self._counts * values).astype(np.float64)

    def _meet_failovers(self, windows_s: Floats, harms: Floats) -> _Overlaps:
        """Return, by target, the failovers within a window of each fault, and their harm."""
        overlaps = self._failovers_per_s * windows_s
        return _Overlaps(
            harm=self._sum_by_target(overlaps * harms),
            squares=self._sum_by_target(overlaps * harms**2),
        )

    def _pair_targets(self) -> _Overlaps:
        """Return, for each pair of targets, the seconds in which both have a fault."""
        durations_s, columns = np.unique(self._lasts_s, return_inverse=True)
        active_s = self._sum_by_target(self._lasts_s)
        counts = np.zeros((active_s.size, durations_s.size))
        np.add.at(counts, (self._targets, columns), self._counts)

        # As one fault slides past another, their overlap grows to the shorter duration, stays,
        # and shrinks again. These are the integrals of that overlap, and of its square.
        shorter_s = np.minimum.outer(durations_s, durations_s)
        longer_s = np.maximum.outer(durations_s, durations_s)
        harm = np.outer(active_s, active_s)
        squares = counts @ (shorter_s**2 * (longer_s - shorter_s / 3)) @ counts.T

        distinct = np.triu_indices(active_s.size, k=1)
        return _Overlaps(harm[distinct] / self._total_s, squares[distinct] / self._total_s)

    def _bound_triples(self, pairs: _Overlaps) -> float:
        """Return the seconds with three faults that the sample may lack; none outlasts a pair."""
        p_active = np.minimum(1.0, self._sum_by_target(self._lasts_s) / self._total_s)
        return _bound(self._total_s * p_three_or_more(p_active), pairs.typical)


def _widen(mean: Interval, unseen: float, largest: float = inf) -> Interval:
    if mean.high is None or unseen <= _MATERIAL * mean.high:
        return mean

    high = min(largest, mean.estimate + hypot(mean.high - mean.estimate, unseen))
    method = f"{mean.method}; {UNDERSAMPLED_CAUSES}, and {UNSEEN_OVERLAPS}"
    return replace(mean, high=high, thin=True, method=method)


def _bound_rare(overlaps: _Overlaps) -> float:
    """Return the harm of the rare groups that the whole sample may lack."""
    rare = overlaps.select_rare()
    return _bound(float(rare.harm.sum()), rare.typical)


def _bound(possible: float, typical: float) -> float:
    """Return the harm that a sample may lack: all that is ``possible``, or a few events of it."""
    return min(_MARGIN * possible, _MISSED * typical)
