"""The watchdog, which resets the host of a primary whose Patroni stops sending keepalives.

Source: ``watchdog/base.py``. Patroni sends a keepalive at each renewal of the leader key. The
watchdog fires ``safety_margin`` before the key could expire. If Patroni is killed, an active
watchdog keeps counting.
"""

from collections.abc import Callable
from typing import Final

from sengu.models.base.hosts.host import Host
from sengu.models.patroni.spec import PatroniSpec
from sengu.models.patroni.versions import DISARMS_WATCHDOG_AGAIN, KEEPS_WATCHDOG_ARMED
from sengu.sim.alarm import Alarm
from sengu.sim.state import Entity, state
from sengu.sim.watch import Watch


class Watchdog(Entity):
    """The watchdog device of a host; it counts down while ``active``."""

    spec: Final[PatroniSpec]
    host: Final[Host]
    alarm: Final[Alarm]
    record: Final[Callable[[str], object]]
    active: bool = state(False)

    def __init__(
        self, path: str, host: Host, spec: PatroniSpec, record: Callable[[str], object]
    ) -> None:
        super().__init__(host.kernel, path)
        self.spec = spec
        self.host = host
        self.record = record
        self.alarm = Alarm(host.kernel, f"{path}/timeout")
        Watch(self.kernel, f"{path}/fires", self._has_expired, self._reset_host, initial=False)

    @property
    def timeout_ns(self) -> int:
        """The time without a keepalive after which the watchdog fires."""
        return max(self.spec.timers.ttl_ns - self.spec.watchdog.safety_margin, 0)

    @property
    def on_safepoint(self) -> Callable[[], None] | None:
        """The callback that disarms it once a stopping server has no clients, if Patroni does."""
        version = self.spec.version
        if DISARMS_WATCHDOG_AGAIN.applies_to(version) or not KEEPS_WATCHDOG_ARMED.applies_to(
            version
        ):
            return self.disable if self.active else None
        return None

    def activate(self) -> bool:
        """Arm the watchdog before a promotion; return False if it is required but unusable."""
        usable = self.spec.watchdog.is_usable and self.timeout_ns >= self.spec.timers.loop_wait_ns
        if usable and not self.active:
            self.active = True
            self.keep_alive(self.kernel.now)
        return usable or self.spec.watchdog.mode != "required"

    def disable(self) -> None:
        """Disarm the watchdog, once the server no longer accepts writes."""
        self.active = False
        self.alarm.disarm()

    def keep_alive(self, at_ns: int) -> None:
        """Restart the countdown from ``at_ns``."""
        if self.active:
            self.alarm.arm(at_ns + self.timeout_ns)

    def pause(self) -> None:
        """Suspend the countdown while skipped cycles send the keepalives implicitly."""
        self.alarm.disarm()

    def _has_expired(self) -> bool:
        return self.active and self.alarm.due

    def _reset_host(self, fires: bool) -> None:
        if fires and not self.host.down:
            self.record("watchdog-resets-host")
            self.disable()
            self.host.power_off()
            self.host.power_on()
