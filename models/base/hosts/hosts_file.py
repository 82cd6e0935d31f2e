"""The /etc/hosts file of a host, which survives process restarts and reboots.

consul-template replaces it atomically with a rename. glibc opens it at each lookup, so changes take
effect immediately. Model card: ``docs/models/names.md``.
"""

from collections.abc import Mapping
from functools import lru_cache
from typing import Final

from sengu.sim.engine import Kernel
from sengu.sim.state import Entity, computed, state


class HostsFile(Entity):
    """The ``/etc/hosts`` file of a host.

    ``lines`` holds (address, names) in file order. Host names serve as addresses.
    """

    lines: tuple[tuple[str, tuple[str, ...]], ...] = state(())
    manual_lines: tuple[tuple[str, tuple[str, ...]], ...] = state(())
    """Hand-written lines, which come before the generated ``lines``."""
    _entries: Final[dict[str, HostsEntry]]

    def __init__(self, kernel: Kernel, host: str) -> None:
        super().__init__(kernel, f"hosts/{host}")
        self._entries = {}

    def write(self, lines: tuple[tuple[str, tuple[str, ...]], ...]) -> bool:
        """Replace the file atomically, and return whether its content changed."""
        changed = lines != self.lines
        self.lines = lines
        return changed

    def write_manual(self, lines: tuple[tuple[str, tuple[str, ...]], ...]) -> None:
        """Replace the hand-written lines."""
        self.manual_lines = lines

    @computed
    def address_table(self) -> Mapping[str, tuple[str, ...]]:
        """The addresses of each name, in file order, keyed by the lower-case name."""
        return addresses_by_name(self.manual_lines + self.lines)

    def addresses(self, name: str) -> tuple[str, ...]:
        """Return all addresses of a name, in file order."""
        entry = self._entries.get(name)
        if entry is None:
            entry = self._entries[name] = HostsEntry(self, name)
        return entry.addresses


class HostsEntry(Entity):
    """One name in a hosts file. Its readers are notified only when its addresses change."""

    file: Final[HostsFile]
    name: Final[str]

    def __init__(self, file: HostsFile, name: str) -> None:
        super().__init__(file.kernel, f"{file.path}/{name}")
        self.file = file
        self.name = name.lower().rstrip(".")

    @computed
    def addresses(self) -> tuple[str, ...]:
        """The addresses of this name, in file order."""
        return self.file.address_table.get(self.name, ())


# The hosts of a world write similar files, and often return to an earlier content.
@lru_cache(maxsize=256)
def addresses_by_name(
    lines: tuple[tuple[str, tuple[str, ...]], ...],
) -> Mapping[str, tuple[str, ...]]:
    """Return the distinct addresses of each lower-case name, in file order."""
    by_name: dict[str, tuple[str, ...]] = {}
    for address, names in lines:
        for name in names:
            known = by_name.get(name.lower(), ())
            if address not in known:
                by_name[name.lower()] = (*known, address)
    return frozendict(by_name)
