"""The designs that a command was given."""

from collections.abc import Sequence

from sengu.experiments.api.arguments import as_list
from sengu.experiments.api.design_types import DesignLike
from sengu.experiments.api.designs import Design
from sengu.experiments.spec.catalogue import split_overrides


def load_designs(
    designs: DesignLike | Sequence[DesignLike], settings: Sequence[str]
) -> list[Design]:
    """Load each design, with those of the ``settings`` that do not change a profile."""
    for_design, _ = split_overrides(settings)
    return [Design.of(design, for_design) for design in as_list(designs)]
