"""System descriptor for consul-template: display labels."""

from typing import Final

from sengu.models.base.evidence import Evidence, Level
from sengu.models.base.fault_coverage import FaultCoverage
from sengu.models.base.system import System

CONSUL_TEMPLATE: Final = System(
    singular="consul-template",
    plural="consul-template",
    role="consul-template, which writes names into the hosts file",
    name="consul_template",
    routes_clients=True,
    evidence=Evidence(
        "consul-template",
        Level.PREDICTED,
        "The model was compared with hosts files rendered by version 0.19.5 in the Consul trials. "
        "Version 0.10 was not measured.",
    ),
    faults=FaultCoverage(simulated="slow", unmodelled="loss delay fsync stall latent"),
    omits="Keys in templates, splay and dedup are left out.",
    process="consul-template",
    selector="consul-templates",
    lanes={"names": {"current": "nominal", "stale": "wrong", "no dnsmasq": "failed"}},
    observer_lanes={"names": "names on a host"},
)
