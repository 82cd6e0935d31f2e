"""/etc/hosts of a host: a file, so it outlives every process and every restart of the machine.

consul-template replaces it by a rename, so nobody reads half of it. glibc opens it at each lookup,
so a change counts at once. Model card: ``docs/models/names.md``.
"""

from __future__ import annotations

from collections.abc import Mapping
from functools import lru_cache
from types import MappingProxyType
from typing import Final

from sengu.sim.engine import Kernel
from sengu.sim.state import Entity, computed, state


class HostsFile(Entity):
    """The ``/etc/hosts`` file of a host.

    ``lines`` are (address, names), from the top; an address is the name of a host.
    """

    lines: tuple[tuple[str, tuple[str, ...]], ...] = state(())
    manual_lines: tuple[tuple[str, tuple[str, ...]], ...] = state(())
    """Hand-written lines, which come before the generated ``lines``."""
    _entries: Final[dict[str, HostsEntry]]

    def __init__(self, kernel: Kernel, host: str) -> None:
        super().__init__(kernel, f"hosts/{host}")
        self._entries = {}

    def write(self, lines: tuple[tuple[str, tuple[str, ...]], ...]) -> bool:
        """Replace the file, all at once; returns whether that changed it."""
        changed = lines != self.lines
        self.lines = lines
        return changed

    def write_manual(self, lines: tuple[tuple[str, tuple[str, ...]], ...]) -> None:
        """Replace the hand-written lines."""
        self.manual_lines = lines

    @computed
    def by_name(self) -> Mapping[str, tuple[str, ...]]:
        """The addresses of each name (in small letters), in the order of the file."""
        return addresses_by_name(self.manual_lines + self.lines)

    def addresses(self, name: str) -> tuple[str, ...]:
        """Return the addresses of a name on all its lines, from the top; () if it has none."""
        entry = self._entries.get(name)
        if entry is None:
            entry = self._entries[name] = HostsEntry(self, name)
        return entry.addresses


class HostsEntry(Entity):
    """One name of the file. Most rewrites leave it as it is, so its readers are not woken."""

    file: Final[HostsFile]
    name: Final[str]

    def __init__(self, file: HostsFile, name: str) -> None:
        super().__init__(file.kernel, f"{file.path}/{name}")
        self.file = file
        self.name = name.lower().rstrip(".")

    @computed
    def addresses(self) -> tuple[str, ...]:
        """The addresses on all its lines, from the top."""
        return self.file.by_name.get(self.name, ())


# All hosts of a world write much the same, and again what they had before.
@lru_cache(maxsize=256)
def addresses_by_name(
    lines: tuple[tuple[str, tuple[str, ...]], ...],
) -> Mapping[str, tuple[str, ...]]:
    """Return the different addresses of each name (in small letters), from the top."""
    found: dict[str, tuple[str, ...]] = {}
    for address, names in lines:
        for name in names:
            known = found.get(name.lower(), ())
            if address not in known:
                found[name.lower()] = (*known, address)
    return MappingProxyType(found)
