"""System descriptor for Patroni: labels, timeline lanes and proposed changes."""

from collections.abc import Iterator
from typing import TYPE_CHECKING, Final

from sengu.models.base.changes import (
    programs_of,
    propose_more_voters,
    propose_supervisor,
    round_trip_ns,
)
from sengu.models.base.evidence import Evidence, Level
from sengu.models.base.fault_coverage import FaultCoverage
from sengu.models.base.system import (
    HALTED,
    ChangeKind,
    Fields,
    ProposedChange,
    System,
    label_by_name,
)
from sengu.models.consul.system import CONSUL
from sengu.models.etcd.system import ETCD
from sengu.models.patroni.versions import HAS_QUORUM_COMMIT, KNOWS_LAST_TIMELINE, RELEASES
from sengu.sim.clock import NS_PER_S

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec


def _label_demotion(event: str, fields: Fields) -> str:
    return f"demotes ({fields['mode']})"


CONFIG_FILE: Final = "/etc/patroni/config.yml"
"""The configuration file of Debian's patroni.service."""

PATRONICTL: Final = f"patronictl -c {CONFIG_FILE}"
"""The ``patronictl`` command, with the configuration file that it needs to find the cluster."""


def propose_synchronous_mode(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """Propose synchronous commit.

    With several replicas, propose `quorum` mode, in which a commit waits only for the fastest.
    """
    for name, group in design.patroni.items():
        servers = design.postgresql[name]
        if group.synchronous_mode or not servers.replicas:
            continue
        waits = [
            round_trip_ns(design, servers.primary, host) + design.hosts[host].fsync
            for host in servers.replicas
        ]
        quorum = len(waits) > 1 and HAS_QUORUM_COMMIT.applies_to(group.version)
        mode, slower_ns = ("quorum", min(waits)) if quorum else ("yes", max(waits))
        text = f"Set synchronous_mode of Patroni to {mode.replace('yes', 'on')}"
        settings = (f"patroni.{name}.synchronous-mode={mode}",)
        yield ProposedChange(
            text, settings, "lost writes", (), slower_ns, kind=ChangeKind.WRITE_GUARD
        )


def propose_quorum_commit(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """Propose `quorum` mode, in which commits continue when a synchronous standby fails."""
    for name, group in design.patroni.items():
        has_spare = len(design.postgresql[name].replicas) > group.synchronous_node_count
        is_supported = HAS_QUORUM_COMMIT.applies_to(group.version)
        if group.synchronous_mode is True and has_spare and is_supported:
            yield ProposedChange(
                "Set synchronous_mode of Patroni to quorum",
                (f"patroni.{name}.synchronous-mode=quorum",),
                kind=ChangeKind.WRITE_GUARD,
            )


def propose_default_lease(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """Propose Patroni's default timeouts if a Kubernetes manifest sets a longer ttl."""
    for name, group in design.patroni.items():
        if design.kubernetes is not None and group.ttl > 30 * NS_PER_S:
            text = (
                "Set ttl 30, loop_wait 10 and retry_timeout 10 (Crunchy Data and Percona: "
                "leaderLeaseDurationSeconds and syncPeriodSeconds)"
            )
            times = ("ttl=30s", "loop-wait=10s", "retry-timeout=10s")
            yield ProposedChange(
                text, tuple(f"patroni.{name}.{option}" for option in times), kind=ChangeKind.TIMER
            )


def propose_watchdog(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """Propose a watchdog, which resets the primary's host if its Patroni hangs."""
    for name, group in design.patroni.items():
        if not (group.watchdog.is_usable or design.hosts[design.postgresql[name].primary].pod):
            device = f"patroni.{name}.watchdog={{mode: required, device: /dev/watchdog}}"
            text = "Enable Patroni's watchdog on each database host (mode: required)"
            hosts = design.postgresql[name].hosts
            yield ProposedChange(text, (device,), "split brain", hosts, kind=ChangeKind.PROTECTION)


def propose_upgrade(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """Propose 3.3 for 3.0, whose old primary can take the leader key back.

    An upgrade to 4 is reliable only from 3.1.0 (``docs/releases.rst``, version 4.0.0).
    """
    for name, group in design.patroni.items():
        if not KNOWS_LAST_TIMELINE.applies_to(group.version):
            settings, hosts = (f"patroni.{name}.version=3.3",), design.postgresql[name].hosts
            yield ProposedChange(
                "Upgrade Patroni to 3.3",
                settings,
                "lost writes",
                hosts,
                labels=("a Patroni upgrade",),
                kind=ChangeKind.PROTECTION,
            )


def propose_failsafe_mode(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """Propose failsafe mode: without the DCS, a primary stays up while it reaches all members.

    It would only hide a DCS with one member, which gets more members instead.
    """
    dcs = ETCD if design.etcd else CONSUL
    is_single = len([*programs_of(design, dcs)]) == 1 and any(propose_more_voters(design, dcs))
    for name, group in design.patroni.items():
        if not (group.failsafe_mode or is_single):
            # Source: Patroni's docs/dcs_failsafe_mode.rst; a promotion needs the leader key.
            note = "there is still no failover while the DCS is down"
            setting = f"patroni.{name}.failsafe-mode=yes"
            yield ProposedChange(
                "Turn on failsafe_mode of Patroni",
                (setting,),
                note=note,
                kind=ChangeKind.PROTECTION,
            )


PATRONI: Final = System(
    singular="Patroni",
    plural="Patronis",
    letter="P",
    role="Patroni, which promotes and demotes its PostgreSQL server",
    name="patroni",
    evidence=Evidence(
        "Patroni",
        Level.PREDICTED,
        "Fault sequences were simulated first, then measured on Patroni 4.1.5. Failovers were also "
        "validated against versions 3.0.2 and 4.1.5.",
    ),
    faults=FaultCoverage(simulated="delay slow stall", unmodelled="loss fsync latent"),
    omits="Standby clusters, cascading replicas, replication slots and callbacks are left out.",
    process="patroni",
    selector="patroni",
    runs="postgresql",
    health_command=(
        f"ssh <host> {PATRONICTL} list <store>   # a Leader, and all others running or streaming"
    ),
    lanes={
        "patroni": {
            "leader": "leading",
            "replica": "following",
            "acting": "acting",
            "no DCS": "alarmed",
            "starting": "starting",
            **HALTED,
        }
    },
    observer_lanes={"patroni": "Patroni"},
    marks={
        "demoting-self": _label_demotion,
        "acquired-lock": label_by_name,
        "promoted": label_by_name,
        "watchdog-resets-host": label_by_name,
    },
    milestones={
        "demote_decided": "demoting-self",
        "key_taken": "acquired-lock",
        "promoted": "promoted",
    },
    # Source: Patroni's docs/releases.rst, "Version 3.0.0".
    option_releases={"failsafe-mode": RELEASES.since("3.0.0")},
    changes=(
        propose_default_lease,
        propose_synchronous_mode,
        propose_quorum_commit,
        propose_upgrade,
        propose_watchdog,
        propose_failsafe_mode,
        propose_supervisor,
    ),
)
