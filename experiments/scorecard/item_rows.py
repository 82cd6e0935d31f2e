"""The rows below an annual total: the faults behind its difference, and the rest."""

from collections.abc import Iterator, Sequence
from typing import Final

from sengu.experiments.estimate.analysis.sweep.changes import SweptPoints
from sengu.experiments.estimate.conclusion.items import (
    AnnualItem,
    find_main_rest,
    itemise,
    read_total,
)
from sengu.experiments.estimate.conclusion.record import Choice, ComparedOption
from sengu.experiments.phrases import capitalise_first
from sengu.experiments.results.amounts import AmountFormat
from sengu.experiments.results.formatting import format_rate, format_seconds
from sengu.experiments.results.metrics import DOWNTIME, SPLIT_BRAIN_RISK, Metric
from sengu.experiments.scorecard.fault_names import name_item
from sengu.experiments.scorecard.grid import DASH, GridCell, GridRow

_MAX_ITEMS: Final = {DOWNTIME: 3, SPLIT_BRAIN_RISK: 2}
"""Heuristic: the faults that are named below each total."""


def choose_items(
    points: SweptPoints, choice: Choice, metrics: Sequence[Metric], room: int
) -> dict[Metric, list[AnnualItem]]:
    """Return the items of some totals, which with their remainders take at most ``room`` rows."""
    items = {
        metric: itemise(points, choice.options, choice.reference, metric)[:limit]
        for metric, limit in _MAX_ITEMS.items()
        if metric in metrics and room > 1
    }
    while sum(len(each) + 1 for each in items.values() if each) > max(room, 0):
        max(reversed(items.values()), key=len).pop()
    return items


def build_item_rows(
    points: SweptPoints, choice: Choice, items: Sequence[AnnualItem], amounts: AmountFormat
) -> Iterator[GridRow]:
    """Yield a row for each item of a total, and one for the rest of it."""
    options = choice.options

    def build_row(label: str, values: Sequence[float | None], frequency: str = "") -> GridRow:
        cells = [_build_cell(*each, amounts) for each in zip(options, values, strict=True)]
        part_of = amounts.metric.number
        return GridRow(capitalise_first(label), cells, "item", frequency=frequency, part_of=part_of)

    shown = []
    for item in items:
        owners = [o.summary for o, amount in zip(options, item.amounts, strict=True) if amount]
        inputs = filter(None, map(points.find_inputs, owners))
        widest = max(inputs, key=lambda each: len(each.design.sites), default=None)
        label = name_item(item.cause, item.target, widest, item.per_year)
        row = build_row(label, item.amounts, format_rate(item.per_year) if item.per_year else "")
        if _is_visible(item.amounts, amounts):
            shown.append(item)
            yield row

    rests: list[float | None] = []
    for column, option in enumerate(options):
        total = read_total(option, amounts.metric)
        named = sum(item.amounts[column] or 0.0 for item in shown)
        rests.append(None if total is None else max(0.0, total - named))
    if shown and _is_visible(rests, amounts):
        note = _name_main_rest(points, options, shown, rests, amounts.metric)
        yield build_row("All other faults", rests)._replace(note=note)


def _is_visible(values: Sequence[float | None], amounts: AmountFormat) -> bool:
    """Return whether any cell of an item would show more than zero."""
    digits = 0 if amounts.unit == "s" else 1
    return any(round(value * amounts.factor, digits) for value in values if value)


def _name_main_rest(
    points: SweptPoints,
    options: Sequence[ComparedOption],
    items: Sequence[AnnualItem],
    rests: Sequence[float | None],
    metric: Metric,
) -> str:
    """Name the fault that makes most of the rest, in the columns whose largest item that is."""
    largest = [
        column
        for column, rest in enumerate(rests)
        if rest and all(rest > (item.amounts[column] or 0.0) for item in items)
    ]
    faults = {find_main_rest(points, options[column], metric, items) for column in largest}
    if len(faults) != 1 or (fault := faults.pop()) is None:
        return ""
    return f"mostly: {name_item(*fault, points.find_inputs(options[largest[0]].summary))}"


def _build_cell(option: ComparedOption, value: float | None, amounts: AmountFormat) -> GridCell:
    """Write a time as every other table does, and a risk to at most one decimal."""
    if value is None:
        return GridCell(option.name, DASH)

    if unit_s := amounts.metric.unit_s:
        seconds = unit_s * value if round(unit_s * value, 1) else 0.0
        return GridCell(option.name, format_seconds(seconds), value=value)

    number = value * amounts.factor
    is_whole = round(number, 1) >= 10 or not round(number, 1)
    return GridCell(option.name, f"{number:,.{0 if is_whole else 1}f} {amounts.unit}", value=value)
