"""Sentences at the top of the review page: the state of a design, and the target of an SLO."""

from typing import Final

from sengu.experiments.assessment.verdict.survival_wording import MAX_NAMED
from sengu.experiments.commands.compare.commits import describe_commit_latency
from sengu.experiments.commands.run.promises import SloRequest
from sengu.experiments.estimate.analysis.first_year import list_erased_stores
from sengu.experiments.estimate.analysis.promise import (
    error_budget_s,
)
from sengu.experiments.estimate.annual.amounts import format_mean, write_downtime
from sengu.experiments.estimate.annual.estimate import YearlyTotal
from sengu.experiments.phrases import join_words
from sengu.experiments.results.formatting import (
    format_elapsed,
    format_odds,
    format_range,
    format_seconds,
)
from sengu.experiments.results.margins import MANY_WRITES
from sengu.experiments.results.metrics import DOWNTIME, WRITES_LOST
lazy from sengu.experiments.commands.review.review import Review

_NOTABLE_RISK: Final = 0.01
"""Heuristic: the split-brain risk from which the summary names it."""


def list_commit_costs(review: Review) -> list[tuple[str, str]]:
    """Return the costs of synchronous commits in a comparison, which no column shows."""
    texts = describe_commit_latency(review.specs) if len(review.designs) > 1 else ()
    return [("Commits", text) for text in texts]


def describe_slo_target(slo: SloRequest) -> str:
    """Return a sentence on the error budget of an SLO, and the tolerated misses."""
    budget = format_elapsed(error_budget_s(slo.per, slo.share))
    limit = format_odds(slo.at_most, slo.per)
    return f"The SLO is met if at most {limit} has over {budget} of downtime."


def summarise_design(review: Review) -> str:
    """Return the single points of failure and the annual harm of a review's only design."""
    single_points = review.designs[review.subject].verdict.survival.single_points
    years = list(review.annual.values())

    if len(years) > 1:
        means_s = [year.mean_of(DOWNTIME) for year in years]
        amount = format_range(min(means_s), max(means_s), format_seconds)
        text = f"On average {amount} of downtime a year, depending on the profile"
    else:
        text = _summarise_year(years[0], review.plan.long_split_brain_s)

    return f"{_describe_single_points(single_points)}. {text}" if single_points else text


def _summarise_year(year: YearlyTotal, long_s: float) -> str:
    """Return the mean downtime, with a notable risk or else many lost writes."""
    downtime = f"On average {write_downtime(year).estimate} of downtime"

    risk = year.risk(long_s).estimate
    if risk >= _NOTABLE_RISK:
        return f"{downtime} a year, and a split brain {format_odds(risk, 'year')}"
    if not year.mean_of(DOWNTIME):
        return "No simulated fault of this profile causes downtime"
    if year.mean_of(WRITES_LOST) >= MANY_WRITES and not list_erased_stores(year):
        return f"{downtime} and {format_mean(year, WRITES_LOST)} lost writes a year"
    return f"{downtime} a year"


def _describe_single_points(hosts: list[str]) -> str:
    subject = join_words(hosts) if len(hosts) <= MAX_NAMED else f"{len(hosts)} hosts"
    verb = "are single points" if len(hosts) > 1 else "is a single point"
    return f"{subject} {verb} of failure"
