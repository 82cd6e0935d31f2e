"""Explain a group of overlapping faults by a trial that reproduces a typical pair."""

from __future__ import annotations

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
    from sengu.experiments.annual.incident_rows import FaultPair, IncidentRow
    from sengu.experiments.fmea.harm_groups import HarmGroup
    from sengu.experiments.fmea.survey import FaultOutcome

_HOUR_S: Final = 3600


class _Attempt(NamedTuple):
    """Two faults that may reproduce a pair with some ``excess`` harm, and where the masters are."""

    first: FailureMode
    second: FailureMode
    placement: Placement
    excess: float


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
    """Return whether a trial exceeds its single faults by about as much as its pair does."""
    least = attempt.excess / SIMILAR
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
    """Yield the pairs as faults to inject, the most typical first."""
    typical = group.measure(group.find_typical(group.rows))
    starts = []
    for pair in group.pairs:
        excess = group.measure(pair.row)
        likeness = min(excess / typical, typical / excess)
        shares = year.placements if pair.row.masters is None else {pair.row.masters: 1.0}
        for masters, share in shares.items():
            placement, stand_ins = locate_masters(evaluator.design.spec, masters)
            weight = likeness * share / 2 ** (len(placement.moves) + bool(stand_ins))
            starts.append((weight, pair, placement, stand_ins))
    for _, pair, placement, stand_ins in sorted(starts, key=lambda start: -start[0]):
        if faults := _build_faults(pair, stand_ins, evaluator):
            first, second = faults
            yield _Attempt(first, second, placement, group.measure(pair.row))


def _build_faults(
    pair: FaultPair, stand_ins: Mapping[str, str], evaluator: FixEvaluator
) -> tuple[FailureMode, FailureMode] | None:
    """Return both faults. Without a known delay, the second begins halfway through the first."""
    if (first := _build_fault(pair.row, stand_ins, BEGINS_NS, evaluator)) is None:
        return None
    delay_s = to_seconds(first.lasts_ns) / 2 if pair.delay_s is None else pair.delay_s
    at_ns = _round_ns(to_seconds(BEGINS_NS) + delay_s)
    row = pair.row._replace(source=pair.second, lasts_s=pair.second_s)
    second = _build_fault(row, stand_ins, at_ns, evaluator)
    return (first, second) if second else None


def _build_fault(
    row: IncidentRow, stand_ins: Mapping[str, str], at_ns: int, evaluator: FixEvaluator
) -> FailureMode | None:
    if (faults := next(list_faults(row, stand_ins, evaluator), None)) is None:
        return None
    spec = evaluator.profile.faults.get(row.source.cause)
    lasts_ns = default_duration_ns(faults[0])
    if row.source.duration and row.lasts_s:
        lasts_ns = _round_ns(row.lasts_s)
    elif spec and spec.lasts:
        lasts_ns = _round_ns(spec.lasts.mean_s)
    return build_failure_mode(evaluator.design.spec, faults, lasts_ns, spec, at_ns)


def _round_ns(seconds: float) -> int:
    if seconds > 10 * _HOUR_S:
        seconds = round(seconds / _HOUR_S) * _HOUR_S
    return round_duration_ns(seconds)
