"""The verdict on a design: the losses that it survives, and its worst single fault."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, NamedTuple

from sengu.experiments.fmea.changes import FEW_WRITES
from sengu.experiments.fmea.failure_modes import STOP_ALL
from sengu.experiments.fmea.finding_builder import describe_harm
from sengu.experiments.fmea.placements import INITIAL
from sengu.experiments.fmea.survival import (
    FatalLosses,
    describe_failovers,
    describe_survival,
    find_fatal_losses,
    select_losses,
)
from sengu.experiments.fmea.verdict_table import VerdictTable, build_verdict_table
from sengu.experiments.fmea.violations import list_violations
from sengu.experiments.fmea.weaknesses import measure_severity
from sengu.experiments.spec.phrases import join_first, join_words
from sengu.models.base.files.findings import finding_sort_key

if TYPE_CHECKING:
    from sengu.experiments.fmea.findings import Finding
    from sengu.experiments.fmea.survey import FaultOutcome
    from sengu.models.assembly.configs.deployment import Deployment
    from sengu.models.assembly.design.design import DesignSpec


class DesignVerdict(NamedTuple):
    """The losses that a design survives, and its worst single fault.

    Attributes:
        text: the verdict, with the fatal faults and its qualifiers.
        table: the single faults that support it.
        fatal: the losses that it does not survive.
        is_sound: it has no flaw; see `design_verdict`.
        worst_flaw: its worst flaw, if a trial shows one.
        failover: the failover time as a sentence, for places without the table; it may be empty.
    """

    text: str
    table: VerdictTable
    fatal: FatalLosses
    is_sound: bool = False
    worst_flaw: Finding | None = None
    failover: str = ""

    @property
    def summary(self) -> str:
        """The verdict and the worst flaw, for places without room for the table."""
        return f"{self.text} {self.worst_flaw.title}" if self.worst_flaw else self.text


def design_verdict(
    design: DesignSpec,
    outcomes: Sequence[FaultOutcome],
    weaknesses: Sequence[Finding],
    rated: Sequence[Finding] = (),
    files: Deployment | None = None,
) -> DesignVerdict:
    """Judge a design by its table of single faults, and the weaknesses in it.

    A design *survives* a fault if service returns by itself, with one master, before the repair.
    It is *sound* if it survives the loss of any host or site, all its findings are inherent,
    neither it nor its ``files`` break a rule of `sengu check`, and sengu invented no part of it.
    The ``rated`` findings of the annual estimate matter only if the table shows no flaw.
    """
    has_pair = any(finding.is_pair and finding.known_cause for finding in rated)
    rated = [finding for finding in rated if not finding.is_pair]
    rows = select_losses(outcomes)
    fatal = find_fatal_losses(design, rows, weaknesses)
    is_fragile = any(row.is_lasting for lost, row in rows.items() if (lost,) != design.sites)
    flaws = [finding for finding in weaknesses if finding.is_flaw]
    if not (flaws or is_fragile):
        flaws = [finding for finding in rated if finding.is_flaw and finding.reason]
    cases = _list_worst_cases(design, flaws) if flaws else weaknesses[:1]
    table = build_verdict_table(design, outcomes, weaknesses, cases)
    caveat = ""
    if flaws and _is_inconclusive(design) and any(flaw.loses_all_data for flaw in flaws):
        caveat = "It can lose all data."
    elif not flaws:
        caveat = _describe_violation(design, files) or _describe_doubt(design)
        caveat = caveat or _describe_annual_flaw(rated)
    is_sound = not (flaws or caveat or is_fragile)
    survives = describe_survival(design, fatal, flaws)
    if is_sound:
        text = f"The design is sound: it {survives}"
        if has_pair:
            text += " But much of its harm comes from two faults at once."
    else:
        text = f"{_qualify_survival(design, survives, fatal)} {caveat}".rstrip()
    failover = "" if _is_inconclusive(design) else describe_failovers(design, outcomes)
    return DesignVerdict(text, table, fatal, is_sound, cases[0] if flaws else None, failover)


def _describe_annual_flaw(rated: Sequence[Finding]) -> str:
    """Name the costliest severe harm of the annual estimate; empty if there is none."""
    shares = [finding.annual for finding in rated if finding.annual and finding.is_flaw]
    if not shares:
        return ""
    worst = max(shares, key=lambda share: share.weighted_s)
    return f"But it can have {worst.group.noun} ({worst.group.source.cause})."


def _is_inconclusive(design: DesignSpec) -> bool:
    """Return whether a guess decides what happens when a host is lost."""
    return bool(design.provenance and design.provenance.decisive)


def _qualify_survival(design: DesignSpec, survives: str, fatal: FatalLosses) -> str:
    """State what a design survives, or else the guess on which that depends."""
    if design.provenance is None or not _describe_doubt(design):
        return f"The design {survives}"
    if not (guesses := design.provenance.decisive):
        return f"With the parts that sengu guessed, the design {survives}"
    text = f"The result of losing a host is inconclusive: sengu guessed {join_words(guesses)}."
    if lost := [target for target in fatal.always if (target,) != design.sites]:
        text += f" Even so, the design does not survive the loss of {join_first(lost)}."
    return text


def _describe_doubt(design: DesignSpec) -> str:
    """Say why a design that was drafted from files may not be the one that they describe."""
    if (provenance := design.provenance) is None:
        return ""
    if provenance.decisive:
        return "Check this before you rely on the results."
    if provenance.uncertain:
        return f"This is inconclusive, since sengu guessed {join_words(provenance.uncertain)}."
    if hosts := sorted(design.assumed_hosts):
        return f"These hosts are in none of the files: {join_first(hosts)}."
    return ""


def _describe_violation(design: DesignSpec, files: Deployment | None) -> str:
    """Describe the most serious rule that a design breaks, which may take two faults to show."""
    if (first := min(list_violations(design, files), key=finding_sort_key, default=None)) is None:
        return ""
    return (
        f"But it breaks the rule “{first.rule.title}” ({first.breach.values}). "
        f"{first.rule.happens} Fix (not simulated): {first.breach.advice}."
    )


def _find_worst_fault(design: DesignSpec, flaws: Sequence[Finding]) -> Finding:
    """Return the worst flaw, or a fault of the same kind that loses far more writes.

    A fault that needs no earlier failover is preferred if it loses about as many.
    """
    worst = max(flaws, key=measure_severity)
    if worst.harm in ("outage", "lost redundancy") or worst.loses_all_data:
        return worst
    rivals = (
        outcome
        for finding in flaws
        if (finding.harm, finding.is_lasting) == (worst.harm, worst.is_lasting)
        and finding.placement == INITIAL
        and not finding.assumed
        for outcome in finding.outcomes
        if outcome.mode.fault.kind != STOP_ALL
    )
    rival = max(rivals, key=lambda outcome: outcome.writes_lost, default=worst.outcome)
    lost = worst.outcome.writes_lost
    is_far_worse = rival.writes_lost > 2 * lost + FEW_WRITES
    is_simpler = worst.placement != INITIAL and rival.writes_lost > max(0.9 * lost, FEW_WRITES)
    if rival is worst.outcome or not (is_far_worse or is_simpler):
        return worst
    return describe_harm(rival, worst.harm, design)


def _list_worst_cases(design: DesignSpec, flaws: Sequence[Finding]) -> list[Finding]:
    """Return the worst flaw and, however rare they are, a loss of all data and a split brain."""
    worst = _find_worst_fault(design, flaws)
    cases = [worst]
    if not worst.loses_all_data:
        cases += [finding for finding in flaws if finding.loses_all_data][:1]
    if worst.harm != "split brain":
        cases += [finding for finding in flaws if finding.harm == "split brain"][:1]
    return cases
