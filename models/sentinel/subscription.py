"""A client's subscription to ``+switch-master``, which makes it leave the old master at once."""

from functools import partial
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.models.base.hosts.process import Process
from sengu.models.base.network.resolution import Resolution
from sengu.models.base.network.server import Server
from sengu.sim.state import Entity, state
from sengu.sim.watch import Watch

if TYPE_CHECKING:
    from sengu.models.sentinel.sentinel import Sentinel
    from sengu.models.sentinel.store_failover import Sentinels


class Subscription(Entity):
    """The announcements that one client has received.

    Attributes:
        master: the address in the last announcement.
        preferred: the Sentinel that the client asks first.
    """

    sentinels: Final[Sentinels]
    client: Final[Process]
    master: str = state("")
    preferred: Sentinel | None = state(None)

    def __init__(self, sentinels: Sentinels, client: Process) -> None:
        super().__init__(client.kernel, f"{client.path}/{sentinels.store.name}/subscription")
        self.sentinels = sentinels
        self.client = client
        sentinels.group.subscribers = (*sentinels.group.subscribers, self._on_switch)

    def resolve(self) -> Resolution:
        """Return the master that the client connects to."""
        return self._ask(self.preferred)

    def _ask(self, first: Sentinel | None) -> Resolution:
        resolution = self.sentinels.ask(self.client.host.name, first)
        is_announced = any(server.address == self.master for server in resolution.servers)
        return resolution._replace(is_announced=is_announced)

    def _hears(self, sentinel: Sentinel) -> bool:
        return self.client.listening and self.sentinels.answers(sentinel, self.client.host.name)

    def _on_switch(self, sentinel: Sentinel, master: str) -> None:
        raise NotImplementedError


class SubscriptionToOne(Subscription):
    """go-redis: it listens to one Sentinel, and takes another only if a lookup fails.

    It asks all Sentinels at once, and keeps the first to reply.

    Source: ``MasterAddr``, ``setSentinel`` and ``listen`` in ``sentinel.go`` of go-redis 9.22.
    """

    def __init__(self, sentinels: Sentinels, client: Process) -> None:
        super().__init__(sentinels, client)
        self.preferred = min(sentinels.programs, key=self._rank)

    def resolve(self) -> Resolution:
        """Return the master that the client connects to."""
        return self._ask(self._find_sentinel())._replace(on_lookup=self._choose_sentinel)

    def _choose_sentinel(self) -> None:
        self.preferred = self._find_sentinel()

    def _find_sentinel(self) -> Sentinel | None:
        """Return the client's Sentinel if it answers, or else the nearest one that does."""
        answers = partial(self.sentinels.answers, host=self.client.host.name)
        if self.preferred is not None and answers(self.preferred):
            return self.preferred
        return min(filter(answers, self.sentinels.programs), key=self._rank, default=None)

    def _rank(self, sentinel: Sentinel) -> tuple[int, bool, bool]:
        """Return the sort key of a Sentinel: its round-trip time, then the role of its host.

        Among equally near ones the real choice is a race. The model takes the worst case, a
        Sentinel that can be cut off together with the initial master, or else with a replica.
        """
        host = sentinel.process.host.name
        route = self.sentinels.network.route(self.client.host.name, host)
        round_trip_ns = route.forward.delay_ns + route.back.delay_ns

        group = self.sentinels.store.spec
        return round_trip_ns, host != group.master, host not in group.replicas

    def _on_switch(self, sentinel: Sentinel, master: str) -> None:
        if sentinel is self.preferred and self._hears(sentinel):
            self.master = master


class _Answer(NamedTuple):
    """The master that one incarnation of a client knows; a restart forgets it."""

    incarnation: int = 0
    servers: tuple[Server, ...] = ()


class SubscriptionToAll(Subscription):
    """Jedis: it listens to every Sentinel, and prefers the last announcer until all agree.

    Source: ``currentHostMaster`` and ``MasterListener.run`` in ``JedisSentinelPool.java`` of
    Jedis 3 (commit 003624a9).

    Attributes:
        cached: the last answer, which the client uses while no Sentinel answers.
        missed: the Sentinels whose announcement has not arrived. Once one is reachable, either TCP
            delivers the message, or the client resubscribes and asks for the master.
    """

    cached: _Answer = state(_Answer())
    missed: tuple[Sentinel, ...] = state(())

    def __init__(self, sentinels: Sentinels, client: Process) -> None:
        super().__init__(sentinels, client)
        kernel = self.kernel
        Watch(kernel, f"{self.path}/agreed", self._find_confirmed, self._on_agreed, initial=None)
        Watch(kernel, f"{self.path}/cache", self._read_answer, self._cache, initial=_Answer())
        Watch(kernel, f"{self.path}/missed", self._find_reconnected, self._catch_up, initial=None)

    def resolve(self) -> Resolution:
        """Return the master that the client connects to."""
        resolution = super().resolve()
        incarnation, servers = self.cached
        if resolution.servers or incarnation != self.client.incarnation:
            return resolution
        return resolution._replace(servers=servers)

    def _read_answer(self) -> _Answer:
        return _Answer(self.client.incarnation, self.resolve().servers)

    def _cache(self, answer: _Answer) -> None:
        self.cached = answer

    def _on_switch(self, sentinel: Sentinel, master: str) -> None:
        self.missed = tuple(other for other in self.missed if other is not sentinel)
        if self._hears(sentinel):
            self.master = master
            self.preferred = sentinel
        elif self.client.alive:
            self.missed = (*self.missed, sentinel)

    def _find_reconnected(self) -> Sentinel | None:
        return next(filter(self._hears, self.missed), None)

    def _catch_up(self, sentinel: Sentinel | None) -> None:
        if sentinel is not None:
            self._on_switch(sentinel, sentinel.reported_master)

    def _find_confirmed(self) -> Sentinel | None:
        """Return the last announcer if all Sentinels agree with it."""
        reports = (sentinel.reported_master for sentinel in self.sentinels.programs)
        is_agreed = self.preferred is not None and all(master == self.master for master in reports)
        return self.preferred if is_agreed else None

    def _on_agreed(self, announcer: Sentinel | None) -> None:
        if announcer is self.preferred:
            self.preferred = None
