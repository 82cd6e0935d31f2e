"""Minimise a harmful chain, and identify its mechanism."""

from __future__ import annotations

from collections import Counter
from typing import Final, NamedTuple

from sengu.experiments.commands.faults.search.chain import (
    FAMILY_OF,
    ChainStep,
    Family,
    round_to_seconds,
)
from sengu.experiments.commands.faults.search.experiment import Experiment, Run
from sengu.experiments.commands.faults.search.space import SHORTEST_LONG_NS
from sengu.experiments.commands.faults.search.states import State

FAR_WORSE: Final = 4
"""Heuristic: a chain is reported in addition to a simpler one if it is this many times worse."""

SAME_HARM: Final = 0.8
"""Heuristic: a fault is shortened only while this share of the harm remains."""

MAX_HALVINGS: Final = 3


class Cause(NamedTuple):
    """An abstract fault: its family, and the role of its target at that moment."""

    family: Family
    role: str


Mechanism = tuple[Cause, ...]
"""The causes of a chain, sorted."""


def mechanism_of(run: Run) -> Mechanism:
    """Return the mechanism of a chain."""
    return tuple(sorted(_cause(step, state_before(run, step)) for step in run.chain.steps))


def subsumes(known: Run, run: Run) -> bool:
    """Return whether ``run`` has all the causes of ``known`` and is not far worse than it."""
    has_causes = Counter(mechanism_of(known)) <= Counter(mechanism_of(run))
    return has_causes and not _is_far_worse(run, known)


def _is_far_worse(run: Run, other: Run) -> bool:
    """Return whether a run does far more harm than another, allowing for its length."""
    length_ns, other_ns = (
        max(chain.end_ns - chain.steps[0].at_ns, SHORTEST_LONG_NS)
        for chain in (run.chain, other.chain)
    )
    return run.harm > FAR_WORSE * other.harm * max(1.0, length_ns / other_ns)


def state_before(run: Run, step: ChainStep) -> State:
    """Return the state just before a fault begins."""
    return [phase for phase in run.phases if phase.start_ns < step.at_ns][-1].state


def _cause(step: ChainStep, state: State) -> Cause:
    fault = step.fault
    servers = [server for server in state.servers if server.host in fault.hosts]
    others = [server for server in state.servers if server not in servers]
    # Partitioning all replicas from the other hosts is equivalent to partitioning the master.
    leaves_master = fault.kind == "partition" and all(server.is_master for server in others)
    role = "master" if leaves_master or any(server.is_master for server in servers) else "replica"
    if fault.program and all(server.address != fault.target for server in servers):
        role = fault.program
    elif not servers:
        role = "other"
    return Cause(FAMILY_OF[fault.kind], role)


def drop_faults(experiment: Experiment, run: Run) -> Run:
    """Return a harmful run from which no fault can be dropped without losing most of the harm."""
    start_ns = run.chain.steps[0].at_ns
    for index in range(len(run.chain.steps) if len(run.chain.steps) > 1 else 0):
        chain = run.chain.with_step(index)
        shorter = experiment.run(chain.shifted(start_ns - chain.steps[0].at_ns))
        if experiment.is_harmful(shorter) and not _is_far_worse(run, shorter):
            return drop_faults(experiment, shorter)
    return run


def shorten_faults(experiment: Experiment, run: Run) -> Run:
    """Halve the duration of each fault for as long as the harm stays about the same."""
    enough = SAME_HARM * run.harm
    for index in reversed(range(len(run.chain.steps))):
        for _ in range(MAX_HALVINGS):
            step = run.chain.steps[index]
            half = step._replace(lasts_ns=round_to_seconds(step.lasts_ns / 2))
            if half.lasts_ns >= step.lasts_ns:
                break
            shorter = experiment.run(run.chain.with_step(index, half))
            if not experiment.is_harmful(shorter) or shorter.harm < enough:
                break
            run = shorter
    return run
