"""The closing verdict: the single faults that a design with all steps still does not survive.

It extends the table of the final design: the faults that are fatal without the steps get all seeds,
and losses as many as in any verdict.
"""

from collections.abc import Iterable, Iterator, Sequence

from sengu.experiments.advice.steps.final_table import (
    list_table_faults,
    name_fatal_harms,
    screen_faults,
)
from sengu.experiments.assessment.analysis import find_weaknesses, judge_design
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.variants import BASELINE, Scenario, Settings
from sengu.experiments.assessment.findings.finding import Finding
from sengu.experiments.assessment.findings.finding_builder import describe_harm
from sengu.experiments.assessment.findings.weaknesses import list_weaknesses
from sengu.experiments.assessment.incidents.harm_groups import METRIC_OF_HARM
from sengu.experiments.assessment.verdict.evidence import add_trials, extend_trials
from sengu.experiments.assessment.verdict.failovers import choose_failover_seeds
from sengu.experiments.assessment.verdict.survival import (
    FatalFault,
    Survival,
    judge_losses,
    judge_other_faults,
    select_lasting_trials,
)
from sengu.experiments.outcomes.failure_modes import FailureMode
from sengu.experiments.outcomes.fault_outcome import FaultOutcome
from sengu.experiments.outcomes.fault_result import NEW_SHARE
from sengu.experiments.outcomes.placements import INITIAL, Placement
from sengu.experiments.outcomes.rates import FaultRates
from sengu.experiments.outcomes.trial_summary import TrialSummary
from sengu.experiments.simulation.trials.causes import HarmKind
from sengu.models.assembly.design.design import DesignSpec
lazy from sengu.experiments.assessment.differences.regressions import Regression


def find_final_survival(
    evaluator: FixEvaluator,
    settings: Settings,
    costs: Iterable[Regression] = (),
    findings: Sequence[Finding] = (),
) -> Survival:
    """Judge the design with some overrides, given their ``costs`` and the original ``findings``."""
    scenario = Scenario(settings)
    design = evaluator.variants.require(scenario)
    opening = _find_opening_survival(evaluator, findings)

    tables = screen_faults(evaluator, settings)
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
    profile = evaluator.variants.profile_for(design)
    weaknesses = list_weaknesses(design, profile, outcomes[INITIAL], outcomes)
    flaws = [*remaining, *(weakness for weakness in weaknesses if weakness.is_flaw)]

    # A loss that is only rarely fatal must not vanish because a few trials miss that.
    doubtful = {
        outcome.mode.fault
        for outcome, placement in opening.cases
        if placement == INITIAL and TrialSummary(outcome).varies
    }
    evidence = add_trials(evaluator, settings, outcomes, doubtful)

    survival = judge_losses(design, evidence)
    survival = judge_other_faults(survival, evidence, flaws, FaultRates(design, profile))
    return _mark_new_faults(evaluator, survival, opening)


def _mark_new_faults(evaluator: FixEvaluator, closing: Survival, opening: Survival) -> Survival:
    """Mark the faults that the steps make fatal. None of them passes as a usual limit."""

    def mark(faults: Sequence[FatalFault], *harms: HarmKind) -> tuple[FatalFault, ...]:
        marked = []
        for fatal in faults:
            new_harms = _find_new_harms(evaluator, fatal, opening)
            marked.append(fatal._replace(is_new=not new_harms.isdisjoint(harms)))
        return tuple(marked)

    limits = mark(closing.limits, "outage", "split brain")
    new_limits = tuple(fatal for fatal in limits if fatal.is_new)
    return closing._replace(
        losses=mark(closing.losses, "outage", "split brain"),
        other_faults=mark(closing.other_faults, "outage", "split brain") + new_limits,
        limits=tuple(fatal for fatal in limits if not fatal.is_new),
        data_losses=mark(closing.data_losses, "lost writes"),
    )


def _find_new_harms(evaluator: FixEvaluator, fatal: FatalFault, opening: Survival) -> set[HarmKind]:
    """Return the fatal harms of a fault that the unchanged design does not have."""
    # The trials of the unchanged design may miss a very rare harm by chance.
    least_trials = NEW_SHARE * len(fatal.outcome.trials)
    lasting = select_lasting_trials(fatal.outcome)
    rare = {harm for harm, outcome in lasting.items() if len(outcome.trials) < least_trials}

    harms = name_fatal_harms(fatal.outcome) - rare
    unchanged = Scenario((), fatal.placement)

    # Only the steps create this placement, so compare it with all that there were.
    if evaluator.variants.build(unchanged) is None:
        for earlier in (*opening.fatal_faults, *opening.limits):
            if earlier.fault == fatal.fault:
                harms -= name_fatal_harms(earlier.outcome)
        return harms

    # A few trials can miss a harm that was always possible.
    before = evaluator.trials.replay_one(unchanged, fatal.outcome.mode, evaluator.seeds[:1])
    if before is None:
        return harms

    # A harm of every trial is new, even if it was always possible as a rare race.
    stages = [evaluator.seeds]
    if any(len(outcome.trials) < len(fatal.outcome.trials) for outcome in lasting.values()):
        stages += choose_failover_seeds(evaluator), fatal.outcome.seeds

    for seeds in stages:
        harms -= name_fatal_harms(before)
        if harms and len(seeds) > len(before.trials):
            (before,) = extend_trials(evaluator, unchanged, [before], seeds).values()
    return harms - name_fatal_harms(before)


def _find_opening_survival(evaluator: FixEvaluator, findings: Sequence[Finding]) -> Survival:
    """Return the verdict on the unchanged design, from the trials that the evaluator has cached."""
    outcomes = list(
        evaluator.trials.replay(BASELINE, list_table_faults(evaluator, BASELINE)).values()
    )
    weaknesses = find_weaknesses(evaluator, outcomes)
    rated = [finding for finding in findings if finding.annual]
    return judge_design(evaluator, outcomes, weaknesses, rated).survival


def _replay_fatal(
    evaluator: FixEvaluator, settings: Settings, fatal: FatalFault, reached: Sequence[Placement]
) -> Iterator[tuple[Placement, FaultOutcome]]:
    """Yield the trials of a fatal fault of the unchanged design, wherever the steps move it."""
    placements = [fatal.placement]
    if (
        evaluator.variants.build(Scenario(settings, fatal.placement)) is None
    ):  # The replica has moved.
        placements = [other for other in reached if other.store in fatal.placement.moves]

    for placement in placements:
        scenario = Scenario(settings, placement)
        modes = [fatal.outcome.mode, *_follow_programs(evaluator, scenario, fatal)]

        for outcome in evaluator.trials.replay(scenario, modes).values():
            yield placement, outcome


def _follow_programs(
    evaluator: FixEvaluator, scenario: Scenario, fatal: FatalFault
) -> list[FailureMode]:
    """Return the same fault on the hosts to which the programs of its target have moved."""
    design = evaluator.variants.build(scenario)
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
    return [
        mode for other, mode in evaluator.variants.faults(scenario).items() if other in counterparts
    ]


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
    for harm in METRIC_OF_HARM:
        finding = describe_harm(outcome, harm, design, placement)
        if finding.is_lasting or finding.loses_all_data:
            yield finding
