"""A martingale control variate: how much longer than expected users waited for a repair.

An eight-hour repair is both a bad outage and an unlucky draw. For a period in which only a repair
can end the outage, the *excess* is the elapsed time, plus the repair's expected residual time at
the end of the period, minus its expected residual time at the start. The excess has mean 0 given
the past, because the stage of an outage depends only on the past. (Durations that influence events
from their start are therefore excluded.) After the excess is subtracted, an outage counts as if the
awaited repair had taken its mean time.

The method: S. G. Henderson and P. W. Glynn, "Approximating martingales for variance reduction in
Markov process simulation", Math. Oper. Res. 27 (2002) 253-271.
"""

from __future__ import annotations

from typing import Final, NamedTuple

from sengu.experiments.simulation.recording.recorder import Recorder
from sengu.experiments.simulation.world.service_state import AvailabilityClass
from sengu.models.base.stores.stages import Stage
from sengu.sim.clock import to_seconds
from sengu.sim.distributions import Distribution

State = Stage | AvailabilityClass

_UNTIL_REPAIRED: Final = frozenset[State](
    {"no-spare", "repair", "backend", "elect", "publish", "false-alarm"}
)
"""Stages that, if they persist, end with a repair.

In measurements, twenty outages after the crash of two MySQL hosts lasted 69 minutes to 60 hours, or
331 to 593 minutes after subtracting the excess.
"""

_REPAIRED: Final = frozenset({"down", "latent"})
"""Kinds of fault that leave a host or its spare out of service until it is repaired."""

_UNTIL_FAULT_ENDS: Final = frozenset[State]({"publish"})
"""Stages that, if they persist, end when a fault of random duration ends. For example, a host whose
``resolv.conf`` was overwritten uses the wrong name server until someone notices.
"""

_UNTIL_OPERATOR_ACTS: Final[dict[str, frozenset[State]]] = {
    "stuck": frozenset({"publish", "reconnect", "false-alarm", "stuck"}),
    "two-masters": frozenset({"split-brain"}),
}
"""The states that end when an operator has completed each kind of job."""


class AwaitedDuration(NamedTuple):
    """A random duration in progress, with its distribution and the states that it terminates."""

    ended_states: frozenset[State]
    distribution: Distribution
    start_ns: int
    end_ns: int

    def excess_s(self, from_ns: int, to_ns: int) -> float:
        """Return by how much the expected total duration grew between two times.

        The result is 0 if the duration does not overlap that interval.
        """
        from_ns = max(from_ns, self.start_ns)
        if from_ns >= min(to_ns, self.end_ns):
            return 0.0
        passed_s = to_seconds(min(to_ns, self.end_ns) - from_ns)
        residual_s = self._residual_s(to_ns) if to_ns < self.end_ns else 0.0
        return passed_s + residual_s - self._residual_s(from_ns)

    def _residual_s(self, at_ns: int) -> float:
        return self.distribution.mean_left_s(to_seconds(at_ns - self.start_ns))


class AwaitedDurations:
    """A tracker of the random durations, such as repairs, that users wait for.

    ``excess_s`` has the total excess of the durations that users waited for, by the column of
    ``runs`` that they prolonged.
    """

    def __init__(self, recorder: Recorder) -> None:
        self.board, self.kernel = recorder.world.board, recorder.world.kernel
        self.meters = recorder.stages, recorder.classes
        self.excess_s = {"unserved_s": 0.0, "split_brain_s": 0.0}
        self._in_progress: list[AwaitedDuration] = []
        self._prune_at = 1
        self.kernel.controls.listen(self._on_draw)
        recorder.stages.listen(self._on_stage)
        recorder.classes.listen(self._on_class)

    def _on_draw(self, name: str, distribution: Distribution, drawn_ns: int) -> None:
        if ended_states := self._find_ended_states(name):
            if len(self._in_progress) >= self._prune_at:
                self._prune()
            now = self.kernel.now
            self._in_progress.append(
                AwaitedDuration(ended_states, distribution, now, now + drawn_ns)
            )

    def _prune(self) -> None:
        counted_ns = min(meter.since_ns for meter in self.meters)
        self._in_progress = [
            duration for duration in self._in_progress if duration.end_ns > counted_ns
        ]
        # Thousands can accumulate while the service state is unchanged, so prune geometrically.
        self._prune_at = 2 * len(self._in_progress) + 1

    def _find_ended_states(self, name: str) -> frozenset[State]:
        """Return the states that a duration of this name (``sim/repair.py``) would terminate."""
        kind, job = name.split("/")[:2]
        if kind == "lasts":
            return _UNTIL_FAULT_ENDS
        if any(fault.cause == job and fault.kind in _REPAIRED for fault in self.board.faults):
            return _UNTIL_REPAIRED
        return _UNTIL_OPERATOR_ACTS.get(job, frozenset())

    def _on_stage(self, stage: Stage | None, from_ns: int, to_ns: int) -> None:
        if stage is not None:
            self._add_excess("unserved_s", stage, from_ns, to_ns)

    def _on_class(self, availability_class: AvailabilityClass, from_ns: int, to_ns: int) -> None:
        if availability_class == "split-brain":
            self._add_excess("split_brain_s", availability_class, from_ns, to_ns)

    def _add_excess(self, column: str, state: State, from_ns: int, to_ns: int) -> None:
        # The list may still contain durations that have ended but are not pruned yet.
        awaited = [
            duration
            for duration in self._in_progress
            if duration.end_ns > from_ns and state in duration.ended_states
        ]
        self.excess_s[column] += sum([duration.excess_s(from_ns, to_ns) for duration in awaited])
