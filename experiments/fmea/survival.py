"""The single faults that a design survives or does not, and the verdict's sentences on them."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.api.annual_table import MAX_STORES
from sengu.experiments.fmea.clauses import explain_slow_failover, hosts_of_masters
from sengu.experiments.fmea.failure_modes import QUICK_RESTART, STOP_ALL, UPGRADE
from sengu.experiments.fmea.fault import lose_host
from sengu.experiments.fmea.placements import INITIAL, UNTIL_MOVED, Placement
from sengu.experiments.fmea.verdict_table import MAX_NAMED
from sengu.experiments.fmea.weaknesses import measure_severity
from sengu.experiments.fmea.wording import NO_HARM, SOME_TIME, FaultRow, fault_row
from sengu.experiments.spec.phrases import join_words, lowercase_first
from sengu.models.base.spec.host_ranges import compress_names

if TYPE_CHECKING:
    from sengu.experiments.fmea.fault import Fault
    from sengu.experiments.fmea.findings import Finding
    from sengu.experiments.fmea.survey import FaultOutcome
    from sengu.models.assembly.design.design import DesignSpec

_NOUNS: Final = {
    "cut": "a partition",
    "partition": "a partition",
    "isolate": "the isolation of {}",
    "kill": "a crash of {}",
    "hang": "a hang of {}",
    "restart": "a restart of {}",
    QUICK_RESTART: "a restart of {}",
    "reboot": "a reboot of {}",
    "shutdown": "a shutdown of {}",
    "disk-stall": "a stalled disk",
    "disk-full": "a full disk",
    "drain": "a drained node",
    "evict": "a deleted pod",
    "rolling-update": "a rolling update",
    STOP_ALL: "a restart of all servers",
    UPGRADE: "an upgrade of {}",
}
"""Fault kinds as nouns; any other keeps the name that it has in the table of single faults."""

_MAX_KINDS: Final = 3
"""Heuristic: further kinds of fatal fault are only counted."""


class FatalLosses(NamedTuple):
    """The hosts and sites whose loss a design does not survive.

    Those that are not in ``always`` are fatal only after a failover.
    """

    hosts: list[str]
    sites: list[str]
    always: list[str]


def select_losses(outcomes: Iterable[FaultOutcome]) -> dict[str, FaultRow]:
    """Return the consequences of losing each host and site."""
    rows = {}
    for outcome in outcomes:
        fault = outcome.mode.fault
        if fault.is_loss:
            rows[fault.target] = fault_row(outcome)
    return rows


def find_fatal_losses(
    design: DesignSpec, rows: Mapping[str, FaultRow], findings: Sequence[Finding]
) -> FatalLosses:
    """Return the hosts and sites whose loss causes a lasting outage or split brain."""
    # The table omits a site with one host, since its loss is that of the host.
    sizes = _count_hosts_by_site(design)
    only_host_of = {host.site: name for name, host in design.hosts.items() if sizes[host.site] == 1}

    always = []
    for target in (*design.hosts, *design.sites):
        row_name = only_host_of.get(target, target)
        if rows.get(row_name, NO_HARM).is_lasting:
            always.append(target)

    fatal = set(always)
    for finding in findings:
        if finding.placement != INITIAL:
            fatal.update(_list_fatal_targets(finding))

    hosts = [host for host in design.hosts if host in fatal]
    fatal.update(site for site, host in only_host_of.items() if host in hosts)
    sites = [site for site in design.sites if site in fatal and site not in design.hosts]
    return FatalLosses(hosts=hosts, sites=sites, always=always)


def _count_hosts_by_site(design: DesignSpec) -> Counter[str]:
    return Counter(host.site for host in design.hosts.values())


def _list_fatal_targets(finding: Finding) -> list[str]:
    """Return the hosts and sites whose loss does lasting harm in the trials of a finding."""
    rows = select_losses(finding.outcomes)
    return [target for target, row in rows.items() if row.is_lasting]


def describe_survival(design: DesignSpec, fatal: FatalLosses, flaws: Sequence[Finding]) -> str:
    """Say what a design survives and what not. The first sentence lacks its subject."""
    has_several_sites = len(design.sites) > 1

    # Naming a site adds nothing if it has only one host, or all of them.
    sizes = _count_hosts_by_site(design)
    sites = [site for site in fatal.sites if 1 < sizes[site] < len(design.hosts)]
    has_fatal_loss = bool(fatal.hosts or sites)

    losses = _name_losses(fatal._replace(sites=sites), flaws)
    if fatal.hosts:
        sentences = [f"does not survive the loss of {losses}."]
    elif sites:
        sentences = [f"survives the loss of any host, but not of {losses}."]
    elif has_several_sites:
        sentences = ["survives the loss of any host or site."]
    else:
        sentences = ["survives the loss of any host."]

    other_faults = _name_other_faults(flaws)
    if other_faults:
        lead = "Nor does it" if has_fatal_loss else "It does not"
        sentences.append(f"{lead} survive {_list_some(other_faults, _MAX_KINDS, 'other faults')}.")

    total_losses = [flaw for flaw in flaws if flaw.loses_all_data]
    if total_losses:
        sentences.append(f"It can lose all data {lowercase_first(total_losses[0].when)}.")
    elif flaws and not has_fatal_loss and not other_faults:
        worst = max(flaws, key=measure_severity)
        sentences.append(f"But it has a flaw {lowercase_first(worst.when)}.")

    if not has_several_sites:
        sentences.append("All hosts are at one site.")
    return " ".join(sentences)


def describe_failovers(design: DesignSpec, outcomes: Iterable[FaultOutcome]) -> str:
    """State the median outage after the loss of a master's host; empty if none ends by itself.

    A slow failover has its cause, unless a slower one has the same.
    """
    masters = hosts_of_masters(design)
    by_fault = {outcome.mode.fault: outcome for outcome in outcomes}

    waits = {}
    for host in masters:
        wait = fault_row(by_fault.get(lose_host(host))).down
        if wait.ends == SOME_TIME:
            waits[host] = wait
    if not waits:
        return ""

    slowest_first = sorted(waits, key=lambda host: waits[host], reverse=True)
    clauses = []
    stated_causes = set()
    for host in slowest_first[:MAX_STORES]:
        clause = waits[host].text
        if len(masters) > 1:
            clause += f" from {host}"

        cause = explain_slow_failover(by_fault[lose_host(host)])
        if cause and cause not in stated_causes:
            clause += f" ({cause})"
            stated_causes.add(cause)
        clauses.append(clause)
    return f"A failover typically takes {join_words(clauses)}."


def _name_losses(fatal: FatalLosses, flaws: Sequence[Finding]) -> str:
    """Name the fatal losses: ``a or site east, or of b while b is master``."""
    # The losses without a condition come first.
    by_condition: dict[str, list[str]] = {"": []}
    temporary = set()
    for target in (*fatal.hosts, *fatal.sites):
        placement = INITIAL if target in fatal.always else _find_fatal_placement(target, flaws)
        condition = " after a failover" if placement is None else placement.condition
        by_condition.setdefault(condition, []).append(target)
        if placement is not None and placement.is_temporary:
            temporary.add(target)

    clauses = []
    for condition, targets in by_condition.items():
        until_moved = [target for target in targets if target in temporary]
        permanent = [target for target in targets if target not in temporary]

        names = _name_targets(permanent, fatal.sites)
        if until_moved:
            alternatives = join_words(_name_targets(until_moved, fatal.sites), "or")
            names.insert(0, f"{alternatives} ({UNTIL_MOVED})")
        if names:
            clauses.append(_list_some(names, 2 * MAX_NAMED, "others") + condition)
    return ", or of ".join(clauses)


def _name_targets(targets: Sequence[str], sites: Sequence[str]) -> list[str]:
    """Name the hosts among some targets, as ranges if they are many, and then the sites."""
    hosts = [target for target in targets if target not in sites]
    named_sites = [f"site {target}" for target in targets if target in sites]
    return [*compress_names(hosts, min_length=MAX_NAMED), *named_sites]


def _find_fatal_placement(target: str, flaws: Sequence[Finding]) -> Placement | None:
    """Return where the masters are if a loss is fatal; a temporary placement comes last."""
    for flaw in sorted(flaws, key=lambda flaw: flaw.placement.is_temporary):
        if target in _list_fatal_targets(flaw):
            return flaw.placement
    return None


def _name_other_faults(flaws: Sequence[Finding]) -> list[str]:
    """Name the faults other than losses whose harm lasts, those of the most severe flaw first."""
    names = []
    for flaw in sorted(flaws, key=measure_severity, reverse=True):
        for outcome in flaw.outcomes:
            fault = outcome.mode.fault
            is_single = len(outcome.mode.faults) == 1
            if is_single and not fault.is_loss and flaw._replace(outcome=outcome).is_lasting:
                names.append(_name_fault(fault))
    return list(dict.fromkeys(names))


def _name_fault(fault: Fault) -> str:
    if fault.kind not in _NOUNS:
        return f"“{fault.name}”"
    target = fault.target.replace("@", " on ")
    return _NOUNS[fault.kind].format(target)


def _list_some(names: Sequence[str], limit: int, rest: str) -> str:
    """Join alternatives into at most ``limit`` items, of which the last may count the ``rest``."""
    if len(names) <= limit:
        return join_words(names, "or")

    shown = names[: limit - 1]
    omitted = len(names) - len(shown)
    return join_words([*shown, f"{omitted} {rest}"], "or")
