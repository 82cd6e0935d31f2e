"""The greedy search for steps: adopt the winner of a race, and repeat on the changed design."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from functools import partial
from itertools import islice
from typing import Final, NamedTuple

from sengu.experiments.annual.harm import NEGLIGIBLE
from sengu.experiments.fixes.candidates import add_joint_changes, candidate_fixes, undoes
from sengu.experiments.fixes.changed_design import ChangedEvaluator
from sengu.experiments.fixes.errors import CheckError, ErrorFix, adds_error, list_error_fixes
from sengu.experiments.fixes.incident_sample import IncidentSample
from sengu.experiments.fixes.ranking import NEARLY, Finalist, Ineffective, Race
from sengu.experiments.fixes.remedies import RemedySearch, list_new_losses
from sengu.experiments.fixes.steps import PlanStep, check_step
from sengu.experiments.fixes.tiebreakers import find_witness_move, give_votes, omit_monitors
from sengu.experiments.fmea.annual_effect import HOST_GAIN_S
from sengu.experiments.fmea.changes import is_reduced
from sengu.experiments.fmea.evaluator import FixEvaluator, Scenario
from sengu.experiments.fmea.findings import SHOWN, Finding
from sengu.experiments.simulation.trials.quiet_minute import splits_without_faults
from sengu.experiments.study.analysis.materiality import ANNUAL_SHARE, WEIGHTS_S, Margin
from sengu.models.base.system import ProposedChange

MAX_STEPS: Final = 4

_MAX_CHECKS: Final = 3
"""Heuristic: the winners of one race, or the fixes of one error, that may fail their checks."""

PlanSteps = tuple[PlanStep, ...]


class SiteFork(NamedTuple):
    """The race that a new site has won. Only an annual estimate can judge that change.

    Attributes:
        steps: the steps before it.
        left_s: the weighted harm a year before it, in the sample.
        check_other: returns the step that was not taken, with the site or without it.
    """

    steps: PlanSteps
    left_s: float
    check_other: Callable[[], PlanStep | None]


class StepSearch:
    """The search in one design. ``on_step`` is called with the steps so far."""

    def __init__(
        self,
        evaluator: FixEvaluator,
        sample: IncidentSample,
        findings: Sequence[Finding],
        on_step: Callable[[PlanSteps], object] = lambda steps: None,
    ) -> None:
        self._evaluator = evaluator
        self._sample = sample
        self._findings = findings
        self._on_step = on_step
        self._ineffective: Ineffective = set()
        self._unsearched = _select_searchable(findings)
        self._compounds: list[ProposedChange] = []
        self.fork: SiteFork | None = None

    def extend(self, steps: PlanSteps = ()) -> PlanSteps:
        """Add steps while they are worth making."""
        while len(steps) < MAX_STEPS and (step := self._find_step(steps)):
            steps = (*steps, step)
            self._on_step(steps)
        return steps

    def follow(self, fork: SiteFork) -> PlanSteps:
        """Return the steps on the other branch of the fork."""
        step = fork.check_other()
        return self.extend((*fork.steps, step)) if step else ()

    def find_repair(self, steps: PlanSteps) -> PlanStep | None:
        """Return one more step on the existing sites, even beyond `MAX_STEPS`."""
        evaluator = self._apply(steps)
        race = Race(self._sample, evaluator, self._ineffective)
        if not race.can_gain:
            return None
        local = (change for change in self._list_candidates(evaluator) if not change.adds_site)
        race.enter(change for change in local if not adds_error(evaluator, change))
        return self._check_winners(race, evaluator)

    def fix_errors(self, steps: PlanSteps) -> PlanSteps:
        """Add a step for each error of `sengu check` that a free and harmless change removes.

        Such a step needs no gain, and may exceed `MAX_STEPS`.
        """
        failures = Counter[CheckError]()
        while step := self._find_error_step(steps, failures):
            steps = (*steps, step)
        return steps

    def measure_error_gain_s(self, steps: PlanSteps) -> float:
        """Return the weighted harm a year that the steps against errors remove, in the sample."""
        ranked = tuple(step for step in steps if not step.fixed_rules)
        before_s = self._sample.measure(self._apply(ranked).settings).sum()
        after_s = self._sample.measure(self._apply(steps).settings).sum()
        return float(before_s - after_s)

    def _find_error_step(self, steps: PlanSteps, failures: Counter[CheckError]) -> PlanStep | None:
        evaluator = self._apply(steps)
        for fix in list_error_fixes(evaluator):
            is_given_up = all(failures[error] >= _MAX_CHECKS for error in fix.errors)
            if is_given_up or not fix.is_free or undoes(fix.change, evaluator.settings):
                continue
            if step := self._check_error_fix(evaluator, fix):
                return step
            failures.update(fix.errors)
        return None

    def _check_error_fix(self, evaluator: ChangedEvaluator, fix: ErrorFix) -> PlanStep | None:
        """Return the fix as a step, unless it raises a harm or has an unacceptable cost."""
        settings = evaluator.add(fix.change.settings)
        before_s = self._sample.measure(evaluator.settings).sum(axis=0)
        after_s = self._sample.measure(settings, evaluator.settings).sum(axis=0)
        if any(map(_rises_materially, WEIGHTS_S, before_s, after_s)):
            return None

        step = check_step(evaluator, fix.change, self._findings)
        if not self._is_acceptable(step, gain_s=float(before_s.sum() - after_s.sum())):
            return None
        rules = dict.fromkeys(error.rule for error in fix.errors)
        return step._replace(fixed_rules=tuple(rules))

    def _apply(self, steps: PlanSteps) -> ChangedEvaluator:
        return ChangedEvaluator(self._evaluator, steps[-1].settings if steps else ())

    def _find_step(self, steps: PlanSteps) -> PlanStep | None:
        evaluator = self._apply(steps)
        race = Race(self._sample, evaluator, self._ineffective)
        if not race.can_gain:
            return None
        race.enter(self._list_candidates(evaluator))
        race.enter(self._find_compounds(race, evaluator))
        without_site = partial(self._check_winners, race, evaluator)
        best = race.find_winner(with_sites=self.fork is None)
        if best is None or not best.change.adds_site:
            return without_site()

        # A new site is the first choice only if it avoids a fatal loss.
        with_site = partial(self._check_site, race, evaluator, best)
        winner = race.find_winner(with_sites=False)
        is_safer = winner and winner.is_fragile and not best.is_fragile
        if is_safer and self._is_acceptable(step := with_site(), best.gain_s):
            self.fork = SiteFork(steps, race.left_s, without_site)
            return step
        self.fork = SiteFork(steps, race.left_s, with_site)
        return without_site()

    def _check_site(self, race: Race, evaluator: ChangedEvaluator, best: Finalist) -> PlanStep:
        """Return the step to a new site. Monitors stay if moving them adds losses for little gain.

        The race cannot see those losses, since its incidents have no fault of the new site.
        A witness that can move there goes first; a later step can then use it as a host.
        """
        if move := find_witness_move(evaluator, best.change):
            self._unsearched = _select_searchable(self._findings)
            best = best._replace(change=move)

        step = check_step(evaluator, best.change, self._findings)
        losses = list_new_losses(step.remedy)
        votes = omit_monitors(evaluator, best.change) if losses else None
        if votes is None or race.measure_gain_s(votes) < NEARLY * best.gain_s:
            return step
        smaller = check_step(evaluator, votes, self._findings)
        is_safer = len(list_new_losses(smaller.remedy)) < len(losses)
        return smaller if is_safer and not smaller.remedy.objection else step

    def _check_winners(self, race: Race, evaluator: ChangedEvaluator) -> PlanStep | None:
        """Return the first winner on existing sites whose costs are acceptable."""
        for _ in range(_MAX_CHECKS):
            winner = race.find_winner(with_sites=False)
            if winner is None:
                return None
            step = check_step(evaluator, winner.change, self._findings)
            if self._is_acceptable(step, winner.gain_s):
                return step
            race.withdraw(winner)
            race.enter(self._find_compounds(race, evaluator))
        return None

    def _is_acceptable(self, step: PlanStep, gain_s: float) -> bool:
        """Rare faults aside, a step adds no split brain or large loss; a small one no outage."""
        remedy = step.remedy
        costs = remedy.regressions if gain_s < HOST_GAIN_S else list_new_losses(remedy)
        if remedy.objection or any(cost.is_serious and not cost.is_rare for cost in costs):
            return False
        design = self._evaluator.build(Scenario(step.settings))
        return design is not None and not splits_without_faults(design)

    def _list_candidates(self, evaluator: ChangedEvaluator) -> list[ProposedChange]:
        design = evaluator.design.spec
        singles = candidate_fixes(design, ("down_s", "split_brain_s", "writes_lost"))
        changes = [*add_joint_changes(singles)]
        changes += [
            each for each in self._compounds if {*each.settings}.isdisjoint(evaluator.settings)
        ]
        if self.fork:
            return [change for change in changes if not change.adds_site]
        return give_votes(evaluator, changes)

    def _find_compounds(self, race: Race, evaluator: ChangedEvaluator) -> list[ProposedChange]:
        """Search once for the fix of each finding that costs far more than the winner gains.

        That finds pairs of changes of which neither helps alone.
        """
        winner = race.find_winner(with_sites=False)
        gain_s = winner.gain_s if winner else 0.0
        changes: list[ProposedChange] = []
        for finding in [*self._unsearched]:
            if finding.annual and finding.annual.weighted_s > 2 * gain_s:
                self._unsearched.remove(finding)
                changes += search_finding(finding, evaluator)
        self._compounds += changes
        return changes


def _select_searchable(findings: Sequence[Finding]) -> list[Finding]:
    return [finding for finding in findings[:SHOWN] if finding.reason and finding.is_flaw]


def _rises_materially(harm: str, before_s: float, after_s: float) -> bool:
    """Return whether a weighted annual harm rises by enough to matter."""
    margin = Margin(ANNUAL_SHARE, WEIGHTS_S[harm] * NEGLIGIBLE[harm])
    return after_s > before_s and margin.is_exceeded(after_s - before_s, after_s)


def search_finding(finding: Finding, evaluator: ChangedEvaluator) -> Iterator[ProposedChange]:
    """Yield the first fix of a finding, unless the steps so far have reduced it."""
    outcome = evaluator.replay_one(Scenario((), finding.placement), finding.outcome.mode)
    if (
        outcome
        and outcome.reason_of(finding.harm)
        and not is_reduced(finding.outcome, outcome, finding.harm)
    ):
        search = RemedySearch(finding._replace(outcome=outcome), evaluator)
        yield from (remedy.change for remedy in islice(search, 1) if not remedy.objection)
