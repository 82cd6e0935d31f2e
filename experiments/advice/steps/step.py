"""One step of the recommended changes, and its check against all single faults."""

from collections.abc import Iterable, Iterator, Sequence
from typing import Final, NamedTuple

from sengu.experiments.assessment.candidates.changed_design import ChangedEvaluator
from sengu.experiments.assessment.candidates.changes import omit_applied
from sengu.experiments.assessment.causes.finding_trials import (
    list_moves,
    list_regressions,
    replay_worst,
)
from sengu.experiments.assessment.differences.changes import measure_alike
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.remedy import Remedy
from sengu.experiments.assessment.differences.screening import screen_change
from sengu.experiments.assessment.differences.variants import BASELINE, Scenario, Settings
from sengu.experiments.assessment.findings.finding import SHOWN, Finding
from sengu.experiments.assessment.findings.finding_builder import describe_harm
from sengu.experiments.assessment.incidents.harm_groups import METRIC_OF_HARM
from sengu.experiments.estimate.annual.harm import WEIGHTS_S
from sengu.experiments.outcomes.fault_row import REPAIR, fault_row
from sengu.experiments.outcomes.placements import INITIAL, Placement
from sengu.experiments.outcomes.survey import FaultOutcome
from sengu.experiments.results.formatting import short_number
from sengu.experiments.simulation.trials.causes import HarmKind
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.base.system import ProposedChange

_CLEAR_SHARE: Final = 0.2
"""Heuristic: a trial can be the example of a step that changes one of its harms by this share."""


class StepExample(NamedTuple):
    """One trial before and after a step; ``before`` has the harm that falls most."""

    before: Finding
    after: FaultOutcome

    @property
    def text(self) -> str:
        """The fault, and each harm that changes: ``When ...: lost writes 91,000 -> 150.``"""
        changes = []
        for harm, metric in METRIC_OF_HARM.items():
            old = _format_harm(self.before.outcome, harm)
            new = _format_harm(self.after, harm)
            if old != new:
                changes.append(f"{metric.name} {old} -> {new}")
        return f"{self.before.when}: {'; '.join(changes)}."


class PlanStep(NamedTuple):
    """A change on top of the steps before it.

    Attributes:
        remedy: the change alone, with its costs and its lines for the real programs.
        settings: the overrides of the original design, including the earlier steps.
        example: None if it was not looked for, or if no finding and no single fault shows the gain.
        completed_by: the number of a later step that removes its most serious cost; or 0.
        reduced_harm: the name of the annual harm that it reduces most, given all other steps.
        annual_cost: for a step that an annual estimate has judged alone, what rises; a clause.
        fixed_rules: for a step against errors of `sengu check`, the names of their rules.
        shortens_failover: it is a step against a slow failover.
        cures_losses: it is a step against the last fatal losses of hosts or sites.
        has_final_costs: its costs are only those that the design with all steps has.
        joint_fix: for a fix that pays only with companions, and for each of these, its overrides.
    """

    remedy: Remedy
    settings: Settings
    example: StepExample | None
    completed_by: int = 0
    annual_cost: str = ""
    fixed_rules: tuple[str, ...] = ()
    shortens_failover: bool = False
    cures_losses: bool = False
    reduced_harm: str = ""
    has_final_costs: bool = False
    joint_fix: Settings = ()

    @property
    def is_required(self) -> bool:
        """Whether it needs no annual gain; see ``required_steps.py``."""
        return bool(self.fixed_rules) or self.shortens_failover or self.cures_losses

    @property
    def purchases(self) -> int:
        """The hosts that it adds. Heuristic: a site counts as a host."""
        return self.remedy.added_hosts + self.remedy.added_sites


PlanSteps = tuple[PlanStep, ...]


class Purchases(NamedTuple):
    """The hosts and sites that a change adds."""

    hosts: int
    sites: int


def get_settings(steps: Sequence[PlanStep]) -> Settings:
    """Return the overrides of the design with all of some steps."""
    return steps[-1].settings if steps else ()


def list_new_steps(steps: PlanSteps, *, earlier: PlanSteps) -> list[PlanStep]:
    """Return the steps whose changes an earlier plan lacks."""
    known = {step.remedy.change for step in earlier}
    return [step for step in steps if step.remedy.change not in known]


def count_purchases(evaluator: FixEvaluator, settings: Settings) -> Purchases:
    """Count the hosts and sites that some valid overrides add to the evaluator's design."""
    design = evaluator.design.spec
    changed = evaluator.variants.require(Scenario(settings))
    hosts = len(list_paid_hosts(changed)) - len(list_paid_hosts(design))
    return Purchases(hosts=hosts, sites=len(changed.sites) - len(design.sites))


def make_step(evaluator: ChangedEvaluator, change: ProposedChange) -> PlanStep:
    """Return a valid change as a step, without simulating it."""
    change = omit_applied(change, evaluator.settings, evaluator.design.spec)
    purchases = count_purchases(evaluator, change.settings)
    remedy = Remedy(
        change=change,
        steps=evaluator.variants.list_steps(change),
        added_hosts=purchases.hosts,
        added_sites=purchases.sites,
    )
    return PlanStep(remedy=remedy, settings=evaluator.add(change.settings), example=None)


def make_steps(evaluator: FixEvaluator, changes: Iterable[ProposedChange]) -> PlanSteps:
    """Return some changes as steps in that order, without simulating them."""
    steps: PlanSteps = ()
    for change in changes:
        current = ChangedEvaluator(evaluator, get_settings(steps))
        steps = (*steps, make_step(current, change))
    return steps


def restate_step(evaluator: ChangedEvaluator, step: PlanStep, change: ProposedChange) -> PlanStep:
    """Return a step in another place, where it makes ``change``. It keeps only its reasons."""
    return make_step(evaluator, change)._replace(
        fixed_rules=step.fixed_rules,
        shortens_failover=step.shortens_failover,
        cures_losses=step.cures_losses,
        reduced_harm=step.reduced_harm,
        joint_fix=step.joint_fix,
    )


def append_restated(
    evaluator: FixEvaluator,
    steps: PlanSteps,
    later_steps: PlanSteps,
    changes: Sequence[ProposedChange],
) -> PlanSteps:
    """Append later steps, each with its entry of ``changes``."""
    for step, change in zip(later_steps, changes, strict=True):
        current = ChangedEvaluator(evaluator, get_settings(steps))
        steps = (*steps, restate_step(current, step, change))
    return steps


def check_step(
    evaluator: ChangedEvaluator, change: ProposedChange, findings: Sequence[Finding]
) -> PlanStep:
    """Simulate a valid change against all single faults, and choose its example."""
    step = make_step(evaluator, change)
    change = step.remedy.change
    example = _find_example(evaluator, change, findings)
    if example:
        costs = list_regressions(example.before, evaluator, change)
    else:
        costs = tuple(screen_change(evaluator.trials, change))

    remedy = step.remedy._replace(regressions=costs, worst_cost=costs[0] if costs else None)
    if example and change.changes_topology and _only_moves(evaluator, change, example.before):
        remedy = remedy._replace(objection="moved")

    reduced_harm = METRIC_OF_HARM[example.before.harm].name if example else ""
    return step._replace(remedy=remedy, example=example, reduced_harm=reduced_harm)


def list_placements(findings: Sequence[Finding]) -> list[Placement]:
    """Return where the masters are in the design, and in its first findings that have a rate."""
    rated = [finding.placement for finding in findings[: 2 * SHOWN] if finding.per_year]
    return list(dict.fromkeys((INITIAL, *rated)))


def _only_moves(evaluator: FixEvaluator, change: ProposedChange, finding: Finding) -> bool:
    """Return whether a change moves the harm of a finding to another target."""
    mode = finding.outcome.mode
    all_trials = evaluator.trials.replay(Scenario((), finding.placement), [mode])[mode]
    return bool(list_moves(finding._replace(outcome=all_trials), evaluator, change))


class _Trial(NamedTuple):
    """A trial without and with a change, and how often its fault occurs."""

    before: FaultOutcome
    after: FaultOutcome
    placement: Placement
    per_year: float

    def measure_gain_s(self, harm: HarmKind) -> float:
        """Return the weighted reduction of a harm; 0 unless a reader would see it."""
        (old,), (new,) = measure_alike(harm, self.before, self.after)
        looks_equal = _format_harm(self.before, harm) == _format_harm(self.after, harm)
        if looks_equal or abs(old - new) < _CLEAR_SHARE * old:
            return 0.0
        return WEIGHTS_S[METRIC_OF_HARM[harm]] * (old - new)

    @property
    def gain_s(self) -> float:
        """The net gain of all harms."""
        return sum(map(self.measure_gain_s, METRIC_OF_HARM))


def _find_example(
    evaluator: FixEvaluator, change: ProposedChange, findings: Sequence[Finding]
) -> StepExample | None:
    """Return the trial that gains most in a year: a finding's if possible, or a single fault's."""
    helped = [trial for trial in _replay_findings(evaluator, change, findings) if trial.gain_s > 0]
    if not helped:
        helped = [trial for trial in _replay_table(evaluator, change) if trial.gain_s > 0]
    if not helped:
        return None

    # The gain of one trial breaks ties, such as between faults without a rate.
    best = max(helped, key=lambda trial: (trial.per_year * trial.gain_s, trial.gain_s))
    harm = max(METRIC_OF_HARM, key=best.measure_gain_s)

    mode = best.before.mode
    has_own_duration = len(mode.faults) == 1 and mode.lasts_ns != evaluator.variants.lasts_ns
    finding = describe_harm(
        best.before, harm, evaluator.design.spec, best.placement, with_duration=has_own_duration
    )
    return StepExample(before=finding, after=best.after)


def _replay_findings(
    evaluator: FixEvaluator, change: ProposedChange, findings: Sequence[Finding]
) -> Iterator[_Trial]:
    """Yield the worst trial of each of the first findings that has a rate."""
    for finding in findings[: 2 * SHOWN]:
        if not finding.per_year:
            continue

        before = replay_worst(finding, evaluator, ())
        after = replay_worst(finding, evaluator, change.settings)
        if before and after:
            yield _Trial(before, after, placement=finding.placement, per_year=finding.per_year)


def _replay_table(evaluator: FixEvaluator, change: ProposedChange) -> Iterator[_Trial]:
    """Yield one trial of each single fault."""
    seeds = evaluator.seeds[:1]
    before = evaluator.trials.replay(BASELINE, evaluator.variants.faults(BASELINE).values(), seeds)
    after = evaluator.trials.replay(Scenario(change.settings), before, seeds)

    for mode in after:
        per_year = evaluator.rates.per_year(mode.fault)
        yield _Trial(before[mode], after[mode], placement=INITIAL, per_year=per_year)


def _format_harm(outcome: FaultOutcome, harm: HarmKind) -> str:
    """Format the amount of one harm: a number of writes, or a duration and whom it affects."""
    row = fault_row(outcome)
    if harm == "lost writes":
        return "all" if outcome.erased else short_number(row.writes_lost)

    longest = row.duration_of(harm)
    if longest.ends == REPAIR:
        longest = longest._replace(seconds=0.0)  # Omit the recovery time after the repair.
    duration = longest.text
    if not duration:
        return "none"

    if harm != "outage":
        return duration + row.stores_suffix
    if row.affects_all_users:
        return duration
    return f"{duration} for {row.affected_users}"


def list_paid_hosts(design: DesignSpec) -> set[str]:
    """Return the hosts that run a program; idle hosts cost nothing."""
    return {program.host for program in design.programs() if program.text}
