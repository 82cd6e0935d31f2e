"""``min-replicas-to-write``: a master counts the replicas with a recent ACK.

Source: Redis 7.0.15, ``refreshGoodSlavesCount`` in ``src/replication.c``. Replicas send an ACK once
a second, and the master compares whole seconds once a second. With ``min-replicas-max-lag`` 10, a
partitioned replica therefore stops counting after 9.6 to 11.5 s (measured with Redis 7.0.15, median
10.6 s). A replica whose connection is reset stops counting at once.

A partitioned master does not learn that its replicas have switched to another master, so they count
until their last ACK is too old. A restarted master has no replicas until they reconnect.
"""

from typing import Final

from sengu.models.redis.replication import Replication
from sengu.models.redis.server import RedisServer
from sengu.sim.alarm import Alarm
from sengu.sim.clock import NS_PER_S
from sengu.sim.network import Route
from sengu.sim.state import Entity, state
from sengu.sim.watch import Watch


class Acknowledgements(Entity):
    """A master's view of one replica: whether it is ``connected``, and whether it lags."""

    master: Final[RedisServer]
    link: Final[Replication]
    route: Final[Route]
    lag: Final[Alarm]
    connected: bool = state(False)

    def __init__(self, master: RedisServer, link: Replication) -> None:
        kernel = master.kernel
        replica = link.server
        super().__init__(kernel, f"{master.address}<{replica.address}/acknowledgements")
        self.master = master
        self.link = link
        self.route = master.network.route(master.process.host.name, replica.process.host.name)
        self.lag = Alarm(kernel, f"{self.path}/lag")

        Watch(
            kernel,
            f"{self.path}/flows",
            lambda: self._is_acknowledging,
            self._on_flow_changed,
            initial=False,
        )
        Watch(
            kernel, f"{self.path}/closed", lambda: self._is_closed, self._on_closed, initial=False
        )
        Watch(
            kernel, f"{self.path}/resets", lambda: master.resets, self._on_master_reset, initial=0
        )

    @property
    def is_good_replica(self) -> bool:
        """Whether the replica counts towards ``min-replicas-to-write``."""
        return self.connected and not self.lag.due

    @property
    def _is_acknowledging(self) -> bool:
        return self.link.server.master is self.master and self.link.acks_reach_master

    @property
    def _is_closed(self) -> bool:
        """Whether the master has noticed that the replica's connection is closed."""
        replica = self.link.server
        streams = (
            replica.process.alive
            and replica.master is self.master
            and self.link.phase == "streaming"
        )
        return not streams and self.route.open and replica.process.host.running

    def _on_flow_changed(self, flows: bool) -> None:
        if flows:
            self.connected = True
            self.lag.disarm()
            return

        lag_ns = self.master.spec.min_replicas_max_lag + self._extra_lag_ns()
        self.lag.arm(self.kernel.now + lag_ns)

    def _extra_lag_ns(self) -> int:
        """Draw how long a replica still counts after ``min-replicas-max-lag``: 0 to 2 s, in ns.

        The phases of the master's clock (``fraction``) and of its cron are shared by all replicas
        that go silent together. The age of the last ACK differs between replicas.
        """
        now = self.kernel.now
        fraction = self.kernel.stream(self.master.path, "second").uniform_at(now)
        cron = self.kernel.stream(self.master.path, "cron").uniform_at(now)
        age = self.kernel.stream(self.path, "last-ack").uniform_at(now)

        this_second = 1.0 if age < fraction else 0.0
        return round((this_second - fraction + cron) * NS_PER_S)

    def _on_master_reset(self, _resets: int) -> None:
        """Drop the replica, because the master has died or changed its role."""
        self._on_closed(not self._is_acknowledging)

    def _on_closed(self, closed: bool) -> None:
        if closed:
            self.connected = False
            self.lag.disarm()


def count_good_replicas(master: RedisServer, links: tuple[Replication, ...]) -> None:
    """Keep ``master.good_replicas`` up to date, if ``min-replicas-to-write`` is set."""
    if master.spec.min_replicas_to_write == 0:
        return

    replicas = tuple(Acknowledgements(master, link) for link in links if link.server is not master)

    def count() -> int:
        return sum(replica.is_good_replica for replica in replicas)

    def store(good: int) -> None:
        master.good_replicas = good

    Watch(master.kernel, f"{master.path}/good-replicas", count, store, initial=0)
