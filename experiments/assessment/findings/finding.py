"""A finding: one harm of a design, its cause, and its share of the annual figures.

``finding_builder.py`` makes a finding from the trials of a fault, and ``finding_wording.py`` puts
it into words. ``analysis.py`` chooses and ranks the findings.
"""

from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.assessment.findings import finding_wording
from sengu.experiments.assessment.incidents.annual_share import AnnualShare, sum_amounts
from sengu.experiments.assessment.incidents.harm_groups import HarmGroup
from sengu.experiments.outcomes.consequences import LONG_S
from sengu.experiments.outcomes.fault import Fault
from sengu.experiments.outcomes.fault_outcome import FaultOutcome
from sengu.experiments.outcomes.placements import INITIAL, Placement
from sengu.experiments.outcomes.trial_summary import summarise
from sengu.experiments.simulation.trials.causes import HarmKind
from sengu.models.base.stores.cause import Cause

if TYPE_CHECKING:
    from sengu.experiments.assessment.incidents.incident_causes import IncidentCause

SHOWN: Final = 3
"""Heuristic: the findings that are printed by default, and whose causes are verified."""

BRIEF_OUTAGE: Final = "the outage is brief"
"""The `Finding.inherent` of an outage that is too short for a flaw, but may well be avoidable."""

_RARELY_WRITTEN: Final = 0.1
"""Heuristic: the share of a split brain below which writes to both masters are rare."""


class BlamedOption(NamedTuple):
    """An option that causes a harm: its key, a label such as ``quorum: 3``, and its stores."""

    key: str
    label: str
    stores: tuple[str, ...] = ()


class RootCause(NamedTuple):
    """A key that is equal for findings that lack the same safeguard.

    Attributes:
        mechanism: the application that lacks an instance, or else the mechanism of the cause.
        is_restart: a master restarts, and no single option is at fault. It then needs a different
            safeguard from a master that was only unreachable.
    """

    harm: HarmKind
    mechanism: object
    is_restart: bool
    is_assumed: bool
    is_pair: bool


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
        placement: where the master is when the fault occurs.
        settings: the overrides that give the design that placement.
        rare_faults: its faults that are rare; see `FaultRates.is_rare`.
        blamed: further options that are shown to cause the harm.
        inherent: why a sound design may have this weakness; empty if it is a flaw.
        part_of: the profile's fault that includes it, if its own share is not known.
        repeats: the parts of the annual figures of further faults with the same cause.
        fatal_loss: a loss of a host or site that the design does not survive, for this cause.
        incident: the cause in an incident of the annual estimate, if no trial shows the harm.
        untimed_when: ``when`` without the duration of the fault; empty if it states none.
        occurs_as_designed: the fault has this harm without its ``placement`` too.
    """

    harm: HarmKind
    when: str
    effect: str
    reason: Cause
    outcome: FaultOutcome
    others: tuple[FaultOutcome, ...] = ()
    annual: AnnualShare | None = None
    assumed: bool = False
    placement: Placement = INITIAL
    settings: tuple[str, ...] = ()
    rare_faults: tuple[str, ...] = ()
    blamed: tuple[BlamedOption, ...] = ()
    inherent: str = ""
    part_of: str = ""
    repeats: tuple[AnnualShare, ...] = ()
    fatal_loss: Finding | None = None
    incident: IncidentCause | None = None
    untimed_when: str = ""
    occurs_as_designed: bool = False

    # Its trials

    @property
    def fault(self) -> Fault:
        """The fault in ``when``; the first, if there are several."""
        return self.outcome.mode.fault

    @property
    def outcomes(self) -> tuple[FaultOutcome, ...]:
        """The trials of all its faults."""
        return self.outcome, *self.others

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
        return {*trial.stores_of(self.harm) for trial in self.outcome.trials}

    def has_example_of(self, other: Finding) -> bool:
        """Return whether two findings describe the same harm in the same trials."""
        if self.outcome.mode != other.outcome.mode or self.placement != other.placement:
            return False
        return self.harm == other.harm and bool(self.reason)

    # Its part of the annual figures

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
        return sum_amounts(self.groups)

    @property
    def greatest_amount(self) -> float:
        """The harm in its example or its worst annual incident: seconds, or writes."""
        groups = [group for group in self.groups if group.harm == self.harm]
        amounts = [group.measure(row) for group in groups for row in group.rows]
        if self.reason:
            amounts.append(self.amount)
        return max(amounts, default=0.0)

    @property
    def weighted_s(self) -> float:
        """The annual harm of all its faults, as seconds of downtime."""
        return sum(share.weighted_s for share in self.shares)

    @property
    def per_year(self) -> float | None:
        """The annual frequency of the harm; None if the annual figures do not contain it."""
        return self.annual.per_year if self.annual else None

    @property
    def excludes_blips(self) -> bool:
        """Whether `per_year` omits incidents in which the harm is brief or small."""
        return self.annual is not None and self.annual.group.is_severe

    @property
    def sources(self) -> tuple[str, ...]:
        """The faults of the profile that its heading names."""
        if self.annual:
            return self.annual.group.causes
        return (self.part_of,) if self.part_of else ()

    @property
    def other_faults(self) -> dict[str, list[AnnualShare]]:
        """The `repeats` by the name of their fault in the profile, the costliest first."""
        by_fault: dict[str, list[AnnualShare]] = {}
        for share in sorted(self.repeats, key=lambda share: -share.weighted_s):
            name = share.group.source.cause
            label = f"other cases of {name}" if name in self.sources else name
            by_fault.setdefault(label, []).append(share)
        return by_fault

    # Its cause

    @property
    def known_cause(self) -> Cause:
        """The mechanism, from its trials or else from an incident; empty if not identified."""
        return self.incident.cause.keep_options() if self.incident else self.reason

    @property
    def root_cause(self) -> tuple[object, ...]:
        """A key that is equal for findings that lack the same safeguard; see `RootCause`."""
        return tuple(self._find_root(self._unverified_cause))

    @property
    def root_causes(self) -> set[tuple[object, ...]]:
        """The `root_cause`, and the same key for the cause of each data store that it names."""
        roots = {self.root_cause}
        for factor in self._unverified_cause.factors:
            if factor.store:
                roots.add(self._find_root(factor.cause))
        return roots

    @property
    def _unverified_cause(self) -> Cause:
        """The cause with all the options that the model suspects."""
        return self.incident.cause if self.incident else self.outcome.reason_of(self.harm)

    def _find_root(self, cause: Cause) -> RootCause:
        cuts_off_all_users = "client-partition" in cause.kinds and not self._spares_some_users
        root = cause if self.harm == "outage" and not cuts_off_all_users else cause.root

        return RootCause(
            harm=self.harm,
            mechanism=cause.subject or root.mechanism,
            is_restart="restarted-master" in cause.kinds and not root.option,
            is_assumed=self.assumed,
            is_pair=self.is_pair,
        )

    # Its classification

    @property
    def is_flaw(self) -> bool:
        """Whether a sound design would not have it. Without a cause, only a severe harm counts."""
        if self.inherent:
            return False
        return bool(self.reason) or self.excludes_blips

    @property
    def is_shared_limit(self) -> bool:
        """Whether its traced cause is one that sound designs share."""
        return self.inherent not in ("", BRIEF_OUTAGE)

    @property
    def is_pair(self) -> bool:
        """Whether it is the harm of two overlapping faults of the profile."""
        return bool(self.annual and self.annual.group.pairs)

    @property
    def is_client_partition(self) -> bool:
        """Whether a partition between sites separates only some users from a working master."""
        if self.harm != "outage" or not self._spares_some_users:
            return False
        return self.fault.is_partition and "client-partition" in self.reason.kinds

    @property
    def _spares_some_users(self) -> bool:
        return not summarise(self.outcome).can_affect_all_users

    @property
    def is_lasting(self) -> bool:
        """Whether the harm lasts until the fault is repaired, or an operator acts."""
        duration = summarise(self.outcome).duration_of(self.harm)
        return self.harm in ("outage", "split brain") and not duration.is_brief

    @property
    def is_brief(self) -> bool:
        """Whether its outages or split brains last under a minute, in the year and the example."""
        if self.harm not in ("outage", "split brain") or self.fatal_loss:
            return False
        return 0 < self.greatest_amount < LONG_S

    @property
    def is_idle_split(self) -> bool:
        """Whether it is a split brain in whose annual incidents clients rarely write to both."""
        if self.annual is None or self.annual.group.harm != "split brain":
            return False

        splits = [group for group in self.groups if group.harm == "split brain"]
        written_s = sum(group.amount * group.written_share for group in splits)
        return written_s < _RARELY_WRITTEN * sum(group.amount for group in splits)

    @property
    def is_rare(self) -> bool:
        """Whether its harm, or else its fault, occurs less than once in 100 years."""
        return self.outcome.fault in self.rare_faults

    @property
    def loses_all_data(self) -> bool:
        """Whether its harm is the total loss of a data store."""
        return self.harm == "lost writes" and bool(self.reason and self.outcome.erased)

    # Its words

    @property
    def title(self) -> str:
        """The fault and its effect, as a sentence."""
        return f"{self.when}, {self.effect}."

    @property
    def heading(self) -> str:
        """The finding's annual estimate, as a sentence; without a rate, its `title`."""
        return finding_wording.describe_heading(self)

    @property
    def origin(self) -> str:
        """Its place in the profile, if its share of the annual figures is not known."""
        return f"part of {self.part_of}" if self.part_of else "no rate"

    @property
    def cause(self) -> str:
        """The mechanism in words. It is printed after a label, since it may begin in lower case."""
        return finding_wording.describe_cause(self)

    @property
    def details(self) -> list[tuple[str, str]]:
        """The example, the causes and the further faults, as pairs of a label and a text."""
        return finding_wording.list_details(self)

    @property
    def explanations(self) -> list[tuple[str, str]]:
        """The causes among the `details`."""
        return finding_wording.list_explanations(self)
