"""Explain a group of annual incidents by a single-fault trial that reproduces a typical one."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from itertools import chain, islice, product
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.fmea.consequences import LONG_S
from sengu.experiments.fmea.evaluator import FixEvaluator, Scenario
from sengu.experiments.fmea.failure_modes import (
    REPAIRED_NS,
    build_boot_failure,
    build_failure_mode,
    resolve_faults,
)
from sengu.experiments.fmea.fault import Fault
from sengu.experiments.fmea.harm_groups import SEVERE, HarmGroup
from sengu.experiments.fmea.placements import Placement, locate_masters
from sengu.experiments.fmea.wording import PERSON, fault_row
from sengu.experiments.simulation.trials.trial import list_targets
from sengu.models.base.people.operator import DEFAULT_OPERATOR
from sengu.sim.clock import NS_PER_S, from_seconds

if TYPE_CHECKING:
    from sengu.experiments.annual.estimate import YearlyTotal
    from sengu.experiments.annual.incident_rows import IncidentRow
    from sengu.experiments.fmea.incident_causes import IncidentCause
    from sengu.experiments.fmea.survey import FaultOutcome
    from sengu.experiments.spec.profile import FaultSpec

MAX_ATTEMPTS: Final = 8
SIMILAR: Final = 3.0
"""Heuristic: the trials for one group, and the factor by which one may miss the incident's harm."""

OPERATORS: Final = "evidence-2026"
"""The profile whose operators act in an example. It is shipped, so anyone can replay the trial."""

ATTENDED_NS: Final = from_seconds(3600)
"""Heuristic: the shortest fault in such an example, since a manual failover takes half an hour."""


class Example(NamedTuple):
    """A trial of a group's fault; unless it ``shows_harm``, it explains nothing.

    If it ``is_required``, only a finding that states all its causes replaces it. ``incident`` is
    the cause in the annual estimate's own incident, for a trial that does not show the harm.
    """

    outcome: FaultOutcome
    placement: Placement
    shows_harm: bool
    is_required: bool = False
    incident: IncidentCause | None = None


class _Attempt(NamedTuple):
    """Simultaneous faults that may reproduce an incident."""

    row: IncidentRow
    placement: Placement
    faults: Sequence[Fault]
    operators: str = ""


def find_example(group: HarmGroup, year: YearlyTotal, evaluator: FixEvaluator) -> Example | None:
    """Return a trial that does a group's harm, if possible; None if no fault can be injected.

    One seed of each attempt is tried first, and then all seeds of the likeliest.
    """
    attempts = [*islice(_list_attempts(group, year, evaluator), MAX_ATTEMPTS)]
    plans = chain(
        product(attempts, [evaluator.seeds[:1]]), product(attempts[:1], [evaluator.seeds])
    )
    planned, example = evaluator.profile.planned.get(group.source.cause), None
    for attempt, seeds in plans:
        if outcome := _run(attempt, evaluator, seeds):
            if planned and planned.care:  # Its switchovers are no single fault.
                return Example(outcome, attempt.placement, shows_harm=False)
            if _shows(outcome, group, attempt.row):
                simplest = _simplify(attempt, outcome, group, evaluator)
                return Example(simplest, attempt.placement, shows_harm=True)
            example = Example(outcome, attempt.placement, shows_harm=False)
    if example and (attended := _find_attended_example(attempts[0], group, evaluator)):
        return attended
    return example


def _find_attended_example(
    attempt: _Attempt, group: HarmGroup, evaluator: FixEvaluator
) -> Example | None:
    """Return a trial in which an operator's promotion leads to lost writes or a split brain."""
    if evaluator.profile.people is None or group.harm == "outage":
        return None
    spec = evaluator.profile.faults.get(attempt.row.source.cause)
    lasts_ns = _choose_duration_ns(attempt, spec)
    alert_ns = (evaluator.design.spec.operator or DEFAULT_OPERATOR).alert_after
    if lasts_ns is None or lasts_ns <= alert_ns:
        return None
    attended = attempt._replace(operators=OPERATORS)
    outcome = _run(attended, evaluator, evaluator.seeds, max(lasts_ns, ATTENDED_NS))
    if outcome and _shows(outcome, group, attempt.row):
        return Example(outcome, attempt.placement, shows_harm=True)
    return None


def _run(
    attempt: _Attempt, evaluator: FixEvaluator, seeds: range, lasts_ns: int | None = None
) -> FaultOutcome | None:
    """Simulate an attempt, by default with the duration of its incident."""
    design, spec = evaluator.design.spec, evaluator.profile.faults.get(attempt.row.source.cause)
    lasts_ns = lasts_ns or _choose_duration_ns(attempt, spec)
    mode = build_failure_mode(design, attempt.faults, lasts_ns, spec)
    mode = mode._replace(passes=mode.lasts_ns < from_seconds(LONG_S))
    if spec and spec.at_boot:
        mode = build_boot_failure(design, attempt.faults[0], lasts_ns, spec)
    mode = mode._replace(operators=attempt.operators)
    return evaluator.replay_one(Scenario((), attempt.placement), mode, seeds)


def _shows(outcome: FaultOutcome, group: HarmGroup, row: IncidentRow) -> bool:
    """Return whether a trial does about as much of a group's harm as its typical incident.

    A trial holds few writes, and usually has no operator, so it cannot measure every harm in full.
    """
    amount, expected = outcome.amount_of(group.harm), group.measure(row)
    if not outcome.reason_of(group.harm):
        return False
    if not group.is_severe:
        return expected / SIMILAR <= amount < SIMILAR * SEVERE[group.harm]
    duration = fault_row(outcome).duration_of(group.harm)
    is_total = group.harm == "lost writes" and bool(outcome.erased)
    return is_total or duration.ends == PERSON or amount >= expected / SIMILAR


def _simplify(
    attempt: _Attempt, outcome: FaultOutcome, group: HarmGroup, evaluator: FixEvaluator
) -> FaultOutcome:
    """Return the simplest trial with the same harm and cause.

    It has no needless faults, and if possible the table's duration. The fault of a whole site
    replaces those of several of its hosts, since a fix may move one of them elsewhere.
    """
    harm, seeds, sites = group.harm, outcome.seeds, evaluator.design.spec.sites
    mechanism = outcome.reason_of(harm).mechanism

    def try_faults(faults: Sequence[Fault]) -> None:
        nonlocal attempt, outcome
        simpler = attempt._replace(faults=faults)
        trial = _run(simpler, evaluator, seeds) if faults else None
        is_alike = trial and trial.reason_of(harm).mechanism == mechanism
        if trial and is_alike and _shows(trial, group, attempt.row):
            attempt, outcome = simpler, trial

    for fault in attempt.faults:
        try_faults([each for each in attempt.faults if each != fault])
    if len(attempt.faults) > 1 and len(sites) > 1 and group.source.target in sites:
        try_faults([Fault(attempt.faults[0].kind, "site", (group.source.target,))])
    usual = _run(attempt, evaluator, seeds, evaluator.lasts_ns) if outcome.mode.lasts_ns else None
    if usual is None:
        return outcome
    is_alike = 0.5 < usual.amount_of(harm) / outcome.amount_of(harm) < 2
    if not (duration := fault_row(outcome).duration_of(harm)).is_brief:
        is_alike = fault_row(usual).duration_of(harm).ends == duration.ends
    return usual if is_alike and usual.reason_of(harm).mechanism == mechanism else outcome


def _list_attempts(
    group: HarmGroup, year: YearlyTotal, evaluator: FixEvaluator
) -> Iterator[_Attempt]:
    """Yield the ways in which a typical incident may have happened, the likeliest first."""
    design, starts = evaluator.design.spec, []
    for row, amount in group.list_typical_rows():
        shares = year.placements if row.masters is None else {row.masters: 1.0}
        for masters, share in shares.items():
            placement, stand_ins = locate_masters(design, masters)
            # Of two similar examples, that with fewer moved masters is easier to follow.
            weight = amount * share / 2 ** (len(placement.moves) + bool(stand_ins))
            starts.append((weight, row, placement, stand_ins))
    for _, row, placement, stand_ins in sorted(starts, key=lambda start: -start[0]):
        for faults in list_faults(row, stand_ins, evaluator):
            yield _Attempt(row, placement, faults)


def list_faults(
    row: IncidentRow, stand_ins: Mapping[str, str], evaluator: FixEvaluator
) -> Iterator[list[Fault]]:
    """Yield the faults of an incident: a profile's, a step of planned work, or a switchover."""
    design, profile, source = evaluator.design.spec, evaluator.profile, row.source
    if spec := profile.faults.get(source.cause):
        for targets in _list_targets(row):
            texts = dict.fromkeys(stand_ins.get(target, target) for target in targets)
            yield [Fault.resolve(spec.fault, text, list_targets(design)) for text in texts]
    elif work := profile.planned.get(source.cause):
        yield from ([fault] for fault in resolve_faults(work, design))
    elif source.target in design.swapped_stores:
        yield [Fault("swap", "store", (source.target,))]


def _list_targets(row: IncidentRow) -> list[Sequence[str]]:
    """Return the targets that an incident affected together, or else each possibility."""
    source = row.source
    whole = source.target.split(", ")
    if row.spared is None:
        return [whole, *([host] for host in source.exposed_hosts)]
    hit = [host for host in source.exposed_hosts if host not in row.spared]
    return [hit if row.spared or len(hit) == 1 else whole]


def _choose_duration_ns(attempt: _Attempt, spec: FaultSpec | None) -> int | None:
    """Return a fault's duration, rounded for the reader; None for that of a boot."""
    seconds = attempt.row.lasts_s
    if seconds is None and spec and spec.lasts:
        seconds = spec.lasts.mean_s
    if seconds is None:
        return default_duration_ns(attempt.faults[0])
    return round_duration_ns(seconds)


def default_duration_ns(fault: Fault) -> int | None:
    """Return the duration of a fault for which the profile has none; None for that of a boot."""
    return {"reboot": None, "restart": 5 * NS_PER_S}.get(fault.kind, REPAIRED_NS)


def round_duration_ns(seconds: float) -> int:
    """Round the duration of an example's fault for the reader."""
    unit_s = 60 if seconds > 3 * LONG_S else 1 if seconds > 3 else 0.1
    return from_seconds(max(1, round(seconds / unit_s)) * unit_s)
