"""The single faults that a design survives or does not, and the verdict's sentences on them."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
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
    losses = (outcome for outcome in outcomes if outcome.mode.fault.is_loss)
    return {outcome.mode.fault.target: fault_row(outcome) for outcome in losses}


def find_fatal_losses(
    design: DesignSpec, rows: Mapping[str, FaultRow], findings: Sequence[Finding]
) -> FatalLosses:
    """Return the hosts and sites whose loss causes a lasting outage or split brain."""
    after_failover = {
        target
        for finding in findings
        if finding.placement != INITIAL
        for target, row in select_losses(finding.outcomes).items()
        if row.is_lasting
    }
    # The table omits a site with one host, since its loss is that of the host.
    sizes = Counter(host.site for host in design.hosts.values())
    lone = {host.site: name for name, host in design.hosts.items() if sizes[host.site] == 1}
    always = [
        target
        for target in (*design.hosts, *design.sites)
        if rows.get(lone.get(target, target), NO_HARM).is_lasting
    ]
    hosts = [host for host in design.hosts if host in always or host in after_failover]
    fatal = {*always, *after_failover, *(site for site in lone if lone[site] in hosts)}
    sites = [site for site in design.sites if site in fatal and site not in design.hosts]
    return FatalLosses(hosts, sites, always)


def describe_survival(design: DesignSpec, fatal: FatalLosses, flaws: Sequence[Finding]) -> str:
    """Say what a design survives and what not. The first sentence lacks its subject."""
    has_sites = len(design.sites) > 1
    losses = _name_losses(design, fatal, flaws)
    others = _list_some(_name_other_faults(flaws), _MAX_KINDS, "other faults")
    if fatal.hosts:
        sentences = [f"does not survive the loss of {losses}."]
    elif losses:
        sentences = [f"survives the loss of any host, but not of {losses}."]
    else:
        sentences = [f"survives the loss of {'any host or site' if has_sites else 'any host'}."]
    if others:
        sentences.append(f"{'Nor does it' if losses else 'It does not'} survive {others}.")
    if erasing := [flaw for flaw in flaws if flaw.loses_all_data]:
        sentences.append(f"It can lose all data {lowercase_first(erasing[0].when)}.")
    elif flaws and not (losses or others):
        worst = max(flaws, key=measure_severity)
        sentences.append(f"But it has a flaw {lowercase_first(worst.when)}.")
    if not has_sites:
        sentences.append("All hosts are at one site.")
    return " ".join(sentences)


def describe_failovers(design: DesignSpec, outcomes: Iterable[FaultOutcome]) -> str:
    """State the median outage after the loss of a master's host; empty if none ends by itself.

    A slow failover has its cause, unless a slower one has the same.
    """
    masters = hosts_of_masters(design)
    by_fault = {outcome.mode.fault: outcome for outcome in outcomes}
    deaths = {host: by_fault[lose_host(host)] for host in masters if lose_host(host) in by_fault}
    waits = {host: fault_row(death).down for host, death in deaths.items()}
    replaced = [host for host, wait in waits.items() if wait.ends == SOME_TIME]
    if not replaced:
        return ""

    times = []
    causes = {""}
    for host in sorted(replaced, key=waits.__getitem__, reverse=True)[:MAX_STORES]:
        time = waits[host].text if len(masters) == 1 else f"{waits[host].text} from {host}"
        cause = explain_slow_failover(deaths[host])
        times.append(time if cause in causes else f"{time} ({cause})")
        causes.add(cause)
    return f"A failover typically takes {join_words(times)}."


def _name_losses(design: DesignSpec, fatal: FatalLosses, flaws: Sequence[Finding]) -> str:
    """Name the fatal losses: ``a or site east, or of b while b is master``."""
    sizes = Counter(host.site for host in design.hosts.values())
    sites = [site for site in fatal.sites if 1 < sizes[site] < len(design.hosts)]
    by_condition: dict[str, list[str]] = {"": []}
    temporary = set()
    for target in (*fatal.hosts, *sites):
        placement = INITIAL if target in fatal.always else _find_fatal_placement(target, flaws)
        condition = " after a failover" if placement is None else placement.condition
        by_condition.setdefault(condition, []).append(target)
        if placement is not None and placement.is_temporary:
            temporary.add(target)

    def name_targets(targets: Sequence[str]) -> list[str]:
        hosts = [each for each in targets if each not in sites]
        named_sites = [f"site {each}" for each in targets if each in sites]
        return [*compress_names(hosts, min_length=MAX_NAMED), *named_sites]

    clauses = []
    for condition, targets in by_condition.items():
        names = name_targets([each for each in targets if each not in temporary])
        if passing := name_targets([each for each in targets if each in temporary]):
            names.insert(0, f"{join_words(passing, 'or')} ({UNTIL_MOVED})")
        if names:
            clauses.append(_list_some(names, 2 * MAX_NAMED, "others") + condition)
    return ", or of ".join(clauses)


def _find_fatal_placement(target: str, flaws: Sequence[Finding]) -> Placement | None:
    """Return where the masters are if a loss is fatal; a temporary placement comes last."""
    for flaw in sorted(flaws, key=lambda each: each.placement.is_temporary):
        if select_losses(flaw.outcomes).get(target, NO_HARM).is_lasting:
            return flaw.placement
    return None


def _name_other_faults(flaws: Sequence[Finding]) -> list[str]:
    """Name the faults other than losses whose harm lasts, those of the most severe flaw first."""
    ranked = sorted(flaws, key=measure_severity, reverse=True)
    faults = [fault for flaw in ranked for fault in _list_lasting(flaw) if not fault.is_loss]
    return [*dict.fromkeys(map(_name_fault, faults))]


def _list_lasting(flaw: Finding) -> Iterator[Fault]:
    for outcome in flaw.outcomes:
        if len(outcome.mode.faults) == 1 and flaw._replace(outcome=outcome).is_lasting:
            yield outcome.mode.fault


def _name_fault(fault: Fault) -> str:
    if fault.kind not in _NOUNS:
        return f"“{fault.name}”"
    return _NOUNS[fault.kind].format(fault.target.replace("@", " on "))


def _list_some(names: Sequence[str], limit: int, rest: str) -> str:
    if len(names) > limit:
        names = [*names[: limit - 1], f"{len(names) - limit + 1} {rest}"]
    return join_words(names, "or")
