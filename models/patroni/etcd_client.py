"""Patroni's etcd client: member selection, per-member timeouts and failover.

Source: ``AbstractEtcdClientWithFailover`` in ``dcs/etcd.py`` and ``Retry`` in ``utils.py`` of
Patroni 3.0.2 and 4.1.5. ``retry_timeout`` is split equally among the members. An unresponsive
member uses up its share of that time, or half its share if no connection is open. **After such a
failure the client refreshes the member list**, which has no deadline and may take as long again.

Simplification: the periodic refresh of the member list, every ``10 * ttl``, takes no time.
"""

from collections.abc import Callable
from contextlib import suppress
from typing import Final

from sengu.models.base.hosts.process import Process
from sengu.models.base.hosts.thread import Wait, Work
from sengu.models.base.stores.dcs import EtcdConnection, Kind, Limits, Outcome
from sengu.models.patroni.dcs import Retry, RetryableError
from sengu.models.patroni.versions import FAILSAFE_SURVIVES_REFRESH_ERROR, TRIES_NEXT_MEMBER
from sengu.sim.clock import NS_PER_S, from_seconds
from sengu.sim.state import Entity, hidden, state
from sengu.sim.streams import Stream

# Header and body are sent separately, and Patroni's ``Etcd3`` does not set TCP_NODELAY
# (``set_socket_options``). With Nagle's algorithm the body waits for the header's ACK, which Linux
# delays by 40 ms on a reused connection. Measured: 43 to 50 ms per request, and 3 ms on a new
# connection (tests/fidelity/data/own/etcd_client.csv).
_DELAYED_ACK_NS: Final = from_seconds(0.043)


class RequestFailed(Exception):
    """A request was rejected, or failed without a retry (``EtcdException``)."""


class AllMembersFailed(RequestFailed):
    """No member responded (``EtcdConnectionFailed``)."""


def split_timeout(members: int, timeout_ns: int) -> tuple[int, int, int]:
    """Return the number of members to try, the timeout per attempt, and the attempts per member.

    Each member gets at least a second. If time is short, fewer members are tried, possibly none
    (``_calculate_timeouts``).
    """
    tries, max_tries = 1, 4 - min(members, 3)
    while members > 0:
        try_timeout_ns = timeout_ns // members
        if try_timeout_ns >= NS_PER_S:
            while tries < max_tries and try_timeout_ns // (tries + 1) >= NS_PER_S:
                tries += 1
            return members, try_timeout_ns // tries, tries
        members, max_tries = members - 1, 1
    return 0, 0, 1


class EtcdClient(Entity):
    """Patroni's etcd client, which fails over between members.

    ``selection_count`` counts the endpoint selections; each one restarts the key cache's watch.
    ``shuffled`` is the order in which requests try the members, and ``in_set_order`` the order in
    which a refresh of the member list does.
    """

    process: Final[Process]
    members: Final[tuple[EtcdConnection, ...]]
    version: Final[str]
    retry_timeout_ns: Final[int]
    draws: Final[Stream]
    endpoint_index: int = state(0)
    selection_count: int = state(0)
    shuffled: tuple[EtcdConnection, ...] = hidden(())
    in_set_order: tuple[EtcdConnection, ...] = hidden(())
    must_reload: bool = hidden(False)

    def __init__(
        self,
        process: Process,
        members: tuple[EtcdConnection, ...],
        retry_timeout_ns: int,
        version: str,
    ) -> None:
        super().__init__(process.kernel, f"{process.path}/etcd")
        self.process = process
        self.members = members
        self.version = version
        self.retry_timeout_ns = retry_timeout_ns
        self.draws = self.kernel.stream(self.path, "client")
        self.on_start()

    @property
    def endpoint(self) -> EtcdConnection:
        """The member that is tried first: the last one that responded."""
        return self.members[self.endpoint_index]

    @property
    def connectivity_state(self) -> tuple[object, ...]:
        """The state that decides whether a request is served. Observable."""
        return tuple(
            (
                member.is_reachable,
                member.is_refused,
                member.process.running,
                member.can_serve("write"),
            )
            for member in self.members
        )

    def on_start(self) -> None:
        """Start with a random member: Patroni shuffles its list, and set order is arbitrary."""
        self._close()
        self.shuffled = self.draws.shuffled(self.members)
        self.in_set_order = self.draws.shuffled(self.members)
        self.must_reload = False
        self.choose(self.shuffled[0])

    def choose(self, member: EtcdConnection) -> None:
        """Make this member the endpoint."""
        self.endpoint_index = self.members.index(member)
        self.selection_count += 1

    def _close(self) -> None:
        """Close all connections, as urllib3's pool does after an error (``http.clear``)."""
        for member in self.members:
            member.close()

    def retry(self) -> Retry:
        """Return the deadline and backoff for a call that starts now."""
        return Retry(self.kernel.now, self.retry_timeout_ns, self.draws)

    # One request -------------------------------------------------------------------------------

    def execute(self, kind: Kind, apply: Callable[[], object], retry: Retry | None) -> Work[None]:
        """Send a request to any member, or raise RequestFailed (``api_execute``)."""
        if self.must_reload:
            try:
                yield from self._refresh_members(required=True)
            except RequestFailed:
                if not FAILSAFE_SURVIVES_REFRESH_ERROR.applies_to(self.version):
                    raise
                raise AllMembersFailed from None
            self.must_reload = False
        candidates = (
            self.endpoint,
            *(member for member in self.shuffled if member is not self.endpoint),
        )
        _, try_timeout_ns, tries = split_timeout(len(candidates), self.retry_timeout_ns)
        while True:
            try:
                yield from self._try_members(candidates, kind, apply, retry, try_timeout_ns, tries)
                return
            except AllMembersFailed:
                assert retry is not None
                yield from self._reload()
                wait_ns = retry.next_wait_ns()
                left_ns = retry.stop_ns - wait_ns - self.kernel.now
                count, try_timeout_ns, tries = split_timeout(len(self.members), left_ns)
                if count == 0:
                    self.must_reload = True
                    self.choose(self.endpoint)
                    raise
                yield Wait(self.kernel.now + wait_ns)
                candidates = candidates[:count]

    def _try_members(
        self,
        candidates: tuple[EtcdConnection, ...],
        kind: Kind,
        apply: Callable[[], object],
        retry: Retry | None,
        try_timeout_ns: int,
        tries: int,
    ) -> Work[None]:
        """Try each member in turn, or only the first without ``retry`` (``_do_http_request``)."""
        for index, member in enumerate(candidates):
            outcome = yield from self._try_member(member, kind, apply, try_timeout_ns, tries)
            if outcome == "unavailable" and not TRIES_NEXT_MEMBER.applies_to(self.version):
                raise RetryableError
            if outcome == "answered":
                if index > 0:
                    self.choose(member)
                    yield from self._refresh_members(required=False)
                return
            self._close()
            if retry is None:
                self.choose(candidates[min(index + 1, len(candidates) - 1)])
                raise RequestFailed
        raise AllMembersFailed

    def _try_member(
        self,
        member: EtcdConnection,
        kind: Kind,
        apply: Callable[[], object],
        try_timeout_ns: int,
        tries: int,
    ) -> Work[Outcome]:
        limits = Limits(max(NS_PER_S, try_timeout_ns // 2), try_timeout_ns, _DELAYED_ACK_NS)
        outcome: Outcome = "silent"
        for _ in range(tries):
            outcome = yield from member.ask(kind, limits, apply)
            if outcome == "answered" or member.is_open:
                # urllib3 retries a connection attempt, but never a POST.
                break
        return outcome

    # The list of members -----------------------------------------------------------------------

    def _reload(self) -> Work[None]:
        """Refresh the member list after all members have failed.

        If that fails too, the next call tries again.
        """
        self.must_reload = True
        with suppress(RequestFailed):
            yield from self._refresh_members(required=True)
            self.must_reload = False

    def _refresh_members(self, *, required: bool) -> Work[None]:
        """Request the member list from each member in turn (``_refresh_machines_cache``)."""
        _, try_timeout_ns, tries = split_timeout(len(self.in_set_order), self.retry_timeout_ns)
        for member in self.in_set_order:
            outcome = yield from self._try_member(
                member, "read", lambda: None, try_timeout_ns, tries
            )
            if outcome == "answered":
                self.shuffled = self.draws.shuffled(self.members)
                return
            self._close()
        if required:
            raise RequestFailed
