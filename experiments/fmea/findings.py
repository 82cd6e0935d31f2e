"""A finding: one harm of a design, its cause, its share of the annual figures, and its fix.

``analysis.py`` chooses and ranks the findings, and the package ``fixes`` adds their fixes.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from math import isfinite
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.annual.estimate import HARM_OF
from sengu.experiments.api.annual_table import HEADLINE, formatter_for
from sengu.experiments.fmea.changes import FEW_WRITES
from sengu.experiments.fmea.clauses import (
    affects_only,
    describe_any,
    describe_effect,
    describe_fault,
)
from sengu.experiments.fmea.evaluator import QUICK
from sengu.experiments.fmea.failure_modes import STOP_ALL
from sengu.experiments.fmea.harm_groups import ANNUAL_HARMS, HarmGroup
from sengu.experiments.fmea.placements import INITIAL, UNTIL_MOVED, Placement
from sengu.experiments.fmea.wording import LONG, fault_row
from sengu.experiments.results.formatting import format_rate, format_seconds
from sengu.experiments.spec.phrases import capitalise_first, join_words, lowercase_first
from sengu.experiments.study.analysis.materiality import MANY_WRITES, WEIGHTS_S
from sengu.sim.clock import to_seconds

if TYPE_CHECKING:
    from sengu.experiments.fmea.fault import Fault
    from sengu.experiments.fmea.incident_causes import IncidentCause
    from sengu.experiments.fmea.remedy import Remedy
    from sengu.experiments.fmea.survey import FaultOutcome
    from sengu.experiments.simulation.trials.causes import HarmKind
    from sengu.experiments.study.analysis.difference_sources import DifferenceSource
    from sengu.models.assembly.design.design import DesignSpec
    from sengu.models.base.stores.cause import Cause

SHOWN: Final = QUICK.findings
"""The number of findings that are printed by default, and for which changes are tried."""

NOT_IDENTIFIED: Final = "not identified"

NO_FIX: Final = "A short search found none; sengu improve tries more changes."

NOT_SEARCHED: Final = "No search for a fix was run."

HANG_ADVICE: Final = (
    "Add a watchdog that restarts the process if it stops answering (not simulated)."
)


class BlamedOption(NamedTuple):
    """An option that causes a harm: its key, a label such as ``quorum: 3``, and its stores."""

    key: str
    label: str
    stores: tuple[str, ...] = ()


class AnnualShare(NamedTuple):
    """A finding's part of the annual figures.

    Attributes:
        group: the incidents of its example, which have one fault, target, harm and severity.
        totals: the annual figures of the whole design, in seconds or writes.
        others: the same incidents on other targets, and the writes that its split brains lose.
        event: the fault and all its targets, as a clause.
        second_event: the same for the second of two overlapping faults.
    """

    group: HarmGroup
    totals: Mapping[HarmKind, float]
    others: tuple[HarmGroup, ...] = ()
    event: str = ""
    second_event: str = ""

    @property
    def groups(self) -> tuple[HarmGroup, ...]:
        """All its incidents."""
        return self.group, *self.others

    @property
    def targets(self) -> list[str]:
        """The hosts, processes, sites or links that its fault affects, one at a time."""
        return sorted({target for group in self.groups for target in group.targets})

    @property
    def faults(self) -> str:
        """Its one or two faults as a clause, each with its name in the profile."""
        first = f"{self.event} ({self.group.causes[0]})"
        if not self.second_event:
            return first
        second = f"{self.second_event} ({self.group.causes[1]})"
        if second == first:
            second = "a second such fault occurs"
        return f"{first}, and meanwhile {second}"

    @property
    def amounts(self) -> dict[HarmKind, float]:
        """Its harms in a year, in seconds or writes."""
        return _sum_amounts(self.groups)

    @property
    def per_year(self) -> float:
        """The annual frequency of its incidents."""
        return sum(group.per_year for group in self.groups if group.harm == self.group.harm)

    @property
    def faults_per_year(self) -> float:
        """The annual frequency of its fault, whether or not it does this harm."""
        return sum(group.rate for group in self.groups if group.harm == self.group.harm)

    @property
    def frequency(self) -> str:
        """`per_year` in words, with what is counted unless every fault does this harm."""
        text = format_rate(self.per_year)
        rate = self.faults_per_year
        if isfinite(rate) and format_rate(rate) == text:
            return f"about {text}"
        return f"in {self.group.noun} about {text}"

    @property
    def weighted_s(self) -> float:
        """Its harm in a year, as seconds of downtime."""
        return sum(WEIGHTS_S[ANNUAL_HARMS[group.harm]] * group.amount for group in self.groups)

    def amount_from(self, source: DifferenceSource) -> float:
        """Return its part of the annual harm that explains a difference between two designs."""
        return sum(
            group.amount
            for group in self.groups
            if ANNUAL_HARMS[group.harm] == HARM_OF[source.metric] and source.includes(group.source)
        )

    def share_of(self, harm: HarmKind) -> float:
        """Return its share of an annual figure."""
        return min(1.0, self.amounts.get(harm, 0.0) / (self.totals[harm] or 1.0))

    @property
    def share(self) -> str:
        """Its share of the figure for each of its harms: ``62 % of the downtime``."""
        return describe_shares([self])

    @property
    def text(self) -> str:
        """The share and the amount of its main harm."""
        harm = self.group.harm
        amount = formatter_for(ANNUAL_HARMS[harm])(self.amounts[harm])
        return f"{_describe_share(harm, self.share_of(harm))}, {amount} a year"


def _sum_amounts(groups: Sequence[HarmGroup]) -> dict[HarmKind, float]:
    amounts: dict[HarmKind, float] = {}
    for group in groups:
        amounts[group.harm] = amounts.get(group.harm, 0.0) + group.amount
    return amounts


def describe_shares(shares: Sequence[AnnualShare]) -> str:
    """Return the combined share of each harm: ``62 % of the downtime``."""
    combined: dict[HarmKind, float] = {}
    for share in shares:
        for harm in share.amounts:
            combined[harm] = min(1.0, combined.get(harm, 0.0) + share.share_of(harm))
    return join_words([_describe_share(harm, share) for harm, share in combined.items()])


def _describe_share(harm: HarmKind, share: float) -> str:
    percent = round(100 * share) or "under 1"
    return f"{percent} % of the {HEADLINE[ANNUAL_HARMS[harm]]}"


class Finding(NamedTuple):
    """A weakness of a design: one harm, its mechanism, and the faults that trigger it.

    Attributes:
        harm: split brain, lost writes, outage or lost redundancy.
        when: the fault or chain, such as "When the master's host (a) dies".
        effect: what users see, as a clause.
        reason: the mechanism, with only those suspected options that are shown to matter. It is
            empty unless the trials of ``outcome`` show the harm.
        outcome: the trials of the fault in ``when``; ``others``: those of the table's other faults.
        annual: the part of the annual figures that its main fault has; None if they lack it.
        assumed: the fault affects only hosts that sengu has assumed.
        remedy: None if no fix was tried, or none is worth making.
        rejected: the best change that helps against the fault, if none is worth making.
        placement: where the master is when the fault occurs.
        settings: the overrides that give the design that placement.
        rare_faults: its faults that are rare; see `FaultRates.is_rare`.
        blamed: further options that are shown to cause the harm.
        inherent: why a sound design has this weakness; empty if it is a flaw.
        is_searched: changes were tried against it.
        part_of: the profile's fault that includes it, if its own share is not known.
        repeats: the parts of the annual figures of further faults with the same cause.
        fatal_loss: a loss of a host or site that the design does not survive, for this cause.
        incident: the cause in an incident of the annual estimate, if no trial shows the harm.
    """

    harm: HarmKind
    when: str
    effect: str
    reason: Cause
    outcome: FaultOutcome
    others: tuple[FaultOutcome, ...] = ()
    annual: AnnualShare | None = None
    assumed: bool = False
    remedy: Remedy | None = None
    placement: Placement = INITIAL
    settings: tuple[str, ...] = ()
    rare_faults: tuple[str, ...] = ()
    blamed: tuple[BlamedOption, ...] = ()
    rejected: Remedy | None = None
    inherent: str = ""
    is_searched: bool = False
    part_of: str = ""
    repeats: tuple[AnnualShare, ...] = ()
    fatal_loss: Finding | None = None
    incident: IncidentCause | None = None

    @property
    def known_cause(self) -> Cause:
        """The mechanism, from its trials or else from an incident; empty if not identified."""
        return self.incident.cause.keep_options() if self.incident else self.reason

    @property
    def shares(self) -> tuple[AnnualShare, ...]:
        """The part of the annual figures of each of its faults, the main one first."""
        return (self.annual, *self.repeats) if self.annual else ()

    @property
    def groups(self) -> tuple[HarmGroup, ...]:
        """The annual incidents of all its faults; each group has one source and one harm."""
        return tuple(group for share in self.shares for group in share.groups)

    @property
    def amounts(self) -> dict[HarmKind, float]:
        """The annual harms of all its faults, in seconds or writes; empty without a rate."""
        return _sum_amounts(self.groups)

    @property
    def weighted_s(self) -> float:
        """The annual harm of all its faults, as seconds of downtime."""
        return sum(share.weighted_s for share in self.shares)

    @property
    def other_faults(self) -> dict[str, list[AnnualShare]]:
        """The `repeats` by the name of their fault in the profile, the costliest first."""
        by_fault: dict[str, list[AnnualShare]] = {}
        for share in sorted(self.repeats, key=lambda share: -share.weighted_s):
            name = share.group.source.cause
            label = f"other cases of {name}" if name in self.sources else name
            by_fault.setdefault(label, []).append(share)
        return by_fault

    @property
    def cause(self) -> str:
        """The mechanism in words. It is printed after a label, since it may begin in lower case."""
        return f"{self.known_cause.describe(self._list_settings()) or NOT_IDENTIFIED}."

    def _list_settings(self) -> dict[str, tuple[str, ...]]:
        """Return the blamed options that the cause does not name itself, each with its stores."""
        causes = [self.reason, *(factor.cause for factor in self.reason.factors)]
        named = {cause.root.option for cause in causes}
        settings: dict[str, tuple[str, ...]] = {}
        for option in self.blamed:
            if option.key not in named:
                settings[option.label] = settings.get(option.label, ()) + option.stores
        return settings

    def _list_causes(self) -> Iterator[tuple[str, str]]:
        """Yield a label and a sentence for each blocked data store, and each further blocker."""
        factors = self.known_cause.describe_factors(self._list_settings())
        for number, (stores, text) in enumerate(factors):
            if stores and self.outcome.several_stores:
                yield f"Cause for {stores}", f"{text}."
            else:
                yield "Also" if number else "Cause", f"{text}."
        if not factors:
            harmed = [*self.outcome.trial_of(self.harm).stores_of(self.harm)]
            if self.incident:
                harmed = [*self.incident.stores]
            is_specific = self.known_cause and self.harm != "lost redundancy" and len(harmed) == 1
            is_named = is_specific and self.outcome.several_stores
            yield f"Cause for {harmed[0]}" if is_named else "Cause", self.cause

    @property
    def title(self) -> str:
        """The fault and its effect, as a sentence."""
        return f"{self.when}, {self.effect}."

    @property
    def heading(self) -> str:
        """What the annual estimate says about it, as a sentence; without a rate, its `title`."""
        if self.annual is None:
            return f"{self.title.removesuffix('.')} ({self.origin})."
        annual = self.annual
        return f"{capitalise_first(annual.faults)}: {annual.share}, {annual.frequency}."

    @property
    def details(self) -> list[tuple[str, str]]:
        """The example, the causes and the further faults, as pairs of a label and a text."""
        details = self.explanations
        if self.annual and self.reason:
            details.insert(0, self._describe_example(self.annual))

        others = [f"{name} ({describe_shares(each)})" for name, each in self.other_faults.items()]
        if others:
            details.append(("Same cause", f"{join_words(others)}."))

        if self.fatal_loss and not self.has_example_of(self.fatal_loss):
            details.append(("Not survived", lowercase_first(self.fatal_loss.title)))
        return details

    @property
    def origin(self) -> str:
        """Its place in the profile, if its share of the annual figures is not known."""
        return f"part of {self.part_of}" if self.part_of else "no rate"

    @property
    def explanations(self) -> list[tuple[str, str]]:
        """The causes among the `details`."""
        *details, (label, cause) = self._list_causes()
        if self.inherent:
            reason = "" if self.annual or self.inherent in self.cause else f": {self.inherent}"
            cause += f" Sound designs share this limit{reason}."
        if self.assumed:
            cause += " It affects only assumed hosts."
        return [*details, (label, cause)]

    def _describe_example(self, annual: AnnualShare) -> tuple[str, str]:
        """Return a label and the trial's effect, with its fault unless the heading states that."""
        mode = self.outcome.mode
        label = "Example"
        if self.is_pair:
            delay_s = to_seconds(mode.script[-1].at_ns - mode.script[0].at_ns)
            label += f", {format_seconds(delay_s)} apart"
            return label, f"{lowercase_first(self.when)}, {self.effect}."
        if mode.lasts_ns:
            label += f", lasting {format_seconds(to_seconds(mode.lasts_ns))}"
        if annual.event == describe_any(mode.faults[:1]) and not self.placement.moves:
            return label, f"{self.effect}."
        when = lowercase_first(self.when.removesuffix(_describe_duration(self.outcome)))
        return label, f"{when}, {self.effect}."

    @property
    def advice(self) -> str:
        """The fix, or why there is none."""
        if self.remedy:
            return self.remedy.text
        if self.inherent:
            reason = "" if self.inherent in self.cause else f": {self.inherent}"
            return f"None is proposed. Sound designs share this limit{reason}."
        if self.rejected:
            return f"None is worth making. The best change, {self.rejected.rejection}."
        if not self.reason:
            return "None was tried, since sengu has no example to try it on."
        if not self.is_searched:
            return NOT_SEARCHED
        is_hang = (self.harm, self.fault.kind, self.fault.sort) == ("outage", "hang", "process")
        return f"{NO_FIX} {HANG_ADVICE}" if is_hang and self.is_lasting else NO_FIX

    @property
    def fault(self) -> Fault:
        """The fault in ``when``; the first, if there are several."""
        return self.outcome.mode.fault

    @property
    def outcomes(self) -> tuple[FaultOutcome, ...]:
        """The trials of all its faults."""
        return self.outcome, *self.others

    @property
    def root_cause(self) -> tuple[object, ...]:
        """A key that is equal for findings that lack the same safeguard.

        Unless that is one named option, a master that restarts needs a different safeguard from one
        that was only unreachable.
        """
        return self._identify(self._unverified_cause)

    @property
    def root_causes(self) -> set[tuple[object, ...]]:
        """The `root_cause`, and the same key for the cause of each data store that it names."""
        factors = self._unverified_cause.factors
        return {self.root_cause, *(self._identify(cause) for store, cause in factors if store)}

    @property
    def _unverified_cause(self) -> Cause:
        """The cause with all the options that the model suspects."""
        return self.incident.cause if self.incident else self.outcome.reason_of(self.harm)

    def _identify(self, cause: Cause) -> tuple[object, ...]:
        is_total = "client-partition" in cause.kinds and not fault_row(self.outcome).share
        root = cause if self.harm == "outage" and not is_total else cause.root
        is_restart = "restarted-master" in cause.kinds and not root.option
        return self.harm, cause.subject or root.mechanism, is_restart, self.assumed, self.is_pair

    @property
    def is_pair(self) -> bool:
        """Whether it is the harm of two overlapping faults of the profile."""
        return bool(self.annual and self.annual.group.pairs)

    @property
    def sources(self) -> tuple[str, ...]:
        """The faults of the profile that its heading names."""
        return self.annual.group.causes if self.annual else (*filter(None, [self.part_of]),)

    def has_example_of(self, other: Finding) -> bool:
        """Return whether two findings describe the same harm in the same trials."""
        is_same_trial = (
            self.outcome.mode == other.outcome.mode and self.placement == other.placement
        )
        return is_same_trial and self.harm == other.harm and bool(self.reason)

    @property
    def is_flaw(self) -> bool:
        """Whether a sound design would not have it. Without a cause, only a severe harm counts."""
        return not self.inherent and (bool(self.reason) or self.excludes_blips)

    @property
    def is_client_partition(self) -> bool:
        """Whether a partition between sites separates only some users from a working master."""
        is_partial = self.harm == "outage" and bool(fault_row(self.outcome).share)
        return is_partial and self.fault.is_partition and "client-partition" in self.reason.kinds

    @property
    def per_year(self) -> float | None:
        """The annual frequency of the harm; None if the annual figures do not contain it."""
        return self.annual.per_year if self.annual else None

    @property
    def frequency(self) -> str:
        """`per_year` in words, or empty."""
        return f"about {format_rate(self.per_year)}" if self.per_year else ""

    @property
    def excludes_blips(self) -> bool:
        """Whether `per_year` omits incidents in which the harm is brief or small."""
        return bool(self.annual and self.annual.group.is_severe)

    @property
    def is_lasting(self) -> bool:
        """Whether the harm lasts until the fault is repaired, or an operator acts."""
        duration = fault_row(self.outcome).duration_of(self.harm)
        return self.harm in ("outage", "split brain") and not duration.is_brief

    @property
    def is_rare(self) -> bool:
        """Whether its harm, or else its fault, occurs less than once in 100 years."""
        return self.outcome.fault in self.rare_faults

    @property
    def is_generic(self) -> bool:
        """Whether a sound design has this weakness too, and it is rare or has no rate."""
        return bool(self.inherent) and (self.is_rare or not self.per_year)

    @property
    def loses_all_data(self) -> bool:
        """Whether its harm is the total loss of a data store."""
        return self.harm == "lost writes" and bool(self.reason and self.outcome.erased)

    @property
    def seed(self) -> int:
        """The seed of the trial in which the harm is greatest."""
        return self.outcome.seed_of(self.harm)

    @property
    def amount(self) -> float:
        """The harm in the worst trial: seconds, or writes."""
        return self.outcome.amount_of(self.harm)

    @property
    def stores(self) -> set[str]:
        """The data stores that take part in the harm; empty if none does."""
        if self.incident:
            return set(self.incident.stores)
        return {store for trial in self.outcome.trials for store in trial.stores_of(self.harm)}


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
    is_split = row.two_masters >= LONG
    is_lossy = row.writes_lost > (MANY_WRITES if is_lag else FEW_WRITES)
    if is_split:
        harms.append("split brain")
    if outcome.erased or (is_lossy and not (is_split and _loses_in_split_stores(outcome))):
        harms.append("lost writes")
    if not row.worst.is_brief or (row.worst >= LONG and outcome.mode.fault.kind != STOP_ALL):
        harms.append("outage")
    if row.unprotected and outcome.reason_of("lost redundancy"):
        harms.append("lost redundancy")
    return harms


def _loses_in_split_stores(outcome: FaultOutcome) -> bool:
    """Return whether most of the worst loss is in data stores with a split brain."""
    trial = outcome.trial_of("lost writes")
    return 2 * trial.split_writes_lost >= trial.writes_lost


def is_lost_by_split_brain(outcome: FaultOutcome) -> bool:
    """Return whether the worst split brain loses writes, and has the cause of the worst loss."""
    split = outcome.reason_of("split brain")
    causes = [split, *(factor.cause for factor in split.factors)]
    main = outcome.reason_of("lost writes")._replace(factors=())
    return main in causes and outcome.trial_of("split brain").split_writes_lost > 0


def build_finding(
    outcome: FaultOutcome, design: DesignSpec, harm: HarmKind | None = None
) -> Finding | None:
    """Return one fault or chain as a finding, by default of its worst harm; None if harmless."""
    harm = harm or next(iter(harms_of(outcome)), None)
    return harm and describe_harm(outcome, harm, design)


def _describe_duration(outcome: FaultOutcome) -> str:
    lasts_ns = outcome.mode.lasts_ns
    return f" for {format_seconds(to_seconds(lasts_ns))}" if lasts_ns else ""


def describe_harm(
    outcome: FaultOutcome,
    harm: HarmKind,
    design: DesignSpec,
    placement: Placement = INITIAL,
    *,
    with_duration: bool = False,
) -> Finding:
    """Return one harm of a fault as a finding; ``design`` has the masters as its file states."""
    when = f"When {describe_fault(outcome, design, placement)}"
    if with_duration:
        when += _describe_duration(outcome)
    if moves := placement.moves:
        stores = [f"of {store} to {host}" for store, host in moves.items()]
        where = join_words(stores) if outcome.several_stores else f"to {placement.host}"
        if placement.is_temporary:
            where += f" and {UNTIL_MOVED}"
        when = f"After a failover {where}, {lowercase_first(when)}"
    # Configuration files that name no host still describe their data store.
    servers = {program.host for program in design.programs() if program.system.stores_data}
    return Finding(
        harm,
        when,
        describe_effect(outcome, harm),
        outcome.reason_of(harm).keep_options(),
        outcome,
        assumed=affects_only(outcome, design.assumed_hosts - servers, design),
        placement=placement,
        settings=placement.settings(design),
    )
