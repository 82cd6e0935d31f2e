"""The outcome of a harm that outlasts its trial, according to a longer run of the same trial."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from functools import cached_property
from typing import Final

from sengu.experiments.results.formatting import format_elapsed
from sengu.experiments.simulation.trials.still_failing import describe_failures
from sengu.experiments.simulation.trials.trial import Trial, run_trial
from sengu.experiments.simulation.world.world import World
from sengu.experiments.spec.phrases import join_words
from sengu.sim.clock import NS_PER_S, format_duration

_HOUR_NS: Final = 3600 * NS_PER_S


def is_down(world: World) -> bool:
    """Return whether the users of some application are not served."""
    return bool(world.service.failing_applications)


def is_degraded(world: World) -> bool:
    """Return whether the service is degraded."""
    return world.service.availability_class == "degraded"


def has_split_brain(world: World) -> bool:
    """Return whether some store has a split brain."""
    return world.service.availability_class == "split-brain"


def _has_failures(world: World) -> bool:
    return bool(describe_failures(world))


class Outlook:
    """The future of a finished trial. Each longer trial runs once, and only if it is needed."""

    def __init__(self, trial: Trial) -> None:
        self._trial = trial

        until_ns = trial.config.until_ns
        if until_ns < _HOUR_NS:
            self._later_ns = max(_HOUR_NS, 2 * until_ns)
        else:
            self._later_ns = 10 * until_ns

    @cached_property
    def _later(self) -> World:
        """The world at the end of a longer run of the same trial."""
        return run_trial(replace(self._trial.config, until_ns=self._later_ns)).world

    @cached_property
    def _repaired(self) -> tuple[World, World]:
        """The worlds after an early and a late repair; the length of a fault can matter."""
        return self._run_repair(self._trial.config.until_ns), self._run_repair(self._later_ns)

    def _run_repair(self, repair_ns: int) -> World:
        """Return the world some time after the lasting faults have ended at ``repair_ns``."""
        config = self._trial.config
        start_ns = self._trial.start_ns
        lasting = {(fault.kind, fault.target, fault.start_ns) for fault in self._later.board.faults}

        faults = []
        for fault in config.faults:
            if (fault.kind, fault.target, start_ns + fault.at_ns) in lasting:
                faults.append(replace(fault, lasts_ns=max(1, repair_ns - fault.at_ns)))
            else:
                faults.append(fault)

        return run_trial(replace(config, faults=tuple(faults), until_ns=2 * self._later_ns)).world

    def describe_duration(self, seconds: float, is_harmed: Callable[[World], bool]) -> str:
        """Describe how long a harm lasts, of which the trial saw ``seconds``."""
        elapsed = format_elapsed(seconds)
        if not is_harmed(self._trial.world):
            return f"for {elapsed}"

        if is_harmed(self._later):
            end = self._describe_end(is_harmed)
            if end:
                return f"{end} ({elapsed} in this trial)"
        return f"for more than {elapsed} (the trial ends first)"

    def _describe_end(self, is_harmed: Callable[[World], bool]) -> str:
        """Describe what ends a lasting harm; empty if operators are still working on it."""
        targets = sorted({fault.target for fault in self._later.board.faults})
        if not targets:
            return "until an operator acts" if self._later.escalation is None else ""

        verb = "are" if len(targets) > 1 else "is"
        end = f"until {join_words(targets)} {verb} back"

        # After the repair, operators may have work left, or a second master must be demoted.
        if self._later.escalation is not None or is_harmed is has_split_brain:
            return f"at least {end}"
        if not any(is_harmed(world) for world in self._repaired):
            return end
        if all(is_harmed(world) and not world.board.faults for world in self._repaired):
            return "until an operator acts"
        return f"at least {end}"

    def describe(self) -> str:
        """Describe whether the design recovers on its own, and how to see more."""
        later = self._later
        if not describe_failures(later):
            return f"To see more: --until {format_duration(self._later_ns)}"
        if later.escalation is not None and not later.board.faults:
            until = format_duration(24 * self._later_ns)
            return f"The incident escalates. To see more: --until {until}"

        if has_split_brain(later) and not is_down(later):
            outlook = f"the split brain lasts {self._describe_end(has_split_brain)}"
        else:
            is_harmed = is_down if is_down(later) else _has_failures
            outlook = f"the outage lasts {self._describe_end(is_harmed)}"

        if later.escalation is not None:
            return f"Operators cannot help: {outlook}"
        has_people = self._trial.config.people is not None
        remedy = "operator.on-call: yes" if has_people else "--profile evidence-2026"
        return f"No operator is on call: {outlook}. To add one: {remedy}"
