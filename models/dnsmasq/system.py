"""System descriptor for dnsmasq: display labels."""

from typing import Final

from sengu.models.base.evidence import Evidence, Level
from sengu.models.base.fault_coverage import FaultCoverage
from sengu.models.base.system import System

DNSMASQ: Final = System(
    singular="dnsmasq",
    plural="dnsmasq",
    role="dnsmasq, which answers DNS queries from the hosts file",
    name="dnsmasq",
    routes_clients=True,
    evidence=Evidence(
        "dnsmasq",
        Level.PREDICTED,
        "Answers and forwarding were compared with dnsmasq 2.90 in the Consul trials. Restarts by "
        "an init system were not measured.",
    ),
    faults=FaultCoverage(simulated="slow names", unmodelled="loss delay fsync stall latent"),
    omits="AAAA queries and the cloud's name servers are left out.",
    process="dnsmasq",
    selector="dnsmasqs",
    host_selector="names-hosts",
)
