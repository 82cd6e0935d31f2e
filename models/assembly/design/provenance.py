"""The provenance of a drafted design: what was read, what was guessed, what is not simulated."""

from typing import Any, ClassVar, Literal

from sengu.models.base.spec.base import Name, StrictModel
from sengu.models.base.spec.sourced import DECISIVE, AssumedFix, OtherStore, describe_reading


class ProvenanceSpec(StrictModel):
    """A record of how a design was drafted from configuration files.

    The record does not affect any result. It is shown in command output, on the review page and on
    the board. Delete an entry once you have corrected the design.
    """

    kind: ClassVar[str] = "provenance"
    format: Literal[2] = 2
    """Leave this key in place. In a draft without it, an omitted `restart`, `check` or `operator`
    means that there is none."""
    read: tuple[str, ...] = ()
    """The programs found in the files, with their hosts."""
    uncertain: tuple[str, ...] = ()
    """Guesses that make the reading inconclusive, such as the value of an option that differs
    between servers. One that ends with ``[decisive]`` decides whether clients can write after the
    loss of a server. If it also names a rule, the results hold only once that error is fixed."""
    guessed: tuple[str, ...] = ()
    """All other guesses that were made while drafting."""
    assumed_hosts: tuple[Name, ...] = ()
    """The hosts that were assumed, because they are not mentioned in any configuration file."""
    not_simulated: tuple[str, ...] = ()
    """Skipped files, and options that may matter but are not in the design."""
    doubts: tuple[str, ...] = ()
    """Open questions about the files, and how to resolve them."""

    @property
    def decisive(self) -> list[str]:
        """The guesses that decide whether clients can write after the loss of a server."""
        marked = (guess for guess in self.uncertain if guess.endswith(DECISIVE))
        return [guess.removesuffix(DECISIVE) for guess in marked]

    @property
    def assumed_fixes(self) -> list[AssumedFix]:
        """The errors in the files that can prevent a failover, and that the design lacks."""
        return [fix for guess in self.decisive if (fix := AssumedFix.parse(guess))]

    @property
    def other_stores(self) -> list[OtherStore]:
        """The data stores that the design lacks, although they run on its hosts."""
        return [store for entry in self.not_simulated if (store := OtherStore.parse(entry))]

    def drop_assumed_fixes(self) -> ProvenanceSpec:
        """Return the record as it would be once those errors are fixed."""
        entries = {fix.guess + DECISIVE for fix in self.assumed_fixes}
        remaining = tuple(guess for guess in self.uncertain if guess not in entries)
        return self.model_copy(update={"uncertain": remaining})

    @property
    def summary_line(self) -> str:
        """A one-line summary, such as ``Read as: Galera on ga, gb. Guessed: the application.``"""
        return describe_reading(self.read, (*self.uncertain, *self.guessed))

    def as_json(self) -> dict[str, Any]:
        """Return the summary and all fields as plain values."""
        summary = {"read_as": self.summary_line, "conclusive": not self.uncertain}
        return summary | self.model_dump(mode="json", exclude={"format"})
