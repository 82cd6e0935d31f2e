"""The table of sources: the part of each annual harm that comes from each fault of a profile."""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Final

lazy from rich.table import Table

from sengu.experiments.display.number_table import compact_table
from sengu.experiments.results.margins import NOTEWORTHY
from sengu.experiments.results.metrics import DOWNTIME, HARM, Metric
from sengu.experiments.results.summary import DesignSummary
from sengu.experiments.results.wording import cause_label, formatter_for
from sengu.experiments.spec.profile import ProfileSpec
from sengu.experiments.text.estimates.assumed_rates import describe_frequency
lazy from sengu.experiments.assessment.findings.finding import Finding
lazy from sengu.experiments.estimate.annual.estimate import YearlyTotal

MAIN_SOURCES: Final = 4
"""Heuristic: the number of faults that have a row for their share alone."""

MIN_SHARE: Final = 0.01
"""Heuristic: the share of a harm that such a fault needs."""

OTHERS: Final = "all other faults"

_Column = Mapping[str, float]
"""The annual amount of one harm in one estimate, by the name of the fault."""


def split_by_source(
    years: Sequence[YearlyTotal | DesignSummary],
    harms: Iterable[Metric] = HARM,
    findings: Iterable[Finding] = (),
    causes: Sequence[str] = (),
) -> tuple[list[str], dict[Metric, list[list[float]]]]:
    """Return the labels of the rows, and for each harm a column of amounts for each estimate.

    The main source of each harm has a row, as have ``causes`` and the faults of ``findings``.
    `OTHERS` is not the largest row of a harm that matters.
    Overlapping faults count towards the first of them.
    """
    columns_by_harm: dict[Metric, Sequence[_Column]] = {}
    for harm in harms:
        totals = (year.estimate(harm) for year in years)
        if all(total and total.is_dwarfed for total in totals):
            continue  # The causes of most of this harm are unknown.

        columns = [_sum_by_cause(year, harm) for year in years]
        if any(_is_visible(column, harm) for column in columns):
            columns_by_harm[harm] = columns
    if not columns_by_harm:
        return [], {}

    importance = _weigh_causes(columns_by_harm)
    ranked = sorted(importance, key=lambda cause: -importance[cause])
    main = [cause for cause in ranked[:MAIN_SOURCES] if importance[cause] >= MIN_SHARE]
    cited = [*finding.sources for finding in findings]
    named = list(dict.fromkeys([*main, *cited, *causes]))

    for harm, harm_columns in columns_by_harm.items():
        for column in harm_columns:
            if sum(column.values()) >= NOTEWORTHY[harm]:
                named += _select_more(column, named)

    downtimes = columns_by_harm.get(DOWNTIME)
    if downtimes:
        named.sort(key=lambda cause: -max(column.get(cause, 0.0) for column in downtimes))

    labels = [cause_label(cause) for cause in named]
    others = [cause for cause in ranked if cause not in named]
    if others:
        labels.append(OTHERS)

    amounts = {}
    for harm, harm_columns in columns_by_harm.items():
        amounts[harm] = [_list_amounts(column, named, others) for column in harm_columns]
    return labels, amounts


def _is_visible(column: _Column, harm: Metric) -> bool:
    """Return whether the total of a harm is too large to be rounded to zero."""
    format_amount = formatter_for(harm)
    return format_amount(sum(column.values())) != format_amount(0.0)


def _weigh_causes(columns_by_harm: Mapping[Metric, Sequence[_Column]]) -> dict[str, float]:
    """Return each fault's largest share of a harm that matters; 1 for the main source of any."""
    importance = defaultdict[str, float](float)
    for harm, columns in columns_by_harm.items():
        total = max(sum(column.values()) for column in columns)
        largest = max(amount for column in columns for amount in column.values())
        harm_matters = harm == DOWNTIME or total >= NOTEWORTHY[harm]

        for column in columns:
            for cause, amount in column.items():
                if amount == largest:
                    weight = 1.0
                elif harm_matters:
                    weight = amount / total
                else:
                    weight = 0.0
                importance[cause] = max(importance[cause], weight)
    return importance


def _select_more(column: _Column, named: Sequence[str]) -> list[str]:
    """Return the faults that need a row too, for the rest to be less than the largest."""
    largest = max(column.values())
    rest = [cause for cause in column if cause not in named]
    rest.sort(key=lambda cause: column[cause])

    more = []
    while sum(column[cause] for cause in rest) >= largest:
        more.append(rest.pop())
    return more


def _list_amounts(column: _Column, named: Sequence[str], others: Sequence[str]) -> list[float]:
    """Return the amount of each named fault, and then the sum of any others."""
    amounts = [column.get(cause, 0.0) for cause in named]
    if others:
        amounts.append(sum(column.get(cause, 0.0) for cause in others))
    return amounts


def _sum_by_cause(year: YearlyTotal | DesignSummary, harm: Metric) -> dict[str, float]:
    """Return the annual amount of a harm by the name of the fault."""
    parts = year.by_origin(harm).items()
    return {cause: harm.scale * part.estimate for cause, part in parts if part.estimate}


def format_shares(amounts: Sequence[float]) -> list[str]:
    """Format amounts as whole percentages of their sum, each rounded by itself."""
    total = sum(amounts)
    return [_format_share(amount / total) if amount else "-" for amount in amounts]


def _format_share(share: float) -> str:
    percent = round(100 * share)
    return f"{percent} %" if percent else "< 1 %"


def list_share_rows(
    year: YearlyTotal | DesignSummary, findings: Iterable[Finding] = ()
) -> list[tuple[str, ...]]:
    """Return the headings and the rows of one estimate's table; nothing if it has no harm."""
    labels, amounts = split_by_source([year], findings=findings)
    if not labels:
        return []

    columns = [["Where it comes from", *labels]]
    for harm, (harm_amounts,) in amounts.items():
        columns.append([harm.name, *format_shares(harm_amounts)])
    return list(zip(*columns, strict=True))


def format_sources(
    year: YearlyTotal | DesignSummary, profile: ProfileSpec | None, findings: Iterable[Finding] = ()
) -> Iterator[Table | str]:
    """Yield the table for a terminal, with a blank line after it."""
    rows = list_share_rows(year, findings)
    if rows:
        yield _build_table(rows, profile)
        yield ""


def format_study_sources(
    summaries: Sequence[DesignSummary], profile: ProfileSpec | None
) -> Iterator[Table | str]:
    """Like `format_sources` for the designs of one profile; several have their downtime only."""
    if len(summaries) == 1:
        yield from format_sources(summaries[0], profile)
        return

    labels, amounts = split_by_source(summaries, [DOWNTIME])
    if not labels:
        return

    format_downtime = formatter_for(DOWNTIME)
    columns = [["Where downtime comes from", *labels]]
    for summary, downtimes_s in zip(summaries, amounts[DOWNTIME], strict=True):
        cells = [format_downtime(time_s) if time_s else "-" for time_s in downtimes_s]
        columns.append([summary.design, *cells])

    rows = list(zip(*columns, strict=True))
    yield _build_table(rows, profile)
    yield ""


def _build_table(rows: Sequence[Sequence[str]], profile: ProfileSpec | None) -> Table:
    """Build the table, with each fault's MTBF unless the profile is unknown."""
    if profile is None:
        return compact_table(*rows)

    header, *fault_rows = rows
    title, *heads = header
    lines = [[title, "how often (MTBF)", *heads]]
    for cause, *cells in fault_rows:
        lines.append([cause, describe_frequency(cause, profile), *cells])
    return compact_table(*lines, text_columns=2)
