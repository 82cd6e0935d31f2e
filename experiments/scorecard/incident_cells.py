"""The label of a single fault, which names a role, and its outcome in each design."""

from collections import Counter
from collections.abc import Iterator, Sequence
from statistics import median

from sengu.experiments.assessment.verdict.outcome_wording import (
    IN_ORDER_OF_TIME,
    format_trial_share,
    format_wait,
    has_several_masters,
    has_wait,
    hits_moved_master,
    name_harm,
)
from sengu.experiments.estimate.fault_trials import FaultResult, Mark
from sengu.experiments.outcomes.clauses import build_label
from sengu.experiments.outcomes.fault import Fault
from sengu.experiments.outcomes.placements import INITIAL, Placement
from sengu.experiments.outcomes.trial_summary import FATAL, NEW_SHARE, Harm, TrialSummary
from sengu.experiments.phrases import capitalise_first, join_words
from sengu.experiments.results.formatting import short_number
from sengu.experiments.simulation.trials.unserved import name_share
from sengu.models.assembly.design.design import DesignSpec


def label_fault(targets: Sequence[tuple[Fault, DesignSpec]], placement: Placement) -> str:
    """Name a fault, given its name in each design: ``Redis master's host (a) dies``."""
    fault, design = targets[0]
    template, target = build_label(fault, design)
    role, *other_roles = {_name_master(*each, placement) for each in targets}
    role = "" if other_roles else role

    if fault.sort == "process":
        label = template.format(role or target)
    elif fault.sort == "host":
        noun = "pod" if design.hosts[target].pod else "host"
        label = template.format(f"{role}'s {noun} ({target})" if role else f"Host {target}")
    elif fault.kind == "cut":
        label = f"Link {template.format(target).removeprefix('link ')}"
    else:
        label = capitalise_first(template).format(target)

    if placement == INITIAL:
        return label
    if role and fault.sort == "host" and hits_moved_master(fault, placement):
        return f"{label}, after a failover"
    return f"{label}, {placement.describe(names_stores=has_several_masters(design))}"


def _name_master(fault: Fault, design: DesignSpec, placement: Placement) -> str:
    """Name the masters that a fault of a host or process hits: ``Redis master``; may be empty."""
    servers = [program for program in design.programs() if program.system.stores_data]
    systems = {server.group: server.system for server in servers}
    master_hosts = {server.group: server.copies for server in servers if server.copies}
    master_hosts |= placement.moves

    hit = [server for server in servers if server.host == master_hosts.get(server.group)]
    hit = [server for server in hit if server.host == fault.host]
    if fault.sort == "process":
        hit = [server for server in hit if server.process == fault.names[0]]
    if not hit:
        return ""

    # Only the name of a store distinguishes two of one kind.
    counts = Counter(system.singular for system in systems.values())
    names = [
        each.system.singular if counts[each.system.singular] == 1 else each.group for each in hit
    ]
    owners = join_words(names) if len(names) <= 2 else f"{names[0]} and another"
    return f"{owners} {hit[0].system.leader}"


def read_incident(trials: TrialSummary, mark: Mark = "") -> FaultResult:
    """Summarise the trials of a fault: their usual outcome, and then the rarer ones."""
    usual = list(filter(trials.is_usual, IN_ORDER_OF_TIME))
    harms = [_describe_harm(trials, harm) for harm in usual]
    remarks = list(_list_remarks(trials))
    count = len(trials.outcome.trials)

    if has_wait(trials):
        # A master that is lost is a second one only when it runs again.
        later = [f"then {harm}" for harm in harms]
        if share := name_share(trials.waiting_share):
            later.insert(0, f"for {share} of the users")
        return FaultResult(trials.wait_s, "", [*later, *remarks], count, mark)

    ends = list(_describe_end(trials, usual))
    if usual == [Harm.DOWN] and not trials.is_nearly_certain(Harm.DOWN):
        # A share of the trials must not follow a share of the users: "half down in 1 of 2".
        harms = [name_harm(trials, Harm.DOWN)]
        ends = [f"{ends[0]}, {_format_share(len(trials.select(Harm.DOWN)), trials)}"]
    return FaultResult(None, ", ".join(harms), [*ends, *remarks], count, mark)


def _describe_harm(trials: TrialSummary, harm: Harm) -> str:
    name = name_harm(trials, harm)
    if trials.is_nearly_certain(harm):
        return name
    return f"{name} {_format_share(len(trials.select(harm)), trials)}"


def _describe_end(trials: TrialSummary, harms: Sequence[Harm]) -> Iterator[str]:
    """Say when the first of some lasting harms ends; lost data does not return."""
    if harms[0] is Harm.DOWN and trials.is_down_after_repair:
        yield "after the repair"
    elif harms[0] is not Harm.DATA_LOST:
        selected = trials.select(harms[0])
        ends = [each.serving if harms[0] is Harm.DOWN else each.one_master for each in selected]
        needs_operator = 2 * ends.count("by a person") > len(ends)
        yield "until an operator acts" if needs_operator else "until the repair"


def _list_remarks(trials: TrialSummary) -> Iterator[str]:
    """Yield the usual loss of writes, each notable rarer harm, and a second length of the wait."""
    if trials.loses_writes and not trials.is_usually_fatal:
        yield f"{short_number(trials.writes_lost)} writes lost"

    for harm in FATAL:
        if trials.is_notable(harm) and not trials.is_usual(harm):
            yield _describe_harm(trials, harm)

    least = NEW_SHARE * len(trials.outcome.trials)
    others_s = [group for group in trials.waits_s[1:] if len(group) >= least]
    if has_wait(trials) and others_s:
        longest_s = max(others_s)
        yield f"{format_wait(median(longest_s))} {_format_share(len(longest_s), trials)}"


def _format_share(count: int, trials: TrialSummary) -> str:
    return format_trial_share(count, len(trials.outcome.trials)).removesuffix(" trials")
