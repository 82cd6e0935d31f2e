"""The advice of ``sengu FILE``: each step with its reason, its purchase and its precautions."""

from collections.abc import Container, Iterator, Sequence
from typing import Final

from sengu.experiments.assessment.differences.cost_wording import list_costs
from sengu.experiments.assessment.findings.finding import Finding
from sengu.experiments.assessment.verdict.survival import select_lasting_trials
from sengu.experiments.config_files.assembly.lint import RULES
from sengu.experiments.config_files.base.instructions import list_precautions
from sengu.experiments.display.fields import Field, format_fields, format_heading
from sengu.experiments.display.rendering import Verbatim, width
from sengu.experiments.phrases import capitalise_first, join_words, lowercase_first, pluralise
from sengu.experiments.results.metrics import DOWNTIME, SPLIT_BRAIN, WRITES_LOST
from sengu.experiments.text.advice.brief_findings import name_findings
from sengu.experiments.text.advice.free_plan_words import summarise_free_plan
from sengu.experiments.text.advice.proposals import (
    Proposal,
    count_purchases,
    describe_empty_plan,
    describe_steps,
    find_open_findings,
)
from sengu.models.base.system import ProposedChange
lazy from sengu.experiments.advice.plan import AdvicePlan
lazy from sengu.experiments.assessment.verdict.verdict import DesignVerdict
lazy from sengu.experiments.outcomes.fault import Fault

MAIN_MARK: Final = "*"
"""Follows the number of each of the `AdvicePlan.main_steps`."""

_REASONS: Final = {
    DOWNTIME.name: "for less downtime",
    SPLIT_BRAIN.name: "against split brains",
    WRITES_LOST.name: "for fewer lost writes",
}
"""The reason for a step, by the harm that it reduces most."""

_MAX_EXPLAINED: Final = 5
"""Heuristic: in a longer plan, only the main steps and the safeguards say what they are for."""


def format_advice(
    plan: AdvicePlan, verdict: DesignVerdict, made_fatal: Container[Fault] = ()
) -> Iterator[str]:
    """Yield the steps, and the findings that they leave; see `describe_open_findings`."""
    if plan.steps:
        yield ""
        yield format_heading(_choose_heading(plan))
        for step in describe_steps(plan):
            mark = MAIN_MARK if step.is_main and len(plan.steps) > 1 else ""
            yield from _format_proposal(step, mark, plan)
        if plan.free:
            summary = summarise_free_plan(plan.free)
            yield summary if plan.free.omitted else f"{summary} --all lists it."
    elif plan.findings or plan.errors or plan.forbidden_by:
        yield ""
        yield describe_empty_plan(plan, "No further change" if verdict.errors else "No change")

    if plan.residual:
        yield from describe_open_findings(plan, made_fatal)


def _choose_heading(plan: AdvicePlan) -> str:
    if len(plan.steps) == 1:
        return "Change"
    if not plan.main_steps:
        return "Changes, in this order"
    return f"Changes, in this order ({MAIN_MARK} marks the steps that matter most)"


def list_steps_so_far(plan: AdvicePlan) -> Iterator[str]:
    """Yield one line for each step of a draft, so that a terminal has room for the table."""
    for step in describe_steps(plan):
        line = f"{step.label}  {step.remedy.change.text}"
        yield Verbatim(line if len(line) < width() else f"{line[: width() - 2]}…")


def give_reason(step: Proposal, plan: AdvicePlan) -> str:
    """Return what a step is for, if that is measured or needs no gain. A draft may not know."""
    if step.findings:
        return _name_findings_reduced(step.findings, plan)

    number = int(step.label)
    aims = plan.steps[number - 1]
    change = step.remedy.change
    if change.fixes_defect:
        return ""  # The defect gets a sentence.
    if aims.fixed_rules:
        return f"for the error {join_words(aims.fixed_rules)}"
    if aims.shortens_failover:
        return "for a faster failover"
    if aims.cures_losses:
        return "to survive the loss of a host or site"
    if aims.survives_restart:
        return "to fail over after a restart"
    if step.harm:
        return _REASONS[step.harm]

    served = [index for index, other in enumerate(plan.steps, 1) if other.completed_by == number]
    return f"for step {served[0]}" if served else ""


def _name_findings_reduced(numbers: Sequence[int], plan: AdvicePlan) -> str:
    """Return a reason such as ``for A, and partly for C``."""
    fatal = [number for number, each in enumerate(plan.findings, 1) if _stays_fatal(each, plan)]
    partial = [number for number in numbers if number in fatal]
    whole = [number for number in numbers if number not in partial]

    reasons = [_name_letters(whole)] if whole else []
    if partial:
        reasons.append(f"partly {_name_letters(partial)}")
    return ", and ".join(reasons)


def _stays_fatal(finding: Finding, plan: AdvicePlan) -> bool:
    """Return whether a finding's example is a loss that usually does the same lasting harm."""
    losses = plan.residual.survival.losses if plan.residual else ()
    for loss in losses:
        is_example = (loss.fault, loss.placement) == (finding.fault, finding.placement)
        lasting = select_lasting_trials(loss.outcome).get(finding.harm)
        if is_example and lasting and 2 * len(lasting.trials) > len(loss.outcome.trials):
            return True
    return False


def _name_letters(findings: Sequence[int]) -> str:
    """Return a reason such as ``for A and B``, which is never wrapped."""
    reason = f"for {join_words(name_findings(findings))}" if findings else ""
    return reason.replace(" ", "\N{NO-BREAK SPACE}")


def _list_needs(proposal: Proposal) -> Iterator[str]:
    """Yield what must be bought for a change, and the later step without which it does harm."""
    remedy = proposal.remedy
    if purchases := count_purchases(hosts=remedy.added_hosts, sites=remedy.added_sites):
        yield purchases
    if remedy.change.needs_power_control:
        yield "IPMI or an API"
    if proposal.completed_by:
        yield f"step {proposal.completed_by}"


def shorten_change(change: ProposedChange) -> str:
    """Return the short form of an instruction, without a full stop."""
    first, *others = (action.brief or action.text for action in change.actions)
    return "; ".join([first, *map(lowercase_first, others)])


def _is_explained(proposal: Proposal, plan: AdvicePlan) -> bool:
    """Return whether the screen has room for a step's reason."""
    if len(plan.steps) <= _MAX_EXPLAINED or not plan.main_steps:
        return True
    aims = plan.steps[int(proposal.label) - 1]
    return proposal.is_main or aims.is_safeguard or aims.cures_losses or aims.survives_restart


def _format_proposal(proposal: Proposal, mark: str, plan: AdvicePlan) -> Iterator[str]:
    """Yield the change with its reason and its needs, and then its precautions.

    ``mark`` follows its number.
    """
    label = proposal.label
    remedy = proposal.remedy
    text = shorten_change(remedy.change)

    is_explained = _is_explained(proposal, plan)
    reason = give_reason(proposal, plan) if is_explained else ""
    remarks = [reason] if reason else []
    if needs := list(_list_needs(proposal)):
        remarks.append(f"needs {join_words(needs)}")
    if further := sum(len(action.further_options) for action in remedy.change.actions):
        remarks.append(f"--all has {pluralise(further, 'more option')}")
    if remarks:
        text += f" ({'; '.join(remarks)})"
    field = Field(label + mark, [f"{text}."])
    yield from format_fields([field], label_width=len(label + MAIN_MARK), gap=" ")

    precautions = [*list_precautions(remedy.steps)]
    for action in remedy.change.actions:
        if action.precaution and action.automated_by not in plan.settings:
            precautions.append(action.precaution)

    defects = [rule.title for rule in RULES if rule.name == remedy.change.fixes_defect]
    sentences = [f"{defect}." for defect in defects if is_explained]
    sentences += [f"{capitalise_first(precaution)}." for precaution in precautions]
    sentences += [f"Cost: {cost}." for cost in list_costs(remedy.change, ())]
    if sentences:
        yield from format_fields([Field(" " * len(label), [" ".join(sentences)])])


def describe_open_findings(plan: AdvicePlan, fatal: Container[Fault] = ()) -> Iterator[str]:
    """Yield the flaws that no change clearly reduces, unless their faults are called ``fatal``."""
    left = find_open_findings(plan)
    if left.reduced_partly:
        yield f"The steps reduce {join_words(name_findings(left.reduced_partly))} only in part."
    if all(plan.findings[number - 1].fault in fatal for number in left.unfixed):
        return

    letters = join_words(name_findings(left.unfixed), "or")
    yield f"No step {'reduces' if left.persists else 'clearly reduces'} {letters}."
