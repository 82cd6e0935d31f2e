"""SLO compliance: how often a design misses a target such as 99.95 %.

Service levels are agreed per month, and a mean hides the month in which a site is lost. Every
design misses every SLO eventually, so the result is a rate, which is compared with the accepted
share of months.

More years should settle a verdict, not reverse it. Either verdict, yes or no, requires an interval
at level `VERDICT_CONFIDENCE`, so a growing study can give both verdicts only if an interval missed
the true value. The rate of such reversals was measured with checks after 100, 200, ... 12,800 years
and true shares of half to twice the limit. With independent months, as in the shipped designs, none
of 5,000 studies reversed its verdict; with outages that span three months, 11 did
(`tests/experiments/results/test_shares.py`).

If the profile states how uncertain its rates are, the verdict must allow for that uncertainty.
"""

from __future__ import annotations

import math
from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import TYPE_CHECKING, Final, Literal, NamedTuple

from sengu.experiments.results.aftermath import read_attributed_incidents
from sengu.experiments.results.formatting import format_elapsed, format_range, short_number
from sengu.experiments.results.statistics.interval import Interval
from sengu.experiments.results.statistics.rates import proportion
from sengu.experiments.results.statistics.shares import estimate_runs_needed, share_of_periods
from sengu.experiments.results.statistics.unknown_rates import (
    RateUncertainty,
    add_rate_uncertainty,
    most_uncertain_cause,
)
from sengu.experiments.results.summary import DesignSummary, Point
from sengu.experiments.results.wording import CAUSES
from sengu.experiments.spec.phrases import capitalise_first, pluralise
from sengu.experiments.study.analysis.paired_comparison import PAIRED_BY
from sengu.experiments.study.analysis.periods import (
    HARMS,
    NOT_STORED,
    PERIODS,
    BadPeriodCounts,
    count_bad_periods,
    downtime_column,
    split_by_period,
)
from sengu.experiments.study.spec_json import study_from_document

if TYPE_CHECKING:
    import pandas as pd

    from sengu.experiments.spec.profile import PlannedSpec, ProfileSpec
    from sengu.experiments.study.stored_years import StoredYears

AT_MOST: Final = 0.01
"""The default share of months that may miss an SLO. Heuristic: one month in eight years, which
the default of 100 years can resolve.
"""

VERDICT_CONFIDENCE: Final = 0.99
"""The confidence level of a verdict. The printed intervals are at 95 %."""

PERIODS_A_YEAR: Final = {"month": 12, "year": 1}
"""The periods that an SLO can have."""

SloAnswer = Literal["yes", "no", "not sure yet"]

_INCIDENT_COLUMNS: Final = ("design", "profile", "replication", "cause", "start_s", "end_s", *HARMS)
"""The columns that the analysis reads from ``incidents``."""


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
        share = share_of_periods(*bad)
        assert share.low is not None and share.high is not None
        return cls(share.events or 0, share.n, share.low, share.high)

    def with_bounds(self, interval: Interval) -> Broken:
        """Return a copy with the bounds of an interval."""
        return self._replace(low=interval.low or 0.0, high=min(interval.high or 0.0, 1.0))

    def between(self, found: Interval) -> Broken:
        """Alias of `with_bounds`, for backward compatibility."""
        return self.with_bounds(found)

    @property
    def share(self) -> float:
        """The share of periods that miss the SLO."""
        return self.seen / self.periods

    @property
    def kept(self) -> str:
        """The number of periods that meet the SLO, as text: ``all 100``, ``97 of 100``."""
        number = self.periods
        return f"{number - self.seen:,} of {number:,}" if self.seen else f"all {number:,}"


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

    @property
    def missed(self) -> Broken:
        """The counts that the verdict is about: ``months`` or ``years``."""
        return self.years if self.per == "year" and self.years else self.months

    def with_missed(self, missed: Broken) -> Promise:
        """Return a copy with other counts in place of `missed`."""
        return self._replace(years=missed) if self.per == "year" else self._replace(months=missed)

    @property
    def kept(self) -> bool:
        """Whether the SLO is met so far: the answer is yes, or no month has missed it."""
        return self.answer == "yes" or not (self.missed.seen or self.too_few)

    def to_json(self) -> dict[str, object]:
        """Return the verdict as plain data, including its text."""
        years = self.years._asdict() if self.years else None
        extra = {"months": self.months._asdict(), "years": years, "kept": self.kept}
        return {**self._asdict(), **extra, "text": self.text}

    @property
    def text(self) -> str:
        """The verdict and the frequency of misses, in words."""
        target = format_exact_percent(self.share)
        head = f"{target} with {self.design} under {self.profile}: {self.answer}"
        limit, needed = (
            f"{format_exact_percent(self.at_most)} of {self.per}s",
            self._describe_needed(),
        )
        verdicts = {
            "yes": f", the SLO is missed in at most {limit}",
            "no": f", the SLO is missed in more than {limit}",
            "not sure yet": f" whether the SLO is missed in at most {limit}; {needed}",
        }
        if not self.missed.high:
            frequency = f", because nothing fails under {self.profile}"
        elif self.too_few and not self.missed.seen:
            frequency = ""  # No bound is valid while rare causes are missing from the sample.
        else:
            frequency = f": expect a missed {self.per} {self.credit}"
        years = self.years if self.per == "month" else None
        annual = "" if years is None else f" As an annual SLO, it is met in {years.kept} years."
        notes = f"{self.planned} {self.note}".rstrip()
        return f"{head}{verdicts[self.answer]}. {self._describe_rate()}{frequency}.{annual}{notes}"

    @property
    def rate(self) -> str:
        """The frequency of missed months, as text: ``1 month in 200``."""
        seen, number = self.missed.seen, self.missed.periods
        if not seen:
            return f"none of {number:,} {self.per}s"
        if 2 * seen > number:
            return f"{seen:,} of {number:,} {self.per}s"
        return f"1 {self.per} in {short_number(number / seen)}"

    @property
    def credit(self) -> str:
        """The frequency of missed months per year, with its confidence interval, as text."""
        low, mean, high = (
            PERIODS_A_YEAR[self.per] * share
            for share in (self.missed.low, self.missed.share, self.missed.high)
        )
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
        for cause, times in self.causes.items():
            count = "all" if times == self.missed.seen else f"{times:,} of {self.missed.seen:,}"
            return f"{count} from {CAUSES.get(cause, cause)}"
        return ""

    def _describe_rate(self) -> str:
        """Describe how many months exceed the error budget, and the main cause."""
        seen = self.missed.seen
        is_majority = 2 * seen > self.missed.periods
        is_approximate = seen == 1 or (seen > 0 and not is_majority)
        about = f"about {self.rate}" if is_approximate else self.rate
        have = "have" if is_majority else "has"
        allowed = format_elapsed(error_budget_s(self.per, self.share))
        cause_note = f", {self.worst}" if self.worst else ""
        return f"{capitalise_first(about)} {have} more than {allowed} of downtime{cause_note}"

    def _describe_needed(self) -> str:
        if self.too_few:
            return self.too_few
        if self.to_count:
            return f"more years would not settle it; measure your own rate of {self.to_count}"
        if self.years_needed is None:
            return "the share is too close to that limit for more years to settle it"
        return f"that takes about {pluralise(self.years_needed, 'year')}"


def format_exact_percent(share: float) -> str:
    """Format a share with all its digits: ``99.95 %``."""
    return f"{100 * share:.10g} %"


def _format_years(number: float) -> str:
    """Format a number of years, in months if it is below one."""
    size, unit = (number, "year") if number >= 1 else (max(1, round(12 * number)), "month")
    return f"{short_number(size)} {unit}{'s' if size >= 1.05 else ''}"


def check_slo(
    stored: StoredYears, summaries: Sequence[DesignSummary], share: float, at_most: float, per: str
) -> list[Promise]:
    """Return the verdicts on an SLO for a finished study; see `evaluate_slo`."""
    runs = stored.load_columns("runs", PAIRED_BY)
    incidents = read_attributed_incidents(stored.directory, _INCIDENT_COLUMNS)
    points = study_from_document(stored.document, stored.directory).points
    profiles = {point.profile_name: point.profile for point in points}
    for name, profile in profiles.items():
        excluded = [cause for cause, work in profile.planned.items() if not work.counts]
        is_excluded = (incidents["profile"] == name) & incidents["cause"].isin(excluded)
        incidents = incidents[~is_excluded]
    verdicts = evaluate_slo(runs, incidents, summaries, share, at_most, per)
    return [_apply_profile(profiles[verdict.profile], verdict) for verdict in verdicts]


def _apply_profile(profile: ProfileSpec, verdict: Promise) -> Promise:
    """Make the verdict exact if the profile has no faults, and add a note on planned work."""
    if not (verdict.months.seen or profile.faults or profile.planned):
        # Nothing ever fails, so the result is exact.
        never = verdict.missed._replace(high=0.0)
        verdict = verdict.with_missed(never)._replace(answer="yes", years_needed=None)
    return verdict._replace(planned=describe_planned(profile.planned))


def describe_planned(planned: Mapping[str, PlannedSpec]) -> str:
    """Return a sentence for each kind of planned work, saying whether it counts."""
    verbs = {cause: "counts" if work.counts else "is excluded" for cause, work in planned.items()}
    return "".join(f" Planned work ({cause}) {verb}." for cause, verb in verbs.items())


def evaluate_slo(
    runs: pd.DataFrame,
    incidents: pd.DataFrame,
    summaries: Sequence[DesignSummary],
    share: float,
    at_most: float = AT_MOST,
    per: str = "month",
) -> list[Promise]:
    """Return the verdict on an SLO for each design under each profile.

    ``runs`` needs the columns `PAIRED_BY`, and ``incidents`` the `_INCIDENT_COLUMNS`. Raises
    ValueError if no successful run lasts a period.
    """
    column = downtime_column(incidents)
    incidents = incidents.assign(unserved_s=incidents[column])
    periods = {period: split_by_period(runs, incidents, period) for period in PERIODS_A_YEAR}
    if periods[per].empty:
        raise ValueError(f"SLOs are checked per {per}, but every run is shorter than a {per}")
    misses = {
        name: dict(count_bad_periods(table, "unserved_s", error_budget_s(name, share), name))
        for name, table in periods.items()
    }
    too_long = periods[per]["unserved_s"] > error_budget_s(per, share)
    causes = _worst_causes(runs, incidents, periods[per][too_long], per)
    unknown = {summary.point: summary.unknown for summary in summaries}
    # The uncertainty of the rates also covers the causes that a small sample lacks.
    too_few = {summary.point: summary.too_few for summary in summaries if summary.unknown is None}
    return [
        _apply_rate_uncertainty(
            Promise(
                *point,
                share,
                Broken.of(misses["month"][point]),
                Broken.of(misses["year"][point]) if point in misses["year"] else None,
                dict(Counter(causes.get(point, ())).most_common()),
                too_few.get(point, ""),
                at_most,
                *_decide(bad, at_most, per, is_known=not too_few.get(point)),
                note="" if column == "unserved_s" else NOT_STORED,
                per=per,
            ),
            bad,
            unknown.get(point),
        )
        for point, bad in misses[per].items()
    ]


def _apply_rate_uncertainty(
    verdict: Promise, bad: BadPeriodCounts, unknown: RateUncertainty | None
) -> Promise:
    """Revise a verdict for the uncertainty of the failure rates."""
    if unknown is None:
        return verdict
    periods = verdict.missed.periods
    parts = {cause: proportion(times, periods) for cause, times in verdict.causes.items()}
    # In the worst case, every fault of an undersampled cause costs a period.
    unmet = (replace(rare, most_per_year=rare.strikes / periods) for rare in unknown.unmet)
    unknown = replace(unknown, unmet=tuple(unmet))
    printed, deciding = (
        add_rate_uncertainty(share_of_periods(*bad, confidence), parts, unknown)
        for confidence in (0.95, VERDICT_CONFIDENCE)
    )
    if verdict.answer != "not sure yet" and judge_slo(deciding, verdict.at_most) == "not sure yet":
        cause = most_uncertain_cause(parts, unknown)
        verdict = verdict._replace(answer="not sure yet", to_count=cause)
    return verdict.with_missed(verdict.missed.with_bounds(printed))


def error_budget_s(period: str, share: float) -> float:
    """Return the error budget of an SLO for a period, in seconds."""
    return (1 - share) * PERIODS[period]


def judge_slo(missed: Interval, at_most: float) -> SloAnswer:
    """Return whether an estimated share of missed periods is within ``at_most``."""
    if (missed.high or 0.0) <= at_most:
        return "yes"
    return "no" if (missed.low or 0.0) > at_most else "not sure yet"


def _decide(
    bad: BadPeriodCounts, at_most: float, per: str, *, is_known: bool
) -> tuple[SloAnswer, int | None]:
    """Return whether the SLO is met, and the years needed if that is undecided.

    ``is_known`` says whether the sample includes the rare causes. Without them the answer is never
    "yes", because one such fault might affect any number of months.
    """
    answer = judge_slo(share_of_periods(*bad, VERDICT_CONFIDENCE), at_most)
    if answer == "yes" and not is_known:
        return "not sure yet", None
    if answer != "not sure yet":
        return answer, None
    runs = estimate_runs_needed(*bad, at_most, VERDICT_CONFIDENCE)
    if runs is None:
        return "not sure yet", None
    years = runs * bad.periods_per_run / PERIODS_A_YEAR[per]
    size = int(10 ** math.floor(math.log10(max(years, 1))))
    return "not sure yet", math.ceil(years / size) * size


def _worst_causes(
    runs: pd.DataFrame, incidents: pd.DataFrame, bad: pd.DataFrame, per: str
) -> dict[Point, list[str]]:
    """Return the main cause of downtime in each period that misses the SLO, by point."""
    keys = ["design", "profile", "replication", per]
    costs = bad[keys]
    causes = sorted(map(str, incidents["cause"].unique()))
    for cause in causes:
        periods = split_by_period(runs, incidents[incidents["cause"] == cause], per)
        cost = periods[[*keys, "unserved_s"]].rename(columns={"unserved_s": cause})
        costs = costs.merge(cost, on=keys)
    by_point: dict[Point, list[str]] = {}
    if not costs.empty:
        worst = costs[causes].idxmax(axis=1)
        for design, profile, name in zip(costs["design"], costs["profile"], worst, strict=True):
            by_point.setdefault((str(design), str(profile)), []).append(str(name))
    return by_point
