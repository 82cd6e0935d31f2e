"""Screening: find the changes, and pairs of changes, that help against one finding's fault."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from functools import partial
from typing import TYPE_CHECKING, Final

from sengu.experiments.fmea.attribution import MIN_EFFECT, option_key
from sengu.experiments.fmea.candidates import (
    add_joint_changes,
    are_disjoint,
    candidate_fixes,
    changes_topology,
    join_compatible,
    may_mitigate,
    needs_hardware,
    proposed_changes,
    select_involved,
)
from sengu.experiments.fmea.changes import is_reduced, worsened_harm
from sengu.experiments.fmea.evaluator import (
    FixEvaluator,
    Regression,
    Scenario,
)
from sengu.experiments.fmea.findings import Finding
from sengu.experiments.fmea.placements import INITIAL
from sengu.experiments.fmea.wording import PERSON, fault_row
from sengu.experiments.study.analysis.materiality import MANY_WRITES
from sengu.models.base.changes import combine

if TYPE_CHECKING:
    from sengu.experiments.fmea.failure_modes import FailureMode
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


def _helps_worst(finding: Finding, evaluator: FixEvaluator, change: ProposedChange) -> bool:
    """Return whether a change reduces the harm of a finding's worst trial."""
    before, after = (replay_worst(finding, evaluator, each) for each in ((), change.settings))
    return before is not None and after is not None and is_reduced(before, after, finding.harm)


def _changes_cause(finding: Finding, evaluator: FixEvaluator, change: ProposedChange) -> bool:
    """Return whether the harm of a finding's worst trial has another cause after a change."""
    after = replay_worst(finding, evaluator, change.settings)
    return after is not None and after.reason_of(finding.harm).mechanism != finding.reason.mechanism


def addresses_cause(finding: Finding, settings: Iterable[str]) -> bool:
    """Return whether some overrides change an option that is shown to cause a finding."""
    return not {*map(option_key, settings)}.isdisjoint(option.key for option in finding.blamed)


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
    options = (
        change
        for change in changes
        if not (design or needs_hardware(change) or changes_topology(change))
    )
    if cures := [*filter(evaluator.cures_violation, options)]:
        blamed = [change for change in changes if addresses_cause(finding, change.settings[:1])]
        changes[:0] = *blamed, *cures, _join_needed(finding, evaluator, cures)
    return [*dict.fromkeys(changes)]


def _join_needed(
    finding: Finding, evaluator: FixEvaluator, changes: Sequence[ProposedChange]
) -> ProposedChange:
    """Merge some changes, but leave out each without which they still help against a finding."""
    needed = [*changes]
    for change in (
        changes[::-1] if _helps_worst(finding, evaluator, join_compatible(needed)) else ()
    ):
        fewer = [other for other in needed if other != change]
        if fewer and _helps_worst(finding, evaluator, join_compatible(fewer)):
            needed = fewer
    return join_compatible(needed)


def list_regressions(
    finding: Finding, evaluator: FixEvaluator, change: ProposedChange
) -> tuple[Regression, ...]:
    """Return the other faults that a change against a finding makes worse, the worst first."""
    regressions = {
        regression.mode: regression
        for placement in dict.fromkeys((INITIAL, finding.placement))
        for regression in evaluator.regressions(change, placement)
        if (regression.mode, placement) != (finding.outcome.mode, finding.placement)
    }
    return tuple(sorted(regressions.values(), key=lambda regression: regression.priority))


def list_moves(
    finding: Finding, evaluator: FixEvaluator, change: ProposedChange
) -> tuple[Regression, ...]:
    """Return the faults of a finding's kind to which a change only moves its harm."""
    scenario, before = Scenario(change.settings, finding.placement), finding.outcome
    own = evaluator.replay_one(scenario, before.mode)
    if own is None or not is_reduced(before, own, finding.harm):
        return ()
    costs = {
        cost.mode: cost
        for cost in list_regressions(finding, evaluator, change)
        if cost.mode.fault[:2] == finding.fault[:2]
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
    finding: Finding, evaluator: FixEvaluator, changes: Iterable[ProposedChange]
) -> Iterator[ProposedChange]:
    """Yield changes that reduce a finding's harm over all its trials without losing redundancy."""
    before = finding.outcome
    helps_worst = partial(_helps_worst, finding, evaluator)

    def may_help(change: ProposedChange) -> bool:
        # Another cause may take over in the worst trial only, or until redundancy is restored.
        is_option = not changes_topology(change._replace(settings=change.settings[-1:]))
        return helps_worst(change) or (is_option and _changes_cause(finding, evaluator, change))

    for change in filter(may_help, changes):
        complete = _restore_service(finding, evaluator, change)
        if safe := evaluator.preserve_redundancy(complete, may_help):
            after = evaluator.replay_one(Scenario(safe.settings, finding.placement), before.mode)
            if after and is_reduced(before, after, finding.harm):
                yield safe


def _restore_service(
    finding: Finding, evaluator: FixEvaluator, change: ProposedChange
) -> ProposedChange:
    """Extend a change that protects the data, if all users would then wait for an operator.

    For example, fencing stops the only master that clients with a fixed address know.
    """
    after = replay_worst(finding, evaluator, change.settings)
    changed = evaluator.build(Scenario(change.settings))
    if finding.harm == "outage" or after is None or changed is None:
        return change
    if (row := fault_row(after)).worst.ends != PERSON or row.share:
        return change
    seconds = list_candidates(finding._replace(harm="outage"), evaluator, changed)
    # The failover has succeeded, so more replicas would not help.
    for second in [each for each in seconds if not each.struck][: evaluator.budget.partners]:
        both = combine(change, second)
        after = replay_worst(finding, evaluator, both.settings)
        if after and fault_row(after).worst.is_brief and _helps_worst(finding, evaluator, both):
            return both
    return change


def propose_pairs(
    finding: Finding,
    evaluator: FixEvaluator,
    singles: Sequence[ProposedChange],
    preferred: Sequence[ProposedChange],
) -> Iterator[ProposedChange]:
    """Yield pairs of changes, for a finding against which no single change helps.

    A change that is unsafe alone joins the fixes of earlier findings, or fencing. A change that
    only uncovers another cause, or helps a little, joins the other candidates. A partial outage
    gets no pairs: they are expensive to try, and usually only move it to other users.
    """
    if finding.harm == "outage" and fault_row(finding.outcome).share:
        return
    uncovering = []
    for change in singles:
        if _helps_worst(finding, evaluator, change):
            yield from (combine(each, change) for each in preferred if are_disjoint(each, change))
        elif after := replay_worst(finding, evaluator, change.settings):
            if worsened_harm(finding.outcome, after) == "split brain":
                yield from propose_companions(change, after.mode, "split brain", evaluator)
            changed = evaluator.build(Scenario(change.settings))
            if changed and (
                _changes_cause(finding, evaluator, change)
                or after.trials[0].amount_of(finding.harm) < (1 - MIN_EFFECT) * finding.amount
            ):
                uncovering.append((change, changed))
    for change, changed in uncovering[: evaluator.budget.pairs]:
        seconds = list_candidates(finding, evaluator, changed)[: evaluator.budget.partners]
        yield from (combine(change, second) for second in seconds)


def propose_completions(
    finding: Finding,
    evaluator: FixEvaluator,
    change: ProposedChange,
    singles: Sequence[ProposedChange],
) -> Iterator[ProposedChange]:
    """Yield ``change`` together with each other change that shortens the remaining outage."""
    before = replay_worst(finding, evaluator, change.settings)
    for second in singles[: evaluator.budget.partners]:
        if are_disjoint(change, second):
            both = combine(change, second)
            after = replay_worst(finding, evaluator, both.settings)
            if before and after and _shortens_outage(before, after):
                yield both


def _shortens_outage(before: FaultOutcome, after: FaultOutcome) -> bool:
    """Return whether an outage is much shorter, or no longer lasts until the repair."""
    ends_by_itself = fault_row(after).worst.is_brief and not fault_row(before).worst.is_brief
    return ends_by_itself or is_reduced(before, after, "outage")


def propose_companions(
    change: ProposedChange, fault: FailureMode, harm: HarmKind, evaluator: FixEvaluator
) -> Iterator[ProposedChange]:
    """Yield a change together with each other that prevents the harm that it adds to a fault.

    Fencing is tried first, whatever the harm: an old master that returns also misleads proxies.
    """
    scenario, seeds = Scenario(change.settings), evaluator.seeds[:1]
    if (changed := evaluator.build(scenario)) is None or not evaluator.replay_one(
        scenario, fault, seeds
    ):
        return
    seconds = candidate_fixes(changed, TARGETED_HARMS["split brain"])[: evaluator.budget.screened]
    if harm == "outage":
        seed = evaluator.replay(scenario, [fault])[fault].seed_of(harm)
        seeds = range(seed, seed + 1)
        seconds = [each for each in proposed_changes(changed) if each.against != "hosts"]
        seconds.sort(key=lambda second: second.against != "split_brain_s")
    for both in (combine(change, second) for second in seconds):
        for after in evaluator.replay(Scenario(both.settings), [fault], seeds).values():
            row = fault_row(after)
            if harm == "outage":
                if is_reduced(evaluator.replay(scenario, [fault], seeds)[fault], after, harm):
                    yield both
            elif row.two_masters.is_brief and row.writes_lost < MANY_WRITES:
                yield both
