"""The interface to the annual estimates of a study, whichever method has estimated them.

There are two methods. The annual model (`model_estimates.py`) simulates single incidents, and
weights them by their rates. The other (`whole_years.py`) simulates entire years.
Tables, plots, pages, recommendations and exit codes read only this interface.

A *point* is one design under one profile, given as the pair of their names.
"""

from abc import ABC, abstractmethod
from collections.abc import Iterable, Mapping, Sequence
from typing import TYPE_CHECKING

lazy import pandas as pd

from sengu.experiments.results.metrics import WORST_YEAR, Metric
from sengu.experiments.results.statistics.differences import difference_of_means
from sengu.experiments.results.statistics.interval import Interval
lazy from sengu.experiments.estimate.analysis.fault_costs import FaultCost
lazy from sengu.experiments.estimate.analysis.paired_comparison import Ranking
lazy from sengu.experiments.estimate.analysis.promise import Promise
lazy from sengu.experiments.estimate.annual.harm import Floats
lazy from sengu.experiments.results.summary import DesignSummary

if TYPE_CHECKING:
    from sengu.experiments.estimate.annual.estimate import YearlyTotal
    from sengu.experiments.results.summary import Point


class AnnualEstimates(ABC):
    """The annual estimates of some points, in the units of their metrics."""

    totals: Mapping[Point, YearlyTotal] = frozendict()
    """The model's estimate of each point; empty for whole years."""

    versions: Sequence[str] = ()
    """The versions of sengu that stored the model's tables."""

    @property
    def advice(self) -> str:
        """Advice for a sample of too few years, as a sentence."""
        return ""

    @property
    def has_few_years(self) -> bool:
        """Whether the sample is too small to show most effects."""
        return False

    @property
    @abstractmethod
    def summaries(self) -> list[DesignSummary]:
        """All metrics of each point."""

    @abstractmethod
    def estimate(self, point: Point, metric: Metric) -> Interval | None:
        """Return a mean, the split-brain risk or the downtime of a bad year; None if unknown."""

    def difference(
        self, metric: Metric, first: Point, second: Point, confidence: float = 0.95
    ) -> Interval | None:
        """Return ``first`` minus ``second``, paired where possible; None if it is unknown.

        ``p_any_high`` is set if the two points never differed.
        """
        if metric != WORST_YEAR:
            return self._subtract(metric, first, second, confidence)

        first_p95 = self.estimate(first, metric)
        second_p95 = self.estimate(second, metric)
        if not first_p95 or not second_p95:
            return None

        is_unbounded = first_p95.high is None or second_p95.high is None
        if is_unbounded or first_p95.estimate == second_p95.estimate:
            return None
        return difference_of_means(first_p95, second_p95, confidence=confidence)

    @abstractmethod
    def _subtract(
        self, metric: Metric, first: Point, second: Point, confidence: float
    ) -> Interval | None:
        """Implement `difference` for every metric except the downtime of a bad year."""

    @abstractmethod
    def rank(
        self, points: Sequence[Point], metric: Metric, confidence: float = 0.95
    ) -> Ranking | None:
        """Rank points of one profile; None if they have no finished year in common."""

    def paired_years(self, points: Sequence[Point], metric: Metric) -> dict[str, Floats] | None:
        """Return each design's value in the simulated years that all have finished, if any."""
        return None

    @abstractmethod
    def check_slo(self, share: float, at_most: float, per: str = "month") -> list[Promise]:
        """Return each point's verdict on an SLO.

        Args:
            share: the share of the time in which users must be served, such as 0.999.
            at_most: the share of the periods that may miss the SLO.
            per: the period, "month" or "year".
        """

    @abstractmethod
    def sample_downtime(self, point: Point) -> Floats:
        """Return a sorted sample of the downtime in one year or run."""

    @abstractmethod
    def mean_with_error(self, point: Point, metric: Metric) -> tuple[float, float]:
        """Return a mean and its standard error; the mean is NaN if no run has finished."""

    @abstractmethod
    def split_downtime(self, by: str) -> pd.DataFrame:
        """Return the downtime by "stage" or "cause"; see `downtime_by_stage`."""

    @abstractmethod
    def estimate_stages(self) -> Mapping[Point, Mapping[str, Interval]]:
        """Return the minutes of downtime a year in each stage that has any."""

    @abstractmethod
    def list_fault_costs(self) -> Mapping[Point, Sequence[FaultCost]]:
        """Return the annual cost of each fault, the most harmful first."""

    @abstractmethod
    def tabulate_exceedance(self, metric: Metric, more_than: float, period: str) -> pd.DataFrame:
        """Return the probability that a harm in a period exceeds an amount of its column.

        The columns are `CHANCE_COLUMNS`. There are no rows if the runs are shorter than the period.
        """

    @abstractmethod
    def measure_stuck_shares(self) -> dict[Point, float]:
        """Return the share of each point's downtime in which clients are stuck, if there is one."""

    @abstractmethod
    def describe_years(self) -> Iterable[str]:
        """Describe what the means hide, such as a first year that differs from the others."""

    @abstractmethod
    def describe_method(self) -> Iterable[str]:
        """Return notes on the method: why it was used, and its limits."""
