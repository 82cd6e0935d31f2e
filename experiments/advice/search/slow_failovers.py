"""The failovers that take over a minute, and the settings that halve them."""

from collections.abc import Iterable, Iterator
from itertools import islice
from statistics import median_high
from typing import Final

from sengu.experiments.advice.search.forward_pass import MAX_CHECKS, StepSearch
from sengu.experiments.advice.search.race import NEARLY
from sengu.experiments.advice.steps.step import PlanSteps
from sengu.experiments.assessment.candidates.changed_design import ChangedEvaluator
from sengu.experiments.assessment.candidates.changes import (
    add_joint_changes,
    candidate_fixes,
    select_involved,
)
from sengu.experiments.assessment.candidates.errors import (
    adds_error,
)
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.variants import Scenario, Settings
from sengu.experiments.assessment.verdict.failovers import Failover, list_failovers
from sengu.experiments.outcomes.clauses import hosts_of_masters
from sengu.experiments.outcomes.fault import lose_host
from sengu.experiments.outcomes.fault_outcome import FaultOutcome
from sengu.experiments.outcomes.placements import INITIAL, reached_placements
from sengu.models.base.system import ChangeKind, ProposedChange

MAX_FAILOVER_S: Final = 60.0
"""Heuristic: a longer median failover gets a step, if a setting halves it."""


def list_shortening_changes(search: StepSearch, steps: PlanSteps) -> Iterator[ProposedChange]:
    """Yield a few further settings for each slow failover that halve it."""
    evaluator = search.apply(steps)
    known = search.history.shortening
    for failover in list_slow_failovers(evaluator, ()):
        # As long as no step changes a failover, the same settings shorten it.
        key = failover.fault, failover.placement, failover.typical
        if key not in known:
            known[key] = list(islice(_list_shortening(evaluator, failover), MAX_CHECKS))

        for change in select_free(evaluator, known[key]):
            if is_halved(evaluator, failover, change.settings):
                yield change


def list_slow_failovers(evaluator: FixEvaluator, settings: Settings) -> list[Failover]:
    """Return the slow failovers from each master, and from the host that succeeds it.

    The second can be far slower: across sites, a manager learns of a dead host only by a timeout.
    """
    design = evaluator.variants.require(Scenario(settings))
    deaths = _replay_deaths(evaluator, Scenario(settings), hosts_of_masters(design))
    failovers = list_failovers(design, deaths)

    for placement in reached_placements(failover.outcome for failover in failovers):
        for death in _replay_deaths(evaluator, Scenario(settings, placement), [placement.host]):
            failovers.append(Failover(death, placement))
    return [failover for failover in failovers if _is_slow(failover)]


def _is_slow(failover: Failover) -> bool:
    return failover.typical.is_brief and failover.typical.seconds > MAX_FAILOVER_S


def _replay_deaths(
    evaluator: FixEvaluator, scenario: Scenario, hosts: Iterable[str]
) -> list[FaultOutcome]:
    deaths = {lose_host(host) for host in hosts}
    modes = [mode for fault, mode in evaluator.variants.faults(scenario).items() if fault in deaths]
    return list(evaluator.trials.replay(scenario, modes).values())


def _list_shortening(evaluator: ChangedEvaluator, failover: Failover) -> Iterator[ProposedChange]:
    """Yield the settings that halve a failover, the most effective in its median trial first."""
    outcome = failover.outcome
    outages_s = [trial.before_repair_s for trial in outcome.trials]
    median_s = median_high(outages_s)
    seed = outcome.seeds[outages_s.index(median_s)]
    seeds = range(seed, seed + 1)

    changes = _list_settings(evaluator, failover.fault.target)
    if failover.placement != INITIAL:
        # Moving the manager would only hand the slow failover to the first master.
        changes = [change for change in changes if change.kind != ChangeKind.MOVE]

    scenarios = {change: Scenario(change.settings, failover.placement) for change in changes}
    evaluator.trials.prefetch(scenarios.values(), outcome.mode, seeds)

    shorter_s = {}
    for change, scenario in scenarios.items():
        after = evaluator.trials.replay_one(scenario, outcome.mode, seeds)
        if after and after.trials[0].before_repair_s < NEARLY * median_s:
            shorter_s[change] = after.trials[0].before_repair_s

    for change in sorted(shorter_s, key=lambda change: shorter_s[change]):
        if is_halved(evaluator, failover, change.settings) and not adds_error(evaluator, change):
            yield change


def _list_settings(evaluator: ChangedEvaluator, host: str) -> list[ProposedChange]:
    """Return the changes of mere settings that may concern the data stores on a host."""
    design = evaluator.design.spec
    programs = [program for program in design.programs() if program.host == host]
    stores = {program.group for program in programs if program.system.stores_data}
    involved = select_involved(design, candidate_fixes(design, ()), stores)

    free = select_free(evaluator, add_joint_changes(involved))
    return [change for change in free if change.against == "outage"]


def select_free(
    evaluator: ChangedEvaluator, changes: Iterable[ProposedChange]
) -> Iterator[ProposedChange]:
    """Yield the changes of mere settings that take back no step."""
    for change in changes:
        has_price = change.changes_topology or change.needs_power_control or change.price
        if not has_price and not evaluator.is_undone_by(change):
            yield change


def is_halved(evaluator: FixEvaluator, failover: Failover, settings: Settings) -> bool:
    """Return whether a failover takes at most half as long with some overrides."""
    scenario = Scenario(settings, failover.placement)
    after = evaluator.trials.replay_one(scenario, failover.outcome.mode)
    if after is None:
        return False

    typical = Failover(after).typical
    return typical.is_brief and typical.seconds <= failover.typical.seconds / 2
