"""Options of the C library's resolver, and the hand-written hosts file.

Defaults are glibc's: ``RES_TIMEOUT`` and ``RES_DFLRETRY`` in ``resolv/resolv.h``, and host.conf(5).
"""

from typing import TYPE_CHECKING, Annotated, ClassVar, Final, Literal

from pydantic import Field, model_validator

from sengu.models.base.spec.base import FieldError, Name, PositiveDuration, StrictModel, YesNo
from sengu.models.base.spec.blocks import Place, listed
from sengu.sim.clock import from_seconds

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec

_NEGATIVE_TTL_NS: Final = from_seconds(20)


class ResolverSpec(StrictModel):
    """Name lookups by the C library on each host. Defaults are glibc's."""

    kind: ClassVar[str] = "resolver"
    hosts: Literal["files dns", "dns"] = "files dns"
    """The `hosts` line of nsswitch.conf: read the hosts file first, or query only dnsmasq."""
    multi: YesNo = False
    """The `multi` option of host.conf: return all addresses of a name in the hosts file, not only
    the first. Debian 12 and the RHEL family enable it. The first line still gets all requests,
    unless `getaddrinfo` prefers a nearer address or the caller has `tries-next-address`.
    """
    call: Literal["getaddrinfo", "gethostbyname"] = "getaddrinfo"
    """The function that programs call. `getaddrinfo` sorts the addresses by RFC 3484."""
    timeout: PositiveDuration = from_seconds(5)
    """The timeout of one query, as in resolv.conf."""
    attempts: int = Field(default=2, ge=1)
    """The number of attempts, as in resolv.conf."""
    nscd: YesNo = False
    """Run nscd. It caches failed lookups, and addresses that have a TTL."""
    negative_time_to_live: PositiveDuration = _NEGATIVE_TTL_NS
    """Time for which nscd caches a failed lookup, as for `hosts` in nscd.conf. Any entry lasts up
    to 15 s longer than its TTL.
    """

    @model_validator(mode="after")
    def _validate_nscd(self) -> ResolverSpec:
        if not self.nscd and self.negative_time_to_live != _NEGATIVE_TTL_NS:
            raise FieldError(("negative_time_to_live",), "negative-time-to-live needs nscd: yes")
        return self

    @property
    def silence_ns(self) -> int:
        """The time that a lookup takes to fail if the only name server does not respond."""
        return self.timeout * self.attempts


class HostsFileSpec(StrictModel):
    """Hand-written lines of `/etc/hosts`, the same on every host.

    Clients read them with `resolver: system`. No health check removes a line, so the first host
    listed for a name gets all requests, even while that host is down. The line of a data store
    changes only when the on-call operator or a script corrects it. If the design has a `names`
    block, these lines come before the generated ones.
    """

    kind: ClassVar[str] = "hosts-file"
    missing_key_hint: ClassVar[str] = (
        "for a file that is generated from Consul, remove this block, and give clients "
        "'resolver: consul-template'"
    )
    entries: dict[Name, Annotated[tuple[Name, ...], Field(min_length=1)]] = Field(
        min_length=1, examples=[{"api": ["a", "b"]}]
    )
    """The hosts of each application or data store, in the order of their lines. For a data store,
    list the master first.
    """
    multi: YesNo = False
    """The `multi` option of host.conf: return all addresses of a name, so that a caller with
    `tries-next-address` can fail over. If the design has a `names` block, set
    `names.resolver.multi` instead.
    """

    def check_references(self, design: DesignSpec, place: Place) -> None:
        """Raise FieldError unless each line points at a host that runs the named service."""
        if self.multi and design.names is not None:
            raise FieldError((*place, "multi"), "with a names block, set names.resolver.multi")

        known = (*design.applications, *design.stores)
        for name, hosts in self.entries.items():
            entry = (*place, "entries", name)
            if name not in known:
                message = f"unknown application or data store '{name}'; choose from {listed(known)}"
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
