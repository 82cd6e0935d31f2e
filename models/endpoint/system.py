"""System descriptor for an endpoint: display labels."""

from typing import Final

from sengu.models.base.evidence import Evidence, Level
from sengu.models.base.fault_coverage import FaultCoverage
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
    faults=FaultCoverage(unmodelled="loss delay slow fsync stall latent"),
    omits=(
        "The failover time of a managed database is its provider's published figure, and is not "
        "simulated. The DNS name, the connection pool and the application are simulated."
    ),
)
