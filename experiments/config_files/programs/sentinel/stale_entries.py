"""Find the entries of dead Sentinels that each Sentinel still counts towards the majority.

A Sentinel that starts from a fresh file gets a new ID. Before Redis 7.0, its peers then set the
port of the old ID to 0, and keep that entry until SENTINEL RESET (``sentinelProcessHelloMessage``
in ``src/sentinel.c``). Each Sentinel has its own entries.
"""

from collections.abc import Sequence
from typing import TYPE_CHECKING, Final, NamedTuple

lazy from sengu.experiments.config_files.programs.sentinel.peers import (
    KnownSentinel,
    SentinelRoster,
)

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.config import Config
    from sengu.experiments.config_files.assembly.inventory import Inventory
    from sengu.experiments.config_files.base.directives import Directive

STALE_ENTRIES: Final = "stale-entries"
"""The design's key. In the files of a design, it starts a line with a host and a count."""


class StaleEntries(NamedTuple):
    """The stale entries of one Sentinel, which are guessed if it has no file."""

    number: int
    lines: Sequence[Directive]
    is_guess: bool = False


def find_stale_entries(
    inventory: Inventory, roster: SentinelRoster, hosts: Sequence[str]
) -> dict[str, StaleEntries]:
    """Return the stale entries by host; ``hosts`` has the host of each Sentinel.

    Of several Sentinels on one host, the one with the fewest counts.
    """
    by_host: dict[str, StaleEntries] = {}
    for sentinel, host in _pair_with_hosts(inventory, roster.sentinels, hosts):
        lines = roster.list_stale_lines(sentinel)
        entries = StaleEntries(len(lines), lines, is_guess=sentinel.stale_lines is None)
        if host not in by_host or entries.number < by_host[host].number:
            by_host[host] = entries
    return {host: by_host[host] for host in hosts if host in by_host and by_host[host].number}


def read_stated_entries(config: Config) -> dict[str, StaleEntries]:
    """Return the stale entries by host, from the file of a design."""
    lines = config.root.each(STALE_ENTRIES)
    return {line.words[1]: StaleEntries(int(line.words[2]), [line]) for line in lines}


def _pair_with_hosts(
    inventory: Inventory, sentinels: Sequence[KnownSentinel], hosts: Sequence[str]
) -> list[tuple[KnownSentinel, str]]:
    """Pair each Sentinel with the host of its address, and the remaining ones in order."""
    pairs = []
    unpaired = []
    free_hosts = list(hosts)
    for sentinel in sentinels:
        matches = [host for host in free_hosts if sentinel.machine in inventory.aliases(host)]
        if matches:
            free_hosts.remove(matches[0])
            pairs.append((sentinel, matches[0]))
        else:
            unpaired.append(sentinel)
    return [*pairs, *zip(unpaired, free_hosts, strict=False)]
