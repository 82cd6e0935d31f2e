"""Whether a master, its replicas and its Sentinels let each other in."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import chain
from typing import TYPE_CHECKING, Final

from sengu.models.base.files.addresses import address_of
from sengu.models.base.files.directives import Directive
from sengu.models.base.files.findings import Breach, rule
from sengu.models.base.files.placeholders import is_placeholder
from sengu.models.redis.config import REDIS_FILES, master_line
from sengu.models.sentinel.blockers import (
    is_protected,
    local_binds,
    protected_mode,
    refused_hostnames,
    renamed_commands,
    shared_ids,
)
from sengu.models.sentinel.config import SENTINEL_FILES

if TYPE_CHECKING:
    from sengu.models.assembly.configs.deployment import Deployment

_DOCS: Final = "https://github.com/redis/redis-doc/blob/master/docs/management"


def _differ(one: Directive, other: Directive) -> bool:
    """Whether two passwords are others, as far as the files say them."""
    return one.value != other.value and not is_placeholder(one.value + other.value)


@rule(
    "error",
    "After a failover the old master cannot follow the new one",
    happens="The others ask for a password, and this server has none to give, or another one. It "
    "stays out of date, and nobody is left to take over the next time.",
    source=f"{_DOCS}/sentinel.md#configuring-sentinel-instances-with-authentication",
)
def master_cannot_log_in(deployment: Deployment) -> Iterator[Breach]:
    """``requirepass`` without the same ``masterauth``, on a server that may become a replica."""
    for config in deployment.of(REDIS_FILES):
        asked, given = config.root.last("requirepass"), config.root.last("masterauth")
        is_replicated = deployment.of(SENTINEL_FILES) or master_line(config.root)
        if not (asked and asked.value and is_replicated):
            continue
        if given is None or not given.value:
            yield Breach(asked.mark, "requirepass, and no masterauth", "masterauth, on each server")
        elif _differ(asked, given):
            values = "requirepass and masterauth differ"
            yield Breach(given.mark, values, "one password for both, on each server")


@rule(
    "error",
    "Sentinel cannot log in at Redis",
    happens="Redis refuses its PING, so it takes a healthy master for down, finds no replica, and "
    "never promotes one.",
    source=f"{_DOCS}/sentinel.md#configuring-sentinel-instances-with-authentication",
)
def sentinel_cannot_log_in(deployment: Deployment) -> Iterator[Breach]:
    """``requirepass`` in the files of Redis, and no ``sentinel auth-pass`` for the master."""
    asked = [
        one for config in deployment.of(REDIS_FILES) if (one := config.root.last("requirepass"))
    ]
    for config in deployment.of(SENTINEL_FILES) if any(one.value for one in asked) else ():
        known = {line.words[2:3] for line in config.root.each("sentinel", "auth-pass")}
        for monitor in config.root.each("sentinel", "monitor"):
            if monitor.words[2:3] not in known and not any(map(is_placeholder, chain(*known))):
                name = " ".join(monitor.words[2:3])
                instead = f"sentinel auth-pass {name}, with the password of Redis"
                yield Breach(monitor.mark, f"{name}: requirepass, and no auth-pass", instead)


@rule(
    "error",
    "Redis listens only at its own host",
    happens="Neither replicas nor Sentinels on other hosts reach it: it is alone, and nobody takes "
    "over.",
    source="https://github.com/redis/redis/blob/7.0/redis.conf",
)
def listens_at_localhost(deployment: Deployment) -> Iterator[Breach]:
    """``bind`` has only local addresses, and its master or replicas are elsewhere."""
    watched = [
        line.words[3]
        for config in deployment.of(SENTINEL_FILES)
        for line in config.root.each("sentinel", "monitor")
        if len(line.words) > 3
    ]
    for config in (*deployment.of(REDIS_FILES), *deployment.of(SENTINEL_FILES)):
        replicaof = master_line(config.root)
        for blocker in local_binds(
            [config], [*watched, *(replicaof.words[1:2] if replicaof else ())]
        ):
            instead = "an address that other hosts can reach, in addition to 127.0.0.1"
            if is_protected(deployment, config):
                instead += f"; and {_UNPROTECT}"
            yield Breach(blocker.line.mark, blocker.values, instead)


_UNPROTECT: Final = (
    "protected-mode no on a trusted network, or a password (requirepass and masterauth on each "
    "server, and sentinel auth-pass)"
)


@rule(
    "error",
    "Protected mode refuses connections from other hosts",
    happens="Without a password, the process answers only its own host. Sentinels cannot agree "
    "that the master is down, replicas cannot connect, and there is no failover.",
    source="https://github.com/redis/redis/issues/4405",
)
def protected_mode_refuses_peers(deployment: Deployment) -> Iterator[Breach]:
    """Find Sentinels and replicated servers that run in protected mode."""
    sentinels, servers = deployment.of(SENTINEL_FILES), deployment.of(REDIS_FILES)
    is_replicated = sentinels or any(master_line(config.root) for config in servers)
    for blocker in protected_mode(deployment, [*sentinels, *servers] if is_replicated else []):
        is_sentinel = blocker.config.program is SENTINEL_FILES
        instead = "protected-mode no on a trusted network" if is_sentinel else _UNPROTECT
        yield Breach(blocker.line.mark, blocker.values, instead)


@rule(
    "error",
    "Several Sentinels have the same ID",
    happens="Each takes the hello messages of the others for its own, so they never discover each "
    "other and cannot reach their quorum. This happens when a file is copied after a first start.",
    source="https://github.com/redis/redis/issues/5742",
)
def same_sentinel_id(deployment: Deployment) -> Iterator[Breach]:
    """Find a ``sentinel myid`` that Sentinels on different hosts share."""
    for blocker in shared_ids(deployment, deployment.of(SENTINEL_FILES)):
        instead = "no sentinel myid line: stop each Sentinel, delete the line, and start it again"
        yield Breach(blocker.line.mark, blocker.values, instead)


@rule(
    "error",
    "Sentinel does not start with a host name for the master",
    happens="From Redis 6.2 on, it accepts only IP addresses unless resolve-hostnames is on.",
    source="https://github.com/redis/redis/blob/6.2.0/src/sentinel.c",
)
def hostname_not_resolved(deployment: Deployment) -> Iterator[Breach]:
    """Find a host name in ``sentinel monitor`` without ``resolve-hostnames yes``."""
    for blocker in refused_hostnames(deployment, deployment.of(SENTINEL_FILES)):
        yield Breach(blocker.line.mark, blocker.values, "sentinel resolve-hostnames yes")


@rule(
    "error",
    "Redis renames a command that Sentinel needs",
    happens="Sentinel monitors and promotes servers with this command. Redis rejects it, so every "
    "failover is aborted.",
    source="https://github.com/redis/redis/blob/7.0/sentinel.conf",
)
def command_renamed(deployment: Deployment) -> Iterator[Breach]:
    """Find a ``rename-command`` of a server that no Sentinel has, too."""
    for blocker in renamed_commands(deployment.of(REDIS_FILES), deployment.of(SENTINEL_FILES)):
        instead = f"no {blocker.values}"
        if blocker.line.value and not deployment.older("redis", "5"):
            instead += ", or the same line as sentinel rename-command for each master"
        yield Breach(blocker.line.mark, blocker.values, instead)


@rule(
    "error",
    "Sentinels watch different servers under one name",
    happens="They do not find each other, as each asks another server for the others. None of them "
    "has a majority, and nobody is promoted.",
    source=f"{_DOCS}/sentinel.md#sentinels-and-replicas-auto-discovery",
)
def sentinels_disagree(deployment: Deployment) -> Iterator[Breach]:
    """Files of Sentinels that have met nobody name different masters."""
    seen: dict[str, Directive] = {}
    machines = deployment.machines
    for config in deployment.of(SENTINEL_FILES):
        if any(line.words[1:2] == ("known-sentinel",) for line in config.root.each("sentinel")):
            continue
        for monitor in config.root.each("sentinel", "monitor"):
            first = seen.setdefault(" ".join(monitor.words[2:3]), monitor)
            here, there = (":".join(line.words[3:5]) for line in (monitor, first))
            if address_of(here).is_place_of(address_of(there), machines) is False:
                values = f"{monitor.words[2]}: {here} here, {there} in {first.mark.source}"
                yield Breach(monitor.mark, values, "the address of the master in all of them")
