"""Count the Sentinels of a master, by matching their files with ``known-sentinel`` lines.

A file has an ID only once its Sentinel has rewritten it, and need not have an address.
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass
from typing import TYPE_CHECKING

from sengu.experiments.config_files.base.hosts import (
    announced_line,
    host_aliases,
    is_generic_host,
    own_aliases,
)
from sengu.experiments.config_files.programs.redis.reader import choose_port

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.config import Config
    from sengu.experiments.config_files.assembly.inventory import Inventory
    from sengu.experiments.config_files.base.directives import Directive


@dataclass(eq=False)
class _Sentinel:
    """A Sentinel; its machine and ID are empty if they are unknown.

    ``foreign`` is the address that it announces, if that is no alias of its machine.
    """

    machine: str
    port: str
    myid: str
    foreign: str = ""


class SentinelRoster:
    """The distinct Sentinels of one master. Add all files first, then the peers of each."""

    def __init__(self, inventory: Inventory) -> None:
        self._inventory = inventory
        self._sentinels: list[_Sentinel] = []
        self._by_file: dict[tuple[str, ...], _Sentinel] = {}
        self._by_id: dict[str, _Sentinel] = {}
        self._by_address: dict[tuple[str, str], _Sentinel] = {}

    @property
    def machines(self) -> list[str]:
        """The machine of each Sentinel; empty where it is unknown."""
        return [sentinel.machine for sentinel in self._sentinels]

    def add_file(self, config: Config, myid: str) -> None:
        """Add the Sentinel that reads a file."""
        # Containers may all announce the address of the Docker host.
        aliases = host_aliases(config.hosts[:1]) if config.instance else next(own_aliases(config))
        machine = self._inventory.machine(aliases)
        entry = _Sentinel(machine=machine, port=read_sentinel_port(config.root), myid=myid)
        if config.hides_announced and (line := announced_line(config)):
            entry.foreign = self._inventory.machines.name(line.value)

        key = (config.name, *config.hosts)
        known = self._by_id.get(myid) or self._by_file.get(key)
        self._by_file[key] = self._merge(entry, known)

    def add_peers(self, config: Config, lines: Iterable[Directive]) -> None:
        """Add the peers in a file. They differ from each other, and from its own Sentinel."""
        owner = self._by_file.get((config.name, *config.hosts))
        taken = {owner}

        # First match the peers by ID or by address.
        unmatched = []
        for words in dict.fromkeys(line.words[3:] for line in lines):
            host, port, myid = (*words, "", "", "")[:3]
            machine = "" if is_generic_host(host) else self._inventory.machines.name(host)
            peer = _Sentinel(machine, port, myid)

            at_address = self._by_address.get((machine, port))
            if known := self._by_id.get(myid):
                known.machine = known.machine if known.foreign else machine
                taken.add(self._merge(peer, known))
            elif at_address and at_address not in taken:
                taken.add(self._merge(peer, at_address))
            else:
                unmatched.append(peer)

        # Each remaining peer may own one of the remaining files.
        for peer in unmatched:
            free = (file for file in self._by_file.values() if file not in taken)
            possible = next((file for file in free if self._may_be(file, peer)), None)
            known = self._by_id.get(peer.myid) or possible
            taken.add(self._merge(peer, known))

    def _may_be(self, file: _Sentinel, peer: _Sentinel) -> bool:
        both_have_ids = bool(file.myid and peer.myid)
        if both_have_ids or file.port != peer.port:
            return False
        machine = file.foreign or file.machine
        return self._inventory.machines.same(machine, peer.machine) is not False

    def _merge(self, entry: _Sentinel, known: _Sentinel | None) -> _Sentinel:
        """Record an entry as a known Sentinel, or else as a new one; return that Sentinel."""
        if known is None:
            known = entry
            self._sentinels.append(entry)

        if not known.foreign:
            known.machine = known.machine or entry.machine
        known.myid = known.myid or entry.myid
        self._by_address[entry.machine, entry.port] = known
        if entry.myid:
            self._by_id[entry.myid] = known
        return known


def read_sentinel_port(root: Directive) -> str:
    """Return the port under which a Sentinel's peers know it (``sentinelSendHello``)."""
    return choose_port(root, root.last("sentinel", "announce-port"), default="26379")
