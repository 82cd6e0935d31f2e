"""The statements below the table of ``sengu FILE``: what gets worse, and what remains."""

from collections import Counter
from collections.abc import Container, Iterator, Sequence
from typing import Final

from sengu.experiments.assessment.incidents.annual_share import format_share
from sengu.experiments.assessment.verdict.outcome_wording import (
    describe_placement,
    format_wait,
    hits_moved_master,
    identify_role,
    name_event,
    name_store,
)
from sengu.experiments.display.fields import Field, format_fields
from sengu.experiments.outcomes.clauses import build_clause, build_label, label_faults
from sengu.experiments.outcomes.fault import Fault
from sengu.experiments.outcomes.fault_result import Harm
from sengu.experiments.outcomes.placements import INITIAL
from sengu.experiments.outcomes.result_words import UNTIL_AN_OPERATOR_ACTS
from sengu.experiments.phrases import join_words, pluralise
from sengu.experiments.results.formatting import format_rate, format_seconds, short_number
from sengu.experiments.results.wording import cause_label
from sengu.experiments.simulation.trials.slow_failovers import SLOW_S
from sengu.experiments.simulation.trials.unserved import name_share, name_users
from sengu.experiments.text.advice.before_after import (
    MAX_LOSSES,
    FaultEffect,
    Outlook,
    group_by_store,
)
from sengu.experiments.text.advice.error_line import count_error_needs
from sengu.experiments.text.advice.proposals import describe_downtime_costs
from sengu.experiments.text.advice.remaining import describe_missing_failover
from sengu.experiments.text.outcomes.frequency import describe_time_share
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.base.spec.host_ranges import compress_names
lazy from sengu.experiments.advice.plan import AdvicePlan
lazy from sengu.experiments.assessment.findings.harm_coverage import HarmCoverage

_DANGERS: Final = {
    Harm.DATA_LOST: "All data can be lost",
    Harm.TWO_MASTERS: "There can be two masters",
}
"""The harms that no count may hide, each with its claim."""


def format_outlook(
    outlook: Outlook, plan: AdvicePlan, coverage: Sequence[HarmCoverage]
) -> Iterator[str]:
    """Yield the labelled statements. ``coverage`` is that of the printed findings."""
    return format_fields(list_outlook(outlook, plan, coverage))


def list_outlook(
    outlook: Outlook, plan: AdvicePlan, coverage: Sequence[HarmCoverage]
) -> list[Field]:
    """Return what gets worse, and then what remains. A field may have no value."""
    errors = list(count_error_needs(plan.residual.errors if plan.residual else plan.errors))
    losses, other_faults = _describe_fatal_faults(outlook, has_errors=bool(errors))
    losses += describe_missing_failover(plan.missing_failover)
    unexplained = [each for each in coverage if each.is_mostly_unexplained]
    gaps = [_describe_gap(each, is_past=bool(plan.steps)) for each in unexplained]

    # Unless the steps were examined, the fatal faults are those of the unchanged design.
    fields = [Field("Worse", list(_describe_worse(outlook, plan)))]
    if plan.residual:
        counts = " ".join([*other_faults, *errors])
        fields.append(Field("Remaining", [*losses, *filter(None, [counts]), *gaps]))
    else:
        fields.append(Field("Fatal now" if plan.steps else "Fatal", losses + other_faults))
        fields.append(Field("Also", errors + gaps))
    return fields


def _describe_worse(outlook: Outlook, plan: AdvicePlan) -> Iterator[str]:
    """Yield the faults that the steps make worse, and the annual harms and errors that they add."""
    for group in group_by_store(outlook.worse):
        effect = group[0]
        event = _describe_event(group, outlook.design)
        harm = _describe_harm(effect, names_store=len(group) == 1)
        cause = f"After step {effect.step}" if effect.step else "With the changes"
        yield f"{cause}, {harm} when {event}."
    if outlook.more_worse:
        yield _count_worse(outlook.more_worse)

    if plan.effect and plan.effect.cost:
        yield f"In an average year, {plan.effect.cost}."
    if plan.residual is None:
        return

    yield from describe_downtime_costs(plan)
    if plan.residual.trade_off:
        yield plan.residual.trade_off
    for remaining in plan.residual.errors:
        if remaining.is_new:
            yield f"The steps add an error: {remaining.error.text}."


def _count_worse(effects: Sequence[FaultEffect]) -> str:
    """Count the faults that get worse without a statement, and those that endanger the data."""
    counts = Counter(effect.harm for effect in effects)
    dangers = [f"{counts[harm]} with {harm.value}" for harm in _DANGERS if counts[harm]]
    suffix = f" ({join_words(dangers)})" if dangers else ""
    return f"The steps make {pluralise(len(effects), 'more fault')} worse{suffix}."


def _describe_fatal_faults(outlook: Outlook, *, has_errors: bool) -> tuple[list[str], list[str]]:
    """Return the statements on fatal losses, and any on the other fatal faults.

    Beside both a loss and errors, the screen only counts further outages.
    """
    unexplained = [each for each in outlook.fatal_losses if each not in outlook.explained]
    groups = _group_losses(unexplained, outlook.design)[:MAX_LOSSES]
    losses = []
    for group in groups:
        event = _describe_event(group, outlook.design)
        losses.append(f"When {event}, {_describe_harm(group[0])}.")

    named = {(effect.fault, effect.harm) for group in groups for effect in group}
    unnamed = [(effect.fault, effect.harm) for effect in outlook.fatal_losses]
    unnamed = [
        each for each in dict.fromkeys([*unnamed, *outlook.other_fatal]) if each not in named
    ]

    sentences = []
    for danger, claim in _DANGERS.items():
        if faults := [fault for fault, harm in unnamed if harm is danger]:
            sentences.append(f"{claim} when {_name_other_faults(faults, outlook.design)}.")

    sites = _list_sites_left_to_operator(outlook, named)
    if sites:
        targets = join_words([site.target for site in sites], "or")
        always = {each.fault for each in outlook.fatal_losses if each.placement == INITIAL}
        verb = "needs" if always.issuperset(sites) else "can need"
        sentences.append(f"The loss of {targets} {verb} an operator.")

    outages = [fault for fault, harm in unnamed if harm is Harm.DOWN and fault not in sites]
    if outages and (sentences or (losses and has_errors)):
        sentences.append(f"Recovery can fail in {pluralise(len(outages), 'other case')}.")
    elif outages:
        claim = "Recovery can also fail" if losses else "Recovery can fail"
        sentences.append(f"{claim} when {_name_other_faults(outages, outlook.design)}.")
    return losses, sentences


def _list_sites_left_to_operator(
    outlook: Outlook, named: Container[tuple[Fault, Harm | None]]
) -> list[Fault]:
    """Return the lost sites that only an operator works around, apart from those ``named``."""
    awaiting = [each for each in outlook.fatal_losses if each.is_site_loss and each.awaits_operator]
    return sorted({each.fault for each in awaiting if (each.fault, each.harm) not in named})


def _name_other_faults(faults: Sequence[Fault], design: DesignSpec) -> str:
    """Name the first kind of some fatal faults with its targets, and count the rest."""
    kind = build_label(faults[0], design).template
    named = [fault for fault in faults if build_label(fault, design).template == kind]

    text = _name_faults(named, design)
    if unnamed := len(faults) - len(named):
        text += f", or in {pluralise(unnamed, 'other case')}"
    return text


def _name_faults(faults: Sequence[Fault], design: DesignSpec) -> str:
    return name_event(faults[0], design) if len(faults) == 1 else label_faults(faults, design)


def _describe_gap(coverage: HarmCoverage, *, is_past: bool) -> str:
    """Name the largest source of a harm that the findings leave mostly unexplained."""
    gap = coverage.largest_gap
    assert gap is not None
    harm = f"today's {coverage.metric.name}" if is_past else f"the {coverage.metric.name}"
    source = f"occurs when {gap.event}" if gap.event else f"comes from {cause_label(gap.cause)}"
    return f"The findings do not cover most of {harm}; {format_share(gap.share)} {source}."


def _group_losses(losses: Sequence[FaultEffect], design: DesignSpec) -> list[list[FaultEffect]]:
    """Group the losses whose statements differ only in their targets."""
    groups: dict[object, list[FaultEffect]] = {}
    for effect in losses:
        role = identify_role(effect.fault, effect.placement)
        template = build_label(effect.fault, design).template
        key = template, role, _begins_on_return(effect), _describe_harm(effect)
        groups.setdefault(key, []).append(effect)
    return list(groups.values())


def _describe_event(effects: Sequence[FaultEffect], design: DesignSpec) -> str:
    """Name a fault, or one kind of fault on several targets, as the clause after "when"."""
    first = effects[0]
    faults = [effect.fault for effect in effects]
    placement = first.placement
    targets = join_words(compress_names([fault.target for fault in faults]), "or")

    rate = ""
    time_share = ""
    if len(effects) == 1 and first.per_year and first.fault.is_loss:
        rate = f" ({format_rate(first.per_year)})"
        time_share = f" ({describe_time_share(first.time_share)})" if first.time_share else ""

    if _begins_on_return(first):
        if hits_moved_master(first.fault, placement):
            return f"{targets} returns from an outage that hit it as master"
        event = f"{targets} returns from an outage{rate}"
        return f"{event} that began {placement.premise}{time_share}" if placement.moves else event

    if first.fault.sort == "store":
        stores = sorted(build_clause(fault, design).target for fault in faults)
        event = build_clause(first.fault, design).template.format(join_words(stores, "or"))
    elif not first.fault.is_loss:
        event = name_event(first.fault, design)
    elif first.fault.sort == "site":
        event = f"{targets} is lost"
    else:
        event = label_faults(faults, design)

    suffix = describe_placement(faults, placement, design)
    if hits_moved_master(first.fault, placement):
        return event + suffix  # The rate is that of any death of the host.
    return event + rate + suffix + time_share


def _begins_on_return(effect: FaultEffect) -> bool:
    """Return whether a harm begins only when a lost host or site runs again."""
    if effect.harm is Harm.DOWN:
        return effect.fault.is_loss and effect.trials.is_down_after_repair
    return effect.fault.is_loss and effect.harm in (Harm.TWO_MASTERS, Harm.DATA_LOST)


def _describe_harm(effect: FaultEffect, *, names_store: bool = True) -> str:
    """Describe what a fault does, as a clause."""
    trials = effect.trials
    harm = effect.harm
    if harm is None:
        return _describe_growth(effect)

    adverb = ""
    if not trials.is_nearly_certain(harm):
        adverb = "often " if trials.is_usual(harm) else "sometimes "

    if harm is Harm.SLOW:
        return f"{name_users(trials.waiting_share)} {adverb}wait over {format_seconds(SLOW_S)}"

    end = f" {UNTIL_AN_OPERATOR_ACTS}" if effect.awaits_operator else ""
    if effect.before and effect.has_spread:
        users = "all users" if trials.affects_all_users else name_users(trials.down_share)
        return f"{users}, not just {name_share(effect.before.down_share)}, are {adverb}down{end}"
    if harm is Harm.DOWN:
        return f"{name_users(trials.down_share)} are {adverb}down{end}"

    store = name_store(trials, harm) if names_store else ""
    if harm is Harm.TWO_MASTERS:
        return f"{store} {adverb}has two masters" if store else f"there are {adverb}two masters"
    return f"all data of {store} is {adverb}lost" if store else f"all data is {adverb}lost"


def _describe_growth(effect: FaultEffect) -> str:
    """Describe a loss of more writes, or else a longer wait."""
    trials = effect.trials
    before = effect.before
    assert before is not None
    if effect.loses_more_writes:
        lost_before = round(before.writes_lost)
        instead = f" instead of {short_number(lost_before)}" if lost_before else ""
        return f"{short_number(trials.writes_lost)} writes{instead} are lost"

    instead = f" instead of {format_wait(before.wait_s)}" if round(before.wait_s) else ""
    return f"{name_users(trials.waiting_share)} wait {format_wait(trials.wait_s)}{instead}"
