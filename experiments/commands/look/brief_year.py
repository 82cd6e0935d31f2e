"""The annual table of ``sengu FILE``, and how much of its figures comes from guessed rates."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING

from sengu.experiments.api.annual_table import HEADLINE
from sengu.experiments.api.year_table import RATE_RANGE, label_risk, read_year
from sengu.experiments.results.formatting import format_percent, format_seconds
from sengu.experiments.results.metrics import (
    DOWNTIME,
    LONG_SPLIT_BRAIN_S,
    SPLIT_BRAIN,
    STORE_METRICS,
)
from sengu.experiments.results.number_table import compact_table
from sengu.experiments.spec.phrases import join_words
from sengu.experiments.spec.provenance import ProfileEntry, find_provenance
from sengu.experiments.study.analysis.assumed_rates import describe_mistakes
from sengu.experiments.study.analysis.materiality import ANNUAL_SHARE, NOTEWORTHY

if TYPE_CHECKING:
    from rich.table import Table

    from sengu.experiments.annual.estimate import YearlyTotal
    from sengu.experiments.api.designs import Profile
    from sengu.experiments.api.year_table import YearColumn
    from sengu.experiments.results.metrics import Metric
    from sengu.experiments.spec.profile import ProfileSpec


def format_year(year: YearlyTotal, profile: Profile) -> Iterator[Table | str]:
    """Yield the table of an average year, and a paragraph on availability and assumptions."""
    risk_label = label_risk(LONG_SPLIT_BRAIN_S, over=">")
    column = read_year(year)._replace(risk_label=risk_label)

    rows = [["An average year", f"under {profile.name} (95 % CI)", RATE_RANGE]]
    for metric in (DOWNTIME, *STORE_METRICS):
        if metric not in column.estimates:
            continue
        label = column.get_label(metric)
        rows.append([label, column.estimates[metric], column.ranges.get(metric, "")])
        if details := _list_details(column, metric):
            rows.append([f"  {'; '.join(details)}"])

    has_rate_ranges = any(column.ranges.values())
    if not has_rate_ranges:
        rows = [row[:2] for row in rows]
    yield compact_table(*rows, text_columns=None)

    if remarks := " ".join(_list_remarks(year, profile.spec)):
        yield remarks


def _list_details(column: YearColumn, metric: Metric) -> list[str]:
    """Return the phrases below a metric's row, such as the part of each data store."""
    details = []
    if by_store := column.describe_stores(metric):
        details.append(by_store)

    if metric == SPLIT_BRAIN and column.shows_written:
        written_s = column.written_s or 0.0
        if written_s < column.split_s / 2:
            details.append(f"clients write to both masters for {format_seconds(written_s)}")
    return details


def _list_remarks(year: YearlyTotal, profile: ProfileSpec) -> Iterator[str]:
    if year.mean_of(DOWNTIME.harm):
        yield f"{format_percent(year.availability)} available."
    if shares := _list_guessed_shares(year, profile):
        yield f"Guessed rates account for {join_words(shares)}."
    yield from describe_mistakes([profile], brief=True)


def _list_guessed_shares(year: YearlyTotal, profile: ProfileSpec) -> list[str]:
    """Return the share of each harm that is due to faults with guessed rates, as phrases."""
    entries: dict[str, ProfileEntry] = {**profile.faults, **profile.planned}
    guessed_causes = {
        name for name, entry in entries.items() if find_provenance(name, entry).is_guess
    }
    guessed_faults = [fault for fault in year.faults if fault.source.cause in guessed_causes]
    guessed_part = year.restrict_to(guessed_faults)

    phrases = []
    for harm, label in HEADLINE.items():
        total = year.mean_of(harm)
        share = min(1.0, guessed_part.mean_of(harm) / (total or 1.0))
        percent = round(100 * share)
        is_notable = harm == DOWNTIME.harm or (share >= ANNUAL_SHARE and total >= NOTEWORTHY[harm])
        if is_notable and percent != 0:
            phrases.append(f"{percent} % of the {label}")
    return phrases
