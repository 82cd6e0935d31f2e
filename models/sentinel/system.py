"""System descriptor for a Redis Sentinel: labels and timeline lanes."""

from collections.abc import Iterator
from typing import TYPE_CHECKING, Final

from sengu.models.base.changes import (
    list_spare_hosts,
    new_host,
    propose_more_voters,
    propose_supervisor,
    propose_voter_move,
)
from sengu.models.base.evidence import Evidence, Level
from sengu.models.base.fault_coverage import FaultCoverage
from sengu.models.base.override import quote_name
from sengu.models.base.system import ChangeKind, Fields, ProposedChange, System, label_by_name
from sengu.models.redis.versions import PINGS_BESIDE_INFO

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec

_PINGING_RELEASE: Final = "4.0.10"
"""The first release to which `PINGS_BESIDE_INFO` applies."""


def _label_master_event(event: str, fields: Fields) -> str:
    return event if fields.get("role") == "master" else ""


def propose_majority_quorum(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """Propose lowering the quorum to a majority, the minimum that a failover needs anyway."""
    for name, group in design.sentinel.items():
        majority = len(group.processes) // 2 + 1
        if group.quorum > majority:
            text = f"Set the quorum of the Sentinels of {name} to {majority}"
            yield ProposedChange(
                text, (f"sentinel.{name}.quorum={majority}",), kind=ChangeKind.MOVE
            )


def propose_reset(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """Propose SENTINEL RESET where Sentinels still count dead ones."""
    for name, group in design.sentinel.items():
        if any(group.stale_entries.values()):
            yield ProposedChange(
                f"Make the Sentinels of {name} forget the dead ones, with SENTINEL RESET",
                (f"sentinel.{name}.stale-entries={{}}",),
                labels=("SENTINEL RESET",),
                kind=ChangeKind.MOVE,
            )


def propose_separate_hosts(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """Propose a spare or else a new host for a Sentinel that shares its host with a second one.

    If the first spare host is at another site, the majority may move with the Sentinel. A spare
    host at its own site then fixes the error without that side effect.
    """
    for name, group in design.sentinel.items():
        hosts = [*group.processes.values()]
        sharing = [key for key, host in group.processes.items() if hosts.count(host) > 1]
        if not sharing:
            continue

        key = sharing[-1]
        site = design.hosts[group.processes[key]].site
        path = f"sentinel.{name}.processes.{key}"
        text = f"Move one Sentinel of {name} from {group.processes[key]} to"
        labels = ("a moved Sentinel",)

        spares = list_spare_hosts(design, hosts)
        if not spares:
            host, setting = new_host(site)
            yield ProposedChange(
                f"{text} a new host",
                (setting, f"{path}={quote_name(host)}"),
                labels=labels,
                changes_topology=True,
                new_hosts=(host,),
                kind=ChangeKind.MOVE,
            )
            continue

        local = [spare for spare in spares if design.hosts[spare].site == site]
        for spare in dict.fromkeys((spares[0], *local[:1])):
            yield ProposedChange(
                f"{text} {spare}",
                (f"{path}={quote_name(spare)}",),
                labels=labels,
                is_only_for_errors=spare != spares[0],
                kind=ChangeKind.MOVE,
            )


def propose_third_sentinel(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """Propose three Sentinels with a quorum of two, so that one alone cannot start a failover."""
    for change in propose_more_voters(design, system):
        path = change.overrides[-1].parent.removesuffix(".processes")
        _, _, name = path.partition(".")
        if design.sentinel[name].quorum == 1:
            settings = (*change.settings, f"{path}.quorum=2")
            yield change._replace(text=f"{change.text}, and set quorum to 2", settings=settings)
        else:
            yield change


def propose_upgrade(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """Propose the first release whose Sentinels never stop pinging a silent master.

    Older servers are upgraded too, since one release has both programs.
    """
    for name, group in design.sentinel.items():
        if PINGS_BESIDE_INFO.applies_to(group.version):
            continue

        servers = design.redis[name]
        subject = "the Sentinels"
        settings = [f"sentinel.{name}.version={_PINGING_RELEASE}"]
        if not PINGS_BESIDE_INFO.applies_to(servers.version):
            subject = "Redis and the Sentinels"
            settings.append(f"redis.{name}.version={_PINGING_RELEASE}")

        yield ProposedChange(
            f"Upgrade {subject} of {name} to {_PINGING_RELEASE} or later",
            tuple(settings),
            struck=(servers.master,),
            labels=("a Sentinel upgrade",),
            is_only_for_errors=True,
            fixes_defect="sentinel-forgets-to-ping",
            kind=ChangeKind.PROTECTION,
        )


SENTINEL: Final = System(
    singular="Sentinel",
    plural="Sentinels",
    letter="S",
    shares_hosts=True,
    role="Redis Sentinel, which monitors Redis and promotes a replica",
    name="sentinel",
    evidence=Evidence(
        "Sentinel",
        Level.PREDICTED,
        "Fault sequences were simulated first, then measured on Redis 7.0.15. Two "
        "millisecond-scale delays are fitted to failovers measured on 7.0.15 and 2.8.19.",
    ),
    faults=FaultCoverage(simulated="loss delay fsync stall", unmodelled="slow latent"),
    omits="Notification scripts, NAT, passwords and CPU load are left out.",
    selector="sentinels",
    unit="redis-sentinel",
    health_command=(
        "for h in <hosts>; do redis-cli -h $h -p 26379 SENTINEL slaves <store> | grep -A1 flags; "
        "done   # from every Sentinel: slave, without s_down"
    ),
    upgrade="package",
    # Debian 12: redis-server and redis-sentinel both need the same version of redis-tools.
    upgraded_with="redis",
    lanes={
        "sentinel": {
            "ok": "nominal",
            "sdown": "suspicious",
            "odown": "alarmed",
            "failover": "acting",
            "tilt": "confused",
            "down": "failed",
        }
    },
    observer_lanes={"sentinel": "Sentinel"},
    marks={
        "+sdown": _label_master_event,
        "+odown": label_by_name,
        "+try-failover": label_by_name,
        "+promoted-slave": label_by_name,
        "+switch-master": label_by_name,
        "+convert-to-slave": label_by_name,
        "-failover-abort-not-elected": label_by_name,
        "-failover-abort-no-good-slave": label_by_name,
        "-failover-abort-slave-timeout": label_by_name,
    },
    facts=("started-apart", "started-ago", "stale-entries"),
    changes=(
        propose_reset,
        propose_majority_quorum,
        propose_separate_hosts,
        propose_voter_move,
        propose_third_sentinel,
        propose_supervisor,
        propose_upgrade,
    ),
)
