"""The top of the review page: a one-line title, and the sentences that support it."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from sengu.experiments.api.annual_table import format_mean
from sengu.experiments.commands.compare.commits import describe_commit_latency
from sengu.experiments.commands.review.choice import PageVerdict, choose_design
from sengu.experiments.decisions.materiality import MANY_WRITES
from sengu.experiments.fmea.verdict.survival_wording import MAX_NAMED
from sengu.experiments.phrases import join_words
from sengu.experiments.results.formatting import (
    format_elapsed,
    format_odds,
    format_range,
    format_seconds,
)
from sengu.experiments.results.metrics import DOWNTIME, WRITES_LOST
from sengu.experiments.results.wording import cause_label
from sengu.experiments.study.analysis.promise import error_budget_s, format_exact_percent

if TYPE_CHECKING:
    from sengu.experiments.annual.estimate import YearlyTotal
    from sengu.experiments.commands.review.review import Review
    from sengu.experiments.study.analysis.promise import Promise

_NOTABLE_RISK: Final = 0.01
_HIGH_RISK: Final = 0.05
"""Heuristic: the split-brain risks from which the title names them, without and with an SLO."""


def build_verdict(review: Review) -> PageVerdict:
    """Return the verdict on a single design or, for several designs, the recommendation."""
    if len(review.designs) == 1:
        return _judge_design(review)

    return choose_design(review)


def list_commit_costs(review: Review) -> list[tuple[str, str]]:
    """Return the costs of synchronous commits in a comparison, which no column shows."""
    texts = describe_commit_latency(review.specs) if len(review.designs) > 1 else ()
    return [("Commits", text) for text in texts]


def describe_slo(slo: Promise) -> str:
    """Describe how often an SLO is missed, and whether that is acceptable."""
    budget = format_elapsed(error_budget_s("month", slo.share))
    target = f"monthly SLO of {format_exact_percent(slo.share)} ({budget} of downtime)"
    limit = format_odds(slo.at_most, "month")
    rate = f"The {target} is missed in {slo.rate}; the tolerance is {limit}."

    if slo.answer == "yes":
        return f"Met. {rate}"
    if slo.answer == "no":
        return f"Not met. {rate}"

    doubt = "the sample is too small to be sure"
    if slo.to_count:
        doubt = f"the answer depends on the uncertain rate of {cause_label(slo.to_count)}"
    if not slo.months.seen:
        return f"Undecided. No simulated month misses the {target}, but {doubt}."
    return f"Undecided. {rate} But {doubt}."


def _judge_design(review: Review) -> PageVerdict:
    """Return the verdict on a single design: its single points of failure and its annual harm."""
    single_points = review.designs[review.subject].verdict.survival.single_points
    years = list(review.annual.values())

    if len(years) > 1:
        means_s = [year.mean_of(DOWNTIME) for year in years]
        amount = format_range(min(means_s), max(means_s), format_seconds)
        title = f"On average {amount} of downtime a year, depending on the profile"
        lines = []
    else:
        title = _summarise_year(review, years[0], has_single_points=bool(single_points))
        lines = [("SLO", describe_slo(slo)) for slo in review.results.slo_results]

    if single_points:
        title = f"{_describe_single_points(single_points)}. {title}"
    return PageVerdict(title, lines)


def _summarise_year(review: Review, year: YearlyTotal, *, has_single_points: bool) -> str:
    """Return the mean downtime for the title, with a notable risk or else lost writes and SLO."""
    downtime = f"On average {format_mean(year, DOWNTIME)} of downtime"
    slo_results = review.results.slo_results

    risk = year.risk(review.plan.long_split_brain_s).estimate
    risk_threshold = _HIGH_RISK if slo_results else _NOTABLE_RISK
    if risk >= risk_threshold:
        return f"{downtime} a year, and a split brain {format_odds(risk, 'year')}"
    if not year.mean_of(DOWNTIME):
        return "No simulated fault of this profile causes downtime"
    if has_single_points:
        return f"{downtime} a year"

    lost_writes = ""
    if year.mean_of(WRITES_LOST) >= MANY_WRITES:
        lost_writes = f" and {format_mean(year, WRITES_LOST)} lost writes"
    slo_verdict = "".join(_name_slo_verdict(slo) for slo in slo_results)
    return f"{downtime}{lost_writes} a year{slo_verdict}"


def _describe_single_points(hosts: list[str]) -> str:
    subject = join_words(hosts) if len(hosts) <= MAX_NAMED else f"{len(hosts)} hosts"
    verb = "are single points" if len(hosts) > 1 else "is a single point"
    return f"{subject} {verb} of failure"


def _name_slo_verdict(slo: Promise) -> str:
    verb = {"yes": "met", "no": "not met"}.get(slo.answer, "undecided")
    return f"; the SLO of {format_exact_percent(slo.share)} is {verb}"
