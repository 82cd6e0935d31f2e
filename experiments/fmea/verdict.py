"""The verdict on a design: the losses that it survives, and its worst single fault."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.fmea.failure_modes import STOP_ALL
from sengu.experiments.fmea.findings import (
    FEW_WRITES,
    build_finding,
    omit_rare,
    select_flaws,
    worst_finding,
)
from sengu.experiments.fmea.placements import INITIAL
from sengu.experiments.fmea.wording import NO_HARM, FaultRow, fault_row
from sengu.experiments.results.formatting import short_number
from sengu.experiments.spec.phrases import join_words, lowercase_first
from sengu.models.base.files.errors import Mark
from sengu.models.base.files.findings import find, finding_sort_key

if TYPE_CHECKING:
    from sengu.experiments.fmea.findings import Finding
    from sengu.experiments.fmea.survey import FaultOutcome
    from sengu.models.assembly.design.design import DesignSpec

MAX_NAMED: Final = 4
"""Heuristic: more hosts than this are counted, not named."""

_SOUND: Final = "The design is sound"


class DesignVerdict(NamedTuple):
    """The losses that a design survives, and its worst single fault."""

    survives: str
    worst: str

    @property
    def is_sound(self) -> bool:
        """Whether the verdict calls the design sound."""
        return self.survives.startswith(_SOUND)

    @property
    def text(self) -> str:
        """The whole verdict."""
        return f"{self.survives} {self.worst}"


class FatalLosses(NamedTuple):
    """The hosts and sites whose loss a design does not survive.

    Those without a label in ``always`` are fatal only after a failover.
    """

    hosts: list[str]
    sites: list[str]
    always: dict[str, str]


def design_verdict(
    design: DesignSpec, outcomes: Iterable[FaultOutcome], findings: Sequence[Finding]
) -> DesignVerdict:
    """Judge a design by its table of single faults and all its ranked findings.

    A design *survives* a fault if service returns by itself, with one master, before the repair.
    It is *sound* if it survives the loss of any host or site, all its findings are inherent, and
    `sengu check` has no error or warning for it.
    """
    outcomes = [*outcomes]
    rows = _select_losses(outcomes)
    survives = _describe_survival(design, rows, find_fatal_losses(design, outcomes, findings))
    is_fragile = any(row.is_lasting for lost, row in rows.items() if (lost,) != design.sites)
    if is_fragile or not all(finding.inherent for finding in findings):
        return DesignVerdict(f"The design {survives}", _describe_worst(design, findings))
    if violation := _describe_violation(design):
        return DesignVerdict(f"The design {survives}", violation)
    rest = "The limits that remain are usual." if findings else _describe_worst(design, ())
    return DesignVerdict(f"{_SOUND}: it {survives}", rest)


def _describe_violation(design: DesignSpec) -> str:
    """Describe the most serious rule that a design breaks, which may take two faults to show."""
    from sengu.models.assembly.configs.from_design import design_to_deployments
    from sengu.models.assembly.configs.rules.registry import RULES

    rules = [rule for rule in RULES if rule.level != "notice"]
    deployments = design_to_deployments(design, lambda path: Mark("", 0, 0))
    found = (finding for deployment in deployments for finding in find(rules, deployment))
    if (first := min(found, key=finding_sort_key, default=None)) is None:
        return ""
    return (
        f"But it breaks the rule “{first.rule.title}” ({first.breach.values}). "
        f"{first.rule.happens} Fix (not simulated): {first.breach.instead}."
    )


def _select_losses(outcomes: Iterable[FaultOutcome]) -> dict[str, FaultRow]:
    """Return the consequences of losing each host and site."""
    losses = (outcome for outcome in outcomes if outcome.fault.startswith("down "))
    return {outcome.fault.removeprefix("down "): fault_row(outcome) for outcome in losses}


def find_fatal_losses(
    design: DesignSpec, outcomes: Iterable[FaultOutcome], findings: Sequence[Finding]
) -> FatalLosses:
    """Return the hosts and sites whose loss causes a lasting outage or split brain."""
    rows = _select_losses(outcomes)
    after_failover = {
        outcome.fault.removeprefix("down ")
        for finding in findings
        if finding.placement != INITIAL and finding.is_lasting
        for outcome in (finding.outcome, *finding.others)
    }
    # The table omits a site with one host, since its loss is that of the host.
    sizes = Counter(host.site for host in design.hosts.values())
    lone = {host.site: name for name, host in design.hosts.items() if sizes[host.site] == 1}
    always = {
        target: f"{target} (split brain)" if row.worst.is_brief else target
        for target in (*design.hosts, *design.sites)
        if (row := rows.get(lone.get(target, target), NO_HARM)).is_lasting
    }
    hosts = [host for host in design.hosts if host in always or host in after_failover]
    fatal = {*always, *after_failover, *(site for site in lone if lone[site] in hosts)}
    sites = [site for site in design.sites if site in fatal and site not in design.hosts]
    return FatalLosses(hosts, sites, always)


def _describe_survival(design: DesignSpec, rows: Mapping[str, FaultRow], fatal: FatalLosses) -> str:
    """Describe the losses that a design survives, as a predicate."""
    hosts, sites, always = fatal
    if len(hosts) == len(design.hosts):
        return "does not survive the loss of any host."
    has_sites = len(design.sites) > 1
    if len(hosts) > MAX_NAMED:
        text = f"survives the loss of only {len(design.hosts) - len(hosts)} of its hosts"
    elif hosts:
        text = f"survives the loss of any host except {_name(hosts, always, 'and')}"
    else:
        is_complete = has_sites and not sites
        survived = [row for target, row in rows.items() if is_complete or target in design.hosts]
        scope = "any host or site" if is_complete else "any host"
        text = f"survives the loss of {scope} {_describe_recovery(survived)}"
    if not has_sites:
        return f"{text}. All hosts are at one site."
    if not sites:
        return f"{text}."
    lead = ". It does not survive the loss" if hosts else ", but not that"
    return f"{text}{lead} of the site {_name(sites, always, 'or')}."


def _name(targets: Sequence[str], always: Mapping[str, str], conjunction: str) -> str:
    """List fatal losses; those without a label in ``always`` are fatal only after a failover."""
    first = [always[target] for target in targets if target in always]
    later = join_words([target for target in targets if target not in always], conjunction)
    if not later:
        return join_words(first, conjunction)
    if not first:
        return f"{later} after a failover"
    return f"{', '.join(first)} {conjunction}, after a failover, {later}"


def _describe_recovery(rows: Sequence[FaultRow]) -> str:
    """Describe the longest outage and the largest loss of writes among survived faults."""
    longest = max((row.worst for row in rows), default=NO_HARM.worst)
    lost = max((row.writes_lost for row in rows), default=0)
    text = f"within {longest.text}" if longest.ends else "without downtime"
    return text + f", losing up to {short_number(lost)} writes" * (lost > FEW_WRITES)


def _find_worst_fault(design: DesignSpec, findings: Sequence[Finding], *, rare: bool) -> Finding:
    """Return the worst finding, or a fault of the same kind that loses far more writes.

    Rare faults count only with ``rare``, or if they lead the findings.
    """
    worst = worst_finding(findings if rare else select_flaws(findings))
    if worst.harm == "outage" or worst.loses_all_data:
        return worst
    rivals = (
        outcome
        for finding in findings
        if (finding.harm, finding.is_lasting) == (worst.harm, worst.is_lasting)
        and finding.placement == INITIAL
        and not finding.assumed
        for outcome in (finding.outcome, *finding.others)
        if not outcome.fault.startswith(STOP_ALL)
        and (rare or outcome.fault not in finding.rare_faults)
    )
    rival = max(rivals, key=lambda outcome: outcome.writes_lost, default=worst.outcome)
    if rival.writes_lost <= 2 * worst.outcome.writes_lost + FEW_WRITES:
        return worst
    return build_finding(rival, design, worst.harm) or worst


def _describe_worst(design: DesignSpec, findings: Sequence[Finding]) -> str:
    if not findings:
        return "No single fault is worse than a normal failover."
    worst, overall = (_find_worst_fault(design, findings, rare=rare) for rare in (False, True))
    lead = "The worst case" if worst.title == overall.title else "Rare faults aside, the worst case"
    if worst_finding(omit_rare(findings)) not in select_flaws(findings):
        lead = "Its worst flaw"
    row = fault_row(worst.outcome)
    if worst.loses_all_data:
        harm = "the loss of all data"
    elif worst.harm == "lost writes":
        harm = f"the loss of {short_number(row.writes_lost)} acknowledged writes"
    else:
        duration = row.worst if worst.harm == "outage" else row.two_masters
        noun = "partial outage" if worst.harm == "outage" and row.share else worst.harm
        article = "an" if noun == "outage" else "a"
        harm = f"a lasting {noun}" if worst.is_lasting else f"{article} {noun} of {duration.text}"
    return f"{lead} is {harm} {lowercase_first(worst.when)}."
