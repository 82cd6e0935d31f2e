"""Run many trials of one design, each from the same checkpoint."""

from dataclasses import replace
from functools import cached_property, partial

from sengu.experiments.simulation.recording.driven_world import DrivenWorld
from sengu.experiments.simulation.recording.garbage import collect_after_trial
from sengu.experiments.simulation.recording.resettable import Resettable
from sengu.experiments.simulation.trials.fault_script import FaultCommand
from sengu.experiments.simulation.trials.trial import (
    Attach,
    Trial,
    TrialConfig,
    build_idle_trial,
    inject_faults,
)
from sengu.models.assembly.faults.targets import TargetNames


class TrialRunner:
    """Runs fault scripts against a design at rest, one after another.

    Each trial gives the same result as `run_trial`. All trials share one world, so a result is
    valid only until the next trial begins.

    With ``once``, no checkpoint is taken, and each further trial builds the world again. That is
    faster for very few trials.
    """

    def __init__(self, config: TrialConfig, *attach: Attach, once: bool = False) -> None:
        self._config = config
        self._once = once

        # A world that survives a collection is not freed by the next one, so collect first.
        if once:
            collect_after_trial()
        self._initial_trial = Resettable(
            partial(_build_settled_trial, config, *attach),
            once=once,
            world_of=lambda trial: DrivenWorld(trial.world, trial.recorder),
        )

    @cached_property
    def names(self) -> TargetNames:
        """The possible fault targets. The first use resets the world."""
        return self.reset().world.targets.names

    def reset(self) -> Trial:
        """Reset the world to its checkpoint, for callers that drive the trial themselves."""
        return self._initial_trial.reset()

    def run(self, faults: tuple[FaultCommand, ...], until_ns: int) -> Trial:
        """Run the next trial; raises ValueError for a fault whose target does not exist."""
        trial = self.reset()
        if not self._once:
            collect_after_trial()

        config = replace(self._config, faults=faults, until_ns=until_ns)
        return inject_faults(replace(trial, config=config))


def _build_settled_trial(config: TrialConfig, *attach: Attach) -> Trial:
    trial = build_idle_trial(config, *attach)
    trial.world.kernel.settle()
    return trial
