"""Options of the C library's resolver, under the names of its own files.

Defaults are glibc's: ``RES_TIMEOUT`` and ``RES_DFLRETRY`` in ``resolv/resolv.h``, host.conf(5).
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Annotated, ClassVar, Literal

from pydantic import Field

from sengu.models.base.spec.base import FieldError, Name, PositiveDuration, StrictModel, YesNo
from sengu.models.base.spec.blocks import Place, listed
from sengu.sim.clock import from_seconds

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec


class ResolverSpec(StrictModel):
    """The look-ups of the C library on the hosts. Defaults are glibc's."""

    kind: ClassVar[str] = "resolver"
    hosts: Literal["files dns", "dns"] = "files dns"
    """nsswitch.conf: read the hosts file first, or ask dnsmasq alone."""
    multi: YesNo = False
    """host.conf: take all lines of a name in the hosts file, not only the first. Debian 12 and the
    RHEL family turn it on. The first line still gets all requests, unless `getaddrinfo` finds a
    nearer address or the caller has `tries-next-address`."""
    call: Literal["getaddrinfo", "gethostbyname"] = "getaddrinfo"
    """What programs call. `getaddrinfo` sorts the addresses that it has found, by RFC 3484."""
    timeout: PositiveDuration = from_seconds(5)
    """resolv.conf: how long one query waits for an answer."""
    attempts: int = Field(default=2, ge=1)
    """resolv.conf: how often it asks."""
    nscd: YesNo = False
    """Run nscd, which keeps "not found" for 20 s."""

    @property
    def silence_ns(self) -> int:
        """How long a lookup takes to fail when the one nameserver says nothing."""
        return self.timeout * self.attempts


class HostsFileSpec(StrictModel):
    """Hand-written lines of `/etc/hosts`, the same on every host.

    Clients read them with `resolver: system`. No health check removes a line, so the first host of
    a name gets all requests even while it is down. The line of a data store changes only when the
    on-call operator or a script corrects it. With `names`, these lines come before the generated
    ones.
    """

    kind: ClassVar[str] = "hosts-file"
    entries: dict[Name, Annotated[tuple[Name, ...], Field(min_length=1)]] = Field(
        min_length=1, examples=[{"api": ["a", "b"]}]
    )
    """The hosts of each application or data store, in the order of their lines. A data store starts
    with its master."""
    multi: YesNo = False
    """host.conf: return all lines of a name, so that a caller with `tries-next-address` can fail
    over. With `names`, set `names.resolver.multi` instead."""

    def check_references(self, design: DesignSpec, place: Place) -> None:
        """Raise FieldError unless each line points at a host that runs the named service."""
        if self.multi and design.names is not None:
            raise FieldError((*place, "multi"), "with a names block, set names.resolver.multi")
        for name, hosts in self.entries.items():
            entry = (*place, "entries", name)
            if name not in (known := (*design.applications, *design.stores)):
                message = f"unknown application or data store '{name}'; there is {listed(known)}"
                raise FieldError(entry, message)
            servers = [
                program.host
                for program in design.programs()
                if program.group == name
                if program.system.stores_data or program.place[0] == "applications"
            ]
            for index, host in enumerate(hosts):
                if host not in servers:
                    message = f"'{name}' does not run on '{host}'; it runs on {listed(servers)}"
                    raise FieldError((*entry, index), message)
            if name not in design.applications and hosts[0] != servers[0]:
                message = f"the first line of '{name}' must be its master, {servers[0]}"
                raise FieldError((*entry, 0), message)
