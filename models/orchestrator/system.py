"""System descriptor for Orchestrator: labels, timeline lanes and proposed changes."""

from collections.abc import Iterator
from functools import reduce
from typing import TYPE_CHECKING, Final

from sengu.models.base.changes import (
    choose_voters,
    combine,
    list_new_hosts,
    propose_more_voters,
    propose_supervisor,
    propose_voter_move,
    reset_hosts,
)
from sengu.models.base.evidence import Evidence, Level
from sengu.models.base.fault_coverage import FaultCoverage
from sengu.models.base.fencing.changes import HookSetting, propose_address_move, propose_power_off
from sengu.models.base.fencing.names import ACTIONS, POWER_OFF, list_actions
from sengu.models.base.override import format_names
from sengu.models.base.system import HALTED, ChangeKind, ProposedChange, System, label_by_name
from sengu.models.mysql.system import FAST_DETECTION, list_channel_options
from sengu.sim.clock import from_seconds

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec


def propose_raft_cluster(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """Propose more nodes, with Raft. Without it, nodes that share no backend each fail over."""
    paths = [
        f"orchestrator.{name}"
        for name, spec in design.orchestrator.items()
        if not spec.raft_enabled
    ]
    for change in propose_more_voters(design, system):
        changed = {setting.partition(".hosts=")[0] for setting in change.settings}
        raft = [f"{path}.raft-enabled=yes" for path in paths if path in changed]
        text = f"{change.text}, with Raft" if raft else change.text
        yield change._replace(text=text, settings=(*change.settings, *raft))


def propose_advised_settings(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """Propose the settings in ``docs/configuration-failure-detection.md`` and ``-recovery.md``."""
    for name, spec in design.orchestrator.items():
        servers, prefix = design.mysql[name], f"orchestrator.{name}"
        if not spec.recover_master_cluster_filters:
            text = f"Enable automatic failover of {name} in Orchestrator"
            yield ProposedChange(
                text, (f"{prefix}.recover-master-cluster-filters=yes",), kind=ChangeKind.MOVE
            )
        barred = [host for host, rule in spec.promotion_rules.items() if rule == "must_not"]
        yield from reset_hosts(f"{prefix}.promotion-rules", barred, "the promotion rule", "neutral")
        if servers.net_timeout_ns > from_seconds(10):
            settings = tuple(f"mysql.{name}.{option}" for option in FAST_DETECTION)
            # 8.0 has the new name only since 8.0.26.
            option = "replica_net_timeout" if servers.version == "8.4" else "slave_net_timeout"
            yield ProposedChange(
                f"Set {option} to 4 on the replicas of {name}, with a heartbeat every 2 s",
                settings,
                further_options=list_channel_options(servers),
                kind=ChangeKind.TIMER,
            )
        starts_writable = servers.read_only is not True and not servers.super_read_only
        makes_writable = [f"{prefix}.recover-non-writeable-master=yes"]
        if POWER_OFF in list_actions(spec.pre_failover_processes):
            makes_writable.append(f"{prefix}.fences-non-writeable-master=no")
        price = "making a source writable blocks automatic failovers for a while"
        if starts_writable:
            text = f"Start each server of {name} read-only, with RecoverNonWriteableMaster"
            settings = (f"mysql.{name}.read-only=yes", *makes_writable)
            yield ProposedChange(
                text, settings, "split brain", price=price, kind=ChangeKind.PROTECTION
            )
        elif not spec.recover_non_writeable_master:
            text = f"Make the source of {name} writable after its restart, with "
            text += "Orchestrator's RecoverNonWriteableMaster"
            yield ProposedChange(
                text, tuple(makes_writable), price=price, kind=ChangeKind.PROTECTION
            )


def propose_hooks(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """Propose fencing before a failover, and moving the clients' address after it."""
    for name, spec in design.orchestrator.items():
        before = HookSetting(
            f"orchestrator.{name}", "pre-failover-processes", spec.pre_failover_processes
        )
        after = HookSetting(before.block, "post-failover-processes", spec.post_failover_processes)
        guards = tuple(
            f"{before.block}.fences-{case}=no" for case in ("takeovers", "non-writeable-master")
        )
        is_present = POWER_OFF in list_actions(before.value)
        for change in propose_power_off(name, before, spec.fencing):
            if is_present:
                yield change
            else:
                text = f"{change.text}, unless it is healthy"
                fence = change._replace(text=text, settings=(*change.settings, *guards))
                yield reduce(combine, _propose_move(design, name), fence)
        fences_read_only = spec.recover_non_writeable_master and spec.fences_non_writeable_master
        if spec.fences_healthy_source or (is_present and fences_read_only):
            yield ProposedChange(
                f"Skip the fencing of {name} if its master is healthy",
                guards,
                kind=ChangeKind.PROTECTION,
            )
        yield from propose_address_move(design, name, after)


def propose_own_hosts(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """Propose other hosts for a single Orchestrator, and for those that power servers off."""
    for name, spec in design.orchestrator.items():
        if len(spec.hosts) == 1 or POWER_OFF in list_actions(spec.pre_failover_processes):
            yield from _propose_move(design, name)


def _propose_move(design: DesignSpec, name: str) -> Iterator[ProposedChange]:
    """Propose leaving the servers' hosts, where a leader dies with the source that it fences."""
    current, servers = design.orchestrator[name].hosts, design.mysql[name].hosts
    kept, count = [host for host in current if host not in servers], min(3, len(current))
    if len(kept) < count:
        hosts, added = choose_voters(design, servers, kept)
        listed, new = ", ".join(hosts[:count]), added[: max(0, len(added) + count - 3)]
        text = f"Move Orchestrator off the database hosts (to {listed})"
        yield ProposedChange(
            text,
            (*new, f"orchestrator.{name}.hosts={format_names(hosts[:count])}"),
            labels=("separate hosts for Orchestrator",),
            changes_topology=True,
            new_hosts=list_new_hosts(design, hosts[:count]),
            kind=ChangeKind.MOVE,
        )


ORCHESTRATOR: Final = System(
    singular="Orchestrator",
    plural="Orchestrators",
    letter="O",
    shares_hosts=True,
    role="Orchestrator, which monitors MySQL and promotes a replica",
    name="orchestrator",
    evidence=Evidence(
        "Orchestrator",
        Level.FITTED,
        "Step durations are fitted to real 3.2.6 failovers; six blocked recoveries were predicted.",
    ),
    faults=FaultCoverage(unmodelled="loss delay slow fsync stall latent"),
    omits=(
        "Hooks other than the named actions, chained replicas and the backend database are left "
        "out. For Raft, only the majority and the election time are simulated."
    ),
    process="orchestrator",
    selector="orchestrator",
    package="percona-orchestrator",
    health_command=(
        "orchestrator-client -c replication-analysis | grep -v StructureWarning   "
        "# it lists nothing"
    ),
    lanes={
        "orchestrator": {
            "leader": "leading",
            "follower": "idle",
            "source unreachable": "suspicious",
            "source dead": "alarmed",
            "held back": "wrong",
            "recovers": "acting",
            "takes over": "acting",
            **HALTED,
        }
    },
    observer_lanes={"orchestrator": "Orchestrator"},
    marks=dict.fromkeys(
        (
            *("UnreachableMaster", "UnreachableMasterWithLaggingReplicas", "DeadMaster"),
            *("DeadMasterAndSomeReplicas", "DeadMasterAndReplicas", "recovery-blocked"),
            *("no-filter-matches", "no-replica-promoted", "graceful-master-takeover"),
            *ACTIONS,
        ),
        label_by_name,
    ),
    facts=("fencing", "fences-takeovers", "fences-non-writeable-master"),
    changes=(
        propose_advised_settings,
        propose_hooks,
        propose_own_hosts,
        propose_voter_move,
        propose_raft_cluster,
        propose_supervisor,
    ),
)
