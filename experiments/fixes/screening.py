"""Screening: find the changes, and pairs of changes, that help against one finding's fault."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from functools import partial
from typing import TYPE_CHECKING, Final

from sengu.experiments.fixes.attribution import MIN_EFFECT
from sengu.experiments.fixes.candidates import (
    add_joint_changes,
    are_disjoint,
    candidate_fixes,
    join_compatible,
    may_mitigate,
    select_involved,
)
from sengu.experiments.fixes.redundancy import preserve_redundancy
from sengu.experiments.fixes.tiebreakers import plan_third_site
from sengu.experiments.fmea.changes import is_reduced, worsened_harm
from sengu.experiments.fmea.evaluator import FixEvaluator, Scenario
from sengu.experiments.fmea.findings import Finding
from sengu.experiments.fmea.harm_rules import weaknesses_of
from sengu.experiments.fmea.placements import INITIAL
from sengu.experiments.fmea.regressions import Regression
from sengu.experiments.fmea.wording import fault_row
from sengu.experiments.simulation.maps import count_local_workers
from sengu.models.base.changes import combine
from sengu.models.base.override import parse_override

if TYPE_CHECKING:
    from sengu.experiments.fmea.survey import FaultOutcome
    from sengu.experiments.simulation.trials.causes import HarmKind
    from sengu.models.assembly.design.design import DesignSpec
    from sengu.models.base.system import Harm, ProposedChange

TARGETED_HARMS: Final[dict[HarmKind, tuple[Harm, ...]]] = {
    "outage": ("down_s",),
    "lost redundancy": ("down_s",),
    "split brain": ("split_brain_s", "writes_lost"),
    "lost writes": ("writes_lost", "split_brain_s"),
}
"""The annual harms that a change must reduce to help against each harm, the main one first."""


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
    before, after = (replay_worst(finding, evaluator, each) for each in ((), change.settings))
    return before is not None and after is not None and is_reduced(before, after, finding.harm)


def _has_effect(finding: Finding, evaluator: FixEvaluator, change: ProposedChange) -> bool:
    """Return whether a change reduces the harm of a finding's worst trial, or alters its cause."""
    if (after := replay_worst(finding, evaluator, change.settings)) is None:
        return False
    is_less = after.amount_of(finding.harm) < (1 - MIN_EFFECT) * finding.amount
    is_other = after.reason_of(finding.harm).mechanism != finding.reason.mechanism
    return is_less or is_other or _helps_worst(finding, evaluator, change)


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
    changes = [change for change in involved if may_mitigate(change, finding.fault)]
    changes = [*add_joint_changes(changes)][: evaluator.budget.screened]
    advised = [] if design else _list_advised(finding, evaluator, changes)
    return [*dict.fromkeys((*advised, *changes))]


def _list_advised(
    finding: Finding, evaluator: FixEvaluator, changes: Sequence[ProposedChange]
) -> list[ProposedChange]:
    """Return the settings that `sengu check` advises, if any, after those that a cause names."""
    options = (each for each in changes if not (each.needs_power_control or each.changes_topology))
    cures = [*filter(evaluator.cures_violation, options)]
    if not cures:
        return []
    blamed = [change for change in changes if addresses_cause(finding, change.settings[:1])]
    return [*blamed, *cures, _join_needed(finding, evaluator, cures)]


def _join_needed(
    finding: Finding, evaluator: FixEvaluator, changes: Sequence[ProposedChange]
) -> ProposedChange:
    """Merge some changes, but leave out each without which they still help against a finding."""
    if not _helps_worst(finding, evaluator, joined := join_compatible(changes)):
        return joined
    needed = [*changes]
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
    regressions = {
        regression.mode: regression
        for placement in dict.fromkeys((INITIAL, finding.placement))
        for regression in evaluator.regressions(change, placement)
    }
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
    scenario = Scenario(change.settings, finding.placement)
    before = finding.outcome
    costs = {
        cost.mode: cost
        for cost in list_regressions(finding, evaluator, change)
        if cost.mode.fault[:2] == finding.fault[:2] and not is_example(cost, finding)
    }
    # A regression names only its worst harm, which may come on top of the finding's.
    others = [name for name, cost in costs.items() if cost.harm != finding.harm]
    earlier = evaluator.replay(Scenario((), finding.placement), others)
    return tuple(
        costs[name]
        for name, after in evaluator.replay(scenario, costs).items()
        if not is_reduced(before, after, finding.harm)
        and (name not in earlier or is_reduced(after, earlier[name], finding.harm))
    )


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
    keep_redundancy = partial(preserve_redundancy, evaluator, helps=helps_worst)
    complete = partial(_complete, finding, evaluator, preferred)

    uncovering = []
    is_helped = False
    for change in filter(has_effect, changes):
        if not (safe := helps_worst(change) and keep_redundancy(change)):
            uncovering.append(change)
        elif helpful := complete(safe):
            is_helped = True
            yield helpful
    if is_helped:
        return
    for change in uncovering[: evaluator.budget.pairs]:
        if (safe := preserve_redundancy(evaluator, change, has_effect)) and (
            both := complete(safe)
        ):
            yield both


def _complete(
    finding: Finding,
    evaluator: FixEvaluator,
    preferred: Sequence[ProposedChange],
    change: ProposedChange,
) -> ProposedChange | None:
    """Extend a change by the fix of its gap; return None unless it then helps in all trials."""
    helps_worst = partial(_helps_worst, finding, evaluator)
    if gap := _find_gap(finding, evaluator, change):
        extended = filter(helps_worst, extend(change, gap, evaluator, preferred))
        safe = (preserve_redundancy(evaluator, both, helps_worst) for both in extended)
        change = next(filter(None, safe), change)
    return change if reduces(finding, evaluator, change.settings) else None


def _find_gap(finding: Finding, evaluator: FixEvaluator, change: ProposedChange) -> Finding | None:
    """Return the weakness that a change leaves of a finding's harm, or a total one that it adds.

    A split brain that is reduced needs no more, since each data store has its own finding.
    """
    before, after = (replay_worst(finding, evaluator, each) for each in ((), change.settings))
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
    seconds = list_candidates(gap, evaluator, evaluator.build(Scenario(change.settings)))
    partial_fixes = []
    pairs = join_earlier(change, preferred)
    pairs += [combine(change, second) for second in seconds[: evaluator.budget.partners]]
    for both in prefetch_worst(gap, evaluator, pairs):
        after = replay_worst(gap, evaluator, both.settings)
        if before and after and is_reduced(before, after, gap.harm):
            if gap.harm in weaknesses_of(after):
                partial_fixes.append(both)
            else:
                yield both
    yield from partial_fixes
