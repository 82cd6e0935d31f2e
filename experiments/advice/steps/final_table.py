"""The table of single faults of a design with all steps, and the faults that are worse in it.

The final check, the costs and the closing verdict all read it. The evaluator keeps its trials.
"""

from collections import defaultdict
from collections.abc import Sequence
from itertools import islice

from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.regressions import Regression
from sengu.experiments.assessment.differences.screening import list_worse_faults
from sengu.experiments.assessment.differences.variants import BASELINE, Scenario, Settings
from sengu.experiments.assessment.findings.weaknesses import MAX_PLACEMENTS, screen_placements
from sengu.experiments.assessment.verdict.survival import (
    select_lasting_trials,
)
from sengu.experiments.outcomes.clauses import hosts_of_masters
from sengu.experiments.outcomes.failure_modes import FailureMode, possible_faults
from sengu.experiments.outcomes.fault import lose_host
from sengu.experiments.outcomes.fault_outcome import FaultOutcome
from sengu.experiments.outcomes.placements import INITIAL, Placement, reached_placements
from sengu.experiments.outcomes.trial_summary import summarise
from sengu.experiments.simulation.trials.causes import HarmKind
from sengu.models.assembly.design.design import DesignSpec

FinalTable = defaultdict[Placement, dict[FailureMode, FaultOutcome]]
"""The trials of the final design, by placement and fault."""


def list_worse_cases(evaluator: FixEvaluator, settings: Settings) -> list[Regression]:
    """Return the faults that some overrides make worse, in each placement; the worst first."""
    costs: list[Regression] = []
    for placement, table in screen_faults(evaluator, settings, is_for_verdict=False).items():
        changed = Scenario(settings, placement)
        unchanged = Scenario((), placement)
        if evaluator.variants.build(unchanged):
            costs += list_worse_faults(evaluator.trials, changed, unchanged)
        elif any("split brain" in select_lasting_trials(outcome) for outcome in table.values()):
            costs += _list_new_splits(evaluator, changed)
    return sorted(costs, key=lambda cost: cost.priority)


def _list_new_splits(evaluator: FixEvaluator, changed: Scenario) -> list[Regression]:
    """Return the split brains with a master on a new host that no placement had before."""
    death = lose_host(changed.placement.host)  # No old placement has a master there.
    costs = list_worse_faults(evaluator.trials, changed, BASELINE)
    splits = [cost for cost in costs if cost.harm == "split brain" and cost.mode.fault != death]

    for placement in screen_placements(evaluator):
        costs = list_worse_faults(evaluator.trials, changed, Scenario((), placement))
        still_new = {cost.mode for cost in costs if cost.harm == "split brain"}
        splits = [cost for cost in splits if cost.mode in still_new]
    return splits


def screen_faults(
    evaluator: FixEvaluator, settings: Settings, *, is_for_verdict: bool = True
) -> FinalTable:
    """Simulate each fault, with the masters as designed and where failovers leave them.

    If it ``is_for_verdict``, the faults that a verdict would name get all seeds.
    """
    tables: FinalTable = defaultdict(dict)

    # A breadth-first search: the loop also visits the placements that it appends.
    placements = [INITIAL]
    for placement in islice(placements, 1 + MAX_PLACEMENTS):
        table = _screen_placement(
            evaluator, Scenario(settings, placement), is_for_verdict=is_for_verdict
        )
        tables[placement] = table

        losses = [outcome for mode, outcome in table.items() if mode.fault.is_loss]
        placements += [new for new in reached_placements(losses) if new not in placements]
    return tables


def _screen_placement(
    evaluator: FixEvaluator, scenario: Scenario, *, is_for_verdict: bool
) -> dict[FailureMode, FaultOutcome]:
    """Simulate the faults that a verdict tries in a placement."""
    design = evaluator.variants.build(scenario)
    if design is None:
        return {}

    is_initial = scenario.placement == INITIAL
    if is_initial:
        modes = list_table_faults(evaluator, scenario)
    else:
        faults = evaluator.variants.faults(scenario)
        modes = [mode for fault, mode in faults.items() if fault.depends_on_placement]
    table = evaluator.trials.replay(scenario, modes, evaluator.seeds[:1])

    suspects = []
    for mode, outcome in table.items():
        is_slow_loss = mode.fault.is_loss and summarise(outcome).is_slow
        is_named = is_slow_loss or bool(name_fatal_harms(outcome))
        if (is_named and is_for_verdict) or (is_initial and _may_race(outcome, design)):
            suspects.append(mode)
    return table | evaluator.trials.replay(scenario, suspects)


def _may_race(outcome: FaultOutcome, design: DesignSpec) -> bool:
    """Return whether timing may decide a fault: a loss with a failover, or a crash at a master."""
    fault = outcome.mode.fault
    if fault.is_loss:
        return outcome.trials[0].failover_s is not None
    is_crash = fault.kind in ("kill", "restart") and not outcome.harmless
    return is_crash and fault.host in hosts_of_masters(design)


def list_table_faults(evaluator: FixEvaluator, scenario: Scenario) -> Sequence[FailureMode]:
    """Return the faults of a table, which has no variants of restarts."""
    design = evaluator.variants.require(scenario)
    return possible_faults(
        design, evaluator.variants.lasts_ns, evaluator.variants.profile_for(design)
    )


def name_fatal_harms(outcome: FaultOutcome) -> set[HarmKind]:
    """Return the harms of any trial that do not end by themselves."""
    harms = set(select_lasting_trials(outcome))
    if outcome.erased:
        harms.add("lost writes")
    return harms
