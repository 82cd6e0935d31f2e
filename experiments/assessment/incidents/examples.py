"""Explain a group of annual incidents by a single-fault trial that reproduces a typical one."""

from collections.abc import Iterator, Mapping, Sequence
from itertools import islice
from typing import Final, NamedTuple

from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.variants import Scenario
from sengu.experiments.assessment.incidents.extents import find_lost_application
from sengu.experiments.assessment.incidents.harm_groups import SEVERE, HarmGroup
from sengu.experiments.assessment.incidents.incident_causes import IncidentCause
from sengu.experiments.estimate.annual.estimate import YearlyTotal
from sengu.experiments.estimate.annual.incident_rows import IncidentRow
from sengu.experiments.estimate.annual.sources import IncidentSource
from sengu.experiments.outcomes.consequences import LONG_S
from sengu.experiments.outcomes.durations import PERSON
from sengu.experiments.outcomes.failure_modes import (
    BEGINS_NS,
    REPAIRED_NS,
    build_boot_failure,
    build_failure_mode,
    build_overlap,
    resolve_faults,
)
from sengu.experiments.outcomes.fault import Fault
from sengu.experiments.outcomes.fault_outcome import FaultOutcome
from sengu.experiments.outcomes.operator_trials import OPERATORS
from sengu.experiments.outcomes.placements import INITIAL, Placement, locate_masters
from sengu.experiments.outcomes.trial_summary import summarise
from sengu.experiments.simulation.trials.causes import HarmKind
from sengu.experiments.simulation.trials.trial import list_targets
from sengu.experiments.spec.profile import FaultSpec
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.base.people.operator import DEFAULT_OPERATOR
from sengu.sim.clock import NS_PER_S, from_seconds

MAX_ATTEMPTS: Final = 8
"""Heuristic: the number of ways in which the incidents of one group are tried."""

SIMILAR: Final = 3.0
"""Heuristic: the factor by which a trial may miss the harm of its incident."""

ATTENDED_NS: Final = from_seconds(3600)
"""Heuristic: the shortest fault in such an example, since a manual failover takes half an hour."""

SETTLED_NS: Final = from_seconds(300)
"""Heuristic: after this time, a cluster has adjusted to a server that has left."""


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
    """Simultaneous faults that may reproduce an incident; the ``absent`` servers stop before."""

    row: IncidentRow
    placement: Placement
    faults: Sequence[Fault]
    operators: str = ""
    absent: Sequence[Fault] = ()


class StartState(NamedTuple):
    """An incident, and where the masters may have been when it began.

    Attributes:
        stand_ins: the targets that replace those of the incident; see `locate_masters`.
        weight: the states with the greatest weight are tried first.
    """

    row: IncidentRow
    placement: Placement
    stand_ins: Mapping[str, str]
    weight: float


def find_example(group: HarmGroup, year: YearlyTotal, evaluator: FixEvaluator) -> Example | None:
    """Return a trial that does a group's harm, if possible; None if no fault can be injected.

    One seed of each attempt is tried first, and then all seeds of the likeliest.
    """
    attempts = list(islice(_list_attempts(group, year, evaluator), MAX_ATTEMPTS))
    if not attempts:
        return None

    likeliest = attempts[0]
    runs = [(attempt, evaluator.seeds[:1]) for attempt in attempts]
    runs.append((likeliest, evaluator.seeds))
    planned_work = evaluator.profile.planned.get(group.source.cause)

    fallback = None
    for attempt, seeds in runs:
        outcome = _run(attempt, evaluator, seeds)
        if outcome is None:
            continue

        fallback = Example(outcome, attempt.placement, shows_harm=False)
        if planned_work and planned_work.care:  # Its switchovers are no single fault.
            return fallback
        if _shows_harm(outcome, group, attempt.row):
            simplest = _simplify(attempt, outcome, group, evaluator)
            return Example(simplest, attempt.placement, shows_harm=True)

    if fallback is None:
        return None
    return (
        _find_attended_example(likeliest, group, evaluator)
        or _find_degraded_example(likeliest.row, group, year, evaluator)
        or fallback
    )


def _find_degraded_example(
    row: IncidentRow, group: HarmGroup, year: YearlyTotal, evaluator: FixEvaluator
) -> Example | None:
    """Return a trial in which a cluster has already lost a writer, as it has for part of a year."""
    designed = set(next(iter(year.placements), ()))
    shares = year.placements if row.masters is None else {row.masters: 1.0}
    degraded = [masters for masters in shares if set(masters) < designed]
    faults = next(list_faults(row, {}, evaluator), None)
    if not degraded or not faults:
        return None

    writers = max(degraded, key=shares.__getitem__)
    names = list_targets(evaluator.design.spec)
    absent = [Fault.resolve("down", server, names) for server in sorted(designed - set(writers))]

    attempt = _Attempt(row=row, placement=INITIAL, faults=faults, absent=absent)
    outcome = _run(attempt, evaluator, evaluator.seeds[:1])
    if outcome and _shows_harm(outcome, group, row):
        return Example(outcome, INITIAL, shows_harm=True)
    return None


def _find_attended_example(
    attempt: _Attempt, group: HarmGroup, evaluator: FixEvaluator
) -> Example | None:
    """Return a trial in which an operator's promotion leads to lost writes or a split brain."""
    if evaluator.profile.people is None or group.harm == "outage":
        return None

    spec = find_spec(attempt.row.source, evaluator)
    lasts_ns = _choose_duration_ns(attempt, spec)
    operator = evaluator.design.spec.operator or DEFAULT_OPERATOR
    if lasts_ns is None or lasts_ns <= operator.alert_after:
        return None

    attended = attempt._replace(operators=OPERATORS)
    outcome = _run(attended, evaluator, evaluator.seeds, lasts_ns=max(lasts_ns, ATTENDED_NS))
    if outcome and _shows_harm(outcome, group, attempt.row):
        return Example(outcome, attempt.placement, shows_harm=True)
    return None


def _run(
    attempt: _Attempt, evaluator: FixEvaluator, seeds: range, lasts_ns: int | None = None
) -> FaultOutcome | None:
    """Simulate an attempt, by default with the duration of its incident."""
    design = evaluator.design.spec
    spec = find_spec(attempt.row.source, evaluator)
    lasts_ns = lasts_ns or _choose_duration_ns(attempt, spec)

    at_ns = BEGINS_NS + SETTLED_NS if attempt.absent else BEGINS_NS
    mode = build_failure_mode(design, attempt.faults, lasts_ns, spec, at_ns)
    mode = mode._replace(passes=mode.lasts_ns < from_seconds(LONG_S))
    if spec and spec.at_boot:
        mode = build_boot_failure(design, attempt.faults[0], lasts_ns, spec)
    if attempt.absent:
        mode = build_overlap(build_failure_mode(design, attempt.absent, lasts_ns=None), mode)
    mode = mode._replace(operators=attempt.operators)

    return evaluator.trials.replay_one(Scenario((), attempt.placement), mode, seeds)


def _shows_harm(outcome: FaultOutcome, group: HarmGroup, row: IncidentRow) -> bool:
    """Return whether a trial does about as much of a group's harm as its typical incident."""
    harm = group.harm
    if not outcome.reason_of(harm):
        return False

    amount = outcome.amount_of(harm)
    least_amount = group.measure(row) / SIMILAR
    if not group.is_severe:
        return least_amount <= amount < SIMILAR * SEVERE[harm]

    # A trial holds few writes, and usually has no operator, so it cannot measure these in full.
    loses_all_data = harm == "lost writes" and bool(outcome.erased)
    needs_operator = summarise(outcome).duration_of(harm).ends == PERSON
    return loses_all_data or needs_operator or amount >= least_amount


def is_lost_after_trial(outcome: FaultOutcome, group: HarmGroup) -> bool:
    """Return whether a group's writes are lost in a split brain that outlasts a trial.

    The old master may get its first client weeks later. The trial's own loss is then far too small
    to be the cause.
    """
    if group.harm != "lost writes" or not group.is_severe or outcome.erased:
        return False

    typical_loss = group.measure(group.find_typical(group.rows))
    is_lasting = summarise(outcome).worst_split_brain.ends == PERSON
    return is_lasting and outcome.writes_lost < typical_loss / SIMILAR


def _simplify(
    attempt: _Attempt, outcome: FaultOutcome, group: HarmGroup, evaluator: FixEvaluator
) -> FaultOutcome:
    """Return the simplest trial with the same harm and cause.

    It has no needless faults, and if possible the table's duration. The fault of a whole site
    replaces those of several of its hosts, since a fix may move one of them elsewhere.
    """
    harm = group.harm
    seeds = outcome.seeds
    mechanism = outcome.reason_of(harm).mechanism

    def reproduce(simpler: _Attempt) -> FaultOutcome | None:
        """Return the trial of a simpler attempt, if it has the same harm and cause."""
        if not simpler.faults:
            return None
        trial = _run(simpler, evaluator, seeds)
        if trial is None or trial.reason_of(harm).mechanism != mechanism:
            return None
        return trial if _shows_harm(trial, group, simpler.row) else None

    # Try without each fault in turn.
    original_faults = attempt.faults
    for omitted in original_faults:
        simpler = attempt._replace(faults=[fault for fault in attempt.faults if fault != omitted])
        if trial := reproduce(simpler):
            attempt, outcome = simpler, trial

    # Try the whole site instead of several hosts.
    sites = evaluator.design.spec.sites
    target = group.source.target
    if len(attempt.faults) > 1 and len(sites) > 1 and target in sites:
        site_fault = Fault(kind=attempt.faults[0].kind, sort="site", names=(target,))
        simpler = attempt._replace(faults=[site_fault])
        if trial := reproduce(simpler):
            attempt, outcome = simpler, trial

    # Try the table's duration.
    if outcome.mode.lasts_ns:
        usual = _run(attempt, evaluator, seeds, lasts_ns=evaluator.variants.lasts_ns)
        if usual and _has_similar_harm(usual, outcome, harm):
            has_same_cause = usual.reason_of(harm).mechanism == mechanism
            return usual if has_same_cause else outcome
    return outcome


def _has_similar_harm(trial: FaultOutcome, original: FaultOutcome, harm: HarmKind) -> bool:
    """Return whether a brief harm is within a factor of two, or a lasting one ends the same way."""
    duration = summarise(original).duration_of(harm)
    if duration.is_brief:
        return 0.5 < trial.amount_of(harm) / original.amount_of(harm) < 2
    return summarise(trial).duration_of(harm).ends == duration.ends


def _list_attempts(
    group: HarmGroup, year: YearlyTotal, evaluator: FixEvaluator
) -> Iterator[_Attempt]:
    """Yield the ways in which a typical incident may have happened, the likeliest first."""
    starts: list[StartState] = []
    for row, annual_harm in group.list_typical_rows():
        starts += list_start_states(row, annual_harm, year, evaluator.design.spec)
    starts.sort(key=lambda start: -start.weight)

    # A typical incident may also hit a data store, but that cause is not common to all of them.
    lost_hosts = find_lost_application(group, evaluator.design.spec)
    if lost_hosts and starts:
        likeliest = starts[0]
        spared = tuple(host for host in group.source.exposed_hosts if host not in lost_hosts)
        starts.insert(0, likeliest._replace(row=likeliest.row._replace(spared=spared)))

    for start in starts:
        for faults in list_faults(start.row, start.stand_ins, evaluator):
            yield _Attempt(row=start.row, placement=start.placement, faults=faults)


def list_start_states(
    row: IncidentRow, row_weight: float, year: YearlyTotal, design: DesignSpec
) -> Iterator[StartState]:
    """Yield the placement of an incident's masters; if it is unknown, each one of the year."""
    shares = year.placements if row.masters is None else {row.masters: 1.0}
    for masters, share in shares.items():
        placement, stand_ins = locate_masters(design, masters)

        # Of two similar examples, that with fewer moved masters is easier to follow.
        moves = len(placement.moves)
        if stand_ins:
            moves += 1
        weight = row_weight * share / 2**moves
        yield StartState(row=row, placement=placement, stand_ins=stand_ins, weight=weight)


def find_spec(source: IncidentSource, evaluator: FixEvaluator) -> FaultSpec | None:
    """Return the profile's fault behind a source; None for planned work and swaps."""
    return evaluator.profile.find_fault(source.cause, source.target, evaluator.design.spec.sites)


def list_faults(
    row: IncidentRow, stand_ins: Mapping[str, str], evaluator: FixEvaluator
) -> Iterator[list[Fault]]:
    """Yield the faults of an incident: a profile's, a step of planned work, or a switchover."""
    design = evaluator.design.spec
    source = row.source
    spec = find_spec(source, evaluator)
    planned_work = evaluator.profile.planned.get(source.cause)

    if spec:
        for targets in _list_target_sets(row):
            distinct_targets = dict.fromkeys(stand_ins.get(target, target) for target in targets)
            known_targets = list_targets(design)
            yield [Fault.resolve(spec.fault, target, known_targets) for target in distinct_targets]
    elif planned_work:
        for fault in resolve_faults(planned_work, design):
            yield [fault]
    elif source.target in design.swapped_stores:
        yield [Fault(kind="swap", sort="store", names=(source.target,))]


def _list_target_sets(row: IncidentRow) -> list[Sequence[str]]:
    """Return the targets that an incident affected together, or else each possibility."""
    source = row.source
    whole_target = source.target.split(", ")
    if row.spared is None:  # The affected hosts are not known.
        single_hosts = [[host] for host in source.exposed_hosts]
        return [whole_target, *single_hosts]

    affected_hosts = [host for host in source.exposed_hosts if host not in row.spared]
    if row.spared or len(affected_hosts) == 1:
        return [affected_hosts]
    return [whole_target]


def _choose_duration_ns(attempt: _Attempt, spec: FaultSpec | None) -> int | None:
    """Return a fault's duration, rounded for the reader; None for that of a boot."""
    if attempt.row.lasts_s is not None:
        return round_duration_ns(attempt.row.lasts_s)
    if spec and spec.lasts:
        return round_duration_ns(spec.lasts.mean_s)
    return default_duration_ns(attempt.faults[0])


def default_duration_ns(fault: Fault) -> int | None:
    """Return the duration of a fault for which the profile has none; None for that of a boot."""
    if fault.kind == "reboot":
        return None
    if fault.kind == "restart":
        return 5 * NS_PER_S
    return REPAIRED_NS


def round_duration_ns(seconds: float) -> int:
    """Round the duration of an example's fault for the reader, but never to zero."""
    if seconds > 3 * LONG_S:
        unit_s = 60.0
    elif seconds > 3:
        unit_s = 1.0
    else:
        unit_s = 0.1

    units = max(1, round(seconds / unit_s))
    return from_seconds(units * unit_s)
