"""One vip-manager process, which holds the address while its check returns the trigger value.

Source: ``ipmanager/ip_manager.go`` and ``main.go`` of vip-manager 5.0.0. On startup it removes an
address that a previous process left behind. **It releases the address only on SIGINT**, but systemd
stops it with SIGTERM, so the address stays, as after a crash.
"""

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
        connectivity_changed_ns: when it last connected or disconnected.
        reconnect_ns: when gRPC's backoff lets it reconnect.
        read_deadline_ns: the deadline of a pending read of the key, if there is one.
        missed_revision: the key's revision if the initial read timed out, else None. The daemon
            never learns that value, because a watch reports only later changes.
        watch_ended: whether etcd has cancelled its watch, so that it is opening a new one.
    """

    process: Final[Process]
    value: Final[str]
    checker: Final[Checker]
    announce: Final[Callable[[VipManager], object]]
    peers: Final[list[VipManager]]
    delay_stream: Final[Stream]
    decision: Final[Alarm]
    has_address: bool = state(False)
    last_reading: Reading = state(Reading())
    connectivity_changed_ns: int = hidden(0)
    reconnect_ns: int = hidden(0)
    read_deadline_ns: int | None = hidden(None)
    missed_revision: int | None = hidden(None)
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
        self.delay_stream = kernel.stream(path, "delay")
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
            if reading.connected and self.checker.uses_backoff:
                self.reconnect_ns = now + next_attempt_ns(
                    now - self.connectivity_changed_ns, self.delay_stream
                )
            elif self.watch_ended:
                self._start_read()
            self.connectivity_changed_ns = now
        self.last_reading = reading
        delay_ns = self.checker.delay_ns(reading, self.delay_stream)
        self.decision.disarm()
        if delay_ns is None or (reading.answer is not None and self._is_missed(reading)):
            return
        at_ns = max(now + delay_ns, self.reconnect_ns)
        if at_ns > now:
            self.decision.arm(at_ns)
        else:
            self._decide()

    def _start_read(self) -> None:
        """Set the deadline for the initial read of the key.

        This is called when a watch starts while no server is reachable, so the read must wait.
        """
        timeout_ns = self.checker.read_timeout_ns
        self.read_deadline_ns = None if timeout_ns is None else self.kernel.now + timeout_ns

    def _is_missed(self, reading: Reading) -> bool:
        """Return whether the daemon misses this value because its initial read timed out.

        A watch reports only changes, so the daemon sees nothing until the key has a new revision.
        """
        if self.read_deadline_ns is not None:
            self.missed_revision = (
                reading.revision if self.kernel.now > self.read_deadline_ns else None
            )
            self.read_deadline_ns = None
        return reading.revision == self.missed_revision

    def _is_decision_due(self) -> bool:
        return self.decision.due and self.process.running

    def _on_decision_due(self, is_due: bool) -> None:
        if is_due and self._is_decision_due():  # The reading may have changed again in this event.
            self._decide()

    def _decide(self) -> None:
        self.decision.disarm()
        self.watch_ended = self.last_reading.answer is None
        if self.watch_ended:
            self.read_deadline_ns = self.missed_revision = None
        self._set_address(self.last_reading.answer == self.value)

    def _set_address(self, should_hold: bool) -> None:
        if should_hold == self.has_address:
            return
        self.has_address = should_hold
        self.process.record("Configuring address" if should_hold else "Removing address")
        if should_hold:
            self.announce(self)

    def on_start(self) -> None:
        """Check the leader, and remove the address if this host should not have it."""
        self.checker.on_start()
        self.last_reading, self.connectivity_changed_ns, self.reconnect_ns = (
            self.checker.reading,
            self.kernel.now,
            0,
        )
        self.missed_revision, self.read_deadline_ns, self.watch_ended = None, None, False
        if not self.last_reading.connected:
            self._start_read()
        self._set_address(self.last_reading.answer == self.value)

    def on_stop(self) -> None:
        """Leave the address on the interface, unless the host is down too."""
        self.decision.disarm()
        self.has_address = self.has_address and not self.process.host.down

    def on_resume(self, paused_ns: int) -> None:
        """Do nothing: the daemon acts on the latest result of its check."""
