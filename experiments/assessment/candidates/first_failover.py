"""A first automatic failover, for a data store that stays down when its master's host is lost.

It may take several changes, of which none helps alone: a replica, its manager, and a way for the
clients to follow. A change is part of it if it ends the outage, or uncovers the next cause.
"""

from collections.abc import Iterable, Iterator
from itertools import islice
from typing import Final

from sengu.experiments.assessment.candidates.changed_design import ChangedEvaluator, merge_changes
from sengu.experiments.assessment.candidates.changes import (
    adds_second_site,
    candidate_fixes,
    may_mitigate,
    select_involved,
)
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.variants import BASELINE, Scenario, Settings
from sengu.experiments.outcomes.clauses import list_stores_by_master
from sengu.experiments.outcomes.failure_modes import FailureMode
from sengu.experiments.outcomes.fault import lose_host
from sengu.experiments.outcomes.fault_outcome import FaultOutcome
from sengu.experiments.outcomes.fault_result import Harm
from sengu.experiments.outcomes.trial_summary import TrialSummary
from sengu.models.base.system import ProposedChange

MAX_CHANGES: Final = 3
MAX_BRANCHES: Final = 2
"""Heuristic: the changes of one failover, and those that are followed up at each stage."""

MAX_LOSSES: Final = 3
"""Heuristic: the fatal losses that are examined if no other change pays."""

Changes = tuple["ProposedChange", ...]


def list_fatal_deaths(evaluator: FixEvaluator, settings: Settings = ()) -> list[FailureMode]:
    """Return the losses of masters' hosts that usually keep users down, with some overrides."""
    scenario = Scenario(settings)
    faults = evaluator.variants.faults(scenario)
    masters = list_stores_by_master(evaluator.variants.require(scenario))
    deaths = filter(None, (faults.get(lose_host(host)) for host in masters))

    outcomes = evaluator.trials.replay(scenario, deaths, evaluator.seeds[:1])
    return [mode for mode, outcome in outcomes.items() if stays_down(outcome)]


def list_likely_fatal_losses(evaluator: FixEvaluator) -> list[FailureMode]:
    """Return the most frequent losses that keep users down, except that of the only site."""
    has_sites = len(evaluator.design.spec.sites) > 1
    rates = evaluator.rates
    losses = [
        mode
        for fault, mode in evaluator.variants.faults(BASELINE).items()
        if fault.is_loss and rates.per_year(fault) and (has_sites or fault.host)
    ]

    outcomes = evaluator.trials.replay(BASELINE, losses, evaluator.seeds[:1])
    fatal = [mode for mode, outcome in outcomes.items() if stays_down(outcome)]
    return sorted(fatal, key=lambda mode: -rates.per_year(mode.fault))[:MAX_LOSSES]


def find_first_failovers(evaluator: FixEvaluator, losses: Iterable[FailureMode]) -> Changes:
    """Return the changes after which users outlive some losses, as far as there are any."""
    changes: Changes = ()
    for loss in losses:
        completed = _complete(evaluator, changes, loss, MAX_CHANGES)
        for change in completed[len(changes) : -1]:
            # A change may alter the cause, and yet be no part of the cure.
            fewer = tuple(other for other in completed if other != change)
            after = evaluator.trials.replay_one(
                Scenario(merge_changes(fewer)), loss, evaluator.seeds[:1]
            )
            if after and not stays_down(after):
                completed = fewer
        changes = completed or changes
    return changes


def _complete(evaluator: FixEvaluator, made: Changes, death: FailureMode, depth: int) -> Changes:
    """Extend some changes by at most ``depth`` more until they end an outage; empty if none do."""
    current = ChangedEvaluator(evaluator, merge_changes(made))
    before = current.trials.replay_one(BASELINE, death, evaluator.seeds[:1])
    if before is None or not stays_down(before):
        return made

    uncovering = []
    for change in _list_candidates(current, before):
        after = current.trials.replay_one(Scenario(change.settings), death, evaluator.seeds[:1])
        if after is None:
            continue
        if not stays_down(after):
            return *made, change
        if after.reason_of("outage").mechanism != before.reason_of("outage").mechanism:
            uncovering.append(change)

    if depth > 1:
        for change in islice(uncovering, MAX_BRANCHES):
            if completed := _complete(evaluator, (*made, change), death, depth - 1):
                return completed
    return ()


def _list_candidates(
    evaluator: ChangedEvaluator, outcome: FaultOutcome
) -> Iterator[ProposedChange]:
    """Yield the changes that may concern an outage, the smallest first."""
    design = evaluator.design.spec
    stores = set(outcome.trials[0].stores_of("outage"))
    for change in select_involved(design, candidate_fixes(design, ("outage",)), stores):
        is_relevant = change.against == "outage" and may_mitigate(change, outcome.mode.fault)
        is_allowed = not adds_second_site(design, change) and not evaluator.is_undone_by(change)
        if is_relevant and is_allowed:
            yield change


def stays_down(outcome: FaultOutcome) -> bool:
    """Return whether a fault usually keeps users down until a repair or an operator."""
    return TrialSummary(outcome).is_usual(Harm.DOWN)
