"""Patroni's interface to its distributed configuration store (DCS).

Source: ``AbstractDCS`` in ``patroni/dcs/__init__.py``. The backends are in ``etcd3.py``,
``consul.py`` and ``kubernetes.py``.

Blocking calls are generators that run on Patroni's thread (``thread.py``). They take as long as in
the real client, so an unresponsive server costs the full timeouts.
"""

from collections.abc import Callable, Hashable, Mapping
from typing import Final

from sengu.models.base.hosts.process import Process
from sengu.models.base.hosts.thread import Wait, Work
from sengu.models.base.network.retry_skipper import RetrySkipper
from sengu.models.base.stores.dcs import Items, find
from sengu.models.base.stores.leased_keys import LeasedKeys
from sengu.sim.clock import from_seconds
from sengu.sim.engine import Kernel
from sengu.sim.grid import Regular
from sengu.sim.state import Entity, computed, hidden, state
from sengu.sim.streams import Stream

LEADER: Final = "leader"


class DcsError(Exception):
    """The DCS did not respond before the deadline (Patroni's ``DCSError``)."""


class RetryableError(Exception):
    """A request failed, and may be retried."""


class Retry:
    """The deadline and backoff of a retried call.

    Source: ``Retry`` in Patroni's ``utils.py``, as ``dcs/etcd.py`` and ``dcs/consul.py`` use it.
    """

    def __init__(self, now_ns: int, deadline_ns: int, draws: Stream) -> None:
        self.stop_ns = now_ns + deadline_ns
        self.draws = draws
        self._delay_s = 0.1

    def next_wait_ns(self) -> int:
        """Return the delay before the next attempt, and increase the backoff."""
        wait_s = self._delay_s + self.draws.between(0, 81) / 100
        self._delay_s = min(2 * self._delay_s, 1.0)
        return from_seconds(wait_s)

    def repeat[T](self, kernel: Kernel, call: Callable[[], Work[T]]) -> Work[T]:
        """Repeat a call while it raises RetryableError; raise DcsError at the deadline."""
        while True:
            try:
                return (yield from call())
            except RetryableError:
                next_attempt_ns = kernel.now + self.next_wait_ns()
            if next_attempt_ns >= self.stop_ns:
                raise DcsError
            yield Wait(next_attempt_ns)


class Dcs(Entity):
    """The DCS client of one Patroni. The value of the ``leader`` key is the leader's name.

    A call returns False if the DCS rejects it, because the key is taken or has changed. ``session``
    is the ID of the lease, or 0. ``last_read`` holds the keys as the last cycle read them;
    conditional updates compare against these values.
    """

    process: Final[Process]
    keys: Final[LeasedKeys]
    name: Final[str]
    ttl_ns: Final[int]
    loop_wait_ns: Final[int]
    session: int = state(0)
    refreshed_ns: int = hidden(-1)
    last_read: Items = hidden(())

    def __init__(
        self, process: Process, keys: LeasedKeys, name: str, ttl_ns: int, loop_wait_ns: int
    ) -> None:
        super().__init__(process.kernel, f"{process.path}/dcs")
        self.process = process
        self.keys = keys
        self.name = name
        self.ttl_ns = ttl_ns
        self.loop_wait_ns = loop_wait_ns

    # Cached state ------------------------------------------------------------------------------

    @property
    def items(self) -> Items:
        """The client's cached view of the DCS keys."""
        raise NotImplementedError

    @computed
    def is_available(self) -> bool:
        """Whether every call would succeed immediately, and ``items`` is up to date."""
        return self.session > 0 and self.process.running and self._is_healthy()

    def _is_healthy(self) -> bool:
        """Return whether the DCS responds and the cache is complete."""
        raise NotImplementedError

    @property
    def connectivity_state(self) -> Hashable:
        """The state that determines whether a call succeeds, such as which servers answer."""
        raise NotImplementedError

    # Process lifecycle -------------------------------------------------------------------------

    def settle(
        self, member: object, others: Mapping[str, object] | None = None, *, is_leader: bool
    ) -> None:
        """Start in the steady state: connected, with a lease and this member's keys.

        ``others`` are additional keys without a lease.
        """
        self.session = self.keys.grant(self.ttl_ns, self.name)
        self.keys.put(f"members/{self.name}", member, self.session)
        if is_leader:
            self.keys.put(LEADER, self.name, self.session)
        for key, value in (others or {}).items():
            self.keys.put(key, value)

    def on_start(self) -> None:
        """Connect after Patroni has started."""

    def on_stop(self) -> None:
        """Stop renewing the lease after Patroni has died."""
        self.stop_renewing()
        self.session, self.refreshed_ns, self.last_read = 0, -1, ()

    def on_resume(self) -> None:
        """Continue after Patroni was suspended."""

    # The lease ---------------------------------------------------------------------------------

    def connect(self) -> Work[None]:
        """Wait indefinitely until a lease is granted."""
        draws = self.kernel.stream(self.path, "connect")
        attempts = RetrySkipper(self.kernel, draws, lambda: self.connectivity_state)
        while not self.session:
            try:
                yield from self._refresh()
            except DcsError:
                yield Wait(self.kernel.now + from_seconds(5))
                yield from attempts.skip_failures()

    def _refresh(self) -> Work[object]:
        """Renew the lease if due, or get a new one if it has expired; raise DcsError on failure."""
        raise NotImplementedError

    def renew_at(self, ticks: Regular) -> None:
        """Renew the lease implicitly at each tick, while idle cycles are skipped.

        This continues until ``stop_renewing``, or until an explicit renewal.
        """
        self.keys.renew_at(self.session, ticks)

    def stop_renewing(self) -> None:
        """End implicit renewal; the most recent tick is the last renewal."""
        self.keys.stop_renewing(self.session)

    # The leader key ----------------------------------------------------------------------------

    def get_cluster(self) -> Work[Items]:
        """Read all keys; raise DcsError if the DCS is unreachable."""
        raise NotImplementedError

    def attempt_to_acquire_leader(self) -> Work[bool]:
        """Create the leader key if it is absent; raise DcsError if the DCS is unreachable."""
        raise NotImplementedError

    def update_leader(self) -> Work[bool]:
        """Renew the lease of the leader key; raise DcsError if the DCS is unreachable."""
        raise NotImplementedError

    def delete_leader(self) -> Work[bool]:
        """Release the leader key if this member holds it."""
        raise NotImplementedError

    # Other keys --------------------------------------------------------------------------------

    def touch_member(self, value: object) -> Work[bool]:
        """Renew the lease, and write ``members/<name>`` if the value differs."""
        key = f"members/{self.name}"
        try:
            yield from self._refresh()
        except DcsError:
            return False
        item = find(self.last_read, key)
        if item is not None and (item.session, item.value) == (self.session, value):
            return True
        written = yield from self._write(
            key, lambda: self.keys.put(key, value, self.session) is not None
        )
        if not written:
            self._on_member_write_failed()
        return written

    def _on_member_write_failed(self) -> None:
        """Handle a failed write of the member key."""

    def put(self, key: str, value: object, revision: int | None = None) -> Work[bool]:
        """Write a key without a lease; with ``revision``, as a compare-and-swap."""

        def write() -> bool:
            return self._is_unchanged(key, revision) and self.keys.put(key, value) is not None

        return (yield from self._write(key, write))

    def delete(self, key: str, revision: int | None = None) -> Work[bool]:
        """Delete a key; with ``revision``, only if it is unchanged."""

        def delete() -> bool:
            unchanged = self._is_unchanged(key, revision)
            if unchanged:
                self.keys.delete(key)
            return unchanged

        return (yield from self._write(key, delete))

    def _write(self, key: str, apply: Callable[[], bool]) -> Work[bool]:
        """Apply a change to a key; return False if it is rejected or there is no response."""
        raise NotImplementedError

    def _is_unchanged(self, key: str, revision: int | None) -> bool:
        item = self.keys.get(key)
        return revision is None or revision == (0 if item is None else item.revision)
