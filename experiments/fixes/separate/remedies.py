"""Complete the findings of a design by simulation: the settings that cause them, and fixes.

A *remedy* is a change together with its simulated effects. Its *costs* are the faults that it makes
worse, and its *objection*, if it has one, is the reason why it is not worth making.
"""

from __future__ import annotations

from collections.abc import Container, Iterable, Iterator, Sequence
from enum import IntEnum
from itertools import groupby, islice
from math import inf
from statistics import fmean
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.annual.harm import NEGLIGIBLE
from sengu.experiments.api.prices import list_paid_hosts
from sengu.experiments.decisions.materiality import MANY_WRITES, WEIGHTS_S
from sengu.experiments.fixes.candidates.changes import measure_change
from sengu.experiments.fixes.separate.attribution import (
    find_responsible_options,
    list_blamable,
    verify_options,
)
from sengu.experiments.fixes.separate.result_clause import describe_result
from sengu.experiments.fixes.separate.retrial import retry_remedy
from sengu.experiments.fixes.separate.screening import (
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
from sengu.experiments.fmea.differences.annual_effect import describe_gain, is_negligible
from sengu.experiments.fmea.differences.changes import is_reduced, is_serious, measure_alike
from sengu.experiments.fmea.differences.evaluator import FixEvaluator, Scenario
from sengu.experiments.fmea.differences.regressions import Regression
from sengu.experiments.fmea.differences.remedy import Remedy
from sengu.experiments.fmea.findings.finding import Finding
from sengu.experiments.fmea.findings.finding_builder import describe_harm
from sengu.experiments.fmea.findings.harm_rules import weaknesses_of
from sengu.experiments.fmea.incidents.annual_share import AnnualShare
from sengu.experiments.fmea.incidents.harm_groups import METRIC_OF_HARM
from sengu.experiments.fmea.trials.clauses import describe_fault
from sengu.experiments.fmea.trials.fault import Fault, lose_host
from sengu.experiments.fmea.trials.fault_row import fault_row
from sengu.experiments.fmea.verdict.failovers import choose_failover_seeds
from sengu.experiments.results.metrics import DOWNTIME
from sengu.experiments.simulation.trials.quiet_minute import splits_without_faults

if TYPE_CHECKING:
    from sengu.experiments.fmea.trials.survey import FaultOutcome
    from sengu.models.base.stores.cause import Cause
    from sengu.models.base.system import ProposedChange

MAX_ADDITIONS: Final = 2
"""Heuristic: the further changes that may be needed to make one change safe."""

MAJOR_S: Final = 300.0
"""Heuristic: the fix of a shorter outage must have no serious cost."""


class _Effort(IntEnum):
    """The classes of changes, in the order in which they are tried."""

    SETTING = 0
    PRICE_OR_TOPOLOGY = 1
    FENCING = 2


class _Drawbacks(NamedTuple):
    """The drawbacks of a remedy, the most important first; remedies are ranked by them.

    Attributes:
        is_moved: it only moves the harm to another target.
        is_partial: the harm is moved or still lasts, or it adds a split brain or a large loss.
        has_serious_cost: it makes the finding's fault, or one that is not rare, seriously worse.
        misses_faults: another fault of the finding still does the harm.
    """

    is_moved: bool
    is_partial: bool
    has_serious_cost: bool
    misses_faults: bool


class _FlawedRemedy(NamedTuple):
    """A remedy that is held back while a better one may follow."""

    drawbacks: _Drawbacks
    remedy: Remedy


def complete_findings(findings: Iterable[Finding], evaluator: FixEvaluator) -> Iterator[Finding]:
    """Yield each finding with its best fix, and with the settings that are shown to cause it."""
    return add_fixes(verify_causes(findings, evaluator), evaluator)


def verify_causes(findings: Iterable[Finding], evaluator: FixEvaluator) -> Iterator[Finding]:
    """Yield each finding with the settings that are shown to cause it."""
    for index, finding in enumerate(findings):
        if _is_worth_fixing(index, finding) or finding.reason.kind == "failover":
            yield verify_cause(finding, evaluator)
        else:
            yield finding


def add_fixes(
    findings: Iterable[Finding], evaluator: FixEvaluator, skipped: Container[int] = ()
) -> Iterator[Finding]:
    """Yield each verified finding with its best fix, unless its number (from 1) is ``skipped``.

    The fixes of earlier findings are tried first, so that one change serves as many as it can.
    """
    chosen: list[ProposedChange] = []
    for index, finding in enumerate(findings):
        if index + 1 in skipped or not _is_worth_fixing(index, finding):
            yield finding
            continue

        remedy = find_remedy(finding, evaluator, chosen)
        if remedy and not remedy.objection:
            chosen.append(remedy.change)
            yield finding._replace(remedy=remedy, is_searched=True)
        else:
            yield finding._replace(rejected=remedy, is_searched=True)


def _is_worth_fixing(index: int, finding: Finding) -> bool:
    """Return whether to search for the cause and the fix of the finding at this index."""
    if not finding.reason:
        return False
    if not finding.inherent:
        return True

    # Sound designs have this limit too, so it is examined only if it is the main wait.
    return index == 0 and bool(finding.annual) and not finding.is_lasting


def verify_cause(finding: Finding, evaluator: FixEvaluator) -> Finding:
    """Add to a cause the settings whose change alters the harm of the finding's worst trial."""
    design = evaluator.design.spec
    if not finding.reason:
        return finding

    def harm_with(settings: tuple[str, ...]) -> float | None:
        after = replay_worst(finding, evaluator, settings)
        return after.trials[0].amount_of(finding.harm) if after else None

    def mean_wait_with(settings: tuple[str, ...]) -> float | None:
        scenario = Scenario(settings, finding.placement)
        after = evaluator.replay_one(
            scenario, finding.outcome.mode, choose_failover_seeds(evaluator)
        )
        return fmean(trial.unserved_s for trial in after.trials) if after else None

    suspected_cause = finding.outcome.reason_of(finding.harm)
    cause = verify_options(suspected_cause, design, finding.amount, harm_with)

    # A default explains a wait. Other harms lack a safeguard, which their cause names.
    is_wait = finding.harm == "outage" and not finding.is_lasting
    overridden = not is_wait or bool(cause.root.option)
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
        mean_harm_with=mean_wait_with if is_wait else None,
    )

    for store, store_cause in cause.factors:
        is_explained = any(store in option.stores for option in blamed)
        if store_cause.kind == "failover" and not is_explained:
            wait = _isolate_wait(finding, store, store_cause, evaluator)
            if wait is not None:
                blamed += verify_cause(wait, evaluator).blamed
    return finding._replace(reason=cause, blamed=blamed)


def _isolate_wait(
    finding: Finding, store: str, cause: Cause, evaluator: FixEvaluator
) -> Finding | None:
    """Return a trial in which users wait only for one store's failover, for the same cause.

    Beside a store that is blocked for longer, no timer of this one would shorten the outage.
    """
    scenario = Scenario((), finding.placement)
    design = evaluator.require(scenario)
    servers = [each for each in design.programs() if each.system.stores_data]
    master = next((each for each in servers if each.group == store and not each.copies), None)
    if master is None:
        return None

    # The host may also run the other store's master.
    faults = lose_host(master.host), Fault("hang", "process", (master.process, master.host))
    for mode in filter(None, map(evaluator.faults(scenario).get, faults)):
        outcome = evaluator.replay(scenario, [mode], evaluator.seeds[:1])[mode]
        wait = describe_harm(outcome, "outage", evaluator.design.spec, finding.placement)
        if not wait.reason.factors and wait.reason.mechanism == cause.mechanism:
            return wait
    return None


def find_remedy(
    finding: Finding, evaluator: FixEvaluator, preferred: Sequence[ProposedChange] = ()
) -> Remedy | None:
    """Return the best remedy that is worth making, or else the best with its objection."""
    search = RemedySearch(finding, evaluator, preferred)
    first_rejected = None
    for candidate in search:
        remedy = search.judge(candidate)
        if not remedy.objection:
            remedy = retry_remedy(finding, remedy, evaluator)
        if not remedy.objection:
            return remedy
        if first_rejected is None:
            first_rejected = remedy
    return first_rejected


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
        finding = self._finding
        evaluator = self._evaluator

        # The failovers of a third site may add split brains, so only annual figures can judge it.
        tiebreakers = propose_tiebreakers(finding, evaluator)
        if tiebreakers:
            yield evaluate(finding, tiebreakers, evaluator)

        candidates = sorted(list_candidates(finding, evaluator), key=self._rank_candidate)
        changes = prefetch_worst(finding, evaluator, dict.fromkeys((*self._preferred, *candidates)))
        helpful = select_helpful(finding, evaluator, changes, self._preferred)
        within_budget = islice(helpful, evaluator.budget.evaluated)

        held_back: list[_FlawedRemedy] = []
        for _, group in groupby(within_budget, self._classify):
            for change in group:
                remedy = self._evaluate_safely(change)
                drawbacks = self._find_drawbacks(remedy)
                if drawbacks is None:
                    continue
                if any(drawbacks):
                    held_back.append(_FlawedRemedy(drawbacks, remedy))
                else:
                    yield remedy

            # A remedy that ends the harm is preferred to any of a costlier class.
            held_back.sort(key=lambda flawed: flawed.drawbacks)
            while held_back and not held_back[0].drawbacks.is_partial:
                yield held_back.pop(0).remedy

        for flawed in held_back:
            yield flawed.remedy

    def _evaluate_safely(self, change: ProposedChange) -> Remedy:
        """Evaluate a change; if it can split the brain, extend it by one that prevents that."""
        remedy = evaluate(self._finding, change, self._evaluator)
        moves = list_moves(self._finding, self._evaluator, change)
        if moves:
            return remedy._replace(regressions=moves, objection="moved")

        losses = list_new_losses(remedy)
        if not losses:
            return remedy

        extended = self._prevent(losses[0], remedy)
        if extended and len(list_new_losses(extended)) < len(losses):
            return extended
        return remedy

    def judge(self, remedy: Remedy) -> Remedy:
        """Add the annual effect to a remedy, and the objection to it if there is one.

        A harmful remedy is extended until it is worth making, if possible: automatic failover may
        need fencing, which needs hosts of its own.
        """
        if remedy.objection:
            return remedy

        rates = self._evaluator.rates
        judged = self._add_annual_effect(remedy)
        if judged.objection != "harmful":
            return judged

        extended = judged
        for _ in range(MAX_ADDITIONS):
            costs = [cost for cost in extended.regressions if rates.covers(cost.mode.fault)]
            likeliest = max(costs, key=lambda cost: rates.per_year(cost.mode.fault), default=None)
            safer = self._prevent(likeliest, extended)
            if safer is None:
                break

            extended = self._add_annual_effect(safer)
            if not extended.objection:
                return extended
        return judged

    def _prevent(self, cost: Regression | None, remedy: Remedy) -> Remedy | None:
        """Extend a remedy by the fix of one of its costs, or else by an earlier fix."""
        finding = self._finding
        evaluator = self._evaluator

        extensions: Iterable[ProposedChange]
        if cost:
            weakness = describe_harm(cost.outcome, cost.harm, evaluator.design.spec, cost.placement)
            extensions = extend(remedy.change, weakness, evaluator, self._preferred)
        else:
            extensions = join_earlier(remedy.change, self._preferred)

        extended = next(select_helpful(finding, evaluator, extensions), None)
        if extended is None:
            return None
        return evaluate(finding, extended, evaluator)

    def _classify(self, change: ProposedChange) -> _Effort:
        if self._finding.harm == "split brain" and change.needs_power_control:
            return _Effort.FENCING
        if change.price or change.changes_topology:
            return _Effort.PRICE_OR_TOPOLOGY
        return _Effort.SETTING

    def _rank_candidate(self, change: ProposedChange) -> tuple[object, ...]:
        """Return a sort key: the settings first, in their order, and then the smallest change."""
        effort = self._classify(change)
        if effort == _Effort.SETTING:
            return ()  # Equal keys keep their order.

        ignores_cause = not addresses_cause(self._finding, change.settings)
        has_price = bool(change.price)
        return effort, ignores_cause, has_price, measure_change(change)

    def _find_drawbacks(self, remedy: Remedy) -> _Drawbacks | None:
        """Return the drawbacks of a remedy; None if it gains too little for a serious cost."""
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
        """Return a remedy with its annual effect, and with any objection that follows from it."""
        finding = self._finding
        evaluator = self._evaluator
        if splits_without_faults(evaluator.design.spec):
            return remedy  # It has no annual figures.
        if splits_without_faults(evaluator.require(Scenario(remedy.change.settings))):
            return remedy._replace(objection="harmful")
        if finding.annual:
            return self._add_rated_effect(remedy, finding.annual)

        if any(evaluator.rates.covers(outcome.mode.fault) for outcome in finding.outcomes):
            # The fault is too rare for the sample, but the gain is real.
            harm = METRIC_OF_HARM.get(finding.harm, DOWNTIME)
            gain_s = WEIGHTS_S[harm] * NEGLIGIBLE[harm]
        else:
            # Without a rate, the gain is unknown. It justifies a new host only if the harm lasts.
            is_justified = finding.is_lasting or remedy.added_hosts <= 0
            gain_s = inf if is_justified else 0.0
            remedy = remedy._replace(is_unrated=True)

        annual = evaluator.annual_effect(remedy.change)
        objection = annual.find_objection(remedy.added_hosts, gain_s)
        return remedy._replace(annual=annual, objection=objection)

    def _add_rated_effect(self, remedy: Remedy, annual_harm: AnnualShare) -> Remedy:
        """Return a remedy with its annual effect, for a finding whose annual harm is known.

        The gain is that harm, times the share that the change saves in the finding's trials.
        """
        finding = self._finding
        harm = METRIC_OF_HARM.get(finding.harm, DOWNTIME)
        after = _replay(finding, remedy.change, self._evaluator)
        old_amounts, new_amounts = measure_alike(finding.harm, finding.outcome, after)
        saved_share = max(0.0, 1 - fmean(new_amounts) / fmean(old_amounts))

        gain_s = saved_share * annual_harm.weighted_s
        if finding.inherent and is_negligible(harm, gain_s):
            gain_s = 0.0

        amount = annual_harm.amounts.get(finding.harm)
        if remedy.added_hosts > 0 and amount:
            remedy = remedy._replace(gain=describe_gain(harm, saved_share * amount))

        annual = self._evaluator.annual_effect(remedy.change)._replace(expected=harm.harm)
        objection = annual.find_objection(remedy.added_hosts, gain_s)
        return remedy._replace(annual=annual, objection=objection)


def _is_minor(finding: Finding) -> bool:
    is_long = finding.is_lasting or (finding.harm == "outage" and finding.amount >= MAJOR_S)
    return not is_long and finding.outcome.writes_lost < MANY_WRITES


def list_new_losses(remedy: Remedy) -> list[Regression]:
    """Return the faults that cause a lasting split brain, or a large loss, only with a remedy."""
    accidents = [cost for cost in remedy.regressions if not cost.is_planned]
    serious = [cost for cost in accidents if cost.is_serious]
    return [cost for cost in serious if cost.harm in ("split brain", "lost writes")]


def _replay(finding: Finding, change: ProposedChange, evaluator: FixEvaluator) -> FaultOutcome:
    """Return the outcome of a finding's fault after a change that helps against it."""
    mode = finding.outcome.mode
    return evaluator.replay(Scenario(change.settings, finding.placement), [mode])[mode]


def evaluate(finding: Finding, change: ProposedChange, evaluator: FixEvaluator) -> Remedy:
    """Simulate a change against a finding and all single faults, and return it as a remedy."""
    design = evaluator.design.spec
    scenario = Scenario(change.settings, finding.placement)
    changed = evaluator.require(scenario)

    other_modes = [outcome.mode for outcome in finding.others]
    others_before = evaluator.replay(Scenario((), finding.placement), other_modes)
    others_after = evaluator.replay(scenario, others_before)
    example_after = _replay(finding, change, evaluator)

    unhelped_fault = ""
    for mode, after in others_after.items():
        has_harm = finding.harm in weaknesses_of(after)
        if has_harm and not is_reduced(others_before[mode], after, finding.harm):
            unhelped_fault = describe_fault(after, changed)
            break

    costs = list_regressions(finding, evaluator, change)
    return Remedy(
        change=change,
        result=describe_result(finding, example_after),
        remains=unhelped_fault,
        regressions=tuple(cost for cost in costs if not is_example(cost, finding)),
        steps=evaluator.list_steps(change),
        worst_cost=costs[0] if costs else None,
        added_hosts=len(list_paid_hosts(changed)) - len(list_paid_hosts(design)),
        added_sites=len(changed.sites) - len(design.sites),
    )
