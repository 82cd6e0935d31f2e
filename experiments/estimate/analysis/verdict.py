"""Pairwise verdicts on designs by one metric, and their wording.

The terminal, the review page and figure titles all use these sentences. A difference in means can
remain insignificant for centuries, because one rare outage could reverse it, whereas 30 years often
show which design is better in a typical year. A verdict reports both.
"""

from typing import Final, NamedTuple

lazy from scipy.special import bdtr

from sengu.experiments.results.metrics import DOWNTIME, Metric
from sengu.experiments.results.statistics.interval import Interval
lazy from sengu.experiments.estimate.analysis.paired_comparison import Ranking

SIGNIFICANCE_LEVEL: Final = 0.05
"""Heuristic: the significance level of the sign test."""

_CLOSE: Final = 0.5
"""Heuristic: an upper bound on a difference is reported if it is below this share of the mean."""


class SignTestCounts(NamedTuple):
    """The number of paired years in which a design did better, and worse, than another.

    ``less`` and ``more`` count the years with a lower and a higher value; ``years`` is the total.
    """

    less: int
    more: int
    years: int

    def is_significant(self) -> bool:
        """Apply the two-sided sign test to the years that differ.

        Returns False if neither design is better in most years: rare years then decide the mean.
        """
        if 2 * max(self.less, self.more) <= self.years:
            return False

        p_value = 2 * float(bdtr(min(self.less, self.more), self.less + self.more, 0.5))
        return p_value < SIGNIFICANCE_LEVEL


class Verdict(NamedTuple):
    """The result of comparing two designs, where ``best`` has the lower mean.

    Attributes:
        metric: the metric that is compared.
        best, other: the names of the two designs.
        more: the yearly excess of ``other`` over ``best``.
        apart: the counts of paired years that ``best`` won and lost.
        period: the word for one run.
        best_mean: the yearly mean of ``best``, if known.
    """

    metric: Metric
    best: str
    other: str
    more: Interval
    apart: SignTestCounts
    period: str = "year"
    best_mean: float = 0.0

    def text(self, under: str = "") -> str:
        """Return the verdict without a full stop. ``under`` optionally names the profile."""
        best = self.best
        other = self.other
        less = self.metric.less

        never_differed = self.more.p_any_high is not None
        if never_differed:
            return (
                f"No difference in {self.metric.name} between {best} and {other} in any "
                f"{self.period}"
            )
        if self.more.is_significantly_positive:
            amount = self.more.text(self.metric.format, " a year")
            return f"{best} has {less} than {other}{under}, by {amount}"
        if not self.apart.is_significant():
            return f"{self.undecided_text}{under}"

        # The means do not differ significantly, but one design wins most years.
        won, lost, years = self.apart
        if won > lost:
            return (
                f"{best} has {less} than {other} in {won} of {years} {self.period}s; a rare "
                "outage could still change which has the lower mean"
            )
        return (
            f"{other} has {less} than {best} in {lost} of {years} {self.period}s, but rare outages "
            "decide the mean"
        )

    @property
    def undecided_text(self) -> str:
        """The sentence for a comparison that is inconclusive."""
        if not self.apart.years:
            designs = f"{self.best} and {self.other}"
            return f"No significant difference in {self.metric.name} between {designs}"
        return (
            f"Not decided after {self.apart.years:,} {self.period}s: which of {self.best} and "
            f"{self.other} has {self.metric.less}"
        )

    @property
    def upper_bound_text(self) -> str:
        """A sentence with an upper bound on the difference; empty if the difference may be large.

        Only the downtime interval allows for causes that the sample barely contains. For other
        metrics, one rare outage can outweigh centuries of ordinary ones.
        """
        if self.metric != DOWNTIME or self.more.is_significantly_positive:
            return ""

        low = self.more.low
        high = self.more.high
        if low is None or high is None or self.more.needed is not None:
            return ""

        bound = max(-low, high)
        if not 0 < bound < _CLOSE * self.best_mean:
            return ""
        return (
            f"{self.best} and {self.other} differ by {self.metric.format(bound)} of "
            f"{self.metric.name} a year at most."
        )


def verdicts(ranking: Ranking) -> list[Verdict]:
    """Compare the best design with each other one."""
    best, *others = ranking.standings
    results = []
    for standing in others:
        assert standing.difference is not None
        years_won = _count_years(standing.p_better)
        years_lost = _count_years(standing.p_worse)
        results.append(
            Verdict(
                metric=ranking.metric,
                best=best.design,
                other=standing.design,
                more=standing.difference,
                apart=SignTestCounts(less=years_won, more=years_lost, years=ranking.runs),
                period=ranking.period,
                best_mean=best.value.estimate,
            )
        )
    return results


def _count_years(share: Interval | None) -> int:
    """Return the number of years behind a share of the paired years; 0 if it is unknown."""
    if share is None:
        return 0
    return share.events or 0
