"""Complete the findings of a design by simulation: the settings that cause them, and fixes."""

from __future__ import annotations

from collections.abc import Container, Iterable, Iterator, Sequence
from itertools import groupby, islice
from math import inf
from operator import itemgetter
from statistics import fmean
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.annual.harm import NEGLIGIBLE
from sengu.experiments.api.prices import list_paid_hosts
from sengu.experiments.fixes.attribution import (
    find_responsible_options,
    list_blamable,
    verify_options,
)
from sengu.experiments.fixes.candidates import measure_change
from sengu.experiments.fixes.result_clause import describe_result
from sengu.experiments.fixes.screening import (
    TARGETED_HARMS,
    addresses_cause,
    extend,
    is_example,
    join_earlier,
    list_candidates,
    list_moves,
    list_regressions,
    prefetch_worst,
    propose_tiebreakers,
    replay_worst,
    select_helpful,
)
from sengu.experiments.fmea.annual_effect import describe_gain, is_negligible
from sengu.experiments.fmea.annual_share import AnnualShare
from sengu.experiments.fmea.changes import is_reduced, is_serious, measure_alike
from sengu.experiments.fmea.clauses import describe_fault
from sengu.experiments.fmea.evaluator import FixEvaluator, Scenario
from sengu.experiments.fmea.finding_builder import describe_harm
from sengu.experiments.fmea.findings import Finding
from sengu.experiments.fmea.harm_rules import weaknesses_of
from sengu.experiments.fmea.regressions import Regression
from sengu.experiments.fmea.remedy import Remedy
from sengu.experiments.fmea.wording import fault_row
from sengu.experiments.simulation.trials.quiet_minute import splits_without_faults
from sengu.experiments.study.analysis.materiality import MANY_WRITES, WEIGHTS_S

if TYPE_CHECKING:
    from sengu.experiments.fmea.survey import FaultOutcome
    from sengu.models.base.system import ProposedChange

MAX_ADDITIONS: Final = 2
"""Heuristic: the further changes that may be needed to make one change safe."""

MAJOR_S: Final = 300.0
"""Heuristic: the fix of a shorter outage must have no serious cost."""


class _Drawbacks(NamedTuple):
    """The drawbacks of a remedy, the most important first; remedies are ranked by them."""

    is_moved: bool
    is_partial: bool
    has_serious_cost: bool
    misses_faults: bool


def complete_findings(findings: Iterable[Finding], evaluator: FixEvaluator) -> Iterator[Finding]:
    """Yield each finding with its best fix, and with the settings that are shown to cause it."""
    return add_fixes(verify_causes(findings, evaluator), evaluator)


def verify_causes(findings: Iterable[Finding], evaluator: FixEvaluator) -> Iterator[Finding]:
    """Yield each finding with the settings that are shown to cause it."""
    for number, finding in enumerate(findings):
        yield verify_cause(finding, evaluator) if _is_worth_fixing(number, finding) else finding


def add_fixes(
    findings: Iterable[Finding], evaluator: FixEvaluator, skipped: Container[int] = ()
) -> Iterator[Finding]:
    """Yield each verified finding with its best fix, unless its number (from 1) is ``skipped``.

    The fixes of earlier findings are tried first, so that one change serves as many as it can.
    """
    chosen: list[ProposedChange] = []
    for number, finding in enumerate(findings):
        if number + 1 in skipped or not _is_worth_fixing(number, finding):
            yield finding
        elif (remedy := find_remedy(finding, evaluator, chosen)) and not remedy.objection:
            chosen.append(remedy.change)
            yield finding._replace(remedy=remedy, is_searched=True)
        else:
            yield finding._replace(rejected=remedy, is_searched=True)


def _is_worth_fixing(number: int, finding: Finding) -> bool:
    """Return whether to search for a fix; for a limit of sound designs, only as the main wait."""
    is_main_wait = bool(finding.annual) and not (number or finding.is_lasting)
    return bool(finding.reason) and (is_main_wait or not finding.inherent)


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
    suspects = [
        change
        for change in list_candidates(finding, evaluator)
        if list_blamable(design, change, overridden=overridden)
    ]
    blamed = find_responsible_options(
        design,
        prefetch_worst(finding, evaluator, suspects),
        finding.amount,
        harm_with,
        overridden=overridden,
    )
    return finding._replace(reason=cause, blamed=blamed)


def find_remedy(
    finding: Finding, evaluator: FixEvaluator, preferred: Sequence[ProposedChange] = ()
) -> Remedy | None:
    """Return the best remedy that is worth making, or else the best with its objection."""
    search, rejected = RemedySearch(finding, evaluator, preferred), None
    for remedy in map(search.judge, search):
        if not remedy.objection:
            return remedy
        rejected = rejected or remedy
    return rejected


class RemedySearch:
    """The remedies of one finding, the best first; each is simulated when it is needed.

    ``preferred`` are the fixes of earlier findings.
    """

    def __init__(
        self, finding: Finding, evaluator: FixEvaluator, preferred: Sequence[ProposedChange] = ()
    ) -> None:
        self._finding = finding
        self._evaluator = evaluator
        self._preferred = preferred

    def __iter__(self) -> Iterator[Remedy]:
        finding, evaluator = self._finding, self._evaluator
        # Its failovers may add split brains, so only the annual figures can judge it.
        if tiebreakers := propose_tiebreakers(finding, evaluator):
            yield evaluate(finding, tiebreakers, evaluator)
        candidates = sorted(list_candidates(finding, evaluator), key=self._measure_cost)
        changes = prefetch_worst(finding, evaluator, dict.fromkeys((*self._preferred, *candidates)))
        helpful = select_helpful(finding, evaluator, changes, self._preferred)
        flawed = list[tuple[_Drawbacks, Remedy]]()
        for _, group in groupby(islice(helpful, evaluator.budget.evaluated), self._classify):
            for remedy in map(self._evaluate_safely, group):
                if (drawbacks := self._find_drawbacks(remedy)) and any(drawbacks):
                    flawed.append((drawbacks, remedy))
                elif drawbacks:
                    yield remedy
            # A remedy that ends the harm is preferred to any of a costlier class.
            flawed.sort(key=itemgetter(0))
            while flawed and not flawed[0][0].is_partial:
                yield flawed.pop(0)[1]
        yield from (remedy for _, remedy in flawed)

    def _evaluate_safely(self, change: ProposedChange) -> Remedy:
        """Evaluate a change; if it can split the brain, extend it by one that prevents that."""
        remedy = evaluate(self._finding, change, self._evaluator)
        if moves := list_moves(self._finding, self._evaluator, change):
            return remedy._replace(regressions=moves, objection="moved")
        losses = list_new_losses(remedy)
        safer = self._prevent(losses[0], remedy) if losses else None
        return safer if safer and len(list_new_losses(safer)) < len(losses) else remedy

    def judge(self, remedy: Remedy) -> Remedy:
        """Add the annual effect to a remedy, and the objection to it if there is one.

        A harmful remedy is extended until it is worth making, if possible: automatic failover may
        need fencing, which needs hosts of its own.
        """
        if remedy.objection:
            return remedy
        rates = self._evaluator.rates
        judged = extended = self._add_annual_effect(remedy)
        for _ in range(MAX_ADDITIONS if judged.objection == "harmful" else 0):
            costs = [cost for cost in extended.regressions if rates.covers(cost.mode.fault)]
            cost = max(costs, key=lambda cost: rates.per_year(cost.mode.fault), default=None)
            if not (safer := self._prevent(cost, extended)):
                break
            if not (extended := self._add_annual_effect(safer)).objection:
                return extended
        return judged

    def _prevent(self, cost: Regression | None, remedy: Remedy) -> Remedy | None:
        """Extend a remedy by the fix of one of its regressions, or else by an earlier fix."""
        finding, evaluator = self._finding, self._evaluator
        changes: Iterable[ProposedChange] = join_earlier(remedy.change, self._preferred)
        if cost:
            gap = describe_harm(cost.outcome, cost.harm, evaluator.design.spec, cost.placement)
            changes = extend(remedy.change, gap, evaluator, self._preferred)
        both = next(select_helpful(finding, evaluator, changes), None)
        return both and evaluate(finding, both, evaluator)

    def _classify(self, change: ProposedChange) -> int:
        """Return the class of a change: a setting, one with a price or new parts, or a fence."""
        if self._finding.harm == "split brain" and change.needs_power_control:
            return 2
        return int(bool(change.price) or change.changes_topology)

    def _measure_cost(self, change: ProposedChange) -> tuple[object, ...]:
        """Return a sort key: the settings first, in their order, and then the smallest change."""
        if not (kind := self._classify(change)):
            return ()
        ignores_cause = not addresses_cause(self._finding, change.settings)
        return kind, ignores_cause, bool(change.price), measure_change(change)

    def _find_drawbacks(self, remedy: Remedy) -> _Drawbacks | None:
        """Return None if a remedy has a serious cost, and the harm is minor or still lasts."""
        finding = self._finding
        after = _replay(finding, remedy.change, self._evaluator)
        costs = [regression for regression in remedy.regressions if regression.is_serious]
        is_worse = is_serious(finding.outcome, after)
        outage_lasts = finding.harm == "outage" and not fault_row(after).worst.is_brief
        gains_little = outage_lasts or _is_minor(finding)
        if (costs or is_worse) and gains_little and not remedy.objection:
            return None
        return _Drawbacks(
            is_moved=bool(remedy.objection),
            is_partial=outage_lasts or bool(remedy.objection or list_new_losses(remedy)),
            has_serious_cost=is_worse or not all(cost.is_rare for cost in costs),
            misses_faults=bool(remedy.remains),
        )

    def _add_annual_effect(self, remedy: Remedy) -> Remedy:
        """Without a rate, the gain is unknown. It justifies a new host only if the harm lasts."""
        finding = self._finding
        evaluator = self._evaluator
        if splits_without_faults(evaluator.design.spec):
            return remedy  # It has no annual figures.
        if splits_without_faults(evaluator.require(Scenario(remedy.change.settings))):
            return remedy._replace(objection="harmful")
        if finding.annual:
            return self._add_rated_effect(remedy, finding.annual)
        if any(evaluator.rates.covers(each.mode.fault) for each in finding.outcomes):
            harm = TARGETED_HARMS[finding.harm][0]
            gain_s = WEIGHTS_S[harm] * NEGLIGIBLE[harm]  # too rare for the sample, but real
        else:
            gain_s = inf if finding.is_lasting or remedy.added_hosts <= 0 else 0.0
            remedy = remedy._replace(is_unrated=True)
        annual = evaluator.annual_effect(remedy.change)
        return remedy._replace(
            annual=annual, objection=annual.find_objection(remedy.added_hosts, gain_s)
        )

    def _add_rated_effect(self, remedy: Remedy, cost: AnnualShare) -> Remedy:
        """The gain is the share of the annual cost that the change saves in the trials."""
        finding = self._finding
        harm = TARGETED_HARMS[finding.harm][0]
        after = _replay(finding, remedy.change, self._evaluator)
        old, new = map(fmean, measure_alike(finding.harm, finding.outcome, after))
        share = max(0.0, 1 - new / old)
        gain_s = share * cost.weighted_s
        if finding.inherent and is_negligible(harm, gain_s):
            gain_s = 0.0
        if remedy.added_hosts > 0 and (amount := cost.amounts.get(finding.harm)):
            remedy = remedy._replace(gain=describe_gain(harm, share * amount))
        annual = self._evaluator.annual_effect(remedy.change)._replace(expected=harm)
        return remedy._replace(
            annual=annual, objection=annual.find_objection(remedy.added_hosts, gain_s)
        )


def _is_minor(finding: Finding) -> bool:
    is_long = finding.is_lasting or (finding.harm == "outage" and finding.amount >= MAJOR_S)
    return not is_long and finding.outcome.writes_lost < MANY_WRITES


def list_new_losses(remedy: Remedy) -> list[Regression]:
    """Return the faults that cause a lasting split brain, or a large loss, only with a remedy."""
    return [
        regression
        for regression in remedy.regressions
        if regression.is_serious and regression.harm in ("split brain", "lost writes")
    ]


def _replay(finding: Finding, change: ProposedChange, evaluator: FixEvaluator) -> FaultOutcome:
    """Return the outcome of a finding's fault after a change that helps against it."""
    mode = finding.outcome.mode
    return evaluator.replay(Scenario(change.settings, finding.placement), [mode])[mode]


def evaluate(finding: Finding, change: ProposedChange, evaluator: FixEvaluator) -> Remedy:
    """Simulate a change against all faults."""
    scenario = Scenario(change.settings, finding.placement)
    changed = evaluator.require(scenario)
    modes = [outcome.mode for outcome in finding.others]
    others = evaluator.replay(Scenario((), finding.placement), modes)
    remaining = (
        describe_fault(after, changed)
        for mode, after in evaluator.replay(scenario, others).items()
        if finding.harm in weaknesses_of(after)
        and not is_reduced(others[mode], after, finding.harm)
    )
    own, remains = _replay(finding, change, evaluator), next(remaining, "")
    costs = list_regressions(finding, evaluator, change)
    return Remedy(
        change,
        describe_result(finding, own),
        remains,
        tuple(cost for cost in costs if not is_example(cost, finding)),
        steps=evaluator.list_steps(change),
        worst_cost=next(iter(costs), None),
        added_hosts=len(list_paid_hosts(changed)) - len(list_paid_hosts(evaluator.design.spec)),
        added_sites=len(changed.sites) - len(evaluator.design.spec.sites),
    )
