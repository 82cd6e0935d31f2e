"""Decide which Redis servers belong to a master: certainly, possibly, or not at all.

The ``replicaof`` lines join servers into *trees*. A tree belongs to a monitored master if the
Sentinels list one of its servers. A file need not state its own address, so it may also be
identified by elimination.
"""

import re
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from functools import cached_property
from pathlib import PurePath
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.config_files.base.addresses import Address, address_of
from sengu.experiments.config_files.base.components import find_components
from sengu.experiments.config_files.base.findings import OTHER_GROUP
from sengu.experiments.config_files.base.hosts import announced_line, is_address, own_aliases
from sengu.experiments.config_files.base.placeholders import is_placeholder
from sengu.experiments.config_files.base.servers import ROLE
from sengu.experiments.config_files.programs.redis.reader import (
    REDIS_FILES,
    announced_port,
    drop_included,
    multi_master_line,
)
from sengu.experiments.config_files.programs.redis.start_command import master_line
from sengu.experiments.config_files.programs.sentinel.discovery import View, find_strays, list_views

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.config import Config
    from sengu.experiments.config_files.assembly.deployment import Deployment

_PER_SERVER: Final = ("bind", "port", "dir", "logfile", "pidfile", "replica-announce-ip")
"""Heuristic: the options in which the copies of one file differ."""


@dataclass(frozen=True, eq=False)
class _Server:
    """A server's file, its stated addresses, the names that its path suggests, and its master.

    ``announced`` is its announced address, which may be that of a gateway or of another host.
    """

    config: Config
    hosts: tuple[str, ...]
    announced: tuple[str, ...]
    labels: tuple[str, ...]
    port: str
    upstream: Address | None


class Members(NamedTuple):
    """The files of a master and its replicas, and further files that may be theirs."""

    certain: list[Config]
    possible: list[Config]


class Membership:
    """The Redis servers of a deployment, by the master that they belong to."""

    def __init__(self, deployment: Deployment) -> None:
        self._deployment = deployment
        self._sentinels = [file for file in deployment.configs if file.program.block == "sentinel"]
        self._owners: dict[Address, list[_Server]] = {}

        files = drop_included(deployment.of(REDIS_FILES))
        self._servers = [self._read_server(file) for file in files if not multi_master_line(file)]
        self._trees = find_components(self._servers, self._replicate_together)

    def _read_server(self, config: Config) -> _Server:
        hosts = (*next(own_aliases(config)).addresses, *config.hosts)
        path = PurePath(config.name)
        labels = (*self._deployment.host_in(config.name), path.parent.name, path.stem)
        line = master_line(config.root)
        announced = announced_line(config)
        return _Server(
            config=config,
            hosts=tuple(host for host in hosts if not is_placeholder(host)),
            announced=announced.words[1:] if announced else (),
            labels=() if config.hosts else labels,
            port=announced_port(config.root),
            upstream=address_of(":".join(line.words[1:3])) if line else None,
        )

    def _find_owners(self, address: Address) -> list[_Server]:
        """Return the servers whose address, container or path shows that they listen there."""
        if address not in self._owners:
            at_port = [server for server in self._servers if _may_equal(server.port, address.port)]
            stated = [server for server in at_port if True in self._compare(server.hosts, address)]
            forwarded = [server for server in at_port if self._is_forwarded(server, address)]
            named = [server for server in at_port if True in self._compare(server.labels, address)]
            self._owners[address] = stated or forwarded or (named if len(named) == 1 else [])
        return self._owners[address]

    def _is_forwarded(self, server: _Server, address: Address) -> bool:
        """Return whether a server announces an address, and it is not that of its own master."""
        is_announced = True in self._compare(server.announced, address)
        return is_announced and not self._follows(server, address)

    def _compare(self, hosts: Iterable[str], address: Address) -> set[bool | None]:
        machines = self._deployment.machines
        return {address.has_same_host(Address(host, ""), machines) for host in hosts}

    def _replicate_together(self, first: _Server, second: _Server) -> bool:
        if first.upstream and self._follows(second, first.upstream):
            return True
        return any(
            replica.upstream and master in self._find_owners(replica.upstream)
            for replica, master in ((first, second), (second, first))
        )

    def _follows(self, server: _Server, address: Address) -> bool:
        machines = self._deployment.machines
        return bool(server.upstream and server.upstream.is_same_endpoint(address, machines))

    def _get_tree(self, server: _Server) -> list[_Server]:
        return next(tree for tree in self._trees if server in tree)

    def _list_candidates(self, address: Address) -> list[_Server]:
        """Return the owners of an address, or else the servers without a master that may own it."""
        if owners := self._find_owners(address):
            return owners

        candidates = []
        for server in self._servers:
            # A container may be reached through its host's address, and a name through an alias.
            has_other_address = is_address(address.host) and any(map(is_address, server.hosts))
            if server.upstream is None and (server.config.instance or not has_other_address):
                candidates.append(server)

        at_port = [server for server in candidates if _may_equal(server.port, address.port)]
        return at_port or candidates

    def _find_masters(self, address: Address) -> list[_Server]:
        """Return the likeliest files of the master at an address."""
        candidates = self._list_candidates(address)
        is_followed = any(self._follows(server, address) for server in self._servers)
        ranks = {server: self._rank_as_master(server, is_followed) for server in candidates}
        best = max(ranks.values(), default=None)
        return [server for server in candidates if ranks[server] == best]

    def _rank_as_master(self, server: _Server, is_followed: bool) -> tuple[int, ...]:
        """Rank a possible master by its replicas, and then by its name and directory.

        If replicas follow the address in question (``is_followed``), a server that has other
        replicas is the least likely.
        """
        if len(self._get_tree(server)) > 1:
            return (0,) if is_followed else (2,)
        return 1, *self._list_hints(server)

    def _list_hints(self, server: _Server) -> tuple[bool, bool, bool]:
        """Heuristic: a master is beside a Sentinel, named after its role, or numbered alike."""
        directory = PurePath(server.config.name).parent
        is_beside_sentinel = not server.config.hosts and any(
            PurePath(sentinel.name).parent == directory for sentinel in self._sentinels
        )
        is_named_master = any(ROLE.findall(" ".join((*server.config.hosts, *server.labels))))
        replica_names = {_strip_name(other.config) for other in self._servers if other.upstream}
        return is_beside_sentinel, is_named_master, _strip_name(server.config) in replica_names

    def _identify_masters(self, address: Address) -> list[_Server]:
        """Return the master's file, or its copies; nothing if the files leave that open."""
        if owners := self._find_owners(address):
            return owners

        masters = self._find_masters(address)
        if not _are_copies(masters) or not _may_equal(masters[0].port, address.port):
            return []

        master = masters[0]
        is_only_choice = self._expand(masters) == set(self._servers)
        # One file may be that of all servers, but one container is only itself.
        is_lone_container = len(self._servers) == 1 and master.config.instance is not None
        if is_only_choice and not is_lone_container:
            return masters
        return masters if any(self._list_hints(master)) else []

    def find_master_file(self, replica: Config) -> Config | None:
        """Return the file of a replica's master; None if it is missing or uncertain."""
        upstream = self._read_server(replica).upstream
        masters = self._identify_masters(upstream) if upstream else []
        return masters[0].config if masters else None

    def list_files_at(self, address: Address) -> list[Config]:
        """Return the files of the server that certainly has an address."""
        return [server.config for server in self._find_owners(address)]

    @cached_property
    def monitored(self) -> dict[str, Members]:
        """The servers of each monitored master, by its name in the Sentinels' files."""
        strays = {id(stray.view.monitor) for stray in find_strays(self._deployment)}
        views = {
            name: [view for view in group if id(view.monitor) not in strays]
            for name, group in list_views(self._deployment).items()
        }
        listed = {name: self._find_listed(group) for name, group in views.items()}
        claimed = set().union(*listed.values())

        members = {}
        for name, group in views.items():
            identified, possible = self._find_unlisted(group, listed[name], claimed)
            certain = listed[name]
            if len(views) == 1 or len(self._servers) == 1:
                certain = certain | identified
            members[name] = Members(self._list_files(certain), self._list_files(possible - certain))
        return members

    def _list_files(self, servers: set[_Server]) -> list[Config]:
        return [server.config for server in self._servers if server in servers]

    def _find_listed(self, views: Sequence[View]) -> set[_Server]:
        """Return the trees that have a server which the Sentinels list, or a replica of one."""
        servers = []
        for address in {address for view in views for address in (view.master, *view.replicas)}:
            servers += self._find_owners(address)
            servers += [server for server in self._servers if self._follows(server, address)]
        return self._expand(servers)

    def _expand(self, servers: Iterable[_Server]) -> set[_Server]:
        return {*self._get_tree(server) for server in servers}

    def _find_unlisted(
        self, views: Sequence[View], listed: set[_Server], claimed: set[_Server]
    ) -> tuple[set[_Server], set[_Server]]:
        """Return the servers that elimination identifies as members, and all that may be."""
        identified: set[_Server] = set()
        possible: set[_Server] = set()
        for address in {view.master for view in views}:
            possible |= self._expand(self._find_masters(address))
            identified |= self._expand(self._identify_masters(address))

        replicas = {*view.replicas for view in views}
        if sum(server.upstream is not None for server in listed) < len(replicas):
            for address in replicas:
                possible |= self._expand(self._list_candidates(address))

        # Replicas whose master has no file may know it by another address.
        orphans = [tree for tree in self._trees if all(server.upstream for server in tree)]
        for tree in orphans:
            possible.update(tree)
        has_replicas = any(server.upstream for server in listed | identified)
        if len(orphans) == 1 and not has_replicas and self._may_follow(orphans[0][0], views):
            identified.update(orphans[0])

        shows_replication = any(server.upstream for server in listed | possible)
        for server in self._servers:
            if not shows_replication or _may_hide_role(server.config):
                possible.add(server)
        return identified - claimed, possible - claimed

    def _may_follow(self, replica: _Server, views: Sequence[View]) -> bool:
        machines = self._deployment.machines
        upstream = replica.upstream
        return upstream is not None and any(
            upstream.is_same_endpoint(view.master, machines) is not False for view in views
        )

    @cached_property
    def unmonitored_groups(self) -> list[list[Config]]:
        """Each master with its replicas, the largest group first, if there is no Sentinel."""
        groups = []
        for tree in self._trees:
            upstreams = {server.upstream for server in tree if server.upstream}
            masters = [*self._find_masters(address) for address in upstreams]
            if upstreams:
                groups.append(self._expand([*tree, *masters]))

        overlapping = find_components(groups, lambda first, second: not first.isdisjoint(second))
        merged = [set().union(*component) for component in overlapping]
        return sorted(map(self._list_files, merged), key=len, reverse=True)

    @property
    def unrelated(self) -> list[Config]:
        """The servers that are neither monitored nor part of the replication in the files."""
        if self.monitored:
            groups = [[*certain, *possible] for certain, possible in self.monitored.values()]
        else:
            groups = self.unmonitored_groups
        if not groups:
            return []

        related = {id(file) for group in groups for file in group}
        files = (server.config for server in self._servers)
        return [file for file in files if id(file) not in related and not _may_hide_role(file)]

    def find_doubt(self, config: Config) -> str:
        """Return a doubt, for `Breach.unless`, if a Redis server is not shown to be a member."""
        if config.program is not REDIS_FILES or not self.monitored:
            return ""
        is_member = any(config in members.certain for members in self.monitored.values())
        return "" if is_member else OTHER_GROUP


def _may_equal(port: str, other: str) -> bool:
    return port == other or not (port + other).isdecimal()


def _strip_name(config: Config) -> str:
    """Return a server's name or path without its role, digits and punctuation."""
    name = config.hosts[0] if config.hosts else config.name
    return re.sub(r"[\W\d_]", "", ROLE.sub("", name))


def _may_hide_role(config: Config) -> bool:
    """Return whether a chart, a condition or an unread file may make a server a replica."""
    has_gap = any(line.mark.gap for line in config.root.everywhere())
    return bool(config.pod_set or config.perhaps or config.has_unread_settings or has_gap)


def _are_copies(servers: Sequence[_Server]) -> bool:
    """Return whether all have the same settings, so that it does not matter which is the master."""
    settings = set()
    for server in servers:
        lines = server.config.root.inside
        settings.add(tuple(line.words for line in lines if line.words[0] not in _PER_SERVER))
    return len(settings) == 1
