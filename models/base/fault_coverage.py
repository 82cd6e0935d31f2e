"""A program's record of the symptoms of faults: simulated, harmless, or not modelled."""

from typing import Literal, NamedTuple

Status = Literal["simulated", "harmless", "not modelled", "rejected"]
"""The treatment of a symptom. A fault with a ``rejected`` symptom is an input error."""


class FaultCoverage(NamedTuple):
    """The symptoms of ``assembly/faults/coverage.py`` by status, separated by spaces.

    ``unmodelled`` includes the symptoms that are only partly simulated. ``reason`` says why the
    real program is immune to the ``harmless`` ones, and cites its source in parentheses.
    """

    simulated: str = ""
    unmodelled: str = ""
    harmless: str = ""
    reason: str = ""
    rejected: str = ""

    @property
    def statuses(self) -> list[tuple[str, Status]]:
        """Each listed symptom with its status."""
        groups: dict[Status, str] = {
            "simulated": self.simulated,
            "harmless": self.harmless,
            "not modelled": self.unmodelled,
            "rejected": self.rejected,
        }
        return [(word, status) for status, words in groups.items() for word in words.split()]
