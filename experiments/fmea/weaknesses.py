"""Weaknesses: the findings that the table of single faults shows, whatever their rates."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence
from itertools import islice
from typing import TYPE_CHECKING, Final

from sengu.experiments.fmea.changes import worsened_harm
from sengu.experiments.fmea.clauses import hosts_of_masters
from sengu.experiments.fmea.evaluator import BASELINE, FixEvaluator, Scenario
from sengu.experiments.fmea.failure_modes import STOP_ALL
from sengu.experiments.fmea.fault import lose_host
from sengu.experiments.fmea.finding_builder import describe_harm
from sengu.experiments.fmea.findings import Finding
from sengu.experiments.fmea.harm_rules import weaknesses_of
from sengu.experiments.fmea.placements import INITIAL, Placement, host_signature, reached_placements
from sengu.experiments.fmea.rates import FaultRates
from sengu.experiments.fmea.wording import LONG, PERSON, SOME_TIME, OutageDuration, fault_row
from sengu.experiments.study.analysis.materiality import MANY_WRITES

if TYPE_CHECKING:
    from sengu.experiments.fmea.failure_modes import FailureMode
    from sengu.experiments.fmea.survey import FaultOutcome
    from sengu.experiments.spec.profile import ProfileSpec
    from sengu.models.assembly.design.design import DesignSpec

MAX_PLACEMENTS: Final = 4
"""Heuristic: the master placements that are examined besides the initial one."""

TWO_DETECTIONS: Final = OutageDuration(SOME_TIME, 2 * LONG.seconds)
"""A shorter wait after a rare or unrated fault is no flaw, since two timeouts may add up."""


Tables = Mapping[Placement, Sequence["FaultOutcome"]]
"""The outcomes of single faults in each placement of the masters."""


def survey_placements(evaluator: FixEvaluator) -> Tables:
    """Return the weaknesses of each other master placement that failovers lead to.

    A host that is interchangeable with one already examined is skipped. If an operator moves a
    Sentinel after the failover, the time until then is a temporary placement.
    """
    design, screen = evaluator.design.spec, evaluator.seeds[:1]
    deaths = [evaluator.faults(BASELINE)[lose_host(host)] for host in hosts_of_masters(design)]
    seen = {
        (program.group, host_signature(design, program.copies))
        for program in design.programs()
        if program.copies
    }
    queue, tables = reached_placements(evaluator.replay(BASELINE, deaths).values()), {}
    for placement in islice(queue, MAX_PLACEMENTS):
        scenario = Scenario((), placement)
        key = placement.store, host_signature(design, placement.host)
        if key in seen or evaluator.build(scenario) is None:
            continue
        seen.add(key)
        modes = evaluator.faults(scenario).values()
        placed = (mode for mode in modes if mode.fault.depends_on_placement)
        screened = evaluator.replay(scenario, placed, screen)
        queue += [new for new in reached_placements(screened.values()) if new not in queue]
        weak = [mode for mode, outcome in screened.items() if fault_row(outcome).is_lasting]
        initial = evaluator.replay(BASELINE, weak)
        if worse := [mode for mode in weak if worsened_harm(initial.get(mode), screened[mode])]:
            tables[placement] = [*evaluator.replay(scenario, worse).values()]

        temporary = placement._replace(is_temporary=True)
        if temporary.settings(design) != placement.settings(design):
            survived = [mode for mode in screened if mode not in weak]
            tables[temporary] = _survey_temporary(evaluator, temporary, survived)
    return tables


def _survey_temporary(
    evaluator: FixEvaluator, placement: Placement, survived: Iterable[FailureMode]
) -> list[FaultOutcome]:
    """Return the losses of the new master that are fatal only before the operator's steps."""
    design = evaluator.design.spec
    scenario = Scenario((), placement)
    losses = [
        mode
        for mode in survived
        if mode.fault.is_loss and placement.host in mode.fault.list_hosts(design)
    ]
    screened = evaluator.replay(scenario, losses, evaluator.seeds[:1])
    fatal = [mode for mode, outcome in screened.items() if fault_row(outcome).is_lasting]
    return [*evaluator.replay(scenario, fatal).values()]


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
    rates, weaknesses = FaultRates(design, profile), list[Finding]()
    for placement, table in {INITIAL: outcomes, **(moved or {})}.items():
        for members in _group(table, design, placement):
            members.sort(key=lambda each: -rates.per_year(each.fault))
            is_frequent = rates.is_frequent(members[0].fault)
            by_flaw = defaultdict[bool, list[Finding]](list)
            for member in members:
                inherent = explain_inherent(member, design, is_frequent=is_frequent)
                by_flaw[not inherent].append(member._replace(inherent=inherent))
            weaknesses += (_merge(alike, rates) for alike in by_flaw.values())
    return sorted(weaknesses, key=measure_severity, reverse=True)


def _merge(members: Sequence[Finding], rates: FaultRates) -> Finding:
    return members[0]._replace(
        others=tuple(other.outcome for other in members[1:]),
        rare_faults=tuple(each.fault.name for each in members if rates.is_rare(each.fault)),
    )


def _group(
    table: Iterable[FaultOutcome], design: DesignSpec, placement: Placement
) -> Iterable[list[Finding]]:
    """Group the weaknesses of a table by root cause, except the loss of the only site."""
    groups = defaultdict[object, list[Finding]](list)
    for outcome in table:
        if len(design.sites) > 1 or outcome.mode.fault.sort != "site":
            for harm in weaknesses_of(outcome):
                finding = describe_harm(outcome, harm, design, placement)
                groups[finding.root_cause].append(finding)
    return groups.values()


def explain_inherent(finding: Finding, design: DesignSpec, *, is_frequent: bool) -> str:
    """Return why even a sound design of this kind has a weakness; "" if it is a flaw."""
    outcome, kinds, fault = finding.outcome, finding.reason.kinds, finding.fault
    row, is_stall = fault_row(outcome), fault.kind == "disk-stall"
    if finding.harm == "lost redundancy":
        is_manual = (design.mysql or design.operator) and not outcome.reason_of(finding.harm).option
        return "an operator must rejoin a replaced master" if is_manual else ""
    if finding.harm == "split brain":
        is_minor = row.two_masters < LONG and outcome.writes_lost < MANY_WRITES
        return "an old master must be reached before it is demoted" if is_minor else ""
    if finding.harm == "lost writes":
        if outcome.writes_lost > MANY_WRITES:
            return ""
        is_weakness = finding.loses_all_data or "lost writes" in weaknesses_of(outcome)
        is_minor = "partitioned-master" in kinds or not is_weakness
        return "replication is asynchronous" if is_minor else ""
    if row.worst < (LONG if is_frequent else TWO_DETECTIONS):
        return "a failure must be detected before it is handled"
    if fault.kind == STOP_ALL:
        if row.worst.ends == PERSON and finding.reason:
            return finding.reason.keep_options().text
        return "nothing can accept writes while all servers are stopped"
    if len(design.sites) == 1 and len(fault.list_hosts(design)) > 1 and fault.sort != "store":
        return "hosts at one site can fail together"
    # No manager watches the master's disk. But one replica's disk must not stop all writes.
    masters = hosts_of_masters(design, finding.placement)
    if kinds == {"undetected"} and (fault.host in masters if is_stall else not is_frequent):
        return "the failover manager has no check for this fault"
    if is_frequent:
        return ""
    if finding.is_client_partition:
        return "only one side of a partition can accept writes"
    if fault.sort == "process" and outcome.unserved.hosts == (fault.host,):
        return "without a readiness check, an instance depends on the programs on its own host"
    return ""


def measure_severity(finding: Finding) -> tuple[bool, ...]:
    """Return a sort key that ignores the rate: lost data, then an outage, then any split brain."""
    row = fault_row(finding.outcome)
    is_lossy = finding.harm in ("split brain", "lost writes") and row.writes_lost >= MANY_WRITES
    is_total = finding.harm == "outage" and not row.share
    return (
        not finding.assumed,
        finding.loses_all_data,
        finding.harm != "lost redundancy",
        finding.fault.kind != STOP_ALL,
        finding.is_lasting and is_lossy,
        finding.is_lasting and is_total,
        finding.is_lasting and finding.harm == "split brain",
        is_lossy,
        finding.is_lasting,
    )
