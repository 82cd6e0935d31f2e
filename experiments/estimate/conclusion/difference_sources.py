"""Explain the difference between two designs by the faults that it comes from."""

from collections import defaultdict
from collections.abc import Iterator, Mapping
from typing import NamedTuple

from sengu.experiments.phrases import QUOTED
from sengu.experiments.results.metrics import HARM, SPLIT_BRAIN, SPLIT_BRAIN_RISK, Metric
from sengu.experiments.results.wording import cause_label
lazy from sengu.experiments.estimate.annual.estimate import YearlyTotal
lazy from sengu.experiments.estimate.annual.sources import IncidentSource
lazy from sengu.experiments.estimate.conclusion.record import Choice


class DifferenceSource(NamedTuple):
    """The fault that explains most of the difference in an annual figure.

    Attributes:
        cause: its entry in the profile.
        target: its target; empty if no one target explains half of the difference.
        part: the difference that is due to this fault, in the unit of the metric.
        whole: the difference that is due to all faults, in the same unit.
    """

    metric: Metric
    cause: str
    target: str
    part: float
    whole: float

    def includes(self, source: IncidentSource) -> bool:
        """Return whether a source of incidents, in either design, has this cause and target."""
        return source.cause == self.cause and self.target in ("", source.target)

    def describe(self, worse: str) -> str:
        """Say how much of a design's excess comes from this fault."""
        part = self.metric.format(self.part)
        whole = self.metric.format(self.whole)
        explains_all = self.part >= self.whole or part == whole
        amount = "all" if explains_all else part

        fault = cause_label(self.cause)
        if self.target:
            fault += f" ({self.target})"
        return f"{fault}: {amount} of the extra {self.metric.name} of {worse}"


def explain_differences(choice: Choice, years: Mapping[str, YearlyTotal]) -> Iterator[str]:
    """Name the main source of the step's largest gain, and of its largest cost.

    ``years`` has each design's annual estimate; whole years have none.
    """
    step = choice.step
    if not years or step is None or choice.advice is None:
        return

    pair = step.end.name, step.start.name
    costs = [change for change in step.costs if change.decides]
    for change in (*step.gains[:1], *costs[:1]):
        better, worse = reversed(pair) if change.is_rise else pair
        metric = SPLIT_BRAIN if change.metric == SPLIT_BRAIN_RISK else change.metric
        if metric in HARM and metric in choice.advice.clear[better, worse]:
            source = _find_main_source(metric, years[better], years[worse])
            yield source.describe(QUOTED.format(worse))


def _find_main_source(metric: Metric, better: YearlyTotal, worse: YearlyTotal) -> DifferenceSource:
    """Return the main source of the excess of ``worse`` in downtime, split brain or lost writes."""
    excess_by_cause: dict[str, float] = defaultdict(float)
    excess_by_target: dict[str, dict[str, float]] = defaultdict(lambda: defaultdict(float))
    for sign, year in ((-1, better), (1, worse)):
        for fault in year.faults:
            amount = sign * fault.mean_of(metric) / metric.scale
            excess_by_cause[fault.source.cause] += amount
            excess_by_target[fault.source.cause][fault.source.target] += amount
    whole = sum(excess_by_cause.values())

    main_cause = max(excess_by_cause, key=lambda cause: excess_by_cause[cause])
    cause_excess = excess_by_cause[main_cause]

    targets = excess_by_target[main_cause]
    main_target = max(targets, key=lambda target: targets[target])
    target_excess = targets[main_target]

    explains_half = target_excess >= whole / 2
    # A target that has more than its whole cause may only have another name in the other design.
    may_be_renamed = target_excess > 1.5 * cause_excess
    if explains_half and not may_be_renamed:
        return DifferenceSource(
            metric=metric, cause=main_cause, target=main_target, part=target_excess, whole=whole
        )
    return DifferenceSource(
        metric=metric, cause=main_cause, target="", part=cause_excess, whole=whole
    )
