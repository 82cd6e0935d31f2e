"""System descriptor for a Redis server: labels, timeline lanes and proposed changes."""

from collections.abc import Iterator, Mapping, Sequence
from functools import partial
from typing import TYPE_CHECKING, Final

from sengu.models.base.changes import (
    choose_voters,
    list_new_hosts,
    move_host,
    new_host,
    propose_replica,
    propose_supervisor,
    reroute_clients,
    reset_hosts,
    unused_site_name,
)
from sengu.models.base.evidence import Evidence, Level
from sengu.models.base.fault_coverage import FaultCoverage
from sengu.models.base.override import format_name_table, format_names
from sengu.models.base.system import HALTED, ChangeKind, ProposedChange, System, label_lost_writes
from sengu.models.redis.versions import option_for_version

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec

Shards = tuple[tuple[str, ...], ...]
"""The hosts of each shard of a cluster: its master, then its replicas."""


def propose_min_replicas(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """Propose refusing writes that no replica would receive, as on a partitioned master."""
    for name, group in design.redis.items():
        if group.replicas and not group.min_replicas_to_write:
            path = f"redis.{name}.min-replicas-to-write=1"
            option = option_for_version("min-replicas-to-write", group.version)
            text = f"Set {option} to 1 in Redis {name}"
            yield ProposedChange(text, (path,), "lost writes", kind=ChangeKind.WRITE_GUARD)


def propose_append_only(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """Propose the append-only file, so that data survives a restart."""
    for name, group in (design.redis | design.redis_cluster).items():
        if not group.appendonly:
            block = "redis-cluster" if name in design.redis_cluster else "redis"
            path = f"{block}.{name}.appendonly=yes"
            text = f"Set appendonly to yes in Redis {name}"
            yield ProposedChange(text, (path,), "lost writes", kind=ChangeKind.PROTECTION)


def propose_fsync(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """Propose syncing the append-only file on each write, where no failover hides a power loss."""
    for name, group in design.redis.items():
        if group.appendonly and group.appendfsync == "everysec" and not group.replicas:
            text = f"Set appendfsync to always in Redis {name}"
            setting = f"redis.{name}.appendfsync=always"
            yield ProposedChange(
                text,
                (setting,),
                "lost writes",
                price="writes wait for the disk",
                kind=ChangeKind.PROTECTION,
            )


def propose_sentinels(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """Propose three Sentinels for a group with manual failover.

    The quorum and the timeout are those of the tutorial in Sentinel's manual.
    """
    hosts, added = choose_voters(design)
    processes = format_name_table({f"s{number}": host for number, host in enumerate(hosts, 1)})
    block = f"{{processes: {processes}, quorum: 2, down-after-milliseconds: 5s, restart: 100ms}}"

    for name, group in design.redis.items():
        is_managed = name in design.sentinel or name in design.endpoint
        if is_managed or not group.replicas:
            continue

        text = f"Monitor {name} with three Sentinels ({', '.join(hosts)})"
        clients = tuple(reroute_clients(design, name, "sentinel"))
        if clients:
            text += ", and make the clients ask them for the master"

        yield ProposedChange(
            text,
            (*added, f"sentinel.{name}={block}", *clients),
            labels=("three Sentinels",),
            further_options=("quorum", "down-after-milliseconds", "restart"),
            changes_topology=True,
            new_hosts=list_new_hosts(design, hosts),
            kind=ChangeKind.MOVE,
        )


def propose_promotable_replicas(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """Propose the default priority for each server that Sentinel may never promote."""
    for name, group in design.redis.items():
        barred = [host for host, priority in group.replica_priorities.items() if not priority]
        option = option_for_version("replica-priority", group.version)
        yield from reset_hosts(f"redis.{name}.replica-priorities", barred, option, 100)


def propose_shard_spread(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """Propose spreading a cluster's masters, and each shard's nodes, over sites and hosts.

    A host moves, or nodes do. A cluster with fewer than three hosts, or two sites, may gain a host.
    """
    for name, cluster in design.redis_cluster.items():
        sites = {host: design.hosts[host].site for shard in cluster.shards for host in shard}
        for shard in cluster.shards:
            yield from _propose_host_move(design, shard)
        yield from _propose_layout(design, name, sites)

        used_sites = set(sites.values())
        if len(used_sites) == 2 or len(sites) < 3:
            site = _choose_site(design, used_sites)
            host, setting = new_host(site)
            yield from _propose_layout(design, name, sites | {host: site}, added=(setting,))


def _propose_host_move(design: DesignSpec, shard: Sequence[str]) -> Iterator[ProposedChange]:
    """Propose another site for the last host of a shard whose hosts all share one."""
    own_sites = {design.hosts[host].site for host in shard}
    other_sites = [site for site in design.sites if site not in own_sites]
    shares_site = len(set(shard)) > 1 and len(own_sites) == 1
    if not shares_site or not other_sites:
        return

    host = shard[-1]
    site = other_sites[0]
    yield ProposedChange(
        f"Put {host} at {site}",
        (move_host(host, site),),
        struck=tuple(own_sites),
        labels=("spread shards",),
        changes_topology=True,
        kind=ChangeKind.MOVE,
    )


def _choose_site(design: DesignSpec, used_sites: set[str]) -> str:
    """Return the site for a new host: the design's only site, or else an unused one."""
    if len(design.sites) == 1:
        return design.sites[0]

    free_sites = [site for site in design.sites if site not in used_sites]
    return free_sites[0] if free_sites else unused_site_name(design)


def _propose_layout(
    design: DesignSpec, name: str, sites: dict[str, str], added: tuple[str, ...] = ()
) -> Iterator[ProposedChange]:
    """Propose spreading the nodes over the hosts in ``sites``. ``added`` defines any new host."""
    current = design.redis_cluster[name].shards
    shards = _spread_shards(current, sites)
    if shards == current:
        return

    listed = ", ".join(map(format_names, shards))
    yield ProposedChange(
        f"Spread the masters and replicas of {name} (master first): {listed}",
        (*added, f"redis-cluster.{name}.shards=[{listed}]"),
        note="Redis Cluster does not fail back, so restore this after each failover",
        labels=("spread shards",),
        changes_topology=True,
        new_hosts=list_new_hosts(design, sites),
        adds_site=any(site not in design.sites for site in sites.values()),
        kind=ChangeKind.MOVE,
    )


def _spread_shards(shards: Shards, sites: Mapping[str, str]) -> Shards:
    """Return shards with their masters apart, and each with a replica apart from its master."""

    def crowding(host: str, others: Sequence[str]) -> tuple[int, int]:
        at_same_site = sum(sites[other] == sites[host] for other in others)
        return at_same_site, others.count(host)

    # The first master at each site stays, so it chooses first.
    current = [shard[0] for shard in shards]
    order = sorted(range(len(shards)), key=lambda index: crowding(current[index], current[:index]))

    spread: dict[int, tuple[str, ...]] = {}
    for index in order:
        shard = shards[index]
        masters = [nodes[0] for nodes in spread.values()]
        master = min((*shard, *sites), key=partial(crowding, others=masters))
        replicas = [*shard]
        replicas.remove(master if master in shard else shard[0])

        # Among equally distant hosts, prefer a current replica, then the least loaded host.
        placed = [*nodes[1:] for nodes in spread.values()]
        load = {host: (placed.count(host), host in current, host in masters) for host in sites}
        candidates = (*replicas, *sorted(sites, key=load.__getitem__))
        farthest = min(candidates, key=partial(crowding, others=[master]))
        if farthest not in replicas:
            replicas = [*replicas[:-1], farthest]
        spread[index] = (master, *replicas)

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
    facts=("dataset", "asks-sentinel-at-boot"),
    changes=(
        propose_sentinels,
        propose_replica,
        propose_min_replicas,
        propose_append_only,
        propose_fsync,
        propose_promotable_replicas,
        propose_supervisor,
        propose_shard_spread,
    ),
)
