"""Describe a fault and its effect as clauses, for findings and comparisons."""

from collections.abc import Sequence, Set
from statistics import median
from typing import Final, NamedTuple

from sengu.experiments.outcomes.consequences import LASTING_RETURNS, LONG_S, Consequences
from sengu.experiments.outcomes.durations import PERSON, OutageDuration
from sengu.experiments.outcomes.failure_modes import (
    CLEAN_RESTART,
    QUICK_RESTART,
    UPGRADE,
    FailureMode,
)
from sengu.experiments.outcomes.fault import Fault
from sengu.experiments.outcomes.fault_outcome import FaultOutcome
from sengu.experiments.outcomes.placements import INITIAL, Placement
from sengu.experiments.outcomes.result_words import (
    UNTIL_AN_OPERATOR_ACTS,
    name_affected_users,
    write_downtime,
    write_duration,
)
from sengu.experiments.outcomes.target_roles import TargetRole
from sengu.experiments.outcomes.trial_summary import summarise
from sengu.experiments.phrases import join_first, join_words
from sengu.experiments.results.formatting import format_seconds, short_number
from sengu.experiments.simulation.trials.causes import HarmKind
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.assembly.faults.kinds import POD_KINDS
from sengu.models.assembly.systems import SYSTEMS
from sengu.models.base.spec.host_ranges import compress_names
from sengu.models.base.stores.cause import NO_CAUSE
from sengu.sim.clock import to_seconds

SLOW_RECOVERY_S: Final = 300.0
"""Heuristic: a clause states the time from the repair to the recovery if it is this long."""

_CLAUSES: Final = {
    "down": "{} dies",
    "kill": "{} crashes",
    "kill-backend": "a backend of {} crashes",
    "hang": "{} hangs",
    "isolate": "{} is isolated",
    "partition": "{} is partitioned from the rest",
    "cut": "the link {} is cut",
    "flap": "the link {} flaps",
    "loss": "{} loses packets",
    "delay": "{} delays packets",
    "detour": "{} delays and loses packets",
    "starve": "{} is starved of CPU and I/O",
    "latent": "{} gets a hidden defect",
    "resolv-conf": "{} gets a wrong resolv.conf",
    "slow": "the disk of {} is slow",
    "disk-stall": "the disk of {} stalls",
    "disk-full": "the disk of {} is full",
    "stop-replication": "{} stops replicating",
    "logins": "{} accepts no logins",
    "restart": "{} is restarted",
    QUICK_RESTART: "{} is restarted within 1 s at a bad moment",
    CLEAN_RESTART: "{} is restarted cleanly",
    "reboot": "{} is rebooted",
    "shutdown": "{} is shut down",
    "drain": "the node of {} is drained",
    "evict": "the pod {} is deleted",
    "stop-all": "all servers of {} are shut down and started again",
    "rolling-update": "the pods of {} are updated",
    "swap": "{} is switched over",
    "switchover": "{} is switched over",
}
"""The clause template of each fault kind."""

_SHORT_CLAUSES: Final = {
    "partition": "{} is partitioned",
    QUICK_RESTART: "{} restarts within 1 s",
    "stop-all": "all servers of {} restart",
    "flap": "link {} flaps",
    "slow": "disk of {} is slow",
    "disk-stall": "disk of {} stalls",
    "disk-full": "disk of {} is full",
    "drain": "node of {} is drained",
    "evict": "pod {} is deleted",
    "rolling-update": "pods of {} are updated",
}
"""The templates that are shorter in a table."""

_TARGET_NOUNS: Final = {"pair": "the link", "group": "the group"}

_MAX_NAMES: Final = 6
"""Heuristic: of more targets or ranges of hosts, a clause names only the first few."""

_MAX_LABEL_NAMES: Final = 4
"""Heuristic: the same for the label of a row."""


class FaultClause(NamedTuple):
    """A fault as a clause; ``template`` has a placeholder for ``target``."""

    template: str
    target: str

    @property
    def text(self) -> str:
        """The clause, such as ``redis on a crashes``."""
        return self.template.format(self.target)


def label_faults(faults: Sequence[Fault], design: DesignSpec) -> str:
    """Describe faults of one kind on any of their targets, for a table: ``a or b dies``."""
    clauses = [build_label(fault, design) for fault in sorted(faults)]
    if faults[0].sort == "process" and len(faults) > 1:
        targets = _name_processes(sorted(faults))
    else:
        targets = compress_names([clause.target for clause in clauses], _MAX_LABEL_NAMES)

    is_long = len(targets) > _MAX_LABEL_NAMES
    return clauses[0].template.format(join_first(targets) if is_long else join_words(targets, "or"))


def build_label(fault: Fault, design: DesignSpec) -> FaultClause:
    """Describe a single fault for a table, such as ``east-west is cut``."""
    if fault.kind != "cut":
        return build_clause(fault, design, is_short=True)
    if any("-" in name for name in fault.names):
        return FaultClause("link {} is cut", " to ".join(fault.names))
    return FaultClause("{} is cut", fault.target)


def build_clause(fault: Fault, design: DesignSpec, *, is_short: bool = False) -> FaultClause:
    """Describe a single fault, such as ``kill redis@a``; with ``is_short``, for a table."""
    return _word_clause(TargetRole.of(fault, design), is_short=is_short)


def _word_clause(role: TargetRole, *, is_short: bool = False) -> FaultClause:
    fault = role.fault
    kind, sort, names = fault
    template = template_of(kind)
    if is_short:
        template = _SHORT_CLAUSES.get(kind, template)
    article = "" if is_short else "the "
    partitioned = "{} partitioned" if is_short else "{} are partitioned"

    # Faults with words of their own
    if kind == UPGRADE:
        upgraded = next(system for system in SYSTEMS if system.name == fault.target)
        return FaultClause("{} is unavailable, as in an upgrade", upgraded.away)
    if fault.is_loss and sort == "site":
        site = "only site ({})" if role.is_only_site else "site {}"
        return FaultClause(f"{article}{site} is lost", fault.target)
    if kind == "cut":
        return FaultClause(partitioned, join_words(names))
    if kind == "partition" and len(names) > 1:
        return FaultClause(f"{partitioned} from the rest", join_words(names))
    if kind == "partition" and not role.is_host:
        return FaultClause(f"{article}site {template}", fault.target)

    # The usual template, with the target in words
    if sort == "group" and kind != "partition":
        members = [name.replace("@", " on ") for name in names]
        return FaultClause(f"{template} at the same time", f"each of {join_words(members)}")
    if sort == "pair" and kind != "flap":  # The template of a flap already says "the link".
        return FaultClause(template, f"the link {fault.target}")
    if sort == "site":
        return FaultClause(template, f"each host at {fault.target}")
    if sort == "process":
        process = "the process" if names[0] == fault.host else names[0]
        return FaultClause(template, f"{process} on {fault.host}")
    return FaultClause(template, fault.target)


def template_of(kind: str) -> str:
    """Return the clause of a kind of fault, with a placeholder for its target."""
    return _CLAUSES.get(kind, kind + " affects {}")


def describe_any(faults: Sequence[Fault], *, is_partial: bool = False) -> str:
    """Describe a fault on any one of several targets as a clause: ``host a or b dies``.

    ``is_partial``: the fault of a site may spare some of its hosts. No clause begins with a name.
    """
    kind = faults[0].kind
    sort = faults[0].sort

    if sort == "pair":
        names = [f"between {join_words(fault.names)}" for fault in faults]
    elif sort == "process":
        names = _name_processes(faults)
    elif sort == "group":
        names = [", ".join(fault.names).replace("@", " on ") for fault in faults]
    else:
        names = compress_names([fault.target for fault in faults])
    targets = join_words(names, "or") if len(names) <= _MAX_NAMES else join_first(names)

    template = template_of(kind)
    if kind in ("cut", "flap", *POD_KINDS):  # Their clauses have a noun.
        return template.format(targets)

    if sort == "site" and kind == "down":
        template = "{} is lost"

    if sort == "site" and is_partial:
        noun = "all or part of site"
    elif sort == "site" and kind not in ("down", "partition"):
        noun = "each host at"
    else:
        noun = _TARGET_NOUNS.get(sort, sort)
    return template.format(f"{noun} {targets}")


def _name_processes(faults: Sequence[Fault]) -> list[str]:
    """Name the targets for a list, each program only once: ``redis on a``, ``b``."""
    hosts_by_process: dict[str, list[str]] = {}
    for fault in faults:
        hosts_by_process.setdefault(fault.names[0], []).append(fault.host)

    names = []
    for process, hosts in hosts_by_process.items():
        first, *others = compress_names(hosts)
        names += [f"{process} on {first}", *others]
    return names


def describe_fault(
    outcome: FaultOutcome, design: DesignSpec, placement: Placement = INITIAL
) -> str:
    """Describe a fault or a chain as a clause: ``the master's host (a) dies``."""
    return describe_targets(list_roles(outcome.mode, design, placement))


def list_roles(
    mode: FailureMode, design: DesignSpec, placement: Placement = INITIAL
) -> tuple[TargetRole, ...]:
    """Return the role of each fault's target. After the first, the master may be elsewhere."""
    first, *later = mode.faults
    leader = hosts_of_masters(design, placement).get(first.target, "")
    return TargetRole.of(first, design, leader), *(TargetRole.of(each, design) for each in later)


def describe_targets(roles: Sequence[TargetRole]) -> str:
    """Return the clause of `describe_fault` for the result of `list_roles`."""
    clauses = []
    for role in roles:
        template, target = _word_clause(role)
        if role.is_host and target == role.fault.target and role.fault.kind not in POD_KINDS:
            noun = "pod" if role.is_pod else "host"
            target = f"the {role.leader}'s {noun} ({target})" if role.leader else f"{noun} {target}"
        clauses.append(template.format(target))
    return ", and then ".join(clauses)


def describe_fault_duration(mode: FailureMode) -> str:
    """Return a suffix for a fault's clause, such as `` for 2 min``; empty without a duration."""
    if not mode.lasts_ns:
        return ""
    return f" for {format_seconds(to_seconds(mode.lasts_ns))}"


def describe_effect(outcome: FaultOutcome, harm: HarmKind) -> str:
    """Describe one harm of a fault, or its absence, as a clause."""
    if harm == "lost writes":
        return _describe_loss(outcome)
    if harm == "outage":
        return describe_outage(outcome)
    if harm == "split brain":
        return _describe_split_brain(outcome)

    if summarise(outcome).requires_operator:
        return "redundancy stays lost until an operator acts"
    return "redundancy returns by itself"


def _describe_loss(outcome: FaultOutcome) -> str:
    """Describe the worst loss of writes, or of all data."""
    if not outcome.erased:
        return _describe_lost_writes(summarise(outcome).most_writes_lost)
    if not outcome.several_stores:
        return "all data is lost"

    partial_losses = []
    for store, lost in outcome.trial_of("lost writes").writes_lost_of.items():
        writes = round(lost)
        if store not in outcome.erased and writes > 1:
            partial_losses.append(f"{short_number(writes)} writes of {store}")

    text = f"all data of {join_words(outcome.erased)} is lost"
    if partial_losses:
        text += f", as are {join_words(partial_losses)}"
    return text


def _describe_lost_writes(writes: int) -> str:
    if writes == 0:
        return "no write is lost"
    if writes == 1:
        return "one acknowledged write is lost"
    return f"up to {short_number(writes)} acknowledged writes are lost"


def _describe_split_brain(outcome: FaultOutcome) -> str:
    """Describe the worst split brain. Lost writes are mentioned if that very trial has them."""
    row = summarise(outcome)
    if not row.worst_split_brain.ends:
        return "there is only one master"

    longest_stores, shorter_splits_s = _separate_stores(outcome)
    masters = "two masters"
    if longest_stores:
        masters += f" of {join_words(longest_stores)}"

    duration = _describe_duration(row.worst_split_brain)
    if shorter_splits_s:
        other_stores = join_words(list(shorter_splits_s))
        other_duration = format_seconds(max(shorter_splits_s.values()))
        duration += f" (of {other_stores} for up to {other_duration})"

    loses_writes = round(outcome.trial_of("split brain").split_writes_lost) > 1
    if not loses_writes:
        is_serving = row.worst_outage.is_brief or not row.can_affect_all_users
        impact = "but only one is used" if is_serving else "and users are down"
        return f"{masters} are writable {duration}, {impact}"

    if row.worst_split_brain.is_brief:
        most_lost = max(trial.split_writes_lost for trial in outcome.trials)
        loss = _describe_lost_writes(round(most_lost))
    else:
        loss = "one of them loses its writes"
    return f"{masters} accept writes {duration}, and {loss}"


def _separate_stores(outcome: FaultOutcome) -> tuple[list[str], dict[str, float]]:
    """Return the stores whose split brain ends last, and the seconds of each other store's."""
    splits_s = {}
    never_ending = []
    for store in outcome.two_masters_of:
        splits_s[store] = max(trial.two_masters_s_of.get(store, 0.0) for trial in outcome.trials)
        if any(store in trial.still_split for trial in outcome.trials):
            never_ending.append(store)

    longest_s = max(splits_s.values(), default=0.0)
    nearly_longest = [store for store, split_s in splits_s.items() if split_s > longest_s - LONG_S]
    last = never_ending or nearly_longest

    others_s = {store: split_s for store, split_s in splits_s.items() if store not in last}
    return last, others_s


def describe_outage(outcome: FaultOutcome) -> str:
    """Describe the impact of a fault on users as a clause."""
    row = summarise(outcome)
    if row.worst_outage.is_brief:
        if not write_downtime(row):
            return "no request fails"
        return f"{name_affected_users(row)} wait {write_downtime(row)}"

    is_total = outcome.masterless and row.can_affect_all_users
    impact = "nobody can write" if is_total else f"{name_affected_users(row)} are down"
    duration = _describe_duration(row.worst_outage, yields_to_operator=row.yields_to_operator)
    text = f"{impact} {describe_relapse(outcome)}{duration}"

    # The median outage is brief, so only some trials have the lasting one.
    if row.median_outage.is_brief:
        text += f", in {len(_list_lasting_trials(outcome))} of {len(outcome.trials)} trials"
    return text


def explain_slow_failover(outcome: FaultOutcome) -> str:
    """Return the cause of the median outage in a few words; empty unless that one is slow."""
    row = summarise(outcome)
    if not row.is_slow:
        return ""

    recovered = [trial for trial in outcome.trials if trial.serving not in LASTING_RETURNS]
    median_s = row.median_outage.seconds
    typical = min(
        recovered or outcome.trials, key=lambda trial: abs(trial.total_downtime_s - median_s)
    )
    return typical.reasons.get("outage", NO_CAUSE).summary


def describe_relapse(outcome: FaultOutcome, lead: str = "for ") -> str:
    """Describe the first outage if a lasting one always begins after the repair; or return ""."""
    if summarise(outcome).worst_outage.ends != PERSON:
        return ""

    first_outages_s = [trial.first_outage_s for trial in _list_lasting_trials(outcome)]
    if min(first_outages_s) < 1:
        return ""
    return f"{lead}{format_seconds(median(first_outages_s))}, and again from the repair "


def _list_lasting_trials(outcome: FaultOutcome) -> list[Consequences]:
    """Return the trials in which the outage lasts until the repair, or an operator acts."""
    return [trial for trial in outcome.trials if trial.serving in LASTING_RETURNS]


def _describe_duration(duration: OutageDuration, *, yields_to_operator: bool | None = False) -> str:
    """Describe the longest duration of a harm in an outcome's trials."""
    if duration.is_brief:
        return f"for {write_duration(duration)}"
    if duration.ends == PERSON or yields_to_operator:
        return UNTIL_AN_OPERATOR_ACTS

    text = "until it is repaired"
    if yields_to_operator is None:
        text += " or worked around"
    if duration.seconds < SLOW_RECOVERY_S:
        return text
    # A few trials show no upper limit.
    return f"{text}, and in one trial {format_seconds(duration.seconds)} longer"


def hosts_of_masters(design: DesignSpec, placement: Placement = INITIAL) -> dict[str, str]:
    """Return the host of each data store's master, with that system's term for a master."""
    terms_by_host = {}
    for program in design.programs():
        # A replica names the host that it copies, which is that of the initial master.
        if program.copies and program.system.stores_data:
            master_host = placement.moves.get(program.group, program.copies)
            terms_by_host[master_host] = program.system.leader
    return terms_by_host


def list_stores_by_master(design: DesignSpec) -> dict[str, list[str]]:
    """Return the data stores by the host of their master, or else of their first server."""
    master_hosts: dict[str, str] = {}
    for program in design.programs():
        if not program.system.stores_data:
            continue
        if program.copies:
            master_hosts[program.group] = program.copies
        else:
            master_hosts.setdefault(program.group, program.host)

    stores_by_host: dict[str, list[str]] = {}
    for store, host in sorted(master_hosts.items()):
        stores_by_host.setdefault(host, []).append(store)
    return stores_by_host


def affects_only(outcome: FaultOutcome, hosts: Set[str], design: DesignSpec) -> bool:
    """Return whether a fault affects some of these hosts, and nothing else."""
    affected = {*fault.list_hosts(design) for fault in outcome.mode.faults}
    return bool(affected) and affected <= hosts
