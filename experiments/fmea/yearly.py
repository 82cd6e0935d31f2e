"""The yearly cost of each fault: its rate times the mean harm of one incident."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import cached_property, partial
from statistics import fmean
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.fmea.single_incidents import (
    PARTS,
    REPLICATIONS,
    IncidentSource,
    YearlyHarm,
    YearSample,
    sample_year,
    sources_of,
)
from sengu.experiments.results.formatting import (
    format_elapsed,
    format_rate,
    format_seconds,
    short_number,
)
from sengu.experiments.results.metrics import HARM, Metric
from sengu.experiments.results.number_table import number_table
from sengu.experiments.results.statistics.interval import Interval
from sengu.experiments.results.statistics.means import mean
from sengu.experiments.results.statistics.unknown_rates import (
    Unknown,
    says_how_sure,
    with_unknown_rates,
)
from sengu.experiments.study.analysis.recommendation import Recommendation, recommend

if TYPE_CHECKING:
    from rich.table import Table

    from sengu.experiments.spec.profile import ProfileSpec
    from sengu.experiments.study.workers import MapInOrder
    from sengu.models.assembly.design.design import DesignSpec

MOST_SHOWN: Final = 12
"""Chosen: so many faults stand in the table; the others are one row."""

_NOTE: Final = (
    "In brackets: 95 % confidence interval (CI). Left out is what\n"
    "strikes while another fault is being repaired: see sengu run."
)


class Unit(NamedTuple):
    """The unit of a harm: its suffix, and its size in seconds or writes."""

    text: str = ""
    size: float = 1.0

    def format(self, mean: float) -> str:
        """A yearly mean that is given in this unit; next to nothing is 0."""
        mean = mean if mean >= 0.005 else 0.0
        return format_seconds(mean * self.size) if self.text else short_number(mean)


HARMS: Final = {
    "down_s": Unit(" min", 60.0),
    "split_brain_s": Unit(" s"),
    "writes_lost": Unit(),
    "needless_failovers": Unit(),
}
"""The attributes of `YearlyHarm`, in the units of `sengu run`."""

LEAST: Final = {"down_s": 6.0, "split_brain_s": 1.0, "writes_lost": 1.0}
"""Chosen: nobody changes a design for less of a harm a year than this."""

HARM_OF: Final = dict(zip(HARM, LEAST, strict=True))

UNITS: Final = {**HARMS, "class_down_s": HARMS["down_s"]}

_KEYS: Final = {
    "down_s": "class_down_s",
    **{harm: harm for harm in [*HARMS][1:]},
    "unserved_s": "down_s",
}
"""The attribute behind each key of a row."""


class YearlyFault(NamedTuple):
    """A fault of a profile, and its yearly harm in each replication."""

    source: IncidentSource
    years: tuple[YearlyHarm, ...]

    @property
    def name(self) -> str:
        """Such as ``zone-outage room-b``."""
        return f"{self.source.cause} {self.source.target}"

    def mean_of(self, harm: str) -> float:
        """The mean of an attribute of `YearlyHarm`."""
        return fmean(getattr(one, harm) for one in self.years)

    @property
    def trouble_s(self) -> float:
        """How long users are not served in a year, or two masters accept writes."""
        return fmean(one.trouble_s for one in self.years)


@dataclass(frozen=True)
class YearlyTotal:
    """The yearly harm from several faults together, the costliest first.

    Every command that adds a year up from single incidents has its numbers from here.
    """

    faults: tuple[YearlyFault, ...]

    @cached_property
    def years(self) -> tuple[YearlyHarm, ...]:
        """The yearly harm in each replication."""
        return _added(self.faults)

    @property
    def in_trouble_s(self) -> float:
        """How long users are not served, or two masters accept writes."""
        return fmean(one.trouble_s for one in self.years)

    def mean_of(self, harm: str) -> float:
        """The mean of an attribute of `YearlyHarm`."""
        return fmean(getattr(one, harm) for one in self.years)

    def range_of(self, harm: str) -> Interval:
        """The same with its range, in the unit of `HARMS`."""
        return sum_of(self.faults, harm)

    def less(self, harm: str, before: YearlyTotal, looks: int = 0) -> Interval:
        """How much less of a harm there is than in another design, which met the same incidents.

        ``looks``: after so many, if those to come bring the mean of those so far.
        """
        pairs = zip(before.years, self.years, strict=False)
        values = [getattr(old, harm) - getattr(new, harm) for old, new in pairs]
        values += [fmean(values)] * (looks - len(values))
        return mean(values, events=PARTS * len(values), period="look")

    def excess(self, metric: Metric, other: YearlyTotal) -> Interval | None:
        """How much more of a metric there is than in another design; None if next to nothing."""
        harm = HARM_OF.get(metric)
        if harm is None or abs((more := other.less(harm, self)).estimate) < LEAST[harm]:
            return None
        # The same difference in every look has no spread: it is certain.
        return more if more.low is not None else replace(more, low=more.estimate)

    def of_store(self, store: str) -> YearlyTotal:
        """The same years, in which only the writes to one data store count as lost."""
        return YearlyTotal(
            tuple(
                one._replace(
                    years=tuple(
                        replace(year, writes_lost=year.writes_lost_of.get(store, 0.0))
                        for year in one.years
                    )
                )
                for one in self.faults
            )
        )

    def as_often_as(self, sources: Sequence[IncidentSource]) -> YearlyTotal:
        """The same incidents, as often as the same sources have them under other rates."""
        return YearlyTotal(
            tuple(
                YearlyFault(
                    now, tuple(year.times(now.a_year / one.source.a_year) for year in one.years)
                )
                for one in self.faults
                for now in sources[one.source.number : one.source.number + 1]
            )
        )

    def told(self, harm: str) -> str:
        """The mean in words: ``2.6 min``."""
        return HARMS[harm].format(self.mean_of(harm) / HARMS[harm].size)

    def ranged(self, harm: str, between: str = " ") -> str:
        """The mean and its interval for a table: ``2.6 min (1.2 to 14 min)``."""
        found = self.range_of(harm)
        if found.low is None or found.high is None or not found.estimate:
            return self.told(harm)
        return f"{self.told(harm)}{between}({found.ci(HARMS[harm].format, brief=True)})"


def recommend_by_incidents(years: Mapping[str, YearlyTotal]) -> Recommendation:
    """Apply the rule of `recommend` to designs, by name, that met the same single incidents."""
    return recommend([*years], lambda metric, one, other: years[one].excess(metric, years[other]))


def _added(faults: Iterable[YearlyFault]) -> tuple[YearlyHarm, ...]:
    looks = zip(*(one.years for one in faults), strict=True)
    return tuple(sum(look, YearlyHarm()) for look in looks) or (YearlyHarm(),)


def sum_of(faults: Sequence[YearlyFault], harm: str) -> Interval:
    """Sum the yearly harm of some faults, in the unit of `HARMS`.

    The range allows for rates that the profile does not know well, as that of `sengu run` does.
    """
    whole = _mean_of(faults, harm)
    causes: dict[str, list[YearlyFault]] = {}
    for one in faults:
        causes.setdefault(one.source.cause, []).append(one)
    laws = {cause: some[0].source.every for cause, some in causes.items()}
    rates = {cause: law for cause, law in laws.items() if law is not None and says_how_sure(law)}
    if not (rates and whole.estimate):
        return whole
    parts = {cause: _mean_of(some, harm) for cause, some in causes.items()}
    return with_unknown_rates(whole, parts, Unknown(rates))


def _mean_of(faults: Sequence[YearlyFault], harm: str) -> Interval:
    values = [getattr(one, harm) / UNITS[harm].size for one in _added(faults)]
    return mean(values, events=PARTS * len(values), period="look")


def yearly_faults(
    design: DesignSpec,
    profile: ProfileSpec,
    seed: int,
    map_over: MapInOrder,
    finished: Callable[[int], object] = lambda looks: None,
) -> list[YearlyFault]:
    """Estimate the yearly cost of each fault of a profile, the costliest first."""
    sources = sources_of(design, profile)
    looks = []
    for look in map_over(partial(sample_year, design, profile, sources, seed), range(REPLICATIONS)):
        looks.append(look)
        finished(1)
    return rank_by_harm(sources, looks)


def rank_by_harm(
    sources: Iterable[IncidentSource], looks: Sequence[YearSample]
) -> list[YearlyFault]:
    """Return the harm from each source over some replications, the costliest first."""
    return by_weight(
        YearlyFault(one, tuple(look.a_year[one.number] for look in looks)) for one in sources
    )


def by_weight(faults: Iterable[YearlyFault]) -> list[YearlyFault]:
    """The same faults, that with most downtime first."""
    return sorted(faults, key=lambda one: (-one.trouble_s, -one.mean_of("writes_lost"), one.name))


def yearly_row(fault: YearlyFault) -> dict[str, object]:
    """A fault as a row of plain values."""
    row: dict[str, object] = {
        "fault": fault.name,
        "cause": fault.source.cause,
        "target": fault.source.target,
        "times_per_year": round(fault.source.a_year, 4),
    }
    for key, harm in _KEYS.items():
        value, unit = sum_of([fault], harm), UNITS[harm]
        for end, bound in (("", value.estimate), ("_low", value.low), ("_high", value.high)):
            row[f"{key}_per_year{end}"] = round(
                unit.size * (value.estimate if bound is None else bound), 4
            )
    return row


def yearly_table(faults: Sequence[YearlyFault], title: str) -> Table:
    """The faults that cost most, the others in one row, and all together."""
    harmful = [one for one in faults if one.trouble_s >= 3 or one.mean_of("writes_lost") >= 1]
    shown = harmful[:MOST_SHOWN]
    rest = [one for one in faults if one not in shown]
    heads = ("comes", "one brings", "down a year", "2 masters", "writes lost")
    table = number_table(title, heads, _NOTE)
    for one in shown:
        times = one.source.a_year
        brings = format_elapsed(one.mean_of("down_s") / times) if one.mean_of("down_s") else "-"
        table.add_row(one.name, format_rate(times), brings, *_cells([one]))
    if rest:
        table.add_row(f"{len(rest)} others", "", "", *_cells(rest))
    table.add_section()
    table.add_row("all", "", "", *_cells(faults))
    return table


def _cells(faults: Sequence[YearlyFault]) -> Iterator[str]:
    some = YearlyTotal(tuple(faults))
    yield some.ranged("down_s")
    yield some.told("split_brain_s")
    yield some.told("writes_lost")
