"""Options of dnsmasq: its init system, and the duration of a restart."""

from __future__ import annotations

from typing import ClassVar, Final, Literal

from sengu.models.base.spec.base import StrictModel, SupervisorDelay
from sengu.sim.clock import NS_PER_S
from sengu.sim.distributions import Distribution, Fixed, Uniform

Init = Literal["bare", "sysv-debian", "rhel", "systemd"]

# From the end of the old process to the first answer of the new one: the median measured with
# dnsmasq 2.90 and a hosts file of 7 lines, 11 to 12 ms.
_PROCESS_S: Final = 0.0115
# Debian's init script of dnsmasq (2.66 and 2.90) sleeps between stop and start.
_DEBIAN_SLEEP_S: Final = 2.0

GAPS: Final[dict[Init, Distribution]] = {
    "bare": Fixed(_PROCESS_S),
    "sysv-debian": Fixed(_DEBIAN_SLEEP_S + _PROCESS_S),
    # RHEL's init script does not sleep.
    "rhel": Fixed(_PROCESS_S),
    # With the configuration check and the auxiliary scripts of the unit. An estimate.
    "systemd": Uniform(0.05, 0.3),
}
"""How long the port is closed during a restart, by init system."""

STOP_TIMEOUT_NS: Final[dict[Init, int]] = {
    # Debian's script waits up to 30 s after TERM; the other scripts are taken to do the
    # same. systemd's is DefaultTimeoutStopSec, 90 s (systemd-system.conf(5)).
    "bare": 30 * NS_PER_S,
    "sysv-debian": 30 * NS_PER_S,
    "rhel": 30 * NS_PER_S,
    "systemd": 90 * NS_PER_S,
}
"""How long a process that does not react is asked to end before it is killed."""


class DnsmasqSpec(StrictModel):
    """The name server on the host.

    It reads the hosts file only when it starts, so consul-template restarts it after each change.
    """

    kind: ClassVar[str] = "dnsmasq"
    init: Init
    """What restarts it, which decides for how long it does not answer: 11.5 ms (`bare`, the process
    alone, and `rhel`), 2.01 s (`sysv-debian`), or 0.05 to 0.3 s (`systemd`). In 2015 `sysv-debian`
    and `rhel` were both common."""
    restart: SupervisorDelay = None
