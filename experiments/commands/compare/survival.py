"""Among designs that the annual figures cannot tell apart, the one that survives more."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING, NamedTuple

from sengu.experiments.fmea.survival import find_fatal_losses, select_losses
from sengu.experiments.spec.phrases import join_first, join_words

if TYPE_CHECKING:
    from sengu.experiments.fmea.survey import FaultOutcome
    from sengu.models.assembly.design.design import DesignSpec


class Resilience(NamedTuple):
    """A design's hardware, and the hosts and sites whose loss it does and does not survive."""

    hosts: int
    sites: int
    fatal: Sequence[str]
    survived: Sequence[str]

    @classmethod
    def of(cls, design: DesignSpec, outcomes: Sequence[FaultOutcome]) -> Resilience:
        """Read the trials of a design's single faults."""
        fatal = find_fatal_losses(design, select_losses(outcomes), findings=()).always
        survived = [target for target in (*design.hosts, *design.sites) if target not in fatal]
        return cls(hosts=len(design.hosts), sites=len(design.sites), fatal=fatal, survived=survived)

    def list_advantages(self, other: Resilience) -> list[str]:
        """Return the losses that only the other design dies of; none if this one has others."""
        if not set(self.fatal) <= set(other.fatal):
            return []
        return [target for target in other.fatal if target in self.survived]


def describe_survivor(tied: Mapping[str, Resilience]) -> str:
    """Name the designs that survive more than the others, on no more hardware; may be empty."""
    fewest = min((len(own.fatal) for own in tied.values()), default=0)
    leaders = [name for name, own in tied.items() if len(own.fatal) == fewest]
    others = [name for name in tied if name not in leaders]
    if not others:
        return ""

    advantages = []
    for leader in leaders:
        for other in others:
            own = tied[leader]
            rival = tied[other]
            if own.hosts > rival.hosts or own.sites > rival.sites:
                return ""
            advantages.append(own.list_advantages(rival))
    if not all(advantages):
        return ""

    verb = "survives" if len(leaders) == 1 else "survive"
    sentence = f"But {join_words(leaders)} {verb} more, on no more hardware"
    shared = [target for target in advantages[0] if all(target in each for each in advantages)]
    return f"{sentence}: also the loss of {join_first(shared)}." if shared else f"{sentence}."
