"""System descriptor for a Redis server: labels, timeline lanes and proposed changes."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from functools import partial
from typing import TYPE_CHECKING, Final

from sengu.models.base.changes import (
    choose_voters,
    list_new_hosts,
    move_host,
    new_host,
    propose_fewer_replicas,
    propose_replica,
    propose_supervisor,
    reroute_clients,
    reset_hosts,
    unused_site_name,
)
from sengu.models.base.evidence import Evidence, Level
from sengu.models.base.fault_coverage import FaultCoverage
from sengu.models.base.override import format_name_table, format_names
from sengu.models.base.system import HALTED, ProposedChange, System, label_lost_writes
from sengu.models.redis.config.instructions import RENDERER
from sengu.models.redis.log_lines import REDIS_LOG

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec

Shards = tuple[tuple[str, ...], ...]
"""The hosts of each shard of a cluster: its master, then its replicas."""


def propose_min_replicas(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """Propose refusing writes that no replica would receive, as on a partitioned master."""
    for name, group in design.redis.items():
        if group.replicas and not group.min_replicas_to_write:
            path = f"redis.{name}.min-replicas-to-write=1"
            option = RENDERER.name(("min-replicas-to-write",), group.version)
            text = f"Set {option} to 1 in Redis {name}"
            yield ProposedChange(text, (path,), "writes_lost")


def propose_append_only(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """Propose the append-only file, so that data survives a restart."""
    for name, group in (design.redis | design.redis_cluster).items():
        if not group.appendonly:
            block = "redis-cluster" if name in design.redis_cluster else "redis"
            path = f"{block}.{name}.appendonly=yes"
            text = f"Set appendonly to yes in Redis {name}"
            yield ProposedChange(text, (path,), "writes_lost")


def propose_fsync(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """Propose syncing the append-only file on each write, where no failover hides a power loss."""
    for name, group in design.redis.items():
        if group.appendonly and group.appendfsync == "everysec" and not group.replicas:
            text, path = f"Set appendfsync to always in Redis {name}", f"redis.{name}.appendfsync"
            yield ProposedChange(
                text, (f"{path}=always",), "writes_lost", price="writes wait for the disk"
            )


def propose_sentinels(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """Propose three Sentinels for a group with manual failover.

    The quorum and the timeout are those of the tutorial in Sentinel's manual.
    """
    hosts, added = choose_voters(design)
    processes = format_name_table({f"s{number}": host for number, host in enumerate(hosts, 1)})
    block = f"{{processes: {processes}, quorum: 2, down-after-milliseconds: 5s, restart: 100ms}}"
    for name, group in design.redis.items():
        if group.replicas and name not in {*design.sentinel, *design.endpoint}:
            clients = tuple(reroute_clients(design, name, "sentinel"))
            yield ProposedChange(
                f"Monitor {name} with three Sentinels ({', '.join(hosts)})"
                + (", and make the clients ask them for the master" if clients else ""),
                (*added, f"sentinel.{name}={block}", *clients),
                labels=("three Sentinels",),
                changes_topology=True,
                new_hosts=list_new_hosts(design, hosts),
            )


def propose_promotable_replicas(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """Propose the default priority for each server that Sentinel may never promote."""
    for name, group in design.redis.items():
        barred = [host for host, priority in group.replica_priorities.items() if not priority]
        option = RENDERER.name(("replica-priority",), group.version)
        yield from reset_hosts(f"redis.{name}.replica-priorities", barred, option, 100)


def propose_shard_spread(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """Propose spreading a cluster's masters, and each shard's nodes, over sites and hosts.

    A host moves, or nodes do. A cluster with fewer than three hosts, or two sites, may gain a host.
    """
    for name, cluster in design.redis_cluster.items():
        sites = {host: design.hosts[host].site for shard in cluster.shards for host in shard}
        for shard in cluster.shards:
            if len({*shard}) > 1 and len(own := {sites[host] for host in shard}) == 1:
                for other in [site for site in design.sites if site not in own][:1]:
                    setting = move_host(shard[-1], other)
                    yield ProposedChange(
                        f"Put {shard[-1]} at {other}",
                        (setting,),
                        struck=(*own,),
                        labels=("spread shards",),
                        changes_topology=True,
                    )
        layouts: dict[tuple[str, ...], dict[str, str]] = {(): sites}
        if len(used := {*sites.values()}) == 2 or len(sites) < 3:
            free = (*(site for site in design.sites if site not in used), unused_site_name(design))
            site = free[0] if len(design.sites) > 1 else design.sites[0]
            host, setting = new_host(site)
            layouts[setting,] = sites | {host: site}
        for added, hosts in layouts.items():
            if (shards := _spread_shards(cluster.shards, hosts)) != cluster.shards:
                listed = ", ".join(map(format_names, shards))
                yield ProposedChange(
                    f"Spread the masters and replicas of {name} (master first): {listed}",
                    (*added, f"redis-cluster.{name}.shards=[{listed}]"),
                    note="Redis Cluster does not fail back, so restore this after each failover",
                    labels=("spread shards",),
                    changes_topology=True,
                    new_hosts=list_new_hosts(design, hosts),
                    adds_site=not {*hosts.values()} <= {*design.sites},
                )


def _spread_shards(shards: Shards, sites: Mapping[str, str]) -> Shards:
    """Return shards with their masters apart, and each with a replica apart from its master."""

    def crowding(host: str, others: Sequence[str]) -> tuple[int, int]:
        return sum(sites[other] == sites[host] for other in others), others.count(host)

    spread: dict[int, tuple[str, ...]] = {}
    current = [shard[0] for shard in shards]
    # The first master at each site stays, so it chooses first.
    for index in sorted(range(len(shards)), key=lambda at: crowding(current[at], current[:at])):
        shard, masters = shards[index], [nodes[0] for nodes in spread.values()]
        master = min((*shard, *sites), key=partial(crowding, others=masters))
        replicas = [*shard]
        replicas.remove(master if master in shard else shard[0])
        placed = [host for nodes in spread.values() for host in nodes[1:]]
        load = {host: (placed.count(host), host in current, host in masters) for host in sites}
        others = (*replicas, *sorted(sites, key=load.__getitem__))
        apart = min(others, key=partial(crowding, others=[master]))
        spread[index] = master, *(replicas if apart in replicas else (*replicas[:-1], apart))
    return tuple(spread[index] for index in range(len(shards)))


REDIS: Final = System(
    singular="Redis",
    plural="Redis",
    letter="R",
    role="Redis",
    name="redis",
    evidence=Evidence(
        "Redis",
        Level.PREDICTED,
        "Writes lost in fault sequences were simulated first, then measured on Redis 7.0.15. "
        "Disk stalls are fitted.",
    ),
    faults=FaultCoverage(simulated="loss delay slow stall latent", unmodelled="fsync"),
    omits="Cluster mode, WAIT, memory limits, eviction and scripts are left out.",
    process="redis",
    selector="redis",
    host_selector="redis-hosts",
    stores_data=True,
    has_role_check=True,
    unit="redis-server",
    health_command=(
        "for h in <hosts>; do redis-cli -h $h INFO replication | grep -E 'role|link_status'; done"
        "   # one master, and up for all others"
    ),
    upgrade="package",
    upgrade_note=(
        "Upgrade all replicas before the master: a replica with an older major release cannot load "
        "the data of a newer master."
    ),
    lanes={
        "process": {
            "master": "leading",
            "slave": "following",
            "loading": "recovering",
            **HALTED,
        }
    },
    marks={"writes-lost": label_lost_writes},
    log=REDIS_LOG,
    facts=("dataset",),
    changes=(
        propose_sentinels,
        propose_replica,
        propose_fewer_replicas,
        propose_min_replicas,
        propose_append_only,
        propose_fsync,
        propose_promotable_replicas,
        propose_supervisor,
        propose_shard_spread,
    ),
)
