"""System descriptor for keepalived: labels and timeline lanes."""

from collections.abc import Iterator
from typing import TYPE_CHECKING, Final

from sengu.models.base.changes import propose_supervisor
from sengu.models.base.evidence import Evidence, Level
from sengu.models.base.fault_coverage import FaultCoverage
from sengu.models.base.system import HALTED, ChangeKind, Fields, ProposedChange, System

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec


def _label_state(event: str, fields: Fields) -> str:
    """Label an event with the new VRRP state."""
    return event.split()[1]


def propose_track_script(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """Propose a track script that moves the address away from a program that is dead or hangs."""
    for name, instance in design.keepalived.items():
        if instance.track_script:
            continue
        for program, asks in _list_trackable(design, name):
            # Heuristic: with two failures, one slow answer does not move the address.
            script = f"{{of: {program}, asks: '{asks}', interval: 2s, fall: 2}}"
            title = "HAProxy" if program in design.haproxy else program
            duty = f"an answer from {title}" if asks == "answers" else f"the master of {title}"
            yield ProposedChange(
                f"Add a track_script that needs {duty} to keepalived {name}",
                (f"keepalived.{name}.track-script={{{title.lower()}: {script}}}",),
                further_options=("interval", "fall"),
                kind=ChangeKind.CLIENT,
            )


def _list_trackable(design: DesignSpec, address: str) -> Iterator[tuple[str, str]]:
    """Yield the programs behind a virtual IP, each with what a script must ask it."""
    hosts = {*design.keepalived[address].hosts}
    for proxy, haproxy in design.haproxy.items():
        if hosts <= {*haproxy.hosts}:
            yield proxy, "answers"
    for application in design.applications.values():
        for uses in (application.stores, application.calls):
            for target, use in uses.items():
                is_direct = use.resolver == "keepalived" and use.haproxy is None
                placed = {program.host for program in design.programs() if program.group == target}
                if is_direct and use.lookup in (None, address) and hosts <= placed:
                    has_roles = target in design.stores and target not in design.galera
                    yield target, "role:master" if has_roles else "answers"


def propose_probe(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """Propose a track script that detects a hung program, and whose failure moves the address."""
    for name, instance in design.keepalived.items():
        highest, second, *_ = sorted(instance.priority.values(), reverse=True)
        for script, spec in instance.track_script.items():
            path, goals = f"keepalived.{name}.track-script.{script}", dict[str, str]()
            if spec.asks == "alive":
                goals[f"{path}.asks=answers"] = f"check that {spec.of} answers"
            if spec.weight and (instance.nopreempt or abs(spec.weight) <= highest - second):
                goals[f"{path}.weight=0"] = "release the address if it fails (weight 0)"
            if goals:
                text = f"Make keepalived's track_script {' and '.join(goals.values())}"
                yield ProposedChange(
                    text, tuple(goals), labels=("a stricter track_script",), kind=ChangeKind.CLIENT
                )


def propose_reannouncement(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """Propose the option that makes a returning master announce its address again."""
    for name, instance in design.keepalived.items():
        if not instance.higher_prio_send_advert:
            setting = f"keepalived.{name}.higher-prio-send-advert=yes"
            yield ProposedChange(
                f"Set higher_prio_send_advert in keepalived {name}",
                (setting,),
                kind=ChangeKind.CLIENT,
            )


KEEPALIVED: Final = System(
    singular="keepalived",
    plural="keepaliveds",
    letter="K",
    role="keepalived, which moves a virtual IP between hosts",
    name="keepalived",
    routes_clients=True,
    moves_address=True,
    evidence=Evidence(
        "keepalived",
        Level.FITTED,
        "Timers follow the source code. Virtual IP failovers were compared with 2.2.7.",
    ),
    faults=FaultCoverage(unmodelled="loss delay slow fsync stall latent"),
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
    changes=(propose_track_script, propose_probe, propose_reannouncement, propose_supervisor),
)
