"""The record of a sweep: its estimates, and which of their differences are clear.

The table and the conclusion compare each point with its *reference*, which has the current values
or else the first ones. If settings and rates are swept together, each rate has its own. A figure
varies a parameter along a *line*, on which the others are constant.
`judging.py` makes these decisions once. The table, the figure and the conclusion all read them.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Final, Literal, NamedTuple

from sengu.experiments.estimate.analysis.sweep.labels import format_values
from sengu.experiments.estimate.analysis.sweep.metrics import FAILOVER_OUTAGE, SWEPT, WRITE_OUTAGE
from sengu.experiments.results.amounts import AmountFormat
from sengu.experiments.results.metrics import (
    DOWNTIME,
    FAILOVERS_TRUE,
    SPLIT_BRAIN,
    SPLIT_BRAIN_RISK,
    WRITES_LOST,
    Metric,
)
from sengu.experiments.results.statistics.interval import Interval

FOUR_HARMS: Final = (DOWNTIME, SPLIT_BRAIN, SPLIT_BRAIN_RISK, WRITES_LOST)
"""The columns of every sweep."""

Direction = Literal["higher", "lower", "unclear"]
"""A difference is *clear* if it is significant, and large enough to matter."""


@dataclass(frozen=True, eq=False)
class SweepPoint:
    """One combination of the swept values.

    Attributes:
        name: its name as a design of the study.
        values: the label of each parameter's value.
        estimates: the metrics that were measured for it.
        fatal_hosts: the hosts after whose death most trials end with users down.
    """

    name: str
    values: Mapping[str, str]
    estimates: Mapping[Metric, Interval]
    fatal_hosts: Sequence[str] = ()

    @property
    def label(self) -> str:
        """Its name in a sentence."""
        return format_values(self.values)

    def has(self, metric: Metric) -> bool:
        """Return whether any of a metric was seen."""
        return metric in self.estimates and self.estimates[metric].estimate > 0


class Shift(NamedTuple):
    """The difference in one metric between two points.

    Attributes:
        direction: that of the second point, compared with the first.
        share: the size of the difference, as a share of the larger value.
    """

    metric: Metric
    direction: Direction
    share: float = 1.0

    @property
    def is_clear(self) -> bool:
        """Whether the difference is significant, and large enough to matter."""
        return self.direction != "unclear"


def is_harm(metric: Metric) -> bool:
    """Return whether less of a metric is better. A true failover is neither good nor bad."""
    return metric.total in (*SWEPT, WRITE_OUTAGE) and metric != FAILOVERS_TRUE


@dataclass(frozen=True, eq=False)
class PointPair:
    """Two points, and the shift of each metric that both have."""

    start: SweepPoint
    end: SweepPoint
    shifts: Mapping[Metric, Shift]

    @property
    def clear(self) -> list[Shift]:
        """The shifts that are clear."""
        return [shift for shift in self.shifts.values() if shift.is_clear]

    def direction_of(self, metric: Metric) -> Direction:
        """Return the direction of a metric; it is unclear if a point lacks the metric."""
        return self.shifts[metric].direction if metric in self.shifts else "unclear"


@dataclass(frozen=True, eq=False)
class SweepLine:
    """The points that differ only in one parameter.

    Attributes:
        points: in the order of the sweep.
        pairs: from the reference to each other point.
    """

    parameter: str
    points: Sequence[SweepPoint]
    reference: SweepPoint
    pairs: Sequence[PointPair]

    @property
    def conditions(self) -> dict[str, str]:
        """The values of the other parameters."""
        values = self.reference.values
        return {name: value for name, value in values.items() if name != self.parameter}

    def value_of(self, point: SweepPoint) -> str:
        """Return the value of the line's parameter at a point."""
        return point.values[self.parameter]


@dataclass(frozen=True, eq=False)
class SweepRecord:
    """The decisions about a sweep.

    Attributes:
        points: in the order of the sweep.
        current: each parameter's unchanged value, if that is among the swept values.
        reference: the first point with the most current values.
        marks: the pair from its reference to each other point.
        lines: those of each parameter, the one through the reference first.
        metrics: the metrics that were compared; ``asked`` are those that the user named.
        dead_host: the host whose loss the outage per failover describes, if that was measured.
        rates: the parameters that nobody chooses, if settings are swept too.
        hypothetical: the parameters and values that the real programs do not offer.
        store_risks: the split-brain risks of the swept stores, if the design has several stores.
    """

    points: Sequence[SweepPoint]
    current: Mapping[str, str]
    reference: SweepPoint
    marks: Mapping[SweepPoint, PointPair]
    lines: Mapping[str, Sequence[SweepLine]]
    metrics: Sequence[Metric]
    asked: Sequence[Metric] = ()
    dead_host: str = ""
    rates: Sequence[str] = ()
    hypothetical: frozenset[tuple[str, str]] = frozenset()
    store_risks: Sequence[Metric] = ()

    @property
    def parameters(self) -> list[str]:
        """The names of the parameters."""
        return list(self.reference.values)

    @property
    def pairs(self) -> list[PointPair]:
        """All pairs that were compared."""
        lines = [*lines for lines in self.lines.values()]
        return [*self.marks.values(), *(pair for line in lines for pair in line.pairs)]

    @property
    def settings(self) -> list[str]:
        """The parameters that differ between a row and its reference."""
        return [name for name in self.parameters if name not in self.rates]

    def read_settings(self, point: SweepPoint) -> dict[str, str]:
        """Return a point's values, without the rates under which it is compared."""
        return {name: point.values[name] for name in self.settings}

    def is_current(self, point: SweepPoint) -> bool:
        """Return whether a point is the unchanged design under the unchanged profile."""
        return point.values == self.current

    def leaves_users_down(self, point: SweepPoint) -> bool:
        """Return whether a point's values are to blame for a fatal host: another survives it."""
        return any(set(point.fatal_hosts) - set(other.fatal_hosts) for other in self.points)

    def outlasts_trials(self, point: SweepPoint, metric: Metric) -> bool:
        """Return whether a point lacks a metric because its outage usually does not end."""
        if metric == FAILOVER_OUTAGE:
            return self.dead_host in point.fatal_hosts
        return metric == WRITE_OUTAGE and metric not in point.estimates

    def is_marked(self, point: SweepPoint, metric: Metric) -> bool:
        """Return whether a point's metric differs clearly from the reference's."""
        return point in self.marks and self.marks[point].direction_of(metric) != "unclear"

    def is_measured(self, metric: Metric) -> bool:
        """Return whether any point has an estimate of a metric, or `outlasts_trials`."""
        return any(
            metric in point.estimates or self.outlasts_trials(point, metric)
            for point in self.points
        )

    def is_seen(self, metric: Metric) -> bool:
        """Return whether any point has some of a metric."""
        return any(point.has(metric) for point in self.points)

    def varies(self, metric: Metric) -> bool:
        """Return whether a metric differs clearly in any pair."""
        return any(pair.direction_of(metric) != "unclear" for pair in self.pairs)

    def select_varying(self, metrics: Sequence[Metric], limit: int) -> list[Metric]:
        """Return up to ``limit`` of some metrics, in their order: those that differ most.

        One that does not differ clearly is omitted, unless none does and it is the first.
        """
        shares = dict.fromkeys(filter(self.varies, metrics), 0.0)
        for pair in self.pairs:
            for shift in pair.clear:
                if shift.metric in shares:
                    shares[shift.metric] = max(shares[shift.metric], shift.share)

        largest = sorted(shares, key=lambda metric: -shares[metric])[:limit]
        return [metric for metric in metrics if metric in largest] or [metrics[0]]

    def format_of(self, metric: Metric) -> AmountFormat:
        """Return the format of a metric's values, in which clear differences are visible."""
        values = {
            point: point.estimates[metric].estimate
            for point in self.points
            if metric in point.estimates
        }
        different = [
            (values[pair.start], values[pair.end])
            for pair in self.pairs
            if pair.direction_of(metric) != "unclear" and {pair.start, pair.end} <= values.keys()
        ]
        return AmountFormat.fit(metric, values.values()).distinguish(different)
