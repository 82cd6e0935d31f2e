"""Patroni's Kubernetes backend: annotations, and each member's own lease timer.

Source: ``Kubernetes`` and ``ObjectCache`` in ``dcs/kubernetes.py`` of Patroni 4.1.4. The Kubernetes
client has the same retries and timeouts as the etcd client, so the model of the etcd client is
reused.

**Nothing expires in the API server.** Each member counts the ttl from when it saw the leader's
annotations change (``_cluster_from_nodes``). After an API server outage the old primary sees its
own last renewal late, and so holds the lock for longer than the others assume. The first member to
write wins, and the other gets a conflict.
"""

from typing import ClassVar, Final

from sengu.models.base.hosts.process import Process
from sengu.models.base.hosts.thread import Wait, Work
from sengu.models.base.stores.dcs import EtcdConnection, Items, find
from sengu.models.base.stores.leased_keys import LeasedKeys
from sengu.models.patroni.dcs import LEADER, Retry
from sengu.models.patroni.etcd3 import Etcd3
from sengu.models.patroni.etcd_client import EtcdClient, RequestFailed
from sengu.sim.alarm import Alarm
from sengu.sim.clock import from_seconds
from sengu.sim.grid import Regular
from sengu.sim.state import Entity, hidden, state
from sengu.sim.watch import Watch

_REPLICA_OFFSET_NS: Final = from_seconds(0.5)
"""The delay from the leader's renewal to a replica's cycle (``watch``)."""
_RETRY_NS: Final = from_seconds(1)
"""The delay between attempts to list the objects (``max_delay`` of its ``Retry``)."""


class Renewals(Entity):
    """The times at which a cluster's leader renews its annotations.

    ``ticks`` is the schedule of the implicit renewals, which skipped cycles make.
    ``explicit_count`` counts the renewals of simulated cycles.
    """

    ticks: Regular | None = state(None)
    explicit_count: int = state(0)
    last_ns: int = hidden(0)

    def latest_ns(self) -> int:
        """Return the time of the latest renewal."""
        last_ns = None if self.ticks is None else self.ticks.last_tick_at_or_before(self.kernel.now)
        return max(self.last_ns, last_ns or 0)

    def record_renewal(self) -> None:
        """Record a renewal now."""
        self.last_ns, self.explicit_count = self.kernel.now, self.explicit_count + 1

    def renew_at(self, ticks: Regular | None) -> None:
        """Renew implicitly at these ticks from now on, or stop if ``ticks`` is None."""
        self.last_ns, self.ticks = self.latest_ns(), ticks


class ApiClient(EtcdClient):
    """The API client. It uses a single Service address, and discovers no other servers."""

    def _refresh_members(self, *, required: bool) -> Work[None]:
        yield from ()


class Kubernetes(Etcd3):
    """The Kubernetes backend of one Patroni.

    ``expiry`` is due when, by this member's clock, the leader's annotations are older than the ttl.
    ``seen_renewal_ns`` is the latest renewal that this member has seen, and ``read_renewal_ns`` is
    the value that ``seen_renewal_ns`` had when the member last read the keys.
    """

    client_class: ClassVar[type[EtcdClient]] = ApiClient
    renewals: Final[Renewals]
    expiry: Final[Alarm]
    read_renewal_ns: int = hidden(0)
    seen_renewal_ns: int = hidden(0)

    def __init__(
        self,
        process: Process,
        members: tuple[EtcdConnection, ...],
        keys: LeasedKeys,
        name: str,
        renewals: Renewals,
        *,
        ttl_ns: int,
        loop_wait_ns: int,
        retry_timeout_ns: int,
        version: str = "4.1",
    ) -> None:
        times = {"loop_wait_ns": loop_wait_ns, "retry_timeout_ns": retry_timeout_ns}
        super().__init__(process, members, keys, name, ttl_ns=ttl_ns, version=version, **times)
        self.renewals = renewals
        self.expiry = Alarm(self.kernel, f"{self.path}/expiry")
        Watch(
            self.kernel,
            f"{self.path}/renewals",
            self._renewal_state,
            self._on_renewal,
            initial=(False, 0),
        )

    # This member's lease clock -----------------------------------------------------------------

    def _renewal_state(self) -> tuple[bool, int]:
        """Return whether implicit renewals are visible, and the number of explicit ones."""
        is_connected = self.cache.watched_member is not None and self.cache.stale_items is None
        return (
            is_connected and self.renewals.ticks is not None,
            self.renewals.explicit_count if is_connected else 0,
        )

    def _on_renewal(self, renewal_state: tuple[bool, int]) -> None:
        if renewal_state[0]:
            self.expiry.disarm()
        elif not self._is_leader():
            # The leader sees its own renewals only at its next read.
            renewal_ns = self.renewals.latest_ns()
            self._observe_renewal(renewal_ns, at_ns=renewal_ns)

    def _is_leader(self) -> bool:
        item = self.keys.get(LEADER)
        return item is not None and item.value == self.name

    def _observe_renewal(self, renewal_ns: int, at_ns: int) -> None:
        """Restart the ttl if this renewal is new."""
        if renewal_ns <= self.seen_renewal_ns:
            return
        self.seen_renewal_ns = renewal_ns
        loops = -(-self.ttl_ns // self.loop_wait_ns)
        self.expiry.arm(at_ns + loops * self.loop_wait_ns + _REPLICA_OFFSET_NS)

    @property
    def items(self) -> Items:
        """The client's cached view of the keys, without a leader whose lease has expired."""
        items = self.cache.items
        return tuple(item for item in items if item.key != LEADER) if self.expiry.due else items

    def get_cluster(self) -> Work[Items]:
        """Return all keys once the cache is filled; raise DcsError on timeout."""
        was_disconnected = self.cache.watched_member is None
        yield from super().get_cluster()
        if was_disconnected:
            # Pods and Endpoints have separate caches that retry independently, so the winner of the
            # leader race is random.
            draws = self.kernel.stream(self.path, "copies")
            yield Wait(self.kernel.now + max(draws.between(0, _RETRY_NS) for _ in range(2)))
        if self._is_leader():
            self._observe_renewal(self.renewals.latest_ns(), at_ns=self.kernel.now)
        self.read_renewal_ns, self.last_read = self.seen_renewal_ns, self.items
        return self.last_read

    # The leader's annotations ------------------------------------------------------------------

    def _refresh(self) -> Work[object]:
        """Create a session once; after that, only the leader's annotations are renewed."""
        return False if self.session else (yield from super()._refresh())

    def renew_at(self, ticks: Regular) -> None:
        """Renew the leader's annotations implicitly at each tick."""
        if self._is_leader():
            self.renewals.renew_at(ticks)

    def stop_renewing(self) -> None:
        """End implicit renewal; the most recent tick is the last renewal."""
        if self._is_leader():
            self.renewals.renew_at(None)

    def attempt_to_acquire_leader(self) -> Work[bool]:
        """Write the leader's annotations unless they changed since the last read."""
        try:
            return (yield from self._call(self._take_free_key, self.client.retry()))
        except RequestFailed:
            return False

    def _take_free_key(self, retry: Retry) -> Work[bool]:
        def take() -> bool:
            unchanged = self.renewals.latest_ns() <= self.read_renewal_ns
            if self.keys.get(LEADER) is not None and not unchanged:
                return False
            return self._annotate()

        return (yield from self._request("write", take, retry))

    def _annotate(self) -> bool:
        self.renewals.renew_at(None)
        self.keys.put(LEADER, self.name, self.session)
        self.renewals.record_renewal()
        return True

    def update_leader(self) -> Work[bool]:
        """Renew the leader's annotations if they are this member's own."""
        leader = find(self.cache.items, LEADER)
        if leader is not None and leader.value != self.name:
            return False
        try:
            return (yield from self._call(self._write_own_key, self.client.retry()))
        except RequestFailed:
            return False

    def _write_own_key(self, retry: Retry) -> Work[bool]:
        def write() -> bool:
            item = self.keys.get(LEADER)
            return (item is None or item.value == self.name) and self._annotate()

        return (yield from self._request("write", write, retry))
