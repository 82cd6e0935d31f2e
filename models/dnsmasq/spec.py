"""Options of dnsmasq: its init system, and the duration of a restart."""

from typing import Annotated, ClassVar, Final, Literal

from pydantic import BeforeValidator

from sengu.models.base.spec.base import RELEASE_SCHEMA, StartAtBoot, StrictModel, SupervisorDelay
from sengu.models.base.spec.releases import Releases
from sengu.sim.clock import NS_PER_S
from sengu.sim.distributions import Distribution, Fixed, Uniform

RELEASES: Final = Releases("dnsmasq", {}, oldest="2.66", newest="2.90")

_CACHES_ANY_REPLY: Final = RELEASES.since("2.86")
"""``extract_addresses`` in ``rfc1035.c`` caches only replies with the RA bit ("recursion
available"). Since 2.86, ``process_reply`` in ``forward.c`` sets that bit beforehand.
"""

Init = Literal["bare", "sysv-debian", "rhel", "systemd"]

# The time from the exit of the old process to the first answer of the new one. The median with
# dnsmasq 2.90 and a 7-line hosts file was 11 to 12 ms.
_PROCESS_S: Final = 0.0115
# Debian's init script of dnsmasq (2.66 and 2.90) sleeps between stop and start.
_DEBIAN_SLEEP_S: Final = 2.0

GAPS: Final[dict[Init, Distribution]] = {
    "bare": Fixed(_PROCESS_S),
    "sysv-debian": Fixed(_DEBIAN_SLEEP_S + _PROCESS_S),
    # RHEL's init script does not sleep.
    "rhel": Fixed(_PROCESS_S),
    # An estimate that includes the unit's configuration check and helper scripts.
    "systemd": Uniform(0.05, 0.3),
}
"""The time for which the port is closed during a restart, by init system."""

STOP_TIMEOUT_NS: Final[dict[Init, int]] = {
    # Debian's script waits up to 30 s after SIGTERM; the other scripts are assumed to do the same.
    # systemd waits for DefaultTimeoutStopSec, 90 s (systemd-system.conf(5)).
    "bare": 30 * NS_PER_S,
    "sysv-debian": 30 * NS_PER_S,
    "rhel": 30 * NS_PER_S,
    "systemd": 90 * NS_PER_S,
}
"""The time after which an unresponsive process is killed, by init system."""


class DnsmasqSpec(StrictModel):
    """The local name server.

    dnsmasq reads the hosts file only at startup, so consul-template restarts it after each change.
    """

    kind: ClassVar[str] = "dnsmasq"
    version: Annotated[str, BeforeValidator(RELEASES.read), RELEASE_SCHEMA] = RELEASES.newest
    """The dnsmasq version. Before 2.86, it caches Consul's answers only with `consul.recursors`."""
    init: Init
    """The init system, which determines how long DNS is down during a restart: 11.5 ms for `bare`
    (no init system) and `rhel`, 2.01 s for `sysv-debian`, and 0.05 to 0.3 s for `systemd`. In 2015,
    `sysv-debian` and `rhel` were both common.
    """
    restart: SupervisorDelay = None
    start_at_boot: StartAtBoot = "always"

    def caches(self, *, is_recursive: bool) -> bool:
        """Return whether it caches the answers of a server that does or does not recurse."""
        return is_recursive or _CACHES_ANY_REPLY.applies_to(self.version)
