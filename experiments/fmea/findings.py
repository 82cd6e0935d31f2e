"""Findings: what breaks in a design, why, how often, and which simulated change removes it.

The terminal, the review page, the board and the figures all render this one ranked list.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.fmea.clauses import (
    describe_fault,
    effect_of,
    hosts_of_masters,
    struck_hosts,
)
from sengu.experiments.fmea.consequences import LONG_S
from sengu.experiments.fmea.exposure import FaultRates, Incidents
from sengu.experiments.fmea.failure_modes import STOP_ALL
from sengu.experiments.fmea.wording import fault_row
from sengu.experiments.results.formatting import format_rate

if TYPE_CHECKING:
    from sengu.experiments.fmea.survey import FaultOutcome
    from sengu.experiments.simulation.trials.causes import HarmKind
    from sengu.experiments.spec.profile import ProfileSpec
    from sengu.models.assembly.design.design import DesignSpec
    from sengu.models.base.system import ProposedChange

SHOWN: Final = 3
"""Chosen: the number of findings that a first answer shows."""

BLIP_S: Final = 5.0
"""Chosen: a shorter outage is not worth one of those places."""


class Remedy(NamedTuple):
    """A change that was simulated against a finding.

    Attributes:
        change: what to do, and the same as ``--set`` takes it.
        result: the effect of the finding's fault after the change, as a clause.
        side_effect: a fault that gets worse, or that still does the harm, as a clause; or empty.
    """

    change: ProposedChange
    result: str
    side_effect: str = ""

    @property
    def text(self) -> str:
        """The change, its result and its price, as sentences."""
        text = f"{self.change.text}. Then {self.result}."
        text += f" However, {self.side_effect}." * bool(self.side_effect)
        return text + f" Note: {self.change.price}." * bool(self.change.price)


class Finding(NamedTuple):
    """A harm, the faults that do it by one mechanism, and its cause.

    Attributes:
        harm: split brain, lost writes or outage.
        when: the fault or chain, such as "When the master's host (a) dies".
        effect: what users see, as a clause.
        cause: why, from the models; it follows a label, as it may begin with a lower-case name.
        outcome: the trials of the fault that costs most; ``others``: the other faults.
        per_year: how often these faults do the harm; None if the profile has no rate for them.
        assumed: the fault strikes only hosts that sengu has assumed.
        remedy: None if none was tried, or none helped.
    """

    harm: HarmKind
    when: str
    effect: str
    cause: str
    outcome: FaultOutcome
    others: tuple[FaultOutcome, ...] = ()
    per_year: float | None = None
    assumed: bool = False
    remedy: Remedy | None = None

    @property
    def title(self) -> str:
        """The fault and its effect, as a sentence."""
        return f"{self.when}, {self.effect}."

    @property
    def advice(self) -> str:
        """The remedy, or that none was found; for a finding whose remedies were tried."""
        if self.remedy is not None:
            return self.remedy.text
        if self.harm == "outage" and fault_row(self.outcome).worst.is_brief:
            return "`sengu tune` weighs shorter timeouts against needless failovers."
        return "None of the simulated changes helps."

    @property
    def frequency(self) -> str:
        """How often it happens, in words; empty if the profile has no rate for it."""
        return f"about {format_rate(self.per_year)}" if self.per_year else ""


def harms_of(outcome: FaultOutcome) -> list[HarmKind]:
    """Return the harms of a fault, the most serious first.

    A split brain includes the writes that it loses.
    """
    row = fault_row(outcome)
    harms: list[HarmKind] = []
    if row.two_masters.ends:
        harms.append("split brain")
    elif row.writes_lost:
        harms.append("lost writes")
    if row.worst.ends and outcome.cause_of("outage") != outcome.cause_of("split brain"):
        # A long outage matters more than a few seconds of two masters, or a few lost writes.
        harms.insert(int(row.worst.is_brief or not row.two_masters.is_brief), "outage")
    return harms


def finding_of(
    outcome: FaultOutcome, design: DesignSpec, harm: HarmKind | None = None
) -> Finding | None:
    """Return one fault or chain as a finding, by default of its worst harm; None if harmless."""
    harm = harm or next(iter(harms_of(outcome)), None)
    if harm is None:
        return None
    when, effect = f"When {describe_fault(outcome, design)}", effect_of(outcome, harm)
    return Finding(harm, when, effect, f"{outcome.cause_of(harm)}.", outcome)


def describe_failover(outcomes: Iterable[FaultOutcome], design: DesignSpec) -> str:
    """Return the slowest failover after the death of a master's host; empty without a replica."""
    deaths = {f"down {host}" for host in hosts_of_masters(design)}
    tried = [outcome for outcome in outcomes if outcome.fault in deaths]
    if not tried:
        return ""
    slowest = max(tried, key=lambda outcome: (fault_row(outcome).worst, fault_row(outcome).down))
    text = f"When {describe_fault(slowest, design)}, {effect_of(slowest, 'outage')}"
    if not fault_row(slowest).two_masters.is_brief:
        text += f"; once it is back, {effect_of(slowest, 'split brain')}"
    return f"{text}."


def rank_findings(
    design: DesignSpec,
    profile: ProfileSpec,
    outcomes: Iterable[FaultOutcome],
) -> list[Finding]:
    """Group faults by harm and mechanism, and rank the groups by their harm a year.

    Faults without a rate follow, the worst first; then those of assumed hosts; last come blips and
    the loss of the only site.
    """
    rates = FaultRates(design, profile)
    # Files that name no host are still about their data store.
    stores = {program.host for program in design.programs() if program.system.stores_data}
    invented = design.assumed_hosts - stores
    groups: dict[_Group, list[_Member]] = {}
    for outcome in outcomes:
        is_assumed = struck_hosts(outcome, design) <= invented
        for harm in harms_of(outcome):
            if harm == "outage" and _is_planned_outage(outcome):
                continue
            is_news = harm != "outage" or _is_news(outcome, design)
            group = _Group(harm, _mechanism(outcome.cause_of(harm), design), is_assumed, is_news)
            groups.setdefault(group, []).append(_Member(outcome, rates.incidents(outcome, harm)))

    def rank(group: _Group) -> tuple[object, ...]:
        seconds = sum(member.seconds_per_year for member in groups[group])
        badness = max(member.outcome.badness for member in groups[group])
        return group.is_news, not group.is_assumed, seconds, badness

    return [
        _merge(groups[group], design, group.harm)._replace(assumed=group.is_assumed)
        for group in sorted(groups, key=rank, reverse=True)
    ]


class _Group(NamedTuple):
    harm: HarmKind
    mechanism: str
    is_assumed: bool
    is_news: bool


class _Member(NamedTuple):
    outcome: FaultOutcome
    incidents: list[Incidents]

    @property
    def seconds_per_year(self) -> float:
        return sum(per_year * cost_s for per_year, cost_s in self.incidents)


def _is_planned_outage(outcome: FaultOutcome) -> bool:
    """Whether all servers were stopped on purpose, and service came back with them."""
    return outcome.fault.startswith(STOP_ALL) and not fault_row(outcome).is_lasting


def _is_news(outcome: FaultOutcome, design: DesignSpec) -> bool:
    """Whether an outage is more than a blip, and not the loss of the only site."""
    is_everything = len(design.sites) == 1 and outcome.fault == f"down {design.sites[0]}"
    return outcome.down_worst_s >= BLIP_S and not is_everything


def _mechanism(cause: str, design: DesignSpec) -> str:
    """A cause without its hosts and counts."""
    words = re.findall(r"[\w.-]+", cause)
    return " ".join(word for word in words if word not in design.hosts and not word.isdigit())


def _merge(members: Sequence[_Member], design: DesignSpec, harm: HarmKind) -> Finding:
    """Return the finding of the costliest fault, with the rate of all that do as much harm."""
    ranked = sorted(members, key=lambda member: member.seconds_per_year, reverse=True)
    first, *others = (member.outcome for member in ranked)
    finding = finding_of(first, design, harm)
    assert finding is not None
    # A pause of 50 ms is a hang, too, but not the outage that the finding states.
    stated_s = {
        "outage": min(LONG_S, first.down_median_s) * first.unserved.share,
        "split brain": min(LONG_S, first.split_brain_s),
    }.get(harm, 0.0)
    incidents = [incident for member in members for incident in member.incidents]
    per_year = sum(rate for rate, cost_s in incidents if cost_s >= stated_s / 2)
    return finding._replace(others=tuple(others), per_year=per_year or None)
