"""Host identity: merge the names and addresses that the files use for one machine.

A host may call itself ``db1``, while other hosts know it as ``db1.example`` and HAProxy as
192.0.2.11. Aliases come from each server's own file, from HAProxy's ``server`` lines, and from
/etc/hosts.
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from functools import partial
from pathlib import PurePath
from typing import TYPE_CHECKING

from sengu.models.assembly.configs.programs import PROGRAMS_BY_PRECEDENCE
from sengu.models.base.files.hosts import HostAliases, is_address, is_site_name, own_aliases
from sengu.models.base.files.placeholders import is_placeholder
from sengu.models.names.config.hosts import HOSTS, list_machine_aliases

if TYPE_CHECKING:
    from sengu.models.assembly.configs.config import Config
    from sengu.models.assembly.configs.deployment import Deployment
    from sengu.models.assembly.configs.inventory import Inventory


class Machines:
    """An index of the aliases of each machine."""

    def __init__(self, deployment: Deployment) -> None:
        self._words: dict[str, list[str]] = {}
        self._short: dict[str, set[str]] = {}
        files = [deployment.of(program) for program in PROGRAMS_BY_PRECEDENCE]
        declared = {
            name for config in deployment.configs if config.instance for name in config.hosts
        }
        extractors = (
            _find_declared_aliases,
            partial(_find_directory_aliases, deployment),
            partial(_find_listed_aliases, declared),
        )
        listed = (
            [entry for config in group for entry in extract(config)]
            for extract in extractors
            for group in files
        )
        for aliases in (*map(_find_own_aliases, files), *listed, list_machine_aliases(deployment)):
            for words in _select_unambiguous_aliases(aliases):
                self.join(*words)
        # Prefer a name such as pg1 to an address.
        directories = {directory.name for directory in deployment.copies}
        lines = (line for config in deployment.of(HOSTS) for line in config.root.inside)
        logins = {word for line in lines for word in line.words[1:] if deployment.by_login}
        self._words = {
            word: sorted(
                group,
                key=lambda name: (is_address(name), name not in directories, name not in logins),
            )
            for word, group in self._words.items()
        }

    def join(self, *words: str) -> None:
        """Record that these aliases refer to one machine, which keeps its earliest known name."""
        merged: dict[str, None] = {}
        for word in sorted(words, key=lambda word: word.lower() not in self._words):
            merged |= dict.fromkeys(self.words(word))
        for word in merged:
            self._words[word.lower()] = [*merged]
            self._short.setdefault(_first_label(word), set()).add(word.lower())

    def words(self, word: str) -> list[str]:
        """Return all aliases of the machine with this name or address."""
        if (known := self._words.get(word.lower())) is not None:
            return known
        # db1 matches db1.example, unless another domain also has a db1.
        label = _first_label(word)
        candidates = {tuple(self._words[full]) for full in self._short.get(label, ())}
        if (
            len(candidates) == 1
            and not is_address(word)
            and ("." not in word or label in self._words)
        ):
            return [*min(candidates), word]
        return [word]

    def same(self, first: str, other: str) -> bool | None:
        """Return whether two aliases refer to the same machine, or None if that is unknown."""
        if not first or not other or is_placeholder(first) or is_placeholder(other):
            return None
        first_aliases, other_aliases = self.words(first), self.words(other)
        if any(_is_same_name(word, alias) for word in first_aliases for alias in other_aliases):
            return True
        if {*map(_first_label, first_aliases)} & {*map(_first_label, other_aliases)}:
            return None  # db1.example and db1.internal
        # HAProxy's label for a server is not a name that other hosts use.
        have_addresses = any(map(is_address, first_aliases)) and any(map(is_address, other_aliases))
        return False if have_addresses or is_address(first) == is_address(other) else None

    def find(self, aliases: HostAliases) -> str:
        """Return the name of the machine with these aliases; empty if none identifies it."""
        words = (*aliases.addresses, *aliases.names)
        known = min(
            (word for word in words if word.lower() in self._words), key=is_placeholder, default=""
        )
        plain = next((word for word in aliases.addresses if not is_placeholder(word)), "")
        return self.name(known or plain) if known or plain else ""

    def name(self, word: str) -> str:
        """Return a machine's name in the design, which is its first non-placeholder alias."""
        words = self.words(word)
        return next((alias for alias in words if not is_placeholder(alias)), words[0])


def hosts_by_path(inventory: Inventory, configs: Sequence[Config]) -> list[str]:
    """Infer each file's host from its path. If any host is unknown, all results are empty.

    The host is the directory above ``etc``, a known host in the path (``haproxy-db1.cfg``), or the
    only server whose file is in the same directory. For a container, the path of its Compose file
    is used.
    """
    servers = [
        (PurePath(_source_path(config)).parents, inventory.machine(aliases))
        for config in inventory.deployment.configs
        for aliases in (own_aliases(config) if config.program.store else ())
    ]

    def infer_from_directory(path: str) -> set[str]:
        return {inventory.machine(HostAliases((), inventory.deployment.host_in(path)))}

    def infer_from_name(path: str) -> set[str]:
        parts = (*PurePath(path).parts[-3:-1], *re.split("[._-]", PurePath(path).name))
        return {*map(inventory.machines.name, parts)} & inventory.hosts.keys()

    def infer_from_neighbour(path: str) -> set[str]:
        directories = (
            directory for directory in PurePath(path).parents if not is_site_name(directory.name)
        )
        candidates = (
            [host for parents, host in servers if directory in parents] for directory in directories
        )
        nearest = next(filter(None, candidates), [])
        return {*nearest} if len(nearest) == 1 < len(servers) else set()

    if len(configs) == 1 and configs[0].instance:
        return [""]
    strategies = (infer_from_directory, infer_from_name, infer_from_neighbour)
    for infer in strategies if len(configs) > 1 else strategies[:1]:
        hosts = [
            min(candidates)
            for candidates in map(infer, map(_source_path, configs))
            if len(candidates) == 1
        ]
        if (
            len(hosts) == len(configs)
            and all(hosts)
            and (len({*hosts}) == len(hosts) or infer is infer_from_directory)
        ):
            return hosts
    return [""] * len(configs)


def _source_path(config: Config) -> str:
    return config.instance.mark.source if config.instance else config.name


def _is_same_name(first: str, other: str) -> bool:
    """Return whether two names are equal, ignoring a domain that only one of them has."""
    short, long = sorted((first.lower(), other.lower()), key=len)
    return short == long or (not is_address(short) and long.startswith(f"{short}."))


def _first_label(alias: str) -> str:
    return alias.lower() if is_address(alias) else alias.lower().partition(".")[0]


def _select_unambiguous_aliases(aliases: Iterable[HostAliases]) -> Iterator[tuple[str, ...]]:
    """Yield the aliases that identify exactly one machine.

    This excludes a name with two addresses, a placeholder that two hosts share, and a secondary
    address that two hosts share.
    """
    machines = [*aliases]
    users: dict[str, set[tuple[str, ...]]] = {}
    first_addresses: dict[str, set[str]] = {}
    addresses_of: dict[str, set[tuple[str, ...]]] = {}
    for machine in machines:
        for word in machine.addresses:
            users.setdefault(word, set()).add((*machine.names, machine.file))
            first_addresses.setdefault(word, set()).add(machine.addresses[0])
        for name in machine.names:
            addresses_of.setdefault(name, set()).update({machine.addresses} - {()})
    for machine in machines:
        addresses = (
            word
            for word in machine.addresses
            if (not is_placeholder(word) or len(users[word]) == 1)
            and (word == machine.addresses[0] or len(first_addresses[word]) == 1)
        )
        names = (
            name
            for name in machine.names
            if len(addresses_of[name]) < 2 and not is_placeholder(name)
        )
        yield (*addresses, *names)


def _find_own_aliases(configs: Sequence[Config]) -> Iterator[HostAliases]:
    """Yield the aliases in one program's files, except those used by several containers.

    Such duplicates arise from copied files, and from identical service names on several hosts.
    """
    placed = {(_source_path(c), c.hosts): c for c in configs if c.hosts and not c.pod_set}.values()
    owners = Counter(name for config in placed for name in config.hosts)
    claims = Counter(
        w
        for c in placed
        for aliases in own_aliases(c)
        for w in {*aliases.addresses, *aliases.names}
    )
    for config in configs:
        for aliases in own_aliases(config):
            addresses, names = (
                tuple(
                    word for word in words if (owners if word in config.hosts else claims)[word] < 2
                )
                for words in aliases[:2]
            )
            yield HostAliases(addresses, names, aliases.file)


def _find_declared_aliases(config: Config) -> Iterator[HostAliases]:
    """Yield the declared host names of a program whose file does not identify its machine."""
    if config.instance and config.hosts and not any(own_aliases(config)):
        yield HostAliases((), config.hosts, config.name)


def _find_directory_aliases(deployment: Deployment, config: Config) -> Iterator[HostAliases]:
    """Yield the aliases of the host that a file was copied from, based on its directory name."""
    if names := deployment.host_in(config.name):
        addresses = {aliases.addresses for aliases in own_aliases(config)}
        yield HostAliases(addresses.pop() if len(addresses) == 1 else (), names, config.name)


def _find_listed_aliases(declared: set[str], config: Config) -> Iterator[HostAliases]:
    """Yield the aliases of the machines listed in a file.

    Entries that would merge two declared containers into one machine are skipped.
    """
    listed = config.program.lists(config.root)
    return (
        aliases
        for aliases in listed
        if not (aliases.names and {*aliases.addresses, *aliases.names} <= declared)
    )
