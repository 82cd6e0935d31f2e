"""The reasons not to rely on a choice."""

from collections import defaultdict
from collections.abc import Iterator
from typing import Final

from sengu.experiments.estimate.analysis.sweep.grid import parse_numeric_values
from sengu.experiments.estimate.conclusion.record import Caution, Choice, ComparedOption
from sengu.experiments.estimate.decisions.materiality import is_material
from sengu.experiments.estimate.decisions.priorities import NO_PRIORITIES, Priorities
from sengu.experiments.results.metrics import DETECTION_TIME, DOWNTIME, HARM
from sengu.experiments.results.summary import DesignSummary
from sengu.experiments.simulation.recording.failovers import TRANSIENT_KINDS
from sengu.experiments.simulation.world.faults import resolve_targets
from sengu.experiments.spec.provenance import find_provenance
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.base.spec.blocks import iter_blocks
lazy from sengu.experiments.estimate.analysis.sweep.changes import SweptPoints
lazy from sengu.experiments.study.plan import StudyPoint

SMALL_GAIN_S: Final = 60.0
"""Heuristic: less weighted harm a year is hardly worth a change."""


def list_cautions(points: SweptPoints, choice: Choice) -> Iterator[Caution]:
    """Yield the cautions of a choice, the most important first."""
    unreal = [points.hypothetical.get(option.name, {}) for option in choice.options]
    if settings := {**each for each in unreal}:
        yield Caution("hypothetical", settings=settings)

    if choice.leader and choice.reference.priorities != NO_PRIORITIES:
        yield Caution("priorities")

    inputs = points.find_inputs((choice.leader or choice.reference).summary)
    if inputs and _is_unattended(inputs):
        yield Caution("unattended", names=[choice.profile])

    if inputs and choice.leader and _is_unpunished(points, choice, inputs):
        yield Caution("unpunished")
    elif caveat := _doubt_gain(points, choice):
        yield caveat

    today = choice.reference.summary
    has_downtime = today.estimate(DOWNTIME) and not today.is_undersampled(DOWNTIME)
    downtime = today.rate_range(DOWNTIME) if has_downtime else None
    if downtime and downtime.estimate and downtime.high is not None:
        yield Caution("uncertain", downtime=downtime)


def _is_unattended(inputs: StudyPoint) -> bool:
    """Return whether a failover may occur, after which no operator restores the redundancy."""
    has_replica = any(program.copies for program in inputs.design.programs())
    return has_replica and bool(inputs.profile.faults) and inputs.profile.people is None


def _is_unpunished(points: SweptPoints, choice: Choice, inputs: StudyPoint) -> bool:
    """Return whether a faster option looks free of cost, under a profile without false alarms."""
    if _has_transient_faults(inputs):
        return False

    favoured = []
    for step in choice.steps.values():
        if step.gains and not step.costs:
            favoured.append((step.end, step.start))
        elif step is choice.step and step.end not in choice.equals:
            is_new = step.end is choice.leader
            favoured.append((step.end, step.start) if is_new else (step.start, step.end))

    return any(
        _is_lower(fast, slow) and _reacts_faster(points, fast.summary, slow.summary)
        for fast, slow in favoured
        if not slow.leaves_users_down
    )


def _doubt_gain(points: SweptPoints, choice: Choice) -> Caution | None:
    """Return the first reason to doubt the leader's gain over the other end of the step."""
    if choice.leader is None or choice.step is None:
        return None

    rival = choice.step.start if choice.leader is choice.step.end else choice.step.end
    own = choice.leader.summary
    gain_s = rival.weighted_s - choice.leader.weighted_s
    if rival in choice.equals or gain_s < 0:
        return None  # The choice does not rest on less weighted harm.
    if gain_s < SMALL_GAIN_S:
        return Caution("small")

    inputs = points.find_inputs(own)
    priorities = rival.priorities
    stuck_gain_s = _measure_stuck_gain_s(points, own, rival.summary) if inputs else 0.0
    if priorities.downtime * stuck_gain_s > gain_s / 2:
        return Caution("stuck")
    if inputs and (causes := _list_deciding_guesses(inputs, own, rival.summary, priorities)):
        return Caution("guessed", names=causes)
    return None


def _measure_stuck_gain_s(points: SweptPoints, own: DesignSummary, other: DesignSummary) -> float:
    """Return how much less downtime a point has with clients that stay on an old master."""
    shares = points.estimates.measure_stuck_shares()
    own_s, other_s = (
        shares.get(each.point, 0.0) * DOWNTIME.scale * float(each.estimate(DOWNTIME) or 0.0)
        for each in (own, other)
    )
    return other_s - own_s


def _has_transient_faults(inputs: StudyPoint) -> bool:
    """Return whether a pause or a partition can make a healthy server look dead."""
    return any(
        fault.fault in TRANSIENT_KINDS and resolve_targets(fault, inputs.design)
        for fault in inputs.profile.faults.values()
    )


def _is_lower(leader: ComparedOption, rival: ComparedOption) -> bool:
    """Return whether a row has a lower number or duration than its rival; True for a design."""
    for parameter, value in leader.values.items():
        numbers = parse_numeric_values([value, rival.values[parameter]])
        # Version 7.0 is newer than "2015".
        if numbers and numbers[0] < numbers[1] and not parameter.endswith("version"):
            return True
    return not leader.values


def _reacts_faster(points: SweptPoints, own: DesignSummary, other: DesignSummary) -> bool:
    """Return whether a point has a shorter timer than another, or else detects a failure sooner."""
    timers = _read_timers(points.inputs[own.design].design)
    other_timers = _read_timers(points.inputs[other.design].design)
    if any(value < other_timers.get(path, 0) for path, value in timers.items()):
        return True

    # A number of retries may be no timer of `sengu tune`.
    detection = own.estimate(DETECTION_TIME)
    other_detection = other.estimate(DETECTION_TIME)
    if detection is None or other_detection is None:
        return False
    saved_s = other_detection.estimate - detection.estimate
    return saved_s > 0 and is_material(DETECTION_TIME, saved_s, other_detection.estimate)


def _read_timers(design: DesignSpec) -> dict[tuple[str, ...], int]:
    """Return the values that `sengu tune` optimises, by their paths."""
    return {
        (*path, name): getattr(block, name)
        for path, block in iter_blocks(design)
        for name in block.tunable
    }


def _list_deciding_guesses(
    inputs: StudyPoint, own: DesignSummary, other: DesignSummary, priorities: Priorities
) -> list[str]:
    """Return the faults with guessed rates, if most of the gain over ``other`` comes from them."""
    gains_s = defaultdict[str, float](float)
    for metric in HARM:
        for cause, part in other.by_origin(metric).items():
            gains_s[cause] += priorities.weigh(metric, part.estimate)
        for cause, part in own.by_origin(metric).items():
            gains_s[cause] -= priorities.weigh(metric, part.estimate)

    faults = inputs.profile.faults
    gaining = [cause for cause, gain_s in gains_s.items() if gain_s > 0]
    guessed = [
        cause
        for cause in gaining
        if cause in faults and find_provenance(cause, faults[cause]).is_guess
    ]
    if sum(gains_s[cause] for cause in guessed) <= sum(gains_s[cause] for cause in gaining) / 2:
        return []
    return sorted(guessed, key=lambda cause: -gains_s[cause])
