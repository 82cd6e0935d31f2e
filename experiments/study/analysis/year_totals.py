"""The annual harm of each fault in whole years, for the commands that take a `YearlyTotal`."""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from itertools import pairwise
from typing import TYPE_CHECKING, Final

import numpy as np

from sengu.experiments.annual.distribution import HarmDistribution, Measure, downtime_of
from sengu.experiments.annual.estimate import YearlyFault, YearlyTotal, rank_by_harm
from sengu.experiments.annual.harm import (
    DOWN,
    LONG,
    SPLIT,
    Floats,
    count_long_split_brains,
    harm_names,
    to_vector,
)
from sengu.experiments.annual.incident_rows import IncidentRow
from sengu.experiments.annual.lives import Lives
from sengu.experiments.annual.model import random_signs
from sengu.experiments.annual.sources import IncidentSource
from sengu.experiments.annual.summary import HARMS
from sengu.experiments.results.aftermath import IS_LATE, iter_attributed_points
from sengu.experiments.results.metrics import (
    CLASS_DOWN,
    ESCALATED,
    ESTIMATED,
    FAILOVERS_FALSE,
    FAILOVERS_TRUE,
    HARM,
    LONG_SPLIT_BRAIN_S,
    SPLIT_BRAIN_RISK,
)
from sengu.experiments.results.schema import TABLES
from sengu.experiments.results.statistics.clustering import design_effect, widen_for_clustering
from sengu.experiments.results.statistics.quantiles import quantile
from sengu.experiments.results.statistics.shares import share_of_periods
from sengu.experiments.simulation.recording.driven_world import SERVICE_LIFE_YEARS
from sengu.experiments.simulation.recording.rest_state import read_masters
from sengu.experiments.simulation.recording.rows import Row
from sengu.experiments.simulation.world.building import build_world
from sengu.sim.clock import YEAR_S
from sengu.sim.engine import Kernel

if TYPE_CHECKING:
    from sengu.experiments.results.statistics.interval import Interval
    from sengu.experiments.results.summary import DesignSummary
    from sengu.experiments.study.analysis.whole_years import WholeYears
    from sengu.experiments.study.stored_years import StoredYears

_COLUMNS: Final = {
    metric.harm: metric.column for metric in (*HARM, ESCALATED, FAILOVERS_TRUE, FAILOVERS_FALSE)
}
"""The column of ``incidents`` for each harm that has one."""

_STORE_COLUMNS: Final = ("split_brain_s", "writes_lost")


class SimulatedYears(HarmDistribution):
    """Whole years, with the intervals of their summary; each incident is its own row."""

    def __init__(
        self,
        summary: DesignSummary,
        incidents: list[Row],
        harms: Floats,
        origins: list[IncidentSource],
    ) -> None:
        self._summary, self.harms, self._origins = summary, harms, origins
        self._durations_s = [row["duration_s"] for row in incidents]
        self._firsts = [index for index, row in enumerate(incidents) if not row[IS_LATE]]
        self.causes = [row["cause"] for row in incidents]
        times = np.array([row["replication"] + row["start_s"] / YEAR_S for row in incidents])
        self._lives = Lives(summary.runs, times, np.arange(times.size), np.zeros(0))
        self.means = _read_totals(summary.estimate) | _read_stores(summary)
        self.rate_ranges = _read_totals(summary.rate_range) | _read_stores(
            summary, "_with_unknown_rates"
        )
        self.undersampled = frozenset(
            HARMS[metric.column] for metric in ESTIMATED if summary.is_undersampled(metric.number)
        )

    @property
    def lives(self) -> Lives:
        return self._lives

    def list_incident_rows(self) -> Iterator[IncidentRow]:
        """Yield the incidents, each with its late effects.

        A fault's duration is not recorded, and is guessed from its harm.
        """
        for first, end in pairwise([*self._firsts, len(self.harms)]):
            source = self._origins[first]
            harm = self.harms[first:end].sum(axis=0)
            if not harm[:LONG].any():
                continue

            lasts_s = None
            if source.duration is not None:
                usual_s = source.duration.value_at(0.5)
                lasts_s = min(self._durations_s[first], max(usual_s, harm[DOWN], harm[SPLIT]))
            yield IncidentRow(source, 1 / self._summary.runs, harm, lasts_s)

    def exceedance(
        self, amount: float, per_year: int = 1, measure: Measure = downtime_of
    ) -> Interval:
        counts = (self.totals(per_year, measure) > amount).reshape(-1, per_year).sum(axis=1)
        share = replace(share_of_periods(counts, per_year), period="year")
        return widen_for_clustering(share, counts / per_year, SERVICE_LIFE_YEARS, (0.0, 1.0))

    def quantile(self, p: float) -> Interval:
        return quantile(self.totals(), p)

    def risk(self, longer_than_s: float = LONG_SPLIT_BRAIN_S) -> Interval:
        if longer_than_s == self._summary.long_split_brain_s:
            return self._summary.numbers[SPLIT_BRAIN_RISK.number]
        return super().risk(longer_than_s)


def read_total(estimates: WholeYears, sources: list[IncidentSource]) -> YearlyTotal:
    """Return the annual harm in a study of one point, none of whose runs failed."""
    stored = estimates.stored
    (point,), (summary,) = stored.points, estimates.summaries
    runs, incidents, by_store = _read_tables(stored, ("runs", "incidents", "stores"))
    stores, years = tuple(point.design.stores), len(runs)
    vectors = [
        _read_harm(row, runs[row["replication"]], store_harms, stores)
        for row, store_harms in zip(incidents, _spread_stores(incidents, by_store), strict=True)
    ]
    harms = np.array(vectors).reshape(-1, len(harm_names(stores)))
    initial = build_world(point.design, point.profile, Kernel(), traced=False)
    placements = Counter({read_masters(initial): 0})
    placements.update(tuple(run["masters"].split()) for run in runs)
    origins = _find_origins(sources, incidents, years)
    return YearlyTotal(
        rank_by_harm(_summarise(sources, origins, incidents, harms, years, stores)),
        sample_size=years,
        fallback=estimates.fallback,
        placements={masters: count / years for masters, count in placements.items()},
        distribution=SimulatedYears(summary, incidents, harms, origins),
    )


def _read_tables(stored: StoredYears, tables: Sequence[str]) -> list[list[Row]]:
    """Return the rows of some tables of a study of one point."""
    columns = {table: [column.name for column in TABLES[table]] for table in tables}
    ((_, batches),) = iter_attributed_points(stored.directory, columns)
    return [[row for batch in batches[table] for row in batch.to_pylist()] for table in tables]


def _read_totals(read: Callable[[str], Interval | None]) -> dict[str, Interval]:
    """Return the intervals of a summary, by harm."""
    return {
        HARMS[metric.column]: value.scaled(metric.scale)
        for metric in (*ESTIMATED, CLASS_DOWN)
        if (value := read(metric.number))
    }


def _read_stores(summary: DesignSummary, suffix: str = "") -> dict[str, Interval]:
    """Return the intervals of a summary's data stores, by harm."""
    return {
        f"{column}:{name}": value
        for name, store in summary.stores.items()
        for column in _STORE_COLUMNS
        if (value := store.estimate(f"{column}_per_year{suffix}"))
    }


def _spread_stores(incidents: list[Row], by_store: list[Row]) -> list[dict[str, float]]:
    """Return the harms of the stores in each incident.

    A store's harm is known for each year and cause, and is spread over those incidents. Its sum is
    preserved, so stores that are split at the same time have more than the total between them.
    """
    groups = defaultdict[tuple[int, str], list[int]](list)
    for index, row in enumerate(incidents):
        groups[row["replication"], row["cause"]].append(index)
    harms: list[dict[str, float]] = [defaultdict(float) for _ in incidents]
    for part in by_store:
        group = groups[part["replication"], part["cause"]]
        for column in _STORE_COLUMNS:
            total = sum(incidents[index][column] for index in group) or 1.0
            for index in group:
                share = max(0.0, incidents[index][column]) / total
                harms[index][f"{column}:{part['store']}"] += share * part[column]
    return harms


def _read_harm(
    row: Row, run: Row, store_harms: dict[str, float], stores: tuple[str, ...]
) -> Floats:
    """Return the harm vector of an incident. Harms known only for the year are shared pro rata."""
    harms = {name: max(0.0, row[column]) for name, column in _COLUMNS.items()}
    harms["split_unserved_s"] = row["unserved_s"] - row["downtime_s"]
    split_share = row["split_brain_s"] / (run["split_brain_s"] or 1.0)
    harms["split_written_s"] = split_share * run["split_brain_written_s"]
    own, total = (part["failovers_true"] + part["failovers_false"] for part in (row, run))
    harms["needless_failovers"] = own / (total or 1) * run["failovers_needless"]
    episode_s = row["longest_split_s"]
    harms["episode_s"] = row["split_brain_s"] if episode_s is None else episode_s
    vector = to_vector(harms | store_harms, stores)
    vector[LONG] = count_long_split_brains(vector)
    return vector


def _find_origins(
    sources: list[IncidentSource], incidents: list[Row], years: int
) -> list[IncidentSource]:
    """Return the source of each incident."""
    by_origin = {
        (source.cause, target): source for source in sources for target in source.target.split(", ")
    }
    origins = [(row["cause"], row["target"]) for row in incidents]
    for origin, count in Counter(origins).items():
        # Planned work and harm that follows no fault have no source.
        by_origin.setdefault(origin, IncidentSource(*origin, count / years))
    return [by_origin[origin] for origin in origins]


def _summarise(
    sources: list[IncidentSource],
    origins: list[IncidentSource],
    incidents: list[Row],
    harms: Floats,
    years: int,
    stores: tuple[str, ...],
) -> Iterator[YearlyFault]:
    """Yield the annual harm of each source; its errors allow for the correlation of the years."""
    shape = years, harms.shape[1]
    samples = defaultdict(lambda: np.zeros(shape), {source: np.zeros(shape) for source in sources})
    for origin, row, harm in zip(origins, incidents, harms, strict=True):
        samples[origin][row["replication"]] += harm
    totals = sum(samples.values(), np.zeros(shape))
    widening = np.sqrt([design_effect(column, SERVICE_LIFE_YEARS) for column in totals.T])
    signs = random_signs(years, "years") / years
    for source, sample in samples.items():
        mean = sample.mean(axis=0)
        errors = signs @ (sample - mean) * widening
        yield YearlyFault(source, stores, mean, errors, sample.max(axis=0) / years)
