"""Follow a lookup of a Consul name through the name servers that a client's host really asks.

The simulation gives each client an agent on its own host. This module finds the files that say
otherwise: ``resolv.conf``, then systemd-resolved or dnsmasq, and consul-template's address.
"""

from collections.abc import Iterator, Sequence
from pathlib import PurePath
from typing import TYPE_CHECKING, NamedTuple

from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.hosts import dns_name
from sengu.experiments.config_files.base.placeholders import is_placeholder
from sengu.experiments.config_files.base.programs import ConfiguredProgram
from sengu.experiments.config_files.programs.consul_template.reader import (
    CONSUL_TEMPLATE_FILES,
    HOSTS_TEMPLATES,
    find_agent_address,
)
from sengu.experiments.config_files.programs.dnsmasq.reader import Forwarder, select_domain
from sengu.experiments.config_files.programs.names.locality import Locality
from sengu.experiments.config_files.programs.names.resolver_files import RESOLVER_FILES
from sengu.experiments.config_files.programs.names.server_lists import (
    PUBLIC_RESOLVERS,
    Asker,
    Order,
    ServerList,
    ServerLists,
)
from sengu.experiments.spec.errors import Mark

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.inventory import Inventory


class SoleServer(NamedTuple):
    """A server that is not known to be local, and without which a client cannot reach Consul.

    Attributes:
        client: the location of the client.
        asker: the program whose ``line`` names the server's ``address``.
        host: the server's host; empty unless it is certainly a single host, and not the client's.
    """

    client: str
    asker: Asker
    line: Directive
    address: str
    host: str


class SharedList(NamedTuple):
    """A list of servers, in which ``consul`` serves ``domain`` and ``other`` may not."""

    asker: Asker
    domain: str
    consul: Forwarder
    other: Forwarder
    order: Order


class NameServers:
    """The weaknesses on the paths from the clients' hosts to Consul.

    Attributes:
        hosts: the locations that are single hosts.
        sole_servers: the servers on which all lookups of a host, or its consul-template, depend.
        shared_lists: the lists in which another resolver may get the queries meant for Consul.
    """

    def __init__(self, inventory: Inventory) -> None:
        deployment = inventory.deployment
        self.hosts: set[str] = set()
        self.sole_servers: list[SoleServer] = []
        self.shared_lists: list[SharedList] = []

        programs = (*RESOLVER_FILES, CONSUL_TEMPLATE_FILES)
        has_files = any(deployment.of(program) for program in programs)
        if not has_files and not deployment.units_of("consul-template"):
            return

        self._inventory = inventory
        self._lookups = deployment.lookups
        self._locality = Locality(inventory)
        self.hosts = self._locality.hosts
        self.sole_servers += self._list_template_agents()

        for client, name in dict.fromkeys(self._list_lookups()):
            if not self._is_in_hosts_file(client, name):
                self.sole_servers += self._check_lookup(client, name)

    def _list_template_agents(self) -> Iterator[SoleServer]:
        """Yield the agent of each consul-template, unless it is local."""
        units: dict[str, list[Directive]] = {}
        for unit in self._inventory.deployment.units_of("consul-template"):
            location = self._locality.locate_file(unit)
            units.setdefault(location, []).append(unit.root)

        locations = self._locality.list_locations(CONSUL_TEMPLATE_FILES)
        for location in dict.fromkeys((*locations, *units)):
            files = self._locality.get_files(location, CONSUL_TEMPLATE_FILES)
            agent = find_agent_address([file.root for file in files], units.get(location, ()))
            if agent is None or dns_name(agent.host) in self._lookups.moving:
                continue

            # Files that belong to no single host apply to the hosts of all clients.
            clients = []
            if location not in self.hosts:
                clients = sorted(self._lookups.client_hosts & self.hosts)
            for client in clients or [location]:
                yield from self._judge(client, location, "consul-template", agent.line, agent.host)

    def _judge(
        self, client: str, location: str, asker: Asker, line: Directive, address: str
    ) -> Iterator[SoleServer]:
        """Yield the server in a file at ``location``, unless it is local to the file or client."""
        places = (client, location)
        if is_placeholder(address):
            return
        if any(self._locality.is_own(place, address) for place in places):
            return

        hosts = [self._locality.find_other_host(place, address) for place in places]
        certain_host = hosts[0] if all(hosts) else ""
        yield SoleServer(client, asker, line, address, host=certain_host)

    def _list_lookups(self) -> Iterator[tuple[str, str]]:
        """Yield each client's location with the Consul name that it looks up.

        Without a client's file, every host that is set up to resolve Consul's names is a client.
        """
        moving = self._lookups.moving
        writers = self._inventory.deployment.writers
        for writer in writers:
            for name in map(dns_name, writer.names):
                if select_domain(name, moving.domains) or name in moving:
                    for client in self._list_clients(writer.mark):
                        yield client, name
        if writers:
            return

        for domain in moving.domains:
            lists = ServerLists(f"consul.service.{domain}", self._locality)
            for location in self._locality.list_locations(*RESOLVER_FILES):
                if lists.leads_to_consul(lists.find_first(location)):
                    yield location, lists.name

    def _list_clients(self, connection: Mark) -> list[str]:
        """Return the locations of a connection. With Ansible, any host may be one."""
        locations = self._lookups.client_locations[connection]
        if self.hosts.isdisjoint(locations):
            return [*locations, *sorted(self._locality.ansible_hosts)]
        return locations

    def _is_in_hosts_file(self, client: str, name: str) -> bool:
        """Return whether the client needs no name server, because of a pin or a template."""
        resolver = self._lookups.resolvers.get(client)
        if resolver and (name in resolver.generated or resolver.find_records(name)):
            return True

        listings = {("key", name)}
        if service := self._lookups.moving.service_of(name):
            listings |= {("service", service), ("service", "*")}
        elif ".query." not in name:
            listings.add(("node", "*"))

        location = self._find_files(client, HOSTS_TEMPLATES)
        templates = self._locality.get_files(location, HOSTS_TEMPLATES)
        lines = (line for template in templates for line in template.root.inside)
        return any((line.words[0], line.value) in listings for line in lines)

    def _check_lookup(self, client: str, name: str) -> list[SoleServer]:
        """Return the first server on which a lookup depends, preferring a certain one."""
        location = self._find_files(client, *RESOLVER_FILES)
        if client not in self.hosts:
            client = location
        if not select_domain(name, self._lookups.moving.domains):
            name += ".node.consul"  # as a search domain would complete it

        lists = ServerLists(name, self._locality)
        servers = self._follow(client, lists, lists.find_first(location), visited=())
        certain = [server for server in servers if server.host]
        return certain[:1] or servers[:1]

    def _follow(
        self, client: str, lists: ServerLists, asked: ServerList, visited: tuple[ServerList, ...]
    ) -> list[SoleServer]:
        """Return the servers that every path from a list needs, and record any shared list."""
        if asked in visited:
            return []

        others = lists.list_other_resolvers(asked)
        consul = lists.find_consul(asked) if others else None
        if consul:
            domain = select_domain(lists.name, self._lookups.moving.domains) or "consul"
            order = lists.read_order(asked)
            shared = SharedList(asked.asker, domain, consul, other=others[0], order=order)
            self.shared_lists.append(shared)

        paths = []
        for server in asked.servers:
            if server in others or server.address in PUBLIC_RESOLVERS:
                continue
            path = [*self._judge(client, asked.location, asked.asker, server.line, server.address)]
            if upstream := lists.find_next(asked, server):
                path += self._follow(client, lists, upstream, (*visited, asked))
            paths.append(path)

        return _intersect(paths)

    def _find_files(self, client: str, *programs: ConfiguredProgram) -> str:
        """Return the location of a client's files: its own, or else one that hosts may share."""
        locations = self._locality.list_locations(*programs)
        if client in locations:
            return client

        shared = [location for location in locations if location not in self.hosts]
        parents = [location for location in shared if PurePath(client).is_relative_to(location)]
        candidates = parents or shared
        return candidates[0] if len(candidates) == 1 else ""


def _intersect(paths: Sequence[Sequence[SoleServer]]) -> list[SoleServer]:
    """Return the servers of the first path whose hosts are on all other paths too."""
    if not paths:
        return []
    hosts_by_path = [{server.host or server.address for server in path} for path in paths]
    common = set.intersection(*hosts_by_path)
    return [server for server in paths[0] if (server.host or server.address) in common]
