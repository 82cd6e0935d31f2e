"""The incidents behind the annual figures, grouped by their source and their harm.

Brief and long harms of one source are separate groups. A host crash may cause a normal failover
twice a year and a lasting outage once in a century, and these have different causes.
"""

import math
from bisect import bisect_left
from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from itertools import accumulate
from typing import Final, NamedTuple

import numpy as np

from sengu.experiments.estimate.analysis.year_totals import SimulatedYears
from sengu.experiments.estimate.annual.distribution import DrawnYears
from sengu.experiments.estimate.annual.estimate import YearlyFault, YearlyTotal
from sengu.experiments.estimate.annual.harm import LONG, MEASURED, index_of
from sengu.experiments.estimate.annual.incident_rows import (
    FaultPair,
    IncidentRow,
    list_incident_rows,
    list_pairs,
)
from sengu.experiments.estimate.annual.sources import IncidentSource
from sengu.experiments.estimate.decisions.materiality import is_material
from sengu.experiments.outcomes.consequences import LONG_S
from sengu.experiments.results.margins import MANY_WRITES, NEGLIGIBLE, NOTEWORTHY
from sengu.experiments.results.metrics import (
    BOTH_WRITTEN,
    DATA_LOST,
    DOWNTIME,
    SPLIT_BRAIN,
    SPLIT_BRAIN_RISK,
    WRITES_LOST,
    Metric,
)
from sengu.experiments.simulation.trials.causes import HarmKind

METRIC_OF_HARM: Final[Mapping[HarmKind, Metric]] = {
    "outage": DOWNTIME,
    "split brain": SPLIT_BRAIN,
    "lost writes": WRITES_LOST,
}
"""The metric that measures each harm of a trial."""

SEVERE: Final[Mapping[HarmKind, float]] = {
    "outage": LONG_S,
    "split brain": LONG_S,
    "lost writes": MANY_WRITES,
}
"""The amount of each harm from which an incident is severe."""

_NOUNS: Final[Mapping[HarmKind, tuple[str, str]]] = {
    "outage": ("brief outages", "long outages"),
    "split brain": ("brief split brains", "long split brains"),
    "lost writes": ("small losses", "large losses"),
}
"""The name of each harm's incidents below `SEVERE`, and from it on."""

_LEAST: Final = 0.5
"""The table of single faults rounds a smaller amount, in seconds or writes, to none."""

MAJOR_SHARE: Final = 0.1
"""Heuristic: the share of a harm from which two overlapping faults are a group."""


class Extent(NamedTuple):
    """The incidents that spare an instance of each public application, or those that do not.

    ``instance_hosts`` has the hosts of each such application.
    """

    instance_hosts: tuple[frozenset[str], ...]
    spares_instances: bool

    def includes(self, row: IncidentRow) -> bool:
        """Return whether an incident has this extent."""
        affected = set(row.source.exposed_hosts).difference(row.spared or ())
        spares_instances = all(hosts - affected for hosts in self.instance_hosts)
        return spares_instances == self.spares_instances


class HarmGroup(NamedTuple):
    """The incidents of one source that do one harm, either all severe or all not.

    Attributes:
        amount: their harm in a year, in seconds or writes.
        rows: the incidents.
        targets: the source's target, and the interchangeable ones that it stands for.
        rate: the faults a year on those targets.
        pairs: the second fault of each row, if the group is one of overlapping faults.
        extent: what selects its rows, if the fault of a site has two groups; see ``extents.py``.
    """

    source: IncidentSource
    harm: HarmKind
    is_severe: bool
    amount: float
    rows: Sequence[IncidentRow]
    targets: tuple[str, ...] = ()
    rate: float = math.inf
    pairs: Sequence[FaultPair] = ()
    extent: Extent | None = None

    @property
    def causes(self) -> tuple[str, ...]:
        """The names of its one or two faults in the profile."""
        if self.pairs:
            return self.source.cause, self.pairs[0].second.cause
        return (self.source.cause,)

    @property
    def noun(self) -> str:
        """The name of its incidents, such as ``long outages``."""
        mild, severe = _NOUNS[self.harm]
        return severe if self.is_severe else mild

    @property
    def family(self) -> tuple[tuple[str, ...], HarmKind, bool]:
        """A key that is equal for groups that differ only in their targets."""
        return self.causes, self.harm, self.is_severe

    @property
    def per_year(self) -> float:
        """The annual frequency of the harm. Whole years may count more than ``rate`` by chance."""
        return min(self.rate, sum(row.per_year for row in self.rows))

    @property
    def has_known_hosts(self) -> bool:
        """Whether its incidents record the hosts that they affect; those of whole years do not."""
        return all(row.spared is not None for row in self.rows)

    @property
    def written_share(self) -> float:
        """For split brains, the share of their time in which clients write to both masters."""
        column = MEASURED.index(BOTH_WRITTEN.harm)
        written_s = sum(row.per_year * float(row.harm[column]) for row in self.rows)
        split_s = _sum_harm(self.rows, "split brain")
        return written_s / split_s if split_s else 0.0

    def amount_of(self, metric: Metric) -> float:
        """Return its annual part of any harm; for the split-brain risk, its long split brains."""
        if metric == SPLIT_BRAIN_RISK and self.harm == "split brain":
            # An incident that nobody ends counts in each year that it lasts.
            return sum(row.per_year * float(row.harm[LONG]) for row in self.rows)
        return self.amount if metric == METRIC_OF_HARM[self.harm] else 0.0

    def restrict(self, extent: Extent | None) -> HarmGroup:
        """Return the incidents of one extent, with their part of the harm; all if it is unknown."""
        if extent is None or not self.has_known_hosts:
            return self

        rows = [row for row in self.rows if extent.includes(row)]
        share = _sum_harm(rows, self.harm) / _sum_harm(self.rows, self.harm)
        return self._replace(rows=rows, amount=share * self.amount, extent=extent)

    def list_typical_rows(self) -> list[tuple[IncidentRow, float]]:
        """Return a typical incident for each placement of the masters, and its harm a year."""
        by_masters = defaultdict[object, list[IncidentRow]](list)
        for row in sorted(self.rows, key=self.measure):
            by_masters[row.masters].append(row)

        return [
            (self.find_typical(rows), _sum_harm(rows, self.harm)) for rows in by_masters.values()
        ]

    def find_typical(self, rows: Sequence[IncidentRow]) -> IncidentRow:
        """Return the median of some incidents, weighted by their annual harm.

        Unlike the costliest incident, it hardly depends on the sample.
        """
        ordered = sorted(rows, key=self.measure)
        cumulative_harm = list(accumulate(row.per_year * self.measure(row) for row in ordered))

        half = cumulative_harm[-1] / 2
        return ordered[bisect_left(cumulative_harm, half)]

    def measure(self, row: IncidentRow) -> float:
        """Return the harm of one incident, in seconds or writes."""
        return _measure(row, self.harm)


def group_incidents(year: YearlyTotal) -> list[HarmGroup]:
    """Return the groups of an annual estimate; within each harm, the costliest comes first."""
    rows_by_source = defaultdict[str, list[IncidentRow]](list)
    for row in _list_rows(year):
        if row.per_year > 0:
            rows_by_source[row.source.name].append(row)

    pairs_by_causes = defaultdict[object, list[FaultPair]](list)
    if isinstance(year.distribution, DrawnYears):  # Whole years do not record pairs.
        for pair in list_pairs(year.distribution):
            pairs_by_causes[pair.row.source.cause, pair.second.cause].append(pair)

    faults_by_source = _collect_interchangeable(year)

    groups: list[HarmGroup] = []
    for harm in METRIC_OF_HARM:
        harm_groups: list[HarmGroup] = []
        for source, rows in rows_by_source.items():
            harm_groups += _group_rows(rows, harm, faults_by_source[source])
        for pairs in pairs_by_causes.values():
            harm_groups += _group_pairs(pairs, harm, year)
        harm_groups.sort(key=lambda group: -group.amount)

        net_share = _find_net_share(year, harm)
        groups += [group._replace(amount=net_share * group.amount) for group in harm_groups]
    return groups


def is_negligible(harm: HarmKind, totals: Mapping[HarmKind, float]) -> bool:
    """Return whether nobody would change a design for its annual total of a harm."""
    return totals[harm] < NEGLIGIBLE[METRIC_OF_HARM[harm]]


def is_notable_risk(long_splits_per_year: float) -> bool:
    """Return whether so many long split brains are a risk that matters."""
    return is_material(SPLIT_BRAIN_RISK, long_splits_per_year, level=0.0)


def _find_net_share(year: YearlyTotal, harm: HarmKind) -> float:
    """Return the share of a harm that remains, since some faults reduce it.

    For example, a dead monitor prevents a split brain, and so has a negative mean.
    """
    metric = METRIC_OF_HARM[harm]
    means = [fault.mean_of(metric) for fault in year.faults]
    gross = sum(mean for mean in means if mean > 0)
    if not gross:
        return 1.0
    return min(1.0, year.mean_of(metric) / gross)


def _collect_interchangeable(year: YearlyTotal) -> Mapping[str, Sequence[YearlyFault]]:
    """Return the faults that each simulated source stands for, by its name."""
    representatives = {}
    if isinstance(year.distribution, DrawnYears):
        model = year.distribution.model
        for source, index in zip(model.sources, model.table.representatives, strict=True):
            representatives[source.name] = model.sources[index].name

    faults = defaultdict[str, list["YearlyFault"]](list)
    for fault in year.faults:
        representative = representatives.get(fault.name, fault.name)
        faults[representative].append(fault)
    return faults


def count_total_losses(year: YearlyTotal, store: str) -> float:
    """Return how often a store loses all its data in a year; 0 if the incidents do not say."""
    column = index_of(DATA_LOST.of_store(store).harm, year.stores)
    if isinstance(year.distribution, DrawnYears):
        # The row of two overlapping faults is their excess, which can be negative.
        model = year.distribution.model
        return max(0.0, float(model.frequencies @ np.sign(model.harms[:, column])))
    return sum(row.per_year for row in _list_rows(year) if row.harm[column] > 0)


def _list_rows(year: YearlyTotal) -> Iterable[IncidentRow]:
    """Return the incidents behind an estimate, by either annual method."""
    years = year.distribution
    if isinstance(years, SimulatedYears):
        return years.list_incident_rows()
    if isinstance(years, DrawnYears):
        return list_incident_rows(years)
    return ()


def _group_rows(
    rows: Sequence[IncidentRow], harm: HarmKind, faults: Sequence[YearlyFault]
) -> Iterator[HarmGroup]:
    """Yield the severe and the other incidents of one source, which stands for ``faults``."""
    rows_by_severity = defaultdict[bool, list[IncidentRow]](list)
    for row in rows:
        if _measure(row, harm) >= _LEAST:
            rows_by_severity[_is_severe(row, harm)].append(row)

    total = sum(fault.mean_of(METRIC_OF_HARM[harm]) for fault in faults)
    if not total or not rows_by_severity:
        return

    # Faults that overlap can do less harm than each alone; the groups share that saving.
    gross = sum(_sum_harm(members, harm) for members in rows_by_severity.values())
    scale = min(1.0, total / gross)

    targets = tuple(sorted(fault.source.target for fault in faults))
    rate = sum(fault.source.per_year for fault in faults) or math.inf
    for is_severe, members in rows_by_severity.items():
        yield HarmGroup(
            source=rows[0].source,
            harm=harm,
            is_severe=is_severe,
            amount=scale * _sum_harm(members, harm),
            rows=members,
            targets=targets,
            rate=rate,
        )


def _group_pairs(
    pairs: Sequence[FaultPair], harm: HarmKind, year: YearlyTotal
) -> Iterator[HarmGroup]:
    """Yield the severe and the other overlaps of two faults, if they have a major share."""
    metric = METRIC_OF_HARM[harm]
    least_amount = max(MAJOR_SHARE * year.mean_of(metric), NOTEWORTHY[metric])

    # The estimate counts an overlap towards its first fault, so that fault's total is a limit.
    first_cause = pairs[0].row.source.cause
    first_faults = [fault for fault in year.faults if fault.source.cause == first_cause]
    first_total = sum(fault.mean_of(metric) for fault in first_faults)
    net = min(first_total, _sum_harm((pair.row for pair in pairs), harm))

    harmful = [pair for pair in pairs if _measure(pair.row, harm) >= _LEAST]
    if net < least_amount or not harmful:
        return

    gross = _sum_harm((pair.row for pair in harmful), harm)
    scale = min(1.0, net / gross)

    for is_severe in (True, False):
        members = [pair for pair in harmful if _is_severe(pair.row, harm) == is_severe]
        rows = [pair.row for pair in members]
        amount = scale * _sum_harm(rows, harm)
        if amount >= least_amount:
            yield HarmGroup(
                source=rows[0].source,
                harm=harm,
                is_severe=is_severe,
                amount=amount,
                rows=rows,
                targets=tuple(sorted({row.source.target for row in rows})),
                pairs=members,
            )


def _sum_harm(rows: Iterable[IncidentRow], harm: HarmKind) -> float:
    """Return the harm of some incidents in a year, in seconds or writes."""
    return sum(row.per_year * _measure(row, harm) for row in rows)


def _is_severe(row: IncidentRow, harm: HarmKind) -> bool:
    return _measure(row, harm) >= SEVERE[harm]


def _measure(row: IncidentRow, harm: HarmKind) -> float:
    return float(row.harm[MEASURED.index(METRIC_OF_HARM[harm].harm)])
