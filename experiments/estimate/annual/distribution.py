"""The distribution of the harm in a year or a month: risks, percentiles and missed SLOs."""

from abc import ABC, abstractmethod
from bisect import bisect_left
from collections import Counter, defaultdict
from collections.abc import Callable, Mapping, Sequence
from copy import copy
from functools import cached_property, partial
from math import hypot
from typing import Final, NamedTuple

import numpy as np

from sengu.experiments.estimate.annual.bounds import Estimate
from sengu.experiments.estimate.annual.harm import (
    DOWN,
    EPISODE,
    Floats,
    count_long_split_brains,
    index_of,
)
from sengu.experiments.estimate.annual.lasting import count_periods
from sengu.experiments.estimate.annual.lives import Lives, draw_lives
from sengu.experiments.estimate.annual.model import AnnualModel, random_signs
from sengu.experiments.results.metrics import LONG_SPLIT_BRAIN_S
from sengu.experiments.results.statistics.interval import INCIDENT, Interval
from sengu.experiments.results.statistics.risk_shares import count_events
from sengu.experiments.simulation.recording.driven_world import SERVICE_LIFE_YEARS
from sengu.sim.clock import YEAR_S

_MAX_TALLIES: Final = 8
"""Comparisons ask for the same risk many times. A cached tally of months takes 8 MB."""

_AT_LEAST_ONE: Final = 0.5
"""The amount that a count exceeds if it is one or more."""

_BOUND_GRID: Final = np.append(0.0, np.geomspace(1e-9, 1.0, 2000))
"""Shares of the largest possible bound of a quantile, in steps of 1 %."""

_FAR_TAIL: Final = 0.95
_TAIL_STRETCH: Final = 1.4
"""Fitted: beyond this percentile, a missed outage counts as this much longer.

Such a year often has an outage that is longer than any in the sample. The factor gives the 99th
percentile its nominal coverage in ``test_percentiles.py``.
"""

Measure = Callable[[Floats], Floats]
"""Maps harm vectors to one value each."""


def downtime_of(harms: Floats) -> Floats:
    """Return the downtime of each harm vector, in seconds; this is the usual `Measure`."""
    return harms[:, DOWN]


class HarmDistribution(ABC):
    """A long series of incidents. ``per_year`` is the number of periods a year: 12 for months."""

    @property
    @abstractmethod
    def lives(self) -> Lives:
        """The series."""

    harms: Floats
    """The harm vector of each row that the series refers to."""

    causes: Sequence[str]
    """The cause of each row."""

    means: Mapping[str, Interval] = frozendict()
    rate_ranges: Mapping[str, Interval] = frozendict()
    """The intervals that a study of whole years reports, by harm; they replace the bootstrap's."""

    unseen_overlaps: Mapping[str, float] = frozendict()
    """Allowance in each of ``means`` for overlapping faults that the whole years did not sample."""

    @abstractmethod
    def exceedance(
        self, amount: float, per_year: int = 1, measure: Measure = downtime_of
    ) -> Interval:
        """Return the probability that the harm in a period exceeds an amount."""

    @abstractmethod
    def quantile(self, p: float) -> Interval:
        """Return a quantile of the annual downtime, in seconds."""

    def quantile_s(self, p: float) -> float:
        """Return the estimate of `quantile`, without the cost of its interval."""
        return float(np.quantile(self.totals(), p, method="inverted_cdf").clip(0.0, YEAR_S))

    def risk(self, longer_than_s: float = LONG_SPLIT_BRAIN_S) -> Interval:
        """Return the probability that a year has a long split brain."""
        count = partial(count_long_split_brains, longer_than_s=longer_than_s)
        return self.exceedance(_AT_LEAST_ONE, measure=count)

    def count_episodes(self, longer_than_s: float, column: int = EPISODE) -> dict[str, Interval]:
        """Return the incidents a year with a long split brain, by cause.

        ``column`` is as for `count_long_split_brains`.
        """
        counts = count_long_split_brains(self.harms, longer_than_s, column)
        causes = np.array(self.causes)
        seen = dict.fromkeys(causes[counts > 0].tolist())
        return {cause: self._estimate_count(counts * (causes == cause)) for cause in seen}

    def _estimate_count(self, counts: Floats) -> Interval:
        """Return the annual mean of a count that each row has."""
        return count_events(int(counts[self.lives.rows].sum()), self.lives.years)

    def totals(self, per_year: int = 1, measure: Measure = downtime_of) -> Floats:
        """Return the harm in each period; by default the seconds of downtime in each year."""
        return self._sum_by_period(measure(self.divide_harms(per_year)), per_year)

    def divide_harms(self, per_year: int) -> Floats:
        """Return the harm of each row in one period; that of a lasting outage fills many."""
        return self.harms / count_periods(self.harms, per_year)[:, None]

    def main_causes(self, downtime_s: float, per_year: int) -> dict[str, int]:
        """Count the periods with more downtime by their main cause, the most frequent first."""
        names, codes = np.unique(self.causes, return_inverse=True)
        is_bad = self.totals(per_year) > downtime_s
        if not is_bad.any():
            return {}
        downtimes_s = downtime_of(self.divide_harms(per_year))
        downtime_by_cause = [
            self._sum_by_period(downtimes_s * (codes == code), per_year)[is_bad]
            for code in range(names.size)
        ]
        main_causes = names[np.argmax(downtime_by_cause, axis=0)]
        return dict(Counter(main_causes.tolist()).most_common())

    def _sum_by_period(self, values: Floats, per_year: int) -> Floats:
        lives = self.lives
        periods, rows = lives.list_periods(per_year, count_periods(self.harms, per_year))
        sums = np.bincount(periods, weights=values[rows], minlength=lives.years * per_year)
        return sums.astype(np.float64)


class _Tally(NamedTuple):
    """The share of drawn periods above an amount, its standard error, and their sorted totals."""

    p: float
    error: float
    ordered: Floats


class _Periods:
    """The sums of a value of each row in the drawn periods, to be compared with any amount."""

    def __init__(self, years: DrawnYears, values: Floats, per_year: int) -> None:
        spans = count_periods(years.harms, per_year)
        self._frequencies = years.model.frequencies * spans
        self._values = values
        self._per_year = per_year
        self.totals = np.zeros(1)
        if not values.any():
            return  # No years need to be drawn.

        periods, rows = years.lives.list_periods(per_year, spans)
        is_harmful = values[rows] != 0
        self._drawn = values[rows[is_harmful]]
        self._sizes = np.abs(self._drawn)
        self._periods = periods[is_harmful]
        self.totals = years._sum_by_period(values, per_year)
        self._ordered = np.sort(self.totals)

    def tally(self, amount: float) -> _Tally:
        """Count the periods whose sum exceeds an amount.

        The number of incidents that exceed it alone is a control variate, which makes a small
        probability exact.
        """
        if not self._values.any():
            return _Tally(p=float(amount < 0), error=0.0, ordered=self.totals)

        p_within = np.mean(self.totals <= amount)
        exceeds_alone = np.sign(self._values) * (np.abs(self._values) > amount)
        control_mean = self._frequencies @ (p_within * exceeds_alone) / self._per_year

        large = np.flatnonzero(self._sizes > amount)
        weights = p_within * np.sign(self._drawn[large])
        controls = np.bincount(self._periods[large], weights, minlength=self.totals.size)
        residuals = (self.totals > amount) - controls

        # Batch means: the periods of one life are correlated, but the lives are independent.
        by_life = residuals.reshape(-1, SERVICE_LIFE_YEARS * self._per_year).mean(axis=1)
        return _Tally(
            p=float(by_life.mean() + control_mean),
            error=float(by_life.std() / by_life.size**0.5),
            ordered=self._ordered,
        )


class DrawnYears(HarmDistribution):
    """Years that are drawn from a table of incidents, on first use.

    Their intervals describe the sample of incidents; more years would not narrow them.
    """

    def __init__(self, model: AnnualModel, seed: int, *, rough: bool = False) -> None:
        self.model = model
        self.seed = seed
        self.harms = model.harms
        self._rough = rough
        self.causes = [model.sources[origin].cause for origin in model.origins]
        self._tallies: dict[tuple[float, int, bytes], _Tally] = {}
        self._quantiles: dict[float, Interval] = {}
        if any(source.has_memory for source in model.sources):
            # Only exponential arrivals meet each state in proportion to its occupancy.
            tilt = self.lives.shares / np.maximum(model.occupancy, 1e-12)[:, None]
            self.model = AnnualModel(model.table, model.sources, tilt=tilt)

    @cached_property
    def lives(self) -> Lives:
        return draw_lives(self.model, self.seed, rough=self._rough)

    def shorten(self, years: int) -> DrawnYears:
        """Return the first lives, which cover at most so many years but at least one life."""
        lives = self.lives
        years = max(SERVICE_LIFE_YEARS, min(years, lives.years))
        years -= years % SERVICE_LIFE_YEARS
        is_kept = lives.times < years

        shorter = copy(self)
        shorter.lives = lives._replace(
            years=years, times=lives.times[is_kept], rows=lives.rows[is_kept]
        )
        shorter._tallies = {}
        shorter._quantiles = {}
        return shorter

    def without_excluded_work(self) -> DrawnYears:
        """Return the same years without the harm of planned work that SLOs exclude."""
        model = copy(self.model)
        is_counted = np.array(
            [not source.planned or source.planned.counts for source in model.sources]
        )
        model.harms = model.harms * is_counted[model.origins, None]
        model.hidden_harms = model.hidden_harms * is_counted[model.hidden_origins, None]
        years = copy(self)
        years.model = model
        years.harms = model.harms
        years.lives = self.lives
        years._quantiles = {}
        return years

    def risk(self, longer_than_s: float = LONG_SPLIT_BRAIN_S) -> Interval:
        return self.estimate_risk(longer_than_s).interval(self._size, largest=1.0)

    def estimate_risk(self, longer_than_s: float, store: str | None = None) -> Estimate:
        """Return the probability that a year has a long split brain, in one data store or any."""
        harm = "episode_s" if store is None else f"episode_s:{store}"
        column = index_of(harm, self.model.table.stores)
        count = partial(count_long_split_brains, longer_than_s=longer_than_s, column=column)
        risk = self.probability(_AT_LEAST_ONE, per_year=1, measure=count)
        tails_per_year = [
            self.model.frequency_of(cell) * cell.tail_error(column, longer_than_s)
            for cell in self.model.table.cells
        ]
        # A missed split brain adds to the risk only in a year that has no other.
        missed = (1 - risk.value) * hypot(*tails_per_year)
        return risk._replace(hidden=hypot(risk.hidden, missed))

    def _estimate_count(self, counts: Floats) -> Interval:
        per_year = float(self.model.frequencies @ counts)
        return Estimate(per_year, self.model.deviations @ counts).interval(self._size)

    def find_least_certain_cause(self, longer_than_s: float) -> str:
        """Return the cause with the largest allowance for long split brains that were missed."""
        model = self.model
        counts = count_long_split_brains(model.hidden_harms, longer_than_s)
        missed = [*zip(model.hidden_origins, model.hidden_frequencies * counts, strict=True)]
        for cell in model.table.cells:
            tail = model.frequency_of(cell) * cell.tail_error(EPISODE, longer_than_s)
            missed.append((cell.source, tail))
        variances = defaultdict[str, float](float)
        for number, per_year in missed:
            variances[model.sources[number].cause] += per_year**2
        return max(variances, key=variances.__getitem__)

    def exceedance(
        self, amount: float, per_year: int = 1, measure: Measure = downtime_of
    ) -> Interval:
        return self.probability(amount, per_year, measure).interval(self._size, largest=1.0)

    def probability(self, amount: float, per_year: int, measure: Measure) -> Estimate:
        """Return `exceedance` as an estimate."""
        tally = self._cached_tally(measure(self.divide_harms(per_year)), amount, per_year)
        return self._add_errors(tally, amount, per_year, measure)

    def _add_errors(
        self, tally: _Tally, amount: float, per_year: int, measure: Measure, stretch: float = 1.0
    ) -> Estimate:
        """Return a tally with the errors of the sample of incidents.

        An incident's influence is the probability that it tips a period over the amount (the Mecke
        formula). The outcomes that the sample may have missed count ``stretch`` times as large.
        """
        model = self.model
        within = np.searchsorted(tally.ordered, amount, side="right")

        def influence(harms: Floats) -> Floats:
            still_within = np.searchsorted(tally.ordered, amount - measure(harms), side="right")
            shares: Floats = (within - still_within) / tally.ordered.size / per_year
            return shares

        spans = count_periods(self.harms, per_year)
        sampling_errors = model.deviations @ (spans * influence(self.divide_harms(per_year)))
        drawing_errors = random_signs(1, "drawn", f"{tally.p:.6g}")[:, 0] * tally.error
        hidden = model.hidden_frequencies * influence(stretch * model.hidden_harms)
        return Estimate(
            value=tally.p if tally.p > 1e-12 else 0.0,
            errors=sampling_errors + drawing_errors,
            hidden=float(np.linalg.norm(hidden)),
        )

    def _cached_tally(self, values: Floats, amount: float, per_year: int) -> _Tally:
        key = (amount, per_year, values.tobytes())
        if key not in self._tallies:
            if len(self._tallies) == _MAX_TALLIES:
                self._tallies.clear()
            self._tallies[key] = _Periods(self, values, per_year).tally(amount)
        return self._tallies[key]

    def quantile(self, p: float) -> Interval:
        """Return a quantile, with the interval that inverts `exceedance`.

        It contains the amounts that may be exceeded with a probability of ``1 - p``.
        """
        if p not in self._quantiles:
            self._quantiles[p] = self._estimate_quantile(p)
        return self._quantiles[p]

    def _estimate_quantile(self, p: float) -> Interval:
        years = _Periods(self, downtime_of(self.divide_harms(1)), per_year=1)
        stretch = _TAIL_STRETCH if p > _FAR_TAIL else 1.0

        def bound_exceedance(amount: float) -> Interval:
            tally = years.tally(amount)
            return self._add_errors(tally, amount, 1, downtime_of, stretch).interval(self._size)

        def may_be_rare_enough(amount: float) -> bool:
            return (bound_exceedance(amount).low or 0.0) <= 1 - p

        def is_rare_enough(amount: float) -> bool:
            return (bound_exceedance(amount).high or 0.0) <= 1 - p

        value = self.quantile_s(p)
        amounts = self._list_bounds(years.totals, stretch)
        low = _find_first(amounts[amounts <= value], may_be_rare_enough)
        high = _find_first(amounts[amounts >= value], is_rare_enough)

        method = "drawn years, multiplier bootstrap"
        return Interval(value, low, high, method, n=self._size, events=None, period=INCIDENT)

    def _list_bounds(self, totals_s: Floats, stretch: float) -> Floats:
        """Return the possible bounds of a quantile, in ascending order.

        An outcome that the sample missed may put a bound between the drawn years, or above all.
        """
        drawn_s = np.maximum(totals_s, 0.0)
        missed_s = stretch * downtime_of(self.model.hidden_harms).max(initial=0.0)
        return np.union1d(drawn_s, (drawn_s.max() + missed_s) * _BOUND_GRID).clip(max=YEAR_S)

    @property
    def _size(self) -> int:
        return self.model.table.size


def _find_first(amounts: Floats, predicate: Callable[[float], bool]) -> float:
    """Bisect for the first amount that satisfies a predicate; the last one if none does."""
    return float(amounts[bisect_left(amounts, True, hi=amounts.size - 1, key=predicate)])
