"""Many trials of one design at rest: each begins where the one before it began."""

from __future__ import annotations

from dataclasses import replace
from functools import partial

from sengu.experiments.simulation.recording.driven_world import Beginning
from sengu.experiments.simulation.recording.garbage import collect_after_trial
from sengu.experiments.simulation.trials.fault_script import FaultCommand
from sengu.experiments.simulation.trials.trial import (
    Attach,
    Trial,
    TrialConfig,
    inject_faults,
    trial_at_rest,
)


class TrialRunner:
    """A design at rest that is struck by one script after the other.

    Each trial is what `run_trial` would make of the same order. What it holds is valid until the
    next one begins, as both happen in the same world. ``names``: what faults may strike there.
    """

    def __init__(self, order: TrialConfig, *attach: Attach) -> None:
        self._order = order
        self._beginning = Beginning(partial(_settled, order, *attach))
        self.names = self._beginning.again().world.targets.names

    def at_rest(self) -> Trial:
        """Put the world back to where nothing has happened, for whoever does more than a script."""
        return self._beginning.again()

    def run(self, faults: tuple[FaultCommand, ...], until_ns: int) -> Trial:
        """Run the next trial; raises ValueError for a fault whose target does not exist."""
        trial = self.at_rest()
        collect_after_trial()
        return inject_faults(
            replace(trial, config=replace(self._order, faults=faults, until_ns=until_ns))
        )


def _settled(order: TrialConfig, *attach: Attach) -> Trial:
    trial = trial_at_rest(order, *attach)
    trial.world.kernel.settle()
    return trial
