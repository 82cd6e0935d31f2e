"""Patroni's cache of the keys, and the thread that watches etcd for changes.

Source: ``KVCache`` in ``dcs/etcd3.py`` of Patroni 3.0.2 and 4.1.5. One request reads all keys, and
a second stays open to stream changes. If the watched member stops responding, the cache silently
goes stale until the client switches members, or TCP keepalive closes the connection after the ttl
(``enable_keepalive`` in ``utils.py``).
"""

from collections.abc import Callable
from typing import Final

from sengu.models.base.hosts.thread import Thread, Wait, Work
from sengu.models.base.network.retry_skipper import RetrySkipper
from sengu.models.base.stores.dcs import EtcdConnection, Items
from sengu.models.patroni.dcs import DcsError
from sengu.models.patroni.etcd_client import EtcdClient, RequestFailed
from sengu.sim.clock import NS_PER_S
from sengu.sim.state import Entity, computed, state


class KeyCache(Entity):
    """One Patroni's cached copy of the DCS keys.

    ``watched_member`` is the etcd member that streams changes, or None while the cache is being
    rebuilt. ``stale_items`` is the content at the time the stream stalled, or None while the stream
    is live.
    """

    client: Final[EtcdClient]
    ttl_ns: Final[int]
    thread: Final[Thread]
    attempts: Final[RetrySkipper]
    watched_member: EtcdConnection | None = state(None)
    stale_items: Items | None = state(None)

    def __init__(self, client: EtcdClient, ttl_ns: int) -> None:
        super().__init__(client.kernel, f"{client.path}/cache")
        self.client = client
        self.ttl_ns = ttl_ns
        self.thread = Thread(f"{self.path}/thread", client.process, lambda reason: None)
        draws = self.kernel.stream(self.path, "attempts")
        self.attempts = RetrySkipper(self.kernel, draws, lambda: client.connectivity_state)

    @property
    def items(self) -> Items:
        """The current content of the cache."""
        if self.stale_items is not None:
            return self.stale_items
        return () if self.watched_member is None else self.watched_member.items

    @computed
    def is_watch_live(self) -> bool:
        """Whether the watch is delivering changes."""
        member = self.watched_member
        return member is not None and member.process.running and member.is_reachable

    def on_start(self) -> None:
        """Start the watch."""
        self.thread.run(self._run())

    def settle(self) -> None:
        """Start in the steady state, with a filled cache and a live watch."""
        self.watched_member, self.stale_items = self.client.endpoint, None
        self._watch(self._make_end_check())

    def on_stop(self) -> None:
        """Clear the cache."""
        self.thread.stop()
        self.watched_member = self.stale_items = None

    def _run(self) -> Work[None]:
        while True:
            try:
                yield from self._read_all()
            except RequestFailed, DcsError:
                yield Wait(self.kernel.now + NS_PER_S)
                yield from self.attempts.skip_failures()
            else:
                self.attempts.record_success()
                self._watch(self._make_end_check())
                return

    def _read_all(self) -> Work[None]:
        retry = self.client.retry()
        yield from retry.repeat(
            self.kernel, lambda: self.client.execute("read", lambda: None, retry)
        )
        self.watched_member, self.stale_items = self.client.endpoint, None

    def _make_end_check(self) -> Callable[[], bool]:
        """Return a predicate for whether the current watch connection has ended."""
        member, selection_count = self.watched_member, self.client.selection_count
        assert member is not None
        incarnation = member.process.incarnation

        def has_ended() -> bool:
            return (
                self.client.selection_count != selection_count
                or member.process.incarnation != incarnation
                or member.is_refused
            )

        return has_ended

    def _watch(self, ended: Callable[[], bool]) -> None:
        """Sleep until the connection ends or stalls."""
        self.thread.begin_when(
            lambda: ended() or not self.is_watch_live, lambda: self._recover(ended)
        )

    def _recover(self, ended: Callable[[], bool]) -> Work[None]:
        if not ended() and self.watched_member is not None:
            self.stale_items = self.watched_member.items
            yield Wait(self.kernel.now + self.ttl_ns, lambda: ended() or self.is_watch_live)
            if self.is_watch_live:
                self.stale_items = None
                if not ended():
                    self._watch(ended)
                    return
        self.stale_items, self.watched_member = self.items, None
        yield from self._run()
