"""Screening: find the changes, and pairs of changes, that help against one finding's fault.

A change is tried first on the finding's worst trial alone, and only then on all its trials. A *gap*
is a weakness that the change leaves or adds; a second change may close it.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from functools import partial
from typing import TYPE_CHECKING, Final

from sengu.experiments.fixes.candidates.changes import (
    add_joint_changes,
    are_disjoint,
    candidate_fixes,
    join_compatible,
    may_mitigate,
    select_involved,
)
from sengu.experiments.fixes.candidates.redundancy import preserve_redundancy
from sengu.experiments.fixes.candidates.tiebreakers import plan_third_site
from sengu.experiments.fixes.separate.attribution import MIN_EFFECT
from sengu.experiments.fmea.differences.changes import is_reduced, worsened_harm
from sengu.experiments.fmea.differences.evaluator import FixEvaluator, Scenario
from sengu.experiments.fmea.differences.regressions import Regression
from sengu.experiments.fmea.findings.finding import Finding
from sengu.experiments.fmea.findings.harm_rules import weaknesses_of
from sengu.experiments.fmea.trials.fault_row import fault_row
from sengu.experiments.fmea.trials.placements import INITIAL
from sengu.experiments.simulation.maps import count_local_workers
from sengu.models.base.changes import combine
from sengu.models.base.override import parse_override

if TYPE_CHECKING:
    from sengu.experiments.fmea.trials.survey import FaultOutcome
    from sengu.experiments.simulation.trials.causes import HarmKind
    from sengu.models.assembly.design.design import DesignSpec
    from sengu.models.base.system import Harm, ProposedChange

TARGETED_HARMS: Final[dict[HarmKind, tuple[Harm, ...]]] = {
    "outage": ("outage",),
    "lost redundancy": ("outage",),
    "split brain": ("split brain", "lost writes"),
    "lost writes": ("lost writes", "split brain"),
}
"""The changes that may help against each harm, by what they are meant for; the main one first."""


def replay_worst(
    finding: Finding, evaluator: FixEvaluator, settings: tuple[str, ...]
) -> FaultOutcome | None:
    """Replay a finding's worst trial with some overrides; None if they are invalid."""
    seeds = range(finding.seed, finding.seed + 1)
    return evaluator.replay_one(Scenario(settings, finding.placement), finding.outcome.mode, seeds)


def prefetch_worst(
    finding: Finding, evaluator: FixEvaluator, changes: Iterable[ProposedChange]
) -> Iterator[ProposedChange]:
    """Yield some changes, and prefetch `replay_worst` for two of them per worker."""
    changes = list(changes)
    seeds = range(finding.seed, finding.seed + 1)
    size = 2 * count_local_workers(evaluator.map_over)
    for first in range(0, len(changes), size):
        group = changes[first : first + size]
        scenarios = [Scenario(change.settings, finding.placement) for change in group]
        evaluator.prefetch(scenarios, finding.outcome.mode, seeds)
        yield from group


def reduces(finding: Finding, evaluator: FixEvaluator, settings: tuple[str, ...]) -> bool:
    """Return whether some overrides reduce the harm of a finding over all its trials."""
    after = evaluator.replay_one(Scenario(settings, finding.placement), finding.outcome.mode)
    return after is not None and is_reduced(finding.outcome, after, finding.harm)


def _helps_worst(finding: Finding, evaluator: FixEvaluator, change: ProposedChange) -> bool:
    """Return whether a change reduces the harm of a finding's worst trial."""
    before = replay_worst(finding, evaluator, ())
    after = replay_worst(finding, evaluator, change.settings)
    return before is not None and after is not None and is_reduced(before, after, finding.harm)


def _has_effect(finding: Finding, evaluator: FixEvaluator, change: ProposedChange) -> bool:
    """Return whether a change reduces the harm of a finding's worst trial, or alters its cause."""
    after = replay_worst(finding, evaluator, change.settings)
    if after is None:
        return False

    has_less_harm = after.amount_of(finding.harm) < (1 - MIN_EFFECT) * finding.amount
    has_other_cause = after.reason_of(finding.harm).mechanism != finding.reason.mechanism
    return has_less_harm or has_other_cause or _helps_worst(finding, evaluator, change)


def addresses_cause(finding: Finding, settings: Iterable[str]) -> bool:
    """Return whether some overrides change an option that is shown to cause a finding."""
    keys = {parse_override(setting).key for setting in settings}
    return not keys.isdisjoint(option.key for option in finding.blamed)


def list_candidates(
    finding: Finding, evaluator: FixEvaluator, design: DesignSpec | None = None
) -> list[ProposedChange]:
    """Return the changes that may help against a finding, the likeliest first.

    The likeliest are those of a setting that its cause names, and then the settings that `sengu
    check` advises, singly and together. ``design`` replaces the evaluator's, in a pair.
    """
    spec = design or evaluator.design.spec
    changes = candidate_fixes(spec, TARGETED_HARMS[finding.harm])
    changes.sort(key=lambda change: not addresses_cause(finding, change.settings[:1]))

    involved = select_involved(spec, changes, finding.stores)
    relevant = [change for change in involved if may_mitigate(change, finding.fault)]
    candidates = list(add_joint_changes(relevant))[: evaluator.budget.screened]

    advised = [] if design else _list_advised(finding, evaluator, candidates)
    return list(dict.fromkeys(advised + candidates))


def _list_advised(
    finding: Finding, evaluator: FixEvaluator, changes: Sequence[ProposedChange]
) -> list[ProposedChange]:
    """Return the settings that `sengu check` advises, if any, after those that a cause names."""
    cures = []
    for change in changes:
        is_plain_setting = not change.needs_power_control and not change.changes_topology
        if is_plain_setting and evaluator.cures_violation(change):
            cures.append(change)
    if not cures:
        return []

    blamed = [change for change in changes if addresses_cause(finding, change.settings[:1])]
    return [*blamed, *cures, _join_needed(finding, evaluator, cures)]


def _join_needed(
    finding: Finding, evaluator: FixEvaluator, changes: Sequence[ProposedChange]
) -> ProposedChange:
    """Merge some changes, but leave out each without which they still help against a finding."""
    joined = join_compatible(changes)
    if not _helps_worst(finding, evaluator, joined):
        return joined

    needed = list(changes)
    for change in reversed(changes):
        fewer = [other for other in needed if other != change]
        if fewer and _helps_worst(finding, evaluator, join_compatible(fewer)):
            needed = fewer
    return join_compatible(needed)


def propose_tiebreakers(finding: Finding, evaluator: FixEvaluator) -> ProposedChange | None:
    """Return a third site for all that decides a failover, if that affects the loss of a site."""
    if finding.harm != "outage" or finding.fault.sort != "site":
        return None
    change = plan_third_site(evaluator, finding.fault.target)
    return change if change and _has_effect(finding, evaluator, change) else None


def list_regressions(
    finding: Finding, evaluator: FixEvaluator, change: ProposedChange
) -> tuple[Regression, ...]:
    """Return the faults that a change against a finding makes worse, the worst first."""
    regressions = {}
    for placement in dict.fromkeys((INITIAL, finding.placement)):
        for regression in evaluator.regressions(change, placement):
            regressions[regression.mode] = regression
    return tuple(sorted(regressions.values(), key=lambda regression: regression.priority))


def is_example(regression: Regression, finding: Finding) -> bool:
    """Return whether a regression concerns the very fault that a finding describes."""
    return (regression.mode, regression.placement) == (finding.outcome.mode, finding.placement)


def list_moves(
    finding: Finding, evaluator: FixEvaluator, change: ProposedChange
) -> tuple[Regression, ...]:
    """Return the faults of a finding's kind to which a change only moves its harm."""
    if not reduces(finding, evaluator, change.settings):
        return ()

    similar_costs = {}
    for cost in list_regressions(finding, evaluator, change):
        fault = cost.mode.fault
        is_similar = fault.kind == finding.fault.kind and fault.sort == finding.fault.sort
        if is_similar and not is_example(cost, finding):
            similar_costs[cost.mode] = cost

    # A regression names only its worst harm, which may come on top of the finding's.
    with_other_harm = [mode for mode, cost in similar_costs.items() if cost.harm != finding.harm]
    unchanged = evaluator.replay(Scenario((), finding.placement), with_other_harm)
    changed = evaluator.replay(Scenario(change.settings, finding.placement), similar_costs)

    moves = []
    for mode, after in changed.items():
        if is_reduced(finding.outcome, after, finding.harm):
            continue  # This fault does clearly less harm than the finding's did.
        if mode in unchanged and not is_reduced(after, unchanged[mode], finding.harm):
            continue  # It did about as much of that harm without the change.
        moves.append(similar_costs[mode])
    return tuple(moves)


def select_helpful(
    finding: Finding,
    evaluator: FixEvaluator,
    changes: Iterable[ProposedChange],
    preferred: Sequence[ProposedChange] = (),
) -> Iterator[ProposedChange]:
    """Yield the changes that reduce a finding's harm over all its trials, each made complete.

    A change that leaves or adds a weakness is extended by a fix of that, ``preferred`` if possible.
    Changes that only uncover another cause are tried last, and only if no other one helps.
    """
    helps_worst = partial(_helps_worst, finding, evaluator)
    has_effect = partial(_has_effect, finding, evaluator)

    postponed = []
    is_helped = False
    for change in changes:
        if not has_effect(change):
            continue

        redundant = None
        if helps_worst(change):
            redundant = preserve_redundancy(evaluator, change, helps_worst)
        if redundant is None:
            postponed.append(change)
            continue

        completed = _complete(finding, evaluator, preferred, redundant)
        if completed:
            is_helped = True
            yield completed

    if is_helped:
        return

    for change in postponed[: evaluator.budget.pairs]:
        redundant = preserve_redundancy(evaluator, change, has_effect)
        if redundant is None:
            continue
        completed = _complete(finding, evaluator, preferred, redundant)
        if completed:
            yield completed


def _complete(
    finding: Finding,
    evaluator: FixEvaluator,
    preferred: Sequence[ProposedChange],
    change: ProposedChange,
) -> ProposedChange | None:
    """Extend a change by the fix of its gap; return None unless it then helps in all trials."""
    helps_worst = partial(_helps_worst, finding, evaluator)
    completed = change
    gap = _find_gap(finding, evaluator, change)
    if gap:
        for extended in extend(change, gap, evaluator, preferred):
            if not helps_worst(extended):
                continue
            redundant = preserve_redundancy(evaluator, extended, helps_worst)
            if redundant:
                completed = redundant
                break

    return completed if reduces(finding, evaluator, completed.settings) else None


def _find_gap(finding: Finding, evaluator: FixEvaluator, change: ProposedChange) -> Finding | None:
    """Return the weakness that a change leaves of a finding's harm, or a total one that it adds.

    A split brain that is reduced needs no more, since each data store has its own finding.
    """
    before = replay_worst(finding, evaluator, ())
    after = replay_worst(finding, evaluator, change.settings)
    assert before is not None and after is not None

    row = fault_row(after)
    for harm in weaknesses_of(after):
        is_total = row.affects_all_users and not row.duration_of(harm).is_brief
        is_left = harm == finding.harm and (harm == "outage" or not is_reduced(before, after, harm))
        if is_left or (is_total and harm == worsened_harm(before, after)):
            return finding._replace(harm=harm, outcome=after, blamed=())
    return None


def join_earlier(change: ProposedChange, fixes: Iterable[ProposedChange]) -> list[ProposedChange]:
    """Return a change together with each of some earlier fixes that it does not contradict."""
    return [combine(fix, change) for fix in fixes if are_disjoint(fix, change)]


def extend(
    change: ProposedChange,
    gap: Finding,
    evaluator: FixEvaluator,
    preferred: Sequence[ProposedChange] = (),
) -> Iterator[ProposedChange]:
    """Yield a change together with each fix of a weakness that the changed design has.

    Those that remove the weakness come before those that only reduce it.
    """
    before = replay_worst(gap, evaluator, change.settings)
    changed_design = evaluator.build(Scenario(change.settings))
    partners = list_candidates(gap, evaluator, changed_design)[: evaluator.budget.partners]
    pairs = join_earlier(change, preferred)
    pairs += [combine(change, partner) for partner in partners]

    partial_fixes = []
    for pair in prefetch_worst(gap, evaluator, pairs):
        after = replay_worst(gap, evaluator, pair.settings)
        if before and after and is_reduced(before, after, gap.harm):
            if gap.harm in weaknesses_of(after):
                partial_fixes.append(pair)
            else:
                yield pair
    yield from partial_fixes
