"""Convert a study's tables to data frames that NumPy, SciPy and scikit-learn accept."""

from collections.abc import Mapping, Sequence
from operator import itemgetter

lazy import pandas as pd

from sengu.experiments.estimate.analysis.periods import PERIODS
from sengu.experiments.estimate.analysis.sweep.grid import (
    parse_durations_s,
    parse_numeric_values,
)
from sengu.experiments.estimate.analysis.sweep.metrics import WRITE_OUTAGE
from sengu.experiments.estimate.annual.harm import DOWN, LOST, SPLIT
from sengu.experiments.results.summary import Point
lazy from sengu.experiments.estimate.annual.estimate import YearlyTotal
lazy from sengu.experiments.estimate.failover_outages import FailoverOutages
lazy from sengu.experiments.results.tables import Tables

SweptValues = Mapping[str, Mapping[str, str]]
"""The values of each point of a sweep, by its name; empty for any other study."""

_DRAWN_COLUMNS = {"total_downtime_s": DOWN, "split_brain_s": SPLIT, "writes_lost": LOST}
"""The columns of the drawn years, each with its index in an incident's vector of harms."""


def convert_tables(stored: Tables, values: SweptValues) -> Tables:
    """Return the tables with plain numeric types and derived columns.

    Numbers are ``int64`` or ``float64``; a count column with failed runs becomes ``float64`` with
    NaN. A column is appended for each swept parameter, and ``incidents`` also gets the month.
    """
    converted = [add_swept_columns(convert_to_numpy_types(table), values) for table in stored]
    tables = Tables(*converted)

    month = tables.incidents["start_s"] // PERIODS["month"] + 1
    incidents = tables.incidents.assign(month=month.astype("int64"))
    return tables._replace(incidents=incidents)


def tabulate_drawn_years(totals: Mapping[Point, YearlyTotal]) -> pd.DataFrame:
    """Return the harm in each drawn year of each point; see `sengu.Results.years`."""
    tables = []
    for (design, profile), total in totals.items():
        assert total.distribution is not None
        columns: dict[str, object] = {"design": design, "profile": profile, "method": "drawn"}
        for column, index in _DRAWN_COLUMNS.items():
            select_harm = itemgetter((slice(None), index))  # harms[:, index]
            yearly = total.distribution.totals(per_year=1, measure=select_harm)
            # An overlap corrects the sum of two incidents, and can be negative.
            columns[column] = yearly.clip(0)
        tables.append(pd.DataFrame(columns))
    return pd.concat(tables, ignore_index=True)


def add_failover_columns(table: pd.DataFrame, outages: FailoverOutages) -> pd.DataFrame:
    """Append the host whose death a sweep measured, and the write outage of its swept store."""
    table = table.assign(failover_host=outages.host)
    if not outages.store:
        return table

    medians = {point: outages.of_writes.median(point) for point in outages.write_seconds}
    for suffix, attribute in (("", "estimate"), ("_low", "low"), ("_high", "high")):
        values = {point: getattr(median, attribute) for point, median in medians.items()}
        table[WRITE_OUTAGE.number + suffix] = table["design"].map(values).astype(float)
    return table


def convert_to_numpy_types(table: pd.DataFrame) -> pd.DataFrame:
    """Replace pandas' nullable types, which NumPy treats as objects."""
    numpy_types = {}
    for name, dtype in table.dtypes.astype(str).items():
        if dtype == "Int64" and not table[name].isna().any():
            numpy_types[name] = "int64"
        elif dtype in ("Int64", "Float64"):
            numpy_types[name] = "float64"
    return table.astype(numpy_types)


def add_swept_columns(table: pd.DataFrame, values: SweptValues) -> pd.DataFrame:
    """Add a column for each swept parameter, if the designs are the points of a sweep.

    A duration is in seconds, and is repeated as ``NAME_s``, which all tables of a sweep share.
    Non-numeric values stay text.
    """
    columns: dict[str, Sequence[object]] = {}
    durations: dict[str, Sequence[object]] = {}
    for parameter in next(iter(values.values()), {}):
        texts = [point[parameter] for point in values.values()]
        columns[parameter] = parse_numeric_values(texts) or texts
        if seconds := parse_durations_s(texts):
            durations[f"{parameter}_s"] = seconds

    new_columns = {}
    for name, column in (columns | durations).items():
        if name not in table.columns:
            value_of_design = dict(zip(values, column, strict=True))
            new_columns[name] = table["design"].map(value_of_design)
    return table.assign(**new_columns)
