"""The annual estimates of a study as data frames, and its verdicts on an SLO."""

from collections.abc import Mapping, Sequence
from functools import cached_property

lazy import pandas as pd

from sengu.experiments.api.annual_results import AnnualResults
from sengu.experiments.api.arguments import (
    ArgumentError,
    read_choice,
    read_duration,
)
from sengu.experiments.api.spellings import read_share
from sengu.experiments.commands.base.studies import (
    add_outages,
)
from sengu.experiments.commands.run.breakdown_table import tabulate_breakdown, tabulate_faults
from sengu.experiments.commands.run.data_frames import (
    SweptValues,
    add_failover_columns,
    add_swept_columns,
)
from sengu.experiments.commands.run.differences import (
    PairedDifference,
    choose_references,
    list_differences,
    tabulate_differences,
)
from sengu.experiments.commands.run.metric_names import find_swept_metric
from sengu.experiments.commands.run.promises import (
    Promises,
    SloRequest,
    require_shares,
)
from sengu.experiments.commands.run.summary import Summary
from sengu.experiments.estimate.analysis.periods import (
    PERIODS,
)
from sengu.experiments.estimate.analysis.promise import AT_MOST, PERIODS_A_YEAR, Promise
from sengu.experiments.estimate.analysis.sweep.metrics import (
    FAILOVER_OUTAGE,
    read_sweep_points,
)
from sengu.experiments.estimate.annual_tables import estimate_study
from sengu.experiments.estimate.context import StudyContext, read_context
from sengu.experiments.estimate.result import PlannedYears, StudyResult
from sengu.experiments.results.metrics import (
    HARM,
    HARM_COLUMNS,
    SPLIT_BRAIN_RISK,
    WRITES_LOST,
    Metric,
    parse_metric,
    to_word,
)
from sengu.experiments.results.summary import DesignSummary, Point
from sengu.experiments.study.spec_json import read_swept_values
from sengu.experiments.study.stored_years import StoredYears
from sengu.experiments.text.estimates.comparison_table import (
    confidence_levels,
)
from sengu.models.base.unlisted import unlisted
from sengu.sim.clock import NS_PER_S
lazy from sengu.experiments.estimate.analysis.sweep.changes import SweptPoints


@unlisted("slo_results")
class AnnualFrames(AnnualResults):
    """The members of `Results` that read the printed estimate."""

    def __init__(
        self,
        stored: StudyResult | StoredYears | PlannedYears,
        notes: Sequence[str] = (),
        slo: SloRequest | None = None,
        site_losses: Sequence[str] = (),
        *,
        profile_notes: Sequence[str] = (),
    ) -> None:
        """Wrap a study; ``site_losses`` has a warning for each fatal loss of a site."""
        self._source = stored
        if isinstance(stored, StudyResult):
            self._context = stored.context
        else:
            self._context = read_context(stored.saved_in) if stored.saved_in else StudyContext()
        self._slo = slo
        self._site_losses = tuple(site_losses)
        self._profile_notes = tuple(profile_notes)
        self.notes = tuple(notes)

    @cached_property
    def _stored(self) -> StudyResult:
        """The result that is printed. A reopened study reads its estimates on first use."""
        if isinstance(self._source, StudyResult):
            return self._source
        return estimate_study(self._source, self._context)

    @cached_property
    def _values(self) -> SweptValues:
        return read_swept_values(self._source.document)

    @cached_property
    def _sweep(self) -> SweptPoints:
        return SweptPoints.of(self._stored)

    @cached_property
    def _metrics(self) -> list[Metric]:
        """The metrics that a sweep was asked for."""
        return [find_swept_metric(name) for name in self._stored.context.metrics]

    def _list_points(self) -> list[DesignSummary]:
        return list(self._sweep.summaries)

    @property
    def frame(self) -> pd.DataFrame:
        """A row for each design and profile, with the figures that the results print.

        Columns: design and profile; downtime_min_per_year; split_brain_risk; writes_lost_per_year;
        availability; split_brain_s_per_year; downtime_min_p50 and downtime_min_p95 (a typical and a
        bad year); failovers_needless_per_year; and pages_per_year. Every estimate has its 95 % CI
        in columns that end in ``_low`` and ``_high``. If the profile has uncertain rates,
        ``_rates_low`` and ``_rates_high`` also allow for them. A sweep has a column for each
        setting; a duration is text such as ``30s``, and in seconds in a column that ends in ``_s``.
        Its other tables have that column too, so join on it. Where measured: failover_outage_s (a
        median), detection_time_s, failovers_true_per_year, failovers_false_per_year,
        other counters (such as false_removals_per_year), the load (such as
        busiest_instance_percent), and a sweep's ``metric``, such as ``split_brain_risk:cache``.

        A mean that may lack most of its harm has a column that ends in ``_undersampled``. Where
        that is true, use its bounds instead.

        A sweep or a comparison ends with failover_host, whose death failover_outage_s describes.
        If that host has the master of a swept store, write_outage_s is how long the store cannot
        be written. Both times are NaN if they exceed the 30 min of a trial.
        """
        outages = self._stored.context.outages
        if not (outages and outages.host):
            return self._tabulate(self._metrics)
        frame = self._tabulate(self._metrics, required=[FAILOVER_OUTAGE])
        return add_failover_columns(frame, outages)

    def breakdown(self, by: str = "cause") -> pd.DataFrame:
        """Return the printed downtime by "cause", by "stage" of the outage, or by "fault".

        Columns: design, profile, cause or stage, its printed label, downtime_min_per_year, and
        swept parameters. By cause, also split_brain_s_per_year, writes_lost_per_year and
        split_brain_risk: the risk times the cause's share of the long split brains.

        A fault is a cause with its target. Its columns are fault, cause, target, times_per_year
        and the three harms; the annual model also gives their ``_low`` and ``_high``.
        """
        by = read_choice("by", by, ("cause", "stage", "fault"))
        estimates = self._stored.estimates
        parts = tabulate_faults(estimates) if by == "fault" else tabulate_breakdown(estimates, by)
        return add_swept_columns(parts, self._values)

    def differences(self, to: str | None = None) -> pd.DataFrame:
        """Return how much more of each metric a design has than the reference, paired.

        Columns: design, profile, reference, metric (a column of `frame`), difference (the design
        minus the reference), difference_low and difference_high (its 95 % CI), significant, and
        swept parameters.

        Args:
            to: the name of the reference; by default the first design, or a sweep's current value.

        Raises ValueError if no design has that name.
        """
        differences = self._list_differences(choose_references(self._sweep, to))
        return add_swept_columns(tabulate_differences(differences), self._values)

    def _list_differences(
        self, references: Mapping[Point, DesignSummary]
    ) -> list[PairedDifference]:
        confidences = confidence_levels(self._stored.stopping)
        return list_differences(self._sweep, references, self._list_compared(), confidences)

    def _list_compared(self) -> Sequence[Metric]:
        """Return the metrics of `differences`."""
        return (*HARM, SPLIT_BRAIN_RISK, FAILOVER_OUTAGE)

    def exceeds(
        self, amount: str | float, *, per: str = "month", metric: str = "downtime"
    ) -> pd.DataFrame:
        """Return the chance that a period's downtime exceeds an amount; by default a month's.

        There is one row per design and profile, with the columns per (the period), chance (0 to 1),
        low and high (its 95 % CI), seen (the number of periods above the amount) and periods (their
        number). The printed percentiles are those of a year, so compare them with ``per="year"``.
        The annual model draws its months, and counts 52 weeks or 365 days to a year.

        Args:
            amount: a duration such as ``"30min"``, or a number for writes-lost.
            per: year, quarter, month, week or day.
            metric: downtime, split-brain or writes-lost.

        Raises ValueError for an invalid argument.
        """
        metric = read_choice("metric", to_word(metric), list(HARM_COLUMNS))
        period = read_choice("per", per, list(PERIODS))
        if metric == WRITES_LOST.word:
            if isinstance(amount, str):
                raise ArgumentError("amount", f"expected a number of writes, got '{amount[:60]}'")
            more_than = float(amount)
        else:
            more_than = read_duration("amount", amount, least_ns=0) / NS_PER_S

        chances = self._stored.estimates.tabulate_exceedance(
            parse_metric(metric), more_than, period
        )
        if chances.empty:
            raise ArgumentError("per", f"no run is as long as a {period}")
        chances.insert(list(chances).index("chance"), "per", period)
        return add_swept_columns(chances, self._values)

    def check_slo(
        self, share: float | str, *, at_most: float | str = AT_MOST, per: str = "month"
    ) -> Promises:
        """Check a monthly or annual availability SLO, such as 0.9995 or ``"99.95%"``.

        The result is a list that prints as a table. Each item has ``answer``, ``text``, ``months``
        and ``causes``, among others; ``frame`` returns them all as a data frame.

        Args:
            share: the SLO, as the share of the time in which users must be served.
            at_most: the share of periods that may miss the SLO.
            per: the period of the SLO, month or year.

        Raises ValueError if a share is not between 0 and 1, or if no run lasts a period.
        """
        share = read_share("share", share)
        at_most = read_share("at_most", at_most)
        require_shares(share, at_most)
        period = read_choice("per", per, list(PERIODS_A_YEAR))
        return Promises(self._stored.estimates.check_slo(share, at_most, period), self._values)

    @cached_property
    def slo_results(self) -> Sequence[Promise]:
        """The verdicts on the requested SLO, if any."""
        if self._slo is None:
            return []
        return self.check_slo(self._slo.share, at_most=self._slo.at_most, per=self._slo.per)

    def summary(self) -> Summary:
        """Return all metrics of each design, with 95 % confidence intervals."""
        return Summary(read_sweep_points(self._stored), self.notes)

    @cached_property
    def _with_outages(self) -> StudyResult:
        return add_outages(self._stored)
