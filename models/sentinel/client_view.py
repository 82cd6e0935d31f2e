"""The externally visible state of a Sentinel: its log, and the master that it reports.

Log lines and replies that follow a configuration write appear only when the write has finished.
Source: Redis 7.0.15, ``src/sentinel.c``. ``sentinelVoteLeader``, ``sentinelProcessHelloMessage``
and ``sentinelRefreshInstanceInfo`` write the file before they log; a master switch is logged first.
"""

from functools import partial
from typing import TYPE_CHECKING, Final

from sengu.sim.state import Entity, state
from sengu.sim.watch import Watch
lazy from sengu.models.sentinel.peer_view import PeerView
lazy from sengu.models.sentinel.redis_view import RedisView

if TYPE_CHECKING:
    from sengu.models.sentinel.sentinel import Sentinel


class ClientView(Entity):
    """A Sentinel as its clients see it.

    ``master`` is the answer to ``SENTINEL get-master-addr-by-name``.
    """

    sentinel: Final[Sentinel]
    changes: Final[Watch[str]]
    master: str = state("")

    def __init__(self, sentinel: Sentinel) -> None:
        super().__init__(sentinel.kernel, f"{sentinel.name}/voice")
        self.sentinel = sentinel
        self.master = sentinel.current_master
        self.changes = Watch(
            self.kernel,
            f"{self.path}/master",
            lambda: sentinel.current_master,
            lambda _: sentinel.event_loop.make_visible(self.update),
            initial=self.master,
        )

    def update(self) -> None:
        """Report the Sentinel's current master from now on."""
        self.master = self.sentinel.current_master

    def publish_switch(self, master: str) -> None:
        """Send +switch-master to the subscribed clients."""
        for subscriber in self.sentinel.group.subscribers:
            self.sentinel.event_loop.make_visible(partial(subscriber, self.sentinel, master))

    def record(self, event: str, subject: RedisView | PeerView | None, **details: object) -> None:
        """Trace an event under its name in the real log."""
        sentinel = self.sentinel
        kernel = sentinel.kernel
        trace = sentinel.process.host.trace
        if not trace.enabled:
            return

        fields: dict[str, object] = {}
        if subject is not None:
            fields = {"role": subject.role, "name": subject.address}
        sentinel.event_loop.make_visible(
            lambda: trace.add(kernel.now, sentinel.name, event, **fields, **details)
        )

    def retire(self) -> None:
        """Stop tracking the Sentinel after it has been removed."""
        self.changes.retire()
