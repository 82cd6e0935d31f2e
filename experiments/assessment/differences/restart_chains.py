"""Chains of two faults: a failover manager or its host restarts, and later the master dies.

Such a restart stops no user, so no single fault shows that it has disarmed the failover.
"""

from collections.abc import Iterable, Iterator
from itertools import product
from typing import Final, NamedTuple

from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.variants import BASELINE
from sengu.experiments.outcomes.failure_modes import (
    BEGINS_NS,
    FailureMode,
    build_failure_mode,
    build_overlap,
)
from sengu.experiments.outcomes.fault import Fault, lose_host
from sengu.experiments.outcomes.fault_outcome import FaultOutcome
from sengu.models.assembly.design.design import DesignSpec
from sengu.sim.clock import NS_PER_S

_RESTART_NS: Final = 5 * NS_PER_S
"""Heuristic: the downtime of a process that is restarted, as in the table of single faults."""

_DEATH_NS: Final = BEGINS_NS + 900 * NS_PER_S
"""Heuristic: the master dies at this time, when a rebooted host has long been back."""


class RestartChain(NamedTuple):
    """The restart of a store's manager or of its host, and then the death of the master."""

    store: str
    restart: Fault
    death: Fault


def list_chains(design: DesignSpec) -> Iterator[RestartChain]:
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
            yield RestartChain(master.group, restart, death)


def try_chains(
    evaluator: FixEvaluator, chains: Iterable[RestartChain], seeds: range | None = None
) -> dict[RestartChain, FaultOutcome]:
    """Return the trials of those chains whose programs can fail on their own."""
    design = evaluator.design.spec
    possible = evaluator.variants.faults(BASELINE)

    modes: dict[RestartChain, FailureMode] = {}
    for chain in chains:
        is_reboot = chain.restart.kind == "reboot"
        if chain.death in possible and (is_reboot or chain.restart in possible):
            restart = build_failure_mode(
                design, [chain.restart], None if is_reboot else _RESTART_NS
            )
            lasts_ns = evaluator.variants.lasts_ns
            death = build_failure_mode(design, [chain.death], lasts_ns, at_ns=_DEATH_NS)
            modes[chain] = build_overlap(restart, death)._replace(passes=death.passes)

    outcomes = evaluator.trials.replay(BASELINE, dict.fromkeys(modes.values()), seeds)
    return {chain: outcomes[mode] for chain, mode in modes.items()}
