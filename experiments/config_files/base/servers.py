"""Count the servers of a data store by matching the files and server lists that mention them.

Each server's own file counts as one server. Server lists come from HAProxy, Sentinel and the URLs
of applications.
"""

import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Final

from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.groups import Member
from sengu.experiments.config_files.base.hosts import (
    HostAliases,
    host_aliases,
    is_address,
    own_aliases,
)
from sengu.experiments.config_files.base.placeholders import is_placeholder
from sengu.models.base.spec.sourced import ASSUMED, as_name

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.config import Config
    from sengu.experiments.config_files.assembly.inventory import Inventory


@dataclass
class Server:
    """A database server, merged from the files that mention it.

    Attributes:
        aliases: the names and addresses of its machine.
        lines: the directives that mention it.
        port: its port, if a file sets it.
        first: whether it is the initial primary; None if that is unknown.
        settings: the options of its own file, if it has one.
    """

    aliases: HostAliases
    lines: list[Directive] = field(default_factory=list)
    port: str = ""
    first: bool | None = None
    settings: Directive | None = None

    @property
    def addresses(self) -> tuple[str, ...]:
        """The addresses that are not placeholders."""
        return tuple(word for word in self.aliases.addresses if not is_placeholder(word))


class Roster:
    """The servers of one data store, collected from their own files and then from server lists.

    ``is_closed`` is true if Compose or Ansible declares the servers. A server list then cannot add
    further servers.
    """

    def __init__(self, inventory: Inventory, from_files: Iterable[Server]) -> None:
        self.inventory = inventory
        self.servers: list[Server] = []
        self._listed: set[int] = set()
        self._unknown: set[str] = set()

        servers = [(server, self._match_declared(server)) for server in from_files]
        self.is_closed = sum(is_declared for _, is_declared in servers) > 1
        members = [entry for entry, is_declared in servers if is_declared or not self.is_closed]
        self._limit_hosts(members)
        for entry in members:
            self._add_from_file(entry)

    def _limit_hosts(self, servers: Iterable[Server]) -> None:
        """Refuse too many hosts before their servers are matched, which takes quadratic time."""
        machines = {self._machine_of(server) for server in servers}
        self.inventory.limit_hosts(len(machines))

    def _add_from_file(self, entry: Server) -> None:
        """Add the server of a file, or merge it with a known one at the same host and port."""
        known = None
        if self._machine_of(entry):
            known = self._find_matching_server(entry, self.servers)
        if known is not None and self.is_closed and known.lines[0] != entry.lines[0]:
            known = None  # two containers, whose files were copied with the same address

        if known is None or _ports_differ(known, entry):
            self.servers.append(entry)
        else:
            known.lines += entry.lines
            known.port = known.port or entry.port

    def _machine_of(self, server: Server) -> str:
        return self.inventory.machines.find(server.aliases)

    def _match_declared(self, server: Server) -> bool:
        """Return whether a server is a declared container or host.

        If so, the declared name is added to the server's addresses.
        """
        names = [name for name in server.aliases.names if name in self.inventory.instances]
        if not names:
            return False

        declaration = self.inventory.instances[names[0]]
        server.lines.insert(0, Directive((), declaration.mark))
        server.aliases = server.aliases._replace(addresses=(*server.addresses, *names))
        return True

    def _find_matching_server(self, server: Server, servers: Iterable[Server]) -> Server | None:
        """Return the known server that is certainly the same as this one."""
        machine = self._machine_of(server)
        candidates = [other for other in servers if self._machine_of(other) == machine]
        if not machine:
            candidates = [other for other in candidates if _may_be_same(server, other)]

        for candidate in candidates:
            if server.port and candidate.port == server.port:
                return candidate
        return candidates[0] if machine and candidates else None

    def is_listed(self, server: Server) -> bool:
        """Return whether a server with a file also occurs in a list of servers."""
        return id(server) in self._listed

    def contains_any(self, listed: Iterable[Server]) -> bool:
        """Return whether any of these servers is certainly in the roster."""
        return any(
            self._machine_of(server) and self._find_matching_server(server, self.servers)
            for server in listed
        )

    def add(self, listed: Iterable[Server]) -> None:
        """Merge a list of servers. Repeated entries refer to the same server."""
        listed = list(listed)
        if not self.is_closed:
            self.inventory.limit_hosts(len(self.servers))
            self._limit_hosts(listed)

        matched: list[Server] = []
        new: list[Server] = []
        for entry in listed:
            unmatched = [other for other in self.servers if other not in matched]
            known = self._find_matching_server(entry, unmatched)
            repeated = self._find_matching_server(entry, [*matched, *new])
            if repeated is not None and (known is None or repeated.port == entry.port):
                repeated.lines += entry.lines
            elif known is None:
                new.append(entry)
            else:
                self._merge(known, entry)
                matched.append(known)

        # An entry without a certain match may still be a known server under another name.
        size = len(matched) + len(new)
        for entry in new:
            unmatched = [other for other in self.servers if other not in matched]
            compatible = next(
                (other for other in unmatched if not _are_distinct(entry, other)), None
            )
            if compatible is None and self.is_closed:
                self._report_unknown(entry, size)
            elif compatible is None:
                self.servers.append(entry)
            else:
                self._report_match(compatible, entry)
                self._merge(compatible, entry)
            matched.append(compatible or entry)

    def _report_unknown(self, listed: Server, size: int) -> None:
        """Report a server that is listed but not declared; ``size`` is the length of the list."""
        if not (listed.addresses and listed.lines and listed.addresses[0][:1].isalnum()):
            return

        name = listed.addresses[0]
        place = self.inventory.place(listed.lines[0])
        if name in self._unknown:
            return
        self._unknown.add(name)

        guess = f"that {name} ({place}) is not an additional server"
        if size > len(self.servers):
            self.inventory.uncertain.append(guess)
        else:
            self.inventory.guesses.append(guess)

    def _merge(self, known: Server, entry: Server) -> None:
        machines = (self._machine_of(entry), self._machine_of(known))
        names = [name for name in machines if name]
        if not any(map(is_placeholder, names)):
            self.inventory.machines.join(*names)
        elif entry.addresses:  # a server whose own file has no address takes the listed one
            known.aliases = known.aliases._replace(addresses=(), names=())

        self._listed.add(id(known))
        known.lines += entry.lines
        known.port = known.port or entry.port
        if entry.first is not None:
            known.first = entry.first

        addresses = (*known.addresses, *entry.addresses) or entry.aliases.addresses
        known.aliases = HostAliases(
            addresses=addresses,
            names=(*known.aliases.names, *entry.aliases.names),
            file=known.aliases.file,
        )

    def _report_match(self, known: Server, listed: Server) -> None:
        """Report the guess that two differently named entries are the same server."""
        known_name = self._machine_of(known)
        listed_name = self._machine_of(listed)
        are_named = all(name and not is_placeholder(name) for name in (known_name, listed_name))
        if not (are_named and known.lines and listed.lines):
            return

        first = f"{known_name} ({self.inventory.place(known.lines[0])})"
        second = f"{listed_name} ({self.inventory.place(listed.lines[0])})"
        self.inventory.guesses.append(f"that {known_name} is {listed_name}")
        self.inventory.doubts.append(
            f"No file says whether {first} is {second}, so sengu assumes that they are the "
            "same host. To confirm this, add a file like /etc/hosts, with all names of a "
            "host on one line"
        )

    def _report_unlisted(self) -> None:
        unlisted = [server for server in self.servers if id(server) not in self._listed]
        if self.is_closed and unlisted and len(self._listed) > 1:
            names = ", ".join(self.inventory.machine(server.aliases) for server in unlisted)
            self.inventory.guesses.append(f"that the cluster includes {names} (in no server list)")

    def _report_ports_without_hosts(self) -> None:
        ports = {server.port for server in self.servers if not server.addresses}
        if len(ports - {""}) > 1:
            self.inventory.guesses.append("that each server has a host of its own")
            self.inventory.doubts.append(
                f"Your files give only ports ({', '.join(sorted(ports))}), not hosts. If these "
                "servers share a host, they fail together. In the design, each server has its "
                "own host"
            )

    def _report_shared_host(self, host: str) -> None:
        self.inventory.other_stores["a second database server"].add(host)
        self.inventory.uncertain.append(
            f"that each server has a host of its own (the files put several on {host})"
        )
        self.inventory.doubts.append(
            f"{host} has several servers in your files. In the design, each server has its own host"
        )

    def members(self, prefix: str) -> Iterator[Member]:
        """Yield a member for each server, starting with the initial primary.

        A host whose name is not in any file is called ``prefix`` plus a number.
        """
        self._report_unlisted()
        self._report_ports_without_hosts()

        used: set[str] = set()
        named = {as_name(self.inventory.machine(server.aliases)) for server in self.servers}
        for number, entry in enumerate(sorted(self.servers, key=_role_sort_key), 1):
            origin = self.inventory.origin(*entry.lines) or ASSUMED
            name = self._machine_of(entry)
            if is_placeholder(name):
                (assumed,) = self.inventory.further(prefix, named | used, 1, number)
                self.inventory.machines.join(name, assumed)
                name = ""

            host = self.inventory.host(name, origin) if name else ""
            if host in used:
                self._report_shared_host(host)
            if not host or host in used:
                (host,) = self.inventory.further(prefix, named | used, 1, number)
            used.add(host)

            evidence = origin if entry.lines else self.inventory.label(entry.aliases.file)
            yield Member(host, evidence.partition("; ")[0], entry.settings)


ROLE: Final = re.compile(
    r"((?<![a-z])(?:master|primary|source))|slave|replica|standby|secondary", re.IGNORECASE
)
"""Words for a replication role in file and host names. If a name has several, the last one counts.
"""


def server_configs(inventory: Inventory, configs: Sequence[Config]) -> Iterator[Config]:
    """Yield the files that represent a server.

    In a deployment with containers, files that cannot be assigned to a host are skipped.
    """
    containers = any(config.hosts for config in configs)
    for config in configs:
        addresses = next(own_aliases(config)).addresses
        if not containers or config.hosts or inventory.machine(host_aliases(addresses)):
            yield config


def _role_sort_key(server: Server) -> tuple[int, int]:
    """Return a key that sorts the initial primary first, then unknown roles, then replicas.

    Ties are broken by words such as ``master`` or ``replica`` in the file and host names.
    """
    aliases = server.aliases
    text = " ".join((aliases.file, *aliases.addresses, *aliases.names))
    roles = list(ROLE.finditer(text))
    is_named_primary = bool(roles[-1][1]) if roles else None

    ranks = {True: 0, None: 1, False: 2}
    return ranks[server.first], ranks[is_named_primary]


def _ports_differ(server: Server, other: Server) -> bool:
    return bool(server.port and other.port) and server.port != other.port


def _may_be_same(server: Server, other: Server) -> bool:
    """Return whether two servers without addresses may be the same, judging by their names."""
    names = set(server.aliases.names)
    other_names = set(other.aliases.names)
    if not names or not other_names:
        return True
    return not names.isdisjoint(other_names)


def _are_distinct(first: Server, other: Server) -> bool:
    """Return whether two servers certainly differ, by address, name or role."""
    have_opposite_roles = {first.first, other.first} == {True, False}

    # An IP address cannot be compared with a name.
    kinds = {is_address(word) for word in first.addresses}
    other_kinds = {is_address(word) for word in other.addresses}
    return have_opposite_roles or not kinds.isdisjoint(other_kinds)
