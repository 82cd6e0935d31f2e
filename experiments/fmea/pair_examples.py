"""Explain a group of overlapping faults by a trial in which two do more harm than each alone.

The annual model stores only the targets of a pair. The example gives each fault its mean duration,
and starts the second halfway through the first.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Mapping
from itertools import islice, product
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.fmea.evaluator import FixEvaluator, Scenario
from sengu.experiments.fmea.examples import (
    MAX_ATTEMPTS,
    OPERATORS,
    SIMILAR,
    Example,
    default_duration_ns,
    list_faults,
    round_duration_ns,
)
from sengu.experiments.fmea.failure_modes import (
    BEGINS_NS,
    FailureMode,
    build_failure_mode,
    build_overlap,
)
from sengu.experiments.fmea.placements import Placement, locate_masters
from sengu.sim.clock import to_seconds

if TYPE_CHECKING:
    from sengu.experiments.annual.estimate import YearlyTotal
    from sengu.experiments.annual.incident_rows import IncidentRow
    from sengu.experiments.fmea.harm_groups import HarmGroup
    from sengu.experiments.fmea.survey import FaultOutcome

_HOUR_S: Final = 3600


class _Attempt(NamedTuple):
    """Two faults that may reproduce an overlap, and where the masters are before them."""

    first: FailureMode
    second: FailureMode
    placement: Placement


def find_pair_example(
    group: HarmGroup, year: YearlyTotal, evaluator: FixEvaluator
) -> Example | None:
    """Return a trial that does a group's harm, if possible; None if no fault can be injected.

    Operators are on call if the profile has them, since such a trial lasts for hours or days.
    """
    attempts = [*islice(_list_attempts(group, year, evaluator), MAX_ATTEMPTS)]
    crews = (OPERATORS, "") if evaluator.profile.people else ("",)
    example = None
    for operators, attempt in product(crews, attempts):
        mode = build_overlap(attempt.first, attempt.second)._replace(operators=operators)
        scenario = Scenario((), attempt.placement)
        if outcome := evaluator.replay_one(scenario, mode, evaluator.seeds[:1]):
            if _needs_both(outcome, attempt, group, evaluator):
                return Example(outcome, attempt.placement, shows_harm=True, is_required=True)
            example = Example(outcome, attempt.placement, shows_harm=False)
    return example


def _needs_both(
    outcome: FaultOutcome, attempt: _Attempt, group: HarmGroup, evaluator: FixEvaluator
) -> bool:
    """Return whether a trial exceeds its single faults by about as much as the group's pairs."""
    # Long faults overlap more often, so both may exceed their mean durations.
    least = group.amount / group.per_year / SIMILAR**2
    excess = outcome.amount_of(group.harm)
    is_total = group.harm == "lost writes" and bool(outcome.erased)
    if not outcome.reason_of(group.harm) or (excess < least and not is_total):
        return False
    both = outcome.mode
    for single in (attempt.first, attempt.second):
        mode = single._replace(operators=both.operators, runs_on_ns=both.end_ns - single.end_ns)
        if alone := evaluator.replay_one(Scenario((), attempt.placement), mode, outcome.seeds):
            excess -= alone.amount_of(group.harm)
            is_total = is_total and not alone.erased
    return is_total or excess >= least


def _list_attempts(
    group: HarmGroup, year: YearlyTotal, evaluator: FixEvaluator
) -> Iterator[_Attempt]:
    """Yield the targets of the pairs in each placement of the masters, the likeliest first."""
    amounts = defaultdict[object, float](float)
    pairs = {}
    for pair in group.pairs:
        names = pair.row.source.name, pair.second.name
        amounts[names] += pair.row.per_year * group.measure(pair.row)
        pairs[names] = pair
    starts = []
    for masters, share in year.placements.items():
        placement, stand_ins = locate_masters(evaluator.design.spec, masters)
        weight = share / 2 ** (len(placement.moves) + bool(stand_ins))
        starts += ((weight * amounts[key], pairs[key], placement, stand_ins) for key in pairs)
    for _, (row, source), placement, stand_ins in sorted(starts, key=lambda start: -start[0]):
        if first := _build_fault(row, stand_ins, BEGINS_NS, evaluator):
            at_ns = _round_ns(to_seconds(BEGINS_NS + (first.lasts_ns or BEGINS_NS) // 2))
            if second := _build_fault(row._replace(source=source), stand_ins, at_ns, evaluator):
                yield _Attempt(first, second, placement)


def _build_fault(
    row: IncidentRow, stand_ins: Mapping[str, str], at_ns: int, evaluator: FixEvaluator
) -> FailureMode | None:
    if (faults := next(list_faults(row, stand_ins, evaluator), None)) is None:
        return None
    spec = evaluator.profile.faults.get(row.source.cause)
    lasts_ns = default_duration_ns(faults[0])
    if spec and spec.lasts:
        lasts_ns = _round_ns(spec.lasts.mean_s)
    elif row.source.duration:
        lasts_ns = _round_ns(row.source.duration.value_at(0.5))
    return build_failure_mode(evaluator.design.spec, faults, lasts_ns, spec, at_ns)


def _round_ns(seconds: float) -> int:
    if seconds > 10 * _HOUR_S:
        seconds = round(seconds / _HOUR_S) * _HOUR_S
    return round_duration_ns(seconds)
