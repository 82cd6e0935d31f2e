"""Remedies for findings: each change is simulated before it is recommended."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from itertools import islice
from operator import itemgetter
from statistics import fmean
from typing import TYPE_CHECKING, Final

from sengu.experiments.api.designs import Design
from sengu.experiments.fmea.clauses import describe_fault, describe_outage, effect_of
from sengu.experiments.fmea.failure_modes import REPAIRED_NS, possible_faults
from sengu.experiments.fmea.findings import Finding, Remedy, harms_of
from sengu.experiments.fmea.survey import FaultOutcome, survey_with
from sengu.experiments.fmea.wording import PERSON, SOME_TIME, fault_row
from sengu.experiments.spec.phrases import join_words
from sengu.models.assembly.systems import SYSTEMS
from sengu.models.base.files.errors import SpecError

if TYPE_CHECKING:
    from sengu.experiments.simulation.trials.causes import HarmKind
    from sengu.experiments.study.workers import MapInOrder
    from sengu.models.assembly.design.design import DesignSpec
    from sengu.models.base.system import ProposedChange

MOST_TRIED: Final = 16
"""Chosen: the changes that are tried against the fault of one finding."""

MOST_CHECKED: Final = 2
"""Chosen: of those that help, so many are tried against all faults, for side effects."""

TRIALS: Final = 2
"""Chosen: the trials of a finding's fault with each change."""

ENOUGH: Final = 0.5
"""Chosen: a change helps if at most this share of the harm is left."""

_MEANT_FOR: Final[dict[HarmKind, tuple[str, ...]]] = {
    "outage": ("down_s",),
    "split brain": ("split_brain_s", "writes_lost"),
    "lost writes": ("writes_lost",),
}


def proposed_changes(design: DesignSpec) -> list[ProposedChange]:
    """Return the changes that the systems of a design propose, each once."""
    used = {one.system for one in design.programs()}
    found = {
        one.settings: one
        for system in SYSTEMS
        if system in used
        for changes in system.changes
        for one in changes(design, system)
    }
    return [*found.values()]


def strikes(targets: str, struck: Sequence[str]) -> bool:
    """Whether a fault strikes one of these: itself, a process on it, or a path from it."""
    return any(
        target == one or target.endswith((f"@{one}", f"-{one}")) or target.startswith(f"{one}-")
        for target in targets.split(", ")
        for one in struck
    )


def with_remedies(
    findings: Sequence[Finding],
    design: Design,
    outcomes: Sequence[FaultOutcome],
    map_over: MapInOrder,
) -> list[Finding]:
    """Return findings with their remedies; ``outcomes``: the design's table of single faults."""
    search = RemedySearch(design, outcomes, map_over)
    return [finding._replace(remedy=search.find(finding)) for finding in findings]


class RemedySearch:
    """Tries the changes that a design's systems propose, and remembers their side effects."""

    def __init__(
        self, design: Design, outcomes: Sequence[FaultOutcome], map_over: MapInOrder
    ) -> None:
        self._design, self._map_over = design, map_over
        self._before = {outcome.fault: outcome for outcome in outcomes}
        self._tables: dict[ProposedChange, list[FaultOutcome]] = {}

    def find(self, finding: Finding) -> Remedy | None:
        """Return a change that helps: if possible one without a new harm, that leaves nothing."""
        remedies = []
        for change, changed, after in islice(self._helpful(finding), MOST_CHECKED):
            if change not in self._tables:
                self._tables[change] = self._survey(changed, after.first_seed)
            lasting = [outcome for outcome in self._tables[change] if fault_row(outcome).is_lasting]
            new_harm = self._new_harm(lasting, changed)
            side_effect = new_harm or _remaining_harm(finding, lasting, changed)
            remedy = Remedy(change, _result(finding, after), side_effect)
            if not side_effect:
                return remedy
            remedies.append((bool(new_harm), remedy))
        return min(remedies, key=itemgetter(0))[1] if remedies else None

    def _helpful(
        self, finding: Finding
    ) -> Iterator[tuple[ProposedChange, DesignSpec, FaultOutcome]]:
        """Yield each change that reduces the harm, the changed design, and the fault's outcome."""
        before = finding.outcome
        seeds = range(before.worst_seed, before.worst_seed + TRIALS)
        for change in islice(self._candidates(finding), MOST_TRIED):
            try:
                changed = Design.of(self._design, change.settings).spec
            except SpecError:
                continue  # the change does not fit this design
            faults = possible_faults(changed, REPAIRED_NS)
            same = [fault for fault in faults if fault.orders == before.orders]
            for after in survey_with(self._map_over, changed, same, seeds):
                if _helps(before, after, finding.harm):
                    yield change, changed, after

    def _candidates(self, finding: Finding) -> list[ProposedChange]:
        """The changes that may help: those meant for the harm first, and then the smallest."""
        target, meant = finding.outcome.fault.partition(" ")[2], _MEANT_FOR[finding.harm]
        changes = [
            change
            for change in proposed_changes(self._design.spec)
            if change.against != "hosts" and (not change.struck or strikes(target, change.struck))
        ]
        return sorted(
            changes, key=lambda change: (change.against not in meant, len(change.settings))
        )

    def _survey(self, changed: DesignSpec, seed: int) -> list[FaultOutcome]:
        """Try once each fault of the changed design that the unchanged one has, too."""
        faults = possible_faults(changed, REPAIRED_NS)
        known = [fault for fault in faults if fault.name in self._before]
        return survey_with(self._map_over, changed, known, range(seed, seed + 1))

    def _new_harm(self, lasting: Sequence[FaultOutcome], changed: DesignSpec) -> str:
        """The worst lasting harm that a fault has with a change, and did not have without it."""
        for after in lasting:
            if not fault_row(self._before[after.fault]).is_lasting:
                effect = effect_of(after, harms_of(after)[0])
                return f"when {describe_fault(after, changed)}, {effect}"
        return ""


def _remaining_harm(finding: Finding, lasting: Sequence[FaultOutcome], changed: DesignSpec) -> str:
    """Another fault of a finding that still does its harm after a change."""
    others = {outcome.fault for outcome in finding.others}
    for after in lasting:
        if after.fault in others and harms_of(after)[0] == finding.harm:
            return f"it still happens when {describe_fault(after, changed)}"
    return ""


def _helps(before: FaultOutcome, after: FaultOutcome, harm: HarmKind) -> bool:
    """Whether a harm has become much smaller, or needs no operator any more."""
    old, new = fault_row(before), fault_row(after)
    if new.two_masters.ends > max(SOME_TIME, old.two_masters.ends):
        return False
    if harm == "outage" and new.worst.ends < old.worst.ends == PERSON:
        return True
    if harm == "split brain" and {*new.two_masters_of} < {*old.two_masters_of}:
        return True  # each data store needs a change of its own
    return _mean(after, harm) <= ENOUGH * _mean(before, harm)


def _mean(outcome: FaultOutcome, harm: HarmKind) -> float:
    return fmean(
        trial.amount_of(harm) * (trial.unserved.share if harm == "outage" else 1.0)
        for trial in outcome.trials
    )


def _result(finding: Finding, after: FaultOutcome) -> str:
    """What the fault of a finding does after a change, as a clause."""
    outage = describe_outage(fault_row(after), masterless=after.masterless)
    if finding.harm == "outage":
        return outage
    if after.two_masters_of and finding.harm == "split brain":
        mended = [
            name for name in finding.outcome.two_masters_of if name not in after.two_masters_of
        ]
        if mended:
            return f"{join_words(mended)} has one master; the other stores need their own fix"
    if finding.harm in harms_of(after):
        return effect_of(after, finding.harm)
    gone = "there is one master only" if finding.harm == "split brain" else "no write is lost"
    return f"{gone}, {'and' if fault_row(after).worst.is_brief else 'but'} {outage}"
