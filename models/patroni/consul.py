"""Patroni's Consul backend: the session, the leader key, and the time of each request.

Source: ``dcs/consul.py`` of Patroni 3.0.2 and 4.1.5, which do not differ here. Patroni talks to the
agent on its own host.

- **The session TTL is half of Patroni's ttl, and Consul expires a session after twice its TTL**, so
  a session lasts one ttl.
- Health checks never invalidate a session: Patroni's ``checks`` is empty by default.
- The lock delay, during which the key of an expired session cannot be acquired, is 1 ms.
- Each request times out after a third of ``retry_timeout``, and is then retried.

Simplifications: reads and renewals take as long as writes. Patroni sees every change immediately,
whereas the real one watches only the leader key.
"""

from collections.abc import Callable, Hashable
from typing import Final

from sengu.models.base.hosts.process import Process
from sengu.models.base.hosts.thread import Wait, Work
from sengu.models.base.stores.dcs import ConsulApi, Items, find
from sengu.models.base.stores.leased_keys import LeasedKeys
from sengu.models.patroni.dcs import LEADER, Dcs, DcsError, Retry, RetryableError
from sengu.sim.clock import NS_PER_S
from sengu.sim.state import hidden, state
from sengu.sim.watch import Watch


class ConsulDcs(Dcs):
    """The Consul client of one Patroni."""

    api: Final[ConsulApi]
    retry_timeout_ns: Final[int]
    response: tuple[int, int | None] = state((0, None))
    stale_items: Items | None = state(None)
    request_count: int = hidden(0)

    def __init__(
        self,
        process: Process,
        api: ConsulApi,
        keys: LeasedKeys,
        name: str,
        *,
        ttl_ns: int,
        loop_wait_ns: int,
        retry_timeout_ns: int,
    ) -> None:
        super().__init__(process, keys, name, ttl_ns, loop_wait_ns)
        self.api = api
        self.retry_timeout_ns = retry_timeout_ns
        path = f"{self.path}/hears"
        Watch(
            self.kernel,
            path,
            lambda: self.api.can_commit,
            self._on_connectivity_change,
            initial=True,
        )

    # Cached state ------------------------------------------------------------------------------

    @property
    def items(self) -> Items:
        """The client's cached view of the DCS keys."""
        return self.keys.items if self.stale_items is None else self.stale_items

    def _on_connectivity_change(self, is_connected: bool) -> None:
        self.stale_items = None if is_connected else self.keys.items

    def _is_healthy(self) -> bool:
        return self.api.can_commit

    @property
    def connectivity_state(self) -> Hashable:
        """The state that determines whether a call succeeds."""
        return self.api.can_commit

    # Requests ----------------------------------------------------------------------------------

    def _request[T](self, apply: Callable[[], T]) -> Work[T]:
        """Send one request and return its result; raise RetryableError if there is no response."""
        self.request_count += 1
        number, results = self.request_count, list[T]()

        def on_response(status: int | None) -> None:
            self.response = number, status

        self.api.write(lambda: results.append(apply()), on_response)
        limit_ns = self.kernel.now + self.retry_timeout_ns // 3
        yield Wait(limit_ns, lambda: self.response[0] == number)
        if self.response != (number, 200):
            raise RetryableError
        return results[-1]

    def _request_with_retry[T](self, apply: Callable[[], T], retry: Retry | None = None) -> Work[T]:
        """Retry a request until it succeeds; raise DcsError at the deadline."""
        limits = retry or self._new_retry()
        return (yield from limits.repeat(self.kernel, lambda: self._request(apply)))

    def _new_retry(self) -> Retry:
        draws = self.kernel.stream(self.path, "retry")
        return Retry(self.kernel.now, self.retry_timeout_ns, draws)

    def _write(self, key: str, apply: Callable[[], bool]) -> Work[bool]:
        """Send one request; return False if there is no response (``catch_consul_errors``)."""
        try:
            return (yield from self._request(apply))
        except RetryableError:
            return False

    # The session -------------------------------------------------------------------------------

    def _refresh(self, retry: Retry | None = None, *, force: bool = False) -> Work[None]:
        """Renew the session, or create a new one if it has expired."""
        if not force and self.session and self.refreshed_ns + self.loop_wait_ns > self.kernel.now:
            return

        def renew() -> int:
            if self.session and self.keys.renew(self.session):
                return self.session
            # Consul rejects a new session for a node that has left the catalogue
            # (``sessionCreateTxn`` in ``agent/consul/state/session.go``).
            return 0 if self.api.is_leaving else self.keys.grant(self.ttl_ns, self.name)

        def attempt() -> Work[int]:
            session = yield from self._request(renew)
            if not session:
                raise RetryableError
            return session

        self.session = yield from (retry or self._new_retry()).repeat(self.kernel, attempt)
        self.refreshed_ns = self.kernel.now

    # Keys --------------------------------------------------------------------------------------

    def get_cluster(self) -> Work[Items]:
        """Read all keys, or raise DcsError. ``last_read`` is unchanged until the request ends."""
        self.refreshed_ns = -1
        try:
            self.last_read = yield from self._request_with_retry(lambda: self.keys.items)
        except DcsError:
            self.last_read = ()
            raise
        return self.last_read

    def attempt_to_acquire_leader(self) -> Work[bool]:
        """Acquire the leader key if it is free; raise DcsError if Consul is unreachable."""
        retry = self._new_retry()
        yield from self._refresh(retry)
        if retry.stop_ns - self.kernel.now < NS_PER_S:
            raise DcsError
        return (yield from self._request_with_retry(self._acquire, retry))

    def _acquire(self) -> bool:
        """Apply ``PUT ?acquire=``, which succeeds if the key is free or held by this session."""
        item = self.keys.get(LEADER)
        free = item is None or item.session in (0, self.session)
        return free and self.keys.put(LEADER, self.name, self.session) is not None

    def update_leader(self) -> Work[bool]:
        """Renew the session of the leader key; raise DcsError if Consul is unreachable."""
        retry = self._new_retry()
        yield from self._refresh(retry, force=True)
        leader = find(self.last_read, LEADER)
        if leader is None or leader.session != self.session:

            def take_over() -> bool:
                if leader is not None and self._is_unchanged(LEADER, leader.revision):
                    self.keys.delete(LEADER)
                return self._acquire()

            yield from self._request_with_retry(take_over, retry)
        return True

    def delete_leader(self) -> Work[bool]:
        """Release the leader key if this member holds it."""
        leader = find(self.last_read, LEADER)
        if leader is None or leader.value != self.name:
            return False
        return (yield from self.delete(LEADER, leader.revision))
