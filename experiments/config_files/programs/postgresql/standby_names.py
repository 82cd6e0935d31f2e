"""Parse ``synchronous_standby_names``: the standbys that each commit waits for.

Source: "Primary Server" under "Replication" in PostgreSQL's manual.
"""

import re
from collections.abc import Iterable
from typing import Final, NamedTuple

from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.placeholders import is_placeholder
from sengu.experiments.config_files.base.values import is_disabled

ANY_STANDBY: Final = "*"

_EMPTY: Final = ("", "null", "~")
"""No value, also as Patroni's YAML writes it."""

_COUNTED: Final = re.compile(r"(?:first|any)?\s*(\d{1,9})\s*\((.*)\)")


class StandbyNames(NamedTuple):
    """A setting by which commits wait for ``number`` of the standbys with these ``names``."""

    line: Directive
    number: int
    names: frozenset[str]

    def needs_every_standby(self, servers: int) -> bool:
        """Return whether commits stop if one standby is lost, among so many known servers."""
        if is_placeholder(self.line.value):
            return False
        if ANY_STANDBY not in self.names and len(self.names) <= self.number:
            return True
        return 0 < servers - 1 <= self.number


def read_standby_names(parameters: Iterable[Directive]) -> StandbyNames | None:
    """Return what a server's commits wait for, or None if nothing. The last line of a key wins."""
    lines = {line.words[0].lower(): line for line in parameters}
    line = lines.get("synchronous_standby_names")
    value = line.value.strip("' ").lower() if line else ""
    if line is None or value in _EMPTY or _commits_locally(lines.get("synchronous_commit")):
        return None

    counted = _COUNTED.fullmatch(value)
    number, names = counted.groups() if counted else (1, value)
    return StandbyNames(line, int(number), frozenset(name.strip('" ') for name in names.split(",")))


def _commits_locally(synchronous_commit: Directive | None) -> bool:
    if synchronous_commit is None:
        return False
    return is_disabled(synchronous_commit) or synchronous_commit.value.lower() == "local"
