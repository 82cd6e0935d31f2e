"""A client's subscription to ``+switch-master``, which makes it leave the old master at once.

Jedis subscribes to every Sentinel (``MasterListener`` in ``JedisSentinelPool.java`` of Jedis 3),
and go-redis only to the one that it asks (``setSentinel`` and ``listen`` in ``sentinel.go`` of
9.22). A client that does not reach a Sentinel when that publishes the message misses it.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from sengu.models.base.hosts.process import Process
from sengu.models.base.network.resolution import Resolution
from sengu.sim.state import Entity, state
from sengu.sim.watch import Watch

if TYPE_CHECKING:
    from sengu.models.sentinel.sentinel import Sentinel
    from sengu.models.sentinel.sentinels import Sentinels


class Subscription(Entity):
    """The announcements that one client has received.

    Attributes:
        to_all: whether it subscribes to every Sentinel.
        master: the address in the last announcement.
        announcer: the Sentinel that sent it, which the client trusts until all Sentinels agree.
    """

    sentinels: Final[Sentinels]
    client: Final[Process]
    to_all: Final[bool]
    master: str = state("")
    announcer: Sentinel | None = state(None)

    def __init__(self, sentinels: Sentinels, client: Process, *, to_all: bool) -> None:
        super().__init__(client.kernel, f"{client.path}/{sentinels.store.name}/subscription")
        self.sentinels = sentinels
        self.client = client
        self.to_all = to_all
        sentinels.group.subscribers = (*sentinels.group.subscribers, self._on_switch)
        Watch(self.kernel, f"{self.path}/agreed", self._is_agreed, self._on_agreed, initial=False)

    def resolve(self) -> Resolution:
        """Return the master that the client connects to."""
        resolution = self.sentinels.ask(self.client.host.name, self.announcer)
        is_announced = any(server.address == self.master for server in resolution.servers)
        return resolution._replace(is_announced=is_announced)

    def _on_switch(self, sentinel: Sentinel, master: str) -> None:
        preferred = sentinel if self.to_all else self.announcer
        source = self.sentinels.find_answering(self.client.host.name, preferred)
        if source is sentinel and self.client.listening:
            self.master = master
            self.announcer = sentinel

    def _is_agreed(self) -> bool:
        if self.announcer is None:
            return False
        return all(sentinel.reported_master == self.master for sentinel in self.sentinels.programs)

    def _on_agreed(self, is_agreed: bool) -> None:
        if is_agreed:
            self.announcer = None
