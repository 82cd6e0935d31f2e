"""Lint rules for the address that the Sentinels monitor."""

from collections.abc import Iterator
from typing import TYPE_CHECKING

from sengu.experiments.config_files.base.findings import Breach, rule
from sengu.experiments.config_files.programs.sentinel.monitored_address import (
    find_monitored_replica,
    find_vanishing_name,
)
from sengu.experiments.config_files.programs.sentinel.reader import (
    SENTINEL_FILES,
    SHARED_MASTERS,
    monitored_masters,
)

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.deployment import Deployment


@rule(
    "notice",
    "Sentinel looks up a name that vanishes with its container",
    happens="A stopped container or a deleted pod loses its DNS name. Each lookup blocks Sentinel, "
    "so a name server that takes one second to fail keeps it in TILT mode, without a failover. "
    "Time a lookup of a stopped container's name to find out. This is not simulated.",
    source="https://github.com/redis/redis/blob/7.0.15/src/sentinel.c",
)
def hostname_may_vanish(deployment: Deployment) -> Iterator[Breach]:
    """Find Sentinels that resolve the name of a container or a pod (``createSentinelAddr``).

    Redis 7.0.15 failed over in 3 of 3 trials if a lookup failed after 0.5 s, and in none after 1 s.
    """
    for config in deployment.of(SENTINEL_FILES):
        found = find_vanishing_name(deployment.inventory, config)
        if found is None or found.failing_release:
            continue

        values = f"{found.name}, with resolve-hostnames yes"
        instead = "fixed IP addresses, or a name server that fails at once for a missing name"
        if found.aborting_release:
            values += f"; in {found.aborting_release}, any failed lookup can abort a failover"
            instead += " together with Redis 6.2.8, 7.0.6 or later"
        yield Breach(found.line.mark, values, instead)


@rule(
    "error",
    "Sentinel 6.2.0 to 6.2.6 cannot replace a master whose name is gone",
    happens="A stopped container or a deleted pod loses its DNS name. The Sentinels ask each other "
    "about the master by that name, so they never agree that it is down. This is not simulated.",
    source="https://github.com/redis/redis/blob/6.2.6/src/sentinel.c",
    effect="blocks failover",
)
def hostname_blocks_failover(deployment: Deployment) -> Iterator[Breach]:
    """Find ``announce-hostnames yes`` in these releases, if the master is a container or a pod."""
    for config in deployment.of(SENTINEL_FILES):
        found = find_vanishing_name(deployment.inventory, config)
        if found and found.failing_release:
            values = f"{found.name}, with announce-hostnames yes in {found.failing_release}"
            yield Breach(found.line.mark, values, "a current Redis release, or fixed IP addresses")


@rule(
    "error",
    "The Sentinels monitor a replica",
    happens="They send clients to that replica, and discover no other one to promote. If they "
    "have saved known-replica lines, this is a warning: writes fail or are lost whenever that "
    "server starts with this file, until they have replaced it. This is not simulated.",
    source="https://github.com/redis/redis/blob/7.0.15/src/sentinel.c",
    effect="blocks failover",
)
def sentinel_monitors_replica(deployment: Deployment) -> Iterator[Breach]:
    """Find a monitored master whose own file has ``replicaof``."""
    if not deployment.of(SENTINEL_FILES) or not deployment.inventory.groups_of("sentinel"):
        return

    for master in monitored_masters(deployment.inventory):
        line = find_monitored_replica(deployment, master.monitor)
        if line is None:
            continue

        host = master.monitor.words[3]
        setting = " ".join(line.words[:3])
        values = f"{master.name}: {host} has {setting} ({line.mark.source}:{line.mark.line})"
        instead = f"the current master in sentinel monitor, and no {line.words[0]} in its file"
        yield Breach(
            master.monitor.mark, values, instead, level="warning" if master.replicas else None
        )


@rule(
    "notice",
    "Masters that share Sentinels can disturb each other's elections",
    happens="A Sentinel has one epoch for all its masters, and refuses a vote for an earlier one. "
    "If several masters fail together, an election can fail, and is repeated only after twice "
    "failover-timeout. This is not simulated.",
    source="https://github.com/redis/redis/blob/7.0.15/src/sentinel.c",
)
def masters_share_sentinels(deployment: Deployment) -> Iterator[Breach]:
    """Find a Sentinel with several masters (``sentinelVoteLeader``)."""
    instead = "a shorter failover-timeout to limit the delay, or separate Sentinels for each master"
    for config in deployment.of(SENTINEL_FILES):
        if deployment.is_design:
            lines = list(config.root.each(SHARED_MASTERS))
            names = {*line.words[1:] for line in lines}
            shared = "have Sentinels on the same hosts, perhaps in the same processes"
        else:
            lines = list(config.root.each("sentinel", "monitor"))
            names = {*line.words[2:3] for line in lines}
            shared = "have the same Sentinels"

        if len(names) > 1:
            yield Breach(lines[0].mark, f"{', '.join(sorted(names))} {shared}", instead)
