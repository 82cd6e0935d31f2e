"""Calls from one instance to the instances of another application, found by name.

Requests are not simulated one at a time. The resolver's answer says which share of them goes to
which instance first, and each instance serves what it can.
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


class Addressed(NamedTuple):
    """A backend, and the probability that a request goes to it first; ``proxy`` passes it on."""

    backend: Application
    share: float
    proxy: Process | None = None
    is_ordered: bool = False
    """Whether the backends are always tried in the same order."""


class Call(Entity):
    """The requests of one instance to one application."""

    process: Final[Process]
    callee: Final[str]
    spec: Final[CallSpec]
    network: Final[Network]
    resolve: Final[Callable[[], tuple[Addressed, ...]]]

    def __init__(
        self,
        kernel: Kernel,
        process: Process,
        callee: str,
        spec: CallSpec,
        network: Network,
        resolve: Callable[[], tuple[Addressed, ...]],
    ) -> None:
        super().__init__(kernel, f"{process.path}/{callee}")
        self.process = process
        self.callee = callee
        self.spec = spec
        self.network = network
        self.resolve = resolve

    @computed
    def shares(self) -> tuple[Addressed, ...]:
        """The backends of the requests: with ``tries-next-address`` only those that answer."""
        asked = self.resolve()
        if not self.spec.tries_next_address:
            return asked
        reached = [one for one in asked if self._reaches(one)]
        weight = sum(one.share for one in reached)
        if not reached:
            return asked
        if weight == 0 and reached[0].is_ordered:
            return (Addressed(reached[0].backend, 1.0),)
        # Addresses that are never first share the overflow evenly.
        if weight == 0:
            return tuple(Addressed(one.backend, 1 / len(reached)) for one in reached)
        return tuple(Addressed(one.backend, one.share / weight) for one in reached)

    def _reaches(self, asked: Addressed) -> bool:
        proxy, process = asked.proxy, asked.backend.process
        client = End(self.process, self.network)
        if proxy is None:
            return client.hears(process)
        return client.hears(proxy) and End(proxy, self.network).hears(process)

    @computed
    def has_live_backend(self) -> bool:
        """Whether the caller is sending requests to any instance that is alive."""
        targets = self.shares if self.process.running else ()
        return any(target.share > 0.0 and target.backend.process.alive for target in targets)

    def rate_to(self, backend: Application) -> float:
        """Return the requests per second that are sent to ``backend``, arriving or not."""
        targets = self.shares if self.process.running else ()
        share = sum(target.share for target in targets if target.backend is backend)
        return share * self.spec.request_rate

    def load_on(self, backend: Application) -> float:
        """Return how many requests a second arrive at ``backend`` from here."""
        if not self.process.running:
            return 0.0
        asked = [one for one in self.shares if one.backend is backend and self._reaches(one)]
        return sum(one.share for one in asked) * self.spec.request_rate

    def success_for(self, waiting: tuple[str, ...]) -> float:
        """Return the share of requests that succeed: answered in time, and not with an error."""
        return sum(
            one.share * one.backend.success_for(waiting)
            for one in self.shares
            if self._reaches(one)
        )
