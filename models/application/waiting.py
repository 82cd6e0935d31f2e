"""Requests that wait for a connection across a partition, and succeed because it heals in time.

A request is classed when it is sent, so this needs the time at which the partition will end. That
is unknown if an operator must repair it; the last requests then count as failed. Measurements: the
scenario ``drop-return`` in ``tests/fidelity/data/hosts-real``.
"""

from collections.abc import Callable
from typing import Final

from sengu.sim.clock import FOREVER_NS
from sengu.sim.engine import Kernel
from sengu.sim.network import Route
from sengu.sim.state import Entity, hidden, state
from sengu.sim.timer import Timer
from sengu.sim.watch import Watch

_Blockages = tuple[tuple[Route, int], ...]
"""Routes, each with the number of faults that drop its packets."""


class WaitingCalls(Entity):
    """The requests of one caller that get no answer to their first SYN.

    ``read_silent`` returns the routes of such requests. ``healing`` holds those routes that will be
    open for the last SYN of a request that is sent now, which follows after ``last_syn_ns``.
    """

    last_syn_ns: Final[int]
    read_silent: Final[Callable[[], tuple[Route, ...]]]
    timer: Final[Timer]
    silent: tuple[Route, ...] = hidden(())
    healing: tuple[Route, ...] = state(())

    def __init__(
        self,
        kernel: Kernel,
        path: str,
        last_syn_ns: int,
        read_silent: Callable[[], tuple[Route, ...]],
    ) -> None:
        super().__init__(kernel, path)
        self.last_syn_ns = last_syn_ns
        self.read_silent = read_silent
        self.timer = Timer(kernel, path)

        none: _Blockages = ()
        Watch(kernel, f"{path}/silent", self._read_blockages, self._on_change, initial=none)

    def _read_blockages(self) -> _Blockages:
        # The count shows a further fault, which can postpone the end.
        routes = self.read_silent()
        return tuple((route, route.forward.dropping + route.back.dropping) for route in routes)

    def _on_change(self, blockages: _Blockages) -> None:
        self.silent = tuple(route for route, _ in blockages)
        self._update()

    def _update(self) -> None:
        horizon_ns = self.kernel.now + self.last_syn_ns
        self.healing = tuple(route for route in self.silent if route.heals_ns <= horizon_ns)

        later_ns = (route.heals_ns for route in self.silent if route.heals_ns > horizon_ns)
        next_ns = min(later_ns, default=FOREVER_NS)
        if next_ns < FOREVER_NS:
            self.timer.set(next_ns - self.last_syn_ns, self._update)
        else:
            self.timer.clear()
