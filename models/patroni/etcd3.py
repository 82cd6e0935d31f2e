"""Patroni's etcd backend: the lease, the leader key, and the time of each request.

Source: ``Etcd3`` in ``dcs/etcd3.py`` of Patroni 3.0.2 to 4.1.5; the differences are in
``models/patroni/versions.py``. **With a new lease, 3.0.2 overwrites the leader key even if another
member holds it** (``_update_leader``). Later versions write it only if it is free or their own.
"""

from collections.abc import Callable, Hashable, Mapping
from typing import ClassVar, Final

from sengu.models.base.hosts.process import Process
from sengu.models.base.hosts.thread import Wait, Work
from sengu.models.base.stores.dcs import EtcdConnection, Items, Kind, find
from sengu.models.base.stores.leased_keys import LeasedKeys
from sengu.models.patroni.dcs import LEADER, Dcs, DcsError, Retry, RetryableError
from sengu.models.patroni.etcd_client import AllMembersFailed, EtcdClient, RequestFailed
from sengu.models.patroni.key_cache import KeyCache
from sengu.models.patroni.versions import (
    CHECKS_KEY_OWNER,
    DELETES_KEY_BY_NAME,
    RENEWS_IN_EACH_CYCLE,
)
from sengu.sim.clock import NS_PER_S
from sengu.sim.grid import Regular

_RETRIED_KEYS: Final = ("sync",)
"""The unleased keys for which Patroni retries a failed write."""


class Etcd3(Dcs):
    """The etcd backend of one Patroni."""

    client_class: ClassVar[type[EtcdClient]] = EtcdClient
    client: Final[EtcdClient]
    cache: Final[KeyCache]

    def __init__(
        self,
        process: Process,
        members: tuple[EtcdConnection, ...],
        keys: LeasedKeys,
        name: str,
        *,
        ttl_ns: int,
        loop_wait_ns: int,
        retry_timeout_ns: int,
        version: str = "4.1",
    ) -> None:
        super().__init__(process, keys, name, ttl_ns, loop_wait_ns)
        self.client = self.client_class(process, members, retry_timeout_ns, version)
        self.cache = KeyCache(self.client, ttl_ns)

    # Cached state ------------------------------------------------------------------------------

    @property
    def items(self) -> Items:
        """The client's cached view of the DCS keys."""
        return self.cache.items

    def _is_healthy(self) -> bool:
        member = self.client.endpoint
        return (
            member.is_reachable
            and member.process.running
            and member.can_serve("write")
            and self.cache.watched_member is member
            and self.cache.stale_items is None
        )

    @property
    def connectivity_state(self) -> Hashable:
        """The state that determines whether a call succeeds."""
        return self.client.connectivity_state

    # Process lifecycle -------------------------------------------------------------------------

    def on_start(self) -> None:
        """Start the client and the key cache."""
        self.client.on_start()
        self.cache.on_start()

    def settle(
        self, member: object, others: Mapping[str, object] | None = None, *, is_leader: bool
    ) -> None:
        """Start in the steady state, with a filled key cache."""
        self.client.endpoint.open()
        super().settle(member, others, is_leader=is_leader)
        self.cache.settle()

    def on_stop(self) -> None:
        """Stop renewing the lease, and clear the key cache."""
        super().on_stop()
        self.cache.on_stop()

    def on_resume(self) -> None:
        """Continue after Patroni was suspended."""
        self.cache.thread.on_resume()

    # Errors ------------------------------------------------------------------------------------

    def _call[T](self, call: Callable[[Retry], Work[T]], retry: Retry) -> Work[T]:
        """Retry a call; raise DcsError at the deadline, or RequestFailed if it is rejected."""
        try:
            return (yield from retry.repeat(self.kernel, lambda: call(retry)))
        except AllMembersFailed as error:
            raise DcsError from error

    def _catch_errors[T](self, work: Work[T]) -> Work[bool]:
        """Run a call, and return False instead of raising (``catch_etcd_errors``)."""
        try:
            return bool((yield from work))
        except DcsError, RequestFailed, RetryableError:
            return False

    # The lease ---------------------------------------------------------------------------------

    def _refresh(self) -> Work[object]:
        try:
            return (yield from self._call(self._refresh_lease, self.client.retry()))
        except RequestFailed as error:
            raise DcsError from error

    def _refresh_lease(self, retry: Retry, *, force: bool = False) -> Work[bool]:
        """Renew the lease, or replace it if it has expired; return whether it was replaced."""
        if not force and self.session and self.refreshed_ns + self.loop_wait_ns > self.kernel.now:
            return False
        if self.session:
            renewed = yield from self._request(
                "renew", lambda: self.keys.renew(self.session), retry
            )
            self.session = self.session if renewed else 0
        is_new = not self.session
        if is_new:
            self.session = yield from self._request(
                "write", lambda: self.keys.grant(self.ttl_ns), retry
            )
        self.refreshed_ns = self.kernel.now
        return is_new

    def _request[T](self, kind: Kind, apply: Callable[[], T], retry: Retry | None) -> Work[T]:
        """Send one request and return its result."""
        answers: list[T] = []
        yield from self.client.execute(kind, lambda: answers.append(apply()), retry)
        return answers[-1]

    def renew_at(self, ticks: Regular) -> None:
        """Renew the lease implicitly at each tick, while idle cycles are skipped.

        A 3.0 replica renews only at every other tick, because the tick in between comes less than
        ``loop_wait`` after the last renewal's response (``_do_refresh_lease``).
        """
        leader = find(self.items, LEADER)
        is_follower = leader is None or leader.value != self.name
        if is_follower and not RENEWS_IN_EACH_CYCLE.applies_to(self.client.version):
            draw = self.kernel.stream(self.path, "renewals").uniform_at(self.kernel.now)
            first_ns = ticks.phase_ns - (ticks.period_ns if draw < 0.5 else 0)
            ticks = Regular(first_ns, 2 * ticks.period_ns)
        super().renew_at(ticks)

    # The leader key ----------------------------------------------------------------------------

    def get_cluster(self) -> Work[Items]:
        """Return all keys once the cache is filled; raise DcsError on timeout."""
        limit_ns = self.kernel.now + self.client.retry_timeout_ns
        yield Wait(limit_ns, lambda: self.cache.watched_member is not None)
        if self.cache.watched_member is None:
            self.last_read = ()
            raise DcsError
        self.last_read = self.items
        return self.last_read

    def attempt_to_acquire_leader(self) -> Work[bool]:
        """Create the leader key if it is absent; raise DcsError if etcd is unreachable."""
        retry = self.client.retry()
        try:
            yield from self._call(self._refresh_lease, retry)
            self._require_one_second_left(retry)
            taken = yield from self._call(self._take_free_key, retry)
            if not taken and self.session not in self.keys.leases:
                self.session = 0
                yield from self._call(self._refresh_lease, retry)
                self._require_one_second_left(retry)
                taken = yield from self._call(self._take_free_key, retry)
        except RequestFailed:
            return False
        return taken

    def _require_one_second_left(self, retry: Retry) -> None:
        if retry.stop_ns - self.kernel.now < NS_PER_S:
            raise DcsError

    def _take_free_key(self, retry: Retry) -> Work[bool]:
        def take() -> bool:
            free = self.keys.get(LEADER) is None
            return free and self.keys.put(LEADER, self.name, self.session) is not None

        return (yield from self._request("write", take, retry))

    def update_leader(self) -> Work[bool]:
        """Renew the lease of the leader key; raise DcsError if etcd is unreachable."""
        retry = self.client.retry()
        try:
            yield from self._call(lambda limits: self._refresh_lease(limits, force=True), retry)
            leader = find(self.last_read, LEADER)
            if leader is not None and leader.session == self.session:
                return True
            self._require_one_second_left(retry)
            written = yield from self._call(self._write_own_key, retry)
        except RequestFailed:
            return False
        return written or not CHECKS_KEY_OWNER.applies_to(self.client.version)

    def _write_own_key(self, retry: Retry) -> Work[bool]:
        """Attach the leader key to the new lease; 3.0.2 does not check who holds it."""

        def write() -> bool:
            item = self.keys.get(LEADER)
            ignores_owner = not CHECKS_KEY_OWNER.applies_to(self.client.version)
            may_write = item is None or item.value == self.name or ignores_owner
            return may_write and self.keys.put(LEADER, self.name, self.session) is not None

        return (yield from self._request("write", write, retry))

    def delete_leader(self) -> Work[bool]:
        """Release the leader key if this member holds it."""
        leader = find(self.last_read, LEADER)
        by_name = DELETES_KEY_BY_NAME.applies_to(self.client.version)
        if not by_name and (leader is None or leader.value != self.name):
            return False

        def delete() -> bool:
            item = self.keys.get(LEADER)
            if item is None or item.value != self.name:
                return False
            self.keys.delete(LEADER)
            return True

        return (yield from self._write(LEADER, delete))

    # Other keys --------------------------------------------------------------------------------

    def _on_member_write_failed(self) -> None:
        if self.session not in self.keys.leases:
            self.session = 0

    def _write(self, key: str, apply: Callable[[], bool]) -> Work[bool]:
        if key not in _RETRIED_KEYS:
            return (yield from self._catch_errors(self._request("write", apply, None)))
        work = self._call(lambda retry: self._request("write", apply, retry), self.client.retry())
        return (yield from self._catch_errors(work))
