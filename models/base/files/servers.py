"""Count the servers of a data store by matching the files and server lists that mention them.

Each server's own file counts as one server. Server lists come from HAProxy, Sentinel and the URLs
of applications.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Final

from sengu.models.base.files.directives import Directive
from sengu.models.base.files.groups import Member
from sengu.models.base.files.hosts import HostAliases, host_aliases, is_address, own_aliases
from sengu.models.base.files.placeholders import is_placeholder
from sengu.models.base.files.sourced import ASSUMED, as_name

if TYPE_CHECKING:
    from sengu.models.assembly.configs.config import Config
    from sengu.models.assembly.configs.inventory import Inventory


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
        for entry, is_declared in servers:
            if self.is_closed and not is_declared:
                continue
            known = (
                self._find_matching_server(entry, self.servers)
                if inventory.machines.find(entry.aliases)
                else None
            )
            if known is not None and self.is_closed and known.lines[0] != entry.lines[0]:
                known = None  # two containers, whose files were copied with the same address
            if known is not None and (known.port == entry.port or "" in (known.port, entry.port)):
                known.lines += entry.lines
                known.port = known.port or entry.port
            else:
                self.servers.append(entry)

    def _match_declared(self, server: Server) -> bool:
        """Return whether a server is a declared container or host.

        If so, the declared name is added to the server's addresses.
        """
        names = [name for name in server.aliases.names if name in self.inventory.instances]
        if names:
            server.lines.insert(0, Directive((), self.inventory.instances[names[0]].mark))
            server.aliases = server.aliases._replace(addresses=(*server.addresses, *names))
        return bool(names)

    def _find_matching_server(self, server: Server, servers: Iterable[Server]) -> Server | None:
        """Return the known server that is certainly the same as this one."""
        name = self.inventory.machines.find(server.aliases)
        candidates = [
            other
            for other in servers
            if self.inventory.machines.find(other.aliases) == name
            and (name or _may_be_same(server, other))
        ]
        at_port = (other for other in candidates if other.port == server.port != "")
        return next(at_port, next(iter(candidates), None) if name else None)

    def contains_any(self, listed: Iterable[Server]) -> bool:
        """Return whether any of these servers is certainly in the roster."""
        return any(
            self.inventory.machines.find(server.aliases)
            and self._find_matching_server(server, self.servers)
            for server in listed
        )

    def add(self, listed: Iterable[Server]) -> None:
        """Merge a list of servers. Repeated entries refer to the same server."""
        matched: list[Server] = []
        new: list[Server] = []
        for entry in listed:
            unmatched = [other for other in self.servers if other not in matched]
            known, repeated = (
                self._find_matching_server(entry, unmatched),
                self._find_matching_server(entry, [*matched, *new]),
            )
            if repeated is not None and (known is None or repeated.port == entry.port):
                repeated.lines += entry.lines
            elif known is None:
                new.append(entry)
            else:
                self._merge(known, entry)
                matched.append(known)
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
        name, place = listed.addresses[0], self.inventory.place(listed.lines[0])
        if name not in self._unknown:
            self._unknown.add(name)
            is_longer = size > len(self.servers)
            level = self.inventory.uncertain if is_longer else self.inventory.guesses
            level.append(f"that {name} ({place}) is not an additional server")

    def _merge(self, known: Server, entry: Server) -> None:
        names = [
            name
            for server in (entry, known)
            if (name := self.inventory.machines.find(server.aliases))
        ]
        if not any(map(is_placeholder, names)):
            self.inventory.machines.join(*names)
        elif entry.addresses:  # a server whose own file has no address takes the listed one
            known.aliases = known.aliases._replace(addresses=(), names=())
        self._listed.add(id(known))
        known.lines += entry.lines
        known.port = known.port or entry.port
        known.first = known.first if entry.first is None else entry.first
        addresses = (*known.addresses, *entry.addresses) or entry.aliases.addresses
        known.aliases = HostAliases(
            addresses, (*known.aliases.names, *entry.aliases.names), known.aliases.file
        )

    def _report_match(self, known: Server, listed: Server) -> None:
        """Report the guess that two differently named entries are the same server."""
        names = [self.inventory.machines.find(server.aliases) for server in (known, listed)]
        is_named = all(names) and not any(map(is_placeholder, names))
        if is_named and known.lines and listed.lines:
            first, second = (
                f"{name} ({self.inventory.place(server.lines[0])})"
                for name, server in zip(names, (known, listed), strict=True)
            )
            self.inventory.guesses.append(f"that {names[0]} is {names[1]}")
            self.inventory.doubts.append(
                f"No file says whether {first} is {second}, so sengu assumes that they are the "
                "same host. To confirm this, add a file like /etc/hosts, with all names of a "
                "host on one line"
            )

    def members(self, prefix: str) -> Iterator[Member]:
        """Yield a member for each server, starting with the initial primary.

        A host whose name is not in any file is called ``prefix`` plus a number.
        """
        used: set[str] = set()
        unlisted = [server for server in self.servers if id(server) not in self._listed]
        if self.is_closed and unlisted and len(self._listed) > 1:
            names = ", ".join(self.inventory.machine(server.aliases) for server in unlisted)
            self.inventory.guesses.append(f"that the cluster includes {names} (in no server list)")
        ports = {server.port for server in self.servers if not server.addresses}
        if len(ports - {""}) > 1:
            self.inventory.guesses.append("that each server has a host of its own")
            self.inventory.doubts.append(
                f"Your files give only ports ({', '.join(sorted(ports))}), not hosts. If these "
                "servers share a host, they fail together. In the design, each server has its "
                "own host"
            )
        named = {as_name(self.inventory.machine(server.aliases)) for server in self.servers}
        for number, entry in enumerate(sorted(self.servers, key=_role_sort_key), 1):
            origin = self.inventory.origin(*entry.lines) or ASSUMED
            name = self.inventory.machines.find(entry.aliases)
            if is_placeholder(name):
                (assumed,) = self.inventory.further(prefix, named | used, 1, number)
                self.inventory.machines.join(name, assumed)
                name = ""
            host = self.inventory.host(name, origin) if name else ""
            if host in used:
                self.inventory.uncertain.append(
                    f"that each server has a host of its own (the files put several on {host})"
                )
                self.inventory.doubts.append(
                    f"{host} has several servers in your files. In the design, each server has "
                    "its own host"
                )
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
    roles = [
        *ROLE.finditer(
            " ".join((server.aliases.file, *server.aliases.addresses, *server.aliases.names))
        )
    ]
    hint = (0 if roles[-1][1] else 2) if roles else 1
    return {True: 0, None: 1, False: 2}[server.first], hint


def _may_be_same(server: Server, other: Server) -> bool:
    """Return whether two servers without addresses may be the same, judging by their names."""
    names, other_names = server.aliases.names, other.aliases.names
    return not (names and other_names) or bool({*names} & {*other_names})


def _are_distinct(first: Server, other: Server) -> bool:
    """Return whether two servers certainly differ, by address, name or role."""
    kinds = [{is_address(word) for word in server.addresses} for server in (first, other)]
    roles = {first.first, other.first} == {True, False}
    return roles or bool(kinds[0] & kinds[1])
