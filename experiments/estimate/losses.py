"""The hosts and sites whose loss a design survives, as the single faults of a comparison show."""

from collections.abc import Sequence
from typing import NamedTuple


class Losses(NamedTuple):
    """The names of the hosts and sites whose loss is fatal, and of those that are survived."""

    fatal: Sequence[str]
    survived: Sequence[str]

    def survives_more(self, other: Losses) -> bool:
        """Return whether a loss is fatal only to the other design, and none only to this one."""
        has_advantage = not set(other.fatal).isdisjoint(self.survived)
        return has_advantage and set(self.fatal) <= set(other.fatal)
