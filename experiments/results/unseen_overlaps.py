"""Upper bounds that allow for overlapping faults which whole years were too few to meet.

A replica that is broken for three days a year meets one failover in 120. A hundred years often have
no such pair, though it causes nearly all lost writes. They do show how often each of its two faults
occurs, and so how much harm such pairs could do.

Each pair of targets is judged alone: a hundred harmless overlaps of web hosts say nothing about an
overlap of the two database hosts.

The years cannot show whether an overlap would leave an outage that outlasts its faults. That is
measured beforehand, as `LastingOutages`.
"""

from collections import Counter
from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from functools import cached_property
from math import hypot, inf
from typing import Any, Final, NamedTuple

import numpy as np
from numpy.typing import NDArray
lazy import pyarrow as pa
lazy from pyarrow import compute
lazy from scipy.special import gammaincinv

from sengu.experiments.results.metrics import DOWNTIME, SPLIT_BRAIN, Metric
from sengu.experiments.results.statistics.coincidence import p_three_or_more
from sengu.experiments.results.statistics.interval import (
    UNDERSAMPLED_CAUSES,
    UNSEEN_OVERLAPS,
    Interval,
)
from sengu.experiments.results.statistics.unknown_rates import NO_OVERLAPS, OverlapHarm
from sengu.sim.clock import YEAR_S

Floats = NDArray[np.float64]
Bools = NDArray[np.bool_]

_ENOUGH_PAIRS: Final = 10.0
"""Heuristic: a sample that should have this many effective pairs shows their harm itself."""

_MISSED: Final = 3.69
"""The upper 97.5 % bound of a Poisson mean after no event."""

_MARGIN: Final = 2.0
"""Heuristic: the possible harm is itself an estimate, and may be low by at least this factor."""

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
    cause: str = ""


class LastingOutages(NamedTuple):
    """The outages that overlapping faults leave for good in a design without operators.

    Attributes:
        per_year: how many begin in a year.
        downtime_s, split_brain_s: their harm in an average year.
        causes: the causes of each kind of overlap, with its share of that harm.
    """

    per_year: float = 0.0
    downtime_s: float = 0.0
    split_brain_s: float = 0.0
    causes: Sequence[tuple[Sequence[str], float]] = ()


NO_LASTING_OUTAGES: Final = LastingOutages()


def count_fault_classes(incidents: Any) -> Counter[FaultClass]:
    """Count the faults of an Arrow table of incidents; millions of them fit into few classes."""
    lasting = incidents.filter(compute.greater(incidents["longest_fault_s"], 0))
    target, *amounts, cause = FaultClass._fields
    columns = {target: lasting[target], cause: lasting[cause]}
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

    @property
    def is_rare(self) -> Bools:
        """Whether the sample should have too few overlaps of each group to show their harm."""
        return self.harm**2 < _ENOUGH_PAIRS * self.squares

    @property
    def typical(self) -> float:
        """The mean harm of one overlap, weighted by that harm."""
        return float(self.squares.sum() / (self.harm.sum() or 1.0))

    def bound_rare(self, margin: float) -> float:
        """Return the harm of the rare groups that the whole sample may lack."""
        rare = _Overlaps(harm=self.harm[self.is_rare], squares=self.squares[self.is_rare])
        return _bound(float(rare.harm.sum()), rare.typical, margin)


class _Allowance(NamedTuple):
    """The harm that the whole sample may lack; ``weights`` has an axis of causes for each fault."""

    harm: float
    weights: Floats


class UnseenOverlaps:
    """The overlaps that the faults of a sample could form with failovers, and with each other.

    ``faults`` counts the faults of those ``years``. ``failovers`` counts the incidents with a
    failover by cause, and ``failover_fault_s`` is the total duration of their faults.

    Attributes:
        lasting: the lasting outages, if the years are too few to show them.
    """

    def __init__(
        self,
        faults: Mapping[FaultClass, int],
        years: float,
        failovers: Mapping[str, int],
        failover_fault_s: float,
        lasting: LastingOutages = NO_LASTING_OUTAGES,
    ) -> None:
        self._years = years
        self._total_s = years * YEAR_S
        self.lasting = lasting if lasting.per_year * years < _ENOUGH_PAIRS else NO_LASTING_OUTAGES

        classes = sorted(faults)
        self._names = sorted({*failovers, *(fault.cause for fault in classes)})
        self._counts = np.array([faults[fault] for fault in classes], np.float64)
        self._causes = np.array([self._names.index(fault.cause) for fault in classes], np.int64)
        _, self._targets = np.unique([fault.target for fault in classes], return_inverse=True)
        self._lasts_s = np.array([fault.longest_fault_s for fault in classes])
        self._stale_s = np.array([fault.stale_s for fault in classes])
        self._backlogs = np.array([fault.writes_missed for fault in classes])
        self._active_s = self._tabulate(self._lasts_s)

        self._failovers = np.array([failovers.get(name, 0) for name in self._names], np.float64)
        master_fault_s = failover_fault_s / max(1.0, self._failovers.sum())
        self._with_master_s = np.minimum(self._lasts_s, master_fault_s)

    @cached_property
    def downtime_minutes(self) -> OverlapHarm:
        """The possible annual outage while a fault and a master's, or any two or three, last."""
        with_masters = self._meet_failovers(self._lasts_s, harms=self._with_master_s)
        pairs = self._allow_for_pairs(self._pairs)
        triples = self._allow_for_triples(self._triples_s, self._pairs.typical)
        passing = self._choose_largest(with_masters, pairs, triples, unit=60)
        return self._allow_for_lasting(passing, self.lasting.downtime_s / 60)

    @cached_property
    def split_brain_s(self) -> OverlapHarm:
        """The possible annual split brain from a stale replica's promotion to its fault's end."""
        stale = self._choose_largest(self._meet_failovers(self._stale_s, harms=self._stale_s / 2))
        return self._allow_for_lasting(stale, self.lasting.split_brain_s)

    @cached_property
    def writes_lost(self) -> OverlapHarm:
        """The possible annual loss from promoting a stale replica, or one that just returned."""
        stale = self._meet_failovers(self._stale_s, harms=self._backlogs / 2)
        returning = self._meet_failovers(self._with_master_s, harms=self._backlogs)
        return self._choose_largest(stale, returning)

    def bound_missed_periods(self, longer_than_s: float, periods_a_year: int) -> OverlapHarm:
        """Return the share of the periods in which an overlap could be so long an outage."""
        is_long = (self._with_master_s > longer_than_s).astype(np.float64)
        with_masters = self._meet_failovers(self._lasts_s, harms=is_long)

        # The range of the delays between two faults at which their overlap is that long.
        counts = self._sum_over_pairs(
            lambda shorter_s, longer_s: (
                (shorter_s > longer_than_s) * (shorter_s + longer_s - 2 * longer_than_s)
            )
        )
        pairs = self._allow_for_pairs(_Overlaps(harm=counts, squares=counts))

        # Three equal faults overlap for a third of their length, and a typical pair for two thirds.
        long_triples = self._triples_s / max(longer_than_s, self._pairs.typical / 2, 1.0)
        triples = self._allow_for_triples(long_triples, typical=1.0)
        passing = self._choose_largest(with_masters, pairs, triples, unit=periods_a_year)
        return self._allow_for_lasting(passing, self.lasting.downtime_s / YEAR_S)

    def widen_downtime(self, minutes: Interval) -> Interval:
        """Allow for `downtime_minutes` in an annual mean."""
        return _widen(minutes, self.downtime_minutes.unseen, largest=YEAR_S / 60)

    def widen_split_brain(self, seconds: Interval) -> Interval:
        """Allow for `split_brain_s` in an annual mean."""
        return _widen(seconds, self.split_brain_s.unseen, largest=YEAR_S)

    def widen_lost_writes(self, writes: Interval) -> Interval:
        """Allow for `writes_lost` in an annual mean."""
        return _widen(writes, self.writes_lost.unseen)

    def widen_share(self, share: Interval, metric: Metric) -> Interval:
        """Allow for lasting outages in the share of the periods with much of a harm.

        The share's own interval allows for a missed event, but not for one that fills years.
        """
        return _widen(share, self._bound_lasting_share(metric), largest=1.0)

    def widen_percentile(self, downtime: Interval, p: float) -> Interval:
        """Remove the upper bound of a percentile if lasting outages could reach it."""
        is_reached = self._bound_lasting_share(DOWNTIME) > 1 - p
        return replace(downtime, high=None) if is_reached else downtime

    def _bound_lasting_share(self, metric: Metric) -> float:
        seconds = {DOWNTIME: self.lasting.downtime_s, SPLIT_BRAIN: self.lasting.split_brain_s}
        return self._allow_for_lasting(NO_OVERLAPS, seconds.get(metric, 0.0) / YEAR_S).unseen

    def _allow_for_lasting(self, other: OverlapHarm, annual: float) -> OverlapHarm:
        """Return the allowance for lasting outages of this harm, unless ``other`` is more."""
        if not self.lasting.per_year:
            return other

        unseen = _bound(annual * self._years, annual / self.lasting.per_year) / self._years
        causes = {tuple(causes): share for causes, share in self.lasting.causes}
        return OverlapHarm(unseen=unseen, causes=causes) if unseen > other.unseen else other

    def _choose_largest(self, *allowances: _Allowance, unit: float = 1.0) -> OverlapHarm:
        """Return the largest allowance, for one year and in multiples of ``unit``."""
        harm, weights = max(allowances, key=lambda allowance: allowance.harm)
        shares = {}
        for indices in zip(*np.nonzero(weights), strict=True):
            causes = tuple(self._names[index] for index in indices)
            shares[causes] = float(weights[indices] / weights.sum())
        return OverlapHarm(unseen=harm / unit / self._years, causes=shares)

    def _tabulate(self, values: Floats) -> Floats:
        """Add up a value of each class over its faults; shape (targets, causes)."""
        sums = np.zeros((self._targets.max(initial=-1) + 1, len(self._names)))
        np.add.at(sums, (self._targets, self._causes), self._counts * values)
        return sums

    def _meet_failovers(self, windows_s: Floats, harms: Floats) -> _Allowance:
        """Allow for the failovers within a window of each fault; each target is one group."""
        overlaps = self._failovers.sum() / self._total_s * windows_s
        harm = self._tabulate(overlaps * harms)
        squares = self._tabulate(overlaps * harms**2)
        groups = _Overlaps(harm=harm.sum(axis=1), squares=squares.sum(axis=1))
        weights = np.outer(harm[groups.is_rare].sum(axis=0), self._failovers)

        faults = self._count_effective(windows_s * harms * groups.is_rare[self._targets])
        margin = _find_margin(faults) * _find_margin(self._failovers.sum())
        return _Allowance(groups.bound_rare(margin), weights)

    def _count_effective(self, weights: Floats) -> float:
        """Return the effective number of faults in a sum with these weights by class (Kish)."""
        return float((self._counts @ weights) ** 2 / (self._counts @ weights**2 or 1.0))

    @cached_property
    def _pairs(self) -> _Overlaps:
        """For each pair of targets, the seconds in which both have a fault."""
        # As one fault slides past another, their overlap grows to the shorter duration, stays,
        # and shrinks again. These are the integrals of that overlap, and of its square.
        return _Overlaps(
            harm=self._sum_over_pairs(np.multiply),
            squares=self._sum_over_pairs(
                lambda shorter_s, longer_s: shorter_s**2 * (longer_s - shorter_s / 3)
            ),
        )

    def _sum_over_pairs(self, integral: Callable[[Floats, Floats], Floats]) -> Floats:
        """Return the expected sum of a value of each overlap; shape (targets, targets), triangular.

        ``integral`` integrates that value over the delay between a shorter and a longer fault.
        """
        durations_s, columns = np.unique(self._lasts_s, return_inverse=True)
        counts = np.zeros((len(self._active_s), durations_s.size))
        np.add.at(counts, (self._targets, columns), self._counts)

        shorter_s = np.minimum.outer(durations_s, durations_s)
        longer_s = np.maximum.outer(durations_s, durations_s)
        return np.triu(counts @ integral(shorter_s, longer_s) @ counts.T, k=1) / self._total_s

    def _allow_for_pairs(self, pairs: _Overlaps) -> _Allowance:
        weights = self._active_s.T @ pairs.is_rare @ self._active_s

        partners_s = (pairs.is_rare | pairs.is_rare.T) @ self._active_s.sum(axis=1)
        faults = self._count_effective(self._lasts_s * partners_s[self._targets])
        return _Allowance(pairs.bound_rare(_find_margin(faults / 2) ** 2), weights)

    @cached_property
    def _triples_s(self) -> float:
        """The expected seconds with three faults; none of them outlasts a pair."""
        p_active = np.minimum(1.0, self._active_s.sum(axis=1) / self._total_s)
        return self._total_s * p_three_or_more(p_active)

    def _allow_for_triples(self, possible: float, typical: float) -> _Allowance:
        margin = _find_margin(self._count_effective(self._lasts_s) / 3) ** 3
        harm = _bound(possible, typical, margin)
        active_s = self._active_s.sum(axis=0)
        return _Allowance(harm, np.einsum("i,j,k", active_s, active_s, active_s))


def _widen(mean: Interval, unseen: float, largest: float = inf) -> Interval:
    mean = mean.mark_if_dwarfed(unseen)
    if mean.high is None or unseen <= _MATERIAL * mean.high:
        return mean

    high = min(largest, mean.estimate + hypot(mean.high - mean.estimate, unseen))
    return replace(mean, high=high, thin=True).mark(f"{UNDERSAMPLED_CAUSES}, and {UNSEEN_OVERLAPS}")


def _find_margin(count: float) -> float:
    """Return the factor by which a Poisson mean may exceed this count, at 97.5 %."""
    return float(gammaincinv(count + 1, 0.975) / count) if count else 1.0


def _bound(possible: float, typical: float, margin: float = _MARGIN) -> float:
    """Return the harm that a sample may lack: all that is ``possible``, or a few events of it.

    ``possible`` comes from the same sample, and may be low by the factor ``margin``.
    """
    return min(max(_MARGIN, margin) * possible, _MISSED * typical)
