"""The record of a sweep: everything that its table, its conclusion and its title say.

The table and the conclusion compare each point with the sweep's *reference*, which has the current
values or else the first ones. A figure varies a parameter along a *line*, on which the others are
constant, and each line has a reference of its own.
`judging.py` makes these decisions once. The renderings only word them, so they agree.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING, Final, Literal, NamedTuple

from sengu.experiments.decisions.materiality import weigh
from sengu.experiments.results.amounts import AmountFormat
from sengu.experiments.results.metrics import (
    DOWNTIME,
    FAILOVERS_TRUE,
    SPLIT_BRAIN,
    SPLIT_BRAIN_RISK,
    WRITES_LOST,
    Metric,
)
from sengu.experiments.study.analysis.sweep.labels import format_values
from sengu.experiments.study.analysis.sweep.metrics import FAILOVER_OUTAGE, SWEPT, WRITE_OUTAGE

if TYPE_CHECKING:
    from sengu.experiments.results.statistics.interval import Interval
    from sengu.experiments.study.analysis.verdict import SignTestCounts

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
        amount: the size of the difference, in the metric's unit.
        share: that size as a share of the larger value.
        max_share: the upper bound of that size, as a share of the first point's value, if known.
        years: the sign test of paired years, if only that is significant.
    """

    metric: Metric
    direction: Direction
    amount: float = 0.0
    share: float = 1.0
    max_share: float | None = None
    years: SignTestCounts | None = None

    @property
    def is_clear(self) -> bool:
        """Whether the difference is significant, and large enough to matter."""
        return self.direction != "unclear"

    @property
    def is_gain(self) -> bool:
        """Whether something bad is clearly lower."""
        return self.direction == "lower" and _is_bad(self.metric)

    @property
    def is_cost(self) -> bool:
        """Whether something bad is clearly higher."""
        return self.direction == "higher" and _is_bad(self.metric)

    @property
    def weighted_s(self) -> float:
        """The amount as weighted harm; 0 for a metric without a weight."""
        return weigh(self.metric, self.amount)


def _is_bad(metric: Metric) -> bool:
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

    @property
    def gains(self) -> list[Shift]:
        """The respects in which the end is clearly better."""
        return [shift for shift in self.shifts.values() if shift.is_gain]

    @property
    def costs(self) -> list[Shift]:
        """The respects in which the end is clearly worse."""
        return [shift for shift in self.shifts.values() if shift.is_cost]

    @property
    def size(self) -> tuple[float, float]:
        """A sort key: the clear shifts as weighted harm, and then as shares of their levels."""
        weighted_s = sum(shift.weighted_s for shift in self.clear)
        return weighted_s, sum(shift.share for shift in self.clear)

    def direction_of(self, metric: Metric) -> Direction:
        """Return the direction of a metric; it is unclear if a point lacks the metric."""
        return self.shifts[metric].direction if metric in self.shifts else "unclear"


class Caveat(NamedTuple):
    """A reason not to rely on a best value.

    Attributes:
        kind: it reacts faster, under a profile that cannot punish that; its gain is small; or most
            of its gain comes from guessed rates.
        rival: the point over which it gains.
        gain_s: that gain, in seconds of weighted harm a year.
        causes: the faults with guessed rates, the one with the largest gain first.
    """

    kind: Literal["unpunished", "small", "guessed"]
    rival: SweepPoint
    gain_s: float
    causes: Sequence[str] = ()


class Ranking(NamedTuple):
    """The points between which a designer can choose, by weighted harm.

    Attributes:
        points: those with the reference's rates, the one with the least weighted harm first.
        lowest: the first point, and the next ones as long as they are tied with it.
        rates: the values of the parameters that nobody chooses.
        caveat: the first reason not to rely on the lowest points, if any.
    """

    points: Sequence[SweepPoint]
    lowest: Sequence[SweepPoint]
    rates: Mapping[str, str]
    caveat: Caveat | None = None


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
        marks: the pair from the reference to each other point.
        lines: those of each parameter, the one through the reference first.
        metrics: the metrics that were compared; ``asked`` are those that the user named.
        dead_host: the host whose loss the outage per failover describes, if that was measured.
        ranking: None if only rates vary, or if the sample is too small to rank the points.
        focus: the pair that the conclusion and the title describe; None if no point has a mark.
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
    ranking: Ranking | None = None
    focus: PointPair | None = None
    store_risks: Sequence[Metric] = ()

    @property
    def parameters(self) -> list[str]:
        """The names of the parameters."""
        return list(self.reference.values)

    @property
    def pairs(self) -> list[PointPair]:
        """All pairs that were compared."""
        lines = [line for lines in self.lines.values() for line in lines]
        return [*self.marks.values(), *(pair for line in lines for pair in line.pairs)]

    def list_parallel(self, line: SweepLine, pair: PointPair) -> list[PointPair]:
        """Return the pair between the same two values on each line of a parameter."""
        step = line.value_of(pair.start), line.value_of(pair.end)
        return [
            candidate
            for other in self.lines[line.parameter]
            for candidate in other.pairs
            if (line.value_of(candidate.start), line.value_of(candidate.end)) == step
        ]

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


def bound_share(pairs: Sequence[PointPair], metric: Metric) -> float | None:
    """Return the largest relative change that any of the pairs may have; None if it is unknown."""
    shares = []
    for pair in pairs:
        shift = pair.shifts.get(metric)
        if shift is None or shift.max_share is None:
            return None
        shares.append(shift.max_share)
    return max(shares, default=None)


def choose_default_metrics(record: SweepRecord) -> list[Metric]:
    """Return the two or three metrics to draw.

    These are downtime, and the risk of a swept store; without one, the total risk or else another
    metric that changes. A third is added if they hide what the setting or the focus changes.
    """
    others = [SPLIT_BRAIN_RISK, *(metric for metric in record.metrics if metric != DOWNTIME)]
    changing = [metric for metric in others if record.varies(metric) and record.is_seen(metric)]
    risks = [SPLIT_BRAIN_RISK] if record.is_seen(SPLIT_BRAIN_RISK) else []

    drawn = [DOWNTIME, *(changing or risks)[:1]]
    if record.store_risks and risks:
        drawn = [DOWNTIME, max(record.store_risks, key=record.varies)]

    in_focus = [shift.metric for shift in record.focus.clear] if record.focus else []
    if in_focus and set(in_focus).isdisjoint(drawn):
        return [*drawn, in_focus[0]]
    if changing and set(changing).isdisjoint(drawn):
        return [*drawn, changing[0]]
    return drawn
