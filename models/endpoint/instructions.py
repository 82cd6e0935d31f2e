"""The text of a change for an endpoint, which its provider configures."""

from __future__ import annotations

from collections.abc import Iterator
from typing import ClassVar, Final

from sengu.models.base.instructions import (
    BlockChange,
    Renderer,
    Step,
)


class _EndpointRenderer(Renderer):
    advice: ClassVar = {
        "ttl": "set the TTL of the endpoint's DNS record to {value}, if its provider allows that",
        "leads-by": "ask the provider for an endpoint that leads to the master by {value}",
        "readable-stand-bys": "ask the provider to turn connections to replicas {value}",
    }

    def change_members(self, change: BlockChange) -> Iterator[Step]:
        """Yield nothing: an endpoint follows the servers of its store."""
        return iter(())


RENDERER: Final = _EndpointRenderer()
