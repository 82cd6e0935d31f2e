"""System descriptor for keepalived: labels and timeline lanes."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING, Final

from sengu.models.base.changes import propose_supervisor
from sengu.models.base.evidence import Evidence, Level
from sengu.models.base.system import HALTED, Fields, ProposedChange, System
from sengu.models.keepalived.log_lines import KEEPALIVED_LOG

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec


def _label_state(event: str, fields: Fields) -> str:
    """Label an event with the new VRRP state."""
    return event.split()[1]


def propose_track_script(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """Propose a track script that moves the address away from a dead HAProxy."""
    for name, instance in design.keepalived.items():
        for proxy, haproxy in design.haproxy.items():
            if not instance.track_script and {*instance.hosts} <= {*haproxy.hosts}:
                setting = f"keepalived.{name}.track-script={{haproxy: {{of: {proxy}}}}}"
                yield ProposedChange("Add a track_script for HAProxy to keepalived", (setting,))


def propose_probe(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """Propose a track script that sends a request, and so also detects a hung program."""
    for name, instance in design.keepalived.items():
        for script, spec in instance.track_script.items():
            if spec.asks == "alive":
                text = f"Make keepalived's track_script check that {spec.of} answers"
                setting = f"keepalived.{name}.track-script.{script}.asks=answers"
                yield ProposedChange(text, (setting,))


def propose_reannouncement(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """Propose the option that makes a returning master announce its address again."""
    for name, instance in design.keepalived.items():
        if not instance.higher_prio_send_advert:
            setting = f"keepalived.{name}.higher-prio-send-advert=yes"
            yield ProposedChange(f"Set higher_prio_send_advert in keepalived {name}", (setting,))


KEEPALIVED: Final = System(
    singular="keepalived",
    plural="keepaliveds",
    letter="K",
    role="keepalived, which moves a virtual IP between hosts",
    name="keepalived",
    evidence=Evidence(
        "keepalived",
        Level.FITTED,
        "Timers follow the source code. Virtual IP failovers were compared with 2.2.7.",
    ),
    omits="Lost advertisements, IPv6, sync groups, unicast peers and notify scripts are left out.",
    process="keepalived",
    selector="keepalived",
    host_selector="keepalived-hosts",
    health_command=(
        "for h in <hosts>; do ssh $h ip -br -4 address; done   # the moving address, on one of them"
    ),
    upgrade="package",
    lanes={
        "keepalived": {
            "has the address": "leading",
            "backup": "following",
            "fault": "alarmed",
            "two have it": "doubled",
            "left behind": "doubled",
            **HALTED,
        }
    },
    observer_lanes={"keepalived": "keepalived"},
    marks={f"Entering {role} STATE": _label_state for role in ("MASTER", "BACKUP", "FAULT")},
    log=KEEPALIVED_LOG,
    changes=(propose_track_script, propose_probe, propose_reannouncement, propose_supervisor),
)
