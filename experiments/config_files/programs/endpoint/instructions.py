"""The text of a change for an endpoint, which its provider configures."""

from collections.abc import Iterator
from typing import ClassVar, Final

from sengu.experiments.config_files.base.instructions import (
    BlockChange,
    Renderer,
    Step,
)


class _EndpointRenderer(Renderer):
    advice: ClassVar = {
        "ttl": "the TTL of the endpoint's DNS record is {value}, if its provider allows that",
        "leads-by": "the provider's endpoint leads to the master by {value}",
        "readable-stand-bys": "connections to the provider's replicas are {value}",
    }

    def change_members(self, change: BlockChange) -> Iterator[Step]:
        """Yield nothing: an endpoint follows the servers of its store."""
        return iter(())


RENDERER: Final = _EndpointRenderer()
