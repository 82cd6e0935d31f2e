"""`Scorecard`: the one record that answers "which of these?"."""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from typing import Any, Final

lazy import pandas as pd
lazy from rich.table import Table

from sengu.experiments.display.fields import format_heading
from sengu.experiments.display.rendering import Renderable
from sengu.experiments.scorecard.grid import Grid, GridCell
from sengu.experiments.scorecard.table import format_grid
from sengu.models.base.unlisted import unlisted

_ROW_KEYS: Final = ("metric", "fault", "placement", "kind", "frequency", "part_of")


@unlisted("conclude", "grid", "inputs", "legend", "rate_range", "source")
@dataclass(frozen=True, eq=False, repr=False)
class Scorecard(Renderable):
    """The effect of each design or swept value on one incident and on an average year.

    The terminal, Jupyter, JSON, the figure and the review page show the same rows and headline.

    Attributes:
        legend, source: the two lines of a figure's footnote; the second has the ``inputs``, which
            are the design and the profile, and the main caution.
        rate_range: the downtime under other rates, if ``source`` has another caution.
        headline: the decision and its main reason.
        notes: the totals without a clear difference, and the faults that are still fatal.
        cautions: the reasons not to rely on it, one sentence each, the most important first.
        cause: a sentence on the fault that explains most of the annual difference; may be empty.
    """

    headline: str
    grid: Grid
    legend: Sequence[str]
    source: str
    inputs: str = ""
    cautions: Sequence[str] = ()
    cause: str = ""
    notes: Sequence[str] = ()
    rate_range: str = ""

    @property
    def frame(self) -> pd.DataFrame:
        """A row for each cell.

        Columns: section, row and column (their labels); design; text, remarks and mark ("better",
        "worse" or empty); metric (outage_s, or a column of `sengu.Results.frame`), with its value,
        low and high; for an incident, its fault and placement, and the number of trials; kind
        ("incident", "total", "item" or "text"); frequency; and for an item, the metric that it is
        part_of.
        """
        records = []
        for row in self.json()["rows"]:
            for column, cell in zip(self.grid.columns, row.pop("cells"), strict=True):
                labels = {"section": row["section"], "row": row["label"], "column": column.label}
                names = {key: row[key] for key in _ROW_KEYS}
                own = {
                    "remarks": "; ".join(cell["remarks"]),
                    "fault": cell["fault"] or row["fault"],
                }
                records.append(labels | cell | names | own)
        return pd.DataFrame(records).astype(dict.fromkeys(("value", "low", "high"), float))

    def json(self) -> dict[str, Any]:
        """Return the headline, the columns, the rows and the footnote as plain values."""
        columns = [
            {
                "label": column.label,
                "notes": list(column.notes),
                "reference": column.is_reference,
                "chosen": column.is_chosen,
            }
            for column in self.grid.columns
        ]
        rows = [
            {"section": section.heading, **row._asdict(), "cells": [*map(_to_json, row.cells)]}
            for section in self.grid.sections
            for row in section.rows
        ]
        footnote = [" ".join(self.legend), self.source]
        return {
            "headline": self.headline,
            "columns": columns,
            "rows": rows,
            "notes": list(self.notes),
            "footnote": footnote,
        }

    def parts(self) -> Iterable[Table | str]:
        """Yield the table, the headline, the cautions and the cause."""
        yield format_grid(self.grid)
        yield ""
        yield from self.conclude()

    def conclude(self) -> Iterable[str]:
        """Yield the lines below the table."""
        yield from (f"{note}." for note in self.notes)
        yield format_heading(f"{self.headline}.")
        yield from self.cautions
        yield from filter(None, [self.cause])

    def __repr__(self) -> str:
        return f"<scorecard: {self.headline}>"


def _to_json(cell: GridCell) -> dict[str, Any]:
    keys = ("design", "text", "remarks", "mark", "value", "low", "high", "trials", "fault")
    return {key: getattr(cell, key) for key in keys} | {"remarks": list(cell.remarks)}
