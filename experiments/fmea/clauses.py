"""Describe a fault and its effect as clauses, for findings and comparisons."""

from __future__ import annotations

from collections.abc import Sequence, Set
from statistics import median
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.fmea.consequences import LASTING_RETURNS, LONG_S
from sengu.experiments.fmea.failure_modes import QUICK_RESTART, UPGRADE, FailureMode
from sengu.experiments.fmea.placements import INITIAL, Placement
from sengu.experiments.fmea.wording import PERSON, OutageDuration, fault_row
from sengu.experiments.results.formatting import format_seconds, short_number
from sengu.experiments.spec.phrases import join_first, join_words
from sengu.models.assembly.faults.kinds import POD_KINDS
from sengu.models.base.spec.host_ranges import compress_names
from sengu.models.base.stores.cause import NO_CAUSE
from sengu.sim.clock import to_seconds

if TYPE_CHECKING:
    from sengu.experiments.fmea.fault import Fault
    from sengu.experiments.fmea.survey import FaultOutcome
    from sengu.experiments.simulation.trials.causes import HarmKind
    from sengu.models.assembly.design.design import DesignSpec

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

_TARGET_NOUNS: Final = {"pair": "the link", "group": "the group"}

_MAX_NAMES: Final = 6
"""Heuristic: of more targets or ranges of hosts, a clause names only the first few."""


class FaultClause(NamedTuple):
    """A fault as a clause; ``template`` has a placeholder for ``target``."""

    template: str
    target: str

    @property
    def text(self) -> str:
        """The clause, such as ``redis on a crashes``."""
        return self.template.format(self.target)


def build_clause(fault: Fault, design: DesignSpec) -> FaultClause:
    """Describe a single fault, such as ``kill redis@a``."""
    kind, sort, names = fault
    template = _CLAUSES.get(kind, f"{kind} affects {{}}")
    if kind == UPGRADE:
        systems = (program.system for program in design.programs())
        name = next(system.away for system in systems if system.name == fault.target)
        return FaultClause("{} is unavailable, as in an upgrade", name)
    if fault.is_loss and sort == "site":
        site = "the only site ({})" if len(design.sites) == 1 else "the site {}"
        return FaultClause(f"{site} is lost", fault.target)
    if kind == "cut":
        return FaultClause("{} are partitioned", join_words(names))
    if kind == "partition" and len(names) > 1:
        return FaultClause("{} are partitioned from the rest", join_words(names))
    if kind == "partition" and fault.target not in design.hosts:
        return FaultClause(f"the site {template}", fault.target)
    if sort == "group" and kind != "partition":
        return FaultClause(
            f"{template} at the same time", f"each of {join_words(names)}".replace("@", " on ")
        )
    if sort == "pair" and kind != "flap":
        return FaultClause(template, f"the link {fault.target}")
    if sort == "site":
        return FaultClause(template, f"each host at {fault.target}")
    if sort == "process":
        process = "the process" if names[0] == fault.host else names[0]
        return FaultClause(template, f"{process} on {fault.host}")
    return FaultClause(template, fault.target)


def describe_any(faults: Sequence[Fault], *, is_partial: bool = False) -> str:
    """Describe a fault on any one of several targets as a clause: ``host a or b dies``.

    ``is_partial``: the fault of a site may spare some of its hosts. No clause begins with a name.
    """
    kind, sort, _ = faults[0]
    if sort == "pair":
        names = [f"between {join_words(fault.names)}" for fault in faults]
    else:
        names = compress_names([fault.target for fault in faults])
    targets = join_words(names, "or") if len(names) <= _MAX_NAMES else join_first(names)
    template = _CLAUSES.get(kind, f"{kind} affects {{}}")
    if kind in ("cut", "flap", *POD_KINDS):  # Their clauses have a noun.
        return template.format(targets)
    noun = _TARGET_NOUNS.get(sort, sort)
    if sort == "site":
        if kind == "down":
            template = "{} is lost"
        if is_partial:
            noun = "all or part of site"
        elif kind not in ("down", "partition"):
            noun = "each host at"
    return template.format(f"{noun} {targets}")


def describe_fault(
    outcome: FaultOutcome, design: DesignSpec, placement: Placement = INITIAL
) -> str:
    """Describe a fault or a chain as a clause: ``the master's host (a) dies``."""
    masters, texts = hosts_of_masters(design, placement), []
    for number, part in enumerate(outcome.mode.faults):
        template, target = build_clause(part, design)
        if target in design.hosts and part.kind not in POD_KINDS:
            noun = "pod" if design.hosts[target].pod else "host"
            # After a first fault, the master may be elsewhere.
            leader = masters.get(target) if number == 0 else None
            target = f"the {leader}'s {noun} ({target})" if leader else f"{noun} {target}"
        texts.append(template.format(target))
    return ", and then ".join(texts)


def describe_fault_duration(mode: FailureMode) -> str:
    """Return a suffix for a fault's clause, such as `` for 2 min``; empty without a duration."""
    if not mode.lasts_ns:
        return ""
    return f" for {format_seconds(to_seconds(mode.lasts_ns))}"


def describe_effect(outcome: FaultOutcome, harm: HarmKind) -> str:
    """Describe one harm of a fault, or its absence, as a clause."""
    row = fault_row(outcome)
    if harm == "lost writes":
        return _describe_loss(outcome)
    if harm == "outage":
        return describe_outage(outcome)
    if harm == "lost redundancy" and row.requires_operator:
        return "redundancy stays lost until an operator acts"
    if harm == "lost redundancy":
        return "redundancy returns by itself"
    return _describe_split_brain(outcome)


def _describe_loss(outcome: FaultOutcome) -> str:
    if not outcome.erased:
        return _count_lost(fault_row(outcome).writes_lost)
    if not outcome.several_stores:
        return "all data is lost"
    text = f"all data of {join_words(outcome.erased)} is lost"
    others = [
        f"{short_number(round(lost))} writes of {store}"
        for store, lost in outcome.trial_of("lost writes").writes_lost_of.items()
        if store not in outcome.erased and round(lost) > 1
    ]
    return f"{text}, as are {join_words(others)}" if others else text


def _count_lost(writes: int) -> str:
    few = {0: "no write is lost", 1: "one acknowledged write is lost"}
    return few.get(writes, f"up to {short_number(writes)} acknowledged writes are lost")


def _describe_split_brain(outcome: FaultOutcome) -> str:
    """Describe the worst split brain. Lost writes are mentioned if that very trial has them."""
    row = fault_row(outcome)
    if not row.two_masters.ends:
        return "there is only one master"
    longest, others = _separate_stores(outcome)
    stores = f" of {join_words(longest)}" if longest else ""
    duration = _duration(row.two_masters) + others
    if round(outcome.trial_of("split brain").split_writes_lost) <= 1:
        use = "but only one is used" if row.worst.is_brief or row.share else "and users are down"
        return f"two masters{stores} are writable {duration}, {use}"
    text = f"two masters{stores} accept writes {duration}"
    if row.two_masters.is_brief:
        lost = max(trial.split_writes_lost for trial in outcome.trials)
        return f"{text}, and {_count_lost(round(lost))}"
    return f"{text}, and one of them loses its writes"


def _separate_stores(outcome: FaultOutcome) -> tuple[list[str], str]:
    """Return the stores whose split brain ends last, and a parenthesis about the others."""
    times_s = {
        name: max(trial.two_masters_s_of.get(name, 0.0) for trial in outcome.trials)
        for name in outcome.two_masters_of
    }
    last = [name for name in times_s if any(name in each.still_split for each in outcome.trials)]
    last = last or [name for name in times_s if times_s[name] > max(times_s.values()) - LONG_S]
    others = {name: time_s for name, time_s in times_s.items() if name not in last}
    if not others:
        return last, ""
    return last, f" (of {join_words([*others])} for up to {format_seconds(max(others.values()))})"


def describe_outage(outcome: FaultOutcome) -> str:
    """Describe the impact of a fault on users as a clause."""
    row = fault_row(outcome)
    if row.worst.is_brief:
        return (
            f"{row.affected_users} wait {row.downtime_cell}"
            if row.downtime_cell
            else "no request fails"
        )
    is_total = outcome.masterless and not row.share
    users = "nobody can write" if is_total else f"{row.affected_users} are down"
    lasting = sum(trial.serving in LASTING_RETURNS for trial in outcome.trials)
    trials = f", in {lasting} of {len(outcome.trials)} trials" if row.down.is_brief else ""
    return f"{users} {describe_relapse(outcome)}{_duration(row.worst)}{trials}"


def explain_slow_failover(outcome: FaultOutcome) -> str:
    """Return the cause of the median outage in a few words; empty unless that one is slow."""
    if not fault_row(outcome).is_slow:
        return ""

    waits = [trial for trial in outcome.trials if trial.serving not in LASTING_RETURNS]
    median_s = fault_row(outcome).down.seconds
    typical = min(waits or outcome.trials, key=lambda trial: abs(trial.unserved_s - median_s))
    return typical.reasons.get("outage", NO_CAUSE).summary


def describe_relapse(outcome: FaultOutcome) -> str:
    """Describe the first outage if a lasting one always begins after the repair; or return ""."""
    firsts_s = [each.first_outage_s for each in outcome.trials if each.serving in LASTING_RETURNS]
    if fault_row(outcome).worst.ends != PERSON or min(firsts_s) < 1:
        return ""
    return f"for {format_seconds(median(firsts_s))}, and again from the repair "


def _duration(duration: OutageDuration) -> str:
    """Describe the longest duration of a harm in an outcome's trials."""
    if duration.is_brief:
        return f"for {duration.text}"
    if duration.ends == PERSON:
        return "until an operator acts"
    if duration.seconds < SLOW_RECOVERY_S:
        return "until it is repaired"
    # A few trials show no upper limit.
    return f"until it is repaired, and in one trial {format_seconds(duration.seconds)} longer"


def hosts_of_masters(design: DesignSpec, placement: Placement = INITIAL) -> dict[str, str]:
    """Return the host of each data store's master, with that system's term for a master."""
    return {
        placement.moves.get(program.group, program.copies): program.system.leader
        for program in design.programs()
        if program.copies and program.system.stores_data
    }


def affects_only(outcome: FaultOutcome, hosts: Set[str], design: DesignSpec) -> bool:
    """Return whether a fault affects some of these hosts, and nothing else."""
    affected = {host for fault in outcome.mode.faults for host in fault.list_hosts(design)}
    return bool(affected) and affected <= hosts
