"""Minimise a harmful chain, and identify its mechanism.

A mechanism describes a chain without host names or times, such as "a network fault of the master,
and a stop of a replica". The search uses it to report only one of many similar chains.
"""

from collections import Counter
from typing import Final, NamedTuple

from sengu.experiments.commands.faults.search.chain import (
    FAMILY_OF,
    Candidate,
    Chain,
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
"""The maximum number of times that the duration of one fault is halved."""


class AbstractFault(NamedTuple):
    """An abstract fault: its family, and the role of its target at that moment."""

    family: Family
    role: str


Mechanism = tuple[AbstractFault, ...]
"""The causes of a chain, sorted."""


def mechanism_of(run: Run) -> Mechanism:
    """Return the family of each fault of a run, with the role of its target."""
    causes = [_classify_fault(step.fault, state_before(run, step)) for step in run.chain.steps]
    return tuple(sorted(causes))


def subsumes(known: Run, run: Run) -> bool:
    """Return whether ``run`` has all the causes of ``known`` and is not far worse than it."""
    has_causes = Counter(mechanism_of(known)) <= Counter(mechanism_of(run))
    return has_causes and not _is_far_worse(run, known)


def _is_far_worse(run: Run, other: Run) -> bool:
    """Return whether a run does far more harm than another.

    If its faults span more time, it must do proportionally more harm.
    """
    span_ratio = _span_ns(run.chain) / _span_ns(other.chain)
    return run.harm > FAR_WORSE * other.harm * max(1.0, span_ratio)


def _span_ns(chain: Chain) -> int:
    """Return the time from the first fault to the last repair, but at least `SHORTEST_LONG_NS`."""
    return max(chain.end_ns - chain.steps[0].at_ns, SHORTEST_LONG_NS)


def state_before(run: Run, step: ChainStep) -> State:
    """Return the state just before a fault begins."""
    earlier_phases = [phase for phase in run.phases if phase.start_ns < step.at_ns]
    return earlier_phases[-1].state


def _classify_fault(fault: Candidate, state: State) -> AbstractFault:
    """Return a fault's family, and its target's role: master, replica, a program, or other."""
    family = FAMILY_OF[fault.kind]
    affected = [server for server in state.servers if server.host in fault.hosts]
    unaffected = [server for server in state.servers if server not in affected]

    targets_server = any(server.address == fault.target for server in affected)
    if fault.program and not targets_server:
        return AbstractFault(family, role=fault.program)
    if not affected:
        return AbstractFault(family, role="other")
    if any(server.is_master for server in affected):
        return AbstractFault(family, role="master")

    # Partitioning all replicas from the other hosts is equivalent to partitioning the master.
    if fault.kind == "partition" and all(server.is_master for server in unaffected):
        return AbstractFault(family, role="master")
    return AbstractFault(family, role="replica")


def drop_faults(experiment: Experiment, run: Run) -> Run:
    """Return a harmful run from which no fault can be dropped without losing most of the harm.

    The result is ``run`` itself if all its faults are needed.
    """
    steps = run.chain.steps
    if len(steps) == 1:
        return run

    for index in range(len(steps)):
        remaining = run.chain.with_step(index)
        # The shorter chain starts at the same time, even if the first fault was dropped.
        remaining = remaining.shifted(steps[0].at_ns - remaining.steps[0].at_ns)

        shorter = experiment.run(remaining)
        if experiment.is_harmful(shorter) and not _is_far_worse(run, shorter):
            return drop_faults(experiment, shorter)
    return run


def shorten_faults(experiment: Experiment, run: Run) -> Run:
    """Halve the duration of each fault for as long as the harm stays about the same."""
    min_harm = SAME_HARM * run.harm
    for index in reversed(range(len(run.chain.steps))):
        for _ in range(MAX_HALVINGS):
            step = run.chain.steps[index]
            halved = step._replace(lasts_ns=round_to_seconds(step.lasts_ns / 2))
            if halved.lasts_ns >= step.lasts_ns:
                break  # Rounding gives at least 1 s.

            shorter = experiment.run(run.chain.with_step(index, halved))
            if not experiment.is_harmful(shorter) or shorter.harm < min_harm:
                break
            run = shorter
    return run
