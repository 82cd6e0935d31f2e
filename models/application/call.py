"""Calls from one instance to the instances of another application.

Requests are not simulated individually. The resolver's answer determines the share of requests that
try each instance first, and each instance serves as many as it can.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.models.application.spec import CallSpec
from sengu.models.base.hosts.process import Process
from sengu.models.base.network.connection import End
from sengu.sim.engine import Kernel
from sengu.sim.network import Network
from sengu.sim.state import Entity, computed

if TYPE_CHECKING:
    from sengu.models.application.application import Application


class BackendShare(NamedTuple):
    """A backend, the probability that a request tries it first, and an optional proxy."""

    backend: Application
    share: float
    proxy: Process | None = None
    is_ordered: bool = False
    """Whether the backends are always tried in the same order."""


class Call(Entity):
    """The calls that one instance makes to another application."""

    process: Final[Process]
    callee: Final[str]
    spec: Final[CallSpec]
    network: Final[Network]
    resolve: Final[Callable[[], tuple[BackendShare, ...]]]

    def __init__(
        self,
        kernel: Kernel,
        process: Process,
        callee: str,
        spec: CallSpec,
        network: Network,
        resolve: Callable[[], tuple[BackendShare, ...]],
    ) -> None:
        super().__init__(kernel, f"{process.path}/{callee}")
        self.process = process
        self.callee = callee
        self.spec = spec
        self.network = network
        self.resolve = resolve

    @computed
    def shares(self) -> tuple[BackendShare, ...]:
        """The backends that get the requests. ``tries-next-address`` skips unreachable ones."""
        targets = self.resolve()
        if not self.spec.tries_next_address:
            return targets
        reachable = [target for target in targets if self._reaches(target)]
        weight = sum(target.share for target in reachable)
        if not reachable:
            return targets
        if weight == 0 and reachable[0].is_ordered:
            return (BackendShare(reachable[0].backend, 1.0),)
        # No reachable address is ever tried first, so all of them get an equal share.
        if weight == 0:
            return tuple(BackendShare(target.backend, 1 / len(reachable)) for target in reachable)
        return tuple(BackendShare(target.backend, target.share / weight) for target in reachable)

    def _reaches(self, target: BackendShare) -> bool:
        proxy, process = target.proxy, target.backend.process
        client = End(self.process, self.network)
        if proxy is None:
            return client.receives_from(process)
        return client.receives_from(proxy) and End(proxy, self.network).receives_from(process)

    @computed
    def has_live_backend(self) -> bool:
        """Whether the caller is sending requests to any instance that is alive."""
        targets = self.shares if self.process.running else ()
        return any(target.share > 0.0 and target.backend.process.alive for target in targets)

    def rate_to(self, backend: Application) -> float:
        """Return the requests per second that are sent to ``backend``, even if they are lost."""
        targets = self.shares if self.process.running else ()
        share = sum(target.share for target in targets if target.backend is backend)
        return share * self.spec.request_rate

    def load_on(self, backend: Application) -> float:
        """Return the requests per second that arrive at ``backend`` from this caller."""
        if not self.process.running:
            return 0.0
        targets = [
            target for target in self.shares if target.backend is backend and self._reaches(target)
        ]
        return sum(target.share for target in targets) * self.spec.request_rate

    def success_share_for(self, call_stack: tuple[str, ...]) -> float:
        """Return the share of requests that are answered in time and without an error."""
        return sum(
            target.share * target.backend.success_share_for(call_stack)
            for target in self.shares
            if self._reaches(target)
        )
