"""The outcome of a harm that outlasts its trial, according to a longer run of the same trial."""

from collections.abc import Callable
from dataclasses import replace
from functools import cache, cached_property
from typing import Final

from sengu.experiments.phrases import join_words
from sengu.experiments.results.formatting import format_elapsed
from sengu.experiments.simulation.trials.still_failing import describe_failures
from sengu.experiments.simulation.trials.trial import Trial, run_trial
from sengu.experiments.simulation.world.world import World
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


def _is_at_rest(world: World) -> bool:
    """Return whether no timer is left, such as a TTL, that could still end a harm."""
    return world.kernel.next_due_ns() is None


def _needs_operator(world: World) -> bool:
    """Return whether nothing but an operator, who is not on call, could change this world."""
    return world.escalation is None and not world.board.faults and _is_at_rest(world)


def _describe_return(targets: frozenset[str]) -> str:
    verb = "are" if len(targets) > 1 else "is"
    return f"until {join_words(sorted(targets))} {verb} back"


class TrialOutlook:
    """The future of a finished trial. Each longer trial runs once, and only if it is needed."""

    def __init__(self, trial: Trial) -> None:
        self._trial = trial
        self._run_repair = cache(self._simulate_repair)

        until_ns = trial.config.until_ns
        if until_ns < _HOUR_NS:
            self._later_ns = max(_HOUR_NS, 2 * until_ns)
        else:
            self._later_ns = 10 * until_ns

    @cached_property
    def _later(self) -> World:
        """The world at the end of a longer run of the same trial."""
        return run_trial(replace(self._trial.config, until_ns=self._later_ns)).world

    def _repair(self, targets: frozenset[str]) -> list[World]:
        """Return the worlds after an early and a late repair; the length of a fault can matter."""
        times_ns = (self._trial.config.until_ns, self._later_ns)
        return [self._run_repair(targets, repair_ns) for repair_ns in times_ns]

    def _simulate_repair(self, targets: frozenset[str], repair_ns: int) -> World:
        """Return the world some time after the lasting faults of ``targets`` have ended."""
        config = self._trial.config
        start_ns = self._trial.start_ns
        lasting = {(fault.kind, fault.target, fault.start_ns) for fault in self._later.board.faults}

        faults = []
        for fault in config.faults:
            is_lasting = (fault.kind, fault.target, start_ns + fault.at_ns) in lasting
            if is_lasting and fault.target in targets:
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
        """Describe what ends a lasting harm; empty if the trials do not show that."""
        later = self._later
        targets = frozenset(fault.target for fault in later.board.faults)
        if not targets:
            return "until an operator acts" if _needs_operator(later) else ""

        # A harm that ends by itself must not be credited to the repair.
        if not _is_at_rest(later) and not is_harmed(self._run_repair(frozenset(), self._later_ns)):
            return ""

        # After the repair, a second master must still be demoted.
        if is_harmed is has_split_brain:
            return f"at least {_describe_return(targets)}"

        repaired = self._repair(targets)
        if not any(map(is_harmed, repaired)):
            end = _describe_return(self._select_needed(targets, is_harmed))
            # Operators may have work left after the repair.
            return end if later.escalation is None else f"at least {end}"

        if all(is_harmed(world) and _needs_operator(world) for world in repaired):
            return "until an operator acts"
        if all(is_harmed(world) and not _is_at_rest(world) for world in (later, *repaired)):
            return ""
        return f"at least {_describe_return(targets)}"

    def _select_needed(
        self, targets: frozenset[str], is_harmed: Callable[[World], bool]
    ) -> frozenset[str]:
        """Return a minimal set of targets whose repair ends a harm."""
        for target in sorted(targets, reverse=True):
            others = targets - {target}
            if others and not any(map(is_harmed, self._repair(others))):
                targets = others
        return targets

    def describe(self) -> str:
        """Describe whether the design recovers on its own, and how to see more."""
        later = self._later
        if not describe_failures(later):
            return f"To see more: --until {format_duration(self._later_ns)}"

        see_more = f"To see more: --until {format_duration(24 * self._later_ns)}"
        if later.escalation is not None and not later.board.faults:
            return f"The incident escalates. {see_more}"

        if has_split_brain(later) and not is_down(later):
            harm = "split brain"
            end = self._describe_end(has_split_brain)
        else:
            harm = "outage"
            end = self._describe_end(is_down if is_down(later) else _has_failures)

        if not end:
            return (
                f"The {harm} also outlasts a trial of {format_duration(self._later_ns)}. {see_more}"
            )

        outlook = f"the {harm} lasts {end}"
        if later.escalation is not None:
            return f"Operators cannot help: {outlook}"
        has_people = self._trial.config.people is not None
        remedy = "operator.on-call: yes" if has_people else "--profile evidence-2026"
        return f"No operator is on call: {outlook}. To add one: {remedy}"
