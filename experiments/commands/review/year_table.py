"""The annual figures of one design on the review page, now and with the changes."""

from collections.abc import Iterator
from typing import NamedTuple

from sengu.experiments.advice.effects.before_purchase import SHOWN_HARMS, judge_change
from sengu.experiments.advice.steps.step import list_paid_hosts
from sengu.experiments.assessment.differences.annual_effect import AnnualEffect, measure_year
from sengu.experiments.commands.review.annual_figures import build_bad_year, describe_yearly_cost
from sengu.experiments.estimate.annual.estimate import YearlyTotal
from sengu.experiments.results.estimate_text import EstimateText
from sengu.experiments.results.formatting import format_availability, format_seconds
from sengu.experiments.results.margins import NEGLIGIBLE
from sengu.experiments.results.metrics import DOWNTIME, SPLIT_BRAIN, WORST_YEAR
from sengu.experiments.text.advice.brief_findings import name_findings
from sengu.experiments.text.estimates.guessed_rates import qualify_rates
from sengu.experiments.text.estimates.year_table import read_year
from sengu.experiments.text.outcomes.annual_rows import (
    ANNUAL_HEADING,
    format_rate_range,
    list_annual_rows,
)
from sengu.experiments.text.outcomes.outcome_table import CHANGED, NOW
from sengu.models.assembly.design.design import DesignSpec
from sengu.sim.clock import YEAR_S
lazy from sengu.experiments.commands.review.review import Review


class YearCell(NamedTuple):
    """A figure with its interval, a detail, and "better" or "worse" if it clearly changes."""

    text: str
    detail: str = ""
    mark: str = ""


class YearTable(NamedTuple):
    """The heading, the names of the columns, and the cells of each row by its label."""

    heading: str
    columns: list[str]
    rows: dict[str, list[YearCell]]


def build_year_table(review: Review) -> YearTable:
    """Return the subject's figures under each profile, in the words of the first screen."""
    columns = {}
    for profile in review.profiles:
        prefix = f"{profile}, " if len(review.profiles) > 1 else ""
        year = review.annual[review.subject, profile]
        columns[prefix + NOW] = _build_column(review, review.specs[review.subject], year)
        if review.changed:
            spec, years = review.changed
            columns[prefix + CHANGED] = _build_column(review, spec, years[profile], before=year)

    first, *_ = columns.values()
    rows = {label: [column[label] for column in columns.values()] for label in first}
    return YearTable(heading=ANNUAL_HEADING, columns=list(columns), rows=rows)


def _build_column(
    review: Review, design: DesignSpec, year: YearlyTotal, before: YearlyTotal | None = None
) -> dict[str, YearCell]:
    """Return the cells of one estimate by their labels; ``before`` is that without the changes."""
    long_s = review.plan.long_split_brain_s
    effect = AnnualEffect(before, year) if before else None
    by_store = read_year(year, long_s)

    cells = {}
    for harm, (label, text) in zip(SHOWN_HARMS, list_annual_rows([year], long_s), strict=True):
        if effect:
            judgement = judge_change(harm, effect)
            mark = judgement if judgement in ("better", "worse") else ""
            cells[label] = YearCell(text, mark=mark)
        elif harm == DOWNTIME:
            cells[label] = YearCell(text, detail=_describe_availability(year))
        else:
            cells[label] = YearCell(text, detail=by_store.describe_stores(harm))

        if harm == DOWNTIME:
            cells["… in a bad year (1 in 20)"] = _build_bad_year(year, effect)

    cost = describe_yearly_cost(year, len(list_paid_hosts(design)), review.plan.prices)
    if cost:
        cells["cost, at your prices"] = YearCell(*cost)
    return cells


def _describe_availability(year: YearlyTotal) -> str:
    downtime_s = year.mean_of(DOWNTIME)
    return f"{format_availability(1 - downtime_s / YEAR_S)} available" if downtime_s else ""


def _build_bad_year(year: YearlyTotal, effect: AnnualEffect | None) -> YearCell:
    number = build_bad_year(year)
    text = EstimateText(number.estimate, number.interval).join()
    is_below_mean = year.distribution and measure_year(year, WORST_YEAR) < year.mean_of(DOWNTIME)
    detail = "rarer, longer outages raise the average" if is_below_mean else ""

    if effect and WORST_YEAR in effect.better:
        return YearCell(text, detail, mark="better")
    if effect and WORST_YEAR in effect.worse:
        return YearCell(text, detail, mark="worse")
    return YearCell(text, detail)


def list_notes(review: Review) -> Iterator[str]:
    """Yield the sentences below the table: what it rests on, and what it omits."""
    profile = review.first_profile
    year = review.annual[review.subject, profile]

    rates = f"From the {qualify_rates(year, review.profiles[profile])} of {profile}"
    if downtime := format_rate_range(year):
        rates += f"; other plausible rates give {downtime} of downtime now"
    yield f"{rates}."

    threshold = format_seconds(review.plan.long_split_brain_s)
    yield f"Split-brain risk: the probability of two writable masters for over {threshold}."

    if year.mean_of(SPLIT_BRAIN) < NEGLIGIBLE[SPLIT_BRAIN]:
        for letter in name_findings(_list_unrated_split_brains(review))[:1]:
            yield f"The figures exclude finding {letter}, a split brain that has no rate."


def _list_unrated_split_brains(review: Review) -> Iterator[int]:
    for number, finding in enumerate(review.findings, start=1):
        if finding.harm == "split brain" and not finding.frequency:
            yield number
