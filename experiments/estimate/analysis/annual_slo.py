"""The verdict on an SLO, from months and years that are drawn from simulated incidents.

A period misses the SLO if its downtime exceeds the error budget. The verdict says whether the share
of such periods is within a limit.
"""

from dataclasses import replace
from itertools import chain

from sengu.experiments.estimate.analysis.promise import (
    PERIODS_A_YEAR,
    Broken,
    Promise,
    describe_planned,
    error_budget_s,
    format_exact_percent,
    judge_slo,
)
from sengu.experiments.estimate.annual.distribution import DrawnYears, downtime_of
from sengu.experiments.estimate.annual.estimate import YearlyTotal
from sengu.experiments.results.formatting import format_elapsed, format_odds
from sengu.experiments.results.statistics.interval import Interval
from sengu.experiments.results.statistics.unknown_rates import (
    add_rate_uncertainty,
    most_uncertain_cause,
)
from sengu.experiments.results.summary import Point
from sengu.experiments.results.wording import CAUSES


class EstimatedSlo(Promise):
    """A verdict whose months and years were drawn from simulated incidents."""

    __slots__ = ()

    @property
    def text(self) -> str:
        """The frequency of misses and the verdict, in words."""

        budget = format_elapsed(error_budget_s(self.per, self.share))
        verb = "have" if f"{self.per}s in" in self.rate else "has"
        misses = f"{self.rate} {verb} more than {budget} of downtime"
        if self.worst:
            misses += f", {self.worst}"

        limit = f"{format_exact_percent(self.at_most)} of {self.per}s"
        if self.answer == "yes":
            verdict = f"yes, the SLO is missed in at most {limit}"
        elif self.answer == "no":
            verdict = f"no, the SLO is missed in more than {limit}"
        else:
            doubt = "is too close to call"
            if self.to_count:
                doubt = f"depends on the rate of {self.to_count}"
            verdict = f"not sure yet; whether that is at most {limit} {doubt}"

        expected = f"Expect to miss the SLO {self.credit}" if self.missed.high else "Expect no miss"
        outlook = f"{expected}.{self._mean_sentence}"
        return f"{self._heading}: {misses}. Verdict: {verdict}. {outlook}{self.planned}"

    @property
    def rate(self) -> str:
        """The frequency of missed months, as text: ``1 month in 200``."""
        if self.missed.seen:
            return format_odds(self.missed.share, self.per)
        if self.missed.high:
            return f"at most {format_odds(self.missed.high, self.per)}"
        return f"no {self.per}"

    @property
    def worst(self) -> str:
        """The main cause of downtime in the months that miss the SLO; empty if there are none."""
        if not self.causes:
            return ""

        cause = next(iter(self.causes))  # The most frequent comes first.
        is_majority = 2 * self.causes[cause] > sum(self.causes.values())
        extent = "mostly" if is_majority else "most often"
        return f"{extent} from {CAUSES.get(cause, cause)}"


def estimate_slo(
    point: Point, year: YearlyTotal, share: float, at_most: float, per: str
) -> EstimatedSlo:
    """Return the verdict on an SLO; it allows for uncertain failure rates.

    Args:
        point: the names of the design and the profile.
        year: the annual estimate of that point.
        share: the share of the time in which users must be served, such as 0.999.
        at_most: the share of the periods that may miss the SLO.
        per: the period, "month" or "year".
    """
    assert isinstance(year.distribution, DrawnYears)
    drawn = year.distribution.without_excluded_work()

    p_missed_by_period = {
        period: drawn.exceedance(error_budget_s(period, share), periods_a_year)
        for period, periods_a_year in PERIODS_A_YEAR.items()
    }
    p_missed = p_missed_by_period[per]
    misses_by_cause = drawn.main_causes(error_budget_s(per, share), PERIODS_A_YEAR[per])
    answer = judge_slo(p_missed, at_most)

    # The answer stands only if it is the same with the uncertainty of the failure rates.
    uncertain_cause = ""
    widened = None
    is_miss = downtime_of(drawn.harms) > error_budget_s(per, share)
    overlaps = drawn.model.share_overlaps(is_miss.astype(float))
    uncertainty = year.rate_uncertainty({*misses_by_cause, *chain.from_iterable(overlaps)})
    if uncertainty is not None:
        uncertainty = replace(uncertainty, overlaps=overlaps)
        all_misses = sum(misses_by_cause.values())
        p_missed_by_cause = {
            cause: p_missed.scaled(misses / all_misses) for cause, misses in misses_by_cause.items()
        }
        widened = add_rate_uncertainty(p_missed, p_missed_by_cause, uncertainty)
        if judge_slo(widened, at_most) != answer:
            answer = "not sure yet"
            uncertain_cause = most_uncertain_cause(p_missed_by_cause, uncertainty)

    design, profile = point
    drawn_years = drawn.lives.years
    planned = {source.cause: source.planned for source in drawn.model.sources if source.planned}
    return EstimatedSlo(
        design=design,
        profile=profile,
        share=share,
        months=_count_misses(p_missed_by_period["month"], PERIODS_A_YEAR["month"] * drawn_years),
        years=_count_misses(p_missed_by_period["year"], drawn_years),
        causes=misses_by_cause,
        too_few="",
        at_most=at_most,
        per=per,
        availability=year.availability,
        answer=answer,
        to_count=uncertain_cause,
        with_other_rates=widened,
        planned=describe_planned(planned),
    )


def _count_misses(p_missed: Interval, periods: int) -> Broken:
    """Convert the probability of a miss to a count among ``periods``, keeping its bounds."""
    misses = round(p_missed.estimate * periods)
    return Broken(seen=misses, periods=periods, low=0.0, high=0.0).with_bounds(p_missed)
