"""Coverage: the share of each notable annual harm that some findings explain, and the rest.

A finding explains its incidents only if it states their cause.
"""

from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence
from typing import Final, NamedTuple

from sengu.experiments.assessment.findings.explanation import describe_source
from sengu.experiments.assessment.findings.finding import Finding
from sengu.experiments.assessment.incidents.examples import SIMILAR
from sengu.experiments.assessment.incidents.harm_groups import HarmGroup, is_notable_risk
from sengu.experiments.estimate.annual.estimate import YearlyTotal
from sengu.experiments.estimate.annual.sources import IncidentSource
from sengu.experiments.results.margins import NOTEWORTHY
from sengu.experiments.results.metrics import DOWNTIME, SPLIT_BRAIN_RISK, WRITES_LOST, Metric
from sengu.experiments.results.schema import AFTERMATH
from sengu.experiments.spec.profile import ProfileSpec
from sengu.models.assembly.design.design import DesignSpec

ANNUAL_HARMS: Final = (DOWNTIME, SPLIT_BRAIN_RISK, WRITES_LOST)
"""The harms in the annual rows of the first screen."""


class UnexplainedSource(NamedTuple):
    """The fault with the most harm that no finding explains, in all entries of a profile.

    Attributes:
        cause: the name of its costliest entry, such as ``zone-cut``.
        event: the fault on its main targets, as a clause, such as ``east-third is cut``. It is
            empty for the harm that follows no recent fault.
        share: its unexplained harm as a share of the annual total, from 0 to 1.
    """

    cause: str
    event: str
    share: float


class HarmCoverage(NamedTuple):
    """The share of an annual harm that findings explain, from 0 to 1, and the main other source."""

    metric: Metric
    explained: float
    largest_gap: UnexplainedSource | None

    @property
    def is_mostly_unexplained(self) -> bool:
        """Whether most of the harm has no finding; `largest_gap` is then known."""
        return self.explained < 0.5


def measure_coverage(
    findings: Iterable[Finding],
    year: YearlyTotal,
    design: DesignSpec,
    profile: ProfileSpec,
    metrics: Iterable[Metric] = ANNUAL_HARMS,
) -> list[HarmCoverage]:
    """Return how much of each notable harm of a year some of its findings explain."""
    groups = [*finding.groups for finding in findings if finding.known_cause]

    coverages = []
    for metric in metrics:
        if not _is_notable(metric, year):
            continue

        total = year.mean_of(metric)
        explained = sum(group.amount_of(metric) for group in groups)
        remainders = _subtract_groups(year, groups, metric)
        gap = _find_largest_gap(remainders, total, design, profile)
        share = min(1.0, explained / total)
        coverages.append(HarmCoverage(metric=metric, explained=share, largest_gap=gap))
    return coverages


def _is_notable(metric: Metric, year: YearlyTotal) -> bool:
    total = year.mean_of(metric)
    if metric == SPLIT_BRAIN_RISK:
        return is_notable_risk(total)
    return total >= NOTEWORTHY[metric]


class _Remainder(NamedTuple):
    """The annual harm of a fault on one target that no finding explains."""

    source: IncidentSource
    amount: float


def _subtract_groups(
    year: YearlyTotal, groups: Iterable[HarmGroup], metric: Metric
) -> dict[str, list[_Remainder]]:
    """Return the harm of each fault that is in none of the groups, by its name in the profile."""
    explained = defaultdict[tuple[str, str], float](float)
    for group in groups:
        for target in group.targets:
            explained[group.source.cause, target] += group.amount_of(metric) / len(group.targets)

    remainders = defaultdict[str, list[_Remainder]](list)
    for fault in year.faults:
        source = fault.source
        amount = fault.mean_of(metric) - explained[source.cause, source.target]
        remainders[source.cause].append(_Remainder(source=source, amount=amount))
    return remainders


def _find_largest_gap(
    remainders: Mapping[str, Sequence[_Remainder]],
    total: float,
    design: DesignSpec,
    profile: ProfileSpec,
) -> UnexplainedSource | None:
    """Return the fault with the largest remainder, if any has one."""
    parts_of = {cause: _list_same_fault(cause, remainders, profile) for cause in remainders}
    amounts = {cause: _sum_amounts(parts) for cause, parts in parts_of.items()}
    cause = max(amounts, key=lambda cause: (amounts[cause], _sum_amounts(remainders[cause])))
    if amounts[cause] <= 0:
        return None

    by_target = defaultdict[str, float](float)
    for part in parts_of[cause]:
        by_target[part.source.target] += part.amount
    largest = max(by_target.values())
    targets = sorted(target for target, amount in by_target.items() if SIMILAR * amount >= largest)
    sources = [part.source for part in parts_of[cause] if part.source.target in targets]

    event = ""
    if cause != AFTERMATH:
        event = describe_source(sources, targets, design, profile, is_short=True)
    return UnexplainedSource(cause=cause, event=event, share=min(1.0, amounts[cause] / total))


def _list_same_fault(
    cause: str, remainders: Mapping[str, Sequence[_Remainder]], profile: ProfileSpec
) -> list[_Remainder]:
    """Return the remainders of an entry, and of all others with the same verb on such targets.

    A disk stalls in both ``disk-stall`` and ``volume-outage``, for example.
    """
    spec = profile.faults.get(cause)
    if spec is None:
        return list(remainders[cause])

    targets = {part.source.target for part in remainders[cause]}
    parts: list[_Remainder] = []
    for other, other_parts in remainders.items():
        has_same_verb = other in profile.faults and profile.faults[other].fault == spec.fault
        if has_same_verb and any(part.source.target in targets for part in other_parts):
            parts += other_parts
    return parts


def _sum_amounts(parts: Iterable[_Remainder]) -> float:
    return sum(part.amount for part in parts)
