"""The verdict on a design: the losses that it survives, and its worst single fault."""

from collections.abc import Sequence
from typing import Final, NamedTuple

from sengu.experiments.assessment.differences.changes import FEW_WRITES
from sengu.experiments.assessment.differences.violations import list_violations
from sengu.experiments.assessment.findings.attended_findings import attend_findings
from sengu.experiments.assessment.findings.finding import Finding
from sengu.experiments.assessment.findings.finding_builder import describe_harm
from sengu.experiments.assessment.findings.weaknesses import Tables, measure_severity
from sengu.experiments.assessment.verdict.survival import (
    FatalLosses,
    Survival,
    judge_losses,
    judge_other_faults,
)
from sengu.experiments.assessment.verdict.survival_wording import describe_survival
from sengu.experiments.config_files.base.findings import Violation, finding_sort_key
from sengu.experiments.config_files.blocking_errors import (
    BlockingError,
    find_design_errors,
    format_condition,
)
from sengu.experiments.outcomes.failure_modes import STOP_ALL
from sengu.experiments.outcomes.fault_outcome import FaultOutcome
from sengu.experiments.outcomes.placements import INITIAL
from sengu.experiments.outcomes.rates import FaultRates
from sengu.experiments.phrases import join_first, join_words, lowercase_first
from sengu.models.assembly.design.design import DesignSpec
lazy from sengu.experiments.assessment.differences.evaluator import FixEvaluator
lazy from sengu.experiments.config_files.assembly.deployment import Deployment

_HARMFUL_PAIRS: Final = "But overlapping faults cause much of its risk."


class DesignVerdict(NamedTuple):
    """The losses that a design survives, and its worst single fault.

    Attributes:
        simulated: the verdict of the trials, with the fatal faults and its qualifiers.
        survival: the fatal faults and all trials, as records.
        is_sound: it has no flaw; see `design_verdict`.
        worst_flaw: its worst flaw, if a trial shows one.
        errors: the unsimulated errors that can prevent a failover; all else assumes their fixes.
        objection: why it is not sound although no trial shows a flaw, as sentences; or empty.
    """

    simulated: str
    survival: Survival
    is_sound: bool = False
    worst_flaw: Finding | None = None
    errors: tuple[BlockingError, ...] = ()
    objection: str = ""

    @property
    def fatal(self) -> FatalLosses:
        """The hosts and sites whose loss the design does not survive."""
        return self.survival.fatal_targets

    @property
    def text(self) -> str:
        """The whole verdict: any errors that outrank the trials, and then their result."""
        if not self.errors:
            return self.simulated
        errors = " ".join(error.sentence for error in self.errors)
        return f"{errors} {format_condition(self.errors)}: {self.simulated}"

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
    *,
    evidence: Tables | None = None,
    rates: FaultRates | None = None,
) -> DesignVerdict:
    """Judge a design by its table of single faults, and the weaknesses in it.

    A design *survives* a fault if service returns by itself, with one master, in every trial, and
    never slowly.
    It is *sound* if it survives the loss of any host or site, all its findings are inherent,
    neither it nor its ``files`` break a rule of `sengu check`, and sengu invented no part of it.
    The ``rated`` findings of the annual estimate matter only if the table shows no flaw.
    ``evidence`` has more trials than the table, and ``rates`` rank the fatal faults.
    """
    errors = find_design_errors(design, files)
    if design.provenance and errors:
        design = design.model_copy(update={"provenance": design.provenance.drop_assumed_fixes()})

    single_rated = [finding for finding in rated if not finding.is_pair]

    tables = evidence or _collect_tables(outcomes, weaknesses)
    survival = judge_losses(design, tables)

    flaws = [finding for finding in weaknesses if finding.is_flaw]
    if not flaws and not survival.is_fragile:
        flaws = [finding for finding in single_rated if finding.is_flaw and finding.reason]
    survival = judge_other_faults(survival, tables, flaws, rates)

    # A design without a flaw may still have something else that keeps it from being sound.
    objection = "" if flaws else _describe_objection(design, files, single_rated, errors)
    is_sound = not (flaws or survival.unsurvived or objection or errors)

    if is_sound and any(finding.is_pair and finding.known_cause for finding in rated):
        objection = _HARMFUL_PAIRS

    predicate = _describe_faults(survival, flaws)
    if is_sound:
        sentences = [f"The design is sound: it {predicate}"]
    else:
        sentences = [_qualify_survival(design, predicate, survival.fatal_targets)]

    if objection:
        sentences.append(objection)
    elif _is_inconclusive(design) and any(flaw.loses_all_data for flaw in flaws):
        sentences.append("It can lose all data.")

    return DesignVerdict(
        simulated=" ".join(sentences),
        errors=errors,
        is_sound=is_sound,
        worst_flaw=_find_worst_fault(design, flaws) if flaws else None,
        survival=survival,
        objection=objection,
    )


def attend_verdict(verdict: DesignVerdict, evaluator: FixEvaluator) -> DesignVerdict:
    """Return a verdict whose worst flaw says whether an operator ends its outage."""
    if verdict.worst_flaw is None:
        return verdict
    (flaw,) = attend_findings([verdict.worst_flaw], evaluator)
    return verdict._replace(worst_flaw=flaw)


def _collect_tables(outcomes: Sequence[FaultOutcome], weaknesses: Sequence[Finding]) -> Tables:
    """Return the table, and the faults that are worse in each other placement of the masters."""
    tables = {INITIAL: list(outcomes)}
    for weakness in weaknesses:
        if weakness.placement != INITIAL:
            tables.setdefault(weakness.placement, []).extend(weakness.outcomes)
    return tables


def _describe_faults(survival: Survival, flaws: Sequence[Finding]) -> str:
    """State the fatal faults, or else the worst flaw. The first sentence lacks its subject."""
    sentences = [describe_survival(survival)]
    if flaws and not survival.fatal_faults:
        worst = max(flaws, key=measure_severity)
        sentences.append(f"But it has a flaw {lowercase_first(worst.when)}.")
    if not survival.has_sites:
        sentences.append("All hosts are at one site.")
    return " ".join(sentences)


def _is_only_site(target: str, design: DesignSpec) -> bool:
    return design.sites == (target,)


def _is_inconclusive(design: DesignSpec) -> bool:
    """Return whether a guess decides what happens when a host is lost."""
    return bool(design.provenance and design.provenance.decisive)


def is_partly_invented(design: DesignSpec) -> bool:
    """Return whether a design that was drafted from files has uncertain guesses or extra hosts."""
    if design.provenance is None:
        return False
    return bool(design.provenance.uncertain or design.assumed_hosts)


def _qualify_survival(design: DesignSpec, survival: str, fatal: FatalLosses) -> str:
    """State what a design survives, or else the guess on which that depends."""
    if design.provenance is None or not is_partly_invented(design):
        return f"The design {survival}"

    guesses = design.provenance.decisive
    if not guesses:
        return f"With the parts that sengu guessed, the design {survival}"

    text = f"The result of losing a host is inconclusive: sengu guessed {join_words(guesses)}."
    lost = [target for target in fatal.always if not _is_only_site(target, design)]
    if lost:
        text += f" Even so, the design does not survive the loss of {join_first(lost)}."
    return text


def _describe_objection(
    design: DesignSpec,
    files: Deployment | None,
    rated: Sequence[Finding],
    errors: Sequence[BlockingError],
) -> str:
    """Say why a design is not sound although no trial shows a flaw; empty if nothing says so."""
    reported = {error.rule for error in errors}
    violations = [
        violation
        for violation in list_violations(design, files)
        if violation.rule.name not in reported
    ]
    if violations:
        return _describe_violation(min(violations, key=finding_sort_key))

    if is_partly_invented(design):
        return _describe_doubt(design)

    shares = [finding.annual for finding in rated if finding.annual and finding.is_flaw]
    if shares:
        costliest = max(shares, key=lambda share: share.weighted_s).group
        return f"But it can have {costliest.noun} ({costliest.source.cause})."
    return ""


def _describe_violation(violation: Violation) -> str:
    """Describe a rule that a design breaks, which may take two faults to show."""
    rule = violation.rule
    breach = violation.breach
    evidence = f"“{rule.title}” ({breach.values})"
    fix = f"Fix (not simulated): {breach.advice}."
    return f"But it breaks the rule {evidence}. {rule.happens} {fix}"


def _describe_doubt(design: DesignSpec) -> str:
    """Say why a partly invented design may not be the one that its files describe."""
    provenance = design.provenance
    assert provenance is not None
    if provenance.decisive:
        return "Check this before you rely on the results."
    if provenance.uncertain:
        return f"This is inconclusive, since sengu guessed {join_words(provenance.uncertain)}."
    return f"These hosts are in none of the files: {join_first(sorted(design.assumed_hosts))}."


def _find_worst_fault(design: DesignSpec, flaws: Sequence[Finding]) -> Finding:
    """Return the worst flaw, or a fault of the same kind that loses far more writes.

    A fault that needs no earlier failover is preferred if it loses about as many.
    """
    worst = max(flaws, key=measure_severity)
    if worst.harm in ("outage", "lost redundancy") or worst.loses_all_data:
        return worst

    rivals: list[FaultOutcome] = []
    for flaw in flaws:
        is_alike = flaw.harm == worst.harm and flaw.is_lasting == worst.is_lasting
        if is_alike and flaw.placement == INITIAL and not flaw.assumed:
            rivals += [outcome for outcome in flaw.outcomes if outcome.mode.fault.kind != STOP_ALL]

    rival = max(rivals, key=lambda outcome: outcome.writes_lost, default=worst.outcome)
    if rival is worst.outcome:
        return worst

    lost = worst.outcome.writes_lost
    loses_far_more = rival.writes_lost > 2 * lost + FEW_WRITES
    loses_about_as_many = rival.writes_lost > max(0.9 * lost, FEW_WRITES)
    is_simpler = worst.placement != INITIAL
    if loses_far_more or (is_simpler and loses_about_as_many):
        return describe_harm(rival, worst.harm, design)
    return worst
