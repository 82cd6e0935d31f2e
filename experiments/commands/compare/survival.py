"""The tie-break of a comparison: which design survives the loss of more hosts and sites."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING, NamedTuple

from sengu.experiments.phrases import join_first, join_words

if TYPE_CHECKING:
    from sengu.experiments.fmea.verdict.survival import Survival


class Resilience(NamedTuple):
    """A design's hardware, and the hosts and sites whose loss it does and does not survive."""

    hosts: int
    sites: int
    fatal: Sequence[str]
    survived: Sequence[str]

    @classmethod
    def of(cls, survival: Survival) -> Resilience:
        """Read the verdict on a design's losses, in any placement of the masters."""
        design = survival.design
        fatal = [*survival.fatal_targets.hosts, *survival.fatal_targets.sites]
        hosts, sites = survival.list_targets(survival.unsurvived)

        unsurvived = {*fatal, *hosts, *sites}
        survived = [each for each in (*design.hosts, *design.sites) if each not in unsurvived]
        return cls(hosts=len(design.hosts), sites=len(design.sites), fatal=fatal, survived=survived)

    def list_advantages(self, other: Resilience) -> list[str]:
        """Return the hosts and sites whose loss this design survives, and the other does not.

        The list is empty if some loss is fatal only to this design.
        """
        if not set(self.fatal) <= set(other.fatal):
            return []
        return [target for target in other.fatal if target in self.survived]


def describe_survivor(tied: Mapping[str, Resilience]) -> str:
    """Name the designs that survive more than the others, on no more hardware; may be empty."""
    fewest_fatal = min((len(design.fatal) for design in tied.values()), default=0)
    leaders = [name for name, design in tied.items() if len(design.fatal) == fewest_fatal]
    others = [name for name in tied if name not in leaders]
    if not others:
        return ""

    advantages = []
    for leader_name in leaders:
        for other_name in others:
            leader = tied[leader_name]
            other = tied[other_name]
            if leader.hosts > other.hosts or leader.sites > other.sites:
                return ""
            advantages.append(leader.list_advantages(other))
    if not all(advantages):
        return ""

    verb = "survives" if len(leaders) == 1 else "survive"
    sentence = f"But {join_words(leaders)} {verb} more, on no more hardware"
    shared = [loss for loss in advantages[0] if all(loss in losses for losses in advantages)]
    if not shared:
        return f"{sentence}."
    return f"{sentence}: also the loss of {join_first(shared)}."
