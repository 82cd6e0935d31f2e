"""The input of a check: a generated design, with a shipped profile."""

from collections.abc import Sequence
from contextlib import suppress
from copy import deepcopy
from dataclasses import dataclass
from functools import cache
from pathlib import Path
from typing import Any, Final

from ruamel.yaml import YAML

import sengu
from sengu.sim.streams import Stream, Streams
from tests.support.generated_designs import Block, to_yaml
lazy from sengu.experiments.estimate.annual.batches import forget_outcomes
lazy from sengu.experiments.estimate.annual.incidents import release_worlds

PROFILES: Final = (
    *("evidence-2026", "own-rooms", "two-regions", "cloud-2026"),
    *("cloud-2015", "office-line", "mistakes"),
)
"""The shipped profiles that describe production systems."""

FEW_CAUSES: Final = 3

_load_profile: Final = cache(sengu.profile)

Figures = dict[str, Any]
"""What a check measured; it is saved in the results file."""


class Disagreement(Exception):
    """A shortcut differs from its slow path. Shrinking preserves ``kind``."""

    def __init__(self, kind: str, details: str, figures: Figures | None = None) -> None:
        super().__init__(f"{kind}: {details}")
        self.kind, self.details, self.figures = kind, details, figures or {}


@dataclass(frozen=True)
class Case:
    """A design to check, and the options of the campaign.

    Attributes:
        seed: selects the design, the profile, the faults and the random numbers.
        document: the design.
        thorough: use all faults, all commands and the usual sample sizes.
        events: the most kernel events for the whole years of a reference.
        references: a directory in which references are cached.
    """

    seed: int
    document: Block
    thorough: bool = False
    events: int = 400_000
    references: Path | None = None

    def load(self, document: Block | None = None, name: str = "design") -> sengu.Design:
        """Load the design or a variant of it; raises SpecError if that is invalid."""
        return sengu.parse_design(to_yaml(document or self.document), name).require_service()

    def stream(self, purpose: str) -> Stream:
        """Return random numbers that depend only on the seed and the purpose."""
        return Streams(self.seed, 0).stream("campaign", purpose)

    def shuffled[T](self, purpose: str, items: Sequence[T]) -> list[T]:
        """Return the items in random order."""
        order = self.stream(purpose).generator().permutation(len(items))
        return [items[index] for index in order.tolist()]

    def profile(self) -> sengu.Profile:
        """Return one of `PROFILES`."""
        return _load_profile(PROFILES[self.seed % len(PROFILES)])

    def short_profile(self) -> sengu.Profile:
        """Return the shipped profile with a few of its causes, or with all if ``thorough``.

        Only causes that affect every design are drawn, and one of them is always a host crash.
        """
        profile = read_profile(self.profile().name)
        if not self.thorough:
            faults = profile["faults"]
            targets = ("hosts", "sites", "site-paths", "stores", "applications")
            others = [name for name in faults if faults[name]["on"] in targets]
            kept = {"host-crash", *self.shuffled("causes", others)[: FEW_CAUSES - 1]}
            profile["faults"] = {name: faults[name] for name in faults if name in kept}
        return sengu.profile(profile)


def run_afresh(
    designs: Sequence[sengu.Design], profile: sengu.Profile, seed: int, **options: Any
) -> sengu.Results:
    """Call `sengu.run`, by default with one worker, without the outcomes of earlier calls."""
    forget_incidents()
    options.setdefault("workers", 1)
    return sengu.run(designs, profile, seed=seed, **options)


def forget_incidents() -> None:
    """Drop the outcomes and worlds that the annual model keeps; release 0.7.0 keeps none."""
    with suppress(ImportError):
        forget_outcomes()
        release_worlds()


def read_profile(name: str) -> Block:
    """Return a copy of a shipped profile as a dict, including what it inherits."""
    return deepcopy(_read_profile(name))


@cache
def _read_profile(name: str) -> Block:
    profile: Block = YAML(typ="safe").load(_load_profile(name).yaml)
    for fault in profile["faults"].values():
        fault.pop("source", None)  # Long texts are slow to parse.
    return {key: profile[key] for key in ("faults", "planned", "people") if key in profile}
