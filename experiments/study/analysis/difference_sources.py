"""Explain the difference between two designs by the faults that it comes from."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Mapping
from typing import TYPE_CHECKING, NamedTuple

from sengu.experiments.annual.estimate import HARM_OF
from sengu.experiments.results.metrics import HARM, Metric
from sengu.experiments.results.wording import cause_label

if TYPE_CHECKING:
    from sengu.experiments.annual.estimate import YearlyTotal
    from sengu.experiments.annual.sources import IncidentSource
    from sengu.experiments.study.analysis.recommendation import Recommendation


class DifferenceSource(NamedTuple):
    """The fault that explains most of the difference in an annual figure.

    Attributes:
        cause: its entry in the profile.
        target: its target; empty if no one target explains half of the difference.
        part, whole: its part of the difference, and the difference, in the unit of the metric.
    """

    metric: Metric
    cause: str
    target: str
    part: float
    whole: float

    def includes(self, source: IncidentSource) -> bool:
        """Return whether a source of either design belongs to it."""
        return source.cause == self.cause and self.target in ("", source.target)

    def describe(self, worse: str, better: str) -> str:
        """Say how much more one design has than another, and where that comes from."""
        part, whole = map(self.metric.format, (self.part, self.whole))
        amount = "all of it" if self.part >= self.whole or part == whole else f"{part} of it"
        target = f" ({self.target})" if self.target else ""
        excess = f"{worse} has {whole} more {self.metric.name} a year than {better}"
        return f"{excess}, {amount} from {cause_label(self.cause)}{target}"


def explain_differences(
    advice: Recommendation, years: Mapping[str, YearlyTotal]
) -> Iterator[tuple[str, str, DifferenceSource]]:
    """Yield each design that is behind in a mean, its best rival there, and the main source."""
    for name, year in years.items():
        for metric in HARM if name != advice.design else ():
            if rivals := [
                other for other in years if metric in advice.decisive.get((other, name), ())
            ]:
                rival = min(rivals, key=lambda other: years[other].mean_of(HARM_OF[metric]))
                yield name, rival, _find_main_source(metric, years[rival], year)
                break


def _find_main_source(metric: Metric, better: YearlyTotal, worse: YearlyTotal) -> DifferenceSource:
    """Return the main source of the excess of ``worse`` in downtime, split brain or lost writes."""
    by_cause, by_target = defaultdict[str, float](float), defaultdict[tuple[str, str], float](float)
    for sign, year in ((-1, better), (1, worse)):
        for fault in year.faults:
            amount = sign * fault.mean_of(HARM_OF[metric]) / metric.scale
            by_cause[fault.source.cause] += amount
            by_target[fault.source.cause, fault.source.target] += amount
    cause = max(by_cause, key=by_cause.__getitem__)
    whole, part = sum(by_cause.values()), by_cause[cause]
    targets = {target: amount for (own, target), amount in by_target.items() if own == cause}
    target = max(targets, key=targets.__getitem__)
    # A target that has more than its whole cause may only have another name in the other design.
    if whole / 2 <= targets[target] <= 1.5 * part:
        return DifferenceSource(metric, cause, target, targets[target], whole)
    return DifferenceSource(metric, cause, "", part, whole)
