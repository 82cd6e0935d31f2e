"""Count the Sentinels of a master, by matching their files with ``known-sentinel`` lines.

A file has an ID only once its Sentinel has rewritten it, and need not have an address.
"""

from collections.abc import Iterable
from dataclasses import dataclass
from typing import TYPE_CHECKING, Final

from sengu.experiments.config_files.base.directives import Directive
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

_NO_PORT: Final = "0"
"""The port of an entry whose address a Sentinel with another ID has taken over."""


@dataclass(eq=False)
class KnownSentinel:
    """A Sentinel; its machine and ID are empty if they are unknown.

    ``foreign`` is the address that it announces, if that is no alias of its machine.
    ``stale_lines`` are the entries of dead Sentinels in its file; None if it has no file.
    """

    machine: str
    port: str
    myid: str
    foreign: str = ""
    stale_lines: list[Directive] | None = None


class SentinelRoster:
    """The distinct Sentinels of one master.

    Add all files first, then the dead IDs, and then the peers of each file.
    """

    def __init__(self, inventory: Inventory) -> None:
        self._inventory = inventory
        self.sentinels: list[KnownSentinel] = []
        self._dead_ids: set[str] = set()
        self._by_file: dict[tuple[str, ...], KnownSentinel] = {}
        self._by_id: dict[str, KnownSentinel] = {}
        self._by_address: dict[tuple[str, str], KnownSentinel] = {}

    @property
    def machines(self) -> list[str]:
        """The machine of each Sentinel; empty where it is unknown."""
        return [sentinel.machine for sentinel in self.sentinels]

    def add_file(self, config: Config, myid: str) -> None:
        """Add the Sentinel that reads a file."""
        # Containers may all announce the address of the Docker host.
        aliases = host_aliases(config.hosts[:1]) if config.instance else next(own_aliases(config))
        machine = self._inventory.machine(aliases)
        entry = KnownSentinel(machine=machine, port=read_sentinel_port(config.root), myid=myid)
        if config.hides_announced and (line := announced_line(config)):
            entry.foreign = self._inventory.machines.name(line.value)

        key = (config.name, *config.hosts)
        known = self._by_id.get(myid) or self._by_file.get(key)
        self._by_file[key] = self._merge(entry, known)

    def add_dead_ids(self, lines: Iterable[Directive]) -> None:
        """Record the IDs that a ``known-sentinel`` line has at port 0, unless they have a file."""
        for _, port, myid in map(_split_entry, lines):
            if port == _NO_PORT and myid and myid not in self._by_id:
                self._dead_ids.add(myid)

    def add_peers(self, config: Config, lines: Iterable[Directive]) -> None:
        """Add the peers in a file. They differ from each other, and from its own Sentinel."""
        owner = self._by_file.get((config.name, *config.hosts))
        taken = {owner}

        entries = {_split_entry(line): line for line in lines}
        stale = {entry: line for entry, line in entries.items() if self._is_stale(entry)}
        if owner:
            owner.stale_lines = [*stale.values()]

        # First match the peers by ID or by address.
        unmatched = []
        for entry in entries:
            host, port, myid = entry
            if port == _NO_PORT or entry in stale:
                continue

            machine = "" if is_generic_host(host) else self._inventory.machines.name(host)
            peer = KnownSentinel(machine, port, myid)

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

    def list_stale_lines(self, sentinel: KnownSentinel) -> list[Directive]:
        """Return a Sentinel's entries of dead Sentinels.

        Without a file, it is taken to have those of its peers, except for its own predecessors.
        """
        if sentinel.stale_lines is not None:
            return sentinel.stale_lines

        lines = (line for peer in self.sentinels for line in peer.stale_lines or ())
        by_host_and_id = {}
        for line in lines:
            host, _, myid = _split_entry(line)
            if self._inventory.machines.name(host) != sentinel.machine:
                by_host_and_id[host, myid] = line
        return [*by_host_and_id.values()]

    def _is_stale(self, entry: tuple[str, str, str]) -> bool:
        _, port, myid = entry
        return myid in self._dead_ids if myid else port == _NO_PORT

    def _may_be(self, file: KnownSentinel, peer: KnownSentinel) -> bool:
        both_have_ids = bool(file.myid and peer.myid)
        if both_have_ids or file.port != peer.port:
            return False
        machine = file.foreign or file.machine
        return self._inventory.machines.same(machine, peer.machine) is not False

    def _merge(self, entry: KnownSentinel, known: KnownSentinel | None) -> KnownSentinel:
        """Record an entry as a known Sentinel, or else as a new one; return that Sentinel."""
        if known is None:
            known = entry
            self.sentinels.append(entry)

        if not known.foreign:
            known.machine = known.machine or entry.machine
        known.myid = known.myid or entry.myid
        self._by_address[entry.machine, entry.port] = known
        if entry.myid:
            self._by_id[entry.myid] = known
        return known


def _split_entry(line: Directive) -> tuple[str, str, str]:
    """Return the host, port and ID in a ``known-sentinel`` line; empty where they are missing."""
    host, port, myid, *_ = (*line.words[3:], "", "", "")
    return host, port, myid


def read_sentinel_port(root: Directive) -> str:
    """Return the port under which a Sentinel's peers know it (``sentinelSendHello``)."""
    return choose_port(root, root.last("sentinel", "announce-port"), default="26379")
