"""An evaluator whose baseline is a design with some changes already made."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from sengu.experiments.fixes.candidates.changes import undoes
from sengu.experiments.fmea.differences.evaluator import FixEvaluator, Scenario, Settings
from sengu.experiments.fmea.trials.failure_modes import FailureMode
from sengu.experiments.fmea.trials.fault import Fault
from sengu.experiments.fmea.trials.survey import FaultOutcome
from sengu.experiments.spec.catalogue import read_path
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.base.changes import merge_settings
from sengu.models.base.system import ProposedChange


class ChangedEvaluator(FixEvaluator):
    """Simulates changes on top of ``settings``. It shares the trials of the original evaluator."""

    def __init__(self, original: FixEvaluator, settings: Settings) -> None:
        design = original.apply(settings)
        profile = original.profile_for(design.spec)
        super().__init__(design, original.map_over, lasts_ns=original.lasts_ns, profile=profile)
        self.settings = settings
        self.seeds = original.seeds
        self._table_seeds = original.seeds[:1] if settings else original.seeds
        self._original = original

    def add(self, settings: Settings) -> Settings:
        """Return the overrides of the original design that include further ones."""
        return merge_settings(*self.settings, *settings, identify=read_path)

    def is_undone_by(self, change: ProposedChange) -> bool:
        """Return whether a change takes back one of those made."""
        return undoes(change, self.settings)

    def _translate(self, scenario: Scenario) -> Scenario:
        return scenario._replace(settings=self.add(scenario.settings))

    def build(self, scenario: Scenario) -> DesignSpec | None:
        return self._original.build(self._translate(scenario))

    def preload(self, scenarios: Sequence[Scenario]) -> None:
        self._original.preload([self._translate(scenario) for scenario in scenarios])

    def faults(self, scenario: Scenario) -> dict[Fault, FailureMode]:
        return self._original.faults(self._translate(scenario))

    def replay(
        self, scenario: Scenario, modes: Iterable[FailureMode], seeds: range | None = None
    ) -> dict[FailureMode, FaultOutcome]:
        return self._original.replay(self._translate(scenario), modes, seeds)

    def prefetch(self, scenarios: Iterable[Scenario], mode: FailureMode, seeds: range) -> None:
        self._original.prefetch(map(self._translate, scenarios), mode, seeds)

    def _is_race(self, outcome: FaultOutcome | None) -> bool:
        return self._original._is_race(outcome)


def merge_changes(changes: Iterable[ProposedChange]) -> Settings:
    """Return the overrides of some changes that are made in this order."""
    settings = [setting for change in changes for setting in change.settings]
    return merge_settings(*settings, identify=read_path)
