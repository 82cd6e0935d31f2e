"""Months, weeks and days: what each has lost, and how likely a bad one is.

A run has one row for all its time, so months are made from the incidents. An incident that goes on
into the next month counts for either by the time that it takes there.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING, Any, Final, NamedTuple

import numpy as np
from numpy.typing import NDArray

from sengu.experiments.results.statistics.shares import share_of_periods
from sengu.sim.clock import YEAR_S

if TYPE_CHECKING:
    import pandas as pd

Floats = NDArray[np.float64]

DAY_S: Final = 86_400.0

PERIODS: Final = {
    "year": YEAR_S,
    "quarter": YEAR_S / 4,
    "month": YEAR_S / 12,
    "week": 7 * DAY_S,
    "day": DAY_S,
}
"""How long each is, s. A month is a twelfth of a year."""

HARMS: Final = ("downtime_s", "split_brain_s", "writes_lost", "unserved_s")
"""The columns of incidents that are summed by period."""

CHANCE_COLUMNS: Final = ("design", "profile", "chance", "low", "high", "seen", "periods")

NOT_STORED: Final = (
    "The study was stored by an earlier version: months do not count the time in which users are "
    "not served during a split brain."
)

_NEARLY: Final = 0.03
"""A run of 30 days is a month, and one of 365 days a year."""


def downtime_column(incidents: pd.DataFrame) -> str:
    """``unserved_s`` if every row has it, else ``downtime_s`` (see `NOT_STORED`)."""
    return "downtime_s" if incidents["unserved_s"].isna().any() else "unserved_s"


def periods_in(horizon_s: float, period: str) -> int:
    """How many whole periods a run has; what is left over at its end counts nowhere."""
    return int(horizon_s / PERIODS[period] + _NEARLY)


def by_period(runs: pd.DataFrame, incidents: pd.DataFrame, period: str) -> pd.DataFrame:
    """A row for each period of each finished run, also for those in which nothing happened.

    Columns: design, profile, replication, the period (its number in the run, from 1) and `HARMS`.
    """
    import pandas as pd

    finished = runs[runs["status"] == "ok"]
    found = []
    for (design, profile), of_point in finished.groupby(["design", "profile"], sort=False):
        number = periods_in(float(of_point["horizon_s"].min()), period)
        if not number:
            continue
        length_s = min(PERIODS[period], float(of_point["horizon_s"].min()) / number)
        own = incidents[(incidents["design"] == design) & (incidents["profile"] == profile)]
        replications = of_point["replication"].to_numpy(dtype=np.int64)
        harms = _shared_out(own, replications, number, length_s)
        table = pd.DataFrame(
            {
                "design": design,
                "profile": profile,
                "replication": np.repeat(replications, number),
                period: np.tile(np.arange(1, number + 1), replications.size),
            }
        )
        found.append(table.assign(**{name: values.ravel() for name, values in harms.items()}))
    columns = ["design", "profile", "replication", period, *HARMS]
    return pd.concat(found, ignore_index=True) if found else pd.DataFrame(columns=columns)


def _shared_out(
    incidents: pd.DataFrame, replications: NDArray[np.int64], number: int, length_s: float
) -> dict[str, Floats]:
    """The harm of some runs' incidents in each period; shape (runs, number)."""
    place = {int(run): row for row, run in enumerate(replications)}
    totals = {name: np.zeros((replications.size, number)) for name in HARMS}
    harmful = incidents[(incidents[list(HARMS)].fillna(0) > 0).any(axis=1)]
    starts, ends = (harmful[name].to_numpy(dtype=np.float64) for name in ("start_s", "end_s"))
    rows = harmful["replication"].map(place).to_numpy(dtype=np.float64)
    first, last = (np.floor(times / length_s).astype(np.int64) for times in (starts, ends))
    lasts = np.maximum(ends - starts, 1e-9)
    harms: dict[str, Any] = {
        name: harmful[name].to_numpy(np.float64, na_value=np.nan) for name in HARMS
    }
    for step in range(int((last - first).max(initial=0)) + 1):
        at = first + step
        here = (at <= last) & (at < number) & np.isfinite(rows)
        begin, end = np.maximum(starts, at * length_s), np.minimum(ends, (at + 1) * length_s)
        share = np.where(first == last, 1.0, np.maximum(end - begin, 0.0) / lasts)[here]
        where = rows[here].astype(np.int64), at[here]
        for name, values in harms.items():
            np.add.at(totals[name], where, share * values[here])
    return totals


class Bad(NamedTuple):
    """The number of bad periods in each run, and of all periods."""

    counts: list[int]
    each: int


def bad_periods(
    periods: pd.DataFrame, column: str, more_than: float, period: str
) -> Iterator[tuple[str, str, Bad]]:
    """The periods with more than that of a column of `by_period`; design, profile and how many."""
    for (design, profile), of_point in periods.groupby(["design", "profile"], sort=False):
        is_bad = (of_point[column] > more_than).astype("int64")
        counts = is_bad.groupby(of_point["replication"], sort=False).sum().tolist()
        yield str(design), str(profile), Bad(counts, int(of_point[period].max()))


def chances(periods: pd.DataFrame, column: str, more_than: float, period: str) -> pd.DataFrame:
    """Return the probability that a period exceeds a limit in a column of `by_period`.

    Columns: design, profile, chance, low and high (its 95 % interval), seen (such periods),
    periods.
    """
    import pandas as pd

    rows = []
    for design, profile, bad in bad_periods(periods, column, more_than, period):
        found = share_of_periods(*bad, period=period)
        rows.append((design, profile, found.estimate, found.low, found.high, found.events, found.n))
    return pd.DataFrame(rows, columns=[*CHANCE_COLUMNS])
