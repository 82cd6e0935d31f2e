"""Validate the means of a large sample of the annual model against whole simulated years."""

from typing import Final, NamedTuple

from sengu.experiments.estimate.annual.estimator import build_tables, summarise_table
from sengu.experiments.estimate.annual.incidents import NotIntegrable
from sengu.experiments.estimate.annual.sources import list_sources
from sengu.experiments.results.metrics import parse_metric
from sengu.experiments.results.statistics.differences import difference_of_means
from sengu.experiments.simulation.recording.driven_world import SERVICE_LIFE_YEARS
from sengu.experiments.study.execution import Execution, run_study
from sengu.experiments.study.plan import Study, StudyPoint
from tests.support.shipped_specs import design_of, profile_of
from tests.validation.report import Fact, Report


class Case(NamedTuple):
    """A design and profile, and the years to simulate."""

    design: str
    profile: str
    years: int


CASES: Final = (
    Case("deck-redis", "cloud-2015", 600),
    Case("deck-redis", "clean-lab", 10_000),
    Case("deck-full", "cloud-2015", 300),
    Case("deck-full", "clean-lab", 10_000),
)

METRICS: Final = ("downtime", "split-brain", "writes-lost", "missed-failovers", "pages")
EFFORT_FACTOR: Final = 16
"""The multiple of the default sample."""

CONFIDENCE: Final = 0.997
"""With twenty differences, about one report in twenty has a miss by chance."""


def validate_incident_mode(*, share: float = 1.0, workers: int = 1) -> list[Report]:
    """Simulate a ``share`` of each case's years and incidents; return one report per case."""
    return [_make_report(case, share, workers) for case in CASES]


def _make_report(case: Case, share: float, workers: int) -> Report:
    names = case.design, design_of(case.design), case.profile, profile_of(case.profile)
    title, years = f"{case.design} under {case.profile}", max(30, round(share * case.years))
    _, design, _, profile = names
    sources = list_sources(design, profile)
    try:
        (table,) = build_tables(design, profile, 2, [sources], effort_factor=share * EFFORT_FACTOR)
    except NotIntegrable as error:
        return Report(title, facts=[Fact(f"the annual model does not apply: {error}", False)])
    year = summarise_table(table, sources, seed=2)

    study = Study((StudyPoint(*names),), years, seed=1, life_runs=SERVICE_LIFE_YEARS)
    result = run_study(study, Execution(workers))
    (summary,), facts = result.summaries(), []
    for metric in map(parse_metric, METRICS):
        by_incidents = year.interval_of(metric).scaled(1 / metric.scale)
        by_years = summary.numbers[metric.number]
        gap = difference_of_means(by_incidents, by_years, confidence=CONFIDENCE)
        text = f"{by_years.text(brief=True)} by years, {by_incidents.text(brief=True)} by incidents"
        facts.append(Fact(f"{metric.label}: {text}", not gap.is_significant))
    return Report(f"{title}: {years:,} years, {year.sample_size:,} incidents", facts=facts)
