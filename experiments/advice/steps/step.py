"""One step of the recommended changes."""

from collections.abc import Iterable, Sequence
from typing import NamedTuple

from sengu.experiments.advice.steps.example import StepExample
from sengu.experiments.assessment.candidates.changed_design import ChangedEvaluator
from sengu.experiments.assessment.candidates.changes import omit_applied
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.remedy import Remedy
from sengu.experiments.assessment.differences.variants import Scenario, Settings
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.base.system import ProposedChange


class PlanStep(NamedTuple):
    """A change on top of the steps before it.

    Attributes:
        remedy: the change alone, with its costs and its lines for the real programs.
        settings: the overrides of the original design, including the earlier steps.
        example: None if it was not looked for, or if no finding and no single fault shows the gain.
        completed_by: the number of a later step that removes its most serious cost; or 0.
        reduced_harm: the name of the annual harm that it reduces most, given all other steps.
        annual_cost: for a step that an annual estimate has judged alone, what rises; a clause.
        downtime_without_s: if it clearly raises the annual downtime, that of all other steps.
        fixed_rules: for a step against errors of `sengu check`, the names of their rules.
        shortens_failover: it is a step against a slow failover.
        cures_losses: it is a safeguard against the fatal loss of a host or site.
        survives_restart: it is a step against a restart that disarms a failover manager.
        is_safeguard: it is a step against a grave harm of a single fault.
        has_final_costs: its costs are only those that the design with all steps has.
        joint_fix: for a fix that pays only with companions, and for each of these, its overrides.
    """

    remedy: Remedy
    settings: Settings
    example: StepExample | None
    completed_by: int = 0
    annual_cost: str = ""
    downtime_without_s: float | None = None
    fixed_rules: tuple[str, ...] = ()
    shortens_failover: bool = False
    cures_losses: bool = False
    survives_restart: bool = False
    is_safeguard: bool = False
    reduced_harm: str = ""
    has_final_costs: bool = False
    joint_fix: Settings = ()

    @property
    def is_required(self) -> bool:
        """Whether it needs no annual gain; see ``required_steps.py`` and ``free_safeguards.py``."""
        aims = (self.fixed_rules, self.shortens_failover, self.survives_restart, self.is_safeguard)
        return any(aims)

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


def buys_anything(steps: PlanSteps) -> bool:
    """Return whether any step needs a new host or site."""
    return any(max(step.remedy.added_hosts, step.remedy.added_sites) > 0 for step in steps)


def list_new_steps(steps: PlanSteps, *, earlier: PlanSteps) -> list[PlanStep]:
    """Return the steps whose changes an earlier plan lacks."""
    known = {step.remedy.change for step in earlier}
    return [step for step in steps if step.remedy.change not in known]


def needs_later_step(steps: PlanSteps, count: int) -> bool:
    """Return whether one of the first steps does harm without a later one, such as a companion."""
    later_fixes = {step.joint_fix for step in steps[count:] if step.joint_fix}
    return any(step.completed_by > count or step.joint_fix in later_fixes for step in steps[:count])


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
        survives_restart=step.survives_restart,
        is_safeguard=step.is_safeguard,
        reduced_harm=step.reduced_harm,
        joint_fix=step.joint_fix,
    )


def list_paid_hosts(design: DesignSpec) -> set[str]:
    """Return the hosts that run a program; idle hosts cost nothing."""
    return {program.host for program in design.programs() if program.text}
