"""Runbook steps: commands, conditions to wait for, and the predicted user impact.

The commands for a data store are those that the simulated rollout executed: see ``execute`` in
``models/base/stores/runbook.py``.
"""

from collections.abc import Callable, Collection, Iterable, Iterator
from typing import NamedTuple

from sengu.experiments.commands.plan.rollout import RolloutResult
from sengu.experiments.commands.plan.strategies import RolloutStrategy, compute_longest_wait_s
from sengu.experiments.simulation.world.planned_rounds import StartedStep
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.assembly.systems import SYSTEMS


class RunbookStep(NamedTuple):
    """One step of a runbook. Times are in seconds, from the median trial.

    ``at_worst_s`` is how long users cannot write in the worst trial. ``back`` is the command that
    rolls back an upgrade, a pause, or an incomplete switchover.
    """

    step: int
    at_s: float
    what: str
    commands: tuple[str, ...]
    writes_stop_s: float
    reads_stop_s: float
    two_masters_s: float
    at_worst_s: float
    back: str = ""


def build_runbook(
    best: RolloutStrategy, rewrite: Callable[[str, str], str]
) -> tuple[RunbookStep, ...]:
    """Return the steps of the median trial; ``rewrite`` adapts a command for a data store."""
    trial_result = best.middle
    resumes = {step.target: step.typed[0] for step in trial_result.steps if step.kind == "resume"}
    ends_s = (*trial_result.starts_s[1:], float("inf"))
    return tuple(
        RunbookStep(
            number,
            round(start_s, 1),
            _describe_step(step),
            tuple(rewrite(command, step.target) for command in step.typed),
            round(compute_longest_wait_s(trial_result.writes, start_s, end_s), 1),
            round(compute_longest_wait_s(trial_result.reads, start_s, end_s), 1),
            round(compute_longest_wait_s(trial_result.two_masters, start_s, end_s), 1),
            round(max(_measure_write_stop_s(trial, step) for trial in best.courses), 1),
            rewrite(
                resumes.get(step.target, "") if step.kind == "pause" else step.back, step.target
            ),
        )
        for number, (step, start_s, end_s) in enumerate(
            zip(trial_result.steps, trial_result.starts_s, ends_s, strict=True), 1
        )
    )


def _measure_write_stop_s(trial: RolloutResult, step: StartedStep) -> float:
    """Return the seconds for which users could not write in the same step of another trial."""
    ends_s = (*trial.starts_s[1:], float("inf"))
    return sum(
        compute_longest_wait_s(trial.writes, start_s, end_s)
        for other, start_s, end_s in zip(trial.steps, trial.starts_s, ends_s, strict=True)
        if (other.kind, other.target, other.old) == (step.kind, step.target, step.old)
    )


def _describe_step(step: StartedStep) -> str:
    if step.kind == "switchover":
        old, new = (server.partition("@")[2] for server in (step.old, step.to))
        # A Sentinel chooses the new master itself.
        names_target = any(
            new in command.split() or f"'{new}'" in command for command in step.typed
        )
        return f"hand {step.target} over from {old}" + (f" to {new}" if names_target else "")
    if step.kind == "pause":
        return f"pause {step.target}: no failover meanwhile"
    if step.kind == "resume":
        return f"resume {step.target}"
    return f"{'reboot' if step.kind == 'reboot' else 'upgrade'} {step.target}"


def find_initial_masters(design: DesignSpec, hosts: Iterable[str]) -> dict[str, str]:
    """Return the replication source of each data store that has a server on the given hosts."""
    replicas = [program for program in design.programs() if program.copies]
    return {
        replica.group: replica.copies
        for replica in replicas
        if {replica.host, replica.copies} & {*hosts}
    }


def list_health_checks(
    design: DesignSpec,
    rewrite: Callable[[str, str], str] = lambda command, store: command,
    assumed_hosts: Collection[str] = (),
) -> Iterator[str]:
    """Yield the health check commands, by program and data store.

    The ``assumed_hosts`` exist only in the design, so no check runs on them.
    """
    clusters = {
        part: (str(place[0]), name)
        for place, name, block in design.blocks()
        if hasattr(block, "shard_specs")
        for part in design.parts_of(name)
    }
    versions = {
        (str(place[0]), name): str(getattr(block, "version", ""))
        for place, name, block in design.blocks()
    }
    hosts: dict[tuple[str, str], list[str]] = {}
    for program in design.programs():
        if program.text and program.system.health_command and program.host not in assumed_hosts:
            store = program.watches or program.group
            key = clusters.get(store, (program.system.name, store))
            hosts.setdefault(key, []).append(program.host)
    for system in SYSTEMS:
        for (name, store), program_hosts in hosts.items():
            if system.health_command and name == system.name:
                unique = [*dict.fromkeys(program_hosts)]
                template = system.in_words(system.health_command, versions.get((name, store), ""))
                command = template.replace("<store>", store)
                command = command.replace("<hosts>", " ".join(unique)).replace("<host>", unique[0])
                yield rewrite(command, store)
