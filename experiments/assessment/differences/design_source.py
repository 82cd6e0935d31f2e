"""`DesignSource`: what an assessment needs of the public `Design`, which it does not import."""

from collections.abc import Sequence
from typing import Protocol, Self

lazy from sengu.experiments.config_files.assembly.deployment import Deployment
lazy from sengu.models.assembly.design.design import DesignSpec


class DesignSource(Protocol):
    """A design with its document, from which a change derives all other values again."""

    spec: DesignSpec

    @property
    def deployment(self) -> Deployment | None:
        """The configuration files from which it was drafted, if any."""

    @property
    def cache_key(self) -> object:
        """All of it that can change a result, as plain data."""

    def apply_change(self, settings: Sequence[str]) -> Self:
        """Return the design with the overrides of a proposed change; raises SpecError."""
