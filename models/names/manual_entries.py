"""Hand-written entries of the hosts file, which no health check updates."""

from collections.abc import Callable, Mapping
from functools import partial
from ipaddress import IPv4Interface

from sengu.models.base.hosts.host import Host
from sengu.models.base.hosts.hosts_file import HostsFile
from sengu.models.base.stores.fronts import StaticAddress
from sengu.models.names.names import Names
from sengu.models.resolver.spec import HostsFileSpec, ResolverSpec
from sengu.models.resolver.system_resolver import SystemResolver
from sengu.sim.watch import Watch

_Lines = tuple[tuple[str, tuple[str, ...]], ...]


def build_local_resolvers(
    spec: HostsFileSpec,
    hosts: Mapping[str, Host],
    address_of: Callable[[str], IPv4Interface | None],
) -> Names:
    """Return a name service in which each host has a hosts file, but no name server."""
    names = Names()
    options = ResolverSpec(multi=spec.multi)
    for name, host in sorted(hosts.items()):
        file = HostsFile(host.kernel, name)
        names.files[name] = file
        names.resolvers[name] = SystemResolver(
            host.kernel, host, options, file, dns=None, address_of=address_of
        )
    return names


def write_manual_entries(
    spec: HostsFileSpec, names: Names, masters: Mapping[str, StaticAddress]
) -> None:
    """Write the entries to every hosts file, and update them when a master is reconfigured.

    ``masters`` has the master of each data store as operators and scripts have configured it.
    """
    for host, file in names.files.items():
        render = partial(_render, spec, masters, host)
        file.write_manual(render())
        Watch(file.kernel, f"{file.path}/manual", render, file.write_manual, initial=render())

    names.settle()


def _render(spec: HostsFileSpec, masters: Mapping[str, StaticAddress], host: str) -> _Lines:
    """Return the lines of one host. A data store's configured master comes first."""
    lines: list[tuple[str, tuple[str, ...]]] = []
    for name, addresses in spec.entries.items():
        ordered = list(addresses)
        if name in masters:
            master = masters[name].read(host)
            ordered.insert(0, master.process.host.name)

        for address in dict.fromkeys(ordered):
            lines.append((address, (name,)))
    return tuple(lines)
