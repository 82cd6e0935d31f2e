"""The scorecard on the first sheet of one design: its row of costs, and the notes below it."""

from collections.abc import Iterator

from sengu.experiments.advice.steps.step import list_paid_hosts
from sengu.experiments.assessment.differences.annual_effect import measure_year
from sengu.experiments.commands.review.annual_figures import (
    describe_yearly_cost,
    explain_missing_costs,
    shows_costs,
)
from sengu.experiments.commands.review.review import Review
from sengu.experiments.commands.review.verdict import describe_slo_target
from sengu.experiments.results.margins import NEGLIGIBLE
from sengu.experiments.results.metrics import DOWNTIME, SPLIT_BRAIN, WORST_YEAR
from sengu.experiments.scorecard.grid import Grid, GridCell, GridRow, GridSection
from sengu.experiments.scorecard.scorecard import Scorecard
from sengu.experiments.text.advice.brief_findings import name_findings
from sengu.experiments.text.estimates.guessed_rates import qualify_rates


def build_sheet_grid(review: Review) -> Grid:
    """Return the scorecard's table, with the annual costs if every purchase has a price."""
    grid = review.scorecard.grid
    rows = []
    for profile in review.profiles:
        cells = list(_list_costs(review, profile))
        under = f", under {profile}" if len(review.profiles) > 1 else ""
        if cells and shows_costs(review):
            rows.append(GridRow(f"Cost a year, at your prices{under}", cells))

    # The table of steps has them, so the columns need not list their settings.
    columns = [each if each.is_reference else each._replace(notes=()) for each in grid.columns]
    return grid._replace(columns=columns, sections=[*grid.sections, GridSection("", rows)])


def _list_costs(review: Review, profile: str) -> Iterator[GridCell]:
    for point in review.compared.points:
        if point.profile_name == profile:
            downtime = review.compared.estimates.estimate((point.design_name, profile), DOWNTIME)
            hosts = len(list_paid_hosts(point.design))
            if downtime and (cost := describe_yearly_cost(downtime, hosts, review.plan.prices)):
                total, parts = cost
                yield GridCell(point.design_name, total, [parts])


def write_legend(scorecard: Scorecard) -> list[str]:
    """Return the legend of a scorecard in HTML, which prints the intervals."""
    has_bounds = any(cell.bounds for row in scorecard.grid.rows for cell in row.cells)
    brackets = ["In brackets after a figure: 95 % CI."] if has_bounds else []
    return [*brackets, *scorecard.legend]


def list_notes(review: Review) -> Iterator[str]:
    """Yield the sentences below the table: how to read it, what it rests on, and what it omits."""
    yield from (f"{note}." for note in review.scorecard.notes)
    yield from write_legend(review.scorecard)
    yield from filter(None, [explain_missing_costs(review)])
    if review.plan.slo:
        yield describe_slo_target(review.plan.slo)

    profile = review.first_profile
    year = review.annual[review.subject, profile]
    yield f"From the {qualify_rates(year, review.profiles[profile])} of “{profile}”."
    if year.distribution and measure_year(year, WORST_YEAR) < year.mean_of(DOWNTIME):
        yield "Rare, long outages raise today's mean above its bad year."

    if year.mean_of(SPLIT_BRAIN) < NEGLIGIBLE[SPLIT_BRAIN]:
        for letter in name_findings(_list_unrated_split_brains(review))[:1]:
            yield f"The figures exclude finding {letter}, a split brain that has no rate."


def _list_unrated_split_brains(review: Review) -> Iterator[int]:
    for number, finding in enumerate(review.findings, start=1):
        if finding.harm == "split brain" and not finding.per_year:
            yield number
