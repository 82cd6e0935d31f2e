"""The annual figures of the first screen: a line for each harm, and how much rests on guesses."""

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
    from sengu.experiments.spec.profile import ProfileSpec


def format_year(year: YearlyTotal, profile: Profile) -> Iterator[Table | str]:
    """Yield the table, and a paragraph on the availability and on what the rates leave open."""
    column = read_year(year)._replace(risk_label=label_risk(LONG_SPLIT_BRAIN_S, over=">"))
    rows = [["An average year", f"under {profile.name} (95 % CI)", RATE_RANGE]]
    for metric in (DOWNTIME, *STORE_METRICS):
        if metric not in column.estimates:
            continue
        label = column.get_label(metric)
        rows.append([label, column.estimates[metric], column.ranges.get(metric, "")])
        details = [column.describe_stores(metric)]
        written_s = column.written_s or 0.0
        if metric == SPLIT_BRAIN and column.shows_written and written_s < column.split_s / 2:
            details.append(f"clients write to both masters for {format_seconds(written_s)}")
        if any(details):
            rows.append([f"  {'; '.join(filter(None, details))}"])
    if not any(column.ranges.values()):
        rows = [row[:2] for row in rows]
    yield compact_table(*rows, text_columns=None)
    if remarks := " ".join(_list_remarks(year, profile.spec)):
        yield remarks


def _list_remarks(year: YearlyTotal, profile: ProfileSpec) -> Iterator[str]:
    if year.mean_of("down_s"):
        yield f"{format_percent(year.availability)} available."
    entries: dict[str, ProfileEntry] = {**profile.faults, **profile.planned}
    guesses = {name for name, entry in entries.items() if find_provenance(name, entry).is_guess}
    guessed = year.restrict_to(fault for fault in year.faults if fault.source.cause in guesses)
    shares = []
    for harm, label in HEADLINE.items():
        total = year.mean_of(harm)
        share = min(1.0, guessed.mean_of(harm) / (total or 1.0))
        is_notable = harm == "down_s" or (share >= ANNUAL_SHARE and total >= NOTEWORTHY[harm])
        if is_notable and (percent := round(100 * share)):
            shares.append(f"{percent} % of the {label}")
    if shares:
        yield f"Guessed rates account for {join_words(shares)}."
    yield from describe_mistakes([profile], brief=True)
