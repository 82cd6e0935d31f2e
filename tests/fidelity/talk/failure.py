"""Describe a failure from the talk by the ``sengu inject`` command that reproduces it."""

from collections.abc import Iterator
from dataclasses import dataclass, replace
from functools import cache
from typing import NamedTuple

from sengu.experiments.simulation.trials.event_log import EventLog
from sengu.experiments.simulation.trials.trial import (
    Attach,
    Trial,
    TrialConfig,
    parse_script,
    run_trial,
)
from sengu.experiments.spec.catalogue import load_design
from sengu.sim.clock import parse_duration
from tests.fidelity.talk.predicates import Predicate


@dataclass(frozen=True)
class Command:
    """An inject command; ``sets`` override the design, and ``seed`` selects the trial shown."""

    design: str
    faults: tuple[str, ...]
    until: str
    sets: tuple[str, ...] = ()
    seed: int = 0

    def make_config(self, replication: int = 0) -> TrialConfig:
        """Return the configuration of one replication, as the command would run it."""
        return replace(_load_config(self), replication=replication)

    def argv(self) -> list[str]:
        """Return the command line, as a shell would split it."""
        options = [("--set", text) for text in self.sets]
        options += [("--fault", text) for text in self.faults]
        options += [("--until", self.until), *([("--seed", str(self.seed))] if self.seed else [])]
        return ["sengu", "inject", self.design, *(word for option in options for word in option)]


@cache
def _load_config(command: Command) -> TrialConfig:
    _, spec = load_design(command.design, command.sets)
    script = parse_script(spec, command.faults)
    return TrialConfig(spec, script, parse_duration(command.until), command.seed)


def run_trials(command: Command, n: int, *attach: Attach) -> Iterator[tuple[Trial, EventLog]]:
    """Run ``n`` trials with independent timer phases, calling ``attach`` before each one."""
    for replication in range(n):
        trial = run_trial(command.make_config(replication), *attach)
        yield trial, EventLog(trial.world.trace.records, trial.fault_ns)


class Failure(NamedTuple):
    """One failure: the command that injects it, and the predicate that recognises it in a trial."""

    name: str
    command: Command
    shows: Predicate

    def is_reproduced(self, seed: int) -> bool:
        """Return whether the command reproduces the failure with this seed."""
        ((finished, log),) = run_trials(replace(self.command, seed=seed), 1)
        return self.shows(finished, log)
