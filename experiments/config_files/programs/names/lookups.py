"""Resolve a client's name on its own host: by the hosts file, then by dnsmasq, then by Consul.

The rules and the draft share the results. A *pin* is a line that answers with a fixed address, so
that Consul is never asked. A file that consul-template writes has no pins.
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from functools import cached_property
from typing import TYPE_CHECKING, NamedTuple

from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.hosts import dns_name, is_address
from sengu.experiments.config_files.programs.consul.listeners import locate_file
from sengu.experiments.config_files.programs.dnsmasq.reader import (
    DNSMASQ_FILES,
    Forwarder,
    Record,
    list_domain_addresses,
    list_forwarders,
    list_host_records,
    select_domain,
)
from sengu.experiments.config_files.programs.names.hosts import HOSTS, MovingNames, list_generators
from sengu.experiments.spec.errors import Mark

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.config import Config
    from sengu.experiments.config_files.assembly.inventory import Inventory


class NamePin(NamedTuple):
    """A line that gives a name a fixed address.

    ``is_certain`` is false if the client may not see that line, or gets further addresses.
    """

    name: str
    address: str
    line: Directive
    is_certain: bool


@dataclass
class HostResolver:
    """The hosts files and the dnsmasq of one host.

    Attributes:
        generated: the names in the files that consul-template writes.
        hosts: the entries of the other hosts files.
        records, addresses, forwarders: dnsmasq's ``host-record``, ``address`` and ``server`` lines.
    """

    generated: set[str] = field(default_factory=set)
    hosts: list[Record] = field(default_factory=list)
    records: list[Record] = field(default_factory=list)
    addresses: list[Record] = field(default_factory=list)
    forwarders: list[Forwarder] = field(default_factory=list)

    def add_dnsmasq_file(self, root: Directive) -> None:
        """Add the answers and the servers in a file of dnsmasq."""
        self.records += list_host_records(root)
        self.addresses += list_domain_addresses(root)
        self.forwarders += list_forwarders(root)

    def find_records(self, name: str) -> list[Record]:
        """Return the fixed answers for a name. A hosts file overrides ``address`` (dnsmasq(8))."""
        entries = [entry for entry in self.hosts if entry.name == name]
        if entries:
            return entries
        if name in self.generated:
            return []

        records = [record for record in self.records if record.name == name]
        if records:
            return records

        domain = self._select_domain(name)
        return [record for record in self.addresses if record.name == domain]

    def find_forwarders(self, name: str) -> list[Forwarder]:
        """Return the servers that dnsmasq asks for a name; none if the host has the answer."""
        if name in self.generated or self.find_records(name):
            return []

        domain = self._select_domain(name)
        return [forwarder for forwarder in self.forwarders if forwarder.domain == domain]

    def _select_domain(self, name: str) -> str | None:
        domains = [record.name for record in self.addresses]
        domains += (forwarder.domain for forwarder in self.forwarders)
        return select_domain(name, domains)


class Lookups:
    """The name resolution of a deployment.

    Attributes:
        moving: the names that should follow a failover.
        resolvers: the resolver at each location, as `locate_file` names it.
    """

    def __init__(self, inventory: Inventory) -> None:
        self._inventory = inventory
        self._pins: dict[tuple[Mark, str], list[NamePin]] = {}
        self.moving = MovingNames(inventory.deployment)
        self.resolvers: dict[str, HostResolver] = {}

        for config in inventory.deployment.of(HOSTS):
            self._add_hosts_file(config)

        for config in inventory.deployment.of(DNSMASQ_FILES):
            location = locate_file(inventory, config)
            resolver = self.resolvers.setdefault(location, HostResolver())
            resolver.add_dnsmasq_file(config.root)

    def _add_hosts_file(self, config: Config) -> None:
        location = locate_file(self._inventory, config)
        resolver = self.resolvers.setdefault(location, HostResolver())

        entries = []
        for line in config.root.inside:
            for name in line.words[1:]:
                entries.append(Record(dns_name(name), address=line.words[0], line=line))

        generators = list_generators(self._inventory.deployment, config)
        locations = (locate_file(self._inventory, generator) for generator in generators)
        if any(self._may_be_same_host(location, other) for other in locations):
            resolver.generated.update(entry.name for entry in entries)
        else:
            resolver.hosts += entries

    @cached_property
    def client_locations(self) -> dict[Mark, list[str]]:
        """The locations of each connection; a template can be deployed to several hosts."""
        locations: dict[Mark, list[str]] = {}
        placed = self._inventory.deployment.places.get("app", ())
        for config in self._inventory.deployment.configs:
            if config.program.block != "applications":
                continue

            hosts = [locate_file(self._inventory, config)]
            if placed and not self._inventory.find_host_for_file(config):
                hosts = [self._inventory.machines.name(host) for host in placed]
            for line in config.root.inside:
                locations.setdefault(line.mark, []).extend(hosts)
        return locations

    @cached_property
    def client_hosts(self) -> set[str]:
        """The locations of all connections."""
        return {*hosts for hosts in self.client_locations.values()}

    @cached_property
    def hosts(self) -> set[str]:
        """The locations that are single hosts. A lone directory may hold the files of all hosts."""
        deployment = self._inventory.deployment
        copies = (config for config in deployment.configs if deployment.host_in(config.name))
        copied_hosts = {locate_file(self._inventory, config) for config in copies}

        hosts = set(self._inventory.hosts)
        if len(copied_hosts) > 1:
            hosts |= copied_hosts
        if len(self.client_hosts) > 1:
            hosts |= self.client_hosts
        return hosts

    def _may_be_same_host(self, first: str, other: str) -> bool:
        return first == other or first not in self.hosts or other not in self.hosts

    def resolve(self, client: Mark, name: str) -> list[NamePin]:
        """Return the pins that may answer the connection at ``client``; none if Consul does."""
        if not self.resolvers or is_address(name):
            return []
        if (client, name) in self._pins:
            return self._pins[client, name]

        pins_by_host = [self._resolve_at(host, name) for host in self.client_locations[client]]
        pins = [*host_pins for host_pins in pins_by_host]

        is_pinned_everywhere = all(pins_by_host)
        addresses = {pin.address for pin in pins}
        if not is_pinned_everywhere or len(addresses) > 1:
            pins = [pin._replace(is_certain=False) for pin in pins]

        self._pins[client, name] = pins
        return pins

    def find_certain_pin(self, client: Mark, name: str) -> NamePin | None:
        """Return the pin that always answers the connection at ``client``."""
        return next((pin for pin in self.resolve(client, name) if pin.is_certain), None)

    def _resolve_at(self, location: str, name: str) -> list[NamePin]:
        own = self.resolvers.get(location, HostResolver())
        records = own.find_records(name)
        if records or name in own.generated:
            # Beside a fixed IPv6 address, dnsmasq 2.90 still asks Consul for the IPv4 address.
            is_certain = not any(":" in record.address for record in records)
            return [NamePin(name, record.address, record.line, is_certain) for record in records]

        pins = []
        for resolver in self._list_other_resolvers(location, own.find_forwarders(name)):
            for record in resolver.find_records(name):
                pins.append(NamePin(name, record.address, record.line, is_certain=False))
        return pins

    def _list_other_resolvers(
        self, client: str, forwarders: Sequence[Forwarder]
    ) -> Iterator[HostResolver]:
        """Yield what else may answer a client: shared files, and a central or upstream dnsmasq."""
        machines = self._inventory.machines
        upstream = {machines.name(server.address) for server in forwarders if server.port == "53"}

        for location, resolver in self.resolvers.items():
            has_dnsmasq = resolver.records or resolver.addresses or resolver.forwarders
            may_be_central = has_dnsmasq and not forwarders and location not in self.client_hosts
            if may_be_central or location in upstream or self._may_be_same_host(client, location):
                yield resolver
