"""The result of the annual estimate: means, risks and percentiles, with confidence intervals."""

from collections import defaultdict
from collections.abc import Callable, Container, Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from itertools import chain
from math import exp
from typing import NamedTuple

import numpy as np

from sengu.experiments.estimate.annual.bounds import Estimate
from sengu.experiments.estimate.annual.distribution import DrawnYears, HarmDistribution
from sengu.experiments.estimate.annual.harm import (
    DURATIONS,
    EPISODE,
    Floats,
    coefficients_of,
    index_of,
    name_of,
    to_vector,
)
from sengu.experiments.estimate.annual.model import REPLICATES
from sengu.experiments.estimate.annual.sources import IncidentSource
from sengu.experiments.results.assumed_parts import assumed_targets
from sengu.experiments.results.metrics import (
    DATA_LOST,
    DATA_SAVED,
    DOWNTIME,
    HARM,
    LONG_SPLIT_BRAIN_S,
    SPLIT_BRAIN_RISK,
    TROUBLE,
    WORST_YEAR,
    WRITES_LOST,
    Metric,
)
from sengu.experiments.results.statistics.differences import allow_for_unseen, difference_of_means
from sengu.experiments.results.statistics.interval import INCIDENT, Interval
from sengu.experiments.results.statistics.risk_shares import apportion_risk
from sengu.experiments.results.statistics.unknown_rates import (
    RateUncertainty,
    add_rate_uncertainty,
    has_uncertain_rate,
)
from sengu.models.assembly.design.design import DesignSpec
from sengu.sim.clock import YEAR_S


class YearlyFault(NamedTuple):
    """The annual harm from one source of faults.

    Attributes:
        source: the fault and its target.
        stores: the names of the design's data stores, in the order of harm vectors.
        mean: the mean harm vector a year.
        errors: the deviations of the mean, shape (`REPLICATES`, harms).
        unseen: how much an outcome that the sample missed could add; widens the upper bound.
    """

    source: IncidentSource
    stores: tuple[str, ...]
    mean: Floats
    errors: Floats
    unseen: Floats

    @property
    def name(self) -> str:
        """The cause and the target, such as ``zone-outage room-b``."""
        return self.source.name

    def mean_of(self, harm: Metric | str) -> float:
        """Return the annual mean of a metric, in seconds or as a count."""
        return max(0.0, float(self.mean @ coefficients_of(name_of(harm), self.stores)))

    @property
    def trouble_s(self) -> float:
        """The seconds a year in which the service is down or split."""
        return self.mean_of(TROUBLE)

    def scaled(self, factor: float | Floats) -> YearlyFault:
        """Return the same incidents at ``factor`` times the rate, or with a factor on each harm."""
        return self._replace(
            mean=factor * self.mean,
            errors=factor * self.errors,
            unseen=factor * self.unseen,
        )


def rank_by_harm(faults: Iterable[YearlyFault]) -> tuple[YearlyFault, ...]:
    """Sort faults, the most harmful first."""

    def rank(fault: YearlyFault) -> tuple[float, float, str]:
        return -fault.trouble_s, -fault.mean_of(WRITES_LOST), fault.name

    return tuple(sorted(faults, key=rank))


@dataclass(frozen=True, eq=False)
class YearlyTotal:
    """The annual harm of a design under a profile: the mean over its service life.

    Times are in seconds a year, and other harms are counts a year.

    Attributes:
        faults: the harm from each source, the most harmful first.
        sample_size: the number of simulated incidents, or of years after a fallback.
        fallback: why whole years were simulated; empty if single incidents were.
        placements: the share of the service life for each set of masters, by their sorted
            addresses. The first is that of the design file.
        first_year_downtime_s: the downtime in the first year; None after a fallback.
        distribution: the source of risks and percentiles; None for a part of an estimate.
    """

    faults: tuple[YearlyFault, ...]
    sample_size: int = field(default=0, kw_only=True)
    fallback: str = field(default="", kw_only=True)
    placements: Mapping[tuple[str, ...], float] = field(default_factory=dict, kw_only=True)
    first_year_downtime_s: float | None = field(default=None, kw_only=True)
    distribution: HarmDistribution | None = field(default=None, kw_only=True, repr=False)

    @property
    def stores(self) -> tuple[str, ...]:
        """The names of the design's data stores; empty if no fault affects the design."""
        return self.faults[0].stores if self.faults else ()

    def mean_of(self, harm: Metric | str) -> float:
        """Return the annual mean of a metric, in seconds or as a count."""
        means = (fault.mean @ coefficients_of(name_of(harm), fault.stores) for fault in self.faults)
        return max(0.0, float(sum(means)))

    @property
    def downtime_by_cause(self) -> dict[str, float]:
        """The annual downtime of each profile entry that causes any, the largest first."""
        seconds = defaultdict[str, float](float)
        for fault in self.faults:
            seconds[fault.source.cause] += fault.mean_of(DOWNTIME)
        ranked = sorted(seconds.items(), key=lambda item: -item[1])
        return {cause: downtime_s for cause, downtime_s in ranked if downtime_s}

    @property
    def availability(self) -> float:
        """The share of the time in which users are served."""
        return 1.0 - self.mean_of(DOWNTIME) / YEAR_S

    def assumed_share(self, design: DesignSpec) -> float:
        """Return the share of the downtime that comes from the assumed parts of a draft."""
        targets = assumed_targets(design)
        assumed = self.restrict_to(fault for fault in self.faults if fault.source.target in targets)
        return assumed.mean_of(DOWNTIME) / (self.mean_of(DOWNTIME) or 1.0)

    def restrict_to(self, faults: Iterable[YearlyFault]) -> YearlyTotal:
        """Return the total of some of the faults."""
        return YearlyTotal(tuple(faults), sample_size=self.sample_size, fallback=self.fallback)

    def interval_of(self, harm: Metric | str) -> Interval:
        """Return the mean of a harm with its 95 % confidence interval, at the profile's rates.

        The harms of one data store are ``split_brain_s:STORE`` and ``writes_lost:STORE``. The size
        of a loss of all data is approximate. So the lower bound of lost writes excludes such
        losses, and the upper bound assumes that no dump saves any write.
        """
        harm = name_of(harm)
        return self._widen_for_data_loss(harm, lambda year: year._sampling_interval(harm))

    def estimate(
        self, metric: Metric, long_split_brain_s: float = LONG_SPLIT_BRAIN_S
    ) -> Interval | None:
        """Return a metric in its own unit, like `DesignSummary.estimate`; None if it is unknown."""
        if metric == WORST_YEAR:
            if not self.distribution:
                return None
            return self.distribution.quantile(0.95).scaled(1 / metric.scale)

        if metric == SPLIT_BRAIN_RISK:
            return self.risk(long_split_brain_s)
        if metric.total == SPLIT_BRAIN_RISK:
            return self.store_risk(metric.store, long_split_brain_s)
        return self.interval_of(metric).scaled(1 / metric.scale)

    def rate_range(self, metric: Metric) -> Interval | None:
        """Return `rate_range_of` in the metric's unit, like `DesignSummary.rate_range`."""
        interval = self.rate_range_of(metric)
        return None if interval is None else interval.scaled(1 / metric.scale)

    def by_origin(self, metric: Metric) -> dict[str, Interval]:
        """Return `intervals_by_cause` in the metric's unit, like `DesignSummary.by_origin`."""
        if metric.total == SPLIT_BRAIN_RISK:
            return self.risk_by_cause(store=metric.store)
        parts = self.intervals_by_cause(metric)
        return {cause: part.scaled(1 / metric.scale) for cause, part in parts.items()}

    def _sampling_interval(self, harm: str) -> Interval:
        if self.distribution is not None and harm in self.distribution.means:
            return self.distribution.means[harm]
        estimate = self.estimate_of(harm)
        return estimate.interval(self.sample_size, self._period, largest=_largest(harm))

    def _widen_for_data_loss(
        self, harm: str, find_interval: Callable[[YearlyTotal], Interval]
    ) -> Interval:
        """Return an interval; for lost writes, from no total loss up to losses without dumps."""
        interval = find_interval(self)
        kind, _, store = harm.partition(":")
        if kind != WRITES_LOST.harm or not interval.estimate:
            return interval

        stores = (store,) if store else self.stores
        if any(self.mean_of(DATA_SAVED.of_store(name)) for name in stores):
            without_dumps = replace(self, faults=tuple(map(_ignore_dumps, self.faults)))
            interval = replace(interval, high=find_interval(without_dumps).high)
        if not interval.low:
            return interval

        in_total_losses = sum(self.mean_of(DATA_LOST.of_store(name)) for name in stores)
        other_share = max(0.0, 1 - in_total_losses / interval.estimate)
        return replace(interval, low=interval.low * other_share)

    def estimate_of(self, harm: Metric | str) -> Estimate:
        """Return the mean of a harm with its errors."""
        errors = np.zeros(REPLICATES)
        unseen = [0.0]
        for fault in self.faults:
            coefficients = coefficients_of(name_of(harm), fault.stores)
            errors += fault.errors @ coefficients
            unseen.append(max(0.0, float(fault.unseen @ coefficients)))
        # Whole years allow for one more of their largest harm. Cells miss theirs independently.
        hidden = max(unseen) if self.fallback else float(np.linalg.norm(unseen))
        return Estimate(self.mean_of(harm), errors, hidden)

    def risk(self, longer_than_s: float = LONG_SPLIT_BRAIN_S) -> Interval:
        """Return the probability that a year has a split brain longer than this."""
        if self.distribution is not None:
            return self.distribution.risk(longer_than_s)
        count = self.interval_of(SPLIT_BRAIN_RISK)
        return replace(
            count, estimate=_p_any(count.estimate), low=_p_any(count.low), high=_p_any(count.high)
        )

    def store_risk(self, store: str, longer_than_s: float = LONG_SPLIT_BRAIN_S) -> Interval | None:
        """Return the probability that a year has a long split brain in one data store.

        Stores can be split at the same time, so their risks need not add up to `risk`. Returns None
        for whole years, which do not record each store's seconds in each incident, and for a part
        of an estimate. Otherwise, raises ValueError for an unknown store.
        """
        estimate = self._estimate_risk(longer_than_s, store)
        if estimate is None:
            return None
        return estimate.interval(self.sample_size, largest=1.0)

    def risk_by_cause(
        self, longer_than_s: float = LONG_SPLIT_BRAIN_S, store: str | None = None
    ) -> dict[str, Interval]:
        """Return each profile entry's part of `risk` or of `store_risk`, the largest first.

        A part is the risk times the entry's share of the long split brains, so the parts add up.
        The result is empty for a part of an estimate, and if the store's risk is unknown.
        """
        risk = self.store_risk(store, longer_than_s) if store else self.risk(longer_than_s)
        if self.distribution is None or risk is None:
            return {}
        column = index_of(f"episode_s:{store}", self.stores) if store else EPISODE
        return apportion_risk(risk, self.distribution.count_episodes(longer_than_s, column))

    def rate_range_of(self, harm: Metric | str) -> Interval | None:
        """Return the 95 % range of a mean that also allows for uncertain failure rates.

        Returns None if the profile states no uncertainty, or the harm was never seen.
        """
        harm = name_of(harm)
        if self.distribution is not None and harm in self.distribution.rate_ranges:
            return self.distribution.rate_ranges[harm]
        by_cause = self._split_by_cause(harm)
        overlaps = self._share_overlaps(harm, by_cause)
        uncertainty = self.rate_uncertainty({*by_cause, *chain.from_iterable(overlaps)})
        if uncertainty is None:
            return None
        uncertainty = replace(uncertainty, overlaps=overlaps)
        return self._widen_for_data_loss(harm, lambda year: year._find_range(harm, uncertainty))

    def _share_overlaps(
        self, harm: str, by_cause: Mapping[str, YearlyTotal]
    ) -> dict[tuple[str, ...], float]:
        """Return `RateUncertainty.overlaps` of a harm."""
        if not (by_cause and isinstance(self.distribution, DrawnYears)):
            return {}

        model = self.distribution.model
        return model.share_overlaps(model.harms @ coefficients_of(harm, self.stores))

    def _find_range(self, harm: str, uncertainty: RateUncertainty) -> Interval:
        by_cause = self._split_by_cause(harm)
        parts = {cause: part._sampling_interval(harm) for cause, part in by_cause.items()}
        interval = add_rate_uncertainty(self._sampling_interval(harm), parts, uncertainty)
        return replace(interval, high=min(interval.high or 0.0, _largest(harm)))

    def intervals_by_cause(self, harm: Metric | str) -> dict[str, Interval]:
        """Return the part of a harm from each profile entry that causes any."""
        return {cause: part.interval_of(harm) for cause, part in self._split_by_cause(harm).items()}

    def _split_by_cause(self, harm: Metric | str) -> dict[str, YearlyTotal]:
        by_cause = defaultdict[str, list[YearlyFault]](list)
        for fault in self.faults:
            if fault.mean_of(harm):
                by_cause[fault.source.cause].append(fault)
        return {cause: self.restrict_to(faults) for cause, faults in by_cause.items()}

    def rate_uncertainty(self, causes: Container[str]) -> RateUncertainty | None:
        """Return what the profile states about the rates of some causes; None if they are exact."""
        rates = {}
        for fault in self.faults:
            source = fault.source
            if source.cause in causes and source.every and has_uncertain_rate(source.every):
                rates[source.cause] = source.every
        return RateUncertainty(rates) if rates else None

    def reduction(self, harm: Metric | str, baseline: YearlyTotal) -> Interval:
        """Return how much less of a harm there is than in ``baseline``, with its 95 % interval."""
        size = min(self.sample_size, baseline.sample_size)
        gain = baseline.estimate_of(harm).minus(self.estimate_of(harm), size, self._period)
        if not (self.fallback or baseline.fallback):
            return gain

        means = baseline.interval_of(harm), self.interval_of(harm)
        overlaps = baseline._bound_overlaps(harm), self._bound_overlaps(harm)
        return allow_for_unseen(gain, means, overlaps)

    def _bound_overlaps(self, harm: Metric | str) -> float:
        """Return what the overlaps that whole years lack could add; a store gets all of that."""
        if self.distribution is None:
            return 0.0

        name = name_of(harm)
        kind, _, store = name.partition(":")
        total = kind if store in self.stores else name
        unseen = to_vector(dict(self.distribution.unseen_overlaps), self.stores)
        return float(unseen @ coefficients_of(total, self.stores))

    def risk_reduction(
        self, baseline: YearlyTotal, longer_than_s: float = LONG_SPLIT_BRAIN_S
    ) -> Interval:
        """Return how much lower the split-brain risk is than in ``baseline``."""
        before = baseline._estimate_risk(longer_than_s)
        after = self._estimate_risk(longer_than_s)
        if before is None or after is None:
            return difference_of_means(baseline.risk(longer_than_s), self.risk(longer_than_s))
        return before.minus(after, min(self.sample_size, baseline.sample_size))

    def store_risk_reduction(
        self, store: str, baseline: YearlyTotal, longer_than_s: float = LONG_SPLIT_BRAIN_S
    ) -> Interval | None:
        """Return how much lower `store_risk` is than in ``baseline``, as a paired difference.

        Returns None if either design lacks the store, or has no such risk.
        """
        if store not in self.stores or store not in baseline.stores:
            return None
        before = baseline._estimate_risk(longer_than_s, store)
        after = self._estimate_risk(longer_than_s, store)
        if before is None or after is None:
            return None
        return before.minus(after, min(self.sample_size, baseline.sample_size))

    def _estimate_risk(self, longer_than_s: float, store: str | None = None) -> Estimate | None:
        if not isinstance(self.distribution, DrawnYears):
            return None
        return self.distribution.estimate_risk(longer_than_s, store)

    def risk_with_error(self, longer_than_s: float) -> tuple[float, float]:
        """Return the split-brain risk of the annual model, and its standard error."""
        risk = self._estimate_risk(longer_than_s)
        assert risk is not None
        return risk.value, risk.variance**0.5

    def excess(
        self, metric: Metric, other: YearlyTotal, long_split_brain_s: float = LONG_SPLIT_BRAIN_S
    ) -> Interval | None:
        """Return how much more of a metric there is than in ``other``; None if it is the same."""
        if metric == SPLIT_BRAIN_RISK:
            excess = other.risk_reduction(self, long_split_brain_s)
        elif metric in HARM:
            excess = other.reduction(metric, self)
        else:
            return None
        return excess if excess.estimate else None

    def rescale_to(self, sources: Sequence[IncidentSource]) -> YearlyTotal:
        """Return an approximation for other fault rates, in which the states keep their shares."""
        by_name = {source.name: source for source in sources}
        faults = []
        for fault in self.faults:
            source = by_name.get(fault.name, fault.source)
            scaled = fault.scaled(source.per_year / fault.source.per_year)
            faults.append(scaled._replace(source=source))
        return replace(
            self, faults=rank_by_harm(faults), first_year_downtime_s=None, distribution=None
        )

    @property
    def in_trouble_s(self) -> float:
        """The seconds a year in which the service is down or split."""
        return self.mean_of(TROUBLE)

    @property
    def _period(self) -> str:
        return "year" if self.fallback else INCIDENT


def _transform(fault: YearlyFault, matrix: Floats) -> YearlyFault:
    """Multiply each harm vector of a fault by a matrix."""
    return fault._replace(
        mean=fault.mean @ matrix, errors=fault.errors @ matrix, unseen=fault.unseen @ matrix
    )


def _ignore_dumps(fault: YearlyFault) -> YearlyFault:
    """Count the writes that dumps save from a loss of all data as lost too."""
    total = coefficients_of("writes_lost", fault.stores)
    matrix = np.eye(len(total))
    for store in fault.stores:
        saved = coefficients_of(f"data_saved:{store}", fault.stores)
        matrix += np.outer(saved, total + coefficients_of(f"writes_lost:{store}", fault.stores))
    return _transform(fault, matrix)


def _p_any(mean_count: float | None) -> float:
    """Return the probability that a Poisson count with this mean is not zero."""
    return 1 - exp(-(mean_count or 0.0))


def _largest(harm: str) -> float:
    """Return the most of a harm that a year can have."""
    return YEAR_S if harm.partition(":")[0] in DURATIONS else np.inf
