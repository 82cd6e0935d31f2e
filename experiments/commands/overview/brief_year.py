"""The annual tables of ``sengu FILE``. Each interval has the unit of its estimate."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.api.annual_table import (
    format_wide_range,
    formatter_for,
    write_mean,
)
from sengu.experiments.api.fields import format_heading
from sengu.experiments.api.year_table import RATE_RANGE, read_year
from sengu.experiments.decisions.materiality import ANNUAL_SHARE, NOTEWORTHY
from sengu.experiments.fmea.harm_groups import count_total_losses
from sengu.experiments.phrases import join_words
from sengu.experiments.results.estimate_text import EstimateText, write_estimate, write_probability
from sengu.experiments.results.formatting import (
    format_availability,
    format_rate,
    format_seconds,
    short_number,
)
from sengu.experiments.results.metrics import (
    DATA_LOST,
    DOWNTIME,
    HARM,
    LONG_SPLIT_BRAIN_S,
    SPLIT_BRAIN,
    SPLIT_BRAIN_RISK,
    STORE_METRICS,
    WRITES_LOST,
)
from sengu.experiments.results.number_table import compact_table
from sengu.experiments.spec.provenance import ProfileEntry, find_provenance
from sengu.experiments.study.analysis.assumed_rates import describe_mistakes
from sengu.experiments.study.analysis.first_year import list_erased_stores

if TYPE_CHECKING:
    from rich.table import Table

    from sengu.experiments.annual.estimate import YearlyTotal
    from sengu.experiments.api.designs import Profile
    from sengu.experiments.api.year_table import YearColumn
    from sengu.experiments.results.metrics import Metric
    from sengu.experiments.spec.profile import ProfileSpec


RISK_LEGEND: Final = f"Risk: yearly chance of a split brain over {LONG_SPLIT_BRAIN_S:g} s."

_INTERVAL: Final = "95 % CI"

_UNITS: Final = (
    ("days", 86400.0, 1.5),
    ("h", 3600.0, 1.5),
    ("min", 60.0, 1.49),
    ("s", 1.0, 0.095),
)
"""Heuristic: each unit, its seconds, and the least number that is written in it."""


class _Cells(NamedTuple):
    """An estimate, its confidence interval, and its range under uncertain rates."""

    estimate: str = ""
    interval: str = ""
    rate_range: str = ""


def format_year(year: YearlyTotal, profile: Profile, condition: str = "") -> Iterator[Table | str]:
    """Yield the table of an average year, and the lines on availability and assumptions."""
    column = read_year(year)
    rows: list[list[str]] = []
    for metric in (DOWNTIME, *STORE_METRICS):
        if metric == WRITES_LOST and list_erased_stores(year):
            rows += _list_loss_rows(year)
        elif metric in column.estimates:
            rows.append([metric.name, *_write_metric(year, metric)])
            if details := _list_details(column, metric):
                rows.append([f"  {'; '.join(details)}"])

    rows.insert(0, ["", "estimate", _INTERVAL, RATE_RANGE])
    if not any(column.ranges.values()):
        rows = [row[:3] for row in rows]

    heading = f"An average year under {profile.name}"
    yield format_heading(f"{heading}, {condition}" if condition else heading)
    yield compact_table(*rows, text_columns=None)

    legend = []
    if year.mean_of(DOWNTIME):
        legend.append(f"{format_availability(year.availability)} available.")
    if SPLIT_BRAIN_RISK in column.estimates:
        legend.append(RISK_LEGEND)
    for sentences in (legend, list(_list_assumptions(year, profile.spec))):
        if sentences:
            yield " ".join(sentences)


def compare_years(before: YearlyTotal, after: YearlyTotal) -> Table:
    """Return the table of an average year without and with the changes."""
    has_risk = before.risk().estimate or after.risk().estimate
    has_total_loss = list_erased_stores(before) or list_erased_stores(after)

    rows: list[list[str]] = []
    for metric in (DOWNTIME, *STORE_METRICS):
        if metric == WRITES_LOST and has_total_loss:
            rows += _compare_losses(before, after)
        elif metric != SPLIT_BRAIN_RISK or has_risk:
            old = _write_metric(before, metric)
            new = _write_metric(after, metric)
            rows.append([metric.name, old.estimate, new.estimate, new.interval])

    headings = ["An average year", "now", "with changes", _INTERVAL]
    return compact_table(headings, *rows, text_columns=None)


def _list_loss_rows(year: YearlyTotal) -> Iterator[list[str]]:
    """Yield the lost writes by store, since a loss of all data would dwarf the others."""
    erased = list_erased_stores(year)
    yield [WRITES_LOST.name]
    for store in year.stores:
        if store in erased:
            yield [f"  all data of {store}{_describe_total_losses(year, store)}"]
        else:
            yield [f"  {store}", *_write_harm(year, WRITES_LOST.of_store(store))]


def _compare_losses(before: YearlyTotal, after: YearlyTotal) -> Iterator[list[str]]:
    def write(year: YearlyTotal, store: str) -> _Cells:
        if store in list_erased_stores(year):
            return _Cells(f"all data{_describe_total_losses(year, store)}")
        return _write_harm(year, WRITES_LOST.of_store(store))

    has_several = len(before.stores) > 1
    if has_several:
        yield [WRITES_LOST.name]
    for store in before.stores:
        label = f"  {store}" if has_several else WRITES_LOST.name
        new = write(after, store)
        yield [label, write(before, store).estimate, new.estimate, new.interval]


def _describe_total_losses(year: YearlyTotal, store: str) -> str:
    """Return a suffix with the frequency of a store's total losses, and its other lost writes."""
    per_year = count_total_losses(year, store)
    text = f", {format_rate(per_year)}" if per_year else ""

    others = year.mean_of(WRITES_LOST.of_store(store)) - year.mean_of(DATA_LOST.of_store(store))
    if others >= NOTEWORTHY[WRITES_LOST]:
        text += f"; also {short_number(others)} a year"
    return text


def _write_metric(year: YearlyTotal, metric: Metric) -> _Cells:
    if metric != SPLIT_BRAIN_RISK:
        return _write_harm(year, metric)

    risk = year.risk()
    text = write_probability(risk)
    if not risk.estimate:
        return _write_unseen(text)

    return _Cells(*text)


def _write_harm(year: YearlyTotal, harm: Metric) -> _Cells:
    mean = year.interval_of(harm)
    if not mean.estimate:
        return _write_unseen(write_mean(year, harm))
    if mean.needed or year.is_undersampled(harm):
        return _Cells(*write_mean(year, harm))

    unit, size = _choose_unit(harm, mean.estimate)

    def number(value: float) -> str:
        return f"{short_number(value / size)} {unit}" if unit else formatter_for(harm)(value)

    text = write_estimate(mean, number)
    return _Cells(
        estimate=text.estimate,
        interval=text.remark,
        rate_range=format_wide_range(year.rate_range_of(harm), number),
    )


def _write_unseen(text: EstimateText) -> _Cells:
    return _Cells(text.estimate, f"({text.remark})" if text.remark else "")


def _choose_unit(harm: Metric, amount: float) -> tuple[str, float]:
    """Return the unit for an amount of a harm, and its size; a count has no unit."""
    if not harm.unit_s:
        return "", 1.0
    for unit, size_s, least in _UNITS:
        if amount >= least * size_s:
            return unit, size_s
    return "ms", 0.001


def _list_details(column: YearColumn, metric: Metric) -> list[str]:
    """Return the phrases below a metric's row, such as the part of each data store."""
    details = []
    if by_store := column.describe_stores(metric):
        details.append(by_store)

    if metric == SPLIT_BRAIN and column.shows_written:
        written_s = column.written_s or 0.0
        if not written_s:
            details.append("clients never write to both masters")
        elif written_s < column.split_s / 2:
            details.append(f"clients write to both masters for only {format_seconds(written_s)}")
    return details


def _list_assumptions(year: YearlyTotal, profile: ProfileSpec) -> Iterator[str]:
    if shares := _list_guessed_shares(year, profile):
        yield f"Guessed rates cause {join_words(shares)}."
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
    for harm in HARM:
        total = year.mean_of(harm)
        share = min(1.0, guessed_part.mean_of(harm) / (total or 1.0))
        percent = round(100 * share)
        is_notable = harm == DOWNTIME or (share >= ANNUAL_SHARE and total >= NOTEWORTHY[harm])
        if is_notable and percent != 0:
            phrases.append(f"{percent} % of the {harm.name}")
    return phrases
