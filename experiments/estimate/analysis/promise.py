"""SLO compliance: how often a design misses a target such as 99.95 %.

Service levels are agreed per month, and a mean hides the month in which a site is lost. Every
design misses every SLO eventually, so the result is a rate, which is compared with the accepted
share of months.

This module has the verdict and its wording. ``whole_years_slo.py`` derives it from simulated years,
and ``annual_slo.py`` from the annual model.
"""

from collections.abc import Iterable, Mapping
from typing import Final, Literal, NamedTuple

from sengu.experiments.estimate.analysis.periods import PERIODS, BadPeriodCounts
from sengu.experiments.phrases import capitalise_first, pluralise
from sengu.experiments.results.formatting import (
    format_availability,
    format_elapsed,
    format_odds,
    format_range,
    short_number,
)
from sengu.experiments.results.statistics.interval import Interval
from sengu.experiments.results.statistics.shares import share_of_periods
from sengu.experiments.results.wording import CAUSES
lazy from sengu.experiments.spec.profile import PlannedSpec

AT_MOST: Final = 0.01
"""The default share of months that may miss an SLO. Heuristic: one month in eight years, which
the default of 100 years can resolve.
"""

PERIODS_A_YEAR: Final = {"month": 12, "year": 1}
"""The periods that an SLO can have."""

SloAnswer = Literal["yes", "no", "not sure yet"]


class Broken(NamedTuple):
    """The counts of missed and total SLO periods, with the 95 % CI of their ratio.

    ``seen`` is the number of periods that miss the SLO, and ``periods`` the total.
    """

    seen: int
    periods: int
    low: float
    high: float

    @classmethod
    def of(cls, bad: BadPeriodCounts) -> Broken:
        """Build from the per-run counts of bad periods."""
        share = share_of_periods(bad.counts, bad.periods_per_run)
        assert share.low is not None and share.high is not None
        return cls(seen=share.events or 0, periods=share.n, low=share.low, high=share.high)

    def with_bounds(self, interval: Interval) -> Broken:
        """Return a copy with the bounds of an interval."""
        return self._replace(low=interval.low or 0.0, high=min(interval.high or 0.0, 1.0))

    @property
    def share(self) -> float:
        """The share of periods that miss the SLO."""
        return self.seen / self.periods

    @property
    def kept(self) -> str:
        """The number of periods that meet the SLO, as text: ``all 100``, ``97 of 100``."""
        if not self.seen:
            return f"all {self.periods:,}"
        return f"{self.periods - self.seen:,} of {self.periods:,}"


class Promise(NamedTuple):
    """The verdict on an SLO.

    Attributes:
        design, profile: the names of the point.
        share: the SLO, as the share of the time in which users must be served.
        months, years: the periods that miss the SLO; ``years`` is None if the runs are shorter than
            a year.
        causes: the number of missed months, by each month's main cause of downtime.
        too_few: an explanation if there are too few years for a verdict; else empty.
        at_most: the share of months that may miss the SLO.
        answer: "yes", "no" or "not sure yet": whether the misses are within ``at_most``.
        years_needed: the estimated years needed to settle an undecided verdict; None if unknown.
        to_count: the cause whose uncertain rate leaves the verdict undecided, if any.
        planned: a sentence on whether the profile's planned work counts, if it has any.
        note: a sentence on the downtime that an old study did not record, if any.
        per: the period of the SLO, month or year; ``causes`` and ``at_most`` refer to it.
        availability: the mean availability, if it is known.
        with_other_rates: the share of missed periods under uncertain failure rates, unless the
            bounds of `missed` include that.
    """

    design: str
    profile: str
    share: float
    months: Broken
    years: Broken | None
    causes: dict[str, int]
    too_few: str
    at_most: float = AT_MOST
    answer: SloAnswer = "not sure yet"
    years_needed: int | None = None
    to_count: str = ""
    planned: str = ""
    note: str = ""
    per: str = "month"
    availability: float | None = None
    with_other_rates: Interval | None = None

    @property
    def missed(self) -> Broken:
        """The counts that the verdict is about: ``months`` or ``years``."""
        if self.per == "year" and self.years is not None:
            return self.years
        return self.months

    def with_missed(self, missed: Broken) -> Promise:
        """Return a copy with other counts in place of `missed`."""
        if self.per == "year":
            return self._replace(years=missed)
        return self._replace(months=missed)

    @property
    def kept(self) -> bool:
        """Whether the SLO is met so far: the answer is yes, or no month has missed it."""
        if self.answer == "yes":
            return True
        return self.missed.seen == 0 and not self.too_few

    def to_row(self) -> dict[str, object]:
        """Return the verdict as a row of a data frame."""
        return {
            "share": self.share,
            "at_most": self.at_most,
            "answer": self.answer,
            "chance": self.missed.share,
            "low": self.missed.low,
            "high": self.missed.high,
            "seen": self.missed.seen,
            "periods": self.missed.periods,
            "years_needed": self.years_needed,
            "uncertain_rate": self.to_count,
        }

    def to_json(self) -> dict[str, object]:
        """Return the verdict as plain data, including its text."""
        period = {"per": self.per, "availability": self.availability}
        return {**self.to_row(), **period, "causes": self.causes, "text": self.text}

    @property
    def text(self) -> str:
        """The verdict and the frequency of misses, in words."""
        verdict = f"{self._heading}: {self._describe_answer()}."

        if not self.missed.high:
            outlook = f", because nothing fails under {self.profile}"
        elif self.too_few and not self.missed.seen:
            outlook = ""  # No bound is valid while rare causes are missing from the sample.
        else:
            outlook = f": expect to miss the SLO {self.credit}"
        misses = f"{self._describe_misses()}{outlook}."

        annual = ""
        if self.per == "month" and self.years is not None:
            annual = f" As an annual SLO, it is met in {_count_met_years(self.years)}."

        notes = f"{self.planned} {self.note}".rstrip()
        return f"{verdict} {misses}{annual}{self._mean_sentence}{notes}"

    @property
    def _heading(self) -> str:
        target = format_exact_percent(self.share)
        return f"{target} a {self.per} with {self.design} under {self.profile}"

    @property
    def _mean_sentence(self) -> str:
        """The mean availability after a space, and why it may exceed an SLO that is not met."""
        if self.availability is None:
            return ""

        mean = f" The mean availability is {format_availability(self.availability)}"
        if self.answer != "yes" and self.availability >= self.share:
            return f"{mean}, but the SLO judges each {self.per} alone."
        return f"{mean}."

    @property
    def rate(self) -> str:
        """The frequency of missed months, as text: ``1 month in 200``."""
        seen = self.missed.seen
        periods = self.missed.periods
        if periods == 1:
            return f"{seen} of 1 {self.per}"
        if not seen:
            return f"none of {periods:,} {self.per}s"
        if self._is_mostly_missed:
            return f"{seen:,} of {periods:,} {self.per}s"
        return f"1 {self.per} in {short_number(periods / seen)}"

    @property
    def bounds(self) -> str:
        """The interval of `rate` on which the verdict rests, as text."""
        label = "other rates" if self.with_other_rates else "95 % CI"
        interval = self.with_other_rates or self.missed
        most = format_odds(interval.high, self.per) if interval.high else f"no {self.per}"
        if not interval.low:
            return f"{label}: at most {most}"
        return f"{label}: {format_odds(interval.low, self.per)} to {most}"

    def needs_bounds(self, others: Iterable[Promise]) -> bool:
        """Return whether another design misses the SLO about as often, but has another verdict."""
        own = self.missed
        for other in others:
            overlaps = own.low <= other.missed.high and other.missed.low <= own.high
            is_alike = overlaps or other.rate == self.rate
            if is_alike and other.profile == self.profile and other.answer != self.answer:
                return True
        return False

    @property
    def credit(self) -> str:
        """The frequency of missed months per year, with its confidence interval, as text."""
        # The mean and its bounds, in misses a year.
        periods_a_year = PERIODS_A_YEAR[self.per]
        mean = periods_a_year * self.missed.share
        low = periods_a_year * self.missed.low
        high = periods_a_year * self.missed.high

        if not high:
            return "never"
        if not mean:
            return f"at most once in {_format_years(1 / high)}"
        if mean > 1:
            return f"{short_number(mean)} times a year (95 % CI {format_range(low, high)})"

        bounds = format_range(1 / high, 1 / low, _format_years)
        return f"once in {_format_years(1 / mean)} (95 % CI {bounds})"

    @property
    def worst(self) -> str:
        """The main cause of downtime in the months that miss the SLO; empty if there are none."""
        if not self.causes:
            return ""

        cause, times = next(iter(self.causes.items()))  # The most frequent cause comes first.
        count = "all" if times == self.missed.seen else f"{times:,} of {self.missed.seen:,}"
        return f"{count} from {CAUSES.get(cause, cause)}"

    @property
    def _is_mostly_missed(self) -> bool:
        return 2 * self.missed.seen > self.missed.periods

    def _describe_answer(self) -> str:
        """State the answer, with the share of periods that may miss the SLO."""
        limit = f"{format_exact_percent(self.at_most)} of {self.per}s"
        if self.answer == "yes":
            return f"yes, the SLO is missed in at most {limit}"
        if self.answer == "no":
            return f"no, the SLO is missed in more than {limit}"
        return (
            f"not sure yet whether the SLO is missed in at most {limit}; {self._describe_needed()}"
        )

    def _describe_misses(self) -> str:
        """Describe how many periods exceed the error budget, and the main cause."""
        seen = self.missed.seen
        is_approximate = seen > 0 and not self._is_mostly_missed
        subject = f"about {self.rate}" if is_approximate else self.rate
        verb = "have" if self._is_mostly_missed and seen > 1 else "has"

        budget = format_elapsed(error_budget_s(self.per, self.share))
        sentence = f"{capitalise_first(subject)} {verb} more than {budget} of downtime"
        return f"{sentence}, {self.worst}" if self.worst else sentence

    def _describe_needed(self) -> str:
        """Say what it takes to settle an undecided verdict."""
        if self.too_few:
            return self.too_few
        if self.to_count and not self.missed.seen:
            return f"it depends on the rate of {self.to_count}; measure yours, or use more years"
        if self.to_count:
            return f"more years would not settle it; measure your own rate of {self.to_count}"
        if self.years_needed is None:
            return "the share is too close to that limit for more years to settle it"
        return f"deciding takes about {pluralise(self.years_needed, 'year')}"


def error_budget_s(period: str, share: float) -> float:
    """Return the downtime that an SLO of ``share`` allows in one period, in seconds."""
    return (1 - share) * PERIODS[period]


def judge_slo(missed: Interval, at_most: float) -> SloAnswer:
    """Return whether an estimated share of missed periods is within ``at_most``."""
    if (missed.high or 0.0) <= at_most:
        return "yes"
    if (missed.low or 0.0) > at_most:
        return "no"
    return "not sure yet"


def describe_planned(planned: Mapping[str, PlannedSpec]) -> str:
    """Return a sentence for each kind of planned work, saying whether it counts."""
    sentences = ""
    for cause, work in planned.items():
        verb = "counts" if work.counts else "is excluded"
        sentences += f" Planned work ({cause}) {verb}."
    return sentences


def format_exact_percent(share: float) -> str:
    """Format a share with all its digits: ``99.95 %``."""
    return f"{100 * share:.10g} %"


def _count_met_years(years: Broken) -> str:
    """Count the years that meet an SLO: ``all 100 years``, ``1 of 1 year``."""
    if years.periods == 1:
        return f"{1 - years.seen} of 1 year"
    return f"{years.kept} years"


def _format_years(years: float) -> str:
    """Format a number of years, in months if it is below one."""
    if years < 1:
        return pluralise(max(1, round(12 * years)), "month")

    unit = "years" if years >= 1.05 else "year"
    return f"{short_number(years)} {unit}"
