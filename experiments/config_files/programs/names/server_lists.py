"""The lists of name servers on each host, and which list a query reaches next."""

from collections.abc import Sequence
from itertools import takewhile
from typing import Final, Literal, NamedTuple

from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.hosts import is_address, is_local
from sengu.experiments.config_files.programs.dnsmasq.reader import (
    DNSMASQ_FILES,
    Forwarder,
    select_domain,
)
from sengu.experiments.config_files.programs.names.forwarding import is_meant_for_consul
from sengu.experiments.config_files.programs.names.lookups import HostResolver
from sengu.experiments.config_files.programs.names.resolver_files import (
    RESOLV_CONF,
    RESOLVED_FILES,
    list_name_servers,
    list_resolved_domains,
    list_resolved_servers,
)
lazy from sengu.experiments.config_files.programs.names.locality import Locality

Asker = Literal["resolv.conf", "systemd-resolved", "dnsmasq", "consul-template"]
Order = Literal["as listed", "rotating", "any"]

PUBLIC_RESOLVERS: Final = frozenset(
    {"8.8.8.8", "8.8.4.4", "1.1.1.1", "1.0.0.1", "9.9.9.9", "208.67.222.222", "208.67.220.220"}
)
"""Heuristic: well-known public resolvers, which cannot forward to anybody's Consul."""

_RESOLVED_STUBS: Final = ("127.0.0.53", "127.0.0.54")
"""The listening addresses of systemd-resolved (systemd-resolved.service(8), 252)."""


class ServerList(NamedTuple):
    """The servers that one program asks for a name, and the location of its files."""

    location: str
    asker: Asker
    servers: Sequence[Forwarder]


class ServerLists:
    """The lists that a query for one name can reach."""

    def __init__(self, name: str, locality: Locality) -> None:
        self.name = name
        self._locality = locality

    def find_first(self, location: str) -> ServerList:
        """Return what a host's programs ask: ``resolv.conf``, or else its local resolver."""
        if name_servers := self._read_resolv_conf(location):
            return ServerList(location, "resolv.conf", name_servers)

        resolved = self._read_resolved(location)
        dnsmasq = self._read_dnsmasq(location)
        if self.leads_to_consul(resolved) or not dnsmasq.servers:
            return resolved
        return dnsmasq

    def find_next(self, asked: ServerList, server: Forwarder) -> ServerList | None:
        """Return the servers that a name server asks in turn, if its files were passed."""
        if server.address in _RESOLVED_STUBS:
            upstream = self._read_resolved(asked.location)
        else:
            target = self._locality.locate(asked.location, server.address)
            port_line = self._find_dnsmasq_option(target, "port")
            dnsmasq_port = port_line.value if port_line else "53"
            if server.port != dnsmasq_port:
                return None
            upstream = self._read_dnsmasq(target)
        return upstream if upstream.servers else None

    def leads_to_consul(self, asked: ServerList, visited: tuple[ServerList, ...] = ()) -> bool:
        """Return whether any server of a list does; see `is_consul`."""
        if asked in visited:
            return False
        return any(self.is_consul(asked, server, visited) for server in asked.servers)

    def is_consul(
        self, asked: ServerList, server: Forwarder, visited: tuple[ServerList, ...] = ()
    ) -> bool:
        """Return whether a server is an agent, or forwards to one, as far as the files show."""
        listeners = self._locality.listeners
        if server.address in PUBLIC_RESOLVERS:
            return False
        if is_meant_for_consul(server, listeners):
            return True
        if upstream := self.find_next(asked, server):
            return self.leads_to_consul(upstream, (*visited, asked))

        target = self._locality.locate(asked.location, server.address)
        if any(agent.location == target and agent.port == server.port for agent in listeners):
            return True

        # A firewall rule may redirect the local port 53 to the agent.
        if asked.asker != "systemd-resolved" or not is_local(server.address):
            return False
        domains = list_resolved_domains(self._locality.get_files(asked.location, RESOLVED_FILES))
        return bool(select_domain(self.name, domains))

    def find_consul(self, asked: ServerList) -> Forwarder | None:
        """Return the first server that leads to Consul, even on a line that glibc ignores."""
        servers = asked.servers
        if asked.asker == "resolv.conf":
            file = self._locality.get_files(asked.location, RESOLV_CONF)[0]
            servers = list_name_servers(file.root, limit=None)
        return next((server for server in servers if self.is_consul(asked, server)), None)

    def read_order(self, asked: ServerList) -> Order:
        """Return how a program chooses the server that it asks first."""
        if asked.asker == "resolv.conf":
            file = self._locality.get_files(asked.location, RESOLV_CONF)[0]
            return "rotating" if "rotate" in file.root.values("options") else "as listed"
        if asked.asker == "dnsmasq" and self._find_dnsmasq_option(asked.location, "strict-order"):
            return "as listed"
        return "any"

    def list_other_resolvers(self, asked: ServerList) -> list[Forwarder]:
        """Return the ordinary resolvers that may answer first. Their "no such name" is final."""
        if self.find_consul(asked) is None:
            return []

        others = [server for server in asked.servers if self._is_ordinary_resolver(asked, server)]
        if self.read_order(asked) == "as listed":
            return list(takewhile(lambda server: server in others, asked.servers))
        return others

    def _is_ordinary_resolver(self, asked: ServerList, server: Forwarder) -> bool:
        """Return whether a server is on another host, and has no known path to Consul."""
        if server.port != "53" or not is_address(server.address):
            return False
        if self.is_consul(asked, server) or self._locality.is_own(asked.location, server.address):
            return False
        return not self._locality.runs_agent(asked.location, server.address)

    def _read_resolv_conf(self, location: str) -> list[Forwarder]:
        files = self._locality.get_files(location, RESOLV_CONF)
        return list_name_servers(files[0].root) if files else []

    def _read_resolved(self, location: str) -> ServerList:
        servers = list_resolved_servers(self._locality.get_files(location, RESOLVED_FILES))
        return ServerList(location, "systemd-resolved", servers)

    def _read_dnsmasq(self, location: str) -> ServerList:
        """Return the servers of the name's domain, or else the standard ones (dnsmasq(8), 2.90)."""
        files = self._locality.get_files(location, DNSMASQ_FILES)
        resolver = HostResolver()
        for config in files:
            resolver.add_dnsmasq_file(config.root)
        if not files or resolver.find_records(self.name):
            return ServerList(location, "dnsmasq", ())

        servers = resolver.find_forwarders(self.name)
        if any(server.domain and server.address != "#" for server in servers):
            specific = [server for server in servers if server.address not in ("", "#")]
            return ServerList(location, "dnsmasq", specific)

        standard = [server for server in resolver.forwarders if not server.domain]
        if not self._find_dnsmasq_option(location, "no-resolv", "resolv-file"):
            for server in self._read_resolv_conf(location):
                if not self._locality.is_own(location, server.address):
                    standard.append(server)
        return ServerList(location, "dnsmasq", standard)

    def _find_dnsmasq_option(self, location: str, *names: str) -> Directive | None:
        for config in self._locality.get_files(location, DNSMASQ_FILES):
            for name in names:
                if line := config.root.last(name):
                    return line
        return None
