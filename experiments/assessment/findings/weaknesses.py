"""Weaknesses: the findings that the table of single faults shows, whatever their rates."""

from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence
from typing import Final, NamedTuple

from sengu.experiments.assessment.differences.changes import worsened_harm
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.variants import BASELINE, Scenario
from sengu.experiments.assessment.findings.finding import BRIEF_OUTAGE, Finding
from sengu.experiments.assessment.findings.finding_builder import describe_harm
from sengu.experiments.assessment.findings.harm_rules import weaknesses_of
from sengu.experiments.outcomes.clauses import hosts_of_masters
from sengu.experiments.outcomes.durations import LONG, PERSON, SOME_TIME, OutageDuration
from sengu.experiments.outcomes.failure_modes import STOP_ALL, FailureMode
from sengu.experiments.outcomes.fault import lose_host
from sengu.experiments.outcomes.fault_outcome import FaultOutcome
from sengu.experiments.outcomes.placements import (
    INITIAL,
    Placement,
    host_signature,
    reached_placements,
)
from sengu.experiments.outcomes.rates import FaultRates
from sengu.experiments.outcomes.trial_summary import summarise
from sengu.experiments.results.margins import MANY_WRITES
from sengu.experiments.spec.profile import ProfileSpec
from sengu.models.assembly.design.design import DesignSpec

MAX_PLACEMENTS: Final = 4
"""Heuristic: the master placements that are examined besides the initial one."""

TWO_DETECTIONS: Final = OutageDuration(SOME_TIME, 2 * LONG.seconds)
"""A shorter wait after a rare or unrated fault is no flaw, since two timeouts may add up."""


Tables = Mapping[Placement, Sequence["FaultOutcome"]]
"""The outcomes of single faults in each placement of the masters."""


def screen_placements(evaluator: FixEvaluator) -> dict[Placement, dict[FailureMode, FaultOutcome]]:
    """Return one trial of the losses and partitions in each placement that failovers lead to.

    A host that is interchangeable with one already examined is skipped. Its death is still tried,
    since the second failover may lead to a host of another kind.
    """
    design = evaluator.design.spec
    seen = {
        (program.group, host_signature(design, program.copies))
        for program in design.programs()
        if program.copies
    }

    deaths = [
        evaluator.variants.faults(BASELINE)[lose_host(host)] for host in hosts_of_masters(design)
    ]
    queue = reached_placements(evaluator.trials.replay(BASELINE, deaths).values())

    # Breadth first: the loop also visits the placements that it adds to the queue.
    tables: dict[Placement, dict[FailureMode, FaultOutcome]] = {}
    for placement in queue:
        signatures = _list_replica_signatures(design, placement.store)
        if len(tables) == MAX_PLACEMENTS or signatures <= seen:
            continue

        scenario = Scenario((), placement)
        signature = (placement.store, host_signature(design, placement.host))
        modes = [
            mode
            for mode in evaluator.variants.faults(scenario).values()
            if mode.fault.depends_on_placement
        ]
        if signature in seen:
            modes = [mode for mode in modes if mode.fault == lose_host(placement.host)]

        screened = evaluator.trials.replay(scenario, modes, evaluator.seeds[:1])
        queue += [new for new in reached_placements(screened.values()) if new not in queue]
        if screened and signature not in seen:
            seen.add(signature)
            tables[placement] = screened
    return tables


def _list_replica_signatures(design: DesignSpec, store: str) -> set[tuple[str, tuple[object, ...]]]:
    """Return the kinds of hosts to which a store's master may move."""
    return {
        (store, host_signature(design, program.host))
        for program in design.programs()
        if program.group == store and program.copies
    }


def survey_placements(evaluator: FixEvaluator) -> Tables:
    """Return the weaknesses of each other master placement that failovers lead to.

    If an operator moves a Sentinel after the failover, the time until then is a temporary
    placement.
    """
    design = evaluator.design.spec
    tables = {}
    for placement, screened in screen_placements(evaluator).items():
        scenario = Scenario((), placement)

        # Use all seeds for the fatal faults that are worse than in the initial placement.
        fatal = _list_fatal(screened)
        initial = evaluator.trials.replay(BASELINE, fatal)
        worse = [mode for mode in fatal if worsened_harm(initial.get(mode), screened[mode])]
        if worse:
            tables[placement] = list(evaluator.trials.replay(scenario, worse).values())

        temporary = placement._replace(is_temporary=True)
        if temporary.settings(design) != placement.settings(design):
            survived = [mode for mode in screened if mode not in fatal]
            tables[temporary] = _survey_temporary(evaluator, temporary, survived)
    return tables


def _survey_temporary(
    evaluator: FixEvaluator, placement: Placement, survived: Iterable[FailureMode]
) -> list[FaultOutcome]:
    """Return the losses of the new master that are fatal only before the operator's steps."""
    design = evaluator.design.spec
    losses = [
        mode
        for mode in survived
        if mode.fault.is_loss and placement.host in mode.fault.list_hosts(design)
    ]

    scenario = Scenario((), placement)
    screened = evaluator.trials.replay(scenario, losses, evaluator.seeds[:1])
    return list(evaluator.trials.replay(scenario, _list_fatal(screened)).values())


def _list_fatal(outcomes: Mapping[FailureMode, FaultOutcome]) -> list[FailureMode]:
    """Return the faults whose harm lasts until the repair, or until an operator acts."""
    return [mode for mode, outcome in outcomes.items() if summarise(outcome).is_lasting]


def list_weaknesses(
    design: DesignSpec,
    profile: ProfileSpec,
    outcomes: Iterable[FaultOutcome],
    moved: Tables | None = None,
) -> list[Finding]:
    """Return a finding for each root cause in each master placement, the most severe first.

    Each is named after its most frequent fault. If only some faults of a cause are flaws, the
    others get a separate finding. ``moved`` are the tables of other placements.
    """
    rates = FaultRates(design, profile)
    tables = {INITIAL: outcomes, **(moved or {})}

    weaknesses: list[Finding] = []
    for placement, table in tables.items():
        for findings in _group_by_root_cause(table, design, placement):
            weaknesses += _merge_findings(findings, design, rates)
    return sorted(weaknesses, key=measure_severity, reverse=True)


def _group_by_root_cause(
    table: Iterable[FaultOutcome], design: DesignSpec, placement: Placement
) -> Iterable[list[Finding]]:
    """Group the weaknesses of a table by root cause, except the loss of the only site."""
    groups = defaultdict[object, list[Finding]](list)
    for outcome in table:
        if len(design.sites) == 1 and outcome.mode.fault.sort == "site":
            continue
        for harm in weaknesses_of(outcome):
            finding = describe_harm(outcome, harm, design, placement)
            groups[finding.root_cause].append(finding)
    return groups.values()


def _merge_findings(
    findings: Sequence[Finding], design: DesignSpec, rates: FaultRates
) -> list[Finding]:
    """Merge the findings of one root cause: the flaws into one, the inherent ones into another."""
    by_frequency = sorted(findings, key=lambda finding: -rates.per_year(finding.fault))
    is_frequent = rates.is_frequent(by_frequency[0].fault)

    by_is_inherent = defaultdict[bool, list[Finding]](list)
    for finding in by_frequency:
        inherent = explain_inherent(finding, design, is_frequent=is_frequent)
        by_is_inherent[bool(inherent)].append(finding._replace(inherent=inherent))

    merged = []
    for alike in by_is_inherent.values():
        most_frequent, *rest = alike
        others = tuple(finding.outcome for finding in rest)
        rare_faults = tuple(finding.fault.name for finding in alike if rates.is_rare(finding.fault))
        merged.append(most_frequent._replace(others=others, rare_faults=rare_faults))
    return merged


def explain_inherent(finding: Finding, design: DesignSpec, *, is_frequent: bool) -> str:
    """Return why even a sound design of this kind has a weakness; "" if it is a flaw."""
    outcome = finding.outcome

    if finding.harm == "lost redundancy":
        blames_option = bool(outcome.reason_of(finding.harm).option)
        is_manual = (design.mysql or design.operator) and not blames_option
        return "an operator must rejoin a replaced master" if is_manual else ""

    if finding.harm == "split brain":
        is_minor = summarise(outcome).worst_split_brain < LONG and outcome.writes_lost < MANY_WRITES
        return "an old master must be reached before it is demoted" if is_minor else ""

    if finding.harm == "lost writes":
        if outcome.writes_lost > MANY_WRITES:
            return ""
        is_weakness = finding.loses_all_data or "lost writes" in weaknesses_of(outcome)
        is_minor = "partitioned-master" in finding.reason.kinds or not is_weakness
        return "replication is asynchronous" if is_minor else ""

    return _explain_inherent_outage(finding, design, is_frequent=is_frequent)


def _explain_inherent_outage(finding: Finding, design: DesignSpec, *, is_frequent: bool) -> str:
    """Return why an outage is no flaw; "" if it is one."""
    tolerated = LONG if is_frequent else TWO_DETECTIONS
    is_brief = summarise(finding.outcome).worst_outage < tolerated
    causes = [finding.reason, *(factor.cause for factor in finding.reason.factors)]

    if is_brief and all("failover" in cause.kinds for cause in causes):
        return "a failure must be detected before it is handled"
    if is_brief and any("stale-arp" in cause.kinds for cause in causes):
        return ""  # Nothing is broken any more, and one announcement would end the outage.

    limit = _explain_limit(finding, design, is_frequent=is_frequent)
    if is_brief and not limit:
        return BRIEF_OUTAGE
    return limit


def _explain_limit(finding: Finding, design: DesignSpec, *, is_frequent: bool) -> str:
    """Return the limit of all sound designs that explains an outage of any length, if any."""
    fault = finding.fault
    longest = summarise(finding.outcome).worst_outage

    if fault.kind == STOP_ALL:
        if longest.ends == PERSON and finding.reason:
            return finding.reason.keep_options().text
        return "nothing can accept writes while all servers are stopped"

    if len(design.sites) == 1 and len(fault.list_hosts(design)) > 1 and fault.sort != "store":
        return "hosts at one site can fail together"

    if finding.reason.kinds == {"undetected"}:
        if fault.kind == "disk-stall":
            # No manager watches the master's disk. But one replica's disk must not stop all writes.
            is_excused = fault.host in hosts_of_masters(design, finding.placement)
        else:
            is_excused = not is_frequent
        if is_excused:
            return "the failover manager has no check for this fault"

    # The remaining limits excuse only a fault that is not frequent.
    if is_frequent:
        return ""
    if finding.is_client_partition:
        return "only one side of a partition can accept writes"
    if fault.sort == "process" and finding.outcome.unserved.hosts == (fault.host,):
        return "without a readiness check, an instance depends on the programs on its own host"
    return ""


class Severity(NamedTuple):
    """A sort key of findings: each field outranks those after it, and True is more severe."""

    affects_known_hosts: bool
    loses_all_data: bool
    affects_users: bool
    is_unplanned: bool
    is_lasting_and_lossy: bool
    is_lasting_total_outage: bool
    is_lasting_split_brain: bool
    is_lossy: bool
    is_lasting: bool


def measure_severity(finding: Finding) -> Severity:
    """Return a sort key that ignores the rate: lost data, then an outage, then any split brain."""
    row = summarise(finding.outcome)
    is_lasting = finding.is_lasting
    is_lossy = (
        finding.harm in ("split brain", "lost writes") and row.most_writes_lost >= MANY_WRITES
    )
    is_total_outage = finding.harm == "outage" and row.can_affect_all_users

    return Severity(
        affects_known_hosts=not finding.assumed,
        loses_all_data=finding.loses_all_data,
        affects_users=finding.harm != "lost redundancy",
        is_unplanned=finding.fault.kind != STOP_ALL,
        is_lasting_and_lossy=is_lasting and is_lossy,
        is_lasting_total_outage=is_lasting and is_total_outage,
        is_lasting_split_brain=is_lasting and finding.harm == "split brain",
        is_lossy=is_lossy,
        is_lasting=is_lasting,
    )
