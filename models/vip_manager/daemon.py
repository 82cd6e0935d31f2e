"""One vip-manager process, which holds the address while its check returns the trigger value.

Source: ``ipmanager/ip_manager.go`` and ``main.go`` of vip-manager 5.0.0. On startup it removes an
address that a previous process left behind. **It releases the address only on SIGINT**, but systemd
stops it with SIGTERM, so the address stays, as after a crash.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Final

from sengu.models.base.hosts.process import Process
from sengu.models.vip_manager.checkers import Checker, Reading, next_attempt_ns
from sengu.sim.alarm import Alarm
from sengu.sim.state import Entity, hidden, state
from sengu.sim.streams import Stream
from sengu.sim.watch import Watch


class VipManager(Entity):
    """One vip-manager process.

    Attributes:
        has_address: whether the address is on the interface.
        peers: all vip-managers of this address.
        since_ns: when it last connected or disconnected.
        reconnect_ns: when gRPC's backoff lets it reconnect.
        read_deadline_ns: the deadline of a pending read of the key, if there is one.
        missed: the revision of the key that it failed to read.
        watch_ended: whether etcd has cancelled its watch, so that it is opening a new one.
    """

    process: Final[Process]
    value: Final[str]
    checker: Final[Checker]
    announce: Final[Callable[[VipManager], object]]
    peers: Final[list[VipManager]]
    draws: Final[Stream]
    decision: Final[Alarm]
    has_address: bool = state(False)
    last_reading: Reading = state(Reading())
    since_ns: int = hidden(0)
    reconnect_ns: int = hidden(0)
    read_deadline_ns: int | None = hidden(None)
    missed: int | None = hidden(None)
    watch_ended: bool = hidden(False)

    def __init__(
        self,
        name: str,
        process: Process,
        value: str,
        checker: Checker,
        announce: Callable[[VipManager], object],
        peers: list[VipManager],
    ) -> None:
        """Create the daemon. It takes the address while its check returns ``value``."""
        kernel, path = process.kernel, f"{process.path}/{name}"
        super().__init__(kernel, path)
        self.process, self.value, self.checker, self.announce = process, value, checker, announce
        self.peers = peers
        self.draws = kernel.stream(path, "delay")
        self.decision = Alarm(kernel, f"{path}/decision")
        process.program = self
        Watch(kernel, f"{path}/told", lambda: self.reading, self._on_reading, initial=Reading())
        Watch(
            kernel, f"{path}/decides", self._is_decision_due, self._on_decision_due, initial=False
        )

    @property
    def host(self) -> str:
        """The name of the daemon's host."""
        return self.process.host.name

    @property
    def reading(self) -> Reading:
        """The current result of the leader check; unchanged while frozen or blocked."""
        is_responsive = self.process.running and not self.checker.is_blocked
        return self.checker.reading if is_responsive else self.last_reading

    def _on_reading(self, reading: Reading) -> None:
        now = self.kernel.now
        if reading.connected != self.last_reading.connected:
            if reading.connected and self.checker.backs_off:
                self.reconnect_ns = now + next_attempt_ns(now - self.since_ns, self.draws)
            elif self.watch_ended:
                self._start_read()
            self.since_ns = now
        self.last_reading = reading
        delay_ns = self.checker.delay_ns(reading, self.draws)
        self.decision.disarm()
        if delay_ns is None or (reading.answer is not None and self._is_missed(reading)):
            return
        at_ns = max(now + delay_ns, self.reconnect_ns)
        if at_ns > now:
            self.decision.arm(at_ns)
        else:
            self._decide()

    def _start_read(self) -> None:
        """Start the initial read of the key while no server is reachable."""
        timeout_ns = self.checker.read_timeout_ns
        self.read_deadline_ns = None if timeout_ns is None else self.kernel.now + timeout_ns

    def _is_missed(self, reading: Reading) -> bool:
        """Return whether the key has not changed since the attempt to read it timed out."""
        if self.read_deadline_ns is not None:
            self.missed = reading.revision if self.kernel.now > self.read_deadline_ns else None
            self.read_deadline_ns = None
        return reading.revision == self.missed

    def _is_decision_due(self) -> bool:
        return self.decision.due and self.process.running

    def _on_decision_due(self, is_due: bool) -> None:
        if is_due and self._is_decision_due():  # The reading may have changed again in this event.
            self._decide()

    def _decide(self) -> None:
        self.decision.disarm()
        self.watch_ended = self.last_reading.answer is None
        if self.watch_ended:
            self.read_deadline_ns = self.missed = None
        self._set_address(self.last_reading.answer == self.value)

    def _set_address(self, holds: bool) -> None:
        if holds == self.has_address:
            return
        self.has_address = holds
        self.process.record("Configuring address" if holds else "Removing address")
        if holds:
            self.announce(self)

    def started(self) -> None:
        """Check the leader, and remove the address if this host should not have it."""
        self.checker.started()
        self.last_reading, self.since_ns, self.reconnect_ns = (
            self.checker.reading,
            self.kernel.now,
            0,
        )
        self.missed, self.read_deadline_ns, self.watch_ended = None, None, False
        if not self.last_reading.connected:
            self._start_read()
        self._set_address(self.last_reading.answer == self.value)

    def stopped(self) -> None:
        """Leave the address on the interface, unless the host is down too."""
        self.decision.disarm()
        self.has_address = self.has_address and not self.process.host.down

    def resumed(self, paused_ns: int) -> None:
        """Do nothing: the daemon acts on the latest result of its check."""
