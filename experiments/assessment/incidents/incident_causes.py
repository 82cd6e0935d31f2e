"""The cause of a harm that no trial shows, from a replay of the annual estimate's own incident.

Such an incident has a history, operators and random numbers that ``sengu inject`` cannot express.
It therefore gives a cause, but no example.
"""

from collections.abc import Sequence
from dataclasses import replace
from functools import cached_property
from typing import NamedTuple

from sengu.experiments.assessment.incidents.harm_groups import HarmGroup, group_incidents
from sengu.experiments.estimate.annual.distribution import DrawnYears
from sengu.experiments.estimate.annual.estimate import YearlyTotal
from sengu.experiments.estimate.annual.estimator import recall_incidents
from sengu.experiments.estimate.annual.incidents import Incident, NotIntegrable, observe
from sengu.experiments.simulation.recording.driven_world import DrivenWorld
from sengu.experiments.simulation.trials.causes import CauseRecorder, HarmKind
from sengu.experiments.simulation.trials.fault_script import FaultCommand
from sengu.experiments.simulation.trials.trial import Trial, TrialConfig, attach_server_meters
from sengu.experiments.simulation.trials.unserved import UnservedMeter
from sengu.models.assembly.faults.options import FaultOptions
from sengu.models.base.stores.cause import Cause
from sengu.sim.faults import FaultOccurrence
lazy from sengu.experiments.assessment.differences.evaluator import FixEvaluator


class IncidentCause(NamedTuple):
    """Why an incident did a harm, with unverified options, and the data stores that took part.

    Lost writes that a split brain causes have the ``harm`` of that split brain.
    """

    harm: HarmKind
    cause: Cause
    stores: frozenset[str]


class IncidentCauses:
    """The causes of the groups of one annual estimate. Nothing is simulated until one is needed."""

    def __init__(self, year: YearlyTotal, evaluator: FixEvaluator) -> None:
        self._year = year
        self._evaluator = evaluator

    def explain(self, group: HarmGroup) -> IncidentCause | None:
        """Return the cause of a group's typical incident; None if that cannot be replayed."""
        groups, incidents = self._sample
        recalled = _find_counterpart(group, groups)
        if recalled is None or not recalled.rows:
            return None

        typical = recalled.find_typical(recalled.rows)
        if typical.number is None:
            return None

        incident = incidents[typical.number]
        return explain_incident(incident, group.harm) if incident else None

    @cached_property
    def _sample(self) -> tuple[list[HarmGroup], list[Incident | None]]:
        """The groups, and the incident of each row. Whole years do not record their incidents."""
        years = self._year.distribution
        if not isinstance(years, DrawnYears):
            return [], []

        evaluator = self._evaluator
        sources = list(years.model.sources)
        try:
            year, incidents = recall_incidents(
                evaluator.design.spec,
                evaluator.profile,
                sources,
                years.seed,
                evaluator.workers.map_over,
            )
        except NotIntegrable:  # The estimate of a study may have had another sample.
            return [], []
        return group_incidents(year), incidents


def _find_counterpart(group: HarmGroup, recalled: Sequence[HarmGroup]) -> HarmGroup | None:
    """Return the recalled group of the same family. For a single fault, the source must match."""
    for candidate in recalled:
        if candidate.family != group.family:
            continue
        if group.pairs or candidate.source.name == group.source.name:
            return candidate.restrict(group.extent)
    return None


def explain_incident(incident: Incident, harm: HarmKind) -> IncidentCause | None:
    """Simulate an incident again, and return the cause of one of its harms, if it has one."""
    recorder = _IncidentRecorder()
    observe(incident, recorder.attach)
    return recorder.explain(harm)


class _IncidentRecorder:
    """Records the causes of an incident, as if it were a trial."""

    def attach(self, run: DrivenWorld) -> None:
        """Start recording, just before the first fault."""
        world = run.world
        self._trial = Trial(
            config=TrialConfig(world.service.design, faults=(), until_ns=0),
            world=world,
            recorder=run.recorder,
            servers=attach_server_meters(world),
            start_ns=run.kernel.now,
            classes=[],
            unserved=UnservedMeter(world, "faults/unserved"),
        )
        self._causes = CauseRecorder(self._trial)
        self._faults: dict[int, FaultCommand] = {}

        run.kernel.settle()
        world.board.listen(self._on_fault)

    def explain(self, harm: HarmKind) -> IncidentCause | None:
        """Return the cause of a harm, once the incident is over."""
        trial = self._finish()
        causes = self._causes.causes(trial)
        if harm not in causes:
            return None

        split_cause = causes.get("split brain")
        if harm == "lost writes" and split_cause:
            is_lost_by_split = causes[harm].mechanism in split_cause.mechanisms
            if is_lost_by_split:
                harm = "split brain"

        stores = self._list_harmed_stores(harm, trial)
        return IncidentCause(harm=harm, cause=causes[harm], stores=frozenset(stores))

    def _list_harmed_stores(self, harm: HarmKind, trial: Trial) -> Sequence[str]:
        if harm == "split brain":
            return self._causes.split_stores
        if harm == "lost writes":
            store_harms = self._causes.measure_stores(trial)
            return [each.store for each in store_harms if each.lost or each.is_total]
        return self._causes.blocking_stores

    def _on_fault(self, fault: FaultOccurrence, began: bool) -> None:
        """Record a fault as a command. The call at its end completes its duration."""
        start_ns = max(fault.start_ns, self._trial.start_ns)
        self._faults[fault.number] = FaultCommand(
            kind=fault.kind,
            target=fault.target,
            at_ns=start_ns - self._trial.start_ns,
            lasts_ns=self._trial.world.kernel.now - start_ns,
            options=FaultOptions(),
        )

    def _finish(self) -> Trial:
        """Close the meters, and return the trial with the faults that have occurred."""
        trial = self._trial
        for meter in trial.servers.values():
            meter.close()

        until_ns = trial.world.kernel.now - trial.start_ns
        config = replace(trial.config, faults=tuple(self._faults.values()), until_ns=until_ns)
        return replace(trial, config=config)
