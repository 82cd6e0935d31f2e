"""Hand-written entries of the hosts file, which no health check updates."""

from __future__ import annotations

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
    names, options = Names(), ResolverSpec(multi=spec.multi)
    for name, host in sorted(hosts.items()):
        file = names.files[name] = HostsFile(host.kernel, name)
        names.resolvers[name] = SystemResolver(host.kernel, host, options, file, None, address_of)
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
    lines: list[tuple[str, tuple[str, ...]]] = []
    for name, addresses in spec.entries.items():
        first = [masters[name].read(host).process.host.name] if name in masters else []
        lines += [(address, (name,)) for address in dict.fromkeys([*first, *addresses])]
    return tuple(lines)
