"""Explain a group of overlapping faults by a trial that reproduces a typical pair."""

from collections.abc import Iterator, Mapping
from itertools import islice, product
from typing import Final, NamedTuple

from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.variants import Scenario
from sengu.experiments.assessment.incidents.examples import (
    MAX_ATTEMPTS,
    SIMILAR,
    Example,
    StartState,
    default_duration_ns,
    find_spec,
    list_faults,
    list_start_states,
    round_duration_ns,
)
from sengu.experiments.assessment.incidents.harm_groups import HarmGroup
from sengu.experiments.estimate.annual.estimate import YearlyTotal
from sengu.experiments.estimate.annual.incident_rows import FaultPair, IncidentRow
from sengu.experiments.outcomes.failure_modes import (
    BEGINS_NS,
    FailureMode,
    build_failure_mode,
    build_overlap,
)
from sengu.experiments.outcomes.fault_outcome import FaultOutcome
from sengu.experiments.outcomes.operator_trials import OPERATORS
from sengu.experiments.outcomes.placements import Placement
from sengu.experiments.simulation.trials.causes import HarmKind
from sengu.sim.clock import to_seconds

_HOUR_S: Final = 3600


class _Candidate(NamedTuple):
    """A pair of the annual estimate, and a state in which it may have begun."""

    pair: FaultPair
    start: StartState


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
    attempts = list(islice(_list_attempts(group, year, evaluator), MAX_ATTEMPTS))
    operator_choices = (OPERATORS, "") if evaluator.profile.people else ("",)

    fallback = None
    for operators, attempt in product(operator_choices, attempts):
        mode = build_overlap(attempt.first, attempt.second)._replace(operators=operators)
        outcome = evaluator.trials.replay_one(
            Scenario((), attempt.placement), mode, evaluator.seeds[:1]
        )
        if outcome is None:
            continue

        if _needs_both_faults(outcome, attempt, group.harm, evaluator):
            return Example(outcome, attempt.placement, shows_harm=True, is_required=True)
        fallback = Example(outcome, attempt.placement, shows_harm=False)
    return fallback


def _needs_both_faults(
    outcome: FaultOutcome, attempt: _Attempt, harm: HarmKind, evaluator: FixEvaluator
) -> bool:
    """Return whether a trial exceeds its single faults by about as much as its pair does.

    A loss of all data counts too, unless one of the faults causes it alone.
    """
    if not outcome.reason_of(harm):
        return False

    least_excess = attempt.excess / SIMILAR
    excess = outcome.amount_of(harm)
    loses_all_data = harm == "lost writes" and bool(outcome.erased)
    if excess < least_excess and not loses_all_data:
        return False

    # Subtract what each fault does alone, with the same operators, seeds and end.
    overlap = outcome.mode
    scenario = Scenario((), attempt.placement)
    for single in (attempt.first, attempt.second):
        runs_on_ns = overlap.end_ns - single.end_ns
        mode = single._replace(operators=overlap.operators, runs_on_ns=runs_on_ns)
        alone = evaluator.trials.replay_one(scenario, mode, outcome.seeds)
        if alone is None:
            continue

        excess -= alone.amount_of(harm)
        if alone.erased:
            loses_all_data = False

    return loses_all_data or excess >= least_excess


def _list_attempts(
    group: HarmGroup, year: YearlyTotal, evaluator: FixEvaluator
) -> Iterator[_Attempt]:
    """Yield the pairs as faults to inject, the most typical first."""
    typical_excess = group.measure(group.find_typical(group.rows))

    candidates = []
    for pair in group.pairs:
        excess = group.measure(pair.row)
        likeness = min(excess / typical_excess, typical_excess / excess)
        for start in list_start_states(pair.row, likeness, year, evaluator.design.spec):
            candidates.append(_Candidate(pair=pair, start=start))
    candidates.sort(key=lambda candidate: -candidate.start.weight)

    for pair, start in candidates:
        faults = _build_faults(pair, start.stand_ins, evaluator)
        if faults is None:
            continue

        first, second = faults
        excess = group.measure(pair.row)
        yield _Attempt(first=first, second=second, placement=start.placement, excess=excess)


def _build_faults(
    pair: FaultPair, stand_ins: Mapping[str, str], evaluator: FixEvaluator
) -> tuple[FailureMode, FailureMode] | None:
    """Return both faults. Without a known delay, the second begins halfway through the first."""
    first = _build_fault(pair.row, stand_ins, BEGINS_NS, evaluator)
    if first is None:
        return None

    delay_s = pair.delay_s
    if delay_s is None:
        delay_s = to_seconds(first.lasts_ns) / 2
    second_at_ns = _round_ns(to_seconds(BEGINS_NS) + delay_s)

    second_row = pair.row._replace(source=pair.second, lasts_s=pair.second_s)
    second = _build_fault(second_row, stand_ins, second_at_ns, evaluator)
    if second is None:
        return None
    return first, second


def _build_fault(
    row: IncidentRow, stand_ins: Mapping[str, str], at_ns: int, evaluator: FixEvaluator
) -> FailureMode | None:
    """Return the first way to inject an incident's fault; None if there is none."""
    faults = next(list_faults(row, stand_ins, evaluator), None)
    if faults is None:
        return None

    spec = find_spec(row.source, evaluator)
    lasts_ns: int | None
    if row.source.duration and row.lasts_s:
        lasts_ns = _round_ns(row.lasts_s)
    elif spec and spec.lasts:
        lasts_ns = _round_ns(spec.lasts.mean_s)
    else:
        lasts_ns = default_duration_ns(faults[0])

    return build_failure_mode(evaluator.design.spec, faults, lasts_ns, spec, at_ns)


def _round_ns(seconds: float) -> int:
    """Round a time for the reader; above ten hours, to whole hours."""
    if seconds > 10 * _HOUR_S:
        seconds = round(seconds / _HOUR_S) * _HOUR_S
    return round_duration_ns(seconds)
