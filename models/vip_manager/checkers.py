"""Leader checks of vip-manager, and their delays.

Source: ``checker/*_leader_checker.go`` of vip-manager 1.0.2 to 5.0.0. It watches the key in etcd;
the two others it asks again and again.

* **A member of etcd ends a watch only if the client wants that**, as vip-manager does since 5.0:
  when it has known no leader at three looks in a row, one each election timeout
  (``monitorLeader`` in ``etcdserver/api/v3rpc/interceptor.go`` of etcd 3.4.23).
* **5.0 asks for the key once a watch**, for ``interval`` and for 1 s at the least. If nobody can be
  reached then, it only hears of the next change, and Patroni does not write the key again while
  its leader stays.
* **2.0 to 2.2 wait for an answer without a time-out**, and ask the members in turn. So a silent one
  holds them until TCP gives up, and a frozen one for as long as it is frozen.
* **A member that is gone tells nothing**, and its client connects again after ever longer waits
  (``backoff/backoff.go`` of gRPC), so news may come up to two minutes after the member is back.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING, Final, NamedTuple, Protocol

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
from sengu.sim.tcp import TCP_TIMEOUT_NS, resumes_at
from sengu.sim.watch import Watch

if TYPE_CHECKING:
    from sengu.models.patroni.rest_api import RestApi

_LOOKS_WITHOUT_LEADER: Final = 3
_LONGEST_WAIT_S: Final = 120.0


class Reading(NamedTuple):
    """The result of one leader check.

    ``answer``: None if there is none. ``connected``: whether there is anybody to ask.

    ``revision`` counts the changes of the key, where it matters.
    """

    answer: str | None = None
    connected: bool = False
    revision: int = 0


class Checker(Protocol):
    """One of the three ways to ask. ``backs_off``: it connects again as gRPC does.

    ``asks_for_ns``: how long it asks for the key when it starts or has lost a watch, and not again;
    None: as long as it takes.
    """

    backs_off: bool
    asks_for_ns: int | None

    @property
    def waits(self) -> bool:
        """Whether it waits for an answer, and hears nothing. Observable."""

    def started(self) -> None:
        """Begin anew, with new connections."""

    @property
    def told(self) -> Reading:
        """The value that it would read now. Observable."""

    def delay_ns(self, told: Reading, draws: Stream) -> int | None:
        """Return how long it takes until it acts on a change; None: it never does."""


def leader_in(items: Items) -> str:
    """Return the value of the leader's key, "" if there is none."""
    found = find(items, "leader")
    return "" if found is None else str(found.value)


def next_attempt_ns(lasted_ns: int, draws: Stream) -> int:
    """Return when gRPC connects again to what has been gone for ``lasted_ns``."""
    tried_ns, wait_s = 0, 1.0
    while tried_ns < lasted_ns:
        tried_ns += round(wait_s * (0.8 + 0.4 * draws.uniform()) * NS_PER_S)
        wait_s = min(1.6 * wait_s, _LONGEST_WAIT_S)
    return tried_ns - lasted_ns


class Patient:
    """Somebody who never waits for long."""

    backs_off = False
    asks_for_ns: int | None = None
    waits = False

    def started(self) -> None:
        """Nothing to do."""


class EtcdWait(Entity):
    """The questions of 2.0 to 2.2, each to the next member: one that falls silent holds them.

    ``lost``: the silent members to which there is no connection any more.
    """

    process: Final[Process]
    members: Final[tuple[EtcdConnection, ...]]
    turn_ns: Final[int]
    over: Final[Alarm]
    waits: bool = state(False)
    asked_ns: int = hidden(0)
    lost: frozenset[str] = hidden(frozenset())

    def __init__(
        self, process: Process, members: tuple[EtcdConnection, ...], interval_ns: int
    ) -> None:
        kernel, path = process.kernel, f"{process.path}/questions"
        super().__init__(kernel, path)
        self.process, self.members = process, members
        self.turn_ns = len(members) * interval_ns
        self.over = Alarm(kernel, f"{path}/over")
        nobody: tuple[str, ...] = ()
        Watch(kernel, f"{path}/silent", lambda: self._silent, self._changed, initial=nobody)
        Watch(kernel, f"{path}/ends", lambda: self.over.due, self._end, initial=False)

    @property
    def _silent(self) -> tuple[str, ...]:
        """The members that do not answer and do not refuse."""
        return tuple(
            one.process.host.name
            for one in self.members
            if not (one.refused or (one.answers and one.process.running))
        )

    def _changed(self, silent: tuple[str, ...]) -> None:
        now = self.kernel.now
        self.lost &= frozenset(silent)
        if not self.waits and set(silent) - self.lost:
            self.waits = True
            self.asked_ns = now + self.kernel.stream(self.path, "turn").between(0, self.turn_ns)
        if not self.waits:
            return
        held = [one for one in self.members if one.process.host.name in silent]
        if not held:
            self.over.arm(resumes_at(now, min(self.asked_ns, now), None))
        elif all(one.answers and one.process.host.running for one in held):
            self.over.disarm()  # The kernel of a frozen member acknowledges: TCP never gives up.
        else:
            self.over.arm(max(now, self.asked_ns + TCP_TIMEOUT_NS))

    def _end(self, over: bool) -> None:
        if over:
            self.started()

    def started(self) -> None:
        """Ask those that answer, by new connections."""
        self.over.disarm()
        self.lost, self.waits = frozenset(self._silent), False


class EtcdChecker:
    """The key in etcd. ``election_ns``: etcd's election timeout."""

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
        self.backs_off = self.watches = WATCHES_ETCD.holds(spec.version)
        self.needs_leader = NOTICES_SILENCE.holds(spec.version) or not self.watches
        once = NOTICES_SILENCE.holds(spec.version)
        self.asks_for_ns = max(spec.interval, NS_PER_S) if once else None
        waits = WAITS_FOR_ETCD.holds(spec.version) and not self.watches
        self.questions = EtcdWait(process, members, spec.interval) if waits else None

    @property
    def waits(self) -> bool:
        """Whether it waits for an answer."""
        return self.questions is not None and self.questions.waits

    def started(self) -> None:
        """Begin anew, with new connections."""
        if self.questions is not None:
            self.questions.started()

    @property
    def told(self) -> Reading:
        """The value at the first member that answers; a watch may deliver a stale one."""
        there = [one for one in self.members if one.answers and one.process.running]
        for one in there:
            if one.knows_leader or not self.needs_leader:
                found = find(one.items, "leader")
                if found is None:
                    return Reading("", connected=True)
                revision = found.revision if self.asks_for_ns is not None else 0
                return Reading(str(found.value), connected=True, revision=revision)
        return Reading(connected=bool(there))

    def delay_ns(self, told: Reading, draws: Stream) -> int | None:
        """At once while it watches."""
        if not self.watches:
            if self.questions is not None:
                # An answer without a key changes nothing, and without a leader there is none.
                return draws.between(0, self.spec.interval) if told.answer else None
            waits_ns = 0 if told.answer is not None else len(self.members) * NS_PER_S
            return draws.between(0, self.spec.interval) + waits_ns
        if told.answer is not None:
            return 0
        if not told.connected:
            return None
        first_ns = draws.between(0, self.election_ns)
        ended_ns = first_ns + (_LOOKS_WITHOUT_LEADER - 1) * self.election_ns
        # It waits a second, and its question for the key is not answered.
        return ended_ns + NS_PER_S + max(self.spec.interval, NS_PER_S)


class ConsulChecker(Patient):
    """The key in Consul, by the agent on its host. ``read``: what the agent answers, if it does."""

    def __init__(self, spec: VipManagerSpec, read: Callable[[], Items | None]) -> None:
        self.spec = spec
        self.read = read

    @property
    def told(self) -> Reading:
        """The value of the key."""
        items = self.read()
        return Reading() if items is None else Reading(leader_in(items), connected=True)

    def delay_ns(self, told: Reading, draws: Stream) -> int:
        """It waits a second for a change, and then sleeps for ``interval``."""
        return max(0, draws.between(0, NS_PER_S + self.spec.interval) - NS_PER_S)


class PatroniChecker(Patient):
    """A page of the Patroni on its host."""

    backs_off = False

    def __init__(self, spec: VipManagerSpec, api: RestApi) -> None:
        self.spec = spec
        self.api = api

    @property
    def told(self) -> Reading:
        """The status code."""
        if not (self.api.listening and self.api.process.running):
            return Reading()
        code = self.api.status_code(self.spec.trigger_key or "/leader")
        return Reading(None if code is None else str(code), connected=True)

    def delay_ns(self, told: Reading, draws: Stream) -> int | None:
        """It asks every ``interval``; 4.2 and older take no answer for no news."""
        if told.answer is None and not NOTICES_SILENCE.holds(self.spec.version):
            return None
        return draws.between(0, self.spec.interval)
