"""The incidents behind the annual figures, grouped by their source and their harm.

Brief and long harms of one source are separate groups. A host crash may cause a normal failover
twice a year and a lasting outage once in a century, and these have different causes.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.annual.distribution import DrawnYears
from sengu.experiments.annual.harm import MEASURED
from sengu.experiments.annual.incident_rows import IncidentRow, list_incident_rows
from sengu.experiments.fmea.consequences import LONG_S
from sengu.experiments.study.analysis.materiality import MANY_WRITES
from sengu.experiments.study.analysis.year_totals import SimulatedYears

if TYPE_CHECKING:
    from sengu.experiments.annual.estimate import YearlyTotal
    from sengu.experiments.annual.sources import IncidentSource
    from sengu.experiments.simulation.trials.causes import HarmKind

ANNUAL_HARMS: Final[Mapping[HarmKind, str]] = {
    "outage": "down_s",
    "split brain": "split_brain_s",
    "lost writes": "writes_lost",
}
"""The annual figure that measures each harm of a trial."""

SEVERE: Final[Mapping[HarmKind, float]] = {
    "outage": LONG_S,
    "split brain": LONG_S,
    "lost writes": MANY_WRITES,
}
"""The amount of each harm from which an incident is severe."""

_LEAST: Final = 0.5
"""The table of single faults rounds a smaller amount, in seconds or writes, to none."""


class HarmGroup(NamedTuple):
    """The incidents of one source that do one harm, either all severe or all not.

    Attributes:
        amount: their harm in a year, in seconds or writes.
        rows: the incidents.
    """

    source: IncidentSource
    harm: HarmKind
    is_severe: bool
    amount: float
    rows: Sequence[IncidentRow]

    @property
    def per_year(self) -> float:
        """The annual frequency of the harm."""
        return sum(row.per_year for row in self.rows)

    def list_typical_rows(self) -> list[tuple[IncidentRow, float]]:
        """Return a typical incident for each placement of the masters, and the harm a year there.

        Half of that harm comes from incidents that are no worse than the typical one. Unlike the
        costliest incident, it hardly depends on the sample.
        """
        by_masters = defaultdict[object, list[IncidentRow]](list)
        for row in sorted(self.rows, key=self.measure):
            by_masters[row.masters].append(row)
        typical = []
        for rows in by_masters.values():
            total = left = sum(row.per_year * self.measure(row) for row in rows)
            for row in rows:
                left -= row.per_year * self.measure(row)
                if left <= total / 2:
                    typical.append((row, total))
                    break
        return typical

    def measure(self, row: IncidentRow) -> float:
        """Return the harm of one incident, in seconds or writes."""
        return _measure(row, self.harm)


def group_incidents(year: YearlyTotal) -> list[HarmGroup]:
    """Return the groups of an annual estimate; within each harm, the costliest comes first."""
    rows = [row for row in _list_rows(year) if row.per_year > 0]
    return [group for harm in ANNUAL_HARMS for group in _group(rows, harm, year)]


def _list_rows(year: YearlyTotal) -> Iterable[IncidentRow]:
    years = year.distribution
    if isinstance(years, SimulatedYears):
        return years.list_incident_rows()
    return list_incident_rows(years) if isinstance(years, DrawnYears) else ()


def _group(rows: Sequence[IncidentRow], harm: HarmKind, year: YearlyTotal) -> Iterator[HarmGroup]:
    members = defaultdict[tuple[str, bool], list[IncidentRow]](list)
    for row in rows:
        if (amount := _measure(row, harm)) >= _LEAST:
            members[row.source.name, amount >= SEVERE[harm]].append(row)
    amounts = {
        key: sum(row.per_year * _measure(row, harm) for row in group)
        for key, group in members.items()
    }
    # Faults that overlap can do less harm than each alone; the groups share that saving.
    scale = min(1.0, year.mean_of(ANNUAL_HARMS[harm]) / (sum(amounts.values()) or 1.0))
    for key in sorted(members, key=lambda key: -amounts[key]) if scale else ():
        yield HarmGroup(members[key][0].source, harm, key[1], scale * amounts[key], members[key])


def _measure(row: IncidentRow, harm: HarmKind) -> float:
    return float(row.harm[MEASURED.index(ANNUAL_HARMS[harm])])
