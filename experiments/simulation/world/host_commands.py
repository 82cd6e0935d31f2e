"""Commands that a script can run on a host, locally or by ``ssh``."""

from collections.abc import Callable, Mapping
from typing import Final, NamedTuple

from sengu.models.base.hosts.host import Host
from sengu.models.base.hosts.process import Process
from sengu.models.base.spec.commands import Command
from sengu.models.base.stores.fronts import StaticAddress
from sengu.models.base.stores.store import Store
from sengu.models.consul.dns import DnsAnswer
from sengu.models.script.address import MovedAddress


class HostContext(NamedTuple):
    """The host on which a command runs.

    ``dig`` queries the host's name server, and is None if there is none. ``static_addresses`` holds
    the static master address of each store, and ``addresses`` the virtual IPs that the host may
    hold.
    """

    host: Host
    processes: Mapping[str, Process]
    stores: Mapping[str, Store]
    static_addresses: Mapping[str, StaticAddress]
    dig: Callable[[str], DnsAnswer] | None
    addresses: Mapping[str, MovedAddress]

    def address(self, name: str) -> MovedAddress:
        """Return a virtual IP of this host. Raises ValueError if the design does not allow it."""
        if name not in self.addresses:
            known = ", ".join(self.addresses) or "none"
            raise ValueError(
                f"{self.host.name} cannot take the address '{name}'; allowed addresses: {known}"
            )
        return self.addresses[name]

    def unit(self, name: str) -> Process:
        """Return the process of a systemd unit. Raises ValueError if this host has no such unit."""
        program = name.removesuffix(".service")
        process = self.processes.get(f"{program}@{self.host.name}")
        if process is None:
            paths = [other.path for other in self.processes.values() if other.host is self.host]
            known = ", ".join(sorted(path.partition("@")[0] for path in paths))
            raise ValueError(f"{self.host.name} has no unit '{program}'; its units are {known}")
        return process


def _is_active(context: HostContext, unit: str) -> str:
    return "active" if context.unit(unit).alive else "inactive"


def _start(context: HostContext, unit: str) -> None:
    process = context.unit(unit)
    process.enabled = True
    process.start()


def _stop(context: HostContext, unit: str) -> None:
    context.unit(unit).terminate()


def _restart(context: HostContext, unit: str) -> None:
    _stop(context, unit)
    _start(context, unit)


def _run_dig(context: HostContext, name: str) -> tuple[str, ...]:
    if context.dig is None:
        raise ValueError("this design has no DNS, because it has no consul block")

    answer = context.dig(name)
    if answer.status == "timeout":
        raise TimeoutError
    if answer.status in ("servfail", "refused"):
        raise OSError(f"{name}: {answer.status.upper()}")
    return answer.addresses


def _write_hosts(context: HostContext, name: str, host: str) -> None:
    if name not in context.static_addresses:
        known = ", ".join(context.static_addresses)
        raise ValueError(f"unknown store '{name}'; the stores are {known}")

    server = context.stores[name].server_on(host)
    if server is None:
        raise ValueError(f"'{host}' does not run a server of {name}")

    context.static_addresses[name].write(context.host.name, server)


def _send_arp(context: HostContext, name: str) -> None:
    address = context.address(name)
    if address.has_address:
        address.announce(address)


HOSTS: Final = (
    Command("ping", lambda context: True, "`True`"),
    Command("systemctl is-active <unit>", _is_active, '`"active"` or `"inactive"`'),
    Command("systemctl start <unit>", _start, "`None`; the unit starts", acts=True),
    Command("systemctl stop <unit>", _stop, "`None`; the unit stops cleanly", acts=True),
    Command("systemctl restart <unit>", _restart, "`None`; the unit restarts", acts=True),
    Command(
        "ip address add <address>",
        lambda context, name: context.address(name).set(True),
        "`None`; the address is added to the host; use `arping` to announce it to clients",
        acts=True,
    ),
    Command(
        "ip address del <address>",
        lambda context, name: context.address(name).set(False),
        "`None`",
        acts=True,
    ),
    Command(
        "arping -A <address>",
        _send_arp,
        "`None`; clients now send their packets to this host",
        acts=True,
    ),
    Command(
        "dig +short <name>", _run_dig, "a tuple of the hosts that the name resolves to in Consul"
    ),
    Command(
        "write-hosts <store> <host>",
        _write_hosts,
        "`None`; local clients with `resolver: fixed` use that host as the store's master",
        acts=True,
    ),
)
