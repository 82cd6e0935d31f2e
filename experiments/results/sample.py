"""The runs of one design under one profile, as far as the numbers of a summary need them.

A sample is made from Arrow tables that come piece by piece: the files of a study, chunks that have
just finished, or tables in memory. It holds some columns of the runs and, of everything else, sums
by run: a million years with twenty million incidents are some 300 MB.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from functools import cached_property
from typing import Any, Final

import numpy as np
from numpy.typing import NDArray

from sengu.experiments.results.outages import CLASSES_THAT_FAIL, Outages
from sengu.experiments.results.schema import CLASS_COLUMNS
from sengu.experiments.results.statistics.clustering import allow_for_lives
from sengu.experiments.results.statistics.compound_poisson import rare_mean
from sengu.experiments.results.statistics.interval import Interval
from sengu.experiments.results.statistics.means import mean
from sengu.experiments.results.statistics.rates import proportion
from sengu.sim.clock import YEAR_S

Floats = NDArray[np.float64]
Ints = NDArray[np.int64]
Causes = dict[str, dict[str, Floats]]

COUNTS_OF_WORK: Final = ("pages", "interventions", "hosts_rewrites", "dnsmasq_restarts")
SECONDS_IN_A_STATE: Final = (
    "split_brain_unserved_s",
    "name_empty_s",
    "name_wrong_s",
    "name_double_s",
    "recovery_debt_s",
)
_MEASURED: Final = (
    "horizon_s",
    "service_year",
    "availability",
    *CLASS_COLUMNS.values(),
    "unserved_s",
    "failovers_true",
    "failovers_false",
    "failovers_missed",
    "failovers_needless",
    "writes_lost",
    *COUNTS_OF_WORK,
    *SECONDS_IN_A_STATE,
)

NEEDED: Final = {
    "runs": ("replication", "status", *_MEASURED),
    "incidents": (
        "replication",
        *CLASSES_THAT_FAIL,
        "unserved_s",
        "cause",
        "writes_lost",
        "duration_s",
    ),
    "causes": ("replication", "cause", "downtime_s", "unserved_s"),
    "stores": ("replication", "store", "cause", "split_brain_s", "writes_lost"),
}
"""The columns by table that a summary of one point is made from."""

CHARGED: Final = ("split_brain_s", "writes_lost")
"""What incidents tell of a cause, beside its downtime; and what each data store suffers."""

IN_SPLIT_BRAIN: Final = "split-brain"
"""The stage or cause that is charged with unserved time of a split brain, if no other is known."""


class Sample:
    """The runs that finished, and how many did not.

    Attributes:
        failed: runs that did not finish; they count nowhere else.
        runs: runs that did.
        columns: measurements by the name of their column, shape (runs,).
        outages: their incidents.
        causes: of some columns, what is charged to each cause that began an incident, shape
            (runs,).
        stores: the same of each data store; empty if not all runs tell of them.
        longest_incident_s: the longest time from a fault until all was well again.
    """

    def __init__(
        self,
        failed: int,
        columns: dict[str, Floats],
        outages: Outages,
        causes: Causes,
        stores: dict[str, Causes] | None = None,
        longest_incident_s: float = 0.0,
    ) -> None:
        self.failed = failed
        self.columns = columns
        self.outages = outages
        self.causes = causes
        self.stores = stores or {}
        self.longest_incident_s = longest_incident_s

    @property
    def runs(self) -> int:
        """How many runs finished."""
        return self.outages.runs

    @cached_property
    def unknown(self) -> set[str]:
        """The numbers a year that a study does not have, as it was stored before their columns."""
        return {f"{name}_per_year" for name, one in self.columns.items() if np.isnan(one).any()}

    @cached_property
    def years(self) -> Floats:
        """The length of each run, Julian years."""
        return self.columns["horizon_s"] / YEAR_S

    @cached_property
    def life_runs(self) -> int:
        """The number of consecutive runs that share a world."""
        return int(self.columns.get("service_year", np.ones(1)).max(initial=1))

    @cached_property
    def period(self) -> str:
        """The word for a run: "year" if it is one within 1 %, else "run"."""
        return "year" if bool(np.all(np.abs(self.years - 1.0) < 0.01)) else "run"

    @cached_property
    def longest_s(self) -> float | None:
        """The most seconds that any run was not good; None if all were good throughout.

        Where hardly an outage was seen, it stands for how long one lasts: had redundancy not
        held, the outage would have ended when all was good again.
        """
        not_good_s = self.columns["horizon_s"] - self.columns["good_s"]
        # A year of float seconds adds up to within a millisecond; that is not an outage.
        return float(not_good_s.max()) if not_good_s.max() >= 1e-3 else None

    @cached_property
    def per_s(self) -> float:
        """The most that one second adds to a mean in seconds a year."""
        return 1.0 / float(self.years.min())

    def per_year(self, column: str) -> Floats:
        """A column, per year of the run: shape (runs,)."""
        return self.columns[column] / self.years

    def mean_of_outages(
        self, values: Floats, *columns: str, largest: float, per_s: float, unseen_s: float = 0.0
    ) -> Interval:
        """The mean of ``values``, one of each run, from the parts that outages make of it.

        ``columns``: the seconds of incidents that it is charged to. ``largest``: the greatest
        possible value; ``per_s``: what a second of an outage adds to one. ``unseen_s``: the upper
        bound allows for one more outage of at least this length.
        """
        interval = rare_mean(
            values,
            self.outages.parts(values, *columns),
            longest=self._longest(per_s),
            largest=largest,
            period=self.period,
            least_unseen=unseen_s * per_s,
        )
        return allow_for_lives(interval, values, self.life_runs, (0.0, largest))

    def mean_of_runs(
        self, values: Floats, *, largest: float | None = None, per_s: float | None = None
    ) -> Interval:
        """The mean of ``values`` that are not broken down by incident: a run is one part.

        Where most runs have some, they are no longer rare events, and only their scatter counts.
        """
        if 2 * np.count_nonzero(values) > values.size:
            interval = mean(values, largest=largest, period=self.period)
        else:
            longest = None if per_s is None else self._longest(per_s)
            interval = rare_mean(values, longest=longest, largest=largest, period=self.period)
        return allow_for_lives(interval, values, self.life_runs, (0.0, largest))

    def probability(self, occurred: NDArray[np.bool_]) -> Interval:
        """Return the probability of a run in which something has ``occurred``."""
        interval = proportion(int(occurred.sum()), self.runs)
        return allow_for_lives(interval, occurred.astype(np.float64), self.life_runs, (0.0, 1.0))

    def _longest(self, per_s: float) -> float | None:
        return None if self.longest_s is None else self.longest_s * per_s

    @classmethod
    def joined(cls, pieces: Sequence[Sample]) -> Sample:
        """Several sets of runs as one, run after run; at least one set, of the same columns."""
        first = pieces[0]
        columns = {
            name: np.concatenate([piece.columns[name] for piece in pieces])
            for name in first.columns
        }
        causes = {
            column: {
                name: np.concatenate(
                    [piece.causes[column].get(name, np.zeros(piece.runs)) for piece in pieces]
                )
                for name in dict.fromkeys(name for one in pieces for name in one.causes[column])
            }
            for column in first.causes
        }
        failed = sum(piece.failed for piece in pieces)
        outages = Outages.joined([piece.outages for piece in pieces])
        longest_s = max(piece.longest_incident_s for piece in pieces)
        return cls(failed, columns, outages, causes, longest_incident_s=longest_s)


def read_sample(
    runs: Iterable[Any],
    incidents: Iterable[Any],
    causes: Iterable[Any] = (),
    measured: Sequence[str] = _MEASURED,
    stores: Iterable[Any] = (),
) -> Sample:
    """Make a sample from Arrow tables, each iterable a stream of pieces in their order.

    ``measured``: the columns of the runs to keep; with fewer, fewer numbers can be made.
    """
    from pyarrow import compute

    failed, numbers, columns = _read_runs(runs, measured)
    outages = Outages(numbers)
    charged: Causes = {column: {} for column in ("downtime_s", "unserved_s", *CHARGED)}
    longest_s = 0.0
    for piece in incidents:
        seconds = {name: _numbers(piece[name], np.float64) for name in CLASSES_THAT_FAIL}
        # Where an earlier version did not record it, its upper bound weights the incident.
        most = compute.add(piece["downtime_s"], piece["split_brain_s"])
        seconds["unserved_s"] = _numbers(compute.coalesce(piece["unserved_s"], most), np.float64)
        outages.add(_numbers(piece["replication"], np.int64), seconds)
        longest_s = _numbers(piece["duration_s"], np.float64).max(initial=longest_s)
        for column in CHARGED:
            some = piece.filter(compute.greater(piece[column], 0))
            _charge(charged, some, outages, column)
    for piece in causes:
        _charge(charged, piece, outages, "downtime_s")
        _charge(charged, _with_known_unserved(piece), outages, "unserved_s")
    if "split_brain_unserved_s" in columns:
        _charge_remainder(charged["unserved_s"], columns)
    return Sample(
        failed, columns, outages, charged, _read_stores(stores, outages), float(longest_s)
    )


def _with_known_unserved(piece: Any) -> Any:
    """The rows with ``downtime_s`` in place of an ``unserved_s`` that was not recorded."""
    from pyarrow import compute

    known = compute.coalesce(piece["unserved_s"], piece["downtime_s"])
    return piece.drop_columns("unserved_s").append_column("unserved_s", known)


def _charge_remainder(by_cause: dict[str, Floats], columns: dict[str, Floats]) -> None:
    """Charge to `IN_SPLIT_BRAIN` the unserved time of split brains that no cause has."""
    remainder_s = columns["unserved_s"] - sum(by_cause.values())
    remainder_s = np.minimum(remainder_s, columns["split_brain_unserved_s"])
    # A year of float seconds adds up to within a millisecond.
    remainder_s[remainder_s < 1e-3] = 0.0
    if remainder_s.any():
        by_cause[IN_SPLIT_BRAIN] = by_cause.get(IN_SPLIT_BRAIN, 0.0) + remainder_s


def _read_stores(pieces: Iterable[Any], outages: Outages) -> dict[str, Causes]:
    from pyarrow import compute

    found: dict[str, Causes] = {}
    told = np.zeros(outages.runs, bool)
    for piece in pieces:
        told[outages.places(_numbers(piece["replication"], np.int64))[0]] = True
        for store in piece["store"].unique().to_pylist():
            its = piece.filter(compute.equal(piece["store"], store))
            for column in CHARGED:
                some = its.filter(compute.greater(its[column], 0))
                _charge(
                    found.setdefault(store, {one: {} for one in CHARGED}), some, outages, column
                )
    return found if told.all() else {}


def _read_runs(
    pieces: Iterable[Any], measured: Sequence[str]
) -> tuple[int, Ints, dict[str, Floats]]:
    from pyarrow import compute

    failed = 0
    numbers: list[Ints] = []
    columns: dict[str, list[Floats]] = {name: [] for name in measured}
    for piece in pieces:
        finished = piece.filter(compute.equal(piece["status"], "ok"))
        failed += piece.num_rows - finished.num_rows
        numbers.append(_numbers(finished["replication"], np.int64))
        for name in measured:
            columns[name].append(_numbers(finished[name], np.float64))
    nothing = np.zeros(0, np.float64)
    joined = {}
    for name in measured:
        # Each is let go as soon as it is in one piece.
        found = columns.pop(name)
        joined[name] = np.concatenate(found) if found else nothing
    return failed, np.concatenate([np.zeros(0, np.int64), *numbers]), joined


def _numbers(column: Any, kind: Any) -> Any:
    """A column without missing values, as numpy has it."""
    return column.to_numpy().astype(kind, copy=False)


def _charge(charged: Causes, piece: Any, outages: Outages, column: str) -> None:
    """Add what each cause has cost the runs."""
    coded = piece["cause"].combine_chunks().dictionary_encode()
    place, known = outages.places(_numbers(piece["replication"], np.int64))
    codes = _numbers(coded.indices, np.int64)[known]
    values = _numbers(piece[column], np.float64)[known]
    for code, cause in enumerate(coded.dictionary.to_pylist()):
        of_cause = codes == code
        if of_cause.any():
            sums = charged[column].setdefault(cause, np.zeros(outages.runs))
            np.add.at(sums, place[of_cause], values[of_cause])
