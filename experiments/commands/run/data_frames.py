"""The tables of a study as data frames that numpy, scipy and scikit-learn take as they are."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from sengu.experiments.results.tables import Tables
from sengu.experiments.study.analysis.sweep import as_numbers, swept_values
from sengu.sim.clock import YEAR_S

if TYPE_CHECKING:
    import pandas as pd

MONTHS_A_YEAR = 12


def plain_tables(stored: Tables) -> Tables:
    """The same tables with plain numbers, and with what an analysis would have to make itself.

    Numbers are ``int64`` and ``float64``; a count that a failed run lacks makes its column
    ``float64``, with NaN. Behind the stored columns stands one for each value that a sweep has
    varied, and in ``incidents`` the month.
    """
    designs = list(dict.fromkeys(stored.runs["design"]))
    tables = Tables(*(with_varied(plain(table), designs) for table in stored))
    month = tables.incidents["start_s"] // (YEAR_S / MONTHS_A_YEAR) + 1
    return tables._replace(incidents=tables.incidents.assign(month=month.astype("int64")))


def plain(table: pd.DataFrame) -> pd.DataFrame:
    """The table without pandas' own types for numbers, which numpy takes for objects."""
    kinds = {
        name: "int64" if kind == "Int64" and not table[name].isna().any() else "float64"
        for name, kind in table.dtypes.astype(str).items()
        if kind in ("Int64", "Float64")
    }
    return table.astype(kinds)


def with_varied(table: pd.DataFrame, designs: Sequence[str]) -> pd.DataFrame:
    """The table with a column for each varied value, if ``designs`` are the points of a sweep.

    Numbers are numbers, times are seconds, and anything else is text.
    """
    values = {design: swept_values(design) for design in designs}
    names = {tuple(of_point) for of_point in values.values()}
    if len(names) != 1:
        return table
    added = {}
    for name in names.pop():
        if name not in table.columns:
            texts = [values[design][name] for design in designs]
            numbers = dict(zip(designs, as_numbers(texts) or texts, strict=True))
            added[name] = table["design"].map(numbers)
    return table.assign(**added)
