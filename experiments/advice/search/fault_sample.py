"""The single faults as a sample, for a design whose estimate has no incidents to replay.

That is an estimate from whole years, as with a script or planned switchovers, or none at all.
"""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping
from typing import NamedTuple

import numpy as np

from sengu.experiments.advice.search.incident_sample import IncidentSample
from sengu.experiments.advice.search.sample import HarmSample
from sengu.experiments.assessment.candidates.changed_design import ChangedEvaluator
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.variants import BASELINE, Scenario, Settings
from sengu.experiments.assessment.findings.weaknesses import screen_placements
from sengu.experiments.assessment.incidents.harm_groups import METRIC_OF_HARM
from sengu.experiments.estimate.annual.distribution import DrawnYears
from sengu.experiments.estimate.annual.estimate import YearlyTotal
from sengu.experiments.estimate.annual.harm import WEIGHTS_S, Floats
from sengu.experiments.estimate.decisions.priorities import read_priorities
from sengu.experiments.outcomes.consequences import Consequences
from sengu.experiments.outcomes.failure_modes import FailureMode
from sengu.experiments.outcomes.placements import INITIAL, Placement
from sengu.sim.clock import to_seconds


class RatedFault(NamedTuple):
    """A row of the table of single faults, with the profile's main ``cause`` of it."""

    mode: FailureMode
    placement: Placement
    cause: str
    per_year: float

    @property
    def sources(self) -> tuple[str, ...]:
        """The name of its source: the cause and the target."""
        return (f"{self.cause} {self.mode.fault.target}",)

    @property
    def targets(self) -> tuple[str, ...]:
        """The host, process, site or link of the fault."""
        return (self.mode.fault.target,)


def draw_sample(evaluator: FixEvaluator, year: YearlyTotal, settings: Settings = ()) -> HarmSample:
    """Return a sample of a year's incidents, or of single faults if the estimate has none."""
    if isinstance(year.distribution, DrawnYears):
        return IncidentSample(evaluator, year, settings)
    return FaultSample(evaluator, year, settings)


class FaultSample(HarmSample):
    """One trial of each single fault that has a rate.

    Every trial lasts equally long, which few real faults do. If the design has an annual estimate,
    the rates are therefore scaled so that the sample has the same total harm from its causes.
    """

    cases: list[RatedFault]
    has_overlaps = False

    def __init__(
        self, evaluator: FixEvaluator, year: YearlyTotal | None, settings: Settings = ()
    ) -> None:
        super().__init__(year, settings, read_priorities(evaluator.design.spec))
        self._evaluator = evaluator
        self.cases = list(_list_rated_faults(ChangedEvaluator(evaluator, settings)))
        self._per_year = np.array([case.per_year for case in self.cases])

        total_s = float(self.measure(settings, settings).sum())
        causes = {case.cause for case in self.cases}
        faults = [fault for fault in year.faults if fault.source.cause in causes] if year else []
        annual_s = self.priorities.weigh_year(year.restrict_to(faults)) if year and faults else 0.0
        if total_s and annual_s:
            self._per_year *= annual_s / total_s
        self.exposures_s = self._per_year * to_seconds(evaluator.variants.lasts_ns)

    def _simulate(
        self, requests: Mapping[Settings, list[int]], base: Settings
    ) -> Iterable[tuple[tuple[Settings, int], Floats]]:
        numbers_of = defaultdict[Scenario, dict["FailureMode", int]](dict)
        for settings, numbers in requests.items():
            for number in numbers:
                case = self.cases[number]
                numbers_of[Scenario(settings, case.placement)][case.mode] = number

        evaluator = self._evaluator
        evaluator.variants.preload(list(numbers_of))

        harms = {}
        for scenario, number_of in numbers_of.items():
            for mode, outcome in evaluator.trials.replay(
                scenario, number_of, evaluator.seeds[:1]
            ).items():
                harms[scenario.settings, number_of[mode]] = _weigh(outcome.trials[0])
        return harms.items()


def _list_rated_faults(evaluator: FixEvaluator) -> Iterator[RatedFault]:
    """Yield the rows that have a rate. Heuristic: the masters are equally long in each place."""
    rates = evaluator.rates
    all_placements = [INITIAL, *screen_placements(evaluator)]

    for fault, mode in evaluator.variants.faults(BASELINE).items():
        placements = all_placements if fault.depends_on_placement else [INITIAL]
        per_year = rates.per_year(fault) / len(placements)
        if per_year:
            for placement in placements:
                yield RatedFault(mode, placement, rates.name_source(fault), per_year)


def _weigh(trial: Consequences) -> Floats:
    amounts = {metric: trial.amount_of(harm) for harm, metric in METRIC_OF_HARM.items()}
    return np.array([weight_s * amounts[metric] for metric, weight_s in WEIGHTS_S.items()])
