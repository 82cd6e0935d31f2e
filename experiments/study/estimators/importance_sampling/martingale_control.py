"""A martingale control variate: how much longer than expected users waited for a repair.

A repair of eight hours is a bad outage and a bad draw at once. While nothing but a repair can end
an outage, the repair under way is compared with its mean: the time that has passed plus what is
left to expect at the end, less what was left to expect at the beginning. This is 0 on average
whatever is known by then, because the stage of an outage depends on the past alone. (A duration on
which something depends from its beginning on is therefore left out.) Less this excess, an outage
counts with the mean of the repair that it waited for.

The method: S. G. Henderson and P. W. Glynn, "Approximating martingales for variance reduction in
Markov process simulation", Math. Oper. Res. 27 (2002) 253-271.
"""

from __future__ import annotations

from typing import Final, NamedTuple

from sengu.experiments.simulation.recording.recorder import Recorder
from sengu.experiments.simulation.world.service_state import SecondClass
from sengu.models.base.stores.stages import Stage
from sengu.sim.clock import to_seconds
from sengu.sim.distributions import Distribution

State = Stage | SecondClass

_UNTIL_REPAIRED: Final = frozenset[State](
    {"no-spare", "repair", "backend", "elect", "publish", "false-alarm"}
)
"""Stages that end, if they last, when what is down has been repaired. Measured, as what follows:
twenty outages after two MySQL hosts had crashed took 69 minutes to 60 hours, and less the excess
331 to 593 minutes."""

_REPAIRED: Final = frozenset({"down", "latent"})
"""Kinds of faults that keep a host, or what stands by for it, out of service until then."""

_UNTIL_OVER: Final = frozenset[State]({"publish"})
"""Stages that end, if they last, when a fault is over that lasts a time of its own: a host whose
``resolv.conf`` was overwritten asks the wrong name server until somebody has seen it."""

_UNTIL_HELPED: Final[dict[str, frozenset[State]]] = {
    "stuck": frozenset({"publish", "reconnect", "false-alarm", "stuck"}),
    "two-masters": frozenset({"split-brain"}),
}
"""What ends when somebody has come who was called for such a job."""


class AwaitedDuration(NamedTuple):
    """A random duration under way: the states that its end ends, its law, its beginning and end."""

    ends: frozenset[State]
    law: Distribution
    start_ns: int
    end_ns: int

    def excess_s(self, from_ns: int, to_ns: int) -> float:
        """How much longer it is than expected, as far as that became known between two moments.

        0 if nothing of it lies between them.
        """
        from_ns = max(from_ns, self.start_ns)
        if from_ns >= min(to_ns, self.end_ns):
            return 0.0
        passed_s = to_seconds(min(to_ns, self.end_ns) - from_ns)
        left_s = self._left_s(to_ns) if to_ns < self.end_ns else 0.0
        return passed_s + left_s - self._left_s(from_ns)

    def _left_s(self, at_ns: int) -> float:
        return self.law.mean_residual_s(to_seconds(at_ns - self.start_ns))


class AwaitedDurations:
    """Follows the random durations of a world.

    ``excess_s``: the sum of the excess of those that users waited for, by the column of ``runs``
    that they prolonged, over all incidents so far.
    """

    def __init__(self, recorder: Recorder) -> None:
        self.board, self.kernel = recorder.world.board, recorder.world.kernel
        self.meters = recorder.stages, recorder.classes
        self.excess_s = {"unserved_s": 0.0, "split_brain_s": 0.0}
        self._under_way: list[AwaitedDuration] = []
        self._many = 1
        self.kernel.controls.listen(self._drawn)
        recorder.stages.listen(self._stage_held)
        recorder.classes.listen(self._class_held)

    def _drawn(self, name: str, law: Distribution, drawn_ns: int) -> None:
        if ends := self._ended_by(name):
            if len(self._under_way) >= self._many:
                self._forget_what_is_counted()
            now = self.kernel.now
            self._under_way.append(AwaitedDuration(ends, law, now, now + drawn_ns))

    def _forget_what_is_counted(self) -> None:
        counted_ns = min(meter.since_ns for meter in self.meters)
        self._under_way = [one for one in self._under_way if one.end_ns > counted_ns]
        # While a service stays as it is, thousands can come together of which none is counted yet.
        self._many = 2 * len(self._under_way) + 1

    def _ended_by(self, name: str) -> frozenset[State]:
        """The states that the end of a duration of this name (``sim/repair.py``) would end."""
        what, job = name.split("/")[:2]
        if what == "lasts":
            return _UNTIL_OVER
        if any(fault.cause == job and fault.kind in _REPAIRED for fault in self.board.faults):
            return _UNTIL_REPAIRED
        return _UNTIL_HELPED.get(job, frozenset())

    def _stage_held(self, stage: Stage | None, from_ns: int, to_ns: int) -> None:
        if stage is not None:
            self._held("unserved_s", stage, from_ns, to_ns)

    def _class_held(self, second: SecondClass, from_ns: int, to_ns: int) -> None:
        if second == "split-brain":
            self._held("split_brain_s", second, from_ns, to_ns)

    def _held(self, column: str, state: State, from_ns: int, to_ns: int) -> None:
        # Dozens may have ended before, and be kept until it is time to forget them.
        awaited = [one for one in self._under_way if one.end_ns > from_ns and state in one.ends]
        self.excess_s[column] += sum([one.excess_s(from_ns, to_ns) for one in awaited])
