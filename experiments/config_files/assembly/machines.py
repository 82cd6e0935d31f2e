"""Host identity: merge the names and addresses that the files use for one machine.

A host may call itself ``db1``, while other hosts know it as ``db1.example`` and HAProxy as
192.0.2.11. Aliases come from each server's own file, from HAProxy's ``server`` lines, and from
/etc/hosts.
"""

import re
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from functools import partial
from pathlib import PurePath
from typing import TYPE_CHECKING

from sengu.experiments.config_files.assembly.programs import PROGRAMS_BY_PRECEDENCE
from sengu.experiments.config_files.base.hosts import (
    HostAliases,
    is_address,
    is_site_name,
    own_aliases,
)
from sengu.experiments.config_files.base.placeholders import is_placeholder
from sengu.experiments.config_files.programs.names.hosts import HOSTS, list_machine_aliases
lazy from sengu.experiments.config_files.assembly.config import Config

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.deployment import Deployment
    from sengu.experiments.config_files.assembly.inventory import Inventory


class Machines:
    """An index of the aliases of each machine."""

    def __init__(self, deployment: Deployment) -> None:
        self._words: dict[str, list[str]] = {}
        self._short: dict[str, set[str]] = {}

        for aliases in _list_alias_sources(deployment):
            for words in _select_unambiguous_aliases(aliases):
                self.join(*words)
        self._sort_aliases(deployment)

    def _sort_aliases(self, deployment: Deployment) -> None:
        """Put the best alias of each machine first: a name such as pg1 before an address."""
        directories = {directory.name for directory in deployment.copies}
        logins: set[str] = set()
        if deployment.by_login:
            for config in deployment.of(HOSTS):
                for line in config.root.inside:
                    logins.update(line.words[1:])

        def rank(alias: str) -> tuple[bool, bool, bool]:
            return is_address(alias), alias not in directories, alias not in logins

        self._words = {word: sorted(aliases, key=rank) for word, aliases in self._words.items()}

    def join(self, *words: str) -> None:
        """Record that these aliases refer to one machine, which keeps its earliest known name."""
        merged: dict[str, None] = {}
        known_first = sorted(words, key=lambda word: word.lower() not in self._words)
        for word in known_first:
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
        has_short_form = "." not in word or label in self._words
        if len(candidates) == 1 and has_short_form and not is_address(word):
            return [*min(candidates), word]
        return [word]

    def same(self, first: str, other: str) -> bool | None:
        """Return whether two aliases refer to the same machine, or None if that is unknown."""
        if not first or not other or is_placeholder(first) or is_placeholder(other):
            return None

        first_aliases = self.words(first)
        other_aliases = self.words(other)
        if any(_is_same_name(word, alias) for word in first_aliases for alias in other_aliases):
            return True

        first_labels = {_first_label(alias) for alias in first_aliases}
        if any(_first_label(alias) in first_labels for alias in other_aliases):
            return None  # db1.example and db1.internal

        # HAProxy's label for a server is not a name that other hosts use.
        have_addresses = any(map(is_address, first_aliases)) and any(map(is_address, other_aliases))
        are_same_kind = is_address(first) == is_address(other)
        if have_addresses or are_same_kind:
            return False
        return None

    def find(self, aliases: HostAliases) -> str:
        """Return the name of the machine with these aliases; empty if none identifies it."""
        words = (*aliases.addresses, *aliases.names)
        indexed = [word for word in words if word.lower() in self._words]
        alias = min(indexed, key=is_placeholder, default="")
        if not alias:
            alias = next((word for word in aliases.addresses if not is_placeholder(word)), "")
        return self.name(alias) if alias else ""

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
    servers = []
    for config in inventory.deployment.configs:
        if config.program.store:
            directories = PurePath(_source_path(config)).parents
            for aliases in own_aliases(config):
                servers.append((directories, inventory.machine(aliases)))

    def infer_from_directory(path: str) -> set[str]:
        names = inventory.deployment.host_in(path)
        return {inventory.machine(HostAliases((), names))}

    def infer_from_name(path: str) -> set[str]:
        file = PurePath(path)
        parts = (*file.parts[-3:-1], *re.split("[._-]", file.name))
        return {inventory.machines.name(part) for part in parts} & inventory.hosts.keys()

    def infer_from_neighbour(path: str) -> set[str]:
        for directory in PurePath(path).parents:
            if is_site_name(directory.name):
                continue
            neighbours = [host for parents, host in servers if directory in parents]
            if neighbours:
                is_distinctive = len(neighbours) == 1 and len(servers) > 1
                return set(neighbours) if is_distinctive else set()
        return set()

    if len(configs) == 1 and configs[0].instance:
        return [""]

    strategies = [infer_from_directory]
    if len(configs) > 1:
        strategies += [infer_from_name, infer_from_neighbour]

    for infer in strategies:
        inferred = [infer(_source_path(config)) for config in configs]
        hosts = [min(candidates) for candidates in inferred if len(candidates) == 1]
        are_all_known = len(hosts) == len(configs) and all(hosts)
        are_distinct = len(set(hosts)) == len(hosts)
        if are_all_known and (are_distinct or infer is infer_from_directory):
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


def _list_alias_sources(deployment: Deployment) -> list[Iterable[HostAliases]]:
    """Return the aliases that each source gives, in order of precedence."""
    files_by_program = [deployment.of(program) for program in PROGRAMS_BY_PRECEDENCE]
    sources: list[Iterable[HostAliases]] = [_find_own_aliases(files) for files in files_by_program]

    declared = {*config.hosts for config in deployment.configs if config.instance}
    extractors = (
        _find_declared_aliases,
        partial(_find_directory_aliases, deployment),
        partial(_find_listed_aliases, declared),
    )
    for extract in extractors:
        for files in files_by_program:
            sources.append([*extract(config) for config in files])

    sources.append(list_machine_aliases(deployment))
    return sources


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
            addresses_of.setdefault(name, set())
            if machine.addresses:
                addresses_of[name].add(machine.addresses)

    for machine in machines:
        unambiguous = []
        for word in machine.addresses:
            is_shared_placeholder = is_placeholder(word) and len(users[word]) > 1
            is_shared_secondary = word != machine.addresses[0] and len(first_addresses[word]) > 1
            if not is_shared_placeholder and not is_shared_secondary:
                unambiguous.append(word)

        for name in machine.names:
            if len(addresses_of[name]) < 2 and not is_placeholder(name):
                unambiguous.append(name)
        yield tuple(unambiguous)


def _find_own_aliases(configs: Sequence[Config]) -> Iterator[HostAliases]:
    """Yield the aliases in one program's files, except those used by several containers.

    Such duplicates arise from copied files, and from identical service names on several hosts.
    """
    placed = {
        (_source_path(config), config.hosts): config
        for config in configs
        if config.hosts and not config.pod_set
    }

    declarations: Counter[str] = Counter()
    claims: Counter[str] = Counter()
    for config in placed.values():
        declarations.update(config.hosts)
        for aliases in own_aliases(config):
            claims.update({*aliases.addresses, *aliases.names})

    def is_unique(word: str, config: Config) -> bool:
        counts = declarations if word in config.hosts else claims
        return counts[word] < 2

    for config in configs:
        for aliases in own_aliases(config):
            addresses = tuple(word for word in aliases.addresses if is_unique(word, config))
            names = tuple(word for word in aliases.names if is_unique(word, config))
            yield HostAliases(addresses, names, aliases.file)


def _find_declared_aliases(config: Config) -> Iterator[HostAliases]:
    """Yield the declared host names of a program whose file does not identify its machine."""
    if config.instance and config.hosts and not any(own_aliases(config)):
        yield HostAliases((), config.hosts, config.name)


def _find_directory_aliases(deployment: Deployment, config: Config) -> Iterator[HostAliases]:
    """Yield the aliases of the host that a file was copied from, based on its directory name."""
    if names := deployment.host_in(config.name):
        candidates = {aliases.addresses for aliases in own_aliases(config)}
        addresses = candidates.pop() if len(candidates) == 1 else ()
        yield HostAliases(addresses, names, config.name)


def _find_listed_aliases(declared: set[str], config: Config) -> Iterator[HostAliases]:
    """Yield the aliases of the machines listed in a file.

    Entries that would merge two declared containers into one machine are skipped.
    """
    for aliases in config.program.lists(config.root):
        merges_containers = aliases.names and {*aliases.addresses, *aliases.names} <= declared
        if not merges_containers:
            yield aliases
