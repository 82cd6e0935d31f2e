"""A keepalived track script: a periodic check with ``rise`` and ``fall`` hysteresis.

Source: keepalived 2.2.7, ``vrrp_script_thread`` in ``vrrp_scheduler.c``, and ``vrrp_track.c``.
"""

from collections.abc import Callable
from typing import Final

from sengu.models.base.hosts.process import Process
from sengu.models.keepalived.spec import TrackScriptSpec
from sengu.sim.engine import Kernel
from sengu.sim.grid import Regular
from sengu.sim.state import Entity, state
from sengu.sim.ticker import Ticker


class TrackScript(Entity):
    """A health check script of keepalived.

    ``is_passing`` is its current state, and ``streak`` counts the consecutive results that
    contradict that state.
    """

    process: Final[Process]
    spec: Final[TrackScriptSpec]
    result: Final[Callable[[], bool | None]]
    rank: Final[int]
    is_passing: bool = state(True)
    streak: int = state(0)

    def __init__(
        self,
        kernel: Kernel,
        path: str,
        process: Process,
        spec: TrackScriptSpec,
        result: Callable[[], bool | None],
    ) -> None:
        """Create the script. ``result()`` returns whether a run succeeds, or None on timeout."""
        super().__init__(kernel, path)
        self.process = process
        self.spec = spec
        self.result = result
        self.rank = kernel.claim_rank(f"{path}/timeout")
        self.is_passing = bool(result())
        grid = Regular(kernel.stream(path, "phase").between(0, spec.interval), spec.interval)
        Ticker(kernel, f"{path}/run", grid, self._should_run, self._run)

    @property
    def weight(self) -> int:
        """The script's current contribution to the priority."""
        return self.spec.weight if self.is_passing == (self.spec.weight > 0) else 0

    def _should_run(self) -> bool:
        return self.process.running and (bool(self.result()) != self.is_passing or self.streak > 0)

    def _run(self) -> None:
        succeeded = self.result()
        if succeeded is None:
            wait_ns = self.spec.timeout or self.spec.interval
            self.kernel.call_at(
                self.kernel.now + wait_ns, self.rank, lambda: self._on_result(False)
            )
        else:
            self._on_result(succeeded)

    def _on_result(self, succeeded: bool) -> None:
        if not self.process.running:
            return
        if succeeded == self.is_passing:
            self.streak = 0
            return
        self.streak += 1
        if self.streak >= (self.spec.fall if self.is_passing else self.spec.rise):
            self.is_passing, self.streak = not self.is_passing, 0
