"""Find the failovers that a restart of their manager disarms, but did not before a change.

Such a restart stops no user, so no single fault shows it. The master's death afterwards does.
"""

from collections.abc import Iterator
from itertools import product
from typing import Final, NamedTuple

from sengu.experiments.assessment.differences.changes import FaultChange
from sengu.experiments.assessment.differences.counterparts import Counterparts
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.variants import BASELINE
from sengu.experiments.outcomes.comparison import Quantity, compare_results
from sengu.experiments.outcomes.failure_modes import (
    BEGINS_NS,
    FailureMode,
    build_failure_mode,
    build_overlap,
)
from sengu.experiments.outcomes.fault import Fault, lose_host
from sengu.experiments.outcomes.fault_result import Harm
from sengu.experiments.outcomes.placements import INITIAL
from sengu.experiments.outcomes.survey import FaultOutcome
from sengu.experiments.outcomes.trial_summary import TrialSummary
from sengu.models.assembly.design.design import DesignSpec
from sengu.sim.clock import NS_PER_S

_RESTART_NS: Final = 5 * NS_PER_S
"""Heuristic: the downtime of a process that is restarted, as in the table of single faults."""

_DEATH_NS: Final = BEGINS_NS + 900 * NS_PER_S
"""Heuristic: the master dies at this time, when a rebooted host has long been back."""


class _Chain(NamedTuple):
    """The restart of a store's manager or of its host, and then the death of the master."""

    store: str
    restart: Fault
    death: Fault


def find_disarmed_failovers(*, before: FixEvaluator, now: FixEvaluator) -> list[FaultChange]:
    """Return the chains that leave users down in the changed design, but not in the old one."""
    counterparts = Counterparts(now.design.spec, before.design.spec)
    old_chains = list(_list_chains(before.design.spec))

    changes = []
    for chain, outcome in _try_chains(now, list(_list_chains(now.design.spec))).items():
        if not TrialSummary(outcome).is_notable(Harm.DOWN):
            continue

        # A death that is fatal by itself has its own row.
        death = now.trials.replay_one(BASELINE, now.variants.faults(BASELINE)[chain.death])
        if not _is_down_more_often(death, outcome):
            continue

        # A manager that has moved is compared with the old one.
        store = counterparts.place(INITIAL._replace(store=chain.store)).store
        kinds = store, chain.restart.kind, chain.death.kind
        alike = [
            old for old in old_chains if (old.store, old.restart.kind, old.death.kind) == kinds
        ]
        same = [old for old in alike if (old.restart,) == counterparts.of([chain.restart])]
        for earlier in _try_chains(before, (same or alike)[:1]).values():
            if _is_down_more_often(earlier, outcome):
                changes.append(FaultChange(outcome.fault, before=earlier, now=outcome))
    return changes


def _is_down_more_often(before: FaultOutcome | None, after: FaultOutcome) -> bool:
    assert before is not None
    return Quantity.DOWN in compare_results(TrialSummary(before), TrialSummary(after)).worse


def _list_chains(design: DesignSpec) -> Iterator[_Chain]:
    """Yield the chains of each manager. A reboot of the master's own host is a failover."""
    servers = [program for program in design.programs() if program.system.stores_data]
    master_hosts = {(server.group, server.copies) for server in servers}
    masters = {each.group: each for each in servers if (each.group, each.host) in master_hosts}

    for program in design.programs():
        monitor = design.mysqlfailover.get(program.group)
        master = masters.get(monitor.of if monitor else program.group)
        if master is None or program.system.stores_data or program.system.routes_clients:
            continue

        restarts = [Fault("restart", "process", (program.process, program.host))]
        if program.host != master.host:
            restarts.append(Fault("reboot", "host", (program.host,)))
        deaths = [lose_host(master.host), Fault("kill", "process", (master.process, master.host))]
        for restart, death in product(restarts, deaths):
            yield _Chain(master.group, restart, death)


def _try_chains(evaluator: FixEvaluator, chains: list[_Chain]) -> dict[_Chain, FaultOutcome]:
    """Return the trials of those chains whose programs can fail on their own."""
    design = evaluator.design.spec
    possible = evaluator.variants.faults(BASELINE)

    modes: dict[_Chain, FailureMode] = {}
    for chain in chains:
        is_reboot = chain.restart.kind == "reboot"
        if chain.death in possible and (is_reboot or chain.restart in possible):
            restart = build_failure_mode(
                design, [chain.restart], None if is_reboot else _RESTART_NS
            )
            lasts_ns = evaluator.variants.lasts_ns
            death = build_failure_mode(design, [chain.death], lasts_ns, at_ns=_DEATH_NS)
            modes[chain] = build_overlap(restart, death)._replace(passes=death.passes)

    outcomes = evaluator.trials.replay(BASELINE, dict.fromkeys(modes.values()))
    return {chain: outcomes[mode] for chain, mode in modes.items()}
