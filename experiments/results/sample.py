"""The runs of one design under one profile, reduced to what a summary needs.

A sample is built from streams of Arrow tables: stored files, finished chunks or tables in memory.
It retains some columns of ``runs`` and per-run sums of everything else, so a million years with
twenty million incidents take about 300 MB.
"""

from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from functools import cached_property
from typing import Any, Final

import numpy as np
from numpy.typing import NDArray
lazy from pyarrow import compute

from sengu.experiments.results.metrics import (
    COUNTERS,
    DOWNTIME,
    FAILOVER_COUNTERS,
    HARM,
    REQUEST_SUCCESS,
    STATE_DURATIONS,
    WRITES_LOST,
)
from sengu.experiments.results.outages import FAILING_CLASSES, Outages
from sengu.experiments.results.schema import CLASS_COLUMNS
from sengu.experiments.results.statistics.clustering import widen_for_clustering
from sengu.experiments.results.statistics.compound_poisson import rare_event_mean
from sengu.experiments.results.statistics.interval import Interval
from sengu.experiments.results.statistics.means import mean
from sengu.experiments.results.statistics.rates import proportion
from sengu.experiments.results.unseen_overlaps import (
    NO_LASTING_OUTAGES,
    FaultClass,
    UnseenOverlaps,
    count_fault_classes,
)
from sengu.sim.clock import YEAR_S

Floats = NDArray[np.float64]
Ints = NDArray[np.int64]
Causes = dict[str, dict[str, Floats]]

_MEASURED: Final = (
    "horizon_s",
    "service_year",
    REQUEST_SUCCESS,
    *CLASS_COLUMNS.values(),
    DOWNTIME.column,
    *(metric.column for metric in (*FAILOVER_COUNTERS, WRITES_LOST, *COUNTERS, *STATE_DURATIONS)),
)

NEEDED: Final = {
    "runs": ("replication", "status", *_MEASURED),
    "incidents": (
        "replication",
        *FAILING_CLASSES,
        "total_downtime_s",
        "writes_lost",
        "duration_s",
        "failovers_true",
        "failovers_false",
        "longest_split_s",
        "faults",
        *FaultClass._fields,
    ),
    "causes": ("replication", "cause", "class_down_s", "total_downtime_s"),
    "stores": ("replication", "store", "cause", "split_brain_s", "writes_lost"),
}
"""The columns that a summary reads from each table."""

ATTRIBUTED_COLUMNS: Final = ("split_brain_s", "writes_lost")
"""The columns, besides downtime, that are attributed to causes and to data stores."""

IN_SPLIT_BRAIN: Final = "split-brain"
"""The stage or cause that is assigned to unserved split-brain time if none was recorded."""


class Sample:
    """Measurements of the successful runs, and the number of failed ones.

    Attributes:
        failed: the number of failed runs, which are otherwise ignored.
        runs: the number of successful runs.
        columns: measurements by column name, shape (runs,).
        outages: statistics of the incidents in the successful runs.
        causes: values by column and by the cause that began the incident, shape (runs,).
        stores: the same as ``causes``, for each data store; empty unless every run recorded
            per-store data.
        longest_incident_s: the longest time from a fault to full recovery.
        most_incident_s: the most time that any run spent in incidents.
        faults: the number of faults of each class; none in a study that did not record them.
        failovers: the number of incidents with a failover, by cause.
        overlapping: the harms of the incidents with several faults, by column; shape (runs,).
        episodes_s: the longest split brain of each incident that had one, by the incident's cause;
            empty in a study that did not record them.
        lasting: the outages that overlapping faults can leave; whoever knows them sets this first.
    """

    def __init__(
        self,
        failed: int,
        columns: dict[str, Floats],
        outages: Outages,
        causes: Causes,
        stores: dict[str, Causes] | None = None,
        longest_incident_s: float = 0.0,
        *,
        most_incident_s: float = 0.0,
        faults: Counter[FaultClass] | None = None,
        failovers: Counter[str] | None = None,
        overlapping: Mapping[str, Floats] | None = None,
        episodes_s: Mapping[str, Sequence[float]] | None = None,
    ) -> None:
        self.failed = failed
        self.columns = columns
        self.outages = outages
        self.causes = causes
        self.stores = stores or {}
        self.longest_incident_s = longest_incident_s
        self.most_incident_s = most_incident_s
        self.faults = faults or Counter()
        self.failovers = failovers or Counter()
        self.overlapping = overlapping or {}
        self.episodes_s = episodes_s or {}
        self.lasting = NO_LASTING_OUTAGES

    @property
    def runs(self) -> int:
        """The number of successful runs."""
        return self.outages.runs

    @cached_property
    def unknown(self) -> set[str]:
        """The metrics that are unavailable because the study predates their columns."""
        return {
            f"{name}_per_year" for name, values in self.columns.items() if np.isnan(values).any()
        }

    @cached_property
    def years(self) -> Floats:
        """The length of each run in Julian years."""
        return self.columns["horizon_s"] / YEAR_S

    @cached_property
    def runs_per_life(self) -> int:
        """The number of consecutive runs in one service life."""
        return int(self.columns.get("service_year", np.ones(1)).max(initial=1))

    @cached_property
    def period(self) -> str:
        """The display name of a run: "year" if runs last a year (within 1 %), else "run"."""
        lasts_a_year = np.abs(self.years - 1.0) < 0.01
        return "year" if lasts_a_year.all() else "run"

    @cached_property
    def longest_s(self) -> float | None:
        """The longest time that any run spent outside the class "good", or None if no run did."""
        not_good_s = self.columns["horizon_s"] - self.columns["good_s"]
        # Summing a year of seconds leaves a rounding error of up to a millisecond.
        return float(not_good_s.max()) if not_good_s.max() >= 1e-3 else None

    @cached_property
    def longest_outage_s(self) -> float | None:
        """The assumed length of an outage if few were observed; None if no run left "good".

        Had redundancy failed, the outage would have lasted until full recovery. A design without a
        replica is never "good", so only the time within incidents counts.
        """
        if self.longest_s is None:
            return None
        return min(self.longest_s, self.most_incident_s or self.longest_s)

    @cached_property
    def annual_factor(self) -> float:
        """The factor that converts seconds in the shortest run to seconds per year."""
        return 1.0 / float(self.years.min())

    @cached_property
    def unseen_overlaps(self) -> UnseenOverlaps:
        """The allowance for pairs of faults that the runs may have missed."""
        _, fault_s = self.outages.tally("failover_fault_s")
        years = float(self.years.sum())
        return UnseenOverlaps(self.faults, years, self.failovers, fault_s, self.lasting)

    def per_year(self, column: str) -> Floats:
        """Return a column scaled to a year; shape (runs,)."""
        return self.columns[column] / self.years

    def estimate_outage_mean(
        self, values: Floats, *columns: str, largest: float, per_s: float, unseen_s: float = 0.0
    ) -> Interval:
        """Estimate the mean of one value per run, using the sizes of the individual outages.

        Args:
            values: shape (runs,).
            columns: the incident columns by which a value is split into outages.
            largest: the largest possible value.
            per_s: the amount that one second of outage adds to a value.
            unseen_s: the minimum length of the one unobserved outage that the upper bound allows
                for.
        """
        interval = rare_event_mean(
            values,
            self.outages.parts(values, *columns),
            longest=_scale(self.longest_outage_s, per_s),
            largest=largest,
            period=self.period,
            unseen_floor=unseen_s * per_s,
        )
        return widen_for_clustering(interval, values, self.runs_per_life, (0.0, largest))

    def estimate_run_mean(
        self, values: Floats, *, largest: float | None = None, per_s: float | None = None
    ) -> Interval:
        """Estimate the mean of values that cannot be split by incident.

        If most runs have a non-zero value, the events are not rare and only their variance is used.
        """
        is_common = 2 * np.count_nonzero(values) > values.size
        if is_common:
            interval = mean(values, largest=largest, period=self.period)
        else:
            longest = _scale(self.longest_s, per_s)
            interval = rare_event_mean(values, longest=longest, largest=largest, period=self.period)
        return widen_for_clustering(interval, values, self.runs_per_life, (0.0, largest))

    def probability(self, occurred: NDArray[np.bool_]) -> Interval:
        """Estimate the probability that an event occurs in a run, from one flag per run."""
        interval = proportion(int(occurred.sum()), self.runs)
        return widen_for_clustering(
            interval, occurred.astype(np.float64), self.runs_per_life, (0.0, 1.0)
        )

    @classmethod
    def concatenate(cls, pieces: Sequence[Sample]) -> Sample:
        """Concatenate one or more samples that have the same columns."""
        first = pieces[0]
        columns = {
            name: np.concatenate([piece.columns[name] for piece in pieces])
            for name in first.columns
        }
        causes = {column: _concatenate_causes(pieces, column) for column in first.causes}

        return cls(
            failed=sum(piece.failed for piece in pieces),
            columns=columns,
            outages=Outages.concatenate([piece.outages for piece in pieces]),
            causes=causes,
            longest_incident_s=max(piece.longest_incident_s for piece in pieces),
            most_incident_s=max(piece.most_incident_s for piece in pieces),
            faults=sum((piece.faults for piece in pieces), Counter()),
            failovers=sum((piece.failovers for piece in pieces), Counter()),
        )


def _scale(seconds: float | None, per_s: float | None) -> float | None:
    return None if seconds is None or per_s is None else seconds * per_s


def _concatenate_causes(pieces: Sequence[Sample], column: str) -> dict[str, Floats]:
    """Concatenate each cause's values in a column; they are 0 in a sample without that cause."""
    causes = dict.fromkeys(cause for piece in pieces for cause in piece.causes[column])

    joined = {}
    for cause in causes:
        arrays = [piece.causes[column].get(cause, np.zeros(piece.runs)) for piece in pieces]
        joined[cause] = np.concatenate(arrays)
    return joined


def read_sample(
    runs: Iterable[Any],
    incidents: Iterable[Any],
    causes: Iterable[Any] = (),
    measured: Sequence[str] = _MEASURED,
    stores: Iterable[Any] = (),
) -> Sample:
    """Build a sample from streams of Arrow tables.

    ``measured`` selects the columns of ``runs``; fewer columns allow fewer metrics.
    """
    failed, numbers, columns = _read_runs(runs, measured)
    outages = Outages(numbers)
    attributed: Causes = {
        column: {} for column in ("class_down_s", "total_downtime_s", *ATTRIBUTED_COLUMNS)
    }

    longest_s = 0.0
    incident_s = np.zeros(outages.runs)
    faults = Counter[FaultClass]()
    failovers = Counter[str]()
    overlapping = {metric.column: np.zeros(outages.runs) for metric in HARM}
    episodes_s: dict[str, list[float]] = {}
    for batch in incidents:
        _add_episodes(episodes_s, batch, outages)
        seconds = _read_seconds(batch)
        outages.add(_to_numpy(batch["replication"], np.int64), seconds)
        failovers.update(batch["cause"].filter(seconds["failover_fault_s"] > 0).to_pylist())
        faults.update(count_fault_classes(batch))
        _add_by_run(incident_s, batch, outages, "duration_s")
        with_several_faults = batch.filter(compute.greater(batch["faults"], 1))
        for column, sums in overlapping.items():
            _add_by_run(sums, with_several_faults, outages, column)
        longest_s = _to_numpy(batch["duration_s"], np.float64).max(initial=longest_s)
        for column in ATTRIBUTED_COLUMNS:
            harmful = batch.filter(compute.greater(batch[column], 0))
            _add_by_cause(attributed, harmful, outages, column)

    for batch in causes:
        _add_by_cause(attributed, batch, outages, "class_down_s")
        _add_by_cause(attributed, _fill_downtime(batch), outages, "total_downtime_s")
    if "split_brain_downtime_s" in columns:
        _attribute_remainder(attributed["total_downtime_s"], columns)

    return Sample(
        failed=failed,
        columns=columns,
        outages=outages,
        causes=attributed,
        stores=_read_stores(stores, outages),
        longest_incident_s=float(longest_s),
        most_incident_s=float(incident_s.max(initial=0.0)),
        faults=faults,
        failovers=failovers,
        overlapping=overlapping,
        episodes_s=episodes_s,
    )


def _add_episodes(episodes_s: dict[str, list[float]], incidents: Any, outages: Outages) -> None:
    """Add the split brains of the successful runs, by cause."""
    split = incidents.filter(compute.greater(incidents["longest_split_s"], 0))
    _, is_known = outages.find_indices(_to_numpy(split["replication"], np.int64))
    for row in split.select(["cause", "longest_split_s"]).filter(is_known).to_pylist():
        episodes_s.setdefault(row["cause"], []).append(row["longest_split_s"])


def _add_by_run(sums: Floats, incidents: Any, outages: Outages, column: str) -> None:
    """Add a column of some incidents to the sums of their runs; a missing value counts as 0."""
    indices, is_known = outages.find_indices(_to_numpy(incidents["replication"], np.int64))
    amounts = _to_numpy(incidents[column].fill_null(0), np.float64)
    np.add.at(sums, indices, amounts[is_known])


def _read_seconds(incidents: Any) -> dict[str, Floats]:
    """Return the durations that `Outages` accumulates.

    Earlier versions did not record ``total_downtime_s`` and ``longest_split_s``. The totals of the
    availability classes take their place.
    """
    columns = {name: incidents[name] for name in FAILING_CLASSES}
    failing_s = compute.add(incidents["class_down_s"], incidents["split_brain_s"])
    columns["total_downtime_s"] = compute.coalesce(incidents["total_downtime_s"], failing_s)
    episode_s = incidents["longest_split_s"]
    columns["longest_split_s"] = compute.coalesce(episode_s, incidents["split_brain_s"])

    failovers = compute.add(incidents["failovers_true"], incidents["failovers_false"])
    # A fault that is over at once, such as a kill, lasts as long as its outage.
    fault_s = compute.max_element_wise(incidents["longest_fault_s"], incidents["class_down_s"])
    columns["failover_fault_s"] = compute.if_else(compute.greater(failovers, 0), fault_s, 0.0)

    return {name: _to_numpy(column, np.float64) for name, column in columns.items()}


def _fill_downtime(batch: Any) -> Any:
    """Fill missing values of ``total_downtime_s`` with ``class_down_s``."""
    filled = compute.coalesce(batch[DOWNTIME.column], batch["class_down_s"])
    return batch.drop_columns(DOWNTIME.column).append_column(DOWNTIME.column, filled)


def _attribute_remainder(by_cause: dict[str, Floats], columns: dict[str, Floats]) -> None:
    """Attribute to `IN_SPLIT_BRAIN` any unserved split-brain time that has no cause."""
    remainder_s = columns["total_downtime_s"] - sum(by_cause.values())
    remainder_s = np.minimum(remainder_s, columns["split_brain_downtime_s"])
    # Summing a year of seconds leaves a rounding error of up to a millisecond.
    remainder_s[remainder_s < 1e-3] = 0.0

    if remainder_s.any():
        by_cause[IN_SPLIT_BRAIN] = by_cause.get(IN_SPLIT_BRAIN, 0.0) + remainder_s


def _read_stores(pieces: Iterable[Any], outages: Outages) -> dict[str, Causes]:
    stores: dict[str, Causes] = {}
    is_recorded = np.zeros(outages.runs, bool)
    for batch in pieces:
        run_indices, _ = outages.find_indices(_to_numpy(batch["replication"], np.int64))
        is_recorded[run_indices] = True

        for store in batch["store"].unique().to_pylist():
            store_rows = batch.filter(compute.equal(batch["store"], store))
            causes = stores.setdefault(store, {name: {} for name in ATTRIBUTED_COLUMNS})
            for column in ATTRIBUTED_COLUMNS:
                harmful = store_rows.filter(compute.greater(store_rows[column], 0))
                _add_by_cause(causes, harmful, outages, column)

    return stores if is_recorded.all() else {}


def _read_runs(
    pieces: Iterable[Any], measured: Sequence[str]
) -> tuple[int, Ints, dict[str, Floats]]:
    failed = 0
    numbers: list[Ints] = []
    columns: dict[str, list[Floats]] = {name: [] for name in measured}
    for piece in pieces:
        finished = piece.filter(compute.equal(piece["status"], "ok"))
        failed += piece.num_rows - finished.num_rows
        numbers.append(_to_numpy(finished["replication"], np.int64))
        for name in measured:
            columns[name].append(_to_numpy(finished[name], np.float64))

    empty = np.zeros(0, np.float64)
    joined = {}
    for name in measured:
        # Release each column's batches as soon as they are concatenated.
        arrays = columns.pop(name)
        joined[name] = np.concatenate(arrays) if arrays else empty

    replications = np.concatenate([np.zeros(0, np.int64), *numbers])
    return failed, replications, joined


def _to_numpy(column: Any, kind: Any) -> Any:
    """Convert an Arrow column without missing values to a NumPy array."""
    return column.to_numpy().astype(kind, copy=False)


def _add_by_cause(attributed: Causes, batch: Any, outages: Outages, column: str) -> None:
    """Add a batch's values to the per-run sums of each cause."""
    coded = batch["cause"].combine_chunks().dictionary_encode()
    indices, is_known = outages.find_indices(_to_numpy(batch["replication"], np.int64))
    codes = _to_numpy(coded.indices, np.int64)[is_known]
    values = _to_numpy(batch[column], np.float64)[is_known]

    for code, cause in enumerate(coded.dictionary.to_pylist()):
        has_cause = codes == code
        if has_cause.any():
            sums = attributed[column].setdefault(cause, np.zeros(outages.runs))
            np.add.at(sums, indices[has_cause], values[has_cause])
