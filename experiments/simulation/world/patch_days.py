"""The planned work of a profile: maintenance rounds on a fixed schedule."""

from collections.abc import Callable, Sequence
from functools import partial
from typing import Final, get_args

from sengu.experiments.simulation.world.faults import resolve_targets
from sengu.experiments.simulation.world.planned_rounds import (
    CAREFUL,
    CARELESS,
    Round,
    Work,
    WorkKind,
)
from sengu.experiments.spec.profile import PlannedSpec, ProfileSpec
from sengu.models.assembly.design.design import DesignSpec
from sengu.sim.distributions import Distribution, Fixed
from sengu.sim.recorded_faults import RecordedFault
lazy from sengu.experiments.simulation.world.world import World

UNPACK_TIME: Final[Distribution] = Fixed(5.0)
"""The time between stopping a program and starting its new version.

The value is an assumption, and matches the measured maintenance rounds
(tests/fidelity/data/planned-real).
"""


def build_maintenance(targets: tuple[str, ...], lasts: Distribution | None) -> Work:
    """Return the maintenance for these targets: a reboot for hosts, an upgrade for processes."""
    if any("@" in target for target in targets):
        return Work("down", targets, lasts or UNPACK_TIME)
    return Work("reboot", targets, lasts)


def begin_round(world: World, cause: str, spec: PlannedSpec, targets: tuple[str, ...]) -> Round:
    """Start one round of planned work now."""
    policy = CAREFUL if spec.care else CARELESS
    work = build_maintenance(targets, spec.lasts)
    started = Round(world, work, policy, cause)
    started.begin()
    return started


def schedule_planned_work(
    world: World,
    design: DesignSpec,
    profile: ProfileSpec,
    recorded: Sequence[RecordedFault] | None = None,
) -> None:
    """Schedule the planned work of a profile.

    With the ``recorded`` faults of an earlier run, only targets maintained in that run are
    included.
    """
    for cause, planned in sorted(profile.planned.items()):
        if targets := resolve_targets(planned, design):
            PatchDays(world, cause, planned, targets, recorded)


def is_independent(fault: RecordedFault, profile: ProfileSpec) -> bool:
    """Return whether a fault occurs independently, by its own distribution or schedule.

    A maintenance round and its switchovers are recorded too, but they are consequences of the work
    on the round's targets.
    """
    return fault.cause not in profile.planned or fault.kind in get_args(WorkKind)


class PatchDays:
    """A maintenance schedule. A window is skipped if the previous round is unfinished."""

    def __init__(
        self,
        world: World,
        cause: str,
        spec: PlannedSpec,
        targets: tuple[str, ...],
        recorded: Sequence[RecordedFault] | None,
    ) -> None:
        self.world = world
        self.cause = cause
        self.spec = spec
        self.recorded = recorded
        self.work: Final = build_maintenance(targets, spec.lasts)
        self.round: Round | None = None

        rank = world.kernel.claim_rank(f"planned/{cause}/dates")
        self._call_at: Final[Callable[[int], object]] = partial(
            world.kernel.call_at, rank=rank, call=self._on_date
        )
        self._call_at(spec.first_ns)

    def _on_date(self) -> None:
        self._call_at(self.world.kernel.now + self.spec.every)

        targets = self._targets()
        is_busy = self.round is not None and not self.round.over
        if targets and not is_busy:
            self.round = begin_round(self.world, self.cause, self.spec, targets)

    def _targets(self) -> tuple[str, ...]:
        """Return the targets of the current maintenance window."""
        if self.recorded is None:
            return self.work.targets

        now = self.world.kernel.now
        window = range(now, now + self.spec.every)
        worked_on = set()
        for fault in self.recorded:
            is_own_step = fault.cause == self.cause and fault.kind == self.work.kind
            if is_own_step and fault.start_ns in window:
                worked_on.add(fault.target)
        return tuple(target for target in self.work.targets if target in worked_on)
