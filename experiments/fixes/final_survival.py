"""The closing verdict: the single faults that a design with all steps still does not survive.

It screens every fault with one seed, mostly with the trials that have checked the last step. The
faults that the unchanged design does not survive get all seeds.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from itertools import islice
from typing import TYPE_CHECKING

from sengu.experiments.fmea.analysis import find_weaknesses
from sengu.experiments.fmea.evaluator import BASELINE, FixEvaluator, Scenario, Settings
from sengu.experiments.fmea.failovers import measure_failovers
from sengu.experiments.fmea.failure_modes import possible_faults
from sengu.experiments.fmea.finding_builder import describe_harm
from sengu.experiments.fmea.harm_groups import ANNUAL_HARMS
from sengu.experiments.fmea.placements import INITIAL, Placement, reached_placements
from sengu.experiments.fmea.survival import FatalFault, Survival, build_survival
from sengu.experiments.fmea.verdict import design_verdict
from sengu.experiments.fmea.weaknesses import MAX_PLACEMENTS, list_weaknesses
from sengu.experiments.fmea.wording import fault_row

if TYPE_CHECKING:
    from sengu.experiments.fmea.failure_modes import FailureMode
    from sengu.experiments.fmea.findings import Finding
    from sengu.experiments.fmea.regressions import Regression
    from sengu.experiments.fmea.survey import FaultOutcome
    from sengu.models.assembly.design.design import DesignSpec

_Tables = defaultdict[Placement, dict["FailureMode", "FaultOutcome"]]
"""The trials of the final design, by placement and fault."""


def find_final_survival(
    evaluator: FixEvaluator,
    settings: Settings,
    costs: Iterable[Regression] = (),
    findings: Sequence[Finding] = (),
) -> Survival:
    """Judge the design with some overrides, given their ``costs`` and the original ``findings``."""
    scenario = Scenario(settings)
    design = evaluator.require(scenario)
    opening = _find_opening_survival(evaluator, findings)

    tables = _screen_faults(evaluator, settings)
    reached = list(tables)
    remaining: list[Finding] = []
    for fatal in opening.fatal_faults:
        for placement, outcome in _replay_fatal(evaluator, settings, fatal, reached):
            tables[placement][outcome.mode] = outcome
            remaining += _list_fatal_harms(outcome, design, placement)
    for cost in costs:
        tables[cost.placement][cost.mode] = cost.outcome

    # A fault of the opening verdict counts even if sound designs share what is left of its harm.
    outcomes = {placement: list(table.values()) for placement, table in tables.items()}
    weaknesses = list_weaknesses(design, evaluator.profile, outcomes[INITIAL], outcomes)
    flaws = [*remaining, *(weakness for weakness in weaknesses if weakness.is_flaw)]

    failovers = measure_failovers(evaluator, scenario, outcomes[INITIAL])
    return build_survival(design, outcomes, flaws, failovers)


def _find_opening_survival(evaluator: FixEvaluator, findings: Sequence[Finding]) -> Survival:
    """Return the verdict on the unchanged design, from the trials that the evaluator has cached."""
    outcomes = list(evaluator.replay(BASELINE, _list_table_faults(evaluator, BASELINE)).values())
    weaknesses = find_weaknesses(evaluator, outcomes)
    rated = [finding for finding in findings if finding.annual]
    return design_verdict(evaluator.design.spec, outcomes, weaknesses, rated).survival


def _list_table_faults(evaluator: FixEvaluator, scenario: Scenario) -> Sequence[FailureMode]:
    return possible_faults(evaluator.require(scenario), evaluator.lasts_ns, evaluator.profile)


def _screen_faults(evaluator: FixEvaluator, settings: Settings) -> _Tables:
    """Simulate each fault, with the masters as designed and where failovers leave them."""
    tables: _Tables = defaultdict(dict)

    # A breadth-first search: the loop also visits the placements that it appends.
    placements = [INITIAL]
    for placement in islice(placements, 1 + MAX_PLACEMENTS):
        table = _screen_placement(evaluator, Scenario(settings, placement))
        tables[placement] = table

        losses = [outcome for mode, outcome in table.items() if mode.fault.is_loss]
        placements += [new for new in reached_placements(losses) if new not in placements]
    return tables


def _screen_placement(
    evaluator: FixEvaluator, scenario: Scenario
) -> dict[FailureMode, FaultOutcome]:
    """Simulate the faults that a verdict tries in a placement. Initial failovers get all seeds."""
    first_seed = evaluator.seeds[:1]
    if scenario.placement != INITIAL:
        modes = evaluator.faults(scenario).values()
        relevant = [mode for mode in modes if mode.fault.depends_on_placement]
        return evaluator.replay(scenario, relevant, first_seed)

    table = evaluator.replay(scenario, _list_table_faults(evaluator, scenario), first_seed)
    suspects = []
    for mode, outcome in table.items():
        needs_failover = mode.fault.is_loss and outcome.trials[0].failover_s is not None
        if needs_failover and not fault_row(outcome).is_lasting:
            suspects.append(mode)
    return table | evaluator.replay(scenario, suspects)


def _replay_fatal(
    evaluator: FixEvaluator, settings: Settings, fatal: FatalFault, reached: Sequence[Placement]
) -> Iterator[tuple[Placement, FaultOutcome]]:
    """Yield the trials of a fatal fault of the unchanged design, wherever the steps move it."""
    placements = [fatal.placement]
    if evaluator.build(Scenario(settings, fatal.placement)) is None:  # The replica has moved.
        placements = [other for other in reached if other.store in fatal.placement.moves]

    for placement in placements:
        scenario = Scenario(settings, placement)
        modes = [fatal.outcome.mode, *_follow_programs(evaluator, scenario, fatal)]

        outcomes = evaluator.replay(scenario, modes, evaluator.seeds[:1])
        survived = [mode for mode, outcome in outcomes.items() if not _repeats(fatal, outcome)]
        outcomes |= evaluator.replay(scenario, survived)
        for outcome in outcomes.values():
            yield placement, outcome


def _repeats(fatal: FatalFault, outcome: FaultOutcome) -> bool:
    """Return whether some trials already show that a fault is as fatal as it was."""
    if fatal.outcome.erased and not outcome.erased:
        return False
    return fault_row(outcome).is_lasting or not fault_row(fatal.outcome).is_lasting


def _follow_programs(
    evaluator: FixEvaluator, scenario: Scenario, fatal: FatalFault
) -> list[FailureMode]:
    """Return the same fault on the hosts to which the programs of its target have moved."""
    design = evaluator.build(scenario)
    if design is None:
        return []

    fault = fatal.fault
    before = _locate_programs(evaluator.design.spec)
    after = _locate_programs(design)

    moved_groups = set()
    for (process, host), group in before.items():
        is_target = fault.names in [(process, host), (host,)]
        if is_target and (process, host) not in after:
            moved_groups.add(group)

    counterparts = []
    for (process, host), group in after.items():
        if group in moved_groups and (process, host) not in before:
            names = (process, host) if fault.sort == "process" else (host,)
            counterparts.append(fault._replace(names=names))
    return [mode for other, mode in evaluator.faults(scenario).items() if other in counterparts]


def _locate_programs(design: DesignSpec) -> dict[tuple[str, str], tuple[str, str]]:
    """Return the system and the group of each program, by its process and host."""
    return {
        (program.process, program.host): (program.system.name, program.group)
        for program in design.programs()
    }


def _list_fatal_harms(
    outcome: FaultOutcome, design: DesignSpec, placement: Placement
) -> Iterator[Finding]:
    """Yield a finding for a lasting outage, a lasting split brain and a loss of all data."""
    for harm in ANNUAL_HARMS:
        finding = describe_harm(outcome, harm, design, placement)
        if finding.is_lasting or finding.loses_all_data:
            yield finding
