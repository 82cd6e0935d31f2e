"""Topology of a design: placement of programs, replication and monitoring."""

from collections.abc import Iterator
from itertools import combinations
from typing import Final, NamedTuple

from sengu.experiments.phrases import join_words
from sengu.models.application.system import APPLICATION
from sengu.models.base.spec.host_ranges import format_host_range
from sengu.models.base.system import PlacedProgram
from sengu.sim.clock import format_duration
lazy from sengu.models.assembly.design.design import DesignSpec

MIN_MERGED_HOSTS: Final = 3
"""The minimum number of identical application hosts that are merged into one box."""


class Topology(NamedTuple):
    """The programs of a design and their relations.

    Attributes:
        sites: the boxes of each site. A box is a host, or several identical application hosts.
        programs: the programs in each box.
        members: the hosts of each box.
        stores: the servers of each data store, the master first.
        replication: (source, target) addresses when nothing has failed.
        monitoring: (monitor, server) addresses, for monitors whose host runs none of the monitored
            servers.
        delay: the one-way delay between two sites, as text.
    """

    sites: dict[str, list[str]]
    programs: dict[str, list[PlacedProgram]]
    members: dict[str, list[str]]
    stores: dict[str, list[PlacedProgram]]
    replication: list[tuple[str, str]]
    monitoring: list[tuple[str, str]]
    delay: str

    @property
    def data_hosts(self) -> set[str]:
        """The hosts that run a server of a data store."""
        return {server.host for servers in self.stores.values() for server in servers}


def process_address(program: PlacedProgram) -> str:
    """Return the name of a program's process in a simulation, such as ``redis@a``."""
    return f"{program.process}@{program.host}"


def build_topology(design: DesignSpec) -> Topology:
    """Collect the parts of a design that a drawing shows."""
    drawn = [program for program in design.programs() if program.text]
    on_host = {
        host: [program for program in drawn if program.host == host] for host in design.hosts
    }
    members = dict(_group_hosts(design, on_host))
    sites: dict[str, list[str]] = {}
    programs = {}
    for box, hosts in members.items():
        sites.setdefault(design.hosts[hosts[0]].site, []).append(box)
        programs[box] = [
            program._replace(text=f"{program.group} ({len(hosts)} instances)")
            if len(hosts) > 1
            else program
            for program in on_host[hosts[0]]
        ]
    stores: dict[str, list[PlacedProgram]] = {}
    for program in drawn:
        if program.system.stores_data:
            stores.setdefault(program.group, []).append(program)
    between_ns = design.network.between_sites
    return Topology(
        sites=sites,
        programs=programs,
        members=members,
        stores=stores,
        replication=[*_replication_pairs(servers) for servers in stores.values()],
        monitoring=[
            (process_address(monitor), process_address(server))
            for monitor in drawn
            for servers in [stores.get(monitor.watches, [])]
            # Lines from monitors on a server's own host would clutter the drawing.
            if all(server.host != monitor.host for server in servers)
            for server in servers
        ],
        delay=format_duration(between_ns) if between_ns is not None else "",
    )


def _group_hosts(
    design: DesignSpec, on_host: dict[str, list[PlacedProgram]]
) -> Iterator[tuple[str, list[str]]]:
    """Yield each box with its hosts. Identical application hosts of one site share a box."""
    identical: dict[object, list[str]] = {}
    for name, host in design.hosts.items():
        programs = on_host[name]
        is_mergeable = (
            programs
            and not host.busy
            and all(program.system is APPLICATION for program in programs)
        )
        key = (host.site, *(program.group for program in programs)) if is_mergeable else name
        identical.setdefault(key, []).append(name)
    for hosts in identical.values():
        if len(hosts) >= MIN_MERGED_HOSTS:
            yield format_host_range(hosts), hosts
        else:
            yield from ((host, [host]) for host in hosts)


def _replication_pairs(servers: list[PlacedProgram]) -> list[tuple[str, str]]:
    addresses = [process_address(server) for server in servers]
    if servers[0].system.is_multi_primary:
        return [pair for a, b in combinations(addresses, 2) for pair in ((a, b), (b, a))]
    return [(addresses[0], replica) for replica in addresses[1:]]


def describe_omitted_parts(design: DesignSpec) -> Iterator[str]:
    """Describe what a drawing omits, such as programs that run on every host."""
    if design.consul is not None:
        yield "a Consul agent on every host"
        for name, service in design.consul.services.items():
            check = service.check or service.http_check
            if check is not None:
                every = format_duration(check.interval)
                yield f"a check of {service.of} every {every}, which publishes the name {name}"
    yield from design.fixed_failover_notes
    for name, hosts in design.hosts_file.entries.items() if design.hosts_file else ():
        yield f"a hand-written hosts file that lists {name} as {', '.join(hosts)}"
    if design.names is not None:
        where = "every host" if design.names.hosts is None else ", ".join(design.names.hosts)
        programs = "consul-template and dnsmasq" if design.generates_hosts_file else "dnsmasq"
        yield f"{programs} on {where}"
    for name, application in design.applications.items():
        if application.stores:
            yield f"{name} writes to {join_words([*application.stores])}"
        for called in application.calls:
            yield f"{name} calls {called}"
