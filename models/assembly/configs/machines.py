"""Host identity: merge the names and addresses that the files use for one machine.

A host is ``db1`` to itself, ``db1.example`` to others and 192.0.2.11 to HAProxy. Each file of a
server says who it is, each line of HAProxy has a name beside an address, and /etc/hosts has both.
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from functools import partial
from pathlib import PurePath
from typing import TYPE_CHECKING

from sengu.models.assembly.configs.programs import HOSTS, IN_ORDER
from sengu.models.base.files.hosts import HostAliases, calls, is_address, names_site
from sengu.models.base.files.placeholders import is_placeholder

if TYPE_CHECKING:
    from sengu.models.assembly.configs.config import Config
    from sengu.models.assembly.configs.deployment import Deployment
    from sengu.models.assembly.configs.inventory import Inventory


class Machines:
    """An index of the aliases of each machine."""

    def __init__(self, deployment: Deployment) -> None:
        self._words: dict[str, list[str]] = {}
        self._short: dict[str, set[str]] = {}
        files = [deployment.of(program) for program in IN_ORDER]
        declared = {
            name for config in deployment.configs if config.instance for name in config.hosts
        }
        others = (_declared, partial(_copied, deployment), partial(_listed, declared))
        listed = ([own for config in of for own in who(config)] for who in others for of in files)
        for aliases in (*map(_own, files), *listed):
            for words in _certain(aliases):
                self.join(*words)
        # Prefer a name such as pg1 to an address.
        folders = {folder.name for folder in deployment.copies}
        lines = (line for config in deployment.of(HOSTS) for line in config.root.inside)
        logins = {word for line in lines for word in line.words[1:] if deployment.by_login}
        self._words = {
            word: sorted(
                of, key=lambda name: (is_address(name), name not in folders, name not in logins)
            )
            for word, of in self._words.items()
        }

    def join(self, *words: str) -> None:
        """Record that these words name one machine; the earliest one stays its name."""
        together: dict[str, None] = {}
        for word in sorted(words, key=lambda word: word.lower() not in self._words):
            together |= dict.fromkeys(self.words(word))
        for word in together:
            self._words[word.lower()] = [*together]
            self._short.setdefault(_first_label(word), set()).add(word.lower())

    def words(self, word: str) -> list[str]:
        """All aliases of the machine with this name or address."""
        if (known := self._words.get(word.lower())) is not None:
            return known
        # db1 is db1.example, unless there is another db1 somewhere else.
        label = _first_label(word)
        alike = {tuple(self._words[full]) for full in self._short.get(label, ())}
        if len(alike) == 1 and not is_address(word) and ("." not in word or label in self._words):
            return [*min(alike), word]
        return [word]

    def same(self, one: str, other: str) -> bool | None:
        """Whether both are one machine; None if undecidable, as for a name and an address."""
        if not one or not other or is_placeholder(one) or is_placeholder(other):
            return None
        mine, its = self.words(one), self.words(other)
        if any(_alike(word, there) for word in mine for there in its):
            return True
        if {*map(_first_label, mine)} & {*map(_first_label, its)}:
            return None  # db1.example and db1.internal
        # What HAProxy calls a server is no name by which others know it.
        both = any(map(is_address, mine)) and any(map(is_address, its))
        return False if both or is_address(one) == is_address(other) else None

    def find(self, called: HostAliases) -> str:
        """The name of the machine with these aliases; empty if none identifies it."""
        words = (*called.addresses, *called.names)
        known = min(
            (word for word in words if word.lower() in self._words), key=is_placeholder, default=""
        )
        plain = next((word for word in called.addresses if not is_placeholder(word)), "")
        return self.name(known or plain) if known or plain else ""

    def name(self, word: str) -> str:
        """The host name in a design: the first alias that is no placeholder."""
        words = self.words(word)
        return next((word for word in words if not is_placeholder(word)), words[0])


def hosts_by_path(inventory: Inventory, configs: Sequence[Config]) -> list[str]:
    """Return the host of each file as its path shows it; all are empty unless all are known.

    That is the folder above ``etc``, a known host in the path (``haproxy-db1.cfg``), or the only
    server whose file is in the same folder. A container goes by the path of its Compose file.
    """
    servers = [
        (PurePath(_source(config)).parents, inventory.machine(aliases))
        for config in inventory.deployment.configs
        for aliases in (calls(config) if config.program.store else ())
    ]

    def copied(path: str) -> set[str]:
        return {inventory.machine(HostAliases((), inventory.deployment.host_in(path)))}

    def named(path: str) -> set[str]:
        parts = (*PurePath(path).parts[-3:-1], *re.split("[._-]", PurePath(path).name))
        return {*map(inventory.machines.name, parts)} & inventory.hosts.keys()

    def beside(path: str) -> set[str]:
        folders = (folder for folder in PurePath(path).parents if not names_site(folder.name))
        found = ([host for above, host in servers if folder in above] for folder in folders)
        nearest = next(filter(None, found), [])
        return {*nearest} if len(nearest) == 1 < len(servers) else set()

    if len(configs) == 1 and configs[0].instance:
        return [""]
    for clue in (copied, named, beside) if len(configs) > 1 else (copied,):
        hosts = [min(found) for found in map(clue, map(_source, configs)) if len(found) == 1]
        if (
            len(hosts) == len(configs)
            and all(hosts)
            and (len({*hosts}) == len(hosts) or clue is copied)
        ):
            return hosts
    return [""] * len(configs)


def _source(config: Config) -> str:
    return config.instance.mark.source if config.instance else config.name


def _alike(one: str, other: str) -> bool:
    """Whether both are the same word, or one has a domain and the other leaves it out."""
    short, long = sorted((one.lower(), other.lower()), key=len)
    return short == long or (not is_address(short) and long.startswith(f"{short}."))


def _first_label(word: str) -> str:
    return word.lower() if is_address(word) else word.lower().partition(".")[0]


def _certain(seen: Iterable[HostAliases]) -> Iterator[tuple[str, ...]]:
    """Yield the aliases that identify one machine.

    A name with two addresses does not, nor does a placeholder that two hosts share,
    or an address that is the second one of two.
    """
    everybody = [*seen]
    users: dict[str, set[tuple[str, ...]]] = {}
    firsts: dict[str, set[str]] = {}
    reached: dict[str, set[tuple[str, ...]]] = {}
    for own in everybody:
        for word in own.addresses:
            users.setdefault(word, set()).add((*own.names, own.file))
            firsts.setdefault(word, set()).add(own.addresses[0])
        for name in own.names:
            reached.setdefault(name, set()).update({own.addresses} - {()})
    for own in everybody:
        addresses = (
            word
            for word in own.addresses
            if (not is_placeholder(word) or len(users[word]) == 1)
            and (word == own.addresses[0] or len(firsts[word]) == 1)
        )
        names = (name for name in own.names if len(reached[name]) < 2 and not is_placeholder(name))
        yield (*addresses, *names)


def _own(configs: Sequence[Config]) -> Iterator[HostAliases]:
    """The aliases in the files of one program, without those that several containers claim.

    Files are copied, and the Compose files of several hosts have the same service names.
    """
    placed = {(_source(c), c.hosts): c for c in configs if c.hosts and not c.pod_set}.values()
    owners = Counter(name for config in placed for name in config.hosts)
    claims = Counter(w for c in placed for own in calls(c) for w in {*own.addresses, *own.names})
    for config in configs:
        for own in calls(config):
            addresses, names = (
                tuple(
                    word for word in words if (owners if word in config.hosts else claims)[word] < 2
                )
                for words in own[:2]
            )
            yield HostAliases(addresses, names, own.file)


def _declared(config: Config) -> Iterator[HostAliases]:
    """The container or host of a program whose file never says where it runs."""
    if config.instance and config.hosts and not any(calls(config)):
        yield HostAliases((), config.hosts, config.name)


def _copied(deployment: Deployment, config: Config) -> Iterator[HostAliases]:
    """The machine of whose file this is a copy, as its folder is called."""
    if names := deployment.host_in(config.name):
        own = {aliases.addresses for aliases in calls(config)}
        yield HostAliases(own.pop() if len(own) == 1 else (), names, config.name)


def _listed(declared: set[str], config: Config) -> Iterator[HostAliases]:
    """The machines that a file lists, as HAProxy's does; its labels join no two containers."""
    listed = config.program.lists(config.root)
    return (own for own in listed if not (own.names and {*own.addresses, *own.names} <= declared))
