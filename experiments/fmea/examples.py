"""Explain a group of annual incidents by a single-fault trial that reproduces a typical one."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from itertools import chain, islice, product
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.fmea.consequences import LONG_S
from sengu.experiments.fmea.evaluator import FixEvaluator, Scenario
from sengu.experiments.fmea.failure_modes import (
    REPAIRED_NS,
    FailureMode,
    build_failure_mode,
    follow_with,
    resolve_faults,
)
from sengu.experiments.fmea.fault import Fault
from sengu.experiments.fmea.harm_groups import SEVERE, HarmGroup
from sengu.experiments.fmea.placements import Placement, locate_masters
from sengu.experiments.fmea.wording import PERSON, fault_row
from sengu.experiments.simulation.trials.trial import list_targets
from sengu.sim.clock import NS_PER_S, from_seconds

if TYPE_CHECKING:
    from sengu.experiments.annual.estimate import YearlyTotal
    from sengu.experiments.annual.incident_rows import IncidentRow
    from sengu.experiments.fmea.survey import FaultOutcome
    from sengu.experiments.simulation.trials.causes import HarmKind
    from sengu.experiments.spec.profile import FaultSpec

MAX_ATTEMPTS: Final = 8
SIMILAR: Final = 3.0
"""Heuristic: the trials for one group, and the factor by which one may miss the incident's harm."""


class Example(NamedTuple):
    """A trial of a group's fault; unless it ``shows_harm``, it explains nothing."""

    outcome: FaultOutcome
    placement: Placement
    shows_harm: bool


class _Attempt(NamedTuple):
    mode: FailureMode
    placement: Placement
    amount: float


def find_example(group: HarmGroup, year: YearlyTotal, evaluator: FixEvaluator) -> Example | None:
    """Return a trial that does a group's harm, if possible; None if no fault can be injected.

    One seed of each attempt is tried first, and then all seeds of the likeliest.
    """
    attempts = [*islice(_list_attempts(group, year, evaluator), MAX_ATTEMPTS)]
    plans = chain(product(attempts, [evaluator.seeds[:1]]), product(attempts[:1], [None]))
    planned, example = evaluator.profile.planned.get(group.source.cause), None
    for (mode, placement, amount), seeds in plans:
        if outcome := evaluator.replay_one(Scenario((), placement), mode, seeds):
            example = Example(outcome, placement, _shows(outcome, group, amount))
            if planned and planned.care:  # Its switchovers are no single fault.
                return example._replace(shows_harm=False)
            if example.shows_harm:
                return _prefer_table_row(example, group.harm, evaluator)
    return example


def _shows(outcome: FaultOutcome, group: HarmGroup, expected: float) -> bool:
    """Return whether a trial does about as much of a group's harm as its typical incident.

    No operator acts in a trial, and it holds few writes, so it cannot measure every harm in full.
    """
    amount = outcome.amount_of(group.harm)
    if not outcome.reason_of(group.harm):
        return False
    if not group.is_severe:
        return expected / SIMILAR <= amount < SIMILAR * SEVERE[group.harm]
    duration = fault_row(outcome).duration_of(group.harm)
    is_total = outcome.reason_of(group.harm).kind == "empty-restart"
    return is_total or duration.ends == PERSON or amount >= expected / SIMILAR


def _prefer_table_row(example: Example, harm: HarmKind, evaluator: FixEvaluator) -> Example:
    """Return the fault's row of the FMEA table instead, if its duration makes no difference."""
    own, scenario = example.outcome, Scenario((), example.placement)
    usual = evaluator.faults(scenario).get(own.mode.fault)
    if usual is None or usual.faults != own.mode.faults:
        return example
    if [each.options for each in usual.script] != [each.options for each in own.mode.script]:
        return example
    row = evaluator.replay(scenario, [usual], own.seeds)[usual]
    is_alike = row.amount_of(harm) < 2 * own.amount_of(harm)
    if not (duration := fault_row(own).duration_of(harm)).is_brief:
        is_alike = fault_row(row).duration_of(harm).ends == duration.ends
    has_same_cause = row.reason_of(harm).mechanism == own.reason_of(harm).mechanism
    return example._replace(outcome=row) if is_alike and has_same_cause else example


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
        for mode in _list_modes(row, stand_ins, evaluator):
            yield _Attempt(mode, placement, group.measure(row))


def _list_modes(
    row: IncidentRow, stand_ins: Mapping[str, str], evaluator: FixEvaluator
) -> Iterator[FailureMode]:
    """Yield an incident's fault, and then that fault with each that its hosts can have at boot."""
    design, specs = evaluator.design.spec, evaluator.profile.faults
    if (spec := specs.get(row.source.cause)) is None:
        yield from _list_planned_modes(row, evaluator)
        return
    for targets in _list_targets(row):
        texts = (stand_ins.get(target, target) for target in targets)
        faults = [Fault.resolve(spec.fault, text, list_targets(design)) for text in texts]
        mode = build_failure_mode(design, faults, _choose_duration_ns(spec, row.lasts_s), spec)
        yield mode._replace(passes=mode.passes or mode.lasts_ns < from_seconds(LONG_S))
        booting = mode.fault.list_hosts(design) if spec.fault in ("down", "reboot") else set()
        for later in (other for other in specs.values() if other.at_boot is not None):
            for fault in resolve_faults(later, design):
                if fault.host in booting:
                    yield follow_with(design, mode, fault, later)


def _list_targets(row: IncidentRow) -> list[Sequence[str]]:
    """Return the targets that an incident affected together, or else each possibility."""
    source = row.source
    whole = source.target.split(", ")
    if row.spared is None:
        return [whole, *([host] for host in source.exposed_hosts)]
    hit = [host for host in source.exposed_hosts if host not in row.spared]
    return [hit if row.spared or len(hit) == 1 else whole]


def _list_planned_modes(row: IncidentRow, evaluator: FixEvaluator) -> Iterator[FailureMode]:
    """Yield the single steps of planned work, or the scheduled switchovers of the design."""
    design = evaluator.design.spec
    if (planned := evaluator.profile.planned.get(row.source.cause)) is None:
        swap = evaluator.faults(Scenario()).get(Fault("swap", "store", (row.source.target,)))
        yield from filter(None, [swap])
        return
    for fault in resolve_faults(planned, design):
        yield build_failure_mode(design, [fault], None if fault.sort == "host" else 5 * NS_PER_S)


def _choose_duration_ns(spec: FaultSpec, lasts_s: float | None) -> int | None:
    """Return a fault's duration, rounded for the reader; None for that of a boot."""
    if lasts_s is None and spec.lasts is None:
        return REPAIRED_NS if spec.repaired_by or spec.fault != "reboot" else None
    seconds = spec.lasts.mean_s if lasts_s is None and spec.lasts else lasts_s or 0.0
    unit_s = 60 if seconds > 3 * LONG_S else 1 if seconds > 3 else 0.1
    return from_seconds(max(1, round(seconds / unit_s)) * unit_s)
