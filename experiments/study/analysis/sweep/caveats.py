"""The reasons not to rely on the best value of a sweep. Only the first that applies is given."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Sequence
from typing import TYPE_CHECKING, Final

from sengu.experiments.decisions.materiality import is_material, weigh
from sengu.experiments.results.metrics import DETECTION_TIME, HARM
from sengu.experiments.simulation.recording.failovers import TRANSIENT_KINDS
from sengu.experiments.simulation.world.faults import resolve_targets
from sengu.experiments.spec.provenance import find_provenance
from sengu.experiments.study.analysis.sweep.best_value import weigh_point
from sengu.experiments.study.analysis.sweep.grid import parse_numeric_values
from sengu.experiments.study.analysis.sweep.record import Caveat, SweepPoint
from sengu.models.base.spec.blocks import iter_blocks

if TYPE_CHECKING:
    from sengu.experiments.results.summary import DesignSummary
    from sengu.experiments.study.analysis.sweep.changes import SweptPoints
    from sengu.experiments.study.plan import StudyPoint
    from sengu.models.assembly.design.design import DesignSpec

SMALL_GAIN_S: Final = 60.0
"""Heuristic: less weighted harm a year is hardly worth a change."""


def find_caveat(
    sweep: SweptPoints,
    points: Sequence[SweepPoint],
    best: Sequence[SweepPoint],
    reference: SweepPoint,
) -> Caveat | None:
    """Return the caveat of the best of some points, if they have one.

    Their gain is that over the reference. If the reference is among them, it is that over the
    nearest of the other points.
    """
    summaries = {summary.design: summary for summary in sweep.summaries}
    beaten = [point for point in points if point not in best]
    if not beaten:
        return None

    rival = reference
    if reference in best:
        rival = min(beaten, key=lambda point: weigh_point(summaries[point.name]))
    own = summaries[best[0].name]
    other = summaries[rival.name]
    gain_s = weigh_point(other) - weigh_point(own)
    if gain_s < 0 and sweep.list_unsafe([own.design, other.design]):
        return None  # The choice rests on a failover, and not on an annual gain.

    inputs = sweep.inputs.get(own.design)
    if inputs and not _has_transient_faults(inputs):
        is_lowest = any(_is_lowest(setting, best, rival) for setting in sweep.settings)
        if is_lowest and _reacts_faster(sweep, own, other):
            return Caveat("unpunished", rival, gain_s)
    if gain_s < SMALL_GAIN_S:
        return Caveat("small", rival, gain_s)
    if inputs and (causes := _list_deciding_guesses(inputs, own, other)):
        return Caveat("guessed", rival, gain_s, causes)
    return None


def _has_transient_faults(inputs: StudyPoint) -> bool:
    """Return whether a pause or a partition can make a healthy server look dead."""
    return any(
        fault.fault in TRANSIENT_KINDS and resolve_targets(fault, inputs.design)
        for fault in inputs.profile.faults.values()
    )


def _is_lowest(parameter: str, best: Sequence[SweepPoint], rival: SweepPoint) -> bool:
    """Return whether the best values are numbers or durations below the rival's."""
    if parameter.endswith("version"):
        return False  # Version 7.0 is newer than "2015".
    numbers = parse_numeric_values([point.values[parameter] for point in (rival, *best)])
    return numbers is not None and max(numbers[1:]) < numbers[0]


def _reacts_faster(sweep: SweptPoints, own: DesignSummary, other: DesignSummary) -> bool:
    """Return whether a point has a shorter timer than another, or else detects a failure sooner."""
    timers = _read_timers(sweep.inputs[own.design].design)
    other_timers = _read_timers(sweep.inputs[other.design].design)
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
    inputs: StudyPoint, own: DesignSummary, other: DesignSummary
) -> list[str]:
    """Return the faults with guessed rates, if most of the gain over ``other`` comes from them."""
    gains_s = defaultdict[str, float](float)
    for metric in HARM:
        for cause, part in other.by_origin(metric).items():
            gains_s[cause] += weigh(metric, part.estimate)
        for cause, part in own.by_origin(metric).items():
            gains_s[cause] -= weigh(metric, part.estimate)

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
