"""The committed keys of a DCS, and the leases that expire them.

Only the leader expires leases. **A new leader resets every lease to its full TTL**, because it does
not know when the old leader last saw a renewal. This holds for etcd (``Promote`` in
``lease/lessor.go`` of 3.4.23) and for Consul's sessions (``initializeSessionTimers`` in
``consul/session_ttl.go`` of 1.19.2).
"""

from collections.abc import Callable, Mapping
from dataclasses import dataclass
from typing import Final, NamedTuple

from sengu.models.base.stores.dcs import Item, Items, find
from sengu.sim.engine import Kernel
from sengu.sim.grid import Grid
from sengu.sim.state import Entity, hidden, state
from sengu.sim.timer import Timer
from sengu.sim.trace import Trace
from sengu.sim.watch import Watch


class LeaseTimes(NamedTuple):
    """The timing of leases in a DCS.

    Attributes:
        min_ttl_ns: the minimum TTL.
        after_election_ns: the extra time that a new leader grants each lease.
        check_interval_ns: the interval of the leader's expiry check; 0 for immediate expiry.
    """

    min_ttl_ns: int
    after_election_ns: int
    check_interval_ns: int


@dataclass(slots=True, eq=False)
class Lease:
    """A lease on keys in a DCS.

    ``renewals`` is the schedule on which its holder renews it in the steady state.
    """

    ttl_ns: int
    holder: str
    expiry_timer: Timer
    renewals: Grid | None = None


class LeasedKeys(Entity):
    """The committed keys of a DCS; ``revision`` counts the entries of its log.

    ``can_commit`` returns whether a leader with a quorum exists. It is checked only when a lease
    expires, because a writer must already have found the leader.
    """

    trace: Final[Trace]
    can_commit: Final[Callable[[], bool]]
    times: Final[LeaseTimes]
    leases: Final[dict[int, Lease]]
    items: Items = state(())
    implicit_values: Mapping[str, object] = hidden(frozendict())
    revision: int = hidden(1)
    last_lease_id: int = hidden(0)
    leader_since_ns: int = hidden(0)
    renewed_ns: int = hidden(0)

    def __init__(
        self,
        kernel: Kernel,
        store: str,
        trace: Trace,
        can_commit: Callable[[], bool],
        times: LeaseTimes,
    ) -> None:
        super().__init__(kernel, f"{store}/keys")
        self.trace = trace
        self.can_commit = can_commit
        self.times = times
        self.leases = {}
        Watch(kernel, f"{self.path}/commits", can_commit, self._expire_overdue, initial=True)

    # Keys --------------------------------------------------------------------------------------

    @property
    def log_end(self) -> tuple[int, int]:
        """A comparable log position: the revision, and the time of the last renewal.

        Renewals count because a holder that renews its lease also writes a status that is not
        modelled, such as the WAL position in Patroni's member key (``touch_member`` in its
        ``ha.py``).
        """
        grids = (lease.renewals for lease in self.leases.values() if lease.renewals is not None)
        skipped_ns = max(
            (grid.last_tick_at_or_before(self.kernel.now) or 0 for grid in grids), default=0
        )
        return self.revision, max(self.renewed_ns, skipped_ns)

    def get(self, key: str) -> Item | None:
        """Return the item of a key, or None if there is none."""
        return find(self.items, key)

    def put(self, key: str, value: object, session: int = 0) -> Item | None:
        """Write a key; return the item, or None if there is no such lease."""
        if session and session not in self.leases:
            return None
        self.revision += 1
        item = Item(key, value, session, self.revision)
        others = (other for other in self.items if other.key != key)
        self.items = tuple(sorted((*others, item), key=lambda entry: entry.key))
        if key in self.implicit_values:
            self.put_implicitly(key, value)
        return item

    def put_implicitly(self, key: str, value: object) -> None:
        """Record a write that is not simulated in ``implicit_values``. It wakes no watcher."""
        self.implicit_values = frozendict({**self.implicit_values, key: value})

    def delete(self, key: str) -> None:
        """Delete a key if it exists."""
        self.revision += 1
        self.items = tuple(item for item in self.items if item.key != key)

    # Leases ------------------------------------------------------------------------------------

    def grant(self, ttl_ns: int, holder: str = "") -> int:
        """Grant a lease and return its ID."""
        self.last_lease_id += 1
        expiry_timer = Timer(self.kernel, self.path)
        self.leases[self.last_lease_id] = Lease(
            max(ttl_ns, self.times.min_ttl_ns), holder, expiry_timer
        )
        self.renew(self.last_lease_id)
        return self.last_lease_id

    def renew(self, number: int) -> bool:
        """Reset a lease to its full TTL. Return False if it no longer exists."""
        lease = self.leases.get(number)
        if lease is None:
            return False
        lease.renewals, self.renewed_ns = None, self.kernel.now
        self._expire_at(number, self.kernel.now + lease.ttl_ns)
        return True

    def renew_at(self, number: int, ticks: Grid) -> None:
        """Treat a lease as renewed at each of the ``ticks``, until ``stop_renewing``.

        These renewals need no events, which keeps an idle year cheap.
        """
        lease = self.leases.get(number)
        if lease is not None:
            lease.renewals = ticks
            lease.expiry_timer.clear()

    def stop_renewing(self, number: int) -> None:
        """End the periodic renewals. The TTL runs from the last tick."""
        lease = self.leases.get(number)
        if lease is None or lease.renewals is None:
            return
        last_ns = lease.renewals.last_tick_at_or_before(self.kernel.now) or 0
        lease.renewals, self.renewed_ns = None, max(self.renewed_ns, last_ns)
        if last_ns >= self.leader_since_ns:
            self._expire_at(number, last_ns + lease.ttl_ns)
        else:
            self._expire_at(number, self._expiry_after_election(lease))

    def on_new_leader(self) -> None:
        """Reset all leases after an election."""
        self.revision += 1
        self.leader_since_ns = self.kernel.now
        for number, lease in self.leases.items():
            if lease.renewals is None:
                self._expire_at(number, self._expiry_after_election(lease))

    def _expiry_after_election(self, lease: Lease) -> int:
        return self.leader_since_ns + self.times.after_election_ns + lease.ttl_ns

    def _expire_at(self, number: int, at_ns: int) -> None:
        phase = self.kernel.stream(self.path, "expiry", str(number)).uniform_at(at_ns)
        seen_ns = max(at_ns, self.kernel.now) + round(phase * self.times.check_interval_ns)
        self.leases[number].expiry_timer.set(seen_ns, lambda: self._expire(number))

    def _expire_overdue(self, can_commit: bool) -> None:
        """Revoke the leases that expired while the leader had no quorum."""
        if can_commit:
            for number, lease in tuple(self.leases.items()):
                if not lease.expiry_timer.is_pending and lease.renewals is None:
                    self._expire(number)

    def _expire(self, number: int) -> None:
        """Revoke a lease if a leader can commit. Otherwise the next leader resets it."""
        if self.can_commit():
            self.revoke(number)

    def revoke(self, number: int) -> None:
        """End a lease, and delete its keys."""
        self.leases.pop(number).expiry_timer.clear()
        expired_keys = tuple(item.key for item in self.items if item.session == number)
        self.revision += 1
        self.items = tuple(item for item in self.items if item.session != number)
        store = self.path.partition("/")[0]
        self.trace.add(self.kernel.now, store, "lease-expired", keys=" ".join(expired_keys) or "-")
