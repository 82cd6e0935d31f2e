"""Complete the findings of a design by simulation: the settings that cause them, and fixes."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Sequence
from itertools import islice
from math import inf
from statistics import fmean
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.annual.harm import NEGLIGIBLE
from sengu.experiments.api.prices import list_paid_hosts
from sengu.experiments.fmea.annual_effect import describe_gain, is_negligible
from sengu.experiments.fmea.attribution import find_responsible_options, verify_options
from sengu.experiments.fmea.candidates import (
    are_disjoint,
    changes_topology,
    measure_change,
    needs_hardware,
)
from sengu.experiments.fmea.changes import (
    ENOUGH,
    is_reduced,
    is_serious,
    measure_trials,
    worsened_harm,
)
from sengu.experiments.fmea.clauses import (
    describe_effect,
    describe_fault,
    describe_outage,
)
from sengu.experiments.fmea.consequences import LONG_S
from sengu.experiments.fmea.evaluator import (
    FixEvaluator,
    Scenario,
)
from sengu.experiments.fmea.failure_modes import FailureMode
from sengu.experiments.fmea.findings import (
    Finding,
    Remedy,
    harms_of,
    weaknesses_of,
)
from sengu.experiments.fmea.screening import (
    TARGETED_HARMS,
    addresses_cause,
    list_candidates,
    list_moves,
    list_regressions,
    propose_companions,
    propose_completions,
    propose_pairs,
    replay_worst,
    select_helpful,
)
from sengu.experiments.fmea.wording import LONG, fault_row
from sengu.experiments.simulation.trials.quiet_minute import splits_without_faults
from sengu.experiments.spec.phrases import join_words
from sengu.experiments.study.analysis.materiality import MANY_WRITES, WEIGHTS_S
from sengu.models.base.changes import combine

if TYPE_CHECKING:
    from sengu.experiments.fmea.survey import FaultOutcome
    from sengu.models.base.system import ProposedChange

MAX_COMPANIONS: Final = 2
"""Heuristic: the further changes that may be needed to make one change safe."""

MAJOR_S: Final = 300.0
"""Heuristic: the fix of a shorter outage must have no serious cost."""


class _Demerits(NamedTuple):
    """The drawbacks of a remedy, the most important first; remedies are ranked by them."""

    is_last_resort: bool
    has_serious_cost: bool
    outage_still_lasts: bool
    ignores_cause: bool
    other_outage_lasts: bool
    has_price: bool
    is_slow: bool
    is_partial: bool
    misses_faults: bool
    opens_split_brain: bool
    serious_costs: int
    size: tuple[int, bool, int]

    @property
    def essentials(self) -> tuple[object, ...]:
        """The drawbacks that annual figures can miss, since some faults have no rate."""
        return self[: self._fields.index("has_price") + 1]


def complete_findings(
    findings: Iterable[Finding],
    evaluator: FixEvaluator,
    on_cause: Callable[[Finding], object] = lambda finding: None,
) -> Iterator[Finding]:
    """Yield each finding with its best fix, and with the settings that are shown to cause it.

    The fixes of earlier findings are tried first, so that one change serves as many as it can.
    ``on_cause`` is called with each finding before the slower search for its fix.
    """
    chosen: list[ProposedChange] = []
    for number, finding in enumerate(findings):
        # A limit that sound designs share is worth a search only as the main wait.
        is_main_wait = finding.annual and not (number or finding.is_lasting)
        if not finding.reason or (finding.inherent and not is_main_wait):
            on_cause(finding)
            yield finding
            continue
        verified = verify_cause(finding, evaluator)
        on_cause(verified)
        remedy = find_remedy(verified, evaluator, chosen)
        if remedy and not remedy.objection:
            chosen.append(remedy.change)
            yield verified._replace(remedy=remedy)
        else:
            yield verified._replace(rejected=remedy)


def verify_cause(finding: Finding, evaluator: FixEvaluator) -> Finding:
    """Add to a cause the settings whose change alters the harm of the finding's worst trial."""
    outcome, design = finding.outcome, evaluator.design.spec
    if not finding.reason:
        return finding

    def harm_with(settings: tuple[str, ...]) -> float | None:
        after = replay_worst(finding, evaluator, settings)
        return after.trials[0].amount_of(finding.harm) if after else None

    cause = verify_options(outcome.reason_of(finding.harm), design, finding.amount, harm_with)
    # A default explains a wait. Other harms lack a safeguard, which their cause names.
    overridden = finding.harm != "outage" or finding.is_lasting or bool(cause.root.option)
    blamed = find_responsible_options(
        design,
        list_candidates(finding, evaluator),
        finding.amount,
        harm_with,
        overridden=overridden,
    )
    return finding._replace(reason=cause, blamed=blamed)


def find_remedy(
    finding: Finding, evaluator: FixEvaluator, preferred: Sequence[ProposedChange] = ()
) -> Remedy | None:
    """Return the best remedy that is worth making, or else the best with its objection.

    `_Demerits` ranks them. Two changes are combined if no single change helps, or if the best one
    causes a split brain or leaves a long outage.
    """
    contest = _Contest(finding, evaluator)
    if not (best := contest.enter(preferred)) or not contest.is_flawless(best):
        best = contest.enter(list_candidates(finding, evaluator))
    singles = [*dict.fromkeys((*preferred, *list_candidates(finding, evaluator)))]
    best = best or contest.enter(propose_pairs(finding, evaluator, singles, preferred))
    if best and contest.demerits[best].is_partial:
        best = contest.enter(propose_completions(finding, evaluator, best.change, singles))
    for risky in dict.fromkeys(filter(None, (best, contest.find_best_if_fenced()))):
        for fault in _new_splits(risky)[:1]:
            contest.enter(propose_companions(risky.change, fault, "split brain", evaluator))
    fenced = next(iter(contest.rank()), None)
    first = best if fenced and _new_splits(fenced) else fenced
    rejected = []
    for remedy in map(contest.judge, sorted(contest.rank(), key=lambda remedy: remedy != first)):
        if not remedy.objection:
            return remedy
        rejected.append(remedy)
    is_unsafe = rejected and rejected[0].objection == "harmful"
    safe = _make_safe(rejected[0], finding, evaluator, preferred) if is_unsafe else None
    return safe or next(iter((*rejected, *contest.moves)), None)


def _make_safe(
    remedy: Remedy, finding: Finding, evaluator: FixEvaluator, preferred: Sequence[ProposedChange]
) -> Remedy | None:
    """Extend a harmful remedy until it is worth making; None if that fails.

    It is joined with the fix of an earlier finding, or else with changes that each prevent its
    most frequent regression: automatic failover may need fencing, which needs hosts of its own.
    """

    def judge_best(changes: Iterable[ProposedChange]) -> Remedy | None:
        contest = _Contest(finding, evaluator)
        best = contest.enter(changes)
        return best and contest.judge(best)

    change = remedy.change
    both = judge_best(combine(each, change) for each in preferred if are_disjoint(each, change))
    if both and not both.objection:
        return both
    for _ in range(MAX_COMPANIONS):
        rated = (cost for cost in remedy.regressions if evaluator.rates.covers(cost.mode.fault))
        cost = max(rated, key=lambda cost: evaluator.rates.per_year(cost.mode.fault), default=None)
        if cost is None or cost.harm is None:
            break
        companions = propose_companions(remedy.change, cost.mode, cost.harm, evaluator)
        if not (both := judge_best(islice(companions, 1))) or not both.objection:
            return both
        remedy = both
    return None


class _Contest:
    """The remedies that were evaluated for one finding, with their demerits.

    ``moves`` are the changes that only move the weakness to another host, site or link.
    """

    def __init__(self, finding: Finding, evaluator: FixEvaluator) -> None:
        self._finding, self._evaluator = finding, evaluator
        is_covered = any(evaluator.rates.covers(each.mode.fault) for each in finding.outcomes)
        self._is_unrated = not (finding.annual or is_covered)
        self.demerits: dict[Remedy, _Demerits] = {}
        self.moves: list[Remedy] = []

    def enter(self, changes: Iterable[ProposedChange]) -> Remedy | None:
        """Evaluate the most promising of some changes, and return the best remedy so far.

        The search ends at the first flawless change that no later one could outrank: one that has
        no price, and needs no other topology.
        """
        deferred, evaluated, limit = list["ProposedChange"](), 0, self._evaluator.budget.evaluated
        for change in islice(select_helpful(self._finding, self._evaluator, changes), limit + 1):
            if change.price or changes_topology(change) or self._is_hardware_fence(change):
                deferred.append(change)
                continue
            evaluated += 1
            if self._enter_one(change) or evaluated == limit:
                return next(iter(self.rank()), None)
        deferred.sort(
            key=lambda change: (
                not addresses_cause(self._finding, change.settings),
                bool(change.price),
                measure_change(change),
            ),
        )
        for change in deferred[: limit - evaluated]:
            if self._enter_one(change):
                break
        return next(iter(self.rank()), None)

    def _is_hardware_fence(self, change: ProposedChange) -> bool:
        """Return whether a change ends a split brain with hardware, where a setting may do."""
        return self._finding.harm == "split brain" and needs_hardware(change)

    def _enter_one(self, change: ProposedChange) -> bool:
        """Evaluate a change, and return whether it is flawless."""
        known = (remedy for remedy in self.demerits if remedy.change == change)
        remedy = next(known, None) or self._evaluate(change)
        return remedy is not None and self.is_flawless(remedy)

    def rank(self) -> list[Remedy]:
        """Return the remedies, the best first.

        Of those that tie for first place, one that removes far less of the harm falls behind.
        """
        ranked = sorted(self.demerits, key=self.demerits.__getitem__)
        classes = [self.demerits[remedy].essentials for remedy in ranked]
        tied = ranked[: classes.count(classes[0])] if ranked else []
        gains = {remedy: self._measure_gain(remedy) for remedy in tied}
        tied.sort(key=lambda remedy: gains[remedy] < ENOUGH * max(gains.values()))
        return [*tied, *ranked[len(tied) :]]

    def find_best_if_fenced(self) -> Remedy | None:
        """Return the remedy that would be the best if it had no serious cost."""
        return min(self.demerits, key=lambda remedy: self.demerits[remedy][2:], default=None)

    def judge(self, remedy: Remedy) -> Remedy:
        """Add the annual effect to a remedy, and the objection to it if there is one.

        Without a rate, the gain is unknown. It then justifies a new host only if the harm lasts.
        """
        finding, evaluator = self._finding, self._evaluator
        changed = evaluator.build(Scenario(remedy.change.settings))
        assert changed is not None
        hosts = len(list_paid_hosts(changed)) - len(list_paid_hosts(evaluator.design.spec))
        gain_s, harm = 0.0, TARGETED_HARMS[finding.harm][0]
        if finding.annual:
            gain_s = self._measure_gain(remedy) * finding.annual.weighted_s
            gain_s = 0.0 if is_negligible(harm, gain_s) and finding.inherent else gain_s
        elif not self._is_unrated:
            gain_s = WEIGHTS_S[harm] * NEGLIGIBLE[harm]  # too rare for the sample, but real
        elif finding.is_lasting or hosts <= 0:
            gain_s = inf
        if splits_without_faults(evaluator.design.spec):
            return remedy  # It has no annual figures.
        if splits_without_faults(changed):
            return remedy._replace(objection="harmful")
        annual = evaluator.annual_effect(remedy.change)
        objection = annual.find_objection(hosts, gain_s)
        gain = ""
        if hosts > 0 and finding.annual and (amount := finding.annual.amounts.get(finding.harm)):
            gain = describe_gain(harm, self._measure_gain(remedy) * amount)
        return remedy._replace(
            annual=annual, is_unrated=self._is_unrated, objection=objection, gain=gain
        )

    def _measure_gain(self, remedy: Remedy) -> float:
        """Return the share of the harm that a remedy removes from the finding's trials."""
        before, harm = self._finding.outcome, self._finding.harm
        scenario = Scenario(remedy.change.settings, self._finding.placement)
        after = self._evaluator.replay(scenario, [before.mode])[before.mode]
        old, new = (fmean(measure_trials(harm, outcome)) for outcome in (before, after))
        return max(0.0, 1 - new / old)

    def is_flawless(self, remedy: Remedy) -> bool:
        """Return whether a remedy ends the harm of all the finding's faults, at no serious cost."""
        demerits = self.demerits[remedy]
        return not (demerits.has_serious_cost or demerits.outage_still_lasts or remedy.remains)

    def _evaluate(self, change: ProposedChange) -> Remedy | None:
        """Record a remedy, unless it has a serious cost and the harm is minor or still lasts."""
        finding = self._finding
        remedy, after = _evaluate(finding, change, self._evaluator)
        if moves := list_moves(finding, self._evaluator, change):
            self.moves.append(remedy._replace(regressions=moves, objection="moved"))
            return None
        costs = [regression for regression in remedy.regressions if regression.is_serious]
        is_worse = is_serious(finding.outcome, after)
        outage = fault_row(after).worst
        is_partial = finding.harm == "outage" and outage >= LONG
        still_lasts = is_partial and not outage.is_brief
        is_long = finding.is_lasting or (finding.harm == "outage" and finding.amount >= MAJOR_S)
        is_minor = not is_long and finding.outcome.writes_lost < MANY_WRITES
        if (costs or is_worse) and (is_minor or still_lasts):
            return None
        opens_another = finding.harm == "split brain" and bool(_new_splits(remedy))
        self.demerits[remedy] = _Demerits(
            is_last_resort=opens_another or self._is_hardware_fence(change),
            has_serious_cost=is_worse or not all(cost.is_rare for cost in costs),
            outage_still_lasts=still_lasts,
            ignores_cause=not addresses_cause(finding, change.settings),
            other_outage_lasts=finding.harm == "outage" and is_long and bool(remedy.remains),
            has_price=bool(change.price),
            is_slow=is_partial and after.down_worst_s >= MAJOR_S,
            is_partial=is_partial,
            misses_faults=bool(remedy.remains),
            opens_split_brain=bool(_new_splits(remedy)),
            serious_costs=len(costs),
            size=measure_change(change),
        )
        return remedy


def _new_splits(remedy: Remedy) -> list[FailureMode]:
    """Return the faults that cause a lasting split brain, or a large loss, only with a remedy."""
    return [
        regression.mode
        for regression in remedy.regressions
        if regression.is_serious and regression.harm in ("split brain", "lost writes")
    ]


def _evaluate(
    finding: Finding, change: ProposedChange, evaluator: FixEvaluator
) -> tuple[Remedy, FaultOutcome]:
    """Simulate a change against all faults; return it with the new outcome of the finding's."""
    scenario, fault = Scenario(change.settings, finding.placement), finding.outcome.mode
    changed = evaluator.build(scenario)
    assert changed is not None
    modes = [outcome.mode for outcome in finding.others]
    others = evaluator.replay(Scenario((), finding.placement), modes)
    outcomes = evaluator.replay(scenario, [fault, *others])
    remaining = (
        describe_fault(after, changed)
        for name, after in outcomes.items()
        if name in others
        and finding.harm in weaknesses_of(after)
        and not is_reduced(others[name], after, finding.harm)
    )
    remedy = Remedy(
        change,
        _describe_result(finding, outcomes[fault]),
        next(remaining, ""),
        list_regressions(finding, evaluator, change),
        steps=evaluator.list_steps(change),
    )
    return remedy, outcomes[fault]


def _describe_result(finding: Finding, after: FaultOutcome) -> str:
    """Describe the effect of a finding's fault after a change, as a clause."""
    row = fault_row(after)
    outage = describe_outage(after)
    if finding.harm == "lost redundancy":
        return "redundancy usually returns" if after.unprotected else "redundancy returns by itself"
    if finding.harm == "outage":
        if row.down.is_brief and not row.worst.is_brief:
            outage = f"the wait is usually {row.down.text or 'negligible'}, but {outage}"
        is_lossier = worsened_harm(finding.outcome, after) == "lost writes"
        return outage + f", but {describe_effect(after, 'lost writes')}" * is_lossier
    fixed = [name for name in finding.outcome.two_masters_of if name not in after.two_masters_of]
    if finding.harm == "split brain" and fixed and after.two_masters_of:
        return f"{join_words(fixed)} has one master; the other stores need their own fix"
    if finding.harm == "split brain" and "split brain" in harms_of(after):
        data = describe_effect(after, "split brain")
    elif row.writes_lost:
        data = "there is only one master, but " * (finding.harm == "split brain")
        data += describe_effect(after, "lost writes")
    elif finding.harm == "split brain" and min(t.masterless_s for t in after.trials) >= LONG_S:
        data = "there is no second master"
    else:
        data = "there is only one master" if finding.harm == "split brain" else "no write is lost"
    if not row.worst.is_brief and worsened_harm(finding.outcome, after) != "outage":
        return f"{data}; as before, {outage}"
    return f"{data}, {'and' if row.worst.is_brief or ', but ' in data else 'but'} {outage}"
