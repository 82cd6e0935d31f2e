"""System descriptor for an endpoint: display labels."""

from __future__ import annotations

from typing import Final

from sengu.models.base.evidence import Evidence, Level
from sengu.models.base.system import System

ENDPOINT: Final = System(
    singular="endpoint",
    plural="endpoints",
    role="an address that routes to the master of a data store",
    name="endpoint",
    evidence=Evidence(
        "managed endpoints",
        Level.SOURCE_ONLY,
        "Failover times are the providers' published figures.",
    ),
    omits=(
        "The failover time of a managed database is its provider's published figure, and is not "
        "simulated. The DNS name, the connection pool and the application are simulated."
    ),
)
