"""Findings: the weaknesses of a design, with their causes and frequencies, ranked.

The terminal, the review page and the board all render this one list. ``remedies.py`` adds the
fixes, and the settings that are shown to matter.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from operator import gt
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.fmea.annual_effect import OBJECTIONS
from sengu.experiments.fmea.changes import MANY_WRITES
from sengu.experiments.fmea.clauses import affected_hosts, describe_effect, describe_fault
from sengu.experiments.fmea.evaluator import Regression, list_costs, summarise_costs
from sengu.experiments.fmea.exposure import FaultRates
from sengu.experiments.fmea.failure_modes import STOP_ALL
from sengu.experiments.fmea.placements import INITIAL, Placement
from sengu.experiments.fmea.wording import LONG, PERSON, SOME_TIME, OutageDuration, fault_row
from sengu.experiments.results.formatting import format_rate
from sengu.models.base.instructions import Step, describe_risks

if TYPE_CHECKING:
    from sengu.experiments.fmea.annual_effect import AnnualEffect, Objection
    from sengu.experiments.fmea.attribution import BlamedOption
    from sengu.experiments.fmea.survey import FaultOutcome
    from sengu.experiments.simulation.trials.causes import HarmKind
    from sengu.experiments.spec.profile import ProfileSpec
    from sengu.models.assembly.design.design import DesignSpec
    from sengu.models.base.stores.cause import Cause
    from sengu.models.base.system import ProposedChange

SHOWN: Final = 3
"""Heuristic: the number of findings that are printed by default, each with its fix."""

FEW_WRITES: Final = 10
"""Heuristic: up to this many writes may be in flight during a normal failover."""

NOTICEABLE: Final = OutageDuration(SOME_TIME, 15.0)
"""Heuristic: from this length on, a normal failover can outrank a rare fault."""

TWO_DETECTIONS: Final = OutageDuration(SOME_TIME, 2 * LONG.seconds)
"""Heuristic: a shorter wait after a rare or unrated fault is no flaw: two timeouts may add up."""

NO_FIX: Final = "None of the simulated changes helps."

NO_RATE: Final = "The profile has no rate for this fault, so annual figures omit this gain."

HANG_ADVICE: Final = (
    "Add a watchdog that restarts the process if it stops answering (not simulated)."
)


class Remedy(NamedTuple):
    """A change that was simulated against a finding, and against all other single faults.

    Attributes:
        change: the instruction, and its ``--set`` arguments.
        result: the effect of the finding's fault after the change, as a clause.
        remains: another fault of the finding that still does the harm, as a clause; or empty.
        regressions: the other faults that the change makes worse, the most serious first.
        annual: the annual estimates without and with the change.
        steps: the lines and commands that apply the change to the real programs.
        is_unrated: the profile has no rate for the faults of the finding.
        gain: for a new host, the annual gain on the finding's faults, as a sentence; or empty.
        objection: why the change is not worth making; empty if it is.
    """

    change: ProposedChange
    result: str
    remains: str = ""
    regressions: tuple[Regression, ...] = ()
    annual: AnnualEffect | None = None
    steps: tuple[Step, ...] = ()
    is_unrated: bool = False
    objection: Objection = ""
    gain: str = ""

    @property
    def costs(self) -> tuple[str, ...]:
        """Everything that gets worse, each as a clause."""
        return list_costs(self.change, self.regressions)

    @property
    def cost(self) -> str:
        """The costs in one short clause; empty if there are none."""
        return summarise_costs(self.change, self.regressions)

    @property
    def warning(self) -> str:
        """How the change can harm a healthy system, as sentences. Print it with the change."""
        return describe_risks(self.steps)

    @property
    def rejection(self) -> str:
        """The change and the objection to it as a clause, with what gets worse; or empty."""
        if not self.objection:
            return ""
        text = f"“{self.change.text}”, {OBJECTIONS[self.objection]}"
        if self.objection == "harmful" and self.annual:
            text += f": {self.annual.balance}"
        has_cost = self.objection in ("harmful", "moved") and self.cost
        return f"{text}. Cost: {self.cost}" if has_cost else text

    @property
    def text(self) -> str:
        """The change, its result, what remains, its costs and its warning, as sentences."""
        has_gains = bool(self.annual and self.annual.gains)
        sentences = (
            f"{self.change.text}. Then {self.result}.",
            self.remains and f"It still happens when {self.remains}.",
            NO_RATE * self.is_unrated,
            "It also helps against other faults." * (self.is_unrated and has_gains),
            self.gain * (not has_gains),
            self.annual.text if self.annual else "",
            self.cost and f"Cost: {self.cost}.",
            self.change.note and f"Note: {self.change.note}.",
            self.warning,
        )
        return " ".join(filter(None, sentences))

    def to_json(self) -> dict[str, object]:
        """Convert to JSON data."""
        return {
            "change": self.change.text,
            "set": [*self.change.settings],
            "apply": [step.to_json() for step in self.steps],
            "result": self.result,
            "remains": self.remains,
            "costs": [*self.costs],
            "note": self.change.note,
            "has_rate": not self.is_unrated,
            "annual": self.annual.to_json() if self.annual else None,
        }


class Finding(NamedTuple):
    """A weakness of a design: one harm, its mechanism, and the faults that trigger it.

    Attributes:
        harm: split brain, lost writes or outage.
        when: the fault or chain, such as "When the master's host (a) dies".
        effect: what users see, as a clause.
        reason: the mechanism, with only those suspected options that are shown to matter.
        outcome: the trials of the costliest fault; ``others``: those of the other faults.
        per_year: the profile's rate for the fault in ``when``; None if it has none.
        assumed: the fault affects only hosts that sengu has assumed.
        remedy: None if no fix was tried, or none is worth making.
        rejected: the best change that helps against the fault, if none is worth making.
        placement: where the master is when the fault occurs.
        settings: the overrides that give the design that placement.
        excludes_blips: the profile also has shorter faults of this kind, which ``per_year`` omits.
        rare_faults: its faults that are rare; see `FaultRates.is_rare`.
        blamed: further options that are shown to cause the harm.
        inherent: why a sound design has this weakness; empty if the design is not sound.
    """

    harm: HarmKind
    when: str
    effect: str
    reason: Cause
    outcome: FaultOutcome
    others: tuple[FaultOutcome, ...] = ()
    per_year: float | None = None
    assumed: bool = False
    remedy: Remedy | None = None
    placement: Placement = INITIAL
    settings: tuple[str, ...] = ()
    excludes_blips: bool = False
    rare_faults: tuple[str, ...] = ()
    blamed: tuple[BlamedOption, ...] = ()
    rejected: Remedy | None = None
    inherent: str = ""

    @property
    def cause(self) -> str:
        """The mechanism in words. It is printed after a label, since it may begin in lower case."""
        named = self.reason.root.option
        labels = (option.label for option in self.blamed if option.key != named)
        return f"{self.reason.describe(*labels)}."

    @property
    def title(self) -> str:
        """The fault and its effect, as a sentence."""
        return f"{self.when}, {self.effect}."

    @property
    def advice(self) -> str:
        """The fix, or a statement that none was found; valid once fixes have been tried."""
        if self.remedy:
            return self.remedy.text
        if self.inherent:
            reason = f": {self.inherent}" * (self.inherent not in self.cause)
            return f"None is proposed. Sound designs share this limit{reason}."
        if self.rejected:
            return f"None is worth making. The best change, {self.rejected.rejection}."
        is_hang = self.harm == "outage" and self.outcome.fault.startswith("hang ")
        return NO_FIX + f" {HANG_ADVICE}" * (
            is_hang and self.is_lasting and "@" in self.outcome.fault
        )

    @property
    def is_client_partition(self) -> bool:
        """Whether a partition between sites separates only some users from a working master."""
        is_partial = self.harm == "outage" and bool(fault_row(self.outcome).share)
        is_partition = self.outcome.fault.startswith(("cut ", "partition "))
        return is_partial and is_partition and "client-partition" in self.reason.kinds

    @property
    def frequency(self) -> str:
        """The rate of the fault, in words; empty if the profile has none."""
        if not self.per_year:
            return ""
        return f"about {format_rate(self.per_year)}" + " for a minute or more" * self.excludes_blips

    @property
    def is_lasting(self) -> bool:
        """Whether the harm lasts until the fault is repaired, or an operator acts."""
        return _is_lasting(self.outcome, self.harm)

    @property
    def is_rare(self) -> bool:
        """Whether its costliest fault is rare."""
        return self.outcome.fault in self.rare_faults

    @property
    def is_generic(self) -> bool:
        """Whether a sound design has this weakness too, and its fault is rare or has no rate."""
        return (self.is_rare or not self.per_year) and bool(_explain_inherent(self))

    @property
    def loses_all_data(self) -> bool:
        """Whether the master restarts empty, and any replicas copy that."""
        return self.reason.kind == "empty-restart"

    @property
    def seed(self) -> int:
        """The seed of the trial in which the harm is greatest."""
        return self.outcome.seed_of(self.harm)

    @property
    def amount(self) -> float:
        """The harm in the worst trial: seconds, or writes."""
        return max(trial.amount_of(self.harm) for trial in self.outcome.trials)

    @property
    def stores(self) -> set[str]:
        """The data stores that take part in the harm; empty if none does."""
        return {store for trial in self.outcome.trials for store in trial.stores_of(self.harm)}


class PlacedTable(NamedTuple):
    """The fault outcomes for one master placement, and the design with that initial placement."""

    placement: Placement
    design: DesignSpec
    outcomes: Sequence[FaultOutcome]

    @property
    def share(self) -> float:
        """Heuristic: its weight in a ranking. In the long run, each server is master as often."""
        servers = [each for each in self.design.programs() if each.system.stores_data]
        return 1 / max(1, sum(server.group == self.placement.store for server in servers))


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
    if row.worst.ends:
        # A long outage matters more than a few seconds of two masters, or a few lost writes.
        harms.insert(int(row.worst.is_brief or not row.two_masters.is_brief), "outage")
    return harms


def weaknesses_of(outcome: FaultOutcome) -> list[HarmKind]:
    """Return the harms of a fault that exceed those of a normal failover or a planned stop."""
    row = fault_row(outcome)
    harms: list[HarmKind] = []
    is_lag = outcome.reason_of("lost writes").kind == "replication-lag"
    if row.two_masters >= LONG:
        harms.append("split brain")
    elif row.writes_lost > (MANY_WRITES if is_lag else FEW_WRITES):
        harms.append("lost writes")
    if not row.worst.is_brief or (row.worst >= LONG and not outcome.fault.startswith(STOP_ALL)):
        harms.append("outage")
    return harms


def _delays_of(outcome: FaultOutcome) -> list[HarmKind]:
    """Return the outage of a normal failover after a crash as a harm, if it is `NOTICEABLE`."""
    is_crash = outcome.fault.startswith(("down ", "kill "))
    return ["outage"] if is_crash and NOTICEABLE <= fault_row(outcome).worst < LONG else []


def build_finding(
    outcome: FaultOutcome, design: DesignSpec, harm: HarmKind | None = None
) -> Finding | None:
    """Return one fault or chain as a finding, by default of its worst harm; None if harmless."""
    harm = harm or next(iter(harms_of(outcome)), None)
    if harm is None:
        return None
    when, effect = f"When {describe_fault(outcome, design)}", describe_effect(outcome, harm)
    return Finding(harm, when, effect, outcome.reason_of(harm).keep_options(), outcome)


def rank_findings(
    design: DesignSpec,
    profile: ProfileSpec,
    outcomes: Iterable[FaultOutcome],
    moved: Sequence[PlacedTable] = (),
) -> list[Finding]:
    """Group the weaknesses by harm and mechanism, and rank the groups by their annual harm.

    Faults without a rate follow, the worst first, then generic ones, and assumed hosts. The worst
    finding and the first split brain are always among the first `SHOWN`, and a repeated root cause
    comes after all distinct ones. ``moved`` are the tables of other master placements; see
    `_group_placements`. If rare faults would lead, the costliest normal failover is ranked too.

    A design is *sound* if all its weaknesses are inherent. It has one finding for each reason.
    """
    rates = FaultRates(design, profile)
    initial = PlacedTable(INITIAL, design, [*outcomes])
    if not (groups := _group_placements([initial, *moved], rates)):
        return []
    delays = {group: (initial, members) for group, members in _group(initial, _delays_of).items()}

    def rank(group: _Group) -> tuple[object, ...]:
        table, members = groups.get(group) or delays[group]
        annual_s = _estimate_harm_s(group, table, members, rates)
        badness = max(member.severity for member in members)
        is_split = group.harm == "split brain"
        return not group.is_assumed, annual_s, not _is_planned(members), is_split, badness

    lead = max(groups, key=rank)
    if _merge(lead, *groups[lead], rates).is_rare:
        lead = max((lead, *delays), key=rank)
        groups[lead] = groups.get(lead) or delays[lead]
    findings = [
        _merge(group, *groups[group], rates)._replace(
            settings=groups[group][0].placement.settings(design)
        )
        for group in sorted(groups, key=rank, reverse=True)
    ]
    reasons = [_explain_inherent(finding) for finding in findings]
    if not all(reasons):
        findings.sort(key=lambda finding: (finding.assumed, finding.is_generic))
        return _order_for_display(findings)
    return [findings[reasons.index(why)]._replace(inherent=why) for why in dict.fromkeys(reasons)]


def _explain_inherent(finding: Finding) -> str:
    """Return why even a sound design of this kind has a weakness; "" if it is a flaw."""
    outcome, kinds = finding.outcome, finding.reason.kinds
    if finding.harm != "outage":
        is_bounded = finding.harm == "lost writes" and outcome.writes_lost < MANY_WRITES
        is_lag = is_bounded and "partitioned-master" in kinds
        return "replication is asynchronous" * is_lag
    if fault_row(outcome).worst < (
        LONG if finding.per_year and not finding.is_rare else TWO_DETECTIONS
    ):
        return "a failure must be detected before it is handled"
    if _is_planned([outcome, *finding.others]):
        if fault_row(outcome).worst.ends == PERSON and finding.reason:
            return finding.reason.keep_options().text
        return "nothing can accept writes while all servers are stopped"
    if finding.per_year and not finding.is_rare:
        return ""
    if finding.is_client_partition:
        return "only one side of a partition can accept writes"
    if outcome.unserved.hosts == (outcome.fault.partition("@")[2],):
        return "without a readiness check, an instance depends on the programs on its own host"
    return "the failover manager has no check for this fault" * (kinds == {"undetected"})


def _order_for_display(findings: Sequence[Finding]) -> list[Finding]:
    """Move the findings that must be shown to the front, and repeated root causes to the back.

    The costliest outage is shown if there is room, because it explains the downtime.

    The worst finding leads if it loses all data, or if a client partition would lead: every design
    with one master and clients at several sites has that weakness.
    """
    splits = [finding for finding in findings if finding.harm == "split brain"]
    worst = worst_finding(select_flaws(findings))
    required = {findings.index(finding) for finding in (worst, *splits[:1])}
    outage = next((finding for finding in findings if finding.harm == "outage"), worst)
    if outage.per_year and not (outage.is_rare or outage.assumed) and len({0, *required}) < SHOWN:
        required.add(findings.index(outage))
    by_need = sorted(range(len(findings)), key=lambda index: index not in required)
    firsts: dict[object, int] = {}
    for index in by_need:
        firsts.setdefault(_root_cause(findings[index]), index)
    others = by_need[len(required) :]
    others.sort(key=lambda index: (findings[index].assumed, index not in firsts.values()))
    order = [*required, *others]
    ordered = [findings[index] for index in (*sorted(order[:SHOWN]), *order[SHOWN:])]
    if worst.per_year and (worst.loses_all_data or ordered[0].is_client_partition):
        ordered.sort(key=lambda finding: finding is not worst)
    return ordered


def _root_cause(finding: Finding) -> object:
    """Return a key that is equal for findings with one root cause: the missing safeguard.

    Unless that is one named option, a master that restarts needs a different safeguard from one
    that was only unreachable.
    """
    cause = finding.outcome.reason_of(finding.harm)
    if cause.kind == "sole-instance":
        return cause.subject
    root = cause if finding.harm == "outage" else cause.root
    return root.mechanism, "restarted-master" in cause.kinds and not root.option


def omit_rare(findings: Sequence[Finding]) -> list[Finding]:
    """Return ranked findings without the rare ones, except for the first."""
    return [*findings[:1], *(finding for finding in findings[1:] if not finding.is_rare)]


def select_flaws(findings: Sequence[Finding]) -> list[Finding]:
    """Return ranked findings without the rare ones and, if a flaw remains, the inherent ones."""
    common = omit_rare(findings)
    has_flaw = not all(finding.assumed or _explain_inherent(finding) for finding in common)
    return [finding for finding in common if not (has_flaw and _explain_inherent(finding))]


def worst_finding(findings: Iterable[Finding]) -> Finding:
    """Return the most severe finding, whatever its rate: lost data, an outage, any split brain."""

    def severity(finding: Finding) -> tuple[bool, ...]:
        row = fault_row(finding.outcome)
        is_lossy = finding.harm != "outage" and row.writes_lost >= MANY_WRITES
        is_total = finding.harm == "outage" and not row.share
        return (
            not finding.assumed,
            finding.loses_all_data,
            not _is_planned([finding.outcome, *finding.others]),
            finding.is_lasting and is_lossy,
            finding.is_lasting and is_total,
            finding.is_lasting and finding.harm == "split brain",
            is_lossy,
            finding.is_lasting,
        )

    return max(findings, key=severity)


class _Group(NamedTuple):
    harm: HarmKind
    mechanism: tuple[str, ...]
    is_lasting: bool
    is_assumed: bool
    is_repeat: bool = False


def _group_placements(
    tables: Sequence[PlacedTable], rates: FaultRates
) -> dict[_Group, tuple[PlacedTable, list[FaultOutcome]]]:
    """Group the weaknesses of several master placements, each under the first that has it.

    A later placement repeats a mechanism, once, if it costs more there or begins to lose data.
    """
    groups: dict[_Group, tuple[PlacedTable, list[FaultOutcome]]] = {}

    def judge(group: _Group, table: PlacedTable, members: list[FaultOutcome]) -> tuple[float, bool]:
        is_lossy = any(member.writes_lost >= MANY_WRITES for member in members)
        return _estimate_harm_s(group, table, members, rates), is_lossy

    for table in tables:
        for group, members in _group(table, weaknesses_of).items():
            first = groups.setdefault(group, (table, members))
            if any(map(gt, judge(group, table, members), judge(group, *first))):
                groups.setdefault(group._replace(is_repeat=True), (table, members))
    return groups


def _estimate_harm_s(
    group: _Group, table: PlacedTable, members: Iterable[FaultOutcome], rates: FaultRates
) -> float:
    return table.share * sum(rates.annual_harm_s(member, group.harm) for member in members)


def _group(
    table: PlacedTable, select_harms: Callable[[FaultOutcome], list[HarmKind]]
) -> dict[_Group, list[FaultOutcome]]:
    """Group some harms of one table, except those of the loss of the only site."""
    design = table.design
    # Configuration files that name no host still describe their data store.
    stores = {program.host for program in design.programs() if program.system.stores_data}
    invented = design.assumed_hosts - stores
    groups: dict[_Group, list[FaultOutcome]] = {}
    for outcome in table.outcomes:
        if len(design.sites) == 1 and outcome.fault == f"down {design.sites[0]}":
            continue
        is_assumed = affected_hosts(outcome, design) <= invented
        for harm in select_harms(outcome):
            cause = outcome.reason_of(harm)
            if "client-partition" in cause.kinds and not fault_row(outcome).share:
                cause = cause.root  # the reason why no failover ends a total outage
            group = _Group(harm, cause.mechanism, _is_lasting(outcome, harm), is_assumed)
            groups.setdefault(group, []).append(outcome)
    return groups


def _is_planned(outcomes: Iterable[FaultOutcome]) -> bool:
    """Return whether some faults are all deliberate stops of a whole data store."""
    return all(outcome.fault.startswith(STOP_ALL) for outcome in outcomes)


def _is_lasting(outcome: FaultOutcome, harm: HarmKind) -> bool:
    row = fault_row(outcome)
    duration = row.worst if harm == "outage" else row.two_masters
    return harm != "lost writes" and not duration.is_brief


def _merge(
    group: _Group, table: PlacedTable, members: Sequence[FaultOutcome], rates: FaultRates
) -> Finding:
    """Return the finding of a group, named after its costliest fault that has a rate."""
    first, *others = sorted(
        members,
        key=lambda member: (
            not rates.frequency(member.fault).per_year,
            -rates.annual_harm_s(member, group.harm),
        ),
    )
    finding = build_finding(first, table.design, group.harm)
    assert finding is not None
    if table.placement != INITIAL:
        store = f" of {table.placement.store}" * first.several_stores
        moved = f"After a failover{store} to {table.placement.host}"
        finding = finding._replace(when=f"{moved}, w{finding.when[1:]}")
    frequency = rates.frequency(first.fault)
    return finding._replace(
        others=tuple(others),
        per_year=frequency.per_year or None,
        excludes_blips=frequency.excludes_blips,
        rare_faults=tuple(member.fault for member in members if rates.is_rare(member.fault)),
        assumed=group.is_assumed,
        placement=table.placement,
    )
