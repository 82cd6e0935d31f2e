"""Restore a world between trials, which is faster than building it again.

A checkpoint depends on how the interpreter lays out objects, so each process checks its first one.
"""

from collections.abc import Callable
from contextlib import suppress
from typing import Final

from sengu.experiments.simulation.recording.driven_world import DrivenWorld
from sengu.experiments.simulation.recording.garbage import freeze_reused_world
from sengu.models.assembly.faults.kinds import build_effect
from sengu.sim.checkpoint import Checkpoint, SnapshotError
from sengu.sim.clock import NS_PER_S
from sengu.sim.faults import SCRIPT, ScriptedFault

_PROBE_FAULT_NS: Final = 90 * NS_PER_S
"""Heuristic: long enough for a failover with the default timers of most systems."""


class _Restores:
    """The verdict of this process on its checkpoints; None until it has checked one."""

    are_exact: bool | None = None


class Resettable[T]:
    """An object that can be reset to the state in which ``build`` returned it.

    Pass ``once=True`` if it will probably be used only once; no checkpoint is taken then.
    ``world_of`` returns the world in the object. The first such world of a process runs one trial
    as built, and again as restored. If the results differ, the process builds every object anew.
    """

    def __init__(
        self,
        build: Callable[[], T],
        *,
        once: bool = False,
        world_of: Callable[[T], DrivenWorld] | None = None,
    ) -> None:
        value = build()
        self._build = build
        self._value: T | None = value
        self._checkpoint: Checkpoint | None = None
        if once or _Restores.are_exact is False:
            return

        # The generators of a user's scripts cannot be restored.
        with suppress(SnapshotError):
            self._checkpoint = Checkpoint(value)
        if self._checkpoint is None:
            return

        if world_of is not None and _Restores.are_exact is None:
            _Restores.are_exact = _is_exact(self._checkpoint, world_of(value))
        if _Restores.are_exact is False:
            self._checkpoint = None
            self._value = None
        else:
            freeze_reused_world()

    @property
    def size(self) -> int:
        """The number of objects that are kept."""
        return 0 if self._checkpoint is None else self._checkpoint.size

    def reset(self) -> T:
        """Restore or rebuild the object, and return it. Earlier return values become invalid."""
        value = self._value
        if self._checkpoint is not None:
            self._checkpoint.restore()
        else:
            self._value = None
        return self._build() if value is None else value


def _is_exact(checkpoint: Checkpoint, run: DrivenWorld) -> bool:
    """Return whether a trial has the same result before and after a restore."""
    try:
        as_built = _run_probe(run)
        checkpoint.restore()
        return _run_probe(run) == as_built
    except Exception:  # A world that was restored in part can raise anything.
        return False


def _run_probe(run: DrivenWorld) -> tuple[object, ...]:
    """Take the masters' hosts down for a while, or else any host, and return what happened."""
    world, recorder = run
    masters = {store.first_master.process.host.name for store in world.stores.values()}
    for host in sorted(masters) or [min(world.hosts)]:
        fault = ScriptedFault("down", host, world.kernel.now + NS_PER_S, _PROBE_FAULT_NS)
        world.board.schedule_scripted(fault, build_effect(SCRIPT, "down", host, world.targets))

    world.kernel.run_until(world.kernel.now + 2 * _PROBE_FAULT_NS)
    recorder.close()
    return (
        world.kernel.events,
        world.kernel.next_due_ns(),
        list(world.trace.records),
        dict(recorder.classes.totals_ns),
        recorder.writes_lost,
        len(recorder.incidents),
    )
