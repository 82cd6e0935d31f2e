"""The interface between a trial and the data store that a plan changes."""

from typing import Protocol

from tests.validation.chains.cluster import Cluster
from tests.validation.plans.printed import Rules


class Deployment(Cluster, Protocol):
    """A cluster that starts as the unchanged design, and follows printed instructions."""

    @property
    def rules(self) -> Rules:
        """The instructions that it can follow."""

    async def restart_servers(self) -> None:
        """Restart each server once, and return to the initial master and the steady state."""
