"""System descriptor for a MySQL server: labels, timeline lanes and proposed changes."""

from collections.abc import Iterator
from typing import TYPE_CHECKING, Final

from sengu.models.base.changes import (
    choose_voters,
    list_new_hosts,
    propose_replica,
    propose_supervisor,
    round_trip_ns,
)
from sengu.models.base.evidence import Evidence, Level
from sengu.models.base.fault_coverage import FaultCoverage
from sengu.models.base.override import format_names
from sengu.models.base.system import HALTED, ChangeKind, ProposedChange, System
from sengu.models.mysql.versions import MAJOR_UPGRADE_WARNING, command_for_version
from sengu.sim.clock import from_seconds

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec
    from sengu.models.mysql.spec import MySqlSpec


FAST_DETECTION: Final = (
    "slave-net-timeout=4s",
    "master-connect-retry=1s",
    "master-retry-count=86400",
)
"""The replica settings that Orchestrator's ``docs/configuration-failure-detection.md`` advises."""


def list_channel_options(group: MySqlSpec) -> tuple[str, ...]:
    """Return the options of the replication channel that `FAST_DETECTION` would state anew."""
    stated = group.model_dump(mode="json", by_alias=True, exclude_unset=True)
    values = dict(setting.split("=") for setting in FAST_DETECTION[1:])
    return tuple(key for key, value in values.items() if str(stated.get(key)) != value)


def propose_orchestrator(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """Propose Orchestrator, with its recommended settings, for a store with manual failover.

    A single node would fail over whenever it is cut off from the master. Its ``docs/raft.md``
    describes a group of three or five, in which only a majority acts.
    """
    monitored = (monitor.of for monitor in design.mysqlfailover.values())
    watched = {*design.orchestrator, *design.endpoint, *monitored}

    for name, group in design.mysql.items():
        if not group.slaves or name in watched:
            continue

        hosts, added = choose_voters(design, kept=list(group.hosts)[:3])
        options = "raft-enabled: yes, recover-non-writeable-master: yes, restart: 100ms"
        block = f"{{hosts: {format_names(hosts)}, {options}}}"
        settings = [*added, f"orchestrator.{name}={block}"]
        for option in ("gtid-mode=yes", "read-only=yes", *FAST_DETECTION):
            settings.append(f"mysql.{name}.{option}")

        further = ["recover-master-cluster-filters", "restart", *list_channel_options(group)]
        if group.slave_net_timeout != from_seconds(4):
            further += ["slave-net-timeout", "master-heartbeat-period"]

        yield ProposedChange(
            text=f"Fail {name} over with three Orchestrators in a Raft group ({', '.join(hosts)}), "
            "with GTIDs, read_only and RecoverNonWriteableMaster",
            settings=tuple(settings),
            further_options=tuple(further),
            labels=("Orchestrator",),
            changes_topology=True,
            new_hosts=list_new_hosts(design, hosts),
            kind=ChangeKind.MOVE,
        )


def propose_monitored_replica(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """Propose one more replica, and add it to each mysqlfailover's list."""
    for change in propose_replica(design, system):
        replicas = change.overrides[-1]
        monitor_settings = tuple(
            f"mysqlfailover.{monitor}.slaves={replicas.value}"
            for monitor, spec in design.mysqlfailover.items()
            if replicas.parent == f"mysql.{spec.of}" and spec.slaves
        )
        yield change._replace(settings=change.settings + monitor_settings)


def propose_semi_sync(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """Propose that each commit waits until a replica has received it."""
    for name, group in design.mysql.items():
        if group.semi_sync != "off" or not group.slaves:
            continue

        settings = tuple(f"mysql.{name}.rpl-semi-sync-{side}-enabled=yes" for side in group.roles)
        slower_ns = min(round_trip_ns(design, group.master, host) for host in group.slaves)
        note = ""
        if group.rpl_semi_sync_master_timeout != "infinite":
            note = "without replicas, a master accepts writes again after the timeout"

        yield ProposedChange(
            text=f"Turn on semi-synchronous replication in MySQL {name}",
            settings=settings,
            against="lost writes",
            slower_ns=slower_ns,
            note=note,
            labels=("semi-sync",),
            kind=ChangeKind.WRITE_GUARD,
        )


def propose_lossless_semi_sync(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """Propose semi-sync that never falls back, enabled on the master only.

    A master without replicas then acknowledges nothing, which also fences it. On a replica, the
    same options would block the SQL thread, and with it every failover.
    """
    for name, group in design.mysql.items():
        is_set = group.is_semi_sync_on_master_only and group.semi_sync_never_times_out
        if is_set or not group.slaves:
            continue

        master, replica = group.roles
        is_blocked = group.semi_sync != "off" and group.semi_sync_never_times_out
        has_other_options = is_blocked and group.rpl_semi_sync_slave_enabled
        options = [f"{master}-enabled={master}"]
        if not has_other_options:
            options += [f"{replica}-enabled=yes", f"{master}-timeout=infinite"]

        slower_ns = min(round_trip_ns(design, group.master, host) for host in group.slaves)
        yield ProposedChange(
            text=f"Use semi-synchronous replication without a timeout in MySQL {name}, "
            f"enabled on the {master} only",
            settings=tuple(f"mysql.{name}.rpl-semi-sync-{option}" for option in options),
            against="outage" if is_blocked else "lost writes",
            slower_ns=slower_ns if group.semi_sync == "off" else 0,
            note="keep "
            f"rpl_semi_sync_{master}_enabled off on every {replica}, where it blocks the failover, "
            f"and move it to the new {master} once that has a {replica}",
            labels=("semi-sync without a timeout",),
            kind=ChangeKind.WRITE_GUARD,
        )


def propose_semi_sync_timeout(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """Propose MySQL's default timeout for a master that would wait for a replica for ever."""
    for name, group in design.mysql.items():
        if group.semi_sync != "off" and group.semi_sync_never_times_out:
            option = f"rpl-semi-sync-{group.roles[0]}-timeout"
            yield ProposedChange(
                text=f"Set the semi-sync timeout of MySQL {name} to 10 seconds",
                settings=(f"mysql.{name}.{option}=10s",),
                price="after the timeout, a failover can lose acknowledged writes",
                kind=ChangeKind.TIMER,
            )


def propose_durable_logs(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """Propose flushing both logs on commit, so that a power loss loses no commit."""
    for name, group in design.mysql.items():
        is_durable = group.commits_per_sync == 1 and group.innodb_flush_log_at_trx_commit == 1
        if is_durable:
            continue

        keys = ("sync-binlog", "innodb-flush-log-at-trx-commit")
        yield ProposedChange(
            text=f"Set sync_binlog and innodb_flush_log_at_trx_commit to 1 in MySQL {name}",
            settings=tuple(f"mysql.{name}.{key}=1" for key in keys),
            against="lost writes",
            price="commits wait for the disk",
            kind=ChangeKind.PROTECTION,
        )


MYSQL: Final = System(
    singular="MySQL",
    plural="MySQL",
    letter="M",
    role="MySQL",
    name="mysql",
    evidence=Evidence(
        "MySQL",
        Level.PREDICTED,
        "Lost writes and semi-synchronous waits in failovers of 5.7.20 were predicted and then "
        "measured, as were disk stalls. Replication lag and crash recovery times are assumed.",
    ),
    faults=FaultCoverage(simulated="loss delay slow stall latent", unmodelled="fsync"),
    omits=(
        "Purged binary logs, filters, multi-threaded replicas, conflicts that stop the SQL thread, "
        "load and locks are left out; a rebuilt replica has its data immediately."
    ),
    process="mysql",
    selector="mysql",
    package='"mysql-server*"',
    stores_data=True,
    health_command=(
        "for h in <hosts>; do mysql -h $h -e 'SHOW SLAVE STATUS\\G' | grep -E '_Running:|Behind'; "
        "done   # Yes, Yes and 0 for each slave"
    ),
    in_words=command_for_version,
    # "Upgrading or Downgrading a Replication Topology" in its manual.
    upgrade_note=(
        "Upgrade the replicas before the source, and one major release at a time: 5.7, 8.0, 8.4. "
        f"{MAJOR_UPGRADE_WARNING}"
    ),
    upgrade="stop",
    lanes={
        "process": {
            "master": "leading",
            "slave": "following",
            "recovering": "recovering",
            "read-only": "wrong",
            **HALTED,
        }
    },
    # Semi-sync states a requirement for durability, so turning it off is not a fix.
    facts=("rpl-semi-sync-master-enabled", "rpl-semi-sync-slave-enabled"),
    changes=(
        propose_orchestrator,
        propose_monitored_replica,
        propose_semi_sync,
        propose_lossless_semi_sync,
        propose_semi_sync_timeout,
        propose_durable_logs,
        propose_supervisor,
    ),
)
