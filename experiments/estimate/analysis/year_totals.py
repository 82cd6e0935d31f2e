"""The annual harm of each fault in whole years, for the commands that take a `YearlyTotal`."""

from collections import Counter, defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import replace
from itertools import pairwise
from typing import Final

import numpy as np

from sengu.experiments.estimate.annual.distribution import HarmDistribution, Measure, downtime_of
from sengu.experiments.estimate.annual.estimate import YearlyFault, YearlyTotal, rank_by_harm
from sengu.experiments.estimate.annual.harm import (
    DOWN,
    LONG,
    LOST,
    SPLIT,
    Floats,
    count_long_split_brains,
    harm_names,
    to_vector,
)
from sengu.experiments.estimate.annual.incident_rows import IncidentRow
from sengu.experiments.estimate.annual.lives import Lives
from sengu.experiments.estimate.annual.model import random_signs
from sengu.experiments.estimate.annual.sources import IncidentSource
from sengu.experiments.results.aftermath import IS_LATE, iter_attributed_points
from sengu.experiments.results.metrics import (
    BOTH_WRITTEN,
    CLASS_DOWN,
    DOWNTIME,
    ESCALATED,
    ESTIMATED,
    FAILOVERS_FALSE,
    FAILOVERS_NEEDLESS,
    FAILOVERS_TRUE,
    HARM,
    LONG_SPLIT_BRAIN_S,
    SPLIT_BRAIN,
    SPLIT_BRAIN_DOWNTIME,
    SPLIT_BRAIN_RISK,
    WRITES_LOST,
)
from sengu.experiments.results.schema import TABLES
from sengu.experiments.results.statistics.clustering import design_effect, widen_for_clustering
from sengu.experiments.results.statistics.interval import Interval
from sengu.experiments.results.statistics.quantiles import quantile
from sengu.experiments.results.statistics.shares import share_of_periods
from sengu.experiments.simulation.recording.driven_world import SERVICE_LIFE_YEARS
from sengu.experiments.simulation.recording.rest_state import read_masters
from sengu.experiments.simulation.recording.rows import Row
from sengu.experiments.simulation.world.building import build_world
from sengu.sim.clock import YEAR_S
from sengu.sim.engine import Kernel
lazy from sengu.experiments.estimate.analysis.whole_years import WholeYears
lazy from sengu.experiments.results.summary import DesignSummary
lazy from sengu.experiments.study.stored_years import StoredYears

_COLUMNS: Final = {
    metric.harm: metric.column for metric in (*HARM, ESCALATED, FAILOVERS_TRUE, FAILOVERS_FALSE)
}
"""The column of ``incidents`` for each harm that has one."""

_STORE_COLUMNS: Final = (SPLIT_BRAIN.column, WRITES_LOST.column)


class SimulatedYears(HarmDistribution):
    """The distribution of harm in whole years, with the intervals of their summary.

    ``incidents``, ``harms`` and ``origins`` have an entry for each row of the incidents table: the
    row itself, its harm vector and the source of its fault.
    """

    def __init__(
        self,
        summary: DesignSummary,
        incidents: list[Row],
        harms: Floats,
        origins: list[IncidentSource],
    ) -> None:
        self.summary = summary
        self._origins = origins
        self.harms = harms
        self.causes = [row["cause"] for row in incidents]
        self._durations_s = [row["duration_s"] for row in incidents]
        # The index of each incident's first row; the rows of its late effects follow that.
        self._firsts = [index for index, row in enumerate(incidents) if not row[IS_LATE]]

        times = np.array([row["replication"] + row["start_s"] / YEAR_S for row in incidents])
        self._lives = Lives(
            years=summary.runs, times=times, rows=np.arange(times.size), shares=np.zeros(0)
        )

        self.means = _read_intervals(summary)
        self.rate_ranges = _read_intervals(summary, "_with_unknown_rates")
        self.unseen_overlaps = {
            metric.harm: metric.scale * summary.overlap_harm(metric).unseen for metric in HARM
        }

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
            if not harm[[DOWN, SPLIT, LOST]].any():
                continue

            lasts_s = None
            if source.duration is not None:
                usual_s = source.duration.value_at(0.5)
                lasts_s = min(self._durations_s[first], max(usual_s, harm[DOWN], harm[SPLIT]))
            yield IncidentRow(source, per_year=1 / self.summary.runs, harm=harm, lasts_s=lasts_s)

    def exceedance(
        self, amount: float, per_year: int = 1, measure: Measure = downtime_of
    ) -> Interval:
        is_exceeded = self.totals(per_year, measure) > amount
        counts = is_exceeded.reshape(-1, per_year).sum(axis=1)  # The periods in each year.
        share = replace(share_of_periods(counts, per_year), period="year")
        return widen_for_clustering(share, counts / per_year, SERVICE_LIFE_YEARS, (0.0, 1.0))

    def quantile(self, p: float) -> Interval:
        return quantile(self.totals(), p)

    def risk(self, longer_than_s: float = LONG_SPLIT_BRAIN_S) -> Interval:
        if longer_than_s == self.summary.long_split_brain_s:
            return self.summary.numbers[SPLIT_BRAIN_RISK.number]
        return super().risk(longer_than_s)


def read_total(estimates: WholeYears, sources: list[IncidentSource]) -> YearlyTotal:
    """Return the annual harm in a study of one point, none of whose runs failed."""
    stored = estimates.stored
    (point,) = stored.points
    (summary,) = estimates.summaries
    runs, incidents, store_rows = _read_tables(stored, ("runs", "incidents", "stores"))
    stores = tuple(point.design.stores)
    years = len(runs)

    vectors = []
    for incident, store_harms in zip(incidents, _spread_stores(incidents, store_rows), strict=True):
        run = runs[incident["replication"]]
        vectors.append(_read_harm(incident, run, store_harms, stores))
    harms = np.array(vectors).reshape(-1, len(harm_names(stores)))

    # Count the years by where their masters are. The initial placement comes first, even with none.
    initial = build_world(point.design, point.profile, Kernel(), traced=False)
    placements = Counter({read_masters(initial): 0})
    placements.update(tuple(run["masters"].split()) for run in runs)

    origins = _find_origins(sources, incidents, years)
    faults = _summarise(sources, origins, incidents, harms, years, stores)
    return YearlyTotal(
        rank_by_harm(faults),
        sample_size=years,
        fallback=estimates.fallback,
        placements={masters: count / years for masters, count in placements.items()},
        distribution=SimulatedYears(summary, incidents, harms, origins),
    )


def _read_tables(stored: StoredYears, tables: Sequence[str]) -> list[list[Row]]:
    """Return the rows of some tables of a study of one point."""
    columns = {table: [column.name for column in TABLES[table]] for table in tables}
    ((_, batches),) = iter_attributed_points(stored.directory, columns)

    rows_by_table = []
    for table in tables:
        rows_by_table.append([*batch.to_pylist() for batch in batches[table]])
    return rows_by_table


def _read_intervals(summary: DesignSummary, suffix: str = "") -> dict[str, Interval]:
    """Return the intervals of a summary and of its data stores, by harm."""
    intervals = {}
    for metric in (*ESTIMATED, CLASS_DOWN):
        name = metric.number + suffix
        if total := summary.estimate(name):
            intervals[metric.harm] = total.scaled(metric.scale)
        for store, harm in summary.stores.items():
            if part := harm.estimate(name):
                intervals[metric.of_store(store).harm] = part
    return intervals


def _spread_stores(incidents: list[Row], store_rows: list[Row]) -> list[dict[str, float]]:
    """Return the harms of the stores in each incident.

    A store's harm is known for each year and cause, and is spread over those incidents. Its sum is
    preserved, so stores that are split at the same time have more than the total between them.
    """
    groups = defaultdict[tuple[int, str], list[int]](list)
    for index, row in enumerate(incidents):
        groups[row["replication"], row["cause"]].append(index)

    harms: list[dict[str, float]] = [defaultdict(float) for _ in incidents]
    for store_row in store_rows:
        group = groups[store_row["replication"], store_row["cause"]]
        for column in _STORE_COLUMNS:
            total = sum(incidents[index][column] for index in group) or 1.0
            for index in group:
                share = max(0.0, incidents[index][column]) / total
                harms[index][f"{column}:{store_row['store']}"] += share * store_row[column]
    return harms


def _read_harm(
    row: Row, run: Row, store_harms: dict[str, float], stores: tuple[str, ...]
) -> Floats:
    """Return the harm vector of an incident. Harms known only for the year are shared pro rata."""
    harms = {name: max(0.0, row[column]) for name, column in _COLUMNS.items()}
    harms[SPLIT_BRAIN_DOWNTIME.harm] = row[DOWNTIME.column] - row[CLASS_DOWN.column]

    split_share = row[SPLIT_BRAIN.column] / (run[SPLIT_BRAIN.column] or 1.0)
    harms[BOTH_WRITTEN.harm] = split_share * run[BOTH_WRITTEN.column]

    failovers = row[FAILOVERS_TRUE.column] + row[FAILOVERS_FALSE.column]
    failovers_in_year = run[FAILOVERS_TRUE.column] + run[FAILOVERS_FALSE.column]
    failover_share = failovers / (failovers_in_year or 1)
    harms[FAILOVERS_NEEDLESS.harm] = failover_share * run[FAILOVERS_NEEDLESS.column]

    episode_s = row["longest_split_s"]
    harms["episode_s"] = row[SPLIT_BRAIN.column] if episode_s is None else episode_s

    vector = to_vector(harms | store_harms, stores)
    vector[LONG] = count_long_split_brains(vector)
    return vector


def _find_origins(
    sources: list[IncidentSource], incidents: list[Row], years: int
) -> list[IncidentSource]:
    """Return the source of each incident."""
    by_origin = {}
    for source in sources:
        for target in source.target.split(", "):
            by_origin[source.cause, target] = source

    origins = [(row["cause"], row["target"]) for row in incidents]
    for (cause, target), count in Counter(origins).items():
        # Planned work and harm that follows no fault have no source.
        if (cause, target) not in by_origin:
            by_origin[cause, target] = IncidentSource(cause, target, per_year=count / years)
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
    # Each source's sample has a harm vector for each year.
    shape = years, harms.shape[1]
    samples = {source: np.zeros(shape) for source in dict.fromkeys([*sources, *origins])}
    for origin, row, harm in zip(origins, incidents, harms, strict=True):
        samples[origin][row["replication"]] += harm

    # The years of a service life are correlated, which multiplies a variance by the design effect.
    totals = sum(samples.values(), np.zeros(shape))
    widening = np.sqrt([design_effect(column, SERVICE_LIFE_YEARS) for column in totals.T])

    # A multiplier bootstrap: each replicate averages the years' deviations, with random signs.
    weights = random_signs(years, "years") / years
    for source, sample in samples.items():
        mean = sample.mean(axis=0)
        yield YearlyFault(
            source=source,
            stores=stores,
            mean=mean,
            errors=weights @ (sample - mean) * widening,
            unseen=sample.max(axis=0) / years,
        )
