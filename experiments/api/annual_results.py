"""The members that all annual results share: the headline estimates, and a row for each design."""

from abc import abstractmethod
from collections.abc import Iterable, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from typing import Any, Final

lazy import pandas as pd

from sengu.experiments.api.answer import Answer
from sengu.experiments.api.arguments import ArgumentError, ArgumentTypeError
from sengu.experiments.api.designs import format_yaml_value
from sengu.experiments.estimate.analysis.sweep.grid import (
    list_swept_columns,
)
from sengu.experiments.estimate.analysis.sweep.metrics import (
    FAILOVER_OUTAGE,
    LOAD_METRICS,
    SWEPT,
)
from sengu.experiments.results.metrics import (
    AVAILABILITY,
    DETECTION_TIME,
    DOWNTIME,
    FAILOVERS_NEEDLESS,
    PAGES,
    REPORTED_COUNTERS,
    SPLIT_BRAIN,
    SPLIT_BRAIN_RISK,
    WORST_YEAR,
    WRITES_LOST,
    Metric,
)
from sengu.experiments.results.named_values import NamedValues
from sengu.experiments.results.statistics.interval import PROBABILITY, Interval
from sengu.experiments.results.summary import DesignSummary

_HEADLINE_COLUMNS: Final = (DOWNTIME.number, SPLIT_BRAIN_RISK.number, WRITES_LOST.number)

_OTHER_COLUMNS: Final = (
    AVAILABILITY,
    SPLIT_BRAIN.number,
    "downtime_min_p50",
    *(metric.number for metric in (WORST_YEAR, FAILOVERS_NEEDLESS, PAGES)),
)

_OPTIONAL: Final = (DETECTION_TIME, FAILOVER_OUTAGE, *REPORTED_COUNTERS, *LOAD_METRICS)
"""The metrics that have a column only if they were measured."""


class Estimates(NamedValues[Any, Interval]):
    """An `Interval` for each design; under several profiles, for each ``(design, profile)``.

    After a sweep, the swept value is a key too: ``[3]``, or ``[3, "5s"]`` for two settings.
    ``estimate``, ``low`` and ``high`` are pandas series, indexed by name.
    """

    _names_by_values: Mapping[tuple[str, ...], Any] = frozendict()

    def __missing__(self, key: Any) -> Interval:
        values = key if isinstance(key, tuple) else (key,)
        with suppress(KeyError, ArgumentError):
            name = self._names_by_values[tuple(map(format_yaml_value, values))]
            if name in self:
                return self[name]
        return super().__missing__(key)

    @property
    def unit(self) -> str:
        """The unit of the estimates."""
        return next((value.unit for value in self.values()), "")

    @property
    def estimate(self) -> pd.Series:
        """The point estimates."""
        return self._collect("estimate")

    @property
    def low(self) -> pd.Series:
        """The lower bounds of the 95 % confidence intervals."""
        return self._collect("low")

    @property
    def high(self) -> pd.Series:
        """The upper bounds of the 95 % confidence intervals."""
        return self._collect("high")

    def _collect(self, attribute: str) -> pd.Series:
        values = {key: getattr(value, attribute) for key, value in self.items()}
        return pd.Series(values, dtype=float, name=self.unit)

    def __float__(self) -> float:
        raise ArgumentTypeError(
            f"there are several estimates; select one of {', '.join(map(repr, self))}"
        )

    def __repr__(self) -> str:
        return "\n".join(f"{key}: {value}" for key, value in self.items())


class AnnualResults(Answer):
    """A result with annual figures; they are the ones that it prints.

    Each figure is an `Interval` for a single design, and `Estimates` for several.
    """

    @abstractmethod
    def _list_points(self) -> Sequence[DesignSummary]:
        """Return the estimates of each design and profile."""

    @property
    def downtime(self) -> Interval | Estimates:
        """The mean time in which users are not served, in minutes a year."""
        return self._select(DOWNTIME.number, "min/year")

    @property
    def availability(self) -> Interval | Estimates:
        """The share of the time in which users are served, from 0 to 1."""
        return self._select(AVAILABILITY, PROBABILITY)

    @property
    def split_brain_risk(self) -> Interval | Estimates:
        """The probability that a year has a split brain longer than ``long_split_brain``."""
        return self._select(SPLIT_BRAIN_RISK.number, PROBABILITY)

    @property
    def writes_lost(self) -> Interval | Estimates:
        """The mean number of acknowledged writes that are lost in a year."""
        return self._select(WRITES_LOST.number, "writes/year")

    @property
    def by_store(self) -> pd.DataFrame:
        """A row for each data store of each design and profile.

        Columns: design, profile, swept settings and store; then, as in `sengu.Results.frame`,
        split_brain_risk, writes_lost_per_year and split_brain_s_per_year, with their intervals.
        Lost writes add up to the design's total; split brains can overlap, so they need not. Whole
        years have no columns for the risk, and no rows without the table ``stores``.
        """
        names: dict[str, list[str]] = {"design": [], "profile": []}
        values = []
        stores = []
        rows = []
        for point in self._list_points():
            for store, harm in point.stores.items():
                names["design"].append(point.design)
                names["profile"].append(point.profile)
                values.append(point.swept_values)
                stores.append(store)
                rows.append(_build_store_row(harm.numbers))
        labels = pd.DataFrame(names | list_swept_columns(values) | {"store": stores})
        columns = None if rows else list(_build_store_row({}))
        return labels.join(pd.DataFrame(rows, columns=columns, dtype=float))

    def _select(self, name: str, unit: str) -> Interval | Estimates:
        points = self._list_points()
        has_profiles = len({point.profile for point in points}) > 1
        estimates = Estimates(
            (
                (point.design, point.profile) if has_profiles else point.design,
                replace(value, unit=unit),
            )
            for point in points
            if (value := point.numbers.get(name))
        )
        estimates._names_by_values = {
            tuple(point.swept_values.values()): point.design for point in points
        }
        return next(iter(estimates.values())) if len(points) == len(estimates) == 1 else estimates

    def _tabulate(
        self, requested: Sequence[Metric] = (), required: Sequence[Metric] = ()
    ) -> pd.DataFrame:
        """Return a row for each design and profile; `sengu.Results.frame` describes it."""
        points = self._list_points()
        names = {key: [getattr(point, key) for point in points] for key in ("design", "profile")}
        rows = [_build_row(point.numbers, [*SWEPT, *requested], required) for point in points]
        numbers = pd.DataFrame(rows, dtype=float)
        values = [point.swept_values for point in points]
        marks = _mark_undersampled(points, numbers.columns)
        return pd.DataFrame(names | list_swept_columns(values)).join(numbers).assign(**marks)


def _mark_undersampled(
    points: Sequence[DesignSummary], columns: Iterable[str]
) -> dict[str, list[bool]]:
    """Return a column of flags for each mean that is undersampled at some point."""
    flags = {name: [point.is_undersampled(name) for point in points] for name in columns}
    return {f"{name}_undersampled": column for name, column in flags.items() if any(column)}


def _build_row(
    numbers: Mapping[str, Interval], metrics: Sequence[Metric] = (), required: Sequence[Metric] = ()
) -> dict[str, float | None]:
    """Return the standard columns, those of the metrics that they lack, and the other bounds.

    An optional metric that is ``required`` has its columns even without an estimate.
    """

    def read(name: str, attribute: str = "estimate") -> float | None:
        return getattr(numbers.get(name), attribute, None)

    def read_bounds(column: str, name: str) -> dict[str, float | None]:
        return {f"{column}_{end}": read(name, end) for end in ("low", "high")}

    def read_rate_range(name: str) -> dict[str, float | None]:
        ranged = f"{name}_with_unknown_rates"
        return read_bounds(f"{name}_rates", ranged) if ranged in numbers else {}

    measured = [each.number for each in _OPTIONAL if each.number in numbers or each in required]
    others = [*_OTHER_COLUMNS, *measured]
    requested = [each.number for each in metrics if each.number in numbers]

    row: dict[str, float | None] = {}
    for name in _HEADLINE_COLUMNS:
        row |= {name: read(name)} | read_bounds(name, name)
    row |= {name: read(name) for name in others}
    for name in _HEADLINE_COLUMNS:
        row |= read_rate_range(name)
    row |= {name: read(name) for name in requested}
    for name in (*others, *requested):
        row |= read_bounds(name, name) | read_rate_range(name)
    return row


def _build_store_row(numbers: Mapping[str, Interval]) -> dict[str, float | None]:
    """Return the columns of `_build_row` that a data store has."""
    prefixes = ["writes_lost_per_year", "split_brain_s_per_year"]
    if SPLIT_BRAIN_RISK.number in numbers:
        prefixes.append("split_brain_risk")
    row = _build_row(numbers)
    return {column: value for column, value in row.items() if column.startswith(tuple(prefixes))}
