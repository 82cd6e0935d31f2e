"""Leader checks of vip-manager, and their delays.

Source: ``checker/*_leader_checker.go`` of vip-manager 1.0.2 to 5.0.0. vip-manager watches the key
in etcd; with Consul or Patroni, it polls.

- **An etcd member cancels a watch only if the client requires a leader**, as vip-manager does since
  5.0. This happens after three consecutive checks without a leader, one per election timeout
  (``monitorLeader`` in ``etcdserver/api/v3rpc/interceptor.go`` of etcd 3.4.23).
- **5.0 reads the key once per watch**, with a timeout of ``interval`` but at least 1 s. If that
  read fails, vip-manager sees only the next change, and Patroni does not rewrite the key for the
  same leader.
- **2.0 to 2.2 poll the members in turn, without a timeout.** An unreachable member blocks them
  until TCP gives up, and a frozen member blocks them until it resumes.
- **A dead member sends no events**, and the client reconnects with exponential backoff
  (``backoff/backoff.go`` of gRPC). Events may resume up to two minutes after the member is back.
"""

from collections.abc import Callable
from typing import Final, NamedTuple, Protocol

from sengu.models.base.hosts.process import Process
from sengu.models.base.stores.dcs import EtcdConnection, Items, find
from sengu.models.vip_manager.spec import (
    NOTICES_SILENCE,
    WAITS_FOR_ETCD,
    WATCHES_ETCD,
    VipManagerSpec,
)
from sengu.sim.alarm import Alarm
from sengu.sim.clock import NS_PER_S
from sengu.sim.state import Entity, hidden, state
from sengu.sim.streams import Stream
from sengu.sim.tcp import TCP_TIMEOUT_NS, compute_resume_time
from sengu.sim.watch import Watch
lazy from sengu.models.patroni.rest_api import RestApi

_CHECKS_WITHOUT_LEADER: Final = 3
_MAX_BACKOFF_S: Final = 120.0


class Reading(NamedTuple):
    """The result of one leader check.

    ``answer`` is None if there was no response. ``connected`` is whether any server is reachable.
    ``revision`` is the key's revision, for the versions where that matters.
    """

    answer: str | None = None
    connected: bool = False
    revision: int = 0


class Checker(Protocol):
    """A leader checker for etcd, Consul or Patroni.

    ``uses_backoff`` is true if the checker reconnects with gRPC's backoff. ``read_timeout_ns`` is
    the timeout for the initial read of the key when a watch starts; None means no timeout.
    """

    uses_backoff: bool
    read_timeout_ns: int | None

    @property
    def is_blocked(self) -> bool:
        """Whether the checker is blocked on a request, and so sees no changes. Observable."""

    def on_start(self) -> None:
        """Restart the checker with new connections."""

    @property
    def reading(self) -> Reading:
        """The value that the checker would read now. Observable."""

    def delay_ns(self, reading: Reading, stream: Stream) -> int | None:
        """Return the delay until vip-manager reacts to a change; None if it never does."""


def leader_value(items: Items) -> str:
    """Return the value of the leader key, or an empty string."""
    item = find(items, "leader")
    return "" if item is None else str(item.value)


def next_attempt_ns(outage_ns: int, stream: Stream) -> int:
    """Return the delay until gRPC reconnects to a server that was down for ``outage_ns``."""
    elapsed_ns, wait_s = 0, 1.0
    while elapsed_ns < outage_ns:
        elapsed_ns += round(wait_s * (0.8 + 0.4 * stream.uniform()) * NS_PER_S)
        wait_s = min(1.6 * wait_s, _MAX_BACKOFF_S)
    return elapsed_ns - outage_ns


class PollingChecker:
    """Base class of the checkers that poll, and never block for long."""

    uses_backoff = False
    read_timeout_ns: int | None = None
    is_blocked = False

    def on_start(self) -> None:
        """Do nothing: a polling checker has no state."""


class EtcdPoller(Entity):
    """The etcd polling of 2.0 to 2.2, which blocks when it reaches an unresponsive member.

    ``timed_out`` holds the unresponsive members whose connections have already timed out.
    """

    process: Final[Process]
    members: Final[tuple[EtcdConnection, ...]]
    round_ns: Final[int]
    unblock: Final[Alarm]
    is_blocked: bool = state(False)
    blocked_since_ns: int = hidden(0)
    timed_out: frozenset[str] = hidden(frozenset())

    def __init__(
        self, process: Process, members: tuple[EtcdConnection, ...], interval_ns: int
    ) -> None:
        kernel, path = process.kernel, f"{process.path}/questions"
        super().__init__(kernel, path)
        self.process, self.members = process, members
        self.round_ns = len(members) * interval_ns
        self.unblock = Alarm(kernel, f"{path}/over")
        none_silent: tuple[str, ...] = ()
        Watch(
            kernel,
            f"{path}/silent",
            lambda: self._silent_members,
            self._on_silent_members_change,
            initial=none_silent,
        )
        Watch(kernel, f"{path}/ends", lambda: self.unblock.due, self._on_unblock_due, initial=False)

    @property
    def _silent_members(self) -> tuple[str, ...]:
        """The members that neither respond nor refuse connections."""
        return tuple(
            member.process.host.name
            for member in self.members
            if not (member.is_refused or (member.is_reachable and member.process.running))
        )

    def _on_silent_members_change(self, silent: tuple[str, ...]) -> None:
        now = self.kernel.now
        self.timed_out &= frozenset(silent)
        if not self.is_blocked and set(silent) - self.timed_out:
            self.is_blocked = True
            self.blocked_since_ns = now + self.kernel.stream(self.path, "turn").between(
                0, self.round_ns
            )
        if not self.is_blocked:
            return
        blocking = [member for member in self.members if member.process.host.name in silent]
        if not blocking:
            self.unblock.arm(compute_resume_time(now, min(self.blocked_since_ns, now), None))
        elif all(member.is_reachable and member.process.host.running for member in blocking):
            self.unblock.disarm()  # A frozen member's kernel still ACKs, so TCP never gives up.
        else:
            self.unblock.arm(max(now, self.blocked_since_ns + TCP_TIMEOUT_NS))

    def _on_unblock_due(self, unblock: bool) -> None:
        if unblock:
            self.on_start()

    def on_start(self) -> None:
        """Resume polling the responsive members, over new connections."""
        self.unblock.disarm()
        self.timed_out, self.is_blocked = frozenset(self._silent_members), False


class EtcdChecker:
    """A checker of the leader key in etcd. ``election_ns`` is etcd's election timeout."""

    def __init__(
        self,
        spec: VipManagerSpec,
        members: tuple[EtcdConnection, ...],
        election_ns: int,
        process: Process,
    ) -> None:
        self.spec = spec
        self.members = members
        self.election_ns = election_ns
        self.uses_backoff = self.watches = WATCHES_ETCD.applies_to(spec.version)
        self.needs_leader = NOTICES_SILENCE.applies_to(spec.version) or not self.watches
        reads_once = NOTICES_SILENCE.applies_to(spec.version)
        self.read_timeout_ns = max(spec.interval, NS_PER_S) if reads_once else None
        may_block = WAITS_FOR_ETCD.applies_to(spec.version) and not self.watches
        self.poller = EtcdPoller(process, members, spec.interval) if may_block else None

    @property
    def is_blocked(self) -> bool:
        """Whether the checker is blocked on a request."""
        return self.poller is not None and self.poller.is_blocked

    def on_start(self) -> None:
        """Restart the checker with new connections."""
        if self.poller is not None:
            self.poller.on_start()

    @property
    def reading(self) -> Reading:
        """The value at the first member that responds; a watch may deliver a stale one."""
        reachable = [
            member for member in self.members if member.is_reachable and member.process.running
        ]
        for member in reachable:
            if member.knows_leader or not self.needs_leader:
                item = find(member.items, "leader")
                if item is None:
                    return Reading("", connected=True)
                revision = item.revision if self.read_timeout_ns is not None else 0
                return Reading(str(item.value), connected=True, revision=revision)
        return Reading(connected=bool(reachable))

    def delay_ns(self, reading: Reading, stream: Stream) -> int | None:
        """Return the delay until it acts on a change, which is 0 with a live watch."""
        if not self.watches:
            if self.poller is not None:
                # A response without the key is ignored, and a leaderless member never responds.
                return stream.between(0, self.spec.interval) if reading.answer else None
            waits_ns = 0 if reading.answer is not None else len(self.members) * NS_PER_S
            return stream.between(0, self.spec.interval) + waits_ns
        if reading.answer is not None:
            return 0
        if not reading.connected:
            return None
        first_ns = stream.between(0, self.election_ns)
        ended_ns = first_ns + (_CHECKS_WITHOUT_LEADER - 1) * self.election_ns
        # vip-manager sleeps for a second, and then its read of the key times out.
        return ended_ns + NS_PER_S + max(self.spec.interval, NS_PER_S)


class ConsulChecker(PollingChecker):
    """A checker that reads the leader key through the local Consul agent, using ``read``."""

    def __init__(self, spec: VipManagerSpec, read: Callable[[], Items | None]) -> None:
        self.spec = spec
        self.read = read

    @property
    def reading(self) -> Reading:
        """The value of the key."""
        items = self.read()
        return Reading() if items is None else Reading(leader_value(items), connected=True)

    def delay_ns(self, reading: Reading, stream: Stream) -> int:
        """Return the delay of a loop that blocks for a second, and then sleeps for ``interval``."""
        return max(0, stream.between(0, NS_PER_S + self.spec.interval) - NS_PER_S)


class PatroniChecker(PollingChecker):
    """A checker that polls an endpoint of the local Patroni's REST API."""

    def __init__(self, spec: VipManagerSpec, api: RestApi) -> None:
        self.spec = spec
        self.api = api

    @property
    def reading(self) -> Reading:
        """The status code of the endpoint."""
        if not (self.api.listening and self.api.process.running):
            return Reading()
        code = self.api.status_code(self.spec.trigger_key or "/leader")
        return Reading(None if code is None else str(code), connected=True)

    def delay_ns(self, reading: Reading, stream: Stream) -> int | None:
        """Return the delay until the next poll; 4.2 and older ignore a missing response."""
        if reading.answer is None and not NOTICES_SILENCE.applies_to(self.spec.version):
            return None
        return stream.between(0, self.spec.interval)
