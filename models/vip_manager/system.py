"""System descriptor for vip-manager: labels and timeline lanes."""

from collections.abc import Iterator
from typing import TYPE_CHECKING, Final

from sengu.models.base.changes import propose_supervisor
from sengu.models.base.evidence import Evidence, Level
from sengu.models.base.fault_coverage import FaultCoverage
from sengu.models.base.override import format_names
from sengu.models.base.system import HALTED, ChangeKind, Fields, ProposedChange, System

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec


def propose_all_endpoints(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """Propose every etcd member as an endpoint, so that the address depends on none of them."""
    members = design.etcd.members if design.etcd else ()
    for name, spec in design.vip_manager.items():
        if spec.dcs_type == "etcd" and (len(spec.dcs_endpoints) or 1) < len(members):
            setting = f"vip-manager.{name}.dcs-endpoints={format_names(members)}"
            yield ProposedChange(
                "List all etcd members in vip-manager's dcs-endpoints",
                (setting,),
                kind=ChangeKind.CLIENT,
            )


def _label_acquired(event: str, fields: Fields) -> str:
    return "takes the address"


def _label_released(event: str, fields: Fields) -> str:
    return "gives it up"


VIP_MANAGER: Final = System(
    singular="vip-manager",
    plural="vip-managers",
    letter="V",
    role="vip-manager, which assigns a virtual IP to Patroni's leader",
    name="vip_manager",
    routes_clients=True,
    moves_address=True,
    dedicated_to="postgresql",
    evidence=Evidence(
        "vip-manager",
        Level.FITTED,
        "Timers follow the source code. Failovers were compared with 5.0.0.",
    ),
    faults=FaultCoverage(unmodelled="loss delay slow fsync stall latent"),
    omits="Hetzner's API, IPv6 and Windows are left out.",
    process="vip-manager",
    selector="vip-manager",
    host_selector="vip-manager-hosts",
    lanes={
        "vip-manager": {
            "has the address": "leading",
            "waits": "following",
            "two have it": "doubled",
            "left behind": "doubled",
            **HALTED,
        }
    },
    observer_lanes={"vip-manager": "vip-manager"},
    marks={"Configuring address": _label_acquired, "Removing address": _label_released},
    changes=(propose_all_endpoints, propose_supervisor),
)
