"""The points of a sweep, and the measured change of each metric between two of them."""

from collections import defaultdict
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.estimate.analysis.annual_estimates import AnnualEstimates
from sengu.experiments.estimate.analysis.fault_costs import FaultCost
from sengu.experiments.estimate.analysis.sweep.grid import group_into_lines, name_parameters
from sengu.experiments.estimate.analysis.sweep.labels import label_points
from sengu.experiments.estimate.analysis.sweep.metrics import (
    FAILOVER_OUTAGE,
    TRIAL_METRICS,
    WRITE_OUTAGE,
    add_store_metrics,
    add_write_outage,
    read_sweep_points,
    to_display,
)
from sengu.experiments.estimate.analysis.verdict import SignTestCounts
from sengu.experiments.estimate.decisions.lead import loses_failover
from sengu.experiments.estimate.decisions.materiality import is_material
from sengu.experiments.estimate.swept_parts import find_swept_stores
from sengu.experiments.results.margins import NOTABLE_S, judge_trials
from sengu.experiments.results.metrics import (
    FAILOVERS_FALSE,
    FAILOVERS_TRUE,
    REPORTED_COUNTERS,
    SPLIT_BRAIN_RISK,
    Metric,
)
from sengu.experiments.results.scale import Scale
from sengu.experiments.results.statistics.differences import difference_of_means, subtract_paired
from sengu.experiments.results.statistics.interval import Interval
from sengu.experiments.results.summary import DesignSummary, Point
from sengu.experiments.spec.profile import ProfileSpec
from sengu.models.base.spec.blocks import find_hypothetical, iter_blocks
from sengu.sim.distributions import Distribution, Weibull
from sengu.sim.distributions.text import describe_shape
lazy from sengu.experiments.estimate.fault_trials import ComparedFault, LossVerdicts

if TYPE_CHECKING:
    from sengu.experiments.estimate.failover_outages import FailoverOutages
    from sengu.experiments.estimate.result import StudyResult
    from sengu.experiments.study.plan import StudyPoint

# Unlike a field's annotation, an alias does not load the module that it names.
type _Losses = Mapping[str, LossVerdicts]
type _Faults = Sequence[ComparedFault]

_EVENTS: Final = (FAILOVERS_FALSE, *REPORTED_COUNTERS)

_RARE_PER_YEAR: Final = 0.1
"""Heuristic: nobody changes a design for fewer of those events, and the sample has too few."""


class MetricChange(NamedTuple):
    """One metric at two points; ``years`` is the sign test, if only that is significant.

    A count of false failovers ``is_relabelled`` if the same failovers now count as true ones.
    """

    metric: Metric
    before: Interval
    after: Interval
    difference: Interval
    years: SignTestCounts | None = None
    is_relabelled: bool = False

    @property
    def has_reliable_means(self) -> bool:
        """Whether the sample is large enough to quote both means."""
        return not (self.before.needed or self.after.needed)

    @property
    def is_significant(self) -> bool:
        """Whether the difference or the sign test is significant."""
        return bool(self.years) or (self.has_reliable_means and self.difference.is_significant)

    @property
    def matters(self) -> bool:
        """Whether the change is significant, and large enough to matter."""
        old = self.before.estimate_or_bound
        new = self.after.estimate_or_bound
        if self.metric in TRIAL_METRICS:
            return self.is_significant and judge_trials(old, new, NOTABLE_S) != "small"
        if self.metric in _EVENTS and (self.is_relabelled or abs(new - old) < _RARE_PER_YEAR):
            return False
        return self.is_significant and is_material(self.metric.total, new - old, max(old, new))


@dataclass(frozen=True)
class SweptPoints:
    """The points of a sweep.

    Attributes:
        current: each parameter's unchanged value, if it is swept.
        settings: the parameters that a designer chooses. Only these can have a best value.
        inputs: each point's design and profile, by its name; empty if they cannot be read.
        stores: the data stores whose settings are swept.
        losses: what the loss of each host and site does to each design, if that was tried.
        compared, fatal, fatal_today, later_fatal_today: as in `StudyContext`.
        profiles: the profiles of a comparison, by name.
        kept: the parameters that the design's ``keep`` protects.
        renamed: the user's new text for some labels of values.
    """

    estimates: AnnualEstimates
    summaries: Sequence[DesignSummary]
    current: Mapping[str, str] = field(default_factory=dict)
    outages: FailoverOutages | None = None
    settings: Sequence[str] = ()
    inputs: Mapping[str, StudyPoint] = field(default_factory=dict)
    stores: Sequence[str] = ()
    losses: _Losses = field(default_factory=dict)
    compared: _Faults = ()
    fatal: _Faults = ()
    fatal_today: Sequence[str] | None = None
    later_fatal_today: Sequence[str] | None = None
    profiles: Mapping[str, ProfileSpec] = field(default_factory=dict)
    kept: Sequence[str] = ()
    renamed: Mapping[str, str] = frozendict()
    _changes: dict[object, MetricChange | None] = field(default_factory=dict, init=False)

    @classmethod
    def of(cls, result: StudyResult) -> SweptPoints:
        """Return all points of a study."""
        summaries = [add_store_metrics(summary) for summary in read_sweep_points(result)]
        return cls(
            result.estimates,
            [add_write_outage(summary, result.context.outages) for summary in summaries],
            current=result.context.current,
            outages=result.context.outages,
            settings=_list_settings(result),
            inputs={point.design_name: point for point in result.points},
            stores=find_swept_stores([point.design for point in result.points]),
            losses=result.context.losses,
            compared=result.context.compared,
            fatal=result.context.fatal,
            fatal_today=result.context.fatal_today,
            later_fatal_today=result.context.later_fatal_today,
            profiles={point.profile_name: point.profile for point in result.points},
            kept=_list_kept(result),
        )

    @property
    def names(self) -> list[str]:
        """The names of the parameters."""
        return list(self.summaries[0].swept_values)

    @cached_property
    def labels(self) -> dict[str, dict[str, str]]:
        """The label of each parameter's value, by the name of the point."""
        labels = label_points({point.design: point.swept_values for point in self.summaries})
        return {
            design: {name: self.renamed.get(label, label) for name, label in values.items()}
            for design, values in labels.items()
        }

    @cached_property
    def fault_costs(self) -> Mapping[Point, Sequence[FaultCost]]:
        """The annual cost of each fault at each point."""
        return self.estimates.list_fault_costs()

    def find_inputs(self, point: DesignSummary) -> StudyPoint | None:
        """Return a point's design and profile; None if they cannot be read."""
        inputs = self.inputs.get(point.design)
        if inputs is None or inputs.profile_name == point.profile:
            return inputs
        return replace(inputs, profile_name=point.profile, profile=self.profiles[point.profile])

    @cached_property
    def hypothetical(self) -> dict[str, dict[str, str]]:
        """The result of `find_hypothetical` for each point."""
        return {name: find_hypothetical(point.design) for name, point in self.inputs.items()}

    @cached_property
    def hypothetical_values(self) -> frozenset[tuple[str, str]]:
        """The parameters and labels of the swept values that the real programs do not offer."""
        return frozenset(
            (name, label)
            for design, labels in self.labels.items()
            for name, label in labels.items()
            for path in self.hypothetical.get(design, ())
            if f".{name.replace('_', '-')}." in f".{path}."
        )

    @cached_property
    def distributions(self) -> dict[tuple[str, ...], dict[str, Distribution]]:
        """Each distribution that differs between the points, by its path and the point's name."""
        by_path = defaultdict[tuple[str, ...], dict[str, Distribution]](dict)
        for design, point in self.inputs.items():
            profile = point.profile.model_copy(update={"faults": point.profile.scaled_faults})
            for path, block in (*iter_blocks(point.design), *iter_blocks(profile)):
                for name, value in block:
                    if isinstance(value, Distribution):
                        by_path[*path, name][design] = value
        return {path: values for path, values in by_path.items() if len({*values.values()}) > 1}

    @cached_property
    def reshaped(self) -> dict[tuple[str, ...], dict[str, Distribution]]:
        """Those of the `distributions` whose shape differs."""
        return {
            path: values
            for path, values in self.distributions.items()
            if len({*map(_describe_tail, values.values())}) > 1
        }

    @property
    def varies_distribution(self) -> bool:
        """Whether the points differ in the shape of a distribution, and not only in its mean."""
        return bool(self.reshaped)

    @property
    def varies_only_rates(self) -> bool:
        """Whether a sweep varies no setting, so that there is nothing to choose."""
        return bool(self.names) and not self.settings

    @property
    def store_risks(self) -> list[Metric]:
        """The split-brain risks of the swept stores, if the total includes other stores."""
        if len(self.summaries[0].stores) < 2:
            return []
        risks = [SPLIT_BRAIN_RISK.of_store(store) for store in self.stores]
        return [risk for risk in risks if self.summaries[0].estimate(risk)]

    @property
    def store_metrics(self) -> list[Metric]:
        """The metrics of the swept stores that the figures of the whole design would hide."""
        if self.outages and self.outages.outlasts_store:
            return [*self.store_risks, WRITE_OUTAGE]
        return self.store_risks

    def find_reference(self, points: Sequence[DesignSummary]) -> DesignSummary:
        """Return the first of the points that have the most current values."""

        def count_current(point: DesignSummary) -> int:
            return len(self.current.items() & point.swept_values.items())

        return max(points, key=count_current)

    def read_rates(self, point: DesignSummary) -> dict[str, str]:
        """Return the labels of a point's values that nobody chooses; none if only those vary."""
        values = self.labels[point.design] if self.settings else {}
        return {name: value for name, value in values.items() if name not in self.settings}

    @cached_property
    def groups(self) -> list[list[DesignSummary]]:
        """The points with the same profile and rates; only those are compared."""
        groups: dict[tuple[str, ...], list[DesignSummary]] = {}
        for point in self.summaries:
            groups.setdefault((point.profile, *self.read_rates(point).values()), []).append(point)
        return list(groups.values())

    @cached_property
    def references(self) -> dict[str, DesignSummary]:
        """The point with which each one is compared, by name: the reference of its group."""
        references: dict[str, DesignSummary] = {}
        for group in self.groups:
            references |= dict.fromkeys([each.design for each in group], self.find_reference(group))
        return references

    def leaves_users_down(self, design: str) -> bool:
        """Return whether users stay down after the death of a host that another design survives."""
        if self.outages is None:
            return False
        list_fatal = self.outages.list_fatal_hosts
        return any({*list_fatal(design)} - {*list_fatal(other.design)} for other in self.summaries)

    def list_unsafe(self, designs: Sequence[str], today: str | None) -> list[str]:
        """Return those of some designs that lose a failover which today's design has.

        If nothing is known of that, it is taken to have the failovers of all of them. A single
        point of failure that only moves to another host loses none.
        """
        if self.outages is None:
            return []

        fatal = {design: self.outages.list_fatal_hosts(design) for design in designs}
        accepted = self.outages.list_fatal_hosts(today) if today else self.fatal_today
        if accepted is None:
            accepted = list(set.intersection(*map(set, fatal.values())))

        owners = [
            self.inputs[name] for name in ([today] if today else designs) if name in self.inputs
        ]
        hosts = {*each.design.hosts for each in owners} or {*each for each in fatal.values()}
        losing = [design for design in designs if loses_failover(fatal[design], accepted, hosts)]
        master = {self.outages.host}.difference(accepted)
        unsafe = {
            design
            for design in losing
            if len(fatal[design]) > len(accepted) or not master.isdisjoint(fatal[design])
        }

        # The second failover counts like the first.
        counts = {design: self.outages.count_fatal_hosts(design) for design in designs}
        limit = self.outages.count_fatal_hosts(today) if today else self._count_fatal_today()
        if limit is None:
            limit = min(counts.values())
        later = self.outages.later_fatal_hosts
        unsafe.update(each for each in designs if later.get(each) and counts[each] > limit)
        return [design for design in designs if design in unsafe]

    def _count_fatal_today(self) -> int | None:
        """Return the fatal hosts of an unchanged design that is not swept, in any placement."""
        if self.fatal_today is None:
            return None
        return len(self.fatal_today) + len(self.later_fatal_today or ())

    @property
    def all_lose_a_failover(self) -> bool:
        """Whether today's design is not swept, and survives more deaths than each point."""
        if self.outages is None or self.fatal_today is None:
            return False
        designs = [each.design for each in self.summaries]
        first = min(len(self.outages.list_fatal_hosts(design)) for design in designs)
        in_all = min(map(self.outages.count_fatal_hosts, designs))
        return first > len(self.fatal_today) or in_all > (self._count_fatal_today() or 0)

    def list_lines(self, name: str) -> list[list[DesignSummary]]:
        """Return the finished points of each line of a parameter, the reference's line first."""
        lines = group_into_lines([point for point in self.summaries if point.runs], name)
        reference = self.find_reference(self.summaries)
        return sorted(lines, key=lambda line: reference not in line)

    def fit_scale(self, metric: Metric) -> Scale:
        """Return the scale for a metric's display values."""
        values = (point.estimate(metric) for point in self.summaries)
        return Scale.fit(metric, (to_display(value, metric).estimate for value in values if value))

    def compare(
        self, metric: Metric, start: DesignSummary, end: DesignSummary
    ) -> MetricChange | None:
        """Return the change of a metric; None if either point lacks it."""
        key = metric, start.point, end.point
        if key not in self._changes:
            self._changes[key] = self._measure(metric, start, end)
        return self._changes[key]

    def _measure(
        self, metric: Metric, start: DesignSummary, end: DesignSummary
    ) -> MetricChange | None:
        before = start.estimate(metric)
        after = end.estimate(metric)
        if before is None or after is None:
            return None

        change = MetricChange(metric, before, after, self._subtract(metric, start, end))
        if metric == FAILOVERS_FALSE:
            old, new = (float(each.estimate(FAILOVERS_TRUE) or 0.0) for each in (start, end))
            gap = after.estimate - before.estimate
            change = change._replace(is_relabelled=(old - new) * gap > gap * gap / 2)
        if change.is_significant or before.estimate == after.estimate:
            return change
        if change.difference.is_left_open:
            return change

        # The interval of whole years allows for a long outage that was not observed, so it can
        # contain zero although every year moves the same way.
        values = self.estimates.paired_years((start.point, end.point), metric)
        if not values:
            return change

        gaps = subtract_paired(values[end.design], values[start.design])
        years = SignTestCounts(
            less=int((gaps < 0).sum()), more=int((gaps > 0).sum()), years=gaps.size
        )
        agrees_with_means = (years.more > years.less) == (after.estimate > before.estimate)
        if agrees_with_means and years.is_significant():
            return change._replace(years=years)
        return change

    def _subtract(self, metric: Metric, start: DesignSummary, end: DesignSummary) -> Interval:
        if metric == FAILOVER_OUTAGE and self.outages:
            return self.outages.subtract(end.design, start.design)
        if metric == WRITE_OUTAGE and self.outages:
            return self.outages.of_writes.subtract(end.design, start.design)

        paired = self.estimates.difference(metric, end.point, start.point)
        if paired is not None:
            return paired

        # Detection time and load have no paired estimate; the unpaired interval is wider.
        before = _bound_zeros(start.numbers[metric.number])
        after = _bound_zeros(end.numbers[metric.number])
        return difference_of_means(after, before)


def _describe_tail(distribution: Distribution) -> str:
    """Name the shape of a distribution, in the same words if only its notation differs."""
    is_exponential = isinstance(distribution, Weibull) and distribution.shape == 1
    return "exponential" if is_exponential else describe_shape(distribution)


def _bound_zeros(mean: Interval) -> Interval:
    """Return the mean of a sample of zeros as an ordinary interval, with an upper bound."""
    if not mean.p_any_high:
        return mean
    return replace(mean, high=mean.high or 0.0, p_any_high=None)


def _list_kept(result: StudyResult) -> list[str]:
    """Return the swept parameters that the design's constraints do not allow to change."""
    paths = result.context.paths
    design = result.points[0].design if paths and result.points else None
    if design is None or design.constraints is None:
        return []

    named = zip(name_parameters(paths), paths, strict=True)
    return [name for name, path in named if design.constraints.keeps(design, path.split("."))]


def _list_settings(result: StudyResult) -> list[str]:
    """Return the parameters that change the design, except the rates of its workload."""
    designs = {point.design_name: point.design for point in result.points}
    summaries = result.estimates.summaries

    def has_other_design(line: Sequence[DesignSummary]) -> bool:
        first, *others = (designs.get(point.design) for point in line)
        return any(design != first for design in others)

    settings = []
    for name in summaries[0].swept_values:
        changes_design = any(map(has_other_design, group_into_lines(summaries, name)))
        if changes_design and not name.endswith("rate"):
            settings.append(name)
    return settings
