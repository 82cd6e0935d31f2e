"""Listen addresses, by which a proxy's backends are matched to data stores."""

import re
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.config_files.base.hosts import is_address, is_generic_host

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.machines import Machines

_HOST: Final = re.compile(r"[\w.:-]+")


class Address(NamedTuple):
    """A listen address. ``host`` is empty for a loopback address, a wildcard or a placeholder."""

    host: str
    port: str

    def has_same_host(self, other: Address, machines: Machines) -> bool | None:
        """Return whether both addresses belong to the same host, or None if that is unknown.

        Different IP addresses never match, even if they share a name: one may be out of date.
        """
        if is_address(self.host) and is_address(other.host):
            return self.host == other.host
        return machines.same(self.host, other.host)

    def may_match(self, other: Address, machines: Machines) -> bool:
        """Return whether both addresses may be the same endpoint."""
        return self.port == other.port and self.has_same_host(other, machines) is not False

    def is_same_endpoint(self, other: Address, machines: Machines) -> bool | None:
        """Return whether both addresses are the same endpoint, or None if that is unknown.

        Another port on the same host may reach the same server, for example through a pooler.
        """
        if not self.host and not other.host:
            return self.port == other.port

        same_host = self.has_same_host(other, machines)
        if same_host and self.port != other.port:
            return None
        return same_host


def address_of(text: str, port: str = "") -> Address:
    """Parse an address such as ``10.0.0.1:5432``.

    The host is empty for a placeholder or ``0.0.0.0``.
    """
    endpoint = text.strip(" '\"").split("@")[-1]
    host, colon, suffix = endpoint.rpartition(":")
    has_port = bool(colon) and "]" not in suffix
    if has_port:
        port = suffix
    else:
        host = text

    host = host.strip("[]")
    is_specific = _HOST.fullmatch(host) is not None and not is_generic_host(host)
    return Address(host=host.lower() if is_specific else "", port=port)
