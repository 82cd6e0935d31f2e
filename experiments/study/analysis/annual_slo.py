"""The verdict on an SLO from the annual model's drawn months."""

from __future__ import annotations

from sengu.experiments.annual.distribution import DrawnYears
from sengu.experiments.annual.estimate import YearlyTotal
from sengu.experiments.results.formatting import format_elapsed, format_odds
from sengu.experiments.results.statistics.interval import Interval
from sengu.experiments.results.statistics.unknown_rates import (
    add_rate_uncertainty,
    most_uncertain_cause,
)
from sengu.experiments.results.summary import Point
from sengu.experiments.results.wording import CAUSES
from sengu.experiments.study.analysis.promise import (
    PERIODS_A_YEAR,
    Broken,
    Promise,
    describe_planned,
    error_budget_s,
    format_exact_percent,
    judge_slo,
)


class EstimatedSlo(Promise):
    """A verdict whose months and years were drawn from simulated incidents."""

    __slots__ = ()

    @property
    def text(self) -> str:
        """The frequency of misses and the verdict, in words."""
        target = format_exact_percent(self.share)
        head = f"{target} a {self.per} with {self.design} under {self.profile}"
        allowed = format_elapsed(error_budget_s(self.per, self.share))
        misses = f"{self.rate} has more than {allowed} of downtime"
        limit = f"{format_exact_percent(self.at_most)} of {self.per}s"
        reason = (
            f"depends on the rate of {self.to_count}" if self.to_count else "is too close to call"
        )
        verdicts = {
            "yes": f"yes, the SLO is missed in at most {limit}",
            "no": f"no, the SLO is missed in more than {limit}",
            "not sure yet": f"not sure yet; whether that is at most {limit} {reason}",
        }
        cause = f", {self.worst}" if self.worst else ""
        verdict = f"Verdict: {verdicts[self.answer]}. Expect a missed {self.per} {self.credit}."
        return f"{head}: {misses}{cause}. {verdict}{self.planned}"

    @property
    def rate(self) -> str:
        """The frequency of missed months, as text: ``1 month in 200``."""
        if self.missed.seen:
            return format_odds(self.missed.share, self.per)
        return (
            f"at most {format_odds(self.missed.high, self.per)}"
            if self.missed.high
            else f"no {self.per}"
        )

    @property
    def worst(self) -> str:
        """The main cause of downtime in the months that miss the SLO; empty if there are none."""
        for cause, times in self.causes.items():
            extent = "mostly" if 2 * times > sum(self.causes.values()) else "most often"
            return f"{extent} from {CAUSES.get(cause, cause)}"
        return ""

    def to_json(self) -> dict[str, object]:
        return {**super().to_json(), "drawn": True}


def estimate_slo(
    point: Point, year: YearlyTotal, share: float, at_most: float, per: str
) -> EstimatedSlo:
    """Return the verdict on an SLO; it allows for uncertain failure rates."""
    assert isinstance(year.distribution, DrawnYears)
    drawn = year.distribution.without_excluded_work()
    shares = {
        period: drawn.exceedance(error_budget_s(period, share), count)
        for period, count in PERIODS_A_YEAR.items()
    }
    planned = {source.cause: source.planned for source in drawn.model.sources if source.planned}
    missed, causes = shares[per], drawn.main_causes(error_budget_s(per, share), PERIODS_A_YEAR[per])
    answer, to_count = judge_slo(missed, at_most), ""
    if (unknown := year.rate_uncertainty(causes)) is not None:
        total = sum(causes.values())
        parts = {cause: missed.scaled(times / total) for cause, times in causes.items()}
        if judge_slo(add_rate_uncertainty(missed, parts, unknown), at_most) != answer:
            answer, to_count = "not sure yet", most_uncertain_cause(parts, unknown)
    months, years = (_count(shares[p], n * drawn.lives.years) for p, n in PERIODS_A_YEAR.items())
    return EstimatedSlo(
        *(*point, share, months, years, causes, "", at_most),
        per=per,
        answer=answer,
        to_count=to_count,
        planned=describe_planned(planned),
    )


def _count(missed: Interval, periods: int) -> Broken:
    return Broken(round(missed.estimate * periods), periods, 0.0, 0.0).with_bounds(missed)
