"""Downtime, split brain and lost writes by month, week or day, and the probability of a bad period.

A run has only totals, so periods are built from its incidents. An incident that spans two periods
is divided in proportion to its time in each.
"""

from collections.abc import Callable, Iterator
from typing import Any, Final, NamedTuple

import numpy as np
from numpy.typing import NDArray
lazy import pandas as pd

from sengu.experiments.results.metrics import CLASS_DOWN, DOWNTIME, SPLIT_BRAIN, WRITES_LOST
from sengu.experiments.results.statistics.interval import Interval
from sengu.experiments.results.statistics.shares import share_of_periods
from sengu.sim.clock import YEAR_S
lazy from sengu.experiments.estimate.annual.harm import Floats
lazy from sengu.experiments.results.summary import Point

DAY_S: Final = 86_400.0

PERIODS: Final = {
    "year": YEAR_S,
    "quarter": YEAR_S / 4,
    "month": YEAR_S / 12,
    "week": 7 * DAY_S,
    "day": DAY_S,
}
"""The length of each period in seconds. A month is a twelfth of a year."""

HARMS: Final = (CLASS_DOWN.column, SPLIT_BRAIN.column, WRITES_LOST.column, DOWNTIME.column)
"""The columns of incidents that are summed by period."""

CHANCE_COLUMNS: Final = ("design", "profile", "chance", "low", "high", "seen", "periods")

_PERIOD_TOLERANCE: Final = 0.03
"""The tolerance that lets a 30-day run count as a month, and a 365-day run as a year."""


def downtime_column(incidents: pd.DataFrame) -> str:
    """Return the column of the total downtime, or its substitute if values are missing."""
    if incidents[DOWNTIME.column].isna().any():
        return CLASS_DOWN.column
    return DOWNTIME.column


def count_periods(horizon_s: float, period: str) -> int:
    """Return the number of complete periods in a run."""
    return int(horizon_s / PERIODS[period] + _PERIOD_TOLERANCE)


def split_by_period(runs: pd.DataFrame, incidents: pd.DataFrame, period: str) -> pd.DataFrame:
    """Return a row for each period of each successful run, including uneventful ones.

    Columns: design, profile, replication, the period (its number in the run, from 1) and `HARMS`.
    """
    finished = runs[runs["status"] == "ok"]
    tables = []
    for (design, profile), point_runs in finished.groupby(["design", "profile"], sort=False):
        horizon_s = float(point_runs["horizon_s"].min())
        period_count = count_periods(horizon_s, period)
        if not period_count:
            continue

        # The periods shrink to fit a run that is short by no more than the tolerance.
        length_s = min(PERIODS[period], horizon_s / period_count)
        is_of_point = (incidents["design"] == design) & (incidents["profile"] == profile)
        replications = point_runs["replication"].to_numpy(dtype=np.int64)
        harms = _split_across_periods(incidents[is_of_point], replications, period_count, length_s)

        table = pd.DataFrame(
            {
                "design": design,
                "profile": profile,
                "replication": np.repeat(replications, period_count),
                period: np.tile(np.arange(1, period_count + 1), replications.size),
            }
        )
        tables.append(table.assign(**{name: values.ravel() for name, values in harms.items()}))

    if not tables:
        return pd.DataFrame(columns=["design", "profile", "replication", period, *HARMS])
    return pd.concat(tables, ignore_index=True)


def _split_across_periods(
    incidents: pd.DataFrame, replications: NDArray[np.int64], period_count: int, length_s: float
) -> dict[str, Floats]:
    """Distribute the incidents' harm over the periods; shape (runs, period_count)."""
    harmful = incidents[(incidents[list(HARMS)].fillna(0) > 0).any(axis=1)]
    harms: dict[str, Any] = {
        name: harmful[name].to_numpy(np.float64, na_value=np.nan) for name in HARMS
    }

    # Each array has an entry for each harmful incident. Its row is NaN if its run did not finish.
    row_by_run = {int(run): row for row, run in enumerate(replications)}
    rows = harmful["replication"].map(row_by_run).to_numpy(dtype=np.float64)
    starts_s = harmful["start_s"].to_numpy(dtype=np.float64)
    ends_s = harmful["end_s"].to_numpy(dtype=np.float64)
    durations_s = np.maximum(ends_s - starts_s, 1e-9)
    first_period = np.floor(starts_s / length_s).astype(np.int64)
    last_period = np.floor(ends_s / length_s).astype(np.int64)

    # Add every incident's harm in its first period, then in its second period, and so on.
    totals = {name: np.zeros((replications.size, period_count)) for name in HARMS}
    most_periods = int((last_period - first_period).max(initial=0)) + 1
    for offset in range(most_periods):
        period = first_period + offset
        is_active = (period <= last_period) & (period < period_count) & np.isfinite(rows)

        overlap_start_s = np.maximum(starts_s, period * length_s)
        overlap_end_s = np.minimum(ends_s, (period + 1) * length_s)
        overlap_s = np.maximum(overlap_end_s - overlap_start_s, 0.0)
        shares = np.where(first_period == last_period, 1.0, overlap_s / durations_s)

        cells = rows[is_active].astype(np.int64), period[is_active]
        for name, values in harms.items():
            np.add.at(totals[name], cells, shares[is_active] * values[is_active])
    return totals


class BadPeriodCounts(NamedTuple):
    """The number of bad periods in each run, and the number of periods per run."""

    counts: list[int]
    periods_per_run: int


def count_bad_periods(
    periods: pd.DataFrame, column: str, more_than: float, period: str
) -> Iterator[tuple[Point, BadPeriodCounts]]:
    """Yield each point with the counts of periods in which a column exceeds a limit."""
    for (design, profile), point_periods in periods.groupby(["design", "profile"], sort=False):
        is_bad = (point_periods[column] > more_than).astype("int64")
        counts = is_bad.groupby(point_periods["replication"], sort=False).sum().tolist()
        periods_per_run = int(point_periods[period].max())
        yield (str(design), str(profile)), BadPeriodCounts(counts, periods_per_run)


def exceedance_probabilities(
    periods: pd.DataFrame,
    column: str,
    more_than: float,
    period: str,
    widen: Callable[[Point, Interval], Interval] = lambda point, share: share,
) -> pd.DataFrame:
    """Return the probability that a period's value in ``column`` exceeds ``more_than``.

    ``periods`` is the result of `split_by_period`. ``widen`` allows for what they may lack.

    Columns: design, profile, chance, low and high (its 95 % CI), seen (periods over the limit) and
    periods (all of them).
    """
    rows = []
    for (design, profile), bad in count_bad_periods(periods, column, more_than, period):
        share = share_of_periods(bad.counts, bad.periods_per_run, period=period)
        share = widen((design, profile), share)
        rows.append((design, profile, share.estimate, share.low, share.high, share.events, share.n))
    return pd.DataFrame(rows, columns=[*CHANCE_COLUMNS])
